/* SPDX-License-Identifier: MIT
 *
 * The planned situations of `chaos` on the cluster of chaos_fixture.h. Its nodes are servers whose
 * probes show role, term and leader.
 */
#include <poll.h>

#include "base/process.h"
#include "chaos/planned/situations.h"
#include "chaos/planned/steps.h"
#include "chaos/planned/table.h"
#include "data/ask.h"
#include "data/client_keys.h"
#include "unit/cmd/raftctl/chaos/chaos_fixture.h"

static struct servers {
    bool never_elects; /* without all nodes */
    bool elects_alone;
    bool forgets_term;
    raft_id mute;    /* this node follows no leader after a restart */
    bool is_starved; /* the nodes wait for a processor nine tenths of the time */
    bool spins;      /* each uses half a processor */
    bool (*takes_write)(void);
    bool is_healed_by_user;
    bool is_killed_by_user; /* n9, in the first situation */
    bool refuses;           /* n9 refuses all appends */
    uint64_t election_ms;   /* how long an election takes */
    uint64_t lost_ms;       /* when the leader was lost; 0 = it is not */
    raft_term term;
    raft_id leader;
} servers;

int poll(struct pollfd *watched, nfds_t count, int ms)
{
    (void)watched, (void)count, (void)ms;
    return 0;
}

int ask_open_client(struct call *of, const struct client_id *id, struct raft_client **client)
{
    (void)of, (void)id;
    *client = NULL;
    return EXIT_DONE;
}

struct raft_process_times raft_process_read_times(pid_t pid)
{
    (void)pid;
    return (struct raft_process_times){.ran_ns = servers.spins ? world.ms * 500000 : 0,
                                       .waited_ns = servers.is_starved ? world.ms * 900000 : 0};
}

uint64_t client_keys_next(const struct call *of, struct client_keys *keys)
{
    (void)of;
    return ++keys->next;
}

void client_request_send(enum app_kind app, struct raft_client *client,
                         const struct raft_history_operation *operation,
                         const struct raft_client_target *target, struct raft_client_answer *answer)
{
    static const uint8_t done = RAFT_KV_OK;
    (void)app, (void)client, (void)operation, (void)target;
    *answer = (struct raft_client_answer){.outcome = RAFT_CLIENT_UNKNOWN};
    if (servers.takes_write()) {
        *answer = (struct raft_client_answer){.outcome = RAFT_CLIENT_OK, .result = {&done, 1}};
    }
}

static raft_id find_cut_off(void)
{
    const char *last = NULL;
    for (const char *at = world.commands; (at = strstr(at, "isolate n")) != NULL; at++) {
        last = at;
    }
    bool is_cut = view.faults.list[(view.faults.next_id - 1) % RAFT_FAULTS_MAX].id != 0;
    return is_cut && last != NULL ? (raft_id)strtoul(last + strlen("isolate n"), NULL, 10) : 0;
}

static bool is_present(raft_id id)
{
    return raft_view_is_up(node_of(id)) && id != find_cut_off();
}

static void elect(void)
{
    uint32_t present = 0;
    raft_id first = 0;
    for (uint32_t i = NODES; i-- > 0;) {
        if (is_present(ids[i])) {
            present++;
            first = ids[i];
        }
    }
    if (present == 0 && servers.forgets_term) {
        servers.term = 0;
    }
    if (servers.leader != 0 && !is_present(servers.leader)) {
        servers.leader = 0;
        servers.lost_ms = world.ms;
    }
    if (servers.leader == 0 && world.ms >= servers.lost_ms + servers.election_ms &&
        present >= (servers.never_elects ? NODES : view.quorum)) {
        servers.leader = first;
        servers.term++;
    }
}

