/* SPDX-License-Identifier: MIT
 *
 * The model of a first-in, first-out queue, for struct raft_history_model (history.h).
 */
#include "base/hash.h"
#include "history/history.h"

struct model_queue {
    uint32_t first;
    uint32_t end;
    uint64_t items[];
};

static bool step(void *state, const struct raft_history_operation *operation)
{
    struct model_queue *queue = state;
    bool has_answer = operation->done != RAFT_HISTORY_NEVER;

    if (operation->action == RAFT_HISTORY_PUSH) {
        queue->items[queue->end++] = operation->argument;
        return !has_answer || operation->status == RAFT_HISTORY_OK;
    }

    if (operation->action != RAFT_HISTORY_POP) {
        return false;
    }

    if (queue->first == queue->end) {
        return !has_answer || operation->status == RAFT_HISTORY_ABSENT;
    }

    uint64_t item = queue->items[queue->first++];
    return !has_answer || (operation->status == RAFT_HISTORY_OK && operation->result == item);
}

static uint64_t hash(const void *state)
{
    const struct model_queue *queue = state;
    uint64_t sum = raft_hash_word(RAFT_HASH_SEED, queue->end - queue->first);
    for (uint32_t i = queue->first; i < queue->end; i++) {
        sum = raft_hash_word(sum, queue->items[i]);
    }
    return sum;
}

/* With an unknown outcome, a pop may have removed any item; a push explains only a popped one. */
static bool matters(const struct raft_history_operation *unknown,
                    const struct raft_history_operation *operations, uint32_t count)
{
    bool pushes = unknown->action == RAFT_HISTORY_PUSH;
    for (uint32_t i = 0; pushes && i < count; i++) {
        if (operations[i].done != RAFT_HISTORY_NEVER && operations[i].result == unknown->argument) {
            return true;
        }
    }
    return !pushes;
}

const struct raft_history_model raft_history_queue = {
    .bytes = sizeof(struct model_queue),
    .bytes_each = sizeof(uint64_t),
    .step = step,
    .hash = hash,
    .matters = matters,
};
