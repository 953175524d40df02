/* SPDX-License-Identifier: MIT
 *
 * The "facts" are the state of a user's program, as its messages show it. This file reads the
 * messages that the program sends; begin with raft_facts_sent() at the end:
 * - A request for votes shows a candidate, and an append shows a leader.
 * - A reply to a request for votes shows its vote.
 * - A reply to an append shows a follower, its leader, and the entries that it has accepted.
 *
 * A reply says little alone, so each request is kept, and is looked up for its reply. A field that
 * raftctl does not find is "missing", and one that it does not understand is "unread". The
 * "promise" is the term, vote and acknowledged index that the program must still know after a
 * restart. NOTIFY() reports a change to the observers, as raftctl's own nodes do.
 *
 * facts_received.c handles the other direction, facts_log.c keeps the log, and rules*.c judge the
 * messages. facts_state.h explains the state.
 */
#include "rules/facts.h"

#include <inttypes.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/assert.h"
#include "base/text.h"
#include "raft/vote_refusal.h"
#include "rules/facts_state.h"

struct raft_facts *raft_facts_create(const struct raft_facts_options *options)
{
    struct raft_facts *facts = raft_calloc(1, sizeof *facts);
    facts->options = *options;
    for (uint32_t i = 0; i < options->config.count; i++) {
        facts->peers[i].id = options->config.members[i].id;
    }
    return facts;
}

static void forget_requests(struct raft_facts *facts)
{
    for (uint32_t i = 0; i < RAFT_NODES_MAX; i++) {
        raft_program_requests_finish(&facts->peers[i].received);
        raft_program_requests_finish(&facts->peers[i].sent);
        facts->peers[i].is_waiting = false;
    }

    facts->open_bytes = 0;
}

void raft_facts_destroy(struct raft_facts **facts)
{
    if (*facts != nullptr) {
        forget_requests(*facts);
        raft_program_log_finish(&(*facts)->log);
        free(*facts);
        *facts = nullptr;
    }
}

/* -- role, term, leader -------------------------------------------------------------------------*/

uint64_t raft_facts_bit(const struct raft_facts *facts, raft_id id)
{
    for (uint32_t i = 0; i < facts->options.config.count; i++) {
        if (facts->peers[i].id == id) {
            return UINT64_C(1) << i;
        }
    }
    return 0;
}

struct raft_program_peer *raft_facts_peer(struct raft_facts *facts, raft_id id)
{
    uint64_t bit = id != facts->options.self ? raft_facts_bit(facts, id) : 0;
    return bit != 0 ? &facts->peers[__builtin_ctzll(bit)] : nullptr;
}

void raft_facts_set_role(struct raft_facts *facts, enum raft_role role)
{
    enum raft_role from = facts->role;
    if (from != role) {
        facts->role = role;
        NOTIFY(facts, role, from, role, facts->term);
    }
}

void raft_facts_report_leader(struct raft_facts *facts)
{
    if (facts->reported.leader != facts->leader || facts->reported.term != facts->term) {
        facts->reported.leader = facts->leader;
        facts->reported.term = facts->term;
        NOTIFY(facts, leader, facts->leader, facts->term);
    }
}

void raft_facts_set_term(struct raft_facts *facts, raft_term term, enum raft_role role)
{
    raft_term from = facts->term;
    facts->term = term;
    facts->term_seq = facts->seq;
    facts->late_until = 0;
    facts->vote = 0;
    facts->votes = 0;
    facts->asks_pre_votes = false;
    facts->rules.success.index = 0;
    for (uint32_t i = 0; i < RAFT_NODES_MAX; i++) {
        struct raft_program_peer *peer = &facts->peers[i];
        peer->match = peer->next = peer->acked = peer->refused = 0;
        peer->heard = 0;
    }

    NOTIFY(facts, term, from, term);
    facts->leader = 0;
    raft_facts_set_role(facts, role);
}

void raft_facts_raise_term(struct raft_facts *facts, raft_term term, enum raft_role role)
{
    if (term > facts->term) {
        raft_facts_set_term(facts, term, role);
    }
}

/* Records what the program must still know after a restart, and tells the observers if it is new.
 * A delayed reply of an older term promises nothing. */
