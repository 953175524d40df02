/* SPDX-License-Identifier: MIT
 *
 * Parses and checks recipes. A "step" is one request to the server: a probe, which asks for its
 * state, or put, get, cas or a part of a sequence. It has a "source" (such as http or command),
 * and "rules" that find values in the answer. A "word" is a placeholder in a text, such as {port}.
 * Two tables (tree/fields.h) describe the keys of a recipe and of a step. raft_spec_take_recipe()
 * copies them from a cluster file into spec->recipe as JSON; raft_recipe_read() parses that.
 */
#include "spec/recipe.h"

#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/text.h"
#include "spec/recipe_placeholders.h"
#include "spec/spec_reading.h"

/* Parts of table rows. `wanted` is the description in an error message. */
#define QUOTES       " (in quotes if it begins with a brace)"
#define TEXT(member) .kind = RAFT_FIELD_TEXT, .is_fine = is_not_empty, RAFT_FIELD_MEMBER member
#define STEP(member)                                                                               \
    TEXT((raft_recipe_step, member)), .wanted = "a string of 1 to 1023 bytes" QUOTES
#define RULE(member)                                                                               \
    TEXT((raft_recipe_step, member)),                                                              \
        .wanted = "a JSON path or a regular expression of 1 to 255 bytes" QUOTES
#define RECIPE(member) RAFT_FIELD_MEMBER(raft_recipe, member)
#define ROWS(rows)     {rows, sizeof rows / sizeof rows[0]}

/* The kinds of step in which a key is allowed, as bits of a row's `forms`. */
enum { IN_PROBE = 1, IN_CLIENT = 2, IN_SEQUENCE = 4, IN_SNAPSHOT = 8, IN_TRANSFER = 16 };
enum { IN_LIST = 32, IN_MEMBER = 64 };
enum { IN_REQUEST = IN_CLIENT | IN_SEQUENCE | IN_SNAPSHOT | IN_TRANSFER | IN_LIST | IN_MEMBER };

static bool is_not_empty(const char *text)
{
    return text[0] != 0;
}

static bool is_any_text(const char *text)
{
    (void)text;
    return true;
}

static const char *const number_forms[] = {"text", "little-endian", "big-endian", nullptr};

static const struct raft_fields_shape pairs_shape = {.types = RAFT_TYPE_MAP,
                                                     .items = RAFT_TYPE_SCALAR};

#define ABOUT_RULE "A JSON path or a regular expression that "

