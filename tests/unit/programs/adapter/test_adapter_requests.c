/* SPDX-License-Identifier: MIT
 *
 * The commands of clients for a user's own program, and its answers.
 */
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "app/kv.h"
#include "base/clock.h"
#include "raft/known.h"
#include "unit/files_fixture.h"
#include "unit/programs/adapter/adapter_fixture.h"

#define TEXT(literal) {literal, sizeof literal - 1}

static const struct raft_reply *const reply = &host.packet.reply;
static const struct raft_kv_command put = {RAFT_KV_PUT, TEXT("k"), .value = TEXT("v")};
static const struct raft_kv_command get = {RAFT_KV_GET, .key = TEXT("k")};

/* The id of the packet counts the calls. command nullptr: a hello. */
static uint64_t submit(uint8_t client, uint64_t seq, const struct raft_kv_command *command)
{
    static uint64_t id;
    uint8_t bytes[256];
    struct raft_packet packet = {
        .kind = RAFT_PACKET_REQUEST, .id = ++id, .request = {.client[15] = client, .seq = seq}};
    if (command != nullptr) {
        packet.request.command =
            (struct raft_span){bytes, raft_kv_encode(command, bytes, sizeof bytes)};
    }
    raft_adapter_receive(&adapter, &packet, &(struct raft_address){0});
    return id;
}

static void answer(const char *fields)
{
    pass("n1", "c1", "'in_reply_to':%d,%s", (int)adapter.request_id, fields);
}

static void only_an_exact_integer_is_sent_as_one(void **state)
{
    static const struct {
        struct raft_span text;
        const char *json;
    } rows[] = {{TEXT("0"), "0"},
                {TEXT("-12"), "-12"},
                {TEXT("9223372036854775807"), "9223372036854775807"},
                {TEXT("9223372036854775808"), "'9223372036854775808'"},
                {TEXT("007"), "'007'"},
                {TEXT("+7"), "'+7'"},
                {TEXT("-0"), "'-0'"},
                {TEXT("7 "), "'7 '"},
                {TEXT(""), "''"}};
    char wanted[256];
    (void)state;
    begin();
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        submit(1, i + 1,
               &(struct raft_kv_command){RAFT_KV_CAS, TEXT("5"), TEXT("a"), rows[i].text});
        raft_text_format(wanted, sizeof wanted,
                         "{'src':'c1','dest':'n1','body':{'type':'cas','from':'a','to':%s,'key':5,"
                         "'msg_id':%zu}}",
                         rows[i].json, i + 1);
        assert_string_equal(host.written, wanted);
        answer("'type':'cas_ok'");
    }
    end();
}

/* The codes are those of raftctl-own-nodes(7). */
static void only_a_definite_error_says_that_nothing_was_written(void **state)
{
    char fields[64];
    (void)state;
    begin();
    for (int code = 0; code <= 31; code++) {
        bool may_retry = code == 1 || code == 11 || code == 14 || code == 30;
        int result = -1;
        if (code == 20) {
            result = RAFT_KV_NOT_FOUND;
        } else if (code == 21 || code == 22) {
            result = RAFT_KV_MISMATCH;
        } else if (code == 10 || code == 12) {
            result = RAFT_KV_BAD;
        }
        submit(1, (uint64_t)code + 1, &put);
        raft_text_format(fields, sizeof fields, "'type':'error','code':%d", code);
        answer(fields);
        int status = RAFT_REPLY_UNKNOWN;
        if (may_retry) {
            status = RAFT_REPLY_NO_LEADER;
        } else if (result >= 0) {
            status = RAFT_REPLY_OK;
        }
        assert_int_equal(reply->status, status);
        assert_true(result < 0 || host.result[0] == result);
        int writes = host.writes;
        submit(1, (uint64_t)code + 1, &put);
        assert_int_equal(host.writes - writes, may_retry);
    }
    end();
}

