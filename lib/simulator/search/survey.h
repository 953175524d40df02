/* SPDX-License-Identifier: MIT
 *
 * The runs before a search, without faults. They check that the user's program works and is
 * repeatable, measure its timers, and try it with cas and with other numbers of nodes.
 */
#ifndef RAFT_SEARCH_SURVEY_H
#define RAFT_SEARCH_SURVEY_H

#include "search/play.h"
#include "search/tally.h"

struct raft_search_survey {
    /* The caller sets these. */
    unsigned seconds;     /* after which the program counts as too slow */
    bool has_timing;      /* the plan has the program's election timeout already */
    bool may_cut_power;   /* the plan gets power cuts if the program syncs */
    bool has_own_members; /* the server is not told its peers, so its size is fixed */
    struct raft_search_listener listener;

    /* What the run without faults has shown. */
    char story[256];
    bool has_failed;
    bool has_measured;        /* the election timeout of the plan */
    bool has_file;            /* the program has written a file */
    bool lacks_absent;        /* no read has found a missing key */
    bool lacks_nodes;         /* the servers dial more peers than the plan has */
    bool refuses_votes;       /* each reply to a candidate was seen to refuse */
    const char *missing_step; /* a hint at the first step of Raft that is missing; nullptr = none */

    /* What the later runs have shown. */
    char without_four[300]; /* why no run has four nodes; "" = there is no such reason */
    char without_five[300]; /* the same */
    char cas_crash[300];    /* how a node has ended at a cas; "" = none has */
};

/* Completes the plan, and returns true if the search can begin. Otherwise tally->worst is the run
 * of survey->story. */
bool raft_search_survey_run(struct raft_search_subject *subject, struct raft_hunt_plan *plan,
                            struct raft_search_survey *survey, struct raft_search_tally *tally);

/* Passes on what was not understood in the program's output. */
void raft_search_tell_notices(const struct raft_search_subject *subject,
                              const struct raft_search_listener *listener);

#endif
