/* SPDX-License-Identifier: MIT
 *
 * Edits by hand: what a node is afterwards, that it is written to the disk, and which values are
 * refused. The fixture runs raft_check() after each step.
 */
#include "unit/library/raft/raft_fixture.h"

/* Edits and returns the reason of a refusal, or nullptr. */
static const char *edit(struct fx *fx, struct raft_edit edit)
{
    struct raft_event event = {.type = RAFT_EVENT_EDIT, .edit = &edit};

    fx_step(fx, &event);
    assert_int_equal(fx_count(fx, RAFT_EFFECT_EDITED), 1);
    return fx_find(fx, RAFT_EFFECT_EDITED, 0)->edited.refusal;
}

static void set_term(struct fx *fx, raft_term term)
{
    assert_null(edit(fx, (struct raft_edit){.term = term}));
    assert_int_equal(fx->status.term, term);
    assert_int_equal(fx->status.role, RAFT_ROLE_FOLLOWER);
    assert_int_equal(fx->status.vote, 0);
    assert_int_equal(fx->status.leader, 0);
    assert_true(fx->status.election_deadline >= fx->now);
    assert_true(fx->status.election_deadline < UINT64_MAX);
}

static void a_term_makes_a_node_a_follower(void **state)
{
    struct fx fx;

    (void)state;
    fx_init(&fx, 1, 3);
    fx_start(&fx, 1, nullptr);
    set_term(&fx, 3);
    fx_time_out(&fx);
    assert_int_equal(fx.status.role, RAFT_ROLE_CANDIDATE);
    set_term(&fx, 6);
    fx_lead(&fx);
    assert_int_equal(fx.status.term, 7);
    set_term(&fx, 9);
    fx_persist_all(&fx);
    assert_int_equal(fx.disk.term, 9);
    fx_boot(&fx, false, FX_NONCE + 1);
    assert_int_equal(fx.status.term, 9);
    fx_finish(&fx);
}

static void the_same_term_changes_no_role(void **state)
{
    struct fx fx;

    (void)state;
    fx_init(&fx, 1, 3);
    fx_start(&fx, 1, nullptr);
    fx_lead(&fx);
    assert_null(edit(&fx, (struct raft_edit){.term = fx.status.term}));
    assert_int_equal(fx.status.role, RAFT_ROLE_LEADER);
    assert_int_equal(fx_count(&fx, RAFT_EFFECT_PERSIST), 0);
    fx_finish(&fx);
}

static void a_lower_term_follows_its_leader(void **state)
{
    struct fx fx;

    (void)state;
    fx_init(&fx, 1, 3);
    fx_start(&fx, 8, (raft_term[]){1, 2, 0});
    set_term(&fx, 2);
    assert_true(fx_find(&fx, RAFT_EFFECT_PERSIST, 0)->persist.edited);
    fx_append(&fx, 2, 3, (struct raft_append){.prev_index = 2, .prev_term = 2}, nullptr);
    assert_false(fx_find(&fx, RAFT_EFFECT_PERSIST, 0)->persist.edited);
    assert_int_equal(fx.status.leader, 2);
    assert_int_equal(fx.status.term, 3);
    fx_finish(&fx);
}

static void a_vote_can_be_given_and_taken(void **state)
{
    struct fx fx;

    (void)state;
    fx_init(&fx, 1, 3);
    fx_start(&fx, 4, nullptr);
    fx_append(&fx, 2, 4, (struct raft_append){0}, nullptr);
    assert_null(edit(&fx, (struct raft_edit){.has_vote = true, .vote = 3}));
    assert_int_equal(fx.status.vote, 3);
    assert_int_equal(fx.status.leader, 2);
    fx_persist_all(&fx);
    assert_int_equal(fx.disk.vote, 3);
    assert_null(edit(&fx, (struct raft_edit){.has_vote = true}));
    assert_int_equal(fx.status.vote, 0);
    assert_null(edit(&fx, (struct raft_edit){.term = 5, .has_vote = true, .vote = 1}));
    assert_int_equal(fx.status.vote, 1);
    fx_lead(&fx);
    assert_null(edit(&fx, (struct raft_edit){.has_vote = true, .vote = 2}));
    assert_int_equal(fx.status.role, RAFT_ROLE_FOLLOWER);
    fx_finish(&fx);
}

