/* SPDX-License-Identifier: MIT
 *
 * When a recovered node serves, and when one of two voters restores its cluster.
 */
#include "node/internal.h"
#include "unit/library/node/node_stamps_fixture.h"

enum { LISTENS = 2 * T + T / 10, JOINING = RAFT_MEMBER_LEARNER | RAFT_MEMBER_JOINING };

/* Starts n1 on a log whose only entry has so many members. The first `voters` of them vote. */
static void begin_on(uint64_t folder, uint32_t voters, uint32_t members, raft_index commit)
{
    static uint8_t payload[RAFT_CONFIG_PAYLOAD_MAX];
    const struct raft_voter_folders named = {
        OURS, voters, {{1, folder}, {2, raft_folder_derive(OURS, 2)}}};
    struct raft_config config = {.count = 0};
    for (raft_id id = 1; id <= members; id++) {
        assert_true(raft_config_set(&config, id, id <= voters ? RAFT_MEMBER_VOTER : JOINING));
    }
    size_t bytes = raft_config_encode(&config, payload);
    bytes += raft_metadata_write(&config, (struct raft_span){nullptr, 0},
                                 &(struct raft_member_places){nullptr, 0}, &named, payload + bytes);
    const struct raft_entry entry = {.index = 1,
                                     .term = 1,
                                     .type = RAFT_ENTRY_CONFIG,
                                     .bytes = (uint32_t)bytes,
                                     .data = payload};
    const struct raft_log_write write = {
        .term = 1, .commit = commit, .entries = &entry, .count = 1};
    begin(3, (struct raft_node_options){.founded = 0});
    raft_node_destroy(&f->node);
    raft_comms_destroy(&f->comms);
    raft_log_close(&f->log);
    f->log = raft_log_memory_open(&(struct raft_log_identity){.cluster = 1, .node = 1});
    assert_int_equal(raft_log_label(f->log, &(struct raft_log_label){folder, OURS}), RAFT_OK);
    assert_int_equal(raft_log_write(f->log, &write, 1), RAFT_OK);
    build(f, 3, 0);
    complete_all(f);
}

/* A letter for each node from n2 on. With another founding it leads (l), has data (d), has removed
 * n1 (x), was recovered too (r) or is empty (e). - is silent. */
static void hear(const char *letters)
{
    for (raft_id id = 2; letters[id - 2] != '\0'; id++) {
        char letter = letters[id - 2];
        struct raft_stamp stamp = stamp_of(id, THEIRS);
        const struct raft_state state = {.extent = letter == 'e' ? RAFT_EXTENT_NONE
                                                                 : RAFT_EXTENT_COMMITTED,
                                         .removed = letter == 'x'};
        if (letter == 'r') {
            stamp.folder = raft_folder_of_recovery(THEIRS);
        }
        if (letter != '-') {
            deliver(id, stamp, letter == 'l' ? make_append(1, 1) : as_state(state));
        }
    }
}

static bool leads_at(raft_time time)
{
    run_until(time);
    return read_status().role == RAFT_ROLE_LEADER;
}

static void a_recovered_node_listens_and_yields_to_a_history_that_can_serve(void **state)
{
    static const struct {
        const char *others;
        bool begins, goes_on;
    } rows[] = {{"", true, true},     {"--", true, true},    {"ee", true, true},
                {"d-", true, true},   {"dd", false, false},  {"l-", false, false},
                {"x-", false, false}, {"r-", false, true},   {"d", false, true},
                {"dde-", true, true}, {"ddd-", false, false}};
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        begin_on(raft_folder_of_recovery(OURS), 1, 1 + (uint32_t)strlen(rows[i].others), 1);
        assert_waits(RAFT_WAIT_RECOVERED, 0);
        assert_false(leads_at(LISTENS - 1));
        hear(rows[i].others);
        assert_int_equal(leads_at(3 * T), rows[i].begins);
        assert_int_equal(leads_at(13 * T), rows[i].begins); /* Silence changes nothing. */
        if (!rows[i].begins) {
            assert_waits(RAFT_WAIT_YIELDED, 0);
            hear(strlen(rows[i].others) > 2 ? "ee" : "e");
        }
        assert_true(leads_at(14 * T));
        hear(rows[i].others);
        assert_int_equal(leads_at(15 * T), rows[i].goes_on);
    }
}

static void a_recovered_node_that_is_alone_leads_at_once_but_still_yields(void **state)
{
    (void)state;
    begin_on(raft_folder_of_recovery(OURS), 1, 3, 1);
    raft_node_destroy(&f->node);
    raft_comms_destroy(&f->comms);
    wanted.is_alone = true;
    build(f, 3, 0);
    complete_all(f);
    assert_true(leads_at(1));

    hear("l-");
    assert_false(leads_at(T));
}

