/* SPDX-License-Identifier: MIT
 *
 * web: records the running cluster as lines of JSON for the browsers.
 */
#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "base/clock.h"
#include "page/web.h"

/* Sending an empty line detects closed connections. */
enum { BEAT_MS = 10000 };

/* The most that a browser's page can hold. The recording stops growing there. */
#define STREAM_BYTES_MAX ((size_t)64 << 20)

void web_stream_open(struct web_stream *stream, const struct call *call)
{
    *stream = (struct web_stream){.beat = raft_clock_ms()};
    raft_recording_table_begin(&stream->table, call->shm, call->view);
    stream->lines = raft_recording_stream_create(stream->table.recording, call->paths.name);
}

void web_stream_close(struct web_stream *stream)
{
    raft_recording_stream_free(&stream->lines);
    raft_recording_table_free(&stream->table);
    free(stream->data);
    free(stream->offsets);
}

static void add_line(struct web_stream *stream, const char *text)
{
    size_t bytes = strlen(text);
    stream->data = raft_array_reserve(stream->data, &stream->room, stream->bytes + bytes + 1, 1);
    memcpy(stream->data + stream->bytes, text, bytes);
    stream->data[stream->bytes + bytes] = '\n';
    if (bytes > 0) {
        stream->offsets = raft_array_reserve(stream->offsets, &stream->offsets_room,
                                             stream->offsets_count + 1, sizeof *stream->offsets);
        stream->offsets[stream->offsets_count++] = stream->bytes;
    }
    stream->bytes += bytes + 1;
    stream->beat = raft_clock_ms();
}

void web_stream_read(struct web_stream *stream, const struct call *call)
{
    raft_recording_table_read(&stream->table, call->view, false);
    struct raft_json *news = raft_recording_stream_read(stream->lines);
    for (size_t i = 0; i < raft_json_count(news) && stream->bytes < STREAM_BYTES_MAX; i++) {
        char *text = raft_json_text(raft_json_at(news, i));
        add_line(stream, text);
        free(text);
    }
    raft_json_free(&news);
    if (raft_clock_ms() > stream->beat + BEAT_MS) {
        add_line(stream, "");
    }
}

size_t web_stream_find(const struct web_stream *stream, uint64_t lines)
{
    return lines < stream->offsets_count ? stream->offsets[lines] : stream->bytes;
}
