/* SPDX-License-Identifier: MIT */
#include "inject/effect.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/assert.h"
#include "view/round_trip.h"

/* Returns the node that a word such as "n1" or "leader" names; 0 = it is no single node. */
static raft_id find_single_node(const struct raft_view *view, const char *word)
{
    struct raft_target target;
    char why[256];
    bool is_target = raft_target_parse(word, view, nullptr, &target, why, sizeof why) == RAFT_OK;
    return is_target && target.count == 1 ? target.ids[0] : 0;
}

/* "n1 n2" looks like the link between two nodes, but each word stands for all links of its node. */
static void explain_pair(const struct call *call, const struct raft_fault_line *line)
{
    if (line->count != 2 || call->view->nodes_count <= 2) {
        return;
    }

    raft_id one = find_single_node(call->view, line->words[0]);
    raft_id other = find_single_node(call->view, line->words[1]);
    if (one == 0 || other == 0 || one == other) {
        return;
    }

    if (line->kind == RAFT_FAULT_PARTITION) {
        say(call,
            "this cuts n%u and n%u off from each other and from all other nodes; to cut only the "
            "link between them, run: raftctl partition cut n%u-n%u",
            one, other, one, other);
        return;
    }

    char impairments[RAFT_LINK_TEXT];
    raft_link_text(&line->link, impairments, sizeof impairments);
    say(call,
        "this affects all links of n%u and all links of n%u; for only the link between them, heal "
        "it and run: raftctl link n%u-n%u %s",
        one, other, one, other, impairments);
}

/* Returns the longest round trip over the links of a fault. */
static raft_time find_longest_trip(const struct raft_view *view, const struct raft_fault *fault)
{
    raft_time longest = 0;
    const struct raft_view_node *end = view->nodes + view->nodes_count;
    for (const struct raft_view_node *from = view->nodes; from < end; from++) {
        for (const struct raft_view_node *to = view->nodes; to < end; to++) {
            if ((fault->row[from->slot] >> to->slot & 1) != 0) {
                longest = MAX(longest, raft_round_trip_between(view, from->id, to->id));
            }
        }
    }
    return longest;
}

/* Says whether a delay, with the earlier ones, is too long for the election timeout. */
static void explain_delay(const struct call *call, const struct raft_fault *fault)
{
    struct raft_view *after = raft_malloc(sizeof *after);
    raft_view_read(call->shm, after);
    after->leader = 0; /* The question is whether any node can lead. */

    raft_time to_majority = raft_round_trip_to_majority(after);
    bool stops_majority = raft_round_trip_is_too_long(after, to_majority);
    raft_time round_trip = stops_majority ? to_majority : find_longest_trip(after, fault);

    if (raft_round_trip_is_too_long(after, round_trip)) {
        char text[128];
        raft_round_trip_text(after, round_trip, text, sizeof text);
        say(call, "%s %s", text,
            stops_majority ? "Elections may fail until you shorten the delay or raise up --timing."
                           : "A leader that needs these links for its majority may not last.");
    }
    free(after);
}

void effect_explain(const struct call *call, const struct raft_fault_line *line,
                    const struct raft_fault *fault)
{
    fflush(stdout); /* The result comes first, even if both streams go to one file. */
    if (line->kind == RAFT_FAULT_LINK || line->kind == RAFT_FAULT_PARTITION) {
        explain_pair(call, line);
    }

    if (line->kind == RAFT_FAULT_LINK && line->link.quality[RAFT_LINK_DELAY] != 0 &&
        raft_view_has_votes(call->view)) {
        explain_delay(call, fault);
    }
}
