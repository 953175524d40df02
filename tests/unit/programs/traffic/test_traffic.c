/* SPDX-License-Identifier: MIT
 *
 * From the bytes of a connection between n1 and n2 to their states, and to the claims of leaders.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "base/file.h"
#include "base/reader.h"
#include "base/text.h"
#include "checkout.h"
#include "gate/gate.h"
#include "raft/known.h"
#include "traffic/examiner.h"

#define COUNT(list)  (sizeof list / sizeof list[0])
#define SPAN(text)   {text, sizeof text - 1}
#define CORPUS       CHECKOUT "/tests/fuzz/corpus/"
#define LOG          "'prev_log_index':4,'prev_log_term':6,'entries':[],'leader_commit':3"
#define APPEND(more) "{'type':'append_entries','term':7," LOG more "}"
#define ACCEPT       "{'type':'append_entries_reply','term':7,'success':true}"

static struct {
    struct raft_proto *proto;
    struct raft_program_names names;
    struct raft_traffic_layouts layouts;
    struct raft_traffic_connection *connection;
    struct raft_traffic_state *states[2];
    struct raft_traffic_record record; /* of n1 */
    struct raft_traffic_examiner *examiner;
    bool may_hide_commit; /* the last append */
    bool omits_zeros;     /* for call() */
    raft_time now;
    char messages[1024]; /* as n1 shows them */
    char skipped[1024];
    char errors[1024];
} seen;

static void note_message(void *context, bool is_sent, const struct raft_message *message)
{
    char text[RAFT_GATE_TEXT];
    (void)context;
    raft_gate_message_text(message, text, sizeof text);
    raft_text_append(seen.messages, sizeof seen.messages, "%c %s\n", is_sent ? '>' : '<', text);
}

static void ignore_finding(void *context, const struct raft_traffic_finding *finding)
{
    (void)context, (void)finding;
}

static void share_nothing(void *context)
{
    (void)context;
}

static bool read_nothing(void *context, uint32_t slot, struct raft_traffic_record *other)
{
    (void)context, (void)slot, (void)other;
    return false;
}

static void take(void *context, const struct raft_traffic_value *value)
{
    const struct raft_traffic_route route = {.from = 1 + value->side, .to = 2 - value->side};
    struct raft_traffic_reading reading;
    (void)context;
    raft_traffic_list_keys(&reading, value, &seen.names, &seen.layouts);
    const struct raft_traffic_message message =
        raft_traffic_state_take(seen.states[route.from - 1], &reading, route, ++seen.now);
    (void)raft_traffic_state_take(seen.states[route.to - 1], &reading, route, seen.now);
    if (message.meaning.type == RAFT_MESSAGE_APPEND) {
        seen.may_hide_commit = raft_traffic_may_hide(&reading, RAFT_PROGRAM_LEADER_COMMIT);
    }
    if (route.from == 1) {
        raft_traffic_examiner_take(seen.examiner, &reading, &message,
                                   &(struct raft_traffic_way){.port_kind = 1}, seen.now);
    }
}

static void note_skipped(void *context, const char *why, bool is_final)
{
    (void)context;
    raft_text_append(seen.skipped, sizeof seen.skipped, "%s%s\n", is_final ? "end: " : "", why);
}

static void note_error(void *context, enum raft_traffic_side side, const char *text)
{
    (void)context;
    raft_text_append(seen.errors, sizeof seen.errors, "n%d %s", 1 + (int)side, text);
}

static int end(void **state)
{
    (void)state;
    if (seen.connection != nullptr) {
        raft_traffic_close(&seen.connection);
    }
    raft_traffic_state_destroy(&seen.states[0]);
    raft_traffic_state_destroy(&seen.states[1]);
    raft_traffic_examiner_destroy(&seen.examiner);
    raft_proto_free(&seen.proto);
    memset(&seen, 0, sizeof seen);
    return 0;
}

