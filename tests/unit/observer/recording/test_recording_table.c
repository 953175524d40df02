/* SPDX-License-Identifier: MIT
 *
 * What a recording makes of the events and records of real processes. They are put directly among
 * the pending ones of the table, so that their times are exact.
 */
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "base/array.h"
#include "base/text.h"
#include "faults/breakpoint.h"
#include "raft/effect.h"
#include "recording/internal.h"
#include "recording/table.h"
#include "shm/event_fields.h"

#define MS UINT64_C(1000000)
#define TELL(kind, id, ...)                                                                        \
    tell((struct raft_shm_event){.type = RAFT_SHM_EVENT_##kind, .node = id, __VA_ARGS__})
#define NOTE(what, id, ...)                                                                        \
    note((struct raft_shm_message){.kind = RAFT_SHM_##what, .node = id, .change = {__VA_ARGS__}})

static struct raft_view view;
static struct raft_shm *shm;
static struct raft_recording_table table;
static uint64_t now;
static uint64_t seq;
static uint64_t numbers[10]; /* of the last record, by id */
static size_t compared;      /* changes */

static void tell(struct raft_shm_event event)
{
    event.seq = ++seq;
    event.real = ++now;
    event.time = now / 1000;
    table.events =
        raft_array_reserve(table.events, &table.events_room, table.events_count + 1, sizeof event);
    table.events[table.events_count++] = event;
}

static void note(struct raft_shm_message record)
{
    struct raft_flows_reader *reader = &table.messages;
    record.number = ++numbers[record.node];
    record.real = ++now;
    record.time = now / 1000;
    reader->list =
        raft_array_reserve(reader->list, &reader->room, reader->count + 1, sizeof record);
    reader->list[reader->count++] = record;
}

/* Compares the sentences since the last call. */
static void expect_steps(bool has_reasons, const char *wanted)
{
    char text[2000] = "";
    raft_recording_table_read(&table, &view, false);
    for (; compared < table.recording->finished_end; compared++) {
        const struct raft_recording_change *change = &table.recording->changes[compared];
        if (change->kind == RAFT_RECORDING_SENTENCE) {
            raft_text_append(text, sizeof text, "%s%s", text[0] != '\0' ? " / " : "", change->text);
        }
        if (change->why != nullptr && has_reasons) {
            raft_text_append(text, sizeof text, " (%s)", change->why);
        }
    }
    assert_string_equal(text, wanted);
}

#define expect(wanted)     expect_steps(false, wanted)
#define expect_why(wanted) expect_steps(true, wanted)

/* Compares a node of the present scene. Its log is shown as the term of each entry. */
static void expect_node(raft_id id, const char *wanted)
{
    const struct raft_scene_node *node = raft_scene_find(&table.recording->present, id);
    char text[200];
    snprintf(text, sizeof text, "%s, term %u, vote %u, commit %u, log ",
             raft_scene_role_name(node->role), (unsigned)node->term, node->vote,
             (unsigned)node->commit);
    for (raft_index i = 1; i <= node->log.last; i++) {
        raft_text_append(text, sizeof text, "%u", (unsigned)raft_terms_at(&node->log, i));
    }
    raft_text_append(text, sizeof text, "%s", node->is_late ? ", late" : "");
    assert_string_equal(text, wanted);
}

static bool has_json(const char *part)
{
    struct raft_json *json = raft_recording_json(table.recording, "", nullptr, SIZE_MAX);
    char *text = raft_json_text(json);
    bool is_found = strstr(text, part) != nullptr;
    free(text);
    raft_json_free(&json);
    return is_found;
}

/* The voters are n2, n4 and n6. */
static int set_up(void **state)
{
    (void)state;
    view = (struct raft_view){.nodes_count = 3, .config_committed = true, .supervised = true};
    for (uint32_t i = 0; i < 3; i++) {
        view.nodes[i] = (struct raft_view_node){.id = 2 + 2 * i,
                                                .slot = i,
                                                .process = RAFT_SHM_PROCESS_UP,
                                                .has_record = true,
                                                .service.incarnation = 1};
        (void)raft_config_set(&view.config, 2 + 2 * i, RAFT_MEMBER_VOTER);
    }
    shm = raft_shm_private(1);
    raft_recording_table_begin(&table, &(struct raft_archive_source){.shm = shm}, &view);
    now = seq = compared = 0;
    memset(numbers, 0, sizeof numbers);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    raft_recording_table_free(&table);
    raft_shm_close(&shm);
    return 0;
}

static void start(uint32_t unknown)
{
    for (uint32_t i = 0; i < 3; i++) {
        view.nodes[i].node.unknown = unknown;
        TELL(PROCESS, view.nodes[i].id, .process.state = RAFT_SHM_PROCESS_UP);
    }
}

/* n4 leads term 2, and has the entries 1 to 3. */
static void start_led(void)
{
    start(0);
    TELL(TRACE, 4, .trace.code = RAFT_TRACE_ELECTION_STARTED, .trace.term = 2);
    TELL(TRACE, 4, .trace.code = RAFT_TRACE_WON, .trace.votes = 2, .trace.voters = 3);
    TELL(ROLE, 4, .role.from = RAFT_ROLE_CANDIDATE, .role.to = RAFT_ROLE_LEADER, .role.term = 2);
    NOTE(LOG, 4, .first = 1, .last = 1, .term = 2);
    NOTE(LOG, 4, .first = 2, .last = 3, .term = 2);
    expect("3 nodes start with empty logs. / n4 begins an election for term 2. / n4 becomes the "
           "leader of term 2. / n4 appends entry 1 of term 2, which is empty. / A client writes: "
           "n4 appends entries 2 to 3 of term 2.");
}

static void a_node_starts_with_what_it_has_loaded(void **state)
{
    (void)state;
    start(0);
    NOTE(KEPT, 2, .first = 1, .last = 2, .term = 1);
    NOTE(KEPT, 2, .first = 3, .last = 5, .term = 3);
    NOTE(LOADED, 2, .first = 5, .last = 5, .term = 3, .commit = 2, .own_term = 7, .vote = 6,
         .has_vote = true);
    expect("3 nodes start with different logs.");
    expect_node(2, "follower, term 7, vote 6, commit 2, log 11333");
    NOTE(KEPT, 2, .first = 1, .last = 2, .term = 1);
    NOTE(LOADED, 2, .first = 4, .last = 4, .term = 3, .commit = 1, .own_term = 9);
    expect("n2 has lost entry 5 of term 3.");
    expect_node(2, "follower, term 7, vote 6, commit 1, log 1133");
    NOTE(LOADED, 2, .first = 4, .last = 4, .term = 5, .own_term = 7, .has_vote = true,
         .is_late = true);
    expect("n2 has lost entry 4 of term 3.");
    expect_node(2, "follower, term 7, vote 0, commit 0, log 1135, late");
    NOTE(LOADED, 2, .has_vote = true);
    expect("n2 has lost entries 1 to 4 of terms 1 to 5.");
    expect_node(2, "follower, term 0, vote 0, commit 0, log ");
    assert_true(has_json("\"late\",1,true]") && has_json("\"late\",1,false]"));
}

static void each_kind_of_record_changes_the_log(void **state)
{
    (void)state;
    start_led();
    NOTE(LOG, 6, .first = 1, .last = 3, .term = 1);
    NOTE(LOG, 6, .first = 2, .last = 1, .commit = 1);
    expect("n6 appends entries 1 to 3 of term 1. / n6 deletes entries "
           "2 to 3 of term 1. / n6 learns that the log is committed up to entry 1.");
    expect_node(6, "follower, term 0, vote 0, commit 1, log 1");
    NOTE(LOG, 2, .first = 3, .last = 3, .term = 2, .is_snapshot = true);
    expect("n2 gets a snapshot of everything up to entry 3.");
    expect_node(2, "follower, term 0, vote 0, commit 3, log 002");
    numbers[2]++; /* A record is lost. */
    note((struct raft_shm_message){.kind = RAFT_SHM_RECEIVED, .node = 2, .message.to = 2});
    expect("");
    expect_node(2, "follower, term 0, vote 0, commit 3, log 002, late");
    NOTE(LOG, 4, .first = 4, .last = 4, .term = 2);
    expect_why("A client writes: n4 appends entry 4 of term 2. (The marked logs may be longer "
               "than shown, because some changes may not be recorded. AppendEntries carries new "
               "entries to the followers.)");
    NOTE(LOG, 4, .first = 5, .last = 5, .term = 2, .is_late = true); /* It is still on time. */
    expect("A client writes: n4 appends entry 5 of term 2.");
    NOTE(LOG, 4, .first = 6, .last = 6, .term = 2, .commit = 3);
    NOTE(LOG, 2, .first = 4, .last = 4, .term = 2);
    NOTE(LOG, 2, .first = 5, .last = 4, .commit = 4);
    expect("The log of n4 has reached entry 6 of term 2.");
}

static void the_end_of_a_process_has_its_words(void **state)
{
    static const struct {
        uint64_t pid, code, signal;
        const char *step;
    } ends[] = {
        {9, UINT64_MAX, SIGKILL, "n6 is killed."},
        {9, UINT64_MAX, SIGTERM, "n6 is killed."},
        {9, UINT64_MAX, SIGSEGV, "n6 is killed. (n6 exited with an error: “text”.)"},
        {9, 0, 0, "n6 goes down."},
        {0, UINT64_MAX, 0,
         "n6 is found down. (No supervisor saw the process exit, so the time is unknown. Earlier "
         "steps may show it running.)"},
    };
    (void)state;
    start_led();
    raft_recording_hide_majorities(table.recording, true);
    for (size_t i = 0; i < sizeof ends / sizeof ends[0]; i++) {
        TELL(PROCESS, 6, .process.state = RAFT_SHM_PROCESS_BACKOFF, .process.pid = ends[i].pid,
             .process.exit_code = (int64_t)ends[i].code, .process.exit_signal = ends[i].signal,
             .text = "text");
        expect_why(ends[i].step);
        assert_int_equal(has_json("\"process\",3,0,true]"), i >= 2); /* It marks an error. */
        TELL(PROCESS, 6, .process.state = RAFT_SHM_PROCESS_STARTING);
        expect("n6 starts.");
    }
    TELL(PROCESS, 4, .process.state = RAFT_SHM_PROCESS_PAUSED);
    TELL(PROCESS, 4, .process.state = RAFT_SHM_PROCESS_PAUSED);
    NOTE(LOG, 4, .first = 4, .last = 3, .commit = 1); /* It acts before it is seen to run. */
    expect("n4 is paused. / n4 resumes. / n4 commits its log up to entry 1 of term 2.");
    TELL(PROCESS, 4, .process.state = RAFT_SHM_PROCESS_DOWN, .process.pid = 9);
    TELL(PROCESS, 4, .process.state = RAFT_SHM_PROCESS_UP);
    expect("n4 goes down. / n4 starts again.");
    view.nodes[0].process = RAFT_SHM_PROCESS_DOWN;
    view.nodes[0].service.process = RAFT_SHM_PROCESS_UP;
    expect(""); /* The supervisor will write an event. */
    view.supervised = false;
    raft_recording_table_read(&table, &view, true);
    expect("n2 is found down.");
}

static void a_watched_node_has_no_role_until_a_probe_shows_one(void **state)
{
    (void)state;
    table.recording->past.assumes_voters = true;
    for (uint32_t i = 0; i < 3; i++) {
        view.nodes[i].node.unknown = RAFT_SHM_POLLED | RAFT_KNOWN_VOTE | RAFT_KNOWN_TIMER;
        TELL(PROCESS, 2 + 2 * i, .process.state = RAFT_SHM_PROCESS_UP,
             .data.change = RAFT_SHM_CHANGE_WATCHER);
    }
    TELL(PROCESS, 2, .process.state = RAFT_SHM_PROCESS_DOWN,
         .data.change = RAFT_SHM_CHANGE_WATCHER);
    TELL(LEADER, 2, .leader.id = 4, .leader.term = 3);
    expect("raftctl starts watching n2, n4 and n6.");
    assert_true(has_json("\"node\",1,null,null,0]") && has_json("\"commit\",1,null,\"probes\"]"));
    TELL(LEADER, 2, .leader.role_news = RAFT_SHM_ROLE_BASE + (uint32_t)RAFT_ROLE_FOLLOWER,
         .leader.term = 3);
    TELL(ROLE, 4, .role.to = RAFT_ROLE_LEADER, .role.term = 3);
    TELL(ROLE, 6, .role.to = RAFT_ROLE_LEADER, .role.term = 3);
    TELL(LEADER, 2, .leader.id = 4, .leader.term = 3);
    TELL(LEADER, 2, .leader.id = 4, .leader.term = 5);
    expect("n2 is a follower in term 3. / n4 is a leader in term 3. / n6 is a leader in term 3. / "
           "n2 is a follower in term 5.");
    TELL(PROCESS, 2, .process.state = RAFT_SHM_PROCESS_PAUSED);
    TELL(ROLE, 4, .role.to = RAFT_ROLE_LEADER, .role.term = 3);
    expect_why("n2 is paused. (2 of 3 voters are up. An election or a commit needs 2. This assumes "
               "that all nodes are voters.)");
    TELL(CLUSTER, 2, .data.change = RAFT_SHM_CHANGE_VOTERS);
    TELL(PROCESS, 2, .process.state = RAFT_SHM_PROCESS_UP);
    expect_why("n2 resumes.");
}

static void a_voter_counts_before_it_starts(void **state)
{
    (void)state;
    TELL(PROCESS, 4, .process.state = RAFT_SHM_PROCESS_UP);
    expect("1 node starts.");
    TELL(PROCESS, 2, .process.state = RAFT_SHM_PROCESS_UP);
    expect_why("n2 starts. (2 of 3 voters are up. An election or a commit needs 2.)");
}

static void probes_and_edits_replace_what_was_seen(void **state)
{
    (void)state;
    start_led();
    TELL(EDIT, 6, .edit.has_state = 1, .edit.vote = 2, .edit.term = 8);
    TELL(EDIT, 2, .edit.vote = 2, .edit.term = 8); /* It has no numbers. */
    expect("n6 is edited by hand. / n2 is edited by hand.");
    expect_node(6, "follower, term 8, vote 2, commit 0, log ");
    expect_node(2, "follower, term 0, vote 0, commit 0, log ");
    view.nodes[1].node.unknown = RAFT_KNOWN_ALL | RAFT_SHM_POLLED;
    NOTE(LOG, 4, .first = 4, .last = 4, .term = 2, .is_late = true);
    TELL(CLUSTER, 4, .data.change = RAFT_SHM_CHANGE_PROBED);
    expect("A client writes: n4 appends entry 4 of term 2. / From here on, only probes "
           "show the state of n4.");
    expect_node(4, "leader, term 2, vote 4, commit 0, log ");
    TELL(CLUSTER, 6, .data = {.change = RAFT_SHM_CHANGE_MEMBER, .member_was = RAFT_MEMBER_VOTER});
    expect_why("A membership change is committed: n6 has left the cluster.");
    assert_int_equal(raft_scene_voters(&table.recording->present), 2);

    /* The next leader may still list n6. */
    raft_recording_listed_members(table.recording, &view.config, now);
    assert_int_equal(raft_scene_voters(&table.recording->present), 2);
}

static void a_fault_has_a_text_if_the_sides_do_not_show_it(void **state)
{
    const struct raft_sides sides = {
        .count = 2, .nodes_count = 3, .ids = {2, 4, 6}, .sides = {0, 1, 0}};
    (void)state;
    start_led();
    TELL(FAULT, 0, .fault.is_made = 1,
         .data = {.change = RAFT_SHM_CHANGE_MADE,
                  .kind = "cut",
                  .nodes = sides,
                  .network = sides,
                  .cuts = RAFT_SHM_CUTS_SHOWN});
    expect_why("The network is split: n2 and n6 | n4. (Only the side of n2 and n6 has a majority, "
               "which requires 2 of 3 voters.)");
    TELL(FAULT, 0, .fault.is_made = 1,
         .data = {.change = RAFT_SHM_CHANGE_MADE,
                  .kind = "one-way",
                  .detail = "n2>n6",
                  .network = sides,
                  .cuts = RAFT_SHM_CUTS_HIDDEN});
    expect_why(
        "A network fault begins: one-way n2>n6. (Individual links are cut, which the picture "
        "does not show: a node may reach only some of the others. raftctl help raftctl-faults "
        "explains each kind.)");
    TELL(FAULT, 0, .fault.is_made = 0,
         .data = {.change = RAFT_SHM_CHANGE_HEALED,
                  .kind = "cut",
                  .detail = "n4",
                  .nodes = sides,
                  .cuts = RAFT_SHM_CUTS_SHOWN});
    expect("A network fault ends: cut n4. Some links are cut. The picture does not show "
           "which.");
    TELL(CLUSTER, 6,
         .data = {
             .change = RAFT_SHM_CHANGE_EXTENDED, .kind = "one-way", .cuts = RAFT_SHM_CUTS_SHOWN});
    expect("");
}

static void time_stops_only_for_a_freeze(void **state)
{
    const struct raft_sides two = {.nodes_count = 2, .ids = {2, 6}};
    (void)state;
    start_led();
    TELL(BREAK, 4, .breakpoint.id = 7,
         .data = {.change = RAFT_SHM_CHANGE_HIT, .action = RAFT_BREAK_MARK});
    TELL(FREEZE, 0, .freeze.state = RAFT_SHM_FROZEN, .freeze.slots = 5, .data.nodes = two);
    TELL(FREEZE, 2, .freeze.state = RAFT_SHM_OVERFLOW); /* Too many messages wait. */
    expect_why("n2 and n6 are frozen. (Their timers do not fire, and messages are held until they "
               "are released.)");
    TELL(FREEZE, 0, .freeze.state = RAFT_SHM_THAWED, .freeze.slots = 5, .data.nodes = two);
    expect_why("n2 and n6 resume. (They were frozen.)");
    TELL(BREAK, 4, .breakpoint.id = 7,
         .data = {.change = RAFT_SHM_CHANGE_HIT, .action = RAFT_BREAK_FREEZE});
    expect_why("Time stops for all nodes. (Breakpoint b7 was hit. No timer runs, and "
               "messages are held until they are released.)");
    TELL(FREEZE, 0, .freeze.state = RAFT_SHM_THAWED);
    TELL(FREEZE, 0, .freeze.state = RAFT_SHM_FROZEN);
    expect_why("Time resumes. / Time stops for all nodes. (No timer runs, and messages are held "
               "until they are released.)");
}

static void a_drop_ends_only_its_own_message(void **state)
{
    static const struct raft_message sent[] = {
        {.type = RAFT_MESSAGE_SNAPSHOT, .from = 4, .to = 2, .id = 7},
        {.type = RAFT_MESSAGE_TIMEOUT_NOW, .from = 6, .to = 2, .id = 7},
        {.type = RAFT_MESSAGE_TIMEOUT_NOW, .from = 4, .to = 6, .id = 7},
        {.type = RAFT_MESSAGE_TIMEOUT_NOW, .from = 4, .to = 2, .id = 6},
        {.type = RAFT_MESSAGE_TIMEOUT_NOW, .from = 4, .to = 2, .id = 7}};
    (void)state;
    start_led();
    view.frozen = true;
    for (size_t i = 0; i < 5; i++) {
        note((struct raft_shm_message){
            .kind = RAFT_SHM_SENT, .node = sent[i].from, .message = sent[i]});
    }
    TELL(COMMAND, 0, .dropped.from = 4, .dropped.to = 2, .dropped.id = 7,
         .data = {.change = RAFT_SHM_CHANGE_DROPPED, .message_type = RAFT_MESSAGE_TIMEOUT_NOW});
    expect("A held message from n4 to n2 is dropped.");
    assert_null(raft_recording_find(table.recording, 5));
    assert_int_equal(raft_recording_find(table.recording, 4)->id, 6);
    assert_true(has_json("\"lost\",5]") && has_json("\"held\",1]"));
    assert_true(has_json("\"held\",5]")); /* The steps before the drop show it. */
    TELL(COMMAND, 0, .dropped.to = 6, .data.change = RAFT_SHM_CHANGE_DROPPED);
    expect("A held message is dropped at n6.");
    const struct raft_shm_event_data hit = {.change = RAFT_SHM_CHANGE_HIT,
                                            .action = RAFT_BREAK_DROP};
    for (int i = 0; i < 3; i++, now += 900 * MS) {
        TELL(BREAK, 4, .breakpoint.id = 7, .breakpoint.point = RAFT_POINT_BEFORE_SEND,
             .breakpoint.peer = 2, .data = hit);
        TELL(BREAK, 4, .breakpoint.id = 7, .breakpoint.point = RAFT_POINT_BEFORE_SEND,
             .breakpoint.peer = 6, .data = hit);
    }
    now += 200 * MS;
    TELL(BREAK, 4, .breakpoint.id = 7, .breakpoint.point = RAFT_POINT_BEFORE_SEND,
         .breakpoint.peer = 2, .data = hit);
    TELL(BREAK, 4, .breakpoint.id = 8, .breakpoint.point = RAFT_POINT_BEFORE_PROCESS, .data = hit);
    expect("Breakpoint b7 drops a message from n4 to n2, and one from n4 to n6. / Breakpoint b7 "
           "drops a message from n4 to n2. / Breakpoint b8 drops a message from a client to n4.");
    view.nodes[0].parked = true; /* Only the newest message to n2 can be the one that it holds. */
    view.nodes[0].node.held_in = 1;
    raft_recording_table_read(&table, &view, true);
    assert_true(has_json("\"unseen\",1]") && has_json("\"unseen\",2]"));
    assert_non_null(raft_recording_find(table.recording, 4));
}

static void the_first_members_are_found_by_undoing_the_changes(void **state)
{
    (void)state;
    view.config_committed = false; /* Its change, which removes n2, has no event yet. */
    for (uint32_t i = 0; i < 3; i++) {
        view.nodes[i].node.config = view.config;
        view.nodes[i].node.config_index = 4 + i;
        view.nodes[i].node.config_committed = i < 2;
    }
    (void)raft_config_set(&view.config, 2, 0);
    (void)raft_config_set(&view.nodes[0].node.config, 4, 0);
    view.nodes[2].node.config = view.config;
    start(0);
    TELL(CLUSTER, 6,
         .data = {.change = RAFT_SHM_CHANGE_MEMBER,
                  .member_was = RAFT_MEMBER_LEARNER | RAFT_MEMBER_JOINING,
                  .member_now = RAFT_MEMBER_VOTER});
    expect("3 nodes start with empty logs.");
    assert_true(has_json("\"members\",[1,2],[],2]"));
    view.leader = 4;
    view.config_index = 6;
    raft_recording_table_read(&table, &view, true);
    expect("n4 uses the member list in entry 6: n4 and n6 vote.");
}

static void each_failed_check_is_one_step_at_its_place(void **state)
{
    static const char *const verdicts[] = {
        [RAFT_LIVE_ELECTION] = "{\"text\":\"proved:\",\"node\":\"n2\",\"rule\":\"its rule\"}",
        [RAFT_LIVE_VOTES] = "{\"text\":\"found\",\"cluster_time_ms\":300}",
        [RAFT_LIVE_APPEND_ONLY] = "{\"text\":\"answers\",\"end_us\":100000}"};
    struct raft_view_checks checks = {.live = nullptr};
    (void)state;
    start_led();
    for (size_t i = 0; i < 3; i++) {
        checks.verdicts[i] = raft_note_verdict_parse(verdicts[i]);
    }
    table.checks = &checks;
    for (now = 100 * MS - 1; now < 500 * MS; now += 100 * MS - 1) {
        TELL(EDIT, 6, .edit.has_state = 0);
    }
    TELL(TRACE, 2, .trace.code = RAFT_TRACE_WON, .trace.votes = 1,
         .trace.voters = 3); /* The verdict replaces this step. */
    TELL(PROGRAM, 2, .program.check_number = 1 + RAFT_LIVE_ELECTION, .program.term = 9,
         .data.change = RAFT_SHM_CHANGE_VERDICT);
    expect("n6 is edited by hand. / Answers. / n6 is edited by hand. / n6 is edited by hand. / "
           "Found. / n6 is edited by hand. / n6 is edited by hand. / Proved.");
    assert_true(has_json("\"broken\",1,9]") && has_json("Broken rule: its rule."));
    assert_true(has_json(raft_live_meaning(RAFT_LIVE_VOTES)));
    raft_recording_table_read(&table, &view, true);
    expect("");
    raft_view_checks_finish(&checks);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_node_starts_with_what_it_has_loaded, set_up, tear_down),
        cmocka_unit_test_setup_teardown(each_kind_of_record_changes_the_log, set_up, tear_down),
        cmocka_unit_test_setup_teardown(the_end_of_a_process_has_its_words, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_watched_node_has_no_role_until_a_probe_shows_one, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(a_voter_counts_before_it_starts, set_up, tear_down),
        cmocka_unit_test_setup_teardown(probes_and_edits_replace_what_was_seen, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_fault_has_a_text_if_the_sides_do_not_show_it, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(time_stops_only_for_a_freeze, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_drop_ends_only_its_own_message, set_up, tear_down),
        cmocka_unit_test_setup_teardown(the_first_members_are_found_by_undoing_the_changes, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(each_failed_check_is_one_step_at_its_place, set_up,
                                        tear_down),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
