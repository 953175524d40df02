/* SPDX-License-Identifier: MIT
 *
 * The decoder of etcd's connections, on recorded bytes and on bytes that it must not decode.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "base/text.h"
#include "checkout.h"
#include "etcd/etcd.h"
#include "gate/gate.h"
#include "http/http_reader.h"

#define SPAN(text) ((struct raft_span){text, sizeof text - 1})
#define STREAM     "HTTP/1.1 200 OK\r\nX-Server-Version: 3.6.\r\nTransfer-Encoding: chunked\r\n\r\n"
#define POST       "POST /raft HTTP/1.1\r\nX-Server-Version: 3.4.23\r\nContent-Length: "
#define VOTE       "\x08\x05\x10\x02\x18\x01\x20\x07" /* of term 7 */

struct seen {
    struct raft_etcd_flow flow;
    char messages[8192];
    struct raft_buffer plain;
    struct raft_buffer all; /* with the bytes of the messages */
};

static void note(void *context, struct raft_span bytes, struct raft_etcd_message *message,
                 struct raft_span buffer)
{
    struct seen *seen = context;
    char text[RAFT_GATE_TEXT];
    (void)buffer;
    raft_buffer_add(&seen->all, bytes.data, bytes.bytes);
    if (message == nullptr) {
        raft_buffer_add(&seen->plain, bytes.data, bytes.bytes);
        return;
    }
    const struct raft_packet packet = {
        .kind = RAFT_PACKET_LINE,
        .line = {raft_program_shown(&message->common),
                 {message->common.type, strlen(message->common.type)}}};
    uint32_t at = raft_gate_describe(&packet, true, text, sizeof text);
    raft_text_append(seen->messages, sizeof seen->messages, "%s: %s\n",
                     raft_break_type_name(raft_gate_type(&packet)), text + at);
}

static int begin(void **state)
{
    struct seen *seen = calloc(1, sizeof *seen);
    seen->flow = (struct raft_etcd_flow){.emit = note, .context = seen};
    *state = seen;
    return 0;
}

static int end(void **state)
{
    struct seen *seen = *state;
    raft_etcd_flow_finish(&seen->flow);
    free(seen->plain.data);
    free(seen->all.data);
    free(seen);
    return 0;
}

/* The first line of a recording is the peer's request. */
static void expect_recording(const char *name, const char *expected)
{
    char data[8192] = "";
    void *state;
    (void)snprintf(data, sizeof data, "%s/tests/fuzz/corpus/etcd/%s", CHECKOUT, name);
    FILE *file = fopen(data, "re");
    assert_non_null(file);
    size_t bytes = fread(data, 1, sizeof data - 1, file);
    assert_int_equal(fclose(file), 0);
    size_t first = strcspn(data, "\n") + 1;
    (void)begin(&state);
    struct seen *seen = state;
    raft_etcd_flow_read(&seen->flow, (struct raft_span){data, first});
    raft_etcd_flow_write(&seen->flow, (struct raft_span){data + first, bytes - first});
    assert_null(seen->flow.problem);
    if (strstr(seen->messages, expected) == nullptr) {
        fail_msg("%s has:\n%s", name, seen->messages);
    }
    (void)end(&state);
}

static void recordings_are_decoded(void **state)
{
    (void)state;
    static const char short_appends[] = "append: term 2, 1 after 7^2, commit 7\n"
                                        "heartbeat: term 2, 0 after 8^2, commit 8\n"
                                        "append: term 2, 1 after 8^2, commit 8\n"
                                        "heartbeat: term 2, 0 after 9^2, commit 9\n";
    static const char transfer[] = "vote: term 3 transfer, log ends with 9^2\n"
                                   "heartbeat: term 3, - after -, commit 10\n";
    expect_recording("appends-3.4", short_appends);
    expect_recording("appends-3.5", short_appends);
    expect_recording("messages-3.4", transfer);
    expect_recording("messages-3.5", transfer);
    expect_recording("messages-3.5", "other: proposal\nappend_reply: term 2, has up to 9\n");
    expect_recording("replies-3.5", "read_reply: term 2, entry 9\n");
    expect_recording("replies-3.5", "timeout_now: term 2\nvote_reply: term 3, granted\n");
    expect_recording("posts-3.4", "log ends with 2^1\nappend: term 2, 1 after 2^1, commit 2\n");
    expect_recording("posts-3.5", "vote: term 2 pre, log ends with 2^1\nvote: term 2, log");
}

