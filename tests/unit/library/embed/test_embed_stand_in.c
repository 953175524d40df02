/* SPDX-License-Identifier: MIT
 *
 * Which threads write and run callbacks while the disk hangs, with and without any_thread.
 */
#include <stdatomic.h>
#include <sys/param.h>

#include "base/clock.h"
#include "server/internal.h"
#include "server/program.h"
#include "unit/library/embed/join_fixture.h"

enum trap { NO_WRITE, ANY_WRITE, OWN_WRITE /* one on the thread of raft_server_run() */ };

static thread_local bool is_owner;

static struct scene {
    struct raft_server *server;
    pthread_t owner;
    sem_t progress; /* a command or task is done, or a write has begun to hang */
    sem_t resume;   /* ends the hanging write */

    _Atomic enum trap trap; /* the next such write hangs */
    atomic_bool hangs;
    enum raft_error result; /* of the hanging write */
    atomic_uint writers;    /* threads within write_log() */
    atomic_uint writes;

    atomic_uint strangers; /* callbacks that have run on another thread than the owner */
    atomic_uint acknowledged;
    enum raft_error nested_call; /* the result of a blocking call in a callback */
} scene;

static void await(sem_t *semaphore)
{
    while (sem_wait(semaphore) != 0) {
        assert_int_equal(errno, EINTR);
    }
}

static enum raft_error write_log(struct raft_log *log, const struct raft_log_write *writes,
                                 uint32_t count)
{
    enum raft_error error = RAFT_OK;
    assert_int_equal(scene.writers++, 0);
    scene.writes++;

    bool is_trapped = scene.trap == ANY_WRITE || (scene.trap == OWN_WRITE && is_owner);
    if (is_trapped && writes[0].count > 0) {
        scene.trap = NO_WRITE;
        scene.hangs = true;
        assert_int_equal(sem_post(&scene.progress), 0);
        await(&scene.resume);
        error = scene.result;
    }

    if (error == RAFT_OK) {
        error = write_gate(log, writes, count);
    }
    scene.writers--;
    return error;
}

static void note_thread(void)
{
    if (!is_owner) {
        scene.strangers++;
    }
}

static size_t apply_here(struct raft_app *app, raft_index index, struct raft_span command,
                         void *result)
{
    note_thread();
    return apply_probe(app, index, command, result);
}

static void note_reply(void *context, const struct raft_server_reply *reply)
{
    (void)context;
    note_thread();
    if (reply->status == RAFT_REPLY_OK) {
        scene.acknowledged++;
    }
    assert_int_equal(sem_post(&scene.progress), 0);
}

static void *run_owner(void *server)
{
    is_owner = true;
    return run_loop(server);
}

static void start(bool any_thread)
{
    static struct raft_log_ops log_ops;
    static struct raft_app_ops app_ops;
    log_ops = gate_ops;
    log_ops.write = write_log;
    app_ops = probe_ops;
    app_ops.apply = apply_here;

    struct raft_server_config config = make_config(make_probe(), make_gate());
    config.log->ops = &log_ops;
    config.app->ops = &app_ops;
    if (any_thread) {
        config.any_thread = true;
    }

    memset(&scene, 0, sizeof scene);
    assert_int_equal(sem_init(&scene.progress, 0, 0) | sem_init(&scene.resume, 0, 0), 0);
    scene.server = open_server(&config);
    assert_int_equal(raft_server_start(scene.server, message, sizeof message), RAFT_OK);
    assert_int_equal(pthread_create(&scene.owner, nullptr, run_owner, scene.server), 0);
    assert_int_equal(call(scene.server, ""), 0);
}

static void submit_one(void)
{
    const struct raft_span command = {"x", 1};
    assert_int_equal(raft_server_submit(scene.server, command, note_reply, nullptr), RAFT_OK);
}

