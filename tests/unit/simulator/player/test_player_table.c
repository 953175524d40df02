/* SPDX-License-Identifier: MIT
 *
 * What a player shows: its status table, its events, and the answers to the lines of the dashboard.
 */
#include "unit/output_fixture.h"

#include "base/text.h"
#include "player/player.h"
#include "sim/internal.h"
#include "simulate/sim_line.h"
#include "story/view.h"

static struct raft_player *player;
static struct raft_view view;

static void open_story(const char *story)
{
    char message[400];
    raft_player_close(&player);
    player = raft_player_open(story, message, sizeof message);
    assert_string_equal(message, "");
}

static void play_to_end(const char *story)
{
    open_story(story);
    assert_true(raft_player_go(player, raft_player_end(player)));
    sim_view_read(player, &view);
}

static int close_player(void **state)
{
    (void)state;
    raft_player_close(&player);
    return 0;
}

static void the_table_shows_each_process(void **state)
{
    (void)state;
    play_to_end("nodes 5 voters=4 T=200ms beat=30ms seed=9\nstart n1-n4\nrun to 250ms\nput a "
                "1\nrun to 260ms\n"
                "kill n3\nrestart n4\nrun to 270ms\nkill n4\nstart n4\npause n2\nbreak add "
                "role=leader\ncut n1>n5\n");
    const struct raft_view_node *nodes = view.nodes;
    assert_int_equal(view.nodes_count, 5);
    assert_true(view.cluster.election_timeout == 200000 &&
                view.cluster.heartbeat_interval == 30000);
    assert_true(view.cluster.seed == 9 && view.leader == 1 && view.now == 270000);
    assert_true(nodes[0].process == RAFT_SHM_PROCESS_UP &&
                nodes[1].process == RAFT_SHM_PROCESS_PAUSED);
    assert_true(nodes[2].process == RAFT_SHM_PROCESS_DOWN && nodes[2].service.pid == 0);
    assert_true(nodes[2].service.started == 1 && nodes[2].service.ended == 260000001);
    assert_true(nodes[2].service.exit_signal == 9 && nodes[4].service.exit_signal == 0);
    assert_true(nodes[3].service.restarts == 2 && nodes[3].service.started == 270000001);
    assert_true(nodes[2].node.term == 1 && nodes[2].node.vote == 1 && nodes[2].node.last == 2);
    assert_true(nodes[2].node.durable == 2 && nodes[2].node.last_term == 1 &&
                nodes[2].node.leader == 0);
    assert_int_equal(view.faults.list[0].row[0], 16);
    play_to_end("nodes 5\nstart all\nrun for 1ms\nnodes 2\nstart n2\n");
    assert_int_equal(view.nodes_count, 2);
    assert_true(nodes[0].service.started == 0 && nodes[1].service.started == 1);
}

/* The numbers of n1 differ, because its disk is held and n3 is down. */
static void a_record_has_the_numbers_of_its_node(void **state)
{
    struct raft_node_status status;
    (void)state;
    play_to_end(
        "nodes 3\nstate n1 n2 log=1,2,4 term=6\nstart n1 n2\nrun to 130ms\nsnapshot n1 keep=1\n"
        "run for 9ms\ndisk n1 hold\npropose n1 a b\nrun for 9ms\nclock n2 +5ms\n");
    struct raft_sim *sim = raft_player_world(player);
    const struct raft_shm_node leader = raft_story_record(raft_sim_process(sim, 1));
    assert_true(leader.role == RAFT_ROLE_LEADER && leader.term == 7 && leader.last_term == 7);
    assert_true(leader.last == 6 && leader.durable == 4 && leader.commit == 4 &&
                leader.applied == 4);
    assert_true(leader.snapshot_index == 4 && leader.snapshot_term == 7 && leader.first == 4);
    assert_true(leader.peers_count == 2 && leader.peers[0].id == 2 && leader.peers[1].id == 3);
    assert_true(leader.peers[0].match == 6 && leader.peers[0].next == 7 &&
                leader.peers[1].match == 0);
    assert_true(leader.peers[0].heard > 0 && leader.peers[1].heard == 0 &&
                leader.sent > leader.received);
    const struct raft_shm_node follower = raft_story_record(raft_sim_process(sim, 2));
    raft_node_status(raft_sim_node(sim, 2), &status);
    assert_true(follower.id == 2 && follower.vote == 1 && follower.leader == 1);
    assert_int_equal(follower.heard, status.core.heard - 5000);
    assert_int_equal(follower.election_deadline, status.core.election_deadline - 5000);
    assert_int_equal(follower.digest, status.digest);
}

