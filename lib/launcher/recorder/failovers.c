/* SPDX-License-Identifier: MIT
 *
 * Finds the failovers in the events of a run. The roles come from the timeline.
 */
#include "recorder/failovers.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/array.h"
#include "base/assert.h"
#include "faults/split.h"
#include "raft/effect.h"
#include "recorder/timeline.h"
#include "shm/event_fields.h"

enum { FAILOVERS_MAX = 16384 };

static const struct {
    const char *name;
    const char *words;
} causes[] = {
#define X(name, text, words) [RAFT_FAILOVER_##name] = {text, words},
    RAFT_FAILOVER_CAUSES(X)
#undef X
};

const char *raft_failover_cause_words(enum raft_failover_cause cause)
{
    return causes[cause].words;
}

static struct raft_timeline_span last_span(const struct raft_timeline_node *node)
{
    return node != NULL && node->count > 0 ? node->spans[node->count - 1]
                                           : (struct raft_timeline_span){.begin = 0};
}

static bool is_trace(const struct raft_shm_event *event, enum raft_trace_code code)
{
    return event->type == RAFT_SHM_EVENT_TRACE && event->trace.code == code;
}

/* Keeps what the timeline does not: partitions, the number of voters, freezes and transfers. */
static void note_event(struct raft_failovers *failovers, const struct raft_shm_event *event)
{
    struct raft_failover_watch *watch = &failovers->watch;
    bool is_of_leader = event->node == watch->next.old_leader;
    if (event->type == RAFT_SHM_EVENT_FAULT) {
        failovers->network = event->data.network;
    } else if (event->type == RAFT_SHM_EVENT_FREEZE) {
        bool is_named =
            event->freeze.slots != 0 && raft_sides_has(&event->data.nodes, watch->next.old_leader);
        watch->is_frozen |= event->freeze.state == RAFT_SHM_FROZEN && is_named;
        watch->is_frozen &=
            event->freeze.state != RAFT_SHM_THAWED || (event->freeze.slots != 0 && !is_named);
    } else if (is_trace(event, RAFT_TRACE_WON) ||
               (is_of_leader && is_trace(event, RAFT_TRACE_CONFIG_ADOPTED))) {
        failovers->voters = (uint32_t)event->trace.voters;
    } else if (is_of_leader && is_trace(event, RAFT_TRACE_TRANSFER_STARTED)) {
        watch->is_transferring = true;
        if (watch->next.cause == RAFT_FAILOVER_DOWN) { /* It was asked to stop, and hands over. */
            watch->next.cause = RAFT_FAILOVER_TRANSFER;
        }
    } else if (is_of_leader && is_trace(event, RAFT_TRACE_TRANSFER_ABORTED)) {
        watch->is_transferring = false;
        watch->hung_us = 0;
    } else if (is_of_leader && is_trace(event, RAFT_TRACE_DISK_HANGS)) {
        watch->hung_us = event->trace.hung_ms * 1000;
    }
}

/* Returns CUT_OFF or NO_QUORUM if the leader reaches too few running nodes, even if all vote. */
static enum raft_failover_cause check_quorum(const struct raft_timeline *timeline, raft_id leader)
{
    const struct raft_sides *network = &timeline->failovers.network;
    uint32_t voters = timeline->failovers.voters;
    uint32_t running = 0;
    uint32_t reached = 0;
    if (voters == 0 && !timeline->has_voters) {
        voters = timeline->nodes_count;
    }
    for (uint32_t i = 0; i < timeline->nodes_count; i++) {
        const struct raft_timeline_node *node = &timeline->nodes[i];
        enum raft_timeline_state state = last_span(node).state;
        if (state != RAFT_TIMELINE_DOWN && state != RAFT_TIMELINE_PAUSED) {
            running++;
            if (network->count == 0 || !raft_sides_has(network, node->id) ||
                raft_sides_side(network, node->id) == raft_sides_side(network, leader)) {
                reached++;
            }
        }
    }
    if (reached > voters / 2) {
        return RAFT_FAILOVER_UNKNOWN;
    }
    if (running > voters / 2) {
        return RAFT_FAILOVER_CUT_OFF;
    }
    return RAFT_FAILOVER_NO_QUORUM;
}

