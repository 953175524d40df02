/* SPDX-License-Identifier: MIT
 *
 * Explains a program's mistakes to its user. A "verdict" says that the program has broken a rule of
 * Raft, and a "proof" names a request that shows it. A field is "unread" if it was not understood.
 * The "host" is the code that runs the program (adapter.h). There are three jobs:
 * 1. Note which fields are unread, and so which checks cannot be made.
 * 2. Keep the newest RING messages, to quote the proofs of a verdict with their answers.
 * 3. Pass the log entries in these messages to the host.
 */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "adapter/internal.h"
#include "base/assert.h"
#include "base/hash.h"
#include "base/text.h"

#define BIT RAFT_PROGRAM_BIT

/* Of a long line, only HEAD_BYTES from its beginning and TAIL_BYTES from its end are kept. */
enum { RING = 4096, HEAD_BYTES = 300, TAIL_BYTES = 150, TEXT_BYTES = HEAD_BYTES + TAIL_BYTES + 8 };
enum { TYPES = RAFT_MESSAGE_APPEND_REPLY + 1 }; /* 1 to 4: vote, append, and their replies */
enum { COUNTED_MAX = 12 };     /* the most votes or acknowledgements that a verdict quotes */
enum { ANSWERS_MAX = 4 };      /* the most answers to one request that it quotes */
enum { EXCHANGES = 3 };        /* requests with their answers that show a loop */
enum { UNANSWERED_MAX = 200 }; /* After so many requests, older answers show nothing. */
enum { HASHES = 1024 };     /* entries whose hash is kept, so that the host gets each only once */
enum { ENTRY_BYTES = 150 }; /* of a quoted command */

struct kept_message { /* A message in the ring. An id or reply_to of -1 means that it has none. */
    raft_id from;
    raft_id to;
    int64_t id;
    int64_t reply_to;
    raft_term term;
    enum raft_message_type type;
    bool is_granted; /* of a reply to a request for a vote */
    char text[TEXT_BYTES];
};

struct raft_adapter_proofs {
    uint64_t count;        /* of all messages so far; message i is ring[i % RING] */
    uint32_t unread;       /* fields that no message of their kind has had so far */
    uint32_t found[TYPES]; /* by type: fields that some message did not lack; 0 = no message */
    bool has_entries;      /* a list of entries was read */
    bool has_partial;      /* a message had has_partial_commands */
    bool has_granted;      /* this node has granted a vote */
    uint64_t granted_hash; /* unread_hash of the newest vote that it has granted */
    char vote_keys[sizeof((struct raft_program_message *)0)->unread_keys]; /* may mark a pre-vote */
    const char *vote_message;       /* the kind of message with vote_keys; NULL = none */
    uint32_t vote_unnamed;          /* fields for which that message has no key */
    bool doubts_commits;            /* as last told to the host */
    bool ignores_replies;           /* the same */
    bool ignores_heartbeats;        /* the same */
    const char *went_back;          /* the same */
    uint64_t entry_hashes[HASHES];  /* hashes of the entries that the host has got, by index */
    struct kept_message ring[RING]; /* only `count` of them are set */
};

struct raft_adapter_proofs *raft_adapter_proofs_create(void)
{
    struct raft_adapter_proofs *proofs = raft_malloc(sizeof *proofs);
    memset(proofs, 0, offsetof(struct raft_adapter_proofs, ring));
    return proofs;
}

/* A node may grant many pre-votes in a term, and an unread field may be what marks one. So two
 * votes are excused if a request has unread fields, or if the granted replies differ in them.
 * Stores the keys of the first such message in vote_keys, and returns true only for it. */
static bool note_vote_keys(struct raft_adapter *adapter, const struct raft_program_message *message)
{
    struct raft_adapter_proofs *proofs = adapter->proofs;
    const struct raft_message *meaning = &message->meaning;
    bool is_request = meaning->type == RAFT_MESSAGE_VOTE;
    bool may_be_pre = is_request;

    if (meaning->type == RAFT_MESSAGE_VOTE_REPLY && meaning->vote_reply.granted &&
        message->from == adapter->id) {
        may_be_pre = proofs->has_granted && proofs->granted_hash != message->unread_hash;
        proofs->has_granted = true;
        proofs->granted_hash = message->unread_hash;
    }

    if (!may_be_pre || message->unread_hash == 0 || proofs->vote_message != NULL) {
        return false;
    }

    proofs->vote_message = is_request ? "request_vote" : "the answer to request_vote";
    proofs->vote_unnamed = message->unnamed;
    memcpy(proofs->vote_keys, message->unread_keys, sizeof proofs->vote_keys);
    return true;
}

