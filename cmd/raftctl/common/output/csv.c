/* SPDX-License-Identifier: MIT */
#include "output/csv.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

bool csv_is_path(const char *path)
{
    const char *dot = strrchr(path, '.');
    return dot != nullptr && strcasecmp(dot, ".csv") == 0;
}

static void write_text(FILE *file, const char *text)
{
    /* Some spreadsheets skip leading blanks, and some split at a semicolon or a tab. */
    const char *first = text + strspn(text, " \t\r\n");
    bool is_formula = *first != 0 && strchr("=+-@", *first) != nullptr;
    if (!is_formula && strpbrk(text, ",;\"\t\r\n") == nullptr) {
        fputs(text, file);
        return;
    }

    fputs(is_formula ? "\"'" : "\"", file);
    for (const char *at = text; *at != 0; at++) {
        if (*at == '"') {
            fputc('"', file);
        }
        fputc(*at, file);
    }
    fputc('"', file);
}

void csv_write_header(FILE *file, const char *const *columns, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        write_text(file, columns[i]);
        fputc(i + 1 < count ? ',' : '\n', file);
    }
}

void csv_write_row(FILE *file, const char *const *columns, size_t count,
                   const struct raft_json *row)
{
    for (size_t i = 0; i < count; i++) {
        const struct raft_json *value = raft_json_get(row, columns[i]);
        enum raft_json_kind kind = raft_json_kind(value);

        if (kind == RAFT_JSON_STRING) {
            write_text(file, raft_json_string(row, columns[i], ""));
        } else if (kind != RAFT_JSON_NONE && kind != RAFT_JSON_NULL) {
            char *text = raft_json_text(value);
            fputs(text, file);
            free(text);
        }
        fputc(i + 1 < count ? ',' : '\n', file);
    }
}
