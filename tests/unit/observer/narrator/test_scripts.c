/* SPDX-License-Identifier: MIT
 *
 * The scripts of a write and of a repair, from records that the test makes. n1 leads term 3.
 * `bin/soak replays` compares the pictures of real clusters with their traces.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "base/text.h"
#include "narrator/repair.h"
#include "narrator/write.h"
#include "raft/config.h"

enum { LEADER = 1, TERM = 3, NODES = 5 };

static struct raft_view view;
static struct raft_shm_message records[128];
static struct raft_watch watch;
static struct raft_script script;
static uint64_t last_id;

static int begin(void **state)
{
    (void)state;
    view = (struct raft_view){.supervised = true,
                              .leader = LEADER,
                              .term = TERM,
                              .voters = NODES,
                              .quorum = 3,
                              .nodes_count = NODES};
    raft_config_voters(&view.config, NODES);
    raft_faults_init(&view.faults);
    for (uint32_t i = 0; i < NODES; i++) {
        view.nodes[i] = (struct raft_view_node){.id = i + 1,
                                                .slot = i,
                                                .process = RAFT_SHM_PROCESS_UP,
                                                .has_record = true,
                                                .member = RAFT_MEMBER_VOTER,
                                                .node = {.term = TERM, .durable = 7}};
    }
    view.nodes[0].node.role = RAFT_ROLE_LEADER;

    watch = (struct raft_watch){
        .reader.list = records, .leader = LEADER, .term = TERM, .last = 6, .commit = 6};
    return 0;
}

static int end(void **state)
{
    (void)state;
    raft_script_free(&script);
    return 0;
}

static struct raft_shm_message *record(raft_id node, enum raft_shm_message_kind kind)
{
    uint64_t number = ++watch.reader.count;
    records[number - 1] =
        (struct raft_shm_message){.number = number, .real = number, .kind = kind, .node = node};
    return &records[number - 1];
}

static void deliver(struct raft_message message)
{
    record(message.from, RAFT_SHM_SENT)->message = message;
    if (raft_view_is_up(&view.nodes[message.to - 1])) {
        record(message.to, RAFT_SHM_RECEIVED)->message = message;
    }
}

static void append(raft_id to, struct raft_last previous, uint32_t count, raft_index commit)
{
    deliver(
        (struct raft_message){RAFT_MESSAGE_APPEND, LEADER, to, TERM, ++last_id,
                              .append = {previous.index, previous.term, commit, count, nullptr}});
}

static void answer(raft_id from, bool ok, raft_index index)
{
    deliver((struct raft_message){RAFT_MESSAGE_APPEND_REPLY, from, LEADER, TERM, last_id,
                                  .append_reply = {.ok = ok, .index = index}});
}

static void change_log(raft_id node, raft_index first, raft_index last)
{
    record(node, RAFT_SHM_LOG)->change =
        (struct raft_shm_log_change){.first = first, .last = last, .term = TERM};
}

static void send_entry(void)
{
    change_log(LEADER, 7, 7);
    for (raft_id id = 2; id <= NODES; id++) {
        append(id, (struct raft_last){6, TERM}, 1, 6);
    }
}

static void commit(bool has_own_copy)
{
    record(LEADER, RAFT_SHM_COMMITTED)->commit = (struct raft_shm_commit){7, 3, has_own_copy};
}

static const struct raft_write_reply confirmed = {LEADER, 7, TERM};

/* Returns one line for each step: its arrows, and then its sentences. */
static const char *render(void)
{
    static char text[8192];
    text[0] = '\0';
    for (uint32_t step = 0; step < script.steps_count; step++) {
        for (size_t i = 0; i < script.arrows_count; i++) {
            const struct raft_script_arrow *arrow = &script.arrows[i];
            if (arrow->step == step) {
                raft_text_append(text, sizeof text, "[%u>%u %s]", arrow->from + 1, arrow->to + 1,
                                 arrow->look.label);
            }
        }
        raft_text_append(text, sizeof text, "%s %s\n", script.steps[step].text,
                         script.steps[step].result);
    }
    return text;
}

/* The list ends with nullptr. */
static void expect_in_order(const char *const *parts)
{
    const char *text = render();
    for (const char *at = text; *parts != nullptr; parts++) {
        at = strstr(at, *parts);
        if (at == nullptr) {
            fail_msg("\"%s\" is missing or too early in\n%s", *parts, text);
            return;
        }
    }
}

#define EXPECT(...) expect_in_order((const char *const[]){__VA_ARGS__, nullptr})

