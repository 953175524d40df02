/* SPDX-License-Identifier: MIT
 *
 * What the libraries in cli/programs/grpc.bats do not send: unusual and invalid messages and
 * frames. Also the drafts for the usual shapes of a client service.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "base/text.h"
#include "grpc/call.h"
#include "grpc/message.h"
#include "grpc/steps.h"

#define BYTES(text) {text, sizeof "" text - 1}

static void expect_part(const char *text, const char *part)
{
    if (strstr(text, part) == nullptr) {
        fail_msg("%s does not contain %s", text, part);
    }
}

static struct raft_proto *define(const char *fields)
{
    char file[512];
    raft_text_format(
        file, sizeof file,
        "service S { rpc C(M) returns (M); } enum E { A = 0; B = 1; } message M { %s }", fields);
    return raft_proto_parse(file);
}

static const struct raft_proto_type *type_of(const struct raft_proto *proto)
{
    return raft_proto_method_at(proto, 0)->messages[0].type;
}

static void records_are_merged_skipped_or_refused(void **state)
{
    static const struct {
        const char *fields;
        struct raft_span bytes;
        const char *result;
    } rows[] = {
        {"int32 a = 1;", BYTES("\10\1\10\2\20\3"), "{\"a\":2}"},
        {"int32 a = 1;", BYTES("\23\10\7\24"), "{\"a\":0}"},
        {"M m = 1; repeated E e = 2;", BYTES("\12\2\20\1\12\2\20\0"), "{\"e\":[\"B\",\"A\"]}"},
        {"oneof o { int32 a = 1; int32 b = 2; }", BYTES("\20\1\10\0"), "{\"a\":0}"},
        {"map<int32, E> m = 1;", BYTES("\12\0\12\2\20\1"), "{\"m\":{\"0\":\"B\"}}"},
        {"string a = 1;", BYTES("\10\1"), "does not have the type"},
        {"string a = 1;", BYTES("\12\1\377"), "not UTF-8"},
        {"string a = 1;", BYTES("\12\2x"), "not a valid"},
        {"", BYTES("\23"), "not a valid"},
    };
    (void)state;

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct raft_proto *proto = define(rows[i].fields);
        struct raft_buffer json = {0};
        char why[256];
        bool is_valid = raft_grpc_decode(type_of(proto), rows[i].bytes, &json, why, sizeof why);

        expect_part(is_valid ? json.data : why, rows[i].result);
        free(json.data);
        raft_proto_free(&proto);
    }
}

static void a_body_that_does_not_fit_is_refused(void **state)
{
    static const char *const rows[][3] = {
        {"int32 a = 1;", "{\"a\": 2147483648}", "range"},
        {"uint64 a = 1;", "{\"a\": -1}", "range"},
        {"int64 a = 1;", "{\"a\": 1.5}", "integer"},
        {"float a = 1;", "{\"a\": 1e39}", "range"},
        {"string a = 1;", "{\"a\": 1}", "quotes"},
        {"bytes a = 1;", "{\"a\": \"1\"}", "{key64}"},
        {"E a = 1;", "{\"a\": \"C\"}", "A, B"},
        {"M a = 1; bool b = 2;", "{\"a\": {\"c\": 1}}", "a, b"},
        {"repeated bool a = 1;", "{\"a\": true}", "list"},
        {"oneof o { E a = 1; E b = 2; }", "{\"a\": 0, \"b\": 0}", "oneof"},
        {"", "[]", "object"},
    };
    (void)state;

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct raft_proto *proto = define(rows[i][0]);
        const struct raft_span json = {rows[i][1], strlen(rows[i][1])};
        struct raft_buffer message = {0};
        char why[256];

        assert_false(raft_grpc_encode(type_of(proto), json, &message, why, sizeof why));
        expect_part(why, rows[i][2]);
        free(message.data);
        raft_proto_free(&proto);
    }
}

static void concatenated_files_keep_their_packages(void **state)
{
    struct raft_proto *proto = raft_proto_parse(
        "syntax = 'proto3'; package a.v1; message M { bool x = 1; } message Value {}"
        "syntax = 'proto3'; message M { v1.M y = 1; } package a.v2;"
        "service S { rpc C(M) returns (.google.protobuf.Empty);"
        "            rpc D(M) returns (google.protobuf.Value); }");
    char why[256];
    (void)state;

    assert_string_equal(raft_proto_method_at(proto, 0)->full_name, "a.v2.S/C");
    assert_string_equal(type_of(proto)->fields[0].type->fields[0].name, "x");
    assert_true(raft_grpc_can_call(raft_proto_method_at(proto, 0), why, sizeof why));
    assert_false(raft_grpc_can_call(raft_proto_method_at(proto, 1), why, sizeof why));
    raft_proto_free(&proto);
}

/* Frames of HTTP/2: length, type, flags, stream and content. */
#define SETTINGS      "\0\0\0\4\0\0\0\0\0"
#define HEAD          SETTINGS "\0\0\1\1\4\0\0\0\1\210"
#define MESSAGE(flag) "\0\0\5\0\0\0\0\0\1" flag "\0\0\0\0"
#define STATUS(code)  "\0\0\17\1\5\0\0\0\1\0\13grpc-status\1" code

