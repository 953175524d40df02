/* SPDX-License-Identifier: MIT */
/* Builds, parses and prints JSON with jansson. A struct raft_json is its json_t. */
#include "json/json.h"

#include <inttypes.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include <jansson.h>

#include "base/assert.h"
#include "base/text.h"
#include "json/bytes.h"
#include "json/large.h"
#include "json/scalar.h"

enum { TEXT_BYTES_MAX = 2 << 20, DEPTH_MAX = 64, REAL_DIGITS = 15 };

static struct raft_json *wrap_value(json_t *value)
{
    ASSERT(value != nullptr); /* out of memory */
    return (struct raft_json *)value;
}

static json_t *unwrap_value(const struct raft_json *value)
{
    return (json_t *)value;
}

/* Sets a key of an object, or with key nullptr appends to an array. `to` owns the value then. */
static void add_value(struct raft_json *to, const char *key, json_t *value)
{
    ASSERT(value != nullptr); /* out of memory */
    int status = key == nullptr ? json_array_append_new(unwrap_value(to), value)
                                : json_object_set_new(unwrap_value(to), key, value);
    ASSERT(status == 0); /* not a container of that kind, or out of memory */
}

/* Returns a terminated copy, in which U+FFFD replaces every byte that belongs to no character. The
 * caller frees it. */
static char *repair_utf8(const char *text, size_t count, size_t *repaired_bytes)
{
    static const char replacement[] = "\xef\xbf\xbd";

    /* In the worst case each byte becomes the three bytes of U+FFFD. */
    char *repaired = raft_malloc(count * 3 + 1);
    size_t end = 0;

    for (size_t i = 0; i < count;) {
        uint32_t code;
        size_t bytes = raft_text_decode((const uint8_t *)text + i, count - i, &code);
        bool is_valid = bytes > 0;
        size_t written = is_valid ? bytes : sizeof replacement - 1;
        memcpy(repaired + end, is_valid ? text + i : replacement, written);
        end += written;
        i += is_valid ? bytes : 1;
    }

    repaired[end] = 0;
    *repaired_bytes = end;
    return repaired;
}

static json_t *make_string(const void *bytes, size_t count)
{
    const char *text = count > 0 ? bytes : "";
    json_t *value = json_stringn(text, count);
    if (value == nullptr) { /* jansson refuses bytes that are not UTF-8. */
        size_t repaired_bytes;
        char *repaired = repair_utf8(text, count, &repaired_bytes);
        value = json_stringn(repaired, repaired_bytes);
        free(repaired);
    }

    ASSERT(value != nullptr); /* out of memory */
    return value;
}

struct raft_json *raft_json_object(void)
{
    return wrap_value(json_object());
}

struct raft_json *raft_json_array(void)
{
    return wrap_value(json_array());
}

void raft_json_add(struct raft_json *to, const char *key, struct raft_json *value)
{
    add_value(to, key, unwrap_value(value));
}

void raft_json_add_string(struct raft_json *to, const char *key, const char *text)
{
    add_value(to, key, text == nullptr ? json_null() : make_string(text, strlen(text)));
}

void raft_json_add_bytes(struct raft_json *to, const char *key, const void *bytes, size_t count)
{
    add_value(to, key, make_string(bytes, count));
}

void raft_json_add_integer(struct raft_json *to, const char *key, int64_t value)
{
    add_value(to, key, json_integer(value));
}

void raft_json_add_count(struct raft_json *to, const char *key, uint64_t value)
{
    raft_json_add_integer(to, key, value <= INT64_MAX ? (int64_t)value : INT64_MAX);
}

void raft_json_add_known(struct raft_json *to, const char *key, bool is_known, int64_t value)
{
    add_value(to, key, is_known ? json_integer(value) : json_null());
}

void raft_json_add_id(struct raft_json *to, const char *key, char kind, uint64_t id)
{
    char text[24];
    (void)snprintf(text, sizeof text, "%c%" PRIu64, kind, id);
    raft_json_add_string(to, key, id == 0 ? nullptr : text);
}

void raft_json_add_number(struct raft_json *to, const char *key, double value)
{
    add_value(to, key, isfinite(value) ? json_real(value) : json_null());
}

void raft_json_add_bool(struct raft_json *to, const char *key, bool value)
{
    add_value(to, key, json_boolean(value));
}

void raft_json_add_bool_or_null(struct raft_json *to, const char *key, bool is_known, bool value)
{
    add_value(to, key, is_known ? json_boolean(value) : json_null());
}

