/* SPDX-License-Identifier: MIT
 *
 * Changes the cluster's membership, on the leader.
 *
 * A change of one voter takes one step (Raft thesis 4.1): majorities before and after it overlap.
 * It requires that no other change is open and that the leader has committed an entry of its own
 * term. Any other change of voters goes through a joint configuration (4.3). Every leader that
 * finds a joint configuration committed replaces it by the final one.
 *
 * A change is in force at once, so only its own voters can commit it or undo it. Unless it is
 * forced, the leader refuses a change whose voters have no majority that answers.
 *
 * A removed node cannot disrupt the others. It learns of its removal while it is still a peer and
 * stops its timer. If it misses that, voters that hear a leader refuse its requests.
 */
#include "raft/state.h"

static bool is_final(const struct raft_config *config, raft_id self);
static enum raft_refusal check_change(const struct raft *r, const struct raft_event *event);
static enum raft_refusal check_target(const struct raft *r, const struct raft_config *target,
                                      bool has_notes);
static enum raft_refusal check_can_append(const struct raft *r);
static enum raft_refusal check_quorum(const struct raft *r, const struct raft_config *target,
                                      uint32_t within_ms);
static bool is_simple(const struct raft_config *from, const struct raft_config *to);
static uint32_t count_changed_votes(const struct raft_config *from, const struct raft_config *to);
static uint32_t votes_of(const struct raft_config *config, raft_id id);
static bool make_joint(const struct raft_config *from, const struct raft_config *to,
                       struct raft_config *joint);
static void make_final(const struct raft_config *joint, struct raft_config *final);
static bool make_promotion(const struct raft *r, struct raft_config *target);
static void append_config(struct raft *r, const struct raft_config *config);
static void change_to(struct raft *r, const struct raft_config *target);

void raft_change(struct raft *r, const struct raft_event *event)
{
    enum raft_refusal refusal = check_change(r, event);

    struct raft_effect *effect = raft_effect_add(r, RAFT_EFFECT_CHANGED);
    effect->changed.refusal = refusal;
    effect->changed.index = refusal == RAFT_REFUSAL_NONE ? r->log_terms.last + 1 : 0;

    if (refusal == RAFT_REFUSAL_NONE) {
        change_to(r, event->change.target);
    } else if (refusal == RAFT_REFUSAL_NOT_HEARD_YET) {
        raft_replicate_heartbeats(r); /* Their replies decide the next request. */
    }
}

/* Handles a member that answers with another disk, for example an empty one. A voter becomes a
 * joining learner, on two conditions. Its former disk must be silent, because two processes may run
 * with one id. A majority of the other voters must answer; otherwise the vote of the former disk is
 * needed if it comes back. The host repeats the event until the conditions hold. */
void raft_change_replaced(struct raft *r, raft_id id)
{
    struct raft_peer *peer = raft_peer_find(r, id);
    struct raft_config target = *raft_members(r);
    uint32_t within_ms = (uint32_t)(2 * r->options.heartbeat_interval / 1000 + 1); /* rounded up */

    if (peer == nullptr) {
        return;
    }

    /* A learner is in no majority, so it only needs the entries again. */
    if ((peer->flags & ANY_VOTER) == 0) {
        raft_peer_reset(r, peer);
        return;
    }

    (void)raft_config_set(&target, id, RAFT_MEMBER_LEARNER | RAFT_MEMBER_JOINING);
    bool is_silent = r->now - peer->heard >= r->options.election_timeout;
    bool can_change = raft_members_is_committed(r) && !raft_config_is_joint(raft_members(r)) &&
                      check_can_append(r) == RAFT_REFUSAL_NONE;

    if (is_silent && can_change && raft_config_is_valid(&target) &&
        check_quorum(r, &target, within_ms) == RAFT_REFUSAL_NONE) {
        raft_effect_trace(r, RAFT_TRACE_REPLACED, id, 0, 0);
        raft_peer_reset(r, peer);
        append_config(r, &target);
    }
}

