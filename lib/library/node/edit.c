/* SPDX-License-Identifier: MIT */
/* Changes the term, vote and log of a node by hand, for `raftctl poke` and tests. */
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "node/internal.h"

static struct raft_entry *make_entries(const struct raft_native *node,
                                       const struct raft_edit *edit);
static void drop_stale_state(struct raft_native *node, const struct raft_edit *edit);

const char *raft_native_edit(struct raft_node *base, const struct raft_edit *edit)
{
    struct raft_native *node = raft_native_of(base);
    struct raft_event event = {.type = RAFT_EVENT_EDIT, .edit = edit};
    ASSERT(!node->is_in_step);

    struct raft_entry *entries = make_entries(node, edit);
    node->source = entries; /* effects.c takes the new entries from here. */
    node->source_count = edit->append_count;
    node->source_proposed = false;
    raft_node_step(node, &event);
    free(entries);

    if (node->edit_refusal == nullptr) {
        drop_stale_state(node, edit);
    }
    return node->edit_refusal;
}

/* Returns the empty entries that the edit appends; the caller frees them. */
static struct raft_entry *make_entries(const struct raft_native *node, const struct raft_edit *edit)
{
    raft_index first = edit->truncate != 0 ? edit->truncate : raft_tail_next(&node->tail);
    struct raft_entry *entries = raft_calloc((size_t)edit->append_count + 1, sizeof *entries);
    for (uint32_t i = 0; i < edit->append_count; i++) {
        entries[i] = (struct raft_entry){
            .index = first + i, .term = edit->append[i], .type = RAFT_ENTRY_NOOP};
    }
    return entries;
}

/* Drops what depends on the former log: batches for peers, and clients of removed entries. */
static void drop_stale_state(struct raft_native *node, const struct raft_edit *edit)
{
    /* An edit may lower the term, or take back a vote or an entry, so the former promises do not
     * hold. */
    memset(&node->promised, 0, sizeof node->promised);

    if (edit->truncate != 0 || edit->append_count > 0) {
        memset(node->batches, 0, sizeof node->batches);
    }
    if (edit->truncate != 0) {
        raft_node_answer_unknown(node, 0);
    }
}
