/* SPDX-License-Identifier: MIT */
/* Plays one round of `bench failover`: starts the clients, hits the leader, and measures. */
#include "failover/run.h"

#include <errno.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/clock.h"
#include "base/units.h"
#include "chaos/setup.h"
#include "failover/election.h"
#include "failover/outcome.h"
#include "faults/disks.h"

enum {
    FIRST_WRITE_MS = 2000, /* if all writes fail for so long, and at least two, none will work */
    WRITES_BEFORE = 3,     /* in each round, before the fault */
    SUCCESSES_BEFORE = 2,  /* the same for the user's command */
    FIRST_RUN_MS = 10000   /* the least time that it gets for its first run */
};

/* Starts the client, and waits for its first writes. A program that only elects is measured too. */
static bool begin_writes(struct experiment *run)
{
    struct failover_writer *writer = &run->writer;
    size_t before = failover_writer_count(writer);
    uint64_t end_ms = raft_clock_ms() + failover_patience_ms(run);
    uint64_t first_ms = raft_clock_ms() + FIRST_WRITE_MS;
    char why[ASK_REASON_BYTES + 64];

    failover_writer_start(writer, run->followed.leader);
    while (failover_look(run) && raft_clock_ms() < end_ms) {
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
        return failover_fail(run, EXIT_NOT_LIVE, why);
    }

    failover_show_progress(run, "");
    call_warn(run->call, "%s%s; only the elections are measured", run->label, why);
    run->subject.can_write = false;
    return true;
}

static bool start_command(struct experiment *run, const char *cluster)
{
    return failover_repeater_start(&run->repeater, run->plan.command, cluster, run->call->shm) ||
           failover_fail(run, exit_of_errno(errno), strerror(errno));
}

/* Fails if the command succeeds for a cluster that does not exist. Such a command has fixed
 * addresses, and would show no outage of a scratch cluster. */