static void a_log_gets_another_end(void **state)
{
    struct fx fx;
    const raft_term terms[] = {3, 3, 4};

    (void)state;
    fx_init(&fx, 1, 3);
    fx_start(&fx, 4, (raft_term[]){1, 1, 2, 2, 0});
    assert_null(edit(&fx, (struct raft_edit){.truncate = 3, .append = terms, .append_count = 3}));
    assert_int_equal(fx.status.last, 5);
    assert_int_equal(fx.status.last_term, 4);
    assert_int_equal(fx_trace(&fx, RAFT_TRACE_EDITED)->trace.b, 5);
    fx_persist_all(&fx);
    assert_int_equal(fx.disk.log.last, 5);
    assert_int_equal(fx.disk.log.terms[3], 3);
    assert_null(edit(&fx, (struct raft_edit){.truncate = 1}));
    assert_int_equal(fx.status.last, 0);
    assert_null(edit(&fx, (struct raft_edit){.append = terms, .append_count = 1}));
    assert_int_equal(fx.status.last_term, 3);
    fx_finish(&fx);
}

static void a_candidate_with_another_log_follows(void **state)
{
    struct fx fx;

    (void)state;
    fx_init(&fx, 1, 3);
    fx_start(&fx, 1, (raft_term[]){1, 1, 0});
    fx_time_out(&fx);
    assert_null(edit(&fx, (struct raft_edit){.truncate = 2}));
    assert_int_equal(fx.status.role, RAFT_ROLE_FOLLOWER);
    assert_int_equal(fx.status.vote, 1);
    fx_finish(&fx);
}

static void a_leader_forgets_what_its_peers_have(void **state)
{
    struct fx fx;
    uint64_t old;

    (void)state;
    fx_init(&fx, 1, 3);
    fx_start(&fx, 1, nullptr);
    fx_lead(&fx);
    fx_carry(&fx, 2);
    fx_propose(&fx, 2, 10);
    old = fx_batch_for(&fx, 2)->replicate.id;
    fx_carry(&fx, 2);
    fx_persist_all(&fx);
    assert_int_equal(fx.status.commit, 3);
    fx_propose(&fx, 2, 10);
    assert_null(edit(
        &fx, (struct raft_edit){.truncate = 4, .append = (raft_term[]){2}, .append_count = 1}));
    assert_int_equal(fx.status.role, RAFT_ROLE_LEADER);
    assert_int_equal(fx.status.last, 4);
    assert_int_equal(fx.status.uncommitted_bytes, 0);
    assert_int_equal(fx_peer(&fx, 2)->match, 0);
    assert_int_equal(fx_peer(&fx, 2)->state, RAFT_PROGRESS_PROBE);
    fx_ack(&fx, 2, old, 4);
    assert_int_equal(fx_peer(&fx, 2)->match, 0);
    fx_pass(&fx, FX_BEAT);
    fx_carry(&fx, 2);
    fx_persist_all(&fx);
    assert_int_equal(fx.status.commit, 4);
    fx_finish(&fx);
}

static void a_leader_without_entries_of_its_term_goes_on(void **state)
{
    struct fx fx;

    (void)state;
    fx_init(&fx, 1, 3);
    fx_start(&fx, 1, (raft_term[]){1, 0});
    fx_lead(&fx);
    assert_null(edit(&fx, (struct raft_edit){.truncate = 1}));
    assert_int_equal(fx.status.role, RAFT_ROLE_LEADER);
    assert_int_equal(fx.status.last, 0);
    fx_persist_all(&fx);
    fx_propose(&fx, 1, 10);
    fx_carry(&fx, 2);
    fx_persist_all(&fx);
    assert_int_equal(fx.status.commit, 1);
    fx_finish(&fx);
}

