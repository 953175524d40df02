/* SPDX-License-Identifier: MIT
 *
 * When data folders that may be older copies may elect a leader, and a label that cannot be stored.
 */
#include "log/origin.h"
#include "node/internal.h"
#include "unit/library/node/node_stamps_fixture.h"

/* The folder is r (registered), c (a copy) or e (emptied). */
static void hear(raft_id from, char letter, struct raft_state state)
{
    uint64_t folder = raft_folder_derive(OURS, from);
    if (letter == 'c') {
        folder = raft_folder_of_copy(folder, 7);
    } else if (letter != 'r') {
        folder = ~folder;
    }
    state.known = OWN_PROCESS;
    deliver(from, (struct raft_stamp){.founding = OURS, .folder = folder}, as_state(state));
}

/* One letter for the folder of each node; - is a silent one. */
static void begin_with(const char *folders, struct raft_node_options options)
{
    options.founded = OURS;
    begin((uint32_t)strlen(folders), options);
    raft_node_step(raft_native_of(f->node), &(struct raft_event){.type = RAFT_EVENT_TIME});
    for (raft_id id = 2; id <= strlen(folders) && folders[id - 1] != '-'; id++) {
        hear(id, folders[id - 1], (struct raft_state){.commit = 0});
    }
}

static bool needs_all(void)
{
    return raft_node_copies_need_all(raft_native_of(f->node));
}

static void copies_vote_if_all_nodes_answer_and_a_majority_has_data(void **state)
{
    static const struct {
        const char *folders;
        bool needs_all;
    } rows[] = {{"rrr", false}, {"rrc", false},   {"rcc", true},    {"rce", true},
                {"rc-", false}, {"ree", false},   {"rcee", false},  {"rcce", true},
                {"rrce", true}, {"rrrcc", false}, {"rceee", false}, {"rccee", true}};
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        begin_with(rows[i].folders, (struct raft_node_options){.founded = OURS});
        assert_int_equal(needs_all(), rows[i].needs_all);
    }
}

static raft_index read_commit_of_others(void)
{
    struct raft_state sent = {.commit = 0};
    raft_node_later_describe(raft_native_of(f->node), &sent);
    return sent.commit_of_others;
}

/* n4 is known, but no member by this empty log. */
static void copies_do_not_vote_while_a_later_node_may_have_more(void **state)
{
    struct raft_node_options options = {.founded = OURS};
    (void)state;
    assert_true(raft_config_set(&options.others, 4, RAFT_MEMBER_LEARNER));
    begin_with("rcc", options);
    assert_false(needs_all());
    assert_int_equal(read_commit_of_others(), RAFT_INDEX_MAX);
    for (raft_index commit = 2; commit-- > 0;) {
        hear(4, 'c', (struct raft_state){.commit = commit});
        assert_int_equal(needs_all(), commit == 0);
        assert_int_equal(read_commit_of_others(), commit);
    }
    for (raft_index commit = 2; commit-- > 0;) {
        hear(3, 'c', (struct raft_state){.commit_of_others = commit});
        assert_int_equal(needs_all(), commit == 0);
    }
    raft_node_advance(f->node, 2 * T - 1);
    assert_true(needs_all());
    raft_node_advance(f->node, 2 * T); /* The answer of n4 is too old. */
    assert_false(needs_all());
}

static void note_failure(void *context, enum raft_error error, const char *why)
{
    (void)context, (void)why;
    assert_int_equal(error, RAFT_IO); /* RAFT_CORRUPT would mean lost writes. */
    f->done_calls++;
}

