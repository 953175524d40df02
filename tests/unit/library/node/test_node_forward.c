/* SPDX-License-Identifier: MIT
 *
 * Commands that a follower forwards to the leader, on a simulated cluster.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "base/bytes.h"
#include "sim/pause.h"
#include "sim/sim.h"

enum {
    NODES = 3,
    SECOND = 1000 * 1000,
    COMMANDS_MAX = 2048,
    COMMAND_BYTES = 5,
    LARGE_BYTES = 3000,
    LARGE_RESULT_BYTES = 60000
};

/* The commands of each node that were answered with "unknown". */
static uint8_t given_up[NODES + 1][COMMANDS_MAX];

static size_t result_bytes;  /* of each command but the first one of a node */
static uint32_t large_every; /* so many commands there is a large one; 0 = never */

/* Notes which commands ran: those of one node must run once each, and in their order. Only one that
 * was given up may still run later. */
struct tally {
    struct raft_app app; /* first */
    uint32_t last[NODES + 1];
    uint8_t ran[NODES + 1][COMMANDS_MAX];
};

static size_t apply(struct raft_app *app, raft_index index, struct raft_span command, void *result)
{
    struct tally *tally = (struct tally *)app;
    const uint8_t *bytes = command.data;
    uint32_t number = (uint32_t)raft_bytes_get(bytes + 1, 4);
    (void)index;
    assert_int_equal(tally->ran[bytes[0]][number], 0);
    assert_true(number > tally->last[bytes[0]] || given_up[bytes[0]][number] == 1);
    tally->last[bytes[0]] = number;
    tally->ran[bytes[0]][number] = 1;
    memset(result, 0, result_bytes);
    memcpy(result, command.data, COMMAND_BYTES);
    return number > 1 ? result_bytes : COMMAND_BYTES;
}

static size_t query(const struct raft_app *app, struct raft_span command, void *result)
{
    (void)app;
    (void)command;
    (void)result;
    return 0;
}

static uint64_t digest(const struct raft_app *app)
{
    const struct tally *tally = (const struct tally *)app;
    return tally->last[1] + ((uint64_t)tally->last[2] << 16) + ((uint64_t)tally->last[3] << 32);
}

static bool snapshot(const struct raft_app *app, uint64_t *cursor, size_t bytes_max,
                     struct raft_app_sink *sink)
{
    const struct tally *tally = (const struct tally *)app;
    (void)cursor;
    (void)bytes_max;
    raft_app_put_span(sink, (struct raft_span){tally->last, sizeof *tally - sizeof tally->app});
    return false;
}

static bool restore(struct raft_app *app, struct raft_span image)
{
    struct tally *tally = (struct tally *)app;
    memcpy(tally->last, image.data, image.bytes);
    return true;
}

static void destroy(struct raft_app *app)
{
    free(app);
}

static struct raft_app *create_tally(void *context, raft_id id)
{
    static const struct raft_app_ops ops = {.version = RAFT_APP_VERSION,
                                            .apply = apply,
                                            .query = query,
                                            .digest = digest,
                                            .snapshot = snapshot,
                                            .restore = restore,
                                            .destroy = destroy};
    struct tally *tally = calloc(1, sizeof *tally);
    (void)context;
    (void)id;
    assert_non_null(tally);
    tally->app.ops = &ops;
    return &tally->app;
}

/* What the programs on the nodes know. */
struct fixture {
    struct raft_sim *sim;
    uint32_t sent[NODES + 1];
    uint32_t open;
    uint32_t counts[RAFT_REPLY_EXPIRED + 1];
    uint8_t ok[NODES + 1][COMMANDS_MAX];
    uint8_t refused[NODES + 1][COMMANDS_MAX];
};

static void begin(struct fixture *f, const struct raft_sim_options *given)
{
    struct raft_sim_options options = *given;
    *f = (struct fixture){.open = 0};
    memset(given_up, 0, sizeof given_up);
    result_bytes = COMMAND_BYTES;
    large_every = 3;
    options.app = create_tally;
    options.forwards = true;
    f->sim = raft_sim_create(&options);
    for (raft_id id = 1; id <= NODES; id++) {
        raft_sim_start(f->sim, id);
    }
    assert_int_not_equal(raft_sim_elect(f->sim), 0);
}

struct request {
    struct fixture *f;
    raft_id node;
    uint32_t number;
};

