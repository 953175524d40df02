/* SPDX-License-Identifier: MIT
 *
 * The time limits of HTTP calls. Three kinds of calls wait in the list http->waiting, which is
 * sorted by deadline:
 * - A command or query waits for raft_http_outcome(). At its deadline it gets the status 503, or
 *   more time if it is making progress.
 * - A "probe", the test read of a health check, waits too. At its deadline call->probed gets false.
 * - A paused call waits only for its deadline. It keeps its callback in call->probed too.
 */
#include <stdio.h>
#include <sys/param.h>

#include <event2/event.h>

#include "base/assert.h"
#include "base/clock.h"
#include "server/http/http.h"

/* Nodes with a hanging disk still answer heartbeats. So a call ends in any case if no entry was
 * applied for so many times answer_ms. */
enum { STALL_LIMITS = 10 };

static void arm_timer(struct raft_http *http)
{
    const struct raft_http_call *first = TAILQ_FIRST(&http->waiting);
    if (first == nullptr || http->frozen_since != 0) {
        (void)event_del(http->expire); /* If that fails, the timer finds nothing to do. */
        return;
    }

    uint64_t now = raft_clock_ms();
    uint64_t ms = first->deadline > now ? first->deadline - now : 0;
    const struct timeval delay = {.tv_sec = (time_t)(ms / 1000),
                                  .tv_usec = (suseconds_t)(ms % 1000 * 1000)};
    int failed = event_add(http->expire, &delay);
    ASSERT(failed == 0);
}

/* Searches from the end of the list, where most deadlines belong. */
static void set_deadline(struct raft_http_call *call, uint32_t ms)
{
    struct raft_http *http = call->http;
    struct raft_http_call *earlier = TAILQ_LAST(&http->waiting, raft_http_calls);
    call->deadline = raft_clock_ms() + ms;
    call->waits_since = raft_shm_now(http->server->options.shm);

    while (earlier != nullptr && earlier->deadline > call->deadline) {
        earlier = TAILQ_PREV(earlier, raft_http_calls, link);
    }

    if (earlier != nullptr) {
        TAILQ_INSERT_AFTER(&http->waiting, earlier, call, link);
    } else {
        TAILQ_INSERT_HEAD(&http->waiting, call, link);
        arm_timer(http);
    }
}

void raft_http_begin_waiting(struct raft_http_call *call)
{
    set_deadline(call, call->http->options.answer_ms);
}

void raft_http_pause(struct raft_http_call *call, uint32_t ms,
                     void (*again)(struct raft_http_call *call, bool can_read))
{
    call->probed = again;
    call->is_read = true;
    set_deadline(call, ms);
}

void raft_http_end_waiting(struct raft_http_call *call)
{
    struct raft_http *http = call->http;
    if (call->deadline == 0) { /* It does not wait. */
        return;
    }

    bool was_first = TAILQ_FIRST(&http->waiting) == call;
    TAILQ_REMOVE(&http->waiting, call, link);
    call->deadline = 0;
    if (was_first) {
        arm_timer(http);
    }
}

/* Whether a majority of the members with this flag has disk space, and has answered the leader
 * after `since`. True if there are none. */
static bool has_majority(const struct raft_status *leader, uint32_t flag, raft_time since)
{
    uint32_t voters = raft_config_count(&leader->config, flag);
    uint32_t working = 0;
    if ((raft_config_flags(&leader->config, leader->id) & flag) != 0 && !leader->disk_full) {
        working++;
    }

    for (uint32_t i = 0; i < leader->peers_count; i++) {
        const struct raft_peer_status *peer = &leader->peers[i];
        if ((peer->flags & flag) != 0 && peer->heard > since && !peer->full) {
            working++;
        }
    }

    return voters == 0 || working > voters / 2;
}

/* Gives a command half of answer_ms more if a majority has answered in the last half. So it still
 * ends within answer_ms after the majority is lost. Returns whether the call goes on waiting. */
static bool extend_deadline(struct raft_http_call *call)
{
    struct raft_http *http = call->http;
    struct raft_node_status status;
    raft_node_status(http->server->node, &status);

    /* Only a leader of our own Raft knows whether a majority still answers. */
    if (!raft_is_native(status.unknown) || status.core.role != RAFT_ROLE_LEADER) {
        return false;
    }

    if (status.applied != http->applied) {
        http->applied = status.applied;
        http->applied_since = raft_clock_ms();
    }
    uint64_t stalled_ms = raft_clock_ms() - MAX(http->applied_since, call->connection->since);
    if (stalled_ms >= (uint64_t)STALL_LIMITS * http->options.answer_ms) {
        return false;
    }

    uint32_t half_ms = MAX(http->options.answer_ms / 2, 1);
    raft_time now = raft_shm_now(http->server->options.shm);
    raft_time since = now - MIN(now - call->waits_since, half_ms * UINT64_C(1000));

    /* During a joint change, a commit needs a majority of both the old and the new voters. */
    if (!has_majority(&status.core, RAFT_MEMBER_VOTER, since) ||
        !has_majority(&status.core, RAFT_MEMBER_OLD_VOTER, since)) {
        return false;
    }

    set_deadline(call, half_ms);
    return true;
}

/* Ends the waits whose deadline is `until` or earlier; UINT64_MAX ends all, because the node stops.
 * A command that the node has got may still be committed, so its outcome is unknown. */
static void end_waits(struct raft_http *http, uint64_t until, const char *reason)
{
    char text[64];
    while (!TAILQ_EMPTY(&http->waiting) && TAILQ_FIRST(&http->waiting)->deadline <= until) {
        struct raft_http_call *call = TAILQ_FIRST(&http->waiting);
        raft_http_end_waiting(call);
        if (call->probed != nullptr && until != UINT64_MAX) { /* A probe fails, or a pause ends. */
            call->probed(call, false);
            continue;
        }

        if (until != UINT64_MAX && extend_deadline(call)) {
            continue;
        }

        /* A read changes nothing, and a held command has not reached the node. */
        bool has_no_effect = call->is_read || call->is_held;
        (void)snprintf(text, sizeof text, "%s%s", has_no_effect ? "" : "outcome unknown: ", reason);
        raft_http_refuse(call, 503, text);
    }

    arm_timer(http);
}

void raft_http_call_expire(evutil_socket_t, short, void *context)
{
    end_waits(context, raft_clock_ms(), "no majority in time");
}

/* Frozen time does not count: a thaw moves each deadline by the time that its call was frozen. */
void raft_http_freeze(struct raft_http *http, bool is_frozen)
{
    uint64_t now = raft_clock_ms();
    if (is_frozen) {
        http->frozen_since = now;
    } else {
        for (struct raft_http_call *call = TAILQ_FIRST(&http->waiting); call != nullptr;
             call = TAILQ_NEXT(call, link)) {
            uint64_t arrived = call->deadline - http->options.answer_ms;
            uint64_t frozen_since = arrived > http->frozen_since ? arrived : http->frozen_since;
            call->deadline += now - frozen_since;
        }
        http->frozen_since = 0;
    }

    if (http->listener != nullptr) {
        arm_timer(http);
    }
}

void raft_http_call_stop(struct raft_http *http)
{
    end_waits(http, UINT64_MAX, "this node is stopping");
}
