/* SPDX-License-Identifier: MIT
 *
 * Judges whether the nodes follow a leader and catch up after a repair.
 *
 * A "repair" ends the faults of a situation. The "team" is the leader with the nodes that are seen
 * to follow it. Roles are "loose" if they are read from a log file.
 */
#include "chaos/planned/repair.h"

#include <sys/param.h>

#include "base/clock.h"
#include "chaos/final/catch_up.h"
#include "chaos/planned/faults.h"
#include "chaos/planned/requests.h"
#include "chaos/setup.h"
#include "chaos/user_faults.h"
#include "chaos/waiting.h"
#include "explain/explain_traffic.h"
#include "view/traffic.h"

/* -- following --------------------------------------------------------------------------------- */

/* Returns the nodes that should follow the leader since the repair, and do not. */
static uint64_t find_missing(const struct chaos_stage *stage, raft_time repaired)
{
    /* If all members were seen to follow before the fault, all must be seen now, also the former
     * leader. Otherwise only the followers that were seen then are demanded. */
    uint64_t wanted = chaos_stage_members(stage);
    if (!stage->shows_all) {
        wanted &= stage->followers & ~chaos_stage_node(stage, stage->leader);
    }
    return wanted & ~stage->unseen & ~chaos_stage_team(stage, repaired);
}

struct rejoin_wait {
    raft_time repaired;  /* on the cluster's clock */
    uint64_t give_up_ms; /* from then on, one leader is enough to end the wait */
};

static bool is_rejoin_decided(struct chaos_stage *stage, void *context)
{
    const struct rejoin_wait *wait = context;
    return chaos_has_one_leader(stage->chaos) &&
           (find_missing(stage, wait->repaired) == 0 || raft_clock_ms() >= wait->give_up_ms);
}

/* A log need not have a line for a node that gives up its campaign or its role. */
static bool has_loose_roles(const struct chaos *chaos)
{
    return chaos_runs_servers(chaos) && chaos_has_roles_from_log(chaos->recipe);
}

static bool may_follow_unseen(const struct chaos *chaos)
{
    const struct raft_view *view = chaos->call->view;
    if (has_loose_roles(chaos) || (view->leader == 0 && view->health == RAFT_HEALTH_UNKNOWN)) {
        return true;
    }
    return raft_view_reads_traffic(view) && !explain_traffic_is_whole(chaos->call);
}

static bool judge_lack_of_leader(struct chaos_stage *stage)
{
    struct chaos *chaos = stage->chaos;
    if (may_follow_unseen(chaos)) {
        return chaos_stage_doubt_leader(stage, chaos_patience_ms(chaos));
    }

    char states[CHAOS_STATES_BYTES];
    stage->lacks_leader = true;
    chaos_describe_nodes(chaos, chaos_stage_all(stage), states, sizeof states);
    return chaos_stage_fail(stage, "%s %g s after a repair: %s",
                            chaos_has_rivals(chaos) ? "several leaders" : "no leader",
                            (double)chaos_patience_ms(chaos) / 1000, states);
}

static bool judge_missing_followers(struct chaos_stage *stage, uint64_t missing)
{
    const struct chaos *chaos = stage->chaos;
    char states[CHAOS_STATES_BYTES];
    chaos_describe_nodes(chaos, missing, states, sizeof states);
    stage->unseen |= missing;

    if (may_follow_unseen(chaos)) {
        return chaos_stage_skip(stage, "cannot tell whether all nodes follow the leader: %s",
                                states);
    }
    return chaos_stage_fail(stage, "%g s after a repair n%u leads, but %s",
                            (double)chaos_patience_ms(chaos) / 1000, chaos->call->view->leader,
                            states);
}

static bool await_followers(struct chaos_stage *stage)
{
    const struct chaos *chaos = stage->chaos;
    struct rejoin_wait wait = {.repaired = chaos->call->view->now, .give_up_ms = UINT64_MAX};
    if (has_loose_roles(chaos)) {
        wait.give_up_ms = raft_clock_ms() + chaos_stage_patience_ms(stage);
    }

    stage->awaited = "all nodes to follow one leader";
    if (chaos_stage_await(stage, chaos_patience_ms(chaos), is_rejoin_decided, &wait) ==
        CHAOS_ENDED) {
        return false;
    }

    uint64_t missing = find_missing(stage, wait.repaired);
    if (chaos_has_one_leader(chaos) && missing == 0) {
        return true;
    }
    if (!chaos_stage_is_undisturbed(stage)) {
        return false;
    }

    if (!chaos_has_one_leader(chaos)) {
        return judge_lack_of_leader(stage);
    }
    return judge_missing_followers(stage, missing);
}

