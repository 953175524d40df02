/* SPDX-License-Identifier: MIT
 *
 * Evaluates a parsed condition. A `term` is one part of a condition, such as `leader=n3`. Only
 * values of the type raft_term, such as view->term and role_term, are terms of Raft.
 *
 * There are two inputs:
 * 1. raft_condition_event() gets each event. It notes what a later view may not show: a breakpoint
 *    hit, a matching line, a substate, the time of an election.
 * 2. raft_condition_holds() gets the present view. It asks for each term whether its value is
 *    known, evaluates the known ones, and joins the results.
 *
 * `stable` holds when one node has led for the "hold" time. Both inputs say since when it leads
 * (stability.h).
 */
#include "view/condition.h"

#include <string.h>

#include "shm/event_text.h"
#include "view/condition_term.h"
#include "view/target.h"
#include "view/traffic.h"

static bool evaluate(struct raft_condition *condition, struct raft_condition_term *term,
                     const struct raft_view *view);
static bool is_known(const struct raft_condition_term *term, const struct raft_view *view);

static bool has_seen(const struct raft_condition_term *term, raft_id id)
{
    uint32_t i = 0;
    while (i < term->seen_count && term->seen_ids[i] != id) {
        i++;
    }
    return i < term->seen_count;
}

/* A breakpoint hit counts until the next thaw, also if it came before the event condition->after.
 */
static void update_break_terms(struct raft_condition *condition, const struct raft_shm_event *event)
{
    bool is_thaw = event->type == RAFT_SHM_EVENT_FREEZE && event->freeze.state == RAFT_SHM_THAWED;
    bool is_hit = event->type == RAFT_SHM_EVENT_BREAK && event->node != 0;
    for (uint32_t i = 0; (is_thaw || is_hit) && i < condition->terms_count; i++) {
        struct raft_condition_term *term = &condition->terms[i];
        if (term->kind == RAFT_CONDITION_BREAK) {
            bool is_wanted_breakpoint = term->number == 0 || term->number == event->breakpoint.id;
            term->seen = is_hit && (term->seen || is_wanted_breakpoint);
        }
    }
}

void raft_condition_event(struct raft_condition *condition, const struct raft_shm_event *event)
{
    update_break_terms(condition, event);
    raft_reading_event(&condition->reading, event);
    raft_stability_event(&condition->stability, &condition->reading, event);
    (void)raft_succession_event(&condition->succession, &condition->reading, event, event->real);
    if (event->seq <= condition->after) {
        return;
    }
    char sentence[RAFT_SHM_SENTENCE];
    char line[RAFT_SHM_SENTENCE + 32];
    raft_shm_event_text(event, sentence, sizeof sentence);
    char source[16] = "cluster";
    if (event->node != 0) {
        snprintf(source, sizeof source, "n%u", event->node);
    }
    snprintf(line, sizeof line, "%s %s %s", source, raft_shm_event_type_name(event->type),
             sentence);
    for (uint32_t i = 0; i < condition->terms_count; i++) {
        struct raft_condition_term *term = &condition->terms[i];
        if (term->kind == RAFT_CONDITION_EVENT && !term->seen) {
            term->seen = regexec(&term->regex, line, 0, NULL, 0) == 0;
        }
        if (term->kind == RAFT_CONDITION_SUBSTATE && event->type == RAFT_SHM_EVENT_SUBSTATE &&
            event->substate.state == term->number && term->seen_count < RAFT_NODES_MAX &&
            !has_seen(term, event->node)) {
            term->seen_ids[term->seen_count++] = event->node;
        }
    }
}

void raft_condition_set_hold(struct raft_condition *condition, raft_time hold)
{
    condition->hold = hold;
}

void raft_condition_count_from_fault(struct raft_condition *condition)
{
    condition->counts_from_fault = true;
}

bool raft_condition_only_looks_back(const struct raft_condition *condition)
{
    for (uint32_t i = 0; i < condition->terms_count; i++) {
        if (condition->terms[i].kind != RAFT_CONDITION_STABLE) {
            return false;
        }
    }
    return true;
}

bool raft_condition_is_only_stable(const struct raft_condition *condition)
{
    return condition->terms_count == 1 && condition->terms[0].kind == RAFT_CONDITION_STABLE &&
           !condition->terms[0].negated;
}

