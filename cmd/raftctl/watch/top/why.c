/* SPDX-License-Identifier: MIT
 *
 * Writes the dashboard's line that explains the state of the cluster. A scene is the state of all
 * nodes at one moment, from which recording/scene.h makes sentences.
 */
#include "top/why.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/text.h"
#include "faults/kinds.h"
#include "narrator/reasons.h"
#include "top/frame.h"
#include "top/log_scale.h"
#include "view/fields.h"

/* Otherwise the logs were read at different times. */
static bool has_logs_of_one_moment(const struct top_model *model)
{
    return model->view.frozen || model->moment != nullptr;
}

static void set_text(struct top_why *why, uint8_t colour, const char *text, const char *more)
{
    why->style = colour | TOP_BOLD;
    raft_text_format(why->text, sizeof why->text, "%s", text);
    snprintf(why->more, sizeof why->more, "%s", more);
}

/* Adds a node to the scene. Returns false if the term of an uncommitted entry is not known. */
static bool add_node(const struct top_model *model, const struct raft_view_node *node,
                     struct raft_scene *scene)
{
    const struct top_log *log = &model->details.logs[node->slot];
    const struct raft_runs *runs = &log->runs;
    struct raft_scene_node *scene_node = raft_scene_take(scene, node->id);
    scene_node->votes = (node->member & RAFT_MEMBER_VOTER) != 0 && !raft_view_lacks_vote(node);
    scene_node->learns = !scene_node->votes && node->member != 0;
    scene_node->is_frozen = node->frozen;
    scene_node->side = raft_sides_side(&model->sides, node->id);
    scene_node->unknown = node->node.unknown;
    scene_node->term = node->node.term;
    scene_node->commit = node->node.commit;

    if (node->process == RAFT_SHM_PROCESS_PAUSED) {
        scene_node->role = RAFT_SCENE_PAUSED;
    } else if (!raft_view_is_up(node)) {
        scene_node->role = RAFT_SCENE_DOWN;
    } else if (node->id == model->view.leader) {
        scene_node->role = RAFT_SCENE_LEADER;
    } else {
        scene_node->role = RAFT_SCENE_FOLLOWER;
    }

    for (uint32_t i = 0;
         i < runs->count && has_logs_of_one_moment(model) && log->state == TOP_LOG_CURRENT; i++) {
        const struct raft_run *run = &runs->list[i];
        raft_scene_append(scene_node, run->first, run->term,
                          raft_runs_end(runs, i) - run->first + 1);
    }
    raft_scene_forget_terms(scene_node);

    if (node->node.last == 0) {
        return true;
    }
    return log->state == TOP_LOG_CURRENT && runs->count > 0 &&
           runs->list[0].first <= model->view.commit + 1;
}

/* Writes one sentence for the nodes in `places`, which have the same conflict. */
static void name_conflict(const struct raft_view *view, const struct raft_conflict *conflict,
                          uint64_t places, struct top_why *why)
{
    raft_id ids[RAFT_NODES_MAX];
    for (uint32_t i = 0; i < view->nodes_count; i++) {
        ids[i] = view->nodes[i].id;
    }

    char entries[64];
    bool is_one = conflict->count == 1;
    snprintf(entries, sizeof entries, is_one ? "Entry %" PRIu64 : "Entries %" PRIu64 "-%" PRIu64,
             conflict->first, conflict->first + conflict->count - 1);

    /* In Figure 8 of the Raft paper the leader dies first, and such an entry wins. */
    raft_text_append(why->more, sizeof why->more,
                     "%s of %s conflict%s with the leader's log. n%u replaces %s if its appends "
                     "arrive. ",
                     entries,
                     raft_text_nodes(ids, view->nodes_count, places, RAFT_NODES_SENTENCE).text,
                     is_one ? "s" : "", view->leader, is_one ? "it" : "them");
}

