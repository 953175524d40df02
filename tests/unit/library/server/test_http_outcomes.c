/* SPDX-License-Identifier: MIT
 *
 * The HTTP answer for each outcome and each state of a node, and the time limits of requests. The
 * node is a stub. A test lets time pass by moving a deadline.
 */
#include "base/clock.h"
#include "unit/stub_server_fixture.h"

static struct answer last;

/* Sends a request on a new connection. `line` has the method and the path. */
static int begin(const char *line, const char *headers, const char *body)
{
    char text[9000];
    int fd = dial();
    (void)snprintf(text, sizeof text, "%s HTTP/1.1\r\nHost: x\r\nContent-Length: %zu\r\n%s\r\n%s",
                   line, strlen(body), headers, replace_quotes(body, '\'', '"'));
    assert_true(say(fd, text));
    return fd;
}

static const char *header(const char *name)
{
    const char *value = find_header(&last, name);
    return value != nullptr ? value : "";
}

/* Reads the answer into `last`, and compares the beginning of its code and reason. */
static void finish(int fd, const char *expected)
{
    char text[9000];
    run_until_readable(fd);
    forget(&last);
    last = hear(fd);
    (void)snprintf(text, sizeof text, "%d %s", last.code, header("X-Raft-Reason"));
    check_prefix(text, expected);
    assert_int_equal(close(fd), 0);
}

static void check(const char *line, const char *body, const char *expected)
{
    finish(begin(line, "", body), expected);
}

/* A client repeats a command unless the reason begins with "outcome unknown". */
static void each_outcome_has_its_code_and_reason(void **state)
{
    static const struct {
        enum raft_reply_status reply;
        const char *expected;
    } rows[] = {{RAFT_REPLY_NO_LEADER, "503 there is no leader"},
                {RAFT_REPLY_BUSY, "503 busy"},
                {RAFT_REPLY_DISK_FULL, "503 no room on the disk"},
                {RAFT_REPLY_TOO_LARGE, "413 the command is too large"},
                {RAFT_REPLY_TRANSFERRING, "503 leadership is being handed over"},
                {RAFT_REPLY_UNKNOWN, "503 outcome unknown: this node no longer leads"},
                {RAFT_REPLY_EXPIRED, "503 outcome unknown: the session"}};
    (void)state;
    world.server->options.node.core.check_quorum = true;
    for (size_t i = 0; i < COUNT(rows); i++) {
        stub.reply = rows[i].reply;
        world.server->http->options.app = "kv";
        check("PUT /kv/a", "1", rows[i].expected);
        assert_string_equal(header("Location"), "");
        world.server->http->options.app = "queue";
        check("GET /message/t", "", rows[i].expected);
    }
    world.server->options.node.core.check_quorum = false; /* A leader would still lead. */
    stub.reply = RAFT_REPLY_NO_LEADER;
    check("GET /message/t", "", "400 there is no leader");
    stub.reply = RAFT_REPLY_NOT_LEADER;
    check("GET /message/t", "", "400 not the leader");
    stub.status.core.role = RAFT_ROLE_CANDIDATE;
    stub.reply = RAFT_REPLY_OK;
    check("GET /topic", "", "400 not the leader");
}

