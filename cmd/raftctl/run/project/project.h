/* SPDX-License-Identifier: MIT
 *
 * Finds the project of a command that runs in one of its subdirectories.
 *
 * A project is the nearest parent directory with a cluster file, provided that the cluster which
 * the file names exists and was created from it. There is no project if the working directory has
 * a cluster file of its own, or if -c or RAFTCTL_CLUSTER names a cluster.
 *
 * The project's cluster is only a fallback, because scripts rely on the current cluster. It is
 * never chosen for a command that creates, replaces or deletes data.
 */
#ifndef RAFTCTL_CLUSTER_PROJECT_H
#define RAFTCTL_CLUSTER_PROJECT_H

#include "command/command.h"

struct project {
    char file[PATH_MAX]; /* its cluster file */
    char cluster[RAFT_CLUSTER_NAME_MAX + 1];
};

/* Records where the new cluster of the call was created, and from which file (nullptr = none). */
void project_record_creation(const struct call *call, const char *file);

/* Finds the cluster file from which the cluster was created. False: none is recorded. */
bool project_find_origin(const struct raft_paths *paths, char path[PATH_MAX]);

bool project_was_created_from(const struct raft_paths *paths, const char *file);

/* The directory of a test. The test libraries and `raftctl test` set it for their `up` only. */
#define PROJECT_TESTS_VARIABLE "RAFTCTL_TEST_DIRECTORY"

/* The value that RAFTCTL_HOME had before a test replaced it, or "" if it had none. */
#define PROJECT_HOME_VARIABLE "RAFTCTL_TEST_OUTER_HOME"

/* Finds the nearest cluster file in or above a test's directory, else above the working directory,
 * unless it belongs to a stranger. For the directory "" there is none. See subject.h. */
bool project_find_file_of_test(const char *tests, char file[PATH_MAX]);

/* Is `inner` another cluster file than `outer`, in or below the directory of `outer`? */
bool project_is_nested(const char *inner, const char *outer);

/* Returns whether there is a project whose cluster differs from that of the call. */
bool project_find_other(const struct call *call, struct project *project);

/* Switches the call to the project's cluster if its own cluster does not exist and the command
 * allows it. In any case, tells the user if there are two clusters to choose from. */
void project_choose(struct call *call);

/* Warns if the call does not use the project's cluster. */
void project_warn(const struct call *call);

/* Refuses to `verb` the data of a cluster other than the project's, unless that cluster was created
 * in this subdirectory. If a parent's cluster file has no cluster, refuses only a cluster that is
 * recorded as created outside that file's directory. An error is fatal. */
void project_protect(const struct call *call, const char *verb);

#endif
