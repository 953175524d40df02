/* SPDX-License-Identifier: MIT
 *
 * The table of the planned situations, what each needs, and the loop that plays them.
 *
 * A "situation" is a fixed series of faults and requests, and its "row" is its result. A function
 * that tests a need returns false after chaos_stage_skip() has written the reason into the row.
 */
#include "chaos/planned/table.h"

#include "chaos/planned/candidates.h"
#include "chaos/planned/faults.h"
#include "chaos/planned/repair.h"
#include "chaos/planned/rows.h"
#include "chaos/planned/situations.h"
#include "chaos/setup.h"
#include "chaos/user_faults.h"

/* What a situation needs beside its fault, three voters and their roles. Those with requests also
 * need a leader to be replaced after their fault. */
enum situation_need { NEEDS_NOTHING, NEEDS_DELAYS, NEEDS_PUT, NEEDS_FRESH_READS };

enum { USUAL_TIMEOUTS = 3 }; /* A situation begins only if it has so many election timeouts. */
enum { ALL_TIMEOUTS = 80 };  /* With less time, the last situations may be left out. */

#define FIND_LEADER "old=$(raftctl status leader -o id)\n"
#define AWAIT_OTHER                                                                                \
    "raftctl wait \"leader!=$old\"\nraftctl trace --election  # shows who refuses its vote\n"
#define AWAIT_ALL "raftctl wait converged\n"
#define WRITE     "raftctl put 1 $((value = RANDOM))\nraftctl put 2 2\n"
#define READ_BACK "raftctl put 3 3\nraftctl get 1; echo \"expected: $value\"\nraftctl check\n"
#define SPLIT_LOGS                                                                                 \
    FIND_LEADER "raftctl partition isolate $old\n"                                                 \
                "for key in 4 5 6 7; do raftctl put --at $old -t 1 $key 1 & done; wait  # all "    \
                "must fail\n" AWAIT_OTHER WRITE
#define MOVE_CUT                                                                                   \
    "raftctl partition isolate $old  # ends the first cut\n" AWAIT_OTHER                           \
    "raftctl put 3 3\nraftctl heal\n" AWAIT_ALL
#define ASK_FOR_SECOND_VOTE                                                                        \
    FIND_LEADER "raftctl kill $old --wait\nraftctl kill up\n"                                      \
                "raftctl start $old; raftctl pause $old\n"                                         \
                "sleep 4  # longer than any election timer\n"                                      \
                "raftctl start down; raftctl resume $old\n" AWAIT_ALL "raftctl check\n"

