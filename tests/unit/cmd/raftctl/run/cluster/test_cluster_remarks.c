/* SPDX-License-Identifier: MIT
 *
 * The warnings and hints with which commands for clusters respond to unusual input.
 */
#include "unit/cmd/raftctl/run/cluster/cluster_commands_fixture.h"

static void up_refuses_options_that_cannot_work(void **state)
{
    (void)state;
    is_stopped = true;
    expect(2, "up --force", "--force needs --fresh");
    expect(2, "up -- 4", "has 3 nodes, not 4 "); /* It is no program. */
    expect(1, "up --folder /none -- sh", "cannot use /none: No such file");
}

/* No supervisor starts here, but the files are made before that. */
static void up_warns_of_what_has_no_effect(void **state)
{
    (void)state;
    is_stopped = true;
    expect(1, "up --fresh --yes --timing 150-300/50 -- sh", "choose their own election timeouts");

    shell("echo 'nodes: 3' > raftctl.yaml && mkdir other && cp raftctl.yaml other");
    run(1, "up --fresh --yes");
    assert_int_equal(chdir("other"), 0);
    expect(1, "up", "/raftctl.yaml; for a separate cluster, set name: in raftctl.yaml");
}

static void accept_loss_names_a_learner_that_has_some_entries(void **state)
{
    (void)state;
    fixture_service(&fixture, 3, RAFT_SHM_PROCESS_DOWN, 0);
    assert_true(raft_config_set(&records[1].config, 4, RAFT_MEMBER_LEARNER));
    records[4].last = records[1].last + 1;
    ANSWERS("[{'last':5,'lost':20,'term':3}]");
    expect(5, "start n3 --accept-loss", "n4 may have some of these entries. To keep them, see");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        CASE(up_refuses_options_that_cannot_work),
        CASE(up_warns_of_what_has_no_effect),
        CASE(accept_loss_names_a_learner_that_has_some_entries),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
