/* SPDX-License-Identifier: MIT
 *
 * The command lines of nodes that run a user's program (spec/command.h). The supervisor looks
 * their programs up itself, because the nodes inherit its PATH and not that of a client.
 */
#ifndef RAFT_SUPERVISOR_COMMANDS_H
#define RAFT_SUPERVISOR_COMMANDS_H

#include "supervisor/supervisor_state.h"

/* For `start` and `restart`: stores the request's "program" and "arguments" for its nodes. Returns
 * nullptr, or an error if that is not allowed or a restarted node would find no program. Nothing
 * has changed after an error. */
struct raft_json *raft_commands_change(struct raft_supervisor *supervisor,
                                       const struct raft_client_request *request,
                                       const struct raft_json *json);

/* For a new member: sets the program and the arguments of `node`, from the request's "program" and
 * "replaces". Returns nullptr or an error. */
struct raft_json *raft_commands_inherit(const struct raft_supervisor *supervisor,
                                        const struct raft_json *json, struct raft_spec_node *node);

/* Notes what a node's next process runs. That process reads its arguments for one start there. */
void raft_commands_note_start(struct raft_supervisor *supervisor, struct raft_child *child);

/* Writes the event of a node that has got a process. */
void raft_commands_report_start(struct raft_supervisor *supervisor, const struct raft_child *child);

#endif
