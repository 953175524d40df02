/* SPDX-License-Identifier: MIT
 *
 * Finds the layout of a message (layout.h). A "label" is a text that may name its type: the value
 * of a key such as "type", the key of a nested object, or a part of its path.
 */
#include "traffic/layout.h"

#include <string.h>

#include "base/hash.h"

#define HAS(field) (layout->places[RAFT_PROGRAM_##field] >= 0)

enum { LABELS_MAX = 8 };

struct labels {
    char list[LABELS_MAX][RAFT_PROGRAM_TYPE_BYTES];
    size_t count;
};

/* The fields that are read, with the names to try if dialect/ finds no key. Those of dialect/ must
 * be strict, because all rules of Raft depend on them. */
static const struct {
    enum raft_program_field field;
    const char *further;
} fields[] = {
    {RAFT_PROGRAM_TERM, "!*log* !*last* !p* !ll* !*conflict* !*commit* *term"},
    {RAFT_PROGRAM_PREV_LOG_INDEX, "prevlogentry plindex plidx"},
    {RAFT_PROGRAM_PREV_LOG_TERM, "plterm"},
    {RAFT_PROGRAM_LAST_LOG_INDEX, "llindex llidx"},
    {RAFT_PROGRAM_LAST_LOG_TERM, "llterm"},
    {RAFT_PROGRAM_LEADER_COMMIT, ""},
    {RAFT_PROGRAM_ENTRIES, "entry"},
    {RAFT_PROGRAM_SUCCESS, "result response status"},
    {RAFT_PROGRAM_VOTE_GRANTED, "success result response status vote resultvote voteresult"}};

bool raft_traffic_is_ignored(const struct raft_program_keys *keys,
                             const struct raft_program_key *key)
{
    return raft_program_names_has(keys->names, RAFT_PROGRAM_IGNORE, key->simple) ||
           raft_program_names_has(keys->names, RAFT_PROGRAM_IGNORE, key->path);
}

/* Returns the set of the keys with such a name whose value is no object. */
static uint64_t find_keys(const struct raft_program_keys *keys, const char *patterns)
{
    uint64_t found = 0;
    for (uint32_t i = 0; i < keys->count; i++) {
        const struct raft_program_key *key = &keys->list[i];
        if (key->kind != RAFT_JSON_OBJECT && raft_program_matches(patterns, key->simple) &&
            !raft_traffic_is_ignored(keys, key)) {
            found |= UINT64_C(1) << i;
        }
    }

    return found;
}

/* An unknown flag of a request may mark a pre-vote too. A pre-vote promises nothing, so this guess
 * can hide a mistake in the votes, but a request with such a flag is never accused. */
static void find_pre_vote_keys(struct raft_traffic_layout *layout,
                               const struct raft_program_keys *keys)
{
    uint64_t named = find_keys(keys, "*pre *prevot*");
    uint64_t others = find_keys(keys, "!*transfer* !*force* !*request !*raft *") & ~named;
    for (uint32_t i = 0; i < keys->count; i++) {
        if (keys->list[i].kind == RAFT_JSON_BOOL) {
            layout->unknown_flags |= others & UINT64_C(1) << i;
        }
    }

    layout->pre_vote_keys = named | layout->unknown_flags;
}

static void find_places(struct raft_traffic_layout *layout, struct raft_program_keys *keys)
{
    memset(layout->places, -1, sizeof layout->places);
    for (size_t i = 0; i < sizeof fields / sizeof fields[0]; i++) {
        enum raft_program_field field = fields[i].field;
        const struct raft_program_key *key = raft_program_keys_find(keys, field);
        uint64_t further = find_keys(keys, fields[i].further);

        /* A looser name is only a guess, so it is taken only if exactly one key has it. */
        if (key == nullptr && __builtin_popcountll(further) == 1) {
            key = &keys->list[__builtin_ctzll(further)];
        }

        if (key == nullptr) {
            continue;
        }

        /* The key stays free, because one key may be the result of both kinds of reply. */
        keys->list[key - keys->list].is_read = false;

        /* dialect/ may take any list for the entries. Here its name must fit, unless the user has
         * named the entries. */
        bool is_other_list = field == RAFT_PROGRAM_ENTRIES && keys->names->list[field][0] == 0 &&
                             !raft_program_matches("*entr* *log* suffix", key->simple);
        if (is_other_list) {
            continue;
        }

        layout->places[field] = (int8_t)(key - keys->list);
        if (raft_program_keys_is_guess(keys, key, field)) {
            layout->guessed |= 1U << field;
        }
    }

    find_pre_vote_keys(layout, keys);
    layout->group_keys = find_keys(keys, "*group *groupid *groupname *shard *shardid gid regionid "
                                         "partitionid tabletid rangeid");
    layout->type_keys = find_keys(keys, "*type *class *kind *method action rpc rpcname cmd command "
                                        "op operation msg message event request phase t");
}

