/* SPDX-License-Identifier: MIT */
/* The table of a recipe's words, and the checks of a text that need no values. */
#include "spec/recipe_placeholders.h"

#include <string.h>
#include <sys/param.h>

#include "base/assert.h"
#include "base/text.h"
#include "spec/recipe_bytes.h"

#define NAME_LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-"

enum { NAME_BYTES = 16 };

/* A spelling without a closing brace is the beginning of a word that has an argument. */
static const struct {
    const char *spelling;
    enum raft_word_kind kind;
} table[RAFT_WORD_NONE] = {
    [RAFT_WORD_PORT] = {"{port}", RAFT_WORD_OF_NODE},
    [RAFT_WORD_PORT + 1] = {"{port2}", RAFT_WORD_OF_NODE},
    [RAFT_WORD_PORT + 2] = {"{port3}", RAFT_WORD_OF_NODE},
    [RAFT_WORD_PORT + 3] = {"{port4}", RAFT_WORD_OF_NODE},
    [RAFT_WORD_PORT + 4] = {"{port5}", RAFT_WORD_OF_NODE},
    [RAFT_WORD_PORT + 5] = {"{port6}", RAFT_WORD_OF_NODE},
    [RAFT_WORD_ID] = {"{id}", RAFT_WORD_OF_NODE},
    [RAFT_WORD_INDEX] = {"{index}", RAFT_WORD_OF_NODE},
    [RAFT_WORD_COUNT] = {"{count}", RAFT_WORD_OF_NODE},
    [RAFT_WORD_HOST] = {"{host}", RAFT_WORD_OF_NODE},
    [RAFT_WORD_FOLDER] = {"{folder}", RAFT_WORD_OF_CLUSTER},
    [RAFT_WORD_SHARED_FOLDER] = {"{shared_folder}", RAFT_WORD_OF_CLUSTER},
    [RAFT_WORD_HELPER_PORT] = {"{helper_port}", RAFT_WORD_OF_CLUSTER},
    [RAFT_WORD_GOSSIP_KEY] = {"{gossip_key}", RAFT_WORD_OF_CLUSTER},
    [RAFT_WORD_ALL] = {"{all}", RAFT_WORD_OF_CLUSTER},
    [RAFT_WORD_PEERS] = {"{peers}", RAFT_WORD_OF_CLUSTER},
    [RAFT_WORD_KEY] = {"{key}", RAFT_WORD_OF_CLIENT},
    [RAFT_WORD_KEY + 1] = {"{value}", RAFT_WORD_OF_CLIENT},
    [RAFT_WORD_KEY + 2] = {"{old}", RAFT_WORD_OF_CLIENT},
    [RAFT_WORD_KEY64] = {"{key64}", RAFT_WORD_OF_CLIENT},
    [RAFT_WORD_KEY64 + 1] = {"{value64}", RAFT_WORD_OF_CLIENT},
    [RAFT_WORD_KEY64 + 2] = {"{old64}", RAFT_WORD_OF_CLIENT},
    [RAFT_WORD_BODY] = {"{body}", RAFT_WORD_OF_SEND},
    [RAFT_WORD_BYTES] = {"{bytes}", RAFT_WORD_OF_SEND},
    [RAFT_WORD_RANDOM] = {"{random}", RAFT_WORD_OF_SEND},
    [RAFT_WORD_KEY_BYTES] = {"{key_bytes}", RAFT_WORD_OF_REQUEST},
    [RAFT_WORD_KEY_BYTES + 1] = {"{value_bytes}", RAFT_WORD_OF_REQUEST},
    [RAFT_WORD_KEY_BYTES + 2] = {"{old_bytes}", RAFT_WORD_OF_REQUEST},
    [RAFT_WORD_REQUEST_NUMBER] = {"{request_number}", RAFT_WORD_OF_REQUEST},
    [RAFT_WORD_ELECTION_TIMEOUT] = {"{election_timeout_ms}", RAFT_WORD_OF_CLUSTER},
    [RAFT_WORD_HEARTBEAT] = {"{heartbeat_ms}", RAFT_WORD_OF_CLUSTER},
    [RAFT_WORD_FILE] = {"{file}", RAFT_WORD_OF_TOOL},
    [RAFT_WORD_REVISION] = {"{revision}", RAFT_WORD_OF_HASH},
    [RAFT_WORD_HEX] = {RAFT_RECIPE_HEX, RAFT_WORD_OF_BYTES},
    [RAFT_WORD_SUCCESSOR] = {"{to.", RAFT_WORD_OF_SUCCESSOR},
    [RAFT_WORD_MEMBER] = {"{member.", RAFT_WORD_OF_MEMBER},
    [RAFT_WORD_KEPT] = {"{setup.", RAFT_WORD_OF_SETUP},
};

