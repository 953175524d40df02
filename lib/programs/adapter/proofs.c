/* SPDX-License-Identifier: MIT
 *
 * Explains a program's mistakes to its user. A "verdict" says that the program has broken a rule of
 * Raft, and a "proof" names a request that shows it.
 *
 * This file keeps the newest messages in a ring. For a verdict it first marks, in an array
 * `is_shown`, the proofs with their answers, and then quotes the marked messages in their order.
 * It also looks for "clues" in the messages, which choose the likely causes (rules/causes.h).
 */
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "adapter/internal.h"
#include "base/assert.h"
#include "base/text.h"
#include "gate/gate.h"
#include "rules/causes.h"

#define NOT_FOUND UINT64_MAX /* as the number of a message */

enum { RING = 4096 };

/* Of a long line, only HEAD_BYTES from its beginning and TAIL_BYTES from its end are kept. */
enum { TAIL_BYTES = 150, HEAD_BYTES = RAFT_ADAPTER_WHOLE_BYTES - TAIL_BYTES };
enum { TEXT_BYTES = HEAD_BYTES + TAIL_BYTES + 8 };

enum { COUNTED_MAX = 12 };     /* the most votes or acknowledgements that a verdict quotes */
enum { ANSWERS_MAX = 4 };      /* the most answers to one request that it quotes */
enum { EXCHANGES = 3 };        /* requests with their answers that show a loop */
enum { UNANSWERED_MAX = 200 }; /* After so many requests, older answers show nothing. */

struct kept_message { /* A message in the ring. An id or reply_to of -1 means that it has none. */
    raft_id from;
    raft_id to;
    int64_t id;
    int64_t reply_to;
    raft_term term;
    enum raft_message_type type;
    bool is_granted; /* of a reply to a request for a vote */
    bool is_decoded; /* it has no line, and gets a text only if it is quoted */
    union {
        char line[TEXT_BYTES];
        struct raft_message shown; /* without its entries */
    };
};

struct raft_adapter_proofs {
    uint64_t count;                 /* of all messages so far; message i is ring[i % RING] */
    struct kept_message ring[RING]; /* only `count` of them are set */
    struct raft_last reach;         /* the highest term and the highest end of any append */
    bool has_shorter_append;        /* the node may have got one that is below either */
};

struct raft_adapter_proofs *raft_adapter_proofs_create(void)
{
    struct raft_adapter_proofs *proofs = raft_malloc(sizeof *proofs);
    proofs->count = 0;
    proofs->reach = (struct raft_last){};
    proofs->has_shorter_append = false;
    return proofs;
}

/* Returns the number of the oldest message that is still in the ring. */
static uint64_t find_oldest(const struct raft_adapter_proofs *proofs)
{
    return proofs->count > RING ? proofs->count - RING : 0;
}

static void copy_line(struct raft_span line, char copy[TEXT_BYTES])
{
    const char *text = line.data;
    if (line.bytes <= RAFT_ADAPTER_WHOLE_BYTES) {
        (void)snprintf(copy, TEXT_BYTES, "%.*s", (int)line.bytes, text);
        return;
    }

    (void)snprintf(copy, TEXT_BYTES, "%.*s ... %.*s", HEAD_BYTES, text, TAIL_BYTES,
                   text + line.bytes - TAIL_BYTES);
}

static void note_append(struct raft_adapter *adapter, const struct raft_program_message *message)
{
    struct raft_last *reach = &adapter->proofs->reach;
    raft_term term = message->meaning.term;
    raft_index end = message->meaning.append.prev_index + message->meaning.append.count;
    if (message->to == adapter->id) {
        adapter->proofs->has_shorter_append |=
            message->missing != 0 || term < reach->term || end < reach->index;
    }

    reach->term = MAX(reach->term, term);
    reach->index = MAX(reach->index, end);
}

