/* SPDX-License-Identifier: MIT */
#include "manual.h"

#include <ctype.h>
#include <dirent.h>
#include <fnmatch.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/node_program.h"
#include "common/print.h"
#include "pager.h"

enum { PAGES_MAX = 64, NAME_BYTES = 64, LINE_BYTES = 1024 };
enum { NAME_COLUMNS = 23, SUMMARY_LINE = 3, SECTIONS_MAX = 5 };

struct manual_page {
    char name[NAME_BYTES]; /* "raftctl-guide" */
    char section;          /* '7' */
};

struct manual {
    struct manual_page pages[PAGES_MAX]; /* sorted by name, then by section */
    size_t count;
};

static int compare_pages(const void *left, const void *right)
{
    const struct manual_page *a = left;
    const struct manual_page *b = right;
    int order = strcmp(a->name, b->name);
    return order != 0 ? order : a->section - b->section;
}

/* The list is empty if the manual is not installed. */
static void list_pages(struct manual *manual)
{
    char path[PATH_MAX];
    manual->count = 0;
    if (!find_installed("../share/raftctl/manual", path, sizeof path)) {
        return;
    }

    DIR *directory = opendir(path);
    if (directory == NULL) {
        return;
    }

    const struct dirent *entry;
    while (manual->count < PAGES_MAX && (entry = readdir(directory)) != NULL) {
        if (fnmatch("raft*.[1-8].md", entry->d_name, 0) == 0) {
            struct manual_page *page = &manual->pages[manual->count++];
            size_t length = strlen(entry->d_name) - strlen(".N.md");
            raft_text_format(page->name, sizeof page->name, "%.*s", (int)length, entry->d_name);
            page->section = entry->d_name[length + 1];
        }
    }
    closedir(directory);

    qsort(manual->pages, manual->count, sizeof manual->pages[0], compare_pages);
}

static FILE *open_page(const struct manual_page *page, const char *directory, const char *extension)
{
    char path[PATH_MAX];
    if (!find_installed("../share/raftctl", path, sizeof path)) {
        return NULL;
    }

    append(path, sizeof path, "/%s/%s.%c.%s", directory, page->name, page->section, extension);
    return fopen(path, "re");
}

/* Writes the argument of `help` that opens a page. raftctl(3) needs its section, because
 * raftctl(1) has the same name. */
static void write_topic(const struct manual *manual, size_t index, char topic[NAME_BYTES])
{
    const struct manual_page *page = &manual->pages[index];
    raft_text_format(topic, NAME_BYTES, "%s", page->name);
    if (index > 0 && strcmp(manual->pages[index - 1].name, page->name) == 0) {
        append(topic, NAME_BYTES, ".%c", page->section);
    }
}

static bool read_line(FILE *file, char line[LINE_BYTES])
{
    if (fgets(line, LINE_BYTES, file) == NULL) {
        return false;
    }
    line[strcspn(line, "\n")] = '\0';
    return true;
}

void manual_print_index(void)
{
    struct manual manual;
    list_pages(&manual);

    for (size_t i = 0; i < manual.count; i++) {
        FILE *file = open_page(&manual.pages[i], "manual", "md");
        if (file == NULL) {
            continue;
        }

        char summary[LINE_BYTES] = "";
        int lines = 0;
        while (lines < SUMMARY_LINE && read_line(file, summary)) {
            lines++;
        }
        fclose(file);

        char topic[NAME_BYTES];
        write_topic(&manual, i, topic);
        print_wrapped(summary, printf("  %-*s  ", NAME_COLUMNS, topic));
    }
}

/* An empty heading refers to the whole page. */
static void add_reference(const struct manual *manual, size_t index, const char *heading,
                          char *text, size_t bytes)
{
    char topic[NAME_BYTES];
    write_topic(manual, index, topic);
    if (heading[0] == '\0') {
        append(text, bytes, "  see: raftctl help %s\n", topic);
    } else {
        append(text, bytes, "  see \"%s\" in: raftctl help %s\n", heading, topic);
    }
}