static void expect_plain(struct seen *seen, struct raft_span bytes, const char *problem)
{
    raft_etcd_flow_write(&seen->flow, bytes);
    raft_etcd_flow_write(&seen->flow, SPAN("more"));
    assert_string_equal(seen->flow.problem, problem);
    assert_false(seen->flow.is_broken);
    assert_int_equal(seen->plain.bytes, bytes.bytes + 4);
    assert_memory_equal(seen->plain.data, bytes.data, bytes.bytes);
    assert_string_equal(seen->messages, "");
}

static void tls_passes_as_bytes(void **state)
{
    expect_plain(*state, SPAN("\x16\x03\x01"), "its peers use TLS");
}

static void an_older_version_passes_as_bytes(void **state)
{
    expect_plain(
        *state,
        SPAN("POST /raft HTTP/1.1\r\nX-Server-Version: 3.3.27\r\nContent-Length: 8\r\n\r\n" VOTE),
        "the version is not 3.4 or later");
}

/* These messages omit the fields that 3.7 leaves unset. */
static void later_versions_are_decoded(void **state)
{
#define LATER(version, length)                                                                     \
    "POST /raft HTTP/1.1\r\nX-Server-Version: " version "\r\nContent-Length: " #length "\r\n\r\n"
#define EMPTY_ENTRY "\x08\x03\x18\x01\x20\x02\x28\x01\x30\x04\x3a\x04\x10\x02\x18\x05"
#define PROPOSAL    "\x08\x02\x18\x01\x3a\x03\x22\x01x"
    struct seen *seen = *state;
    raft_etcd_flow_write(&seen->flow, SPAN(LATER("3.7.1", 16) EMPTY_ENTRY));
    raft_etcd_flow_write(&seen->flow, SPAN(LATER("3.10.0", 9) PROPOSAL));
    raft_etcd_flow_write(&seen->flow, SPAN(LATER("4.0.0", 8) VOTE));
    assert_null(seen->flow.problem);
    assert_string_equal(seen->messages, "append: term 2, 1 after 4^1, commit 0\n"
                                        "other: proposal\n"
                                        "vote: term 7, log ends with 0^0\n");
}

static void an_unknown_type_passes_as_bytes(void **state)
{
    expect_plain(*state, SPAN(POST "2\r\n\r\n\x08\x20"), "a message is not understood");
}

static void a_message_may_follow_a_snapshot(void **state)
{
#define SNAPSHOT                                                                                   \
    "POST /raft/snapshot HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n4\r\n\r\n\r\n\r\n0\r\n\r\n"
    struct seen *seen = *state;
    raft_etcd_flow_write(&seen->flow, SPAN(SNAPSHOT POST "8\r\n\r\n" VOTE));
    assert_string_equal(seen->plain.data, SNAPSHOT);
    assert_string_equal(seen->messages, "vote: term 7, log ends with 0^0\n");
}

/* The receiver has not seen the short forms, so it cannot take over in the middle of a stream. */
static void a_short_append_without_a_long_one_breaks_the_stream(void **state)
{
    struct seen *seen = *state;
    raft_etcd_flow_read(&seen->flow, SPAN("GET /raft/stream/msgapp/1 HTTP/1.1"));
    raft_etcd_flow_write(&seen->flow, SPAN(STREAM "1\r\n\1\r\n"));
    assert_true(seen->flow.is_broken);
    assert_string_equal(seen->plain.data, STREAM);
}

static void an_endless_message_is_not_kept(void **state)
{
    static const char zeros[1 << 16];
    struct seen *seen = *state;
    raft_etcd_flow_write(&seen->flow, SPAN(POST "99999999999999999999999\r\n\r\n"));
    for (int i = 0; i < 32; i++) {
        raft_etcd_flow_write(&seen->flow, (struct raft_span){zeros, sizeof zeros});
    }
    assert_string_equal(seen->flow.problem, "a message has 1.5 MiB or more");
    assert_int_equal(seen->flow.input.bytes, 0);
    assert_true(seen->plain.bytes > 32 * sizeof zeros);
}

