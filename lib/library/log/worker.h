/* SPDX-License-Identifier: MIT
 *
 * A thread that runs one task at a time for its owner. It is started by the first task. All
 * functions are called by the owner's thread.
 */
#ifndef RAFT_LOG_WORKER_H
#define RAFT_LOG_WORKER_H

struct raft_worker;

struct raft_worker *raft_worker_create(void);

/* Waits for the task, ends the thread and frees the worker. *worker becomes nullptr; nullptr is
 * allowed.
 */
void raft_worker_free(struct raft_worker **worker);

/* Runs a task; the worker must be idle. Without a thread (a limit of the system), runs it at once.
 */
void raft_worker_run(struct raft_worker *worker, void (*task)(void *context), void *context);

bool raft_worker_is_idle(struct raft_worker *worker);
void raft_worker_wait(struct raft_worker *worker);

#endif
