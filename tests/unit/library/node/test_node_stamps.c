/* SPDX-License-Identifier: MIT
 *
 * Which packets a node takes, by their stamp and the label of its log.
 */
#include "node/internal.h"
#include "unit/library/node/node_stamps_fixture.h"

/* -- a member of a founded cluster --------------------------------------------------------------*/

static void a_member_takes_requests_by_their_stamps(void **state)
{
    const uint64_t own = raft_folder_derive(OURS, 1);
    const struct {
        struct raft_stamp stamp;
        bool takes_append, takes_vote;
    } rows[] = {{{3, OURS, true, own}, true, true},     {{3, OURS, false, own}, true, true},
                {{3, OURS, true, FOLDER}, true, false}, {{3, OURS, true, 0}, true, false},
                {{3, THEIRS, true, own}, false, false}, {{3, THEIRS, false, own}, false, false},
                {{3, 0, false, 0}, false, false},       {{0, 0, false, 0}, false, false}};
    struct raft_node_difference losses[RAFT_NODES_MAX];
    (void)state;
    for (size_t i = 0; i < 2 * (sizeof rows / sizeof rows[0]); i++) {
        begin_member();
        deliver(3, rows[i / 2].stamp, i % 2 == 0 ? make_append(2, 1) : make_vote(2, 1));
        bool takes = i % 2 == 0 ? rows[i / 2].takes_append : rows[i / 2].takes_vote;
        assert_int_equal(read_status().term, takes ? 2 : 1);
        assert_int_equal(read_founding(), OURS);
        assert_int_equal(raft_node_differences(f->node, losses), 0);
    }
}

static void a_member_stamps_what_it_sends(void **state)
{
    (void)state;
    begin_member();
    const struct raft_stamp reply =
        find_sent(f, RAFT_PACKET_MESSAGE, RAFT_MESSAGE_APPEND_REPLY)->stamp;
    assert_true(reply.folder == raft_folder_derive(OURS, 1) && reply.founding == OURS);
    assert_true(reply.is_settled && reply.expects == 0);
    raft_node_campaign(f->node);
    complete_all(f);
    const struct raft_packet *vote = find_sent(f, RAFT_PACKET_MESSAGE, RAFT_MESSAGE_VOTE);
    assert_int_equal(vote->stamp.expects, raft_folder_derive(OURS, vote->to));
}

/* Each process is reported once and gets a stamp. A node that follows a leader forgets it. */
static void another_founding_is_reported_if_it_has_entries(void **state)
{
    struct raft_packet packet = as_state((struct raft_state){.extent = RAFT_EXTENT_ENTRIES});
    struct raft_stamp open = stamp_of(3, THEIRS);
    (void)state;
    open.is_settled = false;
    begin_member();
    deliver(3, open, packet);
    deliver(3, stamp_of(3, THEIRS), as_state((struct raft_state){.extent = RAFT_EXTENT_NONE}));
    deliver(3, stamp_of(3, THEIRS), make_vote(2, 1));
    assert_waits(RAFT_WAIT_NOTHING, 0);
    raft_node_advance(f->node, T);
    for (unsigned i = 0; i < 4; i++) {
        packet.incarnation = PROCESS + i / 2;
        deliver(3, stamp_of(3, THEIRS), packet);
        assert_int_equal(reports[RAFT_WAIT_FOREIGN], 1 + i / 2);
        assert_int_equal(f->sent_count, i % 2 == 0);
    }
    raft_node_advance(f->node, 9 * T - 1);
    assert_waits(RAFT_WAIT_FOREIGN, 3);
    raft_node_advance(f->node, 9 * T);
    assert_waits(RAFT_WAIT_NOTHING, 0);
    deliver(3, stamp_of(3, THEIRS), make_append(2, 1));
    assert_waits(RAFT_WAIT_FOREIGN, 3);
}

/* Copies campaign only after an answer of each member. */
static void states_pass_between_foundings_if_one_node_can_join_the_other(void **state)
{
    const struct {
        bool is_empty, is_settled;
        struct raft_state state;
        bool passes;
    } rows[] = {{false, false, {.extent = RAFT_EXTENT_ENTRIES}, true},
                {false, false, {.extent = RAFT_EXTENT_COMMITTED, .commit = 1}, false},
                {false, true, {.extent = RAFT_EXTENT_ENTRIES}, false},
                {false, true, {.extent = RAFT_EXTENT_NONE}, true},
                {true, true, {.extent = RAFT_EXTENT_COMMITTED, .commit = 1}, true},
                {true, true, {.extent = RAFT_EXTENT_COMMITTED, .commit = 1, .removed = 1}, false}};
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct raft_stamp stamp = stamp_of(3, THEIRS);
        struct raft_packet packet = as_state(rows[i].state);
        stamp.is_settled = rows[i].is_settled;
        packet.state.features = 1;
        if (rows[i].is_empty) {
            begin(3, (struct raft_node_options){.founded = OURS});
        } else {
            begin_member();
        }
        deliver(3, stamp, packet);
        assert_int_equal(raft_node_features(f->node, 3), rows[i].passes);
        assert_int_equal(read_founding(), OURS);
    }
}

