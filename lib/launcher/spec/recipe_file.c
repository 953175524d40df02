/* SPDX-License-Identifier: MIT */
/* Copies the keys of a recipe from a cluster file into spec->recipe as JSON, and checks them. */
#include <arpa/inet.h>
#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/lookalike.h"
#include "base/text.h"
#include "spec/program.h"
#include "spec/recipe_bytes.h"
#include "spec/recipe_rules.h"
#include "spec/spec_reading.h"

static void append_json_string(struct raft_spec *spec, const char *text, const char *end)
{
    char *quoted = raft_json_quote(text, strlen(text));
    raft_text_append(spec->recipe, sizeof spec->recipe, "%s%s", quoted, end);
    free(quoted);
}

static bool has_key(const struct raft_tree *at, const char *key)
{
    return at != nullptr && at->key != nullptr && strcmp(at->key, key) == 0;
}

static bool is_needs(const struct raft_tree *at)
{
    return has_key(at, "needs") && at->parent->parent == nullptr;
}

/* Appends the absolute path of a file. A symbolic link stays: it may be renewed. */
static void append_file(struct raft_fields *fields, const struct raft_tree *at)
{
    /* Such a file is created with the cluster. */
    if (raft_text_starts_with(at->text, RAFT_RECIPE_IN_SHARED)) {
        append_json_string(fields->into, at->text, "");
        return;
    }

    char folder[PATH_MAX];
    char path[PATH_MAX];
    raft_spec_find_folder(fields->file, folder);
    if (!raft_spec_find_file(folder, at->text, path)) { /* The text may be a pasted key. */
        raft_fields_complain(fields, at,
                             "expected the path of an existing file, relative to this file%s",
                             is_needs(at->parent) ? ", or a map such as {like: etcd}" : "");
    } else if (access(path, R_OK) != 0) {
        raft_fields_complain(fields, at, "cannot read %s: %s", path, strerror(errno));
    } else {
        append_json_string(fields->into, path, "");
    }
}

/* Whether this scalar names a file, relative to the cluster file. */
static bool is_path(const struct raft_tree *at)
{
    return has_key(at->parent, "tls") || is_needs(at->parent) ||
           (has_key(at, "file") && is_needs(at->parent->parent));
}

/* Appends a key with its scalar, or with the opening bracket of its list or map. Line breaks come
 * first, until the value has the same line as in the file; *line is the line reached so far. */
static void append_value_start(struct raft_fields *fields, const struct raft_tree *at,
                               uint32_t *line)
{
    struct raft_spec *spec = fields->into;
    /* Looks for typographic quotes and the like. In a command, check_target() does that. */
    bool is_command =
        at->key != nullptr && (strcmp(at->key, "command") == 0 || strcmp(at->key, "session") == 0);
    bool may_have_lookalike = at->is_plain && !is_command;
    const char *lookalike = may_have_lookalike ? raft_text_find_lookalike(at->text) : nullptr;
    if (lookalike != nullptr) { /* At the start of the text it is an error, else a notice. */
        (raft_text_lookalike(at->text) != nullptr ? raft_fields_complain : raft_fields_notice)(
            fields, at, "%s; put the text in plain quotes if you mean that character", lookalike);
    }

    for (; *line < at->line && *line < sizeof spec->recipe; ++*line) {
        raft_text_append(spec->recipe, sizeof spec->recipe, "\n");
    }

    if (at->key != nullptr) {
        append_json_string(spec, at->key, ":");
    }

    if (at->kind == RAFT_TREE_LIST || at->kind == RAFT_TREE_MAP) {
        int brackets = at->count == 0 ? 2 : 1; /* An empty one is closed at once. */
        raft_text_append(spec->recipe, sizeof spec->recipe, "%.*s", brackets,
                         at->kind == RAFT_TREE_MAP ? "{}" : "[]");
    } else if (is_path(at)) {
        append_file(fields, at);
    } else {
        append_json_string(spec, at->text, "");
    }
}

