/* SPDX-License-Identifier: MIT */
/* Notes the fault, the first timeout and the first new leader. */
#include "failover/election.h"

void failover_election_begin(struct failover_election *election, const struct raft_view *view)
{
    struct raft_cuts cuts;
    raft_view_cuts(view, view->now, &cuts);
    raft_reading_begin(&election->reading, view);
    raft_reading_resume(&election->reading, view, &cuts);
    (void)raft_succession_resume(&election->succession, &election->reading,
                                 (struct raft_instant){.cluster_us = view->now});
}

/* Takes the times of the election. The command's event comes a moment before the fault acts, so an
 * exact failover gives the better start. After `disk hold` that is the handover, or the last commit
 * before it. */
static void take_failover(struct failover_election *election, const struct raft_failover *failover)
{
    bool is_better = failover->timing == RAFT_FAILOVER_EXACT || election->may_work_on;
    if (is_better && failover->begin.ns > election->hit_at) {
        election->hit_at = failover->begin.ns;
    }

    /* A single voter may have timed out while the leader still worked. */
    if (election->may_work_on && election->timeout_at < election->hit_at) {
        election->timeout_at =
            failover->has_candidate ? failover->begin.ns + failover->candidate_us * 1000 : 0;
    }

    election->leader_at = failover->end.ns;
    election->leader = failover->new_leader.id;
    election->term = failover->new_leader.term;
}

/* Has the event shown that this node has given up the leader? */
static bool is_timeout(const struct failover_election *election, const struct raft_shm_event *event,
                       const struct raft_reading_node *node)
{
    if (!election->reports_timeouts) {
        return node != nullptr && raft_reading_begins_campaign(node);
    }

    return event->type == RAFT_SHM_EVENT_TRACE && (event->trace.code == RAFT_TRACE_TIMEOUT ||
                                                   event->trace.code == RAFT_TRACE_EARLY_ELECTION);
}

void failover_election_event(struct failover_election *election, const struct raft_shm_event *event)
{
    struct raft_succession *succession = &election->succession;
    raft_reading_event(&election->reading, event);
    bool is_election = raft_succession_event(succession, &election->reading, event, event->real);
    const struct raft_reading_node *node = raft_reading_find(&election->reading, event->node);

    if (event->data.change == RAFT_SHM_CHANGE_SUSPENDED) {
        election->is_spoiled = true;
    }

    /* A new role or a timeout before the fault means that the fault has not caused this
     * election. */
    if (event->seq < election->hit_seq) {
        election->is_spoiled |= node != nullptr && raft_reading_has_new_role(node);
        election->is_spoiled |= is_timeout(election, event, node);
        return;
    }
    if (event->seq == election->hit_seq) {
        election->hit_at = event->real;
        return;
    }

    /* The round measures the first election. If the old leader still runs, it may win that. */
    if (election->leader != 0) {
        return;
    }

    const struct raft_leadership *winner = &succession->last.new_leader;
    bool is_new = winner->id != election->hit ||
                  (election->hit_term != 0 && winner->term > election->hit_term);
    if (is_election && is_new) {
        take_failover(election, &succession->last);
    } else if (event->node != election->hit && election->timeout_at == 0 &&
               is_timeout(election, event, node)) {
        election->timeout_at = event->real;
    }
}

int64_t failover_election_split_votes(const struct failover_election *election, raft_term term,
                                      bool has_leader)
{
    if (election->leader != 0) {
        term = election->term;
        has_leader = true;
    }
    if (election->hit_term == 0 || term < election->hit_term) {
        return -1;
    }

    return (int64_t)raft_reading_count_lost_terms(election->hit_term, term, has_leader);
}
