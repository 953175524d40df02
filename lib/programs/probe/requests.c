/* SPDX-License-Identifier: MIT */
/* Sends the commands of clients as steps of the recipe, and applies their rules to the response. */
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/text.h"
#include "probe/caller.h"
#include "serializer/base64.h"
#include "spec/recipe_order.h"
#include "spec/recipe_rules.h"

enum {
    OPEN_MAX = 256,        /* requests that wait for an answer */
    OPEN_COMMANDS_MAX = 8, /* the same if each one runs a program */
    REST_BYTES = 4096      /* A longer answer to a REST step is dropped. */
};

#define ERROR_MATCHES "the recipe's error rule matches: "

struct step_request {
    struct raft_probe_caller *caller;
    int op; /* 0 = the command is invalid */
    raft_node_done done;
    void *context;
    struct raft_probe_rules filled; /* those rules that have a placeholder such as {key} */
};

static const char *const verbs[RAFT_PROBE_OPS] = {"such",
                                                  "put",
                                                  "get",
                                                  "del",
                                                  "cas",
                                                  "PUT",
                                                  "snapshot",
                                                  "transfer",
                                                  "list",
                                                  "hash",
                                                  "position",
#define X(name, text, purpose) text,
                                                  RAFT_RECIPE_MEMBER_STEPS(X)
#undef X
};
static const struct raft_span no_value = {"", 0};

const struct raft_recipe_step *raft_probe_find_step(const struct raft_recipe *recipe, int op)
{
    static const struct raft_recipe_step none;
    static const struct raft_recipe_step rest = {RAFT_RECIPE_HTTP, .target = "PUT {port}/{key}",
                                                 .body = "{value}",
                                                 .rules = {[RAFT_RECIPE_REFUSED] = "307"}};
    const struct raft_recipe_step *const steps[RAFT_PROBE_OPS] = {
        &none,         &recipe->put,  &recipe->get,      &none,
        &recipe->cas,  &rest,         &recipe->snapshot, &recipe->transfer,
        &recipe->list, &recipe->hash, &recipe->position};
    return op >= RAFT_PROBE_MEMBER ? &recipe->members[op - RAFT_PROBE_MEMBER] : steps[op];
}

/* A result of the key-value app is a status byte and a value. */
static void finish_with_result(const struct step_request *request, enum raft_kv_status status,
                               struct raft_span value)
{
    uint8_t *result = raft_malloc(value.bytes + 1);
    result[0] = (uint8_t)status;
    memcpy(result + 1, value.data, value.bytes);

    request->done(request->context, RAFT_REPLY_OK, 0, (struct raft_span){result, value.bytes + 1});
    free(result);
}

/* Ends a request without a result. The client gets a description of the answer. */
static void finish_with_answer(const struct step_request *request, enum raft_reply_status status,
                               const struct raft_probe_answer *answer)
{
    const struct raft_probe_caller *caller = request->caller;
    char text[RAFT_PROBE_TEXT_BYTES];
    raft_probe_describe(caller, caller->words.node->id, verbs[request->op], answer, false, text);
    request->done(request->context, status, 0, (struct raft_span){text, strlen(text)});
}

/* Ends a request that the rule `refused` has matched. A wrong rule makes the client repeat a
 * request that has succeeded, so the text names the rule. */
static void finish_refused(const struct step_request *request,
                           const struct raft_probe_answer *answer)
{
    const struct raft_probe_caller *caller = request->caller;
    char text[RAFT_PROBE_TEXT_BYTES];
    raft_probe_describe(caller, caller->words.node->id, verbs[request->op], answer, false, text);
    if (request->op != RAFT_PROBE_REST) {
        raft_text_append(text, sizeof text, " (the recipe's refused rule matches)");
    }

    request->done(request->context, RAFT_REPLY_NO_LEADER, 0,
                  (struct raft_span){text, strlen(text)});
}

/* Ends a request that would fail again. The answer is quoted after `why`, unless it is nullptr. */
static void reject(const struct step_request *request, const char *why,
                   const struct raft_probe_answer *answer)
{
    const struct raft_probe_caller *caller = request->caller;
    char said[RAFT_PROBE_TEXT_BYTES] = "";
    if (answer != nullptr) {
        raft_probe_describe(caller, caller->words.node->id, verbs[request->op], answer, true, said);
    }

    char text[2 * RAFT_PROBE_TEXT_BYTES];
    raft_text_format(text, sizeof text, "%s%s", why, said);
    finish_with_result(request, RAFT_KV_BAD, (struct raft_span){text, strlen(text)});
}