/* Appends the present configuration again, so that the host can give it new notes (config.h). The
 * same voters have the same majorities, so this need not wait for a commit. */
void raft_change_append_same(struct raft *r)
{
    const struct raft_config same = *raft_members(r);
    append_config(r, &same);
}

/* Decides after an acknowledgement whether a joining learner has caught up (Raft thesis 4.2.1). A
 * "round" ends when the learner has all entries that the log had at its beginning (round_last). It
 * has caught up if that took less than an election timeout. Rounds repeat until it is promoted. */
void raft_change_acked(struct raft *r, struct raft_peer *peer)
{
    raft_time round_duration = r->now - peer->round_began;
    bool is_fast = round_duration < r->options.election_timeout;
    if ((peer->flags & RAFT_MEMBER_JOINING) == 0 || peer->match < peer->round_last) {
        return;
    }

    if (is_fast && !peer->caught_up) {
        raft_effect_trace(r, RAFT_TRACE_CAUGHT_UP, peer->id, round_duration / 1000, 0);
    }

    peer->caught_up = is_fast;
    peer->round_last = r->log_terms.last;
    peer->round_began = r->now;
}

/* Does the leader's next step after a configuration is committed: steps down if it was removed,
 * leaves a joint configuration, or promotes the learners that have caught up. */
void raft_change_proceed(struct raft *r)
{
    const struct raft_config *config = raft_members(r);
    struct raft_config next;

    /* Wait until the configuration and an entry of this term are committed: see
     * check_can_append(). */
    if (r->role != RAFT_ROLE_LEADER || is_final(config, r->options.id) ||
        !raft_members_is_committed(r) || r->commit < r->as_leader.term_start) {
        return;
    }

    /* Raft thesis 4.2.2: a leader that is no voter steps down once the configuration without it is
     * committed. */
    if ((raft_config_flags(config, r->options.id) & ANY_VOTER) == 0) {
        raft_transfer_resign(r);
        raft_role_step_down(r, r->term, RAFT_STEP_DOWN_REMOVED);
        return;
    }

    if (check_can_append(r) != RAFT_REFUSAL_NONE) {
        return;
    }

    if (raft_config_is_joint(config)) {
        make_final(config, &next);
        append_config(r, &next);
    } else if (make_promotion(r, &next)) {
        change_to(r, &next);
    }
}

/* Whether nothing is left to do: all members are plain voters, and this node is one of them. */
static bool is_final(const struct raft_config *config, raft_id self)
{
    bool member = false;
    for (uint32_t i = 0; i < config->count; i++) {
        if (config->members[i].flags != RAFT_MEMBER_VOTER) {
            return false;
        }
        member = member || config->members[i].id == self;
    }

    return member;
}

static enum raft_refusal check_change(const struct raft *r, const struct raft_event *event)
{
    raft_index base = event->change.base;

    if (r->role != RAFT_ROLE_LEADER) {
        return r->leader != 0 ? RAFT_REFUSAL_NOT_LEADER : RAFT_REFUSAL_NO_LEADER;
    }

    /* Raft thesis 4.1: one change at a time. */
    if (!raft_members_is_committed(r) || raft_config_is_joint(raft_members(r))) {
        return RAFT_REFUSAL_CHANGING;
    }

    /* The caller has made its target from the configuration at `base`, which is no longer in
     * force. */
    if (base != 0 && base != raft_members_index(r)) {
        return RAFT_REFUSAL_CHANGED;
    }

    enum raft_refusal refusal = check_target(r, event->change.target, event->change.has_notes);
    if (refusal == RAFT_REFUSAL_NONE) {
        refusal = check_can_append(r);
    }
    if (refusal == RAFT_REFUSAL_NONE) {
        refusal = check_quorum(r, event->change.target, event->change.heard_within_ms);
    }
    return refusal;
}

