/* SPDX-License-Identifier: MIT */
/* The hooks of a server for lib/library/embed. */
#include "server/program.h"

#include <inttypes.h>
#include <string.h>

#include "base/quota.h"
#include "base/text.h"
#include "base/units.h"
#include "node/digest.h"
#include "node/snapshot/failure.h"
#include "server/internal.h"
#include "server/snapshot_failures.h"
#include "shm/node_notes.h"

/* The rate limit for events about callbacks that are too short to cause an election. */
enum { SLOW_BURST = 8, SLOW_INTERVAL_US = 5000000 };

void raft_server_watch_turns(struct raft_server *server, raft_server_turn_watcher watcher,
                             void *context)
{
    server->turns.watcher = watcher;
    server->turns.context = context;
}

void raft_server_describe_digest(struct raft_server *server, enum raft_server_digest digest)
{
    server->compares_results = digest == RAFT_DIGEST_OF_RESULTS;
    if (digest == RAFT_DIGEST_OF_STATE) {
        raft_node_digest_app_only(server->node);
    }

    server->has_callbacks = true;
    server->watchdog.slowest = &server->slow;
    raft_waiver_recall(server);
    raft_snapshot_failures_clear(server);
    raft_shm_digest_write(server->options.shm, server->options.slot, !server->compares_results);
}

void raft_server_report_slow(struct raft_server *server)
{
    if (server->slow.ms == 0) {
        return;
    }

    const struct raft_slow_callback slow = server->slow;
    server->slow.ms = 0;

    bool is_severe = slow.ms * US_PER_MS >= server->options.node.core.election_timeout / 2;
    if (!is_severe &&
        !raft_quota_take(&server->slow_used_until, server->now, SLOW_BURST, SLOW_INTERVAL_US)) {
        return;
    }

    /* The program knows "app.apply" as "apply". */
    const char *dot = strchr(slow.name, '.');
    uint64_t ago_ns = raft_watchdog_begin(&server->watchdog) - slow.began_ns;
    struct raft_shm_event event = {
        .type = RAFT_SHM_EVENT_CLUSTER,
        .callback = {.took_us = slow.ms * US_PER_MS, .began_ago_us = ago_ns / NS_PER_US},
        .data.change = RAFT_SHM_CHANGE_SLOW_CALLBACK};
    raft_text_format(event.data.kind, sizeof event.data.kind, "%s",
                     dot != nullptr ? dot + 1 : slow.name);
    raft_text_format(event.text, sizeof event.text,
                     "the %s callback blocked the node for %" PRIu64 " ms", event.data.kind,
                     slow.ms);
    raft_server_publish_logged(&server->publisher, &event);
}

void raft_server_report_failed_snapshot(struct raft_server *server)
{
    struct raft_snapshot_failure failure;
    if (!server->has_callbacks || !raft_node_take_snapshot_failure(server->node, &failure)) {
        return;
    }

    raft_errors_say(server->errors, RAFT_LINE_ERROR,
                    "the snapshot of entry %" PRIu64
                    " has failed: %s. The node keeps its log, and tries again later",
                    failure.index, failure.why);
    raft_snapshot_failures_add(server, failure.why);

    struct raft_shm_event event = {.type = RAFT_SHM_EVENT_CLUSTER};
    raft_text_format(event.text, sizeof event.text, "the snapshot callback has failed: %s",
                     failure.why);
    raft_server_publish_logged(&server->publisher, &event);
}

void raft_server_say(const struct raft_server *server, enum raft_line_level level, const char *text)
{
    raft_errors_say(server->errors, level, "%s", text);
}
