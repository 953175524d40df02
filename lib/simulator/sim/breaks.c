/* SPDX-License-Identifier: MIT
 *
 * The breakpoints of a world (pause.h). All nodes share one list. The gate of each node
 * (gate/gate.h) compares its inputs and outputs with the list, and calls the functions here.
 */

#include "base/array.h"
#include "base/assert.h"
#include "sim/internal.h"
#include "sim/pause.h"

static uint64_t count_hit(void *context, uint32_t place);
static bool call_user_with_packet(void *context, const struct raft_hit *hit,
                                  struct raft_packet *packet);
static void handle_hit(void *context, const struct raft_hit *hit);
static uint64_t next_arrival_number(void *context);
static bool call_user(struct raft_sim *sim, const struct raft_hit *hit,
                      struct raft_message *message);
static uint32_t find_place(const struct raft_sim *sim, uint64_t number);

struct raft_gate *raft_sim_gate_create(struct raft_sim_process *process)
{
    struct raft_gate_options options = {
        .self = process->id,
        .now = &process->sim->now,
        .breaks = &process->sim->breaks,
        .context = process,
        .count = count_hit,
        .hit = handle_hit,
        .look = call_user_with_packet,
        .clock = next_arrival_number,
    };
    return raft_gate_create(&options);
}

uint64_t raft_sim_break(struct raft_sim *sim, const struct raft_sim_break *added, char *message,
                        size_t message_bytes)
{
    struct raft_break breakpoint = {
        .nodes = added->nodes, .peers = added->peers, .skip = added->skip, .count = added->count};
    uint64_t number = 0;
    const char *at = added->at != nullptr ? added->at : "";
    const char *then = added->then != nullptr ? added->then : "freeze";

    enum raft_error error = raft_break_read_point(&breakpoint, at, message, message_bytes);
    if (error == RAFT_OK) {
        error = raft_break_read_action(&breakpoint, then, message, message_bytes);
    }
    if (error == RAFT_OK && added->type != nullptr) {
        error = raft_break_read_types(&breakpoint, added->type, message, message_bytes);
    }
    if (error == RAFT_OK && added->when != nullptr) {
        error = raft_break_read_terms(&breakpoint, added->when, message, message_bytes);
    }
    if (error == RAFT_OK) {
        error = raft_breaks_add(&sim->breaks, &breakpoint, &number, message, message_bytes);
    }

    if (error != RAFT_OK) {
        return 0;
    }

    sim->has_breaks = true;
    struct raft_sim_looker *looker = &sim->looks[find_place(sim, number)];
    *looker = (struct raft_sim_looker){.look = added->look, .context = added->context};

    /* The other two actions only watch, and a story may expect that they are never hit. */
    if (breakpoint.action != RAFT_BREAK_FREEZE && breakpoint.action != RAFT_BREAK_MARK) {
        looker->plan = raft_sim_plans_add(sim->plans, RAFT_SIM_PLAN_BREAKPOINT);
    }
    return number;
}

uint32_t raft_sim_unbreak(struct raft_sim *sim, uint64_t number)
{
    return raft_breaks_remove(&sim->breaks, number);
}

const struct raft_hit *raft_sim_hit(const struct raft_sim *sim)
{
    return sim->has_hit ? &sim->hit : nullptr;
}

bool raft_sim_has_acted(const struct raft_sim *sim, uint64_t number)
{
    size_t i = 0;
    while (i < sim->acted_count && number != 0 && sim->acted[i] != number) {
        i++;
    }
    return i < sim->acted_count;
}

/* Returns the number of earlier hits of the breakpoint at this index. */
static uint64_t count_hit(void *context, uint32_t place)
{
    const struct raft_sim_process *process = context;
    return process->sim->looks[place].hits++;
}

static bool call_user_with_packet(void *context, const struct raft_hit *hit,
                                  struct raft_packet *packet)
{
    const struct raft_sim_process *process = context;
    bool is_message = packet->kind == RAFT_PACKET_MESSAGE;
    return call_user(process->sim, hit, is_message ? &packet->message : nullptr);
}

/* Traces a hit, and freezes or kills if the breakpoint says so. Calls the user's function, unless
 * the hit is about a message: then call_user_with_packet() has called it already. */
static void handle_hit(void *context, const struct raft_hit *hit)
{
    struct raft_sim_process *process = context;
    struct raft_sim *sim = process->sim;
    raft_sim_plans_note_effect(sim->plans, sim->looks[find_place(sim, hit->id)].plan);
    if (hit->moment.type == 0) { /* no message */
        (void)call_user(sim, hit, nullptr);
    }

    raft_sim_trace(sim, RAFT_SIM_WORLD, 0, "b%llu %s: %s", (unsigned long long)hit->id,
                   raft_break_action_name(hit->action), hit->text);

    /* The condition `break` must hold also after the breakpoint was removed, so the id is kept. */
    if (!raft_sim_has_acted(sim, hit->id)) {
        sim->acted = raft_array_reserve(sim->acted, &sim->acted_capacity, sim->acted_count + 1,
                                        sizeof *sim->acted);
        sim->acted[sim->acted_count++] = hit->id;
    }

    if (hit->action == RAFT_BREAK_FREEZE) {
        sim->hit = *hit;
        sim->has_hit = true;
        sim->must_stop = true;
    } else if (hit->action == RAFT_BREAK_KILL) {
        process->killed = true;
        raft_sim_process_die(process);
    } else if (hit->action == RAFT_BREAK_DROP && sim->dropped != nullptr) {
        sim->dropped(sim->dropped_context, hit);
    }
}

/* Numbers the held inputs of all nodes in the order of arrival. */
static uint64_t next_arrival_number(void *context)
{
    const struct raft_sim_process *process = context;
    return ++process->sim->arrivals;
}

/* Calls the user's function of the breakpoint. Returns false if the message must be lost. */
static bool call_user(struct raft_sim *sim, const struct raft_hit *hit,
                      struct raft_message *message)
{
    const struct raft_sim_looker *looker = &sim->looks[find_place(sim, hit->id)];
    if (looker->look == nullptr) {
        return true;
    }

    sim->is_looking = true;
    bool passes = looker->look(looker->context, hit, message);
    sim->is_looking = false;
    return passes;
}

/* Returns the index of a breakpoint in the list. */
static uint32_t find_place(const struct raft_sim *sim, uint64_t number)
{
    uint32_t place = 0;
    while (place < RAFT_BREAKS_MAX && sim->breaks.list[place].id != number) {
        place++;
    }
    ASSERT(place < RAFT_BREAKS_MAX);
    return place;
}
