/* SPDX-License-Identifier: MIT
 *
 * What the checkers remember of a node that restarts. Each wrong history differs from a correct one
 * in one value.
 */
#include "audit_fixture.h"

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
        const char *text; /* NULL = correct */
    } disks[] = {{2, 1, NULL},
                 {3, 0, NULL},
                 {1, 1, "forgotten term 2"},
                 {2, 0, "forgotten its vote for n"},
                 {2, 3, "forgotten its vote for n"}};
    struct fixture f;
    (void)state;
    for (size_t i = 0; i < sizeof disks / sizeof disks[0]; i++) {
        restart_with(&f, disks[i].term, disks[i].vote);
        if (disks[i].text == NULL) {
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
    expect_text(&f, "election safety", "is no voter");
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

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_restarted_node_has_its_term_and_its_vote),
        cmocka_unit_test(a_vote_request_counts_until_a_restart),
        cmocka_unit_test(the_highest_acknowledgement_counts_until_its_term_ends),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