static void begin(const char *fields, const char *proto)
{
    static const struct raft_node_observer observer = {.message = note_message};
    char why[256];
    end(nullptr);
    assert_true(raft_program_names_add(&seen.names, fields, why, sizeof why));
    seen.proto = proto != nullptr ? raft_proto_load(proto, why, sizeof why) : nullptr;
    seen.connection = raft_traffic_open(
        &(struct raft_traffic_sink){take, note_skipped, nullptr, seen.proto, note_error});
    for (raft_id i = 0; i < 2; i++) {
        seen.states[i] = raft_traffic_state_create(&(struct raft_facts_options){
            .self = i + 1,
            .config = {.count = 3, .members = {{1, 1}, {2, 1}, {3, 1}}},
            .observer = i == 0 ? &observer : nullptr});
    }
    seen.record.node = 1;
    seen.examiner = raft_traffic_examiner_create(&(struct raft_traffic_examiner_options){
        &seen.record, seen.states[0], ignore_finding, share_nothing, read_nothing, nullptr});
}

/* Sends a text byte by byte, with ' for ". Each | changes the sender; n1 is the first. */
static void talk(const char *text)
{
    for (unsigned side = 0; *text != 0; text++) {
        if (*text == '|') {
            side = 1 - side;
        } else {
            raft_traffic_feed(seen.connection, side,
                              (struct raft_span){*text == '\'' ? "\"" : text, 1});
        }
    }
}

/* fuzz_traffic.c describes these files. */
static void play(const char *name)
{
    char path[4096];
    char bytes[4096];
    struct raft_reader reader;
    raft_text_format(path, sizeof path, CORPUS "traffic/%s", name);
    raft_reader_init(&reader, (struct raft_span){bytes, raft_file_read(path, bytes, sizeof bytes)});
    while (reader.left > 0) {
        enum raft_traffic_side side = raft_reader_number(&reader, 1) % 2;
        for (uint64_t left = raft_reader_number(&reader, 2); left > 0; left--) {
            raft_traffic_feed(seen.connection, side, raft_reader_span(&reader, 1));
        }
    }
}

/* "L7/3 F7 " is a leader of term 7 with commit index 3, and a follower without a known one. */
static const char *describe(void)
{
    static const char letters[] = {
        [RAFT_ROLE_FOLLOWER] = 'F', [RAFT_ROLE_CANDIDATE] = 'C', [RAFT_ROLE_LEADER] = 'L'};
    static char text[64];
    text[0] = 0;
    for (size_t i = 0; i < 2; i++) {
        struct raft_node_status status;
        raft_traffic_status(seen.states[i], seen.now, &status);
        assert_true((status.unknown & RAFT_KNOWN_LOG) != 0);
        raft_text_append(text, sizeof text, "%c",
                         (status.unknown & RAFT_KNOWN_ROLE) ? '-' : letters[status.core.role]);
        if ((status.unknown & RAFT_KNOWN_TERM) == 0) {
            raft_text_append(text, sizeof text, "%d", (int)status.core.term);
        }
        raft_text_append(text, sizeof text, (status.unknown & RAFT_KNOWN_COMMIT) ? " " : "/%d ",
                         (int)status.core.commit);
    }
    return text;
}

static void each_format_gives_the_same_messages(void **state)
{
    static const char *const names[] = {"json_lines",      "json_lengths", "json_tags",  "json_rpc",
                                        "msgpack_lengths", "hashicorp",    "http",       "net_rpc",
                                        "net_rpc_http",    "grpc",         "grpc_stream"};
    (void)state;
    for (size_t i = 0; i < COUNT(names); i++) {
        begin("", CORPUS "proto/raft.proto");
        play(names[i]);
        if (strcmp(seen.messages, "> term 7, log ends with 4^6\n< term 7, granted\n"
                                  "> term 7, 2 after 4^6, commit 3\n< term 7, refuses\n") != 0) {
            fail_msg("%s:\n%s%s", names[i], seen.messages, seen.skipped);
        }
        assert_string_equal(seen.skipped, "");
        assert_string_equal(describe(), "L7/3 F7 ");
    }
}

