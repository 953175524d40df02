/* SPDX-License-Identifier: MIT
 *
 * Builds the status of a user's program from its facts: the state that its messages show.
 * facts->known collects the fields that they have shown (RAFT_KNOWN_* of raft/known.h), and
 * find_unknown() removes those that are in doubt. "Unread" means seen but not understood.
 */
#include <string.h>

#include "program/facts_state.h"

/* `missing` is the mask of the fields that the program has left out of its request. */
void raft_facts_note_known(struct raft_facts *facts, const struct raft_program_message *message,
                           const struct raft_program_request *request)
{
    const uint32_t state_fields = RAFT_KNOWN_ROLE | RAFT_KNOWN_SUBSTATE | RAFT_KNOWN_TERM |
                                  RAFT_KNOWN_VOTE | RAFT_KNOWN_LEADER;
    const struct raft_message *meaning = &message->meaning;
    uint32_t missing = request != NULL ? request->missing : message->missing;
    bool is_accepted = meaning->type == RAFT_MESSAGE_APPEND_REPLY && meaning->append_reply.ok &&
                       request != NULL && !request->is_snapshot;
    if (request == NULL && meaning->type == RAFT_MESSAGE_APPEND_REPLY && meaning->append_reply.ok) {
        facts->known &= ~(uint32_t)RAFT_KNOWN_LOG; /* It has stored entries that are not known. */
    }
    if (request == NULL && raft_facts_lacks(missing, RAFT_PROGRAM_TERM)) {
        return;
    }
    /* Some programs leave the term of a reply at 0, and only its result tells the new term. */
    bool hides_term =
        meaning->term == 0 || raft_facts_lacks(message->missing, RAFT_PROGRAM_VOTE_GRANTED);
    /* Some candidates raise their own term only when they have won. */
    bool is_older =
        facts->role == RAFT_ROLE_CANDIDATE && meaning->term != 0 && meaning->term < facts->term;
    if (request != NULL &&
        (is_older || (hides_term && !request->is_pre && request->term > facts->term))) {
        facts->known &= ~state_fields;
        return;
    }
    /* Term 0 is believed only of the first leader, since a program may count terms from 0. If an
     * earlier leader had it too, the program just does not fill in the field. */
    bool leads_first = facts->term == 0 && facts->role == RAFT_ROLE_LEADER &&
                       facts->rules.asked != 0 && facts->rules.appends_seq == 0;
    facts->known |= request != NULL || meaning->term != 0 || leads_first ? state_fields : 0;
    if (meaning->type == RAFT_MESSAGE_SNAPSHOT && meaning->term == facts->term &&
        meaning->snapshot.index > raft_program_log_last(&facts->log)) {
        facts->known &= ~(uint32_t)(RAFT_KNOWN_LOG | RAFT_KNOWN_COMMIT); /* Both are stale. */
    }
    raft_term term = is_accepted ? request->term : meaning->term;
    if ((meaning->type != RAFT_MESSAGE_APPEND && !is_accepted) || term != facts->term) {
        return;
    }
    bool has_entries =
        is_accepted ? request->last.index > request->prev.index : message->has_entries;
    if (raft_facts_has_prev(missing)) {
        facts->known |= RAFT_KNOWN_LOG;
        facts->known |=
            raft_facts_lacks(missing, RAFT_PROGRAM_LEADER_COMMIT) ? 0 : RAFT_KNOWN_COMMIT;
    } else if (has_entries || raft_facts_lacks(missing, RAFT_PROGRAM_ENTRIES)) {
        /* The log may have grown. */
        facts->known &= ~(uint32_t)(RAFT_KNOWN_LOG | RAFT_KNOWN_COMMIT);
    }
}

/* A follower sends requests only to its leader, so one to another node may ask for a vote. */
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

/* Returns whether the log only seems empty. A heartbeat with the previous index 0 fits any log. So
 * it proves nothing about a node that has run before, or about a leader whose request for votes did
 * not show its last entry. */
static bool may_hide_entries(const struct raft_facts *facts)
{
    return raft_program_log_last(&facts->log) == 0 && facts->shown_last == 0 &&
           (facts->role == RAFT_ROLE_LEADER ||
            (facts->rules.process == 1 && facts->rules.restart_term > 0));
}

/* Returns the mask of the status fields that are not known. Messages that were not understood may
 * be votes, acknowledgements, or the only kind of append. */
static uint32_t find_unknown(const struct raft_facts *facts)
{
    const struct raft_program_rules *rules = &facts->rules;
    raft_index last = raft_program_log_last(&facts->log);
    bool has_unseen_end = facts->claimed_last != 0 || facts->assumed_last > last;
    bool has_log = (facts->known & RAFT_KNOWN_LOG) && !may_hide_entries(facts) && !has_unseen_end;
    bool has_appends = facts->role == RAFT_ROLE_LEADER || rules->appends_seq != 0;
    uint32_t unknown = RAFT_KNOWN_ALL & ~facts->known;
    if (has_log && facts->log.base == 0) {
        unknown &= ~(uint32_t)RAFT_KNOWN_FIRST;
    }
    if (has_log && !rules->has_unread_replication) {
        unknown &= ~(uint32_t)RAFT_KNOWN_MATCH;
    }
    unknown |= has_log ? 0 : RAFT_KNOWN_LOG;
    unknown |= facts->is_commit_doubted || facts->commit > last ? RAFT_KNOWN_COMMIT : 0;
    /* An earlier process may have given a vote that does not bind this one. */
    bool may_have_voted =
        facts->vote == 0 && facts->term != 0 && facts->term == rules->restart_term;
    unknown |= rules->has_unread_votes || may_have_voted ? RAFT_KNOWN_VOTE : 0;
    if (rules->has_unread_replication && !has_appends) {
        unknown |= RAFT_KNOWN_ROLE | RAFT_KNOWN_SUBSTATE | RAFT_KNOWN_LEADER;
    }
    if (facts->may_campaign && facts->role == RAFT_ROLE_FOLLOWER) {
        unknown |= RAFT_KNOWN_ROLE | RAFT_KNOWN_SUBSTATE | RAFT_KNOWN_LEADER | RAFT_KNOWN_VOTE;
    }
    return unknown;
}

bool raft_facts_doubts_commits(const struct raft_facts *facts)
{
    return facts->rules.has_unread_replication || facts->rules.has_unread_commit;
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
    core->vote = facts->vote;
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
           (entry = raft_program_log_at(&facts->log, first + count)) != NULL) {
        entries[count++] = *entry;
    }
    return count;
}
