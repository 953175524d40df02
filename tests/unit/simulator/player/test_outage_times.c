/* SPDX-License-Identifier: MIT
 *
 * Compares the outages that the events show with the acknowledgements of a steady client, in
 * simulated runs with all faults. SEEDS=200 plays more runs, and SEED=7 prints the events of one.
 *
 * The client knows nothing of roles. At each heartbeat it sends a write to each node that has
 * answered the last one, or has not done so for an election timeout: its retry time. The tolerance
 * is this time and two heartbeats.
 *
 * No writes may be sent and acknowledged within an outage. One is excused: a leader that has
 * stopped working may still commit the write that it has accepted just before. A "silence" is a
 * time without an acknowledgement and without an outage. It must not be longer than the tolerance,
 * except in the cases of `enum excuse`.
 */
#include <inttypes.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/param.h>

#include <cmocka.h>

#include "app/kv.h"
#include "base/array.h"
#include "player/player.h"
#include "shm/event_text.h"
#include "sim/internal.h"
#include "timeline/timeline.h"
#include "unit/simulator/seeds_fixture.h"

enum { SEEDS_DEFAULT = 2, STALL_US = 1000000, WRITES_MAX = 32768 };

enum excuse {
    EXCUSE_OTHERS,  /* other entries were committed; the client's writes were refused or lost */
    EXCUSE_LATENCY, /* a leader ran, and the silence is shorter than the limit of a stall */
    EXCUSE_NONE
};

struct times {
    size_t count;
    size_t room;
    raft_time *list;
};

struct write {
    const struct raft_sim_process *process;
    raft_time sent;
    raft_time acked; /* 0 = it was not */
};

static struct run {
    uint64_t seed;
    struct raft_sim *sim;
    struct raft_timeline timeline;
    raft_time tolerance;
    raft_time next_tick;
    raft_time sent[RAFT_NODES_MAX]; /* the write that has no answer yet; 0 = none */
    size_t writes_count;
    struct write writes[WRITES_MAX];
    uint64_t committed;
    struct times acks;
    struct times commits;
    struct times leaderless; /* the ticks at which no node ran as a leader */
} run;

static struct {
    uint64_t outages;
    uint64_t acks;
    uint64_t with_one_ack;
    uint64_t false_outages;
    uint64_t silences[EXCUSE_NONE + 1];
} counts;

static void add_time(struct times *times, raft_time time)
{
    times->list = raft_array_reserve(times->list, &times->room, times->count + 1, sizeof time);
    times->list[times->count++] = time;
}

static size_t count_between(const struct times *times, raft_time from, raft_time to)
{
    size_t count = 0;
    for (size_t i = 0; i < times->count; i++) {
        count += times->list[i] > from && times->list[i] < to;
    }
    return count;
}

/* -- the run ------------------------------------------------------------------------------------*/

static void take_event(void *context, const struct raft_shm_event *told)
{
    const struct raft_sim *sim = raft_player_world(context);
    struct raft_shm_event event = *told;
    event.time = sim->now;
    run.timeline.reading.election_timeout = sim->options.election_timeout;

    /* A restart within one step has only the event of the start. */
    if (event.type == RAFT_SHM_EVENT_PROCESS && event.process.is_restart) {
        struct raft_shm_event end = event;
        end.process.state = RAFT_SHM_PROCESS_DOWN;
        raft_timeline_event(&run.timeline, &end, end.seq);
    }
    raft_timeline_event(&run.timeline, &event, event.seq);

    bool is_commit = event.type == RAFT_SHM_EVENT_TRACE && event.trace.code == RAFT_TRACE_COMMITTED;
    if (getenv("SEED") != nullptr && event.type != RAFT_SHM_EVENT_SUBSTATE && !is_commit) {
        char text[RAFT_SHM_SENTENCE];
        raft_shm_event_text(&event, text, sizeof text);
        print_message("%" PRIu64 " n%u %s\n", sim->elapsed / 1000, event.node, text);
    }
}

