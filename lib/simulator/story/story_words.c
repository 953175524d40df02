/* SPDX-License-Identifier: MIT
 *
 * Reads the words of a story's line: numbers, times, nodes, sets, links and options.
 * raft_story_fail() records an error and returns false, so `ok || raft_story_fail()` returns ok.
 */
#include <string.h>

#include "base/duration.h"
#include "base/text.h"
#include "check/check.h"
#include "faults/split.h"
#include "story/story.h"
#include "story/view.h"
#include "view/target.h"

/* A year: the sum of two times never overflows. */
static const raft_time TIME_MAX_US = UINT64_C(366) * 24 * 3600 * 1000 * 1000;

bool raft_story_number(struct raft_story *story, const char *word, uint64_t *number)
{
    if (raft_text_number(word, number)) {
        return true;
    }

    bool is_large = word[0] != '\0' && word[strspn(word, "0123456789")] == '\0';
    return raft_story_fail(story, is_large ? "number too large: %s" : "invalid number \"%s\"",
                           word);
}

bool raft_story_time(struct raft_story *story, const char *word, raft_time unit, raft_time *time)
{
    if (!raft_duration_read(word, unit, time)) {
        return raft_story_fail(
            story, "invalid duration \"%s\": expected a value such as 1m, 1.5s, 5ms or 5us", word);
    }

    return *time <= TIME_MAX_US || raft_story_fail(story, "duration too long: %s", word);
}

bool raft_story_duration(struct raft_story *story, const char *word, raft_time *duration)
{
    return raft_story_time(story, word, 0, duration);
}

static raft_id find_name(const void *context, const char *name)
{
    const struct raft_story *story = context;
    raft_id leader = raft_sim_leader(story->sim);

    /* Unlike `leader`, this always names a node. */
    if (strcmp(name, "leader?") == 0) {
        return leader != 0 ? leader : 1;
    }
    if (strcmp(name, "leader") == 0) { /* as an end of a range */
        return leader;
    }
    return strcmp(name, "sender") == 0 ? story->sender : 0;
}

static uint64_t find_word(const void *context, enum raft_target_word word)
{
    static struct raft_view view; /* too large for the stack */
    const struct raft_story *story = context;
    raft_story_set set = 0;
    if (word == RAFT_TARGET_LEADER) { /* Conditions ask for it after each event. */
        raft_id leader = raft_sim_leader(story->sim);
        return leader != 0 ? UINT64_C(1) << (leader - 1) : 0;
    }

    if (word != RAFT_TARGET_FOLLOWERS) {
        raft_story_view(story->sim, &view);
        return raft_target_find_word(&view, word);
    }

    /* In a story, nodes without a vote count as followers too. */
    for (raft_id id = 1; id <= story->options.nodes; id++) {
        const struct raft_sim_process *process = raft_sim_process(story->sim, id);
        if (process->node != nullptr && !process->paused &&
            process->facts->role == RAFT_ROLE_FOLLOWER) {
            set |= UINT64_C(1) << (id - 1);
        }
    }
    return set;
}

bool raft_story_nodes(struct raft_story *story, const char *word, raft_story_set *set)
{
    struct raft_sim *sim = raft_story_world(story);
    struct raft_random random;
    struct raft_roster roster = {story->options.nodes,   .find_name = find_name,
                                 .find_word = find_word, .context = story,
                                 .random = &random,      .is_story = true};
    memcpy(roster.ids, sim->faults.ids, sizeof roster.ids);

    /* A random choice depends only on the time and the seed, so it repeats when the story is played
     * again. */
    raft_random_seed(&random, raft_sim_now(sim) ^ story->options.seed);

    const struct raft_target_set found = raft_target_read(word, &roster);
    *set = found.nodes;

    if (found.problem == RAFT_TARGET_BACKWARDS) {
        return raft_story_fail(story, "%s: the smaller number must come first", found.wrong.text);
    }
    if (found.problem == RAFT_TARGET_NO_MATCH) {
        return raft_story_fail(story, "%s", raft_target_explain_empty(&found));
    }
    if (found.problem != RAFT_TARGET_FINE) {
        return raft_story_fail(story, "no such node: %s", found.wrong.text);
    }

    /* The trace shows a random choice, because the command does not. */
    if (found.picked) {
        raft_sim_trace(sim, RAFT_SIM_WORLD, 0, "picked %s", raft_check_names(*set).text);
    }
    return *set != 0 || raft_story_fail(story, "the selection matches no node");
}

bool raft_story_node(struct raft_story *story, const char *word, raft_id *id)
{
    raft_story_set set;
    if (!raft_story_nodes(story, word, &set)) {
        return false;
    }

    *id = (raft_id)__builtin_ffsll((long long)set);
    return __builtin_popcountll(set) == 1 ||
           raft_story_fail(story, "%s selects several nodes, but exactly one is required", word);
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
    return *set != 0 || raft_story_fail(story, "the selection matches no node");
}

bool raft_story_link(struct raft_story *story, const char *word, raft_story_set *from,
                     raft_story_set *to, bool *both)
{
    struct raft_link_lists sides;
    if (strpbrk(word, ":>-") == nullptr || !raft_link_lists_read(&sides, word)) {
        return raft_story_fail(
            story, "invalid link \"%s\": expected n1:n2 (one way) or n1-n2 (both ways)", word);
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
    if (word != nullptr && (!raft_text_digits(&end, index) || *end != '^')) {
        return raft_story_fail(story, "expected index^term, got %s", word);
    }
    return word == nullptr || raft_story_number(story, end + 1, term);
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

        /* "1x2" is the term 1, two times. */
        if (good && *end == 'x') {
            end++;
            good = raft_text_digits(&end, &times);
        }

        if (!good || (*end != ',' && *end != '\0')) {
            return raft_story_fail(story, "expected terms (1,1,2 or 1x2,2), got %s", word);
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
    while (i < story->words_count && strchr(story->words[i], '=') == nullptr) {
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
    return nullptr;
}

bool raft_story_number_option(struct raft_story *story, const char *key, uint64_t *number)
{
    const char *word = raft_story_value(story, key);
    return word == nullptr || raft_story_number(story, word, number);
}

bool raft_story_duration_option(struct raft_story *story, const char *key, raft_time *duration)
{
    const char *word = raft_story_value(story, key);
    return word == nullptr || raft_story_duration(story, word, duration);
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
