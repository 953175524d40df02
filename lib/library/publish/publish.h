/* SPDX-License-Identifier: MIT
 *
 * What a node shows in the status table: its status as a record, and its callbacks as events.
 *
 * Real nodes (server/publish.c) and simulated ones (story/view.c, player/table.c) both use these
 * functions, so a new field appears in both. They only fill structs. When and where these are
 * written is the job of the caller.
 */
#ifndef RAFT_PUBLISH_PUBLISH_H
#define RAFT_PUBLISH_PUBLISH_H

#include "node/node.h"
#include "shm/shm.h"

/* Sets all fields that follow from the node's status and counters. Times stay those of the node's
 * clock. */
void raft_publish_status(struct raft_shm_node *record, const struct raft_node_status *status,
                         const struct raft_comms_counters *counters);
/* Sets only the range of the log. */
void raft_publish_log_range(struct raft_shm_node *record, const struct raft_node_status *status);

/* The events of the callbacks with these names. The caller adds the node. */
struct raft_shm_event raft_publish_role(enum raft_role from, enum raft_role to, raft_term term,
                                        bool knows_term);
struct raft_shm_event raft_publish_leader(raft_id leader, raft_term term, bool knows_term);
struct raft_shm_event raft_publish_substate(enum raft_substate substate, enum raft_role role,
                                            raft_term term);

/* The arguments of the callback `trace`, and what the host knows about that moment. */
struct raft_publish_trace {
    enum raft_trace_code code;
    raft_id peer;
    uint64_t first;
    uint64_t second;
    raft_time now;     /* by the node's clock */
    bool has_led;      /* the last leader that the node knew was itself */
    bool is_candidate; /* its role before the trace */
    bool is_commanded; /* a timeout comes from `campaign` */
};

/* Makes the event of a trace. The caller adds the node, and to a timeout the next timer. */
struct raft_shm_event raft_publish_trace(const struct raft_publish_trace *trace,
                                         const struct raft_node *node);

#endif