static void run_servers(void)
{
    if (servers.is_healed_by_user) {
        memset(view.faults.list, 0, sizeof view.faults.list);
    }
    if (servers.is_killed_by_user && find_cut_off() != 0) {
        node_of(9)->process = RAFT_SHM_PROCESS_DOWN;
        node_of(9)->service.exit_asked = 1;
    }
    if (servers.refuses) {
        node_of(9)->node.substate = RAFT_SUBSTATE_OUT_OF_SYNC;
    }
    elect();
    set_leader(servers.leader);
    for (uint32_t i = 0; i < NODES; i++) {
        struct raft_shm_node *node = &view.nodes[i].node;
        bool is_mute = ids[i] == servers.mute && strstr(world.commands, "start") != NULL;
        node->unknown = RAFT_SHM_POLLED;
        node->term = servers.term;
        node->leader = is_present(ids[i]) && !is_mute ? servers.leader : 0;
        if (servers.elects_alone && ids[i] == find_cut_off() && servers.leader != 0) {
            node->role = RAFT_ROLE_LEADER;
        }
    }
}

static int open_servers(void **state)
{
    (void)open_world(state);
    servers = (struct servers){.election_ms = 700, .term = 3, .leader = 4};
    chaos.recipe = &recipe;
    view.voters = NODES;
    view.cluster.lacks = RAFT_CAN_SHOW_VOTERS | RAFT_CAN_USE_TRANSPORT | RAFT_CAN_SHOW_AT_ONCE;
    world.change = run_servers;
    return 0;
}

static uint64_t limit_ms;

static int play_and_print(struct chaos *of)
{
    struct raft_json *json = raft_json_object();
    int code = chaos_situations_play(of, limit_ms);
    chaos_situations_report(of, json);
    chaos_situations_conclude(of, code);
    raft_json_free(&json);
    return code;
}

/* `results` has a letter for each row: o = ok, F = failed, - = not tried. */
static void play(uint64_t limit, int code, const char *results)
{
    static const char letters[] = {[CHAOS_OK] = 'o', [CHAOS_FAILED] = 'F', [CHAOS_NOT_TRIED] = '-'};
    char seen[CHAOS_SITUATIONS + 1] = "";
    limit_ms = limit;
    int exit = run_part(play_and_print);
    for (int i = 0; i < CHAOS_SITUATIONS; i++) {
        seen[i] = letters[chaos.rows[i].result];
    }
    assert_string_equal(seen, results);
    assert_int_equal(exit, code);
    assert_false(world.has_misfit);
}

static void correct_servers_pass_and_no_fault_is_drawn(void **state)
{
    const struct chaos_plan plan = chaos.plan;
    (void)state;
    play(UINT64_MAX, 0, "oooo----oo");
    assert_string_equal(world.commands,
                        "partition --add isolate n4;heal f1;pause n2;resume n2;"
                        "partition --add isolate n9;heal f2;kill n4;start n4;kill n2,n4,n5,n7,n9;"
                        "start n2,n4,n5,n7,n9;");
    assert_memory_equal(&plan, &chaos.plan, sizeof plan);
    expect_output("PASSED: 6 of 10 situations; 4 were not tried\n");
}

static void a_leader_that_is_not_replaced_fails(void **state)
{
    (void)state;
    servers.never_elects = true;
    play(UINT64_MAX, EXIT_NOT_LIVE, "FFoF----oo");
    expect_output("no new leader in 10 s: n2 is follower in term 3,");
    expect_output("  raftctl pause $old\n");
    expect_output("FAILED: 3 of 10 situations; 4 were not tried\n");
}

static void a_busy_machine_accuses_nobody(void **state)
{
    (void)state;
    servers.never_elects = servers.is_starved = true;
    play(UINT64_MAX, 0, "--o-----oo"); /* The lone follower is seen to lose its leader. */
    expect_output("still waiting for a new leader, at most 30 s more");
    expect_output("the machine was too busy: the nodes could run for 4.");
}

static void nodes_that_keep_the_machine_busy_are_judged(void **state)
{
    (void)state;
    servers.never_elects = servers.is_starved = servers.spins = true;
    play(UINT64_MAX, EXIT_NOT_LIVE, "FFoF----oo");
}

