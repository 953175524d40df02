/* SPDX-License-Identifier: MIT
 *
 * Learns the dialect of a user's program from the sequence of its messages.
 *
 * The "names" (names.h) say how to read the program's types and fields. With them a message gets a
 * `meaning`, a message of Raft; meaning.type 0 = it is not understood. message->missing is the mask
 * of its unknown fields; `unnamed` are those of them for which no key was found.
 *
 * raft_facts_study(), at the end of this file, does this with each message:
 * 1. Learns whether the program's log counts from 0, and where an entry has its term.
 * 2. Reads a message of an unknown type as a reply, if it answers a request of Raft.
 * 3. Learns to ignore heartbeats that followers may send, refusals of heartbeats that fit, and
 *    replies whose "success" may be a refusal.
 * 4. Finds the types and fields that the user must name.
 *
 * It may change the message's meaning. What it learns is added to the names, as text such as
 * "from_zero=prev_log_index". That text and the result of step 4 are the "lesson" for the caller.
 */
#include <string.h>
#include <sys/param.h>

#include "base/text.h"
#include "dialect/keys.h"
#include "rules/facts_state.h"

#define BIT RAFT_PROGRAM_BIT

enum { UNKNOWN_PER_NODE = 6 }; /* Unknown messages are reported after so many for each node. */
enum { ENDS_MAX = 63 };        /* peer->ends has bits only for lower indexes. */

/* Reads a message of an unknown type as a reply, if its in_reply_to names a request of Raft and its
 * term fits. The id alone is not enough, because a restarted node uses its ids again. A type with
 * "pre" is left alone: it may answer a pre-vote. */
static void read_as_reply(struct raft_program_message *message,
                          const struct raft_program_names *names,
                          const struct raft_program_requests *requests)
{
    enum raft_message_type type = raft_program_requests_type(requests, message->reply_to);
    const struct raft_message *meaning = &message->meaning;
    if (type == 0 || strcmp(message->type, "error") == 0 ||
        strstr(message->type, "pre") != nullptr) {
        return;
    }

    bool is_vote = type == RAFT_MESSAGE_VOTE;
    raft_program_find_meaning(message, names,
                              is_vote ? RAFT_PROGRAM_REQUEST_VOTE_REPLY
                                      : RAFT_PROGRAM_APPEND_ENTRIES_REPLY);

    const struct raft_program_request *request = raft_program_requests_find(requests, message);
    if (request != nullptr && request->is_snapshot) {
        raft_program_find_meaning(message, names, RAFT_PROGRAM_INSTALL_SNAPSHOT_REPLY);
        if (raft_program_matches("*snapshot_res", message->type)) {
            return; /* Its name shows what it answers, so its term need not. */
        }
    }

    bool is_yes = is_vote ? meaning->vote_reply.granted : meaning->append_reply.ok;
    /* A reply has the term of its request; only a refusal may have a higher one. */
    if (request == nullptr || (message->missing & BIT(TERM)) != 0 ||
        meaning->term < request->term || (is_yes && meaning->term > request->term)) {
        message->meaning = (struct raft_message){.from = 0}; /* It is not understood after all. */
    }
}

void raft_facts_complete_reply(const struct raft_facts *facts, struct raft_program_message *message,
                               const struct raft_program_request *request)
{
    struct raft_message *meaning = &message->meaning;
    struct raft_append_reply *reply = &meaning->append_reply;

    if (raft_facts_lacks(message->missing, RAFT_PROGRAM_TERM)) {
        meaning->term = request == nullptr ? facts->term : request->term;
    }

    if (meaning->type == RAFT_MESSAGE_VOTE_REPLY) {
        meaning->vote_reply.pre = request != nullptr && request->is_pre;
    } else if (request != nullptr) {
        /* An index inside the request acknowledges a part of its entries. */
        bool is_part = reply->index > request->prev.index && reply->index < request->last.index;
        if (!reply->ok) {
            reply->index = request->prev.index;
        } else if (!is_part) {
            reply->index = request->last.index;
        }
    }
}

/* Appends " PREFIXname" to the text for each field in the mask. */
static void list_fields(uint32_t mask, const char *prefix, char *text, size_t bytes)
{
    for (int i = 0; i < RAFT_PROGRAM_FIELD_COUNT; i++) {
        if ((mask >> i & 1) != 0) {
            raft_text_append(text, bytes, " %s%s", prefix,
                             raft_program_field_name((enum raft_program_field)i));
        }
    }
}

