/* SPDX-License-Identifier: MIT
 *
 * Derives the state of a server from its messages (state.h). Begin with raft_traffic_state_take().
 *
 * The "facts" (rules/facts.h) derive role, term, vote and leader. requests.h explains "call" and
 * "return". state->returns is something else: it counts how often the appends went back to an
 * earlier leader or term. After many of those the messages are "mixed", and may be of several Raft
 * groups. An append is "vague" if a follower may have sent it (meaning.h).
 */
#include "traffic/state.h"

#include <stdlib.h>
#include <sys/param.h>

#include "base/assert.h"
#include "rules/facts_state.h"
#include "traffic/requests.h"

#define BIT RAFT_PROGRAM_BIT

/* Messages count as mixed after so many returns to an earlier leader, until there has been none for
 * MIXED_US. Late messages can explain a return, but not many. */
enum { MIXED_RETURNS = 6, MIXED_US = 3000000 };

enum {
    ROLE_AND_TERM = RAFT_KNOWN_ROLE | RAFT_KNOWN_SUBSTATE | RAFT_KNOWN_TERM | RAFT_KNOWN_LEADER
};

/* How the term that a node names compares with that of the facts. */
enum own_term { TERM_SAME, TERM_UNSURE, TERM_LOWER };

struct raft_traffic_state {
    struct raft_facts_options options;
    struct raft_node_observer filter; /* passes on only what the facts can know without a log */
    struct raft_facts *facts;
    struct raft_traffic_requests requests;
    uint64_t changes;
    raft_term said; /* the highest term in the node's own messages */
    enum own_term own_term;
    raft_time expected; /* see raft_traffic_expect_message(); 0 = it has sent a message since */
    raft_id chosen;     /* has got its vote since the last append of its leader */
    raft_term campaign;
    bool has_campaigned;
    bool has_votes; /* a request for votes was understood */
    raft_index commit;
    bool knows_commit;
    raft_id leader;        /* of the newest append that the node has sent or accepted */
    raft_term leader_term; /* the same */
    bool is_one_group;
    uint32_t returns;
    raft_time returned; /* the time of the last one */
    bool has_missed;
    bool has_verdict;
    struct raft_program_verdict verdict;
};

static void pass_role(void *context, enum raft_role from, enum raft_role to, raft_term term)
{
    struct raft_traffic_state *state = context;
    state->changes++;
    NOTIFY(state, role, from, to, term);
}

static void pass_leader(void *context, raft_id leader, raft_term term)
{
    struct raft_traffic_state *state = context;
    state->changes++;
    NOTIFY(state, leader, leader, term);
}

static void pass_term(void *context, raft_term from, raft_term to)
{
    struct raft_traffic_state *state = context;
    state->changes++;
    NOTIFY(state, term, from, to);
}

static void pass_trace(void *context, enum raft_trace_code code, raft_id peer, uint64_t a,
                       uint64_t b)
{
    const struct raft_traffic_state *state = context;
    NOTIFY(state, trace, code, peer, a, b);
}

/* Keeps only a verdict on votes or terms. The other rules need the order of the messages, which the
 * traffic of several connections does not show (examiner.h). The text is dropped, because it names
 * messages by ids that the user does not see. */
static void keep_verdict(void *context, const struct raft_program_verdict *verdict, const char *)
{
    struct raft_traffic_state *state = context;
    enum raft_program_rule rule = verdict->rule;
    bool is_certain = rule == RAFT_PROGRAM_RULE_ONE_VOTE || rule == RAFT_PROGRAM_RULE_VOTE_KEPT ||
                      rule == RAFT_PROGRAM_RULE_TERM_KEPT || rule == RAFT_PROGRAM_RULE_MAJORITY;

    if (is_certain && (!state->has_verdict || rule == RAFT_PROGRAM_RULE_MAJORITY)) {
        state->has_verdict = true;
        state->verdict = *verdict;
    }
}

struct raft_traffic_state *raft_traffic_state_create(const struct raft_facts_options *options)
{
    struct raft_traffic_state *state = raft_calloc(1, sizeof *state);
    struct raft_facts_options inner = *options;
    state->options = *options;

    state->filter = (struct raft_node_observer){.context = state,
                                                .role = pass_role,
                                                .leader = pass_leader,
                                                .term = pass_term,
                                                .trace = pass_trace};

