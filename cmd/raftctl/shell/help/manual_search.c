/* SPDX-License-Identifier: MIT */
#include "help/manual_search.h"

#include <ctype.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "command/command.h"
#include "help/manual_words.h"
#include "output/print.h"

enum { SECTIONS_MAX = 1024 };
enum { NEAR_WORDS_MAX = 2 }; /* between two words of the query that count as a phrase */

/* The parameters of BM25: k1, b, and the length of an average section in stems. */
static const double saturation = 1.2;
static const double length_effect = 0.6;
static const double usual_length = 110;

/* What a word of the query adds to the score, in units of one mention in an average section. */
static const double title_weight = 1.6;
static const double context_weight = 0.5;
static const double phrase_weight = 0.7;

/* A section must have this share of the query, in which a rare word counts more. */
static const double coverage_min = 0.45;
static const double context_coverage = 0.4; /* of a word that only the page or the chapter has */

/* How one word of the query occurs in a section. Each value is 0 if it does not occur there. */
struct occurrence {
    double title;    /* how well the best word of the title matches, up to 1 */
    double context;  /* the same for the page's name and the heading of the chapter */
    double mentions; /* in the text */
    double phrases;  /* mentions close to another word of the query */
};

struct candidate {
    struct manual_section section;
    struct occurrence words[MANUAL_TERMS_MAX];
    size_t length;    /* of the text, in stems */
    double title_fit; /* the share of a title that the query makes up, if that has all its words */
    double score;
};

struct manual_search {
    struct manual_query query;
    enum manual_scope scope;
    double rarities[MANUAL_TERMS_MAX]; /* the inverse document frequency of each word */
    size_t seen_at[MANUAL_TERMS_MAX];  /* the position of each word's last mention; 0 = none */
    struct candidate candidates[SECTIONS_MAX];
    size_t count;
};

/* Writes how well a short text matches each word of the query, and returns its number of stems. */
static size_t match_text(const struct manual_query *query, const char *text,
                         double matches[MANUAL_TERMS_MAX])
{
    memset(matches, 0, MANUAL_TERMS_MAX * sizeof matches[0]);

    size_t length = 0;
    for (char stem[MANUAL_WORD_BYTES]; manual_read_stem(&text, stem); length++) {
        for (size_t i = 0; i < query->count; i++) {
            matches[i] = fmax(matches[i], manual_match_term(&query->terms[i], stem));
        }
    }
    return length;
}

static void read_title(const struct manual_query *query, const char *title,
                       struct candidate *candidate)
{
    double matches[MANUAL_TERMS_MAX];
    size_t length = match_text(query, title, matches);

    double sum = 0;
    double worst = 1;
    for (size_t i = 0; i < query->count; i++) {
        sum += matches[i];

        /* A title need not have the number in a query such as "exit code 11". */
        if (!isdigit((unsigned char)query->terms[i].stem[0])) {
            worst = fmin(worst, matches[i]);
        }
    }
    if (sum == 0) {
        return;
    }

    /* One word of a long title says less about the section than the whole of a short one. */
    double fit = fmin(1, sum / (double)length);
    for (size_t i = 0; i < query->count; i++) {
        struct occurrence *word = &candidate->words[i];
        word->title = fmax(word->title, matches[i] * (1 + fit) / 2);
    }

    if (worst == 1) {
        candidate->title_fit = fmax(candidate->title_fit, fit);
    }
}

static void read_index_terms(const struct manual_query *query, char *terms,
                             struct candidate *candidate)
{
    for (const char *term; (term = strsep(&terms, ",")) != nullptr;) {
        read_title(query, term, candidate);
    }
}

static void read_context(const struct manual_query *query, const char *text,
                         struct candidate *candidate)
{
    double matches[MANUAL_TERMS_MAX];
    (void)match_text(query, text, matches); /* The length of the context does not matter. */
    for (size_t i = 0; i < query->count; i++) {
        candidate->words[i].context = fmax(candidate->words[i].context, matches[i]);
    }
}

static void note_mention(struct manual_search *search, size_t term, double match,
                         struct candidate *candidate)
{
    candidate->words[term].mentions += match;
    search->seen_at[term] = candidate->length;

