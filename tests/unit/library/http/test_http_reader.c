/* SPDX-License-Identifier: MIT
 *
 * The HTTP parser: which requests it accepts and refuses. The result must not depend on how the
 * bytes were split.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "http/http_reader.h"

#define PUT     "PUT /a HTTP/1.1\r\nHost: x\r\n"
#define CHUNKED PUT "Transfer-Encoding: chunked\r\n\r\n"

/* Parses the text in pieces of this size; returns how many bytes were taken. */
static size_t read_pieces(struct raft_http_reader *reader, const char *text, size_t piece)
{
    size_t bytes = strlen(text);
    size_t at = 0;
    while (at < bytes && reader->part < RAFT_HTTP_WHOLE) {
        size_t next = piece < bytes - at ? piece : bytes - at;
        at += raft_http_reader_take(reader, text + at, next);
    }
    return at;
}

static void test_a_request_is_read(void **state)
{
    static const struct {
        const char *text;
        const char *method;
        const char *target;
        const char *host;
        const char *a; /* the header A */
        const char *body;
    } cases[] = {
        {"GET /a?b=c HTTP/1.1\r\nHost: x:1\r\nA:  b \r\n\r\n", "GET", "/a?b=c", "x:1", "b", ""},
        {PUT "Content-Length: 3\r\n\r\none", "PUT", "/a", "x", "", "one"},
        {PUT "content-length:\t003 \r\n\r\none", "PUT", "/a", "x", "", "one"},
        {PUT "Content-Length: 0\r\n\r\n", "PUT", "/a", "x", "", ""},
        {CHUNKED "3\r\none\r\n0004;a=\"b\"\r\n two\r\n0 ; c\r\nX: trailer\r\n\r\n", "PUT", "/a",
         "x", "", "one two"},
        {CHUNKED "A\r\n0123456789\r\n0\r\nA: b\r\nContent-Length: x\r\n\r\n", "PUT", "/a", "x", "",
         "0123456789"},
        {"POST HTTPS://y HTTP/1.1\r\nHost: x\r\nB: a\r\nA: b\t\r\n\r\n", "POST", "/", "y", "b", ""},
        {"\r\nGET / HTTP/1.1\r\nHost:\r\n\r\n", "GET", "/", "", "", ""},
        {"GET / HTTP/1.0\r\n\r\n", "GET", "/", nullptr, "", ""},
        {"GET / HTTP/1.1\nHost: x\n\n", "GET", "/", "x", "", ""},
        {"GET http://y:2/b?c HTTP/1.1\r\nHost: x\r\n\r\n", "GET", "/b?c", "y:2", "", ""},
        {"GET http://[::1]?c HTTP/1.1\r\nHost: x\r\n\r\n", "GET", "/?c", "[::1]", "", ""},
        {"OPTIONS * HTTP/1.1\r\nHost: x\r\n\r\n", "OPTIONS", "*", "x", "", ""},
        {"CONNECT x:80 HTTP/1.1\r\nHost: x:80\r\n\r\n", "CONNECT", "x:80", "x:80", "", ""},
        {"DELETE /a HTTP/1.1\r\nHost: x\r\nContent-Length: 1\r\n\r\nb", "DELETE", "/a", "x", "",
         "b"},
        {"HEAD /a HTTP/1.1\r\nHost: x\r\nContent-Length: 0\r\n\r\n", "HEAD", "/a", "x", "", ""},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        for (size_t piece = 1; piece < 200; piece++) {
            struct raft_http_reader reader = {.part = RAFT_HTTP_START};
            char text[256];
            (void)snprintf(text, sizeof text, "%sGET",
                           cases[i].text); /* the start of the next request */
            assert_int_equal(read_pieces(&reader, text, piece), strlen(cases[i].text));
            assert_int_equal(reader.part, RAFT_HTTP_WHOLE);
            assert_string_equal(reader.method, cases[i].method);
            assert_string_equal(reader.target, cases[i].target);
            const char *a = raft_http_find_header(&reader, "a", nullptr);
            assert_string_equal(a != nullptr ? a : "", cases[i].a);
            assert_string_equal(reader.body.data != nullptr ? reader.body.data : "", cases[i].body);
            if (cases[i].host == nullptr) {
                assert_null(reader.host);
            } else {
                assert_string_equal(reader.host, cases[i].host);
            }
            raft_http_reader_next(&reader);
        }
    }
}

