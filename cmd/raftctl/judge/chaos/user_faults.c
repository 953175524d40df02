/* SPDX-License-Identifier: MIT
 *
 * Finds the faults that this run has not made. The view shows them at the start and at the end of a
 * test, and the events show those in between. A fault is "severe" if it can explain a standstill of
 * a correct cluster, and otherwise "mild".
 */
#include "chaos/user_faults.h"

#include <inttypes.h>

#include "chaos/events.h"
#include "chaos/needed.h"
#include "faults/clocks.h"
#include "faults/disks.h"
#include "shm/event_text.h"

static bool is_halted(uint64_t process)
{
    return process == RAFT_SHM_PROCESS_PAUSED || process == RAFT_SHM_PROCESS_STOPPING ||
           process == RAFT_SHM_PROCESS_DOWN;
}

static bool find_node(const struct chaos *chaos, char *text)
{
    const struct raft_view *view = chaos->call->view;
    for (uint32_t i = 0; i < view->nodes_count; i++) {
        /* A node that takes no part in the run is no fault while the others are a quorum. */
        const struct raft_view_node *node = &view->nodes[i];
        if (chaos_node_bit(chaos, node->id) == 0 && view->has_quorum) {
            continue;
        }

        if (node->frozen) {
            append(text, CHAOS_USER_FAULT_BYTES, CHAOS_FROZEN, node->id);
            return true;
        }
        if (is_halted(node->process) &&
            (chaos_find_halted(chaos) & chaos_node_bit(chaos, node->id)) == 0) {
            append(text, CHAOS_USER_FAULT_BYTES,
                   "n%u is %s, which this run did not cause%s (undo that with raftctl %s n%u)",
                   node->id, raft_shm_process_name(node->process),
                   view->has_quorum ? "" : ", and there is no quorum",
                   node->process == RAFT_SHM_PROCESS_PAUSED ? "resume" : "start", node->id);
            return true;
        }
    }
    return false;
}

static bool loses_most(const struct raft_link *link)
{
    const uint32_t *quality = link->quality;
    return quality[RAFT_LINK_LOSS] + quality[RAFT_LINK_CORRUPT] >= RAFT_LINK_SHARE_MAX / 2;
}

/* A correct cluster may stand still if half of the messages are lost, or if a request and its reply
 * may take half an election timeout. */
static bool is_severe(const struct raft_view *view, const struct raft_link *link)
{
    return loses_most(link) || 4 * raft_link_longest_time(link) > view->cluster.election_timeout;
}

/* A correct Raft must work on its normal links, unless they allow no election at all. */
static bool find_hopeless_link(const struct raft_view *view, char *text)
{
    for (uint32_t i = 0; i < view->nodes_count * view->nodes_count; i++) {
        const struct raft_view_node *from = &view->nodes[i / view->nodes_count];
        const struct raft_view_node *to = &view->nodes[i % view->nodes_count];
        const struct raft_link there = raft_topology_between(&view->topology, from->slot, to->slot);
        const struct raft_link back = raft_topology_between(&view->topology, to->slot, from->slot);

        raft_time round_trip = raft_link_round_trip(&there, &back);
        bool is_slow =
            raft_link_longest_delay(&there) > 0 && round_trip >= view->cluster.election_timeout;
        if (!is_slow && !loses_most(&there)) {
            continue;
        }

        char quality[RAFT_LINK_TEXT];
        raft_link_text(&there, quality, sizeof quality);
        append(text, CHAOS_USER_FAULT_BYTES,
               "the link n%u>n%u has %s in the cluster file's network, which can prevent elections",
               from->id, to->id, quality);
        return true;
    }
    return false;
}

static bool find_link(const struct chaos *chaos, enum chaos_fault_filter filter, char *text)
{
    const struct raft_view *view = chaos->call->view;
    const struct raft_target *nodes = &chaos->before.nodes;

    /* The fault of the present situation is removed from a copy, so that it does not count. */
    struct raft_faults faults = view->faults;
    if (chaos->own_fault != 0) {
        (void)raft_faults_heal(&faults, chaos->own_fault, 0); /* It may have ended already. */
    }

    for (uint32_t i = 0; i < nodes->count * nodes->count; i++) {
        raft_id from = nodes->ids[i / nodes->count];
        raft_id to = nodes->ids[i % nodes->count];
        struct raft_link link;
        bool is_cut = raft_faults_is_cut(&faults, view->now, from, to);
        if (!is_cut && !raft_faults_link(&faults, view->now, from, to, &link)) {
            continue;
        }

        bool can_stall = is_cut || is_severe(view, &link);
        if (!can_stall && filter == CHAOS_SEVERE_FAULTS) {
            continue;
        }

        char quality[RAFT_LINK_TEXT] = "";
        if (!is_cut) {
            raft_link_text(&link, quality, sizeof quality);
        }
        append(text, CHAOS_USER_FAULT_BYTES,
               "the link n%u>n%u %s%s, which this run did not cause%s (raftctl heal removes all "
               "faults)",
               from, to, is_cut ? "is cut" : "has ", quality,
               can_stall ? ", so the cluster is not healed" : "");
        return true;
    }
    return find_hopeless_link(view, text);
}

