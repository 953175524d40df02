/* SPDX-License-Identifier: MIT */
/* Turns each row of the parser's tables into a property of the schema. A function that describes a
 * kind of row must accept what the reader of that kind in tree/fields.c accepts. */
#include "spec/schema.h"

#include <ctype.h>
#include <string.h>

#include "base/assert.h"
#include "base/text.h"
#include "spec/spec_reading.h"

enum { PATTERN_BYTES = 1024, MAPS_MAX = 32 };

/* The kinds of map that have been referred to so far. Each becomes a definition of the schema. */
struct schema_maps {
    const struct raft_fields_shape *list[MAPS_MAX];
    size_t count;
};

static void add_types(struct raft_json *to, uint32_t types)
{
    /* In the order of the bits of enum raft_fields_type. */
    static const char *const names[] = {"string", "number", "boolean", "null", "array", "object"};
    struct raft_json *list = raft_json_add_array(to, "type");
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        if ((types >> i & 1) != 0) {
            raft_json_add_string(list, NULL, names[i]);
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
    struct raft_json *part = raft_json_add_object(raft_json_add_array(to, "allOf"), NULL);
    raft_json_add_string(part, "$ref", reference);
}

/* The parser ignores the case of words, and the patterns of JSON Schema have no flag for that. */
static void add_word_pattern(struct raft_json *to, const char *const *words)
{
    char pattern[PATTERN_BYTES] = "^(";
    for (size_t i = 0; words[i] != NULL; i++) {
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

static void describe_bool(struct raft_json *to)
{
    add_types(to, RAFT_TYPE_BOOL | RAFT_TYPE_TEXT);
    add_word_pattern(to, (const char *const[]){"true", "false", NULL});
}

/* A number may stand in quotes. */
static void describe_number(struct raft_json *to, const struct raft_fields_row *row)
{
    struct raft_json *types = raft_json_add_array(to, "type");
    raft_json_add_string(types, NULL, "integer");
    raft_json_add_string(types, NULL, "string");
    raft_json_add_string(to, "pattern", "^[0-9]+$");

    raft_json_add_count(to, "minimum", row->min);
    if (row->max <= INT64_MAX) {
        raft_json_add_count(to, "maximum", row->max);
    }
}

/* An editor offers the values of the first alternative. The second has their other spellings. */
static void describe_word(struct raft_json *to, const struct raft_fields_row *row)
{
    struct raft_json *alternatives = raft_json_add_array(to, "anyOf");
    struct raft_json *values =
        raft_json_add_array(raft_json_add_object(alternatives, NULL), "enum");
    for (size_t i = 0; row->words[i] != NULL; i++) {
        uint64_t number;
        if (raft_fields_digits(row->words[i], INT64_MAX, &number)) {
            raft_json_add_count(values, NULL, number);
        } else {
            raft_json_add_string(values, NULL, row->words[i]);
        }
    }

    struct raft_json *spellings = raft_json_add_object(alternatives, NULL);
    add_types(spellings, RAFT_TYPE_TEXT);
    add_word_pattern(spellings, row->words);
}

static void describe_shape(struct raft_json *to, const struct raft_fields_shape *shape,
                           struct schema_maps *maps)
{
    if (shape == NULL) {
        return;
    }

    add_types(to, shape->types);
    if ((shape->types & RAFT_TYPE_MAP) != 0 && shape->name != NULL) {
        add_reference(to, shape, maps);
    } else if ((shape->types & RAFT_TYPE_MAP) != 0) {
        add_types(raft_json_add_object(to, "additionalProperties"), shape->items);
    }

    if ((shape->types & RAFT_TYPE_LIST) != 0) {
        struct raft_json *items = raft_json_add_object(to, "items");
        add_types(items, shape->items);
        if (shape->name != NULL) {
            add_reference(items, shape, maps);
        }
    }
}

static void describe_row(struct raft_json *to, const struct raft_fields_row *row,
                         struct schema_maps *maps)
{
    if (row->about != NULL) {
        raft_json_add_string(to, "description", row->about);
    }

    switch (row->kind) {
    case RAFT_FIELD_BOOL:
        describe_bool(to);
        return;
    case RAFT_FIELD_NUMBER:
        describe_number(to, row);
        return;
    case RAFT_FIELD_WORD:
        describe_word(to, row);
        return;
    case RAFT_FIELD_HEX:
    case RAFT_FIELD_TEXT: /* An editor may take a text for a number or a boolean. */
        add_types(to, RAFT_TYPE_WORD | RAFT_TYPE_BOOL);
        return;
    case RAFT_FIELD_LIST:
    case RAFT_FIELD_CUSTOM:
        describe_shape(to, row->shape, maps);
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
            raft_json_add_string(required, NULL, row->name);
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
    raft_json_add_string(raft_json_add_array(is_course, "required"), NULL, "addresses");
    add_reference(raft_json_add_object(schema, "else"), &cluster, &maps);

    /* The list grows while its maps are defined. */
    struct raft_json *definitions = raft_json_add_object(schema, "definitions");
    for (size_t i = 0; i < maps.count; i++) {
        add_definition(definitions, maps.list[i], &maps);
    }
    return schema;
}
