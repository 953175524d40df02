/* SPDX-License-Identifier: MIT
 *
 * What the planned situations of `chaos` are made of: their faults, and waits that are fair to slow
 * programs and busy machines. The "stage" is the state that the steps share.
 *
 * A step returns whether the situation goes on. If not, it has set the row or stage->code.
 *
 * A set of nodes is a mask of their slots, so it stays right when the user removes a node.
 */
#ifndef RAFTCTL_CHAOS_PLANNED_STEPS_H
#define RAFTCTL_CHAOS_PLANNED_STEPS_H

#include "chaos/leader.h"

struct chaos_stage {
    struct chaos *chaos;
    struct chaos_row *row;    /* that gets the results of the steps */
    struct chaos_row *rejoin; /* of the demand that all nodes follow after each repair */
    struct chaos_row *played; /* of the last situation that has made a fault; nullptr = none */
    const char *awaited; /* what the cluster must achieve in the next wait; nullptr = nothing */
    int code;            /* of the checks and commands */
    uint64_t slowest_ms; /* of the failovers so far */
    uint32_t repairs;    /* after which the nodes were seen to follow */
    bool has_acked;      /* a write, in this run */
    /* What later situations would only wait for again. */
    bool lacks_leader;         /* a wait for a stable leader has ended without one */
    uint64_t unseen;           /* the nodes that were not seen to follow after a repair */
    bool lacks_writes;         /* none was acknowledged within the time limit */
    uint64_t failed_failovers; /* mask of the faults after which no leader was elected */
    /* At the beginning of the present situation. */
    raft_id leader;
    raft_term term;     /* of the leader; 0 = not known */
    uint64_t leads_ms;  /* since when it is seen to lead */
    uint32_t voters;    /* how many there are */
    uint64_t followers; /* the nodes that were seen to follow it */
    bool shows_all;     /* these are all other members */
    /* Its faults. chaos->own_fault is that of its links, and chaos->nodes has the halted nodes. */
    uint64_t fault_ms; /* when the first one was made; 0 = none yet */
    raft_id cut_off;   /* 0 = none */
    bool is_resuming;  /* the paused leader may run */
};

enum chaos_wait {
    CHAOS_MET,
    CHAOS_MISSED, /* although the nodes could run for the whole time */
    CHAOS_ENDED   /* the situation cannot go on */
};

/* Each of these sets the result of the present row, and returns false. FAILED replaces any other
 * result, and INCONCLUSIVE replaces ok and "not tried". Otherwise the first result stays. */
[[gnu::format(printf, 2, 3)]]
bool chaos_stage_skip(struct chaos_stage *stage, const char *format, ...);
[[gnu::format(printf, 2, 3)]]
bool chaos_stage_fail(struct chaos_stage *stage, const char *format, ...);
/* advice: how the user can settle the doubt. */
[[gnu::format(printf, 3, 4)]]
bool chaos_stage_doubt(struct chaos_stage *stage, const char *advice, const char *format, ...);
/* Fails the row and a check of the run. The row gets the first line of `text`. */
bool chaos_stage_accuse(struct chaos_stage *stage, enum raft_live_check check, const char *text,
                        const struct raft_view_rule *rule);
/* Returns false, and sets the rows, after a failed check or command, a death or a signal. */
bool chaos_stage_goes_on(struct chaos_stage *stage);

/* Returns the election timeout of the nodes, as far as it was measured. */
uint64_t chaos_stage_timeout_ms(const struct chaos_stage *stage);
/* Returns a time after which the election timer of each node has run out. */
uint64_t chaos_stage_timer_ms(const struct chaos_stage *stage);
/* Returns how long to wait for something whose absence is no failure. */
uint64_t chaos_stage_patience_ms(const struct chaos_stage *stage);

/* Return sets: of one node, of all that take part in the run, and of the members among these. */
uint64_t chaos_stage_node(const struct chaos_stage *stage, raft_id id);
uint64_t chaos_stage_all(const struct chaos_stage *stage);
uint64_t chaos_stage_members(const struct chaos_stage *stage);
/* Returns the leader and the nodes that have followed it since this time; 0 without a leader. */
uint64_t chaos_stage_team(const struct chaos_stage *stage, raft_time since);

/* Waits briefly, and runs the checks. Ends the situation if someone else has ended its fault. */
bool chaos_stage_look(struct chaos_stage *stage);
/* Looks for this real time, also on a busy machine. */
bool chaos_stage_let_time_pass(struct chaos_stage *stage, uint64_t ms);
/* Looks until the condition holds; nullptr = never. Only time in which the nodes could run counts.
 */
enum chaos_wait chaos_stage_await(struct chaos_stage *stage, uint64_t ms,
                                  bool (*holds)(struct chaos_stage *stage, void *context),
                                  void *context);
/* Call it before a verdict that is about time. Skips the row if the user may have caused that. */
bool chaos_stage_is_undisturbed(struct chaos_stage *stage);

/* Skips the row unless the roles can be read, at the latest by this time of the run. */
bool chaos_stage_await_roles(struct chaos_stage *stage, uint64_t limit_ms);
/* Waits for a steady leader, at most until this time of the run, and notes it with its followers.
 */
bool chaos_stage_settle(struct chaos_stage *stage, uint64_t limit_ms);
/* For a healed cluster that has not shown one stable leader, which may be the fault of its probe:
 * makes the row inconclusive. Returns false. */
bool chaos_stage_doubt_leader(struct chaos_stage *stage, uint64_t waited_ms);
/* Watches the repaired cluster for a moment, so that a late failure still belongs to the row. */
void chaos_stage_linger(struct chaos_stage *stage);
/* Waits until another node than stage->leader leads. Fails the row if none does. */
bool chaos_stage_await_successor(struct chaos_stage *stage);

#endif
