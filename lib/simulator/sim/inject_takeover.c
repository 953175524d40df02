/* SPDX-License-Identifier: MIT
 *
 * The fault TAKEOVER ("usurp"): a leader is cut off, delayed or paused, while others restart or are
 * told to campaign. So there are often two nodes that act as leader, and clients still use the old
 * one. This finds bugs of leases, of reads, of transfers and of a leader's last entries.
 */
#include "sim/inject.h"

/* The steps of this fault. Each is a scheduled event. Its argument `epoch` has the step in the low
 * STEP_BITS, and the leader's id above them. */
enum step {
    CUT = 1,
    DELAY_EACH_SENDER,
    PAUSE,
    RESTART,
    CAMPAIGN,
    TRANSFER,
    DELAY_OUTGOING,
    DELAY_INCOMING,
    CAMPAIGN_NEXT
};

enum { STEP_BITS = 8, EXTRA_STEPS_MAX = 3 };
/* With lease reads, stall_followers() runs instead, except in 1 of STALL_ODDS cases. */
enum { STALL_ODDS = 2, STALL_CAMPAIGNS = 3 };

static void plan_within(struct raft_sim *sim, raft_id leader, enum step step, raft_time within);
static void plan_after(struct raft_sim *sim, raft_id leader, enum step step, raft_time after);
static void delay_each_sender(struct raft_sim *sim, raft_id leader);
static void restart_other(struct raft_sim *sim, raft_id leader);
static void stall_followers(struct raft_sim *sim, raft_id leader);
static void delay_links(struct raft_sim *sim, raft_id leader, bool is_outgoing);

static uint32_t takeover_stream(void)
{
    return raft_sim_inject_stream(RAFT_SIM_FAULT_TAKEOVER);
}

/* A stream of random choices that no kind of fault uses. */
static uint32_t stall_stream(void)
{
    return raft_sim_stream(RAFT_SIM_STREAM_FAULTS, RAFT_SIM_FAULT_COUNT + 1);
}

void raft_sim_inject_takeover(struct raft_sim *sim)
{
    raft_id leader = raft_sim_leader(sim);
    raft_time within = sim->options.delay_max << raft_sim_below(sim, takeover_stream(), 6);
    uint64_t extra_steps = 1 + raft_sim_below(sim, takeover_stream(), EXTRA_STEPS_MAX);

    if (leader == 0) {
        return;
    }

    if (sim->options.lease_reads && raft_sim_below(sim, stall_stream(), STALL_ODDS) > 0) {
        stall_followers(sim, leader);
        return;
    }

    plan_within(sim, leader, CUT, within);
    if (raft_sim_below(sim, takeover_stream(), 3) == 2) {
        plan_within(sim, leader, DELAY_EACH_SENDER, within);
    }
    if (raft_sim_below(sim, takeover_stream(), 2) == 1) {
        plan_within(sim, leader, PAUSE, within);
    }

    while (extra_steps-- > 0) { /* Each is RESTART, CAMPAIGN or TRANSFER. */
        plan_within(sim, leader, RESTART + (enum step)raft_sim_below(sim, takeover_stream(), 3),
                    within);
    }
}

void raft_sim_inject_takeover_step(struct raft_sim *sim, uint64_t epoch)
{
    raft_id leader = (raft_id)(epoch >> STEP_BITS);
    raft_time timeout = sim->options.election_timeout;
    switch ((enum step)(epoch & ((1U << STEP_BITS) - 1))) {
    case CUT:
        raft_sim_inject_cut_off(sim, leader,
                                raft_sim_draw(sim, takeover_stream(), timeout / 2, 8 * timeout));
        break;
    case DELAY_EACH_SENDER:
        delay_each_sender(sim, leader);
        break;
    case PAUSE:
        raft_sim_inject_pause(sim, RAFT_SIM_FAULT_PAUSE, leader,
                              raft_sim_draw(sim, takeover_stream(), timeout / 2, 4 * timeout));
        break;
    case RESTART:
        restart_other(sim, leader);
        break;
    case CAMPAIGN:
        raft_sim_campaign(sim, raft_sim_inject_target(sim, RAFT_SIM_FAULT_TAKEOVER));
        break;
    case TRANSFER:
        (void)raft_sim_transfer(sim, leader, 0); /* The leader chooses to whom, and may refuse. */
        break;
    case DELAY_OUTGOING:
        delay_links(sim, leader, true);
        break;
    case DELAY_INCOMING:
        delay_links(sim, leader, false);
        break;
    case CAMPAIGN_NEXT: /* the node with the next id after the leader's */
        raft_sim_campaign(sim, 1 + leader % sim->started_max);
        break;
    }
}