static void a_redirect_keeps_the_key_and_the_query(void **state)
{
    static const char *const rows[][2] = {
        {"PUT /kv/a", "/kv/a?redirected=1"},
        {"DELETE /kv/a/b.c?x=1#z", "/kv/a/b.c?x=1&redirected=1"},
        {"PUT /kv/..", "/kv/%2E%2E?redirected=1"},
        {"PUT /kv/a/../b", "/kv/a%2F..%2Fb?redirected=1"},
        {"PUT /kv/%00%ff%3f%23%25\\", "/kv/%00%FF%3F%23%25%5C?redirected=1"},
        {"PUT /kv/redirected=1", "/kv/redirected=1?redirected=1"},
        {"PUT /kv/a?x=redirected=1&redirected=12",
         "/kv/a?x=redirected=1&redirected=12&redirected=1"},
        {"PUT /kv/a#?redirected=1", "/kv/a?redirected=1"}};
    char expected[128];
    (void)state;
    stub.reply = RAFT_REPLY_NOT_LEADER;
    for (size_t i = 0; i < COUNT(rows); i++) {
        check(rows[i][0], "", "307 not the leader");
        (void)snprintf(expected, sizeof expected, "http://127.0.0.9:99%s", rows[i][1]);
        assert_string_equal(header("Location"), expected);
    }
    check("PUT /kv/a?x&redirected=1&y", "", "503 not the leader");
    check("GET /kv/a", "", "503 not the leader");
    stub.status.core.leader = 8; /* Its address is not known. */
    check("PUT /kv/a", "", "503 not the leader");
}

static void check_leader(const char *expected)
{
    raft_server_update_peers(world.server);
    check("GET /nothing", "", "404");
    assert_string_equal(header("X-Raft-Leader"), expected);
}

static void the_leader_is_found_in_the_log_then_the_options_then_the_table(void **state)
{
    struct raft_shm_service service = {.id = 8, .http_host = "::1", .http_port = 88};
    (void)state;
    raft_shm_service_write(world.shm, 5, &service);
    stub.status.core.leader = 8;
    check_leader("http://[::1]:88");
    service.http_port = 0;
    raft_shm_service_write(world.shm, 5, &service);
    check_leader("");
    service = (struct raft_shm_service){.id = 9, .http_host = "::1", .http_port = 88};
    raft_shm_service_write(world.shm, 5, &service);
    stub.status.core.leader = 9;
    check_leader("http://127.0.0.9:99");
    stub.place =
        (struct raft_member_place){.id = 9, .endpoint = {.id = 9, .host = "127.0.0.7", .port = 7}};
    check_leader("http://127.0.0.7:99");
    stub.place.http = (struct raft_endpoint){.id = 9, .host = "127.0.0.6", .port = 66};
    check_leader("http://127.0.0.6:66");
}

#define CLIENT "X-Raft-Client: 00112233445566778899AABBccddeeff\r\n"

static void the_session_reaches_the_node_and_the_index_the_client(void **state)
{
    (void)state;
    world.server->http->options.app = "queue";
    stub.index = 12;
    finish(begin("GET /message/t", CLIENT "X-Raft-Seq: 9223372036854775807\r\nX-Raft-Known: 5\r\n",
                 ""),
           "200");
    assert_string_equal(header("X-Raft-Index"), "12");
    assert_true(stub.name.seq == INT64_MAX && stub.name.known == 5);
    for (uint8_t i = 0; i < 16; i++) {
        assert_int_equal(stub.name.client[i], i * 0x11);
    }
    finish(begin("GET /message/t", CLIENT "X-Raft-Seq: 9223372036854775808\r\n", ""), "400");
    finish(begin("GET /message/t", CLIENT "X-Raft-Seq: 1\r\nX-Raft-Known: 1\r\nX-Raft-Known: 2\r\n",
                 ""),
           "400");
    stub.index = 0;
    check("GET /message/t", "", "200");
    assert_string_equal(header("X-Raft-Index"), "");
    assert_int_equal(stub.name.seq, 0);
    check_calls("submit; submit; ");
    stub.reply = RAFT_REPLY_BUSY;
    stub.status.core.role = RAFT_ROLE_LEADER;
    check("GET /topic", "", "503");
    world.server->http->options.app = "kv";
    check("GET /kv/a", "", "503");
    check("DELETE /kv/a", "", "503");
    check_calls("query; query; submit; ");
}

/* Sends a request that the node does not answer; returns its call. */
static struct raft_http_call *begin_waiting(const char *line, int *fd)
{
    stub.is_silent = true;
    stub.done_context = nullptr;
    *fd = begin(line, "", "");
    while (stub.done_context == nullptr) {
        run_loop();
    }
    return stub.done_context;
}

