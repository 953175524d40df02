/* SPDX-License-Identifier: MIT
 *
 * Prepares a socket server: compiles the rules of its recipe, and replaces the placeholders in its
 * command, its environment and its files.
 */
#include "guest/server/server.h"

#include <arpa/inet.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/text.h"
#include "grpc/steps.h"
#include "guest/server/embedded.h"
#include "spec/program.h"

/* The ports that no file gives. They have gaps, because a server may also use the next ones. */
enum { FIRST_PORT = 17000, PORTS_PER_NODE = 10, PORTS_PER_KIND = 1000 };
/* The system calls of all nodes in one run. A request over HTTP needs a few hundred. */
enum { CALLS_MAX = 20 * 1000 * 1000 };

/* The texts of one raft_virtual_command. */
struct node_command {
    struct raft_virtual_command command;
    struct raft_words words;
    char *argv[RAFT_WORDS_MAX + 1];
    char **environment;
    size_t variables;
    struct raft_virtual_file files[RAFT_RECIPE_PAIRS_MAX];
};

static bool fail(struct raft_virtual_end *end, enum raft_virtual_cause cause, const char *text)
{
    *end = (struct raft_virtual_end){.cause = cause};
    raft_text_format(end->text, sizeof end->text, "%s", text);
    return false;
}

/* -- commands ---------------------------------------------------------------------------------- */

static uint16_t choose_port(const struct raft_recipe *recipe, uint32_t index, uint32_t kind)
{
    uint32_t base = raft_recipe_base_port(recipe, kind);
    if (base != 0) {
        return (uint16_t)MIN(base + index, UINT16_MAX);
    }
    return (uint16_t)(FIRST_PORT + PORTS_PER_KIND * kind + PORTS_PER_NODE * (index + 1));
}

/* Adds a node that the file lacks. If the others have their own hosts, their ports may be fixed in
 * the program. So it gets the next host, and the same ports. */
static void add_node(struct raft_spec *spec, uint32_t index)
{
    struct raft_spec_node *node = &spec->nodes[index];
    uint32_t highest = RAFT_FRAME_LOCALHOST;
    for (uint32_t i = 0; i < index; i++) {
        highest = MAX(highest, ntohl(inet_addr(spec->nodes[i].server.host)));
    }

    raft_spec_node_init(node, index + 1, index);
    if (highest != RAFT_FRAME_LOCALHOST) {
        node->server = spec->nodes[index - 1].server;
        (void)inet_ntop(AF_INET, &(struct in_addr){htonl(highest + 1)}, node->server.host,
                        sizeof node->server.host);
    }
}

/* The nodes of a world have the ids 1 to `nodes`. They keep the names and ports of the file. */
static void make_spec(const struct raft_guest_server *server, uint32_t nodes,
                      struct raft_spec *spec)
{
    *spec = server->spec;
    spec->nodes_count = nodes;
    spec->founders_count = nodes;
    uint32_t kinds =
        MAX(raft_recipe_count_ports(spec->program), raft_recipe_count_ports(spec->recipe));

    for (uint32_t i = 0; i < nodes; i++) {
        struct raft_spec_node *node = &spec->nodes[i];
        if (i >= server->spec.nodes_count) {
            add_node(spec, i);
        }
        node->id = i + 1;
        node->member = RAFT_SPEC_VOTER;
        spec->founders[i] = node->id;
        if (node->server.host[0] == '\0') {
            raft_text_format(node->server.host, sizeof node->server.host, "127.0.0.1");
        }

        for (uint32_t kind = 0; kind == 0 || kind < kinds; kind++) {
            if (node->server.ports[kind] == 0) {
                node->server.ports[kind] = choose_port(&server->recipe, i, kind);
            }
        }
    }
}

/* A variable that is set already keeps its value. */
static void add_default(struct node_command *made, const char *name, const char *value)
{
    size_t bytes = strlen(name);
    for (size_t i = 0; i < made->variables; i++) {
        if (strncmp(made->environment[i], name, bytes) == 0 && made->environment[i][bytes] == '=') {
            return;
        }
    }

    size_t room = bytes + strlen(value) + sizeof "=";
    char *variable = raft_malloc(room);
    raft_text_format(variable, room, "%s=%s", name, value);
    made->environment[made->variables++] = variable;
}

static void make_environment(const struct raft_recipe_words *words, struct node_command *made)
{
    enum { OWN_VARIABLES = 3 };
    const struct raft_recipe_pairs *env = &words->recipe->env;
    size_t count = 0;
    while (environ[count] != nullptr) {
        count++;
    }
    made->environment =
        (char **)raft_calloc(count + env->count + OWN_VARIABLES + 1, sizeof(char *));

    if (words->spec->is_embedded) {
        made->environment[made->variables++] = raft_guest_make_settings(words);
    }

    add_default(made, "TERM", "dumb"); /* Its terminal is only a log. */
    for (size_t i = 0; i < count; i++) {
        if (!raft_recipe_drops_variable(words->recipe, environ[i]) &&
            !raft_text_starts_with(environ[i], "TERM=")) {
            made->environment[made->variables++] = raft_strdup(environ[i]);
        }
    }

    add_default(made, "PYTHONUNBUFFERED", "1"); /* Else its lines reach the probes late. */

    uint32_t selected = raft_recipe_select_variables(words);
    for (uint32_t i = 0; i < env->count; i++) {
        if ((selected >> i & 1) != 0) {
            char *value = raft_recipe_text(words, env->list[i].text);
            add_default(made, env->list[i].name, value);
            free(value);
        }
    }
}

