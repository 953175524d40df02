/* SPDX-License-Identifier: MIT
 *
 * The moments of a run and their replays: what they say and draw, where they fit, and their keys.
 * `bin/soak replays` and `bin/soak moments` compare them with real clusters.
 */
#include "base/text.h"
#include "recording/internal.h"
#include "top/replay/pane.h"
#include "unit/cmd/raftctl/watch/top/top_fixture.h"

enum { VOTE, PRE_VOTE };

static struct raft_moments *const moments = &tf_model.past.moments;
static struct raft_script *const script = &tf_model.replay.script;
static struct raft_recording *recording;
static uint64_t now;
static uint64_t records[RAFT_NODES_MAX];
static struct raft_contest contests[11]; /* that `trace --election` finds for each term */

static void feed(struct raft_shm_event event)
{
    event.seq = ++tf_seq;
    event.real = now += TF_MS;
    event.time = (now - (TF_NOW - 20 * TF_SECOND)) / 1000;
    top_model_event(&tf_model, &event);
    raft_moments_event(moments, recording, &event);
    raft_moments_update(moments, recording);

    for (raft_term term = 0; term < sizeof contests / sizeof contests[0]; term++) {
        raft_elections_select(&recording->elections, &recording->reading, term, &contests[term]);
    }
}

static void record(raft_id id, struct raft_shm_message one)
{
    one.node = id;
    one.number = ++records[id];
    one.real = now += TF_MS;
    raft_moments_record(moments, recording, &one);
    raft_recording_ring_record(recording, &one);
    raft_moments_update(moments, recording);
}

static void trace(raft_id id, enum raft_trace_code code, raft_id peer, uint64_t first,
                  uint64_t second)
{
    feed((struct raft_shm_event){
        .type = RAFT_SHM_EVENT_TRACE,
        .node = id,
        .trace = {.code = code, .peer = peer, .first = first, .second = second}});
}

static void take_role(raft_id id, enum raft_role from, enum raft_role to, raft_term term)
{
    feed((struct raft_shm_event){
        .type = RAFT_SHM_EVENT_ROLE, .node = id, .role = {from, to, term, 0}});
}

static void command(void)
{
    feed((struct raft_shm_event){.type = RAFT_SHM_EVENT_COMMAND});
}

static void start(raft_id id)
{
    feed((struct raft_shm_event){
        .type = RAFT_SHM_EVENT_PROCESS, .node = id, .process.state = RAFT_SHM_PROCESS_UP});
}

static void end(raft_id id, uint64_t signal)
{
    feed((struct raft_shm_event){.type = RAFT_SHM_EVENT_PROCESS,
                                 .node = id,
                                 .process = {.state = RAFT_SHM_PROCESS_DOWN, .exit_signal = signal},
                                 .data.down = RAFT_SHM_DOWN_ASKED});
}

static struct raft_message post(struct raft_message message)
{
    record(message.from, (struct raft_shm_message){.kind = RAFT_SHM_SENT, .message = message});
    return message;
}

static void arrive(struct raft_message message)
{
    record(message.to, (struct raft_shm_message){.kind = RAFT_SHM_RECEIVED, .message = message});
}

static struct raft_message make_request(raft_id from, raft_id to, raft_term term, int round)
{
    return (struct raft_message){.type = RAFT_MESSAGE_VOTE,
                                 .from = from,
                                 .to = to,
                                 .term = term,
                                 .id = (uint64_t)round,
                                 .vote.pre = round == PRE_VOTE};
}

static void ask(raft_id id, raft_term term, int round)
{
    trace(id, round == PRE_VOTE ? RAFT_TRACE_PRE_VOTE_STARTED : RAFT_TRACE_ELECTION_STARTED, 0,
          term, 0);
    for (raft_id to = 1; to <= 5; to++) {
        if (to != id) {
            post(make_request(id, to, term, round));
        }
    }
}

