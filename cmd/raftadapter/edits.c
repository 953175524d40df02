/* SPDX-License-Identifier: MIT
 *
 * Notices that a node's folder was changed while the node was down, as by a restore. Lost data is
 * then not the program's mistake, so the node is marked as edited.
 *
 * The time of the program's end is the ctime of FOLDER.ended, which gets a byte then. The time in
 * the status table is too early if this process was killed.
 */
#include <fcntl.h>
#include <fts.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "adapter.h"
#include "base/file.h"

static int end_file = -1; /* FOLDER.ended, until the program has ended */

static bool is_later(struct timespec a, struct timespec b)
{
    return a.tv_sec != b.tv_sec ? a.tv_sec > b.tv_sec : a.tv_nsec > b.tv_nsec;
}

int adapter_check_folder(void)
{
    char path[PATH_MAX];
    char *roots[] = {(char *)adapter.common.folder, NULL};
    struct stat end;
    struct raft_shm_node record;
    struct raft_shm_service service;
    (void)snprintf(path, sizeof path, "%s.ended", adapter.common.folder);
    bool has_ended = raft_shm_service_read(adapter.shm, adapter.slot, &service) &&
                     service.ended != 0 && raft_shm_node_read(adapter.shm, adapter.slot, &record) &&
                     stat(path, &end) == 0 && end.st_size > 0;
    FTS *walk =
        has_ended ? fts_open(roots, FTS_PHYSICAL | FTS_COMFOLLOW | FTS_NOCHDIR, NULL) : NULL;
    for (FTSENT *entry; walk != NULL && record.edited == 0 && (entry = fts_read(walk)) != NULL;) {
        if (entry->fts_info != FTS_NS && is_later(entry->fts_statp->st_ctim, end.st_ctim)) {
            record.edited = 1;
            raft_shm_node_write(adapter.shm, adapter.slot, &record);
            adapter_tell(&adapter.common, 0,
                         "its folder was changed while it was down, so the checks are unknown");
        }
    }
    if (walk != NULL) {
        fts_close(walk);
    }
    (void)unlink(path); /* The former program may still be ending. */
    end_file = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    return end_file;
}

/* Usually the keeper (program/keeper.h) has set the time. But it may have been killed, or the
 * program's last output may have made us save a vote in the folder since. */
void adapter_record_end(void)
{
    (void)!ftruncate(end_file, 1); /* It needs no free block, and fails without an end_file. */
    raft_file_close(&end_file);
}

void adapter_end_program(void)
{
    lines_end(&adapter.lines);
    adapter_record_end();
}

bool adapter_is_any_edited(void)
{
    struct raft_shm_cluster cluster;
    struct raft_shm_node node;
    bool is_found = raft_shm_cluster_read(adapter.shm, &cluster) && cluster.edited != 0;
    for (uint32_t slot = 0; slot < RAFT_NODES_MAX && !is_found; slot++) {
        is_found = raft_shm_node_read(adapter.shm, slot, &node) && node.edited != 0;
    }
    return is_found;
}
