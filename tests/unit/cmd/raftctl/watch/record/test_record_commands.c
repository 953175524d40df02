/* SPDX-License-Identifier: MIT
 *
 * What `timeline` and `web` make of a status table.
 */
#include "unit/cmd/raftctl/watch/record/record_fixture.h"

#include <poll.h>
#include <sys/socket.h>

#include "record/incident_table.h"

/* -- timeline -----------------------------------------------------------------------------------*/

static void a_timeline_shows_each_state_in_its_columns(void **state)
{
    (void)state;
    call.quiet = true;
    for (raft_id id = 2; id <= 6; id += 2) {
        turn(0, id, RAFT_ROLE_FOLLOWER, 9);
    }
    turn(5, 2, RAFT_ROLE_CANDIDATE, 10);
    turn(7, 2, RAFT_ROLE_LEADER, 10);
    turn(10, 4, RAFT_ROLE_FOLLOWER, 10);
    tell(20, RAFT_SHM_EVENT_PROCESS, 6, RAFT_SHM_PROCESS_PAUSED, 0);
    turn(30, 4, RAFT_ROLE_CANDIDATE, 11);
    turn(33, 4, RAFT_ROLE_LEADER, 11);
    tell(50, RAFT_SHM_EVENT_PROCESS, 2, RAFT_SHM_PROCESS_DOWN, 0);
    turn(74, 4, RAFT_ROLE_FOLLOWER, 12); /* A column is 1 ms. */
    expect("timeline",
           "     01:00:00.000                   01:00:00.037                   01:00:00.074\n"
           "n2   F9...C^L10=======================S10--------------D_______________________\n"
           "n4   F9........F10.................C11L11======================================\n"
           "n6   F9..................P:::::::::::::::::::::::::::::::::::::::::::::::::::::\n"
           "\nAT            OLD LEADER  NEW  TERM  FAILOVER   OUTAGE  CAUSE\n"
           "01:00:00.030  n2 deposed  n4     11   ~3.0 ms  ~3.0 ms  n4 deposed n2 with term 11\n"
           "01:00:00.050  -           -       -         -    24 ms  "
           "no majority: n2 was down, n6 was paused; until the run ended\n"
           "2 outages, the longest 24 ms\n"
           "~ is approximate: it counts from when the old leader was last seen to work\n");
    expect("timeline --last 37ms",
           "     01:00:00.037                   01:00:00.055                   01:00:00.074\n"
           "n2   S10-----------------------D_______________________________________________\n"
           "n4   L11=======================================================================\n"
           "n6   P:::::::::::::::::::::::::::::::::::::::::::::::::::::::::::::::::::::::::\n"
           "\nAT            OLD LEADER  NEW  TERM  FAILOVER   OUTAGE  CAUSE\n"
           "01:00:00.050  -           -       -         -    24 ms  "
           "no majority: n2 was down, n6 was paused; until the run ended\n"
           "1 outage of 24 ms\n");
    expect("timeline --last 25ms --json",
           "{'schema':'raftctl.timeline/"
           "1','cluster':'demo','nodes':[{'id':'n2','spans':[{'from':'1970-01-01T01:00:00.049Z','"
           "to':'1970-01-01T01:00:00.050Z','state':'leader','detail':'stale_leader','term':10},{'"
           "from':'1970-01-01T01:00:00.050Z','to':'1970-01-01T01:00:00.074Z','state':'down','"
           "detail':'down','term':10}]},{'id':'n4','spans':[{'from':'1970-01-01T01:00:00.049Z','to'"
           ":'1970-01-01T01:00:00.074Z','state':'leader','detail':'leader','term':11},{'from':'"
           "1970-01-01T01:00:00.074Z','to':'1970-01-01T01:00:00.074Z','state':'follower','detail':'"
           "follower','term':12}]},{'id':'n6','spans':[{'from':'1970-01-01T01:00:00.049Z','to':'"
           "1970-01-01T01:00:00.074Z','state':'paused','detail':'paused','term':9}]}],"
           "'failovers':[],'failover_summary':{'count':0,'median_ms':null,'worst_ms':null,"
           "'approximate':0,'transfers':0,'suspends':0,'untimed':0,'no_majority':0,'frozen':0,"
           "'overlapping':0,"
           "'median_with_majority_ms':null},'outages':[{'cause':'no_quorum','nodes':[],"
           "'old_leader':'n4','new_leader':null,'begin_ms':1.0,'end_ms':25.0,'duration_ms':24.0,"
           "'approximate':false,'ending':'down','text':'no majority: n2 was down, n6 was paused; "
           "until the run ended'}],"
           "'outage_summary':{'count':1,'longest_ms':24.0,'sees_waiting_writes':false},"
           "'commands':[],'clients':[]}\n");
}

