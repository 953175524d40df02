/* SPDX-License-Identifier: MIT
 *
 * Keeps a server inside its cluster. Users pass the flags and files of their production servers,
 * which name the data and the addresses of those servers. A recipe's `confine` lists the flags and
 * settings that can do so, and this module judges their values.
 *
 * The check protects against mistakes, and is no sandbox. It does not parse a file of settings, but
 * looks for the listed keys in the syntax that JSON, HCL, YAML and similar formats share.
 *
 * A cluster keeps its recipe, which may be older than `confine`. If it runs the command of a
 * bundled recipe, it gets that recipe's lists.
 */
#ifndef RAFT_SPEC_CONFINE_H
#define RAFT_SPEC_CONFINE_H

#include "spec/spec.h"

/* Returns whether a server may resolve this path to a file outside its working directory. */
bool raft_confine_leaves_folder(const char *path);

/* RAFT_INVALID: the node's command, or a file that it loads, can lead outside the cluster. */
enum raft_error raft_confine_check(const struct raft_spec *spec, const struct raft_spec_node *node,
                                   char *message, size_t message_bytes);

/* Returns whether that check fails because of this flag. */
bool raft_confine_refuses_flag(const struct raft_spec *spec, const struct raft_spec_node *node,
                               const char *flag);

/* Checks all nodes. */
enum raft_error raft_confine_check_all(const struct raft_spec *spec, char *message,
                                       size_t message_bytes);

#endif
