/* SPDX-License-Identifier: MIT
 *
 * Finds which Raft message a user's program has sent. It tries the type names that the user has set
 * ("program_fields" in a cluster file), then the usual names in `kinds`, and last the keys of the
 * message. raft_program_list_body() lists these keys beforehand.
 */
#include <stdio.h>
#include <string.h>

#include "dialect/keys.h"

#define BIT          RAFT_PROGRAM_BIT
#define TYPE_UNKNOWN RAFT_PROGRAM_FIELD_COUNT

enum { DEPTH = 2 }; /* of objects in the body whose keys are read */

struct listed_message { /* a message with the list of its keys */
    const struct raft_program_message *message;
    const struct raft_program_names *names;
    const struct raft_program_keys *keys;
};

static const struct exchange {
    enum raft_program_field request;
    enum raft_program_field reply;
    const char *names;   /* of the request; they are also the beginning of its reply's type */
    const char *replies; /* patterns of other type names of the reply */
} kinds[] = {
    {RAFT_PROGRAM_REQUEST_VOTE, RAFT_PROGRAM_REQUEST_VOTE_REPLY,
     "requestvote,requestvotes,voterequest,votereq", "voteres* votereply"},
    {RAFT_PROGRAM_APPEND_ENTRIES, RAFT_PROGRAM_APPEND_ENTRIES_REPLY,
     "appendentries,appendentry,heartbeat", "appendres* appendreply *appendentriesres"},
    {RAFT_PROGRAM_INSTALL_SNAPSHOT, RAFT_PROGRAM_INSTALL_SNAPSHOT_REPLY, "installsnapshot", ""}};

/* Decides by the fields whether a message is a reply, and by in_reply_to only if they leave it
 * open. Some programs give request and reply one type, send a request as the reply to a refusal, or
 * have in_reply_to 0 in all requests. */
static bool is_reply(const struct listed_message *listed, const struct exchange *kind)
{
    bool is_vote = kind->request == RAFT_PROGRAM_REQUEST_VOTE;
    bool has_result = raft_program_keys_has(listed->keys, is_vote ? RAFT_PROGRAM_VOTE_GRANTED
                                                                  : RAFT_PROGRAM_SUCCESS);
    bool has_request_fields =
        raft_program_keys_has(listed->keys,
                              is_vote ? RAFT_PROGRAM_LAST_LOG_TERM : RAFT_PROGRAM_ENTRIES) &&
        (is_vote || raft_program_keys_has(listed->keys, RAFT_PROGRAM_PREV_LOG_TERM));

    bool is_clear = has_result != has_request_fields;
    return is_clear ? has_result : listed->message->reply_to > 0; /* -1 = it has no in_reply_to */
}

/* Returns the request or the reply of `kind` if the type begins with a name of the list and has a
 * fitting ending. Otherwise returns TYPE_UNKNOWN. */
static enum raft_program_field match_type(const struct listed_message *listed,
                                          const struct exchange *kind, const char *list,
                                          const char *type)
{
    char name[RAFT_PROGRAM_TYPE_BYTES];
    char value[RAFT_PROGRAM_LIST_BYTES];
    while (raft_program_names_next(&list, name, value)) {
        if (name[0] == '\0' || strncmp(type, name, strlen(name)) != 0) {
            continue;
        }

        const char *ending = type + strlen(name);

        /* A type such as "requestvote" or "requestvoterpc" may be used in both directions. */
        if (*ending == '\0' ||
            raft_program_matches("handler rpc req request args msg message", ending)) {
            return is_reply(listed, kind) ? kind->reply : kind->request;
        }

        /* Any other ending makes a reply if the message has in_reply_to, or if the ending says so,
         * as in "requestvoteresponse". */
        if (listed->message->reply_to >= 0 ||
            raft_program_matches("*res *resp *response *reply *result ok ack", ending)) {
            return kind->reply;
        }
    }

    return TYPE_UNKNOWN;
}

static enum raft_program_field find_type_by_name(const struct listed_message *listed)
{
    enum { KINDS = sizeof kinds / sizeof kinds[0] };
    enum raft_program_field found = TYPE_UNKNOWN;
    char type[RAFT_PROGRAM_TYPE_BYTES];
    raft_program_simplify(listed->message->type, strlen(listed->message->type), type);

    /* The user's names come first, so that they can override a usual one. */
    for (size_t i = 0; i < KINDS && found == TYPE_UNKNOWN; i++) {
        found = raft_program_names_has(listed->names, kinds[i].reply, type)
                    ? kinds[i].reply
                    : match_type(listed, &kinds[i], listed->names->list[kinds[i].request], type);
    }

