/* SPDX-License-Identifier: MIT
 *
 * The newest events, and a filter for them.
 *
 * Routine events (substates, votes, commits, repeated timeouts of a cut-off node) are kept apart,
 * so that they do not displace the notable ones, and are shown only with a filter. The filter is a
 * text that a line contains, in upper or lower case; "." shows everything. The dashboard adds lines
 * of its own, such as failed commands.
 */
#ifndef RAFTCTL_TOP_EVENTLOG_H
#define RAFTCTL_TOP_EVENTLOG_H

#include <stdbool.h>

#include "shm/shm.h"

enum { TOP_EVENTS_KEPT = 512, TOP_EVENT_TEXT = 200 };

struct top_event {
    uint64_t order; /* of arrival */
    uint64_t real;  /* raft_shm_wall() */
    uint8_t style;  /* of the text (frame.h) */
    char who[8];    /* "n3", "you"; "" = the whole cluster */
    char text[TOP_EVENT_TEXT];
};

struct top_event_ring {
    uint64_t count; /* ever added */
    struct top_event events[TOP_EVENTS_KEPT];
};

struct top_eventlog {
    uint64_t order;                  /* of the newest event */
    uint64_t shown_until;            /* the order of the last event that is shown; 0 = the newest */
    raft_id waiting[RAFT_NODES_MAX]; /* nodes with no new role since their timeout; 0 = free */
    raft_id leading[RAFT_NODES_MAX]; /* nodes that lead or led; 0 = free */
    struct top_event_ring notable;
    struct top_event_ring routine;
};

void top_eventlog_add(struct top_eventlog *log, const struct raft_shm_event *event);

/* Adds a line about a command of the user. */
void top_eventlog_note(struct top_eventlog *log, uint64_t real, uint8_t style, bool is_routine,
                       const char *text);

/* Lists at most `max` events that match the filter, from `shown_until` back; returns their number.
 */
uint32_t top_eventlog_list(const struct top_eventlog *log, const char *filter,
                           const struct top_event **events, uint32_t max);

/* Moves `shown_until` back by some pages of so many rows, or forwards if `pages` is negative. */
void top_eventlog_scroll(struct top_eventlog *log, const char *filter, int rows, int pages);

/* Is this one of the many events that are hidden by default? */
bool top_event_is_routine(const struct raft_shm_event *event);

#endif
