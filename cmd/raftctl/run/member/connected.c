/* SPDX-License-Identifier: MIT
 *
 * `member` and `transfer` for a cluster on other hosts, which `raftctl connect` watches.
 * The command line is: member VERB NODE [HOST:PORT [HOST:HTTP_PORT]].
 *
 * A local "watcher" process asks ("probes") each node over HTTP and writes the result to the status
 * table. This file checks addresses against these results, sends the change, and waits to see it.
 */
#include "member/connected.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "app/kv.h"
#include "base/clock.h"
#include "comms/endpoint.h"
#include "data/ask.h"
#include "notes/probed.h"
#include "raft/config.h"
#include "raft/known.h"
#include "spec/recipe.h"
#include "view/checks.h"

enum { ANSWER_MS = 5000, PROBED_MS = 2000, PAUSE_NS = 100000000 };
enum { REFUSED_MS = 3000 }; /* how long to retry: a leader that is new or in a change refuses */
enum { ADDRESS_BYTES = 80, WHY_BYTES = 256 };
enum { ARG_VERB, ARG_NODE, ARG_ADDRESS, ARG_HTTP }; /* positions in call->argv */

enum { ADD, ADD_LEARNER, MOVE, REMOVE, PROMOTE, DEMOTE, VERBS };
static const struct member_verb {
    const char *name;
    const char *as;   /* the kind of member in the request; nullptr = it does not change */
    const char *kind; /* the kind in the view at the end: a "joining" node becomes a "voter" */
    const char *done; /* printed after the node's name */
    bool takes_address, is_new, gives_vote; /* is_new: the node is not a member yet */
} verbs[VERBS] = {
    [ADD] = {"add", "joining", "voter", "is a voter", .takes_address = true, .is_new = true,
             .gives_vote = true},
    [ADD_LEARNER] = {"add", "learner", "learner", "is a learner", .takes_address = true,
                     .is_new = true},
    [MOVE] = {"move", .done = "has the new address in the log; its Raft port is not checked",
              .takes_address = true},
    [REMOVE] = {"remove", "none", "none", .done = "removed"},
    [PROMOTE] = {"promote", "joining", "voter", "is a voter", .gives_vote = true},
    [DEMOTE] = {"demote", "learner", "learner", .done = "is a learner"},
};

struct leader_answer {
    int64_t index; /* in the log */
    bool is_no_voter;
    char why[WHY_BYTES]; /* the error */
};

/* Sends PUT /ROUTE to the leader through its watcher, as a put that begins with a special mark.
 * Returns an exit code. */
static int send_to_leader(struct call *call, const char *route, const struct raft_json *body,
                          struct leader_answer *told)
{
    char *why = told->why;
    struct client_id id;
    struct raft_client *client = nullptr;
    struct raft_client_answer answer;
    struct raft_kv_result result = {.status = RAFT_KV_BAD, .value = {"", 0}};
    struct raft_json *json = nullptr;
    uint8_t bytes[2048] = {RAFT_RECIPE_REST_MARK};

    char *text = raft_json_text(body);
    const struct raft_kv_command put = {RAFT_KV_PUT, ask_span(route), .value = ask_span(text)};
    struct raft_span command = {bytes, 1 + raft_kv_encode(&put, bytes + 1, sizeof bytes - 1)};
    free(text);

    client_id_make(&id);
    must(ask_open_client(call, &id, &client));
    raft_client_call(client, command, call->view->leader, 0, ANSWER_MS, &answer);

    /* The value of the result is the JSON body of the leader's response. */
    bool is_answered =
        answer.outcome == RAFT_CLIENT_OK && raft_kv_result(answer.result, &result) &&
        raft_json_parse(result.value.data, result.value.bytes, &json, why, WHY_BYTES) == RAFT_OK;

    snprintf(why, WHY_BYTES, "%.255s",
             raft_json_string(json, "error", answer.said[0] != 0 ? answer.said : answer.why));
    told->index = raft_json_integer(json, "index", 0);

    told->is_no_voter = strcmp(raft_json_string(json, "refusal", ""),
                               raft_refusal_name(RAFT_REFUSAL_NO_SUCH_PEER)) == 0;

    raft_json_free(&json);
    raft_client_close(&client);

    if (is_answered) {
        return result.status == RAFT_KV_OK ? EXIT_DONE : EXIT_REFUSED;
    }
    return answer.outcome == RAFT_CLIENT_NO_LEADER ? EXIT_NO_LEADER : EXIT_UNKNOWN;
}

/* Makes the supervisor write an event with the command line. The request "touch" does only that. It
 * needs a valid id, so this sends that of the first node. */
