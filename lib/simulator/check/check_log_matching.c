/* SPDX-License-Identifier: MIT
 *
 * Log matching (Raft paper figure 3): if two logs contain an entry with the same index and term,
 * then the logs are identical in all entries up through the given index. The hash of an entry
 * covers all entries before it, so each (index, term) has one hash only.
 */
#include "check/check.h"

struct matching_state {
    struct raft_check_map hashes; /* (index, term) -> chain hash */
};

static void on_append(struct raft_audit *audit, const struct raft_check_event *event)
{
    struct matching_state *s = audit->state;
    const struct raft_entry *entry = event->entry;
    const struct raft_chain *chain = &raft_audit_node(audit, event->id)->chain;
    raft_term before = chain->count == 0 ? 0 : chain->entries[chain->count - 1].term;

    if (entry->index != chain->count + 1) {
        raft_audit_fail(audit, "n%u appends entry %llu after %llu", event->id, (ull)entry->index,
                        (ull)chain->count);
    }

    if (entry->term < before) {
        raft_audit_fail(audit, "n%u appends entry %llu of term %llu after term %llu", event->id,
                        (ull)entry->index, (ull)entry->term, (ull)before);
    }

    if (!raft_check_map_note(&s->hashes, entry->index, entry->term, event->hash)) {
        raft_audit_fail(audit, "entry %llu of term %llu on n%u differs from another node's",
                        (ull)entry->index, (ull)entry->term, event->id);
    }
}

const struct raft_check raft_check_log_matching = {
    .name = "log matching",
    .bytes = sizeof(struct matching_state),
    .maps = 1,
    .on = {[RAFT_ON_APPEND] = on_append},
};