    inner.observer = &state->filter;
    inner.broken = keep_verdict;
    inner.context = state;
    state->facts = raft_facts_create(&inner);
    return state;
}

void raft_traffic_state_destroy(struct raft_traffic_state **state)
{
    if (*state != nullptr) {
        raft_facts_destroy(&(*state)->facts);
        free(*state);
        *state = nullptr;
    }
}

/* -- what a message shows ---------------------------------------------------------------------- */

/* Some followers send heartbeats too. */
static bool may_be_from_follower(const struct raft_traffic_state *state,
                                 const struct raft_traffic_message *append)
{
    const struct raft_message *meaning = &append->meaning;
    const struct raft_facts *facts = state->facts;
    if (!append->is_vague) {
        return false;
    }

    if (meaning->from == state->options.self) {
        /* The node's own vague append counts only if it leads this term or has campaigned in it. If
         * no request for votes was ever read, a term above 0 is enough. */
        bool leads = facts->role == RAFT_ROLE_LEADER && facts->term == meaning->term;
        return !leads && (state->has_votes || meaning->term == 0) &&
               !raft_traffic_has_campaigned(state, meaning->term);
    }

    /* A received one does not count if this term has another leader, unless the node has voted for
     * its sender since. */
    return meaning->term == facts->term && facts->leader != 0 && facts->leader != meaning->from &&
           state->chosen != meaning->from;
}

/* A reply may have the type of its request, and its result in an unknown key. If that request was
 * missed or forgotten, a follower would seem to lead the term of its own leader. */
static bool may_answer_lost_request(const struct raft_traffic_state *state,
                                    const struct raft_traffic_reading *reading,
                                    const struct raft_message *meaning)
{
    const struct raft_facts *facts = state->facts;
    raft_id self = state->options.self;
    if (meaning->type != RAFT_MESSAGE_APPEND || meaning->from != self) {
        return false;
    }

    if (!state->has_missed && (state->requests.overrun >> self % 64 & 1) == 0) {
        return false;
    }

    bool follows_receiver = meaning->term == facts->term && meaning->to == facts->leader;
    return follows_receiver && raft_traffic_find_form(reading).unknown != 0;
}

static void count_return(struct raft_traffic_state *state, const struct raft_message *append,
                         raft_time now)
{
    if (append->term < state->leader_term ||
        (append->term == state->leader_term && append->from != state->leader)) {
        state->returns = MIN(state->returns + 1, MIXED_RETURNS);
        state->returned = now;
    }

    state->leader = append->from;
    state->leader_term = append->term;
}

/* Takes the commit index of an append that the node has sent or accepted. A follower commits at
 * most up to the end of the message; one more if the server sends a length. */
static void take_commit(struct raft_traffic_state *state,
                        const struct raft_traffic_message *message)
{
    const struct raft_append *append = &message->meaning.append;
    raft_index end = append->prev_index + append->count;
    raft_index commit = append->commit;

    if ((message->missing & BIT(LEADER_COMMIT)) != 0 ||
        message->meaning.term != state->facts->term) {
        return;
    }

    bool has_end = message->meaning.from != state->options.self &&
                   (message->missing & BIT(PREV_LOG_INDEX)) == 0;
    if (has_end && commit > end + 1 && append->count == 0) { /* It may not compare its log. */
        state->knows_commit &= commit <= state->commit;
        return;
    }

    if (has_end && append->count > 0) {
        commit = MIN(commit, end);
    }

    if (commit > state->commit || !state->knows_commit) {
        state->commit = MAX(state->commit, commit);
        state->knows_commit = true;
        NOTIFY(state, commit, state->commit, state->commit);
    }
}

/* If the result of the node's reply cannot be read, the node may have adopted the commit index of
 * the append. A former leader would otherwise seem to be stuck at its last index. */
static void doubt_commit(struct raft_traffic_state *state, const struct raft_traffic_message *sent,
                         const struct raft_message *request)
{
    if (sent->meaning.type == RAFT_MESSAGE_APPEND_REPLY && (sent->missing & BIT(SUCCESS)) != 0) {
        state->knows_commit &= request->append.commit <= state->commit;
    }
}

