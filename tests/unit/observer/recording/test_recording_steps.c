/* SPDX-License-Identifier: MIT
 *
 * Which events of real processes become one step of a recording.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "base/text.h"
#include "raft/config.h"
#include "raft/effect.h"
#include "recording/internal.h"
#include "recording/table.h"
#include "shm/event_fields.h"

#define MS UINT64_C(1000000)

/* Three of five nodes have this event, the last one `span` after the first. Returns their steps. */
static size_t count_steps(struct raft_shm_event event, uint64_t span)
{
    static const raft_id ids[] = {7, 2, 40, 3, 9};
    struct raft_recording *recording = raft_recording_create(false);
    for (size_t i = 0; i < 5; i++) {
        const struct raft_shm_event start = {
            .type = RAFT_SHM_EVENT_PROCESS, .node = ids[i], .process.state = RAFT_SHM_PROCESS_UP};
        raft_recording_event(recording, &start, 1);
    }
    raft_recording_end(recording, 1000 * MS);
    size_t before = raft_recording_steps(recording);
    for (size_t i = 0; i < 3; i++) {
        event.node = ids[i];
        raft_recording_event(recording, &event, 2000 * MS + span * i / 2);
    }
    raft_recording_end(recording, 3000 * MS);
    size_t steps = raft_recording_steps(recording) - before;
    raft_recording_free(&recording);
    return steps;
}

static void a_step_joins_the_events_within_50_ms_of_its_first_one(void **state)
{
    static const struct raft_shm_event events[] = {
        {.type = RAFT_SHM_EVENT_PROCESS, .process.state = RAFT_SHM_PROCESS_PAUSED},
        {.type = RAFT_SHM_EVENT_COMMAND,
         .dropped.from = 3,
         .dropped.to = 9,
         .data.change = RAFT_SHM_CHANGE_DROPPED},
        {.type = RAFT_SHM_EVENT_TRACE, .trace.code = RAFT_TRACE_ELECTION_STARTED, .trace.term = 1},
    };
    (void)state;
    for (size_t i = 0; i < sizeof events / sizeof events[0]; i++) {
        assert_int_equal(count_steps(events[i], 50 * MS), 1);
        assert_int_equal(count_steps(events[i], 50 * MS + 1), 2);
        assert_int_equal(count_steps(events[i], 100 * MS + 2), 3);
    }
}

static void assert_has(const struct raft_recording *recording, const char *wanted)
{
    struct raft_json *json = raft_recording_json(recording, "", nullptr, SIZE_MAX);
    char *text = raft_json_text(json);
    if (strstr(text, wanted) == nullptr) {
        fail_msg("%s is not in %s", wanted, text);
    }
    free(text);
    raft_json_free(&json);
}

static void a_step_does_not_get_the_time_of_a_much_later_change(void **state)
{
    struct raft_recording *recording = raft_recording_create(false);
    struct raft_shm_event event = {
        .type = RAFT_SHM_EVENT_PROCESS, .node = 1, .process.state = RAFT_SHM_PROCESS_UP};
    const struct raft_message vote = {.type = RAFT_MESSAGE_VOTE, .from = 1, .to = 1, .term = 1};
    (void)state;
    raft_recording_event(recording, &event, MS);
    event.process.state = RAFT_SHM_PROCESS_PAUSED;
    raft_recording_event(recording, &event, 2001 * MS);
    raft_recording_message(recording, true, &vote, 9001 * MS);
    raft_recording_end(recording, 9001 * MS);
    assert_has(recording, "[2000.0,\"say\",\"n1 is paused.");
    raft_recording_free(&recording);
}

static void an_election_keeps_its_time_if_another_node_acts_within_a_second(void **state)
{
    struct raft_recording *recording = raft_recording_create(false);
    struct raft_shm_event start = {.type = RAFT_SHM_EVENT_PROCESS,
                                   .process.state = RAFT_SHM_PROCESS_UP};
    const struct raft_shm_event ask = {.type = RAFT_SHM_EVENT_TRACE,
                                       .node = 1,
                                       .trace.code = RAFT_TRACE_ELECTION_STARTED,
                                       .trace.term = 1};
    const struct raft_message vote = {.type = RAFT_MESSAGE_VOTE, .from = 2, .to = 3, .term = 1};
    (void)state;
    for (start.node = 1; start.node <= 3; start.node++) {
        raft_recording_event(recording, &start, MS);
    }

    raft_recording_event(recording, &ask, 2001 * MS);
    raft_recording_message(recording, true, &vote, 2761 * MS);
    raft_recording_end(recording, 2761 * MS);
    assert_has(recording, "[2000.0,\"fact\",\"ask\",1,");
    raft_recording_free(&recording);
}

