/* SPDX-License-Identifier: MIT
 *
 * Whole runs of `chaos` and its last tests, in the cluster of chaos_fixture.h.
 */
#include <poll.h>
#include <signal.h>
#include <sys/param.h>

#include "app/kv.h"
#include "base/process.h"
#include "chaos/act.h"
#include "chaos/clients/lost_writes.h"
#include "chaos/final/catch_up.h"
#include "chaos/final/liveness.h"
#include "chaos/planned/table.h"
#include "chaos/watch.h"
#include "judge_commands.h"
#include "unit/cmd/raftctl/judge/chaos/chaos_fixture.h"

static struct chaos_clients clients;

/* The store that answers the clients. */
static struct {
    uint64_t values[4096];
    uint32_t per_look; /* requests that are answered at each look */
    raft_id successor; /* it leads when the first leader is taken out */
    const char *after; /* the command that does so */
} store;

static struct {
    uint64_t ms; /* that they take */
    enum chaos_result first;
} situations = {.first = CHAOS_OK};

/* What happens when the acknowledged writes are read back. */
static struct final_reads {
    struct read_back_counts counts;
    bool hangs;
    bool leaves_follower_behind;
    bool is_starved;
    bool has_user_fault;
    int code; /* that the run must have */
} reads;

static uint64_t begin_ms;

int chaos_writes_check(struct chaos *of)
{
    of->acked = reads.counts;
    node_of(5)->frozen = reads.has_user_fault;
    for (uint32_t i = 0; reads.leaves_follower_behind && i < NODES; i++) {
        view.nodes[i].node.applied = ids[i] == 7 ? 1 : 30;
    }
    if (reads.hangs) {
        store.per_look = 0;
    }
    return reads.counts.lost > 0 ? EXIT_VIOLATED : EXIT_DONE;
}

struct raft_process_times raft_process_read_times(pid_t pid)
{
    (void)pid;
    return (struct raft_process_times){.waited_ms = {reads.is_starved ? (uint32_t)world.ms : 0}};
}

int poll(struct pollfd *watched, nfds_t count, int ms)
{
    (void)watched, (void)count, (void)ms;
    return 0;
}

struct chaos_clients *chaos_clients_start(struct call *of, const struct raft_target *nodes,
                                          const struct raft_recipe *server, enum app_kind app,
                                          uint32_t count)
{
    (void)of, (void)nodes, (void)server, (void)app, (void)count;
    return &clients;
}

void chaos_writers_start(struct call *of, struct chaos_writers *, const struct raft_target *,
                         uint64_t for_ms)
{
    (void)of, (void)for_ms;
}

void chaos_clients_stop(struct chaos_clients **stopped)
{
    *stopped = nullptr;
}

static void serve(void)
{
    for (uint32_t i = 0; i < store.per_look; i++) {
        struct raft_history_operation request = chaos_answers_begin(&clients.answers, 0, 4, 0);
        uint64_t *value = &store.values[request.object];
        char result[32] = {RAFT_KV_OK};
        if (request.action == RAFT_HISTORY_CAS && *value != request.expected) {
            result[0] = RAFT_KV_MISMATCH;
        } else if (request.action != RAFT_HISTORY_GET) {
            *value = request.argument;
        } else if (*value == 0) {
            result[0] = RAFT_KV_NOT_FOUND;
        } else {
            (void)snprintf(result + 1, sizeof result - 1, "%llu", (unsigned long long)*value);
        }
        const struct raft_client_answer answer = {.result = {result, strlen(result + 1) + 1}};
        (void)chaos_answers_end(&clients.answers, 0, &answer, 0);
    }
    if (store.after != nullptr && strstr(world.commands, store.after) != nullptr) {
        set_leader(store.successor);
    }
}

/* The clients of a user's program have written some keys, and the faults are over. */
static int open_with_clients(void **state)
{
    (void)open_world(state);
    memset(&store, 0, sizeof store);
    memset(&clients, 0, sizeof clients);
    clients.nodes = chaos.before.nodes;
    clients.answers.first_key = 1;
    clients.has_healed_outcome = true;
    raft_random_seed(&clients.answers.random, 1);
    chaos.clients = &clients;
    chaos.is_healed = true;
    world.change = serve;
    store.per_look = 20;
    serve();
    return pthread_mutex_init(&clients.lock, nullptr);
}

