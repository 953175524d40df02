/* SPDX-License-Identifier: MIT */
/* Makes a temporary store in a file, copies the log into it, and gives the file its name. */
#include "log/backup.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/file.h"
#include "base/random.h"
#include "base/text.h"
#include "log/copy.h"
#include "log/directory.h"
#include "log/log_journal.h"

struct raft_log_backup {
    struct raft_log *from;
    struct raft_log_state state;
    struct raft_log_description description;
    char path[PATH_MAX];
    char part[PATH_MAX + sizeof RAFT_LOG_BACKUP_PART];
    int fd; /* of `part`; -1 = it is not open */
    struct raft_log *to;
    struct raft_log_copy copy;
    bool has_ended;
    enum raft_error result;
};

static enum raft_error begin(struct raft_log_backup *backup);
static enum raft_error save(struct raft_log_backup *backup);
static void release(struct raft_log_backup *backup);

struct raft_log_backup *raft_log_backup_create(struct raft_log *log,
                                               const struct raft_log_state *state,
                                               const struct raft_log_description *description,
                                               const char *path)
{
    struct raft_log_backup *backup = raft_calloc(1, sizeof *backup);
    backup->from = log;
    backup->state = *state;
    backup->description = *description;
    backup->fd = -1;
    backup->result = RAFT_BUSY;
    raft_text_format(backup->path, sizeof backup->path, "%s", path);
    raft_text_format(backup->part, sizeof backup->part, "%s" RAFT_LOG_BACKUP_PART, path);
    return backup;
}

bool raft_log_backup_step(struct raft_log_backup *backup)
{
    if (backup->has_ended) {
        return false;
    }

    enum raft_error error = backup->fd < 0 ? begin(backup) : raft_log_copy_step(&backup->copy);
    if (error == RAFT_OK && !raft_log_copy_is_done(&backup->copy)) {
        return true;
    }

    backup->result = error == RAFT_OK ? save(backup) : error;
    backup->has_ended = true;
    release(backup);
    return false;
}

enum raft_error raft_log_backup_result(const struct raft_log_backup *backup)
{
    return backup->result;
}

void raft_log_backup_free(struct raft_log_backup **backup)
{
    if (*backup != nullptr) {
        release(*backup);
        free(*backup);
        *backup = nullptr;
    }
}

static enum raft_error begin(struct raft_log_backup *backup)
{
    const struct raft_log_journal *source = raft_log_journal_find(backup->from);
    ASSERT(source != nullptr);

    struct raft_log_label label = {.folder = 0};
    enum raft_error error = raft_log_label(backup->from, &label);
    if (error != RAFT_OK) {
        return error;
    }

    backup->fd = open(backup->part, O_RDWR | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC, 0600);
    if (backup->fd < 0) {
        return raft_error_of_errno(errno);
    }

    char file[32];
    raft_text_format(file, sizeof file, "/proc/self/fd/%d", backup->fd);
    const struct raft_log_lmdb_options options = {
        .directory = file, .identity = source->store->identity, .is_temporary = true};
    error = raft_log_lmdb_open(&options, &backup->to, nullptr, 0);
    if (error != RAFT_OK) {
        return error;
    }

    /* With the folder id of its source, the backup could use that folder's vote. */
    label.folder = raft_random_system() | 1;
    error = raft_log_label(backup->to, &label);
    if (error != RAFT_OK) {
        return error;
    }

    struct raft_log_state empty;
    raft_log_copy_init(&backup->copy, backup->from, backup->to, &backup->state);
    error = raft_log_load(backup->to, &empty);
    return error == RAFT_OK ? raft_log_describe(backup->to, &backup->description) : error;
}

static enum raft_error save(struct raft_log_backup *backup)
{
    raft_log_close(&backup->to);
    if (fsync(backup->fd) != 0 || rename(backup->part, backup->path) != 0) {
        return raft_error_of_errno(errno);
    }

    char path[PATH_MAX];
    raft_text_format(path, sizeof path, "%s", backup->path);
    return raft_directory_sync(dirname(path));
}

static void release(struct raft_log_backup *backup)
{
    raft_log_copy_finish(&backup->copy);
    raft_log_close(&backup->to);

    if (backup->fd >= 0) {
        (void)unlink(backup->part); /* A saved file has another name. */
    }
    raft_file_close(&backup->fd);
}