static void only_an_update_has_an_unknown_outcome_at_its_deadline(void **state)
{
    static const char *const rows[][2] = {
        {"PUT /kv/a", "503 outcome unknown: no majority in time"},
        {"GET /kv/a", "503 no majority in time"},
        {"GET /health", "503 no leader with a majority has answered"}};
    struct raft_http *server = world.server->http;
    struct raft_http_call *calls[COUNT(rows)];
    int fds[COUNT(rows)];
    (void)state;
    for (size_t i = 0; i < COUNT(rows); i++) {
        calls[i] = begin_waiting(rows[i][0], &fds[i]);
    }
    for (size_t i = 0; i < COUNT(rows); i++) {
        assert_ptr_equal(TAILQ_FIRST(&server->waiting), calls[i]);
        assert_true(event_pending(server->expire, EV_TIMEOUT, nullptr));
        calls[i]->deadline = 1;
        raft_http_call_expire(-1, 0, server);
        finish(fds[i], rows[i][1]);
        stub.done(calls[i], RAFT_REPLY_OK, 1, (struct raft_span){0}); /* frees it */
    }
    calls[0] = begin_waiting("PUT /kv/a", &fds[0]);
    raft_http_call_stop(server);
    finish(fds[0], "503 outcome unknown: this node is stopping");
    stub.done(calls[0], RAFT_REPLY_UNKNOWN, 0, (struct raft_span){0});
}

static void frozen_time_does_not_count_for_a_deadline(void **state)
{
    struct raft_http *server = world.server->http;
    int fds[2];
    struct raft_http_call *early = begin_waiting("PUT /kv/a", &fds[0]);
    struct raft_http_call *late = begin_waiting("PUT /kv/a", &fds[1]);
    (void)state;
    raft_http_freeze(server, true);
    assert_false(event_pending(server->expire, EV_TIMEOUT, nullptr));
    early->deadline = 10 + LONG_MS;
    server->frozen_since = 15;
    late->deadline = 90 + LONG_MS;
    uint64_t before = raft_clock_ms();
    raft_http_freeze(server, false);
    assert_in_range(late->deadline - LONG_MS, before, raft_clock_ms());
    assert_int_equal(early->deadline, late->deadline - 5);
    assert_true(event_pending(server->expire, EV_TIMEOUT, nullptr));

    stub.refusal = RAFT_REFUSAL_NOT_READY; /* A short pause ends before these deadlines. */
    int fd = begin("PUT /members", "", "{'members':[{'id':7,'as':'learner'}]}");
    while (stub.heard_within_ms == 0) {
        run_loop();
    }
    assert_ptr_not_equal(TAILQ_FIRST(&server->waiting), early);
    stub.refusal = RAFT_REFUSAL_NONE;
    finish(fd, "200");
    stub.done(early, RAFT_REPLY_BUSY, 0, (struct raft_span){0});
    stub.done(late, RAFT_REPLY_BUSY, 0, (struct raft_span){0});
    finish(fds[0], "503 busy");
    finish(fds[1], "503 busy");
}

static struct raft_http_connection *open_connection(int *fd)
{
    struct raft_http *server = world.server->http;
    uint32_t count = server->connections_count;
    *fd = dial();
    while (server->connections_count == count) {
        run_loop();
    }
    return LIST_FIRST(&server->connections);
}

