/* SPDX-License-Identifier: MIT
 *
 * Detects a copied data folder and separates it from its original. The file `place` in the folder
 * (the "record") has the path where the cluster last ran. data_copy.h explains the rest.
 */
#include "spec/data_copy.h"

#include <errno.h>
#include <fcntl.h>
#include <fts.h>
#include <stdio.h>
#include <string.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/file.h"
#include "base/random.h"
#include "spec/processes.h"
#include "spec/stored.h"

enum { CHUNK_BYTES = 1 << 30 }; /* sendfile(2) copies at most 2 GiB at a time */

static void format_record_path(const struct raft_paths *paths, char *path, size_t bytes)
{
    snprintf(path, bytes, "%.*s/place", PATH_MAX - 16, paths->data);
}

/* Reads the path in data/place, which may contain newlines. False if there is none. */
static bool read_record(const struct raft_paths *paths, char recorded[PATH_MAX])
{
    char path[PATH_MAX];
    format_record_path(paths, path, sizeof path);
    size_t bytes = raft_file_read(path, recorded, PATH_MAX);
    recorded[bytes > 0 ? bytes - 1 : 0] = 0; /* removes the final newline */
    return recorded[0] == '/';
}

void raft_data_write_path(const struct raft_paths *paths)
{
    char path[PATH_MAX];
    char recorded[PATH_MAX + 1];
    if (read_record(paths, recorded) && strcmp(recorded, paths->data) == 0) {
        return;
    }

    format_record_path(paths, path, sizeof path);
    snprintf(recorded, sizeof recorded, "%s\n", paths->data);
    /* After an error the next start retries. */
    if (!raft_file_replace(path, (struct raft_span){recorded, strlen(recorded)}, 0)) {
        fprintf(stderr, "cannot write %s: %s\n", path, strerror(errno));
    }
}

/* Is `recorded` another folder with the same cluster id? An unreadable folder counts as one: it is
 * probably the original, owned by another user. */
static bool is_original_there(const struct raft_paths *paths, uint64_t cluster,
                              const char *recorded)
{
    char path[PATH_MAX + 16];
    char message[256];
    struct raft_spec spec;
    if (raft_file_is_same(recorded, paths->data)) {
        return false;
    }

    snprintf(path, sizeof path, "%s/cluster.json", recorded);
    enum raft_error error = raft_spec_read(path, &spec, message, sizeof message);
    return error == RAFT_PERMISSION || (error == RAFT_OK && spec.cluster == cluster);
}

bool raft_data_is_copy(const struct raft_paths *paths, char original[PATH_MAX])
{
    struct raft_spec spec;

    if (!raft_stored_peek(paths, &spec)) {
        original[0] = 0;
        return false;
    }

    if (!read_record(paths, original)) {
        /* Version 0.2 wrote no data/place. Its folders are named after their cluster. */
        snprintf(original, PATH_MAX, "%.*s/%s", PATH_MAX - 72, paths->datas, spec.name);
    }

    return is_original_there(paths, spec.cluster, original) ||
           raft_processes_find_twin(paths, spec.cluster, original);
}

/* Returns the last two components of a data path, "/CLUSTERS/NAME". */
static const char *find_tail(const char *path)
{
    const char *last = strrchr(path, '/');
    const char *tail = last != nullptr ? memrchr(path, '/', (size_t)(last - path)) : nullptr;
    return tail != nullptr ? tail : path;
}

/* Both paths may lead to one folder. That counts as a link only if it is in their last two
 * components. A link higher up, such as /home to /usr/home, names the same cluster. */
bool raft_data_is_link(const struct raft_paths *paths, char original[PATH_MAX])
{
    char our_prefix[PATH_MAX];
    char recorded_prefix[PATH_MAX];
    if (!read_record(paths, original) || !raft_file_is_same(original, paths->data)) {
        return false;
    }

    const char *our_tail = find_tail(paths->data);
    const char *recorded_tail = find_tail(original);
    snprintf(our_prefix, sizeof our_prefix, "%.*s/", (int)(our_tail - paths->data), paths->data);
    snprintf(recorded_prefix, sizeof recorded_prefix, "%.*s/", (int)(recorded_tail - original),
             original);
    return strcmp(our_tail, recorded_tail) != 0 || !raft_file_is_same(our_prefix, recorded_prefix);
}

