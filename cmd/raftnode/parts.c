/* SPDX-License-Identifier: MIT */
/* Opens and closes the parts of a node: the cluster's description, the status table, the app and
 * the server. Builds their options from the command line and that description. */
#include "parts.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>

#include "app/apps.h"
#include "base/assert.h"
#include "base/hash.h"
#include "base/random.h"
#include "base/stderr.h"
#include "base/text.h"
#include "comms/endpoint.h"
#include "log/directory.h"
#include "server/writes.h"
#include "spec/founders.h"
#include "spec/recipe_access.h"
#include "spec/spec_file.h"

enum { SNAPSHOT_KEEP_DEFAULT = 1024 };

/* Returns the node, which is added if it is missing; nullptr: there is no room. */
static struct raft_spec_node *find_or_add_node(struct raft_spec *spec, raft_id id)
{
    for (uint32_t i = 0; i < spec->nodes_count; i++) {
        if (spec->nodes[i].id == id) {
            return &spec->nodes[i];
        }
    }

    if (spec->nodes_count == RAFT_NODES_MAX) {
        return nullptr;
    }

    uint32_t slot = raft_spec_free_slot(spec);
    struct raft_spec_node *node = &spec->nodes[spec->nodes_count++];
    raft_spec_node_init(node, id, slot);
    node->http.port = spec->nodes[0].http.port;
    return node;
}

/* Gives a node the endpoint of --endpoint, and adds it to the description if it is missing. HTTP
 * uses the same host; a new node uses the HTTP port of the first node. */
static enum raft_error set_own_endpoint(struct raft_spec *spec, raft_id id, const char *text,
                                        char *message, size_t message_bytes)
{
    struct raft_endpoint endpoint = {.id = id};
    if (raft_endpoint_read_name(text, &endpoint) != RAFT_OK) {
        return raft_text_fail(message, message_bytes, RAFT_INVALID,
                              "--endpoint: expected HOST:PORT with a host of at most 63 bytes, "
                              "such as db4.example.org:9100, got \"%s\"",
                              text);
    }

    struct raft_spec_node *node = find_or_add_node(spec, id);
    if (node == nullptr) {
        return raft_text_fail(message, message_bytes, RAFT_LIMIT,
                              "cluster %s already has the maximum number of nodes", spec->name);
    }

    node->endpoint = endpoint;
    memcpy(node->http.host, endpoint.host, sizeof node->http.host);
    return RAFT_OK;
}

/* Reports on stderr how the config.json was read. */
static void print_config_summary(const struct node_options *options, const struct raft_spec *spec)
{
    const struct raft_spec_node *self = raft_spec_find(spec, options->id);
    ASSERT(self != nullptr);
    raft_stderr_print(
        "raftnode: %s: n%u of %u, app %s, HTTP at %s:%u, UDP at %s:%u; the paper's Raft: "
        "no pre-vote, no check-quorum, election timeout %" PRIu64 " to %" PRIu64 " ms\n",
        options->config, options->id, spec->nodes_count, spec->app, self->http.host,
        self->http.port, self->endpoint.host, self->endpoint.port, spec->election_timeout / 1000,
        2 * spec->election_timeout / 1000);

    if (options->data == nullptr) {
        raft_stderr_print(
            "raftnode: running in memory: after a restart the node forgets its log, term "
            "and vote, and may vote twice in a term (use --data DIR to keep them)\n");
    }
}

static void print_notices(const char *notices)
{
    while (notices[0] != '\0') {
        size_t bytes = strcspn(notices, "\n");
        raft_stderr_print("raftnode: %.*s\n", (int)bytes, notices);
        notices += notices[bytes] == '\n' ? bytes + 1 : bytes;
    }
}

/* Reads the config.json of `raftnode CONFIG INDEX`: fills spec and start, and sets options->id. */
static enum raft_error read_config(struct node_options *options, struct parts *parts)
{
    static struct raft_spec_file file; /* large */
    enum raft_error error = raft_spec_course(options->config, options->index, &file, parts->message,
                                             sizeof parts->message);
    if (error == RAFT_OK) {
        parts->spec = file.spec;
        for (uint32_t i = 0; i < file.spec.nodes_count; i++) {
            parts->has_start_states |= raft_start_is_given(&file.starts[i]);
        }

        parts->start = file.starts[options->index];
        file.starts[options->index] = (struct raft_start_state){0}; /* parts->start owns it. */
        options->id = file.spec.nodes[options->index].id;
        parts->start.id = options->id;

        print_notices(file.notices);
        print_config_summary(options, &parts->spec);
    }

    raft_spec_file_finish(&file);
    return error;
}

