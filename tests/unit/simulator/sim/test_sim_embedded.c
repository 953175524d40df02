/* SPDX-License-Identifier: MIT
 *
 * The functions of a raftctl_node.h program as the app of a simulated cluster.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "embed/internal.h"
#include "sim/pause.h"

static uint8_t counts[4]; /* by id */

static void query(void *context, const void *question, size_t bytes, struct raftctl_output *answer)
{
    (void)question, (void)bytes;
    assert_int_equal(raftctl_write(answer, context, 1), RAFTCTL_OK);
}

static void apply(void *context, uint64_t index, const void *command, size_t bytes,
                  struct raftctl_output *result)
{
    (void)index;
    ++*(uint8_t *)context;
    query(context, command, bytes, result);
}

static void snapshot(void *context, struct raftctl_output *image)
{
    query(context, nullptr, 0, image);
}

static int restore(void *context, const void *image, size_t bytes)
{
    memcpy(context, image, bytes);
    return 0;
}

static struct raft_app *make_app(void *context, raft_id id)
{
    (void)context;
    counts[id] = 0;
    return raft_embed_app(&(struct raftctl_config){.size = sizeof(struct raftctl_config),
                                                   .context = &counts[id],
                                                   .apply = apply,
                                                   .query = query,
                                                   .snapshot = snapshot,
                                                   .restore = restore});
}

static void a_programs_app_keeps_its_state_through_a_crash(void **state)
{
    struct raft_sim_options options;
    (void)state;
    raft_sim_options_init(&options, 3, 1);
    options.app = make_app;
    struct raft_sim *sim = raft_sim_create(&options);
    for (raft_id id = 1; id <= 3; id++) {
        raft_sim_start(sim, id);
    }

    for (uint8_t expected = 1; expected <= 3; expected++) {
        raft_id leader = raft_sim_elect(sim);
        struct raft_sim_answer answer = raft_sim_call(sim, leader, (struct raft_span){"+", 1});
        assert_int_equal(answer.status, RAFT_REPLY_OK);
        assert_memory_equal(answer.result.data, &expected, 1);

        raft_sim_crash(sim, leader, 0);
        raft_sim_start(sim, leader);
    }

    assert_null(raft_sim_failure(sim));
    raft_sim_destroy(&sim);
}

static void an_incomplete_configuration_makes_no_app(void **state)
{
    (void)state;
    assert_null(raft_embed_app(&(struct raftctl_config){.size = sizeof(struct raftctl_config)}));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_programs_app_keeps_its_state_through_a_crash),
        cmocka_unit_test(an_incomplete_configuration_makes_no_app),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