/* Appends a key of the file with all below it, depth first, as JSON whose scalars are strings. */
static void append_tree(struct raft_fields *fields, const struct raft_tree *top, uint32_t *line)
{
    struct raft_spec *spec = fields->into;
    for (const struct raft_tree *at = top;; at = at->next) {
        append_value_start(fields, at, line);
        while (at->first != nullptr) {
            at = at->first;
            append_value_start(fields, at, line);
        }

        for (; at != top && at->next == nullptr;
             at = at->parent) { /* Closes the finished parents. */
            raft_text_append(spec->recipe, sizeof spec->recipe, at->key != nullptr ? "}" : "]");
        }

        if (at == top) {
            return;
        }
        raft_text_append(spec->recipe, sizeof spec->recipe, ",");
    }
}

/* Whether the value of this key has a word such as "{old}". "${old}" does not count. */
static bool has_word(const struct raft_tree *step, const char *key, const char *word)
{
    const struct raft_tree *value = raft_tree_find(step, key);
    const char *at = value != nullptr ? strstr(value->text, word) : nullptr;
    while (at != nullptr && at > value->text && at[-1] == '$') {
        at = strstr(at + 1, word);
    }
    return at != nullptr;
}

/* Whether the request of a step has one of these words. */
static bool sends_word(const struct raft_tree *step, const char *word, const char *word64)
{
    static const char *const keys[] = {"http", "command", "body", "send"};
    bool is_sent = false;
    for (size_t i = 0; i < sizeof keys / sizeof keys[0]; i++) {
        is_sent |= has_word(step, keys[i], word) || has_word(step, keys[i], word64);
    }
    return is_sent;
}

/* A get may ask for all keys, and select one with the rule for its value. */
static bool selects_key(const struct raft_tree *step)
{
    return strcmp(step->key, "get") == 0 &&
           (has_word(step, "value", "{key}") || has_word(step, "value", "{key64}"));
}

/* A request that does not send its key and values would make a correct server look unsafe. */
static void check_sends(struct raft_fields *fields, const struct raft_tree *step)
{
    /* A queue has no keys, and they matter only if a step reads them. Another server may have only
     * one value, so it gets only a notice. */
    bool is_read = raft_tree_find(step->parent, "get") != nullptr ||
                   raft_tree_find(step->parent, "cas") != nullptr;
    bool needs_key = is_read && raft_tree_find(step->parent, "list") == nullptr;

    if (strcmp(step->key, "get") != 0 && !sends_word(step, "{value}", "{value64}")) {
        raft_fields_complain(fields, step,
                             "the request does not send the value; add {value} or {value64} to it");
    } else if (strcmp(step->key, "cas") == 0 && !sends_word(step, "{old}", "{old64}")) {
        raft_fields_complain(
            fields, step,
            "the request does not send the expected value; add {old} or {old64} to it");
    } else if (needs_key && !sends_word(step, "{key}", "{key64}") && !selects_key(step)) {
        raft_fields_notice(fields, step,
                           "the request does not send {key}, so all keys would share one value");
    }
}

enum { IN_PUT = 1, IN_GET = 2, IN_CAS = 4, IN_SEQUENCE = 8, IN_ACTION = 16, IN_LIST = 32 };
enum { IN_CHANGE = 64, IN_LOOKUP = 128 };

/* Refuses the keys that a request would ignore. A stored recipe may have them and must still open,
 * so raft_recipe_read() does not check this. */
