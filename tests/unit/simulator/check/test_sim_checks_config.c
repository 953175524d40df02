/* SPDX-License-Identifier: MIT
 *
 * Configurations in the checkers: quorums, compared with a search through all sets, and histories
 * of membership changes, correct and wrong.
 */
#include "unit/simulator/check/audit_fixture.h"

enum { V = 1, O = 2, L = 4, J = 8 };

struct payload {
    uint8_t bytes[1 + 5 * 8];
    struct raft_entry entry;
};

/* A configuration entry: flags[i] of node i + 1, 0 = no member. */
static struct raft_entry config(struct payload *payload, raft_index index, raft_term term,
                                const uint8_t flags[5])
{
    uint8_t *byte = payload->bytes + 1;
    payload->bytes[0] = 0;
    for (uint8_t i = 0; i < 5; i++) {
        if (flags[i] == 0) {
            continue;
        }
        payload->bytes[0]++;
        *byte++ = (uint8_t)(i + 1);
        *byte++ = 0;
        *byte++ = 0;
        *byte++ = 0;
        *byte++ = flags[i];
    }
    return (struct raft_entry){.index = index,
                               .term = term,
                               .type = RAFT_ENTRY_CONFIG,
                               .bytes = (uint32_t)(byte - payload->bytes),
                               .data = payload->bytes};
}

static const uint8_t four[5] = {V, V, V, V, 0};
static const uint8_t five[5] = {V, V, V, V, V};
static const uint8_t joint[5] = {V | O, O, O, V, V};
static const uint8_t after_joint[5] = {V, 0, 0, V, V};

/* Searches all pairs of sets for two quorums without a common node. */
static bool can_miss(const struct raft_check_config *a, const struct raft_check_config *b)
{
    for (uint64_t set = 0; set < 32; set++) {
        if (raft_check_config_is_quorum(a, set) && raft_check_config_is_quorum(b, ~set & 31)) {
            return true;
        }
    }
    return false;
}

static void simple_quorums_intersect_or_not(void **state)
{
    (void)state;
    for (uint64_t a = 1; a < 32; a++) {
        for (uint64_t b = 1; b < 32; b++) {
            struct raft_check_config first = {.voters = a};
            struct raft_check_config second = {.voters = b};
            assert_true(raft_check_config_intersect(&first, &second) == !can_miss(&first, &second));
        }
    }
}

/* If the check says that two joint configurations intersect, each two of their quorums must have a
 * common node. */
static void joint_quorums_intersect(void **state)
{
    (void)state;
    for (uint64_t a = 1; a < 32; a++) {
        for (uint64_t b = 1; b < 32; b++) {
            struct raft_check_config both = {.voters = a, .old = b};
            struct raft_check_config new_half = {.voters = a};
            struct raft_check_config old_half = {.voters = b};
            assert_true(raft_check_config_intersect(&both, &new_half));
            assert_true(raft_check_config_intersect(&old_half, &both));
            assert_false(can_miss(&both, &new_half));
            for (uint64_t c = 1; c < 32; c++) {
                struct raft_check_config other = {.voters = c};
                if (raft_check_config_intersect(&both, &other)) {
                    assert_false(can_miss(&both, &other));
                }
            }
        }
    }
}

static void a_set_intersects_every_quorum_or_not(void **state)
{
    struct raft_check_config even = {.voters = 15};
    (void)state;
    assert_true(raft_check_config_is_met(&even, 3));
    assert_false(raft_check_config_is_quorum(&even, 3));
    assert_false(raft_check_config_is_met(&even, 1));
}