static int close_with_clients(void **state)
{
    memset(&reads, 0, sizeof reads);
    chaos_answers_finish(&clients.answers);
    (void)close_world(state);
    return pthread_mutex_destroy(&clients.lock);
}

/* -- whole runs ---------------------------------------------------------------------------------*/

static int run_command(struct chaos *unused)
{
    (void)unused;
    return command_chaos.run(&call);
}

static int run_with(const char *options)
{
    give_options(options);
    call.json = call.quiet = true;
    begin_ms = world.ms;
    return run_part(run_command);
}

static void expect_restored(void)
{
    assert_false(world.has_misfit || world.is_guarded);
    for (uint32_t i = 0; i < NODES; i++) {
        assert_int_equal(view.nodes[i].process, RAFT_SHM_PROCESS_UP);
    }
    for (uint32_t i = 0; i < RAFT_FAULTS_MAX; i++) {
        assert_int_equal(view.faults.list[i].id, 0);
    }
}

/* Scripts and bug reports name seeds, so a seed must keep its faults. */
static void a_seed_gives_these_commands(void **state)
{
    (void)state;
    assert_int_equal(run_with("--seed=3 --for=30 --faults=all"), 0);
    assert_string_equal(
        world.commands,
        "pause n5;kill n4;resume n5;start n4;partition --add --for 3253ms ring;"
        "partition --add --for 4867ms chain;partition --add --for 514ms one-way n7:n4;"
        "link --for 882ms all loss=48% reorder=20%;pause n2,n4,n7,n9;"
        "link --for 2108ms n4 corrupt=5%;resume n2;resume n4;resume n7;resume n9;"
        "partition --add --for 2793ms isolate n5;kill n4;link --for 1117ms all dup=20% reorder=20%;"
        "start n4;heal f1 f2 f3 f4 f5 f6 f7;"
        "wait --timeout 60000ms leader & converged | leader & commit+1;");
    assert_in_range(world.ms - begin_ms, 30000, 30000 + 4 * LOOK_MS);
    expect_output("'tried':{'crash':2,'pause':2,'partition':4,'link':3}");
    expect_restored();
}

static void each_kind_of_fault_is_undone(void **state)
{
    static const char *const rows[][2] = {{"--seed=1 --for=60 --faults=crash", ";start n"},
                                          {"--seed=1 --for=60 --faults=pause", ";resume n"},
                                          {"--seed=1 --for=30 --faults=partition", ";heal f1 f2"}};
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        assert_int_equal(run_with(rows[i][0]), 0);
        assert_non_null(strstr(world.commands, rows[i][1]));
        expect_restored();
    }
}

static void interrupt_a_fault(void)
{
    bool is_first = strchr(world.commands, ';') == strrchr(world.commands, ';');
    if (world.commands[0] != '\0' && is_first && world.exit == 0) {
        world.child->signal = world.exit = SIGTERM;
    }
}

static void a_signal_ends_the_run_without_the_last_tests(void **state)
{
    (void)state;
    world.change = interrupt_a_fault;
    assert_int_equal(run_with("--seed=1 --faults=pause"), EXIT_DONE);
    assert_null(strstr(world.commands, "wait"));
    expect_restored();
}

static void interrupt_at_once(void)
{
    if (world.exit == 0 && world.is_guarded) {
        world.child->signal = world.exit = SIGINT;
    }
}

static void a_run_that_is_stopped_before_its_first_fault_is_inconclusive(void **state)
{
    (void)state;
    world.change = interrupt_at_once;
    assert_int_equal(run_with("--seed=1 --faults=pause"), EXIT_INCONCLUSIVE);
    assert_string_equal(world.commands, "");

    world.exit = 0;
    assert_int_equal(run_with("--seed=1 --faults=none"), EXIT_DONE);
}

static void the_guard_stays_if_a_fault_cannot_be_undone(void **state)
{
    (void)state;
    world.failing = "heal";
    assert_int_equal(run_with("--seed=1 --for=10 --faults=partition"), 1);
    expect_output(" failed: first line\n  second line\n");
    assert_true(world.is_guarded);
}

static void change_leaders(void)
{
    uint64_t second = (world.ms - begin_ms) / 1000;
    raft_id leader = 7;
    if (second == 2) {
        leader = 0;
    } else if (second < 4) {
        leader = 4;
    }
    set_leader(leader);
    node_of(4)->node.term = second == 0 ? 0 : 3; /* Its first known term is no change. */
    node_of(7)->node.term = second < 5 ? 3 : 5;
}

