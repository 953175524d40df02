/* SPDX-License-Identifier: MIT
 *
 * Finds the Raft messages in the bytes that an etcd node writes to one connection, and passes all
 * on in pieces to flow->emit. etcd sends a message in one of two ways:
 *
 * - As the body of a request "POST /raft".
 * - In a "stream": an endless, chunked HTTP response to the peer's request "GET /raft/stream/..".
 *   Its body is a sequence of "frames" with one message each. A frame may span several chunks, so
 *   each is emitted as a new chunk. One stream has only appends (flow->has_appends). There each
 *   frame begins with a byte that gives its form.
 *
 * take_http() and take_chunk() read flow->input. The chunks of a stream are collected in
 * flow->frames, which take_frame() reads. Each take_X() emits or stores the X at the start of its
 * bytes, and returns its length. 0 means that X is not complete, or that the decoder has stopped.
 *
 * After a stop (flow->is_plain) further bytes pass unchanged. Inside a stream that is not possible,
 * because its chunks were rewritten: then flow->is_broken is set too, and nothing passes.
 */
#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/assert.h"
#include "base/bytes.h"
#include "base/reader.h"
#include "base/text.h"
#include "etcd/etcd.h"
#include "http/http_reader.h"

/* The forms of a frame: a test of the link, an append without its first fields, a whole message. */
enum { ALIVE, SHORT_APPEND, LONG_APPEND };

/* In a protocol buffer a key is 8 times the number of its field, plus 2 for a string. */
enum { KEY_STEP = 8, KEY_ENTRY = 7 * KEY_STEP + 2, KEY_COMMIT = 8 * KEY_STEP };
enum { MESSAGE_APPEND = 3, TLS_HANDSHAKE = 0x16 };

#define NOT_UNDERSTOOD "a message is not understood"
#define NOT_HTTP       "its peers do not use HTTP/1.1"
#define TOO_LONG       "a message has 1.5 MiB or more"

static const struct raft_span none;
static const struct raft_span line_end = {"\r\n", 2};

static size_t stop_decoding(struct raft_etcd_flow *flow, const char *problem)
{
    flow->problem = problem;
    flow->is_broken = flow->is_stream;
    flow->is_plain = true;
    return 0;
}

/* Emits `bytes`. `buffer` is the protocol buffer of the message within them. A message without a
 * sender only tests the link, and is emitted as mere bytes. */
static void emit_message(struct raft_etcd_flow *flow, struct raft_span bytes,
                         struct raft_span buffer)
{
    struct raft_etcd_message message;
    if (!raft_etcd_read(buffer, &message) || bytes.bytes > RAFT_ETCD_BYTES_MAX) {
        (void)stop_decoding(flow, bytes.bytes > RAFT_ETCD_BYTES_MAX ? TOO_LONG : NOT_UNDERSTOOD);
    } else {
        flow->last = message;
        flow->emit(flow->context, bytes, message.sender != 0 ? &message : nullptr, buffer);
    }

    raft_program_message_finish(&message.common);
}

/* Returns the end of the digits. snprintf() would take longer than decoding the message. */
static uint8_t *put_hexadecimal(uint8_t *to, size_t number)
{
    size_t digits = 1;
    while (digits < 2 * sizeof number && number >> 4 * digits != 0) {
        digits++;
    }

    while (digits-- > 0) {
        *to++ = (uint8_t)"0123456789abcdef"[number >> 4 * digits & 15];
    }
    return to;
}

/* Emits a message of a stream as one HTTP chunk. The chunk has the byte LONG_APPEND ("\2", only in
 * the stream of appends), 8 bytes of length, and the message. */
static void emit_chunk(struct raft_etcd_flow *flow, struct raft_span buffer)
{
    size_t form_bytes = flow->has_appends ? 1 : 0;
    size_t size = form_bytes + 8 + buffer.bytes;
    uint8_t *chunk = raft_malloc(2 * sizeof size + size + 4);

    uint8_t *at = raft_bytes_put_span(put_hexadecimal(chunk, size), line_end);
    at = raft_bytes_put_span(at, (struct raft_span){"\2", form_bytes});
    uint8_t *message = raft_bytes_put(at, buffer.bytes, 8);
    at = raft_bytes_put_span(raft_bytes_put_span(message, buffer), line_end);

    emit_message(flow, (struct raft_span){chunk, (size_t)(at - chunk)},
                 (struct raft_span){message, buffer.bytes});
    free(chunk);
}

/* Adds the key of a field of a protocol buffer, and a number as a varint. */
static void add_field(struct raft_buffer *buffer, uint8_t key, uint64_t value)
{
    uint8_t field[11] = {key};
    size_t bytes = 1;
    do {
        field[bytes++] = (uint8_t)((value & 127) | (value > 127 ? 128 : 0));
    } while ((value >>= 7) != 0);
    raft_buffer_add(buffer, field, bytes);
}

/* A short append has the number of entries, each with its length, and the commit index. It follows
 * the previous append in the same term. Writes its long form. */
