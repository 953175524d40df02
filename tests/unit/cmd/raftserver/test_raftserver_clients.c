/* SPDX-License-Identifier: MIT
 *
 * The requests of clients for a server, the check that it is the right server, and the way of
 * etcd's messages.
 */
#include "notes/note_keys.h"
#include "unit/cmd/raftserver/raftserver_fixture.h"

#define PUT "'put':{'http':'PUT {port}/kv/{key}','body':'{value}','ok':'done','refused':'421'}"
#define GET "'get':{'http':'GET {port}/kv/{key}','value':'=(.*)','missing':'410','base64':true}"
#define CAS                                                                                        \
    "'cas':{'http':'PUT {port}/kv/{key}?old={old}','body':'{value}','ok':'done','missing':'410',"  \
    "'differs':'409'}"
#define PROBE(rules) "'probe':{" STATUS_RULES rules "}"
#define LEADS        "'role':'leader','term':3"

enum { NO_RESULT = -1 };

static const struct raft_reply *const reply = &sent.reply;

/* Returns the id of the packet. seq 0 is a hello. */
static uint64_t submit(uint8_t client, uint64_t seq, enum raft_kv_op op)
{
    static uint64_t id;
    uint8_t bytes[64];
    const struct raft_kv_command command = {
        op, {"k", 1}, {"a", op == RAFT_KV_CAS}, {"b", op == RAFT_KV_CAS || op == RAFT_KV_PUT}};
    const struct raft_packet packet = {
        .kind = RAFT_PACKET_REQUEST,
        .id = ++id,
        .request = {.client[15] = client,
                    .seq = seq,
                    .command = {bytes, raft_kv_encode(&command, bytes, sizeof bytes)}}};
    sent_count = 0;
    clients_receive(&packet, &(struct raft_address){0});
    return id;
}

static void expect_reply(enum raft_reply_status status, const char *text)
{
    assert_int_equal(sent_count, 1);
    assert_int_equal(reply->status, status);
    assert_string_equal(sent_bytes + (status == RAFT_REPLY_OK), text);
}

/* -- requests ---------------------------------------------------------------------------------- */

