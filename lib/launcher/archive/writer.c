/* SPDX-License-Identifier: MIT
 *
 * Collects new frames in a buffer, and appends them to the newest segment with one write.
 */
#include "archive/writer.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "archive/segments.h"
#include "archive/tail.h"
#include "base/assert.h"
#include "base/file.h"
#include "base/text.h"
#include "raft/effect.h"
#include "shm/event_fields.h"
#include "shm/run.h"

enum { SEGMENTS = 64 };         /* full ones within the limit */
enum { SPARE_BYTES = 4 << 20 }; /* The last free bytes of the disk are left to the nodes. */
enum { PRE_VOTES_KEPT = 8 };    /* rounds of one node in a row that are never thinned out */

struct raft_archive_writer {
    const char *data;
    const struct raft_shm *shm;
    size_t bytes_max;
    bool is_open; /* the next three fields agree with the disk */
    struct raft_archive_segment segment;
    size_t segment_bytes;
    struct raft_archive_position position;
    bool needs_state;
    raft_id steady[RAFT_NODES_MAX]; /* by id modulo its size: the node's last event was routine */
    uint32_t pre_votes[RAFT_NODES_MAX]; /* likewise: its rounds since anything else has happened */
    bool is_repeating;                  /* one of these counts is above PRE_VOTES_KEPT */
    struct raft_archive_buffer buffer;
};

struct raft_archive_writer *raft_archive_writer_create(const char *data, const struct raft_shm *shm,
                                                       size_t bytes_max)
{
    struct raft_archive_writer *writer = raft_malloc(sizeof *writer);
    *writer = (struct raft_archive_writer){.data = data, .shm = shm, .bytes_max = bytes_max};
    return writer;
}

void raft_archive_writer_destroy(struct raft_archive_writer **writer)
{
    free((*writer)->buffer.data);
    free(*writer);
    *writer = nullptr;
}

static void add_frame(struct raft_archive_writer *writer, enum raft_archive_frame_kind kind,
                      uint64_t real, const void *object)
{
    const struct raft_archive_frame frame = {
        .kind = kind, .seq = writer->position.seq, .real = real - raft_shm_wall_shift(writer->shm)};
    raft_archive_encode(&writer->buffer, frame, object);
}

static void add_head(struct raft_archive_writer *writer)
{
    add_frame(writer, RAFT_ARCHIVE_FRAME_HEAD, raft_shm_wall(writer->shm),
              &(struct raft_archive_head){RAFT_ARCHIVE_VERSION});
}

static bool begin_segment(struct raft_archive_writer *writer)
{
    writer->segment = (struct raft_archive_segment){.run = raft_shm_run(writer->shm),
                                                    .seq = writer->position.seq};
    writer->segment_bytes = 0;
    writer->needs_state = true;

    add_head(writer);
    return raft_archive_create(writer->data, &writer->segment,
                               writer->bytes_max - writer->bytes_max / SEGMENTS);
}

/* Finds out how far the newest segment goes. */
static void read_position(struct raft_archive_writer *writer)
{
    struct raft_archive_position *position = &writer->position;
    struct raft_archive_buffer stored = {.data = nullptr};
    struct raft_archive_frame frame;
    bool is_damaged = false; /* Readers skip such bytes, so they can stay. */

    position->seq = writer->segment.seq;
    raft_archive_load(writer->data, &writer->segment, &stored);
    for (size_t offset = 0; raft_archive_take_frame(&stored, &offset, &frame, &is_damaged);) {
        position->seq = frame.seq;
        if (frame.kind == RAFT_ARCHIVE_FRAME_COMMIT &&
            raft_archive_decode(&frame, &position->commit)) {
            position->commit_real = frame.real + raft_shm_wall_shift(writer->shm);
        }
    }

    writer->segment_bytes = stored.bytes;
    free(stored.data);
}

