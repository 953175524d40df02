/* SPDX-License-Identifier: MIT */
/* Compiles the rules of a recipe, turns its steps into requests, and quotes the responses. */
#include "probe/caller.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/param.h>

#include "base/assert.h"
#include "base/random.h"
#include "base/text.h"
#include "grpc/message.h"
#include "grpc/steps.h"

enum { SECRET_BYTES_MIN = 4 }; /* A shorter value would be found in any text. */

static_assert(RAFT_PROBE_HEADERS == RAFT_RECIPE_HEADERS_MAX + 2, "with token and cluster");

/* The rule `ok` of these steps may have placeholders, so that it can count to {count}. */
static bool compile_sequence(struct raft_probe_sequence *sequence, char *why, size_t why_bytes)
{
    for (uint32_t i = 0; i < sequence->steps->count; i++) {
        struct raft_recipe_step step = sequence->steps->steps[i];
        char *ok = raft_recipe_text(&sequence->caller->words, step.rules[RAFT_RECIPE_OK]);
        raft_text_format(step.rules[RAFT_RECIPE_OK], RAFT_RECIPE_RULE_BYTES, "%s", ok);
        free(ok);

        if (!raft_probe_rules_init(&sequence->rules[i], &step, why, why_bytes)) {
            return false;
        }
    }
    return true;
}

/* `up` has checked the steps, but the .proto file may have changed since. */
static bool load_proto(struct raft_probe_caller *caller, char *why, size_t why_bytes)
{
    const struct raft_recipe_words *words = &caller->words;
    if (caller->proto != nullptr || !raft_grpc_is_used(words->recipe)) {
        return true;
    }

    if (!raft_grpc_load_proto(words->spec, &caller->loaded_proto, why, why_bytes)) {
        return false;
    }
    caller->proto = caller->loaded_proto;

    char reason[400];
    const struct raft_recipe_step *misfit =
        raft_grpc_find_misfit(caller->proto, words->spec, words->recipe, reason, sizeof reason);
    if (misfit != nullptr) {
        raft_text_format(why, why_bytes, "line %u of the recipe: %s", misfit->line, reason);
    }
    return misfit == nullptr;
}

bool raft_probe_caller_init(struct raft_probe_caller *caller, char *why, size_t why_bytes)
{
    const struct raft_recipe *recipe = caller->words.recipe;
    caller->setup = (struct raft_probe_sequence){caller, "setup", .steps = &recipe->setup};
    caller->after_start =
        (struct raft_probe_sequence){caller, "after_start", .steps = &recipe->after_start};

    /* In real time the processes share no counter, so each begins at a random number. */
    if (caller->words.request_number == 0) {
        caller->words.request_number = raft_random_system();
    }

    for (int op = 0; op < RAFT_PROBE_OPS; op++) {
        const struct raft_recipe_step *step = raft_probe_find_step(recipe, op);
        if (!raft_probe_rules_init(&caller->rules[op], step, why, why_bytes)) {
            return false;
        }
    }

    if (!raft_probe_rules_init(&caller->login_rules, &recipe->login, why, why_bytes)) {
        return false;
    }

    for (uint32_t i = 0; i < recipe->kept_count; i++) {
        char reason[400];
        caller->kept[i] = raft_probe_field_make(recipe->kept[i].rule, reason, sizeof reason);
        if (caller->kept[i] == nullptr) {
            raft_text_format(why, why_bytes, "line %u of the recipe: %s",
                             recipe->setup.steps[recipe->kept[i].step].line, reason);
            return false;
        }
    }

    return load_proto(caller, why, why_bytes) && compile_sequence(&caller->setup, why, why_bytes) &&
           compile_sequence(&caller->after_start, why, why_bytes);
}

void raft_probe_caller_finish(struct raft_probe_caller *caller)
{
    for (int op = 0; op < RAFT_PROBE_OPS; op++) {
        raft_probe_rules_finish(&caller->rules[op]);
    }
    for (size_t i = 0; i < RAFT_RECIPE_STEPS_MAX; i++) {
        raft_probe_rules_finish(&caller->setup.rules[i]);
        raft_probe_rules_finish(&caller->after_start.rules[i]);
    }
    for (size_t i = 0; i < RAFT_RECIPE_KEPT_MAX; i++) {
        raft_probe_field_free(&caller->kept[i]);
    }
    for (size_t i = 0; i < RAFT_RECIPE_HEADERS_MAX; i++) {
        free(caller->headers[i]);
        caller->headers[i] = nullptr;
    }

    raft_probe_rules_finish(&caller->login_rules);
    free(caller->token);
    caller->token = nullptr;

    raft_proto_free(&caller->loaded_proto);
    caller->proto = nullptr;
}

/* -- requests ---------------------------------------------------------------------------------- */

static bool open_grpc(const struct raft_probe_caller *caller, const struct raft_recipe_step *step,
                      struct raft_probe_request *request, struct raft_span authority, char *why)
{
    const struct raft_proto_method *method =
        raft_grpc_find_method(caller->proto, step, why, RAFT_PROBE_TEXT_BYTES);
    struct raft_buffer message = {0};

