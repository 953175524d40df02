/* SPDX-License-Identifier: MIT
 *
 * Keeps facts->log, our copy of a program's log, and its commit index, and tells the observers. The
 * copy is built from messages, which show only parts of the log. So it has only the entries after
 * log->base, and base_term is 0 if it is unknown. Three fields say what is uncertain:
 * - claimed_last: a request for votes has "claimed" this end of the log, beyond the entries that we
 *   have seen. It may be an index or a length. 0 = there is no such claim. The end that a leader
 *   had sent before a restart is such a claim too: it may not have stored those entries.
 * - assumed_last: the end that a restarted program had promised; 0 once it has shown its real end.
 * - is_commit_doubted: facts->commit is contradicted or may have risen, so it is shown as unknown.
 *
 * facts->commit is the commit index of the present process. facts->committed is the highest one of
 * all processes of this node, so a restart does not lower it.
 */
#include <sys/param.h>

#include "base/hash.h"
#include "rules/facts_state.h"

static void append(struct raft_facts *facts, const struct raft_entry *entry)
{
    const struct raft_entry *copy = raft_program_log_append(&facts->log, entry);
    NOTIFY(facts, appended, copy);
}

/* Removes the entries from `first` on, because an entry of `term` replaces the one at `first`. The
 * rules judge whether that is allowed. */
static void truncate_log(struct raft_facts *facts, raft_index first, raft_term term)
{
    raft_index last = raft_program_log_last(&facts->log);
    raft_rules_judge_replace(facts, first, term);

    facts->is_commit_doubted |= first <= facts->commit;
    facts->claimed_last = 0;
    raft_program_log_truncate(&facts->log, first);

    /* facts->present is the message that the program is sending. If that is an append, there is no
     * trace: a leader may keep its entry, and only send it with another term. */
    bool sends_append =
        facts->present != nullptr && facts->present->meaning.type == RAFT_MESSAGE_APPEND;
    if (!sends_append) {
        NOTIFY(facts, trace, RAFT_TRACE_TRUNCATED, 0, first, last);
    }

    NOTIFY(facts, truncated, first);
}

/* Forgets all entries: the log ends with `last`, after entries that we have not seen. Known ones
 * that are not committed may have been replaced. */
static void skip_to(struct raft_facts *facts, struct raft_last last)
{
    bool has_uncommitted = raft_program_log_last(&facts->log) > facts->committed;
    raft_program_log_reset(&facts->log, last);
    if (has_uncommitted) {
        NOTIFY(facts, truncated, facts->committed + 1);
    }
}

/* Makes the log contain the entry `prev`. If its term differs from the known one, the log is
 * forgotten and no rule is judged: the sender may have filled in a wrong term. */
static void ensure_entry(struct raft_facts *facts, struct raft_last prev)
{
    struct raft_program_log *log = &facts->log;
    raft_index last = raft_program_log_last(log);
    raft_term term;

    if (last == 0 && prev.term == 0 && prev.index <= RAFT_PROGRAM_EMPTY_ENTRIES) {
        /* Many programs begin their log with empty entries of term 0. */
        for (raft_index i = 1; i <= prev.index; i++) {
            append(facts, &(struct raft_entry){.index = i, .type = RAFT_ENTRY_NOOP});
        }
    } else if (prev.index == log->base && log->base_term == 0) {
        log->base_term = prev.term;
    } else if (prev.index > last ||
               (raft_program_log_term(log, prev.index, &term) && term != prev.term)) {
        skip_to(facts, prev);
    }
}

void raft_facts_take_entries(struct raft_facts *facts, struct raft_last prev,
                             const struct raft_entry *entries, uint32_t count)
{
    struct raft_program_log *log = &facts->log;

    /* A claim is settled once the entries reach it. */
    if (prev.index + count >= facts->claimed_last) {
        facts->claimed_last = 0;
    }

    ensure_entry(facts, prev);
    for (uint32_t i = 0; i < count; i++) {
        raft_term term;
        const struct raft_entry *entry = &entries[i];
        if (entry->index > raft_program_log_last(log)) {
            append(facts, entry);
        } else if (entry->index == log->base) {
            ensure_entry(facts, (struct raft_last){entry->index, entry->term});
        } else if (entry->index > log->base &&
                   (!raft_program_log_term(log, entry->index, &term) || term != entry->term)) {
            truncate_log(facts, entry->index, entry->term);
            append(facts, entry);
        }
    }
}

