/* SPDX-License-Identifier: MIT */
#include "record/leaderless.h"

#include <stdlib.h>

#include "base/assert.h"
#include "recorder/leaderless.h"

enum { NS_PER_MS = 1000000 };

static double ms_after(const struct raft_timeline *timeline, uint64_t time)
{
    return time > timeline->begin ? (double)(time - timeline->begin) / NS_PER_MS : 0.0;
}

struct raft_json *leaderless_json(const struct report *report, const struct raft_view *view)
{
    struct raft_json *json = raft_json_array();
    struct raft_leaderless *list = calloc(RAFT_LEADERLESS_MAX, sizeof *list);
    ASSERT(list != NULL);
    const struct raft_leaderless_run run = {.timeline = &report->timeline,
                                            .elections = &report->elections,
                                            .view = view,
                                            .faults_count = report->faults_count,
                                            .faults = report->faults};
    uint32_t count = raft_leaderless_find(&run, list);
    for (uint32_t i = 0; i < count; i++) {
        struct raft_json *one = raft_json_add_object(json, NULL);
        struct raft_json *reasons = raft_json_array();
        for (uint32_t r = 0; r < list[i].count; r++) {
            raft_json_add_string(reasons, NULL, list[i].reasons[r]);
        }
        raft_json_add_number(one, "begin_ms", ms_after(&report->timeline, list[i].begin));
        raft_json_add_number(one, "end_ms", ms_after(&report->timeline, list[i].end));
        raft_json_add(one, "reasons", reasons);
    }
    free(list);
    return json;
}