static void log_command(struct call *call)
{
    struct raft_json *request = request_new(call, "member");
    raft_json_add_string(request, "op", "touch");
    raft_json_add_integer(request, "id", call->view->nodes[0].id);
    (void)must_send_to_supervisor(call, request, ANSWER_MS); /* call->answer has the seq. */
}

/* Whether the node's answer to its probe names a problem; cause.text has it. */
static bool has_warning(const struct raft_view_node *node)
{
    return node->cause.kind == RAFT_SHM_CAUSE_TOLD;
}

void connected_transfer(struct call *call, raft_id to)
{
    struct raft_json *body = raft_json_object();
    struct leader_answer told;

    for (uint32_t i = 0; i < call->view->nodes_count; i++) {
        const struct raft_view_node *node = &call->view->nodes[i];
        bool may_lead = raft_view_is_voter(node) && (to == 0 || to == node->id);
        if (may_lead && node->id != call->view->leader && has_warning(node)) {
            say(call, "warning: n%u: %s", node->id, node->cause.text);
        }
    }

    raft_json_add_integer(body, "id", to);
    log_command(call);
    int code = send_to_leader(call, "leader", body, &told);
    raft_json_free(&body);

    if (told.is_no_voter && to != 0) {
        fatal(call, code,
              "n%u cannot become the leader because it is not a voter; promote it with: raftctl "
              "member promote n%u",
              to, to);
    }

    if (code != EXIT_DONE) {
        fatal(call, code, "%s",
              told.is_no_voter
                  ? "no node can take over: there is no other voter, or its data differs; check "
                    "raftctl status, or add a voter with raftctl member add"
                  : told.why);
    }
}

static void pause_and_refresh(struct call *call)
{
    (void)raft_shm_bell_wait(call->shm, raft_shm_bell(call->shm), PAUSE_NS); /* only a pause */
    call_refresh(call);
}

/* Waits until the change with this index is committed, and the watchers match the members.
 * Index 0 means that the leader had nothing to change; then the watchers are not checked. */
static void await_member(struct call *call, raft_id id, const char *kind, int64_t index,
                         uint64_t end_ms)
{
    for (call_refresh(call);; pause_and_refresh(call)) {
        const struct raft_view *view = call->view;
        uint32_t flags = raft_config_flags(&view->config, id);
        const char *present = raft_view_member_name(flags);
        bool is_committed =
            view->config_committed && !view->joint && view->config_index >= (raft_index)index;
        bool has_watcher = raft_view_find(view, id) != nullptr;

        /* An old configuration can be committed too, so the index is compared. A member must have a
         * watcher, and a removed node must have lost its own. */
        if (is_committed && (kind == nullptr || strcmp(present, kind) == 0) &&
            (index == 0 || has_watcher == (flags != 0))) {
            return;
        }

        if (raft_clock_ms() >= end_ms) {
            fatal(call, EXIT_UNKNOWN,
                  "the leader has accepted the change, and it may still be completed: n%u is "
                  "currently \"%s\"; check with: raftctl member ls",
                  id, present);
        }
    }
}

/* Retries until the leader accepts, and returns the index of the entry. A repeat is harmless. */
static int64_t request_change(struct call *call, const struct raft_json *body, uint64_t end_ms)
{
    uint64_t refusal_end_ms = raft_clock_ms() + REFUSED_MS;
    bool may_have_run = false;
    struct leader_answer told;
    for (int code; (code = send_to_leader(call, "members", body, &told)) != EXIT_DONE;) {
        /* After one unknown outcome, a later refusal does not prove that nothing has changed. */
        may_have_run |= code == EXIT_UNKNOWN;

        if (raft_clock_ms() >= (code == EXIT_REFUSED ? refusal_end_ms : end_ms)) {
            fatal(call, may_have_run ? EXIT_UNKNOWN : code, "%s: %s",
                  may_have_run ? "outcome unknown" : "not done", told.why);
        }
        pause_and_refresh(call);
    }
    return told.index;
}

static bool is_node_answering(const struct call *call, raft_id id)
{
    const struct raft_view_node *node = raft_view_find(call->view, id);
    return node != nullptr && !node->is_silent && raft_view_knows(node, RAFT_KNOWN_TERM);
}

static bool is_probed_at(const struct raft_spec_node *node, const struct raft_endpoint *at)
{
    return strcasecmp(node->server.host, at->host) == 0 && node->server.ports[0] == at->port;
}

/* Refuses the address if node `id` answers at another one, or another node answers at this one.
 * With a wrong address Raft would still work, because a node replies to the source of a message.
 * But the nodes would redirect clients to the wrong place. The addresses in the log do not count:
 * while two nodes swap theirs, it has one of them twice. */
