/* SPDX-License-Identifier: MIT
 *
 * Parses HTTP/1.1 requests from the bytes of a connection, strictly as RFC 9112 defines them.
 *
 * It must be unambiguous where one request ends and the next begins, because a proxy in front of
 * the node has to see the same requests. Therefore a message that programs could read in different
 * ways is refused, not repaired: a length that is no plain number, two lengths, a blank before a
 * colon, a folded line, a control character. After a refusal no more input of the connection is
 * read.
 *
 * The reader gets bytes as they arrive, takes those of one request, and stops there. It does no
 * I/O. Its fields are valid until raft_http_reader_next.
 *
 * Parts: START, HEADERS, then BODY, or CHUNK_SIZE, CHUNK_DATA, CHUNK_END for each chunk and
 * TRAILERS, then WHOLE. Any part can lead to REFUSED.
 */
#ifndef RAFT_HTTP_HTTP_READER_H
#define RAFT_HTTP_HTTP_READER_H

#include <stddef.h>

#include "base/buffer.h"

enum {
    RAFT_HTTP_BODY_BYTES_MAX = 2 << 20,
    RAFT_HTTP_HEADER_BYTES_MAX =
        16 * 1024 /* with the request line, chunk extensions and trailers */
};

enum raft_http_part {
    RAFT_HTTP_START,
    RAFT_HTTP_HEADERS,
    RAFT_HTTP_BODY,
    RAFT_HTTP_CHUNK_SIZE,
    RAFT_HTTP_CHUNK_DATA,
    RAFT_HTTP_CHUNK_END,
    RAFT_HTTP_TRAILERS,
    RAFT_HTTP_WHOLE,
    RAFT_HTTP_REFUSED
};

/* Why a request is refused. */
struct raft_http_refusal {
    int code;
    const char *reason;
};

struct raft_http_reader {
    enum raft_http_part part;
    struct raft_http_refusal refusal; /* if part is REFUSED */
    char *method;
    char *target; /* /path?query, * or, for CONNECT, what was sent */
    char *host;   /* from the target, else from the Host header; nullptr = none */
    bool is_http_1_0;
    bool is_closing;            /* Connection has "close": the client sends no more requests */
    bool is_kept;               /* Connection has "keep-alive", which HTTP/1.0 needs */
    struct raft_buffer headers; /* headers without a field here: name, NUL, value, NUL, .. */
    struct raft_buffer body;
    bool expects_continue; /* the client waits for "100 Continue" before it sends the body */

    struct raft_buffer line; /* the present line so far */
    size_t head_bytes;       /* of all lines, for the limit */
    size_t left;             /* missing bytes of the body, or of the present chunk */
    bool has_blank_line;     /* an empty line came before the request line */
    bool has_bare_lf;        /* its lines end with LF alone, as when typed by hand */
    bool has_host;
    bool has_length;
    bool is_chunked;
    bool has_other_coding; /* in Transfer-Encoding */
};

/* Takes bytes until the request is WHOLE or REFUSED; returns how many. */
size_t raft_http_reader_take(struct raft_http_reader *reader, const char *data, size_t bytes);

/* Returns whether a "100 Continue" must be sent now; true at most once for each request. */
bool raft_http_reader_is_awaited(struct raft_http_reader *reader);

/* Frees the request and prepares for the next one. */
void raft_http_reader_next(struct raft_http_reader *reader);

/* -- http_header.c ------------------------------------------------------------------------------*/

/* Each parses one line without its end: the request line, or a header. */
void raft_http_read_start(struct raft_http_reader *reader, char *line);
void raft_http_read_header(struct raft_http_reader *reader, char *line);
/* Finds the first header with this name, in any letter case, or the next one after a value that was
 * found. nullptr = none. Host, Content-Length, Transfer-Encoding, Connection and Expect are not
 * found: they have fields. */
const char *raft_http_find_header(const struct raft_http_reader *reader, const char *name,
                                  const char *after);
/* Returns the code for a GET or HEAD of something that exists and has no entity tag: 200, or 412 or
 * 304 if If-Match or If-None-Match is false (RFC 9110, 13.2.2). */
int raft_http_evaluate_conditions(const struct raft_http_reader *reader);
/* After the last header: refuses the request if the headers contradict each other. */
void raft_http_check_headers(struct raft_http_reader *reader);

void raft_http_reader_refuse(struct raft_http_reader *reader, int code, const char *reason);

#endif
