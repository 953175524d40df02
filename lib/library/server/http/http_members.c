/* SPDX-License-Identifier: MIT
 *
 * /members: lists and changes the members of a cluster without a supervisor, whose nodes run on
 * several hosts. The body of a change is that of the control protocol: {"members": [{"id": 4, "as":
 * "joining"}]}. PUT /leader with {"id": 2} begins a transfer of leadership.
 */
#include <stdio.h>
#include <string.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/text.h"
#include "server/http/http.h"

enum { RETRY_MS = 10 }; /* while the leader waits for the answers of the voters */

static void list_members(struct raft_http_call *call);
static void change_members(struct raft_http_call *call);
static void change_leader(struct raft_http_call *call);

const struct raft_http_route raft_http_members_routes[] = {
    {RAFT_HTTP_GET_OR_HEAD, "/members", nullptr, RAFT_HTTP_STYLE_ERROR, list_members, 0},
    {RAFT_HTTP_PUT, "/members", nullptr, RAFT_HTTP_STYLE_ERROR, change_members, 0},
    {RAFT_HTTP_PUT, "/leader", nullptr, RAFT_HTTP_STYLE_ERROR, change_leader, 0},
    {0},
};

static void list_members(struct raft_http_call *call)
{
    const struct raft_server *server = call->http->server;
    struct raft_node_status status;
    raft_node_status(server->node, &status);
    raft_http_answer_json(call, 200, raft_server_render_config(server, &status.core));
}

/* A supervisor writes a record into the status table for each of its nodes. It must start and stop
 * them, so changes must go through it. */
static bool has_supervisor(const struct raft_server *server)
{
    struct raft_shm_service service;
    return raft_shm_service_read(server->options.shm, server->options.slot, &service) &&
           service.id != 0;
}

static bool is_refusal(const char *name, enum raft_refusal refusal)
{
    return strcmp(name, raft_refusal_name(refusal)) == 0;
}

/* Returns a key of the object that is not in `known`, a list that ends with nullptr; nullptr =
 * none. */
static const char *find_unknown_key(const struct raft_json *object, const char *const *known)
{
    const char *key = nullptr;
    for (size_t i = 0; (key = raft_json_key(object, i)) != nullptr; i++) {
        size_t at = 0;
        while (known[at] != nullptr && strcmp(known[at], key) != 0) {
            at++;
        }
        if (known[at] == nullptr) {
            break;
        }
    }
    return key;
}

/* Warns of an unknown key, and of the id `repeated` (nullptr = none). They are no errors, because
 * scripts may send them. */
static void add_warning(struct raft_json *answer, const struct raft_json *body,
                        const char *repeated)
{
    /* "index", "committed" and "joint" come with an answer of GET /members that is sent back. */
    static const char *const outer[] = {"members", "force", "index", "committed", "joint", nullptr};
    static const char *const inner[] = {"id", "as", "endpoint", "http", nullptr};

    const struct raft_json *members = raft_json_get(body, "members");
    const char *key = find_unknown_key(body, outer);
    char text[256] = "";
    for (size_t i = 0; key == nullptr && i < raft_json_count(members); i++) {
        key = find_unknown_key(raft_json_at(members, i), inner);
    }

    if (key != nullptr) {
        (void)snprintf(text, sizeof text,
                       "the key %.64s is ignored: expected members and force, and in a member id, "
                       "as, endpoint and http",
                       key);
    }

    if (repeated != nullptr) {
        raft_text_append(text, sizeof text,
                         "%s%s is named more than once: check the result with GET /members",
                         key != nullptr ? "; " : "", repeated);
    }

    if (text[0] != '\0') {
        raft_json_add_string(answer, "warning", text);
    }
}

/* Requests the change, and repeats it until the leader has heard from enough voters. Only their
 * answers since the HTTP request count: a voter may have crashed or lost its disk just before.
 * call->context holds the time of the request. `unused` is there for raft_http_pause(). */