static bool has_seen(const struct raft_facts *facts, enum raft_message_type type)
{
    return (facts->study.seen >> type & 1) != 0;
}

/* Returns whether the message has an unknown type whose name suggests a snapshot. */
static bool may_be_snapshot(const struct raft_program_message *message)
{
    return message->meaning.type == 0 && raft_program_matches("*[Ss]nap*", message->type);
}

/* Keeps the type of an unknown request, because it may be the program's request for votes. */
static void note_unknown_request(struct raft_program_study *study,
                                 const struct raft_program_message *message)
{
    bool is_unknown_request = message->meaning.type == 0 && message->reply_to < 0;
    if (is_unknown_request && !may_be_snapshot(message) && message->unnamed == 0) {
        memcpy(study->type, message->type, sizeof study->type);
    }
}

/* Counts unknown messages as long as no append or no reply to one was understood. Returns true
 * once, when they are many. */
static bool count_unknown(struct raft_facts *facts, const struct raft_program_message *message)
{
    if (message->meaning.type != 0) {
        return false;
    }

    if (has_seen(facts, RAFT_MESSAGE_APPEND) && has_seen(facts, RAFT_MESSAGE_APPEND_REPLY)) {
        return false;
    }

    facts->study.unknown++;
    return facts->study.unknown == UNKNOWN_PER_NODE * facts->options.config.count;
}

/* Returns the mask of what the user must name, so that this unknown message may show a leader. */
static uint32_t find_needed_names(const struct raft_facts *facts,
                                  const struct raft_program_message *message)
{
    if (message->unnamed != 0) {
        return message->unnamed;
    }

    bool has_appends = has_seen(facts, RAFT_MESSAGE_APPEND);
    uint32_t needed = has_appends ? BIT(APPEND_ENTRIES_REPLY) : BIT(APPEND_ENTRIES);
    if (!has_seen(facts, RAFT_MESSAGE_VOTE) && facts->promised.vote == 0) {
        needed |= BIT(REQUEST_VOTE);
    }

    return needed;
}

/* Fills the lesson with the types and fields that the user must name. Programs also have their own
 * messages, so an unknown type is reported only if a type of Raft has not been seen. */
static void find_unread(struct raft_facts *facts, const struct raft_program_message *message,
                        struct raft_program_lesson *lesson)
{
    const struct raft_program_study *study = &facts->study;
    uint32_t untold = ~study->told;

    /* Fields were not found, and the message has other keys that may be meant. */
    if (message->others[0] != '\0' && (message->unnamed & untold) != 0) {
        lesson->unread = message->unnamed & untold;
        raft_text_append(lesson->text, sizeof lesson->text,
                         "%s: not understood: %s; not found:", message->type, message->others);
        list_fields(lesson->unread, "", lesson->text, sizeof lesson->text);
        return;
    }

    if (may_be_snapshot(message)) {
        lesson->unread = message->reply_to < 0 ? BIT(INSTALL_SNAPSHOT) & untold : 0;
        raft_text_append(lesson->text, sizeof lesson->text,
                         "%s: not understood; not found: install_snapshot", message->type);
        return;
    }

    /* The program leads, so an unknown request may have been its request for votes. */
    if (message->meaning.type == RAFT_MESSAGE_APPEND && study->type[0] != '\0') {
        lesson->unread = BIT(REQUEST_VOTE) & untold;
        raft_text_append(lesson->text, sizeof lesson->text,
                         "%s: not understood; not found: request_vote", study->type);
        return;
    }

    if (count_unknown(facts, message)) {
        lesson->hides_leader = true;
        lesson->unread = find_needed_names(facts, message);
        raft_text_append(lesson->text, sizeof lesson->text,
                         "%s: not understood; not found:", message->type);
        list_fields(lesson->unread, "", lesson->text, sizeof lesson->text);
    }
}

/* Reports what is not understood in a sent message. study->told prevents a second report. */
static void report_unread(struct raft_facts *facts, const struct raft_program_message *message,
                          struct raft_program_lesson *lesson)
{
    struct raft_program_study *study = &facts->study;
    note_unknown_request(study, message);

    /* Its requests for votes are understood, so they need no report. */
    if (message->meaning.type == RAFT_MESSAGE_VOTE || facts->promised.vote != 0) {
        study->told |= BIT(REQUEST_VOTE);
    }

