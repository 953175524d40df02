/* SPDX-License-Identifier: MIT
 *
 * Updates the facts from the messages that a user's program receives. The "facts" are its Raft
 * state, as far as its messages show it. `meaning` is the Raft message that was read from one.
 *
 * A request (for a vote, or an append) is remembered, because the program may not have read it yet;
 * facts.c uses it when the program answers. A reply updates the program's votes, or the progress of
 * a follower. The rules (rules.h) see both.
 */
#include <sys/param.h>

#include "rules/facts_state.h"

/* The memory for entries that were delivered but not yet acknowledged. Beyond this limit a request
 * is remembered without its entries. */
enum { OPEN_BYTES_MAX = 32 << 20 };

/* Some programs do not answer heartbeats. So if an append arrives while the one before has no
 * reply, the program counts as a follower of the sender. facts->following is its substate. */
static void follow_without_reply(struct raft_facts *facts, const struct raft_message *meaning)
{
    if (facts->leader == 0) {
        facts->following = RAFT_SUBSTATE_JOINED;
    }

    facts->may_campaign = false;
    facts->leader = meaning->from;
    raft_facts_report_leader(facts);

    if (!facts->accepts_heartbeats) { /* No reply will show that it took this commit index. */
        raft_facts_follow_commit(facts, meaning->append.commit, 0);
    }

    if (facts->following == RAFT_SUBSTATE_SYNCED && meaning->append.commit > facts->commit &&
        meaning->append.commit <= raft_program_log_last(&facts->log)) {
        facts->is_commit_doubted = true; /* Its commit index may have risen unseen. */
    }
}

static void receive_request(struct raft_facts *facts, const struct raft_program_message *message,
                            struct raft_program_peer *peer, bool is_snapshot)
{
    const struct raft_message *meaning = &message->meaning;
    struct raft_program_requests *received = &peer->received;

    if (received->count >= RAFT_PROGRAM_REQUESTS) { /* The oldest one is forgotten. */
        facts->open_bytes -= received->list[received->count % RAFT_PROGRAM_REQUESTS].bytes;
    }

    struct raft_program_request *request = raft_program_requests_add(received, message, facts->seq);
    request->is_snapshot = is_snapshot;

    if (meaning->type != RAFT_MESSAGE_APPEND) {
        return;
    }

    /* A wrong program may cut its log at this older snapshot. report_lost() names it then. */
    struct raft_program_had *had = &facts->rules.had;
    if (is_snapshot && request->term == had->term && request->prev.index < had->last.index) {
        had->snapshot = request->prev.index;
        had->snapshot_id = request->id;
    }

    if (is_snapshot || message->may_have_snapshot) {
        facts->rules.covered = MAX(facts->rules.covered, meaning->append.commit);
    }
    raft_facts_note_carried(facts, &meaning->append, is_snapshot || message->may_have_snapshot);

    if (meaning->term >= facts->term) {
        const struct raft_append *append = &meaning->append;
        bool has_new_entries = append->count > 0 && append->prev_index + append->count >
                                                        raft_program_log_last(&facts->log);
        if (has_new_entries && facts->unanswered_at == 0) {
            facts->unanswered_at = facts->now;
        }
        raft_facts_note_delivery(facts, message);
    }

    raft_rules_note_leader(facts, peer, meaning->term);

    bool lacks_last_reply = peer->is_waiting;
    if (meaning->term == facts->term && facts->role == RAFT_ROLE_FOLLOWER && lacks_last_reply) {
        follow_without_reply(facts, meaning);
    }
    peer->is_waiting = true;

    if (facts->open_bytes < OPEN_BYTES_MAX) {
        raft_program_request_keep(request, &meaning->append);
        facts->open_bytes += request->bytes;
    }
}

static void receive_vote_reply(struct raft_facts *facts, const struct raft_program_message *message,
                               const struct raft_program_request *request)
{
    const struct raft_message *meaning = &message->meaning;
    raft_term term = request == nullptr ? meaning->term : request->term;

    if (meaning->vote_reply.pre || raft_facts_lacks(message->missing, RAFT_PROGRAM_VOTE_GRANTED)) {
        return;
    }

    if (!meaning->vote_reply.granted) {
        NOTIFY(facts, trace, RAFT_TRACE_VOTE_DENIED, meaning->from,
               raft_facts_lacks(message->missing, RAFT_PROGRAM_TERM) ? 0 : meaning->term, 0);
        return;
    }

    if (term != facts->term && meaning->term != facts->term) { /* a vote of another term */
        return;
    }

    facts->votes |= raft_facts_bit(facts, meaning->from);
    if (facts->role == RAFT_ROLE_CANDIDATE) {
        NOTIFY(facts, trace, RAFT_TRACE_VOTE_RECEIVED, meaning->from,
               (uint64_t)__builtin_popcountll(facts->votes), 0);
    }
}

