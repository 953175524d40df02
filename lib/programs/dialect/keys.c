/* SPDX-License-Identifier: MIT
 *
 * A user's program names the keys of its JSON messages as it likes. This file finds out which "key"
 * holds which "field" of Raft, such as the term. Names are compared in a normalized form
 * (key->simple), with shell patterns: see raft_program_matches().
 *   1. add_keys() lists the keys of a message, also those of nested objects.
 *   2. score_key() says how well a key fits a field. The best key is taken, and is then "read".
 *   3. The keys that stay "unread" may still matter: they may mark a pre-vote or a refusal, or hold
 *      an index. The functions after raft_program_keys_has() look for such hints.
 *
 * The last function is for entries that are arrays and so have no keys.
 */
#include "dialect/keys.h"

#include <fnmatch.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/hash.h"
#include "base/text.h"

/* The score of a key is that of its name plus a bonus for being less nested. */
enum {
    GIVEN = 100, /* The user's setting program_fields has this name. */
    PAPER = 3,   /* the name in the Raft paper, which is the first usual one */
    USUAL = 2,
    SIMILAR = 1,
    OUTER = 4, /* the bonus for each level of nesting less than DEPTH_MAX */
    DEPTH_MAX = 3
};

static const struct {
    const char *usual;
    const char *similar;
    enum raft_json_kind kind; /* of the value of a similar name */
} rows[RAFT_PROGRAM_FIELD_COUNT] = {
    [RAFT_PROGRAM_TERM] = {"term currentterm",
                           "[clfv]term cur*term leaderterm cand*term followerterm voterterm "
                           "resp*term replyterm senderterm myterm termid termnum* epoch",
                           RAFT_JSON_INTEGER},
    [RAFT_PROGRAM_LAST_LOG_INDEX] = {"lastlogindex lastindex",
                                     "!*commit* !*appl* !*incl* *last*index *last*idx",
                                     RAFT_JSON_INTEGER},
    [RAFT_PROGRAM_LAST_LOG_TERM] = {"lastlogterm lastterm", "!*commit* !*incl* *last*term logterm",
                                    RAFT_JSON_INTEGER},
    [RAFT_PROGRAM_VOTE_GRANTED] = {"votegranted granted",
                                   "!*no* !*un* *grant* vote voted ok success accept* agree*",
                                   RAFT_JSON_BOOL},
    [RAFT_PROGRAM_PREV_LOG_INDEX] = {"prevlogindex previouslogindex previndex previousindex",
                                     "!*commit* *pre*index *pre*idx *prefixlen* prevlog",
                                     RAFT_JSON_INTEGER},
    [RAFT_PROGRAM_PREV_LOG_TERM] = {"prevlogterm previouslogterm prevterm previousterm",
                                    "*pre*term", RAFT_JSON_INTEGER},
    [RAFT_PROGRAM_ENTRIES] = {"entries logentries logs suffix", "*", RAFT_JSON_ARRAY},
    [RAFT_PROGRAM_LEADER_COMMIT] = {"leadercommit leadercommitindex commitindex commit",
                                    "!*term* *commit*", RAFT_JSON_INTEGER},
    [RAFT_PROGRAM_SUCCESS] = {"success", "!*no* !*un* *succe* sucess ok accept* ack",
                              RAFT_JSON_BOOL},
    [RAFT_PROGRAM_MATCH_INDEX] = {"matchindex match", "match*index match*idx ack fack",
                                  RAFT_JSON_INTEGER},
    [RAFT_PROGRAM_ENTRY_TERM] = {"term logterm entryterm", "*term term* epoch", RAFT_JSON_INTEGER},
    [RAFT_PROGRAM_LAST_INCLUDED_INDEX] = {"lastincludedindex",
                                          "*last*index *last*idx snap*index snap*idx",
                                          RAFT_JSON_INTEGER},
    [RAFT_PROGRAM_LAST_INCLUDED_TERM] = {"lastincludedterm", "*last*term snap*term",
                                         RAFT_JSON_INTEGER}};