static void only_a_rule_says_that_a_write_is_done_or_not(void **state)
{
    static const struct {
        enum raft_kv_op op;
        int status;
        const char *body;
        enum raft_reply_status outcome;
        int result;
    } rows[] = {{RAFT_KV_PUT, 200, "done", RAFT_REPLY_OK, RAFT_KV_OK},
                {RAFT_KV_PUT, 200, "maybe", RAFT_REPLY_UNKNOWN, NO_RESULT},
                {RAFT_KV_PUT, 500, "done", RAFT_REPLY_UNKNOWN, NO_RESULT},
                {RAFT_KV_PUT, 503, "", RAFT_REPLY_UNKNOWN, NO_RESULT},
                {RAFT_KV_PUT, NO_ANSWER, "done", RAFT_REPLY_UNKNOWN, NO_RESULT},
                {RAFT_KV_PUT, NOT_SENT, "", RAFT_REPLY_NO_LEADER, NO_RESULT},
                {RAFT_KV_PUT, 400, "", RAFT_REPLY_OK, RAFT_KV_BAD},
                {RAFT_KV_PUT, 413, "", RAFT_REPLY_OK, RAFT_KV_BAD},
                {RAFT_KV_PUT, 408, "", RAFT_REPLY_UNKNOWN, NO_RESULT},
                {RAFT_KV_PUT, 421, "", RAFT_REPLY_NO_LEADER, NO_RESULT},
                {RAFT_KV_CAS, 200, "done", RAFT_REPLY_OK, RAFT_KV_OK},
                {RAFT_KV_CAS, 409, "done", RAFT_REPLY_OK, RAFT_KV_MISMATCH},
                {RAFT_KV_CAS, 410, "", RAFT_REPLY_OK, RAFT_KV_NOT_FOUND},
                {RAFT_KV_GET, 410, "", RAFT_REPLY_OK, RAFT_KV_NOT_FOUND},
                {RAFT_KV_GET, 500, "=YQ==", RAFT_REPLY_NO_LEADER, NO_RESULT},
                {RAFT_KV_GET, 200, "=!", RAFT_REPLY_NO_LEADER, NO_RESULT},
                {RAFT_KV_GET, NO_ANSWER, "", RAFT_REPLY_NO_LEADER, NO_RESULT},
                {RAFT_KV_GET, 200, "=YQ==", RAFT_REPLY_OK, RAFT_KV_OK}};
    static const char *const requests[] = {[RAFT_KV_PUT] = "PUT http://127.0.0.1:7002/kv/k [b]",
                                           [RAFT_KV_GET] = "GET http://127.0.0.1:7002/kv/k []",
                                           [RAFT_KV_CAS] =
                                               "PUT http://127.0.0.1:7002/kv/k?old=a [b]"};
    (void)state;
    memcpy(parts.spec.http_token, "secret", sizeof "secret"); /* It is not for this server. */
    begin(LOCAL, PUT "," GET "," CAS);
    for (size_t i = 0; i < COUNT(rows); i++) {
        bool is_write = rows[i].op != RAFT_KV_GET;
        submit(1, i + 1, rows[i].op);
        uint64_t id = submit(1, i + 1, rows[i].op); /* a copy */
        assert_int_equal(asked_count, 1);
        assert_string_equal(asked[0].text, requests[rows[i].op]);
        assert_true(asked[0].request.is_write == is_write && asked[0].request.timeout_ms == 10000);
        respond("/kv", rows[i].status, rows[i].body);
        assert_int_equal(reply->status, rows[i].outcome);
        assert_true(sent.id == id && reply->seq == i + 1 && reply->client[15] == 1);
        assert_true(rows[i].result == NO_RESULT || sent_bytes[0] == rows[i].result);
        submit(1, i + 1, rows[i].op); /* It runs again only if it has had no effect. */
        assert_int_equal(asked_count, !is_write || rows[i].outcome == RAFT_REPLY_NO_LEADER);
        if (asked_count > 0) {
            respond("/kv", rows[i].status, rows[i].body);
        }
    }
    expect_reply(RAFT_REPLY_OK, "a");
    submit(2, 1, RAFT_KV_PUT); /* the same seq of another client */
    assert_int_equal(asked_count, 1);
    submit(1, 99, RAFT_KV_DEL);
    expect_reply(RAFT_REPLY_OK, "the recipe has no del step; see raftctl help recipes");
    assert_int_equal(sent_bytes[0], RAFT_KV_BAD);
}

/* Ends the only open request with this answer. */
static void deliver(struct raft_probe_answer answer)
{
    assert_int_equal(asked_count, 1);
    asked_count = 0;
    asked[0].request.done(asked[0].request.context, &answer);
}

static void a_get_that_is_over_a_limit_is_not_repeated(void **state)
{
    (void)state;
    begin(LOCAL, GET);

    submit(1, 1, RAFT_KV_GET);
    deliver((struct raft_probe_answer){.is_sent = true, .is_too_large = true, .failure = "long"});
    expect_reply(RAFT_REPLY_OK, "get at n2: long");
    assert_int_equal(sent_bytes[0], RAFT_KV_BAD);

    submit(1, 2, RAFT_KV_GET);
    deliver((struct raft_probe_answer){.is_sent = true, .text.has_hit_limit = true});
    expect_reply(RAFT_REPLY_OK, "get at n2: " RAFT_PROBE_LIMIT);
}

