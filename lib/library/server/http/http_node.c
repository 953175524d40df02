/* SPDX-License-Identifier: MIT
 *
 * GET /status, /health and /metrics: the routes that every node serves.
 *
 * Two kinds of text explain a problem. A "cause" is derived from the node's record in the status
 * table (shm/cause.h). A "warning" comes from the node itself: what it waits for, or what an
 * operator must do. /health answers 503 with a "reason" if the node cannot serve clients.
 */
#include <stdio.h>

#include "base/text.h"
#include "node/usage.h"
#include "raft/known.h"
#include "server/discovery.h"
#include "server/http/http.h"

static void answer_status(struct raft_http_call *call);
static void answer_health(struct raft_http_call *call);

const struct raft_http_route raft_http_node_routes[] = {
    {RAFT_HTTP_GET_OR_HEAD, "/status", nullptr, RAFT_HTTP_STYLE_ERROR, answer_status, 0},
    {RAFT_HTTP_GET_OR_HEAD, "/health", nullptr, RAFT_HTTP_STYLE_ERROR, answer_health, 0},
    {RAFT_HTTP_GET_OR_HEAD, "/metrics", nullptr, RAFT_HTTP_STYLE_ERROR, raft_http_metrics, 0},
    {0},
};

/* The REST contract of the course message queue (raftctl-rest(7)) prescribes these words. */
static const char *const role_names[] = {[RAFT_ROLE_FOLLOWER] = "Follower",
                                         [RAFT_ROLE_CANDIDATE] = "Candidate",
                                         [RAFT_ROLE_LEADER] = "Leader"};

/* Adds the nodes whose state differs or was lost, as far as this node knows them. */
static void add_differences(struct raft_http_call *call, struct raft_json *json)
{
    struct raft_node_difference list[RAFT_NODES_MAX];
    struct raft_json *differs = raft_json_add_array(json, "state_differs");
    struct raft_json *lost = raft_json_add_array(json, "data_lost");
    uint32_t count = raft_server_differences(call->http->server, list);
    for (uint32_t i = 0; i < count; i++) {
        raft_json_add_id(list[i].lost != 0 ? lost : differs, nullptr, 'n', list[i].node);
    }
}

/* Returns what a running node waits for, or what an operator must do; nullptr = nothing. The result
 * is `text` only if it describes a wait. `leader` is 0 if there is none. */
static const char *find_warning(const struct raft_server *server, raft_id leader,
                                char text[RAFT_ADVICE_TEXT])
{
    const struct raft_node_wait wait = raft_waits_find(server);
    struct raft_node_difference list[RAFT_NODES_MAX];
    if (raft_node_is_removed(server->node)) {
        return "this node " RAFT_SERVER_REMOVED;
    }
    if (server->keys.differ && leader == 0) {
        return "messages with another key are dropped";
    }

    const char *name_trouble = leader == 0 ? raft_discovery_cause(server->discovery) : nullptr;
    if (name_trouble != nullptr) {
        if (!raft_node_wait_is_for_vote(wait.kind) && wait.kind != RAFT_WAIT_REPAIRS) {
            return name_trouble;
        }
        raft_waits_advise(server, &wait, text); /* The host with that name may be lost for good. */
        raft_text_append(text, RAFT_ADVICE_TEXT, ". Also, %s", name_trouble);
        return text;
    }

    bool has_own_difference =
        raft_server_differences(server, list) > 0 && list[0].node == server->options.node.core.id;

    /* A difference that needs an operator matters more than a wait. */
    bool is_outranked = has_own_difference && !list[0].heals && wait.kind != RAFT_WAIT_REPAIRS;
    if (wait.kind != RAFT_WAIT_NOTHING && !is_outranked) {
        raft_waits_advise(server, &wait, text);
        return text;
    }

    if (!has_own_difference) {
        return nullptr;
    }

    if (list[0].lost != 0 && server->options.node.founds_late) {
        return "its data was lost: keep the other nodes running until it has caught up";
    }
    return list[0].lost != 0 ? "its data was lost: let a new node take its place"
                             : "its state differs from that of the others: let a new node take its "
                               "place, and keep its data";
}

