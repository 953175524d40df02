/* SPDX-License-Identifier: MIT
 *
 * Nodes that are added and removed while the cluster runs.
 *
 * The nodes decide in their log who the members are. The supervisor reads this from the table and
 * keeps cluster.json up to date. It writes cluster.json before it acts, so it may be killed at any
 * point: a new node is in the file (NEW) before its process starts; a removed one is GONE in the
 * file before its process is stopped, and leaves the file after its process has ended.
 */
#ifndef RAFT_SUPERVISOR_MEMBERS_H
#define RAFT_SUPERVISOR_MEMBERS_H

#include "supervisor/supervisor_state.h"

/* Makes a node with the next id, and starts it unless it awaits admission. It is no member yet. It
 * gets the program and the arguments of `model`. */
enum raft_error raft_members_add(struct raft_supervisor *supervisor,
                                 const struct raft_spec_node *model, raft_id *id, char *message,
                                 size_t message_bytes);

/* Marks a node as GONE: raft_members_poll() stops it and frees its slot. */
enum raft_error raft_members_remove(struct raft_supervisor *supervisor, raft_id id, char *message,
                                    size_t message_bytes);

/* Whether this is a new socket server. `raftctl member` starts it when the others expect it. */
bool raft_members_awaits_admission(const struct raft_supervisor *supervisor, raft_id id);

/* Polls for changes for a while, because one is expected. */
void raft_members_expect(struct raft_supervisor *supervisor);

/* Copies a committed change into cluster.json, stops nodes that are GONE and removes those that
 * have ended. That moves entries of `children`: call it only between two turns of the loop. */
void raft_members_poll(struct raft_supervisor *supervisor, uint64_t now);

/* Returns the time of the next poll; 0 = none. */
uint64_t raft_members_next(const struct raft_supervisor *supervisor, uint64_t now);

/* Makes all running nodes read the endpoints of the others from the table. */
void raft_members_announce(const struct raft_supervisor *supervisor);

/* Adds the members of cluster.json to an event, and writes it. Returns its seq. */
uint64_t raft_members_report(struct raft_supervisor *supervisor, struct raft_shm_event *event,
                             const char *text);

/* Copies the committed membership into cluster.json. If that fails, the next poll tries again. */
void raft_members_copy(struct raft_supervisor *supervisor);

#endif
