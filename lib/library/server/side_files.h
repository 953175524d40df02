/* SPDX-License-Identifier: MIT
 *
 * The files beside a server's error file (errors.h), in which it remembers problems across
 * restarts. Each begins with a number. A server without an error file remembers nothing.
 */
#ifndef RAFT_SERVER_SIDE_FILES_H
#define RAFT_SERVER_SIDE_FILES_H

#include "server/errors.h"

/* Returns false if the server has no folder for such files. */
bool raft_side_file_path(const struct raft_server_errors *errors, const char *name,
                         char path[PATH_MAX]);

/* Returns the number that the file begins with; 0 = there is no such file. */
uint64_t raft_side_file_read(const struct raft_server_errors *errors, const char *name);

/* Durably writes a line with the number, and then a comment for people. Logs a failure. */
void raft_side_file_write(const struct raft_server_errors *errors, const char *name,
                          uint64_t number, const char *comment);

void raft_side_file_remove(const struct raft_server_errors *errors, const char *name);

#endif
