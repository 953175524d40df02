/* SPDX-License-Identifier: MIT
 *
 * The command line of raftnode.
 */
#ifndef RAFTNODE_OPTIONS_H
#define RAFTNODE_OPTIONS_H

#include <stddef.h>
#include <stdint.h>

struct node_options {
    const char *spec;     /* the cluster's file */
    const char *endpoint; /* of this node; nullptr: that of the file */
    const char *table;    /* nullptr: a private one */
    const char *data;     /* the node's directory; nullptr, with a config: in memory */
    const char *socket;   /* nullptr: none */
    const char *key;      /* a file, or "none"; nullptr: not given */
    const char *start;    /* file of start states; nullptr = none */
    const char *config;   /* config.json instead of spec and id; nullptr = none */
    const char *dump;     /* directory to print instead of serving; nullptr = serve */
    const char *backup;   /* file to write instead of serving; nullptr = serve */
    const char *recover;  /* backup or folder to found a cluster from; nullptr = serve */
    uint64_t incarnation; /* of this process; random if not given */
    int64_t first;        /* of a dump; negative: from the end, -1 is the last entry */
    int64_t last;
    uint32_t id;
    uint32_t index; /* with a config: of the node, from 0 on */
    bool has_index;
    uint32_t snapshot_every; /* 0 = default */
    uint32_t snapshot_keep;
    int ready_fd; /* -1 = none */
    int udp_fd;   /* 0 = none: bind a socket */
    bool fresh;   /* the cluster is new: elect at once */
    bool alone;   /* no other member runs or has data */
    bool lease_reads;
    bool json;
    bool lost;          /* with a dump: only what the disk has lost */
    bool position;      /* with a dump: only where the log ends */
    bool accept_loss;   /* let the store go on without the entries that the disk has lost */
    bool other_cluster; /* with recover: accept the data of another cluster */
    bool offline;       /* with backup: no node is expected to run */
    bool check;         /* only report whether spec and table can be used */
    bool status;        /* only print the status of the running node */
    bool help;
    bool version;
};

/* Reads the command line; false: message says what is wrong. */
[[nodiscard]] bool read_options(int argc, char **argv, struct node_options *options, char *message,
                                size_t message_bytes);

/* Prints the text of --help. */
void print_help(void);

#endif
