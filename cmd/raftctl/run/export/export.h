/* SPDX-License-Identifier: MIT
 *
 * The formats of `export`. Each one writes files beside cluster.json and the key, with which some
 * other program starts the nodes: systemd, or an engine for containers.
 *
 * In containers all nodes have the same ports. Their hosts are the names that the engine gives
 * them, whatever the cluster file says, so that one file serves every format. All errors are fatal.
 */
#ifndef RAFTCTL_CLUSTER_EXPORT_H
#define RAFTCTL_CLUSTER_EXPORT_H

#include <limits.h>
#include <stdio.h>

#include "command/command.h"
#include "spec/spec_file.h"

/* In a container. */
#define EXPORT_CONFIG  "/etc/raftctl"
#define EXPORT_DATA    "/var/lib/raftctl"
#define EXPORT_SCRATCH "/var/tmp"
enum { EXPORT_PORT = 9100, EXPORT_HTTP_PORT = 8100 };

enum export_token_origin {
    EXPORT_TOKEN_GIVEN,     /* the source has the token, or the nodes need none */
    EXPORT_TOKEN_GENERATED, /* this export has generated it */
    EXPORT_TOKEN_KEPT       /* an update has taken it from the earlier export */
};

struct export_plan {
    const struct call *call;
    const char *folder;
    const char *source;    /* the cluster file, or the name of the cluster, for messages */
    const char *image;     /* of containers */
    uint64_t without_http; /* bit i: spec.nodes[i] has no HTTP */
    bool has_founding;     /* the cluster file sets `founding`, the rule for the bootstrap */
    bool is_update;        /* the folder has files of this cluster */
    bool is_rehearsal;     /* export_create() only checks the name, and the contents are dropped */
    enum export_token_origin token_origin;
    struct raft_spec spec;
    /* In containers, the host name of a node is `before`, its id, and `after`. */
    char before[sizeof((struct raft_spec *)0)->name + 2];
    char after[256];
    const char *space;                             /* the namespace in Kubernetes */
    char set[sizeof((struct raft_spec *)0)->name]; /* the name of the StatefulSet */
    char program[PATH_MAX];                        /* raftnode, for systemd */
};

struct export_format {
    const char *name;
    const char *files;                       /* what it writes, for the message at the end */
    void (*place)(struct export_plan *plan); /* chooses or checks where the nodes run */
    void (*write)(const struct export_plan *plan);
};

extern const struct export_format export_systemd;
extern const struct export_format export_compose;
extern const struct export_format export_kubernetes;

/* Fills the plan from a cluster file, and checks what all formats need. */
void export_take_file(struct export_plan *plan, const struct raft_spec_file *file);

/* The same with only the checks of `up`. */
void export_fill(struct export_plan *plan, const struct raft_spec_file *file);

/* Checks the spec of the plan, after it has got its hosts and ports. */
void export_check_spec(const struct export_plan *plan);

/* Generates a token if the plan has none, and a node serves HTTP beyond loopback. */
void export_provide_token(struct export_plan *plan);

/* For --update: replaces a generated token with the one that the clients already use. */
void export_keep_token(struct export_plan *plan, const struct raft_spec *former);

/* Writes the file `token`, unless the user knows the token from the source. */
void export_write_token(const struct export_plan *plan);

/* Says where a generated token is, or warns of a short one. */
void export_report_token(const struct export_plan *plan);

/* Whether all nodes have loopback addresses. */
bool export_is_local(const struct raft_spec *spec);

/* Checks that nodes at the file's own hosts and ports can reach each other. */
void export_check_hosts(struct export_plan *plan);

/* For --update: reads the folder's cluster.json, and gives the plan the identity of that cluster.
 * Refuses what its nodes could not follow. */
void export_continue(struct export_plan *plan, const struct export_format *format);

/* Sets founding to "all", unless the cluster file has chosen another value that is safe. "majority"
 * is not if at most half of the voters could found a cluster. has_grown: the caller knows that a
 * node has joined, which the plan may not list. */
void export_choose_founding(struct export_plan *plan, bool has_grown);

/* Create and close a file in the folder; an update moves the old one to former/. */
FILE *export_create(const struct export_plan *plan, const char *name);
void export_finish(const struct export_plan *plan, FILE *file, const char *name);

/* Gives each node the host name and the ports of its container. */
void export_place_in_containers(struct export_plan *plan);

/* Write a shell command: the first starts a node in its container, the second asks whether it
 * serves (with or without a majority). id is a number or a variable of the shell. */
void export_write_start(const struct export_plan *plan, FILE *file, const char *id);
void export_write_status(const struct export_plan *plan, FILE *file, const char *id);

/* Shell commands for a container engine: compose or Kubernetes. $1 is the id of a node. */
struct export_engine {
    const char *list;    /* prints the ids of all nodes */
    const char *run;     /* runs what follows in the container of node $1 */
    const char *restart; /* a function of this name, which replaces this container */
};

/* Writes the script that restarts the nodes one by one, the leader last. */
void export_write_update_script(const struct export_plan *plan, const struct export_engine *engine);

#endif