/* The expected reason must contain this text. */
static const struct {
    const char *text;
    int code;
    const char *reason;
} wrong[] = {
    /* lengths */
    {PUT "Content-Length: +3\r\n\r\n", 400, "not a number"},
    {PUT "Content-Length: -1\r\n\r\n", 400, "not a number"},
    {PUT "Content-Length: 0x3\r\n\r\n", 400, "not a number"},
    {PUT "Content-Length: 3,3\r\n\r\n", 400, "not a number"},
    {PUT "Content-Length: 3 3\r\n\r\n", 400, "not a number"},
    {PUT "Content-Length:\r\n\r\n", 400, "not a number"},
    {PUT "Content-Length: 3\r\nContent-Length: 3\r\n\r\n", 400, "repeated"},
    {PUT "Content-Length: 2097153\r\n\r\n", 413, "2 MiB"},
    {PUT "Content-Length: 18446744073709551617\r\n\r\n", 413, "2 MiB"},
    {PUT "Content-Length: 3\r\nTransfer-Encoding: chunked\r\n\r\n", 400, "both"},
    {PUT "Transfer-Encoding: chunked\r\nContent-Length: 3\r\n\r\n", 400, "both"},
    {PUT "Transfer-Encoding: gzip, chunked\r\n\r\n", 501, "only supported"},
    {PUT "Transfer-Encoding: x;a=b ,gzip,\tChunked\r\n\r\n", 501, "only supported"},
    {PUT "Transfer-Encoding: gzip\r\nTransfer-Encoding: chunked\r\n\r\n", 501, "only supported"},
    {PUT "Transfer-Encoding: gzip, chunked\r\nContent-Length: 3\r\n\r\n", 400, "both"},
    {PUT "Transfer-Encoding: gzip\r\nContent-Length: 3\r\n\r\n", 400, "only be chunked"},
    {PUT "Transfer-Encoding: chunked , gzip\r\n\r\n", 400, "only be chunked"},
    {PUT "Transfer-Encoding: chunked, chunked\r\n\r\n", 400, "once"},
    {PUT "Transfer-Encoding: chunked;a=b\r\n\r\n", 400, "only be chunked"},
    {PUT "Transfer-Encoding: chunked,\r\n\r\n", 400, "only be chunked"},
    {PUT "Transfer-Encoding: ,chunked\r\n\r\n", 400, "only be chunked"},
    {PUT "Transfer-Encoding:\r\n\r\n", 400, "only be chunked"},
    {PUT "Transfer-Encoding: identity\r\n\r\n", 400, "only be chunked"},
    {PUT "Transfer-Encoding: xchunked\r\n\r\n", 400, "only be chunked"},
    {PUT "Transfer-Encoding: chunked\r\nTransfer-Encoding: chunked\r\n\r\n", 400, "once"},
    {"PUT / HTTP/1.0\r\nTransfer-Encoding: chunked\r\n\r\n", 400, "need HTTP/1.1"},
    {"PUT / HTTP/1.1\nHost: x\nTransfer-Encoding: chunked\n\n", 400, "end with CR LF"},
    {"HEAD / HTTP/1.1\r\nHost: x\r\nContent-Length: 3\r\n\r\n", 400, "cannot have a body"},
    {"TRACE / HTTP/1.1\r\nHost: x\r\nContent-Length: 3\r\n\r\n", 400, "cannot have a body"},
    {"BREW / HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n", 400, "cannot have a body"},
    /* chunks */
    {CHUNKED "0x3\r\n", 400, "hexadecimal"},
    {CHUNKED "+3\r\n", 400, "hexadecimal"},
    {CHUNKED "-3\r\n", 400, "hexadecimal"},
    {CHUNKED " 3\r\n", 400, "hexadecimal"},
    {CHUNKED "3 \r\n", 400, "hexadecimal"},
    {CHUNKED "\r\n", 400, "hexadecimal"},
    {CHUNKED ";a\r\n", 400, "hexadecimal"},
    {CHUNKED "3\r\nfour\r\n", 400, "longer"},
    {CHUNKED "3\r\none\n", 400, "CR LF"},
    {CHUNKED "3\none\r\n", 400, "CR LF"},
    {CHUNKED "200001\r\n", 413, "2 MiB"},
    {CHUNKED "ffffffffffffffffffff3\r\n", 413, "2 MiB"},
    {CHUNKED "0\r\nno trailer\r\n\r\n", 400, "NAME: VALUE"},
    /* headers */
    {"GET / HTTP/1.1\r\n\r\n", 400, "Host header is missing"},
    {"GET / HTTP/1.1\r\nHost: x\r\nHost: x\r\n\r\n", 400, "Host header is repeated"},
    {"GET / HTTP/1.0\r\nHost: x\r\nHost: y\r\n\r\n", 400, "Host header is repeated"},
    {"GET / HTTP/1.1\r\nHost: x, y\r\n\r\n", 400, "malformed"},
    {"GET / HTTP/1.1\r\nHost: x@y\r\n\r\n", 400, "malformed"},
    {"GET / HTTP/1.1\r\nHost: x:y\r\n\r\n", 400, "malformed"},
    {"GET / HTTP/1.1\r\nHost: [::1\r\n\r\n", 400, "malformed"},
    {PUT "Content-Length : 3\r\n\r\n", 400, "NAME: VALUE"},
    {PUT "Content-Length\t: 3\r\n\r\n", 400, "NAME: VALUE"},
    {PUT " Content-Length: 3\r\n\r\n", 400, "NAME: VALUE"},
    {PUT "A: b\r\n folded\r\n\r\n", 400, "NAME: VALUE"},
    {PUT ": no name\r\n\r\n", 400, "NAME: VALUE"},
    {PUT "no colon\r\n\r\n", 400, "NAME: VALUE"},
    {PUT "A: b\nContent-Length: 3\r\n\r\n", 400, "CR LF"},
    {PUT "A: b\rContent-Length: 3\r\n\r\n", 400, "control"},
    {PUT "A: b\x01\r\n\r\n", 400, "control"},
    {PUT "A: b\x7f\r\n\r\n", 400, "control"},
    {PUT "Expect: tea\r\n\r\n", 417, "100-continue"},
    /* the first line */
    {"\r\n\r\n", 400, "first line"},
    {"GET /\r\n", 400, "first line"},
    {" GET / HTTP/1.1\r\n", 400, "first line"},
    {"GET  / HTTP/1.1\r\n", 400, "blank"},
    {"GET /a b HTTP/1.1\r\n", 400, "blank"},
    {"GET / HTTP/1.1 \r\n", 400, "first line"},
    {"GET / http/1.1\r\n", 400, "first line"},
    {"GET / HTTP/11.1\r\n", 400, "first line"},
    {"G(T / HTTP/1.1\r\n", 400, "first line"},
    {"GET a HTTP/1.1\r\n", 400, "begin with /"},
    {"GET http:///a HTTP/1.1\r\n", 400, "host in the first line"},
    {"GET http://a@b/ HTTP/1.1\r\n", 400, "host in the first line"},
    {"PRI * HTTP/2.0\r\n", 505, "supported"},
    {"\x16\x03\x01\r\n", 400, "https"},
};

