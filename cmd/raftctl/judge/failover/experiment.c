/* SPDX-License-Identifier: MIT */
/* Runs the rounds of `bench failover`, and looks for lost writes at the end. */
#include "failover/run.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/clock.h"
#include "command/judging.h"
#include "data/read_back.h"

enum {
    SPOILED_MAX = 10,       /* rounds in a row */
    READS_MAX = 3,          /* in a row without an answer, at each node */
    READS_STALL_MS = 15000, /* the reads end after so long without an answer */
    STALE_MS = 2000,        /* a stale read may miss a write for so long */
    AFTER_SIGNAL_MS = 2000  /* for reading the keys back */
};

/* The state of the reads at the end of an experiment. */
struct write_reader {
    struct experiment *run;
    uint64_t end_ms;   /* after a signal, the reads go on until then */
    uint32_t failures; /* in a row */
};

static bool send_get(void *context, struct client_request *get)
{
    const struct write_reader *reader = context;
    return failover_writer_read(&reader->run->writer, get, reader->run->subject.has_stale_reads);
}

static bool may_read_on(void *context, const struct client_request *, bool has_counted)
{
    struct write_reader *reader = context;
    struct experiment *run = reader->run;

    reader->failures = has_counted ? 0 : reader->failures + 1;
    if (reader->failures >= READS_MAX * run->before.nodes.count) {
        return false;
    }

    if (failover_look_after(run, 0)) {
        reader->end_ms = raft_clock_ms() + AFTER_SIGNAL_MS;
        return true;
    }
    return run->code >= EXIT_SIGNAL && raft_clock_ms() <= reader->end_ms;
}

static void read_writes(struct experiment *run)
{
    bool is_settled = failover_look_after(run, run->subject.has_stale_reads ? STALE_MS * 1000 : 0);
    if (!is_settled && run->code < EXIT_SIGNAL) {
        return;
    }

    struct read_back round = {.acked = &run->writer.acked,
                              .nodes = run->before.nodes,
                              .leader = failover_find_leader(run),
                              .is_stale = run->subject.has_stale_reads,
                              .stall_ms = READS_STALL_MS};
    read_back_begin(&round);

    /* After a signal the nodes have had no time to catch up, so a miss never counts. */
    if (!is_settled) {
        round.settled_ms = UINT64_MAX;
    }

    struct write_reader reader = {.run = run, .end_ms = raft_clock_ms() + AFTER_SIGNAL_MS};
    read_back_run(&round, &(struct read_back_client){send_get, may_read_on, &reader});
}

static void check_writes(struct experiment *run)
{
    read_writes(run);

    const struct read_back_counts counts = read_back_count(&run->writer.acked);
    run->result->lost = counts.lost;
    run->result->checked = counts.lost + counts.kept;
    if (counts.lost > 0) {
        char text[4 * FAILOVER_TEXT];
        raft_acked_describe(&run->writer.acked, text, sizeof text);
        failover_show_progress(run, "");
        fprintf(stderr, "%s%s\n", run->label, text);
        raft_ledger_add(&run->period.ledger,
                        &(struct raft_ledger_line){.mark = RAFT_LEDGER_VIOLATION});
    }
}

/* A crash or a violation ends the experiment, and explains any other error. */
static void judge(struct experiment *run)
{
    const struct raft_ledger_verdict *verdict = period_judge(&run->period, RAFT_LEDGER_SO_FAR);
    if (verdict->result < RAFT_LEDGER_CRASH) {
        return;
    }

    failover_show_progress(run, "");
    period_print(&run->period, run->call);
    run->code = judging_exit_code(verdict);
}

static void begin(struct experiment *run)
{
    period_cover(&run->period, run->call, run->call->paths.name);
    run->before.fault = run->call->view->faults.next_id;
    must(call_target(run->call, "up", &run->before.nodes));
    failover_writer_open(run->call, &run->writer, (uint32_t)MIN(run->plan.timeout_ms, INT32_MAX));

    if (run->subject.scratch_guard != nullptr) {
        run->guard = *run->subject.scratch_guard;
        if (run->result->varied.count > 0) {
            snprintf(run->label, sizeof run->label, "%s: ", run->result->name);
        }
    } else {
        close(undo_guard_start(run->call, &run->before, &run->guard));
    }
}

