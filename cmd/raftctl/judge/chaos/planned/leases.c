/* SPDX-License-Identifier: MIT */
/* Keeps each fault until a successor has served for a while, and then watches the former leader. */
#include "chaos/planned/leases.h"

#include <inttypes.h>
#include <sys/param.h>

#include "base/duration.h"
#include "chaos/act.h"
#include "chaos/leader.h"
#include "chaos/planned/rows.h"
#include "chaos/random/apply.h"
#include "chaos/setup.h"
#include "chaos/waiting.h"
#include "chaos/watch.h"

enum { WATCH_MS = 1000 }; /* enough for several probes and requests on each node */

static const struct situation {
    const char *name;
    const char *title;
    enum raft_fault_kind kind;
} situations[CHAOS_LEASE_SITUATIONS] = {
    {"isolated_leader", "the leader is cut off beyond its lease", RAFT_FAULT_PARTITION},
    {"paused_leader", "the leader is paused beyond its lease", RAFT_FAULT_PAUSE},
};

struct play {
    struct chaos *chaos;
    uint64_t limit_ms;
    int code;
};

static bool watch_once(struct play *play, uint64_t end_ms)
{
    struct chaos *chaos = play->chaos;
    if (!chaos_goes_on(chaos, play->code) || chaos_now_ms(chaos) >= end_ms) {
        return false;
    }

    play->code = chaos_watch(chaos);
    return true;
}

static void watch_until(struct play *play, uint64_t end_ms)
{
    while (watch_once(play, end_ms)) {
    }
}

/* An instance that is starting, or shows no role, could not take over yet. */
static bool is_ready(const struct chaos *chaos)
{
    const struct raft_view *view = chaos->call->view;
    for (uint32_t i = 0; i < view->nodes_count; i++) {
        if (raft_view_has_role(&view->nodes[i], RAFT_ROLE_FOLLOWER)) {
            return chaos_has_one_leader(chaos);
        }
    }
    return false;
}

/* Waits until the situation can begin. Returns why it cannot, or nullptr. */
static const char *await_turn(struct play *play, enum raft_fault_kind kind)
{
    struct chaos *chaos = play->chaos;
    if (chaos->before.nodes.count < 2) {
        return "it needs a second instance";
    }
    if ((chaos_choose_faults(chaos) >> kind & 1) == 0) {
        return "this kind of fault is not available here";
    }

    uint64_t least_ms = chaos_timeout_ms(chaos) + UINT64_C(3) * WATCH_MS;
    uint64_t latest_ms = play->limit_ms - MIN(least_ms, play->limit_ms);
    uint64_t end_ms = MIN(latest_ms, chaos_now_ms(chaos) + chaos_recovery_ms(chaos));
    struct chaos_waiting waiting = chaos_waiting_begin(chaos, "one leader with a follower");
    while (!is_ready(chaos) && watch_once(play, end_ms)) {
        chaos_waiting_announce(chaos, &waiting, end_ms - MIN(end_ms, chaos_now_ms(chaos)));
    }

    if (!chaos_goes_on(chaos, play->code)) {
        return chaos_explain_end(play->code);
    }
    if (chaos_now_ms(chaos) >= latest_ms) {
        return "it does not fit into half of --for";
    }
    return is_ready(chaos) ? nullptr : "no single leader with a follower was seen";
}

static int end_fault(struct chaos *chaos, enum raft_fault_kind kind)
{
    if (kind == RAFT_FAULT_PAUSE) {
        return chaos_revive_nodes(chaos, true);
    }

    /* It may have expired, or the user may have healed it. */
    chaos->own_fault = chaos->last_fault;
    bool is_active = chaos_has_own_fault(chaos);
    chaos->own_fault = 0;
    return is_active ? chaos_act(chaos, "heal f%" PRIu64, chaos->last_fault) : EXIT_DONE;
}

static void play_situation(struct play *play, enum raft_fault_kind kind, struct chaos_row *row)
{
    struct chaos *chaos = play->chaos;
    const struct raft_view *view = chaos->call->view;
    const raft_id former = view->leader;
    const uint64_t lease_ms = chaos_timeout_ms(chaos);
    const uint64_t begin_ms = chaos_now_ms(chaos);
    const uint64_t end_ms = MIN(begin_ms + 2 * (lease_ms + WATCH_MS), play->limit_ms - WATCH_MS);

    /* A partition has a time limit only in case this process is killed. */
    chaos->next = (struct chaos_fault){
        .kind = kind, .is_leader = true, .for_ms = end_ms - begin_ms + chaos_recovery_ms(chaos)};
    play->code = chaos_make_next(chaos);

    while ((view->leader == 0 || view->leader == former) && watch_once(play, end_ms)) {
    }
    const raft_id successor = view->leader != former ? view->leader : 0;
    row->ms = chaos_now_ms(chaos) - begin_ms;

    watch_until(play, MIN(end_ms, begin_ms + MAX(row->ms, lease_ms) + WATCH_MS));
    const bool has_stayed = view->leader == former;
    if (chaos_goes_on(chaos, play->code)) {
        play->code = end_fault(chaos, kind);
    }
    watch_until(play, chaos_now_ms(chaos) + WATCH_MS);

    if (!chaos_goes_on(chaos, play->code)) {
        append(row->text, sizeof row->text, "%s", chaos_explain_end(play->code));
    } else if (successor != 0) {
        row->result = CHAOS_OK;
        append(row->text, sizeof row->text, "n%u took over from n%u", successor, former);
    } else if (has_stayed) {
        row->result = CHAOS_OK;
        append(row->text, sizeof row->text, "n%u stayed the leader", former);
    } else {
        append(row->text, sizeof row->text,
               "no instance took over within %s; is election_timeout_ms the lease?",
               raft_duration_show(row->ms * 1000, RAFT_DURATION_ROUNDED).text);
    }
}

int chaos_leases_play(struct chaos *chaos, uint64_t limit_ms)
{
    struct play play = {.chaos = chaos, .limit_ms = limit_ms};
    const struct chaos_fault first_drawn = chaos->next;
    chaos->has_rows = true;

    for (uint32_t i = 0; i < CHAOS_LEASE_SITUATIONS; i++) {
        const struct situation *situation = &situations[i];
        struct chaos_row *row = &chaos->rows[i];
        *row = (struct chaos_row){situation->name, situation->title, .result = CHAOS_NOT_TRIED};

        const char *obstacle = await_turn(&play, situation->kind);
        if (obstacle != nullptr) {
            append(row->text, sizeof row->text, "%s", obstacle);
        } else {
            play_situation(&play, situation->kind, row);
        }
        chaos_rows_print(chaos, row);
    }

    /* The first drawn fault would isolate the leader again. */
    chaos->next = first_drawn;
    if (chaos->rows[0].result == CHAOS_OK) {
        chaos->plan.at_ms = 0;
        chaos_plan_next(&chaos->plan, chaos_choose_faults(chaos), &chaos->next);
    }
    return play.code;
}
