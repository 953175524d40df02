/* SPDX-License-Identifier: MIT
 *
 * When an empty founder may vote, and when a backup founds a cluster anew. test_sim_founding.c has
 * whole clusters.
 */
#include "node/internal.h"
#include "unit/library/node/node_stamps_fixture.h"

static void say_empty(raft_id id)
{
    deliver(id, (struct raft_stamp){.folder = id},
            as_state((struct raft_state){.known = OWN_PROCESS}));
}

static void an_empty_founder_listens_and_then_needs_enough_answers(void **state)
{
    static const struct {
        uint32_t founders;
        enum raft_founding founding;
        raft_id needed; /* n2 to this one */
        raft_time timeout, listens;
    } rows[] = {{2, RAFT_FOUNDING_MAJORITY, 2, T, 2 * T + T / 10},
                {4, RAFT_FOUNDING_MAJORITY, 3, T, 2 * T + T / 10},
                {5, RAFT_FOUNDING_MAJORITY, 3, 5 * SECOND, 3 * SECOND},
                {4, RAFT_FOUNDING_ALL, 4, T, 2 * T + T / 10}};
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        begin(rows[i].founders,
              (struct raft_node_options){.founding = rows[i].founding,
                                         .core.election_timeout = rows[i].timeout});
        run_until(rows[i].listens - 1);
        assert_int_equal(f->sent_count, rows[i].founders - 1);
        assert_waits(RAFT_WAIT_LISTENS, 0);
        assert_int_equal(raft_node_deadline(f->node), rows[i].listens);
        run_until(rows[i].listens);
        enum raft_wait_kind kind =
            rows[i].founding == RAFT_FOUNDING_ALL ? RAFT_WAIT_ALL : RAFT_WAIT_MAJORITY;
        assert_true(reports[RAFT_WAIT_LISTENS] == 1 && reports[kind] == 1);
        for (raft_id id = 2; id <= rows[i].needed; id++) {
            /* This one may be from before the start, and that one is of an older version. */
            deliver(id, (struct raft_stamp){.folder = id}, as_state((struct raft_state){0}));
            deliver(id, (struct raft_stamp){0},
                    as_state((struct raft_state){.known = OWN_PROCESS}));
            assert_waits(kind, id);
            say_empty(id);
        }
        if (rows[i].needed < rows[i].founders) { /* The network may have only just come up. */
            run_until(now + rows[i].listens - 1);
            assert_waits(RAFT_WAIT_LISTENS, 0);
            assert_int_equal(reports[RAFT_WAIT_LISTENS], 2);
            assert_int_equal(read_status().role, RAFT_ROLE_FOLLOWER);
            run_until(now + 1);
        }
        assert_waits(RAFT_WAIT_NOTHING, 0);
        run_until(now + T / 5); /* The lowest id does not wait for its election timeout. */
        assert_int_equal(read_status().role, RAFT_ROLE_CANDIDATE);
    }
}

static void a_founder_listens_while_the_host_searches_for_a_silent_node(void **state)
{
    const struct raft_config both = {.count = 2, .members = {{.id = 2}, {.id = 3}}};
    const struct raft_config second = {.count = 1, .members = {{.id = 2}}};
    (void)state;
    for (int answers = 0; answers < 2; answers++) {
        begin(3, (struct raft_node_options){.core.election_timeout = T});
        raft_node_await_search(f->node, &both);
        say_empty(2);
        run_until(20 * T);
        assert_waits(RAFT_WAIT_LISTENS, 0);
        assert_int_equal(read_status().role, RAFT_ROLE_FOLLOWER);
        if (answers) {
            say_empty(3);
        } else {
            raft_node_await_search(f->node, &second);
        }
        run_until(now + T / 5);
        assert_int_equal(read_status().role, RAFT_ROLE_CANDIDATE);
    }
}

