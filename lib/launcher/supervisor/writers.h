/* SPDX-License-Identifier: MIT
 *
 * Turns the reports of the clients that write to a socket server into events (view/writers.h).
 *
 * Each such client reports its acknowledgements ten times a second. They are merged, so writes wait
 * only while no client gets one. A report is also a lease: when the last one expires, the clients
 * have ended, were killed or are stopped, and nothing is known of the time since that report.
 */
#ifndef RAFT_SUPERVISOR_WRITERS_H
#define RAFT_SUPERVISOR_WRITERS_H

#include "raft/types.h"
#include "json/json.h"

struct raft_supervisor;

/* It is all 0 while no client writes. */
struct raft_writer_reports {
    uint64_t lease_end_ms; /* raft_clock_ms() */
    raft_time reported;    /* when the last report came */
    raft_time acked;       /* the last acknowledgement; before the first one, the first report */
    uint64_t pause_us;     /* the longest one that a client has reported */
    bool has_ack;
    bool is_waiting; /* an event has said so */
};

/* control/control.h has the fields of a report. */
void raft_writers_take_report(struct raft_supervisor *supervisor, const struct raft_json *json);

/* Ends a lease that has expired. */
void raft_writers_poll(struct raft_supervisor *supervisor);

/* Ends a lease that an earlier supervisor of this run may have left open. */
void raft_writers_adopt(struct raft_supervisor *supervisor);

#endif