/* Returns the text of a message, which may be in `room`. */
static const char *find_text(const struct kept_message *kept, char room[TEXT_BYTES])
{
    if (!kept->is_decoded) {
        return kept->line;
    }

    const struct raft_message *shown = &kept->shown;
    char content[RAFT_GATE_TEXT];
    raft_gate_message_text(shown, content, sizeof content);
    raft_text_format(room, TEXT_BYTES, "n%u to n%u, %s %llu: %s", shown->from, shown->to,
                     raft_message_type_name(shown->type), (unsigned long long)shown->id, content);
    return room;
}

static bool has_same_text(const struct kept_message *one, const struct kept_message *other)
{
    char rooms[2][TEXT_BYTES];
    return strcmp(find_text(one, rooms[0]), find_text(other, rooms[1])) == 0;
}

/* Adds a message to the ring. The caller sets its line, or what it shows. */
static struct kept_message *keep(struct raft_adapter *adapter,
                                 const struct raft_program_message *message)
{
    struct raft_adapter_proofs *proofs = adapter->proofs;
    const struct raft_message *meaning = &message->meaning;
    struct kept_message *kept = &proofs->ring[proofs->count++ % RING];
    kept->from = message->from;
    kept->to = message->to;
    kept->id = message->id;
    kept->reply_to = message->reply_to;
    kept->term = meaning->term;
    kept->type = meaning->type;
    kept->is_granted = meaning->type == RAFT_MESSAGE_VOTE_REPLY && meaning->vote_reply.granted;

    if (meaning->type == RAFT_MESSAGE_APPEND) {
        note_append(adapter, message);
    }

    adapter->has_snapshot |= meaning->type == RAFT_MESSAGE_SNAPSHOT;
    return kept;
}

void raft_adapter_remember(struct raft_adapter *adapter, const struct raft_program_message *message,
                           struct raft_span line)
{
    if (message->dest[0] == 'c' || message->src[0] == 'c') {
        return; /* from or to a client */
    }

    struct kept_message *kept = keep(adapter, message);
    kept->is_decoded = false;
    copy_line(line, kept->line);
    raft_adapter_note_unread(adapter, message);
}

void raft_adapter_remember_decoded(struct raft_adapter *adapter,
                                   const struct raft_program_message *message)
{
    if (message->meaning.type == 0) {
        return;
    }

    struct raft_program_message proof = *message;
    proof.missing = 0; /* No field of a heartbeat is unread. */

    struct kept_message *kept = keep(adapter, &proof);
    kept->is_decoded = true;
    kept->shown = raft_program_summary(message);
    raft_adapter_note_unread(adapter, &proof);
}

/* -- verdicts ---------------------------------------------------------------------------------- */

const struct raft_adapter_rule *raft_adapter_rule(enum raft_program_rule rule)
{
    static const struct raft_adapter_rule rules[] = {
#define X(name, check, rule) {RAFT_LIVE_##check, rule},
        RAFT_PROGRAM_RULES(X)
#undef X
    };
    return &rules[rule];
}

static bool is_request_of(const struct kept_message *kept, struct raft_program_proof proof)
{
    return kept->from == proof.from && kept->id == proof.id && kept->reply_to < 0;
}

/* Returns the number of the request that a proof names, or NOT_FOUND. Prefers a request of this
 * term to a newer one, because a restarted node uses its ids again. */
static uint64_t find_request(const struct raft_adapter_proofs *proofs,
                             struct raft_program_proof proof, raft_term term)
{
    if (proof.from == 0 || proof.id < 0) {
        return NOT_FOUND;
    }

    uint64_t newest = NOT_FOUND;
    for (uint64_t i = find_oldest(proofs); i < proofs->count; i++) {
        const struct kept_message *kept = &proofs->ring[i % RING];
        if (!is_request_of(kept, proof)) {
            continue;
        }

        if (kept->term == term) {
            return i;
        }
        newest = i;
    }

    return newest;
}

