/* SPDX-License-Identifier: MIT
 *
 * Detects faults that missed a named client: a test with such a fault passes without testing
 * anything. The supervisor checks each fault when it ends, because only the supervisor sees all the
 * ways in which that happens.
 *
 * It also detects disk faults that have met no call, and faults and breakpoints that miss a node's
 * traffic or timers (view/missed.h), which the node may find out at any time.
 *
 * A miss becomes an event and a warning. No command is running when a fault expires, so warnings
 * wait for the next response to partition, link, heal, break or down, or for the end of a test.
 * Meanwhile they are open entries in the test's ledger (audit.h).
 */
#ifndef RAFT_SUPERVISOR_MISSED_CLIENTS_H
#define RAFT_SUPERVISOR_MISSED_CLIENTS_H

#include "supervisor/supervisor_state.h"

/* Checks a fault that is ending. `ids` are the nodes in its slots. */
void raft_missed_clients_check(struct raft_supervisor *supervisor, const struct raft_fault *fault,
                               const raft_id ids[RAFT_NODES_MAX]);

/* Notes a new fault. Its command warns of what it is already known to miss. */
void raft_missed_nodes_begin(struct raft_supervisor *supervisor, const struct raft_fault *fault);

/* Checks the active faults and breakpoints, and warns once for each. */
void raft_missed_nodes_check(struct raft_supervisor *supervisor);

/* On a cluster that tests share, a fault that outlasts its test is checked when that test ends.
 * Otherwise the test that heals it would be blamed. */
void raft_missed_begin_test(struct raft_supervisor *supervisor);
void raft_missed_end_test(struct raft_supervisor *supervisor);

/* Checks the faults that end because the cluster goes down. */
void raft_missed_clients_check_all(struct raft_supervisor *supervisor);

/* Returns an object with the lists that a command would get if the cluster went down now. The
 * faults stay unchecked, because a client may still meet them. The caller frees it. */
struct raft_json *raft_missed_preview(struct raft_supervisor *supervisor);

/* Moves the waiting warnings into the list "missed_clients" of a response, which it returns. The
 * list "client_remarks" gets the likely mistakes, which a correct test may cause too. */
struct raft_json *raft_missed_clients_deliver(struct raft_supervisor *supervisor,
                                              struct raft_json *answer);

/* Writes an event, and keeps its text as a warning for the next command. */
void raft_missed_warn(struct raft_supervisor *supervisor, const char *text);

/* The same for a remark that the fault with this id had no effect. */
void raft_missed_note_no_effect(struct raft_supervisor *supervisor, uint64_t fault,
                                const char *text);

/* Returns the slots whose links with this one the fault affects, in either direction. */
uint64_t raft_missed_find_affected(const struct raft_fault *fault, uint32_t end);

#endif
