/* SPDX-License-Identifier: MIT
 *
 * The file of RAFTCTL_HISTORY: what the clients write into it, and the verdicts of check --history.
 */
#include <sys/mman.h>
#include <unistd.h>

#include "app/bank.h"
#include "app/kv.h"
#include "app/queue.h"
#include "base/random.h"
#include "data/history.h"
#include "history/history.h"
#include "unit/output_fixture.h"

static struct raft_view view = {.name = "demo"};
static const struct call call = {.json = true, .view = &view};
static uint8_t bytes[128];
static char path[64];
static int file;

static int set_up(void **state)
{
    (void)state;
    file = memfd_create("history", MFD_CLOEXEC);
    snprintf(path, sizeof path, "/proc/self/fd/%d", file);
    return setenv("RAFTCTL_HISTORY", path, 1);
}

/* The lines that this request adds become the output. `result` begins with a status as a digit. */
static void record(size_t command_bytes, enum raft_read_kind kind, enum raft_client_outcome outcome,
                   const char *result)
{
    char raw[16];
    snprintf(raw, sizeof raw, "%s", result);
    raw[0] -= '0';
    const struct raft_client_answer answer = {
        .outcome = outcome, .index = 12, .term = 3, .result = {raw, strlen(result)}};
    struct history_record lines;
    assert_int_equal(ftruncate(file, 0), 0);
    history_begin(&call, &(struct asking){.kind = kind}, (struct raft_span){bytes, command_bytes},
                  &lines);
    history_end(&call, &lines, &answer);
    memset(output, 0, sizeof output);
    assert_true(pread(file, output, sizeof output - 1, 0) >= 0);
}

static size_t encode_kv(enum raft_kv_op op)
{
    const struct raft_kv_command command = {
        .op = op,
        .key = {"k", 1},
        .expected = {"old", op == RAFT_KV_CAS ? 3 : 0},
        .value = {"new", op == RAFT_KV_PUT || op == RAFT_KV_CAS ? 3 : 0}};
    return raft_kv_encode(&command, bytes, sizeof bytes);
}

static size_t encode_queue(enum raft_queue_op op)
{
    const struct raft_queue_command command = {
        .op = op, .topic = {"q", 1}, .message = {"m", op == RAFT_QUEUE_PUT ? 1 : 0}};
    return raft_queue_encode(&command, bytes, sizeof bytes);
}

