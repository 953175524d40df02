/* SPDX-License-Identifier: MIT
 *
 * Majorities of the present configuration. A joint one has two "halves", the new voters and the old
 * voters, and needs a majority in each (Raft thesis 4.3). Learners never count.
 */
#include "raft/state.h"

/* Counts the voters, and those that agree. Index 0 is the new half, index 1 the old half. */
struct tally {
    uint32_t voters[2];
    uint32_t agree[2];
};

static void count_member(struct tally *tally, uint32_t flags, bool agrees);
static bool is_majority(const struct tally *tally);
static raft_index match_of_half(const struct raft *r, uint32_t flag);
static uint32_t own_flags(const struct raft *r);
static bool is_recent(const struct raft *r, raft_time heard);

bool raft_quorum_has(const struct raft_config *config, const struct raft_ids *ids)
{
    struct tally tally = {0};
    for (uint32_t i = 0; i < config->count; i++) {
        count_member(&tally, config->members[i].flags, raft_ids_has(ids, config->members[i].id));
    }

    return is_majority(&tally);
}

/* Returns how many of a set are voters. */
uint32_t raft_quorum_count(const struct raft_config *config, const struct raft_ids *ids)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < ids->count; i++) {
        if ((raft_config_flags(config, ids->ids[i]) & ANY_VOTER) != 0) {
            count++;
        }
    }

    return count;
}

/* Returns the highest index that a majority has on disk. The leader counts like any other voter,
 * with what is durable; if it is no voter, it does not count (Raft thesis 4.2.2). */
raft_index raft_quorum_match(const struct raft *r)
{
    raft_index match = match_of_half(r, RAFT_MEMBER_VOTER);
    raft_index old = match;
    if (raft_config_is_joint(raft_members(r))) {
        old = match_of_half(r, RAFT_MEMBER_OLD_VOTER);
    }

    return match < old ? match : old;
}

/* Whether a majority, leader included, has answered request `number` or a later one. peer.answered
 * is 1 + the newest number that the peer has answered, hence the ">". */
bool raft_quorum_answered(const struct raft *r, uint64_t number)
{
    struct tally tally = {0};
    count_member(&tally, own_flags(r), true);
    for (uint32_t i = 0; i < r->as_leader.peers_count; i++) {
        count_member(&tally, r->peers[i].flags, r->peers[i].answered > number);
    }

    return is_majority(&tally);
}

/* Whether a majority, leader included, received a request of this leader within a duration. */
bool raft_quorum_grants_lease(const struct raft *r, raft_time length)
{
    struct tally tally = {0};
    count_member(&tally, own_flags(r), true);
    for (uint32_t i = 0; i < r->as_leader.peers_count; i++) {
        const struct raft_peer *peer = &r->peers[i];
        count_member(&tally, peer->flags,
                     peer->lease_from != 0 && r->now - peer->lease_from < length);
    }

    return is_majority(&tally);
}

/* Whether another leader could be elected and commit entries: the peers that were heard recently
 * and have room on their disks are a majority. This leader counts as a voter that has no room. */
bool raft_quorum_has_room(const struct raft *r)
{
    struct tally tally = {0};
    count_member(&tally, own_flags(r), false);
    for (uint32_t i = 0; i < r->as_leader.peers_count; i++) {
        const struct raft_peer *peer = &r->peers[i];
        count_member(&tally, peer->flags,
                     peer->replied && !peer->full && is_recent(r, peer->heard));
    }

    return is_majority(&tally);
}

/* Whether the leader hears a majority only together with peers whose disks are full. */
bool raft_quorum_lacks_room(const struct raft *r)
{
    struct tally tally = {0};
    count_member(&tally, own_flags(r), true);
    for (uint32_t i = 0; i < r->as_leader.peers_count; i++) {
        const struct raft_peer *peer = &r->peers[i];
        count_member(&tally, peer->flags, !peer->full && is_recent(r, peer->heard));
    }

    return !is_majority(&tally) && raft_quorum_is_heard(r);
}