static const struct raft_fields_row step_rows[] = {
#define X(name, text, purpose)                                                                     \
    {text, RULE(rules[RAFT_RECIPE_##name]), .forms = IN_PROBE, .about = ABOUT_RULE purpose},
    RAFT_RECIPE_PROBE_RULES(X)
#undef X
#define X(name, text, purpose)                                                                     \
    {text, RULE(rules[RAFT_RECIPE_##name]), .forms = IN_REQUEST, .about = ABOUT_RULE purpose},
        RAFT_RECIPE_CLIENT_RULES(X)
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
    {"keep", .forms = IN_SEQUENCE, .shape = &pairs_shape,
     .about = "The names and rules of values to save for {setup.NAME}."}, /* see take_kept() */
};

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

static bool is_inside_folder(const char *name)
{
    return name[0] != 0 && name[0] != '/' && strstr(name, "..") == nullptr;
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

static void check_command(struct raft_fields *fields, const struct raft_tree *value)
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
        check_command(fields, raft_tree_find(map, key));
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

/* needed_rule: the rule that the step must have; nullptr = it is a probe, and any rule will do. */
static void read_step(struct raft_fields *fields, const struct raft_tree *map,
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

static void take_probes(struct raft_fields *fields, const struct raft_tree *value)
{
    struct raft_recipe *recipe = fields->into;
    if (value->kind != RAFT_TREE_LIST) {
        read_step(fields, value, &recipe->probes[recipe->probes_count++], IN_PROBE, nullptr);
    } else if (value->count > RAFT_RECIPE_STEPS_MAX) {
        raft_fields_complain(fields, value, "too many probes (the maximum is %d)",
                             RAFT_RECIPE_STEPS_MAX);
    } else {
        for (const struct raft_tree *at = value->first; at != nullptr; at = at->next) {
            read_step(fields, at, &recipe->probes[recipe->probes_count++], IN_PROBE, nullptr);
        }
    }
}

/* Reads put, get or cas. */
static void take_request(struct raft_fields *fields, const struct raft_tree *value)
{
    struct raft_recipe *recipe = fields->into;
    if (strcmp(value->key, "get") == 0) {
        read_step(fields, value, &recipe->get, IN_CLIENT, "value");
    } else {
        read_step(fields, value, strcmp(value->key, "put") == 0 ? &recipe->put : &recipe->cas,
                  IN_CLIENT, "ok");
    }
}

/* Without `ok`, a truncated response would look like a list that has lost its other values. */
static void take_list(struct raft_fields *fields, const struct raft_tree *value)
{
    struct raft_recipe *recipe = fields->into;
    read_step(fields, value, &recipe->list, IN_LIST, "value");

    if (!fields->failed && recipe->list.rules[RAFT_RECIPE_OK][0] == 0) {
        raft_fields_complain(fields, value,
                             "ok is missing: expected a rule that matches only a complete list");
    }
}

static void take_snapshot(struct raft_fields *fields, const struct raft_tree *value)
{
    struct raft_recipe *recipe = fields->into;
    read_step(fields, value, &recipe->snapshot, IN_SNAPSHOT, "ok");
}

static void take_transfer(struct raft_fields *fields, const struct raft_tree *value)
{
    struct raft_recipe *recipe = fields->into;
    read_step(fields, value, &recipe->transfer, IN_TRANSFER, "ok");
}

const char *raft_recipe_member_step_name(enum raft_recipe_member_step step)
{
#define X(name, text, purpose) text,
    static const char *const names[] = { RAFT_RECIPE_MEMBER_STEPS(X) };
#undef X
    return names[step];
}

static void take_member_step(struct raft_fields *fields, const struct raft_tree *value)
{
    struct raft_recipe *recipe = fields->into;
    enum raft_recipe_member_step step = 0;
    while (strcmp(value->key, raft_recipe_member_step_name(step)) != 0) {
        step++;
    }

    read_step(fields, value, &recipe->members[step], IN_MEMBER,
              step == RAFT_RECIPE_LOOKUP ? "value" : "ok");
}

enum { IN_BACKUP = 1, IN_RESTORE = 2 };

static const struct raft_fields_row tool_rows[] = {
    {"command", TEXT((raft_recipe_tool, step.target)), .needed = IN_BACKUP | IN_RESTORE,
     .wanted = "a command of 1 to 1023 bytes" QUOTES,
     .about = "A command that writes or reads {file}, and exits with 0 if it has succeeded."},
    {"offline", RAFT_FIELD_BOOL, IN_RESTORE, RAFT_FIELD_MEMBER(raft_recipe_tool, is_offline),
     .about = "Set to true if the command creates the data of one node in an empty directory."},
};

/* Reads backup or restore. */
static void take_tool(struct raft_fields *fields, const struct raft_tree *map)
{
    struct raft_recipe *recipe = fields->into;
    bool is_backup = strcmp(map->key, "backup") == 0;
    struct raft_recipe_tool *tool = is_backup ? &recipe->backup : &recipe->restore;

    struct raft_fields inner = *fields;
    inner.into = tool;
    inner.form = is_backup ? IN_BACKUP : IN_RESTORE;
    fields->failed = !raft_fields_read(&inner, map, (struct raft_fields_rows)ROWS(tool_rows));
    if (fields->failed) {
        return;
    }

    const struct raft_tree *command = raft_tree_find(map, "command");
    tool->step.source = RAFT_RECIPE_COMMAND;
    tool->step.line = map->line;
    check_command(fields, command);
    raft_recipe_check_value(fields, command, RAFT_RECIPE_IN_NODE);
    if (!raft_recipe_placeholder_is_in(command->text, RAFT_WORD_FILE)) {
        raft_fields_complain(fields, command, "the command does not name the backup; add {file}");
    }
}

/* Reads `keep` of the newest step of `setup`. A name becomes the name of a file. */
static void take_kept(struct raft_fields *fields, const struct raft_tree *map)
{
    struct raft_recipe *recipe = fields->into;
    if (map->kind != RAFT_TREE_MAP || recipe->kept_count + map->count > RAFT_RECIPE_KEPT_MAX) {
        raft_fields_expect(fields, map,
                           "a map such as {token: .root_token}, with at most %d names in all steps",
                           RAFT_RECIPE_KEPT_MAX);
    }

    for (const struct raft_tree *at = map->first; !fields->failed && at != nullptr; at = at->next) {
        struct raft_recipe_kept *kept = &recipe->kept[recipe->kept_count];
        size_t bytes = strspn(at->key, "abcdefghijklmnopqrstuvwxyz0123456789_");
        char word[sizeof kept->name + 16];
        raft_text_format(word, sizeof word, "{setup.%s}", at->key);
        if (bytes == 0 || bytes >= sizeof kept->name || at->key[bytes] != 0) {
            raft_fields_complain(fields, at,
                                 "expected a name of at most 31 lowercase letters, digits and _");
        } else if (raft_recipe_find_kept(recipe, word) != nullptr) {
            raft_fields_complain(fields, at, "an earlier step already uses this name");
        } else if (at->kind != RAFT_TREE_TEXT || at->bytes == 0 || at->bytes >= sizeof kept->rule) {
            raft_fields_expect(fields, at, "a JSON path or a regular expression of 1 to 255 bytes");
        } else {
            memcpy(kept->name, at->key, bytes + 1);
            memcpy(kept->rule, at->text, at->bytes + 1);
            kept->step = recipe->setup.count - 1;
            recipe->kept_count++;
        }
    }
}

/* Reads setup or after_start: a step or a list. */
static void take_sequence(struct raft_fields *fields, const struct raft_tree *value)
{
    struct raft_recipe *recipe = fields->into;
    bool is_setup = strcmp(value->key, "setup") == 0;
    bool is_list = value->kind == RAFT_TREE_LIST;
    struct raft_recipe_sequence *sequence = is_setup ? &recipe->setup : &recipe->after_start;
    if (is_list && value->count > RAFT_RECIPE_STEPS_MAX) {
        raft_fields_complain(fields, value, "too many steps (the maximum is %d)",
                             RAFT_RECIPE_STEPS_MAX);
    }

    for (const struct raft_tree *at = is_list ? value->first : value;
         !fields->failed && at != nullptr; at = is_list ? at->next : nullptr) {
        read_step(fields, at, &sequence->steps[sequence->count++], IN_SEQUENCE, "ok");

        const struct raft_tree *keep = fields->failed ? nullptr : raft_tree_find(at, "keep");
        if (keep != nullptr && is_setup) {
            take_kept(fields, keep);
        } else if (keep != nullptr) {
            raft_fields_complain(fields, keep, "only allowed in setup");
        }
    }
}

/* Reads `files` or `roles`. */
static void take_pairs(struct raft_fields *fields, const struct raft_tree *map)
{
    struct raft_recipe *recipe = fields->into;
    bool is_files = strcmp(map->key, "files") == 0;
    struct raft_recipe_pairs *pairs = is_files ? &recipe->files : &recipe->roles;
    if (map->kind != RAFT_TREE_MAP || map->count > RAFT_RECIPE_PAIRS_MAX) {
        raft_fields_expect(fields, map, "a map of at most %d %s", RAFT_RECIPE_PAIRS_MAX, map->key);
    }

    for (const struct raft_tree *at = map->first; !fields->failed && at != nullptr; at = at->next) {
        char why[128];
        if (is_files && !raft_recipe_check_words(at->key, 0, why, sizeof why)) {
            raft_fields_complain(fields, at, "%s", why);
        } else if (strlen(at->key) >= sizeof pairs->list[0].name ||
                   (is_files && !is_inside_folder(at->key))) {
            raft_fields_complain(
                fields, at,
                "expected a name of at most 255 bytes that does not contain .. or start with /");
        } else if (at->kind != RAFT_TREE_TEXT || at->bytes >= sizeof pairs->list[0].text) {
            raft_fields_expect(fields, at, "a string of at most 4095 bytes" QUOTES);
        } else if (!is_files && strcmp(at->text, "leader") != 0 &&
                   strcmp(at->text, "follower") != 0 && strcmp(at->text, "candidate") != 0) {
            raft_fields_expect(fields, at, "leader, follower or candidate");
        } else {
            memcpy(pairs->list[pairs->count].name, at->key, strlen(at->key) + 1);
            memcpy(pairs->list[pairs->count++].text, at->text, at->bytes + 1);
            raft_recipe_check_value(fields, at, RAFT_RECIPE_IN_NODE);
        }
    }
}

static void take_env(struct raft_fields *fields, const struct raft_tree *map)
{
    struct raft_recipe *recipe = fields->into;
    struct raft_recipe_pairs *env = &recipe->env;
    if (map->kind != RAFT_TREE_MAP || map->count > RAFT_RECIPE_PAIRS_MAX) {
        raft_fields_expect(fields, map, "a map of at most %d variables", RAFT_RECIPE_PAIRS_MAX);
    }

    for (const struct raft_tree *at = map->first; !fields->failed && at != nullptr; at = at->next) {
        size_t bytes = strlen(at->key);
        if (bytes == 0 || bytes >= sizeof env->list[0].name || strchr(at->key, '=') != nullptr) {
            raft_fields_complain(fields, at,
                                 "expected a variable name of 1 to 255 bytes, without =");
        } else if (at->kind != RAFT_TREE_TEXT || at->bytes >= sizeof env->list[0].text) {
            raft_fields_expect(fields, at, "a string of at most 4095 bytes" QUOTES);
        } else {
            memcpy(env->list[env->count].name, at->key, bytes + 1);
            memcpy(env->list[env->count++].text, at->text, at->bytes + 1);
            raft_recipe_check_value(fields, at, RAFT_RECIPE_IN_NODE);
        }
    }
}

/* A header may be a secret, so no message quotes one. */
static void take_headers(struct raft_fields *fields, const struct raft_tree *map)
{
    static const char letters[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.";
    struct raft_recipe *recipe = fields->into;
    bool is_fine = map->kind == RAFT_TREE_MAP && map->count <= RAFT_RECIPE_HEADERS_MAX;
    for (const struct raft_tree *at = map->first; is_fine && at != nullptr; at = at->next) {
        /* Line breaks are allowed only at the end, and are dropped. Within the text they would
         * begin another header. */
        size_t bytes = strcspn(at->text, "\r\n");
        bool is_one_line = at->text[bytes + strspn(at->text + bytes, "\r\n")] == 0;
        int written = snprintf(recipe->headers[at->position], sizeof recipe->headers[0], "%s: %.*s",
                               at->key, (int)bytes, at->text);
        is_fine = at->key[0] != 0 && at->key[strspn(at->key, letters)] == 0 && bytes > 0 &&
                  is_one_line && written < (int)sizeof recipe->headers[0];
    }

    if (!is_fine) {
        raft_fields_complain(fields, map,
                             "expected a map such as {Authorization: TOKEN}: at most %d headers, "
                             "each one line of at most %zu bytes",
                             RAFT_RECIPE_HEADERS_MAX, sizeof recipe->headers[0] - 1);
    }
}

static const struct raft_fields_row tls_rows[] = {
    {"ca", TEXT((raft_recipe, tls_ca)), .wanted = "a PEM file",
     .about = "The certificate authority that signed the server's certificate."},
    {"cert", TEXT((raft_recipe, tls_cert)), .wanted = "a PEM file",
     .about = "The client's certificate."},
    {"key", TEXT((raft_recipe, tls_key)), .wanted = "a PEM file",
     .about = "The client's private key, without a password."},
};

static void take_tls(struct raft_fields *fields, const struct raft_tree *map)
{
    const struct raft_recipe *recipe = fields->into;
    if (raft_fields_read(fields, map, (struct raft_fields_rows)ROWS(tls_rows)) &&
        recipe->tls_key[0] != 0 && recipe->tls_cert[0] == 0) {
        raft_fields_complain(fields, map, "cert is missing: expected the certificate of this key");
    }
}

static void take_base_ports(struct raft_fields *fields, const struct raft_tree *value)
{
    static const struct raft_fields_range range = {
        1, UINT16_MAX, "a port 1..65535, or a list of at most 6", .names_max = true};
    struct raft_recipe *recipe = fields->into;
    bool is_list = value->kind == RAFT_TREE_LIST && value->count <= RAFT_SPEC_SERVER_PORTS;
    const struct raft_tree *at = is_list ? value->first : value;
    uint64_t port = 0;
    for (int i = 0; at != nullptr && raft_fields_number(fields, at, range, &port); i++) {
        recipe->base_ports[i] = (uint16_t)port;
        at = is_list ? at->next : nullptr;
    }
}

/* A member gets the position of its word; for a bool, the first word is false. */
static const char *const wires[] = {"auto", "bytes", "etcd", nullptr};
static const char *const reads[] = {"stale", "linearizable", nullptr};
static const char *const radixes[] = {"10", "16", nullptr};

#define ONE_STEP(name, in) {RAFT_TYPE_MAP, 0, name, ROWS(step_rows), .form = (in)}
#define STEPS(name, in)                                                                            \
    {RAFT_TYPE_MAP | RAFT_TYPE_LIST, RAFT_TYPE_MAP, name, ROWS(step_rows), .form = (in)}

static const struct raft_fields_shape probes_shape = STEPS("probe", IN_PROBE);
static const struct raft_fields_shape sequence_shape = STEPS("sequence", IN_SEQUENCE);
static const struct raft_fields_shape request_shape = ONE_STEP("request", IN_CLIENT);
static const struct raft_fields_shape list_shape = ONE_STEP("list", IN_LIST);
static const struct raft_fields_shape snapshot_shape = ONE_STEP("snapshot", IN_SNAPSHOT);
static const struct raft_fields_shape transfer_shape = ONE_STEP("transfer", IN_TRANSFER);
static const struct raft_fields_shape member_shape = ONE_STEP("member", IN_MEMBER);
static const struct raft_fields_shape backup_shape = {RAFT_TYPE_MAP, 0, "backup", ROWS(tool_rows),
                                                      .form = IN_BACKUP};
static const struct raft_fields_shape restore_shape = {RAFT_TYPE_MAP, 0, "restore", ROWS(tool_rows),
                                                       .form = IN_RESTORE};
static const struct raft_fields_shape tls_shape = {RAFT_TYPE_MAP, 0, "tls", ROWS(tls_rows),
                                                   .form = IN_FILE};
static const struct raft_fields_shape ports_shape = {.types = RAFT_TYPE_WORD | RAFT_TYPE_LIST,
                                                     .items = RAFT_TYPE_WORD};

/* A new key also needs a row in spec_fields.c. */
static const struct raft_fields_row rows[] = {
    {"each", TEXT((raft_recipe, each)), .wanted = "a string of 1 to 1023 bytes" QUOTES,
     .about = "The format of each node in {all} and {peers} (default: {host}:{port})."},
    {"join", RAFT_FIELD_TEXT, .is_fine = is_any_text, RAFT_FIELD_MEMBER(raft_recipe, join),
     .wanted = "a string of up to 255 bytes",
     .about = "The separator in {all} and {peers} (default: a comma)."},
    {"helper", TEXT((raft_recipe, helper)), .wanted = "a command of 1 to 1023 bytes",
     .about = "A command that runs once for the whole cluster, beside the servers."},
    {"client", TEXT((raft_recipe, client)), .wanted = "an address such as '{host}:{port2}'" QUOTES,
     .about = "The address that raftctl port prints."},
    {"package", TEXT((raft_recipe, package)), .wanted = "a string of 1 to 255 bytes",
     .about = "The installation hint to print if the server is missing."},
    {"tuning", TEXT((raft_recipe, tuning)), .wanted = "a string of 1 to 255 bytes",
     .about = "A note about any timeouts that the recipe changes."},
    {"notice", TEXT((raft_recipe, notice)), .wanted = "a string of 1 to 255 bytes",
     .about = "A note for raftctl up to print."},
    {"wire", RAFT_FIELD_WORD, RECIPE(wire), .words = wires, .wanted = "auto, bytes or etcd",
     .about = "How to decode the traffic between the servers (default: auto)."},
    {"reads", RAFT_FIELD_WORD, RECIPE(is_linearizable), .words = reads,
     .wanted = "linearizable or stale",
     .about = "Whether get may return an outdated value (default: stale)."},
    {"radix", RAFT_FIELD_WORD, RECIPE(is_hexadecimal), .words = radixes, .wanted = "10 or 16",
     .about = "The base of the numbers that probes read (default: 10)."},
    {"udp", RAFT_FIELD_BOOL, RECIPE(has_udp),
     .about = "Set to true if the servers communicate over UDP."},
    {"rest", RAFT_FIELD_BOOL, RECIPE(has_rest)},
    {"identity", TEXT((raft_recipe, identity)), .wanted = "16 hexadecimal digits"},
    {"base_port", .take = take_base_ports, .shape = &ports_shape,
     .about = "The {port} of n1, or a list of its ports (default: free ports)."},
    {"files", .take = take_pairs, .shape = &pairs_shape,
     .about = "The names and contents of files to create in each node's directory."},
    {"roles", .take = take_pairs, .shape = &pairs_shape,
     .about = "A map from the server's role names to leader, follower and candidate."},
    {"probe", .take = take_probes, .shape = &probes_shape,
     .about = "The steps that read a node's state."},
    {"put", .take = take_request, .shape = &request_shape, .about = "The step that writes a key."},
    {"get", .take = take_request, .shape = &request_shape, .about = "The step that reads a key."},
    {"cas", .take = take_request, .shape = &request_shape,
     .about = "The step that writes a key only if it has the expected value."},
    {"list", .take = take_list, .shape = &list_shape,
     .about = "The step that reads all values, so that chaos can check a queue for lost messages."},
    {"snapshot", .take = take_snapshot, .shape = &snapshot_shape,
     .about = "The step that makes a server take a snapshot."},
    {"transfer", .take = take_transfer, .shape = &transfer_shape,
     .about = "The step that makes the leader transfer its leadership."},
#define X(name, text, purpose)                                                                     \
    {text, .take = take_member_step, .shape = &member_shape, .about = purpose},
    RAFT_RECIPE_MEMBER_STEPS(X)
#undef X
        {"auto_join", RAFT_FIELD_BOOL, RECIPE(auto_join),
         .about = "Set to true if a new server joins by itself, without an add step."},
    {"add_args", TEXT((raft_recipe, add_args)), .wanted = "a string of 1 to 1023 bytes" QUOTES,
     .about = "Further arguments for the nodes that member add creates."},
    {"removed", TEXT((raft_recipe, removed)), .wanted = "a regular expression of 1 to 255 bytes",
     .about = "Matches the last output of a server that was removed and can never return."},
    {"setup", .take = take_sequence, .shape = &sequence_shape,
     .about = "The steps that run once per cluster, when all nodes are up."},
    {"after_start", .take = take_sequence, .shape = &sequence_shape,
     .about = "The steps that run on every node whenever it starts."},
    {"all_vote", RAFT_FIELD_BOOL, RECIPE(all_vote),
     .about = "Set to true if every node should become a voter."},
    {"max_nodes", RAFT_FIELD_NUMBER, RECIPE(max_nodes), .min = 1, .max = RAFT_NODES_MAX,
     .wanted = "a number of nodes", .names_max = true,
     .about = "The largest number of nodes that the server supports."},
    {"sync_at_up", RAFT_FIELD_BOOL, RECIPE(sync_at_up),
     .about = "Treat everything that the servers write before up returns as synced."},
    {"owner_only", RAFT_FIELD_BOOL, RECIPE(owner_only),
     .about = "Refuse all users but the cluster's owner and root on the servers' TCP ports."},
    {"env", .take = take_env, .shape = &pairs_shape,
     .about = "Environment variables for the server."},
    {"fixed", TEXT((raft_recipe, fixed)), .wanted = "flags, such as '--name --data-dir'",
     .about = "The server's flags that no command may change, separated by spaces."},
    {"backup", .take = take_tool, .shape = &backup_shape,
     .about = "The step that saves a node's data in {file}."},
    {"restore", .take = take_tool, .shape = &restore_shape,
     .about = "The step that replaces the data with that in {file}."},
    {"ignore_env", TEXT((raft_recipe, ignore_env)), .wanted = "name prefixes, such as VAULT_",
     .about = "Environment variables with these prefixes are not passed to the server."},
    {"headers", .take = take_headers, .shape = &pairs_shape,
     .about = "The headers of every http and grpc step."},
    {"tls", .take = take_tls, .shape = &tls_shape,
     .about = "The PEM files for a server that requires TLS."},
};
const struct raft_fields_rows raft_recipe_fields = {rows, sizeof rows / sizeof rows[0]};

/* The other rules describe the state machine or the members, which the traffic does not show. */
static bool probes_raft_state(const struct raft_recipe *recipe)
{
    return raft_recipe_has_rule(recipe, RAFT_RECIPE_ROLE) ||
           raft_recipe_has_rule(recipe, RAFT_RECIPE_TERM) ||
           raft_recipe_has_rule(recipe, RAFT_RECIPE_LEADER) ||
           raft_recipe_has_rule(recipe, RAFT_RECIPE_COMMIT);
}

enum raft_error raft_recipe_read(const struct raft_spec *spec, const char *file,
                                 struct raft_recipe *recipe, char *message, size_t message_bytes)
{
    const char *json = spec->recipe[0] != 0 ? spec->recipe : "{}";
    const struct raft_tree_text text = {file, json, strlen(json), true};
    struct raft_fields fields = {.file = file,
                                 .message = message,
                                 .message_bytes = message_bytes,
                                 .form = IN_FILE,
                                 .into = recipe};
    struct raft_tree *root = nullptr;

    memset(recipe, 0, sizeof *recipe);
    snprintf(recipe->each, sizeof recipe->each, "{host}:{port}");
    recipe->join[0] = ',';

    enum raft_error error = raft_tree_parse(&text, &root, message, message_bytes);
    if (error == RAFT_OK && raft_fields_read(&fields, root, raft_recipe_fields)) {
        raft_recipe_check_value(&fields, raft_tree_find(root, "each"), 0);
        raft_recipe_check_value(&fields, raft_tree_find(root, "client"), 0);
    }

    if (!fields.failed && recipe->helper[0] != 0) {
        check_command(&fields, raft_tree_find(root, "helper"));
        raft_recipe_check_value(&fields, raft_tree_find(root, "helper"), RAFT_RECIPE_IN_NODE);
    }

    if (!fields.failed && recipe->add_args[0] != 0) {
        check_command(&fields, raft_tree_find(root, "add_args"));
        raft_recipe_check_value(&fields, raft_tree_find(root, "add_args"), RAFT_RECIPE_IN_NODE);
    }

    if (error == RAFT_OK && !fields.failed && raft_tree_find(root, "owner_only") == nullptr) {
        recipe->owner_only = !spec->is_embedded && raft_recipe_was_bundled(recipe);
    }

    recipe->is_etcd = recipe->wire == RAFT_RECIPE_ETCD;
    recipe->taps_traffic =
        recipe->wire == RAFT_RECIPE_AUTO && raft_spec_runs_program(spec) && !spec->is_embedded;
    recipe->reads_traffic = recipe->taps_traffic && !probes_raft_state(recipe);

    raft_tree_free(&root);
    return fields.failed ? RAFT_INVALID : error;
}

const struct raft_recipe_step *raft_recipe_find_action(const struct raft_recipe *recipe,
                                                       const char *name)
{
    if (strcmp(name, "snapshot") == 0) {
        return &recipe->snapshot;
    }
    return strcmp(name, "transfer") == 0 ? &recipe->transfer : nullptr;
}

bool raft_recipe_has_rule(const struct raft_recipe *recipe, enum raft_recipe_rule rule)
{
    for (uint32_t i = 0; i < recipe->probes_count; i++) {
        if (recipe->probes[i].rules[rule][0] != 0) {
            return true;
        }
    }
    return false;
}

bool raft_recipe_has_new_group(const struct raft_recipe *recipe)
{
    return raft_recipe_has_rule(recipe, RAFT_RECIPE_NEW_GROUP);
}

bool raft_recipe_has_digest(const struct raft_recipe *recipe)
{
    return raft_recipe_has_rule(recipe, RAFT_RECIPE_DIGEST);
}

bool raft_recipe_changes_members(const struct raft_recipe *recipe)
{
    return recipe->auto_join || recipe->members[RAFT_RECIPE_ADD].source != RAFT_RECIPE_NONE ||
           recipe->members[RAFT_RECIPE_REMOVE].source != RAFT_RECIPE_NONE;
}

bool raft_recipe_is_etcd(const struct raft_spec *spec)
{
    char why[256];
    struct raft_recipe *recipe = raft_malloc(sizeof *recipe);
    bool is_etcd =
        raft_recipe_read(spec, "recipe", recipe, why, sizeof why) == RAFT_OK && recipe->is_etcd;
    free(recipe);
    return is_etcd;
}

uint32_t raft_recipe_lacks(const struct raft_spec *spec)
{
    char why[256];
    uint32_t abilities = RAFT_CAN_ALL & ~raft_kinds[raft_spec_kind(spec)].lacks;
    if (!raft_spec_has_recipe(spec)) {
        return RAFT_CAN_ALL & ~abilities;
    }

    struct raft_recipe *recipe = raft_malloc(sizeof *recipe);
    if (raft_recipe_read(spec, "recipe", recipe, why, sizeof why) == RAFT_OK) {
        if (spec->is_embedded && recipe->put.source != RAFT_RECIPE_NONE) {
            abilities &= ~(uint32_t)(RAFT_CAN_TAKE_COMMANDS | RAFT_CAN_DEDUPLICATE |
                                     RAFT_CAN_SHOW_VALUE | RAFT_CAN_REDIRECT);
        }
        if (recipe->has_udp || recipe->is_etcd) {
            abilities |= RAFT_CAN_LOSE;
        }
        if ((recipe->probes_count > 0 && !recipe->reads_traffic) || recipe->is_etcd) {
            abilities |= RAFT_CAN_SHOW_ROLE;
        }
        if (recipe->reads_traffic) { /* The view adds SHOW_ROLE when a leader was seen. */
            abilities |= RAFT_CAN_SHOW_AT_ONCE;
        }
        if (recipe->has_rest) {
            abilities |= RAFT_CAN_ASK_LEADER;
        }
        if (recipe->has_rest || raft_recipe_has_rule(recipe, RAFT_RECIPE_VOTERS)) {
            abilities |= RAFT_CAN_SHOW_VOTERS;
        }
    }

    free(recipe);
    return RAFT_CAN_ALL & ~abilities;
}
