/* SPDX-License-Identifier: MIT */
/* Runs the rounds of `bench failover`, and looks for lost writes at the end. */
#include "failover/experiment.h"

#include <math.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/signalfd.h>
#include <unistd.h>

#include "base/clock.h"
#include "chaos/chaos_choose.h"
#include "chaos/chaos_restore.h"
#include "common/explain.h"
#include "failover/election.h"
#include "failover/writer.h"

enum {
    LOOK_MS = 20,          /* between two looks at the cluster; no figure depends on it */
    PATIENCE_MS = 30000,   /* the least time that a cluster gets to settle */
    CATCH_UP_TIMEOUTS = 4, /* a follower may never show the last commit index */
    TIE_TIMEOUTS = 5,      /* without a leader, before break_tie() */
    FIRST_WRITE_MS = 2000, /* if all writes fail for so long, and at least two, none will work */
    WRITES_BEFORE = 3,     /* in each round, before the fault */
    SPOILED_MAX = 10,      /* rounds in a row */
    READS_MAX = 3,         /* of one key without an answer */
    STALE_MS = 2000,       /* a stale read may miss a write for so long */
    AFTER_SIGNAL_MS = 2000 /* for reading the keys back */
};

struct experiment {
    struct call *call;
    struct failover_plan plan;
    struct failover_result *result;
    struct chaos_before before;
    struct raft_process guard;
    struct script_child child;
    struct failover_writer writer;
    int code; /* of the first error or signal; then no more rounds begin */
    uint32_t spoiled;
    bool has_progress_line;
};

/* On a terminal each text replaces the last one, and "" removes it. */
static void show_progress(struct experiment *run, const char *text)
{
    const char *terminal = getenv("TERM");
    if (run->call->quiet || (text[0] == 0 && !run->has_progress_line)) {
        return;
    }
    if (isatty(STDERR_FILENO) && (terminal == NULL || strcmp(terminal, "dumb") != 0)) {
        fprintf(stderr, "\r\033[K%s\r", text);
        run->has_progress_line = text[0] != 0;
    } else if (!run->call->json) {
        fprintf(stderr, "%s\n", text);
    }
}

static bool fail(struct experiment *run, int code, const char *why)
{
    show_progress(run, "");
    run->code = complain(run->call, code, "%s", why);
    return false;
}

/* Sleeps, and reads the view. False: the experiment must end. */
static bool look_after(struct experiment *run, uint64_t us)
{
    struct signalfd_siginfo info;
    struct pollfd signals = {.fd = run->child.signals, .events = POLLIN};
    const struct timespec time = {(time_t)(us / 1000000), (long)(us % 1000000) * 1000};
    if (run->code != EXIT_DONE) {
        return false;
    }
    if (run->child.signal == 0 && ppoll(&signals, 1, &time, NULL) > 0 &&
        read(signals.fd, &info, sizeof info) == (ssize_t)sizeof info) {
        run->child.signal = (int)info.ssi_signo;
    }
    call_refresh(run->call);
    const struct raft_view *view = run->call->view;
    if (run->child.signal != 0) {
        run->code = EXIT_SIGNAL + run->child.signal;
        run->child.signal = 0; /* Another signal would kill the commands of the repair. */
    } else if (!view_runs(view) || view->cluster.going_down != 0) {
        fail(run, EXIT_NOT_RUNNING, "the cluster went down");
    } else if (view->frozen || view->rate != REAL_RATE_PPM) {
        fail(run, EXIT_REFUSED,
             "the cluster does not run in real time (raftctl thaw, raftctl rate 1)");
    }
    return run->code == EXIT_DONE;
}

static bool look(struct experiment *run)
{
    return look_after(run, (uint64_t)LOOK_MS * 1000);
}

static uint64_t patience_ms(const struct experiment *run)
{
    return MAX(run->plan.timeout_ms, PATIENCE_MS) +
           CATCH_UP_TIMEOUTS * run->call->view->cluster.election_timeout / 1000;
}

/* Returns a node that does not follow the leader, or with needs_log lags behind it; NULL = none. */
static const struct raft_view_node *find_unsettled(const struct experiment *run, bool needs_log)
{
    const struct raft_view *view = run->call->view;
    for (uint32_t i = 0; i < run->before.nodes.count; i++) {
        const struct raft_view_node *node = raft_view_find(view, run->before.nodes.ids[i]);
        if (node == NULL || node->id == view->leader || !raft_view_is_voter(node)) {
            continue;
        }
        bool follows =
            raft_view_has_role(node, RAFT_ROLE_FOLLOWER) &&
            (node->node.leader == view->leader || !raft_view_knows(node, RAFT_KNOWN_LEADER));
        if (!follows || (needs_log && node->lag > 0)) {
            return node;
        }
    }
    return NULL;
}