/* -- catching up ------------------------------------------------------------------------------- */

struct catch_up_wait {
    struct chaos_catch_up check;
    struct situation_clients clients; /* open if clients.stage is set */
    uint64_t write_ms;                /* when the next write is due */
};

static bool has_catch_up_result(struct chaos_stage *stage, void *context)
{
    struct catch_up_wait *wait = context;
    if (chaos_catch_up_update(stage->chaos, &wait->check)) {
        return true;
    }
    if (!chaos_can_put(stage->chaos) || raft_clock_ms() < wait->write_ms) {
        return false;
    }

    /* A correct leader may repair a log only when it has a new entry to send. */
    if (wait->clients.stage == nullptr) {
        chaos_requests_open(stage, &wait->clients);
    }
    if (chaos_requests_write_once(&wait->clients)) {
        wait->check.has_writes = true;
    }
    wait->write_ms = raft_clock_ms() + chaos_stage_timeout_ms(stage);
    return false;
}

static void judge_standstill(struct chaos_stage *stage, const struct chaos_catch_up *check)
{
    if (!chaos_stage_is_undisturbed(stage)) {
        return;
    }

    const struct chaos_standstill standstill = chaos_catch_up_judge(stage->chaos, check);
    char text[sizeof standstill.seen + 32] = "";
    append(text, sizeof text, "n%u does not catch up: %s", check->stuck, standstill.seen);
    if (standstill.is_proof) {
        (void)chaos_stage_fail(stage, "%s", text);
        append(stage->row->advice, sizeof stage->row->advice, "%s", standstill.advice);
    } else {
        (void)chaos_stage_doubt(stage, standstill.advice, "%s", text);
    }
}

static void await_catch_up(struct chaos_stage *stage)
{
    /* Another wait would only raise the same doubt. */
    if (stage->row->result == CHAOS_INCONCLUSIVE) {
        return;
    }

    /* The check has its own time limit, which is shorter than that of this wait. */
    struct catch_up_wait wait = {.write_ms = raft_clock_ms() + chaos_stage_timeout_ms(stage)};
    chaos_catch_up_begin(stage->chaos, &wait.check);
    stage->awaited = "all nodes to receive the leader's entries";
    enum chaos_wait result =
        chaos_stage_await(stage, 2 * chaos_patience_ms(stage->chaos), has_catch_up_result, &wait);
    if (wait.clients.stage != nullptr) {
        chaos_requests_close(&wait.clients);
    }

    if (wait.check.stuck != 0) {
        judge_standstill(stage, &wait.check);
    } else if (wait.check.slow != 0 || result == CHAOS_MISSED) {
        (void)chaos_stage_skip(stage, "a node was still catching up after %g s",
                               (double)wait.check.watch.real_ms / 1000);
    }
}

/* -- the repair -------------------------------------------------------------------------------- */

static bool judge_rejoin(struct chaos_stage *stage)
{
    char text[CHAOS_USER_FAULT_BYTES];
    if (chaos_user_faults_find(stage->chaos, CHAOS_SEVERE_FAULTS, text)) {
        return chaos_stage_skip(stage, "%s", text);
    }

    uint64_t begin_ms = raft_clock_ms();
    if (!await_followers(stage)) {
        return false;
    }

    await_catch_up(stage);
    if (stage->row->result == CHAOS_FAILED || !chaos_stage_goes_on(stage)) {
        return false;
    }
    stage->row->ms = MAX(stage->row->ms, raft_clock_ms() - begin_ms);
    stage->repairs++;

    /* The leader works, so the situation can still judge its writes. */
    if (stage->followers == 0) {
        (void)chaos_stage_skip(stage, "no follower is visible (a probe can show the followers)");
    }
    return true;
}

bool chaos_stage_repair(struct chaos_stage *stage)
{
    if (!chaos_stage_heal(stage)) {
        return false;
    }

    /* The steps write to stage->row, so it points to the row of all repairs for this time. */
    struct chaos_row *own = stage->row;
    enum chaos_result before = stage->rejoin->result;
    stage->row = stage->rejoin;
    bool has_rejoined = judge_rejoin(stage);
    stage->row = own;

    /* What this repair has found is shown with the commands of its situation. */
    if (stage->rejoin->result != before) {
        stage->rejoin->commands = own->commands;
    }

    return chaos_stage_goes_on(stage) && has_rejoined;
}
