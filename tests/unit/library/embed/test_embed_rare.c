/* SPDX-License-Identifier: MIT
 *
 * Rare uses of an embedded server: monitors that are added and removed during a call, commands
 * without a callback, a start that failed, and a write to a pipe without a reader.
 */
#include "server/mailbox.h"
#include "unit/library/embed/embed_fixture.h"

#include <fcntl.h>
#include <signal.h>
#include <sys/stat.h>

/* -- on the loop's own thread --------------------------------------------------------------------
 */

struct visit {
    struct raft_server *server;
    sem_t seen;
    enum raft_error call;
    enum raft_error ask;
    enum raft_error wait;
    raft_id leader;
};

static void wait_for(sem_t *sem)
{
    while (sem_wait(sem) != 0) {
        assert_int_equal(errno, EINTR);
    }
}

static void wait_on_the_loop(void *context, struct raft_node *node)
{
    struct visit *visit = context;
    struct raft_server_reply reply;
    const struct raft_server_wait wait = {.timeout_ms = UINT32_MAX};
    assert_non_null(node);
    visit->call = raft_server_call(visit->server, (struct raft_span){"x", 1}, &wait, &reply);
    visit->ask = raft_server_ask(visit->server, (struct raft_span){"x", 1}, &wait, &reply);
    visit->leader = 9;
    visit->wait = raft_server_wait_leader(visit->server, UINT32_MAX, &visit->leader, nullptr);
    assert_int_equal(sem_post(&visit->seen), 0);
}

/* A blocking call on the loop's own thread would wait for itself until its timeout of seven
 * weeks. */
static void test_the_loop_does_not_wait_for_itself(void **state)
{
    (void)state;
    struct raft_server_config config = make_config(make_probe(), make_gate());
    const struct raft_server_place others[] = {{2, nullptr, endpoints[1]}};
    for (uint32_t count = 0; count <= 1;
         count++) { /* without others it leads, otherwise there is no leader */
        struct visit visit = {.leader = 9};
        config.others = others;
        config.others_count = count;
        visit.server = open_server(&config);
        pthread_t thread = start_loop(visit.server);
        assert_int_equal(sem_init(&visit.seen, 0, 0), 0);
        if (count == 0) {
            assert_int_equal(call(visit.server, "x"), 1);
        }
        assert_int_equal(raft_server_post(visit.server, wait_on_the_loop, &visit), RAFT_OK);
        wait_for(&visit.seen);
        assert_int_equal(visit.call, RAFT_INVALID);
        assert_int_equal(visit.ask, RAFT_INVALID);
        assert_int_equal(visit.wait, count == 0 ? RAFT_OK : RAFT_INVALID);
        assert_int_equal(visit.leader, count == 0 ? 1 : 0);
        end_loop(&visit.server, thread);
        assert_int_equal(sem_destroy(&visit.seen), 0);
        config = make_config(make_probe(), make_gate());
    }
    raft_app_destroy(&config.app);
    raft_log_close(&config.log);
}

/* -- monitors that come and go -------------------------------------------------------------------
 */

struct guest {
    struct raft_server_monitor monitor;
    struct raft_server *server;
    struct guest *leaves; /* removed and freed when this monitor is called; nullptr = none */
    struct guest *comes;  /* added when this monitor is called */
    unsigned told;
};

static bool greet_state(void *context, enum raft_role from, enum raft_role to, raft_term term)
{
    struct guest *guest = context;
    struct guest *leaves = guest->leaves;
    (void)from;
    (void)to;
    (void)term;
    guest->told++;
    guest->leaves = nullptr;
    if (guest->comes != nullptr) {
        raft_server_add_monitor(guest->server, &guest->comes->monitor);
    }
    if (leaves != nullptr) {
        raft_server_remove_monitor(guest->server, &leaves->monitor);
        free(leaves);
    }
    return true;
}

static struct guest *make_guest(struct raft_server *server)
{
    struct guest *guest = calloc(1, sizeof *guest);
    assert_non_null(guest);
    guest->server = server;
    guest->monitor = (struct raft_server_monitor){.context = guest, .new_state = greet_state};
    return guest;
}

static void test_monitors_can_be_added_and_removed_during_a_call(void **state)
{
    (void)state;
    struct raft_server_config config = make_config(make_probe(), make_gate());
    struct raft_server *server = open_server(&config);
    struct guest *host = make_guest(server);
    struct guest *late = make_guest(server);
    struct guest *selfish = make_guest(server);
    host->leaves = make_guest(server); /* the next monitor in the list */
    host->comes = late;
    selfish->leaves = selfish;
    raft_server_add_monitor(server, &host->monitor);
    raft_server_add_monitor(server, &host->leaves->monitor);
    raft_server_add_monitor(server, &selfish->monitor);
    raft_server_add_monitor(server, &host->monitor); /* it is added already */
    pthread_t thread = start_loop(server);
    assert_int_equal(call(server, "x"), 1);
    end_loop(&server, thread);
    assert_int_equal(host->told, 2); /* candidate, leader */
    assert_true(late->told >= 1 && late->told <= 2);
    free(host);
    free(late);
}

