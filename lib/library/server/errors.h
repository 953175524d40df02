/* SPDX-License-Identifier: MIT
 *
 * The errors of a server. After a handled error the server goes on: the newest RAFT_ERRORS_KEPT of
 * them are kept in a list, which any thread may read and clear. After an unhandled error it cannot
 * go on: a report is appended to the error file, between a line START and a line END.
 */
#ifndef RAFT_SERVER_ERRORS_H
#define RAFT_SERVER_ERRORS_H

#include <limits.h>

#include "server/embed.h"

struct raft_server_errors;

/* The message about a removed node; it follows the node's name. */
#define RAFT_SERVER_REMOVED                                                                        \
    "was removed from the cluster: stop it, and give a later node on its host a new id. If "       \
    "raftnode --recover has removed it, add it again as it is"

/* path is that of the error file, copied; nullptr = none. */
struct raft_server_errors *raft_errors_create(const char *path, raft_id self,
                                              const struct raft_server_lines *lines);

/* Returns nullptr if there is no error file. */
const char *raft_errors_path(const struct raft_server_errors *errors);

/* Makes a path fit for a message. It stays relative if the working directory is not known. */
void raft_errors_make_absolute(const char *path, char whole[PATH_MAX]);

/* Logs a line: to the callback `lines` if there is one, else to stderr with the node's name. */
[[gnu::format(printf, 3, 4)]]
void raft_errors_say(const struct raft_server_errors *errors, enum raft_line_level level,
                     const char *format, ...);

void raft_errors_handled(struct raft_server_errors *errors, enum raft_server_trouble trouble,
                         const char *text);
void raft_errors_unhandled(struct raft_server_errors *errors, enum raft_server_trouble trouble,
                           const char *text);
void raft_errors_free(struct raft_server_errors **errors);

#endif
