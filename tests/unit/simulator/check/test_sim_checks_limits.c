/* SPDX-License-Identifier: MIT
 *
 * Rules of the checkers from both sides. Each history is played twice, and differs in one value.
 */
#include "unit/simulator/check/audit_fixture.h"

static void send(struct fixture *f, raft_index after, uint32_t count)
{
    see(f,
        (struct raft_check_event){
            .kind = RAFT_ON_SENT, .id = 1, .peer = 2, .term = 1, .index = after, .count = count});
}

static void answer(struct fixture *f, raft_term term, bool ok, raft_index index)
{
    see(f,
        (struct raft_check_event){
            .kind = RAFT_ON_ANSWERED, .id = 1, .peer = 2, .term = term, .ok = ok, .index = index});
}

static void match(struct fixture *f, raft_id peer, raft_index index)
{
    see(f, (struct raft_check_event){.kind = RAFT_ON_MATCH, .id = 1, .peer = peer, .index = index});
}

static void heal(struct fixture *f, uint64_t set)
{
    see(f, (struct raft_check_event){.kind = RAFT_ON_HEALED, .set = set});
}

/* n1 and n2 commit and apply entry 2. */
static void work(struct fixture *f)
{
    store_all(f, make_entry(2, 1, "a"));
    for (raft_id id = 1; id <= 2; id++) {
        apply(f, id, make_entry(1, 1, nullptr), 1);
        apply(f, id, make_entry(2, 1, "a"), 2);
        commit(f, id, 2);
    }
}

static void commit_beyond_the_log(struct fixture *f, bool wrong)
{
    store_all(f, make_entry(2, 1, "a"));
    commit(f, 2, wrong ? 3 : 2);
}

static void truncate_at_the_commit_index(struct fixture *f, bool wrong)
{
    store(f, 2, make_entry(2, 1, "a"));
    show(f, RAFT_ON_TRUNCATE, 2, wrong ? 1 : 2);
}

static void append_an_older_term(struct fixture *f, bool wrong)
{
    append(f, 2, make_entry(2, 3, "a"));
    append(f, 2, make_entry(3, wrong ? 2 : 3, "b"));
}

static void install_at_the_leader(struct fixture *f, bool wrong)
{
    show(f, RAFT_ON_INSTALL, wrong ? 1 : 2, 1);
}

static void run_with_another_result(struct fixture *f, bool wrong)
{
    struct raft_entry entry = make_entry(2, 1, "a");
    store_all(f, entry);
    for (raft_id id = 1; id <= 2; id++) {
        apply(f, id, make_entry(1, 1, nullptr), 1);
        see(f, (struct raft_check_event){.kind = RAFT_ON_APPLY,
                                         .id = id,
                                         .entry = &entry,
                                         .ran = true,
                                         .result = {wrong && id == 2 ? "y" : "x", 1}});
    }
}

static void apply_beyond_the_log(struct fixture *f, bool wrong)
{
    store(f, wrong ? 2 : 1, make_entry(2, 1, "a"));
    apply(f, 1, make_entry(1, 1, nullptr), 1);
    apply(f, 1, make_entry(2, 1, "a"), 2);
}

static void start_from_another_snapshot(struct fixture *f, bool wrong)
{
    work(f);
    show(f, RAFT_ON_CRASH, 2, 0);
    see(f, (struct raft_check_event){
               .kind = RAFT_ON_START, .id = 2, .index = 2, .digest = wrong ? 1 : 2});
}

static void start_with_a_false_commit_index(struct fixture *f, bool wrong)
{
    store(f, 1, make_entry(2, 1, "a"));
    store(f, 2, make_entry(2, 1, "a"));
    commit(f, 1, 2);
    store(f, 3, make_entry(2, 2, "b"));
    show(f, RAFT_ON_CRASH, 3, 0);
    raft_audit_node(f->audit, 3)->disk.commit = wrong ? 2 : 1;
    show(f, RAFT_ON_START, 3, 0);
}

static void promise_a_replaced_entry(struct fixture *f, bool wrong)
{
    store(f, 2, make_entry(2, 1, "a"));
    become(f, 2, RAFT_ROLE_FOLLOWER, 2);
    write_vote(f, 2, 2, 0);
    show(f, RAFT_ON_TRUNCATE, 2, 2);
    append(f, 2, make_entry(2, 2, "b"));
    promise(f, 2, 2, 0, wrong ? 2 : 1);
}

