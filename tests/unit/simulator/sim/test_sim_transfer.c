/* SPDX-License-Identifier: MIT
 *
 * A node that was away gets the state of the others over bad links, in virtual time, while clients
 * write. Each link has a limit for the time, and one for the bytes that are sent.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "app/kv.h"
#include "sim/internal.h"

constexpr int MS = 1000;
constexpr int SECOND = 1000 * MS;
constexpr int NODES = 3;
constexpr int VALUE = 1000 * 1000;

/* The quality of all links, and the limits of a transfer. */
struct quality {
    const char *name;
    uint32_t delay_ms;
    uint32_t jitter_ms;
    uint32_t loss; /* percent, as the next two */
    uint32_t copies;
    uint32_t large_loss; /* of packets above 1400 bytes */
    uint32_t rate;       /* bytes per ms; 0 = no limit */
    uint32_t megabytes;  /* of the state */
    uint32_t seconds;
    uint32_t sent; /* bytes of chunks, in percent of the image */
};

static void put(struct raft_sim *sim, raft_id leader, uint32_t key)
{
    static uint8_t value[VALUE];
    static uint8_t command[RAFT_KV_COMMAND_BYTES_MAX];
    memset(value, (int)key, sizeof value);
    const struct raft_kv_command kv = {
        .op = RAFT_KV_PUT, .key = {&key, sizeof key}, .value = {value, sizeof value}};
    size_t size = raft_kv_encode(&kv, command, sizeof command);
    struct raft_sim_answer answer = raft_sim_call(sim, leader, (struct raft_span){command, size});
    assert_int_equal(answer.status, RAFT_REPLY_OK);
}

static struct raft_node_status status_of(struct raft_sim *sim, raft_id id)
{
    struct raft_node_status status;
    raft_node_status(raft_sim_node(sim, id), &status);
    return status;
}

static void take_snapshots(struct raft_sim *sim, raft_id away)
{
    for (raft_id id = 1; id <= NODES; id++) {
        raft_index index;
        if (id != away) {
            assert_int_equal(raft_node_snapshot(raft_sim_node(sim, id), 0, &index), RAFT_OK);
        }
    }
    raft_sim_run(sim, raft_sim_now(sim) + SECOND);
}

static void set_quality(struct raft_sim *sim, const struct quality *quality)
{
    struct raft_sim_options *options = &sim->options;
    options->delay_min = (quality->delay_ms - quality->jitter_ms) * MS + 100;
    options->delay_max = (quality->delay_ms + quality->jitter_ms) * MS + 100;
    options->loss_permille = 10 * quality->loss;
    options->duplicate_permille = 10 * quality->copies;
    options->mtu_bytes = 1400;
    options->mtu_permille = 10 * quality->large_loss;
    options->rate = quality->rate;
}

/* Makes a cluster with a state, and one node that was away all the time. */
static struct raft_sim *make_cluster(const struct quality *quality, raft_id *away)
{
    struct raft_sim_options options;
    raft_sim_options_init(&options, NODES, 5);
    options.election_timeout = quality->delay_ms < 500 ? SECOND / 2 : 5 * SECOND;
    options.heartbeat_interval = options.election_timeout / 10;
    options.disk_min = 50;
    options.disk_max = 200;
    struct raft_sim *sim = raft_sim_create(&options);
    for (raft_id id = 1; id <= NODES; id++) {
        raft_sim_start(sim, id);
    }
    raft_id leader = raft_sim_elect(sim);
    *away = leader % NODES + 1;
    raft_sim_crash(sim, *away, 0);
    for (uint32_t key = 0; key < quality->megabytes; key++) {
        put(sim, leader, key);
    }
    return sim;
}

static void run_transfer(const struct quality *quality)
{
    const struct raft_sim_workload workload = {.clients = 4, .client_timeout = SECOND};
    struct raft_sim_counts counts;
    raft_id away;
    struct raft_sim *sim = make_cluster(quality, &away);
    take_snapshots(sim, away);
    raft_sim_counts(sim, &counts);
    raft_index target = counts.committed;
    set_quality(sim, quality);
    raft_sim_start_workload(sim, &workload);
    raft_sim_start(sim, away);
    raft_time begin = raft_sim_now(sim);
    raft_time end = begin + (raft_time)quality->seconds * SECOND;
    while (status_of(sim, away).applied < target && raft_sim_failure(sim) == nullptr &&
           raft_sim_now(sim) < end) {
        raft_sim_run(sim, raft_sim_now(sim) + 10 * MS);
    }
    raft_sim_counts(sim, &counts);
    uint64_t sent = counts.chunks * 100 / ((uint64_t)quality->megabytes * VALUE);
    printf("%-32s %5.1f s, %llu %% of the bytes\n", quality->name,
           (double)(raft_sim_now(sim) - begin) / SECOND, (unsigned long long)sent);
    assert_null(raft_sim_failure(sim));
    assert_true(raft_sim_now(sim) < end);
    assert_in_range(sent, 100, quality->sent);
    raft_sim_destroy(&sim);
}

static void a_state_arrives_over_any_link(void **state)
{
    static const struct quality qualities[] = {
        {"a good link", 0, 0, 0, 0, 0, 0, 8, 1, 110},
        {"delay=60ms", 60, 0, 0, 0, 0, 0, 8, 5, 110},
        {"delay=60ms loss=20%", 60, 0, 20, 0, 0, 0, 8, 15, 150},
        {"delay=1s", 1000, 0, 0, 0, 0, 0, 4, 60, 110},
        {"loss=50%", 1, 0, 50, 0, 0, 0, 8, 10, 250},
        {"delay=20ms jitter=20ms dup=20%", 20, 20, 0, 20, 0, 0, 8, 10, 150},
        {"clusters/lossy.yaml", 10, 5, 20, 10, 0, 0, 8, 10, 170},
        {"1 MB/s, delay=20ms", 20, 0, 0, 0, 0, 1000, 8, 12, 120},
        {"100 KB/s", 1, 0, 0, 0, 0, 100, 2, 30, 120},
        {"large packets are lost", 20, 0, 10, 0, 90, 0, 4, 10, 170},
    };
    (void)state;
    for (size_t i = 0; i < sizeof qualities / sizeof qualities[0]; i++) {
        run_transfer(&qualities[i]);
    }
}

/* A round trip takes longer than two heartbeats. Nothing is lost, so entries are not sent again. */
static void entries_are_sent_once_over_a_long_link(void **state)
{
    static const struct quality quality = {.delay_ms = 90, .megabytes = 16};
    struct raft_sim_counts before;
    struct raft_sim_counts after;
    raft_id away;
    (void)state;
    struct raft_sim *sim = make_cluster(&quality, &away);
    set_quality(sim, &quality);
    raft_sim_counts(sim, &before);
    raft_sim_start(sim, away);
    while (status_of(sim, away).applied < before.committed && raft_sim_failure(sim) == nullptr) {
        raft_sim_run(sim, raft_sim_now(sim) + 10 * MS);
    }
    raft_sim_counts(sim, &after);
    printf("%llu sent\n", (unsigned long long)(after.bytes - before.bytes));
    assert_null(raft_sim_failure(sim));
    assert_int_equal(after.chunks, 0);
    assert_in_range(after.bytes - before.bytes, 16 * VALUE, 20 * VALUE);
    raft_sim_destroy(&sim);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_state_arrives_over_any_link),
        cmocka_unit_test(entries_are_sent_once_over_a_long_link),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
