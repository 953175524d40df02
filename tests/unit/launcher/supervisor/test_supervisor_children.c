/* SPDX-License-Identifier: MIT
 *
 * What a supervisor does with the process of a node: its start, its deadlines, signals and its end.
 */
#include <inttypes.h>

#include "shm/cause.h"
#include "shm/event_fields.h"
#include "unit/launcher/supervisor/children_fixture.h"

static void a_crashed_node_waits_twice_as_long_until_it_was_healthy(void **state)
{
    static const long pauses[] = {100, 200, 400, 800, 1600, 3200, 6400, 12800, 25600, 30000, 30000};
    struct raft_child *child = child_of(7);
    (void)state;
    supervisor.spec.restart_crash = true;
    raft_child_start(&supervisor, child);
    for (uint32_t i = 0; i < sizeof pauses / sizeof pauses[0]; i++) {
        pass(pauses[i] - 1);
        raft_child_deadline(&supervisor, child, raft_clock_ms());
        assert_int_equal(child->restarts, i + 1);
        pass(1);
        raft_child_deadline(&supervisor, child, raft_clock_ms());
        assert_int_equal(child->restarts, i + 2);
    }
    raft_child_start(&supervisor, child);
    assert_int_equal(child->deadline - raft_clock_ms(), 100);
    for (long up_ms = 9999; up_ms <= 10000; up_ms++) {
        run(7);
        pass(up_ms);
        end_with(child, RAFT_SHM_EXIT_IO);
        assert_int_equal(child->deadline - raft_clock_ms(), up_ms < 10000 ? 200 : 100);
    }
    supervisor.leaving = true;
    end_with(run(7), RAFT_SHM_EXIT_IO);
    assert_int_equal(child->state, RAFT_SHM_PROCESS_DOWN);
}

static void the_event_of_an_exit_has_its_cause(void **state)
{
    static const struct {
        const char *text;
        int code; /* -1 = it is killed */
        bool is_asked, is_never_ready, is_restarted;
        uint32_t reason; /* in its record */
    } rows[] = {
        {"exit 0: stopped", 0, .is_asked = true},
        {"exit 0: stopped (unexpected)", 0, .is_restarted = true},
        {"exit 3", 3, .is_never_ready = true, .is_restarted = true},
        {"exit 64: bad configuration (unexpected)", .code = 64},
        {"exit 65: damaged or foreign data: why (unexpected)", 65, .reason = 65},
        {"program failed (unexpected)", 69, .is_restarted = true},
        {"killed by signal 9", -1, .is_asked = true},
        {"killed by signal 9 (unexpected)", -1, .is_never_ready = true, .is_restarted = true},
        {"killed by signal 9 (by a breakpoint)", -1, .is_restarted = true,
         .reason = RAFT_SHM_KILLED_BY_BREAK}};
    (void)state;
    supervisor.spec.restart_crash = true;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct raft_child *child = run(7);
        pid_t pid = child->process.pid;
        child->desired_up = !rows[i].is_asked;
        child->ready_since *= !rows[i].is_never_ready;
        publish(7, (struct raft_shm_node){.exit_reason = rows[i].reason, .exit_text = "why"});
        skip_events();
        if (rows[i].code < 0) {
            assert_int_equal(kill(pid, SIGKILL), 0);
            reap(child);
        } else {
            end_with(child, (uint8_t)rows[i].code);
        }
        struct raft_shm_event event = expect_event(RAFT_SHM_EVENT_PROCESS, 0, 7);
        assert_string_equal(event.text, rows[i].text);
        assert_true(event.process.state == RAFT_SHM_PROCESS_DOWN &&
                    event.process.pid == (uint64_t)pid);
        assert_true((int)event.process.exit_code == rows[i].code &&
                    event.process.exit_signal == (rows[i].code < 0 ? SIGKILL : 0));
        assert_int_equal(event.data.down,
                         rows[i].is_asked ? RAFT_SHM_DOWN_ASKED : RAFT_SHM_DOWN_UNASKED);
        assert_int_equal(child->state == RAFT_SHM_PROCESS_BACKOFF, rows[i].is_restarted);
        assert_true(child->process.pid == 0 && child->process.pidfd < 0);
    }
    end_with(run(5), RAFT_SHM_EXIT_REMOVED);
    assert_true(child_of(5)->exit_code == 0 && child_of(5)->end_asked && !child_of(5)->desired_up);
    assert_int_equal(child_of(5)->state, RAFT_SHM_PROCESS_DOWN);
}

