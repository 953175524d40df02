/* SPDX-License-Identifier: MIT
 *
 * Which packets a node takes, by their stamp and the label of its log, and when an empty founder
 * may vote. The node is n1; the test plays the others. test_sim_founding.c has whole clusters.
 */
#include "node/folders.h"
#include "unit/node_loop_fixture.h"

enum {
    FOLDER = 0xf1,
    OURS = 0xa0001, /* foundings; the low bits are the term */
    THEIRS = 0xb0001,
    PROCESS = 77,
    OWN_PROCESS = 5,
    SECOND = 1000 * 1000
};

static struct fixture *f;
static struct raft_node_options wanted; /* the fields that adjust() copies */
static raft_time now;
static unsigned reports[RAFT_WAIT_RESTORES + 1];

static void adjust(struct raft_node_options *options)
{
    options->compares = true;
    options->folder = FOLDER;
    options->founded = wanted.founded;
    options->founding = wanted.founding;
    options->founder = wanted.founder;
    options->others = wanted.others;
    if (wanted.core.election_timeout != 0) {
        options->core.election_timeout = wanted.core.election_timeout;
    }
}

static void note_wait(void *context, const struct raft_node_wait *wait)
{
    (void)context;
    reports[wait->kind]++;
}

static int end(void **state)
{
    void *old = f;
    (void)state;
    f = NULL;
    return old != NULL ? tear_down(&old) : 0;
}

static void begin(uint32_t founders, struct raft_node_options options)
{
    void *state;
    assert_int_equal(end(NULL) | set_up(&state), 0);
    f = state;
    f->adjust = adjust;
    wanted = options;
    now = 0;
    memset(reports, 0, sizeof reports);
    build(f, founders, 0);
    f->observer.waits = note_wait;
}

static void run_until(raft_time time)
{
    now = time;
    f->sent_count = 0;
    raft_node_advance(f->node, now);
    raft_node_run(f->node);
    complete_all(f);
}

static void deliver(raft_id from, struct raft_stamp stamp, struct raft_packet packet)
{
    packet.from = from;
    packet.to = 1;
    packet.incarnation = packet.incarnation != 0 ? packet.incarnation : PROCESS;
    packet.stamp = stamp;
    if (packet.kind == RAFT_PACKET_MESSAGE) {
        packet.message.from = from;
        packet.message.to = 1;
    }
    f->sent_count = 0;
    raft_comms_memory_deliver(f->comms, &packet, &(struct raft_address){.bytes = 0});
    complete_all(f);
}

static struct raft_packet as_message(struct raft_message message)
{
    return (struct raft_packet){.kind = RAFT_PACKET_MESSAGE, .message = message};
}

static struct raft_packet as_state(struct raft_state state)
{
    return (struct raft_packet){.kind = RAFT_PACKET_STATE, .state = state};
}

static struct raft_packet make_append(raft_term term, raft_index commit)
{
    static const struct raft_entry entry = {.index = 1, .term = 1, .type = RAFT_ENTRY_NOOP};
    return as_message(
        (struct raft_message){.type = RAFT_MESSAGE_APPEND,
                              .term = term,
                              .append = {.commit = commit, .count = 1, .entries = &entry}});
}

static struct raft_packet make_vote(raft_term term, raft_index last)
{
    return as_message((struct raft_message){.type = RAFT_MESSAGE_VOTE,
                                            .term = term,
                                            .vote = {.last_index = last, .last_term = last > 0}});
}

static struct raft_stamp stamp_of(raft_id id, uint64_t founding)
{
    return (struct raft_stamp){.folder = raft_folder_derive(founding, id),
                               .founding = founding,
                               .is_settled = true,
                               .expects = raft_folder_derive(founding, 1)};
}

static struct raft_status read_status(void)
{
    struct raft_node_status status;
    raft_node_status(f->node, &status);
    return status.core;
}

static uint64_t read_founding(void)
{
    struct raft_log_label label = {.folder = 0};
    assert_int_equal(raft_log_label(f->log, &label), RAFT_OK);
    return label.founding;
}

static void assert_waits(enum raft_wait_kind kind, raft_id peer)
{
    assert_int_equal(raft_node_wait(f->node).kind, kind);
    assert_int_equal(raft_node_wait(f->node).peer, peer);
}

/* n2 leads, and the node has one committed entry. */
static void begin_member(void)
{
    begin(3, (struct raft_node_options){.founded = OURS});
    deliver(2, stamp_of(2, OURS), make_append(1, 1));
    assert_int_equal(read_status().commit, 1);
}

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
            reply.id = f->sent[j].to == 2 ? f->sent[j].id : reply.id;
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
        assert_waits(RAFT_WAIT_NOTHING, 0);
        run_until(now + T / 5); /* The lowest id does not wait for its election timeout. */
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

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_member_takes_requests_by_their_stamps),
        cmocka_unit_test(a_member_stamps_what_it_sends),
        cmocka_unit_test(another_founding_is_reported_if_it_has_entries),
        cmocka_unit_test(an_older_version_is_reported_in_a_founded_cluster_only),
        cmocka_unit_test(the_leader_counts_the_named_folder_only),
        cmocka_unit_test(an_empty_node_adopts_a_committed_founding_and_notices_its_loss),
        cmocka_unit_test(an_empty_node_changes_its_founding_for_a_leader_only),
        cmocka_unit_test(an_only_voter_ends_if_a_later_node_leads_its_term),
        cmocka_unit_test(an_empty_founder_listens_and_then_needs_enough_answers),
        cmocka_unit_test(entries_of_others_delay_a_founder_and_committed_ones_stop_it),
        cmocka_unit_test(a_founder_that_shows_entries_is_not_empty_any_more),
        cmocka_unit_test(a_node_that_never_founds_grants_no_vote),
        cmocka_unit_test(a_member_calls_the_others_when_its_leader_is_silent),
        cmocka_unit_test(an_added_node_awaits_the_only_founder_until_another_one_has_entries),
        cmocka_unit_test(a_backup_founds_anew_only_if_all_others_await_it),
        cmocka_unit_test(the_id_of_a_founding_tells_its_term),
    };
    return cmocka_run_group_tests(tests, NULL, end);
}