static void entries_of_others_delay_a_founder_and_committed_ones_stop_it(void **state)
{
    const struct {
        struct raft_packet packet;
        bool is_final;
    } rows[] = {
        {as_state((struct raft_state){.extent = RAFT_EXTENT_ENTRIES}), false},
        {as_state((struct raft_state){.extent = RAFT_EXTENT_COMMITTED}), true},
        {as_state((struct raft_state){.digests = {{.index = 1}}}), true},
        {make_vote(1, 1), false},
        {as_message((struct raft_message){
             .type = RAFT_MESSAGE_APPEND, .term = 1, .append = {.prev_index = 1, .prev_term = 1}}),
         false},
        {as_message(
             (struct raft_message){.type = RAFT_MESSAGE_APPEND,
                                   .term = 1,
                                   .append = {.prev_index = 1, .prev_term = 1, .commit = 1}}),
         true}};
    enum { LISTENS = 2 * T + T / 10 };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        begin(3, (struct raft_node_options){.founding = RAFT_FOUNDING_MAJORITY});
        say_empty(2);
        say_empty(3);
        raft_node_advance(f->node, T);
        deliver(3, (struct raft_stamp){.folder = 3}, rows[i].packet);
        deliver(3, (struct raft_stamp){.folder = 3}, rows[0].packet);
        raft_node_advance(f->node, T + LISTENS - 1);
        deliver(2, (struct raft_stamp){.folder = 2}, make_vote(2, 0));
        assert_int_equal(read_status().vote, 0);
        assert_waits(i < 4 ? RAFT_WAIT_LEADER : RAFT_WAIT_NOTHING, 0); /* n3 may lead. */
        raft_node_advance(f->node, T + LISTENS);
        deliver(2, (struct raft_stamp){.folder = 2}, make_vote(2, 0));
        assert_int_equal(read_status().vote, rows[i].is_final ? 0 : 2);
    }
}

static void a_founder_that_shows_entries_is_not_empty_any_more(void **state)
{
    (void)state;
    begin(2, (struct raft_node_options){.founding = RAFT_FOUNDING_ALL});
    say_empty(2);
    deliver(2, (struct raft_stamp){.folder = 2},
            as_state((struct raft_state){.extent = RAFT_EXTENT_ENTRIES}));
    raft_node_advance(f->node, 3 * T);
    assert_waits(RAFT_WAIT_ALL, 2);
}

static void a_node_that_never_founds_grants_no_vote(void **state)
{
    (void)state;
    for (unsigned founding = 0; founding < RAFT_FOUNDING_COUNT; founding++) {
        begin(2, (struct raft_node_options){.founding = (enum raft_founding)founding});
        say_empty(2);
        deliver(2, (struct raft_stamp){.folder = 2}, make_vote(1, 0));
        assert_int_equal(read_status().vote, 0); /* It still listens. */
        raft_node_advance(f->node, 3 * T);
        deliver(2, (struct raft_stamp){.folder = 2}, make_vote(1, 0));
        assert_int_equal(read_status().vote, founding == RAFT_FOUNDING_NEVER ? 0 : 2);
    }
}

static void a_member_calls_the_others_when_its_leader_is_silent(void **state)
{
    (void)state;
    struct raft_node_options options = {.founded = OURS, .core.election_timeout = 10 * SECOND};
    assert_true(raft_config_set(&options.others, 7, RAFT_MEMBER_LEARNER));
    options.founding = RAFT_FOUNDING_NEVER;
    begin(3, options);
    raft_node_advance(f->node, T);
    deliver(2, stamp_of(2, OURS), make_append(1, 0));
    for (raft_time due = T + SECOND; due < 3 * SECOND; due += SECOND / 2) {
        assert_int_equal(raft_node_deadline(f->node), due);
        run_until(due);
        assert_int_equal(f->sent_count, 3);
        assert_true(find_sent(f, RAFT_PACKET_STATE, 0)->state.asks);
        assert_int_equal(f->sent[0].state.extent, RAFT_EXTENT_ENTRIES);
    }
    assert_int_equal(read_status().term, 1);
}

/* -- a restore from the data of the only founder ------------------------------------------------*/

static void an_added_node_awaits_the_only_founder_until_another_one_has_entries(void **state)
{
    struct raft_node_options options = {.founder = 2};
    (void)state;
    assert_true(raft_config_set(&options.others, 3, RAFT_MEMBER_LEARNER));
    begin(0, options);
    run_until(T);
    assert_true(f->sent_count == 2 && f->sent[0].to + f->sent[1].to == 2 + 3);
    assert_int_equal(f->sent[0].state.awaits, 0); /* It still listens. */
    deliver(2, stamp_of(2, OURS), as_state((struct raft_state){.extent = RAFT_EXTENT_COMMITTED}));
    deliver(3, stamp_of(3, OURS), as_state((struct raft_state){.extent = RAFT_EXTENT_NONE}));
    run_until(3 * T);
    assert_int_equal(find_sent(f, RAFT_PACKET_STATE, 0)->state.awaits, 2);
    deliver(3, stamp_of(3, OURS), as_state((struct raft_state){.extent = RAFT_EXTENT_COMMITTED}));
    run_until(30 * T);
    assert_int_equal(find_sent(f, RAFT_PACKET_STATE, 0)->state.awaits, 0);
}

