/* SPDX-License-Identifier: MIT
 *
 * Tests that the cluster works after `chaos` has healed its faults. "Clients" are the threads of
 * clients/threads.h; our own nodes have them only with --clients.
 * - chaos_demand_work(): the clients must get a write and their reads answered. Without clients,
 *   the cluster must show a leader.
 * - chaos_try_leaders() forces one node after the other to lead, and reads all keys under each.
 *   chaos->readers is the set of the leaders that have passed this test.
 *
 * A set of nodes is a mask here: bit i is chaos->before.nodes.ids[i].
 */
#include "chaos/final/liveness.h"

#include <inttypes.h>
#include <sys/param.h>

#include "base/text.h"
#include "chaos/act.h"
#include "chaos/leader.h"
#include "chaos/setup.h"
#include "chaos/stopwatch.h"
#include "chaos/user_faults.h"
#include "chaos/waiting.h"
#include "chaos/watch.h"
#include "explain/explain.h"
#include "view/traffic.h"

/* Limits of chaos_try_leaders(). A name with _TIMEOUTS counts election timeouts. */
enum {
    ATTEMPTS_MAX = 4,       /* attempts in all */
    NODE_ATTEMPTS_MAX = 2,  /* attempts for one node */
    ATTEMPTS_TIMEOUTS = 30, /* after this time no attempt begins */
    STEP_TIMEOUTS = 6,      /* how long a step may make no progress */
    EXTRA_MS = 2000         /* added to the two times above */
};

enum { TEXT_BYTES = 512, FLOOD_PER_S = 1000 };

/* Names a node that sends so many messages that they may arrive too late. */
static void explain_flood(const struct chaos *chaos)
{
    for (uint32_t i = 0; i < chaos->before.nodes.count; i++) {
        const struct raft_view_node *node = chaos_node(chaos, i);
        uint64_t sent = node != nullptr ? node->node.sent : 0;
        uint64_t ms = chaos_now_ms(chaos) - chaos->counted_ms + 1; /* never 0 */
        uint64_t rate = sent > chaos->nodes[i].sent ? (sent - chaos->nodes[i].sent) * 1000 / ms : 0;
        if (rate >= FLOOD_PER_S) {
            fprintf(stderr,
                    "  n%u has sent %" PRIu64
                    " messages a second: this machine may be too slow for that rate. Check that "
                    "the node waits between heartbeats and retries.\n",
                    node->id, rate);
        }
    }
}

static int explain_no_progress(struct chaos *chaos)
{
    const struct call *call = chaos->call;
    pthread_mutex_lock(&chaos->clients->lock);
    const struct chaos_answers *answers = &chaos->clients->answers;
    bool lacks_only_cas = answers->cas_after != 0 && chaos_answers_missing(answers) == 1;
    complain(call, EXIT_NOT_LIVE, "the %s does not work%s: clients have waited %g s for %s",
             chaos_name_cluster(chaos),
             chaos_patience_ms(chaos) < CHAOS_PATIENCE_MS ? ", or needs a longer --timeout" : "",
             (double)chaos_patience_ms(chaos) / 1000,
             lacks_only_cas ? "a cas that succeeds" : "a put or a get");

    const struct raft_view_node *leader = raft_view_find(call->view, call->view->leader);
    bool has_unclear_answer = false;
    for (int i = 0; i <= RAFT_HISTORY_CAS; i++) { /* each kind of request */
        if (chaos->clients->unclear[i][0] != 0) {
            has_unclear_answer = true;
            fputs("  ", stderr);
            raft_text_print(stderr, chaos->clients->unclear[i]);
            fputc('\n', stderr);
        }
    }
    pthread_mutex_unlock(&chaos->clients->lock);

    /* If the whole log is committed, Raft works, and the mistake lies after the commit. */
    if (leader != nullptr && !has_unclear_answer && raft_view_knows(leader, RAFT_KNOWN_COMMIT) &&
        leader->node.commit > 1 && leader->node.commit == leader->node.last) {
        fprintf(stderr,
                "  n%u is the leader and has committed its whole log: check that it applies these "
                "entries (applyCh in MIT's lab) and responds to the clients\n",
                leader->id);
    } else if (leader != nullptr) {
        fprintf(stderr, "  n%u leads\n", leader->id);
    }

    explain_cause(call);
    explain_flood(chaos);
    return EXIT_NOT_LIVE;
}

