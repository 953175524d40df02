/* SPDX-License-Identifier: MIT
 *
 * Notes which fields of a program's messages are "unread", that is, not understood, and says which
 * checks cannot be made without them. The "host" is the code that runs the program (adapter.h).
 *
 * A field stays unread until one message of its type has had it. Example: if no append has a key
 * that fits leader_commit, the checks of commits are not made. A mask of fields has their
 * RAFT_PROGRAM_BIT().
 */
#include <stdio.h>
#include <string.h>

#include "adapter/internal.h"
#include "base/assert.h"

#define BIT RAFT_PROGRAM_BIT

enum { TYPES = RAFT_MESSAGE_APPEND_REPLY + 1 }; /* 1 to 4: vote, append, and their replies */

/* Reasons other than an unread field why a check is not made, as the host was last told. */
struct check_doubts {
    bool has_partial_commands; /* some message had them */
    bool doubts_commits;       /* this and the next three: see rules/facts.h */
    bool ignores_replies;
    bool ignores_heartbeats;
    const char *went_back;
};

struct raft_adapter_fields {
    struct seen_type {
        bool is_seen;
        uint32_t always_missing; /* mask of the fields that all its messages have lacked */
    } types[TYPES];
    bool has_entries; /* a list of entries was read */
    uint32_t unread;  /* mask, of all types */
    struct check_doubts doubts;

    bool has_granted;         /* this node has granted a vote */
    uint64_t granted_hash;    /* unread_hash of the newest vote that it has granted */
    const char *vote_message; /* the kind of message with vote_keys; nullptr = none */
    uint32_t vote_unnamed;    /* mask of the fields for which that message has no key */
    char vote_keys[sizeof((struct raft_program_message *)0)->unread_keys]; /* may mark a pre-vote */
};

struct raft_adapter_fields *raft_adapter_fields_create(void)
{
    return raft_calloc(1, sizeof(struct raft_adapter_fields));
}

/* Notes a vote that this node grants. Returns whether it differs from the one before in its unread
 * fields. */
static bool note_granted_vote(struct raft_adapter_fields *fields,
                              const struct raft_program_message *reply)
{
    bool differs = fields->has_granted && fields->granted_hash != reply->unread_hash;
    fields->has_granted = true;
    fields->granted_hash = reply->unread_hash;
    return differs;
}

/* Stores the keys of the first message that may mark a pre-vote, and returns true only for it. */
static bool keep_vote_keys(struct raft_adapter_fields *fields,
                           const struct raft_program_message *message, const char *kind)
{
    if (message->unread_hash == 0 || fields->vote_message != nullptr) {
        return false;
    }

    fields->vote_message = kind;
    fields->vote_unnamed = message->unnamed;
    memcpy(fields->vote_keys, message->unread_keys, sizeof fields->vote_keys);
    return true;
}

/* A node may grant many pre-votes in a term, and an unread field may be what marks one. So two
 * votes are excused if a request has unread fields, or if the granted replies differ in them.
 * Returns true for the first such message. */
static bool update_vote_keys(struct raft_adapter *adapter,
                             const struct raft_program_message *message)
{
    const struct raft_message *meaning = &message->meaning;
    if (meaning->type == RAFT_MESSAGE_VOTE) {
        return keep_vote_keys(adapter->fields, message, "request_vote");
    }

    bool is_granted = meaning->type == RAFT_MESSAGE_VOTE_REPLY && meaning->vote_reply.granted;
    if (!is_granted || message->from != adapter->id) {
        return false;
    }

    return note_granted_vote(adapter->fields, message) &&
           keep_vote_keys(adapter->fields, message, "the answer to request_vote");
}

/* Returns whether they have changed. */
static bool update_doubts(struct raft_adapter *adapter, const struct raft_program_message *message)
{
    const struct check_doubts old = adapter->fields->doubts;
    const struct check_doubts now = {
        .has_partial_commands = old.has_partial_commands || message->has_partial_commands,
        .doubts_commits = raft_facts_doubts_commits(adapter->facts),
        .ignores_replies = raft_facts_ignores_replies(adapter->names),
        .ignores_heartbeats = raft_facts_ignores_heartbeats(adapter->names),
        .went_back = raft_facts_went_back(adapter->facts),
    };
    adapter->fields->doubts = now;

    return now.has_partial_commands != old.has_partial_commands ||
           now.doubts_commits != old.doubts_commits || now.ignores_replies != old.ignores_replies ||
           now.ignores_heartbeats != old.ignores_heartbeats || now.went_back != old.went_back;
}

/* Returns whether the message is the first of its type, or the first one with some field. */
static bool update_type(struct seen_type *type, uint32_t missing)
{
    if (!type->is_seen) {
        *type = (struct seen_type){.is_seen = true, .always_missing = missing};
        return true;
    }

    uint32_t former = type->always_missing;
    type->always_missing &= missing;
    return type->always_missing != former;
}

