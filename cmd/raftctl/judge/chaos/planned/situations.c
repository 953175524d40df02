/* SPDX-License-Identifier: MIT
 *
 * Plays the situations of planned/table.c.
 *
 * The "stage" is the state that the steps share, and its "row" gets the result (steps.h).
 * stage->leader and stage->term are those from before the fault, until chaos_stage_cut_successor()
 * replaces them. A step returns false if the situation ends; chaos_stage_skip() marks the row as
 * not tried and returns false.
 */
#include "chaos/planned/situations.h"

#include <inttypes.h>
#include <string.h>
#include <sys/param.h>

#include "adapter/adapter.h"
#include "base/clock.h"
#include "chaos/causes.h"
#include "chaos/planned/faults.h"
#include "chaos/planned/repair.h"
#include "chaos/planned/requests.h"
#include "chaos/planned/votes.h"
#include "chaos/setup.h"
#include "rules/causes.h"

enum { LONE_TIMEOUTS = 3 }; /* for which a follower is cut off */

static bool accuse_of(struct chaos_stage *stage, enum raft_program_rule broken, const char *text)
{
    char causes[CHAOS_CAUSES_BYTES] = "";
    const struct raft_adapter_rule *row = raft_adapter_rule(broken);
    const struct raft_view_rule rule = {.words = row->rule, .causes = causes};
    (void)raft_rules_causes(broken, 0, causes, sizeof causes);
    return chaos_stage_accuse(stage, row->check, text, &rule);
}

/* -- elections --------------------------------------------------------------------------------- */

bool chaos_play_replace_leader(struct chaos_stage *stage, enum raft_fault_kind kind)
{
    if (!chaos_stage_hit(stage, kind, stage->leader)) {
        return false;
    }

    bool is_replaced = chaos_stage_await_successor(stage);

    /* Later situations with requests that need a new leader after this fault are left out
     * (table.c). */
    if (stage->row->result == CHAOS_FAILED) {
        stage->failed_failovers |= UINT64_C(1) << kind;
    }
    return is_replaced;
}

/* Prefers a voter that is seen to follow, because its return can be seen too. */
static raft_id choose_follower(const struct chaos_stage *stage)
{
    const struct raft_view *view = stage->chaos->call->view;
    raft_id chosen = 0;
    for (uint32_t i = 0; i < view->nodes_count; i++) {
        const struct raft_view_node *node = &view->nodes[i];
        if (node->id == stage->leader || !raft_view_is_voter(node)) {
            continue;
        }

        if (chosen == 0 || (stage->followers >> node->slot & 1) != 0) {
            chosen = node->id;
        }
    }
    return chosen;
}

static bool leads_alone(const struct chaos_stage *stage)
{
    return raft_view_has_role(raft_view_find(stage->chaos->call->view, stage->cut_off),
                              RAFT_ROLE_LEADER);
}

/* On a busy machine the real time is enough if the node has given up its leader. context: when this
 * time ends. */
static bool has_shown_enough(struct chaos_stage *stage, void *context)
{
    const struct raft_view_node *node = raft_view_find(stage->chaos->call->view, stage->cut_off);
    const uint64_t *end_ms = context;
    bool has_timed_out = raft_view_has_role(node, RAFT_ROLE_CANDIDATE) ||
                         (raft_view_knows(node, RAFT_KNOWN_LEADER) && node->node.leader == 0);
    return leads_alone(stage) || (has_timed_out && raft_clock_ms() >= *end_ms);
}

static bool has_leader_changed(struct chaos_stage *stage, void *)
{
    const struct raft_view_node *leader = raft_view_find(stage->chaos->call->view, stage->leader);
    return !raft_view_has_role(leader, RAFT_ROLE_LEADER) ||
           chaos_term_of(stage->chaos, stage->leader) != stage->term;
}

/* The follower may have won an election just before the cut. Then its voters depose the leader. */
static bool judge_lone_leader(struct chaos_stage *stage)
{
    char text[160];

    enum chaos_wait wait =
        chaos_stage_await(stage, 2 * chaos_stage_timeout_ms(stage), has_leader_changed, nullptr);
    if (wait == CHAOS_MET) {
        return chaos_stage_skip(stage, "the leader changed just as the links were cut (try again)");
    }
    if (wait == CHAOS_ENDED || !chaos_stage_is_undisturbed(stage)) {
        return false;
    }

    (void)snprintf(text, sizeof text,
                   "n%u became leader while it was cut off and n%u was still the leader",
                   stage->cut_off, stage->leader);
    return accuse_of(stage, RAFT_PROGRAM_RULE_MAJORITY, text);
}