bool raft_condition_expects_death(const struct raft_condition *condition)
{
    for (uint32_t i = 0; i < condition->terms_count; i++) {
        const struct raft_condition_term *term = &condition->terms[i];
        if (term->kind == RAFT_CONDITION_DOWN || term->kind == RAFT_CONDITION_EVENT ||
            term->kind == RAFT_CONDITION_NO_LEADER || term->kind == RAFT_CONDITION_NEW_LEADER ||
            (term->negated &&
             (term->kind == RAFT_CONDITION_UP || term->kind == RAFT_CONDITION_LEADER ||
              term->kind == RAFT_CONDITION_QUORUM))) {
            return true;
        }
    }
    return false;
}

raft_time raft_condition_deadline(const struct raft_condition *condition)
{
    return condition->deadline;
}

/* Joins the values of the terms: `a & b | c` is one clause of two groups. All clauses must hold,
 * and a clause holds if all terms of one group do.
 * skips_hold: any leader counts as `stable`. counts_unknown: an unknown term counts as true. */
static bool join_terms(const struct raft_condition *condition, bool skips_hold, bool counts_unknown)
{
    bool all = true;   /* the clauses before this one */
    bool any = false;  /* the groups of this clause before this one */
    bool group = true; /* the terms of this group so far */
    for (uint32_t i = 0; i < condition->terms_count; i++) {
        const struct raft_condition_term *term = &condition->terms[i];
        bool has_leader = term->kind == RAFT_CONDITION_STABLE && !term->negated &&
                          condition->stability.present.id != 0;
        bool value =
            term->holds || (skips_hold && has_leader) || (counts_unknown && term->is_unknown);
        if (i == 0 || term->join == RAFT_CONDITION_AND) {
            group = group && value;
        } else if (term->join == RAFT_CONDITION_OR) {
            any = any || group;
            group = value;
        } else {
            all = all && (any || group);
            any = false;
            group = value;
        }
    }
    return all && (any || group);
}

/* Was the leader seen for less time than `stable` needs, although it may have led longer?
 * is_stable() sets the deadline only if that time is too short. */
static bool is_stable_unknown(const struct raft_condition *condition)
{
    return condition->stability.present.may_be_older && condition->deadline != UINT64_MAX;
}

bool raft_condition_holds(struct raft_condition *condition, const struct raft_view *view)
{
    raft_stability_view(&condition->stability, view);
    condition->deadline = UINT64_MAX;
    for (uint32_t i = 0; i < condition->terms_count; i++) {
        struct raft_condition_term *term = &condition->terms[i];
        term->is_unknown = !is_known(term, view);
        bool value = !term->is_unknown && evaluate(condition, term, view);
        term->is_unknown |= term->kind == RAFT_CONDITION_STABLE && is_stable_unknown(condition);
        term->holds = !term->is_unknown && value != term->negated;
    }
    return join_terms(condition, false, false);
}

bool raft_condition_is_holding(const struct raft_condition *condition)
{
    return join_terms(condition, true, false);
}

bool raft_condition_may_hold(const struct raft_condition *condition)
{
    bool has_unknown = false;
    for (uint32_t i = 0; i < condition->terms_count; i++) {
        has_unknown |= condition->terms[i].is_unknown;
    }
    return has_unknown && join_terms(condition, false, true);
}

enum raft_error raft_condition_check(const struct raft_condition *condition,
                                     const struct raft_view *view, char *message,
                                     size_t message_bytes)
{
    for (uint32_t i = 0; i < condition->terms_count; i++) {
        const char *target = condition->terms[i].target;
        if (target[0] != 0 && !raft_target_is_well_formed(target, view)) {
            snprintf(message, message_bytes, "not a node: %s", target);
            return RAFT_INVALID;
        }
    }
    return RAFT_OK;
}

static bool is_leader_wanted(const struct raft_condition_term *term, const struct raft_view *view)
{
    const struct raft_view_node *leader = raft_view_find(view, view->leader);
    if (leader == NULL || (term->id == 0 && term->target[0] == 0)) {
        return view->leader != 0;
    }
    bool is_named =
        term->id != 0 ? leader->id == term->id : strcmp(leader->service.name, term->target) == 0;
    return term->test == RAFT_BREAK_EQUAL ? is_named : !is_named;
}

