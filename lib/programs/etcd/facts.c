/* SPDX-License-Identifier: MIT
 *
 * Passes etcd's messages to rules/facts.h. That module derives the state of one node (its "facts")
 * from its messages, and checks the rules of Raft. It expects a user's program, and etcd differs:
 * - A reply does not name its request, so raft_etcd_find_request() searches for it.
 * - Pre-votes are no real votes, and snapshots are not decoded. handle_special() keeps such
 *   messages from rules/facts.h, and updates the facts itself.
 * - Probes show role and term too, which raft_etcd_follow() merges into the facts.
 */
#include <sys/param.h>

#include "etcd/etcd.h"
#include "rules/facts_state.h"

/* Can the message be the reply to this request? For an append, the reply's index tells:
 * - An acknowledgement has the last index of the append.
 * - A refusal has the index before its entries, or 0 if the leader's term is old. */
static bool is_reply_to(const struct raft_etcd_message *message,
                        const struct raft_program_request *request)
{
    const struct raft_message *meaning = &message->common.meaning;
    const struct raft_append_reply *reply = &meaning->append_reply;
    if (meaning->type == RAFT_MESSAGE_VOTE_REPLY) {
        return request->type == RAFT_MESSAGE_VOTE && request->term == meaning->term &&
               !meaning->vote_reply.pre;
    }

    if (meaning->type != RAFT_MESSAGE_APPEND_REPLY || request->type != RAFT_MESSAGE_APPEND) {
        return false;
    }

    if (!reply->ok && reply->index == 0) {
        return request->term < meaning->term;
    }

    bool is_request_heartbeat = request->missing != 0; /* It lacks the previous entry. */
    return request->term == meaning->term && message->is_heartbeat == is_request_heartbeat &&
           reply->index == (reply->ok ? request->last.index : request->prev.index);
}

static struct raft_program_request *find_at(const struct raft_program_requests *requests,
                                            uint64_t number)
{
    return &requests->list[number % RAFT_PROGRAM_REQUESTS];
}

/* Advances `settled` to the oldest request that a reply with an index could still prefer. */
static void skip_settled(struct raft_program_requests *requests, uint64_t oldest)
{
    requests->settled = MAX(requests->settled, oldest);
    for (; requests->settled < requests->count; requests->settled++) {
        const struct raft_program_request *request = find_at(requests, requests->settled);
        if (request->type == RAFT_MESSAGE_APPEND && request->missing == 0 &&
            !request->is_answered) {
            return;
        }
    }
}

/* Searches the received requests, newest first. A reply with an index gets the oldest unanswered
 * append that matches, because that one has the entries. Otherwise the newest match wins. */
void raft_etcd_find_request(struct raft_facts *facts, struct raft_etcd_message *message)
{
    enum raft_message_type type = message->common.meaning.type;
    struct raft_program_peer *peer = raft_facts_peer(facts, message->common.to);
    if (peer == nullptr || (type != RAFT_MESSAGE_APPEND_REPLY && type != RAFT_MESSAGE_VOTE_REPLY)) {
        return;
    }

    struct raft_program_requests *requests = &peer->received;
    uint64_t oldest = requests->count - MIN(requests->count, (uint64_t)RAFT_PROGRAM_REQUESTS);
    bool has_index = message->common.meaning.append_reply.index != 0;
    skip_settled(requests, oldest);

    struct raft_program_request *found = nullptr;
    uint64_t number = 0; /* of that request */
    for (uint64_t end = requests->count; end > oldest; end--) {
        if (found != nullptr && (!has_index || end <= requests->settled)) {
            break;
        }

        struct raft_program_request *request = find_at(requests, end - 1);
        if ((found == nullptr || !request->is_answered) && is_reply_to(message, request)) {
            found = request;
            number = end - 1;
        }
    }

    if (found == nullptr) {
        return;
    }

    found->is_answered = true;
    message->common.reply_to = found->id;
    message->common.meaning.id = (uint64_t)found->id;

    /* etcd answers appends in their order, so older ones get no reply any more. */
    if (has_index) {
        requests->settled = MAX(requests->settled, number);
    }
}

