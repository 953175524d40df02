/* SPDX-License-Identifier: MIT
 *
 * The recording that a page gets: its events lead to the recorded state, also if the run is long or
 * is read as a stream, and other ids change nothing but the names.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "checkout.h"
#include "recording/table.h"
#include "simulate/record_sim.h"
#include "stories/recordings/steps.h"

enum { NODES_MAX = 9, FACTOR = 11 /* n3 becomes n33 */, STEPS_MAX = 3000, ANY_BYTES = 1 << 30 };

/* -- what a page makes of the events ------------------------------------------------------------*/

struct page {
    struct {
        char role[16];
        int64_t term, vote, commit, last, last_term, side;
        bool has_no_vote, is_frozen;
    } nodes[1 + NODES_MAX];
    size_t steps;
    size_t parts;   /* headings */
    size_t loads;   /* messages that show their entries */
    char say[1000]; /* the last sentence */
};

static void read_lists(struct page *page, const struct raft_json *event, bool is_sides)
{
    const struct raft_json *first = raft_json_at(event, 2);
    for (size_t n = 1; n <= NODES_MAX; n++) {
        if (is_sides) {
            page->nodes[n].side = 0;
        }
        page->nodes[n].has_no_vote |= !is_sides;
    }
    for (size_t i = 0; i < raft_json_count(first); i++) {
        const struct raft_json *side = raft_json_at(first, i);
        for (size_t j = 0; is_sides && j < raft_json_count(side); j++) {
            page->nodes[raft_json_integer_at(side, j, 0)].side = (int64_t)i;
        }
        page->nodes[is_sides ? 0 : raft_json_integer_at(first, i, 0)].has_no_vote = false;
    }
}

/* The last entry of a message is often the last one of its sender. */
static void read_load(struct page *page, const struct raft_json *event)
{
    const struct raft_json *load = raft_json_at(event, 6);
    const struct raft_json *terms = raft_json_get(load, "terms");
    size_t count = raft_json_count(terms);
    int64_t from = raft_json_integer_at(event, 3, 0);
    assert_true(from != 0 && from != raft_json_integer_at(event, 4, 0));
    if (count > 0 && page->nodes[from].last_term != 0 &&
        raft_json_integer(load, "from", 0) + (int64_t)count - 1 == page->nodes[from].last) {
        assert_int_equal(raft_json_integer_at(terms, count - 1, 0), page->nodes[from].last_term);
        page->loads++;
    }
}

static void read_event(struct page *page, const struct raft_json *event)
{
    const char *kind = raft_json_string_at(event, 1);
    int64_t n = raft_json_integer_at(event, 2, 0);
    int64_t number = raft_json_integer_at(event, 3, 0);
    if (kind == nullptr) { /* a head */
        *page = (struct page){.steps = 0};
    } else if (strcmp(kind, "node") == 0) {
        snprintf(page->nodes[n].role, 16, "%s", raft_json_string_at(event, 3));
        page->nodes[n].term = raft_json_integer_at(event, 4, -1);
        page->nodes[n].vote = raft_json_integer_at(event, 5, -1);
    } else if (strcmp(kind, "log") == 0) {
        const struct raft_json *terms = raft_json_at(event, 4);
        size_t count = raft_json_count(terms);
        assert_in_range(number, 1, page->nodes[n].last + 1); /* A log has no gap. */
        page->nodes[n].last = number - 1 + (int64_t)count;
        page->nodes[n].last_term = count > 0 ? raft_json_integer_at(terms, count - 1, -1) : 0;
    } else if (strcmp(kind, "snapshot") == 0 && number >= page->nodes[n].last) {
        page->nodes[n].last = number;
        page->nodes[n].last_term = raft_json_integer_at(event, 4, -1);
    } else if (strcmp(kind, "commit") == 0) {
        page->nodes[n].commit = number;
    } else if (strcmp(kind, "send") == 0) {
        read_load(page, event);
    } else if (strcmp(kind, "say") == 0) {
        snprintf(page->say, sizeof page->say, "%s", raft_json_string_at(event, 2));
        page->steps++;
    } else if (strcmp(kind, "part") == 0) {
        page->parts += raft_json_kind(raft_json_at(event, 3)) == RAFT_JSON_BOOL;
    } else if (strcmp(kind, "frozen") == 0) {
        for (size_t i = 1; i <= NODES_MAX; i++) {
            page->nodes[i].is_frozen = false;
        }
        for (size_t i = 0; i < raft_json_count(raft_json_at(event, 3)); i++) {
            page->nodes[raft_json_integer_at(raft_json_at(event, 3), i, 0)].is_frozen = true;
        }
    } else if (strcmp(kind, "sides") == 0 || strcmp(kind, "members") == 0) {
        read_lists(page, event, kind[0] == 's');
    }
}