static void an_adopted_node_has_the_exit_code_of_its_own_record(void **state)
{
    struct raft_child *child = run(7);
    (void)state;
    publish(7, (struct raft_shm_node){.exit_reason = RAFT_SHM_EXIT_IO});
    child->ours = false;
    end_with(child, 0);
    assert_int_equal(child->exit_code, RAFT_SHM_EXIT_IO);
    run(7)->ours = false; /* The record is that of the former process. */
    end_with(child, 0);
    raft_child_exit_text(child, message, sizeof message);
    assert_string_equal(message, "ended, how is not known");
}

static void a_stop_ends_only_its_nodes_and_kills_them_in_time(void **state)
{
    (void)state;
    struct raft_child *other = run(2);
    for (uint64_t timeout = 0; timeout <= 70; timeout += 70) {
        struct raft_child *child = run(8);
        raft_children_stop(&supervisor, UINT64_C(1) << child->slot, timeout);
        assert_true(has_got(child, SIGTERM) && has_got(child, SIGCONT) && !child->desired_up);
        assert_int_equal(child->deadline - raft_clock_ms(), timeout != 0 ? timeout : 10000);
        raft_child_note_survival(&supervisor, child, SIGTERM);
        assert_true(child->end_asked && !child->desired_up);
        raft_child_deadline(&supervisor, child, child->deadline);
        reap(child);
        assert_int_equal(child->exit_signal, SIGKILL);
    }
    assert_true(other->desired_up && !other->end_asked && !has_got(other, SIGTERM));
}

static void only_raftnode_is_killed_if_its_start_hangs(void **state)
{
    struct raft_child *child = run(5);
    (void)state;
    child->state = RAFT_SHM_PROCESS_STARTING;
    child->process.ready = dup(client);
    child->used_ms = raft_clock_ms(); /* The clock of its processor time shows this too. */
    child->deadline = 1;
    snprintf(supervisor.spec.program, sizeof supervisor.spec.program, "env");
    raft_child_deadline(&supervisor, child, 1);
    assert_int_equal(child->deadline, 1 + RAFT_CHILD_START_MS);
    supervisor.spec.program[0] = 0;
    raft_child_deadline(&supervisor, child, child->deadline);
    reap(child);
    raft_child_start_text(child, message, sizeof message);
    assert_string_equal(message, "did not start: not ready after 20 s");
}

static void an_adapter_gets_only_the_signals_that_it_handles(void **state)
{
    struct raft_child *child = run(5);
    (void)state;
    snprintf(supervisor.spec.program, sizeof supervisor.spec.program, "env");
    raft_child_signal(&supervisor, child, SIGINT);
    raft_child_signal(&supervisor, child, SIGHUP);
    raft_child_signal(&supervisor, child, SIGCONT);
    assert_true(!has_got(child, SIGINT) && has_got(child, SIGHUP) && has_got(child, SIGCONT));
}

