/* SPDX-License-Identifier: MIT
 *
 * Linearizability (Herlihy and Wing 1990) of what clients saw: is there an order of the operations
 * in which each takes place at one moment between its call and its answer, and in which a plain
 * object gives the same results?
 *
 * A history is a list of operations on objects (keys, queues, ..), each with the times of its call
 * and its answer. One with an unknown outcome has no answer: it may take place at any time after
 * its call, or never. One that certainly did nothing does not belong into a history. Each object
 * can be judged alone. A model defines the object: a register with compare-and-swap (a key of a
 * map), a queue, or a bank account.
 *
 * There are two methods. If the operations give their order (the index of their log entry), that
 * order is checked in O(n log n). If it fails, or if they give none, a search decides: that of Wing
 * and Gong (1993) with the cache of Lowe (2017), as in Porcupine. It is exponential in the worst
 * case and gives up at a bound: then the verdict is "undecided", never a wrong one.
 *
 * Values are numbers here: callers hash or number them, 0 = none; a bank's are amounts. Times are
 * any growing numbers; equal ones count as concurrent. No clock and no I/O. One thread.
 */
#ifndef RAFT_HISTORY_HISTORY_H
#define RAFT_HISTORY_HISTORY_H

#include <stddef.h>
#include <stdint.h>

#define RAFT_HISTORY_NEVER   UINT64_MAX
#define RAFT_HISTORY_FOREIGN UINT64_MAX

/* cas sets argument if the register holds expected. */
#define RAFT_HISTORY_ACTIONS(X)                                                                    \
    X(GET, "get")       /* register */                                                             \
    X(PUT, "put")       /* register */                                                             \
    X(DEL, "del")       /* register */                                                             \
    X(CAS, "cas")       /* register */                                                             \
    X(PUSH, "push")     /* queue: argument goes to the end */                                      \
    X(POP, "pop")       /* queue: result came from the front */                                    \
    X(QUERY, "query")   /* bank: result is the balance, also of the next two */                    \
    X(CREDIT, "credit") /* bank: adds argument */                                                  \
    X(DEBIT, "debit")   /* bank: takes argument away */

enum raft_history_action {
#define X(name, text) RAFT_HISTORY_##name,
    RAFT_HISTORY_ACTIONS(X)
#undef X
};

enum raft_history_status {
    RAFT_HISTORY_OK,       /* done; a get or pop has a result */
    RAFT_HISTORY_ABSENT,   /* get, del, cas: no such key; pop: empty */
    RAFT_HISTORY_MISMATCH, /* cas: it held result; 0 = the answer does not say what */
    RAFT_HISTORY_REFUSED   /* credit, debit: the balance stayed as it was */
};

struct raft_history_operation {
    uint64_t call;   /* moment */
    uint64_t done;   /* moment of the answer; RAFT_HISTORY_NEVER = outcome unknown */
    uint64_t order;  /* its place in the order, such as its log index; 0 = unknown */
    bool reads;      /* it only reads, after the change with the same order */
    uint64_t client; /* for messages */
    uint64_t object;
    enum raft_history_action action;
    uint64_t argument;
    uint64_t expected; /* cas */
    enum raft_history_status status;
    uint64_t result;
};

/* Reads the value that a get of a test client has returned. Such clients write numbers from 1 on,
 * and a node may return 7.0 or 7e+00 for 7. Any other value becomes RAFT_HISTORY_FOREIGN, which no
 * write explains. Returns whether the text is a number. */
[[nodiscard]] bool raft_history_read_value(const char *text, uint64_t *value);

/* Is it a failed cas whose answer lacks the present value? */
bool raft_history_hides_value(const struct raft_history_operation *operation);

struct raft_history_model {
    size_t bytes;      /* of a state .. */
    size_t bytes_each; /* .. and more for each operation */
    /* Runs an operation; returns false if its known result is another one. A state begins as zeros.
     */
    bool (*step)(void *state, const struct raft_history_operation *operation);
    uint64_t (*hash)(const void *state);
    /* Could the operation of unknown outcome explain a result of these operations? If not, the
     * search leaves it out. */
    bool (*matters)(const struct raft_history_operation *unknown,
                    const struct raft_history_operation *operations, uint32_t count);
};

extern const struct raft_history_model raft_history_register;
extern const struct raft_history_model raft_history_queue;
extern const struct raft_history_model raft_history_bank;

enum raft_history_verdict {
    RAFT_HISTORY_LINEARIZABLE,
    RAFT_HISTORY_ILLEGAL,  /* no order explains it */
    RAFT_HISTORY_UNDECIDED /* the search met its bound */
};

enum { RAFT_HISTORY_CONFLICT_MAX = 16 };

struct raft_history_report {
    enum raft_history_verdict verdict;
    uint32_t objects;        /* judged */
    uint32_t in_given_order; /* of them proven by the order that their operations give */
    uint64_t states;         /* visited by searches */
    uint64_t object;         /* illegal, undecided: which one */
    bool is_too_long; /* undecided: the cause is the number of operations, not of their orders */
    /* Illegal: the numbers of operations whose answers contradict each other. conflict_count may be
     * more than are listed. */
    uint32_t conflict[RAFT_HISTORY_CONFLICT_MAX];
    uint32_t conflict_count;
};

/* Returns how many operations of the conflict are not listed. */
static inline uint32_t raft_history_unlisted(const struct raft_history_report *report)
{
    uint32_t count = report->conflict_count;
    return count > RAFT_HISTORY_CONFLICT_MAX ? count - RAFT_HISTORY_CONFLICT_MAX : 0;
}

struct raft_history;

struct raft_history *raft_history_create(const struct raft_history_model *model);
void raft_history_destroy(struct raft_history **history);

/* Adds a copy and returns its number. raft_history_at() lets the caller add the answer later. */
uint32_t raft_history_add(struct raft_history *history,
                          const struct raft_history_operation *operation);

uint32_t raft_history_count(const struct raft_history *history);

/* Borrowed until the next add. */
struct raft_history_operation *raft_history_at(struct raft_history *history, uint32_t number);

/* Judges all objects up to the first illegal one. states_max bounds a search (0 = 4 million,
 * about 64 MB). */
void raft_history_check(const struct raft_history *history, uint64_t states_max,
                        struct raft_history_report *report);

/* Judges one object by a search, without the order that its operations give. */
void raft_history_search(const struct raft_history *history, uint64_t object, uint64_t states_max,
                         struct raft_history_report *report);

/* Returns why an undecided search gave up: "too many operations" or "too many possible orders". */
const char *raft_history_cause(const struct raft_history_report *report);

/* One operation as text: "client 3: get -> 7 [12, 15]". */
void raft_history_text(const struct raft_history_operation *operation, char *text, size_t bytes);

const char *raft_history_action_name(enum raft_history_action action);

#endif
