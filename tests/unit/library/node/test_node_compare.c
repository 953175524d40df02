/* SPDX-License-Identifier: MIT
 *
 * Which node is named when states differ or data is lost, how surely, and until when.
 */
#include "node/internal.h"
#include "unit/library/node/node_loop_fixture.h"

enum { MINE = 5, THEIRS = 70 }; /* incarnations */

static struct raft_node_difference reported; /* the newest report */
static unsigned reports;

static void note_differs(void *context, const struct raft_node_difference *difference)
{
    (void)context;
    reported = *difference;
    reports++;
}

static void compare_states(struct fixture *f)
{
    raft_native_of(f->node)->options.compares = true;
    f->observer.differs = note_differs;
    reports = 0;
}

/* Answers the requests of this type that were sent so far, as their receivers. */
static void agree(struct fixture *f, enum raft_message_type type)
{
    complete_all(f);
    for (unsigned i = 0, count = f->sent_count; i < count; i++) {
        const struct raft_message *request = &f->sent[i].message;
        if (f->sent[i].kind != RAFT_PACKET_MESSAGE || request->type != type) {
            continue;
        }
        struct raft_message reply = {.type = RAFT_MESSAGE_VOTE_REPLY,
                                     .from = request->to,
                                     .to = 1,
                                     .term = request->term,
                                     .id = request->id,
                                     .vote_reply.granted = true};
        if (type == RAFT_MESSAGE_APPEND) {
            raft_index last = request->append.prev_index + request->append.count;
            reply.type = RAFT_MESSAGE_APPEND_REPLY;
            reply.append_reply =
                (struct raft_append_reply){.ok = true, .index = last, .last = last};
        }
        receive(f, &reply);
    }
}

/* The node leads and has applied entry 1. */
static void lead_all(struct fixture *f, uint32_t voters)
{
    build(f, voters, 0);
    raft_node_campaign(f->node);
    agree(f, RAFT_MESSAGE_VOTE);
    compare_states(f);
    agree(f, RAFT_MESSAGE_APPEND);
    assert_int_equal(raft_native_of(f->node)->applied, 1);
}

static void apply_next(struct fixture *f)
{
    raft_index applied = raft_native_of(f->node)->applied;
    f->sent_count = 0;
    request(f, applied, applied, put_command("v"));
    agree(f, RAFT_MESSAGE_APPEND);
    assert_int_equal(raft_native_of(f->node)->applied, applied + 1);
}

/* Returns the node's answer. */
static struct raft_state hear(struct fixture *f, raft_id from, uint64_t incarnation,
                              struct raft_state state)
{
    struct raft_packet packet = {
        .kind = RAFT_PACKET_STATE, .from = from, .to = 1, .incarnation = incarnation};
    packet.state = state;
    packet.state.asks = true;
    f->sent_count = 0;
    raft_comms_memory_deliver(f->comms, &packet, &(struct raft_address){.bytes = 0});
    return find_sent(f, RAFT_PACKET_STATE, RAFT_MESSAGE_VOTE)->state;
}

/* '=' is the node's present state, and each letter another one. */
static struct raft_state make_state(const struct fixture *f, char letter)
{
    const struct raft_native *node = raft_native_of(f->node);
    return (struct raft_state){
        .known = MINE,
        .digests = {{node->applied, raft_node_digest(node) + (uint64_t)(letter - '=')}}};
}

/* One character for each node: S = it surely differs, ? = it may, L = it has lost its data. */
static void assert_verdicts(const struct fixture *f, const char *expected)
{
    struct raft_node_difference list[RAFT_NODES_MAX];
    char found[] = ".........";
    uint32_t count = raft_node_differences(f->node, list);
    found[strlen(expected)] = '\0';
    for (uint32_t i = 0; i < count; i++) {
        assert_in_range(list[i].node, 1, strlen(expected));
        found[list[i].node - 1] = "?SL"[list[i].lost != 0 ? 2 : list[i].is_sure];
    }
    assert_string_equal(found, expected);
}

