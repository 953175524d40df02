/* SPDX-License-Identifier: MIT
 *
 * The thread for the background work of a log.
 */
#include <pthread.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "log/worker.h"

static void note_thread(void *context)
{
    *(pthread_t *)context = pthread_self();
}

/* The system refuses a thread with such a stack. */
static void without_a_thread_the_caller_runs_the_task(void **state)
{
    struct raft_worker *worker = raft_worker_create();
    pthread_attr_t usual;
    pthread_attr_t huge;
    pthread_t thread = 0;
    (void)state;
    assert_int_equal(pthread_getattr_default_np(&usual), 0);
    assert_int_equal(pthread_attr_init(&huge), 0);
    assert_int_equal(pthread_attr_setstacksize(&huge, (size_t)1 << 60), 0);
    assert_int_equal(pthread_setattr_default_np(&huge), 0);
    raft_worker_run(worker, note_thread, &thread);
    assert_int_equal(pthread_setattr_default_np(&usual), 0);
    assert_true(pthread_equal(thread, pthread_self()));
    assert_true(raft_worker_is_idle(worker));

    raft_worker_run(worker, note_thread, &thread); /* It tries again. */
    raft_worker_wait(worker);
    assert_false(pthread_equal(thread, pthread_self()));

    thread = pthread_self();
    raft_worker_run(worker, note_thread, &thread);
    raft_worker_free(&worker); /* A task that has not begun still runs. */
    assert_false(pthread_equal(thread, pthread_self()));
    assert_int_equal(pthread_attr_destroy(&usual) | pthread_attr_destroy(&huge), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(without_a_thread_the_caller_runs_the_task)};
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