static void another_founding_is_not_reported_after_its_node_was_emptied(void **state)
{
    (void)state;
    begin_member();
    deliver(3, stamp_of(3, THEIRS), as_state((struct raft_state){.extent = RAFT_EXTENT_COMMITTED}));
    assert_waits(RAFT_WAIT_FOREIGN, 3);
    deliver(3, stamp_of(3, THEIRS), as_state((struct raft_state){.extent = RAFT_EXTENT_NONE}));
    assert_waits(RAFT_WAIT_NOTHING, 0);
}

static void a_candidate_without_entries_shows_no_loss(void **state)
{
    struct raft_node_difference losses[RAFT_NODES_MAX];
    (void)state;
    begin(3, (struct raft_node_options){.founded = 0});
    deliver(2, stamp_of(2, OURS), make_vote(1, 0));
    assert_int_equal(read_founding(), OURS);
    assert_int_equal(raft_node_differences(f->node, losses), 0);
}

static void an_older_version_is_reported_in_a_founded_cluster_only(void **state)
{
    (void)state;
    for (unsigned is_founded = 0; is_founded < 2; is_founded++) {
        begin(3, (struct raft_node_options){.founded = is_founded ? OURS : 0});
        deliver(3, (struct raft_stamp){0}, make_vote(1, 0));
        assert_int_equal(reports[RAFT_WAIT_OLDER], 0);
        deliver(3, (struct raft_stamp){0}, as_state((struct raft_state){.features = 1}));
        assert_int_equal(reports[RAFT_WAIT_OLDER], is_founded);
    }
}

static void the_leader_counts_the_named_folder_only(void **state)
{
    const uint64_t folders[] = {0, FOLDER, raft_folder_derive(OURS, 2)};
    (void)state;
    for (size_t i = 0; i < 3; i++) {
        begin_member();
        raft_node_campaign(f->node);
        complete_all(f);
        struct raft_message reply = {
            .type = RAFT_MESSAGE_VOTE_REPLY, .term = 2, .vote_reply.granted = true};
        reply.id = find_sent(f, RAFT_PACKET_MESSAGE, RAFT_MESSAGE_VOTE)->message.id;
        deliver(3, stamp_of(3, OURS), as_message(reply));
        assert_int_equal(read_status().role, RAFT_ROLE_LEADER);
        reply = (struct raft_message){.type = RAFT_MESSAGE_APPEND_REPLY,
                                      .term = 2,
                                      .append_reply = {.ok = true, .index = 2, .last = 2}};
        for (unsigned j = 0; j < f->sent_count; j++) {
            if (f->sent[j].to == 2) {
                reply.id = f->sent[j].id;
            }
        }
        deliver(2, (struct raft_stamp){folders[i], i > 0 ? OURS : 0, i > 0, 0}, as_message(reply));
        assert_int_equal(read_status().commit, i == 2 ? 2 : 1);
    }
}

/* -- an empty node ------------------------------------------------------------------------------*/

static void an_empty_node_adopts_a_committed_founding_and_notices_its_loss(void **state)
{
    const struct {
        struct raft_stamp stamp;
        bool is_vote;
        uint64_t founding;
        raft_index lost;
    } rows[] = {{{2, OURS, true, 9}, false, OURS, 7},
                {{2, OURS, true, 9}, true, OURS, 1},
                {{2, OURS, true, 0}, false, OURS, 0},
                {{2, OURS, false, 9}, false, 0, 0},
                {{2, OURS, true, FOLDER}, false, OURS, 0}};
    struct raft_node_difference losses[RAFT_NODES_MAX];
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        begin(3, (struct raft_node_options){.founded = 0});
        struct raft_packet append = make_append(1, 7);
        append.message.append = (struct raft_append){.prev_index = 7, .prev_term = 1, .commit = 7};
        deliver(2, rows[i].stamp, rows[i].is_vote ? make_vote(1, 7) : append);
        assert_int_equal(read_founding(), rows[i].founding);
        uint32_t count = raft_node_differences(f->node, losses);
        assert_int_equal(count > 0 ? losses[0].lost : 0, rows[i].lost);
        assert_int_equal(read_status().vote, 0);
    }
}

static unsigned failures;

static void note_failure(void *context, enum raft_error error, const char *why)
{
    (void)context, (void)why;
    failures += error == RAFT_CORRUPT;
}

