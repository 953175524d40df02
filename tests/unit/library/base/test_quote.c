/* SPDX-License-Identifier: MIT
 *
 * bash reads a quoted word as the same bytes; plain words are not quoted.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "base/quote.h"

static void only_words_with_special_characters_are_quoted(void **state)
{
    (void)state;
    static const struct {
        const char *bytes;
        const char *quoted;
    } rows[] = {
        {"blue", "blue"},
        {"a b", "'a b'"},
        {"", "''"},
        {"it's", "'it'\\''s'"},
        {"$HOME", "'$HOME'"},
        {"n1>n2", "'n1>n2'"},
        {"größe", "größe"},
        {"\x1b[31m", "$'\\x1b[31m'"},
        {"a\\b", "$'a\\\\b'"},
        {"\xff'\n", "$'\\xff\\'\\n'"},
        {"~", "'~'"},
        {"a\u2013b", "'a\u2013b'"},
        {"a\u00a0b", "'a\u00a0b'"},
    };
    char text[64];
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        raft_quote((struct raft_span){rows[i].bytes, strlen(rows[i].bytes)}, text, sizeof text);
        assert_string_equal(text, rows[i].quoted);
    }
}

static void a_long_word_is_cut_and_its_quote_closed(void **state)
{
    (void)state;
    char text[32];
    static const char word[] = "one two three four five six seven";
    raft_quote((struct raft_span){word, sizeof word - 1}, text, sizeof text);
    assert_string_equal(text, "'one two three four five si'...");
    raft_quote((struct raft_span){word, 26}, text, sizeof text);
    assert_string_equal(text, "'one two three four five si'");
}

static void only_harmless_ascii_characters_are_plain(void **state)
{
    char plain[128] = "";
    (void)state;
    for (char word[2] = "\1"; word[0] < 127; word[0]++) {
        if (strcmp(raft_quote_word(word).text, word) == 0) {
            plain[strlen(plain)] = word[0];
        }
    }
    assert_string_equal(plain,
                        "%+,-./0123456789:=@ABCDEFGHIJKLMNOPQRSTUVWXYZ_abcdefghijklmnopqrstuvwxyz");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_words_with_special_characters_are_quoted),
        cmocka_unit_test(a_long_word_is_cut_and_its_quote_closed),
        cmocka_unit_test(only_harmless_ascii_characters_are_plain),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
