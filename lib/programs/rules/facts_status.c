/* SPDX-License-Identifier: MIT
 *
 * Builds the status of a user's program from its facts: the state that its messages show. A field
 * of the status is a bit RAFT_KNOWN_* (raft/known.h). Whether it is known is decided in two steps:
 *
 * 1. Each message that the program sends sets or clears bits in facts->known.
 * 2. When the status is read, find_unknown() also removes the fields that are in doubt.
 *
 * An "unread" message is one that was seen but not understood.
 */
#include <string.h>
#include <sys/param.h>

#include "rules/facts_state.h"

/* Returns whether the program's real term may differ from facts->term after this reply. */
static bool leaves_term_open(const struct raft_facts *facts,
                             const struct raft_program_message *reply,
                             const struct raft_program_request *request)
{
    raft_term term = reply->meaning.term;

    /* Some candidates raise their own term only when they have won. */
    if (facts->role == RAFT_ROLE_CANDIDATE && term != 0 && term < facts->term) {
        return true;
    }

    /* Such a request gives the program no new term. */
    if (request->is_pre || request->term <= facts->term) {
        return false;
    }

    /* Some programs leave the term of a reply at 0, and only its result tells the new term. */
    return term == 0 || raft_facts_lacks(reply->missing, RAFT_PROGRAM_VOTE_GRANTED);
}

/* A term of 0 may be real, or a field that the program does not fill in. It is believed only of a
 * leader that has asked for votes and has received no append (appends_seq 0). */
static bool leads_term_zero(const struct raft_facts *facts)
{
    return facts->term == 0 && facts->role == RAFT_ROLE_LEADER && facts->rules.asked != 0 &&
           facts->rules.appends_seq == 0;
}

/* Notes whether a sent message shows the role, term, vote and leader. Returns false if its term
 * cannot be trusted. `request` is the one that the message answers, or nullptr. */
static bool note_state_known(struct raft_facts *facts, const struct raft_program_message *message,
                             const struct raft_program_request *request)
{
    const uint32_t state_fields = RAFT_KNOWN_ROLE | RAFT_KNOWN_SUBSTATE | RAFT_KNOWN_TERM |
                                  RAFT_KNOWN_VOTE | RAFT_KNOWN_LEADER;
    raft_term term = message->meaning.term;

    if (request == nullptr && raft_facts_lacks(message->missing, RAFT_PROGRAM_TERM)) {
        return false;
    }

    /* facts->term is that of an earlier process, and this one has a lower term. */
    if (facts->term_seq == UINT64_MAX && term != 0 && term < facts->term) {
        return false;
    }

    if (request != nullptr && leaves_term_open(facts, message, request)) {
        facts->known &= ~state_fields;
        return false;
    }

    if (request != nullptr || term != 0 || leads_term_zero(facts)) {
        facts->known |= state_fields;
    }

    return true;
}

/* The log becomes known from an append of the present term that names its previous entry. The
 * program must have sent this append, or accepted it. */
void raft_facts_note_known(struct raft_facts *facts, const struct raft_program_message *message,
                           const struct raft_program_request *request)
{
    const struct raft_message *meaning = &message->meaning;
    bool is_ack = meaning->type == RAFT_MESSAGE_APPEND_REPLY && meaning->append_reply.ok;
    bool is_accepted = is_ack && request != nullptr && !request->is_snapshot;

    if (is_ack && request == nullptr) {
        facts->known &= ~(uint32_t)RAFT_KNOWN_LOG; /* It has stored entries that are not known. */
    }

    if (!note_state_known(facts, message, request)) {
        return;
    }

    raft_term term = is_accepted ? request->term : meaning->term;
    if ((meaning->type != RAFT_MESSAGE_APPEND && !is_accepted) || term != facts->term) {
        return;
    }

    /* The mask of the fields that this append lacks. */
    uint32_t missing = request != nullptr ? request->missing : message->missing;
    bool has_entries =
        is_accepted ? request->last.index > request->prev.index : message->has_entries;
    if (raft_facts_has_prev(missing)) {
        facts->known |= RAFT_KNOWN_LOG;
        if (!raft_facts_lacks(missing, RAFT_PROGRAM_LEADER_COMMIT)) {
            facts->known |= RAFT_KNOWN_COMMIT;
        }
    } else if (has_entries || raft_facts_lacks(missing, RAFT_PROGRAM_ENTRIES)) {
        /* The log may have grown. */
        facts->known &= ~(uint32_t)(RAFT_KNOWN_LOG | RAFT_KNOWN_COMMIT);
    }
}

