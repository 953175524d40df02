/* SPDX-License-Identifier: MIT */
#include "manual_search.h"

#include <ctype.h>
#include <string.h>

#include "common/command.h"
#include "common/print.h"
#include "manual_pages.h"

enum { WORDS_MAX = 8, WORD_BYTES = 48, HEADING_BYTES = 128, HITS_MAX = 5 };
enum { STEM_LENGTH_MIN = 3 };
enum { PART_LENGTH_MIN = 4 }; /* of a query that may match the start of a word in a title */
enum { GAP_WORDS_MAX = 4 };   /* other words between those of one mention */
enum { TITLE_SCORE = 1000 };  /* more than any number of mentions in one section */

struct manual_query {
    const char *text;
    enum manual_scope scope;
    char stems[WORDS_MAX][WORD_BYTES];
    size_t count;
};

/* Counts mentions in a text that is read line by line. Start with all members at 0. */
struct manual_tally {
    size_t position;           /* of the last word that was read, from 1 */
    size_t seen_at[WORDS_MAX]; /* for each stem of the query; 0 = not since the last mention */
    int mentions;
};

struct manual_hit {
    const struct manual_page *page;
    char heading[HEADING_BYTES]; /* "" = the beginning of the page */
    int score;
};

/* Reduces "writes", "writing" and "write" to one stem, which need not be a word. */
static void cut_ending(char *word)
{
    static const char *const endings[] = {"ing", "ed", "es", "e", "s"};
    static const char *const irregular[][2] = {
        {"lost", "los"}, {"loss", "los"}, {"written", "writ"}, {"frozen", "freez"}};

    for (size_t i = 0; i < sizeof irregular / sizeof irregular[0]; i++) {
        if (strcmp(word, irregular[i][0]) == 0) {
            raft_text_format(word, WORD_BYTES, "%s", irregular[i][1]);
            return;
        }
    }

    /* The last letter of "address" is no ending. */
    size_t length = strlen(word);
    if (length >= 2 && strcmp(word + length - 2, "ss") == 0) {
        return;
    }

    for (size_t i = 0; i < sizeof endings / sizeof endings[0]; i++) {
        size_t cut = strlen(endings[i]);
        if (length >= cut + STEM_LENGTH_MIN && strcmp(word + length - cut, endings[i]) == 0) {
            word[length - cut] = '\0';
            return;
        }
    }
}

/* Reads the stem of the next word, and moves *text behind that word. False at the end. */
static bool read_stem(const char **text, char stem[WORD_BYTES])
{
    const char *at = *text;
    while (*at != '\0' && !isalnum((unsigned char)*at)) {
        /* A reader does not see the target of a link. */
        at += raft_text_starts_with(at, "](") ? strcspn(at, ")") : 1;
    }

    size_t length = 0;
    for (; isalnum((unsigned char)*at); at++) {
        if (length < WORD_BYTES - 1) {
            stem[length++] = (char)tolower((unsigned char)*at);
        }
    }

    stem[length] = '\0';
    cut_ending(stem);
    *text = at;
    return length > 0;
}

static struct manual_query read_query(const char *words, enum manual_scope scope)
{
    struct manual_query query = {.text = words, .scope = scope};
    while (query.count < WORDS_MAX && read_stem(&words, query.stems[query.count])) {
        query.count++;
    }
    return query;
}

static bool has_seen_all(const struct manual_query *query, const struct manual_tally *tally)
{
    for (size_t i = 0; i < query->count; i++) {
        size_t distance = tally->position - tally->seen_at[i];
        if (tally->seen_at[i] == 0 || distance >= query->count + GAP_WORDS_MAX) {
            return false;
        }
    }
    return query->count > 0;
}

static void count_mentions(const struct manual_query *query, const char *line,
                           struct manual_tally *tally)
{
    for (char stem[WORD_BYTES]; read_stem(&line, stem);) {
        tally->position++;
        for (size_t i = 0; i < query->count; i++) {
            if (strcmp(stem, query->stems[i]) == 0) {
                tally->seen_at[i] = tally->position;
            }
        }

        if (has_seen_all(query, tally)) {
            *tally = (struct manual_tally){.mentions = tally->mentions + 1};
        }
    }
}

static bool is_mentioned(const struct manual_query *query, const char *line)
{
    struct manual_tally tally = {.mentions = 0};
    count_mentions(query, line, &tally);
    return tally.mentions > 0;
}

