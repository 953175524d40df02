/* SPDX-License-Identifier: MIT */
/* Decides whether a new backup supersedes a file, and otherwise keeps that file (former.h). */
#include "former.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <libgen.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/file.h"
#include "base/text.h"
#include "copy.h"
#include "log/directory.h"
#include "supervisor/spawn.h"

#define FORMER ".former."

/* What the file is, compared with the new backup. */
enum relation { SUPERSEDED, UNRELATED, AHEAD, VERIFIED, RELATIONS };

static const char *const reasons[RELATIONS] = {[UNRELATED] = "is not a backup of the same history",
                                               [AHEAD] = "has entries that the new backup lacks",
                                               [VERIFIED] =
                                                   "is from before a state that was not verified"};

static bool is_same_cluster(const struct copy *old, const struct copy *new)
{
    if (old->identity.cluster != new->identity.cluster) {
        return false;
    }

    /* The logs of a copied cluster keep the id of the original. */
    uint64_t old_id = old->description.cluster;
    uint64_t new_id = new->description.cluster;
    return old_id == 0 || new_id == 0 || old_id == new_id;
}

/* Logs that share an entry share all earlier ones (section 5.3 of the Raft paper). Of an entry that
 * a snapshot has replaced, only a bound for its term is left. */
static bool has_last_entry(struct copy *new, struct copy *old)
{
    raft_index index = old->state.last;
    struct copy_entry theirs;
    struct copy_entry ours;
    if (index > new->state.last || copy_read_entry(old, index, &theirs) != RAFT_OK) {
        return false;
    }

    if (index < new->state.snapshot.index) {
        return theirs.term <= new->state.snapshot.term;
    }

    if (copy_read_entry(new, index, &ours) != RAFT_OK || ours.term != theirs.term) {
        return false;
    }
    return ours.hash == 0 || theirs.hash == 0 || ours.hash == theirs.hash;
}

static enum relation compare_files(const char *file, int backup_fd, raft_index unverified)
{
    static struct copy old; /* large */
    static struct copy new;
    char path[32];
    raft_text_format(path, sizeof path, "/proc/self/fd/%d", backup_fd);
    if (copy_open_file(&old, file, NULL) != RAFT_OK ||
        copy_open_file(&new, path, NULL) != RAFT_OK) {
        return UNRELATED;
    }

    if (!is_same_cluster(&old, &new) || old.label.founding != new.label.founding) {
        return UNRELATED;
    }

    if (!has_last_entry(&new, &old)) {
        return AHEAD;
    }
    return unverified != 0 && old.state.snapshot.index <= unverified ? VERIFIED : SUPERSEDED;
}

/* LMDB may crash on a damaged file, which must not prevent every later backup. So a child process
 * reads the file. */
static enum relation find_relation(const char *file, int backup_fd, raft_index unverified)
{
    int unused = -1;
    pid_t pid = raft_spawn_worker(&unused);
    if (pid == 0) {
        (void)dup2(open("/dev/null", O_WRONLY | O_CLOEXEC), STDERR_FILENO); /* for a crash */
        _exit((int)compare_files(file, backup_fd, unverified));
    }

    if (pid < 0) {
        return UNRELATED;
    }

    raft_file_close(&unused);
    int status = 0;
    if (waitpid(pid, &status, 0) != pid || !WIFEXITED(status) || WEXITSTATUS(status) >= RELATIONS) {
        return UNRELATED;
    }
    return (enum relation)WEXITSTATUS(status);
}

struct former_files {
    uint64_t count;
    uint64_t bytes;
    uint64_t last_number;
};

static struct former_files find_former_files(const char *file)
{
    char path[PATH_MAX];
    char prefix[NAME_MAX + sizeof FORMER];
    raft_text_format(path, sizeof path, "%s", file);
    raft_text_format(prefix, sizeof prefix, "%s" FORMER, basename(path));

    struct former_files found = {.count = 0};
    DIR *directory = opendir(dirname(path));
    for (const char *name; (name = raft_file_next(&directory)) != NULL;) {
        struct stat status;
        uint64_t number = 0;
        if (raft_text_starts_with(name, prefix) &&
            raft_text_number(name + strlen(prefix), &number) &&
            fstatat(dirfd(directory), name, &status, AT_SYMLINK_NOFOLLOW) == 0) {
            found.count++;
            found.bytes += (uint64_t)status.st_size;
            found.last_number = MAX(found.last_number, number);
        }
    }
    return found;
}

/* With a link, the file has its usual name at every moment. Not all file systems have links. */
static bool add_name(const char *file, const char *kept)
{
    return link(file, kept) == 0 || (errno != EEXIST && rename(file, kept) == 0);
}

static void warn_of_kept_file(const char *file, const char *kept, enum relation relation)
{
    const struct former_files found = find_former_files(file);
    char text[2 * PATH_MAX + 256];
    raft_text_format(text, sizeof text,
                     "raftnode: backup: warning: the former %s %s, so it is kept as %s. Such files "
                     "stay until you delete them (%" PRIu64 " file%s, %.2f MB)",
                     file, reasons[relation], kept, found.count, raft_plural(found.count),
                     (double)found.bytes / 1e6);
    raft_text_print(stderr, text);
    (void)fputc('\n', stderr);
}

bool keep_former_file(const char *file, int backup_fd, raft_index unverified)
{
    struct stat status;
    if (lstat(file, &status) != 0) {
        return errno == ENOENT;
    }

    enum relation relation =
        status.st_size == 0 ? SUPERSEDED : find_relation(file, backup_fd, unverified);
    if (relation == SUPERSEDED) {
        return true;
    }

    char kept[PATH_MAX + 32];
    raft_text_format(kept, sizeof kept, "%s" FORMER "%" PRIu64, file,
                     find_former_files(file).last_number + 1);
    if (!add_name(file, kept)) {
        return false;
    }

    /* The new name must be durable before the old one goes. */
    char path[PATH_MAX];
    raft_text_format(path, sizeof path, "%s", file);
    if (raft_directory_sync(dirname(path)) != RAFT_OK) {
        errno = EIO;
        return false;
    }

    warn_of_kept_file(file, kept, relation);
    return true;
}
