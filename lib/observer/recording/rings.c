/* SPDX-License-Identifier: MIT
 *
 * Records what the ring of a real node has (shm/messages.h): its messages and the changes of its
 * log. A ring can overflow, so a node is marked as "late" while its log may be longer than shown.
 */
#include "recording/internal.h"

/* Records entries that a node had before it started, unless the scene has them already. */
static void record_kept_entries(struct raft_recording *recording,
                                const struct raft_scene_node *node,
                                const struct raft_shm_log_change *run)
{
    const struct raft_recording_change change = {
        .kind = RAFT_RECORDING_LOG,
        .node = node->id,
        .entries = {run->first, run->term, .count = run->last + 1 - run->first}};

    /* There is nothing to add if the run is empty, or if the scene has both of its ends in its
     * term. */
    if (run->last == 0 ||
        (run->last <= node->log.last && raft_terms_at(&node->log, run->last) == run->term &&
         raft_terms_at(&node->log, run->first) == run->term)) {
        return;
    }

    /* The scene has an entry of another term in the place of a kept one, so the node has lost that
     * entry. */
    for (raft_index i = run->first; i <= run->last && i <= node->log.last; i++) {
        raft_term term = raft_terms_at(&node->log, i);
        if (term != 0 && term != run->term) {
            raft_recording_loss(recording, node, i);
        }
    }

    if (run->last < node->log.last && raft_scene_reports_log(node)) {
        return; /* The scene has these entries without their terms, and later ones. */
    }

    raft_recording_change(recording, &change);
    raft_recording_set(recording, RAFT_RECORDING_FORGET_TERMS, node->id, 0);
}

/* Records what a node has loaded from its disk. After a loss of data, that is less than before. */
static void record_loaded(struct raft_recording *recording, const struct raft_scene_node *node,
                          const struct raft_shm_log_change *loaded)
{
    const struct raft_recording_change state = {
        .kind = RAFT_RECORDING_NODE,
        .node = node->id,
        .state = {.role = node->role, .term = loaded->own_term, .vote = loaded->vote}};
    raft_recording_loss(recording, node, loaded->last + 1);
    raft_recording_set(recording, RAFT_RECORDING_COMMIT, node->id, loaded->commit);
    if (loaded->has_vote && (node->term != loaded->own_term || node->vote != loaded->vote)) {
        raft_recording_change(recording, &state);
    }
}

/* Gives the node the flag is_late of the change. It means that the log may be longer than the scene
 * shows, so it is cleared only when the scene has all entries that the node has reported or
 * acknowledged. A user's program with an empty log stays late. */
static void update_late(struct raft_recording *recording, const struct raft_scene_node *node,
                        const struct raft_shm_log_change *change)
{
    bool is_shown = node->log.last >= change->last &&
                    node->log.last >= raft_recording_info(recording, node->id)->acked &&
                    (change->last > 0 || !recording->infers_logs);
    bool is_polled = (node->unknown & RAFT_SHM_POLLED) != 0; /* Probes show no entries. */
    if (!is_polled && node->is_late != change->is_late && (change->is_late || is_shown)) {
        raft_recording_set(recording, RAFT_RECORDING_LATE, node->id, change->is_late);
    }
}

/* Records a sent or received message. A sent one becomes a "flight", a message under way. */
static void record_message(struct raft_recording *recording, const struct raft_shm_message *record)
{
    size_t count = recording->flights_count;
    raft_recording_message(recording, record->kind == RAFT_SHM_SENT, &record->message,
                           record->real);
    if (recording->flights_count > count) {
        const struct raft_scene_node *to = raft_scene_find(&recording->present, record->message.to);
        recording->flights[count].wait.sent_time = record->time;
        recording->flights[count].wait.was_split =
            to != nullptr && to->side != raft_scene_find(&recording->present, record->node)->side;
    }
}

/* Sets is_late if the numbers of the records have a gap, or if the node acknowledges an entry that
 * the scene lacks, or one whose index could not be read from the message. */
