/* SPDX-License-Identifier: MIT
 *
 * Chooses the requests of the clients of `chaos`, and checks that the answers are linearizable. A
 * node may answer too early, from old data, or run a command twice, which no message shows.
 *
 * Keys and values are numbers, because some nodes know no others. Each value is written once. After
 * some hundred requests new keys are used, so that a search over one key stays short. Old keys are
 * still read.
 *
 * A "moment" is a logical time: a counter of calls and answers. To see that the cluster works after
 * a fault, the caller "demands" some answers and waits until none of them is missing.
 *
 * No clock, no I/O, one thread: the caller sends the requests.
 */
#ifndef RAFTCTL_CHAOS_CLIENTS_LINEARIZABLE_H
#define RAFTCTL_CHAOS_CLIENTS_LINEARIZABLE_H

#include "base/random.h"
#include "chaos/clients/bank.h"
#include "data/client_request.h"
#include "view/checks.h"
#include "json/json.h"

/* The rule that wrong answers break. */
extern const struct raft_view_rule chaos_wrong_answers;

enum {
    CHAOS_CLIENTS = 3, /* the default */
    CHAOS_CLIENTS_MAX = 16,
    CHAOS_NO_VALUE = 999999999, /* a cas that must fail expects it */
    CHAOS_KEYS = 192,           /* the newest ones are remembered */
    CHAOS_CAS_MAX = 10          /* after so many failures and no success, no more cas is sent */
};

/* What the requests in conflict show. Its times count from the start of the clients. */
struct chaos_conflict {
    uint64_t begin_ms;          /* of the first request */
    uint64_t write_ms;          /* when the last write began that was acknowledged before `read` */
    struct client_request read; /* the last get that may be stale; node 0 = none */
    bool lacks_key;             /* a read found no key */
    bool has_refused_write;     /* its value was seen */
    bool has_wrong_cas;
};

struct chaos_key {
    uint64_t number;
    uint64_t value;        /* the last one that a client saw; 0 = none */
    uint64_t reread_after; /* moment after which it must be read again; 0 = it need not */
    bool is_changed;       /* since the last chaos_answers_judge() */
    uint32_t count;
    size_t capacity;
    struct client_request *requests;    /* in the order of their ends */
    char read_error[CLIENT_SAID_BYTES]; /* why its last read has failed; the caller writes it */
};

/* The caller zeroes it, and sets the first seven fields. */
struct chaos_answers {
    uint64_t first_key; /* no key from here on may exist */
    struct raft_random random;
    enum app_kind app;
    bool lacks_cas;
    bool trusts_refusals;   /* of a server: a failed cas and an error are not judged */
    bool has_stale_reads;   /* reads may return old values, and are not checked */
    bool lacks_status;      /* a get cannot tell an error text from a value, as HTTP can */
    bool writes_first;      /* only puts are sent while one is demanded */
    bool avoids_overwrites; /* a key with a value is only read, unless a write is demanded */
    uint64_t moment;        /* counts calls and answers */
    uint64_t recorded;      /* requests that may have run; it chooses the keys to write */
    uint64_t write_after;   /* moment after which a put must succeed; 0 = none must */
    uint64_t cas_after;     /* the same for a cas */
    const char *undecided;  /* why the last search that gave up did so; nullptr = none has */
    uint64_t succeeded[RAFT_HISTORY_CAS + 1];
    uint64_t cas_failed;
    uint64_t wrong_ms;              /* when the last of the reported wrong answers came */
    struct chaos_conflict conflict; /* of these answers */
    struct client_request doubted;  /* the last get with is_doubted; node 0 = none */
    struct chaos_bank bank;
    struct client_request open[CHAOS_CLIENTS_MAX]; /* of each client; object 0 = none */
    struct chaos_key keys[CHAOS_KEYS];
};

/* Returns the next request of a client, which the caller sends to this node once. */
struct raft_history_operation chaos_answers_begin(struct chaos_answers *answers, uint32_t client,
                                                  raft_id node, uint64_t ms);
/* Records its outcome. Returns whether the node has executed it. */
bool chaos_answers_end(struct chaos_answers *answers, uint32_t client,
                       const struct raft_client_answer *answer, uint64_t ms);

/* Ends the writes to all keys so far. A program may answer the read of a lost key with any error,
 * and a new write would hide that loss. */
void chaos_answers_seal(struct chaos_answers *answers);
/* Demands a new put, a new read of each key that has a value, and a cas if one has succeeded. */
void chaos_answers_demand(struct chaos_answers *answers);
/* Demands a new put. Nothing else is sent until it succeeds, since reads may block the clients. */
void chaos_answers_demand_write(struct chaos_answers *answers);
/* Returns how many of the demanded answers are missing. */
uint32_t chaos_answers_missing(const struct chaos_answers *answers);

/* Returns nullptr unless the answers for a key are not linearizable. Then it returns this key and
 * the requests in conflict, and text says the same in several lines. */
struct raft_json *chaos_answers_judge(struct chaos_answers *answers, char *text, size_t bytes);

void chaos_answers_finish(struct chaos_answers *answers);

#endif