/* Nodes with equal timeouts may split their votes for ever. Between rounds, this lets the one with
 * the newest log campaign out of step. */
static void break_tie(struct experiment *run)
{
    const struct raft_view *view = run->call->view;
    const struct raft_shm_node *best = NULL;
    char name[16];
    char message[256];
    for (uint32_t i = 0; i < view->nodes_count; i++) {
        const struct raft_shm_node *node = &view->nodes[i].node;
        if (raft_view_has_role(&view->nodes[i], RAFT_ROLE_CANDIDATE) &&
            (best == NULL || node->last_term > best->last_term ||
             (node->last_term == best->last_term && node->last > best->last))) {
            best = node;
        }
    }
    if (best != NULL && raft_view_can(view, RAFT_CAN_MANAGE)) {
        snprintf(name, sizeof name, "n%u", best->id);
        char *argv[] = {"raftctl", "-c", run->call->paths.name, "campaign", name, NULL};
        (void)script_child_run(&run->child, argv, message, sizeof message); /* It is repeated. */
    }
}

/* Waits until all nodes have followed one leader for an election timeout. A restarted node may
 * refuse its vote for so long, which would slow the next round. */
static bool settle(struct experiment *run)
{
    uint64_t since_ms = raft_clock_ms();
    uint64_t end_ms = since_ms + patience_ms(run);
    uint64_t led_ms = since_ms;
    raft_id leader = 0;
    while (look(run)) {
        const struct raft_view *view = run->call->view;
        const struct raft_view_node *unsettled = find_unsettled(run, false);
        uint64_t timeout_ms = view->cluster.election_timeout / 1000;
        uint64_t now_ms = raft_clock_ms();
        if (view->leader == 0 || view->leader != leader || unsettled != NULL) {
            leader = view->leader;
            since_ms = now_ms;
        } else if (now_ms - since_ms >=
                   timeout_ms * (find_unsettled(run, true) == NULL ? 1 : CATCH_UP_TIMEOUTS)) {
            return true;
        }
        if (leader != 0) {
            led_ms = now_ms;
        } else if (now_ms - led_ms > TIE_TIMEOUTS * timeout_ms) {
            break_tie(run);
            led_ms = now_ms;
        }
        if (now_ms > end_ms) {
            char why[FAILOVER_TEXT] = "the cluster does not settle: ";
            append(why, sizeof why,
                   leader != 0 && unsettled != NULL ? "n%u does not follow the leader"
                                                    : "no leader stays",
                   unsettled != NULL ? unsettled->id : 0);
            fail(run, EXIT_NOT_LIVE, why);
            explain_cause(run->call);
        }
    }
    return false;
}

/* Starts the client, and waits for its first writes. A program that only elects is measured too. */
static bool begin_writes(struct experiment *run)
{
    struct failover_writer *writer = &run->writer;
    size_t before = failover_writer_count(writer);
    uint64_t end_ms = raft_clock_ms() + patience_ms(run);
    uint64_t first_ms = raft_clock_ms() + FIRST_WRITE_MS;
    char why[ASK_REASON_BYTES + 64];
    failover_writer_start(writer, run->call->view->leader);
    while (look(run) && raft_clock_ms() < end_ms) {
        if (failover_writer_count(writer) >= before + WRITES_BEFORE) {
            return true;
        }
        if (failover_writer_count(writer) == 0 && raft_clock_ms() > first_ms && writer->sent > 2) {
            break;
        }
    }
    failover_writer_stop(writer);
    if (run->code != EXIT_DONE) {
        return false;
    }
    snprintf(why, sizeof why, "writes fail before the fault: %s", writer->why);
    if (before > 0) {
        return fail(run, EXIT_NOT_LIVE, why);
    }
    call_warn(run->call, "%s; only the elections are measured", why);
    run->plan.can_write = false;
    return true;
}

/* Raft does not survive a restart without a disk. */
static void choose_fault(struct experiment *run)
{
    if (run->plan.by->ends_process && !chaos_has_files(run->call, &run->before.nodes)) {
        call_warn(run->call, "the nodes have stored nothing, so the leader is paused instead");
        run->plan.by = run->plan.by_without_files;
    }
}

/* Runs the command of the fault. With -q its last line is its seq. */
static bool hit_leader(struct experiment *run, struct failover_election *election)
{
    char line[FAILOVER_TEXT];
    snprintf(line, sizeof line, "-q %s n%u %s", run->plan.by->command, election->hit,
             run->plan.by->argument != NULL ? run->plan.by->argument : "");
    run->code = chaos_command(run->call, &run->child, line);
    const char *output = run->child.output;
    const char *newline = memrchr(output, '\n', MAX(strlen(output), 1) - 1);
    election->hit_seq = strtoull(newline != NULL ? newline + 1 : output, NULL, 10);
    return run->code == EXIT_DONE;
}

