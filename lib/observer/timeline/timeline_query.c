/* SPDX-License-Identifier: MIT
 *
 * Answers questions about a timeline that timeline.c has made. Also frees it.
 */
#include "timeline/timeline.h"

#include <math.h>
#include <stdlib.h>

const char *raft_timeline_state_name(enum raft_timeline_state state)
{
    static const char *const names[] = {
#define X(name, text, role) [RAFT_TIMELINE_##name] = text,
        RAFT_TIMELINE_STATES(X)
#undef X
    };
    return names[state];
}

const char *raft_timeline_role_name(enum raft_timeline_state state)
{
    static const char *const names[] = {
#define X(name, text, role) [RAFT_TIMELINE_##name] = role,
        RAFT_TIMELINE_STATES(X)
#undef X
    };
    return names[state];
}

bool raft_timeline_has_vanished(const struct raft_view *view, const struct raft_view_node *node)
{
    /* node->process was checked with the kernel; service.process is what the table says. */
    return !view->supervised && !raft_view_is_connected(view) &&
           node->process == RAFT_SHM_PROCESS_DOWN &&
           node->service.process != RAFT_SHM_PROCESS_DOWN &&
           node->service.process != RAFT_SHM_PROCESS_NONE;
}

const struct raft_timeline_node *raft_timeline_find(const struct raft_timeline *timeline,
                                                    raft_id id)
{
    for (uint32_t i = 0; i < timeline->nodes_count; i++) {
        if (timeline->nodes[i].id == id) {
            return &timeline->nodes[i];
        }
    }
    return nullptr;
}

/* Returns this time, raised to that of the last event, so that times never go back. */
uint64_t raft_timeline_order(const struct raft_timeline *timeline, uint64_t time)
{
    return time > timeline->end ? time : timeline->end;
}

/* Returns the latest of these times: the beginning; the last change of a node that was dropped; the
 * oldest span of a node whose older spans were dropped. */
uint64_t raft_timeline_known(const struct raft_timeline *timeline)
{
    uint64_t known = timeline->forgotten > timeline->begin ? timeline->forgotten : timeline->begin;
    for (uint32_t i = 0; i < timeline->nodes_count; i++) {
        const struct raft_timeline_node *node = &timeline->nodes[i];
        if (node->has_forgotten && node->spans[0].begin > known) {
            known = node->spans[0].begin;
        }
    }
    return known;
}

bool raft_timeline_omit_forgotten(struct raft_timeline *timeline)
{
    uint64_t ns = raft_timeline_known(timeline) - timeline->begin;
    timeline->begin += ns;
    timeline->omitted_ns += ns;
    return ns > 0;
}

struct raft_outage_list raft_timeline_outages(const struct raft_timeline *timeline,
                                              const struct raft_view *view)
{
    raft_time time = view != nullptr ? view->now : timeline->end / 1000;
    const struct raft_instant now = {raft_reading_waking_time(&timeline->reading, time),
                                     timeline->end};

    /* The cluster's clock goes on after the end of its run. */
    bool has_ended = view != nullptr && !view->supervised && view->health == RAFT_HEALTH_DOWN;
    return raft_outages_list(&timeline->outages, &timeline->failovers.succession,
                             &timeline->reading, has_ended ? nullptr : &now);
}

/* Returns whether the list has the stalls of the whole run, from its leaders or its clients. */
static bool sees_waits(const struct raft_timeline *timeline, const struct raft_outage_list *list)
{
    return !timeline->outages.has_unseen_waits ||
           raft_outages_are_of_writers(&timeline->outages, list, 0);
}

void raft_timeline_add_outages(const struct raft_timeline *timeline,
                               const struct raft_outage_list *list, struct raft_json *json)
{
    const struct raft_outage_summary summary =
        raft_outage_summarize(list, timeline->begin - timeline->omitted_ns);
    struct raft_json *rows = raft_json_add_array(json, "outages");
    for (size_t i = summary.first; i < list->count; i++) {
        raft_json_add(rows, nullptr, raft_outage_json(raft_outage_at(list, i), timeline->begin));
    }

    bool is_measured = !timeline->reading.is_connected;
    struct raft_json *sums = raft_json_add_object(json, "outage_summary");
    raft_json_add_known(sums, "count", is_measured, (int64_t)summary.count);
    raft_json_add_number(sums, "longest_ms", is_measured ? (double)summary.longest_us / 1000 : NAN);
    raft_json_add_bool(sums, "sees_waiting_writes", is_measured && sees_waits(timeline, list));
}

raft_id raft_timeline_leader(const struct raft_timeline *timeline, raft_term term, uint64_t from,
                             uint64_t to)
{
    for (uint32_t i = 0; i < timeline->nodes_count; i++) {
        const struct raft_timeline_node *node = &timeline->nodes[i];
        for (uint32_t s = 0; s < node->count; s++) {
            enum raft_timeline_state state = node->spans[s].state;
            bool leads = state == RAFT_TIMELINE_LEADER || state == RAFT_TIMELINE_STALE;
            bool is_inside = node->spans[s].begin >= from && node->spans[s].begin < to;
            if (leads && is_inside && node->spans[s].term == term) {
                return node->id;
            }
        }
    }
    return 0;
}

struct raft_timeline_span raft_timeline_summarize(const struct raft_timeline_node *node,
                                                  uint64_t from, uint64_t to)
{
    struct raft_timeline_span best = {.begin = from, .state = RAFT_TIMELINE_UNKNOWN};
    uint32_t low = 0; /* Binary search for the first span that begins after `from`. */
    uint32_t high = node->count;
    while (low < high) {
        uint32_t middle = low + (high - low) / 2;
        if (node->spans[middle].begin <= from) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }

    for (uint32_t i = low > 0 ? low - 1 : 0; i < node->count && node->spans[i].begin < to; i++) {
        /* The enum lists the states by rising importance. */
        if (node->spans[i].state >= best.state) {
            best = node->spans[i];
        }
    }
    return best;
}

void raft_timeline_free(struct raft_timeline *timeline)
{
    raft_overlaps_free(&timeline->overlaps);
    for (uint32_t i = 0; i < timeline->nodes_count; i++) {
        free(timeline->nodes[i].spans);
    }
    free(timeline->failovers.list);
    raft_outages_free(&timeline->outages);
    *timeline = (struct raft_timeline){.nodes_count = 0};
}
