/* SPDX-License-Identifier: MIT */
/* Parses YAML into a tree with libyaml. */
#include <string.h>

#include <yaml.h>

#include "tree/build.h"

#define DIGITS "0123456789"

enum { KEY_BYTES = 256 };

/* The state between two events of the parser. */
struct reading {
    struct raft_tree_builder *builder;
    bool has_document;
    bool has_key; /* its value is next */
    char key[KEY_BYTES];
};

static bool is_one_of(const char *text, size_t bytes, const char *const *words)
{
    for (size_t i = 0; words[i] != nullptr; i++) {
        if (strlen(words[i]) == bytes && memcmp(words[i], text, bytes) == 0) {
            return true;
        }
    }
    return false;
}

/* Returns the kind of a number after its sign: "12" is an integer, "1.5" and "1e3" are numbers, and
 * "12ms" is a text. */
static enum raft_tree_kind find_number_kind(const char *at)
{
    size_t whole = strspn(at, DIGITS);
    size_t fraction = at[whole] == '.' ? strspn(at + whole + 1, DIGITS) : 0;
    const char *end = at + whole + (at[whole] == '.' ? 1 + fraction : 0);

    if (*end == 'e' || *end == 'E') {
        const char *exponent = end + (end[1] == '+' || end[1] == '-' ? 2 : 1);
        if (strspn(exponent, DIGITS) > 0) {
            end = exponent + strspn(exponent, DIGITS);
        }
    }

    if (whole + fraction == 0 || *end != 0) {
        return RAFT_TREE_TEXT;
    }
    return at[whole] == 0 ? RAFT_TREE_INTEGER : RAFT_TREE_NUMBER;
}

/* Returns the kind of an unquoted value, by the core schema of YAML 1.2. Hexadecimal, octal and
 * infinite numbers stay text, so they are refused where a number is expected. */
static enum raft_tree_kind find_plain_kind(const char *text, size_t bytes)
{
    static const char *const nulls[] = {"", "~", "null", "Null", "NULL", nullptr};
    static const char *const bools[] = {"true", "True", "TRUE", "false", "False", "FALSE", nullptr};
    if (is_one_of(text, bytes, nulls)) {
        return RAFT_TREE_NULL;
    }
    if (is_one_of(text, bytes, bools)) {
        return RAFT_TREE_BOOL;
    }

    return find_number_kind(text + (text[0] == '-' || text[0] == '+' ? 1 : 0));
}

static uint32_t line_of(const yaml_event_t *event)
{
    return (uint32_t)event->start_mark.line + 1;
}

/* Stores the key of a map's field until its value follows. */
static bool remember_key(struct reading *reading, const yaml_event_t *event)
{
    size_t bytes = event->data.scalar.length;
    if (bytes >= sizeof reading->key || memchr(event->data.scalar.value, 0, bytes) != nullptr) {
        raft_tree_complain(reading->builder, line_of(event),
                           "a field name of %zu bytes is not allowed", bytes);
        return false;
    }

    memcpy(reading->key, event->data.scalar.value, bytes);
    reading->key[bytes] = 0;
    reading->has_key = true;
    return true;
}

static bool add_value(struct reading *reading, const yaml_event_t *event, enum raft_tree_kind kind)
{
    struct raft_tree_scalar scalar = {
        .key = reading->has_key ? reading->key : nullptr, .kind = kind, .line = line_of(event)};
    if (event->type == YAML_SCALAR_EVENT) {
        scalar.text = (const char *)event->data.scalar.value;
        scalar.bytes = event->data.scalar.length;
        scalar.is_plain = event->data.scalar.style == YAML_PLAIN_SCALAR_STYLE;
    }

    reading->has_key = false;
    return raft_tree_add(reading->builder, &scalar);
}

static bool add_scalar(struct reading *reading, const yaml_event_t *event)
{
    const char *text = (const char *)event->data.scalar.value;
    bool is_plain = event->data.scalar.style == YAML_PLAIN_SCALAR_STYLE;
    return add_value(reading, event,
                     is_plain ? find_plain_kind(text, event->data.scalar.length) : RAFT_TREE_TEXT);
}

static bool is_tagged(const yaml_event_t *event)
{
    return (event->type == YAML_SCALAR_EVENT && event->data.scalar.tag != nullptr) ||
           (event->type == YAML_SEQUENCE_START_EVENT &&
            event->data.sequence_start.tag != nullptr) ||
           (event->type == YAML_MAPPING_START_EVENT && event->data.mapping_start.tag != nullptr);
}

