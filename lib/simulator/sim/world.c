/* SPDX-License-Identifier: MIT
 *
 * Makes a world and advances its time. Each step runs what is due first: an event of the queue
 * (packet, disk, client, fault), or the timer of a node. Timers are not in the queue: each process
 * caches when its next one is due.
 */
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/assert.h"
#include "base/hash.h"
#include "check/check.h"
#include "sim/hints.h"
#include "sim/internal.h"

enum { STUCK_STEPS_MAX = 200000, STORM_PACKETS_MAX = 5000 };

static void init_link_quality(struct raft_sim *sim);
static raft_id find_due_node(struct raft_sim *sim, raft_time *at);
static void update_due(struct raft_sim_process *process);
static void run_timer(struct raft_sim_process *process);
static void run_event(struct raft_sim *sim, const struct raft_sim_event *event);
static void end_event(struct raft_sim *sim);
static void set_now(struct raft_sim *sim, raft_time now);
static bool is_stuck(struct raft_sim *sim);

void raft_sim_options_init(struct raft_sim_options *options, uint32_t nodes, uint64_t seed)
{
    *options = (struct raft_sim_options){
        .nodes = nodes,
        .seed = seed,
        .election_timeout = 100 * 1000,
        .heartbeat_interval = 10 * 1000,
        .pre_vote = true,
        .check_quorum = true,
        .delay_min = 1000,
        .delay_max = 1000,
        .disk_min = 1000,
        .disk_max = 1000,
    };
}

struct raft_sim *raft_sim_create(const struct raft_sim_options *options)
{
    ASSERT(options->nodes >= 1 && options->nodes <= RAFT_NODES_MAX);

    struct raft_sim *sim = raft_calloc(1, sizeof *sim);
    sim->options = *options;
    sim->limits = options->limits != nullptr ? *options->limits : raft_limits_default();
    sim->hash = RAFT_HASH_SEED;
    sim->now = options->start;
    sim->choices =
        options->choices != nullptr ? options->choices : raft_sim_choices_seed(options->seed);

    raft_faults_init(&sim->faults);
    init_link_quality(sim);
    raft_breaks_init(&sim->breaks);

    sim->options.voters = options->voters == 0 ? options->nodes : options->voters;
    /* The audit runs the safety checks. It gets the first voters as a mask, with bit id - 1. */
    sim->audit = raft_audit_create(UINT64_MAX >> (64 - sim->options.voters), &sim->elapsed);
    sim->audit->heartbeat = options->heartbeat_interval;
    sim->audit->forged = options->forged;
    sim->audit->without = options->without;

    size_t ends = options->nodes + 1; /* id 0 stands for the clients */
    sim->links = raft_calloc(ends * ends, sizeof *sim->links);
    sim->processes = raft_calloc(options->nodes, sizeof *sim->processes);

    for (uint32_t i = 0; i < options->nodes; i++) {
        struct raft_sim_process *process = &sim->processes[i];
        process->sim = sim;
        process->id = i + 1;
        process->clock =
            (struct raft_sim_clock){.world = sim->now, .local = sim->now, .rate_permille = 1000};
        process->facts = raft_audit_node(sim->audit, i + 1);
        sim->faults.ids[i] = i + 1;
        sim->breaks.ids[i] = i + 1;
        raft_sim_disk_init(&process->disk, sim, i + 1);
    }
    return sim;
}

void raft_sim_host(struct raft_sim *sim, const struct raft_sim_guest *guest)
{
    sim->guest = guest;
    if (guest->topology != nullptr) {
        sim->topology = *guest->topology;
    }

    sim->audit->without = RAFT_SIM_UNCHECKED; /* The guest has its own checks. */
    for (uint32_t i = 0; i < sim->options.nodes; i++) {
        sim->processes[i].maker = guest->maker;
        raft_sim_disk_latency(sim, i + 1, 0, 0); /* Only a story's `disk` slows a program down. */
    }

    guest->begin(guest->maker.context, sim);
}

static void init_link_quality(struct raft_sim *sim)
{
    const struct raft_sim_options *options = &sim->options;
    const uint32_t permille[RAFT_LINK_QUALITY_COUNT] = {
        [RAFT_LINK_LOSS] = options->loss_permille,
        [RAFT_LINK_DUP] = options->duplicate_permille,
        [RAFT_LINK_REORDER] = options->far_permille,
        [RAFT_LINK_CORRUPT] = options->corrupt_permille,
    };
    for (uint32_t i = 0; i < RAFT_LINK_QUALITY_COUNT; i++) {
        sim->quality.quality[i] = permille[i] * (RAFT_LINK_SHARE_MAX / 1000);
    }
}

