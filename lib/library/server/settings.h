/* SPDX-License-Identifier: MIT
 *
 * What one node of a described cluster needs to know, and the code that turns it into the options
 * of a server.
 *
 * raftnode derives the settings from the cluster's description. For an embedded node a wrapper
 * derives them and sends them to the user's program (wrapper.h), so that the library need not read
 * descriptions. They therefore contain no pointer.
 */
#ifndef RAFT_SERVER_SETTINGS_H
#define RAFT_SERVER_SETTINGS_H

#include <limits.h>

#include "base/random.h"
#include "server/open.h"

/* Raise it when the layout or the meaning of the settings changes. */
enum { RAFT_SETTINGS_VERSION = 1 };

/* Fields without a comment are those of raft_options, raft_node_options and raft_server_parts. */
struct raft_settings {
    /* These two come first in every version. */
    uint32_t version;   /* RAFT_SETTINGS_VERSION */
    uint32_t table_abi; /* RAFT_SHM_ABI */

    raft_id id;
    uint32_t slot;
    uint64_t cluster;
    uint64_t stores; /* the cluster id that the log contains */
    uint64_t incarnation;
    uint64_t seed;

    raft_time election_timeout;
    raft_time election_timeout_max; /* the end of its range; 0 = twice the timeout */
    raft_time heartbeat_interval;
    bool pre_vote;
    bool check_quorum;
    bool fast_failover;
    bool lease_reads;
    uint32_t append_max; /* entries in one message; 0 = default */
    uint32_t snapshot_every;
    uint32_t snapshot_trailing;

    struct raft_config config;
    struct raft_config others;
    enum raft_founding founding;
    enum raft_copies copies;
    uint64_t folder;
    uint64_t founded;
    raft_id founder;
    bool fresh;
    bool has_launcher;
    bool founds_late;
    bool defers_folder;
    bool is_alone;
    bool awaits_recovery;
    uint64_t power_cuts; /* that raftctl has injected; each counts as a boot */

    enum raft_transport transport;
    uint32_t nodes_count;
    struct raft_endpoint nodes[RAFT_NODES_MAX];
    struct raft_endpoint nodes_http[RAFT_NODES_MAX];
    struct raft_endpoint http; /* port 0 = none */
    char http_token[72];
    bool http_open;
    char app[16]; /* selects the routes of HTTP */
    enum raft_advice_host host;

    /* An empty path means that there is no such file. */
    char data[PATH_MAX];
    char table[PATH_MAX];
    char socket[PATH_MAX];
    char key_file[PATH_MAX];
    char spec_file[PATH_MAX];
};

/* The settings, and what the options of a server point to. It must outlive the server. */
struct raft_server_plan {
    struct raft_settings settings;
    struct raft_random timeouts; /* if the cluster has its own range of election timeouts */
    bool is_first_election;      /* the next draw is for the start of a new cluster */
    char error_file[PATH_MAX];
};

/* Fills all of `parts` but the table, the log, the app, the maker and the bound socket. */
void raft_server_plan_parts(struct raft_server_plan *plan, struct raft_server_parts *parts);

#endif