    find_unread(facts, message, lesson);
    study->told |= lesson->unread;
}

/* message->from_zero is the mask of the indexes that are -1, which usually shows that the log
 * counts from 0. Clears that mask in an append if there is another explanation: (1) Only the commit
 * index is -1. It may begin there in any log. (2) The program has counted from 1 before, and may
 * have lowered nextIndex too often. (3) No entries follow, so -1 may only mark a heartbeat. With 2
 * and 3 the previous index and the entries become unknown. */
static void reject_false_from_zero(struct raft_facts *facts, const struct raft_program_names *names,
                                   struct raft_program_message *message)
{
    const struct raft_append *append = &message->meaning.append;
    if (message->meaning.type != RAFT_MESSAGE_APPEND ||
        raft_program_from_zero(names, "prev_log_index")) {
        return;
    }

    if ((message->from_zero & BIT(PREV_LOG_INDEX)) == 0) {
        message->from_zero = 0;
        facts->study.is_from_one |= append->count > 0;
    } else if (facts->study.is_from_one || facts->promised.last > 0 || append->count == 0) {
        message->missing |= BIT(PREV_LOG_INDEX) | (append->count > 0 ? BIT(ENTRIES) : 0);
        message->from_zero = 0;
    }
}

/* Does the append begin with an entry of an older term that the log has at the same index? A leader
 * sends such entries from any index, while it searches for the end of a follower's log. */
static bool repeats_old_entry(const struct raft_facts *facts, const struct raft_append *append)
{
    const struct raft_entry *sent = &append->entries[0];
    const struct raft_entry *known = raft_program_log_at(&facts->log, append->prev_index + 1);
    return known != nullptr && known->term == sent->term && sent->term < facts->term &&
           known->bytes == sent->bytes && sent->bytes > 0 &&
           memcmp(known->data, sent->data, sent->bytes) == 0;
}

/* In a new term and after a snapshot, the next append need not follow the earlier ones. */
static void forget_ends(struct raft_program_peer *peer, const struct raft_message *sent)
{
    if (sent->type == RAFT_MESSAGE_SNAPSHOT) {
        peer->ends = 0;
    } else if (sent->type == RAFT_MESSAGE_APPEND && sent->term != peer->ends_term) {
        peer->ends = 0;
        peer->all_ends = 0;
        peer->ends_term = sent->term;
    }
}

/* Keeps the end of a "first append", one that begins at the start of the log, as a bit. */
static void note_first_append(struct raft_program_peer *peer, const struct raft_append *append,
                              bool is_shifted)
{
    /* The previous index names a dummy entry of term 0, so it does not mean "none". */
    if (!is_shifted && append->prev_index != 0) {
        return;
    }

    raft_index end = append->prev_index + append->count;
    if (end < ENDS_MAX) {
        peer->ends |= UINT64_C(1) << end;
        peer->all_ends |= peer->ends;
    }
}

/* Returns whether no first append has ended at `prev`, but one has ended next to it. */
static bool is_off_by_one(const struct raft_program_peer *peer, raft_index prev, bool is_shifted)
{
    if (prev >= ENDS_MAX || (peer->all_ends >> prev & 1) != 0) {
        return false;
    }

    uint64_t neighbours = is_shifted ? peer->ends << 1 : peer->ends >> 1;
    return (neighbours >> prev & 1) != 0;
}

/* Returns the end of the log, also if the program has only claimed it. */
static raft_index find_shown_last(const struct raft_facts *facts)
{
    return facts->claimed_last != 0 ? facts->claimed_last : raft_program_log_last(&facts->log);
}

/* Returns whether this is the first append of a leader that had an empty log as a candidate. */
static bool has_won_with_empty_log(const struct raft_facts *facts, const struct raft_append *append)
{
    if (facts->role != RAFT_ROLE_CANDIDATE || facts->shown_last != facts->term) {
        return false;
    }

    return append->prev_term == 0 && append->prev_index == find_shown_last(facts);
}

/* Returns whether this first append has the very first entry of the cluster. */
static bool begins_empty_log(const struct raft_facts *facts, const struct raft_append *append)
{
    return facts->term == 1 && append->entries[0].term > 0 && find_shown_last(facts) == 0;
}