static void expand_short_append(const struct raft_etcd_flow *flow, struct raft_reader *reader,
                                struct raft_buffer *buffer)
{
    const struct raft_message *last = &flow->last.common.meaning;
    /* Fields 1 to 6: type, to, from, term, term and index of the previous entry. */
    const uint64_t fields[] = {MESSAGE_APPEND,    flow->last.receiver,
                               flow->last.sender, last->term,
                               last->term,        last->append.prev_index + last->append.count};
    for (size_t i = 0; i < sizeof fields / sizeof fields[0]; i++) {
        add_field(buffer, (uint8_t)(KEY_STEP * (i + 1)), fields[i]);
    }

    for (uint64_t count = raft_reader_number(reader, 8); count > 0 && !reader->bad; count--) {
        struct raft_span entry = raft_reader_span(reader, raft_reader_number(reader, 8));
        add_field(buffer, KEY_ENTRY, entry.bytes);
        raft_buffer_add(buffer, entry.data, entry.bytes);
    }

    add_field(buffer, KEY_COMMIT, raft_reader_number(reader, 8));
}

static size_t take_frame(struct raft_etcd_flow *flow, const char *data, size_t bytes)
{
    struct raft_reader reader = {.next = (const uint8_t *)data, .left = bytes};
    struct raft_buffer expanded = {0};
    uint64_t form = flow->has_appends ? raft_reader_number(&reader, 1) : LONG_APPEND;
    struct raft_span buffer = none;

    if (form == ALIVE) { /* The frame is one zero byte: emits it as a chunk. */
        flow->emit(flow->context, (struct raft_span){"1\r\n\0\r\n", 6}, nullptr, none);
    } else if (form == LONG_APPEND) {
        buffer = raft_reader_span(&reader, raft_reader_number(&reader, 8));
    } else if (form == SHORT_APPEND && flow->last.common.meaning.type == RAFT_MESSAGE_APPEND) {
        expand_short_append(flow, &reader, &expanded);
        buffer = (struct raft_span){expanded.data, expanded.bytes};
    }

    if (form != ALIVE && !reader.bad) {
        emit_chunk(flow, buffer); /* An unknown form leaves it empty, which is no message. */
    }

    free(expanded.data);
    return reader.bad ? 0 : bytes - reader.left;
}

/* Takes all that is complete from the text, and keeps the rest. */
static void take_all(struct raft_etcd_flow *flow, struct raft_buffer *text,
                     size_t (*take)(struct raft_etcd_flow *, const char *, size_t))
{
    size_t at = 0;
    for (size_t taken = 1; taken > 0 && at < text->bytes && !flow->is_plain; at += taken) {
        taken = take(flow, text->data + at, text->bytes - at);
    }

    if (at > 0) {
        text->bytes -= at;
        memmove(text->data, text->data + at, text->bytes + 1);
    }

    if (text->bytes > RAFT_ETCD_BYTES_MAX && !flow->is_plain) {
        (void)stop_decoding(flow, TOO_LONG);
    }
}

static size_t take_chunk(struct raft_etcd_flow *flow, const char *data, size_t bytes)
{
    /* A chunk of 26 bytes is "1a\r\n", these bytes, and "\r\n". The end of its first line is
     * checked only when enough bytes have arrived. */
    size_t digits = strspn(data, "0123456789abcdef"); /* of the size */
    size_t line = digits + 2;                         /* with CRLF */
    size_t size = strtoul(data, nullptr, 16);
    if (digits > 8 || (bytes >= line && (digits == 0 || memcmp(data + digits, "\r\n", 2) != 0))) {
        return stop_decoding(flow, NOT_UNDERSTOOD);
    }

    if (bytes < line + size + 2) {
        return 0;
    }

    flow->is_chunked = size > 0; /* An empty chunk ends the body. */
    if (flow->is_stream && size > 0) {
        raft_buffer_add(&flow->frames, data + line, size);
    } else { /* Any other chunk passes unchanged, after the frames before it. */
        take_all(flow, &flow->frames, take_frame);
        flow->emit(flow->context, (struct raft_span){data, line + size + 2}, nullptr, none);
    }

    return line + size + 2;
}

/* What the decoder needs of the head of a request or response. */
struct etcd_head {
    size_t bytes;      /* with its blank line */
    size_t body_bytes; /* 0 = it has no Content-Length */
    bool is_post;      /* of one message */
    bool is_response;
    bool is_stream;
    bool is_chunked;
};

/* Returns the place after `text` in a head; nullptr if it is not there. */
static const char *find_after(struct raft_span head, const char *text)
{
    const char *found = memmem(head.data, head.bytes, text, strlen(text));
    return found != nullptr ? found + strlen(text) : nullptr;
}

/* Any version from 3.4 on is tried, and given up only if its messages do not parse. */
static bool has_usable_version(struct raft_span head)
{
    const char *digits = find_after(head, "\nX-Server-Version: ");
    if (digits == nullptr || !isdigit((unsigned char)*digits)) {
        return false;
    }

    char *end;
    unsigned long major = strtoul(digits, &end, 10);
    if (end[0] != '.' || !isdigit((unsigned char)end[1])) {
        return false;
    }

    unsigned long minor = strtoul(end + 1, nullptr, 10);
    return major > 3 || (major == 3 && minor >= 4);
}

