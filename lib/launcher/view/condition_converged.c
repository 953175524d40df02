/* SPDX-License-Identifier: MIT */
/* Evaluates the condition `converged`, and finds why a node lags behind its leader. */
#include <sys/param.h>

#include "view/condition_term.h"
#include "view/traffic.h"

enum { SAMPLES_MS = 3000, FIRST_ANSWER_MS = 10000 };
enum { KEEP_UP_US = 2000000 }; /* a node has at least this long to pass an index */

/* Probes show less than messages. The node must follow the leader, and have its term and commit
 * index as far as they are known. */
static enum raft_lag compare_probe(const struct raft_view_node *node,
                                   const struct raft_view_node *leader)
{
    const struct raft_shm_node *record = &node->node;
    if (node == leader) {
        return RAFT_LAG_NONE;
    }

    if (!raft_view_has_role(node, RAFT_ROLE_FOLLOWER)) {
        return RAFT_LAG_ROLE;
    }

    bool knows_terms = ((record->unknown | leader->node.unknown) & RAFT_KNOWN_TERM) == 0;
    if (knows_terms && record->term != leader->node.term) {
        return RAFT_LAG_TERM;
    }

    if (raft_view_knows(node, RAFT_KNOWN_LEADER) && record->leader != leader->id) {
        return RAFT_LAG_LEADER;
    }

    bool commit_fits =
        !raft_view_knows(leader, RAFT_KNOWN_COMMIT) ||
        (raft_view_knows(node, RAFT_KNOWN_COMMIT) && record->commit == leader->node.commit);
    return commit_fits ? RAFT_LAG_NONE : RAFT_LAG_COMMIT;
}

/* The node must have the leader's term and commit index, and where they are known its data. */
static enum raft_lag compare_record(const struct raft_view *view, const struct raft_view_node *node,
                                    const struct raft_view_node *leader)
{
    const struct raft_shm_node *record = &node->node;
    if (!raft_view_is_current(node)) {
        return RAFT_LAG_STARTING;
    }

    if (record->term != leader->node.term) {
        return RAFT_LAG_TERM;
    }

    if (node != leader && record->leader != leader->id) {
        return RAFT_LAG_LEADER;
    }

    if (record->commit != leader->node.commit) {
        return RAFT_LAG_COMMIT;
    }

    /* Unless a user has put it there, an entry of this term is from the leader, whose record may
     * not show it yet. */
    if (!view->edited && record->last > leader->node.last && record->last_term == record->term) {
        return RAFT_LAG_LAST;
    }

    if (!raft_view_knows(node, RAFT_KNOWN_APPLIED) ||
        !raft_view_knows(leader, RAFT_KNOWN_APPLIED)) {
        return RAFT_LAG_NONE;
    }

    if (record->applied != record->commit) {
        return RAFT_LAG_APPLIED;
    }

    /* An embedded app returns the digest 0 to turn the comparison off. */
    bool is_compared = raft_view_kind(view) != RAFT_KIND_EMBEDDED ||
                       (record->digest != 0 && leader->node.digest != 0);
    return is_compared && record->digest != leader->node.digest ? RAFT_LAG_DIGEST : RAFT_LAG_NONE;
}

enum raft_lag raft_condition_find_lag(const struct raft_view *view,
                                      const struct raft_view_node *node,
                                      const struct raft_view_node *leader)
{
    if (raft_condition_awaits_vote(view, node)) {
        return RAFT_LAG_VOTE;
    }

    if (!raft_view_is_voter(node)) {
        return RAFT_LAG_NONE;
    }

    /* A voter that is down or paused does not count, but one that starts soon will. */
    if (!raft_view_is_up(node)) {
        return node->process == RAFT_SHM_PROCESS_STARTING ? RAFT_LAG_STARTING : RAFT_LAG_NONE;
    }

    if (raft_view_hides_log(view, leader)) {
        return compare_probe(node, leader);
    }
    return compare_record(view, node, leader);
}

/* The commit indexes of sampled nodes differ while clients write. A node then keeps up if it passes
 * an index that was the highest during the wait. That index is taken only from renewed probes, so
 * no node passes it if the writes ended before the wait began. It rises as the wait goes on, so a
 * node that gets stuck after passing it falls behind again. */
