/* SPDX-License-Identifier: MIT
 *
 * Decides when a turn's writes begin, and on which thread.
 *
 * A server with a stand-in (stand_in.h) usually keeps the writes at the end of a turn, and pauses
 * its loop. raft_server_run() then writes them, and runs a turn that delivers the outcome. Writes
 * go to the log's thread instead if the loop has other work, if the disk is slow or full, or if the
 * node may be frozen.
 *
 * The leader waits for a follower's write, but not for its app. So a follower begins to write new
 * entries before it applies the committed ones.
 */
#ifndef RAFT_SERVER_WRITES_H
#define RAFT_SERVER_WRITES_H

#include <stdint.h>

struct raft_server;

struct raft_server_writes {
    struct raft_stand_in *stand_in; /* nullptr = only the log's thread writes */
    bool allows_any_thread;         /* callbacks may run on a stand-in */
    bool precede_apply;             /* while a follower reads its messages */
    uint32_t requests;              /* over HTTP or the socket, since writes last began */
    uint32_t turns;                 /* that have kept writes since the loop last paused */
};

/* Before raft_server_start(): declares that callbacks may run on any thread, one at a time. */
void raft_writes_allow_any_thread(struct raft_server *server);

/* Starts the stand-in, if it is allowed. A server that cannot get one is merely slower. */
void raft_writes_start(struct raft_server *server);

/* Call these around the reading of a round's messages. End returns true if the node's postponed
 * work must wait for the next round, because the write has not begun. */
void raft_writes_begin_reading(struct raft_server *server);
bool raft_writes_end_reading(struct raft_server *server);

/* Returns whether the node must postpone applying. */
bool raft_writes_are_urgent(const struct raft_server *server);

/* Returns whether there are writes that the loop's thread would keep if the turn ended here. */
bool raft_writes_may_keep(struct raft_server *server);

/* Returns true if the writes are kept: the loop will pause, and a turn will follow. */
bool raft_writes_end_turn(struct raft_server *server);

/* Runs the kept writes while the loop is paused. */
void raft_writes_run(struct raft_server *server);

#endif
