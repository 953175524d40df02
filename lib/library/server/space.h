/* SPDX-License-Identifier: MIT
 *
 * The disk space of a server: tells the log how large its reserve must be (log/log_journal.h), and
 * reports a full disk. The loop's thread calls both functions.
 */
#ifndef RAFT_SERVER_SPACE_H
#define RAFT_SERVER_SPACE_H

#include "server/internal.h"

/* Call it after the state may have changed. */
void raft_server_set_reserve(struct raft_server *server);

/* Gets the news of the log's thread; context is the server. */
void raft_server_note_space(void *context, enum raft_space space);

#endif
