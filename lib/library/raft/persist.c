/* SPDX-License-Identifier: MIT
 *
 * Issues writes to the disk, and tracks which of them are durable.
 *
 * A "persist" is one atomic write. A step of the core collects its changes in r->persists, and
 * raft_persist_flush() issues them as one persist with the next sequence number. Until the host
 * reports its completion, the persist is "open" and has a slot in a ring, with the entries that it
 * covers. "Hard" stands for the hard state: the term and the vote.
 *
 * Persists complete in order. When the newest one completes, the whole log is durable. The
 * completion of an older one covers only entries that no later persist has removed: an entry may be
 * written, overwritten by another term and received again, and then its new bytes are not on disk
 * yet.
 */
#include "raft/state.h"

static struct raft_persist_slot *slot_at(const struct raft *r, uint32_t position);
static void note_truncation(struct raft *r, raft_index first);

bool raft_persist_has_room(const struct raft *r)
{
    return r->persists.count < r->limits.persists_max;
}

bool raft_persist_has_slot(const struct raft *r)
{
    return r->persists.count < r->persists.size;
}

bool raft_persist_hangs(const struct raft *r, uint32_t timeouts)
{
    return r->persists.count > 0 &&
           r->now - r->persists.moved >= timeouts * r->options.election_timeout;
}

bool raft_persist_is_slow(const struct raft *r)
{
    return r->persists.took >= r->options.election_timeout / 2;
}

/* Adds entries to the persist of this step. */
void raft_persist_append(struct raft *r, raft_index first, raft_index last)
{
    ASSERT(r->persists.append_first == 0 && first > 0 && first <= last);
    r->persists.append_first = first;
    r->persists.append_last = last;
}

/* Adds a truncation to the persist of this step. */
void raft_persist_truncate(struct raft *r, raft_index first)
{
    ASSERT(r->persists.truncate == 0 && first > r->commit);
    r->persists.truncate = first;
}

/* Adds the install of a snapshot to the persist of this step. */
void raft_persist_install(struct raft *r, raft_index index, bool keep_suffix)
{
    struct raft_persists *p = &r->persists;
    ASSERT(p->truncate == 0 && p->append_first == 0 && p->install == 0 && index > r->commit);
    p->install = index;
    p->install_first = r->commit + 1;
    p->keep_suffix = keep_suffix;

    if (!keep_suffix) {
        note_truncation(r, r->commit + 1);
    }
}

/* Whether a snapshot in force is not yet durable. */
bool raft_persist_is_installing(const struct raft *r)
{
    return r->persists.install_seq > r->persists.completed;
}

/* The commit index is usually stored with the next entry. After the removal or demotion of a voter
 * it gets its own persist: a host must know after a restart that this vote no longer counts. Each
 * step calls this, so that persist is issued as soon as no other is open and the disk has space. */
void raft_persist_removal(struct raft *r)
{
    r->persists.commit_dirty =
        r->persists.has_removal && r->persists.count == 0 && r->space != RAFT_SPACE_GONE;
}

/* Issues all changes of this step as one persist. Term and vote are always written together. */
void raft_persist_flush(struct raft *r)
{
    struct raft_persists *p = &r->persists;
    if (!p->hard_dirty && !p->commit_dirty && p->truncate == 0 && p->append_first == 0 &&
        p->install == 0) {
        return;
    }

    ASSERT(p->count < p->size);
    if (p->truncate != 0) {
        note_truncation(r, p->truncate);
    }

    /* Opens the next slot. An idle disk begins with this persist now; else it is still busy with an
     * older one. */
    struct raft_persist_slot *slot = slot_at(r, p->count);
    if (p->count == 0) {
        p->moved = r->now;
    }
    p->count++;
    p->issued++;
    *slot = (struct raft_persist_slot){p->issued, p->append_first, p->append_last};
    if (p->install != 0) { /* Covers the entries that the snapshot contains. */
        *slot = (struct raft_persist_slot){p->issued, p->install_first, p->install};
        p->install_seq = p->issued;
    }

    if (p->hard_dirty) {
        p->hard = p->issued;
    }

    struct raft_effect *effect = raft_effect_add(r, RAFT_EFFECT_PERSIST);
    effect->persist.seq = p->issued;
    effect->persist.term = r->term;
    effect->persist.vote = r->vote;
    effect->persist.commit = r->commit;
    effect->persist.truncate = p->truncate;
    effect->persist.append_first = p->append_first;
    effect->persist.append_last = p->append_last;
    effect->persist.noop = p->noop;
    effect->persist.config = p->config ? raft_members(r) : nullptr;
    effect->persist.install = p->install;
    effect->persist.keep_suffix = p->install != 0 && p->keep_suffix;
    effect->persist.edited = p->edited;

    p->has_removal = p->commit_dirty = false;
    p->hard_dirty = false;
    p->noop = false;
    p->config = false;
    p->edited = false;
    p->install = 0;
    p->truncate = p->append_first = p->append_last = 0;
}

/* Returns the persist that a message with our term or vote must wait for; 0 if it is durable. */
uint64_t raft_persist_hard(const struct raft *r)
{
    ASSERT(!r->persists.hard_dirty);
    return r->persists.hard > r->persists.completed ? r->persists.hard : 0;
}

/* Returns the persist that must complete before the term, the vote and the entries up to `index`
 * are all durable; 0 if they are. */
uint64_t raft_persist_upto(const struct raft *r, raft_index index)
{
    uint64_t after = raft_persist_hard(r);

    /* Persists complete in order, so the newest one that writes an entry up to `index` decides. */
    for (uint32_t i = r->persists.count; i > 0; i--) {
        const struct raft_persist_slot *slot = slot_at(r, i - 1);
        if (slot->append_first != 0 && slot->append_first <= index) {
            return slot->seq > after ? slot->seq : after;
        }
    }

    return after;
}

void raft_persist_completed(struct raft *r, uint64_t seq)
{
    struct raft_persists *p = &r->persists;
    ASSERT(seq <= p->issued);
    if (p->count > 0 && slot_at(r, 0)->seq <= seq) {
        p->took = r->now - p->moved;
    }

    while (p->count > 0 && slot_at(r, 0)->seq <= seq) {
        const struct raft_persist_slot *slot = slot_at(r, 0);
        if (slot->append_first != 0 && slot->append_last > p->durable) {
            p->durable = slot->append_last;
        }

        p->completed = slot->seq;
        p->moved = r->now;
        p->head = (p->head + 1) % p->size;
        p->count--;
    }
}

/* Notes that the entries from `first` on are removed: they are not durable, and the open persists
 * do not cover them. */
static void note_truncation(struct raft *r, raft_index first)
{
    struct raft_persists *p = &r->persists;
    if (p->durable >= first) {
        p->durable = first - 1;
    }

    for (uint32_t i = 0; i < p->count; i++) {
        struct raft_persist_slot *slot = slot_at(r, i);
        if (slot->append_last >= first) {
            slot->append_last = first - 1;
        }
    }
}

static struct raft_persist_slot *slot_at(const struct raft *r, uint32_t position)
{
    uint32_t at = r->persists.head + position;
    return &r->persists.slots[at < r->persists.size ? at : at - r->persists.size];
}