static void note_promise(struct raft_facts *facts, raft_term term, raft_id vote, raft_index acked)
{
    struct raft_program_promise *promised = &facts->promised;
    bool is_new = term > promised->term;
    bool is_repeated = !is_new && (vote == 0 || vote == promised->vote) && acked <= promised->last;
    if (term == 0 || term < promised->term || is_repeated) {
        return;
    }

    if (is_new) {
        *promised = (struct raft_program_promise){.term = term};
    }
    if (vote != 0) {
        promised->vote = vote;
    }
    promised->last = MAX(promised->last, acked);

    NOTIFY(facts, promise, promised->term, promised->vote, promised->last);
}

void raft_facts_restart(struct raft_facts *facts, const struct raft_program_promise *promised,
                        raft_time now)
{
    facts->now = now;
    facts->timing.reset_at = now;

    forget_requests(facts);
    if (promised->term > facts->promised.term) {
        facts->promised = *promised;
    }

    raft_rules_restart(facts);

    if (facts->role == RAFT_ROLE_LEADER) { /* It may have sent entries that it had not stored. */
        facts->claimed_last = MAX(facts->claimed_last, raft_program_log_last(&facts->log));
    }

    facts->commit = 0;
    facts->is_commit_doubted = false;

    /* A restarted node is a follower and knows no leader. */
    raft_facts_raise_term(facts, promised->term, RAFT_ROLE_FOLLOWER);
    raft_facts_set_role(facts, RAFT_ROLE_FOLLOWER);
    facts->leader = 0;
    if (facts->reported.leader != 0 || facts->reported.term != facts->term) {
        facts->reported.leader = 0;
        facts->reported.term = facts->term;
        NOTIFY(facts, leader, 0, 0); /* Its term is not known: it may be above the promised one. */
    }

    facts->vote = facts->promised.term == facts->term ? facts->promised.vote : 0;

    /* facts->votes is kept: a program may store the votes that it has received, or its role. */
    facts->assumed_last = facts->promised.last;
    facts->known = 0;
    facts->vote_term = 0;

    facts->term_seq = UINT64_MAX;
    facts->unanswered_at = 0;
    facts->contact.owes_reply = false;
    facts->may_campaign = false;
}

/* -- what the program sends ---------------------------------------------------------------------*/

/* The first request of a term makes the program a candidate that has voted for itself, and shows
 * where its log ends. A pre-vote changes nothing. */
static void on_vote_request(struct raft_facts *facts, const struct raft_program_message *message)
{
    const struct raft_message *meaning = &message->meaning;

    /* A campaign in the present term is new only if the program does not lead it, has not voted in
     * it, and knows no leader of it. */
    bool is_undecided = facts->role != RAFT_ROLE_LEADER && facts->vote == 0 && facts->leader == 0;
    bool is_new = meaning->term > facts->term || (meaning->term == facts->term && is_undecided);

    if (meaning->vote.pre) {
        return;
    }

    raft_rules_judge_campaign(facts, message);

    /* The program may be known as a candidate of this term already. */
    if (is_new && (meaning->term > facts->term || facts->role != RAFT_ROLE_CANDIDATE)) {
        NOTIFY(facts, trace, RAFT_TRACE_ELECTION_STARTED, 0, meaning->term, 0);
    }

    /* With fields that we cannot read (unread_hash), the first request may have been a pre-vote,
     * and the log may have changed since. */
    bool may_follow_pre = message->unread_hash != 0 && meaning->term == facts->term &&
                          facts->role == RAFT_ROLE_CANDIDATE;
    if ((is_new || may_follow_pre) && raft_facts_has_last(message->missing)) {
        facts->shown_last = meaning->term;
        raft_facts_take_claim(
            facts, (struct raft_last){meaning->vote.last_index, meaning->vote.last_term});
    }

    if (is_new) {
        raft_facts_raise_term(facts, meaning->term, RAFT_ROLE_CANDIDATE);
        raft_facts_set_role(facts, RAFT_ROLE_CANDIDATE);
        facts->vote = facts->options.self;
        facts->vote_term = facts->term;
        facts->votes |= raft_facts_bit(facts, facts->options.self);
    }
}

