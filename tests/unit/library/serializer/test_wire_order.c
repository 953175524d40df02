/* SPDX-License-Identifier: MIT
 *
 * The place of each field in a body. A round trip passes with any order; other versions need this
 * one.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "serializer/serializer.h"

#define MESSAGE(name, ...)                                                                         \
    {                                                                                              \
        .kind = RAFT_PACKET_MESSAGE, .message = {                                                  \
            .type = RAFT_MESSAGE_##name,                                                           \
            .term = 9,                                                                             \
            __VA_ARGS__                                                                            \
        }                                                                                          \
    }
#define CLIENT "\"AQAAAAAAAAAAAAAAAAAAAA==\""

static const struct {
    const char *text;
    struct raft_packet packet;
} bodies[] = {
    {"[9,true,false,2,1]", MESSAGE(VOTE, .vote = {.pre = true, .last_index = 2, .last_term = 1})},
    {"[9,false,true]", MESSAGE(VOTE_REPLY, .vote_reply.granted = true)},
    {"[9,3,2,1,[]]", MESSAGE(APPEND, .append = {.prev_index = 3, .prev_term = 2, .commit = 1})},
    {"[9,false,1,2,3,4,true]",
     MESSAGE(
         APPEND_REPLY,
         .append_reply = {.index = 1, .hint_index = 2, .hint_term = 3, .last = 4, .full = true})},
    {"[9,1,2,3,4]",
     MESSAGE(SNAPSHOT, .snapshot = {.index = 1, .term = 2, .bytes = 3, .checksum = 4})},
    {"[9,true,1]", MESSAGE(READ_REPLY, .read_reply = {.refused = true, .index = 1})},
    {"[" CLIENT ",4,3,2,\"\"]",
     {.kind = RAFT_PACKET_REQUEST,
      .request = {.client = {1}, .seq = 4, .known = 3, .read = RAFT_READ_LOCAL}}},
    {"[" CLIENT ",1,8,2,3,4,\"\"]",
     {.kind = RAFT_PACKET_REPLY,
      .reply = {.client = {1},
                .seq = 1,
                .status = RAFT_REPLY_EXPIRED,
                .leader = 2,
                .index = 3,
                .term = 4}}},
    {"[1,2,3,4]",
     {.kind = RAFT_PACKET_FETCH, .fetch = {.index = 1, .checksum = 2, .offset = 3, .bytes = 4}}},
    {"[1,2,3,4,\"\"]",
     {.kind = RAFT_PACKET_CHUNK,
      .chunk = {.index = 1, .checksum = 2, .offset = 3, .data_checksum = 4}}},
    {"[1,2,3,4,5,6,0,0,0,0,7,8,9,10,11,0,false,12,13,14,true,15,16,17]",
     {.kind = RAFT_PACKET_STATE,
      .state = {.features = 1,
                .known = 2,
                .differs = 3,
                .equal = 4,
                .digests = {{.index = 5, .digest = 6}, [3] = {.index = 7, .digest = 8}},
                .former = 9,
                .lost = 10,
                .removed = 11,
                .awaits = 12,
                .commit = 16,
                .commit_of_others = 17},
      .stamp = {.folder = 13, .founding = 14, .is_settled = true, .expects = 15}}},
};

/* JSON has the same order as msgpack, and is easier to read. */
static void each_field_keeps_its_place(void **state)
{
    struct raft_serializer *json = raft_serializer_json_create();
    (void)state;
    for (size_t i = 0; i < sizeof bodies / sizeof bodies[0]; i++) {
        char text[128] = "";
        assert_true(json->ops->encode(json, &bodies[i].packet, text, sizeof text - 1) > 0);
        assert_string_equal(text, bodies[i].text);
    }
    raft_serializer_json_destroy(&json);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_field_keeps_its_place),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