static void tell_another_vote_than_stored(struct fixture *f, bool wrong)
{
    write_vote(f, 3, 2, 1);
    tell_vote(f, 3, 2, wrong ? 2 : 1);
}

static void promise_another_vote_than_stored(struct fixture *f, bool wrong)
{
    write_vote(f, 3, 2, 1);
    promise(f, 3, 2, wrong ? 2 : 1, 0);
}

static void match_at_a_peer_of_a_later_term(struct fixture *f, bool wrong)
{
    store(f, 1, make_entry(2, 1, "a"));
    write_vote(f, 3, wrong ? 1 : 2, 0);
    match(f, 3, 2);
}

static void vote_again_with_a_new_disk(struct fixture *f, bool wrong)
{
    show(f, RAFT_ON_CRASH, 2, 0);
    show(f, RAFT_ON_WIPE, wrong ? 3 : 2, 0);
    show(f, RAFT_ON_START, 2, 0);
    write_vote(f, 2, 1, 3);
    tell_vote(f, 2, 1, 3);
}

static void lead_by_a_vote_of_another_term(struct fixture *f, bool wrong)
{
    write_vote(f, 2, 3, 2);
    write_vote(f, 3, wrong ? 2 : 3, 2);
    tell_vote(f, 3, wrong ? 2 : 3, 2);
    become(f, 2, RAFT_ROLE_LEADER, 3);
}

static void lead_by_a_vote_for_another(struct fixture *f, bool wrong)
{
    write_vote(f, 2, 2, 2);
    write_vote(f, 3, 2, wrong ? 1 : 2);
    tell_vote(f, 3, 2, wrong ? 1 : 2);
    become(f, 2, RAFT_ROLE_LEADER, 2);
}

static void lead_a_term_twice(struct fixture *f, bool wrong)
{
    raft_audit_node(f->audit, 2)->given = wrong ? 1 : 2;
    become(f, 2, RAFT_ROLE_LEADER, wrong ? 1 : 2);
}

/* A leader of term 2 may come late, when term 3 has committed an entry. */
static void lead_without_a_later_entry(struct fixture *f, bool wrong)
{
    elect(f, 1, 3);
    store(f, 1, make_entry(2, 3, "a"));
    store(f, 2, make_entry(2, 3, "a"));
    commit(f, 1, 2);
    show(f, RAFT_ON_START, 4, 0);
    store(f, 4, make_entry(1, 1, nullptr));
    raft_audit_node(f->audit, 4)->given = wrong ? 4 : 2;
    become(f, 4, RAFT_ROLE_LEADER, wrong ? 4 : 2);
}

static void take_a_role_in_an_older_term(struct fixture *f, bool wrong)
{
    become(f, 2, RAFT_ROLE_FOLLOWER, 3);
    become(f, 2, RAFT_ROLE_FOLLOWER, wrong ? 2 : 3);
}

static void match_less_at_the_same_peer(struct fixture *f, bool wrong)
{
    store_all(f, make_entry(2, 1, "a"));
    match(f, 2, 2);
    match(f, wrong ? 2 : 3, 1);
}

static void use_other_voters(struct fixture *f, bool wrong)
{
    see(f, (struct raft_check_event){.kind = RAFT_ON_CONFIG, .id = 2, .index = 5, .set = 3});
    show(f, RAFT_ON_START, wrong ? 3 : 2, 0);
    promise(f, 2, 1, 1, 1);
}

static void hear_a_quorum_of_this_term(struct fixture *f, bool wrong)
{
    store(f, 1, make_entry(2, 1, "a"));
    answer(f, wrong ? 1 : 0, true, 2);
    answer(f, 1, true, 1);
}

static void hear_a_quorum_that_refuses(struct fixture *f, bool wrong)
{
    store(f, 1, make_entry(2, 1, "a"));
    answer(f, 1, wrong, 2);
    answer(f, 1, true, 1);
}

static void repeat_five_times(struct fixture *f, bool wrong)
{
    for (int i = 0; i <= (wrong ? 5 : 4); i++) {
        send(f, 0, 1);
    }
}

static void repeat_within_a_heartbeat(struct fixture *f, bool wrong)
{
    repeat_five_times(f, false);
    f->now += f->audit->heartbeat - (wrong ? 1 : 0);
    send(f, 0, 1);
}