/* Reports the start or the win of an election that the new role and term show. */
static void trace_election(const struct raft_facts *facts, enum raft_role role, raft_term term)
{
    /* We may see no request for votes. */
    if (role == RAFT_ROLE_CANDIDATE && term > facts->term) {
        NOTIFY(facts, trace, RAFT_TRACE_ELECTION_STARTED, 0, term, 0);
        return;
    }

    bool was_candidate = facts->role == RAFT_ROLE_CANDIDATE && term == facts->term;
    if (role == RAFT_ROLE_LEADER && was_candidate) {
        uint32_t votes = (uint32_t)__builtin_popcountll(facts->votes);
        uint32_t voters = facts->options.config.count;
        uint32_t shown_votes = votes > voters / 2 ? votes : 0; /* 0 = no majority was seen */
        NOTIFY(facts, trace, RAFT_TRACE_WON, 0, shown_votes, voters);
    }
}

static void adopt_role_and_term(struct raft_facts *facts, enum raft_role role, raft_term term)
{
    facts->known |= RAFT_KNOWN_ROLE | RAFT_KNOWN_TERM;
    if (term > facts->term) {
        facts->known &= ~(uint32_t)RAFT_KNOWN_VOTE;
    }

    trace_election(facts, role, term);

    /* A candidate without a new term asks for pre-votes. A leader has stepped down before that. */
    bool is_pre_vote = role == RAFT_ROLE_CANDIDATE && term == facts->term;
    if (is_pre_vote && facts->role == RAFT_ROLE_LEADER) {
        raft_facts_set_role(facts, RAFT_ROLE_FOLLOWER);
    }

    raft_facts_raise_term(facts, term, role);
    facts->asks_pre_votes = is_pre_vote;
    raft_facts_set_role(facts, role);

    facts->leader = role == RAFT_ROLE_LEADER ? facts->options.self : 0;
    raft_facts_report_leader(facts);
}

bool raft_etcd_follow(struct raft_facts *facts, enum raft_role role, raft_term term, bool is_sure)
{
    /* The source of this role and term, such as a probe, is older than the messages. */
    if (term < facts->term) {
        return true;
    }

    const uint32_t role_and_term = RAFT_KNOWN_ROLE | RAFT_KNOWN_TERM;
    bool is_known = (facts->known & role_and_term) == role_and_term;
    if (is_known && term == facts->term && role == facts->role) {
        return true;
    }

    /* The source contradicts the messages. It wins only if the caller is sure of it. */
    if (is_known && !is_sure) {
        return false;
    }

    adopt_role_and_term(facts, role, term);
    return true;
}

void raft_etcd_note_snapshot(struct raft_facts *facts, bool is_arriving)
{
    facts->gets_snapshot = is_arriving;
    facts->following = RAFT_SUBSTATE_JOINED;
    if (facts->role == RAFT_ROLE_FOLLOWER) {
        NOTIFY(facts, substate, is_arriving ? RAFT_SUBSTATE_INSTALLING_SNAPSHOT : facts->following);
    }
}

void raft_etcd_note_silence(struct raft_facts *facts)
{
    if (facts->role == RAFT_ROLE_LEADER && (facts->known & RAFT_KNOWN_LOG) != 0) {
        facts->known &= ~(uint32_t)RAFT_KNOWN_LOG;
        NOTIFY(facts, commit, facts->commit, facts->commit); /* Only publishes the status. */
    }
}

/* Handles an append that the node has sent. Returns true if rules/facts.h must not see it. */
static bool handle_sent_append(struct raft_facts *facts, const struct raft_etcd_message *message)
{
    const struct raft_message *meaning = &message->common.meaning;
    /* The commit index in a leader's first append needs no acknowledgements (rules.explained): it
     * may come from its disk, or from the founding entries. A heartbeat does not show this index,
     * because it has at most the follower's match index. */
    if (meaning->term > facts->rules.led_term && !message->is_heartbeat) {
        facts->rules.led_term = meaning->term;
        facts->rules.explained = MAX(facts->rules.explained, meaning->append.commit);
        return false;
    }

    /* A message that is read after the node has stepped down does not make it leader again. */
    return meaning->term == facts->rules.led_term && facts->role != RAFT_ROLE_LEADER;
}