void raft_sim_destroy(struct raft_sim **sim)
{
    struct raft_sim *old = *sim;
    struct raft_sim_event event;
    *sim = nullptr;
    if (old == nullptr) {
        return;
    }

    old->options.line = nullptr; /* Destroying the world is not traced. */
    for (uint32_t i = 0; i < old->options.nodes; i++) {
        raft_sim_crash(old, i + 1, 0);
        raft_sim_disk_finish(&old->processes[i].disk);
        raft_sim_copy_finish(&old->processes[i].copy);
        free(old->processes[i].given_peers);
    }

    while (raft_sim_queue_pop(&old->queue, UINT64_MAX, &event)) {
        free(event.datagram);
    }

    for (unsigned i = 0; i < RAFT_SIM_ARCHIVE; i++) {
        free(old->archive[i]);
    }

    raft_audit_destroy(old->audit);

    /* Choices from the options belong to the caller. */
    if (old->options.choices == nullptr) {
        raft_sim_choices_destroy(&old->choices);
    }
    raft_sim_queue_finish(&old->queue);
    free(old->processes);
    free(old->links);
    free(old->acted);
    raft_sim_clients_finish(old);
    raft_sim_calls_finish(old);
    free(old);
}

void raft_sim_fail(struct raft_sim *sim, const struct raft_check *checker, const char *format, ...)
{
    char text[sizeof sim->audit->failure];

    /* The options may leave this checker out (--without). */
    for (uint32_t i = 0; raft_check_list[i] != nullptr; i++) {
        if (raft_check_list[i] == checker && (sim->options.without >> i & 1) != 0) {
            return;
        }
    }

    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);

    /* The audit names the finding after its present checker, so this one takes that place for a
     * moment. */
    const struct raft_check *running = sim->audit->present;
    sim->audit->present = checker;
    raft_audit_fail(sim->audit, "%s", text);
    sim->audit->present = running;
}

raft_time raft_sim_now(const struct raft_sim *sim)
{
    return sim->now;
}

uint32_t raft_sim_nodes(const struct raft_sim *sim)
{
    return sim->options.nodes;
}

uint64_t raft_sim_hash(const struct raft_sim *sim)
{
    return sim->hash;
}

const char *raft_sim_failure(const struct raft_sim *sim)
{
    return sim->audit->failure[0] != '\0' ? sim->audit->failure : nullptr;
}

const char *raft_sim_failure_check(const struct raft_sim *sim)
{
    return sim->audit->broken != nullptr ? sim->audit->broken->name : nullptr;
}

void raft_sim_run(struct raft_sim *sim, raft_time until)
{
    sim->must_stop = false; /* An earlier breakpoint hit must not end this run. */
    while (raft_sim_step(sim, until)) {
    }
}

/* A queued event comes before a node's timer of the same time. */
bool raft_sim_step(struct raft_sim *sim, raft_time until)
{
    ASSERT(!sim->is_looking);
    if (raft_sim_failure(sim) != nullptr || sim->must_stop) {
        sim->must_stop = false;
        return false;
    }

    raft_time timer_at;
    raft_id id = find_due_node(sim, &timer_at);
    raft_time event_at = raft_sim_queue_next(&sim->queue);
    raft_time at = event_at <= timer_at ? event_at : timer_at;

    if (at > until) {
        set_now(sim, until);
        return false;
    }

    set_now(sim, at);
    if (is_stuck(sim)) {
        return false;
    }

    struct raft_sim_event event;
    if (event_at <= timer_at && raft_sim_queue_pop(&sim->queue, until, &event)) {
        run_event(sim, &event);
    } else {
        raft_sim_process_give_time(raft_sim_process(sim, id));
        raft_sim_hash_add(sim, id);
        run_timer(raft_sim_process(sim, id));
    }

    end_event(sim);
    return true;
}

raft_time raft_sim_due(struct raft_sim *sim)
{
    raft_time due;
    raft_time next = raft_sim_queue_next(&sim->queue);
    (void)find_due_node(sim, &due); /* Only the time matters. */

    if (raft_sim_failure(sim) != nullptr) {
        return UINT64_MAX;
    }
    return next < due ? next : due;
}