/* Updates two views of a follower's log from its reply:
 * - peer->match is what the follower has really acknowledged.
 * - peer->acked is the most that a leader could read from any number in the reply, even in a
 *   refusal. The rules judge commits by it, to avoid blaming a leader wrongly.
 * `claimed` is the index that the reply itself has named; 0 = none. reply->index has been corrected
 * from the request since: it is the last stored entry, or after a refusal the previous index. */
static void receive_append_reply(struct raft_facts *facts,
                                 const struct raft_program_message *message,
                                 struct raft_program_peer *peer,
                                 const struct raft_program_request *request, raft_index claimed)
{
    const struct raft_message *meaning = &message->meaning;
    const struct raft_append_reply *reply = &meaning->append_reply;

    /* The reply counts only if its result was read, and it answers a known request of this term. */
    if (request == nullptr || raft_facts_lacks(message->missing, RAFT_PROGRAM_SUCCESS) ||
        request->term != facts->term) {
        return;
    }

    if (reply->ok && meaning->term > facts->term) {
        claimed = reply->index; /* A higher term acknowledges nothing, but a leader may count it. */
    } else if (reply->ok) {
        peer->match = MAX(peer->match, reply->index);
        peer->next = MAX(peer->next, peer->match + 1);
    } else if (meaning->term <= facts->term && reply->index > peer->match) {
        peer->next = reply->index;
        bool had_entries = request->last.index > reply->index;
        if (had_entries) {
            peer->refused = request->last.index;
        }
        NOTIFY(facts, trace, RAFT_TRACE_APPEND_DENIED, meaning->from, reply->index, RAFT_UNREAD);
    }

    claimed = MAX(claimed, message->claimed); /* the highest number in a field that was not read */
    peer->acked = MAX(peer->acked, MAX(claimed, peer->match));
    raft_rules_acknowledged(facts);
}

void raft_facts_received(struct raft_facts *facts, struct raft_program_message *original,
                         raft_time now)
{
    struct raft_program_message snapshot_as_append;
    struct raft_program_message *message = raft_facts_as_append(original, &snapshot_as_append);
    const struct raft_message *meaning = &message->meaning;
    struct raft_program_peer *peer = raft_facts_peer(facts, message->from);

    facts->now = now;
    facts->seq++;

    if (message->to != facts->options.self || peer == nullptr) {
        return;
    }

    if (meaning->type == 0) { /* It is not understood as a message of Raft. */
        bool answers_append =
            raft_program_requests_type(&peer->sent, message->reply_to) == RAFT_MESSAGE_APPEND;
        if (answers_append) {
            peer->heard = now;
        }

        raft_program_requests_note_unknown(&peer->received, message);
        raft_rules_note_unknown(facts, message, &peer->sent);
        return;
    }

    if (meaning->type == RAFT_MESSAGE_VOTE || meaning->type == RAFT_MESSAGE_APPEND) {
        raft_facts_measure_timing(facts, meaning);
        bool is_snapshot = message != original;
        receive_request(facts, message, peer, is_snapshot);
        raft_rules_received(facts, message, nullptr);

        const struct raft_message shown = raft_program_shown(original);
        NOTIFY(facts, message, false, &shown);
        return;
    }

    /* It is a reply. Saves its index, which raft_facts_complete_reply() overwrites. */
    raft_index claimed =
        meaning->type == RAFT_MESSAGE_APPEND_REPLY ? meaning->append_reply.index : 0;
    const struct raft_program_request *request = raft_program_requests_find(&peer->sent, message);

    /* A node of a later term does not follow this one. */
    bool is_follower = meaning->type == RAFT_MESSAGE_APPEND_REPLY && meaning->term <= facts->term;
    if (is_follower) {
        peer->heard = now;
    }

    raft_facts_complete_reply(facts, message, request);
    raft_rules_received(facts, message, request);

    const struct raft_message shown = raft_program_shown(message);
    NOTIFY(facts, message, false, &shown);

    if (meaning->type == RAFT_MESSAGE_VOTE_REPLY) {
        receive_vote_reply(facts, message, request);
    } else {
        receive_append_reply(facts, message, peer, request, claimed);
    }
}