/* The node was the founder of a cluster of three voters. It starts again with this description. */
static void restart_with_backup(uint32_t founders, enum raft_founding founding)
{
    static uint8_t payload[RAFT_CONFIG_PAYLOAD_MAX];
    struct raft_config config;
    raft_config_voters(&config, 3);
    const struct raft_entry entry = {.index = 2,
                                     .term = 1,
                                     .type = RAFT_ENTRY_CONFIG,
                                     .bytes = (uint32_t)raft_config_encode(&config, payload),
                                     .data = payload};
    begin_member();
    raft_node_destroy(&f->node);
    raft_comms_destroy(&f->comms);
    const struct raft_log_write write = {.term = 1, .commit = 2, .entries = &entry, .count = 1};
    assert_int_equal(raft_log_write(f->log, &write, 1), RAFT_OK);
    wanted = (struct raft_node_options){.founding = founding};
    build(f, founders, 0);
    f->observer.waits = note_wait;
}

/* n2 is empty and awaits the node. Each row differs from the first one in one point. */
static void a_backup_founds_anew_only_if_all_others_await_it(void **state)
{
    const struct raft_state awaits = {.known = OWN_PROCESS, .awaits = 1};
    const struct {
        uint32_t founders;
        enum raft_founding founding;
        raft_time time;
        uint64_t folder; /* of n3 */
        struct raft_state said;
        bool has_shown_entries; /* before */
        bool restores;
    } rows[] = {
        {1, RAFT_FOUNDING_MAJORITY, 3 * T, 3, awaits, false, true},
        {3, RAFT_FOUNDING_ALL, 3 * T, 3, awaits, false, true},
        {1, RAFT_FOUNDING_ALL, 3 * T, 3, awaits, false, false},
        {1, RAFT_FOUNDING_MAJORITY, 2 * T, 3, awaits, false, false},
        {1, RAFT_FOUNDING_MAJORITY, 3 * T, raft_folder_derive(OURS, 3), awaits, false, false},
        {1, RAFT_FOUNDING_MAJORITY, 3 * T, 3, {.known = OWN_PROCESS, .awaits = 2}, false, false},
        {1,
         RAFT_FOUNDING_MAJORITY,
         3 * T,
         3,
         {.known = OWN_PROCESS + 1, .awaits = 1},
         false,
         false},
        {1, RAFT_FOUNDING_MAJORITY, 3 * T, 3, awaits, true, false}};
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        restart_with_backup(rows[i].founders, rows[i].founding);
        raft_node_advance(f->node, rows[i].time);
        if (rows[i].has_shown_entries) {
            deliver(3, stamp_of(3, OURS),
                    as_state((struct raft_state){.extent = RAFT_EXTENT_ENTRIES}));
        }
        deliver(2, (struct raft_stamp){.folder = 2}, as_state(awaits));
        assert_int_equal(read_founding(), OURS);
        deliver(3, (struct raft_stamp){.folder = rows[i].folder}, as_state(rows[i].said));
        assert_int_equal(read_founding() != OURS, rows[i].restores);
        assert_int_equal(reports[RAFT_WAIT_RESTORES], rows[i].restores);
    }
}

static void the_id_of_a_founding_tells_its_term(void **state)
{
    static const raft_term terms[] = {1, 2, 0xfffe, 0xffff, 0x10000, UINT32_MAX};
    (void)state;
    assert_int_not_equal(raft_founding_make(0, 0), 0);
    assert_int_equal(raft_founding_term(raft_founding_make(UINT64_MAX, 0)), 0);
    for (size_t i = 0; i < sizeof terms / sizeof terms[0]; i++) {
        uint64_t id = raft_founding_make(UINT64_MAX, terms[i]);
        assert_int_not_equal(raft_founding_term(id), 0);
        assert_int_equal(raft_founding_term(id),
                         raft_founding_term(raft_founding_make(0, terms[i])));
        assert_int_not_equal(id, raft_founding_make(UINT64_MAX, terms[i] + 1));
        assert_int_not_equal(id, raft_founding_make(0, terms[i]));
    }
}