static void malformed_payloads_are_refused(void **state)
{
    static const uint8_t bad[][11] = {{1, 1, 0, 0, 0},     {1, 0, 0, 0, 0, 1}, {1, 65, 0, 0, 0, 1},
                                      {1, 1, 0, 0, 0, 16}, {1, 1, 0, 0, 0, 0}, {1, 1, 1, 0, 0, 1},
                                      {1, 1, 0, 1, 0, 1},  {1, 1, 0, 0, 1, 1}};
    static const uint32_t bytes[] = {5, 6, 6, 6, 6, 6, 6, 6};
    struct raft_check_config decoded;
    (void)state;
    for (size_t i = 0; i < sizeof bytes / sizeof bytes[0]; i++) {
        struct raft_entry entry = {.type = RAFT_ENTRY_CONFIG, .bytes = bytes[i], .data = bad[i]};
        decoded = (struct raft_check_config){0};
        assert_false(raft_check_config_decode(&entry, &decoded));
    }
}

/* Several changes, one of them joint, each committed by the right quorums. */
static void correct_changes_are_accepted(void **state)
{
    struct fixture f;
    struct payload p;
    (void)state;
    begin_led(&f);
    struct raft_entry entry = config(&p, 2, 1, joint);
    store_all(&f, entry);
    show(&f, RAFT_ON_START, 4, 0);
    see(&f, (struct raft_check_event){.kind = RAFT_ON_TERM, .id = 4, .term = 1});
    store(&f, 4, make_entry(1, 1, nullptr));
    store(&f, 4, entry);
    commit(&f, 1, 2);
    entry = config(&p, 3, 1, after_joint);
    store(&f, 1, entry);
    store(&f, 4, entry);
    commit(&f, 1, 3);
    expect_fine(&f);
    end(&f);
}

static void a_change_to_a_disjoint_configuration(void **state)
{
    struct fixture f;
    struct payload p;
    (void)state;
    begin_led(&f);
    append(&f, 1, config(&p, 2, 1, after_joint));
    expect_broken(&f, "configuration safety");
    end(&f);
}

static void a_second_change_before_the_first_is_committed(void **state)
{
    struct fixture f;
    struct payload p;
    (void)state;
    begin_led(&f);
    store(&f, 1, config(&p, 2, 1, four));
    append(&f, 1, config(&p, 3, 1, five));
    expect_broken(&f, "configuration safety");
    end(&f);
}

/* A new leader changes the configuration before its no-op is committed: the error that was
 * published in 2015. */
static void a_change_before_the_noop_is_committed(void **state)
{
    struct fixture f;
    struct payload p;
    (void)state;
    begin_led(&f);
    elect(&f, 2, 2);
    store(&f, 2, make_entry(2, 2, nullptr));
    append(&f, 2, config(&p, 3, 2, four));
    expect_broken(&f, "configuration safety");
    end(&f);
}

static void a_joint_configuration_followed_by_a_wrong_one(void **state)
{
    struct fixture f;
    struct payload p;
    (void)state;
    begin_led(&f);
    append(&f, 2, config(&p, 2, 1, joint));
    append(&f, 2, config(&p, 3, 1, five));
    expect_broken(&f, "configuration safety");
    end(&f);
}

static void an_entry_without_a_configuration(void **state)
{
    struct fixture f;
    struct raft_entry entry = make_entry(2, 1, "x");
    (void)state;
    begin_led(&f);
    entry.type = RAFT_ENTRY_CONFIG;
    append(&f, 1, entry);
    expect_broken(&f, "configuration safety");
    end(&f);
}

/* A majority of all nodes is not a majority of the new half. */
static void a_joint_commit_without_a_majority_of_each_half(void **state)
{
    struct fixture f;
    struct payload p;
    (void)state;
    begin_led(&f);
    store_all(&f, config(&p, 2, 1, joint));
    commit(&f, 1, 2);
    expect_broken(&f, "commitment");
    end(&f);
}

/* A leader may append the next configuration in the same step in which it commits the last one. */
static void a_change_in_the_step_of_a_commit_is_accepted(void **state)
{
    struct fixture f;
    struct payload p;
    (void)state;
    begin_led(&f);
    store(&f, 1, make_entry(2, 1, "a"));
    store(&f, 2, make_entry(2, 1, "a"));
    append(&f, 1, config(&p, 3, 1, four));
    commit(&f, 1, 2);
    expect_fine(&f);
    end(&f);
}