static void name_conflicts(const struct top_model *model, struct top_why *why)
{
    const struct raft_view *view = &model->view;
    struct raft_conflict conflicts[RAFT_NODES_MAX];
    for (uint32_t i = 0; i < view->nodes_count; i++) {
        conflicts[i] = top_details_conflict(&model->details, view, &view->nodes[i]);
    }

    uint64_t named = 0;
    for (uint32_t i = 0; i < view->nodes_count; i++) {
        if (conflicts[i].first == 0 || (named >> i & 1) != 0) {
            continue;
        }

        uint64_t places = 0;
        for (uint32_t other = i; other < view->nodes_count; other++) {
            if (conflicts[other].first == conflicts[i].first &&
                conflicts[other].count == conflicts[i].count) {
                places |= UINT64_C(1) << other;
            }
        }
        name_conflict(view, &conflicts[i], places, why);
        named |= places;
    }
}

static void name_stale(const struct raft_view *view, struct top_why *why)
{
    for (uint32_t i = 0; i < view->nodes_count; i++) {
        if (view->nodes[i].stale_leader) {
            raft_text_append(why->more, sizeof why->more, "n%u still believes that it leads. ",
                             view->nodes[i].id);
        }
    }
}

/* A leader that is cut off soon steps down, and then looks like any other node. */
static void name_former_leader(const struct top_model *model, struct top_why *why)
{
    const struct raft_failover *last = raft_failovers_present(&model->timeline.failovers);
    if (last == nullptr || last->cause != RAFT_FAILOVER_CUT_OFF || model->moment != nullptr) {
        return;
    }

    const struct raft_view *view = &model->view;
    const struct raft_view_node *node = raft_view_find(view, last->old_leader.id);
    if (node != nullptr && !node->stale_leader &&
        raft_faults_is_cut(&view->faults, view->now, view->leader, node->id)) {
        raft_text_append(why->more, sizeof why->more, "n%u led until it was cut off. ", node->id);
    }
}

/* Returns the entry that the leader would have to send to a node, if it sends a snapshot instead;
 * else 0. */
static raft_index find_compacted(const struct raft_view_node *leader,
                                 const struct raft_view_node *node)
{
    for (uint32_t i = 0; i < leader->node.peers_count && i < RAFT_NODES_MAX; i++) {
        if (leader->node.peers[i].id == node->id &&
            leader->node.peers[i].state == RAFT_PROGRESS_SNAPSHOT) {
            return leader->node.peers[i].next;
        }
    }
    return 0;
}

/* Returns what keeps the leader's entries from a node; nullptr = nothing is known to. */
static const char *find_obstacle(const struct raft_view *view, const struct raft_view_node *node)
{
    if (node->process == RAFT_SHM_PROCESS_PAUSED) {
        return "it is paused";
    }
    if (node->frozen && !view->frozen) {
        return "it is frozen";
    }
    if (raft_faults_is_cut(&view->faults, view->now, view->leader, node->id) ||
        raft_faults_is_cut(&view->faults, view->now, node->id, view->leader)) {
        return "it is cut off from the leader";
    }

    struct raft_link link;
    if (!raft_view_link(view, view->leader, node->id, &link) &&
        !raft_view_link(view, node->id, view->leader, &link)) {
        return nullptr;
    }
    if (link.quality[RAFT_LINK_LOSS] != 0 || link.quality[RAFT_LINK_CORRUPT] != 0) {
        return "its link to the leader loses messages";
    }
    if (link.quality[RAFT_LINK_BANDWIDTH] != 0) {
        return "its link to the leader has little bandwidth";
    }
    return link.quality[RAFT_LINK_DELAY] != 0 ? "its link to the leader is slow"
                                              : "its link to the leader has a fault";
}

/* Says how far a node lags and why. Returns false if it keeps up, or if another sentence is about
 * it. */