static void an_only_voter_ends_if_a_later_node_leads_its_term(void **state)
{
    (void)state;
    begin(1, (struct raft_node_options){.founded = OURS});
    f->observer.failed = note_failure;
    run_until(SECOND);
    assert_int_equal(read_status().role, RAFT_ROLE_LEADER);
    deliver(2, stamp_of(2, OURS), make_vote(1, 0));
    deliver(2, stamp_of(2, THEIRS), make_append(1, 0));
    assert_int_equal(failures, 0);
    deliver(2, stamp_of(2, OURS), make_append(1, 0));
    assert_int_equal(failures, 1);
}

static void note_status(void *context, enum raft_reply_status status, raft_index index,
                        struct raft_span result)
{
    (void)index, (void)result;
    *(enum raft_reply_status *)context = status;
}

static void a_read_index_below_the_own_commit_ends_the_node(void **state)
{
    static const struct raft_entry entries[] = {{.index = 1, .term = 1, .type = RAFT_ENTRY_NOOP},
                                                {.index = 2, .term = 1, .type = RAFT_ENTRY_NOOP}};
    static const struct {
        raft_index commit, index;
        enum raft_reply_status status;
    } rows[] = {{1, 1, RAFT_REPLY_OK}, {2, 2, RAFT_REPLY_OK}, {2, 1, RAFT_REPLY_NO_LEADER}};
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        enum raft_reply_status status = RAFT_REPLY_UNKNOWN;
        struct raft_packet append = make_append(1, rows[i].commit);
        append.message.append.entries = entries;
        append.message.append.count = 2;
        begin(3, (struct raft_node_options){.founded = OURS});
        f->observer.failed = note_failure;
        failures = 0;
        deliver(2, stamp_of(2, OURS), append);
        raft_node_probe(f->node, note_status, &status);
        const struct raft_message asked = f->sent[f->sent_count - 1].message;
        assert_int_equal(asked.type, RAFT_MESSAGE_READ);
        append.message.append.commit = 2; /* A commit after the request proves nothing. */
        deliver(2, stamp_of(2, OURS), append);
        deliver(2, stamp_of(2, OURS),
                as_message((struct raft_message){.type = RAFT_MESSAGE_READ_REPLY,
                                                 .term = 1,
                                                 .id = asked.id,
                                                 .read_reply.index = rows[i].index}));
        assert_int_equal(status, rows[i].status);
        assert_int_equal(failures, rows[i].status != RAFT_REPLY_OK);
    }
}

static void an_empty_node_changes_its_founding_for_a_leader_only(void **state)
{
    struct raft_stamp open = stamp_of(2, THEIRS);
    (void)state;
    open.is_settled = false;
    begin(3, (struct raft_node_options){.founded = OURS});
    deliver(2, stamp_of(2, THEIRS), as_state((struct raft_state){.extent = RAFT_EXTENT_COMMITTED}));
    deliver(2, open, make_append(1, 0));
    assert_true(read_founding() == OURS && read_status().last == 0);
    assert_int_equal(reports[RAFT_WAIT_FOREIGN], 0);
    deliver(2, stamp_of(2, THEIRS), make_append(1, 1));
    assert_true(read_founding() == THEIRS && read_status().last == 1);
}

static void a_loss_is_shown_by_a_present_leader_and_ends_after_the_catch_up(void **state)
{
    static uint8_t payload[RAFT_CONFIG_PAYLOAD_MAX];
    struct raft_node_difference losses[RAFT_NODES_MAX];
    struct raft_config config;
    struct raft_packet append = make_append(2, 2);
    (void)state;
    begin(3, (struct raft_node_options){.founded = 0});
    append.message.append = (struct raft_append){.commit = 2};
    deliver(2, (struct raft_stamp){2, OURS, true, 0}, append);
    deliver(3, stamp_of(3, OURS), make_append(1, 1)); /* of an earlier term */
    assert_int_equal(raft_node_differences(f->node, losses), 0);

    raft_config_voters(&config, 3);
    assert_true(raft_config_set(&config, 1, RAFT_MEMBER_LEARNER));
    const struct raft_entry entries[] = {
        {1, 1, RAFT_ENTRY_CONFIG, (uint32_t)raft_config_encode(&config, payload), payload},
        {2, 2, RAFT_ENTRY_NOOP, 0, nullptr}};
    for (uint32_t count = 0; count <= 2; count++) {
        append.message.append =
            (struct raft_append){.commit = 2, .count = count, .entries = entries};
        deliver(2, stamp_of(2, OURS), append);
        assert_int_equal(raft_node_differences(f->node, losses), count < 2);
    }
}