static void a_write_counts_the_answers_in_the_order_of_the_leader(void **state)
{
    (void)state;
    send_entry();
    answer(4, true, 7);
    answer(2, true, 7);
    commit(true);
    answer(3, true, 7);
    answer(5, true, 7);
    assert_false(raft_write_narrate(&script, &watch, &view, confirmed));

    for (raft_id id = 2; id <= NODES; id++) {
        append(id, (struct raft_last){7, TERM}, 0, 7);
    }
    assert_true(raft_write_narrate(&script, &watch, &view, confirmed));
    assert_false(script.is_incomplete);
    EXPECT("[64>1 write]", "[1>5 entry 7]", "1 of 5", "[4>1 stored]", "2 of 5", "[2>1 stored]",
           "3 of 5: a majority", "n1 commits", "n1, n2 and n4 had stored", "[1>64 ok]",
           "[3>1 stored][5>1 stored]", "5 of 5", "[1>2 commit 7]", "Summary",
           "committed as entry 7");
}

static void a_leader_whose_disk_is_slow_does_not_count_itself(void **state)
{
    (void)state;
    view.nodes[0].node.durable = 6;
    send_entry();
    answer(2, true, 7);
    answer(3, true, 7);
    answer(5, true, 7);
    commit(false);
    (void)raft_write_narrate(&script, &watch, &view, confirmed);
    EXPECT("0 of 5", "1 of 5", "2 of 5", "3 of 5", "n2, n3 and n5 had stored");
}

static void a_learner_and_an_older_answer_do_not_count(void **state)
{
    (void)state;
    view.nodes[4].member = RAFT_MEMBER_LEARNER;
    view.voters = 4;
    send_entry();
    answer(2, true, 6);
    answer(5, true, 7);
    (void)raft_write_narrate(&script, &watch, &view, (struct raft_write_reply){.node = 0});
    EXPECT("does not count", "1 of 4", "waits for n2, n3 and n4.");
}

static void a_write_that_cannot_commit_names_whom_it_waits_for(void **state)
{
    (void)state;
    view.nodes[2].process = view.nodes[3].process = RAFT_SHM_PROCESS_DOWN;
    view.nodes[4].process = RAFT_SHM_PROCESS_PAUSED;
    send_entry();
    answer(2, true, 7);
    (void)raft_write_narrate(&script, &watch, &view, (struct raft_write_reply){.node = 0});
    assert_true(script.is_open);
    EXPECT("not committed entry 7", "2 of 5", "1 more answer", "n3 and n4 (down); n5 (paused)");
    assert_null(strstr(render(), "ok]"));

    /* With a second entry, it is not known which one is this write. */
    change_log(LEADER, 8, 8);
    (void)raft_write_narrate(&script, &watch, &view, (struct raft_write_reply){.node = 0});
    assert_int_equal(script.steps_count, 0);
}

static void a_missing_answer_is_reported_and_not_invented(void **state)
{
    (void)state;
    send_entry();
    answer(2, true, 7);
    commit(true);
    (void)raft_write_narrate(&script, &watch, &view, confirmed);
    assert_true(script.is_incomplete);
    EXPECT("seen to be stored on 2 of 5");
    assert_null(strstr(render(), "majority"));
}

static void a_copy_whose_answer_is_lost_is_still_a_copy(void **state)
{
    (void)state;
    send_entry();
    answer(2, true, 7);
    answer(3, true, 7);
    watch.reader.count--; /* It does not arrive. */
    (void)raft_write_narrate(&script, &watch, &view, (struct raft_write_reply){.node = 0});
    EXPECT("n3 stores", "No answer from n3 has reached n1", "n1 has not committed entry 7",
           "knows of copies on 2 of 5", "1 more answer");

    answer(4, true, 7);
    commit(true);
    answer(5, true, 7);
    (void)raft_write_narrate(&script, &watch, &view, confirmed);
    EXPECT("n3 and n5 store", "No answer from n3 has reached n1", "stored on 5 of 5",
           "did not wait for n3 and n5");
}

/* The leader has entries of term 1 up to 2, and of term 3 up to 6. */
static bool narrate_repair(struct raft_runs follower)
{
    static const struct raft_runs leader = {6, 2, {{1, 1}, {3, TERM}}};
    static struct raft_runs before[RAFT_NODES_MAX];
    before[3] = follower;
    for (raft_id id = 2; id <= NODES; id++) {
        if (id != 4) {
            answer(id, true, 6);
        }
    }
    return raft_repair_narrate(&script, &watch, &view, (struct raft_repair_logs){before, &leader});
}

