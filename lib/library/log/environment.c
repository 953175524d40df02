/* SPDX-License-Identifier: MIT */
/* Opens LMDB environments, and shares each one within the process. An "environment" is an open
 * database file with its memory map. LMDB loses its locks if a process opens a file twice. The
 * "copy" is a compact copy of data.mdb that is about to replace it. */
#include "log/environment.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/disk.h"
#include "base/file.h"
#include "base/lock.h"
#include "base/stderr.h"
#include "log/directory.h"
#include "log/folder.h"

#define MAP_BYTES_DEFAULT (64ULL << 30)
#define MAP_BYTES_MIN     (16ULL << 20)
#define LMDB_MAGIC        0xBEEFC0DEU

enum { LOCK_FILE_BYTES = 8192 }; /* as LMDB makes it for its default number of readers */

static struct raft_environment *environments; /* all that are open */
static bool has_warned;                       /* of a network file system */
static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static thread_local volatile sig_atomic_t open_transactions; /* of this thread */

static void find_data_file(const struct raft_table_options *options, char path[PATH_MAX]);
static struct raft_environment *find_open(const char *directory);
static int open_largest(struct raft_environment *self, const struct raft_table_options *options);
static enum raft_error check_file(struct raft_environment *self);
static enum raft_error open_databases(struct raft_environment *self);
static void free_environment(struct raft_environment *self);

enum raft_error raft_environment_error(int code)
{
    switch (code) {
    case MDB_SUCCESS:
        return RAFT_OK;
    case MDB_NOTFOUND: /* only records that were written are read */
    case MDB_CORRUPTED:
    case MDB_PAGE_NOTFOUND:
    case MDB_INVALID:
    case MDB_KEYEXIST: /* only keys after the last one are appended */
    case MDB_CURSOR_FULL:
    case MDB_PAGE_FULL:
        return RAFT_CORRUPT;
    case MDB_MAP_FULL:
        return RAFT_FULL;
    case MDB_VERSION_MISMATCH:
        return RAFT_VERSION;
    case MDB_INCOMPATIBLE:
        return RAFT_FOREIGN;
    default: /* other codes of LMDB are negative, errno is positive */
        return code < 0 ? RAFT_IO : raft_error_of_errno(code);
    }
}

static void warn_once(const struct raft_table_options *options)
{
    char text[512];
    if (!has_warned && !options->read_only &&
        raft_disk_is_remote(options->directory, text, sizeof text)) {
        has_warned = true;
        raft_stderr_print("warning: %s\n", text);
    }
}

/* The header of the first page is followed by a magic number and the version of the format. LMDB
 * 1.0 has added 8 bytes to that header. */
static const struct {
    off_t offset;
    uint32_t format;
    const char *release;
} formats[] = {{sizeof(size_t) + 8, 1, "0.9"}, {2 * sizeof(size_t) + 8, 3, "1.0"}};

/* Returns whether the magic number is at this offset, and reads the version after it. */
static bool read_format(int fd, off_t offset, uint32_t *format)
{
    uint32_t words[2] = {0};
    bool is_read = pread(fd, words, sizeof words, offset) == (ssize_t)sizeof words;
    *format = words[1];
    return is_read && words[0] == LMDB_MAGIC;
}

/* Returns the release of LMDB that writes such a first page, or nullptr. */
static const char *name_release(int fd)
{
    for (size_t i = 0; i < sizeof formats / sizeof formats[0]; i++) {
        uint32_t format;
        if (read_format(fd, formats[i].offset, &format) && format == formats[i].format) {
            return formats[i].release;
        }
    }
    return nullptr;
}

bool raft_table_has_magic(int fd)
{
    for (size_t i = 0; i < sizeof formats / sizeof formats[0]; i++) {
        uint32_t format;
        if (read_format(fd, formats[i].offset, &format)) {
            return true;
        }
    }
    return false;
}