static void time_out(raft_id id, raft_term term, int round)
{
    trace(id, RAFT_TRACE_TIMEOUT, 0, 512, 0);
    take_role(id, RAFT_ROLE_FOLLOWER, RAFT_ROLE_CANDIDATE, term - 1);
    ask(id, term, round);
}

/* The voter receives a request and answers it. */
static struct raft_message answer(raft_id voter, raft_id candidate, raft_term term, int round,
                                  bool is_granted)
{
    const struct raft_message request = make_request(candidate, voter, term, round);
    arrive(request);
    trace(voter, is_granted ? RAFT_TRACE_VOTE_GRANTED : RAFT_TRACE_VOTE_REFUSED, candidate,
          is_granted ? term : RAFT_VOTE_REASON_VOTED, request.vote.pre);
    return post((struct raft_message){.type = RAFT_MESSAGE_VOTE_REPLY,
                                      .from = voter,
                                      .to = candidate,
                                      .term = term,
                                      .id = request.id,
                                      .vote_reply = {request.vote.pre, is_granted}});
}

/* The candidate receives an answer in time, and then has so many votes. */
static void count(struct raft_message reply, uint64_t votes)
{
    bool is_granted = reply.vote_reply.granted;
    arrive(reply);
    trace(reply.to, is_granted ? RAFT_TRACE_VOTE_RECEIVED : RAFT_TRACE_VOTE_DENIED, reply.from,
          is_granted ? votes : reply.term, reply.vote_reply.pre);
}

static void store(raft_id id, raft_index index, raft_term term, bool is_late)
{
    record(id, (struct raft_shm_message){
                   .kind = RAFT_SHM_LOG,
                   .change = {index, index, term, .commit = index - 1, .is_late = is_late}});
}

/* The leader sends an entry to all others, of which n3 is down. */
static void replicate(raft_id leader, raft_index index, raft_term term)
{
    store(leader, index, term, false);
    for (raft_id to = 1; to <= 5; to++) {
        const struct raft_message append = {.type = RAFT_MESSAGE_APPEND,
                                            .from = leader,
                                            .to = to,
                                            .term = term,
                                            .append = {.prev_index = index - 1, .count = 1}};
        if (to != leader && post(append).to != 3) {
            arrive(append);
        }
    }
}

/* Five nodes start with n3 as the leader of term 7. */
static void begin(void)
{
    tf_begin(5);
    now = TF_NOW - 20 * TF_SECOND;
    memset(records, 0, sizeof records);
    memset(contests, 0, sizeof contests);
    recording = raft_recording_create(false);
    recording->members = tf_model.view.config;
    tf_model.past.table.recording = recording;

    start(1);
    take_role(3, RAFT_ROLE_FOLLOWER, RAFT_ROLE_LEADER, 7);
    for (raft_id id = 2; id <= 5; id++) {
        start(id);
    }
}

static void kill_leader(void)
{
    begin();
    now += 2 * TF_SECOND;
    command();
    end(3, 9);
    tf_node(3)->process = RAFT_SHM_PROCESS_DOWN;
}

/* Lets the dashboard read all that has happened. */
static void settle(void)
{
    raft_recording_end_idle_step(recording, TF_NOW);
    tf_update();
    free(tf_draw(120, 40));
    (void)top_past_play(&tf_model, &(struct top_own_write){}, TF_NOW);
}

/* n1 has asked. It wins with the votes of n2 and n4, and that of n5 is late. */
static void win(raft_term term)
{
    const struct raft_message late = answer(5, 1, term, VOTE, true);
    const struct raft_message first = answer(2, 1, term, VOTE, true);
    const struct raft_message second = answer(4, 1, term, VOTE, true);
    count(first, 2);
    count(second, 3);
    trace(1, RAFT_TRACE_WON, 0, 3, 5);
    take_role(1, RAFT_ROLE_CANDIDATE, RAFT_ROLE_LEADER, term);
    replicate(1, 1, term);
    arrive(late);

    for (raft_id id = 1; id <= 5; id++) {
        if (id != 3) {
            tf_follow(id, 1, term, 48213);
        }
    }
    tf_lead(1);
    settle();
}

