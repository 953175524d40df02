/* SPDX-License-Identifier: MIT
 *
 * Parses and checks the keys of a recipe; recipe_step_fields.c does that for each of its steps.
 * raft_spec_take_recipe() copies the keys from a cluster file into spec->recipe as JSON, and
 * raft_recipe_read() parses that.
 */
#include "spec/recipe.h"

#include <string.h>

#include "base/text.h"
#include "spec/recipe_fields.h"
#include "spec/recipe_placeholders.h"

#define RECIPE(member) RAFT_FIELD_MEMBER(raft_recipe, member)

static bool is_any_text(const char *)
{
    return true;
}

static bool is_inside_folder(const char *name)
{
    return name[0] != 0 && name[0] != '/' && strstr(name, "..") == nullptr;
}

static void take_probes(struct raft_fields *fields, const struct raft_tree *value)
{
    struct raft_recipe *recipe = fields->into;
    if (value->kind != RAFT_TREE_LIST) {
        raft_recipe_read_step(fields, value, &recipe->probes[recipe->probes_count++], IN_PROBE,
                              nullptr);
    } else if (value->count > RAFT_RECIPE_STEPS_MAX) {
        raft_fields_complain(fields, value, "too many probes (the maximum is %d)",
                             RAFT_RECIPE_STEPS_MAX);
    } else {
        for (const struct raft_tree *at = value->first; at != nullptr; at = at->next) {
            raft_recipe_read_step(fields, at, &recipe->probes[recipe->probes_count++], IN_PROBE,
                                  nullptr);
        }
    }
}

/* Reads put, get or cas. */
static void take_request(struct raft_fields *fields, const struct raft_tree *value)
{
    struct raft_recipe *recipe = fields->into;
    if (strcmp(value->key, "get") == 0) {
        raft_recipe_read_step(fields, value, &recipe->get, IN_CLIENT, "value");
    } else {
        raft_recipe_read_step(fields, value,
                              strcmp(value->key, "put") == 0 ? &recipe->put : &recipe->cas,
                              IN_CLIENT, "ok");
    }
}

/* Without `ok`, a truncated response would look like a list that has lost its other values. */
static void take_list(struct raft_fields *fields, const struct raft_tree *value)
{
    struct raft_recipe *recipe = fields->into;
    raft_recipe_read_step(fields, value, &recipe->list, IN_LIST, "value");

    if (!fields->failed && recipe->list.rules[RAFT_RECIPE_OK][0] == 0) {
        raft_fields_complain(fields, value,
                             "ok is missing: expected a rule that matches only a complete list");
    }
}

static void take_snapshot(struct raft_fields *fields, const struct raft_tree *value)
{
    struct raft_recipe *recipe = fields->into;
    raft_recipe_read_step(fields, value, &recipe->snapshot, IN_SNAPSHOT, "ok");
}

static void take_transfer(struct raft_fields *fields, const struct raft_tree *value)
{
    struct raft_recipe *recipe = fields->into;
    raft_recipe_read_step(fields, value, &recipe->transfer, IN_TRANSFER, "ok");
}

/* Reads hash or position. */
static void take_replica_step(struct raft_fields *fields, const struct raft_tree *value)
{
    struct raft_recipe *recipe = fields->into;
    bool is_hash = strcmp(value->key, "hash") == 0;
    struct raft_recipe_step *step = is_hash ? &recipe->hash : &recipe->position;
    raft_recipe_read_step(fields, value, step, is_hash ? IN_HASH : IN_POSITION, "value");
    if (fields->failed) {
        return;
    }

    if (step->rules[RAFT_RECIPE_REVISION][0] == 0) {
        raft_fields_complain(fields, value,
                             "revision is missing: expected a rule that finds the number of the "
                             "newest change of the data");
        return;
    }

    /* The hash of a newer revision would differ from that of a node which lags behind. */
    bool names_revision = raft_recipe_placeholder_is_in(step->target, RAFT_WORD_REVISION) ||
                          raft_recipe_placeholder_is_in(step->body, RAFT_WORD_REVISION) ||
                          raft_recipe_placeholder_is_in(step->send, RAFT_WORD_REVISION);
    if (is_hash && !names_revision) {
        raft_fields_complain(fields, value,
                             "the request does not send the revision; add {revision} to it");
    }
}

