/* SPDX-License-Identifier: MIT
 *
 * The kind of node (node/kind.h) that is a user's program in virtual time. The program runs only
 * when it gets a "turn" (virtual/virtual.h). Lines for its stdin wait in a queue, and a turn passes
 * at most one of them. Afterwards its output goes to the adapter, which reads its state from it.
 *
 * A life begins in three steps: start() queues the line `init`; at the time node->begin, run()
 * passes it; the other lines wait for its answer, which must come before node->init_end.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/array.h"
#include "base/hash.h"
#include "base/text.h"
#include "base/units.h"
#include "guest/internal.h"
#include "guest/stacks.h"

enum { INIT_US = 10 * 1000 * 1000, WAITING_MAX = 16 << 20, SHOWN_BYTES = 240 };
/* In one turn a program may advance its clock so far, because runtimes have many short timers. */
enum { HORIZON_US = 1000 };
/* In one of SWITCH_SHARE runs, threads also change at 1 of SWITCH_ODDS system calls. */
enum { SWITCH_SHARE = 2, SWITCH_ODDS = 5 };

/* Nodes begin up to so much apart, because many programs seed their timeouts from the time. */
enum { STAGGER_US = 10 * 1000 };

static void run(struct raft_node *base);
static bool can_run(const struct raft_guest_node *node);

static struct raft_guest_node *as_guest_node(void *node)
{
    return node;
}

/* -- turns ------------------------------------------------------------------------------------- */

bool raft_guest_write(struct raft_adapter *adapter, struct raft_span line)
{
    struct raft_guest_node *node = as_guest_node(adapter);
    if (node->waiting_from == node->waiting_bytes) {
        node->waiting_from = node->waiting_bytes = 0;
    }

    size_t used = node->waiting_bytes;
    if (used + line.bytes >= WAITING_MAX) {
        return false;
    }

    node->waiting =
        raft_array_reserve(node->waiting, &node->waiting_capacity, used + line.bytes + 1, 1);
    memcpy(node->waiting + used, line.data, line.bytes);
    node->waiting[used + line.bytes] = '\n';
    node->waiting_bytes += line.bytes + 1;
    return true;
}

void raft_guest_print(struct raft_adapter *adapter, struct raft_span line)
{
    struct raft_sim *sim = as_guest_node(adapter)->guest->sim;
    char text[SHOWN_BYTES];
    if (line.bytes == 0 || (sim->guest->printed == NULL && !raft_sim_traces(sim, RAFT_SIM_WHY))) {
        return;
    }

    raft_text_escape(line, text, sizeof text);
    raft_sim_trace(sim, RAFT_SIM_WHY, adapter->id, "prints: %s", text);
    if (sim->guest->printed != NULL) {
        sim->guest->printed(sim->guest->printed_context, adapter->id, text);
    }
}

static enum raft_guest_stop find_stop(const struct raft_virtual_end *end)
{
    if (end->cause == RAFT_VIRTUAL_EXITED || end->cause == RAFT_VIRTUAL_SIGNALED) {
        return RAFT_GUEST_ENDED;
    }
    if (end->cause == RAFT_VIRTUAL_OVERWORKED) {
        return RAFT_GUEST_OVERWORKED;
    }

    /* The errors are last in the enum. */
    return end->cause >= RAFT_VIRTUAL_NO_PROGRAM ? RAFT_GUEST_FAILED : RAFT_GUEST_REFUSED;
}

/* Describes the end of a program by its exit code or signal, and its stderr. */
static void explain_end(const struct raft_guest_node *node, const struct raft_virtual_end *end,
                        char *text, size_t bytes)
{
    /* Python waits for its other threads, so its main thread may have failed in an earlier turn. */
    const char *errors = node->guest->errors;
    if (node->main_error[0] != 0 && strstr(errors, RAFT_ADAPTER_THREAD_ERROR) != NULL) {
        errors = node->main_error;
    }

    int signal = end->cause == RAFT_VIRTUAL_SIGNALED ? end->number : 0;
    raft_adapter_explain_end(errors, end->number, signal, text, bytes);
}