static void choose_index_to_pass(struct raft_condition_term *term, const struct raft_view *view)
{
    if (term->base_at == 0) {
        term->base_at = view->now + RAFT_VIEW_PROBES_RENEWED_US;
    }
    if (view->now < term->base_at || view->commit == 0) {
        return;
    }

    term->base = term->next_base != 0 ? term->next_base : view->commit;
    term->next_base = view->commit;
    term->base_at = view->now + KEEP_UP_US;
}

/* The indexes of such a node and of its leader need never be those of one moment: a server is read
 * now and then, and a program may send its commit index only along with the next entry. */
static bool is_sampled(const struct raft_view *view, const struct raft_view_node *node)
{
    return raft_view_is_polled(node) || raft_kinds[raft_view_kind(view)].is_foreign;
}

static bool keeps_up(const struct raft_view *view, const struct raft_view_node *node,
                     raft_index base)
{
    if (!is_sampled(view, node) || node->node.commit <= base) {
        return false;
    }

    bool is_applied_compared =
        !raft_view_hides_log(view, node) && raft_view_knows(node, RAFT_KNOWN_APPLIED);
    return !is_applied_compared || node->node.applied > base;
}

/* Do all running voters have the same term, leader and commit index, and where they are known the
 * same applied index and digest? A sampled node that has passed `base` may have other indexes. */
static bool is_converged_beyond(const struct raft_view *view, raft_index base)
{
    const struct raft_view_node *leader = raft_view_find(view, view->leader);
    if (leader == nullptr || view->health == RAFT_HEALTH_SPLIT) {
        return false;
    }

    for (uint32_t i = 0; i < view->nodes_count; i++) {
        const struct raft_view_node *node = &view->nodes[i];
        enum raft_lag lag = raft_condition_find_lag(view, node, leader);
        bool is_of_index =
            lag == RAFT_LAG_COMMIT || lag == RAFT_LAG_LAST || lag == RAFT_LAG_APPLIED;
        if (lag != RAFT_LAG_NONE && !(is_of_index && keeps_up(view, node, base))) {
            return false;
        }
    }

    /* An entry that is not committed could still be removed. */
    if (raft_view_hides_log(view, leader) || leader->node.last == leader->node.commit) {
        return true;
    }
    return keeps_up(view, leader, base);
}

static bool is_converged(const struct raft_condition_term *term, const struct raft_view *view)
{
    return is_converged_beyond(view, term->base != 0 ? term->base : UINT64_MAX);
}

bool raft_condition_converges(struct raft_condition_term *term, const struct raft_view *view)
{
    choose_index_to_pass(term, view);
    return is_converged(term, view);
}

uint64_t raft_condition_find_patience_ms(const struct raft_condition *condition,
                                         const struct raft_view *view)
{
    uint64_t ms = 0;
    for (uint32_t i = 0; i < condition->terms_count && !view->frozen; i++) {
        const struct raft_condition_term *term = &condition->terms[i];
        if (term->kind == RAFT_CONDITION_CONVERGED && !term->negated && !is_converged(term, view) &&
            is_converged_beyond(view, 0)) {
            ms = MAX(ms, SAMPLES_MS);
        }

        if (term->kind == RAFT_CONDITION_VERSION && term->is_unknown &&
            raft_view_has_servers(view) && view->up == view->nodes_count) {
            ms = MAX(ms, FIRST_ANSWER_MS);
        }
    }
    return ms;
}

bool raft_condition_awaits_vote(const struct raft_view *view, const struct raft_view_node *node)
{
    if (raft_view_expects_vote(view, node)) {
        return true;
    }
    if ((node->member & RAFT_MEMBER_JOINING) == 0 || view->leader == 0) {
        return raft_view_is_voter(node) && raft_view_lacks_vote(node);
    }
    /* A joining node counts before it has heard the leader, unless it cannot hear it. */
    bool runs = raft_view_is_up(node) || node->process == RAFT_SHM_PROCESS_STARTING;
    return runs && !node->is_silent && (view->frozen || !node->frozen) &&
           !raft_faults_is_cut(&view->faults, view->now, view->leader, node->id);
}
