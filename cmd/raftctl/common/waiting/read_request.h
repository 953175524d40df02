/* SPDX-License-Identifier: MIT
 *
 * Asks each running `chaos` to read its writes back, before their data is changed or its test ends.
 *
 * Both sides hold locks on single bytes of the directory that contains the cluster's data directory
 * (fcntl(2), F_OFD_SETLK). The kernel releases them when a process ends, so no request and no
 * listener is ever stale, and no file is left behind. A request is no signal, so it cannot be taken
 * for a second Ctrl-C.
 */
#ifndef RAFTCTL_READ_REQUEST_H
#define RAFTCTL_READ_REQUEST_H

#include <sys/types.h>

#include "command/command.h"

/* A later one takes precedence. */
enum read_request {
    READ_REQUEST_NONE,
    READ_REQUEST_RESTORE, /* chaos continues when the requester has ended */
    READ_REQUEST_DOWN,
    READ_REQUEST_TEST_END /* chaos may also undo the user's faults */
};

/* The reads have their own, shorter limits. This one is for a chaos that is suspended. */
enum { READ_REQUEST_MS = 180 * 1000 };

/* Waits until chaos has no unread writes. `request` is RESTORE or DOWN, and lasts until this
 * process ends. Without a running chaos it returns immediately. */
void read_request_await(const struct call *call, enum read_request request);

/* Sends TEST_END to the chaos with this pid and our RAFTCTL_HOME. The request lasts until the
 * caller closes the result, which is -1 if no cluster exists. */
int read_request_end_test(pid_t pid);

/* -- the side of chaos -- */

struct read_listener {
    bool is_open;
    int folder;
    off_t cluster; /* the first of the bytes for its cluster */
    off_t process; /* the same for its process */
};

/* Listens until the process ends. */
struct read_listener read_request_listen(const struct call *call);

/* Says whether a restore has to wait for this process. */
void read_request_delay_restore(const struct read_listener *listener, bool is_delayed);

enum read_request read_request_find(const struct read_listener *listener);

#endif
