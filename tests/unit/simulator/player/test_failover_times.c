/* SPDX-License-Identifier: MIT
 *
 * Compares the failovers that the events show with the true state of simulated runs with all
 * faults. SEEDS=200 plays more runs, and SEED=7 prints the events of one.
 *
 * A leader's true "contact" is the last time at which it had the replies of a majority. Its true
 * "fault" is the first moment at which it was kept from a majority, and was not heard by one again.
 * A leader that is heard, but gets no replies before its end, may count as not having worked again.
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
#include "shm/event_text.h"
#include "sim/internal.h"
#include "story/view.h"
#include "timeline/timeline.h"
#include "unit/simulator/seeds_fixture.h"

enum { SEEDS_DEFAULT = 6, STALL_US = 1000000 };

static struct raft_timeline timeline;

/* The clock of a node may be wrong. So its times only show when it hears something new. */
struct hearing {
    raft_time own;
    raft_time at; /* in the world's time */
};

static struct truth {
    struct raft_leadership leader;
    struct hearing replies[RAFT_NODES_MAX + 1];    /* at the leader, by id */
    struct hearing heartbeats[RAFT_NODES_MAX + 1]; /* at the followers */
    uint64_t lives;                                /* of its process */
    raft_time elected;
    raft_time heard; /* when a majority has last heard it */
    raft_time contact;
    raft_time fault;      /* 0 = there was none */
    raft_time unanswered; /* the same fault, until a majority has replied again */
    raft_time transfer;   /* since when it hands over; 0 = it does not */
    raft_time repair;     /* when the fault was last seen */
    raft_time progress;   /* before a transfer: when it last had nothing to commit, or committed */
    raft_index commit;
    bool had_open_entry;
} truth;

static struct raft_leadership killed_winner; /* elected and killed in the same step */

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
    if (event.type == RAFT_SHM_EVENT_ROLE && event.role.to == RAFT_ROLE_LEADER) {
        killed_winner = (struct raft_leadership){event.node, event.role.term};
    }
    if (getenv("SEED") != nullptr && event.type != RAFT_SHM_EVENT_SUBSTATE) {
        char text[RAFT_SHM_SENTENCE];
        raft_shm_event_text(&event, text, sizeof text);
        print_message("%" PRIu64 " n%u %s (heard %u us ago)\n", raft_player_world(context)->elapsed,
                      event.node, text, event.data.heard_ago_us);
    }
}

static bool runs(const struct raft_sim_process *process)
{
    return process->node != nullptr && !process->paused && !process->is_frozen;
}

static bool delivers(const struct raft_sim *sim, raft_id from, raft_id to)
{
    struct raft_link link;
    (void)raft_faults_link(&sim->faults, sim->now, from, to, &link);
    return !raft_faults_is_cut(&sim->faults, sim->now, from, to) &&
           link.quality[RAFT_LINK_LOSS] < RAFT_LINK_SHARE_MAX;
}

static bool is_majority(const struct raft_shm_node *leader, const bool counts[RAFT_NODES_MAX + 1])
{
    for (uint32_t half = RAFT_MEMBER_VOTER; half <= RAFT_MEMBER_OLD_VOTER; half <<= 1) {
        uint32_t voters = raft_config_count(&leader->config, half);
        uint32_t count = 0;
        for (uint32_t i = 0; i < leader->config.count; i++) {
            const struct raft_member *member = &leader->config.members[i];
            count +=
                (member->flags & half) != 0 && (member->id == leader->id || counts[member->id]);
        }
        if (voters > 0 && count <= voters / 2) {
            return false;
        }
    }
    return true;
}

static bool has_heard(const struct raft_shm_node *leader, const struct hearing *list,
                      raft_time since)
{
    bool counts[RAFT_NODES_MAX + 1];
    for (uint32_t id = 0; id <= RAFT_NODES_MAX; id++) {
        counts[id] = list[id].at >= since;
    }
    return is_majority(leader, counts);
}

static void hear(struct hearing *hearing, raft_time own, raft_time now)
{
    if (own != hearing->own) {
        *hearing = (struct hearing){own, now};
    }
}

/* Returns whether the leader reaches a majority of voters that still accept it. */
static bool look_at_followers(struct raft_sim *sim, const struct raft_shm_node *leader)
{
    bool counts[RAFT_NODES_MAX + 1] = {false};
    for (raft_id id = 1; id <= sim->options.nodes; id++) {
        struct raft_node_status status;
        if (!runs(&sim->processes[id - 1])) {
            continue;
        }
        raft_node_status(sim->processes[id - 1].node, &status);
        if (status.core.leader == leader->id && status.core.term == leader->term) {
            hear(&truth.heartbeats[id], status.core.heard, sim->now);
        }
        counts[id] = status.core.term <= leader->term &&
                     status.core.substate != RAFT_SUBSTATE_PRE_VOTE &&
                     delivers(sim, leader->id, id) && delivers(sim, id, leader->id);
    }
    return is_majority(leader, counts);
}

