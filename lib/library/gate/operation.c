/* SPDX-License-Identifier: MIT */
/* Stores calls of the log's writer as values ("operations"), queues and runs them, and delivers the
 * results. An operation begins with its raft_gate_input, so a cast converts between the two. */
#include "gate/operation.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"

enum { READ_ENTRIES_MAX = 4096 };

void raft_operation_push(struct raft_operations *queue, struct raft_operation *operation)
{
    operation->next = nullptr;
    if (queue->tail == nullptr) {
        queue->head = operation;
    } else {
        queue->tail->next = operation;
    }

    queue->tail = operation;
}

void raft_operation_push_front(struct raft_operations *queue, struct raft_operation *operation)
{
    operation->next = queue->head;
    if (queue->head == nullptr) {
        queue->tail = operation;
    }

    queue->head = operation;
}

struct raft_operation *raft_operation_pop(struct raft_operations *queue)
{
    struct raft_operation *operation = queue->head;
    if (operation != nullptr) {
        queue->head = operation->next;
        if (queue->head == nullptr) {
            queue->tail = nullptr;
        }
    }
    return operation;
}

struct raft_operation *raft_operation_make(enum raft_operation_kind kind, uint64_t number)
{
    struct raft_operation *operation = raft_calloc(1, sizeof *operation);
    operation->kind = kind;
    operation->number = number;
    return operation;
}

struct raft_operation *raft_operation_persist(uint64_t seq, const struct raft_log_write *write)
{
    size_t bytes = write->count * sizeof *write->entries;
    struct raft_operation *operation = raft_malloc(sizeof *operation + bytes);
    *operation =
        (struct raft_operation){.kind = RAFT_OPERATION_PERSIST, .number = seq, .write = *write};

    if (bytes > 0) {
        memcpy(operation->copied, write->entries, bytes);
    }
    operation->write.entries = operation->copied;
    return operation;
}

struct raft_operation *raft_operation_range(bool is_for_host, uint64_t token, raft_index first,
                                            raft_index last, size_t bytes_max)
{
    struct raft_operation *operation = raft_operation_make(RAFT_OPERATION_READ, token);
    operation->is_for_host = is_for_host;
    operation->first = first;
    operation->last = last;
    operation->bytes_max = bytes_max;
    return operation;
}

void raft_operation_call(const struct raft_operation *operation, struct raft_writer *writer)
{
    switch (operation->kind) {
    case RAFT_OPERATION_PERSIST:
        writer->ops->submit(writer, operation->number, &operation->write);
        break;
    case RAFT_OPERATION_READ:
        writer->ops->read(writer, operation->number, operation->first, operation->last,
                          operation->bytes_max);
        break;
    case RAFT_OPERATION_STORE:
        writer->ops->store(writer, &operation->snapshot, operation->image, operation->first);
        break;
    case RAFT_OPERATION_IMAGE:
        writer->ops->read_image(writer, operation->number, operation->snapshot.index,
                                operation->offset, (uint32_t)operation->bytes_max);
        break;
    case RAFT_OPERATION_TERM_STORED:
    case RAFT_OPERATION_SPACE_GONE:
    case RAFT_OPERATION_SPACE_LOW:
    case RAFT_OPERATION_SPACE_BACK:
    case RAFT_OPERATION_FAILED:
        break;
    }
}

void raft_operation_free(struct raft_operation *operation)
{
    free(operation->entries);
    free(operation->buffer);
    free(operation);
}

void raft_operation_free_all(struct raft_operations *queue)
{
    for (struct raft_operation *operation = raft_operation_pop(queue); operation != nullptr;
         operation = raft_operation_pop(queue)) {
        raft_operation_free(operation);
    }
}

static void describe_write(const struct raft_log_write *write, char *text, size_t bytes)
{
    if (write->count > 0) {
        (void)snprintf(text, bytes, "the entries up to %llu are on disk",
                       (unsigned long long)write->entries[write->count - 1].index);
    } else if (write->vote != 0) {
        (void)snprintf(text, bytes, "term %llu and the vote for n%u are on disk",
                       (unsigned long long)write->term, write->vote);
    } else {
        (void)snprintf(text, bytes, "term %llu is on disk", (unsigned long long)write->term);
    }
}

static void describe_outcome(const struct raft_gate_input *input, struct raft_gate_message *message)
{
    const struct raft_operation *operation = (const struct raft_operation *)input;
    bool is_ok = operation->error == RAFT_OK;
    const char *const texts[] = {
        [RAFT_OPERATION_STORE] =
            is_ok ? "the snapshot is on disk" : "the snapshot could not be stored",
        [RAFT_OPERATION_IMAGE] =
            is_ok ? "a part of the snapshot was read" : "a part of the snapshot could not be read",
        [RAFT_OPERATION_SPACE_GONE] = "the disk is full",
        [RAFT_OPERATION_SPACE_LOW] = "the disk is full, and the log uses its reserve",
        [RAFT_OPERATION_SPACE_BACK] = "the disk has room again",
        [RAFT_OPERATION_FAILED] = "the log failed"};

    if (operation->kind == RAFT_OPERATION_PERSIST ||
        operation->kind == RAFT_OPERATION_TERM_STORED) {
        describe_write(&operation->write, message->text, sizeof message->text);
    } else if (operation->kind == RAFT_OPERATION_READ) {
        (void)snprintf(message->text, sizeof message->text,
                       "%u entr%s from %llu on %s read from the log", operation->count,
                       operation->count == 1 ? "y" : "ies", (unsigned long long)operation->first,
                       operation->count == 1 ? "was" : "were");
    } else {
        (void)snprintf(message->text, sizeof message->text, "%s", texts[operation->kind]);
    }
}

