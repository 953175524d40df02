/* SPDX-License-Identifier: MIT */
/* Assigns each failover to the outage during which its election took place. */
#include "timeline/incidents.h"

#include <stdlib.h>

#include "base/assert.h"
#include "base/text.h"

/* The start of a run is not an outage, so a failover at that time has none. */
static bool is_early_loss(const struct raft_incident *first)
{
    ASSERT(first->outage != nullptr || first->failover != nullptr);
    if (first->outage != nullptr || first->failover->duration_us == 0) {
        return false;
    }
    /* The old leader of an application may keep its role until the new one has begun. */
    if (first->failover->lack.kind != RAFT_SHM_LACKS_NOTHING) {
        return false;
    }

    return first->failover->cause != RAFT_FAILOVER_TRANSFER &&
           first->failover->cause != RAFT_FAILOVER_DISK;
}

static enum raft_incidents_coverage find_coverage(const struct raft_incidents *incidents,
                                                  const struct raft_timeline *timeline,
                                                  const struct raft_view *view)
{
    const struct raft_outages *outages = &timeline->outages;
    if (timeline->reading.is_connected) {
        return RAFT_INCIDENTS_CONNECTED;
    }

    bool has_writers = raft_writers_have_written(&outages->writers);
    if (outages->has_unseen_waits && !has_writers) {
        return RAFT_INCIDENTS_UNSEEN_WAITS;
    }

    /* Without a supervisor, nothing reports that a node has exited. */
    bool has_lost_supervisor = view != nullptr && !view->supervised && !outages->is_going_down;
    uint64_t from = timeline->begin - timeline->omitted_ns;
    bool lacks_oldest = outages->has_forgotten && incidents->outage_summary.first == 0;
    if (has_lost_supervisor || outages->gap_end_ns >= from || lacks_oldest) {
        return RAFT_INCIDENTS_MISSING_EVENTS;
    }

    /* Clients never write from the first moment of a run to its last. */
    if (has_writers) {
        return RAFT_INCIDENTS_UNWATCHED;
    }

    if (incidents->count > 0 && is_early_loss(&incidents->list[0])) {
        return RAFT_INCIDENTS_EARLY_LOSS;
    }
    return outages->has_served ? RAFT_INCIDENTS_COMPLETE : RAFT_INCIDENTS_NEVER_READY;
}

static void add_incident(struct raft_incidents *incidents, const struct raft_failover *failover,
                         const struct raft_outage *outage)
{
    bool is_listed = outage != nullptr && incidents->count > 0 &&
                     incidents->list[incidents->count - 1].outage == outage;

    /* An outage needs an incident of its own only if no failover has listed it. */
    if (failover != nullptr || !is_listed) {
        incidents->list[incidents->count++] = (struct raft_incident){failover, outage, is_listed};
    }
}

/* A probe may show an election only after the clients have got their first acknowledgement. */
static bool precedes_end(const struct raft_failover *failover, const struct raft_outage *outage)
{
    if (outage->is_of_writers && failover->timing != RAFT_FAILOVER_UNTIMED) {
        return failover->begin.cluster_us < outage->end.cluster_us;
    }
    return failover->end.cluster_us <= outage->end.cluster_us;
}

void raft_incidents_init(struct raft_incidents *incidents, const struct raft_timeline *timeline,
                         const struct raft_view *view)
{
    const struct raft_failovers *failovers = &timeline->failovers;
    uint64_t from = timeline->begin - timeline->omitted_ns;
    *incidents =
        (struct raft_incidents){.outages = raft_timeline_outages(timeline, view),
                                .failover_summary = raft_failovers_summarize(failovers, from)};
    incidents->outage_summary = raft_outage_summarize(&incidents->outages, from);
    incidents->list =
        raft_calloc(failovers->count + incidents->outages.count + 1, sizeof *incidents->list);

    size_t next = 0;
    while (next < failovers->count && failovers->list[next].end.ns < from) {
        next++;
    }

    for (size_t i = incidents->outage_summary.first; i < incidents->outages.count; i++) {
        const struct raft_outage *outage = raft_outage_at(&incidents->outages, i);
        while (next < failovers->count && precedes_end(&failovers->list[next], outage)) {
            const struct raft_failover *failover = &failovers->list[next++];
            bool is_within = failover->end.cluster_us > outage->begin.cluster_us;
            add_incident(incidents, failover, is_within ? outage : nullptr);
        }
        add_incident(incidents, nullptr, outage);
    }

    while (next < failovers->count) {
        add_incident(incidents, &failovers->list[next++], nullptr);
    }

    incidents->coverage = find_coverage(incidents, timeline, view);
}

void raft_incidents_finish(struct raft_incidents *incidents)
{
    free(incidents->list);
    *incidents = (struct raft_incidents){.count = 0};
}

const struct raft_outage *raft_incidents_longest(const struct raft_incidents *incidents)
{
    if (incidents->outage_summary.count == 0) {
        return nullptr;
    }
    return raft_outage_at(&incidents->outages, incidents->outage_summary.longest);
}

const struct raft_outage *raft_incident_own_outage(const struct raft_incident *incident)
{
    return incident->is_continuation ? nullptr : incident->outage;
}

uint64_t raft_incident_begin(const struct raft_incident *incident)
{
    const struct raft_outage *outage = raft_incident_own_outage(incident);
    if (outage != nullptr) {
        return outage->begin.ns;
    }
    return incident->failover->timing != RAFT_FAILOVER_UNTIMED ? incident->failover->begin.ns : 0;
}

uint64_t raft_incident_end(const struct raft_incident *incident)
{
    const struct raft_outage *outage = raft_incident_own_outage(incident);
    return outage != nullptr ? outage->end.ns : incident->failover->end.ns;
}

static void describe_failover(const struct raft_failover *failover, char text[RAFT_OUTAGE_TEXT])
{
    if (failover->timing == RAFT_FAILOVER_UNTIMED) {
        raft_text_format(text, RAFT_OUTAGE_TEXT, "not recorded");
        return;
    }
    if (failover->cause == RAFT_FAILOVER_TRANSFER) {
        raft_text_format(text, RAFT_OUTAGE_TEXT, "leadership transfer");
        return;
    }

    const struct raft_outage equivalent = {.cause = {.leader = failover->old_leader.id,
                                                     .loss = failover->cause,
                                                     .deposal = failover->deposal,
                                                     .lack = failover->lack,
                                                     .no_majority_us = failover->no_majority_us,
                                                     .absence = failover->absence},
                                           .begin = failover->begin,
                                           .end = failover->end};
    raft_outage_describe_cause(&equivalent, text);
}

void raft_incident_describe(const struct raft_incident *incident, char text[RAFT_OUTAGE_TEXT])
{
    if (incident->is_continuation) {
        raft_text_format(text, RAFT_OUTAGE_TEXT, "during the outage above");
    } else if (incident->outage == nullptr) {
        describe_failover(incident->failover, text);
    } else {
        raft_outage_describe_cause(incident->outage, text);
    }

    if (incident->failover != nullptr) {
        raft_failover_append_delays(incident->failover, "; ", text, RAFT_OUTAGE_TEXT);
    }

    const struct raft_outage *outage = raft_incident_own_outage(incident);
    if (outage != nullptr && outage->new_leader == 0) {
        raft_outage_append_ending(outage, text);
    }
}