static void only_the_failure_of_a_leader_ends_a_get(void **state)
{
    (void)state;
    begin(LOCAL, GET "," PROBE());
    for (int leads = 0; leads < 2; leads++) {
        show(leads ? "{" LEADS "}" : "{'role':'follower','leader':7}");
        for (int code = 200; code <= 409; code++) {
            if ((code > 200 && code < 300) || (code > 309 && code < 400)) {
                continue;
            }
            bool lasts = leads && (code == 200 || code == 301 || code == 308 || code == 401 ||
                                   (code >= 403 && code <= 405));
            submit(1, 1, RAFT_KV_GET);
            respond("/kv", code, "");
            int status = RAFT_REPLY_NOT_LEADER;
            if (lasts) {
                status = RAFT_REPLY_OK;
            } else if (leads) {
                status = RAFT_REPLY_NO_LEADER;
            }
            assert_int_equal(reply->status, status);
            raft_id leader = 7;
            if (lasts) {
                leader = 2;
            } else if (leads) {
                leader = 0;
            }
            assert_int_equal(reply->leader, leader);
            assert_int_equal(sent_bytes[0] == RAFT_KV_BAD, lasts);
        }
    }
    submit(1, 0, RAFT_KV_GET);
    assert_true(reply->status == RAFT_REPLY_OK && reply->index != 0);
    show("{'role':'candidate'}");
    submit(1, 0, RAFT_KV_GET);
    assert_int_equal(reply->status, RAFT_REPLY_NO_LEADER);
    show(nullptr); /* It may have a leader. */
    submit(1, 0, RAFT_KV_GET);
    assert_int_equal(reply->status, RAFT_REPLY_OK);
}

static void open_requests_are_limited_and_keep_their_place(void **state)
{
    uint64_t seq = 0;
    (void)state;
    begin(LOCAL, PUT ",'get':{'command':'fetch {key}','value':'(.*)'}");
    submit(9, 1, RAFT_KV_GET);
    for (int round = 0; round < 5; round++) { /* once around the ring of requests */
        do {
            submit(1, ++seq, round == 0 ? RAFT_KV_GET : RAFT_KV_PUT);
        } while (sent_count == 0);
        assert_int_equal(reply->status, RAFT_REPLY_BUSY);
        assert_int_equal(asked_count, round == 0 ? 8 : 256);
        while (find_asked("/kv") != nullptr) {
            respond("/kv", 200, "done");
        }
    }
    for (int i = 0; i < 50; i++) {
        submit(1, ++seq, RAFT_KV_PUT);
        respond("/kv", 200, "done");
    }
    respond("fetch", 200, "v");
    assert_true(reply->client[15] == 9 && reply->seq == 1);
}

static void setup_runs_when_all_are_up_until_it_succeeds(void **state)
{
    (void)state;
    begin(LOCAL, PUT ",'setup':{'http':'POST {port}/init','ok':'done'}," PROBE());
    publish_process(9, RAFT_SHM_PROCESS_STARTING);
    show("{" LEADS "}");
    assert_null(find_asked("/init"));
    assert_true(read_status().core.leader == 0 && (read_status().unknown & RAFT_KNOWN_ROLE) != 0);
    submit(1, 1, RAFT_KV_PUT);
    expect_reply(RAFT_REPLY_BUSY, "the request was not sent to n2: setup has not succeeded yet");
    publish_process(9, RAFT_SHM_PROCESS_UP);
    for (int second = 0; second <= 11; second++) {
        turn(1000);
        respond("/init", 500, "no");
        expect_events(second == 10 ? "n2 answered setup with HTTP 500 'no'" : "");
    }
    turn(1000);
    turn(1000);
    assert_false(has_file("n2/.raftctl-setup"));
    respond("/init", 200, "done");
    turn(1000);
    assert_true(find_asked("/init") == nullptr && has_file("n2/.raftctl-setup"));
    assert_int_equal(read_status().core.leader, 2);
    expect_events("");
}

static void a_failed_setup_may_count_as_done(void **state)
{
    (void)state;
    begin(LOCAL, "'setup':{'http':'POST {port}/init','ok':'exists'}," PROBE());
    show("{" LEADS "}");
    expect_events("");
    respond("/init", 409, "exists");
    assert_true(probes.is_set_up);
    expect_events("setup has failed, but counts as done because ok matches: n2 answered setup with "
                  "HTTP 409 'exists'");
}

/* -- the right server -------------------------------------------------------------------------- */

