/* SPDX-License-Identifier: MIT */
/* Reads a YAML or JSON map into a struct, writes the struct as JSON, and reports mistakes. A table
 * has one row for each member. A row may apply only to some "forms", such as the file that a person
 * writes and the one that the program stores. */
#include "tree/fields.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/lookalike.h"
#include "base/text.h"

enum { NAMES_MAX = 20, NAMES_BYTES = 480, LOWER_BYTES = 32 };

static bool is_of_form(const struct raft_fields_row *row, uint32_t form)
{
    return row->forms == 0 || (row->forms & form) != 0;
}

/* -- the members of a struct ------------------------------------------------------------------- */

static uint64_t load_number(const struct raft_fields_row *row, const void *from)
{
    if (row->bytes == 0) {
        return 0;
    }

    const void *member = (const char *)from + row->offset;
    switch (row->bytes) {
    case sizeof(uint8_t):
        return *(const uint8_t *)member;
    case sizeof(uint16_t):
        return *(const uint16_t *)member;
    case sizeof(uint32_t):
        return *(const uint32_t *)member;
    default:
        return *(const uint64_t *)member;
    }
}

static void store_number(const struct raft_fields_row *row, void *into, uint64_t number)
{
    if (row->bytes == 0) {
        return;
    }

    void *member = (char *)into + row->offset;
    switch (row->bytes) {
    case sizeof(uint8_t):
        *(uint8_t *)member = (uint8_t)number;
        return;
    case sizeof(uint16_t):
        *(uint16_t *)member = (uint16_t)number;
        return;
    case sizeof(uint32_t):
        *(uint32_t *)member = (uint32_t)number;
        return;
    default:
        *(uint64_t *)member = number;
    }
}

static uint64_t unit_of(const struct raft_fields_row *row)
{
    return row->unit != 0 ? row->unit : 1;
}

/* -- reading, by kind -------------------------------------------------------------------------- */

static void read_custom(struct raft_fields *fields, const struct raft_tree *value,
                        const struct raft_fields_row *row)
{
    if (row->take != nullptr) {
        row->take(fields, value);
    }
}

static void read_bool(struct raft_fields *fields, const struct raft_tree *value,
                      const struct raft_fields_row *row)
{
    bool is_true = strcasecmp(value->text, "true") == 0;
    if (!is_true && strcasecmp(value->text, "false") != 0) {
        raft_fields_expect(fields, value, "true or false");
        return;
    }

    store_number(row, fields->into, is_true);
}

static void read_number(struct raft_fields *fields, const struct raft_tree *value,
                        const struct raft_fields_row *row)
{
    uint64_t number = 0;
    const struct raft_fields_range range = {row->min, row->max, row->wanted, row->names_max};
    if (raft_fields_number(fields, value, range, &number)) {
        store_number(row, fields->into, number * unit_of(row));
    }
}

static void read_hex(struct raft_fields *fields, const struct raft_tree *value,
                     const struct raft_fields_row *row)
{
    bool is_hex = value->bytes >= 1 && value->bytes <= 16 &&
                  strspn(value->text, "0123456789abcdefABCDEF") == value->bytes;
    if (!is_hex) {
        raft_fields_expect(fields, value, "1 to 16 hexadecimal digits");
        return;
    }

    store_number(row, fields->into, strtoull(value->text, nullptr, 16));
}

static bool is_printable(const struct raft_tree *value)
{
    for (size_t i = 0; i < value->bytes; i++) {
        if ((unsigned char)value->text[i] < ' ' || value->text[i] == 0x7f) {
            return false;
        }
    }
    return value->bytes > 0 && raft_text_find_lookalike(value->text) == nullptr;
}

/* Returns the text of a value. If the row has is_lower and the text fits, it is in lower case. */
static const char *choose_case(const struct raft_tree *value, const struct raft_fields_row *row,
                               char lower[LOWER_BYTES])
{
    if (!row->is_lower || value->bytes >= LOWER_BYTES) {
        return value->text;
    }

    for (size_t i = 0; i <= value->bytes; i++) {
        char letter = value->text[i];
        lower[i] = letter >= 'A' && letter <= 'Z' ? (char)(letter - 'A' + 'a') : letter;
    }
    return lower;
}

/* A text that has a check of its own may look like a number, for example name: 2024. */
static void read_text(struct raft_fields *fields, const struct raft_tree *value,
                      const struct raft_fields_row *row)
{
    char lower[LOWER_BYTES];
    const char *text = choose_case(value, row, lower);

    bool is_number = value->kind == RAFT_TREE_INTEGER || value->kind == RAFT_TREE_NUMBER;
    bool is_text = value->kind == RAFT_TREE_TEXT || (is_number && row->is_fine != nullptr);
    bool is_fine = row->is_fine != nullptr ? row->is_fine(text) : is_printable(value);
    if (!is_text || !is_fine || value->bytes >= row->bytes) {
        raft_fields_expect(fields, value, "%s%s", row->wanted,
                           is_number && !is_text ? " (put it in quotes if you mean a string)" : "");
        return;
    }

    memcpy((char *)fields->into + row->offset, text, value->bytes + 1);
}

