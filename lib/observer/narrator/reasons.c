/* SPDX-License-Identifier: MIT
 *
 * Explains why there is no leader at this moment. raft_reasons_find() tries the explain_*()
 * functions in turn; most of them look at the newest election. SAY appends to the first sentence of
 * the reason, MORE to the second.
 */
#include "narrator/reasons.h"

#include <inttypes.h>
#include <stdio.h>
#include <sys/param.h>

#include "base/text.h"
#include "narrator/say.h"
#include "view/contact.h"
#include "view/traffic.h"

/* A deadline at or above this value means that no timer runs. */
#define NEVER (UINT64_MAX / 2)

#define SAY(...)  raft_text_append(reason->text, sizeof reason->text, __VA_ARGS__)
#define MORE(...) raft_text_append(reason->more, sizeof reason->more, __VA_ARGS__)

/* What is known about the present moment. */
struct present {
    const struct raft_view *view;
    const struct raft_elections *elections;
    uint32_t count; /* candidacies of the newest term */
    const struct raft_candidacy *list[RAFT_NODES_MAX];
};

/* Each one writes the reason, or returns false if it does not apply. There is no leader. */
typedef bool explain_function(const struct present *present, struct raft_reason *reason);
static explain_function explain_unknown, explain_winner, explain_split, explain_candidate,
    explain_timeout;

bool raft_reasons_find(const struct raft_view *view, const struct raft_elections *elections,
                       struct raft_reason *reason)
{
    struct present present = {.view = view, .elections = elections};

    /* Stopped nodes, cut links and bad disks come first: no election helps against them. */
    if (raft_reasons_view(view, reason)) {
        return true;
    }

    if (view->leader != 0 || view->nodes_count == 0) {
        return raft_reasons_frozen(view, reason);
    }

    present.count = raft_elections_newest(elections, present.list);
    return explain_unknown(&present, reason) || explain_winner(&present, reason) ||
           explain_split(&present, reason) || explain_candidate(&present, reason) ||
           explain_timeout(&present, reason);
}

/* Has no message passed between the nodes? The field `sent` is of no use here: it also counts the
 * hello messages between the adapters. */
static bool are_all_silent(const struct raft_view *view)
{
    bool is_silent = !view->frozen;
    for (uint32_t i = 0; i < view->nodes_count; i++) {
        const struct raft_shm_node *record = &view->nodes[i].node;
        is_silent &= raft_view_is_up(&view->nodes[i]) && record->received == 0 &&
                     record->held_out == 0 && !raft_view_knows(&view->nodes[i], RAFT_KNOWN_TERM);
        for (size_t k = 0; k < RAFT_DROP_COUNT; k++) {
            is_silent &= record->dropped[k] == 0;
        }
    }
    return is_silent;
}

static bool explain_foundings(const struct raft_view *view, struct raft_reason *reason)
{
    for (uint32_t i = 0; i < view->nodes_count; i++) {
        if (raft_view_is_up(&view->nodes[i]) && raft_view_has_other_founding(&view->nodes[i])) {
            SAY("The nodes hold data from different foundings.");
            MORE("See MANUAL RECOVERY in raftctl help hosts.");
            return true;
        }
    }
    return false;
}

/* Does a follower name a leader that does not answer? */
static bool names_silent_leader(const struct raft_view *view)
{
    bool is_found = false;
    for (uint32_t i = 0; i < view->nodes_count; i++) {
        const struct raft_view_node *named = raft_view_find(view, view->nodes[i].node.leader);
        is_found |= raft_view_has_role(&view->nodes[i], RAFT_ROLE_FOLLOWER) && named != nullptr &&
                    named->cause.kind == RAFT_SHM_CAUSE_SILENT;
    }
    return is_found;
}