/* Returns the set that holds only the leader; 0 if no node leads. */
static uint64_t leader_bit(const struct chaos *chaos)
{
    return chaos_node_bit(chaos, chaos->call->view->leader);
}

/* Demands a write and a read of each key, and waits for them. Returns EXIT_NOT_LIVE, without a
 * message, if the clients get no further for stall_ms. */
static int read_keys(struct chaos *chaos, uint64_t stall_ms)
{
    pthread_mutex_lock(&chaos->clients->lock);
    chaos_answers_demand(&chaos->clients->answers);
    uint32_t fewest_missing = chaos_answers_missing(&chaos->clients->answers);
    pthread_mutex_unlock(&chaos->clients->lock);

    uint64_t progress_ms = chaos_now_ms(chaos);
    uint64_t sole_leader = UINT64_MAX; /* mask of the node that has led at all answers so far */
    struct chaos_waiting waiting = chaos_waiting_begin(chaos, "a write and reads to succeed");
    int code = EXIT_DONE;
    while (chaos_goes_on(chaos, code) && fewest_missing > 0) {
        uint64_t stalled_ms = chaos_now_ms(chaos) - progress_ms;
        chaos_waiting_announce(chaos, &waiting, stall_ms - MIN(stall_ms, stalled_ms));
        code = chaos_watch(chaos);

        /* A standstill counts only after some request to the healed cluster has ended. */
        if (chaos->missing < fewest_missing) {
            fewest_missing = chaos->missing;
            progress_ms = chaos_now_ms(chaos);
            sole_leader &= leader_bit(chaos);
        } else if (code == EXIT_DONE && atomic_load(&chaos->clients->has_healed_outcome) &&
                   chaos_now_ms(chaos) - progress_ms > stall_ms) {
            code = EXIT_NOT_LIVE;
        }
    }

    /* If one node led all the time, its data is tested now. */
    if (fewest_missing == 0) {
        chaos->readers |= sole_leader;
    }
    return code;
}

/* Returns the id of a frozen leader, or 0. view->leader becomes 0 soon after the leader freezes,
 * so this also looks at the roles. */
static raft_id find_frozen_leader(const struct raft_view *view)
{
    for (uint32_t i = 0; i < view->nodes_count; i++) {
        const struct raft_view_node *node = &view->nodes[i];
        bool is_stale = view->leader == 0 && node->node.role == RAFT_ROLE_LEADER;
        if (node->frozen && (node->id == view->leader || is_stale)) {
            return node->id;
        }
    }
    return 0;
}

/* Runs `raftctl wait`. Returns an exit code, and sets *is_stable if its condition came true. */
static int wait_for_roles(struct chaos *chaos, bool *is_stable)
{
    const char *condition = "leader & converged | leader & commit+1";
    uint64_t ms = chaos_leader_patience_ms(chaos);
    if (chaos_runs_servers(chaos)) {
        condition = "stable";
    }

    /* A leader is stable only after two election timeouts. The least --timeout includes them. */
    if (chaos_runs_servers(chaos) && !options_given(&chaos->call->options, "timeout")) {
        ms += 2 * chaos_timeout_ms(chaos);
    }

    if (chaos_runs_servers(chaos) && !chaos_has_one_leader(chaos)) {
        char states[CHAOS_STATES_BYTES];
        chaos_describe_nodes(chaos, UINT64_MAX, states, sizeof states);
        say(chaos->call, "waiting up to %g s for a stable leader: %s", (double)ms / 1000, states);
    }

    char command[128];
    (void)snprintf(command, sizeof command, "wait --timeout %" PRIu64 "ms '%s'", ms, condition);
    uint64_t end_ms = chaos_now_ms(chaos) + ms;

    /* A crash ends the wait and enters the ledger, but the run goes on if the test allows it. */
    int code;
    size_t lines;
    do {
        lines = chaos->period.ledger.count;
        *is_stable = undo_run_command(chaos->call, &chaos->child, command) == EXIT_DONE;
        code = chaos_watch(chaos);
    } while (!*is_stable && chaos->period.ledger.count > lines && chaos_goes_on(chaos, code) &&
             chaos_now_ms(chaos) < end_ms);

    /* A former leader may learn of its successor late. */
    if (*is_stable && code == EXIT_DONE && chaos_has_rivals(chaos)) {
        code = chaos_outwait_rivals(chaos, end_ms - MIN(end_ms, chaos_now_ms(chaos)));
    }
    return code;
}