static void each_phase_of_a_connection_has_its_own_limit(void **state)
{
    static const struct {
        enum raft_http_phase phase;
        uint64_t limit_ms;
    } rows[] = {{RAFT_HTTP_IDLE, 2 * LONG_MS},
                {RAFT_HTTP_CLOSING, LONG_MS},
                {RAFT_HTTP_ANSWERING, 3 * LONG_MS}};
    struct raft_http *server = world.server->http;
    int fd;
    (void)state;
    for (size_t i = 0; i < COUNT(rows); i++) {
        struct raft_http_connection *connection = open_connection(&fd);
        connection->phase = rows[i].phase;
        connection->since -= rows[i].limit_ms - LONG_MS / 2;
        raft_http_connections_sweep(-1, 0, server);
        assert_int_equal(server->connections_count, 1);
        connection->since -= LONG_MS / 2;
        connection->phase = RAFT_HTTP_WAITING; /* Only its call has a limit. */
        raft_http_connections_sweep(-1, 0, server);
        assert_int_equal(server->connections_count, 1);
        connection->phase = rows[i].phase;
        assert_true(event_pending(server->sweep, EV_TIMEOUT, nullptr));
        raft_http_connections_sweep(-1, 0, server);
        assert_int_equal(server->connections_count, 0);
        check_closed(fd);
    }
}

static void a_connection_with_a_call_is_not_closed_for_a_new_one(void **state)
{
    struct raft_http *server = world.server->http;
    int fds[2];
    struct raft_http_call *waiting = begin_waiting("PUT /kv/a", &fds[0]);
    (void)state;
    open_connection(&fds[1])->since--;
    waiting->connection->since -= 2;
    server->options.connections_max = 3;
    check("GET /status", "", "200");
    check_closed(fds[1]);
    stub.done(waiting, RAFT_REPLY_BUSY, 0, (struct raft_span){0});
    finish(fds[0], "503 busy");
}

static void a_large_request_counts_only_until_its_answer(void **state)
{
    static const char value[65537];
    int fd = dial();
    (void)state;
    stub.reply = RAFT_REPLY_BUSY;
    for (int round = 0; round < 2; round++) {
        assert_true(say(fd, "PUT /kv/a HTTP/1.1\r\nHost: x\r\nContent-Length: 65537\r\n\r\n"));
        for (size_t sent = 0; sent < sizeof value; run_loop()) {
            ssize_t bytes = send(fd, value + sent, sizeof value - sent, MSG_DONTWAIT);
            sent += bytes > 0 ? (size_t)bytes : 0;
        }
        run_until_readable(fd);
        finish(dup(fd), "503 busy");
        assert_int_equal(world.server->http->large_count, 0);
    }
    check_calls("submit; submit; ");
    assert_int_equal(close(fd), 0);
}

static void an_overloaded_node_says_so_and_stays_healthy(void **state)
{
    struct raft_server *server = world.server;
    struct raft_shm_cause cause;
    (void)state;
    server->http->options.app = "kv";
    stub.reply = RAFT_REPLY_BUSY;
    check("DELETE /kv/a", "", "503");
    stub.reply = RAFT_REPLY_OK;
    assert_int_equal(server->http->overload_refusals, 1);
    raft_shm_cause(server->options.shm, server->options.slot, &server->publisher.record, &cause);
    assert_int_equal(cause.kind, RAFT_SHM_CAUSE_OVERLOAD);
    check("GET /health", "", "200");
}

