/* SPDX-License-Identifier: MIT
 *
 * The requests of load and bench, the percentiles of their latencies, and the ids of clients.
 */
#include "app/bank.h"
#include "app/kv.h"
#include "app/queue.h"
#include "data/ask.h"
#include "data/bench_clients.h"
#include "data/client_keys.h"
#include "data/latency.h"
#include "data/workload.h"
#include "supervisor/spawn.h"
#include "unit/files_fixture.h"
#include "unit/output_fixture.h"
#include <pthread.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

static struct raft_span encode(const char *app, uint64_t number)
{
    static uint8_t bytes[1024];
    return workload_encode(&(struct workload){app, "name", .value = {"value", 5}}, number, bytes,
                           sizeof bytes);
}

static void each_app_gets_its_reads_and_writes(void **state)
{
    static const enum raft_queue_op ops[] = {RAFT_QUEUE_TOPICS, RAFT_QUEUE_CREATE, RAFT_QUEUE_PUT,
                                             RAFT_QUEUE_GET,    RAFT_QUEUE_PUT,    RAFT_QUEUE_GET};
    struct raft_kv_command kv;
    struct raft_bank_command bank;
    struct raft_queue_command queue;
    (void)state;
    for (uint64_t number = 0; number < sizeof ops / sizeof ops[0]; number++) {
        bool reads = number == WORKLOAD_READ;
        assert_true(raft_kv_decode(encode("kv", number), &kv));
        assert_int_equal(kv.op, reads ? RAFT_KV_GET : RAFT_KV_PUT);
        assert_true(kv.key.bytes == 4 && kv.value.bytes == (reads ? 0 : 5));
        assert_true(raft_bank_decode(encode("bank", number), &bank));
        assert_int_equal(bank.op, reads ? RAFT_BANK_QUERY : RAFT_BANK_CREDIT);
        assert_int_equal(bank.amount, !reads);
        assert_true(raft_queue_decode(encode("queue", number), &queue));
        assert_int_equal(queue.op, ops[number]);
        assert_int_equal(queue.message.bytes, queue.op == RAFT_QUEUE_PUT ? 5 : 0);
    }
}

static void an_error_of_the_store_is_no_success(void **state)
{
    static const struct {
        const char *app;
        uint64_t number;
        uint8_t status;
        enum raft_client_outcome before, after;
    } cases[] = {
        {"kv", 1, RAFT_KV_OK, RAFT_CLIENT_OK, RAFT_CLIENT_OK},
        {"kv", 1, RAFT_KV_BAD, RAFT_CLIENT_OK, RAFT_CLIENT_REFUSED},
        {"kv", 1, RAFT_KV_NOT_FOUND, RAFT_CLIENT_OK, RAFT_CLIENT_REFUSED},
        {"kv", WORKLOAD_READ, RAFT_KV_NOT_FOUND, RAFT_CLIENT_OK, RAFT_CLIENT_OK},
        {"kv", WORKLOAD_READ, RAFT_KV_BAD, RAFT_CLIENT_OK, RAFT_CLIENT_REFUSED},
        {"kv", 1, RAFT_KV_BAD, RAFT_CLIENT_UNKNOWN, RAFT_CLIENT_UNKNOWN},
        {"queue", 3, RAFT_QUEUE_EMPTY, RAFT_CLIENT_OK, RAFT_CLIENT_OK},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct raft_client_answer answer = {.outcome = cases[i].before,
                                            .result = {&cases[i].status, 1}};
        workload_check(&(struct workload){.app = cases[i].app}, cases[i].number, &answer);
        assert_int_equal(answer.outcome, cases[i].after);
    }
}

static void a_failure_has_the_text_of_the_node(void **state)
{
    char text[ASK_REASON_BYTES];
    struct raft_client_answer answer = {RAFT_CLIENT_REFUSED, RAFT_REPLY_BUSY, .why = "busy"};
    (void)state;
    ask_describe_failure(&answer, text);
    assert_string_equal(text, "busy");
    snprintf(answer.said, sizeof answer.said, "full");
    ask_describe_failure(&answer, text);
    assert_string_equal(text, "busy: full");
    answer.outcome = RAFT_CLIENT_NO_LEADER;
    ask_describe_failure(&answer, text);
    assert_string_equal(text, "full");
}

