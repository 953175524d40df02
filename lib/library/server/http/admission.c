/* SPDX-License-Identifier: MIT */
/* Limits the open updates of HTTP clients by the measured speed of commits. An update is "open"
 * until it has its outcome. The "target" is the time in which it should be committed. The "window"
 * is the number of open bytes that can be committed in that time. */
#include "server/http/admission.h"

#include <stddef.h>
#include <sys/param.h>

enum {
    WINDOW_BYTES_MIN = 256 * 1024, /* as much as a leader has in flight to one peer */
    OPEN_MIN = 2,                  /* one update is sent while the other one is written */
    SMALL_BYTES = 4096,            /* of a small update */
    SMALL_OPEN_BYTES = 64 * 1024,  /* of all small ones, which pass a full window */
    GROWTH_MAX = 4 /* A short burst can be far faster than the link is in the long run. */
};

static void measure(struct raft_admission *admission, uint64_t bytes, uint64_t ms);

/* A commit that takes longer is slow. No update waits longer, so that its refusal is in time. */
static uint64_t most_of_target(const struct raft_admission *admission)
{
    return admission->target_ms - admission->target_ms / 4;
}

enum raft_admission_verdict raft_admission_judge(const struct raft_admission *admission,
                                                 uint64_t bytes, uint64_t waited_ms)
{
    /* Small updates have room of their own, so that large ones do not keep them out. OPEN_MIN
     * updates of any size may be open. Any other update needs a window that is not full yet. */
    bool has_small_room = bytes <= SMALL_BYTES && admission->small_bytes < SMALL_OPEN_BYTES;
    if (has_small_room || admission->open_count < OPEN_MIN ||
        admission->open_bytes < MAX(admission->window_bytes, WINDOW_BYTES_MIN)) {
        return RAFT_ADMISSION_TAKE;
    }

    /* Waiting helps only while commits are quick, because only then does the window grow. */
    if (admission->is_saturated || waited_ms >= most_of_target(admission)) {
        return RAFT_ADMISSION_REFUSE;
    }

    return RAFT_ADMISSION_WAIT;
}

struct raft_admitted raft_admission_begin(struct raft_admission *admission, uint64_t bytes,
                                          uint64_t now_ms)
{
    if (admission->open_count == 0) {
        admission->is_saturated = false;

        /* After a pause the speed is not known, so the window begins small again. */
        if (now_ms - admission->ended_ms > admission->target_ms) {
            admission->window_bytes = 0;
        }
    }

    admission->open_count++;
    admission->open_bytes += bytes;
    if (bytes <= SMALL_BYTES) {
        admission->small_bytes += bytes;
    }

    return (struct raft_admitted){.admission = admission,
                                  .bytes = bytes,
                                  .open_bytes = admission->open_bytes,
                                  .began_ms = now_ms};
}

void raft_admission_end(struct raft_admitted *update, bool was_committed, uint64_t now_ms)
{
    struct raft_admission *admission = update->admission;
    update->admission = nullptr;
    admission->open_count--;
    admission->open_bytes -= update->bytes;
    if (update->bytes <= SMALL_BYTES) {
        admission->small_bytes -= update->bytes;
    }

    admission->ended_ms = now_ms;
    if (was_committed) {
        measure(admission, update->open_bytes, now_ms - update->began_ms);
    }
}

static void measure(struct raft_admission *admission, uint64_t bytes, uint64_t ms)
{
    /* `bytes` were committed in `ms`, which gives the bytes for the target time. The window shrinks
     * to that at once, but its growth is limited (GROWTH_MAX). */
    uint64_t in_time = bytes * admission->target_ms / MAX(ms, 1);
    admission->window_bytes = MIN(in_time, MAX(admission->window_bytes, GROWTH_MAX * bytes));
    admission->is_saturated = ms > most_of_target(admission);
}