static void a_founding_is_stored_again_after_a_full_disk_only(void **state)
{
    (void)state;
    for (int is_full = 0; is_full < 2; is_full++) {
        begin(3, (struct raft_node_options){.founded = 0});
        struct raft_native *node = raft_native_of(f->node);
        f->observer.failed = note_failure;
        raft_log_memory_fail(f->log, is_full ? RAFT_FULL : RAFT_IO);
        assert_false(raft_node_store_founding(node, OURS));
        raft_log_memory_fail(f->log, RAFT_OK);
        raft_node_advance(f->node, T - 1);
        assert_false(raft_node_store_founding(node, OURS));
        raft_node_advance(f->node, T);
        assert_int_equal(raft_node_store_founding(node, OURS), is_full);
        assert_int_equal(raft_node_founding(f->node), is_full ? OURS : 0);
        assert_int_equal(f->done_calls, !is_full);
    }
}

/* Starts the node again, on a copy of its log unless `random` is 0. */
static void restart_on(uint64_t random, uint32_t founders, struct raft_node_options options)
{
    struct raft_log *log = raft_log_memory_copy(f->log, random);
    raft_node_destroy(&f->node);
    raft_comms_destroy(&f->comms);
    raft_log_close(&f->log);
    f->log = log;
    wanted = options;
    build(f, founders, 0);
    complete_all(f);
}

static void the_option_says_which_folder_counts_as_a_copy(void **state)
{
    static const struct {
        enum raft_copies copies;
        bool is_copied, counts_as_copy;
    } rows[] = {{RAFT_COPIES_DETECT, false, false},
                {RAFT_COPIES_DETECT, true, true},
                {RAFT_COPIES_ASSUME, false, true},
                {RAFT_COPIES_TRUST, true, false}};
    (void)state;
    begin(3, (struct raft_node_options){.founded = OURS, .copies = RAFT_COPIES_ASSUME});
    assert_false(raft_node_is_unregistered(f->node)); /* the first start */
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        begin_member();
        restart_on(rows[i].is_copied ? 8 : 0, 3,
                   (struct raft_node_options){.copies = rows[i].copies});
        assert_int_equal(raft_node_is_unregistered(f->node), rows[i].counts_as_copy);
        assert_waits(rows[i].counts_as_copy ? RAFT_WAIT_COPY : RAFT_WAIT_NOTHING,
                     rows[i].counts_as_copy);
        deliver(3, stamp_of(3, OURS), make_vote(2, 1));
        assert_int_equal(read_status().vote, rows[i].counts_as_copy ? 0 : 3);
    }
}

static void a_copy_names_what_it_waits_for_and_campaigns_after_8_timeouts(void **state)
{
    enum { LISTENS = 2 * T + T / 10 };
    struct raft_node_options options = {.founded = 0};
    (void)state;
    assert_true(raft_config_set(&options.others, 4, RAFT_MEMBER_LEARNER));
    assert_true(raft_config_set(&options.others, 5, RAFT_MEMBER_VOTER)); /* a removed founder */
    begin_member();
    restart_on(8, 3, options);
    hear(2, 'r', (struct raft_state){.commit = 9});
    raft_node_advance(f->node, LISTENS - 1);
    assert_waits(RAFT_WAIT_COPY, 1);
    raft_node_advance(f->node, LISTENS);
    assert_waits(RAFT_WAIT_SILENT, 4);
    hear(4, 'r', (struct raft_state){.commit = 2});
    assert_waits(RAFT_WAIT_AHEAD, 4);
    hear(4, 'r', (struct raft_state){.commit = 1});
    assert_waits(RAFT_WAIT_ABSENT, 3);
    raft_node_advance(f->node, 8 * T - 1);
    hear(3, 'r', (struct raft_state){.commit = 1});
    hear(4, 'r', (struct raft_state){.commit = 1});
    raft_node_step(raft_native_of(f->node), &(struct raft_event){.type = RAFT_EVENT_TIME});
    assert_false(needs_all());
    raft_node_advance(f->node, 8 * T);
    assert_true(needs_all());
    deliver(2, stamp_of(2, OURS), make_append(1, 1));
    assert_false(needs_all());
    assert_waits(RAFT_WAIT_VOTE, 2);
}