static void a_longer_timeout_gives_slow_servers_more_time(void **state)
{
    (void)state;
    servers.election_ms = 15000;
    give_options("--timeout=20");
    play(UINT64_MAX, 0, "oooo----oo");
}

static void a_follower_that_elects_itself_breaks_a_rule(void **state)
{
    (void)state;
    servers.elects_alone = true;
    chaos.faults = RAFT_FAULT_BIT(PARTITION);
    play(UINT64_MAX, EXIT_VIOLATED, "o-F------o");
    expect_output("n9 became leader while it was cut off, and n2 still led");
}

static void a_term_that_goes_back_breaks_a_rule(void **state)
{
    (void)state;
    servers.forgets_term = true;
    play(UINT64_MAX, EXIT_VIOLATED, "oooo----Fo");
    expect_output("n2 led term 6, and after a crash of all nodes n2 leads term 1");
    expect_output("by hand:\n  raftctl status  # note the term\n"); /* There is no put. */
}

static void a_node_that_does_not_come_back_fails(void **state)
{
    (void)state;
    servers.mute = 4;
    play(UINT64_MAX, EXIT_NOT_LIVE, "oooo-----F");
    expect_output("60 s after a repair n2 leads, but n4 is follower in term 6");
    expect_output("to play \"after each repair every node follows\" by hand:\n"
                  "  old=$(raftctl status leader -o id)\n  raftctl kill $old\n");
}

static void a_fault_that_the_user_ends_accuses_nobody(void **state)
{
    (void)state;
    servers.is_healed_by_user = true;
    chaos.faults = RAFT_FAULT_BIT(PARTITION);
    play(UINT64_MAX, 0, "---------o");
    expect_output("someone else has changed the cluster meanwhile");
}

static void a_node_that_the_user_kills_accuses_nobody(void **state)
{
    (void)state;
    servers.is_killed_by_user = true;
    play(UINT64_MAX, 0, "----------");
    assert_in_range(chaos_now_ms(&chaos), 0, 5000);
}

static void a_node_that_refuses_all_appends_is_named(void **state)
{
    (void)state;
    servers.refuses = true;
    play(UINT64_MAX, 0, "oooo----o-");
    expect_output("n9 still refuses the appends of its leader after 10 s");
}

static void a_later_failure_replaces_not_tried(void **state)
{
    (void)state;
    servers.refuses = true;
    servers.mute = 4;
    play(UINT64_MAX, EXIT_NOT_LIVE, "oooo-----F");
}

static const struct missed_writes {
    raft_index entries; /* that n9 has missed */
    bool refuses;
    raft_id written; /* the leader that has got the writes */
    enum chaos_result result;
    const char *text;
} * missed;

static int miss_writes_and_repair(struct chaos *of)
{
    struct chaos_stage stage = {.chaos = of, .row = &of->rows[0], .rejoin = &of->rows[1]};
    memset(of->rows, 0, sizeof of->rows);
    node_of(9)->node.substate = RAFT_SUBSTATE_SYNCED;
    assert_true(chaos_stage_settle(&stage, 5000));
    assert_true(chaos_stage_hit(&stage, RAFT_FAULT_PARTITION, 9));
    for (uint32_t i = 0; i < NODES; i++) {
        view.nodes[i].node.commit = ids[i] == 9 ? 10 : 10 + missed->entries;
    }
    if (missed->refuses) {
        node_of(9)->node.substate = RAFT_SUBSTATE_OUT_OF_SYNC;
    }
    stage.written.leader = missed->written;
    stage.written.term = servers.term;
    assert_int_equal(chaos_stage_repair(&stage), missed->result != CHAOS_FAILED);
    return stage.code;
}