/* Submits commands until the write of one hangs. */
static void hang(enum trap trap)
{
    scene.trap = trap;
    for (int tries = 0; !scene.hangs; tries++) {
        assert_true(tries < 100000);
        submit_one();
        await(&scene.progress);
    }
}

static void resume(enum raft_error result)
{
    scene.result = result;
    scene.hangs = false;
    assert_int_equal(sem_post(&scene.resume), 0);
}

static void call_from_task(void *context, struct raft_node *node)
{
    const struct raft_server_wait wait = {.timeout_ms = 1};
    struct raft_server_reply reply;
    (void)context, (void)node;

    note_thread();
    scene.nested_call = raft_server_call(scene.server, (struct raft_span){"", 0}, &wait, &reply);
    assert_int_equal(sem_post(&scene.progress), 0);
}

static void stop_from_task(void *context, struct raft_node *node)
{
    (void)context, (void)node;
    raft_server_stop(scene.server, RAFT_SHM_EXIT_STOP);
    assert_int_equal(sem_post(&scene.progress), 0);
}

static void run_task(raft_server_task task)
{
    assert_int_equal(raft_server_post(scene.server, task, nullptr), RAFT_OK);
    await(&scene.progress);
}

/* Leaves a second command queued behind a hanging write. Neither may be acknowledged. */
static void queue_behind_hanging_write(enum trap trap)
{
    hang(trap);
    unsigned before = scene.acknowledged;
    submit_one();
    run_task(call_from_task);
    run_task(call_from_task);
    assert_int_equal(scene.acknowledged, before);
}

static void finish_both_commands(enum raft_error result)
{
    unsigned expected = scene.acknowledged + 2;
    resume(result);
    await(&scene.progress);
    await(&scene.progress);
    assert_int_equal(scene.acknowledged, expected);
}

static void by_default_callbacks_stay_on_one_thread_while_the_disk_hangs(void **state)
{
    (void)state;
    start(false);
    for (int i = 0; i < 50; i++) {
        queue_behind_hanging_write(ANY_WRITE);
        finish_both_commands(RAFT_OK);
    }

    assert_int_equal(scene.strangers, 0);
    end_loop(&scene.server, scene.owner);
}

static void a_stand_in_runs_the_loop_during_each_hanging_write(void **state)
{
    (void)state;
    start(true);
    for (int i = 0; i < 50; i++) {
        scene.strangers = 0;
        queue_behind_hanging_write(OWN_WRITE);
        assert_true(scene.strangers >= 2);
        assert_int_equal(scene.nested_call, RAFT_INVALID);
        finish_both_commands(RAFT_OK);
    }

    assert_int_equal(call(scene.server, ""), scene.acknowledged);
    end_loop(&scene.server, scene.owner);
}

static void a_write_that_finds_the_disk_full_is_repeated_in_order(void **state)
{
    (void)state;
    start(true);
    queue_behind_hanging_write(OWN_WRITE);
    finish_both_commands(RAFT_FULL);

    assert_int_equal(call(scene.server, ""), scene.acknowledged);
    end_loop(&scene.server, scene.owner);
}

static void nothing_is_written_or_acknowledged_after_a_failed_write(void **state)
{
    (void)state;
    start(true);
    queue_behind_hanging_write(OWN_WRITE);
    unsigned writes = scene.writes;
    unsigned acknowledged = scene.acknowledged;

    resume(RAFT_IO);
    assert_int_equal(join_loop(scene.owner), raft_server_exit_code(RAFT_IO));
    raft_server_free(&scene.server);
    assert_int_equal(scene.writes, writes);
    assert_int_equal(scene.acknowledged, acknowledged);
}

static void a_stand_in_can_stop_the_server(void **state)
{
    (void)state;
    start(true);
    queue_behind_hanging_write(OWN_WRITE);
    run_task(stop_from_task);

    resume(RAFT_OK);
    assert_int_equal(join_loop(scene.owner), RAFT_SHM_EXIT_STOP);
    raft_server_free(&scene.server);
}