/* Returns whether an append that the program sends shows that the assumed first index of its log, 0
 * or 1, is wrong. is_shifted: 0 is assumed, so 1 was added to all its indexes.
 *
 * The assumption comes from the previous index of a first append. But a program may use that index
 * only to say "none": -1 in a log from 1, or 0 in a log from 0. Then its next append does not begin
 * where a first append ended, but one index beside it. For example, it sends one entry after the
 * index -1, and the next one after the index 1. */
static bool contradicts_index_base(const struct raft_facts *facts, struct raft_program_peer *peer,
                                   const struct raft_append *append, bool is_shifted)
{
    /* Nothing can be committed, so its commit index counts in another way. */
    if (has_won_with_empty_log(facts, append) && append->commit > append->prev_index) {
        return true;
    }

    if (append->count == 0) {
        return false;
    }

    if (append->prev_term == 0) {
        note_first_append(peer, append, is_shifted);

        /* The very first entry follows index 0, shifted to 1. The user may have changed the
         * program, so that it counts from 1. */
        return is_shifted && append->prev_index == 1 && begins_empty_log(facts, append);
    }

    if (repeats_old_entry(facts, append)) {
        return false;
    }

    /* Only the next append after the first ones must follow one of them. */
    bool is_wrong = is_off_by_one(peer, append->prev_index, is_shifted);
    peer->ends = 0;
    return is_wrong;
}

/* Marks prev_log_term as missing if it contradicts the leader's own log. Removes the meaning of a
 * heartbeat that has only a term, if the program has not asked for votes in that term: followers
 * may send such heartbeats too. Returns true if the meaning was removed. */
static bool discard_doubtful_append(const struct raft_facts *facts,
                                    struct raft_program_message *message)
{
    const uint32_t log_fields = BIT(PREV_LOG_INDEX) | BIT(PREV_LOG_TERM) | BIT(LEADER_COMMIT);
    const struct raft_append *append = &message->meaning.append;
    const struct raft_entry *prev = raft_program_log_at(&facts->log, append->prev_index);

    if (facts->role == RAFT_ROLE_LEADER && facts->term == message->meaning.term &&
        prev != nullptr && prev->term != append->prev_term) {
        message->missing |= BIT(PREV_LOG_TERM);
    }

    if ((message->unnamed & log_fields) == log_fields && has_seen(facts, RAFT_MESSAGE_VOTE) &&
        facts->rules.asked_term < message->meaning.term) {
        message->meaning = (struct raft_message){.from = 0};
    }

    return message->meaning.type == 0;
}

/* Names are compared without case and punctuation, so this finds ignore=unelected_heartbeat. */
bool raft_facts_ignores_heartbeats(const struct raft_program_names *names)
{
    return raft_program_names_has(names, RAFT_PROGRAM_IGNORE, "unelectedheartbeat");
}

/* For a reply that says yes to an append: does another of its fields say no, or name an index too
 * low for an acceptance? message->rest has those fields. A match index between the request's ends
 * is not too low: it acknowledges a part. */
static bool contradicts_itself(const struct raft_program_message *message,
                               const struct raft_program_request *request)
{
    const struct raft_append_reply *reply = &message->meaning.append_reply;

    /* The lowest index that a follower can name if it has accepted the request. */
    raft_index least = request->prev.index + (request->last.index > request->prev.index ? 1 : 0);
    bool is_short = ((message->missing & BIT(MATCH_INDEX)) == 0 && reply->index < least) ||
                    (message->rest.conflict != 0 && message->rest.conflict < least) ||
                    (message->rest.end != 0 && message->rest.end < request->last.index);
    return message->rest.says_no || (is_short && raft_facts_has_prev(request->missing));
}

/* Does the leader go back to entries before the earliest request that the program has accepted in
 * this term? It does that only after a refusal, so a reply that was read as yes has meant no. The
 * ids are compared to exclude an old message that comes late. */
static bool resends_earlier_entries(const struct raft_facts *facts,
                                    const struct raft_program_peer *peer,
                                    const struct raft_program_message *message)
{
    const struct raft_append *append = &message->meaning.append;
    const struct raft_program_accepted *accepted = &peer->accepted;
    return accepted->term == message->meaning.term && accepted->term > facts->rules.restart_term &&
           append->count > 0 && append->prev_index < accepted->prev && message->id > accepted->id &&
           raft_facts_has_prev(message->missing);
}

