/* SPDX-License-Identifier: MIT
 *
 * A node's log as runs of equal terms, and where it conflicts with the log of the leader.
 *
 * The terms are known from the first run to the end of the log. Nothing is concluded about the
 * entries before that.
 */
#ifndef RAFT_VIEW_RUNS_H
#define RAFT_VIEW_RUNS_H

#include "raft/event.h"
#include "view/view.h"
#include "json/json.h"

enum { RAFT_RUNS_MAX = 64 }; /* older runs become unknown */

struct raft_runs {
    raft_index last; /* of the log */
    uint32_t count;  /* 0 = no term is known */
    struct raft_run list[RAFT_RUNS_MAX];
};

/* The entries at the end of a log that the leader does not have. */
struct raft_conflict {
    raft_index first; /* 0 = no conflict is known */
    uint64_t count;   /* from `first` to the end of the log */
    bool is_exact;    /* false if the conflict may begin earlier, where a term is unknown */
    uint64_t missing; /* entries of the leader that the log is known to lack */
};

/* Returns the term of an entry; 0 = unknown. */
raft_term raft_runs_term(const struct raft_runs *runs, raft_index index);

/* Returns the last index of the run at this position. */
raft_index raft_runs_end(const struct raft_runs *runs, uint32_t position);

/* Makes this entry the last one. If it does not follow the former last one, or if its term is
 * unknown, the terms before it become unknown. */
void raft_runs_append(struct raft_runs *runs, raft_index index, raft_term term);

/* Reads a node's answer to the request `terms`. */
void raft_runs_read(struct raft_runs *runs, const struct raft_json *answer);

/* Adds the older runs that follow from another log, which has entries of the oldest known term.
 * Returns false if that log has none. */
bool raft_runs_inherit(struct raft_runs *runs, const struct raft_runs *other);

/* Can one node's log be completed from that of another? It cannot if the nodes may violate Raft. */
bool raft_runs_can_share(const struct raft_view *view);

/* Compares a log with that of the view's leader, which must exist. */
struct raft_conflict raft_runs_compare(const struct raft_view *view, const struct raft_runs *runs,
                                       const struct raft_runs *leader_runs);

enum { RAFT_CONFLICT_TEXT = 96 };

/* Writes "entries 2496-2499 conflict, 401 missing", or the part of it that applies. */
void raft_conflict_text(const struct raft_conflict *conflict, char text[RAFT_CONFLICT_TEXT]);

#endif