bool chaos_play_lone_follower(struct chaos_stage *stage, enum raft_fault_kind kind)
{
    raft_id id = choose_follower(stage);
    uint64_t ms = MAX(LONE_TIMEOUTS * chaos_stage_timeout_ms(stage), chaos_stage_timer_ms(stage));
    if (!chaos_stage_hit(stage, kind, id)) {
        return false;
    }

    uint64_t end_ms = raft_clock_ms() + ms;
    if (chaos_stage_await(stage, ms, has_shown_enough, &end_ms) == CHAOS_ENDED) {
        return false;
    }
    if (leads_alone(stage)) {
        return judge_lone_leader(stage);
    }

    const struct raft_view_node *node = raft_view_find(stage->chaos->call->view, id);

    /* A probe that answers would show a leader. */
    bool is_seen = raft_view_knows(node, RAFT_KNOWN_ROLE) ||
                   (raft_view_is_polled(node) && (node->node.unknown & RAFT_SHM_SILENT) == 0);
    stage->row->ms = raft_clock_ms() - stage->fault_ms;
    return is_seen || chaos_stage_skip(stage,
                                       "the role of n%u was unknown while it was cut off (add a "
                                       "probe; see raftctl help own-server)",
                                       id);
}

/* -- situations with requests ------------------------------------------------------------------ */

static bool judge_term(struct chaos_stage *stage)
{
    raft_id leader = stage->chaos->call->view->leader;
    raft_term term = chaos_term_of(stage->chaos, leader);
    char text[160];
    if (term == 0 || stage->term == 0) {
        return true;
    }

    /* Only a lower term proves that the nodes have forgotten theirs. */
    if (term >= stage->term) {
        append(stage->row->text, sizeof stage->row->text, "term %" PRIu64 ", then %" PRIu64,
               stage->term, term);
        return true;
    }

    (void)snprintf(text, sizeof text,
                   "n%u led term %" PRIu64 ", but after all nodes crashed, n%u leads term %" PRIu64,
                   stage->leader, stage->term, leader, term);
    return accuse_of(stage, RAFT_PROGRAM_RULE_TERM_KEPT, text);
}

static bool crash_all(struct situation_clients *clients, enum raft_fault_kind kind)
{
    struct chaos_stage *stage = clients->stage;
    bool has_data = chaos_can_get(stage->chaos);
    if (stage->term == 0 && !has_data) {
        return chaos_stage_skip(
            stage, "requires a probe that shows the term, or put and get steps in the recipe");
    }

    if (has_data && !chaos_requests_write_new(clients, 2)) {
        return false;
    }
    if (!chaos_stage_hit(stage, kind, 0)) {
        return false;
    }

    /* A leader is enough to judge the term and the writes. The last row has the rest. */
    if (!chaos_stage_repair(stage) && stage->chaos->call->view->leader == 0) {
        return chaos_stage_skip(stage, "no leader was seen afterwards");
    }
    stage->row->ms = raft_clock_ms() - stage->fault_ms;
    if (!chaos_stage_goes_on(stage) || !judge_term(stage)) {
        return false;
    }

    if (has_data) {
        return chaos_requests_read_back(clients);
    }
    if (stage->row->text[0] == 0) {
        return chaos_stage_skip(stage, "the term of the new leader is unknown");
    }
    append(stage->row->text, sizeof stage->row->text, "; no writes without put and get");
    return true;
}

/* Checks that the acknowledged writes are still there. Call it after the repair. */
static bool judge_writes(struct situation_clients *clients)
{
    struct chaos_stage *stage = clients->stage;
    stage->row->ms = raft_clock_ms() - stage->fault_ms;
    if (chaos_can_get(stage->chaos)) {
        return chaos_requests_read_back(clients);
    }

    /* One more write lets the leader replace what it lacks, and the checks may see that. */
    if (!chaos_requests_write_new(clients, 1) || !chaos_stage_look(stage)) {
        return false;
    }
    return chaos_stage_skip(
        stage,
        "no violation was found, but detecting a lost write requires a get step in the recipe");
}

static bool repair(struct chaos_stage *stage)
{
    return chaos_stage_repair(stage) ||
           chaos_stage_skip(stage, "the nodes were not seen to follow one leader afterwards");
}

