/* SPDX-License-Identifier: MIT
 *
 * Explains from a view alone why a cluster cannot work, or which node has trouble (reasons.h).
 * raft_reasons_view() tries the explain_*() functions in turn, and the first that applies wins.
 */
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "base/text.h"
#include "narrator/reasons.h"
#include "raft/config.h"
#include "view/needs.h"
#include "view/round_trip.h"

/* Each one writes the reason, or returns false if it does not apply. */
typedef bool explain_function(const struct raft_view *view, struct raft_reason *reason);
static explain_function explain_lost_data, explain_down, explain_unable_majority, explain_cut,
    explain_slow_links, explain_voters, explain_other_trouble, explain_application;

bool raft_reasons_view(const struct raft_view *view, struct raft_reason *reason)
{
    *reason = (struct raft_reason){.kind = RAFT_REASON_NONE};
    if (!raft_view_has_votes(view)) {
        return explain_application(view, reason);
    }

    return view->nodes_count > 0 &&
           (explain_lost_data(view, reason) || explain_down(view, reason) ||
            explain_unable_majority(view, reason) || explain_cut(view, reason) ||
            explain_slow_links(view, reason) || explain_voters(view, reason) ||
            explain_other_trouble(view, reason));
}

bool raft_reasons_frozen(const struct raft_view *view, struct raft_reason *reason)
{
    *reason = (struct raft_reason){.kind = RAFT_REASON_NONE};
    if (!view->frozen || view->nodes_count == 0) {
        return false;
    }
    *reason = (struct raft_reason){.kind = RAFT_REASON_FROZEN,
                                   .text = "Time is frozen: messages and writes are held."};
    return true;
}

/* Always returns true, so that an explain function can return its result. */
[[gnu::format(printf, 3, 4)]]
static bool set_reason(struct raft_reason *reason, enum raft_reason_kind kind, const char *format,
                       ...)
{
    va_list list;
    reason->kind = kind;
    va_start(list, format);
    (void)vsnprintf(reason->text, sizeof reason->text, format, list); /* It may be cut. */
    va_end(list);
    return true;
}

static void set_advice(struct raft_reason *reason, const char *more)
{
    (void)snprintf(reason->more, sizeof reason->more, "%s", more);
}

/* Adds the node at this position, from 1, to a list that shows three names. */
static void add_name(char *names, size_t bytes, uint32_t position, raft_id id)
{
    if (position <= 3) {
        raft_text_join(names, bytes, ", ", "n%u", id);
    } else if (position == 4) {
        raft_text_append(names, bytes, " ...");
    }
}

/* If the quorum is missing, names the voters whose data is lost or is a copy. */
static bool explain_lost_data(const struct raft_view *view, struct raft_reason *reason)
{
    char names[64] = "";
    uint32_t voteless = 0;
    bool has_copy = false;
    uint32_t working_voters = 0;
    bool can_return = false;
    bool has_silent = false;

    for (uint32_t i = 0; i < view->nodes_count && !view->has_quorum; i++) {
        const struct raft_view_node *node = &view->nodes[i];
        if (raft_view_is_voter(node)) {
            if (raft_view_lacks_vote(node)) {
                add_name(names, sizeof names, ++voteless, node->id);
                has_copy |= node->node.waiting == RAFT_SHM_WAITS_AS_COPY;
            }
            if (raft_view_is_up(node) && !raft_view_lacks_vote(node)) {
                working_voters++;
            }
            has_silent |= node->is_silent;
            can_return |=
                !raft_view_is_up(node) && node->service.exit_code != RAFT_SHM_EXIT_CORRUPT;
        }
    }

    if (voteless == 0) {
        return false;
    }

    /* Stopped voters with intact data can still make a quorum, so starting them is the safe way
     * out. */
    if (can_return && !has_copy) {
        set_advice(reason, "The other voters must elect a leader: bring them back.");
    } else {
        set_advice(reason, "The last lines of raftctl status say what to do.");
    }

    return set_reason(
        reason, RAFT_REASON_DOWN,
        "%s %s no vote (%s data is lost, or may be a copy): %s%u can vote, %u needed.", names,
        voteless > 1 ? "have" : "has", voteless > 1 ? "their" : "its", has_silent ? "at most " : "",
        working_voters, view->quorum);
}

