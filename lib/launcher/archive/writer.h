/* SPDX-License-Identifier: MIT
 *
 * Copies the events of a status table to the segments of its run. Only the supervisor does this.
 *
 * It never syncs, and no node waits for it. It stores the whole state at the beginning of a
 * segment, after a gap, after an election and at the end. After a failed write or a killed
 * supervisor it goes on from the last intact frame, so only what the rings have lost is missing.
 */
#ifndef RAFT_ARCHIVE_WRITER_H
#define RAFT_ARCHIVE_WRITER_H

#include "shm/shm.h"

enum { RAFT_ARCHIVE_BYTES = 64 << 20 }; /* of all runs of a cluster */

/* `data` is the cluster's data folder. It and the table must outlive the writer. */
struct raft_archive_writer *raft_archive_writer_create(const char *data, const struct raft_shm *shm,
                                                       size_t bytes_max);
void raft_archive_writer_destroy(struct raft_archive_writer **writer);

/* Stores what is new. is_last: the run ends, so the results of the checks are stored too. False:
 * errno has the reason, and the next call tries again. */
[[nodiscard]] bool raft_archive_write(struct raft_archive_writer *writer, bool is_last);

#endif
