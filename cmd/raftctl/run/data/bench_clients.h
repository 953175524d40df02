/* SPDX-License-Identifier: MIT
 *
 * The clients of `raftctl bench`: threads that send requests and measure the answers.
 *
 * A session of a cluster has one request at a time, so each outstanding request has a thread and a
 * session of its own. The requests of one client use the same key.
 *
 * Closed loop: a thread sends its next request as soon as it has the answer. Open loop: requests
 * are due at a fixed rate. A free thread takes the next one, and its latency counts from the time
 * at which it was due, so a slow answer also shows in the requests that waited behind it.
 * If the plan allows it, more threads are started whenever all of them are waiting for a response.
 */
#ifndef RAFTCTL_BENCH_CLIENTS_H
#define RAFTCTL_BENCH_CLIENTS_H

#include "data/ask.h"
#include "data/latency.h"

enum { BENCH_REQUESTS_MAX = 1024 }; /* outstanding at once; a quarter of a cluster's sessions */

enum bench_kind { BENCH_WRITE, BENCH_READ, BENCH_KINDS };

struct bench_plan {
    uint32_t clients;
    uint32_t outstanding;     /* requests of each client, at the start */
    uint32_t outstanding_max; /* the limit of bench_grow() */
    uint32_t value_bytes;     /* of a put */
    uint32_t reads_percent;   /* of the requests */
    uint64_t rate;            /* requests due each second; 0 = closed loop */
    uint64_t for_ms;
    struct raft_client_target target; /* of each request */
};

struct bench_stats {
    struct latency latencies[BENCH_KINDS]; /* of the requests that succeeded */
    uint64_t last_success_us;              /* when the latest of them ended, or 0 if none did */
    uint64_t failed;
    char why[ASK_REASON_BYTES]; /* the reason of the last failure */
};

struct bench;

/* Writes the key of each client once, or creates its topic, then starts the threads. An error is
 * fatal. */
struct bench *bench_start(struct call *call, const struct bench_plan *plan);

/* Returns a descriptor that is readable when bench_grow() should be called. */
int bench_saturation_fd(const struct bench *bench);

/* Lets each client have one more outstanding request. It reads the call's view, so only the main
 * thread may call it. */
void bench_grow(struct bench *bench);

/* Returns how many outstanding requests a client can have by now. */
uint32_t bench_outstanding(const struct bench *bench);

/* Copies what happened since the last call. */
void bench_take(struct bench *bench, struct bench_stats *stats);

/* When the first request was due, by raft_clock_ns(), in microseconds. */
uint64_t bench_begin_us(const struct bench *bench);

/* Sends no more requests, and waits for the last answers. Returns how many requests were due until
 * then, but not sent. Call bench_take() for the last answers. */
uint64_t bench_stop(struct bench *bench);

void bench_free(struct bench **bench); /* after bench_stop() */

#endif
