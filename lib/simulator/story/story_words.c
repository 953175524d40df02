/* SPDX-License-Identifier: MIT
 *
 * Reads the words of a story's line: numbers, times, nodes, sets, links and options.
 * raft_story_fail() records an error and returns false, so `ok || raft_story_fail()` returns ok.
 */
#include <string.h>

#include "base/assert.h"
#include "base/text.h"
#include "faults/split.h"
#include "story/story.h"

/* A year: the sum of two times never overflows. */
static const raft_time TIME_MAX_US = UINT64_C(366) * 24 * 3600 * 1000 * 1000;

bool raft_story_number(struct raft_story *story, const char *word, uint64_t *number)
{
    if (raft_text_number(word, number)) {
        return true;
    }
    bool is_large = word[0] != '\0' && word[strspn(word, "0123456789")] == '\0';
    return raft_story_fail(story, is_large ? "too large a number: %s" : "not a number: %s", word);
}

bool raft_story_duration(struct raft_story *story, const char *word, raft_time *duration)
{
    static const struct {
        const char *unit;
        raft_time us;
    } units[] = {{"s", 1000 * 1000}, {"ms", 1000}, {"us", 1}};
    const char *end = word;
    bool good = raft_text_digits(&end, duration);
    for (size_t i = 0; good && i < sizeof units / sizeof units[0]; i++) {
        if (strcmp(end, units[i].unit) == 0) {
            bool fits = *duration <= TIME_MAX_US / units[i].us;
            *duration *= units[i].us;
            return fits || raft_story_fail(story, "too long a time: %s", word);
        }
    }
    return raft_story_fail(story, "not a time (5s, 5ms, 5us): %s", word);
}

bool raft_story_node(struct raft_story *story, const char *word, raft_id *id)
{
    if (strcmp(word, "leader") == 0) {
        *id = raft_sim_leader(raft_story_world(story));
        return *id != 0 || raft_story_fail(story, "there is no leader");
    }
    if (strcmp(word, "leader?") == 0) { /* the leader, or n1 if there is none */
        *id = raft_sim_leader(raft_story_world(story));
        if (*id == 0) {
            *id = 1;
        }
        return true;
    }
    *id = strcmp(word, "sender") == 0 ? story->sender : raft_text_node(word);
    return (*id != 0 && *id <= story->options.nodes) ||
           raft_story_fail(story, "no such node: %s", word);
}

/* Reads a word that selects nodes by their state, such as "up". Returns false for other words. */
static bool read_state_word(struct raft_story *story, const char *word, raft_story_set *set)
{
    static const char *const kinds[] = {"all", "*", "up", "down", "paused", "followers"};
    size_t kind = 0;
    while (kind < sizeof kinds / sizeof kinds[0] && strcmp(word, kinds[kind]) != 0) {
        kind++;
    }
    *set = 0;
    if (kind == sizeof kinds / sizeof kinds[0]) {
        return false;
    }
    for (raft_id id = 1; id <= story->options.nodes; id++) {
        const struct raft_sim_process *process = raft_sim_process(raft_story_world(story), id);
        bool is_up = process->node != NULL && !process->paused;
        bool is_follower = is_up && process->facts->role == RAFT_ROLE_FOLLOWER;
        /* In the order of `kinds`. */
        const bool belongs[] = {true,       true, is_up, process->node == NULL, process->paused,
                                is_follower};
        *set |= (uint64_t)belongs[kind] << (id - 1);
    }
    return true;
}

/* Reads one item of a list of nodes: "n2", "n1-n3", "all" or "leader". */
static bool read_list_item(struct raft_story *story, const char *word, raft_story_set *set)
{
    char first[16] = "";
    raft_id from = 0;
    raft_id to = 0;
    size_t length = strcspn(word, "-");
    if (read_state_word(story, word, set)) {
        return true;
    }
    (void)snprintf(first, sizeof first, "%.*s", (int)length, word);
    if (length >= sizeof first || !raft_story_node(story, first, &from)) {
        return raft_story_fail(story, "no such node: %s", word);
    }
    to = from;
    if (word[length] == '-' && !raft_story_node(story, word + length + 1, &to)) {
        return false;
    }
    if (to < from) {
        return raft_story_fail(story, "%s: the smaller one comes first", word);
    }
    ASSERT(from >= 1 && to <= RAFT_NODES_MAX);
    uint64_t up_to_last = (UINT64_C(2) << (to - 1)) - 1; /* A set has bit id - 1 of each node. */
    uint64_t before_first = (UINT64_C(1) << (from - 1)) - 1;
    *set = up_to_last & ~before_first;
    return true;
}