static void health_names_the_first_problem(void **state)
{
    static const struct {
        enum raft_wait_kind wait;
        struct raft_node_difference difference;
        bool is_removed, is_behind;
        enum raft_reply_status probe;
        const char *expected; /* nullptr = the sentence of the wait */
    } rows[] = {{.expected = "200"},
                {.probe = RAFT_REPLY_NO_LEADER, .expected = "503 no leader with a majority"},
                {.probe = RAFT_REPLY_NO_LEADER,
                 .is_behind = true,
                 .expected = "503 this node has not applied"},
                {.probe = RAFT_REPLY_BUSY, .expected = "503 busy"},
                {.is_removed = true, .expected = "503 this node " RAFT_SERVER_REMOVED},
                {.difference = {.node = 9, .differs = 1}, .expected = "200"},
                {.difference = {.node = ID, .lost = 1}, .expected = "503 its data was lost"},
                {RAFT_WAIT_VOTE, {.node = ID, .lost = 1}, .expected = "503 its data was lost"},
                {RAFT_WAIT_VOTE, {.node = ID, .lost = 1, .heals = true}, .expected = nullptr},
                {RAFT_WAIT_JOINS, .expected = nullptr},
                {RAFT_WAIT_FOREIGN, .expected = "200"},
                {RAFT_WAIT_UPGRADE, .expected = "200"}};
    char wait[4 + RAFT_NODE_WAIT_TEXT] = "503 ";
    (void)state;
    for (size_t i = 0; i < COUNT(rows); i++) {
        stub.wait = (struct raft_node_wait){rows[i].wait, 9};
        stub.difference = rows[i].difference;
        stub.is_removed = rows[i].is_removed;
        stub.is_behind = rows[i].is_behind;
        stub.reply = rows[i].probe;
        raft_node_wait_text(&stub.wait, wait + 4, RAFT_NODE_WAIT_TEXT);
        check("GET /health", "", rows[i].expected != nullptr ? rows[i].expected : wait);
        assert_int_equal(strstr(last.body, "\"cause\"") != nullptr,
                         last.code == 200 && rows[i].wait != 0);
    }
    stub.wait.kind = RAFT_WAIT_NOTHING;
    world.server->keys.differ = true;
    check("GET /health", "", "200");
    stub.status.core.lost.index = 7;
    run_turn();
    check("GET /health", "", "503 the disk has lost entries up to 7");
    stub.status.core.lost.index = 0;
    stub.status.core.leader = 0;
    run_turn();
    check("GET /health", "", "503 there is no leader");
    check_part(last.body, "'cause':'messages with another key are dropped'");
    check("GET /status", "", "200");
    check_part(last.body, "'lacks_vote':false,'founding':null,'cause':'messages with another key");
}

static void each_refusal_of_a_change_or_a_transfer_has_its_code(void **state)
{
    static const char change[] = "{'members':[{'id':7,'as':'learner'}]}";
    static const struct {
        enum raft_refusal refusal;
        const char *change, *transfer;
    } rows[] = {{RAFT_REFUSAL_NONE, "200", "200"},
                {RAFT_REFUSAL_ALREADY, "200", "409 a transfer to this node is under way"},
                {RAFT_REFUSAL_NOT_LEADER, "307", "307"},
                {RAFT_REFUSAL_CHANGING, "409 a change of the members", "409 a change of"},
                {RAFT_REFUSAL_DISK_FULL, "409 disk full on the leader, or", "409 disk full"}};
    (void)state;
    for (size_t i = 0; i < COUNT(rows); i++) {
        stub.refusal = rows[i].refusal;
        check("PUT /members", change, rows[i].change);
        assert_int_not_equal(stub.heard_within_ms, 0);
        check("PUT /leader", "{'id':9}", rows[i].transfer);
        check_calls("transfer to n9; ");
    }
    stub.refusal = RAFT_REFUSAL_ALREADY;
    check("PUT /leader", "{'id':3}", "409 nothing would change");
    check_part(last.body, "'refusal':'already'");
    check("PUT /leader", "{'id':0}", "409");
    check(
        "PUT /members",
        "{'force':true,'joint':false,'index':1,'committed':true,'members':[{'id':7,'as':'none'}]}",
        "200");
    assert_int_equal(stub.heard_within_ms, 0);
    assert_null(strstr(last.body, "warning"));
    check("PUT /members", "{'members':[{'id':7,'as':'none'},{'id':8,'as':'none','htp':1}]}", "200");
    check_part(last.body, "the key htp is ignored");
    check("PUT /members", "{'force':1}", "400 change: force");
    check("PUT /members", "{'members':[]}", "400 change: members");
    stub.refusal = RAFT_REFUSAL_NOT_HEARD_YET;
    world.server->http->options.answer_ms = 1; /* There is no time for a second attempt. */
    check("PUT /members", change, "409 the leader has not yet heard");
    raft_shm_service_write(world.shm, SLOT, &(struct raft_shm_service){.id = ID});
    check("PUT /members", change, "409 raftctl runs this cluster: use raftctl member");
    check("PUT /leader", "{'id':9}", "409 raftctl runs this cluster: use raftctl transfer");
}

