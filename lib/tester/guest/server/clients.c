/* SPDX-License-Identifier: MIT
 *
 * Sends the requests of a story to a server, with the put, get and cas of its recipe. Each is sent
 * once. Its status is RAFT_REPLY_OK if the answer shows a result, RAFT_REPLY_NO_LEADER if it has
 * certainly had no effect, and otherwise RAFT_REPLY_UNKNOWN.
 */
#include <stdlib.h>
#include <string.h>

#include "app/kv.h"
#include "base/assert.h"
#include "guest/server/internal.h"

enum { OPEN_MAX = 256, TEXT_BYTES = 256 };

struct server_request {
    const char *verb;
    const struct raft_recipe_step *step;
    const struct raft_probe_rules *rules;
    raft_node_done done;
    void *context;
};

static void finish_with_text(const struct server_request *request, enum raft_reply_status status,
                             const char *text)
{
    request->done(request->context, status, 0, (struct raft_span){text, strlen(text)});
}

/* A result of the key-value app is a status byte and a value. */
static void finish_with_result(const struct server_request *request, enum raft_kv_status status,
                               struct raft_span value)
{
    uint8_t *result = raft_malloc(value.bytes + 1);
    result[0] = (uint8_t)status;
    memcpy(result + 1, value.data, value.bytes);

    request->done(request->context, RAFT_REPLY_OK, 0, (struct raft_span){result, value.bytes + 1});
    free(result);
}

/* Returns false if the answer has no value. */
static bool finish_get(const struct raft_guest_node *node, const struct server_request *request,
                       struct raft_probe_answer *answer)
{
    size_t bytes = 0;
    char *value = raft_probe_read_value(raft_guest_recipe_of(node), request->rules, answer, &bytes);
    if (value == NULL) {
        return false;
    }

    finish_with_result(request, RAFT_KV_OK, (struct raft_span){value, bytes});
    free(value);
    return true;
}

static void take_answer(struct raft_guest_node *node, void *context,
                        struct raft_probe_answer *answer)
{
    static const struct raft_span no_value = {"", 0};
    struct server_request *request = context;
    const struct raft_recipe *recipe = raft_guest_recipe_of(node);
    enum raft_probe_outcome outcome =
        raft_probe_judge(recipe, request->step, request->rules, answer);
    bool may_have_value = outcome == RAFT_PROBE_UNDECIDED && request->step == &recipe->get;

    raft_guest_host_of(node)->requests--;
    raft_guest_note_progress(node->guest); /* Each request may cause some messages. */

    if (outcome == RAFT_PROBE_DONE) {
        finish_with_result(request, RAFT_KV_OK, no_value);
    } else if (outcome == RAFT_PROBE_MISSING) {
        finish_with_result(request, RAFT_KV_NOT_FOUND, no_value);
    } else if (outcome == RAFT_PROBE_DIFFERS) {
        finish_with_result(request, RAFT_KV_MISMATCH, no_value);
    } else if (!may_have_value || !finish_get(node, request, answer)) {
        char text[TEXT_BYTES];
        raft_guest_describe_answer(node, request->verb, answer, text, sizeof text);
        finish_with_text(request,
                         outcome == RAFT_PROBE_REFUSED ? RAFT_REPLY_NO_LEADER : RAFT_REPLY_UNKNOWN,
                         text);
    }

    free(request);
}

/* Chooses the step for a command. Returns why it is not sent, or NULL. */
static const char *choose_step(const struct raft_guest_node *node, enum raft_kv_op op,
                               struct server_request *request)
{
    const struct raft_guest_server *server = node->guest->server;
    const struct raft_guest_abilities *abilities = &server->abilities;

    switch (op) {
    case RAFT_KV_PUT:
        request->verb = "put";
        request->step = &server->recipe.put;
        request->rules = &server->put;
        break;
    case RAFT_KV_GET:
        request->verb = "get";
        request->step = &server->recipe.get;
        request->rules = &server->get;
        break;
    case RAFT_KV_CAS:
        request->verb = "cas";
        request->step = &server->recipe.cas;
        request->rules = &server->cas;
        break;
    case RAFT_KV_DEL:
        return "a recipe has no step that deletes a key";
    }

    if (abilities->no_requests[0] != '\0') {
        return abilities->no_requests;
    }
    if (op == RAFT_KV_CAS && abilities->no_cas[0] != '\0') {
        return abilities->no_cas;
    }
    if (!raft_guest_can_run(node) || !raft_guest_is_set_up(node->guest->servers)) {
        return "the request was not sent: setup has not succeeded yet";
    }
    if (raft_guest_host_of(node)->requests >= OPEN_MAX) {
        return "the request was not sent: too many earlier requests are still pending";
    }
    return NULL;
}

void raft_guest_submit(struct raft_node *base, const struct raft_session_name *name,
                       struct raft_span command, raft_node_done done, void *context)
{
    struct raft_guest_node *node = (struct raft_guest_node *)base;
    struct server_request wanted = {.done = done, .context = context};
    struct raft_kv_command kv;
    (void)name; /* Servers have no sessions. */

    const char *refusal = "a server gets only put, get and cas";
    if (raft_kv_decode(command, &kv)) {
        refusal = choose_step(node, kv.op, &wanted);
    }
    if (refusal != NULL) {
        finish_with_text(&wanted, RAFT_REPLY_BUSY, refusal);
        return;
    }

    struct server_request *request = raft_malloc(sizeof *request);
    *request = wanted;
    const struct raft_guest_question question = {.step = request->step,
                                                 .rules = request->rules,
                                                 .key = kv.key,
                                                 .value = kv.value,
                                                 .old = kv.expected,
                                                 .timeout_ms = RAFT_PROBE_CLIENT_MS,
                                                 .done = take_answer,
                                                 .context = request};

    char why[TEXT_BYTES];
    if (raft_guest_call(node, &question, why, sizeof why)) {
        raft_guest_host_of(node)->requests++;
    } else {
        finish_with_text(request, RAFT_REPLY_BUSY, why);
        free(request);
    }
}
