/* SPDX-License-Identifier: MIT */
/* Chooses the format of the nodes' client addresses, and prints them. */
#include "output/addresses.h"
#include "base/assert.h"

#include <stdlib.h>
#include <string.h>

/* Returns the format of a client's address: the recipe's `client`, else the port to which the
 * recipe sends put or get, else the first port. */
static const char *find_client_format(const struct call *call, const struct raft_recipe *recipe,
                                      const struct raft_spec *spec)
{
    static char text[32];
    /* The count is the highest port in a text: 2 for {port2}, 0 for none. */
    uint32_t port = raft_recipe_count_ports(recipe->put.target);
    if (port == 0) {
        port = raft_recipe_count_ports(recipe->get.target);
    }

    if (recipe->client[0] != 0) {
        return recipe->client;
    }

    /* No port of an embedding program is for its peers, so the first one that it gets will do. */
    const char *first = strstr(spec->program, "{port");
    if (spec->is_embedded && port == 0 && first != nullptr) {
        snprintf(text, sizeof text, "%.*s", (int)strlen("{port2}"), first);
        port = raft_recipe_count_ports(text);
    }

    if (port == 0 && spec->nodes[0].server.ports[1] != 0) {
        say(call, "using the first port of each server, which may be its peer port; set the client "
                  "port in the recipe, as in client: '{host}:{port2}'");
    }

    snprintf(text, sizeof text, "{host}:{port%.0u}", port > 1 ? port : 0); /* %.0u omits 0. */
    return text;
}

void addresses_prepare(const struct call *call, struct addresses *addresses)
{
    struct raft_spec *spec = &addresses->spec;
    char message[512];
    must_succeed(call,
                 raft_recipe_read(spec, "recipe", &addresses->recipe, message, sizeof message),
                 message);

    if (addresses->format == nullptr) {
        addresses->format = find_client_format(call, &addresses->recipe, spec);
    }
    if (!raft_recipe_check_words(addresses->format, RAFT_RECIPE_IN_NODE, message, sizeof message)) {
        fatal(call, EXIT_USAGE, "--format: %s", message);
    }

    /* Without a recipe, {host} and {port} are the HTTP endpoint. */
    for (uint32_t i = 0; !raft_spec_has_recipe(spec) && i < spec->nodes_count; i++) {
        struct raft_spec_server server = {.ports = {spec->nodes[i].http.port}};
        snprintf(server.host, sizeof server.host, "%s", spec->nodes[i].http.host);
        spec->nodes[i].server = server;
    }

    uint32_t highest_port = raft_recipe_count_ports(addresses->format);
    for (uint32_t i = 0; i < addresses->nodes.count; i++) {
        const struct raft_spec_node *node = raft_spec_find(spec, addresses->nodes.ids[i]);
        if (node == nullptr || (highest_port > 0 && node->server.ports[highest_port - 1] == 0)) {
            fatal(call, EXIT_FALSE, "n%u has no such port", addresses->nodes.ids[i]);
        }
    }
}

char *addresses_fill(const struct call *call, const struct addresses *addresses, uint32_t index,
                     const char *format)
{
    char folder[PATH_MAX];
    raft_id id = addresses->nodes.ids[index];
    raft_paths_node_data(&call->paths, id, folder, sizeof folder);

    const struct raft_recipe_words words = {&addresses->recipe, &addresses->spec,
                                            raft_spec_find(&addresses->spec, id), .folder = folder};
    return raft_recipe_text(&words, format);
}

static void print_to(FILE *out, const struct call *call, const struct addresses *addresses)
{
    const struct raft_target *nodes = &addresses->nodes;
    for (uint32_t i = 0; i < nodes->count; i++) {
        char *text = addresses_fill(call, addresses, i, addresses->format);
        fprintf(out, "%s%c", text, i + 1 < nodes->count ? ',' : '\n');
        free(text);
    }
}

bool addresses_write(const struct call *call, const struct addresses *addresses, char *text,
                     size_t bytes)
{
    char *line = nullptr;
    size_t length = 0;
    FILE *out = open_memstream(&line, &length);
    ASSERT(out != nullptr);

    print_to(out, call, addresses);
    bool is_written = fclose(out) == 0;
    ASSERT(is_written);

    raft_text_format(text, bytes, "%.*s", (int)strcspn(line, "\n"), line);
    free(line);
    return length <= bytes;
}

void addresses_print(const struct call *call, const struct addresses *addresses)
{
    print_to(stdout, call, addresses);
}