static void a_request_for_another_cluster_is_refused(void **state)
{
    struct raft_http *server = world.server->http;
    (void)state;
    finish(begin("GET /status", "X-Raft-Cluster: 00000000000000ac\r\n", ""), "200");
    server->cluster = 0xab;
    for (int round = 0; round < 2; round++) {
        finish(begin("PUT /kv/a", "Authorization: Bearer t\r\nX-Raft-Cluster: 00000000000000ac\r\n",
                     ""),
               "421");
        finish(begin("GET /status",
                     "Authorization: Bearer t\r\nX-Raft-Cluster: 00000000000000AB\r\n", ""),
               "200");
        server->options.token = "t";
    }
    check_calls("");
}

static void each_counter_has_its_own_metric(void **state)
{
    static const char *const parts[] = {"\nraft_messages_sent_total 11\n",
                                        "\nraft_messages_received_total 12\n",
                                        "\nraft_bytes_sent_total 13\n",
                                        "\nraft_bytes_received_total 14\n",
                                        "\nraft_http_requests_total 5\n",
                                        "{code='2xx'} 1\n",
                                        "{code='3xx'} 0\n",
                                        "{code='4xx'} 2\n",
                                        "{code='5xx'} 1\n",
                                        "\nraft_data_lost 1\n",
                                        "\nraft_state_differs 0\n"};
    char part[96];
    (void)state;
    stub.counters = (struct raft_comms_counters){
        .sent = 11, .received = 12, .bytes_sent = 13, .bytes_received = 14};
    for (uint32_t i = 0; i < RAFT_DROP_COUNT; i++) {
        stub.counters.dropped[i] = 100 + i;
    }
    stub.difference = (struct raft_node_difference){.node = ID, .lost = 1};
    stub.status.core.commit = 21;
    stub.status.core.term = 22;
    stub.status.core.last = 23;
    world.server->http->options.app = "bank";
    check("GET /bank/log_stats", "", "200");
    check_part(last.body, "{'commit_index':21,'term':22,'last_index':23}");
    check("GET /nothing", "", "404");
    check("GET no-slash", "", "400");
    check("GET /health", "", "503");
    check("GET /metrics", "", "200");
    for (size_t i = 0; i < COUNT(parts); i++) {
        check_part(last.body, parts[i]);
    }
    for (uint32_t i = 0; i < RAFT_DROP_COUNT; i++) {
        (void)snprintf(part, sizeof part, "_dropped_total{reason='%s'} %u\n",
                       raft_drop_name((enum raft_drop)i), 100 + i);
        check_part(last.body, part);
    }
}

static void a_forgotten_client_is_told_how_to_go_on(void **state)
{
    (void)state;
    stub.reply = RAFT_REPLY_EXPIRED;
    stub.status.core.commit = 77;
    finish(begin("PUT /kv/a", CLIENT "X-Raft-Seq: 2\r\nX-Raft-Known: 5\r\n", ""), "503 outcome");
    assert_string_equal(header("X-Raft-Known"), "77");
    assert_string_equal(header("Retry-After"), "");
}

static void an_update_beyond_the_window_is_refused_or_waits(void **state)
{
    struct raft_admission *admission = &world.server->admission;
    struct raft_admitted open[2];
    (void)state;
    world.server->http->options.app = "bank";
    stub.reply = RAFT_REPLY_NO_LEADER;
    for (size_t i = 0; i < COUNT(open); i++) {
        open[i] = raft_admission_begin(admission, 1 << 20, raft_clock_ms());
    }
    admission->is_saturated = true;
    check("POST /bank/credit", "{'amount':1}", "503 there is no leader"); /* It is small. */
    check_calls("submit; ");
    admission->small_bytes = admission->open_bytes;
    check("POST /bank/credit", "{'amount':1}", "503 busy: not done");
    assert_string_equal(header("Retry-After"), "1");
    check("GET /bank", "", "503 there is no leader");
    admission->is_saturated = false;
    int fd = begin("POST /bank/credit", "", "{'amount':1}");
    while (TAILQ_EMPTY(&world.server->http->waiting)) {
        run_loop();
    }
    check_calls("query; ");
    raft_admission_end(&open[0], false, raft_clock_ms());
    finish(fd, "503 there is no leader");
    check_calls("submit; ");
    assert_int_equal(admission->open_count, 1);
}