static void test_ambiguous_requests_are_refused(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++) {
        for (size_t piece = 1; piece < 200; piece += 7) {
            struct raft_http_reader reader = {.part = RAFT_HTTP_START};
            (void)read_pieces(&reader, wrong[i].text, piece);
            if (reader.part != RAFT_HTTP_REFUSED) {
                print_error("not refused: %s\n", wrong[i].text);
            }
            assert_int_equal(reader.part, RAFT_HTTP_REFUSED);
            assert_int_equal(reader.refusal.code, wrong[i].code);
            if (strstr(reader.refusal.reason, wrong[i].reason) == nullptr) {
                fail_msg("%s: %s", wrong[i].text, reader.refusal.reason);
            }
            raft_http_reader_next(&reader);
        }
    }
}

/* Each fills the limit with something else: the method, the path, one header, many headers,
 * extensions or trailers. */
static void test_headers_have_a_limit(void **state)
{
    static const struct {
        const char *start;
        const char *more;
        int code;
        const char *reason;
    } ways[] = {{"GET", "x", 400, "the first line is not METHOD PATH HTTP/1.1"},
                {"GET /", "x", 414, "the path has more than 16 KiB"},
                {PUT "A: ", "x", 431, "the headers have more than 16 KiB"},
                {PUT, "b", 431, "the headers have more than 16 KiB"},
                {CHUNKED, "1;extension\r\na\r\n", 431, "the headers have more than 16 KiB"},
                {CHUNKED "0\r\n", "b", 431, "the headers have more than 16 KiB"}};
    (void)state;
    for (size_t i = 0; i < sizeof ways / sizeof ways[0]; i++) {
        struct raft_http_reader reader = {.part = RAFT_HTTP_START};
        size_t bytes = read_pieces(&reader, ways[i].start, 1000);
        while (bytes < 4 * RAFT_HTTP_HEADER_BYTES_MAX && reader.part != RAFT_HTTP_REFUSED) {
            bytes += read_pieces(&reader, ways[i].more, 1000);
        }
        assert_int_equal(reader.part, RAFT_HTTP_REFUSED);
        assert_int_equal(reader.refusal.code, ways[i].code);
        assert_string_equal(reader.refusal.reason, ways[i].reason);
        raft_http_reader_next(&reader);
    }
}

