/* SPDX-License-Identifier: MIT
 *
 * Reads lines and frames from the output of a turn (output.h).
 */
#include "virtual/output.h"

#include <stdlib.h>
#include <string.h>

#include "base/array.h"

enum { LOOPBACK_NETWORK = 127 };

void raft_output_begin_life(struct raft_output_reader *reader, uint64_t first_connection)
{
    reader->partial_lines[0].bytes = reader->partial_lines[1].bytes = 0;
    reader->next_connection = first_connection;
    raft_output_begin_turn(reader, (struct raft_span){nullptr, 0});
}

void raft_output_begin_turn(struct raft_output_reader *reader, struct raft_span bytes)
{
    reader->left = bytes;
    reader->write.bytes = 0;
    reader->is_damaged = false;
}

static void skip(struct raft_output_reader *reader, size_t bytes)
{
    reader->left.data = (const char *)reader->left.data + bytes;
    reader->left.bytes -= bytes;
}

/* Drops the rest of the output. Always returns false. */
static bool note_damage(struct raft_output_reader *reader)
{
    reader->is_damaged = true;
    reader->left.bytes = reader->write.bytes = 0;
    return false;
}

/* Moves to the next write if the present one is read. False: the output has ended or is damaged. */
static bool find_write(struct raft_output_reader *reader)
{
    struct raft_channel_write *write = &reader->write;
    if (write->bytes > 0 || reader->left.bytes == 0) {
        return write->bytes > 0;
    }
    if (reader->left.bytes < sizeof *write) {
        return note_damage(reader);
    }

    memcpy(write, reader->left.data, sizeof *write);
    skip(reader, sizeof *write);

    bool has_kind =
        write->kind == RAFT_CHANNEL_STDERR ||
        write->kind == (reader->next_connection != 0 ? RAFT_CHANNEL_FRAME : RAFT_CHANNEL_STDOUT);
    return (has_kind && write->bytes > 0 && write->bytes <= reader->left.bytes) ||
           note_damage(reader);
}

static bool is_host(uint32_t host)
{
    return host == RAFT_FRAME_IPV6 || host >> 24 == LOOPBACK_NETWORK;
}

static bool has_valid_addresses(const struct raft_frame *frame)
{
    const struct raft_frame_address *from = &frame->from;
    const struct raft_frame_address *to = &frame->to;
    if (from->port > UINT16_MAX || to->port > UINT16_MAX) {
        return false;
    }

    if (frame->kind == RAFT_FRAME_TCP_PORT || frame->kind == RAFT_FRAME_UDP_PORT) {
        return (is_host(from->host) || from->host <= RAFT_FRAME_ANY) && from->port != 0;
    }
    return is_host(from->host) && is_host(to->host) &&
           (from->host == RAFT_FRAME_IPV6) == (to->host == RAFT_FRAME_IPV6);
}

static bool is_well_formed(const struct raft_frame *frame)
{
    static const struct {
        bool is_tcp;
        bool has_window;
        uint32_t bytes_min;
        uint32_t bytes_max;
    } forms[] = {
        [RAFT_FRAME_OPEN] = {.is_tcp = true, .has_window = true},
        [RAFT_FRAME_ACCEPT] = {.is_tcp = true, .has_window = true},
        [RAFT_FRAME_DATA] = {.is_tcp = true, .bytes_min = 1, .bytes_max = RAFT_FRAME_BYTES},
        [RAFT_FRAME_WINDOW] = {.is_tcp = true, .has_window = true},
        [RAFT_FRAME_END] = {.is_tcp = true},
        [RAFT_FRAME_RESET] = {.is_tcp = true},
        [RAFT_FRAME_DATAGRAM] = {.bytes_max = RAFT_FRAME_BYTES},
        [RAFT_FRAME_UNREACHABLE] = {.is_tcp = false},
        [RAFT_FRAME_TCP_PORT] = {.is_tcp = false},
        [RAFT_FRAME_UDP_PORT] = {.is_tcp = false},
    };

    uint32_t kind = frame->kind;
    if (kind < RAFT_FRAME_OPEN || kind >= sizeof forms / sizeof *forms) {
        return false;
    }

    bool has_sizes =
        frame->bytes >= forms[kind].bytes_min && frame->bytes <= forms[kind].bytes_max &&
        frame->window <= RAFT_FRAME_WINDOW_MAX && (frame->window != 0) == forms[kind].has_window;
    bool may_be_opener = forms[kind].is_tcp && kind != RAFT_FRAME_ACCEPT;
    bool has_flags =
        (frame->is_of_opener == 1 ? may_be_opener
                                  : frame->is_of_opener == 0 && kind != RAFT_FRAME_OPEN) &&
        (frame->is_connected == 0 || (frame->is_connected == 1 && kind == RAFT_FRAME_DATAGRAM));

    return has_sizes && has_flags && (frame->connection != 0) == forms[kind].is_tcp &&
           has_valid_addresses(frame);
}