static bool name_lag(const struct top_model *model, const struct raft_view_node *leader,
                     const struct raft_view_node *node, struct top_why *why)
{
    const struct raft_view *view = &model->view;
    if (raft_view_is_down(node) || node->stale_leader || node->member == 0 ||
        node->node.last >= leader->node.commit) {
        return false;
    }

    const struct raft_conflict difference = top_details_conflict(&model->details, view, node);
    if (difference.first != 0 || difference.missing == 0) {
        return false;
    }

    /* Under load, some entries are always on their way. */
    const char *obstacle = find_obstacle(view, node);
    raft_index compacted = find_compacted(leader, node);
    if (obstacle == nullptr && compacted == 0 && difference.missing <= TOP_BUSY_LAG_MAX) {
        return false;
    }

    raft_text_append(why->more, sizeof why->more, "n%u is %" PRIu64 " entr%s behind%s%s. ",
                     node->id, difference.missing, difference.missing == 1 ? "y" : "ies",
                     obstacle != nullptr ? ", because " : "", obstacle != nullptr ? obstacle : "");

    if (compacted != 0) {
        char text[RAFT_SHM_TEXT];
        raft_node_trace_text(RAFT_TRACE_SNAPSHOT_OFFERED, node->id, 0, compacted, text,
                             sizeof text);
        raft_text_append(why->more, sizeof why->more, "n%u %s. ", leader->id, text);
    }
    return true;
}

/* Is there a fault of this scope that cuts no link? */
static bool has_fault_of(const struct raft_faults *faults, enum raft_fault_scope scope)
{
    bool is_found = false;
    for (uint64_t left = faults->shaping & raft_faults_of_nodes(faults); left != 0;
         left &= left - 1) {
        is_found |= raft_fault_scope_stored(faults->list[__builtin_ctzll(left)].kind) == scope;
    }
    return is_found;
}

/* There is a leader that can commit. Explains the logs, or else which nodes are its majority. */
static void explain_leader(const struct top_model *model, struct top_why *why)
{
    const struct raft_view *view = &model->view;
    struct raft_scene scene = {.hides_majorities = view->joint || !raft_view_knows_voters(view),
                               .assumes_voters = !raft_view_can(view, RAFT_CAN_SHOW_VOTERS)};
    struct raft_scene_sentence sentence = {.text = ""};
    struct raft_sides sides;
    char headline[RAFT_FIELD_TEXT_BYTES];

    /* A scene knows the sides of a partition, but no single links. */
    bool has_cut_links =
        raft_sides_of_network(&view->faults, view->now, &sides) && sides.count == 0;
    bool is_scene_complete = !has_cut_links;

    for (uint32_t i = 0; i < view->nodes_count; i++) {
        is_scene_complete &= add_node(model, &view->nodes[i], &scene);
    }

    if (is_scene_complete && has_logs_of_one_moment(model)) {
        raft_scene_explain(&scene, &sentence);
    }
    bool explains_logs = sentence.text[0] != '\0';
    if (!explains_logs) {
        raft_scene_explain_majority(&scene, &sentence);
    }

    const struct raft_view_node *leader = raft_view_find(view, view->leader);
    bool has_term = raft_view_knows(leader, RAFT_KNOWN_TERM);
    raft_fields_format(has_term ? "{id} leads term {term}." : "{id} leads.", view, leader,
                       headline);
    set_text(why, TOP_PLAIN, headline, has_cut_links ? "Some links are cut. " : "");
    name_stale(view, why);
    name_former_leader(model, why);
    if (!explains_logs) {
        name_conflicts(model, why);
    }

    bool has_lag = false;
    for (uint32_t i = 0; i < view->nodes_count; i++) {
        has_lag |= name_lag(model, leader, &view->nodes[i], why);
    }

    /* A lag says more than the number of voters, but less than a sentence about an entry or about
     * the sides of a partition. */
    bool is_specific = explains_logs
                           ? sentence.focus.index != 0 || sentence.claim == RAFT_CLAIM_CONFLICT
                           : model->sides.count > 0;
    if (has_lag && !is_specific) {
        return;
    }

    if (!has_lag && has_fault_of(&view->faults, RAFT_FAULT_OF_LINKS)) {
        raft_text_append(why->more, sizeof why->more, "Some links are slow or unreliable. ");
    }
    if (has_fault_of(&view->faults, RAFT_FAULT_OF_DISKS)) {
        raft_text_append(why->more, sizeof why->more, "Some disks have a fault. ");
    }
    if (has_fault_of(&view->faults, RAFT_FAULT_OF_CLOCKS)) {
        raft_text_append(why->more, sizeof why->more, "Some clocks are wrong. ");
    }
    raft_text_append(why->more, sizeof why->more, "%s", sentence.text);
}

