/* SPDX-License-Identifier: MIT */
/* Each cluster and each process has a few bytes, at an offset that is the hash of its name. */
#include "waiting/read_request.h"

#include <fcntl.h>
#include <poll.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/hash.h"

/* The bytes of a name. Each request has the byte of its own number. */
enum { BYTE_RUNNING = READ_REQUEST_TEST_END + 1, BYTE_WRITING, BYTES };

enum { POLL_MS = 20, SILENCE_MS = 2000 };

static off_t find_offset(const char *name)
{
    return (off_t)(raft_hash_bytes(RAFT_HASH_SEED, name, strlen(name)) >> 8) * BYTES;
}

static off_t find_offset_of_process(pid_t pid)
{
    char name[16];
    raft_text_format(name, sizeof name, "/%d", pid); /* No cluster has a slash in its name. */
    return find_offset(name);
}

/* A restore may replace the data directory itself, but its parent stays. */
static int open_folder(const struct raft_paths *paths)
{
    char path[PATH_MAX];
    raft_text_format(path, sizeof path, "%s", paths->data);

    char *slash = strrchr(path, '/');
    if (slash != nullptr) {
        slash[1] = '\0';
    }
    return open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
}

/* If the file system has no locks, chaos sees its cluster stop, and does not pass. */
static void set_lock(int folder, off_t byte, short type)
{
    struct flock lock = {.l_type = type, .l_whence = SEEK_SET, .l_start = byte, .l_len = 1};
    (void)fcntl(folder, F_OFD_SETLK, &lock);
}

static bool is_locked(int folder, off_t byte)
{
    struct flock lock = {.l_type = F_WRLCK, .l_whence = SEEK_SET, .l_start = byte, .l_len = 1};
    return fcntl(folder, F_OFD_GETLK, &lock) == 0 && lock.l_type != F_UNLCK;
}

void read_request_await(const struct call *call, enum read_request request)
{
    int folder = open_folder(&call->paths);
    if (folder < 0) {
        return;
    }

    off_t first = find_offset(call->paths.name);
    if (!is_locked(folder, first + BYTE_RUNNING)) {
        close(folder);
        return;
    }

    set_lock(folder, first + request, F_RDLCK);

    off_t awaited = first + (request == READ_REQUEST_RESTORE ? BYTE_WRITING : BYTE_RUNNING);
    uint64_t begin_ms = raft_clock_ms();
    bool has_said = false;
    while (is_locked(folder, awaited)) {
        uint64_t waited_ms = raft_clock_ms() - begin_ms;
        if (waited_ms >= READ_REQUEST_MS) {
            call_warn(call, "chaos is not responding, so its writes remain unchecked");
            return;
        }

        if (waited_ms >= SILENCE_MS && !has_said) {
            say(call, "waiting for chaos to read its writes back");
            has_said = true;
        }
        (void)poll(nullptr, 0, POLL_MS);
    }
}

int read_request_end_test(pid_t pid)
{
    static struct raft_paths paths; /* static because it is large */
    char message[256];
    if (raft_paths_for("default", &paths, message, sizeof message) != RAFT_OK) {
        return -1;
    }

    int folder = open_folder(&paths);
    set_lock(folder, find_offset_of_process(pid) + READ_REQUEST_TEST_END, F_RDLCK);
    return folder;
}

struct read_listener read_request_listen(const struct call *call)
{
    struct read_listener listener = {.folder = open_folder(&call->paths),
                                     .cluster = find_offset(call->paths.name),
                                     .process = find_offset_of_process(getpid())};
    listener.is_open = listener.folder >= 0;

    /* A requester looks for the second lock first. */
    set_lock(listener.folder, listener.cluster + BYTE_WRITING, F_RDLCK);
    set_lock(listener.folder, listener.cluster + BYTE_RUNNING, F_RDLCK);
    return listener;
}

void read_request_delay_restore(const struct read_listener *listener, bool is_delayed)
{
    if (listener->is_open) {
        set_lock(listener->folder, listener->cluster + BYTE_WRITING,
                 is_delayed ? F_RDLCK : F_UNLCK);
    }
}

enum read_request read_request_find(const struct read_listener *listener)
{
    if (!listener->is_open) {
        return READ_REQUEST_NONE;
    }

    if (is_locked(listener->folder, listener->process + READ_REQUEST_TEST_END)) {
        return READ_REQUEST_TEST_END;
    }
    if (is_locked(listener->folder, listener->cluster + READ_REQUEST_DOWN)) {
        return READ_REQUEST_DOWN;
    }
    if (is_locked(listener->folder, listener->cluster + READ_REQUEST_RESTORE)) {
        return READ_REQUEST_RESTORE;
    }
    return READ_REQUEST_NONE;
}
