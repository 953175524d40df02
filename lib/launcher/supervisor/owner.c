/* SPDX-License-Identifier: MIT */
/* Finds the owner of a run, and stores it in the status table. */
#include "supervisor/owner.h"

#include <fcntl.h>
#include <inttypes.h>
#include <unistd.h>

#include "base/file.h"
#include "base/process.h"
#include "base/text.h"
#include "view/checks.h"

bool raft_owner_find(uint32_t pid, struct raft_owner *owner)
{
    char state;
    uint64_t start_ticks;
    if (!raft_process_read_state(pid, &state, &start_ticks)) {
        return false;
    }

    /* /proc also shows zombies and threads, which cannot be watched. */
    int pidfd = raft_process_find(pid, start_ticks);
    if (pidfd < 0) {
        return false;
    }

    raft_file_close(&pidfd);
    *owner = (struct raft_owner){pid, start_ticks};
    return true;
}

bool raft_owner_write(const struct raft_shm *shm, struct raft_owner owner)
{
    char note[80];
    raft_text_format(note, sizeof note, "{\"pid\":%" PRIu32 ",\"start_ticks\":%" PRIu64 "}",
                     owner.pid, owner.start_ticks);
    return raft_shm_note_write(shm, RAFT_SHM_NOTE_FOUND, RAFT_VIEW_OWNER_NOTE, note);
}

struct raft_owner raft_owner_read(const struct raft_shm *shm)
{
    struct raft_json *note = raft_view_note(shm, RAFT_SHM_NOTE_FOUND, RAFT_VIEW_OWNER_NOTE);
    const struct raft_owner owner = {(uint32_t)raft_json_integer(note, "pid", 0),
                                     (uint64_t)raft_json_integer(note, "start_ticks", 0)};
    raft_json_free(&note);
    return owner;
}

static const char *find_exit_file(const struct raft_paths *paths, char path[PATH_MAX])
{
    raft_text_format(path, PATH_MAX, "%s/" RAFT_OWNER_EXIT_FILE, paths->data);
    return path;
}

void raft_owner_note_exit(const struct raft_paths *paths)
{
    char path[PATH_MAX];
    int fd = open(find_exit_file(paths, path), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    raft_file_close(&fd);
}

void raft_owner_forget_exit(const struct raft_paths *paths)
{
    char path[PATH_MAX];
    (void)unlink(find_exit_file(paths, path)); /* It usually does not exist. */
}

bool raft_owner_has_exited(const struct raft_paths *paths)
{
    char path[PATH_MAX];
    return access(find_exit_file(paths, path), F_OK) == 0;
}
