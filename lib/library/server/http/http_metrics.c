/* SPDX-License-Identifier: MIT
 *
 * GET /metrics: Prometheus' text format, version 0.0.4.
 */
#include <inttypes.h>

#include "app/builtin.h"
#include "node/usage.h"
#include "raft/known.h"
#include "server/http/http.h"

static void print_help_and_type(struct raft_http_call *call, const char *name, const char *type,
                                const char *help)
{
    raft_http_print(call, "# HELP %s %s\n# TYPE %s %s\n", name, help, name, type);
}

static void print_metric(struct raft_http_call *call, const char *name, const char *type,
                         const char *help, uint64_t value)
{
    print_help_and_type(call, name, type, help);
    raft_http_print(call, "%s %" PRIu64 "\n", name, value);
}

/* Omits the series of fields that are not known (raft/known.h). */
static void print_gauges(struct raft_http_call *call, const struct raft_node_status *status)
{
    const struct raft_status *core = &status->core;
    const struct {
        uint32_t field; /* RAFT_KNOWN_*; 0 = always known */
        const char *name;
        const char *help;
        uint64_t value;
    } rows[] = {
        {0, "raft_node_id", "This node.", core->id},
        {RAFT_KNOWN_LEADER, "raft_leader_id", "The leader as this node knows it, 0 for none.",
         core->leader},
        {RAFT_KNOWN_TERM, "raft_term", "The current term.", core->term},
        {RAFT_KNOWN_COMMIT, "raft_commit_index", "The commit index.", core->commit},
        {RAFT_KNOWN_APPLIED, "raft_applied_index", "The last applied entry.", status->applied},
        {RAFT_KNOWN_FIRST, "raft_log_first_index", "The first entry in the log.", status->first},
        {RAFT_KNOWN_LOG, "raft_log_last_index", "The last entry in the log.", core->last},
        {RAFT_KNOWN_STORE, "raft_log_durable_index", "The last entry on the disk.", core->durable},
        {RAFT_KNOWN_STORE, "raft_snapshot_index", "The entry of the stored snapshot, 0 for none.",
         core->snapshot.index},
        {RAFT_KNOWN_INVARIANTS, "raft_commands_pending", "Commands that wait for their commit.",
         status->clients},
        {RAFT_KNOWN_STORE, "raft_disk_full", "1 while there is no room on the disk.",
         core->disk_full},
    };

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        if ((status->unknown & rows[i].field) == 0) {
            print_metric(call, rows[i].name, "gauge", rows[i].help, rows[i].value);
        }
    }
}

static void print_usage(struct raft_http_call *call)
{
    const struct raft_server *server = call->http->server;
    struct raft_usage usage;
    if (!raft_node_usage(server->node, &usage)) {
        return;
    }

    if (usage.app_bytes != RAFT_APP_BYTES_UNKNOWN) {
        print_metric(call, "raft_state_bytes", "gauge",
                     "Size of the state in a snapshot, including the remembered replies.",
                     usage.app_bytes + usage.reply_bytes);
    }

    /* Other apps need not count their items. */
    if (raft_app_is_builtin(server->options.app)) {
        print_metric(call, "raft_state_items", "gauge", "Number of keys or queued messages.",
                     raft_app_items(server->options.app));
    }

    print_metric(call, "raft_remembered_replies", "gauge",
                 "Replies that are kept for clients that repeat a request.", usage.replies);
    print_metric(call, "raft_remembered_reply_bytes", "gauge",
                 "Size of the remembered replies in a snapshot.", usage.reply_bytes);
}

static void print_role(struct raft_http_call *call, const struct raft_node_status *status)
{
    print_help_and_type(call, "raft_role", "gauge", "1 for the role that this node has.");
    for (uint32_t role = RAFT_ROLE_FOLLOWER; role <= RAFT_ROLE_LEADER; role++) {
        raft_http_print(call, "raft_role{role=\"%s\"} %d\n", raft_role_name((enum raft_role)role),
                        status->core.role == (enum raft_role)role);
    }
}

/* With `lost`: whether the list says that the node has lost its data. Else: whether it says that
 * the node's state differs. */
static bool has_difference(const struct raft_node_difference *list, raft_id id, bool lost)
{
    uint32_t i = 0;
    while (i < RAFT_NODES_MAX && (list[i].node != id || (list[i].lost != 0) != lost)) {
        i++;
    }
    return i < RAFT_NODES_MAX;
}

static void print_peer_flags(struct raft_http_call *call, const struct raft_node_status *status,
                             const struct raft_node_difference *list, bool lost)
{
    const char *name = lost ? "raft_peer_data_lost" : "raft_peer_state_differs";
    print_help_and_type(call, name, "gauge",
                        lost ? "1 if a peer of a leader came back without its data."
                             : "1 if a peer of a leader has another state after the same entries.");
    for (uint32_t i = 0; i < status->core.peers_count; i++) {
        raft_id peer = status->core.peers[i].id;
        raft_http_print(call, "%s{peer=\"n%u\"} %d\n", name, peer,
                        has_difference(list, peer, lost));
    }
}

