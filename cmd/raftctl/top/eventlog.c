/* SPDX-License-Identifier: MIT */
/* Keeps the newest events for the dashboard, in one ring for notable events and one for routine
 * ones. */
#include "top/eventlog.h"

#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "shm/event_fields.h"
#include "shm/event_text.h"
#include "top/frame.h"
#include "view/view.h"

bool top_event_is_routine(const struct raft_shm_event *event)
{
    if (event->data.change == RAFT_SHM_CHANGE_READY) {
        return true;
    }

    if (event->type == RAFT_SHM_EVENT_ROLE) {
        return event->role.to != RAFT_ROLE_LEADER;
    }

    if (event->type == RAFT_SHM_EVENT_PROCESS) { /* UP or DOWN follows. */
        return event->process.state == RAFT_SHM_PROCESS_STARTING ||
               event->process.state == RAFT_SHM_PROCESS_STOPPING;
    }

    if (event->type != RAFT_SHM_EVENT_TRACE) {
        return event->type == RAFT_SHM_EVENT_SUBSTATE || event->type == RAFT_SHM_EVENT_LEADER;
    }

    static const uint64_t notable[] = {
        RAFT_TRACE_TIMEOUT,          RAFT_TRACE_WON,
        RAFT_TRACE_STEPPED_DOWN,     RAFT_TRACE_TRUNCATED,
        RAFT_TRACE_TRANSFER_STARTED, RAFT_TRACE_TRANSFER_ABORTED,
        RAFT_TRACE_SPACE_GONE,       RAFT_TRACE_SPACE_BACK,
        RAFT_TRACE_SNAPSHOT_TAKEN,   RAFT_TRACE_SNAPSHOT_INSTALLED,
        RAFT_TRACE_REPAIRING,        RAFT_TRACE_REPAIRED,
        RAFT_TRACE_DISK_HANGS,       RAFT_TRACE_EARLY_ELECTION,
    };

    for (size_t i = 0; i < sizeof notable / sizeof notable[0]; i++) {
        if (event->trace.code == notable[i]) {
            return false;
        }
    }

    return true;
}

/* Adds an id to a set or removes it; 0 marks a free slot. Returns whether it was in the set. */
static bool update_set(raft_id *set, raft_id id, bool add)
{
    raft_id *free_slot = NULL;
    for (size_t i = 0; i < RAFT_NODES_MAX && id; i++) {
        if (set[i] == id) {
            set[i] = add ? id : 0;
            return true;
        }

        if (!free_slot && set[i] == 0) {
            free_slot = &set[i];
        }
    }

    if (free_slot && add) {
        *free_slot = id;
    }

    return false;
}

/* Returns true for a repeated timeout of a node that has found no leader since, and for the
 * step-down of a node that did not lead. For that it updates the sets `waiting` and `leading`. */
static bool is_repetition(struct top_eventlog *log, const struct raft_shm_event *event)
{
    bool is_role = event->type == RAFT_SHM_EVENT_ROLE;
    if (event->type == RAFT_SHM_EVENT_TRACE && event->trace.code == RAFT_TRACE_TIMEOUT) {
        return update_set(log->waiting, event->node, true);
    }
    if (event->type == RAFT_SHM_EVENT_TRACE && event->trace.code == RAFT_TRACE_STEPPED_DOWN) {
        return !update_set(log->leading, event->node, false);
    }

    /* After a change of its process, or in any role but candidate, a node's next timeout is news
     * again. */
    if (event->type == RAFT_SHM_EVENT_PROCESS ||
        (is_role && event->role.to != RAFT_ROLE_CANDIDATE)) {
        (void)update_set(log->waiting, event->node, false);
    }
    if (is_role && event->role.to == RAFT_ROLE_LEADER) {
        (void)update_set(log->leading, event->node, true);
    }
    return false;
}

static bool is_disk_trouble(uint64_t code)
{
    return code == RAFT_TRACE_SPACE_GONE || code == RAFT_TRACE_REPAIRING ||
           code == RAFT_TRACE_DISK_HANGS;
}

