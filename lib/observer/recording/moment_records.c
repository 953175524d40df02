/* SPDX-License-Identifier: MIT
 *
 * Finds the writes and repairs in the records of the nodes' rings, and keeps those records for the
 * replay of their moment.
 */
#include <sys/param.h>

#include "base/array.h"
#include "base/units.h"
#include "recording/moment_list.h"

enum { RECORDS_MAX = 1024 };
enum { SERIES_GAP_MS = 200 }; /* A write that follows another one sooner is part of a series. */

static bool wants_write(const struct raft_moments_item *item)
{
    return item->moments->wanted_from != 0 && item->real >= item->moments->wanted_from;
}

static void begin_write(const struct raft_moments_item *item, const struct raft_scene_node *leader,
                        raft_index index)
{
    struct raft_past_moment *moment = raft_moments_begin(item, RAFT_MOMENT_WRITE);
    moment->leader = leader->id;
    moment->term = leader->term;
    moment->index = index;
    moment->is_wanted = wants_write(item);
    if (moment->is_wanted) {
        item->moments->wanted_from = 0;
    }
}

static void take_write(const struct raft_moments_item *item, const struct raft_scene_node *leader,
                       const struct raft_shm_log_change *change)
{
    struct raft_moments *moments = item->moments;
    bool is_alone = item->real > moments->last_write + (uint64_t)SERIES_GAP_MS * NS_PER_MS &&
                    change->first == change->last && !change->is_late && !leader->is_late;
    moments->last_write = item->real;

    /* A load goes on during a repair or a change of members, which appends entries itself. */
    if (raft_moments_is_unfinished(moments) &&
        (!is_alone || raft_moments_is_open(moments, RAFT_MOMENT_MEMBERS))) {
        raft_moments_extend(item);
        return;
    }

    /* The wanted write is a moment in the middle of a series too. */
    if (wants_write(item) && !change->is_late) {
        begin_write(item, leader, change->last);
        return;
    }

    /* A busy leader reports its log only after it has sent the entries. */
    const struct raft_past_moment *open = moments->open;
    bool is_wanted = raft_moments_is_open(moments, RAFT_MOMENT_WRITE) && open->is_wanted;
    if (is_wanted && open->records.count < RECORDS_MAX &&
        (!is_alone || change->last == open->index)) {
        raft_moments_extend(item);
    } else if (is_alone) {
        begin_write(item, leader, change->last);
    } else {
        moments->open = nullptr;
    }
}

static void take_log(const struct raft_moments_item *item, const struct raft_scene_node *node,
                     const struct raft_shm_log_change *change)
{
    const struct raft_past_moment *open = item->moments->open;
    bool appends = node->role == RAFT_SCENE_LEADER && change->last >= change->first;
    bool is_noop = change->term != raft_terms_last(&node->log) && change->first == change->last;
    bool is_config = raft_moments_is_open(item->moments, RAFT_MOMENT_MEMBERS) &&
                     open->change.count > 0 &&
                     change->last <= open->change.stages[open->change.count - 1].index;

    if (appends && !is_noop && !is_config) {
        take_write(item, node, change);
    } else {
        raft_moments_take_consequence(item);
    }
}

static bool has_other_entry(const struct raft_terms *log, raft_index index, raft_term term)
{
    raft_term own = index <= log->last ? raft_terms_at(log, index) : 0;
    return own != 0 && term != 0 && own != term;
}

/* Does this message of a leader find a follower that has missed entries, or has other ones? */
static bool needs_repair(const struct raft_moments_item *item,
                         const struct raft_scene_node *follower,
                         const struct raft_scene_node *leader, const struct raft_message *message)
{
    const struct raft_append *append = &message->append;
    const struct raft_terms *log = &follower->log;
    if (message->type == RAFT_MESSAGE_SNAPSHOT) {
        return true;
    }

    if (append->prev_index > log->last ||
        has_other_entry(log, append->prev_index, append->prev_term)) {
        return true;
    }
    if (append->count == 0) {
        return false;
    }

    raft_index first = append->prev_index + 1;
    if (has_other_entry(log, first, raft_terms_at(&leader->log, first))) {
        return true;
    }

    const struct raft_last missed = raft_moments_track(item->moments, follower->id)->missed;
    return append->prev_index + append->count > log->last && missed.term == message->term &&
           missed.index > log->last;
}