void raft_json_add_null(struct raft_json *to, const char *key)
{
    add_value(to, key, json_null());
}

struct raft_json *raft_json_add_object(struct raft_json *to, const char *key)
{
    struct raft_json *object = raft_json_object();
    raft_json_add(to, key, object);
    return object;
}

struct raft_json *raft_json_add_array(struct raft_json *to, const char *key)
{
    struct raft_json *array = raft_json_array();
    raft_json_add(to, key, array);
    return array;
}

void raft_json_extend(struct raft_json *to, struct raft_json *from)
{
    int failed = json_array_extend(unwrap_value(to), unwrap_value(from));
    ASSERT(failed == 0);
    json_decref(unwrap_value(from));
}

struct raft_json *raft_json_get(const struct raft_json *object, const char *key)
{
    return (struct raft_json *)json_object_get(unwrap_value(object), key);
}

struct raft_json *raft_json_take(struct raft_json *object, const char *key)
{
    json_t *value = json_object_get(unwrap_value(object), key);
    if (value == nullptr) {
        return nullptr;
    }

    json_incref(value);
    (void)json_object_del(unwrap_value(object), key); /* it is there */
    return wrap_value(value);
}

const char *raft_json_string(const struct raft_json *object, const char *key, const char *fallback)
{
    const char *text = json_string_value(json_object_get(unwrap_value(object), key));
    return text == nullptr ? fallback : text;
}

int64_t raft_json_integer(const struct raft_json *object, const char *key, int64_t fallback)
{
    const json_t *value = json_object_get(unwrap_value(object), key);
    return json_is_integer(value) ? json_integer_value(value) : fallback;
}

bool raft_json_bool(const struct raft_json *object, const char *key, bool fallback)
{
    const json_t *value = json_object_get(unwrap_value(object), key);
    return json_is_boolean(value) ? json_is_true(value) : fallback;
}

const char *raft_json_key(const struct raft_json *object, size_t i)
{
    const char *key;
    json_t *value;
    json_object_foreach(unwrap_value(object), key, value)
    {
        if (i-- == 0) {
            return key;
        }
    }
    return nullptr;
}

size_t raft_json_count(const struct raft_json *array)
{
    return json_array_size(unwrap_value(array));
}

struct raft_json *raft_json_at(const struct raft_json *array, size_t i)
{
    return (struct raft_json *)json_array_get(unwrap_value(array), i);
}

const char *raft_json_string_at(const struct raft_json *array, size_t i)
{
    return json_string_value(json_array_get(unwrap_value(array), i));
}

int64_t raft_json_integer_at(const struct raft_json *array, size_t i, int64_t fallback)
{
    const json_t *value = json_array_get(unwrap_value(array), i);
    return json_is_integer(value) ? json_integer_value(value) : fallback;
}

const char *raft_json_as_string(const struct raft_json *value)
{
    return json_string_value(unwrap_value(value));
}

double raft_json_as_number(const struct raft_json *value)
{
    return json_number_value(unwrap_value(value));
}

enum raft_json_kind raft_json_kind(const struct raft_json *value)
{
    static const enum raft_json_kind kinds[] = {
        [JSON_OBJECT] = RAFT_JSON_OBJECT, [JSON_ARRAY] = RAFT_JSON_ARRAY,
        [JSON_STRING] = RAFT_JSON_STRING, [JSON_INTEGER] = RAFT_JSON_INTEGER,
        [JSON_REAL] = RAFT_JSON_NUMBER,   [JSON_TRUE] = RAFT_JSON_BOOL,
        [JSON_FALSE] = RAFT_JSON_BOOL,    [JSON_NULL] = RAFT_JSON_NULL};
    return value != nullptr ? kinds[json_typeof(unwrap_value(value))] : RAFT_JSON_NONE;
}

/* Returns whether the text is nested too deeply for the parser, which recurses once for each level.
 * It counts the brackets outside of strings. */
static bool is_too_deep(const char *text, size_t bytes)
{
    int depth = 0;
    bool is_quoted = false;
    for (size_t i = 0; i < bytes; i++) {
        if (is_quoted) {
            is_quoted = text[i] != '"';
            if (text[i] == '\\') {
                i++; /* Skips the escaped character. */
            }
        } else if (text[i] == '"') {
            is_quoted = true;
        } else if (text[i] == '{' || text[i] == '[') {
            depth++;
        } else if (text[i] == '}' || text[i] == ']') {
            depth--;
        }

        if (depth > DEPTH_MAX) {
            return true;
        }
    }

    return false;
}

