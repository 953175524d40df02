/* SPDX-License-Identifier: MIT
 *
 * The checkers of client results and of recovery after faults, with correct and with wrong
 * histories.
 */
#include "node/sessions.h"
#include "unit/simulator/check/audit_fixture.h"

enum { NAME = RAFT_SESSION_NAME_BYTES };

struct command {
    uint8_t bytes[NAME + 64]; /* name, then the app's command */
    size_t length;
};

/* Makes the entry of command seq of client `who`. */
static struct command make_command(uint8_t who, uint8_t seq, enum raft_kv_op op, const char *value)
{
    struct command command = {.bytes = {[8] = who, [23] = seq}};
    struct raft_kv_command kv = {.op = op, .key = {"k", 1}, .value = {value, strlen(value)}};
    size_t bytes = raft_kv_encode(&kv, command.bytes + NAME, sizeof command.bytes - NAME);
    assert_true(bytes > 0);
    command.length = NAME + bytes;
    return command;
}

static struct raft_entry entry_of(const struct command *command, raft_index index)
{
    return (struct raft_entry){.index = index,
                               .term = 1,
                               .type = RAFT_ENTRY_COMMAND,
                               .bytes = (uint32_t)command->length,
                               .data = command->bytes};
}

static struct raft_check_call call_of(const struct command *command)
{
    return (struct raft_check_call){
        .name = raft_audit_name(command->bytes, command->length),
        .client = command->bytes[8],
        .seq = command->bytes[23],
        .command = {command->bytes + NAME, command->length - NAME},
    };
}

static void ask(struct fixture *f, const struct command *command, bool read)
{
    struct raft_check_call call = call_of(command);
    call.read = read;
    see(f, (struct raft_check_event){.kind = RAFT_ON_CALL, .call = &call});
}

/* The client receives a status and a value. */
static void answer(struct fixture *f, const struct command *command, bool read, raft_index index,
                   const char *result)
{
    struct raft_check_call call = call_of(command);
    call.read = read;
    call.outcome = RAFT_CHECK_DONE;
    call.index = index;
    call.result = (struct raft_span){result, 1 + strlen(result + 1)};
    see(f, (struct raft_check_event){.kind = RAFT_ON_RETURN, .call = &call});
}

/* The command is stored at an index, and n1 applies the entry. run: whether the app executes it. */
static void run(struct fixture *f, const struct command *command, raft_index index, bool ran)
{
    struct raft_entry entry = entry_of(command, index);
    store_all(f, entry);
    see(f, (struct raft_check_event){.kind = RAFT_ON_APPLY,
                                     .id = 1,
                                     .entry = &entry,
                                     .digest = index,
                                     .ran = ran,
                                     .result = {"", 1}});
    commit(f, 1, index);
}

static void begin_served(struct fixture *f)
{
    begin_led(f);
    apply(f, 1, make_entry(1, 1, nullptr), 1);
}

static const char done[] = "\0";
static const char missing[] = "\1";

static void a_correct_history_is_accepted(void **state)
{
    struct command put = make_command(1, 1, RAFT_KV_PUT, "a");
    struct command get = make_command(2, 1, RAFT_KV_GET, "");
    struct command del = make_command(1, 2, RAFT_KV_DEL, "");
    struct command late = make_command(2, 2, RAFT_KV_GET, "");
    struct fixture f;
    (void)state;
    begin_served(&f);
    ask(&f, &put, false);
    ask(&f, &get, false);
    run(&f, &get, 2, true);
    run(&f, &put, 3, true);
    answer(&f, &put, false, 3, done);
    answer(&f, &get, false, 2, missing);
    ask(&f, &late, true);
    ask(&f, &del, false);
    run(&f, &del, 4, true);
    answer(&f, &del, false, 4, done);
    answer(&f, &late, true, 3, "\0a");
    expect_fine(&f);
    end(&f);
}

/* A copy of a command is stored but not executed: it gets the result of the first one. */
static void a_copy_that_is_not_executed_is_accepted(void **state)
{
    struct command first = make_command(1, 1, RAFT_KV_DEL, "");
    struct command other = make_command(2, 1, RAFT_KV_PUT, "b");
    struct fixture f;
    (void)state;
    begin_served(&f);
    ask(&f, &first, false);
    ask(&f, &other, false);
    run(&f, &first, 2, true);
    run(&f, &other, 3, true);
    run(&f, &first, 4, false);
    answer(&f, &other, false, 3, done);
    answer(&f, &first, false, 4, missing);
    expect_fine(&f);
    end(&f);
}

