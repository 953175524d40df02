/* SPDX-License-Identifier: MIT
 *
 * Tracks the configurations in the log, and runs the election timer, because they decide whether
 * this node may campaign.
 *
 * r->configs is a ring. Its slot 0 has the newest committed configuration, and the uncommitted ones
 * follow in the order of the log. The last one is in force, committed or not (Raft thesis 4.1).
 */
#include "raft/members.h"

#include "raft/backoff.h"
#include "raft/state.h"

enum {
    SLOW_FACTOR = 4,    /* multiplies the election timeout while a disk is slow */
    LATE_ELECTIONS = 3, /* so many elections with a late vote show that a voter is slow */
    LATE_DOUBLINGS = 2  /* so many further ones each double the factor */
};

static void report_change(struct raft *r, enum raft_trace_code code);
static void report_config(struct raft *r);
static void update_timer(struct raft *r);

bool raft_ids_has(const struct raft_ids *set, raft_id id)
{
    for (uint32_t i = 0; i < set->count; i++) {
        if (set->ids[i] == id) {
            return true;
        }
    }
    return false;
}

void raft_ids_add(struct raft_ids *set, raft_id id)
{
    if (set->count < RAFT_NODES_MAX && !raft_ids_has(set, id)) {
        set->ids[set->count++] = id;
    }
}

void raft_members_load(struct raft *r, const struct raft_event *start)
{
    struct raft_configs *configs = &r->configs;
    ASSERT(start->start.config->count == 0 || raft_config_is_valid(start->start.config));

    configs->count = 1;
    *raft_members_at(r, 0) =
        (struct raft_config_at){start->start.config_index, *start->start.config};

    for (uint32_t i = 0; i < start->start.configs_count; i++) {
        const struct raft_config_at *found = &start->start.configs[i];
        ASSERT(found->index > raft_members_index(r) && found->index <= start->start.last);
        ASSERT(raft_config_is_valid(&found->config));
        if (found->index <= start->start.commit) {
            configs->count = 0; /* A committed configuration replaces the older ones. */
        }

        ASSERT(configs->count < configs->max);
        *raft_members_at(r, configs->count++) = *found;
    }

    report_config(r);
}

struct raft_config_at *raft_members_at(const struct raft *r, uint32_t slot)
{
    uint32_t at = r->configs.head + slot; /* Called often: avoids a division. */
    return &r->configs.ring[at < r->configs.max ? at : at - r->configs.max];
}

/* A snapshot replaces the configurations up to its index, or all of them without keep_suffix. Its
 * own configuration becomes slot 0. */
void raft_members_install(struct raft *r, raft_index index, const struct raft_config *config,
                          bool keep_suffix)
{
    struct raft_configs *configs = &r->configs;
    raft_index former = raft_members_index(r);
    ASSERT(raft_config_is_valid(config) && index <= r->snapshot.index);

    while (configs->count > 0 &&
           (!keep_suffix || raft_members_at(r, 0)->index <= r->snapshot.index)) {
        configs->head = (configs->head + 1) % configs->max;
        configs->count--;
    }

    ASSERT(configs->count < configs->max); /* The oldest one was committed and is removed. */
    configs->head = (configs->head + configs->max - 1) % configs->max;
    configs->count++;
    *raft_members_at(r, 0) = (struct raft_config_at){index, *config};

    if (raft_members_index(r) != former) {
        report_change(r, RAFT_TRACE_CONFIG_ADOPTED);
    } else { /* The same one, but committed now. */
        report_config(r);
        update_timer(r);
    }
}

const struct raft_config *raft_members(const struct raft *r)
{
    return &raft_members_at(r, r->configs.count - 1)->config;
}

raft_index raft_members_index(const struct raft *r)
{
    return raft_members_at(r, r->configs.count - 1)->index;
}

bool raft_members_is_committed(const struct raft *r)
{
    return r->configs.count == 1;
}

/* Raft thesis 4.2.2: a node that its newest configuration no longer contains may still campaign
 * until that configuration is committed. A node that is no voter in any configuration it knows
 * campaigns only after a candidate with an older log requested its vote. */
bool raft_members_may_campaign(const struct raft *r)
{
    if (r->vote_requested) {
        return true;
    }

    for (uint32_t i = 0; i < r->configs.count; i++) {
        if ((raft_config_flags(&raft_members_at(r, i)->config, r->options.id) & ANY_VOTER) != 0) {
            return true;
        }
    }

    return false;
}