/* Says that too few nodes are up, and quotes why one voter did not start or has ended. */
static bool explain_down(const struct raft_view *view, struct raft_reason *reason)
{
    bool has_unknown_voters = raft_view_has_unknown_voters(view);
    bool may_have_quorum =
        view->up > view->nodes_count / 2 || (view->up > 0 && view->health != RAFT_HEALTH_NO_LEADER);

    /* Without known voters, a majority of all nodes or a health other than "no leader" must do as a
     * sign of a quorum. */
    if (has_unknown_voters ? may_have_quorum : view->has_quorum) {
        return false;
    }

    for (uint32_t i = 0; i < view->nodes_count && reason->more[0] == '\0'; i++) {
        const struct raft_view_node *node = &view->nodes[i];
        if (!raft_view_is_up(node) && raft_view_is_voter(node) &&
            node->service.failure[0] != '\0') {
            (void)snprintf(reason->more, sizeof reason->more, "n%u: %s", node->id,
                           node->service.failure);
            reason->node = node->id;
        }
    }

    if (has_unknown_voters) {
        return set_reason(reason, RAFT_REASON_DOWN,
                          "%u of %u nodes are up, and the quorum is not known.", view->up,
                          view->nodes_count);
    }

    return set_reason(
        reason, RAFT_REASON_DOWN, "%u of %u %s are up, a quorum is %u%s.", view->voters_up,
        view->voters, view->nodes_count != view->voters ? "voters" : "nodes", view->quorum,
        view->joint ? ", and a majority of the outgoing members" : raft_view_premise(view));
}

/* -- disks and networks -------------------------------------------------------------------------*/

/* Does the node's trouble keep it out of an election or a commit? A slow disk counts only while
 * there is no leader, because it only delays commits. */
static bool is_unable(const struct raft_view *view, const struct raft_view_node *node)
{
    switch (node->cause.kind) {
    case RAFT_SHM_CAUSE_DISK_HANGS:
    case RAFT_SHM_CAUSE_DISK_FULL:
    case RAFT_SHM_CAUSE_NETWORK:
    case RAFT_SHM_CAUSE_NO_VOTE:
    case RAFT_SHM_CAUSE_FOREIGN:
        return true;
    case RAFT_SHM_CAUSE_DISK_SLOW:
    case RAFT_SHM_CAUSE_TOLD:
        return view->leader == 0;
    case RAFT_SHM_CAUSE_REPAIRS: /* It may vote. */
    case RAFT_SHM_CAUSE_SILENT:  /* The other nodes may reach it. */
    case RAFT_SHM_CAUSE_APART:
    case RAFT_SHM_CAUSE_JOINS:
    case RAFT_SHM_CAUSE_OVERLOAD:
    case RAFT_SHM_CAUSE_WAITS:
    case RAFT_SHM_CAUSE_NONE:
    case RAFT_SHM_CAUSE_COUNT:
        break;
    }
    return false;
}

/* Names up to three nodes that share the worst cause, and quotes the cause of the first one. The
 * kinds of causes are ordered worst first (shm/cause.h). */
static bool describe_worst_cause(const struct raft_view *view, enum raft_reason_kind kind,
                                 struct raft_reason *reason)
{
    const struct raft_view_node *worst = nullptr;
    char names[64] = "";
    uint32_t count = 0;

    for (uint32_t i = 0; i < view->nodes_count; i++) {
        const struct raft_view_node *node = &view->nodes[i];
        if (raft_view_is_up(node) && node->cause.kind != RAFT_SHM_CAUSE_NONE &&
            (worst == nullptr || node->cause.kind < worst->cause.kind)) {
            worst = node;
        }
    }

    if (worst == nullptr) {
        return false;
    }

    for (uint32_t i = 0; i < view->nodes_count; i++) {
        const struct raft_view_node *node = &view->nodes[i];
        /* For advice, and for SILENT and the kinds after it, the texts must be equal too. */
        bool is_general = node->cause.kind < RAFT_SHM_CAUSE_SILENT &&
                          !raft_shm_cause_has_advice(&node->cause, &node->node);
        bool is_same = node->cause.kind == worst->cause.kind &&
                       (is_general || strcmp(node->cause.text, worst->cause.text) == 0);
        if (raft_view_is_up(node) && is_same) {
            add_name(names, sizeof names, ++count, node->id);
        }
    }

    set_advice(reason, worst->cause.more);
    reason->node = worst->id;
    return set_reason(reason, kind, "%s: %s", names, worst->cause.text);
}

static bool explain_unable_majority(const struct raft_view *view, struct raft_reason *reason)
{
    uint32_t working_voters = 0;
    for (uint32_t i = 0; i < view->nodes_count; i++) {
        const struct raft_view_node *node = &view->nodes[i];
        if (raft_view_is_up(node) && raft_view_is_voter(node) && !is_unable(view, node)) {
            working_voters++;
        }
    }
    return working_voters < view->quorum && describe_worst_cause(view, RAFT_REASON_NODES, reason);
}

