/* SPDX-License-Identifier: MIT */
/* Chooses the range of a node's election timeouts. */
#include "raft/backoff.h"

#include "raft/state.h"

void raft_backoff_enable(struct raft *r)
{
    r->backoff = RAFT_BACKOFF_READY;
}

/* A node learns that an election had no winner only when it takes part in the next one. */
void raft_backoff_note_election(struct raft *r)
{
    if (r->backoff == RAFT_BACKOFF_READY) {
        r->backoff = RAFT_BACKOFF_ELECTING;
    } else if (r->backoff == RAFT_BACKOFF_ELECTING) {
        r->backoff = RAFT_BACKOFF_WIDE;
    }
}

void raft_backoff_note_leader(struct raft *r)
{
    if (r->backoff != RAFT_BACKOFF_OFF) {
        r->backoff = RAFT_BACKOFF_READY;
    }
}

raft_time raft_backoff_draw(const struct raft *r, raft_time timeout)
{
    if (r->backoff == RAFT_BACKOFF_OFF) {
        return r->entropy % timeout;
    }

    raft_time wide = r->options.election_timeout;
    return r->entropy % (r->backoff == RAFT_BACKOFF_WIDE ? wide : wide / 2);
}