/* Sets fields->unread. Returns whether the message has brought news about it. */
static bool update_unread(struct raft_adapter_fields *fields,
                          const struct raft_program_message *message)
{
    const struct raft_message *meaning = &message->meaning;
    uint32_t former = fields->unread;
    bool has_news = update_type(&fields->types[meaning->type], message->missing);

    fields->unread = 0;
    for (size_t i = 0; i < TYPES; i++) {
        fields->unread |= fields->types[i].always_missing;
    }

    /* An empty list does not show that entries can be read. So once a list was not understood, the
     * entries stay unread until one with entries is. */
    fields->has_entries |= meaning->type == RAFT_MESSAGE_APPEND && meaning->append.count > 0;
    if (!fields->has_entries) {
        fields->unread |= (former | message->missing) & BIT(ENTRIES);
    }

    return has_news || fields->unread != former;
}

void raft_adapter_note_unread(struct raft_adapter *adapter,
                              const struct raft_program_message *message)
{
    enum raft_message_type type = message->meaning.type;
    if (type == 0 || type > RAFT_MESSAGE_APPEND_REPLY) {
        return;
    }

    bool has_news = update_vote_keys(adapter, message);
    has_news |= update_doubts(adapter, message);
    has_news |= update_unread(adapter->fields, message);

    if (has_news && adapter->host->unread != nullptr) {
        adapter->host->unread(adapter);
    }
}

/* A key that is not understood may be a field that was not found. Then it must not be ignored. */
static void explain_vote_keys(const struct raft_adapter_fields *fields, const char *part, char *why,
                              size_t why_bytes)
{
    uint32_t lacked = fields->vote_unnamed & fields->unread;
    if (lacked != 0) {
        const char *field = raft_program_field_name((enum raft_program_field)__builtin_ctz(lacked));
        (void)snprintf(why, why_bytes,
                       "%s%s in %s is not understood, and %s was not found; add %s=NAME to "
                       "program_fields or --fields",
                       part, fields->vote_keys, fields->vote_message, field, field);
    } else {
        (void)snprintf(why, why_bytes,
                       "%s%s in %s is not understood and may mark a pre-vote; if it is harmless, "
                       "add ignore=%s to program_fields or --fields",
                       part, fields->vote_keys, fields->vote_message, fields->vote_keys);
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

    if (adapter->fields == nullptr) {
        return false;
    }

    /* The first reason that applies is shown. */
    uint32_t lacked = needs[check] & adapter->fields->unread;
    if (check == RAFT_LIVE_MONOTONE && raft_facts_went_back(adapter->facts) != nullptr) {
        (void)snprintf(why, why_bytes, "%s", raft_facts_went_back(adapter->facts));
    } else if ((needs[check] & LOG) != 0 && raft_program_from_zero(adapter->names, "unknown")) {
        (void)snprintf(why, why_bytes,
                       "the messages do not show whether indexes count from 0 or from 1");
    } else if ((needs[check] & LOG) != 0 && raft_facts_ignores_replies(adapter->names)) {
        (void)snprintf(why, why_bytes,
                       "a reply to append_entries reported success, but its other fields or the "
                       "leader's next message contradicted that");
    } else if ((lacked & BIT(ENTRIES)) != 0) { /* Then their place in the log is dropped too. */
        (void)snprintf(
            why, why_bytes,
            "no log entries with an identifiable term and index were found in the messages of n%u",
            adapter->id);
    } else if (lacked != 0) {
        (void)snprintf(
            why, why_bytes,
            "the field %s was not found in the messages of n%u (set its name in program_fields)",
            raft_program_field_name((enum raft_program_field)__builtin_ctz(lacked)), adapter->id);
    } else if (check == RAFT_LIVE_LOG_MATCHING && adapter->fields->doubts.has_partial_commands) {
        (void)snprintf(why, why_bytes,
                       "only the term and one value of each entry are read; to compare all values, "
                       "send [term, [value, ...]]");
    } else if (check == RAFT_LIVE_ELECTION && raft_facts_ignores_heartbeats(adapter->names)) {
        (void)snprintf(
            why, why_bytes,
            "a node sent heartbeats in a term in which it had not asked for votes; without "
            "prev_log_index they do not prove that it leads (a new cluster is checked again)");
    } else if (check == RAFT_LIVE_COMPLETENESS && adapter->fields->doubts.doubts_commits) {
        (void)snprintf(why, why_bytes, "the commits of n%u are not checked: %s", adapter->id,
                       raft_facts_commit_doubt(adapter->facts));
    } else if ((check == RAFT_LIVE_VOTES || check == RAFT_LIVE_PROMISES) &&
               adapter->fields->vote_message != nullptr) {
        explain_vote_keys(adapter->fields,
                          check == RAFT_LIVE_PROMISES ? "votes are not checked: " : "", why,
                          why_bytes);
    } else if (check == RAFT_LIVE_PROMISES && adapter->unprobed_key[0] != '\0') {
        (void)snprintf(why, why_bytes,
                       "votes are not checked after a restart, because %s in request_vote may "
                       "identify the candidate; rename it to candidate_id in your code",
                       adapter->unprobed_key);
    } else {
        return false;
    }

    return true;
}