static void check_request(struct raft_fields *fields, const struct raft_tree *step, unsigned kind)
{
    static const struct {
        const char *key;
        unsigned kinds;
        const char *names;
    } keys[] = {{"ok", IN_PUT | IN_CAS | IN_LIST | IN_SEQUENCE | IN_ACTION | IN_CHANGE,
                 "put, cas, list and setup support"},
                {"value", IN_GET | IN_LIST | IN_LOOKUP, "get and list support"},
                {"base64", IN_GET, "get supports"},
                {"differs", IN_CAS, "cas supports"},
                {"missing", IN_PUT | IN_GET | IN_CAS, "put, get and cas support"},
                {"refused", IN_PUT | IN_GET | IN_CAS | IN_LIST | IN_CHANGE,
                 "put, get, cas and list support"}};

    for (size_t k = 0; k < sizeof keys / sizeof keys[0]; k++) {
        const struct raft_tree *key = raft_tree_find(step, keys[k].key);
        if (key != nullptr && (keys[k].kinds & kind) == 0) {
            raft_fields_complain(fields, key, "only %s this field", keys[k].names);
        }
    }

    const struct raft_tree *body = raft_tree_find(step, "body");
    if (body != nullptr && raft_tree_find(step, "send") != nullptr &&
        !has_word(step, "send", "{body}")) {
        raft_fields_complain(fields, body,
                             "the body is never sent; add {body} to the \"send\" field");
    }

    if ((kind & (IN_PUT | IN_GET | IN_CAS)) != 0) {
        check_sends(fields, step);
    }
}

static void check_requests(struct raft_fields *fields, const struct raft_tree *root)
{
    static const struct {
        const char *key;
        unsigned kind;
    } requests[] = {{"put", IN_PUT},         {"get", IN_GET},
                    {"cas", IN_CAS},         {"list", IN_LIST},
                    {"snapshot", IN_ACTION}, {"transfer", IN_ACTION},
                    {"setup", IN_SEQUENCE},  {"after_start", IN_SEQUENCE},
                    {"add", IN_CHANGE},      {"promote", IN_CHANGE},
                    {"leave", IN_CHANGE},    {"remove", IN_CHANGE},
                    {"lookup", IN_LOOKUP}};

    for (size_t i = 0; i < sizeof requests / sizeof requests[0]; i++) {
        const struct raft_tree *step = raft_tree_find(root, requests[i].key);
        bool is_list = step != nullptr && step->kind == RAFT_TREE_LIST;
        for (step = is_list ? step->first : step; !fields->failed && step != nullptr;
             step = is_list ? step->next : nullptr) {
            check_request(fields, step, requests[i].kind);
        }
    }
}

const struct raft_tree *raft_recipe_find_next(const struct raft_tree *at,
                                              const struct raft_tree *top)
{
    if (at->first != nullptr) {
        return at->first;
    }

    while (at != top && at->next == nullptr) {
        at = at->parent;
    }
    return at != top ? at->next : nullptr;
}

/* `top` is a key of the file. A server starts before `setup`, so its start cannot use a value. */
static void check_kept_words(struct raft_fields *fields, const struct raft_tree *top,
                             const struct raft_recipe *recipe)
{
    bool is_for_start = strcmp(top->key, "run") == 0 || strcmp(top->key, "files") == 0 ||
                        strcmp(top->key, "each") == 0 || strcmp(top->key, "env") == 0 ||
                        strcmp(top->key, "helper") == 0 || strcmp(top->key, "add_args") == 0 ||
                        strcmp(top->key, "before_start") == 0;
    for (const struct raft_tree *at = top; at != nullptr; at = raft_recipe_find_next(at, top)) {
        for (const char *word = strstr(at->text, "{setup."); word != nullptr;
             word = strstr(word + 1, "{setup.")) {
            if (word > at->text && word[-1] == '$') {
                continue;
            }

            if (raft_recipe_find_kept(recipe, word) == nullptr) {
                raft_fields_complain(fields, at, "no setup step defines %.*s}",
                                     (int)strcspn(word, "} "), word);
            } else if (is_for_start) {
                raft_fields_complain(
                    fields, at, "the server starts before setup: use the value in after_start");
            }
        }
    }
}

