/* SPDX-License-Identifier: MIT
 *
 * A node that was removed from the cluster knows it: from its own log, or from the others.
 */
#include "node/internal.h"
#include "unit/library/node/node_loop_fixture.h"

struct removal {
    struct fixture fixture; /* first: the functions of the fixture get it */
    struct raft_node_observer observer;
    raft_index reported;
};

static void note_removed(void *context, raft_index index)
{
    struct removal *removal = context;
    removal->reported = index;
}

static int set_up_removal(void **state)
{
    struct removal *removal = calloc(1, sizeof *removal);
    *state = removal;
    return removal == nullptr;
}

/* voters 0: the node waits to be added. */
static struct fixture *start(void **state, uint32_t voters)
{
    struct removal *removal = *state;
    struct fixture *f = &removal->fixture;
    build(f, voters, 0);
    raft_native_of(f->node)->options.compares = true;
    removal->observer = (struct raft_node_observer){.context = removal, .removed = note_removed};
    raft_node_observe(f->node, &removal->observer);
    return f;
}

/* Node 2 says that the node is not in the configuration at this index. */
static void hear_removal(struct fixture *f, raft_index index)
{
    const struct raft_address peer = {.bytes = 0};
    const struct raft_packet packet = {
        .kind = RAFT_PACKET_STATE, .from = 2, .to = 1, .incarnation = 7, .state.removed = index};
    raft_comms_memory_deliver(f->comms, &packet, &peer);
}

/* Node 2 leads, and sends up to two changes: the members are 2 and 3, and then 4 is added. */
static void hear_leader(struct fixture *f, uint32_t changes, raft_index commit)
{
    uint8_t bytes[2][RAFT_CONFIG_BYTES_MAX];
    struct raft_entry entries[2];
    struct raft_config config;
    raft_config_voters(&config, 3);
    (void)raft_config_set(&config, 1, 0);
    for (uint32_t i = 0; i < 2; i++) {
        entries[i] = (struct raft_entry){.index = i + 1,
                                         .term = 1,
                                         .type = RAFT_ENTRY_CONFIG,
                                         .bytes = (uint32_t)raft_config_encode(&config, bytes[i]),
                                         .data = bytes[i]};
        (void)raft_config_set(&config, 4, RAFT_MEMBER_VOTER);
    }
    const struct raft_message append = {
        .type = RAFT_MESSAGE_APPEND,
        .from = 2,
        .to = 1,
        .term = 1,
        .id = 1,
        .append = {.commit = commit, .count = changes, .entries = entries}};
    receive(f, &append);
    complete_all(f);
}

static void the_others_tell_a_node_that_was_away(void **state)
{
    struct fixture *f = start(state, 3);
    assert_false(raft_node_is_removed(f->node));
    hear_removal(f, 9);
    assert_true(raft_node_is_removed(f->node));
    assert_int_equal(((struct removal *)*state)->reported, 9);
}

static void a_node_that_waits_to_be_added_was_not_removed(void **state)
{
    struct fixture *f = start(state, 0);
    hear_removal(f, 9);
    assert_false(raft_node_is_removed(f->node));
}

static void a_node_that_hears_a_leader_was_not_removed(void **state)
{
    struct fixture *f = start(state, 3);
    hear_removal(f, 9);
    hear_leader(f, 0, 0);
    assert_false(raft_node_is_removed(f->node));
    hear_removal(f, 9);
    assert_false(raft_node_is_removed(f->node));
}

static struct fixture *restart(void **state)
{
    struct fixture *f = *state;
    raft_node_destroy(&f->node);
    raft_comms_destroy(&f->comms);
    raft_app_destroy(&f->app);
    return start(state, 3);
}

static void its_own_log_says_it_after_a_restart_too(void **state)
{
    struct fixture *f = start(state, 3);
    hear_leader(f, 1, 1);
    assert_true(raft_node_is_removed(f->node));
    assert_int_equal(((struct removal *)*state)->reported, 1);
    assert_true(raft_node_is_removed(restart(state)->node));
}