static void elect_plainly(void)
{
    kill_leader();
    time_out(1, 8, PRE_VOTE);
    const struct raft_message first = answer(2, 1, 8, PRE_VOTE, true);
    count(answer(4, 1, 8, PRE_VOTE, true), 2);
    count(first, 3);
    ask(1, 8, VOTE);
    win(8);
}

static void split_the_vote(void)
{
    kill_leader();
    time_out(2, 8, VOTE);
    time_out(5, 8, VOTE);
    const struct raft_message first = answer(1, 2, 8, VOTE, true);
    const struct raft_message second = answer(4, 5, 8, VOTE, true);
    count(answer(4, 2, 8, VOTE, false), 1);
    count(first, 2);
    count(second, 2);
}

/* Compares the sentences of all moments, each of which ends with "|". */
static void expect_moments(const char *expected)
{
    char all[1024] = "";
    for (size_t i = 0; i < moments->count; i++) {
        char text[TOP_CAPTION_BYTES];
        raft_moment_describe(moments->list[i], text, sizeof text);
        raft_text_append(all, sizeof all, "%s|", text);
    }
    assert_string_equal(all, expected);
}

#define START "n1, n2, n3, n4 and n5 start.|"

/* Compares the Votes pane in each step with a golden file. */
static void compare_steps(const char *name, int width, int height)
{
    char *text = nullptr;
    size_t bytes = 0;
    FILE *file = open_memstream(&text, &bytes);
    struct top_layout layout;
    top_layout_make(&tf_model, width, height, &layout);
    struct top_box box = layout.boxes[TOP_PANE_VOTES];
    box.x = 0;
    box.y = 0;

    tf_model.replay.state = TOP_REPLAY_ENDED;
    for (uint32_t step = 0; step < script->steps_count; step++) {
        top_replay_step(&tf_model.replay, true);
        top_replay_advance(&tf_model.replay, 1000);
        top_frame_reset(&tf_frame, box.width, box.rows);
        top_pane_votes(&tf_model, &tf_frame, &box);
        top_frame_print(&tf_frame, file);
    }

    fclose(file);
    tf_compare(name, text);
}

static void a_plain_election_shows_each_act_in_turn(void **)
{
    elect_plainly();
    expect_moments(START "n3 is killed.|n1 wins term 8.|");
    compare_steps("top_replay_plain", 120, 40);
}

static void a_split_vote_shows_all_its_terms(void **)
{
    split_the_vote();
    time_out(1, 9, VOTE);
    win(9);
    compare_steps("top_replay_split", 120, 40);

    const struct raft_contest election = contests[8];
    assert_true(election.leader == 1 && election.first_term == 8 && election.term == 9);
    assert_int_equal(contests[10].begin, 0);
}

static void an_election_that_a_fault_divides_is_traced_whole(void **)
{
    split_the_vote();
    uint64_t begun = moments->open->begin;
    assert_int_equal(contests[0].won, 0);

    command();
    start(3);
    time_out(1, 9, VOTE);
    win(9);
    time_out(4, 10, PRE_VOTE);
    expect_moments(
        START
        "n3 is killed.|n2 and n5 campaign.|n3 starts.|n1 wins term 9.|n4 asks for pre-votes.|");
    assert_int_equal(contests[0].begin, begun);
}

static void a_frozen_split_vote_is_replayed_before_anybody_wins(void **)
{
    split_the_vote();
    tf_model.view.frozen = true;
    settle();

    tf_type("a");
    tf_expect(120, 40, "Replay of the election so far", true);
    tf_type(">>>>>>>>");
    tf_expect(120, 40, "n4 refuses to vote for n2", true);
}

