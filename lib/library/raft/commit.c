/* SPDX-License-Identifier: MIT
 *
 * Advances the commit index. It never moves back.
 */
#include "raft/state.h"

/* Raises the commit index. The entries are issued to the disk before they are applied. `acks` is
 * only for the trace: the number of voters that have the entry; 0 = not counted. */
void raft_commit_to(struct raft *r, raft_index index, uint32_t acks)
{
    raft_index former = r->commit;
    if (index <= former) {
        return;
    }

    ASSERT(index <= r->log_terms.last);
    raft_effect_trace(r, RAFT_TRACE_COMMITTED, 0, index, acks);

    if (r->role == RAFT_ROLE_LEADER) {
        raft_propose_committed(r, former + 1, index);
    }

    r->commit = index;
    raft_persist_flush(r);
    raft_members_committed(r);

    struct raft_effect *effect = raft_effect_add(r, RAFT_EFFECT_APPLY);
    effect->apply.first = former + 1;
    effect->apply.last = index;
}

/* Raft paper figure 2 and 5.4.2: commits the highest entry that a majority has, if it is of the
 * present term. Entries of older terms are committed with it, never by counting. */
void raft_commit_count(struct raft *r)
{
    raft_index index = raft_quorum_match(r);
    if (index <= r->commit || raft_terms_at(&r->log_terms, index) != r->term) {
        return;
    }

    raft_commit_to(r, index, raft_quorum_acks(r, index));

    /* The followers learn the new commit index at once, not with the next heartbeat. */
    raft_replicate_all(r);
}

/* Whether this entry of another log differs from a committed one. If the term table does not know
 * the entry, only a term above the term at the commit index proves a difference. */
bool raft_commit_contradicts(const struct raft *r, raft_index index, raft_term term)
{
    raft_term known = raft_terms_at(&r->log_terms, index);
    return index <= r->commit &&
           (known != 0 ? known != term : term > raft_terms_at(&r->log_terms, r->commit));
}
