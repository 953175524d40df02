/* SPDX-License-Identifier: MIT
 *
 * Entries of up to 1 MiB that a node no longer has in memory: it reads them from the log, for a
 * follower that was away and for its own app after a restart.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "app/kv.h"
#include "sim/pause.h"

enum { SECOND = 1000 * 1000, NODES = 3, LARGEST = RAFT_KV_VALUE_BYTES_MAX };

static void put(struct raft_sim *sim, raft_id leader, char key, size_t bytes)
{
    static uint8_t value[LARGEST];
    static uint8_t command[RAFT_KV_COMMAND_BYTES_MAX];
    memset(value, key, bytes);
    const struct raft_kv_command kv = {
        .op = RAFT_KV_PUT, .key = {&key, 1}, .value = {value, bytes}};
    size_t size = raft_kv_encode(&kv, command, sizeof command);
    struct raft_sim_answer answer = raft_sim_call(sim, leader, (struct raft_span){command, size});
    assert_int_equal(answer.status, RAFT_REPLY_OK);
}

static void check_value(struct raft_sim *sim, raft_id id, char key, size_t bytes)
{
    static uint8_t result[RAFT_APP_RESULT_BYTES_MAX];
    uint8_t command[64];
    const struct raft_kv_command kv = {.op = RAFT_KV_GET, .key = {&key, 1}};
    struct raft_span encoded = {command, raft_kv_encode(&kv, command, sizeof command)};
    const struct raft_app *app = raft_sim_app(sim, id);
    assert_int_equal(app->ops->query(app, encoded, result), 1 + bytes);
    assert_int_equal(result[1], key);
    assert_int_equal(result[bytes], key);
}

static void run_until_converged(struct raft_sim *sim)
{
    for (int i = 0; i < 60 && !raft_sim_is_converged(sim); i++) {
        raft_sim_run(sim, raft_sim_now(sim) + SECOND);
    }
    assert_null(raft_sim_failure(sim));
    assert_true(raft_sim_is_converged(sim));
}

static void large_entries_are_read_from_the_log(void **state)
{
    static const size_t sizes[] = {LARGEST, 10, 300000, LARGEST, LARGEST - 1, 70000, 1};
    struct raft_sim_options options;
    (void)state;
    raft_sim_options_init(&options, NODES, 3);
    options.tail_bytes_max = 1000;
    struct raft_sim *sim = raft_sim_create(&options);
    for (raft_id id = 1; id <= NODES; id++) {
        raft_sim_start(sim, id);
    }
    raft_id leader = raft_sim_elect(sim);
    raft_id away = leader % NODES + 1;
    raft_sim_crash(sim, away, 0);
    for (size_t i = 0; i < sizeof sizes / sizeof sizes[0]; i++) {
        put(sim, leader, (char)('a' + i), sizes[i]);
    }
    raft_sim_start(sim, away);
    run_until_converged(sim);
    raft_sim_crash(sim, leader, 0);
    raft_sim_start(sim, leader);
    run_until_converged(sim);
    for (raft_id id = 1; id <= NODES; id++) {
        for (size_t i = 0; i < sizeof sizes / sizeof sizes[0]; i++) {
            check_value(sim, id, (char)('a' + i), sizes[i]);
        }
    }
    raft_sim_destroy(&sim);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(large_entries_are_read_from_the_log)};
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