static void read_events(struct page *page, const struct raft_json *events)
{
    for (size_t i = 0; i < raft_json_count(events); i++) {
        read_event(page, raft_json_at(events, i));
    }
}

static void assert_shows(const struct page *page, const struct raft_recording *recording)
{
    const struct raft_scene *scene = &recording->past;
    const char *say;
    const char *why;
    read_step(recording, raft_recording_steps(recording) - 1, &say, &why);
    assert_string_equal(page->say, say);
    for (uint32_t n = 1; n <= scene->count; n++) {
        const struct raft_scene_node *node = &scene->nodes[n - 1];
        int64_t vote = page->nodes[n].vote;
        assert_string_equal(page->nodes[n].role[0] != '\0' ? page->nodes[n].role : "down",
                            raft_scene_role_name(node->role));
        assert_int_equal(page->nodes[n].term, node->term);
        assert_int_equal(vote != 0 ? scene->nodes[vote - 1].id : 0, node->vote);
        assert_int_equal(page->nodes[n].commit, node->commit);
        assert_int_equal(page->nodes[n].last, node->log.last);
        assert_true(page->nodes[n].last_term == 0 ||
                    (raft_term)page->nodes[n].last_term == raft_terms_last(&node->log));
        assert_int_equal(page->nodes[n].is_frozen, node->is_frozen);
        assert_int_equal(page->nodes[n].has_no_vote, !node->votes);
        assert_int_equal(page->nodes[n].side == page->nodes[1].side,
                         node->side == scene->nodes[0].side);
    }
}

/* Returns the number of steps that the page gets. */
static size_t check_json(const struct raft_recording *recording, size_t bytes_max)
{
    struct page page = {.steps = 0};
    struct raft_json *json = raft_recording_json(recording, "test", nullptr, bytes_max);
    read_events(&page, raft_json_get(json, "events"));
    assert_shows(&page, recording);
    assert_int_equal(raft_json_integer(json, "quorum", 0),
                     raft_scene_voters(raft_recording_present(recording)) / 2 + 1);
    if (page.steps < raft_recording_steps(recording)) {
        assert_non_null(raft_json_string(json, "begins", nullptr));
    }
    raft_json_free(&json);
    return page.steps;
}

static void follow(struct page *page, struct raft_recording_stream *stream,
                   const struct raft_recording *recording)
{
    struct raft_json *news = raft_recording_stream_read(stream);
    read_events(page, news);
    if (raft_json_count(news) > 0) {
        assert_shows(page, recording);
    }
    raft_json_free(&news);
}

/* -- one run, recorded with its own ids and with others -----------------------------------------*/

static struct record_sim plain, renamed;

static void note_event(void *context, const struct raft_shm_event *event)
{
    struct raft_shm_event other = *event;
    (void)context;
    other.node *= FACTOR;
    other.leader.id *= event->type == RAFT_SHM_EVENT_LEADER ? FACTOR : 1;
    other.trace.peer +=
        event->type == RAFT_SHM_EVENT_TRACE ? (FACTOR - 1) * (raft_id)event->trace.peer : 0;

    /* A refusal has its terms in the place of these lists. */
    bool is_refusal =
        event->type == RAFT_SHM_EVENT_TRACE && event->trace.code == RAFT_TRACE_VOTE_REFUSED;
    for (uint32_t i = 0; i < RAFT_NODES_MAX && !is_refusal; i++) {
        other.data.nodes.ids[i] *= FACTOR;
        other.data.network.ids[i] *= FACTOR;
    }
    plain.observer.event(&plain, event);
    renamed.observer.event(&renamed, &other);
}

static void note_start(void *context, const struct raft_player_start *start)
{
    struct raft_player_start other = *start;
    (void)context;
    other.id *= FACTOR;
    other.vote *= FACTOR;
    plain.observer.start(&plain, start);
    renamed.observer.start(&renamed, &other);
}

