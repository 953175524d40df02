/* SPDX-License-Identifier: MIT
 *
 * Lists and shows the pages of the manual, so that reading them does not require man.
 *
 * The pages are the Markdown files in share/raftctl/manual. If lowdown was available at build time,
 * share/raftctl/manual-text contains the same pages formatted for a terminal.
 */
#ifndef RAFTCTL_MANUAL_H
#define RAFTCTL_MANUAL_H

#include "help/manual_pages.h"

/* Prints the name and summary of each page, below the heading of its part. */
void manual_print_index(void);

/* Shows the page called "guide", "raftctl-guide", "raftctl-guide.7", "raftctl-guide.7.md" or
 * "raftctl-guide(7)". A heading or its anchor may follow after a space or a #, to show only that
 * section. Returns false if there is no such page or section. */
bool manual_show(const char *topic);

/* Shows a section with its subsections, and then `footer`. */
bool manual_show_section(const struct manual_section *section, const char *footer);

#endif