static void grpc_asks_for_its_names(void **state)
{
    (void)state;
    begin("", nullptr);
    play("grpc");
    assert_non_null(
        strstr(seen.skipped, "--proto FILE; it begins with \"/demo.v1.Raft/RequestVote"));
    assert_string_equal(describe(), "- - ");
}

static void what_cannot_be_read_is_reported_once(void **state)
{
    static const struct {
        struct raft_span first;
        const char *why;
    } rows[] = {
        {SPAN("\x16\x03\x01\x02\x00"), "encrypted with TLS; it begins with \"\\x16\\x03"},
        {SPAN("\x80\x04\x95"), "format is not known"},
        {SPAN("{\"term\" 7}"), "damaged JSON"},
        {SPAN("{\"term\":\""), "more than 2 MiB"},
        {SPAN("\x81\xa1t\xc1"), "damaged msgpack"},
        {SPAN("\x81\xa1t\xdd\xff\xff\xff\xff"), "more than 2 MiB"},
        {SPAN("\x20\xff\x81\x03\x01"), "damaged gob"},
        {SPAN("GET /raft HTTP/1.1\r\nHost: h\r\nX-Etcd-Cluster-Id: 1\r\n\r\n"), "wire: etcd"},
        {SPAN("POST / HTTP/1.1\r\nContent-Length: 3000000\r\n"), "more than 2 MiB"},
        {SPAN("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"), "more than 2 MiB"}};
    static char filler[1 << 16];
    (void)state;
    memset(filler, 'x', sizeof filler);
    for (size_t i = 0; i < COUNT(rows); i++) {
        begin("", nullptr);
        raft_traffic_feed(seen.connection, RAFT_TRAFFIC_OPENER, rows[i].first);
        for (size_t sent = 0; sent <= RAFT_TRAFFIC_BYTES_MAX; sent += sizeof filler) {
            raft_traffic_feed(seen.connection, RAFT_TRAFFIC_OPENER,
                              (struct raft_span){filler, sizeof filler});
        }
        talk(APPEND(""));
        if (strstr(seen.skipped, rows[i].why) == nullptr) {
            fail_msg("row %zu: %s", i, seen.skipped);
        }
        assert_string_equal(strchr(seen.skipped, '\n'), "\n");
        assert_string_equal(seen.messages, "");
    }
}

static void a_too_large_value_is_refused_also_in_one_piece(void **state)
{
    static char value[RAFT_TRAFFIC_BYTES_MAX + 1] = "{\"a\"";
    (void)state;
    memset(value + 4, ' ', sizeof value - 4);
    value[sizeof value - 1] = '}';

    begin("", nullptr);
    raft_traffic_feed(seen.connection, RAFT_TRAFFIC_OPENER,
                      (struct raft_span){value, sizeof value});
    assert_non_null(strstr(seen.skipped, "end: a message has more than 2 MiB"));
}

static void the_data_of_a_snapshot_of_hashicorp_is_not_read(void **state)
{
    (void)state;
    begin("", nullptr);
    talk("\x02\x81\xafProtocolVersion\x03" APPEND(""));
    assert_string_equal(seen.messages, "");
    assert_string_equal(seen.skipped, "");
}

static void short_lines_of_text_are_reported(void **state)
{
    (void)state;
    begin("", nullptr);
    talk("VOTE 1 n1\n\nPING 1\n");
    assert_string_equal(seen.skipped, "");
    talk("PING 1\nPING 1\n");
    assert_ptr_equal(strstr(seen.skipped, "it has lines of text; it begins with"), seen.skipped);
    assert_string_equal(strchr(seen.skipped, '\n'), "\n");
}

