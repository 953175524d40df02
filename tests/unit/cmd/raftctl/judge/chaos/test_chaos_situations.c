/* SPDX-License-Identifier: MIT
 *
 * The planned situations of `chaos` on the cluster of chaos_fixture.h. Its nodes are servers whose
 * probes show role, term and leader.
 */
#include <poll.h>

#include "base/process.h"
#include "chaos/clients/lost_writes.h"
#include "chaos/judge.h"
#include "chaos/planned/faults.h"
#include "chaos/planned/repair.h"
#include "chaos/planned/rows.h"
#include "chaos/planned/situations.h"
#include "chaos/planned/steps.h"
#include "chaos/planned/table.h"
#include "chaos/summary.h"
#include "data/ask.h"
#include "data/client_keys.h"
#include "explain/explain_traffic.h"
#include "unit/cmd/raftctl/judge/chaos/chaos_fixture.h"

static struct servers {
    bool never_elects; /* without all nodes */
    bool elects_alone;
    bool forgets_term;
    bool stays_leader; /* n4 shows this role for ever */
    raft_id mute;      /* this node follows no leader after a restart */
    bool is_starved;   /* the nodes wait for a processor nine tenths of the time */
    bool spins;        /* each uses half a processor */
    uint32_t workers;  /* additional threads, each of which waits a tenth of the time */
    bool (*takes_write)(void);
    bool (*reads)(raft_id id, uint64_t key, uint64_t *value); /* false: the node does not answer */
    bool has_rivals; /* followers become candidates while a link is delayed */
    raft_id removed; /* by the user, while n9 is cut off */
    raft_id dies;    /* by itself, at dies_ms of the run */
    uint64_t dies_ms;
    uint64_t values[256]; /* by key */
    uint64_t last_write;  /* the length of world.commands at that time */
    uint64_t write_ms;    /* that time */
    raft_id cut_off;      /* at the last look */
    uint64_t quiet_ms;    /* from a write to the last move of a cut */
    bool is_healed_by_user;
    bool is_killed_by_user; /* n9, in the first situation */
    bool refuses;           /* n9 refuses all appends */
    uint64_t election_ms;   /* how long an election takes */
    uint64_t lost_ms;       /* when the leader was lost; 0 = it is not */
    enum traffic_progress traffic;
    raft_term term;
    raft_id leader;
} servers;

static pthread_t main_thread;

int poll(struct pollfd *watched, nfds_t count, int ms)
{
    (void)watched, (void)count, (void)ms;
    return 0;
}

int ask_open_client(struct call *of, const struct client_id *id, struct raft_client **client)
{
    (void)of, (void)id;
    *client = nullptr;
    return EXIT_DONE;
}

struct raft_process_times raft_process_read_times(pid_t pid)
{
    (void)pid;
    struct raft_process_times times = {.ran_ns = servers.spins ? world.ms * 500000 : 0};
    times.waited_ms[0] = UINT32_MAX; /* This thread has waited longest, but before the run. */
    times.waited_ms[1] = servers.is_starved ? (uint32_t)(world.ms * 9 / 10) : 0;
    for (uint32_t i = 0; i < servers.workers; i++) {
        times.waited_ms[2 + i] = (uint32_t)(world.ms / 10);
    }
    return times;
}

enum traffic_progress explain_traffic_progress(const struct call *of)
{
    (void)of;
    return servers.traffic;
}

bool explain_traffic_is_whole(const struct call *of)
{
    return explain_traffic_progress(of) == TRAFFIC_UNDERSTOOD;
}

uint64_t client_keys_next(const struct call *of, struct client_keys *keys)
{
    (void)of;
    return ++keys->next;
}

/* The threads of a situation ask only a leader that is cut off or paused, and get no answer. */
static void answer_request(const struct raft_history_operation *operation, raft_id node,
                           struct raft_client_answer *answer)
{
    static char result[32];
    *answer = (struct raft_client_answer){.outcome = RAFT_CLIENT_UNKNOWN};
    if (!pthread_equal(pthread_self(), main_thread)) {
        return;
    }