static void kill_waits_only_for_a_signal_that_ends_a_process(void **state)
{
    sigset_t deadly;
    (void)state;
    sigemptyset(&deadly);
    for (const int *at = (const int[]){SIGINT, SIGQUIT, SIGILL, SIGABRT, SIGBUS, SIGFPE, SIGKILL,
                                       SIGSEGV, SIGTERM, 0};
         *at != 0; at++) {
        sigaddset(&deadly, *at);
    }
    for (int signal = 1; signal < 32; signal++) {
        assert_int_equal(raft_child_is_deadly(signal), sigismember(&deadly, signal));
    }
    struct raft_child *child = run(8);
    ask("'kill', 'nodes': [8], 'signal': 1");
    expect_answer("'ok':true");
    assert_true(has_got(child, SIGHUP) && child->desired_up && !child->end_asked);

    child->state = RAFT_SHM_PROCESS_PAUSED;
    assert_int_equal(kill(child->process.pid, SIGSTOP), 0);
    assert_int_equal(waitpid(child->process.pid, nullptr, WUNTRACED), child->process.pid);
    ask("'kill', 'nodes': [8], 'signal': 15");
    assert_true(has_got(child, SIGTERM) && has_got(child, SIGCONT));
    pass(9999);
    expect_answer(nullptr);
    assert_int_equal(raft_request_next(&supervisor.requests[0], 0, false), raft_clock_ms() + 1);
    pass(1);
    expect_answer("still up: it survived the signal");
    end_with(child, 0); /* It was only slow. */
    assert_true(child->end_asked && !child->desired_up);
}

static void a_request_waits_a_limited_time_for_a_program(void **state)
{
    (void)state;
    snprintf(supervisor.spec.program, sizeof supervisor.spec.program, "env");
    run(7)->state = RAFT_SHM_PROCESS_STARTING;
    for (int i = 0; i < 2; i++) {
        ask(i == 0 ? "'start', 'nodes': [7]" : "'start', 'nodes': [7], 'timeout_ms': 300");
        pass(i == 0 ? 24999 : 299);
        expect_answer(nullptr);
        pass(1);
        expect_answer("'exit':1,'error':'start: n7 is still starting (raftctl logs n7)'");
    }
    ask("'start', 'nodes': [5]");
    expect_answer("start: n5 did not start: cannot run /none/raftnode: No such file");
    ask("'why', 'nodes': [5, 7]");
    expect_answer("down, then up) (raftctl logs n5 shows its full output)'}");
}

static void the_table_has_each_field_of_a_child(void **state)
{
    struct raft_spec_node *node = &supervisor.spec.nodes[2];
    struct raft_child child = {.id = 7,
                               .slot = 4,
                               .state = RAFT_SHM_PROCESS_PAUSED,
                               .end_asked = true,
                               .process = {.pid = 11, .start_ticks = 12},
                               .incarnation = 13,
                               .started = 14,
                               .ended = 15,
                               .exit_code = 16,
                               .exit_signal = 17,
                               .restarts = 18,
                               .failure = "why"};
    static const struct raft_shm_service wanted = {7,   RAFT_SHM_PROCESS_PAUSED,
                                                   0,   11,
                                                   12,  13,
                                                   14,  15,
                                                   16,  17,
                                                   1,   18,
                                                   19,  "::1",
                                                   20,  "::2",
                                                   "c", "why"};
    struct raft_shm_service record;
    (void)state;
    node->endpoint = (struct raft_endpoint){.host = "::1", .port = 19};
    node->http = (struct raft_endpoint){.host = "::2", .port = 20};
    node->name[0] = 'c';
    raft_child_publish(&supervisor, &child);
    assert_true(raft_shm_service_read(supervisor.shm, 4, &record));
    assert_memory_equal(&record, &wanted, sizeof record);
}

static void only_a_new_node_gets_a_start_state(void **state)
{
    static const char *const ends[] = {" --fresh", " --fresh --start D/start.json", ""};
    static const char *const changes[] = {"touch start.json", "rm n7.new", "true"};
    struct raft_child *child = child_of(7);
    char command[512];
    (void)state;
    options.raftnode = "/bin/echo";
    shell("mkdir n7 && echo data > n7/data.mdb");
    for (int i = 0; i < 3; i++) {
        raft_child_start(&supervisor, child);
        assert_int_equal(child->deadline - raft_clock_ms(), RAFT_CHILD_START_MS);
        reap(child);
        snprintf(command, sizeof command,
                 "test \"$(sed -n \"s,%s/data/demo,D,g; %dp\" n7.log)\" = '--spec D/cluster.json "
                 "--id 7 --table D/table --data D/n7 --ready-fd 3 --socket D/n7.sock --incarnation "
                 "%016" PRIx64 " --key D/key --udp-fd 4%s' && %s",
                 root, i + 1, child->incarnation, ends[i], changes[i]);
        shell(command);
    }
}

