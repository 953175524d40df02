/* SPDX-License-Identifier: MIT
 *
 * Lists and sums up failovers.
 */
#include "timeline/failovers.h"

#include <inttypes.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/array.h"
#include "base/assert.h"
#include "base/text.h"

enum { FAILOVERS_MAX = 16384 };

static const struct {
    const char *name;
    const char *words;
} causes[] = {
#define X(name, text, words) [RAFT_FAILOVER_##name] = {text, words},
    RAFT_FAILOVER_CAUSES(X)
#undef X
};

const char *raft_failover_cause_name(enum raft_failover_cause cause)
{
    return causes[cause].name;
}

const char *raft_failover_words(const struct raft_failover *failover)
{
    return failover->deposal.by.id != 0 ? "deposed" : causes[failover->cause].words;
}

void raft_failover_append_delays(const struct raft_failover *failover, const char *separator,
                                 char *text, size_t bytes)
{
    uint64_t splits = failover->split_votes;
    uint64_t others = failover->failed_elections;

    if (splits > 0) {
        raft_text_append(text, bytes, "%s%" PRIu64 " split vote%s", separator, splits,
                         raft_plural(splits));
        separator = " and ";
    }

    if (others > 0) {
        raft_text_append(text, bytes, "%s%" PRIu64 " %sfailed election%s", separator, others,
                         splits > 0 ? "other " : "", raft_plural(others));
    }
}

const char *raft_failover_mark(const struct raft_failover *failover)
{
    return failover->timing == RAFT_FAILOVER_APPROXIMATE ? "~" : "";
}

void raft_failovers_add(struct raft_failovers *failovers)
{
    if (failovers->count == FAILOVERS_MAX) {
        failovers->count /= 2;
        memmove(failovers->list, failovers->list + failovers->count,
                failovers->count * sizeof *failovers->list);
    }

    failovers->list = raft_array_reserve(failovers->list, &failovers->room, failovers->count + 1,
                                         sizeof *failovers->list);
    failovers->list[failovers->count++] = failovers->succession.last;
}

const struct raft_failover *raft_failovers_present(const struct raft_failovers *failovers)
{
    if (failovers->count == 0 || raft_succession_is_stopped(&failovers->succession)) {
        return nullptr;
    }

    /* The first leader after a restore has no predecessor. */
    const struct raft_failover *last = &failovers->list[failovers->count - 1];
    return last->end.ns >= failovers->restored_ns ? last : nullptr;
}

static int compare_durations(const void *a, const void *b)
{
    const uint64_t *one = a;
    const uint64_t *other = b;
    return (*one > *other) - (*one < *other);
}

/* Sorts the durations. Returns 0 if there is none. */
static uint64_t find_median(uint64_t *durations, size_t count)
{
    if (count == 0) {
        return 0;
    }

    qsort(durations, count, sizeof *durations, compare_durations);
    return (durations[(count - 1) / 2] + durations[count / 2]) / 2;
}

struct raft_failover_summary raft_failovers_summarize(const struct raft_failovers *failovers,
                                                      uint64_t from)
{
    struct raft_failover_summary summary = {.count = 0};
    uint64_t *durations = raft_calloc(failovers->count + 1, sizeof *durations);
    uint64_t *with_majority = raft_calloc(failovers->count + 1, sizeof *with_majority);
    size_t durations_count = 0;

    for (size_t i = 0; i < failovers->count; i++) {
        const struct raft_failover *one = &failovers->list[i];
        if (one->end.ns < from) {
            continue;
        }
        if (one->timing == RAFT_FAILOVER_UNTIMED) {
            summary.untimed_count++;
            continue;
        }
        if (one->cause == RAFT_FAILOVER_TRANSFER) {
            summary.transfer_count++;
            continue;
        }
        if (one->cause == RAFT_FAILOVER_SUSPEND) {
            summary.suspend_count++;
            continue;
        }

        summary.count++;
        summary.worst_us = MAX(summary.worst_us, one->duration_us);
        if (one->timing == RAFT_FAILOVER_APPROXIMATE) {
            summary.approximate_count++;
        }

        /* In frozen time, a user can complete an election without any timeout. */
        if (one->was_frozen) {
            summary.frozen_count++;
            continue;
        }

        if (!raft_failover_has_duration(one)) {
            summary.overlap_count++;
            continue;
        }
        durations[durations_count++] = one->duration_us;

        /* Such a time says how long the user took to repair, and not how quick an election is. */
        if (one->no_majority_us > 0) {
            summary.no_majority_count++;
        } else {
            with_majority[summary.median_count++] = one->duration_us;
        }
    }

    summary.median_us = find_median(durations, durations_count);
    summary.majority_median_us = find_median(with_majority, summary.median_count);

    free(with_majority);
    free(durations);
    return summary;
}

