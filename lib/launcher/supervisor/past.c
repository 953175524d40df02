/* SPDX-License-Identifier: MIT */
/* A ledger gets one line for the cluster and one for each node. Each holds three numbers. */
#include "supervisor/past.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/hash.h"
#include "base/text.h"
#include "disk/ended.h"
#include "shm/cause.h"
#include "shm/run.h"
#include "spec/command.h"

struct promise {
    raft_term term;
    raft_id vote;
    raft_index index;
};

/* Our own Raft checks its store when it starts, and the other kinds have no log to compare. */
static bool has_past(const struct raft_supervisor *supervisor)
{
    enum raft_kind kind = raft_spec_kind(&supervisor->spec);
    return kind == RAFT_KIND_STDIO || kind == RAFT_KIND_SERVER;
}

/* A server that is only probed shows no promises. */
static struct promise read_promise(const struct raft_supervisor *supervisor,
                                   const struct raft_spec_node *node)
{
    struct raft_shm_node record;
    if (!raft_shm_node_read(supervisor->shm, node->slot, &record) || record.id != node->id ||
        (record.unknown & RAFT_SHM_POLLED) != 0) {
        return (struct promise){};
    }
    return (struct promise){record.promised_term, record.promised_vote, record.promised_index};
}

/* Raft paper, 5.4.2: an entry is committed once a majority has stored it in its own term. The
 * leader does not count, because it may send an entry before it has stored it. */
static bool has_majority(const struct promise *promises, uint32_t count,
                         const struct raft_shm_mark *entry)
{
    uint32_t holders = 0;
    for (uint32_t i = 0; i < count; i++) {
        if (promises[i].term == entry->term && promises[i].index >= entry->index) {
            holders++;
        }
    }
    return 2 * holders > count;
}

/* The messages show a commit only with the leader's next append, so acknowledgements count too. */
static struct raft_shm_mark read_committed(const struct raft_supervisor *supervisor)
{
    const struct raft_spec *spec = &supervisor->spec;
    struct promise promises[RAFT_NODES_MAX];
    for (uint32_t i = 0; i < spec->nodes_count; i++) {
        /* A learner's acknowledgement commits nothing. */
        bool votes = spec->nodes[i].member == RAFT_SPEC_VOTER;
        promises[i] = votes ? read_promise(supervisor, &spec->nodes[i]) : (struct promise){};
    }

    struct raft_shm_mark newest = {.index = 0};
    for (uint32_t i = 0; i < spec->nodes_count; i++) {
        uint32_t slot = spec->nodes[i].slot;
        raft_shm_marks_raise(supervisor->shm, slot, &newest);

        struct raft_shm_mark entries[RAFT_SHM_MARKS];
        uint32_t count = raft_shm_marks_read(supervisor->shm, slot, RAFT_SHM_MARK_ENTRY, entries);
        for (const struct raft_shm_mark *entry = entries; entry < entries + count; entry++) {
            if (entry->index > newest.index && has_majority(promises, spec->nodes_count, entry)) {
                newest = (struct raft_shm_mark){entry->index, entry->term, .present = entry->term};
            }
        }
    }
    return newest;
}

static void update(struct raft_past *past, const struct raft_supervisor *supervisor)
{
    uint64_t restored = raft_shm_restored(supervisor->shm);
    if (restored != past->restored) {
        *past = (struct raft_past){.restored = restored};
    }

    const struct raft_shm_mark newest = read_committed(supervisor);
    if (newest.index > past->committed.index) {
        past->committed = newest;
    }
}

/* If no node runs, a client may have got the result of an entry that only a minority has shown. */
static void note_unproved(struct raft_past *past, const struct raft_supervisor *supervisor)
{
    for (uint32_t i = 0; i < supervisor->children_count; i++) {
        if (supervisor->children[i].process.pidfd >= 0) {
            return;
        }
    }

    for (uint32_t i = 0; i < supervisor->spec.nodes_count; i++) {
        raft_index index = read_promise(supervisor, &supervisor->spec.nodes[i]).index;
        if (index > past->committed.index) {
            past->unproved = index;
        }
    }
}

void raft_past_pass_on(struct raft_past *past, const struct raft_supervisor *supervisor,
                       uint32_t slot)
{
    if (!has_past(supervisor)) {
        return;
    }

    update(past, supervisor);
    note_unproved(past, supervisor);
    if (past->committed.index != 0) {
        raft_shm_mark_write(supervisor->shm, slot, RAFT_SHM_MARK_APPLIED, &past->committed);
    }
}