static void it_plays_once_below_the_nodes_and_the_present_returns(void **)
{
    elect_plainly();
    tf_expect(80, 24, "Replay of an election", true);
    tf_expect(80, 24, "n5   follower", true);
    expect_run('K', "kill leader");

    while (top_replay_is_running(&tf_model.replay)) {
        top_replay_advance(&tf_model.replay, 10);
    }
    settle();
    tf_expect(80, 24, "12:04:13  n3", true);
    tf_expect(80, 24, "12:04:13  you", true);
    tf_expect(120, 40, "V Now", true);
}

static void the_keys_for_votes_and_replays_jump_into_the_list(void **)
{
    elect_plainly();
    command();
    start(3);
    expect_nothing(TOP_KEY_ESCAPE);

    tf_type("e");
    tf_expect(80, 24, "n1   yes   yes   down   yes   yes, late   won 3/5", true);
    tf_expect(80, 24, "> 12:04:13 n1 wins term 8.", true);
    tf_type("[");
    tf_golden("top_80x24_moments", 80, 24);

    expect_nothing(TOP_KEY_ESCAPE);
    tf_type("a>>>>><");
    tf_golden("top_80x24_replay", 80, 24);
    assert_false(top_replay_is_running(&tf_model.replay));

    expect_nothing(TOP_KEY_ESCAPE);
    tf_expect(80, 24, "Moments", false);
    tf_expect(30, 10, "replay", false);
    tf_type("a");
    assert_non_null(strstr(tf_model.notice, "does not fit"));
}

static void one_command_makes_one_moment(void **)
{
    begin();
    command();
    end(1, 0);
    end(2, 0);
    start(1);
    start(2);

    command();
    end(1, 0);
    feed((struct raft_shm_event){.type = RAFT_SHM_EVENT_CLUSTER,
                                 .data.change = RAFT_SHM_CHANGE_RESTORED});
    start(1);
    expect_moments(START "n1 and n2 restart.|The data is restored from a backup.|");
}

static void the_state_of_a_node_is_explained(void **)
{
    elect_plainly();
    tf_type("2\n");
    tf_expect(80, 24, "follower: It copies the leader's log", true);
}

static void a_node_is_explained_as_it_was_at_the_moment(void **)
{
    elect_plainly();
    tf_type("3[[[\n");
    tf_expect(80, 24, "n3 in the past, at 12:04:11", true);
    tf_expect(80, 24, "leader: It takes all writes", true);

    expect_nothing(TOP_KEY_ESCAPE);
    tf_expect(80, 24, " 1 of 3 ", true);
}

static void a_repair_is_folded_into_the_start(void **)
{
    elect_plainly();
    command();
    start(3);
    arrive((struct raft_message){
        .type = RAFT_MESSAGE_APPEND, .from = 1, .to = 3, .term = 8, .append.prev_index = 1});
    expect_moments(START "n3 is killed.|n1 wins term 8.|n3 starts. n1 repairs the log of n3.|");
}

/* A log has an entry before its disk does. */
static void the_past_names_the_kind_of_a_fault_as_the_present_does(void **)
{
    static const char *const kinds[][2] = {{"disk-hold", "Some disks have a fault."},
                                           {"clock", "Some clocks are wrong."},
                                           {"link", "Some links are slow"}};
    for (size_t i = 0; i < 3; i++) {
        struct raft_shm_event event = {.type = RAFT_SHM_EVENT_FAULT,
                                       .fault = {.id = 1, .is_made = true}};
        snprintf(event.data.kind, sizeof event.data.kind, "%s", kinds[i][0]);
        begin();
        command();
        feed(event);

        struct raft_faults *faults = &tf_model.view.faults;
        faults->used = faults->shaping = faults->list[0].id = 1;
        snprintf(faults->list[0].kind, sizeof faults->list[0].kind, "%s", kinds[i][0]);
        settle();
        for (int is_past = 0; is_past <= 1; is_past++) {
            tf_expect(200, 40, kinds[i][1], true);
            tf_expect(200, 40, "Some links", i == 2);
            tf_type("[");
        }
        tf_expect(200, 40, "healthy", true);
    }
}