/* Probes show less than messages. The node must follow the leader, and have its term and commit
 * index as far as they are known. */
static bool agrees_by_probe(const struct raft_view_node *node, const struct raft_view_node *leader)
{
    const struct raft_shm_node *record = &node->node;
    bool leader_fits = record->leader == leader->id || !raft_view_knows(node, RAFT_KNOWN_LEADER);
    bool term_fits = record->term == leader->node.term ||
                     ((record->unknown | leader->node.unknown) & RAFT_KNOWN_TERM) != 0;
    bool commit_fits =
        !raft_view_knows(leader, RAFT_KNOWN_COMMIT) ||
        (raft_view_knows(node, RAFT_KNOWN_COMMIT) && record->commit == leader->node.commit);
    return node == leader || (raft_view_has_role(node, RAFT_ROLE_FOLLOWER) && leader_fits &&
                              term_fits && commit_fits);
}

/* Do all running voters have the same term, leader and commit index, and where they are known the
 * same applied index and digest? */
static bool is_converged(const struct raft_view *view)
{
    const struct raft_view_node *leader = raft_view_find(view, view->leader);
    if (leader == NULL) {
        return false;
    }
    for (uint32_t i = 0; i < view->nodes_count; i++) {
        const struct raft_view_node *node = &view->nodes[i];
        bool is_starting = raft_view_is_voter(node) && node->process == RAFT_SHM_PROCESS_STARTING;
        if (is_starting || raft_condition_awaits_vote(view, node)) {
            return false;
        }
        if (!raft_view_is_voter(node) || !raft_view_is_up(node)) {
            continue;
        }
        if (raft_view_hides_log(view, leader)) {
            if (!agrees_by_probe(node, leader)) {
                return false;
            }
            continue;
        }
        const struct raft_shm_node *record = &node->node;
        bool has_state = raft_view_knows(node, RAFT_KNOWN_APPLIED) &&
                         raft_view_knows(leader, RAFT_KNOWN_APPLIED);
        /* Unless a user has put it there, an entry of this term is from the leader, whose record
         * may not show it yet. */
        bool is_ahead =
            !view->edited && record->last > leader->node.last && record->last_term == record->term;
        if (is_ahead || !raft_view_is_current(node) || record->term != leader->node.term ||
            (node != leader && record->leader != leader->id) ||
            record->commit != leader->node.commit ||
            (has_state &&
             (record->commit != record->applied || record->digest != leader->node.digest))) {
            return false;
        }
    }
    /* An entry that is not committed could still be removed. */
    return raft_view_hides_log(view, leader) || leader->node.last == leader->node.commit;
}

/* Has the leader led for the hold time? If not yet, sets the deadline to the end of that time. */
static bool is_stable(struct raft_condition *condition, const struct raft_view *view)
{
    const struct raft_stability *stability = &condition->stability;
    if (stability->present.id == 0) {
        return false;
    }

    raft_time since = stability->present.since;
    if (condition->counts_from_fault && stability->fault_at > since) {
        since = stability->fault_at;
    }

    raft_time hold = condition->hold != 0 ? condition->hold : 2 * view->cluster.election_timeout;
    if (view->now >= since + hold) {
        return true;
    }

    condition->deadline = since + hold;
    return false;
}

/* Have all running nodes of a frozen cluster parked? */
static bool is_frozen(const struct raft_view *view)
{
    for (uint32_t i = 0; i < view->nodes_count; i++) {
        if (raft_view_is_up(&view->nodes[i]) && !view->nodes[i].parked) {
            return false;
        }
    }
    return view->frozen;
}

static bool node_meets(const struct raft_condition_term *term, const struct raft_view_node *node)
{
    bool is_up = raft_view_is_up(node) && !node->is_silent;
    if (term->kind == RAFT_CONDITION_UP) {
        return is_up;
    }
    if (term->kind == RAFT_CONDITION_DOWN) {
        return raft_view_is_down(node);
    }
    if (term->kind == RAFT_CONDITION_PAUSED) {
        return node->process == RAFT_SHM_PROCESS_PAUSED;
    }
    if (term->kind == RAFT_CONDITION_FROZEN) {
        return node->parked;
    }
    if (term->kind == RAFT_CONDITION_LAST) {
        return raft_compare(node->node.last, term->test, term->number);
    }
    if (term->kind == RAFT_CONDITION_STATE) {
        return raft_view_has_role(node, (enum raft_role)term->number);
    }
    /* The remaining kind is SUBSTATE: the node was in it, or is in it now. */
    return has_seen(term, node->id) ||
           (is_up && raft_view_is_current(node) && node->node.substate == term->number);
}

