/* SPDX-License-Identifier: MIT
 *
 * Applies committed entries in log order. Entries that are not in memory (tail.h) are read from the
 * log in pieces. Many entries can wait after a start, a snapshot or an election; they are applied
 * in slices, each time the loop is free. The client sessions (sessions.h) decide whether a command
 * runs, so that a retry does not run twice. They are the same on every node at the same index.
 */
#include "app/cut.h"
#include "base/assert.h"
#include "base/hash.h"
#include "node/digest.h"
#include "node/internal.h"
#include "node/sessions_table.h"

enum {
    READ_BYTES = 256 * 1024,
    SLICE_BYTES = 2 * 1024 * 1024, /* applied at once: some milliseconds */
    ENTRY_COST_BYTES = 1024,       /* the fixed cost of an entry, counted as bytes of a slice */
    BACKLOG_TAILS = 8 /* entries that wait for a slow app may fill so many tails in memory */
};

static bool is_state_in_use(const struct raft_native *node);
static bool is_blocked(const struct raft_native *node);
static bool is_out_of_time(const struct raft_native *node);
static bool may_apply(struct raft_native *node, const struct raft_entry *entry);
static void apply_entry(struct raft_native *node, const struct raft_entry *entry);
static enum raft_reply_status apply_command(struct raft_native *node,
                                            const struct raft_entry *entry,
                                            struct raft_session_answer *answer);

void raft_node_apply(struct raft_native *node)
{
    size_t bytes = 0;
    while (node->applied < raft_node_last_to_apply(node) && !is_blocked(node)) {
        const struct raft_entry *entry = raft_tail_at(&node->tail, node->applied + 1);
        if (entry != nullptr && may_apply(node, entry)) {
            bytes += ENTRY_COST_BYTES + entry->bytes;
            apply_entry(node, entry);
            node->apply_yielded = bytes >= SLICE_BYTES || is_out_of_time(node);
        } else if (entry ==
                   nullptr) { /* The token blocks the loop until the read has its result. */
            node->apply_token = ++node->token;
            node->ports.writer->ops->read(
                node->ports.writer, node->apply_token, node->applied + 1, node->commit,
                node->apply_is_large ? RAFT_NODE_ENTRY_BYTES_MAX : READ_BYTES);
        }
    }

    raft_node_snapshot_consider(node);
    NOTIFY(node, commit, node->commit, node->applied);
    raft_node_read_serve(node);
    raft_node_drain_run(node);
}

void raft_node_apply_next_slice(struct raft_native *node)
{
    if (!node->apply_yielded) {
        return;
    }

    raft_node_read_serve(node); /* first, because the entries may take all the time */
    node->apply_yielded = false;
    raft_node_apply(node);

    /* The leader does not wait for the app of a follower. Its backlog is read from the log. */
    if (node->clients.pending_count == 0) {
        raft_tail_trim(&node->tail, node->commit, BACKLOG_TAILS * node->options.tail_bytes_max);
    }
}

bool raft_node_must_yield(const struct raft_native *node)
{
    const struct raft_node_options *options = &node->options;
    return options->must_yield != nullptr && options->must_yield(options->must_yield_context);
}

/* Applies the result of a read of the log. Returns false if the read was not for
 * raft_node_apply(). */
bool raft_node_apply_entries(struct raft_native *node, uint64_t token,
                             const struct raft_entry *entries, uint32_t count)
{
    if (token == 0 || token != node->apply_token) {
        return false;
    }

    node->apply_token = 0;
    node->apply_is_large = count == 0; /* Maybe the entry did not fit: then read with more room. */

    for (uint32_t i = 0; i < count && entries[i].index <= raft_node_last_to_apply(node); i++) {
        /* While the read was open, a snapshot may have begun that needs the state unchanged. */
        if (entries[i].index == node->applied + 1 && !is_state_in_use(node) &&
            may_apply(node, &entries[i])) {
            apply_entry(node, &entries[i]);
            if (is_out_of_time(node)) {
                node->apply_yielded = true;
                break;
            }
        }
    }

    raft_node_apply(node);
    return true;
}

/* Whether the app is writing a snapshot of a state that it cannot freeze. */
static bool is_state_in_use(const struct raft_native *node)
{
    return node->taking.blocking || raft_trial_blocks(&node->verify.trial);
}

/* Whether applying must wait: for the next slice, a read of the log, a snapshot or a breakpoint. */
static bool is_blocked(const struct raft_native *node)
{
    return node->apply_yielded || node->apply_token != 0 || is_state_in_use(node) ||
           node->apply_waits || !raft_node_has_state(node);
}