/* Stops the world, because a life has ended or could not begin. */
static void report_end(struct raft_guest_node *node)
{
    /* Only the first failure of a world is reported. */
    struct raft_guest *guest = node->guest;
    if (raft_sim_failure(guest->sim) != NULL) {
        return;
    }

    const struct raft_virtual_end *end = raft_virtual_end(guest->cluster, node->adapter.id - 1);
    enum raft_guest_stop stop = find_stop(end);
    guest->report.has_ended_in_restart = node->process->lives > 1 && !node->told.has_sent;

    char explanation[200];
    const char *how = end->text;
    if (stop == RAFT_GUEST_ENDED && guest->errors[0] != 0) {
        explain_end(node, end, explanation, sizeof explanation);
        how = explanation;
        (void)snprintf(guest->report.errors, sizeof guest->report.errors, "%.*s",
                       RAFT_GUEST_TEXT - 1, guest->errors);
    }

    char text[RAFT_VIRTUAL_TEXT + 16];
    (void)snprintf(text, sizeof text, "n%u: %s", node->adapter.id, how);
    raft_guest_stop(guest, stop, "program", text);
}

/* Reads the output of a turn. Drops the messages of a process that a fault has killed meanwhile. */
static void read_output(struct raft_guest_node *node)
{
    struct raft_guest *guest = node->guest;
    struct raft_virtual_output output;
    size_t used = 0;
    guest->errors[0] = 0;

    while (raft_virtual_read(guest->cluster, node->adapter.id - 1, &output)) {
        if (output.is_stderr) {
            bool fits = used + output.line.bytes + 2 <= sizeof guest->errors;
            if (!fits) {
                used = 0; /* Newer lines replace the older ones. */
            }
            (void)snprintf(guest->errors + used, sizeof guest->errors - used, "%s\n",
                           (const char *)output.line.data);
            used += strlen(guest->errors + used);
            raft_guest_print(&node->adapter, output.line);
            continue;
        }

        raft_sim_hash_add(guest->sim,
                          raft_hash_words(output.time, output.line.data, output.line.bytes));
        if (!node->process->dead && raft_sim_failure(guest->sim) == NULL &&
            raft_adapter_take(&node->adapter, output.line)) {
            node->init_end = 0; /* The line was the answer to `init`. */
        }
        raft_guest_judge(guest);
    }

    const char *error = raft_adapter_main_error(guest->errors);
    if (error != NULL) {
        raft_text_format(node->main_error, sizeof node->main_error, "%.*s",
                         (int)strcspn(error, "\n"), error);
    }
}

uint32_t raft_guest_read_stacks(struct raft_guest_node *node)
{
    struct raft_guest *guest = node->guest;
    struct raft_virtual_output output;
    struct raft_guest_stacks stacks = {.count = 0};
    while (raft_virtual_read(guest->cluster, node->adapter.id - 1, &output)) {
        raft_guest_stacks_read(&stacks, output.line.data);
    }

    raft_guest_stacks_write(&stacks, node->adapter.id, guest->report.stacks,
                            sizeof guest->report.stacks);
    return stacks.count;
}

/* Gives the program a turn, with this line or with none. Stops the world if the program ends. */
static void run_turn(struct raft_guest_node *node, struct raft_span line)
{
    raft_time now = node->adapter.now;
    const struct raft_virtual_turn turn = {.now = now * NS_PER_US,
                                           .horizon = (now + HORIZON_US) * NS_PER_US,
                                           .line = line,
                                           .stops_at_line = true,
                                           .stops_before = node->crashes.calls};
    bool is_alive = raft_virtual_run(node->guest->cluster, node->adapter.id - 1, &turn);

    if (raft_virtual_end(node->guest->cluster, node->adapter.id - 1)->cause == RAFT_VIRTUAL_SPINS) {
        (void)raft_guest_read_stacks(node); /* Any number of them helps. */
    }

    read_output(node);
    if (!is_alive) {
        report_end(node);
    } else if (raft_guest_is_interrupted) {
        raft_guest_stop(node->guest, RAFT_GUEST_OVERWORKED, "program", "interrupted");
    } else if (node->crashes.calls != 0 && can_run(node)) {
        raft_guest_crash_if_due(node);
    }

    node->process->is_due_valid = false; /* Its next timer may have changed. */
}

