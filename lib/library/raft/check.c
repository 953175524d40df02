/* SPDX-License-Identifier: MIT
 *
 * The invariants of one instance that hold after each raft_step. Those between nodes or over time
 * are checked by lib/simulator/check. Each check_*() returns the sentence of the first broken one,
 * or nullptr.
 *
 * A "persist" is one write to the log; it is open until the disk has confirmed it. A "run" is
 * consecutive entries of one term. A "flight" is the appends that a peer has not answered yet. A
 * leader is `forced` if a start state has made it one without an election.
 */
#include "raft/state.h"

#define FAIL_IF(condition, sentence)                                                               \
    do {                                                                                           \
        if (condition) {                                                                           \
            return sentence;                                                                       \
        }                                                                                          \
    } while (0)

static const char *check_log(const struct raft *r);
static const char *check_log_terms(const struct raft_terms *log_terms);
static const char *check_configs(const struct raft *r);
static const char *check_persists(const struct raft *r);
static const char *check_role(const struct raft *r);
static const char *check_candidate(const struct raft *r);
static const char *check_leader(const struct raft *r);
static bool is_term_start_valid(const struct raft *r);
static bool are_peers_valid(const struct raft *r);
static const char *check_peer(const struct raft *r, const struct raft_peer *peer);
static const char *check_flight(const struct raft *r, const struct raft_peer *peer);
static const char *check_reported(const struct raft *r);

const char *raft_check(const struct raft *r)
{
    const char *broken = nullptr;
    if (!r->started || (broken = check_log(r)) != nullptr ||
        (broken = check_configs(r)) != nullptr || (broken = check_persists(r)) != nullptr ||
        (broken = check_role(r)) != nullptr) {
        return broken;
    }
    return check_reported(r);
}

static const char *check_log(const struct raft *r)
{
    FAIL_IF(r->commit > r->log_terms.last, "the commit index is beyond the last entry");
    FAIL_IF(r->reads.count > (r->role == RAFT_ROLE_CANDIDATE ? 0 : r->limits.reads_max),
            "too many reads wait");
    FAIL_IF(raft_repair_is_needed(r) && r->role != RAFT_ROLE_FOLLOWER,
            "the node campaigns or leads without entries that it has lost");
    FAIL_IF(r->persists.durable > r->log_terms.last, "the durable index is beyond the last entry");
    FAIL_IF(raft_terms_last(&r->log_terms) > r->term,
            "the last entry has a higher term than the node");
    FAIL_IF(r->commit > 0 && raft_terms_at(&r->log_terms, r->commit) == 0,
            "the term table does not know the term at the commit index");
    FAIL_IF(r->first == 0 || r->first > r->snapshot.index + 1 || r->snapshot.index > r->commit,
            "the log, its snapshot and the commit index do not fit together");
    FAIL_IF(r->log_terms.base != r->snapshot.index || r->log_terms.base_term != r->snapshot.term,
            "the term table has another snapshot than the log");

    return check_log_terms(&r->log_terms);
}

static const char *check_log_terms(const struct raft_terms *log_terms)
{
    FAIL_IF((log_terms->count == 0 && log_terms->last != log_terms->base) ||
                log_terms->count > log_terms->runs_max,
            "the term table has too many runs, or none for the entries");

    for (uint32_t i = 0; i < log_terms->count; i++) {
        const struct raft_run *run = &log_terms->runs[i];
        FAIL_IF(run->first == 0 || run->first > log_terms->last || run->term == 0,
                "a run of the term table is outside of the log");
        FAIL_IF(i > 0 && (run->first <= run[-1].first || run->term <= run[-1].term),
                "terms decrease along the log");
    }

    return nullptr;
}

/* One committed configuration, then later ones in the order of their entries. */
static const char *check_configs(const struct raft *r)
{
    raft_index former = r->commit;
    FAIL_IF(r->configs.count == 0 || r->configs.count > r->configs.max,
            "no configuration, or too many");
    FAIL_IF(raft_members_at(r, 0)->index > r->commit, "the oldest configuration is not committed");

    for (uint32_t i = 1; i < r->configs.count; i++) {
        raft_index index = raft_members_at(r, i)->index;
        FAIL_IF(index <= former || index > r->log_terms.last,
                "the configurations are not in the order of the log");
        former = index;
    }

    FAIL_IF(r->role != RAFT_ROLE_LEADER &&
                (r->election_deadline != RAFT_NEVER) != raft_members_may_campaign(r),
            "the election timer must run if the node may campaign, and only then");
    return nullptr;
}

static const char *check_persists(const struct raft *r)
{
    const struct raft_persists *p = &r->persists;
    FAIL_IF(p->count > p->size || p->completed + p->count != p->issued,
            "the number of open persists is wrong");
    FAIL_IF(p->hard_dirty || p->truncate != 0 || p->append_first != 0 || p->noop || p->config ||
                p->install != 0,
            "a change was not issued to the disk");

    for (uint32_t i = 0; i < p->count; i++) {
        uint32_t position = p->head + i;
        const struct raft_persist_slot *slot =
            &p->slots[position < p->size ? position : position - p->size];
        FAIL_IF(slot->seq != p->completed + 1 + i, "the open persists are out of order");
        FAIL_IF(slot->append_last > r->log_terms.last, "an open persist covers a removed entry");
    }

    FAIL_IF(p->count == 0 && p->durable != r->log_terms.last,
            "no persist is open, but not all entries are durable");
    return nullptr;
}

