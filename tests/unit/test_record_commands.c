/* SPDX-License-Identifier: MIT
 *
 * What `timeline`, `trace --election` and `web` make of a status table. The table is written here,
 * with exact times in ms.
 */
#include <poll.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <time.h>

#include <cmocka.h>

#include "command.h"
#include "output_fixture.h"
#include "page/web.h"
#include "shm/layout.h"
#include "spec/running.h"
#include "view_fixture.h"

#define MS   UINT64_C(1000000)
#define ZERO (3600000 * MS) /* 01:00:00 */

static struct call call;
static struct raft_running running;
static struct raft_shm *shm;
static struct web web;

/* The nodes n2, n4 and n6 have the slots 2, 1 and 0. No process runs. */
static uint32_t slot_of(raft_id id)
{
    return 3 - id / 2;
}

static void make_table(void)
{
    char why[256];
    struct stat file;
    struct raft_faults faults;
    assert_int_equal(raft_shm_create(running.table, 1, &shm, why, sizeof why), RAFT_OK);
    assert_int_equal(stat(running.table, &file), 0);
    running.device = file.st_dev;
    running.inode = file.st_ino;
    raft_faults_init(&faults);
    for (raft_id id = 2; id <= 6; id += 2) {
        raft_shm_service_write(
            shm, slot_of(id),
            &(struct raft_shm_service){.id = id, .process = RAFT_SHM_PROCESS_DOWN});
        faults.ids[slot_of(id)] = id;
    }
    raft_shm_faults_write(shm, &faults);
}

static int set_up(void **state)
{
    (void)state;
    setenv("TZ", "UTC0", 1);
    tzset();
    running = (struct raft_running){.run = "/tmp/raft-record-XXXXXX"};
    assert_non_null(mkdtemp(running.run));
    snprintf(running.table, sizeof running.table, "%.100s/table", running.run);
    snprintf(running.sockets, sizeof running.sockets, "%.100s", running.run);
    make_table();
    call = (struct call){.paths = {.name = "demo", .running = &running}};
    snprintf(call.paths.data, sizeof call.paths.data, "%.100s", running.run);
    assert_int_equal(raft_shm_open(running.table, false, &call.shm, output, sizeof output),
                     RAFT_OK);
    call_refresh(&call);
    web = (struct web){.call = &call, .shared = -1, .key = "key", .stream.file.paths = &call.paths};
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    web_stream_close(&web.stream);
    raft_json_free(&web.nodes);
    options_free(&call.options);
    free(call.view);
    raft_shm_close(&call.shm);
    raft_shm_close(&shm);
    return unlink(running.table) + rmdir(running.run);
}

/* The second word of an event and of a message is its time. */
static void tell(uint64_t ms, enum raft_shm_event_type type, raft_id id, uint64_t state,
                 raft_term term)
{
    struct raft_shm_ring_cell *ring = &shm->table->rings[slot_of(id)];
    const struct raft_shm_event event = {
        .type = type, .node = id, .a = state, .b = state, .c = term};
    uint64_t place = ring->head;
    (void)raft_shm_event_write(shm, slot_of(id), &event);
    ring->records[place][1] = raft_shm_wall_store(call.shm, ZERO + ms * MS);
}

static void turn(uint64_t ms, raft_id id, enum raft_role role, raft_term term)
{
    tell(ms, RAFT_SHM_EVENT_ROLE, id, role, term);
}

static void pass(uint64_t ms, bool is_outgoing, const struct raft_message *message)
{
    uint32_t slot = slot_of(is_outgoing ? message->from : message->to);
    struct raft_shm_messages_cell *ring = &shm->table->messages[slot];
    uint64_t place = ring->head;
    raft_shm_message_write(shm, slot, is_outgoing, message);
    ring->records[place][1] = raft_shm_wall_store(call.shm, ZERO + ms * MS);
}