/* Returns EXIT_INCONCLUSIVE, with a message, if the roles that are shown may be wrong. */
static int doubt_roles(const struct chaos *chaos, bool is_stable)
{
    const struct call *call = chaos->call;
    bool has_rivals = chaos_has_rivals(chaos);
    if (raft_view_reads_traffic(call->view) && (!is_stable || has_rivals)) {
        return complain(call, EXIT_INCONCLUSIVE,
                        "INCONCLUSIVE: the traffic of the %s does not show one stable leader (see "
                        "raftctl timeline and raftctl logs)",
                        chaos_name_cluster(chaos));
    }

    if (has_rivals && (is_stable || chaos_has_roles_from_log(chaos->recipe))) {
        return chaos_doubt_rivals(chaos);
    }

    /* The role of a frozen node is old. */
    raft_id frozen = find_frozen_leader(call->view);
    if (frozen != 0 && chaos->child.signal == 0) {
        return complain(call, EXIT_INCONCLUSIVE, "INCONCLUSIVE: " CHAOS_FROZEN, frozen);
    }

    /* After the short wait that follows an earlier stall, a missing leader proves nothing. */
    if (!is_stable && (call->view->health == RAFT_HEALTH_UNKNOWN || chaos->has_missed_leader)) {
        return complain(call, EXIT_INCONCLUSIVE,
                        "INCONCLUSIVE: cannot determine the leader of the %s",
                        chaos_name_cluster(chaos));
    }
    return EXIT_DONE;
}

/* Without clients, only the roles show that the cluster works. */
static int await_stable(struct chaos *chaos)
{
    bool is_stable = false;
    int code = wait_for_roles(chaos, &is_stable);
    if (code != EXIT_DONE) {
        return code;
    }

    code = doubt_roles(chaos, is_stable);
    if (code != EXIT_DONE || is_stable) {
        return code;
    }

    code = chaos_user_faults_judge(chaos);
    if (code != EXIT_NOT_LIVE) {
        return code;
    }

    return complain(chaos->call, code, "the %s does not work: it needs %s",
                    chaos_name_cluster(chaos),
                    chaos_runs_servers(chaos) ? "a stable leader"
                                              : "a leader, and must converge or commit an entry");
}

int chaos_demand_work(struct chaos *chaos)
{
    chaos_user_faults_begin(chaos);
    if (chaos_look_for_freeze(chaos) != EXIT_DONE) {
        return EXIT_INCONCLUSIVE;
    }

    /* Without roles, the write that precedes the list shows whether the cluster works. */
    bool shows_roles = raft_view_can(chaos->call->view, RAFT_CAN_SHOW_ROLE);
    if (!shows_roles && chaos->writers.is_listed && chaos->writers.count > 0) {
        return EXIT_DONE;
    }

    if (chaos->clients == nullptr && !shows_roles) {
        return complain(chaos->call, EXIT_INCONCLUSIVE,
                        "no node has died, but nothing else could be checked: add a probe, or put "
                        "and get steps, to the recipe (raftctl help recipes)");
    }
    if (chaos->clients == nullptr) {
        return await_stable(chaos);
    }

    /* explain_flood() compares with these counts. */
    chaos->counted_ms = chaos_now_ms(chaos);
    for (uint32_t i = 0; i < chaos->before.nodes.count; i++) {
        const struct raft_view_node *node = chaos_node(chaos, i);
        chaos->nodes[i].sent = node != nullptr ? node->node.sent : 0;
    }

    int code = read_keys(chaos, chaos_patience_ms(chaos));
    if (code == EXIT_NOT_LIVE) {
        code = chaos_user_faults_judge(chaos);
    }
    return code == EXIT_NOT_LIVE ? explain_no_progress(chaos) : code;
}