/* Says why the probes of servers show no leader. */
static bool explain_probes(const struct raft_view *view, struct raft_reason *reason)
{
    uint32_t answering = 0;
    uint32_t leaders = 0;
    bool names_other = false;

    for (uint32_t i = 0; i < view->nodes_count; i++) {
        const struct raft_view_node *node = &view->nodes[i];
        if (raft_view_is_up(node) && node->cause.kind != RAFT_SHM_CAUSE_SILENT) {
            answering++;
        }
        names_other |= node->names_other;
        if (raft_view_has_role(node, RAFT_ROLE_LEADER)) {
            leaders++;
        }
    }

    /* Too few answers explain it, unless a node says that it leads and only the voters are
     * unknown. */
    bool lacks_voters = leaders > 0 && raft_view_has_unknown_voters(view);
    if (answering > 0 && answering < view->quorum && !lacks_voters) {
        SAY("The leader is unknown: only %u of %u nodes %s a usable response.", answering,
            view->nodes_count, answering == 1 ? "gives" : "give");
        return true;
    }

    if (raft_view_reads_traffic(view)) {
        SAY("The leader is unknown: the traffic between the nodes does not show it.");
        MORE("See IF NO LEADER APPEARS in raftctl help own-server.");
        return true;
    }

    if (raft_view_can(view, RAFT_CAN_SHOW_AT_ONCE)) { /* There are no probes. */
        return false;
    }

    const char *why = "no probe shows it";
    if (names_other) {
        why = "the reported leader matches no node";
    } else if (leaders > 1) {
        why = "several nodes claim to lead";
    } else if (names_silent_leader(view)) {
        why = "the reported leader does not respond";
    } else if (answering == 0) {
        why = "no node gives a usable response";
    } else if (lacks_voters) {
        why = "the voters are not known";
    }

    SAY("The leader is unknown: %s.", why);
    MORE("%s", raft_view_can(view, RAFT_CAN_SHOW_ROLE)
                   ? "raftctl config shows what the probes read."
                   : "To add a probe, see IF NO LEADER APPEARS in raftctl help own-server.");
    return true;
}

/* For servers and for programs of users, whose leader may not be visible. */
static bool explain_unknown(const struct present *present, struct raft_reason *reason)
{
    if (present->view->health == RAFT_HEALTH_SPLIT) {
        reason->kind = RAFT_REASON_NODES;
        SAY("The nodes belong to different clusters.");
        MORE("See raftctl help servers.");
        return true;
    }

    if (present->view->health != RAFT_HEALTH_UNKNOWN) {
        return false;
    }

    reason->kind = RAFT_REASON_STARTING;
    if (explain_foundings(present->view, reason) || explain_probes(present->view, reason)) {
        return true;
    }

    if (are_all_silent(present->view)) {
        SAY("The nodes have not exchanged any messages since they started.");
        MORE("Your program must send request_vote when its election timer runs out.");
        return true;
    }

    SAY("The leader is unknown.");
    MORE("Does your program send request_vote? If it uses other names, set program_fields "
         "in a cluster file.");

    for (uint32_t i = 0; i < present->view->nodes_count; i++) {
        const struct raft_view_node *node = &present->view->nodes[i];
        if (raft_view_has_role(node, RAFT_ROLE_LEADER) && !node->stale_leader) {
            (void)snprintf(
                reason->text, sizeof reason->text,
                "n%u acts as the leader, but it is not known whether a majority follows it.",
                node->id);
            reason->more[0] = 0;
        }
        if (present->count > 0 || node->node.promised_vote != 0 ||
            present->view->now < 2 * present->view->cluster.election_timeout) {
            reason->more[0] = 0; /* Omits the advice: votes were seen, or are not due yet. */
        }
    }
    return true;
}

static bool explain_winner(const struct present *present, struct raft_reason *reason)
{
    const struct raft_view_node *claimant = raft_view_claimant(present->view);
    if (claimant == nullptr || !raft_view_has_just_won(present->view, claimant)) {
        return false;
    }

    reason->kind = RAFT_REASON_VOTES;
    SAY("n%u has won the election for term %" PRIu64 ".", claimant->id, claimant->node.term);
    MORE("Its first heartbeats have not reached a majority yet.");
    return true;
}

/* Counts the votes granted to a candidate, also those whose messages have not arrived. */
static uint32_t count_granted(const struct raft_view *view, const struct raft_candidacy *candidacy)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < view->nodes_count; i++) {
        enum raft_answer answer = raft_elections_vote(candidacy, &view->nodes[i]);
        if (answer == RAFT_ANSWER_GRANTED || answer == RAFT_ANSWER_COUNTED) {
            count++;
        }
    }
    return count;
}

/* Counts the voters that run and have not voted in this term. */
static uint32_t count_undecided(const struct present *present)
{
    uint32_t left = 0;
    for (uint32_t i = 0; i < present->view->nodes_count; i++) {
        const struct raft_view_node *node = &present->view->nodes[i];
        bool has_voted = false;
        for (uint32_t c = 0; c < present->count; c++) {
            enum raft_answer answer = raft_elections_vote(present->list[c], node);
            has_voted |= answer == RAFT_ANSWER_GRANTED || answer == RAFT_ANSWER_COUNTED;
        }
        if (raft_view_is_up(node) && raft_view_is_voter(node) && !has_voted) {
            left++;
        }
    }
    return left;
}

