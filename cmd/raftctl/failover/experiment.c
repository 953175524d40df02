/* SPDX-License-Identifier: MIT */
/* Runs the rounds of `bench failover`, and looks for lost writes at the end.
 *
 * To "hit" the leader is to apply the fault to it. A cluster has "settled" when all nodes follow
 * one leader. A round is "over" if it has passed its time limit. It is "spoiled", and played again,
 * if it cannot be timed, as when an election began before the fault. The "guard" is a process that
 * repairs the cluster if this one is killed.
 */
#include "failover/experiment.h"

#include <errno.h>
#include <math.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/signalfd.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/units.h"
#include "chaos/setup.h"
#include "common/explain.h"
#include "data/read_back.h"
#include "failover/election.h"
#include "failover/repeater.h"
#include "failover/writer.h"
#include "inject/undo.h"

enum {
    LOOK_MS = 20,           /* between two looks at the cluster; no figure depends on it */
    PATIENCE_MS = 30000,    /* the least time that a cluster gets to settle */
    CATCH_UP_TIMEOUTS = 4,  /* a follower may never show its role or the last commit index */
    TIE_TIMEOUTS = 5,       /* without a leader, before break_tie() */
    FIRST_WRITE_MS = 2000,  /* if all writes fail for so long, and at least two, none will work */
    WRITES_BEFORE = 3,      /* in each round, before the fault */
    SUCCESSES_BEFORE = 2,   /* the same for the user's command */
    FIRST_RUN_MS = 10000,   /* the least time that it gets for its first run */
    SPOILED_MAX = 10,       /* rounds in a row */
    READS_MAX = 3,          /* in a row without an answer, at each node */
    READS_STALL_MS = 15000, /* the reads end after so long without an answer */
    STALE_MS = 2000,        /* a stale read may miss a write for so long */
    AFTER_SIGNAL_MS = 2000  /* for reading the keys back */
};

static const struct failover_fault faults[] = {
    {.name = "kill", .command = "kill", .ends_process = true},
    {.name = "stop", .command = "stop", .ends_process = true, .may_hand_over = true},
    {.name = "pause", .command = "pause"},
    {.name = "partition", .command = "partition --add isolate"},
    {.name = "disk",
     .command = "disk",
     .argument = "hold",
     .may_hand_over = true,
     .holds_disk = true},
};

/* The state for one cluster. */
struct experiment {
    struct call *call;
    struct failover_plan plan;
    struct failover_subject subject;
    struct failover_result *result;
    char label[FAILOVER_NAME + 2]; /* begins its messages: "" or the value of --vary */
    struct undo_baseline before;
    struct raft_process guard;
    struct script_child *child; /* shared by all clusters */
    struct failover_writer writer;
    struct failover_repeater repeater;
    int code; /* of the first error or signal; then no more rounds begin */
    uint32_t spoiled;
    bool needs_repair;
    struct {
        raft_id leader; /* 0 = none */
        raft_term term;
        uint64_t since_ms;
    } followed; /* by all nodes */
};

const struct failover_fault *failover_find_fault(const char *name)
{
    for (size_t i = 0; i < sizeof faults / sizeof faults[0]; i++) {
        if (strcmp(faults[i].name, name) == 0) {
            return &faults[i];
        }
    }
    return NULL;
}

/* On a terminal each text replaces the last one, and "" removes it. */
static void show_progress(struct experiment *run, const char *text)
{
    static bool has_progress_line;
    const char *terminal = getenv("TERM");
    if (run->call->quiet || (text[0] == 0 && !has_progress_line)) {
        return;
    }

    if (isatty(STDERR_FILENO) && (terminal == NULL || strcmp(terminal, "dumb") != 0)) {
        fprintf(stderr, "\r\033[K%s\r", text);
        has_progress_line = text[0] != 0;
    } else if (!run->call->json) {
        fprintf(stderr, "%s\n", text);
    }
}

static bool fail(struct experiment *run, int code, const char *why)
{
    show_progress(run, "");
    run->code = complain(run->call, code, "%s%s", run->label, why);
    return false;
}