static const struct {
    unsigned needs;      /* the places outside of which the word is an error */
    bool follows_dollar; /* Redis begins a length with $. Else ${NAME} is left for a shell. */
    const char *hint;    /* ends the message of that error */
} kinds[] = {
    [RAFT_WORD_IS_TEXT] = {.needs = 0},
    [RAFT_WORD_OF_NODE] = {.needs = 0},
    [RAFT_WORD_OF_CLUSTER] = {.needs = RAFT_RECIPE_IN_NODE, .hint = ""},
    [RAFT_WORD_OF_CLIENT] = {.needs = RAFT_RECIPE_IN_CLIENT, .hint = ", only in put, get and cas"},
    [RAFT_WORD_OF_SEND] = {.needs = RAFT_RECIPE_IN_SEND, .hint = ", only in send"},
    [RAFT_WORD_OF_REQUEST] = {.follows_dollar = true},
    [RAFT_WORD_OF_TOOL] = {.needs = 0},
    [RAFT_WORD_OF_HASH] = {.needs = 0},
    [RAFT_WORD_OF_BYTES] = {.follows_dollar = true},
    [RAFT_WORD_OF_SUCCESSOR] = {.follows_dollar = true},
    [RAFT_WORD_OF_MEMBER] = {.follows_dollar = true},
    [RAFT_WORD_OF_SETUP] = {.needs = 0},
};

static const struct raft_placeholder no_word = {.word = RAFT_WORD_NONE, .part = RAFT_WORD_NONE};

/* Returns the word whose spelling, without its opening brace, begins at `name`. */
static enum raft_word find_word(const char *name)
{
    enum raft_word word = RAFT_WORD_PORT;
    while (word < RAFT_WORD_NONE && !raft_text_starts_with(name, table[word].spelling + 1)) {
        word++;
    }
    return word;
}

/* Returns the part that follows "{to." or "{member.". */
static enum raft_word find_part(const char *name)
{
    if (raft_text_starts_with(name, "self}")) {
        return RAFT_WORD_SELF;
    }

    enum raft_word part = find_word(name);
    return part <= RAFT_WORD_HOST ? part : RAFT_WORD_NONE;
}

struct raft_placeholder raft_recipe_placeholder_read(const char *text, const char *at)
{
    enum raft_word word = *at == '{' ? find_word(at + 1) : RAFT_WORD_NONE;
    if (word == RAFT_WORD_NONE) {
        return no_word;
    }

    enum raft_word_kind kind = table[word].kind;
    if (at != text && at[-1] == '$' && !kinds[kind].follows_dollar) {
        return no_word;
    }

    if (word == RAFT_WORD_HEX && raft_recipe_measure_hex(at) == 0) {
        return no_word;
    }

    struct raft_placeholder found = {word, kind, strcspn(at, "}"), RAFT_WORD_NONE};
    if (at[found.bytes] == '}') {
        found.bytes++;
    }

    if (word == RAFT_WORD_SUCCESSOR || word == RAFT_WORD_MEMBER) {
        found.part = find_part(at + strlen(table[word].spelling));
    }
    return found;
}

bool raft_recipe_placeholder_is_in(const char *text, enum raft_word word)
{
    for (const char *at = strchr(text, '{'); at != nullptr; at = strchr(at + 1, '{')) {
        if (raft_recipe_placeholder_read(text, at).word == word) {
            return true;
        }
    }
    return false;
}

const char *raft_recipe_placeholder_spelling(enum raft_word word)
{
    ASSERT(word < RAFT_WORD_NONE);
    return table[word].spelling;
}

/* Returns the first word of a text that has one of two kinds. */
static enum raft_word find_first(const char *text, enum raft_word_kind one,
                                 enum raft_word_kind other)
{
    for (const char *at = strchr(text, '{'); at != nullptr; at = strchr(at + 1, '{')) {
        const struct raft_placeholder found = raft_recipe_placeholder_read(text, at);
        if (found.kind == one || found.kind == other) {
            return found.word;
        }
    }
    return RAFT_WORD_NONE;
}

static bool has_kind(const char *text, enum raft_word_kind kind)
{
    return find_first(text, kind, kind) != RAFT_WORD_NONE;
}

bool raft_recipe_names_successor(const struct raft_recipe *recipe)
{
    const struct raft_recipe_step *step = &recipe->transfer;
    return has_kind(step->target, RAFT_WORD_OF_SUCCESSOR) ||
           has_kind(step->body, RAFT_WORD_OF_SUCCESSOR) ||
           has_kind(step->send, RAFT_WORD_OF_SUCCESSOR);
}

uint32_t raft_recipe_count_ports(const char *text)
{
    uint32_t count = 0;
    for (const char *at = strchr(text, '{'); at != nullptr; at = strchr(at + 1, '{')) {
        enum raft_word word = raft_recipe_placeholder_read(text, at).word;
        bool is_port = word < RAFT_WORD_ID;
        if (is_port && word >= count) {
            count = word + 1; /* {port3} needs 3 ports. */
        }
    }
    return count;
}

