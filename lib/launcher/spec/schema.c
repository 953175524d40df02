/* SPDX-License-Identifier: MIT */
/* Turns each row of the parser's tables into a property of the schema. A function that describes a
 * kind of row must accept what the reader of that kind in tree/fields.c accepts. */
#include "spec/schema.h"

#include <ctype.h>
#include <string.h>

#include "base/assert.h"
#include "base/text.h"
#include "spec/spec_reading.h"

enum { PATTERN_BYTES = 1024, MESSAGE_BYTES = 256, MAPS_MAX = 32, WORDS_MAX = 16 };

/* The kinds of map that have been referred to so far. Each becomes a definition of the schema. */
struct schema_maps {
    const struct raft_fields_shape *list[MAPS_MAX];
    size_t count;
};

static void add_types(struct raft_json *to, uint32_t types)
{
    /* In the order of the bits of enum raft_fields_type. */
    static const char *const names[] = {"string", "number", "boolean", "null",
                                        "array",  "object", "integer"};
    struct raft_json *list = raft_json_add_array(to, "type");
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        if ((types >> i & 1) != 0) {
            raft_json_add_string(list, nullptr, names[i]);
        }
    }
}

static void remember_map(struct schema_maps *maps, const struct raft_fields_shape *map)
{
    for (size_t i = 0; i < maps->count; i++) {
        if (maps->list[i] == map) {
            return;
        }
    }

    ASSERT(maps->count < MAPS_MAX);
    maps->list[maps->count++] = map;
}

static void add_reference(struct raft_json *to, const struct raft_fields_shape *map,
                          struct schema_maps *maps)
{
    char reference[64];
    raft_text_format(reference, sizeof reference, "#/definitions/%s", map->name);
    remember_map(maps, map);

    /* Draft 7 ignores whatever stands beside a $ref. */
    struct raft_json *part = raft_json_add_object(raft_json_add_array(to, "allOf"), nullptr);
    raft_json_add_string(part, "$ref", reference);
}

/* The parser ignores the case of words, and the patterns of JSON Schema have no flag for that. */
static void add_word_pattern(struct raft_json *to, const char *const *words)
{
    char pattern[PATTERN_BYTES] = "^(";
    for (size_t i = 0; words[i] != nullptr; i++) {
        raft_text_append(pattern, sizeof pattern, "%s", i > 0 ? "|" : "");
        for (const unsigned char *at = (const unsigned char *)words[i]; *at != 0; at++) {
            if (isalpha(*at)) {
                raft_text_append(pattern, sizeof pattern, "[%c%c]", tolower(*at), toupper(*at));
            } else {
                raft_text_append(pattern, sizeof pattern, "%c", *at);
            }
        }
    }

    raft_text_append(pattern, sizeof pattern, ")$");
    ASSERT(strlen(pattern) < sizeof pattern - 1);
    raft_json_add_string(to, "pattern", pattern);
}

/* Accepts these words in any case, and returns the schema for all other values. A validator never
 * reports the failure of an `if`, so its message does not show the pattern. */
static struct raft_json *accept_words(struct raft_json *to, const char *const *words)
{
    struct raft_json *is_word = raft_json_add_object(to, "if");
    add_types(is_word, RAFT_TYPE_TEXT);
    add_word_pattern(is_word, words);
    return raft_json_add_object(to, "else");
}

static void add_words(struct raft_json *to, const char *keyword, const char *const *words)
{
    struct raft_json *values = raft_json_add_array(to, keyword);
    for (size_t i = 0; words[i] != nullptr; i++) {
        uint64_t number;
        if (raft_fields_digits(words[i], INT64_MAX, &number)) {
            raft_json_add_count(values, nullptr, number);
        } else {
            raft_json_add_string(values, nullptr, words[i]);
        }
    }
}

/* Some editors show patternErrorMessage instead of the pattern. Other validators ignore it. */
static void add_pattern(struct raft_json *to, const char *pattern, const char *wanted)
{
    char message[MESSAGE_BYTES];
    raft_text_format(message, sizeof message, "Expected %s.", wanted);
    raft_json_add_string(to, "pattern", pattern);
    raft_json_add_string(to, "patternErrorMessage", message);
}

static void describe_bool(struct raft_json *to)
{
    add_types(to, RAFT_TYPE_BOOL | RAFT_TYPE_TEXT);

    struct raft_json *others = accept_words(to, (const char *const[]){"true", "false", nullptr});
    struct raft_json *values = raft_json_add_array(others, "enum");
    raft_json_add_bool(values, nullptr, true);
    raft_json_add_bool(values, nullptr, false);
}

/* A number may stand in quotes. */
static void describe_number(struct raft_json *to, const struct raft_fields_row *row)
{
    add_types(to, RAFT_TYPE_TEXT | RAFT_TYPE_INTEGER);
    add_pattern(to, "^[0-9]+$", row->wanted);

    raft_json_add_count(to, "minimum", row->min);
    if (row->max <= INT64_MAX) {
        raft_json_add_count(to, "maximum", row->max);
    }
}

/* An editor offers the examples as completions. */
static void describe_words(struct raft_json *to, const char *const *words)
{
    add_words(to, "examples", words);
    add_words(accept_words(to, words), "enum", words);
}

