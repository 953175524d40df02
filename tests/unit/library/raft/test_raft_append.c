/* SPDX-License-Identifier: MIT
 *
 * How a follower handles AppendEntries.
 */
#include "unit/library/raft/raft_fixture.h"

static struct raft_append after(raft_index prev, raft_term prev_term, raft_index commit)
{
    return (struct raft_append){.prev_index = prev, .prev_term = prev_term, .commit = commit};
}

static const struct raft_append_reply *reply_of(const struct fx *fx)
{
    const struct raft_effect *sent = fx_find(fx, RAFT_EFFECT_SEND, 0);

    assert_non_null(sent);
    assert_int_equal(sent->send.message.type, RAFT_MESSAGE_APPEND_REPLY);
    assert_int_equal(sent->send.message.id, 88);
    return &sent->send.message.append_reply;
}

static void check_terms(const struct fx *fx, const raft_term *terms)
{
    raft_index last = 0;

    for (; terms[last] != 0; last++) {
        assert_int_equal(fx->log.terms[last + 1], terms[last]);
        assert_int_equal(raft_term_at(fx->raft, last + 1), terms[last]);
    }
    assert_int_equal(fx->log.last, last);
}

static void test_stale_leader_is_refused(void **state)
{
    struct fx fx;
    const raft_term log[] = {1, 1, 0};
    raft_time at;

    (void)state;
    fx_init(&fx, 1, 3);
    fx_start(&fx, 5, log);
    at = fx.status.election_deadline;
    fx.now = 50;
    fx_append(&fx, 2, 4, after(1, 1, 2), log + 1);
    assert_false(reply_of(&fx)->ok);
    assert_int_equal(fx_find(&fx, RAFT_EFFECT_SEND, 0)->send.message.term, 5);
    assert_int_equal(fx.status.election_deadline, at);
    assert_int_equal(fx.status.leader, 0);
    assert_int_equal(fx.status.commit, 0);
    fx_finish(&fx);
}

static void an_append_after_a_gap_is_rejected_with_a_hint(void **state)
{
    struct fx fx;
    const raft_term log[] = {1, 1, 2, 0};
    const raft_term more[] = {3, 0};

    (void)state;
    fx_init(&fx, 1, 3);
    fx_start(&fx, 3, log);
    fx_append(&fx, 2, 3, after(7, 3, 7), more);
    assert_false(reply_of(&fx)->ok);
    assert_int_equal(reply_of(&fx)->index, 7);
    assert_int_equal(reply_of(&fx)->hint_index, 3);
    assert_int_equal(reply_of(&fx)->hint_term, 2);
    assert_int_equal(fx.status.last, 3);
    fx_append(&fx, 2, 3, after(3, 1, 0), more);
    assert_int_equal(reply_of(&fx)->hint_index, 2);
    assert_int_equal(reply_of(&fx)->hint_term, 1);
    fx_append(&fx, 2, 3, after(3, 3, 0), more);
    assert_int_equal(reply_of(&fx)->hint_index, 3);
    assert_int_equal(reply_of(&fx)->hint_term, 2);
    fx_finish(&fx);
}

static void a_hint_may_be_the_beginning_of_the_log(void **state)
{
    struct fx fx;
    const raft_term log[] = {2, 2, 3, 0};
    const raft_term more[] = {3, 0};

    (void)state;
    fx_init(&fx, 1, 3);
    fx_start(&fx, 3, log);
    fx_append(&fx, 2, 3, after(2, 1, 0), more);
    assert_false(reply_of(&fx)->ok);
    assert_int_equal(reply_of(&fx)->hint_index, 0);
    assert_int_equal(reply_of(&fx)->hint_term, 0);
    fx_finish(&fx);
}

/* Committed entries always match, so no hint is below them. */
static void a_hint_is_never_below_commit(void **state)
{
    struct fx fx;
    const raft_term log[] = {1, 2, 2, 0};

    (void)state;
    fx_init(&fx, 1, 3);
    fx_start(&fx, 3, log);
    fx_append(&fx, 2, 3, after(3, 2, 2), nullptr);
    assert_int_equal(fx.status.commit, 2);
    fx_append(&fx, 2, 3, after(3, 1, 2), nullptr);
    assert_int_equal(reply_of(&fx)->hint_index, 2);
    assert_int_equal(reply_of(&fx)->hint_term, 2);
    fx_finish(&fx);
}