static enum raft_refusal check_target(const struct raft *r, const struct raft_config *target,
                                      bool has_notes)
{
    const struct raft_config *config = raft_members(r);
    struct raft_config joint;
    if (target->count <= RAFT_NODES_MAX && raft_config_count(target, RAFT_MEMBER_VOTER) == 0) {
        return RAFT_REFUSAL_NO_VOTER;
    }

    if (!raft_config_is_valid(target) || raft_config_is_joint(target)) {
        return RAFT_REFUSAL_IMPOSSIBLE;
    }

    /* Only a node without a vote can be joining. */
    for (uint32_t i = 0; i < target->count; i++) {
        const struct raft_member *member = &target->members[i];
        if ((member->flags & RAFT_MEMBER_JOINING) != 0 && votes_of(config, member->id) != 0) {
            return RAFT_REFUSAL_IMPOSSIBLE;
        }
    }

    if (!has_notes && raft_config_equals(config, target)) {
        /* A change of a former leader may still take effect: see check_can_append(). A leader from
         * a start state commits nothing in its term until a client writes. */
        bool must_wait = r->commit < r->as_leader.term_start && !r->as_leader.forced;
        return must_wait ? RAFT_REFUSAL_NOT_READY : RAFT_REFUSAL_ALREADY;
    }

    if (!is_simple(config, target) && !make_joint(config, target, &joint)) {
        return RAFT_REFUSAL_IMPOSSIBLE; /* The joint configuration has too many members. */
    }

    return RAFT_REFUSAL_NONE;
}

/* Whether the leader can change the configuration now, also for a change of its own. */
static enum raft_refusal check_can_append(const struct raft *r)
{
    /* The leader must have committed an entry of its own term. Until then a change of a former
     * leader that it does not know may still be open (the bug of 2015 in single-server changes). */
    if (r->commit < r->as_leader.term_start) {
        return RAFT_REFUSAL_NOT_READY;
    }

    if (r->space == RAFT_SPACE_GONE) {
        return RAFT_REFUSAL_DISK_FULL;
    }

    if (r->as_leader.transferee != 0) {
        return RAFT_REFUSAL_TRANSFERRING;
    }

    return raft_propose_has_room(r, 1) ? RAFT_REFUSAL_NONE : RAFT_REFUSAL_BUSY;
}

/* Whether a majority of the new voters answers; within_ms 0 forces the change. It tries three
 * growing sets of them. `heard` have replied within within_ms. `possible` adds those whose silence
 * is shorter than an election timeout, such as a new peer: the refusal is not final then.
 * `with_full` adds those that answer but could not store the change, because their disk is full. A
 * node that is no member yet is in none of them. */
static enum raft_refusal check_quorum(const struct raft *r, const struct raft_config *target,
                                      uint32_t within_ms)
{
    struct raft_ids heard = {0};
    struct raft_ids possible = {0};
    struct raft_ids with_full = {0};

    if (within_ms == 0 || count_changed_votes(raft_members(r), target) == 0) {
        return RAFT_REFUSAL_NONE;
    }

    for (uint32_t i = 0; i < r->as_leader.peers_count; i++) {
        const struct raft_peer *peer = &r->peers[i];
        raft_time silence = r->now - peer->heard;
        if (votes_of(target, peer->id) == 0 || silence >= r->options.election_timeout) {
            continue;
        }

        raft_ids_add(&with_full, peer->id);
        if (peer->full) {
            continue;
        }

        raft_ids_add(&possible, peer->id);
        if (peer->replied && silence < (raft_time)within_ms * 1000) {
            raft_ids_add(&heard, peer->id);
        }
    }

    if (votes_of(target, r->options.id) != 0) {
        raft_ids_add(&with_full, r->options.id);
        raft_ids_add(&possible, r->options.id);
        raft_ids_add(&heard, r->options.id);
    }

    if (raft_quorum_has(target, &heard)) {
        return RAFT_REFUSAL_NONE;
    }
    if (raft_quorum_has(target, &possible)) {
        return RAFT_REFUSAL_NOT_HEARD_YET;
    }
    return raft_quorum_has(target, &with_full) ? RAFT_REFUSAL_DISK_FULL : RAFT_REFUSAL_NO_QUORUM;
}