/* A learner's disk does not count. */
static void a_commit_that_counts_a_learner(void **state)
{
    static const uint8_t flags[5] = {V, V, V, L, 0};
    struct fixture f;
    struct payload p;
    (void)state;
    begin_led(&f);
    show(&f, RAFT_ON_START, 4, 0);
    store(&f, 4, make_entry(1, 1, nullptr));
    store(&f, 1, config(&p, 2, 1, flags));
    store(&f, 4, p.bytes[0] == 4 ? config(&p, 2, 1, flags) : make_entry(2, 1, nullptr));
    commit(&f, 1, 2);
    expect_broken(&f, "commitment");
    end(&f);
}

/* A configuration that was removed from a log does not count any more. */
static void a_removed_configuration_does_not_count(void **state)
{
    struct fixture f;
    struct payload p;
    (void)state;
    begin_led(&f);
    store(&f, 1, config(&p, 2, 1, four));
    elect(&f, 2, 2);
    struct raft_entry noop = make_entry(2, 2, nullptr);
    struct raft_log_write write = {
        .term = 2, .vote = 0, .truncate = 2, .entries = &noop, .count = 1};
    store(&f, 2, noop);
    become(&f, 1, RAFT_ROLE_FOLLOWER, 2);
    show(&f, RAFT_ON_TRUNCATE, 1, 2);
    append(&f, 1, noop);
    see(&f, (struct raft_check_event){.kind = RAFT_ON_DURABLE, .id = 1, .write = &write});
    commit(&f, 2, 2);
    expect_fine(&f);
    assert_int_equal(raft_audit_config(f.audit, &f.audit->nodes[0]->chain, 9)->voters, 7);
    end(&f);
}

/* The node still uses a configuration that was removed from its log. */
static void a_node_that_uses_a_removed_configuration(void **state)
{
    struct fixture f;
    struct payload p;
    (void)state;
    begin_led(&f);
    append(&f, 3, config(&p, 2, 1, four));
    see(&f, (struct raft_check_event){.kind = RAFT_ON_CONFIG, .id = 3, .index = 2, .set = 15});
    become(&f, 3, RAFT_ROLE_CANDIDATE, 1);
    expect_fine(&f);
    become(&f, 3, RAFT_ROLE_FOLLOWER, 1);
    show(&f, RAFT_ON_TRUNCATE, 3, 2);
    expect_fine(&f);
    become(&f, 3, RAFT_ROLE_CANDIDATE, 2);
    expect_broken(&f, "configuration safety");
    end(&f);
}

/* After disks are lost, a cluster needs a majority of each half, also after the joining nodes have
 * become voters. */
static void a_cluster_can_continue_or_not(void **state)
{
    static const struct raft_check_config three = {.voters = 7};
    static const struct raft_check_config both = {.voters = 7, .old = 24 | 1};
    static const struct raft_check_config more = {.voters = 7, .learners = 8, .joining = 8};
    (void)state;
    assert_true(raft_check_config_can_go_on(&three, 6));
    assert_false(raft_check_config_can_go_on(&three, 4));
    assert_true(raft_check_config_can_go_on(&both, 3 | 8));
    assert_false(raft_check_config_can_go_on(&both, 7));
    assert_true(raft_check_config_can_go_on(&more, 7));
    assert_true(raft_check_config_can_go_on(&more, 3 | 8));
    assert_false(raft_check_config_can_go_on(&more, 3)); /* Two of four voters are lost. */
}

/* n1 and n2 have entry 2, and the disk of n2 loses it: n2 still votes only for a log that has it.
 */
