/* SPDX-License-Identifier: MIT
 *
 * Configurations in the log of a follower. They take effect when they are appended and are removed
 * by a truncation.
 */
#include "unit/library/raft/members_fixture.h"

/* A configuration takes effect at its own index, not at the first index of the batch, and as soon
 * as it is appended. */
static void test_a_configuration_takes_effect_at_its_index(void **state)
{
    struct fx fx;
    const struct raft_effect *effect;
    (void)state;

    start_of(&fx, 3);
    append(&fx, 2, 1, behind(0, 0, 0),
           (struct item[]){{1, nullptr}, {1, nullptr}, {1, &four}, {0, nullptr}});
    assert_int_equal(fx.status.config_index, 3);
    assert_int_equal(fx.status.config.count, 4);
    assert_false(fx.status.config_committed);
    effect = fx_find(&fx, RAFT_EFFECT_CONFIG, 0);
    assert_int_equal(effect->config.index, 3);
    /* A truncation after its entry keeps it; a truncation at its entry removes it. */
    append(&fx, 3, 2, behind(3, 1, 0), (struct item[]){{2, nullptr}, {0, nullptr}});
    append(&fx, 2, 3, behind(3, 1, 0), (struct item[]){{3, nullptr}, {0, nullptr}});
    assert_int_equal(fx.status.config_index, 3);
    append(&fx, 3, 4, behind(2, 1, 0), (struct item[]){{4, nullptr}, {0, nullptr}});
    assert_int_equal(fx.status.config_index, 0);
    assert_int_equal(fx.status.config.count, 3);
    assert_true(fx.status.config_committed);
    assert_true(fx_traced(&fx, RAFT_TRACE_CONFIG_DROPPED));
    effect = fx_find(&fx, RAFT_EFFECT_CONFIG, 0);
    assert_int_equal(effect->config.index, 0);
    fx_finish(&fx);
}

/* A truncation restores any earlier configuration, also one from before a restart. */
static void test_a_truncation_removes_configurations(void **state)
{
    struct fx fx;
    (void)state;

    for (int restarted = 0; restarted < 2; restarted++) {
        start_of(&fx, 3);
        append(&fx, 2, 1, behind(0, 0, 0),
               (struct item[]){{1, nullptr}, {1, &four}, {1, &five}, {1, nullptr}, {0, nullptr}});
        assert_int_equal(fx.status.config_index, 3);
        fx_persist_all(&fx);
        if (restarted == 1) {
            fx_boot(&fx, false, FX_NONCE);
        }
        assert_int_equal(fx.status.config_index, 3);
        assert_int_equal(fx.status.config.count, 5);
        append(&fx, 3, 2, behind(1, 1, 0), (struct item[]){{2, nullptr}, {0, nullptr}});
        assert_int_equal(fx.status.config_index, 0);
        assert_int_equal(fx.status.config.count, 3);
        fx_finish(&fx);
    }
}

/* The newest committed configuration counts, not the first one of the cluster. */
static void a_restart_finds_the_committed_configuration(void **state)
{
    struct fx fx;
    (void)state;

    start_of(&fx, 3);
    append(&fx, 2, 1, behind(0, 0, 3),
           (struct item[]){{1, nullptr}, {1, &four}, {1, &five}, {1, &others}, {0, nullptr}});
    assert_int_equal(fx.status.commit, 3);
    fx_persist_all(&fx);
    fx.options.pre_vote = true;
    fx_boot(&fx, false, FX_NONCE);
    assert_int_equal(fx.status.commit, 3);
    assert_int_equal(fx.status.config_index, 4);
    assert_false(fx.status.config_committed);
    append(&fx, 3, 2, behind(3, 1, 3), (struct item[]){{2, nullptr}, {0, nullptr}});
    assert_int_equal(fx.status.config_index, 3);
    assert_int_equal(fx.status.config.count, 5);
    assert_true(fx.status.config_committed);
    fx_finish(&fx);
}

