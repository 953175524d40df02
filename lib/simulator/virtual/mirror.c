/* SPDX-License-Identifier: MIT
 *
 * Copies and compares folders (mirror.h). A script may change the source meanwhile, so a file that
 * disappears is not an error.
 */
#include "virtual/mirror.h"

#include <errno.h>
#include <fcntl.h>
#include <fts.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/file.h"
#include "base/hash.h"
#include "base/text.h"
#include "virtual/parts.h"

enum { HASHED_BYTES = 1 << 16 };

static int compare_names(const FTSENT **one, const FTSENT **other)
{
    return strcmp((*one)->fts_name, (*other)->fts_name);
}

/* The order of creation decides in which order a program lists the files, so it must repeat. */
static FTS *begin_walk(const char *folder)
{
    FTS *walk =
        fts_open((char *[]){(char *)folder, nullptr}, FTS_PHYSICAL | FTS_NOCHDIR, compare_names);
    ASSERT(walk != nullptr);
    return walk;
}

static bool is_copied(const FTSENT *entry)
{
    return entry->fts_info == FTS_D || entry->fts_info == FTS_F || entry->fts_info == FTS_SL;
}

static void remove_surplus(struct raft_mirror *mirror)
{
    FTS *walk = begin_walk(mirror->to);
    for (FTSENT *entry; (entry = fts_read(walk)) != nullptr;) {
        char source[PATH_MAX];
        struct stat about;
        raft_text_format(source, sizeof source, "%s%s", mirror->from,
                         entry->fts_path + strlen(mirror->to));
        if (!is_copied(entry)) {
            continue;
        }

        if (lstat(source, &about) != 0 ||
            (about.st_mode & S_IFMT) != (entry->fts_statp->st_mode & S_IFMT)) {
            raft_virtual_empty_folder(entry->fts_path);
            mirror->has_changed |= remove(entry->fts_path) == 0;
            fts_set(walk, entry, FTS_SKIP);
        }
    }
    fts_close(walk);
}

static bool has_content(const char *path, const char *content, size_t bytes)
{
    char *present = raft_malloc(bytes + 2);
    bool is_equal = access(path, F_OK) == 0 && raft_file_read(path, present, bytes + 2) == bytes &&
                    memcmp(present, content, bytes) == 0;
    free(present);
    return is_equal;
}

static bool copy_file(struct raft_mirror *mirror, const FTSENT *entry, const char *target)
{
    size_t room = (size_t)entry->fts_statp->st_size + 1;
    char *content = raft_malloc(room);
    size_t bytes = raft_file_read(entry->fts_path, content, room);

    if (mirror->old_name != nullptr && strlen(content) == bytes) {
        char *renamed = raft_command_replace_text(content, mirror->old_name, mirror->new_name);
        free(content);
        content = renamed;
        bytes = strlen(content);
    }

    bool is_done = has_content(target, content, bytes);
    if (!is_done) {
        /* A new inode has no unsynced changes that a power cut would undo. */
        unlink(target);
        int fd = open(target, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC,
                      entry->fts_statp->st_mode & ACCESSPERMS);
        is_done = fd >= 0 && write(fd, content, bytes) == (ssize_t)bytes;
        raft_file_close(&fd);
        mirror->has_changed = true;
    }

    free(content);
    return is_done;
}

/* The kernel follows links, so they contain the real path of the folder. */
static bool copy_link(struct raft_mirror *mirror, const FTSENT *entry, const char *target)
{
    char given[PATH_MAX] = "";
    if (readlink(entry->fts_path, given, sizeof given - 1) < 0) {
        return errno == ENOENT;
    }

    char present[PATH_MAX] = "";
    char *wanted = raft_command_replace_text(given, mirror->from, mirror->to);
    bool is_done =
        readlink(target, present, sizeof present - 1) > 0 && strcmp(present, wanted) == 0;
    if (!is_done) {
        unlink(target);
        is_done = symlink(wanted, target) == 0;
        mirror->has_changed = true;
    }

    free(wanted);
    return is_done;
}

static bool copy_entry(struct raft_mirror *mirror, const FTSENT *entry)
{
    char target[PATH_MAX];
    raft_text_format(target, sizeof target, "%s%s", mirror->to,
                     entry->fts_path + strlen(mirror->from));
    if (entry->fts_info == FTS_F) {
        return copy_file(mirror, entry, target);
    }
    if (entry->fts_info == FTS_SL) {
        return copy_link(mirror, entry, target);
    }

    if (mkdir(target, (entry->fts_statp->st_mode & ACCESSPERMS) | S_IRWXU) != 0) {
        return errno == EEXIST;
    }
    mirror->has_changed = true;
    return true;
}

bool raft_mirror_copy(struct raft_mirror *mirror)
{
    remove_surplus(mirror);

    bool is_done = true;
    FTS *walk = begin_walk(mirror->from);
    for (FTSENT *entry; is_done && (entry = fts_read(walk)) != nullptr;) {
        is_done = !is_copied(entry) || copy_entry(mirror, entry);
    }

    int error = errno;
    fts_close(walk);
    errno = error;
    return is_done;
}

struct raft_mirror_state raft_mirror_read_state(const char *folder)
{
    struct raft_mirror_state state = {.hash = RAFT_HASH_SEED};
    char *content = raft_malloc(HASHED_BYTES);
    FTS *walk = begin_walk(folder);

    for (FTSENT *entry; (entry = fts_read(walk)) != nullptr;) {
        if (!is_copied(entry)) {
            continue;
        }

        const struct stat *about = entry->fts_statp;
        state.bytes += (uint64_t)about->st_size;
        state.hash = raft_hash_words(state.hash, entry->fts_path, entry->fts_pathlen);
        state.hash = raft_hash_words(state.hash, &about->st_ctim, sizeof about->st_ctim);
        state.hash = raft_hash_word(state.hash, state.bytes);

        /* The dates of files advance only every few milliseconds. */
        if (entry->fts_info == FTS_F) {
            size_t bytes = raft_file_read(entry->fts_path, content, HASHED_BYTES);
            state.hash = raft_hash_words(state.hash, content, bytes);
        }
    }

    fts_close(walk);
    free(content);
    return state;
}
