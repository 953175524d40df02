/* SPDX-License-Identifier: MIT
 *
 * The installed pages of the manual, in the order in which a new user should meet them.
 */
#ifndef RAFTCTL_MANUAL_PAGES_H
#define RAFTCTL_MANUAL_PAGES_H

#include <stddef.h>
#include <stdio.h>

struct command;

enum { MANUAL_PAGES_MAX = 64, MANUAL_NAME_BYTES = 64, MANUAL_LINE_BYTES = 1024 };
enum { MANUAL_HEADING_BYTES = 96, MANUAL_TOPIC_BYTES = MANUAL_NAME_BYTES + MANUAL_HEADING_BYTES };
enum { MANUAL_CHAPTER_LEVEL = 2 }; /* "## Heading" */
enum { MANUAL_SUMMARY_LINE = 3 };  /* the line of a page that states its purpose */

struct manual_part {
    const char *heading;
    struct {
        const char *name; /* with its section; nullptr ends the list */
        double weight;
    } pages[16];
};

struct manual_page {
    char name[MANUAL_NAME_BYTES];   /* "raftctl-guide" */
    char section;                   /* '7' */
    const struct manual_part *part; /* never nullptr */
    size_t place;                   /* within its part */
    double weight;                  /* of a match in a search */
};

struct manual_section {
    struct manual_page page;
    char heading[MANUAL_HEADING_BYTES]; /* "" = the beginning of the page */
    size_t level;                       /* the number of # signs */
    size_t number;                      /* of the heading within its page, from 1 */
};

struct manual {
    struct manual_page pages[MANUAL_PAGES_MAX];
    size_t count;
};

/* The list is empty if the manual is not installed. */
void manual_list_pages(struct manual *manual);

/* Opens the page in a directory of share/raftctl; nullptr if it is not there. */
FILE *manual_open_page(const struct manual_page *page, const char *directory,
                       const char *extension);

/* Reads a line without its newline; false at the end. */
[[nodiscard]] bool manual_read_line(FILE *file, char line[MANUAL_LINE_BYTES]);

/* Writes the argument of `help` that opens a page. */
void manual_write_topic(const struct manual *manual, const struct manual_page *page,
                        char topic[MANUAL_NAME_BYTES]);

/* If a line is a heading, makes *section the section that it begins. This works for Markdown and
 * for the formatted text. */
[[nodiscard]] bool manual_read_heading(const char *line, struct manual_section *section);

/* Converts a heading as a git host does for a link: "Go's net/rpc" becomes "gos-netrpc". */
void manual_write_anchor(const char *heading, char anchor[MANUAL_HEADING_BYTES]);

/* Returns the command that a section of raftctl(1) describes, or nullptr. */
const struct command *manual_section_command(const struct manual_section *section);

/* Writes the arguments of `help` that open a section. */
void manual_write_section_topic(const struct manual_section *section,
                                char topic[MANUAL_TOPIC_BYTES]);

#endif