/* Whether a cluster must work although this breakpoint acts. The delays of the slowest link and of
 * all breakpoints may add up, and that of a removed breakpoint is not known. */
static bool is_mild_breakpoint(const struct chaos *chaos, uint64_t id, uint32_t action)
{
    const struct raft_view *view = chaos->call->view;
    const struct raft_target *nodes = &chaos->before.nodes;
    raft_time delay = 0;
    bool is_known = false;

    for (uint32_t i = 0; i < nodes->count * nodes->count; i++) {
        struct raft_link link;
        bool is_shaped =
            raft_view_link(view, nodes->ids[i / nodes->count], nodes->ids[i % nodes->count], &link);
        if (is_shaped && raft_link_longest_time(&link) > delay) {
            delay = raft_link_longest_time(&link);
        }
    }

    for (uint32_t i = 0; i < RAFT_BREAKS_MAX; i++) {
        const struct raft_break *one = &view->breaks.list[i];
        if (one->id != 0 && one->action == RAFT_BREAK_DELAY) {
            delay += one->delay_us;
            is_known |= one->id == id;
        }
    }

    /* A mark or a duplicate holds nothing back. A delay has the same limit as in is_severe(). */
    return action == RAFT_BREAK_MARK || action == RAFT_BREAK_DUPLICATE ||
           (is_known && delay <= view->cluster.election_timeout / 4);
}

/* Only a held or delayed message outlasts its hit. find_event() finds the hits during the test. */
static bool holds_messages(const struct chaos *chaos, const struct raft_break *one, uint64_t hits)
{
    if (one->action != RAFT_BREAK_HOLD && one->action != RAFT_BREAK_DELAY) {
        return false;
    }
    return hits > one->skip && !is_mild_breakpoint(chaos, one->id, one->action);
}

static bool find_breakpoint(const struct chaos *chaos, enum chaos_fault_filter filter, char *text)
{
    const struct raft_view *view = chaos->call->view;
    for (uint32_t i = 0; i < RAFT_BREAKS_MAX; i++) {
        const struct raft_break *one = &view->breaks.list[i];
        bool is_used_up = one->count != 0 && view->hits[i] >= one->skip + one->count;
        if (one->id == 0 || one->action == RAFT_BREAK_MARK || is_used_up) {
            continue;
        }

        bool can_stall = holds_messages(chaos, one, view->hits[i]);
        if (can_stall || filter == CHAOS_ALL_FAULTS) {
            append(text, CHAOS_USER_FAULT_BYTES,
                   "the breakpoint b%" PRIu64 " %s (%.*s)%s (raftctl break rm b%" PRIu64
                   " removes it)",
                   one->id, can_stall ? "acts" : "is set", RAFT_BREAK_TEXT, one->text,
                   can_stall ? ", so the cluster is not healed" : "", one->id);
            return true;
        }
    }
    return false;
}

static bool find_disk(const struct chaos *chaos, char *text)
{
    const struct raft_view *view = chaos->call->view;
    for (uint32_t i = 0; i < view->nodes_count && text[0] == 0; i++) {
        struct raft_disk_fault fault;
        if (raft_faults_disk(&view->faults, view->now, view->nodes[i].slot, &fault)) {
            append(text, CHAOS_USER_FAULT_BYTES,
                   "the disk of n%u has a fault that this run did not inject (raftctl heal removes "
                   "all faults)",
                   view->nodes[i].id);
        }
    }
    return text[0] != 0;
}

