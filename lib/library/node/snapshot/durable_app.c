/* SPDX-License-Identifier: MIT
 *
 * Starts a node whose app keeps its state on disk (app.h). Such an app gets no snapshot at the
 * start, and only the entries after its state.
 *
 * The sessions are not part of this state. They are rebuilt from the stored snapshot and the
 * entries between it and the app's state. The app does not run these entries again, but returns
 * their results once more (recall). So the sessions are the same as on all other nodes.
 *
 * Entries and snapshots are written to the log before they are applied. So the state is ahead of
 * the log only if the disk has lost entries (raft/repair.c). Then the node has no digest and takes
 * no snapshot until the leader has sent them again. The disk must not lose a snapshot: the app
 * keeps no results from before it.
 */
#include "app/cut.h"
#include "base/assert.h"
#include "base/hash.h"
#include "node/internal.h"
#include "node/sessions_table.h"

static bool is_just_recovered(struct raft_native *node, const struct raft_log_state *state);
static enum raft_error check_image(struct raft_native *node, const struct raft_snapshot *snapshot,
                                   uint64_t *head_bytes);
static enum raft_error load_sessions(struct raft_native *node, const struct raft_snapshot *snapshot,
                                     struct raft_event *start);
static enum raft_error replay_entries(struct raft_native *node);

enum raft_error raft_node_durable_app_find(struct raft_native *node, struct raft_log_state *state)
{
    raft_index index = 0;
    node->is_app_durable = raft_app_applied(node->ports.app, &index);
    node->app_index = node->is_app_durable ? index : 0;
    if (node->app_index != 0 && is_just_recovered(node, state)) {
        node->verify.recovery = state->last;
    }

    /* RAFT_NOT_FOUND: the app has applied entries beyond the known end of the log. */
    if (state->lost.index != 0) { /* The disk has lost entries, so the commit index stays. */
        return node->app_index <= state->lost.index ? RAFT_OK : RAFT_NOT_FOUND;
    }

    if (node->app_index > state->last) {
        return RAFT_NOT_FOUND;
    }

    if (node->app_index > state->commit) { /* The stored commit index may lag. */
        state->commit = node->app_index;
    }
    return RAFT_OK;
}

enum raft_error raft_node_durable_app_load(struct raft_native *node,
                                           const struct raft_log_state *state,
                                           struct raft_event *start)
{
    enum raft_error error = RAFT_OK;
    if (state->snapshot.index > 0) {
        error = load_sessions(node, &state->snapshot, start);
    }
    if (error == RAFT_OK) {
        error = replay_entries(node);
    }

    node->is_ahead = node->applied < node->app_index;
    return error;
}

void raft_node_durable_app_stored(struct raft_native *node)
{
    if (node->is_app_durable) {
        node->ports.app->ops->stored(node->ports.app, node->stored.index);
    }
}

raft_index raft_node_app_before_recovery(const struct raft_node *base, bool *is_later)
{
    if (base->kind != &raft_native_kind) {
        return 0;
    }

    const struct raft_native *node = raft_native_of(base);
    *is_later = node->app_index >= node->verify.recovery;
    return node->verify.recovery != 0 ? node->app_index : 0;
}

/* Returns an entry with the term 0 if it cannot be read. */
static struct raft_entry read_entry(struct raft_native *node, raft_index index)
{
    struct raft_entry entry = {.term = 0};
    uint32_t count = 1;
    enum raft_error error = raft_log_read(node->ports.log, index, index, sizeof node->payload,
                                          &entry, &count, node->payload);
    return error == RAFT_OK && count == 1 ? entry : (struct raft_entry){.term = 0};
}

/* A recovered log ends with a configuration in a term of its own, until its node elects itself. */
static bool is_just_recovered(struct raft_native *node, const struct raft_log_state *state)
{
    const struct raft_log_label *label = &node->folders.label;
    if (label->founding == 0 || label->folder != raft_folder_of_recovery(label->founding)) {
        return false;
    }

    if (state->vote != 0 || state->commit != state->last || state->last < state->first) {
        return false;
    }

    const struct raft_entry last = read_entry(node, state->last);
    if (last.type != RAFT_ENTRY_CONFIG || last.term != state->term) {
        return false;
    }

    bool follows_snapshot = state->last == state->first;
    raft_term before =
        follows_snapshot ? state->snapshot.term : read_entry(node, state->last - 1).term;
    return before != last.term;
}

