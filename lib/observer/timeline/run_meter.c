/* SPDX-License-Identifier: MIT */
/* Each figure begins as the measured value. Each blind spot then raises its upper bound. */
#include "timeline/run_meter.h"

#include <sys/param.h>

#include "base/units.h"

/* A leader reports a wait once it has lasted a second (publish/stall.h). */
enum { UNREPORTED_WAIT_US_MAX = US_PER_S - 1 };

static uint64_t clip_us(const struct raft_run_meter *meter, raft_time begin, raft_time end);

/* Returns the longest time without a writer, if the last such time ends at `end`. */
static uint64_t measure_idle_us(const struct raft_run_meter *meter, raft_time end)
{
    raft_time begin = meter->lapses.begin != 0 ? meter->lapses.begin : meter->first_elected;
    return MAX(meter->lapses.idle_us, clip_us(meter, begin, end));
}

/* Call it when the clients count as writing again, or for the first time. */
static void end_lapse(struct raft_run_meter *meter)
{
    const struct raft_outages *outages = &meter->timeline.outages;
    const struct raft_writers *writers = &outages->writers;
    struct raft_run_lapses *lapses = &meter->lapses;
    raft_time now = outages->last.cluster_us;

    if (writers->ended == 0 || raft_outages_has_open_wait(outages)) {
        lapses->unbounded = writers->missed;
    } else if (writers->missed >= lapses->begin) {
        /* The last acknowledgement may be as old as a pause and a wait that has no event. */
        raft_time slack_us = MIN(writers->pause_us + RAFT_WRITERS_WAIT_US, lapses->begin);
        lapses->longest_us = MAX(lapses->longest_us, clip_us(meter, lapses->begin - slack_us, now));
    }
    lapses->bounded = writers->missed;
    lapses->idle_us = measure_idle_us(meter, now);
}

/* Gives the item to the timeline, and notes whether a lapse begins or ends with it. */
static void take_item(struct raft_run_meter *meter, const struct raft_archive_item *item)
{
    const struct raft_outages *outages = &meter->timeline.outages;
    bool were_writing = raft_writers_are_writing(&outages->writers);
    raft_time waiting_since =
        raft_outages_has_open_wait(outages) ? outages->wait.begin.cluster_us : UINT64_MAX;

    raft_timeline_item(&meter->timeline, item);

    bool are_writing = raft_writers_are_writing(&outages->writers);
    if (were_writing && !are_writing) {
        meter->lapses.begin = MIN(waiting_since, outages->writers.ended);
    } else if (!were_writing && are_writing) {
        end_lapse(meter);
    }
}

/* A refusal that no client has timed lasts at most from one acknowledgement to the next. */
static void take_refusal(struct raft_run_meter *meter, const struct raft_shm_event *event,
                         raft_time time)
{
    struct raft_run_refusals *refusals = &meter->refusals;
    if (event->data.change == RAFT_SHM_CHANGE_REFUSED) {
        refusals->is_open = true;
        refusals->begin = raft_reading_waking_time(
            &meter->timeline.reading, event->time - MIN(event->time, event->refused.acked_ago_us));
    } else if (event->data.change == RAFT_SHM_CHANGE_ACCEPTED && refusals->is_open) {
        refusals->is_open = false;
        refusals->longest_us = MAX(refusals->longest_us, clip_us(meter, refusals->begin, time));
    }
}

void raft_run_meter_item(struct raft_run_meter *meter, const struct raft_archive_item *item)
{
    struct raft_timeline *timeline = &meter->timeline;
    take_item(meter, item);
    if (item->kind != RAFT_ARCHIVE_EVENT || item->is_in_gap) {
        return;
    }

    raft_time time = raft_reading_waking_time(&timeline->reading, item->event.time);
    take_refusal(meter, &item->event, time);
    if (item->event.seq <= meter->after) {
        meter->refusals = (struct raft_run_refusals){};
        meter->from = (struct raft_instant){time, timeline->end};
        meter->first_failover = timeline->failovers.count;
        meter->lapses.longest_us = 0;
        meter->lapses.idle_us = 0;
    }

    if (meter->first_elected == 0 && timeline->outages.leader.id != 0) {
        meter->first_elected = time;
    }
    if (meter->first_served == 0 && timeline->outages.has_served) {
        meter->first_served = time;
    }
}

static raft_time find_now(const struct raft_run_meter *meter, const struct raft_view *view)
{
    return raft_reading_waking_time(&meter->timeline.reading, view->now);
}

/* Returns how much of a period lies after the event from which the figures count. */
static uint64_t clip_us(const struct raft_run_meter *meter, raft_time begin, raft_time end)
{
    begin = MAX(begin, meter->from.cluster_us);
    return end > begin ? end - begin : 0;
}

uint64_t raft_run_meter_outage_us(const struct raft_run_meter *meter,
                                  const struct raft_outage *outage)
{
    return clip_us(meter, outage->begin.cluster_us, outage->end.cluster_us);
}

