/* SPDX-License-Identifier: MIT
 *
 * Lists and shows the pages of the manual, so that reading them does not require man.
 *
 * The pages are the Markdown files in share/raftctl/manual. If lowdown was available at build time,
 * share/raftctl/manual-text contains the same pages formatted for a terminal.
 */
#ifndef RAFTCTL_MANUAL_H
#define RAFTCTL_MANUAL_H

#include <stdbool.h>

/* Prints the name and summary of each page, below the heading of its part. */
void manual_print_index(void);

/* Shows the page called "guide", "raftctl-guide", "raftctl-guide.7", "raftctl-guide.7.md" or
 * "raftctl-guide(7)". Returns false if there is no such page. */
bool manual_show(const char *name);

#endif
