/* SPDX-License-Identifier: MIT
 *
 * The nodes' ports. The supervisor binds them and keeps the sockets as long as it lives
 * (reserve.h); a node gets a duplicate of the one for UDP. So no other program gets a node's port
 * while the node is down. While the cluster is down another program may take one: the node is not
 * started then, and the cluster can get other ports and keep its data.
 */
#ifndef RAFT_SUPERVISOR_PORTS_H
#define RAFT_SUPERVISOR_PORTS_H

#include "supervisor/supervisor_state.h"

/* Gives all nodes the ports from base_port on, or free ones for 0, and binds them (*sockets).
 * RAFT_BUSY: one is taken. On an error the spec stays as it was. */
enum raft_error raft_ports_move(struct raft_spec *spec, uint16_t base_port,
                                struct raft_spec_sockets *sockets, char *message,
                                size_t message_bytes);

/* Returns a base port from which on enough ports are free; 0 if it found none. */
uint16_t raft_ports_find_base(const struct raft_spec *spec);

/* Binds the ports of a node without a process, unless they are reserved already. Errors are found
 * when the node starts. The ports refuse all traffic, so a sender knows that nothing has arrived.
 */
void raft_ports_reserve(struct raft_supervisor *supervisor, struct raft_child *child);
void raft_ports_release(struct raft_child *child);

/* Lets the UDP port accept datagrams again, for a process that is about to start. */
void raft_ports_accept(const struct raft_child *child);

/* Lets the process of a node bind its ports while it starts (reserve.h). */
void raft_ports_share(const struct raft_child *child, bool is_shared);

/* Has another program bound a port of this node? child->failure says which. */
bool raft_ports_are_taken(struct raft_supervisor *supervisor, struct raft_child *child);

/* If nodes of the request failed because a port is taken, appends advice to request->refused. */
void raft_ports_advise(struct raft_supervisor *supervisor, struct raft_client_request *request);

/* Takes the sockets that were bound for a new node. */
void raft_ports_take(struct raft_supervisor *supervisor, struct raft_child *child,
                     struct raft_spec_sockets *sockets);

/* Takes the sockets that this process was started with: `up` has bound them for all nodes. Reserves
 * the ports that are still missing. */
void raft_ports_inherit(struct raft_supervisor *supervisor);

#endif
