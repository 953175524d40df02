/* SPDX-License-Identifier: MIT
 *
 * Warns if the nodes of `up --folder` write the same file, and so overwrite each other's state.
 *
 * Linux does not tell an ordinary user who has written a file. But all nodes run one program, and
 * differ only in their ids, ports and directories, all of which contain digits. So a path without a
 * digit is the same for each node.
 */
#include <ftw.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/text.h"
#include "base/units.h"
#include "up/up.h"

enum { DEPTH_MAX = 3, ENTRIES_MAX = 10000, NAMES_MAX = 3 }; /* The directory may be a large one. */

/* nftw() passes no context. */
static struct {
    uint64_t since_ns;
    size_t folder_bytes;
    char own_home[PATH_MAX]; /* the directory of the cluster's own files */
    uint32_t entries;
    uint32_t count;
    char names[PATH_MAX];
} walk;

static bool is_own_output(const struct stat *about)
{
    for (int fd = STDOUT_FILENO; fd <= STDERR_FILENO; fd++) {
        struct stat own;
        if (fstat(fd, &own) == 0 && own.st_dev == about->st_dev && own.st_ino == about->st_ino) {
            return true;
        }
    }
    return false;
}

static bool is_new(const struct stat *about)
{
    const struct timespec *changed = &about->st_mtim;
    return changed->tv_sec > 0 &&
           (uint64_t)changed->tv_sec * NS_PER_S + (uint64_t)changed->tv_nsec > walk.since_ns;
}

/* Tools write to hidden and build directories while they start a program. */
static bool is_skipped(const char *path, const char *name)
{
    static const char *const builds[] = {"__pycache__", "build", "node_modules", "target"};
    for (size_t i = 0; i < sizeof builds / sizeof builds[0]; i++) {
        if (strcmp(name, builds[i]) == 0) {
            return true;
        }
    }
    return name[0] == '.' || strpbrk(name, "0123456789") != nullptr ||
           raft_text_starts_with(path, walk.own_home);
}

static int visit(const char *path, const struct stat *about, int kind, struct FTW *place)
{
    if (++walk.entries > ENTRIES_MAX) {
        return FTW_STOP;
    }
    if (place->level == 0) {
        return FTW_CONTINUE;
    }
    if (place->level > DEPTH_MAX || is_skipped(path, path + place->base)) {
        return kind == FTW_D ? FTW_SKIP_SUBTREE : FTW_CONTINUE;
    }

    /* An executable is the result of a build. */
    bool is_data = S_ISREG(about->st_mode) && (about->st_mode & S_IXUSR) == 0 && about->st_size > 0;
    if (kind == FTW_F && is_data && is_new(about) && !is_own_output(about) &&
        ++walk.count <= NAMES_MAX) {
        raft_text_join(walk.names, sizeof walk.names, ", ", "%s", path + walk.folder_bytes + 1);
    }
    return FTW_CONTINUE;
}

void up_warn_of_shared_files(const struct call *call, uint64_t since_ns)
{
    static struct raft_spec spec;
    if (call_spec(call, &spec) != EXIT_DONE || spec.program_folder[0] == 0 ||
        spec.nodes_count < 2) {
        return;
    }

    memset(&walk, 0, sizeof walk);
    walk.since_ns = since_ns;
    walk.folder_bytes = strlen(spec.program_folder);
    if (realpath(call->paths.data, walk.own_home) == nullptr) {
        return;
    }

    (void)nftw(spec.program_folder, visit, DEPTH_MAX + 2, FTW_PHYS | FTW_MOUNT | FTW_ACTIONRETVAL);
    if (walk.count == 0) {
        return;
    }

    raft_text_append_more(walk.names, sizeof walk.names, " ",
                          walk.count > NAMES_MAX ? walk.count - NAMES_MAX : 0);
    call_warn(call,
              "all nodes run in %s and share %s, which changed while they started; a node that "
              "stores its state there overwrites that of the others, so store it in %s",
              spec.program_folder, walk.names,
              raft_spec_has_recipe(&spec) ? "{folder}" : "the data_dir from init");
}