static bool explain_split(const struct present *present, struct raft_reason *reason)
{
    const struct raft_view *view = present->view;
    uint32_t votes[RAFT_NODES_MAX];
    struct raft_reading_tally tally = {
        .candidates = present->count, .open = count_undecided(present), .quorum = view->quorum};

    for (uint32_t i = 0; i < present->count; i++) {
        const struct raft_candidacy *candidacy = present->list[i];
        if (!raft_elections_has_rival(present->elections, candidacy) || candidacy->is_elected ||
            candidacy->term != view->term) {
            return false;
        }

        votes[i] = count_granted(view, candidacy);
        tally.given += votes[i];
        tally.most = MAX(tally.most, votes[i]);
    }

    if (!raft_reading_is_split(&tally)) {
        return false;
    }

    reason->kind = RAFT_REASON_SPLIT;
    raft_reasons_split(present->list, votes, present->count, view->quorum, reason->text);
    raft_say_retry(RAFT_SPEECH(reason->more), false);
    return true;
}

/* Prefers the record to the events, because a candidate's own vote counts only when it is on disk.
 */
uint32_t raft_reasons_received(const struct raft_view_node *node,
                               const struct raft_candidacy *candidacy)
{
    const struct raft_shm_node *record = &node->node;
    bool is_same_election =
        record->role == RAFT_ROLE_CANDIDATE &&
        (candidacy->has_requested_votes
             ? record->substate == RAFT_SUBSTATE_VOTING && record->term == candidacy->term
             : record->substate == RAFT_SUBSTATE_PRE_VOTE);
    return is_same_election ? (uint32_t)__builtin_popcountll(record->votes_granted)
                            : raft_elections_votes(candidacy, !candidacy->has_requested_votes);
}

/* Counts the answers that a node has sent and the candidate has not got. */
static uint32_t count_in_flight(const struct raft_view *view,
                                const struct raft_candidacy *candidacy)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < view->nodes_count; i++) {
        raft_id id = view->nodes[i].id;
        const struct raft_answered *answer =
            raft_elections_answer(candidacy, id, !candidacy->has_requested_votes);

        /* The voter's record shows only a given vote, so a refusal is known from the events
         * alone. */
        bool is_refusal = answer != nullptr && answer->answer == RAFT_ANSWER_REFUSED;
        bool is_missing =
            is_refusal ? !answer->has_arrived
                       : raft_elections_vote(candidacy, &view->nodes[i]) == RAFT_ANSWER_GRANTED;

        if (id != candidacy->id && is_missing) {
            count++;
        }
    }
    return count;
}

/* Names a voter whose log is more up-to-date, because no retry changes its answer. */
static bool explain_old_log(const struct present *present, const struct raft_candidacy *candidacy,
                            struct raft_reason *reason)
{
    const struct raft_answered *first = nullptr;
    uint32_t count = 0;
    for (uint32_t i = 0; i < candidacy->answers_count; i++) {
        const struct raft_answered *answer = &candidacy->answers[i];
        bool is_log_behind = answer->reason == RAFT_VOTE_REASON_LOG ||
                             raft_last_is_older(candidacy->log, answer->voter_log);
        if (!answer->has_reason || !is_log_behind) {
            continue;
        }

        /* A voter may have refused both the pre-vote and the vote. */
        if (answer !=
            raft_elections_answer(candidacy, answer->voter, !candidacy->has_requested_votes)) {
            continue;
        }

        if (count++ == 0) {
            first = answer;
        }
    }

    if (first == nullptr) {
        return false;
    }

    char why[RAFT_REASONS_TEXT];
    raft_reasons_refusal(present->elections, candidacy, first, why, sizeof why);
    if (count == 1) {
        MORE("n%u refuses: %s.", first->voter, why);
    } else {
        MORE("%u voters refuse, such as n%u: %s.", count, first->voter, why);
    }
    return true;
}

static void write_candidate(const struct present *present, const struct raft_candidacy *candidacy,
                            struct raft_reason *reason)
{
    const struct raft_view *view = present->view;
    uint32_t counted = raft_reasons_received(raft_view_find(view, candidacy->id), candidacy);
    uint32_t sent = count_in_flight(view, candidacy);
    const char *pre = candidacy->has_requested_votes ? "" : "pre-";

    reason->kind = RAFT_REASON_VOTES;
    if (sent > 0) {
        SAY("n%u has %u %svote%s for term %" PRIu64 " and needs %u; %u response%s pending.",
            candidacy->id, counted, pre, raft_plural(counted), candidacy->term, view->quorum, sent,
            raft_plural(sent));
    } else {
        SAY("n%u asks for %s term %" PRIu64 ": it has %u and needs %u.", candidacy->id,
            candidacy->has_requested_votes ? "votes in" : "pre-votes for", candidacy->term, counted,
            view->quorum);
    }

    if (explain_old_log(present, candidacy, reason)) {
        MORE("%s", candidacy->has_requested_votes
                       ? ""
                       : " A pre-vote asks who would vote, without beginning a term.");
        return;
    }

    if (!candidacy->has_requested_votes) {
        MORE("Pre-vote: the term begins only if a majority would vote for it.");
    } else if (counted == 0) {
        MORE("Its own vote counts once it is written to disk.");
    }
}

