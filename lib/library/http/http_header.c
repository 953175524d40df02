/* SPDX-License-Identifier: MIT
 *
 * Parses the request line and the headers. Headers that say where the request ends and which host
 * it is for are checked here; the others are kept unchanged.
 */
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "base/assert.h"
#include "http/http_reader.h"

#define DIGITS  "0123456789"
#define LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
#define TOKEN   DIGITS LETTERS "!#$%&'*+-.^_`|~" /* RFC 9110, 5.6.2 */
#define HOST    DIGITS LETTERS "-._~%!$&'()*+;=" /* the name of a host: RFC 3986, 3.2.2 */

#define NOT_CHUNKED "Transfer-Encoding can only be chunked, once"

/* Accepts any name, or an IPv6 address in brackets, and an optional port. */
static bool is_host(const char *text)
{
    bool is_bracketed = text[0] == '[';
    size_t bytes = is_bracketed ? 1 + strspn(text + 1, HOST ":") : strspn(text, HOST);
    if (is_bracketed && text[bytes++] != ']') {
        return false;
    }

    if (text[bytes] == ':') {
        bytes++;
        bytes += strspn(text + bytes, DIGITS);
    }

    return text[bytes] == '\0';
}

/* -- the request line ---------------------------------------------------------------------------*/

static bool read_version(struct raft_http_reader *reader, const char *version)
{
    /* The form is HTTP/d.d: the major digit is at index 5, the minor digit at 7. */
    bool is_version = strlen(version) == 8 && strncmp(version, "HTTP/", 5) == 0 &&
                      strchr(DIGITS, version[5]) != nullptr && version[6] == '.' &&
                      strchr(DIGITS, version[7]) != nullptr;
    if (!is_version) {
        raft_http_reader_refuse(reader, 400, "the first line is not METHOD PATH HTTP/1.1");
        return false;
    }

    if (version[5] != '1') {
        raft_http_reader_refuse(reader, 505, "only HTTP/1.1 and HTTP/1.0 are supported");
        return false;
    }

    reader->is_http_1_0 = version[7] == '0';
    return true;
}

/* Reads http://HOST/PATH. This host takes precedence over the Host header. */
static void read_absolute(struct raft_http_reader *reader, const char *authority)
{
    size_t bytes = strcspn(authority, "/?#");
    const char *path = authority + bytes;
    int printed = asprintf(&reader->target, "%s%s", path[0] == '/' ? "" : "/", path);
    ASSERT(printed > 0);

    reader->host = strndup(authority, bytes);
    ASSERT(reader->host != nullptr);
    if (bytes == 0 || !is_host(reader->host)) {
        raft_http_reader_refuse(reader, 400, "the host in the first line is malformed");
    }
}

/* Reads the target of a request, such as "/kv/colour?redirected=1" or
 * "http://localhost:8101/status" (RFC 9112, 3.2). */
static void read_target(struct raft_http_reader *reader, const char *target)
{
    static const char *const schemes[] = {"http://", "https://"};
    if (strpbrk(target, " \t") != nullptr) {
        raft_http_reader_refuse(reader, 400, "the path holds a blank (write %20)");
        return;
    }

    for (size_t i = 0; i < sizeof schemes / sizeof schemes[0]; i++) {
        if (strncasecmp(target, schemes[i], strlen(schemes[i])) == 0) {
            read_absolute(reader, target + strlen(schemes[i]));
            return;
        }
    }

    /* Besides a path, RFC 9112 allows "*", and a host with its port for CONNECT. */
    if (target[0] != '/' && strcmp(target, "*") != 0 && strcmp(reader->method, "CONNECT") != 0) {
        raft_http_reader_refuse(reader, 400, "the path does not begin with /");
        return;
    }

    reader->target = raft_strdup(target);
}

void raft_http_read_start(struct raft_http_reader *reader, char *line)
{
    /* The line is "GET /kv/colour HTTP/1.1". */
    char *target = strchr(line, ' ');
    char *version = strrchr(line, ' ');
    size_t method_bytes = strspn(line, TOKEN);
    bool has_two_blanks = target != nullptr && version != target;
    if (!has_two_blanks || method_bytes == 0 || line + method_bytes != target) {
        raft_http_reader_refuse(reader, 400, "the first line is not METHOD PATH HTTP/1.1");
        return;
    }

    *target++ = '\0';
    *version++ = '\0';
    if (read_version(reader, version)) {
        reader->method = raft_strdup(line);
        reader->part = RAFT_HTTP_HEADERS;
        read_target(reader, target);
    }
}

/* -- headers ------------------------------------------------------------------------------------*/

static void read_host(struct raft_http_reader *reader, const char *value)
{
    if (reader->has_host || !is_host(value)) {
        raft_http_reader_refuse(reader, 400, "the Host header is repeated or malformed");
        return;
    }

    reader->has_host = true;
    if (reader->host == nullptr) {
        reader->host = raft_strdup(value);
    }
}

static void read_content_length(struct raft_http_reader *reader, const char *value)
{
    size_t digits = strspn(value, DIGITS);
    if (reader->has_length || digits == 0 || value[digits] != '\0') {
        raft_http_reader_refuse(reader, 400, "the Content-Length is repeated or not a number");
        return;
    }

    reader->has_length = true;
    for (size_t i = 0; i < digits; i++) {
        reader->left = reader->left * 10 + (size_t)(value[i] - '0');

        /* The check after each digit also prevents an overflow. */
        if (reader->left > RAFT_HTTP_BODY_BYTES_MAX) {
            raft_http_reader_refuse(reader, 413, "the body has more than 2 MiB");
            return;
        }
    }
}

/* Reads a list of codings, such as "gzip, chunked", which may continue in another header. "chunked"
 * must be the last. */
