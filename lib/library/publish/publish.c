/* SPDX-License-Identifier: MIT */
/* Turns the status of a node into its record, and a trace into an event. */
#include "publish/publish.h"

#include <stdio.h>
#include <string.h>

#include "node/kind.h"
#include "raft/vote_refusal.h"
#include "shm/event_fields.h"
#include "shm/refusals.h"
#include "shm/timers.h"

static void copy_peers(struct raft_shm_node *record, const struct raft_node_status *status)
{
    record->peers_count = status->core.peers_count;
    for (uint32_t i = 0; i < record->peers_count; i++) {
        const struct raft_peer_status *peer = &status->core.peers[i];
        record->peers[i].id = peer->id;
        record->peers[i].state = peer->state;
        record->peers[i].match = peer->match;
        record->peers[i].next = peer->next;
        record->peers[i].heard = peer->heard;
        record->peers[i].inflight = peer->inflight;
        record->peers[i].rtt_us = status->rtt_us[i];
    }
}

void raft_publish_status(struct raft_shm_node *record, const struct raft_node_status *status,
                         const struct raft_comms_counters *counters)
{
    const struct raft_status *core = &status->core;
    record->unknown = status->unknown;
    record->role = core->role;
    record->substate = core->substate;
    record->term = core->term;
    record->vote = core->vote;
    record->leader = core->leader;

    record->commit = core->commit;
    record->applied = status->applied;
    raft_publish_log_range(record, status);
    record->snapshot_index = core->snapshot.index;
    record->snapshot_term = core->snapshot.term;
    record->digest = status->digest;

    /* Without a leader, the time of the last contact must not go back. */
    bool keeps_heard = core->leader == 0 && record->heard > core->heard;
    if (!keeps_heard) {
        record->heard = core->heard;
    }

    record->election_deadline = core->election_deadline;
    record->votes_granted = core->votes_granted;
    record->boots = status->boots;

    record->sent = counters->sent;
    record->received = counters->received;
    memcpy(record->dropped, counters->dropped, sizeof record->dropped);
    memcpy(record->shaped, counters->shaped, sizeof record->shaped);

    record->config_index = core->config_index;
    record->config_committed = core->config_committed ? 1 : 0;
    record->config = core->config;

    record->disk_full = core->disk_full ? 1 : 0;
    record->lost = core->lost.index;
    copy_peers(record, status);
}

void raft_publish_log_range(struct raft_shm_node *record, const struct raft_node_status *status)
{
    record->first = status->first;
    record->last = status->core.last;
    record->last_term = status->core.last_term;
    record->durable = status->core.durable;
}

struct raft_shm_event raft_publish_role(enum raft_role from, enum raft_role to, raft_term term,
                                        bool knows_term)
{
    return (struct raft_shm_event){
        .type = RAFT_SHM_EVENT_ROLE,
        .role = {.from = from, .to = to, .term = term, .lacks_term = !knows_term}};
}

struct raft_shm_event raft_publish_leader(raft_id leader, raft_term term, bool knows_term)
{
    return (struct raft_shm_event){
        .type = RAFT_SHM_EVENT_LEADER,
        .leader = {.id = leader, .term = term, .lacks_term = !knows_term}};
}

struct raft_shm_event raft_publish_substate(enum raft_substate substate, enum raft_role role,
                                            raft_term term)
{
    return (struct raft_shm_event){.type = RAFT_SHM_EVENT_SUBSTATE,
                                   .substate = {.state = substate, .role = role, .term = term}};
}

/* The core reports the end of a candidacy like that of a leader, but a candidate has not led. */
static void describe_withdrawal(enum raft_step_down_reason reason, struct raft_shm_event *event)
{
    const char *why = reason == RAFT_STEP_DOWN_LEADER ? "heard from the leader"
                                                      : raft_step_down_reason_text(reason);
    (void)snprintf(event->text, sizeof event->text, "stopped campaigning: %s", why);
}

static void explain_refusal(const struct raft_node *node, raft_time now,
                            struct raft_shm_event *event)
{
    struct raft_node_status status;
    raft_node_status(node, &status);
    if (event->trace.refusal == RAFT_VOTE_REASON_LEADER) {
        raft_shm_add_heard(event, now, status.core.heard);
    }

    const struct raft_message *request = &node->vote_request;
    const struct raft_vote_facts facts = {
        .term = request->term,
        .candidate_log = {request->vote.last_index, request->vote.last_term},
        .voter_log = {status.core.last, status.core.last_term},
        .voted_for = status.core.vote,
        .leads = status.core.role == RAFT_ROLE_LEADER};
    event->node = status.core.id;
    raft_shm_set_vote_facts(event, &facts);
}

struct raft_shm_event raft_publish_trace(const struct raft_publish_trace *trace,
                                         const struct raft_node *node)
{
    enum raft_trace_code code = trace->code;
    struct raft_node_status status;
    uint64_t first = trace->first;
    uint64_t second = trace->second;

    if (code == RAFT_TRACE_TIMEOUT && trace->has_led) {
        first = 0; /* the ms since a leader was heard, which mean nothing for a former leader */
    }

    struct raft_shm_event event = {
        .type = RAFT_SHM_EVENT_TRACE,
        .trace = {.code = code, .peer = trace->peer, .first = first, .second = second}};

    if (code == RAFT_TRACE_TIMEOUT) {
        second = trace->is_commanded; /* only for the sentence */
    } else if (code == RAFT_TRACE_CONFIG_ADOPTED || code == RAFT_TRACE_CONFIG_DROPPED) {
        raft_node_status(node, &status);
        if (status.core.config_index == event.trace.index) { /* It may have changed again. */
            raft_shm_set_members(&event, &status.core.config);
        }
    } else if (code == RAFT_TRACE_WON) {
        raft_node_status(node, &status);
        raft_shm_set_members(&event, &status.core.config);
    }

    if (code == RAFT_TRACE_STEPPED_DOWN && trace->is_candidate) {
        describe_withdrawal((enum raft_step_down_reason)first, &event);
    } else if (code == RAFT_TRACE_VOTE_REFUSED && raft_refusal_has_reason(first)) {
        explain_refusal(node, trace->now, &event);
    } else {
        raft_node_trace_text(code, trace->peer, first, second, event.text, sizeof event.text);
    }
    return event;
}