static void note_answer(void *context, enum raft_reply_status status, raft_index index,
                        struct raft_span result)
{
    struct request *request = context;
    (void)index;
    request->f->open--;
    request->f->counts[status]++;
    given_up[request->node][request->number] = status == RAFT_REPLY_UNKNOWN;
    request->f->refused[request->node][request->number] =
        status != RAFT_REPLY_OK && status != RAFT_REPLY_UNKNOWN;
    if (status == RAFT_REPLY_OK) {
        const uint8_t *bytes = result.data;
        assert_int_equal(result.bytes, request->number > 1 ? result_bytes : COMMAND_BYTES);
        assert_int_equal(bytes[0], request->node);
        assert_int_equal(raft_bytes_get(bytes + 1, 4), request->number);
        request->f->ok[request->node][request->number] = 1;
    }
    free(request);
}

static void submit(struct fixture *f, raft_id id)
{
    struct raft_node *node = raft_sim_node(f->sim, id);
    uint8_t command[LARGE_BYTES] = {0};
    if (node == nullptr || f->sent[id] == COMMANDS_MAX - 1) {
        return;
    }
    struct request *request = malloc(sizeof *request);
    assert_non_null(request);
    *request = (struct request){f, id, ++f->sent[id]};
    command[0] = (uint8_t)id;
    (void)raft_bytes_put(command + 1, request->number, 4);
    f->open++;
    bool is_large = large_every != 0 && request->number % large_every == 0;
    size_t bytes = is_large ? LARGE_BYTES : COMMAND_BYTES;
    raft_node_submit(node, (struct raft_span){command, bytes}, note_answer, request);
    raft_node_run(node);
}

static void note_reading(void *context, enum raft_reply_status status, raft_index index,
                         struct raft_span result)
{
    struct fixture *f = context;
    (void)index;
    (void)result;
    f->open--;
    f->counts[status]++;
}

static void ask(struct fixture *f, raft_id id)
{
    f->open++;
    raft_node_query(raft_sim_node(f->sim, id), (struct raft_span){"?", 1}, note_reading, f);
}

static void await_answers(struct fixture *f)
{
    raft_time end = raft_sim_now(f->sim) + 20 * SECOND;
    while (f->open > 0 && raft_sim_step(f->sim, end)) {
    }
    assert_null(raft_sim_failure(f->sim));
    assert_int_equal(f->open, 0);
}

static void finish(struct fixture *f)
{
    raft_sim_destroy(&f->sim);
}

static void each_node_takes_commands(void **state)
{
    struct raft_sim_options options;
    struct fixture f;
    (void)state;
    raft_sim_options_init(&options, NODES, 5);
    begin(&f, &options);
    for (uint32_t i = 0; i < 200; i++) {
        for (raft_id id = 1; id <= NODES; id++) {
            submit(&f, id);
        }
    }
    await_answers(&f);
    assert_int_equal(f.counts[RAFT_REPLY_OK], 200 * NODES);
    finish(&f);
}

/* The sessions keep few results of this size: with small commands, one batch has as many. */
static void large_results_come_back(uint32_t rhythm)
{
    struct raft_sim_options options;
    struct fixture f;
    raft_sim_options_init(&options, NODES, 8);
    begin(&f, &options);
    result_bytes = LARGE_RESULT_BYTES;
    large_every = rhythm;
    for (uint32_t i = 0; i < 300; i++) {
        for (raft_id id = 1; id <= NODES; id++) {
            submit(&f, id);
        }
    }
    await_answers(&f);
    assert_int_equal(f.counts[RAFT_REPLY_OK], 300 * NODES);
    finish(&f);
}

static void large_results_of_large_commands_come_back(void **state)
{
    (void)state;
    large_results_come_back(3);
}

static void large_results_of_small_commands_come_back(void **state)
{
    (void)state;
    large_results_come_back(0);
}

/* Sends what the link holds: each request, and no reply. */
static void pass_held(struct raft_sim *sim, raft_id from, raft_id to, enum raft_sim_fate fate)
{
    struct raft_sim_flight flights[64];
    uint32_t count = raft_sim_flights(sim, flights, 64);
    uint32_t passed = 0;
    for (uint32_t i = 0; i < count; i++) {
        if (flights[i].from == from && flights[i].to == to && flights[i].type == 0) {
            assert_true(raft_sim_flight_fate(sim, flights[i].number, fate));
            passed++;
        }
    }
    assert_true(passed > 0);
}

/* The leader gets a packet twice. In between it has forgotten the result, which was lost on its way
 * back. So it does not know any more that the command has run. */
