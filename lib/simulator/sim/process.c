/* SPDX-License-Identifier: MIT
 *
 * The process of one simulated node: its ports, start and crash, and an operator's requests. Also
 * answers questions about all processes, such as who leads and whether they agree. process->facts
 * is what the checkers know of the node. In a `set`, bit i is the node i + 1.
 */
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "app/kv.h"
#include "base/assert.h"
#include "base/hash.h"
#include "comms/fault_host.h"
#include "sim/hints.h"
#include "sim/internal.h"
#include "sim/pause.h"

static void build_node(struct raft_sim_process *process);
static void destroy_ports(struct raft_sim_process *process);
static uint64_t get_entropy(void *context);
static uint64_t draw_fault(void *context, uint64_t below);
static bool is_settled_like(const struct raft_node_status *one,
                            const struct raft_node_status *other);
static void trace_answer(void *context, enum raft_reply_status status, raft_index index,
                         struct raft_span result);

void raft_sim_start(struct raft_sim *sim, raft_id id)
{
    struct raft_sim_process *process = raft_sim_process(sim, id);
    if (process->node != nullptr || process->gone) {
        return;
    }

    if (process->disk.rotten) { /* A damaged disk counts as lost. */
        raft_sim_lose_disk(sim, id);
        return;
    }

    process->lives++;
    process->lacks_power = false;
    sim->started_max = MAX(sim->started_max, id);
    process->is_due_valid = false;
    process->timeout_seed =
        raft_sim_below(sim, raft_sim_stream(RAFT_SIM_STREAM_LIFE, id), UINT32_MAX);
    process->entropy_until = 0;

    build_node(process);

    /* The node has applied at least its snapshot. An app that keeps its own state may be
     * further. */
    raft_index applied = process->disk.snapshot;
    if (!raft_app_applied(process->app.inner, &applied) || applied < process->disk.snapshot) {
        applied = process->disk.snapshot;
    }

    raft_sim_hash_add(sim, id);
    raft_sim_trace(sim, RAFT_SIM_WORLD, id, "%s", process->lives > 1 ? "restarts" : "starts");
    raft_sim_report(process, &(struct raft_check_event){.kind = RAFT_ON_START, .index = applied});

    enum raft_error error = raft_node_start(process->node, raft_sim_process_time(process));
    if (error != RAFT_OK) {
        static const struct raft_check start = {.name = "start"};
        raft_sim_fail(sim, &start, "n%u cannot start: %s", id, raft_error_text(error));
        raft_node_destroy(&process->node); /* No event may reach a node that has not started. */
        destroy_ports(process);
    }

    raft_sim_apply_freeze(process);
}

static void destroy_ports(struct raft_sim_process *process)
{
    raft_gate_destroy(&process->gate);
    raft_comms_destroy(&process->comms);
    raft_app_destroy(&process->app.inner);
    free(process->addresses);
    process->addresses = nullptr;
}

uint64_t raft_sim_process_digest(const struct raft_sim_process *process, uint64_t digest)
{
    const struct raft_app *app = process->app.inner;
    bool is_test_app = process->sim->options.app != nullptr;
    return is_test_app && app->ops->digest(app) == 0 ? 0 : digest;
}

uint64_t raft_sim_events(const struct raft_sim_process *process)
{
    struct raft_node_status status;
    if (process->node == nullptr) {
        return 0;
    }

    raft_node_status(process->node, &status);
    return status.events;
}

