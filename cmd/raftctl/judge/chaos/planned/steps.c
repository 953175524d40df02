/* SPDX-License-Identifier: MIT
 *
 * Sets the results of the planned situations, and waits for what must happen in them.
 *
 * The "stage" is the state that the steps of a situation share, and a "row" is the result of one.
 * The last row, `rejoin`, collects the results of all repairs. A "look" is a short wait followed by
 * all checks of the run. A node is "halted" while the run has killed or paused it.
 */
#include "chaos/planned/steps.h"

#include <inttypes.h>
#include <stdarg.h>
#include <string.h>
#include <sys/param.h>

#include "base/clock.h"
#include "chaos/leader.h"
#include "chaos/planned/rows.h"
#include "chaos/stopwatch.h"
#include "chaos/user_faults.h"
#include "chaos/waiting.h"
#include "chaos/watch.h"
#include "explain/explain_traffic.h"
#include "view/contact.h"
#include "view/traffic.h"

/* A usual election takes less than so many election timeouts and so much time more. */
enum { PATIENCE_TIMEOUTS = 10, PATIENCE_MS = 5000 };
enum {
    STEADY_MS = 300,       /* A leader counts as steady after so long. */
    FLAPPING_CHANGES = 10, /* of the leader or its term, in one wait for a steady leader */
    LINGER_MS = 1000,      /* at most */
    SILENCE_MS = 10000     /* A longer wait says what it waits for. */
};

/* The adapter estimates a program's timeout from its heartbeats, which may be far more frequent.
 * A failover shows the timer itself. */
uint64_t chaos_stage_timeout_ms(const struct chaos_stage *stage)
{
    return MAX(chaos_timeout_ms(stage->chaos), stage->slowest_ms / 3);
}

uint64_t chaos_stage_timer_ms(const struct chaos_stage *stage)
{
    /* A timer lasts up to two timeouts, and a failover has lasted at least one. */
    uint64_t ms = 2 * MAX(chaos_stage_timeout_ms(stage), stage->slowest_ms);
    return MIN(ms, chaos_patience_ms(stage->chaos));
}

static uint64_t usual_recovery_ms(const struct chaos_stage *stage)
{
    return PATIENCE_TIMEOUTS * chaos_stage_timeout_ms(stage) + PATIENCE_MS;
}

uint64_t chaos_stage_patience_ms(const struct chaos_stage *stage)
{
    uint64_t given_ms = options_number(&stage->chaos->call->options, "timeout", 0);
    return MIN(MAX(usual_recovery_ms(stage), given_ms), chaos_patience_ms(stage->chaos));
}

/* -- sets of nodes ----------------------------------------------------------------------------- */

uint64_t chaos_stage_node(const struct chaos_stage *stage, raft_id id)
{
    const struct raft_view_node *node = raft_view_find(stage->chaos->call->view, id);
    return node != nullptr ? UINT64_C(1) << node->slot : 0;
}

uint64_t chaos_stage_all(const struct chaos_stage *stage)
{
    const struct raft_target *nodes = &stage->chaos->before.nodes;
    uint64_t all = 0;
    for (uint32_t i = 0; i < nodes->count; i++) {
        all |= chaos_stage_node(stage, nodes->ids[i]);
    }
    return all;
}

uint64_t chaos_stage_members(const struct chaos_stage *stage)
{
    const struct raft_view *view = stage->chaos->call->view;
    uint64_t members = 0;
    for (uint32_t i = 0; i < view->nodes_count; i++) {
        if (view->nodes[i].member != 0) {
            members |= UINT64_C(1) << view->nodes[i].slot;
        }
    }
    return members & chaos_stage_all(stage);
}

/* Messages give the time of the last reply of a follower. A probe gives only its leader. */
static bool follows_since(const struct raft_view_node *leader, const struct raft_view_node *node,
                          raft_time since)
{
    if (!raft_view_follows(leader, node)) {
        return false;
    }

    for (uint32_t i = 0; i < leader->node.peers_count && i < RAFT_NODES_MAX; i++) {
        if (leader->node.peers[i].id == node->id && leader->node.peers[i].heard > since) {
            return true;
        }
    }
    return raft_view_is_polled(node);
}