/* -- responses --------------------------------------------------------------------------------- */

static const struct raft_probe_field *find_rule(const struct step_request *request,
                                                enum raft_recipe_rule rule)
{
    const struct raft_probe_field *filled = request->filled.fields[rule];
    return filled != nullptr ? filled : request->caller->rules[request->op].fields[rule];
}

/* After a rule was given up no later one counts, because that rule may have overruled it. */
static bool matches(const struct step_request *request, enum raft_recipe_rule rule,
                    struct raft_probe_answer *answer)
{
    return answer->failure == nullptr && !answer->text.has_hit_limit &&
           raft_probe_field_holds(find_rule(request, rule), &answer->text);
}

/* Ends a request with the message that its rule `error` has found. */
static void reject_with_message(const struct step_request *request,
                                struct raft_probe_answer *answer)
{
    const struct raft_probe_caller *caller = request->caller;
    char *found = raft_probe_field_read(find_rule(request, RAFT_RECIPE_ERROR), &answer->text);

    /* A rule such as an HTTP status matches without finding a text. */
    if (found == nullptr || found[0] == 0) {
        reject(request, ERROR_MATCHES, answer);
    } else {
        char text[2 * RAFT_PROBE_TEXT_BYTES] = ERROR_MATCHES;
        size_t used = strlen(text);
        (void)raft_probe_quote(caller, (struct raft_span){found, strlen(found)}, text + used,
                               sizeof text - used);
        reject(request, text, nullptr);
    }
    free(found);

    /* This ends a session's client. The next one can load a driver that is installed meanwhile. */
    answer->text.has_matched = false;
}

/* These statuses say that the server has not processed the request (RFC 9110, 15.5). */
static bool is_rejection(const struct raft_probe_answer *answer)
{
    if (answer->failure == nullptr && answer->text.grpc_status != nullptr) {
        return answer->text.grpc_status->is_rejection;
    }

    long status = answer->failure == nullptr ? answer->text.status : 0;
    return (status >= 400 && status <= 405) || (status >= 413 && status <= 415);
}

static void take_write_answer(const struct step_request *request, struct raft_probe_answer *answer)
{
    if (request->op == RAFT_KV_CAS && matches(request, RAFT_RECIPE_DIFFERS, answer)) {
        finish_with_result(request, RAFT_KV_MISMATCH, no_value);
    } else if (answer->is_success && matches(request, RAFT_RECIPE_OK, answer)) {
        finish_with_result(request, RAFT_KV_OK, no_value);
    } else if (matches(request, RAFT_RECIPE_ERROR, answer)) {
        reject_with_message(request, answer);
    } else if (is_rejection(answer)) {
        reject(request, "", answer);
    } else {
        /* The write may have run, so the client must not repeat it. */
        finish_with_answer(request, RAFT_REPLY_UNKNOWN, answer);
    }
}

static bool is_action(int op)
{
    return op == RAFT_PROBE_SNAPSHOT || op == RAFT_PROBE_TRANSFER;
}

/* No history depends on a snapshot or a transfer, so any other response counts as a failure. */
static void take_action_answer(const struct step_request *request, struct raft_probe_answer *answer)
{
    if (answer->is_success && matches(request, RAFT_RECIPE_OK, answer)) {
        finish_with_result(request, RAFT_KV_OK, no_value);
    } else if (matches(request, RAFT_RECIPE_ERROR, answer)) {
        reject_with_message(request, answer);
    } else if (answer->failure == nullptr) {
        reject(request, "", answer);
    } else {
        finish_with_answer(request, RAFT_REPLY_UNKNOWN, answer);
    }
}

/* Returns the allocated value in the answer to a get. nullptr: it has none. */
static char *read_value(const struct step_request *request, struct raft_probe_answer *answer,
                        size_t *bytes)
{
    if (!answer->is_success || answer->text.has_hit_limit) {
        return nullptr;
    }

    char *text = raft_probe_field_copy(find_rule(request, RAFT_RECIPE_VALUE), &answer->text, bytes);
    if (text == nullptr || !request->caller->words.recipe->get.is_base64) {
        return text;
    }

    char *decoded = raft_malloc(*bytes + 1);
    if (!raft_base64_get((struct raft_span){text, *bytes}, decoded, bytes)) {
        free(decoded);
        decoded = nullptr;
    }

    free(text);
    return decoded;
}