/* Marks a request and its first answers in is_shown; a duplicated request may get several. */
static void mark_proof(const struct raft_adapter_proofs *proofs, struct raft_program_proof proof,
                       raft_term term, bool is_shown[RING])
{
    uint64_t at = find_request(proofs, proof, term);
    if (at == NOT_FOUND) {
        return;
    }

    const struct kept_message *request = &proofs->ring[at % RING];
    is_shown[at % RING] = true;

    uint32_t answers = 0;
    for (uint64_t i = at + 1; i < proofs->count && answers < ANSWERS_MAX; i++) {
        const struct kept_message *kept = &proofs->ring[i % RING];

        /* The id is used again, so later answers belong to another request. */
        if (answers > 0 && is_request_of(kept, proof) && !has_same_text(kept, request)) {
            return;
        }

        if (kept->to == proof.from && kept->reply_to == proof.id) {
            is_shown[i % RING] = true;
            answers++;
        }
    }
}

/* Marks the messages from which the node had to count its majority in this term: its newest
 * requests for votes, and their answers. */
static void mark_votes(const struct raft_adapter *adapter, raft_term term, bool is_shown[RING])
{
    const struct raft_adapter_proofs *proofs = adapter->proofs;
    uint32_t marked = 0;
    for (uint64_t i = proofs->count; i > find_oldest(proofs) && marked < COUNTED_MAX; i--) {
        const struct kept_message *kept = &proofs->ring[(i - 1) % RING];
        bool is_own = kept->from == adapter->id;
        enum raft_message_type wanted = is_own ? RAFT_MESSAGE_VOTE : RAFT_MESSAGE_VOTE_REPLY;
        if (kept->type != wanted || kept->term != term) {
            continue;
        }

        /* A refusal may have another term, so it is found through its request. */
        const struct raft_program_proof request = {adapter->id, is_own ? kept->id : kept->reply_to};
        is_shown[(i - 1) % RING] = true;
        mark_proof(proofs, request, term, is_shown);
        marked++;
    }
}

/* Marks the messages from which the node had to count a commit in this term: the newest reply of
 * each follower to an append, with its request. */
static void mark_acks(const struct raft_adapter *adapter, raft_term term, bool is_shown[RING])
{
    const struct raft_adapter_proofs *proofs = adapter->proofs;
    uint64_t followers = 0; /* those whose newest reply is marked */
    uint32_t marked = 0;
    for (uint64_t i = proofs->count; i > find_oldest(proofs) && marked < COUNTED_MAX; i--) {
        const struct kept_message *kept = &proofs->ring[(i - 1) % RING];
        if (kept->type != RAFT_MESSAGE_APPEND_REPLY || kept->term != term) {
            continue;
        }

        uint64_t sender = UINT64_C(1) << kept->from % 64;
        if (kept->from == adapter->id || (followers & sender) != 0) {
            continue;
        }

        followers |= sender;
        is_shown[(i - 1) % RING] = true;
        mark_proof(proofs, (struct raft_program_proof){adapter->id, kept->reply_to}, term,
                   is_shown);
        marked++;
    }
}

/* Has the reply at this place come before, among the last few messages? */
static bool is_copy(const struct raft_adapter_proofs *proofs, uint64_t place)
{
    enum { SEARCHED = 64 };
    const struct kept_message *reply = &proofs->ring[place % RING];
    for (uint64_t i = place > SEARCHED ? place - SEARCHED : 0; i < place; i++) {
        const struct kept_message *kept = &proofs->ring[i % RING];
        if (reply->reply_to >= 0 && kept->from == reply->from &&
            kept->reply_to == reply->reply_to) {
            return true;
        }
    }

    return false;
}

static bool is_older(const struct kept_message *kept, raft_term term)
{
    return kept->term != 0 && kept->term < term; /* 0 = the message has no term */
}

/* Returns the number of the node's first message of this term; proofs->count if there is none. */
static uint64_t find_term_start(const struct raft_adapter *adapter, raft_term term)
{
    const struct raft_adapter_proofs *proofs = adapter->proofs;
    for (uint64_t i = find_oldest(proofs); i < proofs->count; i++) {
        const struct kept_message *kept = &proofs->ring[i % RING];
        if (kept->from == adapter->id && kept->term == term) {
            return i;
        }
    }

    return proofs->count;
}

/* For a verdict about a majority: returns the clues in the replies of this type that the node has
 * got in that term. Marks the newest one of an older term, which it may have counted. */