bool raft_run_meter_counts(const struct raft_run_meter *meter, const struct raft_failover *failover)
{
    /* A suspend counts as a freeze, which causes no election. */
    if (failover->cause == RAFT_FAILOVER_SUSPEND) {
        return false;
    }

    /* Without its events, a change of the leader may have been a handover. */
    if (failover->cause == RAFT_FAILOVER_TRANSFER || failover->timing == RAFT_FAILOVER_UNTIMED) {
        return false;
    }
    return (size_t)(failover - meter->timeline.failovers.list) >= meter->first_failover;
}

static void allow_for(struct raft_run_figure *figure, enum raft_blind_spot spot, uint64_t most)
{
    if (most > figure->most) {
        figure->most = most;
        figure->blind_spot = spot;
    }
}

static bool lacks_events(const struct raft_run_meter *meter, const struct raft_view *view)
{
    const struct raft_timeline *timeline = &meter->timeline;
    const struct raft_failovers *failovers = &timeline->failovers;

    /* Without a supervisor, nothing reports that a node has exited. */
    if (!view->supervised && !timeline->outages.is_going_down) {
        return true;
    }

    if (timeline->outages.gap_end_ns > meter->from.ns) {
        return true;
    }

    /* The timeline of a very long run forgets its beginning. */
    if (raft_timeline_known(timeline) > MAX(timeline->begin, meter->from.ns)) {
        return true;
    }

    /* An interruption that began in an earlier gap is not listed as an outage. */
    for (size_t i = meter->first_failover; i < failovers->count; i++) {
        if (failovers->list[i].timing == RAFT_FAILOVER_UNTIMED) {
            return true;
        }
    }
    return failovers->succession.is_out &&
           failovers->succession.interruption.timing == RAFT_FAILOVER_UNTIMED;
}

/* Returns a reason why neither figure has an upper bound. */
static enum raft_blind_spot find_blindness(const struct raft_run_meter *meter,
                                           const struct raft_view *view)
{
    if (raft_view_is_connected(view)) {
        return RAFT_BLIND_CONNECTED;
    }
    if (lacks_events(meter, view)) {
        return RAFT_BLIND_MISSING_EVENTS;
    }
    return meter->first_elected == 0 ? RAFT_BLIND_NO_LEADER : RAFT_BLIND_NONE;
}

/* Writes wait during a handover, although the timeline lists no outage for one that is in time. */
static void allow_for_handovers(const struct raft_run_meter *meter, const struct raft_view *view,
                                struct raft_run_figure *figure)
{
    const struct raft_failovers *failovers = &meter->timeline.failovers;
    for (size_t i = meter->first_failover; i < failovers->count; i++) {
        const struct raft_failover *one = &failovers->list[i];
        if (one->cause == RAFT_FAILOVER_TRANSFER || one->cause == RAFT_FAILOVER_DISK) {
            allow_for(figure, RAFT_BLIND_HANDOVER,
                      clip_us(meter, one->begin.cluster_us, one->end.cluster_us));
        }
    }

    const struct raft_succession *succession = &failovers->succession;
    if (succession->is_out && succession->is_transferring) {
        allow_for(figure, RAFT_BLIND_HANDOVER,
                  clip_us(meter, succession->interruption.begin.cluster_us, find_now(meter, view)));
    }
}

/* Clients only sample a server, so an outage may have begun just after their last write. */
static void allow_for_pauses(const struct raft_run_meter *meter,
                             const struct raft_outage_list *list, struct raft_run_figure *figure)
{
    allow_for(figure, RAFT_BLIND_PAUSE,
              meter->timeline.outages.writers.pause_us + RAFT_WRITERS_WAIT_US);

    for (size_t i = 0; i < list->count; i++) {
        const struct raft_outage *outage = raft_outage_at(list, i);
        raft_time begin = outage->begin.cluster_us;
        allow_for(figure, RAFT_BLIND_PAUSE,
                  clip_us(meter, begin - MIN(begin, outage->pause_us), outage->end.cluster_us));
    }
}

/* Returns whether the clients have seen every disturbance that is not within a lapse. */
static bool has_only_lapses(const struct raft_run_meter *meter, const struct raft_outage_list *list)
{
    struct raft_outages outages = meter->timeline.outages;
    if (outages.writers.missed == meter->lapses.bounded) {
        outages.writers.missed = meter->lapses.unbounded;
    }
    return raft_outages_are_of_writers(&outages, list, meter->from.cluster_us);
}

