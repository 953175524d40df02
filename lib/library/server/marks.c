/* SPDX-License-Identifier: MIT
 * Observes the node, and writes marks into the status table: the hash of each entry, the hash of
 * the app's state after it, and each vote. `raftctl check` compares the marks of all nodes.
 */
#include "shm/marks.h"
#include "base/hash.h"
#include "server/internal.h"

static void mark_entry(void *context, const struct raft_entry *entry)
{
    const struct raft_server *server = context;
    uint64_t hash = raft_hash_word(RAFT_HASH_SEED, (uint64_t)entry->type);
    const struct raft_shm_mark mark = {.index = entry->index,
                                       .term = entry->term,
                                       .value = raft_hash_words(hash, entry->data, entry->bytes)};
    raft_shm_mark_write(server->options.shm, server->options.slot, RAFT_SHM_MARK_ENTRY, &mark);
}

static void clear_entry_marks(void *context, raft_index first)
{
    const struct raft_server *server = context;
    raft_shm_marks_clear(server->options.shm, server->options.slot, RAFT_SHM_MARK_ENTRY, first);
}

/* The log was replaced; entries that stay after the snapshot lose their marks too. */
static void on_snapshot_installed(void *context, const struct raft_snapshot *, bool, uint64_t)
{
    clear_entry_marks(context, 1);
}

/* mark_applied() needs the node's present term. Its record in the status table may still have the
 * old one: a single append can bring a new term and also commit entries. With the old term,
 * `raftctl check` would expect these entries in the log of the former leader. */
static void remember_term(void *context, raft_term, raft_term to)
{
    struct raft_server *server = context;
    server->marks_term = to;
}

static void mark_applied(void *context, const struct raft_entry *entry, uint64_t digest)
{
    const struct raft_server *server = context;
    raft_term published = server->publisher.record.term;
    raft_term present = server->marks_term > published ? server->marks_term : published;
    const struct raft_shm_mark mark = {
        .index = entry->index, .term = entry->term, .value = digest, .present = present};
    raft_shm_mark_write(server->options.shm, server->options.slot, RAFT_SHM_MARK_APPLIED, &mark);
}

/* Called before the vote leaves the node. The index of a vote mark is its term. */
static void mark_vote(void *context, raft_term term, raft_id vote, raft_index)
{
    const struct raft_server *server = context;
    const struct raft_shm_mark mark = {.index = term, .value = vote};
    if (vote != 0) {
        raft_shm_mark_write(server->options.shm, server->options.slot, RAFT_SHM_MARK_VOTE, &mark);
    }
}

/* An embedded node writes no marks: its app's digest may be expensive, and its table is private.
 * The vote marks of this node's former process are kept, because these votes still count. */
void raft_server_marks_init(struct raft_server *server)
{
    if (server->options.embedded) {
        return;
    }

    raft_shm_marks_clear(server->options.shm, server->options.slot, RAFT_SHM_MARK_ENTRY, 1);
    raft_shm_marks_clear(server->options.shm, server->options.slot, RAFT_SHM_MARK_APPLIED, 1);

    server->marks = (struct raft_node_observer){.context = server,
                                                .term = remember_term,
                                                .appended = mark_entry,
                                                .truncated = clear_entry_marks,
                                                .installed = on_snapshot_installed,
                                                .applied = mark_applied,
                                                .promise = mark_vote};
    raft_node_observe(server->node, &server->marks);
}
