/* SPDX-License-Identifier: MIT
 *
 * `wire: etcd`: each Raft message of etcd leaves its connection at the sender, and travels as a
 * packet like that of a user's own program. So faults, breakpoints and rules apply to it. The
 * receiver writes it to the same connection. While nothing needs a packet, the sender writes the
 * message there itself, and the receiver decodes a copy (relay/shortcuts.c).
 */
#ifndef RAFTSERVER_WIRE_H
#define RAFTSERVER_WIRE_H

#include "server.h"

struct raft_json;

/* Returns the decoder for the relay; nullptr if the recipe has no `wire`. */
const struct raft_relay_decoder *wire_open(void);
bool wire_is_used(void);
/* Has etcd asked a peer for messages? They are lost until the node runs, so it must start. */
bool wire_is_awaited(void);
/* Returns why a check cannot be made because the rules have ended, or nullptr. */
const char *wire_explain_unchecked(enum raft_live_check check);

/* For the table of the kind. Without `wire` in the recipe they have no effect. */
void wire_create(const struct raft_node_options *options, const struct raft_node_ports *ports);
void wire_start(void);
void wire_stop(void);
void wire_poll(void);
void wire_receive(const struct raft_packet *packet);
void wire_count(const struct raft_node *node, struct raft_comms_counters *counters);
void wire_explain(const struct raft_node *node, struct raft_packet *packet);
uint32_t wire_tail(const struct raft_node *node, raft_index first, raft_index last,
                   struct raft_entry *entries, uint32_t entries_max);
/* Call it before the probes can change. The next wire_poll() reads them again. */
void wire_forget_probed(void);
/* Sets the status as probes_status() would. False: the probes may have changed since wire_poll().
 */
[[nodiscard]] bool wire_recall_probed(struct raft_node_status *status);
/* The status has the fields of the probes. Replaces them by those that messages show. */
void wire_status(struct raft_node_status *status);

#endif