/* Another node shows the value for `cluster` that n2 has seen last. */
static void agree(raft_id id, bool has_pinned, bool has_former_self)
{
    struct raft_json *own = raft_note_load(adapter.shm, RAFT_SHM_NOTE_PROBED, slots[2]);
    long long value = raft_json_integer(own, "cluster_shown", 0);
    char note[200];
    raft_text_format(note, sizeof note,
                     "{'is_asked':true,'cluster_shown':%lld,'cluster_pinned':%lld,"
                     "'has_former_self':%s}",
                     value, has_pinned ? value : 0, has_former_self ? "true" : "false");
    write_note(RAFT_SHM_NOTE_PROBED, id, note);
    raft_json_free(&own);
}

static bool is_believed(const char *answer)
{
    show(answer);
    return (read_status().unknown & RAFT_KNOWN_ROLE) == 0;
}

static void the_cluster_is_what_a_majority_shows(void **state)
{
    static const char first[] = "{" LEADS ",'c':['a','b'],'id':'x'}";
    static const char second[] = "{" LEADS ",'c':['a','c'],'id':'x'}";
    (void)state;
    begin(WATCHED, PROBE(",'cluster':'.c','self':'.id'"));
    assert_string_equal(identity_find_doubt(nullptr),
                        "has not responded to the probe for its cluster ID");
    assert_false(is_believed(first));
    agree(5, false, false);
    write_note(RAFT_SHM_NOTE_PROBED, 7, "{'is_asked':true}");
    assert_false(is_believed(first)); /* Two of four are no majority. */
    expect_events("");
    write_note(RAFT_SHM_NOTE_PROBED, 9, "{'is_asked':true}");
    assert_false(is_believed(first));
    expect_events("it answers, but no majority has shown the same value for cluster yet");
    agree(7, false, false);
    assert_true(is_believed(first));
    expect_note(RAFT_SHM_NOTE_PROBED, slots[2],
                "'answers_as':'x','is_asked':true,'has_former_self':true");
    assert_true(is_believed("{" LEADS ",'c':['b','a'],'id':'x'}"));
    assert_null(identity_find_doubt(nullptr));
    assert_true(is_believed("{'role':'candidate'}")); /* It may show no value for a while. */
    assert_string_equal(identity_find_doubt(nullptr), "reports no cluster ID");
    assert_false(is_believed("{" LEADS "}"));
    assert_false(is_believed("{'role':'candidate'}"));
    expect_events("it answers, but shows no value for cluster");

    assert_false(is_believed(second));
    agree(5, false, true);
    agree(7, false, false); /* This may be another server. */
    assert_false(is_believed(second));
    assert_non_null(strstr(identity_find_doubt(nullptr), "that no majority has confirmed"));
    agree(7, true, false);
    assert_false(is_believed("{" LEADS ",'c':['a','c'],'id':'y'}"));
    assert_true(is_believed(second));
    assert_false(is_believed(nullptr));
    assert_false(is_believed("{'role':'candidate'}")); /* Another server may have the address. */
    write_note(RAFT_SHM_NOTE_PROBED, 9, "{'answers_as':'x'}");
    assert_false(is_believed(second));
    expect_note(RAFT_SHM_NOTE_PROBED, slots[2], "'cause':'it reports the same self as n9");
    write_note(RAFT_SHM_NOTE_PROBED, 9, "{'answers_as':'z'}");
    assert_true(is_believed(second));
}