static bool has_written(struct chaos *chaos)
{
    pthread_mutex_lock(&chaos->clients->lock);
    bool is_due = chaos->clients->answers.write_after != 0;
    pthread_mutex_unlock(&chaos->clients->lock);
    return !is_due;
}

static void begin_write(struct chaos *chaos, struct chaos_stopwatch *watch)
{
    chaos_tell_clients(chaos, chaos_answers_demand_write);
    chaos_stopwatch_start(chaos, watch);
}

/* Waits for that write until the watch shows `ms`. Returns EXIT_NOT_LIVE, without a message, if
 * none succeeds in time. */
static int await_write(struct chaos *chaos, uint64_t ms, struct chaos_stopwatch *watch)
{
    int code = EXIT_DONE;
    while (chaos_goes_on(chaos, code) && !has_written(chaos)) {
        if (watch->counted_ms >= ms || chaos_stopwatch_is_starved(watch, ms)) {
            return EXIT_NOT_LIVE;
        }
        code = chaos_watch(chaos);
        chaos_stopwatch_read(chaos, watch);
    }
    return code;
}

int chaos_try_write(struct chaos *chaos)
{
    struct chaos_stopwatch watch;
    begin_write(chaos, &watch);
    return await_write(chaos, chaos_recovery_ms(chaos), &watch);
}

int chaos_demand_write(struct chaos *chaos)
{
    /* A working cluster needs no explanation, so the first part of the wait is silent. */
    struct chaos_stopwatch watch;
    begin_write(chaos, &watch);
    int code = await_write(chaos, chaos_recovery_ms(chaos), &watch);
    if (code != EXIT_NOT_LIVE) {
        return code;
    }

    uint64_t ms = chaos_patience_ms(chaos);
    if (watch.counted_ms < ms) {
        char states[CHAOS_STATES_BYTES];
        chaos_describe_nodes(chaos, UINT64_MAX, states, sizeof states);
        say(chaos->call,
            "no write has succeeded since the final reads; waiting up to %.0f s more: %s",
            (double)(ms - watch.counted_ms) / 1000, states);
    }

    code = await_write(chaos, ms, &watch);
    if (code == EXIT_NOT_LIVE) {
        code = chaos_user_faults_judge(chaos);
    }
    if (code != EXIT_NOT_LIVE) {
        return code;
    }

    if (watch.counted_ms < ms) {
        return complain(chaos->call, EXIT_INCONCLUSIVE,
                        "INCONCLUSIVE: no write succeeded, but " CHAOS_TOO_BUSY,
                        (double)watch.counted_ms / 1000, (double)watch.real_ms / 1000);
    }
    return complain(chaos->call, EXIT_NOT_LIVE,
                    "NOT LIVE: the %s stopped accepting writes during the final reads, and no "
                    "write succeeded in the next %g s (see raftctl status and raftctl logs)",
                    chaos_name_cluster(chaos), (double)ms / 1000);
}

/* Waits for a leader that is not among `absent`; with needs_write also for a new write. Returns
 * EXIT_NOT_LIVE, without a message, after stall_ms. */
static int await_leader(struct chaos *chaos, uint64_t absent, bool needs_write, uint64_t stall_ms)
{
    uint64_t end_ms = chaos_now_ms(chaos) + stall_ms;
    int code = EXIT_DONE;
    bool is_done = false;
    chaos_tell_clients(chaos, chaos_answers_demand);

    struct chaos_waiting waiting = chaos_waiting_begin(chaos, "a new leader");
    while (chaos_goes_on(chaos, code) && !is_done) {
        chaos_waiting_announce(chaos, &waiting, end_ms - MIN(end_ms, chaos_now_ms(chaos)));
        code = chaos_now_ms(chaos) < end_ms ? chaos_watch(chaos) : EXIT_NOT_LIVE;
        is_done = (leader_bit(chaos) & ~absent) != 0 && (!needs_write || has_written(chaos));
    }
    return code;
}

