/* SPDX-License-Identifier: MIT
 *
 * Breakpoints as plain data: where a node stops, under which conditions, and what it does there.
 *
 * A breakpoint names a point, such as "before a message is processed", and filters: nodes, peers,
 * the type of the message, conditions on the node's state. It ignores its first `skip` hits, acts
 * on the next `count` and then stays in the list without effect. The gate of a node (gate/gate.h)
 * evaluates breakpoints; the simulator and real nodes use the same ones.
 *
 * Breakpoints are written as on the command line: "before-process --type append --node n2
 * --if 'term>3 & role=follower' --then drop" (raftctl-time(7)).
 */
#ifndef RAFT_FAULTS_BREAKPOINT_H
#define RAFT_FAULTS_BREAKPOINT_H

#include "base/error.h"
#include "raft/types.h"

/* Where a breakpoint can be. KIND is what its value means: a role, a substate, a number that the
 * state must reach, or nothing. */
#define RAFT_POINTS(X)                                                                             \
    X(BEFORE_SEND, "before-send", NONE) /* of a message */                                         \
    X(AFTER_SEND, "after-send", NONE)                                                              \
    X(BEFORE_PROCESS, "before-process", NONE) /* of a received message */                          \
    X(AFTER_PROCESS, "after-process", NONE)                                                        \
    X(BEFORE_PERSIST, "before-persist", NONE) /* a write is handed to the log */                   \
    X(AFTER_PERSIST, "after-persist", NONE)   /* it is on disk; what waited for it was not sent */ \
    X(BEFORE_APPLY, "before-apply", NONE)     /* a committed entry goes to the app */              \
    X(AFTER_APPLY, "after-apply", NONE)                                                            \
    X(ROLE, "role", ROLE) /* role=leader: the role has changed */                                  \
    X(SUBSTATE, "substate", SUBSTATE)                                                              \
    X(TERM, "term", NUMBER) /* term=5: the term has reached 5 */                                   \
    X(COMMIT, "commit", NUMBER)                                                                    \
    X(TIMER, "timer", NONE)       /* a timer is due */                                             \
    X(SNAPSHOT, "snapshot", NONE) /* a piece of a snapshot arrived */

enum raft_point {
#define X(name, text, kind) RAFT_POINT_##name,
    RAFT_POINTS(X)
#undef X
        RAFT_POINT_COUNT
};

/* What happens at a hit. */
#define RAFT_BREAK_ACTIONS(X)                                                                      \
    X(FREEZE, "freeze")       /* stop this node, then the cluster */                               \
    X(DROP, "drop")           /* the message is lost */                                            \
    X(DELAY, "delay")         /* by delay_us, in cluster time */                                   \
    X(DUPLICATE, "duplicate") /* the message is sent or processed twice */                         \
    X(HOLD, "hold")           /* the message waits until it is delivered by hand */                \
    X(KILL, "kill")           /* the node ends at once, as by SIGKILL */                           \
    X(MARK, "mark")           /* only an event is written */

enum raft_break_action {
#define X(name, text) RAFT_BREAK_##name,
    RAFT_BREAK_ACTIONS(X)
#undef X
        RAFT_BREAK_ACTION_COUNT
};

/* What a filter of types can name besides the messages of the protocol. The numbers follow those of
 * enum raft_message_type. */
#define RAFT_BREAK_TYPES(X)                                                                        \
    X(REQUEST, 16, "request")     /* of a client */                                                \
    X(REPLY, 17, "reply")         /* to a client */                                                \
    X(FETCH, 18, "fetch")         /* requests a piece of a snapshot */                             \
    X(CHUNK, 19, "chunk")         /* that piece */                                                 \
    X(HEARTBEAT, 20, "heartbeat") /* an append without entries; `append` has some */               \
    X(OTHER, 21, "other")         /* of a user's own program: no message of Raft */

enum raft_break_type {
#define X(name, value, text) RAFT_BREAK_##name = value,
    RAFT_BREAK_TYPES(X)
#undef X
};

/* Fields of a condition: "term>3 & role=candidate". */
#define RAFT_BREAK_FIELDS(X)                                                                       \
    X(TERM, "term")                                                                                \
    X(ROLE, "role")                                                                                \
    X(SUBSTATE, "substate")                                                                        \
    X(COMMIT, "commit")                                                                            \
    X(APPLIED, "applied")                                                                          \
    X(LAST, "last") /* index of the last entry */                                                  \
    X(LEADER, "leader")

enum raft_break_field {
#define X(name, text) RAFT_BREAK_FIELD_##name,
    RAFT_BREAK_FIELDS(X)
#undef X
        RAFT_BREAK_FIELD_COUNT
};

