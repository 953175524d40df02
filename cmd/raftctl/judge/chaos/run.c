/* SPDX-License-Identifier: MIT */
/* Answers questions about the state of a run, and computes its time limits. */
#include "chaos/run.h"

#include <sys/param.h>

#include "base/clock.h"
#include "shm/cause.h"

/* The default of --timeout is so many election timeouts, but at least CHAOS_PATIENCE_MS. */
enum { PATIENCE_TIMEOUTS = 30 };

/* --timeout is raised to at least LEAST_TIMEOUTS election timeouts plus LEAST_MS, which a healthy
 * cluster may need. A server gets LEAST_SERVER_MS instead, because it may start slowly. */
enum { LEAST_MS = 5000, LEAST_SERVER_MS = 30 * 1000, LEAST_TIMEOUTS = 10 };

uint64_t chaos_count_restarts(const struct chaos *chaos)
{
    return chaos->made[RAFT_FAULT_CRASH] + chaos->made[RAFT_FAULT_POWER] +
           chaos->made[RAFT_FAULT_TORN];
}

bool chaos_has_cut_power(const struct chaos *chaos)
{
    return chaos->made[RAFT_FAULT_POWER] > 0 || chaos->made[RAFT_FAULT_TORN] > 0;
}

uint64_t chaos_count_faults(const struct chaos *chaos)
{
    uint64_t count = 0;
    for (int kind = 0; kind < RAFT_FAULT_KINDS; kind++) {
        count += chaos->made[kind];
    }
    return count;
}

bool chaos_has_own_fault(const struct chaos *chaos)
{
    for (uint32_t i = 0; i < RAFT_FAULTS_MAX && chaos->own_fault != 0; i++) {
        if (chaos->call->view->faults.list[i].id == chaos->own_fault) {
            return true;
        }
    }
    return false;
}

bool chaos_is_halted_member(const struct raft_view_node *node)
{
    return node->member != 0 &&
           (node->process == RAFT_SHM_PROCESS_PAUSED || node->process == RAFT_SHM_PROCESS_DOWN);
}

const char *chaos_name_cluster(const struct chaos *chaos)
{
    bool has_fault = chaos->user_fault[0] != 0;
    for (uint32_t i = 0; i < chaos->call->view->nodes_count; i++) {
        has_fault |= chaos_is_halted_member(&chaos->call->view->nodes[i]);
    }
    return has_fault ? "cluster" : "healed cluster";
}

raft_term chaos_term_of(const struct chaos *chaos, raft_id id)
{
    const struct raft_view_node *node = raft_view_find(chaos->call->view, id);

    /* The bit RAFT_SHM_LOOSE_TERM must be clear too: such a term may be an earlier one. */
    bool is_known = node != nullptr && raft_view_knows(node, RAFT_KNOWN_TERM | RAFT_SHM_LOOSE_TERM);
    return is_known ? node->node.term : 0;
}

uint64_t chaos_now_ms(const struct chaos *chaos)
{
    return raft_clock_ms() - chaos->begin_ms;
}

void chaos_tell_clients(struct chaos *chaos, void (*change)(struct chaos_answers *answers))
{
    if (chaos->clients != nullptr) {
        pthread_mutex_lock(&chaos->clients->lock);
        change(&chaos->clients->answers);
        pthread_mutex_unlock(&chaos->clients->lock);
    }
}

const char *chaos_explain_end(int code)
{
    if (code == EXIT_VIOLATED) {
        return "a check has already failed";
    }
    return code == EXIT_NODE_DIED ? "a node has already died" : "the run ended early";
}

uint64_t chaos_node_bit(const struct chaos *chaos, raft_id id)
{
    for (uint32_t i = 0; i < chaos->before.nodes.count; i++) {
        if (chaos->before.nodes.ids[i] == id) {
            return UINT64_C(1) << i;
        }
    }
    return 0;
}

uint64_t chaos_find_halted(const struct chaos *chaos)
{
    uint64_t nodes = 0;
    for (uint32_t i = 0; i < chaos->before.nodes.count; i++) {
        if (chaos->nodes[i].until_ms != 0) {
            nodes |= UINT64_C(1) << i;
        }
    }
    return nodes;
}

uint64_t chaos_timeout_ms(const struct chaos *chaos)
{
    const struct raft_view *view = chaos->call->view;
    raft_time timeout = view->cluster.election_timeout;
    if (chaos->timeout_max != 0) {
        timeout = MIN(timeout, chaos->timeout_max);
    }

    bool is_slow = view->rate > 0 && view->rate < REAL_RATE_PPM;
    return timeout * 1000 / (is_slow ? view->rate : REAL_RATE_PPM);
}

uint64_t chaos_wall_ns(const struct chaos *chaos, uint64_t clock_ms)
{
    return raft_shm_wall(chaos->call->shm) - (raft_clock_ms() - clock_ms) * 1000000;
}

uint64_t chaos_recovery_ms(const struct chaos *chaos)
{
    return LEAST_TIMEOUTS * chaos_timeout_ms(chaos) + LEAST_MS;
}

uint64_t chaos_patience_ms(const struct chaos *chaos)
{
    uint64_t ms = PATIENCE_TIMEOUTS * chaos_timeout_ms(chaos);
    uint64_t least = LEAST_TIMEOUTS * chaos_timeout_ms(chaos) +
                     (chaos_runs_servers(chaos) ? LEAST_SERVER_MS : LEAST_MS);

    ms = options_number(&chaos->call->options, "timeout",
                        ms > CHAOS_PATIENCE_MS ? ms : CHAOS_PATIENCE_MS);
    return ms > least ? ms : least;
}

uint64_t chaos_leader_patience_ms(const struct chaos *chaos)
{
    return chaos->has_missed_leader ? CHAOS_ANSWER_MS + 4 * chaos_timeout_ms(chaos)
                                    : chaos_patience_ms(chaos);
}

void chaos_announce_patience(struct chaos *chaos)
{
    uint64_t ms = chaos_patience_ms(chaos);
    if (options_number(&chaos->call->options, "timeout", UINT64_MAX) >= ms) {
        return;
    }

    /* A measured election timeout varies, so only a rise by a tenth is worth another line. */
    if (ms > chaos->announced_ms + chaos->announced_ms / 10) {
        say(chaos->call, "raising --timeout to %g s: a healthy cluster may need this long",
            (double)ms / 1000);
        chaos->announced_ms = ms;
    }
}
