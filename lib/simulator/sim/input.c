/* SPDX-License-Identifier: MIT
 *
 * Steps a frozen simulated cluster: delivers the next waiting message, request or timer. As with
 * `raftctl step`, the writes of one input reach the disk before the next input is delivered.
 */
#include <stdio.h>

#include "sim/internal.h"

static void finish_writes(struct raft_sim *sim, raft_time until);
static bool is_writing(const struct raft_sim_process *process);
static raft_id find_next_input(struct raft_sim *sim, raft_id id, uint32_t kinds,
                               struct raft_gate_message *first);
static void set_clocks_forward(struct raft_sim *sim, raft_time wait);
static void describe(raft_id id, const struct raft_gate_message *input, char *text, size_t bytes);

static const uint32_t timers = 1U << RAFT_GATE_TIMER; /* a mask of the kinds of input */

bool raft_sim_await_input(struct raft_sim *sim, raft_id id)
{
    struct raft_gate_message input;
    raft_time until = sim->now + sim->options.election_timeout;

    sim->must_stop = false; /* An earlier breakpoint hit must not end the steps below. */
    finish_writes(sim, until);

    while (find_next_input(sim, id, ~timers, &input) == 0) {
        /* After a failure no event runs any more. */
        if (raft_sim_queue_next(&sim->queue) > until || raft_sim_failure(sim) != nullptr) {
            return false;
        }
        (void)raft_sim_step(sim, until);
    }
    return true;
}

raft_id raft_sim_input(struct raft_sim *sim, raft_id id, char *text, size_t text_bytes)
{
    char line[RAFT_HIT_TEXT + 40];
    struct raft_gate_message input;

    if (!sim->is_frozen || raft_sim_failure(sim) != nullptr) {
        return 0;
    }

    /* A timer fires only if no other input waits or is on its way. */
    uint32_t kinds = raft_sim_await_input(sim, id) ? ~timers : timers;
    raft_id chosen = find_next_input(sim, id, kinds, &input);
    if (chosen == 0) {
        return 0;
    }

    describe(chosen, &input, line, sizeof line);
    raft_sim_trace(sim, RAFT_SIM_WORLD, 0, "step: %s", line);
    if (text != nullptr) {
        (void)snprintf(text, text_bytes, "%s", line);
    }

    sim->has_hit = false;
    raft_sim_hash_add(sim, chosen);
    if (input.kind == RAFT_GATE_TIMER) {
        set_clocks_forward(sim, input.due);
    }

    if (raft_sim_node(sim, chosen) != nullptr) { /* It may have crashed meanwhile. */
        (void)raft_gate_pass(raft_sim_process(sim, chosen)->gate, input.id, RAFT_GATE_DELIVER);
    }

    raft_sim_end_inputs(sim);
    sim->must_stop = false; /* A hit during this input must not end the caller's next step. */
    return chosen;
}

/* Runs the world until all pending writes have finished, at most until `until`. Does not wait for a
 * disk that is full or held. */
static void finish_writes(struct raft_sim *sim, raft_time until)
{
    raft_id id = 1;
    while (id <= sim->options.nodes) {
        if (!is_writing(raft_sim_process(sim, id))) {
            id++;
        } else if (raft_sim_queue_next(&sim->queue) > until || !raft_sim_step(sim, until)) {
            return;
        }
    }
}

static bool is_writing(const struct raft_sim_process *process)
{
    const struct raft_sim_disk *disk = &process->disk;
    return process->node != nullptr && !process->paused && disk->operations.head != nullptr &&
           !disk->held && !disk->full;
}

/* Finds the node whose next input of these kinds comes first; 0 = none. RAFT_SIM_ALL searches all
 * nodes. The `due` of a timer becomes the time left, because the nodes' clocks differ. */
static raft_id find_next_input(struct raft_sim *sim, raft_id id, uint32_t kinds,
                               struct raft_gate_message *first)
{
    raft_id chosen = 0;
    for (raft_id i = 1; i <= sim->options.nodes; i++) {
        struct raft_sim_process *process = raft_sim_process(sim, i);
        struct raft_gate_message next;
        if ((id != RAFT_SIM_ALL && id != i) || process->node == nullptr || process->paused ||
            !raft_gate_next(process->gate, kinds, &next)) {
            continue;
        }

        if (next.kind == RAFT_GATE_TIMER) {
            raft_time now = raft_sim_process_time(process);
            next.due = next.due > now ? next.due - now : 0;
        }

        if (chosen == 0 || raft_gate_is_before(&next, first)) {
            chosen = i;
            *first = next;
        }
    }
    return chosen;
}

/* Runs the world for `wait`. The frozen clocks of the nodes do not follow, so it moves them too. */
static void set_clocks_forward(struct raft_sim *sim, raft_time wait)
{
    raft_time until = sim->now + wait;
    while (raft_sim_step(sim, until)) {
    }

    for (raft_id i = 1; i <= sim->options.nodes; i++) {
        raft_sim_process(sim, i)->clock.local += wait;
    }
}

static void describe(raft_id id, const struct raft_gate_message *input, char *text, size_t bytes)
{
    static const char *const verbs[RAFT_GATE_KINDS] = {
        [RAFT_GATE_OUTGOING] = "sends",
        [RAFT_GATE_OUTCOME] = "learns that a write is durable",
        [RAFT_GATE_MESSAGE] = "processes",
        [RAFT_GATE_REQUEST] = "processes",
        [RAFT_GATE_TIMER] = "processes its next timer",
    };
    bool has_text = input->kind != RAFT_GATE_OUTCOME && input->kind != RAFT_GATE_TIMER;
    (void)snprintf(text, bytes, "n%u %s%s%s", id, verbs[input->kind], has_text ? " " : "",
                   has_text ? input->text : "");
}