    for (size_t other = 0; other < search->query.count; other++) {
        size_t distance = candidate->length - search->seen_at[other];
        if (search->seen_at[other] != 0 && distance > 0 && distance <= NEAR_WORDS_MAX) {
            candidate->words[term].phrases += match;
            candidate->words[other].phrases += match;
        }
    }
}

static void read_text(struct manual_search *search, const char *line, struct candidate *candidate)
{
    for (char stem[MANUAL_WORD_BYTES]; manual_read_stem(&line, stem);) {
        candidate->length++;
        for (size_t i = 0; i < search->query.count; i++) {
            double match = manual_match_term(&search->query.terms[i], stem);
            if (match > 0) {
                note_mention(search, i, match, candidate);
            }
        }
    }
}

static struct candidate *begin_section(struct manual_search *search,
                                       const struct manual_section *section, const char *chapter)
{
    struct candidate *candidate = &search->candidates[search->count++];
    *candidate = (struct candidate){.section = *section};
    memset(search->seen_at, 0, sizeof search->seen_at);

    read_title(&search->query, section->heading, candidate);
    read_context(&search->query, section->page.name, candidate);
    read_context(&search->query, chapter, candidate);

    /* The manual omits a command's summary, which says best what the command is for. */
    const struct command *command = manual_section_command(section);
    if (command != nullptr) {
        read_title(&search->query, command->summary, candidate);
    }
    return candidate;
}

static void read_page(struct manual_search *search, const struct manual_page *page)
{
    static const char index_mark[] = "<!-- help:";

    FILE *file = manual_open_page(page, "manual", "md");
    if (file == nullptr) {
        return;
    }

    struct manual_section section = {.page = *page};
    struct candidate *candidate = begin_section(search, &section, "");
    char chapter[MANUAL_HEADING_BYTES] = "";
    char line[MANUAL_LINE_BYTES];
    for (int number = 1; search->count < SECTIONS_MAX && manual_read_line(file, line); number++) {
        if (number == MANUAL_SUMMARY_LINE) {
            read_title(&search->query, line, candidate);
        } else if (manual_read_heading(line, &section)) {
            if (section.level == MANUAL_CHAPTER_LEVEL) {
                raft_text_format(chapter, sizeof chapter, "%s", section.heading);
            }
            candidate = begin_section(search, &section, chapter);
        } else if (raft_text_starts_with(line, index_mark)) {
            read_index_terms(&search->query, line + strlen(index_mark), candidate);
        } else if (search->scope == MANUAL_TEXT) {
            read_text(search, line, candidate);
        }
    }
    fclose(file);
}

/* Returns how much of a word of the query a section has, from 0 to 1. */
static double measure_presence(const struct occurrence *word)
{
    if (word->mentions > 0 || word->title > 0) {
        return 1;
    }
    return word->context * context_coverage;
}

static void measure_rarities(struct manual_search *search)
{
    for (size_t i = 0; i < search->query.count; i++) {
        double sections = 0;
        for (size_t c = 0; c < search->count; c++) {
            const struct occurrence *word = &search->candidates[c].words[i];
            sections += fmin(1, word->mentions + word->title);
        }

        search->rarities[i] = log(1 + ((double)search->count - sections + 0.5) / (sections + 0.5));
    }
}

/* These sections only point to others. */
static bool is_signpost(const struct manual_section *section)
{
    return strcmp(section->heading, "Contents") == 0 || strcmp(section->heading, "See also") == 0;
}

static double saturate(double count, size_t length)
{
    double relative = 1 - length_effect + length_effect * (double)length / usual_length;
    return count * (saturation + 1) / (count + saturation * relative);
}

/* Returns 0 for a section that is no answer. */
static double score_candidate(const struct manual_search *search, const struct candidate *candidate)
{
    double score = 0;
    double covered = 0;
    double total = 0;
    for (size_t i = 0; i < search->query.count; i++) {
        const struct occurrence *word = &candidate->words[i];
        double rarity = search->rarities[i];
        score += rarity * (saturate(word->mentions, candidate->length) +
                           phrase_weight * saturate(word->phrases, candidate->length) +
                           title_weight * word->title + context_weight * word->context);

        total += rarity;
        covered += rarity * measure_presence(word);
    }

    if (total == 0 || covered < coverage_min * total) {
        return 0;
    }
    return score * (covered / total) * candidate->section.page.weight;
}

static int compare_numbers(double a, double b)
{
    if (a == b) {
        return 0;
    }
    return a > b ? -1 : 1;
}