static void messages_show_the_state(void **state)
{
#define LED APPEND("") "|" ACCEPT
    static const struct {
        const char *fields;
        const char *talk;
        const char *states;
    } rows[] = {
        {"", LED, "L7/3 F7/3 "},
        {"", APPEND("") "|{'term':9,'success':false}", "L7/3 F9 "},
        {"", APPEND("") "|{'type':'AppendEntriesRsp','success':true}", "L7/3 F7/3 "},
        {"", APPEND("") "|{'type':'append_ack','ok':true}", "L7/3 - "},
        /* After a reply without a readable result, the commit index may have risen. */
        {"",
         LED "|{'type':'append_entries','term':7,'prevLogIndex':4,'leaderCommit':4}"
             "|{'type':'append_entries_reply','term':7}",
         "L7/4 F7 "},
        {"", "VOTE {'term':'8','candidate':1}", "C8 - "},
        {"", "{'class':'RequestVoteMessage','dict':{'term':8,'n':18446744073709551615}}", "C8 - "},
        {"", "GET /vote?term=8 HTTP/1.0\n\n|HTTP/1.1 0 odd\n\n{'term':9,'granted':false}",
         "C8 F9 "},
        {"", "{'type':'request_vote','term':8}|{'type':'vote_reply','ResultVote':true}", "C8 F8 "},
        {"", "{'type':'request_vote','content':'{\\'term\\':8}','note':'{'}", "C8 - "},
        {"", "{}{ \n'type':'request_vote','term':8}", "C8 - "},
        /* A word such as "vote" in the type makes a request only with a further sign. */
        {"", "{'type':'ask_vote','term':8}", "C8 - "},
        {"", "{'type':'votes','term':8}", "- - "},
        {"", "{'type':'replicate','term':7,'prevLogIndex':4}", "L7 - "},
        {"", "{'type':'replicate','term':7,'commit':3}", "L7/3 - "},
        {"", "{'type':'send_heartbeat','term':7}", "L7 - "},
        {"", "{'type':'replicate','term':7}", "- - "},
        /* A pre-vote begins no term. */
        {"", LED "{'type':'PreVote','term':8,'lastLogTerm':7}|{'term':8,'granted':true}",
         "L7/3 C7/3 "},
        {"", LED "{'type':'request_vote','term':8,'dry':true}", "L7/3 C7/3 "},
        {"", LED "{'type':'request_vote','term':8,'pre_vote':false}", "L7/3 C8/3 "},
        {"", "{'type':'pre_vote','term':8,'lastLogTerm':7}", "- - "},
        /* An append that has waited in a buffer. */
        {"", LED "|{'type':'request_vote','term':8}" APPEND(""), "C8/3 F7/3 "},
        /* A candidate gives up its term; but not in a reply that may be older than its request. */
        {"", "|{'type':'request_vote','term':8}|" APPEND("") "|{'type':'append_reply','term':7}",
         "L7/3 F7 "},
        {"", APPEND("") "|{'type':'request_vote','term':8}" ACCEPT, "L7/3 - "},
        /* Nor in a refusal, or in a reply of its own term. */
        {"", "|{'type':'request_vote','term':8}|" APPEND("") "|{'term':8,'success':false}",
         "L7/3 C8 "},
        {"", "|{'type':'request_vote','term':8}|" APPEND("") "|{'term':8,'success':true}",
         "L7/3 C8 "},
        /* A late request of a candidate that has lost. */
        {"", "|{'type':'request_vote','term':7}|" LED "{'type':'request_vote','term':7}",
         "L7/3 F7/3 "},
        /* A leader that has asked for votes in another term. */
        {"",
         "{'type':'request_vote','term':6}"
         "{'type':'append_entries','term':7,'prevLogIndex':null,'entries':[1]}",
         "L7 - "},
        /* These come from nodes that do not lead. */
        {"",
         "{'type':'request_vote','term':6}"
         "{'type':'heartbeat','term':7,'prevLogIndex':null,'entries':null}",
         "C6 - "},
        {"", "{'type':'request_vote','term':7}" LED "{'type':'heartbeat','term':7}|" ACCEPT,
         "L7/3 F7/3 "},
        {"", "{'type':'status','term':7,'commit':3,'peers':[1]}", "- - "},
        {"", "{'type':2,'term':7,'lastLogTerm':0,'success':false," LOG "}", "- - "},
        /* A follower commits only what it has. */
        {"", "{'term':7,'prevLogIndex':1,'entries':[1],'commit':9}|" ACCEPT, "L7/9 F7/2 "},
        {"", "{'term':7,'prevLogIndex':0,'entries':[],'commit':9}|" ACCEPT, "L7/9 F7 "},
        {"append_entries=2 term=age success=s:fine",
         "{'t':2,'age':7,'commit':1}|{'age':7,'s':'fine'}", "L7/1 F7/1 "},
    };
    (void)state;
    for (size_t i = 0; i < COUNT(rows); i++) {
        begin(rows[i].fields, nullptr);
        talk(rows[i].talk);
        if (strcmp(describe(), rows[i].states) != 0) {
            fail_msg("%s: %s", rows[i].talk, describe());
        }
    }
}

