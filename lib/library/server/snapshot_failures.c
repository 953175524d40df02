/* SPDX-License-Identifier: MIT */
/* Keeps the note about a node's failed snapshots up to date (snapshot_failures.h). */
#include "server/snapshot_failures.h"

#include "base/text.h"
#include "server/internal.h"
#include "shm/node_notes.h"

void raft_snapshot_failures_add(struct raft_server *server, const char *why)
{
    struct raft_shm_sentence note;
    server->failed_snapshots++;
    raft_text_format(note.text, sizeof note.text,
                     "its log keeps growing, because its snapshot fails (%u time%s in a row): %s",
                     server->failed_snapshots, raft_plural(server->failed_snapshots), why);
    raft_shm_warning_write(server->options.shm, server->options.slot, RAFT_SHM_SNAPSHOT_FAILS,
                           note.text);
}

void raft_snapshot_failures_clear(struct raft_server *server)
{
    server->failed_snapshots = 0;
    raft_shm_warning_write(server->options.shm, server->options.slot, RAFT_SHM_SNAPSHOT_FAILS, "");
}