/* Handles an unread message that the program has sent. A follower sends requests only to its
 * leader, so a request with a term to another node may ask for a vote. */
void raft_facts_note_unknown(struct raft_facts *facts, const struct raft_program_message *message)
{
    bool is_request = message->reply_to < 0;
    if (message->has_term && is_request && message->to != facts->leader &&
        facts->role == RAFT_ROLE_FOLLOWER && facts->rules.asked == 0) {
        facts->may_campaign = true;
        facts->known &= ~(uint32_t)RAFT_KNOWN_TERM;
    }
}

static enum raft_substate find_substate(const struct raft_facts *facts)
{
    if (facts->role == RAFT_ROLE_LEADER) {
        return RAFT_SUBSTATE_SENT_HEARTBEAT;
    }

    if (facts->role == RAFT_ROLE_CANDIDATE) {
        return facts->asks_pre_votes ? RAFT_SUBSTATE_PRE_VOTE : RAFT_SUBSTATE_VOTING;
    }

    if (facts->gets_snapshot) {
        return RAFT_SUBSTATE_INSTALLING_SNAPSHOT;
    }

    return facts->leader == 0 ? RAFT_SUBSTATE_STARTING : facts->following;
}

static void copy_peers(const struct raft_facts *facts, struct raft_status *core)
{
    for (uint32_t i = 0; i < facts->options.config.count; i++) {
        const struct raft_program_peer *peer = &facts->peers[i];
        if (peer->id != facts->options.self) {
            core->peers[core->peers_count++] = (struct raft_peer_status){
                .id = peer->id,
                .state = peer->match > 0 ? RAFT_PROGRESS_REPLICATE : RAFT_PROGRESS_PROBE,
                .match = peer->match,
                .next = peer->next,
                .heard = peer->heard,
                .flags = RAFT_MEMBER_VOTER};
        }
    }
}

/* Returns whether the log may only seem empty: a heartbeat with the previous index 0 fits any log.
 * Unless a request for votes has shown the last entry, this doubt applies to a leader, and to a
 * node that has run before raftctl saw its first process. */
static bool may_hide_entries(const struct raft_facts *facts)
{
    bool has_shown_last_entry = facts->shown_last != 0;
    bool ran_unseen = facts->rules.process == 1 && facts->rules.restart_term > 0;
    return raft_program_log_last(&facts->log) == 0 && !has_shown_last_entry &&
           (facts->role == RAFT_ROLE_LEADER || ran_unseen);
}

static bool knows_log(const struct raft_facts *facts)
{
    if ((facts->known & RAFT_KNOWN_LOG) == 0 || may_hide_entries(facts)) {
        return false;
    }

    /* A claim or a promise names an end of the log that is not confirmed; see facts_log.c. */
    return facts->claimed_last == 0 && facts->assumed_last <= raft_program_log_last(&facts->log);
}

static bool is_vote_doubted(const struct raft_facts *facts)
{
    if (facts->rules.has_unread_votes) {
        return true;
    }

    /* An earlier process may have given a vote, and this one may have kept or lost it. */
    bool is_earlier_term =
        facts->term == facts->rules.restart_term || facts->term_seq == UINT64_MAX;
    return is_earlier_term && facts->term != facts->vote_term;
}

/* The unread messages may be the program's only kind of append. Then it may lead or follow
 * unseen. */
static bool may_hide_appends(const struct raft_facts *facts)
{
    bool has_appends = facts->role == RAFT_ROLE_LEADER || facts->rules.appends_seq != 0;
    return facts->rules.has_unread_replication && !has_appends;
}

/* A follower need not answer heartbeats, but it must answer new entries. */
static bool is_answer_overdue(const struct raft_facts *facts)
{
    if (facts->role != RAFT_ROLE_FOLLOWER || facts->rules.is_exact || facts->unanswered_at == 0) {
        return false;
    }

    raft_time patience = MAX(RAFT_FACTS_ANSWER_US, 2 * facts->options.election_timeout);
    return facts->now > facts->unanswered_at + patience;
}