/* -- web ----------------------------------------------------------------------------------------*/

/* Sends a request in two parts. The output is the whole answer. */
static void ask(const char *request, bool is_shared)
{
    struct web_connection *connection = &web.connections[0];
    int ends[2];
    assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends), 0);
    *connection =
        (struct web_connection){.phase = WEB_READING, .fd = ends[0], .is_shared = is_shared};
    for (const char *at = request; *at != '\0'; at += at == request ? 5 : strlen(at)) {
        assert_int_equal(web_events(&web, connection), POLLIN);
        assert_true(write(ends[1], at, at == request ? 5 : strlen(at)) > 0);
        web_serve(&web, connection, POLLIN);
    }
    while (connection->phase != WEB_FREE) {
        assert_int_equal(web_events(&web, connection), POLLIN | POLLOUT);
        web_serve(&web, connection, POLLOUT);
    }
    memset(output, 0, sizeof output);
    assert_true(read(ends[1], output, sizeof output - 1) > 0);
    close(ends[1]);
}

#define KEY       " HTTP/1.1\r\nHost: h\r\nAuthorization: Bearer key\r\n"
#define NONE      " HTTP/1.1\r\nHost: localhost\r\n"
#define ACT(body) "POST /act" KEY "Content-Length: 40\r\n\r\n" body