/* Returns the time of a phase as a round stores it. */
static double phase_ms(const struct experiment *run, const struct failover_election *election,
                       uint64_t at)
{
    uint64_t us = (MAX(at, election->hit_at) - election->hit_at) / 1000;
    return at != 0 && us <= run->plan.timeout_ms * 1000 ? (double)us / 1000 : INFINITY;
}

/* A probe sees a role late, so only messages give the times of an election. */
static void add_round(struct experiment *run, const struct failover_election *election,
                      uint64_t written_at, bool is_polled)
{
    const struct raft_view *view = run->call->view;
    char text[FAILOVER_TEXT];
    char times[2][FAILOVER_TEXT];
    bool may_lack_timeout =
        (election->leader != 0 && election->timeout_at == 0) ||
        (run->plan.by->may_hand_over && !raft_view_can(view, RAFT_CAN_USE_TRANSPORT));
    raft_term term = election->leader != 0 ? election->term : view->term;
    bool knows_terms = !is_polled && election->hit_term != 0 && term >= election->hit_term;
    struct failover_round *round = &run->result->rounds[run->result->count++];
    *round = (struct failover_round){
        .seq = election->hit_seq,
        .hit = election->hit,
        .leader = election->leader,
        .split_votes = knows_terms ? (int64_t)MAX(term - election->hit_term, 1) - 1 : -1,
        .ms = {is_polled || may_lack_timeout ? NAN : phase_ms(run, election, election->timeout_at),
               is_polled ? NAN : phase_ms(run, election, election->leader_at),
               run->plan.can_write ? phase_ms(run, election, written_at) : NAN}};
    round->is_over = isinf(round->ms[FAILOVER_LEADER]) || isinf(round->ms[FAILOVER_WRITE]);
    raft_text_format(text, sizeof text, "%u/%u  %s n%u  new leader %s  next write %s",
                     run->result->count, run->plan.times, run->plan.by->name, round->hit,
                     failover_time_text(round->ms[FAILOVER_LEADER], times[0]),
                     failover_time_text(round->ms[FAILOVER_WRITE], times[1]));
    show_progress(run, text);
}

/* Follows the failover to its end, and adds the round unless it is spoiled. */
static void measure(struct experiment *run, struct failover_election *election,
                    struct raft_shm_cursor *cursor, bool is_polled)
{
    struct raft_shm_event event;
    /* The old leader may have committed an earlier write, although another node answers it. */
    struct failover_span after = {.begun = raft_shm_wall(run->call->shm)};
    size_t before = failover_writer_count(&run->writer);
    while (look(run)) {
        uint64_t now = raft_shm_wall(run->call->shm);
        while (raft_shm_event_next(run->call->shm, cursor, &event)) {
            failover_election_event(election, &event);
        }
        if (election->is_spoiled || election->hit_at == 0 || cursor->lost > 0) {
            run->spoiled++;
            return;
        }
        after.ended = election->leader != 0 ? election->leader_at : UINT64_MAX;
        uint64_t written_at = failover_writer_find(&run->writer, after);
        bool is_done = election->leader != 0 && (written_at != 0 || !run->plan.can_write);
        if (is_done || isinf(phase_ms(run, election, now))) {
            run->spoiled = 0;
            add_round(run, election, written_at, is_polled);
            size_t since = failover_writer_count(&run->writer) - before;
            if (election->leader == 0 && since > run->writer.threads_count) {
                show_progress(run, "");
                call_warn(
                    run->call,
                    "no new leader was seen, but %zu writes were acknowledged during the fault",
                    since);
            }
            return;
        }
    }
}

/* Plays a round on the settled cluster, up to the repair. */
static void play_round(struct experiment *run)
{
    const struct raft_view *view = run->call->view;
    const struct raft_view_node *leader = raft_view_find(view, view->leader);
    struct raft_shm_cursor cursor = {.next = view->seq + 1};
    struct failover_election election = {
        .hit = leader->id,
        .hit_term = raft_view_knows(leader, RAFT_KNOWN_TERM) ? leader->node.term : 0,
        .reports_timeouts = raft_view_can(view, RAFT_CAN_REPORT)};
    bool is_polled = raft_view_is_polled(leader);
    /* Other nodes than ours choose their own heartbeat; it is shorter than their timeout. */
    raft_time period = election.reports_timeouts ? view->cluster.heartbeat_interval
                                                 : view->cluster.election_timeout;
    if (run->plan.can_write && !begin_writes(run)) {
        return;
    }
    if (is_polled && !run->plan.can_write) {
        fail(run, EXIT_REFUSED,
             "probes show a new leader only late, so the recipe needs a put that works (man "
             "raftctl-servers)");
        return;
    }
    if (run->result->count == 0) {
        choose_fault(run);
    }
    if (look_after(run, raft_random_system() % (period + 1)) && hit_leader(run, &election)) {
        run->writer.is_disk_held = run->plan.by->holds_disk;
        measure(run, &election, &cursor, is_polled);
    }
}