uint64_t chaos_stage_team(const struct chaos_stage *stage, raft_time since)
{
    const struct raft_view *view = stage->chaos->call->view;
    const struct raft_view_node *leader = raft_view_find(view, view->leader);
    uint64_t team = 0;
    for (uint32_t i = 0; leader != nullptr && i < view->nodes_count; i++) {
        const struct raft_view_node *node = &view->nodes[i];
        if (node == leader || follows_since(leader, node, since)) {
            team |= UINT64_C(1) << node->slot;
        }
    }
    return team & chaos_stage_all(stage);
}

/* -- results ----------------------------------------------------------------------------------- */

[[gnu::format(printf, 3, 0)]]
static bool set_result(struct chaos_row *row, enum chaos_result result, const char *format,
                       va_list arguments);

/* Returns false if the row keeps an earlier result. */
static bool set_result(struct chaos_row *row, enum chaos_result result, const char *format,
                       va_list arguments)
{
    static const int ranks[] = {[CHAOS_OPEN] = 0,
                                [CHAOS_OK] = 1,
                                [CHAOS_NOT_TRIED] = 1,
                                [CHAOS_INCONCLUSIVE] = 2,
                                [CHAOS_FAILED] = 3};
    if (ranks[result] <= ranks[row->result]) {
        return false;
    }

    row->result = result;
    row->advice[0] = 0;
    (void)vsnprintf(row->text, sizeof row->text, format, arguments);
    return true;
}

bool chaos_stage_skip(struct chaos_stage *stage, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    (void)set_result(stage->row, CHAOS_NOT_TRIED, format, arguments);
    va_end(arguments);
    return false;
}

bool chaos_stage_fail(struct chaos_stage *stage, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    (void)set_result(stage->row, CHAOS_FAILED, format, arguments);
    va_end(arguments);
    return false;
}

bool chaos_stage_doubt(struct chaos_stage *stage, const char *advice, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    if (set_result(stage->row, CHAOS_INCONCLUSIVE, format, arguments)) {
        append(stage->row->advice, sizeof stage->row->advice, "%s", advice);
    }
    va_end(arguments);
    return false;
}

bool chaos_stage_accuse(struct chaos_stage *stage, enum raft_live_check check, const char *text,
                        const struct raft_view_rule *rule)
{
    struct chaos *chaos = stage->chaos;
    (void)chaos_stage_fail(stage, "%.*s", (int)strcspn(text, "\n"), text);

    /* The situations judge this check by the responses to their requests. */
    struct raft_view_rule details = *rule;
    details.is_of_clients = check == RAFT_LIVE_STATE_MACHINE;

    raft_view_checks_accuse(&chaos->checks, chaos->call->shm, check, text, &details);
    stage->code = chaos_watch(chaos); /* It saves the evidence. */
    return false;
}

/* Fails the present row for a death or a failed check, if there is one. */
static void fail_for_code(struct chaos_stage *stage)
{
    if (stage->code == EXIT_NODE_DIED) {
        (void)chaos_stage_fail(stage, "a node died by itself");
    }

    for (enum raft_live_check check = 0; check < RAFT_LIVE_COUNT; check++) {
        const struct raft_live_result result = check_result(&stage->chaos->checks, check);
        if (result.state == RAFT_LIVE_BROKEN) {
            (void)chaos_stage_fail(stage, "%.*s", (int)strcspn(result.text, "\n"), result.text);
        }
    }
}

