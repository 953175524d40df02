/* SPDX-License-Identifier: MIT
 *
 * Lets another process ask the node of a store whether the store is current, which means that it
 * has every entry that the cluster has committed.
 *
 * The two share nothing but the store: an embedded node may have no HTTP port, and a backup may run
 * in another container. They therefore use byte-range locks on owner.lock, which need no disk
 * space and end with their process. They are independent of the flock() on that file.
 *
 * Whoever asks holds a read lock on the first byte. While anyone asks, the node shows some numbers,
 * its "gauges". Each gauge has a range of the file, in which the node locks one byte for writing;
 * the position of that byte is the value.
 */
#ifndef RAFT_LOG_INQUIRY_H
#define RAFT_LOG_INQUIRY_H

#include <stdint.h>

/* Other versions read these numbers, so both lists may grow only at their end. */
enum raft_gauge {
    /* Counts the checks that found the store current. A check begins after the previous one. */
    RAFT_GAUGE_CONFIRMATIONS,
    RAFT_GAUGE_ELECTION_TIMEOUT_MS,
    RAFT_GAUGE_OBSTACLE, /* enum raft_obstacle */
    /* Counts how often the node has set its gauges. A node that hangs still shows its last ones. */
    RAFT_GAUGE_ANSWERS
};

/* The likely reason if the checks fail. */
enum raft_obstacle {
    RAFT_OBSTACLE_NO_MAJORITY,
    RAFT_OBSTACLE_NO_LEADER,
    RAFT_OBSTACLE_OTHER_KEY,
    RAFT_OBSTACLE_BEHIND,
    RAFT_OBSTACLE_REMOVED,
    RAFT_OBSTACLE_DIFFERS
};

/* Begins to ask, until the returned descriptor is closed. Returns -1 with errno if it cannot. */
int raft_inquiry_begin(const char *directory);

/* Returns false if the node does not show this gauge at the moment. */
[[nodiscard]] bool raft_inquiry_read(int fd, enum raft_gauge gauge, uint32_t *value);

/* For the node, whose descriptor of owner.lock must be writable. */
bool raft_inquiry_is_open(int fd);
void raft_inquiry_show(int fd, enum raft_gauge gauge, uint32_t value);
void raft_inquiry_hide_all(int fd);

#endif
