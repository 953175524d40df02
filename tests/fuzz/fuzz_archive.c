/* SPDX-License-Identifier: MIT
 *
 * Reads the input as the record of a run: as it is, and with mended checksums, so that its payloads
 * are decoded too. The reader must end, seqs must rise, and each item must be safe to use.
 */
#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

#include "archive/segments.h"
#include "base/assert.h"
#include "serializer/cursor.h"
#include "shm/event_text.h"
#include "timeline/timeline.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t bytes);

static void read_run(const char *folder)
{
    const struct raft_archive_source source = {.data = folder, .run = 1};
    struct raft_archive *archive = raft_archive_open(&source);
    struct raft_timeline timeline = {.reading.is_complete = true};
    struct raft_archive_item item;
    char text[RAFT_SHM_SENTENCE];
    uint64_t seq = 0;
    while (raft_archive_next(archive, &item)) {
        raft_timeline_item(&timeline, &item);
        if (item.kind == RAFT_ARCHIVE_EVENT) {
            ASSERT(item.event.seq > seq);
            seq = item.event.seq;
            raft_shm_event_text(&item.event, text, sizeof text);
        } else if (item.kind == RAFT_ARCHIVE_GAP) {
            ASSERT(item.gap.first > seq && item.gap.first <= item.gap.last);
            raft_archive_gap_text(&item.gap, text);
        }
    }
    raft_timeline_free(&timeline);
    raft_archive_close(&archive);
    free(raft_archive_read_end(&source));
}

static void read_as_segment(const uint8_t *data, size_t bytes)
{
    char folder[] = "/tmp/fuzz_archive.XXXXXX";
    char path[PATH_MAX];
    struct raft_archive_segment segment = {.run = 1};
    ASSERT(mkdtemp(folder) != nullptr && raft_archive_create(folder, &segment, SIZE_MAX));
    raft_archive_path(folder, &segment, path);
    int fd = open(path, O_WRONLY | O_CLOEXEC);
    ASSERT((bytes == 0 || write(fd, data, bytes) == (ssize_t)bytes) && close(fd) == 0);
    read_run(folder);
    ASSERT(unlink(path) == 0);
    (void)snprintf(path, sizeof path, "%s/record", folder);
    ASSERT(rmdir(path) == 0 && rmdir(folder) == 0);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t bytes)
{
    struct raft_archive_buffer mended = {.data = nullptr};
    struct raft_reader reader;
    raft_reader_init(&reader, (struct raft_span){data, bytes});
    while (!reader.bad && reader.left > 0) {
        struct raft_archive_frame frame;
        (void)raft_reader_take(&reader, 1); /* the head of the array */
        frame.kind = (uint32_t)raft_cursor_uint(&reader, UINT32_MAX);
        frame.seq = raft_cursor_uint(&reader, UINT64_MAX);
        frame.real = raft_cursor_uint(&reader, UINT64_MAX);
        raft_cursor_skip(&reader, 1);
        frame.payload = raft_cursor_bytes(&reader, UINT32_MAX);
        if (frame.payload.bytes > 0) {
            raft_archive_put_frame(&mended, &frame);
        }
    }
    read_as_segment(data, bytes);
    read_as_segment(mended.data, mended.bytes);
    free(mended.data);
    return 0;
}
