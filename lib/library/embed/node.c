/* SPDX-License-Identifier: MIT
 *
 * The commands and queries of raftctl_node.h, and its error codes.
 */
#include <stdio.h>
#include <stdlib.h>

#include "base/assert.h"
#include "base/clock.h"
#include "embed/internal.h"
#include "server/mailbox.h"

const char *raftctl_error_text(enum raftctl_error error)
{
    static const char *const texts[] = {
        [RAFTCTL_OK] = "ok",
        [RAFTCTL_UNKNOWN] = "no answer came: the command may have run",
        [RAFTCTL_NO_LEADER] = "no leader takes the command now",
        [RAFTCTL_BUSY] = "too many commands are open, or the change is not possible yet",
        [RAFTCTL_DISK_FULL] = "the disk of a node is full",
        [RAFTCTL_TOO_LARGE] = "the command is too large",
        [RAFTCTL_NO_ROOM] =
            "the request was applied, but its result is larger than the buffer or than 1028 KiB",
        [RAFTCTL_INVALID] = "a wrong argument, or a call that would wait for itself",
        [RAFTCTL_CLOSED] = "the node has ended",
    };
    return (size_t)error < sizeof texts / sizeof texts[0] ? texts[error] : "unknown error";
}

/* -- commands and queries -----------------------------------------------------------------------*/

static enum raftctl_error translate_status(enum raft_reply_status status)
{
    switch (status) {
    case RAFT_REPLY_OK:
        return RAFTCTL_OK;
    case RAFT_REPLY_NOT_LEADER:
    case RAFT_REPLY_NO_LEADER:
    case RAFT_REPLY_TRANSFERRING:
        return RAFTCTL_NO_LEADER;
    case RAFT_REPLY_BUSY:
        return RAFTCTL_BUSY;
    case RAFT_REPLY_DISK_FULL:
        return RAFTCTL_DISK_FULL;
    case RAFT_REPLY_TOO_LARGE:
        return RAFTCTL_TOO_LARGE;
    case RAFT_REPLY_CUT:
        return RAFTCTL_NO_ROOM;
    case RAFT_REPLY_UNKNOWN:
    case RAFT_REPLY_EXPIRED:
        break;
    }
    return RAFTCTL_UNKNOWN;
}

enum raftctl_error raft_embed_translate(enum raft_error error)
{
    static const struct {
        enum raft_error error;
        enum raftctl_error meaning;
    } rows[] = {{RAFT_OK, RAFTCTL_OK},          {RAFT_TIMEOUT, RAFTCTL_UNKNOWN},
                {RAFT_LIMIT, RAFTCTL_NO_ROOM},  {RAFT_TOO_LARGE, RAFTCTL_TOO_LARGE},
                {RAFT_CLOSED, RAFTCTL_CLOSED},  {RAFT_MEMORY, RAFTCTL_BUSY},
                {RAFT_INVALID, RAFTCTL_INVALID}};
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        if (rows[i].error == error) {
            return rows[i].meaning;
        }
    }
    return RAFTCTL_INVALID;
}

/* Sends a command and waits for its reply. Without a leader, it retries until the timeout. */
static enum raftctl_error call_with_retries(struct raft_server *server, raft_embed_caller send,
                                            struct raft_span command, struct raft_server_wait *wait,
                                            size_t *bytes)
{
    uint64_t end = raft_clock_ms() + wait->timeout_ms;
    for (;;) {
        struct raft_server_reply reply;
        enum raft_error error = send(server, command, wait, &reply);
        enum raftctl_error outcome =
            error == RAFT_OK ? translate_status(reply.status) : raft_embed_translate(error);
        *bytes = outcome == RAFTCTL_OK ? reply.result.bytes : 0;

        uint64_t now = raft_clock_ms();

        /* Only "no leader" is repeated: that command has not run. After a timeout it may have. */
        if (error != RAFT_OK || reply.status != RAFT_REPLY_NO_LEADER || now >= end) {
            return outcome;
        }

        error = raft_server_wait_leader(server, (uint32_t)(end - now), nullptr, nullptr);
        now = raft_clock_ms();
        if (error != RAFT_OK || now >= end) {
            return error == RAFT_CLOSED ? RAFTCTL_CLOSED : RAFTCTL_NO_LEADER;
        }

        wait->timeout_ms = (uint32_t)(end - now);
    }
}

