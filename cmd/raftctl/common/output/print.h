/* SPDX-License-Identifier: MIT
 *
 * Prints tables, values and times. Colour is optional: the text alone has all the information.
 *
 * Precedence for colour: --color, NO_COLOR (off), CLICOLOR_FORCE (on). Without these, colour is
 * used on a terminal whose TERM is not "dumb".
 */
#ifndef RAFTCTL_PRINT_H
#define RAFTCTL_PRINT_H

#include <stdint.h>
#include <stdio.h>

#include "base/span.h"

enum colour { PLAIN, BOLD, DIM, RED, GREEN, YELLOW, BLUE, MAGENTA, CYAN };

/* Whether NO_COLOR is set and not empty (no-color.org). */
bool print_refuses_colour(void);

/* when: "auto", "always", "never". */
bool print_wants_colour(const char *when, FILE *file);

/* The escape sequence that begins a colour, "" when off; PLAIN ends one. */
const char *print_colour(bool on, enum colour colour);

struct table_cell {
    char *text;
    enum colour colour;
};

struct table {
    uint32_t columns;
    uint32_t count;  /* cells so far, row by row */
    size_t room;     /* capacity of cells */
    uint64_t right;  /* bit c: column c is aligned to the right */
    uint64_t spare;  /* bit c: column c may be hidden on a narrow terminal, the last one first */
    uint64_t hidden; /* bit c: column c is not printed */
    struct table_cell *cells;
};

void table_init(struct table *table, uint32_t columns);
/* The same with a row of headings; nullptr ends them. */
void table_begin(struct table *table, const char *const *headings);
[[gnu::format(printf, 3, 4)]]
void table_add(struct table *table, enum colour colour, const char *format, ...);
/* Prints the table and frees it. */
void table_print(struct table *table, FILE *file, bool colour);
void table_free(struct table *table);

/* Prints a value and, unless it is raw, a line end. The bytes stay as they are, except on a
 * terminal: there control characters are escaped. */
void print_value(struct raft_span value, bool is_raw);

/* "12:04:31.006", local time of nanoseconds since 1970. */
void print_clock(uint64_t realtime_ns, char *text, size_t bytes);

/* "2026-11-21T12:04:31.006Z". */
void print_timestamp(uint64_t realtime_ns, char *text, size_t bytes);

/* Prints words in lines of 80 columns, and indents all lines but the first. */
void print_wrapped(const char *text, int indent);

#endif
