/* SPDX-License-Identifier: MIT
 *
 * web: the present state of the cluster, as far as the recording does not show it.
 */
#include "base/clock.h"
#include "control/control.h"
#include "page/web.h"

enum { VALID_MS = 100 /* how long web->nodes is reused */, HELD_TIMEOUT_MS = 1000 };

/* Adds the inputs that a node holds, without the parts that may show values. */
static void add_held(const struct call *call, raft_id id, struct raft_json *node)
{
    char path[PATH_MAX];
    char message[256];
    struct raft_json *request = request_new(call, "held");
    struct raft_json *answer = NULL;
    raft_paths_node_socket(&call->paths, id, path, sizeof path);
    if (raft_control_request(path, request, HELD_TIMEOUT_MS, &answer, message, sizeof message) ==
        RAFT_OK) {
        const struct raft_json *held = raft_json_get(answer, "held");
        for (size_t i = 0; i < raft_json_count(held); i++) {
            raft_json_add_null(raft_json_at(held, i), "text");
        }
        raft_json_add_null(answer, "http");
        raft_json_add(node, "waits", answer);
    }
    raft_json_free(&request);
}

static struct raft_json *render_nodes(const struct call *call)
{
    struct raft_json *nodes = raft_json_array();
    for (uint32_t i = 0; i < call->view->nodes_count; i++) {
        const struct raft_view_node *one = &call->view->nodes[i];
        struct raft_json *node = raft_json_add_object(nodes, NULL);
        bool is_up = one->process == RAFT_SHM_PROCESS_UP;
        bool hears = is_up && one->heartbeat_age_ms >= 0 && !one->overdue;
        raft_json_add_id(node, "id", 'n', one->id);
        raft_json_add_string(node, "process", raft_shm_process_name(one->process));
        raft_json_add_id(node, "hears", 'n', hears ? one->node.leader : 0);
        raft_json_add_bool(node, "frozen", one->frozen);
        if (is_up && (one->parked || one->node.held_in + one->node.held_out > 0)) {
            add_held(call, one->id, node);
        }
    }
    return nodes;
}

char *web_present(struct web *web, bool has_key)
{
    const struct raft_view *view = web->call->view;
    struct raft_json *json = raft_json_object();
    if (raft_clock_ms() >= web->nodes_valid_ms) {
        raft_json_free(&web->nodes);
        web->nodes = render_nodes(web->call);
        web->nodes_valid_ms = raft_clock_ms() + VALID_MS;
    }
    raft_json_add_count(json, "run", web->stream.run);
    raft_json_add_bool(json, "runs", web->stream.table.shm != NULL && view_runs(view));
    raft_json_add_bool(json, "exists", call_exists(web->call));
    raft_json_add_bool(json, "is_elsewhere", !raft_view_can(view, RAFT_CAN_CONTROL));
    raft_json_add_bool(json, "frozen", view->frozen);
    raft_json_add_count(json, "cluster_time_ms", view->now / 1000);
    raft_json_add(json, "nodes", web->nodes);
    if (has_key) {
        raft_json_add_bool(json, "can_control", raft_view_can(view, RAFT_CAN_CONTROL));
        raft_json_add_bool(json, "can_manage", raft_view_can(view, RAFT_CAN_MANAGE));
        web_act_list(web, raft_json_add_array(json, "acts"));
    }
    char *text = raft_json_text(json);
    web->nodes = raft_json_take(json, "nodes"); /* Keeps it for the next call. */
    raft_json_free(&json);
    return text;
}