/* Adds one event of the parser to the tree. Returns false after an error. */
static bool handle_event(struct reading *reading, const yaml_event_t *event)
{
    struct raft_tree_builder *builder = reading->builder;

    /* libyaml reports the keys and the values of a map in turn, and does not mark them. */
    bool wants_key =
        builder->open != nullptr && builder->open->kind == RAFT_TREE_MAP && !reading->has_key;

    if (is_tagged(event)) {
        raft_tree_complain(builder, line_of(event), "YAML tags (!) are not supported");
        return false;
    }

    switch (event->type) {
    case YAML_DOCUMENT_START_EVENT:
        if (reading->has_document) {
            raft_tree_complain(builder, line_of(event),
                               "found a second document; a file can describe only one cluster");
        }
        reading->has_document = true;
        break;
    case YAML_ALIAS_EVENT:
        raft_tree_complain(builder, line_of(event),
                           "YAML aliases (*) are not supported; write the value out");
        break;
    case YAML_SCALAR_EVENT:
        return wants_key ? remember_key(reading, event) : add_scalar(reading, event);
    case YAML_SEQUENCE_START_EVENT:
    case YAML_MAPPING_START_EVENT:
        if (wants_key) {
            raft_tree_complain(builder, line_of(event), "a field name cannot be a list or map");
            break;
        }
        return add_value(reading, event,
                         event->type == YAML_MAPPING_START_EVENT ? RAFT_TREE_MAP : RAFT_TREE_LIST);
    case YAML_SEQUENCE_END_EVENT:
    case YAML_MAPPING_END_EVENT:
        raft_tree_close(builder);
        break;
    case YAML_NO_EVENT:
    case YAML_STREAM_START_EVENT:
    case YAML_STREAM_END_EVENT:
    case YAML_DOCUMENT_END_EVENT:
        break;
    }
    return builder->complaint[0] == 0;
}

/* Is there a tab in the indentation of a line? The first line is 0. */
static bool is_indented_by_tab(const char *text, size_t bytes, size_t line)
{
    size_t at = 0;
    for (size_t i = 0; i < line && at < bytes; at++) {
        if (text[at] == '\n') {
            i++;
        }
    }

    while (at < bytes && text[at] == ' ') {
        at++;
    }
    return at < bytes && text[at] == '\t';
}

/* Reports a character that libyaml refuses. libyaml gives its offset in the text, but no line. */
static void complain_of_character(struct raft_tree_builder *builder, const yaml_parser_t *parser,
                                  const char *text, size_t bytes)
{
    uint32_t line = 1;
    size_t start = 0; /* of the line */
    for (size_t i = 0; i < bytes && i < parser->problem_offset; i++) {
        if (text[i] == '\n') {
            line++;
            start = i + 1;
        }
    }

    raft_tree_complain(builder, line, "byte %zu of the line (%02x): %s",
                       parser->problem_offset - start + 1, (unsigned)parser->problem_value,
                       parser->problem);
}

static void complain_of_syntax(struct raft_tree_builder *builder, const yaml_parser_t *parser,
                               const char *text, size_t bytes)
{
    const char *problem = parser->problem != nullptr ? parser->problem : "invalid YAML";
    if (parser->error == YAML_READER_ERROR) {
        complain_of_character(builder, parser, text, bytes);
    } else if (is_indented_by_tab(text, bytes, parser->problem_mark.line)) {
        raft_tree_complain(builder, (uint32_t)parser->problem_mark.line + 1,
                           "the line starts with a tab; indent YAML with spaces");
    } else if (parser->context != nullptr) {
        raft_tree_complain(builder, (uint32_t)parser->problem_mark.line + 1, "%s %s (line %zu)",
                           problem, parser->context, parser->context_mark.line + 1);
    } else {
        raft_tree_complain(builder, (uint32_t)parser->problem_mark.line + 1, "%s", problem);
    }

    builder->is_syntax = true;
}

bool raft_tree_from_yaml(struct raft_tree_builder *builder, const char *text, size_t bytes)
{
    struct reading reading = {.builder = builder};
    yaml_parser_t parser;
    bool is_end = false;
    bool is_ok = true;

    if (!yaml_parser_initialize(&parser)) {
        raft_tree_complain(builder, 0, "out of memory");
        return false;
    }

    yaml_parser_set_encoding(&parser, YAML_UTF8_ENCODING);
    yaml_parser_set_input_string(&parser, (const unsigned char *)text, bytes);

    while (is_ok && !is_end) {
        yaml_event_t event;
        if (!yaml_parser_parse(&parser, &event)) {
            complain_of_syntax(builder, &parser, text, bytes);
            is_ok = false;
        } else {
            is_ok = handle_event(&reading, &event);
            is_end = event.type == YAML_STREAM_END_EVENT;
            yaml_event_delete(&event);
        }
    }

    yaml_parser_delete(&parser);
    return is_ok;
}
