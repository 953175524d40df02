/* SPDX-License-Identifier: MIT */
#include "help/manual.h"

#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "base/text.h"
#include "help/pager.h"
#include "output/print.h"

enum { NAME_COLUMNS = 23 };
enum { FOOTER_LINES = 6 }; /* below a section: the related sections, and the shell's prompt */

static void print_summary(const struct manual *manual, const struct manual_page *page)
{
    FILE *file = manual_open_page(page, "manual", "md");
    if (file == nullptr) {
        return;
    }

    char summary[MANUAL_LINE_BYTES] = "";
    int lines = 0;
    while (lines < MANUAL_SUMMARY_LINE && manual_read_line(file, summary)) {
        lines++;
    }
    fclose(file);

    char topic[MANUAL_NAME_BYTES];
    manual_write_topic(manual, page, topic);
    print_wrapped(summary, printf("  %-*s  ", NAME_COLUMNS, topic));
}

void manual_print_index(void)
{
    struct manual manual;
    manual_list_pages(&manual);

    for (size_t i = 0; i < manual.count; i++) {
        const struct manual_page *page = &manual.pages[i];
        if (i == 0 || page->part != page[-1].part) {
            printf("\n%s (raftctl help PAGE)\n", page->part->heading);
        }
        print_summary(&manual, page);
    }
}

static bool is_called(const struct manual_page *page, const char *name)
{
    char full[2 * MANUAL_NAME_BYTES];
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

/* Opens the formatted text of a page for a terminal, and otherwise its Markdown. */
static FILE *open_for_reader(const struct manual_page *page)
{
    FILE *file = isatty(STDOUT_FILENO) ? manual_open_page(page, "manual-text", "txt") : nullptr;
    return file != nullptr ? file : manual_open_page(page, "manual", "md");
}

static bool show_page(const struct manual_page *page)
{
    FILE *file = open_for_reader(page);
    if (file == nullptr) {
        return false;
    }

    pager_show(file);
    fclose(file);
    return true;
}

/* Copies a section with its subsections, and returns the number of lines. */
static size_t copy_section(const struct manual_section *wanted, FILE *from, FILE *to)
{
    struct manual_section current = {.number = 0};
    size_t lines = 0;
    for (char line[MANUAL_LINE_BYTES]; manual_read_line(from, line);) {
        bool is_heading = manual_read_heading(line, &current);
        if (is_heading && current.number > wanted->number && current.level <= wanted->level) {
            break;
        }

        if (current.number >= wanted->number && !raft_text_starts_with(line, "<!--")) {
            fprintf(to, "%s\n", line);
            lines++;
        }
    }
    return lines;
}

/* Writes the text for the pager to `copy`, and returns whether it exceeds the terminal. */
static bool needs_pager(const struct manual_section *section, FILE *page, FILE *copy)
{
    struct winsize size = {.ws_row = 0};
    fprintf(copy, "From %s(%c):\n\n", section->page.name, section->page.section);
    size_t lines = copy_section(section, page, copy);
    rewind(page);
    return ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) == 0 && lines + FOOTER_LINES > size.ws_row;
}

bool manual_show_section(const struct manual_section *section, const char *footer)
{
    FILE *page = open_for_reader(&section->page);
    if (page == nullptr) {
        return false;
    }

    FILE *copy = isatty(STDOUT_FILENO) ? tmpfile() : nullptr;
    if (copy != nullptr && needs_pager(section, page, copy)) {
        rewind(copy);
        pager_show(copy);
    } else {
        (void)copy_section(section, page, stdout); /* Its length does not matter. */
    }

    if (copy != nullptr) {
        fclose(copy);
    }
    fclose(page);

    /* The footer follows the pager, so that its commands stay on the screen. */
    fputs(footer, stdout);
    return true;
}

static bool find_section(const char *heading, struct manual_section *section)
{
    FILE *file = manual_open_page(&section->page, "manual", "md");
    if (file == nullptr) {
        return false;
    }

    char wanted[MANUAL_HEADING_BYTES];
    manual_write_anchor(heading, wanted);

    bool is_found = false;
    for (char line[MANUAL_LINE_BYTES]; !is_found && manual_read_line(file, line);) {
        if (manual_read_heading(line, section)) {
            char anchor[MANUAL_HEADING_BYTES];
            manual_write_anchor(section->heading, anchor);
            is_found = strcmp(anchor, wanted) == 0;
        }
    }

    fclose(file);
    return is_found;
}

bool manual_show(const char *topic)
{
    char name[MANUAL_NAME_BYTES];
    size_t length = strcspn(topic, " #");
    raft_text_format(name, sizeof name, "%.*s", (int)length, topic);

    struct manual manual;
    manual_list_pages(&manual);
    for (size_t i = 0; i < manual.count; i++) {
        struct manual_section section = {.page = manual.pages[i]};
        if (!is_called(&section.page, name)) {
            continue;
        }

        if (topic[length] == '\0') {
            return show_page(&section.page);
        }
        if (find_section(topic + length + 1, &section)) {
            return manual_show_section(&section, "");
        }
    }
    return false;
}