static void a_doubled_packet_runs_once(void **state)
{
    struct raft_sim_options options;
    struct fixture f;
    (void)state;
    raft_sim_options_init(&options, NODES, 4);
    begin(&f, &options);
    result_bytes = LARGE_RESULT_BYTES;
    large_every = 0;
    raft_id leader = raft_sim_leader(f.sim);
    raft_id other = leader % NODES + 1;
    raft_id third = 6 - leader - other;
    submit(&f, other); /* Its result is small. */
    await_answers(&f);
    raft_sim_link_hold(f.sim, other, leader, 0);
    raft_sim_link_hold(f.sim, leader, other, 0);
    submit(&f, other);
    raft_sim_run(f.sim, raft_sim_now(f.sim) + 1000);
    pass_held(f.sim, other, leader, RAFT_SIM_COPY);
    raft_sim_run(f.sim, raft_sim_now(f.sim) + 10000);
    pass_held(f.sim, leader, other, RAFT_SIM_LOSE);
    for (uint32_t i = 0; i < 80; i++) {
        submit(&f, third);
    }
    while (f.open > 17) {
        assert_true(raft_sim_step(f.sim, UINT64_MAX));
    }
    raft_sim_link_release(f.sim, other, leader);
    raft_sim_link_release(f.sim, leader, other);
    await_answers(&f);
    assert_int_equal(f.counts[RAFT_REPLY_OK] + f.counts[RAFT_REPLY_UNKNOWN], 82);
    finish(&f);
}

/* Both commands of a batch expire. The reply for the second one is lost, so it ends as "unknown"
 * and leaves the queue, while the first one stays for a new name. A new command must follow it. */
static void a_command_is_queued_after_an_expired_one(void **state)
{
    struct raft_sim_options options;
    struct fixture f;
    (void)state;
    raft_sim_options_init(&options, NODES, 4);
    options.sessions_max = 1;
    begin(&f, &options);
    large_every = 0;
    raft_id leader = raft_sim_leader(f.sim);
    raft_id other = leader % NODES + 1;
    raft_id third = 6 - leader - other;
    raft_sim_run(f.sim, raft_sim_now(f.sim) + SECOND);
    for (uint32_t i = 0; i < 3; i++) {
        submit(&f, other); /* The first one is sent alone, the others as one batch. */
    }
    raft_sim_link_hold(f.sim, leader, other, 0);
    raft_sim_run(f.sim, raft_sim_now(f.sim) + 10000);
    raft_sim_link_hold(f.sim, other, leader, 0);
    raft_sim_link_release(f.sim, leader, other);
    raft_sim_run(f.sim, raft_sim_now(f.sim) + 10000);
    for (uint32_t i = 0; i < 3; i++) {
        submit(&f, third); /* Their sessions displace all others. */
    }
    raft_sim_run(f.sim, raft_sim_now(f.sim) + 30000);
    assert_int_equal(f.open, 2);

    raft_sim_link_hold(f.sim, leader, other, 0);
    pass_held(f.sim, other, leader, RAFT_SIM_DELIVER);
    raft_sim_run(f.sim, raft_sim_now(f.sim) + 1);
    assert_true(raft_sim_link_nth(f.sim, leader, other, 2, RAFT_SIM_LOSE));
    raft_sim_link_release(f.sim, other, leader);
    raft_sim_link_release(f.sim, leader, other);
    while (f.open > 1) {
        assert_true(raft_sim_step(f.sim, UINT64_MAX));
    }
    assert_int_equal(f.counts[RAFT_REPLY_UNKNOWN], 1);
    submit(&f, other);
    await_answers(&f);
    assert_int_equal(f.ok[other][2] + f.ok[other][4], 2);
    finish(&f);
}

/* A question waits for the next leader, and so does a command. */
static void an_election_refuses_nothing(void **state)
{
    struct raft_sim_options options;
    struct fixture f;
    (void)state;
    raft_sim_options_init(&options, NODES, 7);
    begin(&f, &options);
    raft_id leader = raft_sim_leader(f.sim);
    raft_id other = leader % NODES + 1;
    raft_sim_crash(f.sim, leader, 0);
    raft_sim_run(f.sim, raft_sim_now(f.sim) + 100000);
    submit(&f, other);
    ask(&f, other);
    await_answers(&f);
    assert_int_equal(f.counts[RAFT_REPLY_OK], 2);
    finish(&f);
}