static void only_the_term_of_a_program_goes_back(void **state)
{
    (void)state;
    for (int is_program = 0; is_program <= 1; is_program++) {
        struct raft_recording *run = raft_recording_create(false);
        struct raft_shm_event event = {
            .type = RAFT_SHM_EVENT_PROCESS, .node = 1, .process.state = RAFT_SHM_PROCESS_UP};
        raft_recording_event(run, &event, MS);
        run->infers_logs = is_program;
        raft_recording_unknown(run, 1, is_program ? RAFT_KNOWN_TIMER : 0);
        event = (struct raft_shm_event){
            .type = RAFT_SHM_EVENT_LEADER, .node = 1, .leader.id = 2, .leader.term = 5};
        raft_recording_event(run, &event, 2 * MS);
        event.leader.term = 3;
        raft_recording_event(run, &event, 3 * MS);
        assert_int_equal(raft_scene_find(&run->present, 1)->term, is_program ? 3 : 5);
        raft_recording_free(&run);
    }
}

static struct raft_view view;
static struct raft_shm *shm;
static struct raft_recording_table table;

/* Begins a table in which so many voters start. */
static void begin(uint32_t count)
{
    view = (struct raft_view){.nodes_count = count, .config_committed = true};
    shm = raft_shm_private(2);
    for (uint32_t i = 0; i < count; i++) {
        const struct raft_shm_event start = {.type = RAFT_SHM_EVENT_PROCESS,
                                             .node = i + 1,
                                             .process.state = RAFT_SHM_PROCESS_STARTING};
        view.nodes[i] = (struct raft_view_node){
            .id = i + 1, .slot = i, .process = RAFT_SHM_PROCESS_STARTING, .service.incarnation = 7};
        (void)raft_config_set(&view.config, i + 1, RAFT_MEMBER_VOTER);
        (void)raft_shm_event_write(shm, RAFT_SHM_RING_SUPERVISOR, &start);
    }
    raft_recording_table_begin(&table, &(struct raft_archive_source){.shm = shm}, &view);
}

static int finish(void **state)
{
    (void)state;
    raft_recording_table_free(&table);
    raft_shm_close(&shm);
    return 0;
}

static void the_log_of_a_node_without_a_record_is_not_called_empty(void **state)
{
    (void)state;
    begin(2);
    raft_recording_table_read(&table, &view, true);
    assert_has(table.recording, "\"2 nodes start.\"");
}

static void a_new_leader_ends_a_change_of_members_that_it_lacks(void **state)
{
    (void)state;
    const struct raft_shm_event events[] = {
        {.type = RAFT_SHM_EVENT_LEADER, .node = 2, .leader.id = 1, .leader.term = 1},
        {.type = RAFT_SHM_EVENT_TRACE,
         .node = 1,
         .trace.code = RAFT_TRACE_CONFIG_ADOPTED,
         .trace.index = 2,
         .data.members = {.count = 2,
                          .ids = {1, 2},
                          .flags = {RAFT_MEMBER_VOTER, RAFT_MEMBER_VOTER}}},
        {.type = RAFT_SHM_EVENT_TRACE,
         .node = 2,
         .trace.code = RAFT_TRACE_WON,
         .trace.votes = 2,
         .trace.voters = 3}};
    static const uint32_t voters[] = {3, 2, 3};
    begin(3);
    for (size_t i = 0; i < 3; i++) {
        view.nodes[i].has_record = true;
    }
    for (size_t i = 0; i < 3; i++) {
        (void)raft_shm_event_write(shm, events[i].node - 1, &events[i]);
        raft_recording_table_read(&table, &view, true);
        assert_int_equal(raft_scene_voters(raft_recording_present(table.recording)), voters[i]);
    }
}

static void the_beginning_has_its_own_quorum(void **state)
{
    (void)state;
    begin(4);
    raft_recording_table_read(&table, &view, true);
    (void)raft_config_set(&view.config, 4, 0);
    raft_recording_config(table.recording, 1, 2, &view.config, raft_shm_wall(shm));
    raft_recording_end(table.recording, raft_shm_wall(shm));
    assert_has(table.recording, "\"members\",[1,2,3,4]");
}

