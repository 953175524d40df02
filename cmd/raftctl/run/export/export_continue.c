/* SPDX-License-Identifier: MIT
 *
 * export --update: checks a changed cluster file against the files that were exported before, and
 * takes over the cluster's ids and first members from them.
 *
 * The first members are the "founders". The setting `founding` says how many of them must take part
 * to begin a new cluster: a majority, or all.
 */
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "base/file.h"
#include "base/text.h"
#include "comms/endpoint.h"
#include "export/export.h"
#include "spec/founders.h"

static bool has_file(const struct export_plan *plan, const char *name)
{
    char path[PATH_MAX];
    snprintf(path, sizeof path, "%s/%s", plan->folder, name);
    return access(path, F_OK) == 0;
}

/* Refuses two changes of a node. First, another host name in containers: the renamed container
 * would get an empty volume. (The old name may be a prefix, as earlier versions wrote it.) Second,
 * the address of another node: that happens if a deleted line renumbers the later nodes. */
static void check_node(const struct export_plan *plan, const struct raft_spec *former,
                       const struct raft_spec_node *node)
{
    const struct raft_spec_node *old = raft_spec_find(former, node->id);
    if (old == nullptr) {
        return;
    }

    const char *host = old->endpoint.host;
    bool is_in_container = plan->before[0] != 0; /* `before` is the prefix of their host names. */
    if (is_in_container && strncmp(node->endpoint.host, host, strlen(host)) != 0) {
        fatal(plan->call, EXIT_REFUSED,
              "n%u has the address %s in %s, which would change to %s; use the same format, "
              "--namespace and --domain as in the first export, or edit the files",
              node->id, host, plan->folder, node->endpoint.host);
    }

    for (uint32_t i = 0; i < former->nodes_count; i++) {
        const struct raft_spec_node *other = &former->nodes[i];
        if (other != old && raft_endpoint_is_same(&other->endpoint, &node->endpoint)) {
            fatal(plan->call, EXIT_REFUSED,
                  "%s: the node at %s:%u is n%u, and would become n%u: give each node its id, such "
                  "as {id: %u, host: ...}. If the change is intended, first export a file in which "
                  "no node has this address",
                  plan->source, node->endpoint.host, node->endpoint.port, other->id, node->id,
                  other->id);
        }
    }
}

static bool has_joined_node(const struct raft_spec *spec)
{
    for (uint32_t i = 0; i < spec->nodes_count; i++) {
        const struct raft_spec_node *node = &spec->nodes[i];
        if (node->member != RAFT_SPEC_GONE && !raft_spec_is_founder(spec, node->id)) {
            return true;
        }
    }
    return false;
}

void export_choose_founding(struct export_plan *plan, bool has_grown)
{
    struct raft_spec *spec = &plan->spec;
    if (spec->founding != RAFT_FOUNDING_MAJORITY) {
        return;
    }

    /* A cluster of `raftctl up` stores "majority" even if nobody has chosen it. */
    if (!plan->has_founding) {
        spec->founding = RAFT_FOUNDING_ALL;
        return;
    }

    /* A cluster file does not say which nodes vote, so an update cannot count them. */
    has_grown |= has_joined_node(spec);
    bool can_split = plan->is_update ? has_grown : raft_founders_can_split(spec);
    if (!can_split) {
        return;
    }

    char cost[RAFT_FOUNDERS_TEXT];
    raft_founders_explain_all(spec, cost);
    spec->founding = RAFT_FOUNDING_ALL;
    say(plan->call,
        "warning: %s: %s, so founding is set to \"all\" instead of \"majority\". Otherwise, losing "
        "half of the disks or fewer could create a second cluster%s",
        plan->source, has_grown ? "the cluster has grown" : "an initial member is not a voter",
        cost);
}

/* Warns about the systemd units of nodes that were removed from the cluster file. They may have
 * been edited, so they are not deleted. */
