/* SPDX-License-Identifier: MIT
 *
 * Handles AppendEntries on a follower: checks that the log matches at prev_index, skips the entries
 * that the log already has, stores the rest, moves the commit index and replies.
 */
#include "raft/state.h"

static raft_index find_hint(const struct raft *r, const struct raft_append *append);
static bool is_same_entry(const struct raft *r, raft_index index, raft_term term);
static uint32_t count_known(const struct raft *r, const struct raft_append *append, uint32_t count);
static uint32_t store_entries(struct raft *r, const struct raft_entry *entries, uint32_t count);
static bool store_entry(struct raft *r, const struct raft_entry *entry);
static void accept_append(struct raft *r, const struct raft_message *message, uint32_t known);
static void note_substate(struct raft *r, raft_index former_commit, bool has_all, bool stored);

void raft_receive_append(struct raft *r, const struct raft_message *message)
{
    const struct raft_append *append = &message->append;
    uint32_t count = append->count < r->limits.batch_max ? append->count : r->limits.batch_max;

    if (!raft_receive_accept_leader(r, message)) {
        raft_effect_malformed(r, message);
        return;
    }

    /* Raft paper figure 2, AppendEntries 2. */
    if (!is_same_entry(r, append->prev_index, append->prev_term)) {
        raft_effect_trace(r, RAFT_TRACE_APPEND_REFUSED, message->from, append->prev_index,
                          find_hint(r, append));
        raft_role_set_substate(r, RAFT_SUBSTATE_OUT_OF_SYNC);
        raft_receive_refuse_append(r, message);
        return;
    }

    uint32_t known = count_known(r, append, count);
    /* Every leader has all committed entries, so an append that differs from one is dropped. */
    if (raft_commit_contradicts(r, append->prev_index, append->prev_term)) {
        raft_effect_contradicted(r, message, append->prev_index);
    } else if (known < count && append->entries[known].index <= r->commit) {
        raft_effect_contradicted(r, message, append->entries[known].index);
    } else {
        accept_append(r, message, known);
    }
}

/* Rejects an append and names the newest entry that may still match (Raft paper 5.3). */
void raft_receive_refuse_append(struct raft *r, const struct raft_message *message)
{
    raft_send_append_reply(r, message, false, message->append.prev_index,
                           find_hint(r, &message->append));
}

/* Raft paper 5.2: a candidate that hears the leader of its term becomes a follower. A second leader
 * in one term is impossible: such a message is rejected. */
bool raft_receive_accept_leader(struct raft *r, const struct raft_message *message)
{
    if (r->role == RAFT_ROLE_LEADER || (r->leader != 0 && r->leader != message->from)) {
        return false;
    }

    /* There is a leader, so a former vote request is no reason to campaign (request_vote.c). */
    r->vote_requested = false;
    if (r->role == RAFT_ROLE_CANDIDATE) {
        raft_role_step_down(r, r->term, RAFT_STEP_DOWN_LEADER);
    }
    if (r->leader == 0) {
        raft_role_set_leader(r, message->from);
    }

    r->hints.usual_deadline = 0;
    r->heard = r->now;
    raft_lease_grant(r);
    raft_members_reset_timer(r);
    return true;
}

/* Returns our last entry up to prev_index whose term does not exceed prev_term. The hint goes no
 * further back than the commit index, because every leader has the committed entries. */
static raft_index find_hint(const struct raft *r, const struct raft_append *append)
{
    raft_index hint = raft_terms_find(&r->log_terms, append->prev_index, append->prev_term);

    if (hint < r->commit) {
        hint = r->commit < append->prev_index ? r->commit : append->prev_index;
    }

    return hint;
}

/* Whether the log has this entry. A committed entry counts as equal, because every later leader has
 * it (Raft paper 5.4.3), and the term table may not have its term any more. */
static bool is_same_entry(const struct raft *r, raft_index index, raft_term term)
{
    if (index <= r->commit) {
        return true;
    }

    return index <= r->log_terms.last && raft_terms_at(&r->log_terms, index) == term;
}