/* The folder and the socket of a node begin with its name: n1, n2, .. */
static bool is_node_file(const char *name)
{
    return name[0] == 'n' && name[1] >= '0' && name[1] <= '9';
}

enum raft_error raft_data_detach_copy(const struct raft_paths *paths, struct raft_spec *spec,
                                      char *message, size_t message_bytes)
{
    static const char *const stale[] = {"running", "ctl", "clients", "key"};

    /* A node's folder that is a link would let the copy write to the data of the original. */
    DIR *folder = opendir(paths->data);
    for (const char *name; (name = raft_file_next(&folder)) != nullptr;) {
        struct stat info;
        if (!is_node_file(name) || fstatat(dirfd(folder), name, &info, AT_SYMLINK_NOFOLLOW) != 0) {
            continue;
        }

        if (S_ISLNK(info.st_mode)) {
            snprintf(message, message_bytes,
                     "%s/%.64s is a link to the original cluster's data; copy the directory again "
                     "with cp -rL, which follows links",
                     paths->data, name);
            closedir(folder);
            return RAFT_BUSY;
        }
        if (S_ISSOCK(info.st_mode)) {
            (void)unlinkat(dirfd(folder), name, 0); /* If this fails, the node removes it. */
        }
    }

    /* These files belong to the processes and clients of the original. Without `key`, the copy gets
     * one of its own. */
    for (size_t i = 0; i < sizeof stale / sizeof stale[0]; i++) {
        char path[PATH_MAX + 16];
        snprintf(path, sizeof path, "%s/%s", paths->data, stale[i]);
        (void)unlink(path); /* It may not be there. */
    }

    spec->stores = raft_spec_stores(spec); /* The logs keep the id of the original. */
    spec->cluster = raft_random_system();
    return RAFT_OK;
}

static bool copy_bytes(int from, int to)
{
    ssize_t got;
    do {
        got = sendfile(to, from, nullptr, CHUNK_BYTES);
    } while (got > 0);
    return got == 0 && fsync(to) == 0;
}

/* Replaces a file by a copy of it. Sets errno on failure. */
static bool replace_by_copy(const char *path)
{
    char temporary[PATH_MAX + 8];
    struct stat info;

    snprintf(temporary, sizeof temporary, "%s.new", path);
    (void)unlink(temporary); /* An interrupted attempt may have left it. */
    int from = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
    int to = open(temporary, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC | O_NOFOLLOW, 0600);

    /* The copy is on disk before it gets the name, so a crash leaves the old file or the whole new
     * one. */
    bool is_copied = from >= 0 && to >= 0 && fstat(from, &info) == 0 &&
                     fchown(to, info.st_uid, info.st_gid) == 0 &&
                     fchmod(to, info.st_mode & 0777) == 0 && copy_bytes(from, to) &&
                     rename(temporary, path) == 0;

    int saved_errno = errno;
    raft_file_close(&from);
    raft_file_close(&to);
    if (!is_copied) {
        (void)unlink(temporary); /* it may not be there */
    }
    errno = saved_errno;
    return is_copied;
}

enum raft_error raft_data_copy_hard_links(const struct raft_paths *paths, char *message,
                                          size_t message_bytes)
{
    char root[PATH_MAX + 2];

    snprintf(root, sizeof root, "%s/", paths->data); /* The slash follows a symbolic link. */
    char *roots[] = {root, nullptr};
    FTS *walk = fts_open(roots, FTS_PHYSICAL | FTS_NOCHDIR, nullptr);
    enum raft_error error = RAFT_OK;

    for (FTSENT *entry = walk != nullptr ? fts_read(walk) : nullptr;
         entry != nullptr && error == RAFT_OK; entry = fts_read(walk)) {
        if (entry->fts_info == FTS_D && entry->fts_level == 1 && !is_node_file(entry->fts_name)) {
            (void)fts_set(walk, entry, FTS_SKIP); /* raftctl did not make this folder. */
        }

        if (entry->fts_info == FTS_F && entry->fts_statp->st_nlink > 1 &&
            !replace_by_copy(entry->fts_path)) {
            error = raft_error_of_errno(errno);
            snprintf(message, message_bytes, "cannot copy %s, which is a hard link: %s",
                     entry->fts_path, strerror(errno));
        }
    }

    if (walk != nullptr) {
        fts_close(walk);
    }
    return error;
}
