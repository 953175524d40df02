/* SPDX-License-Identifier: MIT */
#include "manual.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/text.h"
#include "common/print.h"
#include "manual_pages.h"
#include "pager.h"

enum { NAME_COLUMNS = 23 };

static void print_summary(const struct manual *manual, const struct manual_page *page)
{
    FILE *file = manual_open_page(page, "manual", "md");
    if (file == NULL) {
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
        if (i == 0) {
            printf("\n%s (raftctl help PAGE)\n", page->part->heading);
        } else if (page->part != page[-1].part) {
            printf("%s\n", page->part->heading);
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

static bool show_page(const struct manual_page *page)
{
    bool is_terminal = isatty(STDOUT_FILENO) != 0;
    FILE *file = is_terminal ? manual_open_page(page, "manual-text", "txt") : NULL;
    if (file == NULL) {
        file = manual_open_page(page, "manual", "md");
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
    manual_list_pages(&manual);

    for (size_t i = 0; i < manual.count; i++) {
        if (is_called(&manual.pages[i], name)) {
            return show_page(&manual.pages[i]);
        }
    }
    return false;
}
