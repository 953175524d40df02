/* SPDX-License-Identifier: MIT
 *
 * Checks of a cluster file whose nodes run without raftctl. `export` and `config` share them.
 */
#include <string.h>

#include "comms/endpoint.h"
#include "export/export.h"

/* Whether a text holds a placeholder of a shell or a template: $NAME, ${..}, $(..) or {{..}}. */
static bool is_placeholder(const char *text)
{
    static const char *const marks[][2] = {{"${", "}"}, {"$(", ")"}, {"{{", "}}"}};
    for (size_t i = 0; i < sizeof marks / sizeof marks[0]; i++) {
        const char *begin = strstr(text, marks[i][0]);
        if (begin != nullptr && strstr(begin, marks[i][1]) != nullptr) {
            return true;
        }
    }

    return text[0] == '$' && text[1] != 0 &&
           text[1 + strspn(text + 1, "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_")] == 0;
}

/* Refuses an http_token that cannot work as meant. It is a secret, so no message shows it. */
static void check_token(const struct export_plan *plan)
{
    const char *token = plan->spec.http_token;
    if (is_placeholder(token)) {
        fatal(plan->call, EXIT_USAGE,
              "%s: http_token looks like a variable, but raftctl does not expand variables, so "
              "this text would become the secret; write the token itself, or use envsubst < FILE | "
              "raftctl export -f - ...",
              plan->source);
    }

    if (token[0] != 0 && token[strlen(token) - 1] == ' ') {
        fatal(plan->call, EXIT_USAGE,
              "%s: http_token ends with a space, which HTTP strips; remove it", plan->source);
    }
}

void export_take_file(struct export_plan *plan, const struct raft_spec_file *file)
{
    if ((file->given & RAFT_SPEC_GIVEN_NAME) == 0) {
        fatal(plan->call, EXIT_USAGE, "%s: the cluster has no name: add one, such as name: shop",
              plan->source);
    }

    if (file->spec.network_count != 0) {
        fatal(plan->call, EXIT_USAGE,
              "%s: network cannot be exported, because the hosts have real links; remove it from "
              "the file",
              plan->source);
    }

    if (file->has_starts || file->spec.faults_count != 0) {
        fatal(plan->call, EXIT_USAGE,
              "%s: start states and faults cannot be exported; remove them from the file",
              plan->source);
    }

    export_fill(plan, file);
    plan->without_http = file->without_http;
    plan->has_founding = (file->given & RAFT_SPEC_GIVEN_FOUNDING) != 0;
    check_token(plan);
}

void export_fill(struct export_plan *plan, const struct raft_spec_file *file)
{
    char message[1024] = "";
    const struct raft_spec_options options = {
        .file = file, .restart_crash = file->spec.restart_crash, .name = file->spec.name};
    if (raft_spec_fill(&options, &plan->spec, message, sizeof message) != RAFT_OK) {
        fatal(plan->call, EXIT_USAGE, "%s: %s", plan->source, message);
    }
}

void export_check_spec(const struct export_plan *plan)
{
    char message[256] = "";
    if (raft_spec_check(&plan->spec, message, sizeof message) != RAFT_OK) {
        fatal(plan->call, EXIT_USAGE, "%s: %s", plan->source, message);
    }
}

/* True for a loopback address; with accepts_wildcard also for 0.0.0.0 and ::. */
static bool is_own_machine(const struct raft_endpoint *endpoint, bool accepts_wildcard)
{
    union raft_socket_address address;
    if (raft_endpoint_parse(endpoint, &address) != RAFT_OK) {
        return false;
    }

    bool is_wildcard = address.any.sa_family == AF_INET
                           ? address.v4.sin_addr.s_addr == htonl(INADDR_ANY)
                           : IN6_IS_ADDR_UNSPECIFIED(&address.v6.sin6_addr);
    return raft_endpoint_is_loopback(&address) || (accepts_wildcard && is_wildcard);
}

bool export_is_local(const struct raft_spec *spec)
{
    for (uint32_t i = 0; i < spec->nodes_count; i++) {
        struct raft_endpoint endpoint = spec->nodes[i].endpoint;
        if (raft_spec_is_connected(spec)) { /* `endpoint` is only its local watcher's. */
            snprintf(endpoint.host, sizeof endpoint.host, "%s", spec->nodes[i].server.host);
        }
        if (!is_own_machine(&endpoint, false)) {
            return false;
        }
    }
    return true;
}

/* Ends the program unless `other` can send to `node`. */
static void check_pair(const struct export_plan *plan, const struct raft_spec_node *node,
                       const struct raft_spec_node *other)
{
    union raft_socket_address to;
    union raft_socket_address from;
    if (is_own_machine(&node->endpoint, true) && !is_own_machine(&other->endpoint, true)) {
        fatal(plan->call, EXIT_USAGE,
              "%s: n%u is not reachable from n%u (%s), because its host is %s; set its host to a "
              "reachable address or name",
              plan->source, node->id, other->id, other->endpoint.host, node->endpoint.host);
    }

    /* The caller checks each pair in both orders, so one direction is enough here. */
    if (raft_endpoint_parse(&node->endpoint, &to) == RAFT_OK && to.any.sa_family == AF_INET6 &&
        raft_endpoint_parse(&other->endpoint, &from) == RAFT_OK && from.any.sa_family == AF_INET) {
        fatal(plan->call, EXIT_USAGE,
              "%s: n%u has an IPv6 address (%s) and n%u an IPv4 address (%s), so they cannot reach "
              "each other: use the same IP version for all nodes",
              plan->source, node->id, node->endpoint.host, other->id, other->endpoint.host);
    }
}

/* Requires ports in the file. Only `up` can choose free ones. */
static void check_ports(const struct export_plan *plan, const struct raft_spec_node *node,
                        bool has_http)
{
    if (node->endpoint.port == 0) {
        fatal(plan->call, EXIT_USAGE, "%s: n%u has no port: add one, such as port: 9100",
              plan->source, node->id);
    }

    if (has_http && node->http.port == 0) {
        fatal(plan->call, EXIT_USAGE,
              "%s: n%u has no HTTP port: add one, such as http: 8100, or http: none", plan->source,
              node->id);
    }
}

/* Checks ports and addresses, and clears the HTTP address of each node with `http: none`. */
void export_check_hosts(struct export_plan *plan)
{
    struct raft_spec *spec = &plan->spec;
    for (uint32_t i = 0; i < spec->nodes_count; i++) {
        bool has_http = (plan->without_http >> i & 1) == 0;
        check_ports(plan, &spec->nodes[i], has_http);

        for (uint32_t j = 0; j < spec->nodes_count; j++) {
            check_pair(plan, &spec->nodes[i], &spec->nodes[j]);
        }

        if (!has_http) {
            memset(&spec->nodes[i].http, 0, sizeof spec->nodes[i].http);
        }
    }

    export_provide_token(plan);
    export_check_spec(plan);
}