static void a_node_with_lost_entries_votes_as_before(void **state)
{
    struct fixture f;
    (void)state;
    begin_led(&f);
    store(&f, 1, make_entry(2, 1, "a"));
    store(&f, 2, make_entry(2, 1, "a"));
    assert_true(raft_audit_can_elect(f.audit, 7, 7));
    assert_false(raft_audit_can_elect(f.audit, 4, 7)); /* n3 */
    show(&f, RAFT_ON_CRASH, 2, 0);
    see(&f, (struct raft_check_event){.kind = RAFT_ON_LOSS, .id = 2, .index = 2});
    assert_true(raft_audit_can_elect(f.audit, 1, 3));
    assert_true(raft_audit_can_elect(f.audit, 1, 5));
    assert_false(raft_audit_can_elect(f.audit, 1, 1));
    assert_false(raft_audit_can_elect(f.audit, 2, 7));
    assert_false(raft_audit_can_elect(f.audit, 6, 6));
    show(&f, RAFT_ON_START, 4, 0); /* no voter */
    assert_false(raft_audit_can_elect(f.audit, 8, 15));
    end(&f);
}

/* An uncommitted configuration may become active, even if only messages of a crashed node contain
 * it. A configuration before the newest committed one cannot. */
static void the_cluster_can_continue_with_all_possible_configurations(void **state)
{
    static const uint8_t two[5] = {V, V, 0, 0, 0};
    struct fixture f;
    struct payload p;
    (void)state;
    begin_led(&f);
    assert_true(raft_audit_can_go_on(f.audit, 5));
    store(&f, 1, config(&p, 2, 1, two));
    assert_false(raft_audit_can_go_on(f.audit, 5));
    assert_true(raft_audit_can_go_on(f.audit, 3));
    show(&f, RAFT_ON_CRASH, 1, 0);
    assert_false(raft_audit_can_go_on(f.audit, 6));
    end(&f);
    begin_led(&f);
    store(&f, 1, config(&p, 2, 1, four));
    assert_false(raft_audit_can_go_on(f.audit, 3));
    store(&f, 2, config(&p, 2, 1, four));
    store(&f, 3, config(&p, 2, 1, four));
    commit(&f, 1, 2);
    expect_fine(&f);
    assert_false(raft_audit_can_go_on(f.audit, 3));
    assert_true(raft_audit_can_go_on(f.audit, 11));
    end(&f);
}

/* All nodes are healed and commit entries, but n4 has not become a voter. */
static void a_joining_member_that_is_not_promoted(void **state)
{
    static const uint8_t flags[5] = {V, V, V, L | J, 0};
    struct payload payload;
    struct fixture f;
    (void)state;
    begin_led(&f);
    show(&f, RAFT_ON_START, 4, 0);
    see(&f, (struct raft_check_event){.kind = RAFT_ON_HEALED, .set = 15});
    store_all(&f, config(&payload, 2, 1, flags));
    commit(&f, 1, 2);
    see(&f, (struct raft_check_event){.kind = RAFT_ON_DUE, .set = 15});
    expect_broken(&f, "liveness");
    end(&f);
}

static void expect_finding(struct fixture *f, const char *text)
{
    assert_string_equal(f->audit->failure + f->audit->finding, text);
    end(f);
}

static void only_the_same_members_may_be_the_first_entry_of_a_term(void **state)
{
    static const uint8_t flags[][5] = {{V, V, V}, {V, V, V, V}, {V, V, V, L}, {V | O, V | O, V}};
    struct payload payload;
    struct fixture f;
    (void)state;
    for (size_t i = 0; i < 5; i++) { /* In the last round the term has an entry already. */
        begin(&f);
        elect(&f, 1, 1);
        if (i == 4) {
            append(&f, 1, make_entry(1, 1, nullptr));
        }
        append(&f, 1, config(&payload, 1 + i / 4, 1, flags[i % 4]));
        assert_int_equal(strstr(f.audit->failure, "before an entry of its term") != nullptr, i > 0);
        end(&f);
    }
}

static void a_joint_configuration_is_followed_only_by_its_new_half(void **state)
{
    static const uint8_t wrong[][5] = {{V | O, 0, 0, V | O, V}, {V, V, 0, V, V}, {L}};
    struct payload payloads[2];
    struct fixture f;
    (void)state;
    for (size_t i = 0; i < 3; i++) {
        begin_led(&f);
        append(&f, 2, config(&payloads[0], 2, 1, joint));
        append(&f, 2, config(&payloads[1], 3, 1, wrong[i]));
        expect_finding(
            &f, i < 2 ? "joint configuration 2 is followed by an unrelated configuration at entry 3"
                      : "entry 3 on n2 contains no configuration");
    }
}