static void read_transfer_encoding(struct raft_http_reader *reader, const char *value)
{
    const char *at = value;
    do {
        at += strspn(at, " \t");
        size_t bytes = strcspn(at, ",");
        if (reader->is_chunked || bytes == 0) {
            raft_http_reader_refuse(reader, 400, NOT_CHUNKED);
            return;
        }

        size_t name_bytes = strspn(at, TOKEN);
        reader->is_chunked = name_bytes == strlen("chunked") &&
                             strncasecmp(at, "chunked", name_bytes) == 0 &&
                             name_bytes + strspn(at + name_bytes, " \t") == bytes;
        reader->has_other_coding |= !reader->is_chunked;
        at += bytes;
    } while (*at++ == ',');
}

static void read_expect(struct raft_http_reader *reader, const char *value)
{
    if (strcasecmp(value, "100-continue") != 0) {
        raft_http_reader_refuse(reader, 417, "the only expectation supported is 100-continue");
        return;
    }

    reader->expects_continue = !reader->is_http_1_0; /* RFC 9110, 10.1.1 */
}

/* Reads a list: some clients send "TE, close". */
static void read_connection(struct raft_http_reader *reader, const char *value)
{
    for (const char *at = value; *at != '\0';) {
        at += strspn(at, ", \t");
        size_t bytes = strcspn(at, ", \t");
        reader->is_closing |= bytes == strlen("close") && strncasecmp(at, "close", bytes) == 0;
        reader->is_kept |=
            bytes == strlen("keep-alive") && strncasecmp(at, "keep-alive", bytes) == 0;
        at += bytes;
    }
}

void raft_http_read_header(struct raft_http_reader *reader, char *line)
{
    static const struct {
        const char *name;
        void (*read)(struct raft_http_reader *reader, const char *value);
    } rows[] = {{"Host", read_host},
                {"Content-Length", read_content_length},
                {"Transfer-Encoding", read_transfer_encoding},
                {"Connection", read_connection},
                {"Expect", read_expect}};

    /* The line is "Content-Length: 5". */
    size_t name_bytes = strspn(line, TOKEN);
    if (name_bytes == 0 || line[name_bytes] != ':') {
        raft_http_reader_refuse(reader, 400,
                                "a header is not NAME: VALUE, without a blank before the colon");
        return;
    }

    if (reader->part == RAFT_HTTP_TRAILERS) {
        return; /* No header that matters here may come after the body. */
    }

    /* Blanks around the value are no part of it. */
    char *value = line + name_bytes + 1;
    value += strspn(value, " \t");
    size_t bytes = strlen(value);
    while (bytes > 0 && (value[bytes - 1] == ' ' || value[bytes - 1] == '\t')) {
        value[--bytes] = '\0';
    }

    line[name_bytes] = '\0';
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        if (strcasecmp(line, rows[i].name) == 0) {
            rows[i].read(reader, value);
            return;
        }
    }

    /* Other headers are stored as name and value, each with its terminating 0. */
    raft_buffer_add(&reader->headers, line, name_bytes + 1);
    raft_buffer_add(&reader->headers, value, bytes + 1);
}

const char *raft_http_find_header(const struct raft_http_reader *reader, const char *name,
                                  const char *after)
{
    const struct raft_buffer *headers = &reader->headers;
    size_t at = after != nullptr ? (size_t)(after - headers->data) + strlen(after) + 1 : 0;
    while (at < headers->bytes) {
        const char *key = headers->data + at;
        const char *value = key + strlen(key) + 1;
        if (strcasecmp(key, name) == 0) {
            return value;
        }
        at = (size_t)(value - headers->data) + strlen(value) + 1;
    }
    return nullptr;
}

int raft_http_evaluate_conditions(const struct raft_http_reader *reader)
{
    const char *match = raft_http_find_header(reader, "If-Match", nullptr);

    /* No answer has an entity tag, so only "*" can match. */
    if (match != nullptr && strcmp(match, "*") != 0) {
        return 412;
    }

    const char *none_match = raft_http_find_header(reader, "If-None-Match", nullptr);
    return none_match != nullptr && strcmp(none_match, "*") == 0 ? 304 : 200;
}

/* Returns whether a request with this method may have a body. For other methods, a proxy may assume
 * that there is none, and would read the body as the next request. */
static bool may_have_body(const char *method)
{
    static const char *const methods[] = {"GET", "PUT", "POST", "DELETE", "PATCH", "OPTIONS"};
    for (size_t i = 0; i < sizeof methods / sizeof methods[0]; i++) {
        if (strcmp(method, methods[i]) == 0) {
            return true;
        }
    }
    return false;
}

void raft_http_check_headers(struct raft_http_reader *reader)
{
    const char *wrong = nullptr;
    if (!reader->has_host && !reader->is_http_1_0) {
        wrong = "the Host header is missing";
    } else if (reader->has_other_coding && !reader->is_chunked) {
        wrong = NOT_CHUNKED; /* The end of the body is unknown: RFC 9112, 6.3. */
    } else if (reader->is_chunked && reader->has_length) {
        wrong = "the request has both Content-Length and Transfer-Encoding";
    } else if (reader->is_chunked && (reader->is_http_1_0 || reader->has_bare_lf)) {
        wrong = "chunks need HTTP/1.1 and lines that end with CR LF";
    } else if ((reader->is_chunked || reader->left > 0) && !may_have_body(reader->method)) {
        wrong = "a request with this method cannot have a body";
    }

    if (wrong != nullptr) {
        raft_http_reader_refuse(reader, 400, wrong);
    } else if (reader->has_other_coding) { /* RFC 9112, 6.1 */
        raft_http_reader_refuse(reader, 501, "chunked is the only supported transfer coding");
    }
}