bool raft_table_is_of_other_lmdb(const struct raft_table_options *options, char *message,
                                 size_t message_bytes)
{
    char path[PATH_MAX];
    char own[32];
    int major;
    int minor;

    (void)mdb_version(&major, &minor, nullptr); /* It also returns them as text. */
    (void)snprintf(own, sizeof own, "%d.%d", major, minor);

    find_data_file(options, path);
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    const char *release = name_release(fd);
    raft_file_close(&fd);
    if (release == nullptr || strcmp(release, own) == 0) {
        return false;
    }

    (void)snprintf(
        message, message_bytes,
        "log: only LMDB %s reads this format, but this program uses LMDB %s. Build it with LMDB "
        "%s, or move the data with mdb_dump and mdb_load (raftctl help raftnode)%s%s",
        release, own, release, raft_directory_is_open_file(options->directory) ? "" : ": ",
        raft_directory_is_open_file(options->directory) ? "" : path);
    return true;
}

static enum raft_error make_environment(const struct raft_table_options *options,
                                        struct raft_environment **environment, char *message,
                                        size_t message_bytes)
{
    struct raft_environment *self = raft_calloc(1, sizeof *self);
    int failed = pthread_rwlock_init(&self->map_lock, nullptr);
    ASSERT(failed == 0);
    self->is_read_only = options->read_only;
    self->process = getpid();

    int code = open_largest(self, options);
    enum raft_error error = raft_environment_error(code);

    /* These two codes may mean that the file is whole, but another release of LMDB wrote it. */
    if ((code == MDB_INVALID || code == MDB_VERSION_MISMATCH) &&
        raft_table_is_of_other_lmdb(options, message, message_bytes)) {
        error = RAFT_VERSION;
    } else if (error != RAFT_OK) {
        snprintf(message, message_bytes, "log: cannot open %s%s: %s", options->directory,
                 code == ENOENT && options->read_only ? "/data.mdb" : "", mdb_strerror(code));
    } else {
        error = check_file(self);
        if (error == RAFT_OK) {
            raft_environment_count_use(1);
            error = open_databases(self);
            raft_environment_count_use(-1);
        }
        /* The caller reads the message only after an error. */
        snprintf(message, message_bytes, "log: cannot use %s/data.mdb: %s", options->directory,
                 raft_error_text(error));
    }

    if (error != RAFT_OK) {
        free_environment(self);
        return error;
    }

    warn_once(options);
    self->next = environments;
    environments = self;
    *environment = self;
    return RAFT_OK;
}

enum raft_error raft_environment_open(const struct raft_table_options *options,
                                      struct raft_environment **environment, char *message,
                                      size_t message_bytes)
{
    enum raft_error error = RAFT_OK;

    raft_lock(&mutex);
    *environment = options->is_copy ? nullptr : find_open(options->directory);
    if (*environment == nullptr) {
        error = make_environment(options, environment, message, message_bytes);
    } else if ((*environment)->is_read_only && !options->read_only) {
        snprintf(message, message_bytes,
                 "log: this process has opened %s for reading: close that log first",
                 options->directory);
        *environment = nullptr;
        error = RAFT_BUSY;
    }

    if (*environment != nullptr) {
        (*environment)->users++;
    }

    raft_unlock(&mutex);
    return error;
}

void raft_environment_close(struct raft_environment **environment)
{
    struct raft_environment *old = *environment;
    *environment = nullptr;
    if (old == nullptr) {
        return;
    }

    raft_lock(&mutex);
    if (--old->users == 0) {
        struct raft_environment **link = &environments;
        while (*link != old) {
            link = &(*link)->next;
        }
        *link = old->next;
        free_environment(old);
    }
    raft_unlock(&mutex);
}

bool raft_table_is_of_other_program(const struct raft_table_options *options)
{
    struct raft_environment *environment = nullptr;
    bool is_other = raft_environment_open(options, &environment, nullptr, 0) == RAFT_OK &&
                    !environment->has_databases;
    raft_environment_close(&environment);
    return is_other;
}

void raft_environment_count_use(int change)
{
    open_transactions += change;
}

bool raft_table_is_in_use(void)
{
    return open_transactions > 0;
}

void raft_environment_enter(struct raft_environment *environment)
{
    int failed = pthread_rwlock_rdlock(&environment->map_lock);
    ASSERT(failed == 0);
}

void raft_environment_leave(struct raft_environment *environment)
{
    int failed = pthread_rwlock_unlock(&environment->map_lock);
    ASSERT(failed == 0);
}

enum raft_error raft_environment_bound(struct raft_environment *environment, uint64_t bytes)
{
    uint64_t wanted = bytes != 0 ? bytes - bytes % environment->page_bytes : environment->map_bytes;