static void a_repair_shows_rejections_once_and_the_deleted_entries(void **state)
{
    (void)state;
    append(4, (struct raft_last){6, TERM}, 0, 6);
    answer(4, false, 6);
    append(4, (struct raft_last){5, TERM}, 1, 6);
    answer(4, false, 5);
    append(4, (struct raft_last){2, 1}, 4, 6);
    change_log(4, 3, 2);
    change_log(4, 3, 6);
    answer(4, true, 6);

    assert_true(narrate_repair((struct raft_runs){5, 2, {{1, 1}, {3, 2}}}));
    EXPECT("[1>4 after 5? (2 times)]", "[4>1 rejected (2 times)]", "entry 5 is of term 2",
           "[1>4 entries 3-6]", "steps back", "n4 deletes entries 3 to 5 of term 2",
           "entry 3 of term 3 instead", "never committed", "[4>1 stored 6]", "now matches");

    const struct raft_script_logs *logs = &script.steps[script.steps_count - 1].logs;
    assert_true(logs->count == 5 && logs->columns[1].first == 3);
    assert_int_equal(logs->columns[1].cells[RAFT_SCRIPT_DELETED].term, 2);
    assert_int_equal(logs->columns[1].cells[RAFT_SCRIPT_FOLLOWER].term, TERM);
    assert_int_equal(logs->columns[4].cells[RAFT_SCRIPT_DELETED].mark, RAFT_SCRIPT_NO_ENTRY);
}

static void a_follower_that_is_only_behind_deletes_nothing(void **state)
{
    (void)state;
    append(4, (struct raft_last){2, 1}, 4, 6);
    change_log(4, 3, 6);
    change_log(4, 7, 6); /* Only its commit index changes. */
    answer(4, true, 6);

    (void)narrate_repair((struct raft_runs){2, 1, {{1, 1}}});
    assert_int_equal(script.steps_count, 0); /* It was never away. */

    watch.absent = 1U << 3;
    (void)narrate_repair((struct raft_runs){2, 1, {{1, 1}}});
    EXPECT("n4 lacks entries 3 to 6", "no entry was deleted");
}

static void entries_that_the_follower_had_are_not_repaired(void **state)
{
    (void)state;
    watch.absent = 1U << 3;
    append(4, (struct raft_last){2, 1}, 4, 6);
    answer(4, true, 6);
    assert_true(narrate_repair((struct raft_runs){6, 2, {{1, 1}, {3, TERM}}}));
    assert_int_equal(script.steps_count, 0);

    (void)narrate_repair((struct raft_runs){5, 2, {{1, 1}, {3, TERM}}});
    EXPECT("[1>4 entries 3-6]", "n4 already has entries 3 to 5", "n4 stores entry 6");
}

static void a_repair_is_not_settled_while_its_last_answer_travels(void **state)
{
    (void)state;
    watch.absent = 1U << 3;
    append(4, (struct raft_last){2, 1}, 4, 6);
    change_log(4, 3, 6);
    answer(4, true, 6);
    const struct raft_shm_message arrival = records[--watch.reader.count];
    assert_false(narrate_repair((struct raft_runs){2, 1, {{1, 1}}}));

    record(LEADER, RAFT_SHM_RECEIVED)->message = arrival.message;
    assert_true(narrate_repair((struct raft_runs){2, 1, {{1, 1}}}));
}

static void a_snapshot_replaces_a_conflicting_log(void **state)
{
    (void)state;
    for (int i = 0; i < 3; i++) {
        deliver((struct raft_message){RAFT_MESSAGE_SNAPSHOT, LEADER, 4, TERM, ++last_id,
                                      .snapshot = {.index = 6, .term = TERM}});
    }
    assert_false(narrate_repair((struct raft_runs){3, 2, {{1, 1}, {3, 2}}}));
    EXPECT("[1>4 snapshot 6 (3 times)]", "same snapshot 3 times", "ends before n4 has caught up");
    assert_int_equal(script.steps[0].logs.columns[1].cells[RAFT_SCRIPT_LEADER].mark,
                     RAFT_SCRIPT_IN_SNAPSHOT);

    record(4, RAFT_SHM_LOG)->change =
        (struct raft_shm_log_change){.first = 6, .last = 6, .term = TERM, .is_snapshot = true};
    answer(4, true, 6);
    assert_true(narrate_repair((struct raft_runs){3, 2, {{1, 1}, {3, 2}}}));
    EXPECT("n4 deletes entry 3 of term 2", "[4>1 stored 6]",
           "snapshot of everything up to entry 6");

    assert_true(narrate_repair((struct raft_runs){2, 1, {{1, 1}}}));
    EXPECT("now matches", "snapshot has replaced its log up to entry 6");
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_write_counts_the_answers_in_the_order_of_the_leader),
        TEST(a_leader_whose_disk_is_slow_does_not_count_itself),
        TEST(a_learner_and_an_older_answer_do_not_count),
        TEST(a_write_that_cannot_commit_names_whom_it_waits_for),
        TEST(a_missing_answer_is_reported_and_not_invented),
        TEST(a_copy_whose_answer_is_lost_is_still_a_copy),
        TEST(a_repair_shows_rejections_once_and_the_deleted_entries),
        TEST(a_follower_that_is_only_behind_deletes_nothing),
        TEST(entries_that_the_follower_had_are_not_repaired),
        TEST(a_repair_is_not_settled_while_its_last_answer_travels),
        TEST(a_snapshot_replaces_a_conflicting_log),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
