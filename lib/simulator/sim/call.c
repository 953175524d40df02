/* SPDX-License-Identifier: MIT
 *
 * Submits a test's commands, waits for their results, and reads the state of a node.
 */
#include <stdlib.h>

#include "base/assert.h"
#include "base/bytes.h"
#include "sim/internal.h"

enum { ELECTION_TIMEOUTS_MAX = 100, ENTRY_BYTES = 64 * 1024 };

/* A submitted command. It is kept while an answer can come, even if the caller has timed out. */
struct raft_sim_call {
    struct raft_sim_process *process;
    uint64_t life; /* process->lives at the submit; a restart changes that */
    bool answered;
    struct raft_sim_answer answer; /* owns the result */
    struct raft_sim_call *next;
};

static void store_answer(void *context, enum raft_reply_status status, raft_index index,
                         struct raft_span result);
static bool is_open(const struct raft_sim_call *call);
static void free_calls(struct raft_sim *sim, bool open_too);

/* Submits a command to a node (0 = the leader), and runs the world until it is answered. */
struct raft_sim_answer raft_sim_call(struct raft_sim *sim, raft_id id, struct raft_span command)
{
    raft_time until = sim->now + ELECTION_TIMEOUTS_MAX * sim->options.election_timeout;

    /* The result of the last call was valid until now. */
    free_calls(sim, false);
    sim->must_stop = false; /* Goes on after an earlier breakpoint. */

    while (id == 0 && raft_sim_leader(sim) == 0 && raft_sim_step(sim, until)) {
    }
    if (id == 0) {
        id = raft_sim_leader(sim);
    }

    struct raft_node *node = id != 0 ? raft_sim_node_for_request(sim, id) : nullptr;
    if (node == nullptr) {
        return (struct raft_sim_answer){.status = RAFT_REPLY_NO_LEADER};
    }

    struct raft_sim_call *call = raft_calloc(1, sizeof *call);
    call->process = raft_sim_process(sim, id);
    call->life = call->process->lives;
    call->answer.status = RAFT_REPLY_UNKNOWN;
    call->next = sim->calls;
    sim->calls = call;

    raft_node_submit(node, command, store_answer, call);
    while (is_open(call) && raft_sim_step(sim, until)) {
    }
    return call->answer;
}

const struct raft_app *raft_sim_app(struct raft_sim *sim, raft_id id)
{
    return raft_sim_process(sim, id)->app.inner;
}

const struct raft_entry *raft_sim_entry(struct raft_sim *sim, raft_id id, raft_index index)
{
    struct raft_log *log = raft_sim_process(sim, id)->disk.log;
    enum raft_error error = RAFT_TOO_LARGE;

    /* The size of the entry is not known, so the buffer doubles until it fits. */
    for (size_t bytes = ENTRY_BYTES; error == RAFT_TOO_LARGE; bytes *= 2) {
        uint32_t count = 1;
        free(sim->found_data);
        sim->found_data = raft_malloc(bytes);
        error = raft_log_read(log, index, index, bytes, &sim->found, &count, sim->found_data);
    }
    return error == RAFT_OK ? &sim->found : nullptr;
}

void raft_sim_calls_finish(struct raft_sim *sim)
{
    free(sim->found_data);
    free_calls(sim, true);
}

static void store_answer(void *context, enum raft_reply_status status, raft_index index,
                         struct raft_span result)
{
    struct raft_sim_call *call = context;

    /* A process that has died runs to the end of the step, but no answer leaves it. */
    if (call->process->dead) {
        return;
    }

    /* The result is only borrowed from the node. */
    void *copy = raft_malloc(result.bytes + 1); /* never 0 bytes */
    raft_bytes_put_span(copy, result);
    call->answered = true;
    call->answer = (struct raft_sim_answer){status, index, {copy, result.bytes}};
}

/* Can an answer still come? */
static bool is_open(const struct raft_sim_call *call)
{
    return !call->answered && call->process->node != nullptr && call->process->lives == call->life;
}

static void free_calls(struct raft_sim *sim, bool open_too)
{
    struct raft_sim_call **link = &sim->calls;
    while (*link != nullptr) {
        struct raft_sim_call *call = *link;

        if (open_too || !is_open(call)) {
            *link = call->next;
            free((void *)call->answer.result.data);
            free(call);
        } else {
            link = &call->next;
        }
    }
}
