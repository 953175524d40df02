/* SPDX-License-Identifier: MIT
 *
 * Tracks the download of a snapshot: which parts are received, and which are requested.
 *
 * The image consists of units of equal size; only the last one may be shorter. A request covers
 * consecutive units. If a request times out, its units count as missing again. The missing units
 * with the lowest offset are requested first. An answer that comes late still counts, and one that
 * comes twice changes nothing.
 *
 * Memory: two bits for each unit, and a list of the open requests.
 */
#ifndef RAFT_NODE_DOWNLOAD_H
#define RAFT_NODE_DOWNLOAD_H

#include "raft/types.h"

enum { RAFT_DOWNLOAD_UNIT = 1024, RAFT_DOWNLOAD_REQUESTS_MAX = 8192 /* a power of two */ };

struct raft_download_request {
    raft_time sent;
    uint32_t first; /* unit */
    uint32_t count;
};

struct raft_download {
    uint64_t bytes;     /* of the image */
    uint32_t count;     /* units */
    uint32_t done;      /* all units before this one were received */
    uint32_t next;      /* no unit before this one must be requested */
    uint32_t end;       /* no unit from here on was ever requested */
    uint32_t in_flight; /* units that were requested, and neither received nor given up */
    uint8_t *wanted;    /* owned: a bit for each unit that was received or is on its way */
    uint8_t *received;  /* owned */
    struct raft_download_request *requests; /* owned: a ring, the oldest first */
    uint32_t requests_first;
    uint32_t requests_count;
};

/* Begins with an image of so many bytes, at least one. */
void raft_download_init(struct raft_download *download, uint64_t bytes);

/* Frees the memory, also if all is zero. */
void raft_download_finish(struct raft_download *download);

/* Chooses the next part to request, of at most bytes_max bytes. Returns its size, 0 if all is
 * received or on its way. */
uint32_t raft_download_request(struct raft_download *download, uint32_t bytes_max, raft_time now,
                               uint64_t *offset);

/* Returns the size of the unit that begins at offset; 0 = none does. */
uint32_t raft_download_unit(const struct raft_download *download, uint64_t offset);

/* Marks the unit at offset as received. False: it was not requested, or is a duplicate. */
bool raft_download_take(struct raft_download *download, uint64_t offset);

/* Gives up the requests that were sent at the time `sent` or earlier. Returns how many of them were
 * sent after the time `answered`. */
uint32_t raft_download_expire(struct raft_download *download, raft_time sent, raft_time answered);

/* Returns when the oldest open request was sent; UINT64_MAX = there is none. */
raft_time raft_download_oldest(const struct raft_download *download);

/* Returns the bytes at the beginning that are complete. */
uint64_t raft_download_done(const struct raft_download *download);

#endif