/* For an answer to a get without a value: returns why a retry cannot help, or nullptr if it may. A
 * node that does not lead may give any answer, so a retry may help there. */
static const char *find_lasting_failure(const struct raft_probe_caller *caller,
                                        const struct raft_probe_text *text)
{
    const struct raft_grpc_status *grpc = text->grpc_status;
    long status = text->status;
    bool leads = caller->leads(caller);
    if (status / 100 == 2 || (grpc != nullptr && grpc->is_ok)) {
        return leads ? "the recipe's value rule does not match: " : nullptr;
    }

    if (!leads && caller->words.recipe->probes_count > 0) {
        return nullptr;
    }

    if (status == 301 || status == 308) {
        return "raftctl does not follow redirects: ";
    }

    /* The statuses 401, 403, 404 and 405 say that the request itself is denied or wrong. */
    bool is_wrong = status == 401 || (status >= 403 && status <= 405);

    /* Followers use many statuses of gRPC to turn a client away, so only the leader's counts. */
    if (grpc != nullptr && leads) {
        is_wrong = grpc->is_rejection || grpc == raft_grpc_status_named("NOT_FOUND");
    }
    return is_wrong ? "none of the recipe's get rules matches: " : nullptr;
}

static void take_get_answer(const struct step_request *request, struct raft_probe_answer *answer)
{
    size_t bytes = 0;
    char *value = read_value(request, answer, &bytes);
    const char *why =
        value == nullptr ? find_lasting_failure(request->caller, &answer->text) : nullptr;

    if (value != nullptr && bytes > RAFT_KV_VALUE_BYTES_MAX) {
        reject(request, "the value exceeds 1 MiB, the limit of raftctl get", nullptr);
    } else if (value != nullptr) {
        finish_with_result(request, RAFT_KV_OK, (struct raft_span){value, bytes});
    } else if (matches(request, RAFT_RECIPE_ERROR, answer)) {
        reject_with_message(request, answer);
    } else if (answer->is_too_large || answer->text.has_hit_limit) {
        reject(request, "", answer);
    } else if (why != nullptr) {
        reject(request, why, answer);
    } else {
        /* A read has no effect, so the client may try again. */
        finish_with_answer(request, RAFT_REPLY_NO_LEADER, answer);
    }

    free(value);
}

static void take_lookup_answer(const struct step_request *request, struct raft_probe_answer *answer)
{
    if (matches(request, RAFT_RECIPE_ERROR, answer)) {
        reject_with_message(request, answer);
        return;
    }

    if (!answer->is_success || answer->text.has_hit_limit) {
        finish_with_answer(request, RAFT_REPLY_NO_LEADER, answer);
        return;
    }

    char *value = raft_probe_field_read(find_rule(request, RAFT_RECIPE_VALUE), &answer->text);
    if (value != nullptr) {
        finish_with_result(request, RAFT_KV_OK, (struct raft_span){value, strlen(value)});
    } else {
        finish_with_result(request, RAFT_KV_NOT_FOUND, no_value);
    }
    free(value);
}

static void take_list_answer(const struct step_request *request, struct raft_probe_answer *answer)
{
    struct raft_buffer values = {0};
    const struct raft_probe_field *rule = find_rule(request, RAFT_RECIPE_VALUE);

    /* A queue may still hold back the values that it has delivered to this request. */
    if (answer->failure != nullptr && !answer->is_too_large) {
        finish_with_answer(request, RAFT_REPLY_UNKNOWN, answer);
    } else if (!answer->is_success || !matches(request, RAFT_RECIPE_OK, answer)) {
        reject(request, "", answer);
    } else if (!raft_probe_field_collect(rule, &answer->text, &values)) {
        reject(request, "the recipe's value rule finds no list: ", answer);
    } else if (values.bytes > RAFT_KV_VALUE_BYTES_MAX) {
        reject(request, "the values of the list exceed 1 MiB", nullptr);
    } else {
        finish_with_result(request, RAFT_KV_OK,
                           values.bytes > 0 ? (struct raft_span){values.data, values.bytes}
                                            : no_value);
    }

    free(values.data);
}

/* False: the rule finds nothing, or more than fits. */
static bool copy_match(const struct step_request *request, enum raft_recipe_rule rule,
                       struct raft_probe_answer *answer, char *text, size_t bytes)
{
    char *found = raft_probe_field_read(find_rule(request, rule), &answer->text);
    bool fits = found != nullptr && strlen(found) < bytes;
    if (fits) {
        memcpy(text, found, strlen(found) + 1);
    }