static void take_login(struct raft_fields *fields, const struct raft_tree *value)
{
    struct raft_recipe *recipe = fields->into;
    raft_recipe_read_step(fields, value, &recipe->login, IN_LOGIN, "value");

    if (!fields->failed && recipe->login.rules[RAFT_RECIPE_WHEN][0] == 0) {
        raft_fields_complain(fields, value,
                             "when is missing: expected a rule that matches a response which asks "
                             "for a login");
    }
}

static void take_before_start(struct raft_fields *fields, const struct raft_tree *value)
{
    struct raft_recipe_step *step = &((struct raft_recipe *)fields->into)->before_start;
    if (value->kind != RAFT_TREE_TEXT || value->bytes >= sizeof step->target) {
        raft_fields_expect(fields, value, "a command of 1 to 1023 bytes" QUOTES);
        return;
    }

    step->source = RAFT_RECIPE_COMMAND;
    step->line = value->line;
    memcpy(step->target, value->text, value->bytes + 1);
    raft_recipe_check_command(fields, value);
    raft_recipe_check_value(fields, value, RAFT_RECIPE_IN_NODE);
}

static void take_member_step(struct raft_fields *fields, const struct raft_tree *value)
{
    struct raft_recipe *recipe = fields->into;
    enum raft_recipe_member_step step = 0;
    while (strcmp(value->key, raft_recipe_member_step_name(step)) != 0) {
        step++;
    }

    raft_recipe_read_step(fields, value, &recipe->members[step], IN_MEMBER,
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
    raft_recipe_check_command(fields, command);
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
        raft_recipe_read_step(fields, at, &sequence->steps[sequence->count++], IN_SEQUENCE, "ok");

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

static bool is_shell_name(const char *name)
{
    static const char letters[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ_0123456789";
    return name[strspn(name, letters)] == 0 && strspn(name, "0123456789") == 0;
}

/* Reads `env` or `client_env`. */
static void take_env(struct raft_fields *fields, const struct raft_tree *map)
{
    struct raft_recipe *recipe = fields->into;
    bool is_for_clients = strcmp(map->key, "client_env") == 0;
    struct raft_recipe_pairs *env = is_for_clients ? &recipe->client_env : &recipe->env;
    if (map->kind != RAFT_TREE_MAP || map->count > RAFT_RECIPE_PAIRS_MAX) {
        raft_fields_expect(fields, map, "a map of at most %d variables", RAFT_RECIPE_PAIRS_MAX);
    }

    for (const struct raft_tree *at = map->first; !fields->failed && at != nullptr; at = at->next) {
        size_t bytes = strlen(at->key);
        if (bytes == 0 || bytes >= sizeof env->list[0].name || strchr(at->key, '=') != nullptr) {
            raft_fields_complain(fields, at,
                                 "expected a variable name of 1 to 255 bytes, without =");
        } else if (is_for_clients && !is_shell_name(at->key)) {
            raft_fields_complain(fields, at, "expected a variable name of letters, digits and _");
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

static const struct raft_fields_row refuse_rows[] = {
    {"names", TEXT((raft_recipe, refused_names)), .needed = IN_FILE,
     .wanted = "flags and variables, such as '--cert-file KV_CERT_*'",
     .about = "The flags and environment variables, separated by spaces."},
    {"reason", TEXT((raft_recipe, refusal)), .needed = IN_FILE,
     .wanted = "a string of 1 to 255 bytes", .about = "Why they are refused, and what to do."},
};

static void take_refuse(struct raft_fields *fields, const struct raft_tree *map)
{
    /* It has complained of any mistake. */
    (void)raft_fields_read(fields, map, (struct raft_fields_rows)ROWS(refuse_rows));
}

static const struct raft_fields_row confine_rows[] = {
    {"paths", TEXT((raft_recipe, confine.paths)), .wanted = "flags and keys, such as --data-dir",
     .about = "The flags and keys whose paths must stay in the node's directory."},
    {"addresses", TEXT((raft_recipe, confine.addresses)),
     .wanted = "flags and keys, such as --join",
     .about = "The flags and keys whose addresses must be placeholders."},
    {"settings", TEXT((raft_recipe, confine.settings)), .wanted = "flags, such as --config",
     .about = "The flags that load settings, in which those keys are checked."},
    {"unchecked", TEXT((raft_recipe, confine.unchecked)),
     .wanted = "flags and keys, such as include",
     .about = "The flags and keys that are refused, because they load unknown settings."},
};

void raft_recipe_take_confine(struct raft_fields *fields, const struct raft_tree *map)
{
    struct raft_recipe *recipe = fields->into;
    recipe->confine.is_given =
        raft_fields_read(fields, map, (struct raft_fields_rows)ROWS(confine_rows));
}

static const struct raft_fields_row exit_rows[] = {
    {"code", RAFT_FIELD_NUMBER, RECIPE(intended_exit.code), .max = 255,
     .wanted = "an exit code 0..255", .names_max = true, .about = "The program's exit code."},
    {"log", TEXT((raft_recipe, intended_exit.log)),
     .wanted = "a regular expression of 1 to 255 bytes",
     .about = "Matches a line that the program prints before it exits."},
};

static void take_intended_exit(struct raft_fields *fields, const struct raft_tree *map)
{
    struct raft_recipe *recipe = fields->into;
    if (map->kind != RAFT_TREE_MAP || map->count == 0) {
        raft_fields_expect(fields, map, "a map such as {code: 1} or {log: 'lease lost'}");
        return;
    }

    (void)raft_fields_read(fields, map,
                           (struct raft_fields_rows)ROWS(exit_rows)); /* It complains. */
    recipe->intended_exit.has_code = raft_tree_find(map, "code") != nullptr;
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

static const struct raft_fields_shape backup_shape = {RAFT_TYPE_MAP, 0, "backup", ROWS(tool_rows),
                                                      .form = IN_BACKUP};
static const struct raft_fields_shape restore_shape = {RAFT_TYPE_MAP, 0, "restore", ROWS(tool_rows),
                                                       .form = IN_RESTORE};
static const struct raft_fields_shape tls_shape = {RAFT_TYPE_MAP, 0, "tls", ROWS(tls_rows),
                                                   .form = IN_FILE};
static const struct raft_fields_shape refuse_shape = {RAFT_TYPE_MAP, 0, "refuse", ROWS(refuse_rows),
                                                      .form = IN_FILE};
static const struct raft_fields_shape confine_shape = {RAFT_TYPE_MAP, 0, "confine",
                                                       ROWS(confine_rows), .form = IN_FILE};
static const struct raft_fields_shape exit_shape = {RAFT_TYPE_MAP, 0, "intended_exit",
                                                    ROWS(exit_rows), .form = IN_FILE};
static const struct raft_fields_shape command_shape = {.types = RAFT_TYPE_SCALAR};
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
    {"files", .take = take_pairs, .shape = &raft_recipe_pairs_shape,
     .about = "The names and contents of files to create in each node's directory."},
    {"roles", .take = take_pairs, .shape = &raft_recipe_pairs_shape,
     .about = "A map from the server's role names to leader, follower and candidate."},
    {"probe", .take = take_probes, .shape = &raft_recipe_probes_shape,
     .about = "The steps that read a node's state."},
    {"put", .take = take_request, .shape = &raft_recipe_request_shape,
     .about = "The step that writes a key."},
    {"get", .take = take_request, .shape = &raft_recipe_request_shape,
     .about = "The step that reads a key."},
    {"cas", .take = take_request, .shape = &raft_recipe_request_shape,
     .about = "The step that writes a key only if it has the expected value."},
    {"list", .take = take_list, .shape = &raft_recipe_list_shape,
     .about = "The step that reads all values, so that chaos can check a queue for lost messages."},
    {"snapshot", .take = take_snapshot, .shape = &raft_recipe_snapshot_shape,
     .about = "The step that makes a server take a snapshot."},
    {"transfer", .take = take_transfer, .shape = &raft_recipe_transfer_shape,
     .about = "The step that makes the leader transfer its leadership."},
    {"hash", .take = take_replica_step, .shape = &raft_recipe_hash_shape,
     .about = "The step that hashes a node's data at {revision}, to compare the replicas."},
    {"position", .take = take_replica_step, .shape = &raft_recipe_position_shape,
     .about = "The step that reads a node's applied index together with its revision."},
#define X(name, text, purpose)                                                                     \
    {text, .take = take_member_step, .shape = &raft_recipe_member_shape, .about = purpose},
    RAFT_RECIPE_MEMBER_STEPS(X)
#undef X
        {"auto_join", RAFT_FIELD_BOOL, RECIPE(auto_join),
         .about = "Set to true if a new server joins by itself, before any add step."},
    {"forwards_changes", RAFT_FIELD_BOOL, RECIPE(forwards_changes),
     .about = "Set to true if a follower passes a change of the members on to the leader."},
    {"stop_before_remove", RAFT_FIELD_BOOL, RECIPE(stop_before_remove),
     .about = "Set to true if a server must be stopped before its remove step."},
    {"add_args", TEXT((raft_recipe, add_args)), .wanted = "a string of 1 to 1023 bytes" QUOTES,
     .about = "Further arguments for the nodes that member add creates."},
    {"removed", TEXT((raft_recipe, removed)), .wanted = "a regular expression of 1 to 255 bytes",
     .about = "Matches the last output of a server that was removed and can never return."},
    {"setup", .take = take_sequence, .shape = &raft_recipe_sequence_shape,
     .about = "The steps that run once per cluster, when all nodes are up."},
    {"before_start", .take = take_before_start, .shape = &command_shape,
     .about = "A command that runs before each start of a node, for one node at a time."},
    {"after_start", .take = take_sequence, .shape = &raft_recipe_sequence_shape,
     .about = "The steps that run on every node whenever it starts."},
    {"all_vote", RAFT_FIELD_BOOL, RECIPE(all_vote),
     .about = "Set to true if every node should become a voter."},
    {"max_nodes", RAFT_FIELD_NUMBER, RECIPE(max_nodes), .min = 1, .max = RAFT_NODES_MAX,
     .wanted = "a number of nodes", .names_max = true,
     .about = "The largest number of nodes that the server supports."},
    {"stops_children", RAFT_FIELD_BOOL, RECIPE(stops_children),
     .about = "Set to true if the server stops its other processes, so that only it gets SIGTERM."},
    {"stop_code", RAFT_FIELD_NUMBER, RECIPE(stop_code), .min = 1, .max = 255,
     .wanted = "an exit code 1..255", .names_max = true,
     .about = "The code with which the server exits after an orderly stop, if it is not 0."},
    {"intended_exit", .take = take_intended_exit, .shape = &exit_shape,
     .about = "An exit that is no crash, and after which the node is started again."},
    {"sync_at_up", RAFT_FIELD_BOOL, RECIPE(sync_at_up),
     .about = "Treat everything that the servers write before up returns as synced."},
    {"owner_only", RAFT_FIELD_BOOL, RECIPE(owner_only),
     .about = "Refuse all users but the cluster's owner and root on the servers' TCP ports."},
    {"refuses_root", RAFT_FIELD_BOOL, RECIPE(refuses_root),
     .about = "Set to true if the server does not run as root."},
    {"needs", .take = raft_recipe_take_needs, .shape = &raft_recipe_needs_shape,
     .about = "The clusters that this application runs on, by name."},
    {"env", .take = take_env, .shape = &raft_recipe_pairs_shape,
     .about = "Environment variables for the server."},
    {"client_env", .take = take_env, .shape = &raft_recipe_pairs_shape,
     .about = "Environment variables for the programs of steps, which port --env also prints."},
    {"refuse", .take = take_refuse, .shape = &refuse_shape,
     .about = "The flags and variables that a user cannot give to the server."},
    {"confine", .take = raft_recipe_take_confine, .shape = &confine_shape,
     .about = "The flags and settings that can lead to data or addresses outside the cluster."},
    {"concatenate", TEXT((raft_recipe, concatenate)), .wanted = "flags, such as '-c --config'",
     .about = "The spellings of a flag whose files are joined, because the server reads only one."},
    {"fixed", TEXT((raft_recipe, fixed)), .wanted = "flags, such as '--name --data-dir'",
     .about = "The server's flags that no command may change, separated by spaces."},
    {"once", TEXT((raft_recipe, once)), .wanted = "flags, such as --force-new-cluster",
     .about = "The server's flags that apply to one start only, separated by spaces."},
    {"discard", RAFT_FIELD_TEXT, .is_fine = is_inside_folder, RECIPE(discard),
     .wanted = "a file name of at most 255 bytes that does not contain .. or start with /",
     .about = "A file in the node's directory that is deleted before each start."},
    {"backup", .take = take_tool, .shape = &backup_shape,
     .about = "The step that saves a node's data in {file}."},
    {"restore", .take = take_tool, .shape = &restore_shape,
     .about = "The step that replaces the data with that in {file}."},
    {"ignore_env", TEXT((raft_recipe, ignore_env)), .wanted = "name prefixes, such as VAULT_",
     .about = "Environment variables with these prefixes are not passed to the server."},
    {"step_env", RAFT_FIELD_TEXT, .is_fine = is_any_text, RECIPE(step_env),
     .wanted = "names of variables, such as CONSUL_HTTP_TOKEN",
     .about = "The only environment variables, besides the basic ones, that steps get."},
    {"headers", .take = take_headers, .shape = &raft_recipe_pairs_shape,
     .about = "The headers of every http and grpc step."},
    {"login", .take = take_login, .shape = &raft_recipe_login_shape,
     .about = "The step that obtains a token, which a header sends as {login}."},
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
        raft_recipe_check_command(&fields, raft_tree_find(root, "helper"));
        raft_recipe_check_value(&fields, raft_tree_find(root, "helper"), RAFT_RECIPE_IN_NODE);
    }

    if (!fields.failed && recipe->add_args[0] != 0) {
        raft_recipe_check_command(&fields, raft_tree_find(root, "add_args"));
        raft_recipe_check_value(&fields, raft_tree_find(root, "add_args"), RAFT_RECIPE_IN_NODE);
    }

    if (error == RAFT_OK && !fields.failed && raft_tree_find(root, "owner_only") == nullptr) {
        recipe->owner_only = !spec->is_embedded && recipe->package[0] != '\0';
    }

    recipe->has_step_env = error == RAFT_OK && raft_tree_find(root, "step_env") != nullptr;
    recipe->is_etcd = recipe->wire == RAFT_RECIPE_ETCD;
    recipe->taps_traffic = recipe->wire == RAFT_RECIPE_AUTO && raft_spec_runs_program(spec) &&
                           !spec->is_embedded && recipe->needs_count == 0;
    recipe->reads_traffic = recipe->taps_traffic && !probes_raft_state(recipe);

    raft_tree_free(&root);
    return fields.failed ? RAFT_INVALID : error;
}
