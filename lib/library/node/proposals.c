/* SPDX-License-Identifier: MIT */
/* Collects commands into one batch. */
#include "node/proposals.h"

#include <stdlib.h>

#include "base/assert.h"
#include "base/bytes.h"

bool raft_proposals_has_room(const struct raft_proposals *proposals, size_t command_bytes)
{
    return proposals->count < RAFT_PROPOSALS_MAX &&
           proposals->bytes + RAFT_SESSION_NAME_BYTES + command_bytes <= RAFT_PROPOSALS_BYTES_MAX;
}

void raft_proposals_add(struct raft_proposals *proposals, const struct raft_pending *pending,
                        struct raft_span command)
{
    ASSERT(raft_proposals_has_room(proposals, command.bytes));
    if (proposals->pending == nullptr) {
        proposals->pending = raft_calloc(RAFT_PROPOSALS_MAX, sizeof *proposals->pending);
        proposals->entries = raft_calloc(RAFT_PROPOSALS_MAX, sizeof *proposals->entries);
        proposals->payloads = raft_malloc(RAFT_PROPOSALS_BYTES_MAX);
    }

    uint8_t *payload = proposals->payloads + proposals->bytes;
    raft_session_name_put(&pending->caller.name, payload);
    raft_bytes_put_span(payload + RAFT_SESSION_NAME_BYTES, command);

    proposals->entries[proposals->count] =
        (struct raft_entry){.type = RAFT_ENTRY_COMMAND,
                            .bytes = (uint32_t)(RAFT_SESSION_NAME_BYTES + command.bytes),
                            .data = payload};
    proposals->pending[proposals->count] = *pending;
    proposals->bytes += RAFT_SESSION_NAME_BYTES + command.bytes;
    proposals->count++;
}

void raft_proposals_finish(struct raft_proposals *proposals)
{
    free(proposals->pending);
    free(proposals->entries);
    free(proposals->payloads);
    *proposals = (struct raft_proposals){.count = 0};
}