static void a_node_that_stays_behind_fails_if_no_correct_leader_is_so_slow(void **state)
{
#define REFUSES "n9 still refuses the appends of its leader after "
#define ADVICE  " (raftctl status shows whether it catches up)"
    static const struct missed_writes cases[] = {
        {3, true, 4, CHAOS_FAILED, REFUSES "60 s"},
        {3, false, 4, CHAOS_FAILED, "n9 has committed only 10 of 13 entries after 60 s"},
        {1, false, 4, CHAOS_OPEN, ""},
        {500, false, 4, CHAOS_OPEN, ""},
        {500, true, 4, CHAOS_NOT_TRIED, REFUSES "10 s" ADVICE},
        {3, true, 2, CHAOS_NOT_TRIED, REFUSES "10 s" ADVICE}};
    (void)state;
    for (missed = cases; missed < cases + sizeof cases / sizeof cases[0]; missed++) {
        assert_int_equal(run_part(miss_writes_and_repair), EXIT_DONE);
        assert_string_equal(chaos.rows[1].text, missed->text);
        assert_int_equal(chaos.rows[1].result, missed->result);
    }
}

static bool never(void)
{
    return false;
}

static bool has_first_leader(void)
{
    return servers.term == 3;
}

static bool has_first_leader_or_no_cut(void)
{
    return has_first_leader() || find_cut_off() == 0;
}

static int play_short_log(struct chaos *of)
{
    struct chaos_stage stage = {.chaos = of, .row = &of->rows[0], .rejoin = &of->rows[1]};
    assert_true(chaos_stage_settle(&stage, 5000));
    assert_false(chaos_play_short_log(&stage, RAFT_FAULT_PARTITION));
    return stage.code;
}

static void expect_short_log(bool (*takes_write)(void), enum chaos_result result, const char *text)
{
    servers.takes_write = takes_write;
    assert_int_equal(run_part(play_short_log), EXIT_DONE);
    assert_int_equal(chaos.rows[0].result, result);
    assert_non_null(strstr(chaos.rows[0].text, text));
}

static void a_cluster_that_stops_taking_writes_fails(void **state)
{
    (void)state;
    expect_short_log(has_first_leader, CHAOS_FAILED, "no write was acknowledged in 60 s after the");
}

static void one_that_takes_them_after_the_repair_does_not(void **state)
{
    (void)state;
    expect_short_log(has_first_leader_or_no_cut, CHAOS_NOT_TRIED, "no rule was broken");
}

static void one_that_has_never_taken_a_write_does_not(void **state)
{
    (void)state;
    expect_short_log(never, CHAOS_NOT_TRIED, "no write was acknowledged (");
}

static void none_begins_without_time_or_with_a_node_down(void **state)
{
    (void)state;
    play(3000, 0, "o--------o");
    expect_output("no time was left");
    memset(chaos.rows, 0, sizeof chaos.rows);
    run_on_nodes("kill", "n9");
    play(UINT64_MAX, 0, "----------");
    assert_string_equal(world.commands, "");
    expect_output("n9 does not run");
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, open_servers, close_world)
    const struct CMUnitTest tests[] = {
        TEST(correct_servers_pass_and_no_fault_is_drawn),
        TEST(a_leader_that_is_not_replaced_fails),
        TEST(a_busy_machine_accuses_nobody),
        TEST(a_longer_timeout_gives_slow_servers_more_time),
        TEST(a_follower_that_elects_itself_breaks_a_rule),
        TEST(a_term_that_goes_back_breaks_a_rule),
        TEST(a_node_that_does_not_come_back_fails),
        TEST(a_fault_that_the_user_ends_accuses_nobody),
        TEST(a_node_that_the_user_kills_accuses_nobody),
        TEST(a_node_that_refuses_all_appends_is_named),
        TEST(a_later_failure_replaces_not_tried),
        TEST(a_node_that_stays_behind_fails_if_no_correct_leader_is_so_slow),
        TEST(nodes_that_keep_the_machine_busy_are_judged),
        TEST(a_cluster_that_stops_taking_writes_fails),
        TEST(one_that_takes_them_after_the_repair_does_not),
        TEST(one_that_has_never_taken_a_write_does_not),
        TEST(none_begins_without_time_or_with_a_node_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
