/* SPDX-License-Identifier: MIT
 *
 * The parts of `backup` and `restore`. raftnode reads and writes the logs; these commands choose
 * the node, and move the directories.
 *
 * A restore has one commit point, so a crash leaves either the old data or the restored data:
 *   1. raftnode recovers the source into restoring.new/ in the cluster's directory.
 *   2. The cluster stops, and restoring.new/ is renamed to restoring/. This commits the restore.
 *   3. The nodes' directories move to before-restore.N/, and the recovered one takes their place.
 * Step 3 can be repeated, and every command that uses the data completes it first. For a socket
 * server, step 1 makes a directory for every node (server.h).
 */
#ifndef RAFTCTL_CLUSTER_BACKUP_H
#define RAFTCTL_CLUSTER_BACKUP_H

#include "common/command.h"

/* Names in the cluster's directory. A number follows RESTORE_KEPT. */
#define RESTORE_STAGED    "restoring.new"
#define RESTORE_COMMITTED "restoring"
#define RESTORE_KEPT      "before-restore."
#define RESTORE_SPEC                                                                               \
    "cluster.json" /* for servers, also in those directories: whose data they have */

extern const struct command command_backup, command_restore;

struct backup_path {
    char text[PATH_MAX];
};

struct backup_path backup_join(const char *directory, const char *name);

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
bool log_end_read(const char *parent, raft_id id, struct log_end *end);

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

/* Returns the id in a name such as "n2", or 0 for any other name. */
raft_id backup_parse_node_name(const char *name);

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

/* -- the change of the directories (swap.c) -- */

struct swap {
    raft_id node;         /* gets the recovered log; 0 = the nodes are servers */
    char log[PATH_MAX];   /* where to recover it */
    char kept[PATH_MAX];  /* gets the present directories of the nodes */
    uint32_t kept_number; /* follows RESTORE_KEPT */
};

/* Makes an empty staging directory, and chooses the paths. The caller holds the lock of `up`. An
 * error is fatal. */
void swap_prepare(const struct call *call, raft_id node, struct swap *swap);

/* Refuses the restore if the disk has no room for the recovered log on all nodes. */
void swap_check_space(const struct call *call, const struct swap *swap,
                      const struct raft_spec *spec);

/* Deletes the staging directory, if there is one. */
void swap_abandon(const struct call *call);

/* Stores the description of the stopped cluster. An error is fatal. */
void swap_write_spec(const struct call *call, const struct raft_spec *spec);

/* Commits the restore of the stopped cluster, and moves the directories. An error is fatal. */
void swap_commit(const struct call *call);

/* Completes a restore that was interrupted after its commit, if there is one, and says so. An error
 * is fatal. */
void swap_resume(const struct call *call);

#endif
