/* SPDX-License-Identifier: MIT
 *
 * The fault of `raftctl bench failover --by`. A single word, such as "kill", hits whichever node
 * leads. A command line, such as "kill n1,n2", runs as it is. undo_faults() can undo both.
 */
#ifndef RAFTCTL_FAILOVER_FAULT_H
#define RAFTCTL_FAILOVER_FAULT_H

#include "failover/result.h"

#define FAILOVER_FAULT_NAMES "kill|stop|pause|partition|disk"

struct failover_fault {
    char name[FAILOVER_FAULT_TEXT]; /* as the user has written it */
    const struct command *command;
    bool is_line;
    bool needs_disk_faults;
    bool ends_process;  /* the nodes need their files afterwards */
    bool may_hand_over; /* a server may name a successor, which then needs no timeout */
    bool hits_disk;
    bool impairs_links; /* the leader may stop working at any time, or never */
};

/* Reads and checks a value of `option`, which messages name. An error is fatal. */
struct failover_fault failover_fault_read(const struct call *call, const char *option,
                                          const char *text);

/* Returns whether a text begins with the name of a fault's command, as a word of its own. */
bool failover_fault_begins(const char *text);

/* Returns the same fault with `pause` for its command. Call it only if it ends processes. */
struct failover_fault failover_fault_as_pause(const struct call *call,
                                              const struct failover_fault *fault);

/* Returns the slots of the clients of `exec` and `proxy` that the fault names. */
uint64_t failover_fault_clients(const struct failover_fault *fault, const struct raft_view *view);

/* Writes the command that injects the fault while this node leads. It prints only its seq. */
void failover_fault_write(const struct failover_fault *fault, raft_id leader,
                          char line[FAILOVER_TEXT]);

#endif
