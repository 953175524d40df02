/* SPDX-License-Identifier: MIT
 *
 * Prints tables, colours, values and times (print.h).
 */
#include "output/print.h"

#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/param.h>
#include <unistd.h>

#include "base/array.h"
#include "base/assert.h"
#include "base/clock.h"
#include "base/text.h"
#include "output/palette.h"

enum { COLUMNS_MAX = 64 }; /* A mask has one bit for each column. */
enum { GAP = 2 };          /* blanks between columns */

bool print_refuses_colour(void)
{
    const char *value = getenv("NO_COLOR");
    return value != nullptr && value[0] != 0;
}

bool print_wants_colour(const char *when, FILE *file)
{
    if (strcmp(when, "auto") != 0) {
        return strcmp(when, "always") == 0;
    }

    const char *force = getenv("CLICOLOR_FORCE");
    const char *term = getenv("TERM");
    if (print_refuses_colour()) {
        return false;
    }
    if (force != nullptr && force[0] != 0 && strcmp(force, "0") != 0) {
        return true;
    }

    return isatty(fileno(file)) == 1 && term != nullptr && strcmp(term, "dumb") != 0;
}

const char *print_colour(bool on, enum colour colour)
{
    return on ? palette_sequence(colour) : "";
}

void table_init(struct table *table, uint32_t columns)
{
    memset(table, 0, sizeof *table);
    table->columns = columns;
}

void table_begin(struct table *table, const char *const *headings)
{
    table_init(table, 0);
    for (; headings[table->columns] != nullptr; table->columns++) {
        table_add(table, BOLD, "%s", headings[table->columns]);
    }
}

void table_add(struct table *table, enum colour colour, const char *format, ...)
{
    table->cells =
        raft_array_reserve(table->cells, &table->room, table->count + 1, sizeof *table->cells);
    struct table_cell *cell = &table->cells[table->count++];
    cell->colour = colour;

    va_list arguments;
    va_start(arguments, format);
    int bytes = vasprintf(&cell->text, format, arguments);
    va_end(arguments);
    ASSERT(bytes >= 0);
}

static void print_cell(const struct table *table, uint32_t i, int width, FILE *file, bool colour)
{
    const struct table_cell *cell = &table->cells[i];
    uint32_t column = i % table->columns;
    if ((table->hidden >> column & 1) != 0) {
        return;
    }

    bool is_row_end = column + 1 == table->columns || i + 1 == table->count;
    bool paint = colour && cell->colour != PLAIN;
    int padding = width - (int)strlen(cell->text);
    bool is_right_aligned = (table->right >> column & 1) != 0;

    if (is_right_aligned) {
        fprintf(file, "%*s", padding, "");
    }
    fprintf(file, "%s%s%s", print_colour(paint, cell->colour), cell->text,
            print_colour(paint, PLAIN));
    if (!is_right_aligned && !is_row_end) {
        fprintf(file, "%*s", padding, "");
    }
    fputs(is_row_end ? "\n" : "  ", file);
}

/* Returns the width of the terminal, or of the dashboard that shows this output; 0 = no limit. */
static int find_width(FILE *file)
{
    struct winsize size = {.ws_col = 0};
    const char *top = getenv("RAFTCTL_IN_TOP"); /* `web` has no width, and sets 1. */
    uint64_t width = 0;
    if (top != nullptr && raft_text_number(top, &width) && width > 1 && width <= UINT16_MAX) {
        return (int)width;
    }
    return ioctl(fileno(file), TIOCGWINSZ, &size) == 0 ? size.ws_col : 0;
}

/* Hides the optional ("spare") columns, from the right, until the table fits the terminal. */
static void hide_spare_columns(struct table *table, const int *widths, FILE *file)
{
    int width = table->spare != 0 ? find_width(file) : 0;
    int total = -GAP;
    if (width == 0) {
        return;
    }

    for (uint32_t c = 0; c < table->columns; c++) {
        if ((table->hidden >> c & 1) == 0) {
            total += widths[c] + GAP;
        }
    }

    for (uint32_t c = table->columns; c-- > 0 && total > width;) {
        uint64_t bit = UINT64_C(1) << c;
        if ((table->spare & ~table->hidden & bit) != 0) {
            table->hidden |= bit;
            total -= widths[c] + GAP;
        }
    }
}

void table_print(struct table *table, FILE *file, bool colour)
{
    int widths[COLUMNS_MAX] = {0};
    ASSERT(table->columns <= COLUMNS_MAX);

    for (uint32_t i = 0; i < table->count; i++) {
        int *width = &widths[i % table->columns];
        int bytes = (int)strlen(table->cells[i].text);
        *width = MAX(*width, bytes);
    }

    hide_spare_columns(table, widths, file);
    for (uint32_t i = 0; i < table->count; i++) {
        print_cell(table, i, widths[i % table->columns], file, colour);
    }

    table_free(table);
}

void table_free(struct table *table)
{
    for (uint32_t i = 0; i < table->count; i++) {
        free(table->cells[i].text);
    }
    free(table->cells);
    memset(table, 0, sizeof *table);
}

void print_value(struct raft_span value, bool is_raw)
{
    const char *at = value.data;
    const char *end = at + value.bytes;
    if (!isatty(STDOUT_FILENO)) { /* Only a terminal needs control characters escaped. */
        fwrite(at, 1, value.bytes, stdout);
        at = end;
    }

    while (at < end) {
        const char *stop = memchr(at, '\n', (size_t)(end - at));
        size_t line = (size_t)((stop != nullptr ? stop : end) - at);
        raft_text_print_bytes(stdout, (struct raft_span){at, line});
        at += line;
        if (stop != nullptr) {
            putchar('\n');
            at++;
        }
    }

    if (!is_raw) {
        putchar('\n');
    }
}

void print_clock(uint64_t realtime_ns, char *text, size_t bytes)
{
    raft_clock_text(realtime_ns, false, text, bytes);
}

void print_timestamp(uint64_t realtime_ns, char *text, size_t bytes)
{
    raft_clock_text(realtime_ns, true, text, bytes);
}

void print_wrapped(const char *text, int indent)
{
    enum { TERMINAL_COLUMNS = 80 };
    size_t room = (size_t)(TERMINAL_COLUMNS - indent);
    const char *blank;
    while (strlen(text) > room && (blank = memrchr(text, ' ', room + 1)) != nullptr) {
        printf("%.*s\n%*s", (int)(blank - text), text, indent, "");
        text = blank + 1;
    }
    printf("%s\n", text);
}
