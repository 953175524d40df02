/* SPDX-License-Identifier: MIT */
/* Turns the settings of a node into the options of its server. */
#include "server/settings.h"

#include <stdio.h>
#include <string.h>

/* Leases: how far two clocks may drift in an election timeout. */
enum { CLOCK_DRIFT_PERMILLE = 200 };

/* Draws the part of an election timeout that lies above the beginning of the cluster's range. */
static uint64_t draw_timeout(void *context)
{
    struct raft_server_plan *plan = context;
    raft_time spread = plan->settings.election_timeout_max - plan->settings.election_timeout;
    if (plan->is_first_election) { /* A narrow range must not keep `up` waiting. */
        plan->is_first_election = false;
        spread = plan->settings.election_timeout;
    }

    return spread > 0 ? raft_random_below(&plan->timeouts, spread) : 0;
}

static struct raft_node_options make_node_options(struct raft_server_plan *plan)
{
    const struct raft_settings *settings = &plan->settings;
    struct raft_node_options node = {.core = {.id = settings->id,
                                              .election_timeout = settings->election_timeout,
                                              .heartbeat_interval = settings->heartbeat_interval,
                                              .pre_vote = settings->pre_vote,
                                              .fast_failover = settings->fast_failover,
                                              .check_quorum = settings->check_quorum,
                                              .lease_reads = settings->lease_reads,
                                              .clock_drift_permille = CLOCK_DRIFT_PERMILLE},
                                     .limits = raft_limits_default(),
                                     .config = settings->config,
                                     .others = settings->others,
                                     .incarnation = settings->incarnation,
                                     .seed = settings->seed,
                                     .fresh = settings->fresh,
                                     .snapshot_every = settings->snapshot_every,
                                     .snapshot_trailing = settings->snapshot_trailing,
                                     .founding = settings->founding,
                                     .copies = settings->copies,
                                     .folder = settings->folder,
                                     .founded = settings->founded,
                                     .founder = settings->founder,
                                     .has_launcher = settings->has_launcher,
                                     .founds_late = settings->founds_late,
                                     .defers_folder = settings->defers_folder,
                                     .is_alone = settings->is_alone,
                                     .check = true};

    if (settings->election_timeout_max != 0) {
        raft_random_seed(&plan->timeouts, node.seed);
        plan->is_first_election = node.fresh;
        node.entropy = draw_timeout;
        node.entropy_context = plan;
    }

    if (settings->append_max != 0) {
        node.limits.batch_max = settings->append_max;
    }
    return node;
}

static const char *keep_unless_empty(const char *path)
{
    return path[0] != '\0' ? path : nullptr;
}

/* Returns nullptr for a node in memory: it reports errors on stderr only. */
static const char *name_error_file(struct raft_server_plan *plan)
{
    const char *data = plan->settings.data;
    int bytes = snprintf(plan->error_file, sizeof plan->error_file, "%s/errors.txt", data);
    return data[0] != '\0' && (size_t)bytes < sizeof plan->error_file ? plan->error_file : nullptr;
}

void raft_server_plan_parts(struct raft_server_plan *plan, struct raft_server_parts *parts)
{
    const struct raft_settings *settings = &plan->settings;
    memcpy(parts->nodes.list, settings->nodes, sizeof settings->nodes);
    parts->nodes.count = settings->nodes_count;
    parts->cluster = settings->cluster;
    parts->transport = settings->transport;
    parts->key_file = keep_unless_empty(settings->key_file);
    parts->awaits_recovery = settings->awaits_recovery;
    parts->host = settings->host;
    parts->spec_file = keep_unless_empty(settings->spec_file);

    struct raft_server_options *options = &parts->options;
    options->node = make_node_options(plan);
    options->slot = settings->slot;
    options->serializer = raft_serializer_msgpack();
    options->socket = keep_unless_empty(settings->socket);
    options->error_file = name_error_file(plan);
    options->key_file = parts->key_file;
    options->http = (struct raft_http_options){.endpoint = settings->http,
                                               .token = settings->http_token,
                                               .open = settings->http_open,
                                               .app = settings->app,
                                               .peers = settings->nodes_http,
                                               .peers_count = settings->nodes_count};
}