/* Raft paper, Figure 7: each follower ends with the leader's log 1 1 1 4 4 5 5 6 6 6. */
static void test_figure_7(void **state)
{
    static const raft_term leader[] = {1, 1, 1, 4, 4, 5, 5, 6, 6, 6, 0};
    static const raft_term followers[][13] = {
        {1, 1, 1, 4, 4, 5, 5, 6, 6, 0},
        {1, 1, 1, 4, 0},
        {1, 1, 1, 4, 4, 5, 5, 6, 6, 6, 6, 0},
        {1, 1, 1, 4, 4, 5, 5, 6, 6, 6, 7, 7, 0},
        {1, 1, 1, 4, 4, 4, 4, 0},
        {1, 1, 1, 2, 2, 2, 3, 3, 3, 3, 3, 0},
    };

    (void)state;
    for (size_t i = 0; i < sizeof followers / sizeof followers[0]; i++) {
        struct fx fx;
        raft_index prev = 10;
        const raft_term want[] = {1, 1, 1, 4, 4, 5, 5, 6, 6, 6, 8, 0};
        const raft_term noop[] = {8, 0};
        int tries = 0;

        fx_init(&fx, 1, 3);
        fx_start(&fx, 7, followers[i]);
        fx_append(&fx, 2, 8, after(10, 6, 0), noop);
        while (!reply_of(&fx)->ok) {
            raft_index hint = reply_of(&fx)->hint_index;

            assert_true(hint < prev || reply_of(&fx)->hint_term < leader[prev - 1]);
            prev = prev - 1 < hint ? prev - 1 : hint;
            while (prev > 0 && leader[prev - 1] > reply_of(&fx)->hint_term) {
                prev--;
            }
            fx_append(&fx, 2, 8, after(prev, prev > 0 ? leader[prev - 1] : 0, 0), want + prev);
            assert_true(++tries <= 3);
        }
        check_terms(&fx, want);
        fx_finish(&fx);
    }
}

/* All later entries are removed, and the new ones are written in the same persist. */
static void test_conflict_removes_the_suffix(void **state)
{
    struct fx fx;
    const raft_term log[] = {1, 2, 2, 2, 2, 0};
    const raft_term more[] = {2, 3, 0};
    const raft_term want[] = {1, 2, 3, 0};
    const struct raft_effect *persist;

    (void)state;
    fx_init(&fx, 1, 3);
    fx_start(&fx, 3, log);
    fx_append(&fx, 2, 3, after(1, 1, 0), more);
    check_terms(&fx, want);
    persist = fx_find(&fx, RAFT_EFFECT_PERSIST, 0);
    assert_int_equal(persist->persist.truncate, 3);
    assert_int_equal(persist->persist.append_first, 3);
    assert_int_equal(persist->persist.append_last, 3);
    assert_int_equal(reply_of(&fx)->index, 3);
    assert_int_equal(fx.status.durable, 2);
    fx_finish(&fx);
}

static void test_committed_entries_are_never_removed(void **state)
{
    struct fx fx;
    const raft_term log[] = {1, 1, 1, 0};
    const raft_term more[] = {2, 2, 0};

    (void)state;
    fx_init(&fx, 1, 3);
    fx_start(&fx, 1, log);
    fx_append(&fx, 2, 1, after(3, 1, 2), nullptr);
    assert_int_equal(fx.status.commit, 2);
    fx_append(&fx, 3, 2, after(1, 1, 0), more);
    assert_true(fx_traced(&fx, RAFT_TRACE_MALFORMED_DROPPED));
    assert_null(fx_find(&fx, RAFT_EFFECT_SEND, 0));
    fx_append(&fx, 3, 2, after(2, 2, 0), more);
    assert_true(fx_traced(&fx, RAFT_TRACE_MALFORMED_DROPPED));
    check_terms(&fx, log);
    fx_finish(&fx);
}

/* A late or duplicated append of earlier entries removes nothing. */
static void test_a_stale_append_removes_no_entries(void **state)
{
    struct fx fx;
    const raft_term all[] = {1, 1, 1, 1, 1, 0};
    const raft_term two[] = {1, 1, 0};

    (void)state;
    fx_init(&fx, 1, 3);
    fx_start(&fx, 1, nullptr);
    fx_append(&fx, 2, 1, after(0, 0, 0), all);
    fx_append(&fx, 2, 1, after(1, 1, 0), two);
    check_terms(&fx, all);
    assert_int_equal(reply_of(&fx)->index, 3);
    assert_int_equal(fx_count(&fx, RAFT_EFFECT_PERSIST), 0);
    fx_append(&fx, 2, 1, after(0, 0, 0), all);
    assert_int_equal(reply_of(&fx)->index, 5);
    fx_finish(&fx);
}