/* Notes that the program leads its term. vote: its id if it has voted for itself, else 0. */
static void become_leader(struct raft_facts *facts, raft_id vote, raft_id receiver)
{
    if (vote != 0) {
        facts->vote = vote;
    }

    facts->votes |= raft_facts_bit(facts, facts->options.self);
    uint32_t votes = (uint32_t)__builtin_popcountll(facts->votes);

    /* Without a majority, the count is shown as unknown if some votes may be unread, or if the
     * program's own vote was not seen. */
    bool is_count_unknown =
        votes <= facts->options.config.count / 2 &&
        (facts->rules.has_unread_votes || facts->rules.unread_term == facts->term || vote == 0);

    /* If no election was seen, the trace names the receiver of the first append as its peer. */
    raft_id shown_peer = is_count_unknown && vote == 0 ? receiver : 0;
    uint32_t shown_votes = is_count_unknown ? 0 : votes; /* 0 = unknown */
    NOTIFY(facts, trace, RAFT_TRACE_WON, shown_peer, shown_votes, facts->options.config.count);

    enum raft_role from = facts->role;
    facts->role = RAFT_ROLE_LEADER;
    NOTIFY(facts, role, from, RAFT_ROLE_LEADER, facts->term);
    facts->leader = facts->options.self;
}

/* An append shows that the program leads its term. Updates log, role and commit index. */
static void on_append(struct raft_facts *facts, const struct raft_program_message *message,
                      struct raft_program_peer *peer, const struct raft_program_message *whole)
{
    bool is_snapshot = message != whole;
    const struct raft_message *meaning = &message->meaning;
    const struct raft_append *append = &meaning->append;
    bool is_new_leader = meaning->term > facts->term || facts->role != RAFT_ROLE_LEADER;

    raft_facts_note_carried(facts, append, is_snapshot);

    if (meaning->term < facts->term) {
        return; /* It was printed late, or the program has not noticed the new term. */
    }

    if (is_snapshot && append->commit > facts->commit) { /* Its index is only a lower bound. */
        bool is_beyond_log = append->prev_index > raft_program_log_last(&facts->log);
        facts->known &= ~(uint32_t)(RAFT_KNOWN_COMMIT | (is_beyond_log ? RAFT_KNOWN_LOG : 0));
    }

    /* The program may never have asked for votes in this term, so the last seen role is kept. */
    raft_facts_raise_term(facts, meaning->term, facts->role);
    bool voted_for_other = facts->vote != 0 && facts->vote != facts->options.self;
    bool has_own_vote = facts->rules.campaign == meaning->term && !voted_for_other;
    raft_id vote = has_own_vote ? facts->options.self : 0;

    /* If no request for votes showed the end of its log, uncommitted entries may have changed. */
    if (is_new_leader && facts->shown_last != meaning->term) {
        struct raft_last certain = {MAX(facts->committed, facts->log.base), 0};
        (void)raft_program_log_term(&facts->log, certain.index, &certain.term);
        raft_facts_take_last(facts, certain);
    }

    if (raft_facts_has_prev(message->missing)) {
        raft_facts_take_entries(facts, (struct raft_last){append->prev_index, append->prev_term},
                                append->entries, append->count);
    }

    if (is_new_leader) {
        become_leader(facts, vote, peer->id);
    }

    /* The own vote counts as promised only here: a candidate may ask before it has stored it. */
    note_promise(facts, meaning->term, vote, 0);

    if (append->prev_index < peer->refused) {
        peer->refused = 0; /* sent again */
    }

    raft_rules_judge_append(facts, message, is_new_leader);

    /* A new leader shows a lower commit index than we have concluded. */
    facts->is_commit_doubted |= is_new_leader && append->commit < facts->commit;

    raft_facts_note_known(facts, whole, nullptr); /* for the observers of the commit */
    raft_facts_take_commit(facts, append->commit);
    peer->next = MAX(peer->next, append->prev_index + append->count + 1);
}

/* Notes a vote that the program grants or refuses. A vote is given in the term of the request. */
static void on_vote_reply(struct raft_facts *facts, const struct raft_program_message *message,
                          const struct raft_program_request *request)
{
    const struct raft_message *meaning = &message->meaning;
    /* A reply whose request is not known may answer a pre-vote too. */
    if (request == nullptr || request->is_pre ||
        raft_facts_lacks(message->missing, RAFT_PROGRAM_VOTE_GRANTED)) {
        return;
    }

    raft_facts_raise_term(facts, meaning->term, RAFT_ROLE_FOLLOWER);
    raft_term term = request->term;

    /* A reply of a higher term refuses, whatever its result says. */
    if (meaning->vote_reply.granted && meaning->term <= term) {
        if (!raft_rules_judge_vote(facts, message, request)) {
            return;
        }

        raft_facts_raise_term(facts, term, RAFT_ROLE_FOLLOWER);
        if (term == facts->term) {
            facts->vote = meaning->to;
        }

        facts->vote_term = MAX(facts->vote_term, term);
        NOTIFY(facts, trace, RAFT_TRACE_VOTE_GRANTED, meaning->to, term, 0);
        if (request->unread_hash == 0) { /* Else it may be a pre-vote. */
            note_promise(facts, term, meaning->to, 0);
        }
    } else if (!meaning->vote_reply.granted) {
        raft_facts_report_leader(facts); /* Observers get its new term first. */
        NOTIFY(facts, trace, RAFT_TRACE_VOTE_REFUSED, meaning->to,
               raft_refusal_without_reason(term), 0);
    }
}