/* The memory for configurations is bounded: entries wait until some are committed. */
static void entries_wait_for_room_for_configurations(void **state)
{
    struct fx fx;
    const struct item items[] = {{1, &four}, {1, &five}, {1, &four}, {1, nullptr}, {0, nullptr}};
    (void)state;

    fx_init(&fx, 1, 3);
    fx.limits.configs_max = 3;
    fx_start(&fx, 1, nullptr);
    append(&fx, 2, 1, behind(0, 0, 0), items);
    assert_int_equal(fx.status.last, 2);
    append(&fx, 2, 1, behind(2, 1, 0), items + 2);
    assert_int_equal(fx.status.last, 2);
    append(&fx, 2, 1, behind(2, 1, 1), items + 2);
    assert_int_equal(fx.status.commit, 1);
    assert_int_equal(fx.status.config_index, 2);
    append(&fx, 2, 1, behind(2, 1, 1), items + 2);
    assert_int_equal(fx.status.last, 4);
    assert_int_equal(fx.status.config_index, 3);
    fx_persist_all(&fx); /* Uncommitted configurations survive a restart. */
    fx_boot(&fx, false, FX_NONCE);
    assert_int_equal(fx.status.commit, 1);
    assert_int_equal(fx.status.config_index, 3);
    append(&fx, 2, 1, behind(4, 1, 4), (struct item[]){{1, &others}, {1, &four}, {0, nullptr}});
    /* Entries that now have room arrive with the next append. */
    assert_int_equal(fx.status.commit, 4);
    append(&fx, 2, 1, behind(4, 1, 4), (struct item[]){{1, &others}, {1, &four}, {0, nullptr}});
    assert_int_equal(fx.status.config_index, 6);
    append(&fx, 2, 1, behind(6, 1, 6), (struct item[]){{0, nullptr}});
    assert_true(fx.status.config_committed);
    /* This node did not count copies. */
    assert_int_equal(fx_trace(&fx, RAFT_TRACE_COMMITTED)->trace.b, 0);
    assert_int_equal(fx_trace(&fx, RAFT_TRACE_CONFIG_COMMITTED)->trace.a, 6);
    fx_finish(&fx);
}

/* A set of nodes has room for the maximum number of nodes, each once. */
static void a_set_of_nodes_is_bounded(void **state)
{
    struct raft_ids set = {0};
    (void)state;

    for (raft_id id = 1; id <= RAFT_NODES_MAX + 1; id++) {
        raft_ids_add(&set, id);
        raft_ids_add(&set, id);
        assert_int_equal(set.count, id < RAFT_NODES_MAX ? id : RAFT_NODES_MAX);
    }
    assert_true(raft_ids_has(&set, RAFT_NODES_MAX));
    assert_false(raft_ids_has(&set, RAFT_NODES_MAX + 1));
}

static void malformed_configurations_are_dropped(void **state)
{
    struct fx fx;
    struct raft_entry entry = {.index = 1, .term = 1, .type = RAFT_ENTRY_CONFIG};
    struct raft_message message = {.type = RAFT_MESSAGE_APPEND, .from = 2, .term = 1, .id = 1};
    const struct raft_config nobody = {1, {{2, LEARNER}}};
    uint8_t bytes[RAFT_CONFIG_BYTES_MAX];
    (void)state;

    start_of(&fx, 3);
    message.append.count = 1;
    message.append.entries = &entry;
    fx_receive(&fx, message);
    assert_true(fx_traced(&fx, RAFT_TRACE_MALFORMED_DROPPED));
    entry.data = bytes;
    entry.bytes = (uint32_t)raft_config_encode(&nobody, bytes);
    fx_receive(&fx, message);
    assert_true(fx_traced(&fx, RAFT_TRACE_MALFORMED_DROPPED));
    assert_int_equal(fx.status.last, 0);
    fx_finish(&fx);
}