/* The commit index is limited by the entries that this message verified. */
static void test_commit_is_bounded_by_the_verified_part(void **state)
{
    struct fx fx;
    const raft_term old[] = {1, 1, 1, 0};

    (void)state;
    fx_init(&fx, 1, 3);
    fx_start(&fx, 0, nullptr);
    fx_append(&fx, 2, 1, after(0, 0, 1), old);
    assert_int_equal(fx.status.commit, 1);
    fx_persist_all(&fx);
    fx_append(&fx, 3, 2, after(2, 1, 3), nullptr);
    assert_int_equal(reply_of(&fx)->index, 2);
    assert_int_equal(fx.status.commit, 2);
    fx_finish(&fx);
}

/* A late append with an older commit index does not lower the commit index. */
static void test_commit_never_decreases(void **state)
{
    struct fx fx;
    raft_term many[FX_ENTRIES_MAX];

    (void)state;
    for (int i = 0; i < FX_ENTRIES_MAX; i++) {
        many[i] = 1;
    }
    fx_init(&fx, 2, 3);
    fx_start(&fx, 1, nullptr);
    many[10] = 0;
    fx_append(&fx, 1, 1, after(0, 0, 0), many);
    many[10] = 1;
    many[22] = 0;
    fx_append(&fx, 1, 1, after(10, 1, 101), many);
    assert_int_equal(fx.status.commit, 32);
    many[22] = 1;
    many[32] = 0;
    fx_append(&fx, 1, 1, after(32, 1, 101), many);
    assert_int_equal(fx.status.commit, 64);
    many[22] = 0;
    fx_append(&fx, 1, 1, after(10, 1, 101), many);
    assert_int_equal(fx.status.commit, 64);
    assert_int_equal(reply_of(&fx)->index, 32);
    assert_int_equal(fx.status.last, 64);
    fx_finish(&fx);
}

/* An acknowledgement waits for the newest unfinished write of its entries. */
static void test_ack_waits_for_the_disk(void **state)
{
    struct fx fx;
    const raft_term two[] = {1, 1, 0};

    (void)state;
    fx_init(&fx, 1, 3);
    fx_start(&fx, 0, nullptr);
    fx_append(&fx, 2, 1, after(0, 0, 0), two);
    assert_int_equal(fx_find(&fx, RAFT_EFFECT_SEND, 0)->send.after, 1);
    fx_append(&fx, 2, 1, after(2, 1, 0), two);
    assert_int_equal(fx_find(&fx, RAFT_EFFECT_SEND, 0)->send.after, 2);
    fx_append(&fx, 2, 1, after(0, 0, 0), two);
    assert_int_equal(fx_find(&fx, RAFT_EFFECT_SEND, 0)->send.after, 1);
    fx_persist_one(&fx);
    assert_int_equal(fx.status.durable, 2);
    fx_append(&fx, 2, 1, after(0, 0, 0), two);
    assert_int_equal(fx_find(&fx, RAFT_EFFECT_SEND, 0)->send.after, 0);
    fx_finish(&fx);
}

/* The reply to a heartbeat does not wait for a slow disk. */
static void heartbeat_is_answered_at_once(void **state)
{
    struct fx fx;
    const raft_term two[] = {1, 1, 0};

    (void)state;
    fx_init(&fx, 1, 3);
    fx_start(&fx, 1, nullptr);
    fx_append(&fx, 2, 1, after(0, 0, 0), two);
    fx_persist_all(&fx);
    fx_append(&fx, 2, 1, after(2, 1, 0), two);
    fx_append(&fx, 2, 1, after(4, 1, 3), nullptr);
    assert_true(reply_of(&fx)->ok);
    assert_int_equal(reply_of(&fx)->index, 2);
    assert_int_equal(fx_find(&fx, RAFT_EFFECT_SEND, 0)->send.after, 0);
    /* An entry may be committed before this node has stored it. */
    assert_int_equal(fx.status.commit, 3);
    fx_finish(&fx);
}