/* until_ms: see struct chaos. */
static void note_halted(struct chaos *chaos, uint64_t nodes, uint64_t until_ms)
{
    for (uint32_t i = 0; i < chaos->before.nodes.count; i++) {
        if ((nodes >> i & 1) != 0) {
            chaos->nodes[i].until_ms = until_ms;
        }
    }
}

/* Takes the nodes out of the cluster by an allowed fault. `undo` gets the command that ends it. */
static int take_out_nodes(struct chaos *chaos, uint64_t nodes, char *undo)
{
    char names[TEXT_BYTES - 32] = "";
    enum raft_fault_kind kind = RAFT_FAULT_CRASH;
    if ((chaos->faults & RAFT_FAULT_BIT(PARTITION)) != 0) {
        kind = RAFT_FAULT_PARTITION;
    } else if ((chaos->faults & RAFT_FAULT_BIT(PAUSE)) != 0) {
        kind = RAFT_FAULT_PAUSE;
    }

    undo_write_nodes(&chaos->before, nodes, names, sizeof names);
    struct raft_fault_line line = {kind, .adds = true};

    /* The partition will get the next id, so `undo` can heal just this fault. */
    if (kind == RAFT_FAULT_PARTITION) {
        call_refresh(chaos->call);
        (void)snprintf(undo, TEXT_BYTES, "heal f%" PRIu64, chaos->call->view->faults.next_id);
        line.words[line.count++] = "isolate";
    } else {
        (void)snprintf(undo, TEXT_BYTES, "%s %s", kind == RAFT_FAULT_CRASH ? "start" : "resume",
                       names);
    }

    if (kind != RAFT_FAULT_PARTITION) {
        note_halted(chaos, nodes, UINT64_MAX);
    }

    line.words[line.count++] = names;
    return chaos_make(chaos, &line);
}

/* Extends `nodes` (no node or one) to the largest set that can be absent without loss of the
 * quorum. Adds no node of `excluded`. */
static uint64_t fill_minority(const struct chaos *chaos, uint64_t nodes, uint64_t excluded)
{
    uint32_t count = chaos->before.nodes.count;
    uint32_t left = count - chaos->call->view->quorum - (nodes != 0);
    for (uint32_t i = 0; i < count && left > 0; i++) {
        if (((nodes | excluded) >> i & 1) == 0) {
            nodes |= UINT64_C(1) << i;
            left--;
        }
    }
    return nodes;
}

/* Tries to make `wanted` the leader:
 * 1. A minority, `behind`, is taken out and misses a write.
 * 2. Another minority with the leader, `absent`, is taken out, and `behind` returns.
 * 3. With an odd number of nodes, only `wanted` is left with the newest log, so only it can win
 *    (Raft paper 5.4.1).
 * `undo` gets the command that ends the present fault. */
static int force_leader(struct chaos *chaos, uint64_t wanted, uint64_t stall_ms, char *undo)
{
    char undo_behind[TEXT_BYTES];
    uint64_t leader = leader_bit(chaos);
    uint64_t behind = fill_minority(chaos, 0, leader | wanted);
    uint64_t absent = fill_minority(chaos, leader, behind | wanted);

    int code = take_out_nodes(chaos, behind, undo);
    if (chaos_goes_on(chaos, code)) {
        code = await_leader(chaos, behind, true, stall_ms);
    }
    if (!chaos_goes_on(chaos, code)) {
        return code;
    }

    /* `behind` returns only after the leader is out, or the leader would send it the missed
     * write. */
    (void)snprintf(undo_behind, sizeof undo_behind, "%s", undo);
    code = take_out_nodes(chaos, absent, undo);
    if (code == EXIT_DONE) {
        note_halted(chaos, behind, 0);
        code = chaos_act(chaos, "%s", undo_behind);
    }

    return chaos_goes_on(chaos, code) ? await_leader(chaos, absent, false, stall_ms) : code;
}

