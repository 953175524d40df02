/* SPDX-License-Identifier: MIT
 *
 * Lists, reads, creates, thins and deletes segments.
 */
#include "archive/segments.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/array.h"
#include "base/file.h"
#include "base/text.h"
#include "shm/run.h"

/* A segment may have all that the rings of 63 nodes held. No writer makes a larger one. */
enum { LOAD_BYTES_MAX = 32 << 20 };
enum { SEGMENTS_MAX = 2048 };

void raft_archive_path(const char *data, const struct raft_archive_segment *segment,
                       char path[PATH_MAX])
{
    raft_text_format(path, PATH_MAX, "%s/record/%06" PRIu64 "-%" PRIu64 "-%" PRIu64 ".%s", data,
                     segment->number, segment->run, segment->seq,
                     segment->is_thinned ? "thin" : "events");
}

static bool parse_name(const char *name, struct raft_archive_segment *segment)
{
    /* A name is "000012-RUN-SEQ.events", or ends in ".thin". */
    bool has_numbers = raft_text_digits(&name, &segment->number) && *name++ == '-' &&
                       raft_text_digits(&name, &segment->run) && *name++ == '-' &&
                       raft_text_digits(&name, &segment->seq);
    segment->is_thinned = has_numbers && strcmp(name, ".thin") == 0;
    return segment->is_thinned || (has_numbers && strcmp(name, ".events") == 0);
}

static int compare_segments(const void *left, const void *right)
{
    const struct raft_archive_segment *a = left;
    const struct raft_archive_segment *b = right;
    return (a->number > b->number) - (a->number < b->number);
}

void raft_archive_list(const char *data, uint64_t run, struct raft_archive_segments *segments)
{
    char path[PATH_MAX];
    struct raft_archive_segment segment;
    raft_text_format(path, sizeof path, "%s/record", data);
    DIR *folder = opendir(path);
    segments->count = 0;

    for (const char *name; (name = raft_file_next(&folder)) != nullptr;) {
        if (parse_name(name, &segment) && (run == 0 || segment.run == run)) {
            segments->list = raft_array_reserve(segments->list, &segments->room,
                                                segments->count + 1, sizeof segment);
            segments->list[segments->count++] = segment;
        }
    }

    if (segments->count > 0) {
        qsort(segments->list, segments->count, sizeof segment, compare_segments);
    }
}

uint64_t raft_archive_find_previous(const char *data, const struct raft_shm *running)
{
    struct raft_archive_segments all = {.list = nullptr};
    uint64_t run = 0;
    raft_archive_list(data, 0, &all);

    for (size_t i = 0; i < all.count; i++) {
        if (running == nullptr || all.list[i].run != raft_shm_run(running)) {
            run = all.list[i].run;
        }
    }

    free(all.list);
    return run;
}

void raft_archive_load(const char *data, const struct raft_archive_segment *segment,
                       struct raft_archive_buffer *buffer)
{
    char path[PATH_MAX];
    struct stat about;

    raft_archive_path(data, segment, path);
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    if (fd < 0) { /* It may have been thinned since it was listed. */
        struct raft_archive_segment thinned = *segment;
        thinned.is_thinned = true;
        raft_archive_path(data, &thinned, path);
        fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    }

    buffer->bytes = 0;
    if (fd >= 0 && fstat(fd, &about) == 0 && about.st_size > 0) {
        size_t bytes = about.st_size < LOAD_BYTES_MAX ? (size_t)about.st_size : LOAD_BYTES_MAX;
        buffer->data = raft_array_reserve(buffer->data, &buffer->room, bytes, 1);
        ssize_t got = read(fd, buffer->data, bytes);
        buffer->bytes = got > 0 ? (size_t)got : 0;
    }

    raft_file_close(&fd);
}

static size_t measure(const char *data, const struct raft_archive_segment *segment)
{
    char path[PATH_MAX];
    struct stat about;
    raft_archive_path(data, segment, path);
    return stat(path, &about) == 0 ? (size_t)about.st_size : 0;
}

/* Removes the routine events. The last frame stays, because it shows where the segment ends. A
 * damaged segment stays as it is: a clean copy would hide its gap. */
static void thin(const char *data, struct raft_archive_segment *segment)
{
    struct raft_archive_buffer whole = {.data = nullptr};
    struct raft_archive_buffer rest = {.data = nullptr};
    struct raft_archive_frame frame;
    char from[PATH_MAX];
    char to[PATH_MAX];
    bool is_damaged = false;

    raft_archive_load(data, segment, &whole);
    for (size_t offset = 0; raft_archive_take_frame(&whole, &offset, &frame, &is_damaged);) {
        if (frame.kind != RAFT_ARCHIVE_FRAME_ROUTINE || offset == whole.bytes) {
            raft_archive_put_frame(&rest, &frame);
        }
    }

    raft_archive_path(data, segment, from);
    segment->is_thinned = true;
    raft_archive_path(data, segment, to);
    segment->is_thinned = rename(from, to) == 0;
    if (segment->is_thinned && !is_damaged && rest.bytes > 0) {
        /* If this fails, the segment keeps its size, and an old one is deleted instead. */
        (void)raft_file_replace(to, (struct raft_span){rest.data, rest.bytes}, RAFT_FILE_SECRET);
    }

    free(whole.data);
    free(rest.data);
}

/* Thins the oldest segments, except the newest quarter of the limit. Then deletes the oldest. */
static void shrink(const char *data, struct raft_archive_segments *all, size_t bytes_max)
{
    char path[PATH_MAX];
    size_t total = 0;
    size_t old_count = 0;

    /* A segment is old if the newer ones fill more than a quarter of the limit. */
    for (size_t i = all->count; i > 0; i--) {
        if (total > bytes_max / 4) {
            old_count++;
        }
        total += measure(data, &all->list[i - 1]);
    }

    for (size_t i = 0; i < old_count && total > bytes_max; i++) {
        if (!all->list[i].is_thinned) {
            total -= measure(data, &all->list[i]);
            thin(data, &all->list[i]);
            total += measure(data, &all->list[i]);
        }
    }

    for (size_t i = 0; i < all->count && (total > bytes_max || all->count - i >= SEGMENTS_MAX);
         i++) {
        total -= measure(data, &all->list[i]);
        raft_archive_path(data, &all->list[i], path);
        (void)unlink(path); /* If it stays, the next segment tries again. */
    }
}

bool raft_archive_create(const char *data, struct raft_archive_segment *segment, size_t bytes_max)
{
    struct raft_archive_segments all = {.list = nullptr};
    char path[PATH_MAX];
    raft_text_format(path, sizeof path, "%s/record", data);
    if (mkdir(path, 0700) != 0 && errno != EEXIST) {
        return false;
    }

    raft_archive_list(data, 0, &all);
    shrink(data, &all, bytes_max);
    segment->number = all.count > 0 ? all.list[all.count - 1].number + 1 : 1;
    free(all.list);

    raft_archive_path(data, segment, path);
    int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    return fd >= 0 && close(fd) == 0;
}