static void a_busy_log_has_a_lower_bound_in_the_past(void **)
{
    begin();
    store(2, 900, 7, true);
    command();
    end(3, 9);
    settle();
    tf_type("[");
    tf_expect(120, 40, "900+      899+", true);
}

/* n1 appends a configuration in which n3, which is down, has these flags. */
static void change_members(raft_index index, uint8_t flags)
{
    struct raft_shm_event event = {.type = RAFT_SHM_EVENT_TRACE,
                                   .node = 1,
                                   .trace = {.code = RAFT_TRACE_CONFIG_ADOPTED, .index = index}};
    for (raft_id id = 1; id <= 5; id++) {
        uint8_t own = id == 3 ? flags : flags | RAFT_MEMBER_VOTER;
        if (own != 0) {
            event.data.members.ids[event.data.members.count] = id;
            event.data.members.flags[event.data.members.count++] = own;
        }
    }

    feed(event);
    replicate(1, index, 8);
    trace(1, RAFT_TRACE_CONFIG_COMMITTED, 0, index, 0);
}

static void only_a_joint_change_needs_two_majorities(void **)
{
    elect_plainly();
    change_members(2, 0);
    tf_type("[>");
    tf_expect(200, 50, "needs 3 of 4", true);
    tf_expect(200, 50, "old: needs", false);

    elect_plainly();
    change_members(2, RAFT_MEMBER_OLD_VOTER);
    change_members(3, 0);
    tf_type("[>");
    assert_int_equal(moments->count, 4);
    tf_expect(200, 50, "old: needs 3 of 5", true);
    assert_non_null(strstr(script->steps[1].result, "and a majority of the new voters"));
}

static void a_dead_voter_is_drawn_as_down_and_gets_no_entry(void **)
{
    elect_plainly();
    change_members(2, 0);
    tf_type("[");
    assert_string_equal(script->steps[0].after[2].status, "down");
    assert_true(script->arrows[1].to == 2 && script->arrows[1].fate == RAFT_SCRIPT_LOST);
}

/* n3 has missed term 8, and campaigns in it after the win. */
static void the_grid_has_a_row_for_a_later_candidate(void **)
{
    elect_plainly();
    start(3);
    time_out(3, 8, VOTE);
    count(answer(2, 3, 8, VOTE, false), 1);
    tf_model.view.frozen = true;
    settle();
    tf_type("e");
    tf_expect(120, 40, "won 3/5", true);
    tf_expect(120, 40, "has 1/5", true);
}

static void the_ring_shows_the_present_and_not_the_last_election(void **state)
{
    (void)state;
    elect_plainly();
    tf_checks();
    tf_model.replay.state = TOP_REPLAY_ENDED;
    tf_follow(3, 1, 8, 48000);
    tf_node(2)->process = RAFT_SHM_PROCESS_PAUSED;
    tf_cut(1, 4, 1);
    tf_update();
    tf_golden("top_200x50_replayed", 200, 50);
    tf_expect(200, 50, "[n3] #48000", true);

    tf_type("e");
    tf_expect(200, 50, "[n1]", false);
    tf_expect(200, 50, "Votes in term 8", true);
}

static void a_large_terminal_shows_the_ring_of_any_size_without_a_key(void **state)
{
    (void)state;
    for (uint32_t nodes = 1; nodes <= TOP_RING_NODES_MAX; nodes++) {
        tf_begin(nodes);
        tf_update();
        for (int size = 0; size < 200; size += 7) {
            for (raft_id id = 1; id <= nodes; id++) {
                char name[32];
                snprintf(name, sizeof name, "[n%u] #4821", id);
                tf_expect(120 + size % 83, 40 + size % 23, name, true);
            }
        }
    }
}