/* Loads the configuration and the sessions from the stored snapshot. */
static enum raft_error load_sessions(struct raft_native *node, const struct raft_snapshot *snapshot,
                                     struct raft_event *start)
{
    struct raft_image_buffer buffer;
    struct raft_image image;
    uint64_t bytes = 0;
    enum raft_error error = check_image(node, snapshot, &bytes);
    if (error != RAFT_OK) {
        return error;
    }

    /* Only the head with the sessions is read into memory. The app has its own part on disk. */
    raft_image_buffer_init(&buffer);
    uint8_t *head = raft_image_buffer_fill(&buffer, bytes);
    error = raft_log_read_image(node->ports.log, snapshot->index, 0, bytes, head);
    if (error == RAFT_OK &&
        (!raft_image_read((struct raft_span){head, bytes}, &image) ||
         image.index != snapshot->index ||
         !raft_sessions_decode(node->sessions, image.sessions, snapshot->index))) {
        error = RAFT_CORRUPT;
    }

    /* A wrong state that a former process has restored is still on the app's disk. */
    if (error == RAFT_OK && !raft_node_verify_state(node, &image)) {
        error = RAFT_CORRUPT;
    }

    if (error == RAFT_OK) {
        raft_node_snapshot_found(node, snapshot, &image, start);
        node->applied = snapshot->index;
        node->applied_term = snapshot->term;
    }

    raft_image_buffer_finish(&buffer);
    return error;
}

/* Verifies the checksum of the stored image. *head_bytes gets the offset of the app's part. */
static enum raft_error check_image(struct raft_native *node, const struct raft_snapshot *snapshot,
                                   uint64_t *head_bytes)
{
    uint64_t checksum = RAFT_HASH_SEED;
    bool is_newer = false;
    size_t bytes = 0;
    for (uint64_t done = 0; done < snapshot->bytes; done += bytes) {
        uint64_t left = snapshot->bytes - done;
        bytes = left < sizeof node->payload ? left : sizeof node->payload;
        enum raft_error error =
            raft_log_read_image(node->ports.log, snapshot->index, done, bytes, node->payload);
        if (error != RAFT_OK) {
            return error;
        }

        checksum = raft_hash_bytes(checksum, node->payload, bytes);
        if (done == 0) {
            *head_bytes = raft_image_head_bytes((struct raft_span){node->payload, bytes});
            is_newer = raft_image_is_newer((struct raft_span){node->payload, bytes});
        }
    }

    if (checksum == snapshot->checksum && is_newer) {
        return RAFT_VERSION;
    }

    bool is_valid =
        checksum == snapshot->checksum && *head_bytes > 0 && *head_bytes <= snapshot->bytes;
    return is_valid ? RAFT_OK : RAFT_CORRUPT;
}

/* Replays the committed entries that the app's state already contains, for the sessions. */
static enum raft_error replay_entries(struct raft_native *node)
{
    raft_index last = node->app_index < node->commit ? node->app_index : node->commit;
    while (node->applied < last) {
        uint32_t count = RAFT_PACKET_ENTRIES_MAX;
        enum raft_error error =
            raft_log_read(node->ports.log, node->applied + 1, last, sizeof node->payload,
                          node->outgoing, &count, node->payload);
        if (error != RAFT_OK) {
            return error;
        }

        for (uint32_t i = 0; i < count; i++) {
            raft_node_durable_app_replay(node, &node->outgoing[i]);
        }
    }
    return RAFT_OK;
}

/* Applies an entry to the sessions only: the app returns its stored result and does not run it. */
void raft_node_durable_app_replay(struct raft_native *node, const struct raft_entry *entry)
{
    const struct raft_app *app = node->ports.app;
    struct raft_session_answer answer = {.index = entry->index, .term = entry->term};
    struct raft_session_name name;
    ASSERT(entry->index == node->applied + 1);

    bool has_session =
        entry->type == RAFT_ENTRY_COMMAND &&
        raft_session_name_take((struct raft_span){entry->data, entry->bytes}, &name) &&
        name.seq != 0;
    if (has_session && raft_sessions_judge(node->sessions, &name, &answer) == RAFT_SESSION_RUN) {
        size_t length = app->ops->recall(app, entry->index, node->result);
        answer.result = (struct raft_span){node->result, raft_app_result_bytes(length)};
        ASSERT(answer.result.bytes <= sizeof node->result);
        raft_sessions_note_command(node->sessions, &name, &answer, raft_node_command(entry),
                                   raft_app_is_cut(length));
    }

    node->applied = entry->index;
    node->applied_term = entry->term;
    node->taking.bytes += entry->bytes; /* counts towards the next snapshot */
    node->is_ahead = node->applied < node->app_index;
}
