/* SPDX-License-Identifier: MIT
 *
 * Notices that a node's folder was changed while the node was down, as by a restore. Lost data is
 * then not the program's mistake, so the node is marked as edited. The term, vote and entries that
 * it had promised are cleared, because the new process may not have them.
 */
#include <fcntl.h>
#include <stdio.h>
#include <unistd.h>

#include "adapter.h"
#include "base/file.h"
#include "disk/ended.h"

static int end_file = -1; /* FOLDER.ended, until the program has ended */
static bool runs_server;

int adapter_check_folder(bool is_server)
{
    char path[PATH_MAX];
    struct raft_shm_node record;
    struct raft_shm_service service;

    runs_server = is_server;
    (void)snprintf(path, sizeof path, "%s" RAFT_DISK_ENDED, adapter.common.folder);

    /* Only a node that has ended in this run has promises in the table that an edit could break. */
    if (raft_shm_service_read(adapter.shm, adapter.slot, &service) && service.ended != 0 &&
        raft_shm_node_read(adapter.shm, adapter.slot, &record) &&
        raft_disk_is_edited(adapter.common.folder, is_server)) {
        record.edited = 1;
        record.promised_term = record.promised_index = record.promised_vote = 0;
        raft_shm_node_write(adapter.shm, adapter.slot, &record);
        adapter_tell(&adapter.common, 0,
                     "its folder was changed while it was down, so some checks are suspended");
    }

    (void)unlink(path); /* The former program may still be ending. */
    end_file = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    return end_file;
}

void adapter_write_end(int file)
{
    raft_disk_write_end(file, adapter.common.folder, runs_server);
}

/* Usually the keeper (process/keeper.h) has written the file. But it may have been killed, or the
 * program's last output may have made us save a vote in the folder since. */
void adapter_record_end(void)
{
    adapter_write_end(end_file); /* It fails without an end_file. */
    raft_file_close(&end_file);
}

void adapter_end_program(void)
{
    lines_end(&adapter.lines);
    adapter_record_end();
}
