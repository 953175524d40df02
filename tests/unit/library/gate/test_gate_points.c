/* SPDX-License-Identifier: MIT
 *
 * A node that stops at every hit of a breakpoint sends each receiver the same messages in the same
 * order as one that never stops.
 */
#include "unit/library/gate/gate_fixture.h"

/* A follower that gets entries, votes, times out, leads and serves a client. */
static void live(struct fixture *f)
{
    receive_append(f, 0, 3, 0);
    complete(f);
    receive_append(f, 3, 1, 3);
    complete(f);
    receive_append(f, 4, 0, 4);
    receive_vote(f, 3, 2);
    complete(f);
    lead(f, 3);
    acknowledge(f, 3, 5);
    receive_request(f, 1);
    complete(f);
    acknowledge(f, 3, 6);
    deliver(f, &(struct raft_packet){.kind = RAFT_PACKET_CHUNK, .from = 2, .to = 1, .id = 1});
    complete(f);
}

/* Returns the next message to this receiver; SENT_MAX = there is none. */
static unsigned find_next(const struct fixture *f, unsigned from, raft_id to)
{
    while (from < f->sent_count && f->sent_to[from] != to) {
        from++;
    }
    return from < f->sent_count ? from : SENT_MAX;
}

static void compare_with_free_run(const struct fixture *f)
{
    void *state = nullptr;
    set_up(&state);
    struct fixture *free_run = state;
    live(free_run);
    for (raft_id to = 0; to <= 3; to++) {
        unsigned a = find_next(f, 0, to);
        unsigned b = find_next(free_run, 0, to);
        while (a != SENT_MAX && b != SENT_MAX) {
            assert_string_equal(f->sent[a], free_run->sent[b]);
            a = find_next(f, a + 1, to);
            b = find_next(free_run, b + 1, to);
        }
    }
    assert_int_equal(f->sent_count, free_run->sent_count);
    assert_int_equal(status_of(f).core.commit, 6);
    assert_int_equal(status_of(f).applied, 6);
    assert_int_equal(status_of(f).digest, status_of(free_run).digest);
    assert_int_equal(free_run->hits_count, 0);
    tear_down(&state);
}

/* Each point, how often it is hit while live() runs, and the text of the first hit. */
static const struct {
    const char *point;
    unsigned hits;
    const char *text;
} rows[] = {
    {"before-send", 12,
     "n1 sends append_reply to n2: accepted up to entry 3; term 1 (AppendEntries reply)"},
    {"after-send", 12,
     "n1 has sent append_reply to n2: accepted up to entry 3; term 1 (AppendEntries reply)"},
    {"before-process", 9,
     "n1 processes append from n2: 3 entries; commit index 0; term 1 (AppendEntries)"},
    {"after-process", 9,
     "n1 has processed append from n2: 3 entries; commit index 0; term 1 (AppendEntries)"},
    {"before-persist", 6, "n1 persists write 1"},
    {"after-persist", 6, "n1 has persisted write 1"},
    {"before-apply", 6, "n1 applies entry 1"},
    {"after-apply", 6, "n1 has applied entry 1"},
    {"role", 2, "n1 becomes candidate in term 3"},
    {"substate", 11, "n1 enters substate joined"},
    {"term", 3, "n1 begins term 1"},
    {"commit", 4, "n1 commits up to entry 3"},
    {"timer", 1, "n1 has a due timer"},
    {"snapshot", 1, "n1 gets chunk from n2: snapshot of entry 0 from byte 0, 0 bytes"},
};

static void stop_at_each(void **state, bool steps)
{
    static_assert(sizeof rows / sizeof rows[0] == RAFT_POINT_COUNT, "a point has no row");
    for (size_t i = 0; i < RAFT_POINT_COUNT; i++) {
        set_up(state);
        struct fixture *f = *state;
        add_break(f, rows[i].point, nullptr, nullptr, "freeze");
        f->thaws = true;
        f->steps = steps;
        live(f);
        if (steps) { /* What was held after a hit is passed without another one. */
            assert_in_range(f->hits_count, 1, rows[i].hits);
        } else {
            assert_int_equal(f->hits_count, rows[i].hits);
        }
        assert_string_equal(f->hits[0].text, rows[i].text);
        compare_with_free_run(f);
        tear_down(state);
    }
}

static void a_node_that_is_thawed_after_each_hit_loses_and_doubles_nothing(void **state)
{
    stop_at_each(state, false);
}

static void a_node_that_is_stepped_after_each_hit_loses_and_doubles_nothing(void **state)
{
    stop_at_each(state, true);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_node_that_is_thawed_after_each_hit_loses_and_doubles_nothing),
        cmocka_unit_test(a_node_that_is_stepped_after_each_hit_loses_and_doubles_nothing),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