static enum raft_error read_document(struct raft_span text, bool keeps_integers,
                                     struct raft_json **json, struct raft_json_mistake *mistake)
{
    *json = nullptr;
    *mistake = (struct raft_json_mistake){.line = 0};

    if (is_too_deep(text.data, text.bytes)) {
        snprintf(mistake->text, sizeof mistake->text, "nested deeper than %d levels", DEPTH_MAX);
        return RAFT_MALFORMED;
    }

    size_t flags = JSON_REJECT_DUPLICATES | JSON_DECODE_ANY;
    json_error_t error;
    json_t *value = json_loadb(text.data, text.bytes,
                               keeps_integers ? flags : flags | JSON_DECODE_INT_AS_REAL, &error);
    if (value == nullptr) {
        enum json_error_code code = json_error_code(&error);
        mistake->line = error.line > 0 ? (uint32_t)error.line : 0;
        mistake->column = error.column > 0 ? (uint32_t)error.column : 0;
        snprintf(mistake->text, sizeof mistake->text, "%s",
                 code == json_error_null_character ? "a text with a NUL byte in it" : error.text);
        return code == json_error_numeric_overflow ? RAFT_TOO_LARGE : RAFT_MALFORMED;
    }

    *json = wrap_value(value);
    return RAFT_OK;
}

enum raft_error raft_json_read(struct raft_span text, bool keeps_integers, struct raft_json **json,
                               struct raft_json_mistake *mistake)
{
    if (text.bytes > TEXT_BYTES_MAX) {
        *json = nullptr;
        *mistake = (struct raft_json_mistake){.line = 0};
        snprintf(mistake->text, sizeof mistake->text, "%zu bytes of JSON, at most %d are read",
                 text.bytes, TEXT_BYTES_MAX);
        return RAFT_TOO_LARGE;
    }

    return read_document(text, keeps_integers, json, mistake);
}

void raft_json_explain(const struct raft_json_mistake *mistake, char *message, size_t message_bytes)
{
    if (mistake->line == 0) {
        snprintf(message, message_bytes, "%s", mistake->text);
    } else {
        snprintf(message, message_bytes, "line %u, column %u: %s", mistake->line, mistake->column,
                 mistake->text);
    }
}

enum raft_error raft_json_parse(const char *text, size_t bytes, struct raft_json **json,
                                char *message, size_t message_bytes)
{
    struct raft_json_mistake mistake;
    enum raft_error error = raft_json_read((struct raft_span){text, bytes}, true, json, &mistake);
    if (error != RAFT_OK) {
        raft_json_explain(&mistake, message, message_bytes);
    }
    return error;
}

enum raft_error raft_json_parse_large(const char *text, size_t bytes, struct raft_json **json,
                                      char *message, size_t message_bytes)
{
    struct raft_json_mistake mistake;
    enum raft_error error = read_document((struct raft_span){text, bytes}, true, json, &mistake);
    if (error != RAFT_OK) {
        raft_json_explain(&mistake, message, message_bytes);
    }
    return error;
}

static char *make_text(const struct raft_json *json, size_t flags)
{
    char *text =
        json_dumps(unwrap_value(json), flags | JSON_ENCODE_ANY | JSON_REAL_PRECISION(REAL_DIGITS));
    ASSERT(text != nullptr);
    return text;
}

char *raft_json_text(const struct raft_json *json)
{
    return make_text(json, JSON_COMPACT);
}

char *raft_json_text_sorted(const struct raft_json *json)
{
    return make_text(json, JSON_COMPACT | JSON_SORT_KEYS);
}

char *raft_json_quote(const void *bytes, size_t count)
{
    json_t *value = make_string(bytes, count);
    char *quoted = make_text(wrap_value(value), 0);
    json_decref(value);
    return quoted;
}

void raft_json_print(const struct raft_json *json, FILE *file, bool pretty)
{
    char *text = raft_json_escape_controls(make_text(json, pretty ? JSON_INDENT(2) : JSON_COMPACT));
    fprintf(file, "%s\n", text);
    free(text);
}

void raft_json_free(struct raft_json **json)
{
    json_decref(unwrap_value(*json)); /* It accepts nullptr. */
    *json = nullptr;
}