static void take_answer(void *context, enum raft_reply_status status, raft_index index,
                        struct raft_span result)
{
    struct write *write = context;
    (void)index, (void)result;
    if (write->process->dead) {
        return;
    }

    run.sent[write->process->id - 1] = 0;
    if (status == RAFT_REPLY_OK) {
        write->acked = run.sim->now;
        add_time(&run.acks, run.sim->now);
    }
}

static void send_writes(struct raft_sim *sim)
{
    static uint8_t bytes[RAFT_KV_COMMAND_BYTES_MAX];
    const struct raft_kv_command put = {.op = RAFT_KV_PUT, .key = {"steady", 6}, .value = {"1", 1}};
    const struct raft_span command = {bytes, raft_kv_encode(&put, bytes, sizeof bytes)};

    for (raft_id id = 1; id <= sim->options.nodes; id++) {
        raft_time *sent = &run.sent[id - 1];
        bool is_due = *sent == 0 || sim->now >= *sent + sim->options.election_timeout;
        struct raft_node *node = is_due ? raft_sim_node_for_request(sim, id) : nullptr;
        if (node != nullptr) {
            *sent = sim->now;
            assert_true(run.writes_count < WRITES_MAX);
            struct write *write = &run.writes[run.writes_count++];
            *write = (struct write){.process = &sim->processes[id - 1], .sent = sim->now};
            raft_node_submit(node, command, take_answer, write);
        }
    }
}

/* The client stops when the world's own clients rest, because the world then checks that all logs
 * become equal. */
static void play(struct raft_player *player)
{
    while (raft_player_next(player)) {
        struct raft_sim *sim = run.sim = raft_player_world(player);
        if (sim->clients_rest) {
            return;
        }

        if (sim->audit->committed.count > run.committed) {
            run.committed = sim->audit->committed.count;
            add_time(&run.commits, sim->now);
        }

        if (sim->now >= run.next_tick) {
            run.next_tick = sim->now + sim->options.heartbeat_interval;
            raft_id leader = raft_sim_leader(sim);
            if (leader == 0 || sim->processes[leader - 1].paused) {
                add_time(&run.leaderless, sim->now);
            }
            send_writes(sim);
        }
    }
}

/* -- the comparison -----------------------------------------------------------------------------*/

static uint64_t ms_of(raft_time time)
{
    return (time - run.sim->options.start) / 1000;
}

static enum excuse find_excuse(raft_time from, raft_time to)
{
    const struct raft_sim_options *options = &run.sim->options;
    if (count_between(&run.leaderless, from, to) * options->heartbeat_interval > run.tolerance) {
        return EXCUSE_NONE;
    }

    raft_time longest = 0; /* without a commit */
    raft_time last = from;
    for (size_t i = 0; i < run.commits.count && run.commits.list[i] < to; i++) {
        if (run.commits.list[i] > last) {
            longest = MAX(longest, run.commits.list[i] - last);
            last = run.commits.list[i];
        }
    }
    longest = MAX(longest, to - last);

    if (longest <= run.tolerance) {
        return EXCUSE_OTHERS;
    }
    return longest <= STALL_US + run.tolerance ? EXCUSE_LATENCY : EXCUSE_NONE;
}

static void judge_silence(raft_time from, raft_time to)
{
    if (to <= from + run.tolerance) {
        return;
    }

    enum excuse excuse = find_excuse(from, to);
    counts.silences[excuse]++;
    if (excuse == EXCUSE_NONE || getenv("SEED") != nullptr) {
        print_error("seed %" PRIu64 ": silence from %" PRIu64 " to %" PRIu64 " ms, excuse %d\n",
                    run.seed, ms_of(from), ms_of(to), excuse);
    }
}