bool raft_program_matches(const char *patterns, const char *simple)
{
    char pattern[RAFT_PROGRAM_TYPE_BYTES];
    while (*patterns != '\0') {
        size_t bytes = (size_t)(strchrnul(patterns, ' ') - patterns);

        /* Saves most calls of fnmatch(): a pattern that begins with a letter needs this letter. */
        if (patterns[0] < 'a' || patterns[0] == simple[0]) {
            memcpy(pattern, patterns, bytes);
            pattern[bytes] = '\0';
            if (fnmatch(pattern + (pattern[0] == '!' ? 1 : 0), simple, 0) == 0) {
                return pattern[0] != '!';
            }
        }

        patterns += bytes + (patterns[bytes] == ' ' ? 1 : 0);
    }

    return false;
}

static bool is_given(const struct raft_program_keys *keys, const struct raft_program_key *key,
                     enum raft_program_field field)
{
    return raft_program_names_has(keys->names, field, key->simple) ||
           raft_program_names_has(keys->names, field, key->path);
}

/* The result may be cut. This runs for each key of each message, so it avoids snprintf(). */
static void join_names(char to[RAFT_PROGRAM_TYPE_BYTES], const char *outer, const char *own)
{
    size_t first = strlen(outer);
    size_t second = strnlen(own, RAFT_PROGRAM_TYPE_BYTES - 1 - first);
    memcpy(to, outer, first);
    memcpy(to + first, own, second);
    to[first + second] = '\0';
}

/* Lists the keys of an object; `outer` is its own key, or nullptr. */
static void add_keys(struct raft_program_keys *keys, const struct raft_json *object,
                     struct raft_program_key *outer)
{
    /* An object with a name in `data` holds an entry or a client's data, whose keys could be
     * mistaken for fields. They are left out, unless program_fields names them, or the object is a
     * log position: {"prev": {"term": 3}} gives the key "prevterm". */
    static const char data[] = "entr* prev* last* command cmd op value state store kv gotypes";
    static const char log_positions[] =
        "prev prevlog* previouslog* preventry last lastlog* lastentry lastincl*";

    bool is_data = outer != nullptr && raft_program_matches(data, outer->simple);
    const char *name = nullptr;
    for (size_t i = 0;
         keys->count < RAFT_PROGRAM_KEYS_MAX && (name = raft_json_key(object, i)) != nullptr; i++) {
        struct raft_program_key key = {.object = object,
                                       .name = name,
                                       .kind = raft_json_kind(raft_json_get(object, name)),
                                       .depth = outer != nullptr ? outer->depth + 1 : 0};

        char own[RAFT_PROGRAM_TYPE_BYTES];
        raft_program_simplify(name, strlen(name), own);
        join_names(key.simple, is_data ? outer->simple : "", own);
        join_names(key.path, outer != nullptr ? outer->path : "", own);

        bool is_listed = !is_data || (raft_program_matches(log_positions, outer->simple) &&
                                      raft_program_matches("index idx term", own));
        for (int field = 0; !is_listed && field < RAFT_PROGRAM_FIELD_COUNT; field++) {
            is_listed = keys->names->list[field][0] != '\0' &&
                        is_given(keys, &key, (enum raft_program_field)field);
        }

        if (is_listed) {
            keys->list[keys->count++] = key;
        }
    }

    if (outer != nullptr) { /* Its keys stand for the object, unless all were left out as data. */
        bool has_listed_key = keys->list[keys->count - 1].object == object;
        outer->is_read = !is_data || has_listed_key;
    }
}

void raft_program_keys_list(struct raft_program_keys *keys, const struct raft_json *object,
                            const struct raft_program_names *names, uint32_t depth)
{
    keys->names = names;
    keys->count = 0;
    add_keys(keys, object, nullptr);

    /* The list grows in this loop, so the keys of nested objects are visited too. */
    for (uint32_t i = 0; i < keys->count; i++) {
        struct raft_program_key *key = &keys->list[i];
        if (key->kind == RAFT_JSON_OBJECT && key->depth < depth) {
            add_keys(keys, raft_json_get(key->object, key->name), key);
        }
    }
}