/* Returns false if no writes are known to wait at the leader. */
static bool explain_stall(const struct top_model *model, struct top_why *why)
{
    const struct raft_outage_list list = raft_timeline_outages(&model->timeline, &model->view);
    const struct raft_outage *present = raft_outage_find_present(&list);
    if (present == nullptr || !present->cause.is_stall ||
        present->cause.leader != model->view.leader || model->view.frozen ||
        model->moment != nullptr) {
        return false;
    }

    char cause[RAFT_OUTAGE_TEXT];
    char text[RAFT_OUTAGE_TEXT + 64];
    raft_outage_describe_cause(present, cause);
    snprintf(text, sizeof text, "n%u leads, but writes wait: %s.", present->cause.leader, cause);
    set_text(why, TOP_RED, text, "");
    return true;
}

/* Names the keys that let the first stopped voter run again. */
static void advise_start(const struct top_model *model, char *text, size_t bytes)
{
    char targets[TOP_COMMAND_BYTES];
    bool has_tags = top_model_targets(model, targets, sizeof targets);

    for (uint32_t i = 0; i < model->view.nodes_count && text[0] == '\0'; i++) {
        const struct raft_view_node *node = &model->view.nodes[i];
        bool is_paused = node->process == RAFT_SHM_PROCESS_PAUSED;

        if (raft_view_is_voter(node) && (is_paused || node->process == RAFT_SHM_PROCESS_DOWN)) {
            raft_text_append(text, bytes, "%s", has_tags ? "Press Esc. " : "");
            if (node->id != model->selected) {
                raft_text_append(text, bytes, "Select n%u. ", node->id);
            }
            raft_text_append(text, bytes, "Press %s n%u.", is_paused ? "s to resume" : "s to start",
                             node->id);
        }
    }
}

/* Names the key or command that removes this kind of reason, if there is one. */
static void advise(const struct top_model *model, enum raft_reason_kind kind, struct top_why *why)
{
    const struct raft_view *view = &model->view;
    bool is_election =
        kind == RAFT_REASON_SPLIT || kind == RAFT_REASON_VOTES || kind == RAFT_REASON_TIMEOUT;
    if (kind == RAFT_REASON_DOWN) {
        advise_start(model, why->advice, sizeof why->advice);
    } else if ((kind == RAFT_REASON_CUT && view->faults.used != 0) ||
               ((is_election || kind == RAFT_REASON_SLOW) &&
                has_fault_of(&view->faults, RAFT_FAULT_OF_LINKS))) {
        snprintf(why->advice, sizeof why->advice, "Press H to heal the links.");
    } else if (kind == RAFT_REASON_CUT && top_model_is_frozen(model)) {
        snprintf(why->advice, sizeof why->advice, "Type :thaw to release the frozen nodes.");
    }
}

static void explain_gone(const struct top_model *model, struct top_why *why)
{
    if (model->is_previous) {
        set_text(why, TOP_BOLD, "This run has ended.", "Press [ to go back through it.");
    } else if (!raft_view_is_connected(&model->view)) {
        set_text(why, TOP_RED, "The cluster is not running.", "");
        snprintf(why->more, sizeof why->more, "Start it with: raftctl -c %s up", model->name);
    } else {
        set_text(why, TOP_RED, "The cluster is not connected.", "");
        snprintf(why->more, sizeof why->more, "Reconnect with: raftctl -c %s connect FILE",
                 model->name);
    }
}