/* Is it certain that no node can be elected? */
static bool lacks_majority(const struct raft_timeline *timeline)
{
    for (uint32_t i = 0; i < timeline->nodes_count; i++) {
        if (check_quorum(timeline, timeline->nodes[i].id) == RAFT_FAILOVER_UNKNOWN) {
            return false;
        }
    }
    return true;
}

/* Adds the time since the last event. The times of two processes may be out of order. */
static void count_no_majority(struct raft_failover_watch *watch, raft_time now)
{
    if (watch->lacks_majority && now > watch->counted_us) {
        watch->next.no_majority_us += now - watch->counted_us;
    }
    watch->counted_us = MAX(watch->counted_us, now);
}

/* Returns what keeps a leader whose process exists from its work; UNKNOWN = nothing is seen. */
static enum raft_failover_cause find_cause(const struct raft_timeline *timeline)
{
    const struct raft_failover_watch *watch = &timeline->failovers.watch;
    raft_id leader = watch->next.old_leader;
    if (last_span(raft_timeline_find(timeline, leader)).state == RAFT_TIMELINE_PAUSED) {
        return RAFT_FAILOVER_PAUSED;
    }
    if (watch->is_frozen) {
        return RAFT_FAILOVER_FROZEN;
    }
    if (watch->hung_us > 0) {
        return RAFT_FAILOVER_DISK;
    }
    if (watch->is_transferring) {
        return RAFT_FAILOVER_TRANSFER;
    }
    return check_quorum(timeline, leader);
}

/* Returns how long before its event a cause began. A killed process may take long to exit. */
static raft_time find_age_us(const struct raft_failover_watch *watch,
                             enum raft_failover_cause cause, const struct raft_shm_event *event)
{
    if (cause == RAFT_FAILOVER_DISK) {
        return watch->hung_us;
    }
    return event->type == RAFT_SHM_EVENT_PROCESS ? event->data.killed_ago_us : 0;
}

/* Begins the next failover at its first cause, and cancels it when no cause is left. */
static void watch_leader(struct raft_timeline *timeline, const struct raft_shm_event *event)
{
    struct raft_failover_watch *watch = &timeline->failovers.watch;
    enum raft_failover_cause cause = find_cause(timeline);
    bool is_of_leader = event->node == watch->next.old_leader;
    if (is_of_leader && event->type == RAFT_SHM_EVENT_PROCESS &&
        event->process.state != RAFT_SHM_PROCESS_UP &&
        event->process.state != RAFT_SHM_PROCESS_PAUSED) {
        watch->has_left = true;
        cause = raft_shm_is_found_dead(event) ? watch->next.cause : RAFT_FAILOVER_DOWN;
    } else if (is_of_leader && event->type == RAFT_SHM_EVENT_ROLE) {
        watch->has_left = event->role.to != RAFT_ROLE_LEADER;
    }
    if (watch->next.cause == RAFT_FAILOVER_UNKNOWN || cause == RAFT_FAILOVER_UNKNOWN) {
        raft_time ago_us = MIN(find_age_us(watch, cause, event), event->time);
        watch->next.cause = cause;
        watch->next.begin = timeline->end - MIN(ago_us * 1000, timeline->end);
        watch->next.has_candidate = false;
        watch->next.no_majority_us = 0;
        watch->begin_us = event->time - ago_us;
    } else if (watch->next.cause == RAFT_FAILOVER_NO_QUORUM && cause == RAFT_FAILOVER_DOWN) {
        watch->next.cause = cause; /* After `kill all` the nodes end in any order. */
    }
}