void raft_sim_deliver(struct raft_sim *sim, struct raft_sim_datagram *datagram)
{
    sim->counts.steps++;
    raft_sim_network_arrive(sim, datagram);
    end_event(sim);
}

void raft_sim_topics(struct raft_sim *sim, uint32_t topics)
{
    sim->options.topics = topics;
}

struct raft_faults *raft_sim_faults(struct raft_sim *sim)
{
    return &sim->faults;
}

void raft_sim_partition(struct raft_sim *sim, uint64_t side)
{
    struct raft_fault fault = {.kind = "groups"};
    uint64_t all = UINT64_MAX >> (64 - sim->options.nodes);
    uint64_t id = 0;
    for (uint32_t i = 0; i < sim->options.nodes; i++) {
        fault.row[i] = (side >> i & 1) != 0 ? all & ~side : side & all; /* whom it cannot reach */
    }

    enum raft_error error = raft_faults_add(&sim->faults, &fault, true, &id);
    ASSERT(error == RAFT_OK); /* Only a test could fill the list of faults. */
}

void raft_sim_counts(const struct raft_sim *sim, struct raft_sim_counts *counts)
{
    *counts = sim->counts;
    for (uint32_t i = 0; i < sim->options.nodes; i++) {
        counts->events += raft_sim_events(&sim->processes[i]);
    }
    counts->committed = sim->audit->committed.count;
}

void raft_sim_schedule(struct raft_sim *sim, raft_time at, enum raft_sim_event_kind kind,
                       uint32_t number, uint64_t epoch)
{
    struct raft_sim_event event = {.at = at, .kind = kind, .number = number, .epoch = epoch};
    raft_sim_queue_push(&sim->queue, &event);
}

void raft_sim_schedule_end(struct raft_sim *sim, raft_time at, raft_id id,
                           enum raft_sim_fault fault)
{
    struct raft_sim_event event = {
        .at = at, .kind = RAFT_SIM_EVENT_FAULT_END, .number = id, .ended_fault = fault};
    raft_sim_queue_push(&sim->queue, &event);
}

struct raft_sim_process *raft_sim_process(struct raft_sim *sim, raft_id id)
{
    if (id == 0 || id > sim->options.nodes) {
        raft_assert_fail(__FILE__, __LINE__, "no such node: the id is 0 or above options.nodes");
    }
    return &sim->processes[id - 1];
}

/* Mixes the time in too. The odd constant (2^64 / golden ratio) spreads its bits. */
void raft_sim_hash_add(struct raft_sim *sim, uint64_t value)
{
    sim->hash = raft_hash_word(sim->hash ^ sim->now * UINT64_C(0x9e3779b97f4a7c15), value);
}

raft_time raft_sim_draw(struct raft_sim *sim, uint32_t stream, raft_time min, raft_time max)
{
    if (max <= min) {
        return min;
    }
    return min + raft_sim_choose(sim->choices, stream, max - min + 1);
}

/* The highest choices mean true, because choice 0 must mean no fault (choices.h). */
bool raft_sim_chance(struct raft_sim *sim, uint32_t stream, uint32_t permille)
{
    return permille > 0 && raft_sim_choose(sim->choices, stream, 1000) + permille >= 1000;
}

uint64_t raft_sim_below(struct raft_sim *sim, uint32_t stream, uint64_t n)
{
    return raft_sim_choose(sim->choices, stream, n);
}

/* Returns the node whose timer is due first, and that time; 0 and UINT64_MAX = none. */
static raft_id find_due_node(struct raft_sim *sim, raft_time *at)
{
    raft_id id = 0;
    *at = UINT64_MAX;
    for (uint32_t i = 0; i < sim->options.nodes; i++) {
        struct raft_sim_process *process = &sim->processes[i];
        if (!process->is_due_valid) {
            update_due(process);
        }

        raft_time due = process->due > sim->now ? process->due : sim->now;
        if (due < *at) {
            *at = due;
            id = process->id;
        }
    }
    return id;
}

/* Sets process->due to the earliest of: the node's deadline, a message that a breakpoint has
 * delayed, and a packet that comms_fault holds back. */
