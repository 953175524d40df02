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
#include "log/table.h"
#include "log/unverified.h"
#include "supervisor/spawn.h"

#define FORMER  ".former."
#define HEALTHY ".healthy"

/* What the file is, compared with the new backup. */
enum relation { SUPERSEDED, UNRELATED, AHEAD, VERIFIED, CURRENT, FOREIGN, RELATIONS };

static const char *const reasons[RELATIONS] = {[UNRELATED] = "is not a backup of the same history",
                                               [AHEAD] = "has entries that the new backup lacks",
                                               [VERIFIED] =
                                                   "is from before a state that was not verified",
                                               [CURRENT] = "is from a healthy node"};

struct former_file_facts {
    enum relation relation;
    bool is_current;     /* its node was seen to be current */
    raft_index snapshot; /* of the file */
};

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

static enum relation find_relation(struct copy *old, struct copy *new, raft_index unverified)
{
    if (!is_same_cluster(old, new) || old->label.founding != new->label.founding) {
        return UNRELATED;
    }

    if (!has_last_entry(new, old)) {
        return AHEAD;
    }
    return unverified != 0 && old->state.snapshot.index <= unverified ? VERIFIED : SUPERSEDED;
}

/* A damaged backup still begins as the files of LMDB do. */
static bool lacks_magic(const char *file)
{
    int fd = open(file, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    bool has_magic = fd >= 0 && raft_table_has_magic(fd);
    raft_file_close(&fd);
    return !has_magic;
}

static bool is_of_other_program(const char *file)
{
    char path[32];
    int fd = open(file, O_RDONLY | O_CLOEXEC);
    raft_text_format(path, sizeof path, "/proc/self/fd/%d", fd);

    const struct raft_table_options options = {.directory = path, .read_only = true};
    bool is_other = raft_table_is_of_other_program(&options);
    raft_file_close(&fd);
    return is_other;
}

/* backup_fd is -1 if only FOREIGN is of interest. */
static struct former_file_facts compare_files(const char *file, int backup_fd,
                                              raft_index unverified)
{
    if (is_of_other_program(file)) {
        return (struct former_file_facts){.relation = FOREIGN};
    }

    static struct copy old; /* large */
    static struct copy new;
    char path[32];
    raft_text_format(path, sizeof path, "/proc/self/fd/%d", backup_fd);
    if (backup_fd < 0 || copy_open_file(&old, file, nullptr) != RAFT_OK ||
        copy_open_file(&new, path, nullptr) != RAFT_OK) {
        return (struct former_file_facts){.relation = UNRELATED};
    }

    bool is_current = !old.doubts.is_unhealthy && !old.doubts.is_offline;
    return (struct former_file_facts){.relation = find_relation(&old, &new, unverified),
                                      .is_current = is_current,
                                      .snapshot = old.state.snapshot.index};
}

/* LMDB may crash on a damaged file, which must not prevent every later backup. So a child process
 * reads the file. */
static struct former_file_facts compare_safely(const char *file, int backup_fd,
                                               raft_index unverified)
{
    if (lacks_magic(file)) {
        return (struct former_file_facts){.relation = FOREIGN};
    }

    struct former_file_facts found = {.relation = UNRELATED};
    int fd = -1;
    pid_t pid = raft_spawn_worker(&fd);
    if (pid < 0) {
        return found;
    }

    if (pid == 0) {
        (void)dup2(open("/dev/null", O_WRONLY | O_CLOEXEC), STDERR_FILENO); /* for a crash */
        found = compare_files(file, backup_fd, unverified);
        _exit(write(fd, &found, sizeof found) == (ssize_t)sizeof found ? 0 : 1);
    }

    (void)waitpid(pid, nullptr, 0); /* Only a child that has succeeded writes to the pipe. */
    if (read(fd, &found, sizeof found) != (ssize_t)sizeof found) {
        found = (struct former_file_facts){.relation = UNRELATED};
    }

    raft_file_close(&fd);
    return found;
}

bool is_foreign_file(const char *file)
{
    struct stat status;
    bool has_contents = lstat(file, &status) == 0 && status.st_size > 0;
    return has_contents && compare_safely(file, -1, 0).relation == FOREIGN;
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
    for (const char *name; (name = raft_file_next(&directory)) != nullptr;) {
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

/* A new name must be durable before the old one goes. */
static bool sync_directory_of(const char *file)
{
    char path[PATH_MAX];
    raft_text_format(path, sizeof path, "%s", file);
    if (raft_directory_sync(dirname(path)) != RAFT_OK) {
        errno = EIO;
        return false;
    }
    return true;
}

static void print_warning(const char *text)
{
    (void)fputs("raftnode: backup: warning: ", stderr);
    raft_text_print(stderr, text);
    (void)fputc('\n', stderr);
}

static void warn_of_kept_file(const char *file, const char *source, const char *kept,
                              enum relation relation)
{
    const struct former_files found = find_former_files(file);
    const char *rule = relation == VERIFIED ? "Later backups keep only three such files"
                                            : "Such files stay until you delete them";
    char text[2 * PATH_MAX + 256];
    raft_text_format(text, sizeof text,
                     "the former %s %s, so it is kept as %s. %s (%" PRIu64 " file%s, %.2f MB)",
                     source, reasons[relation], kept, rule, found.count, raft_plural(found.count),
                     (double)found.bytes / 1e6);
    print_warning(text);
}

/* Adds FILE.former.NUMBER to the files that are kept because of an unverified state, and deletes
 * those that need not stay. Its loss is the largest that the node has seen since its snapshot. */
static void limit_verified_files(const char *file, uint64_t number, raft_index snapshot,
                                 const struct doubts *doubts)
{
    struct raft_retention retention;
    raft_unverified_retention(doubts->directory, &retention);
    uint64_t lost_bytes = raft_retention_find_loss(&retention, snapshot, doubts->unverified + 1);

    const char *slash = strrchr(file, '/');
    const char *name = slash != nullptr ? slash + 1 : file;
    raft_text_format(retention.list, sizeof retention.list, "%.*s.%s.unverified",
                     (int)(name - file), file, name);
    raft_text_format(retention.prefix, sizeof retention.prefix, "%s" FORMER, file);
    retention.suffix = "";

    /* A file that is not listed just stays. */
    if (raft_retention_add(&retention, number, lost_bytes)) {
        raft_retention_prune(&retention);
    }
}

/* Keeps `source`, which is the file itself or its FILE.healthy, as FILE.former.N. */
static bool keep_numbered(const char *file, const char *source,
                          const struct former_file_facts *found, const struct doubts *doubts)
{
    uint64_t number = find_former_files(file).last_number + 1;
    char kept[PATH_MAX + 32];
    raft_text_format(kept, sizeof kept, "%s" FORMER "%" PRIu64, file, number);
    if (!add_name(source, kept) || !sync_directory_of(file)) {
        return false;
    }

    if (found->relation == VERIFIED) {
        limit_verified_files(file, number, found->snapshot, doubts);
    }

    warn_of_kept_file(file, source, kept, found->relation);
    return true;
}

/* Removes FILE.healthy, which the file is about to replace. Unless the new backup supersedes it,
 * it gets a number. */
static bool clear_healthy(const char *file, const char *healthy, int backup_fd,
                          const struct doubts *doubts)
{
    struct stat status;
    if (lstat(healthy, &status) != 0) {
        return errno == ENOENT;
    }

    const struct former_file_facts found = compare_safely(healthy, backup_fd, doubts->unverified);
    if (status.st_size > 0 && found.relation != SUPERSEDED &&
        !keep_numbered(file, healthy, &found, doubts)) {
        return false;
    }
    return unlink(healthy) == 0 || errno == ENOENT;
}

static bool keep_healthy(const char *file, int backup_fd, const struct doubts *doubts)
{
    char healthy[PATH_MAX + sizeof HEALTHY];
    raft_text_format(healthy, sizeof healthy, "%s" HEALTHY, file);
    if (is_foreign_file(healthy)) {
        return keep_numbered(file, file, &(struct former_file_facts){.relation = CURRENT}, doubts);
    }

    if (!clear_healthy(file, healthy, backup_fd, doubts)) {
        return false;
    }

    if (!add_name(file, healthy) || !sync_directory_of(file)) {
        return false;
    }

    char text[2 * PATH_MAX + 64];
    raft_text_format(text, sizeof text, "the former %s is kept as %s", file, healthy);
    print_warning(text);
    return true;
}

bool keep_former_file(const char *file, int backup_fd, const struct doubts *doubts)
{
    struct stat status;
    if (lstat(file, &status) != 0) {
        return errno == ENOENT;
    }

    if (status.st_size == 0) {
        return true;
    }

    const struct former_file_facts found = compare_safely(file, backup_fd, doubts->unverified);
    if (found.relation == FOREIGN) { /* It has appeared during the copy. */
        errno = EEXIST;
        return false;
    }

    if (found.relation != SUPERSEDED) {
        return keep_numbered(file, file, &found, doubts);
    }

    if (doubts->is_unhealthy && found.is_current) {
        return keep_healthy(file, backup_fd, doubts);
    }
    return true;
}