/* A pre-vote names the present or the next term, so it shows only the role. */
static void take_own_pre_vote(struct raft_facts *facts, raft_term term)
{
    bool is_late = term < facts->term || (term == facts->term && facts->role == RAFT_ROLE_LEADER);
    if (is_late || facts->role == RAFT_ROLE_CANDIDATE || (facts->known & RAFT_KNOWN_TERM) == 0) {
        return;
    }

    raft_facts_set_role(facts, RAFT_ROLE_FOLLOWER);
    raft_facts_set_role(facts, RAFT_ROLE_CANDIDATE);
    facts->asks_pre_votes = true;
    facts->leader = 0;
    raft_facts_report_leader(facts);
}

/* Returns whether a sent message accepts an append of a lower term than that of the facts, and
 * cannot be a late one. */
static bool follows_older_leader(const struct raft_facts *facts,
                                 const struct raft_traffic_message *sent,
                                 const struct raft_traffic_request *request)
{
    raft_term asked_term = request->message.meaning.term;
    if (sent->meaning.type != RAFT_MESSAGE_APPEND_REPLY) {
        return false;
    }

    bool says_no = !sent->is_yes && (sent->missing & BIT(SUCCESS)) == 0;
    if (says_no || sent->meaning.term > asked_term) {
        return false;
    }

    /* The reply is not late if the facts had their term already when the request came. */
    return asked_term < facts->term && request->term_before == facts->term;
}

/* Returns whether a sent message shows that the node has never taken the term of its leader. */
static bool has_kept_lower_term(const struct raft_traffic_state *state,
                                const struct raft_traffic_message *sent,
                                const struct raft_traffic_request *request)
{
    raft_term term = sent->meaning.term;
    if (state->own_term == TERM_SAME || term >= state->facts->term) {
        return false;
    }

    /* The node has named a higher term itself, so this message is late. */
    if (term < state->said) {
        return false;
    }

    bool is_reply = sent->meaning.type != request->message.meaning.type;
    if (is_reply) {
        return follows_older_leader(state->facts, sent, request);
    }

    bool may_be_late = state->own_term == TERM_UNSURE && raft_traffic_has_campaigned(state, term);
    return !may_be_late;
}

/* Takes the facts back if a sent message contradicts them, and cannot be a late one. */
static void correct_facts(struct raft_traffic_state *state, const struct raft_traffic_message *sent,
                          const struct raft_traffic_request *request)
{
    struct raft_facts *facts = state->facts;
    raft_term term = sent->meaning.term;

    if (has_kept_lower_term(state, sent, request)) {
        raft_facts_set_term(facts, term, RAFT_ROLE_FOLLOWER);
        return;
    }

    /* It has given up the term of its campaign. */
    if (facts->role == RAFT_ROLE_CANDIDATE && term != 0 &&
        follows_older_leader(facts, sent, request)) {
        raft_facts_set_term(facts, term, RAFT_ROLE_FOLLOWER);
        return;
    }

    /* It campaigns without a new term. */
    bool begins_campaign =
        sent->meaning.type == RAFT_MESSAGE_VOTE && !raft_traffic_has_campaigned(state, term);
    if (begins_campaign && facts->role == RAFT_ROLE_FOLLOWER && term == facts->term) {
        facts->leader = 0;
        facts->vote = 0;
    }
}

/* Compares the term of a sent message with the facts, which have taken the message. */
static void note_own_term(struct raft_traffic_state *state, const struct raft_traffic_message *sent,
                          const struct raft_traffic_request *request)
{
    struct raft_facts *facts = state->facts;
    raft_term term = sent->meaning.term;
    bool names_term = (sent->missing & BIT(TERM)) == 0 && (term != 0 || state->said == 0);
    state->said = MIN(MAX(state->said, term), facts->term);

    if (state->said == facts->term || (!names_term && sent->is_yes)) {
        state->own_term = TERM_SAME;
    } else if (names_term && request->message.meaning.term == facts->term) {
        /* Some nodes answer with the term that they had before, and some leave it at 0. */
        bool is_sure = request->term_before == facts->term && !sent->is_term_omitted;
        state->own_term = is_sure ? TERM_LOWER : TERM_UNSURE;
    }

    if (sent->meaning.type == request->message.meaning.type && facts->term == 0) {
        facts->known |= ROLE_AND_TERM; /* The facts doubt a request of term 0. */
    }
}

