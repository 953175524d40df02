/* SPDX-License-Identifier: MIT
 *
 * How a node inside a user's program becomes a node of `raftctl up --embedded`.
 *
 * The supervisor starts a wrapper (cmd/raftadapter/embedded.c), which starts the program. The
 * wrapper listens on an abstract Unix socket of type SOCK_SEQPACKET, and names it in the
 * environment. Unlike an inherited descriptor, a name survives the scripts in between. The wrapper
 * accepts one connection and closes the socket, so that further nodes are ordinary ones.
 *
 *     wrapper                                   library
 *     raft_settings, with the bound socket  ->
 *                                           <-  report STARTED or FAILED
 *     orders, one byte each                 ->
 *                                           <-  report YIELDED, after the order YIELD
 *                                           <-  report ENDED
 *
 * Signals belong to the program, so the wrapper turns those of the supervisor into orders. The
 * report has the same layout in all versions, because it must be able to say that they differ.
 * A LINE may come at any time. It ends with its text, and older wrappers ignore so short a report.
 */
#ifndef RAFT_SERVER_WRAPPER_H
#define RAFT_SERVER_WRAPPER_H

#include <sys/socket.h>
#include <sys/un.h>

#include "server/settings.h"

#define RAFT_WRAPPER_VARIABLE "RAFTCTL_WRAPPER"

enum raft_wrapper_order {
    RAFT_WRAPPER_WAKE = 'w', /* read the table again, as for SIGUSR1 */
    RAFT_WRAPPER_YIELD = 'y' /* hand over, but keep running */
};

enum raft_wrapper_event : uint32_t {
    RAFT_WRAPPER_STARTED = 1,
    RAFT_WRAPPER_FAILED,
    RAFT_WRAPPER_ENDED,
    RAFT_WRAPPER_YIELDED,
    RAFT_WRAPPER_LINE
};

/* The code of STARTED. A library that sends 0 is too old, and is refused. */
enum { RAFT_WRAPPER_CAN_YIELD = 1 };

struct raft_wrapper_report {
    enum raft_wrapper_event event;
    uint32_t code;  /* FAILED: enum raft_error; ENDED: enum raft_shm_exit */
    char text[512]; /* FAILED: the reason */
};

/* Fills the address of the socket with this name, and returns its length. */
socklen_t raft_wrapper_address(const char *name, struct sockaddr_un *address);

/* Does the process at the other end belong to our user? Any user can reach an abstract socket. */
bool raft_wrapper_is_own_user(int connection);

/* For the wrapper: sends the settings and the transport's socket; 0 = it has none. */
[[nodiscard]] bool raft_wrapper_send_settings(int connection, const struct raft_settings *settings,
                                              int socket);

/* The library's end of the connection. */
struct raft_wrapper {
    int fd;
    int socket;    /* of the transport, until the server has it; 0 = none */
    bool is_known; /* the settings are of this version */
    struct raft_server_plan plan;
};

/* Returns nullptr unless a wrapper waits for a node of this process. */
struct raft_wrapper *raft_wrapper_connect(void);

/* Opens the server that the settings describe. It takes the app, also after an error, and borrows
 * the wrapper. */
enum raft_error raft_wrapper_open_server(struct raft_wrapper *wrapper, struct raft_app *app,
                                         const struct raft_server_lines *lines,
                                         struct raft_server **server, char *message,
                                         size_t message_bytes);

/* Offers a line for the node's log, which the program may have printed too. False: it was not sent.
 */
[[nodiscard]] bool raft_wrapper_send_line(const struct raft_wrapper *wrapper, const char *text);

/* Writes a line of the node's log to stderr. */
void raft_wrapper_print_line(raft_id id, const char *text);

/* These two accept nullptr for the wrapper. */
void raft_wrapper_report(const struct raft_wrapper *wrapper, enum raft_wrapper_event event,
                         uint32_t code, const char *text);
void raft_wrapper_free(struct raft_wrapper **wrapper);

#endif
