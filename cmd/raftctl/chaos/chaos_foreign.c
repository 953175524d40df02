/* SPDX-License-Identifier: MIT */
/* The view shows the foreign faults at the start and the end of a test, events those between. */
#include "chaos/chaos_foreign.h"

#include <inttypes.h>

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

static bool find_link(const struct chaos *chaos, char *text)
{
    const struct raft_view *view = chaos->call->view;
    const struct raft_target *nodes = &chaos->before.nodes;
    for (uint32_t i = 0; i < nodes->count * nodes->count && text[0] == 0; i++) {
        raft_id from = nodes->ids[i / nodes->count];
        raft_id to = nodes->ids[i % nodes->count];
        struct raft_link link;
        char quality[RAFT_LINK_TEXT];
        bool is_cut = raft_faults_is_cut(&view->faults, view->now, from, to);
        if (raft_faults_link(&view->faults, view->now, from, to, &link) || is_cut) {
            raft_link_text(&link, quality, sizeof quality);
            append(text, CHAOS_FOREIGN_BYTES,
                   "the link n%u>n%u %s%s, but not by this run, so the cluster is not healed "
                   "(raftctl heal ends all faults)",
                   from, to, is_cut ? "is cut" : "has ", is_cut ? "" : quality);
        }
    }
    return text[0] != 0;
}

/* A breakpoint is a fault from its first action until its count is used up. */
static bool find_breakpoint(const struct raft_view *view, char *text)
{
    for (uint32_t i = 0; i < RAFT_BREAKS_MAX && text[0] == 0; i++) {
        const struct raft_break *one = &view->breaks.list[i];
        if (one->id != 0 && one->action != RAFT_BREAK_MARK && one->action != RAFT_BREAK_FREEZE &&
            view->hits[i] > one->skip &&
            (one->count == 0 || view->hits[i] - one->skip < one->count)) {
            append(text, CHAOS_FOREIGN_BYTES,
                   "the breakpoint b%" PRIu64 " acts (%.*s), so the cluster is not healed "
                   "(raftctl break rm b%" PRIu64 " removes it)",
                   one->id, RAFT_BREAK_TEXT, one->text, one->id);
        }
    }
    return text[0] != 0;
}

/* Describes one foreign fault of the view. text has CHAOS_FOREIGN_BYTES. */
static bool find_present(const struct chaos *chaos, char *text)
{
    text[0] = 0;
    return find_node(chaos, text) || find_link(chaos, text) ||
           find_breakpoint(chaos->call->view, text);
}

static bool is_mark(const struct raft_view *view, uint64_t id)
{
    bool is_found = false;
    for (uint32_t i = 0; i < RAFT_BREAKS_MAX; i++) {
        is_found |= view->breaks.list[i].id == id && view->breaks.list[i].action == RAFT_BREAK_MARK;
    }
    return is_found;
}

/* Describes the first foreign fault that was made during the test. */
static bool find_event(const struct chaos *chaos, char *text)
{
    struct raft_shm_cursor cursor = {.next = chaos->test_seq + 1};
    struct raft_shm_event event;
    while (raft_shm_event_next(chaos->call->shm, &cursor, &event)) {
        if (event.type == RAFT_SHM_EVENT_PROCESS && is_halted(event.a) &&
            takes_part(chaos, event.node)) {
            (void)snprintf(text, CHAOS_FOREIGN_BYTES, "n%u was %s", event.node,
                           raft_shm_process_name((uint32_t)event.a));
            return true;
        }
        if ((event.type == RAFT_SHM_EVENT_FAULT && event.b == 1) ||
            (event.type == RAFT_SHM_EVENT_FREEZE && event.a == 1) ||
            (event.type == RAFT_SHM_EVENT_BREAK && event.node != 0 &&
             !is_mark(chaos->call->view, event.a))) {
            raft_shm_event_text(&event, text, CHAOS_FOREIGN_BYTES);
            return true;
        }
    }
    return false;
}

void chaos_foreign_begin(struct chaos *chaos)
{
    call_refresh(chaos->call);
    chaos->test_seq = chaos->call->view->seq;
    (void)find_present(chaos, chaos->foreign); /* The empty text says the same. */
}

int chaos_foreign_judge(const struct chaos *chaos, int code)
{
    char text[CHAOS_FOREIGN_BYTES];
    if (find_present(chaos, text)) {
        return complain(chaos->call, EXIT_INCONCLUSIVE, "INCONCLUSIVE: %s", text);
    }
    bool is_event = find_event(chaos, text);
    if (!is_event && chaos->foreign[0] == 0) {
        return code;
    }
    return complain(chaos->call, EXIT_INCONCLUSIVE,
                    "INCONCLUSIVE: the user or another chaos has disturbed the test. %s: %s",
                    is_event ? "During it" : "At its start", is_event ? text : chaos->foreign);
}