static void retry_nine_times(struct fixture *f, bool wrong)
{
    answer(f, 1, false, 1);
    for (int i = 0; i < (wrong ? 9 : 8); i++) {
        send(f, 1, 0);
    }
}

static void retry_within_a_heartbeat(struct fixture *f, bool wrong)
{
    retry_nine_times(f, false);
    f->now += f->audit->heartbeat - (wrong ? 1 : 0);
    send(f, 1, 0);
}

static void commit_only_before_the_healing(struct fixture *f, bool wrong)
{
    heal(f, 3);
    work(f);
    if (wrong) {
        heal(f, 3);
    }
    show(f, RAFT_ON_DUE, 0, 2);
}

static void have_a_later_term_in_the_set(struct fixture *f, bool wrong)
{
    heal(f, 3);
    work(f);
    become(f, wrong ? 2 : 3, RAFT_ROLE_CANDIDATE, 2);
    show(f, RAFT_ON_DUE, 0, 2);
}

static void demand_a_set_without_the_leader(struct fixture *f, bool wrong)
{
    heal(f, 7);
    work(f);
    see(f, (struct raft_check_event){.kind = RAFT_ON_DUE, .index = 2, .set = wrong ? 6 : 3});
}

static void demand_one_entry_more(struct fixture *f, bool wrong)
{
    heal(f, 3);
    work(f);
    show(f, RAFT_ON_DUE, 0, wrong ? 3 : 2);
}

static void stay_joint(struct fixture *f, bool wrong)
{
    static const uint8_t bytes[] = {3, 1, 0, 0, 0, 3, 2, 0, 0, 0, 3, 3, 0, 0, 0, 2};
    heal(f, wrong ? 7 : 3);
    work(f);
    append(f, 1,
           (struct raft_entry){.index = 3,
                               .term = 1,
                               .type = RAFT_ENTRY_CONFIG,
                               .bytes = sizeof bytes,
                               .data = bytes});
    show(f, RAFT_ON_DUE, 0, 0);
}

static void leave_out_another_checker(struct fixture *f, bool wrong)
{
    char message[40];
    assert_true(raft_check_parse(wrong ? "durable-promises,configuration-safety" : "commitment",
                                 &f->audit->without, message, sizeof message));
    show(f, RAFT_ON_TRUNCATE, 2, 1);
}

static void promise_two_votes(struct fixture *f, bool wrong)
{
    write_vote(f, 3, 2, 1);
    promise(f, 3, 2, 1, 0);
    write_vote(f, 3, wrong ? 2 : 3, 2);
    promise(f, 3, wrong ? 2 : 3, 2, 0);
}

static void tell_a_vote_of_a_term_that_is_not_stored(struct fixture *f, bool wrong)
{
    write_vote(f, 3, wrong ? 2 : 4, 2);
    tell_vote(f, 3, 3, 2);
}

static void acknowledge_too_much_in_a_former_term(struct fixture *f, bool wrong)
{
    become(f, 2, RAFT_ROLE_FOLLOWER, 2);
    promise(f, 2, 1, 1, wrong ? 2 : 1);
}

static void lead_with_this_disk(struct fixture *f, raft_term term, raft_id vote)
{
    write_vote(f, 2, term, vote);
    write_vote(f, 3, 3, 2);
    tell_vote(f, 3, 3, 2);
    become(f, 2, RAFT_ROLE_LEADER, 3);
}

static void lead_with_an_old_own_vote(struct fixture *f, bool wrong)
{
    lead_with_this_disk(f, wrong ? 2 : 3, 2);
}

static void lead_with_the_own_vote_for_another(struct fixture *f, bool wrong)
{
    lead_with_this_disk(f, 3, wrong ? 1 : 2);
}

/* Each repetition follows a reply that stores the next entry, or a stale one. */
static void repeat_after_replies(struct fixture *f, bool wrong)
{
    send(f, 0, 9);
    for (raft_index i = 1; i <= 6; i++) {
        answer(f, 1, true, wrong ? 1 : i);
        send(f, 0, 9);
    }
}