static uint64_t measure_us(const struct raft_failover_watch *watch, raft_time now)
{
    return now > watch->begin_us ? now - watch->begin_us : 0;
}

/* The node of this event is the new leader. */
static void end_failover(struct raft_timeline *timeline, const struct raft_shm_event *event,
                         raft_term term)
{
    struct raft_failovers *failovers = &timeline->failovers;
    struct raft_failover failover = failovers->watch.next;
    failover.new_leader = event->node;
    failover.new_term = term;
    failover.end = timeline->end;
    failover.duration_us = measure_us(&failovers->watch, event->time);
    failovers->watch = (struct raft_failover_watch){
        .next = {.old_leader = event->node, .old_term = term}, .counted_us = event->time};
    if (failover.old_leader == 0) { /* the first leader */
        return;
    }
    if (failovers->count == FAILOVERS_MAX) {
        failovers->count /= 2;
        memmove(failovers->list, failovers->list + failovers->count,
                failovers->count * sizeof failover);
    }
    failovers->list = raft_array_reserve(failovers->list, &failovers->room, failovers->count + 1,
                                         sizeof failover);
    failovers->list[failovers->count++] = failover;
}

/* Does the event, whose node leads this term, show an election? */
static bool is_new_leader(const struct raft_failover_watch *watch,
                          const struct raft_shm_event *event, raft_term term)
{
    return event->node != watch->next.old_leader ||
           (watch->next.old_term != 0 && term > watch->next.old_term) ||
           (watch->has_left && event->type == RAFT_SHM_EVENT_ROLE);
}

/* Nothing is measured across missing events, or from one run to the next. */
static void forget_leader(struct raft_timeline *timeline)
{
    struct raft_failovers *old = &timeline->failovers;
    *old = (struct raft_failovers){old->count, old->room, old->list, .gaps = timeline->gaps};
}

void raft_failovers_resume(struct raft_timeline *timeline, const struct raft_view *view)
{
    struct raft_failovers *failovers = &timeline->failovers;
    struct raft_failover_watch *watch = &failovers->watch;
    forget_leader(timeline);
    raft_sides_apart(&view->faults, view->now, &failovers->network);
    failovers->voters = raft_view_knows_voters(view) ? view->voters : 0;
    for (uint32_t i = 0; i < view->nodes_count; i++) {
        const struct raft_view_node *node = &view->nodes[i];
        struct raft_timeline_span span = last_span(raft_timeline_find(timeline, node->id));
        if (span.state == RAFT_TIMELINE_LEADER && span.term >= watch->next.old_term) {
            watch->next = (struct raft_failover){.old_leader = node->id, .old_term = span.term};
            watch->is_frozen = node->frozen && !view->frozen;
        }
    }
    watch->has_left = find_cause(timeline) != RAFT_FAILOVER_UNKNOWN; /* It began in the gap. */
}

void raft_failovers_event(struct raft_timeline *timeline, const struct raft_shm_event *event)
{
    struct raft_failovers *failovers = &timeline->failovers;
    struct raft_failover_watch *watch = &failovers->watch;
    if (event->seq < failovers->seq || timeline->gaps != failovers->gaps || timeline->is_watched) {
        forget_leader(timeline);
    }
    failovers->seq = event->seq;
    count_no_majority(watch, event->time);
    note_event(failovers, event);
    struct raft_timeline_span span = last_span(raft_timeline_find(timeline, event->node));
    if (span.state == RAFT_TIMELINE_LEADER && is_new_leader(watch, event, span.term)) {
        end_failover(timeline, event, span.term);
    }
    if (watch->next.old_leader != 0 && !watch->has_left) {
        watch_leader(timeline, event);
    }
    watch->lacks_majority = watch->next.cause != RAFT_FAILOVER_UNKNOWN && lacks_majority(timeline);
    if (event->type == RAFT_SHM_EVENT_ROLE && event->role.to == RAFT_ROLE_CANDIDATE &&
        watch->next.cause != RAFT_FAILOVER_UNKNOWN && !watch->next.has_candidate) {
        watch->next.has_candidate = true;
        watch->next.candidate_us = measure_us(watch, event->time);
    }
}