bool chaos_stage_goes_on(struct chaos_stage *stage)
{
    if (chaos_goes_on(stage->chaos, stage->code)) {
        return true;
    }

    /* Between two situations, a failure belongs to the last repair. Before the first fault, it
     * belongs to no row. */
    struct chaos_row *present = stage->row;
    if (stage->played != nullptr) {
        stage->row = stage->fault_ms != 0 ? stage->played : stage->rejoin;
        stage->row->commands = stage->played->commands;
        fail_for_code(stage);
        stage->row = present;
    }

    /* The last row keeps what the earlier repairs have shown. */
    if (present == stage->rejoin) {
        return false;
    }
    return chaos_stage_skip(stage, "%s", chaos_explain_end(stage->code));
}

/* -- waiting ----------------------------------------------------------------------------------- */

/* Has someone else ended a fault of the situation, or stopped a voter during it? */
static bool is_fault_changed(const struct chaos_stage *stage)
{
    const struct chaos *chaos = stage->chaos;
    if (chaos->own_fault != 0 && !chaos_has_own_fault(chaos)) {
        return true;
    }

    for (uint32_t i = 0; i < chaos->before.nodes.count; i++) {
        const struct raft_view_node *node = chaos_node(chaos, i);
        if (node == nullptr) {
            return true;
        }

        /* A halted node that runs was started by someone else, unless the situation is just
         * resuming it. */
        bool is_halted = chaos->nodes[i].until_ms != 0;
        if (is_halted && raft_view_is_up(node) && !stage->is_resuming) {
            return true;
        }
        if (!is_halted && stage->fault_ms != 0 && raft_view_is_voter(node) &&
            node->process == RAFT_SHM_PROCESS_DOWN) {
            return true;
        }
    }
    return false;
}

bool chaos_stage_look(struct chaos_stage *stage)
{
    uint32_t changes = stage->chaos->node_changes;
    stage->code = chaos_watch(stage->chaos);
    if (!chaos_stage_goes_on(stage)) {
        return false;
    }

    if (stage->chaos->node_changes != changes || is_fault_changed(stage)) {
        return chaos_stage_skip(stage, "someone else changed the cluster during the test");
    }
    return true;
}

bool chaos_stage_let_time_pass(struct chaos_stage *stage, uint64_t ms)
{
    uint64_t end_ms = raft_clock_ms() + ms;
    while (raft_clock_ms() < end_ms) {
        if (!chaos_stage_look(stage)) {
            return false;
        }
    }
    return true;
}

/* Ends a wait for `ms` early, and says why in the row. `awaited`: see struct chaos_stage. */
static bool gives_up(struct chaos_stage *stage, const struct chaos_stopwatch *watch, uint64_t ms,
                     const char *awaited)
{
    double counted_s = (double)watch->counted_ms / 1000;
    double real_s = (double)watch->real_ms / 1000;

    /* A second stall would not change the verdict. */
    bool has_failed = chaos_rows_count(stage->chaos, CHAOS_FAILED) > 0;
    if (awaited != nullptr && has_failed && watch->real_ms > usual_recovery_ms(stage)) {
        (void)chaos_stage_skip(
            stage, "stopped waiting for %s after %.0f s, because the run has already failed",
            awaited, real_s);
        return true;
    }

    if (!chaos_stopwatch_is_starved(watch, ms)) {
        return false;
    }

    /* The load prevents an accusation, but a cluster that stalled for so long must not pass. */
    if (awaited != nullptr && ms >= chaos_patience_ms(stage->chaos)) {
        (void)chaos_stage_doubt(stage, "", "timed out waiting for %s, but " CHAOS_TOO_BUSY, awaited,
                                counted_s, real_s);
    } else {
        (void)chaos_stage_skip(stage, CHAOS_TOO_BUSY, counted_s, real_s);
    }
    return true;
}

static void announce_wait(const struct chaos_stage *stage, const char *awaited, uint64_t left_ms)
{
    char states[CHAOS_STATES_BYTES];
    chaos_describe_nodes(stage->chaos, chaos_stage_all(stage), states, sizeof states);
    say(stage->chaos->call, "still waiting for %s, about %" PRIu64 " s more: %s", awaited,
        (left_ms + 999) / 1000, states);
}

