/* SPDX-License-Identifier: MIT
 *
 * Paces one stream on a link that has a bandwidth. The stream queues a burst (link.h) when its
 * previous one has left. The TCP adapter and the relay each move the bytes themselves.
 */
#ifndef RAFT_FAULTS_PACE_H
#define RAFT_FAULTS_PACE_H

#include "faults/link.h"

/* All zero is a stream that has sent nothing. */
struct raft_pace {
    raft_time leaves;   /* when its last burst leaves */
    bool is_backlogged; /* more bytes were waiting for that burst */
};

/* Adapts `leaves` to the link's present bandwidth, and returns it. At that time the stream may
 * queue its next burst. */
raft_time raft_pace_update_turn(struct raft_pace *pace, struct raft_link_queue *queue,
                                const struct raft_link *link, raft_time now);

struct raft_pace_burst {
    size_t bytes;
    bool has_more; /* further bytes of the stream wait */
};

/* Queues a burst, and returns when its last byte leaves. */
raft_time raft_pace_send(struct raft_pace *pace, struct raft_link_queue *queue,
                         const struct raft_link *link, raft_time now, struct raft_pace_burst burst);

/* Call it if the stream has nothing to send in its turn. It cannot make up for that time. */
void raft_pace_skip_turn(struct raft_pace *pace);

#endif