/* n2 answers a call of this node. Without a reply, n2 makes the call. */
static void call(raft_id peer, const char *method, const char *request, const char *reply)
{
    const char *bodies[] = {request, reply};
    uint64_t number = seen.now;
    for (unsigned i = 0; i < 2 && bodies[i] != nullptr; i++) {
        struct raft_traffic_value value = {.side = i,
                                           .part = RAFT_TRAFFIC_CALL + i,
                                           .number = number,
                                           .path = method,
                                           .omits_zeros = seen.omits_zeros};
        struct raft_traffic_route route = {.from = 2, .to = peer};
        struct raft_traffic_reading reading;
        char why[128];
        if (i == 0 && reply != nullptr) {
            route = (struct raft_traffic_route){.from = peer, .to = 2};
        }
        assert_int_equal(
            raft_json_parse(bodies[i], strlen(bodies[i]), &value.body, why, sizeof why), RAFT_OK);
        raft_traffic_list_keys(&reading, &value, &seen.names, &seen.layouts);
        (void)raft_traffic_state_take(seen.states[1], &reading, route, ++seen.now);
        raft_json_free(&value.body);
    }
}

#define TERM(term) "{\"term\":" #term "}"
#define YES(term)  "{\"term\":" #term ",\"success\":true}"

static void a_node_that_keeps_a_lower_term_shows_it(void **state)
{
    (void)state;
    begin("", nullptr);
    call(1, "Heartbeat", TERM(7), YES(2));
    assert_string_equal(describe(), "- F "); /* It may have taken 7 after it has read 2. */
    call(1, "Heartbeat", TERM(7), YES(2));
    assert_string_equal(describe(), "- F2 ");
    call(1, "RequestVote", TERM(3), nullptr);
    assert_string_equal(describe(), "- C3 ");
    call(1, "Heartbeat", TERM(7), YES(3));
    call(3, "RequestVote", TERM(3), nullptr); /* It may be late. */
    assert_string_equal(describe(), "- F ");
    call(1, "Heartbeat", TERM(7), YES(7));
    call(1, "Heartbeat", TERM(7), YES(3)); /* It was overtaken. */
    call(3, "RequestVote", TERM(3), nullptr);
    assert_string_equal(describe(), "- F7 ");
}

static void a_message_below_the_lower_term_is_late(void **state)
{
    (void)state;
    begin("", nullptr);
    call(1, "Heartbeat", TERM(7), YES(3));
    call(1, "Heartbeat", TERM(7), YES(3));
    call(1, "RequestVote", TERM(2), nullptr);
    assert_string_equal(describe(), "- F3 ");
}

