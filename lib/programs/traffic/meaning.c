/* SPDX-License-Identifier: MIT
 *
 * Reads the values of a message, from the keys that its layout names.
 */
#include "traffic/meaning.h"

#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/hash.h"
#include "base/text.h"

#define BIT RAFT_PROGRAM_BIT

void raft_traffic_list_keys(struct raft_traffic_reading *reading,
                            const struct raft_traffic_value *value,
                            const struct raft_program_names *names,
                            struct raft_traffic_layouts *layouts)
{
    enum { DEPTH = 2 };
    reading->value = value;
    raft_program_keys_list(&reading->keys, value->body, names, DEPTH);
    reading->layout = raft_traffic_find_layout(layouts, value, &reading->keys);
}

static const struct raft_program_key *find_key(const struct raft_traffic_reading *reading,
                                               enum raft_program_field field)
{
    const int8_t *place = &reading->layout->places[field];
    return *place >= 0 ? &reading->keys.list[*place] : nullptr;
}

/* Also reads "7" and 7.0. The -1 of an empty log becomes 0. */
static uint64_t read_number(const struct raft_traffic_reading *reading,
                            enum raft_program_field field, uint32_t *missing)
{
    const struct raft_program_key *key = find_key(reading, field);
    uint64_t number = UINT64_MAX;
    if (key != nullptr && key->kind == RAFT_JSON_STRING) {
        if (!raft_text_number(raft_json_string(key->object, key->name, ""), &number)) {
            number = UINT64_MAX;
        }
    } else if (key != nullptr && raft_json_integer(key->object, key->name, 0) == -1) {
        number = 0;
    } else if (key != nullptr) {
        number = (uint64_t)raft_program_read_number(key->object, key->name);
    }

    if (number >= RAFT_INDEX_MAX) {
        *missing |= 1U << field;
        return 0;
    }

    return number;
}

static void read_vote(const struct raft_traffic_reading *reading,
                      struct raft_traffic_message *message)
{
    struct raft_vote *vote = &message->meaning.vote;
    message->meaning.type = RAFT_MESSAGE_VOTE;
    vote->last_index = read_number(reading, RAFT_PROGRAM_LAST_LOG_INDEX, &message->missing);
    vote->last_term = read_number(reading, RAFT_PROGRAM_LAST_LOG_TERM, &message->missing);

    vote->pre = reading->layout->is_pre_vote;
    for (uint64_t left = reading->layout->pre_vote_keys; left != 0; left &= left - 1) {
        const struct raft_program_key *key = &reading->keys.list[__builtin_ctzll(left)];
        vote->pre |= raft_json_bool(key->object, key->name, false) ||
                     raft_json_integer(key->object, key->name, 0) != 0;
    }
}

static void read_append(const struct raft_traffic_reading *reading,
                        struct raft_traffic_message *message)
{
    struct raft_append *append = &message->meaning.append;
    const struct raft_program_key *entries = find_key(reading, RAFT_PROGRAM_ENTRIES);
    message->meaning.type = RAFT_MESSAGE_APPEND;
    append->prev_index = read_number(reading, RAFT_PROGRAM_PREV_LOG_INDEX, &message->missing);
    append->prev_term = read_number(reading, RAFT_PROGRAM_PREV_LOG_TERM, &message->missing);
    append->commit = read_number(reading, RAFT_PROGRAM_LEADER_COMMIT, &message->missing);

    if (entries != nullptr &&
        (entries->kind == RAFT_JSON_ARRAY || entries->kind == RAFT_JSON_NULL)) {
        append->count = (uint32_t)raft_json_count(raft_json_get(entries->object, entries->name));
    } else {
        message->missing |= BIT(ENTRIES);
    }

    /* Some leaders send null if there is no previous entry. */
    const struct raft_program_key *prev = find_key(reading, RAFT_PROGRAM_PREV_LOG_INDEX);
    bool has_first_entries = prev != nullptr && prev->kind == RAFT_JSON_NULL && append->count > 0;
    bool has_log = (message->missing & BIT(PREV_LOG_INDEX)) == 0 || has_first_entries;
    message->is_vague = !has_log || find_key(reading, RAFT_PROGRAM_SUCCESS) != nullptr;
}