/* Lets the deadline of a call pass, after an answer of n9 or without one. */
static void pass_deadline(struct raft_http_call *call, bool has_answer)
{
    raft_time now = raft_shm_now(world.shm) + 1;
    set_clock(now);
    if (has_answer) {
        stub.status.core.peers[0].heard = now;
    }
    call->deadline = 1;
    raft_http_call_expire(-1, 0, world.server->http);
}

static void an_update_waits_as_long_as_it_makes_progress(void **state)
{
    enum { SILENT, FULL, STALLED, ENDINGS };
    struct raft_http *server = world.server->http;
    (void)state;
    stub.status.core.role = RAFT_ROLE_LEADER;
    stub.status.core.peers_count = 1;
    for (int ending = 0; ending < ENDINGS; ending++) {
        int fd;
        stub.status.core.peers[0] = (struct raft_peer_status){.id = 9, .flags = VOTER};
        struct raft_http_call *call = begin_waiting("PUT /kv/a", &fd);
        for (int i = 0; i < 3; i++) {
            pass_deadline(call, true);
            assert_non_null(call->connection);
        }
        stub.status.core.peers[0].full = ending == FULL;
        if (ending == STALLED) {
            server->options.answer_ms = 1;
            call->connection->since -= 10;
        }
        pass_deadline(call, ending != SILENT);
        assert_null(call->connection);
        finish(fd, "503 outcome unknown: no majority in time");
        stub.done(call, RAFT_REPLY_UNKNOWN, 0, (struct raft_span){0});
    }
}

static void the_time_limit_grows_with_the_election_timeout(void **state)
{
    static const uint32_t rows[][2] = {
        {150, 800}, {500, 800}, {1000, 1600}, {2000, 3200}, {60000, 3200}};
    static struct raft_server server;
    (void)state;
    for (size_t i = 0; i < COUNT(rows); i++) {
        server.options.node.core.election_timeout = rows[i][0] * UINT64_C(1000);
        struct raft_http *made = raft_http_create(&server);
        assert_int_equal(made->options.answer_ms, rows[i][1]);
        raft_http_free(&made);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        STARTED(a_forgotten_client_is_told_how_to_go_on),
        STARTED(an_update_beyond_the_window_is_refused_or_waits),
        STARTED(an_update_waits_as_long_as_it_makes_progress),
        STARTED(the_time_limit_grows_with_the_election_timeout),
        STARTED(each_outcome_has_its_code_and_reason),
        STARTED(a_redirect_keeps_the_key_and_the_query),
        STARTED(the_leader_is_found_in_the_log_then_the_options_then_the_table),
        STARTED(the_session_reaches_the_node_and_the_index_the_client),
        STARTED(only_an_update_has_an_unknown_outcome_at_its_deadline),
        STARTED(frozen_time_does_not_count_for_a_deadline),
        STARTED(each_phase_of_a_connection_has_its_own_limit),
        STARTED(a_connection_with_a_call_is_not_closed_for_a_new_one),
        STARTED(a_large_request_counts_only_until_its_answer),
        STARTED(health_names_the_first_problem),
        STARTED(an_overloaded_node_says_so_and_stays_healthy),
        STARTED(each_refusal_of_a_change_or_a_transfer_has_its_code),
        STARTED(a_request_for_another_cluster_is_refused),
        STARTED(each_counter_has_its_own_metric),
    };
    int failed = cmocka_run_group_tests(tests, nullptr, nullptr);
    forget(&last);
    return failed;
}