static void a_command_that_is_executed_twice(void **state)
{
    struct command put = make_command(1, 1, RAFT_KV_PUT, "a");
    struct fixture f;
    (void)state;
    begin_served(&f);
    ask(&f, &put, false);
    run(&f, &put, 2, true);
    run(&f, &put, 3, true);
    expect_broken(&f, "exactly once");
    end(&f);
}

static void an_answer_to_a_command_that_was_never_executed(void **state)
{
    struct command put = make_command(1, 1, RAFT_KV_PUT, "a");
    struct fixture f;
    (void)state;
    begin_served(&f);
    ask(&f, &put, false);
    run(&f, &put, 2, false);
    answer(&f, &put, false, 2, done);
    expect_broken(&f, "exactly once");
    end(&f);
}

static void an_answer_with_another_clients_entry(void **state)
{
    struct command put = make_command(1, 1, RAFT_KV_PUT, "a");
    struct command other = make_command(2, 1, RAFT_KV_PUT, "b");
    struct fixture f;
    (void)state;
    begin_served(&f);
    ask(&f, &put, false);
    run(&f, &other, 2, true);
    answer(&f, &put, false, 2, done);
    expect_broken(&f, "exactly once");
    end(&f);
}

/* Its command has run, so only the index is wrong. */
static void an_answer_with_the_index_of_another_command(void **state)
{
    struct command first = make_command(1, 1, RAFT_KV_PUT, "a");
    struct command other = make_command(2, 1, RAFT_KV_PUT, "b");
    struct fixture f;
    (void)state;
    begin_served(&f);
    ask(&f, &first, false);
    ask(&f, &other, false);
    run(&f, &first, 2, true);
    run(&f, &other, 3, true);
    answer(&f, &first, false, 3, done);
    expect_broken(&f, "exactly once");
    end(&f);
}

/* The key has the value "a". After each command, a read must give what a map would have. */
static void each_command_has_one_result(void **state)
{
    static const struct {
        enum raft_kv_op op;
        const char *expected;
        char result[3];
        char read[3];
    } rows[] = {{RAFT_KV_PUT, "", {RAFT_KV_OK}, {RAFT_KV_OK, 'b'}},
                {RAFT_KV_GET, "", {RAFT_KV_OK, 'a'}, {RAFT_KV_OK, 'a'}},
                {RAFT_KV_DEL, "", {RAFT_KV_OK}, {RAFT_KV_NOT_FOUND}},
                {RAFT_KV_CAS, "a", {RAFT_KV_OK}, {RAFT_KV_OK, 'b'}},
                {RAFT_KV_CAS, "b", {RAFT_KV_MISMATCH, 'a'}, {RAFT_KV_OK, 'a'}}};
    enum { ROWS = sizeof rows / sizeof rows[0] };
    struct command put = make_command(1, 1, RAFT_KV_PUT, "a");
    struct command get = make_command(1, 3, RAFT_KV_GET, "");
    (void)state;
    for (size_t i = 0; i < ROWS * ROWS; i++) {
        size_t row = i / ROWS;
        size_t told = i % ROWS; /* The answers are those of this row. */
        struct command command = make_command(1, 2, RAFT_KV_GET, "");
        struct raft_kv_command kv = {.op = rows[row].op, .key = {"k", 1}};
        struct fixture f;
        kv.value = (struct raft_span){"b", kv.op == RAFT_KV_PUT || kv.op == RAFT_KV_CAS};
        kv.expected = (struct raft_span){rows[row].expected, strlen(rows[row].expected)};
        command.length = NAME + raft_kv_encode(&kv, command.bytes + NAME, 64);
        assert_true(command.length > NAME);
        begin_served(&f);
        ask(&f, &put, false);
        run(&f, &put, 2, true);
        answer(&f, &put, false, 2, done);
        ask(&f, &command, false);
        run(&f, &command, 3, true);
        answer(&f, &command, false, 3, rows[told].result);
        ask(&f, &get, true);
        answer(&f, &get, true, 3, rows[told].read);
        if (memcmp(rows[row].result, rows[told].result, 3) == 0 &&
            memcmp(rows[row].read, rows[told].read, 3) == 0) {
            expect_fine(&f);
        } else {
            expect_broken(&f, "linearizability");
        }
        end(&f);
    }
}