/* In the usual order of play. The last row is judged after each of the others. */
static const struct planned_situation {
    const char *name;
    const char *title;
    enum raft_fault_kind fault;
    enum situation_need need;
    bool (*play)(struct chaos_stage *stage, enum raft_fault_kind kind);
    const char *commands; /* that play it by hand */
} situations[CHAOS_SITUATIONS] = {
    {"cut_leader", "a leader that is cut off is replaced", RAFT_FAULT_PARTITION, NEEDS_NOTHING,
     chaos_play_replace_leader,
     FIND_LEADER "raftctl partition isolate $old\n" AWAIT_OTHER "raftctl heal\n" AWAIT_ALL},
    {"paused_leader", "a paused leader is replaced", RAFT_FAULT_PAUSE, NEEDS_NOTHING,
     chaos_play_replace_leader,
     FIND_LEADER "raftctl pause $old\n" AWAIT_OTHER "raftctl resume $old\n" AWAIT_ALL},
    {"cut_follower", "a follower that is cut off does not lead", RAFT_FAULT_PARTITION,
     NEEDS_NOTHING, chaos_play_lone_follower,
     "node=$(raftctl status follower -o id)\nraftctl partition isolate $node\n"
     "raftctl wait \"state $node=leader\"  # must time out\nraftctl heal\n" AWAIT_ALL},
    /* It comes before the restarts: the votes of a restarted server's first campaign are not
     * judged, because its earlier process may have got some. */
    {"two_candidates", "only one of two candidates wins a term", RAFT_FAULT_PAUSE, NEEDS_DELAYS,
     chaos_play_two_candidates,
     "two=$(raftctl status followers -o id | head -n 2 | paste -sd,)\nraftctl pause all\n"
     "raftctl link $two:$two delay=250ms\nsleep 4  # longer than any election timer\n"
     "raftctl resume $two; raftctl resume paused\nsleep 1; raftctl heal\n" AWAIT_ALL
     "raftctl check\n"},
    {"killed_leader", "a killed leader is replaced", RAFT_FAULT_CRASH, NEEDS_NOTHING,
     chaos_play_replace_leader,
     FIND_LEADER "raftctl kill $old\n" AWAIT_OTHER "raftctl start $old\n" AWAIT_ALL},
    {"different_logs", "writes survive a leader that is cut off", RAFT_FAULT_PARTITION, NEEDS_PUT,
     chaos_play_different_logs, SPLIT_LOGS "raftctl heal\n" AWAIT_ALL READ_BACK},
    {"short_log", "writes survive a follower that missed them", RAFT_FAULT_PARTITION, NEEDS_PUT,
     chaos_play_short_log,
     FIND_LEADER
     "node=$(raftctl status follower -o id)\nraftctl partition isolate $node\n" WRITE
     "raftctl wait -t 10 \"state $node=candidate\"  # may time out\n" MOVE_CUT READ_BACK},
    {"long_log", "writes survive a longer log of an older term", RAFT_FAULT_PARTITION, NEEDS_PUT,
     chaos_play_long_log, SPLIT_LOGS FIND_LEADER MOVE_CUT READ_BACK},
    {"late_read", "a deposed leader gives no old value", RAFT_FAULT_PAUSE, NEEDS_FRESH_READS,
     chaos_play_late_read,
     FIND_LEADER "raftctl put 1 1\nraftctl partition isolate $old\nraftctl pause $old\n" AWAIT_OTHER
                 "raftctl put 1 2\nraftctl freeze $old\n"
                 "raftctl get --at $old 1 &  # must not print 1\n"
                 "sleep 1; raftctl resume $old; wait\nraftctl thaw $old\nraftctl heal\n" AWAIT_ALL},
    {"crash_of_all", "term and writes survive a crash of all nodes", RAFT_FAULT_CRASH,
     NEEDS_NOTHING, chaos_play_crash_of_all,
     WRITE "raftctl status  # note the term\nraftctl kill all\n"
           "raftctl start all\nraftctl wait leader\n"
           "raftctl status  # the term must not be lower\n" READ_BACK ASK_FOR_SECOND_VOTE},
    {.name = "rejoin", .title = "after each repair every node follows"}};

enum { REJOIN = CHAOS_SITUATIONS - 1 };

/* -- what they need ---------------------------------------------------------------------------- */

static bool may_make_fault(struct chaos_stage *stage, enum raft_fault_kind kind)
{
    struct chaos *chaos = stage->chaos;
    if ((chaos_choose_faults(chaos) >> kind & 1) != 0) {
        return true;
    }

    if (kind == RAFT_FAULT_CRASH && chaos->lacks_files) {
        return chaos_stage_skip(
            stage, "the nodes store nothing on disk (use --faults all to kill them anyway)");
    }
    if (raft_fault_row(kind)->scope == RAFT_FAULT_OF_LINKS && chaos->lacks_links) {
        return chaos_stage_skip(
            stage, "this cluster does not support network faults (raftctl help features)");
    }
    if (chaos->faults == 0) {
        return chaos_stage_skip(stage, "--faults includes none of crash, pause and partition");
    }
    return chaos_stage_skip(stage, "--faults excludes %s", raft_fault_row(kind)->names[0]);
}

static bool has_fresh_reads(struct chaos_stage *stage)
{
    static struct raft_spec spec;
    const struct chaos *chaos = stage->chaos;
    if (chaos->recipe != nullptr && (!chaos_can_get(chaos) || !chaos->recipe->is_linearizable)) {
        return chaos_stage_skip(stage, "requires a get step and reads: linearizable in the recipe");
    }
    if (chaos_is_native(chaos) && call_spec(chaos->call, &spec) == EXIT_DONE && spec.lease_reads) {
        return chaos_stage_skip(stage, "with lease reads, a stale value after a pause is allowed");
    }
    return true;
}

