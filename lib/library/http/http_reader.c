/* SPDX-License-Identifier: MIT */
/* Parses an HTTP/1.1 request incrementally, including its body. */
#include "http/http_reader.h"

#include <stdint.h>
#include <stdlib.h>
#include <string.h>

/* So many bytes of each line before or after a chunk do not count against the header limit. */
enum { CHUNK_LINE_BYTES = 8 };

static size_t take_data(struct raft_http_reader *reader, const char *data, size_t bytes);
static size_t take_line(struct raft_http_reader *reader, const char *data, size_t bytes);
static bool trim_and_check_line(struct raft_http_reader *reader);
static void read_line(struct raft_http_reader *reader);
static void read_chunk_size(struct raft_http_reader *reader);

size_t raft_http_reader_take(struct raft_http_reader *reader, const char *data, size_t bytes)
{
    size_t taken = 0;
    while (taken < bytes && reader->part != RAFT_HTTP_WHOLE && reader->part != RAFT_HTTP_REFUSED) {
        bool is_data = reader->part == RAFT_HTTP_BODY || reader->part == RAFT_HTTP_CHUNK_DATA;
        taken += is_data ? take_data(reader, data + taken, bytes - taken)
                         : take_line(reader, data + taken, bytes - taken);
    }
    return taken;
}

bool raft_http_reader_is_awaited(struct raft_http_reader *reader)
{
    bool has_begun = reader->body.bytes > 0 || reader->line.bytes > 0;
    bool is_body_next = reader->part == RAFT_HTTP_BODY || reader->part == RAFT_HTTP_CHUNK_SIZE;
    bool is_awaited = reader->expects_continue && is_body_next && !has_begun;
    reader->expects_continue = reader->expects_continue && !is_body_next; /* true only once */
    return is_awaited;
}

void raft_http_reader_next(struct raft_http_reader *reader)
{
    free(reader->method);
    free(reader->target);
    free(reader->host);
    free(reader->headers.data);
    free(reader->body.data);
    free(reader->line.data);
    *reader = (struct raft_http_reader){.part = RAFT_HTTP_START};
}

void raft_http_reader_refuse(struct raft_http_reader *reader, int code, const char *reason)
{
    if (reader->part == RAFT_HTTP_REFUSED) {
        return; /* Keeps the first reason. */
    }

    reader->part = RAFT_HTTP_REFUSED;
    reader->refusal = (struct raft_http_refusal){code, reason};
}

static size_t take_data(struct raft_http_reader *reader, const char *data, size_t bytes)
{
    size_t taken = bytes < reader->left ? bytes : reader->left;
    raft_buffer_add(&reader->body, data, taken);
    reader->left -= taken;

    if (reader->left == 0) {
        reader->part = reader->part == RAFT_HTTP_BODY ? RAFT_HTTP_WHOLE : RAFT_HTTP_CHUNK_END;
    }
    return taken;
}

/* RFC 9112, 3 requires the code 414 for a path that is too long; a blank shows that the path has
 * begun. Only bytes within the limit are searched, so that the answer does not depend on how many
 * more have arrived. */
static void refuse_too_long(struct raft_http_reader *reader)
{
    if (reader->part != RAFT_HTTP_START) {
        raft_http_reader_refuse(reader, 431, "the headers have more than 16 KiB");
    } else if (memchr(reader->line.data, ' ', RAFT_HTTP_HEADER_BYTES_MAX - reader->head_bytes) !=
               nullptr) {
        raft_http_reader_refuse(reader, 414, "the path has more than 16 KiB");
    } else {
        raft_http_reader_refuse(reader, 400, "the first line is not METHOD PATH HTTP/1.1");
    }
}

/* Adds bytes to the current line, and parses it once it is complete. Returns the bytes used. */
static size_t take_line(struct raft_http_reader *reader, const char *data, size_t bytes)
{
    const char *end = memchr(data, '\n', bytes);
    size_t taken = end != nullptr ? (size_t)(end - data) + 1 : bytes;
    raft_buffer_add(&reader->line, data, taken);

    if (reader->head_bytes + reader->line.bytes > RAFT_HTTP_HEADER_BYTES_MAX) {
        refuse_too_long(reader);
    } else if (end != nullptr && trim_and_check_line(reader)) {
        read_line(reader);
        reader->line.bytes = 0;
    }
    return taken;
}

/* Removes the line's end and checks its characters. RFC 9112, 2.2 allows LF alone, which people
 * type by hand. If only some lines end that way, a proxy may have read two of them as one. */
