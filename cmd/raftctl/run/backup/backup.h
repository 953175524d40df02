/* SPDX-License-Identifier: MIT
 *
 * The parts of `backup` and `restore`. raftnode reads and writes the logs; these commands choose
 * the node, and swap.h moves the directories.
 */
#ifndef RAFTCTL_CLUSTER_BACKUP_H
#define RAFTCTL_CLUSTER_BACKUP_H

#include "cluster/swap.h"
#include "command/command.h"

/* -- the nodes' logs (logs.c) -- */

/* Reads the description of the cluster, and opens it if it runs. Refuses kinds of nodes whose data
 * raftctl cannot reach. An error is fatal. */
void backup_open_cluster(struct call *call, struct raft_spec *spec);

struct log_end {
    raft_id node;
    raft_index index; /* of the last entry */
    raft_term term;   /* likewise */
    uint64_t
        founding;  /* the id of the bootstrap or recovery that began this history; 0 = unknown */
    bool is_whole; /* the log is known to have lost no entries */
};

/* Reads where the log in PARENT/nID ends. Returns false if it is missing, empty or damaged. */
[[nodiscard]] bool log_end_read(const char *parent, raft_id id, struct log_end *end);

/* Compares two logs as a voter does (section 5.4.1 of the Raft paper). If they end with the same
 * entry, a whole log counts as newer. */
bool log_end_is_newer(const struct log_end *end, const struct log_end *other);

/* Returns whether two logs may belong to one history. Only then can they be compared. */
bool log_end_is_related(const struct log_end *end, const struct log_end *other);

/* What a backup says about itself. A directory has only the id. In the texts, "" = unknown. */
struct log_description {
    uint64_t cluster; /* the id in its store */
    char name[64];
    char app[16];
    char made[32];    /* a time */
    char stopped[32]; /* when its node had last written, if that was not running */
};

/* Describes a backup in a regular file, or the directory of a node. raftnode prints any error.
 * Returns an exit code. */
int log_describe(const char *path, struct log_description *about);

/* Runs raftnode --backup or --recover, which prints its own errors. `output` becomes its
 * stdout; -1 discards that. Returns an exit code. */
int backup_run_raftnode(const struct call *call, char *const *argv, int output);

/* -- the data to restore (source.c) -- */

struct restore_source {
    char name[PATH_MAX]; /* for messages */
    char path[PATH_MAX]; /* for raftnode, which can read it several times */
    int fd;              /* of the copy of a pipe, which child processes inherit; -1 = none */
    struct log_description about;
};

/* Opens the argument of the call. The caller closes source->fd. An error is fatal. */
void source_open(const struct call *call, struct restore_source *source);

/* Creates a file without a name in the cluster's directory. Returns -1 with errno if it cannot. */
int source_create_copy(const struct call *call);

struct source_text {
    char text[256];
};

/* Returns the cluster, the app and the time of the source, for a message. */
struct source_text source_describe(const struct restore_source *source);

/* Refuses the data of another app, and that of another cluster unless the call accepts it. */
void source_check(const struct call *call, const struct restore_source *source,
                  const struct raft_spec *spec);

/* For a call whose cluster does not exist. If the argument is a backup, says how to create a
 * cluster for it, and ends the program. */
void source_explain_missing_cluster(const struct call *call);

#endif
