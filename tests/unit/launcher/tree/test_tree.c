/* SPDX-License-Identifier: MIT
 *
 * YAML and JSON files as trees: both formats give the same tree, every value has its line, and
 * errors name the cause.
 */
#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#include "tree/fields.h"
#include "tree/tree.h"
#include "unit/files_fixture.h"

static struct raft_tree *parse(const char *text, bool is_json)
{
    struct raft_tree_text given = {
        .name = "x", .text = text, .bytes = strlen(text), .is_json = is_json};
    struct raft_tree *tree = nullptr;
    char message[256] = "";
    if (raft_tree_parse(&given, &tree, message, sizeof message) != RAFT_OK) {
        fail_msg("%s", message);
    }
    return tree;
}

static void expect_line(const struct raft_tree *value, uint32_t line, const char *path,
                        const char *shown)
{
    char text[128];
    assert_non_null(value);
    assert_int_equal(value->line, line);
    raft_tree_path(value, text, sizeof text);
    assert_string_equal(text, path);
    raft_tree_show(value, text, sizeof text);
    assert_string_equal(text, shown);
}

static void expect_tree(const struct raft_tree *root)
{
    const struct raft_tree *nodes = raft_tree_find(root, "nodes");
    expect_line(root, 1, "", "a map");
    expect_line(raft_tree_find(root, "name"), 2, "name", "\"demo\"");
    expect_line(nodes, 3, "nodes", "a list");
    assert_int_equal(nodes->count, 2);
    expect_line(nodes->first, 4, "nodes[0]", "a map");
    expect_line(raft_tree_find(nodes->first, "port"), 5, "nodes[0].port", "70000");
    expect_line(raft_tree_find(nodes->first, "up"), 6, "nodes[0].up", "true");
    expect_line(raft_tree_find(nodes->first->next, "host"), 8, "nodes[1].host", "null");
    expect_line(raft_tree_find(nodes->first->next, "x"), 9, "nodes[1].x", "1.5");
    assert_null(raft_tree_find(root, "port"));
    assert_null(raft_tree_find(nodes, "port"));
}

static void both_formats_give_the_same_tree(void **state)
{
    static const char json[] = "{\n\"name\": \"demo\",\n\"nodes\": [\n{\n\"port\": 70000,\n"
                               "\"up\": true},\n{\n\"host\": null,\n\"x\": 1.5}]}\n";
    static const char yaml[] = "{\nname: demo,\nnodes: [\n{\nport: 70000,\nup: true},\n{\n"
                               "host: ~,\nx: 1.5}]}\n";
    static const char block[] = "# nothing\n\nnodes:\n  - port: 1\n    name: \"1\"\n"
                                "  - \"}]:\\\"\"\n";
    static const char quoted[] = "\n\n{\"nodes\": [\n{\"port\": 1,\n\"name\": \"1\"},\n"
                                 "\"}]:\\\"\"\n]}";
    (void)state;
    for (int i = 0; i < 2; i++) {
        struct raft_tree *tree = parse(i == 0 ? json : yaml, i == 0);
        expect_tree(tree);
        raft_tree_free(&tree);
        tree = parse(i == 0 ? quoted : block, i == 0);
        const struct raft_tree *nodes = raft_tree_find(tree, "nodes");
        expect_line(raft_tree_find(nodes->first, "port"), 4, "nodes[0].port", "1");
        expect_line(raft_tree_find(nodes->first, "name"), 5, "nodes[0].name", "\"1\"");
        expect_line(nodes->first->next, 6, "nodes[1]", "\"}]:\"\"");
        raft_tree_free(&tree);
        assert_null(tree);
    }
}