/* Runs a command line, and compares its output, with ' for each ". */
static void expect(const char *line, const char *wanted)
{
    static char copy[100];
    char *words[10];
    char *rest = copy;
    int count = 0;
    snprintf(copy, sizeof copy, "%s", line);
    call.command = command_find(strsep(&rest, " "));
    while (rest != NULL) {
        words[count++] = strsep(&rest, " ");
    }
    options_free(&call.options);
    call.options = (struct options){.count = 0};
    options_add(&call.options, call.command->options);
    options_add(&call.options, global_options);
    assert_true(options_parse(&call.options, count, words, false, output, sizeof output));
    call.json = options_given(&call.options, "json");
    output_begin();
    int code = call.command->run(&call);
    output_end();
    assert_int_equal(code, EXIT_DONE);
    for (char *at = strchr(output, '"'); at != NULL; at = strchr(at, '"')) {
        *at = '\'';
    }
    assert_string_equal(output, wanted);
}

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
           "n2   F9---C~L10=======================S10==============Dxxxxxxxxxxxxxxxxxxxxxxx\n"
           "n4   F9--------F10-----------------C11L11======================================\n"
           "n6   F9------------------P.....................................................\n");
    expect("timeline --last 37ms",
           "     01:00:00.037                   01:00:00.055                   01:00:00.074\n"
           "n2   S10=======================Dxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx\n"
           "n4   L11=======================================================================\n"
           "n6   P.........................................................................\n");
    expect("timeline --last 25ms --json",
           "{'schema':'raftctl.timeline/"
           "1','cluster':'demo','nodes':[{'id':'n2','spans':[{'from':'1970-01-01T01:00:00.049Z','"
           "to':'1970-01-01T01:00:00.050Z','state':'leader','detail':'stale_leader','term':10},{'"
           "from':'1970-01-01T01:00:00.050Z','to':'1970-01-01T01:00:00.074Z','state':'down','"
           "detail':'down','term':10}]},{'id':'n4','spans':[{'from':'1970-01-01T01:00:00.049Z','to'"
           ":'1970-01-01T01:00:00.074Z','state':'leader','detail':'leader','term':11},{'from':'"
           "1970-01-01T01:00:00.074Z','to':'1970-01-01T01:00:00.074Z','state':'follower','detail':'"
           "follower','term':12}]},{'id':'n6','spans':[{'from':'1970-01-01T01:00:00.049Z','to':'"
           "1970-01-01T01:00:00.074Z','state':'paused','detail':'paused','term':9}]}]}\n");
}

/* -- trace --------------------------------------------------------------------------------------*/

/* n2 asks for votes at 10 ms, and wins at 20 ms. */
static void write_election(void)
{
    static const struct {
        uint64_t sent, received; /* 0 = there is no record */
        struct raft_message message;
    } flows[] = {
        {7, 8, {.type = RAFT_MESSAGE_TIMEOUT_NOW, .from = 6, .to = 2, .term = 2}},
        {8, 11, {.type = RAFT_MESSAGE_VOTE, .from = 2, .to = 4, .term = 3}},
        {0, 12, {.type = RAFT_MESSAGE_VOTE, .from = 2, .to = 4, .term = 3}},
        {13, 0, {.type = RAFT_MESSAGE_VOTE, .from = 4, .to = 6, .term = 3}},
        {14, 15, {.type = RAFT_MESSAGE_APPEND, .from = 6, .to = 4, .term = 2}},
        {16, 17, {.type = RAFT_MESSAGE_APPEND_REPLY, .from = 4, .to = 6, .append_reply.ok = true}},
        {18, 19, {.type = RAFT_MESSAGE_APPEND_REPLY, .from = 4, .to = 6, .id = 1}},
        {20, 21, {.type = RAFT_MESSAGE_APPEND, .from = 2, .to = 4, .term = 3, .append.count = 1}},
        {22, 23, {.type = RAFT_MESSAGE_APPEND, .from = 2, .to = 4, .term = 3, .append.count = 2}},
        {24, 25, {.type = RAFT_MESSAGE_APPEND, .from = 4, .to = 6, .term = 4, .append.count = 3}},
        {26, 27, {.type = RAFT_MESSAGE_APPEND, .from = 2, .to = 6, .term = 3, .append.count = 4}},
        {28, 29, {.type = RAFT_MESSAGE_VOTE_REPLY, .from = 6, .to = 2, .term = 3}},
        {30, 31, {.type = RAFT_MESSAGE_VOTE_REPLY, .from = 6, .to = 2, .term = 4}},
        {32, 0, {.type = RAFT_MESSAGE_VOTE_REPLY, .from = 4, .to = 2, .term = 3}},
        {32, 33, {.type = RAFT_MESSAGE_VOTE_REPLY, .from = 6, .to = 4, .term = 3}},
    };
    turn(10, 2, RAFT_ROLE_CANDIDATE, 3);
    turn(20, 2, RAFT_ROLE_LEADER, 3);
    for (size_t i = 0; i < sizeof flows / sizeof flows[0]; i++) {
        if (flows[i].sent != 0) {
            pass(flows[i].sent, true, &flows[i].message);
        }
        if (flows[i].received != 0) {
            pass(flows[i].received, false, &flows[i].message);
        }
    }
}

