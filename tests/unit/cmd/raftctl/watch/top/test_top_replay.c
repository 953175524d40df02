/* SPDX-License-Identifier: MIT
 *
 * The replay of an election: which messages it draws and in which order, where it fits, and its
 * keys. `bin/soak replays` compares it with the traces of real clusters.
 */
#include "narrator/election.h"
#include "top/replay/loader.h"
#include "top/replay/pane.h"
#include "unit/cmd/raftctl/watch/top/top_fixture.h"

enum { VOTE, PRE_VOTE };

static struct raft_message_flow flows[256];
static size_t flows_count;
static uint64_t order;
static struct raft_script *const script = &tf_model.replay.scripts[RAFT_SCRIPT_ELECTION];

static void trace(raft_id id, enum raft_trace_code code, raft_id peer, uint64_t first,
                  uint64_t second)
{
    tf_event((struct raft_shm_event){.type = RAFT_SHM_EVENT_TRACE,
                                     .node = id,
                                     .trace.code = code,
                                     .trace.peer = peer,
                                     .trace.first = first,
                                     .trace.second = second},
             4, "vote");
}

static void take_role(raft_id id, enum raft_role role, raft_term term, uint64_t seconds_ago)
{
    tf_event(
        (struct raft_shm_event){
            .type = RAFT_SHM_EVENT_ROLE, .node = id, .role.to = role, .role.term = term},
        seconds_ago, "role");
}

/* The message is lost unless arrive() is called. */
static struct raft_message_flow *post(struct raft_message message)
{
    flows[flows_count] = (struct raft_message_flow){
        .sent = tf_model.timeline.end, .sent_order = ++order, .message = message};
    return &flows[flows_count++];
}

static void arrive(struct raft_message_flow *flow)
{
    flow->received = tf_model.timeline.end;
    flow->received_order = ++order;
}

static struct raft_message_flow *find_last(raft_id from, raft_id to)
{
    size_t i = flows_count - 1;
    while (flows[i].message.from != from || flows[i].message.to != to) {
        i--;
    }
    return &flows[i];
}

static void ask(raft_id id, raft_term term, int round)
{
    for (raft_id to = 1; to <= tf_model.view.nodes_count; to++) {
        if (to != id) {
            post((struct raft_message){.type = RAFT_MESSAGE_VOTE,
                                       .from = id,
                                       .to = to,
                                       .term = term,
                                       .id = order,
                                       .vote.pre = round == PRE_VOTE});
        }
    }
}

static void campaign(raft_id id, raft_term term, int round)
{
    trace(id, round == PRE_VOTE ? RAFT_TRACE_PRE_VOTE_STARTED : RAFT_TRACE_ELECTION_STARTED, 0,
          term, 0);
    ask(id, term, round);
}

static void time_out(raft_id id, raft_term term, int round)
{
    trace(id, RAFT_TRACE_TIMEOUT, 0, 512, 0);
    take_role(id, RAFT_ROLE_CANDIDATE, term - 1, 4);
    campaign(id, term, round);
}

/* The voter receives a request and answers it. */
static struct raft_message_flow *answer(struct raft_message_flow *flow, bool is_granted)
{
    const struct raft_message *request = &flow->message;
    arrive(flow);
    trace(request->to, is_granted ? RAFT_TRACE_VOTE_GRANTED : RAFT_TRACE_VOTE_REFUSED,
          request->from, is_granted ? request->term : RAFT_VOTE_REASON_VOTED, request->vote.pre);
    return post((struct raft_message){.type = RAFT_MESSAGE_VOTE_REPLY,
                                      .from = request->to,
                                      .to = request->from,
                                      .term = request->term,
                                      .id = request->id,
                                      .vote_reply = {request->vote.pre, is_granted}});
}

/* The candidate receives an answer in time, and then has so many votes. */
static void count(struct raft_message_flow *flow, uint64_t votes)
{
    const struct raft_message *reply = &flow->message;
    bool is_granted = reply->vote_reply.granted;
    arrive(flow);
    trace(reply->to, is_granted ? RAFT_TRACE_VOTE_RECEIVED : RAFT_TRACE_VOTE_DENIED, reply->from,
          is_granted ? votes : reply->term, reply->vote_reply.pre);
}

/* n3 has led term 7, and is killed. */
static void begin(uint32_t nodes)
{
    tf_begin(nodes);
    tf_history();
    tf_kill(3);
    flows_count = 0;
}

static void load(void)
{
    const struct raft_election_record record = {raft_timeline_election(&tf_model.timeline),
                                                &tf_model.view,
                                                &tf_model.timeline,
                                                &tf_model.elections,
                                                flows_count,
                                                flows};
    tf_update();
    raft_election_narrate(script, &record);
    top_replay_start(&tf_model.replay);
}