static void only_a_majority_makes_a_verdict_sure(void **state)
{
    static const char *const rows[][2] = {
        /* The states of n1, n2, ..; - is a silent node. */
        {"=a", ".?"},       {"===", "..."},     {"=a=", ".S."},     {"==a", "..S"},
        {"=aa", "S.."},     {"=ab", ".??"},     {"=a-", "..."},     {"=a=-", "...."},
        {"=a==", ".S.."},   {"=aa=", ".??."},   {"=aaa", "S..."},   {"=a=--", "....."},
        {"=a==-", ".S..."}, {"=aa==", ".SS.."}, {"=aaa-", "S...."}, {"=aab=", ".???."},
    };
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        const char *states = rows[i][0];
        lead_all(*state, (uint32_t)strlen(states));
        for (raft_id id = 2; id <= strlen(states) && states[id - 1] != '-'; id++) {
            (void)hear(*state, id, THEIRS, make_state(*state, states[id - 1]));
        }
        assert_verdicts(*state, rows[i][1]);
        assert_int_equal(tear_down(state) + set_up(state), 0);
    }
}

static void assert_report(unsigned count, struct raft_node_difference expected)
{
    assert_int_equal(reports, count);
    assert_int_equal(reported.node, expected.node);
    assert_int_equal(reported.other, expected.other);
    assert_int_equal(reported.differs, expected.differs);
    assert_int_equal(reported.equal, expected.equal);
    assert_int_equal(reported.is_sure, expected.is_sure);
    assert_int_equal(reported.lost, expected.lost);
    assert_int_equal(reported.heals, expected.heals);
    assert_int_equal(reported.is_over, expected.is_over);
}

static void a_follower_is_reported_after_a_wait_and_again_when_it_is_sure(void **state)
{
    struct fixture *f = *state;
    struct raft_node_difference expected = {.node = 2, .other = 1, .differs = 2, .equal = 1};
    lead_all(f, 3);
    (void)hear(f, 2, THEIRS, make_state(f, '='));
    (void)hear(f, 3, THEIRS, make_state(f, '=')); /* It says nothing about entry 2. */
    apply_next(f);
    (void)hear(f, 2, THEIRS, make_state(f, 'a'));
    raft_node_advance(f->node, 10 * T - 1);
    (void)hear(f, 2, THEIRS, make_state(f, 'a'));
    assert_int_equal(reports, 0);
    raft_node_advance(f->node, 10 * T);
    (void)hear(f, 2, THEIRS, make_state(f, 'a'));
    assert_int_equal(hear(f, 2, THEIRS, make_state(f, 'a')).differs, 0); /* It may be right. */
    assert_report(1, expected);
    apply_next(f);
    (void)hear(f, 2, THEIRS, make_state(f, 'a'));
    (void)hear(f, 3, THEIRS, make_state(f, '='));
    const struct raft_state verdict = hear(f, 2, THEIRS, make_state(f, 'a'));
    assert_int_equal(verdict.differs, 2);
    assert_int_equal(verdict.equal, 1);
    expected.is_sure = true;
    assert_report(2, expected);
    apply_next(f);
    (void)hear(f, 2, THEIRS, make_state(f, '='));
    assert_verdicts(f, "...");
    assert_int_equal(hear(f, 2, THEIRS, make_state(f, '=')).equal, 4);
}

static void a_verdict_holds_for_one_process_and_one_leadership(void **state)
{
    struct fixture *f = *state;
    lead_all(f, 3);
    (void)hear(f, 2, THEIRS, make_state(f, 'a'));
    (void)hear(f, 3, THEIRS, make_state(f, '='));
    assert_int_equal(hear(f, 2, THEIRS + 1, (struct raft_state){.known = MINE}).differs, 0);
    assert_verdicts(f, "...");
    (void)hear(f, 2, THEIRS + 1, make_state(f, 'a'));
    assert_verdicts(f, ".S.");
    assert_int_equal(reports, 2);
    receive(f, &(struct raft_message){.type = RAFT_MESSAGE_APPEND, .from = 3, .to = 1, .term = 9});
    (void)hear(f, 2, THEIRS + 1, make_state(f, 'a'));
    assert_verdicts(f, "...");
}

static void a_leader_differs_until_a_majority_has_its_state(void **state)
{
    struct fixture *f = *state;
    lead_all(f, 3);
    const struct raft_state other = make_state(f, 'a');
    (void)hear(f, 2, THEIRS, other);
    (void)hear(f, 3, THEIRS, other);
    assert_report(
        1, (struct raft_node_difference){.node = 1, .other = 2, .differs = 1, .is_sure = true});
    (void)hear(f, 2, THEIRS + 1, make_state(f, '=')); /* Only a later entry counts. */
    assert_true(raft_node_has_diverged(raft_native_of(f->node)));
}

