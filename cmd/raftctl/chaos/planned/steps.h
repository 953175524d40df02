/* SPDX-License-Identifier: MIT
 *
 * What the planned situations of `chaos` are made of: one fault at a time, its repair, and waits
 * that are fair to slow programs and busy machines.
 *
 * A step returns whether the situation goes on. If not, it has set the row or stage->code.
 */
#ifndef RAFTCTL_CHAOS_PLANNED_STEPS_H
#define RAFTCTL_CHAOS_PLANNED_STEPS_H

#include "chaos/run.h"

/* A set of nodes is a mask: bit i is chaos->before.nodes.ids[i]. */
struct chaos_stage {
    struct chaos *chaos;
    struct chaos_row *row;      /* of the present situation */
    struct chaos_row *rejoin;   /* of the demand that all nodes follow after each repair */
    struct chaos_row *played;   /* of the last situation that was played; NULL = none */
    const char *awaited;        /* what a long wait prints that it waits for; NULL = nothing */
    int code;                   /* of the checks and commands */
    uint64_t first_election_ms; /* from the start of the cluster; 0 = not seen */
    uint64_t slowest_ms;        /* of the failovers so far */
    uint32_t repairs;           /* after which the nodes were seen to follow */
    bool lacks_leader;          /* chaos_stage_settle() has timed out */
    bool has_acked;             /* a write, in this run */
    bool is_stuck;              /* the repaired cluster has acknowledged no more */
    struct {
        raft_id leader;
        raft_term term;
    } written; /* the last leader that was sent a write */
    /* At the beginning of the present situation. */
    raft_id leader;
    raft_term term;     /* of the leader; 0 = not known */
    uint64_t followers; /* the nodes that were seen to follow it */
    uint64_t refusing;  /* those that had refused its last append */
    /* Its faults. */
    uint64_t fault_ms;  /* when the first one was made; 0 = none yet */
    uint64_t halted;    /* the nodes that it has killed or paused */
    raft_id cut_off;    /* 0 = none */
    uint64_t cut_id;    /* of that fault */
    raft_time repaired; /* cluster time */
};

enum chaos_wait {
    CHAOS_MET,
    CHAOS_MISSED, /* although the nodes could run for the whole time */
    CHAOS_ENDED   /* the situation cannot go on */
};

/* Each of these sets the result of the present row. Only the first failure replaces an earlier
 * result. They return false. */
bool chaos_stage_skip(struct chaos_stage *stage, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
bool chaos_stage_fail(struct chaos_stage *stage, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
/* Fails the row and a check of the run. The row gets the first line of `text`. */
bool chaos_stage_accuse(struct chaos_stage *stage, enum raft_live_check check, const char *text,
                        const struct raft_view_rule *rule);

/* Returns the election timeout of the nodes, as far as it was measured. */
uint64_t chaos_stage_timeout_ms(const struct chaos_stage *stage);
/* Returns how long a majority may need for an election. */
uint64_t chaos_stage_patience_ms(const struct chaos_stage *stage);
const struct raft_view_node *chaos_stage_node(const struct chaos_stage *stage, uint32_t position);
/* Returns the term that a node certainly has; 0 = not known. */
raft_term chaos_stage_term(const struct chaos_stage *stage, raft_id id);

/* Waits briefly, and runs the checks. Ends the situation if someone else has ended its fault. */
bool chaos_stage_look(struct chaos_stage *stage);
/* Looks until the condition holds; NULL = never. Only time in which the nodes could run counts. */
enum chaos_wait chaos_stage_await(struct chaos_stage *stage, uint64_t ms,
                                  bool (*holds)(struct chaos_stage *stage, void *context),
                                  void *context);
/* Call it before a failure that is about time. Skips the row if the user has made a fault since the
 * last command of the situation. */
bool chaos_stage_is_undisturbed(struct chaos_stage *stage);

/* Waits at most so long for a steady leader, and notes it with its followers. */
bool chaos_stage_settle(struct chaos_stage *stage, uint64_t ms);
/* Kills, pauses or cuts off a node; 0 = all nodes. */
bool chaos_stage_hit(struct chaos_stage *stage, enum raft_fault_kind kind, raft_id id);
/* Cuts off this node, and then ends the present cut. */
bool chaos_stage_move_cut(struct chaos_stage *stage, raft_id id);
/* Moves the cut to the node that has replaced stage->leader, and makes it stage->leader. */
bool chaos_stage_cut_successor(struct chaos_stage *stage);
/* Waits until another node than stage->leader leads. Skips the row if none does, or with
 * is_demanded fails it. */
bool chaos_stage_await_successor(struct chaos_stage *stage, bool is_demanded);
/* Resumes the paused leader. Before that, the requests that wait for it reach its server, as those
 * of a real client do during a pause. */
bool chaos_stage_resume_with_requests(struct chaos_stage *stage);
/* Starts or resumes the nodes that the situation has halted. */
bool chaos_stage_revive(struct chaos_stage *stage);
/* Ends all faults of the situation, and judges whether the nodes follow again. */
bool chaos_stage_repair(struct chaos_stage *stage);

#endif