static void note_contradiction(void *context, enum raft_error error, const char *why)
{
    (void)context;
    assert_int_equal(error, RAFT_CORRUPT);
    assert_non_null(strstr(why, "leader n3 lacks entry 1,"));
    f->done_calls++;
}

static void a_leader_that_replaces_a_committed_entry_ends_the_node(void **state)
{
    static const struct raft_entry other = {.index = 1, .term = 2, .type = RAFT_ENTRY_NOOP};
    struct raft_packet append = make_append(2, 0);
    (void)state;
    begin_member();
    f->observer.failed = note_contradiction;
    deliver(3, stamp_of(3, OURS), append);
    assert_int_equal(f->done_calls, 0);
    append.message.append.entries = &other;
    deliver(3, stamp_of(3, OURS), append);
    assert_int_equal(f->done_calls, 1);
}

/* Raft would take the first entries of two foundings of one term for the same entry. */
static void an_uncommitted_founding_gives_way_only_to_one_of_another_term(void **state)
{
    (void)state;
    for (uint64_t later = 0; later < 2; later++) {
        begin(3, (struct raft_node_options){.founded = 0});
        deliver(3, (struct raft_stamp){.folder = 3}, as_state((struct raft_state){0}));
        raft_native_of(f->node)->folders.voter_folders.founding = OURS;
        deliver(3, (struct raft_stamp){.folder = 3, .founding = THEIRS + later}, make_append(2, 0));
        assert_int_equal(read_status().last, later);
    }
}

static void a_learner_with_a_new_folder_begins_without_entries(void **state)
{
    (void)state;
    begin(1, (struct raft_node_options){.founded = OURS});
    run_until(SECOND);
    struct raft_config target = read_status().config;
    assert_true(raft_config_set(&target, 4, RAFT_MEMBER_LEARNER));
    assert_int_equal(raft_node_change(f->node, &target, 0, nullptr), RAFT_REFUSAL_NONE);
    complete_all(f);
    for (uint64_t round = 0; round < 3; round++) {
        run_until(now + T / 10);
        const struct raft_message *sent =
            &find_sent(f, RAFT_PACKET_MESSAGE, RAFT_MESSAGE_APPEND)->message;
        const struct raft_message reply = {
            .type = RAFT_MESSAGE_APPEND_REPLY,
            .term = sent->term,
            .id = sent->id,
            .append_reply = {.ok = true, .index = round == 0 ? 2 : 0}};
        deliver(4, (struct raft_stamp){.folder = round < 2 ? 40 : 41, .founding = OURS},
                as_message(reply));
        assert_int_equal(read_status().peers[0].match, round < 2 ? 2 : 0);
    }
}

static void note_end_of_loss(void *context, const struct raft_node_difference *difference)
{
    (void)context;
    f->done_calls += difference->is_over && difference->heals && difference->lost == 1;
}

static void a_loss_from_before_a_restart_is_reported_as_over_once(void **state)
{
    (void)state;
    begin(3, (struct raft_node_options){.founded = OURS});
    raft_node_recall_loss(f->node, 1);
    f->observer.differs = note_end_of_loss;
    for (raft_index commit = 0; commit < 3; commit++) {
        deliver(2, stamp_of(2, OURS), make_append(1, commit > 0));
        assert_int_equal(f->done_calls, commit > 0);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_member_takes_requests_by_their_stamps),
        cmocka_unit_test(a_member_stamps_what_it_sends),
        cmocka_unit_test(another_founding_is_reported_if_it_has_entries),
        cmocka_unit_test(states_pass_between_foundings_if_one_node_can_join_the_other),
        cmocka_unit_test(another_founding_is_not_reported_after_its_node_was_emptied),
        cmocka_unit_test(a_candidate_without_entries_shows_no_loss),
        cmocka_unit_test(an_older_version_is_reported_in_a_founded_cluster_only),
        cmocka_unit_test(the_leader_counts_the_named_folder_only),
        cmocka_unit_test(an_empty_node_adopts_a_committed_founding_and_notices_its_loss),
        cmocka_unit_test(an_only_voter_ends_if_a_later_node_leads_its_term),
        cmocka_unit_test(a_read_index_below_the_own_commit_ends_the_node),
        cmocka_unit_test(an_empty_node_changes_its_founding_for_a_leader_only),
        cmocka_unit_test(a_loss_is_shown_by_a_present_leader_and_ends_after_the_catch_up),
        cmocka_unit_test(a_leader_that_replaces_a_committed_entry_ends_the_node),
        cmocka_unit_test(an_uncommitted_founding_gives_way_only_to_one_of_another_term),
        cmocka_unit_test(a_learner_with_a_new_folder_begins_without_entries),
        cmocka_unit_test(a_loss_from_before_a_restart_is_reported_as_over_once),
    };
    return cmocka_run_group_tests(tests, nullptr, end);
}
