/* SPDX-License-Identifier: MIT
 *
 * The complete table of states and events of a node's process.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/process.h"
#include "supervisor/children.h"
#include "supervisor/service.h"

#define X(name, text) text,
static const char *const event_names[] = {RAFT_SERVICE_EVENTS(X)};
static const char *const action_names[] = {RAFT_SERVICE_ACTIONS(X)};
#undef X

/* state, event -> next state, action; a pair that is not here is illegal. */
static const char golden[] = "down ask_start -> starting spawn\n"
                             "down ask_stop -> down -\n"
                             "down ask_kill -> down -\n"
                             "down crashed -> backoff arm\n"
                             "starting ask_start -> starting -\n"
                             "starting ask_stop -> stopping terminate\n"
                             "starting ask_kill -> starting kill\n"
                             "starting spawn_failed -> down note_exit\n"
                             "starting ready -> up note\n"
                             "starting overdue -> starting kill\n"
                             "starting paused -> starting -\n"
                             "starting exited -> down note_exit\n"
                             "up ask_start -> up -\n"
                             "up ask_stop -> stopping terminate\n"
                             "up ask_kill -> up kill\n"
                             "up paused -> paused note\n"
                             "up exited -> down note_exit\n"
                             "paused ask_start -> paused -\n"
                             "paused ask_stop -> stopping terminate\n"
                             "paused ask_kill -> paused kill\n"
                             "paused resumed -> up note\n"
                             "paused exited -> down note_exit\n"
                             "stopping ask_stop -> stopping -\n"
                             "stopping ask_kill -> stopping kill\n"
                             "stopping overdue -> stopping kill\n"
                             "stopping paused -> stopping -\n"
                             "stopping exited -> down note_exit\n"
                             "backoff ask_start -> starting spawn\n"
                             "backoff ask_stop -> down note\n"
                             "backoff ask_kill -> down note\n"
                             "backoff backoff_over -> starting spawn\n";

static void the_table_has_exactly_these_cells(void **state)
{
    (void)state;
    char text[8192] = "";
    size_t used = 0;
    for (uint32_t from = 0; from < RAFT_SERVICE_STATES; from++) {
        for (uint32_t on = 0; on < RAFT_SERVICE_EVENT_COUNT; on++) {
            struct raft_service_edge edge =
                raft_service_edge((enum raft_shm_process)from, (enum raft_service_event)on);
            if (edge.legal) {
                used +=
                    (size_t)snprintf(text + used, sizeof text - used, "%s %s -> %s %s\n",
                                     raft_shm_process_name(from), event_names[on],
                                     raft_shm_process_name(edge.next), action_names[edge.action]);
            }
        }
    }
    assert_string_equal(text, golden);
}

/* Only these states have a process. */
static void only_a_state_with_a_process_can_see_an_exit(void **state)
{
    (void)state;
    for (uint32_t from = 0; from < RAFT_SERVICE_STATES; from++) {
        bool has_process = from == RAFT_SHM_PROCESS_STARTING || from == RAFT_SHM_PROCESS_UP ||
                           from == RAFT_SHM_PROCESS_PAUSED || from == RAFT_SHM_PROCESS_STOPPING;
        struct raft_service_edge edge =
            raft_service_edge((enum raft_shm_process)from, RAFT_SERVICE_EXITED);
        assert_int_equal(edge.legal, has_process);
        assert_true(!edge.legal || edge.next == RAFT_SHM_PROCESS_DOWN);
    }
}

/* Every state but that of a free slot accepts start and stop. */
static void all_states_accept_stop_and_all_but_stopping_accept_start(void **state)
{
    (void)state;
    for (uint32_t from = RAFT_SHM_PROCESS_DOWN; from < RAFT_SERVICE_STATES; from++) {
        assert_true(raft_service_edge((enum raft_shm_process)from, RAFT_SERVICE_ASK_STOP).legal);
        assert_true(raft_service_edge((enum raft_shm_process)from, RAFT_SERVICE_ASK_KILL).legal);
        assert_int_equal(
            raft_service_edge((enum raft_shm_process)from, RAFT_SERVICE_ASK_START).legal,
            from != RAFT_SHM_PROCESS_STOPPING);
    }
}

/* A large state takes long to load. Only a node that does nothing is killed. */
static void a_node_that_works_may_start_for_long(void **state)
{
    enum { OVERDUE_MS = 1000 };
    static struct raft_supervisor supervisor;
    struct raft_child child = {.state = RAFT_SHM_PROCESS_STARTING,
                               .process = {.pid = getpid(), .pidfd = 0, .ready = -1}};
    uint64_t used_ms = 0;
    (void)state;
    while (!raft_process_works(getpid(), &used_ms)) {
        used_ms = 0;
    }
    assert_false(raft_process_works(0, &used_ms));
    child.deadline = OVERDUE_MS;
    raft_child_deadline(&supervisor, &child, OVERDUE_MS);
    assert_true(child.deadline > OVERDUE_MS);
    assert_int_equal(child.state, RAFT_SHM_PROCESS_STARTING);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_table_has_exactly_these_cells),
        cmocka_unit_test(only_a_state_with_a_process_can_see_an_exit),
        cmocka_unit_test(all_states_accept_stop_and_all_but_stopping_accept_start),
        cmocka_unit_test(a_node_that_works_may_start_for_long),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