/* -- the rest ------------------------------------------------------------------------------------
 */

static void test_the_callback_is_optional(void **state)
{
    (void)state;
    struct raft_server_config config = make_config(make_probe(), make_gate());
    struct raft_server *server = open_server(&config);
    const struct raft_span command = {"abc", 3};
    pthread_t thread = start_loop(server);
    assert_int_equal(call(server, "x"), 1);
    assert_int_equal(raft_server_submit(server, command, nullptr, nullptr), RAFT_OK);
    assert_int_equal(raft_server_query(server, command, nullptr, nullptr), RAFT_OK);
    assert_int_equal(call(server, "x"), 5);
    assert_int_equal(raft_server_post(server, nullptr, nullptr), RAFT_INVALID);
    end_loop(&server, thread);

    config = make_config(make_probe(), make_gate());
    server = open_server(&config); /* the loop never runs, so these commands are dropped */
    assert_int_equal(raft_server_submit(server, command, nullptr, nullptr), RAFT_OK);
    assert_int_equal(raft_server_query(server, command, nullptr, nullptr), RAFT_OK);
    raft_server_free(&server);
}

/* Both nodes return the state after the last answered command, whether they lead or not. */
static void test_any_node_answers_a_query(void **state)
{
    (void)state;
    struct raft_server *servers[2];
    pthread_t threads[2];
    start_pair(servers, threads);
    const uint64_t told = call_leader(servers, "abc");
    for (uint32_t i = 0; i < 2; i++) {
        uint64_t sum = 0;
        const struct raft_server_wait wait = {TIMEOUT_MS, &sum, sizeof sum};
        struct raft_server_reply reply = {.status = RAFT_REPLY_NO_LEADER};
        while (reply.status != RAFT_REPLY_OK) { /* The leader may change in the meantime. */
            assert_int_equal(raft_server_wait_leader(servers[i], TIMEOUT_MS, nullptr, nullptr),
                             RAFT_OK);
            assert_int_equal(raft_server_ask(servers[i], (struct raft_span){"?", 1}, &wait, &reply),
                             RAFT_OK);
        }
        assert_int_equal(reply.result.bytes, sizeof sum);
        assert_true(sum >= told && sum % 3 == 0);
    }
    end_loop(&servers[0], threads[0]);
    end_loop(&servers[1], threads[1]);
}

static uint64_t read_number(void *context)
{
    return *(const uint64_t *)context;
}

static uint64_t digest_slowly(const struct raft_app *app)
{
    const struct probe_app *self = (const struct probe_app *)app;
    *self->clock_ns += 80000000;
    return self->sum;
}

static void test_a_digest_that_blocks_is_reported(void **state)
{
    (void)state;
    static struct raft_server_error errors[RAFT_ERRORS_KEPT];
    uint64_t clock_ns = 1;
    struct probe_app *app = make_probe();
    struct raft_app_ops ops = probe_ops;
    struct raft_server_config config = make_config(app, make_gate());
    ops.digest = digest_slowly;
    app->base.ops = &ops;
    app->clock_ns = &clock_ns;
    config.patience.clock = (struct raft_server_clock){read_number, &clock_ns};
    struct raft_server *server = open_server(&config);
    pthread_t thread = start_loop(server);
    assert_int_equal(call(server, "x"), 1);
    assert_true(raft_server_errors(server, true, errors) >= 1);
    assert_string_equal(errors[0].text,
                        "app.digest blocked the event loop for 80 ms; the limit is 50 ms");
    end_loop(&server, thread);
}

struct journal {
    uint32_t events;
    uint32_t notices;
    char notice[RAFT_ERROR_TEXT];
};

static void note_line(void *context, enum raft_line_level level, raft_id node, const char *text)
{
    struct journal *journal = context;
    assert_int_equal(node, 1);
    assert_null(strstr(text, "n1: "));
    journal->events += level == RAFT_LINE_EVENT;
    if (level == RAFT_LINE_NOTICE) {
        journal->notices++;
        (void)snprintf(journal->notice, sizeof journal->notice, "%s", text);
    }
}

static void test_a_program_gets_the_lines_for_its_own_log(void **state)
{
    (void)state;
    struct journal journal = {.events = 0};
    uint64_t clock_ns = 1;
    struct probe_app *app = make_probe();
    struct raft_server_config config = make_config(app, make_gate());
    app->clock_ns = &clock_ns;
    app->slow_ms = 80;
    config.patience.clock = (struct raft_server_clock){read_number, &clock_ns};
    config.lines = (struct raft_server_lines){note_line, &journal};
    struct raft_server *server = open_server(&config);
    pthread_t thread = start_loop(server);
    assert_int_equal(call(server, "x"), 1);
    end_loop(&server, thread);
    assert_true(journal.events >= 2); /* at least: it starts, and leads */
    assert_true(journal.notices >= 1);
    assert_string_equal(journal.notice,
                        "app.apply blocked the event loop for 80 ms; the limit is 50 ms");
}