static void note_event(void *context, const struct raft_shm_event *event)
{
    (void)context;
    if (event->type == RAFT_SHM_EVENT_PROCESS || event->type == RAFT_SHM_EVENT_COMMAND) {
        raft_text_append(output, sizeof output, "%u %s|", event->node, event->text);
    } else if (event->type == RAFT_SHM_EVENT_ROLE) {
        raft_text_append(output, sizeof output, "%u role %d %d %d|", event->node,
                         (int)event->role.from, (int)event->role.to, (int)event->role.term);
    } else if (event->data.change == RAFT_SHM_CHANGE_MADE ||
               event->data.change == RAFT_SHM_CHANGE_HEALED ||
               event->data.change == RAFT_SHM_CHANGE_NODE_LEFT) {
        raft_text_append(output, sizeof output, "%c%s|",
                         event->data.change == RAFT_SHM_CHANGE_MADE ? '+' : '-', event->data.kind);
    } else if (event->data.change == RAFT_SHM_CHANGE_CAMPAIGN) {
        raft_text_append(output, sizeof output, "%u told|", event->node);
    }
}

static void note_start(void *context, const struct raft_player_start *start)
{
    (void)context;
    raft_text_append(output, sizeof output, "t%d v%u c%d l%d", (int)start->term, start->vote,
                     (int)start->commit, (int)start->last);
    for (uint32_t i = 0; i < start->runs_count; i++) {
        raft_text_append(output, sizeof output, " %d^%d", (int)start->runs[i].first,
                         (int)start->runs[i].term);
    }
    raft_text_append(output, sizeof output, "|");
}

static void each_change_has_one_event(void **state)
{
    const struct raft_player_observer observer = {.event = note_event, .start = note_start};
    (void)state;
    open_story("# a\n# b\nnodes 3\nstate n2 log=1,1,3 term=5 vote=n2 commit=2 role=leader\nstart "
               "n2\npause n2\nresume n2\n"
               "restart n2\ncampaign n2\nkill n2\nlink n1 loss=1% for=1ms\ncut n1>n2\nrun for "
               "2ms\npartition n1\nheal\ncut n1>n2\nnodes 1\nstart n1\n");
    raft_player_observe(player, &observer);
    output[0] = '\0';
    assert_true(raft_player_go(player, raft_player_end(player)));
    assert_string_equal(
        output, "0 a b|0 nodes 3|0 state n2 log=1,1,3 term=5 vote=n2 commit=2|0 role=leader|0 "
                "start n2|t5 v2 c2 l3 1^1 3^3|2 up|2 role 0 2 5|0 pause n2|2 paused|0 resume n2|2 "
                "up|0 restart n2|t5 v2 c2 l3 1^1 3^3|2 restarted|2 told|2 role 0 1 5|0 campaign "
                "n2|0 kill n2|2 down|0 link n1 loss=1% for=1ms|+link|0 cut n1>n2|+cut|-link|0 "
                "partition n1|+partition|-cut|0 heal|-partition|0 cut n1>n2|+cut|0 nodes 1|0 start "
                "n1|t1 v1 c0 l0|1 up|1 role 0 1 1|-cut|");
}