/* Continues the newest segment of the run, or begins its first one. */
static bool resume(struct raft_archive_writer *writer)
{
    struct raft_archive_segments segments = {.list = nullptr};
    raft_archive_list(writer->data, raft_shm_run(writer->shm), &segments);

    writer->position = (struct raft_archive_position){.seq = 0};
    writer->buffer.bytes = 0;
    writer->needs_state = true;
    memset(writer->steady, 0, sizeof writer->steady);

    if (segments.count > 0) {
        writer->segment = segments.list[segments.count - 1];
        read_position(writer);
        add_head(writer);
    }

    free(segments.list);
    return segments.count > 0 || begin_segment(writer);
}

/* Returns whether the event belongs to a round of pre-votes, which changes no role and no term. */
static bool is_of_pre_vote(const struct raft_shm_event *event)
{
    if (event->type == RAFT_SHM_EVENT_SUBSTATE) {
        return event->substate.state == RAFT_SUBSTATE_STARTING_ELECTION ||
               event->substate.state == RAFT_SUBSTATE_PRE_VOTE;
    }
    if (event->type != RAFT_SHM_EVENT_TRACE) {
        return false;
    }

    uint64_t code = event->trace.code;
    bool is_answer = code == RAFT_TRACE_VOTE_GRANTED || code == RAFT_TRACE_VOTE_REFUSED ||
                     code == RAFT_TRACE_VOTE_RECEIVED || code == RAFT_TRACE_VOTE_DENIED;
    return code == RAFT_TRACE_TIMEOUT || code == RAFT_TRACE_PRE_VOTE_STARTED ||
           (is_answer && event->trace.is_pre != 0);
}

/* Nodes without a majority repeat the same round for ever, which would push all else out of the
 * record. Returns whether the event is a part of such a repetition. */
static bool repeats_pre_vote(struct raft_archive_writer *writer, const struct raft_shm_event *event)
{
    /* Clients may go on writing to a majority while other nodes are cut off. */
    if (event->type == RAFT_SHM_EVENT_SUBSTATE && raft_shm_is_routine(event->substate.state)) {
        return false;
    }

    if (!is_of_pre_vote(event) || event->seq <= writer->position.gap_last) {
        memset(writer->pre_votes, 0, sizeof writer->pre_votes);
        writer->is_repeating = false;
        return false;
    }

    if (event->type == RAFT_SHM_EVENT_TRACE && event->trace.code == RAFT_TRACE_TIMEOUT) {
        writer->is_repeating |= ++writer->pre_votes[event->node % RAFT_NODES_MAX] > PRE_VOTES_KEPT;
    }
    return writer->is_repeating;
}

/* A routine substate shows nothing new if the node's event before it was one too. */
static void add_event(struct raft_archive_writer *writer, struct raft_shm_event *event)
{
    if (repeats_pre_vote(writer, event)) {
        add_frame(writer, RAFT_ARCHIVE_FRAME_ROUTINE, event->real, event);
        return;
    }

    raft_id *steady = &writer->steady[event->node % RAFT_NODES_MAX];
    bool is_routine = event->type == RAFT_SHM_EVENT_SUBSTATE &&
                      raft_shm_is_routine(event->substate.state) &&
                      event->seq > writer->position.gap_last;
    bool is_repeated = is_routine && *steady == event->node;
    *steady = is_routine ? event->node : 0;

    if (is_routine) {
        event->text[0] = '\0'; /* raft_shm_event_text() makes it from the numbers. */
    }

    add_frame(writer, is_repeated ? RAFT_ARCHIVE_FRAME_ROUTINE : RAFT_ARCHIVE_FRAME_EVENT,
              event->real, event);

    /* The whole state is stored after each election. */
    writer->needs_state |= event->type == RAFT_SHM_EVENT_ROLE && event->role.to == RAFT_ROLE_LEADER;
}

/* Returns false if events keep coming: the supervisor has other work too. */
static bool add_new_events(struct raft_archive_writer *writer)
{
    struct raft_archive_item item;
    for (uint32_t i = 0; i < 2 * RAFT_SHM_RINGS * RAFT_SHM_RING_EVENTS; i++) {
        if (!raft_archive_tail_event(writer->shm, &writer->position, &item)) {
            return true;
        }

        if (item.kind == RAFT_ARCHIVE_EVENT) {
            add_event(writer, &item.event);
        } else {
            add_frame(writer, RAFT_ARCHIVE_FRAME_GAP, item.real, &item.gap);
            writer->needs_state = true;
        }
    }
    return false;
}

