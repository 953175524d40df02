/* SPDX-License-Identifier: MIT
 *
 * The processes of the nodes: starts them, stops them and notices when they end. service.h has the
 * table of states that they follow.
 */
#ifndef RAFT_SUPERVISOR_CHILDREN_H
#define RAFT_SUPERVISOR_CHILDREN_H

#include "supervisor/supervisor_state.h"

/* The time for a start; it is extended while the node uses the processor. */
enum { RAFT_CHILD_START_MS = 20000 };

/* The command line of a node. */
struct raft_child_line {
    char *argv[32];
    size_t count;
    char values[12][PATH_MAX]; /* of its options */
    size_t values_count;
};

/* Begins a command line with the options that every run of raftnode gets. */
void raft_child_begin_line(const struct raft_supervisor *supervisor, raft_id id,
                           struct raft_child_line *line);

/* Adds a child for this node, without a process. */
struct raft_child *raft_child_make(struct raft_supervisor *supervisor,
                                   const struct raft_spec_node *node);

/* Makes "up" the desired state. A node that is just ending starts after its end. */
void raft_child_start(struct raft_supervisor *supervisor, struct raft_child *child);

/* Call it after the helper's poll. Starts the nodes that wait for it, or fails their starts. */
void raft_children_follow_helper(struct raft_supervisor *supervisor);

/* Makes "down" the desired state of these nodes (a mask of slots), and tells them to end. They are
 * killed after timeout_ms; 0 = the default. */
void raft_children_stop(struct raft_supervisor *supervisor, uint64_t slots, uint64_t timeout_ms);

/* Does a process run that was told to end? */
bool raft_child_is_ending(const struct raft_child *child);

/* Handles an event by the table in service.h: sets the next state and runs the action. */
void raft_child_deliver(struct raft_supervisor *supervisor, struct raft_child *child,
                        enum raft_service_event event);

/* Writes the state of the child to the status table. */
void raft_child_publish(struct raft_supervisor *supervisor, const struct raft_child *child);
void raft_child_signal(struct raft_supervisor *supervisor, struct raft_child *child, int signal);

/* Handles the descriptors `ready` and `pidfd` of its process when they become readable. */
void raft_child_ready(struct raft_supervisor *supervisor, struct raft_child *child);
void raft_child_ended(struct raft_supervisor *supervisor, struct raft_child *child);

/* Creates a marker file that lets a new node make its store. raft_child_unmark_new() removes it
 * when the node was ready once. If the store is missing later, the disk was lost (store.c). */
enum raft_error raft_child_mark_new(const struct raft_supervisor *supervisor, raft_id id,
                                    char *message, size_t message_bytes);
void raft_child_unmark_new(const struct raft_supervisor *supervisor, raft_id id);

/* Has a command asked for the end of its process? */
bool raft_child_is_end_wanted(const struct raft_child *child);

/* Writes an event about the state of its process. */
void raft_child_report(struct raft_supervisor *supervisor, const struct raft_child *child,
                       const char *text);

/* Asks the kernel whether the process is stopped (paused). */
void raft_child_poll(struct raft_supervisor *supervisor, struct raft_child *child);

/* Handles the deadline of its start, stop, backoff or pause, if that has passed. */
void raft_child_deadline(struct raft_supervisor *supervisor, struct raft_child *child,
                         uint64_t now);

/* child_exit.c */

/* Is it down, or in its backoff? */
bool raft_child_is_down(const struct raft_child *child);

/* Is it one of the usual signals that end a process? */
bool raft_child_is_deadly(int signal);

/* The signal of `kill` has not ended the process in time, so its desired state is "up" again. */
void raft_child_note_survival(struct raft_supervisor *supervisor, struct raft_child *child,
                              int signal);

/* After an exit: marks it as requested if the process was only slow to obey that signal. */
void raft_child_check_late_end(struct raft_child *child);

/* Remembers the disks that fail, because a node may exit just after its fault has ended. */
void raft_children_note_disks(struct raft_supervisor *supervisor);

/* Returns whether `kill` or a disk fault explains that another process of the node has crashed. */
bool raft_child_explains_crash(const struct raft_supervisor *supervisor,
                               const struct raft_child *child, int signal);

/* Returns the cause of the exit that has just happened. */
enum raft_shm_down raft_child_explain_end(const struct raft_supervisor *supervisor,
                                          const struct raft_child *child);

/* "killed by signal 9", "exit 65: damaged or foreign data" .. */
void raft_child_exit_text(const struct raft_child *child, char *text, size_t bytes);

/* "did not start: " and the reason, for a child that is down. */
void raft_child_start_text(const struct raft_child *child, char *text, size_t bytes);

/* store.c: checks before a node starts. If one returns true, child->failure has the reason. */

/* Did the node run before, and is its store gone? */
bool raft_store_is_lost(struct raft_supervisor *supervisor, struct raft_child *child);

/* Has this node just been restored, while no other node runs or has a store? */
bool raft_store_is_alone(const struct raft_supervisor *supervisor, raft_id id);

/* Is there a store that this user cannot use? */
bool raft_store_is_unusable(const struct raft_supervisor *supervisor, struct raft_child *child);

#endif