static bool is_severe(const struct raft_shm_cause *cause)
{
    return cause->kind != RAFT_SHM_CAUSE_NONE && !raft_shm_cause_is_mild(cause);
}

/* Explains a lack of disk space that the node's record does not. Returns false if there is none. */
static bool explain_space(const struct raft_server *server, struct raft_shm_cause *cause)
{
    struct raft_node_status status;
    raft_node_status(server->node, &status);

    /* Such a leader stays healthy, so that the deletions that free the space still reach it. */
    bool are_followers_full = status.core.lacks_space && !status.core.disk_full;
    if (are_followers_full && !is_severe(cause)) {
        raft_text_format(cause->text, sizeof cause->text,
                         "writes are refused because these followers have a full disk:");
        for (uint32_t i = 0; i < status.core.peers_count; i++) {
            if (status.core.peers[i].full) {
                raft_text_append(cause->text, sizeof cause->text, " n%u", status.core.peers[i].id);
            }
        }
        return true;
    }

    char advice[RAFT_USAGE_TEXT];
    if (cause->kind == RAFT_SHM_CAUSE_DISK_FULL &&
        raft_node_usage_blames_replies(server->node, advice)) {
        raft_text_append(cause->text, sizeof cause->text, ": %s", advice);
        return true;
    }

    return false;
}

/* Says why the node cannot work; nullptr = no reason is known. */
static const char *find_cause(const struct raft_server *server, struct raft_shm_cause *cause)
{
    raft_shm_cause(server->options.shm, server->options.slot, &server->publisher.record, cause);
    if (explain_space(server, cause)) {
        return cause->text;
    }

    /* find_warning() explains these causes in more detail. */
    bool is_warning = raft_shm_cause_has_advice(cause, &server->publisher.record);
    return cause->kind != RAFT_SHM_CAUSE_NONE && !is_warning ? cause->text : nullptr;
}

static void add_members(struct raft_json *json, const struct raft_config *config)
{
    struct raft_json *members = raft_json_add_array(json, "members");
    for (uint32_t i = 0; i < config->count; i++) {
        raft_json_add_id(members, nullptr, 'n', config->members[i].id);
    }
}

static void add_founding(struct raft_json *json, uint64_t founding)
{
    char text[24];
    (void)snprintf(text, sizeof text, "%016llx", (unsigned long long)founding);
    raft_json_add_string(json, "founding", founding != 0 ? text : nullptr);
}

static void answer_status(struct raft_http_call *call)
{
    const struct raft_server *server = call->http->server;
    struct raft_json *json = raft_json_object();
    char leader_http[96];
    struct raft_node_status status;
    struct raft_shm_cause cause;
    char wait_text[RAFT_ADVICE_TEXT];

    const char *cause_text = find_cause(server, &cause);
    raft_node_status(server->node, &status);
    uint32_t known = ~status.unknown;
    raft_id leader_id = known & RAFT_KNOWN_LEADER ? status.core.leader : 0;
    bool has_leader_http = raft_http_find_leader(call, leader_http, sizeof leader_http);

    raft_json_add_string(json, "role",
                         known & RAFT_KNOWN_ROLE ? role_names[status.core.role] : nullptr);
    raft_json_add_known(json, "term", known & RAFT_KNOWN_TERM, (int64_t)status.core.term);
    raft_json_add_id(json, "id", 'n', status.core.id);
    raft_json_add_id(json, "leader", 'n', leader_id);
    raft_json_add_string(json, "leader_http", has_leader_http ? leader_http : nullptr);
    raft_json_add_string(json, "app", call->http->options.app);
    enum raft_substate substate = raft_server_substate(&server->publisher, &status.core);
    raft_json_add_string(json, "substate",
                         known & RAFT_KNOWN_SUBSTATE ? raft_substate_name(substate) : nullptr);
    raft_json_add_id(json, "voted_for", 'n', known & RAFT_KNOWN_VOTE ? status.core.vote : 0);
    raft_json_add_known(json, "commit", known & RAFT_KNOWN_COMMIT, (int64_t)status.core.commit);
    raft_json_add_known(json, "applied", known & RAFT_KNOWN_APPLIED, (int64_t)status.applied);
    raft_json_add_known(json, "first", known & RAFT_KNOWN_FIRST, (int64_t)status.first);
    raft_json_add_known(json, "last", known & RAFT_KNOWN_LOG, (int64_t)status.core.last);
    raft_json_add_known(json, "durable", known & RAFT_KNOWN_STORE, (int64_t)status.core.durable);

    add_members(json, &status.core.config);
    add_differences(call, json);
    if (server->has_callbacks) {
        raft_json_add_bool(json, "state_unverified", raft_waiver_is_unverified(server));
    }
    raft_json_add_bool(json, "lacks_vote", raft_shm_lacks_vote(&server->publisher.record));
    add_founding(json, raft_node_founding(server->node));

    raft_json_add_string(
        json, "cause",
        cause_text != nullptr ? cause_text : find_warning(server, status.core.leader, wait_text));

    raft_http_answer_json(call, 200, json);
}