static bool has_needs(struct chaos_stage *stage, const struct planned_situation *situation)
{
    const struct chaos *chaos = stage->chaos;
    if (situation->need == NEEDS_NOTHING) {
        return true;
    }

    /* A delay lets messages of different links overtake each other, so it counts as reorder. */
    if (situation->need == NEEDS_DELAYS) {
        return may_make_fault(stage, RAFT_FAULT_REORDER);
    }

    if (!chaos_can_put(chaos)) {
        return chaos_stage_skip(stage,
                                chaos->recipe != nullptr
                                    ? "requires a put step in the recipe (raftctl help recipes)"
                                    : "requires the kv app");
    }
    if (situation->need == NEEDS_FRESH_READS && !has_fresh_reads(stage)) {
        return false;
    }

    /* It would wait for the whole time limit, and find the same failure again. */
    if ((stage->failed_failovers >> situation->fault & 1) != 0) {
        return chaos_stage_skip(stage, "requires a failover, but an earlier failover failed");
    }
    return true;
}

static bool are_voters_up(struct chaos_stage *stage)
{
    const struct raft_view *view = stage->chaos->call->view;
    for (uint32_t i = 0; i < view->nodes_count; i++) {
        const struct raft_view_node *node = &view->nodes[i];
        if (raft_view_is_voter(node) && (!raft_view_is_up(node) || node->frozen)) {
            return chaos_stage_skip(stage, "n%u is not running (see raftctl status)", node->id);
        }
        if (raft_view_lacks_vote(node)) {
            return chaos_stage_skip(stage, "n%u has no vote (see raftctl status)", node->id);
        }
    }
    return true;
}

/* After a stall, a situation is played only if it may find something worse. */
static bool may_find_more(struct chaos_stage *stage, const struct planned_situation *situation)
{
    if (situation->play == chaos_play_replace_leader && stage->failed_failovers != 0) {
        return chaos_stage_skip(stage, "requires a failover, but an earlier failover failed");
    }

    /* It can find a lost write without a failover, and even if one node does not follow. */
    if (situation->play == chaos_play_crash_of_all && chaos_can_get(stage->chaos)) {
        return true;
    }

    if (stage->lacks_writes) {
        return chaos_stage_skip(stage, "writes already failed in an earlier situation");
    }
    if (stage->rejoin->result == CHAOS_FAILED) {
        return chaos_stage_skip(stage, "a node did not rejoin after an earlier situation");
    }
    return true;
}

static bool is_whole(struct chaos_stage *stage)
{
    if (!are_voters_up(stage)) {
        return false;
    }

    char text[CHAOS_USER_FAULT_BYTES];
    if (chaos_user_faults_find(stage->chaos, CHAOS_ALL_FAULTS, text)) {
        return chaos_stage_skip(stage, "%s", text);
    }
    return true;
}

static bool has_voters(struct chaos_stage *stage)
{
    const struct raft_view *view = stage->chaos->call->view;
    if (view->joint || raft_view_has_unknown_voters(view)) {
        return chaos_stage_skip(stage, "the voters are changing or unknown (see raftctl status)");
    }
    return view->voters >= 3 || chaos_stage_skip(stage, "requires three voters");
}

static bool can_begin(struct chaos_stage *stage, const struct planned_situation *situation,
                      uint64_t limit_ms)
{
    struct chaos *chaos = stage->chaos;
    if (!may_make_fault(stage, situation->fault) || !has_needs(stage, situation)) {
        return false;
    }
    if (chaos->call->view->nodes_count < 3) {
        return chaos_stage_skip(stage, "requires three voters");
    }
    if (chaos_now_ms(chaos) + USUAL_TIMEOUTS * chaos_stage_timeout_ms(stage) > limit_ms) {
        return chaos_stage_skip(stage, "no time was left (omit --for to run all situations)");
    }

    /* A node that has just died is no obstacle but a finding, so the checks run first. */
    if (!chaos_stage_look(stage) || !may_find_more(stage, situation) || !is_whole(stage)) {
        return false;
    }
    if (!chaos_stage_await_roles(stage, limit_ms)) {
        return false;
    }

    /* The user may interfere during the wait. And only a leader shows the voters of some servers.
     */
    return chaos_stage_settle(stage, limit_ms) && is_whole(stage) && has_voters(stage);
}

/* -- playing ----------------------------------------------------------------------------------- */