static void another_leader_or_term_counts_as_a_change(void **state)
{
    (void)state;
    world.change = change_leaders;
    assert_int_equal(run_with("--for=7 --faults=none"), 0);
    expect_output("'faults':0,'leader_changes':2,");
}

static void only_running_nodes_and_dead_programs_take_part(void **state)
{
    (void)state;
    for (uint32_t i = 0; i < 3; i++) {
        view.nodes[i].process = view.nodes[i].service.process = RAFT_SHM_PROCESS_DOWN;
        view.nodes[i].service.exit_code = RAFT_SHM_EXIT_PROGRAM;
    }
    node_of(2)->service.exit_asked = 1;
    node_of(4)->member = 0;
    node_of(7)->process = RAFT_SHM_PROCESS_PAUSED;
    assert_int_equal(run_with("--seed=1 --for=60 --faults=crash"), 0);
    assert_memory_equal(world.commands, "start n5;", strlen("start n5;"));
    assert_non_null(strstr(world.commands, "n9"));
    assert_true(strcspn(world.commands, "247") > strcspn(world.commands, "w")); /* w as in wait */
    assert_false(world.has_misfit);
}

static void a_cluster_that_cannot_work_is_refused(void **state)
{
    (void)state;
    node_of(5)->node.waiting = RAFT_SHM_WAITS_FOR_VOTE;
    assert_int_equal(run_with("--for=1 --faults=none"), 0);
    view.has_quorum = false;
    assert_int_equal(run_with("--for=1"), EXIT_NOT_LIVE);
    view.nodes_count = 0;
    assert_int_equal(run_with("--for=1"), EXIT_FALSE);
    view.frozen = true;
    assert_int_equal(run_with("--for=1"), EXIT_REFUSED);
}

static void lose_data_in_a_crash_of_all(void)
{
    if (strstr(world.commands, "kill n2,n4,n5,n7,n9;start") != nullptr) {
        store.values[1] = 0;
    }
    serve();
}

static void a_program_must_keep_its_data_in_a_last_crash_of_all_nodes(void **state)
{
    (void)state;
    view.cluster.lacks = RAFT_PROGRAM_LACKS;
    view.quorum = NODES; /* So no other leader is tried. */
    assert_int_equal(run_with("--seed=1 --for=0.1 --faults=crash"), 0);
    assert_string_equal(world.commands,
                        "kill n2,n4,n5,n7,n9;start n2;start n4;start n5;start n7;start n9;");
    expect_part("too few", false);
    expect_restored();
    assert_int_equal(run_with("--seed=1 --for=0.1 --faults=reorder"), 0);
    assert_string_equal(world.commands, "link --for 51ms all reorder=20%;heal f1;");
    world.change = lose_data_in_a_crash_of_all;
    assert_int_equal(run_with("--seed=1 --for=0.1 --faults=crash --save=lost.json"), EXIT_VIOLATED);
    assert_string_equal(world.saved, "lost.json");
    expect_restored();
}

static void die_after_the_last_test(void)
{
    if (world.commands[0] != '\0' && !world.is_guarded) {
        crash_node(9);
    }
    serve();
}

static void a_death_during_the_wait_for_followers_is_no_pass(void **state)
{
    (void)state;
    view.cluster.lacks = RAFT_PROGRAM_LACKS;
    world.change = die_after_the_last_test;
    assert_int_equal(run_with("--seed=1 --for=0.1 --faults=reorder"), EXIT_NODE_DIED);
}

/* -- the checks during a run --------------------------------------------------------------------*/

static int restore(struct chaos *of)
{
    return undo_faults(&call, &of->child, &of->before);
}

static void only_new_faults_and_former_nodes_are_restored(void **state)
{
    (void)state;
    view.faults.list[4].id = 4;
    view.faults.list[5].id = chaos.before.fault = 5;
    chaos.before.nodes = (struct raft_target){.count = 4, .ids = {4, 5, 7, 9}};
    run_on_nodes("kill", "n2,n4,n9");
    run_on_nodes("pause", "n7");
    view.cluster.going_down = 1;
    assert_int_equal(run_part(restore), 0);
    assert_string_equal(world.commands, "");
    assert_int_equal(run_part(chaos_watch), EXIT_NOT_RUNNING);
    view.cluster.going_down = 0;
    assert_int_equal(run_part(restore), 0);
    assert_string_equal(world.commands, "heal f5;resume n7;start n4,n9;");
}

