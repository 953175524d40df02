/* SPDX-License-Identifier: MIT */
/* Watches the cluster of an experiment, and waits until it has settled. */
#include "failover/run.h"

#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/signalfd.h>
#include <unistd.h>

#include "base/clock.h"
#include "explain/explain.h"

enum {
    LOOK_MS = 20,          /* between two looks at the cluster; no figure depends on it */
    PATIENCE_MS = 30000,   /* the least time that a cluster gets to settle */
    CATCH_UP_TIMEOUTS = 4, /* a follower may never show its role or the last commit index */
    TRANSFERS_MAX = 5,     /* before one round */
    TIE_TIMEOUTS = 5       /* without a leader, before break_tie() */
};

/* On a terminal each text replaces the last one, and "" removes it. */
void failover_show_progress(struct experiment *run, const char *text)
{
    static bool has_progress_line;
    const char *terminal = getenv("TERM");
    if (run->call->quiet || (text[0] == 0 && !has_progress_line)) {
        return;
    }

    if (isatty(STDERR_FILENO) && (terminal == nullptr || strcmp(terminal, "dumb") != 0)) {
        fprintf(stderr, "\r\033[K%s\r", text);
        has_progress_line = text[0] != 0;
    } else if (!run->call->json) {
        fprintf(stderr, "%s\n", text);
    }
}

bool failover_fail(struct experiment *run, int code, const char *why)
{
    failover_show_progress(run, "");
    run->code = complain(run->call, code, "%s%s", run->label, why);
    return false;
}

/* Sleeps, and reads the view. False: the experiment must end. */
bool failover_look_after(struct experiment *run, uint64_t us)
{
    struct signalfd_siginfo info;
    struct pollfd signals = {.fd = run->child->signals, .events = POLLIN};
    const struct timespec time = {(time_t)(us / 1000000), (long)(us % 1000000) * 1000};
    if (run->code != EXIT_DONE) {
        return false;
    }

    if (run->child->signal == 0 && ppoll(&signals, 1, &time, nullptr) > 0 &&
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
        failover_fail(run, EXIT_NOT_RUNNING, "the cluster went down");
    } else if (view->frozen || view->rate != REAL_RATE_PPM) {
        failover_fail(
            run, EXIT_REFUSED,
            "the cluster is not running in real time; run raftctl thaw and raftctl rate 1");
    }
    return run->code == EXIT_DONE;
}

bool failover_look(struct experiment *run)
{
    return failover_look_after(run, (uint64_t)LOOK_MS * 1000);
}

uint64_t failover_patience_ms(const struct experiment *run)
{
    return MAX(run->plan.timeout_ms, PATIENCE_MS) +
           CATCH_UP_TIMEOUTS * run->call->view->cluster.election_timeout / 1000;
}

/* Returns 0 if there is none. Servers that print only their victories all seem to lead after some
 * rounds, and the view then names no leader. The winner of the highest term is taken. */
raft_id failover_find_leader(const struct experiment *run)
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

/* Returns a node that does not follow the leader; nullptr = none. is_strict also finds one that
 * lags behind, or that runs and may follow without showing it. */