/* Reads one key: at the leader, or if reads may be stale at each node until one has it. A miss
 * counts only in a settled cluster. False: a node did not answer. */
static bool read_back(struct experiment *run, struct raft_acked_write *write, bool is_settled)
{
    const struct raft_target *nodes = &run->before.nodes;
    uint32_t count = run->plan.has_stale_reads ? nodes->count : 1;
    bool has_answers = true;
    for (uint32_t i = 0; i < count && write->state == RAFT_ACKED_UNREAD; i++) {
        uint64_t value = 0;
        const struct raft_client_target target = {
            .hint = run->call->view->leader, .only = run->plan.has_stale_reads ? nodes->ids[i] : 0};
        if (!failover_writer_read(&run->writer, write, target, &value)) {
            has_answers = false;
        } else if (is_settled || value == write->value) {
            raft_acked_note(&run->writer.acked, write, UINT64_C(1) << i, value);
        }
    }
    return has_answers || write->state != RAFT_ACKED_UNREAD;
}

static void check_writes(struct experiment *run)
{
    struct raft_acked *acked = &run->writer.acked;
    char text[4 * FAILOVER_TEXT];
    bool is_settled = look_after(run, run->plan.has_stale_reads ? STALE_MS * 1000 : 0);
    uint64_t end_ms = raft_clock_ms() + AFTER_SIGNAL_MS;
    uint32_t failures = 0; /* in a row */
    raft_acked_begin(acked,
                     run->plan.has_stale_reads ? (UINT64_C(1) << run->before.nodes.count) - 1 : 0);
    for (size_t i = 0; i < acked->count && failures < READS_MAX; i += failures == 0) {
        if (look_after(run, 0)) {
            end_ms = raft_clock_ms() + AFTER_SIGNAL_MS;
        } else if (run->code < EXIT_SIGNAL || raft_clock_ms() > end_ms) {
            break;
        }
        failures = read_back(run, &acked->writes[i], is_settled) ? 0 : failures + 1;
    }
    run->result->lost = raft_acked_count(acked, RAFT_ACKED_LOST);
    run->result->checked = run->result->lost + raft_acked_count(acked, RAFT_ACKED_KEPT);
    if (run->result->lost > 0) {
        raft_acked_describe(acked, text, sizeof text);
        show_progress(run, "");
        fprintf(stderr, "%s\n", text);
        run->code = EXIT_VIOLATED;
    }
}

int failover_run(struct call *call, const struct failover_plan *plan,
                 struct failover_result *result)
{
    static struct experiment run;
    bool is_whole = true;
    run = (struct experiment){.call = call,
                              .plan = *plan,
                              .result = result,
                              .before.fault = call->view->faults.next_id,
                              .child.guard = &run.guard};
    must(call_target(call, "up", &run.before.nodes));
    failover_writer_open(call, &run.writer);
    chaos_guard_start(call, &run.before, &run.guard);
    script_child_open(call, &run.child);
    while (settle(&run) && result->count < plan->times) {
        play_round(&run);
        failover_writer_stop(&run.writer);
        int code = chaos_restore(call, &run.child, &run.before);
        is_whole = code == EXIT_DONE && run.child.signal == 0;
        if (run.code == EXIT_DONE) {
            run.code = code;
        }
        if (run.spoiled == SPOILED_MAX && run.code == EXIT_DONE) {
            fail(&run, EXIT_NOT_LIVE,
                 "elections begin without a fault (raftctl timeline shows them)");
        }
    }
    if (is_whole || chaos_restore(call, &run.child, &run.before) == EXIT_DONE) {
        chaos_guard_end(&run.guard); /* Else it tries again after this process. */
    }
    if (plan->can_read) {
        check_writes(&run);
    }
    show_progress(&run, "");
    snprintf(result->by, sizeof result->by, "%s", run.plan.by->name);
    result->timeout_ms = plan->timeout_ms;
    result->acknowledged = run.writer.acked.count;
    failover_writer_close(&run.writer);
    script_child_close(&run.child);
    return run.code;
}
