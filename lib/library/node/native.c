/* SPDX-License-Identifier: MIT */
/* The function table of our Raft as a kind of node (kind.h), and its short functions. */
#include "node/native.h"

#include <sys/param.h>

#include "base/assert.h"
#include "node/internal.h"

/* -- time -------------------------------------------------------------------------------------- */

static void advance(struct raft_node *base, raft_time now)
{
    struct raft_native *node = raft_native_of(base);
    node->now = MAX(node->now, now);
}

/* Returns when the next timer is due, in the core or in a part of the node. */
static raft_time find_timer(const struct raft_node *base)
{
    const struct raft_native *node = raft_native_of(base);
    raft_time due = raft_node_chunks_due(node);
    raft_time forward = raft_node_forward_due(node);
    raft_time founding = raft_node_founding_due(node);
    due = MIN(due, forward);
    due = MIN(due, founding);
    due = MIN(due, raft_node_watch_due(node));
    due = MIN(due, raft_node_drain_due(node));
    return due < node->deadline ? due : node->deadline;
}

/* Whether work() has something to do: a slice to apply, or an image to write, load or free. */
static bool is_busy(const struct raft_node *base)
{
    const struct raft_native *node = raft_native_of(base);
    return node->apply_yielded || raft_node_is_recovering(node) || node->taking.collecting ||
           raft_node_fetch_can_load(node) || raft_node_chunks_can_join(node) ||
           raft_node_verify_is_running(node) || node->discarded.room > 0;
}

static raft_time find_deadline(const struct raft_node *base)
{
    return is_busy(base) ? raft_native_of(base)->now : find_timer(base);
}

static void work(struct raft_node *base)
{
    raft_node_apply_next_slice(raft_native_of(base));
    raft_node_snapshot_run(raft_native_of(base));
}

static void run(struct raft_node *base)
{
    struct raft_native *node = raft_native_of(base);
    if (node->started && node->now >= node->deadline) {
        raft_node_step(node, &(struct raft_event){.type = RAFT_EVENT_TIME});
    }

    raft_node_chunks_run(node);
    raft_node_forward_run(node);
    raft_node_founding_run(node);
    raft_node_watch_run(node);
    raft_node_drain_run(node);

    work(base);
}

static void copy_timers(const struct raft_node *base, struct raft_timers *timers)
{
    raft_timers(raft_native_of(base)->core, timers);
}

static void pause_timers(struct raft_node *base, uint32_t paused)
{
    struct raft_event event = {.type = RAFT_EVENT_TIMERS, .timers = {.paused = paused}};
    raft_node_step(raft_native_of(base), &event);
}

/* -- inputs ------------------------------------------------------------------------------------ */

static void campaign(struct raft_node *base)
{
    raft_node_step(raft_native_of(base), &(struct raft_event){.type = RAFT_EVENT_CAMPAIGN});
}

static enum raft_refusal transfer(struct raft_node *base, raft_id to, raft_id *chosen)
{
    struct raft_native *node = raft_native_of(base);
    struct raft_event event = {.type = RAFT_EVENT_TRANSFER, .transfer = {.to = to}};
    ASSERT(!node->is_in_step);

    raft_node_step(node, &event);
    if (chosen != nullptr) {
        *chosen = node->transfer.to;
    }
    return node->transfer.refusal;
}

static void step_persisted(struct raft_node *base, uint64_t seq)
{
    struct raft_event event = {.type = RAFT_EVENT_PERSISTED, .persisted = {.seq = seq}};
    raft_node_step(raft_native_of(base), &event);
}

static void note_term_stored(struct raft_node *base, uint64_t seq)
{
    raft_native_of(base)->term_stored = seq;
}

static void handle_read_entries(struct raft_node *base, uint64_t token, enum raft_error error,
                                const struct raft_entry *entries, uint32_t count)
{
    struct raft_native *node = raft_native_of(base);
    ASSERT(!node->is_in_step);

    /* An error here means that the entries were removed. Other errors end the process earlier. */
    if (error != RAFT_OK) {
        count = 0;
    }

    /* The entries were read to apply or to send them. If the token fits neither, they are old. */
    if (!raft_node_apply_entries(node, token, entries, count)) {
        (void)raft_node_replicate_entries(node, token, entries, count);
    }

    raft_tail_trim(&node->tail, node->applied, node->options.tail_bytes_max);
}