static bool can_run(const struct raft_guest_node *node)
{
    return !node->process->dead && raft_sim_failure(node->guest->sim) == NULL;
}

/* Whether the program has yet to get its first line, at the time node->begin. */
static bool awaits_init(const struct raft_guest_node *node)
{
    return node->begin != UINT64_MAX;
}

static bool has_input(const struct raft_guest_node *node)
{
    bool has_answered_init = node->init_end == 0;
    return node->waiting_from < node->waiting_bytes && has_answered_init;
}

/* Takes the oldest line from the queue, and runs a turn with it. */
static void pass_line(struct raft_guest_node *node)
{
    const char *line = node->waiting + node->waiting_from;
    const char *end = memchr(line, '\n', node->waiting_bytes - node->waiting_from);
    struct raft_span plain = {line, (size_t)(end - line)};

    char *text = node->guest->has_ids ? raft_program_add_id(plain, ++node->guest->id) : NULL;
    node->waiting_from += plain.bytes + 1;
    run_turn(node, text != NULL ? (struct raft_span){text, strlen(text)} : plain);
    free(text);
}

/* Passes the waiting lines one by one, each when the program has finished the former one. A program
 * that mixes select() with buffered reading would miss a second line that came with the first.
 * After TURNS_MAX turns a busy program gets its line anyway. */
static void pass_input(struct raft_guest_node *node)
{
    enum { TURNS_MAX = 200 };
    for (int turns = 1; turns <= TURNS_MAX && has_input(node) && can_run(node); turns++) {
        if (raft_virtual_is_stopped(node->guest->cluster, node->adapter.id - 1) &&
            turns < TURNS_MAX) {
            run_turn(node, (struct raft_span){0});
        } else {
            pass_line(node);
        }
    }
}

/* -- the kind ---------------------------------------------------------------------------------- */

static struct raft_node *create(void *context, const struct raft_node_options *options,
                                const struct raft_node_ports *ports)
{
    struct raft_guest *guest = context;
    struct raft_guest_node *node = &guest->list[options->core.id - 1];
    struct raft_node_options fixed = *options;

    /* A program is always told the same timers. The T= of a story only sets its time limits. */
    fixed.core.election_timeout = RAFT_GUEST_ELECTION_TIMEOUT;
    fixed.core.heartbeat_interval = RAFT_GUEST_HEARTBEAT;

    if (node->wipes != node->process->facts->wipes) { /* wiped since its last start */
        node->wipes = node->process->facts->wipes;
        raft_virtual_wipe(guest->cluster, options->core.id - 1);
        raft_adapter_finish(&node->adapter);
    }

    struct raft_node *base = raft_adapter_open(&node->adapter, &fixed, ports);
    raft_guest_observe(node);
    return base;
}

static enum raft_error start(struct raft_node *base, raft_time now)
{
    struct raft_guest_node *node = as_guest_node(base);
    struct raft_adapter *adapter = &node->adapter;
    uint64_t seed = raft_hash_u64(RAFT_HASH_SEED, adapter->options.seed);
    const struct raft_virtual_life life = {
        .seed = raft_hash_u64(raft_hash_u64(seed, adapter->id), node->process->lives),
        .now = now * NS_PER_US,
        .switch_odds = seed % SWITCH_SHARE == 0 ? SWITCH_ODDS : 0};
    const struct raft_program_promise promised = adapter->promised;

    struct raft_json *init = raft_adapter_init(adapter->id, &adapter->options, RAFT_VIRTUAL_FOLDER);
    if (node->guest->sim->guest_options.has_slow_service) {
        raft_json_add_string(init, "service", "slow");
    }

