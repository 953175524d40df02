/* SPDX-License-Identifier: MIT */
/* Builds, frees and describes the start state of a node. */
#include "spec/start_state.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "base/assert.h"
#include "base/text.h"

bool raft_start_is_given(const struct raft_start_state *state)
{
    return state->role != RAFT_START_NONE || state->term != 0 || state->voted_for != 0 ||
           state->entries_count != 0;
}

bool raft_start_append(struct raft_start_state *state, raft_term term, const void *command,
                       size_t bytes)
{
    if (state->entries_count == RAFT_START_ENTRIES_MAX) {
        return false;
    }

    state->entries = raft_array_reserve(state->entries, &state->entries_room,
                                        state->entries_count + 1, sizeof *state->entries);
    struct raft_start_entry *entry = &state->entries[state->entries_count++];
    *entry = (struct raft_start_entry){.term = term, .bytes = bytes};
    if (bytes > 0) {
        entry->command = raft_malloc(bytes);
        memcpy(entry->command, command, bytes);
    }
    return true;
}

void raft_start_finish(struct raft_start_state *state)
{
    if (state == nullptr) {
        return;
    }

    for (size_t i = 0; i < state->entries_count; i++) {
        free(state->entries[i].command);
    }
    free(state->entries);
    memset(state, 0, sizeof *state);
}

void raft_start_text(const struct raft_start_state *state, char *text, size_t bytes)
{
    enum { TERMS_SHOWN = 12 };
    size_t count = state->entries_count;
    (void)snprintf(
        text, bytes, "%s of term %" PRIu64,
        raft_start_role_name(state->role == RAFT_START_NONE ? RAFT_START_FOLLOWER : state->role),
        state->term);

    if (state->voted_for != 0) {
        raft_text_append(text, bytes, ", voted for n%u", state->voted_for);
    }

    raft_text_append(text, bytes, count == 0 ? ", empty log" : ", log of %zu %s (terms", count,
                     count == 1 ? "entry" : "entries");
    for (size_t i = 0; i < count && i < TERMS_SHOWN; i++) {
        raft_text_append(text, bytes, " %" PRIu64, state->entries[i].term);
    }
    if (count > 0) {
        raft_text_append(text, bytes, count > TERMS_SHOWN ? " ...)" : ")");
    }
}
