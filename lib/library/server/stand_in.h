/* SPDX-License-Identifier: MIT
 *
 * Keeps the event loop running while its own thread, the "owner", waits for the disk.
 *
 * Passing a write to the log's thread costs two wake-ups, so the owner leaves the loop and writes
 * by itself. But any sync may take longer than the election timeout. If the owner is not back in
 * time, a second thread, the "stand-in", runs the loop. A quick write does not wake that thread.
 *
 *               leave           the timer expires
 *     PRESENT --------> ABSENT -------------------> REPLACED
 *        ^                |                            |
 *        +---- return ----+                            | return recalls the stand-in,
 *        |                                             v or the server stops
 *        +---------------- return ----------------- VACATED
 *
 * Invariants:
 * - The loop, the node and the app belong to the owner in PRESENT, to the stand-in in REPLACED, and
 *   to neither in the other states. The state changes under a mutex, so each thread sees all that
 *   the other one has done.
 * - The loop changes threads only outside libevent, so never within a callback.
 * - In ABSENT, the timer is running, or it has expired and the stand-in has yet to react.
 * - The stand-in never writes to the log, so it needs no stand-in itself.
 *
 * Callbacks run on both threads, so a server has a stand-in only if its program allows that.
 */
#ifndef RAFT_SERVER_STAND_IN_H
#define RAFT_SERVER_STAND_IN_H

#include <pthread.h>
#include <stdint.h>

struct raft_server_loop;
struct raft_stand_in;

/* The stand-in takes over after an absence of between half of patience_ns and all of it. Returns
 * nullptr if the system has no thread or descriptor left. */
struct raft_stand_in *raft_stand_in_create(struct raft_server_loop *loop, uint64_t patience_ns);

/* Call it in PRESENT, after raft_server_loop_unwatch(). *stand_in may be nullptr. */
void raft_stand_in_free(struct raft_stand_in **stand_in);

/* The owner calls these around a write. Return waits until the stand-in has left the loop. */
void raft_stand_in_leave(struct raft_stand_in *stand_in);
void raft_stand_in_return(struct raft_stand_in *stand_in);

/* For tests: with RAFTCTL_FORCE_TAKEOVERS in the environment, each leave waits until the stand-in
 * has taken over, and the owner also writes to a disk that is known to be slow. */
bool raft_stand_in_is_forced(void);

/* Returns whether the calling thread is a stand-in. */
bool raft_stand_in_is_caller(void);

/* Like pthread_self(), but a stand-in gets its owner. The two threads count as one for the order of
 * commands, and for detecting a callback that would wait for itself. */
pthread_t raft_stand_in_self(void);

#endif
