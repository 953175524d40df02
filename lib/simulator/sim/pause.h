/* SPDX-License-Identifier: MIT
 *
 * Stops a simulated cluster at the interesting moment, so that a test can look at it, change it and
 * let it go on:
 *
 *     struct raft_sim *sim = raft_sim_begin(3);                          three servers
 *     raft_id leader = raft_sim_elect(sim);                              wait for an election
 *     raft_sim_freeze(sim, RAFT_SIM_ALL);                                freeze all
 *     raft_sim_edit(sim, leader, &(struct raft_edit){.term = 9});        change the state
 *     raft_sim_thaw(sim, RAFT_SIM_ALL);                                  thaw all
 *
 * A frozen node gets no input. Its messages, finished writes and timers wait, and are processed in
 * order when it is thawed. While the whole cluster is frozen, the clocks of its nodes stand still,
 * so the freeze causes no election however long it lasts. The clock of a node that is frozen alone
 * keeps running.
 *
 * A breakpoint freezes the cluster when a node reaches it, or only calls a function. raft_sim_run()
 * and raft_sim_step() return there. The node has completed its input; what it still wanted to send
 * waits. Breakpoints are those of `raftctl break` (faults/breakpoint.h).
 *
 * Freezing or thawing twice is the same as doing it once. A function of a breakpoint may read the
 * state of nodes and change the message that it gets. It must not run, crash or change nodes; do
 * that when the cluster has stopped.
 */
#ifndef RAFT_SIM_PAUSE_H
#define RAFT_SIM_PAUSE_H

#include "faults/breakpoint.h"
#include "sim/sim.h"

enum { RAFT_SIM_ALL = 0 };

/* Makes a cluster with default options and starts all nodes. */
struct raft_sim *raft_sim_begin(uint32_t nodes);

/* Runs until all live nodes follow one leader, and returns it. Returns 0 at a breakpoint, after a
 * failure, or if there is no leader within 100 election timeouts. */
raft_id raft_sim_elect(struct raft_sim *sim);

/* Copies the state of a node: role, substate, term, leader, log. Returns false if it is down. */
bool raft_sim_status(struct raft_sim *sim, raft_id id, struct raft_node_status *status);

void raft_sim_freeze(struct raft_sim *sim, raft_id id);
void raft_sim_thaw(struct raft_sim *sim, raft_id id);
bool raft_sim_is_frozen(const struct raft_sim *sim, raft_id id);

/* Gets a breakpoint's hit: which node, why, and its state then (struct raft_moment). message is
 * NULL if there is none; else the function may change it. Before a message is sent or processed,
 * false means that it is lost. */
typedef bool (*raft_sim_look)(void *context, const struct raft_hit *hit,
                              struct raft_message *message);

/* A breakpoint. Texts are as on the command line (raftctl-time(7)). Only `at` is required. */
struct raft_sim_break {
    const char *at;   /* "role=leader", "substate=voting", "before-process", "after-send", .. */
    const char *type; /* "append,vote" */
    const char *when; /* "term>3 & role=follower" */
    const char *then; /* "drop", "delay=20ms", "mark"; NULL = "freeze" */
    uint64_t nodes;   /* bit id - 1; 0 = all */
    uint64_t peers;   /* the other side of a message; 0 = all */
    uint64_t skip;    /* hits without effect */
    uint64_t count;   /* hits with effect; 0 = all */
    raft_sim_look look;
    void *context;
};

/* Returns the number of the new breakpoint. Returns 0, with a message about the wrong word, if
 * there can be no such breakpoint; message may be NULL. */
uint64_t raft_sim_break(struct raft_sim *sim, const struct raft_sim_break *added, char *message,
                        size_t message_bytes);

/* Removes a breakpoint (number 0 = all); returns how many were removed. */
uint32_t raft_sim_unbreak(struct raft_sim *sim, uint64_t number);

/* Returns the breakpoint's hit at which the cluster was frozen; NULL = it runs, or was frozen by
 * hand. Valid until the cluster runs again. */
const struct raft_hit *raft_sim_hit(const struct raft_sim *sim);

/* Lets a node of a frozen cluster process exactly one input: a message or write that waits, or else
 * its next timer, to which all clocks are set forward. RAFT_SIM_ALL chooses the node whose input is
 * the oldest. Returns the node, or 0 if there is no input; text says what it was. */
raft_id raft_sim_input(struct raft_sim *sim, raft_id id, char *text, size_t text_bytes);

/* Changes a node's term, vote and log. Returns NULL, or why this is impossible. Turns the checkers
 * off, unless only the term was raised: the node may have lost what it has promised. */
const char *raft_sim_edit(struct raft_sim *sim, raft_id id, const struct raft_edit *edit);

/* A timer that runs. */
struct raft_sim_timer {
    const char *name;   /* "election", "vote", "heartbeat", "transfer", "read" (raft/types.h) */
    raft_time fires_in; /* microseconds of the node's clock; 0 = now, or when it is resumed */
    bool is_paused;
};

/* Copies the timers of an up node that run now, and returns their number. */
uint32_t raft_sim_timers(struct raft_sim *sim, raft_id id,
                         struct raft_sim_timer list[RAFT_TIMER_COUNT]);

/* Pauses or resumes a timer by its name; NULL = all. A paused one does not fire, also if it begins
 * only later. An election timeout that has passed meanwhile begins anew. A node that restarts has
 * no paused timers. Returns false if there is no such timer, or the node is down. */
bool raft_sim_timer_pause(struct raft_sim *sim, raft_id id, const char *name);
bool raft_sim_timer_resume(struct raft_sim *sim, raft_id id, const char *name);

/* Crashes a node and empties its disk; delete your app's own files too. raft_sim_start() starts it
 * again, and the leader sends it the whole log. Turns the checkers off, unless disks have ids
 * (options.founding). */
void raft_sim_wipe(struct raft_sim *sim, raft_id id);

#endif