static void a_request_needs_its_method_path_and_key(void **state)
{
    static const struct {
        const char *request;
        bool is_shared;
        const char *part;
    } rows[] = {
        {"GET /now" KEY "\r\n", false, "'can_control':true"},
        {"GET /now" NONE "\r\n", false, "HTTP/1.1 403 "},
        {"GET /now" KEY "\r\n", true, "HTTP/1.1 403 "},
        {"POST /act" KEY "\r\n", true, "HTTP/1.1 403 "},
        {"GET /act" KEY "\r\n", false, "HTTP/1.1 404 "},
        {"GET /no" KEY "\r\n", false, "HTTP/1.1 404 "},
        {"GET /nowhere" KEY "\r\n", false, "Content-Security-Policy: frame-ancestors"},
        {"GET /now HTTP/1.1\r\n\r\n", false, "HTTP/1.1 400 "},
        {"POST /act" KEY "\r\n", false, "HTTP/1.1 400 "},
        {ACT("{\"word\":\"drop\",\"message\":\"--all\"}       "), false, "does not wait any more"},
        {ACT("{\"word\":\"split\",\"node\":\"n2 n4\"}         "), false, "which node?"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        ask(rows[i].request, rows[i].is_shared);
        expect_output(rows[i].part);
    }
}

/* Returns whether the page shows an outage so long after n2, the leader, has begun to stop. */
static bool shows_outage_after(uint64_t ms)
{
    static struct raft_timeline timeline;
    timeline.reading.election_timeout = 1000000;
    for (raft_id id = 6; id >= 2; id -= 2) {
        const struct raft_shm_event role = {
            .type = RAFT_SHM_EVENT_ROLE,
            .node = id,
            .role = {.to = id == 2 ? RAFT_ROLE_LEADER : RAFT_ROLE_FOLLOWER, .term = 1}};
        raft_timeline_event(&timeline, &role, ZERO);
    }

    const struct raft_shm_event stop = {.type = RAFT_SHM_EVENT_PROCESS,
                                        .node = 2,
                                        .time = 1000,
                                        .process.state = RAFT_SHM_PROCESS_STOPPING};
    raft_timeline_event(&timeline, &stop, ZERO + MS);

    supervise(0);
    call_refresh(&call);
    call.view->now = (1 + ms) * 1000;
    timeline.end = ZERO + (1 + ms) * MS;

    struct raft_json *json = raft_json_object();
    incident_table_add_last_outage(&timeline, call.view, json);
    bool is_shown = raft_json_bool(raft_json_get(json, "outage"), "is_ongoing", false);
    raft_json_free(&json);
    raft_timeline_free(&timeline);
    return is_shown;
}

static void a_stopping_leader_has_an_election_timeout_to_hand_over(void **state)
{
    (void)state;
    assert_false(shows_outage_after(900));
    assert_true(shows_outage_after(1100));
}

static void the_present_has_what_each_node_hears(void **state)
{
    struct raft_view *view = call.view;
    (void)state;
    view->now = 7000;
    view->frozen = view->nodes[1].frozen = view->nodes[1].overdue = true;
    view->cluster.lacks = RAFT_CAN_MANAGE;
    for (uint32_t i = 0; i < 3; i++) {
        view->nodes[i].process = i < 2 ? RAFT_SHM_PROCESS_UP : RAFT_SHM_PROCESS_PAUSED;
        view->nodes[i].heartbeat_age_ms = 0;
        view->nodes[i].node.leader = 6;
        view->nodes[i].has_record = i == 0;
    }
    view->nodes[0].node =
        (struct raft_shm_node){.leader = 6, .last = 9, .last_term = 2, .commit = 8};
    web.acts[3] = (struct web_act){.number = 5, .command = "kill n2", .output = "no"};
    ask("GET /now" KEY "\r\n", false);
    expect_output("\r\n\r\n{'run':0,'runs':false,'started_ms':0,'seen_ms':");
    expect_output(",'exists':false,"
                  "'is_elsewhere':false,'frozen':true,'cluster_time_ms':7,'length_ms':0,"
                  "'nodes':[{'id':'n2','process':'up','hears':'n6','frozen':false},"
                  "{'id':'n4','process':'up','hears':null,'frozen':true},"
                  "{'id':'n6','process':'paused','hears':null,'frozen':false}],"
                  "'network':[],'faults':[],"
                  "'logs':[{'id':'n2','last':9,'last_term':2,'commit':8}],'program':'','timing':'',"
                  "'can_control':true,'can_freeze':true,'can_write':false,'can_manage':false,"
                  "'acts':[{'error':'raftctl kill n2: no','number':5,'running':false}]}\n");
}

static void a_client_that_leaves_gets_no_answer_of_its_command(void **state)
{
    int ends[2];
    (void)state;
    assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM, 0, ends), 0);
    web.connections[1] = (struct web_connection){.phase = WEB_ACTING, .fd = ends[0]};
    web.acts[0].client = &web.connections[0];
    web.acts[WEB_ACTS_MAX - 1].client = &web.connections[1];
    close(ends[1]);
    web_serve(&web, &web.connections[1], POLLHUP);
    assert_int_equal(web.connections[1].phase, WEB_FREE);
    assert_null(web.acts[WEB_ACTS_MAX - 1].client);
    assert_non_null(web.acts[0].client);
}

static void a_new_client_replaces_the_longest_idle_one_that_does_not_act(void **state)
{
    struct sockaddr address = {.sa_family = AF_UNIX};
    socklen_t bytes = sizeof address;
    int listener = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0);
    int client = socket(AF_UNIX, SOCK_STREAM, 0);
    (void)state;
    assert_int_equal(bind(listener, &address, sizeof address.sa_family), 0); /* gets a free name */
    assert_int_equal(listen(listener, 1) + getsockname(listener, &address, &bytes), 0);
    assert_int_equal(connect(client, &address, bytes), 0);
    for (uint32_t i = 0; i < WEB_CONNECTIONS_MAX; i++) {
        web.connections[i] = (struct web_connection){.phase = WEB_STREAMING, .fd = -1, .active = 3};
    }
    web.connections[5] = (struct web_connection){.phase = WEB_ACTING, .fd = -1, .active = 1};
    web.connections[9].active = 2;
    web.shared = listener;
    web_accept(&web, listener);
    assert_true(web.connections[9].phase == WEB_READING && web.connections[9].is_shared);
    web_close(&web, &web.connections[9]);
    assert_int_equal(close(client) + close(listener), 0);
}