static void a_term_of_0_may_be_an_unused_field(void **state)
{
    (void)state;
    for (int omits_zeros = 0; omits_zeros < 2; omits_zeros++) {
        begin("", nullptr);
        seen.omits_zeros = omits_zeros;
        call(1, "Heartbeat", TERM(7), YES(0));
        call(1, "Heartbeat", TERM(7), YES(0));
        assert_string_equal(describe(), omits_zeros ? "- F " : "- F0 ");
        call(1, "RequestVote", TERM(8), nullptr);
        call(1, "Heartbeat", TERM(9), YES(0));
        assert_string_equal(describe(), "- F9 ");
    }
}

static void a_refusal_with_term_0_hides_only_the_term(void **state)
{
    static const char refusal[] = "{\"term\":0,\"granted\":false}";
    (void)state;
    begin("", nullptr);
    call(1, "RequestVote", TERM(7), nullptr);
    call(1, "RequestVote", TERM(8), refusal);
    assert_string_equal(describe(), "- C ");
    call(1, "RequestVote", TERM(9), nullptr);
    assert_string_equal(describe(), "- C9 ");

    /* A leader may have stepped down. */
    call(1, "Heartbeat", TERM(9), nullptr);
    assert_string_equal(describe(), "- L9 ");
    call(1, "RequestVote", TERM(10), refusal);
    assert_string_equal(describe(), "- - ");
}

static void leaders_may_change_within_a_term(void **state)
{
    static const char unused[] = "{\"term\":0,\"granted\":false}";
    struct raft_node_status status;
    (void)state;
    begin("", nullptr);
    seen.omits_zeros = true;
    call(1, "Heartbeat", unused, unused);
    call(3, "Elect", unused, YES(0));
    call(3, "Heartbeat", unused, unused);
    raft_traffic_status(seen.states[1], seen.now, &status);
    assert_int_equal(status.core.leader, 3);
    call(1, "Elect", unused, nullptr);
    assert_string_equal(describe(), "- C0 ");
    call(1, "Heartbeat", unused, nullptr);
    assert_string_equal(describe(), "- L0 ");
}

static void a_node_that_may_have_changed_unseen_is_unknown(void **state)
{
    (void)state;
    begin("", nullptr);
    talk(LED);
    raft_traffic_expect_message(seen.states[0], seen.now);
    raft_traffic_expect_message(seen.states[1], seen.now);
    assert_string_equal(describe(), "L7/3 F7/3 ");
    seen.now += 600000000;
    assert_string_equal(describe(), "L7/3 -/3 ");
    talk("|{'type':'request_vote','term':9}");
    assert_string_equal(describe(), "L7/3 C9/3 ");
    talk("{'term':12,'granted':false}");
    seen.now += 600000000;
    assert_string_equal(describe(), "F12/3 -/3 ");
}

static void an_unread_append_may_end_an_election(void **state)
{
    (void)state;
    begin("", nullptr);
    talk("{'type':'request_vote','term':7}|{'type':'request_vote','term':7}");
    seen.now += 600000000;
    assert_string_equal(describe(), "C7 C7 ");
    talk("{'type':'heartbeat'}");
    seen.now += 600000000;
    assert_string_equal(describe(), "- - ");
    talk(LED "{'type':'request_vote','term':8}{'type':'ping'}");
    seen.now += 600000000;
    assert_string_equal(describe(), "L7/3 C8/3 ");
}

static void a_candidate_that_does_not_answer_the_winner_is_unknown(void **state)
{
    (void)state;
    begin("", nullptr);
    talk("|{'type':'request_vote','term':7}|" APPEND(""));
    seen.now += 600000000;
    assert_string_equal(describe(), "L7/3 - ");
    talk("|" ACCEPT);
    assert_string_equal(describe(), "L7/3 F7/3 ");
}