static void try_change(struct raft_http_call *call, bool)
{
    struct raft_server *server = call->http->server;
    uint32_t waited_ms = (uint32_t)(raft_clock_ms() - *(const uint64_t *)call->context);

    struct raft_json *body = raft_http_body(call, true);
    if (body == nullptr) {
        return;
    }

    enum raft_json_kind force = raft_json_kind(raft_json_get(body, "force"));
    if (force != RAFT_JSON_NONE && force != RAFT_JSON_BOOL) {
        raft_json_free(&body);
        raft_http_refuse(call, 400, "change: force: expected true or false");
        return;
    }

    /* With 0, the leader does not check when it has heard from the voters. */
    uint32_t heard_within_ms = raft_json_bool(body, "force", false) ? 0 : waited_ms + 1;
    raft_server_turn_begin(server);
    struct raft_json *answer = raft_server_answer_change(server, body, heard_within_ms);
    raft_server_turn_end(server);

    const char *refusal = raft_json_string(answer, "refusal", "");
    bool is_too_early = is_refusal(refusal, RAFT_REFUSAL_NOT_HEARD_YET) ||
                        is_refusal(refusal, RAFT_REFUSAL_NOT_READY);
    if (!raft_json_bool(answer, "ok", false)) {
        raft_http_refuse(call, 400, raft_json_string(answer, "error", "malformed"));
    } else if (is_too_early && waited_ms + RETRY_MS < call->http->options.answer_ms) {
        raft_http_pause(call, RETRY_MS, try_change);
    } else if (is_refusal(refusal, RAFT_REFUSAL_NOT_LEADER)) {
        raft_http_refuse_status(call, RAFT_REPLY_NOT_LEADER);
    } else if (!is_refusal(refusal, RAFT_REFUSAL_NONE) &&
               !is_refusal(refusal, RAFT_REFUSAL_ALREADY)) {
        raft_http_refuse(call, 409, raft_json_string(answer, "why", "refused"));
    } else {
        struct raft_json *done = raft_json_object();
        raft_json_add_integer(done, "index", raft_json_integer(answer, "index", 0));
        add_warning(done, body, raft_json_string(answer, "repeated", nullptr));
        raft_http_answer_json(call, 200, done);
    }

    raft_json_free(&answer);
    raft_json_free(&body);
}

static void change_members(struct raft_http_call *call)
{
    if (has_supervisor(call->http->server)) {
        raft_http_refuse(call, 409, "raftctl runs this cluster: use raftctl member");
        return;
    }

    uint64_t *began_ms = raft_malloc(sizeof *began_ms);
    *began_ms = raft_clock_ms();
    call->context = began_ms;
    try_change(call, false);
}

static void change_leader(struct raft_http_call *call)
{
    struct raft_server *server = call->http->server;
    if (has_supervisor(server)) {
        raft_http_refuse(call, 409, "raftctl runs this cluster: use raftctl transfer");
        return;
    }

    struct raft_json *body = raft_http_body(call, true);
    if (body == nullptr) {
        return;
    }

    int64_t to = raft_json_integer(body, "id", -1);
    raft_id chosen = 0;
    raft_json_free(&body);
    if (to < 0 || to > UINT32_MAX) {
        raft_http_refuse(call, 400, "id: expected a node's number, or 0 for any follower");
        return;
    }

    raft_server_turn_begin(server);
    enum raft_refusal refusal = raft_node_transfer(server->node, (raft_id)to, &chosen);
    raft_server_turn_end(server);

    struct raft_node_status status;
    raft_node_status(server->node, &status);
    if (refusal == RAFT_REFUSAL_NOT_LEADER) {
        raft_http_refuse_status(call, RAFT_REPLY_NOT_LEADER);
    } else if (refusal == RAFT_REFUSAL_ALREADY && to != status.core.id) {
        raft_http_refuse(call, 409, "a transfer to this node is under way");
    } else if (refusal != RAFT_REFUSAL_NONE) {
        call->refusal = raft_refusal_name(refusal);
        raft_http_refuse(call, 409, raft_refusal_text(refusal));
    } else {
        raft_http_answer_json(call, 200, raft_json_object());
    }
}