static void add_ms(struct raft_json *json, const char *key, bool is_known, int64_t us)
{
    raft_json_add_number(json, key, is_known ? (double)us / 1000 : NAN); /* NAN becomes null. */
}

static void add_row(struct raft_json *row, const struct raft_failover *one, uint64_t from)
{
    bool is_timed = one->timing != RAFT_FAILOVER_UNTIMED;
    raft_json_add_string(row, "cause", causes[one->cause].name);
    raft_json_add_id(row, "old_leader", 'n', one->old_leader.id);
    raft_json_add_known(row, "old_term", one->old_leader.term != 0, (int64_t)one->old_leader.term);
    raft_json_add_id(row, "new_leader", 'n', one->new_leader.id);
    raft_json_add_known(row, "new_term", one->new_leader.term != 0, (int64_t)one->new_leader.term);
    add_ms(row, "begin_ms", is_timed, ((int64_t)one->begin.ns - (int64_t)from) / 1000);
    add_ms(row, "end_ms", true, (int64_t)(one->end.ns - from) / 1000);
    add_ms(row, "first_candidate_ms", one->has_candidate, (int64_t)one->candidate_us);
    add_ms(row, "duration_ms", raft_failover_has_duration(one), (int64_t)one->duration_us);
    add_ms(row, "no_majority_ms", is_timed, (int64_t)one->no_majority_us);
    raft_json_add_bool(row, "approximate", one->timing == RAFT_FAILOVER_APPROXIMATE);
}

void raft_failovers_add_json(const struct raft_failovers *failovers, uint64_t from,
                             struct raft_json *json)
{
    struct raft_json *list = raft_json_add_array(json, "failovers");
    for (size_t i = 0; i < failovers->count; i++) {
        if (failovers->list[i].end.ns >= from) {
            add_row(raft_json_add_object(list, nullptr), &failovers->list[i], from);
        }
    }

    struct raft_failover_summary summary = raft_failovers_summarize(failovers, from);
    struct raft_json *sums = raft_json_add_object(json, "failover_summary");
    raft_json_add_count(sums, "count", summary.count);
    add_ms(sums, "median_ms", summary.count > summary.frozen_count + summary.overlap_count,
           (int64_t)summary.median_us);
    add_ms(sums, "worst_ms", summary.count > summary.overlap_count, (int64_t)summary.worst_us);
    raft_json_add_count(sums, "approximate", summary.approximate_count);
    raft_json_add_count(sums, "transfers", summary.transfer_count);
    raft_json_add_count(sums, "suspends", summary.suspend_count);
    raft_json_add_count(sums, "untimed", summary.untimed_count);
    raft_json_add_count(sums, "no_majority", summary.no_majority_count);
    raft_json_add_count(sums, "frozen", summary.frozen_count);
    raft_json_add_count(sums, "overlapping", summary.overlap_count);
    add_ms(sums, "median_with_majority_ms", summary.median_count > 0,
           (int64_t)summary.majority_median_us);
}