static void explain_reason(const struct top_model *model, const struct raft_reason *reason,
                           struct top_why *why)
{
    bool is_stuck = reason->kind == RAFT_REASON_DOWN || reason->kind == RAFT_REASON_NODES ||
                    reason->kind == RAFT_REASON_CUT ||
                    (reason->kind == RAFT_REASON_SLOW && model->view.leader == 0);
    set_text(why, is_stuck ? TOP_RED : TOP_YELLOW, reason->text, "");
    name_stale(&model->view, why);
    name_conflicts(model, why);
    raft_text_append(why->more, sizeof why->more, "%s", reason->more);

    size_t length = strlen(why->text);
    if (length > 0 && why->text[length - 1] != '.') {
        raft_text_append(why->text, sizeof why->text, ".");
    }

    if (!model->readonly) {
        advise(model, reason->kind, why);
    }
}

/* A freeze, and a replaced leader that cannot commit, are added to what is said about the leader.
 */
static bool is_side_note(const struct raft_view *view, const struct raft_reason *reason)
{
    const struct raft_view_node *node = raft_view_find(view, reason->node);
    if (reason->kind == RAFT_REASON_NODE && node != nullptr) {
        return node->stale_leader && node->cause.kind == RAFT_SHM_CAUSE_WAITS;
    }
    return reason->kind == RAFT_REASON_FROZEN;
}

/* Says what has happened, and then what the state was. The timers of the past are not known. */
static void explain_moment(const struct top_model *model, struct top_why *why)
{
    const struct raft_view *view = &model->view;
    struct top_why state = {.text = ""};
    struct raft_reason reason;

    if (raft_reasons_view(view, &reason) && !is_side_note(view, &reason)) {
        explain_reason(model, &reason, &state);
    } else if (view->leader != 0) {
        explain_leader(model, &state);
    } else if ((view->unknown & RAFT_KNOWN_LEADER) == 0) {
        set_text(&state, TOP_PLAIN, "There is no leader.", "");
    }

    why->style = TOP_YELLOW | TOP_BOLD;
    raft_moment_describe(model->moment, why->text, sizeof why->text);

    /* Most moments name their leader themselves. */
    bool names_leader = model->moment->kind != RAFT_MOMENT_FAULT && state.style == TOP_BOLD;
    raft_text_format(why->more, sizeof why->more, "%s %s",
                     names_leader && view->leader != 0 ? "" : state.text, state.more);
}

void top_why_find(const struct top_model *model, struct top_why *why)
{
    const struct raft_view *view = &model->view;
    *why = (struct top_why){.text = ""};

    if (model->moment != nullptr) {
        explain_moment(model, why);
        return;
    }

    if (model->is_deleted) {
        set_text(why, TOP_RED, "The cluster was deleted.",
                 "Run raftctl top for the current cluster.");
        return;
    }

    if (model->gone) {
        explain_gone(model, why);
        return;
    }

    if (model->failure[0] != '\0') {
        set_text(why, TOP_RED, "FAILED", model->failure);
        return;
    }

    enum raft_live_check failed = top_model_failure(model);
    if (failed != RAFT_LIVE_COUNT) { /* A safety check has failed. */
        set_text(why, TOP_RED, "FAILED ", model->checks[failed].text);
        raft_text_append(why->text, sizeof why->text, "%s:", raft_live_name(failed));
        return;
    }

    struct raft_reason reason;
    if (raft_reasons_find(view, &model->elections, &reason) && !is_side_note(view, &reason)) {
        explain_reason(model, &reason, why);
        return;
    }

    if (raft_view_find(view, view->leader) == nullptr || explain_stall(model, why)) {
        return;
    }

    explain_leader(model, why);
    if (!model->simulated && raft_reasons_frozen(view, &reason)) {
        raft_text_append(why->more, sizeof why->more, " %s", reason.text);
    }
}
