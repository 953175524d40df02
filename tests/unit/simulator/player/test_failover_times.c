/* SPDX-License-Identifier: MIT
 *
 * Compares the failovers that the events show with the true state of simulated runs with all
 * faults. SEEDS=200 plays more runs, and SEED=7 prints the events of one.
 *
 * A leader's true "contact" is the last time at which it had replies of a majority. Its true
 * "fault" is the first moment after that at which a fault kept it from a majority.
 */
#include <inttypes.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#include <cmocka.h>

#include "player/player.h"
#include "raft/config.h"
#include "recorder/timeline.h"
#include "shm/event_text.h"
#include "sim/internal.h"
#include "story/view.h"
#include "unit/simulator/seeds_fixture.h"

enum { SEEDS_DEFAULT = 6 };

static struct raft_timeline timeline;

static struct truth {
    struct raft_leadership leader;
    raft_time replied[RAFT_NODES_MAX + 1]; /* by id, in the world's time */
    raft_time heard[RAFT_NODES_MAX + 1];   /* the same by the leader's clock, which may be wrong */
    raft_time contact;
    raft_time fault;    /* 0 = there was none */
    raft_time repair;   /* when the fault was last seen */
    raft_time progress; /* when its disk last had no work, or finished some */
    const struct raft_operation *write;
} truth;

/* A restart within one step has only the event of the start. */
static void take_event(void *context, const struct raft_shm_event *told)
{
    struct raft_shm_event event = *told;
    event.time = raft_player_world(context)->now;
    if (event.type == RAFT_SHM_EVENT_PROCESS && event.process.is_restart) {
        struct raft_shm_event end = event;
        end.process.state = RAFT_SHM_PROCESS_DOWN;
        raft_timeline_event(&timeline, &end, end.seq);
    }
    raft_timeline_event(&timeline, &event, event.seq);
    if (getenv("SEED") != NULL && event.type != RAFT_SHM_EVENT_SUBSTATE) {
        char text[RAFT_SHM_SENTENCE];
        raft_shm_event_text(&event, text, sizeof text);
        print_message("%" PRIu64 " n%u %s (heard %u us ago)\n", raft_player_world(context)->elapsed, event.node, text, event.data.heard_ago_us);
    }
}

static bool runs(const struct raft_sim_process *process)
{
    return process->node != NULL && !process->paused && !process->is_frozen;
}

static bool accepts(const struct raft_sim_process *process, const struct raft_shm_node *leader)
{
    struct raft_node_status status;
    if (!runs(process)) {
        return false;
    }
    raft_node_status(process->node, &status);
    return status.core.term <= leader->term && status.core.substate != RAFT_SUBSTATE_PRE_VOTE;
}

static bool delivers(const struct raft_sim *sim, raft_id from, raft_id to)
{
    struct raft_link link;
    (void)raft_faults_link(&sim->faults, sim->now, from, to, &link);
    return !raft_faults_is_cut(&sim->faults, sim->now, from, to) &&
           link.quality[RAFT_LINK_LOSS] < RAFT_LINK_SHARE_MAX;
}

/* Has the leader a majority of voters that have replied since then? With since 0, of voters that
 * run, are linked with it, and still accept it. */
static bool has_majority(struct raft_sim *sim, const struct raft_shm_node *leader, raft_time since)
{
    for (uint32_t half = RAFT_MEMBER_VOTER; half <= RAFT_MEMBER_OLD_VOTER; half <<= 1) {
        uint32_t voters = raft_config_count(&leader->config, half);
        uint32_t count = (raft_config_flags(&leader->config, leader->id) & half) != 0;
        for (uint32_t i = 0; i < leader->peers_count; i++) {
            raft_id id = leader->peers[i].id;
            bool counts = since != 0
                              ? truth.replied[id] >= since
                              : accepts(&sim->processes[id - 1], leader) && delivers(sim, leader->id, id) &&
                                    delivers(sim, id, leader->id);
            if (counts && (raft_config_flags(&leader->config, id) & half) != 0) {
                count++;
            }
        }
        if (voters > 0 && count <= voters / 2) {
            return false;
        }
    }
    return true;
}

static void follow_leader(struct raft_sim *sim)
{
    struct raft_sim_process *process = &sim->processes[truth.leader.id - 1];
    const struct raft_shm_node record = raft_story_record(process);
    struct raft_node_status status = {.unknown = 0};
    bool leads = process->node != NULL && record.role == RAFT_ROLE_LEADER &&
                 record.term == truth.leader.term;
    if (leads) {
        raft_node_status(process->node, &status);
    }
    for (uint32_t i = 0; i < status.core.peers_count; i++) {
        const struct raft_peer_status *peer = &status.core.peers[i];
        if (peer->heard != truth.heard[peer->id]) {
            truth.heard[peer->id] = peer->heard;
            truth.replied[peer->id] = sim->now;
        }
    }
    for (uint32_t i = 0; leads && i <= record.peers_count; i++) {
        raft_time heard = i < record.peers_count ? truth.replied[record.peers[i].id] : sim->now;
        if (heard > truth.contact && has_majority(sim, &record, heard)) {
            truth.contact = heard;
        }
    }
    const struct raft_operation *write = process->disk.operations.head;
    if (write == NULL || write != truth.write) {
        truth.progress = sim->now;
    }
    truth.write = write;
    bool has_fault = !runs(process) ||
                     (leads && (status.core.transferee != 0 || !has_majority(sim, &record, 0)));
    if (has_fault) {
        truth.fault = truth.fault != 0 ? truth.fault : sim->now;
        truth.repair = sim->now;
    } else if (truth.contact > truth.repair) {
        truth.fault = 0;
    }
}

