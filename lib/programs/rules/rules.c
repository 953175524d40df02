/* SPDX-License-Identifier: MIT
 *
 * Judges a user's program as a voter and a follower, and across restarts. rules_leader.c judges it
 * as a leader. Only its messages are seen; rules.h says what may be concluded from them.
 *
 * A "process" is one run of the program, so a restart begins the next one. This file remembers
 * three things, and reports a later message that contradicts one of them:
 * - rules.votes: the first vote of each recent term. There must be none for another candidate.
 * - rules.restart_term: the term in which an earlier process has promised something. The program
 *   must not act in a lower one.
 * - rules.had: the newest entry that the program certainly had, because it has acknowledged it or
 *   sent it as leader. It must not lose it, or vote for a candidate that lacks it.
 *
 * A report must be certain, so most conditions here exclude an innocent explanation. The commonest
 * is an "unread" field, one that raftctl does not understand: it may turn a vote into a pre-vote
 * ("pre"), or a "success" into a refusal. message->unread_hash is the hash of such fields; 0 =
 * none.
 *
 * An `id` of a message is its msg_id; -1 = none. A `seq` orders the messages of this node.
 */
#include "rules/rules.h"

#include <stdarg.h>
#include <stdio.h>
#include <sys/param.h>

#include "rules/facts_state.h"

typedef unsigned long long ull;

enum { PHRASE_BYTES = 96 };
enum { REFUSALS_MIN = 10, REFUSING_US = 3000000 }; /* A busy program refuses less than both. */

/* Reports a rule once for each term: a wrong program repeats its mistake. rules.reported has the
 * term + 1, so that 0 can mean "never". */
void raft_rules_report(struct raft_facts *facts, const struct raft_program_verdict *verdict,
                       const char *format, ...)
{
    char text[400];
    bool is_reported = facts->rules.reported[verdict->rule] == verdict->term + 1;
    if (is_reported || facts->options.broken == nullptr) {
        return;
    }

    facts->rules.reported[verdict->rule] = verdict->term + 1;

    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);

    facts->options.broken(facts->options.context, verdict, text);
}

const char *raft_rules_describe_id(int64_t id, char text[24])
{
    (void)snprintf(text, 24, "%lld", (long long)id);
    return id >= 0 ? text : "without msg_id";
}

/* -- votes --------------------------------------------------------------------------------------*/

/* Writes "for n2 (its answer to message 1841)". */
static const char *describe_vote(const struct raft_facts *facts,
                                 const struct raft_program_vote *vote, char words[PHRASE_BYTES])
{
    char name[16] = "itself";
    bool is_for_itself = vote->candidate == facts->options.self;
    if (!is_for_itself) {
        (void)snprintf(name, sizeof name, "n%u", vote->candidate);
    }

    if (vote->id < 0) {
        (void)snprintf(words, PHRASE_BYTES, "for %s", name);
    } else {
        (void)snprintf(words, PHRASE_BYTES, "for %s (its %s %s)", name,
                       is_for_itself ? "first append as leader, message" : "answer to message",
                       ID_TEXT(vote->id));
    }
    return words;
}

/* A program that sends its request for votes to itself too may refuse it. */
static bool is_unsure_own_vote(const struct raft_facts *facts, const struct raft_program_vote *vote)
{
    raft_id self = facts->options.self;
    return vote->candidate == self && (facts->rules.asked & raft_facts_bit(facts, self)) != 0;
}

/* Returns whether an unread field may mark one of two votes as a pre-vote. */
static bool may_include_pre_vote(raft_id self, const struct raft_program_vote *first,
                                 const struct raft_program_vote *second)
{
    if (first->may_be_pre || second->may_be_pre) {
        return true;
    }

    /* The mark may be in the replies. An own vote has none, nor one that only a promise shows. */
    bool are_replies = first->id >= 0 && first->candidate != self && second->candidate != self;
    return are_replies && first->reply_hash != second->reply_hash;
}