static void check_address(struct call *call, raft_id id)
{
    struct raft_spec spec;
    struct raft_endpoint raft = {.port = 0};
    struct raft_endpoint http = {.port = 0};
    must(call_spec(call, &spec));
    if (raft_endpoint_read_name(call->argv[ARG_ADDRESS], &raft) != RAFT_OK ||
        raft_endpoint_read_name(call->argv[call->argc - 1], &http) != RAFT_OK) {
        return; /* The leader explains a malformed address. */
    }

    const struct raft_spec_node *own = raft_spec_find(&spec, id);
    if (call->argc <= ARG_HTTP &&
        own != nullptr) { /* No HTTP port is given: keeps the known one. */
        http.port = own->server.ports[0];
    }

    for (uint32_t i = 0; i < spec.nodes_count; i++) {
        const struct raft_spec_node *node = &spec.nodes[i];
        bool contradicts = node == own ? !is_probed_at(node, &http)
                                       : is_probed_at(node, &http) || is_probed_at(node, &raft);
        if (contradicts && is_node_answering(call, node->id)) {
            fatal(call, EXIT_REFUSED,
                  "n%u responds on %s, HTTP port %u, which conflicts with the address given for "
                  "n%u. Check the id and the address, and connect with the new cluster.json "
                  "(--force skips this check)",
                  node->id, node->server.host, node->server.ports[0], id);
        }
    }
}

/* Writes the address at which the node is probed. Returns false if it is not probed: the supervisor
 * drops a node that is no member, also after the view was read. */
static bool find_probed_address(struct call *call, raft_id id, char text[ADDRESS_BYTES])
{
    struct raft_spec spec;
    struct raft_endpoint http = {.port = 0};
    must(call_spec(call, &spec));
    const struct raft_spec_node *node = raft_spec_find(&spec, id);

    if (node != nullptr) {
        memcpy(http.host, node->server.host, sizeof node->server.host);
        http.port = node->server.ports[0];
    }
    raft_endpoint_text(&http, text, ADDRESS_BYTES);
    return node != nullptr;
}

/* Adds the node's HTTP address to the request, so that the leader need not guess it. */
static void add_http(struct call *call, const struct member_verb *verb, raft_id id,
                     struct raft_json *member)
{
    bool is_forced = options_given(&call->options, "force");
    const struct raft_view_node *leader = raft_view_find(call->view, call->view->leader);
    struct raft_note_probed note;
    bool has_note = leader != nullptr && raft_note_probed_read(call->shm, leader->slot, &note);
    char probed[ADDRESS_BYTES];

    bool is_answering = find_probed_address(call, id, probed) && is_node_answering(call, id);
    const char *leader_has = has_note ? raft_note_probed_http(&note, id, probed) : probed;
    if (!is_forced && is_answering && (verb->takes_address || strcmp(leader_has, probed) != 0)) {
        /* The node answers there. A promotion sends it only if the leader lists another one. */
        raft_json_add_string(member, "http", probed);
    } else if (verb->takes_address && has_note && note.has_one_port) {
        /* A member has one port number for Raft and HTTP. Assumes the same for this node. */
        raft_json_add_bytes(member, "http", call->argv[ARG_ADDRESS],
                            strnlen(call->argv[ARG_ADDRESS], ADDRESS_BYTES));
    } else if (!is_forced && verb == &verbs[MOVE]) {
        /* Only a move is refused. The other verbs go on without an HTTP address. */
        fatal(call, EXIT_REFUSED,
              "n%u is not responding, so its HTTP port is not known. Start it, or add "
              "HOST:HTTP_PORT to this command",
              id);
    }
}

/* Makes one change, with the addresses of the command line. */
static void change_member(struct call *call, const struct member_verb *verb, raft_id id,
                          uint64_t end_ms)
{
    bool is_forced = options_given(&call->options, "force");
    if (verb->takes_address && !is_forced) {
        check_address(call, id);
    }

    struct raft_json *body = raft_json_object();
    struct raft_json *member = raft_json_add_object(raft_json_add_array(body, "members"), nullptr);
    raft_json_add_bool(body, "force", is_forced);
    raft_json_add_integer(member, "id", id);
    if (verb->as != nullptr) {
        raft_json_add_string(member, "as", verb->as);
    }
    for (int i = ARG_ADDRESS; i < call->argc; i++) {
        raft_json_add_bytes(member, i == ARG_ADDRESS ? "endpoint" : "http", call->argv[i],
                            strnlen(call->argv[i], ADDRESS_BYTES));
    }

    if ((verb->takes_address || verb->gives_vote) && raft_json_get(member, "http") == nullptr) {
        add_http(call, verb, id, member);
    }

    await_member(call, id, verb->kind, request_change(call, body, end_ms), end_ms);
    raft_json_free(&body);
}