    free(found);
    return fits;
}

static void take_replica_answer(const struct step_request *request,
                                struct raft_probe_answer *answer)
{
    /* A server that has not responded may do so later. */
    if (answer->failure != nullptr && !answer->is_too_large) {
        finish_with_answer(request, RAFT_REPLY_NO_LEADER, answer);
        return;
    }

    if (!answer->is_success) {
        reject(request, "", answer);
        return;
    }

    struct raft_recipe_replica replica = {};
    char digits[24];
    if (!copy_match(request, RAFT_RECIPE_REVISION, answer, digits, sizeof digits) ||
        !raft_text_number(digits, &replica.revision)) {
        reject(request, "the recipe's revision rule finds no number: ", answer);
        return;
    }

    /* Without its basis, a hash would be compared with hashes of another kind. */
    if (find_rule(request, RAFT_RECIPE_BASIS) != nullptr &&
        !copy_match(request, RAFT_RECIPE_BASIS, answer, replica.basis, sizeof replica.basis)) {
        reject(request, "the recipe's basis rule finds no value of up to 63 bytes: ", answer);
        return;
    }

    (void)copy_match(request, RAFT_RECIPE_VALUE, answer, replica.value, sizeof replica.value);
    if (replica.value[0] == 0 && request->op == RAFT_PROBE_HASH) {
        reject(request, "the recipe's value rule finds no hash of up to 255 bytes: ", answer);
        return;
    }

    finish_with_result(request, RAFT_KV_OK, (struct raft_span){&replica, sizeof replica});
}

/* Returns whether a write matches both `ok` and a path for `refused`. That path may lead to a field
 * that the server always sets, so a retry could repeat a write that has succeeded. */
static bool is_ambiguous(const struct step_request *request, struct raft_probe_answer *answer)
{
    const struct raft_probe_caller *caller = request->caller;
    const struct raft_recipe_step *step = raft_probe_find_step(caller->words.recipe, request->op);
    bool is_write = request->op == RAFT_KV_PUT || request->op == RAFT_KV_CAS;
    if (!is_write || !raft_recipe_is_rpc(step) ||
        !raft_recipe_is_path(step->rules[RAFT_RECIPE_REFUSED])) {
        return false;
    }

    if (!answer->is_success || !matches(request, RAFT_RECIPE_REFUSED, answer) ||
        !matches(request, RAFT_RECIPE_OK, answer)) {
        return false;
    }

    /* The status OK says nothing about the message, so it does not contradict a flag in it. */
    char *value = raft_probe_field_read(caller->rules[request->op].fields[RAFT_RECIPE_REFUSED],
                                        &answer->text);
    bool is_flag = strcmp(value, "true") == 0;
    free(value);
    return !is_flag || step->source != RAFT_RECIPE_GRPC ||
           raft_grpc_status_named(step->rules[RAFT_RECIPE_OK]) == nullptr;
}

static void finish_ambiguous(const struct step_request *request,
                             const struct raft_probe_answer *answer)
{
    struct raft_probe_caller *caller = request->caller;
    char text[2 * RAFT_PROBE_TEXT_BYTES];
    raft_text_format(text, sizeof text,
                     "both refused and ok match a %s, so its outcome is unknown; fix line %u of "
                     "the recipe",
                     verbs[request->op],
                     raft_probe_find_step(caller->words.recipe, request->op)->line);

    if (!caller->has_warned_of_rules) {
        caller->has_warned_of_rules = true;
        (caller->host->warn_of_recipe != nullptr ? caller->host->warn_of_recipe
                                                 : caller->warn)(caller, text);
    }

    char said[RAFT_PROBE_TEXT_BYTES];
    raft_probe_describe(caller, caller->words.node->id, verbs[request->op], answer, false, said);
    raft_text_append(text, sizeof text, ": %s", said);
    request->done(request->context, RAFT_REPLY_UNKNOWN, 0, (struct raft_span){text, strlen(text)});
}

static void free_request(struct step_request *request)
{
    raft_probe_rules_finish(&request->filled);
    free(request);
}