static void read_reply(const struct raft_traffic_reading *reading, bool is_vote,
                       struct raft_traffic_message *message)
{
    enum raft_program_field field = is_vote ? RAFT_PROGRAM_VOTE_GRANTED : RAFT_PROGRAM_SUCCESS;
    const struct raft_program_key *key = find_key(reading, field);
    bool lacks_term = (message->missing & BIT(TERM)) != 0;

    /* Without a term, {"ok": true} may only confirm that the message has arrived. */
    bool is_receipt = lacks_term && key != nullptr && reading->keys.names->list[field][0] == 0 &&
                      raft_program_matches("ok ack status", key->simple);

    /* A number under such a name may be a code, in which 0 means success. */
    bool is_code = key != nullptr && key->kind == RAFT_JSON_INTEGER &&
                   reading->keys.names->list[field][0] == 0 &&
                   raft_program_matches("status result* response vote voteresult", key->simple);

    if (key == nullptr || is_receipt || is_code ||
        !raft_program_read_result(key, reading->keys.names->list[field], &message->is_yes)) {
        message->missing |= 1U << field;
        if (lacks_term) {
            return;
        }
    }

    message->meaning.type = is_vote ? RAFT_MESSAGE_VOTE_REPLY : RAFT_MESSAGE_APPEND_REPLY;
}

struct raft_traffic_message raft_traffic_read(const struct raft_traffic_reading *reading,
                                              enum raft_program_field type)
{
    struct raft_traffic_message message;
    memset(&message, 0, sizeof message);
    message.meaning.term = read_number(reading, RAFT_PROGRAM_TERM, &message.missing);
    bool has_term = message.missing == 0;
    message.is_term_omitted = message.meaning.term == 0 && reading->value->omits_zeros;

    if (type == RAFT_PROGRAM_REQUEST_VOTE_REPLY || type == RAFT_PROGRAM_APPEND_ENTRIES_REPLY) {
        read_reply(reading, type == RAFT_PROGRAM_REQUEST_VOTE_REPLY, &message);
    } else if (type == RAFT_PROGRAM_REQUEST_VOTE && has_term) {
        read_vote(reading, &message);
    } else if (type == RAFT_PROGRAM_APPEND_ENTRIES && has_term) {
        read_append(reading, &message);
    }

    return message;
}

void raft_traffic_find_group(const struct raft_traffic_reading *reading,
                             char group[RAFT_TRAFFIC_NAME_BYTES])
{
    uint64_t keys = reading->layout->group_keys;
    group[0] = 0;
    if (keys != 0) {
        const struct raft_program_key *key = &reading->keys.list[__builtin_ctzll(keys)];
        char *text = raft_json_text(raft_json_get(key->object, key->name));
        char safe[RAFT_TRAFFIC_NAME_BYTES / 2];
        raft_text_escape((struct raft_span){text, strlen(text)}, safe, sizeof safe);
        raft_text_format(group, RAFT_TRAFFIC_NAME_BYTES, "%s %s", key->simple, safe);
        free(text);
    }
}

static bool is_field_of_append(const struct raft_traffic_reading *reading,
                               const struct raft_program_key *key)
{
    static const enum raft_program_field fields[] = {
        RAFT_PROGRAM_TERM,          RAFT_PROGRAM_PREV_LOG_INDEX, RAFT_PROGRAM_PREV_LOG_TERM,
        RAFT_PROGRAM_LEADER_COMMIT, RAFT_PROGRAM_ENTRIES,        RAFT_PROGRAM_LAST_LOG_INDEX,
        RAFT_PROGRAM_LAST_LOG_TERM};
    for (size_t i = 0; i < sizeof fields / sizeof fields[0]; i++) {
        if (find_key(reading, fields[i]) == key) {
            return true;
        }
    }

    return false;
}

