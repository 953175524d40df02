/* SPDX-License-Identifier: MIT
 *
 * Cuts the power of a disk (model.h). No process of the node may run during these functions.
 *
 * A record is valid only while the model sees all changes of its file. So the records are "sealed"
 * when the node ends, and the seals are checked before they are used again. A record is dropped if
 * its file has changed since: by a user, or by a cut that was killed halfway.
 */
#ifndef RAFT_DISK_CUT_H
#define RAFT_DISK_CUT_H

#include <stdint.h>

#include "base/random.h"
#include "disk/model.h"

struct raft_disk_loss {
    uint32_t files;
    uint64_t bytes;
    bool is_blind;            /* all was kept, because a sync may have been missed */
    uint32_t unchecked_files; /* that may have kept unsynced data */
    char unchecked[200];      /* printable: "log (written by mmap)" */
    char text[600];           /* printable: "the power cut took 31 unsynced bytes of state.json" */
};

/* Opens the disk of a node's folder, and makes its undo folder. False: see errno. */
[[nodiscard]] bool raft_disk_open(struct raft_disk *disk, const char *folder);
void raft_disk_close(struct raft_disk *disk);

/* Drops the records after raft_disk_enter() has returned false. The next cut reports that. */
void raft_disk_note_blind(const struct raft_disk *disk);

void raft_disk_seal(const struct raft_disk *disk);
/* Drops the records without a valid seal, and removes the seals. False: see errno. */
bool raft_disk_unseal(const struct raft_disk *disk);

/* Takes back what was not synced. With `torn`, which may be nullptr, random sectors of that stay.
 * It follows no symbolic link, enters no other file system, and keeps a file with several hard
 * links. False: some unsynced data remains; see errno. */
bool raft_disk_cut(const struct raft_disk *disk, struct raft_random *torn,
                   struct raft_disk_loss *loss);

#endif
