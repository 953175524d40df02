/* SPDX-License-Identifier: MIT */
/* Follows the members and the leader, and judges the responses that the clients have got. */
#include "chaos/watch.h"

#include <inttypes.h>
#include <poll.h>
#include <signal.h>
#include <string.h>
#include <sys/signalfd.h>
#include <unistd.h>

#include "chaos/causes.h"
#include "chaos/needed.h"
#include "chaos/setup.h"
#include "children/exit_watcher.h"
#include "command/judging.h"

enum { POLL_MS = 50, JUDGE_MS = 1000, HEALED_ANSWER_MS = 5000 };

static int fail_with_evidence(struct chaos *chaos)
{
    char path[64];
    (void)snprintf(path, sizeof path, "chaos-%" PRIu64 ".json", chaos->seed);
    for (unsigned i = 2; access(path, F_OK) == 0; i++) { /* Earlier evidence is kept. */
        (void)snprintf(path, sizeof path, "chaos-%" PRIu64 "-%u.json", chaos->seed, i);
    }
    (void)check_save(chaos->call, &chaos->checks, chaos->lost, /* It prints its error. */
                     options_text(&chaos->call->options, "save", path));
    return EXIT_VIOLATED;
}

static bool restarts_crashed_nodes(const struct call *call)
{
    static struct raft_spec spec; /* It is too large for a stack. */
    return call_spec(call, &spec) == EXIT_DONE && spec.restart_crash;
}

int chaos_read_period(struct chaos *chaos)
{
    const struct raft_ledger_verdict *verdict = period_judge(&chaos->period, RAFT_LEDGER_SO_FAR);
    if (verdict->result == RAFT_LEDGER_CRASH && restarts_crashed_nodes(chaos->call)) {
        verdict = period_excuse_allowed(&chaos->period, chaos->call);
    }

    if (verdict->result < RAFT_LEDGER_CRASH) {
        return EXIT_DONE;
    }

    /* The report shows the run's own failed checks, with their evidence. */
    raft_view_checks_read(&chaos->checks, chaos->call->shm);
    if (check_worst(&chaos->checks) == RAFT_LIVE_BROKEN) {
        return fail_with_evidence(chaos);
    }

    period_print(&chaos->period, chaos->call);
    return judging_exit_code(verdict);
}

/* Tells the plan and the clients that before.nodes has changed. */
static void follow_nodes(struct chaos *chaos)
{
    const struct raft_target *nodes = &chaos->before.nodes;
    chaos->node_changes++;
    chaos->readers = 0; /* This mask and last_outcome use the positions in `nodes`. */

    chaos->plan.count = nodes->count;
    memcpy(chaos->plan.ids, nodes->ids, sizeof chaos->plan.ids);
    chaos_plan_next(&chaos->plan, chaos_choose_faults(chaos), &chaos->next);

    chaos_writers_set_nodes(&chaos->writers, nodes);
    if (chaos->clients != nullptr) {
        pthread_mutex_lock(&chaos->clients->lock);
        chaos->clients->nodes = *nodes;
        memset(chaos->clients->last_outcome, 0, sizeof chaos->clients->last_outcome);
        pthread_mutex_unlock(&chaos->clients->lock);
    }
}

/* Adds to the run each node that has been added to the cluster, as soon as it votes. */
static void admit_added(struct chaos *chaos)
{
    const struct raft_view *view = chaos->call->view;
    struct raft_target *nodes = &chaos->before.nodes;

    for (uint32_t i = 0; i < view->nodes_count && nodes->count < RAFT_NODES_MAX; i++) {
        const struct raft_view_node *node = &view->nodes[i];
        bool is_new = chaos->former_ids[node->slot] != node->id && raft_view_is_up(node) &&
                      raft_view_is_voter(node) && node->node.exit_reason != RAFT_SHM_EXIT_REMOVED;
        if (is_new && chaos_node_bit(chaos, node->id) == 0) {
            say(chaos->call, "n%u was added to the cluster; the run continues with it", node->id);
            memset(&chaos->nodes[nodes->count], 0, sizeof chaos->nodes[0]);
            nodes->ids[nodes->count++] = node->id;
            follow_nodes(chaos);
        }
    }
}

