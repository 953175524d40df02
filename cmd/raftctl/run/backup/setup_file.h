/* SPDX-License-Identifier: MIT
 *
 * The values that a recipe's `setup` has kept, such as Vault's unseal key. A backup is useless
 * without them, but would reveal its data with them, so they go into a file of their own beside it:
 *
 *   {"type": "raftctl.setup/1", "backup": "HASH", "values": {"key": "..", "token": ".."}}
 *
 * The hash of the backup keeps the values from being used with any other one, which could leave a
 * server with data that it cannot open.
 */
#ifndef RAFTCTL_BACKUP_SETUP_FILE_H
#define RAFTCTL_BACKUP_SETUP_FILE_H

#include "cluster/swap.h"
#include "spec/recipe.h"

/* Returns the path of the file that belongs to a backup. */
struct backup_path setup_file_path(const char *backup);

/* Returns whether this path has such a file. */
bool setup_file_exists(const char *path);

/* Returns the cluster's present values as an object, which the caller frees. */
struct raft_json *setup_values_read(const struct call *call, const struct raft_recipe *recipe);

/* Stores each value as a file in this directory, durably. False: errno has the reason. */
[[nodiscard]] bool setup_values_write(const struct raft_json *values, const char *directory);

/* Returns the content of the file for a backup with this hash. The caller frees it. */
char *setup_file_format(const struct call *call, const struct raft_recipe *recipe, uint64_t hash);

/* Returns the values of a file, which the caller frees. Complains and returns nullptr if it is
 * damaged, lacks a value of the recipe, or belongs to a backup with another hash. */
struct raft_json *setup_file_read(const struct call *call, const struct raft_recipe *recipe,
                                  const char *path, uint64_t hash);

#endif