/* Adds one round. The cluster is settled afterwards, so it does not disturb the next one. */
static int take_turn(struct experiment *run)
{
    uint32_t count = run->result->count;
    run->child->guard = &run->guard;

    /* A spoiled round adds no result, so it is played again. */
    while (failover_settle(run) && run->result->count == count && failover_place_leader(run)) {
        failover_play_round(run);

        /* The cluster is repaired also after an error or a signal. */
        failover_writer_stop(&run->writer);
        failover_repeater_stop(&run->repeater);
        int code = undo_faults(run->call, run->child, &run->before);
        run->needs_repair = code != EXIT_DONE || run->child->signal != 0;
        run->followed.leader = 0;
        if (run->code == EXIT_DONE) {
            run->code = code;
        }

        judge(run);
        if (run->spoiled == SPOILED_MAX && run->code == EXIT_DONE) {
            failover_fail(run, EXIT_NOT_LIVE,
                          "elections keep starting without a fault; see raftctl timeline");
        }
    }
    return run->code;
}

static void finish(struct experiment *run)
{
    struct failover_result *result = run->result;
    run->child->guard = &run->guard;
    bool is_whole =
        !run->needs_repair || undo_faults(run->call, run->child, &run->before) == EXIT_DONE;
    if (is_whole && run->subject.scratch_guard == nullptr) {
        undo_guard_end(&run->guard); /* Else it tries again after this process. */
    }

    run->child->guard = nullptr;
    if (run->subject.can_read) {
        check_writes(run);
    }

    /* After a signal, the user does not want to wait for a comparison of the data. */
    run->period.has_compared = run->code >= EXIT_SIGNAL;
    run->period.names_remarks = run->code < EXIT_SIGNAL;
    period_review(&run->period, run->call);
    judge(run);
    failover_show_progress(run, "");
    period_print_remarks(&run->period);
    if (run->period.ledger.is_incomplete) {
        call_warn(run->call, "%s" PERIOD_INCOMPLETE, run->label);
    }
    period_finish(&run->period);

    const char *by = run->subject.by.name;
    raft_text_escape((struct raft_span){by, strlen(by)}, result->by, sizeof result->by);
    raft_json_add_string(result->settings, "--by", result->by);
    result->acknowledged = run->writer.acked.count;
    failover_writer_close(&run->writer);
}

int failover_run(const struct failover_plan *plan, const struct failover_subject *subjects,
                 uint32_t count, struct script_child *child)
{
    struct experiment *runs = raft_calloc(count, sizeof *runs);
    int code = EXIT_DONE;
    for (uint32_t i = 0; i < count; i++) {
        runs[i] = (struct experiment){.call = subjects[i].call,
                                      .plan = *plan,
                                      .subject = subjects[i],
                                      .result = subjects[i].result,
                                      .child = child};
        begin(&runs[i]);
    }

    if (plan->command != nullptr && subjects[0].scratch_guard != nullptr) {
        failover_check_command(&runs[0]);
        code = runs[0].code;
    }

    for (uint32_t round = 0; round < plan->times; round++) {
        for (uint32_t i = 0; i < count && code == EXIT_DONE; i++) {
            code = take_turn(&runs[i]);
        }
    }

    for (uint32_t i = 0; i < count; i++) {
        if (code >= EXIT_SIGNAL && runs[i].code == EXIT_DONE) {
            runs[i].code = code; /* It limits the time for reading the keys back. */
        }
        finish(&runs[i]);

        /* A lost write is reported in place of a crash, and a crash in place of any other error. */
        bool is_finding = runs[i].code == EXIT_VIOLATED || runs[i].code == EXIT_NODE_DIED;
        if (code == EXIT_DONE || (is_finding && code != EXIT_VIOLATED)) {
            code = runs[i].code;
        }
    }

    free(runs);
    return code;
}