/* Keys that name the sender, and other keys that only deliver a message. */
static const char senders[] =
    "leader leaderid leaderaddr* leadername leaderport leaderurl leaderip from fromid src "
    "srcid "
    "source sourceid sender senderid senderaddr* node nodeid serverid addr address candidate "
    "candidateid candidatename candidateaddr* candid";
static const char others[] = "to toid dst dstid dest destid destination target targetid "
                             "receiver receiverid followerid peerid msgid messageid *requestid "
                             "reqid rpcid seq timestamp *transfer*";

static bool is_known_key(const struct raft_traffic_reading *reading, uint32_t place)
{
    const struct raft_program_key *key = &reading->keys.list[place];
    return key->is_read || (reading->layout->type_keys >> place & 1) != 0 ||
           is_field_of_append(reading, key) || raft_program_matches(senders, key->simple) ||
           raft_program_matches(others, key->simple) ||
           raft_program_matches("id *host *port", key->simple);
}

bool raft_traffic_may_hide(const struct raft_traffic_reading *reading,
                           enum raft_program_field field)
{
    const struct raft_program_key *found = find_key(reading, field);
    if (found != nullptr) {
        return found->kind != RAFT_JSON_NULL;
    }

    for (uint32_t i = 0; i < reading->keys.count; i++) {
        if (!is_known_key(reading, i)) {
            return true;
        }
    }

    return false;
}

/* One structure may serve both directions, with a flag that says which one it is. */
static uint64_t hash_unknown_key(const struct raft_program_key *key)
{
    uint64_t hash = raft_hash_bytes(RAFT_HASH_SEED, key->path, strlen(key->path));
    if (raft_program_matches("*reply* *resp* *req *request *answer*", key->simple)) {
        return raft_hash_word(hash, raft_json_bool(key->object, key->name, false));
    }

    return hash;
}

struct raft_traffic_form raft_traffic_find_form(const struct raft_traffic_reading *reading)
{
    const char *name = reading->layout->name;
    struct raft_traffic_form form = {.name = raft_hash_bytes(RAFT_HASH_SEED, name, strlen(name))};

    for (uint32_t i = 0; i < reading->keys.count; i++) {
        const struct raft_program_key *key = &reading->keys.list[i];
        if (key->kind == RAFT_JSON_NULL || key == find_key(reading, RAFT_PROGRAM_TERM)) {
            continue;
        }

        if (is_field_of_append(reading, key)) {
            form.describes_log = true;
        } else if (!is_known_key(reading, i)) {
            form.unknown += hash_unknown_key(key); /* A sum does not depend on their order. */
        }
    }

    return form;
}

bool raft_traffic_explain_unread_vote(const struct raft_traffic_reading *reading,
                                      const struct raft_traffic_message *message, char *text,
                                      size_t bytes)
{
    if (message->meaning.type != RAFT_MESSAGE_VOTE_REPLY ||
        (message->missing & BIT(VOTE_GRANTED)) == 0) {
        return false;
    }

    /* A refusal may leave out its result, and give a reason instead. That is seldom a flag. */
    if (reading->layout->unknown_flags == 0) {
        return false;
    }

    char quoted[RAFT_TRAFFIC_TEXT_BYTES];
    raft_traffic_quote(reading, quoted);
    raft_text_format(text, bytes,
                     "votes are not counted, because no result is recognized in the reply %.140s; "
                     "name its key with --fields vote_granted=KEY",
                     quoted);
    return true;
}

bool raft_traffic_may_be_pre_vote(const struct raft_traffic_reading *reading)
{
    for (uint32_t i = 0; i < reading->keys.count; i++) {
        const struct raft_program_key *key = &reading->keys.list[i];
        bool is_harmless = key == find_key(reading, RAFT_PROGRAM_VOTE_GRANTED) ||
                           key == find_key(reading, RAFT_PROGRAM_SUCCESS) ||
                           raft_program_matches("voter voterid protocolversion", key->simple) ||
                           raft_traffic_is_ignored(&reading->keys, key);
        bool is_known = is_known_key(reading, i) && strcmp(key->simple, "phase") != 0;
        if (!is_harmless && !is_known && (reading->layout->pre_vote_keys >> i & 1) == 0) {
            return true;
        }
    }

    return false;
}

