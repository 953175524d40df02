/* SPDX-License-Identifier: MIT
 *
 * The faults of a simulated world do what they are asked to. A fault that is weaker than intended
 * breaks no rule of Raft, so no other test would notice it.
 */
#include "unit/simulator/sim/sim_world_fixture.h"

enum { WRITES = 3, TERMS_MAX = 16 };

static struct raft_node_status status_of(raft_id id)
{
    struct raft_node_status status = {.events = 0};
    assert_true(raft_sim_status(sim, id, &status));
    return status;
}

static void write_entry(raft_id leader)
{
    raft_sim_propose(sim, leader, "a");
    run_for(20 * MS);
}

static void a_crash_keeps_as_many_writes_as_asked(void **state)
{
    raft_term terms[TERMS_MAX];
    (void)state;
    for (uint32_t kept = 0; kept <= WRITES + 1; kept++) {
        sim = raft_sim_begin(3);
        raft_id leader = raft_sim_elect(sim);
        write_entry(leader);
        raft_index durable = status_of(leader).core.durable;
        raft_sim_disk_hold(sim, leader, true);
        for (int i = 0; i < WRITES; i++) {
            write_entry(leader);
        }
        assert_int_equal(status_of(leader).core.durable, durable);
        raft_sim_crash(sim, leader, kept);
        assert_int_equal(raft_sim_log(sim, leader, terms, TERMS_MAX),
                         durable + (kept < WRITES ? kept : WRITES));
        raft_sim_destroy(&sim);
    }
}

static void each_process_learns_that_its_disk_is_full(void **state)
{
    sim = raft_sim_begin(3);
    raft_id leader = raft_sim_elect(sim);
    raft_id follower = leader % 3 + 1;
    (void)state;
    raft_sim_disk_full(sim, follower, true);
    for (int life = 0; life < 2; life++) {
        raft_sim_crash(sim, follower, 0);
        raft_sim_start(sim, follower);
        assert_false(status_of(follower).core.disk_full);
        write_entry(leader);
        run_for(SECOND);
        assert_true(status_of(follower).core.disk_full);
    }
    raft_sim_disk_full(sim, follower, false);
    run_for(SECOND);
    assert_false(status_of(follower).core.disk_full);
}

/* Returns a letter for each fault that the node has. */
static const char *list_faults(raft_id id)
{
    static char text[20];
    const struct raft_sim_process *process = raft_sim_process(sim, id);
    const struct raft_sim_disk *disk = &process->disk;
    const bool has[] = {process->node == nullptr,
                        process->gone,
                        process->paused,
                        process->clock.stopped,
                        process->crash_in > 0,
                        disk->latency_max > MS,
                        disk->full,
                        disk->broken,
                        disk->rotten,
                        disk->held,
                        (raft_sim_repairing(sim) >> (id - 1) & 1) != 0};
    memset(text, 0, sizeof text);
    for (size_t i = 0; i < sizeof has / sizeof has[0]; i++) {
        text[strlen(text)] = has[i] ? "DGPZESFBRHL"[i] : '\0';
    }
    return text;
}

static void inject(enum raft_sim_fault fault, uint64_t epoch)
{
    sim->workload.periods[fault] = SECOND;
    raft_sim_inject_act(sim, fault, epoch);
}

static void each_fault_of_a_node_begins_and_ends(void **state)
{
    static const struct {
        enum raft_sim_fault fault;
        const char *at_once; /* the letters of list_faults() */
        const char *healed;
        uint64_t crashes;
    } rows[] = {
        {RAFT_SIM_FAULT_CRASH, "D", "", 1},   {RAFT_SIM_FAULT_LEADERS, "D", "", 1},
        {RAFT_SIM_FAULT_EFFECT, "E", "", 1},  {RAFT_SIM_FAULT_PAUSE, "P", "", 0},
        {RAFT_SIM_FAULT_FREEZE, "PZ", "", 0}, {RAFT_SIM_FAULT_SLOW, "S", "", 0},
        {RAFT_SIM_FAULT_FULL, "F", "", 0},    {RAFT_SIM_FAULT_IO, "B", "", 1},
        {RAFT_SIM_FAULT_HANG, "H", "", 0},    {RAFT_SIM_FAULT_WIPE, "DG", "DG", 1},
        {RAFT_SIM_FAULT_ROT, "R", "R", 0},    {RAFT_SIM_FAULT_DECAY, "DL", "L", 1},
    };
    (void)state;
    options.heartbeat_interval = T / 4;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        elect();
        inject(rows[i].fault, RAFT_SIM_SINGLE_FAULT);
        raft_sim_heal(sim, 5);
        assert_string_equal(list_faults(2), rows[i].at_once);
        assert_string_equal(list_faults(1), "");
        raft_sim_heal(sim, 7);
        assert_string_equal(list_faults(2), rows[i].healed);
        raft_sim_inject_act(sim, rows[i].fault, 0);
        assert_string_equal(list_faults(2), rows[i].healed);

        elect();
        inject(rows[i].fault, RAFT_SIM_SINGLE_FAULT);
        raft_sim_propose(sim, 2, "a");
        run_for(4 * SECOND);
        assert_string_equal(list_faults(2),
                            rows[i].fault == RAFT_SIM_FAULT_DECAY ? "" : rows[i].healed);
        assert_int_equal(sim->counts.crashes, rows[i].crashes);
    }
}