static void judge_outage(const struct raft_outage *outage)
{
    raft_time begin = outage->begin.cluster_us;
    raft_time end = outage->end.cluster_us;

    /* A leader that resumes may still acknowledge writes that it has replicated before. */
    size_t acks = 0;
    for (size_t i = 0; i < run.writes_count; i++) {
        const struct write *write = &run.writes[i];
        acks += write->sent > begin && write->acked > begin + run.tolerance &&
                write->acked + run.tolerance < end;
    }

    counts.outages++;
    counts.with_one_ack += acks == 1;
    counts.false_outages += acks > 1;
    if (acks > 0 || getenv("SEED") != nullptr) {
        char text[RAFT_OUTAGE_TEXT];
        raft_outage_describe(outage, text);
        print_error("seed %" PRIu64 ": %zu acks in the outage from %" PRIu64 " to %" PRIu64
                    " ms (%s)\n",
                    run.seed, acks, ms_of(begin), ms_of(end), text);
    }
}

/* Goes through the acknowledgements and the outages in the order of time. The start of the run,
 * before the first acknowledgement, is no outage. */
static void compare(void)
{
    const struct raft_instant now = {run.sim->now, run.timeline.end};
    const struct raft_outage_list list = raft_outages_list(
        &run.timeline.outages, &run.timeline.failovers.succession, &run.timeline.reading, &now);
    counts.acks += run.acks.count;
    add_time(&run.acks, now.cluster_us);

    raft_time covered = run.acks.list[0];
    size_t next = 0;
    for (size_t i = 0; i < run.acks.count; i++) {
        raft_time ack = run.acks.list[i];
        for (; next < list.count && raft_outage_at(&list, next)->begin.cluster_us <= ack; next++) {
            const struct raft_outage *outage = raft_outage_at(&list, next);
            judge_silence(covered, outage->begin.cluster_us);
            judge_outage(outage);
            covered = MAX(covered, outage->end.cluster_us);
        }

        judge_silence(covered, ack);
        covered = MAX(covered, ack);
    }
}

static void check_seed(uint64_t seed)
{
    char story[100];
    char message[512];
    snprintf(story, sizeof story, "seed %" PRIu64 " nodes=%u time=30000ms churn=%u faults=all\n",
             seed, 3 + (unsigned)(seed % 3), (unsigned)(seed % 2));
    struct raft_player *player = raft_player_open(story, message, sizeof message);
    assert_non_null(player);

    (void)raft_player_go(player, 0);
    const struct raft_player_observer observer = {.context = player, .event = take_event};
    raft_player_observe(player, &observer);
    run = (struct run){.seed = seed, .timeline.reading.is_complete = true};
    play(player);
    if (raft_player_failure(player) != nullptr) {
        fail_msg("seed %" PRIu64 ": %s", seed, raft_player_failure(player));
    }

    run.tolerance = run.sim->options.election_timeout + 2 * run.sim->options.heartbeat_interval;
    compare();

    raft_player_close(&player); /* It answers the open writes. */
    raft_timeline_free(&run.timeline);
    free(run.acks.list);
    free(run.commits.list);
    free(run.leaderless.list);
}

static void the_outages_are_those_of_a_steady_client(void **state)
{
    (void)state;
    struct seeds seeds = choose_seeds(SEEDS_DEFAULT);
    for (uint64_t seed = seeds.first; seed < seeds.first + seeds.count; seed++) {
        check_seed(seed);
    }

    print_message("%" PRIu64 " acknowledgements; %" PRIu64 " outages: %" PRIu64
                  " with one write, %" PRIu64 " false\n",
                  counts.acks, counts.outages, counts.with_one_ack, counts.false_outages);
    print_message("silences: %" PRIu64 " with other commits, %" PRIu64 " below the limit, %" PRIu64
                  " without an excuse\n",
                  counts.silences[EXCUSE_OTHERS], counts.silences[EXCUSE_LATENCY],
                  counts.silences[EXCUSE_NONE]);
    assert_true(counts.outages > 0 || seeds.one);
    assert_int_equal(counts.false_outages, 0);
    assert_int_equal(counts.silences[EXCUSE_NONE], 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_outages_are_those_of_a_steady_client),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