static void a_restarted_only_voter_leads_unless_the_cluster_may_have_grown(void **state)
{
    static const struct {
        enum raft_copies copies;
        bool knows_other;
        raft_index commit; /* of that node */
        bool leads_at_once, leads_later;
    } rows[] = {{RAFT_COPIES_DETECT, false, 0, true, true},
                {RAFT_COPIES_DETECT, true, 0, false, true},
                {RAFT_COPIES_DETECT, true, 2, false, false},
                {RAFT_COPIES_ASSUME, false, 0, false, false}};
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct raft_node_options options = {.copies = rows[i].copies};
        (void)raft_config_set(&options.others, 2, rows[i].knows_other ? RAFT_MEMBER_LEARNER : 0);
        begin(1, (struct raft_node_options){.founded = OURS});
        run_until(SECOND);
        assert_int_equal(read_status().last, 1);
        restart_on(0, 1, options);
        assert_int_equal(read_status().role == RAFT_ROLE_LEADER, rows[i].leads_at_once);
        if (rows[i].commit != 0) {
            hear(2, 'r', (struct raft_state){.commit = rows[i].commit});
        }
        run_until(SECOND);
        assert_int_equal(read_status().role == RAFT_ROLE_LEADER, rows[i].leads_later);
    }
    assert_waits(RAFT_WAIT_ALONE, 1);
}

static void a_winner_registers_copies_but_no_emptied_folder(void **state)
{
    (void)state;
    begin_with("rce", (struct raft_node_options){.founded = OURS});
    const struct raft_voter_folders *named = &raft_native_of(f->node)->folders.voter_folders;
    raft_node_copies_register(raft_native_of(f->node));
    assert_int_equal(named->voters[1].folder, raft_folder_of_copy(raft_folder_derive(OURS, 2), 7));
    assert_int_equal(named->voters[2].folder, raft_folder_derive(OURS, 3));
    assert_int_equal(reports[RAFT_WAIT_ELECTED], 1);
}

static const struct raft_packet *find_vote(raft_id to)
{
    for (unsigned i = 0; i < f->sent_count; i++) {
        if (f->sent[i].kind == RAFT_PACKET_MESSAGE && f->sent[i].to == to) {
            return &f->sent[i];
        }
    }
    return nullptr;
}

static void an_election_of_copies_needs_each_vote_and_registers_them(void **state)
{
    struct raft_packet asked[2];
    (void)state;
    begin_with("rcc", (struct raft_node_options){.founded = OURS});
    f->sent_count = 0;
    raft_node_campaign(f->node);
    complete_all(f);
    asked[0] = *find_vote(2);
    asked[1] = *find_vote(3);
    for (raft_id id = 2; id <= 3; id++) {
        const struct raft_packet *request = &asked[id - 2];
        const uint64_t copy = raft_folder_of_copy(raft_folder_derive(OURS, id), 7);
        assert_int_equal(request->stamp.expects, copy);
        assert_int_equal(read_status().role, RAFT_ROLE_CANDIDATE);
        deliver(id, (struct raft_stamp){.founding = OURS, .folder = copy},
                as_message((struct raft_message){.type = RAFT_MESSAGE_VOTE_REPLY,
                                                 .term = request->message.term,
                                                 .id = request->message.id,
                                                 .vote_reply.granted = true}));
    }
    assert_true(read_status().role == RAFT_ROLE_LEADER && reports[RAFT_WAIT_ELECTED] == 1);
    assert_int_equal(raft_native_of(f->node)->folders.voter_folders.voters[2].folder,
                     asked[1].stamp.expects);
}

static void an_emptied_node_campaigns_among_copies_only_after_8_timeouts(void **state)
{
    (void)state;
    begin(3, (struct raft_node_options){.founded = 0});
    deliver(2, stamp_of(2, OURS), make_append(1, 1));
    hear(2, 'c', (struct raft_state){.commit = 1});
    hear(3, 'c', (struct raft_state){.commit = 1});
    raft_node_advance(f->node, 8 * T - 1);
    assert_false(needs_all());
    raft_node_advance(f->node, 8 * T);
    assert_true(needs_all());
}

