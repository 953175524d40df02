/* SPDX-License-Identifier: MIT
 *
 * Splitting a line into words, wrapping, typing mistakes and UTF-8.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "base/lookalike.h"
#include "base/text.h"
#include "base/words.h"

static const char *find_value(const void *context, const char *name)
{
    (void)context;
    if (strcmp(name, "a") == 0) {
        return "x y";
    }
    if (strcmp(name, "_B2") == 0) {
        return "$a";
    }
    return nullptr;
}

/* Returns each word after a |, or after a ! if it counts as quoted. */
static const char *split(const char *line, struct raft_words_rules rules)
{
    static char text[512];
    struct raft_words words;
    char message[128];
    bool is_split = raft_words_split(line, &rules, &words, message, sizeof message);
    text[0] = 0;
    for (size_t i = 0; i < words.count; i++) {
        raft_text_append(text, sizeof text, words.is_quoted[i] ? "!%s" : "|%s", words.words[i]);
    }
    raft_words_finish(&words);
    return is_split ? text : "refused";
}

static void a_line_is_split_as_in_a_shell(void **state)
{
    static const char *const cases[][2] = {{" a\tb  c ", "|a|b|c"},
                                           {"'' a''b \"c d\"e", "!|ab!c de"},
                                           {"'$a\\' \"$a\\\"\\$a\"", "!$a\\!x y\"$a"},
                                           {"\\> > a\\ b", "!>|>|a b"},
                                           {"$a ${a}b $_B2 c$a.", "!x y!x yb!$a|cx y."},
                                           {"a$ b$1", "|a$|b$1"},
                                           {"a \\\n b\nc", "|a|b|c"},
                                           {"a#b '#' # c", "|a#b!#"},
                                           {"'\u2013'", "!\u2013"},
                                           {"a\u2013", "refused"},
                                           {"$ab", "refused"},
                                           {"\"$b\"", "refused"},
                                           {"${a", "refused"},
                                           {"${}", "refused"},
                                           {"'a", "refused"},
                                           {"a\\", "refused"}};
    const struct raft_words_rules rules = {.value = find_value, .has_comments = true};
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        assert_string_equal(split(cases[i][0], rules), cases[i][1]);
    }
    assert_string_equal(split("$a # b", (struct raft_words_rules){0}), "|$a|#|b");
    assert_string_equal(split("a b  c", (struct raft_words_rules){.words_max = 2}), "|a|b  c");
}

static void the_number_of_words_is_limited(void **state)
{
    char line[2 * RAFT_WORDS_MAX + 2] = "";
    (void)state;
    for (int i = 0; i < RAFT_WORDS_MAX; i++) {
        raft_text_append(line, sizeof line, "a ");
    }
    assert_int_equal(strlen(split(line, (struct raft_words_rules){0})), 2 * RAFT_WORDS_MAX);
    raft_text_append(line, sizeof line, "a");
    assert_string_equal(split(line, (struct raft_words_rules){0}), "refused");
}

static void a_line_is_wrapped_at_a_blank_or_a_character(void **state)
{
    (void)state;
    assert_int_equal(raft_text_wrap("ab cd", 5), 5);
    assert_int_equal(raft_text_wrap("ab cd", 4), 2);
    assert_int_equal(raft_text_wrap("ab cd ef", 5), 5);
    assert_int_equal(raft_text_wrap("abcdef", 4), 4);
    assert_int_equal(raft_text_wrap("ab\u20acd", 4), 2);
}

static void each_kind_of_typing_mistake_counts_once(void **state)
{
    static const char *const once[] = {"prt", "poort", "part", "prot", "oprt", "potr", "ort"};
    (void)state;
    for (size_t i = 0; i < sizeof once / sizeof once[0]; i++) {
        assert_int_equal(raft_text_mistakes(once[i], "port"), 1);
        assert_int_equal(raft_text_mistakes("port", once[i]), 1);
    }
    assert_int_equal(raft_text_mistakes("optr", "port"), 2);
    assert_int_equal(raft_text_mistakes("", "port"), 4);
    assert_int_equal(raft_text_mistakes("abcdefghijklmnopqrstuvwx", "abcdefghijklmnopqrstuvw"), 1);
    assert_int_equal(raft_text_mistakes("abcdefghijklmnopqrstuvwxy", "a"), 24);
}