static void note_fault(raft_time now)
{
    if (truth.fault == 0) {
        truth.fault = now;
    }
    if (truth.unanswered == 0) {
        truth.unanswered = now;
    }
    truth.repair = now;
}

static void follow_leader(struct raft_sim *sim)
{
    struct raft_sim_process *process = &sim->processes[truth.leader.id - 1];
    struct raft_node_status status;
    if (!runs(process) || process->lives != truth.lives) {
        note_fault(sim->now);
        return;
    }
    const struct raft_shm_node record = raft_story_record(process);
    if (record.role != RAFT_ROLE_LEADER || record.term != truth.leader.term) {
        bool votes = (raft_config_flags(&record.config, record.id) & RAFT_MEMBER_VOTER) != 0;
        if (!votes && truth.transfer == 0) {
            truth.transfer = sim->now; /* It was removed, and has handed over at once. */
        }
        return;
    }
    raft_node_status(process->node, &status);
    for (uint32_t i = 0; i < status.core.peers_count; i++) {
        hear(&truth.replies[status.core.peers[i].id], status.core.peers[i].heard, sim->now);
    }
    for (uint32_t id = 0; id <= sim->options.nodes; id++) {
        raft_time at = id == 0 ? sim->now : truth.replies[id].at; /* now: for a lone voter */
        if (at > truth.contact && has_heard(&record, truth.replies, at)) {
            truth.contact = at;
        }
        at = truth.heartbeats[id].at;
        if (at > truth.heard && has_heard(&record, truth.heartbeats, at)) {
            truth.heard = at;
        }
    }
    if (truth.transfer == 0 && (!truth.had_open_entry || status.core.commit != truth.commit)) {
        truth.progress = sim->now;
    }
    truth.commit = status.core.commit;
    truth.had_open_entry = status.core.last > status.core.commit;
    if (status.core.transferee == 0 && truth.contact > truth.repair) {
        truth.transfer = 0;
    } else if (status.core.transferee != 0 && truth.transfer == 0) {
        truth.transfer = sim->now;
    }
    if (!look_at_followers(sim, &record) || status.core.transferee != 0) {
        note_fault(sim->now);
        return;
    }
    if (has_heard(&record, truth.heartbeats, truth.repair)) {
        truth.fault = 0;
    }
    if (truth.fault == 0 && truth.contact > truth.repair + sim->options.heartbeat_interval) {
        truth.unanswered = 0;
    }
}

static struct raft_leadership find_newest_leader(struct raft_sim *sim)
{
    struct raft_leadership newest = truth.leader;
    if (killed_winner.term > newest.term && sim->processes[killed_winner.id - 1].node == nullptr) {
        newest = killed_winner;
    }
    for (uint32_t i = 0; i < sim->options.nodes; i++) {
        struct raft_node_status status;
        if (sim->processes[i].node == nullptr) {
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
    bool is_exact = failover->timing == RAFT_FAILOVER_EXACT;
    raft_time begin = failover->begin.cluster_us;
    raft_time timeout = sim->options.election_timeout;
    raft_time heartbeat = sim->options.heartbeat_interval;
    if (failover->cause == RAFT_FAILOVER_DISK) {
        bool has_stalled = truth.transfer - truth.progress >= MAX(STALL_US, 2 * timeout);
        return is_exact && is_near(begin, has_stalled ? truth.progress : truth.transfer, heartbeat);
    }
    if (is_exact) {
        return is_near(begin, truth.fault, heartbeat) ||
               is_near(begin, truth.unanswered, heartbeat) ||
               is_near(begin, truth.transfer, heartbeat);
    }
    return failover->timing == RAFT_FAILOVER_APPROXIMATE &&
           (is_near(begin, truth.contact, timeout) || is_near(begin, truth.heard, timeout));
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
                    " ms (term %" PRIu64 "); since its contact %" PRIu64 ", its fault %" PRIu64
                    "\n",
                    seed, leader.term, sim->elapsed, last->old_leader.id, raft_failover_words(last),
                    raft_failover_mark(last), (sim->now - last->begin.cluster_us) / 1000,
                    last->old_leader.term, (sim->now - truth.contact) / 1000,
                    truth.fault != 0 ? (sim->now - truth.fault) / 1000 : 0);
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
    killed_winner.term = 0;
    while (raft_player_next(player)) {
        struct raft_sim *sim = raft_player_world(player);
        timeline.reading.election_timeout = sim->options.election_timeout;
        struct raft_leadership leader = find_newest_leader(sim);
        if (leader.term != truth.leader.term && truth.leader.id != 0) {
            compare(seed, sim, leader, counts);
        }
        if (leader.term != truth.leader.term) {
            truth = (struct truth){.leader = leader,
                                   .lives = sim->processes[leader.id - 1].lives,
                                   .elected = sim->now,
                                   .contact = sim->now};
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
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