/* Describes the running candidate with the most votes, if its election has not ended. */
static bool explain_candidate(const struct present *present, struct raft_reason *reason)
{
    const struct raft_candidacy *best = nullptr;
    uint32_t most = 0;
    for (uint32_t i = 0; i < present->count; i++) {
        const struct raft_candidacy *candidacy = present->list[i];
        const struct raft_view_node *node = raft_view_find(present->view, candidacy->id);
        uint32_t given = count_granted(present->view, candidacy);
        if (node != nullptr && raft_view_is_up(node) && raft_view_knows(node, RAFT_KNOWN_VOTE) &&
            candidacy->end == 0 && given > most) {
            best = candidacy;
            most = given;
        }
    }

    if (best != nullptr) {
        write_candidate(present, best, reason);
    }
    return best != nullptr;
}

static void explain_previous_leader(const struct raft_elected *leader, struct raft_reason *reason)
{
    bool is_down = leader->ending.kind == RAFT_ENDING_PROCESS;
    if (leader->ending.kind == RAFT_ENDING_STEPPED_DOWN) {
        raft_say_step_down(RAFT_SPEECH(reason->more), leader->id, leader->term, true);
        MORE(" %s", raft_reasons_step_down(1 + (uint64_t)leader->ending.reason));
    } else if (is_down || leader->ending.kind == RAFT_ENDING_PAUSED) {
        MORE("n%u led term %" PRIu64 " until it %s.", leader->id, leader->term,
             is_down ? "went down" : "was paused");
    } else {
        MORE("Each node waits for a random election timeout.");
    }
}

static bool is_repairing_voter(const struct raft_view_node *node)
{
    return raft_view_is_up(node) && raft_view_is_voter(node) && node->node.lost != 0;
}

/* Will this node start an election when its timer ends? */
static bool awaits_timeout(const struct raft_view *view, const struct raft_view_node *node)
{
    if (!raft_view_is_up(node) || !node->has_record || !raft_view_is_voter(node)) {
        return false;
    }

    /* A node that repairs its log starts no election. */
    if (is_repairing_voter(node)) {
        return false;
    }

    /* Time goes on for the others, but not for a node that is frozen alone. */
    if (node->frozen && !view->frozen) {
        return false;
    }

    return node->node.election_deadline != 0 && node->node.election_deadline < NEVER;
}

/* Returns the voter whose election timer ends first; nullptr = none has a timer. */
static const struct raft_view_node *find_first_timer(const struct raft_view *view)
{
    const struct raft_view_node *first = nullptr;
    for (uint32_t i = 0; i < view->nodes_count; i++) {
        const struct raft_view_node *node = &view->nodes[i];
        if (!awaits_timeout(view, node)) {
            continue;
        }

        if (first == nullptr || node->node.election_deadline < first->node.election_deadline) {
            first = node;
        }
    }

    return first;
}

static void explain_missing_timers(const struct raft_view *view, struct raft_reason *reason)
{
    bool has_repairing = false;
    bool has_unknown_timer = false;
    for (uint32_t i = 0; i < view->nodes_count; i++) {
        const struct raft_view_node *node = &view->nodes[i];
        has_repairing |= is_repairing_voter(node);
        has_unknown_timer |= raft_view_is_up(node) && !raft_view_knows(node, RAFT_KNOWN_TIMER);
    }

    if (has_repairing) {
        reason->kind = RAFT_REASON_NODES;
        SAY("No leader, and a node under repair cannot start an election.");
        MORE("If no node has the lost entries, see --accept-loss in raftctl help troubleshooting.");
        return;
    }

    /* A missing timer is a sign of a start only in a node that shows its timers. */
    reason->kind = RAFT_REASON_STARTING;
    SAY("%s", has_unknown_timer ? "No leader is known." : "The nodes are starting.");
}

/* Names the voter whose election timer ends first. This explanation always applies. */
static bool explain_timeout(const struct present *present, struct raft_reason *reason)
{
    enum { REAL_RATE_PPM = 1000000 };
    const struct raft_view *view = present->view;
    const struct raft_view_node *first = find_first_timer(view);
    if (first == nullptr) {
        explain_missing_timers(view, reason);
        return true;
    }

    uint64_t deadline_us = first->node.election_deadline;
    uint64_t left_us = deadline_us > view->now ? deadline_us - view->now : 0;
    reason->kind = RAFT_REASON_TIMEOUT;
    bool is_slow = view->rate != 0 && view->rate < REAL_RATE_PPM;
    SAY("No heartbeats: n%u starts an election in %" PRIu64 " ms%s.", first->id, left_us / 1000,
        is_slow ? " of slowed time" : "");
    explain_previous_leader(&present->elections->leader, reason);
    return true;
}