/* The rules judge a vote only if its request and its reply have no unread_hash. */
static void mark_unsure_vote(struct raft_facts *facts, const struct raft_traffic_message *message,
                             const struct raft_traffic_request *request,
                             struct raft_program_message *common)
{
    bool is_sent = common->from == facts->options.self;
    struct raft_program_peer *peer = raft_facts_peer(facts, common->to);

    if (common->meaning.type == RAFT_MESSAGE_VOTE) {
        common->unread_hash = request->may_be_pre ? 1 : 0;
    } else if (common->meaning.type == RAFT_MESSAGE_VOTE_REPLY && is_sent && peer != nullptr &&
               !message->is_paired) {
        struct raft_program_request *kept = raft_program_requests_find(&peer->received, common);
        if (kept != nullptr) {
            kept->unread_hash = 1;
        }
    }
}

/* After the verdict that it has forgotten its term, the node is judged by its new terms. */
static void forgive_term(struct raft_traffic_state *state, const struct raft_program_message *sent)
{
    if (!state->has_verdict || state->verdict.rule != RAFT_PROGRAM_RULE_TERM_KEPT) {
        return;
    }

    state->facts->rules.restart_term = 0;
    if (sent->meaning.type == RAFT_MESSAGE_VOTE) {
        raft_rules_judge_campaign(state->facts, sent);
    }
}

/* Returns the fields that stay known although the node sends this message. A refusal with the term
 * 0 hides whether the node has taken a new term. Like after one without a term, its next message
 * corrects the role. But a leader may have stepped down, and must not be shown any longer. */
static uint32_t find_kept_fields(const struct raft_facts *facts,
                                 const struct raft_traffic_message *sent, bool is_reply)
{
    bool is_refusal = is_reply && !sent->is_yes && sent->meaning.term == 0;
    if (!is_refusal || facts->role == RAFT_ROLE_LEADER) {
        return 0;
    }
    return facts->known & (RAFT_KNOWN_ROLE | RAFT_KNOWN_SUBSTATE);
}

/* Gives the facts a message without what it says about the log. */
static void tell_facts(struct raft_traffic_state *state, const struct raft_traffic_message *message,
                       const struct raft_traffic_request *request, raft_time now)
{
    struct raft_facts *facts = state->facts;
    const struct raft_message *asked = &request->message.meaning;
    bool is_reply = message->meaning.type != asked->type;
    struct raft_program_message common = {.from = message->meaning.from,
                                          .to = message->meaning.to,
                                          .id = is_reply ? -1 : request->serial,
                                          .reply_to = is_reply ? request->serial : -1,
                                          .meaning = message->meaning,
                                          .missing = message->missing | BIT(PREV_LOG_INDEX) |
                                                     BIT(LAST_LOG_INDEX)};
    bool is_sent = common.from == facts->options.self;

    if (asked->type == RAFT_MESSAGE_VOTE && asked->vote.pre) {
        if (is_sent && !is_reply) {
            take_own_pre_vote(facts, asked->term);
            facts->rules.asked_term = MAX(facts->rules.asked_term, asked->term);
        }
        return;
    }

    if (common.meaning.type == RAFT_MESSAGE_APPEND) {
        common.has_entries = asked->append.count > 0;
        common.meaning.append = (struct raft_append){.commit = asked->append.commit};
    }

    if ((common.missing & BIT(TERM)) != 0 && !message->is_yes && asked->term > facts->term) {
        return; /* A refusal without a term does not show that the node has taken this one. */
    }

    mark_unsure_vote(facts, message, request, &common);
    if (is_sent) {
        raft_term term = facts->term;
        correct_facts(state, message, request);
        if (facts->term < term) { /* It may still win with the votes that were counted so far. */
            facts->rules.unread_term = state->campaign;
        }

        if (common.meaning.type == RAFT_MESSAGE_VOTE && common.meaning.term > state->campaign) {
            facts->rules.asked = 0; /* The voters may have changed. */
        }

        facts->rules.hides_prev = !message->is_vague;
        uint32_t kept = find_kept_fields(facts, message, is_reply);
        raft_facts_sent(facts, &common, now);
        facts->known |= kept;

        forgive_term(state, &common);
        note_own_term(state, message, request);
    } else {
        raft_facts_received(facts, &common, now);

        /* A higher term, or an append of its own term, ends the election of a candidate. Only its
         * next message can show that. */
        bool has_lost =
            common.meaning.term > facts->term ||
            (common.meaning.term == facts->term && common.meaning.type == RAFT_MESSAGE_APPEND);
        if (facts->role == RAFT_ROLE_CANDIDATE && has_lost) {
            raft_traffic_expect_message(state, now);
        }
    }
}

