/* SPDX-License-Identifier: MIT
 *
 * The requests with which load and bench keep a cluster busy, for each app.
 */
#ifndef RAFTCTL_WORKLOAD_H
#define RAFTCTL_WORKLOAD_H

#include <stddef.h>
#include <stdint.h>

#include "client/client.h"

struct call;

struct workload {
    const char *app;        /* of the cluster */
    const char *name;       /* of the key or topic; the bank has neither */
    struct raft_span value; /* to put there */
    struct raft_client *client;
    struct raft_client_target target;
    struct raft_span own_command; /* replaces all changes, unless it is empty */
};

/* Returns the command of `up --write`, which is empty unless requests go to embedded nodes. Ends
 * the program if they do, and there is no such command. Only the main thread may call it. */
struct raft_span workload_own_command(const struct call *call);

/* In place of a number: a command that reads the key, the balance or the list of topics. */
enum { WORKLOAD_READ = 0 };

/* Encodes the change with this number, from 1 on: a put or a credit of 1. For a queue the first one
 * creates the topic, and the others in turn put a message and get one. The value must fit the app's
 * limit, and the buffer must have room for it and 1,000 bytes more. */
struct raft_span workload_encode(const struct workload *workload, uint64_t number, void *buffer,
                                 size_t bytes);

/* Changes the outcome to RAFT_CLIENT_REFUSED if a store has answered with an error, such as a
 * program's "not supported"; the status is RAFT_REPLY_OK then. A read of a missing key is no error.
 */
void workload_check(const struct workload *workload, uint64_t number,
                    struct raft_client_answer *answer);

/* Encodes a request, sends it, and checks its answer. */
void workload_send(const struct workload *workload, uint64_t number, void *buffer, size_t bytes,
                   struct raft_client_answer *answer);

/* The same with a number as the value. Returns how long it took, in microseconds. */
uint64_t workload_write(struct workload workload, uint64_t number, uint64_t value,
                        struct raft_client_answer *answer);

uint64_t workload_now_us(void); /* by raft_clock_ns() */

#endif