/* Whether entries are left that must wait for the next slice. */
static bool is_out_of_time(const struct raft_native *node)
{
    return node->applied < raft_node_last_to_apply(node) && raft_node_must_yield(node);
}

/* An app that keeps its state on disk gets only durable entries. Otherwise a crash could leave its
 * state ahead of the log. */
raft_index raft_node_last_to_apply(const struct raft_native *node)
{
    raft_index durable = node->is_app_durable ? raft_durable(node->core) : node->commit;
    return durable < node->commit ? durable : node->commit;
}

/* Asks the observers: a breakpoint may hold the entry back until raft_node_resume(). */
static bool may_apply(struct raft_native *node, const struct raft_entry *entry)
{
    for (struct raft_node_observer *o = node->base.observers; o != nullptr; o = o->next) {
        node->apply_waits =
            node->apply_waits || (o->apply != nullptr && !o->apply(o->context, entry));
    }

    return !node->apply_waits;
}

static void apply_entry(struct raft_native *node, const struct raft_entry *entry)
{
    struct raft_session_answer answer = {.index = entry->index, .term = entry->term};
    enum raft_reply_status status = RAFT_REPLY_OK;
    ASSERT(entry->index == node->applied + 1);

    if (entry->index <= node->app_index) { /* The app's state on disk contains it already. */
        raft_node_durable_app_replay(node, entry);
        return;
    }

    if (entry->type == RAFT_ENTRY_COMMAND) {
        status = apply_command(node, entry, &answer);
    }

    /* The result comes from a wrong state, so the client must not get it. */
    if (!raft_node_verify_applied(node)) {
        NOTIFY(node, failed, RAFT_VERSION, "the app has not restored the state of its snapshot");
        return;
    }

    node->applied = entry->index;
    node->applied_term = entry->term;
    node->taking.bytes += entry->bytes; /* counts towards the next snapshot */

    raft_node_state_keep_digest(node);
    NOTIFY(node, applied, entry, raft_node_digest(node));
    raft_node_answer(node, entry, status, &answer);
}

/* An entry that is too short for a session name (sessions.h) changes nothing. */
static enum raft_reply_status apply_command(struct raft_native *node,
                                            const struct raft_entry *entry,
                                            struct raft_session_answer *answer)
{
    struct raft_app *app = node->ports.app;
    struct raft_session_name name;
    if (!raft_session_name_take((struct raft_span){entry->data, entry->bytes}, &name)) {
        return RAFT_REPLY_OK;
    }

    enum raft_session_verdict verdict = raft_sessions_judge(node->sessions, &name, answer);
    if (verdict == RAFT_SESSION_EXPIRED) {
        return RAFT_REPLY_EXPIRED;
    }

    if (verdict == RAFT_SESSION_REPEAT) {
        bool was_cut = raft_sessions_details(node->sessions, name.client).is_cut;
        return was_cut ? RAFT_REPLY_CUT : RAFT_REPLY_OK;
    }

    size_t length = app->ops->apply(app, entry->index, raft_node_command(entry), node->result);
    answer->result = (struct raft_span){node->result, raft_app_result_bytes(length)};
    ASSERT(answer->result.bytes <= sizeof node->result);

    bool is_cut = raft_app_is_cut(length);
    raft_sessions_note_command(node->sessions, &name, answer, raft_node_command(entry), is_cut);
    return is_cut ? RAFT_REPLY_CUT : RAFT_REPLY_OK;
}

uint64_t raft_native_find_fingerprint(const struct raft_node *base, const uint8_t client[16])
{
    return raft_sessions_details(raft_native_of(base)->sessions, client).fingerprint;
}

void raft_node_digest_app_only(struct raft_node *base)
{
    raft_native_of(base)->digests_app_only = true;
}

uint64_t raft_node_digest(const struct raft_native *node)
{
    uint64_t app = node->ports.app->ops->digest(node->ports.app);
    if (node->digests_app_only) {
        return node->is_ahead ? 0 : app;
    }

    return raft_hash_word(raft_hash_word(RAFT_HASH_SEED, app),
                          raft_sessions_digest(node->sessions));
}

struct raft_span raft_node_command(const struct raft_entry *entry)
{
    if (entry->type != RAFT_ENTRY_COMMAND || entry->bytes < RAFT_SESSION_NAME_BYTES) {
        return (struct raft_span){.data = nullptr, .bytes = 0};
    }
    return (struct raft_span){.data = (const uint8_t *)entry->data + RAFT_SESSION_NAME_BYTES,
                              .bytes = entry->bytes - RAFT_SESSION_NAME_BYTES};
}