void raft_sim_crash(struct raft_sim *sim, raft_id id, uint32_t finished)
{
    struct raft_sim_process *process = raft_sim_process(sim, id);
    ASSERT(!sim->is_looking);
    if (process->node == nullptr) {
        return;
    }

    char moment[360] = "";
    if (sim->guest != nullptr && sim->guest->note_crash != nullptr) {
        sim->guest->note_crash(sim->guest->maker.context, id, moment, sizeof moment);
    }

    raft_sim_trace(sim, RAFT_SIM_WORLD, id, "crashes%s%s", moment[0] != '\0' ? " " : "", moment);
    raft_sim_hash_add(sim, id);
    sim->counts.crashes++;

    /* What a program has never shown stays unknown while it is down. */
    if (sim->guest != nullptr) {
        struct raft_node_status status;
        raft_node_status(process->node, &status);
        process->unknown = status.unknown;
    }

    raft_sim_disk_crash(&process->disk, finished);
    sim->counts.events += raft_sim_events(process);
    raft_comms_stop(process->comms); /* A dead process sends nothing more. */
    raft_node_destroy(&process->node);
    destroy_ports(process);
    process->wire = nullptr;

    raft_sim_report(process, &(struct raft_check_event){.kind = RAFT_ON_CRASH});

    process->is_due_valid = false;
    process->crash_in = 0;
    process->dead = false;
    process->killed = false;
    process->paused = false;
    process->has_old_time = false;
    process->suspended = false;
    process->is_frozen = false;

    raft_sim_apply_freeze(process);
    raft_sim_network_empty_inbox(process, false);
    raft_sim_hints_note_crash(sim, id);
}

void raft_sim_crash_in(struct raft_sim *sim, raft_id id, uint32_t nth)
{
    if (raft_sim_node(sim, id) != nullptr) {
        raft_sim_process(sim, id)->crash_in = nth;
    }
}

bool raft_sim_process_count_effect(struct raft_sim_process *process)
{
    if (process->dead) {
        return false;
    }

    if (process->crash_in == 0 || --process->crash_in > 0) {
        return true;
    }

    raft_sim_process_die(process);
    return false;
}

void raft_sim_process_die(struct raft_sim_process *process)
{
    process->dead = true;
    process->sim->has_dead = true;

    /* The node runs on to the end of the step. The checkers must not see what it does after its
     * death. */
    raft_node_unobserve(process->node, &process->observer);
}

bool raft_sim_process_is_stopped(const struct raft_sim_process *process)
{
    return process->paused || (process->gate != nullptr && raft_gate_is_closed(process->gate));
}

bool raft_sim_kill_failed(struct raft_sim *sim)
{
    bool has_any = false;
    for (raft_id id = 1; id <= sim->options.nodes; id++) {
        struct raft_sim_process *process = raft_sim_process(sim, id);
        if (process->node == nullptr || !process->disk.has_failed) {
            continue;
        }

        has_any = true;
        if (!process->dead) {
            raft_sim_trace(sim, RAFT_SIM_WORLD, id, "is killed: the nodes flood each other");
            process->killed = true;
            raft_sim_process_die(process);
        }
    }
    return has_any;
}

void raft_sim_remove_dead(struct raft_sim *sim)
{
    sim->has_dead = false;
    for (raft_id id = 1; id <= sim->options.nodes; id++) {
        if (raft_sim_process(sim, id)->killed) {
            raft_sim_crash(sim, id, 0);
            if (sim->guest != nullptr && sim->guest->finish_crash != nullptr) {
                sim->guest->finish_crash(sim->guest->maker.context, id);
            }
        } else if (raft_sim_process(sim, id)->dead) {
            raft_sim_trace(sim, RAFT_SIM_WORLD, id, "dies between two effects");
            raft_sim_inject_crash(sim, id);
        }
    }
}

void raft_sim_lose_disk(struct raft_sim *sim, raft_id id)
{
    raft_sim_crash(sim, id, 0);
    raft_sim_process(sim, id)->gone = true;
    raft_sim_trace(sim, RAFT_SIM_WORLD, id, "has lost its disk and is gone for good");
}

void raft_sim_lose_entries(struct raft_sim *sim, raft_id id, raft_index first)
{
    struct raft_sim_process *process = raft_sim_process(sim, id);
    struct raft_check_event event = {.kind = RAFT_ON_LOSS, .index = first};
    ASSERT(process->node == nullptr && first > process->disk.snapshot);
    raft_log_memory_lose(process->disk.log, first - 1);
    raft_sim_trace(sim, RAFT_SIM_WORLD, id, "has a disk that loses the entries from %llu on",
                   (unsigned long long)first);
    raft_sim_report(process, &event);
}

struct raft_node *raft_sim_awake(struct raft_sim *sim, raft_id id)
{
    return raft_sim_process_is_stopped(raft_sim_process(sim, id)) ? nullptr
                                                                  : raft_sim_node(sim, id);
}