/* Returns the position of the oldest process that is still to be tried, or the count of nodes. */
static uint32_t find_next_to_try(const struct chaos *chaos, const uint8_t *tries)
{
    uint32_t found = chaos->before.nodes.count;
    uint64_t oldest = UINT64_MAX;
    for (uint32_t i = 0; i < chaos->before.nodes.count; i++) {
        const struct raft_view_node *node = chaos_node(chaos, i);
        if (node != nullptr && (chaos->readers >> i & 1) == 0 && tries[i] < NODE_ATTEMPTS_MAX &&
            node->service.start_ticks < oldest) {
            oldest = node->service.start_ticks;
            found = i;
        }
    }
    return found;
}

/* Tries to make one node the leader. Then reads all keys, unless they were already read under the
 * present leader. Returns EXIT_NOT_LIVE only if these reads stall. `undo`: see force_leader(). */
static int try_leader(struct chaos *chaos, uint32_t node_index, uint8_t *tries, uint64_t stall_ms,
                      char *undo)
{
    uint64_t wanted = UINT64_C(1) << node_index;
    tries[node_index]++;
    int code = await_leader(chaos, 0, true, stall_ms);
    if (chaos_goes_on(chaos, code) && leader_bit(chaos) != wanted) {
        code = force_leader(chaos, wanted, stall_ms, undo);
    }

    if (code == EXIT_NOT_LIVE) { /* No failure, but this node is not tried again. */
        tries[node_index] = NODE_ATTEMPTS_MAX;
        return EXIT_DONE;
    }

    bool is_unread = (leader_bit(chaos) & ~chaos->readers) != 0;
    return chaos_goes_on(chaos, code) && is_unread ? read_keys(chaos, stall_ms) : code;
}

static bool can_try_leaders(struct chaos *chaos)
{
    const struct raft_view *view = chaos->call->view;
    if (chaos->clients == nullptr || chaos_runs_servers(chaos) || view->leader == 0) {
        return false;
    }

    /* The others must be a quorum while one node is taken out. */
    if (chaos->before.nodes.count <= view->quorum) {
        return false;
    }

    for (uint32_t i = 0; i < chaos->before.nodes.count; i++) {
        if (chaos_is_halted_by_user(chaos, i)) {
            return false;
        }
    }

    const uint64_t usable_faults =
        RAFT_FAULT_BIT(PARTITION) | RAFT_FAULT_BIT(PAUSE) | RAFT_FAULT_BIT(CRASH);
    return (chaos_choose_faults(chaos) & usable_faults) != 0;
}

static int try_each_leader(struct chaos *chaos)
{
    uint64_t stall_ms = EXTRA_MS + STEP_TIMEOUTS * chaos_timeout_ms(chaos);
    uint64_t end_ms = chaos_now_ms(chaos) + EXTRA_MS + ATTEMPTS_TIMEOUTS * chaos_timeout_ms(chaos);
    uint8_t tries[RAFT_NODES_MAX] = {0};

    for (uint32_t i = 0; i < ATTEMPTS_MAX && chaos_now_ms(chaos) < end_ms; i++) {
        uint32_t node_index = find_next_to_try(chaos, tries);
        if (node_index == chaos->before.nodes.count || chaos->child.signal != 0) {
            break;
        }

        char undo[TEXT_BYTES] = "";
        int code = try_leader(chaos, node_index, tries, stall_ms, undo);
        bool has_stalled = code == EXIT_NOT_LIVE;
        if (code != EXIT_DONE && !has_stalled) {
            return code;
        }

        /* After stalled reads no other node is tried. The caller gives this leader more time. */
        note_halted(chaos, UINT64_MAX, 0);
        code = undo[0] != 0 ? chaos_act(chaos, "%s", undo) : EXIT_DONE;
        if (code != EXIT_DONE || has_stalled) {
            return code;
        }
    }
    return EXIT_DONE;
}

int chaos_try_leaders(struct chaos *chaos)
{
    if (!can_try_leaders(chaos)) {
        return EXIT_DONE;
    }

    chaos->asks_leader = true;
    int code = try_each_leader(chaos);
    chaos->asks_leader = false;

    return chaos_goes_on(chaos, code) ? chaos_demand_work(chaos) : code;
}