static const char *check_role(const struct raft *r)
{
    switch (r->role) {
    case RAFT_ROLE_FOLLOWER:
        return r->leader == r->options.id ? "a follower has itself as leader" : nullptr;
    case RAFT_ROLE_CANDIDATE:
        return check_candidate(r);
    case RAFT_ROLE_LEADER:
        return check_leader(r);
    }
    return "no such role";
}

static const char *check_candidate(const struct raft *r)
{
    const struct raft_candidate *candidate = &r->candidate;
    FAIL_IF(r->leader != 0, "a candidate knows a leader");
    FAIL_IF(!candidate->pre && r->vote != r->options.id, "a candidate has not voted for itself");

    for (uint32_t i = 0; i < candidate->granted.count; i++) {
        FAIL_IF(!raft_ids_has(&candidate->answered, candidate->granted.ids[i]),
                "a granted vote is not marked as answered");
    }

    /* vote_seq is 0 once its own vote is on disk. */
    FAIL_IF(candidate->vote_seq == 0 && raft_persist_has_slot(r) && raft_election_has_votes(r),
            "a candidate has a majority and does not continue");
    return nullptr;
}

static const char *check_leader(const struct raft *r)
{
    const struct raft_leader *leader = &r->as_leader;
    FAIL_IF(r->leader != r->options.id || r->vote != r->options.id,
            "a leader has another node as leader or vote");
    FAIL_IF(raft_persist_hard(r) != 0, "the term of a leader is not durable");

    if (!is_term_start_valid(r)) {
        return leader->forced ? "a leader from a start state does not know where its term begins"
                              : "a leader has no entry of its term";
    }

    FAIL_IF(!leader->forced && r->commit < leader->term_start &&
                !raft_quorum_has(raft_members(r), &leader->granted),
            "a leader was not elected by a majority");
    FAIL_IF(!are_peers_valid(r), "the peers of a leader are not the other members");

    FAIL_IF(leader->own_first == 0 || leader->own_first > r->log_terms.last + 1,
            "the first proposal of a leader is beyond its log");
    FAIL_IF(leader->uncommitted_bytes > r->limits.uncommitted_bytes_max,
            "more uncommitted bytes than allowed");
    FAIL_IF(leader->uncommitted_bytes > 0 && r->commit == r->log_terms.last,
            "all entries are committed, but uncommitted bytes remain");

    for (uint32_t i = 0; i < leader->peers_count; i++) {
        const char *broken = check_peer(r, &r->peers[i]);
        if (broken != nullptr) {
            return broken;
        }
    }

    return nullptr;
}

/* A leader's log ends in its own term, which begins at term_start. Only a leader from a start state
 * may have no entry of its term yet. */
static bool is_term_start_valid(const struct raft *r)
{
    raft_index start = r->as_leader.term_start;
    if (r->as_leader.forced && start == r->log_terms.last + 1) {
        return true;
    }

    return raft_terms_at(&r->log_terms, start) == r->term &&
           raft_terms_at(&r->log_terms, r->log_terms.last) == r->term;
}

/* The peers are the other members, and possibly removed ones without flags, in ascending order. */
static bool are_peers_valid(const struct raft *r)
{
    const struct raft_config *config = raft_members(r);
    const struct raft_peer *peer = r->peers;
    const struct raft_peer *end = peer + r->as_leader.peers_count;

    for (uint32_t i = 0; i < config->count; i++) {
        const struct raft_member *member = &config->members[i];
        while (peer < end && peer->id < member->id && peer->flags == 0) {
            peer++;
        }

        if (member->id == r->options.id) {
            continue;
        }
        if (peer == end || peer->id != member->id || peer->flags != member->flags) {
            return false;
        }
        peer++;
    }

    while (peer < end && peer->flags == 0) {
        peer++;
    }
    return peer == end;
}

static const char *check_peer(const struct raft *r, const struct raft_peer *peer)
{
    FAIL_IF(peer->match > r->log_terms.last || peer->next <= peer->match ||
                peer->next > r->log_terms.last + 1,
            "match, next and last are out of order");
    FAIL_IF(peer->flight_count > r->limits.inflight_max, "too many appends in flight");
    FAIL_IF(peer->state != RAFT_PROGRESS_REPLICATE && peer->flight_count > 0,
            "a peer that is not in replicate has appends in flight");
    FAIL_IF(peer->state == RAFT_PROGRESS_SNAPSHOT &&
                (peer->batch != 0 ||
                 (peer->match >= r->snapshot.index && raft_peer_can_append(r, peer->match + 1))),
            "a peer is offered a snapshot that it does not need");
    FAIL_IF(peer->known_commit > r->commit, "the commit index sent to a peer is too high");

    return check_flight(r, peer);
}

static const char *check_flight(const struct raft *r, const struct raft_peer *peer)
{
    uint64_t bytes = 0;
    raft_index former = 0;
    uint32_t position = peer->flight_head;

    for (uint32_t i = 0; i < peer->flight_count; i++) {
        FAIL_IF(peer->flight[position].last <= former, "the appends in flight are out of order");
        former = peer->flight[position].last;
        bytes += peer->flight[position].bytes;
        position = position + 1 < r->limits.inflight_max ? position + 1 : 0;
    }

    return bytes == peer->flight_bytes ? nullptr : "the number of bytes in flight is wrong";
}

static const char *check_reported(const struct raft *r)
{
    FAIL_IF(r->reported_leader != r->leader || r->reported_term != r->term,
            "the host was not told of the present leader");
    FAIL_IF((r->space != RAFT_SPACE_ENOUGH) != (r->reported_substate == RAFT_SUBSTATE_DISK_FULL),
            "the reported substate does not show the state of the disk");
    return nullptr;
}
