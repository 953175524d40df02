/* SPDX-License-Identifier: MIT
 *
 * The requests of a planned situation. Each situation has its own clients and keys, so that it
 * knows what was acknowledged in it. A function that returns bool is a step (steps.h).
 */
#ifndef RAFTCTL_CHAOS_PLANNED_REQUESTS_H
#define RAFTCTL_CHAOS_PLANNED_REQUESTS_H

#include "chaos/planned/steps.h"
#include "data/client_keys.h"
#include "history/acked.h"

enum { CHAOS_WAITING = 4 }; /* requests that wait at the old leader at once */

/* The clients of one situation. The first CHAOS_WAITING ones run in threads, and the caller has the
 * last one. */
struct situation_clients {
    struct chaos_stage *stage;
    struct client_pool pool;
    struct client_keys keys;
    struct raft_acked acked;
    uint64_t sent;                /* writes; each has its number as its value */
    uint64_t restarts;            /* of the run, before the situation */
    uint32_t turn;                /* counts the writes of the caller that were not executed */
    uint64_t trying_ms;           /* since when the caller has had no request executed */
    char said[CLIENT_SAID_BYTES]; /* of its last request that was not executed */
    struct client_request waiting[CHAOS_WAITING];
    bool is_executed[CHAOS_WAITING];
    char waiting_said[CHAOS_WAITING][CLIENT_SAID_BYTES];
    uint32_t waiting_ms; /* their time limit */
    atomic_uint ended;   /* how many of them have */
    uint64_t end_ms;     /* when a late read has had enough real time */
};

void chaos_requests_open(struct chaos_stage *stage, struct situation_clients *clients);
void chaos_requests_close(struct situation_clients *clients);

struct client_request chaos_requests_make_get(const struct situation_clients *clients,
                                              uint64_t key);
/* key 0 = a new one. */
struct client_request chaos_requests_make_put(struct situation_clients *clients, uint64_t key);

/* Sends one write of a new key, and returns whether it was acknowledged. It is no step. */
bool chaos_requests_write_once(struct situation_clients *clients);
/* Writes until a write is acknowledged, which is then *put. key 0 = a new key each time. The
 * connected nodes are a majority, so the row fails if none is acknowledged in time. */
bool chaos_requests_write(struct situation_clients *clients, uint64_t key,
                          struct client_request *put);
/* Writes so many new keys, and notes them. */
bool chaos_requests_write_new(struct situation_clients *clients, uint32_t count);
/* Sends clients->waiting to stage->leader, and does not wait for the answers. */
void chaos_requests_start_waiting(struct situation_clients *clients);

void chaos_requests_note_acked(struct situation_clients *clients, const struct client_request *put);
/* Writes one more key, and reads all noted keys. Call it when the cluster is repaired. */
bool chaos_requests_read_back(struct situation_clients *clients);

#endif