static void only_unquoted_words_are_numbers_booleans_or_null(void **state)
{
    static const struct {
        const char *text;
        enum raft_tree_kind kind;
    } cases[] = {
        {"85x", RAFT_TREE_TEXT},      {"85", RAFT_TREE_INTEGER},  {"-85", RAFT_TREE_INTEGER},
        {"+85", RAFT_TREE_INTEGER},   {"1.5", RAFT_TREE_NUMBER},  {"1e3", RAFT_TREE_NUMBER},
        {"1e", RAFT_TREE_TEXT},       {".5", RAFT_TREE_NUMBER},   {".", RAFT_TREE_TEXT},
        {"0x10", RAFT_TREE_TEXT},     {"\"85\"", RAFT_TREE_TEXT}, {"'null'", RAFT_TREE_TEXT},
        {"null", RAFT_TREE_NULL},     {"~", RAFT_TREE_NULL},      {"", RAFT_TREE_NULL},
        {"\"\"", RAFT_TREE_TEXT},     {"true", RAFT_TREE_BOOL},   {"False", RAFT_TREE_BOOL},
        {"no", RAFT_TREE_TEXT},       {"yes", RAFT_TREE_TEXT},    {"127.0.0.1", RAFT_TREE_TEXT},
        {"1_000", RAFT_TREE_TEXT},    {"12:30", RAFT_TREE_TEXT},  {"2001-01-01", RAFT_TREE_TEXT},
        {"1.5e-3", RAFT_TREE_NUMBER}, {"1E+3", RAFT_TREE_NUMBER}, {"Null", RAFT_TREE_NULL},
        {"NULL", RAFT_TREE_NULL},     {"True", RAFT_TREE_BOOL},   {"TRUE", RAFT_TREE_BOOL},
        {"false", RAFT_TREE_BOOL},    {"FALSE", RAFT_TREE_BOOL},  {"1.", RAFT_TREE_NUMBER},
    };
    char text[64];
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        snprintf(text, sizeof text, "a: %s\n", cases[i].text);
        struct raft_tree *tree = parse(text, false);
        if (raft_tree_find(tree, "a")->kind != cases[i].kind) {
            fail_msg("%s is of kind %d", cases[i].text, raft_tree_find(tree, "a")->kind);
        }
        raft_tree_free(&tree);
    }
}

static void numbers_of_json_keep_their_digits(void **state)
{
    static const struct {
        const char *text;
        enum raft_tree_kind kind;
    } cases[] = {
        {"18446744073709551615", RAFT_TREE_INTEGER},
        {"123456789012345678901234567890", RAFT_TREE_INTEGER},
        {"-5", RAFT_TREE_INTEGER},
        {"5.0", RAFT_TREE_NUMBER},
        {"5e3", RAFT_TREE_NUMBER},
        {"false", RAFT_TREE_BOOL},
    };
    char text[64];
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        snprintf(text, sizeof text, "{\"a\": %s}", cases[i].text);
        struct raft_tree *tree = parse(text, true);
        assert_int_equal(raft_tree_find(tree, "a")->kind, cases[i].kind);
        assert_string_equal(raft_tree_find(tree, "a")->text, cases[i].text);
        raft_tree_free(&tree);
    }
}

static const struct {
    const char *text;
    bool is_json;
    const char *message;
} errors[] = {
    {"a: 1\nb: 2\na: 3\n", false, "x:3: a appears twice, first on line 1"},
    {"a: &x 1\nb: *x\n", false, "x:2: YAML aliases (*) are not supported; write the value out"},
    {"a: !!str 5\n", false, "x:1: YAML tags (!) are not supported"},
    {"a: !!seq [5]\n", false, "x:1: YAML tags (!) are not supported"},
    {"a: !!map {b: 5}\n", false, "x:1: YAML tags (!) are not supported"},
    {"\"a\\0b\": 1\n", false, "x:1: a field name of 3 bytes is not allowed"},
    {"a: 1\n---\nb: 2\n", false,
     "x:2: found a second document; a file can describe only one cluster"},
    {"? [a]\n: 1\n", false, "x:1: a field name cannot be a list or map"},
    {"a: \"\\0\"\n", false, "x:1: a string contains a NUL byte"},
    {"a: [1, 2\nb: 3\n", false,
     "x:2: did not find expected ',' or ']' while parsing a flow "
     "sequence (line 1)"},
    {"a:\n\t- 1\n", false, "x:2: the line starts with a tab; indent YAML with spaces"},
    {"a:\n  - b: 1\n \tc: 2\n", false, "x:3: the line starts with a tab; indent YAML with spaces"},
    {"a: @b\n", false,
     "x:1: found character that cannot start any token while scanning for "
     "the next token (line 1)"},
    {"\xef\xbb\xbf{", true, "x:1: string or '}' expected near end of file"},
    {"```\na: 1\n", false,
     "x:1: found character that cannot start any token while scanning for the next token (line "
     "1) (``` is Markdown; remove that line)"},
    {"# only words\n", false, "x: the file has no content"},
    {"\x01\x02", false, "x:1: byte 1 of the line (01): control characters are not allowed"},
    {"a: 1\n# \u00e9\nb: c\x07\n", false,
     "x:3: byte 5 of the line (07): control characters are not allowed"},
    {"a: \xff\xfe\n", false,
     "x:1: byte 4 of the line (ff) is not UTF-8 text, but perhaps UTF-16 or Latin-1; save it as "
     "UTF-8"},
    {"{\"a\": 1,\n\"a\": 2}", true, "x:2: duplicate object key near '\"a\"'"},
    {"{\"a\": 1,\n", true, "x:2: string or '}' expected near end of file"},
    {"{\"a\": \"\\u0000\"}", true, "x:1: a text with a NUL byte in it"},
    {"5", true, "x:1: a cluster description must begin with a brace {"},
    {"{\u201ca\u201d: 1}", true,
     "x:1: string or '}' expected near '\u201c' (the quote \u201c (U+201C) is not \")"},
    {"a:\u00a01\n\n# c\n\nb: 2\n", false,
     "x:5: did not find expected <document start> (a no-break space (U+00A0) is not a plain "
     "space)"},
    {"a:\n\u00a0 - 1\n", false,
     "x:3: could not find expected ':' while scanning a simple key (line 2) (a no-break space "
     "(U+00A0) is not a plain space)"},
};

