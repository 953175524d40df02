/* SPDX-License-Identifier: MIT
 *
 * What the files of a door share. door.h explains the terms.
 */
#ifndef RAFT_RELAY_DOOR_INTERNAL_H
#define RAFT_RELAY_DOOR_INTERNAL_H

#include "relay/door.h"
#include "relay/internal.h"

/* It is sent with the program's socket. The answer is an int: an errno, or 0 with the front. */
struct raft_door_request {
    struct raft_shm_pass pass;
    int backlog;
};

/* A descriptor in the epoll set of the door's process; the first member of what it belongs to. */
struct raft_door_watch {
    void (*ready)(struct raft_door_watch *watch);
    int fd;
    uint32_t events; /* 0 = it is not in the set */
};

/* door_switch.c */
struct raft_shm_pass raft_door_draw_pass(void);
/* Puts the pass into the packets of a socket that is not connected yet. IPv6 has no room for it. */
void raft_door_show_pass(int fd, struct raft_shm_pass pass);
/* Spreads the connections with this pass, and those from this IPv6 port (nullptr = none), over the
 * program's listeners. False: see errno. */
bool raft_door_set_switch(int front, struct raft_shm_pass pass, uint32_t listeners,
                          const struct raft_shm_port *source);
/* Opens the front for a socket that is bound, and does not listen yet. -1: see errno. */
int raft_door_open_front(int fd);
/* Lets that socket listen behind its front. False: see errno. */
[[nodiscard]] bool raft_door_listen_behind(int front, int fd,
                                           const struct raft_door_request *request);

/* door_fronts.c */
[[noreturn]] void raft_door_run(int requests, int refusals, int calls, const char *marker);
void raft_door_report(const struct raft_door_refusal *refusal);
/* Reports it if a call has failed with this errno because the door has too many open files. */
void raft_door_report_shortage(int error);
void raft_door_watch(struct raft_door_watch *watch, uint32_t events);
/* Makes a socket of the program listen. Returns its front, which stays ours, or -errno. */
int raft_door_guard(int fd, const struct raft_door_request *request);

/* door_streams.c. Takes over two connected sockets, and copies between them. */
void raft_door_add_stream(int client, int server);
/* Frees the streams that have ended. No event of theirs may be waiting to be handled. */
void raft_door_free_streams(void);

/* door_calls.c */
void raft_door_take_calls(struct raft_door_watch *calls);

#endif