static uint32_t score_key(const struct raft_program_keys *keys, const struct raft_program_key *key,
                          enum raft_program_field field)
{
    const char *name = key->simple;
    uint32_t depth_bonus = (DEPTH_MAX - key->depth) * OUTER;

    /* The user's name for the term of a message also counts for the term of an entry. */
    if (is_given(keys, key, field) ||
        (field == RAFT_PROGRAM_ENTRY_TERM &&
         raft_program_names_has(keys->names, RAFT_PROGRAM_TERM, name))) {
        return GIVEN + depth_bonus;
    }

    if (raft_program_matches(rows[field].usual, name)) {
        size_t bytes = strcspn(rows[field].usual, " ");
        bool is_first = strlen(name) == bytes && strncmp(name, rows[field].usual, bytes) == 0;
        return (is_first ? PAPER : USUAL) + depth_bonus;
    }

    /* A similar name is only a guess. So its value must be of the right kind, and no other field
     * may have taken the key. */
    bool is_similar = key->kind == rows[field].kind && !key->is_read &&
                      raft_program_matches(rows[field].similar, name);
    return is_similar ? SIMILAR + depth_bonus : 0;
}

static bool is_only_similar(uint32_t score)
{
    return score % OUTER == SIMILAR; /* The remainder is the score without the bonus. */
}

/* Returns the place of the key with the highest score; -1 = none, or the choice is not certain. */
static int find_best(const struct raft_program_keys *keys, enum raft_program_field field)
{
    int found = -1;
    uint32_t best = 0;
    for (uint32_t i = 0; i < keys->count; i++) {
        uint32_t score = score_key(keys, &keys->list[i], field);
        if (score > best) {
            best = score;
            found = (int)i;
        } else if (score == best && is_only_similar(score)) { /* two equally good guesses */
            found = -1;
        }
    }

    /* A vague name such as "ok" may only say that the call worked. It is not taken if there is
     * another flag, which may be the result. */
    bool is_vague = rows[field].kind == RAFT_JSON_BOOL && found >= 0 && is_only_similar(best) &&
                    !raft_program_matches("*grant* *suc*ess* accept*", keys->list[found].simple);
    for (uint32_t i = 0; is_vague && i < keys->count; i++) {
        if ((int)i != found && keys->list[i].kind == RAFT_JSON_BOOL) {
            found = -1;
        }
    }

    return found;
}

const struct raft_program_key *raft_program_keys_find(struct raft_program_keys *keys,
                                                      enum raft_program_field field)
{
    int found = find_best(keys, field);
    if (found < 0) {
        return nullptr;
    }

    keys->list[found].is_read = true;
    return &keys->list[found];
}

bool raft_program_keys_has(const struct raft_program_keys *keys, enum raft_program_field field)
{
    return find_best(keys, field) >= 0;
}

bool raft_program_keys_is_guess(const struct raft_program_keys *keys,
                                const struct raft_program_key *key, enum raft_program_field field)
{
    return !is_given(keys, key, field) && !raft_program_matches(rows[field].usual, key->simple);
}

bool raft_program_keys_may_be_pre_vote(const struct raft_program_keys *keys)
{
    bool is_pre = false;
    for (const struct raft_program_key *key = keys->list; key < keys->list + keys->count; key++) {
        /* The flag of a leader transfer marks a real election. */
        if (key->is_read || raft_program_matches("*transfer* *force*", key->simple)) {
            continue;
        }

        if (raft_program_matches("*pre *prevot*", key->simple)) {
            is_pre |= raft_json_bool(key->object, key->name, false) ||
                      raft_json_integer(key->object, key->name, 0) != 0;
        } else if (!is_given(keys, key, RAFT_PROGRAM_IGNORE)) {
            /* Any unknown flag or kind may mark a pre-vote, whatever its value is. */
            is_pre |= key->kind == RAFT_JSON_BOOL ||
                      (key->kind == RAFT_JSON_INTEGER &&
                       raft_program_matches("*type *kind *phase *stage *mode", key->simple));
        }

        /* A text value such as "PreVote" may mark a pre-vote too. */
        is_pre |=
            raft_program_matches("*[Pp][Rr][Ee]*", raft_json_string(key->object, key->name, ""));
    }

    return is_pre;
}

