/* SPDX-License-Identifier: MIT
 *
 * A server's tokens expire, and it may forget them. So a request is sent with the last token, and
 * only a response that matches the rule `when` causes a login. The request is then sent once more.
 *
 * Checking a password is slow by design, so all requests that are turned away wait for one login.
 */
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/text.h"
#include "probe/caller.h"

/* A request that may have to be repeated. It owns the texts that `request` points to. */
struct login_attempt {
    struct raft_probe_caller *caller;
    const struct raft_recipe_step *step;
    struct raft_probe_request request;
    uint64_t logins;            /* caller->logins when it was first sent */
    struct login_attempt *next; /* in caller->awaiting_login */
};

static void free_attempt(struct login_attempt *attempt)
{
    free((void *)attempt->request.method);
    free((void *)attempt->request.url);
    free((void *)attempt->request.body.data);
    free(attempt);
}

static bool is_probe(const struct login_attempt *attempt)
{
    const struct raft_recipe *recipe = attempt->caller->words.recipe;
    for (uint32_t i = 0; i < recipe->probes_count; i++) {
        if (attempt->step == &recipe->probes[i]) {
            return true;
        }
    }
    return false;
}

/* The server has turned the request away, so it has had no effect. `response` is that to the login,
 * or nullptr. */
static void fail(struct login_attempt *attempt, const char *why,
                 const struct raft_probe_answer *response)
{
    struct raft_probe_answer answer = {.failure = why, .text.bytes = {"", 0}};

    /* A server that refuses the login is not silent. A learner of etcd refuses every login. */
    if (response != nullptr && response->failure == nullptr && is_probe(attempt)) {
        answer = (struct raft_probe_answer){
            .text = {.bytes = {why, strlen(why)}, .status = response->text.status}};
    }

    attempt->request.done(attempt->request.context, &answer);
    raft_json_free(&answer.text.json);
    free_attempt(attempt);
}

/* A line break would begin another header. */
static char *read_token(const struct raft_probe_caller *caller, struct raft_probe_answer *answer)
{
    if (!answer->is_success) {
        return nullptr;
    }

    char *token =
        raft_probe_field_read(caller->login_rules.fields[RAFT_RECIPE_VALUE], &answer->text);
    if (token != nullptr && (token[0] == 0 || strpbrk(token, "\r\n") != nullptr)) {
        free(token);
        return nullptr;
    }
    return token;
}

static void repeat(struct login_attempt *attempt)
{
    char why[RAFT_PROBE_TEXT_BYTES];
    if (!raft_probe_send(attempt->caller, attempt->step, attempt->request, why)) {
        fail(attempt, why, nullptr);
        return;
    }
    free_attempt(attempt);
}

/* Repeats the requests that wait for the login, or fails them for this reason. */
static void end_login(struct raft_probe_caller *caller, const char *failure,
                      const struct raft_probe_answer *response)
{
    /* The callback of a request may begin the next login. */
    struct login_attempt *attempt = caller->awaiting_login;
    caller->awaiting_login = nullptr;

    while (attempt != nullptr) {
        struct login_attempt *next = attempt->next;
        if (failure != nullptr) {
            fail(attempt, failure, response);
        } else {
            repeat(attempt);
        }
        attempt = next;
    }
}

static void send_login(struct raft_probe_caller *caller, raft_id node);

/* A learner of etcd refuses every login, but accepts a token from another node. Returns the next
 * node to ask, or 0. */
static raft_id find_other_node(struct raft_probe_caller *caller, struct raft_probe_answer *answer)
{
    const struct raft_probe_field *refused = caller->login_rules.fields[RAFT_RECIPE_REFUSED];
    if (caller->login_turn == 0 && !raft_probe_field_holds(refused, &answer->text)) {
        return 0;
    }

    const struct raft_spec *spec = caller->words.spec;
    while (caller->login_turn < spec->nodes_count) {
        const struct raft_spec_node *node = &spec->nodes[caller->login_turn++];
        if (node != caller->words.node && node->member != RAFT_SPEC_GONE) {
            return node->id;
        }
    }
    return 0;
}

static void take_login(void *context, struct raft_probe_answer *answer)
{
    struct raft_probe_caller *caller = context;

    /* The old token is dropped in any case, because the server may no longer want one. */
    free(caller->token);
    caller->token = read_token(caller, answer);

    raft_id other = caller->token == nullptr ? find_other_node(caller, answer) : 0;
    if (other != 0) {
        send_login(caller, other);
        return;
    }
    caller->logins++;

    /* A successful response is not quoted, because it has the token. */
    char why[RAFT_PROBE_TEXT_BYTES] = "the value rule of the recipe's login finds no token";
    if (!answer->is_success) {
        raft_probe_describe(caller, caller->login_node, "login", answer, false, why);
    }

    end_login(caller, caller->token == nullptr ? why : nullptr, answer);
}

/* The login has its own time limit. With that of a probe, a busy server might never finish one. */
static void send_login(struct raft_probe_caller *caller, raft_id node)
{
    caller->login_node = node;
    char why[RAFT_PROBE_TEXT_BYTES];
    const struct raft_probe_request login = {.node = node,
                                             .is_write = true,
                                             .until = caller->login_rules.until,
                                             .timeout_ms = RAFT_PROBE_CLIENT_MS,
                                             .done = take_login,
                                             .context = caller};
    if (!raft_probe_call(caller, &caller->words.recipe->login, nullptr, login, why)) {
        end_login(caller, why, nullptr);
    }
}

static void await_login(struct login_attempt *attempt)
{
    struct raft_probe_caller *caller = attempt->caller;
    struct login_attempt **last = &caller->awaiting_login;
    while (*last != nullptr) {
        last = &(*last)->next;
    }

    *last = attempt;
    if (caller->awaiting_login == attempt) {
        caller->login_turn = 0;
        send_login(caller, caller->words.node->id);
    }
}

/* A successful response may contain any text of a client. */
static bool asks_for_login(const struct raft_probe_caller *caller, struct raft_probe_answer *answer)
{
    return answer->failure == nullptr && !answer->is_success &&
           raft_probe_field_holds(caller->login_rules.fields[RAFT_RECIPE_WHEN], &answer->text);
}

static void take_first_answer(void *context, struct raft_probe_answer *answer)
{
    struct login_attempt *attempt = context;
    struct raft_probe_caller *caller = attempt->caller;
    if (!asks_for_login(caller, answer)) {
        attempt->request.done(attempt->request.context, answer);
        free_attempt(attempt);
        return;
    }

    /* The request was sent before the last login. */
    if (attempt->logins != caller->logins && caller->token != nullptr) {
        repeat(attempt);
        return;
    }

    await_login(attempt);
}

bool raft_probe_send_with_login(struct raft_probe_caller *caller,
                                const struct raft_recipe_step *step,
                                struct raft_probe_request request, char why[RAFT_PROBE_TEXT_BYTES])
{
    char *body = raft_malloc(request.body.bytes + 1);
    memcpy(body, request.body.bytes > 0 ? request.body.data : "", request.body.bytes);

    struct login_attempt *attempt = raft_malloc(sizeof *attempt);
    *attempt = (struct login_attempt){caller, step, request, .logins = caller->logins};
    attempt->request.method = raft_strdup(request.method);
    attempt->request.url = raft_strdup(request.url);
    attempt->request.body.data = body;

    request.done = take_first_answer;
    request.context = attempt;
    if (!raft_probe_send(caller, step, request, why)) {
        free_attempt(attempt);
        return false;
    }
    return true;
}
