/* SPDX-License-Identifier: MIT
 *
 * Exhaustive exploration of the real core within limits: two or three instances of struct raft, and
 * every order of events that a given budget of faults allows.
 *
 * A world consists of the cores, their logs and disks, the messages in flight, and the remaining
 * budget. The search (search.c, depth first) tries every possible action in each state: deliver a
 * message, deliver a message and keep a copy of it, fire a timer, propose a command, finish a disk
 * write, or crash and restart a node. Lost and delayed messages need no budget: a state in which a
 * message is still in flight also represents the states in which it was lost. In the same way, a
 * node that is down for a long time equals one whose messages are delayed.
 *
 * There is no common clock. When a timer fires, only its own node's time moves to the deadline, so
 * the clocks may differ by any amount. A state is searched only once, and so are states that differ
 * only in the names of the nodes (encode.c). All invariants are checked after each step (judge.c).
 *
 * The core is one block of memory, so a step is undone by copying the old block back.
 */
#ifndef RAFT_TESTS_EXPLORE_H
#define RAFT_TESTS_EXPLORE_H

#include "raft/state.h"

enum {
    EX_NODES_MAX = 3,
    EX_LOG_MAX = 9,
    EX_TERMS_MAX = 7,
    EX_WIRE_MAX = 48,
    EX_QUEUE_MAX = 6,
    EX_HELD_MAX = 10,
    EX_DEPTH_MAX = 400,
    EX_ACTIONS_MAX = 256,
    EX_T = 100000,
    EX_BEAT = 10000
};

/* How often each event may occur on one path. */
struct ex_budget {
    uint32_t timeouts;
    uint32_t beats;
    uint32_t proposals;
    uint32_t copies; /* messages that arrive twice */
    uint32_t crashes;
};

struct ex_bound {
    const char *name;
    uint32_t nodes;
    struct ex_budget budget;
    bool slow_disks; /* a write is a separate step, and a crash loses unfinished writes */
    bool pre_vote;
    bool single;         /* an append carries at most one entry */
    uint64_t states_max; /* 0 = none */
};

/* A log, as the terms of its entries. An entry needs no other identity: a term has one leader,
 * which creates each index once (judge.c). */
struct ex_log {
    uint8_t last;
    uint8_t terms[EX_LOG_MAX + 1];
};

struct ex_disk {
    uint8_t term;
    uint8_t vote;
    uint8_t commit;
    struct ex_log log;
};

struct ex_write {
    uint64_t seq;
    uint8_t term;
    uint8_t vote;
    uint8_t commit;
    uint8_t truncate;
    uint8_t first;
    uint8_t count;
    uint8_t terms[EX_LOG_MAX];
};

/* A message, with the terms of its entries. */
struct ex_packet {
    struct raft_message message;
    uint64_t after; /* held until this write is done */
    uint64_t body;  /* hash of everything but the node ids */
    uint8_t terms[EX_LOG_MAX];
};

struct ex_member {
    raft_time now;
    uint64_t boots;
    uint64_t done; /* newest finished write of this boot */
    struct ex_log log;
    struct ex_disk disk;
    uint64_t plain; /* hash of everything but the node ids */
    uint8_t commit; /* of this boot */
    uint32_t queued;
    uint32_t held_count;
    struct ex_write queue[EX_QUEUE_MAX];
    struct ex_packet held[EX_HELD_MAX];
};

/* The history of the current path, for the checks. */
struct ex_history {
    uint8_t leaders[EX_TERMS_MAX + 1]; /* by term, 0 = none */
    uint8_t votes[EX_TERMS_MAX + 1][EX_NODES_MAX + 1];
    uint8_t made[EX_TERMS_MAX + 1]; /* highest index that the leader of a term has created */
    uint8_t committed[EX_LOG_MAX + 1];
    uint8_t committed_in[EX_LOG_MAX + 1];
};

struct ex_world {
    struct ex_budget left;
    uint32_t wire_count;
    struct ex_member members[EX_NODES_MAX];
    struct ex_history history;
    struct ex_packet wire[EX_WIRE_MAX]; /* last, since only the used part is copied */
};

enum ex_action_kind { EX_DELIVER, EX_COPY, EX_TIMEOUT, EX_BEAT_NOW, EX_PROPOSE, EX_DISK, EX_CRASH };

struct ex_action {
    enum ex_action_kind kind;
    raft_id id;      /* the node that takes the step */
    uint32_t number; /* position in wire, or unfinished writes that a crash keeps */
};

struct ex_actions {
    uint32_t count;
    struct ex_action list[EX_ACTIONS_MAX];
};

struct ex {
    const struct ex_bound *bound;
    struct ex_world world;
    struct raft *cores[EX_NODES_MAX];
    size_t core_bytes;  /* size of a core's block of memory */
    size_t state_bytes; /* the part of it that must be copied to undo a step */
    struct raft_limits limits;
    const char *broken; /* the first broken invariant, nullptr = none */
};

/* world.c */
void ex_init(struct ex *ex, const struct ex_bound *bound);
void ex_finish(struct ex *ex);
/* Lists all actions that are possible in this state. */
void ex_list_actions(const struct ex *ex, struct ex_actions *actions);
/* Executes an action. ex->broken then contains the first broken invariant. */
void ex_act(struct ex *ex, struct ex_action action);

/* encode.c: the hash is equal for states that differ only in the names of the nodes. */
uint64_t ex_hash(const struct ex *ex);
/* The parts of a hash that do not depend on node ids. They are computed only when they change. */
uint64_t ex_packet_body(const struct ex_packet *packet);
uint64_t ex_member_plain(const struct ex *ex, raft_id id);
uint64_t ex_packet_hash(const struct ex *ex, const struct ex_packet *packet);
/* Whether the receiver of a reply can still use it. */
bool ex_is_awaited(const struct ex *ex, const struct raft_message *message);

/* judge.c: each function stores the first broken invariant in ex->broken. */
void ex_judge_node(struct ex *ex, raft_id id);
void ex_judge_made(struct ex *ex, raft_term term, raft_index first, raft_index last);
void ex_judge_promise(struct ex *ex, raft_id id, const struct raft_message *message);

/* search.c */
struct ex_result {
    bool complete; /* false if states_max was reached or an invariant is broken */
    uint64_t states;
    uint64_t actions;
    uint32_t depth; /* the longest path, in actions */
};
/* Searches all states within the limits. Prints a broken invariant with the path that leads to
 * it. */
bool ex_search(const struct ex_bound *bound, struct ex_result *result);

#endif