static void the_cluster_is_read_before_and_after_a_request(void **state)
{
    static const char right[] = "{" LEADS ",'c':1}";
    static const char wrong[] = "{" LEADS ",'c':2}";
    (void)state;
    begin(WATCHED, PUT "," GET "," PROBE(",'cluster':'.c'"));
    show(right);
    agree(5, true, false);
    agree(7, true, false);
    show(right);
    respond("/status", 200, right);
    publish_all(3, 2);
    for (uint64_t i = 0; i < 4; i++) {
        submit(1, i + 1, i < 2 ? RAFT_KV_PUT : RAFT_KV_GET);
        respond("/status", 200, right);
        respond("/kv", 200, "done =YQ==");
        assert_int_equal(sent_count, 0);
        respond("/status", 200, i % 2 == 0 ? right : wrong);
        int status = RAFT_REPLY_OK;
        if (i == 1) {
            status = RAFT_REPLY_UNKNOWN;
        } else if (i == 3) {
            status = RAFT_REPLY_NO_LEADER;
        }
        assert_int_equal(reply->status, status);
    }
    for (int i = 0; i < 300; i++) { /* Each step of a request gives its place back. */
        submit(2, 1, RAFT_KV_GET);
        respond("/status", 200, right);
        respond("/kv", 410, "");
        respond("/status", 200, right);
    }
    submit(1, 5, RAFT_KV_PUT);
    respond("/status", NO_ANSWER, "");
    expect_reply(
        RAFT_REPLY_NO_LEADER,
        "n2 has not responded to the probe for its cluster ID (lost), so the request was not sent");
    publish(9, 0, 2);
    assert_null(identity_find_wrong_role(false));
    publish(7, 2, 2); /* It follows a former leader with this address. */
    submit(1, 6, RAFT_KV_PUT);
    expect_reply(RAFT_REPLY_NO_LEADER,
                 "n2 claims to be the leader, but no majority agrees, so the request was not sent");
    publish_all(4, 7);
    assert_string_equal(identity_find_wrong_role(false), "");
    assert_null(identity_find_wrong_role(true));
    publish(2, 4, 5);
    assert_string_equal(identity_find_wrong_role(true), "does not appear to follow a leader");
    assert_int_equal(asked_count, 0);
}

static void news_of_another_probe_waits_for_the_cluster(void **state)
{
    (void)state;
    begin(WATCHED, "'probe':[{" STATUS_RULES "},{'http':'GET {port}/id','cluster':'.c'}]");
    turn(0);
    respond("/id", 200, "{'c':1}");
    agree(5, true, false);
    agree(7, true, false);
    for (int is_open = 0; is_open < 2;
         is_open++) { /* An open request may be older than the news. */
        const char *news = is_open ? "{'term':4}" : "{'term':3}";
        turn(is_open ? PROBE_MS : 0);
        respond("/status", 200, news);
        for (int i = 0; i <= is_open; i++) {
            turn(10);
            assert_null(find_asked("/status"));
            respond("/id", 200, "{'c':1}");
        }
        assert_int_equal(read_status().core.term, is_open ? 3 : 0);
        turn(0);
        respond("/status", 200, news);
        assert_int_equal(read_status().core.term, 3 + is_open);
    }
}

static void a_raftnode_must_name_itself(void **state)
{
    static const struct {
        int status;
        const char *body, *events;
        bool is_asked;
    } rows[] = {
        {200, "{'id':'n2'}", "", true},
        {200, "{'id':'n5'}", "another node answers at its HTTP address", false},
        {200, "{}", "the answer at its HTTP address names no node", false},
        {421, "{'id':'n2'}", "a node of another cluster answers at its HTTP address", false},
        {401, "", "", true},
        {NO_ANSWER, "", "", false},
        {403, "", "", true}};
    (void)state;
    memcpy(parts.spec.http_token, "secret", sizeof "secret");
    begin(WATCHED, "'rest':true,'identity':'00000000000000ab'," PUT "," PROBE(",'self':'.id'"));
    for (size_t i = 0; i < COUNT(rows); i++) {
        turn(PROBE_MS);
        respond("/status [] Authorization: Bearer secret X-Raft-Cluster: 00000000000000ab",
                rows[i].status, rows[i].body);
        expect_events(rows[i].events);
        submit(1, i + 1, RAFT_KV_PUT);
        assert_int_equal(sent_count == 0, rows[i].is_asked);
    }
}

/* -- etcd's messages --------------------------------------------------------------------------- */

#define SPAN(text) ((struct raft_span){text, sizeof text - 1})
#define POST(message)                                                                              \
    "POST /raft HTTP/1.1\r\nX-Server-Version: 3.4.1\r\nContent-Length: 8\r\n\r\n" message
#define VOTE      POST("\x08\x05\x10\x02\x18\x01\x20\x07") /* of term 7 */
#define HEARTBEAT POST("\x08\x08\x10\x02\x18\x01\x20\x09") /* of term 9 */
#define PROPOSAL  POST("\x08\x02\x10\x02\x18\x01\x20\x07")

