/* SPDX-License-Identifier: MIT
 *
 * All apps by name, for cluster files, `raftctl up --app` and raftnode. The first byte of a command
 * identifies its app.
 */
#ifndef RAFT_APP_APPS_H
#define RAFT_APP_APPS_H

#include "app/bank.h"
#include "app/kv.h"
#include "app/queue.h"

#define RAFT_APP_NAMES "kv, bank, queue"

/* Creates an app; nullptr if there is no such name. */
struct raft_app *raft_app_make(const char *name);

bool raft_app_exists(const char *name);

/* Returns the name of app n, from 0 on; nullptr after the last one. */
const char *raft_app_name(size_t n);

/* Describes a command of any app. False: it belongs to none. */
bool raft_app_describe(struct raft_span command, struct raft_app_words *words);

#endif