/* With a full ring of persists or a full term table, the reply covers the entries that had room. */
static void an_append_may_be_accepted_in_part(void **state)
{
    struct fx fx;
    raft_term each[] = {1, 2, 3, 4, 5, 6, 7, 8, 0};
    raft_term ones[] = {1, 1, 0};

    (void)state;
    fx_init(&fx, 1, 3);
    fx.limits.trail_runs_max = 5;
    fx_start(&fx, 9, nullptr);
    fx_append(&fx, 2, 9, after(0, 0, 0), each);
    assert_int_equal(fx.status.last, 5);
    assert_int_equal(reply_of(&fx)->index, 5);
    fx_append(&fx, 2, 9, after(5, 5, 2), each + 5);
    assert_int_equal(reply_of(&fx)->index, 5);
    assert_int_equal(fx.status.commit, 2); /* Now one run of the term table can be dropped. */
    fx_append(&fx, 2, 9, after(5, 5, 2), each + 5);
    assert_int_equal(fx.status.last, 6);
    fx_append(&fx, 2, 9, after(5, 5, 5), each + 5);
    assert_int_equal(reply_of(&fx)->index, 6);
    assert_int_equal(fx.status.commit, 5);
    fx_append(&fx, 2, 9, after(5, 5, 5), each + 5);
    assert_int_equal(fx.status.last, 8);
    assert_int_equal(raft_term_at(fx.raft, 1), 0); /* Committed, so its term has been dropped. */
    fx_append(&fx, 2, 9, after(0, 0, 5), each);    /* Committed entries always match. */
    assert_int_equal(reply_of(&fx)->index, 8);
    fx_finish(&fx);

    fx_init(&fx, 1, 3);
    fx_start(&fx, 1, nullptr);
    for (raft_index i = 0; i < 20; i += 2) {
        fx_append(&fx, 2, 1, after(i < fx.status.last ? i : fx.status.last, i ? 1 : 0, 0), ones);
    }
    assert_int_equal(fx.status.last, 16);
    assert_int_equal(reply_of(&fx)->index, 16);
    fx_persist_one(&fx);
    fx_append(&fx, 2, 1, after(16, 1, 0), ones);
    assert_int_equal(fx.status.last, 18);
    fx_finish(&fx);
}

static void a_restart_keeps_the_newest_runs(void **state)
{
    struct fx fx;
    const raft_term each[] = {1, 2, 3, 4, 5, 6, 7, 8, 0};

    (void)state;
    fx_init(&fx, 1, 3);
    fx.limits.trail_runs_max = 5;
    fx.disk.commit = 6;
    fx_start(&fx, 9, each);
    assert_int_equal(fx.applied, 6);
    assert_int_equal(raft_term_at(fx.raft, 3), 0);
    assert_int_equal(raft_term_at(fx.raft, 4), 4);
    assert_int_equal(raft_term_at(fx.raft, 8), 8);
    assert_int_equal(raft_term_at(fx.raft, 9), 0);
    fx_append(&fx, 2, 9, after(2, 2, 8), each + 2);
    assert_int_equal(reply_of(&fx)->index, 8);
    assert_int_equal(fx.status.commit, 8);
    fx_finish(&fx);
}

static void drop(struct fx *fx, struct raft_message message)
{
    struct raft_status before = fx->status;

    fx_receive(fx, message);
    assert_true(fx_traced(fx, RAFT_TRACE_MALFORMED_DROPPED));
    assert_int_equal(fx_count(fx, RAFT_EFFECT_SEND), 0);
    assert_int_equal(fx_count(fx, RAFT_EFFECT_PERSIST), 0);
    assert_int_equal(fx->status.term, before.term);
    assert_int_equal(fx->status.last, before.last);
    assert_int_equal(fx->status.role, before.role);
    assert_int_equal(fx->status.commit, before.commit);
}

