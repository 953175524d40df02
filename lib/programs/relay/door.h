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
 * door_calls.c takes the socket calls of a program that has no relay, and door_helper.c runs the
 * helper of a recipe behind a door.
 */
#ifndef RAFT_RELAY_DOOR_H
#define RAFT_RELAY_DOOR_H

#include "process/sockets.h"
#include "shm/event.h"
#include "shm/owners.h"

struct raft_door;

struct raft_door_refusal {
    enum raft_shm_change change; /* OTHER_USER, UNKNOWN_USER, or 0 if the door lacks descriptors */
    bool is_fatal;               /* the door cannot guard the program, which must therefore end */
    char text[RAFT_SHM_TEXT];
};

/* Why a program must end. Its listen() fails, so that no port is open meanwhile. */
#define RAFT_DOOR_WAY_OUT "use up --http-open or RAFTCTL_HTTP_OPEN=1"
#define RAFT_DOOR_32_BIT                                                                           \
    "cannot close the ports of a 32-bit program to other users; " RAFT_DOOR_WAY_OUT
#define RAFT_DOOR_UNREADABLE                                                                       \
    "cannot close the ports of a program that is unreadable or forbids "                           \
    "debugging; " RAFT_DOOR_WAY_OUT

/* Tries whether a door works here. If not, `why` has the reason and the way out. */
[[nodiscard]] bool raft_door_test(char *why, size_t why_bytes);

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
 * deletes the file learns of the next refusal. After ENDED, the text says why the program must end.
 */
enum raft_door_news { RAFT_DOOR_QUIET, RAFT_DOOR_REFUSED, RAFT_DOOR_ENDED };
enum raft_door_news raft_door_next(const struct raft_door *door, struct raft_door_refusal *refusal);

/* For the supervisor. marker: see raft_door_next(); it is copied. */
struct raft_helper_runner;
const struct raft_helper_runner *raft_door_helper_runner(const char *marker);

#endif