    memset(result, 0, sizeof result);
    result[0] = RAFT_KV_OK;
    uint64_t value = 0;
    if (operation->action == RAFT_HISTORY_PUT && servers.takes_write()) {
        servers.values[operation->object % 256] = operation->argument;
        servers.last_write = strlen(world.commands);
        servers.write_ms = world.ms;
    } else if (operation->action == RAFT_HISTORY_PUT ||
               !servers.reads(node, operation->object % 256, &value)) {
        return;
    } else if (value == 0) {
        result[0] = RAFT_KV_NOT_FOUND;
    } else {
        append(result + 1, sizeof result - 1, "%llu", (unsigned long long)value);
    }
    *answer = (struct raft_client_answer){.result = {result, strlen(result + 1) + 1}};
}

bool client_request_run(struct client_request *request, struct raft_client *, uint32_t, char *said)
{
    struct raft_client_answer answer;
    request->begin_ms = world.ms;
    answer_request(&request->facts, request->node, &answer);
    request->end_ms = world.ms;

    bool is_done = client_request_read(request, &answer);
    client_request_describe(said, is_done, &answer);
    return is_done;
}

static bool is_delayed(void)
{
    return chaos.own_fault != 0 && chaos.rows[3].name != nullptr && chaos.rows[4].name == nullptr;
}

static raft_id find_cut_off(void)
{
    const char *last = nullptr;
    for (const char *at = world.commands; (at = strstr(at, "isolate n")) != nullptr; at++) {
        last = at;
    }
    bool is_cut =
        view.faults.list[(view.faults.next_id - 1) % RAFT_FAULTS_MAX].id != 0 && !is_delayed();
    return is_cut && last != nullptr ? (raft_id)strtoul(last + strlen("isolate n"), nullptr, 10)
                                     : 0;
}

