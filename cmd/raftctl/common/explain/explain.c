/* SPDX-License-Identifier: MIT
 *
 * Prints on stderr why a cluster has no leader, and which nodes have trouble.
 */
#include "explain/explain.h"

#include <errno.h>
#include <string.h>

#include "explain/explain_traffic.h"
#include "explain/inactive_nodes.h"
#include "spec/recipe.h"
#include "spec/stored.h"
#include "state/status_table.h"
#include "view/missed.h"
#include "view/traffic.h"

bool explain_find(const struct call *call, struct raft_reason *reason)
{
    struct raft_elections elections = {.count = 0};
    struct raft_reading reading = {};
    struct raft_shm_cursor cursor = {.next = 1};
    struct raft_shm_event event;

    /* If a majority is up but has no leader, the past elections show why. */
    bool needs_events = call->view->leader == 0 && call->view->has_quorum && call->shm != nullptr;
    while (needs_events && raft_shm_event_next(call->shm, &cursor, &event)) {
        raft_reading_event(&reading, &event);
        raft_elections_event(&elections, &reading, &event, event.real);
    }

    bool is_found = raft_reasons_find(call->view, &elections, reason);
    raft_elections_free(&elections);
    return is_found;
}

void explain_slow_motion(const struct raft_view *view, const char *indent, FILE *file)
{
    if (view->rate != 0 && view->rate < REAL_RATE_PPM) {
        fprintf(file, "%sTime is slowed down to rate %g; restore it with: raftctl -c %s rate 1\n",
                indent, (double)view->rate / REAL_RATE_PPM, view->name);
    }
}

uint64_t explain_additions(const struct call *call, const char *indent)
{
    static struct raft_spec spec; /* too large for a stack */
    if (!raft_stored_peek(&call->paths, &spec) || raft_spec_is_connected(&spec)) {
        return 0;
    }

    uint64_t outside = 0;
    for (uint32_t i = 0; i < spec.nodes_count; i++) {
        const struct raft_spec_node *node = &spec.nodes[i];
        if (node->member == RAFT_SPEC_NEW) {
            outside |= UINT64_C(1) << node->slot;
        }

        if (node->replaces != 0 && node->member != RAFT_SPEC_GONE) {
            say(call,
                "%sn%u has not finished replacing n%u. If that command has ended, repeat it: "
                "raftctl member replace n%u",
                indent, node->id, node->replaces, node->replaces);
        } else if (node->member == RAFT_SPEC_NEW) {
            say(call,
                "%sn%u is not a member yet. If the command that adds it has ended, repeat raftctl "
                "member add, or run: raftctl member remove n%u",
                indent, node->id, node->id);
        }
    }
    return outside;
}

/* Works like explain_find(), but does not repeat the guess of such a node while there is a leader.
 */
static bool find_inside(const struct call *call, uint64_t outside, struct raft_reason *reason)
{
    if (!explain_find(call, reason)) {
        return false;
    }

    const struct raft_view_node *node = raft_view_find(call->view, reason->node);
    if (node != nullptr && call->view->leader != 0 && (outside >> node->slot & 1) != 0) {
        reason->node = 0;
        return false;
    }
    return true;
}

raft_id explain_cause(const struct call *call)
{
    struct raft_reason frozen;
    struct raft_reason reason;

    /* Slow motion alone can make a healthy cluster miss a time limit. */
    explain_slow_motion(call->view, "  ", stderr);
    if (!find_inside(call, explain_additions(call, "  "), &reason)) {
        return 0;
    }

    /* A freeze is named first, also if the main reason is another one. */
    if (call->view->up > 0 && raft_reasons_frozen(call->view, &frozen) &&
        reason.kind != RAFT_REASON_FROZEN) {
        fprintf(stderr, "  %s\n", frozen.text);
    }

    fprintf(stderr, "  %s\n", reason.text);
    if (reason.more[0] != 0) {
        fprintf(stderr, "  %s\n", reason.more);
    }

    const char *last_cause = ""; /* Nodes in a row with the same cause get one line. */
    for (uint32_t i = 0; i < call->view->nodes_count && reason.kind == RAFT_REASON_STARTING; i++) {
        const struct raft_view_node *node = &call->view->nodes[i];
        if (node->cause.kind != RAFT_SHM_CAUSE_NONE && strcmp(node->cause.text, last_cause) != 0) {
            last_cause = node->cause.text;
            fprintf(stderr, "  n%u: %s\n", node->id, last_cause);
        }
    }

    if (reason.kind != RAFT_REASON_DOWN) {
        return 0;
    }

    say_paused_nodes(call, nullptr);
    return reason.node;
}