/* A node that was added later may have the only data. */
static void a_founder_that_needs_all_nodes_also_waits_for_later_ones(void **state)
{
    struct raft_node_options options = {.founding = RAFT_FOUNDING_ALL};
    (void)state;
    assert_true(raft_config_set(&options.others, 1, RAFT_MEMBER_VOTER));
    assert_true(raft_config_set(&options.others, 7, RAFT_MEMBER_LEARNER));
    begin(2, options);
    run_until(SECOND);
    assert_waits(RAFT_WAIT_ALL, 2);
    say_empty(2);
    run_until(now + T / 5);
    assert_waits(RAFT_WAIT_ALL, 7);
    assert_int_equal(reports[RAFT_WAIT_ALL], 2);
    say_empty(7);
    assert_waits(RAFT_WAIT_NOTHING, 0);
}

static void a_founder_of_an_older_version_prevents_the_id_of_a_founding(void **state)
{
    (void)state;
    for (uint64_t folder = 0; folder < 2; folder++) {
        begin(2, (struct raft_node_options){.founding = RAFT_FOUNDING_MAJORITY});
        deliver(2, (struct raft_stamp){.folder = folder}, make_vote(1, 0));
        raft_node_advance(f->node, SECOND);
        assert_int_equal(raft_node_founding_standing(raft_native_of(f->node)),
                         folder != 0 ? RAFT_STANDING_FOUNDS : RAFT_STANDING_NORMAL);
    }
}

static void the_offer_of_a_snapshot_stops_a_founder_for_ever(void **state)
{
    const struct raft_message offer = {
        .type = RAFT_MESSAGE_SNAPSHOT, .term = 1, .snapshot = {.index = 9, .term = 1, .bytes = 9}};
    (void)state;
    begin(3, (struct raft_node_options){.founding = RAFT_FOUNDING_MAJORITY});
    deliver(2, (struct raft_stamp){.folder = 2}, as_message(offer));
    raft_node_advance(f->node, 100 * SECOND);
    assert_true(raft_node_founding_listens(raft_native_of(f->node)));
}

static void a_node_that_joins_names_its_leader_until_that_is_silent(void **state)
{
    (void)state;
    begin(0, (struct raft_node_options){.founding = RAFT_FOUNDING_NEVER});
    deliver(2, (struct raft_stamp){.folder = 2, .founding = OURS, .is_settled = true},
            make_append(1, 1));
    assert_waits(RAFT_WAIT_JOINS, 2);
    assert_string_equal(raft_node_timer_name(f->node, raft_node_timer(f->node)), "contact timer");
    run_until(T - 1);
    assert_int_equal(read_status().leader, 2);
    run_until(T);
    assert_true(read_status().leader == 0 && read_status().term == 1);
}

static void a_voter_that_never_founds_calls_others_only_if_they_may_found(void **state)
{
    (void)state;
    for (int i = 0; i < 3; i++) {
        struct raft_node_options options = {.founded = OURS, .founding = RAFT_FOUNDING_NEVER};
        (void)raft_config_set(&options.others, 4, i > 0 ? RAFT_MEMBER_LEARNER : 0);
        begin(3, options);
        raft_native_of(f->node)->options.has_launcher = i == 2;
        assert_int_equal(raft_node_founding_due(raft_native_of(f->node)), i == 1 ? T : UINT64_MAX);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_empty_founder_listens_and_then_needs_enough_answers),
        cmocka_unit_test(a_founder_listens_while_the_host_searches_for_a_silent_node),
        cmocka_unit_test(entries_of_others_delay_a_founder_and_committed_ones_stop_it),
        cmocka_unit_test(a_founder_that_shows_entries_is_not_empty_any_more),
        cmocka_unit_test(a_node_that_never_founds_grants_no_vote),
        cmocka_unit_test(a_member_calls_the_others_when_its_leader_is_silent),
        cmocka_unit_test(an_added_node_awaits_the_only_founder_until_another_one_has_entries),
        cmocka_unit_test(a_backup_founds_anew_only_if_all_others_await_it),
        cmocka_unit_test(the_id_of_a_founding_tells_its_term),
        cmocka_unit_test(a_founder_that_needs_all_nodes_also_waits_for_later_ones),
        cmocka_unit_test(a_founder_of_an_older_version_prevents_the_id_of_a_founding),
        cmocka_unit_test(the_offer_of_a_snapshot_stops_a_founder_for_ever),
        cmocka_unit_test(a_node_that_joins_names_its_leader_until_that_is_silent),
        cmocka_unit_test(a_voter_that_never_founds_calls_others_only_if_they_may_found),
    };
    return cmocka_run_group_tests(tests, nullptr, end);
}