static bool all_meet(const struct raft_condition_term *term, const struct raft_view *view)
{
    struct raft_target target;
    char message[160];
    if (raft_target_parse(term->target, view, NULL, &target, message, sizeof message) != RAFT_OK) {
        return false;
    }
    for (uint32_t i = 0; i < target.count; i++) {
        if (!node_meets(term, raft_view_find(view, target.ids[i]))) {
            return false;
        }
    }
    return true;
}

/* Returns the right side of a comparison: N, or base + N for `commit+N`; at most UINT64_MAX. */
static uint64_t find_compared_number(const struct raft_condition_term *term)
{
    return term->number > UINT64_MAX - term->base ? UINT64_MAX : term->base + term->number;
}

/* `field` is the term or the commit index, of which the view has the highest value shown. Without a
 * leader, a node that is silent or whose probes lack the field may have a higher one. Then a
 * comparison is known only if every higher value gives the same result. */
static bool is_comparison_known(const struct raft_condition_term *term,
                                const struct raft_view *view, uint32_t field)
{
    uint64_t highest = field == RAFT_KNOWN_TERM ? view->term : view->commit;
    uint64_t wanted = find_compared_number(term);
    bool may_be_higher = false;
    for (uint32_t i = 0; i < view->nodes_count && view->leader == 0; i++) {
        const struct raft_view_node *node = &view->nodes[i];
        may_be_higher |= node->is_silent || (raft_view_is_up(node) && raft_view_is_polled(node) &&
                                             !raft_view_knows(node, field));
    }
    bool has_base = term->seen || !term->is_relative; /* see evaluate() */
    return !may_be_higher || (has_base && highest >= wanted &&
                              raft_compare(highest, term->test, wanted) ==
                                  raft_compare(UINT64_MAX, term->test, wanted));
}