/* The leader is cut off and gets writes. Its successor commits fewer ones. */
static bool split_logs(struct situation_clients *clients, enum raft_fault_kind kind)
{
    struct chaos_stage *stage = clients->stage;
    if (!chaos_requests_write_new(clients, 1)) {
        return false;
    }

    for (uint32_t i = 0; i < CHAOS_WAITING; i++) {
        clients->waiting[i] = chaos_requests_make_put(clients, 0);
    }
    if (!chaos_stage_hit(stage, kind, stage->leader)) {
        return false;
    }

    chaos_requests_start_waiting(clients);
    return chaos_stage_await_successor(stage) && chaos_requests_write_new(clients, 2);
}

static bool judge_split_logs(struct situation_clients *clients)
{
    if (!repair(clients->stage)) {
        return false;
    }

    /* If the old leader has acknowledged one of its writes, that one must survive too. */
    client_pool_stop(&clients->pool);
    for (uint32_t i = 0; i < CHAOS_WAITING; i++) {
        if (clients->is_executed[i]) {
            chaos_requests_note_acked(clients, &clients->waiting[i]);
        }
    }
    return judge_writes(clients);
}

/* The first append after the repair meets an entry of the old term. */
static bool let_logs_differ(struct situation_clients *clients, enum raft_fault_kind kind)
{
    return split_logs(clients, kind) && judge_split_logs(clients);
}

/* The old leader comes back when its successor is cut off. Its log is the longest, so it wins if
 * the voters do not compare the terms of the last entries. */
static bool let_long_log_campaign(struct situation_clients *clients, enum raft_fault_kind kind)
{
    struct chaos_stage *stage = clients->stage;
    if (!split_logs(clients, kind)) {
        return false;
    }

    /* The voters need an entry of the new term. A leader that acknowledges writes too early may
     * send it only with its next heartbeat. */
    if (!chaos_stage_let_time_pass(stage, chaos_timeout_ms(stage->chaos))) {
        return false;
    }

    return chaos_stage_cut_successor(stage) && chaos_stage_await_successor(stage) &&
           chaos_requests_write_new(clients, 1) && judge_split_logs(clients);
}

/* A follower misses writes, and comes back when the leader is cut off. Its timer has run for
 * longer, and its term may be higher, so it is likely to be the first that asks for votes. */
static bool let_short_log_campaign(struct situation_clients *clients, enum raft_fault_kind kind)
{
    struct chaos_stage *stage = clients->stage;
    if (!chaos_stage_hit(stage, kind, choose_follower(stage)) ||
        !chaos_requests_write_new(clients, 2)) {
        return false;
    }

    uint64_t end_ms = 0; /* The wait ends as soon as the follower has timed out. */
    if (chaos_stage_await(stage, 2 * chaos_stage_timeout_ms(stage), has_shown_enough, &end_ms) ==
        CHAOS_ENDED) {
        return false;
    }

    return chaos_stage_move_cut(stage, stage->leader) && chaos_stage_await_successor(stage) &&
           chaos_requests_write_new(clients, 1) && repair(stage) && judge_writes(clients);
}

/* On a busy machine the real time is enough if the old leader has run and stepped down. */
static bool has_had_its_chance(struct chaos_stage *stage, void *context)
{
    const struct situation_clients *clients = context;
    const struct raft_view_node *node = raft_view_find(stage->chaos->call->view, stage->leader);
    bool has_stepped_down = raft_view_has_role(node, RAFT_ROLE_FOLLOWER) ||
                            raft_view_has_role(node, RAFT_ROLE_CANDIDATE);
    return clients->ended == CHAOS_WAITING ||
           (has_stepped_down && raft_clock_ms() >= clients->end_ms);
}

/* puts: the first write of the key, and the acknowledged later one. */
static bool judge_late_reads(struct situation_clients *clients, const struct client_request *puts)
{
    char causes[CHAOS_CAUSES_BYTES];
    const struct raft_view_rule rule = {.words = chaos_wrong_answers.words, .causes = causes};
    char text[512] = "";

    for (uint32_t i = 0; i < CHAOS_WAITING; i++) {
        const struct client_request *get = &clients->waiting[i];

        /* The second write was acknowledged before these reads began, so the first value is too
         * old. So is a missing key. */
        bool is_old =
            get->facts.result == puts[0].facts.argument || get->facts.status == RAFT_HISTORY_ABSENT;
        if (clients->is_executed[i] && is_old) {
            append(text, sizeof text,
                   "n%u returned a stale value for key %" PRIu64 " after its pause", get->node,
                   get->facts.object);
            client_request_print(&puts[0], text, sizeof text);
            client_request_print(&puts[1], text, sizeof text);
            client_request_print(get, text, sizeof text);
            chaos_causes_of_late_read(clients->stage->chaos, causes);
            return chaos_stage_accuse(clients->stage, RAFT_LIVE_STATE_MACHINE, text, &rule);
        }
    }

    const char *said = clients->is_executed[0] ? "the new value" : clients->waiting_said[0];
    append(clients->stage->row->text, sizeof clients->stage->row->text, "a read got: %.100s", said);
    return true;
}