/* For servers whose members have changed, or may have changed unseen. */
static bool explain_voters(const struct raft_view *view, struct raft_reason *reason)
{
    if (raft_view_has_different_voters(view)) {
        set_advice(reason, "raftctl config shows what the probes read.");
        return set_reason(reason, RAFT_REASON_STARTING,
                          "The nodes report different voters, so the quorum is not known.");
    }

    for (uint32_t i = 0; i < view->nodes_count && view->leader == 0; i++) {
        if (view->nodes[i].stale_leader && !raft_view_can(view, RAFT_CAN_SHOW_VOTERS) &&
            raft_view_knows_voters(view)) {
            return set_reason(reason, RAFT_REASON_STARTING,
                              "n%u claims to lead, but no majority is seen to follow it%s.",
                              view->nodes[i].id, raft_view_premise(view));
        }
    }
    return false;
}

static bool explain_other_trouble(const struct raft_view *view, struct raft_reason *reason)
{
    return view->leader != 0 && describe_worst_cause(view, RAFT_REASON_NODE, reason);
}

/* -- applications -------------------------------------------------------------------------------*/

static bool explain_rivals(const struct raft_view *view, struct raft_reason *reason)
{
    char names[64] = "";
    uint32_t count = 0;
    for (uint32_t i = 0; i < view->nodes_count; i++) {
        if (raft_view_has_role(&view->nodes[i], RAFT_ROLE_LEADER)) {
            add_name(names, sizeof names, ++count, view->nodes[i].id);
        }
    }

    return count > 1 &&
           set_reason(reason, RAFT_REASON_NODE, "%u nodes say that they lead: %s.", count, names);
}

static bool name_lack(const struct raft_view_node *node, struct raft_reason *reason)
{
    char text[RAFT_REASONS_TEXT];
    raft_view_describe_lack(&node->lack, node->id, false, text, sizeof text);
    return set_reason(reason, RAFT_REASON_CUT, "%s.", text);
}

static bool explain_cut_follower(const struct raft_view *view, struct raft_reason *reason)
{
    for (uint32_t i = 0; i < view->nodes_count; i++) {
        if (view->nodes[i].lack.kind == RAFT_SHM_LACKS_LINK) {
            return name_lack(&view->nodes[i], reason);
        }
    }
    return false;
}

/* Names what the leader lacks, or without one what every running node lacks. */
static bool explain_lack(const struct raft_view *view, struct raft_reason *reason)
{
    const struct raft_view_node *best = raft_view_find(view, view->leader);
    for (uint32_t i = 0; i < view->nodes_count && view->leader == 0; i++) {
        const struct raft_view_node *node = &view->nodes[i];
        if (raft_view_is_up(node) && (best == nullptr || node->lack.kind < best->lack.kind)) {
            best = node;
        }
    }

    return best != nullptr && best->lack.kind != RAFT_SHM_LACKS_NOTHING && name_lack(best, reason);
}

/* Without a leader, it always finds a reason. */
static bool explain_application(const struct raft_view *view, struct raft_reason *reason)
{
    if (explain_rivals(view, reason) || explain_lack(view, reason)) {
        return true;
    }

    if (view->leader != 0) {
        return explain_other_trouble(view, reason) || explain_cut_follower(view, reason);
    }

    if (view->up == 0) {
        return set_reason(reason, RAFT_REASON_DOWN, "No node is up.");
    }

    if (view->health == RAFT_HEALTH_UNKNOWN) {
        set_advice(reason, "raftctl config shows what the probes read. Use the field roles to map "
                           "a word to leader or follower.");
        return set_reason(reason, RAFT_REASON_STARTING,
                          "The leader is unknown: not every node shows its role.");
    }

    return set_reason(reason, RAFT_REASON_TIMEOUT, "No running node says that it leads.");
}

/* -- links --------------------------------------------------------------------------------------*/

/* Is the node frozen while the cluster's clock runs? It then processes nothing. */
static bool is_frozen_alone(const struct raft_view *view, const struct raft_view_node *node)
{
    return node->frozen && !view->frozen;
}

uint32_t raft_reasons_reached(const struct raft_view *view, const struct raft_view_node *node,
                              uint32_t half)
{
    struct raft_reach reach;
    raft_view_reach(view, &reach);
    if (!raft_view_lacks_vote(node)) {
        raft_reach_enable(&reach, node->id);
    }
    return raft_reach_count(&reach, node->id, half);
}

