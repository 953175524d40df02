/* SPDX-License-Identifier: MIT */
/* Clients count as writing from their first acknowledgement. Their events come late, so each of
 * them may decide anew whether the last disturbance was seen. */
#include "view/writers.h"

#include <sys/param.h>

#include "base/units.h"

void raft_writers_disturb(struct raft_writers *writers, struct raft_instant now)
{
    writers->disturbed = now;
    if (writers->state == RAFT_WRITERS_NONE) {
        writers->missed = now.cluster_us;
    }
}

void raft_writers_stop(struct raft_writers *writers, raft_time last_seen, raft_time now)
{
    bool has_written = raft_writers_are_writing(writers);
    if (has_written) {
        writers->ended = last_seen;
    }

    if (writers->faults_count > 0) {
        writers->missed = now;
    } else if (!has_written || writers->disturbed.cluster_us > last_seen) {
        writers->missed = MAX(writers->missed, writers->disturbed.cluster_us);
    }
    writers->state = RAFT_WRITERS_NONE;
}

static void take_news(struct raft_writers *writers, const struct raft_shm_event *event,
                      raft_time then, raft_time now)
{
    if (event->writers.news == RAFT_SHM_WRITERS_STOP) {
        raft_writers_stop(writers, then, now);
        return;
    }

    /* After missing events, any news may be the first. */
    if (writers->state == RAFT_WRITERS_NONE) {
        writers->state = RAFT_WRITERS_TRYING;
        writers->begun = then;
        if (writers->faults_count > 0) {
            writers->missed = then;
        }
    }

    writers->pause_us = MAX(writers->pause_us, event->writers.pause_us);
    if (event->writers.news == RAFT_SHM_WRITERS_START || raft_writers_are_writing(writers)) {
        return;
    }

    /* The wait for the first acknowledgement is not listed, so it must be too short to matter. */
    if (then >= writers->begun + US_PER_S) {
        writers->missed = then;
    }
    writers->state = RAFT_WRITERS_WRITING;
}

/* The start of a run changes processes too. */
static bool changes_process(const struct raft_reading_node *node)
{
    enum raft_shm_process before = node->before.process;
    if (before == RAFT_SHM_PROCESS_NONE || before == RAFT_SHM_PROCESS_STARTING) {
        return node->state.process == RAFT_SHM_PROCESS_DOWN;
    }
    return node->state.process != before;
}

static bool is_disturbance(const struct raft_reading *reading, const struct raft_shm_event *event)
{
    if (event->type == RAFT_SHM_EVENT_PROCESS) {
        const struct raft_reading_node *node = raft_reading_find(reading, event->node);
        return node != nullptr && changes_process(node);
    }
    if (event->type == RAFT_SHM_EVENT_FREEZE) {
        return event->freeze.slots != 0;
    }
    if (event->data.change == RAFT_SHM_CHANGE_NEEDED_NODE) {
        return event->needed_node.is_process != 0;
    }

    return event->data.change == RAFT_SHM_CHANGE_MEMBER;
}

void raft_writers_event(struct raft_writers *writers, const struct raft_reading *reading,
                        const struct raft_shm_event *event, struct raft_instant now)
{
    if (event->data.change == RAFT_SHM_CHANGE_WRITERS) {
        raft_time then = raft_succession_go_back(reading, now, event->writers.ago_us).cluster_us;
        take_news(writers, event, then, now.cluster_us);
        return;
    }

    bool is_fault = event->type == RAFT_SHM_EVENT_FAULT && !event->fault.is_of_clients;
    if (is_fault && event->fault.is_made) {
        writers->faults_count++;
    } else if (is_fault && writers->faults_count > 0) {
        writers->faults_count--;
    }

    /* A server may be unhealthy while it starts, so that counts only after the first write. */
    bool is_ailing = event->data.change == RAFT_SHM_CHANGE_AILING &&
                     event->data.detail[0] != '\0' && raft_writers_have_written(writers);
    if (is_fault || is_ailing || is_disturbance(reading, event)) {
        raft_writers_disturb(writers, now);
    }
}

bool raft_writers_have_seen_all(const struct raft_writers *writers, raft_time from)
{
    if (writers->missed > from) {
        return false;
    }
    if (raft_writers_are_writing(writers)) {
        return true;
    }

    bool is_new_client_unproven =
        writers->state == RAFT_WRITERS_TRYING && writers->disturbed.cluster_us > writers->ended;
    return writers->ended > from && writers->faults_count == 0 && !is_new_client_unproven;
}
