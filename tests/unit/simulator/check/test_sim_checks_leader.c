/* SPDX-License-Identifier: MIT
 *
 * The checkers of a leader's work, with correct and with wrong histories: entries that a quorum has
 * must be committed, and entries must not be sent again without need.
 */
#include "unit/simulator/check/audit_fixture.h"

static void answer(struct fixture *f, raft_id peer, bool ok, raft_index index)
{
    see(f,
        (struct raft_check_event){
            .kind = RAFT_ON_ANSWERED, .id = 1, .peer = peer, .term = 1, .ok = ok, .index = index});
}

static void send(struct fixture *f, raft_index after, uint32_t count)
{
    see(f,
        (struct raft_check_event){
            .kind = RAFT_ON_SENT, .id = 1, .peer = 2, .term = 1, .index = after, .count = count});
}

/* n1 leads, and entries 2 and 3 are only in its memory. */
static void begin_ahead(struct fixture *f)
{
    begin_led(f);
    f->audit->heartbeat = 100;
    append(f, 1, make_entry(2, 1, "a"));
    append(f, 1, make_entry(3, 1, "b"));
}

static void an_entry_on_one_follower_is_not_committed(void **state)
{
    struct fixture f;
    (void)state;
    begin_ahead(&f);
    answer(&f, 2, true, 3);
    answer(&f, 2, true, 3);
    answer(&f, 3, false, 3);
    answer(&f, 3, true, 1);
    answer(&f, 3, true, 1);
    expect_fine(&f);
    end(&f);
}

static void a_leader_that_waits_for_its_own_disk(void **state)
{
    struct fixture f;
    (void)state;
    begin_ahead(&f);
    for (raft_id id = 2; id <= 3; id++) {
        store(&f, id, make_entry(2, 1, "a"));
    }
    answer(&f, 2, true, 2);
    answer(&f, 3, true, 2);
    expect_fine(&f);
    answer(&f, 3, true, 2);
    expect_broken(&f, "progress");
    end(&f);
}

static void a_leader_that_commits_too_late(void **state)
{
    struct fixture f;
    (void)state;
    begin_ahead(&f);
    write_entry(&f, 1, make_entry(2, 1, "a"));
    answer(&f, 2, true, 2);
    answer(&f, 2, true, 2);
    expect_broken(&f, "progress");
    end(&f);
}

static void a_leader_that_commits_at_once_is_accepted(void **state)
{
    struct fixture f;
    (void)state;
    begin_ahead(&f);
    write_entry(&f, 1, make_entry(2, 1, "a"));
    store(&f, 2, make_entry(2, 1, "a"));
    answer(&f, 2, true, 2);
    commit(&f, 1, 2);
    answer(&f, 3, true, 2);
    answer(&f, 3, true, 2);
    expect_fine(&f);
    end(&f);
}

static void entries_may_be_sent_again_after_a_refusal(void **state)
{
    struct fixture f;
    (void)state;
    begin_ahead(&f);
    answer(&f, 2, true, 1);
    send(&f, 1, 2);
    for (int i = 0; i < 9; i++) {
        answer(&f, 2, false, 3);
        send(&f, 1, 2);
        f.now++;
    }
    for (int i = 0; i < 9; i++) {
        f.now += f.audit->heartbeat;
        send(&f, 1, 2);
    }
    expect_fine(&f);
    end(&f);
}

static void a_leader_that_repeats_a_refused_heartbeat(void **state)
{
    struct fixture f;
    (void)state;
    begin_ahead(&f);
    for (int i = 0; i < 20; i++) {
        answer(&f, 2, false, 3);
        send(&f, 3, 0);
    }
    expect_broken(&f, "thrift");
    end(&f);
}

static void repetition_after_stale_refusals_is_an_error(void **state)
{
    struct fixture f;
    (void)state;
    begin_ahead(&f);
    answer(&f, 2, true, 1);
    send(&f, 1, 2);
    for (int i = 0; i < 9; i++) {
        answer(&f, 2, false, 1);
        send(&f, 1, 2);
    }
    expect_broken(&f, "thrift");
    end(&f);
}

static void a_heartbeat_that_refers_to_entries_never_sent(void **state)
{
    struct fixture f;
    (void)state;
    begin_ahead(&f);
    send(&f, 3, 0);
    answer(&f, 2, true, 1);
    send(&f, 1, 0);
    expect_fine(&f);
    send(&f, 2, 0);
    expect_broken(&f, "thrift");
    end(&f);
}

static void the_rest_of_an_append_may_be_sent_again(void **state)
{
    struct fixture f;
    (void)state;
    begin_ahead(&f);
    for (raft_index index = 4; index <= 12; index++) {
        append(&f, 1, make_entry(index, 1, "c"));
    }
    for (uint32_t stored = 1; stored < 12; stored++) {
        answer(&f, 2, true, stored);
        send(&f, stored, 12 - stored);
    }
    expect_fine(&f);
    for (int i = 0; i < 9; i++) {
        answer(&f, 2, true, 11);
        send(&f, 11, 1);
    }
    expect_broken(&f, "thrift");
    end(&f);
}

static void a_new_disk_may_be_asked_for_the_last_entry(void **state)
{
    struct fixture f;
    (void)state;
    begin_ahead(&f);
    see(&f, (struct raft_check_event){.kind = RAFT_ON_WIPE, .id = 2});
    answer(&f, 2, true, 1);
    send(&f, 3, 0);
    expect_fine(&f);
    end(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_entry_on_one_follower_is_not_committed),
        cmocka_unit_test(a_leader_that_waits_for_its_own_disk),
        cmocka_unit_test(a_leader_that_commits_too_late),
        cmocka_unit_test(a_leader_that_commits_at_once_is_accepted),
        cmocka_unit_test(entries_may_be_sent_again_after_a_refusal),
        cmocka_unit_test(a_leader_that_repeats_a_refused_heartbeat),
        cmocka_unit_test(repetition_after_stale_refusals_is_an_error),
        cmocka_unit_test(a_heartbeat_that_refers_to_entries_never_sent),
        cmocka_unit_test(the_rest_of_an_append_may_be_sent_again),
        cmocka_unit_test(a_new_disk_may_be_asked_for_the_last_entry),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
