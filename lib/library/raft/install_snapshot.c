/* SPDX-License-Identifier: MIT
 *
 * InstallSnapshot on the follower's side, and the node's own snapshots.
 *
 * A leader that no longer has the entries a follower needs offers its snapshot with each heartbeat.
 * The follower answers an offer like an append, with what it has committed. The image does not pass
 * through the core: the host fetches it after a fetch effect and returns the complete snapshot as
 * one event. Until then the log stays as it is and accepts entries.
 *
 * The "image" is the bytes of a snapshot. The "suffix" is the entries of our log after its index.
 */
#include "raft/state.h"

static bool holds_entry(const struct raft *r, const struct raft_snapshot *snapshot);

void raft_receive_snapshot(struct raft *r, const struct raft_message *message)
{
    const struct raft_snapshot *offer = &message->snapshot;
    if (raft_commit_contradicts(r, offer->index, offer->term)) {
        raft_effect_contradicted(r, message, offer->index);
        return;
    }

    if (!raft_receive_accept_leader(r, message)) {
        raft_effect_malformed(r, message);
        return;
    }

    if (offer->index > r->commit && holds_entry(r, offer)) {
        /* Raft paper figure 13, InstallSnapshot 6: the log has all that the snapshot contains.
         * Nothing needs to be fetched, and the entries are committed. */
        raft_commit_to(r, offer->index, 0);
    }

    if (offer->index > r->commit) {
        raft_role_set_substate(r, RAFT_SUBSTATE_INSTALLING_SNAPSHOT);
        struct raft_effect *effect = raft_effect_add(r, RAFT_EFFECT_FETCH);
        effect->fetch.from = message->from;
        effect->fetch.snapshot = *offer;
    }

    /* Acknowledges only what is both committed and durable. */
    raft_index index = r->commit < r->persists.durable ? r->commit : r->persists.durable;
    raft_send_append_reply(r, message, true, index, index);
}

/* Raft paper figure 13, InstallSnapshot 6 to 8. A snapshot that is too old, arrives at a leader or
 * finds no room is dropped; the next offer fetches it again. */
void raft_snapshot_received(struct raft *r, const struct raft_event *event)
{
    const struct raft_snapshot *snapshot = &event->received.snapshot;

    /* Decide this before the term table changes: if the log has the snapshot's last entry, the
     * entries after it stay. */
    bool keep_suffix = holds_entry(r, snapshot);

    if (!raft_can_install(r, snapshot)) {
        return;
    }

    raft_effect_trace(r, RAFT_TRACE_SNAPSHOT_INSTALLED, 0, snapshot->index, r->log_terms.last);
    raft_persist_install(r, snapshot->index, keep_suffix);

    r->snapshot = *snapshot;
    r->first = snapshot->index + 1;
    raft_terms_install(&r->log_terms, snapshot, keep_suffix);
    r->commit = snapshot->index;
    raft_members_install(r, event->received.config_index, event->received.config, keep_suffix);

    raft_persist_flush(r);
    struct raft_effect *effect = raft_effect_add(r, RAFT_EFFECT_RESTORE);
    effect->restore.index = snapshot->index;
    effect->restore.term = snapshot->term;
    raft_role_set_substate(r, RAFT_SUBSTATE_COMMITTED);
}

/* The host has stored a snapshot of its own state. */
void raft_snapshot_taken(struct raft *r, const struct raft_event *event)
{
    const struct raft_snapshot *snapshot = &event->taken.snapshot;
    ASSERT(snapshot->index > r->snapshot.index && snapshot->index <= r->commit);
    ASSERT(event->taken.first >= r->first && event->taken.first <= snapshot->index + 1);
    ASSERT(holds_entry(r, snapshot) || raft_terms_at(&r->log_terms, snapshot->index) == 0);

    raft_effect_trace(r, RAFT_TRACE_SNAPSHOT_TAKEN, 0, snapshot->index, event->taken.first);
    r->snapshot = *snapshot;
    r->first = event->taken.first;
    raft_terms_set_base(&r->log_terms, snapshot);
}

static bool holds_entry(const struct raft *r, const struct raft_snapshot *snapshot)
{
    return snapshot->index <= r->log_terms.last &&
           raft_terms_at(&r->log_terms, snapshot->index) == snapshot->term;
}

bool raft_can_install(const struct raft *r, const struct raft_snapshot *snapshot)
{
    return r->role == RAFT_ROLE_FOLLOWER && snapshot->index > r->commit &&
           snapshot->term <= r->term && raft_persist_has_room(r);
}
