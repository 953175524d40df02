/* SPDX-License-Identifier: MIT
 *
 * Parses and checks one step of a recipe. A step has a "source" (such as http or command), and
 * "rules" that find values in the answer. A "word" is a placeholder in a text, such as {port}.
 */
#include <string.h>

#include "base/text.h"
#include "spec/recipe_fields.h"

#define STEP(member)                                                                               \
    TEXT((raft_recipe_step, member)), .wanted = "a string of 1 to 1023 bytes" QUOTES
#define RULE(member)                                                                               \
    TEXT((raft_recipe_step, member)),                                                              \
        .wanted = "a JSON path or a regular expression of 1 to 255 bytes" QUOTES

static const char *const number_forms[] = {"text", "little-endian", "big-endian", nullptr};

const struct raft_fields_shape raft_recipe_pairs_shape = {.types = RAFT_TYPE_MAP,
                                                          .items = RAFT_TYPE_SCALAR};

#define ABOUT_RULE "A JSON path or a regular expression that "

/* The kinds of step, other than probes, that allow each rule. */
enum {
    FORMS_OK = IN_REQUEST,
    FORMS_VALUE = IN_REQUEST | IN_HASH | IN_POSITION | IN_LOGIN,
    FORMS_MISSING = IN_REQUEST,
    FORMS_DIFFERS = IN_REQUEST,
    FORMS_REFUSED = IN_REQUEST | IN_LOGIN,
    FORMS_ERROR = IN_REQUEST,
    FORMS_REVISION = IN_HASH | IN_POSITION,
    FORMS_BASIS = IN_HASH,
    FORMS_WHEN = IN_LOGIN
};

