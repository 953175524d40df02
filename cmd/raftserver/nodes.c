/* SPDX-License-Identifier: MIT
 *
 * Keeps this process's list of the nodes up to date. The supervisor rewrites cluster.json when a
 * node joins or leaves, while the servers of the other nodes keep running.
 */
#include <string.h>
#include <sys/stat.h>

#include "base/assert.h"
#include "probes.h"
#include "raft/config.h"
#include "traffic.h"

static struct parts *own_parts;
static const char *spec_path;
static struct stat last_read; /* of cluster.json */

void nodes_open(const struct node_options *options, struct parts *parts)
{
    own_parts = parts;
    spec_path = options->spec;
}

/* Each version is a new file, but it may get the inode of an earlier one. */
static bool is_same_file(const struct stat *a, const struct stat *b)
{
    return a->st_ino == b->st_ino && a->st_size == b->st_size &&
           a->st_mtim.tv_sec == b->st_mtim.tv_sec && a->st_mtim.tv_nsec == b->st_mtim.tv_nsec;
}

/* The names that the servers have for themselves are stored by the position of their node. */
static void move_selves(const struct raft_spec *former, const struct raft_spec *present)
{
    char moved[RAFT_NODES_MAX][RAFT_PROBE_VALUE_BYTES] = {""};
    for (uint32_t i = 0; i < present->nodes_count; i++) {
        const struct raft_spec_node *node = raft_spec_find(former, present->nodes[i].id);
        if (node != nullptr) {
            memcpy(moved[i], probes.reading.selves[node - former->nodes], sizeof moved[i]);
        }
    }
    memcpy(probes.reading.selves, moved, sizeof moved);
}

void nodes_refresh(void)
{
    static struct raft_spec stored; /* too large for a stack */
    struct raft_spec *spec = &own_parts->spec;
    struct stat file;
    char why[256];
    if (raft_spec_is_connected(spec) || stat(spec_path, &file) != 0 ||
        is_same_file(&file, &last_read)) {
        return;
    }

    /* After an error, the next call tries again. */
    if (raft_spec_read(spec_path, &stored, why, sizeof why) != RAFT_OK ||
        raft_spec_find(&stored, adapter.common.id) == nullptr) {
        return;
    }

    last_read = file;
    move_selves(spec, &stored);
    memcpy(spec->nodes, stored.nodes, stored.nodes_count * sizeof spec->nodes[0]);
    spec->nodes_count = stored.nodes_count;
    own_parts->self = raft_spec_find(spec, adapter.common.id);
    probes.caller.words.node = own_parts->self;

    adapter.common.options.config = nodes_list_members();
    traffic_follow_members();
}

struct raft_config nodes_list_members(void)
{
    const struct raft_spec *spec = &own_parts->spec;
    struct raft_config config = {.count = 0};

    for (uint32_t i = 0; i < spec->nodes_count; i++) {
        const struct raft_spec_node *node = &spec->nodes[i];
        bool is_learner = node->member == RAFT_SPEC_LEARNER || node->member == RAFT_SPEC_JOINING;
        if (node->member == RAFT_SPEC_VOTER || is_learner) {
            uint32_t flags = is_learner ? RAFT_MEMBER_LEARNER : RAFT_MEMBER_VOTER;
            (void)raft_config_set(&config, node->id, flags); /* All fit. */
        }
    }
    return config;
}

bool nodes_are_all_up(void)
{
    const struct raft_spec *spec = &server.parts->spec;
    struct raft_shm_service service;
    for (uint32_t i = 0; i < spec->nodes_count; i++) {
        if (!raft_shm_service_read(adapter.shm, spec->nodes[i].slot, &service) ||
            service.process != RAFT_SHM_PROCESS_UP) {
            return false;
        }
    }

    return true;
}