static void take_arrival(const struct raft_moments_item *item, const struct raft_scene_node *node,
                         const struct raft_message *message)
{
    struct raft_moments *moments = item->moments;
    const struct raft_scene_node *leader =
        raft_scene_find(&item->recording->present, message->from);
    if (message->type != RAFT_MESSAGE_APPEND && message->type != RAFT_MESSAGE_SNAPSHOT) {
        return;
    }
    if (leader == nullptr || message->term < node->term) {
        return;
    }

    /* The log of a program is only inferred, so its repair counts only where one is expected. */
    bool is_certain = !item->recording->infers_logs || raft_moments_follow_return(moments) ||
                      raft_moments_is_open(moments, RAFT_MOMENT_REPAIR);
    bool is_repaired = !node->is_late && is_certain && needs_repair(item, node, leader, message);

    /* A leader may first send a heartbeat to find out where the follower's log ends. */
    struct raft_last *missed = &raft_moments_track(moments, node->id)->missed;
    if (is_repaired || node->log.last >= missed->index) {
        missed->index = 0;
    }

    /* A new member catches up as a part of its change. */
    if (!is_repaired || raft_moments_is_changing_members(moments)) {
        return;
    }

    if (!raft_moments_is_open(moments, RAFT_MOMENT_REPAIR)) {
        struct raft_past_moment *moment = raft_moments_begin(item, RAFT_MOMENT_REPAIR);
        moment->leader = leader->id;
        moment->term = message->term;
        moment->index = leader->log.last;
    }
    raft_moment_add_subject(moments->open, node->id);
    raft_moments_extend(item);
}

/* The ring has lost records of this node, so its log is unknown in the moments since then. */
static void doubt_log(struct raft_moments *moments, raft_id id, uint64_t since)
{
    for (size_t i = moments->count; i > 0 && moments->list[i - 1]->after.real > since; i--) {
        struct raft_past_moment *moment = moments->list[i - 1];
        struct raft_moment_node *node =
            (struct raft_moment_node *)raft_moment_node(&moment->after, id);
        moment->lacks_records = true;
        if (node != nullptr) {
            node->unknown |= RAFT_KNOWN_LOG | RAFT_KNOWN_COMMIT;
            node->log.last = MIN(node->log.last, node->commit);
        }
    }
}

static void keep_record(struct raft_past_moment *moment, const struct raft_shm_message *record)
{
    struct raft_flows_reader *records = &moment->records;
    if (moment->kind == RAFT_MOMENT_FAULT || moment->kind == RAFT_MOMENT_ELECTION) {
        return;
    }

    if (records->count == RECORDS_MAX) {
        moment->lacks_records |= !raft_moment_is_finished(moment);
        return;
    }

    moment->lacks_records |= record->kind == RAFT_SHM_LOG && record->change.is_late;
    records->list =
        raft_array_reserve(records->list, &records->room, records->count + 1, sizeof *record);
    records->list[records->count++] = *record;
}

static bool sends_new_entry(const struct raft_scene_node *node,
                            const struct raft_shm_message *record)
{
    const struct raft_message *message = &record->message;
    return record->kind == RAFT_SHM_SENT && message->type == RAFT_MESSAGE_APPEND &&
           message->append.count > 0 && message->append.prev_index >= node->log.last;
}

void raft_moments_record(struct raft_moments *moments, struct raft_recording *recording,
                         const struct raft_shm_message *record)
{
    const struct raft_moments_item item = {moments, recording, record->real, record->time};
    const struct raft_scene_node *node = raft_scene_find(&recording->present, record->node);
    raft_moments_begin_item(&item);
    if (node == nullptr) {
        return;
    }

    struct raft_moments_node *tracked = raft_moments_track(moments, node->id);
    bool follows_last = record->number <= raft_recording_info(recording, node->id)->record + 1;
    if (!follows_last) {
        doubt_log(moments, node->id, tracked->last_record);
    }
    tracked->last_record = record->real;

    if (record->kind == RAFT_SHM_LOADED) {
        raft_moments_take_start(&item, node->id);
    } else if (record->kind == RAFT_SHM_LOG) {
        take_log(&item, node, &record->change);
    } else if (record->kind == RAFT_SHM_RECEIVED && follows_last) {
        take_arrival(&item, node, &record->message);
    } else if (wants_write(&item) && sends_new_entry(node, record)) {
        begin_write(&item, node, record->message.append.prev_index + record->message.append.count);
    }

    if (moments->open != nullptr) {
        keep_record(moments->open, record);
    }
}