static int score_title(const struct manual_query *query, const char *title)
{
    const char *part = strcasestr(title, query->text);
    bool has_part = part != NULL && (part == title || !isalnum((unsigned char)part[-1])) &&
                    strlen(query->text) >= PART_LENGTH_MIN;
    return has_part || is_mentioned(query, title) ? TITLE_SCORE : 0;
}

/* Keeps the better of two sections. Of two equal ones, the earlier stays. */
static void finish_section(struct manual_hit section, int mentions, struct manual_hit *best)
{
    /* The list of contents only repeats the headings. */
    if (strcmp(section.heading, "Contents") == 0) {
        return;
    }

    section.score += mentions * section.page->part->weight;
    if (section.score > best->score) {
        *best = section;
    }
}

/* Returns the best section of a page. Its score is 0 if the page does not mention the query. */
static struct manual_hit search_page(const struct manual_query *query,
                                     const struct manual_page *page)
{
    struct manual_hit best = {.page = page};
    FILE *file = manual_open_page(page, "manual", "md");
    if (file == NULL) {
        return best;
    }

    struct manual_hit section = {.page = page};
    struct manual_tally tally = {.mentions = 0};
    char line[MANUAL_LINE_BYTES];
    for (int number = 1; manual_read_line(file, line); number++) {
        if (number == MANUAL_SUMMARY_LINE) {
            section.score = score_title(query, line);
        } else if (raft_text_starts_with(line, "##")) {
            finish_section(section, tally.mentions, &best);
            raft_text_format(section.heading, HEADING_BYTES, "%s", line + strspn(line, "# "));
            section.score = score_title(query, section.heading);
            tally = (struct manual_tally){.mentions = 0};
        } else if (query->scope == MANUAL_TEXT) {
            count_mentions(query, line, &tally);
        }
    }

    finish_section(section, tally.mentions, &best);
    fclose(file);
    return best;
}

static void rank_hit(struct manual_hit hit, struct manual_hit best[HITS_MAX])
{
    for (size_t i = 0; i < HITS_MAX; i++) {
        if (hit.score > best[i].score) {
            memmove(&best[i + 1], &best[i], (HITS_MAX - 1 - i) * sizeof best[0]);
            best[i] = hit;
            return;
        }
    }
}

static bool is_command_section(const struct manual_hit *hit)
{
    const struct command *command = command_find(hit->heading);
    return hit->page->section == '1' && command != NULL && strcmp(command->name, hit->heading) == 0;
}

static void write_reference(const struct manual *manual, const struct manual_hit *hit, char *line,
                            size_t bytes)
{
    char topic[MANUAL_NAME_BYTES];
    manual_write_topic(manual, hit->page, topic);
    if (hit->heading[0] == '\0') {
        raft_text_format(line, bytes, "  see: raftctl help %s\n", topic);
    } else if (is_command_section(hit)) {
        raft_text_format(line, bytes, "  see: raftctl help %s\n", hit->heading);
    } else {
        raft_text_format(line, bytes, "  see \"%s\" in: raftctl help %s\n", hit->heading, topic);
    }
}

void manual_search(const char *words, enum manual_scope scope, char *text, size_t bytes)
{
    const struct manual_query query = read_query(words, scope);
    struct manual_hit best[HITS_MAX] = {{.score = 0}};
    struct manual manual;
    manual_list_pages(&manual);
    for (size_t i = 0; i < manual.count; i++) {
        rank_hit(search_page(&query, &manual.pages[i]), best);
    }

    for (size_t i = 0; i < HITS_MAX && best[i].score > 0; i++) {
        char line[MANUAL_LINE_BYTES];
        write_reference(&manual, &best[i], line, sizeof line);
        if (strstr(text, line) == NULL) {
            append(text, bytes, "%s", line);
        }
    }
}

/* Prints "| a | b | c |" as "a: b. c", if its first cell mentions the query. */
static void print_row(const struct manual_query *query, char *row)
{
    char text[MANUAL_LINE_BYTES] = "";
    char *rest = row + 1;
    for (int i = 0; rest != NULL; i++) {
        const char *cell = strsep(&rest, "|");
        if (i == 0 && !is_mentioned(query, cell)) {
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

void manual_print_rows(const char *page_name, const char *words)
{
    const struct manual_query query = read_query(words, MANUAL_TEXT);
    struct manual_page page = {.section = '7'};
    raft_text_format(page.name, sizeof page.name, "%s", page_name);

    FILE *file = manual_open_page(&page, "manual", "md");
    if (file == NULL) {
        return;
    }

    for (char line[MANUAL_LINE_BYTES]; manual_read_line(file, line);) {
        if (line[0] == '|') {
            print_row(&query, line);
        }
    }
    fclose(file);
}
