/* SPDX-License-Identifier: MIT */
/* Reads the simulator's settings, and prints the lines for it. A process has one such node. */
#include "server/simulated.h"

#include <inttypes.h>
#include <stdatomic.h>
#include <stdlib.h>

#include "base/stderr.h"
#include "base/text.h"
#include "comms/key.h"
#include "server/internal.h"

enum { FOUNDING_ID = 1 };
enum { BASE_PORT = 64100 }; /* above the ports that the kernel chooses */

static struct raft_server_place others[RAFT_NODES_MAX];
static struct raft_node_observer observer; /* its context is the server */

static bool read_settings(uint64_t settings[RAFT_SIMULATED_SETTINGS])
{
    /* The caller of a set-uid program must not choose where its node stores data. */
    char *rest = secure_getenv(RAFT_SIMULATED_VARIABLE);
    if (rest == nullptr) {
        return false;
    }

    for (size_t i = 0; i < RAFT_SIMULATED_SETTINGS; i++) {
        settings[i] = strtoull(rest, &rest, 10);
    }
    return settings[RAFT_SIMULATED_NODES] > 0 && settings[RAFT_SIMULATED_NODES] <= RAFT_NODES_MAX;
}

bool raft_simulated_configure(struct raft_server_config *config)
{
    static atomic_flag is_taken = ATOMIC_FLAG_INIT;
    static char endpoints[RAFT_NODES_MAX][sizeof "127.0.0.1:65535"];

    uint64_t settings[RAFT_SIMULATED_SETTINGS];
    if (!read_settings(settings) || atomic_flag_test_and_set(&is_taken)) {
        return false;
    }

    config->cluster = "sim";
    config->working_dir = "raftctl-node";
    config->forward = true;
    config->key_file = RAFT_KEY_NONE; /* Its network exists only in the simulator. */
    config->election_timeout = settings[RAFT_SIMULATED_ELECTION_US];
    config->heartbeat_interval = settings[RAFT_SIMULATED_HEARTBEAT_US];
    config->pre_vote = settings[RAFT_SIMULATED_PRE_VOTE] != 0;
    config->check_quorum = settings[RAFT_SIMULATED_CHECK_QUORUM] != 0;
    config->fast_failover = settings[RAFT_SIMULATED_FAST_FAILOVER] != 0;
    config->transport = (enum raft_transport)settings[RAFT_SIMULATED_TRANSPORT];
    config->snapshot_every = (uint32_t)settings[RAFT_SIMULATED_SNAPSHOT_EVERY];

    /* No story restores a backup. */
    config->copies = RAFT_COPIES_TRUST;

    config->others = others;
    for (raft_id id = 1; id <= settings[RAFT_SIMULATED_NODES]; id++) {
        raft_text_format(endpoints[id - 1], sizeof endpoints[0], "127.0.0.1:%u", BASE_PORT + id);
        const struct raft_server_place place = {.id = id, .endpoint = endpoints[id - 1]};
        if (id == settings[RAFT_SIMULATED_ID]) {
            config->self = place;
        } else {
            others[config->others_count++] = place;
        }
    }
    return true;
}

void raft_simulated_found(const struct raft_server_config *config, struct raft_node_options *node)
{
    if (config->others == others) {
        node->founding = RAFT_FOUNDING_NEVER;
        node->has_launcher = true;
        node->founded = FOUNDING_ID;
    }
}

static void report_role(void *server, enum raft_role, enum raft_role to, raft_term term)
{
    char text[64];
    raft_text_format(text, sizeof text, "%s %" PRIu64, raft_role_name(to), term);
    raft_simulated_report(server, RAFT_SIMULATED_ROLE, text);
}

void raft_simulated_observe(struct raft_server *server)
{
    observer = (struct raft_node_observer){.context = server, .role = report_role};
    raft_node_observe(server->node, &observer);
    raft_simulated_report(server, RAFT_SIMULATED_ROLE, raft_role_name(RAFT_ROLE_FOLLOWER));
}

void raft_simulated_report(const struct raft_server *server, const char *mark, const char *text)
{
    if (server == observer.context) {
        raft_stderr_print("%s%s\n", mark, text);
    }
}