static void without_a_leader_a_node_names_the_lost_folder(void **state)
{
    (void)state;
    begin_with("rr", (struct raft_node_options){.founded = OURS});
    assert_waits(RAFT_WAIT_NOTHING, 0);
    begin_with("rre", (struct raft_node_options){.founded = OURS});
    assert_waits(RAFT_WAIT_VOTERS, 3);
    begin_with("rcee", (struct raft_node_options){.founded = OURS}); /* The copy cannot help. */
    assert_waits(RAFT_WAIT_VOTERS, 3);
    begin(3, (struct raft_node_options){.founded = 0});
    deliver(2, stamp_of(2, OURS), make_append(1, 1));
    assert_waits(RAFT_WAIT_VOTE, 2);
    run_until(3 * T);
    assert_waits(RAFT_WAIT_LEADER, 0);
}

static void a_new_configuration_keeps_the_folders_of_its_voters(void **state)
{
    struct raft_config config;
    (void)state;
    begin_with("rre", (struct raft_node_options){.founded = OURS});
    struct raft_native *node = raft_native_of(f->node);
    raft_config_voters(&config, 5);
    assert_true(raft_config_set(&config, 6, RAFT_MEMBER_LEARNER));
    raft_node_peer_info(node, 4)->folder = 41; /* It has got entries with another folder. */
    raft_node_peer_info(node, 4)->counted_folder = 40;
    raft_node_peer_info(node, 5)->folder = 50;
    raft_node_folders_assign(node, &config, 2);
    const struct raft_voter_folders *named = &node->folders.voter_folders;
    assert_true(named->count == 5 && named->founding == OURS);
    assert_int_equal(named->voters[2].folder, raft_folder_derive(OURS, 3));
    assert_true(named->voters[3].folder == 40 && named->voters[4].folder == 50);
}

static void no_entry_is_stored_before_its_founding(void **state)
{
    (void)state;
    begin(3, (struct raft_node_options){.founded = 0});
    raft_log_memory_fail(f->log, RAFT_FULL);
    deliver(2, stamp_of(2, OURS), make_append(1, 1));
    raft_log_memory_fail(f->log, RAFT_OK);
    assert_int_equal(read_status().last, 0);
    raft_node_advance(f->node, T);
    deliver(2, stamp_of(2, OURS), make_append(1, 1));
    assert_true(read_status().last == 1 && read_founding() == OURS);
}

static void a_node_whose_disk_has_lost_all_entries_is_not_empty(void **state)
{
    (void)state;
    begin_member();
    raft_log_memory_lose(f->log, 0);
    restart_on(0, 3, (struct raft_node_options){.founded = 0});
    deliver(3, stamp_of(3, THEIRS), make_append(2, 1));
    assert_true(read_founding() == OURS && read_status().last == 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(copies_vote_if_all_nodes_answer_and_a_majority_has_data),
        cmocka_unit_test(copies_do_not_vote_while_a_later_node_may_have_more),
        cmocka_unit_test(a_founding_is_stored_again_after_a_full_disk_only),
        cmocka_unit_test(the_option_says_which_folder_counts_as_a_copy),
        cmocka_unit_test(a_copy_names_what_it_waits_for_and_campaigns_after_8_timeouts),
        cmocka_unit_test(a_restarted_only_voter_leads_unless_the_cluster_may_have_grown),
        cmocka_unit_test(a_winner_registers_copies_but_no_emptied_folder),
        cmocka_unit_test(an_election_of_copies_needs_each_vote_and_registers_them),
        cmocka_unit_test(an_emptied_node_campaigns_among_copies_only_after_8_timeouts),
        cmocka_unit_test(without_a_leader_a_node_names_the_lost_folder),
        cmocka_unit_test(a_new_configuration_keeps_the_folders_of_its_voters),
        cmocka_unit_test(no_entry_is_stored_before_its_founding),
        cmocka_unit_test(a_node_whose_disk_has_lost_all_entries_is_not_empty),
    };
    return cmocka_run_group_tests(tests, nullptr, end);
}