/* Warns of two ways to write a byte that send something else. `top` is a key of the file. */
static void check_bytes(struct raft_fields *fields, const struct raft_tree *top)
{
    for (const struct raft_tree *at = top; at != nullptr; at = raft_recipe_find_next(at, top)) {
        const char *hex = strstr(at->text, RAFT_RECIPE_HEX);
        if (at->key == nullptr || hex == nullptr || raft_recipe_measure_hex(hex) == 0) {
            continue;
        }

        /* In UTF-8, the characters U+0080 to U+00FF begin with one of these two bytes. */
        if (strcmp(at->key, "send") != 0) {
            raft_fields_notice(fields, at, "{hex:...} stands for bytes only in send");
        } else if (strpbrk(at->text, "\xc2\xc3") != nullptr) {
            raft_fields_notice(fields, at,
                               "a character from \\x80 to \\xff is sent as two bytes of UTF-8; "
                               "write a single byte as {hex:ff}");
        }
    }
}

static bool is_rule(const struct raft_tree *at)
{
    if (at->parent->key != nullptr && strcmp(at->parent->key, "keep") == 0) {
        return true;
    }

    for (enum raft_recipe_rule rule = 0; rule < RAFT_RECIPE_RULES; rule++) {
        if (strcmp(at->key, raft_recipe_rule_name(rule)) == 0) {
            return true;
        }
    }
    return strcmp(at->key, "until") == 0;
}

/* Returns the words that a rule may have in the steps of this key, as bits of recipe_rules.h. */
static unsigned find_rule_words(const char *step, const struct raft_tree *rule)
{
    if (strcmp(step, "get") == 0) {
        return RAFT_RECIPE_RULE_KEY;
    }
    if (strcmp(step, "put") == 0) {
        return RAFT_RECIPE_RULE_KEY | RAFT_RECIPE_RULE_VALUE;
    }
    if (strcmp(step, "cas") == 0) {
        return RAFT_RECIPE_RULE_KEY | RAFT_RECIPE_RULE_VALUE | RAFT_RECIPE_RULE_OLD;
    }

    bool is_sequence = strcmp(step, "setup") == 0 || strcmp(step, "after_start") == 0;
    return is_sequence && strcmp(rule->key, "ok") == 0 ? RAFT_RECIPE_RULE_NODE : 0;
}

/* A word that stayed literal would make its rule miss every response. A stored recipe may have one
 * and must still open, so raft_recipe_read() does not check this. `top` is a key of the file. */
static void check_rule_words(struct raft_fields *fields, const struct raft_tree *top)
{
    static const char *const steps[] = {"probe",       "put",      "get",      "cas",
                                        "list",        "snapshot", "transfer", "setup",
                                        "after_start", "hash",     "position", "login"};
    bool has_steps = false;
    for (size_t i = 0; i < sizeof steps / sizeof steps[0]; i++) {
        has_steps |= strcmp(top->key, steps[i]) == 0;
    }

    for (const struct raft_tree *at = top; has_steps && at != nullptr;
         at = raft_recipe_find_next(at, top)) {
        if (at->key == nullptr || !is_rule(at)) {
            continue;
        }

        char why[128];
        const char *word = raft_recipe_find_stray_word(at->text, find_rule_words(top->key, at));
        if (word != nullptr) {
            int bytes = (int)strcspn(word, "}");
            raft_fields_complain(fields, at,
                                 "%.*s} cannot be used in this rule; to match these characters, "
                                 "write \\%.*s}",
                                 bytes, word, bytes, word);
        } else if (strstr(at->text, "\\{") == nullptr &&
                   !raft_recipe_check_words(at->text, RAFT_RECIPE_IN_NODE | RAFT_RECIPE_IN_CLIENT,
                                            why, sizeof why)) {
            raft_fields_notice(fields, at, "%s",
                               why); /* It may be text that only looks mistyped. */
        }
    }
}

static void check_all_vote(struct raft_fields *fields, const struct raft_tree *root,
                           const struct raft_recipe *recipe)
{
    if (recipe->all_vote && !raft_recipe_has_rule(recipe, RAFT_RECIPE_VOTERS)) {
        raft_fields_notice(fields, raft_tree_find(root, "all_vote"),
                           "this field has no effect unless a probe has a voters rule");
    }
}

