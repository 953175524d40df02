/* SPDX-License-Identifier: MIT
 *
 * An operation is a call of the log's writer (log/writer.h), stored as a value together with its
 * result. The host queues it until the log has run it, and then passes the result through the gate.
 * The gate holds an operation itself if a breakpoint stops it before the write.
 */
#ifndef RAFT_GATE_OPERATION_H
#define RAFT_GATE_OPERATION_H

#include "gate/gate.h"

enum raft_operation_kind {
    RAFT_OPERATION_PERSIST,     /* writes term, vote and entries */
    RAFT_OPERATION_STORE,       /* writes a snapshot */
    RAFT_OPERATION_READ,        /* reads entries */
    RAFT_OPERATION_IMAGE,       /* reads a part of the bytes of a snapshot */
    RAFT_OPERATION_TERM_STORED, /* this and the next four: only an outcome */
    RAFT_OPERATION_SPACE_GONE,
    RAFT_OPERATION_SPACE_LOW,
    RAFT_OPERATION_SPACE_BACK,
    RAFT_OPERATION_FAILED
};

/* Gets the outcomes, when they have passed the gate. */
struct raft_operation_sink {
    void *context;
    void (*persisted)(void *context, uint64_t seq);
    void (*term_stored)(void *context, uint64_t seq);
    void (*entries)(void *context, bool is_for_host, uint64_t token, enum raft_error error,
                    const struct raft_entry *entries, uint32_t count);
    void (*stored)(void *context, enum raft_error error);
    void (*image)(void *context, uint64_t token, enum raft_error error, struct raft_span data);
    void (*space)(void *context, enum raft_space space);
    void (*failed)(void *context, enum raft_error error); /* no operation follows */
};

/* A word at the start of a comment names the kind that uses the field. */
struct raft_operation {
    struct raft_gate_input input; /* first: the outcome, or the call that waits */
    const struct raft_operation_sink *sink;
    struct raft_operation *next;
    enum raft_operation_kind kind;
    bool is_for_host;    /* read: not for the node */
    bool is_prepared;    /* store: raft_log_prepare() has ended with `error` */
    bool is_term_stored; /* persist: its term and vote were written ahead of it (waiting.h) */
    enum raft_error error;
    uint64_t number;               /* seq or token */
    struct raft_log_write write;   /* persist */
    struct raft_snapshot snapshot; /* store: describes the image; image: only its index is set */
    const void *image;             /* store: borrowed */
    uint64_t offset;               /* image */
    raft_index first;              /* read, store */
    raft_index last;
    size_t bytes_max;
    uint32_t count; /* read: the answer */
    struct raft_entry *entries;
    void *buffer;
    struct raft_entry copied[]; /* persist: write.entries */
};

/* A writer port that gets each call as an operation, which it owns. */
struct raft_operation_writer {
    struct raft_writer writer; /* first: the port */
    void (*request)(struct raft_operation_writer *writer, struct raft_operation *operation);
};

extern const struct raft_writer_ops raft_operation_writer_ops;

struct raft_operations {
    struct raft_operation *head;
    struct raft_operation *tail;
};

struct raft_operation *raft_operation_make(enum raft_operation_kind kind, uint64_t number);
/* Makes a write. Copies the array of the entries, but not their payloads. */
struct raft_operation *raft_operation_persist(uint64_t seq, const struct raft_log_write *write);
/* Makes an operation that reads entries. */
struct raft_operation *raft_operation_range(bool is_for_host, uint64_t token, raft_index first,
                                            raft_index last, size_t bytes_max);
void raft_operation_free(struct raft_operation *operation);
/* Makes the call that the operation stands for. */
void raft_operation_call(const struct raft_operation *operation, struct raft_writer *writer);
/* Reads the entries or the part of an image that it asks for. */
void raft_operation_read(struct raft_operation *operation, struct raft_log *log);
/* Calls the function for this outcome and frees the operation. If it is for the node, it passes the
 * gate and may have to wait there. */
void raft_operation_deliver(struct raft_operation *operation,
                            const struct raft_operation_sink *sink, struct raft_gate *gate);

void raft_operation_push(struct raft_operations *queue, struct raft_operation *operation);
void raft_operation_push_front(struct raft_operations *queue, struct raft_operation *operation);
/* Returns nullptr if the queue is empty. */
struct raft_operation *raft_operation_pop(struct raft_operations *queue);
void raft_operation_free_all(struct raft_operations *queue);

#endif
