/* SPDX-License-Identifier: MIT
 *
 * The mistakes that the messages of a user's own program can prove.
 */
#ifndef RAFT_PROGRAM_VERDICT_H
#define RAFT_PROGRAM_VERDICT_H

#include "raft/types.h"

/* Name, the check that fails (live/live.h), and the rule of the Raft paper. */
#define RAFT_PROGRAM_RULES(X)                                                                      \
    X(ONE_VOTE, VOTES, "a server votes for at most one candidate in a term (section 5.2)")         \
    X(VOTE_KEPT, PROMISES, "a server keeps its one vote of a term across a restart (figure 2)")    \
    X(TERM_KEPT, PROMISES, "currentTerm is on stable storage before a server answers (figure 2)")  \
    X(LOG_KEPT, PROMISES, "the log is on stable storage before a server answers (figure 2)")       \
    X(LOG_CUT, PROMISES, "a follower deletes entries only if they conflict (section 5.3)")         \
    X(UP_TO_DATE, COMPLETENESS,                                                                    \
      "a server votes only for a log that is at least as up-to-date as its own (section 5.4.1)")   \
    X(LAST_ENTRY, COMPLETENESS,                                                                    \
      "a candidate sends the index and term of its last entry (figure 2)")                         \
    X(COMPLETE_LEADER, COMPLETENESS,                                                               \
      "a leader has every entry that was committed in an earlier term (figure 3)")                 \
    X(PREV_ENTRY, LOG_MATCHING,                                                                    \
      "a follower refuses entries unless its log has their previous entry (figure 2)")             \
    X(MAJORITY, ELECTION, "a candidate needs the votes of a majority in its term (section 5.2)")   \
    X(ONE_LEADER, ELECTION, "at most one leader can be elected in a term (figure 3)")              \
    X(APPEND_ONLY, APPEND_ONLY,                                                                    \
      "a candidate names its last entry (figure 2), and a leader never overwrites or deletes its " \
      "entries (figure 3)")                                                                        \
    X(STEP_BACK, MONOTONE, "a server that sees a higher term becomes a follower (section 5.1)")    \
    X(COMMIT_MAJORITY, COMPLETENESS, "an entry is committed when a majority has it (section 5.3)") \
    X(COMMIT_TERM, COMPLETENESS,                                                                   \
      "a leader never commits entries of older terms by counting replicas (section 5.4.2)")        \
    X(COMMITTED_STAY, STATE_MACHINE, "later leaders have every committed entry (figure 3)")        \
    X(SAME_COMMAND, STATE_MACHINE,                                                                 \
      "no two servers apply different entries at one index (figure 3)")                            \
    X(UNCOMPARED, STATE_MACHINE,                                                                   \
      "a follower commits at most up to the last new entry of the message (figure 2)")             \
    X(APPLY_ORDER, STATE_MACHINE, "a server applies each entry once, in log order (section 5.3)")  \
    X(TERM_RISES, MONOTONE,                                                                        \
      "currentTerm never goes back, and a request of an older term is refused (figure 2)")         \
    X(SAME_STATE, STATE_MACHINE,                                                                   \
      "servers that have applied the same entries have the same state (section 2)")

enum raft_program_rule {
#define X(name, check, rule) RAFT_PROGRAM_RULE_##name,
    RAFT_PROGRAM_RULES(X)
#undef X
        RAFT_PROGRAM_RULE_COUNT
};

struct raft_program_verdict {
    enum raft_program_rule rule;
    raft_term term;
    struct raft_program_proof {
        raft_id from; /* 0 = this place is not used */
        int64_t id;   /* msg_id; -1 = not known */
    } proofs[3];      /* the messages that show it, or whose answers do; events have two */
};

#endif