enum raftctl_error raft_embed_call(struct raft_server *server, raft_embed_caller send,
                                   struct raft_span command, uint32_t timeout_ms, void *result,
                                   size_t *bytes)
{
    size_t none = 0; /* A caller without `bytes` has no room for a result. */
    if (bytes == nullptr) {
        bytes = &none;
    }

    struct raft_server_wait wait = {timeout_ms, result, *bytes};
    raft_server_acquire(server);
    enum raftctl_error outcome = call_with_retries(server, send, command, &wait, bytes);
    raft_server_release(server);
    return outcome;
}

enum raftctl_error raftctl_call(struct raftctl_node *node, const void *command,
                                size_t command_bytes, uint32_t timeout_ms, void *result,
                                size_t *bytes)
{
    if (node == nullptr) {
        return RAFTCTL_INVALID;
    }
    return raft_embed_call(node->server, raft_server_call,
                           (struct raft_span){command, command_bytes}, timeout_ms, result, bytes);
}

enum raftctl_error raftctl_ask(struct raftctl_node *node, const void *question,
                               size_t question_bytes, uint32_t timeout_ms, void *answer,
                               size_t *bytes)
{
    if (node == nullptr) {
        return RAFTCTL_INVALID;
    }
    return raft_embed_call(node->server, raft_server_ask,
                           (struct raft_span){question, question_bytes}, timeout_ms, answer, bytes);
}

static void pass_reply_to_caller(void *context, const struct raft_server_reply *reply)
{
    struct raft_embed_request *request = context;
    raft_embed_answers_give(request, translate_status(reply->status), reply->result);
    free(request);
}

typedef enum raft_error (*send_function)(struct raft_server *server, struct raft_span command,
                                         raft_server_done done, void *context);

/* Sends a command or a query without waiting. `done` gets the answer later; it may be nullptr. */
static enum raftctl_error send_async(struct raftctl_node *node, send_function send_to_server,
                                     struct raft_span command, raftctl_done done, void *context)
{
    struct raft_embed_request *request = nullptr;
    if (node == nullptr) {
        return RAFTCTL_INVALID;
    }

    if (done != nullptr) {
        request = raft_malloc(sizeof *request);
        *request = (struct raft_embed_request){.node = node,
                                               .done = done,
                                               .context = context,
                                               .is_command = send_to_server == raft_server_submit,
                                               .thread_slot = raft_mailbox_thread_slot()};
    }

    enum raft_error error = send_to_server(
        node->server, command, request != nullptr ? pass_reply_to_caller : nullptr, request);
    if (error != RAFT_OK) {
        free(request);
    }
    return raft_embed_translate(error);
}

enum raftctl_error raftctl_submit(struct raftctl_node *node, const void *command, size_t bytes,
                                  raftctl_done done, void *context)
{
    return send_async(node, raft_server_submit, (struct raft_span){command, bytes}, done, context);
}

enum raftctl_error raftctl_query(struct raftctl_node *node, const void *question, size_t bytes,
                                 raftctl_done done, void *context)
{
    return send_async(node, raft_server_query, (struct raft_span){question, bytes}, done, context);
}

enum raftctl_error raftctl_read_keys(struct raftctl_node *node, const char *key_file, char *why,
                                     size_t why_bytes)
{
    if (node == nullptr) {
        (void)snprintf(why, why_bytes, "node: expected an open node, not NULL");
        return RAFTCTL_INVALID;
    }
    if (node->wrapper != nullptr) {
        (void)snprintf(why, why_bytes, "key_file: raftctl runs this cluster, and chooses its key");
        return RAFTCTL_INVALID;
    }
    return raft_embed_translate(raft_server_read_keys(node->server, key_file, why, why_bytes));
}
