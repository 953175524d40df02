/* SPDX-License-Identifier: MIT
 *
 * What the headers of a request say about its token, its origin and its connection.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "http/http_origin.h"

static struct raft_http_reader reader;

/* The result is valid until the next call. */
static const struct raft_http_reader *read_headers(const char *headers)
{
    char text[256];
    raft_http_reader_next(&reader);
    snprintf(text, sizeof text, "GET / HTTP/1.1\r\nHost: a:1\r\n%s\r\n\r\n", headers);
    assert_int_equal(raft_http_reader_take(&reader, text, strlen(text)), strlen(text));
    assert_int_equal(reader.part, RAFT_HTTP_WHOLE);
    return &reader;
}

static void each_byte_of_the_token_counts(void **state)
{
    static const char *const values[] = {"Bearer abc", "bEARER   abc ", "Bearer xbc", "Bearer axc",
                                         "Bearer abx", "Bearer ABC",    "Bearer ab",  "Bearer abcd",
                                         "Bearerabc",  "Digest abc",    "abc"};
    char header[64];
    (void)state;
    for (size_t i = 0; i < sizeof values / sizeof values[0]; i++) {
        snprintf(header, sizeof header, "authorization: %s", values[i]);
        assert_int_equal(raft_http_has_token(read_headers(header), "abc"), i < 2);
    }
}

static void a_page_must_have_the_origin_of_the_node(void **state)
{
    static const char *const own[] = {"A: b", "Origin: HTTP://A:1", "Sec-Fetch-Site: none",
                                      "Sec-Fetch-Site: same-origin"};
    static const char *const other[] = {"Origin: http://a:2",
                                        "Origin: http://a:11",
                                        "Origin: http://a",
                                        "Origin: file://a:1",
                                        "Origin: null",
                                        "Sec-Fetch-Site: same-site",
                                        "Sec-Fetch-Site: none\r\nOrigin: http://b:1"};
    (void)state;
    for (size_t i = 0; i < sizeof own / sizeof own[0]; i++) {
        assert_false(raft_http_is_from_page(read_headers(own[i])));
    }
    for (size_t i = 0; i < sizeof other / sizeof other[0]; i++) {
        assert_true(raft_http_is_from_page(read_headers(other[i])));
    }
}

static void a_local_name_is_as_the_manual_says(void **state)
{
    static const char *const local[] = {nullptr,         "db:80",       "db.",
                                        "192.0.2.1:80",  "[::1]:80",    "a.localhost",
                                        "a.localdomain", "a.LOCAL.:80", "a.b.internal"};
    static const char *const other[] = {"0.0.0.0:80",        "[::]",
                                        "[::ffff:7f00:1]",   "a.example",
                                        "a.xlocal",          "a.local.example",
                                        "127.0.0.1.example", "localhost.example."};
    (void)state;
    for (size_t i = 0; i < sizeof local / sizeof local[0]; i++) {
        assert_true(raft_http_is_local_name(local[i]));
    }
    for (size_t i = 0; i < sizeof other / sizeof other[0]; i++) {
        assert_false(raft_http_is_local_name(other[i]));
    }
}

static void conditions_and_connection_options_are_read(void **state)
{
    (void)state;
    assert_int_equal(raft_http_evaluate_conditions(read_headers("If-Match: *")), 200);
    assert_int_equal(raft_http_evaluate_conditions(read_headers("If-None-Match: \"a\"")), 200);
    assert_int_equal(raft_http_evaluate_conditions(read_headers("If-None-Match: *")), 304);
    read_headers("If-None-Match: *\r\nIf-Match: \"a\"");
    assert_int_equal(raft_http_evaluate_conditions(&reader), 412);
    read_headers("Connection: Close,TE");
    assert_true(reader.is_closing && !reader.is_kept);
    read_headers("Connection: closed, Keep-Alive");
    assert_true(!reader.is_closing && reader.is_kept);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_byte_of_the_token_counts),
        cmocka_unit_test(a_page_must_have_the_origin_of_the_node),
        cmocka_unit_test(a_local_name_is_as_the_manual_says),
        cmocka_unit_test(conditions_and_connection_options_are_read),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