static void a_report_counts_once_and_only_if_it_is_as_new_as_the_own_log(void **state)
{
    struct fixture *f = start(state, 3);
    struct removal *removal = *state;
    uint8_t bytes[RAFT_CONFIG_BYTES_MAX];
    struct raft_config config;
    raft_config_voters(&config, 3);
    const struct raft_entry entries[] = {
        {1, 1, RAFT_ENTRY_NOOP, 0, nullptr},
        {2, 1, RAFT_ENTRY_CONFIG, (uint32_t)raft_config_encode(&config, bytes), bytes}};
    const struct raft_log_write write = {.term = 1, .entries = entries, .count = 2};
    assert_int_equal(raft_log_write(f->log, &write, 1), RAFT_OK);
    f = restart(state);
    for (raft_index index = 1; index <= 3; index++) {
        hear_removal(f, index);
        assert_int_equal(removal->reported, index < 2 ? 0 : 2);
    }
}

static void a_later_change_does_not_hide_it(void **state)
{
    struct fixture *f = start(state, 3);
    hear_leader(f, 2, 0);
    assert_false(raft_node_is_removed(f->node));
    hear_leader(f, 2, 1);
    assert_true(raft_node_is_removed(f->node));
    assert_int_not_equal(((struct removal *)*state)->reported, 0);
}

static void nor_after_a_restart(void **state)
{
    struct fixture *f = start(state, 3);
    hear_leader(f, 1, 1);
    hear_leader(f, 2, 1); /* This write has the commit index too. */
    assert_true(raft_node_is_removed(restart(state)->node));
}

/* Returns what the node tells node `from` when this one asks for its vote; 0 = nothing. */
static raft_index ask_for_vote(struct fixture *f, raft_id from)
{
    const struct raft_message vote = {
        .type = RAFT_MESSAGE_VOTE, .from = from, .to = 1, .term = 1, .id = 1};
    unsigned before = f->sent_count;
    receive(f, &vote);
    const struct raft_packet *packet = find_sent(f, RAFT_PACKET_STATE, RAFT_MESSAGE_VOTE);
    return packet != nullptr && packet >= &f->sent[before] ? packet->state.removed : 0;
}

static void only_a_removed_node_is_told_so(void **state)
{
    struct fixture *f = start(state, 3);
    struct raft_config target;
    raft_index index = 0;
    raft_native_of(f->node)->options.fresh = true; /* It votes at once. */
    lead_and_settle(f);
    raft_config_voters(&target, 2);
    assert_int_equal(raft_node_change(f->node, &target, 0, &index), RAFT_REFUSAL_NONE);
    complete_all(f);
    assert_int_equal(ask_for_vote(f, 3), 0); /* It is not committed. */
    acknowledge(f);
    assert_int_equal(ask_for_vote(f, 2), 0);
    assert_int_equal(ask_for_vote(f, 3), index);
    assert_int_equal(ask_for_vote(f, 3), 0); /* It was told a moment ago. */
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(the_others_tell_a_node_that_was_away, set_up_removal,
                                        tear_down),
        cmocka_unit_test_setup_teardown(a_node_that_waits_to_be_added_was_not_removed,
                                        set_up_removal, tear_down),
        cmocka_unit_test_setup_teardown(a_node_that_hears_a_leader_was_not_removed, set_up_removal,
                                        tear_down),
        cmocka_unit_test_setup_teardown(its_own_log_says_it_after_a_restart_too, set_up_removal,
                                        tear_down),
        cmocka_unit_test_setup_teardown(a_later_change_does_not_hide_it, set_up_removal, tear_down),
        cmocka_unit_test_setup_teardown(nor_after_a_restart, set_up_removal, tear_down),
        cmocka_unit_test_setup_teardown(
            a_report_counts_once_and_only_if_it_is_as_new_as_the_own_log, set_up_removal,
            tear_down),
        cmocka_unit_test_setup_teardown(only_a_removed_node_is_told_so, set_up_removal, tear_down),
    };
    return cmocka_run_group_tests_name("node_removal", tests, nullptr, nullptr);
}
