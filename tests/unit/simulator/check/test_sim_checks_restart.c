/* SPDX-License-Identifier: MIT
 *
 * What the checkers remember of a node that restarts. Each wrong history differs from a correct one
 * in one value.
 */
#include "unit/simulator/check/audit_fixture.h"

static void expect_text(struct fixture *f, const char *name, const char *text)
{
    expect_broken(f, name);
    assert_non_null(strstr(f->audit->failure, text));
}

/* n2 has promised term 2 and its vote for n1, and restarts with this disk. */
static void restart_with(struct fixture *f, raft_term term, raft_id vote)
{
    begin(f);
    elect(f, 1, 2);
    show(f, RAFT_ON_CRASH, 2, 0);
    raft_audit_node(f->audit, 2)->disk.term = term;
    raft_audit_node(f->audit, 2)->disk.vote = vote;
    show(f, RAFT_ON_START, 2, 0);
}

static void a_restarted_node_has_its_term_and_its_vote(void **state)
{
    static const struct {
        raft_term term;
        raft_id vote;
        const char *text; /* nullptr = correct */
    } disks[] = {{2, 1, nullptr},
                 {3, 0, nullptr},
                 {1, 1, "forgotten term 2"},
                 {2, 0, "forgotten its vote for n"},
                 {2, 3, "forgotten its vote for n"}};
    struct fixture f;
    (void)state;
    for (size_t i = 0; i < sizeof disks / sizeof disks[0]; i++) {
        restart_with(&f, disks[i].term, disks[i].vote);
        if (disks[i].text == nullptr) {
            expect_fine(&f);
        } else {
            expect_text(&f, "durable promises", disks[i].text);
        }
        end(&f);
    }
}

/* n4 is no voter. It may campaign after a vote request, but only until it restarts. */
static void a_vote_request_counts_until_a_restart(void **state)
{
    struct fixture f;
    (void)state;
    begin(&f);
    show(&f, RAFT_ON_START, 4, 0);
    show(&f, RAFT_ON_ASKED, 4, 0);
    become(&f, 4, RAFT_ROLE_CANDIDATE, 1);
    expect_fine(&f);
    show(&f, RAFT_ON_CRASH, 4, 0);
    show(&f, RAFT_ON_START, 4, 0);
    become(&f, 4, RAFT_ROLE_CANDIDATE, 2);
    expect_text(&f, "election safety", "is not a voter");
    end(&f);
}

/* n2 acknowledges entry 2 in term 1 and then entry 1 in this term. Its disk loses entry 2. */
static void restart_after_acknowledging(struct fixture *f, raft_term term)
{
    begin_led(f);
    store_all(f, make_entry(2, 1, "a"));
    promise(f, 2, 1, 1, 2);
    become(f, 2, RAFT_ROLE_FOLLOWER, term);
    write_vote(f, 2, term, 1);
    promise(f, 2, term, 1, 1);
    expect_fine(f);
    show(f, RAFT_ON_CRASH, 2, 0);
    raft_chain_truncate(&raft_audit_node(f->audit, 2)->disk.chain, 2);
    show(f, RAFT_ON_START, 2, 0);
}

static void the_highest_acknowledgement_counts_until_its_term_ends(void **state)
{
    struct fixture f;
    (void)state;
    restart_after_acknowledging(&f, 1);
    expect_text(&f, "durable promises", "forgotten acknowledged entry 2");
    end(&f);
    restart_after_acknowledging(&f, 2);
    expect_fine(&f);
    end(&f);
}

/* Entry 2 is on the disks of n1 and n2. Then that of n2 loses it. */
static void begin_with_a_loss(struct fixture *f, enum raft_check_event_kind loss)
{
    begin_led(f);
    store(f, 1, make_entry(2, 1, "a"));
    store(f, 2, make_entry(2, 1, "a"));
    promise(f, 2, 1, 1, 2);
    see(f, (struct raft_check_event){.kind = RAFT_ON_MATCH, .id = 1, .peer = 2, .index = 2});
    show(f, RAFT_ON_CRASH, 2, 0);
    show(f, loss, 2, 2);
    show(f, RAFT_ON_START, 2, 0);
}