static void a_percentile_is_the_latency_of_its_rank(void **state)
{
    static struct latency low, high;
    (void)state;
    assert_int_equal(latency_at(&low, 500), 0);
    for (uint64_t us = 101; us > 0; us--) {
        latency_add(us > 30 ? &high : &low, us);
    }
    assert_int_equal(latency_at(&low, 500), 15);
    latency_merge(&low, &high);
    assert_true(low.count == 101 && low.max_us == 101);
    assert_int_equal(latency_at(&low, 1), 1);
    assert_int_equal(latency_at(&low, 500), 51);
    assert_int_equal(latency_at(&low, 990), 100);
    assert_int_equal(latency_at(&low, 999), 101);
    latency_merge(&low, &(struct latency){.count = 0});
    assert_int_equal(latency_at(&low, 1000), 101);
}

static void a_percentile_is_never_too_low_and_the_maximum_is_exact(void **state)
{
    static struct latency latency;
    (void)state;
    for (uint64_t us = 1; us < UINT64_C(1) << (LATENCY_BITS_MAX - 1); us += us / 37 + 1) {
        memset(&latency, 0, sizeof latency);
        latency_add(&latency, us);
        assert_int_equal(latency_at(&latency, 500), us);
        latency_add(&latency, UINT64_C(1) << 50);
        assert_in_range(latency_at(&latency, 500), us, us + us / 64);
        assert_int_equal(latency_at(&latency, 501), UINT64_C(1) << 50);
    }
}

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t has_sent = PTHREAD_COND_INITIALIZER;
static uint64_t sent[2][BENCH_KINDS]; /* by the digit of the key */
static bool has_wrong_request;

/* These two replace the functions of ask.c. The reads of the second client fail. */
int ask_open_client(struct call *call, const struct client_id *id, struct raft_client **client)
{
    (void)call, (void)id, (void)client;
    return EXIT_DONE;
}

void ask_send(struct raft_client *client, struct raft_span command, enum raft_read_kind kind,
              const struct raft_client_target *target, struct raft_client_answer *answer)
{
    struct raft_kv_command kv;
    (void)client;
    bool is_good = raft_kv_decode(command, &kv) && kv.key.bytes == 7 && target->only == 4 &&
                   kind == (kv.op == RAFT_KV_GET ? RAFT_READ_INDEX : RAFT_READ_NOT) &&
                   kv.value.bytes == (kv.op == RAFT_KV_GET ? 0 : 5);
    bool is_second = is_good && memcmp(kv.key.data, "bench-2", 7) == 0;
    *answer = (struct raft_client_answer){.result = {"", 1}, .why = "no leader"};
    answer->outcome = is_second && kind != RAFT_READ_NOT ? RAFT_CLIENT_NO_LEADER : RAFT_CLIENT_OK;
    pthread_mutex_lock(&lock);
    has_wrong_request |= !is_good;
    sent[is_second][kind == RAFT_READ_NOT ? BENCH_WRITE : BENCH_READ]++;
    pthread_cond_signal(&has_sent);
    pthread_mutex_unlock(&lock);
}