/* While two leaders of one group alternate, a node keeps its role and its leader. Else each
 * heartbeat would be an event. */
static bool is_from_rival(const struct raft_traffic_state *state,
                          const struct raft_message *request)
{
    return state->returns == MIXED_RETURNS && request->type == RAFT_MESSAGE_APPEND &&
           request->term <= state->facts->term && request->from != state->options.self &&
           request->from != state->facts->leader;
}

static void note_votes(struct raft_traffic_state *state, const struct raft_message *meaning)
{
    bool is_sent = meaning->from == state->options.self;
    state->has_votes |= meaning->type == RAFT_MESSAGE_VOTE;
    if (is_sent && meaning->type == RAFT_MESSAGE_VOTE && !meaning->vote.pre) {
        state->campaign = MAX(state->campaign, meaning->term);
        state->has_campaigned = true;
    } else if (is_sent && meaning->type == RAFT_MESSAGE_VOTE_REPLY && meaning->vote_reply.granted &&
               !meaning->vote_reply.pre) {
        state->chosen = meaning->to;
    } else if (meaning->type == RAFT_MESSAGE_APPEND && meaning->from == state->facts->leader) {
        state->chosen = 0;
    }
}

/* request: the message itself, or the one that it answers. */
static void apply(struct raft_traffic_state *state, const struct raft_traffic_message *message,
                  const struct raft_traffic_request *request, raft_time now)
{
    const struct raft_message *meaning = &message->meaning;
    const struct raft_message shown = raft_program_shown(
        &(struct raft_program_message){.meaning = *meaning, .missing = message->missing});
    bool is_sent = meaning->from == state->options.self;
    bool is_accepted = meaning->type == RAFT_MESSAGE_APPEND_REPLY && message->is_yes &&
                       meaning->term <= request->message.meaning.term;
    bool shows_leader = is_sent && (meaning->type == RAFT_MESSAGE_APPEND || is_accepted);

    if (state->facts->rules.process == 0) {
        raft_facts_restart(state->facts, &(struct raft_program_promise){.term = 0}, now);
    }

    if (now > state->returned + MIXED_US) {
        state->returns = 0;
    }

    /* An append of an older term suggests another group only once it is accepted. A deposed leader
     * of hashicorp/raft keeps sending such heartbeats, and its peers reject them. */
    if (is_accepted || (shows_leader && meaning->term >= state->leader_term)) {
        count_return(state, &request->message.meaning, now);
    }

    if (!is_sent) { /* Observers get a cause before its effect. */
        NOTIFY(state, message, false, &shown);
    }

    if (!raft_traffic_is_mixed(state) && !is_from_rival(state, &request->message.meaning)) {
        tell_facts(state, message, request, now);
        if (shows_leader) {
            take_commit(state, &request->message);
        } else if (is_sent) {
            doubt_commit(state, message, &request->message.meaning);
        }
    } else if (meaning->type == RAFT_MESSAGE_VOTE || meaning->type == RAFT_MESSAGE_VOTE_REPLY) {
        state->facts->rules.has_unread_votes = true;
    }

    note_votes(state, meaning);

    if (is_sent) {
        state->expected = 0;
        NOTIFY(state, message, true, &shown);
    }
}

/* A message that is not understood may be a vote, or a request for one. So may a grant that the
 * facts do not count. Then the rules must not count the votes of that term. */
static void note_uncounted(struct raft_traffic_state *state,
                           const struct raft_traffic_message *message)
{
    struct raft_program_rules *rules = &state->facts->rules;
    const struct raft_message *meaning = &message->meaning;
    bool is_sent = meaning->from == state->options.self;
    bool is_unsure_yes = message->request != nullptr && message->is_yes && !message->is_paired &&
                         (meaning->type == RAFT_MESSAGE_VOTE_REPLY || meaning->term == 0 ||
                          meaning->term >= state->campaign);

    if (is_sent && meaning->type == 0) {
        rules->asked_term = MAX(rules->asked_term, meaning->term);
    } else if (!is_sent && (meaning->type == 0 || is_unsure_yes)) {
        rules->unread_term = state->campaign;
    }
}