static void plan_within(struct raft_sim *sim, raft_id leader, enum step step, raft_time within)
{
    plan_after(sim, leader, step, raft_sim_draw(sim, takeover_stream(), 0, within));
}

static void plan_after(struct raft_sim *sim, raft_id leader, enum step step, raft_time after)
{
    raft_sim_schedule(sim, sim->now + after, RAFT_SIM_EVENT_FAULT, RAFT_SIM_FAULT_TAKEOVER,
                      (uint64_t)leader << STEP_BITS | (uint64_t)step);
}

/* Delays what each of the others sends to the leader, each by another time. */
static void delay_each_sender(struct raft_sim *sim, raft_id leader)
{
    raft_time timeout = sim->options.election_timeout;
    for (raft_id id = 1; id <= sim->options.nodes; id++) {
        raft_time late = raft_sim_draw(sim, takeover_stream(), 0, 4 * timeout);
        raft_sim_link_clog(sim, id, leader, sim->now + late);
    }

    raft_sim_trace(sim, RAFT_SIM_WORLD, leader, "hears others late");
}

/* Restarts another node before the others can notice. */
static void restart_other(struct raft_sim *sim, raft_id leader)
{
    raft_id id = (raft_id)(1 + raft_sim_below(sim, takeover_stream(), sim->started_max));
    raft_time downtime =
        raft_sim_draw(sim, takeover_stream(), 1, sim->options.election_timeout / 8);
    if (id == leader || raft_sim_node(sim, id) == nullptr) {
        return;
    }

    raft_sim_crash(sim, id, UINT32_MAX); /* The disk keeps all unfinished writes. */
    raft_sim_schedule_end(sim, sim->now + downtime, id, RAFT_SIM_FAULT_CRASH);
}

/* Tests leases. Pauses all others for less than an election timeout. Then they answer what the
 * leader has sent meanwhile, all links of the leader are delayed, and one of them campaigns. A node
 * with a bug measures its promise not to vote from before the pause, and votes too early. */
static void stall_followers(struct raft_sim *sim, raft_id leader)
{
    raft_time timeout = sim->options.election_timeout;
    raft_time pause = raft_sim_draw(sim, stall_stream(), timeout * 3 / 4, timeout * 7 / 8);
    raft_time mute_after = pause - raft_sim_draw(sim, stall_stream(), 0, timeout / 8);

    for (raft_id id = 1; id <= sim->options.nodes; id++) {
        if (id != leader) {
            raft_sim_inject_pause(sim, RAFT_SIM_FAULT_PAUSE, id, pause);
        }
    }

    plan_after(sim, leader, DELAY_OUTGOING, mute_after);
    plan_after(sim, leader, DELAY_INCOMING, pause + 2 * sim->options.delay_max);

    for (uint32_t i = 0; i < STALL_CAMPAIGNS; i++) {
        plan_after(sim, leader, CAMPAIGN_NEXT,
                   pause + raft_sim_draw(sim, stall_stream(), timeout / 8, timeout / 2));
    }
}

/* Delays what the leader sends, or what the others send to it. */
static void delay_links(struct raft_sim *sim, raft_id leader, bool is_outgoing)
{
    raft_time until = sim->now + 2 * sim->options.election_timeout;
    for (raft_id id = 1; id <= sim->options.nodes; id++) {
        raft_sim_link_clog(sim, is_outgoing ? leader : id, is_outgoing ? id : leader, until);
    }

    raft_sim_trace(sim, RAFT_SIM_WORLD, leader,
                   is_outgoing ? "is heard late" : "hears others late");
}