/* Call finish_command() in any case. */
static bool make_command(const struct raft_guest_server *server, const struct raft_spec *spec,
                         uint32_t index, struct node_command *made, struct raft_virtual_end *end)
{
    const struct raft_recipe_pairs *files = &server->recipe.files;
    const struct raft_recipe_words words = {.recipe = &server->recipe,
                                            .spec = spec,
                                            .node = &spec->nodes[index],
                                            .folder = RAFT_VIRTUAL_FOLDER};
    char why[256];
    *made = (struct node_command){.variables = 0};

    make_environment(&words, made);
    for (uint32_t i = 0; i < files->count; i++) {
        made->files[i].name = raft_recipe_text(&words, files->list[i].name);
        made->files[i].text = raft_recipe_text(&words, files->list[i].text);
    }
    made->command = (struct raft_virtual_command){.argv = made->argv,
                                                  .environment = made->environment,
                                                  .files = made->files,
                                                  .files_count = files->count};

    if (!raft_recipe_command(&words, &made->words, why, sizeof why)) {
        return fail(end, RAFT_VIRTUAL_NO_PROGRAM, why);
    }
    memcpy((void *)made->argv, (void *)made->words.words, made->words.count * sizeof(char *));
    return true;
}

static void finish_command(struct node_command *made)
{
    for (size_t i = 0; i < made->variables; i++) {
        free(made->environment[i]);
    }
    free((void *)made->environment);

    for (size_t i = 0; i < made->command.files_count; i++) {
        free((void *)made->files[i].name);
        free((void *)made->files[i].text);
    }
    raft_words_finish(&made->words);
}

/* The first command of all also prepares the program. */
static bool add_command(struct raft_guest_server *server,
                        const struct raft_virtual_command *command, uint32_t *number,
                        struct raft_virtual_end *end)
{
    if (server->program != nullptr) {
        return raft_virtual_add_command(server->program, command, number, end);
    }

    const char *folder = server->spec.program_folder;
    const struct raft_virtual_options options = {.server = command,
                                                 .folder = folder[0] != '\0' ? folder : nullptr,
                                                 .links = &server->spec.project_links,
                                                 .watcher = server->watcher,
                                                 .calls_max = CALLS_MAX};
    *number = 0;
    server->program = raft_virtual_prepare(&options, end);
    return server->program != nullptr;
}

const struct raft_guest_cluster *raft_guest_find_cluster(struct raft_guest_server *server,
                                                         uint32_t nodes,
                                                         struct raft_virtual_end *end)
{
    if (server->clusters[nodes] != nullptr) {
        return server->clusters[nodes];
    }

    struct raft_guest_cluster *cluster = raft_malloc(sizeof *cluster);
    make_spec(server, nodes, &cluster->spec);

    /* A story has its own number of nodes. */
    char why[256];
    if (raft_spec_check_count(&cluster->spec, why, sizeof why) != RAFT_OK) {
        fail(end, RAFT_VIRTUAL_NO_PROGRAM, why);
        free(cluster);
        return nullptr;
    }

    bool has_own_hosts = raft_recipe_has_own_hosts(&cluster->spec);

    for (uint32_t i = 0; i < nodes; i++) {
        const char *host = cluster->spec.nodes[i].server.host;
        cluster->hosts[i] = has_own_hosts ? ntohl(inet_addr(host)) : 0;

        struct node_command made;
        bool is_added = make_command(server, &cluster->spec, i, &made, end) &&
                        add_command(server, &made.command, &cluster->commands[i], end);
        finish_command(&made);

        if (!is_added) {
            free(cluster);
            return nullptr;
        }
    }

    server->clusters[nodes] = cluster;
    return cluster;
}

/* -- the recipe -------------------------------------------------------------------------------- */

/* Messages show all of etcd's state but a change of its role, so its log is enough. */
static bool needs_raft_state(const struct raft_guest_server *server, uint32_t index)
{
    if (server->abilities.source == RAFT_GUEST_TRAFFIC) {
        return false;
    }

    for (uint32_t i = 0; server->recipe.is_etcd && i < index; i++) {
        if (server->uses[i] == RAFT_GUEST_FOR_ALL &&
            server->recipe.probes[i].rules[RAFT_RECIPE_ROLE][0] != '\0') {
            return false;
        }
    }
    return true;
}