/* A change of the members is complete only when the server's own list shows it. */
static void check_members(struct raft_fields *fields, const struct raft_tree *root,
                          const struct raft_recipe *recipe)
{
    static const struct {
        const char *key;
        enum raft_recipe_rule rule;
    } needs[] = {{"add", RAFT_RECIPE_VOTERS},
                 {"auto_join", RAFT_RECIPE_VOTERS},
                 {"remove", RAFT_RECIPE_VOTERS},
                 {"removed", RAFT_RECIPE_VOTERS},
                 {"promote", RAFT_RECIPE_LEARNERS}};
    const struct raft_spec *spec = fields->into;

    for (size_t i = 0; i < sizeof needs / sizeof needs[0]; i++) {
        const struct raft_tree *key = raft_tree_find(root, needs[i].key);
        if (key != nullptr && !raft_recipe_has_rule(recipe, needs[i].rule)) {
            raft_fields_complain(fields, key, "this field requires a probe with a %s rule",
                                 raft_recipe_rule_name(needs[i].rule));
        }
    }

    const struct raft_tree *remove = raft_tree_find(root, "remove");
    bool has_index =
        strstr(spec->program, "{index}") != nullptr || strstr(spec->recipe, "{index}") != nullptr;
    if (remove != nullptr && has_index) {
        raft_fields_complain(fields, remove,
                             "a removal would change the {index} of other nodes; use {id} instead");
    }
}

static void check_list(struct raft_fields *fields, const struct raft_tree *root)
{
    const struct raft_tree *list = raft_tree_find(root, "list");
    if (list == nullptr) {
        return;
    }

    if (raft_tree_find(root, "put") == nullptr) {
        raft_fields_complain(fields, list, "this step requires a put step");
    } else if (raft_tree_find(root, "get") != nullptr) {
        raft_fields_complain(fields, list,
                             "chaos reads the writes back with either get or list; omit one");
    }
}

static void check_position(struct raft_fields *fields, const struct raft_tree *root)
{
    const struct raft_tree *position = raft_tree_find(root, "position");
    if (position != nullptr && raft_tree_find(root, "hash") == nullptr) {
        raft_fields_complain(fields, position, "this step requires a hash step");
    }
}

static void check_login(struct raft_fields *fields, const struct raft_tree *root,
                        const struct raft_recipe *recipe)
{
    bool is_sent = false;
    for (size_t i = 0; i < RAFT_RECIPE_HEADERS_MAX; i++) {
        is_sent |= strstr(recipe->headers[i], RAFT_RECIPE_LOGIN) != nullptr;
    }

    const struct raft_tree *login = raft_tree_find(root, "login");
    if (login != nullptr && !is_sent) {
        raft_fields_complain(fields, login,
                             "no header sends the token; add one, as in headers: "
                             "{Authorization: '" RAFT_RECIPE_LOGIN "'}");
    } else if (login == nullptr && is_sent) {
        raft_fields_complain(fields, raft_tree_find(root, "headers"),
                             RAFT_RECIPE_LOGIN " requires a login step");
    }
}

static void check_helper(struct raft_fields *fields, const struct raft_tree *root)
{
    static const char *const node_words[] = {"{id}", "{index}", "{host}", "{folder}", "{peers}"};
    const struct raft_tree *helper = raft_tree_find(root, "helper");
    if (helper == nullptr) {
        for (const struct raft_tree *at = root; at != nullptr;
             at = raft_recipe_find_next(at, root)) {
            if (strstr(at->text, "{helper_port}") != nullptr) {
                raft_fields_complain(fields, at, "{helper_port} requires the field helper");
            }
        }
        return;
    }

    bool names_node = raft_recipe_count_ports(helper->text) > 0;
    for (size_t i = 0; i < sizeof node_words / sizeof node_words[0]; i++) {
        names_node |= has_word(root, "helper", node_words[i]);
    }

    if (names_node) {
        raft_fields_complain(fields, helper,
                             "the helper belongs to no node, so it can use only {helper_port}, "
                             "{shared_folder}, {all} and {count}");
    }
}

