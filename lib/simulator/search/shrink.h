/* SPDX-License-Identifier: MIT
 *
 * Shrinks the story of a finding within a time limit, and checks that the result repeats.
 */
#ifndef RAFT_SEARCH_SHRINK_H
#define RAFT_SEARCH_SHRINK_H

#include "search/play.h"

struct raft_search_shrinking {
    /* The caller sets these. */
    struct raft_search_subject *subject;
    struct raft_search_run *run; /* of the finding; it is replaced by that of each shorter story */
    double end;                  /* raft_search_clock() */
    bool is_exact;               /* as for raft_search_is_same() */
    struct raft_search_listener listener;

    /* Results. */
    char *story; /* the caller frees it */
    uint32_t steps;
    double play_seconds; /* of that story */
    bool is_partial;     /* the shrinking has ended early */
};

void raft_search_shrink(struct raft_search_shrinking *shrinking, const char *story);

/* Plays the shrunk story once more, and examines it. Returns false if it does not fail in exactly
 * the same way. If the program is refused, that becomes the verdict of the run. */
bool raft_search_confirm(struct raft_search_shrinking *shrinking, FILE *trace);

#endif