/* Updates `found`, `unread` and the doubts from a message, and tells the host if there is
 * news. A field stays unread until one message of its type has had it. */
static void note_unread(struct raft_adapter *adapter, const struct raft_program_message *message)
{
    struct raft_adapter_proofs *proofs = adapter->proofs;
    uint32_t *found = proofs->found;
    enum raft_message_type type = message->meaning.type;

    /* An empty list does not show that entries can be read. */
    proofs->has_entries |= type == RAFT_MESSAGE_APPEND && message->meaning.append.count > 0;
    uint32_t unread_entries =
        proofs->has_entries ? 0 : (message->missing | proofs->unread) & BIT(ENTRIES);

    if (type == 0 || type > RAFT_MESSAGE_APPEND_REPLY) {
        return;
    }

    bool has_new_vote_keys = note_vote_keys(adapter, message);
    bool has_new_doubts =
        (message->has_partial_commands && !proofs->has_partial) ||
        proofs->went_back != raft_facts_went_back(adapter->facts) ||
        proofs->ignores_heartbeats != raft_facts_ignores_heartbeats(adapter->names) ||
        proofs->doubts_commits != raft_facts_doubts_commits(adapter->facts) ||
        proofs->ignores_replies != raft_facts_ignores_replies(adapter->names);
    bool has_new_fields = (~message->missing & ~found[type]) != 0 ||
                          unread_entries != (proofs->unread & BIT(ENTRIES));

    if (has_new_vote_keys || has_new_doubts || has_new_fields) {
        found[type] |= ~message->missing;
        proofs->unread = unread_entries;
        proofs->has_partial |= message->has_partial_commands;
        proofs->went_back = raft_facts_went_back(adapter->facts);
        proofs->ignores_heartbeats = raft_facts_ignores_heartbeats(adapter->names);
        proofs->ignores_replies = raft_facts_ignores_replies(adapter->names);
        proofs->doubts_commits = raft_facts_doubts_commits(adapter->facts);
        for (size_t i = 0; i < TYPES; i++) {
            if (found[i] != 0) {
                proofs->unread |= ~found[i];
            }
        }
        if (adapter->host->unread != NULL) {
            adapter->host->unread(adapter);
        }
    }
}

void raft_adapter_remember(struct raft_adapter *adapter, const struct raft_program_message *message,
                           struct raft_span line)
{
    struct raft_adapter_proofs *proofs = adapter->proofs;
    if (message->dest[0] == 'c' || message->src[0] == 'c') {
        return; /* from or to a client */
    }

    struct kept_message *kept = &proofs->ring[proofs->count++ % RING];
    const char *text = line.data;
    bool is_long = line.bytes > HEAD_BYTES + TAIL_BYTES;
    *kept = (struct kept_message){.from = message->from,
                                  .to = message->to,
                                  .id = message->id,
                                  .reply_to = message->reply_to,
                                  .term = message->meaning.term,
                                  .type = message->meaning.type};

    kept->is_granted = kept->type == RAFT_MESSAGE_VOTE_REPLY && message->meaning.vote_reply.granted;
    adapter->has_snapshot |= kept->type == RAFT_MESSAGE_SNAPSHOT;

    (void)snprintf(kept->text, sizeof kept->text, "%.*s%s%.*s",
                   is_long ? HEAD_BYTES : (int)line.bytes, text, is_long ? " ... " : "",
                   is_long ? TAIL_BYTES : 0, is_long ? text + line.bytes - TAIL_BYTES : "");

    note_unread(adapter, message);
}

/* A key that is not understood may be a field that was not found. Then it must not be ignored. */
static void explain_vote_keys(const struct raft_adapter_proofs *proofs, const char *part, char *why,
                              size_t why_bytes)
{
    uint32_t lacked = proofs->vote_unnamed & proofs->unread;
    if (lacked != 0) {
        const char *field = raft_program_field_name((enum raft_program_field)__builtin_ctz(lacked));
        (void)snprintf(why, why_bytes,
                       "%s%s in %s is not understood, and %s was not found; add %s=NAME to "
                       "program_fields or --fields",
                       part, proofs->vote_keys, proofs->vote_message, field, field);
    } else {
        (void)snprintf(why, why_bytes,
                       "%s%s in %s is not understood and may mark a pre-vote; if it is harmless, "
                       "add ignore=%s to program_fields or --fields",
                       part, proofs->vote_keys, proofs->vote_message, proofs->vote_keys);
    }
}

