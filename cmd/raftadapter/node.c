/* SPDX-License-Identifier: MIT
 *
 * The kind of node (node/kind.h) that passes messages between lib/library/server and a user's
 * program. A process has one such node, the global `adapter`, so most functions ignore their
 * `node`.
 */
#include <stdio.h>
#include <sys/param.h>

#include "adapter.h"
#include "base/clock.h"
#include "notes/program.h"
#include "rules/rules.h"
#include "shm/writes.h"

enum { STEP_MS = 200 }; /* the time in which a frozen program must answer one message */
enum { READ_MS = 5 };   /* Output may be endless: after this time other inputs have their turn. */

struct adapter adapter;

static void read_output(struct raft_node *node);

/* -- start and end ----------------------------------------------------------------------------- */

static struct raft_node *create(void *, const struct raft_node_options *options,
                                const struct raft_node_ports *ports)
{
    struct raft_node *node = raft_adapter_open(&adapter.common, options, ports);
    adapter_follow_past();
    return node;
}

struct raft_program_promise adapter_read_promise(void)
{
    struct raft_shm_node record = {0};
    (void)raft_shm_node_read(adapter.shm, adapter.slot, &record); /* Else nothing is promised. */
    return (struct raft_program_promise){
        .term = record.promised_term, .vote = record.promised_vote, .last = record.promised_index};
}

void adapter_note_campaign(struct raft_adapter *, raft_term term)
{
    if (term > raft_note_campaign_read(adapter.shm, adapter.slot)) {
        raft_note_campaign_write(adapter.shm, adapter.slot, term);
    }
}

static void note_acked_write(struct raft_adapter *)
{
    raft_shm_note_acked_write(adapter.shm, adapter.slot);
}

static enum raft_error start(struct raft_node *, raft_time now)
{
    const struct raft_program_promise promised = adapter_read_promise();
    raft_rules_recall_campaign(adapter.common.facts,
                               raft_note_campaign_read(adapter.shm, adapter.slot));
    return raft_adapter_start(&adapter.common, &promised, now);
}

static void destroy(struct raft_node *)
{
    raft_adapter_stop(&adapter.common);
    lines_stop(&adapter.lines, adapter_read_shown());
    adapter_end_after_stop(0);
    raft_adapter_finish(&adapter.common);
}

/* -- time -------------------------------------------------------------------------------------- */

void adapter_advance(struct raft_node *, raft_time now)
{
    adapter.common.now = now;
    adapter_follow_clock();
}

static void read_clock(void)
{
    raft_time now = raft_shm_now(adapter.shm);
    adapter.common.now = MAX(adapter.common.now, now);
}

/* The timers of the program are not known. So one step of a frozen cluster moves the clock by a
 * fifth of the time between two heartbeats. */
raft_time adapter_find_timer(const struct raft_node *)
{
    return adapter_is_frozen()
               ? adapter.common.now + adapter.common.options.core.heartbeat_interval / 5
               : UINT64_MAX;
}

const char *adapter_name_timer(const struct raft_node *, raft_time)
{
    static char text[40];
    (void)snprintf(text, sizeof text, "clock for %.3g ms",
                   (double)adapter.common.options.core.heartbeat_interval / 5000); /* 1/5, in ms */
    return text;
}

/* Waits until the frozen program is idle, and sends what it has written. */
static void run(struct raft_node *node)
{
    (void)raft_program_rest(adapter.lines.program, STEP_MS); /* A timeout loses no output. */
    read_output(node);
}

/* -- to the program ---------------------------------------------------------------------------- */

static bool write_line(struct raft_adapter *, struct raft_span line)
{
    return lines_write(&adapter.lines, line);
}

/* Waits for the answers of a frozen program, so that a step can show them. */
static void await_answers(struct raft_node *node)
{
    if (!adapter_is_frozen()) {
        return;
    }

    uint64_t end = raft_clock_ms() + STEP_MS;
    while (!lines_flush(&adapter.lines) && raft_clock_ms() < end) {
        (void)raft_program_rest(adapter.lines.program, 1);
    }

    run(node);
}

static void submit(struct raft_node *node, const struct raft_session_name *name,
                   struct raft_span command, raft_node_done done, void *context)
{
    raft_adapter_submit(node, name, command, done, context);
    await_answers(node);
}

static void receive(void *node, const struct raft_packet *packet, const struct raft_address *from)
{
    read_clock();
    if (packet->kind == RAFT_PACKET_LINE) {
        adapter_follow_names();
    }

    raft_adapter_receive(node, packet, from);
    await_answers(node);
}

/* -- from the program -------------------------------------------------------------------------- */

static void log_line(struct raft_adapter *, struct raft_span line)
{
    lines_log(line);
}

/* Sends what the program has written. Ends the process if the program has ended. */
static void read_output(struct raft_node *)
{
    struct raft_span line;
    char text[RAFT_SHM_TEXT];
    int code = 0;
    int signal = 0;
    read_clock();

    /* The end is checked before the output is read, so that the last lines are not missed. */
    bool has_ended = raft_program_has_ended(adapter.lines.program, &code, &signal);
    uint64_t end = raft_clock_ms() + (has_ended ? STEP_MS : READ_MS);
    bool has_more = true;
    while (has_more) {
        has_more = lines_fill(&adapter.lines) && raft_clock_ms() < end;
        while (lines_read(&adapter.lines, &line)) {
            (void)raft_adapter_take(&adapter.common, line); /* true only for the answer to init */
        }
    }

    (void)lines_flush(&adapter.lines);
    if (!adapter_is_frozen()) {
        raft_adapter_expire(&adapter.common);
    }

    if (has_ended) {
        raft_adapter_explain_end(adapter_errors(), code, signal, text, sizeof text);
        /* Publishes the cause first: the stop answers the clients, which then look for it. */
        adapter_publish_end(RAFT_SHM_EXIT_PROGRAM, text);
        raft_adapter_stop(&adapter.common);
        adapter_end(RAFT_SHM_EXIT_PROGRAM);
    }
}

static int get_fd(const struct raft_node *)
{
    return adapter.lines.ready;
}

/* The note sums up all processes of the node. */
static void count_situation(struct raft_adapter *, enum raft_situation situation)
{
    struct raft_note_coverage note = raft_note_coverage_read(adapter.shm, adapter.slot);
    note.counts[situation]++;
    raft_note_coverage_write(adapter.shm, adapter.slot, &note);
}

const struct raft_adapter_host adapter_host = {
    .write = write_line,
    .log = log_line,
    .notice = adapter_tell,
    .lesson = adapter_take_lesson,
    .unread = adapter_publish_checked,
    .campaigns = adapter_note_campaign,
    .acked = note_acked_write,
    .leads = adapter_compare_leaders,
    .entry = adapter_note_entry,
    .applied = adapter_take_applied,
    .count = count_situation,
    .broken = adapter_tell_broken,
};

const struct raft_node_kind adapter_kind = {
    .create = create,
    .start = start,
    .destroy = destroy,
    .advance = adapter_advance,
    .timer = adapter_find_timer,
    .run = run,
    .receive = receive,
    .submit = submit,
    .status = raft_adapter_status,
    .tail = raft_adapter_tail,
    .timeout = raft_adapter_timeout,
    .timer_name = adapter_name_timer,
    .fd = get_fd,
    .poll = read_output,
    .explain = raft_adapter_explain,
};