static uint32_t find_reply_clues(const struct raft_adapter *adapter, raft_term term,
                                 enum raft_message_type type, bool is_shown[RING])
{
    const struct raft_adapter_proofs *proofs = adapter->proofs;
    uint32_t clues = 0;
    uint64_t old_reply = NOT_FOUND;

    for (uint64_t i = find_term_start(adapter, term); i < proofs->count; i++) {
        const struct kept_message *kept = &proofs->ring[i % RING];
        if (kept->type != type || kept->from == adapter->id) {
            continue;
        }

        if (is_older(kept, term)) {
            old_reply = i;
        }
        if (is_copy(proofs, i)) {
            clues |= RAFT_CLUE_COPY;
        }
        if (type == RAFT_MESSAGE_VOTE_REPLY && !kept->is_granted) {
            clues |= RAFT_CLUE_REFUSAL;
        }
    }

    if (old_reply != NOT_FOUND) {
        is_shown[old_reply % RING] = true;
        clues |= RAFT_CLUE_OLD_REPLY;
    }

    return clues;
}

/* Returns the clues in what the node has done and got before a verdict of this term. */
static uint32_t find_history_clues(const struct raft_adapter *adapter, raft_term term,
                                   const bool is_shown[RING])
{
    const struct raft_adapter_proofs *proofs = adapter->proofs;
    uint32_t clues = term > 1 ? RAFT_CLUE_LATER_TERM : 0;

    if (adapter->has_restarted) {
        clues |= RAFT_CLUE_RESTART;
    }
    if (adapter->has_restarted || proofs->has_shorter_append) { /* A restart empties the ring. */
        clues |= RAFT_CLUE_SHORTER_APPEND;
    }
    if (adapter->has_snapshot) {
        clues |= RAFT_CLUE_SNAPSHOT;
    }

    for (uint64_t i = find_oldest(proofs); i < proofs->count; i++) {
        const struct kept_message *kept = &proofs->ring[i % RING];
        bool is_own = kept->from == adapter->id;
        if (is_own && kept->type == RAFT_MESSAGE_APPEND && is_older(kept, term)) {
            clues |= RAFT_CLUE_LED_BEFORE;
        }
        if (!is_own && kept->type == RAFT_MESSAGE_SNAPSHOT && is_shown[i % RING]) {
            clues |= RAFT_CLUE_SNAPSHOT_IN_PROOF;
        }
    }

    return clues;
}

/* Returns the clues for the causes of a verdict. is_shown has its proofs, and may get one more. */
static uint32_t find_clues(const struct raft_adapter *adapter,
                           const struct raft_program_verdict *verdict, bool is_shown[RING])
{
    uint32_t clues = find_history_clues(adapter, verdict->term, is_shown);

    if (verdict->rule == RAFT_PROGRAM_RULE_MAJORITY) {
        clues |= find_reply_clues(adapter, verdict->term, RAFT_MESSAGE_VOTE_REPLY, is_shown);
    } else if (verdict->rule == RAFT_PROGRAM_RULE_COMMIT_MAJORITY) {
        clues |= find_reply_clues(adapter, verdict->term, RAFT_MESSAGE_APPEND_REPLY, is_shown);
    }

    /* The third proof of a lost log is the message that may have cut it: a snapshot, or else a
     * shorter append. */
    const struct raft_program_proof *third = &verdict->proofs[2];
    bool has_suspect =
        verdict->rule == RAFT_PROGRAM_RULE_LOG_KEPT && third->from != 0 && third->id >= 0;
    if (has_suspect && (clues & RAFT_CLUE_SNAPSHOT_IN_PROOF) == 0) {
        clues |= RAFT_CLUE_LATE_APPEND;
    }

    return clues;
}

/* Makes a message printable. Its backslashes stay single, so that it is still JSON. */
static void quote(const char *line, char *text, size_t bytes)
{
    raft_text_escape((struct raft_span){line, strcspn(line, "\r\n")}, text, bytes);

    const char *from = text;
    while (*from != '\0') {
        if (from[0] == '\\' && from[1] == '\\') {
            from++;
        }
        *text++ = *from++;
    }
    *text = '\0';
}