static void take_answer(void *context, struct raft_probe_answer *answer)
{
    struct step_request *request = context;
    bool is_rest = request->op == RAFT_PROBE_REST;
    bool lacks_leader = is_rest && answer->text.status == 503;
    request->caller->open_count--;

    if (is_ambiguous(request, answer)) {
        finish_ambiguous(request, answer);
    } else if (!answer->is_sent || lacks_leader) {
        finish_with_answer(request, RAFT_REPLY_NO_LEADER, answer);
    } else if (matches(request, RAFT_RECIPE_REFUSED, answer)) {
        finish_refused(request, answer);
    } else if (is_rest && answer->failure == nullptr) {
        finish_with_result(request, answer->is_success ? RAFT_KV_OK : RAFT_KV_BAD,
                           answer->text.bytes.bytes < REST_BYTES ? answer->text.bytes : no_value);
    } else if (is_action(request->op)) {
        take_action_answer(request, answer);
    } else if (request->op == RAFT_PROBE_LIST) {
        take_list_answer(request, answer);
    } else if (request->op == RAFT_PROBE_HASH || request->op == RAFT_PROBE_POSITION) {
        take_replica_answer(request, answer);
    } else if (request->op == RAFT_PROBE_MEMBER + RAFT_RECIPE_LOOKUP) {
        take_lookup_answer(request, answer);
    } else if (matches(request, RAFT_RECIPE_MISSING, answer)) {
        finish_with_result(request, RAFT_KV_NOT_FOUND, no_value);
    } else if (request->op == RAFT_KV_GET) {
        take_get_answer(request, answer);
    } else {
        take_write_answer(request, answer);
    }

    free_request(request);
}

/* -- commands ---------------------------------------------------------------------------------- */

/* Returns the number of the command's step; 0 = the command is invalid. */
static int decode(const struct raft_recipe *recipe, struct raft_span command,
                  struct raft_kv_command *kv)
{
    const uint8_t *bytes = command.data;
    if (recipe->has_rest && command.bytes > 0 && bytes[0] == RAFT_RECIPE_REST_MARK) {
        const struct raft_span rest = {bytes + 1, command.bytes - 1};
        return raft_kv_decode(rest, kv) ? RAFT_PROBE_REST : 0;
    }

    struct raft_recipe_order order;
    if (raft_recipe_order_decode(command, &order)) {
        switch (order.step) {
        case RAFT_RECIPE_ORDER_SNAPSHOT:
            return RAFT_PROBE_SNAPSHOT;
        case RAFT_RECIPE_ORDER_TRANSFER:
            return RAFT_PROBE_TRANSFER;
        case RAFT_RECIPE_ORDER_LIST:
            return RAFT_PROBE_LIST;
        case RAFT_RECIPE_ORDER_HASH:
            return RAFT_PROBE_HASH;
        case RAFT_RECIPE_ORDER_POSITION:
            return RAFT_PROBE_POSITION;
        case RAFT_RECIPE_ORDER_MEMBER:
            return RAFT_PROBE_MEMBER + (int)order.member_step;
        }
    }

    return raft_kv_decode(command, kv) ? (int)kv->op : 0;
}

bool raft_probe_admit(struct raft_probe_caller *caller, struct raft_span command,
                      raft_node_done done, void *context)
{
    struct raft_kv_command kv;
    int op = decode(caller->words.recipe, command, &kv);
    const struct raft_recipe_step *step = raft_probe_find_step(caller->words.recipe, op);
    char why[RAFT_PROBE_TEXT_BYTES];

    if (step->source == RAFT_RECIPE_NONE) {
        raft_text_format(why, sizeof why, "the recipe has no %s step; see raftctl help recipes",
                         verbs[op]);
        reject(&(struct step_request){caller, op, done, .context = context}, why, nullptr);
        return false;
    }

    /* A comparison sends one request at a time, and must succeed beside those of busy clients. */
    bool is_comparison = op == RAFT_PROBE_HASH || op == RAFT_PROBE_POSITION;
    uint32_t open_max =
        raft_recipe_runs_program(step) && !is_comparison ? OPEN_COMMANDS_MAX : OPEN_MAX;
    if (*caller->is_set_up && caller->open_count < open_max) {
        return true;
    }

    raft_text_format(why, sizeof why, "the request was not sent to n%u: ", caller->words.node->id);
    if (*caller->is_set_up) {
        raft_text_append(why, sizeof why, "%u earlier requests are still pending",
                         caller->open_count);
    } else {
        raft_text_append(why, sizeof why, "setup has not succeeded yet");
    }
    done(context, RAFT_REPLY_BUSY, 0, (struct raft_span){why, strlen(why)});
    return false;
}

