/* SPDX-License-Identifier: MIT
 *
 * A user's program does not tell why it refuses a vote. In its RAFT_TRACE_VOTE_REFUSED the lower
 * half of `a` is no enum raft_vote_reason, and the upper half is the term of the request.
 */
#ifndef RAFT_RAFT_VOTE_REFUSAL_H
#define RAFT_RAFT_VOTE_REFUSAL_H

#include <stdbool.h>
#include <stdint.h>

static inline uint64_t raft_refusal_without_reason(uint64_t term)
{
    return term << 32 | UINT32_MAX;
}

static inline bool raft_refusal_has_reason(uint64_t a)
{
    return (uint32_t)a != UINT32_MAX;
}

#endif
