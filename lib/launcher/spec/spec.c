/* SPDX-License-Identifier: MIT */
/* Looks up named timings, and nodes in a cluster's description. Validates the description. */
#include "spec/spec.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "app/apps.h"
#include "base/assert.h"
#include "base/text.h"
#include "comms/endpoint.h"
#include "spec/command.h"
#include "spec/paths.h"
#include "spec/recipe.h"
#include "spec/timing.h"

enum { HEARTBEAT_MIN_US = 1000, ELECTION_TIMEOUT_MAX_US = 600 * 1000 * 1000 };

/* The named timings, in microseconds. */
static const struct {
    const char *name;
    raft_time election_timeout;
    raft_time heartbeat_interval;
} timings[] = {
    {"fast", 150000, 15000},
    {"lan", 500000, 50000},
    {"wan", 2000000, 200000},
};

const char *raft_timing_name(size_t n)
{
    return n < sizeof timings / sizeof timings[0] ? timings[n].name : nullptr;
}

bool raft_spec_timing(const char *name, raft_time *election_timeout, raft_time *heartbeat_interval)
{
    for (size_t i = 0; i < sizeof timings / sizeof timings[0]; i++) {
        if (strcmp(timings[i].name, name) == 0) {
            *election_timeout = timings[i].election_timeout;
            *heartbeat_interval = timings[i].heartbeat_interval;
            return true;
        }
    }
    return false;
}

void raft_spec_node_init(struct raft_spec_node *node, raft_id id, uint32_t slot)
{
    *node = (struct raft_spec_node){.id = id, .slot = slot, .endpoint.id = id, .http.id = id};
    snprintf(node->endpoint.host, sizeof node->endpoint.host, "127.0.0.1");
    snprintf(node->http.host, sizeof node->http.host, "127.0.0.1");
}

bool raft_spec_is_founder(const struct raft_spec *spec, raft_id id)
{
    for (uint32_t i = 0; i < spec->founders_count; i++) {
        if (spec->founders[i] == id) {
            return true;
        }
    }
    return false;
}

const struct raft_spec_node *raft_spec_find(const struct raft_spec *spec, raft_id id)
{
    for (uint32_t i = 0; i < spec->nodes_count; i++) {
        if (spec->nodes[i].id == id) {
            return &spec->nodes[i];
        }
    }
    return nullptr;
}

const struct raft_spec_node *raft_spec_find_name(const struct raft_spec *spec, const char *name)
{
    for (uint32_t i = 0; i < spec->nodes_count; i++) {
        if (name[0] != 0 && strcmp(spec->nodes[i].name, name) == 0) {
            return &spec->nodes[i];
        }
    }
    return nullptr;
}

/* Is it a word that selects nodes (view/target.h), or the "not" of a condition? */
static bool is_reserved(const char *text)
{
#define X(name, text) text,
    static const char *const words[] = { RAFT_TARGET_WORDS(X) "not" };
#undef X
    for (size_t i = 0; i < sizeof words / sizeof words[0]; i++) {
        if (strcmp(words[i], text) == 0) {
            return true;
        }
    }
    return false;
}