    int failed = pthread_rwlock_wrlock(&environment->map_lock);
    ASSERT(failed == 0);
    int code = mdb_env_set_mapsize(environment->env, wanted);
    raft_environment_leave(environment);
    return code == 0 ? RAFT_OK : RAFT_IO;
}

static void take_file(struct raft_environment *to, const struct raft_environment *from)
{
    to->env = from->env;
    to->numbered = from->numbered;
    to->named = from->named;
    to->file_fd = from->file_fd;
    to->device = from->device;
    to->inode = from->inode;
}

/* LMDB's lock file has the number of the newest transaction, so each data file needs its own. A
 * reader in another process opens the data file first. So with this order of the renames, it never
 * gets the new data with the old lock, which the writer does not look at. */
enum raft_error raft_environment_replace(struct raft_environment *environment,
                                         struct raft_environment *copy, int directory_fd,
                                         struct raft_folder *folder)
{
    struct raft_environment former;
    raft_lock(&mutex);

    /* The file is not replaced while another table uses it. */
    if (environment->users > 1 ||
        renameat(directory_fd, RAFT_TABLE_COPY_LOCK, directory_fd, "lock.mdb") != 0) {
        raft_unlock(&mutex);
        return RAFT_BUSY;
    }

    bool is_renamed = raft_folder_replace_data(folder, directory_fd, RAFT_TABLE_COPY);
    if (is_renamed) {
        int failed = pthread_rwlock_wrlock(&environment->map_lock);
        ASSERT(failed == 0);

        /* The two structs exchange their files, so closing `copy` closes the old file. */
        take_file(&former, environment);
        take_file(environment, copy);
        take_file(copy, &former);
        raft_environment_leave(environment);
    }

    raft_unlock(&mutex);

    /* The renames are durable only after the directory is synced. */
    return is_renamed && fsync(directory_fd) == 0 ? RAFT_OK : RAFT_IO;
}

static void find_data_file(const struct raft_table_options *options, char path[PATH_MAX])
{
    const char *name = options->is_copy ? "/" RAFT_TABLE_COPY : "/data.mdb";
    (void)snprintf(path, PATH_MAX, "%s%s", options->directory,
                   raft_directory_is_open_file(options->directory) ? "" : name);
}

/* Returns the environment whose data file is in this directory, or nullptr. */
static struct raft_environment *find_open(const char *directory)
{
    char path[PATH_MAX];
    struct stat file;
    int length = snprintf(path, sizeof path, "%s/data.mdb", directory);
    if (length < 0 || (size_t)length >= sizeof path || stat(path, &file) != 0) {
        return nullptr;
    }

    struct raft_environment *found = environments;
    while (found != nullptr && (found->device != file.st_dev || found->inode != file.st_ino ||
                                found->process != getpid())) { /* A forked child needs its own. */
        found = found->next;
    }
    return found;
}

/* Allocates the lock file's blocks: LMDB maps it without them, so a full disk would raise SIGBUS.
 * Returns ENOSPC, EDQUOT, the error of a sync, or 0; LMDB reports other errors itself. */
static int reserve_lock_file(const struct raft_table_options *options)
{
    char path[PATH_MAX];
    struct stat file;
    (void)snprintf(path, sizeof path, "%s/%s", options->directory,
                   options->is_copy ? RAFT_TABLE_COPY_LOCK : "lock.mdb");
    if (stat(path, &file) == 0 && file.st_blocks > 0) {
        return 0;
    }

    int fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    if (fd >= 0) {
        raft_disk_overwrite_in_place(fd);
    }

    int code = 0;
    if (fd < 0 || fallocate(fd, 0, 0, LOCK_FILE_BYTES) != 0) {
        code = errno == ENOSPC || errno == EDQUOT ? errno : 0;
    } else if (fsync(fd) != 0) { /* After a power cut, the disk may have no blocks left for it. */
        code = errno;
    }

    raft_file_close(&fd);
    return code;
}

