/* SPDX-License-Identifier: MIT
 * The blocking calls for other threads: raft_server_call and raft_server_ask send a command to the
 * event loop and wait for its answer. Also counts the threads that use a server (acquire, release),
 * so that raft_server_free can wait for them, and reads the node's status for them.
 */
#include <pthread.h>
#include <stdlib.h>

#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/lock.h"
#include "server/internal.h"
#include "server/mailbox.h"

/* Shared by the waiting thread and the loop; the one that is done last frees it. */
struct caller {
    pthread_mutex_t lock;
    pthread_cond_t answered;
    bool is_answered;
    bool is_abandoned; /* the wait has timed out; the loop frees the caller */
    enum raft_error error;
    struct raft_server_reply reply;
    void *buffer; /* of the waiting thread, for the result */
    size_t buffer_bytes;
};

static void free_caller(struct caller *caller)
{
    int failed = pthread_mutex_destroy(&caller->lock) | pthread_cond_destroy(&caller->answered);
    ASSERT(failed == 0);
    free(caller);
}

static void copy_reply(struct caller *caller, const struct raft_server_reply *reply)
{
    caller->reply = *reply;
    caller->reply.result = (struct raft_span){caller->buffer, reply->result.bytes};
    if (reply->result.bytes > caller->buffer_bytes) {
        caller->error = RAFT_LIMIT;
        caller->reply.result = (struct raft_span){0};
    } else {
        raft_bytes_put_span(caller->buffer, reply->result);
    }
}

/* Runs on the loop's thread when the command has its reply. */
static void wake_caller(void *context, const struct raft_server_reply *reply)
{
    struct caller *caller = context;
    raft_lock(&caller->lock);
    bool is_abandoned = caller->is_abandoned;
    if (!is_abandoned) {
        copy_reply(caller, reply);
        caller->is_answered = true;
        raft_wake(&caller->answered);
    }
    raft_unlock(&caller->lock);

    if (is_abandoned) {
        free_caller(caller);
    }
}

static enum raft_error wait_for_answer(struct caller *caller, uint32_t timeout_ms,
                                       struct raft_server_reply *reply)
{
    const struct timespec until = raft_clock_after(timeout_ms);
    int failed = pthread_mutex_lock(&caller->lock);
    while (failed == 0 && !caller->is_answered) { /* A timeout sets `failed` too. */
        failed = pthread_cond_timedwait(&caller->answered, &caller->lock, &until);
    }

    bool is_answered = caller->is_answered;
    enum raft_error error = is_answered ? caller->error : RAFT_TIMEOUT;
    *reply = is_answered ? caller->reply : (struct raft_server_reply){.status = RAFT_REPLY_UNKNOWN};
    caller->is_abandoned = !is_answered;
    raft_unlock(&caller->lock);

    /* After a timeout the loop still has the pointer, so wake_caller() frees the caller. */
    if (is_answered) {
        free_caller(caller);
    }
    return error;
}

typedef enum raft_error (*send_function)(struct raft_server *server, struct raft_span command,
                                         raft_server_done done, void *context);

static enum raft_error send_and_wait(struct raft_server *server, send_function send,
                                     struct raft_span command, const struct raft_server_wait *wait,
                                     struct raft_server_reply *reply)
{
    if (wait == nullptr || reply == nullptr) {
        return RAFT_INVALID;
    }

    *reply = (struct raft_server_reply){.status = RAFT_REPLY_BUSY}; /* = it was not executed */
    if (server == nullptr) {
        return RAFT_CLOSED;
    }

    if (raft_mailbox_is_loop_thread(server->mailbox)) { /* The loop would wait for itself. */
        return RAFT_INVALID;
    }

    struct caller *caller = raft_calloc(1, sizeof *caller);
    int failed = pthread_mutex_init(&caller->lock, nullptr);
    ASSERT(failed == 0);
    raft_clock_condition(&caller->answered);
    caller->buffer = wait->buffer;
    caller->buffer_bytes = wait->buffer_bytes;

    enum raft_error error = send(server, command, wake_caller, caller);
    if (error != RAFT_OK) {
        free_caller(caller);
        return error;
    }

    return wait_for_answer(caller, wait->timeout_ms, reply);
}

enum raft_error raft_server_call(struct raft_server *server, struct raft_span command,
                                 const struct raft_server_wait *wait,
                                 struct raft_server_reply *reply)
{
    return send_and_wait(server, raft_server_submit, command, wait, reply);
}

enum raft_error raft_server_ask(struct raft_server *server, struct raft_span command,
                                const struct raft_server_wait *wait,
                                struct raft_server_reply *reply)
{
    return send_and_wait(server, raft_server_query, command, wait, reply);
}

void raft_server_acquire(struct raft_server *server)
{
    if (server != nullptr) {
        raft_lock(&server->users.lock);
        server->users.count++;
        raft_unlock(&server->users.lock);
    }
}

void raft_server_release(struct raft_server *server)
{
    if (server != nullptr) {
        raft_lock(&server->users.lock);
        server->users.count--;
        raft_wake(&server->users.changed);
        raft_unlock(&server->users.lock);
    }
}

void raft_server_wait_for_users(struct raft_server *server)
{
    raft_lock(&server->users.lock);
    while (server->users.count > 0) {
        raft_wait(&server->users.changed, &server->users.lock);
    }
    raft_unlock(&server->users.lock);
}

void raft_server_read_record(const struct raft_server *server, struct raft_shm_node *record)
{
    (void)raft_shm_node_read(server->options.shm, server->options.slot, record);
}