struct raft_node *raft_sim_node_for_request(struct raft_sim *sim, raft_id id)
{
    struct raft_sim_process *process = raft_sim_process(sim, id);
    struct raft_node *node = raft_sim_node(sim, id);
    if (node == nullptr || process->paused) {
        return nullptr;
    }

    raft_gate_allow(process->gate);
    return node;
}

uint64_t raft_sim_gone(const struct raft_sim *sim)
{
    uint64_t gone = 0;
    for (uint32_t i = 0; i < sim->options.nodes; i++) {
        gone |= (uint64_t)(sim->processes[i].gone || sim->processes[i].disk.rotten) << i;
    }
    return gone;
}

/* Also gives the node the present time, because the caller may give it an input next. */
struct raft_node *raft_sim_node(struct raft_sim *sim, raft_id id)
{
    struct raft_sim_process *process = raft_sim_process(sim, id);
    process->is_due_valid = false; /* The caller may change its deadline. */
    bool keeps_time_of_pause = process->has_old_time && process->resumed_at == sim->now;

    if (!keeps_time_of_pause) {
        raft_sim_process_give_time(process);
    }
    return process->node;
}

uint64_t raft_sim_repairing(const struct raft_sim *sim)
{
    uint64_t set = 0;
    for (uint32_t i = 0; i < sim->options.nodes; i++) {
        const struct raft_audit_node *facts = sim->processes[i].facts;
        set |= (uint64_t)(facts != nullptr && facts->lost.chain.count > 0) << i;
    }
    return set;
}

bool raft_sim_can_elect(const struct raft_sim *sim, uint64_t set)
{
    return raft_audit_can_elect(sim->audit, set, set);
}

raft_id raft_sim_leader(struct raft_sim *sim)
{
    raft_id leader = 0;
    raft_term term = 0;
    for (uint32_t i = 0; i < sim->options.nodes; i++) {
        const struct raft_sim_process *process = &sim->processes[i];
        if (process->node != nullptr && process->facts->role == RAFT_ROLE_LEADER &&
            process->facts->term >= term) {
            leader = process->id;
            term = process->facts->term;
        }
    }
    return leader;
}

uint32_t raft_sim_log(struct raft_sim *sim, raft_id id, raft_term *terms, uint32_t terms_max)
{
    return raft_sim_log_part(sim, id, 1, terms, terms_max);
}

uint32_t raft_sim_log_part(struct raft_sim *sim, raft_id id, raft_index first, raft_term *terms,
                           uint32_t terms_max)
{
    const struct raft_sim_process *process = raft_sim_process(sim, id);
    const struct raft_chain *chain =
        process->node != nullptr ? &process->facts->chain : &process->facts->disk.chain;
    uint32_t count = 0;
    for (; count < terms_max && first - 1 + count < chain->count; count++) {
        terms[count] = chain->entries[first - 1 + count].term;
    }
    return count;
}

bool raft_sim_is_converged(struct raft_sim *sim)
{
    uint64_t set = 0;
    for (raft_id id = 1; id <= sim->options.nodes; id++) {
        bool is_spare = id > sim->options.voters && raft_sim_process(sim, id)->lives == 0;
        set |= (uint64_t)!is_spare << (id - 1);
    }
    return raft_sim_is_settled(sim, set);
}

bool raft_sim_is_settled(struct raft_sim *sim, uint64_t set)
{
    struct raft_node_status first = {.applied = 0};
    struct raft_node_status status;
    for (raft_id id = 1; id <= sim->options.nodes; id++) {
        if ((set >> (id - 1) & 1) == 0) {
            continue;
        }

        if (raft_sim_process_is_stopped(raft_sim_process(sim, id)) ||
            !raft_sim_status(sim, id, &status)) {
            return false;
        }

        status.digest = raft_sim_process_digest(raft_sim_process(sim, id), status.digest);
        if (first.core.leader == 0) {
            first = status;
        }
        if (first.digest == 0) {
            first.digest = status.digest; /* 0 = unknown */
        }

        if (!is_settled_like(&status, &first)) {
            return false;
        }
    }

    /* The leader must be in the set: another one may be down or cut off. */
    return first.core.leader != 0 && (set >> (first.core.leader - 1) & 1) != 0;
}