/* n1 has asked. It wins with the votes of n2 and n4, and that of n5 is late. */
static void win(raft_term term)
{
    struct raft_message_flow *late = answer(find_last(1, 5), true);
    struct raft_message_flow *first = answer(find_last(1, 2), true);
    struct raft_message_flow *second = answer(find_last(1, 4), true);
    count(first, 2);
    count(second, 3);
    trace(1, RAFT_TRACE_WON, 0, 3, 5);
    take_role(1, RAFT_ROLE_LEADER, term, 4);

    for (raft_id id = 2; id <= 5; id++) {
        struct raft_message_flow *append = post(
            (struct raft_message){.type = RAFT_MESSAGE_APPEND, .from = 1, .to = id, .term = term});
        if (id != 3) {
            arrive(append);
            tf_follow(id, 1, term, 48213);
        }
    }
    arrive(late);

    tf_follow(1, 1, term, 48213);
    tf_lead(1);
    load();
}

static void pass_pre_vote(void)
{
    time_out(1, 8, PRE_VOTE);
    count(answer(find_last(1, 2), true), 2);
    count(answer(find_last(1, 4), true), 3);
    campaign(1, 8, VOTE);
}

static void elect_plainly(void)
{
    begin(5);
    pass_pre_vote();
    win(8);
}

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

static void a_plain_election_shows_each_act_in_turn(void **state)
{
    (void)state;
    elect_plainly();
    compare_steps("top_replay_plain", 120, 40);
}

static void split_the_vote(void)
{
    begin(5);
    time_out(2, 8, VOTE);
    time_out(5, 8, VOTE);
    struct raft_message_flow *requests[] = {find_last(2, 1), find_last(5, 4), find_last(2, 4),
                                            find_last(5, 1), find_last(2, 5), find_last(5, 2)};
    struct raft_message_flow *answers[6];
    for (size_t i = 0; i < 6; i++) {
        answers[i] = answer(requests[i], i < 2);
    }
    for (size_t i = 0; i < 6; i++) {
        count(answers[i], 2);
    }
}

static void a_split_vote_shows_all_its_terms(void **state)
{
    (void)state;
    split_the_vote();
    time_out(1, 9, VOTE);
    win(9);
    compare_steps("top_replay_split", 120, 40);
}

static void each_step_shows_one_candidate(void **state)
{
    (void)state;
    begin(5);
    time_out(1, 8, PRE_VOTE);
    time_out(5, 8, PRE_VOTE);
    struct raft_message_flow *requests[] = {find_last(1, 2), find_last(1, 4), find_last(5, 2),
                                            find_last(5, 4)};
    for (size_t i = 0; i < 4; i++) {
        count(answer(requests[i], true), 2 + i % 2);
    }
    campaign(5, 8, VOTE);
    campaign(1, 8, VOTE);
    time_out(1, 9, VOTE);
    win(9);

    /* The pre-votes that both have passed get no steps. */
    assert_non_null(strstr(script->steps[1].result, "n1 and n5 each get a majority of pre-votes"));
    assert_non_null(strstr(script->steps[2].text, "begins an election"));
    for (size_t i = 1; i < script->arrows_count; i++) {
        const struct raft_script_arrow *one = &script->arrows[i - 1];
        const struct raft_script_arrow *other = &script->arrows[i];
        if (one->step == other->step) {
            assert_int_equal(one->look.is_answer ? one->to : one->from,
                             other->look.is_answer ? other->to : other->from);
        }
    }
}

static void a_frozen_split_vote_is_replayed_before_anybody_wins(void **state)
{
    (void)state;
    split_the_vote();
    load();
    tf_model.view.frozen = true;
    tf_model.replay.state = TOP_REPLAY_ENDED;
    free(tf_draw(120, 40));

    tf_type("a");
    tf_expect(120, 40, "replay of the election so far", true);
    tf_model.replay.state = TOP_REPLAY_ENDED;
    tf_type("<");
    tf_expect(120, 40, "Split vote in term 8: n2 has 2, n5 has 2", true);
}

static void repeated_requests_and_attempts_are_drawn_once(void **state)
{
    (void)state;
    elect_plainly();
    size_t messages = script->arrows_count;

    begin(5);
    time_out(1, 8, PRE_VOTE);
    count(answer(find_last(1, 5), false), 1);
    pass_pre_vote();
    ask(1, 8, VOTE);
    win(8);
    assert_int_equal(script->arrows_count, messages);
    assert_int_equal(script->steps_count, 8);
}

static uint32_t count_steps(const char *words)
{
    uint32_t steps = 0;
    for (uint32_t i = 0; i < script->steps_count; i++) {
        steps += strstr(script->steps[i].text, words) != nullptr;
    }
    return steps;
}