/* Each line goes on from the position of the one before. */
static const struct {
    const char *line;
    int code;
    const char *answer;
} rows[] = {
    {"step --back", 1, "already at the beginning of the run\n"},
    {"go start", 0, "#2 0.000 ms start all\n"},
    {"step 2", 0, "#4 101.000 ms n2 gets m1: PreVote from n1: for term 1; log is empty\n"},
    {"step --back 9", 0, "#0 0.000 ms next: nodes 3\n"},
    {"go 103ms", 0,
     "#8 103.000 ms next: n2 gets m5: RequestVote from n1: for term 1; log is empty\n"},
    {"go 3601s", 2, "expected a position (120), a time up to an hour (104ms), start or end\n"},
    {"next election", 0, "#13 106.000 ms n1 leads term 1\n"},
    {"next commit", 0, "#20 109.000 ms committed up to entry 1\n"},
    {"previous election", 0, "#13 106.000 ms n1 leads term 1\n"},
    {"previous commit", 1, "no commit before this\n"},
    {"next comment", 0, "#30 118.000 ms next: # two\n"},
    {"step", 0, "#31 120.000 ms # two\n"},
    {"log", 0, "n1    1 |\nn2    1 |\nn3    1 |\n"},
    {"held", 0, "no message is on its way\n"},
    {"go end", 0,
     "#37 122.000 ms next: n1 gets m23: AppendEntries reply from n2: accepted up to entry 2; term "
     "1\n"},
    {"step 1 2", 2, "usage: step [--back] [N], step --until CONDITION, step --all\n"},
    {"log", 0, "n1    1 | 1\nn2    1 | 1\nn3    1 | 1\n"},
    {"held", 0,
     "n1.23     from n2   in 1.000 ms    AppendEntries reply to n1: accepted up to entry 2; term "
     "1\nn1.24     "
     "from n3   in 1.000 ms    AppendEntries reply to n1: accepted up to entry 2; term 1\n"},
    {"held copy n1.23; held drop m24", 0, "#38 122.000 ms copy m23\n#39 122.000 ms lose m24\n"},
    {"held", 0,
     "n1.23     from n2   in 1.000 ms    AppendEntries reply to n1: accepted up to entry 2; term "
     "1\nn2.26     "
     "from n1   in 1.000 ms    heartbeat to n2: after entry 2 of term 1; commit index 2; term 1\n"},
    {"held deliver n1.23", 0, "#40 122.000 ms deliver m23\n"},
    {"raftctl branch", 0, "1: this one, up to 40\n"},
    {"step --all", 0, "#42 124.000 ms next: n1: its timer fires\n"},
    {"held", 0, "no message is on its way\n"},
    {"hold n1>n2; put b 2; step 2; held", 0,
     "#43 124.000 ms hold n1>n2\n#44 124.000 ms put b 2\n#46 125.000 ms n3 gets m29: AppendEntries "
     "from n1: 1 entry after entry 2 of term 1; commit index 2; term 1\nn2.28     from n1   held   "
     "        AppendEntries to n2: "
     "1 entry after entry 2 of term 1; commit index 2; term 1\n"},
    {"branch 3", 4, "unknown branch \"3\": expected 1 to 1\n"},
    {"go 20; kill n3; branch", 0,
     "#20 109.000 ms next: n1 gets m12: AppendEntries reply from n3: accepted up to entry 1; term "
     "1\n#21 109.000 "
     "ms kill n3\n1: parts at 20, up to 46, next: # two\n2: this one, up to 21\n"},
    {"branch 1", 0,
     "#20 109.000 ms next: n1 gets m12: AppendEntries reply from n3: accepted up to entry 1; term "
     "1\n"},
    {"rate 100", 0, "time stands, rate 100\n"},
    {"rate 100.1", 2, "the rate must be between 0.0001 and 100, where 1 is real time\n"},
    {"rate 0.00009", 2, "the rate must be between 0.0001 and 100, where 1 is real time\n"},
    {"continue", 0, "time goes on, rate 100\n"},
    {"rate 0.0001", 0, "time goes on, rate 0.0001\n"},
    {"freeze n2", 0, "#21 109.000 ms freeze n2\n"},
    {"freeze; go nowhere; continue", 2,
     "expected a position (120), a time up to an hour (104ms), start or end\n"},
    {"rate", 0, "time stands, rate 0.0001\n"},
    {"break add before-send node=n1; step 1000", 0,
     "#22 109.000 ms break add before-send node=n1\n#23 stopped: n1 sends heartbeat to n3: "
     "after entry 1 of term 1; commit index 1; term 1\n"},
    {"step", 0,
     "#25 110.000 ms n2 gets m13: heartbeat from n1: after entry 1 of term 1; commit index 1; term "
     "1\n"},
};

static void each_line_of_the_dashboard_has_its_answer(void **state)
{
    (void)state;
    open_story("nodes 3\nstart all\nrun to 120ms\n# two\nput a 1\nrun for 2ms\n");
    struct sim_line line = {.player = player, .rate = 0.05};
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        output_begin();
        line.out = stdout;
        int code = sim_line_run(&line, rows[i].line);
        output_end();
        assert_string_equal(output + line.failure_at, rows[i].answer);
        assert_int_equal(code, rows[i].code);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_table_shows_each_process),
        cmocka_unit_test(a_record_has_the_numbers_of_its_node),
        cmocka_unit_test(each_change_has_one_event),
        cmocka_unit_test(each_line_of_the_dashboard_has_its_answer),
    };
    return cmocka_run_group_tests(tests, nullptr, close_player);
}