static void only_an_unknown_key_may_hide_a_field(void **state)
{
    (void)state;
    begin("", nullptr);
    talk("{'type':'heartbeat','term':7,'from':1,'own_port':7001}");
    assert_false(seen.may_hide_commit);
    talk("{'type':'heartbeat','term':7,'safe':3}");
    assert_true(seen.may_hide_commit);
    talk("{'type':'heartbeat','term':7,'safe':3,'commit':null}");
    assert_false(seen.may_hide_commit);
}

static void the_state_is_unknown_while_leaders_alternate(void **state)
{
    (void)state;
    begin("", nullptr);
    for (int i = 0; i < 8; i++) {
        talk(LED "{'term':2," LOG "}|{'term':2,'success':true}");
    }
    assert_string_equal(describe(), "- - ");
    raft_traffic_assume_one_group(seen.states[0]);
    assert_string_equal(describe(), "L7/3 - ");
    talk(LED);
    seen.now += 600000000;
    talk(LED);
    assert_string_equal(describe(), "L7/3 F7/3 ");
}

static void rejected_heartbeats_of_an_old_term_are_not_another_group(void **state)
{
    (void)state;
    begin("", nullptr);
    for (int i = 0; i < 8; i++) {
        talk(LED "{'term':2," LOG "}|{'term':7,'success':false}");
    }
    assert_string_equal(describe(), "L7/3 F7/3 ");
}

static void two_claims_prove_only_what_no_group_explains(void **state)
{
#define POST(path, header) "POST " path " HTTP/1.0\n" header "Content-Length: 102\n\n" APPEND("")
    static const struct {
        const char *fields;
        const char *one;
        const char *other;
        const char *doubt;
    } rows[] = {
        {"", APPEND(",'leaderId':1,'to':2"), APPEND(",'leaderId':3,'to':1"), ""},
        {"", "102\n" APPEND(""), "109\n" APPEND(",'id':1"), ""},
        {"", POST("/a", "Date: 1\n"), POST("/a", "Date: 2\n"), ""},
        {"", POST("/a/append", ""), POST("/b/append", ""), "ignore=path"},
        {"", POST("/a?ring=1", "X-Lane: 1\n"), POST("/a?ring=2", ""), "ignore=ring,xlane"},
        {"", "\1" APPEND(""), "\2" APPEND(""), "ignore=path"},
        {"", APPEND(",'g':[1]"), APPEND(",'g':[2]"), "ignore=g"},
        {"", APPEND(",'from':1,'id':1"), APPEND(",'from':3,'id':2"), "ignore=id"},
        {"", "{'a':" APPEND("") "}", "{'b':" APPEND("") "}", "ignore=a"},
        {"ignore=g,path", "A" APPEND(",'g':1"), APPEND(""), ""},
        {"", APPEND(",'leader':1"), APPEND(",'leader':1"), "the same leader"},
        {"", "{'type':'heartbeat','term':7}", "{'type':'heartbeat','term':7}", "a follower may"},
    };
    (void)state;
    for (size_t i = 0; i < COUNT(rows); i++) {
        char doubt[256] = "";
        begin(rows[i].fields, nullptr);
        talk(rows[i].one);
        struct raft_traffic_claim first = seen.record.claims[0];
        begin(rows[i].fields, nullptr);
        talk(rows[i].other);
        bool is_proved = raft_traffic_prove(&first, seen.record.claims, doubt, sizeof doubt);
        if (is_proved != (rows[i].doubt[0] == 0) || strstr(doubt, rows[i].doubt) == nullptr) {
            fail_msg("%s: %s", rows[i].one, doubt);
        }
        raft_traffic_mark(&first.marks, "port", "2");
        assert_false(raft_traffic_prove(&first, seen.record.claims, doubt, sizeof doubt));
    }
}