/* Removes from the run each node that has left the cluster. */
static void forget_removed(struct chaos *chaos)
{
    struct raft_target *nodes = &chaos->before.nodes;

    /* The loop goes backwards, because a removal moves the later nodes. One node always stays. */
    for (uint32_t i = nodes->count; i-- > 0 && nodes->count > 1;) {
        const struct raft_view_node *node = raft_view_find(chaos->call->view, nodes->ids[i]);
        if (node == nullptr || node->node.exit_reason == RAFT_SHM_EXIT_REMOVED) {
            say(chaos->call, "n%u was removed from the cluster; the run continues without it",
                nodes->ids[i]);

            nodes->count--;
            size_t later = nodes->count - i;
            memmove(&nodes->ids[i], &nodes->ids[i + 1], later * sizeof nodes->ids[0]);
            memmove(&chaos->nodes[i], &chaos->nodes[i + 1], later * sizeof chaos->nodes[0]);
            follow_nodes(chaos);
        }
    }
}

/* Notes a signal, a closed output or a request in chaos->child.signal, which ends the run. */
static void sleep_briefly(struct chaos *chaos)
{
    /* Ctrl-C also ends the reader of a pipe, and the exit code must still be the verdict. */
    struct pollfd watched[] = {{.fd = chaos->child.signals, .events = POLLIN}, output_reader()};
    (void)poll(watched, chaos->ends_early ? 1 : 2, POLL_MS); /* An error leaves revents at 0. */

    struct signalfd_siginfo info;
    if (watched[0].revents != 0 &&
        read(chaos->child.signals, &info, sizeof info) == (ssize_t)sizeof info) {
        chaos->child.signal = (int)info.ssi_signo;
        chaos->child.signals_count++;
    }
    if (chaos->child.signal != 0) {
        return;
    }

    if (watched[1].revents != 0) {
        chaos->child.signal = SIGPIPE;
    } else if (chaos->request == READ_REQUEST_NONE && !chaos->ends_early) {
        chaos->request = read_request_find(&chaos->listener);
        chaos->child.signal = chaos->request != READ_REQUEST_NONE ? CHAOS_REQUESTED : 0;
    }
}

static uint64_t find_zero_us(const struct chaos *chaos)
{
    return chaos_wall_ns(chaos, chaos->writers.begin_ms) / 1000;
}

/* The caller holds the lock of the clients. */
static void accuse_of_wrong_answers(struct chaos *chaos)
{
    const struct chaos_answers *answers = &chaos->clients->answers;
    char causes[CHAOS_CAUSES_BYTES];
    chaos_causes_of_answers(chaos, answers, find_zero_us(chaos), causes);
    chaos_accuse(chaos, chaos->wrong_text, chaos_wrong_answers.words, causes, answers->wrong_ms);
}

static void announce_wrong_answers(const struct chaos *chaos)
{
    say(chaos->call, "the run has failed, but continues in order to count the lost writes:");
    for (const char *line = chaos->wrong_text; *line != 0; line += strspn(line, "\n")) {
        int length = (int)strcspn(line, "\n");
        say(chaos->call, "  %.*s", length, line);
        line += length;
    }
}

static void judge_answers(struct chaos *chaos)
{
    chaos->wrong =
        chaos_answers_judge(&chaos->clients->answers, chaos->wrong_text, sizeof chaos->wrong_text);
    chaos->judged_ms = chaos_now_ms(chaos);
    chaos->must_judge = false;
    if (chaos->wrong == nullptr) {
        return;
    }

    /* Many applications lose writes by design, and their users need to know how many. Once the
     * writers have stopped, that count is nearly done for any cluster. */
    if (!chaos_has_votes(chaos) || chaos->writers.pool.is_over) {
        announce_wrong_answers(chaos);
        return;
    }

    accuse_of_wrong_answers(chaos);
}

int chaos_judge_deferred(struct chaos *chaos, int code)
{
    if (chaos->wrong == nullptr || check_worst(&chaos->checks) == RAFT_LIVE_BROKEN) {
        return code;
    }

    pthread_mutex_lock(&chaos->clients->lock);
    accuse_of_wrong_answers(chaos);
    pthread_mutex_unlock(&chaos->clients->lock);

    (void)chaos_watch(chaos); /* It saves the evidence. No other result outweighs this one. */
    return EXIT_VIOLATED;
}

/* Gives the clients the present state of the cluster. Checks that their answers are linearizable:
 * once a second, and after the last demanded answer. */