static void report_second_vote(struct raft_facts *facts, const struct raft_program_vote *first,
                               const struct raft_program_vote *second)
{
    struct raft_program_verdict *verdict = VERDICT(
        ONE_VOTE, second->term, {first->candidate, first->id}, {second->candidate, second->id});
    const char *between = " and";
    if (first->process != second->process) {
        verdict->rule = RAFT_PROGRAM_RULE_VOTE_KEPT;
        between = ", and after a restart";
    }

    char first_text[PHRASE_BYTES];
    char second_text[PHRASE_BYTES];
    raft_rules_report(facts, verdict, "n%u voted twice in term %llu: %s%s %s", facts->options.self,
                      (ull)second->term, describe_vote(facts, first, first_text), between,
                      describe_vote(facts, second, second_text));
}

/* Remembers the first vote of a term, and reports a second one for another candidate. Returns
 * whether the vote counts as a real one, also if it was reported. It does not if an unread field
 * may mark one of the two as a pre-vote. */
static bool note_vote(struct raft_facts *facts, struct raft_program_vote vote)
{
    struct raft_program_rules *rules = &facts->rules;
    if (vote.term == 0 || vote.candidate == 0 || is_unsure_own_vote(facts, &vote)) {
        return true;
    }

    /* If a later term has taken the place of this one, its first vote is not known any more. */
    struct raft_program_vote *first = &rules->votes[vote.term % RAFT_PROGRAM_VOTES];
    if (first->term > vote.term) {
        return true;
    }

    vote.process = rules->process;
    if (first->term < vote.term || is_unsure_own_vote(facts, first)) {
        *first = vote;
        return true;
    }

    /* Raft paper, figure 2: a node may grant the same candidate its vote again. */
    if (first->candidate == vote.candidate) {
        return true;
    }

    if (may_include_pre_vote(facts->options.self, first, &vote)) {
        rules->has_unread_votes = true;
        return false;
    }

    report_second_vote(facts, first, &vote);
    return true;
}

void raft_rules_use_own_vote(struct raft_facts *facts, int64_t id)
{
    (void)note_vote(facts, (struct raft_program_vote){
                               .term = facts->term, .candidate = facts->options.self, .id = id});
}

/* Reports and returns whether this term is lower than one in which a former process has voted,
 * acknowledged or led. `what` says what the program has just done with the message `id`. */
static bool report_if_term_forgotten(struct raft_facts *facts, raft_term term, const char *what,
                                     raft_id from, int64_t id)
{
    raft_term known = facts->rules.restart_term;
    if (term >= known) {
        return false;
    }

    raft_rules_report(facts, VERDICT(TERM_KEPT, known, {from, id}),
                      "n%u had term %llu, but after a restart %s %s", facts->options.self,
                      (ull)known, what, ID_TEXT(id));
    return true;
}

/* Some programs count the end of their log one lower, unless the protocol is known. */
bool raft_rules_ends_before(const struct raft_program_rules *rules, raft_index end,
                            raft_index index)
{
    return rules->is_exact ? end < index : end + 1 < index;
}

/* Returns whether a candidate of `term`, whose log ends with `last`, certainly lacks an entry that
 * the program must still have (rules->had). `missing` is the mask of the unknown fields of its
 * request. The program need not have the entry any more if a leader of a term in between may have
 * removed it. After a restart such a leader may be unknown, so no term may lie in between. */
static bool lacks_certain_entry(const struct raft_program_rules *rules, raft_term term,
                                struct raft_last last, uint32_t missing)
{
    const struct raft_program_had *had = &rules->had;
    bool has_terms = had->last.term != 0 && raft_facts_has_last(missing);
    bool still_has_entry = had->term < term && rules->appends_term <= had->term &&
                           (had->process == rules->process || term == had->term + 1);
    bool is_older = has_terms && last.term != had->last.term
                        ? last.term < had->last.term
                        : raft_rules_ends_before(rules, last.index, had->last.index);
    return still_has_entry && !raft_facts_lacks(missing, RAFT_PROGRAM_LAST_LOG_INDEX) && is_older;
}

/* Returns whether the log in a request for a vote is certainly older than rules->had. */
static bool has_older_log(const struct raft_program_rules *rules,
                          const struct raft_program_request *request)
{
    if (!raft_facts_has_last(request->missing)) {
        return false;
    }

    /* A promise (leader 0) has no term of its entry. An empty log is older all the same. */
    bool is_empty = request->last.term == 0 && request->last.index <= 1;
    bool can_compare = rules->had.last.term != 0 || (rules->had.leader == 0 && is_empty);
    if (!can_compare) {
        return false;
    }

    return lacks_certain_entry(rules, request->term, request->last, request->missing);
}