/* Raft paper 5.2: each election timeout is drawn at random from [T, 2T). It must be much longer
 * than sending a request and storing the answer (5.6). So T grows while this node's disk is slow. A
 * candidate also raises T if votes came too late in several elections (late_count): the disks of
 * its voters may be slow. */
void raft_members_reset_timer(struct raft *r)
{
    raft_time factor = raft_persist_is_slow(r) ? SLOW_FACTOR : 1;
    if (r->role == RAFT_ROLE_CANDIDATE && !r->candidate.pre && r->late_count >= LATE_ELECTIONS) {
        uint32_t more = r->late_count - LATE_ELECTIONS;
        factor = (raft_time)SLOW_FACTOR << (more < LATE_DOUBLINGS ? more : LATE_DOUBLINGS);
    }

    raft_time timeout = r->options.election_timeout * factor;
    r->election_deadline = RAFT_NEVER;
    if (raft_members_may_campaign(r)) {
        r->election_deadline = r->now + timeout + raft_backoff_draw(r, timeout);
    }
}

bool raft_members_has_room(const struct raft *r)
{
    return r->configs.count < r->configs.max;
}

void raft_members_append(struct raft *r, raft_index index, const struct raft_config *config)
{
    ASSERT(raft_members_has_room(r) && index > raft_members_index(r));
    *raft_members_at(r, r->configs.count++) = (struct raft_config_at){index, *config};
    report_change(r, RAFT_TRACE_CONFIG_ADOPTED);
}

void raft_members_truncate(struct raft *r, raft_index first)
{
    uint32_t count = r->configs.count;
    ASSERT(raft_members_at(r, 0)->index < first);

    while (raft_members_index(r) >= first) {
        r->configs.count--;
    }

    if (r->configs.count < count) {
        report_change(r, RAFT_TRACE_CONFIG_DROPPED);
    }
}

/* Whether a voter of `from` is removed or demoted in `to`, while this node and the leader stay. If
 * the leader leaves, an election follows with its own writes. */
static bool removes_other_voter(const struct raft *r, const struct raft_config *from,
                                const struct raft_config *to)
{
    for (uint32_t i = 0; i < from->count; i++) {
        const struct raft_member *member = &from->members[i];
        bool keeps_vote = (raft_config_flags(to, member->id) & ANY_VOTER) != 0;
        if ((member->flags & ANY_VOTER) != 0 && !keeps_vote) {
            return raft_config_flags(to, r->options.id) != 0 &&
                   raft_config_flags(to, r->leader) != 0;
        }
    }

    return false;
}

void raft_members_committed(struct raft *r)
{
    struct raft_configs *configs = &r->configs;
    uint32_t drop = 0;
    while (drop + 1 < configs->count && raft_members_at(r, drop + 1)->index <= r->commit) {
        drop++;
    }

    if (drop == 0) {
        return;
    }

    /* The commit of a removal gets its own write: see raft_persist_removal(). */
    r->persists.has_removal |=
        removes_other_voter(r, &raft_members_at(r, 0)->config, &raft_members_at(r, drop)->config);

    configs->count -= drop;
    configs->head = (configs->head + drop) % configs->max;

    raft_effect_trace(r, RAFT_TRACE_CONFIG_COMMITTED, 0, raft_members_at(r, 0)->index, 0);
    if (raft_members_is_committed(r)) {
        report_config(r);
    }
    update_timer(r);
}

static void report_change(struct raft *r, enum raft_trace_code code)
{
    raft_effect_trace(r, code, 0, raft_members_index(r),
                      raft_config_count(raft_members(r), ANY_VOTER));
    report_config(r);
    update_timer(r);
}

static void report_config(struct raft *r)
{
    struct raft_effect *effect = raft_effect_add(r, RAFT_EFFECT_CONFIG);
    effect->config.index = raft_members_index(r);
    effect->config.config = raft_members(r);
    effect->config.committed = raft_members_is_committed(r);
}

/* Starts or stops the election timer: only a node that may campaign has one. */
static void update_timer(struct raft *r)
{
    ASSERT(r->role != RAFT_ROLE_CANDIDATE);
    if (r->role == RAFT_ROLE_LEADER) {
        return;
    }

    if ((r->election_deadline != RAFT_NEVER) != raft_members_may_campaign(r)) {
        raft_members_reset_timer(r);
    }
}