static void error_responses_are_reported(void **state)
{
#define CALL "POST /append HTTP/1.1\r\nHost: n2\r\nContent-Length: 0\r\n\r\n|"
    static const char *const rows[][2] = {
        {CALL "HTTP/1.1 500 Oops\r\nContent-Length: 4\r\n\r\nfull", "n2 HTTP 500: full"},
        {CALL "HTTP/1.0 404 Not Found\r\n\r\n", "n2 HTTP 404"},
        {CALL "HTTP/1.1 204 No Content\r\n\r\n", ""},
        {"|{'id':1,'result':null,'error':'full'}", "n2 JSON-RPC: full"},
        {"|{'id':1,'error':{'code':-1,'message':'full'}}", "n2 JSON-RPC: full"},
        {"|{'id':1,'result':{},'error':null}", ""}};
    (void)state;
    for (size_t i = 0; i < COUNT(rows); i++) {
        begin("", nullptr);
        talk(rows[i][0]);
        assert_string_equal(seen.errors, rows[i][1]);
    }

    /* The headers of a call; then SETTINGS, and a response that has only trailers. */
    const struct raft_span grpc[] = {
        SPAN("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\6\1\4\0\0\0\1\4\4/R/A"),
        SPAN("\0\0\0\4\0\0\0\0\0\0\0\42\1\5\0\0\0\1\0\13grpc-status\0012\0\14grpc-message\4full")};
    begin("", nullptr);
    raft_traffic_feed(seen.connection, RAFT_TRAFFIC_OPENER, grpc[0]);
    raft_traffic_feed(seen.connection, RAFT_TRAFFIC_ACCEPTOR, grpc[1]);
    assert_string_equal(seen.errors, "n2 /R/A: gRPC status 2: full");
}

static void an_object_that_is_encoded_twice_is_read(void **state)
{
#define TWICE "'{\\'type\\':\\'request_vote\\',\\'term\\':7}'"
    static const char *const framings[] = {
        TWICE "\n" TWICE "\n",
        "POST /raft HTTP/1.1\r\nHost: n2\r\nContent-Length: 40\r\n\r\n" TWICE};
    static_assert(sizeof TWICE - 1 == 40, "the length of the body");
#undef TWICE
    (void)state;
    for (size_t i = 0; i < COUNT(framings); i++) {
        begin("", nullptr);
        talk(framings[i]);
        assert_string_equal(seen.skipped, "");
        if (strstr(seen.messages, "term 7, log ends") == nullptr) {
            fail_msg("framing %zu gives: %s", i, seen.messages);
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_format_gives_the_same_messages),
        cmocka_unit_test(grpc_asks_for_its_names),
        cmocka_unit_test(what_cannot_be_read_is_reported_once),
        cmocka_unit_test(a_too_large_value_is_refused_also_in_one_piece),
        cmocka_unit_test(the_data_of_a_snapshot_of_hashicorp_is_not_read),
        cmocka_unit_test(short_lines_of_text_are_reported),
        cmocka_unit_test(error_responses_are_reported),
        cmocka_unit_test(messages_show_the_state),
        cmocka_unit_test(a_node_that_keeps_a_lower_term_shows_it),
        cmocka_unit_test(a_message_below_the_lower_term_is_late),
        cmocka_unit_test(a_term_of_0_may_be_an_unused_field),
        cmocka_unit_test(a_refusal_with_term_0_hides_only_the_term),
        cmocka_unit_test(leaders_may_change_within_a_term),
        cmocka_unit_test(a_node_that_may_have_changed_unseen_is_unknown),
        cmocka_unit_test(an_unread_append_may_end_an_election),
        cmocka_unit_test(a_candidate_that_does_not_answer_the_winner_is_unknown),
        cmocka_unit_test(only_an_unknown_key_may_hide_a_field),
        cmocka_unit_test(the_state_is_unknown_while_leaders_alternate),
        cmocka_unit_test(rejected_heartbeats_of_an_old_term_are_not_another_group),
        cmocka_unit_test(two_claims_prove_only_what_no_group_explains),
        cmocka_unit_test_teardown(an_object_that_is_encoded_twice_is_read, end),
    };
    return cmocka_run_group_tests(tests, nullptr, end);
}