/* The node's reply may be about a pre-vote. Only a return shows for certain what it answers. */
static void doubt_own_pre_vote(const struct raft_traffic_state *state,
                               const struct raft_traffic_reading *reading,
                               struct raft_traffic_message *reply)
{
    if (reply->request->meaning.type != RAFT_MESSAGE_VOTE ||
        reply->meaning.from != state->options.self) {
        return;
    }

    if (raft_traffic_may_be_pre_vote(reading) && reading->value->part != RAFT_TRAFFIC_RETURN) {
        reply->is_paired = false;
    }
}

static struct raft_traffic_message read_message(const struct raft_traffic_reading *reading,
                                                enum raft_program_field type,
                                                struct raft_traffic_route route)
{
    struct raft_traffic_message message = raft_traffic_read(reading, type);
    message.meaning.from = route.from;
    message.meaning.to = route.to;
    return message;
}

/* is_certain is false for a request for votes that may be a reply instead. */
static struct raft_traffic_message take_request(struct raft_traffic_state *state,
                                                const struct raft_traffic_reading *reading,
                                                struct raft_traffic_route route, bool is_certain,
                                                raft_time now)
{
    struct raft_traffic_message message = read_message(reading, reading->layout->type, route);
    if (message.meaning.type == 0 && state->leader == 0 &&
        state->facts->role == RAFT_ROLE_CANDIDATE) {
        /* No append has been understood yet. This may be one, which ends the election. */
        raft_traffic_expect_message(state, now);
    }

    if (may_be_from_follower(state, &message) ||
        may_answer_lost_request(state, reading, &message.meaning)) {
        if (reading->value->side == RAFT_TRAFFIC_OPENER) {
            raft_traffic_add_doubted(&state->requests, reading, route, message);
        }
        message.meaning.type = 0;
    }

    if (message.meaning.type == 0) {
        note_uncounted(state, &message);
        return message;
    }

    struct raft_traffic_request *request =
        raft_traffic_add_request(&state->requests, reading, route, &message);
    request->term_before = state->facts->term;
    request->may_be_pre |= !is_certain;
    state->requests.is_duplex |= is_certain && reading->value->side == RAFT_TRAFFIC_ACCEPTOR;
    apply(state, &message, request, now);
    return message;
}

/* request: the one that it answers; nullptr = none is open. */
static struct raft_traffic_message take_reply(struct raft_traffic_state *state,
                                              const struct raft_traffic_reading *reading,
                                              struct raft_traffic_route route,
                                              struct raft_traffic_request *request, raft_time now)
{
    struct raft_traffic_message message = {.meaning = {.from = route.from}};
    if (request != nullptr) {
        message = read_message(reading, raft_traffic_reply_type(request), route);
    }

    if (request == nullptr || message.meaning.type == 0) {
        note_uncounted(state, &message);
        return message;
    }

    raft_traffic_pair_reply(&state->requests, reading, route, &message, request);
    doubt_own_pre_vote(state, reading, &message);
    note_uncounted(state, &message);
    apply(state, &message, request, now);
    return message;
}

/* Takes a value that only its direction or its form suggests to be the reply to this request. */
static struct raft_traffic_message
take_disguised(struct raft_traffic_state *state, const struct raft_traffic_reading *reading,
               struct raft_traffic_route route, struct raft_traffic_request *request, raft_time now)
{
    /* The rules must allow for both a vote and a request for one, unless it has a known result or
     * the type of an append. */
    const struct raft_traffic_message unread = read_message(reading, RAFT_TRAFFIC_NO_TYPE, route);
    const struct raft_traffic_layout *layout = reading->layout;
    bool has_vote = layout->places[RAFT_PROGRAM_VOTE_GRANTED] >= 0;
    if (!has_vote && layout->type != RAFT_PROGRAM_APPEND_ENTRIES) {
        note_uncounted(state, &unread);
    }

    if (raft_traffic_may_cross(reading, request)) {
        return take_request(state, reading, route, false, now);
    }

    return take_reply(state, reading, route, request, now);
}

static bool shows_reply(const struct raft_traffic_reading *reading)
{
    const struct raft_traffic_layout *layout = reading->layout;
    return reading->value->part == RAFT_TRAFFIC_RETURN || layout->may_answer_any ||
           layout->type == RAFT_PROGRAM_REQUEST_VOTE_REPLY ||
           layout->type == RAFT_PROGRAM_APPEND_ENTRIES_REPLY;
}