void raft_traffic_add_unread(const struct raft_traffic_reading *reading,
                             struct raft_traffic_marks *to)
{
    const struct raft_program_keys *keys = &reading->keys;
    bool names_sender = false;
    for (uint32_t i = 0; i < keys->count; i++) {
        names_sender |= raft_program_matches(senders, keys->list[i].simple);
    }

    for (const struct raft_program_key *key = keys->list; key < keys->list + keys->count; key++) {
        bool is_harmless = raft_program_matches(senders, key->simple) ||
                           raft_program_matches(others, key->simple) ||
                           (!names_sender && strcmp(key->simple, "id") == 0);
        /* An object counts as read if its own keys are in the list. */
        if (!key->is_read && !is_harmless && !is_field_of_append(reading, key) &&
            !raft_traffic_is_ignored(keys, key)) {
            char *text = raft_json_text_sorted(raft_json_get(key->object, key->name));
            raft_traffic_mark(to, key->path, text);
            free(text);
        } else if (key->is_read && !raft_traffic_is_ignored(keys, key)) {
            raft_traffic_mark(to, key->path, ""); /* Its name may be that of a group. */
        }
    }

    if (!raft_program_names_has(keys->names, RAFT_PROGRAM_IGNORE, "path")) {
        raft_traffic_mark(to, "path", reading->value->path);
    }
}

void raft_traffic_quote(const struct raft_traffic_reading *reading,
                        char text[RAFT_TRAFFIC_TEXT_BYTES])
{
    const struct raft_program_keys *keys = &reading->keys;
    const char *path = reading->value->path;
    const char *comma = "";

    /* The path of an HTTP response is its status after a slash (http1.h). */
    if (reading->value->part == RAFT_TRAFFIC_RETURN &&
        raft_program_matches("/[1-5][0-9][0-9]", path)) {
        raft_text_format(text, RAFT_TRAFFIC_TEXT_BYTES, "HTTP %s {", path + 1);
    } else {
        raft_text_format(text, RAFT_TRAFFIC_TEXT_BYTES, "%s%s{", path, path[0] != 0 ? " " : "");
    }

    for (const struct raft_program_key *key = keys->list; key < keys->list + keys->count; key++) {
        const struct raft_json *json = raft_json_get(key->object, key->name);
        char name[RAFT_PROGRAM_TYPE_BYTES];
        char shown[RAFT_PROGRAM_TYPE_BYTES];
        if (key->is_read) {
            continue;
        }

        raft_text_escape((struct raft_span){key->name, strlen(key->name)}, name, sizeof name);
        if (raft_json_count(json) > 0) {
            raft_text_format(shown, sizeof shown, "[list of %zu]", raft_json_count(json));
        } else {
            char *whole = raft_json_text(json);
            raft_text_escape((struct raft_span){whole, strlen(whole)}, shown, sizeof shown);
            free(whole);
        }

        raft_text_append(text, RAFT_TRAFFIC_TEXT_BYTES, "%s%s: %s", comma, name, shown);
        comma = ", ";
    }

    raft_text_append(text, RAFT_TRAFFIC_TEXT_BYTES, "}");
    raft_text_mark_cut(text, RAFT_TRAFFIC_TEXT_BYTES);
}

bool raft_traffic_has_type(const struct raft_traffic_reading *reading)
{
    return reading->layout->type != RAFT_TRAFFIC_NO_TYPE || reading->layout->may_answer_any;
}

void raft_traffic_note_greeting(const struct raft_traffic_reading *reading,
                                struct raft_traffic_marks **greeting)
{
    if (*greeting == nullptr && reading->value->part == RAFT_TRAFFIC_SINGLE &&
        !raft_traffic_has_type(reading)) {
        *greeting = raft_calloc(1, sizeof **greeting);
        raft_traffic_add_unread(reading, *greeting);
    }
}