static void play_situation(struct chaos_stage *stage, const struct planned_situation *situation,
                           uint64_t limit_ms)
{
    stage->fault_ms = 0;
    if (!chaos_goes_on(stage->chaos, stage->code)) {
        (void)chaos_stage_skip(stage, "%s", chaos_explain_end(stage->code));
        return;
    }
    if (stage->lacks_leader) {
        (void)chaos_stage_skip(stage, "an earlier situation found no stable leader");
        return;
    }
    if (!can_begin(stage, situation, limit_ms)) {
        return;
    }

    if (situation->play(stage, situation->fault) && stage->row->result == CHAOS_OPEN) {
        stage->row->result = CHAOS_OK;
    }

    /* The repair writes its result into the rows, so its return value is not needed. */
    if (chaos_stage_has_fault(stage)) {
        (void)chaos_stage_repair(stage);
    }
    if (stage->fault_ms != 0 && chaos_stage_goes_on(stage)) {
        chaos_stage_linger(stage);
    }

    /* This counts only if no step has set a result. */
    (void)chaos_stage_skip(stage, "%s", chaos_explain_end(stage->code));
}

static void close_rejoin(struct chaos_stage *stage)
{
    stage->row = stage->rejoin;
    if (stage->row->result == CHAOS_OPEN && stage->repairs > 0) {
        stage->row->result = CHAOS_OK;
        append(stage->row->text, sizeof stage->row->text, "the slowest of %u", stage->repairs);
    }
    (void)chaos_stage_skip(stage, "nothing was repaired");
}

/* One line replaces the table. The first row that --faults allows has the reason that matters. */
static void print_why_none_was_played(const struct chaos *chaos)
{
    struct chaos_row row = chaos->rows[0];
    for (uint32_t i = 0; i < REJOIN; i++) {
        if ((chaos->faults >> situations[i].fault & 1) != 0) {
            row = chaos->rows[i];
            break;
        }
    }

    row.title = "the planned situations";
    chaos_rows_print(chaos, &row);
}

static bool writes(const struct planned_situation *situation)
{
    return situation->need == NEEDS_PUT || situation->need == NEEDS_FRESH_READS ||
           situation->play == chaos_play_crash_of_all;
}

/* If time is short, the situations that write come first, because they find the worst bugs. */
static void choose_order(const struct chaos_stage *stage, uint64_t limit_ms,
                         uint32_t order[CHAOS_SITUATIONS])
{
    uint64_t needed_ms = chaos_now_ms(stage->chaos) + ALL_TIMEOUTS * chaos_stage_timeout_ms(stage);
    bool writes_first = limit_ms < needed_ms && chaos_can_put(stage->chaos);
    uint32_t count = 0;

    for (uint32_t i = 0; i < CHAOS_SITUATIONS; i++) {
        if (writes_first && writes(&situations[i])) {
            order[count++] = i;
        }
    }
    for (uint32_t i = 0; i < CHAOS_SITUATIONS; i++) {
        if (!writes_first || !writes(&situations[i])) {
            order[count++] = i;
        }
    }
}

int chaos_situations_play(struct chaos *chaos, uint64_t limit_ms)
{
    struct chaos_stage stage = {.chaos = chaos, .rejoin = &chaos->rows[REJOIN]};
    stage.has_acked = chaos->recipe != nullptr && chaos_has_data(chaos->recipe); /* chaos_trial() */
    chaos->has_rows = true;

    uint32_t order[CHAOS_SITUATIONS];
    choose_order(&stage, limit_ms, order);

    uint32_t printed = 0;
    for (uint32_t turn = 0; turn < CHAOS_SITUATIONS; turn++) {
        uint32_t i = order[turn];
        stage.row = &chaos->rows[i];
        stage.row->name = situations[i].name;
        stage.row->title = situations[i].title;
        if (i == REJOIN) {
            close_rejoin(&stage);
        } else {
            stage.row->commands = situations[i].commands;
            play_situation(&stage, &situations[i], limit_ms);
        }

        /* Rows are printed only after one has made a fault, or has another result than "not tried".
         * If none does, one line replaces the table. */
        bool has_table =
            stage.played != nullptr || chaos_rows_count(chaos, CHAOS_NOT_TRIED) <= turn;
        while (has_table && printed <= turn) {
            chaos_rows_print(chaos, &chaos->rows[order[printed++]]);
        }
    }
    if (printed == 0) {
        print_why_none_was_played(chaos);
    }

    /* After an early end, the caller undoes what is left. */
    chaos->own_fault = 0;
    return stage.code;
}