static void add_label(struct labels *labels, const char *text, size_t bytes)
{
    if (labels->count < LABELS_MAX && bytes > 0) {
        raft_program_simplify(text, bytes, labels->list[labels->count++]);
    }
}

static void add_type_values(struct labels *labels, const struct raft_program_keys *keys,
                            uint64_t type_keys)
{
    for (uint64_t left = type_keys; left != 0; left &= left - 1) {
        const struct raft_program_key *key = &keys->list[__builtin_ctzll(left)];
        char number[24] = "";
        if (key->kind == RAFT_JSON_INTEGER) {
            (void)snprintf(number, sizeof number, "%lld",
                           (long long)raft_json_integer(key->object, key->name, 0));
        }

        const char *text = raft_json_string(key->object, key->name, number);
        add_label(labels, text, strlen(text));
    }
}

static void list_labels(struct labels *labels, const struct raft_traffic_layout *layout,
                        const struct raft_program_keys *keys, const char *path)
{
    add_type_values(labels, keys, layout->type_keys);

    for (const struct raft_program_key *key = keys->list; key < keys->list + keys->count; key++) {
        /* The key of the object that has the term may name the type, as in {"VoteRequest": {"term":
         * 3}}. */
        bool has_term = HAS(TERM) && raft_json_get(key->object, key->name) ==
                                         keys->list[layout->places[RAFT_PROGRAM_TERM]].object;
        if (has_term && !raft_program_matches("params result data body payload", key->simple)) {
            add_label(labels, key->name, strlen(key->name));
        }
    }

    /* The method is the last part of the path that is no node or number. */
    for (size_t end = strlen(path), at = end; at > 0; at--) {
        if (at == 1 || path[at - 1] == '/' || path[at - 1] == '.') {
            add_label(labels, path + at - 1, end - at + 1);
            if (end > at && strchr("0123456789", path[end - 1]) == nullptr) {
                break;
            }
            end = at - 1;
        }
    }
}

static bool looks_like_reply(const struct raft_traffic_layout *layout,
                             const struct raft_traffic_value *value, const char *label)
{
    static const char replies[] = "*res *resp* *rsp *rep *reply* *result* *ack *ok *grant* "
                                  "*deny *denied *reject* *answer* *ret";
    if (raft_program_matches(replies, label)) {
        return true;
    }

    /* Only a request describes the log of its sender in this way. */
    if (HAS(PREV_LOG_INDEX) || HAS(LAST_LOG_TERM)) {
        return false;
    }

    /* If a call and its return share one structure, the call has a result that it does not use. */
    if (value->part == RAFT_TRAFFIC_CALL && value->omits_zeros &&
        raft_program_matches("*req* *ask* elect*", label)) {
        return false;
    }

    return HAS(SUCCESS) || HAS(VOTE_GRANTED);
}

/* Guesses the type from a normalized label, such as "askvote", "votegranted" or "replicatelog". */
static enum raft_program_field guess_by_label(const struct raft_traffic_layout *layout,
                                              const struct raft_traffic_value *value,
                                              const char *label, bool has_vote_keys)
{
    if (raft_program_matches("*vot* *elect*", label)) {
        if (looks_like_reply(layout, value, label)) {
            return RAFT_PROGRAM_REQUEST_VOTE_REPLY;
        }

        bool is_request = has_vote_keys || value->part == RAFT_TRAFFIC_CALL ||
                          raft_program_matches("*req* *ask*", label);
        return is_request ? RAFT_PROGRAM_REQUEST_VOTE : RAFT_TRAFFIC_NO_TYPE;
    }

    if (raft_program_matches("*append* *heartbeat* *replicat* logreq* logres*", label)) {
        if (looks_like_reply(layout, value, label)) {
            return RAFT_PROGRAM_APPEND_ENTRIES_REPLY;
        }

        bool is_request =
            HAS(PREV_LOG_INDEX) || HAS(LEADER_COMMIT) || strstr(label, "heartbeat") != nullptr;
        return is_request ? RAFT_PROGRAM_APPEND_ENTRIES : RAFT_TRAFFIC_NO_TYPE;
    }

    return RAFT_TRAFFIC_NO_TYPE;
}