static void note_appended(void *context, raft_id id, const struct raft_entry *entry)
{
    (void)context;
    plain.observer.appended(&plain, id, entry);
    renamed.observer.appended(&renamed, id * FACTOR, entry);
}

static void note_truncated(void *context, raft_id id, raft_index first)
{
    (void)context;
    plain.observer.truncated(&plain, id, first);
    renamed.observer.truncated(&renamed, id * FACTOR, first);
}

static void note_installed(void *context, raft_id id, const struct raft_snapshot *snapshot,
                           bool keep_suffix)
{
    (void)context;
    plain.observer.installed(&plain, id, snapshot, keep_suffix);
    renamed.observer.installed(&renamed, id * FACTOR, snapshot, keep_suffix);
}

static void note_commit(void *context, raft_id id, raft_index commit)
{
    (void)context;
    plain.observer.commit(&plain, id, commit);
    renamed.observer.commit(&renamed, id * FACTOR, commit);
}

static void note_config(void *context, raft_id id, raft_index index,
                        const struct raft_config *config)
{
    struct raft_config other = *config;
    (void)context;
    for (uint32_t i = 0; i < other.count; i++) {
        other.members[i].id *= FACTOR;
    }
    plain.observer.config(&plain, id, index, config);
    renamed.observer.config(&renamed, id * FACTOR, index, &other);
}

static void note_message(void *context, bool outgoing, const struct raft_message *message)
{
    struct raft_message other = *message;
    (void)context;
    other.from *= FACTOR;
    other.to *= FACTOR;
    plain.observer.message(&plain, outgoing, message);
    renamed.observer.message(&renamed, outgoing, &other);
}

/* Returns the JSON, with n3 for n33. */
static char *write_text(const struct raft_recording *recording)
{
    struct raft_json *json = raft_recording_json(recording, "test", nullptr, ANY_BYTES);
    char *text = raft_json_text(json);
    char *to = text;
    for (const char *at = text; *at != '\0'; at++) {
        *to++ = *at;
        at += at[0] == 'n' && at[1] >= '1' && at[1] <= '9' && at[2] == at[1];
    }
    *to = '\0';
    raft_json_free(&json);
    return text;
}

static void assert_same_but_for_names(void)
{
    char *texts[] = {write_text(plain.recording), write_text(renamed.recording)};
    size_t same = 0;
    while (texts[0][same] == texts[1][same] && texts[0][same] != '\0') {
        same++;
    }
    if (texts[0][same] != texts[1][same]) {
        same -= same < 100 ? same : 100;
        fail_msg("%.200s\n%.200s", texts[0] + same, texts[1] + same);
    }
    free(texts[0]);
    free(texts[1]);
}

static void play(const char *story)
{
    static const struct raft_player_observer both = {.event = note_event,
                                                     .start = note_start,
                                                     .appended = note_appended,
                                                     .truncated = note_truncated,
                                                     .installed = note_installed,
                                                     .commit = note_commit,
                                                     .config = note_config,
                                                     .message = note_message};
    char message[256];
    struct page page = {.steps = 0};
    struct raft_player *player = raft_player_open(story, message, sizeof message);
    assert_non_null(player);
    uint64_t end = raft_player_end(player);
    (void)raft_player_go(player, 0);
    record_sim_begin(&plain, player);
    record_sim_begin(&renamed, player);
    raft_player_observe(player, &both);
    struct raft_recording_stream *stream = raft_recording_stream_create(renamed.recording, "test");
    for (uint64_t i = 0;
         i < (raft_player_is_trial(player) ? STEPS_MAX : end) && raft_player_next(player); i++) {
        size_t steps = page.steps;
        follow(&page, stream, renamed.recording);
        assert_int_equal(page.steps, raft_recording_steps(renamed.recording));
        if (page.steps / 4 != steps / 4) {
            (void)check_json(renamed.recording, page.steps % 8 < 4 ? 2000 : ANY_BYTES);
        }
    }
    record_sim_end(&plain);
    record_sim_end(&renamed);
    assert_int_equal(plain.count, 1);
    assert_true(page.steps > 5 && page.parts > 0 && page.loads > 0);
    assert_same_but_for_names();
    assert_int_equal(check_json(renamed.recording, ANY_BYTES),
                     raft_recording_steps(renamed.recording));
    raft_recording_stream_free(&stream);
    record_sim_free(&plain);
    record_sim_free(&renamed);
    raft_player_close(&player);
}

