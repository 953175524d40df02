/* SPDX-License-Identifier: MIT
 *
 * Feeds the HTTP reader the bytes of a connection. The requests that it finds must not depend on
 * how the bytes are split, and they must be within their limits. When such a request is written in
 * the simplest form, it must be read as the same request. The first byte of the input decides where
 * the input is split.
 */
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "http/http_reader.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t bytes);

static bool is_same_text(const char *a, const char *b)
{
    return (a == nullptr || b == nullptr) ? a == b : strcmp(a, b) == 0;
}

static bool is_same_bytes(const struct raft_buffer *a, const struct raft_buffer *b)
{
    return a->bytes == b->bytes && (a->bytes == 0 || memcmp(a->data, b->data, a->bytes) == 0);
}

static void check_same(const struct raft_http_reader *a, const struct raft_http_reader *b)
{
    ASSERT(a->part == b->part);
    if (a->part == RAFT_HTTP_REFUSED) {
        ASSERT(a->refusal.code == b->refusal.code && a->refusal.reason == b->refusal.reason);
    } else if (a->part == RAFT_HTTP_WHOLE) {
        ASSERT(is_same_text(a->method, b->method) && is_same_text(a->target, b->target));
        ASSERT(is_same_text(a->host, b->host) && a->is_http_1_0 == b->is_http_1_0);
        ASSERT(is_same_bytes(&a->headers, &b->headers) && is_same_bytes(&a->body, &b->body));
    }
}

/* Writes a request as a strict proxy would. */
static void check_plain(const struct raft_http_reader *reader)
{
    struct raft_buffer plain = {.data = nullptr};
    struct raft_http_reader again = {.part = RAFT_HTTP_START};
    char *head = nullptr;
    int printed = asprintf(&head, "%s %s HTTP/1.%d\r\n%s%s%sContent-Length: %zu\r\n",
                           reader->method, reader->target, reader->is_http_1_0 ? 0 : 1,
                           reader->host != nullptr ? "Host: " : "",
                           reader->host != nullptr ? reader->host : "",
                           reader->host != nullptr ? "\r\n" : "", reader->body.bytes);
    ASSERT(printed > 0 && reader->body.bytes <= RAFT_HTTP_BODY_BYTES_MAX);
    ASSERT(reader->headers.bytes <= 3 * RAFT_HTTP_HEADER_BYTES_MAX);
    raft_buffer_add(&plain, head, (size_t)printed);
    for (size_t at = 0, separator = 0; at < reader->headers.bytes; at++) {
        bool is_end = reader->headers.data[at] == '\0';
        const char *text = "\r\n";
        if (!is_end) {
            text = &reader->headers.data[at];
        } else if (separator++ % 2 == 0) {
            text = ": ";
        }
        raft_buffer_add(&plain, text, is_end ? 2 : 1);
    }
    raft_buffer_add(&plain, "\r\n", 2);
    raft_buffer_add(&plain, reader->body.data, reader->body.bytes);
    size_t taken = raft_http_reader_take(&again, plain.data, plain.bytes);
    /* The simple form may be a little longer than the original. */
    if (again.part != RAFT_HTTP_REFUSED || plain.bytes < RAFT_HTTP_HEADER_BYTES_MAX) {
        ASSERT(taken == plain.bytes);
        check_same(reader, &again);
    }
    raft_http_reader_next(&again);
    free(plain.data);
    free(head);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t bytes)
{
    struct raft_http_reader whole = {.part = RAFT_HTTP_START};
    struct raft_http_reader pieces = {.part = RAFT_HTTP_START};
    size_t piece = bytes > 0 ? (size_t)data[0] % 16 + 1 : 1;
    const char *text = (const char *)data + (bytes > 0 ? 1 : 0);
    size_t left = bytes > 0 ? bytes - 1 : 0;
    while (left > 0 && whole.part != RAFT_HTTP_REFUSED) {
        size_t taken = raft_http_reader_take(&whole, text, left);
        size_t at = 0;
        while (at < taken) {
            size_t next = piece < taken - at ? piece : taken - at;
            size_t step = raft_http_reader_take(&pieces, text + at, next);
            at = pieces.part == RAFT_HTTP_REFUSED ? taken : at + step;
        }
        check_same(&whole, &pieces);
        ASSERT(whole.is_closing == pieces.is_closing && whole.is_kept == pieces.is_kept);
        if (whole.part == RAFT_HTTP_WHOLE) {
            check_plain(&whole);
            raft_http_reader_next(&whole);
            raft_http_reader_next(&pieces);
        }
        text += taken;
        left -= taken;
    }
    raft_http_reader_next(&whole);
    raft_http_reader_next(&pieces);
    return 0;
}