static bool is_store_gone(const struct call *call, raft_id id)
{
    char path[PATH_MAX];
    raft_paths_node_data(&call->paths, id, path, sizeof path);
    return !raft_paths_has_log(path) && errno == ENOENT;
}

/* Prints why a node is down, unless the node `explained` (may be nullptr) has the same failure. */
static void explain_down(const struct call *call, const struct raft_view_node *node,
                         const struct raft_view_node *explained)
{
    const char *failure = node->service.failure;

    /* A node that has refused its own data can get the cluster's, if a quorum of built-in nodes is
     * up. */
    bool can_get_data = node->service.exit_code == RAFT_SHM_EXIT_CORRUPT &&
                        call->view->has_quorum && raft_view_can(call->view, RAFT_CAN_MANAGE);

    if (can_get_data && raft_view_is_voter(node) && call->view->quorum > 1) {
        say(call,
            "n%u cannot use its data, and must not vote without it. Replace it with a new node, "
            "which gets the data from the leader: raftctl member replace n%u",
            node->id, node->id);
    } else if (can_get_data && call->view->leader != 0 && is_store_gone(call, node->id)) {
        /* The failure is from a start without a leader, for example right after a recovery. */
        say(call,
            "n%u has no stored data. Start it empty, and the leader will send it the data: raftctl "
            "start n%u",
            node->id, node->id);
    } else if (failure[0] != 0 &&
               (explained == nullptr || strcmp(explained->service.failure, failure) != 0)) {
        say(call, "n%u: %s", node->id, failure);
    }
}

void explain_unlisted(const struct call *call)
{
    const struct raft_view *view = call->view;
    bool lists_all = raft_view_can(view, RAFT_CAN_MANAGE) && !raft_view_is_connected(view);
    for (uint32_t i = 0; i < view->config.count && lists_all && view->leader != 0; i++) {
        if (raft_view_find(view, view->config.members[i].id) == nullptr) {
            say(call,
                "n%u is a member, but is not in cluster.json. If that file is an older copy, run "
                "raftctl down and restore the latest version",
                view->config.members[i].id);
        }
    }
}

static void say_reason(const struct call *call, const struct raft_reason *reason)
{
    /* The headline of `status` shows a freeze. */
    if (reason->kind == RAFT_REASON_FROZEN) {
        return;
    }

    say(call, "%s", reason->text);

    /* A node's failure is not indented, like the lines of explain_node(). */
    if (reason->more[0] != 0) {
        bool is_failure = reason->kind == RAFT_REASON_DOWN && reason->node != 0;
        say(call, "%s%s", is_failure ? "" : "  ", reason->more);
    }

    if (reason->kind == RAFT_REASON_DOWN) {
        say_paused_nodes(call, nullptr);
    }
}

/* Says how far the roles of a program or a server are known. */
static void explain_roles(const struct call *call)
{
    const struct raft_view *view = call->view;
    if (raft_view_reads_traffic(view) && view->health == RAFT_HEALTH_UNKNOWN) {
        explain_traffic(call);
    }

    bool reads_messages =
        raft_view_can(view, RAFT_CAN_SHOW_AT_ONCE) && !raft_view_can(view, RAFT_CAN_REPORT);
    if (reads_messages && view->nodes_count == 1 && view->leader != 0) {
        say(call,
            "n%u is assumed to be the leader, because a single node sends no messages that show "
            "its role",
            view->leader);
    }
}

/* Prints the trouble of a node, unless the reason has already told the same one. */
static void explain_node(const struct call *call, const struct raft_view_node *node,
                         const struct raft_reason *reason)
{
    const struct raft_view_node *explained = raft_view_find(call->view, reason->node);
    if (raft_view_is_down(node)) {
        explain_down(call, node, explained);
        return;
    }

    if (node->cause.kind == RAFT_SHM_CAUSE_NONE) {
        return;
    }

    bool is_told = explained != nullptr && reason->kind != RAFT_REASON_DOWN &&
                   strcmp(explained->cause.text, node->cause.text) == 0;
    if (!is_told) {
        say(call, "n%u: %s", node->id, node->cause.text);
    }
}

