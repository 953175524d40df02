/* SPDX-License-Identifier: MIT
 *
 * The facts about a cluster without progress. standstill.c collects them, and standstill_causes.c
 * lists which of them each cause needs.
 */
#ifndef RAFT_GUEST_STANDSTILL_H
#define RAFT_GUEST_STANDSTILL_H

#include <stddef.h>
#include <stdint.h>

enum raft_standstill_fact {
    /* The kind of standstill. Exactly one of these is set. */
    RAFT_STANDSTILL_UNANSWERED = 1 << 0, /* the leader has a majority, but a request no result */
    RAFT_STANDSTILL_FLOOD = 1 << 1,
    RAFT_STANDSTILL_CIRCLE = 1 << 2,    /* a flood in which the leader repeats its search */
    RAFT_STANDSTILL_SHUT_DOWN = 1 << 3, /* a node answers its probe, but has no role any more */
    RAFT_STANDSTILL_SILENT = 1 << 4,    /* a node has sent nothing for a long time */
    RAFT_STANDSTILL_NO_LEADER = 1 << 5,
    RAFT_STANDSTILL_NOT_APPLIED = 1 << 6, /* a follower has the entries, and does not apply them */
    RAFT_STANDSTILL_BEHIND = 1 << 7,      /* a follower does not get them */

    /* The follower that stays behind, or that is flooded: */
    RAFT_STANDSTILL_REFUSES = 1 << 8,        /* its latest replies refuse appends */
    RAFT_STANDSTILL_ACCEPTS = 1 << 9,        /* it got a snapshot, or accepted, during the flood */
    RAFT_STANDSTILL_IGNORED_ERROR = 1 << 10, /* it has kept running after a disk error */
    RAFT_STANDSTILL_LAGS_IN_APPLYING = 1 << 11, /* as its probe shows */

    /* The elections, shortly before the end: */
    RAFT_STANDSTILL_CAMPAIGN = 1 << 12,
    RAFT_STANDSTILL_REFUSED_VOTE = 1 << 13,
    RAFT_STANDSTILL_FORMER_LEADER = 1 << 14, /* may run without having campaigned since */

    /* The run: */
    RAFT_STANDSTILL_FAULT = 1 << 15,      /* that can lose a message or end a connection */
    RAFT_STANDSTILL_NEW_LEADER = 1 << 16, /* more than one was elected */
    RAFT_STANDSTILL_SNAPSHOT = 1 << 17,
    RAFT_STANDSTILL_TRANSFER = 1 << 18,
    RAFT_STANDSTILL_DISK_ERROR = 1 << 19,
    RAFT_STANDSTILL_CUT_FIRST_START = 1 << 20, /* a crash has interrupted it */
    RAFT_STANDSTILL_READ_BEFORE_COMMIT =
        1 << 21, /* it waits at a leader that has committed nothing */

    /* The program: */
    RAFT_STANDSTILL_SERVER = 1 << 22,
    RAFT_STANDSTILL_DIALS = 1 << 23,          /* it has opened a TCP connection */
    RAFT_STANDSTILL_UNDECODED = 1 << 24,      /* its replies to appends are not read */
    RAFT_STANDSTILL_ERROR_RESPONSE = 1 << 25, /* it has recently sent one to a peer */
    RAFT_STANDSTILL_ONLY_PROBED = 1 << 26     /* nothing but a probe shows the lack of a leader */
};

/* Appends the causes that a mask of facts supports, one in each line. There may be none. */
void raft_guest_list_standstill_causes(uint32_t facts, char *text, size_t bytes);

#endif
