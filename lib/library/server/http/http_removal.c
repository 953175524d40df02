/* SPDX-License-Identifier: MIT
 *
 * Requests that take a message or delete a key ("removals"), while disks are full.
 *
 * The core then accepts only commands that remove something, and only one at a time if the commit
 * needs a full follower (raft/propose.c). It refuses the others without an entry. Such a call
 * - waits and is tried again until its time limit, if it would remove something;
 * - else gets the status 404, after a linearizable read has confirmed that there is nothing.
 */
#include <stdlib.h>
#include <sys/param.h>

#include "app/builtin.h"
#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "server/http/http.h"

/* Between two attempts. The commit of another call's removal ends this pause earlier. */
enum { RETRY_MS = 50 };

struct raft_http_removal {
    const char *absent; /* the reason of the status 404 */
    size_t bytes;
    uint8_t command[];
};

void raft_http_submit_removal(struct raft_http_call *call, struct raft_span command,
                              const char *absent,
                              void (*on_result)(struct raft_http_call *call,
                                                struct raft_span result))
{
    /* Another app may have the name of a built-in one, and need not say what it removes. */
    if (call->removal == nullptr && raft_app_is_builtin(call->http->server->options.app)) {
        call->removal = raft_malloc(sizeof *call->removal + command.bytes);
        call->removal->absent = absent;
        call->removal->bytes = command.bytes;
        raft_bytes_put_span(call->removal->command, command);
    }

    raft_http_submit(call, command, on_result);
}

static bool would_remove(const struct raft_http_call *call)
{
    const struct raft_span command = {call->removal->command, call->removal->bytes};
    return raft_app_shrinks(call->http->server->options.app, command);
}

static void retry(struct raft_http_call *call, bool can_read)
{
    /* If the client has left, a message that is taken now would be lost. */
    if (raft_http_has_left(call)) {
        raft_http_connection_close(call->connection); /* This ends the call too. */
        return;
    }

    raft_http_retry_update(call, can_read);
}

static void wait_or_refuse(struct raft_http_call *call)
{
    struct raft_http *http = call->http;
    uint64_t now = raft_clock_ms();
    uint64_t limit = call->connection->since + http->options.answer_ms;
    if (now >= limit) {
        raft_http_refuse_status(call, RAFT_REPLY_DISK_FULL);
        return;
    }

    http->removals_wait_until = now + RETRY_MS;
    raft_http_pause(call, (uint32_t)MIN(limit - now, RETRY_MS), retry);
}

static void answer_absent(struct raft_http_call *call, bool can_read)
{
    if (!can_read) {
        raft_http_refuse_status(call, RAFT_REPLY_DISK_FULL);
        return;
    }

    /* The state has changed meanwhile, or the node is frozen and has made no read. */
    if (would_remove(call) || raft_gate_is_closed(call->http->server->gate)) {
        wait_or_refuse(call);
        return;
    }

    raft_http_refuse(call, 404, call->removal->absent);
}

static void confirm_absent(struct raft_http_call *call, bool)
{
    raft_http_probe(call, answer_absent);
}

void raft_http_removal_refused(struct raft_http_call *call)
{
    if (would_remove(call)) {
        wait_or_refuse(call);
        return;
    }

    /* A session must remember the 404, which takes an entry. Otherwise a late copy of this request
     * could take a message after its client has gone on. */
    if (call->name.seq != 0) {
        raft_http_refuse(call, 503,
                         "nothing to remove here, and no room on the disk to remember that for "
                         "this X-Raft-Seq");
        return;
    }

    /* This runs in a callback of the node. The read can begin only after that has returned. */
    raft_http_pause(call, 0, confirm_absent);
}

void raft_http_removal_wake(struct raft_http *http)
{
    /* While the disks have room, no removal waits, and the search is not needed. */
    if (raft_clock_ms() >= http->removals_wait_until) {
        return;
    }

    struct raft_http_call *oldest = nullptr;
    for (struct raft_http_call *call = TAILQ_FIRST(&http->waiting); call != nullptr;
         call = TAILQ_NEXT(call, link)) {
        if (call->probed != retry) {
            continue;
        }
        if (oldest == nullptr || call->connection->since < oldest->connection->since) {
            oldest = call;
        }
    }

    if (oldest != nullptr) {
        raft_http_end_waiting(oldest);
        raft_http_pause(oldest, 0, retry);
    }
}
