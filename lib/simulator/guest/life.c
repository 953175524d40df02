/* SPDX-License-Identifier: MIT
 *
 * Starts, runs and ends the process of a node, whether it is a stdio node or a socket server. The
 * program runs only when it gets a "turn" (virtual/virtual.h).
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/assert.h"
#include "base/hash.h"
#include "base/text.h"
#include "base/units.h"
#include "guest/internal.h"
#include "virtual/stacks.h"

enum { SHOWN_BYTES = 240 };
/* In one turn a program may advance its clock so far, because runtimes have many short timers. */
enum { HORIZON_US = 1000 };
/* In one of SWITCH_SHARE runs, threads also change at 1 of SWITCH_ODDS system calls. */
enum { SWITCH_SHARE = 2, SWITCH_ODDS = 5 };

/* Nodes begin up to so much apart, because many programs seed their timeouts from the time. */
enum { STAGGER_US = 10 * 1000 };

/* An older stack trace does not explain the end of a program. */
enum { TRACE_US = 2 * US_PER_S };

/* -- turns ------------------------------------------------------------------------------------- */

void raft_guest_print(struct raft_adapter *adapter, struct raft_span line)
{
    struct raft_sim *sim = ((struct raft_guest_node *)adapter)->guest->sim;
    char text[SHOWN_BYTES];
    if (line.bytes == 0 ||
        (sim->guest->printed == nullptr && !raft_sim_traces(sim, RAFT_SIM_WHY))) {
        return;
    }

    raft_text_escape(line, text, sizeof text);
    raft_sim_trace(sim, RAFT_SIM_WHY, adapter->id, "prints: %s", text);
    if (sim->guest->printed != nullptr) {
        sim->guest->printed(sim->guest->viewer, adapter->id, text);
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
    if (node->main_error[0] != 0 && strstr(errors, RAFT_ADAPTER_THREAD_ERROR) != nullptr) {
        errors = node->main_error;
    }

    int signal = end->cause == RAFT_VIRTUAL_SIGNALED ? end->number : 0;
    raft_adapter_explain_end(errors, end->number, signal, text, bytes);
}

/* Keeps the stack trace of this turn. One that began in an earlier turn goes on with a tab. */
static void keep_trace(struct raft_guest_node *node)
{
    const char *errors = node->guest->errors;
    const char *start = raft_adapter_find_trace(errors);
    if (errors[0] == '\t') {
        raft_text_append(node->trace.text, sizeof node->trace.text, "%s", errors);
    } else if (start != nullptr) {
        raft_text_format(node->trace.text, sizeof node->trace.text, "%s", start);
        node->trace.time = node->adapter.now;
    }
}

/* Puts a recent stack trace before the stderr of the last turn, unless that has one of its own. */
static void recall_trace(struct raft_guest_node *node)
{
    char *errors = node->guest->errors;
    const struct raft_guest_trace *trace = &node->trace;
    if (trace->text[0] == 0 || node->adapter.now > trace->time + TRACE_US) {
        return;
    }
    if (errors[0] != '\t' && raft_adapter_find_trace(errors) != nullptr) {
        return;
    }

    char *last = raft_strdup(errors[0] != '\t' ? errors : "");
    bool is_cut = trace->text[strlen(trace->text) - 1] != '\n';
    raft_text_format(errors, sizeof node->guest->errors, "%s%s%s", trace->text, is_cut ? "\n" : "",
                     last);
    free(last);
}

void raft_guest_report_end(struct raft_guest_node *node, const struct raft_virtual_end *end)
{
    /* Only the first failure of a world is reported. */
    struct raft_guest *guest = node->guest;
    if (raft_sim_failure(guest->sim) != nullptr) {
        return;
    }

    enum raft_guest_stop stop = find_stop(end);
    guest->report.has_hit_limit = end->cause == RAFT_VIRTUAL_LIMIT;
    guest->report.has_written_link = end->cause == RAFT_VIRTUAL_LINK;
    guest->report.has_ended_in_restart = node->process->lives > 1 && !node->told.has_sent;
    recall_trace(node);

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

/* Keeps and shows the stderr of a turn, and passes all output on. */
static void read_output(struct raft_guest_node *node, raft_guest_take *take)
{
    struct raft_guest *guest = node->guest;
    struct raft_virtual_output output;
    size_t used = 0;
    guest->errors[0] = 0;

    while (raft_virtual_read(guest->cluster, node->adapter.id - 1, &output)) {
        if (output.is_stderr && output.frame == nullptr) {
            bool fits = used + output.line.bytes + 2 <= sizeof guest->errors;
            if (!fits) {
                used = 0; /* Newer lines replace the older ones. */
            }
            (void)snprintf(guest->errors + used, sizeof guest->errors - used, "%s\n",
                           (const char *)output.line.data);
            used += strlen(guest->errors + used);
            raft_guest_print(&node->adapter, output.line);
        }
        take(node, &output);
    }

    keep_trace(node);

    const char *error = raft_adapter_main_error(guest->errors);
    if (error != nullptr) {
        raft_text_format(node->main_error, sizeof node->main_error, "%.*s",
                         (int)strcspn(error, "\n"), error);
    }
}

uint32_t raft_guest_read_stacks(struct raft_guest_node *node)
{
    struct raft_guest *guest = node->guest;
    struct raft_virtual_output output;
    struct raft_virtual_stacks stacks = {.count = 0};
    while (raft_virtual_read(guest->cluster, node->adapter.id - 1, &output)) {
        if (output.frame == nullptr) {
            raft_virtual_stacks_read(&stacks, output.line.data);
        }
    }

    raft_virtual_stacks_write(&stacks, node->adapter.id, guest->report.stacks,
                              sizeof guest->report.stacks);
    return stacks.count;
}

void raft_guest_run_turn(struct raft_guest_node *node, struct raft_span line, raft_guest_take *take)
{
    raft_time now = node->adapter.now;
    struct raft_virtual_turn turn = {.now = now * NS_PER_US,
                                     .horizon = (now + HORIZON_US) * NS_PER_US,
                                     .line = line,
                                     .stops_at_line = true,
                                     .stops_before = node->crashes.calls};
    raft_guest_end_accesses(node, &turn);
    bool is_alive = raft_virtual_run(node->guest->cluster, node->adapter.id - 1, &turn);
    raft_guest_note_accesses(node);
    raft_guest_note_error(node);
    if (raft_virtual_take_written(node->guest->cluster, node->adapter.id - 1)) {
        node->process->file_writes = ++node->guest->sim->file_writes;
    }

    const struct raft_virtual_end *end =
        raft_virtual_end(node->guest->cluster, node->adapter.id - 1);

    /* After a disk error a program may end in any way, even in one that virtual time refuses. */
    bool may_end = node->process->disk.has_failed && find_stop(end) != RAFT_GUEST_FAILED;
    if (!may_end && (end->cause == RAFT_VIRTUAL_SPINS || end->cause == RAFT_VIRTUAL_LIMIT)) {
        (void)raft_guest_read_stacks(node); /* Any number of them helps. */
    }

    read_output(node, take);
    if (!is_alive && may_end) {
        raft_guest_kill_failed(node, end->text);
    } else if (!is_alive) {
        raft_guest_report_end(node, end);
    } else if (raft_guest_is_interrupted) {
        raft_guest_stop(node->guest, RAFT_GUEST_OVERWORKED, "program", "interrupted");
    } else if (node->crashes.calls != 0 && raft_guest_can_run(node)) {
        raft_guest_crash_if_due(node);
    }

    node->process->is_due_valid = false; /* Its next timer may have changed. */
}

bool raft_guest_can_run(const struct raft_guest_node *node)
{
    return !node->process->dead && raft_sim_failure(node->guest->sim) == nullptr;
}

raft_time raft_guest_find_due(const struct raft_guest_node *node)
{
    uint64_t ns = raft_virtual_due(node->guest->cluster, node->adapter.id - 1);

    /* Rounds up, so that the program's timer has expired when it gets its turn. */
    raft_time timer =
        ns == RAFT_VIRTUAL_NEVER ? UINT64_MAX : ns / NS_PER_US + (ns % NS_PER_US != 0);
    raft_time disk = raft_guest_find_disk_due(node);
    return MIN(timer, disk);
}

/* -- lives ------------------------------------------------------------------------------------- */

struct raft_node *raft_guest_create_node(void *context, const struct raft_node_options *options,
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

/* A restart begins immediately, so that it can come between two messages. But nodes that restart
 * together begin one after the other, as real processes do. */
static raft_time choose_delay(const struct raft_guest_node *node, uint64_t seed)
{
    struct raft_guest *guest = node->guest;
    if (node->process->lives == 1) {
        return seed % STAGGER_US;
    }

    if (guest->restarted == guest->sim->now) {
        guest->restart_delay += STAGGER_US / 2 + seed % (STAGGER_US / 2);
    } else {
        guest->restart_delay = 0;
    }
    guest->restarted = guest->sim->now;
    return guest->restart_delay;
}

struct raft_virtual_life raft_guest_begin_life(struct raft_guest_node *node, raft_time now)
{
    uint64_t seed = raft_hash_u64(RAFT_HASH_SEED, node->adapter.options.seed);
    const struct raft_virtual_life life = {
        .seed = raft_hash_u64(raft_hash_u64(seed, node->adapter.id), node->process->lives),
        .now = now * NS_PER_US,
        .switch_odds = seed % SWITCH_SHARE == 0 ? SWITCH_ODDS : 0};

    /* The others may still be repeating what its last life has refused. */
    if (node->process->disk.has_failed) {
        raft_guest_excuse_backlog(node->guest);
        node->process->disk.has_failed = false;
        node->crashes.may_have_ignored_error |= !node->crashes.has_stopped_at_error;
        node->guest->report.has_outlived_error |= node->crashes.may_have_ignored_error;
    }
    node->crashes.has_stopped_at_error = false;

    node->begin = now + choose_delay(node, life.seed);
    node->heard = node->begin;
    node->accesses.ended = node->accesses.count = 0;
    node->told = (struct raft_guest_told){.applied = 0};
    node->guest->errors[0] = node->main_error[0] = node->trace.text[0] = 0;
    return life;
}

void raft_guest_start_life(struct raft_guest_node *node, const struct raft_virtual_life *life)
{
    struct raft_virtual *cluster = node->guest->cluster;
    if (!raft_guest_can_run(node) || raft_virtual_start(cluster, node->adapter.id - 1, life)) {
        return;
    }

    const struct raft_virtual_end *end = raft_virtual_end(cluster, node->adapter.id - 1);
    if (end->cause == RAFT_VIRTUAL_SPINS) {
        (void)raft_guest_read_stacks(node); /* Any number of them helps. */
    }
    raft_guest_report_end(node, end);
}

/* The program's files cannot be read, so its last known state is recorded as that of its disk. */
void raft_guest_destroy_node(struct raft_node *base)
{
    struct raft_guest_node *node = (struct raft_guest_node *)base;
    struct raft_audit_node *seen = node->process->facts;
    raft_adapter_stop(&node->adapter);
    raft_virtual_kill(node->guest->cluster, node->adapter.id - 1);

    seen->disk.term = seen->term;
    seen->disk.vote = node->adapter.promised.term == seen->term ? node->adapter.promised.vote : 0;
    raft_chain_copy(&seen->disk.chain, &seen->chain, seen->chain.count);
}

void raft_guest_advance(struct raft_node *base, raft_time now)
{
    struct raft_adapter *adapter = &((struct raft_guest_node *)base)->adapter;
    adapter->now = MAX(adapter->now, now);
}
