/* SPDX-License-Identifier: MIT
 *
 * The file that describes the cluster of a call: -f FILE, else ./raftctl.yaml or ./raftctl.yml if
 * there is one.
 */
#ifndef RAFTCTL_CLUSTER_FILE_H
#define RAFTCTL_CLUSTER_FILE_H

#include "command/command.h"
#include "spec/spec_file.h"

#define CLUSTER_FILE_DEFAULT "raftctl.yaml"

/* The names under which a directory's cluster file is found. nullptr ends the list. */
extern const char *const cluster_file_names[];

/* Reads the file and prints its notices. With has_hosts its nodes may be on other hosts. An error
 * is fatal: exit code 2, or 126 without permission. The result is valid until another file is read.
 */
const struct raft_spec_file *cluster_file_read(const struct call *call, const char *path,
                                               bool has_hosts);

/* Reads a project's file for the name of its cluster. Its nodes may be on any host, and it may be
 * valid only with one of the recipes of --like. Returns false if it is invalid in any case. */
[[nodiscard]] bool cluster_file_load_project(const char *path, struct raft_spec_file *file);

/* Writes the name of the cluster in ./raftctl.yaml, which commands without -c use; "" if there is
 * no file or no name in it. Returns an exit code. */
int cluster_file_name(const struct call *call, char *name, size_t bytes);

/* For `up N` on a cluster that ./raftctl.yaml has not created: warns if the file has settings. */
void cluster_file_warn_unused(const struct call *call);

/* Projects in two folders may mean the same cluster, such as "default". This remembers that the
 * file in the working directory has made the cluster, if `path` is that file. */
void cluster_file_remember(const struct call *call, const char *path);

/* True if there is no -c, the working directory has a cluster file, and that of another folder has
 * made the cluster. It must still exist; `origin` gets its path. */
bool cluster_file_is_foreign(const struct call *call, char origin[PATH_MAX]);

/* Refuses to `verb` such a cluster. An error is fatal. */
void cluster_file_protect(const struct call *call, const char *verb);

#define LIKE_OPTION ONCE_OPTION(0, "like", "SERVER", "recipes", "use an installed recipe")

/* Returns the path of -f, else ./raftctl.yaml; nullptr = none. */
const char *cluster_file_path(const struct call *call);

/* Returns the path of an installed recipe, valid until the next call. An error is fatal. */
const char *cluster_file_recipe(const struct call *call, const char *like);

/* Returns the path of -f, else that of the recipe of --like, else ./raftctl.yaml; nullptr = none.
 */
const char *cluster_file_like(const struct call *call);

/* Reads that path as cluster_file_read() does. The recipe of --like completes the file of -f. */
const struct raft_spec_file *cluster_file_read_like(const struct call *call, const char *path,
                                                    bool has_hosts);

#endif
