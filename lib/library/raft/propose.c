/* SPDX-License-Identifier: MIT
 *
 * Proposals: new entries of this leader. All entries of one event are accepted, or none.
 * The number and the bytes of uncommitted proposals are limited; r->sizes has the bytes of each.
 */
#include "raft/state.h"

static enum raft_refusal check_proposal(const struct raft *r, const struct raft_event *event,
                                        uint64_t bytes);
static bool has_disk_space(const struct raft *r, const struct raft_event *event);
static uint64_t count_bytes(const struct raft_event *event);
static uint64_t count_uncommitted(const struct raft *r);

/* Raft paper 5.3: the leader appends the entries to its log, writes them to its disk and sends them
 * to its peers at the same time. */
void raft_propose(struct raft *r, const struct raft_event *event)
{
    uint64_t bytes = count_bytes(event);
    enum raft_refusal refusal = check_proposal(r, event, bytes);

    struct raft_effect *effect = raft_effect_add(r, RAFT_EFFECT_PROPOSED);
    raft_index first = r->log_terms.last + 1;
    effect->proposed.refusal = refusal;
    effect->proposed.first = refusal == RAFT_REFUSAL_NONE ? first : 0;
    effect->proposed.term = r->term;
    effect->proposed.leader = r->leader;
    if (refusal != RAFT_REFUSAL_NONE) {
        return;
    }

    for (uint32_t i = 0; i < event->propose.count; i++) {
        bool appended = raft_terms_append(&r->log_terms, r->term, r->commit);
        ASSERT(appended); /* This term already has its run in the term table. */
        r->sizes[r->log_terms.last % r->limits.proposals_max] = event->propose.entries[i].bytes;
    }
    r->as_leader.uncommitted_bytes += bytes;

    /* Raft thesis 10.2.1: the peers need not wait for the leader's own write. */
    raft_persist_append(r, first, r->log_terms.last);
    raft_persist_flush(r);
    raft_replicate_all(r);
}

/* Subtracts these entries from uncommitted_bytes, as far as this leader has proposed them. */
void raft_propose_committed(struct raft *r, raft_index first, raft_index last)
{
    if (first < r->as_leader.own_first) {
        first = r->as_leader.own_first;
    }

    for (raft_index index = first; index <= last; index++) {
        uint32_t bytes = r->sizes[index % r->limits.proposals_max];
        ASSERT(r->as_leader.uncommitted_bytes >= bytes);
        r->as_leader.uncommitted_bytes -= bytes;
    }
}

/* Whether `count` more entries may be proposed. */
bool raft_propose_has_room(const struct raft *r, uint64_t count)
{
    return raft_persist_has_room(r) && count <= r->limits.proposals_max - count_uncommitted(r) &&
           count <= RAFT_INDEX_MAX - r->log_terms.last;
}

static enum raft_refusal check_proposal(const struct raft *r, const struct raft_event *event,
                                        uint64_t bytes)
{
    uint64_t count = event->propose.count;
    ASSERT(count > 0);

    if (r->role != RAFT_ROLE_LEADER) {
        return r->leader != 0 ? RAFT_REFUSAL_NOT_LEADER : RAFT_REFUSAL_NO_LEADER;
    }

    if (r->as_leader.transferee != 0 || r->differs) {
        return RAFT_REFUSAL_TRANSFERRING;
    }

    if (!has_disk_space(r, event)) {
        return RAFT_REFUSAL_DISK_FULL;
    }

    if (count > r->limits.proposals_max || bytes > r->limits.uncommitted_bytes_max) {
        return RAFT_REFUSAL_TOO_LARGE;
    }

    /* Unlike the case above, this proposal fits once earlier ones are committed. */
    if (!raft_propose_has_room(r, count) ||
        bytes > r->limits.uncommitted_bytes_max - r->as_leader.uncommitted_bytes) {
        return RAFT_REFUSAL_BUSY;
    }

    return RAFT_REFUSAL_NONE;
}

/* Whether the disks of this leader and of a majority can take these entries. */
static bool has_disk_space(const struct raft *r, const struct raft_event *event)
{
    if (r->space == RAFT_SPACE_GONE) {
        return false;
    }

    /* The reserve of a full disk is only for entries that free space. */
    if (!event->propose.frees_space) {
        return r->space == RAFT_SPACE_ENOUGH && !raft_quorum_lacks_room(r);
    }

    if (!raft_quorum_lacks_room(r)) {
        return true;
    }

    /* The commit needs a full peer, which may have used up its reserve. The entry would then be
     * applied after its client has given up, and a message that it takes would be lost. So it must
     * be the only uncommitted entry. A leader from a start state may have no entry of its term yet,
     * and cannot commit the older ones without this one. */
    bool has_own_entry = r->log_terms.last >= r->as_leader.term_start;
    return event->propose.count == 1 && (r->commit == r->log_terms.last || !has_own_entry);
}

static uint64_t count_bytes(const struct raft_event *event)
{
    uint64_t bytes = 0;
    for (uint32_t i = 0; i < event->propose.count; i++) {
        bytes += event->propose.entries[i].bytes;
    }
    return bytes;
}

/* Returns the number of uncommitted proposals, without the first entry of the term. */
static uint64_t count_uncommitted(const struct raft *r)
{
    raft_index before = r->as_leader.own_first - 1;
    return r->log_terms.last - (r->commit > before ? r->commit : before);
}
