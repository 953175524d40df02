/* SPDX-License-Identifier: MIT */
/* Finds the clusters that an application needs, and gives their nodes slots. */
#include "spec/needs.h"

#include <libgen.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/text.h"
#include "spec/recipe.h"
#include "spec/stored.h"

void raft_needs_paths(const struct raft_paths *own, const char *cluster, struct raft_paths *paths)
{
    *paths = *own;
    paths->running = nullptr;

    raft_text_format(paths->name, sizeof paths->name, "%s", cluster);
    raft_text_format(paths->data, sizeof paths->data, "%s/%s", own->datas, cluster);
    raft_text_format(paths->run, sizeof paths->run, "%s/%s", own->runs, cluster);
}

static enum raft_error read_other(const struct raft_paths *own, const char *cluster,
                                  struct raft_spec *spec, char *message, size_t message_bytes)
{
    struct raft_paths paths;
    raft_needs_paths(own, cluster, &paths);

    return raft_stored_load(&paths, spec, message, message_bytes);
}

enum raft_error raft_needs_read(const struct raft_paths *own, const struct raft_spec *application,
                                uint32_t need, struct raft_spec *spec, char *message,
                                size_t message_bytes)
{
    const char *cluster = application->needs[need].cluster;
    enum raft_error error = read_other(own, cluster, spec, message, message_bytes);
    if (error != RAFT_OK) {
        return error;
    }

    if (spec->needed_by_id != application->cluster) {
        return raft_text_fail(message, message_bytes, RAFT_EXISTS,
                              "cluster %s exists, but was not created for this application",
                              cluster);
    }

    return RAFT_OK;
}

bool raft_needs_read_application(const struct raft_paths *own, const struct raft_spec *needed,
                                 struct raft_spec *application)
{
    char unused[256];
    return needed->needed_by[0] != '\0' &&
           read_other(own, needed->needed_by, application, unused, sizeof unused) == RAFT_OK &&
           application->cluster == needed->needed_by_id;
}

/* Like clients, needed nodes take the highest free slots. False: there is no room for the node. */
static bool add_node(const struct raft_spec *application, uint32_t need,
                     const struct raft_spec_node *node, struct raft_needed_nodes *nodes)
{
    if (application->nodes_count + nodes->count >= RAFT_NODES_MAX) {
        return false;
    }

    struct raft_needed_node *added = &nodes->list[nodes->count++];
    *added = (struct raft_needed_node){.need = need,
                                       .id = node->id,
                                       .own_slot = node->slot,
                                       .slot = RAFT_NODES_MAX - nodes->count,
                                       .server = node->server};

    return snprintf(added->name, sizeof added->name, "%s/n%u", application->needs[need].name,
                    node->id) < (int)sizeof added->name;
}

enum raft_error raft_needs_list_nodes(const struct raft_paths *own,
                                      const struct raft_spec *application,
                                      struct raft_needed_nodes *nodes, char *message,
                                      size_t message_bytes)
{
    struct raft_spec *spec = raft_malloc(sizeof *spec);
    enum raft_error error = RAFT_OK;
    nodes->count = 0;

    for (uint32_t need = 0; need < application->needs_count && error == RAFT_OK; need++) {
        error = raft_needs_read(own, application, need, spec, message, message_bytes);

        for (uint32_t i = 0; error == RAFT_OK && i < spec->nodes_count; i++) {
            if (!add_node(application, need, &spec->nodes[i], nodes)) {
                error = raft_text_fail(message, message_bytes, RAFT_INVALID,
                                       "an application and the clusters that it needs can have at "
                                       "most %d nodes together, with ids below 1000",
                                       RAFT_NODES_MAX);
            }
        }
    }

    free(spec);
    return error;
}

static void write_without_schemes(FILE *out, const char *addresses)
{
    for (const char *at = addresses; *at != '\0';) {
        size_t scheme_bytes = strcspn(at, ",:");
        if (raft_text_starts_with(at + scheme_bytes, "://")) {
            at += scheme_bytes + strlen("://");
        }

        size_t bytes = strcspn(at, ",");
        if (at[bytes] == ',') {
            bytes++;
        }

        fwrite(at, 1, bytes, out);
        at += bytes;
    }
}

/* The folders of all clusters lie side by side, and each contains those of its nodes. A path with
 * ".." would lead elsewhere if the application's folder is a symbolic link. */
static void write_shared_folder(FILE *out, const char *node_folder, const char *cluster)
{
    char folder[PATH_MAX];
    raft_text_format(folder, sizeof folder, "%s", node_folder);

    fprintf(out, "%s/%s/" RAFT_RECIPE_SHARED_FOLDER, dirname(dirname(folder)), cluster);
}

size_t raft_needs_write_word(FILE *out, const struct raft_spec *application,
                             const char *node_folder, const char *text, const char *at)
{
    if (*at != '{' || (at != text && at[-1] == '$')) {
        return 0;
    }

    for (uint32_t i = 0; application != nullptr && i < application->needs_count; i++) {
        const struct raft_spec_need *need = &application->needs[i];
        if (!raft_text_starts_with(at + 1, need->name)) {
            continue;
        }

        size_t bytes = 1 + strlen(need->name);
        if (raft_text_starts_with(at + bytes, RAFT_NEEDS_ADDRESSES)) {
            fputs(need->addresses, out);
            return bytes + strlen(RAFT_NEEDS_ADDRESSES);
        }

        if (raft_text_starts_with(at + bytes, RAFT_NEEDS_HOSTS)) {
            write_without_schemes(out, need->addresses);
            return bytes + strlen(RAFT_NEEDS_HOSTS);
        }

        if (raft_text_starts_with(at + bytes, RAFT_NEEDS_SHARED)) {
            write_shared_folder(out, node_folder, need->cluster);
            return bytes + strlen(RAFT_NEEDS_SHARED);
        }
    }

    return 0;
}