/* Keeps the earliest request of the newest term that the program has accepted. A refusal sets
 * `prev` to 0, because the leader then has a reason to go back. That includes a refused request of
 * an older term: the reply has the present term, so the leader may take it for a new one. */
static void note_answered(struct raft_program_accepted *accepted, raft_term reply_term,
                          const struct raft_program_request *request, bool is_yes)
{
    raft_term term = request != nullptr && request->term > reply_term ? request->term : reply_term;

    if (!is_yes) {
        accepted->term = MAX(accepted->term, term);
        accepted->prev = 0;
    } else if (request != nullptr &&
               (term > accepted->term ||
                (term == accepted->term && request->prev.index < accepted->prev))) {
        *accepted = (struct raft_program_accepted){term, request->prev.index, request->id};
    }
}

/* Returns the append that a reply answers. nullptr if that is a snapshot, or is not certain. */
static const struct raft_program_request *
find_certain_append(const struct raft_program_requests *requests,
                    const struct raft_program_message *reply)
{
    if (reply->reply_to < 0) {
        return nullptr;
    }

    const struct raft_program_request *request = raft_program_requests_find(requests, reply);
    return request != nullptr && !request->is_snapshot ? request : nullptr;
}

/* request may be nullptr. A reply of a higher term refuses, whatever its result says. */
static bool says_yes(const struct raft_message *reply, const struct raft_program_request *request)
{
    if (request != nullptr && reply->term > request->term) {
        return false;
    }

    return reply->append_reply.ok;
}

/* Returns whether a reply that the program sends says both yes and no. Updates peer->accepted. */
static bool is_sent_reply_ambiguous(struct raft_program_peer *peer,
                                    const struct raft_program_message *reply)
{
    const struct raft_program_request *request = find_certain_append(&peer->received, reply);
    bool is_yes = says_yes(&reply->meaning, request);
    note_answered(&peer->accepted, reply->meaning.term, request, is_yes);

    return is_yes && request != nullptr && contradicts_itself(reply, request);
}

/* Returns whether a reply that the program receives says both yes and no. */
static bool is_received_reply_ambiguous(const struct raft_program_peer *peer,
                                        const struct raft_program_message *reply)
{
    const struct raft_program_request *request = find_certain_append(&peer->sent, reply);
    if (request == nullptr) {
        return false;
    }

    /* It may answer an earlier process, which has used the same id. */
    if ((reply->missing & BIT(TERM)) == 0 && reply->meaning.term < request->term) {
        return false;
    }

    return says_yes(&reply->meaning, request) && contradicts_itself(reply, request);
}

/* Returns whether this message shows that "success" does not mean what it means in the paper. Also
 * updates peer->accepted, and marks a granted vote as unread if another field says no. */
static bool disproves_success(struct raft_facts *facts, struct raft_program_peer *peer,
                              struct raft_program_message *message, bool is_sent)
{
    const struct raft_message *meaning = &message->meaning;
    if (meaning->type == RAFT_MESSAGE_APPEND_REPLY) {
        return is_sent ? is_sent_reply_ambiguous(peer, message)
                       : is_received_reply_ambiguous(peer, message);
    }

    if (meaning->type == RAFT_MESSAGE_APPEND && !is_sent) {
        return resends_earlier_entries(facts, peer, message);
    }

    /* As after a refusal, earlier entries may come: the leader may repeat its lost requests. */
    if (meaning->type == RAFT_MESSAGE_SNAPSHOT && !is_sent) {
        note_answered(&peer->accepted, meaning->term, nullptr, false);
    }

    bool is_granted = meaning->type == RAFT_MESSAGE_VOTE_REPLY && meaning->vote_reply.granted;
    if (is_granted && message->rest.says_no) {
        message->missing |= BIT(VOTE_GRANTED);
    }

    return false;
}

bool raft_facts_ignores_replies(const struct raft_program_names *names)
{
    return raft_program_names_has(names, RAFT_PROGRAM_IGNORE, "appendentriesreply");
}

/* Drops the result of this reply, and what earlier replies have shown. The other nodes and later
 * processes learn from the names that they must do the same. */