/* n1 and n4 are a quorum of the newest configuration, but n2 and n3 are one of the first. */
static void a_commit_must_meet_each_configuration_that_may_be_in_force(void **state)
{
    static const uint8_t three[5] = {V, V, 0, V};
    struct payload payloads[2];
    struct fixture f;
    (void)state;
    begin_led(&f);
    show(&f, RAFT_ON_START, 4, 0);
    store(&f, 4, make_entry(1, 1, nullptr));
    assert_true(raft_check_parse("configuration-safety", &f.audit->without, nullptr, 0));
    for (raft_id id = 1; id <= 4; id += 3) {
        store(&f, id, config(&payloads[0], 2, 1, four));
        store(&f, id, config(&payloads[1], 3, 1, three));
    }
    commit(&f, 1, 3);
    expect_finding(&f, "n1 commits entry 3, stored on n1 n4, but a quorum of configuration 0 "
                       "includes none of these nodes");
}

static void the_match_index_of_a_member_outlasts_a_change(void **state)
{
    static const uint8_t without_n3[5] = {V, V};
    struct payload payloads[2];
    struct fixture f;
    (void)state;
    begin_led(&f);
    assert_true(raft_check_parse("configuration-safety", &f.audit->without, nullptr, 0));
    for (raft_id peer = 2; peer <= 3; peer++) {
        see(&f,
            (struct raft_check_event){.kind = RAFT_ON_MATCH, .id = 1, .peer = peer, .index = 1});
    }
    append(&f, 1, config(&payloads[0], 2, 1, without_n3));
    append(&f, 1, config(&payloads[1], 3, 1, four));
    see(&f, (struct raft_check_event){.kind = RAFT_ON_MATCH, .id = 1, .peer = 3});
    see(&f, (struct raft_check_event){.kind = RAFT_ON_MATCH, .id = 1, .peer = 2});
    expect_finding(&f, "the match index of n2 at leader n1 goes back from 1 to 0");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(simple_quorums_intersect_or_not),
        cmocka_unit_test(joint_quorums_intersect),
        cmocka_unit_test(a_set_intersects_every_quorum_or_not),
        cmocka_unit_test(malformed_payloads_are_refused),
        cmocka_unit_test(correct_changes_are_accepted),
        cmocka_unit_test(a_change_to_a_disjoint_configuration),
        cmocka_unit_test(a_second_change_before_the_first_is_committed),
        cmocka_unit_test(a_change_before_the_noop_is_committed),
        cmocka_unit_test(a_joint_configuration_followed_by_a_wrong_one),
        cmocka_unit_test(an_entry_without_a_configuration),
        cmocka_unit_test(a_joint_commit_without_a_majority_of_each_half),
        cmocka_unit_test(a_change_in_the_step_of_a_commit_is_accepted),
        cmocka_unit_test(a_commit_that_counts_a_learner),
        cmocka_unit_test(a_removed_configuration_does_not_count),
        cmocka_unit_test(a_node_that_uses_a_removed_configuration),
        cmocka_unit_test(a_node_with_lost_entries_votes_as_before),
        cmocka_unit_test(a_cluster_can_continue_or_not),
        cmocka_unit_test(the_cluster_can_continue_with_all_possible_configurations),
        cmocka_unit_test(a_joining_member_that_is_not_promoted),
        cmocka_unit_test(only_the_same_members_may_be_the_first_entry_of_a_term),
        cmocka_unit_test(a_joint_configuration_is_followed_only_by_its_new_half),
        cmocka_unit_test(a_commit_must_meet_each_configuration_that_may_be_in_force),
        cmocka_unit_test(the_match_index_of_a_member_outlasts_a_change),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