static void another_protocol_passes_as_bytes(void **state)
{
    expect_plain(*state, SPAN("hello"), "its peers do not use HTTP/1.1");
}

static void a_head_without_an_end_is_no_http(void **state)
{
    static char head[RAFT_HTTP_HEADER_BYTES_MAX + 1];
    memset(head, 'A', sizeof head);
    expect_plain(*state, (struct raft_span){head, sizeof head}, "its peers do not use HTTP/1.1");
}

static void a_length_must_be_a_number(void **state)
{
    expect_plain(*state, SPAN(POST "\r\n\r\n8" VOTE), "a message is not understood");
}

static void a_bad_chunk_breaks_the_stream(void **state)
{
    struct seen *seen = *state;
    raft_etcd_flow_read(&seen->flow, SPAN("GET /raft/stream/message/1 HTTP/1.1"));
    raft_etcd_flow_write(&seen->flow, SPAN(STREAM "10\r\n\0\0\0\0\0\0\0\x08" VOTE "\r\n"));
    assert_string_equal(seen->messages, "vote: term 7, log ends with 0^0\n");
    raft_etcd_flow_write(&seen->flow, SPAN("1;x\r\n"));
    assert_true(seen->flow.is_broken);
    assert_string_equal(seen->plain.data, STREAM);
}

static void malformed_messages_are_refused(void **state)
{
#define APPEND "\x08\x03\x30\x04" /* after entry 4 */
    const struct {
        struct raft_span bytes;
        bool is_valid;
    } rows[] = {
        {SPAN(APPEND "\x3a\x06\x08\x00\x10\x02\x18\x05"), true},
        {SPAN(APPEND "\x3a\x06\x08\x00\x10\x02\x18\x06"), false}, /* a gap before the entry */
        {SPAN(APPEND "\x3a\x07\x08\x00\x10\x02\x18\x05"), false}, /* cut */
        {SPAN(APPEND "\x3a\x02\x18\x05"), false},                 /* no term */
        {SPAN(APPEND "\x20\xff\xff\xff\xff\xff\xff\xff\xff\x3f"), true}, /* term 2^62 - 1 */
        {SPAN(APPEND "\x20\x80\x80\x80\x80\x80\x80\x80\x80\x40"), false},
        {SPAN(APPEND "\x10\xff\xff\xff\xff\xff\xff\xff\xff\xff\x01"), true}, /* id 2^64 - 1 */
        {SPAN(APPEND "\x10\xff\xff\xff\xff\xff\xff\xff\xff\xff\x02"), false},
        {SPAN(APPEND "\x21\x01"), false},    /* wire type 1 */
        {SPAN(APPEND "\x80\x02\x01"), true}, /* an unknown field */
        {SPAN("\x08\x12"), true},
        {SPAN("\x08\x13"), false},
        {SPAN("\x08\x07"), false}, /* a snapshot */
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct raft_etcd_message message;
        assert_int_equal(raft_etcd_read(rows[i].bytes, &message), rows[i].is_valid);
        raft_program_message_finish(&message.common);
    }
}

static void each_field_of_a_message_is_read(void **state)
{
    struct raft_etcd_message message;
    const struct raft_message *meaning = &message.common.meaning;
    (void)state;
    assert_true(raft_etcd_read(SPAN(APPEND "\x10\x0b\x18\x0c\x20\x81\x01\x28\x02\x40\x03"
                                           "\x3a\x0a\x08\x00\x10\x07\x18\x05\x22\x02hi"
                                           "\x3a\x06\x08\x00\x10\x08\x18\x06"),
                               &message));
    const struct raft_entry *entries = meaning->append.entries;
    assert_true(message.receiver == 11 && message.sender == 12 && meaning->term == 129);
    assert_true(meaning->append.prev_term == 2 && meaning->append.commit == 3);
    assert_int_equal(meaning->append.count, 2);
    assert_true(entries[0].term == 7 && entries[0].type == RAFT_ENTRY_COMMAND);
    assert_true(entries[0].bytes == 2 && memcmp(entries[0].data, "hi", 2) == 0);
    assert_true(entries[1].term == 8 && entries[1].type == RAFT_ENTRY_NOOP);
    raft_program_message_finish(&message.common);

    assert_true(raft_etcd_read(SPAN("\x08\x04\x30\x09\x50\x01\x58\x05"), &message));
    assert_false(meaning->append_reply.ok);
    assert_true(meaning->append_reply.index == 9 && meaning->append_reply.hint_index == 5);
    assert_true(raft_etcd_read(SPAN("\x08\x12\x50\x01"), &message));
    assert_true(meaning->vote_reply.pre && !meaning->vote_reply.granted);
}

