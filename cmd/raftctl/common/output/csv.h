/* SPDX-License-Identifier: MIT
 *
 * Writes tables as comma-separated values, with the quoting of RFC 4180.
 *
 * A spreadsheet evaluates a cell that begins with one of = + - @, even in quotes. Such a text gets
 * an apostrophe in front. Numbers stay as they are, and an unknown value is an empty cell.
 */
#ifndef RAFTCTL_CSV_H
#define RAFTCTL_CSV_H

#include "json/json.h"

/* Returns whether a file name ends in .csv, in any case. */
bool csv_is_path(const char *path);

void csv_write_header(FILE *file, const char *const *columns, size_t count);

/* Writes the scalars that an object has under the names of the columns. */
void csv_write_row(FILE *file, const char *const *columns, size_t count,
                   const struct raft_json *row);

#endif