static void step_space(struct raft_node *base, enum raft_space space)
{
    static const enum raft_event_type types[] = {[RAFT_SPACE_ENOUGH] = RAFT_EVENT_SPACE_BACK,
                                                 [RAFT_SPACE_LOW] = RAFT_EVENT_SPACE_LOW,
                                                 [RAFT_SPACE_GONE] = RAFT_EVENT_SPACE_GONE};
    struct raft_native *node = raft_native_of(base);
    node->space = space;
    raft_node_fetch_drop_replies(node);
    raft_node_step(node, &(struct raft_event){.type = types[space]});

    /* On a full disk only a snapshot frees space. */
    if (space == RAFT_SPACE_LOW) {
        node->taking.is_due_for_space = true;
        raft_node_snapshot_consider(node);
    }
}

static void gather_commands(struct raft_node *base)
{
    raft_native_of(base)->gathers = true;
}

static void resume_applying(struct raft_node *base)
{
    raft_native_of(base)->apply_waits = false;
    raft_node_apply(raft_native_of(base));
}

/* Ends all commands and reads that wait for an answer. */
static void abandon(struct raft_node *base)
{
    raft_node_refuse_gathered(raft_native_of(base));
    raft_node_answer_unknown(raft_native_of(base), 0);
    raft_node_read_stop(raft_native_of(base));
}

/* After a restart: restores the finding that this node has lost entries. */
static void recall_loss(struct raft_node *base, raft_index lost)
{
    raft_id self = raft_native_of(base)->options.core.id;
    raft_native_of(base)->data_loss =
        (struct raft_node_difference){.node = self, .other = self, .is_sure = true, .lost = lost};
}

/* After a restart: restores the finding that the app's state differs at index `differs`. */
static void recall_difference(struct raft_node *base, raft_index differs)
{
    struct raft_native *node = raft_native_of(base);
    node->divergence = (struct raft_node_difference){
        .node = node->options.core.id, .differs = differs, .is_sure = true};
    node->verdicts.is_from_disk = true;
}

static void ignore_differences(struct raft_node *base)
{
    raft_native_of(base)->verdicts.are_ignored = true;
}

/* -- getters ----------------------------------------------------------------------------------- */

static void copy_status(const struct raft_node *base, struct raft_node_status *status)
{
    const struct raft_native *node = raft_native_of(base);
    *status = (struct raft_node_status){0};
    raft_status(node->core, &status->core);

    status->core.disk_full = status->core.disk_full || node->fetch.is_full;
    status->first = status->core.last > 0 ? node->first : 0;
    status->applied = node->applied;
    status->applied_term = node->applied_term;

    /* The digest belongs to `applied`, so there is none while the state is missing or ahead of that
     * entry. */
    status->digest = raft_node_has_state(node) && !node->is_ahead ? raft_node_digest(node) : 0;
    status->boots = node->boots;
    status->events = node->events;
    status->clients = node->clients.pending_count;
    status->tail_bytes = node->tail.bytes;
    status->persists_pending = node->persists.count;
    status->taking_snapshot = node->taking.collecting || node->taking.storing;
    status->space_refusals = node->space_refusals;
    status->fetched_bytes = node->fetch.buffer.bytes;

    for (uint32_t i = 0; i < status->core.peers_count; i++) {
        status->rtt_us[i] = raft_node_rtt_of(node, status->core.peers[i].id);
    }
}

static uint32_t copy_peers(const struct raft_node *base, struct raft_peer_status *peers)
{
    return raft_status_peers(raft_native_of(base)->core, peers);
}

static uint32_t copy_tail(const struct raft_node *base, raft_index first, raft_index last,
                          struct raft_entry *entries, uint32_t entries_max)
{
    uint32_t count = 0;
    while (count < entries_max && first + count <= last) {
        const struct raft_entry *entry = raft_tail_at(&raft_native_of(base)->tail, first + count);
        if (entry == nullptr) {
            break;
        }
        entries[count++] = *entry;
    }

