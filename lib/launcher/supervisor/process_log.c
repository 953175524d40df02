/* SPDX-License-Identifier: MIT
 *
 * Replaces stderr with a stream whose output goes to write_lines(). That function limits the rate
 * of each kind of line, and rotates the file when it is full. Lines are of one kind if they differ
 * only in their digits.
 */
#include "supervisor/process_log.h"

#include <fcntl.h>
#include <limits.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/hash.h"

enum {
    KINDS_MAX = 64,     /* of lines that are remembered; a new one may replace another */
    BURST = 20,         /* lines of a kind that are written at once */
    INTERVAL_MS = 30000 /* between two lines after that */
};

struct kind {
    uint64_t hash;        /* 0 = free */
    uint64_t refilled_ms; /* when a full burst is allowed again; each line adds INTERVAL_MS */
    uint32_t omitted;     /* since the last line that was written */
};

/* Guarded by the lock of the stream. */
static struct {
    char path[PATH_MAX];
    char former[PATH_MAX + sizeof RAFT_PROCESS_LOG_FORMER]; /* a full file is renamed to this */
    uint64_t bytes;                                         /* of the file */
    struct kind kinds[KINDS_MAX];
} process_log;

static ssize_t write_lines(void *cookie, const char *text, size_t bytes);

void raft_process_log_start(void)
{
    struct stat about;
    ssize_t bytes = readlink("/proc/self/fd/2", process_log.path, sizeof process_log.path - 1);
    if (bytes <= 0 || fstat(STDERR_FILENO, &about) != 0 || !S_ISREG(about.st_mode)) {
        return;
    }

    process_log.path[bytes] = 0;
    process_log.bytes = (uint64_t)about.st_size;
    snprintf(process_log.former, sizeof process_log.former, "%s" RAFT_PROCESS_LOG_FORMER,
             process_log.path);

    FILE *stream = fopencookie(nullptr, "w", (cookie_io_functions_t){.write = write_lines});
    if (stream != nullptr && setvbuf(stream, nullptr, _IOLBF, BUFSIZ) == 0) {
        stderr = stream; /* glibc allows this assignment. */
    }
}

/* Hashes a line without its digits, because time, term and index differ. */
static uint64_t hash_kind(const char *line, size_t bytes)
{
    uint64_t hash = RAFT_HASH_SEED;
    for (size_t i = 0; i < bytes; i++) {
        if (line[i] < '0' || line[i] > '9') {
            hash = raft_hash_bytes(hash, &line[i], 1);
        }
    }
    return hash | 1; /* never 0 */
}

/* Limits the rate of each kind of line. If this one may be written, *omitted is the number of lines
 * that were left out before it. */
static bool must_omit(const char *line, size_t bytes, uint32_t *omitted)
{
    uint64_t hash = hash_kind(line, bytes);
    struct kind *kind = &process_log.kinds[hash / 2 % KINDS_MAX]; /* Bit 0 is always set. */
    uint64_t now = raft_clock_ms();
    if (kind->hash != hash) {
        *kind = (struct kind){.hash = hash};
    }

    /* A leaky bucket: each written line adds INTERVAL_MS, and it holds BURST lines. */
    kind->refilled_ms = MAX(kind->refilled_ms, now);
    if (kind->refilled_ms - now > (uint64_t)(BURST - 1) * INTERVAL_MS) {
        kind->omitted++;
        return true;
    }

    kind->refilled_ms += INTERVAL_MS;
    *omitted = kind->omitted;
    kind->omitted = 0;
    return false;
}

/* Begins a new file. If that fails, the next line tries again. */
static void rotate(void)
{
    (void)rename(process_log.path, process_log.former); /* The file may have been removed. */
    int fd = open(process_log.path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC | O_NOFOLLOW, 0600);
    if (fd < 0) {
        return;
    }

    if (dup2(fd, STDERR_FILENO) >= 0 && dup2(fd, STDOUT_FILENO) >= 0) {
        process_log.bytes = 0;
    }
    close(fd);
}

/* Makes one system call, so that no other writer gets between the text and its end. */
static void write_text(const char *text, size_t bytes, const char *end)
{
    const struct iovec parts[] = {{(void *)text, bytes}, {(void *)end, strlen(end)}};
    ssize_t written = writev(STDERR_FILENO, parts, 2);
    if (written > 0) {
        process_log.bytes += (uint64_t)written; /* A full disk loses the line. */
    }
}

void raft_process_log_write(const char *text, size_t bytes)
{
    flockfile(stderr);
    if (process_log.path[0] != 0 && process_log.bytes >= RAFT_PROCESS_LOG_BYTES) {
        rotate();
    }
    write_text(text, bytes, "");
    funlockfile(stderr);
}

static ssize_t write_lines(void *, const char *text, size_t bytes)
{
    const char *end = text + bytes;
    for (const char *line = text; line < end;) {
        const char *newline = memchr(line, '\n', (size_t)(end - line));
        size_t length = (size_t)((newline != nullptr ? newline : end) - line);
        uint32_t omitted = 0;

        if (process_log.bytes >= RAFT_PROCESS_LOG_BYTES) {
            rotate();
        }

        if (newline == nullptr) { /* An incomplete line is never omitted. */
            write_text(line, length, "");
        } else if (!must_omit(line, length, &omitted)) {
            char more[64] = "\n";
            if (omitted > 0) {
                snprintf(more, sizeof more, " (%u more such lines were left out)\n", omitted);
            }
            write_text(line, length, more);
        }

        line += length + (newline != nullptr ? 1 : 0);
    }
    return (ssize_t)bytes;
}