static void update_due(struct raft_sim_process *process)
{
    process->due = UINT64_MAX;
    if (process->node != nullptr && !raft_sim_process_is_stopped(process)) {
        process->due = raft_sim_clock_when(&process->clock, raft_node_deadline(process->node), 0);
        raft_time delayed =
            process->sim->has_breaks ? raft_gate_run(process->gate) : (raft_time)UINT64_MAX;
        process->due = MIN(process->due, delayed);
        raft_time reordered = raft_comms_fault_due(process->comms);
        process->due = MIN(process->due, reordered);
    }
    process->is_due_valid = true;
}

static void run_timer(struct raft_sim_process *process)
{
    struct raft_node *node = raft_sim_node(process->sim, process->id);
    if (process->sim->has_breaks) {
        (void)raft_gate_run(process->gate);
    }

    raft_comms_fault_run(process->comms);
    raft_time deadline = raft_node_deadline(node);
    if (deadline <= raft_sim_process_time(process)) {
        raft_gate_run_timers(process->gate, deadline);
    }
}

/* The meaning of an event's `number` and `epoch` depends on its kind. */
static void run_event(struct raft_sim *sim, const struct raft_sim_event *event)
{
    sim->counts.steps++;
    switch (event->kind) {
    case RAFT_SIM_EVENT_DATAGRAM:
        raft_sim_network_arrive(sim, event->datagram);
        break;
    case RAFT_SIM_EVENT_DISK:
        if (event->epoch == raft_sim_process(sim, event->number)->lives) { /* no restart since */
            raft_sim_disk_due(&raft_sim_process(sim, event->number)->disk);
        }
        break;
    case RAFT_SIM_EVENT_REFUSAL:
        raft_sim_hints_give(sim, event->number, event->peer, RAFT_HINT_REFUSED);
        break;
    case RAFT_SIM_EVENT_DISCONNECT:
        raft_sim_hints_give(sim, event->number, event->peer, RAFT_HINT_DISCONNECTED);
        break;
    case RAFT_SIM_EVENT_RELEASE:
        if (raft_sim_process(sim, event->number)->disk.held_until <= sim->now) {
            raft_sim_disk_hold(sim, event->number, false);
        }
        break;
    case RAFT_SIM_EVENT_CLIENT:
        raft_sim_client_wake(sim, event->number, event->epoch);
        break;
    case RAFT_SIM_EVENT_FAULT:
        raft_sim_inject_act(sim, (enum raft_sim_fault)event->number, event->epoch);
        break;
    case RAFT_SIM_EVENT_FAULT_END:
        raft_sim_inject_end(sim, event->number, (enum raft_sim_fault)event->ended_fault);
        break;
    }
}

/* Removes dead processes and handles a breakpoint hit. After a commit, tests the lease reads. */
static void end_event(struct raft_sim *sim)
{
    if (sim->has_dead || sim->must_stop) {
        raft_sim_end_inputs(sim);
    }
    if (sim->has_new_commit) {
        raft_sim_read_by_lease(sim);
    }
}

static void set_now(struct raft_sim *sim, raft_time now)
{
    if (now > sim->now) {
        sim->now = now;
    }
    sim->elapsed = sim->now - sim->options.start;
}

/* Fails the run if a timer fires without end, or if packets cause more and more packets. */
static bool is_stuck(struct raft_sim *sim)
{
    /* Steps are counted for each moment, and packets for each heartbeat interval. */
    if (sim->stuck_at != sim->now) {
        sim->stuck_at = sim->now;
        sim->stuck_steps = 0;
    }
    if (sim->now - sim->storm_at >= sim->options.heartbeat_interval) {
        sim->storm_at = sim->now;
        sim->storm_packets = sim->counts.packets;
    }
    sim->audit->present = &raft_check_liveness; /* Even if it is off: the run would never end. */

    if (++sim->stuck_steps > STUCK_STEPS_MAX) {
        raft_audit_fail(sim->audit, "%d steps without time advancing", STUCK_STEPS_MAX);
    }

    bool is_storm =
        sim->counts.packets - sim->storm_packets > (uint64_t)STORM_PACKETS_MAX * sim->options.nodes;
    if (is_storm && raft_sim_kill_failed(sim)) {
        sim->storm_packets = sim->counts.packets;
    } else if (is_storm) {
        raft_audit_fail(sim->audit,
                        "message storm: more than %d packets per node within a heartbeat interval",
                        STORM_PACKETS_MAX);
    }

    sim->audit->present = nullptr;
    return raft_sim_failure(sim) != nullptr;
}