    return count;
}

static raft_term find_term(const struct raft_node *base, raft_index index)
{
    return raft_term_at(raft_native_of(base)->core, index);
}

static uint32_t copy_endpoints(const struct raft_node *base, struct raft_member_place *places)
{
    const struct raft_native *node = raft_native_of(base);
    const struct raft_span metadata = raft_metadata_list_at(&node->metadata, UINT64_MAX);
    struct raft_voter_folders named;
    raft_metadata_read_folders(metadata, &named);

    /* A node that joins a recovered cluster receives the configurations of the original one first.
     * That cluster may still run at their addresses. */
    uint64_t own = node->folders.label.founding;
    if (own != 0 && named.founding != 0 && named.founding != own) {
        return 0;
    }

    return raft_metadata_read_endpoints(metadata, places);
}

/* Whether a read has its index, and waits until that entry is applied. */
static bool is_behind(const struct raft_node *base)
{
    return raft_native_of(base)->reads.known > 0;
}

static bool is_removed(const struct raft_node *base)
{
    return raft_native_of(base)->is_removed;
}

static uint64_t read_founding(const struct raft_node *base)
{
    return raft_native_of(base)->folders.label.founding;
}

/* Whether the newest configuration lacks the id of this node's data folder (folders.h). */
static bool is_unregistered(const struct raft_node *base)
{
    const struct raft_native *node = raft_native_of(base);
    return raft_node_uses_folders(node) && node->folders.is_unregistered;
}

/* Besides the timers of the core, there are those of founding, forwarding and snapshots. */
static const char *name_timer(const struct raft_node *base, raft_time due)
{
#define X(name, text) text " timer",
    static const char *const names[] = { RAFT_TIMERS(X) };
#undef X
    const struct raft_native *node = raft_native_of(base);
    struct raft_timers timers;
    raft_timers(node->core, &timers);

    for (int i = 0; i < RAFT_TIMER_COUNT; i++) {
        if (timers.at[i] <= due) {
            return i == RAFT_TIMER_VOTE ? "resend timer" : names[i];
        }
    }

    if (raft_node_drain_due(node) <= due) {
        return "drain timer";
    }
    if (raft_node_watch_due(node) <= due) {
        return "probe timer";
    }
    if (raft_node_founding_due(node) <= due) {
        return "contact timer";
    }
    if (raft_node_forward_due(node) <= due) {
        return "forward timer";
    }

    return "fetch timer";
}

const struct raft_node_kind raft_native_kind = {
    .create = raft_native_create,
    .start = raft_native_start,
    .destroy = raft_native_destroy,
    .advance = advance,
    .timer = find_timer,
    .run = run,
    .receive = raft_native_receive,
    .submit = raft_native_submit,
    .status = copy_status,
    .campaign = campaign,
    .transfer = transfer,
    .request_change = raft_native_request_change,
    .snapshot = raft_native_snapshot,
    .edit = raft_native_edit,
    .query = raft_native_query,
    .probe = raft_native_probe,
    .deadline = find_deadline,
    .peers = copy_peers,
    .tail = copy_tail,
    .term_at = find_term,
    .timers = copy_timers,
    .timer_name = name_timer,
    .places = copy_endpoints,
    .differences = raft_native_differences,
    .features = raft_native_features,
    .wait = raft_native_wait,
    .is_busy = is_busy,
    .is_behind = is_behind,
    .is_removed = is_removed,
    .is_unregistered = is_unregistered,
    .founding = read_founding,
    .payload = raft_node_command,
    .gather = gather_commands,
    .release = raft_native_release,
    .work = work,
    .resume = resume_applying,
    .abandon = abandon,
    .pause_timers = pause_timers,
    .set_clock_rate = raft_native_set_clock_rate,
    .await_search = raft_native_await_search,
    .recall_loss = recall_loss,
    .recall_difference = recall_difference,
    .ignore_differences = ignore_differences,
    .persisted = step_persisted,
    .term_stored = note_term_stored,
    .entries = handle_read_entries,
    .stored = raft_native_stored,
    .image = raft_native_image,
    .space = step_space,
};
