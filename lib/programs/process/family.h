/* SPDX-License-Identifier: MIT
 *
 * A process with all that it has started.
 */
#ifndef RAFT_PROGRAM_FAMILY_H
#define RAFT_PROGRAM_FAMILY_H

#include <stdint.h>
#include <sys/types.h>

struct raft_family_killed {
    uint32_t count;
    char name[17]; /* of the first one, as ps shows it */
};

/* Kills the process group of this leader if a child of this process is in it, then all children,
 * and reaps them. A subreaper (PR_SET_CHILD_SUBREAPER) so reaches all that its children have
 * started. It allocates no memory, so that the child of a fork may call it. */
struct raft_family_killed raft_family_kill(pid_t leader);

struct raft_family_children {
    char pids[4096]; /* such as "12 34 " */
};

/* Lists the children of a process that has one thread. False: it has none, or the kernel does not
 * tell. It allocates no memory. */
bool raft_family_read_children(pid_t parent, struct raft_family_children *children);
bool raft_family_is_child(struct raft_family_children *children, pid_t pid);

/* Sends SIGTERM to each child of this subreaper that has children and no handler, such as a shell,
 * and waits for its death. Then it does the same with the children that the subreaper inherits. */
void raft_family_end_wrappers(pid_t subreaper);

/* Returns whether each thread of the process and its descendants sleeps. *work changes when one of
 * them has run since. */
bool raft_family_sleeps(pid_t pid, uint64_t *work);
/* The same, but a thread may also wait for a fault of this disk, which may be nullptr. */
struct raft_disk_tracer;
bool raft_family_waits(pid_t pid, const struct raft_disk_tracer *disk, uint64_t *work);

/* Returns the number after `name` in a file of /proc, or 0 if it is not found. */
uint64_t raft_family_read_number(const char *path, const char *name, int base);

#endif
