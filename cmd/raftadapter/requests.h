/* SPDX-License-Identifier: MIT
 *
 * Translates the commands of clients for the program: put, get and cas become write, read and cas.
 *
 * The adapter of n2 is the client c2 for all programs, so an answer finds it also if the leader
 * sends it. A text that looks like an integer is sent as one; all others are strings.
 *
 * A command goes to the program once. If the client repeats it, it gets the same answer.
 */
#ifndef RAFTADAPTER_REQUESTS_H
#define RAFTADAPTER_REQUESTS_H

#include "node/node.h"
#include "program/message.h"

/* Takes a packet of a client. */
void requests_take(const struct raft_packet *packet, const struct raft_address *from);
/* Takes a command of HTTP. */
void requests_submit(struct raft_span command, raft_node_done done, void *context);
/* The program has answered the adapter. */
void requests_answer(const struct raft_program_message *message);
/* Gives up requests without an answer. */
void requests_expire(void);
/* Answers all, because the node ends. */
void requests_end(void);

#endif