static void the_voters_are_not_guessed_while_the_nodes_start(void **state)
{
    (void)state;
    begin(4);
    raft_recording_table_read(&table, &view, false);
    (void)raft_config_set(&view.config, 4, RAFT_MEMBER_LEARNER);
    view.nodes[0].has_record = true;
    view.nodes[0].node.config = view.config;
    raft_recording_table_read(&table, &view, true);
    assert_int_equal(raft_scene_voters(raft_recording_present(table.recording)), 3);
}

#define MESSAGE(kind, ...) {.type = RAFT_MESSAGE_##kind, .from = 1, .to = 2, __VA_ARGS__}

static void only_messages_with_news_are_recorded_and_each_has_its_label(void **state)
{
    static const struct {
        struct raft_message message;
        const char *label; /* "" = it is left out */
    } rows[] = {{MESSAGE(VOTE, .term = 1, .vote.pre = true), "would you?"},
                {MESSAGE(VOTE, .term = 1, .vote.pre = true), ""},
                {MESSAGE(VOTE, .term = 1), "vote?"},
                {MESSAGE(VOTE, .term = 2), "vote?"},
                {MESSAGE(VOTE_REPLY, .vote_reply = {.granted = true, .pre = true}), "would"},
                {MESSAGE(VOTE_REPLY, .vote_reply.granted = true), "yes"},
                {MESSAGE(VOTE_REPLY, .vote_reply.pre = true), "no"},
                {MESSAGE(VOTE_REPLY, .append_reply.hint_term = RAFT_UNREAD), "?"},
                {MESSAGE(APPEND, .append = {.prev_index = 4, .count = 2}), "2 from 5"},
                {MESSAGE(APPEND, .append = {.prev_index = 6}), ""},
                {MESSAGE(APPEND, .append = {.prev_index = 4, .count = 2}), ""},
                {MESSAGE(APPEND, .append = {.prev_index = 5, .count = 1}), "1 from 6"},
                {MESSAGE(APPEND, .append = {.prev_index = 5, .count = 2}), "2 from 6"},
                {MESSAGE(APPEND, .append.commit = 3), "commit 3"},
                {MESSAGE(APPEND, .append.commit = 3), ""},
                {MESSAGE(APPEND, .append.commit = RAFT_UNREAD), "commit ?"},
                {MESSAGE(APPEND_REPLY, .id = 8, .append_reply = {.ok = true, .index = 9}), "has 9"},
                {MESSAGE(APPEND_REPLY, .id = 8), "no"},
                {MESSAGE(APPEND_REPLY, .id = 7), ""}, /* Its request is not shown. */
                {MESSAGE(SNAPSHOT, .id = 1), "snapshot"},
                {MESSAGE(TIMEOUT_NOW, .id = 1), "lead!"},
                {MESSAGE(READ, .id = 1), ""}};
    const struct raft_message request = {
        .type = RAFT_MESSAGE_APPEND, .from = 2, .to = 1, .id = 8, .append.count = 1};
    struct raft_recording *recording = table.recording = raft_recording_create(false);
    (void)state;
    raft_recording_message(recording, true, &request, 1);
    raft_recording_message(recording, false, &request, 1);
    assert_null(raft_recording_in_flight(recording, 0));
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        char label[40] = "";
        size_t count = recording->count;
        raft_recording_message(recording, true, &rows[i].message, 1);
        const struct raft_recording_change *last = &recording->changes[recording->count - 1];
        if (recording->count > count) {
            snprintf(label, sizeof label, "%u from %u", last->send.count,
                     (unsigned)last->send.first);
        }
        assert_string_equal(recording->count > count && last->text != nullptr ? last->text : label,
                            rows[i].label);
    }
}

