/* SPDX-License-Identifier: MIT
 *
 * The parts of a node's process: the cluster's description, the status table, an app, a log and the
 * server that uses them. raftnode and raftadapter differ only in their prepare_node function.
 */
#ifndef RAFTNODE_PARTS_H
#define RAFTNODE_PARTS_H

#include "options.h"
#include "server/settings.h"
#include "spec/spec.h"
#include "spec/start_state.h"

struct parts {
    struct raft_spec spec;
    const struct raft_spec_node *self;
    struct raft_start_state start;                /* from --start or config.json; may be empty */
    bool has_start_states;                        /* config.json has one for some node */
    bool is_seeded;                               /* this process has written `start` to the log */
    struct raft_known_peer known[RAFT_NODES_MAX]; /* the peers of the start state */
    struct raft_shm *shm;                         /* the status table */
    struct raft_server_parts open;                /* the server takes its log, udp and app */
    struct raft_server *server;
    struct raft_server_plan plan; /* the settings of the server */
    char message[640];            /* describes an error */
};

/* Opens what one kind of node needs. Sets parts->open.options.log and parts->open.maker. */
typedef enum raft_error (*prepare_node)(const struct node_options *options, struct parts *parts);

/* store.c: prepares a node of our Raft. */
enum raft_error open_store(const struct node_options *options, struct parts *parts);

/* process.c: runs the command line and returns the exit code. */
int run_process(int argc, char **argv, prepare_node prepare);

/* Stands in for a node that runs inside another process. */
struct node_wrapper {
    prepare_node start; /* returns when the node is up; it gets the description and the table */
    int (*run)(void);   /* returns the exit code when the node has ended */
};

/* Like run_process(), but the wrapper serves a cluster of embedded nodes. */
int run_process_or_wrapper(int argc, char **argv, prepare_node prepare,
                           const struct node_wrapper *wrapper);

/* crash.c: after a crash inside LMDB exits with 65 (damaged data). Borrows the options. */
void catch_crashes(const struct node_options *options);

/* Jobs that do not serve. Each returns the exit code. */
int copy_data(struct node_options *options);          /* --backup and --recover (backup.c) */
int dump_log(const struct node_options *options);     /* --dump (dump.c) */
int print_status(const struct node_options *options); /* --status (status.c) */

/* current.c: waits until the node that runs on this data has stored every write that was
 * acknowledged before the call. Returns nullptr, or why the node has not confirmed that. */
const char *await_current(const char *data);

/* Prints "raftnode: JOB: MESSAGE" and returns the exit code of the error. */
int fail_job(const char *job, enum raft_error error, const char *message);

/* Ends a job that has printed its result. Returns 0, or reports that the output was lost. */
int finish_output(const char *job);

/* Reads --spec, with the endpoint of --endpoint. */
enum raft_error read_spec(const struct node_options *options, struct parts *parts);

/* Reads the cluster's description and opens the status table. */
enum raft_error open_table(struct node_options *options, struct parts *parts);

/* Derives parts->plan.settings from the command line and the description. */
void fill_settings(const struct node_options *options, struct parts *parts);

/* key.c: sets *key_file to the node's key, or fails if the user must supply one. */
enum raft_error choose_key(const struct node_options *options, struct parts *parts,
                           const char **key_file);

/* Opens all parts, and makes the server. */
enum raft_error open_parts(struct node_options *options, prepare_node prepare, struct parts *parts);

/* Makes the folder of --data if it is missing. */
enum raft_error make_node_folder(const struct node_options *options, struct parts *parts);

/* Call it also after an error. */
void close_parts(struct parts *parts);

#endif