/* The leader keeps the digests after each 64th entry. */
static void a_follower_that_lags_is_compared_at_an_older_entry(void **state)
{
    struct fixture *f = *state;
    struct raft_state lagging = {.known = MINE, .digests = {{65, 1}}};
    lead_all(f, 2);
    while (raft_native_of(f->node)->applied < 64) {
        apply_next(f);
    }
    lagging.digests[1] = make_state(f, '=').digests[0];
    apply_next(f);
    apply_next(f);
    const struct raft_state own = hear(f, 2, THEIRS, lagging);
    assert_int_equal(own.digests[0].index, 66);
    assert_memory_equal(&own.digests[1], &lagging.digests[1], sizeof own.digests[1]);
    assert_int_equal(own.digests[2].index, 0);
    assert_verdicts(f, "..");
    lagging.digests[0] = make_state(f, 'a').digests[0];
    (void)hear(f, 2, THEIRS + 1, lagging);
    assert_report(1,
                  (struct raft_node_difference){.node = 2, .other = 1, .differs = 66, .equal = 64});
}

static void a_follower_differs_until_a_later_entry_is_equal(void **state)
{
    struct fixture *f = *state;
    build(f, 3, 0);
    compare_states(f);
    (void)hear(f, 2, THEIRS, (struct raft_state){.known = MINE + 1, .differs = 9});
    assert_verdicts(f, "...");
    for (unsigned round = 0; round < 2; round++) {
        (void)hear(f, 2, THEIRS, (struct raft_state){.known = MINE, .differs = 9, .equal = 7});
        (void)hear(f, 3, THEIRS, (struct raft_state){.known = MINE, .equal = 9});
        assert_verdicts(f, "S..");
        assert_report(2 * round + 1,
                      (struct raft_node_difference){
                          .node = 1, .other = 2, .differs = 9, .equal = 7, .is_sure = true});
        (void)hear(f, 3, THEIRS, (struct raft_state){.known = MINE, .equal = 10});
        assert_verdicts(f, "...");
        assert_report(2 * round + 2, (struct raft_node_difference){.node = 1, .is_over = true});
    }
}

static void restart_after(struct fixture *f, void (*recall)(struct raft_node *, raft_index))
{
    const struct raft_node_options options = choose_node_options(3, T);
    const struct raft_node_ports ports = {.log = f->log, .writer = &f->writer, .comms = f->comms};
    raft_node_destroy(&f->node);
    f->node = make_node(&options, ports, &f->app);
    compare_states(f);
    raft_node_observe(f->node, &f->observer);
    recall(f->node, 9);
    assert_int_equal(raft_node_start(f->node, 0), RAFT_OK);
}

static void a_restart_keeps_a_fault_unless_the_log_is_new(void **state)
{
    struct fixture *f = *state;
    build(f, 3, 0);
    restart_after(f, raft_node_recall_loss);
    assert_verdicts(f, "...");
    restart_after(f, raft_node_recall_difference);
    assert_verdicts(f, "...");
    assert_int_equal(raft_log_write(f->log, &(struct raft_log_write){.term = 1}, 1), RAFT_OK);
    restart_after(f, raft_node_recall_loss);
    assert_verdicts(f, "L..");
    assert_int_equal(reports, 1);
    assert_int_equal(hear(f, 2, THEIRS, (struct raft_state){.known = MINE}).lost, 9);
    restart_after(f, raft_node_recall_difference);
    (void)hear(f, 2, THEIRS, (struct raft_state){.known = MINE, .equal = 8});
    assert_report(1, (struct raft_node_difference){.node = 1, .differs = 9, .is_sure = true});
    (void)hear(f, 2, THEIRS, (struct raft_state){.known = MINE, .equal = 9}); /* applied anew */
    assert_report(2, (struct raft_node_difference){.node = 1, .is_over = true});
}

