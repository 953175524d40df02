/* SPDX-License-Identifier: MIT
 *
 * A "door" keeps other users away from the TCP ports of a program that checks no user itself.
 *
 * Before the program listens on a port, the door opens a listener of its own there, the "front"
 * (SO_REUSEPORT). A BPF program tells the kernel to give every connection to the front, unless its
 * first packet has the port's "pass": a random number in an IP option. The front asks the kernel
 * for the user of each connection (http/account.h). For the owner and root it connects to the
 * program with the pass, and copies the bytes. The relays and the probes know the pass, so their
 * connections go straight to the program. None of this needs a privilege.
 *
 * The door is a child process. It is not paused with the program, because a connection must be
 * accepted before its client gives up: a closed socket has no user. The program gets a descriptor
 * of each front, so the port stays closed to others even if the door is killed first.
 *
 * door.c is the parent's side, door_fronts.c the child's loop, and door_streams.c copies the bytes.
 * door_calls.c takes the socket calls of a program that has no relay.
 */
#ifndef RAFT_RELAY_DOOR_H
#define RAFT_RELAY_DOOR_H

#include "process/sockets.h"
#include "shm/event.h"
#include "shm/owners.h"

struct raft_door;

struct raft_door_refusal {
    /* OTHER_USER, UNKNOWN_USER, or PORTS_OPEN if the door cannot guard a port. */
    enum raft_shm_change change;
    char text[RAFT_SHM_TEXT];
};

/* The texts of PORTS_OPEN for a program whose socket calls cannot be read. */
#define RAFT_DOOR_32_BIT "ports may be open to every user: it is a 32-bit program"
#define RAFT_DOOR_UNREADABLE                                                                       \
    "ports may be open to every user: the program's file is unreadable, or it forbids debugging"

/* Tries whether a door works here. If not, `why` says that the ports are open, and the reason. */
bool raft_door_test(char *why, size_t why_bytes);

/* calls: -1 if the program has a relay. Otherwise the descriptor of raft_sockets_watch_guarded(),
 * which it takes over. marker: see raft_door_next(). nullptr: see errno. */
struct raft_door *raft_door_open(int calls, const char *marker);
/* Passes on what the program has sent last, and ends the process. nullptr is fine. */
void raft_door_close(struct raft_door **door);

/* Makes a program's listen(), with `fd` as a copy of its socket. Returns 0 or -errno. */
int raft_door_listen(const struct raft_door *door, int calls, const struct raft_sockets_call *call,
                     int fd, struct raft_shm_pass pass);

/* The descriptor is readable when a refusal waits, or the process has ended. */
int raft_door_fd(const struct raft_door *door);
/* Takes a refusal without blocking. Each kind is reported at most once a minute. Refused data also
 * creates the file `marker`, and is reported at once if that file was missing. So a reader who
 * deletes the file learns of the next refusal. */
enum raft_door_news { RAFT_DOOR_QUIET, RAFT_DOOR_REFUSED, RAFT_DOOR_ENDED };
enum raft_door_news raft_door_next(const struct raft_door *door, struct raft_door_refusal *refusal);

#endif
