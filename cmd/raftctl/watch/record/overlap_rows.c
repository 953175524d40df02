/* SPDX-License-Identifier: MIT */
/* Writes one sentence or one JSON object for each overlap. */
#include "record/overlap_rows.h"

#include <stdio.h>

#include "base/duration.h"
#include "base/text.h"
#include "output/print.h"

enum { TEXT_BYTES = 128 };

/* Each proved overlap lies within a doubt, which adds nothing if the probes' delay explains it. */
static bool repeats_proof(const struct raft_overlaps *overlaps, const struct raft_overlap *doubt)
{
    for (size_t i = 0; i < overlaps->count; i++) {
        const struct raft_overlap *proof = &overlaps->list[i];
        bool is_within =
            proof->begin.cluster_us >= doubt->begin.cluster_us && proof->end_us <= doubt->end_us;
        if (proof->is_proved && is_within &&
            raft_overlap_us(doubt) <= raft_overlap_us(proof) + RAFT_OVERLAP_UNSEEN_US) {
            return true;
        }
    }
    return false;
}

static bool is_shown(const struct raft_timeline *timeline, const struct raft_overlap *overlap)
{
    if (!overlap->is_proved && repeats_proof(&timeline->overlaps, overlap)) {
        return false;
    }
    return overlap->begin.ns + raft_overlap_us(overlap) * 1000 >= timeline->begin;
}

static void describe(const struct raft_overlap *overlap, char text[TEXT_BYTES])
{
    const struct raft_duration_text length =
        raft_duration_show(raft_overlap_us(overlap), RAFT_DURATION_OUTAGE);

    if (overlap->is_proved) {
        raft_text_format(text, TEXT_BYTES, "n%u and n%u both led for at least %s", overlap->ids[0],
                         overlap->ids[1], length.text);
    } else {
        raft_text_format(text, TEXT_BYTES,
                         "for %s, one node led while another was not seen to follow", length.text);
    }
}

void overlap_rows_add_json(const struct raft_timeline *timeline, struct raft_json *json)
{
    struct raft_json *rows = raft_json_add_array(json, "overlaps");

    for (size_t i = 0; i < timeline->overlaps.count; i++) {
        const struct raft_overlap *overlap = &timeline->overlaps.list[i];
        if (!is_shown(timeline, overlap)) {
            continue;
        }

        char text[TEXT_BYTES];
        describe(overlap, text);

        struct raft_json *row = raft_json_add_object(rows, nullptr);
        raft_json_add_bool(row, "proved", overlap->is_proved);
        raft_json_add_id(row, "old_leader", 'n', overlap->ids[0]);
        raft_json_add_id(row, "new_leader", 'n', overlap->ids[1]);
        raft_json_add_number(row, "begin_ms",
                             (double)(int64_t)(overlap->begin.ns - timeline->begin) / 1e6);
        raft_json_add_number(row, "duration_ms", (double)raft_overlap_us(overlap) / 1000);
        raft_json_add_string(row, "text", text);
    }
}

void overlap_rows_print(const struct raft_timeline *timeline, FILE *out)
{
    for (size_t i = 0; i < timeline->overlaps.count; i++) {
        const struct raft_overlap *overlap = &timeline->overlaps.list[i];
        if (!is_shown(timeline, overlap)) {
            continue;
        }

        char at[48];
        char text[TEXT_BYTES];
        print_clock(overlap->begin.ns, at, sizeof at);
        describe(overlap, text);
        fprintf(out, "%s at %s: %s\n", overlap->is_proved ? "overlap" : "possible overlap", at,
                text);
    }
}
