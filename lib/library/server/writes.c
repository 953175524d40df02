/* SPDX-License-Identifier: MIT */
/* Chooses between the loop's thread and the log's thread for each write. */
#include "server/writes.h"

#include <sys/param.h>

#include "server/internal.h"
#include "server/stand_in.h"

enum { PATIENCE_US_MAX = 5000 }; /* the longest time for which a write may stop the loop */
enum { TURNS_MAX = 4 };          /* for which writes wait until the loop pauses */

void raft_writes_allow_any_thread(struct raft_server *server)
{
    server->writes.allows_any_thread = true;
}

void raft_writes_start(struct raft_server *server)
{
    if (!server->writes.allows_any_thread) {
        return;
    }

    raft_time patience_us = MIN(server->options.node.core.heartbeat_interval / 2, PATIENCE_US_MAX);
    server->writes.stand_in = raft_stand_in_create(server->loop, patience_us * 1000);
}

bool raft_writes_may_keep(struct raft_server *server)
{
    const struct raft_server_writes *writes = &server->writes;
    if (writes->stand_in == nullptr || raft_stand_in_is_caller() || server->stopping) {
        return false;
    }

    /* A busy loop gains more by reading further input while the log's thread writes. */
    if (writes->requests > 1 || writes->turns >= TURNS_MAX) {
        return false;
    }

    return raft_server_log_can_borrow(server->log_thread) && !raft_parking_may_hold(server);
}

void raft_writes_begin_reading(struct raft_server *server)
{
    /* Work that is waiting already is not postponed again, so that writes cannot starve it. */
    server->writes.precede_apply = server->publisher.record.role == RAFT_ROLE_FOLLOWER &&
                                   !raft_node_is_busy(server->node) &&
                                   !raft_parking_may_hold(server);
}

bool raft_writes_end_reading(struct raft_server *server)
{
    bool has_postponed = raft_writes_are_urgent(server) && raft_node_is_busy(server->node);
    server->writes.precede_apply = false;
    if (!has_postponed) {
        return false;
    }

    if (raft_writes_may_keep(server)) {
        return true;
    }

    raft_server_log_release(server->log_thread);
    raft_server_log_gather(server->log_thread);
    return false;
}

bool raft_writes_are_urgent(const struct raft_server *server)
{
    return server->writes.precede_apply && raft_server_log_has_gathered(server->log_thread);
}

static void release(struct raft_server *server)
{
    server->writes.requests = 0;
    raft_server_log_release(server->log_thread);
}

bool raft_writes_end_turn(struct raft_server *server)
{
    if (!raft_writes_may_keep(server)) {
        release(server);
        return false;
    }

    server->writes.turns++;
    raft_server_loop_pause(server->loop);
    return true;
}

void raft_writes_run(struct raft_server *server)
{
    server->writes.turns = 0;

    /* The log's thread may have found work since the turn. It then gets these writes too. */
    bool has_log = raft_server_log_borrow(server->log_thread);
    release(server);
    if (!has_log) {
        return;
    }

    struct raft_stand_in *stand_in = server->writes.stand_in;
    raft_stand_in_leave(stand_in);
    raft_server_log_write_borrowed(server->log_thread);
    raft_stand_in_return(stand_in);
}