static void a_request_of_a_program_shows_an_entry_of_its_log(void **state)
{
    static const struct {
        uint32_t unknown;
        struct raft_message message;
        struct raft_last last;
    } rows[] = {
        {RAFT_KNOWN_TIMER,
         MESSAGE(APPEND, .term = 3, .append = {.prev_index = 6, .prev_term = 2}),
         {6, 2}},
        {RAFT_KNOWN_TIMER,
         MESSAGE(SNAPSHOT, .term = 3, .snapshot = {.index = 7, .term = 3}),
         {7, 3}},
        {RAFT_KNOWN_TIMER,
         MESSAGE(APPEND, .term = 3, .append = {.prev_index = 2, .prev_term = 2}),
         {4, 1}},
        {RAFT_KNOWN_TIMER,
         MESSAGE(APPEND, .term = 2, .append = {.prev_index = 6, .prev_term = 2}),
         {4, 1}},
        {RAFT_KNOWN_TIMER,
         MESSAGE(APPEND, .term = 3, .append = {.prev_index = 6, .prev_term = RAFT_UNREAD}),
         {4, 1}},
        {RAFT_KNOWN_TIMER,
         MESSAGE(VOTE, .term = 3, .vote = {.last_index = 2, .last_term = 1}),
         {4, 1}},
        {0, MESSAGE(APPEND, .term = 3, .append = {.prev_index = 6, .prev_term = 2}), {4, 1}}};
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct raft_recording *recording = table.recording = raft_recording_create(false);
        raft_recording_append(recording, 1, &(struct raft_entry){.index = 1, .term = 1}, 4, 1);
        raft_recording_set_node(recording, 1, RAFT_SCENE_LEADER, 3, 1);
        raft_recording_unknown(recording, 1, rows[i].unknown);
        recording->infers_logs = rows[i].unknown != 0;
        raft_recording_message(recording, true, &rows[i].message, 1);
        assert_int_equal(recording->present.nodes[0].log.last, rows[i].last.index);
        assert_int_equal(raft_terms_last(&recording->present.nodes[0].log), rows[i].last.term);
        assert_int_equal(finish(state), 0);
    }
}

static void the_newest_lines_of_a_simulated_program_are_kept(void **state)
{
    struct raft_shm_event event = {.type = RAFT_SHM_EVENT_PROGRAM, .node = 7};
    struct raft_recording *recording = table.recording = raft_recording_create(true);
    (void)state;
    for (unsigned i = 0; i < RAFT_RECORDING_PRINTS + 2; i++) {
        snprintf(event.text, sizeof event.text, "line %u", i);
        raft_recording_event(recording, &event, 1 + i * MS);
    }
    assert_has(recording, "\"prints\":[[2.0,\"n7\",\"line 2\"],");
    assert_has(recording, "\"line 2000\"],[2001.0,\"n7\",\"line 2001\"]]");
}

static void the_members_are_those_of_the_leader_or_else_the_newest(void **state)
{
    static const struct {
        raft_id leader, sender;
        raft_index index;
        uint32_t voters;
    } rows[] = {{0, 2, 6, 2}, {0, 2, 4, 3}, {1, 2, 6, 3}, {1, 1, 4, 2}};
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        begin(3);
        view.config_index = 5;
        raft_recording_table_read(&table, &view, true);
        if (rows[i].leader != 0) {
            raft_recording_set_node(table.recording, 1, RAFT_SCENE_LEADER, 1, 1);
        }
        (void)raft_config_set(&view.config, 3, RAFT_MEMBER_LEARNER);
        raft_recording_config(table.recording, rows[i].sender, rows[i].index, &view.config, 0);
        assert_int_equal(raft_scene_voters(&table.recording->present), rows[i].voters);
        assert_int_equal(finish(state), 0);
    }
}

static void a_node_that_has_not_reported_or_has_left_is_like_the_others(void **state)
{
    const uint32_t probed = RAFT_KNOWN_VOTE | RAFT_SHM_POLLED;
    (void)state;
    begin(3);
    view.cluster.lacks = RAFT_PROGRAM_LACKS;
    view.nodes_count = 2;
    view.nodes[0].has_record = true;
    view.nodes[0].node.unknown = probed;
    raft_shm_log_change_write(shm, 1, 2, RAFT_SHM_LOADED, &(struct raft_shm_log_change){0});
    raft_recording_table_read(&table, &view, true);
    const struct raft_scene_node *nodes = table.recording->present.nodes;
    assert_int_equal(nodes[0].unknown, probed | RAFT_KNOWN_ROLE);
    assert_int_equal(nodes[1].unknown, RAFT_KNOWN_ALL | RAFT_SHM_POLLED);
    assert_int_equal(nodes[2].unknown, RAFT_KNOWN_ALL | RAFT_SHM_POLLED);
    view.cluster.lacks = 0; /* The records of our own node show its state. */
    view.nodes[0].node.unknown = 0;
    raft_recording_table_read(&table, &view, true);
    assert_int_equal(nodes[1].unknown & RAFT_KNOWN_LOG, 0);
    table.messages.cursor.lost = 1;
    raft_recording_table_read(&table, &view, true);
    assert_int_equal(nodes[1].unknown & RAFT_KNOWN_LOG, RAFT_KNOWN_LOG);
}

