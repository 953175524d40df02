/* SPDX-License-Identifier: MIT
 *
 * A scratch cluster exists only as long as this process. It is an ordinary cluster with a random
 * name, so `ls` and `top` show it.
 *
 * A guard process starts before the cluster's first file is made. It removes the cluster when this
 * process and its last command have ended, also after kill -9.
 */
#ifndef RAFTCTL_FAILOVER_SCRATCH_H
#define RAFTCTL_FAILOVER_SCRATCH_H

#include "children/script_child.h"

struct scratch {
    struct call call;
    struct raft_process guard; /* pid 0 = the cluster was not begun */
};

/* Starts a variant (spec/variant.h), and waits for its leader. Returns an exit code; the caller
 * looks at child->signal. Call scratch_remove() in any case. */
int scratch_start(const struct call *call, const struct raft_spec *variant,
                  struct script_child *child, struct scratch *scratch);

/* Returns an exit code. After an error the guard tries again. */
int scratch_remove(struct scratch *scratch, struct script_child *child);

#endif
