/* SPDX-License-Identifier: MIT */
#include "parts.h"

#include <stdio.h>

#include "app/apps.h"
#include "base/hash.h"
#include "base/random.h"
#include "comms/endpoint.h"
#include "config_file.h"
#include "embed/process.h"
#include "own_endpoint.h"

/* With leases: how far the clocks of two nodes may drift apart in an election timeout. */
enum { CLOCK_DRIFT_PERMILLE = 200, SNAPSHOT_KEEP_DEFAULT = 1024 };

enum { MEMBER_TEXT_MAX = 96 }; /* " 4294967295=[HOST]:65535" */

static enum raft_error read_spec(struct options *options, struct parts *parts)
{
    if (options->config != NULL) {
        return read_config(options, &parts->spec, &parts->start, parts->message,
                           sizeof parts->message);
    }
    enum raft_error error =
        raft_spec_read(options->spec, &parts->spec, parts->message, sizeof parts->message);
    if (error == RAFT_OK && options->endpoint != NULL) {
        error = set_own_endpoint(&parts->spec, options->id, options->endpoint, parts->message,
                                 sizeof parts->message);
    }
    if (error == RAFT_OK && options->start != NULL) {
        error = raft_start_read(options->start, options->id, &parts->start, parts->message,
                                sizeof parts->message);
    }
    return error == RAFT_CORRUPT || error == RAFT_MALFORMED ? RAFT_INVALID : error;
}

enum raft_error open_table(struct options *options, struct parts *parts)
{
    enum raft_error error = read_spec(options, parts);
    if (error != RAFT_OK) {
        return error;
    }
    parts->self = raft_spec_find(&parts->spec, options->id);
    if (options->lease_reads && !parts->spec.check_quorum) {
        (void)snprintf(parts->message, sizeof parts->message,
                       "--lease-reads needs check_quorum, which cluster %s does not have",
                       parts->spec.name);
        return RAFT_INVALID;
    }
    if (parts->self == NULL) {
        (void)snprintf(parts->message, sizeof parts->message, "cluster %s has no node n%u",
                       parts->spec.name, options->id);
        return RAFT_INVALID;
    }
    if (options->table == NULL) {
        parts->shm = raft_shm_private(parts->spec.cluster);
        return RAFT_OK;
    }
    return raft_shm_open(options->table, true, &parts->shm, parts->message, sizeof parts->message);
}

static enum raft_error open_app(struct parts *parts)
{
    parts->open.options.app = raft_app_make(parts->spec.app);
    if (parts->open.options.app != NULL) {
        return RAFT_OK;
    }
    (void)snprintf(parts->message, sizeof parts->message,
                   "there is no app \"%s\" (there is: " RAFT_APP_NAMES ")", parts->spec.app);
    return RAFT_INVALID;
}

static uint64_t make_seed(const struct options *options, const struct parts *parts)
{
    uint64_t seed = raft_hash_u64(RAFT_HASH_SEED, parts->spec.seed);
    seed = raft_hash_u64(seed, options->id);
    return raft_hash_u64(seed, options->incarnation);
}

/* Gives the node the role and peers of its start state, if that was written to the store now. */
static void force_role(struct parts *parts, struct raft_node_options *node)
{
    const struct raft_start_state *start = &parts->start;
    if (!parts->store.seeded) {
        return;
    }
    node->role = start->role == RAFT_START_LEADER      ? RAFT_ROLE_LEADER
                 : start->role == RAFT_START_CANDIDATE ? RAFT_ROLE_CANDIDATE
                                                       : RAFT_ROLE_FOLLOWER;
    for (uint32_t i = 0; i < start->peers_count; i++) {
        const struct raft_start_peer *peer = &start->peers[i];
        parts->known[i] = (struct raft_known_peer){
            .id = peer->id,
            .next = peer->next == 0 ? start->entries_count + 1 : peer->next,
            .match = peer->match};
    }
    node->peers = parts->known;
    node->peers_count = start->peers_count;
}

/* Sets when snapshots are taken: from the options, else from the cluster's file. By default an
 * eighth of that many entries stays in the log before a snapshot. */
static void choose_snapshots(const struct options *options, const struct raft_spec *spec,
                             struct raft_node_options *node)
{
    uint32_t keep = spec->snapshot_every / 8;
    node->snapshot_every = options->snapshot_every;
    node->snapshot_trailing = options->snapshot_keep;
    if (options->snapshot_every == 0 && spec->snapshot_every != 0) {
        node->snapshot_every = spec->snapshot_every;
        keep = keep < SNAPSHOT_KEEP_DEFAULT ? keep : SNAPSHOT_KEEP_DEFAULT;
        keep = keep > 0 ? keep : 1;
        node->snapshot_trailing = options->snapshot_keep != 0 ? options->snapshot_keep : keep;
    }
}

/* Gives the data folder an id, and says who founds the cluster. Nodes in memory have none. Nor do
 * start states, which stand for a cluster that exists, unless the supervisor has founded it. */