/* Whether at most one voter is added or removed. */
static bool is_simple(const struct raft_config *from, const struct raft_config *to)
{
    return count_changed_votes(from, to) <= 1;
}

static uint32_t count_changed_votes(const struct raft_config *from, const struct raft_config *to)
{
    uint32_t differences = 0;
    for (uint32_t i = 0; i < from->count; i++) {
        raft_id id = from->members[i].id;
        if (votes_of(from, id) != 0 && votes_of(to, id) == 0) {
            differences++;
        }
    }

    for (uint32_t i = 0; i < to->count; i++) {
        raft_id id = to->members[i].id;
        if (votes_of(to, id) != 0 && votes_of(from, id) == 0) {
            differences++;
        }
    }

    return differences;
}

static uint32_t votes_of(const struct raft_config *config, raft_id id)
{
    return raft_config_flags(config, id) & RAFT_MEMBER_VOTER;
}

/* Raft thesis 4.3: the configuration between two others. Returns false if it has no room. */
static bool make_joint(const struct raft_config *from, const struct raft_config *to,
                       struct raft_config *joint)
{
    *joint = *to;
    for (uint32_t i = 0; i < from->count; i++) {
        raft_id id = from->members[i].id;
        if (votes_of(from, id) != 0 &&
            !raft_config_set(joint, id, raft_config_flags(to, id) | RAFT_MEMBER_OLD_VOTER)) {
            return false;
        }
    }

    return true;
}

static void make_final(const struct raft_config *joint, struct raft_config *final)
{
    *final = *joint;
    for (uint32_t i = 0; i < joint->count; i++) {
        const struct raft_member *member = &joint->members[i];
        (void)raft_config_set(final, member->id, member->flags & ~(uint32_t)RAFT_MEMBER_OLD_VOTER);
    }
}

/* Makes all members voters that have caught up. Returns false if there is none. */
static bool make_promotion(const struct raft *r, struct raft_config *target)
{
    bool any = false;
    for (uint32_t i = 0; i < r->as_leader.peers_count; i++) {
        const struct raft_peer *peer = &r->peers[i];

        /* `caught_up` is the result of the last finished round. It does not count if the present
         * round has already taken too long. */
        if ((peer->flags & RAFT_MEMBER_JOINING) == 0 || !peer->caught_up ||
            r->now - peer->round_began >= r->options.election_timeout) {
            continue;
        }

        if (!any) {
            *target = *raft_members(r);
        }

        any = true;
        (void)raft_config_set(target, peer->id, RAFT_MEMBER_VOTER);
    }

    return any;
}

static void change_to(struct raft *r, const struct raft_config *target)
{
    struct raft_config joint;
    if (is_simple(raft_members(r), target)) {
        append_config(r, target);
    } else if (make_joint(raft_members(r), target, &joint)) {
        append_config(r, &joint);
    }
}

/* The configuration is in force at once. With a smaller quorum more entries may be committed. */
static void append_config(struct raft *r, const struct raft_config *config)
{
    bool appended = raft_terms_append(&r->log_terms, r->term, r->commit);
    ASSERT(appended); /* This term has its run in the term table, or there was room for it. */
    r->sizes[r->log_terms.last % r->limits.proposals_max] = 0;

    raft_members_append(r, r->log_terms.last, config);
    raft_persist_append(r, r->log_terms.last, r->log_terms.last);
    r->persists.config = true;
    raft_persist_flush(r);

    raft_peer_update_all(r);
    raft_commit_count(r);
    raft_replicate_all(r);
}
