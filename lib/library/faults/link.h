/* SPDX-License-Identifier: MIT
 *
 * The quality of a network link: shares of its messages that are lost, duplicated, reordered or
 * damaged, their delay, and its bandwidth. Real and virtual time take all times of a link from
 * here.
 *
 * A share is in millionths, a time in microseconds of the cluster's clock, and a rate in steps of
 * RAFT_LINK_RATE_STEP; all 0 is a perfect link.
 * The command line, cluster files and messages use the same words: "loss=20%"
 * (RAFT_LINK_QUALITIES).
 *
 * Links are written as n1:n2 (from n1 to n2), n1-n2 (both ways), n2 (all links of that node) or *
 * (all links). A side may name several nodes; * means all other nodes. n1>n2 and n1->n2 mean the
 * same as n1:n2, but a shell treats an unquoted > as a redirection.
 *
 * Several faults on one link work one after the other: two losses of 20 % lose 36 %, times add up,
 * and the smallest bandwidth holds.
 */
#ifndef RAFT_FAULTS_LINK_H
#define RAFT_FAULTS_LINK_H

#include "base/error.h"
#include "raft/types.h"

#define RAFT_LINK_QUALITIES(X)                                                                     \
    X(LOSS, "loss", SHARE)          /* lost */                                                     \
    X(DUP, "dup", SHARE)            /* sent twice */                                               \
    X(REORDER, "reorder", SHARE)    /* delayed until the next message was sent */                  \
    X(CORRUPT, "corrupt", SHARE)    /* sent with wrong bits; the receiver drops them */            \
    X(DELAY, "delay", TIME)         /* of each message .. */                                       \
    X(JITTER, "jitter", TIME)       /* .. plus or minus a random time up to this */                \
    X(BANDWIDTH, "bandwidth", RATE) /* of the payload; 0 = unlimited */

enum raft_link_quality {
#define X(name, text, kind) RAFT_LINK_##name,
    RAFT_LINK_QUALITIES(X)
#undef X
        RAFT_LINK_QUALITY_COUNT
};

enum {
    RAFT_LINK_SHARE_MAX = 1000000,   /* all of them */
    RAFT_LINK_TIME_MAX = 60000000,   /* a minute */
    RAFT_LINK_RATE_STEP = 100,       /* bit/s */
    RAFT_LINK_RATE_MAX = 1000000000, /* 100 Gbit/s */
    RAFT_LINK_QUEUE_US = 300000, /* a datagram that would wait longer for a thin link is dropped */
    RAFT_LINK_TEXT = 144         /* "loss=20% dup=5% .." of all qualities, with its NUL */
};

struct raft_link {
    uint32_t quality[RAFT_LINK_QUALITY_COUNT]; /* by enum raft_link_quality */
};

/* Does the link have any loss, delay or other effect? Such a link is called "shaped". */
bool raft_link_is_shaped(const struct raft_link *link);

/* Adds the effect of another fault to `sum`. Limits values to their maximum. */
void raft_link_combine(struct raft_link *sum, const struct raft_link *other);

const char *raft_link_quality_name(enum raft_link_quality quality);

/* False: no such word. */
bool raft_link_quality_parse(const char *text, enum raft_link_quality *quality);

uint32_t raft_link_quality_max(enum raft_link_quality quality);

/* Describes valid values for an error message: "a share 0%..100%, such as 20% or 0.5%". */
const char *raft_link_quality_wanted(enum raft_link_quality quality);

/* Reads "20%" or "20", "80ms", "1.5s", "500us" or "80" (ms), "10mbit" or "unlimited". False: it is
 * not a valid value, and *link is unchanged. */
bool raft_link_read(struct raft_link *link, enum raft_link_quality quality, const char *text);

/* Writes the values that are not 0: "loss=20% delay=80ms". */
void raft_link_text(const struct raft_link *link, char *text, size_t bytes);

/* Returns the delay of one message. The random number `draw` chooses its jitter. */
raft_time raft_link_delay(const struct raft_link *link, uint64_t draw);

/* Returns the most that raft_link_delay() can return. The news of a closed port takes this long,
 * because the last messages of its node would refute it if they came later. */
raft_time raft_link_longest_delay(const struct raft_link *link);

/* Returns the longest delay, plus the wait in a full queue if the link has a bandwidth. */
raft_time raft_link_longest_time(const struct raft_link *link);

/* Returns how long the opener of a connection waits for its acceptance or refusal. The other side
 * learns of an accepted connection one more delay later. */
raft_time raft_link_round_trip(const struct raft_link *there, const struct raft_link *back);

/* Returns how long the bandwidth takes to pass so many bytes. */
raft_time raft_link_transfer_time(const struct raft_link *link, size_t bytes);

/* The bytes that wait for the bandwidth of one direction of a link. They leave in order, and their
 * delay begins then. The caller keeps the bytes themselves. All zero is an empty queue. */
struct raft_link_queue {
    uint64_t empty_ns;  /* when the last byte leaves */
    uint32_t bandwidth; /* for which that was computed */
};

/* Returns when all bytes have left; `now` at the earliest. If the bandwidth has changed, those that
 * still wait leave at the new rate. */
raft_time raft_link_queue_end(struct raft_link_queue *queue, const struct raft_link *link,
                              raft_time now);

/* Queues a datagram, and sets *wait to the time until its last byte leaves. Returns false if the
 * queue is full, and the datagram must be dropped. */
bool raft_link_queue_datagram(struct raft_link_queue *queue, const struct raft_link *link,
                              raft_time now, size_t bytes, raft_time *wait);

/* A stream loses nothing. It queues one "burst" of at most this size, and the next one when that
 * has left. So its sender waits, and the streams of a link take turns. SIZE_MAX = no limit. */
size_t raft_link_burst(const struct raft_link *link);

/* Queues a burst, and returns when its last byte leaves. If it was waiting for the stream's
 * previous burst, `previous` is when that one left, so that a late caller loses no bandwidth; else
 * 0. */
raft_time raft_link_queue_burst(struct raft_link_queue *queue, const struct raft_link *link,
                                raft_time now, raft_time previous, size_t bytes);

/* Two sets of slots. `all` are the slots that exist; RAFT_LINK_OTHERS means all others. */
#define RAFT_LINK_OTHERS UINT64_MAX
struct raft_link_ends {
    uint64_t all;
    uint64_t from;
    uint64_t to;
    bool both;
};

#endif
