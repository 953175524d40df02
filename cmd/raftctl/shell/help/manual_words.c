/* SPDX-License-Identifier: MIT */
#include "help/manual_words.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "base/text.h"

enum { STEM_LENGTH_MIN = 3 };
static const double synonym_match = 0.6;

/* These words occur in any question. The list is sorted, for bsearch. */
static const char *const fillers[] = {
    "a",      "about", "an",    "and",     "are",   "as",    "at",   "be",  "by",   "can",     "do",
    "does",   "for",   "from",  "have",    "how",   "i",     "if",   "in",  "into", "is",      "it",
    "its",    "make",  "me",    "mean",    "my",    "of",    "on",   "or",  "our",  "raftctl", "s",
    "should", "so",    "that",  "the",     "their", "there", "this", "to",  "want", "was",     "we",
    "what",   "when",  "where", "whether", "which", "why",   "with", "you", "your"};

/* Each row has the words that users choose for one thing. */
static const char *const synonyms[] = {
    "add grow join scale expand",
    "application app client service",
    "authentication auth token password access secure",
    "benchmark bench throughput performance measure",
    "browser web gui",
    "change set edit adjust tune configure",
    "ci github workflow pipeline",
    "clock skew drift",
    "container docker podman",
    "crash kill die",
    "dashboard tui ui",
    "delete remove wipe erase destroy clean cleanup reset",
    "deploy production systemd",
    "directory folder path location",
    "encryption encrypt tls ssl",
    "fault failure",
    "heal undo repair",
    "host machine",
    "keyboard shortcut keybinding hotkey",
    "kubernetes k8s",
    "latency delay slow",
    "list show print view display see",
    "loss drop",
    "monitoring metrics prometheus grafana",
    "node member voter",
    "own custom",
    "partition netsplit isolate split disconnect cut",
    "pause suspend sigstop hang",
    "reproduce replay repeat deterministic",
    "restore recover",
    "settings config configuration",
    "stop shutdown teardown down",
    "sync fsync",
    "test check verify",
    "transfer handover stepdown",
    "upgrade update",
    "write put store",
};

/* Removes the first of these endings that leaves a long enough stem. The list ends with nullptr. */
static void cut_ending(char *word, const char *const *endings)
{
    size_t length = strlen(word);
    for (; *endings != nullptr; endings++) {
        size_t cut = strlen(*endings);
        if (length >= cut + STEM_LENGTH_MIN && strcmp(word + length - cut, *endings) == 0) {
            word[length - cut] = '\0';
            return;
        }
    }
}

/* Reduces "elects", "elected" and "elections" to one stem, which need not be a word. */
static void reduce_to_stem(char *word)
{
    static const char *const irregular[][2] = {{"lost", "los"},        {"written", "writ"},
                                               {"frozen", "freez"},    {"timing", "timing"},
                                               {"setting", "setting"}, {"settings", "setting"}};

    for (size_t i = 0; i < sizeof irregular / sizeof irregular[0]; i++) {
        if (strcmp(word, irregular[i][0]) == 0) {
            raft_text_format(word, MANUAL_WORD_BYTES, "%s", irregular[i][1]);
            return;
        }
    }

    cut_ending(word, (const char *const[]){"s", nullptr});
    cut_ending(word, (const char *const[]){"ing", "ed", nullptr});
    cut_ending(word, (const char *const[]){"ation", "ion", "ment", "ability", "able", "ate", "at",
                                           nullptr});
    cut_ending(word, (const char *const[]){"ie", "e", "y", "i", nullptr});

    /* "stopped" has lost its ending, but still has one letter more than "stop". */
    size_t length = strlen(word);
    if (length > STEM_LENGTH_MIN && isalpha((unsigned char)word[0]) &&
        word[length - 1] == word[length - 2]) {
        word[length - 1] = '\0';
    }
}

static int compare_words(const void *word, const void *item)
{
    return strcmp(word, *(const char *const *)item);
}

static bool is_filler(const char *word)
{
    size_t count = sizeof fillers / sizeof fillers[0];
    return bsearch(word, fillers, count, sizeof fillers[0], compare_words) != nullptr;
}

static bool read_word(const char **text, char word[MANUAL_WORD_BYTES])
{
    const char *at = *text;
    while (*at != '\0' && !isalnum((unsigned char)*at)) {
        /* A reader does not see the target of a link. */
        at += at[0] == ']' && at[1] == '(' ? strcspn(at, ")") : 1;
    }

    size_t length = 0;
    for (; isalnum((unsigned char)*at); at++) {
        if (length < MANUAL_WORD_BYTES - 1) {
            word[length++] = (char)tolower((unsigned char)*at);
        }
    }

    word[length] = '\0';
    *text = at;
    return length > 0;
}

bool manual_read_stem(const char **text, char stem[MANUAL_WORD_BYTES])
{
    while (read_word(text, stem)) {
        if (!is_filler(stem)) {
            reduce_to_stem(stem);
            return true;
        }
    }
    return false;
}

static bool has_stem(const char *text, const char *wanted)
{
    for (char stem[MANUAL_WORD_BYTES]; manual_read_stem(&text, stem);) {
        if (strcmp(stem, wanted) == 0) {
            return true;
        }
    }
    return false;
}

static void find_synonyms(struct manual_term *term)
{
    for (size_t i = 0; i < sizeof synonyms / sizeof synonyms[0]; i++) {
        const char *row = synonyms[i];
        if (!has_stem(row, term->stem)) {
            continue;
        }

        while (term->synonyms_count < MANUAL_SYNONYMS_MAX &&
               manual_read_stem(&row, term->synonyms[term->synonyms_count])) {
            term->synonyms_count++;
        }
    }
}

bool manual_has_term(const struct manual_query *query, const char *stem)
{
    for (size_t i = 0; i < query->count; i++) {
        if (strcmp(query->terms[i].stem, stem) == 0) {
            return true;
        }
    }
    return false;
}

void manual_read_query(const char *words, struct manual_query *query)
{
    *query = (struct manual_query){.count = 0};
    while (query->count < MANUAL_TERMS_MAX) {
        struct manual_term *term = &query->terms[query->count];
        if (!manual_read_stem(&words, term->stem)) {
            return;
        }

        if (!manual_has_term(query, term->stem)) {
            find_synonyms(term);
            query->count++;
        }
    }
}

double manual_match_term(const struct manual_term *term, const char *stem)
{
    if (strcmp(term->stem, stem) == 0) {
        return 1;
    }

    for (size_t i = 0; i < term->synonyms_count; i++) {
        if (strcmp(term->synonyms[i], stem) == 0) {
            return synonym_match;
        }
    }
    return 0;
}
