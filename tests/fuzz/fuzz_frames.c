/* SPDX-License-Identifier: MIT
 *
 * Reads the output of a server in virtual time, which the program can overwrite. Each frame must
 * lie within the input and keep the promises of virtual/frame.h, no connection may be opened twice,
 * and looking ahead must find the same frames and the same damage as reading does.
 */
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include "base/assert.h"
#include "virtual/output.h"
#include "virtual/ports.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t bytes);

static void check_frame(const struct raft_frame *frame, uint64_t *next_connection)
{
    bool has_data = frame->kind == RAFT_FRAME_DATA || frame->kind == RAFT_FRAME_DATAGRAM;
    ASSERT(frame->kind >= RAFT_FRAME_OPEN && frame->kind <= RAFT_FRAME_UDP_PORT);
    ASSERT(frame->bytes <= (has_data ? RAFT_FRAME_BYTES : 0));
    ASSERT(frame->kind != RAFT_FRAME_DATA || frame->bytes > 0);
    ASSERT((frame->connection != 0) == (frame->kind <= RAFT_FRAME_RESET));
    ASSERT(frame->is_of_opener <= 1 && frame->is_connected <= 1);
    ASSERT(frame->from.port <= UINT16_MAX && frame->to.port <= UINT16_MAX);

    if (frame->kind == RAFT_FRAME_OPEN) {
        ASSERT(frame->is_of_opener && frame->connection == *next_connection);
        ++*next_connection;
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t bytes)
{
    static struct raft_virtual_ports ports;
    uint64_t next_connection = raft_channel_first_connection(0, 1);
    struct raft_output_reader reader = {.is_damaged = false};
    raft_output_begin_life(&reader, next_connection);
    raft_output_begin_turn(&reader, (struct raft_span){data, bytes});
    struct raft_output_reader ahead = reader;
    ports.count = 0;

    struct raft_virtual_output output;
    while (raft_output_next(&reader, &output)) {
        const uint8_t *from = output.line.data;
        if (output.frame == nullptr) {
            ASSERT(output.is_stderr && from[output.line.bytes] == 0);
            continue;
        }

        ASSERT(from > data && from + output.line.bytes <= data + bytes);
        ASSERT(output.line.bytes == output.frame->bytes);
        ASSERT(raft_output_next_frame(&ahead));
        ASSERT(memcmp(&ahead.frame, output.frame, sizeof ahead.frame) == 0);
        check_frame(output.frame, &next_connection);

        uint32_t node = 0;
        (void)raft_virtual_ports_note(&ports, output.frame->to.port % 3, output.frame);
        (void)raft_virtual_ports_find(&ports, 0, output.frame, &node);
        ASSERT(node < RAFT_VIRTUAL_NODES);
    }

    ASSERT(!raft_output_next_frame(&ahead) && ahead.is_damaged == reader.is_damaged);
    raft_output_finish(&reader);
    return 0;
}