static void report_older_log(struct raft_facts *facts, raft_id candidate,
                             const struct raft_program_request *request)
{
    const struct raft_program_had *had = &facts->rules.had;
    char of_term[32] = "";
    if (had->last.term != 0) {
        (void)snprintf(of_term, sizeof of_term, " of term %llu", (ull)had->last.term);
    }

    raft_rules_report(
        facts, VERDICT(UP_TO_DATE, request->term, {had->leader, had->id}, {candidate, request->id}),
        "n%u voted for n%u in term %llu (its answer to message %s), whose log "
        "ends with entry %llu of term %llu, although it had entry %llu%s%s",
        facts->options.self, candidate, (ull)request->term, ID_TEXT(request->id),
        (ull)request->last.index, (ull)request->last.term, (ull)had->last.index, of_term,
        had->process == facts->rules.process ? "" : " before a restart");
}

/* Raft paper, 5.4.1: a vote goes only to a log that is at least as up-to-date as the own one. */
static void judge_candidate_log(struct raft_facts *facts, raft_id candidate,
                                const struct raft_program_request *request)
{
    if (has_older_log(&facts->rules, request)) {
        report_older_log(facts, candidate, request);
    } else {
        raft_rules_judge_granted_end(facts, candidate, request);
    }
}

bool raft_rules_judge_vote(struct raft_facts *facts, const struct raft_program_message *message,
                           const struct raft_program_request *request)
{
    const struct raft_program_vote vote = {.term = request->term,
                                           .candidate = message->meaning.to,
                                           .id = request->id,
                                           .may_be_pre = request->unread_hash != 0,
                                           .reply_hash = message->unread_hash};

    const char *what = "it gives a vote of an older term to message";
    if (!vote.may_be_pre &&
        report_if_term_forgotten(facts, vote.term, what, vote.candidate, vote.id)) {
        return true;
    }

    /* A late vote, for a node that leads already, changes no election. So it is not judged. */
    if (vote.term != 0 && raft_facts_peer(facts, vote.candidate)->led == vote.term) {
        bool fits_known_vote = facts->vote == 0 || facts->vote == vote.candidate;
        return facts->term == vote.term && fits_known_vote;
    }

    /* The program has asked for votes in this term itself, and may still grant a pre-vote. */
    if (vote.may_be_pre && facts->rules.campaign == vote.term) {
        facts->rules.has_unread_votes = true;
        return false;
    }

    if (!note_vote(facts, vote)) {
        return false;
    }

    if (!vote.may_be_pre) {
        judge_candidate_log(facts, vote.candidate, request);
    }

    return true;
}

/* Many programs store their leader as their vote. So a promised vote for a third node is dropped: a
 * later process, which does not know the leader, must not be judged by it. */
void raft_rules_note_leader(struct raft_facts *facts, struct raft_program_peer *peer,
                            raft_term term)
{
    struct raft_program_promise *promised = &facts->promised;

    peer->led = MAX(peer->led, term);
    if (promised->term == term && promised->vote != 0 && promised->vote != peer->id &&
        promised->vote != facts->options.self) {
        promised->vote = 0;
        NOTIFY(facts, promise, term, 0, promised->last);
    }
}

/* -- the log ------------------------------------------------------------------------------------*/

void raft_rules_note_had(struct raft_facts *facts, const struct raft_program_had *had)
{
    struct raft_program_had *known = &facts->rules.had;
    if (had->term > known->term ||
        (had->term == known->term && had->last.index > known->last.index)) {
        *known = *had;
        known->seq = facts->seq;
        known->process = facts->rules.process;
        known->late = -1;
    }
}

/* A program may count the end of its log one higher or lower. */
static bool is_same_end(raft_index reported, raft_index end)
{
    return reported != 0 && reported + 1 >= end && reported <= end + 1;
}

/* Reports that the program has lost the entry rules.had. `proof` describes the message (from, id)
 * that shows it. The text allows for a program that has the entry but reports a wrong index.
 * `end` is where its log ends now; 0 = not known. */