static void print_peers(struct raft_http_call *call, const struct raft_node_status *status)
{
    print_help_and_type(call, "raft_peer_match_index", "gauge",
                        "A leader's knowledge of a peer's log.");
    for (uint32_t i = 0; i < status->core.peers_count; i++) {
        const struct raft_peer_status *peer = &status->core.peers[i];
        raft_http_print(call, "raft_peer_match_index{peer=\"n%u\"} %" PRIu64 "\n", peer->id,
                        peer->match);
    }
}

static void print_differences(struct raft_http_call *call, const struct raft_node_status *status)
{
    struct raft_node_difference list[RAFT_NODES_MAX] = {{.node = 0}};
    (void)raft_server_differences(call->http->server, list);

    print_peer_flags(call, status, list, false);
    print_peer_flags(call, status, list, true);
    print_metric(call, "raft_state_differs", "gauge",
                 "1 if the majority has another state after the same entries.",
                 has_difference(list, status->core.id, false));
    print_metric(call, "raft_data_lost", "gauge",
                 "1 if this node has learned that it came back without its data.",
                 has_difference(list, status->core.id, true));
}

static void print_messages(struct raft_http_call *call)
{
    struct raft_comms_counters counters;
    raft_comms_counters(call->http->server->comms, &counters);
    print_metric(call, "raft_messages_sent_total", "counter", "Datagrams sent.", counters.sent);
    print_metric(call, "raft_messages_received_total", "counter", "Datagrams received and good.",
                 counters.received);
    print_metric(call, "raft_bytes_sent_total", "counter", "Bytes of datagrams sent.",
                 counters.bytes_sent);
    print_metric(call, "raft_bytes_received_total", "counter", "Bytes of datagrams received.",
                 counters.bytes_received);

    print_help_and_type(call, "raft_messages_dropped_total", "counter",
                        "Datagrams dropped, by reason.");
    for (uint32_t i = 0; i < RAFT_DROP_COUNT; i++) {
        raft_http_print(call, "raft_messages_dropped_total{reason=\"%s\"} %" PRIu64 "\n",
                        raft_drop_name((enum raft_drop)i), counters.dropped[i]);
    }

    print_help_and_type(call, "raft_messages_shaped_total", "counter",
                        "Datagrams that a bad link delayed, duplicated, reordered or corrupted.");
    for (uint32_t i = 0; i < RAFT_SHAPE_COUNT; i++) {
        raft_http_print(call, "raft_messages_shaped_total{how=\"%s\"} %" PRIu64 "\n",
                        raft_shape_name((enum raft_shape)i), counters.shaped[i]);
    }
}

static void print_http(struct raft_http_call *call)
{
    const struct raft_http *http = call->http;
    print_metric(call, "raft_http_connections", "gauge", "HTTP connections that are open.",
                 http->connections_count);
    print_metric(call, "raft_http_requests_total", "counter", "HTTP requests taken.",
                 http->requests);
    print_metric(call, "raft_http_writes_refused_total", "counter",
                 "HTTP writes that were refused because the node was overloaded.",
                 http->overload_refusals);

    print_help_and_type(call, "raft_http_answers_total", "counter",
                        "HTTP answers, by class of their code.");
    /* The index is the first digit of the code; 1xx is not counted. */
    for (uint32_t i = 2; i < sizeof http->answers / sizeof http->answers[0]; i++) {
        raft_http_print(call, "raft_http_answers_total{code=\"%uxx\"} %" PRIu64 "\n", i,
                        http->answers[i]);
    }
}

void raft_http_metrics(struct raft_http_call *call)
{
    struct raft_node_status status;
    raft_node_status(call->http->server->node, &status);
    uint32_t known = ~status.unknown;

    if (known & RAFT_KNOWN_ROLE) {
        print_role(call, &status);
    }

    print_help_and_type(call, "raft_node_info", "gauge", "1, with the name of this node.");
    raft_http_print(call, "raft_node_info{node=\"n%u\"} 1\n", status.core.id);
    print_gauges(call, &status);
    print_usage(call);

    if (known & RAFT_KNOWN_STORE) {
        print_metric(call, "raft_boots_total", "counter", "Starts of this node on its data.",
                     status.boots);
    }
    if (known & RAFT_KNOWN_MATCH) {
        print_peers(call, &status);
    }
    if (raft_is_native(status.unknown)) { /* Only our own Raft compares states. */
        print_differences(call, &status);
    }

    if (call->http->server->has_callbacks) {
        print_metric(
            call, "raft_state_unverified", "gauge",
            "1 while the restored state is not verified, or a backup of such a state exists.",
            raft_waiver_is_unverified(call->http->server));
    }

    print_messages(call);
    print_http(call);

    raft_http_answer(call, 200, "text/plain; version=0.0.4; charset=utf-8");
}
