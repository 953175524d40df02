/* SPDX-License-Identifier: MIT
 *
 * Describes the fields of a map as a table of rows.
 *
 * A row names a field, its kind, its range and the member of a C struct that holds the value. One
 * table reads a map into the struct (raft_fields_read), makes a JSON object of the struct
 * (raft_fields_write) and prints a value for a message (raft_fields_show). A field that needs more
 * than that has its own function, `take`. The same table gives editors a schema (spec/schema.h).
 *
 * A table can serve several forms of one description, for example the file that a person writes and
 * the file that the program stores. Each row lists the forms that it belongs to.
 *
 * Every error reads "FILE:LINE: nodes[2].port: expected a port 1..65535, got "85x"": the file, the
 * line, the path of the field, what was expected and what was found. The first error is kept and
 * ends the reading. An unknown field is an error that suggests the nearest known one; a lenient
 * reader ignores it with a notice.
 */
#ifndef RAFT_TREE_FIELDS_H
#define RAFT_TREE_FIELDS_H

#include "tree/tree.h"
#include "json/json.h"

struct raft_fields {
    const char *file; /* its name in messages; nullptr = they have no file and line */
    char *message;    /* receives the first error */
    size_t message_bytes;
    bool failed;
    bool is_lenient; /* ignores unknown fields, with a notice */
    bool is_partial; /* the next map also has fields of another table; resets itself */
    char *notices;   /* lines of text, each with a newline; nullptr = none are wanted */
    size_t notices_bytes;
    uint32_t form;  /* one bit: the form that is read */
    uint32_t given; /* collects row->given of each field that was present */
    void *into;     /* the struct that the rows describe */
    void *context;  /* for the functions of the rows */
};

enum raft_fields_kind {
    RAFT_FIELD_CUSTOM, /* take reads it; without take it is ignored, and it is never written */
    RAFT_FIELD_BOOL,
    RAFT_FIELD_NUMBER, /* an unsigned member of 1, 2, 4 or 8 bytes */
    RAFT_FIELD_HEX,    /* 64 bits as hexadecimal text: many JSON readers lose bits above 2^53 */
    RAFT_FIELD_TEXT,   /* a char array */
    RAFT_FIELD_WORD,   /* one of words; the member holds its position */
    RAFT_FIELD_LIST    /* an array of structs that rows describe, or of numbers */
};

struct raft_fields_rows;
struct raft_fields_shape;
struct raft_fields_row {
    const char *name;
    enum raft_fields_kind kind;
    uint32_t forms;      /* bits; 0 = all */
    uint32_t needed;     /* bits of the forms in which it must be present */
    uint32_t given;      /* a bit for raft_fields.given */
    size_t count_offset; /* of the uint32_t with the length of a list */
    size_t offset;       /* of the member */
    size_t bytes;        /* of the member, or of one element of a list; 0 = there is no member */
    uint64_t min;        /* of a number or of a list's length. A smaller number is not written. */
    uint64_t max;
    uint32_t unit;                     /* the member is the number times this; 0 = 1 */
    uint64_t fallback;                 /* the number that a member of 0 stands for, in messages */
    const char *wanted;                /* "a port 1..65535", for messages */
    const char *const *words;          /* ends with nullptr */
    bool (*is_fine)(const char *text); /* checks a text; nullptr = printable and not empty */
    bool is_lower;                     /* a text: capital letters mean the same as small ones */
    bool names_max;                    /* a number: `wanted` states `max` */
    const struct raft_fields_rows *rows;
    void (*take)(struct raft_fields *fields, const struct raft_tree *value);
    const struct raft_fields_shape *shape; /* of a custom field or a text; nullptr = any value */
    const char *about;                     /* the sentence that an editor shows for the field */
    bool is_hint;                          /* not a field: the row only improves an error message */
};

struct raft_fields_rows {
    const struct raft_fields_row *rows;
    size_t count;
};

enum raft_fields_type {
    RAFT_TYPE_TEXT = 1,
    RAFT_TYPE_NUMBER = 2,
    RAFT_TYPE_BOOL = 4,
    RAFT_TYPE_NULL = 8,
    RAFT_TYPE_LIST = 16,
    RAFT_TYPE_MAP = 32,
    RAFT_TYPE_INTEGER = 64,
    RAFT_TYPE_WORD = RAFT_TYPE_TEXT | RAFT_TYPE_NUMBER,
    RAFT_TYPE_SCALAR = RAFT_TYPE_WORD | RAFT_TYPE_BOOL | RAFT_TYPE_NULL
};

/* Tells an editor what a `take` or `is_fine` function accepts. The reader itself does not use it.
 * A shape may allow more than that function, but never less. */
struct raft_fields_shape {
    uint32_t types;   /* of the value, as bits of enum raft_fields_type */
    uint32_t items;   /* of the values in a list, or in a map without rows */
    const char *name; /* a unique name for the map that has rows; nullptr = there is none */
    struct raft_fields_rows rows; /* of the value if it is a map, or else of its items */
    uint32_t form;                /* in which those rows are read */
    uint64_t min;                 /* of a number, and of the length of a list */
    uint64_t max;                 /* the same; 0 = there are no limits */
    const char *pattern;          /* a regular expression for any text but a word; nullptr = none */
    const char *wanted;           /* describes the pattern in the editor's message */
    const char *(*word)(size_t n); /* word n, which may have any case; nullptr after the last one */
};

/* Sets offset and bytes of a row. */
#define RAFT_FIELD_MEMBER(type, member)                                                            \
    .offset = offsetof(struct type, member), .bytes = sizeof(((struct type *)0)->member)

/* Reads all fields of a map; false if there is an error, also an earlier one. */
[[nodiscard]] bool raft_fields_read(struct raft_fields *fields, const struct raft_tree *map,
                                    struct raft_fields_rows rows);

/* Returns the fields of one form as a JSON object. Empty texts are left out. */
struct raft_json *raft_fields_write(struct raft_fields_rows rows, uint32_t form, const void *from);

/* Prints the value of a member: a text, a word, a number, true or false. */
void raft_fields_show(const struct raft_fields_row *row, const void *from, char *text,
                      size_t bytes);

/* Reports an error: "FILE:LINE: PATH: TEXT"; raft_fields_expect: "... expected WHAT, got ...". */
[[gnu::format(printf, 3, 4)]]
void raft_fields_complain(struct raft_fields *fields, const struct raft_tree *value,
                          const char *format, ...);
[[gnu::format(printf, 3, 4)]]
void raft_fields_expect(struct raft_fields *fields, const struct raft_tree *value,
                        const char *format, ...);

/* Adds a notice, which is no error: "FILE:LINE: PATH: TEXT". */
[[gnu::format(printf, 3, 4)]]
void raft_fields_notice(struct raft_fields *fields, const struct raft_tree *value,
                        const char *format, ...);

/* The allowed values of a number; `what` describes them in messages. */
struct raft_fields_range {
    uint64_t min;
    uint64_t max;
    const char *what;
    bool names_max; /* `what` states `max` */
};

/* Reads decimal digits within the range, also in quotes. Else reports an error: false. */
[[nodiscard]] bool raft_fields_number(struct raft_fields *fields, const struct raft_tree *value,
                                      struct raft_fields_range range, uint64_t *number);

/* Reads decimal digits without a sign or leading zero; false if it is anything else or too large.
 */
[[nodiscard]] bool raft_fields_digits(const char *text, uint64_t max, uint64_t *number);

#endif
