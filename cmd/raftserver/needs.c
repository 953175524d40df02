/* SPDX-License-Identifier: MIT
 *
 * Opens the relay for this node's connections to the other clusters of an application
 * (spec/needs.h). The node may be the application's or a needed one. Either way, the relay reads
 * the faults from the application's status table, in which the node has a slot.
 */
#include "spec/needs.h"

#include <libgen.h>
#include <string.h>

#include "base/assert.h"
#include "base/random.h"
#include "base/text.h"
#include "server.h"

/* The relay borrows these. */
static struct raft_relay_destination planned[RAFT_NODES_MAX * RAFT_SPEC_SERVER_PORTS];
static uint32_t planned_count;
static struct raft_spec application;
static struct raft_needed_nodes needed;

static void plan_ports(raft_id id, uint32_t slot, const struct raft_spec_server *ports)
{
    planned_count += raft_relay_plan(planned + planned_count, id, slot, ports->host, ports->ports,
                                     RAFT_SPEC_SERVER_PORTS);
}

/* Plans the ports of all clusters but this one. Returns the node's slot in the application. */
static uint32_t plan_other_clusters(const struct raft_spec *own)
{
    uint32_t slot = adapter.slot;
    planned_count = 0;

    for (uint32_t i = 0; own->needs_count == 0 && i < application.nodes_count; i++) {
        plan_ports(application.nodes[i].id, application.nodes[i].slot,
                   &application.nodes[i].server);
    }

    for (const struct raft_needed_node *node = needed.list; node < needed.list + needed.count;
         node++) {
        if (strcmp(application.needs[node->need].cluster, own->name) != 0) {
            plan_ports(node->id, node->slot, &node->server);
        } else if (node->id == adapter.common.id) {
            slot = node->slot;
        }
    }

    return slot;
}

/* Returns nullptr if the application does not run yet. */
static struct raft_shm *open_application(const struct raft_paths *own)
{
    static struct raft_paths paths;
    char path[PATH_MAX];
    char unused[256];
    struct raft_shm *shm = nullptr;

    raft_needs_paths(own, server.parts->spec.needed_by, &paths);
    raft_paths_table(&paths, path, sizeof path);
    return raft_shm_open(path, true, &shm, unused, sizeof unused) == RAFT_OK ? shm : nullptr;
}

struct raft_relay *needs_open_relay(void)
{
    const struct raft_spec *own = &server.parts->spec;

    /* The node's folder is in the cluster's, which is beside the other clusters. */
    static struct raft_paths paths;
    char text[PATH_MAX];
    raft_text_format(text, sizeof text, "%s", adapter.common.folder);
    raft_text_format(paths.datas, sizeof paths.datas, "%s", dirname(dirname(text)));

    struct raft_shm *shm = adapter.shm;
    if (own->needs_count > 0) {
        application = *own;
    } else if (raft_needs_read_application(&paths, own, &application)) {
        shm = open_application(&paths);
    } else {
        return nullptr;
    }

    if (shm == nullptr) {
        return nullptr;
    }

    if (raft_needs_list_nodes(&paths, &application, &needed, text, sizeof text) != RAFT_OK) {
        server_note_missed(RAFT_NOTE_BYPASS, RAFT_NOTE_NOT_OF_RELAY, text);
        if (shm != adapter.shm) {
            raft_shm_close(&shm);
        }
        return nullptr;
    }

    uint32_t slot = plan_other_clusters(own);
    const struct raft_relay_options options = {.is_client = true,
                                               .slot = slot,
                                               .planned = planned,
                                               .planned_count = planned_count,
                                               .seed = raft_random_system(),
                                               .shm = shm,
                                               .report = server_report_missed};

    struct raft_relay *relay = nullptr;
    enum raft_error error = raft_relay_open(&options, -1, &relay);
    ASSERT(error == RAFT_OK); /* It opens no socket for other relays. */
    return relay;
}
