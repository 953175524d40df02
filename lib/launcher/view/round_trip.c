/* SPDX-License-Identifier: MIT */
#include "view/round_trip.h"

#include <inttypes.h>

#include "base/text.h"
#include "base/units.h"

static raft_time find_delay(const struct raft_view *view, raft_id from, raft_id to)
{
    struct raft_link link;
    bool is_shaped = from != to && raft_view_link(view, from, to, &link);
    return is_shaped ? link.quality[RAFT_LINK_DELAY] : 0;
}

raft_time raft_round_trip_between(const struct raft_view *view, raft_id one, raft_id other)
{
    return find_delay(view, one, other) + find_delay(view, other, one);
}

/* Returns the time after which a majority has answered the node; UINT64_MAX = never. It admits the
 * voters in the order of their round trips. */
static raft_time find_majority_trip(const struct raft_view *view, struct raft_reach *reach,
                                    raft_id id)
{
    raft_time trips[RAFT_NODES_MAX];
    for (uint32_t i = 0; i < view->nodes_count; i++) {
        trips[i] = raft_round_trip_between(view, id, view->nodes[i].id);
    }

    const uint64_t able = reach->able;
    raft_time limit = 0;
    while (limit != UINT64_MAX) {
        raft_time next = UINT64_MAX;
        reach->able = 0;
        for (uint32_t i = 0; i < view->nodes_count; i++) {
            if (trips[i] <= limit) {
                raft_reach_enable(reach, view->nodes[i].id);
            } else if (trips[i] < next) {
                next = trips[i];
            }
        }

        reach->able &= able;
        if (raft_reach_has_majority(reach, id)) {
            break;
        }
        limit = next;
    }

    reach->able = able;
    return limit;
}

raft_time raft_round_trip_to_majority(const struct raft_view *view)
{
    if (view->faults.shaping == 0 && view->topology.count == 0) {
        return 0;
    }

    struct raft_reach reach;
    raft_view_reach(view, &reach);

    raft_time shortest = UINT64_MAX;
    for (uint32_t i = 0; i < view->nodes_count; i++) {
        const struct raft_view_node *node = &view->nodes[i];
        bool can_lead = view->leader == 0 ? raft_view_is_voter(node) : node->id == view->leader;
        if (!can_lead || !raft_view_is_up(node)) {
            continue;
        }

        raft_time trip = find_majority_trip(view, &reach, node->id);
        if (trip < shortest) {
            shortest = trip;
        }
    }
    return shortest != UINT64_MAX ? shortest : 0;
}

bool raft_round_trip_is_too_long(const struct raft_view *view, raft_time round_trip)
{
    bool knows_timeout = false;
    for (uint32_t i = 0; i < view->nodes_count; i++) {
        knows_timeout |= raft_view_knows(&view->nodes[i], RAFT_KNOWN_TIMER);
    }
    return knows_timeout && round_trip != 0 && round_trip >= view->cluster.election_timeout;
}

void raft_round_trip_text(const struct raft_view *view, raft_time round_trip, char *text,
                          size_t bytes)
{
    raft_text_format(text, bytes,
                     "A round trip of %" PRIu64
                     " ms is too long for the election timeout of %" PRIu64 " ms.",
                     round_trip / US_PER_MS, view->cluster.election_timeout / US_PER_MS);
}
