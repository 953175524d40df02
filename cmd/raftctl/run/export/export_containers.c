/* SPDX-License-Identifier: MIT
 *
 * The parts of `export` that compose and Kubernetes share: addresses, commands, the update script.
 * Both are called "engines". The host name of a node is plan->before, its id, and plan->after.
 */
#include <sys/stat.h>

#include "export/export.h"

void export_place_in_containers(struct export_plan *plan)
{
    struct raft_spec *spec = &plan->spec;
    for (uint32_t i = 0; i < spec->nodes_count; i++) {
        struct raft_spec_node *node = &spec->nodes[i];
        char *host = node->endpoint.host;
        int bytes = snprintf(host, sizeof node->endpoint.host, "%s%u%s", plan->before, node->id,
                             plan->after);
        if ((size_t)bytes >= sizeof node->endpoint.host) {
            fatal(plan->call, EXIT_USAGE,
                  "%s: the host name %s%u%s is longer than 63 bytes: choose a shorter namespace or "
                  "domain",
                  plan->source, plan->before, node->id, plan->after);
        }

        if ((plan->without_http >> i & 1) != 0) {
            fatal(plan->call, EXIT_USAGE,
                  "%s: n%u has no HTTP port, which container health checks require; remove \"http: "
                  "none\"",
                  plan->source, node->id);
        }

        node->endpoint.port = EXPORT_PORT;
        node->http = node->endpoint;
        node->http.port = EXPORT_HTTP_PORT;
    }

    export_provide_token(plan);
    export_check_spec(plan);
}

/* Writes what the start command and the status command of a node have in common. With --endpoint, a
 * node can start although it is not in cluster.json yet. */
static void write_node(const struct export_plan *plan, FILE *file, const char *id)
{
    fprintf(file, "raftnode --spec " EXPORT_CONFIG "/cluster.json --id %s --endpoint %s%s%s:%d ",
            id, plan->before, id, plan->after, EXPORT_PORT);
}

void export_write_start(const struct export_plan *plan, FILE *file, const char *id)
{
    write_node(plan, file, id);
    fprintf(file, "--key " EXPORT_CONFIG "/key --data " EXPORT_DATA "/n%s", id);
}

void export_write_status(const struct export_plan *plan, FILE *file, const char *id)
{
    write_node(plan, file, id);
    fprintf(file, "--status");
}

/* The main part of the script `update`. It restarts one node at a time, and waits until that node
 * has caught up. choose() prefers a node that does not answer, then a follower, then the leader. */
static const char update_script[] =
    "# field NAME: a field of the status on stdin\n"
    "field() { tr -d '\"' | sed -nE \"s/.*[{,]$1:(\\[[^]]*\\]|[^],}]*).*/\\1/p\"; }\n"
    "role() { status \"$1\" | field role; }\n"
    "\n"
    "choose() {\n"
    "  next=\n"
    "  for id in $left; do\n"
    "    case $(role \"$id\") in\n"
    "    '') next=$id && return ;;\n"
    "    Leader) leader=$id ;;\n"
    "    *) next=${next:-$id} ;;\n"
    "    esac\n"
    "  done\n"
    "  next=${next:-$leader}\n"
    "}\n"
    "\n"
    "# Whether node $1 has applied what the leader has committed. A node that was removed gets "
    "nothing.\n"
    "has_all() {\n"
    "  for id in $nodes; do\n"
    "    leading=$(status \"$id\")\n"
    "    [ \"$(echo \"$leading\" | field role)\" = Leader ] || continue\n"
    "    case $(echo \"$leading\" | field members) in\n"
    "    *[[,]\"n$1\"[],]*) ;;\n"
    "    *) return 0 ;;\n"
    "    esac\n"
    "    applied=$(status \"$1\" | field applied)\n"
    "    [ \"${applied:--1}\" -lt \"$(echo \"$leading\" | field commit)\" ] || return 0\n"
    "  done\n"
    "  return 1\n"
    "}\n"
    "\n"
    "left=\n"
    "for id in $nodes; do [ -z \"$(role \"$id\")\" ] || left=$nodes; done\n"
    "if [ -z \"$left\" ]; then\n"
    "  echo \"update: no node answers, so there is no order to keep: restart them all\" >&2\n"
    "  exit 1\n"
    "fi\n"
    "while [ -n \"$left\" ]; do\n"
    "  choose\n"
    "  echo \"n$next: restart\"\n"
    "  restart \"$next\"\n"
    "  until has_all \"$next\"; do sleep 1; done\n"
    "  rest=\n"
    "  for id in $left; do [ \"$id\" = \"$next\" ] || rest=\"$rest $id\"; done\n"
    "  left=$rest\n"
    "done\n";

void export_write_update_script(const struct export_plan *plan, const struct export_engine *engine)
{
    FILE *file = export_create(plan, "update");
    fprintf(
        file,
        "#!/bin/sh\n"
        "# Restarts the nodes of cluster %s one by one, the leader last. It goes on when a node "
        "has all entries.\n"
        "set -eu\n"
        "cd \"$(dirname \"$0\")\"\n"
        "nodes=$(%s)\n"
        "status() { %s ",
        plan->spec.name, engine->list, engine->run);
    export_write_status(plan, file, "$1");
    fprintf(file, " 2>/dev/null || true; }\n%s\n%s", engine->restart, update_script);

    (void)fchmod(fileno(file), 0700); /* `sh update` needs no execute bit. */
    export_finish(plan, file, "update");
}