/* Returns the mask of the status fields that are not known. */
static uint32_t find_unknown(const struct raft_facts *facts)
{
    const uint32_t role_fields = RAFT_KNOWN_ROLE | RAFT_KNOWN_SUBSTATE | RAFT_KNOWN_LEADER;
    uint32_t unknown = RAFT_KNOWN_ALL & ~facts->known;

    /* No message shows the first entry or the match indexes: they follow from the log. */
    if (knows_log(facts)) {
        if (facts->log.base == 0) {
            unknown &= ~(uint32_t)RAFT_KNOWN_FIRST;
        }
        if (!facts->rules.has_unread_replication) {
            unknown &= ~(uint32_t)RAFT_KNOWN_MATCH;
        }
    } else {
        unknown |= RAFT_KNOWN_LOG;
    }

    if (facts->is_commit_doubted || facts->commit > raft_program_log_last(&facts->log)) {
        unknown |= RAFT_KNOWN_COMMIT;
    }

    if (is_vote_doubted(facts)) {
        unknown |= RAFT_KNOWN_VOTE;
    }

    if (may_hide_appends(facts)) {
        unknown |= role_fields;
    }

    if (facts->may_campaign && facts->role == RAFT_ROLE_FOLLOWER) {
        unknown |= role_fields | RAFT_KNOWN_VOTE;
    }

    if (is_answer_overdue(facts)) {
        unknown |= RAFT_KNOWN_SUBSTATE | RAFT_KNOWN_LEADER;
    }

    return unknown;
}

bool raft_facts_doubts_commits(const struct raft_facts *facts)
{
    return facts->rules.has_unread_replication || facts->rules.has_unread_commit;
}

const char *raft_facts_commit_doubt(const struct raft_facts *facts)
{
    return facts->rules.commit_doubt;
}

const char *raft_facts_went_back(const struct raft_facts *facts)
{
    return facts != nullptr && facts->went_back[0] != '\0' ? facts->went_back : nullptr;
}

void raft_facts_status(const struct raft_facts *facts, struct raft_node_status *status)
{
    const struct raft_program_log *log = &facts->log;
    raft_index last = raft_program_log_last(log);

    memset(status, 0, sizeof *status);

    struct raft_status *core = &status->core;
    core->id = facts->options.self;
    core->role = facts->role;
    core->substate = find_substate(facts);
    core->term = facts->term;
    core->vote = facts->rules.has_unread_votes ? 0 : facts->vote; /* see view/checks.h */
    core->leader = facts->leader;

    core->commit = facts->commit;
    core->first = log->base + 1;
    core->last = last > facts->assumed_last ? last : facts->assumed_last;
    core->durable = core->last;
    (void)raft_program_log_term(log, core->last, &core->last_term);

    core->heard = facts->role == RAFT_ROLE_LEADER ? facts->now : facts->heard;
    core->votes_granted = core->substate == RAFT_SUBSTATE_PRE_VOTE ? 0 : facts->votes;
    core->votes = (uint32_t)__builtin_popcountll(core->votes_granted);

    core->config = facts->options.config;
    core->config_committed = true;
    if (facts->role == RAFT_ROLE_LEADER) {
        copy_peers(facts, core);
    }

    status->first = core->first;
    status->applied = facts->commit;
    status->unknown = find_unknown(facts);
    status->tail_bytes = log->bytes;
}

uint32_t raft_facts_entries(const struct raft_facts *facts, raft_index first, raft_index last,
                            struct raft_entry *entries, uint32_t entries_max)
{
    uint32_t count = 0;
    const struct raft_entry *entry;
    while (count < entries_max && first + count <= last &&
           (entry = raft_program_log_at(&facts->log, first + count)) != nullptr) {
        entries[count++] = *entry;
    }
    return count;
}

raft_index raft_facts_stored(struct raft_facts *facts, raft_id id)
{
    const struct raft_program_peer *peer = raft_facts_peer(facts, id);
    raft_index last = raft_program_log_last(&facts->log);

    /* An acknowledgement that was not read may cover any entry. */
    if (facts->rules.has_unread_replication || facts->rules.ignores_replies ||
        !facts->rules.has_acks) {
        return 0;
    }

    return peer != nullptr && peer->acked < last ? peer->acked : last;
}