    for (size_t i = 0; i < KINDS && found == TYPE_UNKNOWN; i++) {
        found = raft_program_matches(kinds[i].replies, type)
                    ? kinds[i].reply
                    : match_type(listed, &kinds[i], kinds[i].names, type);
    }

    return found;
}

/* Recognizes an append or a snapshot by its keys. A request for a vote is not recognized in this
 * way, because a pre-vote has the same keys. */
static enum raft_program_field find_type_by_keys(const struct listed_message *listed)
{
    static const uint32_t append_keys = BIT(PREV_LOG_INDEX) | BIT(PREV_LOG_TERM) | BIT(ENTRIES);
    /* Matches a name with "snap", unless it looks like a reply: "!" excludes a pattern. */
    static const char snap_request[] = "!*[Rr]es !*[Rr]esp* !*[Rr]eply !*[Aa]ck !*[Oo]k *[Ss]nap*";

    uint32_t found = 0;
    for (int i = RAFT_PROGRAM_TERM; i <= RAFT_PROGRAM_SUCCESS; i++) { /* includes the keys below */
        if (raft_program_keys_has(listed->keys, (enum raft_program_field)i)) {
            found |= 1U << i;
        }
    }
    found &= append_keys | BIT(SUCCESS) | BIT(VOTE_GRANTED); /* The last two show a reply. */

    const char *type = listed->message->type;
    bool is_snapshot_request =
        raft_program_matches("*[Ii]nstall*[Ss]nap*", type) ||
        (raft_program_matches(snap_request, type) && raft_program_keys_has_leader(listed->keys));
    bool is_snapshot = is_snapshot_request &&
                       raft_program_keys_has(listed->keys, RAFT_PROGRAM_LAST_INCLUDED_INDEX) &&
                       raft_program_keys_has(listed->keys, RAFT_PROGRAM_LAST_INCLUDED_TERM);

    /* A request has no result and no in_reply_to. An append has all three of append_keys, and a
     * snapshot has none of them. */
    bool has_in_reply_to = listed->message->reply_to >= 0;
    bool do_keys_fit = is_snapshot ? found == 0 : found == append_keys;
    if (has_in_reply_to || !do_keys_fit) {
        return TYPE_UNKNOWN;
    }

    return is_snapshot ? RAFT_PROGRAM_INSTALL_SNAPSHOT : RAFT_PROGRAM_APPEND_ENTRIES;
}

enum raft_program_field raft_program_find_type(const struct raft_program_message *message,
                                               const struct raft_program_keys *keys)
{
    const struct listed_message listed = {message, keys->names, keys};
    enum raft_program_field type = find_type_by_name(&listed);
    return type == TYPE_UNKNOWN ? find_type_by_keys(&listed) : type;
}

enum raft_program_field raft_program_find_named_type(const struct raft_program_message *message,
                                                     const struct raft_program_keys *keys)
{
    return find_type_by_name(&(struct listed_message){message, keys->names, keys});
}

/* Lists the keys of the body. A "tag" is the only key of a nested object, and names the type: Rust
 * writes {"payload": {"VoteRequest": {..}}}. It replaces message->type if that is no usual name. */
void raft_program_list_body(struct raft_program_message *message,
                            const struct raft_program_names *names, struct raft_program_keys *keys)
{
    static const char tags[] = "*vote* *append* *heartbeat* *snapshot* *replicat*";
    static const struct raft_program_names no_user_names;
    const struct listed_message usual = {message, &no_user_names, keys};

    const struct raft_json *body = raft_json_get(message->json, "body");
    raft_program_keys_list(keys, body, names, DEPTH);
    for (const struct raft_program_key *key = keys->list; key < keys->list + keys->count; key++) {
        bool is_only_key = key->depth > 0 && raft_json_key(key->object, 1) == nullptr;
        bool is_tag = key->kind == RAFT_JSON_OBJECT && is_only_key &&
                      strlen(key->name) < sizeof message->type &&
                      raft_program_matches(tags, key->simple);

        if (is_tag &&
            (strcmp(key->name, message->type) == 0 || find_type_by_name(&usual) == TYPE_UNKNOWN)) {
            /* The tag puts the fields one level deeper, so the keys are listed again. */
            (void)snprintf(message->type, sizeof message->type, "%s", key->name);
            raft_program_keys_list(keys, body, names, DEPTH + 1);
            return;
        }
    }
}
