/* SPDX-License-Identifier: MIT
 *
 * raftnode CONFIG INDEX: a node as the config.json of a replicated message queue describes it.
 *
 * The file has the addresses of all nodes and, if wanted, the state that each one starts with. The
 * node reports on stderr how it reads the file and which fields it ignores.
 */
#ifndef RAFTNODE_CONFIG_FILE_H
#define RAFTNODE_CONFIG_FILE_H

#include "options.h"
#include "spec/spec.h"
#include "spec/start_state.h"

/* Fills the spec and the start state (the caller calls raft_start_finish) and sets options->id. */
enum raft_error read_config(struct node_options *options, struct raft_spec *spec,
                            struct raft_start_state *start, char *message,
                            size_t message_bytes) RAFT_MUST_USE;

#endif