static void a_wrong_result(void **state)
{
    struct command put = make_command(1, 1, RAFT_KV_PUT, "a");
    struct command get = make_command(1, 2, RAFT_KV_GET, "");
    struct fixture f;
    (void)state;
    begin_served(&f);
    ask(&f, &put, false);
    run(&f, &put, 2, true);
    answer(&f, &put, false, 2, done);
    ask(&f, &get, false);
    run(&f, &get, 3, true);
    answer(&f, &get, false, 3, "\0b");
    expect_broken(&f, "linearizability");
    assert_non_null(strstr(f.audit->failure, "these operations conflict; client 1: get"));
    end(&f);
}

/* No put wrote the value that is read, but the search cannot try all orders of 24 puts. */
static void a_search_that_gives_up_claims_no_order(void **state)
{
    struct command puts[24];
    struct command get = make_command(25, 1, RAFT_KV_GET, "");
    struct fixture f;
    (void)state;
    begin_served(&f);
    f.audit->states_max = 10000;
    for (uint8_t i = 0; i < 24; i++) {
        puts[i] = make_command(i + 1, 1, RAFT_KV_PUT, (char[]){(char)('A' + i), 0});
        ask(&f, &puts[i], false);
    }
    for (uint8_t i = 0; i < 24; i++) {
        run(&f, &puts[i], i + 2u, true);
        answer(&f, &puts[i], false, i + 2u, done);
    }
    ask(&f, &get, true);
    answer(&f, &get, true, 25, "\0z");
    expect_broken(&f, "linearizability");
    assert_non_null(strstr(f.audit->failure, "; the search for another order gave up"));
    end(&f);
}

/* A read that began after a write was answered must not return the old value. */
static void a_stale_read(void **state)
{
    struct command put = make_command(1, 1, RAFT_KV_PUT, "a");
    struct command get = make_command(2, 1, RAFT_KV_GET, "");
    struct fixture f;
    (void)state;
    begin_served(&f);
    ask(&f, &put, false);
    run(&f, &put, 2, true);
    answer(&f, &put, false, 2, done);
    ask(&f, &get, true);
    answer(&f, &get, true, 1, missing);
    expect_broken(&f, "linearizability");
    end(&f);
}

static void a_read_at_an_index_that_is_not_applied(void **state)
{
    struct command get = make_command(2, 1, RAFT_KV_GET, "");
    struct fixture f;
    (void)state;
    begin_served(&f);
    ask(&f, &get, true);
    answer(&f, &get, true, 2, missing);
    expect_broken(&f, "linearizability");
    end(&f);
}

/* All faults end, and all entries up to 2 are applied on every node. */
static void heal(struct fixture *f, bool progress, raft_id lame)
{
    begin_led(f);
    for (raft_id id = 1; id <= 3; id++) {
        apply(f, id, make_entry(1, 1, nullptr), 1);
    }
    see(f, (struct raft_check_event){.kind = RAFT_ON_HEALED, .set = 7});
    for (raft_id id = 1; progress && id <= 3; id++) {
        store(f, id, make_entry(2, 1, "a"));
    }
    for (raft_id id = 1; progress && id <= 3; id++) {
        if (id == lame) {
            continue;
        }
        apply(f, id, make_entry(2, 1, "a"), 2);
        commit(f, id, 2);
    }
}

static void a_healed_cluster_that_works(void **state)
{
    struct fixture f;
    (void)state;
    heal(&f, true, 0);
    show(&f, RAFT_ON_DUE, 0, 2);
    expect_fine(&f);
    end(&f);
}

static void a_healed_cluster_without_progress(void **state)
{
    struct fixture f;
    (void)state;
    heal(&f, false, 0);
    show(&f, RAFT_ON_DUE, 0, 1);
    expect_broken(&f, "liveness");
    end(&f);
}