/* Updates the facts from a message that rules/facts.h would misread, and returns true: it must
 * not see this message. reply_to is negative for a reply whose request was not found. */
static bool handle_special(struct raft_facts *facts, const struct raft_etcd_message *message,
                           struct raft_program_peer *peer, bool is_sent)
{
    const struct raft_message *meaning = &message->common.meaning;
    const struct raft_append_reply *reply = &meaning->append_reply;
    bool lacks_request = message->common.reply_to < 0;

    if (meaning->type == RAFT_MESSAGE_APPEND) {
        return is_sent && handle_sent_append(facts, message);
    }

    if (meaning->type == RAFT_MESSAGE_VOTE && meaning->vote.pre && is_sent) {
        /* A pre-vote request names the next term, and shows that its sender does not lead. It may
         * be read late, so only a probe makes the node a candidate. */
        if (facts->role == RAFT_ROLE_CANDIDATE && facts->term == meaning->term - 1) {
            facts->asks_pre_votes = true;
        } else {
            (void)raft_etcd_follow(facts, RAFT_ROLE_FOLLOWER, meaning->term - 1, true);
        }
    }

    if (meaning->type == RAFT_MESSAGE_VOTE) {
        return meaning->vote.pre;
    }

    /* Of the other types, such as snapshots, only a vote reply whose request was found is passed
     * on. */
    if (meaning->type != RAFT_MESSAGE_APPEND_REPLY) {
        bool is_vote_with_request = meaning->type == RAFT_MESSAGE_VOTE_REPLY && !lacks_request;
        return !is_vote_with_request;
    }

    if (is_sent) { /* An acknowledgement without a request follows a snapshot (not decoded). */
        if (lacks_request && reply->ok && reply->index > facts->commit) {
            facts->known &= ~(uint32_t)(RAFT_KNOWN_LOG | RAFT_KNOWN_COMMIT);
            facts->following = RAFT_SUBSTATE_SYNCED;
        }
        return lacks_request;
    }

    /* The node has received a reply to an append. Only a refusal with a request is passed on. */
    peer->heard = facts->now;
    if (reply->ok && meaning->term == facts->term) { /* It counts also without its request. */
        peer->match = MAX(peer->match, reply->index);
        peer->acked = MAX(peer->acked, reply->index); /* A refusal may have raised it further. */
        peer->next = MAX(peer->next, peer->match + 1);
        facts->rules.has_acks = true;
        raft_rules_acknowledged(facts);
    }

    return reply->ok || lacks_request;
}

void raft_etcd_tell(struct raft_facts *facts, struct raft_etcd_message *message, bool is_judged,
                    raft_time now)
{
    struct raft_program_message *common = &message->common;
    bool is_sent = common->from == facts->options.self;
    struct raft_program_peer *peer = raft_facts_peer(facts, is_sent ? common->to : common->from);

    facts->now = now;
    facts->rules.is_exact = true; /* The protocol is known, so the rules can be stricter. */

    /* A leader does not show that it hands over, or gives up, so only its successor reports it. */
    if (common->meaning.type == RAFT_MESSAGE_TIMEOUT_NOW && !is_sent) {
        NOTIFY(facts, trace, RAFT_TRACE_TRANSFER_ASKED, common->from, 0, 0);
    }

    /* The observers also see a message that is not judged, or that is kept from the rules. */
    if (is_judged && peer != nullptr && !handle_special(facts, message, peer, is_sent)) {
        (is_sent ? raft_facts_sent : raft_facts_received)(facts, common, now);
    } else if (common->meaning.type != 0) {
        struct raft_message shown = raft_program_shown(common);
        if (shown.term == 0) {
            shown.term = facts->term; /* A read has no term. */
        }
        NOTIFY(facts, message, is_sent, &shown);
    }
}
