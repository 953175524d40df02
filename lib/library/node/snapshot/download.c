/* SPDX-License-Identifier: MIT
 *
 * Tracks which parts of a snapshot are requested and received. The image is divided into units of
 * RAFT_DOWNLOAD_UNIT bytes, each with a bit in `wanted` (requested or received) and in `received`.
 * The open requests are in a ring, oldest first. Its size is a power of two.
 *
 * Three positions count units: all below `done` are received, all below `next` are wanted, and none
 * from `end` on was ever requested.
 */
#include "node/snapshot/download.h"

#include <stdlib.h>
#include <sys/param.h>

#include "base/assert.h"

static bool has_bit(const uint8_t *bits, uint32_t unit)
{
    return (bits[unit / 8] >> unit % 8 & 1) != 0;
}

static void set_bit(uint8_t *bits, uint32_t unit)
{
    bits[unit / 8] |= (uint8_t)(1U << unit % 8);
}

static void clear_bit(uint8_t *bits, uint32_t unit)
{
    bits[unit / 8] &= (uint8_t)~(1U << unit % 8);
}

void raft_download_init(struct raft_download *download, uint64_t bytes)
{
    ASSERT(bytes > 0 && bytes / RAFT_DOWNLOAD_UNIT < UINT32_MAX - 8);
    *download = (struct raft_download){
        .bytes = bytes,
        .count = (uint32_t)((bytes + RAFT_DOWNLOAD_UNIT - 1) / RAFT_DOWNLOAD_UNIT),
    };

    download->wanted = raft_calloc((download->count + 7) / 8, 1);
    download->received = raft_calloc((download->count + 7) / 8, 1);
    download->requests = raft_calloc(RAFT_DOWNLOAD_REQUESTS_MAX, sizeof *download->requests);
}

void raft_download_finish(struct raft_download *download)
{
    free(download->wanted);
    free(download->received);
    free(download->requests);
    *download = (struct raft_download){.bytes = 0};
}

static struct raft_download_request *find_request(const struct raft_download *download,
                                                  uint32_t nth)
{
    return &download->requests[(download->requests_first + nth) & (RAFT_DOWNLOAD_REQUESTS_MAX - 1)];
}

uint32_t raft_download_request(struct raft_download *download, uint32_t bytes_max, raft_time now,
                               uint64_t *offset)
{
    uint32_t units = 0;

    while (download->next < download->count && has_bit(download->wanted, download->next)) {
        download->next++;
    }

    /* One request covers adjacent units: it ends at the end of the image, at bytes_max, or before a
     * unit that is already wanted. It also needs a place in the ring. */
    while (download->requests_count < RAFT_DOWNLOAD_REQUESTS_MAX &&
           download->next < download->count && (units + 1) * RAFT_DOWNLOAD_UNIT <= bytes_max &&
           !has_bit(download->wanted, download->next)) {
        set_bit(download->wanted, download->next++);
        units++;
    }
    if (units == 0) {
        return 0;
    }

    uint32_t first = download->next - units;
    *find_request(download, download->requests_count++) =
        (struct raft_download_request){.sent = now, .first = first, .count = units};
    download->in_flight += units;
    download->end = MAX(download->end, download->next);

    *offset = (uint64_t)first * RAFT_DOWNLOAD_UNIT;
    uint64_t rest = download->bytes - *offset;
    return rest < units * RAFT_DOWNLOAD_UNIT ? (uint32_t)rest : units * RAFT_DOWNLOAD_UNIT;
}

static bool is_answered(const struct raft_download *download,
                        const struct raft_download_request *request)
{
    for (uint32_t i = 0; i < request->count; i++) {
        if (!has_bit(download->received, request->first + i)) {
            return false;
        }
    }
    return true;
}

static void drop_oldest(struct raft_download *download)
{
    download->requests_first = (download->requests_first + 1) & (RAFT_DOWNLOAD_REQUESTS_MAX - 1);
    download->requests_count--;
}

uint32_t raft_download_unit(const struct raft_download *download, uint64_t offset)
{
    uint64_t rest = offset < download->bytes ? download->bytes - offset : 0;
    if (offset % RAFT_DOWNLOAD_UNIT != 0) {
        return 0;
    }

    return rest < RAFT_DOWNLOAD_UNIT ? (uint32_t)rest : RAFT_DOWNLOAD_UNIT;
}

bool raft_download_take(struct raft_download *download, uint64_t offset)
{
    ASSERT(raft_download_unit(download, offset) > 0);
    uint32_t unit = (uint32_t)(offset / RAFT_DOWNLOAD_UNIT);

    /* The unit was never requested, or is a duplicate. */
    if (unit >= download->end || has_bit(download->received, unit)) {
        return false;
    }

    if (has_bit(download->wanted, unit)) {
        download->in_flight--; /* unless its request has expired */
    }

    set_bit(download->wanted, unit);
    set_bit(download->received, unit);

    while (download->done < download->count && has_bit(download->received, download->done)) {
        download->done++;
    }

    while (download->requests_count > 0 && is_answered(download, find_request(download, 0))) {
        drop_oldest(download);
    }
    return true;
}

uint32_t raft_download_expire(struct raft_download *download, raft_time sent, raft_time answered)
{
    uint32_t lost = 0;
    while (download->requests_count > 0 && find_request(download, 0)->sent <= sent) {
        const struct raft_download_request *request = find_request(download, 0);
        for (uint32_t unit = request->first; unit < request->first + request->count; unit++) {
            if (!has_bit(download->received, unit)) {
                clear_bit(download->wanted, unit);
                download->in_flight--;
                download->next = MIN(download->next, unit);
            }
        }

        if (request->sent > answered) {
            lost++;
        }
        drop_oldest(download);
    }

    return lost;
}

raft_time raft_download_oldest(const struct raft_download *download)
{
    return download->requests_count > 0 ? find_request(download, 0)->sent : UINT64_MAX;
}

uint64_t raft_download_done(const struct raft_download *download)
{
    uint64_t done = (uint64_t)download->done * RAFT_DOWNLOAD_UNIT;
    return done < download->bytes ? done : download->bytes;
}