static void choose_founding(const struct options *options, const struct raft_spec *spec,
                            struct raft_node_options *node)
{
    bool is_founder = raft_spec_is_founder(spec, options->id);
    bool is_given = options->table != NULL && spec->founded != 0;
    if (options->config != NULL || spec->program[0] != '\0' ||
        (options->start != NULL && !is_given)) {
        return;
    }
    node->folder = raft_random_system() | 1;
    node->founding = is_given ? RAFT_FOUNDING_NEVER : spec->founding;
    node->founded = is_given && options->fresh && is_founder ? spec->founded : 0;
    for (uint32_t i = 0; !is_given && i < spec->nodes_count; i++) {
        if (!is_founder || !raft_spec_is_founder(spec, spec->nodes[i].id)) {
            (void)raft_config_set(&node->others, spec->nodes[i].id,
                                  RAFT_MEMBER_LEARNER); /* They fit. */
        }
    }
    node->founder = spec->founders_count == 1 && !is_founder ? spec->founders[0] : 0;
}

/* Returns NULL for a node in memory: it reports errors on stderr only. */
static const char *name_error_file(const struct options *options, struct parts *parts)
{
    int bytes = options->data == NULL ? 0
                                      : snprintf(parts->error_file, sizeof parts->error_file,
                                                 "%s/errors.txt", options->data);
    return bytes > 0 && (size_t)bytes < sizeof parts->error_file ? parts->error_file : NULL;
}

/* What the configuration below does not say. */
static void fill_parts(const struct options *options, struct parts *parts)
{
    const struct raft_spec *spec = &parts->spec;
    bool is_founder = raft_spec_is_founder(spec, options->id);
    struct raft_node_options node = {
        .core = {.pre_vote = spec->pre_vote,
                 .check_quorum = spec->check_quorum,
                 .lease_reads = options->lease_reads || spec->lease_reads,
                 .clock_drift_permille = CLOCK_DRIFT_PERMILLE},
        .limits = raft_limits_default(),
        .incarnation = options->incarnation,
        .seed = make_seed(options, parts),
        .fresh = options->fresh && options->start == NULL && is_founder,
        .check = true};
    if (spec->append_max != 0) {
        node.limits.batch_max = spec->append_max;
    }
    for (uint32_t i = 0; i < spec->nodes_count; i++) {
        parts->http[i] = spec->nodes[i].http;
        parts->http[i].id = spec->nodes[i].id;
    }
    /* A node that was added later learns the members from the log or a snapshot. */
    for (uint32_t i = 0; is_founder && i < spec->founders_count; i++) {
        (void)raft_config_set(&node.config, spec->founders[i], RAFT_MEMBER_VOTER); /* They fit. */
    }
    choose_snapshots(options, spec, &node);
    choose_founding(options, spec, &node);
    force_role(parts, &node);
    parts->open.cluster = spec->cluster;
    parts->open.socket = options->udp_fd;
    parts->open.wrap_comms = parts->store.wrap_comms;
    parts->open.options =
        (struct raft_server_options){.node = node,
                                     .slot = parts->self->slot,
                                     .shm = parts->shm,
                                     .log = parts->store.log,
                                     .app = parts->open.options.app,
                                     .serializer = raft_serializer_msgpack(),
                                     .socket = options->socket,
                                     .http = {.open = spec->http_open,
                                              .app = spec->app,
                                              .peers = parts->http,
                                              .peers_count = spec->nodes_count},
                                     .error_file = name_error_file(options, parts),
                                     .key_file = options->key};
    parts->store.log = NULL;
}

/* Starts with the configuration of every program that has a node inside. */
static enum raft_error open_server(const struct options *options, struct parts *parts)
{
    const struct raft_spec *spec = &parts->spec;
    char members[RAFT_NODES_MAX * MEMBER_TEXT_MAX];
    char http[MEMBER_TEXT_MAX];
    struct raftctl_config config = {.size = sizeof config,
                                    .cluster = spec->name,
                                    .members = members,
                                    .id = options->id,
                                    .transport = raft_transport_name(spec->transport),
                                    .key_file = options->key,
                                    .http = parts->self->http.port != 0 ? http : NULL,
                                    .http_token = spec->http_token,
                                    .election_ms = (uint32_t)(spec->election_timeout / 1000),
                                    .heartbeat_ms = (uint32_t)(spec->heartbeat_interval / 1000)};
    size_t used = 0;
    for (uint32_t i = 0; i < spec->nodes_count; i++) {
        char endpoint[MEMBER_TEXT_MAX - 16];
        raft_endpoint_text(&spec->nodes[i].endpoint, endpoint, sizeof endpoint);
        used += (size_t)snprintf(members + used, MEMBER_TEXT_MAX, " %u=%s", spec->nodes[i].id,
                                 endpoint);
    }
    raft_endpoint_text(&parts->self->http, http, sizeof http);
    enum raft_error error = raft_embed_open(&config, &parts->open, &parts->server, parts->message,
                                            sizeof parts->message);
    if (error == RAFT_OK) {
        parts->open = (struct raft_server_parts){.socket = 0}; /* The server has them. */
    }
    return error;
}

enum raft_error open_parts(struct options *options, struct parts *parts)
{
    enum raft_error error = open_table(options, parts);
    if (error != RAFT_OK) {
        return error;
    }
    error = open_app(parts);
    if (error != RAFT_OK) {
        return error;
    }
    error = open_store(options, &parts->spec, &parts->start, &parts->store, parts->message,
                       sizeof parts->message);
    if (error != RAFT_OK) {
        return error;
    }
    fill_parts(options, parts);
    return open_server(options, parts);
}

void close_parts(struct parts *parts)
{
    raft_server_free(&parts->server);
    raft_comms_destroy(&parts->open.options.udp);
    raft_app_destroy(&parts->open.options.app);
    raft_log_close(&parts->open.options.log);
    raft_shm_close(&parts->shm);
    raft_start_finish(&parts->start);
}