static void the_answer_to_a_read(void **state)
{
    static const struct {
        const char *fields;
        int result; /* -1 = the outcome is unknown */
        const char *value;
    } rows[] = {{"'type':'read_ok','value':'a.0'", RAFT_KV_OK, "a.0"},
                {"'type':'read_ok','value':''", RAFT_KV_OK, ""},
                {"'type':'read_ok','value':7.0", RAFT_KV_OK, "7"},
                {"'type':'read_ok','value':7.0625", RAFT_KV_OK, "7.0625"},
                {"'type':'read_ok','value':[1]", RAFT_KV_OK, "[1]"},
                {"'type':'read_ok','value':null,'term':1", RAFT_KV_NOT_FOUND, ""},
                {"'type':'read_ok','key':'k','msg_id':4", RAFT_KV_NOT_FOUND, ""},
                {"'type':'read_ok','val':7", -1, nullptr},
                {"'type':'write_ok','code':20", -1, nullptr},
                {"'type':'error'", -1, nullptr},
                {"'type':'error','code':'20'", -1, nullptr}};
    (void)state;
    begin();
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        submit(1, i + 1, &get);
        answer(rows[i].fields);
        assert_int_equal(reply->seq, i + 1);
        assert_int_equal(reply->status, rows[i].result < 0 ? RAFT_REPLY_UNKNOWN : RAFT_REPLY_OK);
        if (rows[i].result >= 0) {
            assert_int_equal(host.result[0], rows[i].result);
            assert_string_equal(host.result + 1, rows[i].value);
        }
    }
    end();
}

static void a_command_goes_to_the_program_once(void **state)
{
    (void)state;
    begin();
    submit(1, 7, &get);
    uint64_t id = submit(1, 7, &get);
    assert_true(host.writes == 1 && host.packets == 0);
    pass("n2", "c1", "'type':'read_ok','in_reply_to':1,'value':'a'"); /* The leader may answer. */
    assert_true(host.packet.id == id && reply->client[15] == 1 && reply->leader == 1);
    answer("'type':'read_ok','value':'b'");
    assert_int_equal(host.packets, 1);
    id = submit(1, 7, &get);
    assert_true(host.writes == 1 && host.packet.id == id && reply->status == RAFT_REPLY_OK);
    assert_string_equal(host.result + 1, "a");
    submit(2, 7, &put);
    pass("n1", "c1", "'type':'write_ok','in_reply_to':99");
    assert_true(host.writes == 2 && host.packets == 2);
    restart();
    assert_true(host.packets == 3 && reply->client[15] == 2 && reply->status == RAFT_REPLY_UNKNOWN);
    end();
}

static void commands_that_the_program_does_not_get(void **state)
{
    (void)state;
    begin();
    submit(1, 1, &(struct raft_kv_command){RAFT_KV_DEL, .key = TEXT("k")});
    assert_true(host.writes == 0 && host.result[0] == RAFT_KV_BAD);
    submit(2, 1, &(struct raft_kv_command){RAFT_KV_PUT, TEXT("k"), .value = TEXT("7\0x")});
    assert_true(host.writes == 0 && host.packets == 2 && host.result[0] == RAFT_KV_BAD);
    submit(2, 2, &(struct raft_kv_command){RAFT_KV_CAS, TEXT("k"), TEXT("\xff"), TEXT("v")});
    assert_non_null(strstr(host.result, "the expected value is not UTF-8"));
    submit(1, 0, nullptr);
    assert_true(host.writes == 0 && reply->status == RAFT_REPLY_OK && reply->index != 0);
    host.is_full = true;
    submit(1, 2, &put);
    submit(1, 2, &put);
    assert_true(reply->status == RAFT_REPLY_BUSY && host.writes == 2 && host.notices == 1);
    end();
}

static void a_follower_names_its_leader(void **state)
{
    (void)state;
    begin();
    pass("n3", "n1", "'type':'append_entries','msg_id':1,'term':1");
    pass("n1", "n3", "'type':'append_entries_res','in_reply_to':1,'term':1,'success':true");
    submit(1, 0, nullptr);
    assert_true(reply->status == RAFT_REPLY_NOT_LEADER && reply->leader == 3);
    submit(1, 1, &put);
    answer("'type':'error','code':11");
    assert_true(reply->seq == 1 && reply->status == RAFT_REPLY_NOT_LEADER && reply->leader == 3);
    end();
}