static void lost_disks_always_leave_a_quorum(void **state)
{
    (void)state;
    for (options.nodes = 2; options.nodes <= 5; options.nodes++) {
        elect();
        sim->workload.aim_permille = 0;
        for (int i = 0; i < 30; i++) {
            inject(i % 2 == 0 ? RAFT_SIM_FAULT_ROT : RAFT_SIM_FAULT_WIPE, RAFT_SIM_SINGLE_FAULT);
        }
        uint64_t gone = raft_sim_gone(sim);
        assert_int_equal(__builtin_popcountll(gone), (options.nodes - 1) / 2);
        for (raft_id id = 1; id <= options.nodes; id++) {
            raft_sim_crash(sim, id, 0);
            raft_sim_start(sim, id);
            assert_int_equal(raft_sim_node(sim, id) == nullptr, gone >> (id - 1) & 1);
        }
    }
}

/* Returns an octal digit for each of three senders, n1 first: the receivers that it cannot reach.
 */
static unsigned list_cuts(void)
{
    unsigned cuts = 0;
    for (uint32_t i = 0; i < RAFT_FAULTS_MAX; i++) {
        const struct raft_fault *fault = &sim->faults.list[i];
        if (fault->id != 0 && !raft_link_is_shaped(&fault->link)) {
            cuts |= (unsigned)(fault->row[0] << 6 | fault->row[1] << 3 | fault->row[2]);
        }
    }
    return cuts;
}

/* Returns a bit for the cuts around n2: deaf, mute, both, or others. */
static unsigned name_cuts(void)
{
    unsigned cuts = list_cuts();
    if (cuts == 0202) {
        return 1;
    }
    if (cuts == 0050) {
        return 2;
    }
    if (cuts == 0252) {
        return 4;
    }
    return 8;
}

static void a_node_is_cut_off_in_each_direction(void **state)
{
    unsigned seen[3] = {0};
    (void)state;
    elect();
    for (int i = 0; i < 30; i++) {
        (void)raft_faults_heal(&sim->faults, 0, 0);
        raft_sim_inject_cut_off(sim, 2, T);
        seen[0] |= name_cuts();
        for (int pre_vote = 0; pre_vote < 2; pre_vote++) {
            sim->options.pre_vote = pre_vote;
            raft_sim_heal(sim, 5);
            seen[1 + pre_vote] |= name_cuts();
        }
    }
    assert_int_equal(seen[0], 7);
    assert_int_equal(seen[1], 6); /* Without pre-vote a deaf node would depose each leader. */
    assert_int_equal(seen[2], 7);
    raft_sim_inject_divide(sim, 1, T);
    assert_int_equal(list_cuts(), 0611);
    raft_sim_hang(sim, ~UINT64_C(6));
    assert_int_equal(list_cuts(), 0);
    assert_string_equal(list_faults(1), "H");
    assert_string_equal(list_faults(2), "");
}

