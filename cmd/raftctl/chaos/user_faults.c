/* SPDX-License-Identifier: MIT */
/* The view shows the foreign faults at the start and the end of a test, events those between. */
#include "chaos/user_faults.h"

#include <inttypes.h>

#include "chaos/events.h"
#include "faults/disks.h"
#include "shm/event_text.h"

static bool takes_part(const struct chaos *chaos, raft_id id)
{
    bool is_found = false;
    for (uint32_t i = 0; i < chaos->before.nodes.count; i++) {
        is_found |= chaos->before.nodes.ids[i] == id;
    }
    return is_found;
}

static bool is_halted(uint64_t process)
{
    return process == RAFT_SHM_PROCESS_PAUSED || process == RAFT_SHM_PROCESS_STOPPING ||
           process == RAFT_SHM_PROCESS_DOWN;
}

/* A node that takes no part in the run is no fault while the others are a quorum. */
static bool find_node(const struct chaos *chaos, char *text)
{
    const struct raft_view *view = chaos->call->view;
    for (uint32_t i = 0; i < view->nodes_count && text[0] == 0; i++) {
        const struct raft_view_node *node = &view->nodes[i];
        bool is_needed = takes_part(chaos, node->id) || !view->has_quorum;
        if (is_needed && node->frozen) {
            append(text, CHAOS_FOREIGN_BYTES, CHAOS_FROZEN, node->id);
        } else if (is_needed && is_halted(node->process)) {
            append(text, CHAOS_FOREIGN_BYTES,
                   "n%u is %s, but not by this run%s (raftctl %s n%u lets it run)", node->id,
                   raft_shm_process_name(node->process),
                   view->has_quorum ? "" : ", and there is no quorum",
                   node->process == RAFT_SHM_PROCESS_PAUSED ? "resume" : "start", node->id);
        }
    }
    return text[0] != 0;
}

static raft_time longest_delay(const struct raft_link *link)
{
    return (raft_time)link->quality[RAFT_LINK_DELAY] + link->quality[RAFT_LINK_JITTER];
}

/* A correct cluster may stand still if half of the messages are lost, or if a request and its reply
 * may take half an election timeout. */
static bool is_severe(const struct raft_view *view, const struct raft_link *link)
{
    const uint32_t *quality = link->quality;
    return quality[RAFT_LINK_LOSS] + quality[RAFT_LINK_CORRUPT] >= RAFT_LINK_SHARE_MAX / 2 ||
           4 * longest_delay(link) > view->cluster.election_timeout;
}

/* Describes a cut or severe link; with counts_mild, a link with any fault. */
static bool find_link(const struct chaos *chaos, bool counts_mild, char *text)
{
    const struct raft_view *view = chaos->call->view;
    const struct raft_target *nodes = &chaos->before.nodes;
    for (uint32_t i = 0; i < nodes->count * nodes->count && text[0] == 0; i++) {
        raft_id from = nodes->ids[i / nodes->count];
        raft_id to = nodes->ids[i % nodes->count];
        struct raft_link link;
        char quality[RAFT_LINK_TEXT];
        bool is_cut = raft_faults_is_cut(&view->faults, view->now, from, to);
        bool is_shaped = raft_faults_link(&view->faults, view->now, from, to, &link);
        if (is_cut || (is_shaped && (counts_mild || is_severe(view, &link)))) {
            raft_link_text(&link, quality, sizeof quality);
            append(text, CHAOS_FOREIGN_BYTES,
                   "the link n%u>n%u %s%s, but not by this run%s (raftctl heal ends all faults)",
                   from, to, is_cut ? "is cut" : "has ", is_cut ? "" : quality,
                   counts_mild ? "" : ", so the cluster is not healed");
        }
    }
    return text[0] != 0;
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
        bool is_shaped = raft_faults_link(&view->faults, view->now, nodes->ids[i / nodes->count],
                                          nodes->ids[i % nodes->count], &link);
        if (is_shaped && longest_delay(&link) > delay) {
            delay = longest_delay(&link);
        }
    }
    for (uint32_t i = 0; i < RAFT_BREAKS_MAX; i++) {
        const struct raft_break *one = &view->breaks.list[i];
        if (one->id != 0 && one->action == RAFT_BREAK_DELAY) {
            delay += one->delay_us;
            is_known |= one->id == id;
        }
    }
    return action == RAFT_BREAK_MARK || action == RAFT_BREAK_DUPLICATE ||
           (is_known && delay <= view->cluster.election_timeout / 4);
}