static void the_oldest_of_too_many_requests_is_unknown(void **state)
{
    (void)state;
    begin();
    for (uint64_t seq = 1; seq <= 1025; seq++) {
        assert_int_equal(host.packets, 0);
        submit(1, seq, &put);
    }
    assert_true(host.packets == 1 && reply->seq == 1 && reply->status == RAFT_REPLY_UNKNOWN);
    end();
}

/* A program may keep only the highest msg_id of each client, as in section 8 of the paper. */
static void a_client_has_one_open_request(void **state)
{
    (void)state;
    begin();
    submit(1, 1, &put);
    submit(2, 1, &put);
    assert_non_null(strstr(host.written, "'src':'c101'"));
    pass("n1", "c101", "'type':'write_ok','in_reply_to':2");
    assert_true(host.packet.kind == RAFT_PACKET_REPLY && reply->client[15] == 2);
    submit(2, 2, &put);
    assert_non_null(strstr(host.written, "'src':'c101'"));
    pass("n1", "c102302", "'type':'write_ok','in_reply_to':9");
    assert_true(host.packet.kind == RAFT_PACKET_LINE && host.packet.to == 2);
    end();
}

static void ids_rise_across_restarts(void **state)
{
    char folder[TEMP_PATH_BYTES];
    char path[64];
    int64_t newest = 0;
    (void)state;
    temp_folder(folder);
    for (int process = 0; process < 3; process++) {
        begin();
        adapter.folder = folder;
        submit(1, 1, &put);
        assert_true(adapter.request_id > newest);
        adapter.request_id += 1000000; /* as after many requests */
        submit(1, 2, &put);
        newest = adapter.request_id;
        end();
        assert_true(rmdir(folder) == 0 && mkdir(folder, 0700) == 0); /* The disk is lost. */
    }
    raft_text_format(path, sizeof path, "%s.ids", folder);
    assert_true(unlink(path) == 0 && rmdir(folder) == 0);
}

static uint64_t now_ms;

/* It replaces the function of the library. */
uint64_t raft_clock_ms(void)
{
    return now_ms;
}

static void a_request_without_an_answer_ends_as_unknown(void **state)
{
    static const struct {
        const char *answer; /* before the request with msg_id 7 has its own */
        uint64_t limit_ms;
        const char *text;
    } rows[] = {
        {"'type':'write_ok','in_reply_to':6", 10000, ""},
        {"'type':'hello','in_reply_to':99", 10000, ""},
        {"'type':'write_ok','in_reply_to':5", 1000,
         "n1 has not answered write with msg_id 7, but has sent write_ok with in_reply_to 5"},
        {"'type':'error','in_reply_to':8", 1000,
         "n1 has not answered write with msg_id 7, but has sent error with in_reply_to 8"}};
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        begin();
        adapter.request_id = 5;
        submit(1, 1, &put);
        assert_non_null(strstr(host.written, "{'type':'write','value':'v','key':'k','msg_id':6}"));
        answer("'type':'write_ok','extra':1");
        assert_int_equal(reply->status, RAFT_REPLY_OK);
        submit(1, 2, &put);
        pass("n1", "c1", "%s", rows[i].answer);
        now_ms += rows[i].limit_ms;
        raft_adapter_expire(&adapter);
        assert_int_equal(host.packets, 1);
        now_ms++;
        raft_adapter_expire(&adapter);
        assert_true(host.packets == 2 && reply->seq == 2);
        submit(1, 2, &put);
        assert_true(host.writes == 2 && reply->status == RAFT_REPLY_UNKNOWN);
        assert_string_equal(host.result, rows[i].text);
        end();
    }
}

