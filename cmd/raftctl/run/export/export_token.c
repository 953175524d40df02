/* SPDX-License-Identifier: MIT
 *
 * The HTTP token of an export. A node needs one to serve other machines, so `export` generates it
 * if the source has none.
 */
#include <inttypes.h>
#include <string.h>
#include <unistd.h>

#include "base/random.h"
#include "comms/endpoint.h"
#include "export/export.h"

enum { SHORT_TOKEN_BYTES = 16 }; /* A token with fewer characters gets a warning. */

static bool serves_other_machines(const struct raft_spec_node *node)
{
    union raft_socket_address address;
    if (node->http.port == 0) {
        return false;
    }

    return raft_endpoint_parse(&node->http, &address) != RAFT_OK ||
           !raft_endpoint_is_loopback(&address);
}

void export_provide_token(struct export_plan *plan)
{
    struct raft_spec *spec = &plan->spec;
    bool is_needed = false;
    for (uint32_t i = 0; i < spec->nodes_count; i++) {
        is_needed |= serves_other_machines(&spec->nodes[i]);
    }

    if (spec->http_token[0] != 0 || !is_needed) {
        return;
    }

    if (spec->http_open) {
        fatal(plan->call, EXIT_USAGE,
              "%s: nodes that other machines can reach need an http_token, so remove http_open",
              plan->source);
    }

    /* raft_random_system() reads the kernel's generator, so these are 128 secret bits. */
    snprintf(spec->http_token, sizeof spec->http_token, "%016" PRIx64 "%016" PRIx64,
             raft_random_system(), raft_random_system());
    plan->token_origin = EXPORT_TOKEN_GENERATED;
}

void export_keep_token(struct export_plan *plan, const struct raft_spec *former)
{
    if (plan->token_origin == EXPORT_TOKEN_GENERATED && former->http_token[0] != 0) {
        memcpy(plan->spec.http_token, former->http_token, sizeof plan->spec.http_token);
        plan->token_origin = EXPORT_TOKEN_KEPT;
    }
}

void export_write_token(const struct export_plan *plan)
{
    char path[PATH_MAX];
    raft_text_format(path, sizeof path, "%s/token", plan->folder);

    /* The file of an earlier export must follow a token that the user has set since then. */
    bool is_outdated = plan->is_update && access(path, F_OK) == 0;
    if (plan->token_origin == EXPORT_TOKEN_GIVEN && !is_outdated) {
        return;
    }

    FILE *file = export_create(plan, "token");
    fprintf(file, "%s\n", plan->spec.http_token);
    export_finish(plan, file, "token");
}

void export_report_token(const struct export_plan *plan)
{
    size_t bytes = strlen(plan->spec.http_token);
    if (plan->token_origin == EXPORT_TOKEN_GENERATED) {
        say(plan->call, "generated the http_token that clients must send; it is in %s/token",
            plan->folder);
    } else if (bytes > 0 && bytes < SHORT_TOKEN_BYTES) {
        call_warn(plan->call,
                  "%s: the http_token is short, and anyone who guesses it can change the data and "
                  "the members; use at least %d random characters, as from openssl rand -hex 16",
                  plan->source, SHORT_TOKEN_BYTES);
    }
}