raft_index raft_past_find_unseen(const struct raft_past *past,
                                 const struct raft_supervisor *supervisor)
{
    bool is_replaced =
        past->restored != raft_shm_restored(supervisor->shm) || raft_shm_is_edited(supervisor->shm);
    if (is_replaced) {
        return 0;
    }

    bool is_seen = read_committed(supervisor).index >= past->committed.index;
    return is_seen ? past->unproved : past->committed.index;
}

/* -- from one run to the next ------------------------------------------------------------------ */

/* Returns a hash of the nodes' files and commands. 0 = a stopped node's files have been edited. */
static uint64_t hash_nodes(const struct raft_supervisor *supervisor)
{
    const struct raft_spec *spec = &supervisor->spec;
    uint64_t hash =
        raft_hash_bytes(RAFT_HASH_SEED, spec->program_fields, strlen(spec->program_fields));

    for (uint32_t i = 0; i < spec->nodes_count; i++) {
        char folder[PATH_MAX];
        raft_paths_node_data(&supervisor->paths, spec->nodes[i].id, folder, sizeof folder);
        if (raft_disk_is_edited(folder, raft_spec_has_servers(spec))) {
            return 0;
        }

        const struct raft_command_line command = raft_command_of(spec, &spec->nodes[i]);
        hash = raft_hash_bytes(hash, command.line, strlen(command.line));
        hash = raft_hash_u64(hash, raft_disk_hash_folder(folder));
    }
    return hash;
}

/* `id` is 0 for the line of the cluster. */
static void make_key(const struct raft_supervisor *supervisor, raft_id id,
                     char key[RAFT_LEDGER_KEY_BYTES])
{
    raft_text_format(key, RAFT_LEDGER_KEY_BYTES, "past:%016" PRIx64 ":%u", supervisor->spec.cluster,
                     id);
}

static void write_numbers(const struct raft_supervisor *supervisor, const char *path, raft_id id,
                          const uint64_t numbers[3])
{
    char key[RAFT_LEDGER_KEY_BYTES];
    char text[64];
    make_key(supervisor, id, key);
    raft_text_format(text, sizeof text, "%" PRIu64 " %" PRIu64 " %" PRIu64, numbers[0], numbers[1],
                     numbers[2]);

    /* A failure marks the ledger as incomplete. */
    (void)raft_ledger_write(path,
                            &(struct raft_ledger_line){RAFT_LEDGER_PASSED, key, .text = text});
}

static bool read_numbers(const struct raft_supervisor *supervisor, const struct raft_ledger *ledger,
                         raft_id id, uint64_t numbers[3])
{
    char key[RAFT_LEDGER_KEY_BYTES];
    make_key(supervisor, id, key);
    const struct raft_ledger_line *line = raft_ledger_find(ledger, key);
    if (line == nullptr || line->text == nullptr) {
        return false;
    }

    char *rest = (char *)line->text;
    for (size_t i = 0; i < 3; i++) {
        numbers[i] = strtoull(rest, &rest, 10);
    }
    return true;
}

void raft_past_store(struct raft_past *past, const struct raft_supervisor *supervisor,
                     const char *path)
{
    if (!has_past(supervisor)) {
        return;
    }

    bool has_promise = false;
    for (uint32_t i = 0; i < supervisor->spec.nodes_count; i++) {
        const struct raft_spec_node *node = &supervisor->spec.nodes[i];
        const struct promise promise = read_promise(supervisor, node);
        has_promise |= promise.term != 0;
        write_numbers(supervisor, path, node->id,
                      (uint64_t[]){promise.term, promise.vote, promise.index});
    }

    update(past, supervisor);
    uint64_t hash =
        has_promise && !raft_shm_is_edited(supervisor->shm) ? hash_nodes(supervisor) : 0;
    write_numbers(supervisor, path, 0,
                  (uint64_t[]){hash, past->committed.index, past->committed.term});
}

bool raft_past_load(struct raft_past *past, const struct raft_supervisor *supervisor,
                    const struct raft_ledger *ledger)
{
    uint64_t numbers[3];
    if (!read_numbers(supervisor, ledger, 0, numbers)) {
        return true;
    }

    if (numbers[0] == 0 || numbers[0] != hash_nodes(supervisor)) {
        return false;
    }

    past->committed = (struct raft_shm_mark){.index = numbers[1], .term = numbers[2]};
    for (uint32_t i = 0; i < supervisor->spec.nodes_count; i++) {
        const struct raft_spec_node *node = &supervisor->spec.nodes[i];
        if (!read_numbers(supervisor, ledger, node->id, numbers)) {
            continue;
        }

        const struct raft_shm_node record = {.id = node->id,
                                             .unknown = RAFT_KNOWN_ALL,
                                             .promised_term = numbers[0],
                                             .promised_vote = (raft_id)numbers[1],
                                             .promised_index = numbers[2]};
        raft_shm_node_write(supervisor->shm, node->slot, &record);
    }
    return true;
}