/* Returns how many of the first entries the log already has. */
static uint32_t count_known(const struct raft *r, const struct raft_append *append, uint32_t count)
{
    uint32_t known = 0;
    while (known < count) {
        const struct raft_entry *entry = &append->entries[known];
        if (!is_same_entry(r, entry->index, entry->term) ||
            raft_commit_contradicts(r, entry->index, entry->term)) {
            break;
        }
        known++;
    }
    return known;
}

/* Stores the new entries, commits, and replies. The reply covers only what this message verified,
 * and waits for the newest write in that range. */
static void accept_append(struct raft *r, const struct raft_message *message, uint32_t known)
{
    const struct raft_append *append = &message->append;
    raft_index commit = r->commit;
    uint32_t count = append->count < r->limits.batch_max ? append->count : r->limits.batch_max;
    uint32_t stored = 0;

    if (known < count) {
        stored = store_entries(r, append->entries + known, count - known);
    }

    raft_index verified = append->prev_index + known + stored;
    /* Raft paper figure 2, AppendEntries 5: up to the last entry that this message verified, which
     * may be before the end of our log. */
    raft_commit_to(r, append->commit < verified ? append->commit : verified, 0);

    note_substate(r, commit, known + stored == append->count, stored > 0);

    /* Issue the write first, so that the reply can name it and wait for it. */
    raft_persist_flush(r);
    if (append->count == 0 && verified > r->persists.durable) {
        verified = r->persists.durable; /* A heartbeat's reply never waits for the disk. */
    }
    raft_send_append_reply(r, message, true, verified, verified);
}

/* Raft paper figure 2, AppendEntries 3 and 4: removes conflicting entries and appends new ones.
 * Returns how many it has stored. While a write waits for space it stores none. The reply then
 * still confirms the older entries, and reports the full disk, so the leader does not hand over to
 * this node. */
static uint32_t store_entries(struct raft *r, const struct raft_entry *entries, uint32_t count)
{
    raft_index first = entries[0].index;
    uint32_t stored = 0;

    if (r->space == RAFT_SPACE_GONE || !raft_persist_has_room(r)) {
        return 0;
    }

    /* The first entry is not in our log. If its index is taken, our entry there has another
     * term. */
    if (first <= r->log_terms.last) {
        raft_effect_trace(r, RAFT_TRACE_TRUNCATED, 0, first, r->log_terms.last);
        raft_terms_truncate(&r->log_terms, first);
        raft_members_truncate(r, first);
        raft_persist_truncate(r, first);
    }

    while (stored < count && store_entry(r, &entries[stored])) {
        stored++;
    }

    if (stored > 0) {
        raft_persist_append(r, first, first + stored - 1);
    }

    return stored;
}

/* Raft thesis 4.1: a configuration is in force as soon as its entry is in the log. */
static bool store_entry(struct raft *r, const struct raft_entry *entry)
{
    bool is_config = entry->type == RAFT_ENTRY_CONFIG;
    struct raft_config config;

    /* Both tables have a fixed size. An entry that does not fit is not acknowledged, and comes
     * again. */
    if ((is_config && !raft_members_has_room(r)) ||
        !raft_terms_append(&r->log_terms, entry->term, r->commit)) {
        return false;
    }

    if (is_config && raft_config_decode(entry->data, entry->bytes, &config)) {
        raft_members_append(r, entry->index, &config);
    }

    return true;
}

/* Sets the substate that status displays show (types.h). has_all: the log has all entries of the
 * append. stored: some of them are new. */
static void note_substate(struct raft *r, raft_index former_commit, bool has_all, bool stored)
{
    if (stored) {
        raft_role_set_substate(r, RAFT_SUBSTATE_PREPARED);
    }

    /* A follower stays "prepared" while it waits for the commit of the entries that it has
     * stored. */
    if (r->commit > former_commit) {
        raft_role_set_substate(r, RAFT_SUBSTATE_COMMITTED);
    } else if (has_all && !stored &&
               (r->substate != RAFT_SUBSTATE_PREPARED || r->commit == r->log_terms.last)) {
        raft_role_set_substate(r, RAFT_SUBSTATE_SYNCED);
    }
}