static void stories_are_the_same_with_other_ids(void **state)
{
    static const char *const names[] = {"confchange",
                                        "figure8_overwritten",
                                        "partition_leader_stays",
                                        "snapshot_install",
                                        "split_vote",
                                        "transfer_during_change",
                                        "two_nodes",
                                        "prevote_lone_node",
                                        "one_way_link",
                                        "snapshot_of_an_added_node"};
    static char story[1 << 16];
    char path[512];
    (void)state;
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        snprintf(path, sizeof path, "%s/tests/stories/%s.story", CHECKOUT, names[i]);
        FILE *file = fopen(path, "re");
        assert_non_null(file);
        story[fread(story, 1, sizeof story - 1, file)] = '\0';
        fclose(file);
        play(story);
    }
}

static void random_runs_of_an_even_number_are_the_same_with_other_ids(void **state)
{
    (void)state;
    play("seed 1 nodes=4 time=20000ms churn=1 faults=all\n");
    play("seed 2 nodes=6 time=20000ms churn=0 faults=all\n");
}

/* -- a long run ---------------------------------------------------------------------------------*/

static void tell_process(struct raft_recording *recording, raft_id id, bool is_up, uint64_t time)
{
    const struct raft_shm_event event = {.type = RAFT_SHM_EVENT_PROCESS,
                                         .node = id,
                                         .process.state =
                                             is_up ? RAFT_SHM_PROCESS_UP : RAFT_SHM_PROCESS_DOWN};
    raft_recording_event(recording, &event, time);
}

/* The state of n5 and n7 is from the beginning, which is dropped. Then only n9 changes. */
static void a_long_run_keeps_its_last_steps_and_the_state_before_them(void **state)
{
    enum { STEPS_KEPT = 4000, STEPS_SHOWN = 2000 };
    const uint64_t second = 1000000000;
    struct raft_recording *recording = raft_recording_create(false);
    struct raft_recording_stream *stream = raft_recording_stream_create(recording, "test");
    struct page page = {.steps = 0};
    struct raft_shm_event cut = {.type = RAFT_SHM_EVENT_FAULT, .data.cuts = RAFT_SHM_CUTS_SHOWN};
    (void)state;
    for (raft_id id = 5; id <= 9; id += 2) {
        tell_process(recording, id, true, second);
    }
    raft_recording_append(recording, 5, &(struct raft_entry){.index = 1, .term = 1}, 41, second);
    raft_recording_append(recording, 7, &(struct raft_entry){.index = 1, .term = 2}, 40, second);
    raft_recording_commit(recording, 5, 30, second);
    cut.data.network =
        (struct raft_sides){.count = 2, .nodes_count = 3, .ids = {5, 7, 9}, .sides = {0, 1, 0}};
    raft_recording_event(recording, &cut, second);
    raft_recording_freeze(recording, 7, true, second);
    for (uint64_t i = 0; i < 3 * STEPS_KEPT; i++) {
        tell_process(recording, 9, i % 2 == 1, (2 + i) * second);
        if (i % 100 == 0) {
            follow(&page, stream, recording);
        }
        if (i > STEPS_KEPT && raft_recording_steps(recording) < STEPS_KEPT / 2 + 3) {
            (void)check_json(recording, ANY_BYTES); /* The older half has just been dropped. */
        }
        assert_in_range(raft_recording_steps(recording), i < STEPS_KEPT ? 0 : STEPS_KEPT / 2,
                        STEPS_KEPT + 1);
    }
    follow(&page, stream, recording);
    assert_in_range(page.steps, 3 * STEPS_KEPT, 3 * STEPS_KEPT + 8);
    assert_in_range(check_json(recording, ANY_BYTES), STEPS_SHOWN - 1, STEPS_SHOWN + 1);
    assert_in_range(check_json(recording, 10000), 30, 200);
    tell_process(recording, 6, true, 4 * STEPS_KEPT * second); /* The stream begins again. */
    raft_recording_end(recording, 5 * STEPS_KEPT * second);
    follow(&page, stream, recording);
    assert_int_equal(page.steps, raft_recording_steps(recording));
    raft_recording_stream_free(&stream);
    raft_recording_free(&recording);
}