/* Appends the name of a key to a list with commas. A name with unusual characters is normalized, so
 * that it is safe to print. */
static void append_key_name(const struct raft_program_key *key, char *list, size_t bytes)
{
    const char *name = fnmatch("*[!A-Za-z0-9_]*", key->name, 0) == 0 ? key->simple : key->name;
    if (strlen(list) + strlen(name) + 1 < bytes || list[0] == '\0') {
        raft_text_join(list, bytes, ",", "%s", name);
    }
}

static bool holds_node_name(const struct raft_program_key *key)
{
    return raft_program_matches("n[1-9] n[1-9][0-9]", raft_json_string(key->object, key->name, ""));
}

void raft_program_keys_hash_unread(const struct raft_program_keys *keys,
                                   struct raft_program_message *message)
{
    static const char harmless[] =
        "type inreplyto gotypes id msgid cand*id candidate voter voterid "
        "nodeid serverid *pre *prevot* *transfer* *force*";
    uint64_t hash = 0;
    message->unread_keys[0] = '\0';
    for (const struct raft_program_key *key = keys->list; key < keys->list + keys->count; key++) {
        bool repeats_term =
            strcmp(key->simple, "term") == 0 &&
            raft_json_integer(key->object, key->name, -1) == (int64_t)message->meaning.term;
        if (!key->is_read && !repeats_term && !raft_program_matches(harmless, key->simple) &&
            !is_given(keys, key, RAFT_PROGRAM_IGNORE) && !holds_node_name(key)) {
            char *value = raft_json_text_sorted(raft_json_get(key->object, key->name));
            /* A sum does not depend on the order of the keys. */
            hash += raft_hash_bytes(raft_hash_bytes(RAFT_HASH_SEED, key->path, strlen(key->path)),
                                    value, strlen(value));
            free(value);
            append_key_name(key, message->unread_keys, sizeof message->unread_keys);
        }
    }

    message->unread_hash = hash;
}

bool raft_program_keys_may_be_snapshot(const struct raft_program_keys *keys)
{
    static const char harmless[] = "!*snap* type inreplyto gotypes *id leader from to src dest";
    bool is_found = false;
    for (const struct raft_program_key *key = keys->list; key < keys->list + keys->count; key++) {
        /* A key that is null or false holds nothing, and the name of a node is no snapshot. */
        bool is_false =
            key->kind == RAFT_JSON_BOOL && !raft_json_bool(key->object, key->name, true);
        is_found |= !key->is_read && key->kind != RAFT_JSON_NULL && !is_false &&
                    !holds_node_name(key) && !is_given(keys, key, RAFT_PROGRAM_IGNORE) &&
                    !raft_program_matches(harmless, key->simple);
    }

    return is_found;
}

bool raft_program_keys_has_leader(const struct raft_program_keys *keys)
{
    bool is_named = false;
    for (uint32_t i = 0; i < keys->count; i++) {
        is_named |= raft_program_matches("leader leaderid", keys->list[i].simple);
    }
    return is_named;
}

/* Notes in message->rest what an unread key says about the result of a reply. A number below 1 is
 * ignored: the field may not be filled in. shift: 1 if the log counts from 0. */
static void add_result_hint(const struct raft_program_key *key, int64_t shift,
                            struct raft_program_message *message)
{
    static const char no[] = "!no* *conflict* *reject* *refus* *fail* *mismatch* *inconsisten*";
    static const char yes[] = "!*no* !*un* !need* *succe* *grant* *accept* *match* *consisten*";
    const char *name = key->simple;
    int64_t number = raft_json_integer(key->object, key->name, 0);

