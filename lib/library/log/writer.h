/* SPDX-License-Identifier: MIT
 *
 * The asynchronous interface to a log: a node reads and writes through it without blocking.
 * The node submits writes and reads. Each one completes later with a call of raft_node_persisted(),
 * raft_node_entries(), raft_node_stored() or raft_node_image() on the host's thread. They are
 * processed in the order in which they came. Bytes that are passed by pointer must stay valid until
 * then. Adapters: server/log_thread.c (a thread) and sim/disk.c (a simulated disk).
 */
#ifndef RAFT_LOG_WRITER_H
#define RAFT_LOG_WRITER_H

#include "log/log.h"

struct raft_writer;

struct raft_writer_ops {
    /* Writes; seq increases by one each time. The array write->entries is copied; payloads, install
     * and image are borrowed. */
    void (*submit)(struct raft_writer *writer, uint64_t seq, const struct raft_log_write *write);
    /* Reads entries, at most bytes_max. The result has the same token, and shows the effect of all
     * earlier writes. */
    void (*read)(struct raft_writer *writer, uint64_t token, raft_index first, raft_index last,
                 size_t bytes_max);
    /* Stores a snapshot with raft_log_compact(). first 0: only prepares the image, for a write that
     * installs it later (raft_log_prepare). The image is borrowed. Later operations may finish
     * earlier. */
    void (*store)(struct raft_writer *writer, const struct raft_snapshot *snapshot,
                  const void *image, raft_index first);
    /* Reads a part of the stored image of the snapshot at index. */
    void (*read_image)(struct raft_writer *writer, uint64_t token, raft_index index,
                       uint64_t offset, uint32_t bytes);
};

struct raft_writer {
    const struct raft_writer_ops *ops;
};

#endif