static void report_lost(struct raft_facts *facts, const char *proof, raft_id from, int64_t id,
                        raft_index end)
{
    const struct raft_program_had *had = &facts->rules.had;
    bool is_same_process = had->process == facts->rules.process;

    char source[PHRASE_BYTES] = "";
    char late[PHRASE_BYTES] = "";
    if (had->id >= 0) {
        (void)snprintf(source, sizeof source, " (message %s of n%u)", ID_TEXT(had->id),
                       had->leader);
    }

    bool is_snapshot = had->snapshot != 0 && (had->snapshot == end || had->late < 0);
    int64_t shorter = is_snapshot ? had->snapshot_id : had->late;
    /* After a restart, that message is a suspect only if the log ends where the message did. */
    bool may_have_cut =
        is_same_process || is_same_end(end, is_snapshot ? had->snapshot : had->late_end);
    if (!may_have_cut) {
        shorter = -1;
    } else if (is_snapshot) {
        (void)snprintf(late, sizeof late, "; between them it got a snapshot up to entry %llu",
                       (ull)had->snapshot);
    } else if (had->late >= 0) {
        (void)snprintf(late, sizeof late, "; between them it accepted the shorter message %s",
                       ID_TEXT(had->late));
    }

    struct raft_program_verdict *verdict =
        VERDICT(LOG_KEPT, had->term, {had->leader, had->id}, {from, id}, {had->leader, shorter});
    if (is_same_process) {
        verdict->rule = RAFT_PROGRAM_RULE_LOG_CUT;
    }
    raft_rules_report(
        facts, verdict,
        "n%u %s entry %llu, or reports its log wrongly: it %s the entry%s, but %s%s%s",
        facts->options.self, is_same_process ? "lost" : "forgot", (ull)had->last.index,
        had->leader == facts->options.self ? "sent" : "acknowledged", source,
        is_same_process ? "" : "after a restart ", proof, late);
}

/* Remembers that the program asks for votes, and how far its log certainly reaches in that term.
 * `term` is its term so far: if that has gone back, it has given up its last campaign. */
static void note_campaign(struct raft_program_rules *rules, raft_term term,
                          const struct raft_program_message *message)
{
    const struct raft_program_had *had = &rules->had;
    const struct raft_message *meaning = &message->meaning;
    raft_index claimed_last = meaning->vote.last_index;

    /* A process that these facts have not seen may have received and stored votes, but only in a
     * term that began before the restart. */
    bool is_earlier_term = meaning->term <= MAX(rules->restart_term, rules->earlier_campaign);
    if (rules->process == 1 && is_earlier_term) {
        rules->unread_term = meaning->term;
    }

    bool still_has_entry = rules->appends_term <= had->term && had->process == rules->process;
    /* The program may count the end of its log one higher. */
    raft_index certain_last = claimed_last - (claimed_last > 0 && !still_has_entry ? 1 : 0);
    certain_last = MIN(certain_last, had->last.index);

    /* A campaign is new if its term is above that of the last one. If the program has given that
     * up, any term above its present one is new. Within a campaign only a shorter log is taken:
     * after a pre-vote, a leader of an older term may still shorten it. */
    if (meaning->term > rules->campaign || (rules->campaign > term && meaning->term > term) ||
        (meaning->term == rules->campaign && certain_last < rules->campaign_last)) {
        rules->campaign = meaning->term;
        rules->campaign_last = certain_last;
        rules->campaign_id = message->id;
    }
}

void raft_rules_judge_campaign(struct raft_facts *facts, const struct raft_program_message *message)
{
    struct raft_program_rules *rules = &facts->rules;
    const struct raft_program_had *had = &rules->had;
    const struct raft_message *meaning = &message->meaning;
    const struct raft_last last = {meaning->vote.last_index, meaning->vote.last_term};
    char proof[PHRASE_BYTES];

    /* Each election begins a new term. But a program may go on with one that it has stored, and a
     * pre-vote may have the present term. */
    bool may_be_pre = message->unread_hash != 0;
    bool may_repeat = may_be_pre || facts->promised.vote == facts->options.self;
    raft_term term_before = may_repeat ? meaning->term : meaning->term - 1; /* at most */
    if (meaning->term == 0 ||
        report_if_term_forgotten(facts, term_before, "it begins an older term again in its message",
                                 facts->options.self, message->id)) {
        return;
    }

    note_campaign(rules, facts->term, message);
    if (last.index < had->last.index &&
        lacks_certain_entry(rules, meaning->term, last, message->missing)) {
        (void)snprintf(proof, sizeof proof, "its message %s says that its log ends at %llu",
                       ID_TEXT(message->id), (ull)meaning->vote.last_index);
        report_lost(facts, proof, facts->options.self, message->id, last.index);
    } else {
        raft_rules_judge_own_end(facts, message);
    }
}

