/* SPDX-License-Identifier: MIT
 *
 * Adds breakpoints to the list and removes them. A "point" is a place where a node can stop, such
 * as before-send. A slot of the list with id 0 is free.
 */
#include <string.h>

#include "base/text.h"
#include "faults/breakpoint.h"

static_assert(RAFT_POINT_COUNT <= 64, "a mask has a bit for each point");

#define BIT(n) (UINT64_C(1) << (n))

/* Points at which a message can still be lost, delayed, duplicated or held. */
static const uint64_t points_before_delivery =
    BIT(RAFT_POINT_BEFORE_SEND) | BIT(RAFT_POINT_BEFORE_PROCESS) | BIT(RAFT_POINT_SNAPSHOT);
static const uint64_t points_with_type = BIT(RAFT_POINT_BEFORE_SEND) | BIT(RAFT_POINT_AFTER_SEND) |
                                         BIT(RAFT_POINT_BEFORE_PROCESS) |
                                         BIT(RAFT_POINT_AFTER_PROCESS);
static const uint64_t points_with_peer = points_with_type | BIT(RAFT_POINT_SNAPSHOT);

static enum raft_error check_fits_point(const struct raft_break *breakpoint, char *message,
                                        size_t message_bytes);

void raft_breaks_init(struct raft_breaks *breaks)
{
    memset(breaks, 0, sizeof *breaks);
    breaks->next_id = 1;
}

enum raft_error raft_breaks_add(struct raft_breaks *breaks, const struct raft_break *added,
                                uint64_t *id, char *message, size_t message_bytes)
{
    enum raft_error error = check_fits_point(added, message, message_bytes);
    if (error != RAFT_OK) {
        return error;
    }

    for (uint32_t i = 0; i < RAFT_BREAKS_MAX; i++) {
        struct raft_break *breakpoint = &breaks->list[i];
        if (breakpoint->id == 0) {
            *breakpoint = *added;
            breakpoint->id = breaks->next_id++;
            breakpoint->text[RAFT_BREAK_TEXT - 1] = '\0';
            breaks->points |= BIT(breakpoint->point);
            *id = breakpoint->id;
            return RAFT_OK;
        }
    }

    return raft_text_fail(message, message_bytes, RAFT_LIMIT,
                          "the limit of %d breakpoints is reached; remove one first",
                          RAFT_BREAKS_MAX);
}

uint32_t raft_breaks_remove(struct raft_breaks *breaks, uint64_t id)
{
    uint32_t removed = 0;
    breaks->points = 0; /* The loop rebuilds this mask from the breakpoints that stay. */
    for (uint32_t i = 0; i < RAFT_BREAKS_MAX; i++) {
        struct raft_break *breakpoint = &breaks->list[i];
        if (breakpoint->id != 0 && (id == 0 || breakpoint->id == id)) { /* id 0 removes all. */
            memset(breakpoint, 0, sizeof *breakpoint);
            removed++;
        }

        if (breakpoint->id != 0) {
            breaks->points |= BIT(breakpoint->point);
        }
    }
    return removed;
}

static enum raft_error check_fits_point(const struct raft_break *breakpoint, char *message,
                                        size_t message_bytes)
{
    const char *point = raft_point_name((enum raft_point)breakpoint->point);
    const char *action = raft_break_action_name((enum raft_break_action)breakpoint->action);

    if (raft_break_is_on_message((enum raft_break_action)breakpoint->action) &&
        (points_before_delivery & BIT(breakpoint->point)) == 0) {
        return raft_text_fail(
            message, message_bytes, RAFT_INVALID,
            "%s is not possible at %s, only at before-send, before-process and snapshot", action,
            point);
    }

    if (breakpoint->types != 0 && (points_with_type & BIT(breakpoint->point)) == 0) {
        return raft_text_fail(message, message_bytes, RAFT_INVALID,
                              "%s has no message type, so it cannot be filtered by type", point);
    }

    if (breakpoint->peers != 0 && (points_with_peer & BIT(breakpoint->point)) == 0) {
        return raft_text_fail(message, message_bytes, RAFT_INVALID,
                              "%s has no peer, so it cannot be filtered by peer", point);
    }

    return RAFT_OK;
}