void failover_check_command(struct experiment *run)
{
    uint64_t end_ms = raft_clock_ms() + MAX(run->plan.timeout_ms, FIRST_RUN_MS);
    if (start_command(run, "scratch-none")) {
        while (run->repeater.count == 0 && raft_clock_ms() < end_ms && failover_look(run)) {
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
    uint64_t end_ms = raft_clock_ms() + failover_patience_ms(run);
    uint64_t first_ms = raft_clock_ms() + FIRST_WRITE_MS;
    uint64_t first_run_ms = raft_clock_ms() + MAX(run->plan.timeout_ms, FIRST_RUN_MS);
    bool is_first = run->result->count == 0;
    char why[FAILOVER_TEXT];
    if (!start_command(run, run->call->paths.name)) {
        return false;
    }

    while (failover_look(run) && raft_clock_ms() < end_ms) {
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
    return run->code == EXIT_DONE &&
           failover_fail(run, is_first ? EXIT_REFUSED : EXIT_NOT_LIVE, why);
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
    while (raft_shm_wall(run->call->shm) < end && failover_look(run)) {
    }
}

/* Call it when the cluster has recovered or the round is over. The outage has ended when a run that
 * began afterwards succeeds. NAN: the experiment must end. */
static double measure_outage(struct experiment *run, uint64_t fault_at)
{
    const struct failover_repeater *repeater = &run->repeater;
    uint64_t recovered_at = raft_shm_wall(run->call->shm);
    uint64_t limit = run->plan.timeout_ms * NS_PER_MS;
    uint64_t watched = (run->plan.timeout_ms - run->plan.keep_ms) * NS_PER_MS;

    while (failover_look(run)) {
        uint64_t now = raft_shm_wall(run->call->shm);
        struct failover_outage outage =
            failover_find_outage(repeater->runs, repeater->count, fault_at, now);
        if (outage.last_seen > recovered_at || now > fault_at + limit) {
            /* A command that only reads may succeed without a leader. */
            bool works = outage.last_seen > recovered_at ||
                         failover_works_to_end(outage.last_seen, now - watched, now);
            return works && outage.longest <= limit ? (double)outage.longest / NS_PER_MS : INFINITY;
        }
    }
    return NAN;
}

/* Chooses a pause in place of a fault that ends the process, if the nodes have stored nothing. Raft
 * is not safe if a node restarts without its state. */
static void choose_fault(struct experiment *run)
{
    if (run->subject.by.ends_process && raft_view_has_votes(run->call->view) &&
        !chaos_has_files(run->call, &run->before.nodes)) {
        failover_show_progress(run, "");
        call_warn(run->call, "%sthe nodes have stored nothing, so %s paused instead", run->label,
                  run->subject.by.is_line ? "they are" : "the leader is");
        run->subject.by = failover_fault_as_pause(run->call, &run->subject.by);
    }
}

/* Runs the command of the fault. With -q its last line is its seq. */
static bool hit_leader(struct experiment *run, struct failover_election *election)
{
    char line[FAILOVER_TEXT];
    failover_fault_write(&run->subject.by, election->hit, line);
    run->code = undo_run_command(run->call, run->child, line);

    const char *output = run->child->output;
    const char *newline = memrchr(output, '\n', MAX(strlen(output), 1) - 1);
    election->hit_seq = strtoull(newline != nullptr ? newline + 1 : output, nullptr, 10);

    /* A command has no seq if it had nothing to do, as for a node that was down already. */
    if (run->code == EXIT_DONE && run->child->signal == 0 && election->hit_seq == 0) {
        return failover_fail(run, EXIT_REFUSED, "the fault has changed nothing");
    }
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
    if (run->subject.by.may_hand_over && raft_view_has_servers(run->call->view)) {
        return false;
    }

    if (election->timeout_at != 0) {
        return true;
    }

    /* None was seen. That means "over" only if there was no election, and one would have shown. */
    return election->leader == 0 && !run->subject.may_hide_followers;
}

/* Adds a round without any time. */
static struct failover_round *add_round(struct experiment *run,
                                        const struct failover_election *election,
                                        enum failover_outcome outcome)
{
    struct failover_round *round = &run->result->rounds[run->result->count++];
    *round = (struct failover_round){.seq = election->hit_seq,
                                     .hit = election->hit,
                                     .leader = election->leader,
                                     .split_votes = -1,
                                     .outcome = outcome,
                                     .ms = {NAN, NAN, NAN, NAN}};
    run->spoiled = 0;
    return round;
}

/* With has_late_roles, the election is timed only if there are no writes to time. */
static void time_round(struct experiment *run, const struct failover_election *election,
                       struct writes_seen writes, bool has_late_roles)
{
    const struct raft_view *view = run->call->view;
    struct failover_round *round = add_round(run, election, FAILOVER_FAILED_OVER);
    round->has_kept_writing = writes.went_on;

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

    if (isinf(round->ms[FAILOVER_LEADER]) || isinf(round->ms[FAILOVER_WRITE])) {
        round->outcome = FAILOVER_OVER;
    } else if (writes.went_on) {
        round->outcome = FAILOVER_LEADER_KEPT; /* in spite of a fault that should have stopped it */
    }
}

static void show_round(struct experiment *run, const struct failover_round *round)
{
    char text[FAILOVER_TEXT];
    char time[FAILOVER_TEXT];
    enum failover_phase last = run->plan.command != nullptr ? FAILOVER_OUTAGE : FAILOVER_WRITE;
    enum failover_phase first = FAILOVER_OUTAGE;
    raft_text_format(text, sizeof text, "%u/%u  %s%s", run->result->count, run->plan.times,
                     run->label, run->subject.by.name);
    if (!run->subject.by.is_line) {
        append(text, sizeof text, " n%u", round->hit);
    }

    if (round->outcome == FAILOVER_LEADER_KEPT) {
        append(text, sizeof text, "  n%u kept working", round->hit);
    } else if (round->outcome == FAILOVER_NO_MAJORITY) {
        append(text, sizeof text, "  no majority");
    } else {
        first = FAILOVER_LEADER;
    }

    for (enum failover_phase phase = first; phase <= last; phase++) {
        append(text, sizeof text, "  %s %s", failover_phase_names[phase],
               failover_time_text(round->ms[phase], time));
    }
    failover_show_progress(run, text);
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

/* Returns whether the fault has left too few voters that run, store and reach each other. */
static bool lacks_majority(const struct experiment *run)
{
    const struct raft_view *view = run->call->view;
    struct raft_reach reach;
    raft_view_reach(view, &reach);

    /* Only a line can hit more than one node. A node that is restarted may still vote in time. */
    if (!run->subject.by.is_line || raft_view_has_unknown_voters(view) ||
        !raft_view_has_votes(view)) {
        return false;
    }

    reach.able = 0;
    for (uint32_t i = 0; i < view->nodes_count; i++) {
        const struct raft_view_node *node = &view->nodes[i];
        bool is_halted =
            node->process == RAFT_SHM_PROCESS_DOWN || node->process == RAFT_SHM_PROCESS_PAUSED;
        if (!is_halted && !raft_faults_hold_disk(&view->faults, view->now, node->slot)) {
            raft_reach_enable(&reach, node->id);
        }
    }
    return !raft_reach_can_elect(&reach);
}

/* Returns when the first write after the failover was acknowledged; 0 = not yet. */
static uint64_t find_next_write(struct experiment *run, const struct failover_election *election,
                                uint64_t begun)
{
    /* The old leader may have committed an earlier write, although another node answers it. */
    struct failover_span after = {
        .begun = begun, .ended = election->leader != 0 ? election->leader_at : UINT64_MAX};

    /* If it may have gone on working after the fault, only the writes after the election count. */
    if (election->may_work_on || election->leader == election->hit) {
        after.begun = after.ended;
    }
    return failover_writer_find(&run->writer, after,
                                election->leader == election->hit ? 0 : election->hit);
}

/* Gathers what decides the end of a round that has begun at this time. */
static struct failover_sight look_at_round(struct experiment *run,
                                           const struct failover_election *election, uint64_t begun,
                                           uint64_t now)
{
    const struct raft_succession *succession = &election->succession;
    return (struct failover_sight){
        .begun = begun,
        .now = now,
        .election_timeout = run->call->view->cluster.election_timeout * 1000,
        .is_out_of_time = isinf(phase_ms(run, election, now)),
        .hits_disk = run->subject.by.hits_disk,
        .impairs_links = run->subject.by.impairs_links,
        .lacks_majority = lacks_majority(run),
        .has_new_leader = election->leader != 0,
        .has_old_leader = !succession->is_out && succession->leader.id == election->hit,
        .can_write = run->subject.can_write,
        .last_write = failover_writer_last(&run->writer)};
}

/* Follows the failover to its end, and adds the round unless it is spoiled. */
static void measure(struct experiment *run, struct failover_election *election,
                    struct raft_shm_cursor *cursor, bool has_late_roles)
{
    uint64_t begun = raft_shm_wall(run->call->shm);

    while (failover_look(run)) {
        uint64_t now = raft_shm_wall(run->call->shm);
        if (!follow_election(run, election, cursor)) {
            run->spoiled++;
            return;
        }

        struct failover_sight sight = look_at_round(run, election, begun, now);
        uint64_t written_at = find_next_write(run, election, begun);
        sight.has_next_write = written_at != 0;

        enum failover_ending ending = failover_classify(&sight);
        switch (ending) {
        case FAILOVER_NOT_ENDED:
            break;
        case FAILOVER_ENDS_WITHOUT_MAJORITY:
            add_round(run, election, FAILOVER_NO_MAJORITY);
            return;
        case FAILOVER_ENDS_WITH_OLD_LEADER:
            add_round(run, election, FAILOVER_LEADER_KEPT)->has_kept_writing = sight.can_write;
            return;
        case FAILOVER_ENDS_WRITING:
        case FAILOVER_ENDS_TIMED:
            time_round(run, election,
                       (struct writes_seen){written_at, ending == FAILOVER_ENDS_WRITING},
                       has_late_roles);
            return;
        }
    }
}

/* Says once that the times are upper bounds, and keeps that in the result. */
static void note_late_roles(struct experiment *run)
{
    static const char note[] = "the times include the wait for the next probe";
    struct failover_result *result = run->result;
    if (raft_json_get(result->settings, "roles") == nullptr) {
        raft_json_add_string(result->settings, "roles", "polled");
        append(result->setting, sizeof result->setting, "; %s", note);
        failover_show_progress(run, "");
        call_warn(run->call,
                  "%sthe recipe does not define put, so %s (see raftctl help raftctl-recipes)",
                  run->label, note);
    }
}

/* Plays a round on the settled cluster, up to the repair. */
void failover_play_round(struct experiment *run)
{
    const struct raft_view *view = run->call->view;
    const struct raft_view_node *leader = raft_view_find(view, run->followed.leader);
    struct raft_shm_cursor cursor = {.next = view->seq + 1};
    struct failover_election election = {
        .hit = leader->id,
        .hit_term = raft_view_knows(leader, RAFT_KNOWN_TERM) ? leader->node.term : 0,
        .reports_timeouts = raft_view_can(view, RAFT_CAN_REPORT),
        .may_work_on = run->subject.by.impairs_links};
    failover_election_begin(&election, view);

    bool has_late_roles = run->subject.has_late_roles && raft_view_is_polled(leader);
    /* Other nodes than ours choose their own heartbeat; it is shorter than their timeout. */
    raft_time period = election.reports_timeouts ? view->cluster.heartbeat_interval
                                                 : view->cluster.election_timeout;
    uint32_t count = run->result->count;

    if (run->plan.command != nullptr && !begin_command(run)) {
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
    if (failover_look_after(run, raft_random_system() % (period + 1)) &&
        hit_leader(run, &election)) {
        run->writer.is_disk_held = run->subject.by.hits_disk;
        measure(run, &election, &cursor, has_late_roles);
    }

    if (run->result->count > count) {
        struct failover_round *round = &run->result->rounds[count];
        keep_fault(run, &election);
        if (run->plan.command != nullptr) {
            round->ms[FAILOVER_OUTAGE] = measure_outage(run, election.hit_at);
        }
        round->fault_ms = (double)(raft_shm_wall(run->call->shm) - election.hit_at) / NS_PER_MS;

        /* The clock of these times has run while the machine slept. */
        (void)follow_election(run, &election, &cursor);
        if (election.is_spoiled) {
            run->result->count = count;
            return;
        }

        if (run->plan.command != nullptr) {
            count_runs(run, election.hit_at);
        }
        show_round(run, round);
    }
}