static void errors_name_the_cause(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof errors / sizeof errors[0]; i++) {
        struct raft_tree_text text = {.name = "x",
                                      .text = errors[i].text,
                                      .bytes = strlen(errors[i].text),
                                      .is_json = errors[i].is_json};
        struct raft_tree *tree = nullptr;
        char message[256] = "";
        assert_int_equal(raft_tree_parse(&text, &tree, message, sizeof message), RAFT_MALFORMED);
        assert_string_equal(message, errors[i].message);
        assert_null(tree);
    }
}

/* Nested lists, and a map with many fields. */
static void trees_are_bounded(void **state)
{
    char text[16 * 1024];
    char message[256];
    struct raft_tree *tree = nullptr;
    size_t used = 0;
    (void)state;
    for (int format = 0; format < 2; format++) {
        memset(text, '[', RAFT_TREE_DEPTH_MAX + 1);
        memset(text + RAFT_TREE_DEPTH_MAX + 1, ']', RAFT_TREE_DEPTH_MAX + 1);
        struct raft_tree_text deep = {.name = "x",
                                      .text = text,
                                      .bytes = 2 * RAFT_TREE_DEPTH_MAX + 2,
                                      .is_json = format == 1};
        assert_int_equal(raft_tree_parse(&deep, &tree, message, sizeof message), RAFT_MALFORMED);
        assert_string_equal(message, "x:1: nested deeper than 32 levels");
        deep.text++;
        deep.bytes -= 2;
        assert_int_equal(raft_tree_parse(&deep, &tree, message, sizeof message), RAFT_OK);
        raft_tree_free(&tree);
    }
    for (int i = 0; i <= RAFT_TREE_FIELDS_MAX; i++) {
        used += (size_t)snprintf(text + used, sizeof text - used, "f%d: 1\n", i);
    }
    struct raft_tree_text wide = {.name = "x", .text = text, .bytes = used};
    assert_int_equal(raft_tree_parse(&wide, &tree, message, sizeof message), RAFT_MALFORMED);
    assert_string_equal(message, "x:257: more than 256 fields in one map");
}

