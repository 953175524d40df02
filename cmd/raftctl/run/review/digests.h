/* SPDX-License-Identifier: MIT
 *
 * The probes of socket servers compare their digests by themselves (probe/states.h), but only some
 * time after the last write. A verdict must wait for that.
 */
#ifndef RAFTCTL_REVIEW_DIGESTS_H
#define RAFTCTL_REVIEW_DIGESTS_H

#include "review/replicas.h"

/* Waits until the probes have compared the present states, or have had enough time for it. They
 * store a difference as a verdict, so the result is never REPLICAS_DIFFERENT. */
struct replicas digests_await(struct call *call);

#endif
