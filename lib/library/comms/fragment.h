/* SPDX-License-Identifier: MIT
 *
 * Fragments: the parts of a packet that is too large for one datagram.
 *
 * The sender cuts the body of a packet into parts of equal size; the last one may be shorter. Each
 * part travels in a datagram of its own, with the header of the packet. The receiver reports which
 * parts it has, and delivers the packet when it has all of them.
 *
 * Loss: single fragments are sent again, never the whole packet. A fragment counts as lost if no
 * report shows it within the time that reports usually take. With 20 % loss a fragment is sent 1.25
 * times on average, so that the size of a packet does not matter. A lost report costs nothing,
 * because the next one contains it.
 *
 * Pace: only `window` fragments may be on their way at a time. Each report makes room for more, so
 * a sender never fills the receiver's socket buffer.
 *
 * A receiver may forget a packet: it was restarted, or it needed the memory. Its reports then carry
 * another "generation" number, and the sender discards what earlier reports said.
 *
 * Nothing here does I/O or reads a clock. Fragments and reports are untrusted input.
 */
#ifndef RAFT_COMMS_FRAGMENT_H
#define RAFT_COMMS_FRAGMENT_H

#include <stdint.h>

#include "base/span.h"
#include "raft/types.h"

enum {
    RAFT_FRAGMENTS_MAX = 2048,                          /* of one packet */
    RAFT_FRAGMENT_HEAD_BYTES = 4 + 4 + 2,               /* transfer, whole_bytes, part_bytes */
    RAFT_REPORT_BYTES_MAX = 10 + RAFT_FRAGMENTS_MAX / 8 /* transfer, generation, count, bits */
};

/* One fragment as it was received. index and count are in the header of its datagram. */
struct raft_fragment {
    uint32_t transfer;    /* number of the packet, ascending for each sender */
    uint32_t whole_bytes; /* size of the packet's body */
    uint32_t part_bytes;  /* size of each part but the last */
    uint32_t index;
    uint32_t count; /* at least 2 */
    struct raft_span part;
};

/* Reads a fragment from the body of its datagram. Returns false if count or the size of the part
 * does not fit whole_bytes and part_bytes, or if whole_bytes exceeds bytes_max. */
[[nodiscard]] bool raft_fragment_read(uint32_t index, uint32_t count, struct raft_span body,
                                      uint32_t bytes_max, struct raft_fragment *fragment);

struct raft_fragment_part {
    raft_time sent;  /* when it was last sent; 0 = it must be sent */
    uint16_t flight; /* the parts on their way then, with this one */
    bool is_again;   /* sent more than once */
    bool is_received;
};

/* A packet that is being sent. */
struct raft_fragment_out {
    uint32_t transfer;
    uint32_t generation; /* of the newest report; 0 = none yet */
    uint8_t *body;       /* owned */
    uint32_t bytes;
    uint32_t part_bytes;
    uint32_t count;
    uint32_t missing;      /* parts that the receiver does not have */
    uint32_t in_flight;    /* parts on their way */
    uint32_t timed_flight; /* `flight` of the part that the last report has timed */
    uint32_t first;        /* the search for a part to send begins at this index */
    struct raft_fragment_part *parts;
};

/* Takes over the body, which is from malloc(). Without memory, frees it and returns false. */
[[nodiscard]] bool raft_fragment_out_init(struct raft_fragment_out *out, uint32_t transfer,
                                          uint8_t *body, uint32_t bytes, uint32_t part_bytes);
void raft_fragment_out_finish(struct raft_fragment_out *out);

/* Chooses the next part and marks it as sent at `now`, which must not be 0. Returns its index, or
 * out->count if no part may be sent now. */
uint32_t raft_fragment_out_next(struct raft_fragment_out *out, uint32_t window, raft_time now);

/* Returns a part, and writes the head of its datagram's body. */
struct raft_span raft_fragment_out_part(const struct raft_fragment_out *out, uint32_t index,
                                        uint8_t head[RAFT_FRAGMENT_HEAD_BYTES]);

/* Processes a report. Returns false if it is malformed, is for another packet, or acknowledges
 * nothing new. *sent is for measuring the round-trip time: the latest send time among the newly
 * acknowledged parts that were sent only once, or 0 if there is no such part. */
bool raft_fragment_out_report(struct raft_fragment_out *out, struct raft_span report,
                              raft_time *sent);

/* Marks all unacknowledged parts as lost that were sent at the time `sent` or earlier. */
void raft_fragment_out_expire(struct raft_fragment_out *out, raft_time sent);

/* A packet that is being received. */
struct raft_fragment_in {
    uint32_t transfer;
    uint32_t generation;
    uint32_t whole_bytes;
    uint32_t part_bytes;
    uint32_t count;                       /* 0 = nothing was received yet */
    uint32_t missing;                     /* 0 = the packet was delivered */
    uint8_t *body;                        /* owned; nullptr after finish */
    uint8_t bits[RAFT_FRAGMENTS_MAX / 8]; /* bit i: part i has arrived */
};

/* Begins with the packet that this fragment belongs to, and forgets any other one. Returns false
 * without memory. */
bool raft_fragment_in_begin(struct raft_fragment_in *in, const struct raft_fragment *fragment,
                            uint32_t generation);

/* Stores a part. Returns true if the packet is complete with it; body is then whole. */
bool raft_fragment_in_take(struct raft_fragment_in *in, const struct raft_fragment *fragment);

/* Frees the body. The packet can still be reported. */
void raft_fragment_in_finish(struct raft_fragment_in *in);

/* Writes which parts were received. Returns the size. */
size_t raft_fragment_in_report(const struct raft_fragment_in *in,
                               uint8_t report[RAFT_REPORT_BYTES_MAX]);

#endif