static struct raft_run_figure measure_outage(const struct raft_run_meter *meter,
                                             const struct raft_view *view,
                                             const struct raft_outage_list *list)
{
    uint64_t longest_us = 0;
    for (size_t i = 0; i < list->count; i++) {
        longest_us = MAX(longest_us, raft_run_meter_outage_us(meter, raft_outage_at(list, i)));
    }

    struct raft_run_figure figure = {longest_us, longest_us, RAFT_BLIND_NONE};
    allow_for(&figure, RAFT_BLIND_SHORT_WAITS, UNREPORTED_WAIT_US_MAX);
    allow_for_handovers(meter, view, &figure);

    /* The first leader may be lost, or stall, before its first commit. */
    if (meter->first_elected != 0) {
        raft_time served = meter->first_served != 0 ? meter->first_served : find_now(meter, view);
        allow_for(&figure, RAFT_BLIND_START, clip_us(meter, meter->first_elected, served));
    }

    if (raft_outages_are_of_writers(&meter->timeline.outages, list, meter->from.cluster_us)) {
        allow_for_pauses(meter, list, &figure);
    } else if (has_only_lapses(meter, list)) {
        /* No outage outlasts the acknowledgements around it, whatever happened between them. */
        allow_for_pauses(meter, list, &figure);
        allow_for(&figure, RAFT_BLIND_UNWATCHED, meter->lapses.longest_us);
    } else if (raft_view_runs_servers(view)) {
        allow_for(&figure, RAFT_BLIND_UNWATCHED, UINT64_MAX);
    } else if (meter->timeline.outages.has_unseen_waits) {
        allow_for(&figure, RAFT_BLIND_UNSEEN_WAITS, UINT64_MAX);
    }

    /* Clients that are writing have timed a refusal that still lasts. */
    allow_for(&figure, RAFT_BLIND_REFUSED, meter->refusals.longest_us);
    if (meter->refusals.is_open && !raft_writers_are_writing(&meter->timeline.outages.writers)) {
        allow_for(&figure, RAFT_BLIND_REFUSED, UINT64_MAX);
    }
    return figure;
}

static struct raft_run_figure count_failovers(const struct raft_run_meter *meter)
{
    const struct raft_failovers *failovers = &meter->timeline.failovers;
    uint64_t count = 0;
    for (size_t i = 0; i < failovers->count; i++) {
        if (raft_run_meter_counts(meter, &failovers->list[i])) {
            count++;
        }
    }
    return (struct raft_run_figure){count, count, RAFT_BLIND_NONE};
}

struct raft_run_figures raft_run_meter_read(const struct raft_run_meter *meter,
                                            const struct raft_view *view)
{
    const struct raft_succession *succession = &meter->timeline.failovers.succession;
    const struct raft_outage_list list = raft_timeline_outages(&meter->timeline, view);
    struct raft_run_figures figures = {
        .outage = measure_outage(meter, view, &list),
        .failovers = count_failovers(meter),
        .awaits_successor = raft_succession_is_stopped(succession) &&
                            !succession->is_transferring &&
                            succession->interruption.cause != RAFT_FAILOVER_UNKNOWN,
        .is_growing = succession->is_out || meter->first_served == 0 ||
                      raft_outage_find_present(&list) != nullptr ||
                      raft_outages_has_open_wait(&meter->timeline.outages)};

    if (raft_writers_are_writing(&meter->timeline.outages.writers)) {
        figures.idle_us = meter->lapses.idle_us;
    } else if (raft_view_runs_servers(view)) {
        figures.idle_us = measure_idle_us(meter, find_now(meter, view));
    }

    const struct raft_overlaps *overlaps = &meter->timeline.overlaps;
    figures.overlap =
        raft_overlaps_measure(overlaps, meter->from.cluster_us, find_now(meter, view));
    figures.has_open_overlap = raft_overlaps_are_open(overlaps);
    figures.is_growing |= figures.has_open_overlap;

    /* The cause may be unknown if the leader of an application has given up its role. */
    figures.awaits_successor |= meter->timeline.reading.lacks_votes && succession->has_left;

    /* The leader of an application keeps its role until its lease ends, and its successor may need
     * as long again. A leader that is still there after that stays by design. */
    const struct raft_failover *interruption = &succession->interruption;
    raft_time stays_at = interruption->begin.cluster_us + 2 * view->cluster.election_timeout;
    figures.awaits_successor |= succession->is_out && find_now(meter, view) < stays_at &&
                                interruption->lack.kind >= RAFT_SHM_LACKS_LINK;

    enum raft_blind_spot blindness = find_blindness(meter, view);
    if (blindness != RAFT_BLIND_NONE) {
        allow_for(&figures.failovers, blindness, UINT64_MAX);
        allow_for(&figures.overlap, blindness, UINT64_MAX);
    }

    /* Clients see the outages of a server whose roles are unknown. */
    bool needs_no_roles = blindness == RAFT_BLIND_NO_LEADER && raft_view_has_servers(view);
    if (blindness != RAFT_BLIND_NONE && !needs_no_roles) {
        allow_for(&figures.outage, blindness, UINT64_MAX);
    }
    return figures;
}