/* Returns whether the refused request directly follows the last entry that the node has
 * acknowledged in this term. Only a known protocol (rules.is_exact) counts: others may refuse for
 * any reason. */
static bool refuses_next_entries(struct raft_facts *facts, const struct raft_message *meaning,
                                 const struct raft_program_request *request)
{
    const struct raft_program_had *had = &facts->rules.had;
    const struct raft_program_requests *received = &raft_facts_peer(facts, meaning->to)->received;
    bool is_same_term = had->term == request->term && had->term == meaning->term;
    bool came_after_ack = had->leader != facts->options.self && request->seq > had->seq;
    bool continues_log = had->last.index > 0 && request->prev.index == had->last.index &&
                         request->last.index > had->last.index &&
                         (had->leader == 0 || had->last.term == request->prev.term);
    bool is_next = facts->rules.is_exact && is_same_term && came_after_ack && continues_log;

    /* The refusal proves nothing if it may answer another request for these entries. */
    for (uint32_t i = 0; is_next && i < RAFT_PROGRAM_REQUESTS; i++) {
        const struct raft_program_request *other = &received->list[i];
        bool has_next_entry = other->type == RAFT_MESSAGE_APPEND && other->term == had->term &&
                              other->prev.index <= had->last.index &&
                              other->last.index > had->last.index;
        is_next = other == request || !has_next_entry;
    }

    return is_next && facts->rules.appends_term <= had->term && facts->term <= had->term;
}

/* Counts a refusal. Returns whether a restarted program keeps refusing what directly follows the
 * last entry that it has acknowledged to this leader. */
static bool keeps_refusing(struct raft_facts *facts, const struct raft_program_message *message,
                           const struct raft_program_request *request)
{
    struct raft_program_rules *rules = &facts->rules;
    const struct raft_program_had *had = &rules->had;
    raft_index last = had->last.index;

    /* No later term may have begun, because its leader could have removed the entry. */
    bool is_same_term = had->term == request->term && rules->appends_term <= had->term &&
                        facts->term <= had->term && rules->asked_term <= had->term;
    bool follows_entry = last > 0 && request->prev.index == last &&
                         (had->leader == 0 || had->last.term == request->prev.term);

    /* It may also refuse because it has later entries, perhaps in a snapshot. Then the leader has
     * such entries too, and the reply names no lower index. */
    bool is_heartbeat = request->last.index == last;
    bool has_no_more = (is_heartbeat && request->commit <= last) ||
                       (message->claimed > 0 && message->claimed <= last);

    /* This rule is only for a restarted program. The refusal of a heartbeat proves nothing if the
     * program refuses all of them. */
    if (had->process == rules->process || !is_same_term || !follows_entry || !has_no_more ||
        (is_heartbeat && facts->refuses_heartbeats)) {
        return false;
    }

    if (rules->refusals.count++ == 0) {
        rules->refusals.since = facts->now;
    }
    return rules->refusals.count >= REFUSALS_MIN &&
           facts->now >= rules->refusals.since + REFUSING_US;
}

/* Records a reply with "success", and returns whether it is certainly an acknowledgement. One of
 * these is enough: it has no unread field; the request fits the program's log, so there is no
 * reason to refuse; its unread fields were the same in acknowledgements of different indexes
 * (is_constant), so they do not carry the result. */
static bool note_success(struct raft_facts *facts, const struct raft_program_message *message,
                         const struct raft_program_request *request)
{
    struct raft_program_success *success = &facts->rules.success;
    const struct raft_program_had *had = &facts->rules.had;

    bool has_same_hash = message->unread_hash == success->hash;
    raft_term term;
    bool fits_log = request->prev.term == 0 ||
                    (had->term == request->term && request->prev.index <= had->last.index) ||
                    (!success->is_log_unsure &&
                     raft_program_log_term(&facts->log, request->prev.index, &term) &&
                     term == request->prev.term);

    if (message->unread_hash != 0 && !fits_log && !(has_same_hash && success->is_constant)) {
        success->is_log_unsure = true;
        return false;
    }

    success->is_constant =
        has_same_hash && (success->is_constant || success->last != request->last.index);
    success->hash = message->unread_hash;
    success->last = request->last.index;
    return true;
}