static void a_leader_reports_a_loss_once_for_each_process(void **state)
{
    struct fixture *f = *state;
    const struct raft_state lost = {.known = MINE, .lost = 2};
    const struct raft_node_difference expected = {
        .node = 2, .other = 1, .is_sure = true, .lost = 2};
    lead_all(f, 3);
    apply_next(f);
    assert_int_equal(hear(f, 2, THEIRS, lost).former, 2); /* An earlier process has acknowledged. */
    (void)hear(f, 2, THEIRS, lost);
    assert_report(1, expected);
    (void)hear(f, 2, THEIRS + 1, lost);
    assert_report(2, expected);
    (void)hear(f, 7, THEIRS, lost); /* no member */
    assert_verdicts(f, ".L.");
    (void)hear(f, 2, THEIRS + 1, (struct raft_state){.known = MINE});
    assert_verdicts(f, "...");
}

/* Returns whether the node answers with a state packet. */
static bool hear_reply(struct fixture *f, raft_time now)
{
    const struct raft_packet packet = {
        .kind = RAFT_PACKET_MESSAGE,
        .from = 2,
        .to = 1,
        .incarnation = THEIRS,
        .message = {.type = RAFT_MESSAGE_VOTE_REPLY, .from = 2, .to = 1, .term = 1}};
    f->sent_count = 0;
    raft_node_advance(f->node, now);
    raft_comms_memory_deliver(f->comms, &packet, &(struct raft_address){.bytes = 0});
    return find_sent(f, RAFT_PACKET_STATE, RAFT_MESSAGE_VOTE) != nullptr;
}

/* The followers of an idle cluster send no more state packets. */
static void any_message_ends_the_wait_for_a_majority_and_gets_the_verdict(void **state)
{
    struct fixture *f = *state;
    unsigned verdicts = 0;
    lead_all(f, 3);
    (void)hear(f, 2, THEIRS, make_state(f, 'a'));
    assert_false(hear_reply(f, 10 * T - 1));
    assert_verdicts(f, "...");
    assert_false(hear_reply(f, 10 * T));
    assert_verdicts(f, ".?.");
    (void)hear(f, 3, THEIRS, make_state(f, '='));
    for (raft_time now = 10 * T; now < 20 * T; now += T) {
        verdicts += hear_reply(f, now);
        assert_false(hear_reply(f, now + 4 * T / 10 - 1));
    }
    assert_int_equal(verdicts, RAFT_NODE_STATE_REPEATS);
}

static void two_followers_are_compared_only_at_the_same_entry(void **state)
{
    struct fixture *f = *state;
    lead_all(f, 3);
    struct raft_state other = make_state(f, 'a');
    (void)hear(f, 2, THEIRS, other);
    apply_next(f);
    other.digests[0].index++;
    (void)hear(f, 3, THEIRS, other);
    assert_verdicts(f, "...");
    (void)hear(f, 2, THEIRS, other);
    assert_verdicts(f, "S..");
}

static void older_digests_are_kept_at_longer_distances(void **state)
{
    struct fixture *f = *state;
    struct raft_digest digest;
    const raft_index last = 1024 * (RAFT_NODE_DIGESTS + 16);
    lead_all(f, 2);
    apply_next(f);
    struct raft_native *node = raft_native_of(f->node);
    for (node->applied = 64; node->applied <= last; node->applied += 64) {
        raft_node_state_keep_digest(node);
    }
    node->applied = 2;
    assert_true(raft_node_state_find_digest(node, last - 64, &digest));
    assert_true(raft_node_state_find_digest(node, 17 * 1024, &digest));
    assert_false(raft_node_state_find_digest(node, 17 * 1024 + 64, &digest));
    assert_true(raft_node_state_find_digest(node, 16384, &digest));
    assert_false(raft_node_state_find_digest(node, 15 * 1024, &digest));
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
    const struct CMUnitTest tests[] = {
        TEST(only_a_majority_makes_a_verdict_sure),
        TEST(a_follower_is_reported_after_a_wait_and_again_when_it_is_sure),
        TEST(a_verdict_holds_for_one_process_and_one_leadership),
        TEST(a_leader_differs_until_a_majority_has_its_state),
        TEST(a_follower_that_lags_is_compared_at_an_older_entry),
        TEST(a_follower_differs_until_a_later_entry_is_equal),
        TEST(a_restart_keeps_a_fault_unless_the_log_is_new),
        TEST(a_leader_reports_a_loss_once_for_each_process),
        TEST(any_message_ends_the_wait_for_a_majority_and_gets_the_verdict),
        TEST(two_followers_are_compared_only_at_the_same_entry),
        TEST(older_digests_are_kept_at_longer_distances),
    };
#undef TEST
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