bool raft_recipe_passes_members(const struct raft_spec *spec)
{
    static const char *const words[] = {"{peers}", "{all}", "{count}"};
    for (size_t i = 0; i < sizeof words / sizeof words[0]; i++) {
        if (strstr(spec->program, words[i]) != nullptr ||
            strstr(spec->recipe, words[i]) != nullptr) {
            return true;
        }
    }

    return spec->is_embedded;
}

bool raft_recipe_marks_server(const char *program)
{
    struct raft_words words;
    char why[128];
    bool is_server = raft_recipe_count_ports(program) > 0;

    bool is_split =
        raft_words_split(program, &(struct raft_words_rules){0}, &words, why, sizeof why);

    /* The list may be an argument of its own, or the value of an option as in --peers={all}. */
    for (size_t i = 0; is_split && i < words.count; i++) {
        const char *equals = strchr(words.words[i], '=');
        const char *value = equals != nullptr ? equals + 1 : words.words[i];
        is_server |= strcmp(value, "{all}") == 0 || strcmp(value, "{peers}") == 0;
    }

    raft_words_finish(&words);
    return is_server;
}

const char *raft_recipe_find_node_word(const char *text)
{
    enum raft_word word = find_first(text, RAFT_WORD_OF_NODE, RAFT_WORD_OF_CLUSTER);
    return word != RAFT_WORD_NONE ? table[word].spelling : nullptr;
}

bool raft_recipe_has_request_word(const char *text)
{
    return has_kind(text, RAFT_WORD_OF_REQUEST);
}

bool raft_recipe_begins_with_word(const char *text)
{
    enum raft_word word = raft_recipe_placeholder_read(text, text).word;
    return word != RAFT_WORD_NONE && word != RAFT_WORD_KEPT;
}

/* Other text in braces is allowed, unless it looks like a misspelled word. */
static bool check_spelling(const char *text, const char *at, char *why, size_t why_bytes)
{
    size_t bytes = strspn(at + 1, NAME_LETTERS);
    bool is_variable = at != text && at[-1] == '$';
    if (is_variable || bytes < 2 || at[bytes + 1] != '}') {
        return true;
    }

    char typed[NAME_BYTES];
    raft_text_format(typed, sizeof typed, "%.*s", (int)bytes, at + 1);

    /* The later words are ordinary text in most places, and so is what resembles them. */
    for (enum raft_word word = RAFT_WORD_PORT; word <= RAFT_WORD_RANDOM; word++) {
        const char *spelling = table[word].spelling;
        char name[NAME_BYTES];
        raft_text_format(name, sizeof name, "%.*s", (int)strlen(spelling) - 2, spelling + 1);

        if (raft_text_mistakes(typed, name) == 1 || strcasecmp(typed, name) == 0) {
            snprintf(why, why_bytes, "unknown placeholder {%s}; did you mean %s?", typed, spelling);
            return false;
        }
    }
    return true;
}

static bool check_word(const char *text, const char *at, enum raft_recipe_place place, char *why,
                       size_t why_bytes)
{
    const struct raft_placeholder found = raft_recipe_placeholder_read(text, at);
    if (found.word == RAFT_WORD_NONE) {
        return check_spelling(text, at, why, why_bytes);
    }

    if ((place & kinds[found.kind].needs) != kinds[found.kind].needs) {
        snprintf(why, why_bytes, "%s cannot be used here%s", table[found.word].spelling,
                 kinds[found.kind].hint);
        return false;
    }

    bool is_successor = found.word == RAFT_WORD_SUCCESSOR && (place & RAFT_RECIPE_IN_TRANSFER) != 0;
    bool is_member = found.word == RAFT_WORD_MEMBER && (place & RAFT_RECIPE_IN_MEMBER) != 0;
    if ((is_successor || is_member) && found.part == RAFT_WORD_NONE) {
        const char *start = table[found.word].spelling;
        snprintf(why, why_bytes,
                 "unknown placeholder %.*s}; expected %sid}, %sself}, %shost} or a port such as "
                 "%sport}",
                 (int)MIN(strcspn(at, "} "), NAME_BYTES), at, start, start, start, start);
        return false;
    }

    bool is_hex = found.word == RAFT_WORD_HEX && (place & RAFT_RECIPE_IN_SEND) != 0;
    if (is_hex && !raft_recipe_write_hex(nullptr, at)) {
        snprintf(why, why_bytes, "expected pairs of hexadecimal digits, as in {hex:00ff}");
        return false;
    }
    return true;
}

bool raft_recipe_check_words(const char *text, enum raft_recipe_place place, char *why,
                             size_t why_bytes)
{
    why[0] = 0;
    for (const char *at = strchr(text, '{'); at != nullptr; at = strchr(at + 1, '{')) {
        if (!check_word(text, at, place, why, why_bytes)) {
            return false;
        }
    }
    return true;
}