/* n2 has lost its store. The letters say what n5, n7 and n8 are or have: voter, learner, copy,
 * waits for its vote, an old process waited, 0 bytes, nothing. */
static void a_node_starts_empty_only_beside_a_majority_of_stores(void **state)
{
    static const char *const rows[][2] = {
        {"vvv", ""},
        {"vvl", ""},
        {"ccc", ""},
        {"vvo", ""},
        {"vv-", "only 2 of 4 voters have theirs"},
        {"vv0", "only 2 of 4 voters have theirs"},
        {"vvw", "only 2 of 4 voters have theirs"},
        {"vll", ""},
        {"vl-", "only 1 of 3 voters have theirs"},
        {"wl-", "the data of all voters is gone, but n7 has a store"},
        {"--w", "the data of all voters is gone, but n8 has a store"},
        {"-0-", "the stores of all nodes are gone"}};
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        char command[256] = "rm -rf n*; mkdir n5 n7 n8";
        for (int k = 1; k < NODES; k++) {
            char has = rows[i][0][k - 1];
            struct raft_child *child = child_of(node_ids[k]);
            supervisor.spec.nodes[k].member = has == 'l' ? RAFT_SPEC_LEARNER : RAFT_SPEC_VOTER;
            uint64_t waiting = has == 'w' || has == 'o' ? RAFT_SHM_WAITS_FOR_VOTE : 0;
            child->incarnation = has == 'o' ? 2 : 1;
            raft_shm_service_write(supervisor.shm, child->slot,
                                   &(struct raft_shm_service){.pid = 1, .incarnation = 1});
            publish(child->id, (struct raft_shm_node){.waiting = has == 'c' ? RAFT_SHM_WAITS_AS_COPY
                                                                            : waiting});
            if (has != '-') {
                raft_text_append(command, sizeof command, "; %s > n%u/data.mdb",
                                 has == '0' ? ":" : "echo", child->id);
            }
        }
        shell(command);
        child_of(2)->failure[0] = 0;
        assert_int_equal(raft_store_is_lost(&supervisor, child_of(2)), rows[i][1][0] != 0);
        assert_non_null(strstr(child_of(2)->failure, rows[i][1]));
    }
    snprintf(supervisor.spec.program, sizeof supervisor.spec.program, "env");
    assert_false(raft_store_is_lost(&supervisor, child_of(5))); /* Its folder is enough. */
    assert_true(raft_store_is_lost(&supervisor, child_of(2)));
    assert_non_null(strstr(child_of(2)->failure, "n2 back"));
    assert_false(raft_store_is_unusable(&supervisor, child_of(2)));
    shell("touch n2");
    assert_true(raft_store_is_unusable(&supervisor, child_of(2)));
}

/* Lets a new supervisor take over the table. */
static void adopt(void)
{
    while (supervisor.children_count > 0) {
        raft_ports_release(&supervisor.children[--supervisor.children_count]);
    }
    raft_supervisor_adopt(&supervisor);
}