static bool is_present(raft_id id)
{
    return raft_view_is_up(node_of(id)) && id != find_cut_off() && node_of(id)->member != 0;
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
    if (present == 0 && servers.forgets_term && raft_view_is_down(node_of(9))) {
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

static void note_moved_cut(void)
{
    raft_id id = find_cut_off();
    if (id != 0 && servers.cut_off != 0 && id != servers.cut_off) {
        servers.quiet_ms = world.ms - servers.write_ms;
    }
    servers.cut_off = id;
}

static void run_servers(void)
{
    note_moved_cut();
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
    if (servers.removed != 0 && find_cut_off() != 0 && find_cut_off() != 4) {
        node_of(servers.removed)->member = 0;
        node_of(servers.removed)->node.exit_reason = RAFT_SHM_EXIT_REMOVED;
        view.voters = NODES - 1;
    }
    if (servers.dies != 0 && chaos_now_ms(&chaos) >= servers.dies_ms) {
        crash_node(servers.dies);
    }
    elect();
    set_leader(servers.leader);
    for (uint32_t i = 0; i < NODES; i++) {
        struct raft_shm_node *node = &view.nodes[i].node;
        bool is_mute = ids[i] == servers.mute && strstr(world.commands, "start") != nullptr;
        node->unknown = RAFT_SHM_POLLED | RAFT_KNOWN_APPLIED;
        node->term = servers.term;
        node->leader = is_present(ids[i]) && !is_mute ? servers.leader : 0;
        if (servers.elects_alone && ids[i] == find_cut_off() && servers.leader != 0) {
            node->role = RAFT_ROLE_LEADER;
        }
        if (servers.stays_leader && ids[i] == 4) {
            node->role = RAFT_ROLE_LEADER;
        }
        if (servers.has_rivals && is_delayed() && node->role != RAFT_ROLE_LEADER) {
            node->role = RAFT_ROLE_CANDIDATE;
        }
    }
}

static bool always(void)
{
    return true;
}

static bool read_anywhere(raft_id id, uint64_t key, uint64_t *value)
{
    (void)id;
    *value = servers.values[key];
    return true;
}

static void give_put_and_get(void)
{
    recipe.put.source = recipe.get.source = RAFT_RECIPE_HTTP;
}

static int open_servers(void **state)
{
    (void)open_world(state);
    servers = (struct servers){.election_ms = 700,
                               .term = 3,
                               .leader = 4,
                               .has_rivals = true,
                               .takes_write = always,
                               .reads = read_anywhere};
    main_thread = pthread_self();
    chaos.kind = RAFT_KIND_SERVER;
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
    of->plays_only_situations = true;
    of->verdict = chaos_judge_run(of, chaos_situations_play(of, limit_ms), 0);
    chaos_rows_report(of, json);
    chaos_print_verdict_of_situations(of);
    raft_json_free(&json);
    return of->verdict.code;
}

/* `results` has a letter for each row: o = ok, F = failed, ? = inconclusive, - = not tried. */
static void play(uint64_t limit, int code, const char *results)
{
    static const char letters[] = {[CHAOS_OK] = 'o',
                                   [CHAOS_FAILED] = 'F',
                                   [CHAOS_NOT_TRIED] = '-',
                                   [CHAOS_INCONCLUSIVE] = '?'};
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
    play(UINT64_MAX, 0, "ooooo----oo");
    assert_string_equal(world.commands,
                        "partition --add isolate n4;heal f1;pause n2;resume n2;"
                        "partition --add isolate n9;heal f2;pause n2,n4,n5,n7,n9;"
                        "link n2,n5:n2,n5 delay=250ms;resume n2,n5;resume n4,n7,n9;heal f3;"
                        "kill n2;start n2;kill n2,n4,n5,n7,n9;start n2,n4,n5,n7,n9;"
                        "kill n2;kill n4,n5,n7,n9;start n2;pause n2;start n4,n5,n7,n9;resume n2;");
    assert_memory_equal(&plan, &chaos.plan, sizeof plan);
    expect_output("heal f1\nok           a leader that is cut off is replaced "); /* at once */
    expect_output("n2 and n4 in term 6\n");
    expect_output("\n  put: {http: ");
    expect_output("\n  get: {http: ");
    expect_output("PASSED: 7 of 11 situations; 4 were not tried; the log was not tested\n");
}

static void a_leader_that_is_not_replaced_fails(void **state)
{
    (void)state;
    servers.never_elects = true;
    play(UINT64_MAX, EXIT_NOT_LIVE, "F-oo-----oo");
    expect_output("no new leader in 60 s: n2 is follower in term 3,");
    expect_output("  raftctl partition isolate $old\n");
    expect_output("FAILED: 1 of 11 situations; 6 were not tried\n");
}

static void a_stall_on_a_busy_machine_is_inconclusive(void **state)
{
    (void)state;
    servers.never_elects = servers.is_starved = true;
    play(UINT64_MAX, EXIT_INCONCLUSIVE, "??oo?----?o");
    expect_output("still waiting for a new leader, about 60 s more: n2 is follower in term 3,");
    expect_output("the machine was too busy: the nodes could run for 9.");
}

static void nodes_that_keep_the_machine_busy_are_judged(void **state)
{
    (void)state;
    servers.never_elects = servers.is_starved = servers.spins = true;
    play(UINT64_MAX, EXIT_NOT_LIVE, "F-oo-----oo");
}

static void many_threads_do_not_excuse_a_missing_leader(void **state)
{
    (void)state;
    servers.never_elects = true;
    servers.workers = 64;
    chaos.faults = RAFT_FAULT_BIT(CRASH);
    play(UINT64_MAX, EXIT_NOT_LIVE, "----F----oo");
}

static void a_longer_timeout_gives_slow_servers_more_time(void **state)
{
    (void)state;
    servers.election_ms = 70000;
    give_options("--timeout=80");
    play(UINT64_MAX, 0, "ooooo----oo");
}

static void a_follower_that_elects_itself_breaks_a_rule(void **state)
{
    (void)state;
    servers.elects_alone = true;
    chaos.faults = RAFT_FAULT_BIT(PARTITION);
    play(UINT64_MAX, EXIT_VIOLATED, "o-F-------o");
    expect_output("n9 became leader while it was cut off and n2 was still the leader");
}

static void a_term_that_goes_back_breaks_a_rule(void **state)
{
    (void)state;
    servers.forgets_term = true;
    play(UINT64_MAX, EXIT_VIOLATED, "ooooo----Fo");
    expect_output("n4 led term 7, but after all nodes crashed, n2 leads term 1");
    expect_output("by hand:\n  raftctl status  # note the term\n"); /* There is no put. */
}

static void a_node_that_does_not_come_back_fails(void **state)
{
    (void)state;
    servers.mute = 2;
    play(UINT64_MAX, EXIT_NOT_LIVE, "ooooo-----F");
    expect_output("60 s after a repair n4 leads, but n2 is follower in term 7");
    expect_output("to reproduce \"after each repair every node follows\" by hand:\n"
                  "  old=$(raftctl status leader -o id)\n  raftctl kill $old\n");
}

static void two_lasting_leaders_never_pass_and_are_awaited_once(void **state)
{
    (void)state;
    servers.stays_leader = true;
    give_options("--timeout=40");
    play(UINT64_MAX, EXIT_NOT_LIVE, "o---------F");
    expect_output("several leaders 40 s after a repair");
    assert_in_range(chaos_now_ms(&chaos), 40000, 50000);
}

static void two_leaders_in_a_log_are_inconclusive(void **state)
{
    (void)state;
    servers.stays_leader = true;
    recipe.probes_count = 1;
    recipe.probes[0].source = RAFT_RECIPE_FILE;
    recipe.probes[0].rules[RAFT_RECIPE_ROLE][0] = '.';
    play(UINT64_MAX, EXIT_INCONCLUSIVE, "o---------?");
    expect_output("does not step down");
    assert_in_range(chaos_now_ms(&chaos), 60000, 70000);
}

static void no_wait_exceeds_the_timeout_after_a_slow_failover(void **state)
{
    struct chaos_stage stage = {.chaos = &chaos, .slowest_ms = 75000};
    (void)state;
    give_options("--timeout=130");
    assert_int_equal(chaos_stage_patience_ms(&stage), 130000);
    assert_int_equal(chaos_stage_timer_ms(&stage), 130000);
}

static void a_fault_that_the_user_ends_accuses_nobody(void **state)
{
    (void)state;
    servers.is_healed_by_user = true;
    chaos.faults = RAFT_FAULT_BIT(PARTITION);
    play(UINT64_MAX, 0, "----------o");
    expect_output("someone else changed the cluster during the test");
}

static void a_node_that_the_user_kills_accuses_nobody(void **state)
{
    (void)state;
    servers.is_killed_by_user = true;
    play(UINT64_MAX, EXIT_INCONCLUSIVE, "-----------");
    assert_in_range(chaos_now_ms(&chaos), 0, 5000);
}

static void a_node_that_refuses_all_appends_is_no_pass(void **state)
{
    (void)state;
    servers.refuses = true;
    play(UINT64_MAX, EXIT_INCONCLUSIVE, "ooooo----o?");
    expect_output("n9 does not catch up: it has rejected the appends from its leader for 60 s\n");
    expect_output("add a working put step to the recipe to test this");
    expect_output("INCONCLUSIVE: 1 of 11 situations; 4 were not tried\n");
}

static void a_busy_machine_does_not_hide_a_node_that_stays_behind(void **state)
{
    (void)state;
    servers.refuses = servers.is_starved = true;
    play(UINT64_MAX, EXIT_INCONCLUSIVE, "ooooo----o?");
    expect_output("n9 does not catch up: ");
    expect_output("the machine was too busy for a reliable result");
    assert_in_range(chaos_now_ms(&chaos), 120000, 239000); /* It waits for n9 only once. */
}

static void a_later_failure_replaces_a_doubt(void **state)
{
    (void)state;
    servers.refuses = true;
    servers.mute = 2;
    play(UINT64_MAX, EXIT_NOT_LIVE, "ooooo-----F");
}

static const struct missed_writes {
    raft_index entries; /* that n9 has missed */
    bool refuses;
    bool has_put;
    enum chaos_result result;
    const char *text;
    const char *advice;
} *missed;

static int miss_writes_and_repair(struct chaos *of)
{
    struct chaos_stage stage = {.chaos = of, .row = &of->rows[0], .rejoin = &of->rows[1]};
    memset(of->rows, 0, sizeof of->rows);
    node_of(9)->node.substate = RAFT_SUBSTATE_SYNCED;
    assert_true(chaos_stage_settle(&stage, UINT64_MAX));
    assert_true(chaos_stage_hit(&stage, RAFT_FAULT_PARTITION, 9));

    for (uint32_t i = 0; i < NODES; i++) {
        view.nodes[i].node.commit = ids[i] == 9 ? 10 : 10 + missed->entries;
    }
    if (missed->refuses) {
        node_of(9)->node.substate = RAFT_SUBSTATE_OUT_OF_SYNC;
    }
    recipe.put.source = missed->has_put ? RAFT_RECIPE_HTTP : RAFT_RECIPE_NONE;

    assert_int_equal(chaos_stage_repair(&stage), missed->result != CHAOS_FAILED);
    return stage.code;
}

static void a_node_that_stays_behind_fails_if_no_correct_leader_is_so_slow(void **state)
{
    static const struct missed_writes cases[] = {
        {3, true, true, CHAOS_FAILED, "n9 does not catch up: it rejects appends, its", "snapshot"},
        {3, false, true, CHAOS_FAILED, "commit index has stayed at 10 for 60 s, and the", ""},
        {1, false, true, CHAOS_OPEN, "", ""},
        {500, false, true, CHAOS_INCONCLUSIVE, "had reached 510", "try again with --timeout 126"},
        {3, true, false, CHAOS_INCONCLUSIVE, "it rejects appends", "a working put"}};
    (void)state;
    for (missed = cases; missed < cases + sizeof cases / sizeof cases[0]; missed++) {
        assert_int_equal(run_part(miss_writes_and_repair), EXIT_DONE);
        assert_int_equal(chaos.rows[1].result, missed->result);
        assert_non_null(strstr(chaos.rows[1].text, missed->text));
        assert_non_null(strstr(chaos.rows[1].advice, missed->advice));
    }
}

/* -- writes ------------------------------------------------------------------------------------ */

static bool never(void)
{
    return false;
}

static bool has_no_cut(void)
{
    return find_cut_off() == 0;
}

static void a_majority_that_takes_no_write_fails(void **state)
{
    (void)state;
    give_put_and_get();
    servers.takes_write = has_no_cut;
    play(UINT64_MAX, EXIT_NOT_LIVE, "oooooF---oo");
    expect_output("no write was acknowledged in 60 s while n4 was cut off (");
}

static bool has_no_cut_or_has_waited(void)
{
    return has_no_cut() || world.ms > servers.lost_ms + 50000;
}

static void a_write_is_repeated_until_the_time_limit(void **state)
{
    (void)state;
    give_put_and_get();
    servers.takes_write = has_no_cut_or_has_waited;
    play(UINT64_MAX, 0, "oooooooo-oo");
}

static void a_put_that_has_never_worked_may_have_a_wrong_rule(void **state)
{
    (void)state;
    recipe.put.source = RAFT_RECIPE_HTTP;
    servers.takes_write = never;
    play(UINT64_MAX, EXIT_INCONCLUSIVE, "ooooo?----o");
    expect_output("no put has succeeded");
}

static void a_program_that_never_commits_fails(void **state)
{
    (void)state;
    chaos.kind = RAFT_KIND_STDIO;
    chaos.recipe = nullptr;
    servers.takes_write = never;
    play(UINT64_MAX, EXIT_NOT_LIVE, "oooooF----o");
}

/* As in figure 2: a new leader commits the old entries with its first write. */
static bool read_without_empty_entry(raft_id id, uint64_t key, uint64_t *value)
{
    (void)id;
    *value =
        strstr(world.commands + servers.last_write, "start") == nullptr ? servers.values[key] : 0;
    return true;
}

static void a_leader_without_an_empty_entry_has_lost_nothing(void **state)
{
    (void)state;
    give_put_and_get();
    servers.reads = read_without_empty_entry;
    play(UINT64_MAX, 0, "oooooooo-oo");
    expect_part("the log was not tested", false);
}

/* The first key of each situation is lost. */
static bool lose_a_key(raft_id id, uint64_t key, uint64_t *value)
{
    return read_anywhere(id, key == 1 ? 0 : key, value);
}

static bool lose_a_key_and_read_at_the_leader(raft_id id, uint64_t key, uint64_t *value)
{
    return id == servers.leader && lose_a_key(id, key, value);
}

static bool answer_no_read(raft_id id, uint64_t key, uint64_t *value)
{
    return !read_anywhere(id, key, value);
}

static bool hang_at_the_first_read(raft_id id, uint64_t key, uint64_t *value)
{
    servers.takes_write = never;
    return answer_no_read(id, key, value);
}

static void a_cluster_that_hangs_during_the_reads_fails(void **state)
{
    (void)state;
    give_put_and_get();
    chaos.faults = RAFT_FAULT_BIT(CRASH);
    servers.reads = hang_at_the_first_read;
    play(UINT64_MAX, EXIT_NOT_LIVE, "----o----Fo");
    expect_output("no write was acknowledged in 60 s");
}

static void a_lost_write_is_still_found_after_a_stall(void **state)
{
    (void)state;
    give_put_and_get();
    servers.mute = 9;
    servers.reads = lose_a_key;
    play(UINT64_MAX, EXIT_VIOLATED, "ooooo----FF");
    assert_in_range(chaos_now_ms(&chaos), 60000, 100000);
}

static void a_write_that_is_not_read_back_is_no_pass(void **state)
{
    (void)state;
    give_put_and_get();
    chaos.faults = RAFT_FAULT_BIT(CRASH);
    servers.reads = lose_a_key_and_read_at_the_leader;
    play(UINT64_MAX, EXIT_INCONCLUSIVE, "----o----?o");
    expect_output(" 1 of the acknowledged writes may be lost: missing on every node that answers");
    expect_output("set reads: linearizable");

    memset(chaos.rows, 0, sizeof chaos.rows);
    servers.reads = answer_no_read;
    play(UINT64_MAX, EXIT_INCONCLUSIVE, "----o----?o");
    expect_output(" 3 of the acknowledged writes could not be read (");

    memset(chaos.rows, 0, sizeof chaos.rows);
    servers.reads = lose_a_key;
    play(UINT64_MAX, EXIT_VIOLATED, "----o----Fo");
    expect_output("1 of 3 acknowledged writes is lost");
}

static void reads_that_stall_without_a_running_node_name_that_cause(void **)
{
    const struct read_back_counts counts = {.unread = 3, .has_stalled = true};
    struct chaos_doubt doubt;

    for (uint32_t i = 0; i < view.nodes_count; i++) {
        assert_true(chaos_writes_find_doubt(&chaos, &counts, &doubt));
        assert_non_null(strstr(doubt.advice, "--timeout"));
        view.nodes[i].process = RAFT_SHM_PROCESS_DOWN;
    }

    assert_true(chaos_writes_find_doubt(&chaos, &counts, &doubt));
    assert_non_null(strstr(doubt.seen, "all nodes are down"));
    assert_null(strstr(doubt.advice, "--timeout"));
}

/* -- elections and members --------------------------------------------------------------------- */

/* The voters refuse each other when the node with the longer log is back. */
static void stop_electing_after_the_second_cut(void)
{
    servers.never_elects = chaos.rows[6].result != CHAOS_OPEN &&
                           chaos.rows[7].result == CHAOS_OPEN && view.faults.next_id > 8;
    run_servers();
}

static void a_majority_that_cannot_elect_fails_in_any_situation(void **state)
{
    (void)state;
    give_put_and_get();
    world.change = stop_electing_after_the_second_cut;
    play(UINT64_MAX, EXIT_NOT_LIVE, "oooooooF-oo");
    expect_output("older term  no new leader in 60 s: ");
}

static void a_failed_failover_is_not_awaited_again(void **state)
{
    (void)state;
    give_put_and_get();
    servers.never_elects = true;
    play(UINT64_MAX, EXIT_NOT_LIVE, "F-oo-----oo");
    expect_output("requires a failover, but an earlier failover failed");
    assert_in_range(chaos_now_ms(&chaos), 60000, 90000);
}

static void a_leader_is_awaited_only_if_it_could_be_seen(void **state)
{
    (void)state;
    servers.leader = 0;
    servers.election_ms = UINT32_MAX;
    view.cluster.lacks = RAFT_CAN_USE_TRANSPORT | RAFT_CAN_SHOW_ROLE;
    servers.traffic = TRAFFIC_UNREADABLE;
    play(UINT64_MAX, EXIT_INCONCLUSIVE, "-----------");
    expect_output("the roles of the nodes cannot be read\n");
    expect_output(" probe: {http: ");
    assert_in_range(chaos_now_ms(&chaos), 0, 1000);

    memset(chaos.rows, 0, sizeof chaos.rows);
    servers.traffic = TRAFFIC_NOT_SEEN;
    play(UINT64_MAX, EXIT_INCONCLUSIVE, "-----------");
    assert_in_range(chaos_now_ms(&chaos), 10000, 11000);

    memset(chaos.rows, 0, sizeof chaos.rows);
    servers.traffic = TRAFFIC_UNDERSTOOD;
    play(UINT64_MAX, EXIT_NOT_LIVE, "F----------");
}

static void elect_at_each_look(void)
{
    servers.term++;
    run_servers();
}

static void endless_elections_are_inconclusive(void **state)
{
    (void)state;
    world.change = elect_at_each_look;
    play(UINT64_MAX, EXIT_INCONCLUSIVE, "?----------");
    expect_output(" times without a fault\n");
}

static void a_cluster_that_never_has_a_leader_fails(void **state)
{
    (void)state;
    servers.leader = 0;
    servers.election_ms = UINT32_MAX;
    play(UINT64_MAX, EXIT_NOT_LIVE, "F----------");
    expect_output("no leader in 60 s: n2 is follower in term 3, ");
}

static void a_new_leader_has_time_to_send_its_entries_before_it_is_cut_off(void **state)
{
    (void)state;
    give_put_and_get();
    play(UINT64_MAX, 0, "oooooooo-oo");
    assert_in_range(servers.quiet_ms, TIMEOUT_MS, 2 * TIMEOUT_MS);
}

static void two_candidates_get_a_longer_delay_if_the_voters_come_too_late(void **state)
{
    (void)state;
    world.command_ms = 400;
    play(UINT64_MAX, 0, "ooooo----oo");
    const char *first = strstr(world.commands, "delay=250ms");
    assert_non_null(first);
    const char *second = strstr(first + 1, "delay=");
    assert_non_null(second);
    assert_int_equal(strtoul(second + strlen("delay="), nullptr, 10), 2 * (400 + LOOK_MS));
}

static void two_candidates_are_claimed_only_if_they_were_seen(void **state)
{
    (void)state;
    servers.has_rivals = false;
    play(UINT64_MAX, 0, "ooo-o----oo");
    expect_output("no two candidates were seen in one term");
    assert_non_null(strstr(world.commands, "delay=250ms;resume n4,n5,n7,n9;"));
    assert_non_null(strstr(world.commands, "delay=125ms;"));
}

static void a_removed_member_is_not_awaited(void **state)
{
    (void)state;
    servers.removed = 5;
    chaos.faults = RAFT_FAULT_BIT(PARTITION);
    play(UINT64_MAX, 0, "o---------o");
    expect_output("n5 was removed from the cluster");
    assert_in_range(chaos_now_ms(&chaos), 0, 10000);
}

static void a_death_at_any_time_gets_a_verdict(void **state)
{
    for (uint64_t ms = 0; ms < 4000; ms += 100) {
        (void)close_world(state);
        (void)open_servers(state);
        servers.dies = 7;
        servers.dies_ms = ms;
        limit_ms = UINT64_MAX;
        assert_int_equal(run_part(play_and_print), EXIT_NODE_DIED);
        expect_output("\nFAILED: ");
    }
}

static void a_fault_of_a_client_is_no_obstacle(void **state)
{
    const struct raft_fault slow = {.row = {[NODES] = 1}, .link.quality[RAFT_LINK_DELAY] = 20000};
    uint64_t id;
    (void)state;
    assert_int_equal(raft_faults_add(&view.faults, &slow, false, &id), RAFT_OK);
    chaos.faults = RAFT_FAULT_BIT(PAUSE);
    play(UINT64_MAX, 0, "-o--------o");
}

static void inflate_the_timeout(void)
{
    run_servers();
    for (uint32_t i = 0; i < NODES; i++) {
        view.nodes[i].node.unknown |= RAFT_KNOWN_TIMER;
        view.nodes[i].node.election_timeout = TIMEOUT_MS * 1000;
    }
    if (world.commands[0] != 0) {
        view.cluster.election_timeout = 64 * TIMEOUT_MS * 1000;
    }
}

static void faults_do_not_inflate_the_time_limit(void **state)
{
    (void)state;
    servers.never_elects = true;
    chaos.faults = RAFT_FAULT_BIT(PAUSE);
    world.change = inflate_the_timeout;
    play(UINT64_MAX, EXIT_NOT_LIVE, "-F--------o");
    expect_output("no new leader in 60 s");
}

static void those_that_write_come_first_if_time_is_short(void **state)
{
    (void)state;
    give_put_and_get();
    play(3000, 0, "-----o----o");
}

static void none_begins_without_time_or_with_a_node_down(void **state)
{
    (void)state;
    play(3000, 0, "o---------o");
    expect_output("no time was left");
    memset(chaos.rows, 0, sizeof chaos.rows);
    run_on_nodes("kill", "n9");
    play(UINT64_MAX, EXIT_INCONCLUSIVE, "-----------");
    assert_string_equal(world.commands, "");
    expect_output("n9 is not running");
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, open_servers, close_world)
    const struct CMUnitTest tests[] = {
        TEST(correct_servers_pass_and_no_fault_is_drawn),
        TEST(a_leader_that_is_not_replaced_fails),
        TEST(a_stall_on_a_busy_machine_is_inconclusive),
        TEST(many_threads_do_not_excuse_a_missing_leader),
        TEST(a_longer_timeout_gives_slow_servers_more_time),
        TEST(a_follower_that_elects_itself_breaks_a_rule),
        TEST(a_term_that_goes_back_breaks_a_rule),
        TEST(a_node_that_does_not_come_back_fails),
        TEST(two_lasting_leaders_never_pass_and_are_awaited_once),
        TEST(a_node_that_the_user_kills_accuses_nobody),
        TEST(two_leaders_in_a_log_are_inconclusive),
        TEST(a_node_that_the_user_kills_accuses_nobody),
        TEST(no_wait_exceeds_the_timeout_after_a_slow_failover),
        TEST(a_node_that_the_user_kills_accuses_nobody),
        TEST(a_fault_that_the_user_ends_accuses_nobody),
        TEST(a_node_that_the_user_kills_accuses_nobody),
        TEST(a_node_that_refuses_all_appends_is_no_pass),
        TEST(a_busy_machine_does_not_hide_a_node_that_stays_behind),
        TEST(a_later_failure_replaces_a_doubt),
        TEST(a_node_that_stays_behind_fails_if_no_correct_leader_is_so_slow),
        TEST(nodes_that_keep_the_machine_busy_are_judged),
        TEST(a_majority_that_takes_no_write_fails),
        TEST(a_write_is_repeated_until_the_time_limit),
        TEST(a_put_that_has_never_worked_may_have_a_wrong_rule),
        TEST(a_program_that_never_commits_fails),
        TEST(a_leader_without_an_empty_entry_has_lost_nothing),
        TEST(a_cluster_that_hangs_during_the_reads_fails),
        TEST(a_lost_write_is_still_found_after_a_stall),
        TEST(a_write_that_is_not_read_back_is_no_pass),
        TEST(reads_that_stall_without_a_running_node_name_that_cause),
        TEST(a_majority_that_cannot_elect_fails_in_any_situation),
        TEST(a_failed_failover_is_not_awaited_again),
        TEST(a_leader_is_awaited_only_if_it_could_be_seen),
        TEST(endless_elections_are_inconclusive),
        TEST(a_cluster_that_never_has_a_leader_fails),
        TEST(a_new_leader_has_time_to_send_its_entries_before_it_is_cut_off),
        TEST(two_candidates_get_a_longer_delay_if_the_voters_come_too_late),
        TEST(two_candidates_are_claimed_only_if_they_were_seen),
        TEST(a_removed_member_is_not_awaited),
        TEST(a_death_at_any_time_gets_a_verdict),
        TEST(a_fault_of_a_client_is_no_obstacle),
        TEST(faults_do_not_inflate_the_time_limit),
        TEST(those_that_write_come_first_if_time_is_short),
        TEST(none_begins_without_time_or_with_a_node_down),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