/* Decodes the present write, which must be one whole frame. */
static bool take_frame(struct raft_output_reader *reader, struct raft_span *data)
{
    struct raft_frame *frame = &reader->frame;
    if (reader->write.bytes < sizeof *frame) {
        return note_damage(reader);
    }

    memcpy(frame, reader->left.data, sizeof *frame);
    if (frame->bytes != reader->write.bytes - sizeof *frame || !is_well_formed(frame)) {
        return note_damage(reader);
    }
    if (frame->kind == RAFT_FRAME_OPEN && frame->connection != reader->next_connection++) {
        return note_damage(reader);
    }

    *data = (struct raft_span){(const char *)reader->left.data + sizeof *frame, frame->bytes};
    skip(reader, reader->write.bytes);
    reader->write.bytes = 0;
    return true;
}

/* Moves the collected line to *output. Always returns true. */
static bool give_line(struct raft_output_reader *reader, bool is_stderr,
                      struct raft_virtual_output *output)
{
    struct raft_virtual_partial_line *partial = &reader->partial_lines[is_stderr];
    *output = (struct raft_virtual_output){is_stderr, .line = {partial->text, partial->bytes}};
    partial->text[partial->bytes] = 0;
    partial->bytes = 0;
    return true;
}

/* Adds the present write to its line, up to a line end. Returns whether that line is complete. */
static bool collect_line(struct raft_output_reader *reader, bool is_stderr)
{
    struct raft_virtual_partial_line *partial = &reader->partial_lines[is_stderr];
    const char *from = reader->left.data;
    const char *line_end = memchr(from, '\n', reader->write.bytes);
    uint32_t bytes = line_end != nullptr ? (uint32_t)(line_end - from) : reader->write.bytes;
    uint32_t taken = line_end != nullptr ? bytes + 1 : bytes;

    partial->text =
        raft_array_reserve(partial->text, &partial->capacity, partial->bytes + bytes + 1, 1);
    memcpy(partial->text + partial->bytes, from, bytes);
    partial->bytes += bytes;
    skip(reader, taken);
    reader->write.bytes -= taken;

    /* A line without an end is cut, so that it cannot use up the memory. */
    return line_end != nullptr || partial->bytes >= RAFT_CHANNEL_INPUT;
}

bool raft_output_next(struct raft_output_reader *reader, struct raft_virtual_output *output)
{
    while (find_write(reader)) {
        if (reader->write.kind == RAFT_CHANNEL_FRAME) {
            *output = (struct raft_virtual_output){.frame = &reader->frame};
            return take_frame(reader, &output->line);
        }

        bool is_stderr = reader->write.kind == RAFT_CHANNEL_STDERR;
        if (collect_line(reader, is_stderr)) {
            return give_line(reader, is_stderr, output);
        }
    }
    return false;
}

bool raft_output_next_frame(struct raft_output_reader *reader)
{
    while (find_write(reader)) {
        if (reader->write.kind == RAFT_CHANNEL_FRAME) {
            return take_frame(reader, &reader->data);
        }

        skip(reader, reader->write.bytes);
        reader->write.bytes = 0;
    }
    return false;
}

bool raft_output_rest(struct raft_output_reader *reader, struct raft_virtual_output *output)
{
    return reader->partial_lines[1].bytes > 0 && give_line(reader, true, output);
}

void raft_output_finish(struct raft_output_reader *reader)
{
    free(reader->partial_lines[0].text);
    free(reader->partial_lines[1].text);
    *reader = (struct raft_output_reader){.is_damaged = false};
}