static struct raft_leadership find_newest_leader(struct raft_sim *sim)
{
    struct raft_leadership newest = truth.leader;
    for (uint32_t i = 0; i < sim->options.nodes; i++) {
        struct raft_node_status status;
        if (sim->processes[i].node == NULL) {
            continue;
        }
        raft_node_status(sim->processes[i].node, &status);
        if (status.core.role == RAFT_ROLE_LEADER && status.core.term > newest.term) {
            newest = (struct raft_leadership){i + 1, status.core.term};
        }
    }
    return newest;
}

static bool is_near(raft_time one, raft_time other, raft_time distance)
{
    return MAX(one, other) - MIN(one, other) <= distance;
}

static bool is_true(const struct raft_sim *sim, const struct raft_failover *failover)
{
    raft_time begin = truth.fault != 0 ? truth.fault : truth.contact;
    if (failover->cause == RAFT_FAILOVER_DISK) {
        begin = truth.progress;
    }
    if (failover->timing == RAFT_FAILOVER_APPROXIMATE) {
        return is_near(failover->begin.cluster_us, begin, sim->options.election_timeout) ||
               is_near(failover->begin.cluster_us, truth.contact, sim->options.election_timeout);
    }
    return failover->timing == RAFT_FAILOVER_EXACT &&
           is_near(failover->begin.cluster_us, begin, sim->options.heartbeat_interval);
}

struct counts {
    uint64_t changes;
    uint64_t approximate;
    uint64_t wrong;
};

static void compare(uint64_t seed, const struct raft_sim *sim, struct raft_leadership leader,
                    struct counts *counts)
{
    const struct raft_failover *last = &timeline.failovers.succession.last;
    counts->changes++;
    if (last->timing == RAFT_FAILOVER_APPROXIMATE) {
        counts->approximate++;
    }
    if (last->new_leader.term != leader.term || last->old_leader.term != truth.leader.term ||
        last->end.cluster_us != sim->now || !is_true(sim, last)) {
        counts->wrong++;
        print_error("seed %" PRIu64 ", term %" PRIu64 " at %" PRIu64 ": n%u %s for %s%" PRIu64
                    " ms (term %" PRIu64 "); since its contact %" PRIu64 ", its fault %" PRIu64 "\n",
                    seed, leader.term, sim->elapsed, last->old_leader.id,
                    raft_failover_cause_words(last->cause), raft_failover_mark(last),
                    (sim->now - last->begin.cluster_us) / 1000, last->old_leader.term, (sim->now - truth.contact) / 1000, truth.fault != 0 ? (sim->now - truth.fault) / 1000 : 0);
    }
}

static void play(uint64_t seed, struct counts *counts)
{
    char story[100];
    char message[512];
    snprintf(story, sizeof story, "seed %" PRIu64 " nodes=%u time=20000ms churn=%u faults=all\n",
             seed, 3 + (unsigned)(seed % 3), (unsigned)(seed % 2));
    struct raft_player *player = raft_player_open(story, message, sizeof message);
    assert_non_null(player);
    (void)raft_player_go(player, 0);
    const struct raft_player_observer observer = {.context = player, .event = take_event};
    raft_player_observe(player, &observer);
    timeline.reading.is_complete = true;
    truth = (struct truth){.contact = 0};
    while (raft_player_next(player)) {
        struct raft_sim *sim = raft_player_world(player);
        struct raft_leadership leader = find_newest_leader(sim);
        if (leader.term != truth.leader.term && truth.leader.id != 0) {
            compare(seed, sim, leader, counts);
        }
        if (leader.term != truth.leader.term) {
            truth = (struct truth){.leader = leader, .contact = sim->now, .progress = sim->now};
        }
        if (leader.id != 0) {
            follow_leader(sim);
        }
    }
    raft_player_close(&player);
    raft_timeline_free(&timeline);
}

static void each_change_of_the_leader_has_its_true_time(void **state)
{
    (void)state;
    struct seeds seeds = choose_seeds(SEEDS_DEFAULT);
    struct counts counts = {.changes = 0};
    for (uint64_t seed = seeds.first; seed < seeds.first + seeds.count; seed++) {
        play(seed, &counts);
    }
    print_message("%" PRIu64 " changes, %" PRIu64 " approximate, %" PRIu64 " wrong\n",
                  counts.changes, counts.approximate, counts.wrong);
    assert_true(counts.changes > 0 || seeds.one);
    assert_int_equal(counts.wrong, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_change_of_the_leader_has_its_true_time),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