static void faults_of_links_reach_the_links_of_their_node(void **state)
{
    unsigned clogged = 0;
    unsigned one_way = 0;
    (void)state;
    elect();
    for (int i = 0; i < 60; i++) {
        raft_sim_calm(sim);
        raft_sim_inject_clog(sim);
        for (unsigned link = 0; link < 9; link++) {
            clogged |= (unsigned)(post(3 - link / 3, 1 + link % 3, 0) > raft_sim_now(sim) + T / 4)
                       << link;
            (void)raft_sim_flight_fate(sim, sim->datagrams, RAFT_SIM_LOSE);
        }
        raft_sim_inject_tail(sim);
        assert_int_equal(list_cuts(), 0);
        raft_sim_inject_partition(sim);
        one_way += (list_cuts() & 0210) == 0200;
        (void)raft_faults_expire(&sim->faults, raft_sim_now(sim) + 33 * T);
        assert_int_equal(list_cuts(), 0);
    }
    assert_int_equal(clogged, 0252);
    assert_true(one_way > 0);
}

static void each_step_of_a_takeover_has_its_effect(void **state)
{
    enum { CUT = 2 << 8 | 1, LATE, PAUSE, RESTART, CAMPAIGN, TRANSFER, OUTGOING, INCOMING, NEXT };
    (void)state;
    options.pre_vote = options.check_quorum = false;
    for (uint64_t step = CUT; step <= NEXT; step++) {
        elect();
        raft_sim_inject_takeover_step(sim, step);
        for (int i = 0; i < 9 && step == RESTART; i++) {
            raft_sim_inject_takeover_step(sim, step);
        }
        assert_int_equal(list_cuts() != 0, step == CUT);
        assert_string_equal(list_faults(2), step == PAUSE ? "P" : "");
        assert_string_equal(list_faults(3), step == RESTART ? "D" : "");
        assert_int_equal(sim->links[2 * 4 + 1].clog > 0, step == OUTGOING);
        assert_int_equal(sim->links[1 * 4 + 2].clog > 0, step == INCOMING || step == LATE);
        run_for(T / 4);
        assert_int_equal(raft_sim_leader(sim) != 2, step == TRANSFER || step == NEXT);
        assert_string_equal(list_faults(3), "");
    }
}

static void members_change_in_each_way_but_keep_a_quorum_of_disks(void **state)
{
    struct raft_config target = {.count = 0};
    struct raft_node_status status;
    uint64_t members = 0;
    bool has_learner = false;
    bool has_removed = false;
    (void)state;
    options.nodes = 6;
    options.voters = 3;
    elect();
    raft_sim_lose_disk(sim, 1);
    raft_config_voters(&target, 2);
    raft_sim_inject_change(sim, 2, &target);
    assert_true(raft_sim_status(sim, 2, &status) && status.core.last == 1);
    raft_sim_inject_add_member(sim);
    run_for(T);
    assert_true(raft_sim_status(sim, 2, &status));
    assert_int_equal(raft_config_flags(&status.core.config, 4), RAFT_MEMBER_VOTER);
    for (int i = 0; i < 30; i++) {
        raft_sim_inject_member(sim);
        run_for(T);
        if (raft_sim_leader(sim) != 0 && raft_sim_status(sim, raft_sim_leader(sim), &status)) {
            members |= raft_sim_members(sim);
            has_removed |= (raft_sim_members(sim) & 1) == 0;
            has_learner |= raft_config_count(&status.core.config, RAFT_MEMBER_LEARNER) > 0;
        }
    }
    assert_true((members & 62) == 62 && has_learner && has_removed);
}

static void a_schism_cuts_the_leader_off_and_changes_one_voter(void **state)
{
    struct raft_node_status status;
    (void)state;
    options.nodes = 4;
    options.voters = 3;
    elect();
    raft_sim_start(sim, 4);
    sim->workload.periods[RAFT_SIM_FAULT_SPLIT] = SECOND;
    raft_sim_inject_split(sim);
    run_for(T / 4);
    assert_true(raft_sim_status(sim, 2, &status) && status.core.last > 1);
    assert_string_equal(sim->faults.list[0].target, "some");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_crash_keeps_as_many_writes_as_asked),
        TEST(each_process_learns_that_its_disk_is_full),
        TEST(each_fault_of_a_node_begins_and_ends),
        TEST(lost_disks_always_leave_a_quorum),
        TEST(a_node_is_cut_off_in_each_direction),
        TEST(faults_of_links_reach_the_links_of_their_node),
        TEST(each_step_of_a_takeover_has_its_effect),
        TEST(members_change_in_each_way_but_keep_a_quorum_of_disks),
        TEST(a_schism_cuts_the_leader_off_and_changes_one_voter),
    };
    return cmocka_run_group_tests(tests, reset, nullptr);
}