static void a_node_that_is_alone_leads(void **state)
{
    struct raft_node_status status;
    (void)state;
    begin();
    adapter.options.config.count = 1;
    raft_adapter_status(&adapter.base, &status);
    assert_true(status.core.role == RAFT_ROLE_LEADER && status.core.leader == 1);
    assert_int_equal(RAFT_KNOWN_ALL & ~status.unknown, RAFT_KNOWN_ROLE | RAFT_KNOWN_LEADER);
    submit(1, 0, nullptr);
    assert_int_equal(reply->status, RAFT_REPLY_OK);
    end();
}

static void the_names_of_clients_are_above_all_node_ids(void **state)
{
    (void)state;
    begin();
    adapter.options.config.members[2].id = 100;
    submit(1, 1, &put);
    submit(2, 1, &put);
    assert_non_null(strstr(host.written, "'src':'c1001'"));
    pass("n1", "c1100", "'type':'write_ok','in_reply_to':9");
    assert_int_equal(host.packet.to, 100);
    pass("n1", "x1", "'type':'write_ok','in_reply_to':1");
    assert_int_equal(host.packets, 1);
    end();
}

static void init_has_the_members_and_the_timing(void **state)
{
    const struct raft_node_options options = {
        .core = {.election_timeout = 500000, .heartbeat_interval = 50000},
        .config = {.count = 2, .members = {{.id = 4}, {.id = 7}}},
        .snapshot_every = 9};
    (void)state;
    begin();
    for (int has_extras = 0; has_extras < 2; has_extras++) {
        struct raft_json *body = raft_adapter_init(7, &options, has_extras ? "/d" : nullptr);
        assert_true(raft_adapter_send(&adapter, 0, &body));
        assert_non_null(
            strstr(host.written, "'type':'init','msg_id':1,'node_id':'n7','node_ids':['n4','n7']"));
        assert_string_equal(strchr(host.written, ']'),
                            has_extras ? "],'data_dir':'/d','election_timeout_ms':500,"
                                         "'heartbeat_ms':50,'snapshot_every':9}}"
                                       : "]}}");
    }
    pass("n1", "c1", "'type':'init_ok','in_reply_to':2"); /* It is not the answer. */
    end();
}

static void count_done(void *calls, enum raft_reply_status status, raft_index index,
                       struct raft_span result)
{
    assert_true(status == RAFT_REPLY_OK && index == 0 && result.bytes == 2);
    ++*(int *)calls;
}

static void a_request_over_http_is_answered_once(void **state)
{
    uint8_t bytes[32];
    int calls = 0;
    (void)state;
    begin();
    raft_adapter_submit(&adapter.base, nullptr,
                        (struct raft_span){bytes, raft_kv_encode(&get, bytes, sizeof bytes)},
                        count_done, &calls);
    answer("'type':'read_ok','value':'a'");
    assert_true(calls == 1 && host.packets == 0);
    for (uint64_t seq = 1; seq <= 1024; seq++) { /* The last one takes its place. */
        submit(1, seq, &put);
    }
    assert_true(calls == 1 && host.packets == 0);
    end();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_an_exact_integer_is_sent_as_one),
        cmocka_unit_test(only_a_definite_error_says_that_nothing_was_written),
        cmocka_unit_test(the_answer_to_a_read),
        cmocka_unit_test(a_command_goes_to_the_program_once),
        cmocka_unit_test(commands_that_the_program_does_not_get),
        cmocka_unit_test(a_follower_names_its_leader),
        cmocka_unit_test(the_oldest_of_too_many_requests_is_unknown),
        cmocka_unit_test(a_client_has_one_open_request),
        cmocka_unit_test(ids_rise_across_restarts),
        cmocka_unit_test(a_request_without_an_answer_ends_as_unknown),
        cmocka_unit_test(a_node_that_is_alone_leads),
        cmocka_unit_test(the_names_of_clients_are_above_all_node_ids),
        cmocka_unit_test(init_has_the_members_and_the_timing),
        cmocka_unit_test(a_request_over_http_is_answered_once),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