static void a_freeze_is_named_once_and_prevents_a_verdict(void **state)
{
    (void)state;
    view.frozen = true;
    for (int i = 0; i < 2; i++) {
        assert_int_equal(run_part(chaos_watch), 0);
        expect_part("the cluster is frozen", i == 0);
    }
    chaos.is_healed = true;
    assert_int_equal(run_part(chaos_demand_work), EXIT_INCONCLUSIVE);
    assert_string_equal(world.commands, "");
}

static int kill_one(struct chaos *of)
{
    return chaos_make(of, &(struct raft_fault_line){RAFT_FAULT_CRASH, .count = 1, .words = {"n2"}});
}

static void the_clients_learn_the_state_of_the_run(void **state)
{
    (void)state;
    for (int i = 0; i < 2; i++) {
        chaos.is_healed = chaos.asks_leader = i == 1;
        assert_int_equal(run_part(chaos_watch), 0);
        assert_true(clients.leader == 4 && clients.nodes.count == NODES);
        assert_true(clients.is_healed == (i == 1) && clients.asks_leader == (i == 1));
        assert_int_equal(clients.answer_ms, (i == 1 ? 5000 : 1000) + 2 * TIMEOUT_MS);
    }
    for (int i = 0; i < 2; i++) {
        world.failing = i == 0 ? "kill" : nullptr;
        assert_int_equal(run_part(kill_one), i == 0);
        assert_int_equal(chaos.made[RAFT_FAULT_CRASH], i);
    }
    uint64_t sealed = store.values[1];
    serve();
    assert_true(sealed != 0 && store.values[1] == sealed);
}

static void a_lost_key_fails_the_last_test(void **state)
{
    (void)state;
    store.values[1] = 0;
    node_of(5)->frozen = true; /* A foreign fault excuses no wrong answer. */
    assert_int_equal(run_part(chaos_demand_work), EXIT_VIOLATED);
    assert_int_equal(raft_json_integer(chaos.wrong, "key", 0), 1);
    assert_string_equal(world.saved, "chaos-7.json");
    const struct raft_note_verdict *verdict = &chaos.checks.verdicts[RAFT_LIVE_STATE_MACHINE];
    assert_non_null(strstr(verdict->causes, "\nanother client has"));
}

/* -- the healed cluster -------------------------------------------------------------------------*/

static void a_standstill_is_blamed_only_on_a_healed_cluster(void **state)
{
    (void)state;
    give_options("--timeout=20");
    store.per_look = 0;
    assert_int_equal(run_part(chaos_demand_work), EXIT_NOT_LIVE);
    assert_int_equal(chaos_now_ms(&chaos), 20000 + 2 * LOOK_MS);
    expect_output("still waiting for a write and reads to succeed, about 10 s more: n2 ");
    expect_output("or needs a longer --timeout: clients have waited 20 s");
    expect_output("  n4 leads\n");
    assert_int_equal(chaos.readers, 0);
    node_of(4)->node.commit = node_of(4)->node.last = 2;
    assert_int_equal(run_part(chaos_demand_work), EXIT_NOT_LIVE);
    expect_output("n4 is the leader and has committed its whole log");
    uint64_t id;
    const struct raft_fault cut = {.row = {[0] = 1 << 3}};
    assert_int_equal(raft_faults_add(&view.faults, &cut, false, &id), RAFT_OK);
    assert_int_equal(run_part(chaos_demand_work), EXIT_INCONCLUSIVE);
    expect_output("the link n9>n4 is cut");
    node_of(5)->frozen = true;
    assert_int_equal(run_part(chaos_demand_work), EXIT_INCONCLUSIVE);
    expect_output("n5 is frozen");
}

static void serve_slowly(void)
{
    store.per_look = world.ms % 2000 == 0;
    set_leader(chaos_now_ms(&chaos) < 10000 ? 4 : 5);
    serve();
}

static void slow_progress_is_no_standstill(void **state)
{
    (void)state;
    give_options("--timeout=1"); /* It is raised to 10 s. */
    assert_int_equal(run_part(chaos_demand_work), 0);
    assert_int_equal(chaos.readers, 1 << 1);
    store.per_look = 3000;
    serve();
    chaos.readers = 0;
    give_options("--timeout=40");
    world.change = serve_slowly;
    assert_int_equal(run_part(chaos_demand_work), 0);
    assert_true(chaos_now_ms(&chaos) > 40000);
    assert_int_equal(chaos.readers, 0); /* No leader has answered all reads. */
}