/* The method is too long, with a path after the limit. */
static void test_the_answer_does_not_depend_on_later_bytes(void **state)
{
    static char text[RAFT_HTTP_HEADER_BYTES_MAX + 100];
    (void)state;
    memset(text, 'G', sizeof text - 1);
    (void)snprintf(text + sizeof text - 20, 20, " / HTTP/1.1");
    for (size_t piece = 1; piece < 2 * sizeof text; piece *= 2) {
        struct raft_http_reader reader = {.part = RAFT_HTTP_START};
        (void)read_pieces(&reader, text, piece);
        assert_int_equal(reader.refusal.code, 400);
        raft_http_reader_next(&reader);
    }
}

/* A zero byte does not end a line, and a body may contain it. */
static void test_zero_bytes_are_allowed_in_a_body(void **state)
{
    static const char bad[] = PUT "A: b\0\r\n\r\n";
    static const char good[] = PUT "Content-Length: 3\r\n\r\na\0b";
    struct raft_http_reader reader = {.part = RAFT_HTTP_START};
    (void)state;
    (void)raft_http_reader_take(&reader, bad, sizeof bad - 1);
    assert_int_equal(reader.part, RAFT_HTTP_REFUSED);
    raft_http_reader_next(&reader);
    assert_int_equal(raft_http_reader_take(&reader, good, sizeof good - 1), sizeof good - 1);
    assert_int_equal(reader.part, RAFT_HTTP_WHOLE);
    assert_int_equal(reader.body.bytes, 3);
    assert_memory_equal(reader.body.data, "a\0b", 3);
    raft_http_reader_next(&reader);
}

static void test_100_continue_is_sent_once(void **state)
{
    static const char text[] = PUT "Content-Length: 3\r\nExpect: 100-Continue\r\n\r\n";
    struct raft_http_reader reader = {.part = RAFT_HTTP_START};
    (void)state;
    assert_false(raft_http_reader_is_awaited(&reader));
    (void)raft_http_reader_take(&reader, text, sizeof text - 3);
    assert_false(raft_http_reader_is_awaited(&reader));
    (void)raft_http_reader_take(&reader, text + sizeof text - 3, 2);
    assert_true(raft_http_reader_is_awaited(&reader));
    assert_false(raft_http_reader_is_awaited(&reader));
    raft_http_reader_next(&reader);
}