bool raft_story_nodes(struct raft_story *story, const char *word, raft_story_set *set)
{
    *set = 0;
    for (const char *at = word; *at != '\0';) {
        char part[24] = "";
        size_t length = strcspn(at, ",");
        raft_story_set nodes;
        bool leaves_out = *at == '!'; /* "!n2" at the beginning means all but n2. */
        int skipped = leaves_out ? 1 : 0;
        (void)snprintf(part, sizeof part, "%.*s", (int)length - skipped, at + skipped);
        if (length >= sizeof part || !read_list_item(story, part, &nodes)) {
            return raft_story_fail(story, "no such node: %s", word);
        }
        if (leaves_out && at == word) {
            *set = (UINT64_C(1) << story->options.nodes) - 1;
        }
        *set = leaves_out ? *set & ~nodes : *set | nodes;
        at += length + (at[length] == ',');
    }
    return *set != 0 || raft_story_fail(story, "no node is named");
}

bool raft_story_sets(struct raft_story *story, unsigned first, raft_story_set *set)
{
    unsigned end = raft_story_first_option(story);
    *set = 0;
    for (unsigned i = first; i < end; i++) {
        raft_story_set more;
        if (!raft_story_nodes(story, story->words[i], &more)) {
            return false;
        }
        *set |= more;
    }
    return *set != 0 || raft_story_fail(story, "no node is named");
}

bool raft_story_link(struct raft_story *story, const char *word, raft_story_set *from,
                     raft_story_set *to, bool *both)
{
    struct raft_link_lists sides;
    if (strpbrk(word, ":>-") == NULL || !raft_link_lists_read(&sides, word)) {
        return raft_story_fail(story, "not a link (n1:n2 one way, n1-n2 both ways): %s", word);
    }
    *both = sides.both;
    return raft_story_nodes(story, sides.from, from) && raft_story_nodes(story, sides.to, to);
}

bool raft_story_type(struct raft_story *story, const char *word, enum raft_message_type *type)
{
    for (int i = RAFT_MESSAGE_VOTE; i <= RAFT_MESSAGE_READ_REPLY; i++) { /* all types */
        *type = (enum raft_message_type)i;
        if (strcmp(word, raft_message_type_name(*type)) == 0) {
            return true;
        }
    }
    return raft_story_fail(story, "no such message type: %s", word);
}

bool raft_story_position_option(struct raft_story *story, const char *key, raft_index *index,
                                raft_term *term)
{
    const char *word = raft_story_value(story, key);
    const char *end = word;
    if (word != NULL && (!raft_text_digits(&end, index) || *end != '^')) {
        return raft_story_fail(story, "not index^term: %s", word);
    }
    return word == NULL || raft_story_number(story, end + 1, term);
}

bool raft_story_terms(struct raft_story *story, const char *word, raft_term *terms,
                      uint32_t terms_max, uint32_t *count)
{
    *count = 0;
    while (*word != '\0') {
        const char *end = word;
        raft_term term;
        uint64_t times = 1;
        bool good = raft_text_digits(&end, &term);
        if (good && *end == 'x') {
            end++;
            good = raft_text_digits(&end, &times);
        }
        if (!good || (*end != ',' && *end != '\0')) {
            return raft_story_fail(story, "not terms (1,1,2 or 1x2,2): %s", word);
        }
        if (times > terms_max - *count) {
            return raft_story_fail(story, "more than %u terms", terms_max);
        }
        while (times-- > 0) {
            terms[(*count)++] = term;
        }
        word = *end == ',' ? end + 1 : end;
    }
    return true;
}

unsigned raft_story_first_option(const struct raft_story *story)
{
    unsigned i = 0;
    while (i < story->words_count && strchr(story->words[i], '=') == NULL) {
        i++;
    }
    return i;
}

const char *raft_story_value(const struct raft_story *story, const char *key)
{
    size_t bytes = strlen(key);
    for (unsigned i = 1; i < story->words_count; i++) {
        if (strncmp(story->words[i], key, bytes) == 0 && story->words[i][bytes] == '=') {
            return story->words[i] + bytes + 1;
        }
    }
    return NULL;
}

bool raft_story_number_option(struct raft_story *story, const char *key, uint64_t *number)
{
    const char *word = raft_story_value(story, key);
    return word == NULL || raft_story_number(story, word, number);
}

bool raft_story_duration_option(struct raft_story *story, const char *key, raft_time *duration)
{
    const char *word = raft_story_value(story, key);
    return word == NULL || raft_story_duration(story, word, duration);
}

bool raft_story_has(const struct raft_story *story, const char *word)
{
    for (unsigned i = 1; i < story->words_count; i++) {
        if (strcmp(story->words[i], word) == 0) {
            return true;
        }
    }
    return false;
}
