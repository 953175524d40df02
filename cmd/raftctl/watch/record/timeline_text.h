/* SPDX-License-Identifier: MIT
 *
 * Prints a timeline for a terminal of 80 columns. Its times are in ns.
 */
#ifndef RAFTCTL_TIMELINE_TEXT_H
#define RAFTCTL_TIMELINE_TEXT_H

#include "command/command.h"
#include "timeline/timeline.h"

/* The periods in which the whole cluster was frozen. It is all 0 at first; free `list`. */
struct timeline_freezes {
    bool has_suspend; /* one of them is a suspend of the machine */
    size_t count;
    size_t room;
    struct timeline_freeze {
        uint64_t begin;
        uint64_t end; /* UINT64_MAX = it lasts */
    } *list;
};

/* Adds an item of the record, at its real time. */
void timeline_freezes_add(struct timeline_freezes *freezes, const struct raft_archive_item *item);

/* The run of a cluster that an application needs. It has the beginning and the end of that one. */
struct timeline_need {
    const char *name;
    struct raft_timeline timeline;
};

/* Prints a line of roles for each node, and a line for the time if it was frozen. */
void timeline_print_strips(const struct call *call, const struct raft_timeline *timeline,
                           const struct timeline_freezes *freezes,
                           const struct timeline_need *needs, uint32_t needs_count);

#endif