static uint8_t choose_style(const struct raft_shm_event *event)
{
    switch (event->type) {
    case RAFT_SHM_EVENT_ROLE:
        return event->role.to == RAFT_ROLE_LEADER ? TOP_GREEN : TOP_PLAIN;
    case RAFT_SHM_EVENT_PROCESS:
        return raft_shm_has_ended(event) ? TOP_RED : TOP_PLAIN;
    case RAFT_SHM_EVENT_FAULT:
        return event->fault.is_made ? TOP_RED : TOP_PLAIN;
    case RAFT_SHM_EVENT_STORAGE:
        return event->storage.state != RAFT_SHM_STORAGE_ROOM ? TOP_RED : TOP_PLAIN;
    case RAFT_SHM_EVENT_TRACE:
        return is_disk_trouble(event->trace.code) ? TOP_RED : TOP_PLAIN;
    case RAFT_SHM_EVENT_CAUSE:
        return event->data.change == RAFT_SHM_CHANGE_STALLED ? TOP_RED : TOP_PLAIN;
    case RAFT_SHM_EVENT_COMMAND:
        return TOP_CYAN;
    default:
        return TOP_PLAIN;
    }
}

static struct top_event *add_to_ring(struct top_eventlog *log, struct top_event_ring *ring)
{
    struct top_event *event = &ring->events[ring->count % TOP_EVENTS_KEPT];
    ring->count++;
    *event = (struct top_event){.order = ++log->order};
    return event;
}

void top_eventlog_add(struct top_eventlog *log, const struct raft_shm_event *event)
{
    /* is_repetition() comes first, because it must see every event to keep its sets up to date. */
    bool routine = is_repetition(log, event) || top_event_is_routine(event);
    struct top_event *kept = add_to_ring(log, routine ? &log->routine : &log->notable);
    kept->real = event->real;
    kept->style = choose_style(event);

    if (event->type == RAFT_SHM_EVENT_COMMAND) {
        snprintf(kept->who, sizeof kept->who, "you");
    } else if (event->node) {
        snprintf(kept->who, sizeof kept->who, "n%u", event->node % 1000000); /* so that it fits */
    }

    raft_shm_event_text(event, kept->text, sizeof kept->text);
}

void top_eventlog_note(struct top_eventlog *log, uint64_t real, uint8_t style, bool is_routine,
                       const char *text)
{
    struct top_event *kept = add_to_ring(log, is_routine ? &log->routine : &log->notable);
    kept->real = real;
    kept->style = style;
    snprintf(kept->who, sizeof kept->who, "you");
    snprintf(kept->text, sizeof kept->text, "%s", text);
}

static bool matches_filter(const struct top_event *event, const char *filter)
{
    return filter[0] == '\0' || strcmp(filter, ".") == 0 || strcasestr(event->text, filter) ||
           strcasestr(event->who, filter);
}

/* Searches from new to old for an event that matches the filter. *back is the number of newer
 * events to skip, and grows to that of the result. Returns NULL if there is none. */
static const struct top_event *find_next(const struct top_event_ring *ring, const char *filter,
                                         uint64_t *back)
{
    for (; *back < ring->count && *back < TOP_EVENTS_KEPT; (*back)++) {
        const struct top_event *event = &ring->events[(ring->count - 1 - *back) % TOP_EVENTS_KEPT];
        if (matches_filter(event, filter)) {
            return event;
        }
    }
    return NULL;
}

uint32_t top_eventlog_list(const struct top_eventlog *log, const char *filter,
                           const struct top_event **events, uint32_t max)
{
    uint64_t notable_back = 0;
    /* Without a filter, all routine events are skipped. The filter "." shows all. */
    uint64_t routine_back = filter[0] ? 0 : TOP_EVENTS_KEPT;

    uint32_t count = 0;
    while (count < max) {
        const struct top_event *notable = find_next(&log->notable, filter, &notable_back);
        const struct top_event *routine = find_next(&log->routine, filter, &routine_back);
        if (!notable && !routine) {
            break;
        }

        bool take_notable = notable && (!routine || notable->order > routine->order);
        const struct top_event *event = take_notable ? notable : routine;
        if (log->shown_until == 0 || event->order <= log->shown_until) {
            events[count++] = event;
        }

        if (take_notable) {
            notable_back++;
        } else {
            routine_back++;
        }
    }

    return count;
}

void top_eventlog_scroll(struct top_eventlog *log, const char *filter, int rows, int pages)
{
    const struct top_event *events[2 * TOP_EVENTS_KEPT];

    /* The whole list is needed to find the present position in it. */
    uint64_t until = log->shown_until;
    log->shown_until = 0;
    int count = (int)top_eventlog_list(log, filter, events, 2 * TOP_EVENTS_KEPT);

    int newer = 0;
    while (until != 0 && newer < count && events[newer]->order > until) {
        newer++;
    }

    /* The oldest page stays full. At the newest event shown_until stays 0, so new events appear
     * again. */
    newer = MIN(newer + rows * pages, count - rows);
    if (newer > 0) {
        log->shown_until = events[newer]->order;
    }
}