static void read_word(struct raft_fields *fields, const struct raft_tree *value,
                      const struct raft_fields_row *row)
{
    for (uint64_t i = 0; value->kind == RAFT_TREE_TEXT && row->words[i] != nullptr; i++) {
        if (strcasecmp(value->text, row->words[i]) == 0) {
            store_number(row, fields->into, i);
            return;
        }
    }

    raft_fields_expect(fields, value, "%s", row->wanted);
}

/* Reads each element as a map by row->rows, or as a number if the first such row has no name. */
static void read_list(struct raft_fields *fields, const struct raft_tree *value,
                      const struct raft_fields_row *row)
{
    char *owner = fields->into;
    if (value->kind != RAFT_TREE_LIST || value->count < row->min || value->count > row->max) {
        raft_fields_expect(fields, value, "%s", row->wanted);
        return;
    }

    for (const struct raft_tree *at = value->first; !fields->failed && at != nullptr;
         at = at->next) {
        fields->into = owner + row->offset + at->position * row->bytes;
        if (row->rows->rows[0].name == nullptr) {
            read_number(fields, at, &row->rows->rows[0]);
        } else {
            (void)raft_fields_read(fields, at, *row->rows); /* fields->failed holds the result */
        }
    }

    fields->into = owner;
    memcpy(owner + row->count_offset, &value->count, sizeof value->count);
}

static void (*const readers[])(struct raft_fields *, const struct raft_tree *,
                               const struct raft_fields_row *) = {
    [RAFT_FIELD_CUSTOM] = read_custom, [RAFT_FIELD_BOOL] = read_bool,
    [RAFT_FIELD_NUMBER] = read_number, [RAFT_FIELD_HEX] = read_hex,
    [RAFT_FIELD_TEXT] = read_text,     [RAFT_FIELD_WORD] = read_word,
    [RAFT_FIELD_LIST] = read_list,
};

/* -- writing ----------------------------------------------------------------------------------- */

/* Adds a member that is no list, unless it is an empty text or a number below the least one. */
static void write_scalar(struct raft_json *json, const struct raft_fields_row *row,
                         const void *from)
{
    if (row->kind == RAFT_FIELD_TEXT && ((const char *)from)[row->offset] != 0) {
        raft_json_add_string(json, row->name, (const char *)from + row->offset);
    } else if (row->kind == RAFT_FIELD_WORD) {
        raft_json_add_string(json, row->name, row->words[load_number(row, from)]);
    } else if (row->kind == RAFT_FIELD_BOOL) {
        raft_json_add_bool(json, row->name, load_number(row, from) != 0);
    } else if (row->kind == RAFT_FIELD_NUMBER &&
               load_number(row, from) / unit_of(row) >= row->min) {
        raft_json_add_integer(json, row->name, (int64_t)(load_number(row, from) / unit_of(row)));
    } else if (row->kind == RAFT_FIELD_HEX) {
        char text[20];
        snprintf(text, sizeof text, "%016llx", (unsigned long long)load_number(row, from));
        raft_json_add_string(json, row->name, text);
    }
}

/* Writes a list. Its elements cannot contain lists, because only scalars are written for them. */
static void write_list(struct raft_json *json, const struct raft_fields_row *row, const void *from)
{
    uint32_t count;
    memcpy(&count, (const char *)from + row->count_offset, sizeof count);
    if (count < row->min && row->needed == 0) {
        return;
    }

    struct raft_json *list = raft_json_add_array(json, row->name);
    const struct raft_fields_row *inner = row->rows->rows;
    for (uint32_t i = 0; i < count; i++) {
        struct raft_json *to =
            inner[0].name == nullptr ? list : raft_json_add_object(list, nullptr);
        for (size_t k = 0; k < row->rows->count; k++) {
            if (is_of_form(&inner[k], row->forms)) {
                write_scalar(to, &inner[k], (const char *)from + row->offset + i * row->bytes);
            }
        }
    }
}

struct raft_json *raft_fields_write(struct raft_fields_rows rows, uint32_t form, const void *from)
{
    struct raft_json *json = raft_json_object();
    for (size_t i = 0; i < rows.count; i++) {
        const struct raft_fields_row *row = &rows.rows[i];
        if (is_of_form(row, form) && row->kind == RAFT_FIELD_LIST) {
            write_list(json, row, from);
        } else if (is_of_form(row, form)) {
            write_scalar(json, row, from);
        }
    }
    return json;
}