enum raft_error read_spec(const struct node_options *options, struct parts *parts)
{
    enum raft_error error =
        raft_spec_read(options->spec, &parts->spec, parts->message, sizeof parts->message);
    if (error == RAFT_OK && options->endpoint != nullptr) {
        error = set_own_endpoint(&parts->spec, options->id, options->endpoint, parts->message,
                                 sizeof parts->message);
    }

    return error;
}

enum raft_error open_table(struct node_options *options, struct parts *parts)
{
    enum raft_error error =
        options->config != nullptr ? read_config(options, parts) : read_spec(options, parts);
    if (error == RAFT_OK && options->start != nullptr) {
        error = raft_start_read(options->start, options->id, &parts->start, parts->message,
                                sizeof parts->message);
    }

    /* A bad cluster file must give the exit code of a wrong configuration, and not that of damaged
     * data. */
    if (error != RAFT_OK) {
        return error == RAFT_CORRUPT || error == RAFT_MALFORMED ? RAFT_INVALID : error;
    }

    parts->self = raft_spec_find(&parts->spec, options->id);
    if (options->lease_reads && !parts->spec.check_quorum) {
        return raft_text_fail(
            parts->message, sizeof parts->message, RAFT_INVALID,
            "--lease-reads requires check_quorum, which is disabled in cluster %s",
            parts->spec.name);
    }

    if (parts->self == nullptr) {
        return raft_text_fail(parts->message, sizeof parts->message, RAFT_INVALID,
                              "cluster %s has no node n%u", parts->spec.name, options->id);
    }

    if (options->table == nullptr) {
        parts->shm = raft_shm_private(parts->spec.cluster);
        return RAFT_OK;
    }

    return raft_shm_open(options->table, true, &parts->shm, parts->message, sizeof parts->message);
}

/* Gives the node the role and peers of its start state, if this process has written that state into
 * a new log. */