static enum raft_guest_probe_use choose_use(const struct raft_guest_server *server, uint32_t index)
{
    const struct raft_recipe_step *step = &server->recipe.probes[index];
    if (raft_guest_find_obstacle(step) != nullptr) {
        return RAFT_GUEST_UNUSED;
    }
    if (needs_raft_state(server, index)) {
        return RAFT_GUEST_FOR_ALL;
    }
    if (step->rules[RAFT_RECIPE_DIGEST][0] != '\0') {
        return RAFT_GUEST_FOR_DIGEST;
    }
    if (step->rules[RAFT_RECIPE_APPLIED][0] != '\0') {
        return RAFT_GUEST_FOR_CATCH_UP;
    }
    return server->names_successor[index] ? RAFT_GUEST_FOR_SELF : RAFT_GUEST_UNUSED;
}

/* Leaves out the rules that are not used, so that they cannot mix with what the messages show. */
static bool compile_probe(struct raft_guest_server *server, uint32_t index, char *why,
                          size_t why_bytes)
{
    struct raft_recipe_step step = server->recipe.probes[index];
    for (enum raft_recipe_rule rule = 0; rule < RAFT_RECIPE_RULES; rule++) {
        bool is_of_raft = rule != RAFT_RECIPE_APPLIED && rule != RAFT_RECIPE_DIGEST;
        bool is_needed_self = rule == RAFT_RECIPE_SELF && server->names_successor[index];
        if (is_of_raft && !is_needed_self && server->uses[index] != RAFT_GUEST_FOR_ALL) {
            step.rules[rule][0] = '\0';
        }
    }
    return raft_probe_rules_init(&server->probes[index], &step, why, why_bytes);
}

static bool compile_rules(struct raft_guest_server *server, char *why, size_t why_bytes)
{
    const struct raft_recipe *recipe = &server->recipe;
    for (uint32_t i = 0; i < recipe->probes_count; i++) {
        server->names_successor[i] = recipe->probes[i].rules[RAFT_RECIPE_SELF][0] != '\0' &&
                                     raft_recipe_names_successor(recipe);
        server->uses[i] = choose_use(server, i);
        if (server->uses[i] != RAFT_GUEST_UNUSED && !compile_probe(server, i, why, why_bytes)) {
            return false;
        }
    }

    /* Each life compiles the other rules. This reports an invalid one before the first run. */
    struct raft_probe_caller caller = {
        .words = {recipe, &server->spec, server->spec.nodes, .folder = RAFT_VIRTUAL_FOLDER}};
    bool is_valid = raft_probe_caller_init(&caller, why, why_bytes);
    raft_probe_caller_finish(&caller);
    return is_valid;
}

static bool prepare(struct raft_guest_server *server, struct raft_virtual_end *end)
{
    char why[RAFT_VIRTUAL_TEXT];
    if (raft_recipe_read(&server->spec, "the recipe", &server->recipe, why, sizeof why) !=
        RAFT_OK) {
        return fail(end, RAFT_VIRTUAL_NO_PROGRAM, why);
    }

    if (server->spec.is_embedded) {
        raft_guest_add_role_probe(&server->recipe);
    }

    raft_guest_find_abilities(&server->spec, &server->recipe, &server->abilities);
    if (server->abilities.no_start[0] != '\0') {
        return fail(end, RAFT_VIRTUAL_FILES, server->abilities.no_start);
    }

    if (!compile_rules(server, why, sizeof why) ||
        !raft_grpc_load_proto(&server->spec, &server->proto, why, sizeof why)) {
        return fail(end, RAFT_VIRTUAL_NO_PROGRAM, why);
    }
    return raft_guest_find_cluster(server, server->spec.nodes_count, end) != nullptr;
}

struct raft_guest_server *raft_guest_server_prepare(const struct raft_spec *spec,
                                                    const struct raft_virtual_watcher *watcher,
                                                    struct raft_virtual_end *end)
{
    struct raft_guest_server *server = raft_calloc(1, sizeof *server);
    server->spec = *spec;
    server->watcher = watcher;
    if (!prepare(server, end)) {
        raft_guest_server_release(&server);
    }
    return server;
}

void raft_guest_server_release(struct raft_guest_server **server)
{
    struct raft_guest_server *old = *server;
    if (old == nullptr) {
        return;
    }

    for (size_t i = 0; i <= RAFT_NODES_MAX; i++) {
        free(old->clusters[i]);
    }
    for (size_t i = 0; i < RAFT_RECIPE_STEPS_MAX; i++) {
        raft_probe_rules_finish(&old->probes[i]);
    }

    raft_proto_free(&old->proto);
    raft_virtual_release(&old->program);
    free(old);
    *server = nullptr;
}

const struct raft_traffic_protocol *
raft_guest_server_protocol(const struct raft_guest_server *server)
{
    return &server->protocol;
}

const struct raft_guest_ports *raft_guest_server_ports(const struct raft_guest_server *server,
                                                       const struct raft_spec **assigned)
{
    const struct raft_guest_cluster *cluster = server->clusters[server->spec.nodes_count];
    if (cluster == nullptr) {
        return nullptr;
    }

    *assigned = &cluster->spec;
    return server->ports;
}

struct raft_virtual_program *raft_guest_server_program(const struct raft_guest_server *server)
{
    return server->program;
}

const struct raft_guest_abilities *
raft_guest_server_abilities(const struct raft_guest_server *server)
{
    return &server->abilities;
}