static void a_recovered_node_refuses_stale_reads_until_its_rival_is_emptied(void **state)
{
    (void)state;
    begin_on(raft_folder_of_recovery(OURS), 1, 3, 1);
    hear("l-");
    assert_false(leads_at(3 * T));
    assert_waits(RAFT_WAIT_RIVAL, 2);
    deliver(0, (struct raft_stamp){.folder = 0},
            (struct raft_packet){.kind = RAFT_PACKET_REQUEST, .request.read = RAFT_READ_LOCAL});
    assert_true(f->sent_count == 1 && f->sent[0].reply.status == RAFT_REPLY_NO_LEADER);
    hear("e-");
    assert_true(leads_at(4 * T));
}

static void a_recovered_node_does_not_serve_while_a_node_of_its_rival_restarts(void **state)
{
    static const char *const before[] = {"dd", "l-"};
    (void)state;
    for (size_t i = 0; i < sizeof before / sizeof before[0]; i++) {
        begin_on(raft_folder_of_recovery(OURS), 1, 3, 1);
        hear(before[i]);
        for (raft_time time = T; time <= 20 * T; time += T) {
            assert_false(leads_at(time));
            hear("-d");
        }
        assert_waits(RAFT_WAIT_RIVAL, 3);
        hear("-e");
        assert_true(leads_at(21 * T));
    }
}

static void founders_wait_while_a_failed_recovery_is_repeated(void **state)
{
    struct raft_state failed = {.known = OWN_PROCESS};
    (void)state;
    begin(3, (struct raft_node_options){.founding = RAFT_FOUNDING_MAJORITY});
    raft_node_await_recovery(f->node);
    raft_node_founding_describe(raft_native_of(f->node), &failed);
    begin(3, (struct raft_node_options){.founding = RAFT_FOUNDING_MAJORITY});
    deliver(2, (struct raft_stamp){.folder = 2}, as_state(failed));
    deliver(3, (struct raft_stamp){.folder = 3},
            as_state((struct raft_state){.known = OWN_PROCESS}));
    run_until(20 * T);
    assert_waits(RAFT_WAIT_LEADER, 0);
}

static void other_clusters_do_not_yield_and_answer_each_query(void **state)
{
    (void)state;
    begin_on(raft_folder_of_recovery(OURS), 2, 3, 1); /* A majority has joined. */
    hear("-l");
    assert_waits(RAFT_WAIT_FOREIGN, 3);
    begin_on(FOLDER, 1, 2, 1);
    hear("l");
    assert_true(leads_at(T));
    deliver(2, stamp_of(2, THEIRS),
            as_state((struct raft_state){.extent = RAFT_EXTENT_COMMITTED, .asks = true}));
    assert_true(f->sent_count == 1 && !f->sent[0].state.asks);
}

/* The founders are three, so the entry removes n3. */
static void one_of_two_restores_only_if_no_third_voter_can_have_more(void **state)
{
    struct raft_config target;
    (void)state;
    for (raft_index commit = 0; commit <= 1; commit++) {
        begin_on(FOLDER, 2, 2, commit);
        raft_node_step(raft_native_of(f->node), &(struct raft_event){.type = RAFT_EVENT_TIME});
        deliver(2, stamp_of(9, OURS), as_state((struct raft_state){.known = OWN_PROCESS}));
        assert_int_equal(raft_node_copies_need_all(raft_native_of(f->node)), commit == 1);
    }
    deliver(3, stamp_of(3, OURS), as_state((struct raft_state){.known = OWN_PROCESS}));
    raft_config_voters(&target, 3);
    raft_node_folders_delay_voters(raft_native_of(f->node), &target);
    assert_int_equal(raft_config_flags(&target, 3), JOINING);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_recovered_node_listens_and_yields_to_a_history_that_can_serve),
        cmocka_unit_test(a_recovered_node_that_is_alone_leads_at_once_but_still_yields),
        cmocka_unit_test(a_recovered_node_refuses_stale_reads_until_its_rival_is_emptied),
        cmocka_unit_test(a_recovered_node_does_not_serve_while_a_node_of_its_rival_restarts),
        cmocka_unit_test(founders_wait_while_a_failed_recovery_is_repeated),
        cmocka_unit_test(other_clusters_do_not_yield_and_answer_each_query),
        cmocka_unit_test(one_of_two_restores_only_if_no_third_voter_can_have_more),
    };
    return cmocka_run_group_tests(tests, nullptr, end);
}