static void each_new_table_begins_a_new_stream(void **state)
{
    (void)state;
    options_add(&call.options, global_options);
    assert_true(options_parse(&call.options, 1, (char *[]){"--cluster=demo"}, false, output, 100));
    for (raft_id id = 2; id <= 4; id += 2) {
        assert_false(web_stream_read(&web.stream, &call)); /* The cluster does not run yet. */
        supervise(RAFT_CAN_MANAGE);
        tell(0, RAFT_SHM_EVENT_PROCESS, id, RAFT_SHM_PROCESS_UP, 0);
        assert_true(web_stream_read(&web.stream, &call));
        assert_int_equal(web.stream.bytes, 0);
        assert_false(web_stream_read(&web.stream, &call));
        const char *data = web.stream.data;
        const char *end = memchr(data, '\n', web.stream.bytes);
        assert_int_equal(web_stream_find(&web.stream, 0), 0);
        assert_int_equal(web_stream_find(&web.stream, 1), end + 1 - data);
        assert_int_equal(web_stream_find(&web.stream, web.stream.offsets_count), web.stream.bytes);
        assert_non_null(memmem(data, (size_t)(end - data), "[\"n2\",\"n4\",\"n6\"]", 16));
        assert_int_equal(memmem(data, web.stream.bytes, "\"node\",1,\"f", 11) != nullptr, id == 2);
        raft_shm_close(&shm);
        assert_int_equal(unlink(running.table), 0);
        make_table();
    }
}

static void a_viewer_gets_the_lines_that_it_lacks(void **state)
{
    (void)state;
    web.shared = 0; /* `ask` uses no listener. */
    web.stream.data = strdup("a\nb\n");
    web.stream.bytes = 4;
    web.stream.offsets = calloc(2, sizeof *web.stream.offsets);
    web.stream.offsets[1] = web.stream.offsets_count = 2;
    web.stream.run = 7;
    ask("GET /now?run=7&from=1" NONE "\r\n", false);
    expect_output("}\nb\n");
    assert_null(strstr(output, "acts"));
    ask("GET /now?run=6&from=1" KEY "\r\n", true);
    expect_output("}\na\nb\n");
    assert_null(strstr(output, "acts"));
    ask("GET /now HTTP/1.1\r\nHost: a.example\r\n\r\n", false);
    expect_output("HTTP/1.1 403 ");
    ask("POST /act" NONE "\r\n", false);
    expect_output("HTTP/1.1 403 ");
}

/* The command is this program, which prints its arguments (see main). */
static void a_button_runs_its_command_in_this_cluster(void **state)
{
    static const char *const rows[][2] = {{"next", "step --message"},
                                          {"timeout", "campaign n4"},
                                          {"cut", "partition n4"},
                                          {"copy", "held copy n2.7"},
                                          {"split", "partition --add n4"},
                                          {"write", "put written 1"},
                                          {"write_to", "put --at n4 written 2"}};
    struct web_connection *client = &web.connections[0];
    char text[200];
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        snprintf(text, sizeof text, "{\"word\":\"%s\",\"node\":\"n4\",\"message\":\"n2.7\"}",
                 rows[i][0]);
        *client = (struct web_connection){.reader.body = {.data = text, .bytes = strlen(text)}};
        web_act_begin(&web, client);
        while (client->phase == WEB_ACTING) {
            (void)poll(&(struct pollfd){web.acts[i].process.pidfd, POLLIN, 0}, 1, -1);
            web_act_continue(&web);
        }
        snprintf(output, sizeof output, "%.*s", (int)client->out_bytes, client->out);
        free(client->out);
        snprintf(text, sizeof text, "{'text':'raftctl %s:  -c demo %s',", rows[i][1], rows[i][1]);
        expect_output(text);
    }
}

int main(int argc, char **argv)
{
    for (int i = 1; i < argc; i++) {
        printf(" %s", argv[i]);
    }
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_timeline_shows_each_state_in_its_columns, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(a_request_needs_its_method_path_and_key, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_stopping_leader_has_an_election_timeout_to_hand_over,
                                        set_up, tear_down),
        cmocka_unit_test_setup_teardown(the_present_has_what_each_node_hears, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_client_that_leaves_gets_no_answer_of_its_command, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(
            a_new_client_replaces_the_longest_idle_one_that_does_not_act, set_up, tear_down),
        cmocka_unit_test_setup_teardown(each_new_table_begins_a_new_stream, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_viewer_gets_the_lines_that_it_lacks, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_button_runs_its_command_in_this_cluster, set_up,
                                        tear_down),
    };
    return argc > 1 ? 0 : cmocka_run_group_tests(tests, nullptr, nullptr);
}