    if (method != nullptr && raft_grpc_encode(method->messages[0].type, request->body, &message,
                                              why, RAFT_PROBE_TEXT_BYTES)) {
        request->rpc.grpc =
            raft_grpc_open(&(struct raft_grpc_request){.method = method,
                                                       .authority = authority,
                                                       .headers = request->headers,
                                                       .headers_count = RAFT_PROBE_HEADERS,
                                                       .message = {message.data, message.bytes}});
    }

    free(message.data);
    return request->rpc.grpc != nullptr;
}

/* Replaces the JSON body of a grpc or netrpc step with a call. False: see `why`. */
static bool open_rpc(const struct raft_probe_caller *caller, const struct raft_recipe_step *step,
                     struct raft_probe_request *request, char *why)
{
    const char *host = request->url + strlen("http://");
    const struct raft_span authority = {host, strlen(host)};

    bool is_open;
    if (step->source == RAFT_RECIPE_GRPC) {
        is_open = open_grpc(caller, step, request, authority, why);
    } else {
        const struct raft_netrpc_request call = {strchr(step->target, '/'), authority,
                                                 request->body};
        request->rpc.netrpc = raft_netrpc_open(&call, why, RAFT_PROBE_TEXT_BYTES);
        is_open = request->rpc.netrpc != nullptr;
    }

    request->body = (struct raft_span){0};
    return is_open;
}

/* Returns nullptr if the header needs a value that is not known yet. */
static char *make_header(const struct raft_probe_caller *caller,
                         const struct raft_recipe_step *step, const char *written)
{
    const char *login = strstr(written, RAFT_RECIPE_LOGIN);
    if (login == nullptr) {
        /* A header without a value of `setup` is sent as it is written. */
        return strstr(written, "{setup.") != nullptr ? raft_recipe_header(&caller->words, written)
                                                     : raft_strdup(written);
    }

    /* A server may refuse even a login that comes with an outdated token. */
    if (caller->token == nullptr || step == &caller->words.recipe->login) {
        return nullptr;
    }

    size_t bytes = strlen(written) + strlen(caller->token);
    char *header = raft_malloc(bytes);
    raft_text_format(header, bytes, "%.*s%s%s", (int)(login - written), written, caller->token,
                     login + strlen(RAFT_RECIPE_LOGIN));
    return header;
}

bool raft_probe_send(struct raft_probe_caller *caller, const struct raft_recipe_step *step,
                     struct raft_probe_request request, char why[RAFT_PROBE_TEXT_BYTES])
{
    const struct raft_spec *spec = caller->words.spec;
    const struct raft_recipe *recipe = caller->words.recipe;
    char token[sizeof spec->http_token + 32];
    char cluster[sizeof recipe->identity + 32];
    size_t count = 0;

    for (size_t i = 0; i < RAFT_RECIPE_HEADERS_MAX; i++) {
        const char *written = recipe->headers[i];
        if (written[0] != 0) {
            free(caller->headers[i]);
            caller->headers[i] = make_header(caller, step, written);
            request.headers[count++] = caller->headers[i];
        }
    }

    if (raft_spec_is_connected(spec) && spec->http_token[0] != 0) {
        raft_text_format(token, sizeof token, "Authorization: Bearer %s", spec->http_token);
        request.headers[count++] = token;
    }
    if (recipe->identity[0] != 0) {
        raft_text_format(cluster, sizeof cluster, "X-Raft-Cluster: %s", recipe->identity);
        request.headers[count] = cluster;
    }

    if (raft_recipe_is_rpc(step) && !open_rpc(caller, step, &request, why)) {
        return false;
    }

    const char *refusal = caller->host->send(caller, &request);
    if (refusal != nullptr) {
        raft_probe_rpc_close(&request.rpc);
        raft_text_format(why, RAFT_PROBE_TEXT_BYTES, "line %u of the recipe %s", step->line,
                         refusal);
    }
    return refusal == nullptr;
}

static bool send_step(struct raft_probe_caller *caller, const struct raft_recipe_words *words,
                      const struct raft_recipe_step *step, const struct raft_recipe_request *filled,
                      struct raft_probe_request request, char *why)
{
    char *argv[RAFT_WORDS_MAX + 1] = {nullptr};
    char address[300];

    /* A request of a client has a key, and a step of `setup` is a write. */
    bool is_probe = words->key.bytes == 0 && !request.is_write;
    uint32_t limit_ms = is_probe ? RAFT_PROBE_STATE_MS : RAFT_PROBE_CLIENT_MS;

    if (step->source == RAFT_RECIPE_HTTP) {
        request.method = filled->method;
        request.url = filled->target;
    } else if (raft_recipe_runs_program(step)) {
        memcpy(argv, filled->command.words, filled->command.count * sizeof *argv);
        request.argv = argv;
        request.is_session = step->source == RAFT_RECIPE_SESSION;
        limit_ms = request.is_session ? RAFT_PROBE_CLIENT_MS : RAFT_PROBE_COMMAND_MS;
    } else {
        char *host = raft_recipe_text(words, "{host}");
        raft_text_format(address, sizeof address, "http://%s:%s", host, filled->target);
        free(host);
        request.url = address;
    }