/* The borders of table 3-7 of the Unicode standard. */
static void utf8_has_the_shortest_form_only(void **state)
{
    static const struct {
        uint32_t code; /* 0 = malformed */
        const char *text;
    } cases[] = {{0x7f, "\x7f"},
                 {0x80, "\xc2\x80"},
                 {0x7ff, "\xdf\xbf"},
                 {0x800, "\xe0\xa0\x80"},
                 {0xd7ff, "\xed\x9f\xbf"},
                 {0xe000, "\xee\x80\x80"},
                 {0xffff, "\xef\xbf\xbf"},
                 {0x10000, "\xf0\x90\x80\x80"},
                 {0x10ffff, "\xf4\x8f\xbf\xbf"},
                 {0, "\xc1\xbf"},
                 {0, "\xe0\x9f\xbf"},
                 {0, "\xed\xbf\xbf"},
                 {0, "\xf0\x8f\xbf\xbf"},
                 {0, "\xf4\x90\x80\x80"},
                 {0, "\xf8\x90\x80\x80"},
                 {0, "\xbf\x80"},
                 {0, "\xc2\xc0"}};
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        size_t bytes = strlen(cases[i].text);
        uint32_t code = 0;
        char text[5] = "";
        size_t taken = raft_text_decode((const uint8_t *)cases[i].text, bytes, &code);
        assert_int_equal(taken, cases[i].code != 0 ? bytes : 0);
        if (taken != 0) {
            assert_int_equal(code, cases[i].code);
            assert_int_equal(raft_text_encode(code, text), bytes);
            assert_string_equal(text, cases[i].text);
        }
    }
}

static void each_hidden_character_is_escaped(void **state)
{
    static const uint32_t ranges[][2] = {
        {0x7f, 0x9f},       {0xad, 0xad},      {0x34f, 0x34f},   {0x61c, 0x61c},
        {0x115f, 0x1160},   {0x17b4, 0x17b5},  {0x180b, 0x180f}, {0x200b, 0x200f},
        {0x2028, 0x202e},   {0x2060, 0x206f},  {0x3164, 0x3164}, {0xfe00, 0xfe0f},
        {0xfeff, 0xfeff},   {0xffa0, 0xffa0},  {0xfff0, 0xfffb}, {0x1bca0, 0x1bca3},
        {0x1d173, 0x1d17a}, {0xe0000, 0xe0fff}};
    (void)state;
    for (size_t i = 0; i < sizeof ranges / sizeof ranges[0]; i++) {
        const uint32_t codes[] = {ranges[i][0], ranges[i][1], ranges[i][0] - 1, ranges[i][1] + 1};
        for (int k = 0; k < 4; k++) {
            char bytes[4];
            char text[32];
            raft_text_escape((struct raft_span){bytes, raft_text_encode(codes[k], bytes)}, text,
                             32);
            assert_int_equal(text[0] == '\\', k < 2);
        }
    }
}

static void each_lookalike_is_named_by_its_own_code(void **state)
{
    uint32_t count = 0;
    (void)state;
    for (uint32_t code = 1; code <= 0xffff; code++) {
        char text[8] = "a";
        char name[8];
        raft_text_encode(code, text + 1);
        const char *found = raft_text_find_lookalike(text);
        if (found != nullptr) {
            snprintf(name, sizeof name, "U+%04X", code);
            assert_non_null(strstr(found, name));
            count++;
        }
    }
    assert_int_equal(count, 21);
}

static void a_list_says_how_many_are_left_out(void **state)
{
    char text[32] = "n1";
    (void)state;
    raft_text_append_more(text, sizeof text, " ", 0);
    raft_text_append_more(text, sizeof text, ", ", 1);
    assert_string_equal(text, "n1, and 1 more");
}

/* The message for each character names its code. */
static void each_lookalike_is_found_and_named(void **state)
{
    static const uint32_t codes[] = {0xa0,   0xab,   0xbb,   0x2007, 0x200b, 0x200e, 0x2010,
                                     0x2011, 0x2013, 0x2014, 0x2018, 0x2019, 0x201a, 0x201c,
                                     0x201d, 0x201e, 0x202f, 0x2060, 0x2212, 0x3000, 0xfeff};
    (void)state;
    for (size_t i = 0; i < sizeof codes / sizeof codes[0]; i++) {
        char text[8] = "a";
        char name[16];
        text[1 + raft_text_encode(codes[i], text + 1)] = 'b';
        snprintf(name, sizeof name, "U+%04X)", codes[i]);
        assert_null(raft_text_lookalike(text));
        assert_non_null(raft_text_find_lookalike(text));
        assert_non_null(strstr(raft_text_find_lookalike(text), name));
    }
    assert_null(raft_text_find_lookalike("gr\u00f6\u00dfe \u20ac - \"'"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_line_is_split_as_in_a_shell),
        cmocka_unit_test(the_number_of_words_is_limited),
        cmocka_unit_test(a_line_is_wrapped_at_a_blank_or_a_character),
        cmocka_unit_test(each_kind_of_typing_mistake_counts_once),
        cmocka_unit_test(utf8_has_the_shortest_form_only),
        cmocka_unit_test(each_hidden_character_is_escaped),
        cmocka_unit_test(each_lookalike_is_named_by_its_own_code),
        cmocka_unit_test(a_list_says_how_many_are_left_out),
        cmocka_unit_test(each_lookalike_is_found_and_named),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