/* Compiles a rule for one request if it has a placeholder. False: the result is too large. */
static bool fill_rule(const struct raft_recipe_words *words, const char *rule,
                      struct raft_probe_field **field)
{
    bool is_path;
    char *filled = raft_recipe_fill_rule(words, rule, &is_path);
    if (filled == nullptr) {
        return true;
    }

    char why[RAFT_PROBE_TEXT_BYTES];
    *field = is_path ? raft_probe_field_make_path(filled)
                     : raft_probe_field_make(filled, why, sizeof why);
    free(filled);
    return *field != nullptr;
}

static bool fill_rules(struct step_request *request, const struct raft_recipe_step *step,
                       const struct raft_kv_command *kv, char why[RAFT_PROBE_TEXT_BYTES])
{
    const struct raft_recipe_words words = {
        .key = kv->key, .value = kv->value, .old = kv->expected};
    bool is_filled = fill_rule(&words, step->until, &request->filled.until);
    for (int rule = 0; is_filled && rule < RAFT_RECIPE_RULES; rule++) {
        is_filled = fill_rule(&words, step->rules[rule], &request->filled.fields[rule]);
    }

    if (!is_filled) {
        raft_text_format(why, RAFT_PROBE_TEXT_BYTES,
                         "the key or value is too long for a rule in line %u of the recipe",
                         step->line);
    }
    return is_filled;
}

/* Compiles the rules that have a word such as {member.port}. */
static bool fill_member_rules(struct step_request *request, const struct raft_recipe_step *step,
                              char why[RAFT_PROBE_TEXT_BYTES])
{
    const struct raft_recipe_words *words = &request->caller->words;
    if (words->to == nullptr) {
        raft_text_format(why, RAFT_PROBE_TEXT_BYTES, "the node has left the cluster");
        return false;
    }

    for (int rule = 0; rule < RAFT_RECIPE_RULES; rule++) {
        if (strstr(step->rules[rule], "{member.") == nullptr) {
            continue;
        }

        char *filled = raft_recipe_step_text(words, step, step->rules[rule]);
        request->filled.fields[rule] = raft_probe_field_make(filled, why, RAFT_PROBE_TEXT_BYTES);
        free(filled);
        if (request->filled.fields[rule] == nullptr) {
            return false;
        }
    }
    return true;
}

/* Sets the values of words such as {to.id} and {revision}. The words borrow from the order. */
static void set_subject(struct raft_probe_caller *caller, const struct raft_recipe_order *order)
{
    struct raft_recipe_words *words = &caller->words;
    words->to = raft_spec_find(words->spec, order->to);
    words->to_self = order->self;
    words->revision = order->revision;

    if (order->self[0] == 0 && words->to != nullptr && caller->reading != nullptr) {
        words->to_self = caller->reading->selves[words->to - words->spec->nodes];
    }
}

bool raft_probe_submit(struct raft_probe_caller *caller, struct raft_span command,
                       raft_node_done done, void *context)
{
    if (!raft_probe_admit(caller, command, done, context)) {
        return false;
    }

    struct raft_kv_command kv;
    int op = decode(caller->words.recipe, command, &kv);

    struct raft_recipe_order order;
    bool has_key = !raft_recipe_order_decode(command, &order);
    if (!has_key) {
        set_subject(caller, &order);
    }

    struct step_request *request = raft_malloc(sizeof *request);
    *request = (struct step_request){caller, op, done, .context = context};

    char why[RAFT_PROBE_TEXT_BYTES];
    const struct raft_recipe_step *step = raft_probe_find_step(caller->words.recipe, op);
    bool has_rules = op >= RAFT_PROBE_MEMBER ? fill_member_rules(request, step, why)
                                             : !has_key || fill_rules(request, step, &kv, why);

    const struct raft_probe_field *until = request->filled.until;
    const struct raft_probe_request asked = {.is_write = op != RAFT_KV_GET,
                                             .until =
                                                 until != nullptr ? until : caller->rules[op].until,
                                             .done = take_answer,
                                             .context = request};
    bool is_sent = has_rules && raft_probe_call(caller, step, has_key ? &kv : nullptr, asked, why);
    caller->words.to = nullptr;
    caller->words.to_self = nullptr;

    if (!is_sent) {
        reject(request, why, nullptr);
        free_request(request);
        return false;
    }

    caller->open_count++;
    return true;
}
