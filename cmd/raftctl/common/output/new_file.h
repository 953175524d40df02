/* SPDX-License-Identifier: MIT
 *
 * Creates files for commands that are typed in the dashboard. No shell has expanded that line, so
 * ~/ at the beginning of a path is replaced here.
 */
#ifndef RAFTCTL_NEW_FILE_H
#define RAFTCTL_NEW_FILE_H

#include <stdio.h>

/* Creates a file for writing. nullptr: errno says why, EEXIST if it exists. */
FILE *new_file(const char *path);

#endif