static void a_leader_may_rely_on_entries_that_a_disk_has_lost(void **state)
{
    static const enum raft_check_event_kind losses[] = {RAFT_ON_LOSS, RAFT_ON_WIPE};
    struct fixture f;
    (void)state;
    for (size_t i = 0; i < 2; i++) {
        begin_with_a_loss(&f, losses[i]);
        const struct raft_audit_node *node = raft_audit_node(f.audit, 2);
        assert_int_equal(node->chain.count, 1 - i);
        assert_int_equal(node->term, 1 - i);
        assert_int_equal(raft_audit_holders(f.audit, &raft_audit_node(f.audit, 1)->chain, 2), 3);
        commit(&f, 1, 2);
        see(&f, (struct raft_check_event){.kind = RAFT_ON_MATCH, .id = 1, .peer = 2, .index = 2});
        see(&f, (struct raft_check_event){.kind = RAFT_ON_MATCH, .id = 1, .peer = 2, .index = 0});
        expect_fine(&f);
        end(&f);
    }
}

static void a_second_loss_keeps_the_newest_log(void **state)
{
    struct fixture f;
    (void)state;
    begin_with_a_loss(&f, RAFT_ON_LOSS);
    struct raft_audit_node *node = raft_audit_node(f.audit, 2);
    node->disk.commit = 1;
    show(&f, RAFT_ON_LOSS, 2, 1);
    assert_int_equal(node->disk.commit, 0);
    assert_int_equal(node->lost.chain.count, 2);
    show(&f, RAFT_ON_WIPE, 2, 0);
    show(&f, RAFT_ON_WIPE, 2, 0);
    assert_int_equal(node->wiped.count, 2);
    end(&f);
}

static void an_acknowledged_entry_must_not_come_back_changed(void **state)
{
    struct fixture f;
    (void)state;
    begin_led(&f);
    store_all(&f, make_entry(2, 1, "a"));
    promise(&f, 2, 1, 1, 2);
    show(&f, RAFT_ON_CRASH, 2, 0);
    raft_chain_truncate(&raft_audit_node(f.audit, 2)->disk.chain, 2);
    write_entry(&f, 2, make_entry(2, 1, "b"));
    show(&f, RAFT_ON_START, 2, 0);
    expect_text(&f, "durable promises", "forgotten acknowledged entry 2");
    end(&f);
}

static void a_snapshot_keeps_later_entries_only_if_it_says_so(void **state)
{
    struct fixture f;
    (void)state;
    for (size_t keep = 0; keep <= 1; keep++) {
        begin_led(&f);
        store(&f, 2, make_entry(2, 1, "a"));
        see(&f,
            (struct raft_check_event){.kind = RAFT_ON_INSTALL, .id = 2, .index = 1, .keep = keep});
        expect_fine(&f);
        assert_int_equal(raft_audit_node(f.audit, 2)->chain.count, 1 + keep);
        end(&f);
    }
}

static void the_names_of_checkers_are_read_as_they_are_written(void **state)
{
    char text[400];
    uint32_t mask = 1;
    (void)state;
    for (uint32_t i = 0; raft_check_list[i] != nullptr; i++) {
        raft_check_text(UINT32_C(1) << i | 2, text, sizeof text);
        assert_true(raft_check_parse(text, &mask, text, sizeof text));
        assert_int_equal(mask, UINT32_C(1) << i | 2);
    }
    raft_check_text(0, text, sizeof text);
    assert_string_equal(text, "none");
    assert_true(raft_check_parse("none", &mask, text, sizeof text) && mask == 0);
    assert_false(raft_check_parse("one-vote,one", &mask, text, sizeof text));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_restarted_node_has_its_term_and_its_vote),
        cmocka_unit_test(a_vote_request_counts_until_a_restart),
        cmocka_unit_test(the_highest_acknowledgement_counts_until_its_term_ends),
        cmocka_unit_test(a_leader_may_rely_on_entries_that_a_disk_has_lost),
        cmocka_unit_test(a_second_loss_keeps_the_newest_log),
        cmocka_unit_test(an_acknowledged_entry_must_not_come_back_changed),
        cmocka_unit_test(a_snapshot_keeps_later_entries_only_if_it_says_so),
        cmocka_unit_test(the_names_of_checkers_are_read_as_they_are_written),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