/* What a node knows about itself. The texts may point into the structure. */
struct health {
    const char *reason; /* why it cannot serve clients; nullptr = none is known */
    const char *text;   /* the cause, which a healthy node can have too; nullptr = none */
    struct raft_shm_cause cause;
    char wait_text[RAFT_ADVICE_TEXT];
};

/* The reason is the first of: no leader, a full disk, a cause that is not mild, a warning. */
static void find_health(const struct raft_server *server, struct health *health)
{
    struct raft_node_status status;
    raft_node_status(server->node, &status);
    const char *warning = find_warning(server, status.core.leader, health->wait_text);
    const char *text = find_cause(server, &health->cause);

    const char *reason = nullptr;
    bool is_unknown = (status.unknown & RAFT_KNOWN_LEADER) != 0;
    if (status.core.leader == 0 || is_unknown) {
        reason = is_unknown ? "the leader is not known" : "there is no leader";
        if (text == nullptr) {
            text = warning;
        }
    } else if (status.core.disk_full) {
        reason = "no room on the disk";
    } else if (is_severe(&health->cause)) {
        reason = text;
    }

    /* Two kinds of wait are about another node. While there is a leader, this one still serves. */
    enum raft_wait_kind kind = raft_node_wait(server->node).kind;
    bool is_wait_warning = warning == health->wait_text;
    bool is_about_other_node =
        is_wait_warning && (kind == RAFT_WAIT_FOREIGN || kind == RAFT_WAIT_UPGRADE);
    if (status.core.leader != 0 && is_about_other_node) {
        if (text == nullptr) {
            text = warning;
        }
    } else if (reason == nullptr) {
        reason = warning;
    }

    health->reason = reason;
    health->text = text;
}

/* Runs after the test read of answer_health(). The node's state may have changed meanwhile. */
static void finish_health(struct raft_http_call *call, bool can_read)
{
    const struct raft_server *server = call->http->server;
    struct health health;
    find_health(server, &health);

    if (health.reason == nullptr && !can_read) {
        health.reason = raft_node_is_behind(server->node)
                            ? "this node has not applied all committed entries"
                            : "no leader with a majority has answered this node in time";
    }

    if (health.reason != nullptr) {
        raft_http_refuse_for(call, 503, health.reason, health.text);
        return;
    }

    struct raft_json *json = raft_json_object();
    raft_json_add_bool(json, "healthy", true);
    if (health.text != nullptr) {
        raft_json_add_string(json, "cause", health.text);
    }
    raft_http_answer_json(call, 200, json);
}

/* A node that hears the leader may be far behind, or the leader may not hear it. So a node without
 * a known problem is tested with a linearizable read. */
static void answer_health(struct raft_http_call *call)
{
    struct health health;
    find_health(call->http->server, &health);
    if (health.reason != nullptr) {
        raft_http_refuse_for(call, 503, health.reason, health.text);
    } else {
        raft_http_probe(call, finish_health);
    }
}
