/* SPDX-License-Identifier: MIT
 *
 * What exec, test and proxy share. Each registers a client's name (faults/clients.h), and then acts
 * as that client's relay (relay/relay.h). An error ends the program.
 */
#ifndef RAFTCTL_INJECT_NAMED_CLIENT_H
#define RAFTCTL_INJECT_NAMED_CLIENT_H

#include "command/command.h"
#include "relay/relay.h"

/* Refuses a name that no cluster would accept. */
void named_client_check_name(const struct call *call, const char *name);

/* Checks the name, opens the cluster, and returns the client's slot. */
uint32_t named_client_register(struct call *call, const char *name);

/* Notes why `test` cannot make its command the client of this name. */
void named_client_note_unreached(const struct call *call, const char *name, const char *why);

/* Refuses a fault that names such a client, and gives the reason. The cluster must be open. */
void named_client_refuse_unreached(const struct call *call);

/* Opens the client's relay, whose reports become warnings. calls: see raft_relay_open(). */
struct raft_relay *named_client_open_relay(const struct call *call, uint32_t slot, int calls,
                                           bool drops_packets);

#endif