static bool find_clock(const struct chaos *chaos, char *text)
{
    const struct raft_view *view = chaos->call->view;
    uint64_t slots = raft_faults_clock_slots(&view->faults);
    for (uint32_t i = 0; i < view->nodes_count; i++) {
        if ((slots >> view->nodes[i].slot & 1) != 0) {
            append(text, CHAOS_USER_FAULT_BYTES,
                   "the clock of n%u has a fault that this run did not inject (raftctl heal "
                   "removes all faults)",
                   view->nodes[i].id);
            return true;
        }
    }
    return false;
}

bool chaos_user_faults_find(const struct chaos *chaos, enum chaos_fault_filter filter, char *text)
{
    text[0] = 0;
    return find_node(chaos, text) || find_link(chaos, filter, text) || find_disk(chaos, text) ||
           find_clock(chaos, text) || find_breakpoint(chaos, filter, text) ||
           chaos_needed_find_user_fault(chaos, text);
}

/* Events do not have the quality of a link, so a fault that has ended is not known to be mild. */
static bool is_mild(const struct raft_view *view, uint64_t id)
{
    for (uint32_t i = 0; i < RAFT_FAULTS_MAX; i++) {
        const struct raft_fault *fault = &view->faults.list[i];
        if (fault->id == id) {
            return raft_link_is_shaped(&fault->link) && !is_severe(view, &fault->link);
        }
    }
    return false;
}

static bool may_stall(const struct chaos *chaos, const struct raft_shm_event *event)
{
    if (event->type == RAFT_SHM_EVENT_PROCESS) {
        return is_halted(event->process.state) && chaos_node_bit(chaos, event->node) != 0;
    }
    if (event->type == RAFT_SHM_EVENT_FAULT) {
        return event->fault.is_made && !event->fault.is_of_clients &&
               !is_mild(chaos->call->view, event->fault.id);
    }
    if (event->type == RAFT_SHM_EVENT_BREAK) {
        return event->node != 0 &&
               !is_mild_breakpoint(chaos, event->breakpoint.id, event->data.action);
    }
    return event->type == RAFT_SHM_EVENT_FREEZE && event->freeze.state == RAFT_SHM_FROZEN;
}

/* Describes the first fault that was made during the test and may explain a standstill. */
static bool find_event(const struct chaos *chaos, struct raft_archive *record, char *text)
{
    struct raft_shm_event event;
    while (chaos_record_next(record, &event)) {
        if (!may_stall(chaos, &event)) {
            continue;
        }

        if (event.type == RAFT_SHM_EVENT_PROCESS) {
            (void)snprintf(text, CHAOS_USER_FAULT_BYTES, "n%u was %s", event.node,
                           raft_shm_process_name((uint32_t)event.process.state));
        } else {
            raft_shm_event_text(&event, text, CHAOS_USER_FAULT_BYTES);
        }
        return true;
    }
    return false;
}

bool chaos_user_faults_find_event(const struct chaos *chaos, char *text)
{
    struct raft_archive *record = chaos_record_open(chaos, chaos->test_seq);
    bool is_found = find_event(chaos, record, text);
    raft_archive_close(&record);
    return is_found;
}

void chaos_user_faults_begin(struct chaos *chaos)
{
    call_refresh(chaos->call);
    chaos->test_seq = chaos->call->view->seq;

    /* A mild fault excuses nothing, but a pass names it. */
    chaos->is_excused = chaos_user_faults_find(chaos, CHAOS_SEVERE_FAULTS, chaos->user_fault);
    if (!chaos->is_excused) {
        (void)find_link(chaos, CHAOS_ALL_FAULTS, chaos->user_fault);
    }
}

int chaos_user_faults_judge(const struct chaos *chaos)
{
    static const char disturbed[] =
        "INCONCLUSIVE: a user or another chaos run interfered with the test";
    char text[CHAOS_USER_FAULT_BYTES];
    if (chaos_user_faults_find(chaos, CHAOS_SEVERE_FAULTS, text)) {
        return complain(chaos->call, EXIT_INCONCLUSIVE, "INCONCLUSIVE: %s", text);
    }
    if (chaos_user_faults_find_event(chaos, text)) {
        return complain(chaos->call, EXIT_INCONCLUSIVE, "%s. During the test: %s", disturbed, text);
    }
    if (chaos->is_excused) {
        return complain(chaos->call, EXIT_INCONCLUSIVE, "%s. When the test started: %s", disturbed,
                        chaos->user_fault);
    }

    if (find_link(chaos, CHAOS_ALL_FAULTS, text)) {
        say(chaos->call, "%s. A cluster is expected to tolerate such a link", text);
    }
    return EXIT_NOT_LIVE;
}