/* Returns 0 or a code of LMDB; after an error there is no environment. */
static int open_env(struct raft_environment *self, const struct raft_table_options *options,
                    size_t map_bytes)
{
    unsigned flags = MDB_NOTLS | (options->read_only ? MDB_RDONLY : 0U);
    bool is_file = raft_directory_is_open_file(options->directory);
    char path[PATH_MAX];
    struct stat file;

    find_data_file(options, path);
    if (is_file) {
        flags |= MDB_NOSUBDIR | MDB_NOLOCK;
    } else if (options->is_copy) {
        flags |= MDB_NOSUBDIR;
    }

    bool is_new = stat(path, &file) == 0 ? file.st_size == 0 : errno == ENOENT;

    /* An open file is used without a lock file. A reader of a missing store must create none. */
    int code = is_file || (is_new && options->read_only) ? 0 : reserve_lock_file(options);
    if (code == 0) {
        code = mdb_env_create(&self->env);
    }
    if (code != 0) {
        return code;
    }

    code = mdb_env_set_maxdbs(self->env, 2); /* "named" and "numbered" */
    if (code == 0) {
        code = mdb_env_set_mapsize(self->env, map_bytes);
    }
    if (code == 0) {
        code = mdb_env_open(self->env, options->is_copy ? path : options->directory, flags, 0600);
    }

    if (code != 0) {
        mdb_env_close(self->env);
        self->env = nullptr;
    }

    if (code != 0 && is_new && !options->read_only) {
        (void)!truncate(path, 0); /* The next start would see a partial file as damaged. */
    }

    return code;
}

/* Opens with the configured map size, or with one that the address space (RLIMIT_AS) allows. */
static int open_largest(struct raft_environment *self, const struct raft_table_options *options)
{
    struct rlimit limit;
    size_t map_bytes = options->map_bytes != 0 ? options->map_bytes : (size_t)MAP_BYTES_DEFAULT;
    bool is_limited = options->map_bytes == 0 && getrlimit(RLIMIT_AS, &limit) == 0 &&
                      limit.rlim_cur != RLIM_INFINITY;

    /* The default map takes at most a quarter of a limited address space. */
    while (is_limited && map_bytes > limit.rlim_cur / 4 && map_bytes > MAP_BYTES_MIN) {
        map_bytes /= 2;
    }

    int code = open_env(self, options, map_bytes);
    bool may_shrink = options->map_bytes == 0;

    /* A map that exceeds the address space fails with ENOMEM or EINVAL. */
    while ((code == ENOMEM || code == EINVAL) && may_shrink && map_bytes > MAP_BYTES_MIN) {
        map_bytes /= 4;
        code = open_env(self, options, map_bytes);
    }
    return code;
}

/* Reads the file's properties. Rejects a truncated file, because reading it would raise SIGBUS. */
static enum raft_error check_file(struct raft_environment *self)
{
    MDB_envinfo info;
    MDB_stat stat;
    struct stat file;
    if (mdb_env_get_fd(self->env, &self->file_fd) != 0 || mdb_env_info(self->env, &info) != 0 ||
        mdb_env_stat(self->env, &stat) != 0 || fstat(self->file_fd, &file) != 0 ||
        fcntl(self->file_fd, F_SETFD, FD_CLOEXEC) != 0) {
        return RAFT_IO;
    }

    self->page_bytes = stat.ms_psize;
    self->map_bytes = info.me_mapsize;
    self->device = file.st_dev;
    self->inode = file.st_ino;

    uint64_t used = (info.me_last_pgno + 1) * stat.ms_psize;
    return used > (uint64_t)file.st_size ? RAFT_CORRUPT : RAFT_OK;
}

/* Opens the two databases. A new file has none yet, which is no error. */
static enum raft_error open_databases(struct raft_environment *self)
{
    MDB_txn *txn;
    int code = mdb_txn_begin(self->env, nullptr, MDB_RDONLY, &txn);
    if (code != 0) {
        return raft_environment_error(code);
    }

    code = mdb_dbi_open(txn, "named", 0, &self->named);
    if (code == 0) {
        code = mdb_dbi_open(txn, "numbered", MDB_INTEGERKEY, &self->numbered);
    }
    self->has_databases = code == 0;

    if (code == 0) {
        return raft_environment_error(mdb_txn_commit(txn)); /* keeps the handles open */
    }

    mdb_txn_abort(txn);
    return code == MDB_NOTFOUND ? RAFT_OK : raft_environment_error(code);
}

static void free_environment(struct raft_environment *self)
{
    if (self->env != nullptr) {
        mdb_env_close(self->env);
    }

    int failed = pthread_rwlock_destroy(&self->map_lock);
    ASSERT(failed == 0);
    free(self);
}
