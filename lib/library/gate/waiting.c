/* SPDX-License-Identifier: MIT */
#include "gate/waiting.h"

static bool is_persist(const struct raft_operation *operation)
{
    return operation->kind == RAFT_OPERATION_PERSIST;
}

struct raft_operation *raft_waiting_make_term(const struct raft_operations *queue)
{
    const struct raft_operation *newest = nullptr;
    bool is_edited = false;
    for (const struct raft_operation *at = queue->head; at != nullptr; at = at->next) {
        if (is_persist(at)) {
            newest = at;
            is_edited = is_edited || at->write.edited;
        }
    }

    if (newest == nullptr || newest->is_term_stored) {
        return nullptr;
    }

    struct raft_operation *term = raft_operation_make(RAFT_OPERATION_TERM_STORED, newest->number);
    term->write = (struct raft_log_write){
        .term = newest->write.term, .vote = newest->write.vote, .edited = is_edited};
    return term;
}

void raft_waiting_note_term(struct raft_operations *queue, const struct raft_operation *term)
{
    /* The writes that were overtaken must not bring an older term or vote back. */
    for (struct raft_operation *at = queue->head; at != nullptr; at = at->next) {
        if (is_persist(at) && at->number <= term->number) {
            at->write.term = term->write.term;
            at->write.vote = term->write.vote;
            at->is_term_stored = true;
        }
    }
}

struct raft_operation *raft_waiting_take_store(struct raft_operations *queue)
{
    struct raft_operations rest = {.head = nullptr};
    struct raft_operation *store = nullptr;
    struct raft_operation *operation;
    while ((operation = raft_operation_pop(queue)) != nullptr) {
        if (store == nullptr && operation->kind == RAFT_OPERATION_STORE) {
            store = operation;
        } else {
            raft_operation_push(&rest, operation);
        }
    }
    *queue = rest;

    if (store != nullptr && store->first > 0) {
        store->error = RAFT_FULL;
        store->is_prepared = true;
    }
    return store;
}

static struct raft_operation *find_replacement(const struct raft_operations *queue)
{
    for (struct raft_operation *at = queue->head; at != nullptr; at = at->next) {
        if (is_persist(at) && at->write.install != nullptr && !at->write.keep_suffix) {
            return at;
        }
    }
    return nullptr;
}

/* The log ends up as if all these writes had run in one transaction. A read that is overtaken finds
 * its entries removed, as it would after any snapshot. */
uint32_t raft_waiting_drop_replaced(struct raft_operations *queue)
{
    struct raft_operation *install = find_replacement(queue);
    if (install == nullptr) {
        return 0;
    }

    struct raft_operations rest = {.head = nullptr};
    struct raft_operation *operation;
    uint32_t count = 0;
    while ((operation = raft_operation_pop(queue)) != install) {
        if (is_persist(operation)) {
            install->write.edited = install->write.edited || operation->write.edited;
            raft_operation_free(operation);
            count++;
        } else {
            raft_operation_push(&rest, operation);
        }
    }

    while ((operation = raft_operation_pop(queue)) != nullptr) {
        raft_operation_push(&rest, operation);
    }
    raft_operation_push_front(&rest, install);
    *queue = rest;
    return count;
}