static void repair_slowly(void)
{
    node_of(4)->node.peers[0].next--;
}

static void each_node_whose_progress_is_visible_must_catch_up(void **state)
{
    struct raft_shm_node *leader = &node_of(4)->node;
    (void)state;
    for (uint32_t i = 0; i < NODES; i++) {
        view.nodes[i].node.applied = view.nodes[i].node.last = 9;
    }
    assert_int_equal(run_part(chaos_await_progress), 0);
    assert_int_equal(chaos.unproven, 0);
    node_of(7)->node.applied = 8;
    assert_int_equal(run_part(chaos_await_progress), EXIT_NOT_LIVE);
    expect_output("its applied index has stayed at 8 for 60 s, and the leader n4 had reached 9\n"
                  "  n7 has these entries");
    chaos.is_excused = true;
    assert_int_equal(run_part(chaos_await_progress), 0);
    chaos.is_excused = false;
    node_of(7)->node.unknown = RAFT_KNOWN_APPLIED;
    assert_int_equal(run_part(chaos_await_progress), 0);
    assert_int_equal(chaos.unproven, 1 << 3);
    node_of(7)->node.unknown = 0;
    leader->peers_count = 1;
    leader->peers[0].id = 7;
    leader->peers[0].next = 100000;
    world.change = repair_slowly;
    assert_int_equal(run_part(chaos_await_progress), 0);
    assert_int_equal(chaos.unproven, 1 << 3);
}

/* An index that is read from the traffic is only inferred, but a refusal is seen. */
static void a_follower_that_stands_still_in_the_traffic_is_no_pass(void **state)
{
    (void)state;
    chaos.kind = RAFT_KIND_SERVER;
    chaos.recipe = &recipe;
    view.cluster.lacks = RAFT_CAN_USE_TRANSPORT;
    for (uint32_t i = 0; i < NODES; i++) {
        view.nodes[i].node.applied = ids[i] == 7 ? 1 : 30;
    }
    assert_int_equal(run_part(chaos_await_progress), EXIT_INCONCLUSIVE);
    expect_output("INCONCLUSIVE: n7 does not catch up");
    expect_output("raftctl get --at n7, or add a probe");

    node_of(7)->node.substate = RAFT_SUBSTATE_OUT_OF_SYNC;
    assert_int_equal(run_part(chaos_await_progress), EXIT_NOT_LIVE);
    expect_output("NOT LIVE: n7 does not catch up in the healed cluster: it rejects appends");
    assert_int_equal(chaos.behind, 7);
}

/* It replaces the planned situations, which have a test of their own. */
int chaos_situations_play(struct chaos *of, uint64_t limit_ms)
{
    of->has_rows = true;
    for (uint32_t i = 0; i < CHAOS_SITUATIONS; i++) {
        of->rows[i].result = i == 0 ? situations.first : CHAOS_OK;
    }
    world.ms += MIN(situations.ms, limit_ms);
    return EXIT_DONE;
}

static void without_a_time_30_s_of_random_faults_follow_all_situations(void **state)
{
    (void)state;
    view.cluster.lacks = RAFT_PROGRAM_LACKS;
    situations.ms = 100000;
    assert_int_equal(run_with("--seed=1 --faults=none"), 0);
    assert_in_range(world.ms - begin_ms, 130000, 139000);
    expect_output("'again':'raftctl chaos --seed 1 --faults none'");

    situations.first = CHAOS_INCONCLUSIVE;
    assert_int_equal(run_with("--seed=1 --faults=none --for=20"), EXIT_INCONCLUSIVE);
    assert_in_range(world.ms - begin_ms, 20000, 29000);
    situations.first = CHAOS_OK;
    situations.ms = 0;
}

static void stalled_reads_never_pass_and_fail_only_without_an_excuse(void **state)
{
    const struct read_back_counts stalled = {.kept = 400, .unread = 1, .has_stalled = true};
    const struct final_reads rows[] = {
        {{.kept = 40, .unread = 400}, .code = EXIT_DONE},
        {{.kept = 400}, .hangs = true, .code = EXIT_NOT_LIVE},
        {stalled, .code = EXIT_INCONCLUSIVE},
        {stalled, .hangs = true, .code = EXIT_NOT_LIVE},
        {stalled, .hangs = true, .is_starved = true, .code = EXIT_INCONCLUSIVE},
        {stalled, .hangs = true, .has_user_fault = true, .code = EXIT_INCONCLUSIVE},
    };
    (void)state;
    view.cluster.lacks = RAFT_PROGRAM_LACKS;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        reads = rows[i];
        store.per_look = 20;
        assert_int_equal(run_with("--faults=none --for=1"), reads.code);
        assert_int_equal(world.ms - begin_ms > 60000, reads.hangs);
    }
}

