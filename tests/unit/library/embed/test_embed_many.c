/* SPDX-License-Identifier: MIT
 *
 * More tasks at once than the loop handles in one turn: it must wake up again for the rest.
 */
#include <semaphore.h>

#include "unit/library/embed/embed_fixture.h"

enum { TASKS = 1000 };

struct work {
    struct raft_server *server;
    sem_t done;
};

static void end_task(void *context, struct raft_node *node)
{
    struct work *work = context;
    (void)node;
    assert_int_equal(sem_post(&work->done), 0);
}

/* This runs on the loop's thread, so all tasks are pending when the next turn begins. */
static void post_tasks(void *context, struct raft_node *node)
{
    struct work *work = context;
    (void)node;
    for (int i = 0; i < TASKS; i++) {
        assert_int_equal(raft_server_post(work->server, end_task, work), RAFT_OK);
    }
}

static void all_pending_tasks_run(void **state)
{
    struct raft_server_config config = make_config(make_probe(), make_gate());
    struct work work = {.server = open_server(&config)};
    (void)state;
    assert_int_equal(sem_init(&work.done, 0, 0), 0);
    pthread_t loop = start_loop(work.server);
    assert_int_equal(raft_server_post(work.server, post_tasks, &work), RAFT_OK);
    for (int i = 0; i < TASKS; i++) {
        while (sem_wait(&work.done) != 0) {
            assert_int_equal(errno, EINTR);
        }
    }
    end_loop(&work.server, loop);
    assert_int_equal(sem_destroy(&work.done), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(all_pending_tasks_run, make_directory, remove_directory),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
