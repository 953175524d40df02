/* SPDX-License-Identifier: MIT
 *
 * The number `a` of a RAFT_TRACE_VOTE_REFUSED (effect.h) is usually an enum raft_vote_reason. But a
 * user's own Raft program does not tell why it refuses a vote. For such a node the lower 32 bits of
 * `a` are all ones, and the upper 32 bits are the term of the request.
 */
#ifndef RAFT_RAFT_VOTE_REFUSAL_H
#define RAFT_RAFT_VOTE_REFUSAL_H

#include <stdint.h>

static inline uint64_t raft_refusal_without_reason(uint64_t term)
{
    return term << 32 | UINT32_MAX;
}

static inline uint32_t raft_refusal_request_term(uint64_t a)
{
    return (uint32_t)(a >> 32);
}

static inline bool raft_refusal_has_reason(uint64_t a)
{
    return (uint32_t)a != UINT32_MAX;
}

#endif