    if (key->kind == RAFT_JSON_BOOL) {
        bool means_no = raft_program_matches(no, name);
        bool means_yes = !means_no && raft_program_matches(yes, name);
        bool is_set = raft_json_bool(key->object, key->name, false);
        message->rest.says_no |= is_set ? means_no : means_yes;
    } else if (number > 0 && raft_program_matches("*conflict*term xterm", name)) {
        message->rest.says_no = true;
    } else if (number > 0 && raft_program_matches("*conflict*index *conflict*idx xindex", name)) {
        message->rest.conflict = (raft_index)number + (raft_index)shift;
    } else if (number > 0 &&
               raft_program_matches("next*index next*idx lastlogindex lastindex", name)) {
        message->rest.end = (raft_index)number + (raft_index)shift;
    }
}

void raft_program_keys_note_unread(const struct raft_program_keys *keys,
                                   struct raft_program_message *message)
{
    int64_t shift = raft_program_from_zero(keys->names, "prev_log_index") ? 1 : 0;
    message->claimed = 0;
    memset(&message->rest, 0, sizeof message->rest);

    for (const struct raft_program_key *key = keys->list; key < keys->list + keys->count; key++) {
        if (!key->is_read) {
            add_result_hint(key, shift, message);
        }

        /* Any other number may be a log index. `claimed` gets the highest one. */
        if (!key->is_read && key->kind == RAFT_JSON_INTEGER &&
            !raft_program_matches("*id inreplyto *term* *time* *seq*", key->simple)) {
            int64_t number = raft_json_integer(key->object, key->name, 0);
            raft_index index = number < 0 ? 0 : (raft_index)number + (raft_index)shift;
            message->claimed = MAX(message->claimed, index);
            message->has_commit |= strstr(key->simple, "commit") != nullptr &&
                                   !is_given(keys, key, RAFT_PROGRAM_IGNORE);
        }
    }
}

const char *raft_program_find_key(const struct raft_json *body,
                                  const struct raft_program_names *names,
                                  enum raft_program_field field)
{
    struct raft_program_keys keys;
    raft_program_keys_list(&keys, body, names, 0);
    const struct raft_program_key *key = raft_program_keys_find(&keys, field);

    return key != nullptr ? key->name : "";
}

/* Can the numbers at this position of the entries be their terms? */
static bool could_be_terms(const struct raft_json *list, size_t place,
                           const struct raft_message *meaning)
{
    int64_t lowest_term = (int64_t)meaning->append.prev_term;
    bool fits = true;
    for (size_t i = 0; fits && i < raft_json_count(list); i++) {
        int64_t term = raft_json_integer_at(raft_json_at(list, i), place, -1);
        bool is_first = meaning->append.prev_index + i == 0; /* It may have the term 0. */
        fits = term >= lowest_term && term <= (int64_t)meaning->term && (term > 0 || is_first);
        lowest_term = term;
    }

    return fits;
}

static bool have_same_numbers(const struct raft_json *list, size_t place, size_t other)
{
    bool is_same = true;
    for (size_t i = 0; is_same && i < raft_json_count(list); i++) {
        const struct raft_json *entry = raft_json_at(list, i);
        is_same = raft_json_integer_at(entry, place, -1) == raft_json_integer_at(entry, other, -1);
    }
    return is_same;
}

size_t raft_program_find_term_place(const struct raft_json *list,
                                    const struct raft_program_names *names,
                                    struct raft_program_message *message)
{
    enum { PLACES = 8 }; /* Later elements of an entry are not tried. */
    bool is_named = names->list[RAFT_PROGRAM_ENTRY_TERM][0] != '\0';
    bool is_learnable = !is_named; /* for later messages; only if no second place fits */
    size_t found = SIZE_MAX;

    for (size_t place = 0; place < PLACES; place++) {
        const char name[] = {(char)('1' + place), '\0'}; /* entry_term counts from 1 */
        bool is_allowed = !is_named || raft_program_names_has(names, RAFT_PROGRAM_ENTRY_TERM, name);
        if (!is_allowed || !could_be_terms(list, place, &message->meaning)) {
            continue;
        }

        if (found == SIZE_MAX) {
            found = place;
        } else if (have_same_numbers(list, place, found)) {
            is_learnable = false;
        } else {
            return SIZE_MAX;
        }
    }

    message->term_place = is_learnable && found != SIZE_MAX ? (uint32_t)found + 1 : 0;
    return found;
}