/* Sleeps, and reads the view. False: the experiment must end. */
static bool look_after(struct experiment *run, uint64_t us)
{
    struct signalfd_siginfo info;
    struct pollfd signals = {.fd = run->child->signals, .events = POLLIN};
    const struct timespec time = {(time_t)(us / 1000000), (long)(us % 1000000) * 1000};
    if (run->code != EXIT_DONE) {
        return false;
    }

    if (run->child->signal == 0 && ppoll(&signals, 1, &time, NULL) > 0 &&
        read(signals.fd, &info, sizeof info) == (ssize_t)sizeof info) {
        run->child->signal = (int)info.ssi_signo;
    }

    call_refresh(run->call);
    failover_repeater_read(&run->repeater);

    const struct raft_view *view = run->call->view;
    if (run->child->signal != 0) {
        run->code = EXIT_SIGNAL + run->child->signal;
        run->child->signal = 0; /* Another signal would kill the commands of the repair. */
    } else if (!view_runs(view) || view->cluster.going_down != 0) {
        fail(run, EXIT_NOT_RUNNING, "the cluster went down");
    } else if (view->frozen || view->rate != REAL_RATE_PPM) {
        fail(run, EXIT_REFUSED,
             "the cluster is not running in real time; run raftctl thaw and raftctl rate 1");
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

/* Returns 0 if there is none. Servers that print only their victories all seem to lead after some
 * rounds, and the view then names no leader. The winner of the highest term is taken. */
static raft_id find_leader(const struct experiment *run)
{
    const struct raft_view *view = run->call->view;
    if (view->leader != 0 || !run->subject.may_hide_followers) {
        return view->leader;
    }

    for (uint32_t i = 0; i < view->nodes_count; i++) {
        const struct raft_view_node *node = &view->nodes[i];
        if (raft_view_is_polled(node) && raft_view_has_role(node, RAFT_ROLE_LEADER) &&
            raft_view_knows(node, RAFT_KNOWN_TERM) && node->node.term == view->term) {
            return node->id;
        }
    }
    return 0;
}

/* Returns a node that does not follow the leader; NULL = none. is_strict also finds one that lags
 * behind, or that runs and may follow without showing it. */
static const struct raft_view_node *find_unsettled(const struct experiment *run, bool is_strict)
{
    const struct raft_view *view = run->call->view;
    raft_id leader = find_leader(run);
    for (uint32_t i = 0; i < run->before.nodes.count; i++) {
        const struct raft_view_node *node = raft_view_find(view, run->before.nodes.ids[i]);
        if (node == NULL || node->id == leader || !raft_view_is_voter(node)) {
            continue;
        }
        if (!is_strict && run->subject.may_hide_followers && raft_view_is_up(node)) {
            continue;
        }

        bool follows = raft_view_has_role(node, RAFT_ROLE_FOLLOWER) &&
                       (node->node.leader == leader || !raft_view_knows(node, RAFT_KNOWN_LEADER));
        if (!follows || (is_strict && node->lag > 0)) {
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
        (void)script_child_run(run->child, argv, message, sizeof message); /* It is repeated. */
    }
}

/* Returns a running node whose role is not known; 0 = none. */
static raft_id find_unknown_role(const struct raft_view *view)
{
    for (uint32_t i = 0; i < view->nodes_count; i++) {
        const struct raft_view_node *node = &view->nodes[i];
        if (raft_view_is_up(node) && !raft_view_knows(node, RAFT_KNOWN_ROLE)) {
            return node->id;
        }
    }
    return 0;
}

/* `node` does not follow the leader; NULL = there is no such node. */
static void report_unsettled(struct experiment *run, const struct raft_view_node *node)
{
    char why[FAILOVER_TEXT] = "the cluster did not settle: it has no stable leader";
    int code = EXIT_NOT_LIVE;
    raft_id unknown = find_unknown_role(run->call->view);
    if (unknown != 0 && (node == NULL || raft_view_is_up(node))) {
        snprintf(why, sizeof why, "cannot start a round: the role of n%u is not known", unknown);
        code = EXIT_REFUSED;
    } else if (run->subject.may_hide_followers && find_leader(run) == 0) {
        snprintf(why, sizeof why, "cannot start a round: the nodes do not report a leader");
        code = EXIT_REFUSED;
    } else if (node != NULL && find_leader(run) != 0) {
        snprintf(why, sizeof why, "the cluster did not settle: n%u is not following the leader",
                 node->id);
    }

    fail(run, code, why);
    explain_cause(run->call);
}

/* Waits until all nodes have followed one leader for an election timeout. A restarted node may
 * refuse its vote for so long, which would slow the next round. */
static bool settle(struct experiment *run)
{
    uint64_t led_ms = raft_clock_ms();
    uint64_t end_ms = led_ms + patience_ms(run);
    while (look(run)) {
        const struct raft_view *view = run->call->view;
        const struct raft_view_node *unsettled = find_unsettled(run, false);
        raft_id leader = find_leader(run);
        uint64_t timeout_ms = view->cluster.election_timeout / 1000;
        uint64_t now_ms = raft_clock_ms();

        /* The time starts again with each new leader or term, and while a node does not follow. If
         * a node lags or does not show that it follows, the wait is longer. */
        if (leader == 0 || leader != run->followed.leader || view->term != run->followed.term ||
            unsettled != NULL) {
            run->followed.leader = leader;
            run->followed.term = view->term;
            run->followed.since_ms = now_ms;
        } else if (now_ms - run->followed.since_ms >=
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
            report_unsettled(run, unsettled);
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

    failover_writer_start(writer, run->followed.leader);
    while (look(run) && raft_clock_ms() < end_ms) {
        if (failover_writer_count(writer) >= before + WRITES_BEFORE) {
            return true;
        }

        /* Give up early if no write has ever succeeded: these nodes may only elect. */
        if (failover_writer_count(writer) == 0 && raft_clock_ms() > first_ms && writer->sent > 2) {
            break;
        }
    }

    failover_writer_stop(writer);
    if (run->code != EXIT_DONE) {
        return false;
    }

    snprintf(why, sizeof why, "writes fail before the fault: %s", writer->why);

    /* Writes that have worked in an earlier round must work again. */
    if (before > 0) {
        return fail(run, EXIT_NOT_LIVE, why);
    }

    show_progress(run, "");
    call_warn(run->call, "%s%s; only the elections are measured", run->label, why);
    run->subject.can_write = false;
    return true;
}

static bool start_command(struct experiment *run, const char *cluster)
{
    return failover_repeater_start(&run->repeater, run->plan.command, cluster, run->call->shm) ||
           fail(run, exit_of_errno(errno), strerror(errno));
}

/* Fails if the command succeeds for a cluster that does not exist. Such a command has fixed
 * addresses, and would show no outage of a scratch cluster. */
static void check_command(struct experiment *run)
{
    uint64_t end_ms = raft_clock_ms() + MAX(run->plan.timeout_ms, FIRST_RUN_MS);
    if (start_command(run, "scratch-none")) {
        while (run->repeater.count == 0 && raft_clock_ms() < end_ms && look(run)) {
        }
    }

    if (run->repeater.successes > 0) {
        run->code = complain(run->call, EXIT_USAGE,
                             "the command succeeds even without a temporary cluster, so it must be "
                             "using a different cluster; make it look up the addresses, as in sh "
                             "-c 'etcdctl --endpoints $(raftctl port) ...'");
    }
    failover_repeater_stop(&run->repeater);
}

/* Starts the user's client, and waits until it works. */
static bool begin_command(struct experiment *run)
{
    const struct failover_repeater *repeater = &run->repeater;
    uint64_t end_ms = raft_clock_ms() + patience_ms(run);
    uint64_t first_ms = raft_clock_ms() + FIRST_WRITE_MS;
    uint64_t first_run_ms = raft_clock_ms() + MAX(run->plan.timeout_ms, FIRST_RUN_MS);
    bool is_first = run->result->count == 0;
    char why[FAILOVER_TEXT];
    if (!start_command(run, run->call->paths.name)) {
        return false;
    }

    while (look(run) && raft_clock_ms() < end_ms) {
        if (repeater->successes >= SUCCESSES_BEFORE) {
            return true;
        }
        bool fails = raft_clock_ms() > first_ms && repeater->count - repeater->successes > 2;
        bool hangs = raft_clock_ms() > first_run_ms && repeater->count == 0;

        /* Only the first round gives up early. Later the command is known to work. */
        if (is_first && (fails || hangs)) {
            break;
        }
    }

    const char *reason = "it does not exit";
    for (size_t i = 0; i < repeater->count; i++) {
        if (!repeater->runs[i].has_succeeded) {
            reason = repeater->runs[i].why;
        }
    }
    raft_text_format(why, sizeof why, "the command fails before the fault: %s", reason);
    return run->code == EXIT_DONE && fail(run, is_first ? EXIT_REFUSED : EXIT_NOT_LIVE, why);
}

/* Adds the runs of the newest round to the result. */
static void count_runs(struct experiment *run, uint64_t fault_at)
{
    struct failover_command_runs *runs = &run->result->runs;
    uint32_t rounds = run->result->count;
    double normal_ms = 0;
    for (size_t i = 0; i < run->repeater.count; i++) {
        const struct failover_attempt *one = &run->repeater.runs[i];
        if (one->ended > fault_at && !one->has_succeeded) {
            runs->failed_after++;
        } else if (!one->has_succeeded) {
            runs->failed_before++;
        } else if (one->ended <= fault_at) {
            normal_ms = (double)(one->ended - one->begun) / NS_PER_MS;
        }
    }

    double earlier_ms = rounds > 1 ? runs->normal_ms * (rounds - 1) : 0;
    runs->normal_ms = (earlier_ms + normal_ms) / rounds;
}

/* Waits until --keep-fault has passed since the election. Without an election the round has already
 * taken longer than that. */
static void keep_fault(struct experiment *run, const struct failover_election *election)
{
    if (election->leader == 0) {
        return;
    }

    uint64_t end = election->leader_at + run->plan.keep_ms * NS_PER_MS;
    while (raft_shm_wall(run->call->shm) < end && look(run)) {
    }
}

/* Call it when the cluster has recovered or the round is over. The outage has ended when a run that
 * began afterwards succeeds. NAN: the experiment must end. */
static double measure_outage(struct experiment *run, uint64_t fault_at)
{
    const struct failover_repeater *repeater = &run->repeater;
    uint64_t recovered_at = raft_shm_wall(run->call->shm);
    uint64_t limit = run->plan.timeout_ms * NS_PER_MS;
    uint64_t quarter = (run->plan.timeout_ms - run->plan.keep_ms) * NS_PER_MS / 4;

    while (look(run)) {
        uint64_t now = raft_shm_wall(run->call->shm);
        struct failover_outage outage =
            failover_find_outage(repeater->runs, repeater->count, fault_at, now);
        if (outage.last_seen > recovered_at || now > fault_at + limit) {
            /* A command that only reads may succeed without a leader. */
            bool works = outage.last_seen > MIN(recovered_at, now - quarter);
            return works && outage.longest <= limit ? (double)outage.longest / NS_PER_MS : INFINITY;
        }
    }
    return NAN;
}

/* Chooses a pause in place of a fault that ends the process, if the nodes have stored nothing. Raft
 * is not safe if a node restarts without its state. */
static void choose_fault(struct experiment *run)
{
    if (run->subject.by->ends_process && !chaos_has_files(run->call, &run->before.nodes)) {
        show_progress(run, "");
        call_warn(run->call, "%sthe nodes have stored nothing, so the leader is paused instead",
                  run->label);
        run->subject.by = failover_find_fault("pause");
    }
}

/* Runs the command of the fault. With -q its last line is its seq. */
static bool hit_leader(struct experiment *run, struct failover_election *election)
{
    char line[FAILOVER_TEXT];
    snprintf(line, sizeof line, "-q %s n%u %s", run->subject.by->command, election->hit,
             run->subject.by->argument != NULL ? run->subject.by->argument : "");
    run->code = undo_run_command(run->call, run->child, line);

    const char *output = run->child->output;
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

/* What the client saw after the fault. */
struct writes_seen {
    uint64_t next_at; /* the first write that another node acknowledged; 0 = none */
    bool went_on;     /* to the end of the round, although no new leader was seen */
};

/* Can the round have a first timeout, also one that is over? */
static bool shows_timeout(const struct experiment *run, const struct failover_election *election)
{
    /* A server does not report that it hands over, and its successor then needs no timeout. */
    if (run->subject.by->may_hand_over && !raft_view_can(run->call->view, RAFT_CAN_USE_TRANSPORT)) {
        return false;
    }

    if (election->timeout_at != 0) {
        return true;
    }

    /* None was seen. That means "over" only if there was no election, and one would have shown. */
    return election->leader == 0 && !run->subject.may_hide_followers;
}

/* With has_late_roles, the election is timed only if there are no writes to time. */
static void add_round(struct experiment *run, const struct failover_election *election,
                      struct writes_seen writes, bool has_late_roles)
{
    const struct raft_view *view = run->call->view;
    struct failover_round *round = &run->result->rounds[run->result->count++];
    *round = (struct failover_round){.seq = election->hit_seq,
                                     .hit = election->hit,
                                     .leader = election->leader,
                                     .split_votes = -1,
                                     .has_kept_writing = writes.went_on,
                                     .ms = {NAN, NAN, NAN, NAN}};

    if (!has_late_roles) {
        round->split_votes = failover_election_split_votes(election, view->term, view->leader != 0);
        if (shows_timeout(run, election)) {
            round->ms[FAILOVER_TIMEOUT] = phase_ms(run, election, election->timeout_at);
        }
    }

    if (!has_late_roles || !run->subject.can_write) {
        round->ms[FAILOVER_LEADER] = phase_ms(run, election, election->leader_at);
    }

    if (run->subject.can_write && !writes.went_on) {
        round->ms[FAILOVER_WRITE] = phase_ms(run, election, writes.next_at);
    }

    round->is_over = isinf(round->ms[FAILOVER_LEADER]) || isinf(round->ms[FAILOVER_WRITE]);
}

static void show_round(struct experiment *run, const struct failover_round *round)
{
    char text[FAILOVER_TEXT];
    char time[FAILOVER_TEXT];
    enum failover_phase last = run->plan.command != NULL ? FAILOVER_OUTAGE : FAILOVER_WRITE;
    raft_text_format(text, sizeof text, "%u/%u  %s%s n%u", run->result->count, run->plan.times,
                     run->label, run->subject.by->name, round->hit);

    for (enum failover_phase phase = FAILOVER_LEADER; phase <= last; phase++) {
        append(text, sizeof text, "  %s %s", failover_phase_names[phase],
               failover_time_text(round->ms[phase], time));
    }
    show_progress(run, text);
}

/* Has the old leader served writes up to the end of a round that began at `begun`? */
static bool have_writes_gone_on(struct experiment *run, const struct failover_election *election,
                                uint64_t written_at, uint64_t begun, uint64_t now)
{
    if (election->leader != 0) {
        return false;
    }

    /* After other faults, an answer of another node proves a leader that was not seen. */
    if (written_at != 0 && !run->subject.by->holds_disk) {
        return false;
    }

    uint64_t last_quarter = now - (now - begun) / 4;
    return failover_writer_last(&run->writer) > last_quarter;
}

/* Gives the election its new events. False: the round cannot be timed. */
static bool follow_election(const struct experiment *run, struct failover_election *election,
                            struct raft_shm_cursor *cursor)
{
    struct raft_shm_event event;
    while (raft_shm_event_next(run->call->shm, cursor, &event)) {
        failover_election_event(election, &event);
    }
    return !election->is_spoiled && election->hit_at != 0 && cursor->lost == 0;
}

/* Follows the failover to its end, and adds the round unless it is spoiled. */
static void measure(struct experiment *run, struct failover_election *election,
                    struct raft_shm_cursor *cursor, bool has_late_roles)
{
    /* The old leader may have committed an earlier write, although another node answers it. */
    struct failover_span after = {.begun = raft_shm_wall(run->call->shm)};

    while (look(run)) {
        uint64_t now = raft_shm_wall(run->call->shm);
        if (!follow_election(run, election, cursor)) {
            run->spoiled++;
            return;
        }

        after.ended = election->leader != 0 ? election->leader_at : UINT64_MAX;
        uint64_t written_at = failover_writer_find(&run->writer, after);
        bool is_done = election->leader != 0 && (written_at != 0 || !run->subject.can_write);
        bool is_over = isinf(phase_ms(run, election, now));
        if (!is_done && !is_over) {
            continue;
        }

        run->spoiled = 0;
        bool went_on = have_writes_gone_on(run, election, written_at, after.begun, now);
        add_round(run, election, (struct writes_seen){written_at, went_on}, has_late_roles);
        return;
    }
}

/* Says once that the times are upper bounds, and keeps that in the result. */
static void note_late_roles(struct experiment *run)
{
    static const char note[] = "the times include the wait for the next probe";
    struct failover_result *result = run->result;
    if (raft_json_get(result->settings, "roles") == NULL) {
        raft_json_add_string(result->settings, "roles", "polled");
        append(result->setting, sizeof result->setting, "; %s", note);
        show_progress(run, "");
        call_warn(run->call,
                  "%sthe recipe does not define put, so %s (see raftctl help raftctl-recipes)",
                  run->label, note);
    }
}

/* Plays a round on the settled cluster, up to the repair. */
static void play_round(struct experiment *run)
{
    const struct raft_view *view = run->call->view;
    const struct raft_view_node *leader = raft_view_find(view, run->followed.leader);
    struct raft_shm_cursor cursor = {.next = view->seq + 1};
    struct failover_election election = {
        .hit = leader->id,
        .hit_term = raft_view_knows(leader, RAFT_KNOWN_TERM) ? leader->node.term : 0,
        .reports_timeouts = raft_view_can(view, RAFT_CAN_REPORT)};
    failover_election_begin(&election, view);

    bool has_late_roles = run->subject.has_late_roles && raft_view_is_polled(leader);
    /* Other nodes than ours choose their own heartbeat; it is shorter than their timeout. */
    raft_time period = election.reports_timeouts ? view->cluster.heartbeat_interval
                                                 : view->cluster.election_timeout;
    uint32_t count = run->result->count;

    if (run->plan.command != NULL && !begin_command(run)) {
        return;
    }
    if (run->subject.can_write && !begin_writes(run)) {
        return;
    }
    if (has_late_roles && !run->subject.can_write) {
        note_late_roles(run);
    }
    if (run->result->count == 0) {
        choose_fault(run);
    }

    /* The fault comes at a random point of the heartbeat interval, as a real one does. */
    if (look_after(run, raft_random_system() % (period + 1)) && hit_leader(run, &election)) {
        run->writer.is_disk_held = run->subject.by->holds_disk;
        measure(run, &election, &cursor, has_late_roles);
    }

    if (run->result->count > count) {
        struct failover_round *round = &run->result->rounds[count];
        keep_fault(run, &election);
        if (run->plan.command != NULL) {
            round->ms[FAILOVER_OUTAGE] = measure_outage(run, election.hit_at);
            count_runs(run, election.hit_at);
        }
        round->fault_ms = (double)(raft_shm_wall(run->call->shm) - election.hit_at) / NS_PER_MS;
        show_round(run, round);
    }
}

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

static bool may_read_on(void *context, const struct client_request *get, bool has_counted)
{
    struct write_reader *reader = context;
    struct experiment *run = reader->run;
    (void)get;

    reader->failures = has_counted ? 0 : reader->failures + 1;
    if (reader->failures >= READS_MAX * run->before.nodes.count) {
        return false;
    }

    if (look_after(run, 0)) {
        reader->end_ms = raft_clock_ms() + AFTER_SIGNAL_MS;
        return true;
    }
    return run->code >= EXIT_SIGNAL && raft_clock_ms() <= reader->end_ms;
}

static void read_writes(struct experiment *run)
{
    bool is_settled = look_after(run, run->subject.has_stale_reads ? STALE_MS * 1000 : 0);
    if (!is_settled && run->code < EXIT_SIGNAL) {
        return;
    }

    struct read_back round = {.acked = &run->writer.acked,
                              .nodes = run->before.nodes,
                              .leader = find_leader(run),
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
        show_progress(run, "");
        fprintf(stderr, "%s%s\n", run->label, text);
        run->code = EXIT_VIOLATED;
    }
}

static void begin(struct experiment *run)
{
    run->before.fault = run->call->view->faults.next_id;
    must(call_target(run->call, "up", &run->before.nodes));
    failover_writer_open(run->call, &run->writer);

    if (run->subject.scratch_guard != NULL) {
        run->guard = *run->subject.scratch_guard;
        snprintf(run->label, sizeof run->label, "%s: ", run->result->name);
    } else {
        undo_guard_start(run->call, &run->before, &run->guard);
    }
}

/* Adds one round. The cluster is settled afterwards, so it does not disturb the next one. */
static int take_turn(struct experiment *run)
{
    uint32_t count = run->result->count;
    run->child->guard = &run->guard;

    /* A spoiled round adds no result, so it is played again. */
    while (settle(run) && run->result->count == count) {
        play_round(run);

        /* The cluster is repaired also after an error or a signal. */
        failover_writer_stop(&run->writer);
        failover_repeater_stop(&run->repeater);
        int code = undo_faults(run->call, run->child, &run->before);
        run->needs_repair = code != EXIT_DONE || run->child->signal != 0;
        run->followed.leader = 0;
        if (run->code == EXIT_DONE) {
            run->code = code;
        }

        if (run->spoiled == SPOILED_MAX && run->code == EXIT_DONE) {
            fail(run, EXIT_NOT_LIVE,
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
    if (is_whole && run->subject.scratch_guard == NULL) {
        undo_guard_end(&run->guard); /* Else it tries again after this process. */
    }

    run->child->guard = NULL;
    if (run->subject.can_read) {
        check_writes(run);
    }

    show_progress(run, "");
    snprintf(result->by, sizeof result->by, "%s", run->subject.by->name);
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

    if (plan->command != NULL && subjects[0].scratch_guard != NULL) {
        check_command(&runs[0]);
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

        /* A lost write is reported in place of any other error. */
        if (code == EXIT_DONE || runs[i].code == EXIT_VIOLATED) {
            code = runs[i].code;
        }
    }

    free(runs);
    return code;
}