static void a_trace_selects_the_messages_of_the_election(void **state)
{
    (void)state;
    write_election();
    expect("trace -e",
           "01:00:00.008  n2>n4    3.00 ms  vote          term 3, log ends with 0^0\n"
           "01:00:00.012  n2>n4      again  vote          term 3, log ends with 0^0\n"
           "01:00:00.018  n4>n6    1.00 ms  append_reply  term 0, refuses 0, may agree at 0^0\n"
           "01:00:00.020  n2>n4    1.00 ms  append        term 3, 1 after 0^0, commit 0\n"
           "01:00:00.026  n2>n6    1.00 ms  append        term 3, 4 after 0^0, commit 0\n"
           "01:00:00.028  n6>n2    1.00 ms  vote_reply    term 3, refused\n"
           "01:00:00.013  n4>n6       LOST  vote          term 3, log ends with 0^0\n"
           "01:00:00.032  n4>n2   not seen  vote_reply    term 3, refused\n");
    expect("trace -e -a --type append_reply",
           "01:00:00.016  n4>n6    1.00 ms  append_reply  term 0, has up to 0\n"
           "01:00:00.018  n4>n6    1.00 ms  append_reply  term 0, refuses 0, may agree at 0^0\n");
    expect("trace -e --link n4:n2 --json",
           "{'schema':'raftctl.message/"
           "1','time':'1970-01-01T01:00:00.032Z','from':'n4','to':'n2','type':'vote_reply','term':"
           "3,'lost':null,'ms':null,'text':'term 3, refused'}\n");
    expect("trace -e --type heartbeat",
           "01:00:00.014  n6>n4    1.00 ms  append        term 2, 0 after 0^0, commit 0\n");
    expect("trace -e --link n2:n6",
           "01:00:00.026  n2>n6    1.00 ms  append        term 3, 4 after 0^0, commit 0\n");
    expect("trace -e -n 1",
           "01:00:00.008  n2>n4    3.00 ms  vote          term 3, log ends with 0^0\n");
    expect("trace -e --type vote --json",
           "{'schema':'raftctl.message/"
           "1','time':'1970-01-01T01:00:00.008Z','from':'n2','to':'n4','type':'vote','term':3,'"
           "lost':false,'ms':3.0,'text':'term 3, log ends with 0^0'}\n"
           "{'schema':'raftctl.message/"
           "1','time':'1970-01-01T01:00:00.012Z','from':'n2','to':'n4','type':'vote','term':3,'"
           "lost':false,'ms':null,'text':'term 3, log ends with 0^0'}\n"
           "{'schema':'raftctl.message/"
           "1','time':'1970-01-01T01:00:00.013Z','from':'n4','to':'n6','type':'vote','term':3,'"
           "lost':true,'ms':null,'text':'term 3, log ends with 0^0'}\n");
}

/* -- web ----------------------------------------------------------------------------------------*/

/* Makes this process the supervisor. */
static void supervise(uint32_t lacks)
{
    const struct raft_shm_cluster cluster = {.supervisor_pid = (uint32_t)getpid(),
                                             .supervisor_start_ticks =
                                                 fixture_ticks((uint32_t)getpid()),
                                             .lacks = lacks};
    raft_shm_cluster_write(shm, &cluster);
}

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
    }
    web.acts[3] = (struct web_act){.number = 5, .command = "kill n2", .output = "no"};
    ask("GET /now" KEY "\r\n", false);
    expect_output("\r\n\r\n{'run':0,'runs':false,'exists':false,'is_elsewhere':false,'frozen':true,"
                  "'cluster_time_ms':7,"
                  "'nodes':[{'id':'n2','process':'up','hears':'n6','frozen':false},"
                  "{'id':'n4','process':'up','hears':null,'frozen':true},"
                  "{'id':'n6','process':'paused','hears':null,'frozen':false}],"
                  "'can_control':true,'can_manage':false,"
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
        assert_non_null(memmem(data, (size_t)(end - data), id == 2 ? "[\"n2\"]" : "[\"n4\"]", 6));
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
        cmocka_unit_test_setup_teardown(a_trace_selects_the_messages_of_the_election, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(a_request_needs_its_method_path_and_key, set_up, tear_down),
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
    return argc > 1 ? 0 : cmocka_run_group_tests(tests, NULL, NULL);
}