static void a_voter_that_has_lost_its_data_was_a_voter_at_the_beginning(void **state)
{
    struct raft_shm_event begun = {.type = RAFT_SHM_EVENT_CLUSTER,
                                   .data.change = RAFT_SHM_CHANGE_BEGUN};
    struct raft_shm_event adopted = {.type = RAFT_SHM_EVENT_TRACE,
                                     .node = 1,
                                     .trace = {.code = RAFT_TRACE_CONFIG_ADOPTED, .index = 2}};
    (void)state;
    begin(4);
    (void)raft_config_set(&view.config, 3, RAFT_MEMBER_LEARNER | RAFT_MEMBER_JOINING);
    raft_shm_set_members(&begun, &view.config);
    (void)raft_shm_event_write(shm, RAFT_SHM_RING_SUPERVISOR, &begun);
    (void)raft_config_set(&view.config, 4, RAFT_MEMBER_LEARNER | RAFT_MEMBER_JOINING);
    raft_shm_set_members(&adopted, &view.config);
    (void)raft_shm_event_write(shm, 0, &adopted);
    raft_recording_table_read(&table, &view, true);
    assert_has(table.recording, "\"members\",[1,2,4],[3],2]");
}

static void a_message_to_a_node_that_is_down_is_lost(void **state)
{
    const struct raft_message message = MESSAGE(TIMEOUT_NOW, .id = 1);
    (void)state;
    begin(2);
    view.supervised = true;
    view.nodes[1].process = view.nodes[1].service.process = RAFT_SHM_PROCESS_DOWN;
    raft_recording_message(table.recording, true, &message, 1);
    raft_recording_table_read(&table, &view, true);
    assert_null(raft_recording_in_flight(table.recording, 0));
    const struct raft_recording_change *change = table.recording->changes;
    while (change->kind != RAFT_RECORDING_GONE && change->kind != RAFT_RECORDING_OVERDUE) {
        change++;
    }
    assert_int_equal(change->kind, RAFT_RECORDING_GONE);
}

static void a_real_run_without_its_first_event_says_so(void **state)
{
    for (uint64_t seq = 1; seq <= 2; seq++) {
        const struct raft_shm_event start = {.seq = seq,
                                             .type = RAFT_SHM_EVENT_PROCESS,
                                             .node = 7,
                                             .process.state = RAFT_SHM_PROCESS_UP};
        table.recording = raft_recording_create(false);
        raft_recording_event(table.recording, &start, 1);
        raft_recording_end(table.recording, 1);
        assert_has(table.recording, seq == 1 ? "\"begins\":null" : "\"begins\":\"Older events");
        assert_int_equal(finish(state), 0);
    }
}

static void many_entries_are_shown_as_a_snapshot_or_a_count(void **state)
{
    const struct raft_message few = MESSAGE(APPEND, .append = {.prev_index = 35, .count = 10});
    const struct raft_message many = MESSAGE(APPEND, .append = {.prev_index = 34, .count = 11});
    struct raft_recording *recording = table.recording = raft_recording_create(true);
    (void)state;
    raft_recording_append(recording, 1, &(struct raft_entry){.index = 1, .term = 2}, 43, 1);
    raft_recording_append(recording, 1, &(struct raft_entry){.index = 44, .term = 3}, 2, 1);
    raft_recording_message(recording, true, &few, 1);
    raft_recording_message(recording, true, &many, 1);
    raft_recording_commit(recording, 1, 1, 1);
    raft_recording_end(recording, 1);
    assert_has(recording, "\"snapshot\",1,3,2],[0.0,\"log\",1,4,[2,");
    assert_has(recording, "{\"from\":36,\"terms\":[2,2,2,2,2,2,2,2,3,3]}");
    assert_has(recording, "{\"text\":\"11 entries\"}");
    assert_int_equal(raft_recording_find(recording, 2)->append.count, 11);
    raft_recording_set_fate(recording, 0, RAFT_RECORDING_LOST, 1);
    assert_null(raft_recording_find(recording, 1));
    assert_int_equal(raft_recording_find(recording, 2)->append.count, 11);
}