/* Only a held or delayed message outlasts its hit. find_event() finds the hits during the test. */
static bool find_breakpoint(const struct chaos *chaos, char *text)
{
    const struct raft_view *view = chaos->call->view;
    for (uint32_t i = 0; i < RAFT_BREAKS_MAX && text[0] == 0; i++) {
        const struct raft_break *one = &view->breaks.list[i];
        if (one->id != 0 && (one->action == RAFT_BREAK_HOLD || one->action == RAFT_BREAK_DELAY) &&
            !is_mild_breakpoint(chaos, one->id, one->action) && view->hits[i] > one->skip &&
            (one->count == 0 || view->hits[i] - one->skip < one->count)) {
            append(text, CHAOS_FOREIGN_BYTES,
                   "the breakpoint b%" PRIu64 " acts (%.*s), so the cluster is not healed "
                   "(raftctl break rm b%" PRIu64 " removes it)",
                   one->id, RAFT_BREAK_TEXT, one->text, one->id);
        }
    }
    return text[0] != 0;
}

static bool find_disk(const struct chaos *chaos, char *text)
{
    const struct raft_view *view = chaos->call->view;
    for (uint32_t i = 0; i < view->nodes_count && text[0] == 0; i++) {
        struct raft_disk_fault fault;
        if (raft_faults_disk(&view->faults, view->now, view->nodes[i].slot, &fault)) {
            append(
                text, CHAOS_FOREIGN_BYTES,
                "the disk of n%u has a fault, but not by this run (raftctl heal ends all faults)",
                view->nodes[i].id);
        }
    }
    return text[0] != 0;
}

bool chaos_foreign_find_present(const struct chaos *chaos, char *text)
{
    text[0] = 0;
    return find_node(chaos, text) || find_link(chaos, false, text) || find_disk(chaos, text) ||
           find_breakpoint(chaos, text);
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

/* Describes the first fault that was made during the test and may explain a standstill. */
static bool find_event(const struct chaos *chaos, struct raft_archive *record, char *text)
{
    struct raft_shm_event event;
    while (chaos_record_next(record, &event)) {
        if (event.type == RAFT_SHM_EVENT_PROCESS && is_halted(event.process.state) &&
            takes_part(chaos, event.node)) {
            (void)snprintf(text, CHAOS_FOREIGN_BYTES, "n%u was %s", event.node,
                           raft_shm_process_name((uint32_t)event.process.state));
            return true;
        }
        if ((event.type == RAFT_SHM_EVENT_FAULT && event.fault.is_made &&
             !event.fault.is_of_clients && !is_mild(chaos->call->view, event.fault.id)) ||
            (event.type == RAFT_SHM_EVENT_FREEZE && event.freeze.state == RAFT_SHM_FROZEN) ||
            (event.type == RAFT_SHM_EVENT_BREAK && event.node != 0 &&
             !is_mild_breakpoint(chaos, event.breakpoint.id, event.data.action))) {
            raft_shm_event_text(&event, text, CHAOS_FOREIGN_BYTES);
            return true;
        }
    }
    return false;
}

bool chaos_foreign_find_event(const struct chaos *chaos, char *text)
{
    struct raft_archive *record = chaos_record_open(chaos, chaos->test_seq);
    bool is_found = find_event(chaos, record, text);
    raft_archive_close(&record);
    return is_found;
}

void chaos_foreign_begin(struct chaos *chaos)
{
    call_refresh(chaos->call);
    chaos->test_seq = chaos->call->view->seq;
    chaos->is_excused = chaos_foreign_find_present(chaos, chaos->foreign);
    (void)find_link(chaos, true, chaos->foreign); /* It writes only to an empty text. */
}

int chaos_foreign_judge(const struct chaos *chaos)
{
    char text[CHAOS_FOREIGN_BYTES];
    if (chaos_foreign_find_present(chaos, text)) {
        return complain(chaos->call, EXIT_INCONCLUSIVE, "INCONCLUSIVE: %s", text);
    }
    bool is_event = chaos_foreign_find_event(chaos, text);
    if (!is_event && !chaos->is_excused) {
        if (find_link(chaos, true, text)) {
            say(chaos->call, "%s. A cluster must work with such a link", text);
        }
        return EXIT_NOT_LIVE;
    }
    return complain(chaos->call, EXIT_INCONCLUSIVE,
                    "INCONCLUSIVE: the user or another chaos has disturbed the test. %s: %s",
                    is_event ? "During it" : "At its start", is_event ? text : chaos->foreign);
}
