/* SPDX-License-Identifier: MIT
 *
 * One client of the queue: it pushes and pops, one command at a time, and follows the leader.
 *
 * With a name (X-Raft-Client) it repeats a command until it knows the outcome, so that its pushes
 * and pops take place exactly once, even if nodes crash. Without a name it behaves like the clients
 * of the university course whose tests use this API: it repeats a command only after a certain
 * refusal. The headers show the outcome (raftctl-rest(7)): only committed commands have
 * X-Raft-Index.
 */
#ifndef LOAD_CLIENT_H
#define LOAD_CLIENT_H

#include "base/random.h"
#include "link.h"
#include "record.h"

enum { CLIENT_NODES_MAX = 16 };

struct client_options {
    uint32_t host; /* of all nodes, as in sin_addr */
    uint16_t ports[CLIENT_NODES_MAX];
    uint32_t nodes;
    uint32_t topics;
    uint32_t message_bytes; /* a message is its value and so many x */
    struct record *record;
};

struct client {
    const struct client_options *options;
    uint32_t number;
    bool is_plain; /* does not name its commands, so they may be executed twice */
    struct link link;
    uint32_t node; /* the current one */
    struct raft_random random;
    char name[33];
    uint64_t seq;
    uint64_t known;  /* the newest index in an answer */
    uint64_t values; /* created so far */
    uint64_t pushed; /* all three acknowledged */
    uint64_t popped;
    uint64_t empty;
    uint64_t unknown;
    uint64_t repeats; /* repeated requests */
};

void client_init(struct client *client, const struct client_options *options, uint32_t number);
void client_release(struct client *client);

/* Creates a topic; returns true if it exists now. */
bool client_create(struct client *client, uint32_t topic);
enum record_outcome client_push(struct client *client, uint32_t topic);
enum record_outcome client_pop(struct client *client, uint32_t topic);

#endif
