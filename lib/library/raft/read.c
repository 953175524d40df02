/* SPDX-License-Identifier: MIT
 *
 * Reads without a log entry: ReadIndex (Raft thesis 6.4), for the host's reads and for those that
 * followers forward.
 *
 * The leader waits until it has committed an entry of its term, notes the commit index, and
 * confirms by a round of heartbeats that it still leads. The read may then be answered by any node
 * that has applied this index.
 *
 * A round is one heartbeat to each peer. It serves all reads that came before it. The leader
 * numbers its messages: read.number is that of the first one after the read came, as_leader.round
 * that of the first one of the newest round. A reply to read.number or a later message counts.
 */
#include <string.h>

#include "raft/state.h"

static enum raft_refusal forward(struct raft *r, uint64_t id);
static void commit_in_own_term(struct raft *r);
static bool is_waiting(const struct raft_reads *reads, raft_id peer, uint64_t id);

/* Starts a read of our own host. */
void raft_read_start(struct raft *r, uint64_t id)
{
    struct raft_read read = {.id = id};
    enum raft_refusal refusal = RAFT_REFUSAL_NO_LEADER;
    switch (r->role) {
    case RAFT_ROLE_FOLLOWER:
        refusal = forward(r, id);
        break;
    case RAFT_ROLE_CANDIDATE:
        break;
    case RAFT_ROLE_LEADER:
        raft_read_add(r, 0, id);
        return;
    }

    if (refusal != RAFT_REFUSAL_NONE) {
        raft_read_answer(r, &read, refusal);
    }
}

/* Adds a read of the leader's host (peer 0) or of a peer. A repeated request is ignored. */
void raft_read_add(struct raft *r, raft_id peer, uint64_t id)
{
    struct raft_reads *reads = &r->reads;
    struct raft_read read = {.id = id, .peer = peer};

    ASSERT(r->role == RAFT_ROLE_LEADER);
    if (peer != 0 && is_waiting(reads, peer, id)) {
        return;
    }

    read.number = r->next_id - r->as_leader.first_id;

    /* Before an entry of its term is committed, a leader's commit index may be too low. */
    if (r->commit >= r->as_leader.term_start) {
        read.index = r->commit;
    }

    if (read.index != 0 && raft_lease_holds(r)) {
        raft_read_answer(r, &read, RAFT_REFUSAL_NONE);
    } else if (reads->count == r->limits.reads_max) {
        raft_read_answer(r, &read, RAFT_REFUSAL_BUSY);
    } else {
        reads->list[reads->count++] = read;
    }
}

/* Answers the reads that are confirmed and starts a round for the others. Runs after each step. */
void raft_read_proceed(struct raft *r)
{
    struct raft_reads *reads = &r->reads;
    uint32_t count = 0;
    if (r->role != RAFT_ROLE_LEADER || reads->count == 0) {
        return;
    }

    commit_in_own_term(r);

    /* A read is confirmed when a majority has answered a request that was made after it. Its index
     * is valid only when an entry of this term is committed. */
    while (count < reads->count && r->commit >= r->as_leader.term_start &&
           raft_quorum_answered(r, reads->list[count].number)) {
        if (reads->list[count].index == 0) {
            reads->list[count].index = r->commit;
        }

        raft_read_answer(r, &reads->list[count], RAFT_REFUSAL_NONE);
        count++;
    }

    raft_read_remove(r, count);

    /* Only a round that began after a read can confirm it. */
    if (reads->count > 0 && reads->list[0].number > r->as_leader.round) {
        raft_replicate_heartbeats(r);
    }
}

void raft_receive_read(struct raft *r, const struct raft_message *message)
{
    if (r->role != RAFT_ROLE_LEADER || message->term < r->term) {
        raft_read_reply(r, message->from, message->id, RAFT_REFUSAL_NOT_LEADER, 0);
        return;
    }

    raft_read_add(r, message->from, message->id);
}

/* The leader's answer. One that matches no waiting read is late or a duplicate. */
void raft_receive_read_reply(struct raft *r, const struct raft_message *message)
{
    struct raft_reads *reads = &r->reads;
    uint32_t slot = 0;
    while (slot < reads->count && reads->list[slot].request != message->id) {
        slot++;
    }

    if (r->role != RAFT_ROLE_FOLLOWER || message->from != r->leader || slot == reads->count) {
        raft_effect_stale(r, message);
        return;
    }

    struct raft_read read = reads->list[slot];
    read.index = message->read_reply.index;
    reads->count--;
    memmove(&reads->list[slot], &reads->list[slot + 1],
            (reads->count - slot) * sizeof *reads->list);

    raft_read_answer(r, &read, message->read_reply.refused ? RAFT_REFUSAL_BUSY : RAFT_REFUSAL_NONE);
}

/* Raft thesis 6.4: a follower requests the index from its leader. */
static enum raft_refusal forward(struct raft *r, uint64_t id)
{
    struct raft_message request = {.type = RAFT_MESSAGE_READ, .term = r->term, .id = r->next_id};
    struct raft_reads *reads = &r->reads;
    if (r->leader == 0) {
        return RAFT_REFUSAL_NO_LEADER;
    }

    if (reads->count == r->limits.reads_max) {
        return RAFT_REFUSAL_BUSY;
    }

    reads->list[reads->count++] =
        (struct raft_read){.id = id, .request = r->next_id++, .asked = r->now};
    raft_send(r, r->leader, &request);
    return RAFT_REFUSAL_NONE;
}

/* A leader from a start state has no entry of its own term. A read needs one, so it appends an
 * empty entry. */
static void commit_in_own_term(struct raft *r)
{
    /* The entry is appended once, and waits like a proposal for a full disk, a transfer or a busy
     * log. Each step tries again. */
    if (r->log_terms.last < r->as_leader.term_start && r->space != RAFT_SPACE_GONE &&
        r->as_leader.transferee == 0 && raft_propose_has_room(r, 1)) {
        raft_election_append_noop(r);
    }
}

static bool is_waiting(const struct raft_reads *reads, raft_id peer, uint64_t id)
{
    for (uint32_t i = 0; i < reads->count; i++) {
        if (reads->list[i].peer == peer && reads->list[i].id == id) {
            return true;
        }
    }
    return false;
}