static enum raft_program_field guess_by_keys(const struct raft_traffic_layout *layout,
                                             bool has_vote_keys)
{
    bool has_append_keys = HAS(PREV_LOG_INDEX) || HAS(ENTRIES);
    if (!HAS(TERM) || (has_append_keys && has_vote_keys)) {
        return RAFT_TRAFFIC_NO_TYPE;
    }

    if (HAS(SUCCESS) || HAS(VOTE_GRANTED)) {
        return HAS(SUCCESS) ? RAFT_TRAFFIC_NO_TYPE : RAFT_PROGRAM_REQUEST_VOTE_REPLY;
    }

    if (has_append_keys && (HAS(PREV_LOG_TERM) || HAS(LEADER_COMMIT))) {
        return RAFT_PROGRAM_APPEND_ENTRIES;
    }

    return has_vote_keys && !HAS(LEADER_COMMIT) ? RAFT_PROGRAM_REQUEST_VOTE : RAFT_TRAFFIC_NO_TYPE;
}

static void find_type(struct raft_traffic_layout *layout, const struct raft_program_keys *keys,
                      const struct raft_traffic_value *value)
{
    struct labels labels = {.count = 0};
    struct raft_program_message named = {.reply_to = -1};
    bool has_vote_keys = HAS(LAST_LOG_TERM) || find_keys(keys, "candidate*") != 0;
    if (value->part == RAFT_TRAFFIC_CALL && !HAS(ENTRIES) && !HAS(PREV_LOG_INDEX)) {
        has_vote_keys |=
            find_keys(keys, "last lastlog lastentry") != 0; /* index and term as a pair */
    }

    bool is_snapshot = false;
    list_labels(&labels, layout, keys, value->path);
    memcpy(layout->name, labels.list[0], sizeof layout->name);

    /* The surest way comes first: a known name of a type, then a guess by a label, and last a guess
     * by the keys. */
    layout->type = RAFT_TRAFFIC_NO_TYPE;
    for (size_t i = 0; i < labels.count; i++) {
        const char *label = labels.list[i];
        layout->is_pre_vote |=
            raft_program_matches("pre *prevot* *preelect* prereq* *poll* *canvass*", label);
        is_snapshot |= strstr(label, "snap") != nullptr;
        if (layout->type == RAFT_TRAFFIC_NO_TYPE) {
            memcpy(named.type, label, sizeof named.type);
            layout->type = raft_program_find_named_type(&named, keys);
        }
    }

    for (size_t i = 0; i < labels.count && layout->type == RAFT_TRAFFIC_NO_TYPE; i++) {
        layout->type = guess_by_label(layout, value, labels.list[i], has_vote_keys);
    }

    layout->is_named = layout->type != RAFT_TRAFFIC_NO_TYPE;
    if (!layout->is_named && !is_snapshot) {
        layout->type = guess_by_keys(layout, has_vote_keys);
        layout->may_answer_any = HAS(TERM) && HAS(SUCCESS) && !HAS(ENTRIES) && !has_vote_keys;
    }
}

static uint64_t hash_text(uint64_t hash, const char *text)
{
    return raft_hash_words(hash, text, strlen(text) + 1);
}

static uint64_t hash_type_values(uint64_t hash, const struct raft_program_keys *keys,
                                 uint64_t type_keys)
{
    struct labels labels;
    labels.count = 0;
    add_type_values(&labels, keys, type_keys);
    for (size_t i = 0; i < labels.count; i++) {
        hash = hash_text(hash, labels.list[i]);
    }

    return hash;
}

const struct raft_traffic_layout *raft_traffic_find_layout(struct raft_traffic_layouts *layouts,
                                                           const struct raft_traffic_value *value,
                                                           struct raft_program_keys *keys)
{
    const size_t room = sizeof layouts->list / sizeof layouts->list[0];
    uint64_t hash = hash_text(raft_hash_word(RAFT_HASH_SEED, value->part), value->path);
    for (uint32_t i = 0; i < keys->count; i++) {
        hash = hash_text(raft_hash_word(hash, keys->list[i].kind), keys->list[i].path);
    }

    for (size_t i = 0; i < room && i < layouts->count; i++) {
        const struct raft_traffic_layout *known = &layouts->list[i];
        if (known->keys_count == keys->count &&
            known->hash == hash_type_values(hash, keys, known->type_keys)) {
            return known;
        }
    }

    struct raft_traffic_layout *layout = &layouts->list[layouts->count++ % room];
    *layout = (struct raft_traffic_layout){.keys_count = keys->count};
    find_places(layout, keys);
    find_type(layout, keys, value);
    layout->hash = hash_type_values(hash, keys, layout->type_keys);
    return layout;
}
