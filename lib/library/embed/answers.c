/* SPDX-License-Identifier: MIT
 *
 * Queues results for a program that has its own event loop (raftctl_fd, raftctl_dispatch).
 * The commands of one thread must run in order. While a refusal waits in the queue, the thread does
 * not know of it. So its later commands are refused too, until the refusal is dispatched. A thread
 * is identified by its slot, a hash of its id (server/mailbox.h).
 */
#include <errno.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/bytes.h"
#include "base/file.h"
#include "base/lock.h"
#include "embed/internal.h"
#include "server/mailbox.h"

struct raft_embed_answer {
    struct raft_embed_answer *next;
    struct raft_embed_request request;
    enum raftctl_error error;
    bool blocks_thread; /* the first refusal in the queue for its thread slot */
    size_t bytes;
    uint8_t result[];
};

static_assert(RAFT_MAILBOX_THREAD_SLOTS == 32, "answers.blocked has a bit for each slot");

/* From the first call on, answers are queued for dispatch. */
int raftctl_fd(struct raftctl_node *node)
{
    if (node == nullptr) {
        return -1;
    }

    struct raft_embed_answers *answers = &node->answers;
    raft_lock(&answers->lock);
    if (answers->fd < 0) {
        answers->fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    }
    int fd = answers->fd;
    raft_unlock(&answers->lock);
    return fd;
}

static bool is_refusal(enum raftctl_error error)
{
    return error == RAFTCTL_BUSY || error == RAFTCTL_NO_LEADER || error == RAFTCTL_DISK_FULL;
}

/* Queues a result if the program has called raftctl_fd(). Otherwise calls its callback at once. */
void raft_embed_answers_give(const struct raft_embed_request *request, enum raftctl_error error,
                             struct raft_span result)
{
    const uint64_t one = 1;
    struct raft_embed_answers *answers = &request->node->answers;

    raft_lock(&answers->lock);
    bool is_queued = answers->fd >= 0;
    if (is_queued) {
        struct raft_embed_answer *answer = raft_malloc(sizeof *answer + result.bytes);
        *answer =
            (struct raft_embed_answer){.request = *request, .error = error, .bytes = result.bytes};

        /* The thread does not know of this refusal yet, so its later commands must not run. */
        uint32_t bit = 1U << request->thread_slot;
        if (request->is_command && is_refusal(error) && (answers->blocked & bit) == 0) {
            answer->blocks_thread = true;
            answers->blocked |= bit;
            raft_mailbox_block_thread(request->node->server, request->thread_slot);
        }

        raft_bytes_put_span(answer->result, result);
        *answers->last = answer;
        answers->last = &answer->next;
        ssize_t written = write(answers->fd, &one, sizeof one);
        ASSERT(written == (ssize_t)sizeof one || errno == EAGAIN); /* EAGAIN: already readable */
    }

    raft_unlock(&answers->lock);

    /* The callback runs without the lock, because it may call the library again. */
    if (!is_queued) {
        request->done(request->context, error, result.data, result.bytes);
    }
}

/* Takes the oldest answer from the queue; nullptr = it is empty. */
static struct raft_embed_answer *pop_answer(struct raft_embed_answers *answers)
{
    raft_lock(&answers->lock);
    struct raft_embed_answer *answer = answers->first;
    answers->first = answer != nullptr ? answer->next : nullptr;
    if (answers->first == nullptr) {
        answers->last = &answers->first;
    }
    raft_unlock(&answers->lock);
    return answer;
}

/* Delivers the answers that wait at its start. It pops them one by one: if a callback closes the
 * node, raftctl_close() delivers the rest. Dispatches can overlap, and the last one frees a closed
 * node. */
void raftctl_dispatch(struct raftctl_node *node)
{
    if (node == nullptr) {
        return;
    }

    struct raft_embed_answers *answers = &node->answers;
    struct raft_embed_answer *answer;
    size_t count = 0;
    uint64_t ignored;
    raft_lock(&answers->lock);
    for (answer = answers->first; answer != nullptr; answer = answer->next) {
        count++;
    }

    answers->blocked = 0; /* A refusal that is queued from here on blocks its thread anew. */
    answers->dispatches++;
    if (answers->fd >= 0) {
        (void)!read(answers->fd, &ignored, sizeof ignored); /* resets the eventfd */
    }
    raft_unlock(&answers->lock);

    for (; count > 0 && (answer = pop_answer(answers)) != nullptr; count--) {
        const struct raft_embed_request *request = &answer->request;
        if (answer->blocks_thread) {
            raft_mailbox_unblock_thread(node->server, request->thread_slot);
        }
        request->done(request->context, answer->error, answer->result, answer->bytes);
        free(answer);
    }

    raft_lock(&answers->lock);
    bool is_last = --answers->dispatches == 0 && answers->is_closed;
    raft_unlock(&answers->lock);
    if (is_last) {
        int failed = pthread_mutex_destroy(&answers->lock);
        ASSERT(failed == 0);
        raft_file_close(&answers->fd);
        free(node);
    }
}