/* Does the view have all that this term needs? If not, neither the term nor its negation holds. */
static bool is_known(const struct raft_condition_term *term, const struct raft_view *view)
{
    static const struct {
        uint32_t cluster; /* the fields that must be known of the cluster */
        uint32_t nodes;   /* and of each node that is up, in the target or else among the voters */
    } needs[RAFT_CONDITION_KINDS] = {
        [RAFT_CONDITION_LEADER] = {.cluster = RAFT_KNOWN_LEADER},
        [RAFT_CONDITION_NO_LEADER] = {.cluster = RAFT_KNOWN_LEADER},
        [RAFT_CONDITION_NEW_LEADER] = {.cluster = RAFT_KNOWN_LEADER},
        [RAFT_CONDITION_STABLE] = {.cluster = RAFT_KNOWN_LEADER},
        [RAFT_CONDITION_TERM] = {.cluster = RAFT_KNOWN_TERM},
        [RAFT_CONDITION_COMMIT] = {.cluster = RAFT_KNOWN_COMMIT},
        [RAFT_CONDITION_CONVERGED] = {.cluster = RAFT_KNOWN_LEADER,
                                      .nodes = RAFT_KNOWN_TERM | RAFT_KNOWN_LEADER |
                                               RAFT_KNOWN_LOG | RAFT_KNOWN_COMMIT},
        [RAFT_CONDITION_STATE] = {.nodes = RAFT_KNOWN_ROLE},
        [RAFT_CONDITION_SUBSTATE] = {.nodes = RAFT_KNOWN_SUBSTATE},
        [RAFT_CONDITION_LAST] = {.nodes = RAFT_KNOWN_LOG}};
    struct raft_target target = {.count = 0};
    char message[160];
    const struct raft_view_node *leader = raft_view_find(view, view->leader);
    uint32_t cluster = needs[term->kind].cluster;
    uint32_t fields = needs[term->kind].nodes;
    bool is_converged_term = term->kind == RAFT_CONDITION_CONVERGED;
    bool is_last = term->kind == RAFT_CONDITION_LAST; /* A node that is down has a log too. */
    if (is_converged_term && leader != NULL && raft_view_hides_log(view, leader)) {
        fields = RAFT_KNOWN_ROLE | (RAFT_KNOWN_COMMIT & ~leader->node.unknown);
    }
    bool names_nodes = term->target[0] != 0 && term->kind != RAFT_CONDITION_LEADER;
    /* For `converged`, a single voter always agrees with itself. */
    bool needs_nodes = is_converged_term ? view->voters > 1 : names_nodes;
    if (needs_nodes) {
        const char *text = term->target[0] != 0 ? term->target : "voters";
        if (raft_target_parse(text, view, NULL, &target, message, sizeof message) != RAFT_OK) {
            return view->health != RAFT_HEALTH_UNKNOWN; /* The target may need unknown roles. */
        }
    }
    for (uint32_t i = 0; i < target.count; i++) {
        const struct raft_view_node *node = raft_view_find(view, target.ids[i]);
        bool needs_fields = fields != 0 && (is_last || raft_view_is_up(node));
        /* For a node that runs elsewhere, `up` means that it answers. */
        if ((needs_fields && !raft_view_knows(node, fields)) ||
            (node->is_silent && term->kind != RAFT_CONDITION_UP)) {
            return false;
        }
    }
    bool is_comparison = (cluster & (RAFT_KNOWN_TERM | RAFT_KNOWN_COMMIT)) != 0;
    /* A quorum is unknown if it depends on nodes that do not answer. */
    bool is_quorum_known = view->has_quorum == view->has_seen_quorum;
    bool is_shown = term->kind != RAFT_CONDITION_SUBSTATE || raft_view_can(view, RAFT_CAN_REPORT) ||
                    raft_condition_can_infer(term->number);
    return (view->unknown & cluster) == 0 && is_shown &&
           (term->kind != RAFT_CONDITION_QUORUM || is_quorum_known) &&
           (term->kind != RAFT_CONDITION_HEALTHY || view->health != RAFT_HEALTH_UNKNOWN) &&
           (!is_comparison || is_comparison_known(term, view, cluster));
}

/* Returns the value of a known term, before its negation. The first call for `commit+N` stores the
 * present commit index as its base, and sets `seen`. */
static bool evaluate(struct raft_condition *condition, struct raft_condition_term *term,
                     const struct raft_view *view)
{
    switch (term->kind) {
    case RAFT_CONDITION_LEADER:
        return is_leader_wanted(term, view);
    case RAFT_CONDITION_NO_LEADER:
        return view->leader == 0;
    case RAFT_CONDITION_NEW_LEADER:
        return raft_succession_is_done(&condition->succession, view);
    case RAFT_CONDITION_QUORUM:
        return view->voters > 0 && view->has_seen_quorum;
    case RAFT_CONDITION_TERM:
        return raft_compare(view->term, term->test, term->number);
    case RAFT_CONDITION_COMMIT:
        if (term->is_relative && !term->seen) {
            term->seen = true;
            term->base = view->commit;
        }
        return raft_compare(view->commit, term->test, find_compared_number(term));
    case RAFT_CONDITION_CONVERGED:
        return is_converged(view);
    case RAFT_CONDITION_STABLE:
        return is_stable(condition, view);
    case RAFT_CONDITION_HEALTHY:
        return view->health == RAFT_HEALTH_HEALTHY;
    case RAFT_CONDITION_HEALED:
        return view->faults.used == 0;
    case RAFT_CONDITION_EVENT:
    case RAFT_CONDITION_BREAK:
    case RAFT_CONDITION_EXTENSION:
        return term->seen;
    case RAFT_CONDITION_UP:
    case RAFT_CONDITION_DOWN:
    case RAFT_CONDITION_PAUSED:
    case RAFT_CONDITION_STATE:
    case RAFT_CONDITION_SUBSTATE:
    case RAFT_CONDITION_LAST:
        return all_meet(term, view);
    case RAFT_CONDITION_FROZEN:
        return term->target[0] == 0 ? is_frozen(view) : all_meet(term, view);
    case RAFT_CONDITION_KINDS:
        return false;
    }
    return false;
}