/* Waits until the node answers over HTTP, before it gets a vote. Until then it is a learner and
 * cannot lead, so no client is redirected to an address that may be wrong. */
static void await_http_answer(struct call *call, raft_id id, uint64_t end_ms)
{
    for (; !is_node_answering(call, id); pause_and_refresh(call)) {
        if (raft_clock_ms() >= end_ms) {
            char probed[ADDRESS_BYTES];
            bool is_probed = find_probed_address(call, id, probed);
            fatal(call, EXIT_REFUSED,
                  "n%u does not respond to HTTP at %s, so it stays a learner. Start it, or correct "
                  "its address with raftctl member move n%u HOST:PORT HOST:HTTP_PORT; then run "
                  "raftctl member promote n%u (--force skips this check)",
                  id, is_probed ? probed : "a known address", id, id);
        }
    }
}

/* After a move, the node has a warning about its former address until the probes have read its
 * members again. Waits at most PROBED_MS for the warning to go. */
static void await_probes(struct call *call, raft_id id)
{
    for (uint64_t end_ms = raft_clock_ms() + PROBED_MS; raft_clock_ms() < end_ms;
         pause_and_refresh(call)) {
        const struct raft_view_node *node = raft_view_find(call->view, id);
        if (node == nullptr || !has_warning(node)) {
            return;
        }
    }
}

/* Returns the verb of the command line, or nullptr. */
static const struct member_verb *find_verb(const struct call *call)
{
    /* Two rows are named "add". With --learner the search begins at the second. */
    size_t first = options_given(&call->options, "learner") ? ADD_LEARNER : ADD;
    for (size_t i = first; i < VERBS; i++) {
        if (strcmp(verbs[i].name, call->argv[ARG_VERB]) == 0) {
            return &verbs[i];
        }
    }
    return nullptr;
}

static bool has_right_arguments(const struct call *call, const struct member_verb *verb)
{
    if (options_given(&call->options, "wipe")) {
        return false;
    }

    if (!verb->takes_address) {
        return call->argc == ARG_NODE + 1;
    }

    if (call->argc <= ARG_ADDRESS) {
        return false;
    }
    return !verb->is_new || raft_text_node(call->argv[ARG_NODE]) != 0;
}

/* Returns the node of the command line. A new one may be joining already, but no more than that. */
static raft_id read_node(struct call *call, const struct member_verb *verb)
{
    raft_id id = raft_text_node(call->argv[ARG_NODE]);
    if (!verb->is_new) {
        must(call_node(call, call->argv[ARG_NODE], &id));
        return id;
    }

    uint32_t flags = raft_config_flags(&call->view->config, id);
    if (flags != 0 && (flags & RAFT_MEMBER_JOINING) == 0) {
        fatal(call, EXIT_REFUSED,
              "n%u is already a member; use member move to change its address, or member promote "
              "to make it a voter",
              id);
    }
    return id;
}

int connected_member(struct call *call, uint64_t timeout_ms)
{
    const struct member_verb *verb = find_verb(call);
    if (verb == nullptr || !has_right_arguments(call, verb)) {
        fatal(call, EXIT_USAGE,
              "for nodes on other hosts, expected one of: add NODE HOST:PORT, move NODE HOST:PORT, "
              "remove NODE, promote NODE, demote NODE (raftctl help hosts)");
    }

    raft_id id = read_node(call, verb);
    uint32_t flags = raft_config_flags(&call->view->config, id);
    uint64_t end_ms = raft_clock_ms() + timeout_ms;
    log_command(call);

    /* A node gets its vote only after it has answered as a learner. */
    bool gets_vote = verb->gives_vote && (flags & (RAFT_MEMBER_VOTER | RAFT_MEMBER_JOINING)) == 0;
    if (gets_vote && !options_given(&call->options, "force")) {
        if (verb->is_new) {
            change_member(call, &verbs[ADD_LEARNER], id, end_ms);
        }
        await_http_answer(call, id, end_ms);
    }

    change_member(call, verb, id, end_ms);

    bool is_silent = false;
    if (verb == &verbs[MOVE]) {
        await_probes(call, id);
        is_silent = !is_node_answering(call, id);
    }

    print_change(call, call->answer, &(struct raft_target){.count = 1, .ids = {id}}, "n%u %s%s", id,
                 verb->done, is_silent ? ", and it has not responded yet" : "");
    return EXIT_DONE;
}