void manual_find_sections(const char *words, char *text, size_t bytes)
{
    struct manual manual;
    list_pages(&manual);

    int found = 0;
    for (size_t i = 0; i < manual.count; i++) {
        FILE *file = open_page(&manual.pages[i], "manual", "md");
        if (file == NULL) {
            continue;
        }

        char line[LINE_BYTES];
        for (int number = 1; found < SECTIONS_MAX && read_line(file, line); number++) {
            if (strcasestr(line, words) == NULL) {
                continue;
            }

            if (number == SUMMARY_LINE) {
                add_reference(&manual, i, "", text, bytes);
                found++;
            } else if (strncmp(line, "##", 2) == 0) {
                add_reference(&manual, i, line + strspn(line, "# "), text, bytes);
                found++;
            }
        }
        fclose(file);
    }
}

/* "tls" must not match inside of "shuttles". */
static bool has_word(const char *line, const char *word)
{
    for (const char *at = line; (at = strcasestr(at, word)) != NULL; at++) {
        bool begins = at == line || !isalnum((unsigned char)at[-1]);
        if (begins && !isalnum((unsigned char)at[strlen(word)])) {
            return true;
        }
    }
    return false;
}

/* Returns how many lines of a page contain the word, and the heading above the first one. */
static int search_page(const struct manual_page *page, const char *word, char heading[LINE_BYTES])
{
    FILE *file = open_page(page, "manual", "md");
    if (file == NULL) {
        return 0;
    }

    int count = 0;
    heading[0] = '\0';
    for (char line[LINE_BYTES]; read_line(file, line);) {
        if (count == 0 && strncmp(line, "##", 2) == 0) {
            raft_text_format(heading, LINE_BYTES, "%s", line + strspn(line, "# "));
        }
        if (has_word(line, word)) {
            count++;
        }
    }

    fclose(file);
    return count;
}

void manual_find_word(const char *word, char *text, size_t bytes)
{
    struct manual manual;
    int counts[PAGES_MAX] = {0};
    char heading[LINE_BYTES];
    list_pages(&manual);
    for (size_t i = 0; i < manual.count; i++) {
        counts[i] = search_page(&manual.pages[i], word, heading);
    }

    for (int found = 0; found < SECTIONS_MAX; found++) {
        size_t best = 0;
        for (size_t i = 1; i < manual.count; i++) {
            if (counts[i] > counts[best]) {
                best = i;
            }
        }
        if (counts[best] == 0) {
            return;
        }

        counts[best] = 0;
        (void)search_page(&manual.pages[best], word, heading); /* only for its heading */
        add_reference(&manual, best, heading, text, bytes);
    }
}

static bool is_called(const struct manual_page *page, const char *name)
{
    char full[2 * NAME_BYTES];
    bool has_prefix = strncmp(name, "raft", strlen("raft")) == 0;
    raft_text_format(full, sizeof full, "%s%s", has_prefix ? "" : "raftctl-", name);

    size_t length = strlen(page->name);
    if (strncmp(full, page->name, length) != 0) {
        return false;
    }

    const char *suffix = full + length;
    const char dotted[] = {'.', page->section, '\0'};
    const char bracketed[] = {'(', page->section, ')', '\0'};
    const char linked[] = {'.', page->section, '.', 'm', 'd', '\0'};
    return suffix[0] == '\0' || strcmp(suffix, dotted) == 0 || strcmp(suffix, bracketed) == 0 ||
           strcmp(suffix, linked) == 0;
}

static bool show_page(const struct manual_page *page)
{
    bool is_terminal = isatty(STDOUT_FILENO) != 0;
    FILE *file = is_terminal ? open_page(page, "manual-text", "txt") : NULL;
    if (file == NULL) {
        file = open_page(page, "manual", "md");
    }
    if (file == NULL) {
        return false;
    }

    pager_show(file);
    fclose(file);
    return true;
}

bool manual_show(const char *name)
{
    struct manual manual;
    list_pages(&manual);

    for (size_t i = 0; i < manual.count; i++) {
        if (is_called(&manual.pages[i], name)) {
            return show_page(&manual.pages[i]);
        }
    }
    return false;
}
