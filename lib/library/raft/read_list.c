/* SPDX-License-Identifier: MIT
 *
 * Answers and removes the reads that wait for their index (read.h). The host gets its answer as an
 * effect, a peer as a message.
 */
#include <string.h>

#include "raft/state.h"

void raft_read_answer(struct raft *r, const struct raft_read *read, enum raft_refusal refusal)
{
    if (read->peer != 0) {
        raft_read_reply(r, read->peer, read->id, refusal, read->index);
        return;
    }

    struct raft_effect *effect = raft_effect_add(r, RAFT_EFFECT_READ);
    effect->read.id = read->id;
    effect->read.refusal = refusal;
    effect->read.index = refusal == RAFT_REFUSAL_NONE ? read->index : 0;
    effect->read.leader = r->leader;
}

void raft_read_reply(struct raft *r, raft_id peer, uint64_t request, enum raft_refusal refusal,
                     raft_index index)
{
    struct raft_message message = {.type = RAFT_MESSAGE_READ_REPLY, .id = request};
    message.term = r->term;
    message.read_reply.refused = refusal != RAFT_REFUSAL_NONE;
    message.read_reply.index = refusal == RAFT_REFUSAL_NONE ? index : 0;
    raft_send(r, peer, &message);
}

/* Removes the `count` oldest reads. */
void raft_read_remove(struct raft *r, uint32_t count)
{
    struct raft_reads *reads = &r->reads;
    reads->count -= count;
    memmove(reads->list, reads->list + count, reads->count * sizeof *reads->list);
}

/* The leader has changed: refuses the host's reads. Peers notice it themselves. */
void raft_read_drop(struct raft *r)
{
    for (uint32_t i = 0; i < r->reads.count; i++) {
        if (r->reads.list[i].peer == 0) {
            raft_read_answer(r, &r->reads.list[i], RAFT_REFUSAL_NOT_LEADER);
        }
    }

    r->reads.count = 0;
}

/* A follower refuses reads that the leader did not answer within an election timeout. */
void raft_read_expire(struct raft *r)
{
    uint32_t count = 0;
    while (count < r->reads.count && r->now >= raft_read_deadline(r, count)) {
        raft_read_answer(r, &r->reads.list[count], RAFT_REFUSAL_NO_LEADER);
        count++;
    }

    raft_read_remove(r, count);
}

/* Returns when a follower gives up its nth read. */
raft_time raft_read_deadline(const struct raft *r, uint32_t nth)
{
    if (nth >= r->reads.count) {
        return RAFT_NEVER;
    }
    return r->reads.list[nth].asked + r->options.election_timeout;
}
