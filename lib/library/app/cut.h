/* SPDX-License-Identifier: MIT
 *
 * The app of raftctl_node.h cuts off a result that exceeds RAFT_APP_RESULT_BYTES_MAX, and reports
 * that in the length which apply(), query() and recall() return. The bytes are stored and hashed
 * like those of any result, so that all versions agree on the state. Only the reply differs: it has
 * the status RAFT_REPLY_CUT.
 */
#ifndef RAFT_APP_CUT_H
#define RAFT_APP_CUT_H

#include <stddef.h>

#define RAFT_APP_CUT ((size_t)1 << 62)

static inline size_t raft_app_result_bytes(size_t length)
{
    return length & ~RAFT_APP_CUT;
}

static inline bool raft_app_is_cut(size_t length)
{
    return (length & RAFT_APP_CUT) != 0;
}

#endif