static bool trim_and_check_line(struct raft_http_reader *reader)
{
    struct raft_buffer *line = &reader->line;
    size_t size = line->bytes;
    line->bytes--;
    bool has_bare_lf = line->bytes == 0 || line->data[line->bytes - 1] != '\r';
    if (!has_bare_lf) {
        line->bytes--;
    }
    line->data[line->bytes] = '\0';

    if (reader->part == RAFT_HTTP_START && !reader->has_blank_line) {
        reader->has_bare_lf = has_bare_lf; /* The first line sets the style for all. */
    }

    /* Many small chunks must not exhaust the limit of the headers, so only long chunk lines
     * count. */
    if (reader->part != RAFT_HTTP_CHUNK_SIZE && reader->part != RAFT_HTTP_CHUNK_END) {
        reader->head_bytes += size;
    } else if (size > CHUNK_LINE_BYTES) {
        reader->head_bytes += size - CHUNK_LINE_BYTES;
    }

    for (size_t i = 0; i < line->bytes; i++) {
        unsigned char character = (unsigned char)line->data[i];
        if ((character < ' ' && character != '\t') || character == 0x7f) {
            raft_http_reader_refuse(reader, 400,
                                    reader->part == RAFT_HTTP_START
                                        ? "this is not an HTTP/1.1 request (https is not supported)"
                                        : "a header or a chunk holds a control character");
            return false;
        }
    }

    if (has_bare_lf != reader->has_bare_lf) {
        raft_http_reader_refuse(reader, 400, "only some lines end with CR LF");
        return false;
    }

    return true;
}

static void read_line(struct raft_http_reader *reader)
{
    bool is_empty = reader->line.bytes == 0;
    if (reader->part == RAFT_HTTP_START && is_empty && !reader->has_blank_line) {
        /* Some clients send an empty line after a body: RFC 9112, 2.2. */
        reader->has_blank_line = true;
    } else if (reader->part == RAFT_HTTP_START) {
        raft_http_read_start(reader, reader->line.data);
    } else if (reader->part == RAFT_HTTP_HEADERS && is_empty) {
        raft_http_check_headers(reader);
        if (reader->part != RAFT_HTTP_REFUSED) {
            if (reader->is_chunked) {
                reader->part = RAFT_HTTP_CHUNK_SIZE;
            } else if (reader->left > 0) {
                reader->part = RAFT_HTTP_BODY;
            } else {
                reader->part = RAFT_HTTP_WHOLE;
            }
        }
    } else if (reader->part == RAFT_HTTP_CHUNK_SIZE) {
        read_chunk_size(reader);
    } else if (reader->part == RAFT_HTTP_CHUNK_END && is_empty) {
        reader->part = RAFT_HTTP_CHUNK_SIZE;
    } else if (reader->part == RAFT_HTTP_CHUNK_END) {
        raft_http_reader_refuse(reader, 400, "a chunk is longer than its size");
    } else if (reader->part == RAFT_HTTP_TRAILERS && is_empty) {
        reader->part = RAFT_HTTP_WHOLE;
    } else {
        raft_http_read_header(reader, reader->line.data);
    }
}

static int hex_value(char character)
{
    static const char digits[] = "0123456789abcdef0123456789ABCDEF";
    const char *at = character != '\0' ? strchr(digits, character) : nullptr;
    return at != nullptr ? (int)((at - digits) % 16) : -1;
}

/* Reads hexadecimal digits, and skips the extensions that may follow. */
static void read_chunk_size(struct raft_http_reader *reader)
{
    /* The line is "1a" or "1a;name=value". */
    const char *at = reader->line.data;
    size_t size = 0;
    for (; hex_value(*at) >= 0; at++) {
        size = size * 16 + (size_t)hex_value(*at);
        if (size > RAFT_HTTP_BODY_BYTES_MAX - reader->body.bytes) {
            raft_http_reader_refuse(reader, 413, "the body has more than 2 MiB");
            return;
        }
    }

    const char *rest = at + strspn(at, " \t");
    bool has_digits = at != reader->line.data;
    bool is_end_valid = *at == '\0' || *rest == ';'; /* Blanks are allowed only before a ';'. */
    if (!has_digits || !is_end_valid) {
        raft_http_reader_refuse(reader, 400, "the size of a chunk is not a hexadecimal number");
        return;
    }

    reader->left = size;
    reader->part = size > 0 ? RAFT_HTTP_CHUNK_DATA : RAFT_HTTP_TRAILERS;
}