void raft_fields_show(const struct raft_fields_row *row, const void *from, char *text, size_t bytes)
{
    uint64_t number = row->kind != RAFT_FIELD_TEXT ? load_number(row, from) / unit_of(row) : 0;
    if (row->kind == RAFT_FIELD_TEXT) {
        snprintf(text, bytes, "%s", (const char *)from + row->offset);
    } else if (row->kind == RAFT_FIELD_WORD) {
        snprintf(text, bytes, "%s", row->words[number]);
    } else if (row->kind == RAFT_FIELD_BOOL) {
        snprintf(text, bytes, "%s", number != 0 ? "true" : "false");
    } else {
        snprintf(text, bytes, "%llu", (unsigned long long)(number != 0 ? number : row->fallback));
    }
}

/* -- maps -------------------------------------------------------------------------------------- */

/* Is it the first word or words of this name, such as "heartbeat" of heartbeat_ms, or its
 * singular? */
static bool is_beginning(const char *name, const char *whole)
{
    size_t bytes = strlen(name);
    return bytes >= 4 && strncmp(name, whole, bytes) == 0 &&
           (whole[bytes] == '_' || strcmp(whole + bytes, "s") == 0);
}

/* Returns the known name that was most likely meant; nullptr if none is near. */
static const char *find_nearest(const struct raft_fields *fields, struct raft_fields_rows rows,
                                const char *name)
{
    const char *nearest = nullptr;
    size_t limit = strlen(name) > 3 ? 3 : 2; /* The edit distance must be below it. */

    for (size_t i = 0; i < rows.count; i++) {
        const char *known = rows.rows[i].name;

        /* Each match lowers the limit, so the first of the nearest names wins. */
        size_t mistakes = is_beginning(name, known) ? 0 : raft_text_mistakes(name, known);
        if (is_of_form(&rows.rows[i], fields->form) && mistakes < limit) {
            limit = mistakes;
            nearest = known;
        }
    }
    return nearest;
}

/* Lists the first known names, except those like "_comment", which set nothing. */
static void list_names(const struct raft_fields *fields, struct raft_fields_rows rows, char *text,
                       size_t bytes)
{
    size_t count = 0;
    text[0] = 0;
    for (size_t i = 0; i < rows.count; i++) {
        const char *name = rows.rows[i].name;
        if (name[0] == '_' || !is_of_form(&rows.rows[i], fields->form)) {
            continue;
        }

        if (++count > NAMES_MAX) {
            raft_text_append(text, bytes, " and more (see the manual)");
            return;
        }

        raft_text_join(text, bytes, ", ", "%s", name);
    }
}

static void report_unknown(struct raft_fields *fields, const struct raft_tree *value,
                           struct raft_fields_rows rows)
{
    const char *nearest = find_nearest(fields, rows, value->key);
    const char *lookalike = raft_text_find_lookalike(value->key);
    char names[NAMES_BYTES];

    if (fields->is_lenient) {
        raft_fields_notice(fields, value, "unknown field, ignored%s%s%s",
                           nearest != nullptr ? " (did you mean " : "",
                           nearest != nullptr ? nearest : "", nearest != nullptr ? "?)" : "");
    } else if (lookalike != nullptr) {
        raft_fields_complain(fields, value, "unknown field: %s", lookalike);
    } else if (nearest != nullptr) {
        raft_fields_complain(fields, value, "unknown field; did you mean %s?", nearest);
    } else {
        list_names(fields, rows, names, sizeof names);
        raft_fields_complain(fields, value, "unknown field; expected one of %s", names);
    }
}

/* Reads a field by the row of its name. Returns false if the present form has no such row. */
static bool read_field(struct raft_fields *fields, const struct raft_tree *value,
                       struct raft_fields_rows rows)
{
    for (size_t i = 0; i < rows.count; i++) {
        const struct raft_fields_row *row = &rows.rows[i];
        if (is_of_form(row, fields->form) && strcmp(row->name, value->key) == 0) {
            fields->given |= row->given;
            readers[row->kind](fields, value, row);
            return true;
        }
    }
    return false;
}

bool raft_fields_read(struct raft_fields *fields, const struct raft_tree *map,
                      struct raft_fields_rows rows)
{
    bool is_partial = fields->is_partial; /* Allows unknown fields, but not in inner maps. */
    fields->is_partial = false;

    if (!fields->failed && map->kind != RAFT_TREE_MAP) {
        char names[NAMES_BYTES];
        list_names(fields, rows, names, sizeof names);
        /* If the text has a look-alike character, the message names that instead of the fields. */
        bool has_lookalike = raft_text_find_lookalike(map->text) != nullptr;
        raft_fields_expect(fields, map, "a map%s%s", has_lookalike ? "" : " of ",
                           has_lookalike ? "" : names);
    }