static const struct raft_fields_row step_rows[] = {
#define X(name, text, purpose)                                                                     \
    {text, RULE(rules[RAFT_RECIPE_##name]), .forms = IN_PROBE, .about = ABOUT_RULE purpose},
    RAFT_RECIPE_PROBE_RULES(X)
#undef X
#define X(name, text, purpose)                                                                     \
    {text, RULE(rules[RAFT_RECIPE_##name]), .forms = FORMS_##name, .about = ABOUT_RULE purpose},
        RAFT_RECIPE_CLIENT_RULES(X) RAFT_RECIPE_OTHER_RULES(X)
#undef X
            {"http", STEP(target), .given = 1 << RAFT_RECIPE_HTTP,
             .about = "An HTTP request, such as GET {port}/status."},
    {"grpc", STEP(target), .given = 1 << RAFT_RECIPE_GRPC,
     .about = "A gRPC call, such as {port}/kv.Store/Put."},
    {"netrpc", STEP(target), .given = 1 << RAFT_RECIPE_NETRPC,
     .about = "A call of Go's net/rpc, such as {port}/Store.Put."},
    {"tcp", STEP(target), .given = 1 << RAFT_RECIPE_TCP,
     .about = "The port to connect to, such as {port}."},
    {"command", STEP(target), .given = 1 << RAFT_RECIPE_COMMAND,
     .about = "A command whose output is the response."},
    {"session", STEP(target), .given = 1 << RAFT_RECIPE_SESSION,
     .about = "A client program that stays alive, and answers each line of send with one line."},
    {"file", STEP(target), .given = 1 << RAFT_RECIPE_FILE, .forms = IN_PROBE,
     .about = "Use log to read each line that the server prints."},
    {"body", STEP(body), .about = "The body of the request."},
    {"send", STEP(send),
     .about = "The data to send over the TCP connection, or the line to send to the session."},
    {"until", RULE(until),
     .about = "A regular expression that matches the end of the TCP response."},
    {"base64", RAFT_FIELD_BOOL, IN_CLIENT | IN_SEQUENCE,
     RAFT_FIELD_MEMBER(raft_recipe_step, is_base64),
     .about = "Set to true if the value in the response is encoded in base64."},
    {"numbers", RAFT_FIELD_WORD, IN_PROBE, RAFT_FIELD_MEMBER(raft_recipe_step, numbers),
     .words = number_forms, .wanted = "text, little-endian or big-endian",
     .about = "How the numbers in the response are written (default: text)."},
    {"keep", .forms = IN_SEQUENCE, .shape = &raft_recipe_pairs_shape,
     .about = "The names and rules of values to save for {setup.NAME}."}, /* see take_kept() */
};

#define ONE_STEP(name, in) {RAFT_TYPE_MAP, 0, name, ROWS(step_rows), .form = (in)}
#define STEPS(name, in)                                                                            \
    {RAFT_TYPE_MAP | RAFT_TYPE_LIST, RAFT_TYPE_MAP, name, ROWS(step_rows), .form = (in)}

const struct raft_fields_shape raft_recipe_probes_shape = STEPS("probe", IN_PROBE);
const struct raft_fields_shape raft_recipe_sequence_shape = STEPS("sequence", IN_SEQUENCE);
const struct raft_fields_shape raft_recipe_request_shape = ONE_STEP("request", IN_CLIENT);
const struct raft_fields_shape raft_recipe_list_shape = ONE_STEP("list", IN_LIST);
const struct raft_fields_shape raft_recipe_snapshot_shape = ONE_STEP("snapshot", IN_SNAPSHOT);
const struct raft_fields_shape raft_recipe_transfer_shape = ONE_STEP("transfer", IN_TRANSFER);
const struct raft_fields_shape raft_recipe_member_shape = ONE_STEP("member", IN_MEMBER);
const struct raft_fields_shape raft_recipe_hash_shape = ONE_STEP("hash", IN_HASH);
const struct raft_fields_shape raft_recipe_position_shape = ONE_STEP("position", IN_POSITION);
const struct raft_fields_shape raft_recipe_login_shape = ONE_STEP("login", IN_LOGIN);

/* The first rows are the rules, in the order of their enum. */
const char *raft_recipe_rule_name(enum raft_recipe_rule rule)
{
    return step_rows[rule].name;
}

bool raft_recipe_is_path(const char *rule)
{
    return rule[0] == '.' && rule[1] != 0 && strpbrk(rule, "\\^$|()[]{}*+?") == nullptr;
}

void raft_recipe_check_value(struct raft_fields *fields, const struct raft_tree *value,
                             enum raft_recipe_place place)
{
    char why[128];
    if (value != nullptr && !raft_recipe_check_words(value->text, place, why, sizeof why)) {
        raft_fields_complain(fields, value, "%s", why);
    }
}

/* Checks the form "GET {port}/status" or "GET http://HOST/status": a method of 1 to 15 capitals, a
 * blank, and a URL or a port with a path. */
static bool is_http_target(const char *text)
{
    size_t method_bytes = strspn(text, "ABCDEFGHIJKLMNOPQRSTUVWXYZ");
    if (method_bytes < 1 || method_bytes > 15 || text[method_bytes] != ' ') {
        return false;
    }

    const char *url = text + method_bytes + 1;
    bool has_scheme_or_port =
        strncmp(url, "http", 4) == 0 || strchr("{123456789", url[0]) != nullptr;
    return has_scheme_or_port && strpbrk(url, " \t\r\n") == nullptr && strchr(url, '/') != nullptr;
}

/* Checks the form "{port}/package.Service/Method". The method is looked up in the .proto file
 * later. */
static void check_grpc_target(struct raft_fields *fields, const struct raft_tree *value)
{
    const char *text = value->text;
    if (raft_text_starts_with(text, "https://") || raft_text_starts_with(text, "grpcs://")) {
        raft_fields_complain(fields, value, RAFT_RECIPE_NO_GRPC_TLS);
        return;
    }

    bool has_port = raft_text_starts_with(text, "{port") || strspn(text, "0123456789") > 0;
    if (!has_port || text[strcspn(text, ":./")] != '/') {
        raft_fields_expect(fields, value, "a port and a method, such as '{port}/kv.Store/Put'");
    }
}

/* Checks the form "{port}/Type.Method", or "{port}/PATH/Type.Method" for the HTTP handshake. */
static void check_netrpc_target(struct raft_fields *fields, const struct raft_tree *value)
{
    const char *text = value->text;
    const char *path = text + strcspn(text, ":./");
    bool has_port = raft_text_starts_with(text, "{port") || strspn(text, "0123456789") > 0;
    bool has_method = path[0] == '/' && strchr(strrchr(path, '/'), '.') != nullptr;

    if (!has_port || !has_method || strpbrk(path, "{ \t\r\n") != nullptr) {
        raft_fields_expect(fields, value,
                           "a port and a method, such as '{port}/Store.Put', or "
                           "'{port}/_goRPC_/Store.Put' over HTTP");
    }
}

void raft_recipe_check_command(struct raft_fields *fields, const struct raft_tree *value)
{
    static const struct raft_words_rules rules = {.is_folded = true};
    struct raft_words words = {.count = 0};
    char why[128] = "must not be empty";

    if (!raft_words_split(value->text, &rules, &words, why, sizeof why) || words.count == 0) {
        raft_fields_complain(fields, value, "%s", why);
    }
    raft_words_finish(&words);
}

static void check_target(struct raft_fields *fields, const struct raft_tree *map,
                         const struct raft_recipe_step *step)
{
    const char *text = step->target;
    if (step->source == RAFT_RECIPE_HTTP && !is_http_target(text)) {
        raft_fields_expect(fields, raft_tree_find(map, "http"),
                           "a method, a port and a path, such as \"GET {port}/status\"");
    } else if (step->source == RAFT_RECIPE_GRPC) {
        check_grpc_target(fields, raft_tree_find(map, "grpc"));
    } else if (step->source == RAFT_RECIPE_NETRPC) {
        check_netrpc_target(fields, raft_tree_find(map, "netrpc"));
    } else if (step->source == RAFT_RECIPE_TCP && strncmp(text, "{port", 5) != 0 &&
               strspn(text, "0123456789") == 0) {
        raft_fields_expect(fields, raft_tree_find(map, "tcp"), "a port, such as '{port}'");
    } else if (raft_recipe_runs_program(step)) {
        const char *key = step->source == RAFT_RECIPE_COMMAND ? "command" : "session";
        raft_recipe_check_command(fields, raft_tree_find(map, key));
    }
}

/* Checks that a key of a step fits its source. */
static void check_source(struct raft_fields *fields, const struct raft_tree *item,
                         enum raft_recipe_source source)
{
    if (source == RAFT_RECIPE_TCP) {
        return;
    }

    if (strcmp(item->key, "send") == 0 && source != RAFT_RECIPE_SESSION) {
        raft_fields_complain(fields, item, "this field requires tcp or session");
    } else if (strcmp(item->key, "until") == 0) {
        raft_fields_complain(fields, item, "this field requires tcp");
    } else if (strcmp(item->key, "body") == 0 && source != RAFT_RECIPE_HTTP &&
               source != RAFT_RECIPE_GRPC && source != RAFT_RECIPE_NETRPC) {
        raft_fields_complain(fields, item, "this field requires http, grpc, netrpc or tcp");
    }
}

/* Checks the placeholders in the texts that make up the request. */
static void check_request_words(struct raft_fields *fields, const struct raft_tree *item,
                                const struct raft_recipe_step *step, unsigned form)
{
    /* Only put, get and cas have a {key} and a {value}. */
    enum raft_recipe_place place = RAFT_RECIPE_IN_NODE;
    if (form == IN_CLIENT) {
        place |= RAFT_RECIPE_IN_CLIENT;
    } else if (form == IN_TRANSFER) {
        place |= RAFT_RECIPE_IN_TRANSFER;
    } else if (form == IN_MEMBER) {
        place |= RAFT_RECIPE_IN_MEMBER;
    }

    bool is_target = strcmp(item->text, step->target) == 0;
    if (strcmp(item->key, "send") == 0) {
        raft_recipe_check_value(fields, item, place | RAFT_RECIPE_IN_SEND);
    } else if (strcmp(item->key, "body") == 0 || is_target) {
        raft_recipe_check_value(fields, item, place);
    }
}

static bool has_any_rule(const struct raft_recipe_step *step)
{
    for (int i = 0; i < RAFT_RECIPE_RULES; i++) {
        if (step->rules[i][0] != 0) {
            return true;
        }
    }
    return false;
}

static void complain_of_missing_rule(struct raft_fields *fields, const struct raft_tree *map,
                                     const char *rule)
{
    raft_fields_complain(
        fields, map,
        "%s is missing: expected a JSON path or a regular expression that finds it in the response",
        rule);
}

static void check_digest(struct raft_fields *fields, const struct raft_tree *map,
                         const struct raft_recipe_step *step)
{
    const struct raft_tree *digest = raft_tree_find(map, "digest");
    if (digest == nullptr) {
        return;
    }

    if (step->source == RAFT_RECIPE_FILE) {
        raft_fields_complain(fields, digest,
                             "a digest must be read twice, so it cannot come from a file; use a "
                             "request instead");
    } else if (step->rules[RAFT_RECIPE_APPLIED][0] == 0) {
        raft_fields_complain(fields, digest,
                             "this rule requires an applied rule in the same probe, because both "
                             "values must come from one response");
    }
}

/* Only within one file is it known which roles come before the new group, and which after it. */
static void check_new_group(struct raft_fields *fields, const struct raft_tree *map,
                            const struct raft_recipe_step *step)
{
    const struct raft_tree *rule = raft_tree_find(map, "new_group");
    bool reads_lines = step->source == RAFT_RECIPE_FILE && step->rules[RAFT_RECIPE_ROLE][0] != 0;
    if (rule != nullptr && !reads_lines) {
        raft_fields_complain(fields, rule,
                             "this rule requires file and a role rule in the same probe");
    }
}

static void check_learners(struct raft_fields *fields, const struct raft_tree *map)
{
    const struct raft_tree *rule = raft_tree_find(map, "learners");
    if (rule != nullptr && raft_tree_find(map, "voters") == nullptr) {
        raft_fields_complain(fields, rule, "this rule requires a voters rule in the same probe");
    }
}

/* No later line of a file would say that the server has recovered. */
static void check_unhealthy(struct raft_fields *fields, const struct raft_tree *map,
                            const struct raft_recipe_step *step)
{
    const struct raft_tree *rule = raft_tree_find(map, "unhealthy");
    if (rule != nullptr && step->source == RAFT_RECIPE_FILE) {
        raft_fields_complain(fields, rule, "this rule requires a request, not file");
    }
}

/* A path yields digits, whose character codes would be shown as a wrong number. */
static void check_numbers(struct raft_fields *fields, const struct raft_tree *map,
                          const struct raft_recipe_step *step)
{
    static const enum raft_recipe_rule numeric[] = {RAFT_RECIPE_TERM, RAFT_RECIPE_COMMIT,
                                                    RAFT_RECIPE_APPLIED};
    if (step->numbers == RAFT_RECIPE_DIGITS) {
        return;
    }

    for (size_t i = 0; i < sizeof numeric / sizeof numeric[0]; i++) {
        if (raft_recipe_is_path(step->rules[numeric[i]])) {
            raft_fields_complain(fields, raft_tree_find(map, raft_recipe_rule_name(numeric[i])),
                                 "a JSON path cannot find a binary number; use a regular "
                                 "expression, or remove numbers");
        }
    }
}

static void check_session(struct raft_fields *fields, const struct raft_tree *map,
                          const struct raft_recipe_step *step)
{
    char why[128];
    const char *line_end = strchr(step->send, '\n');
    if (step->source != RAFT_RECIPE_SESSION) {
        return;
    }

    if (!raft_recipe_check_words(step->target, RAFT_RECIPE_IN_NODE, why, sizeof why) ||
        raft_recipe_has_request_word(step->target)) {
        raft_fields_complain(fields, raft_tree_find(map, "session"),
                             "the program serves many requests, so move the placeholders of a "
                             "request to send");
    } else if (step->send[0] == 0) {
        raft_fields_complain(fields, map, "send is missing: expected the line of the request");
    } else if (line_end != nullptr && line_end[1] != 0) {
        raft_fields_complain(fields, raft_tree_find(map, "send"),
                             "the request of a session must be one line");
    }
}

/* Checks the keys of a step, and that it has needed_rule, or any rule if that is nullptr. */
static void check_step(struct raft_fields *fields, const struct raft_tree *map,
                       const struct raft_recipe_step *step, unsigned form, const char *needed_rule)
{
    for (const struct raft_tree *item = map->first; item != nullptr; item = item->next) {
        check_source(fields, item, step->source);
        check_request_words(fields, item, step, form);
    }

    check_session(fields, map, step);
    check_digest(fields, map, step);
    check_new_group(fields, map, step);
    check_learners(fields, map);
    check_unhealthy(fields, map, step);
    check_numbers(fields, map, step);
    if (needed_rule == nullptr && !has_any_rule(step)) {
        complain_of_missing_rule(fields, map, "role, term, leader or commit");
    }
    if (needed_rule != nullptr && raft_tree_find(map, needed_rule) == nullptr) {
        complain_of_missing_rule(fields, map, needed_rule);
    }
}

void raft_recipe_read_step(struct raft_fields *fields, const struct raft_tree *map,
                           struct raft_recipe_step *step, unsigned form, const char *needed_rule)
{
    struct raft_fields inner = *fields;
    inner.into = step;
    inner.given = 0;
    inner.form = form;
    fields->failed = !raft_fields_read(&inner, map, (struct raft_fields_rows)ROWS(step_rows));

    if (fields->failed || __builtin_popcount(inner.given) != 1) {
        raft_fields_complain(fields, map,
                             "expected exactly one of http, grpc, netrpc, tcp, command%s",
                             needed_rule != nullptr ? " and session" : ", session and file");
        return;
    }

    /* The row of a source sets the bit 1 << source in `given`. */
    step->source = (enum raft_recipe_source)__builtin_ctz(inner.given);
    step->line = map->line;

    check_target(fields, map, step);
    check_step(fields, map, step, form, needed_rule);
}
