/* SPDX-License-Identifier: MIT
 *
 * Text files from different editors give the same text; other encodings are refused by name.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/input.h"
#include "unit/files_fixture.h"

#define BYTES(text) text, sizeof text - 1

static enum raft_error read_bytes(const void *data, size_t bytes, char **text, char *message,
                                  size_t message_bytes)
{
    char path[TEMP_PATH_BYTES];
    int fd = temp_file(path);
    size_t count = 0;
    assert_true(fd >= 0);
    assert_int_equal(write(fd, data, bytes), bytes);
    close(fd);
    enum raft_error error = raft_input_read(path, 4096, text, &count, message, message_bytes);
    unlink(path);
    assert_true(error != RAFT_OK || strlen(*text) == count);
    memmove(message, message + strcspn(message, ":"), strlen(message + strcspn(message, ":")) + 1);
    return error;
}

static void line_ends_and_byte_order_marks_do_not_matter(void **state)
{
    static const struct {
        const char *text;
        size_t bytes;
    } forms[] = {
        {BYTES("a\n\nb\n")},
        {BYTES("a\r\n\r\nb\r\n")},
        {BYTES("a\r\rb\r")},
        {BYTES("a\n\r\nb\r\n")},
        {BYTES("\xef\xbb\xbf"
               "a\r\n\r\nb\r")},
    };
    (void)state;
    for (size_t i = 0; i < sizeof forms / sizeof forms[0]; i++) {
        char message[256] = "";
        char *text = nullptr;
        assert_int_equal(read_bytes(forms[i].text, forms[i].bytes, &text, message, sizeof message),
                         RAFT_OK);
        assert_string_equal(text, "a\n\nb\n");
        free(text);
    }
}

#define NOT_UTF8 " is not UTF-8 text, but perhaps UTF-16 or Latin-1; save it as UTF-8"

static void other_encodings_are_refused_with_their_position(void **state)
{
    static const struct {
        const char *text;
        size_t bytes;
        const char *message;
    } cases[] = {
        {BYTES("\xff\xfe\n\0"), ":1: byte 1 of the line (ff)" NOT_UTF8},
        {BYTES("a\0b\0"), ":1: byte 2 of the line (00)" NOT_UTF8},
        {BYTES("\0\0\0a\0\0\0b"), ":1: byte 1 of the line (00)" NOT_UTF8},
        {BYTES("a\r\nb\rcaf\xe9\n"), ":3: byte 4 of the line (e9)" NOT_UTF8},
        {BYTES("\xef\xbb\xbf\xc3\xa9\xe9"), ":1: byte 3 of the line (e9)" NOT_UTF8},
        {BYTES("ab\nc\0"), ":2: byte 2 of the line (00)" NOT_UTF8},
        {BYTES("\xed\xa0\x80"), ":1: byte 1 of the line (ed)" NOT_UTF8},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        char message[256] = "";
        char *text = nullptr;
        assert_int_equal(read_bytes(cases[i].text, cases[i].bytes, &text, message, sizeof message),
                         RAFT_MALFORMED);
        assert_string_equal(message, cases[i].message);
        assert_null(text);
    }
}

static void unreadable_files_are_refused_at_once(void **state)
{
    static const struct {
        const char *path;
        enum raft_error error;
        const char *message;
    } cases[] = {
        {"/dev/zero", RAFT_TOO_LARGE, "/dev/zero: it is larger than 4 KiB"},
        {"/tmp", RAFT_INVALID, "/tmp: it is a directory, not a file"},
        {"/nosuch", RAFT_NOT_FOUND, "/nosuch: cannot read it: No such file or directory"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        char message[256] = "";
        char *text = nullptr;
        size_t bytes = 0;
        assert_int_equal(
            raft_input_read(cases[i].path, 4096, &text, &bytes, message, sizeof message),
            cases[i].error);
        assert_string_equal(message, cases[i].message);
        assert_null(text);
    }
}

static void a_file_may_have_exactly_the_largest_size(void **state)
{
    char bytes[4097];
    char message[256] = "";
    char *text = nullptr;
    (void)state;
    memset(bytes, 'a', sizeof bytes);
    assert_int_equal(read_bytes(bytes, 4096, &text, message, sizeof message), RAFT_OK);
    assert_int_equal(strlen(text), 4096);
    free(text);
    assert_int_equal(read_bytes(bytes, 4097, &text, message, sizeof message), RAFT_TOO_LARGE);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(line_ends_and_byte_order_marks_do_not_matter),
        cmocka_unit_test(other_encodings_are_refused_with_their_position),
        cmocka_unit_test(unreadable_files_are_refused_at_once),
        cmocka_unit_test(a_file_may_have_exactly_the_largest_size),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