enum chaos_wait chaos_stage_await(struct chaos_stage *stage, uint64_t ms,
                                  bool (*holds)(struct chaos_stage *stage, void *context),
                                  void *context)
{
    bool may_announce = chaos_rows_count(stage->chaos, CHAOS_FAILED) == 0;
    const char *awaited = stage->awaited;
    stage->awaited = nullptr;
    struct chaos_stopwatch watch;
    chaos_stopwatch_start(stage->chaos, &watch);

    while (chaos_stage_look(stage)) {
        if (holds != nullptr && holds(stage, context)) {
            return CHAOS_MET;
        }
        if (watch.counted_ms >= ms) {
            return CHAOS_MISSED;
        }

        chaos_stopwatch_read(stage->chaos, &watch);
        if (watch.counted_ms >= ms) {
            continue; /* The condition gets one more look. */
        }

        if (gives_up(stage, &watch, ms, awaited)) {
            return CHAOS_ENDED;
        }
        if (awaited != nullptr && may_announce && watch.real_ms > SILENCE_MS) {
            uint64_t limit_ms = MIN(ms, chaos_patience_ms(stage->chaos));
            announce_wait(stage, awaited, limit_ms - MIN(limit_ms, watch.counted_ms));
            may_announce = false;
        }
    }
    return CHAOS_ENDED;
}

bool chaos_stage_is_undisturbed(struct chaos_stage *stage)
{
    const struct chaos *chaos = stage->chaos;
    char text[CHAOS_USER_FAULT_BYTES];
    if (chaos_user_faults_find(chaos, CHAOS_SEVERE_FAULTS, text)) {
        return chaos_stage_skip(stage, "%s", text);
    }
    if (chaos_user_faults_find_event(chaos, text)) {
        return chaos_stage_skip(stage, "someone else injected a fault during the test: %s", text);
    }

    /* With other voters, the nodes that are connected need not be a majority. */
    const struct raft_view *view = chaos->call->view;
    if (view->joint || (view->voters != stage->voters && !raft_view_has_unknown_voters(view))) {
        return chaos_stage_skip(stage, "the voters changed during the test");
    }
    return true;
}

/* -- leaders ----------------------------------------------------------------------------------- */

/* Returns a node other than stage->leader that may lead although no leader is seen; 0 = none. */
static raft_id find_unseen_leader(const struct chaos_stage *stage)
{
    /* A server whose whole traffic is read cannot win an election unseen. */
    const struct call *call = stage->chaos->call;
    bool reads_all = raft_view_reads_traffic(call->view) && explain_traffic_is_whole(call);

    for (uint32_t i = 0; i < call->view->nodes_count; i++) {
        const struct raft_view_node *node = &call->view->nodes[i];
        if (node->id == stage->leader || !raft_view_is_voter(node)) {
            continue;
        }

        bool is_unknown = !raft_view_knows(node, RAFT_KNOWN_ROLE) && !reads_all;
        if (is_unknown || raft_view_has_role(node, RAFT_ROLE_LEADER)) {
            return node->id;
        }
    }
    return 0;
}

/* For the nodes other than stage->leader, which have shown no leader. `what` is "no leader" or
 * "no new leader". */
static bool judge_missing_leader(struct chaos_stage *stage, const char *what)
{
    if (!chaos_stage_is_undisturbed(stage)) {
        return false;
    }

    char nodes[160];
    chaos_describe_nodes(stage->chaos,
                         chaos_stage_all(stage) & ~chaos_stage_node(stage, stage->leader), nodes,
                         sizeof nodes);
    const struct raft_view *view = stage->chaos->call->view;
    raft_id unseen = find_unseen_leader(stage);
    if (unseen != 0) {
        bool has_probe = raft_view_is_polled(&view->nodes[0]);
        return chaos_stage_skip(
            stage, "cannot determine whether n%u is the leader: %s (%s)", unseen, nodes,
            has_probe ? "check the probe's role rule" : "add a probe to the recipe");
    }

    stage->row->shows_election = !raft_view_is_polled(&view->nodes[0]);
    return chaos_stage_fail(
        stage, "%s in %g s: %s%s", what, (double)chaos_patience_ms(stage->chaos) / 1000, nodes,
        raft_view_can(view, RAFT_CAN_SHOW_VOTERS) ? "" : " (all nodes count as voters)");
}