static bool is_ipv4_loopback(const char *host)
{
    struct in_addr address;
    if (inet_pton(AF_INET, host, &address) != 1) {
        return false;
    }

    /* The first and the last address of 127.0.0.0/8 name the network and its broadcast. */
    uint32_t number = ntohl(address.s_addr);
    return number >= INADDR_LOOPBACK && number < (INADDR_LOOPBACK | IN_CLASSA_HOST);
}

void raft_spec_take_recipe(struct raft_fields *fields, const struct raft_tree *root,
                           struct raft_recipe *recipe)
{
    struct raft_spec *spec = fields->into;
    uint32_t line = 1;

    snprintf(spec->recipe, sizeof spec->recipe, "{");
    for (const struct raft_tree *at = root->first; at != nullptr; at = at->next) {
        for (size_t i = 0; i < raft_recipe_fields.count; i++) {
            if (strcmp(raft_recipe_fields.rows[i].name, at->key) == 0) {
                raft_text_append(spec->recipe, sizeof spec->recipe, spec->recipe[1] ? "," : "");
                append_tree(fields, at, &line);
            }
        }
    }
    raft_text_append(spec->recipe, sizeof spec->recipe, "}");

    /* A text that fills the buffer may have been cut. */
    if (strlen(spec->recipe) == sizeof spec->recipe - 1) {
        raft_fields_complain(fields, root, "the recipe is larger than %zu bytes",
                             sizeof spec->recipe - 2);
    }

    if (fields->failed) {
        return;
    }

    fields->failed = raft_recipe_read(spec, fields->file, recipe, fields->message,
                                      fields->message_bytes) != RAFT_OK;

    raft_recipe_check_value(fields, raft_tree_find(root, "run"), RAFT_RECIPE_IN_NODE);
    raft_spec_take_needs(fields, root, recipe);
    check_requests(fields, root);
    check_list(fields, root);
    check_position(fields, root);
    check_login(fields, root, recipe);
    check_helper(fields, root);
    check_all_vote(fields, root, recipe);
    check_members(fields, root, recipe);
    for (const struct raft_tree *at = root->first; at != nullptr; at = at->next) {
        check_kept_words(fields, at, recipe);
        check_rule_words(fields, at);
        check_bytes(fields, at);
    }

    /* The address in the file is the server's: move it to node->server. The node's own endpoints
     * belong to raftserver, on 127.0.0.1. */
    for (uint32_t i = 0; i < spec->nodes_count; i++) {
        struct raft_spec_node *node = &spec->nodes[i];
        if (raft_spec_runs_program(spec) && !is_ipv4_loopback(node->endpoint.host)) {
            raft_fields_complain(
                fields, raft_spec_reading_of(fields)->nodes[i],
                "the host must be an address from 127.0.0.1 to 127.255.255.254 if \"run\" is set");
        }

        if (raft_spec_reading_of(fields)->starts[i] != nullptr) {
            raft_fields_complain(fields, raft_spec_reading_of(fields)->starts[i],
                                 "a server cannot have a start state");
        }

        memcpy(node->server.host, node->endpoint.host, sizeof node->server.host);
        node->server.ports[0] = node->endpoint.port;

        /* A port of 0 is chosen later, so it cannot clash. */
        for (uint32_t j = 0; j < i && node->server.ports[0] != 0; j++) {
            if (strcmp(node->server.host, spec->nodes[j].server.host) == 0 &&
                node->server.ports[0] == spec->nodes[j].server.ports[0]) {
                raft_fields_complain(
                    fields, raft_spec_reading_of(fields)->nodes[i],
                    "n%u has the same host and port as n%u: each node needs its own", node->id,
                    spec->nodes[j].id);
            }
        }

        node->endpoint = (struct raft_endpoint){.id = node->id, .host = "127.0.0.1"};
        memcpy(node->http.host, node->endpoint.host, sizeof node->http.host);
    }
}