static void unreadable_files_are_refused(void **state)
{
    char root[TEMP_PATH_BYTES];
    char path[64];
    char expected[256];
    char message[256];
    struct raft_tree *tree = nullptr;
    (void)state;
    temp_folder(root);
    snprintf(path, sizeof path, "%s/c.yaml", root);
    assert_int_equal(raft_tree_read(path, &tree, message, sizeof message), RAFT_NOT_FOUND);
    snprintf(expected, sizeof expected, "%s: cannot read it: No such file or directory", path);
    assert_string_equal(message, expected);
    assert_int_equal(raft_tree_read(root, &tree, message, sizeof message), RAFT_INVALID);
    snprintf(expected, sizeof expected, "%s: it is a directory, not a file", root);
    assert_string_equal(message, expected);
    write_file(path, "");
    assert_int_equal(raft_tree_read(path, &tree, message, sizeof message), RAFT_MALFORMED);
    snprintf(expected, sizeof expected, "%s: the file is empty", path);
    assert_string_equal(message, expected);
    assert_int_equal(truncate(path, 100 * 1024 * 1024), 0); /* a sparse file */
    assert_int_equal(raft_tree_read(path, &tree, message, sizeof message), RAFT_TOO_LARGE);
    snprintf(expected, sizeof expected, "%s: it is larger than 256 KiB", path);
    assert_string_equal(message, expected);
    assert_int_equal(unlink(path), 0);
    assert_int_equal(mkfifo(path, 0600), 0);
    assert_int_equal(raft_tree_read(path, &tree, message, sizeof message), RAFT_INVALID);
    snprintf(expected, sizeof expected, "%s: it is a pipe without a writer", path);
    assert_string_equal(message, expected);
    assert_int_equal(unlink(path), 0);
    assert_int_equal(rmdir(root), 0);
}

/* The writer of a pipe may start late and write in pieces. */
static void a_pipe_is_read_to_its_end(void **state)
{
    char root[TEMP_PATH_BYTES];
    char path[64];
    char message[256] = "";
    struct raft_tree *tree = nullptr;
    (void)state;
    temp_folder(root);
    snprintf(path, sizeof path, "%s/c", root);
    assert_int_equal(mkfifo(path, 0600), 0);
    pid_t child = fork();
    if (child == 0) {
        int fd = open(path, O_WRONLY | O_CLOEXEC); /* waits for the reader */
        bool fine = write(fd, "a: ", 3) == 3;
        _exit(fine && write(fd, "[1, 2]\n", 7) == 7 ? 0 : 1);
    }
    assert_int_equal(raft_tree_read(path, &tree, message, sizeof message), RAFT_OK);
    assert_int_equal(raft_tree_find(tree, "a")->count, 2);
    raft_tree_free(&tree);
    assert_int_equal(waitpid(child, nullptr, 0), child);
    assert_int_equal(unlink(path), 0);
    assert_int_equal(rmdir(root), 0);
}

/* The ending of the name decides, or else the first character. */
static void the_format_is_known_by_name_or_brace(void **state)
{
    static const struct {
        const char *name;
        const char *text;
        enum raft_error error;
    } cases[] = {
        {"c.yaml", "{a: 1}", RAFT_OK},
        {"c.yml", "{a: 1}", RAFT_OK},
        {"c.json", "{\"a\": 1}", RAFT_OK},
        {"c.json", "a: 1", RAFT_MALFORMED},
        {"c", " \n{\"a\": 1}", RAFT_OK},
        {"c", " {a: 1}", RAFT_OK},
        {"c", "{\"a\": 1, b: 2} # YAML", RAFT_OK},
        {"c", "{a: 1", RAFT_MALFORMED},
        {"c", "{\"a\": 1", RAFT_MALFORMED},
        {"c.json", "{a: 1}", RAFT_MALFORMED},
        {"c", "a: {b: 1}", RAFT_OK},
        /* after a byte-order mark */
        {"c.json", "\xef\xbb\xbf{\"a\": 1}", RAFT_OK},
        {"c.yaml",
         "\xef\xbb\xbf"
         "a: 1",
         RAFT_OK},
        {"c", "\xef\xbb\xbf{a: 1}", RAFT_OK},
    };
    char root[TEMP_PATH_BYTES];
    char path[64];
    char message[256];
    (void)state;
    temp_folder(root);
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct raft_tree *tree = nullptr;
        snprintf(path, sizeof path, "%s/%s", root, cases[i].name);
        write_file(path, cases[i].text);
        assert_int_equal(raft_tree_read(path, &tree, message, sizeof message), cases[i].error);
        raft_tree_free(&tree);
        assert_int_equal(unlink(path), 0);
    }
    assert_int_equal(rmdir(root), 0);
}

struct limited {
    char text[4];
    uint16_t number;
    uint64_t hex;
};