/* Returns the highest index that the program has acknowledged in this term. Up to there its log
 * equals that of its leader. */
static raft_index find_acked(const struct raft_facts *facts)
{
    raft_index promised = facts->promised.term == facts->term ? facts->promised.last : 0;
    return MAX(promised, facts->rules.success.index);
}

void raft_facts_follow_commit(struct raft_facts *facts, raft_index commit, raft_index match)
{
    raft_facts_take_commit(facts, MIN(commit, MAX(match, find_acked(facts))));
}

/* Adds the entries of an accepted request to the log, up to the index `match`. Then frees the
 * request's copy of them: a repeated answer finds them in the log. */
static void accept_entries(struct raft_facts *facts, struct raft_program_request *request,
                           raft_index match)
{
    if (!raft_facts_has_prev(request->missing)) {
        match = 0; /* It is not known where the entries belong. */
    } else if (match - request->prev.index <= request->count) {
        raft_facts_take_entries(facts, request->prev, request->entries,
                                (uint32_t)(match - request->prev.index));
    } else if (match == request->last.index) { /* Only the end of the entries is known. */
        raft_facts_take_entries(facts, request->last, nullptr, 0);
    }

    raft_facts_note_known(facts, facts->present, request); /* for the observers of the commit */
    raft_facts_follow_commit(facts, request->commit, match);

    const struct raft_program_had *had = &facts->rules.had;
    note_promise(facts, request->term, 0, had->term == request->term ? had->last.index : 0);
    raft_rules_note_kept(facts, request);

    facts->open_bytes -= request->bytes;
    raft_program_request_free_entries(request);
}

/* The program has accepted an append in a lower term than it has shown before. If it has not
 * acknowledged or sent entries in the higher term, that may be the term of a pre-vote without a
 * flag. Then it is judged at the lower term again. A vote that it has given stays a promise. */
static void follow_lower_term(struct raft_facts *facts, const struct raft_program_request *request)
{
    struct raft_program_rules *rules = &facts->rules;
    raft_term term = request->term;
    bool may_be_printed_late = request->seq < facts->term_seq;

    /* A reply that was printed late is no return to a lower term. A real return is not excused with
     * a known protocol, for a leader, or below a term that the program must keep. */
    if (may_be_printed_late || rules->is_exact || facts->role == RAFT_ROLE_LEADER ||
        term < MAX(rules->had.term, rules->restart_term)) {
        return;
    }

    /* Without reply_to, it may be a late answer to an earlier request. Those do not go on. */
    if (facts->late_until == 0) {
        facts->late_until = facts->now + RAFT_FACTS_ANSWER_US;
    }
    if (facts->present->reply_to < 0 && facts->now <= facts->late_until) {
        return;
    }

    if (facts->went_back[0] == '\0') {
        raft_text_format(facts->went_back, sizeof facts->went_back,
                         "n%u showed term %" PRIu64 " in a message, and then accepted an "
                         "append_entries in term %" PRIu64 ": either its term went back, or that "
                         "was the term of a pre-vote without a flag",
                         facts->options.self, facts->term, term);
    }

    /* It may still win its election, with votes that are not counted and with another log. */
    if (rules->campaign > term) {
        rules->unread_term = rules->campaign;
    }

    rules->campaign_last = 0;
    facts->shown_last = MIN(facts->shown_last, term);
    raft_facts_set_term(facts, term, RAFT_ROLE_FOLLOWER);
    facts->vote = facts->promised.term == term ? facts->promised.vote : 0;
}

/* Returns whether the result of a reply to an append says something about the program's log. */
static bool has_usable_result(const struct raft_program_message *message,
                              const struct raft_program_request *request)
{
    if (raft_facts_lacks(message->missing, RAFT_PROGRAM_SUCCESS)) {
        return false;
    }

    /* The snapshot may not be installed yet. */
    if (request->is_snapshot) {
        return false;
    }

    /* A reply of a higher term only refuses the old term of its request. */
    return message->meaning.term <= request->term;
}