/* The first request reaches only n2. */
static void a_repeated_request_begins_no_second_election(void **state)
{
    (void)state;
    begin(5);
    time_out(1, 8, VOTE);
    count(answer(find_last(1, 2), true), 2);
    ask(1, 8, VOTE);
    count(answer(find_last(1, 4), true), 3);
    load();
    assert_int_equal(count_steps("begins an election"), 1);
    assert_int_equal(count_steps("goes on asking n4 "), 1);
}

/* The relay of a socket server may see the request to a silent node only after the win. */
static void a_late_request_does_not_depose_the_winner(void **state)
{
    (void)state;
    begin(5);
    time_out(1, 8, VOTE);
    struct raft_message_flow *request = find_last(1, 3);
    win(8);
    request->sent_order = ++order;
    load();
    assert_int_equal(count_steps("begins an election"), 1);
    assert_string_equal(script->steps[script->steps_count - 1].after[0].status, "leader 3/5");
}

/* n4 gets the request of n5 only after it has answered two rounds of n1. */
static void a_step_with_only_an_arrival_names_its_nodes(void **state)
{
    (void)state;
    begin(5);
    time_out(5, 8, PRE_VOTE);
    pass_pre_vote();
    count(answer(find_last(1, 4), true), 2);
    arrive(find_last(5, 4));
    load();
    assert_int_equal(count_steps("from n5 reaches n4"), 1);
}

static void a_transfer_is_called_a_handover(void **state)
{
    (void)state;
    elect_plainly();
    struct raft_failovers *failovers = &tf_model.timeline.failovers;
    failovers->list[failovers->count - 1].cause = RAFT_FAILOVER_TRANSFER;
    load();
    tf_expect(120, 40, "s handover -", true);
}

static void a_repair_does_not_wait_for_older_replays(void **state)
{
    (void)state;
    static const struct raft_paths nowhere = {.run = "/nonexistent", .data = "/nonexistent"};
    struct top_loader loader = {};
    elect_plainly();
    top_loader_watch(&loader, &nowhere, &tf_model, RAFT_SCRIPT_WRITE, "put a b");
    assert_int_equal(tf_model.replay.state, TOP_REPLAY_PLAYING);

    loader.must_play[RAFT_SCRIPT_WRITE] = true;
    top_loader_watch(&loader, &nowhere, &tf_model, RAFT_SCRIPT_REPAIR, "heal");
    assert_int_equal(tf_model.replay.state, TOP_REPLAY_ENDED);
    assert_false(loader.must_play[RAFT_SCRIPT_WRITE]);
}

/* n5 gets the pre-vote only after the request for its vote, although all times are equal. */
static void a_node_receives_in_its_own_order(void **state)
{
    (void)state;
    begin(5);
    pass_pre_vote();
    win(8);
    arrive(&flows[3]);
    load();

    /* It leaves in step 2, and arrives with the append, which n5 has received before. */
    uint32_t steps = 0;
    for (size_t i = 0; i < script->arrows_count; i++) {
        const struct raft_script_arrow *arrow = &script->arrows[i];
        if (arrow->to == 4 && strcmp(arrow->look.label, "pre-vote?") == 0) {
            steps |= 1U << arrow->step;
            assert_int_equal(arrow->fate == RAFT_SCRIPT_ARRIVES, arrow->step == 6);
        }
    }
    assert_int_equal(steps, 0x7c);
}

static void a_win_without_its_recorded_votes_has_no_replay(void **state)
{
    (void)state;
    elect_plainly();
    find_last(2, 1)->received = 0;
    load();
    tf_expect(120, 40, "V Now", true);
    tf_type("a");
    assert_non_null(strstr(tf_model.notice, "not recorded"));
}