static void add_shown(const struct raft_adapter_proofs *proofs, const bool is_shown[RING],
                      struct raft_json *messages)
{
    for (uint64_t i = find_oldest(proofs); i < proofs->count; i++) {
        char room[TEXT_BYTES];
        char safe[4 * TEXT_BYTES];
        if (is_shown[i % RING]) {
            quote(find_text(&proofs->ring[i % RING], room), safe, sizeof safe);
            raft_json_add_string(messages, nullptr, safe);
        }
    }
}

/* In a flood the newest requests are still on their way, so this prefers those with an answer. */
void raft_adapter_add_exchange(const struct raft_adapter *adapter, raft_id peer,
                               struct raft_json *messages)
{
    const struct raft_adapter_proofs *proofs = adapter->proofs;
    bool is_answered[RING] = {false};
    bool is_newest[RING] = {false};
    uint32_t answers = 0;
    uint32_t count = 0;

    for (uint64_t i = proofs->count; i > find_oldest(proofs); i--) {
        const struct kept_message *kept = &proofs->ring[(i - 1) % RING];
        if (kept->from != peer && kept->to != peer) {
            continue;
        }

        is_newest[(i - 1) % RING] = count++ < 2 * EXCHANGES;
        if (kept->from == peer && kept->reply_to >= 0) {
            mark_proof(proofs, (struct raft_program_proof){adapter->id, kept->reply_to}, kept->term,
                       is_answered);
            answers++;
        }

        /* Stops when there are enough exchanges, or when the peer has not answered for long. */
        if (answers == EXCHANGES || (answers == 0 && count == UNANSWERED_MAX)) {
            break;
        }
    }

    add_shown(proofs, answers == EXCHANGES ? is_answered : is_newest, messages);
}

/* Adds the messages that prove a verdict, and the newest message, which has led to it. Returns the
 * clues. */
static uint32_t add_messages(const struct raft_adapter *adapter, struct raft_json *messages,
                             const struct raft_program_verdict *verdict)
{
    const struct raft_adapter_proofs *proofs = adapter->proofs;
    bool is_shown[RING] = {false};

    enum raft_program_rule rule = verdict->rule;
    if (rule == RAFT_PROGRAM_RULE_MAJORITY || rule == RAFT_PROGRAM_RULE_ONE_LEADER) {
        mark_votes(adapter, verdict->term, is_shown);
    } else if (rule == RAFT_PROGRAM_RULE_COMMIT_MAJORITY) {
        mark_acks(adapter, verdict->term, is_shown);
    }

    for (size_t i = 0; i < sizeof verdict->proofs / sizeof verdict->proofs[0]; i++) {
        mark_proof(proofs, verdict->proofs[i], verdict->term, is_shown);
    }

    uint32_t clues = find_clues(adapter, verdict, is_shown);

    if (proofs->count > 0) {
        is_shown[(proofs->count - 1) % RING] = true;
    }

    add_shown(proofs, is_shown, messages);
    return clues;
}

struct raft_note_verdict raft_adapter_describe(const struct raft_adapter *adapter,
                                               const struct raft_program_verdict *verdict,
                                               raft_id node, const char *text, const char *other)
{
    struct raft_note_verdict note =
        raft_note_verdict_make(text, raft_adapter_rule(verdict->rule)->rule, nullptr);
    note.node = node;
    note.time_ms = (int64_t)(adapter->now / 1000);

    if (other != nullptr) {
        raft_json_add_string(note.messages, nullptr, other);
    }
    uint32_t clues = add_messages(adapter, note.messages, verdict);

    char causes[512] = "";
    raft_rules_causes(verdict->rule, clues, causes, sizeof causes);
    note.causes = raft_strdup(causes);

    return note;
}

void raft_adapter_newest(const struct raft_adapter *adapter, char *text, size_t bytes)
{
    const struct raft_adapter_proofs *proofs = adapter->proofs;
    char room[TEXT_BYTES];
    const char *line =
        proofs->count > 0 ? find_text(&proofs->ring[(proofs->count - 1) % RING], room) : "";
    quote(line, text, bytes);
}