static void update_clients_and_judge(struct chaos *chaos)
{
    struct chaos_clients *clients = chaos->clients;
    pthread_mutex_lock(&clients->lock);

    clients->leader = chaos->call->view->leader;
    clients->is_healed = chaos->is_healed;
    clients->asks_leader = chaos->asks_leader;

    /* A request to a node that is taken out would hold its client until the timeout. */
    for (uint32_t i = 0; chaos->asks_leader && i < clients->pool.count; i++) {
        if (clients->answers.open[i].node != clients->leader) {
            raft_client_abort(clients->pool.threads[i].client);
        }
    }

    clients->answer_ms = (chaos->is_healed ? HEALED_ANSWER_MS : CHAOS_ANSWER_MS) +
                         2 * (uint32_t)chaos_timeout_ms(chaos);

    chaos->missing = chaos_answers_missing(&clients->answers);
    bool is_due = chaos->must_judge || chaos_now_ms(chaos) - chaos->judged_ms >= JUDGE_MS ||
                  (chaos->is_healed && chaos->missing == 0);
    if (is_due && chaos->wrong == nullptr) {
        judge_answers(chaos);
    }
    pthread_mutex_unlock(&clients->lock);
}

void chaos_accuse(struct chaos *chaos, const char *text, const char *words, const char *causes,
                  uint64_t ms)
{
    if (!chaos_has_votes(chaos)) {
        causes = "two nodes have served at the same time (raftctl timeline lists the overlaps)\n"
                 "the application acknowledges a write before the next leader has it, as with "
                 "asynchronous replication\n"
                 "a recipe rule (ok, value, missing, refused) matches a response that means "
                 "something else";
    }

    char all_causes[CHAOS_CAUSES_BYTES + 64] = "";
    if (chaos->call->view->edited) {
        raft_text_format(all_causes, sizeof all_causes, "a node was edited by hand\n%s", causes);
        causes = all_causes;
    }

    struct raft_view_rule rule = {.words = words, .causes = causes, .is_of_clients = true};
    rule.zero_us = find_zero_us(chaos);
    rule.end_us = rule.zero_us + (ms + 1) * 1000; /* rounded up */
    raft_view_checks_accuse(&chaos->checks, chaos->call->shm, RAFT_LIVE_STATE_MACHINE, text, &rule);
}

int chaos_look_for_freeze(struct chaos *chaos)
{
    bool is_frozen = chaos->call->view->frozen;
    if (is_frozen && chaos->is_healed) {
        return complain(chaos->call, EXIT_INCONCLUSIVE,
                        "INCONCLUSIVE: the cluster is frozen, so it is not known whether it works "
                        "(resume it with raftctl thaw)");
    }

    if (is_frozen && !chaos->was_frozen) {
        say(chaos->call,
            "the cluster is frozen: faults have little effect until you run raftctl thaw");
    }
    chaos->was_frozen |= is_frozen;
    return EXIT_DONE;
}

static void count_leader_change(struct chaos *chaos)
{
    const struct raft_view *view = chaos->call->view;
    const struct raft_view_node *leader = raft_view_find(view, view->leader);
    if (leader == nullptr ||
        (leader->id == chaos->leader && leader->node.term <= chaos->leader_term)) {
        return;
    }

    /* The first leader is no change. Nor is the first known term of the same leader. */
    bool is_first = chaos->leader == 0 || (leader->id == chaos->leader && chaos->leader_term == 0);
    if (!is_first) {
        chaos->leader_changes++;
    }

    chaos->leader_term = leader->node.term;
    chaos->leader = leader->id;
}

int chaos_watch(struct chaos *chaos)
{
    sleep_briefly(chaos);
    call_refresh(chaos->call);
    raft_view_checks_read(&chaos->checks, chaos->call->shm);
    chaos_announce_patience(chaos);
    if (chaos->clients != nullptr) {
        update_clients_and_judge(chaos);
    }
    if (!chaos->is_healed) {
        count_leader_change(chaos);
    }
    chaos->broken_ms = chaos_now_ms(chaos); /* It is used only if a check has failed. */

    if (!view_runs(chaos->call->view) || chaos->call->view->cluster.going_down != 0) {
        return call_stopped(chaos->call);
    }

    /* A failed check is reported rather than a death or a freeze. */
    if (check_worst(&chaos->checks) == RAFT_LIVE_BROKEN) {
        return fail_with_evidence(chaos);
    }

    admit_added(chaos);
    forget_removed(chaos);
    int code = chaos_read_period(chaos);
    if (code == EXIT_DONE) {
        code = chaos_needed_watch(chaos);
    }
    return code == EXIT_DONE ? chaos_look_for_freeze(chaos) : code;
}