/* Returns whether a reply names the term of its request, although the program has shown a higher
 * one before. */
static bool answers_in_lower_term(const struct raft_facts *facts,
                                  const struct raft_program_message *message,
                                  const struct raft_program_request *request)
{
    raft_term term = message->meaning.term;

    /* Some programs do not fill in the term of a reply. */
    if (term == 0 || raft_facts_lacks(message->missing, RAFT_PROGRAM_TERM)) {
        return false;
    }

    return term == request->term && term < facts->term;
}

/* Takes the term of an accepted append, and gives the reply to the rules. */
static void judge_result(struct raft_facts *facts, const struct raft_program_message *message,
                         const struct raft_program_request *request)
{
    if (message->meaning.append_reply.ok) {
        raft_facts_raise_term(facts, request->term, RAFT_ROLE_FOLLOWER);
        if (answers_in_lower_term(facts, message, request)) {
            follow_lower_term(facts, request);
        }
    }

    raft_rules_judge_reply(facts, message, request);
}

static bool is_heartbeat(const struct raft_program_request *request)
{
    return request->last.index == request->prev.index && raft_facts_has_prev(request->missing);
}

/* The program follows the leader of this request, but its reply does not show whether their logs
 * match. */
static void follow_unconfirmed(struct raft_facts *facts, const struct raft_program_request *request)
{
    facts->following = RAFT_SUBSTATE_JOINED;

    /* It may have taken the commit index of the request. */
    bool may_commit = request->is_snapshot || find_acked(facts) > facts->commit;
    if (may_commit && request->commit > facts->commit) {
        facts->is_commit_doubted = true;
    }
}

static void on_append_accepted(struct raft_facts *facts, struct raft_program_request *request,
                               raft_index match)
{
    if (is_heartbeat(request)) {
        facts->accepts_heartbeats = true;

        /* Some programs accept a heartbeat without comparing its previous entry. */
        if (raft_facts_never_got(facts, request->prev)) {
            follow_unconfirmed(facts, request);
            return;
        }
    }

    /* A heartbeat of etcd has no previous entry, so even an empty log accepts it. */
    if (!facts->rules.is_exact || raft_facts_has_prev(request->missing)) {
        facts->following = RAFT_SUBSTATE_SYNCED;
    } else if (facts->following != RAFT_SUBSTATE_SYNCED) {
        facts->following = RAFT_SUBSTATE_JOINED;
    }

    accept_entries(facts, request, match);
}

/* Some programs refuse every heartbeat, even one that fits their log, to say "nothing was
 * appended". Returns whether the refusal of this request is of that kind. */
static bool is_routine_refusal(const struct raft_facts *facts,
                               const struct raft_program_request *request)
{
    if (!is_heartbeat(request) || facts->accepts_heartbeats || facts->rules.is_exact) {
        return false;
    }

    if (facts->refuses_heartbeats) {
        return request->prev.index <= find_acked(facts);
    }

    /* Only acknowledgements of this process reveal such a program: the entries of an earlier one
     * may be lost. */
    return request->prev.index <= facts->rules.success.index;
}

static void on_append_refused(struct raft_facts *facts, const struct raft_program_message *message,
                              const struct raft_program_request *request)
{
    if (is_routine_refusal(facts, request)) {
        facts->refuses_heartbeats = true;
        raft_facts_note_known(facts, message, request);
        raft_facts_follow_commit(facts, request->commit, 0);
        follow_unconfirmed(facts, request);
        return;
    }

    facts->following = RAFT_SUBSTATE_OUT_OF_SYNC;

    /* It may have taken the commit index before it refused. */
    raft_index acked = find_acked(facts);
    if (request->prev.index <= acked && MIN(request->commit, acked) > facts->commit) {
        facts->is_commit_doubted = true;
    }

    if (!raft_facts_lacks(request->missing, RAFT_PROGRAM_PREV_LOG_INDEX)) {
        NOTIFY(facts, trace, RAFT_TRACE_APPEND_REFUSED, message->meaning.to,
               message->meaning.append_reply.index, RAFT_UNREAD);
    }
}

/* A reply to an append of the present term shows that the program follows that leader. If its
 * result is usable, it also shows whether their logs match (facts->following). */
/* Returns whether a reply cannot be read well enough to rule out a higher commit index. A former
 * leader would otherwise show its last index for ever, and seem not to catch up. */