/* Lets a new leader overwrite a key while the old leader is paused. */
static bool overwrite_during_pause(struct situation_clients *clients, struct client_request *puts)
{
    struct chaos_stage *stage = clients->stage;
    if (!chaos_requests_write(clients, 0, &puts[0])) {
        return false;
    }

    /* With a cut, no message of the new term waits for the leader when it resumes. */
    bool may_cut = (stage->chaos->faults & RAFT_FAULT_BIT(PARTITION)) != 0;
    if (may_cut && !chaos_stage_hit(stage, RAFT_FAULT_PARTITION, stage->leader)) {
        return false;
    }

    return chaos_stage_hit(stage, RAFT_FAULT_PAUSE, stage->leader) &&
           chaos_stage_await_successor(stage) &&
           chaos_requests_write(clients, puts[0].facts.object, &puts[1]);
}

static bool have_reads_ended(struct chaos_stage *, void *context)
{
    const struct situation_clients *clients = context;
    return clients->ended == CHAOS_WAITING;
}

/* An embedded node steps down as soon as its thread runs again, usually before the program's own
 * threads have seen the reads. A scheduler may choose the opposite order, and the freeze forces
 * that order. */
static bool resume_program_first(struct situation_clients *clients)
{
    struct chaos_stage *stage = clients->stage;
    uint64_t ms = chaos_timeout_ms(stage->chaos);
    if (!chaos_stage_freeze_leader(stage)) {
        return false;
    }

    bool goes_on = chaos_stage_revive(stage) &&
                   chaos_stage_await(stage, ms, have_reads_ended, clients) != CHAOS_ENDED;
    return chaos_stage_thaw_leader(stage) && goes_on;
}

static bool resume_old_leader(struct situation_clients *clients)
{
    if (clients->stage->chaos->kind == RAFT_KIND_EMBEDDED) {
        return resume_program_first(clients);
    }
    return chaos_stage_resume_with_requests(clients->stage);
}

static bool read_late(struct situation_clients *clients, enum raft_fault_kind)
{
    struct chaos_stage *stage = clients->stage;
    struct client_request puts[2];
    if (!overwrite_during_pause(clients, puts)) {
        return false;
    }

    for (uint32_t i = 0; i < CHAOS_WAITING; i++) {
        clients->waiting[i] = chaos_requests_make_get(clients, puts[0].facts.object);
    }
    chaos_requests_start_waiting(clients);
    if (!chaos_stage_look(stage) || !resume_old_leader(clients)) {
        return false;
    }

    uint64_t ms = chaos_timeout_ms(stage->chaos);
    clients->end_ms = raft_clock_ms() + 2 * ms;
    if (chaos_stage_await(stage, ms, has_had_its_chance, clients) == CHAOS_ENDED) {
        return false;
    }

    client_pool_stop(&clients->pool);
    stage->row->ms = raft_clock_ms() - stage->fault_ms;
    return judge_late_reads(clients, puts);
}

static bool play_with_clients(struct chaos_stage *stage, enum raft_fault_kind kind,
                              bool (*play)(struct situation_clients *clients,
                                           enum raft_fault_kind kind))
{
    struct situation_clients clients;
    chaos_requests_open(stage, &clients);
    bool has_held = play(&clients, kind);
    chaos_requests_close(&clients);
    return has_held;
}

bool chaos_play_crash_of_all(struct chaos_stage *stage, enum raft_fault_kind kind)
{
    if (!play_with_clients(stage, kind, crash_all)) {
        return false;
    }

    /* With this result, the second part cannot turn the row into "not tried". */
    if (stage->row->result == CHAOS_OPEN) {
        stage->row->result = CHAOS_OK;
        chaos_play_second_vote(stage);
    }
    return true;
}

bool chaos_play_different_logs(struct chaos_stage *stage, enum raft_fault_kind kind)
{
    return play_with_clients(stage, kind, let_logs_differ);
}

bool chaos_play_short_log(struct chaos_stage *stage, enum raft_fault_kind kind)
{
    return play_with_clients(stage, kind, let_short_log_campaign);
}

bool chaos_play_long_log(struct chaos_stage *stage, enum raft_fault_kind kind)
{
    return play_with_clients(stage, kind, let_long_log_campaign);
}

bool chaos_play_late_read(struct chaos_stage *stage, enum raft_fault_kind kind)
{
    return play_with_clients(stage, kind, read_late);
}