static void commands_apply_once_across_forced_takeovers(void **state)
{
    enum { COMMANDS = 2000, WINDOW = 3 };
    (void)state;
    assert_int_equal(setenv("RAFTCTL_FORCE_TAKEOVERS", "1", 1), 0);
    start(true);

    for (int i = 0; i < COMMANDS + WINDOW; i++) {
        if (i >= WINDOW) {
            await(&scene.progress);
        }
        if (i < COMMANDS) {
            submit_one();
        }
    }

    assert_int_equal(scene.acknowledged, COMMANDS);
    assert_int_equal(call(scene.server, ""), COMMANDS);
    end_loop(&scene.server, scene.owner);
    assert_int_equal(unsetenv("RAFTCTL_FORCE_TAKEOVERS"), 0);
}

enum { CHAIN_COMMANDS = 20, CHAIN_COMMAND_MS = 20 };

static struct {
    uint32_t replies;
    uint32_t unwatched;     /* replies since a turn has run to its end */
    uint32_t unwatched_max; /* of these */
} chain;

static void watch_chain(void *context, const struct raft_node *node,
                        const struct raft_shm_node *record)
{
    (void)context, (void)node, (void)record;
    chain.unwatched = 0;
}

/* Submits the next command within the turn, which then has a write to keep. */
static void continue_chain(void *context, const struct raft_server_reply *reply)
{
    (void)reply;
    chain.unwatched++;
    chain.unwatched_max = MAX(chain.unwatched_max, chain.unwatched);
    if (++chain.replies == CHAIN_COMMANDS) {
        assert_int_equal(sem_post(&scene.progress), 0);
        return;
    }

    for (uint64_t end_ms = raft_clock_ms() + CHAIN_COMMAND_MS; raft_clock_ms() < end_ms;) {
    }
    const struct raft_span command = {"x", 1};
    assert_int_equal(raft_server_submit(scene.server, command, continue_chain, context), RAFT_OK);
}

static void begin_chain(void *context, struct raft_node *node)
{
    (void)node;
    raft_server_watch_turns(scene.server, watch_chain, nullptr);
    continue_chain(context, nullptr);
}

static void a_node_that_keeps_every_write_still_publishes_its_state(void **state)
{
    (void)state;
    start(true);
    run_task(begin_chain);
    end_loop(&scene.server, scene.owner);
    assert_in_range(chain.unwatched_max, 1, 3);
}

static void raftctl_open_starts_a_stand_in_only_with_any_thread(void **state)
{
    (void)state;
    struct raftctl_node *node = open_node(1);
    assert_null(node->server->writes.stand_in);
    struct raftctl_config config = node->config;
    raftctl_close(node);

    char path[128];
    char member[64];
    (void)snprintf(path, sizeof path, "%s/n1", directory);
    (void)snprintf(member, sizeof member, "1=%s", endpoints[0]);
    config.directory = path;
    config.members = member;
    config.any_thread = 1;

    node = raftctl_open(&config, message, sizeof message);
    assert_non_null(node);
    assert_non_null(node->server->writes.stand_in);
    assert_int_equal(ask(node), 0);
    raftctl_close(node);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, make_directory, remove_directory)
    const struct CMUnitTest tests[] = {
        TEST(by_default_callbacks_stay_on_one_thread_while_the_disk_hangs),
        TEST(a_stand_in_runs_the_loop_during_each_hanging_write),
        TEST(a_write_that_finds_the_disk_full_is_repeated_in_order),
        TEST(nothing_is_written_or_acknowledged_after_a_failed_write),
        TEST(a_stand_in_can_stop_the_server),
        TEST(a_node_that_keeps_every_write_still_publishes_its_state),
        TEST(commands_apply_once_across_forced_takeovers),
        cmocka_unit_test_setup_teardown(raftctl_open_starts_a_stand_in_only_with_any_thread,
                                        make_directory, remove_nodes),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
