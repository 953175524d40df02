/* SPDX-License-Identifier: MIT */
#include "manual_pages.h"

#include <dirent.h>
#include <fnmatch.h>
#include <stdlib.h>
#include <string.h>

#include "common/node_program.h"
#include "common/print.h"

/* Add each new page to one of these parts. The last part collects those that were forgotten. */
static const struct manual_part parts[] = {
    {"The manual",
     3,
     {"raftctl-guide.7", "raftctl-install.7", "raftctl-dashboard.7", "raftctl-experiments.7",
      "raftctl-faults.7", "raftctl-testing.7"}},
    {"Further topics",
     2,
     {"raftctl-own-nodes.7", "raftctl-servers.7", "raftctl-chaos.7", "raftctl-time.7",
      "raftctl-lab.7", "raftctl-design.7", "raftctl-guarantees.7", "raftctl-features.7"}},
    {"Reference",
     1,
     {"raftctl.1", "raftctl-json.7", "raftctl-story.7", "raftctl-cluster.5", "raftctl-recipes.7",
      "raftctl-reference.7"}},
    {"Running a service",
     2,
     {"raftctl-hosts.7", "raftctl-rest.7", "raftnode.8", "raftctl-security.7",
      "raftctl-troubleshooting.7"}},
    {"Libraries", 1, {"raftctl-embed.7", "raftctl-node.3", "raftctl.3", "raftctl-test.3"}},
    {"Other pages", 1, {NULL}},
};

static void place_page(struct manual_page *page)
{
    char name[2 * MANUAL_NAME_BYTES];
    raft_text_format(name, sizeof name, "%s.%c", page->name, page->section);

    for (size_t i = 0; i < sizeof parts / sizeof parts[0]; i++) {
        page->part = &parts[i];
        for (page->place = 0; parts[i].pages[page->place] != NULL; page->place++) {
            if (strcmp(parts[i].pages[page->place], name) == 0) {
                return;
            }
        }
    }
}

static int compare_pages(const void *left, const void *right)
{
    const struct manual_page *a = left;
    const struct manual_page *b = right;
    if (a->part != b->part) {
        return a->part < b->part ? -1 : 1;
    }
    if (a->place != b->place) {
        return a->place < b->place ? -1 : 1;
    }
    return strcmp(a->name, b->name);
}

void manual_list_pages(struct manual *manual)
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
    while (manual->count < MANUAL_PAGES_MAX && (entry = readdir(directory)) != NULL) {
        if (fnmatch("raft*.[1-8].md", entry->d_name, 0) == 0) {
            struct manual_page *page = &manual->pages[manual->count++];
            size_t length = strlen(entry->d_name) - strlen(".N.md");
            raft_text_format(page->name, sizeof page->name, "%.*s", (int)length, entry->d_name);
            page->section = entry->d_name[length + 1];
            place_page(page);
        }
    }
    closedir(directory);

    qsort(manual->pages, manual->count, sizeof manual->pages[0], compare_pages);
}

FILE *manual_open_page(const struct manual_page *page, const char *directory, const char *extension)
{
    char path[PATH_MAX];
    if (!find_installed("../share/raftctl", path, sizeof path)) {
        return NULL;
    }

    append(path, sizeof path, "/%s/%s.%c.%s", directory, page->name, page->section, extension);
    return fopen(path, "re");
}

bool manual_read_line(FILE *file, char line[MANUAL_LINE_BYTES])
{
    if (fgets(line, MANUAL_LINE_BYTES, file) == NULL) {
        return false;
    }
    line[strcspn(line, "\n")] = '\0';
    return true;
}

void manual_write_topic(const struct manual *manual, const struct manual_page *page,
                        char topic[MANUAL_NAME_BYTES])
{
    raft_text_format(topic, MANUAL_NAME_BYTES, "%s", page->name);

    /* raftctl(3) needs its section, because the name alone opens raftctl(1). */
    for (const struct manual_page *earlier = manual->pages; earlier < page; earlier++) {
        if (strcmp(earlier->name, page->name) == 0) {
            append(topic, MANUAL_NAME_BYTES, ".%c", page->section);
            return;
        }
    }
}