    if (step == &words->recipe->list) {
        limit_ms = RAFT_RECIPE_LIST_MS;
    } else if (step == &words->recipe->hash) {
        limit_ms = RAFT_RECIPE_HASH_MS;
    }

    request.node = words->node->id;
    request.body = (struct raft_span){filled->data, filled->data_bytes};
    request.is_json = filled->is_json;
    request.timeout_ms = request.timeout_ms != 0 ? MIN(request.timeout_ms, limit_ms) : limit_ms;

    const struct raft_recipe_step *login = &words->recipe->login;
    if (login->source != RAFT_RECIPE_NONE && step != login && step->source == RAFT_RECIPE_HTTP) {
        return raft_probe_send_with_login(caller, step, request, why);
    }
    return raft_probe_send(caller, step, request, why);
}

bool raft_probe_call(struct raft_probe_caller *caller, const struct raft_recipe_step *step,
                     const struct raft_kv_command *kv, struct raft_probe_request request,
                     char why[RAFT_PROBE_TEXT_BYTES])
{
    struct raft_recipe_words words = caller->words;
    if (request.node != 0) {
        words.node = raft_spec_find(words.spec, request.node);
    }
    if (kv != nullptr) {
        words.key = kv->key;
        words.value = kv->value;
        words.old = kv->expected;
    }

    struct raft_recipe_request filled;
    bool is_sent =
        raft_recipe_request(&words, step, &filled, why, RAFT_PROBE_TEXT_BYTES) == RAFT_OK &&
        send_step(caller, &words, step, &filled, request, why);

    raft_recipe_request_finish(&filled);
    return is_sent;
}

/* -- quotes ------------------------------------------------------------------------------------ */

/* A header may also be a switch, whose value appears in most JSON responses. */
static bool may_be_secret(const char *value)
{
    return strlen(value) >= SECRET_BYTES_MIN && strcasecmp(value, "true") != 0 &&
           strcasecmp(value, "false") != 0;
}

/* Returns the length of the longest secret that begins here, or 0. That of a header is its last
 * word, because a scheme such as Basic may come first. */
static size_t measure_secret(const struct raft_probe_caller *caller, const char *at, size_t left)
{
    size_t longest = 0;
    for (size_t i = 0; i <= RAFT_RECIPE_HEADERS_MAX; i++) {
        const char *secret = caller->words.spec->http_token;
        if (i < RAFT_RECIPE_HEADERS_MAX && caller->headers[i] != nullptr) {
            const char *blank = strrchr(caller->headers[i], ' ');
            secret = blank != nullptr ? blank + 1 : "";
        }

        size_t bytes = strlen(secret);
        if (may_be_secret(secret) && bytes > longest && bytes <= left &&
            memcmp(at, secret, bytes) == 0) {
            longest = bytes;
        }
    }

    return longest;
}

struct raft_span raft_probe_quote(const struct raft_probe_caller *caller, struct raft_span answer,
                                  char *text, size_t bytes)
{
    const char *data = answer.data;
    size_t used = 0;
    for (size_t i = 0; i < answer.bytes && used + 1 < bytes;) {
        size_t secret = measure_secret(caller, data + i, answer.bytes - i);

        for (int star = 0; secret > 0 && star < 3 && used + 1 < bytes; star++) {
            text[used++] = '*';
        }
        if (secret == 0) {
            text[used++] = data[i++];
        }
        i += secret;
    }

    text[used] = 0;
    return (struct raft_span){text, used};
}

void raft_probe_describe(const struct raft_probe_caller *caller, raft_id node, const char *verb,
                         const struct raft_probe_answer *answer, bool is_raw,
                         char text[RAFT_PROBE_TEXT_BYTES])
{
    const char *failure = answer->text.has_hit_limit ? RAFT_PROBE_LIMIT : answer->failure;
    if (failure != nullptr) {
        raft_text_format(text, RAFT_PROBE_TEXT_BYTES, "%s at n%u: %s", verb, node, failure);
        return;
    }

    char said[120];
    char quoted[2 * sizeof said];
    struct raft_span quote = raft_probe_quote(caller, answer->text.bytes, quoted, sizeof quoted);
    if (is_raw || caller->host->wants_raw_quotes) {
        raft_text_format(said, sizeof said, "%s", quoted);
    } else {
        raft_text_escape(quote, said, sizeof said);
    }

    char status[32] = "";
    if (answer->text.status != 0) {
        raft_text_format(status, sizeof status, "HTTP %ld ", answer->text.status);
    }
    raft_text_format(text, RAFT_PROBE_TEXT_BYTES, "n%u answered %s with %s'%s'", node, verb, status,
                     said);
}
