/* SPDX-License-Identifier: MIT
 *
 * Decides which updates a leader takes over HTTP, so that each is committed in a target time.
 *
 * The bytes of the open updates are limited by a window. Each committed update measures it anew:
 * if B bytes were open when it began, and it took the time T, then B * target / T bytes can be
 * committed in time. This covers all that can be slow: the links, the disks and the app.
 *
 * The window begins small, also after a pause, because the speed is not known. An update that does
 * not fit then waits while the window grows. Once commits are slow, it is refused at once.
 *
 * Small updates have a little room of their own, so that large ones do not keep them out.
 *
 * Nothing here reads a clock. All zeros, with a target, is the initial state.
 */
#ifndef RAFT_SERVER_HTTP_ADMISSION_H
#define RAFT_SERVER_HTTP_ADMISSION_H

#include <stdint.h>

struct raft_admission {
    uint32_t target_ms;
    uint32_t open_count; /* updates without an outcome */
    uint64_t open_bytes;
    uint64_t small_bytes;  /* the part of open_bytes in small updates */
    uint64_t window_bytes; /* as measured; 0 = not yet */
    bool is_saturated;     /* the last measured update took most of the target */
    uint64_t ended_ms;     /* when the last update got its outcome */
};

/* An open update. */
struct raft_admitted {
    struct raft_admission *admission; /* nullptr = none is open */
    uint64_t bytes;
    uint64_t open_bytes; /* when it began, including its own */
    uint64_t began_ms;
};

enum raft_admission_verdict { RAFT_ADMISSION_TAKE, RAFT_ADMISSION_WAIT, RAFT_ADMISSION_REFUSE };

/* Decides about an update of at most so many bytes that has waited so long. A large one need not
 * fit into the window, so that small updates cannot starve it. */
enum raft_admission_verdict raft_admission_judge(const struct raft_admission *admission,
                                                 uint64_t bytes, uint64_t waited_ms);

struct raft_admitted raft_admission_begin(struct raft_admission *admission, uint64_t bytes,
                                          uint64_t now_ms);

/* Call it when the update has its outcome, even if its client has left. */
void raft_admission_end(struct raft_admitted *update, bool was_committed, uint64_t now_ms);

#endif