void raft_operation_read(struct raft_operation *operation, struct raft_log *log)
{
    operation->buffer = raft_malloc(operation->bytes_max);
    if (operation->kind != RAFT_OPERATION_READ) { /* RAFT_OPERATION_IMAGE */
        operation->error = raft_log_read_image(log, operation->snapshot.index, operation->offset,
                                               operation->bytes_max, operation->buffer);
        return;
    }

    uint64_t wanted = operation->last - operation->first + 1;
    operation->count = wanted < READ_ENTRIES_MAX ? (uint32_t)wanted : READ_ENTRIES_MAX;
    operation->entries = raft_calloc(operation->count, sizeof *operation->entries);
    operation->error = raft_log_read(log, operation->first, operation->last, operation->bytes_max,
                                     operation->entries, &operation->count, operation->buffer);

    /* A failed read gives no entries. */
    if (operation->error != RAFT_OK) {
        operation->count = 0;
    }
}

static void deliver(struct raft_gate_input *input)
{
    struct raft_operation *operation = (struct raft_operation *)input;
    const struct raft_operation_sink *sink = operation->sink;
    switch (operation->kind) {
    case RAFT_OPERATION_PERSIST:
        sink->persisted(sink->context, operation->number);
        break;
    case RAFT_OPERATION_TERM_STORED:
        sink->term_stored(sink->context, operation->number);
        break;
    case RAFT_OPERATION_READ:
        sink->entries(sink->context, operation->is_for_host, operation->number, operation->error,
                      operation->entries, operation->count);
        break;
    case RAFT_OPERATION_STORE:
        sink->stored(sink->context, operation->error);
        break;
    case RAFT_OPERATION_IMAGE:
        sink->image(sink->context, operation->number, operation->error,
                    (struct raft_span){operation->buffer, operation->bytes_max});
        break;
    case RAFT_OPERATION_SPACE_GONE:
        sink->space(sink->context, RAFT_SPACE_GONE);
        break;
    case RAFT_OPERATION_SPACE_LOW:
        sink->space(sink->context, RAFT_SPACE_LOW);
        break;
    case RAFT_OPERATION_SPACE_BACK:
        sink->space(sink->context, RAFT_SPACE_ENOUGH);
        break;
    case RAFT_OPERATION_FAILED:
        sink->failed(sink->context, operation->error);
        break;
    }

    raft_operation_free(operation);
}

static void drop(struct raft_gate_input *input)
{
    raft_operation_free((struct raft_operation *)input);
}

void raft_operation_deliver(struct raft_operation *operation,
                            const struct raft_operation_sink *sink, struct raft_gate *gate)
{
    static const struct raft_gate_input_ops ops = {
        .deliver = deliver, .drop = drop, .describe = describe_outcome};
    operation->sink = sink;

    /* has_point: breakpoints can stop at this input. */
    operation->input =
        (struct raft_gate_input){.ops = &ops,
                                 .kind = RAFT_GATE_OUTCOME,
                                 .has_point = operation->kind == RAFT_OPERATION_PERSIST,
                                 .number = operation->number};

    /* The node never sees a read of the host, and a failed log must be reported also while the gate
     * is closed. */
    if (operation->is_for_host || operation->kind == RAFT_OPERATION_FAILED) {
        deliver(&operation->input);
    } else {
        (void)raft_gate_give(gate, &operation->input); /* It calls deliver(), now or later. */
    }
}

/* -- the writer port ----------------------------------------------------------------------------*/

static void hand_over(struct raft_writer *writer, struct raft_operation *operation)
{
    struct raft_operation_writer *self = (struct raft_operation_writer *)writer;
    self->request(self, operation);
}

static void submit(struct raft_writer *writer, uint64_t seq, const struct raft_log_write *write)
{
    hand_over(writer, raft_operation_persist(seq, write));
}

static void read_range(struct raft_writer *writer, uint64_t token, raft_index first,
                       raft_index last, size_t bytes_max)
{
    hand_over(writer, raft_operation_range(false, token, first, last, bytes_max));
}

static void store(struct raft_writer *writer, const struct raft_snapshot *snapshot,
                  const void *image, raft_index first)
{
    struct raft_operation *operation = raft_operation_make(RAFT_OPERATION_STORE, 0);
    operation->snapshot = *snapshot;
    operation->image = image;
    operation->first = first;
    hand_over(writer, operation);
}

static void read_image(struct raft_writer *writer, uint64_t token, raft_index index,
                       uint64_t offset, uint32_t bytes)
{
    struct raft_operation *operation = raft_operation_make(RAFT_OPERATION_IMAGE, token);
    operation->snapshot.index = index;
    operation->offset = offset;
    operation->bytes_max = bytes;
    hand_over(writer, operation);
}

const struct raft_writer_ops raft_operation_writer_ops = {
    .submit = submit, .read = read_range, .store = store, .read_image = read_image};