static void test_an_unfinished_recover_is_reported(void **state)
{
    (void)state;
    char mark[PATH_MAX];
    struct journal journal = {.events = 0};
    struct raft_server_config config = make_config(make_probe(), make_gate());
    config.lines = (struct raft_server_lines){note_line, &journal};
    (void)snprintf(mark, sizeof mark, "%s/log", directory);
    assert_int_equal(mkdir(mark, 0700), 0);
    (void)snprintf(mark, sizeof mark, "%s/log/data.mdb.part", directory);
    assert_int_equal(close(creat(mark, 0600)), 0);
    struct raft_server *server = open_server(&config);
    raft_server_free(&server);
    assert_int_equal(unlink(mark), 0);
    assert_non_null(strstr(journal.notice, "--recover has not finished"));
}

static void test_a_server_whose_start_failed_does_not_run(void **state)
{
    (void)state;
    struct gate_log *log = make_gate();
    struct raft_server_config config = make_config(make_probe(), log);
    struct raft_server_reply reply;
    const struct raft_server_wait wait = {.timeout_ms = UINT32_MAX};
    log->fails = RAFT_CORRUPT;
    log->fails_load = true;
    struct raft_server *server = open_server(&config);
    assert_int_equal(raft_server_start(server, message, sizeof message), RAFT_CORRUPT);
    assert_int_equal(raft_server_run(server), RAFT_SHM_EXIT_CORRUPT);
    assert_int_equal(raft_server_call(server, (struct raft_span){"x", 1}, &wait, &reply),
                     RAFT_CLOSED);
    assert_int_equal(raft_server_wait_leader(server, UINT32_MAX, nullptr, nullptr), RAFT_CLOSED);
    raft_server_quit(server);
    raft_server_free(&server);
}

static void write_to_nobody(void *context, struct raft_node *node)
{
    int pipes[2];
    (void)context;
    (void)node;
    assert_int_equal(pipe(pipes), 0);
    assert_int_equal(close(pipes[0]), 0);
    assert_int_equal(write(pipes[1], "x", 1), -1);
    assert_int_equal(errno, EPIPE);
    assert_int_equal(close(pipes[1]), 0);
}

/* A disconnected HTTP client causes the same error. */
static void test_a_broken_pipe_does_not_end_the_program(void **state)
{
    (void)state;
    struct raft_server_config config = make_config(make_probe(), make_gate());
    struct raft_server *server = open_server(&config);
    struct sigaction action;
    assert_int_equal(sigaction(SIGPIPE, nullptr, &action), 0);
    assert_true(action.sa_handler == SIG_DFL);
    pthread_t thread = start_loop(server);
    assert_int_equal(raft_server_post(server, write_to_nobody, nullptr), RAFT_OK);
    end_loop(&server, thread);
    assert_int_equal(sigaction(SIGPIPE, nullptr, &action), 0);
    assert_true(action.sa_handler == SIG_DFL);
}

static void *wait_in_vain(void *context)
{
    assert_int_equal(raft_server_wait_leader(context, UINT32_MAX, nullptr, nullptr), RAFT_CLOSED);
    raft_server_release(context);
    return nullptr;
}

/* Some threads wait when it begins, and others come later. */
static void test_freeing_a_server_waits_for_the_threads_that_use_it(void **state)
{
    enum { USERS = 8 };
    (void)state;
    const struct raft_server_place others[] = {{2, nullptr, endpoints[1]}}; /* no leader */
    struct raft_server_config config = make_config(make_probe(), make_gate());
    config.others = others;
    config.others_count = 1;
    struct raft_server *server = open_server(&config);
    pthread_t users[USERS];
    for (int i = 0; i < USERS; i++) {
        raft_server_acquire(server);
        assert_int_equal(pthread_create(&users[i], nullptr, wait_in_vain, server), 0);
    }
    raft_server_free(&server);
    for (int i = 0; i < USERS; i++) {
        assert_int_equal(pthread_join(users[i], nullptr), 0);
    }
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, make_directory, remove_directory)
    const struct CMUnitTest tests[] = {
        TEST(test_the_loop_does_not_wait_for_itself),
        TEST(test_monitors_can_be_added_and_removed_during_a_call),
        TEST(test_the_callback_is_optional),
        TEST(test_any_node_answers_a_query),
        TEST(test_a_digest_that_blocks_is_reported),
        TEST(test_a_program_gets_the_lines_for_its_own_log),
        TEST(test_an_unfinished_recover_is_reported),
        TEST(test_a_server_whose_start_failed_does_not_run),
        TEST(test_a_broken_pipe_does_not_end_the_program),
        TEST(test_freeing_a_server_waits_for_the_threads_that_use_it),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