bool raft_adapter_unread(const struct raft_adapter *adapter, enum raft_live_check check, char *why,
                         size_t why_bytes)
{
    enum { LOG = BIT(PREV_LOG_INDEX) | BIT(PREV_LOG_TERM) | BIT(ENTRIES) | BIT(SUCCESS) };
    static const uint32_t needs[RAFT_LIVE_COUNT] = {
        [RAFT_LIVE_VOTES] = BIT(VOTE_GRANTED),
        [RAFT_LIVE_APPEND_ONLY] = LOG | BIT(LAST_LOG_INDEX),
        [RAFT_LIVE_LOG_MATCHING] = LOG,
        [RAFT_LIVE_COMPLETENESS] =
            LOG | BIT(LAST_LOG_INDEX) | BIT(LAST_LOG_TERM) | BIT(VOTE_GRANTED) | BIT(LEADER_COMMIT),
        [RAFT_LIVE_MONOTONE] = LOG | BIT(LEADER_COMMIT),
        [RAFT_LIVE_PROMISES] = LOG | BIT(LAST_LOG_INDEX) | BIT(VOTE_GRANTED)};

    if (adapter->proofs == NULL) {
        return false;
    }

    uint32_t lacked = needs[check] & adapter->proofs->unread;
    if (check == RAFT_LIVE_MONOTONE && raft_facts_went_back(adapter->facts) != NULL) {
        (void)snprintf(why, why_bytes, "%s", raft_facts_went_back(adapter->facts));
    } else if ((needs[check] & LOG) != 0 && raft_program_from_zero(adapter->names, "unknown")) {
        (void)snprintf(why, why_bytes,
                       "the messages do not show whether indexes count from 0 or from 1");
    } else if ((needs[check] & LOG) != 0 && raft_facts_ignores_replies(adapter->names)) {
        (void)snprintf(why, why_bytes,
                       "a reply to append_entries said success, but its other fields or the "
                       "leader's next message said the opposite");
    } else if ((lacked & BIT(ENTRIES)) != 0) { /* Then their place in the log is dropped too. */
        (void)snprintf(why, why_bytes,
                       "no list of entries, each with a certain term and index, was read in the "
                       "messages of n%u",
                       adapter->id);
    } else if (lacked != 0) {
        (void)snprintf(why, why_bytes,
                       "no field %s was read in the messages of n%u (program_fields can name it)",
                       raft_program_field_name((enum raft_program_field)__builtin_ctz(lacked)),
                       adapter->id);
    } else if (check == RAFT_LIVE_LOG_MATCHING && adapter->proofs->has_partial) {
        (void)snprintf(why, why_bytes,
                       "only the term and one value of each entry are read; to have all compared, "
                       "send [term, [value, ..]]");
    } else if (check == RAFT_LIVE_ELECTION && raft_facts_ignores_heartbeats(adapter->names)) {
        (void)snprintf(
            why, why_bytes,
            "a node sent heartbeats in a term in which it had not asked for votes; without "
            "prev_log_index they do not prove that it leads (down --wipe forgets this)");
    } else if (check == RAFT_LIVE_COMPLETENESS && adapter->proofs->doubts_commits) {
        (void)snprintf(why, why_bytes, "the commits of n%u are not judged: %s", adapter->id,
                       raft_facts_commit_doubt(adapter->facts));
    } else if ((check == RAFT_LIVE_VOTES || check == RAFT_LIVE_PROMISES) &&
               adapter->proofs->vote_message != NULL) {
        explain_vote_keys(adapter->proofs,
                          check == RAFT_LIVE_PROMISES ? "its part about votes: " : "", why,
                          why_bytes);
    } else if (check == RAFT_LIVE_PROMISES && adapter->unprobed_key[0] != '\0') {
        (void)snprintf(why, why_bytes,
                       "its part about votes: none is tested after a restart, because %s in "
                       "request_vote may name the candidate; call it candidate_id in your code",
                       adapter->unprobed_key);
    } else {
        return false;
    }

    return true;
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

/* Marks a request and its first answers in is_shown; a duplicated request may get several. Prefers
 * a request of the verdict's term to a newer one, because a restarted node uses its ids again. */
static void mark_proof(const struct raft_adapter_proofs *proofs, struct raft_program_proof proof,
                       raft_term term, bool is_shown[RING])
{
    uint64_t first = proofs->count > RING ? proofs->count - RING : 0;
    uint64_t at = UINT64_MAX; /* of the request; if none is found, the second loop does not run */

    for (uint64_t i = first; i < proofs->count && proof.from != 0 && proof.id >= 0; i++) {
        const struct kept_message *kept = &proofs->ring[i % RING];
        if (is_request_of(kept, proof) &&
            (at == UINT64_MAX || proofs->ring[at % RING].term != term)) {
            at = i;
        }
    }

    for (uint64_t i = at, answers = 0; i < proofs->count && answers < ANSWERS_MAX; i++) {
        const struct kept_message *kept = &proofs->ring[i % RING];
        bool is_answer = kept->to == proof.from && kept->reply_to == proof.id;

        if (answers > 0 && is_request_of(kept, proof) &&
            strcmp(kept->text, proofs->ring[at % RING].text) != 0) {
            return; /* The id is used again. */
        }

        is_shown[i % RING] |= i == at || is_answer;
        if (is_answer) {
            answers++;
        }
    }
}

/* For a verdict about a majority, marks the messages of that term from which the node had to count
 * it: its requests for votes and their answers, or the newest reply of each follower to an append.
 * Searches from the newest message backwards. */
static void mark_votes_or_acks(const struct raft_adapter *adapter,
                               const struct raft_program_verdict *verdict, bool is_shown[RING])
{
    const struct raft_adapter_proofs *proofs = adapter->proofs;
    enum raft_program_rule rule = verdict->rule;
    bool is_election = rule == RAFT_PROGRAM_RULE_MAJORITY || rule == RAFT_PROGRAM_RULE_ONE_LEADER;
    uint64_t followers = 0; /* those whose newest reply is marked */
    uint32_t count = 0;

    for (uint64_t i = proofs->count; i > 0 && i + RING > proofs->count; i--) {
        const struct kept_message *kept = &proofs->ring[(i - 1) % RING];
        bool is_own = kept->from == adapter->id;
        const struct raft_program_proof request = {adapter->id, is_own ? kept->id : kept->reply_to};
        uint64_t bit = UINT64_C(1) << kept->from % 64;

        bool is_vote =
            is_election && kept->type == (is_own ? RAFT_MESSAGE_VOTE : RAFT_MESSAGE_VOTE_REPLY);
        bool is_ack = rule == RAFT_PROGRAM_RULE_COMMIT_MAJORITY && (followers & bit) == 0 &&
                      kept->type == RAFT_MESSAGE_APPEND_REPLY && !is_own;

        if ((is_vote || is_ack) && kept->term == verdict->term && count++ < COUNTED_MAX) {
            followers |= bit;
            is_shown[(i - 1) % RING] = true;
            /* A refusal may have another term. */
            mark_proof(proofs, request, kept->term, is_shown);
        }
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

/* Returns the clues in the node's messages. For a verdict about a majority, marks the newest reply
 * of an older term that the node may have counted. */
static uint32_t find_clues(const struct raft_adapter *adapter,
                           const struct raft_program_verdict *verdict, bool is_shown[RING])
{
    const struct raft_adapter_proofs *proofs = adapter->proofs;
    bool is_election = verdict->rule == RAFT_PROGRAM_RULE_MAJORITY;
    enum raft_message_type counted =
        is_election ? RAFT_MESSAGE_VOTE_REPLY : RAFT_MESSAGE_APPEND_REPLY;
    bool is_in_term = false;
    uint64_t old = 0;
    uint32_t clues = (adapter->has_restarted ? RAFT_CLUE_RESTART : 0U) |
                     (adapter->has_snapshot ? RAFT_CLUE_SNAPSHOT : 0U);

    for (uint64_t i = proofs->count > RING ? proofs->count - RING : 0; i < proofs->count; i++) {
        const struct kept_message *kept = &proofs->ring[i % RING];
        bool is_older = kept->term != 0 && kept->term < verdict->term;
        if (kept->from == adapter->id) {
            is_in_term |= kept->term == verdict->term;
            if (is_older && kept->type == RAFT_MESSAGE_APPEND) {
                clues |= RAFT_CLUE_LED_BEFORE;
            }
        } else if (kept->type == RAFT_MESSAGE_SNAPSHOT && is_shown[i % RING]) {
            clues |= RAFT_CLUE_SNAPSHOT_IN_PROOF;
        } else if (kept->type == counted && is_in_term) {
            if (is_older) {
                old = i;
            }
            if (is_copy(proofs, i)) {
                clues |= RAFT_CLUE_COPY;
            }
            if (is_election && !kept->is_granted) {
                clues |= RAFT_CLUE_REFUSAL;
            }
        }
    }

    if (verdict->rule == RAFT_PROGRAM_RULE_LOG_KEPT && verdict->proofs[2].from != 0 &&
        verdict->proofs[2].id >= 0 && (clues & RAFT_CLUE_SNAPSHOT_IN_PROOF) == 0) {
        clues |= RAFT_CLUE_LATE_APPEND;
    }

    if (old != 0 && (is_election || verdict->rule == RAFT_PROGRAM_RULE_COMMIT_MAJORITY)) {
        is_shown[old % RING] = true;
        clues |= RAFT_CLUE_OLD_REPLY;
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
    for (uint64_t i = proofs->count > RING ? proofs->count - RING : 0; i < proofs->count; i++) {
        char safe[4 * TEXT_BYTES];
        if (is_shown[i % RING]) {
            quote(proofs->ring[i % RING].text, safe, sizeof safe);
            raft_json_add_string(messages, NULL, safe);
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

    for (uint64_t i = proofs->count; i > 0 && i + RING > proofs->count; i--) {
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
    mark_votes_or_acks(adapter, verdict, is_shown);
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

struct raft_json *raft_adapter_describe(const struct raft_adapter *adapter,
                                        const struct raft_program_verdict *verdict, raft_id node,
                                        const char *text, const char *other)
{
    struct raft_json *note = raft_json_object();
    raft_json_add_string(note, "text", text);
    raft_json_add_string(note, "rule", raft_adapter_rule(verdict->rule)->rule);
    raft_json_add_id(note, "node", 'n', node);
    raft_json_add_count(note, "cluster_time_ms", adapter->now / 1000);

    struct raft_json *messages = raft_json_add_array(note, "messages");
    if (other != NULL) {
        raft_json_add_string(messages, NULL, other);
    }

    char causes[512] = "";
    raft_adapter_causes(verdict->rule, add_messages(adapter, messages, verdict), causes,
                        sizeof causes);
    raft_json_add_string(note, "causes", causes);

    return note;
}

void raft_adapter_newest(const struct raft_adapter *adapter, char *text, size_t bytes)
{
    const struct raft_adapter_proofs *proofs = adapter->proofs;
    const char *line = proofs->count > 0 ? proofs->ring[(proofs->count - 1) % RING].text : "";
    quote(line, text, bytes);
}

/* Passes each new entry to the host, with a note that quotes the message. A long message is kept
 * without its middle, so the note then quotes the entry's command too. */
void raft_adapter_tell_entries(struct raft_adapter *adapter,
                               const struct raft_program_message *message)
{
    struct raft_adapter_proofs *proofs = adapter->proofs;
    const struct raft_append *append = &message->meaning.append;
    for (uint32_t i = 0; message->meaning.type == RAFT_MESSAGE_APPEND && i < append->count; i++) {
        const struct raft_entry *entry = &append->entries[i];
        char note[RAFT_ADAPTER_NOTE_BYTES];
        char data[ENTRY_BYTES];

        uint64_t hash = raft_hash_u64(raft_hash_u64(RAFT_HASH_SEED, entry->index), entry->term);
        hash = raft_hash_words(hash, entry->data, entry->bytes);
        if (proofs->entry_hashes[entry->index % HASHES] == hash) {
            continue;
        }

        proofs->entry_hashes[entry->index % HASHES] = hash;
        int used =
            snprintf(note, sizeof note, "%" PRIu64 " %" PRIu64 " ", entry->index, entry->term);
        raft_adapter_newest(adapter, note + used, sizeof note - (size_t)used);

        if (strlen(note + used) > HEAD_BYTES + TAIL_BYTES) {
            raft_text_escape((struct raft_span){entry->data, entry->bytes}, data, sizeof data);
            raft_text_append(note, sizeof note, " (entry %" PRIu64 ": %s)", entry->index, data);
        }

        adapter->host->entry(adapter, hash, note);
    }
}