static void a_follower_that_hangs_during_the_reads_fails(void **state)
{
    (void)state;
    view.cluster.lacks = RAFT_PROGRAM_LACKS;
    reads = (struct final_reads){{.kept = 40}, .leaves_follower_behind = true};
    store.per_look = 1;
    assert_int_equal(run_with("--faults=none --for=1"), EXIT_NOT_LIVE);
    expect_output("NOT LIVE: n7 does not catch up");
}

static void after_a_failed_situation_only_the_writes_are_read_back(void **state)
{
    (void)state;
    view.cluster.lacks = RAFT_PROGRAM_LACKS;
    situations.first = CHAOS_FAILED;
    assert_int_equal(run_with("--faults=all"), EXIT_NOT_LIVE);
    assert_string_equal(world.commands, "");
    expect_output("'last_requests':{}");

    reads.counts.lost = 1;
    assert_int_equal(run_with("--faults=all"), EXIT_VIOLATED);

    store.per_look = 0;
    assert_int_equal(run_with("--faults=all"), EXIT_NOT_LIVE);
    assert_in_range(world.ms - begin_ms, 10000, 11000);
    situations.first = CHAOS_OK;
}

static void without_clients_the_roles_decide(void **state)
{
    static const struct {
        bool is_server, is_stable, has_log;
        raft_id second_leader, frozen;
        enum raft_health health;
        int code;
    } rows[] = {
        {.is_stable = true},
        {.code = EXIT_NOT_LIVE},
        {.health = RAFT_HEALTH_UNKNOWN, .code = EXIT_INCONCLUSIVE},
        {.is_stable = true, .frozen = 4, .code = EXIT_INCONCLUSIVE},
        {.is_stable = true, .frozen = 7},
        {.is_stable = true, .second_leader = 7},
        {.is_server = true, .is_stable = true},
        {.is_server = true, .is_stable = true, .second_leader = 7, .code = EXIT_INCONCLUSIVE},
        {.is_server = true, .second_leader = 7, .code = EXIT_NOT_LIVE},
        {.is_server = true, .has_log = true, .second_leader = 7, .code = EXIT_INCONCLUSIVE},
    };
    (void)state;
    recipe.probes_count = 2;
    recipe.probes[1].rules[RAFT_RECIPE_ROLE][0] = 'x';
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        recipe.probes[1].source = rows[i].has_log ? RAFT_RECIPE_FILE : RAFT_RECIPE_HTTP;
        chaos.kind = rows[i].is_server ? RAFT_KIND_SERVER : RAFT_KIND_STDIO;
        chaos.recipe = rows[i].is_server ? &recipe : nullptr;
        world.failing = rows[i].is_stable ? nullptr : "wait";
        view.health = rows[i].health;
        set_leader(4);
        node_of(7)->node.role = rows[i].second_leader == 7 ? RAFT_ROLE_LEADER : RAFT_ROLE_FOLLOWER;
        node_of(4)->frozen = rows[i].frozen == 4;
        node_of(7)->frozen = rows[i].frozen == 7;
        assert_int_equal(run_part(chaos_demand_work), rows[i].code);
        assert_string_equal(world.commands,
                            rows[i].is_server
                                ? "wait --timeout 61000ms stable;"
                                : "wait --timeout 60000ms leader & converged | leader & commit+1;");
    }

    view.cluster.lacks = RAFT_CAN_USE_TRANSPORT; /* Roles from the traffic may be incomplete. */
    set_leader(4);
    assert_int_equal(run_part(chaos_demand_work), EXIT_INCONCLUSIVE);
    expect_output("does not show one stable leader");

    chaos.kind = RAFT_KIND_STDIO;
    chaos.recipe = nullptr;
    world.failing = nullptr;
    view.cluster.lacks = RAFT_CAN_SHOW_ROLE;
    assert_int_equal(run_part(chaos_demand_work), EXIT_INCONCLUSIVE);
}