static bool read_limited(const char *text, struct limited *into)
{
    static const struct raft_fields_row rows[] = {
        {"text", RAFT_FIELD_TEXT, RAFT_FIELD_MEMBER(limited, text), .wanted = "a text"},
        {"number", RAFT_FIELD_NUMBER, RAFT_FIELD_MEMBER(limited, number), .min = 2, .max = 9,
         .wanted = "2 to 9", .names_max = true},
        {"hex", RAFT_FIELD_HEX, RAFT_FIELD_MEMBER(limited, hex)}};
    char why[256] = "";
    struct raft_fields fields = {
        .file = "x", .message = why, .message_bytes = sizeof why, .form = 1, .into = into};
    struct raft_tree *tree = parse(text, false);
    bool is_fine = raft_fields_read(&fields, tree, (struct raft_fields_rows){rows, 3});
    raft_tree_free(&tree);
    return is_fine;
}

static void a_field_takes_its_limit_and_no_more(void **state)
{
    struct limited read = {.number = 0};
    (void)state;
    assert_true(read_limited("number: 2", &read));
    assert_true(read_limited("text: abc\nnumber: 9\nhex: ffffffffffffffff", &read));
    assert_false(read_limited("text: abcd", &read));
    assert_false(read_limited("text: 12", &read));
    assert_false(read_limited("text: ''", &read));
    assert_false(read_limited("text: \"a\\n\"", &read));
    assert_false(read_limited("text: \"\\x7f\"", &read));
    assert_false(read_limited("text: \u2013", &read));
    assert_false(read_limited("number: 03", &read));
    assert_false(read_limited("number: 3.0", &read));
    assert_false(read_limited("hex: ''", &read));
    assert_false(read_limited("hex: 0x1", &read));
    assert_false(read_limited("number: 1", &read));
    assert_false(read_limited("number: 10", &read));
    assert_false(read_limited("hex: a0000000000000000", &read));
    assert_string_equal(read.text, "abc");
    assert_int_equal(read.number, 9);
    assert_int_equal(read.hex, UINT64_MAX);
}

static void json_may_have_blanks_around_each_sign(void **state)
{
    struct raft_tree *tree =
        parse("{\"a\\u0062\"\n\t: [ 1\t, \"\\\\\" , 2\n]\t, \"c\" : 3 }", true);
    const struct raft_tree *list = raft_tree_find(tree, "ab");
    (void)state;
    expect_line(list->first, 2, "ab[0]", "1");
    expect_line(list->first->next, 2, "ab[1]", "\"\\\\\"");
    expect_line(list->first->next->next, 2, "ab[2]", "2");
    expect_line(list->next, 3, "c", "3");
    raft_tree_free(&tree);
}

static void a_name_in_yaml_has_at_most_255_bytes(void **state)
{
    char text[300];
    char message[256];
    (void)state;
    for (int bytes = 255; bytes <= 256; bytes++) {
        const struct raft_tree_text given = {
            "x", text, (size_t)snprintf(text, sizeof text, "%0*d: 1", bytes, 0), false};
        struct raft_tree *tree = nullptr;
        assert_int_equal(raft_tree_parse(&given, &tree, message, sizeof message) == RAFT_OK,
                         bytes == 255);
        raft_tree_free(&tree);
    }
}

static void yaml_may_have_tabs_in_empty_lines_and_before_comments(void **state)
{
    (void)state;
    struct raft_tree *root =
        parse("\t\na: 3\n\t\n  \t # c\nb: |\n  x\n  \t# y\n\t\t# c\nc:\n\t# c\n  - 1\n\t", false);
    expect_line(raft_tree_find(root, "a"), 2, "a", "3");
    assert_string_equal(raft_tree_find(root, "b")->text, "x\n\t# y\n");
    expect_line(raft_tree_find(root, "c")->first, 11, "c[0]", "1");
    raft_tree_free(&root);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(both_formats_give_the_same_tree),
        cmocka_unit_test(only_unquoted_words_are_numbers_booleans_or_null),
        cmocka_unit_test(numbers_of_json_keep_their_digits),
        cmocka_unit_test(errors_name_the_cause),
        cmocka_unit_test(trees_are_bounded),
        cmocka_unit_test(unreadable_files_are_refused),
        cmocka_unit_test(a_pipe_is_read_to_its_end),
        cmocka_unit_test(the_format_is_known_by_name_or_brace),
        cmocka_unit_test(a_field_takes_its_limit_and_no_more),
        cmocka_unit_test(json_may_have_blanks_around_each_sign),
        cmocka_unit_test(a_name_in_yaml_has_at_most_255_bytes),
        cmocka_unit_test(yaml_may_have_tabs_in_empty_lines_and_before_comments),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