static void ignore_replies(struct raft_facts *facts, struct raft_program_message *message)
{
    struct raft_program_rules *rules = &facts->rules;
    if (!rules->ignores_replies) {
        facts->known &= ~(uint32_t)(RAFT_KNOWN_LOG | RAFT_KNOWN_COMMIT);
        rules->campaign_last = 0;
    }

    rules->ignores_replies = rules->has_unread_replication = true;
    if (rules->had.leader != facts->options.self) {
        rules->had = (struct raft_program_had){.term = 0};
    }

    if (message->meaning.type == RAFT_MESSAGE_APPEND_REPLY) {
        message->missing |= BIT(SUCCESS);
        message->meaning.append_reply.ok = false;
    }
}

static bool is_refusal(const struct raft_program_message *message)
{
    return message->meaning.type == RAFT_MESSAGE_APPEND_REPLY &&
           (message->missing & BIT(SUCCESS)) == 0 && !message->meaning.append_reply.ok;
}

/* Learns the log's first index and the place of an entry's term, and reads the message again. */
static void learn_log_format(struct raft_facts *facts, struct raft_program_names *names,
                             struct raft_program_message *message, struct raft_program_peer *peer,
                             struct raft_program_lesson *lesson)
{
    char why[128];
    reject_false_from_zero(facts, names, message);
    list_fields(message->from_zero, "from_zero=", lesson->learnt, sizeof lesson->learnt);

    if (message->from == facts->options.self) {
        forget_ends(peer, &message->meaning);
    } else if (is_refusal(message)) {
        peer->ends = 0; /* The leader may go back to any index. */
    }

    if (message->from == facts->options.self && message->meaning.type == RAFT_MESSAGE_APPEND &&
        raft_facts_has_prev(message->missing) &&
        contradicts_index_base(facts, peer, &message->meaning.append,
                               raft_program_from_zero(names, "prev_log_index"))) {
        raft_text_append(lesson->learnt, sizeof lesson->learnt, " from_zero=unknown");
    }

    if (message->term_place != 0) {
        raft_text_append(lesson->learnt, sizeof lesson->learnt, " entry_term=%u",
                         message->term_place);
    }

    if (lesson->learnt[0] != '\0' &&
        raft_program_names_add(names, lesson->learnt, why, sizeof why)) {
        raft_program_find_meaning(message, names, RAFT_PROGRAM_FIELD_COUNT); /* of any type */
    } else {
        lesson->learnt[0] = '\0';
    }
}

/* Adds a word to the names and, if that works, to the lesson. */
static void learn_word(struct raft_program_names *names, struct raft_program_lesson *lesson,
                       const char *word)
{
    char why[128];
    if (raft_program_names_add(names, word, why, sizeof why)) {
        raft_text_append(lesson->learnt, sizeof lesson->learnt, " %s", word);
    }
}

void raft_facts_study(struct raft_facts *facts, struct raft_program_names *names,
                      struct raft_program_message *message, struct raft_program_lesson *lesson)
{
    bool is_sent = message->from == facts->options.self;
    struct raft_program_peer *peer = raft_facts_peer(facts, is_sent ? message->to : message->from);
    *lesson = (struct raft_program_lesson){.unread = 0};

    if (peer == nullptr) {
        return;
    }

    learn_log_format(facts, names, message, peer, lesson);
    if (message->meaning.type == 0 && message->reply_to >= 0) {
        read_as_reply(message, names, is_sent ? &peer->received : &peer->sent);
    }

    if (is_sent && message->meaning.type == RAFT_MESSAGE_APPEND &&
        discard_doubtful_append(facts, message) && !raft_facts_ignores_heartbeats(names)) {
        learn_word(names, lesson, "ignore=unelected_heartbeat");
    }

    /* The names carry this lesson between nodes and processes. It is taken from them, or added. */
    if (raft_program_names_has(names, RAFT_PROGRAM_IGNORE, "refusedheartbeat")) {
        facts->refuses_heartbeats = true;
    } else if (facts->refuses_heartbeats) {
        learn_word(names, lesson, "ignore=refused_heartbeat");
    }

    if (!raft_facts_ignores_replies(names) && disproves_success(facts, peer, message, is_sent)) {
        learn_word(names, lesson, "ignore=append_entries_reply");
    }
    if (raft_facts_ignores_replies(names)) {
        ignore_replies(facts, message);
    }

    if (raft_program_from_zero(names, "unknown")) {
        facts->known &= ~(uint32_t)(RAFT_KNOWN_LOG | RAFT_KNOWN_COMMIT);
    }

    facts->study.seen |= 1U << message->meaning.type;
    if (is_sent) {
        report_unread(facts, message, lesson);
    }
}