void raft_facts_take_last(struct raft_facts *facts, struct raft_last last)
{
    struct raft_program_log *log = &facts->log;
    facts->assumed_last = 0;

    raft_rules_judge_replace(facts, last.index, last.term);
    facts->rules.success.is_log_unsure = false;

    ensure_entry(facts, last);
    if (last.index < log->base) {
        skip_to(facts, last);
    } else if (last.index < raft_program_log_last(log)) {
        raft_program_log_truncate(log, last.index + 1);
        NOTIFY(facts, truncated, last.index + 1);
    }
}

void raft_facts_take_claim(struct raft_facts *facts, struct raft_last last)
{
    raft_index seen_last = raft_program_log_last(&facts->log);
    bool is_unconfirmed = last.index > seen_last || last.index == facts->claimed_last;
    facts->claimed_last = is_unconfirmed ? last.index : 0;

    const struct raft_entry *newest = raft_program_log_at(&facts->log, seen_last);
    /* The leader of the unseen entry may have replaced uncommitted ones of another term. */
    bool may_be_replaced =
        newest != nullptr && seen_last > facts->committed && newest->term != last.term;

    if (last.index <= seen_last) {
        raft_facts_take_last(facts, last);
    } else if (last.index - 1 > seen_last || may_be_replaced) {
        /* The claim may be a length, so only the entry before it certainly exists. */
        skip_to(facts, (struct raft_last){last.index - 1, 0});
    }

    facts->assumed_last = 0;
}

/* Updates facts->carried, which limits how long the program's log can be. `last` is the highest
 * index in any append, and `gapless` the highest one that the program can have reached without a
 * gap. `gap_end` is the lowest previous index of the appends beyond that; 0 = there are none. For
 * example, appends of 1-3 and 7-8 give gapless 3, gap_end 6 and last 8. An append of 4-6 then
 * closes the gap, and gapless becomes 8. */
void raft_facts_note_carried(struct raft_facts *facts, const struct raft_append *append,
                             bool is_snapshot)
{
    raft_index prev = is_snapshot ? 0 : append->prev_index;
    raft_index last = is_snapshot ? UINT64_MAX : prev + append->count;

    /* A heartbeat, or entries that were seen before, bring nothing new. */
    if (last == prev || last <= facts->carried.gapless) {
        return;
    }

    facts->carried.last = MAX(facts->carried.last, last);

    /* An append leaves a gap if no message has brought its previous entry, and the log does not
     * have it either. A previous term of 0 marks the start of the log. */
    bool has_gap = prev > facts->carried.gapless && prev > raft_program_log_last(&facts->log) &&
                   append->prev_term != 0;
    if (has_gap) { /* The program may keep these entries until the gap is filled. */
        bool is_lowest = facts->carried.gap_end == 0 || prev < facts->carried.gap_end;
        if (is_lowest) {
            facts->carried.gap_end = prev;
        }
    } else if (last >= facts->carried.gap_end) {
        facts->carried.gapless = facts->carried.last;
        facts->carried.gap_end = 0;
    } else {
        facts->carried.gapless = last;
    }
}

/* A program may have data from an earlier run of the cluster. It has none if it asks for votes with
 * an empty log, votes for such a candidate, or accepts the start of a log in the first term. */