static bool is_marked_after(struct raft_recording_table *table, struct raft_shm *shm,
                            raft_index first, raft_index last)
{
    static const struct raft_view view;
    const struct raft_shm_log_change change = {.first = first, .last = last, .term = 1};
    raft_shm_log_change_write(shm, 0, 1, RAFT_SHM_LOG, &change);
    raft_recording_table_read(table, &view, true);
    return raft_recording_present(table->recording)->nodes[0].is_late;
}

static void a_log_is_marked_while_no_record_shows_its_end(void **state)
{
    static const struct raft_view view;
    struct raft_shm *shm = raft_shm_private(1);
    struct raft_recording_table table;
    const struct raft_message heartbeat = {
        .type = RAFT_MESSAGE_APPEND, .from = 1, .to = 2, .term = 1};
    const struct raft_message reply = {.type = RAFT_MESSAGE_APPEND_REPLY,
                                       .from = 1,
                                       .to = 2,
                                       .term = 1,
                                       .append_reply = {.ok = true, .index = 8}};
    (void)state;
    raft_recording_table_begin(&table, &(struct raft_archive_source){.shm = shm}, &view);
    assert_false(is_marked_after(&table, shm, 1, 2));
    for (int i = 0; i < RAFT_SHM_MESSAGES; i++) { /* Some records are overwritten. */
        raft_shm_message_write(shm, 0, true, &heartbeat);
    }
    assert_true(is_marked_after(&table, shm, 6, 5)); /* It appends nothing. */
    assert_false(is_marked_after(&table, shm, 6, 6));
    raft_shm_message_write(shm, 0, true, &reply);
    assert_true(is_marked_after(&table, shm, 7, 7));
    assert_false(is_marked_after(&table, shm, 8, 8));
    raft_recording_table_free(&table);
    raft_shm_close(&shm);
}

static void a_step_does_not_get_the_time_of_the_read(void **state)
{
    static const struct raft_view view = {.frozen = true};
    struct raft_shm *shm = raft_shm_private(1);
    struct raft_recording_table table;
    const struct raft_shm_event up = {
        .type = RAFT_SHM_EVENT_PROCESS, .node = 1, .process.state = RAFT_SHM_PROCESS_UP};
    const struct raft_message vote = {.type = RAFT_MESSAGE_VOTE, .from = 1, .to = 1, .term = 1};
    (void)state;
    raft_recording_table_begin(&table, &(struct raft_archive_source){.shm = shm}, &view);
    raft_recording_event(table.recording, &up, raft_shm_wall(shm) - 1000000000);
    raft_recording_message(table.recording, true, &vote, 0);
    raft_recording_table_read(&table, &view, true);
    struct raft_json *json = raft_recording_json(table.recording, "", nullptr, SIZE_MAX);
    char *text = raft_json_text(json);
    assert_non_null(strstr(text, "[0.0,\"unseen\","));
    assert_non_null(strstr(text, "[0.0,\"say\","));
    free(text);
    raft_json_free(&json);
    raft_recording_table_free(&table);
    raft_shm_close(&shm);
}

static void an_overdue_message_is_not_called_lost(void **state)
{
    static const struct raft_view view;
    struct raft_shm *shm = raft_shm_private(1);
    struct raft_recording_table table;
    const struct raft_message vote = {.type = RAFT_MESSAGE_VOTE, .from = 1, .to = 1, .term = 1};
    (void)state;
    raft_recording_table_begin(&table, &(struct raft_archive_source){.shm = shm}, &view);
    tell_process(table.recording, 1, true, raft_shm_wall(shm) - 2 * RAFT_FLOWS_OVERDUE_NS);
    raft_recording_message(table.recording, true, &vote, 0);
    raft_recording_table_read(&table, &view, true);
    struct raft_json *json = raft_recording_json(table.recording, "", nullptr, SIZE_MAX);
    char *text = raft_json_text(json);
    assert_non_null(strstr(text, "\"unseen\",1]"));
    free(text);
    raft_json_free(&json);
    raft_recording_table_free(&table);
    raft_shm_close(&shm);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(stories_are_the_same_with_other_ids),
        cmocka_unit_test(random_runs_of_an_even_number_are_the_same_with_other_ids),
        cmocka_unit_test(a_long_run_keeps_its_last_steps_and_the_state_before_them),
        cmocka_unit_test(a_log_is_marked_while_no_record_shows_its_end),
        cmocka_unit_test(a_step_does_not_get_the_time_of_the_read),
        cmocka_unit_test(an_overdue_message_is_not_called_lost),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