static void a_candidate_of_a_program_shows_the_end_of_its_log(void **state)
{
    static const struct {
        bool is_etcd; /* Other programs may send the length of their log. */
        struct raft_last shown, last;
    } rows[] = {{false, {2, 1}, {2, 1}},
                {false, {3, 2}, {3, 2}},
                {false, {5, 2}, {4, 1}},
                {false, {7, 2}, {6, 0}},
                {true, {5, 2}, {5, 2}}};
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        const struct raft_message vote =
            MESSAGE(VOTE, .term = 3,
                    .vote = {.last_index = rows[i].shown.index, .last_term = rows[i].shown.term});
        struct raft_recording *recording = table.recording = raft_recording_create(false);
        recording->is_of_servers = rows[i].is_etcd;
        raft_recording_append(recording, 1, &(struct raft_entry){.index = 1, .term = 1}, 4, 1);
        raft_recording_set_node(recording, 1, RAFT_SCENE_CANDIDATE, 3, 1);
        raft_recording_unknown(recording, 1, RAFT_KNOWN_TIMER);
        recording->infers_logs = true;
        raft_recording_message(recording, true, &vote, 1);
        assert_int_equal(recording->present.nodes[0].log.last, rows[i].last.index);
        assert_int_equal(raft_terms_last(&recording->present.nodes[0].log), rows[i].last.term);
        assert_int_equal(finish(state), 0);
    }
}

static void a_crash_during_an_installation_is_no_loss_of_all_entries(void **state)
{
    static struct raft_run runs[] = {{.first = 1, .term = 1}, {.first = 4, .term = 2}};
    static struct raft_scene_node node = {.id = 1, .votes = true};
    const struct raft_snapshot snapshot = {.index = 5, .term = 3};
    (void)state;
    for (uint32_t is_wiped = 0; is_wiped < 2; is_wiped++) {
        struct raft_recording *run = raft_recording_create(true);
        node.log = (struct raft_terms){.runs = runs, .runs_max = 2, .count = 2, .last = 5};
        raft_recording_load(run, &node, MS);
        raft_recording_install(run, 1, &snapshot, false, 1000 * MS);
        if (is_wiped) {
            node.log = (struct raft_terms){.runs = runs};
        }
        raft_recording_load(run, &node, 2000 * MS);
        raft_recording_end(run, 3000 * MS);
        struct raft_json *json = raft_recording_json(run, "", nullptr, SIZE_MAX);
        char *text = raft_json_text(json);
        assert_int_equal(strstr(text, "n1 has lost") != nullptr, is_wiped);
        free(text);
        raft_json_free(&json);
        raft_recording_free(&run);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_step_joins_the_events_within_50_ms_of_its_first_one),
        cmocka_unit_test(an_election_keeps_its_time_if_another_node_acts_within_a_second),
        cmocka_unit_test(only_the_term_of_a_program_goes_back),
        cmocka_unit_test(a_crash_during_an_installation_is_no_loss_of_all_entries),
        cmocka_unit_test(a_step_does_not_get_the_time_of_a_much_later_change),
        cmocka_unit_test_teardown(the_log_of_a_node_without_a_record_is_not_called_empty, finish),
        cmocka_unit_test_teardown(a_new_leader_ends_a_change_of_members_that_it_lacks, finish),
        cmocka_unit_test_teardown(the_beginning_has_its_own_quorum, finish),
        cmocka_unit_test_teardown(the_voters_are_not_guessed_while_the_nodes_start, finish),
        cmocka_unit_test_teardown(only_messages_with_news_are_recorded_and_each_has_its_label,
                                  finish),
        cmocka_unit_test_teardown(a_request_of_a_program_shows_an_entry_of_its_log, finish),
        cmocka_unit_test_teardown(the_newest_lines_of_a_simulated_program_are_kept, finish),
        cmocka_unit_test_teardown(the_members_are_those_of_the_leader_or_else_the_newest, finish),
        cmocka_unit_test_teardown(a_node_that_has_not_reported_or_has_left_is_like_the_others,
                                  finish),
        cmocka_unit_test_teardown(a_voter_that_has_lost_its_data_was_a_voter_at_the_beginning,
                                  finish),
        cmocka_unit_test_teardown(a_message_to_a_node_that_is_down_is_lost, finish),
        cmocka_unit_test_teardown(a_real_run_without_its_first_event_says_so, finish),
        cmocka_unit_test_teardown(many_entries_are_shown_as_a_snapshot_or_a_count, finish),
        cmocka_unit_test_teardown(a_candidate_of_a_program_shows_the_end_of_its_log, finish),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