bool raft_spec_is_node_name(const char *text)
{
    static const char allowed[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_";
    size_t bytes = strlen(text);
    /* n1 is the id of a node, f1 that of a fault. */
    bool is_id = (text[0] == 'n' || text[0] == 'f') && bytes > 1 &&
                 strspn(text + 1, "0123456789") == bytes - 1;
    return bytes >= 1 && bytes <= RAFT_SPEC_NODE_NAME_MAX && strspn(text, allowed) == bytes &&
           strchr("0123456789_", text[0]) == nullptr && !is_id && !is_reserved(text);
}

static bool is_host(const struct raft_endpoint *endpoint)
{
    union raft_socket_address address;
    return raft_endpoint_parse(endpoint, &address) == RAFT_OK ||
           raft_endpoint_is_name(endpoint->host);
}

static const char *find_http_problem(const struct raft_spec *spec,
                                     const struct raft_spec_node *node)
{
    union raft_socket_address address;
    if (node->http.port == 0) {
        return nullptr;
    }

    if (!is_host(&node->http)) {
        return "http_host: expected an IPv4 or IPv6 address, or a host name";
    }

    bool is_loopback = raft_endpoint_parse(&node->http, &address) == RAFT_OK &&
                       raft_endpoint_is_loopback(&address);
    if (!is_loopback && spec->http_token[0] == 0) {
        return "http_host: a non-loopback address requires an http_token";
    }

    return nullptr;
}

static bool is_same_endpoint(const struct raft_endpoint *a, const struct raft_endpoint *b)
{
    return a->port != 0 && raft_endpoint_is_same(a, b);
}

/* Returns the message for a conflict between a node and an earlier one; nullptr if there is none.
 */
static const char *find_clash(enum raft_transport transport, const struct raft_spec_node *node,
                              const struct raft_spec_node *other)
{
    if (other->id >= node->id) {
        return "id: must be unique and ascending";
    }
    if (other->slot == node->slot) {
        return "slot: must be unique";
    }
    if (is_same_endpoint(&other->endpoint, &node->endpoint)) {
        return "port: must be unique";
    }
    if (is_same_endpoint(&other->http, &node->http)) {
        return "http_port: must be unique";
    }

    /* HTTP uses TCP, so it can share a port number with the transport only if that uses UDP. */
    if (transport == RAFT_TRANSPORT_TCP && (is_same_endpoint(&other->http, &node->endpoint) ||
                                            is_same_endpoint(&other->endpoint, &node->http))) {
        return "http_port: must differ from the ports for Raft messages";
    }
    bool has_name = node->name[0] != 0;
    return has_name && strcmp(other->name, node->name) == 0 ? "name: must be unique" : nullptr;
}

/* Returns what is wrong with a node; nullptr if nothing. */
static const char *find_node_problem(const struct raft_spec *spec,
                                     const struct raft_spec_node *node)
{
    if (node->id == 0 || node->id >= spec->next_id || node->endpoint.id != node->id) {
        return "id: must be at least 1 and less than next_id";
    }
    if (node->slot >= RAFT_NODES_MAX) {
        return "slot: expected 0 to 62";
    }
    if (node->endpoint.port == 0) {
        return "port: expected 1 to 65535";
    }
    if (!is_host(&node->endpoint)) {
        return "host: expected an IPv4 or IPv6 address, or a host name";
    }
    if (node->name[0] != 0 && !raft_spec_is_node_name(node->name)) {
        return "name: expected " RAFT_SPEC_NODE_NAME_RULE;
    }
    if (spec->transport == RAFT_TRANSPORT_TCP && is_same_endpoint(&node->endpoint, &node->http)) {
        return "http_port: must differ from the ports for Raft messages";
    }

    const char *problem = raft_command_find_problem(spec, node);
    if (problem == nullptr) {
        problem = find_http_problem(spec, node);
    }

    for (const struct raft_spec_node *other = spec->nodes; problem == nullptr && other < node;
         other++) {
        problem = find_clash(spec->transport, node, other);
    }

    return problem;
}

static bool are_founders_ascending(const struct raft_spec *spec)
{
    raft_id previous = 0;
    for (uint32_t i = 0; i < spec->founders_count; i++) {
        if (spec->founders[i] <= previous) {
            return false;
        }
        previous = spec->founders[i];
    }
    return spec->founders_count >= 1; /* An empty list is invalid too. */
}

static const char *find_timing_problem(const struct raft_spec *spec)
{
    if (spec->heartbeat_interval < HEARTBEAT_MIN_US ||
        spec->election_timeout > ELECTION_TIMEOUT_MAX_US ||
        spec->election_timeout < 2 * spec->heartbeat_interval) {
        return "election_timeout_ms: expected at least twice heartbeat_ms and at most 600000; "
               "heartbeat_ms must be at least 1";
    }

    if (spec->election_timeout_max == 0) { /* not set */
        return nullptr;
    }
    if (spec->election_timeout_max < spec->election_timeout ||
        spec->election_timeout_max > 2 * spec->election_timeout) {
        return "election_timeout_max_ms: expected 1 to 2 times election_timeout_ms";
    }
    return nullptr;
}

/* Finds an option of Raft that lacks something which it depends on. */
static const char *find_option_problem(const struct raft_spec *spec)
{
    if (spec->fast_failover && raft_spec_is_foreign(spec)) {
        return "fast_failover: only built-in nodes support it; omit it";
    }
    if (spec->fast_failover && !spec->pre_vote) {
        return "fast_failover: needs pre_vote, which --paper and pre_vote: false turn off";
    }
    if (spec->lease_reads && !spec->check_quorum) {
        return "lease_reads: needs check_quorum, so that a leader without a majority steps down";
    }
    return nullptr;
}

/* For a cluster of a user's program. */
static const char *find_program_problem(const struct raft_spec *spec)
{
    if (strcmp(spec->app, "kv") != 0) {
        return "app: a stdio node supports only the app kv (read, write and cas)";
    }
    if (spec->lease_reads) {
        return "lease_reads: not supported, because a stdio node implements its own reads";
    }
    return nullptr;
}

static bool has_helper(const struct raft_spec *spec)
{
    struct raft_recipe *recipe = raft_recipe_peek(spec);
    bool is_found = recipe != nullptr && recipe->helper[0] != 0;
    free(recipe);
    return is_found;
}

/* For a cluster with a recipe: servers that raftctl starts, or connected ones. */
static const char *find_server_problem(const struct raft_spec *spec)
{
    bool is_connected = raft_spec_is_connected(spec);

    /* Connected raftnodes may run any app. Only their recipe has RAFT_CAN_ASK_LEADER. */
    bool has_any_app = is_connected && (raft_recipe_lacks(spec) & RAFT_CAN_ASK_LEADER) == 0;
    if (!has_any_app && strcmp(spec->app, "kv") != 0) {
        return "app: a socket server supports only the app kv";
    }

    if (spec->lease_reads) {
        return "lease_reads: not supported, because a socket server implements its own reads";
    }

    if (is_connected && has_helper(spec)) {
        return "helper: raftctl starts no process for servers that run elsewhere; omit this field";
    }

    bool sets_core_options = !spec->pre_vote || !spec->check_quorum || spec->snapshot_every != 0 ||
                             spec->append_max != 0;
    if (!is_connected && sets_core_options) {
        return "raftctl cannot configure pre-vote, check quorum, snapshots or appends for a "
               "server: pass the server's own options in run";
    }
    return nullptr;
}

/* A recipe that is malformed is reported later. */
static const char *find_service_problem(const struct raft_spec *spec)
{
    struct raft_recipe *recipe = raft_recipe_peek(spec);
    if (recipe == nullptr) {
        return nullptr;
    }

    const char *problem = nullptr;
    if (recipe->probes_count > 0 || recipe->wire != RAFT_RECIPE_AUTO) {
        problem = "embedded: the node reports its own state, so omit probe and wire";
    } else if (recipe->put.source == RAFT_RECIPE_NONE &&
               (recipe->get.source != RAFT_RECIPE_NONE || recipe->cas.source != RAFT_RECIPE_NONE)) {
        problem = "embedded: get and cas need a put step too";
    } else if (recipe->helper[0] != 0 || recipe->list.source != RAFT_RECIPE_NONE) {
        problem = "embedded: only socket servers can have helper and list; omit these fields";
    } else if (recipe->intended_exit.has_code || recipe->intended_exit.log[0] != 0) {
        problem = "embedded: only socket servers and applications can have intended_exit; omit it";
    } else if (recipe->owner_only) {
        problem = "embedded: raftctl can guard only the ports of socket servers; omit owner_only";
    }

    free(recipe);
    return problem;
}

static const char *find_embedded_problem(const struct raft_spec *spec)
{
    if (spec->program[0] == 0) {
        return "embedded: needs a program, as in: raftctl up 3 --embedded -- ./PROGRAM";
    }
    if (strcmp(spec->app, RAFT_SPEC_APP_EMBEDDED) != 0) {
        return "app: an embedded node runs the app of its program; omit it";
    }
    return find_service_problem(spec);
}

/* Finds a setting that this kind of node cannot have. */
static const char *find_kind_problem(const struct raft_spec *spec)
{
    if (raft_spec_kind(spec) == RAFT_KIND_EMBEDDED) {
        return find_embedded_problem(spec);
    }
    if (spec->write[0] != 0) {
        return "write: only embedded nodes need a command; add --embedded, or omit it";
    }
    if (raft_spec_has_servers(spec)) {
        return find_server_problem(spec);
    }
    return raft_spec_runs_program(spec) ? find_program_problem(spec) : nullptr;
}

/* Returns the first thing that is wrong with the settings; nullptr if nothing. */
static const char *find_settings_problem(const struct raft_spec *spec)
{
    if (!raft_paths_is_name(spec->name)) {
        return "name: expected 1 to 32 letters, digits, '.', '_' or '-'";
    }
    if (spec->nodes_count < 1 || spec->nodes_count > RAFT_NODES_MAX) {
        return "nodes: expected 1 to 63 nodes";
    }
    if (!spec->is_embedded && !raft_app_exists(spec->app)) {
        return "app: expected one of " RAFT_APP_NAMES;
    }

    const char *problem = find_timing_problem(spec);
    if (problem == nullptr) {
        problem = find_option_problem(spec);
    }
    if (problem == nullptr) {
        problem = find_kind_problem(spec);
    }
    if (problem != nullptr) {
        return problem;
    }

    if (spec->http_open && spec->http_token[0] != 0) {
        return "http_open: conflicts with http_token, which every request must contain";
    }
    return nullptr;
}

/* A recipe that is malformed is reported later. */
static uint32_t find_nodes_max(const struct raft_spec *spec)
{
    /* Each reader of cluster.json gets here, and most recipes need not be parsed. */
    if (!raft_spec_has_recipe(spec) || strstr(spec->recipe, "\"max_nodes\"") == nullptr) {
        return RAFT_NODES_MAX;
    }

    struct raft_recipe *recipe = raft_recipe_peek(spec);
    uint32_t most = recipe != nullptr ? raft_recipe_nodes_max(recipe) : RAFT_NODES_MAX;
    free(recipe);
    return most;
}

enum raft_error raft_spec_check_count(const struct raft_spec *spec, char *message,
                                      size_t message_bytes)
{
    uint32_t nodes_max = find_nodes_max(spec);
    if (spec->nodes_count > nodes_max) {
        return raft_text_fail(message, message_bytes, RAFT_INVALID,
                              "nodes: %u are too many, because this server supports at most %u "
                              "(max_nodes in its recipe)",
                              spec->nodes_count, nodes_max);
    }
    return RAFT_OK;
}

enum raft_error raft_spec_check(const struct raft_spec *spec, char *message, size_t message_bytes)
{
    const char *problem = find_settings_problem(spec);
    if (problem != nullptr) {
        return raft_text_fail(message, message_bytes, RAFT_INVALID, "%s", problem);
    }

    if (raft_spec_check_count(spec, message, message_bytes) != RAFT_OK) {
        return RAFT_INVALID;
    }

    for (uint32_t i = 0; i < spec->nodes_count; i++) {
        problem = find_node_problem(spec, &spec->nodes[i]);
        if (problem != nullptr) {
            return raft_text_fail(message, message_bytes, RAFT_INVALID, "nodes[%u].%s", i, problem);
        }

        if (raft_command_check_refused(spec, spec->nodes[i].arguments, message, message_bytes) !=
            RAFT_OK) {
            return RAFT_INVALID;
        }
    }

    if (!are_founders_ascending(spec)) {
        return raft_text_fail(message, message_bytes, RAFT_INVALID,
                              "founders: expected 1 to 63 ascending ids");
    }
    return RAFT_OK;
}