    for (const struct raft_tree *at = map->first; !fields->failed && at != nullptr; at = at->next) {
        if (!read_field(fields, at, rows) && !is_partial) {
            report_unknown(fields, at, rows);
        }
    }

    for (size_t i = 0; !fields->failed && i < rows.count; i++) {
        const struct raft_fields_row *row = &rows.rows[i];
        if ((row->needed & fields->form) != 0 && raft_tree_find(map, row->name) == nullptr) {
            raft_fields_complain(fields, map, "%s is missing: expected %s", row->name, row->wanted);
        }
    }

    return !fields->failed;
}

/* -- numbers and error messages -----------------------------------------------------------------*/

enum { PATH_BYTES = 128, SHOWN_BYTES = 80, LINE_BYTES = 512 };

/* Writes a message in the form "FILE:LINE: PATH: TEXT", or only the text if there is no file. */
static void write_line(const struct raft_fields *fields, const struct raft_tree *value,
                       const char *text, char *line, size_t bytes)
{
    char path[PATH_BYTES];
    raft_tree_path(value, path, sizeof path);
    if (fields->file == nullptr) {
        snprintf(line, bytes, "%s", text);
        return;
    }

    snprintf(line, bytes, "%s:%u: %s%s%s", fields->file, value->line, path,
             path[0] != 0 ? ": " : "", text);
}

void raft_fields_complain(struct raft_fields *fields, const struct raft_tree *value,
                          const char *format, ...)
{
    char text[LINE_BYTES];
    va_list list;
    if (fields->failed) {
        return;
    }

    va_start(list, format);
    vsnprintf(text, sizeof text, format, list);
    va_end(list);

    write_line(fields, value, text, fields->message, fields->message_bytes);
    fields->failed = true;
}

void raft_fields_expect(struct raft_fields *fields, const struct raft_tree *value,
                        const char *format, ...)
{
    const char *lookalike = raft_text_find_lookalike(value->text);
    char text[LINE_BYTES];
    char shown[SHOWN_BYTES];
    va_list list;
    va_start(list, format);
    vsnprintf(text, sizeof text, format, list);
    va_end(list);

    raft_tree_show(value, shown, sizeof shown);
    raft_fields_complain(fields, value, "expected %s, got %s%s%s%s", text, shown,
                         lookalike != nullptr ? " (" : "", lookalike != nullptr ? lookalike : "",
                         lookalike != nullptr ? ")" : "");
}

void raft_fields_notice(struct raft_fields *fields, const struct raft_tree *value,
                        const char *format, ...)
{
    size_t used = fields->notices != nullptr ? strlen(fields->notices) : 0;
    char text[LINE_BYTES];
    char line[2 * LINE_BYTES];
    va_list list;
    va_start(list, format);
    vsnprintf(text, sizeof text, format, list);
    va_end(list);

    write_line(fields, value, text, line, sizeof line);

    /* A notice that does not fit is left out whole. */
    if (fields->notices != nullptr && used + strlen(line) + 2 <= fields->notices_bytes) {
        snprintf(fields->notices + used, fields->notices_bytes - used, "%s\n", line);
    }
}

bool raft_fields_digits(const char *text, uint64_t max, uint64_t *number)
{
    uint64_t value = 0;
    if ((text[0] == '0' && text[1] != 0) || !raft_text_number(text, &value) || value > max) {
        return false;
    }

    *number = value;
    return true;
}

/* Adds the limit to the message if the number is too large and `what` does not name the limit. */
static void expect_number(struct raft_fields *fields, const struct raft_tree *value,
                          const struct raft_fields_range *range)
{
    uint64_t number;
    bool is_number = value->text[0] != 0 && value->text[strspn(value->text, "0123456789")] == 0;
    bool is_too_large =
        is_number && value->text[0] != '0' && !raft_fields_digits(value->text, range->max, &number);

    if (is_too_large && !range->names_max) {
        raft_fields_expect(fields, value, "%s, at most %llu", range->what,
                           (unsigned long long)range->max);
    } else {
        raft_fields_expect(fields, value, "%s", range->what);
    }
}

bool raft_fields_number(struct raft_fields *fields, const struct raft_tree *value,
                        struct raft_fields_range range, uint64_t *number)
{
    uint64_t read = 0;
    if ((value->kind != RAFT_TREE_INTEGER && value->kind != RAFT_TREE_TEXT) ||
        !raft_fields_digits(value->text, range.max, &read) || read < range.min) {
        expect_number(fields, value, &range);
        return false;
    }

    *number = read;
    return true;
}
