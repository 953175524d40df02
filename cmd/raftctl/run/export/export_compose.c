/* SPDX-License-Identifier: MIT
 *
 * export compose: writes a compose file with a service for each node, in the network of the
 * project. The folder is mounted as a whole, so that a changed cluster.json reaches the nodes. Root
 * in a container needs DAC_OVERRIDE to read the key, which belongs to the exporting user.
 */
#include <string.h>

#include "export/export.h"

/* Checks that compose accepts the cluster's name, and gives each node a container's address. */
static void place_nodes(struct export_plan *plan)
{
    static const char letters[] = "abcdefghijklmnopqrstuvwxyz0123456789_-";
    const char *name = plan->spec.name;
    if (name[0] == '_' || strspn(name, letters) != strlen(name)) {
        fatal(plan->call, EXIT_USAGE,
              "%s: compose does not accept the name %s: use a-z, 0-9, _ and -, and begin "
              "with a letter or a digit",
              plan->source, name);
    }

    snprintf(plan->before, sizeof plan->before, "n"); /* The host names are n1, n2 and so on. */
    export_place_in_containers(plan);
}

/* Without quotes, YAML reads a name such as "yes" or "1e3" as a boolean or a number. */
static void write_head(FILE *file, const struct export_plan *plan)
{
    fprintf(file,
            "# The nodes of the Raft cluster %s: docker compose up -d\n"
            "# After a change of this file or of cluster.json: ./update\n"
            "name: \"%s\"\n"
            "x-node: &node\n"
            "  image: \"%s\"\n"
            "  restart: unless-stopped\n"
            "  read_only: true\n"
            "  environment: {TMPDIR: " EXPORT_SCRATCH "} # scratch space for raftnode --backup -\n"
            "  cap_drop: [ALL]\n"
            "  cap_add: [DAC_OVERRIDE]\n"
            "  security_opt: [\"no-new-privileges:true\"]\n"
            "services:\n",
            plan->spec.name, plan->spec.name, plan->image);
}

static void write_service(FILE *file, const struct export_plan *plan, uint32_t number)
{
    char id[16];
    snprintf(id, sizeof id, "%u", number);
    fprintf(file, "  n%s:\n    <<: *node\n    command: ", id);
    export_write_start(plan, file, id);

    fprintf(file,
            "\n    volumes: [\".:" EXPORT_CONFIG ":ro,z\", \"n%s:" EXPORT_DATA
            "\", \"scratch:" EXPORT_SCRATCH "\"]\n"
            "    healthcheck:\n"
            "      interval: 5s\n"
            "      test: ",
            id);
    export_write_status(plan, file, id);
    fprintf(file, "\n");
}

static void write_compose(const struct export_plan *plan)
{
    const struct raft_spec *spec = &plan->spec;
    FILE *file = export_create(plan, "compose.yaml");
    write_head(file, plan);
    for (uint32_t i = 0; i < spec->nodes_count; i++) {
        if (spec->nodes[i].member != RAFT_SPEC_GONE) {
            write_service(file, plan, spec->nodes[i].id);
        }
    }

    fprintf(file, "volumes:\n");
    for (uint32_t i = 0; i < spec->nodes_count; i++) {
        if (spec->nodes[i].member != RAFT_SPEC_GONE) {
            fprintf(file, "  n%u:\n", spec->nodes[i].id);
        }
    }
    fprintf(file, "  scratch:\n");

    export_finish(plan, file, "compose.yaml");
}

static void write_files(const struct export_plan *plan)
{
    /* Shell code for the script `update`: list the ids, run a command in node $1, restart it. */
    const struct export_engine engine = {
        .list = "docker compose config --services | sed -n 's/^n\\([0-9]*\\)$/\\1/p'",
        .run = "docker compose exec -T \"n$1\"",
        .restart = "restart() { docker compose up -d --no-deps --force-recreate \"n$1\"; }\n"};

    write_compose(plan);
    export_write_update_script(plan, &engine);
}

const struct export_format export_compose = {.name = "compose",
                                             .files = "compose.yaml and the script update",
                                             .place = place_nodes,
                                             .write = write_files};