static bool may_commit_unseen(const struct raft_facts *facts,
                              const struct raft_program_message *message,
                              const struct raft_program_request *request)
{
    /* Once a reply of this term was matched with its append, later ones will be too. */
    if (request == nullptr) {
        return facts->leader == 0;
    }

    return raft_facts_lacks(message->missing, RAFT_PROGRAM_SUCCESS) &&
           request->commit > facts->commit;
}

static void on_append_reply(struct raft_facts *facts, const struct raft_program_message *message,
                            struct raft_program_request *request)
{
    const struct raft_message *meaning = &message->meaning;
    raft_facts_raise_term(facts, meaning->term, RAFT_ROLE_FOLLOWER);
    if (may_commit_unseen(facts, message, request)) {
        facts->is_commit_doubted = true;
    }

    if (request == nullptr) {
        return;
    }

    bool is_usable = has_usable_result(message, request);
    if (is_usable) {
        judge_result(facts, message, request);
    }

    if (request->term != facts->term) {
        return;
    }

    if (facts->leader != meaning->to) {
        facts->following = RAFT_SUBSTATE_JOINED;
    }

    /* The leader is reported first: observers must know the term in which entries are committed. */
    raft_facts_set_role(facts, RAFT_ROLE_FOLLOWER);
    facts->leader = meaning->to;
    facts->may_campaign = false;
    raft_facts_report_leader(facts);

    if (!is_usable) {
        follow_unconfirmed(facts, request);
    } else if (meaning->append_reply.ok) {
        on_append_accepted(facts, request, meaning->append_reply.index);
    } else {
        on_append_refused(facts, message, request);
    }
}

void raft_facts_sent(struct raft_facts *facts, struct raft_program_message *whole, raft_time now)
{
    struct raft_program_message copy;
    struct raft_program_message *message = raft_facts_as_append(whole, &copy);
    const struct raft_message *meaning = &message->meaning;
    struct raft_program_peer *peer = raft_facts_peer(facts, message->to);
    struct raft_program_request *request = nullptr;
    bool is_snapshot = message != whole; /* Only a snapshot is copied. */

    facts->now = now;
    facts->seq++;

    if (meaning->type == RAFT_MESSAGE_VOTE) {
        facts->rules.asked_term = MAX(facts->rules.asked_term, meaning->term);
        facts->rules.asked |= raft_facts_bit(facts, message->to);
    }

    if (message->from != facts->options.self || peer == nullptr) {
        return;
    }

    facts->unanswered_at = 0;
    if (meaning->type == 0) { /* It is not understood. */
        if (raft_program_requests_type(&peer->received, message->reply_to) == RAFT_MESSAGE_APPEND) {
            raft_facts_note_reply(facts, nullptr);
        }
        raft_facts_note_unknown(facts, message);
        raft_rules_note_unknown(facts, message, &peer->received);
        return;
    }

    if (meaning->type == RAFT_MESSAGE_VOTE || meaning->type == RAFT_MESSAGE_APPEND) {
        raft_program_requests_add(&peer->sent, message, facts->seq)->is_snapshot = is_snapshot;
    } else {
        request = raft_program_requests_find(&peer->received, message);
        raft_facts_complete_reply(facts, message, request);
    }

    facts->present = message;
    raft_facts_measure_timing(facts, meaning);
    raft_facts_note_start(facts, message, request);

    /* The rules get the message first, because they compare it with the facts so far. */
    raft_rules_sent(facts, message, request);

    if (meaning->type == RAFT_MESSAGE_VOTE) {
        on_vote_request(facts, message);
    } else if (meaning->type == RAFT_MESSAGE_APPEND) {
        on_append(facts, message, peer, whole);
    } else if (meaning->type == RAFT_MESSAGE_VOTE_REPLY) {
        on_vote_reply(facts, message, request);
    } else {
        peer->is_waiting = false;
        on_append_reply(facts, message, request);
        raft_facts_note_reply(facts, request);
    }

    facts->present = nullptr;
    raft_facts_note_known(facts, whole, request);
    raft_facts_report_leader(facts);

    struct raft_message shown = raft_program_shown(whole);

    /* Without its request and without an index, a success does not tell which entries it means. */
    if (shown.type == RAFT_MESSAGE_APPEND_REPLY && shown.append_reply.ok && request == nullptr &&
        shown.append_reply.index == 0) {
        shown.append_reply.hint_term = RAFT_UNREAD; /* means "result unknown" (raft/known.h) */
    }

    NOTIFY(facts, message, true, &shown);
}