static bool asks_for_appends(const struct raft_etcd_flow *flow)
{
    return raft_text_starts_with(flow->request, "GET /raft/stream/msgapp/");
}

static bool asks_for_stream(const struct raft_etcd_flow *flow)
{
    return asks_for_appends(flow) ||
           raft_text_starts_with(flow->request, "GET /raft/stream/message/");
}

/* Reads a whole head. Returns why the decoder must stop, or nullptr. Go always writes the headers
 * in this spelling:
 *
 *     POST /raft HTTP/1.1
 *     Content-Length: 37
 *     X-Server-Version: 3.5.16
 */
static const char *read_head(const struct raft_etcd_flow *flow, struct raft_span text,
                             struct etcd_head *head)
{
    *head = (struct etcd_head){
        .bytes = text.bytes,
        .is_post = raft_text_starts_with(text.data, "POST /raft HTTP/"),
        .is_response = raft_text_starts_with(text.data, "HTTP/"),
        .is_stream = raft_text_starts_with(text.data, "HTTP/1.1 200 ") && asks_for_stream(flow),
        .is_chunked = find_after(text, "\nTransfer-Encoding: chunked") != nullptr,
    };

    const char *digits = find_after(text, "\nContent-Length: ");
    if (digits != nullptr) {
        /* strtoul() would skip the line ends and read the body. */
        if (*digits < '0' || *digits > '9') {
            return NOT_UNDERSTOOD;
        }
        head->body_bytes = strtoul(digits, nullptr, 10);
    }

    if ((head->is_post || head->is_stream) && !has_usable_version(text)) {
        return "the version is not 3.4 or later";
    }

    return nullptr;
}

/* Returns the length of the head at the start of the bytes. */
static size_t measure_head(struct raft_etcd_flow *flow, const char *data, size_t bytes)
{
    if (data[0] == TLS_HANDSHAKE) {
        return stop_decoding(flow, "its peers use TLS");
    }

    /* A method and "HTTP/1.1" begin with a capital letter. */
    if (data[0] < 'A' || data[0] > 'Z') {
        return stop_decoding(flow, NOT_HTTP);
    }

    const struct raft_span searched = {data, MIN(bytes, RAFT_HTTP_HEADER_BYTES_MAX)};
    const char *end = find_after(searched, "\r\n\r\n");
    if (end != nullptr) {
        return (size_t)(end - data);
    }

    return bytes > searched.bytes ? stop_decoding(flow, NOT_HTTP) : 0;
}

/* Takes a request with a body of known length, or the head of another request or of a response. */
static size_t take_http(struct raft_etcd_flow *flow, const char *data, size_t bytes)
{
    if (flow->is_chunked) {
        return take_chunk(flow, data, bytes);
    }

    size_t head_bytes = measure_head(flow, data, bytes);
    if (head_bytes == 0) {
        return 0;
    }

    struct etcd_head head;
    const char *problem = read_head(flow, (struct raft_span){data, head_bytes}, &head);
    if (problem != nullptr) {
        return stop_decoding(flow, problem);
    }

    /* A stream is the first response of its connection. So none follows any other response. */
    if (head.is_response && !head.is_stream) {
        flow->is_plain = true;
        return 0;
    }

    if (head.body_bytes > bytes - head.bytes) {
        return 0;
    }

    flow->is_chunked = head.is_chunked;
    flow->is_stream = head.is_stream;
    flow->has_appends = asks_for_appends(flow);

    const struct raft_span whole = {data, head.bytes + head.body_bytes};
    if (head.is_post) {
        emit_message(flow, whole, (struct raft_span){data + head.bytes, head.body_bytes});
    } else {
        flow->emit(flow->context, whole, nullptr, none);
    }

    return flow->is_plain ? 0 : whole.bytes;
}

void raft_etcd_flow_write(struct raft_etcd_flow *flow, struct raft_span bytes)
{
    raft_buffer_add(&flow->input, bytes.data, bytes.bytes);
    take_all(flow, &flow->input, take_http);
    take_all(flow, &flow->frames, take_frame);

    if (flow->is_plain && !flow->is_broken && flow->input.bytes > 0) {
        flow->emit(flow->context, (struct raft_span){flow->input.data, flow->input.bytes}, nullptr,
                   none);
    }

    if (flow->is_plain) {
        flow->input.bytes = 0;
    }
}

void raft_etcd_flow_read(struct raft_etcd_flow *flow, struct raft_span bytes)
{
    size_t used = strlen(flow->request);
    size_t room = sizeof flow->request - 1 - used;
    memcpy(flow->request + used, bytes.data, bytes.bytes < room ? bytes.bytes : room);
}

void raft_etcd_flow_finish(struct raft_etcd_flow *flow)
{
    free(flow->input.data);
    free(flow->frames.data);
}