static void a_node_that_is_found_dead_starts_again_only_after_a_crash(void **state)
{
    static const struct {
        uint32_t restarts; /* afterwards; 0 = it stays down */
        uint32_t process, desired_up, exit_asked, reason;
        bool is_never;
    } rows[] = {{4, RAFT_SHM_PROCESS_UP, .desired_up = 1},
                {3, RAFT_SHM_PROCESS_BACKOFF, .desired_up = 1},
                {0, RAFT_SHM_PROCESS_DOWN, .desired_up = 1},
                {0, RAFT_SHM_PROCESS_UP, .desired_up = 0},
                {0, RAFT_SHM_PROCESS_UP, 1, .exit_asked = 1},
                {0, RAFT_SHM_PROCESS_UP, 1, .is_never = true},
                {0, RAFT_SHM_PROCESS_UP, 1, .reason = RAFT_SHM_EXIT_CONFIG},
                {0, RAFT_SHM_PROCESS_UP, 1, .reason = RAFT_SHM_EXIT_CORRUPT},
                {0, RAFT_SHM_PROCESS_UP, 1, .reason = RAFT_SHM_EXIT_REMOVED}};
    /* The process lives, but its command line lacks the incarnation. */
    struct raft_shm_service service = {
        .id = 7, .pid = (uint32_t)getpid(), .incarnation = 1, .started = 6, .restarts = 3};
    (void)state;
    assert_true(raft_process_read_state(getpid(), &(char){0}, &service.start_ticks));
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        service.process = rows[i].process;
        service.desired_up = rows[i].desired_up;
        service.exit_asked = rows[i].exit_asked;
        supervisor.spec.restart_crash = !rows[i].is_never;
        raft_shm_service_write(supervisor.shm, 4, &service);
        raft_shm_service_write(supervisor.shm, 2, &service); /* a slot that has become free */
        raft_shm_service_write(supervisor.shm, 0, &service); /* a slot that n5 has got */
        child_of(7)->incarnation = 1;
        publish(7, (struct raft_shm_node){.exit_reason = rows[i].reason});
        adopt();
        assert_int_equal(child_of(7)->state,
                         rows[i].restarts != 0 ? RAFT_SHM_PROCESS_BACKOFF : RAFT_SHM_PROCESS_DOWN);
        assert_int_equal(child_of(7)->restarts, rows[i].restarts != 0 ? rows[i].restarts : 3);
        assert_true(child_of(7)->started == 6 && child_of(5)->started == 0);
    }
    (void)raft_shm_service_read(supervisor.shm, 2, &service);
    assert_int_equal(service.id, 0);
}

static void an_adopted_node_is_up_when_it_has_published(void **state)
{
    struct raft_child *child = run(7);
    (void)state;
    child->state = RAFT_SHM_PROCESS_STARTING;
    assert_false(raft_supervisor_poll_adopted(&supervisor)); /* Our own child has a pipe. */
    child->ours = false;
    assert_true(raft_supervisor_poll_adopted(&supervisor));
    assert_int_equal(child->state, RAFT_SHM_PROCESS_STARTING);
    publish(7, (struct raft_shm_node){.term = 1});
    assert_true(raft_supervisor_poll_adopted(&supervisor));
    assert_int_equal(child->state, RAFT_SHM_PROCESS_UP);
    shell("test ! -e n7.new && test -e n5.new");
}

static void moved_ports_leave_a_node_without_http(void **state)
{
    static struct raft_spec spec;
    struct raft_spec_sockets sockets = {.count = 0};
    (void)state;
    spec = supervisor.spec;
    spec.nodes[1].http.port = 0;
    uint16_t taken = spec.nodes[2].endpoint.port;
    assert_int_equal(raft_ports_move(&spec, taken, &sockets, message, 256), RAFT_BUSY);
    assert_int_equal(spec.nodes[2].endpoint.port, taken);
    assert_int_equal(raft_ports_move(&spec, 0, &sockets, message, 256), RAFT_OK);
    assert_true(spec.nodes[2].endpoint.port != taken && spec.nodes[2].http.port != taken);
    assert_true(spec.nodes[1].http.port == 0 && sockets.count == 2 * NODES - 1);
    raft_spec_sockets_close(&sockets);
}

static void a_restart_stops_nothing_if_the_node_could_not_start(void **state)
{
    struct raft_child *child = run(7);
    (void)state;
    ask("'restart', 'nodes': [7]");
    expect_answer("nothing was stopped: cannot run /none/raftnode");
    options.raftnode = "/bin/true";
    ask("'restart', 'nodes': [7]");
    expect_answer("/key is missing");
    assert_true(child->desired_up && !has_got(child, SIGTERM));
}