/* Traffic that is fully understood shows the roles even if there has never been a leader. */
static bool can_read_roles(const struct call *call)
{
    return raft_view_can(call->view, RAFT_CAN_SHOW_ROLE) ||
           (raft_view_reads_traffic(call->view) && explain_traffic_is_whole(call));
}

bool chaos_stage_await_roles(struct chaos_stage *stage, uint64_t limit_ms)
{
    const struct call *call = stage->chaos->call;

    /* A cluster that has just started may not have sent its first messages yet. */
    uint64_t end_ms =
        raft_view_reads_traffic(call->view) ? MIN(chaos_stage_patience_ms(stage), limit_ms) : 0;

    while (!can_read_roles(call)) {
        if (chaos_now_ms(stage->chaos) >= end_ms ||
            explain_traffic_progress(call) == TRAFFIC_UNREADABLE) {
            (void)chaos_stage_skip(stage, "the roles of the nodes cannot be read");
            append(
                stage->row->advice, sizeof stage->row->advice, "%s",
                explain_traffic_lacks_proto(call)
                    ? TRAFFIC_PROTO_ADVICE
                    : "add a probe to the recipe (raftctl help own-server), such as probe: {http: "
                      "'GET {port}/status', role: .role, term: .term}");
            return false;
        }
        if (!chaos_stage_look(stage)) {
            return false;
        }
    }
    return true;
}

/* Notes the present leader and its followers in the stage. */
static bool is_steady(struct chaos_stage *stage, void *)
{
    const struct raft_view *view = stage->chaos->call->view;
    raft_term term = chaos_term_of(stage->chaos, view->leader);

    /* The time of a steady leader begins anew with each change of the leader or its term. */
    if (!chaos_has_one_leader(stage->chaos) || view->leader != stage->leader ||
        term != stage->term) {
        stage->leader = view->leader;
        stage->term = term;
        stage->leads_ms = raft_clock_ms();
        return false;
    }

    uint64_t team = chaos_stage_team(stage, view->now - MIN(view->now, view->patience));
    stage->followers = team & ~chaos_stage_node(stage, stage->leader);
    stage->shows_all = (chaos_stage_members(stage) & ~team) == 0;

    /* Followers that never answer, or that no probe shows, get two election timeouts. */
    uint64_t ms = STEADY_MS;
    if (!stage->shows_all) {
        ms += 2 * chaos_timeout_ms(stage->chaos);
    }
    return raft_clock_ms() >= stage->leads_ms + ms;
}

struct settling {
    uint64_t limit_ms; /* of the run */
    bool has_seen_leader;
    bool is_steady;
};

static bool has_settled(struct chaos_stage *stage, void *context)
{
    struct settling *settling = context;
    settling->has_seen_leader |= stage->chaos->call->view->leader != 0;
    settling->is_steady = is_steady(stage, nullptr);
    return settling->is_steady || chaos_now_ms(stage->chaos) > settling->limit_ms;
}

bool chaos_stage_doubt_leader(struct chaos_stage *stage, uint64_t waited_ms)
{
    char states[CHAOS_STATES_BYTES];
    chaos_describe_nodes(stage->chaos, chaos_stage_all(stage), states, sizeof states);
    stage->lacks_leader = true;
    stage->chaos->has_missed_leader = true;

    const char *advice = chaos_has_rivals(stage->chaos) ? CHAOS_RIVALS_ADVICE
                                                        : "see raftctl timeline and raftctl logs";
    return chaos_stage_doubt(stage, advice, "no stable leader in %g s without a fault: %s",
                             (double)waited_ms / 1000, states);
}