static const struct raft_view_node *find_unsettled(const struct experiment *run, bool is_strict)
{
    const struct raft_view *view = run->call->view;
    raft_id leader = failover_find_leader(run);
    for (uint32_t i = 0; i < run->before.nodes.count; i++) {
        const struct raft_view_node *node = raft_view_find(view, run->before.nodes.ids[i]);
        if (node == nullptr || node->id == leader || !raft_view_is_voter(node)) {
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
    return nullptr;
}

/* Nodes with equal timeouts may split their votes for ever. Between rounds, this lets the one with
 * the newest log campaign out of step. */
static void break_tie(struct experiment *run)
{
    const struct raft_view *view = run->call->view;
    const struct raft_shm_node *best = nullptr;
    char name[16];
    char message[256];

    for (uint32_t i = 0; i < view->nodes_count; i++) {
        const struct raft_shm_node *node = &view->nodes[i].node;
        if (raft_view_has_role(&view->nodes[i], RAFT_ROLE_CANDIDATE) &&
            (best == nullptr || node->last_term > best->last_term ||
             (node->last_term == best->last_term && node->last > best->last))) {
            best = node;
        }
    }

    if (best != nullptr && raft_view_can(view, RAFT_CAN_MANAGE)) {
        snprintf(name, sizeof name, "n%u", best->id);
        char *argv[] = {"raftctl", "-c", run->call->paths.name, "campaign", name, nullptr};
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

/* `node` does not follow the leader; nullptr = there is no such node. */
static void report_unsettled(struct experiment *run, const struct raft_view_node *node)
{
    char why[FAILOVER_TEXT] = "the cluster did not settle: it has no stable leader";
    int code = EXIT_NOT_LIVE;
    raft_id unknown = find_unknown_role(run->call->view);
    if (unknown != 0 && (node == nullptr || raft_view_is_up(node))) {
        snprintf(why, sizeof why, "cannot start a round: the role of n%u is not known", unknown);
        code = EXIT_REFUSED;
    } else if (run->subject.may_hide_followers && failover_find_leader(run) == 0) {
        snprintf(why, sizeof why, "cannot start a round: the nodes do not report a leader");
        code = EXIT_REFUSED;
    } else if (node != nullptr && failover_find_leader(run) != 0) {
        snprintf(why, sizeof why, "the cluster did not settle: n%u is not following the leader",
                 node->id);
    }

    failover_fail(run, code, why);
    explain_cause(run->call);
}

/* Waits until all nodes have followed one leader for an election timeout. A restarted node may
 * refuse its vote for so long, which would slow the next round. */
bool failover_settle(struct experiment *run)
{
    uint64_t led_ms = raft_clock_ms();
    uint64_t end_ms = led_ms + failover_patience_ms(run);
    while (failover_look(run)) {
        const struct raft_view *view = run->call->view;
        const struct raft_view_node *unsettled = find_unsettled(run, false);
        raft_id leader = failover_find_leader(run);
        uint64_t timeout_ms = view->cluster.election_timeout / 1000;
        uint64_t now_ms = raft_clock_ms();

        /* The time starts again with each new leader or term, and while a node does not follow. If
         * a node lags or does not show that it follows, the wait is longer. */
        if (leader == 0 || leader != run->followed.leader || view->term != run->followed.term ||
            unsettled != nullptr) {
            run->followed.leader = leader;
            run->followed.term = view->term;
            run->followed.since_ms = now_ms;
        } else if (now_ms - run->followed.since_ms >=
                   timeout_ms * (find_unsettled(run, true) == nullptr ? 1 : CATCH_UP_TIMEOUTS)) {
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

/* Makes the node of --leader lead a settled cluster, and waits until it has settled again. */
bool failover_place_leader(struct experiment *run)
{
    raft_id wanted = run->subject.leader;
    char name[16];
    char message[FAILOVER_TEXT] = "";
    snprintf(name, sizeof name, "n%u", wanted);
    char *argv[] = {"raftctl", "-c", run->call->paths.name, "transfer", name, nullptr};

    for (uint32_t transfers = 0; wanted != 0 && run->followed.leader != wanted; transfers++) {
        if (transfers == TRANSFERS_MAX) {
            char why[2 * FAILOVER_TEXT];
            raft_text_format(why, sizeof why, "cannot make %s the leader: %s", name, message);
            return failover_fail(run, EXIT_NOT_LIVE, why);
        }

        /* A transfer fails if the node needs more than an election timeout to catch up. */
        int code = script_child_run(run->child, argv, message, sizeof message);
        if (code >= 0) {
            const char *said = code == EXIT_DONE ? "it loses its role again" : run->child->output;
            raft_text_format(message, sizeof message, "%.*s", (int)strcspn(said, "\n"), said);
        }

        run->followed.leader = 0;
        if (!failover_settle(run)) {
            return false;
        }
    }
    return true;
}