/* Returns a mask of the positions of the nodes that have applied the same entries as this one, and
 * have the same data or other data. */
static uint64_t find_peers(const struct raft_view *view, const struct raft_view_node *node,
                           bool has_same_data)
{
    uint64_t peers = 0;
    for (uint32_t i = 0; i < view->nodes_count; i++) {
        const struct raft_shm_node *other = &view->nodes[i].node;
        bool is_comparable = raft_view_is_current(&view->nodes[i]) && other->digest != 0 &&
                             other->applied == node->node.applied;
        if (is_comparable && (other->digest == node->node.digest) == has_same_data) {
            peers |= UINT64_C(1) << i;
        }
    }
    return peers;
}

/* Names the nodes that differ from the largest group with equal data. */
static void explain_divergence(const struct call *call)
{
    const struct raft_view *view = call->view;
    raft_id ids[RAFT_NODES_MAX];
    uint64_t agreeing = 0;
    uint64_t differing = 0;

    for (uint32_t i = 0; i < view->nodes_count; i++) {
        uint64_t same = find_peers(view, &view->nodes[i], true);
        uint64_t other = find_peers(view, &view->nodes[i], false);
        ids[i] = view->nodes[i].id;
        if (other != 0 && __builtin_popcountll(same) > __builtin_popcountll(agreeing)) {
            agreeing = same;
            differing = other;
        }
    }

    char who[2 * sizeof(struct raft_nodes_text) + 64] = "nodes have different data";
    if (differing != 0) {
        raft_text_format(
            who, sizeof who, "the data of %s differs from that of %s",
            raft_text_nodes(ids, view->nodes_count, differing, RAFT_NODES_SENTENCE).text,
            raft_text_nodes(ids, view->nodes_count, agreeing, RAFT_NODES_SENTENCE).text);
    }
    say(call,
        "%s after applying the same entries; compare them with raftctl status -o "
        "id,applied,digest. See A NODE HAS DIVERGED in raftctl help troubleshooting",
        who);
}

void explain_status(const struct call *call, const struct raft_target *only)
{
    (void)fflush(stdout); /* The table comes first. A write error is reported at exit. */

    struct raft_reason reason;
    uint64_t outside = explain_additions(call, "");
    if (find_inside(call, outside, &reason)) {
        say_reason(call, &reason);
    }
    explain_roles(call);

    for (uint32_t i = 0; i < call->view->nodes_count; i++) {
        const struct raft_view_node *node = &call->view->nodes[i];
        bool is_guessing = (outside >> node->slot & 1) != 0 && !raft_view_is_down(node);
        if (status_is_wanted(only, node->id) && !is_guessing) {
            explain_node(call, node, &reason);
        }
    }

    if (call->view->health == RAFT_HEALTH_DIVERGED) {
        explain_divergence(call);
    }

    explain_unlisted(call);
}

static bool has_decoding_failed(const struct call *call)
{
    for (uint32_t i = 0; i < call->view->nodes_count; i++) {
        if (call->shm == nullptr || !raft_missed_messages(call->shm, call->view->nodes[i].slot)) {
            return false;
        }
    }
    return true;
}

const char *explain_unread_messages(const struct call *call)
{
    static struct raft_spec spec; /* too large for a stack */
    if (raft_view_is_connected(call->view)) {
        return "raftctl cannot see the messages of a remote cluster";
    }

    /* raftctl reads the messages that pass its own transport, the traffic that it has understood,
     * and the messages of etcd. */
    bool is_read =
        !raft_view_has_servers(call->view) ||
        (raft_view_reads_traffic(call->view) &&
         (call->shm == nullptr || explain_traffic_progress(call) == TRAFFIC_UNDERSTOOD)) ||
        (call_spec(call, &spec) == EXIT_DONE && raft_recipe_is_etcd(&spec) &&
         !has_decoding_failed(call));
    return is_read ? nullptr
                   : "raftctl cannot decode the messages of this server (raftctl help own-server)";
}