void raft_facts_note_start(struct raft_facts *facts, const struct raft_program_message *message,
                           const struct raft_program_request *request)
{
    const struct raft_message *meaning = &message->meaning;

    if (meaning->type == RAFT_MESSAGE_VOTE) {
        facts->began_empty |= !meaning->vote.pre && raft_facts_has_last(message->missing) &&
                              meaning->vote.last_term == 0 && meaning->vote.last_index <= 1;
    } else if (request != nullptr && request->type == RAFT_MESSAGE_VOTE) {
        facts->began_empty |= meaning->vote_reply.granted && !request->is_pre &&
                              raft_facts_has_last(request->missing) && request->last.term == 0 &&
                              request->last.index <= 1;
    } else if (request != nullptr) {
        facts->began_empty |= meaning->append_reply.ok && raft_facts_has_prev(request->missing) &&
                              request->prev.term == 0 && request->term == 1;
    }
}

bool raft_facts_never_got(const struct raft_facts *facts, struct raft_last entry)
{
    const struct raft_program_rules *rules = &facts->rules;

    /* The history is complete if the program began empty, has never been restarted, and all its
     * messages were understood. That of etcd (is_exact) is not: its snapshots are not decoded. */
    bool has_seen_all = facts->began_empty && rules->process == 1 && rules->restart_term == 0 &&
                        !rules->is_exact && !rules->has_unread_replication &&
                        !rules->has_unread_commit;

    /* Only a complete history of its messages can show that an entry has never come. */
    return has_seen_all && entry.term != 0 && entry.index > facts->carried.gapless &&
           entry.index > raft_program_log_last(&facts->log);
}

/* Reports an entry as applied. The digest covers only this entry: earlier ones may be unknown. */
static void apply(struct raft_facts *facts, const struct raft_entry *entry)
{
    uint64_t hash = raft_hash_u64(raft_hash_u64(RAFT_HASH_SEED, entry->term), entry->type);
    NOTIFY(facts, applied, entry, raft_hash_bytes(hash, entry->data, entry->bytes));
}

/* Returns whether the program has received an append of a higher term than its own. That leader may
 * have replaced its log, although the program still sends its old term. */
static bool has_later_leader(const struct raft_facts *facts)
{
    for (uint32_t i = 0; i < facts->options.config.count; i++) {
        if (facts->peers[i].led > facts->term) {
            return true;
        }
    }
    return false;
}

void raft_facts_take_commit(struct raft_facts *facts, raft_index commit)
{
    raft_index last = raft_program_log_last(&facts->log);
    raft_index former = facts->commit;

    if (commit > former && has_later_leader(facts)) {
        facts->is_commit_doubted = true;
        return;
    }

    commit = MIN(commit, last);

    /* The doubt ends if the new commit index reaches the former one. It begins if the log ends
     * below the former one. */
    facts->is_commit_doubted = commit < former && (facts->is_commit_doubted || last < former);
    if (commit <= former) {
        return;
    }

    NOTIFY(facts, trace, RAFT_TRACE_COMMITTED, 0, commit, 0);

    /* Entries up to `committed` were reported before, and those up to the base are not in the
     * copy. */
    raft_index done = facts->committed > facts->log.base ? facts->committed : facts->log.base;
    if (commit > facts->committed) {
        NOTIFY(facts, committed, facts->committed, commit);
        facts->committed = commit;
    }

    facts->commit = commit;
    for (raft_index i = done + 1; i <= commit; i++) {
        apply(facts, raft_program_log_at(&facts->log, i));
    }

    NOTIFY(facts, commit, commit, commit);
}

struct raft_program_message *raft_facts_as_append(struct raft_program_message *message,
                                                  struct raft_program_message *copy)
{
    const struct raft_snapshot *snapshot = &message->meaning.snapshot;
    if (message->meaning.type != RAFT_MESSAGE_SNAPSHOT) {
        return message;
    }

    *copy = *message;
    copy->meaning.type = RAFT_MESSAGE_APPEND;
    copy->meaning.append = (struct raft_append){
        .prev_index = snapshot->index, .prev_term = snapshot->term, .commit = snapshot->index};

    bool is_incomplete = message->missing != 0; /* Then it shows nothing about the log. */
    if (is_incomplete) {
        copy->missing |= RAFT_PROGRAM_BIT(PREV_LOG_INDEX);
    }

    copy->missing |= RAFT_PROGRAM_BIT(LEADER_COMMIT); /* Only a lower bound is known. */
    return copy;
}