/* Puts the best candidate first. Of two equal ones, that is the earlier in the manual. */
static int compare_candidates(const void *left, const void *right)
{
    const struct candidate *a = *(const struct candidate *const *)left;
    const struct candidate *b = *(const struct candidate *const *)right;

    int order = compare_numbers(a->title_fit * a->section.page.weight,
                                b->title_fit * b->section.page.weight);
    if (order != 0) {
        return order;
    }

    order = compare_numbers(a->score, b->score);
    if (order != 0) {
        return order;
    }
    return a < b ? -1 : 1;
}

static void choose_hits(struct manual_search *search, struct manual_hits *hits)
{
    const struct candidate *ranking[SECTIONS_MAX];
    size_t count = 0;
    for (size_t i = 0; i < search->count; i++) {
        struct candidate *candidate = &search->candidates[i];
        if (is_signpost(&candidate->section)) {
            continue;
        }
        if (search->scope == MANUAL_TITLES && candidate->title_fit == 0) {
            continue;
        }

        candidate->score = score_candidate(search, candidate);
        if (candidate->score > 0) {
            ranking[count++] = candidate;
        }
    }

    qsort((void *)ranking, count, sizeof(const struct candidate *), compare_candidates);
    for (; hits->count < count && hits->count < MANUAL_HITS_MAX; hits->count++) {
        hits->sections[hits->count] = ranking[hits->count]->section;
    }
    hits->is_exact = count > 0 && ranking[0]->title_fit >= 1;
}

/* The JSON page names every command but explains none, so a query must name it. */
static bool is_relevant(const struct manual_query *query, const struct manual_page *page)
{
    return strcmp(page->name, "raftctl-json") != 0 || manual_has_term(query, "json");
}

void manual_find(const char *words, enum manual_scope scope, struct manual_hits *hits)
{
    *hits = (struct manual_hits){.count = 0};
    struct manual_search *search = calloc(1, sizeof *search);
    if (search == nullptr) {
        return;
    }

    search->scope = scope;
    manual_read_query(words, &search->query);

    struct manual manual;
    manual_list_pages(&manual);
    for (size_t i = 0; i < manual.count && search->count < SECTIONS_MAX; i++) {
        if (is_relevant(&search->query, &manual.pages[i])) {
            read_page(search, &manual.pages[i]);
        }
    }

    measure_rarities(search);
    choose_hits(search, hits);
    free(search);
}

void manual_list_hits(const struct manual_hits *hits, size_t first, char *text, size_t bytes)
{
    for (size_t i = first; i < hits->count; i++) {
        char topic[MANUAL_TOPIC_BYTES];
        manual_write_section_topic(&hits->sections[i], topic);

        char line[MANUAL_LINE_BYTES];
        raft_text_format(line, sizeof line, "  see: raftctl help %s\n", topic);
        if (strstr(text, line) == nullptr) {
            append(text, bytes, "%s", line);
        }
    }
}

/* Prints "| a | b | c |" as "a: b. c", if its first cell mentions the word. */
static void print_row(const struct manual_query *query, char *row)
{
    char text[MANUAL_LINE_BYTES] = "";
    char *rest = row + 1;
    for (int i = 0; rest != nullptr; i++) {
        const char *cell = strsep(&rest, "|");
        double matches[MANUAL_TERMS_MAX];
        if (i == 0 && (match_text(query, cell, matches) == 0 || matches[0] == 0)) {
            return;
        }

        /* Each cell has a space at both ends. */
        if (strlen(cell) > 2) {
            raft_text_join(text, sizeof text, i == 1 ? ": " : ". ", "%.*s", (int)strlen(cell) - 2,
                           cell + 1);
        }
    }
    print_wrapped(text, 0);
}

void manual_print_rows(const char *page_name, const char *word)
{
    struct manual_query query;
    manual_read_query(word, &query);

    struct manual_page page = {.section = '7'};
    raft_text_format(page.name, sizeof page.name, "%s", page_name);

    FILE *file = manual_open_page(&page, "manual", "md");
    if (file == nullptr) {
        return;
    }

    for (char line[MANUAL_LINE_BYTES]; manual_read_line(file, line);) {
        if (line[0] == '|') {
            print_row(&query, line);
        }
    }
    fclose(file);
}
