/* SPDX-License-Identifier: MIT
 *
 * Reads acknowledged writes back from a running cluster. history/acked.h judges the answers.
 *
 * Get a write acknowledged first. A leader need not append an empty entry, and then commits the
 * entries of earlier terms only with the next write (Raft paper 5.4.2).
 *
 * Several threads may read for one round, if they share a lock that only their callbacks release.
 */
#ifndef RAFTCTL_READ_BACK_H
#define RAFTCTL_READ_BACK_H

#include "command/command.h"
#include "data/client_request.h"
#include "history/acked.h"

/* One round of reads. Times are those of raft_clock_ms(). */
struct read_back {
    struct raft_acked *acked;
    struct raft_target nodes;
    raft_id leader;     /* it is asked first; 0 = none is known */
    bool is_stale;      /* a read may return an old value */
    uint64_t settle_ms; /* after this time, even a stale read must have each write */
    uint64_t stall_ms;  /* after that, the round ends if no answer has counted for so long */
    uint64_t limit_ms;  /* the first answer that counts after this time ends it; 0 = none */
    /* The caller sets the fields above. */
    uint64_t begin_ms;
    uint64_t settled_ms;  /* a miss counts if its read began at this time or later */
    uint64_t progress_ms; /* when an answer has last counted */
};

struct read_back_client {
    /* Sends the get to get->node, and puts the outcome into it. Returns whether it was executed. */
    bool (*send)(void *context, struct client_request *get);
    /* Is called after each get. It pauses after one that has not counted. False ends the reads. */
    bool (*goes_on)(void *context, const struct client_request *get, bool has_counted);
    void *context;
};

struct read_back_counts {
    uint64_t kept, lost, unread;
    uint64_t doubted; /* unread, and missing on each node that has answered */
    bool has_stalled; /* some are unread because answers stopped; set by read_back_end() */
};

void read_back_begin(struct read_back *round);
/* Returns the position of the leader in `nodes`, or 0. */
uint32_t read_back_find_leader(const struct read_back *round);
/* Reads until the round is over. */
void read_back_run(struct read_back *round, const struct read_back_client *client);
/* Has each key a verdict, or is the time over? */
bool read_back_is_over(const struct read_back *round);

/* As raft_acked_note(), for a caller that reads by itself. */
void read_back_note(struct read_back *round, struct raft_acked_write *write, uint64_t node_bit,
                    uint64_t value);

struct read_back_counts read_back_count(const struct raft_acked *acked);
/* The same for a round that has just ended. */
struct read_back_counts read_back_end(const struct read_back *round);

#endif