/* A refusal may prove that the program has lost rules.had. */
static void judge_refusal(struct raft_facts *facts, const struct raft_program_message *message,
                          const struct raft_program_request *request)
{
    if (!refuses_next_entries(facts, &message->meaning, request) &&
        !keeps_refusing(facts, message, request)) {
        return;
    }

    char proof[PHRASE_BYTES];
    (void)snprintf(proof, sizeof proof, "it refuses message %s of n%u, which follows it",
                   ID_TEXT(request->id), message->meaning.to);
    report_lost(facts, proof, message->meaning.to, request->id, 0);
}

/* A wrong program may cut its log after an accepted request that is shorter than an earlier one.
 * Remembers such a request for report_lost(). */
static void note_shorter_request(struct raft_program_had *had,
                                 const struct raft_program_request *request)
{
    bool is_shorter = request->term == had->term && request->last.index < had->last.index;
    if (is_shorter && request->delivery > had->seq) {
        had->late = request->id;
        had->late_end = request->last.index;
    }
}

static bool has_entries(const struct raft_program_request *request)
{
    return request->last.index > request->prev.index;
}

/* For a reply with "success": does it prove that the term of this process has gone back? */
static bool proves_lower_term(const struct raft_program_rules *rules,
                              const struct raft_program_message *message,
                              const struct raft_program_request *request)
{
    /* With a known protocol (etcd), reply_to is only a guess. */
    if (rules->is_exact) {
        return false;
    }

    /* It may accept a heartbeat without a check, and an unread field may mean a refusal. */
    if (!has_entries(request) || message->unread_hash != 0) {
        return false;
    }

    /* The reply itself must name the old term. */
    raft_term term = message->meaning.term;
    if (term == 0 || term != request->term ||
        raft_facts_lacks(message->missing, RAFT_PROGRAM_TERM)) {
        return false;
    }

    /* A request that was delivered after an answer was printed is processed after that answer. */
    const struct raft_program_had *had = &rules->had;
    return term < had->term && request->seq > had->seq && had->process == rules->process;
}

static void report_lower_term(struct raft_facts *facts, raft_id leader,
                              const struct raft_program_request *request)
{
    const struct raft_program_had *had = &facts->rules.had;
    raft_rules_report(
        facts, VERDICT(TERM_RISES, had->term, {had->leader, had->id}, {leader, request->id}),
        "n%u had term %llu (message %s of n%u), but later it accepts the entries of message %s "
        "and answers with term %llu",
        facts->options.self, (ull)had->term, ID_TEXT(had->id), had->leader, ID_TEXT(request->id),
        (ull)request->term);
}

/* For a reply with "success": does it say that the program has all entries up to request->last? */
static bool covers_request(const struct raft_facts *facts, const struct raft_append_reply *reply,
                           const struct raft_program_request *request)
{
    if (reply->index != request->last.index) {
        return false;
    }

    if (has_entries(request)) {
        return true;
    }

    /* A program may accept a heartbeat without comparing the previous entry. So a heartbeat counts
     * only if that entry is known to match. */
    const struct raft_entry *prev = raft_program_log_at(&facts->log, request->prev.index);
    return prev != nullptr && prev->term == request->prev.term;
}

/* Judges the term of a reply with "success". A certain acknowledgement moves rules.had forward. */
static void judge_success(struct raft_facts *facts, const struct raft_program_message *message,
                          const struct raft_program_request *request)
{
    struct raft_program_rules *rules = &facts->rules;
    const struct raft_append_reply *reply = &message->meaning.append_reply;
    raft_id leader = message->meaning.to;

    rules->refusals.count = 0;
    note_shorter_request(&rules->had, request);
    bool is_certain = note_success(facts, message, request);

    if (proves_lower_term(rules, message, request)) {
        report_lower_term(facts, leader, request);
    }

    const char *what = "it accepts an older term in message";
    if (report_if_term_forgotten(facts, request->term, what, leader, request->id)) {
        return;
    }

    if (!covers_request(facts, reply, request)) {
        return;
    }

    if (request->term == facts->term) {
        rules->success.index = MAX(rules->success.index, reply->index);
    }

    if (!is_certain) {
        return;
    }

    /* The doubt ends when the whole known log is acknowledged. */
    if (reply->index >= raft_program_log_last(&facts->log)) {
        rules->success.is_log_unsure = false;
    }

    const struct raft_program_had had = {
        .term = request->term, .last = request->last, .leader = leader, .id = request->id};
    raft_rules_note_had(facts, &had);
}