static void warn_of_leftover_units(const struct export_plan *plan, const struct raft_spec *former)
{
    for (uint32_t i = 0; i < former->nodes_count; i++) {
        char unit[sizeof former->name + 32];
        raft_id id = former->nodes[i].id;
        snprintf(unit, sizeof unit, "%s-n%u.service", former->name, id);
        if (raft_spec_find(&plan->spec, id) == nullptr && has_file(plan, unit)) {
            call_warn(plan->call,
                      "n%u is not in %s, but %s/%s still exists; after raftctl member remove n%u, "
                      "disable this unit on its host and delete it",
                      id, plan->source, plan->folder, unit, id);
        }
    }
}

static bool begins_with(const struct export_plan *plan, const char *name, const char *beginning)
{
    char path[PATH_MAX];
    char text[1024] = "";
    snprintf(path, sizeof path, "%s/%s", plan->folder, name);
    (void)raft_file_read(path, text, sizeof text); /* A file that cannot be read matches nothing. */
    return beginning[0] != '\0' && raft_text_starts_with(text, beginning);
}

static void refuse_foreign(const struct export_plan *plan, const char *name)
{
    fatal(plan->call, EXIT_REFUSED, "%s/%s exists, but export has not written it; move it away",
          plan->folder, name);
}

/* The other names were taken by the first export. These may have been free until now. */
static void check_new_files(const struct export_plan *plan, const struct export_format *format,
                            const struct raft_spec *former)
{
    const struct raft_spec *spec = &plan->spec;
    if (has_file(plan, "token") && !begins_with(plan, "token", former->http_token) &&
        !begins_with(plan, "token", spec->http_token)) {
        refuse_foreign(plan, "token");
    }

    for (uint32_t i = 0; format == &export_systemd && i < spec->nodes_count; i++) {
        raft_id id = spec->nodes[i].id;
        char unit[sizeof spec->name + 32];
        char beginning[64];
        snprintf(unit, sizeof unit, "%s-n%u.service", spec->name, id);
        snprintf(beginning, sizeof beginning, "[Unit]\nDescription=Node n%u of the Raft", id);

        bool is_new = raft_spec_find(former, id) == nullptr;
        if (is_new && has_file(plan, unit) && !begins_with(plan, unit, beginning)) {
            refuse_foreign(plan, unit);
        }
    }
}

void export_continue(struct export_plan *plan, const struct export_format *format)
{
    static struct raft_spec former; /* large */
    struct raft_spec *spec = &plan->spec;
    char path[PATH_MAX];
    char message[PATH_MAX + 256] = "";

    snprintf(path, sizeof path, "%s/cluster.json", plan->folder);
    enum raft_error error = raft_spec_read(path, &former, message, sizeof message);
    if (error != RAFT_OK) {
        fatal(plan->call, exit_of(error), "--update requires a previously exported directory: %s",
              message);
    }

    const struct export_format *former_format = format; /* systemd has no file of a fixed name */
    if (has_file(plan, "compose.yaml")) {
        former_format = &export_compose;
    } else if (has_file(plan, "nodes.yaml")) {
        former_format = &export_kubernetes;
    }

    if (former_format != format || strcmp(former.name, spec->name) != 0 ||
        strcmp(former.app, spec->app) != 0 || former.transport != spec->transport) {
        fatal(plan->call, EXIT_REFUSED,
              "%s contains cluster %s (app %s, transport %s, format %s); --update cannot change "
              "any of these",
              plan->folder, former.name, former.app, raft_transport_name(former.transport),
              former_format->name);
    }

    for (uint32_t i = 0; i < spec->nodes_count; i++) {
        check_node(plan, &former, &spec->nodes[i]);
    }

    export_keep_token(plan, &former);
    check_new_files(plan, format, &former);

    /* The nodes must recognize their stores and each other, so the identity stays. */
    spec->cluster = former.cluster;
    spec->stores = former.stores;
    spec->seed = former.seed;
    spec->founded = former.founded;
    spec->next_id = MAX(spec->next_id, former.next_id);
    spec->founders_count = former.founders_count;
    memcpy(spec->founders, former.founders, sizeof spec->founders);

    /* It stays "all" if a node has joined later, even if that node has left again. */
    export_choose_founding(plan, former.founding == RAFT_FOUNDING_ALL &&
                                     !raft_spec_is_founder(spec, spec->next_id - 1));

    warn_of_leftover_units(plan, &former);
}
