/* SPDX-License-Identifier: MIT
 *
 * The server side of a control socket: accepts clients, splits lines, queues answers.
 *
 * It has no loop of its own. All its descriptors are in one epoll set: the host watches
 * raft_control_server_fd() and calls raft_control_server_run() when that is readable. Each call
 * handles one event, such as one request, so that a busy client does not hold up the host.
 *
 * A client has a number below RAFT_CONTROL_CLIENTS_MAX and one request at a time: its next line is
 * read after the answer was sent. A client that closes its connection does not cancel its request.
 * When all slots are taken, a new client replaces the longest idle one, but never one whose request
 * is being handled.
 */
#ifndef RAFT_CONTROL_SERVER_H
#define RAFT_CONTROL_SERVER_H

#include "base/error.h"
#include "json/json.h"

enum { RAFT_CONTROL_CLIENTS_MAX = 64 };

struct raft_control_server;

/* Starts a request. Returns its answer, or nullptr: then raft_control_server_answer() follows. */
typedef struct raft_json *(*raft_control_handler)(void *context, uint32_t client,
                                                  const struct raft_json *request);

/* Serves path; nullptr: only the connections of raft_control_server_add(). */
enum raft_error raft_control_server_open(const char *path, raft_control_handler handler,
                                         void *context, struct raft_control_server **server,
                                         char *message, size_t message_bytes);

int raft_control_server_fd(const struct raft_control_server *server);
void raft_control_server_run(struct raft_control_server *server);

/* Queues the answer to the request of this client, and frees the JSON. A later run sends it. */
void raft_control_server_answer(struct raft_control_server *server, uint32_t client,
                                struct raft_json *answer);

/* Serves a connected socket. The server then owns the descriptor. */
void raft_control_server_add(struct raft_control_server *server, int fd);

/* How often no client could be accepted because descriptors or memory were missing. */
uint64_t raft_control_server_accepts_failed(const struct raft_control_server *server);

/* Sends the answers that are left, for at most timeout_ms each, and closes all connections. The
 * socket's file stays. */
void raft_control_server_free(struct raft_control_server **server, uint32_t timeout_ms);

#endif