/* Whether `one` has a leader, has applied its whole log, and has the same state as `other`. */
static bool is_settled_like(const struct raft_node_status *one,
                            const struct raft_node_status *other)
{
    return one->core.leader != 0 && one->core.commit == one->core.last &&
           one->applied == one->core.commit && one->core.term == other->core.term &&
           one->core.leader == other->core.leader && one->core.last == other->core.last &&
           (one->digest == 0 || one->digest == other->digest);
}

void raft_sim_timeout(struct raft_sim *sim, raft_id id, raft_time timeout)
{
    ASSERT(timeout == 0 || (timeout >= sim->options.election_timeout &&
                            timeout < 2 * sim->options.election_timeout));
    raft_sim_process(sim, id)->timeout = timeout;
}

void raft_sim_campaign(struct raft_sim *sim, raft_id id)
{
    struct raft_node *node = raft_sim_node_for_request(sim, id);
    if (node != nullptr) {
        raft_node_campaign(node);
    }
}

enum raft_refusal raft_sim_transfer(struct raft_sim *sim, raft_id id, raft_id to)
{
    raft_id chosen = 0;
    struct raft_node *node = raft_sim_node_for_request(sim, id);
    if (node == nullptr) {
        return RAFT_REFUSAL_NOT_LEADER;
    }

    enum raft_refusal refusal = raft_node_transfer(node, to, &chosen);
    if (refusal != RAFT_REFUSAL_NONE) {
        raft_sim_trace(sim, RAFT_SIM_ANSWERS, id, "transfer refused: %s",
                       raft_refusal_text(refusal));
    }
    return refusal;
}

enum raft_refusal raft_sim_change(struct raft_sim *sim, raft_id id,
                                  const struct raft_config *config)
{
    return raft_sim_change_places(sim, id, config, nullptr);
}

enum raft_refusal raft_sim_change_places(struct raft_sim *sim, raft_id id,
                                         const struct raft_config *config,
                                         const struct raft_member_places *places)
{
    const struct raft_change_request request = {.target = config, .places = places};
    return raft_sim_request_change(sim, id, &request);
}

enum raft_refusal raft_sim_request_change(struct raft_sim *sim, raft_id id,
                                          const struct raft_change_request *request)
{
    struct raft_node *node = raft_sim_node_for_request(sim, id);
    if (node == nullptr) {
        return RAFT_REFUSAL_NOT_LEADER;
    }

    enum raft_refusal refusal = raft_node_request_change(node, request, nullptr);
    if (refusal != RAFT_REFUSAL_NONE) {
        raft_sim_trace(sim, RAFT_SIM_ANSWERS, id, "change refused: %s", raft_refusal_text(refusal));
    }
    return refusal;
}

void raft_sim_propose(struct raft_sim *sim, raft_id id, const char *value)
{
    uint8_t bytes[RAFT_KV_KEY_BYTES_MAX];
    struct raft_kv_command command = {
        .op = RAFT_KV_PUT, .key = {"x", 1}, .value = {value, strlen(value)}};
    size_t count = raft_kv_encode(&command, bytes, sizeof bytes);
    ASSERT(count > 0);

    struct raft_node *node = raft_sim_node_for_request(sim, id);
    if (node != nullptr) {
        raft_node_submit(node, (struct raft_span){bytes, count}, trace_answer,
                         raft_sim_process(sim, id));
    }
}