/* These replace the functions of the relay. It has one connection, with the id 12. */
struct raft_relay_connection {
    void *state;
    bool has_shortcut;
    uint8_t report[256];
    size_t report_bytes;
    int answers; /* pieces for the program of n2 */
    size_t forwarded;
};
static struct raft_relay_connection connection;

uint64_t raft_relay_id(const struct raft_relay_connection *of)
{
    return of == &connection ? 12 : 0;
}

struct raft_relay_connection *raft_relay_find(struct raft_relay *relay, uint64_t id)
{
    return relay != nullptr && id == 12 ? &connection : nullptr;
}

void *raft_relay_state(const struct raft_relay_connection *of)
{
    return of->state;
}

bool raft_relay_deliver(struct raft_relay_connection *to, uint64_t number, struct raft_span bytes)
{
    (void)number;
    assert_int_equal(bytes.bytes, sizeof VOTE - 1);
    return ++to->answers > 0;
}

bool raft_relay_take_shortcut(struct raft_relay_connection *to, uint64_t number,
                              struct raft_span bytes, struct raft_span report)
{
    (void)number;
    (void)bytes;
    assert_true(report.bytes <= sizeof to->report);
    memcpy(to->report, report.data, report.bytes);
    to->report_bytes = report.bytes;
    return to->has_shortcut;
}

void raft_relay_close_shortcut(struct raft_relay_connection *to, uint64_t number)
{
    (void)number;
    to->has_shortcut = false;
}

void raft_relay_read_reports(struct raft_relay *relay)
{
    (void)relay;
}

void raft_relay_forward(struct raft_relay_connection *to, struct raft_span bytes)
{
    to->forwarded += bytes.bytes;
}

static const struct raft_relay_decoder *begin_etcd(bool is_opener)
{
    static char relay;
    begin(LOCAL, "'wire':'etcd'," PROBE());
    server.relay = (struct raft_relay *)&relay;
    const struct raft_relay_decoder *decoder = wire_open();
    wire_create(&node_options, &(struct raft_node_ports){.comms = adapter.common.comms});
    wire_start();
    connection.state = decoder->open(&connection, 7, 7007, is_opener);
    return decoder;
}

static void end_etcd(const struct raft_relay_decoder *decoder)
{
    decoder->close(connection.state);
    server.relay = nullptr;
}

/* n7 sends the last packet of n2 back, with this id. Returns whether the program gets it. */
static bool passes(uint64_t id)
{
    const struct raft_packet packet = {RAFT_PACKET_LINE, 7, 2, .id = id,
                                       .line.text = {sent_bytes, sent.line.text.bytes}};
    int before = connection.answers;
    wire_receive(&packet);
    return connection.answers > before;
}

static void a_message_reaches_etcd_only_where_it_fits(void **state)
{
    const struct raft_relay_decoder *decoder = begin_etcd(true);
    (void)state;
    decoder->sent(connection.state, SPAN(VOTE));
    assert_true(sent.to == 7 && sent.line.meaning.term == 7 && connection.forwarded == 0);
    assert_false(passes(1)); /* The head of the stream must come first. */
    decoder->received(connection.state, SPAN("HTTP/1.1 200 OK\r\n\r\n"));
    assert_true(passes(9) && passes(9) && passes(8));
    decoder->received(connection.state, SPAN("POST /raft/snapshot HTTP/1.1\r\n"));
    decoder->received(connection.state, SPAN("data\r\n0\r"));
    assert_false(passes(10));
    decoder->received(connection.state, SPAN("\n\r\n"));
    decoder->sent(connection.state, SPAN(PROPOSAL)); /* etcd would run a copy again. */
    assert_true(passes(5) && !passes(5) && !passes(4) && passes(6));
    wire_stop();
    assert_false(passes(7));
    end_etcd(decoder);
}