/* Names the majority that is missing. A joint configuration needs two. ways: " both ways" or "". */
static bool describe_missing_majority(const struct raft_view *view, const char *ways,
                                      struct raft_reason *reason)
{
    const struct raft_view_node *leader = raft_view_find(view, view->leader);
    const char *noun = view->nodes_count != view->voters ? "voters" : "nodes";
    uint32_t old = raft_config_count(&view->config, RAFT_MEMBER_OLD_VOTER);

    if (leader == nullptr && old != 0) {
        return set_reason(reason, RAFT_REASON_CUT,
                          "No node reaches %u of %u new and %u of %u old voters%s.", view->quorum,
                          view->voters, old / 2 + 1, old, ways);
    }

    if (leader == nullptr) {
        return set_reason(reason, RAFT_REASON_CUT,
                          "No node reaches %u of %u %s%s, as a leader must%s.", view->quorum,
                          view->voters, noun, ways, raft_view_premise(view));
    }

    if (!raft_view_is_up(leader) || is_frozen_alone(view, leader)) {
        return set_reason(reason, RAFT_REASON_CUT, "n%u leads, but it is %s.", leader->id,
                          raft_view_is_up(leader) ? "frozen" : raft_view_process_name(leader));
    }

    /* A leader that reaches enough new voters can only lack the old ones of a joint
     * configuration. */
    uint32_t reached = raft_reasons_reached(view, leader, RAFT_MEMBER_VOTER);
    if (reached >= view->quorum) {
        return set_reason(reason, RAFT_REASON_CUT,
                          "n%u reaches %u of %u old voters%s, a commit needs %u.", leader->id,
                          raft_reasons_reached(view, leader, RAFT_MEMBER_OLD_VOTER), old, ways,
                          old / 2 + 1);
    }

    return set_reason(reason, RAFT_REASON_CUT, "n%u reaches %u of %u %s%s, a commit needs %u%s.",
                      leader->id, reached, view->voters, noun, ways, view->quorum,
                      raft_view_premise(view));
}

/* Applies if no possible leader reaches a majority, because of cut links or stopped nodes. */
static bool explain_cut(const struct raft_view *view, struct raft_reason *reason)
{
    uint32_t running = 0;
    bool is_one_way = false;

    if (raft_view_has_unknown_voters(view)) {
        return false;
    }

    struct raft_reach reach;
    raft_view_reach(view, &reach);

    for (uint32_t i = 0; i < view->nodes_count; i++) {
        const struct raft_view_node *node = &view->nodes[i];
        for (const struct raft_view_node *other = view->nodes; other < node; other++) {
            is_one_way |= raft_cuts_has(&reach.cuts, node->id, other->id) !=
                          raft_cuts_has(&reach.cuts, other->id, node->id);
        }

        bool votes = (node->member & RAFT_MEMBER_VOTER) != 0;
        bool runs = raft_view_is_up(node) && !node->is_silent && !is_frozen_alone(view, node);
        if (votes && runs) {
            running++;
        }

        /* While there is a leader only its own reach counts, because no other node can commit. */
        bool can_lead = view->leader == 0 ? raft_view_is_voter(node) : node->id == view->leader;
        if (can_lead && raft_view_is_up(node) && !is_frozen_alone(view, node) &&
            raft_reach_has_majority(&reach, node->id)) {
            return false;
        }
    }

    if (running < view->voters) {
        (void)snprintf(reason->more, sizeof reason->more, "%s%u of %u voters %s up.",
                       running < view->quorum ? "Only " : "", running, view->voters,
                       running == 1 ? "is" : "are");
    }

    return describe_missing_majority(view, is_one_way ? " both ways" : "", reason);
}

/* Applies also while there is a leader, because leaders come and go on such links. */
static bool explain_slow_links(const struct raft_view *view, struct raft_reason *reason)
{
    raft_time round_trip = raft_round_trip_to_majority(view);
    if (!raft_round_trip_is_too_long(view, round_trip)) {
        return false;
    }

    reason->kind = RAFT_REASON_SLOW;
    raft_round_trip_text(view, round_trip, reason->text, sizeof reason->text);
    if (view->leader != 0) {
        raft_text_format(reason->more, sizeof reason->more,
                         "n%u leads, but the responses of a majority reach it late.", view->leader);
    } else {
        set_advice(reason, "The nodes respond, but too late for a leader to last.");
    }
    return true;
}