/* Returns the status of the refusal, or 0 if the request is not refused. */
static int read_refusal(const char *text, size_t piece)
{
    struct raft_http_reader reader = {.part = RAFT_HTTP_START};
    (void)read_pieces(&reader, text, piece);
    int code = reader.part == RAFT_HTTP_REFUSED ? reader.refusal.code : 0;
    raft_http_reader_next(&reader);
    return code;
}

static void test_each_limit_is_exact(void **state)
{
    static char text[RAFT_HTTP_HEADER_BYTES_MAX + 2];
    (void)state;
    for (int more = 0; more < 2; more++) {
        (void)snprintf(text, sizeof text, PUT "Content-Length: %d\r\n\r\n",
                       RAFT_HTTP_BODY_BYTES_MAX + more);
        assert_int_equal(read_refusal(text, 100), more * 413);
        (void)snprintf(text, sizeof text, CHUNKED "3\r\none\r\n2\r\nto\r\n%x\r\n",
                       RAFT_HTTP_BODY_BYTES_MAX - 5 + more);
        assert_int_equal(read_refusal(text, 100), more * 413);
        (void)snprintf(text, sizeof text, PUT "A: %0*d\r\n\r\n",
                       RAFT_HTTP_HEADER_BYTES_MAX - (int)strlen(PUT "A: \r\n\r\n") + more, 0);
        assert_int_equal(read_refusal(text, 1000), more * 431);
    }
}

static void test_100_continue_is_not_sent_to_http_1_0_or_after_the_body_has_begun(void **state)
{
    static const char *const texts[] = {
        "PUT / HTTP/1.0\r\nContent-Length: 3\r\nExpect: 100-continue\r\n\r\n",
        PUT "Content-Length: 3\r\nExpect: 100-continue\r\n\r\no",
        PUT "Transfer-Encoding: chunked\r\nExpect: 100-continue\r\n\r\n3",
        PUT "Transfer-Encoding: chunked\r\nExpect: 100-continue\r\n\r\n"};
    (void)state;
    for (size_t i = 0; i < 4; i++) {
        struct raft_http_reader reader = {.part = RAFT_HTTP_START};
        (void)read_pieces(&reader, texts[i], 1000);
        assert_int_equal(raft_http_reader_is_awaited(&reader), i == 3);
        raft_http_reader_next(&reader);
    }
}

/* The lines around a chunk do not count as headers. */
static void test_a_body_may_have_thousands_of_chunks(void **state)
{
    struct raft_http_reader reader = {.part = RAFT_HTTP_START};
    (void)state;
    (void)read_pieces(&reader, CHUNKED, 1000);
    for (int i = 0; i < 20000; i++) {
        (void)read_pieces(&reader, "000001\r\na\r\n", 1000);
    }
    (void)read_pieces(&reader, "0\r\n\r\n", 1000);
    assert_true(reader.part == RAFT_HTTP_WHOLE && reader.body.bytes == 20000);
    raft_http_reader_next(&reader);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_request_is_read),
        cmocka_unit_test(test_ambiguous_requests_are_refused),
        cmocka_unit_test(test_headers_have_a_limit),
        cmocka_unit_test(test_each_limit_is_exact),
        cmocka_unit_test(test_the_answer_does_not_depend_on_later_bytes),
        cmocka_unit_test(test_zero_bytes_are_allowed_in_a_body),
        cmocka_unit_test(test_100_continue_is_sent_once),
        cmocka_unit_test(test_100_continue_is_not_sent_to_http_1_0_or_after_the_body_has_begun),
        cmocka_unit_test(test_a_body_may_have_thousands_of_chunks),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