/* Whether a commit needs this peer, whose disk is full: there is no majority of the leader, the
 * peers with room, and those that have more entries than this one. */
bool raft_quorum_needs_peer(const struct raft *r, const struct raft_peer *peer)
{
    struct tally tally = {0};
    count_member(&tally, own_flags(r), r->space != RAFT_SPACE_GONE);
    for (uint32_t i = 0; i < r->as_leader.peers_count; i++) {
        const struct raft_peer *other = &r->peers[i];
        bool is_better = !other->full || other->match > peer->match;
        count_member(&tally, other->flags, is_better && is_recent(r, other->heard));
    }

    return (peer->flags & ANY_VOTER) != 0 && !is_majority(&tally);
}

/* Returns how many voters, leader included, have an index on disk. */
uint32_t raft_quorum_acks(const struct raft *r, raft_index index)
{
    uint32_t count = (own_flags(r) & ANY_VOTER) != 0 && r->persists.durable >= index;
    for (uint32_t i = 0; i < r->as_leader.peers_count; i++) {
        if ((r->peers[i].flags & ANY_VOTER) != 0 && r->peers[i].match >= index) {
            count++;
        }
    }

    return count;
}

/* Whether the leader heard a majority, itself included, within an election timeout. */
bool raft_quorum_is_heard(const struct raft *r)
{
    struct tally tally = {0};
    count_member(&tally, own_flags(r), true);
    for (uint32_t i = 0; i < r->as_leader.peers_count; i++) {
        count_member(&tally, r->peers[i].flags, is_recent(r, r->peers[i].heard));
    }

    return is_majority(&tally);
}

/* Whether, as far as this node knows, a leader is alive and reaches a majority. */
bool raft_quorum_leader_alive(const struct raft *r)
{
    switch (r->role) {
    case RAFT_ROLE_FOLLOWER:
        return r->leader != 0 && is_recent(r, r->heard);
    case RAFT_ROLE_CANDIDATE:
        break;
    case RAFT_ROLE_LEADER:
        return raft_quorum_is_heard(r);
    }
    return false;
}

static void count_member(struct tally *tally, uint32_t flags, bool agrees)
{
    bool votes[2] = {(flags & RAFT_MEMBER_VOTER) != 0, (flags & RAFT_MEMBER_OLD_VOTER) != 0};
    for (uint32_t half = 0; half < 2; half++) {
        tally->voters[half] += votes[half];
        if (votes[half] && agrees) {
            tally->agree[half]++;
        }
    }
}

/* The old half is empty unless the configuration is joint. */
static bool is_majority(const struct tally *tally)
{
    return tally->agree[0] > tally->voters[0] / 2 &&
           (tally->voters[1] == 0 || tally->agree[1] > tally->voters[1] / 2);
}

/* Sorts the match indexes of the voters with this flag, highest first, and returns the median. */
static raft_index match_of_half(const struct raft *r, uint32_t flag)
{
    raft_index match[RAFT_NODES_MAX + 1];
    uint32_t count = 0;
    for (uint32_t i = 0; i <= r->as_leader.peers_count; i++) {
        bool self = i == r->as_leader.peers_count;
        raft_index index = self ? r->persists.durable : r->peers[i].match;
        uint32_t slot = count;
        if (((self ? own_flags(r) : r->peers[i].flags) & flag) == 0) {
            continue;
        }

        for (; slot > 0 && match[slot - 1] < index; slot--) {
            match[slot] = match[slot - 1];
        }
        match[slot] = index;
        count++;
    }

    ASSERT(count > 0);
    return match[count / 2];
}

static uint32_t own_flags(const struct raft *r)
{
    return raft_config_flags(raft_members(r), r->options.id);
}

static bool is_recent(const struct raft *r, raft_time heard)
{
    return r->now - heard < r->options.election_timeout;
}