static void a_healed_cluster_without_a_leader(void **state)
{
    struct fixture f;
    (void)state;
    heal(&f, true, 0);
    become(&f, 3, RAFT_ROLE_CANDIDATE, 2);
    show(&f, RAFT_ON_DUE, 0, 2);
    expect_broken(&f, "liveness");
    end(&f);
}

static void a_healed_node_that_stays_behind(void **state)
{
    struct fixture f;
    (void)state;
    heal(&f, true, 3);
    show(&f, RAFT_ON_DUE, 0, 2);
    expect_broken(&f, "catch-up");
    end(&f);
}

static void a_healed_node_that_is_down(void **state)
{
    struct fixture f;
    (void)state;
    heal(&f, true, 0);
    show(&f, RAFT_ON_CRASH, 3, 0);
    show(&f, RAFT_ON_DUE, 0, 2);
    expect_broken(&f, "catch-up");
    end(&f);
}

/* The read is answered last with an older index, which must not lower the limit for the put. */
static void a_command_must_run_after_each_operation_that_was_answered_before(void **state)
{
    struct command first = make_command(1, 1, RAFT_KV_PUT, "a");
    struct command second = make_command(2, 1, RAFT_KV_PUT, "b");
    struct command get = make_command(3, 1, RAFT_KV_GET, "");
    struct fixture f;
    (void)state;
    begin_served(&f);
    ask(&f, &get, true);
    ask(&f, &first, false);
    run(&f, &second, 2, true);
    run(&f, &first, 3, true);
    answer(&f, &first, false, 3, done);
    answer(&f, &get, true, 1, missing);
    ask(&f, &second, false);
    answer(&f, &second, false, 2, done);
    assert_string_equal(f.audit->failure + f.audit->finding,
                        "client 2: command 1 at 2 took effect before an operation that was "
                        "answered earlier, though another order would explain it");
    end(&f);
}

/* The log ends with "b", but the read gets "a". The other order of the puts would explain that. */
static void the_search_gets_the_values_and_results_of_the_operations(void **state)
{
    struct command first = make_command(1, 1, RAFT_KV_PUT, "a");
    struct command second = make_command(2, 1, RAFT_KV_PUT, "b");
    struct command del = make_command(3, 1, RAFT_KV_DEL, "");
    struct command get = make_command(3, 2, RAFT_KV_GET, "");
    struct fixture f;
    (void)state;
    begin_served(&f);
    ask(&f, &del, false);
    run(&f, &del, 2, true);
    answer(&f, &del, false, 2, missing);
    ask(&f, &first, false);
    ask(&f, &second, false);
    run(&f, &first, 3, true);
    run(&f, &second, 4, true);
    answer(&f, &first, false, 3, done);
    answer(&f, &second, false, 4, done);
    ask(&f, &get, true);
    answer(&f, &get, true, 4, "\0a");
    assert_string_equal(f.audit->failure + f.audit->finding,
                        "client 3: command 2 at 4 has a different result than a key-value map "
                        "would return, though another order would explain it");
    end(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_correct_history_is_accepted),
        cmocka_unit_test(a_copy_that_is_not_executed_is_accepted),
        cmocka_unit_test(a_command_that_is_executed_twice),
        cmocka_unit_test(an_answer_to_a_command_that_was_never_executed),
        cmocka_unit_test(an_answer_with_another_clients_entry),
        cmocka_unit_test(an_answer_with_the_index_of_another_command),
        cmocka_unit_test(each_command_has_one_result),
        cmocka_unit_test(a_wrong_result),
        cmocka_unit_test(a_search_that_gives_up_claims_no_order),
        cmocka_unit_test(a_stale_read),
        cmocka_unit_test(a_read_at_an_index_that_is_not_applied),
        cmocka_unit_test(a_healed_cluster_that_works),
        cmocka_unit_test(a_healed_cluster_without_progress),
        cmocka_unit_test(a_healed_cluster_without_a_leader),
        cmocka_unit_test(a_healed_node_that_stays_behind),
        cmocka_unit_test(a_healed_node_that_is_down),
        cmocka_unit_test(a_command_must_run_after_each_operation_that_was_answered_before),
        cmocka_unit_test(the_search_gets_the_values_and_results_of_the_operations),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
