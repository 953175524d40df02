/* SPDX-License-Identifier: MIT
 *
 * Edits by hand: a test, or a person at a stopped node, changes the term, the vote and the log
 * between two inputs. An edit is refused unless a node can have the resulting state, which is
 * written to the disk like any other. The other nodes are not considered: an edit may remove what
 * this node has promised to them.
 */
#include "raft/state.h"

static const char *find_obstacle(const struct raft *r, const struct raft_edit *edit);
static const char *check_vote(const struct raft *r, const struct raft_edit *edit);
static const char *check_log(const struct raft *r, const struct raft_edit *edit);
static const char *check_terms(const struct raft *r, const struct raft_edit *edit);
static raft_term new_term(const struct raft *r, const struct raft_edit *edit);
static raft_index kept_last(const struct raft *r, const struct raft_edit *edit);
static void edit_hard_state(struct raft *r, const struct raft_edit *edit);
static void edit_log(struct raft *r, const struct raft_edit *edit);
static void become_follower(struct raft *r);

void raft_edit(struct raft *r, const struct raft_edit *edit)
{
    const char *refusal = find_obstacle(r, edit);
    raft_effect_add(r, RAFT_EFFECT_EDITED)->edited.refusal = refusal;
    if (refusal != nullptr) {
        return;
    }

    edit_hard_state(r, edit);
    if (edit->truncate != 0 || edit->append_count > 0) {
        edit_log(r, edit);
    }

    raft_effect_trace(r, RAFT_TRACE_EDITED, 0, r->term, r->log_terms.last);
    raft_persist_flush(r);
}

/* Returns why the edit is impossible, or nullptr. */
static const char *find_obstacle(const struct raft *r, const struct raft_edit *edit)
{
    if (!raft_persist_has_room(r)) {
        return "too many writes are waiting for the disk";
    }

    if (raft_repair_is_needed(r)) {
        return "its disk has lost entries, which the leader must send first";
    }

    const char *refusal = check_vote(r, edit);
    if (refusal == nullptr) {
        refusal = check_log(r, edit);
    }
    return refusal == nullptr ? check_terms(r, edit) : refusal;
}

static const char *check_vote(const struct raft *r, const struct raft_edit *edit)
{
    if (new_term(r, edit) > RAFT_TERM_MAX) {
        return "the term is too large";
    }

    if (!edit->has_vote || edit->vote == 0) {
        return nullptr;
    }

    if (new_term(r, edit) == 0) {
        return "there is no vote in term 0";
    }

    return edit->vote == r->options.id || raft_config_flags(raft_members(r), edit->vote) != 0
               ? nullptr
               : "the vote is for a node that is not a member";
}

static const char *check_log(const struct raft *r, const struct raft_edit *edit)
{
    if (edit->truncate != 0 && edit->truncate <= r->commit) {
        return "committed entries cannot be removed";
    }

    if (edit->truncate > r->log_terms.last) {
        return "there is no entry to remove";
    }

    return edit->append_count <= r->limits.batch_max ? nullptr : "too many entries in one edit";
}

/* Terms never decrease along the log, and the node's term is at least that of its last entry. */
static const char *check_terms(const struct raft *r, const struct raft_edit *edit)
{
    raft_index last = kept_last(r, edit);
    raft_term term = last == 0 ? 0 : raft_terms_at(&r->log_terms, last);

    uint32_t runs = 0; /* The term table (terms.h) must keep the runs from the commit index on. */
    for (uint32_t i = 0; i < r->log_terms.count && r->log_terms.runs[i].first <= last; i++) {
        runs = r->log_terms.runs[i].first <= r->commit ? 1 : runs + 1;
    }

    for (uint32_t i = 0; i < edit->append_count; i++) {
        if (edit->append[i] == 0) {
            return "an entry's term must be at least 1";
        }
        if (edit->append[i] < term) {
            return "terms must not decrease along the log";
        }

        if (edit->append[i] > term || runs == 0) {
            runs++;
        }
        term = edit->append[i];
    }

    if (term > new_term(r, edit)) {
        return "the term cannot be lower than the last entry's term";
    }

    return runs <= r->limits.trail_runs_max ? nullptr : "the log would have too many terms";
}

static raft_term new_term(const struct raft *r, const struct raft_edit *edit)
{
    return edit->term == 0 ? r->term : edit->term;
}

static raft_index kept_last(const struct raft *r, const struct raft_edit *edit)
{
    return edit->truncate == 0 ? r->log_terms.last : edit->truncate - 1;
}

/* Raft paper 5.1: another term makes the node a follower, as a message of that term would. So does
 * a vote for another node, because candidates and leaders vote for themselves. */
static void edit_hard_state(struct raft *r, const struct raft_edit *edit)
{
    raft_term term = new_term(r, edit);
    raft_id vote = term == r->term ? r->vote : 0;
    if (edit->has_vote) {
        vote = edit->vote;
    }

    if (term == r->term && vote == r->vote) {
        return;
    }

    bool stays_follower = term == r->term && r->role == RAFT_ROLE_FOLLOWER;
    raft_role_edit(r, term, vote);
    if (!stays_follower) {
        become_follower(r);
    }
}

/* A candidate becomes a follower, because it has told others where its log ends. A leader goes on
 * with what is left. */
static void edit_log(struct raft *r, const struct raft_edit *edit)
{
    raft_index first = kept_last(r, edit) + 1;
    if (r->role == RAFT_ROLE_CANDIDATE) {
        become_follower(r);
    }

    if (edit->truncate != 0) {
        raft_effect_trace(r, RAFT_TRACE_TRUNCATED, 0, first, r->log_terms.last);
        raft_terms_truncate(&r->log_terms, first);
        raft_members_truncate(r, first);
        raft_persist_truncate(r, first);
    }

    for (uint32_t i = 0; i < edit->append_count; i++) {
        bool appended = raft_terms_append(&r->log_terms, edit->append[i], r->commit);
        ASSERT(appended);
    }
    if (edit->append_count > 0) {
        raft_persist_append(r, first, r->log_terms.last);
    }

    if (r->role == RAFT_ROLE_LEADER) {
        raft_force_restart_leader(r);
    }
}

static void become_follower(struct raft *r)
{
    bool led = r->role == RAFT_ROLE_LEADER;
    raft_role_follower(r, r->term);
    if (led) {
        raft_members_reset_timer(r);
    }
}
