/* SPDX-License-Identifier: MIT
 *
 * Copies the snapshot of a log and the entries after it into an empty log. Each step reads or
 * writes a few megabytes at most, so that a running node can use its log between the steps. The
 * image of the snapshot is held in memory meanwhile.
 */
#ifndef RAFT_LOG_COPY_H
#define RAFT_LOG_COPY_H

#include "log/log.h"

struct raft_log_copy {
    struct raft_log *from;       /* borrowed */
    struct raft_log *to;         /* borrowed; loaded and empty */
    struct raft_log_state state; /* what to copy: snapshot, last, commit, term and vote */
    uint8_t *image;
    uint64_t read_bytes;        /* of the image */
    uint64_t checksum;          /* of these bytes */
    uint64_t prepared_bytes;    /* of the image */
    raft_index next;            /* the next entry to copy; 0 = the snapshot comes first */
    struct raft_entry *entries; /* those that the last step has copied */
    uint32_t count;
    uint8_t *payloads;
};

void raft_log_copy_init(struct raft_log_copy *copy, struct raft_log *from, struct raft_log *to,
                        const struct raft_log_state *state);
void raft_log_copy_finish(struct raft_log_copy *copy);

bool raft_log_copy_is_done(const struct raft_log_copy *copy);

/* RAFT_CORRUPT: the snapshot or an entry is damaged. */
enum raft_error raft_log_copy_step(struct raft_log_copy *copy);

#endif