static void write_bytewise(struct seen *seen, struct raft_span bytes, struct raft_span wanted)
{
    for (size_t i = 0; i < bytes.bytes; i++) {
        raft_etcd_flow_write(&seen->flow, (struct raft_span){(const char *)bytes.data + i, 1});
    }
    assert_null(seen->flow.problem);
    assert_int_equal(seen->all.bytes, wanted.bytes);
    assert_memory_equal(seen->all.data, wanted.data, wanted.bytes);
}

static void each_message_of_a_stream_becomes_one_chunk(void **state)
{
#define ZEROS "\0\0\0\0\0\0\0"
#define LONG  "\x08\x03\x10\x02\x18\x01\x20\x07\x28\x07\x30\x04" /* after entry 4 of term 7 */
    struct seen *seen = *state;
    raft_etcd_flow_read(&seen->flow, SPAN("GET /raft/stream/msgapp/1 HTTP/1.1"));
    write_bytewise(seen,
                   SPAN(STREAM "4\r\n\0\2\0\0\r\n"                  /* "alive", and a beginning */
                               "12\r\n\0\0\0\0\0\x0c" LONG "\r\n"   /* its rest */
                               "11\r\n\1" ZEROS "\0" ZEROS "\3\r\n" /* the short form */
                               "0\r\n\r\n"),
                   SPAN(STREAM "1\r\n\0\r\n"
                               "15\r\n\2" ZEROS "\x0c" LONG "\r\n"
                               "17\r\n\2" ZEROS "\x0e" LONG "\x40\x03\r\n"
                               "0\r\n\r\n"));
}

static void a_refused_stream_passes_as_bytes(void **state)
{
#define REFUSAL "HTTP/1.1 404 No\r\nContent-Length: 1\r\n\r\nxy"
    struct seen *seen = *state;
    raft_etcd_flow_read(&seen->flow, SPAN("GET /raft/stream/message/1 HTTP/1.1"));
    write_bytewise(seen, SPAN(REFUSAL), SPAN(REFUSAL));
}

static void the_response_to_another_request_passes_as_bytes(void **state)
{
    struct seen *seen = *state;
    raft_etcd_flow_read(&seen->flow, SPAN("GET /members HTTP/1.1"));
    write_bytewise(seen, SPAN(STREAM "1\r\n\1\r\n"), SPAN(STREAM "1\r\n\1\r\n"));
}

static void a_stream_of_an_older_version_passes_as_bytes(void **state)
{
    struct seen *seen = *state;
    raft_etcd_flow_read(&seen->flow, SPAN("GET /raft/stream/message/1 HTTP/1.1"));
    expect_plain(seen, SPAN("HTTP/1.1 200 OK\r\nX-Server-Version: 3.3.27\r\n\r\n"),
                 "the version is not 3.4 or later");
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(recordings_are_decoded),
        TEST(tls_passes_as_bytes),
        TEST(an_older_version_passes_as_bytes),
        TEST(later_versions_are_decoded),
        TEST(an_unknown_type_passes_as_bytes),
        TEST(a_message_may_follow_a_snapshot),
        TEST(a_short_append_without_a_long_one_breaks_the_stream),
        TEST(an_endless_message_is_not_kept),
        TEST(another_protocol_passes_as_bytes),
        TEST(a_head_without_an_end_is_no_http),
        TEST(a_length_must_be_a_number),
        TEST(a_bad_chunk_breaks_the_stream),
        TEST(malformed_messages_are_refused),
        TEST(each_field_of_a_message_is_read),
        TEST(each_message_of_a_stream_becomes_one_chunk),
        TEST(a_refused_stream_passes_as_bytes),
        TEST(the_response_to_another_request_passes_as_bytes),
        TEST(a_stream_of_an_older_version_passes_as_bytes),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
