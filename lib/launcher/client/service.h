/* SPDX-License-Identifier: MIT
 *
 * How a client reaches a "service": the own port of a program that embeds a node. The program's
 * wrapper (cmd/raftadapter/service.c) runs the steps of the recipe, so that clients need no HTTP
 * library.
 *
 * The wrapper listens on an abstract Unix socket that is named after its pid. A connection carries
 * one command of the key-value app, and then its reply. Each of them follows a struct
 * raft_service_head.
 */
#ifndef RAFT_CLIENT_SERVICE_H
#define RAFT_CLIENT_SERVICE_H

#include <sys/socket.h>
#include <sys/un.h>

#include "serializer/serializer.h"

struct raft_service_head {
    uint32_t status; /* of a reply: enum raft_reply_status */
    uint32_t bytes;
};

/* A message on its way. One that is to be received begins as zeros. */
struct raft_service_message {
    struct raft_service_head head;
    char *body;   /* the owner frees it */
    size_t moved; /* bytes of the head and the body */
};

enum raft_service_progress { RAFT_SERVICE_PARTIAL, RAFT_SERVICE_WHOLE, RAFT_SERVICE_BROKEN };

/* Fills the address of a wrapper's socket, and returns its length. */
socklen_t raft_service_address(uint32_t pid, struct sockaddr_un *address);
/* Replaces a message by one that is to be sent. */
void raft_service_fill(struct raft_service_message *message, enum raft_reply_status status,
                       struct raft_span body);
/* Sends or receives as much of a message as is possible without blocking. */
enum raft_service_progress raft_service_move(int fd, struct raft_service_message *message,
                                             bool is_sending);

#endif
