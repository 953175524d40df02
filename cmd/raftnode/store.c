/* SPDX-License-Identifier: MIT
 *
 * Opens the node's log, on disk or in memory, and writes a start state into a new one.
 *
 * A start state is the term, vote and entries that a cluster file gives a node; the "seed" is the
 * write that stores them. It is written in the transaction that makes the log, so a crash leaves
 * both or neither. An existing log keeps its content, and a notice on stderr says so.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/stderr.h"
#include "base/text.h"
#include "log/folder.h"
#include "node/sessions.h"
#include "parts.h"
#include "spec/paths.h"
#include "traced.h"

/* Does the store in this folder have no entry, term or vote? It may belong to any node. */
static bool is_unused(const char *data)
{
    const struct raft_log_lmdb_options any = {.directory = data, .read_only = true};
    struct raft_log *log = nullptr;
    struct raft_log_state state;
    bool is_read = raft_log_lmdb_open(&any, &log, nullptr, 0) == RAFT_OK &&
                   raft_log_load(log, &state) == RAFT_OK;
    raft_log_close(&log);
    return is_read && state.last == 0 && state.term == 0 && state.lost.index == 0;
}

/* Warns if this node may vote on an empty folder, because the cluster may have no folder ids
 * (node/founding/folders.h). A supervisor notices a lost log itself. Each of two nodes has all
 * acknowledged writes, so there only a start state can replace them. */
static void warn_of_empty_folder(const struct node_options *options, const struct parts *parts)
{
    uint32_t min_nodes = options->start != nullptr || parts->has_start_states ? 2 : 3;
    bool lacks_ids =
        options->config != nullptr || (options->start != nullptr && options->table == nullptr);
    if (lacks_ids && parts->spec.nodes_count >= min_nodes && !raft_paths_has_log(options->data)) {
        raft_stderr_print(
            "raftnode: warning: %s has no log, and with %s this node votes immediately%s. If it "
            "has lost its data, the cluster can lose acknowledged writes: start it only after the "
            "other nodes have a leader (see raftctl help raftnode)\n",
            options->data, options->config != nullptr ? "a config" : "--start",
            options->config != nullptr ? " unless the cluster tracks data directory ids" : "");
    }
}

static enum raft_error open_durable(const struct node_options *options,
                                    const struct raft_log_lmdb_options *lmdb, struct parts *parts)
{
    struct raft_log **log = &parts->open.options.log;
    enum raft_error error = make_node_folder(options, parts);
    if (error == RAFT_OK) {
        error = trace_this_thread(options, parts);
    }
    if (error != RAFT_OK) {
        return error;
    }

    warn_of_empty_folder(options, parts);
    error = raft_log_journal_open(lmdb, log, parts->message, sizeof parts->message);
    bool is_supervised = options->table != nullptr;
    if (error == RAFT_OK && is_supervised) { /* The supervisor's home may be renamed. */
        raft_folder_follow_parent(raft_log_folder(*log));
    }

    if (error == RAFT_FOREIGN && !is_supervised && is_unused(options->data)) {
        raft_text_append(parts->message, sizeof parts->message,
                         ". It has no entries, term or vote, so it may have been created with a "
                         "wrong --id or --spec. If both are correct now, delete %s/data.mdb",
                         options->data);
    }

    return error;
}

static enum raft_error open_memory(const struct raft_log_lmdb_options *lmdb, struct raft_log **log)
{
    *log = raft_log_memory_open(&lmdb->identity);
    ASSERT(*log != nullptr);

    if (lmdb->seed == nullptr) {
        return RAFT_OK;
    }
    lmdb->seed->written = true;
    return raft_log_write(*log, &lmdb->seed->write, 1);
}

/* Makes one write of a start state. Its commands belong to no client session. Returns the entries,
 * followed by their payloads, for the caller to free. */
static void *make_seed(const struct raft_start_state *start, struct raft_log_seed *seed)
{
    const struct raft_session_name none = {.seq = 0};
    size_t room = 1; /* not 0, even without entries */
    for (size_t i = 0; i < start->entries_count; i++) {
        room += sizeof(struct raft_entry) + RAFT_SESSION_NAME_BYTES + start->entries[i].bytes;
    }

    struct raft_entry *entries = raft_malloc(room);
    uint8_t *at = (uint8_t *)(entries + start->entries_count);
    for (size_t i = 0; i < start->entries_count; i++) {
        const struct raft_start_entry *from = &start->entries[i];
        entries[i] = (struct raft_entry){
            .index = i + 1, .term = from->term, .type = RAFT_ENTRY_NOOP, .data = at};
        if (from->command != nullptr) {
            raft_session_name_put(&none, at);
            memcpy(at + RAFT_SESSION_NAME_BYTES, from->command, from->bytes);
            entries[i].type = RAFT_ENTRY_COMMAND;
            entries[i].bytes = (uint32_t)(RAFT_SESSION_NAME_BYTES + from->bytes);
            at += entries[i].bytes;
        }
    }

    seed->write = (struct raft_log_write){.term = start->term,
                                          .vote = start->voted_for,
                                          .entries = entries,
                                          .count = (uint32_t)start->entries_count};
    return entries;
}

static void report_seed(const struct node_options *options, const struct raft_start_state *start,
                        bool written)
{
    char text[256];
    raft_start_text(start, text, sizeof text);
    if (written) {
        raft_stderr_print("raftnode: start state: %s\n", text);
    } else {
        raft_stderr_print("raftnode: the start state (%s) is ignored: %s already contains data\n",
                          text, options->data);
    }
}

enum raft_error open_store(const struct node_options *options, struct parts *parts)
{
    const struct raft_start_state *start = &parts->start;
    bool is_given = raft_start_is_given(start);
    struct raft_log_seed seed = {.written = false};
    void *entries = is_given ? make_seed(start, &seed) : nullptr;

    /* A log that has lost entries is repairable only if another node can send them again. */
    const struct raft_log_lmdb_options lmdb = {
        .directory = options->data,
        .identity = {.cluster = raft_spec_stores(&parts->spec), .node = options->id},
        .seed = is_given ? &seed : nullptr,
        .repairable = parts->spec.nodes_count > 1,
    };

    enum raft_error error = options->data == nullptr ? open_memory(&lmdb, &parts->open.options.log)
                                                     : open_durable(options, &lmdb, parts);
    free(entries);

    if (error == RAFT_OK && is_given) {
        parts->is_seeded = seed.written;
        report_seed(options, start, seed.written);
    }

    return error;
}