static void a_running_node_is_adopted_with_its_state_and_environment(void **state)
{
    static const struct {
        uint32_t was, is;
        bool has_published, lacks_pid;
        uint64_t incarnation;
    } rows[] = {{RAFT_SHM_PROCESS_STARTING, RAFT_SHM_PROCESS_DOWN, .incarnation = 0xac},
                {RAFT_SHM_PROCESS_STARTING, RAFT_SHM_PROCESS_STARTING, .incarnation = 0xab},
                {RAFT_SHM_PROCESS_STARTING, RAFT_SHM_PROCESS_UP, true, true, 0xab},
                {RAFT_SHM_PROCESS_UP, RAFT_SHM_PROCESS_PAUSED, true, false, 0xab}};
    char *argv[] = {
        "sh",   "-c", "trap '' USR1; exec 3>&-; read -r _ <&4", "--incarnation", "00000000000000ab",
        nullptr};
    struct raft_process node;
    int life[2];
    (void)state;
    assert_int_equal(pipe2(life, O_CLOEXEC) | setenv("TEST_MARK", "old", 1), 0);
    const struct raft_spawn how = {"/bin/sh", argv, "/dev/null", life, 1};
    assert_int_equal(raft_spawn_child(&how, &node, message, sizeof message), RAFT_OK);
    raft_spawn_read_ready(node.ready, -1, message, sizeof message);
    assert_int_equal(setenv("TEST_MARK", "new", 1), 0);
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        const struct raft_shm_service service = {7,
                                                 rows[i].was,
                                                 .desired_up = 1,
                                                 .pid = rows[i].lacks_pid ? 0 : (uint32_t)node.pid,
                                                 .start_ticks =
                                                     rows[i].lacks_pid ? 0 : node.start_ticks,
                                                 .incarnation = rows[i].incarnation};
        const struct raft_shm_node record = {.id = 7,
                                             .pid = (uint32_t)node.pid,
                                             .incarnation = 0xab,
                                             .written = rows[i].has_published};
        raft_shm_service_write(supervisor.shm, 4, &service);
        raft_shm_node_write(supervisor.shm, 4, &record);
        if (rows[i].is == RAFT_SHM_PROCESS_PAUSED) {
            assert_true(kill(node.pid, SIGSTOP) == 0 && waitpid(node.pid, nullptr, WUNTRACED) > 0);
        }
        adopt();
        const struct raft_child *child = child_of(7);
        assert_int_equal(child->state, rows[i].is);
        assert_int_equal(child->process.start_ticks, i > 0 ? node.start_ticks : 0);
        assert_int_equal(child->deadline, i == 1 ? raft_clock_ms() + RAFT_CHILD_START_MS : 0);
        assert_int_equal(child->ready_since, i > 1 ? raft_clock_ms() : 0);
        assert_string_equal(getenv("TEST_MARK"), i > 0 ? "old" : "new");
        shell(i > 1 ? "test ! -e n7.new" : "test -e n7.new");
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        CASE(a_crashed_node_waits_twice_as_long_until_it_was_healthy),
        CASE(the_event_of_an_exit_has_its_cause),
        CASE(an_adopted_node_has_the_exit_code_of_its_own_record),
        CASE(a_stop_ends_only_its_nodes_and_kills_them_in_time),
        CASE(only_raftnode_is_killed_if_its_start_hangs),
        CASE(an_adapter_gets_only_the_signals_that_it_handles),
        CASE(kill_waits_only_for_a_signal_that_ends_a_process),
        CASE(a_request_waits_a_limited_time_for_a_program),
        CASE(the_table_has_each_field_of_a_child),
        CASE(only_a_new_node_gets_a_start_state),
        CASE(a_node_starts_empty_only_beside_a_majority_of_stores),
        CASE(a_node_that_is_found_dead_starts_again_only_after_a_crash),
        CASE(an_adopted_node_is_up_when_it_has_published),
        CASE(moved_ports_leave_a_node_without_http),
        CASE(a_restart_stops_nothing_if_the_node_could_not_start),
        CASE(a_running_node_is_adopted_with_its_state_and_environment),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
