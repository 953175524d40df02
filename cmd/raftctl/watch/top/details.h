/* SPDX-License-Identifier: MIT
 *
 * Details that are not in the status table: the terms of log entries, and the "held" messages,
 * which wait at frozen nodes. A source (source.h) gets the messages only while they are shown.
 */
#ifndef RAFTCTL_TOP_DETAILS_H
#define RAFTCTL_TOP_DETAILS_H

#include "gate/gate.h"
#include "view/runs.h"

enum { TOP_HELD_MAX = 256, TOP_OTHER_ENTRIES = 128 };

/* What the screen shows. */
struct top_needs {
    bool held;     /* the held messages */
    bool messages; /* the newest messages of a running cluster, in the same list */
    bool replay;   /* the messages for the replays; only a terminal can play them */
    bool usage;    /* the uptime, CPU load and memory of the nodes */
};

struct top_log {
    enum {
        TOP_LOG_UNKNOWN,
        TOP_LOG_CURRENT,
        TOP_LOG_PARTIAL /* a run of term 0 awaits the node's answer; it is drawn, but not compared
                         */
    } state;
    struct raft_runs runs;
};

struct top_held {
    raft_id node; /* at which it waits */
    struct raft_gate_message message;
    bool is_pre; /* of a request for a vote or its answer, at a frozen node */
    bool is_granted;
    char title[24]; /* its name, if the node has sent words in place of message.raft */
};

struct top_details {
    struct top_log logs[RAFT_NODES_MAX]; /* by slot */
    uint64_t others_count;               /* ever added; the newest ones are kept */
    struct top_other_entry {
        struct raft_last name; /* An index and a term name one entry in all logs. */
        enum raft_entry_type type;
    } others[TOP_OTHER_ENTRIES]; /* the entries that are known not to be commands */
    uint32_t held_count;
    uint64_t held_more;                 /* messages that are not in the list */
    uint64_t held_others;               /* finished writes and requests that wait too */
    struct top_held held[TOP_HELD_MAX]; /* in the order of arrival */
};

/* Returns RAFT_ENTRY_COMMAND unless an entry is known to have another type. */
enum raft_entry_type top_details_type(const struct top_details *details, struct raft_last entry);
void top_details_add_type(struct top_details *details, struct raft_last entry,
                          enum raft_entry_type type);

/* Returns the highest index of all logs; 0 = they are empty or unknown. */
raft_index top_details_end(const struct top_details *details, const struct raft_view *view);

/* Compares the log of a node with that of the leader. The result is all 0 if either is unknown. */
struct raft_conflict top_details_conflict(const struct top_details *details,
                                          const struct raft_view *view,
                                          const struct raft_view_node *node);

/* Is any log known to conflict with that of the leader? */
bool top_details_has_conflict(const struct top_details *details, const struct raft_view *view);

#endif