static void build_node(struct raft_sim_process *process)
{
    const struct raft_sim_options *from = &process->sim->options;
    struct raft_node_options options = {
        .core =
            {
                .id = process->id,
                .election_timeout = from->election_timeout,
                .heartbeat_interval = from->heartbeat_interval,
                .pre_vote = from->pre_vote,
                .check_quorum = from->check_quorum,
                .lease_reads = from->lease_reads,
                .fast_failover = from->fast_failover,
                .clock_drift_permille = from->clock_drift_permille,
            },
        .limits = process->sim->limits,
        .incarnation = process->lives,
        .seed = from->seed + process->facts->wipes, /* A new disk counts its starts anew. */
        .entropy = process->draws_timeouts ? nullptr : get_entropy,
        .entropy_context = process,
        .clock = raft_sim_process_time,
        .clock_context = process,
        .fresh = from->fresh,
        .role = process->lives == 1 ? process->given : RAFT_ROLE_FOLLOWER,
        .peers = process->given_peers,
        .peers_count = process->given_peers_count,
        .tail_bytes_max = from->tail_bytes_max,
        .sessions_max = from->sessions_max,
        .clients_max = from->clients_max,
        .snapshot_every = from->snapshot_every + (process->id - 1) * from->snapshot_stagger,
        .snapshot_trailing = from->snapshot_trailing,
        .check = true,
        .compares = from->compares || from->forwards,
        .forwards = from->forwards,
    };

    raft_sim_folders_fill(process, &options);
    process->wire = raft_comms_memory_create(process->id, raft_sim_network_send, process);
    const struct raft_comms_fault_options faults = {.self = process->id,
                                                    .faults = &process->sim->faults,
                                                    .now = &process->sim->now,
                                                    .serializer = raft_serializer_msgpack(),
                                                    .quality = &process->sim->quality,
                                                    .draw = draw_fault,
                                                    .carry = raft_sim_network_carry,
                                                    .context = process};
    process->comms = raft_comms_fault_create(process->wire, &faults);
    raft_comms_fault_set_host(process->comms,
                              &(struct raft_comms_fault_host){.topology = &process->sim->topology});

    struct raft_app *app =
        from->app != nullptr ? from->app(from->app_context, process->id) : raft_app_kv_create();
    process->app = raft_watched_app(app, nullptr, nullptr);

    struct raft_node_ports ports = {
        .log = process->disk.log,
        .writer = &process->disk.port.writer,
        .comms = process->comms,
        .app = &process->app.base,
        .serializer = raft_serializer_msgpack(),
    };

    process->gate = raft_sim_gate_create(process);
    raft_gate_wrap(process->gate, &ports);

    process->node = raft_node_make(&process->maker, &options, &ports);
    process->addresses = raft_sim_addresses_create(process);
    raft_sim_observe(process);
    raft_gate_attach(process->gate, process->node);
}

static uint64_t draw_fault(void *context, uint64_t below)
{
    const struct raft_sim_process *process = context;
    return raft_sim_below(process->sim, raft_sim_stream(RAFT_SIM_STREAM_NETWORK, process->id),
                          below);
}

/* Returns the random part of an election timeout. It is a hash of the life and of the time in steps
 * of half an election timeout. So it does not change when the minimiser removes an event. */
static uint64_t get_entropy(void *context)
{
    struct raft_sim_process *process = context;
    const struct raft_sim *sim = process->sim;

    /* A story has fixed the timeout of this node. */
    if (process->timeout != 0) {
        return process->timeout - sim->options.election_timeout;
    }

    if (sim->now >= process->entropy_until) {
        uint64_t half_timeouts = 2 * sim->now / sim->options.election_timeout;
        uint64_t life = (process->timeout_seed << 6 | process->id) + (process->lives << 40);
        process->entropy = raft_hash_word(raft_hash_word(RAFT_HASH_SEED, life), half_timeouts);
        process->entropy_until = ((half_timeouts + 1) * sim->options.election_timeout + 1) / 2;
    }
    return process->entropy;
}

static void trace_answer(void *context, enum raft_reply_status status, raft_index index,
                         struct raft_span)
{
    struct raft_sim_process *process = context;

    /* A process that has died runs to the end of the step, but no answer leaves it. */
    if (process->dead) {
        return;
    }

    if (status == RAFT_REPLY_OK && index != 0) { /* A program's answer has no index. */
        raft_sim_trace(process->sim, RAFT_SIM_ANSWERS, process->id, "answers: ok, entry %llu",
                       (unsigned long long)index);
    } else {
        raft_sim_trace(process->sim, RAFT_SIM_ANSWERS, process->id, "answers: %s",
                       raft_reply_status_name(status));
    }
}