static void only_one_message_with_the_status_ok_is_a_success(void **state)
{
    static const struct {
        struct raft_span bytes;
        const char *result;
    } rows[] = {
        {BYTES(HEAD MESSAGE("\0") STATUS("0")), "{\"a\":false}"},
        {BYTES(HEAD MESSAGE("\0") STATUS("4")), "DEADLINE_EXCEEDED"},
        {BYTES(HEAD MESSAGE("\0") STATUS("x")), "no gRPC status"},
        {BYTES(HEAD MESSAGE("\1") STATUS("0")), "compressed"},
        {BYTES(HEAD STATUS("0")), "exactly one"},
        {BYTES(HEAD MESSAGE("\0") MESSAGE("\0") STATUS("0")), "exactly one"},
        {BYTES(HEAD MESSAGE("\0") "\0\0\4\3\0\0\0\0\1\0\0\0\10"), "CANCEL"},
        {BYTES(SETTINGS "\0\0\1\1\5\0\0\0\1\215"), "HTTP 404"},
        {BYTES("HTTP/1.1 400 Bad Request\r\n\r\n"), "not valid HTTP/2"},
    };
    struct raft_proto *proto = define("bool a = 1;");
    const struct raft_grpc_request request = {.method = raft_proto_method_at(proto, 0),
                                              .authority = BYTES("h:1")};
    (void)state;

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct raft_grpc_call *call = raft_grpc_open(&request);
        const struct raft_grpc_response *response = nullptr;
        for (size_t k = 0; response == nullptr; k++) {
            assert_true(k < rows[i].bytes.bytes);
            response = raft_grpc_receive(
                call, (struct raft_span){(const char *)rows[i].bytes.data + k, 1});
        }

        expect_part(response->failure != nullptr ? response->failure : response->text.data,
                    rows[i].result);
        raft_grpc_close(&call);
    }
    raft_proto_free(&proto);
}

static void a_draft_follows_the_names_of_the_file(void **state)
{
    static const struct {
        const char *methods[2], *request, *response, *put, *get;
    } rows[] = {
        {{"SetVal", "GetVal"},
         "string key = 1; string value = 2;",
         "bool result = 1; string value = 2;",
         "{port}/S/SetVal', body: '{\"key\": \"{key}\", \"value\": \"{value}\"}', ok: .result}",
         "value: .value, missing: '^NOT_FOUND|\"value\":\"\"|\"result\":false'}"},
        {{"GetLeader", "ServeClient"},
         "string Request = 1;",
         "string Data = 1; int32 Leader = 2; bool Success = 3;",
         "{\"Request\": \"SET {key} {value}\"}', ok: .Success}",
         "refused: '\"Success\":false'"},
        {{"Put", "Get"},
         "bytes key = 1; bytes val = 2; int64 client_id = 3; int32 seq = 4;",
         "bool wrong_leader = 1; bytes val = 2; bool found = 3;",
         "\"client_id\": \"{request_number}\", \"seq\": \"1\", \"key\": \"{key64}\"",
         "base64: true, missing: '^NOT_FOUND|\"found\":false', refused: '\"wrong_leader\":true'"},
        {{"Put", "Get"},
         "string key = 1; string value = 2;",
         "bool success = 1; string value = 2; string leader = 3;",
         "ok: .success}",
         "refused: '^(?!.*\"value\":\"[^\"]).*\"success\":false'"},
        {{"GetState", "Get"},
         "string arg = 1;",
         "string value = 1;",
         "",
         "/S/Get', body: '{\"arg\": \"{key}\"}'"},
        {{"Delete", "Execute"},
         "enum Op { OP_GET = 0; OP_PUT = 1; } message C { Op op = 1; string key = 2; string value "
         "= 3; } C c = 1;",
         "enum Code { OK = 0; NO_KEY = 1; BUSY = 2; } Code code = 1; string value = 2;",
         "{\"c\": {\"op\": \"OP_PUT\", \"key\": \"{key}\", \"value\": \"{value}\"}}', ok: "
         "'\"code\":\"OK\"'}",
         "refused: '\"code\":(?!\"OK\"|\"NO_KEY\")'"},
    };
    (void)state;

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        char file[1024];
        raft_text_format(file, sizeof file,
                         "service S { rpc RequestVote(Q) returns (R); rpc %s(Q) returns (R);"
                         "rpc %s(Q) returns (R); } message Q { %s } message R { %s }",
                         rows[i].methods[0], rows[i].methods[1], rows[i].request, rows[i].response);
        struct raft_proto *proto = raft_proto_parse(file);
        struct raft_grpc_draft draft;
        raft_grpc_draft(proto, true, &draft);

        expect_part(draft.put, rows[i].put);
        expect_part(draft.get, rows[i].get);
        assert_null(strstr(draft.methods, "Vote"));
        raft_proto_free(&proto);
    }
}

static void a_draft_prefers_the_service_of_raft_to_a_front_end(void **state)
{
    (void)state;
    struct raft_proto *proto =
        raft_proto_parse("service Front { rpc Put(M) returns (M); rpc Get(M) returns (M); }"
                         "service Node { rpc Put(M) returns (M); rpc Get(M) returns (M);"
                         "rpc RequestVote(M) returns (M); }"
                         "message M { string key = 1; string value = 2; }");
    struct raft_grpc_draft draft;
    raft_grpc_draft(proto, false, &draft);

    expect_part(draft.put, "/Node/Put");
    expect_part(draft.get, "/Node/Get");
    raft_proto_free(&proto);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(records_are_merged_skipped_or_refused),
        cmocka_unit_test(a_body_that_does_not_fit_is_refused),
        cmocka_unit_test(concatenated_files_keep_their_packages),
        cmocka_unit_test(only_one_message_with_the_status_ok_is_a_success),
        cmocka_unit_test(a_draft_follows_the_names_of_the_file),
        cmocka_unit_test(a_draft_prefers_the_service_of_raft_to_a_front_end),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