static void detect_late_log(struct raft_recording *recording, const struct raft_scene_node *node,
                            const struct raft_shm_message *record)
{
    struct raft_recording_info *info = raft_recording_info(recording, node->id);
    const struct raft_message *sent = record->kind == RAFT_SHM_SENT ? &record->message : nullptr;
    bool is_ack =
        sent != nullptr && sent->type == RAFT_MESSAGE_APPEND_REPLY && sent->append_reply.ok;
    bool acks_more = is_ack && sent->append_reply.index > node->log.last;
    bool is_unread = is_ack && sent->append_reply.hint_term == RAFT_UNREAD;

    /* The node stays late until the scene has the entry that it has acknowledged: see
     * update_late(). */
    if (acks_more) {
        info->acked = sent->append_reply.index;
    } else if (!node->is_late) {
        info->acked = 0;
    }

    if (acks_more || is_unread || record->number > info->record + 1) {
        update_late(recording, node, &(struct raft_shm_log_change){.is_late = true});
    }
    info->record = record->number;
}

static void record_log(struct raft_recording *recording, const struct raft_shm_message *record)
{
    const struct raft_shm_log_change *change = &record->change;
    const struct raft_entry entry = {
        .index = change->first, .term = change->term, .type = RAFT_ENTRY_COMMAND};
    if (change->is_snapshot) {
        const struct raft_snapshot snapshot = {.index = change->last, .term = change->term};
        raft_recording_install(recording, record->node, &snapshot, false, record->real);
    } else if (change->last >= change->first) {
        raft_recording_append(recording, record->node, &entry, change->last + 1 - change->first,
                              record->real);
    } else {
        raft_recording_truncate(recording, record->node, change->first, record->real);
    }
    raft_recording_commit(recording, record->node, change->commit, record->real);
}

void raft_recording_ring_record(struct raft_recording *recording,
                                const struct raft_shm_message *record)
{
    const struct raft_shm_log_change *change = &record->change;
    raft_recording_advance(recording, record->real);
    if (raft_recording_info(recording, record->node) == nullptr) {
        return;
    }

    const struct raft_scene_node *node = raft_scene_find(&recording->present, record->node);
    detect_late_log(recording, node, record);
    if (record->kind == RAFT_SHM_KEPT) {
        record_kept_entries(recording, node, change);
    } else if (record->kind == RAFT_SHM_LOADED) {
        record_kept_entries(recording, node, change);
        record_loaded(recording, node, change);
        update_late(recording, node, change);
    } else if (record->kind == RAFT_SHM_LOG) {
        record_log(recording, record);
        update_late(recording, node, change);
    } else if (record->kind != RAFT_SHM_COMMITTED) { /* A change of the log follows. */
        record_message(recording, record);
    }
}

/* In a frozen cluster no flight is overdue: those that may wait and met no
 * loss are held, and the first and the last read (is_edge) end the others. Between them a receiver
 * may not have counted a new message yet. The time 0 means that of the last record. */
void raft_recording_update_flights(struct raft_recording *recording, const struct raft_view *view,
                                   uint64_t now, bool is_edge)
{
    uint32_t taken[2 * RAFT_NODES_MAX] = {0};

    /* The newest flight comes first, as raft_flows_may_wait() requires. That also keeps the
     * positions valid when a flight ends. */
    for (size_t i = recording->flights_count; i-- > 0;) {
        struct raft_recording_flight *flight = &recording->flights[i];
        bool is_overdue = raft_flows_is_overdue(&flight->wait, &flight->message, view, now);
        const struct raft_scene_node *to = raft_scene_find(&recording->present, flight->message.to);
        bool is_down = to != nullptr && to->role == RAFT_SCENE_DOWN;
        if (view->frozen && raft_flows_may_wait(&flight->wait, &flight->message, view, taken) &&
            !raft_flows_may_be_lost(&flight->wait, &flight->message, view)) {
            raft_recording_set_fate(recording, i, RAFT_RECORDING_HELD, 0);
        } else if (is_overdue || (view->frozen && (is_edge || is_down))) {
            bool is_lost = raft_flows_is_dropped(&flight->wait, &flight->message, view);
            raft_recording_set_fate(recording, i,
                                    is_lost ? RAFT_RECORDING_LOST : RAFT_RECORDING_UNSEEN, 0);
        }
    }
    if (view->frozen && is_edge && recording->facts.count > 0) {
        raft_steps_mark_end(recording); /* The last step keeps the messages that it has sent. */
    }
}