static void force_role(struct parts *parts, struct raft_node_options *node)
{
    const struct raft_start_state *start = &parts->start;
    if (!parts->is_seeded) {
        return;
    }

    if (start->role == RAFT_START_LEADER) {
        node->role = RAFT_ROLE_LEADER;
    } else if (start->role == RAFT_START_CANDIDATE) {
        node->role = RAFT_ROLE_CANDIDATE;
    } else {
        node->role = RAFT_ROLE_FOLLOWER;
    }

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

/* Sets when snapshots are taken: from the options, else from the cluster's file. With the file's
 * value, an eighth of it is the default number of entries that stay before a snapshot, but at least
 * 1 and at most SNAPSHOT_KEEP_DEFAULT. */
static void choose_snapshots(const struct node_options *options, const struct raft_spec *spec,
                             struct raft_settings *settings)
{
    uint32_t keep = spec->snapshot_every / 8;

    settings->snapshot_every = options->snapshot_every;
    settings->snapshot_trailing = options->snapshot_keep;

    if (options->snapshot_every == 0 && spec->snapshot_every != 0) {
        settings->snapshot_every = spec->snapshot_every;
        keep = MIN(keep, SNAPSHOT_KEEP_DEFAULT);
        if (keep <= 0) {
            keep = 1;
        }
        settings->snapshot_trailing = options->snapshot_keep != 0 ? options->snapshot_keep : keep;
    }
}

/* Prevents founding while --recover is unfinished. Warns if at most half of the voters could found
 * a cluster. It keeps that setting, because a restore may need it. */
static void check_founding(const struct node_options *options, struct parts *parts,
                           struct raft_settings *settings)
{
    const struct raft_spec *spec = &parts->spec;
    char text[PATH_MAX + RAFT_FOUNDERS_TEXT];
    if (options->data != nullptr &&
        raft_directory_is_recovering(options->data, text, sizeof text)) {
        settings->awaits_recovery = true;
        raft_stderr_print("raftnode: %s\n", text);
    } else if (settings->founding == RAFT_FOUNDING_MAJORITY && settings->config.count > 0 &&
               settings->others.count > 0 && raft_founders_can_split(spec)) {
        raft_founders_explain_all(spec, text);
        raft_stderr_print(
            "raftnode: warning: %s: n%u is not an initial member, and founding is "
            "majority, so members that lose their data could bootstrap a second cluster. "
            "Set founding to all%s\n",
            options->spec, settings->others.members[0].id, text);
    }
}

/* Has `raftctl up` founded the cluster? */
static bool is_founded_by_supervisor(const struct node_options *options,
                                     const struct raft_spec *spec)
{
    return options->table != nullptr && spec->founded != 0;
}

/* Sets the options of the founding for a node of `raftnode CONFIG INDEX`. */
static void found_by_config(const struct node_options *options, const struct parts *parts,
                            struct raft_settings *settings)
{
    settings->founding = RAFT_FOUNDING_MAJORITY; /* The exercise starts only some of the nodes. */
    settings->copies = RAFT_COPIES_TRUST; /* A config has no field to end the wait of copies. */
    settings->founds_late = true;

    /* A founding would add an entry to a start state. Each of two nodes has all writes, so ids
     * would only stop their cluster after a loss. */
    settings->defers_folder =
        options->data == nullptr || parts->has_start_states || parts->spec.nodes_count <= 2;
}

/* Lists the nodes that are not in settings->config. Founders are marked as voters. */
static void list_others(const struct node_options *options, const struct raft_spec *spec,
                        struct raft_config *others)
{
    for (uint32_t i = 0; i < spec->nodes_count; i++) {
        const struct raft_spec_node *other = &spec->nodes[i];
        if (options->table != nullptr && other->member == RAFT_SPEC_GONE) {
            continue;
        }

        /* A founder has all founders in settings->config. */
        bool is_founder = raft_spec_is_founder(spec, other->id);
        if (is_founder && raft_spec_is_founder(spec, options->id)) {
            continue;
        }

        uint32_t flags = is_founder ? RAFT_MEMBER_VOTER : RAFT_MEMBER_LEARNER;
        (void)raft_config_set(others, other->id, flags); /* They fit. */
    }
}

/* Sets the options of the founding for a node of a cluster's file. */
static void found_by_spec(const struct node_options *options, struct parts *parts,
                          struct raft_settings *settings)
{
    const struct raft_spec *spec = &parts->spec;
    bool is_founder = raft_spec_is_founder(spec, options->id);

    settings->copies = spec->copies;
    settings->has_launcher = is_founded_by_supervisor(options, spec);
    settings->is_alone = options->alone;
    if (settings->has_launcher && options->fresh && is_founder) {
        settings->founded = spec->founded;
    }

    if (spec->founders_count == 1 && !is_founder) {
        settings->founder = spec->founders[0];
    }

    list_others(options, spec, &settings->others);
    check_founding(options, parts, settings);
}

/* Gives the data folder a random id, and sets which nodes may begin a new cluster
 * (node/founding/folders.h). Does nothing for a user's own program, nor for --start in a cluster
 * that the supervisor has not founded. */
static void choose_founding(const struct node_options *options, struct parts *parts,
                            struct raft_settings *settings)
{
    const struct raft_spec *spec = &parts->spec;
    if (raft_spec_is_foreign(spec)) {
        return;
    }

    bool by_supervisor = is_founded_by_supervisor(options, spec);
    if (options->start != nullptr && !by_supervisor) {
        return;
    }

    settings->folder = raft_random_system() | 1; /* never 0, which means no id */

    /* A supervised cluster without a founding id is of an earlier version, and may be empty. */
    if (by_supervisor) {
        settings->founding = RAFT_FOUNDING_NEVER;
    } else if (options->table != nullptr) {
        settings->founding = RAFT_FOUNDING_ALL;
    } else {
        settings->founding = spec->founding;
    }

    if (options->config != nullptr) {
        found_by_config(options, parts, settings);
    } else {
        found_by_spec(options, parts, settings);
    }
}

/* "localhost" always means 127.0.0.1, whatever the resolver says. */
static struct raft_endpoint make_endpoint(raft_id id, struct raft_endpoint endpoint)
{
    endpoint.id = id;
    if (strcmp(endpoint.host, "localhost") == 0) {
        (void)snprintf(endpoint.host, sizeof endpoint.host, "127.0.0.1");
    }
    return endpoint;
}

static enum raft_advice_host find_host(const struct node_options *options)
{
    if (options->config != nullptr) {
        return RAFT_ADVICE_CONFIG;
    }
    return options->table != nullptr ? RAFT_ADVICE_SUPERVISED : RAFT_ADVICE_RAFTNODE;
}

static void copy_path(char target[PATH_MAX], const char *path)
{
    (void)snprintf(target, PATH_MAX, "%s", path != nullptr ? path : "");
}

static void fill_places(const struct node_options *options, const struct parts *parts,
                        struct raft_settings *settings)
{
    const struct raft_spec *spec = &parts->spec;
    for (uint32_t i = 0; i < spec->nodes_count; i++) {
        settings->nodes[i] = make_endpoint(spec->nodes[i].id, spec->nodes[i].endpoint);
        settings->nodes_http[i] = spec->nodes[i].http;
        settings->nodes_http[i].id = spec->nodes[i].id;
    }
    settings->nodes_count = spec->nodes_count;

    static_assert(sizeof settings->http_token >= sizeof spec->http_token, "the token fits");
    settings->http = make_endpoint(0, parts->self->http);
    memcpy(settings->http_token, spec->http_token, sizeof spec->http_token);
    memcpy(settings->app, spec->app, sizeof settings->app);

    copy_path(settings->data, options->data);
    copy_path(settings->table, options->table);
    copy_path(settings->socket, options->socket);
    copy_path(settings->key_file, options->key);
    copy_path(settings->spec_file, options->spec);
}

void fill_settings(const struct node_options *options, struct parts *parts)
{
    const struct raft_spec *spec = &parts->spec;
    struct raft_settings *settings = &parts->plan.settings;
    bool is_founder = raft_spec_is_founder(spec, options->id);
    uint64_t seed = raft_hash_u64(raft_hash_u64(RAFT_HASH_SEED, spec->seed), options->id);
    *settings =
        (struct raft_settings){.version = RAFT_SETTINGS_VERSION,
                               .table_abi = RAFT_SHM_ABI,
                               .id = options->id,
                               .slot = parts->self->slot,
                               .cluster = spec->cluster,
                               .stores = raft_spec_stores(spec),
                               .incarnation = options->incarnation,
                               .seed = raft_hash_u64(seed, options->incarnation),
                               .election_timeout = spec->election_timeout,
                               .election_timeout_max = spec->election_timeout_max,
                               .heartbeat_interval = spec->heartbeat_interval,
                               .pre_vote = spec->pre_vote,
                               .check_quorum = spec->check_quorum,
                               .fast_failover = spec->fast_failover,
                               .lease_reads = options->lease_reads || spec->lease_reads,
                               .append_max = spec->append_max,
                               .fresh = options->fresh && options->start == nullptr && is_founder,
                               .transport = spec->transport,
                               .http_open = spec->http_open || raft_recipe_has_open_variable(),
                               .host = find_host(options)};

    /* A node that was added later learns the members from the log or a snapshot. */
    for (uint32_t i = 0; is_founder && i < spec->founders_count; i++) {
        (void)raft_config_set(&settings->config, spec->founders[i],
                              RAFT_MEMBER_VOTER); /* They fit. */
    }

    choose_snapshots(options, spec, settings);
    choose_founding(options, parts, settings);
    fill_places(options, parts, settings);
}

/* A founder that has left the cluster never answers, so `founding: all` must not wait for it. If
 * the others are too few to elect a leader, the node still names it as missing. */
static void excuse_removed_founders(const struct node_options *options, const struct parts *parts)
{
    struct raft_config removed;
    raft_founders_list_removed(&parts->spec, &removed);

    bool is_deployed = options->table == nullptr && !raft_spec_is_foreign(&parts->spec);
    if (is_deployed && 2 * removed.count < parts->spec.founders_count) {
        raft_server_excuse_founders(parts->server, &removed);
    }
}

enum raft_error open_parts(struct node_options *options, prepare_node prepare, struct parts *parts)
{
    enum raft_error error = open_table(options, parts);
    if (error != RAFT_OK) {
        return error;
    }

    parts->open.options.app = raft_app_make(parts->spec.app);
    if (parts->open.options.app == nullptr) {
        return raft_text_fail(parts->message, sizeof parts->message, RAFT_INVALID,
                              "unknown app \"%s\" (available: " RAFT_APP_NAMES ")",
                              parts->spec.app);
    }

    const char *key_file = nullptr;
    error = choose_key(options, parts, &key_file);
    if (error != RAFT_OK) {
        return error;
    }

    error = prepare(options, parts);
    if (error != RAFT_OK) {
        return error;
    }

    fill_settings(options, parts);
    raft_server_plan_parts(&parts->plan, &parts->open);
    force_role(parts, &parts->open.options.node);
    parts->open.options.shm = parts->shm;
    parts->open.socket = options->udp_fd;
    parts->open.key_file = key_file; /* SIGHUP still reloads only the file of --key. */

    error =
        raft_server_open_with(&parts->open, &parts->server, parts->message, sizeof parts->message);
    if (error != RAFT_OK) {
        return error;
    }

    excuse_removed_founders(options, parts);

    /* Other kinds of nodes control child processes, which can depend on the calling thread. */
    if (!raft_spec_is_foreign(&parts->spec)) {
        raft_writes_allow_any_thread(parts->server);
    }

    /* The server owns log, udp and app. */
    parts->open.options = (struct raft_server_options){.log = nullptr};
    return RAFT_OK;
}

enum raft_error make_node_folder(const struct node_options *options, struct parts *parts)
{
    if (mkdir(options->data, 0700) == 0 || errno == EEXIST) {
        return RAFT_OK;
    }

    int code = errno;
    return raft_text_fail(parts->message, sizeof parts->message,
                          code == ELOOP ? RAFT_INVALID : raft_error_of_errno(code),
                          "cannot create %s: %s", options->data, strerror(code));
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