void raft_rules_judge_reply(struct raft_facts *facts, const struct raft_program_message *message,
                            const struct raft_program_request *request)
{
    /* Without reply_to, it may belong to another request. */
    if (message->reply_to < 0) {
        return;
    }

    /* It is not known which entries the request means. */
    if (!raft_facts_has_prev(request->missing)) {
        return;
    }

    if (message->meaning.append_reply.ok) {
        judge_success(facts, message, request);
    } else {
        judge_refusal(facts, message, request);
    }
}

void raft_rules_judge_replace(struct raft_facts *facts, raft_index index, raft_term term)
{
    const struct raft_program_message *message = facts->present; /* the one that it is sending */
    raft_term committed_term;
    raft_term next_term;

    /* Only a committed entry whose term is known can prove a replacement. */
    if (index > facts->committed || message == nullptr || facts->rules.ignores_replies ||
        !raft_program_log_term(&facts->log, index, &committed_term) || committed_term == term ||
        committed_term == 0) {
        return;
    }

    if (message->meaning.type == RAFT_MESSAGE_VOTE) {
        /* A candidate may count its last index one too low. So the next entry must not have this
         * term either. */
        if (!facts->rules.success.is_log_unsure &&
            raft_program_log_term(&facts->log, index + 1, &next_term) && next_term != term) {
            raft_rules_report(facts, VERDICT(LAST_ENTRY, facts->term, {message->from, message->id}),
                              "n%u says in its message %s that its log ends with entry %llu of "
                              "term %llu, but it had a committed one of term %llu there",
                              facts->options.self, ID_TEXT(message->id), (ull)index, (ull)term,
                              (ull)committed_term);
        }
    } else {
        bool is_reply = message->reply_to >= 0;
        int64_t id = is_reply ? message->reply_to : message->id;
        raft_rules_report(
            facts,
            VERDICT(COMMITTED_STAY, facts->term, {is_reply ? message->to : message->from, id}),
            "n%u %s entry %llu with term %llu (its %s %s), but it had a committed one of term "
            "%llu there",
            facts->options.self, message->meaning.type == RAFT_MESSAGE_APPEND ? "sends" : "accepts",
            (ull)index, (ull)term, is_reply ? "answer to message" : "message", ID_TEXT(id),
            (ull)committed_term);
    }
}

void raft_rules_recall_campaign(struct raft_facts *facts, raft_term term)
{
    facts->rules.earlier_campaign = term;
}

void raft_rules_restart(struct raft_facts *facts)
{
    const struct raft_program_promise *promised = &facts->promised;
    struct raft_program_rules *rules = &facts->rules;
    bool is_past_unknown = rules->process == 0 && promised->term > 0;

    rules->restart_term = promised->term;
    rules->covered = MAX(rules->covered, rules->bound);
    rules->higher = (struct raft_program_higher){.led = 0};

    /* The program may ask again in that term, without the entries that it had not stored. */
    rules->campaign_last = 0;
    rules->refusals.count = 0;
    rules->success.index = 0; /* The certain acknowledgements stay in `had` and `promised`. */

    if (rules->had.leader == facts->options.self) {
        /* A leader may send an entry before it has stored it. */
        rules->had = (struct raft_program_had){.term = 0};
    }

    if (is_past_unknown) { /* Only the promise is known of the earlier processes. */
        (void)note_vote(facts, (struct raft_program_vote){
                                   .term = promised->term, .candidate = promised->vote, .id = -1});
        raft_rules_note_had(facts, &(struct raft_program_had){.term = promised->term,
                                                              .last = {promised->last, 0},
                                                              .id = -1});
    }

    rules->process++;
}