/* A joining node stays when it reads old configurations that do not contain it. */
static void test_a_joining_node_accepts_old_configurations(void **state)
{
    struct fx fx;
    const struct raft_config joining = {3, {{1, LEARNER | JOINING}, {2, VOTER}, {3, VOTER}}};
    (void)state;

    start_of(&fx, 0);
    fx_plain(&fx, RAFT_EVENT_CAMPAIGN);
    assert_int_equal(fx.status.role, RAFT_ROLE_FOLLOWER);
    append(&fx, 2, 1, behind(0, 0, 2),
           (struct item[]){{1, &four}, {1, &others}, {1, nullptr}, {0, nullptr}});
    assert_int_equal(fx.status.last, 3);
    assert_int_equal(fx.status.election_deadline, UINT64_MAX);
    append(&fx, 2, 1, behind(3, 1, 3), (struct item[]){{1, &joining}, {0, nullptr}});
    assert_int_equal(fx.status.last, 4);
    assert_int_equal(raft_config_flags(&fx.status.config, 1), LEARNER | JOINING);
    append(&fx, 2, 1, behind(4, 1, 4), (struct item[]){{1, &four}, {0, nullptr}});
    assert_true(fx.status.election_deadline != UINT64_MAX);
    fx_finish(&fx);
}

/* A snapshot of entries that the log has keeps later configurations. */
static void a_snapshot_keeps_later_configurations(void **state)
{
    struct fx fx;
    struct raft_event event = {.type = RAFT_EVENT_SNAPSHOT_RECEIVED};
    (void)state;

    fx_init(&fx, 1, 3);
    fx.limits.configs_max = 5;
    fx_start(&fx, 1, nullptr);
    append(&fx, 2, 1, behind(0, 0, 0),
           (struct item[]){
               {1, nullptr}, {1, &four}, {1, nullptr}, {1, &five}, {1, nullptr}, {0, nullptr}});
    event.received.snapshot = fx_snapshot(3, 1);
    event.received.config_index = 2;
    event.received.config = &four;
    fx_step(&fx, &event);
    assert_int_equal(fx.status.commit, 3);
    assert_int_equal(fx.status.config_index, 4);
    assert_int_equal(fx.status.config.count, 5);
    assert_false(fx.status.config_committed);
    append(&fx, 3, 2, behind(3, 1, 3), (struct item[]){{2, nullptr}, {0, nullptr}});
    assert_int_equal(fx.status.config_index, 2);
    assert_int_equal(fx.status.config.count, 4);
    assert_true(fx.status.config_committed);
    fx_finish(&fx);
}

/* The last entry of a snapshot may be a configuration. */
static void a_snapshot_may_end_with_a_configuration(void **state)
{
    struct fx fx;
    struct raft_event event = {.type = RAFT_EVENT_SNAPSHOT_RECEIVED};
    (void)state;

    start_of(&fx, 3);
    append(&fx, 2, 1, behind(0, 0, 0),
           (struct item[]){{1, nullptr}, {1, &four}, {1, nullptr}, {0, nullptr}});
    event.received.snapshot = fx_snapshot(2, 1);
    event.received.config_index = 2;
    event.received.config = &four;
    fx_step(&fx, &event);
    assert_int_equal(fx.status.commit, 2);
    assert_int_equal(fx.status.last, 3);
    assert_int_equal(fx.status.config_index, 2);
    assert_true(fx.status.config_committed);
    assert_int_equal(fx.raft->configs.count, 1);
    fx_finish(&fx);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_configuration_takes_effect_at_its_index),
        cmocka_unit_test(test_a_truncation_removes_configurations),
        cmocka_unit_test(a_restart_finds_the_committed_configuration),
        cmocka_unit_test(entries_wait_for_room_for_configurations),
        cmocka_unit_test(a_set_of_nodes_is_bounded),
        cmocka_unit_test(malformed_configurations_are_dropped),
        cmocka_unit_test(test_a_joining_node_accepts_old_configurations),
        cmocka_unit_test(a_snapshot_keeps_later_configurations),
        cmocka_unit_test(a_snapshot_may_end_with_a_configuration),
    };

    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