static void each_rule_accepts_one_history_and_refuses_the_other(void **state)
{
    static const struct {
        void (*play)(struct fixture *f, bool wrong);
        const char *finding;
    } rules[] = {
        {commit_beyond_the_log, "commitment: n2 commits entry 3, but its log ends at 2"},
        {truncate_at_the_commit_index, "commitment: n2 removes committed entry 1"},
        {append_an_older_term, "log matching: n2 appends entry 3 of term 2 after term 3"},
        {install_at_the_leader, "leader append-only: leader n1"},
        {run_with_another_result, "state-machine safety: n2 applied entry 2"},
        {apply_beyond_the_log, "state-machine safety: n1 applies entry 2 after entry 1"},
        {start_from_another_snapshot,
         "state-machine safety: the state of n2 has diverged at entry 2"},
        {start_with_a_false_commit_index, "durable promises: n3 stored a commit index of 2"},
        {promise_a_replaced_entry, "durable promises: n2 acknowledges entry 2"},
        {tell_another_vote_than_stored,
         "vote for n2 in term 2, but its disk has term 2 and a vote for n1"},
        {promise_another_vote_than_stored, "durable promises: n3 reports its vote for n2"},
        {match_at_a_peer_of_a_later_term, "leader n1 believes that n3 has entry 2"},
        {vote_again_with_a_new_disk, "one vote: n2 votes for n1 and n3 in term 1"},
        {lead_by_a_vote_of_another_term, "election safety: n2 leads term 3 with the votes of n2,"},
        {lead_by_a_vote_for_another, "election safety: n2 leads term 2 with the votes of n2,"},
        {lead_a_term_twice, "election safety: n1 and n2 both lead term 1"},
        {lead_without_a_later_entry, "n4 leads term 4 without committed entry 2"},
        {take_a_role_in_an_older_term, "monotone: the term of n2 goes back from 3 to 2"},
        {match_less_at_the_same_peer, "of n2 at leader n1 goes back from 2 to 1"},
        {use_other_voters, "configuration safety: n2 uses configuration 5 with voters n1 n2,"},
        {hear_a_quorum_of_this_term, "progress: leader n1 knows that n1 n2 have entry 2"},
        {hear_a_quorum_that_refuses, "progress: leader n1 knows that n1 n2 have entry 2"},
        {repeat_five_times, "thrift: n1 needlessly resends n2 the entries starting at 1, 5 times"},
        {repeat_within_a_heartbeat,
         "thrift: n1 needlessly resends n2 the entries starting at 1, 5 times"},
        {retry_nine_times,
         "thrift: n1 sends n2 an already rejected append with previous index 1, 9 times"},
        {retry_within_a_heartbeat,
         "thrift: n1 sends n2 an already rejected append with previous index 1, 9 times"},
        {commit_only_before_the_healing, "liveness: nothing was committed beyond entry 2"},
        {have_a_later_term_in_the_set,
         "liveness: there is no leader after these nodes were healed: n1 n2"},
        {demand_a_set_without_the_leader,
         "liveness: there is no leader after these nodes were healed: n2 n3"},
        {demand_one_entry_more,
         "catch-up: after the faults were healed, n1 has applied only up to entry 2 instead of 3"},
        {stay_joint, "liveness: the configuration is still joint after these nodes were healed"},
        {leave_out_another_checker, "commitment: n2 removes"},
        {promise_two_votes, "one vote: n3 votes for n1 and n2 in term 2"},
        {tell_a_vote_of_a_term_that_is_not_stored, "in term 3, but its disk has term 2"},
        {acknowledge_too_much_in_a_former_term,
         "n2 acknowledges entry 2, which is not on its disk (the stored log ends at 1)"},
        {lead_with_an_old_own_vote, "n2 leads term 3 with the votes of n3,"},
        {lead_with_the_own_vote_for_another, "n2 leads term 3 with the votes of n3,"},
        {repeat_after_replies,
         "thrift: n1 needlessly resends n2 the entries starting at 1, 5 times"},
    };
    unsigned failed = 0;
    (void)state;
    for (size_t i = 0; i < 2 * (sizeof rules / sizeof rules[0]); i++) {
        struct fixture f;
        bool wrong = i % 2 == 1;
        begin_led(&f);
        f.audit->heartbeat = 100;
        rules[i / 2].play(&f, wrong);
        const char *failure = f.audit->failure;
        if (wrong ? strstr(failure, rules[i / 2].finding) == nullptr : failure[0] != '\0') {
            print_error("%s (wrong: %d) gave \"%s\"\n", rules[i / 2].finding, wrong, failure);
            failed++;
        }
        end(&f);
    }
    assert_int_equal(failed, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_rule_accepts_one_history_and_refuses_the_other),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