static void a_message_that_takes_the_shortcut_is_counted_and_a_vote_takes_none(void **state)
{
    const struct raft_relay_decoder *decoder = begin_etcd(false);
    (void)state;
    connection.has_shortcut = true;
    sent.to = 0;
    decoder->sent(connection.state, SPAN(HEARTBEAT));
    assert_int_equal(sent.to, 0);

    connection.report[7] = 7; /* It returns from n7. */
    decoder->reported((struct raft_span){connection.report, connection.report_bytes});
    struct raft_comms_counters counters = {.sent = 0};
    wire_count(nullptr, &counters);
    assert_true(counters.sent == 1 && counters.received == 1 && connection.answers == 0);

    decoder->sent(connection.state, SPAN(VOTE));
    assert_true(sent.to == 7 && !connection.has_shortcut);
    end_etcd(decoder);
}

static void probes_overrule_the_messages_after_a_while(void **state)
{
    static const struct {
        const char *answer;
        uint64_t patience_ms;
    } rows[] = {{"{'role':'follower','term':7}", 250}, {"{'role':'candidate','term':8}", 50}};
    const struct raft_relay_decoder *decoder = begin_etcd(false);
    (void)state;
    decoder->sent(connection.state, SPAN(VOTE));
    for (size_t i = 0; i < COUNT(rows); i++) {
        struct raft_node_status status[3];
        show(rows[i].answer);
        for (int k = 0; k < 3; k++) {
            now_ms += k == 1 ? rows[i].patience_ms - 1 : 1;
            wire_poll();
            raft_facts_status(adapter.common.facts, &status[k]);
        }
        assert_true(status[1].core.role == status[0].core.role);
        assert_true(status[2].core.role != status[0].core.role && status[2].core.term == 7 + i);
    }
    assert_false(has_file("unchecked"));
    decoder->sent(connection.state, SPAN("\x16\x03"));
    expect_events("etcd's messages are not checked any more in this cluster: its peers use TLS");
    assert_true(has_file("unchecked") && !probes.has_wire_facts && connection.forwarded == 2);
    expect_note(RAFT_SHM_NOTE_MISSED, slots[2], "{'wire':'loss, dup");
    static const char *const checks[] = {"one_vote",     "leader_append_only",
                                         "log_matching", "leader_completeness",
                                         "promises",     "self_checks"};
    for (size_t i = 0; i < COUNT(checks); i++) {
        expect_note(RAFT_SHM_NOTE_CHECKED, slots[2], checks[i]);
    }
    end_etcd(decoder);
}

/* The long pause of the probe ran on after a change of members. So the commit index stood still for
 * up to a second, and a report drew a gap in the commits. */
static void a_probe_asks_as_soon_as_the_messages_end(void **state)
{
    static const char answer[] = "{'role':'follower','term':7,'leader':7}";
    const struct raft_relay_decoder *decoder = begin_etcd(false);
    (void)state;
    show(answer);
    respond("/status", 200, answer);
    turn(RAFT_PROBE_CALM_MS);
    assert_null(find_asked("/status"));

    decoder->sent(connection.state, SPAN("\x16\x03")); /* TLS ends the messages too. */
    turn(1);
    respond("/status", 200, answer);
    turn(RAFT_PROBE_CALM_MS);
    assert_non_null(find_asked("/status"));
    end_etcd(decoder);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(only_a_rule_says_that_a_write_is_done_or_not),
        TEST(a_get_that_is_over_a_limit_is_not_repeated),
        TEST(only_the_failure_of_a_leader_ends_a_get),
        TEST(open_requests_are_limited_and_keep_their_place),
        TEST(setup_runs_when_all_are_up_until_it_succeeds),
        TEST(a_failed_setup_may_count_as_done),
        TEST(the_cluster_is_what_a_majority_shows),
        TEST(the_cluster_is_read_before_and_after_a_request),
        TEST(news_of_another_probe_waits_for_the_cluster),
        TEST(a_raftnode_must_name_itself),
        TEST(a_message_reaches_etcd_only_where_it_fits),
        TEST(a_message_that_takes_the_shortcut_is_counted_and_a_vote_takes_none),
        TEST(probes_overrule_the_messages_after_a_while),
        TEST(a_probe_asks_as_soon_as_the_messages_end),
    };
    return run_each_alone(tests, COUNT(tests));
}