    node->waiting_from = node->waiting_bytes = 0;
    node->init_end = now + INIT_US;
    node->begin = now + (node->process->lives == 1 ? life.seed % STAGGER_US : 0);
    node->heard = node->begin;
    node->told = (struct raft_guest_told){.applied = 0};
    node->guest->errors[0] = node->main_error[0] = 0;

    /* `init` must be the first line in the queue, and the start of the adapter may add a probe. */
    (void)raft_adapter_send(adapter, 0, &init); /* The queue is empty, so it fits. */
    enum raft_error error = raft_adapter_start(adapter, &promised, now);
    if (can_run(node) && !raft_virtual_start(node->guest->cluster, adapter->id - 1, &life)) {
        report_end(node);
    }

    if (can_run(node) && node->begin == now) {
        run(base);
    }

    return error;
}

/* The program's files cannot be read, so its last known state is recorded as that of its disk. */
static void destroy(struct raft_node *base)
{
    struct raft_guest_node *node = as_guest_node(base);
    struct raft_audit_node *seen = node->process->facts;
    raft_adapter_stop(&node->adapter);
    raft_virtual_kill(node->guest->cluster, node->adapter.id - 1);

    seen->disk.term = seen->term;
    seen->disk.vote = node->adapter.promised.term == seen->term ? node->adapter.promised.vote : 0;
    raft_chain_copy(&seen->disk.chain, &seen->chain, seen->chain.count);
}

static void advance(struct raft_node *base, raft_time now)
{
    struct raft_adapter *adapter = &as_guest_node(base)->adapter;
    adapter->now = MAX(adapter->now, now);
}

static raft_time find_timer(const struct raft_node *base)
{
    const struct raft_guest_node *node = (const struct raft_guest_node *)base;
    uint64_t ns = raft_virtual_due(node->guest->cluster, node->adapter.id - 1);

    /* Rounds up, so that the program's timer has expired when it gets its turn. */
    raft_time due = ns == RAFT_VIRTUAL_NEVER ? UINT64_MAX : ns / NS_PER_US + (ns % NS_PER_US != 0);

    if (awaits_init(node)) {
        return node->begin;
    }
    if (has_input(node)) {
        return node->adapter.now;
    }

    return node->init_end != 0 && node->init_end < due ? node->init_end : due;
}

static void run(struct raft_node *base)
{
    struct raft_guest_node *node = as_guest_node(base);
    char text[160];

    if (awaits_init(node)) {
        node->begin = UINT64_MAX; /* ends awaits_init() */
        pass_line(node);
    } else if (has_input(node)) {
        pass_input(node);
    } else if (can_run(node)) {
        run_turn(node, (struct raft_span){0});
    }

    if (node->init_end != 0 && node->adapter.now >= node->init_end) {
        (void)snprintf(text, sizeof text,
                       "n%u has not answered init in 10 s: print init_ok with in_reply_to %d and a "
                       "newline, then flush stdout",
                       node->adapter.id, RAFT_ADAPTER_INIT_ID);
        raft_guest_stop(node->guest, RAFT_GUEST_FAILED, "program", text);
    }
}

static void receive(void *base, const struct raft_packet *packet, const struct raft_address *from)
{
    raft_adapter_receive(base, packet, from);
    pass_input(as_guest_node(base));
}

static void submit(struct raft_node *base, const struct raft_session_name *name,
                   struct raft_span command, raft_node_done done, void *context)
{
    raft_adapter_submit(base, name, command, done, context);
    pass_input(as_guest_node(base));
}

const struct raft_node_kind raft_guest_kind = {
    .create = create,
    .start = start,
    .destroy = destroy,
    .advance = advance,
    .timer = find_timer,
    .run = run,
    .receive = receive,
    .submit = submit,
    .status = raft_adapter_status,
    .tail = raft_adapter_tail,
    .explain = raft_adapter_explain,
};