/* For a cluster without a fault that has not shown a steady leader for the whole time limit. */
static bool judge_unsettled(struct chaos_stage *stage, const struct settling *settling,
                            uint32_t leader_changes)
{
    struct chaos *chaos = stage->chaos;
    if (!chaos_stage_is_undisturbed(stage)) {
        return false;
    }
    chaos->has_missed_leader = true;

    /* If no leader was ever seen, the probe may be unable to show one, and the clients decide. */
    bool is_probe_blind = chaos->leader == 0 && !chaos_has_rivals(chaos);
    if (!settling->has_seen_leader && (is_probe_blind || find_unseen_leader(stage) == 0)) {
        return judge_missing_leader(stage, "no leader");
    }

    /* Such a cluster may still accept some writes, and would then pass the last tests. */
    if (leader_changes >= FLAPPING_CHANGES) {
        return chaos_stage_doubt(stage, "raftctl timeline shows which nodes start the elections",
                                 "the leader or its term changed %u times without a fault",
                                 leader_changes);
    }
    return chaos_stage_doubt_leader(stage, chaos_patience_ms(chaos));
}

bool chaos_stage_settle(struct chaos_stage *stage, uint64_t limit_ms)
{
    struct chaos *chaos = stage->chaos;
    uint64_t begin_ms = raft_clock_ms();
    stage->fault_ms = 0;
    stage->voters = chaos->call->view->voters;
    chaos->test_seq = chaos->call->view->seq;

    uint32_t changes_before = chaos->leader_changes;
    struct settling settling = {.limit_ms = limit_ms};
    stage->awaited = "a stable leader";
    enum chaos_wait wait =
        chaos_stage_await(stage, chaos_patience_ms(chaos), has_settled, &settling);
    if (wait == CHAOS_ENDED) {
        stage->lacks_leader = raft_clock_ms() - begin_ms > usual_recovery_ms(stage);
        return false;
    }
    if (settling.is_steady) {
        stage->voters = chaos->call->view->voters;
        chaos->has_seen_followers |= stage->shows_all;
        return true;
    }

    stage->lacks_leader = true;
    if (wait == CHAOS_MISSED) {
        return judge_unsettled(stage, &settling, chaos->leader_changes - changes_before);
    }
    return chaos_stage_skip(stage, "no stable leader was seen in %.3g s (see raftctl status)",
                            (double)(raft_clock_ms() - begin_ms) / 1000);
}

void chaos_stage_linger(struct chaos_stage *stage)
{
    stage->leader = 0;
    (void)chaos_stage_await(stage, LINGER_MS, is_steady, nullptr); /* A row gets any failure. */
}

static bool has_successor(const struct chaos_stage *stage)
{
    raft_id leader = stage->chaos->call->view->leader;
    return leader != 0 && leader != stage->leader;
}

/* context: the time after which a wait that can prove nothing ends. */
static bool is_election_decided(struct chaos_stage *stage, void *context)
{
    const uint64_t *give_up_ms = context;
    if (has_successor(stage)) {
        return true;
    }
    if (raft_clock_ms() < *give_up_ms) {
        return false;
    }

    /* A node that shows the role leader may be about to win, so only an unknown role ends it. */
    const struct raft_view_node *unseen =
        raft_view_find(stage->chaos->call->view, find_unseen_leader(stage));
    return unseen != nullptr && !raft_view_knows(unseen, RAFT_KNOWN_ROLE);
}

bool chaos_stage_await_successor(struct chaos_stage *stage)
{
    uint64_t begin_ms = raft_clock_ms();
    uint64_t give_up_ms = begin_ms + chaos_stage_patience_ms(stage);
    stage->awaited = "a new leader";
    if (chaos_stage_await(stage, chaos_patience_ms(stage->chaos), is_election_decided,
                          &give_up_ms) == CHAOS_ENDED) {
        return false;
    }
    if (!has_successor(stage)) {
        return judge_missing_leader(stage, "no new leader");
    }

    stage->row->ms = raft_clock_ms() - stage->fault_ms;
    stage->slowest_ms = MAX(stage->slowest_ms, raft_clock_ms() - begin_ms);
    return true;
}