/* Messages that no correct peer sends are dropped completely, in every role. */
static void drop_all(struct fx *fx)
{
    struct raft_entry entries[2] = {{.index = 4, .term = 5}, {.index = 5, .term = 5}};
    struct raft_message m = {.type = RAFT_MESSAGE_APPEND, .from = 2, .term = 0, .id = 1};

    drop(fx, m);
    m.term = UINT64_MAX;
    drop(fx, m);
    m.term = 9;
    m.from = 1;
    drop(fx, m);
    m.from = 0;
    drop(fx, m);
    m.from = 2;
    m.to = 3;
    drop(fx, m);
    m.to = 0;
    m.append = (struct raft_append){.prev_index = UINT64_MAX, .prev_term = 1};
    drop(fx, m);
    m.append = (struct raft_append){.prev_index = 3, .prev_term = 10};
    drop(fx, m);
    m.append = (struct raft_append){.prev_index = 3, .prev_term = 0};
    drop(fx, m);
    m.append = (struct raft_append){.prev_index = 0, .prev_term = 1};
    drop(fx, m);
    m.append = (struct raft_append){.prev_index = 3, .prev_term = 2, .count = 2};
    drop(fx, m);
    m.append.entries = entries;
    entries[1].index = 6;
    drop(fx, m);
    entries[1].index = 5;
    entries[1].term = 4;
    drop(fx, m);
    entries[1].term = 10;
    drop(fx, m);
    entries[0].term = 1;
    drop(fx, m);
    entries[0].term = 0;
    drop(fx, m);
    m = (struct raft_message){.type = RAFT_MESSAGE_VOTE, .from = 2, .term = 9};
    m.vote = (struct raft_vote){.last_index = 1, .last_term = 9};
    drop(fx, m);
    m.vote = (struct raft_vote){.last_index = 0, .last_term = 1};
    drop(fx, m);
    m.vote = (struct raft_vote){.last_index = UINT64_MAX, .last_term = 1};
    drop(fx, m);
    m.vote = (struct raft_vote){.pre = true, .transfer = true};
    drop(fx, m);
    m = (struct raft_message){.type = RAFT_MESSAGE_APPEND_REPLY, .from = 2, .term = 9};
    m.append_reply.index = UINT64_MAX;
    drop(fx, m);
    m.append_reply.index = 0;
    m.append_reply.hint_index = UINT64_MAX;
    drop(fx, m);
    m = (struct raft_message){.type = (enum raft_message_type)77, .from = 2, .term = 9};
    drop(fx, m);
}

static void malformed_input_is_dropped(void **state)
{
    struct fx fx;
    const raft_term log[] = {1, 1, 2, 0};

    (void)state;
    fx_init(&fx, 1, 3);
    fx_start(&fx, 3, log);
    drop_all(&fx);
    fx_time_out(&fx);
    drop_all(&fx);
    fx_persist_all(&fx);
    fx_vote_reply(&fx, 2, false, true);
    assert_int_equal(fx.status.role, RAFT_ROLE_LEADER);
    drop_all(&fx);
    fx_finish(&fx);
}

/* A term has only one leader. */
static void test_second_leader_of_a_term_is_dropped(void **state)
{
    struct fx fx;
    const raft_term more[] = {4, 4, 0};

    (void)state;
    fx_init(&fx, 1, 3);
    fx_start(&fx, 3, nullptr);
    fx_append(&fx, 2, 4, after(0, 0, 0), more);
    fx_append(&fx, 3, 4, after(0, 0, 0), more);
    assert_true(fx_traced(&fx, RAFT_TRACE_MALFORMED_DROPPED));
    assert_int_equal(fx.status.leader, 2);
    fx_lead(&fx);
    fx_append(&fx, 2, fx.status.term, after(0, 0, 0), more);
    assert_true(fx_traced(&fx, RAFT_TRACE_MALFORMED_DROPPED));
    assert_int_equal(fx.status.role, RAFT_ROLE_LEADER);
    fx_finish(&fx);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_stale_leader_is_refused),
        cmocka_unit_test(an_append_after_a_gap_is_rejected_with_a_hint),
        cmocka_unit_test(a_hint_may_be_the_beginning_of_the_log),
        cmocka_unit_test(a_hint_is_never_below_commit),
        cmocka_unit_test(test_figure_7),
        cmocka_unit_test(test_conflict_removes_the_suffix),
        cmocka_unit_test(test_committed_entries_are_never_removed),
        cmocka_unit_test(test_a_stale_append_removes_no_entries),
        cmocka_unit_test(test_commit_is_bounded_by_the_verified_part),
        cmocka_unit_test(test_commit_never_decreases),
        cmocka_unit_test(test_ack_waits_for_the_disk),
        cmocka_unit_test(heartbeat_is_answered_at_once),
        cmocka_unit_test(an_append_may_be_accepted_in_part),
        cmocka_unit_test(a_restart_keeps_the_newest_runs),
        cmocka_unit_test(malformed_input_is_dropped),
        cmocka_unit_test(test_second_leader_of_a_term_is_dropped),
    };

    return cmocka_run_group_tests_name("raft_append", tests, nullptr, nullptr);
}