static void a_frozen_cluster_shows_its_held_messages_on_request(void **state)
{
    (void)state;
    elect_plainly();
    tf_freeze();
    tf_update();

    tf_type("a");
    tf_expect(120, 40, "Now, with the held messages", true);
    tf_expect(120, 40, "append", false); /* The messages are only just leaving. */
    tf_model.held_ring.travel_ms = 0;
    tf_expect(120, 40, "append", true);
    expect_run('.', TOP_STEP_COMMAND);
}

static void a_voter_that_wakes_after_the_win_changes_nothing(void **)
{
    for (int grants = 0; grants <= 1; grants++) {
        kill_leader();
        feed((struct raft_shm_event){
            .type = RAFT_SHM_EVENT_PROCESS, .node = 5, .process.state = RAFT_SHM_PROCESS_PAUSED});
        time_out(1, 8, VOTE);
        count(answer(2, 1, 8, VOTE, true), 2);
        count(answer(4, 1, 8, VOTE, true), 3);
        trace(1, RAFT_TRACE_WON, 0, 3, 5);

        arrive(answer(5, 1, 8, VOTE, grants == 1));
        settle();
        tf_type("e");
        tf_expect(120, 40, "n1   yes   yes   down   yes   paused   won 3/5", true);
    }
}

static void every_size_is_drawn_within_its_pane(void **state)
{
    (void)state;
    elect_plainly();
    tf_model.enlarged = TOP_PANE_VOTES;
    for (int size = 0; size < 400; size++) {
        struct top_layout layout;
        tf_model.replay.step = (uint32_t)size % script->steps_count;
        tf_model.replay.step_ms = (uint64_t)size;
        free(tf_draw(40 + size % 97, 12 + size % 41));
        top_layout_make(&tf_model, tf_frame.width, tf_frame.height, &layout);

        const struct top_box *box = &layout.boxes[TOP_PANE_VOTES];
        for (int y = box->y + 1; y < box->y + box->rows - 1; y++) {
            assert_int_equal(top_frame_at(&tf_frame, 0, y)->rune, '|');
            assert_int_equal(top_frame_at(&tf_frame, box->width - 1, y)->rune, '|');
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_plain_election_shows_each_act_in_turn),
        cmocka_unit_test(a_split_vote_shows_all_its_terms),
        cmocka_unit_test(an_election_that_a_fault_divides_is_traced_whole),
        cmocka_unit_test(a_frozen_split_vote_is_replayed_before_anybody_wins),
        cmocka_unit_test(it_plays_once_below_the_nodes_and_the_present_returns),
        cmocka_unit_test(the_keys_for_votes_and_replays_jump_into_the_list),
        cmocka_unit_test(one_command_makes_one_moment),
        cmocka_unit_test(the_state_of_a_node_is_explained),
        cmocka_unit_test(a_node_is_explained_as_it_was_at_the_moment),
        cmocka_unit_test(a_repair_is_folded_into_the_start),
        cmocka_unit_test(the_past_names_the_kind_of_a_fault_as_the_present_does),
        cmocka_unit_test(a_busy_log_has_a_lower_bound_in_the_past),
        cmocka_unit_test(only_a_joint_change_needs_two_majorities),
        cmocka_unit_test(a_dead_voter_is_drawn_as_down_and_gets_no_entry),
        cmocka_unit_test(the_grid_has_a_row_for_a_later_candidate),
        cmocka_unit_test(the_ring_shows_the_present_and_not_the_last_election),
        cmocka_unit_test(a_large_terminal_shows_the_ring_of_any_size_without_a_key),
        cmocka_unit_test(a_frozen_cluster_shows_its_held_messages_on_request),
        cmocka_unit_test(a_voter_that_wakes_after_the_win_changes_nothing),
        cmocka_unit_test(every_size_is_drawn_within_its_pane),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
