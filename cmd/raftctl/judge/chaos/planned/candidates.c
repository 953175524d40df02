/* SPDX-License-Identifier: MIT
 *
 * Makes two nodes campaign in one term:
 * 1. All nodes are paused until their election timers have run out.
 * 2. The links among some followers, the "rivals", are delayed, and the rivals are resumed. Each
 *    starts an election before it gets a vote request from another rival.
 * 3. The other nodes are resumed, and vote at once. So one rival wins, and then gets the late
 *    request of another.
 */
#include "chaos/planned/candidates.h"

#include <inttypes.h>
#include <sys/param.h>

#include "base/clock.h"
#include "chaos/planned/faults.h"
#include "chaos/planned/repair.h"

enum { DELAY_MS_MIN = 100, DELAY_MS_MAX = 10 * 1000 };

/* No single way suits every Raft, so these are tried in turn. */
static const struct attempt {
    uint32_t rivals;        /* at most */
    uint32_t delay_percent; /* of the election timeout */
    bool awaits_rivals;     /* the other nodes stay paused until two rivals campaign */
} attempts[] = {
    /* The winner needs its votes within the delay, and more rivals would split them. */
    {2, 50, false},
    /* A pre-vote needs a majority that runs, and a heartbeat of the old leader would end it. */
    {RAFT_NODES_MAX, 50, true},
    /* The replies to a pre-vote must beat the next timeout. */
    {RAFT_NODES_MAX, 25, true},
    /* Timers that count ticks stand still in a pause, and then end up to a timeout apart. */
    {RAFT_NODES_MAX, 100, true},
};

struct rivalry {
    raft_id first, second; /* 0 = no two candidates were seen */
    raft_term term;
    uint64_t delay_ms;
    uint64_t lag_ms; /* how long it took to resume the other nodes */
};

static uint64_t choose_rivals(const struct chaos_stage *stage, uint32_t count)
{
    const struct raft_view *view = stage->chaos->call->view;
    uint64_t rivals = 0;
    for (uint32_t i = 0; i < view->nodes_count && count > 0; i++) {
        if (view->nodes[i].id != stage->leader && raft_view_is_voter(&view->nodes[i])) {
            rivals |= chaos_stage_node(stage, view->nodes[i].id);
            count--;
        }
    }
    return rivals;
}

/* Returns the new term in which a node asks for votes or has won; 0 = none. */
static raft_term find_campaign(const struct chaos_stage *stage, const struct raft_view_node *node)
{
    if (!raft_view_has_role(node, RAFT_ROLE_CANDIDATE) &&
        !raft_view_has_role(node, RAFT_ROLE_LEADER)) {
        return 0;
    }
    if (raft_view_knows(node, RAFT_KNOWN_SUBSTATE) &&
        node->node.substate == RAFT_SUBSTATE_PRE_VOTE) {
        return 0;
    }

    raft_term term = chaos_term_of(stage->chaos, node->id);
    return term > stage->term ? term : 0;
}

/* True when two candidates share a term, or when it is too late for that. */
static bool is_race_decided(struct chaos_stage *stage, void *context)
{
    const struct raft_view *view = stage->chaos->call->view;
    struct rivalry *rivalry = context;
    for (uint32_t i = 0; i < view->nodes_count; i++) {
        raft_term term = find_campaign(stage, &view->nodes[i]);
        for (uint32_t k = i + 1; term != 0 && k < view->nodes_count; k++) {
            if (find_campaign(stage, &view->nodes[k]) == term) {
                rivalry->first = view->nodes[i].id;
                rivalry->second = view->nodes[k].id;
                rivalry->term = term;
                return true;
            }
        }
    }
    return view->leader != 0 && view->leader != stage->leader;
}

/* lag_ms is the longest time in which an earlier attempt resumed the other nodes too late; 0 = none
 * did. The delay is made longer than that, within its limit. */
static uint64_t choose_delay_ms(const struct chaos_stage *stage, const struct attempt *attempt,
                                uint64_t lag_ms)
{
    /* The estimate is never below the configured timeout. A failover shows a shorter timer. */
    uint64_t timeout_ms = chaos_stage_timeout_ms(stage);
    if (stage->slowest_ms != 0) {
        timeout_ms = MIN(timeout_ms, stage->slowest_ms);
    }

    uint64_t ms = MAX(timeout_ms * attempt->delay_percent / 100, 2 * lag_ms);
    return MIN(MAX(ms, DELAY_MS_MIN), DELAY_MS_MAX);
}

static bool play_attempt(struct chaos_stage *stage, const struct attempt *attempt,
                         struct rivalry *rivalry)
{
    uint64_t timer_ms = chaos_stage_timer_ms(stage);
    uint64_t delay_ms = rivalry->delay_ms;
    uint64_t rivals = choose_rivals(stage, attempt->rivals);

    /* The delay begins in the pause, so that no heartbeat is on its way when the rivals wake. */
    if (!chaos_stage_hit(stage, RAFT_FAULT_PAUSE, 0) ||
        !chaos_stage_delay(stage, rivals, delay_ms) ||
        !chaos_stage_let_time_pass(stage, timer_ms) || !chaos_stage_resume(stage, rivals)) {
        return false;
    }

    uint64_t race_ms = 2 * delay_ms;
    if (attempt->awaits_rivals &&
        chaos_stage_await(stage, MIN(race_ms + timer_ms, chaos_patience_ms(stage->chaos)),
                          is_race_decided, rivalry) == CHAOS_ENDED) {
        return false;
    }

    uint64_t begin_ms = raft_clock_ms();
    if (!chaos_stage_resume(stage, chaos_stage_all(stage) & ~rivals)) {
        return false;
    }
    rivalry->lag_ms = raft_clock_ms() - begin_ms;

    if (!attempt->awaits_rivals &&
        chaos_stage_await(stage, race_ms, is_race_decided, rivalry) == CHAOS_ENDED) {
        return false;
    }

    /* The late requests and their replies must arrive before the repair. */
    return rivalry->term == 0 || chaos_stage_let_time_pass(stage, 2 * delay_ms);
}

bool chaos_play_two_candidates(struct chaos_stage *stage, enum raft_fault_kind)
{
    if (stage->term == 0) {
        return chaos_stage_skip(stage, "requires a probe that shows the term");
    }

    uint64_t lag_ms = 0;
    const char *reason = "no two candidates were seen in one term (try again)";
    for (size_t i = 0; i < sizeof attempts / sizeof attempts[0]; i++) {
        if (i > 0 && !chaos_stage_settle(stage, UINT64_MAX)) {
            return false;
        }

        struct rivalry rivalry = {.delay_ms = choose_delay_ms(stage, &attempts[i], lag_ms)};
        if (!play_attempt(stage, &attempts[i], &rivalry)) {
            return false;
        }
        if (!chaos_stage_repair(stage)) {
            return chaos_stage_skip(stage,
                                    "the nodes were not seen to follow one leader afterwards");
        }

        /* If the voters were resumed too late, the delayed requests did not reach a winner. */
        if (rivalry.lag_ms >= rivalry.delay_ms) {
            lag_ms = MAX(lag_ms, rivalry.lag_ms);
            reason = "the machine was too busy to resume the voters in time (try again)";
        } else if (rivalry.term != 0) {
            stage->row->ms = raft_clock_ms() - stage->fault_ms;
            append(stage->row->text, sizeof stage->row->text, "n%u and n%u in term %" PRIu64,
                   rivalry.first, rivalry.second, rivalry.term);
            return true;
        }
    }
    return chaos_stage_skip(stage, "%s", reason);
}