static void it_plays_once_in_five_seconds_and_the_present_returns(void **state)
{
    (void)state;
    elect_plainly();
    tf_expect(120, 40, "Votes: replay of a ", true);
    tf_expect(120, 40, "n1 won.", false);

    uint64_t ms = 0;
    for (; top_replay_is_running(&tf_model.replay); ms += 10) {
        top_replay_advance(&tf_model.replay, 10);
    }
    assert_in_range(ms, 4500, 6000);
    tf_expect(120, 40, "V Now", true);
    tf_expect(120, 40, "n1 won.", false);
    tf_type("e");
    tf_expect(120, 40, "n1   yes   yes   down   yes   yes, late   won 3/5", true);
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

static void keys_enlarge_the_pane_step_and_end(void **state)
{
    (void)state;
    elect_plainly();
    tf_expect(80, 24, "a replay", true);
    assert_false(top_replay_is_open(&tf_model));

    expect_nothing('a');
    expect_nothing(TOP_KEY_RIGHT);
    tf_type(">>>>><");
    tf_golden("top_80x24_replay", 80, 24);
    assert_false(top_replay_is_running(&tf_model.replay));

    expect_nothing(TOP_KEY_ESCAPE);
    tf_expect(80, 24, "Events", true);
    tf_expect(30, 10, "replay", false);
    tf_type("a");
    assert_non_null(strstr(tf_model.notice, "does not fit"));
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

static void a_voter_that_wakes_after_the_win_changes_nothing(void **state)
{
    (void)state;
    for (int grants = 0; grants <= 1; grants++) {
        begin(5);
        tf_event((struct raft_shm_event){.type = RAFT_SHM_EVENT_PROCESS,
                                         .node = 5,
                                         .process.state = RAFT_SHM_PROCESS_PAUSED},
                 5, "paused");
        time_out(1, 8, VOTE);
        count(answer(find_last(1, 2), true), 2);
        count(answer(find_last(1, 4), true), 3);
        trace(1, RAFT_TRACE_WON, 0, 3, 5);

        arrive(answer(find_last(1, 5), grants == 1));
        tf_follow(5, 1, 8, 48213);
        tf_update();
        tf_type("e");
        tf_expect(120, 40, "n1   yes   yes   down   yes   paused   won 3/5", true);
    }
}

static void set_process(raft_id id, enum raft_shm_process state)
{
    tf_event(
        (struct raft_shm_event){.type = RAFT_SHM_EVENT_PROCESS, .node = id, .process.state = state},
        5, "process");
}

static void the_first_step_shows_who_was_down_when_the_leader_resigned(void **state)
{
    (void)state;
    static const raft_id dead[] = {2, 4, 5};
    tf_begin(5);
    tf_history();
    flows_count = 0;
    for (size_t i = 0; i < 3; i++) {
        set_process(dead[i], RAFT_SHM_PROCESS_DOWN);
    }
    trace(3, RAFT_TRACE_STEPPED_DOWN, 0, RAFT_STEP_DOWN_QUORUM, 0);
    for (size_t i = 0; i < 3; i++) {
        set_process(dead[i], RAFT_SHM_PROCESS_UP);
    }
    pass_pre_vote();
    win(8);

    for (size_t i = 0; i < 3; i++) {
        assert_string_equal(script->steps[0].after[dead[i] - 1].status, "down");
        assert_string_equal(script->steps[1].after[dead[i] - 1].status, "follower");
    }
    assert_int_equal(count_steps("n2, n4 and n5 run again"), 1);
}

/* n5 has missed term 7, which n3 has won. */
static void a_campaign_in_a_won_term_names_its_winner(void **state)
{
    (void)state;
    begin(5);
    time_out(5, 7, VOTE);
    count(answer(find_last(5, 1), false), 1);
    load();

    const struct raft_script_step *last = &script->steps[script->steps_count - 1];
    assert_non_null(strstr(last->text, "n3 won term 7"));
    assert_null(strstr(last->result, "Nobody"));
}

static void every_size_is_drawn_within_its_pane(void **state)
{
    (void)state;
    elect_plainly();
    tf_model.enlarged = TOP_PANE_VOTES;
    for (int size = 0; size < 400; size++) {
        struct top_layout layout;
        tf_model.replay.step = (uint32_t)size % 8;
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
        cmocka_unit_test(each_step_shows_one_candidate),
        cmocka_unit_test(repeated_requests_and_attempts_are_drawn_once),
        cmocka_unit_test(a_repeated_request_begins_no_second_election),
        cmocka_unit_test(a_late_request_does_not_depose_the_winner),
        cmocka_unit_test(a_step_with_only_an_arrival_names_its_nodes),
        cmocka_unit_test(a_transfer_is_called_a_handover),
        cmocka_unit_test(a_repair_does_not_wait_for_older_replays),
        cmocka_unit_test(a_node_receives_in_its_own_order),
        cmocka_unit_test(a_win_without_its_recorded_votes_has_no_replay),
        cmocka_unit_test(it_plays_once_in_five_seconds_and_the_present_returns),
        cmocka_unit_test(the_ring_shows_the_present_and_not_the_last_election),
        cmocka_unit_test(a_large_terminal_shows_the_ring_of_any_size_without_a_key),
        cmocka_unit_test(a_frozen_split_vote_is_replayed_before_anybody_wins),
        cmocka_unit_test(keys_enlarge_the_pane_step_and_end),
        cmocka_unit_test(a_frozen_cluster_shows_its_held_messages_on_request),
        cmocka_unit_test(a_voter_that_wakes_after_the_win_changes_nothing),
        cmocka_unit_test(the_first_step_shows_who_was_down_when_the_leader_resigned),
        cmocka_unit_test(a_campaign_in_a_won_term_names_its_winner),
        cmocka_unit_test(every_size_is_drawn_within_its_pane),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