static void each_answer_is_recorded_with_its_meaning(void **state)
{
    static const struct {
        int op;
        const char *result;
        const char *call;
        const char *answer;
    } cases[] = {
        {RAFT_KV_PUT, "0", "'cluster':'demo','verb':'put','key':'k','value':'new'}", "'ok'"},
        {RAFT_KV_PUT, "3", "'put'", "'failed'"},
        {RAFT_KV_PUT, "4", "'put'", "'unknown'"},
        {RAFT_KV_GET, "0v", "'verb':'get','key':'k'}", "'ok','value':'v'"},
        {RAFT_KV_GET, "0", "'get'", "'ok','value':''"},
        {RAFT_KV_GET, "1", "'get'", "'not_found'"},
        {RAFT_KV_DEL, "0", "'verb':'del','key':'k'}", "'ok'"},
        {RAFT_KV_CAS, "0", "'verb':'cas','key':'k','expected':'old','value':'new'}", "'ok'"},
        {RAFT_KV_CAS, "2v", "'cas'", "'mismatch','value':'v'"},
        {RAFT_QUEUE_PUT, "0", "'verb':'push','key':'q','value':'m'}", "'ok'"},
        {RAFT_QUEUE_PUT, "2", "'push'", "'failed'"},
        {RAFT_QUEUE_GET, "0m", "'verb':'pop','key':'q'}", "'ok','value':'m'"},
        {RAFT_QUEUE_GET, "2", "'pop'", "'failed'"},
        {RAFT_QUEUE_GET, "3", "'pop'", "'not_found'"},
        {RAFT_QUEUE_GET, "4", "'pop'", "'failed'"},
        {RAFT_QUEUE_GET, "5", "'pop'", "'unknown'"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        char answer[64];
        int op = cases[i].op;
        record(op <= RAFT_KV_CAS ? encode_kv((enum raft_kv_op)op)
                                 : encode_queue((enum raft_queue_op)op),
               RAFT_READ_NOT, RAFT_CLIENT_OK, cases[i].result);
        snprintf(answer, sizeof answer, "'status':%s,'index':12}\n", cases[i].answer);
        expect_output(cases[i].call);
        expect_output(answer);
    }
}

/* If an unknown outcome were recorded as failed, a correct cluster would be called wrong. */
static void only_a_refusal_is_recorded_as_failed(void **state)
{
    (void)state;
    record(encode_kv(RAFT_KV_PUT), RAFT_READ_NOT, RAFT_CLIENT_UNKNOWN, "0");
    expect_output("'status':'unknown'}");
    record(encode_kv(RAFT_KV_PUT), RAFT_READ_NOT, RAFT_CLIENT_NO_LEADER, "0");
    expect_output("'status':'failed'}");
    record(encode_kv(RAFT_KV_PUT), RAFT_READ_NOT, RAFT_CLIENT_REFUSED, "0");
    expect_output("'status':'failed'}");
    const struct raft_bank_command debit = {RAFT_BANK_DEBIT, 5};
    record(raft_bank_encode(&debit, bytes, sizeof bytes), RAFT_READ_NOT, RAFT_CLIENT_OK, "0");
    expect_output("'verb':'debit','amount':5}");
    expect_output("'status':'unknown'"); /* The result has no balance. */
}

static void what_cannot_be_judged_is_not_recorded(void **state)
{
    (void)state;
    record(encode_kv(RAFT_KV_GET), RAFT_READ_LOCAL, RAFT_CLIENT_OK, "0v");
    assert_string_equal(output, "");
    record(encode_queue(RAFT_QUEUE_CREATE), RAFT_READ_NOT, RAFT_CLIENT_OK, "0");
    assert_string_equal(output, "");
    view.cluster.lacks = RAFT_CAN_SHOW_VALUE;
    record(encode_kv(RAFT_KV_CAS), RAFT_READ_NOT, RAFT_CLIENT_OK, "2a text");
    view.cluster.lacks = 0;
    expect_output("'status':'mismatch'}");
}

/* Writes two lines for an operation: "VERB KEY [EXPECTED>]VALUE STATUS VALUE", with - for none. */
static void write_operation(const char *text)
{
    char verb[8], key[8], values[16], status[16], result[8];
    assert_int_equal(sscanf(text, "%7s %7s %15s %15s %7[^;]", verb, key, values, status, result),
                     5);
    char *value = strchr(values, '>');
    dprintf(file, "{\"call\":\"c\",\"verb\":\"%s\",\"key\":\"%c\",\"cluster\":\"%s\"", verb, key[0],
            key + 1);
    if (value != nullptr) {
        *value++ = '\0';
        dprintf(file, ",\"expected\":\"%s\",\"value\":\"%s\"", values, value);
    } else if (values[0] != '-') {
        dprintf(file, ",\"value\":\"%s\"", values);
    }
    dprintf(file, "}\n{\"answer\":\"c\",\"status\":\"%s\"", status);
    dprintf(file, result[0] != '-' ? ",\"value\":\"%s\"}\n" : "}\n", result);
}

/* Each operation ends before the next one begins. The rest of a key's word names a cluster. */
static int judge(const char *operations)
{
    assert_int_equal(ftruncate(file, 0), 0);
    assert_int_equal(lseek(file, 0, SEEK_SET), 0);
    for (const char *at = operations; at != nullptr; at = strchr(at, ';')) {
        at += *at == ';';
        write_operation(at);
    }
    output_begin();
    int code = history_judge(&call, path);
    output_end();
    return code;
}

static void histories_get_their_verdicts(void **state)
{
    static const struct {
        int code;
        const char *operations;
    } cases[] = {
        {0, "put a 1 ok -; del a - ok -; get a - not_found -; del a - not_found -"},
        {10, "put a 1 ok -; del a - ok -; get a - ok 1"},
        {10, "put a 1 ok -; get a - not_found -"},
        {10, "put a 1 ok -; del a - not_found -"},
        {10, "put a 1 ok -; del a - ok -; del a - ok -"},
        {0, "put a 1 ok -; get b - not_found -"},
        {0, "put a 1 ok -; get aother - not_found -"},
        /* A write with an unknown outcome may take effect at any later time, but only once. */
        {0, "put a 1 ok -; put a 2 unknown -; get a - ok 1; get a - ok 2"},
        {10, "put a 1 ok -; put a 2 unknown -; get a - ok 2; get a - ok 1"},
        {0, "put a 1 ok -; put a 2 failed -; get a - ok 1"},
        {0, "put a 1 ok -; get a - unknown -; get a - failed -"},
        {0, "put a 1 ok -; cas a 1>2 ok -; cas a 1>3 mismatch 2; get a - ok 2"},
        {10, "put a 1 ok -; cas a 1>2 ok -; cas a 1>3 ok -"},
        {10, "put a 1 ok -; cas a 1>2 ok -; get a - ok 1"},
        {10, "put a 1 ok -; put a 2 ok -; cas a 2>3 mismatch 1"},
        {0, "push q 1 ok -; push q 2 ok -; pop q - ok 1; pop q - ok 2; pop q - not_found -"},
        {10, "pop q - not_found -; push q 1 ok -; push q 2 ok -; pop q - ok 2"},
        {10, "pop q - not_found -; push q 1 ok -; pop q - ok 1; pop q - ok 1"},
        {10, "push q 1 ok -; push q 2 ok -; pop q - ok 2; pop q - ok 1; pop q - not_found -"},
        {10, "push q 1 ok -; push q 2 ok -; pop q - ok 2; pop q - ok 2; pop q - ok 1;"
             "pop q - not_found -"},
        {10, "push q 1 ok -; pop q - not_found -"},
        /* Data that no recorded client wrote was there before, or else nothing can be said. */
        {0, "get a - ok x; get a - ok x; put a 1 ok -; get a - ok 1"},
        {0, "cas a x>1 ok -; get a - ok 1"},
        {0, "cas a y>1 mismatch x; get a - ok x"},
        {0, "push q 1 ok -; pop q - ok x; pop q - ok x; pop q - ok 1"},
        {11, "get a - ok x; put a 1 ok -; get a - ok x"},
        /* It may also be a value that the record writes. */
        {11, "cas a y>x mismatch x"},
        {11, "del a - unknown -; del a - ok -"},
        {11, "get a - ok 1; put a 1 ok -"},
        {11, "cas a x>1 unknown -; get a - ok 1"},
        {0, "pop q - ok 1; push q 1 ok -"},
        {11, "push q 1 ok -; push q 2 ok -; pop q - ok 2"},
        {11, "push q 1 ok -; pop q - ok 1; pop q - ok 1; pop q - not_found -"},
        {10, "get a - not_found -; get a - ok 1; put a 1 ok -"},
        {10, "put a 1 ok -; get a - ok 2; put a 2 ok -"},
        {11, "del a - ok -"},
        {11, "put a 1 ok -; cas a 1>2 mismatch -"},
        {10, "put a 1 ok -; cas a 3>4 mismatch -; get a - not_found -"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        if (judge(cases[i].operations) != cases[i].code) {
            fail_msg("%s: not exit code %d: %s", cases[i].operations, cases[i].code, output);
        }
        const char *expected = "'ok':false,'result':'unknown'";
        if (cases[i].code == 0) {
            expected = "'ok':true,'result':'linearizable'";
        } else if (cases[i].code == 10) {
            expected = "'ok':false,'result':'not linearizable'";
        }
        expect_output(expected);
    }
}

static void a_wrong_key_counts_more_than_an_undecided_one(void **state)
{
    (void)state;
    assert_int_equal(judge("put a 1 ok -; del b - ok -; del c - ok -; get a - not_found -;"
                           "put d 1 unknown -; put d 2 failed -; put d 3 unknown -;"
                           "put d 4 unknown -"),
                     10);
    expect_output("'operations':7,'unknown_outcomes':3,'objects':4,'objects_wrong':1,"
                  "'objects_undecided':2,");
    expect_output("'lines 7 to 8: get a -> not_found'");
}

/* A correct app. Its values are 1 to 3; 0 = none. */
struct model {
    uint32_t value; /* of the key, or the balance */
    uint32_t first;
    uint32_t end;
    uint32_t messages[64];
};

struct request {
    enum { IDLE, SENT, EXECUTED } stage;
    enum raft_history_action action;
    uint32_t argument;
    uint32_t expected;
    uint32_t result;
    const char *status;
};

static void execute(struct model *app, struct request *request)
{
    enum raft_history_action action = request->action;
    request->result = app->value;
    request->status = "ok";
    if (action == RAFT_HISTORY_PUSH) {
        app->messages[app->end++] = request->argument;
    } else if (action == RAFT_HISTORY_POP) {
        request->result = app->first < app->end ? app->messages[app->first++] : 0;
        request->status = request->result != 0 ? "ok" : "not_found";
    } else if (action == RAFT_HISTORY_DEBIT && app->value < request->argument) {
        request->status = "refused";
    } else if (action >= RAFT_HISTORY_QUERY) {
        app->value += action == RAFT_HISTORY_CREDIT ? request->argument : 0;
        app->value -= action == RAFT_HISTORY_DEBIT ? request->argument : 0;
        request->result = app->value;
    } else if (action != RAFT_HISTORY_PUT && app->value == 0) {
        request->status = "not_found";
    } else if (action == RAFT_HISTORY_CAS && app->value != request->expected) {
        request->status = "mismatch";
    } else if (action != RAFT_HISTORY_GET) {
        app->value = action == RAFT_HISTORY_DEL ? 0 : request->argument;
    }
}

static void write_call(uint32_t client, const struct request *request)
{
    enum raft_history_action action = request->action;
    dprintf(file, "{\"call\":\"%u\",\"verb\":\"%s\",\"key\":\"k\",\"amount\":%u", client,
            raft_history_action_name(action), request->argument);
    if (action == RAFT_HISTORY_CAS) {
        dprintf(file, ",\"expected\":\"%u\"", request->expected);
    }
    bool has_value =
        action == RAFT_HISTORY_PUT || action == RAFT_HISTORY_CAS || action == RAFT_HISTORY_PUSH;
    dprintf(file, has_value ? ",\"value\":\"%u\"}\n" : "}\n", request->argument);
}

/* Three clients use an app that has data. Some answers are lost, some requests too. */
static void write_correct_run(struct raft_random *random, uint32_t first_action, uint32_t actions)
{
    struct request requests[3] = {0};
    struct model app = {.value = (uint32_t)raft_random_below(random, 4)};
    while (app.end < app.value) {
        app.messages[app.end++] = 1 + (uint32_t)raft_random_below(random, 3);
    }
    for (uint64_t steps = 6 + raft_random_below(random, 30); steps > 0; steps--) {
        uint32_t client = (uint32_t)raft_random_below(random, 3);
        struct request *request = &requests[client];
        if (request->stage == IDLE) {
            request->stage = SENT;
            request->action =
                (enum raft_history_action)(first_action + raft_random_below(random, actions));
            request->argument = 1 + (uint32_t)raft_random_below(random, 3);
            request->expected = 1 + (uint32_t)raft_random_below(random, 3);
            write_call(client, request);
        } else if (raft_random_below(random, 12) == 0) {
            request->stage = IDLE;
        } else if (request->stage == SENT) {
            request->stage = EXECUTED;
            execute(&app, request);
        } else {
            request->stage = IDLE;
            dprintf(file, "{\"answer\":\"%u\",\"status\":\"%s\",\"value\":\"%u\",\"balance\":%u}\n",
                    client, request->status, request->result, request->result);
        }
    }
}

static void a_correct_app_with_earlier_data_is_never_accused(void **state)
{
    static const uint32_t apps[][2] = {
        {RAFT_HISTORY_GET, 4}, {RAFT_HISTORY_PUSH, 2}, {RAFT_HISTORY_QUERY, 3}};
    (void)state;
    for (uint32_t seed = 0; seed < 1500; seed++) {
        struct raft_random random;
        raft_random_seed(&random, seed);
        assert_int_equal(ftruncate(file, 0), 0);
        assert_int_equal(lseek(file, 0, SEEK_SET), 0);
        write_correct_run(&random, apps[seed % 3][0], apps[seed % 3][1]);
        output_begin();
        int code = history_judge(&call, path);
        output_end();
        if (code == EXIT_VIOLATED) {
            fail_msg("seed %u: %s", seed, output);
        }
    }
}

/* Both forms of a value are the same value, and an answer belongs to the last call of its name. */
static void base64_and_text_are_compared(void **state)
{
    (void)state;
    for (int is_old = 0; is_old < 2; is_old++) {
        assert_int_equal(judge("put a 1 ok -; put a 2 ok -"), 0);
        dprintf(file,
                "{\"call\":\"c\",\"verb\":\"del\",\"key\":\"b\"}\n"
                "{\"call\":\"c\",\"verb\":\"get\",\"key_base64\":\"YQ==\"}\n"
                "{\"answer\":\"c\",\"status\":\"ok\",\"value_base64\":\"%s\"}\n",
                is_old ? "MQ==" : "Mg==");
        output_begin();
        int code = history_judge(&call, path);
        output_end();
        assert_int_equal(code, is_old ? EXIT_VIOLATED : EXIT_DONE);
        expect_output("'operations':4,'unknown_outcomes':1,'objects':2,");
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_answer_is_recorded_with_its_meaning),
        cmocka_unit_test(only_a_refusal_is_recorded_as_failed),
        cmocka_unit_test(what_cannot_be_judged_is_not_recorded),
        cmocka_unit_test(histories_get_their_verdicts),
        cmocka_unit_test(a_wrong_key_counts_more_than_an_undecided_one),
        cmocka_unit_test(a_correct_app_with_earlier_data_is_never_accused),
        cmocka_unit_test(base64_and_text_are_compared),
    };
    return cmocka_run_group_tests(tests, set_up, nullptr);
}