/* n7 is the oldest process that has not led. */
static void the_oldest_node_is_made_the_only_one_that_can_win(void **state)
{
    static const struct {
        uint64_t faults;
        const char *after, *commands;
    } rows[] = {
        {CHAOS_ALL, "heal f1",
         "partition --add isolate n2,n5;partition --add isolate n4,n9;heal f1;heal f2;"},
        {RAFT_FAULT_BIT(PAUSE) | RAFT_FAULT_BIT(CRASH), "resume",
         "pause n2,n5;pause n4,n9;resume n2,n5;resume n4,n9;"},
        {RAFT_FAULT_BIT(CRASH), "start", "kill n2,n5;kill n4,n9;start n2,n5;start n4,n9;"},
        {CHAOS_LINKS, nullptr, ""},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        set_leader(4);
        chaos.faults = rows[i].faults;
        chaos.readers = 0x17;
        store.successor = 7;
        store.after = rows[i].after;
        assert_int_equal(run_part(chaos_try_leaders), 0);
        assert_string_equal(world.commands, rows[i].commands);
        assert_int_equal(chaos.readers, rows[i].after != nullptr ? 0x1f : 0x17);
        assert_false(chaos.asks_leader);
    }
}

static void a_node_that_does_not_become_leader_is_no_failure(void **state)
{
    (void)state;
    chaos.faults = RAFT_FAULT_BIT(PAUSE);
    chaos.readers = 0x13;
    node_of(7)->service.start_ticks = 1;
    assert_int_equal(run_part(chaos_try_leaders), 0);
    assert_string_equal(world.commands, "pause n2,n5;pause n4,n9;resume n2,n5;resume n4,n9;"
                                        "pause n2,n7;pause n4,n9;resume n2,n7;resume n4,n9;");
    assert_int_equal(chaos.readers, 0x13);
    chaos.before.nodes.count = 4; /* Only one of them may be absent. */
    chaos.readers = 0x7;
    assert_int_equal(run_part(chaos_try_leaders), 0);
    assert_string_equal(world.commands, "pause n2;pause n4;resume n2;resume n4;");
    view.quorum = 4;
    assert_int_equal(run_part(chaos_try_leaders), 0);
    assert_string_equal(world.commands, "");
}

#define TEST(test) cmocka_unit_test_setup_teardown(test, open_world, close_world)
#define CLIENT_TEST(test)                                                                          \
    cmocka_unit_test_setup_teardown(test, open_with_clients, close_with_clients)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_seed_gives_these_commands),
        TEST(each_kind_of_fault_is_undone),
        TEST(a_signal_ends_the_run_without_the_last_tests),
        TEST(a_run_that_is_stopped_before_its_first_fault_is_inconclusive),
        TEST(the_guard_stays_if_a_fault_cannot_be_undone),
        TEST(another_leader_or_term_counts_as_a_change),
        TEST(only_running_nodes_and_dead_programs_take_part),
        TEST(a_cluster_that_cannot_work_is_refused),
        CLIENT_TEST(a_program_must_keep_its_data_in_a_last_crash_of_all_nodes),
        CLIENT_TEST(a_death_during_the_wait_for_followers_is_no_pass),
        TEST(only_new_faults_and_former_nodes_are_restored),
        TEST(a_freeze_is_named_once_and_prevents_a_verdict),
        CLIENT_TEST(the_clients_learn_the_state_of_the_run),
        CLIENT_TEST(a_lost_key_fails_the_last_test),
        CLIENT_TEST(a_standstill_is_blamed_only_on_a_healed_cluster),
        CLIENT_TEST(slow_progress_is_no_standstill),
        TEST(each_node_whose_progress_is_visible_must_catch_up),
        TEST(a_follower_that_stands_still_in_the_traffic_is_no_pass),
        CLIENT_TEST(without_a_time_30_s_of_random_faults_follow_all_situations),
        CLIENT_TEST(stalled_reads_never_pass_and_fail_only_without_an_excuse),
        CLIENT_TEST(a_follower_that_hangs_during_the_reads_fails),
        CLIENT_TEST(after_a_failed_situation_only_the_writes_are_read_back),
        TEST(without_clients_the_roles_decide),
        CLIENT_TEST(the_oldest_node_is_made_the_only_one_that_can_win),
        CLIENT_TEST(a_node_that_does_not_become_leader_is_no_failure),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
