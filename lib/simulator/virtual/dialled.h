/* SPDX-License-Identifier: MIT
 *
 * Counts the connections that a server opens. If it runs out of files or threads, they often show
 * the cause, such as a request that is forwarded in a loop.
 */
#ifndef RAFT_VIRTUAL_DIALLED_H
#define RAFT_VIRTUAL_DIALLED_H

#include "virtual/virtual.h"

/* Begins as zeros with each life. */
struct raft_virtual_dialled {
    uint32_t count;         /* of the connections that it has opened */
    struct raft_frame last; /* the OPEN of the newest one */
    bool has_sent;          /* on that one */
    char request[100];      /* the first bytes of the newest one that has any; printable */
};

/* Takes each frame that the server sends. */
void raft_virtual_dialled_note(struct raft_virtual_dialled *dialled, const struct raft_frame *frame,
                               struct raft_span data);

/* Adds lines to the text of a limit, if there are many connections. `peer` is the id of the node to
 * which the newest one leads; 0 = none. */
void raft_virtual_dialled_explain(const struct raft_virtual_dialled *dialled, uint32_t peer,
                                  struct raft_virtual_end *end);

#endif