enum raft_break_test {
    RAFT_BREAK_EQUAL,
    RAFT_BREAK_DIFFERENT,
    RAFT_BREAK_LESS,
    RAFT_BREAK_MOST, /* <= */
    RAFT_BREAK_MORE,
    RAFT_BREAK_LEAST /* >= */
};

/* One comparison of a condition, such as "commit>3". The name does not mean a term of Raft. */
struct raft_break_term {
    uint32_t field; /* enum raft_break_field */
    uint32_t test;  /* enum raft_break_test */
    uint64_t value;
};

enum { RAFT_BREAKS_MAX = 32, RAFT_BREAK_TERMS_MAX = 4, RAFT_BREAK_TEXT = 128, RAFT_HIT_TEXT = 160 };

struct raft_break {
    uint64_t id;     /* 1, 2, ..: printed as b1, b2; 0 = free */
    uint64_t since;  /* seq of the event that added it */
    uint32_t point;  /* enum raft_point */
    uint32_t action; /* enum raft_break_action */
    uint64_t value;  /* of the point, if has_value */
    uint64_t nodes;  /* mask of slots; 0 = all */
    uint64_t peers;  /* mask of slots of the other side of a message; 0 = all, clients too */
    uint64_t types;  /* mask of bits 1 << type of the message; 0 = all */
    uint64_t skip;   /* hits without effect */
    uint64_t count;  /* hits with effect; 0 = without limit */
    uint64_t delay_us;
    uint32_t has_value;   /* 0: each change of the role, substate, term or commit index */
    uint32_t is_once;     /* removed by the next thaw: `break add --once`, `step --until` */
    uint32_t terms_count; /* all must hold */
    struct raft_break_term terms[RAFT_BREAK_TERMS_MAX];
    char text[RAFT_BREAK_TEXT]; /* as it was typed */
};

struct raft_breaks {
    uint64_t next_id;
    uint64_t points;             /* mask of the points in use: 0 makes each check one load */
    raft_id ids[RAFT_NODES_MAX]; /* node in each slot; 0 = free */
    struct raft_break list[RAFT_BREAKS_MAX];
};

/* What happens at a node, for comparison with the breakpoints. */
struct raft_moment {
    enum raft_point point;
    raft_id node;
    raft_id peer;    /* other side of the message; 0 = a client, or no message */
    uint32_t type;   /* enum raft_message_type or raft_break_type; 0 = no message */
    uint64_t value;  /* new role, substate, term or commit index */
    uint64_t before; /* its former value */
    uint64_t fields[RAFT_BREAK_FIELD_COUNT]; /* the node's state, by enum raft_break_field */
};

/* A breakpoint that acts. */
struct raft_hit {
    uint64_t id; /* of the breakpoint */
    enum raft_break_action action;
    struct raft_moment moment;
    char text[RAFT_HIT_TEXT]; /* "n2 processes append from n1: term 3, 2 after 3^2" */
};

void raft_breaks_init(struct raft_breaks *breaks);

/* Adds a breakpoint and sets its id. RAFT_INVALID: its parts do not fit together, for example
 * action `drop` where there is no message. RAFT_LIMIT: there are RAFT_BREAKS_MAX. */
enum raft_error raft_breaks_add(struct raft_breaks *breaks, const struct raft_break *added,
                                uint64_t *id, char *message, size_t message_bytes);

/* Removes breakpoint `id`, 0 = all. Returns how many. */
uint32_t raft_breaks_remove(struct raft_breaks *breaks, uint64_t id);

/* Does the breakpoint match, apart from skip and count? */
bool raft_break_matches(const struct raft_breaks *breaks, const struct raft_break *one,
                        const struct raft_moment *moment);

const char *raft_point_name(enum raft_point point);
const char *raft_break_action_name(enum raft_break_action action);
const char *raft_break_type_name(uint32_t type); /* "append", "request" */

/* Does the action change what happens to a message? */
bool raft_break_is_on_message(enum raft_break_action action);

/* Reads "role=leader", "term=5", "before-send" into point and value; "drop" or "delay=20ms" into
 * action and delay_us; "append,vote" into types; "term>3 & role=candidate" into terms.
 * RAFT_INVALID: message names the word that is wrong and what is possible. */
enum raft_error raft_break_read_point(struct raft_break *one, const char *text, char *message,
                                      size_t message_bytes);
enum raft_error raft_break_read_action(struct raft_break *one, const char *text, char *message,
                                       size_t message_bytes);
enum raft_error raft_break_read_types(struct raft_break *one, const char *text, char *message,
                                      size_t message_bytes);
enum raft_error raft_break_read_terms(struct raft_break *one, const char *text, char *message,
                                      size_t message_bytes);

#endif