static void describe_limits(struct raft_json *to, const struct raft_fields_shape *shape)
{
    if (shape->max == 0) {
        return;
    }

    if ((shape->types & (RAFT_TYPE_NUMBER | RAFT_TYPE_INTEGER)) != 0) {
        raft_json_add_count(to, "minimum", shape->min);
        raft_json_add_count(to, "maximum", shape->max);
    }
    if ((shape->types & RAFT_TYPE_LIST) != 0) {
        raft_json_add_count(to, "minItems", shape->min);
        raft_json_add_count(to, "maxItems", shape->max);
    }
}

static void describe_syntax(struct raft_json *to, const struct raft_fields_shape *shape)
{
    const char *words[WORDS_MAX + 1] = {nullptr};
    for (size_t i = 0; shape->word != nullptr && shape->word(i) != nullptr; i++) {
        ASSERT(i < WORDS_MAX);
        words[i] = shape->word(i);
    }

    if (words[0] != nullptr && shape->pattern != nullptr) {
        add_words(to, "examples", words);
        add_pattern(accept_words(to, words), shape->pattern, shape->wanted);
    } else if (words[0] != nullptr) {
        describe_words(to, words);
    } else if (shape->pattern != nullptr) {
        add_pattern(to, shape->pattern, shape->wanted);
    }
}

static void describe_shape(struct raft_json *to, const struct raft_fields_shape *shape,
                           struct schema_maps *maps)
{
    add_types(to, shape->types);
    describe_limits(to, shape);
    describe_syntax(to, shape);

    if ((shape->types & RAFT_TYPE_MAP) != 0 && shape->name != nullptr) {
        add_reference(to, shape, maps);
    } else if ((shape->types & RAFT_TYPE_MAP) != 0) {
        add_types(raft_json_add_object(to, "additionalProperties"), shape->items);
    }

    if ((shape->types & RAFT_TYPE_LIST) != 0) {
        struct raft_json *items = raft_json_add_object(to, "items");
        add_types(items, shape->items);
        if (shape->name != nullptr) {
            add_reference(items, shape, maps);
        }
    }
}

static void describe_row(struct raft_json *to, const struct raft_fields_row *row,
                         struct schema_maps *maps)
{
    if (row->about != nullptr) {
        raft_json_add_string(to, "description", row->about);
    }

    if (row->shape != nullptr) {
        describe_shape(to, row->shape, maps);
        return;
    }

    switch (row->kind) {
    case RAFT_FIELD_BOOL:
        describe_bool(to);
        return;
    case RAFT_FIELD_NUMBER:
        describe_number(to, row);
        return;
    case RAFT_FIELD_WORD:
        describe_words(to, row->words);
        return;
    case RAFT_FIELD_HEX:
    case RAFT_FIELD_TEXT: /* An editor may take a text for a number or a boolean. */
        add_types(to, RAFT_TYPE_WORD | RAFT_TYPE_BOOL);
        return;
    case RAFT_FIELD_LIST:
    case RAFT_FIELD_CUSTOM: /* Without a shape, it may have any value. */
        return;
    }
}

/* The table of a cluster only names the keys of a recipe. Returns the row that reads the value. */
static const struct raft_fields_row *find_reader(const struct raft_fields_row *row)
{
    if ((row->given & RAFT_SPEC_GIVEN_RECIPE) == 0) {
        return row;
    }

    for (size_t i = 0; i < raft_recipe_fields.count; i++) {
        if (strcmp(raft_recipe_fields.rows[i].name, row->name) == 0) {
            return &raft_recipe_fields.rows[i];
        }
    }
    return row;
}

/* A definition has no type, because some fields take either the map or another value. */
static void add_definition(struct raft_json *definitions, const struct raft_fields_shape *map,
                           struct schema_maps *maps)
{
    struct raft_json *definition = raft_json_add_object(definitions, map->name);
    struct raft_json *properties = raft_json_add_object(definition, "properties");
    struct raft_json *required = raft_json_add_array(definition, "required");
    raft_json_add_bool(definition, "additionalProperties", false);

    /* The bits of `given` have another meaning in each table. */
    bool is_cluster = map == maps->list[0];
    for (size_t i = 0; i < map->rows.count; i++) {
        const struct raft_fields_row *row = &map->rows.rows[i];
        if (row->is_hint || (row->forms != 0 && (row->forms & map->form) == 0)) {
            continue;
        }

        describe_row(raft_json_add_object(properties, row->name),
                     is_cluster ? find_reader(row) : row, maps);
        if ((row->needed & map->form) != 0) {
            raft_json_add_string(required, nullptr, row->name);
        }
    }
}

struct raft_json *raft_spec_schema(void)
{
    const struct raft_fields_shape cluster = {
        .name = "cluster", .rows = raft_spec_fields, .form = IN_FILE};
    struct schema_maps maps = {.count = 0};

    struct raft_json *schema = raft_json_object();
    raft_json_add_string(schema, "$schema", "http://json-schema.org/draft-07/schema#");
    raft_json_add_string(schema, "title", "raftctl cluster file or recipe");
    add_types(schema, RAFT_TYPE_MAP);

    /* A file with `addresses` is a course's config.json, in which unknown fields are ignored. */
    struct raft_json *is_course = raft_json_add_object(schema, "if");
    raft_json_add_string(raft_json_add_array(is_course, "required"), nullptr, "addresses");
    add_reference(raft_json_add_object(schema, "else"), &cluster, &maps);

    /* The list grows while its maps are defined. */
    struct raft_json *definitions = raft_json_add_object(schema, "definitions");
    for (size_t i = 0; i < maps.count; i++) {
        add_definition(definitions, maps.list[i], &maps);
    }
    return schema;
}