const struct raft_failover *raft_failovers_present(const struct raft_failovers *failovers)
{
    const struct raft_failover *next = &failovers->watch.next;
    if (failovers->count == 0 || next->cause != RAFT_FAILOVER_UNKNOWN) {
        return NULL;
    }
    const struct raft_failover *last = &failovers->list[failovers->count - 1];
    return last->new_leader == next->old_leader && last->new_term == next->old_term ? last : NULL;
}

static int compare_durations(const void *a, const void *b)
{
    const uint64_t *one = a;
    const uint64_t *other = b;
    return (*one > *other) - (*one < *other);
}

struct raft_failover_summary raft_failovers_summarize(const struct raft_failovers *failovers,
                                                      uint64_t from)
{
    struct raft_failover_summary summary = {.count = 0};
    uint64_t *durations = raft_calloc(failovers->count + 1, sizeof *durations);
    for (size_t i = 0; i < failovers->count; i++) {
        const struct raft_failover *one = &failovers->list[i];
        if (one->end >= from && one->cause != RAFT_FAILOVER_UNKNOWN &&
            one->cause != RAFT_FAILOVER_TRANSFER) {
            durations[summary.count++] = one->duration_us;
            if (one->no_majority_us > 0) {
                summary.no_majority_count++;
            }
        }
    }
    if (summary.count > 0) {
        qsort(durations, summary.count, sizeof *durations, compare_durations);
        summary.median_us = (durations[(summary.count - 1) / 2] + durations[summary.count / 2]) / 2;
        summary.worst_us = durations[summary.count - 1];
    }
    free(durations);
    return summary;
}

static void add_ms(struct raft_json *json, const char *key, bool is_known, int64_t us)
{
    raft_json_add_number(json, key, is_known ? (double)us / 1000 : NAN); /* NAN becomes null. */
}

void raft_failovers_add_json(const struct raft_timeline *timeline, struct raft_json *json)
{
    struct raft_json *list = raft_json_add_array(json, "failovers");
    for (size_t i = 0; i < timeline->failovers.count; i++) {
        const struct raft_failover *one = &timeline->failovers.list[i];
        bool is_timed = one->cause != RAFT_FAILOVER_UNKNOWN;
        if (one->end < timeline->begin) {
            continue;
        }
        struct raft_json *row = raft_json_add_object(list, NULL);
        raft_json_add_string(row, "cause", causes[one->cause].name);
        raft_json_add_id(row, "old_leader", 'n', one->old_leader);
        raft_json_add_known(row, "old_term", one->old_term != 0, (int64_t)one->old_term);
        raft_json_add_id(row, "new_leader", 'n', one->new_leader);
        raft_json_add_known(row, "new_term", one->new_term != 0, (int64_t)one->new_term);
        add_ms(row, "begin_ms", is_timed, ((int64_t)one->begin - (int64_t)timeline->begin) / 1000);
        add_ms(row, "end_ms", true, (int64_t)(one->end - timeline->begin) / 1000);
        add_ms(row, "first_candidate_ms", one->has_candidate, (int64_t)one->candidate_us);
        add_ms(row, "duration_ms", is_timed, (int64_t)one->duration_us);
        add_ms(row, "no_majority_ms", is_timed, (int64_t)one->no_majority_us);
    }
    struct raft_failover_summary summary =
        raft_failovers_summarize(&timeline->failovers, timeline->begin);
    struct raft_json *sums = raft_json_add_object(json, "failover_summary");
    raft_json_add_count(sums, "count", summary.count);
    add_ms(sums, "median_ms", summary.count > 0, (int64_t)summary.median_us);
    add_ms(sums, "worst_ms", summary.count > 0, (int64_t)summary.worst_us);
}
