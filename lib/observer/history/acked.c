/* SPDX-License-Identifier: MIT */
/* Keeps the acknowledged writes, and decides by the last reads which of them are lost. */
#include "history/acked.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/array.h"

enum { LISTED_MAX = 3 };

void raft_acked_add(struct raft_acked *acked, const struct raft_acked_write *write)
{
    acked->writes =
        raft_array_reserve(acked->writes, &acked->capacity, acked->count + 1, sizeof *write);
    acked->writes[acked->count++] = *write;
}

void raft_acked_begin(struct raft_acked *acked, uint64_t stale_nodes)
{
    acked->stale_nodes = stale_nodes;
    acked->next = 0;
    for (size_t i = 0; i < acked->count; i++) {
        if (acked->writes[i].state != RAFT_ACKED_LOST) {
            acked->writes[i].state = RAFT_ACKED_UNREAD;
            acked->writes[i].missing = 0;
        }
    }
}

struct raft_acked_write *raft_acked_next(struct raft_acked *acked)
{
    for (size_t i = 0; i < acked->count; i++) {
        struct raft_acked_write *write = &acked->writes[acked->next++ % acked->count];
        if (write->state == RAFT_ACKED_UNREAD) {
            return write;
        }
    }
    return nullptr;
}

void raft_acked_note(const struct raft_acked *acked, struct raft_acked_write *write,
                     uint64_t node_bit, uint64_t value)
{
    /* A stale read may miss a write, so one node that has it is enough, and only a miss on all
     * nodes is a loss. With linearizable reads one miss is a loss, and it stays one. */
    if (value == write->value) {
        if (write->state != RAFT_ACKED_LOST || acked->stale_nodes != 0) {
            write->state = RAFT_ACKED_KEPT;
        }
    } else if (write->state != RAFT_ACKED_KEPT || acked->stale_nodes == 0) {
        write->missing |= node_bit;
        write->found = value;
        if ((acked->stale_nodes & ~write->missing) == 0) {
            write->state = RAFT_ACKED_LOST;
        }
    }
}

size_t raft_acked_count(const struct raft_acked *acked, enum raft_acked_state state)
{
    size_t count = 0;
    for (size_t i = 0; i < acked->count; i++) {
        if (acked->writes[i].state == state) {
            count++;
        }
    }
    return count;
}

void raft_acked_describe(const struct raft_acked *acked, char *text, size_t bytes)
{
    size_t lost = raft_acked_count(acked, RAFT_ACKED_LOST);
    (void)snprintf(text, bytes, "%zu of %zu acknowledged writes %s lost", lost, acked->count,
                   lost == 1 ? "is" : "are");

    for (size_t i = 0, listed = 0; i < acked->count && listed < LISTED_MAX; i++) {
        const struct raft_acked_write *write = &acked->writes[i];
        if (write->state != RAFT_ACKED_LOST) {
            continue;
        }

        size_t used = strlen(text);
        (void)snprintf(text + used, bytes - used,
                       "\n%.3f s  put %" PRIu64 " %" PRIu64 " at n%u: ok; at the end %s%s",
                       (double)write->ms / 1000, write->key, write->value, write->node,
                       write->found != 0 ? "the key has a different value" : "it is missing",
                       write->found == 0 && acked->stale_nodes != 0 ? " on every node" : "");
        listed++;
    }
}

void raft_acked_finish(struct raft_acked *acked)
{
    free(acked->writes);
    *acked = (struct raft_acked){0};
}