static void add_state(struct raft_archive_writer *writer)
{
    struct raft_archive_state *state = raft_malloc(sizeof *state);
    uint64_t real = raft_shm_wall(writer->shm);
    raft_archive_state_read(writer->shm, state);
    add_frame(writer, RAFT_ARCHIVE_FRAME_STATE, real, state);
    writer->needs_state = false;
    free(state);
}

static void add_end(struct raft_archive_writer *writer)
{
    struct raft_archive_check *results = raft_calloc(RAFT_LIVE_COUNT, sizeof *results);
    struct raft_view_checks checks;
    raft_view_checks_init(&checks);
    raft_view_checks_read(&checks, writer->shm);

    for (enum raft_live_check i = 0; i < RAFT_LIVE_COUNT; i++) {
        raft_live_result(checks.live, i, &results[i].result);
        if (checks.verdicts[i].text != nullptr) {
            char *verdict = raft_note_verdict_text(&checks.verdicts[i]);
            raft_text_format(results[i].verdict, sizeof results[i].verdict, "%s", verdict);
            free(verdict);
        }
    }

    add_frame(writer, RAFT_ARCHIVE_FRAME_END, raft_shm_wall(writer->shm), results);
    raft_view_checks_finish(&checks);
    free(results);
}

static bool can_append(const struct raft_archive_writer *writer, int fd)
{
    struct stat about;
    struct statvfs disk;
    if (fstat(fd, &about) != 0 || (size_t)about.st_size != writer->segment_bytes) {
        errno = ESTALE; /* Another program has changed the file. */
        return false;
    }

    bool has_size = fstatvfs(fd, &disk) == 0 && disk.f_blocks > 0;
    errno = ENOSPC; /* also the reason of a short write */
    return !has_size || disk.f_bavail * disk.f_frsize >= SPARE_BYTES + writer->buffer.bytes;
}

/* Opens the file for each write, and so notices if it was deleted or replaced. */
static bool append_buffer(struct raft_archive_writer *writer)
{
    char path[PATH_MAX];
    size_t bytes = writer->buffer.bytes;
    if (bytes == 0) {
        return true;
    }

    raft_archive_path(writer->data, &writer->segment, path);
    int fd = open(path, O_WRONLY | O_APPEND | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
    bool is_written = fd >= 0 && can_append(writer, fd) &&
                      write(fd, writer->buffer.data, bytes) == (ssize_t)bytes;
    raft_file_close(&fd);

    writer->segment_bytes += bytes;
    writer->buffer.bytes = 0;
    return is_written;
}

static bool write_new(struct raft_archive_writer *writer, bool is_last)
{
    struct raft_archive_item item;

    /* A segment is full at 1/SEGMENTS of the limit. */
    if (writer->segment_bytes >= writer->bytes_max / SEGMENTS) {
        (void)add_new_events(writer); /* Those that are left go to the next segment. */
        if (!append_buffer(writer) || !begin_segment(writer)) {
            return false;
        }
    }

    /* The state must follow all events that it reflects, so it waits while events are left. */
    if (add_new_events(writer) && (writer->needs_state || is_last)) {
        add_state(writer);
    }

    while (raft_archive_tail_commit(writer->shm, &writer->position, is_last, &item)) {
        add_frame(writer, RAFT_ARCHIVE_FRAME_COMMIT, item.real, &item.commit);
    }

    if (is_last) {
        add_end(writer);
    }

    return append_buffer(writer);
}

bool raft_archive_write(struct raft_archive_writer *writer, bool is_last)
{
    /* After a failure the file may differ from what the writer believes. The next call reads it
     * again. */
    writer->is_open = (writer->is_open || resume(writer)) && write_new(writer, is_last);
    return writer->is_open;
}