static void impossible_states_are_refused(void **state)
{
    static const raft_term entries[] = {4, 3, 0};
    static const struct {
        struct raft_edit edit;
        const char *why;
    } cases[] = {
        {{.term = 1}, "the term cannot be lower than the last entry's term"},
        {{.term = RAFT_TERM_MAX + 1}, "the term is too large"},
        {{.has_vote = true, .vote = 9}, "the vote is for a node that is not a member"},
        {{.truncate = 1}, "committed entries cannot be removed"},
        {{.truncate = 5}, "there is no entry to remove"},
        {{.append = entries, .append_count = 1},
         "the term cannot be lower than the last entry's term"},
        {{.term = 4, .append = entries, .append_count = 2},
         "terms must not decrease along the log"},
        {{.append = entries + 2, .append_count = 1}, "an entry's term must be at least 1"},
        {{.append = entries, .append_count = FX_ENTRIES_MAX + 1}, "too many entries in one edit"},
    };
    struct fx fx;

    (void)state;
    fx_init(&fx, 1, 3);
    fx.disk.commit = 1;
    fx_start(&fx, 3, (raft_term[]){1, 2, 2, 0});
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        assert_string_equal(edit(&fx, cases[i].edit), cases[i].why);
        assert_int_equal(fx_count(&fx, RAFT_EFFECT_PERSIST), 0);
        assert_int_equal(fx.status.last, 3);
        assert_int_equal(fx.status.term, 3);
    }
    fx_finish(&fx);
}

static void a_new_node_has_no_vote(void **state)
{
    struct fx fx;

    (void)state;
    fx_init(&fx, 1, 3);
    fx_start(&fx, 0, nullptr);
    assert_string_equal(edit(&fx, (struct raft_edit){.has_vote = true, .vote = 2}),
                        "there is no vote in term 0");
    fx_finish(&fx);
}

static void capacities_are_refused_in_time(void **state)
{
    struct fx fx;
    raft_term terms[FX_ENTRIES_MAX];

    (void)state;
    for (uint32_t i = 0; i < FX_ENTRIES_MAX; i++) {
        terms[i] = i + 2;
    }
    fx_init(&fx, 1, 3);
    fx.disk.commit = 1;
    fx_start(&fx, 100, (raft_term[]){1, 0});
    assert_string_equal(
        edit(&fx, (struct raft_edit){.append = terms, .append_count = fx.limits.trail_runs_max}),
        "the log would have too many terms");
    assert_null(edit(
        &fx, (struct raft_edit){.append = terms, .append_count = fx.limits.trail_runs_max - 1}));
    for (uint32_t i = 1; i < fx.limits.persists_max; i++) {
        set_term(&fx, 100 + i);
    }
    assert_string_equal(edit(&fx, (struct raft_edit){.term = 200}),
                        "too many writes are waiting for the disk");
    fx_finish(&fx);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_term_makes_a_node_a_follower),
        cmocka_unit_test(the_same_term_changes_no_role),
        cmocka_unit_test(a_lower_term_follows_its_leader),
        cmocka_unit_test(a_vote_can_be_given_and_taken),
        cmocka_unit_test(a_log_gets_another_end),
        cmocka_unit_test(a_candidate_with_another_log_follows),
        cmocka_unit_test(a_leader_forgets_what_its_peers_have),
        cmocka_unit_test(a_leader_without_entries_of_its_term_goes_on),
        cmocka_unit_test(impossible_states_are_refused),
        cmocka_unit_test(a_new_node_has_no_vote),
        cmocka_unit_test(capacities_are_refused_in_time),
    };

    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
