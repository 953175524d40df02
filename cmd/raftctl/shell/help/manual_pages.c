/* SPDX-License-Identifier: MIT */
#include "help/manual_pages.h"

#include <ctype.h>
#include <dirent.h>
#include <fnmatch.h>
#include <stdlib.h>
#include <string.h>

#include "children/node_program.h"
#include "command/command.h"
#include "output/print.h"

/* The weights of a match in a search: a tutorial is a better answer than a table. */
static constexpr double TUTORIAL = 1.15;
static constexpr double TOPIC = 1;
static constexpr double REFERENCE = 0.95;
static constexpr double LIBRARY = 0.8;

/* The three ways through the manual, each beginning with its first page, and the reference. Add
 * each new page to one of these parts. The last part collects those that were forgotten. */
static const struct manual_part parts[] = {
    {"Learn and experiment",
     {{"raftctl-guide.7", TUTORIAL},
      {"raftctl-install.7", TUTORIAL},
      {"raftctl-dashboard.7", TUTORIAL},
      {"raftctl-experiments.7", TUTORIAL},
      {"raftctl-faults.7", TUTORIAL},
      {"raftctl-time.7", TOPIC},
      {"raftctl-lab.7", TOPIC},
      {"raftctl-own-nodes.7", TOPIC},
      {"raftctl-design.7", TOPIC}}},
    {"Test and operate a server or an application",
     {{"raftctl-operations.7", TUTORIAL},
      {"raftctl-servers.7", TOPIC},
      {"raftctl-own-server.7", TOPIC},
      {"raftctl-replay.7", TOPIC},
      {"raftctl-testing.7", TUTORIAL},
      {"raftctl-applications.7", TOPIC},
      {"raftctl-chaos.7", TOPIC}}},
    {"Embed and deploy",
     {{"raftctl-embed.7", TOPIC},
      {"raftctl-hosts.7", TOPIC},
      {"raftctl-rest.7", TOPIC},
      {"raftctl-security.7", TOPIC},
      {"raftctl-troubleshooting.7", TOPIC}}},
    {"Reference",
     {{"raftctl.1", REFERENCE},
      {"raftctl-reference.7", REFERENCE},
      {"raftctl-guarantees.7", TOPIC},
      {"raftctl-features.7", TOPIC},
      {"raftctl-json.7", REFERENCE},
      {"raftctl-story.7", REFERENCE},
      {"raftctl-cluster.5", REFERENCE},
      {"raftctl-recipes.7", REFERENCE},
      {"raftctl-node.3", LIBRARY},
      {"raftctl.3", LIBRARY},
      {"raftctl-test.3", LIBRARY},
      {"raftnode.8", TOPIC}}},
    {.heading = "Other pages"},
};

static void place_page(struct manual_page *page)
{
    char name[2 * MANUAL_NAME_BYTES];
    raft_text_format(name, sizeof name, "%s.%c", page->name, page->section);

    page->weight = TOPIC;
    for (size_t i = 0; i < sizeof parts / sizeof parts[0]; i++) {
        page->part = &parts[i];
        for (page->place = 0; parts[i].pages[page->place].name != nullptr; page->place++) {
            if (strcmp(parts[i].pages[page->place].name, name) == 0) {
                page->weight = parts[i].pages[page->place].weight;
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
    if (directory == nullptr) {
        return;
    }

    const struct dirent *entry;
    while (manual->count < MANUAL_PAGES_MAX && (entry = readdir(directory)) != nullptr) {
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
        return nullptr;
    }

    append(path, sizeof path, "/%s/%s.%c.%s", directory, page->name, page->section, extension);
    return fopen(path, "re");
}

bool manual_read_line(FILE *file, char line[MANUAL_LINE_BYTES])
{
    if (fgets(line, MANUAL_LINE_BYTES, file) == nullptr) {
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
    for (size_t i = 0; i < manual->count; i++) {
        const struct manual_page *other = &manual->pages[i];
        if (strcmp(other->name, page->name) == 0 && other->section < page->section) {
            append(topic, MANUAL_NAME_BYTES, ".%c", page->section);
            return;
        }
    }
}

bool manual_read_heading(const char *line, struct manual_section *section)
{
    size_t level = strspn(line, "#");
    if (level < MANUAL_CHAPTER_LEVEL || line[level] != ' ') {
        return false;
    }

    raft_text_format(section->heading, sizeof section->heading, "%s", line + level + 1);
    section->level = level;
    section->number++;
    return true;
}

void manual_write_anchor(const char *heading, char anchor[MANUAL_HEADING_BYTES])
{
    size_t length = 0;
    for (; *heading != '\0' && length < MANUAL_HEADING_BYTES - 1; heading++) {
        if (*heading == ' ' || *heading == '-') {
            anchor[length++] = '-';
        } else if (isalnum((unsigned char)*heading) || *heading == '_') {
            anchor[length++] = (char)tolower((unsigned char)*heading);
        }
    }
    anchor[length] = '\0';
}

const struct command *manual_section_command(const struct manual_section *section)
{
    if (section->page.section != '1') {
        return nullptr;
    }

    const struct command *command = command_find(section->heading);
    if (command == nullptr || strcmp(command->name, section->heading) != 0) {
        return nullptr;
    }
    return command;
}

void manual_write_section_topic(const struct manual_section *section,
                                char topic[MANUAL_TOPIC_BYTES])
{
    static const char prefix[] = "raftctl-";

    if (manual_section_command(section) != nullptr) {
        raft_text_format(topic, MANUAL_TOPIC_BYTES, "%s", section->heading);
        return;
    }

    struct manual manual;
    char page[MANUAL_NAME_BYTES];
    manual_list_pages(&manual);
    manual_write_topic(&manual, &section->page, page);
    if (section->number == 0) {
        raft_text_format(topic, MANUAL_TOPIC_BYTES, "%s", page);
        return;
    }

    /* With a section after it, the short name of a page cannot be mistaken for a command. */
    char anchor[MANUAL_HEADING_BYTES];
    size_t skipped = raft_text_starts_with(page, prefix) ? strlen(prefix) : 0;
    manual_write_anchor(section->heading, anchor);
    raft_text_format(topic, MANUAL_TOPIC_BYTES, "%s %s", page + skipped, anchor);
}