static void bench_counts_each_request_but_the_first_writes_once(void **state)
{
    static struct raft_view view = {.cluster.app = "kv"};
    static struct call call = {.view = &view};
    static struct bench_stats stats;
    const struct bench_plan plan = {.clients = 2,
                                    .outstanding = 2,
                                    .outstanding_max = 2,
                                    .value_bytes = 5,
                                    .reads_percent = 50,
                                    .for_ms = 3600000,
                                    .target.only = 4};
    (void)state;
    struct bench *bench = bench_start(&call, &plan);
    pthread_mutex_lock(&lock);
    while ((sent[0][BENCH_READ] == 0 || sent[1][BENCH_READ] == 0) && !has_wrong_request) {
        pthread_cond_wait(&has_sent, &lock);
    }
    pthread_mutex_unlock(&lock);
    assert_int_equal(bench_stop(bench), 0);
    bench_take(bench, &stats);
    assert_false(has_wrong_request);
    assert_int_equal(stats.latencies[BENCH_WRITE].count,
                     sent[0][BENCH_WRITE] + sent[1][BENCH_WRITE] - 2);
    assert_int_equal(stats.latencies[BENCH_READ].count, sent[0][BENCH_READ]);
    assert_int_equal(stats.failed, sent[1][BENCH_READ]);
    assert_string_equal(stats.why, "no leader");
    bench_take(bench, &stats);
    assert_true(stats.failed == 0 && stats.latencies[BENCH_WRITE].count == 0);
    bench_free(&bench);
}

/* Takes an identity in another process, because a process does not see its own locks. */
static struct client_id take_elsewhere(const struct call *call)
{
    struct client_id id;
    int fd = -1;
    pid_t pid = raft_spawn_worker(&fd);
    if (pid == 0) {
        client_id_take(call, &id);
        _exit(write(fd, &id, sizeof id) < 0);
    }
    assert_int_equal(read(fd, &id, sizeof id), sizeof id);
    assert_true(close(fd) == 0 && waitpid(pid, nullptr, 0) == pid);
    return id;
}

/* A number that is used twice would make the cluster skip a command. `load` uses many numbers. */
static void a_client_is_used_again_with_much_higher_numbers(void **state)
{
    static struct call call;
    struct client_id first;
    char path[PATH_MAX];
    (void)state;
    temp_folder(call.paths.data);
    client_id_take(&call, &first);
    struct client_id second = take_elsewhere(&call);
    struct client_id second_again = take_elsewhere(&call);
    client_id_release(&first);
    struct client_id first_again = take_elsewhere(&call);
    raft_paths_clients(&call.paths, path, sizeof path);
    assert_true(unlink(path) == 0 && rmdir(call.paths.data) == 0);

    assert_memory_not_equal(second.client, first.client, sizeof first.client);
    assert_memory_equal(first_again.client, first.client, sizeof first.client);
    assert_memory_equal(second_again.client, second.client, sizeof first.client);
    assert_true(first.seq == 1 && second.seq == 1);
    assert_true(first_again.seq > UINT32_MAX && second_again.seq == first_again.seq);
}

static void two_runs_never_share_keys(void **state)
{
    static struct call call;
    struct client_keys keys = {0};
    char path[PATH_MAX + 16];
    (void)state;
    temp_folder(call.paths.data);
    uint64_t first = client_keys_take(&call, 10);
    uint64_t second = client_keys_next(&call, &keys);
    uint64_t third = client_keys_take(&call, 1);
    keys.next = keys.end;
    uint64_t fourth = client_keys_next(&call, &keys);
    snprintf(path, sizeof path, "%s/client-keys", call.paths.data);
    assert_true(unlink(path) == 0 && rmdir(call.paths.data) == 0);

    assert_in_range(first, 1000001, INT32_MAX);
    assert_int_equal(second, first + 10);
    assert_int_equal(third, second + 4096);
    assert_int_equal(fourth, third + 1);
    assert_in_range(client_keys_take(&call, 1), 1000001, INT32_MAX); /* without the folder */
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_app_gets_its_reads_and_writes),
        cmocka_unit_test(an_error_of_the_store_is_no_success),
        cmocka_unit_test(a_failure_has_the_text_of_the_node),
        cmocka_unit_test(a_percentile_is_the_latency_of_its_rank),
        cmocka_unit_test(a_percentile_is_never_too_low_and_the_maximum_is_exact),
        cmocka_unit_test(bench_counts_each_request_but_the_first_writes_once),
        cmocka_unit_test(two_runs_never_share_keys),
        cmocka_unit_test(a_client_is_used_again_with_much_higher_numbers),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
