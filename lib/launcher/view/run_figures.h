/* SPDX-License-Identifier: MIT
 *
 * The figures behind the conditions `outage`, `overlap` and `failovers`; timeline/run_meter.h
 * measures them.
 *
 * raftctl does not see every interruption, so a figure is a range: from what was measured up to
 * what may have gone unseen. A comparison is known only if the whole range gives the same result.
 * The range leaves out the time between two probes, and that in which a server had neither a writer
 * nor a disturbance (writers.h), because every run has such times. A pass names them.
 */
#ifndef RAFT_VIEW_RUN_FIGURES_H
#define RAFT_VIEW_RUN_FIGURES_H

#include "raft/types.h"

/* Why the true value may be higher than the measured one. */
enum raft_blind_spot {
    RAFT_BLIND_NONE,
    RAFT_BLIND_SHORT_WAITS,  /* a wait of less than a second is not reported */
    RAFT_BLIND_HANDOVER,     /* one that takes less than an election timeout is no outage */
    RAFT_BLIND_START,        /* no outage begins before the first leader accepts writes */
    RAFT_BLIND_UNSEEN_WAITS, /* a leader did not report whether writes wait */
    RAFT_BLIND_UNWATCHED,    /* no client has written to a server, or not during all faults */
    RAFT_BLIND_REFUSED,      /* it has refused a write while no such client wrote */
    RAFT_BLIND_PAUSE,        /* an outage may have begun between two writes of such a client */
    RAFT_BLIND_NO_LEADER,    /* no leader was seen, or the roles are unknown */
    RAFT_BLIND_ROLES,        /* one node has led while another was not seen to follow */
    RAFT_BLIND_MISSING_EVENTS,
    RAFT_BLIND_CONNECTED
};

struct raft_run_figure {
    uint64_t least;                  /* as measured */
    uint64_t most;                   /* UINT64_MAX = there is no bound */
    enum raft_blind_spot blind_spot; /* the one that has determined `most` */
};

struct raft_run_figures {
    struct raft_run_figure outage; /* the longest one, in microseconds of cluster time */
    uint64_t idle_us; /* the longest time in which no client measured the outages of a server */
    struct raft_run_figure failovers;
    struct raft_run_figure overlap; /* the longest one of an application, in microseconds */
    bool has_open_overlap;          /* a node may be leading beside the leader at present */
    bool awaits_successor; /* the leader is lost, so the next election will be a failover */
    bool is_growing;       /* `outage` may change without an event */
};

#endif
