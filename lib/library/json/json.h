/* SPDX-License-Identifier: MIT
 *
 * JSON values: built, parsed, read and written. The only user of jansson.
 *
 * The root owns all values below it: a value that is added to an array or object belongs to that
 * container. Numbers are 64-bit integers or doubles. The parser limits size and depth, refuses
 * duplicate keys and reports line and column. Out of memory aborts the program.
 */
#ifndef RAFT_JSON_JSON_H
#define RAFT_JSON_JSON_H

#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include "base/error.h"
#include "base/span.h"

struct raft_json;

struct raft_json *raft_json_object(void);
struct raft_json *raft_json_array(void);

/* Set a key of an object, replacing its value, or append to an array (key nullptr). */
void raft_json_add(struct raft_json *to, const char *key, struct raft_json *value);
void raft_json_add_string(
    struct raft_json *to, const char *key,
    const char *text); /* nullptr = null; bytes that are not UTF-8 become U+FFFD */
/* The same for any bytes, including 0. */
void raft_json_add_bytes(struct raft_json *to, const char *key, const void *bytes, size_t count);
void raft_json_add_integer(struct raft_json *to, const char *key, int64_t value);
/* Adds an unsigned number; a value above INT64_MAX is added as INT64_MAX. */
void raft_json_add_count(struct raft_json *to, const char *key, uint64_t value);
/* Adds the number if is_known, else null. */
void raft_json_add_known(struct raft_json *to, const char *key, bool is_known, int64_t value);
/* Adds a letter and an id as a string, such as "n3" (node) or "f1" (fault); null for id 0. */
void raft_json_add_id(struct raft_json *to, const char *key, char kind, uint64_t id);
void raft_json_add_number(struct raft_json *to, const char *key,
                          double value); /* not finite = null */
void raft_json_add_bool(struct raft_json *to, const char *key, bool value);
void raft_json_add_bool_or_null(struct raft_json *to, const char *key, bool is_known, bool value);
void raft_json_add_null(struct raft_json *to, const char *key);

/* Add an empty object or array, and return it for the caller to fill. */
struct raft_json *raft_json_add_object(struct raft_json *to, const char *key);
struct raft_json *raft_json_add_array(struct raft_json *to, const char *key);

/* Moves the items of the array `from` to the end of the array `to`, and frees `from`. */
void raft_json_extend(struct raft_json *to, struct raft_json *from);

/* Removes a value from the object; the caller owns it. */
struct raft_json *raft_json_take(struct raft_json *object, const char *key);

/* Return a value of an object; nullptr or the fallback if it is missing or of another type. */
struct raft_json *raft_json_get(const struct raft_json *object, const char *key);
const char *raft_json_string(const struct raft_json *object, const char *key, const char *fallback);
int64_t raft_json_integer(const struct raft_json *object, const char *key, int64_t fallback);
bool raft_json_bool(const struct raft_json *object, const char *key, bool fallback);
const char *raft_json_key(const struct raft_json *object, size_t i); /* nullptr past the end */
size_t raft_json_count(const struct raft_json *array);
struct raft_json *raft_json_at(const struct raft_json *array, size_t i);
const char *raft_json_string_at(const struct raft_json *array, size_t i); /* nullptr if no string */
int64_t raft_json_integer_at(const struct raft_json *array, size_t i, int64_t fallback);

/* The kind of a value; that of nullptr is RAFT_JSON_NONE. */
enum raft_json_kind {
    RAFT_JSON_NONE,
    RAFT_JSON_OBJECT,
    RAFT_JSON_ARRAY,
    RAFT_JSON_STRING,
    RAFT_JSON_INTEGER,
    RAFT_JSON_NUMBER, /* not an integer */
    RAFT_JSON_BOOL,
    RAFT_JSON_NULL
};
enum raft_json_kind raft_json_kind(const struct raft_json *value);

/* Parses one document. RAFT_TOO_LARGE: it has more than 2 MiB, or an integer has more than 64 bits.
 */
enum raft_error raft_json_parse(const char *text, size_t bytes, struct raft_json **json,
                                char *message, size_t message_bytes);

struct raft_json_mistake {
    uint32_t line; /* 0 = it is about the whole text */
    uint32_t column;
    char text[160];
};

/* As raft_json_parse(), but returns the position of an error. If keeps_integers is false, all
 * numbers become RAFT_JSON_NUMBER and may exceed 64 bits; the caller reads them from the text. */
enum raft_error raft_json_read(struct raft_span text, bool keeps_integers, struct raft_json **json,
                               struct raft_json_mistake *mistake);
void raft_json_explain(const struct raft_json_mistake *mistake, char *message,
                       size_t message_bytes);

/* One line without a newline, keys in order of insertion; freed by the caller. */
char *raft_json_text(const struct raft_json *json);
/* The same with sorted keys, so that equal values have equal texts. */
char *raft_json_text_sorted(const struct raft_json *json);

/* Bytes as a JSON string, quotes included; those that are not UTF-8 become U+FFFD. Freed by the
 * caller. */
char *raft_json_quote(const void *bytes, size_t count);

/* Prints a value and a newline; pretty = indented by 2. */
void raft_json_print(const struct raft_json *json, FILE *file, bool pretty);

void raft_json_free(struct raft_json **json); /* nullptr is allowed */

#endif