/* The next leader has the commands, and the former one learns their results. */
static void a_transfer_loses_no_answer(void **state)
{
    struct raft_sim_options options;
    struct fixture f;
    (void)state;
    raft_sim_options_init(&options, NODES, 9);
    begin(&f, &options);
    for (uint32_t round = 0; round < 10; round++) {
        raft_id leader = raft_sim_leader(f.sim);
        for (uint32_t i = 0; i < 100; i++) {
            submit(&f, leader);
        }
        assert_int_equal(raft_sim_transfer(f.sim, leader, leader % NODES + 1), RAFT_REFUSAL_NONE);
        submit(&f, leader);
        await_answers(&f);
        assert_int_equal(raft_sim_elect(f.sim), leader % NODES + 1);
    }
    assert_int_equal(f.counts[RAFT_REPLY_OK], 1010);
    finish(&f);
}

/* Without a majority nobody leads: the command certainly does not run. */
static void without_a_leader_a_command_is_refused(void **state)
{
    struct raft_sim_options options;
    struct fixture f;
    (void)state;
    raft_sim_options_init(&options, NODES, 6);
    begin(&f, &options);
    raft_id leader = raft_sim_leader(f.sim);
    raft_id other = leader % NODES + 1;
    raft_sim_crash(f.sim, leader, 0);
    raft_sim_crash(f.sim, other, 0);
    raft_sim_run(f.sim, raft_sim_now(f.sim) + SECOND);
    submit(&f, 6 - leader - other);
    ask(&f, 6 - leader - other);
    await_answers(&f);
    assert_int_equal(f.counts[RAFT_REPLY_NO_LEADER], 2);
    finish(&f);
}

/* Packets are lost, doubled and late, and leaders crash or hand over. */
static void play_faults(uint64_t seed)
{
    struct raft_sim_options options;
    struct raft_limits limits = raft_limits_default();
    struct fixture f;
    raft_sim_options_init(&options, NODES, seed);
    limits.uncommitted_bytes_max = 2 * LARGE_BYTES; /* often there is room for small ones only */
    options.limits = &limits;
    options.loss_permille = 50;
    options.duplicate_permille = 50;
    options.far_permille = 50;
    options.stale_permille = 50;
    options.clients_max = 64;
    options.snapshot_every = 200;
    begin(&f, &options);
    result_bytes = seed % 2 == 0 ? LARGE_RESULT_BYTES : COMMAND_BYTES;
    for (uint32_t round = 0; round < 600; round++) {
        submit(&f, 1 + round % NODES);
        submit(&f, 1 + round % NODES);
        raft_sim_run(f.sim, raft_sim_now(f.sim) + 3000);
        raft_id leader = raft_sim_leader(f.sim);
        if (round % 100 == 99 && leader != 0) {
            raft_sim_crash(f.sim, leader, round % 3);
            raft_sim_run(f.sim, raft_sim_now(f.sim) + 100000);
            raft_sim_start(f.sim, leader);
        } else if (round % 100 == 49 && leader != 0) {
            (void)raft_sim_transfer(f.sim, leader, 0);
        }
        assert_null(raft_sim_failure(f.sim));
    }
    await_answers(&f);
    assert_true(f.counts[RAFT_REPLY_OK] > 300);
    raft_sim_run(f.sim, raft_sim_now(f.sim) + SECOND); /* late copies */
    raft_id leader = raft_sim_elect(f.sim);
    const struct tally *tally = (const struct tally *)raft_sim_app(f.sim, leader);
    for (raft_id id = 1; id <= NODES; id++) {
        for (uint32_t i = 1; i <= f.sent[id]; i++) {
            assert_true(f.ok[id][i] <= tally->ran[id][i]);
            assert_true(f.refused[id][i] + tally->ran[id][i] <= 1);
        }
    }
    finish(&f);
}

static void no_fault_repeats_or_swaps_commands(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= 20; seed++) {
        play_faults(seed);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_node_takes_commands),
        cmocka_unit_test(large_results_of_large_commands_come_back),
        cmocka_unit_test(large_results_of_small_commands_come_back),
        cmocka_unit_test(a_doubled_packet_runs_once),
        cmocka_unit_test(a_command_is_queued_after_an_expired_one),
        cmocka_unit_test(an_election_refuses_nothing),
        cmocka_unit_test(a_transfer_loses_no_answer),
        cmocka_unit_test(without_a_leader_a_command_is_refused),
        cmocka_unit_test(no_fault_repeats_or_swaps_commands),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