struct raft_traffic_message raft_traffic_state_take(struct raft_traffic_state *state,
                                                    const struct raft_traffic_reading *reading,
                                                    struct raft_traffic_route route, raft_time now)
{
    struct raft_traffic_requests *requests = &state->requests;
    if (shows_reply(reading)) {
        return take_reply(state, reading, route,
                          raft_traffic_find_request(requests, reading, route), now);
    }

    struct raft_traffic_request *request =
        raft_traffic_find_disguised(requests, reading, route, state->options.self);
    if (request != nullptr) {
        return take_disguised(state, reading, route, request, now);
    }

    /* As a request, this reply would prove that requests travel in both directions. */
    if (raft_traffic_close_doubted(requests, reading, route)) {
        return take_reply(state, reading, route, nullptr, now);
    }

    return take_request(state, reading, route, true, now);
}

/* The facts get it only for the rules: the node may come back with a lower term, and show that. */
void raft_traffic_set_nodes(struct raft_traffic_state *state, const struct raft_config *nodes)
{
    raft_facts_set_nodes(state->facts, nodes);
}

void raft_traffic_recall(struct raft_traffic_state *state,
                         const struct raft_program_promise *promise)
{
    state->facts->promised = *promise;
}

struct raft_program_promise raft_traffic_promise(const struct raft_traffic_state *state)
{
    return state->facts->promised;
}

bool raft_traffic_take_verdict(struct raft_traffic_state *state,
                               struct raft_program_verdict *verdict)
{
    bool has_verdict = state->has_verdict;
    *verdict = state->verdict;
    state->has_verdict = false;
    return has_verdict;
}

void raft_traffic_miss(struct raft_traffic_state *state)
{
    state->has_missed = true;
    state->facts->rules.has_unread_votes = true;
}

bool raft_traffic_has_missed(const struct raft_traffic_state *state)
{
    return state->has_missed;
}

uint32_t raft_traffic_count_votes(const struct raft_traffic_state *state)
{
    return (uint32_t)__builtin_popcountll(state->facts->votes);
}

raft_index raft_traffic_commit(const struct raft_traffic_state *state)
{
    return state->commit;
}

bool raft_traffic_leads(const struct raft_traffic_state *state, raft_term term)
{
    const struct raft_facts *facts = state->facts;
    return facts->role == RAFT_ROLE_LEADER && facts->term == term &&
           facts->rules.appends_term < term;
}

bool raft_traffic_has_campaigned(const struct raft_traffic_state *state, raft_term term)
{
    return state->has_campaigned && state->campaign == term;
}

bool raft_traffic_is_mixed(const struct raft_traffic_state *state)
{
    return state->returns == MIXED_RETURNS && !state->is_one_group;
}

void raft_traffic_assume_one_group(struct raft_traffic_state *state)
{
    state->is_one_group = true;
}

void raft_traffic_expect_message(struct raft_traffic_state *state, raft_time now)
{
    if (state->expected == 0) {
        state->expected = now;
    }
}

bool raft_traffic_is_overdue(const struct raft_traffic_state *state, raft_time now)
{
    return state->expected != 0 && state->facts->role != RAFT_ROLE_LEADER &&
           now >
               state->expected + MAX(raft_traffic_timeout(state), state->options.election_timeout);
}

uint64_t raft_traffic_count_changes(const struct raft_traffic_state *state)
{
    return state->changes;
}

void raft_traffic_status(const struct raft_traffic_state *state, raft_time now,
                         struct raft_node_status *status)
{
    raft_facts_status(state->facts, status);
    status->core.commit = state->commit;
    status->applied = state->commit;

    if (state->knows_commit) {
        status->unknown &= ~(uint32_t)RAFT_KNOWN_COMMIT;
    }

    if (state->own_term == TERM_LOWER) {
        status->core.term = state->said;
    } else if (state->own_term == TERM_UNSURE) {
        status->unknown |= RAFT_KNOWN_TERM;
    }

    if (raft_traffic_is_overdue(state, now)) {
        status->unknown |= ROLE_AND_TERM;
    }

    if (raft_traffic_is_mixed(state)) {
        status->unknown = RAFT_KNOWN_ALL;
    }
}

raft_time raft_traffic_timeout(const struct raft_traffic_state *state)
{
    return raft_facts_timeout(state->facts);
}
