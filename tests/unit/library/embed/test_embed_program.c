/* SPDX-License-Identifier: MIT
 *
 * A node in a program that forks, or whose callbacks are slow.
 */
#include <semaphore.h>
#include <sys/socket.h>
#include <sys/wait.h>

#include "unit/library/embed/join_fixture.h"

static void a_forked_child_keeps_neither_the_folder_nor_the_port(void **state)
{
    int ends[2];
    char byte = 'x';
    (void)state;
    struct raftctl_node *node = open_node(1);
    assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM, 0, ends), 0);
    pid_t child = fork();
    if (child == 0) { /* It lives until the parent closes its end. */
        (void)close(ends[0]);
        (void)!write(ends[1], &byte, 1);
        _exit((int)read(ends[1], &byte, 1));
    }
    assert_int_equal(read(ends[0], &byte, 1), 1);
    assert_null(try_node(1));
    raftctl_close(node);
    raftctl_close(open_node(1));
    assert_int_equal(close(ends[0]) | close(ends[1]), 0);
    assert_int_equal(waitpid(child, nullptr, 0), child);
}

enum { BURST = 30, WORK_NS = 2000000 };

struct burst {
    struct raft_server *server;
    uint32_t answers;
    uint32_t answers_before_task;
    sem_t ended;
};

static void note_task(void *context, struct raft_node *node)
{
    struct burst *burst = context;
    (void)node;
    burst->answers_before_task = burst->answers;
    assert_int_equal(sem_post(&burst->ended), 0);
}

/* It runs while its entry is applied, so it has the effect of a slow apply(). */
static void work_slowly(void *context, enum raft_reply_status status, raft_index index,
                        struct raft_span result)
{
    struct burst *burst = context;
    (void)status, (void)index, (void)result;
    uint64_t end = raft_clock_read(CLOCK_MONOTONIC_COARSE) + WORK_NS;
    while (burst->answers_before_task == 0 && raft_clock_read(CLOCK_MONOTONIC_COARSE) < end) {
    }
    if (++burst->answers == 1) {
        assert_int_equal(raft_server_post(burst->server, note_task, burst), RAFT_OK);
    }
}

static void submit_burst(void *context, struct raft_node *node)
{
    for (int i = 0; i < BURST; i++) {
        raft_node_submit(node, (struct raft_span){"x", 1}, work_slowly, context);
    }
}

static void the_loop_does_other_work_during_a_slow_burst(void **state)
{
    struct raftctl_node *node = open_node(1);
    struct burst burst = {.server = node->server};
    (void)state;
    assert_int_equal(sem_init(&burst.ended, 0, 0), 0);
    uint32_t before = ask(node);
    assert_int_equal(raft_server_post(node->server, submit_burst, &burst), RAFT_OK);
    assert_int_equal(sem_wait(&burst.ended), 0);
    assert_int_equal(ask(node), before + BURST);
    raftctl_close(node);
    assert_in_range(burst.answers_before_task, 1, BURST / 2);
    assert_int_equal(sem_destroy(&burst.ended), 0);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, make_directory, remove_nodes)
    const struct CMUnitTest tests[] = {
        TEST(a_forked_child_keeps_neither_the_folder_nor_the_port),
        TEST(the_loop_does_other_work_during_a_slow_burst),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
