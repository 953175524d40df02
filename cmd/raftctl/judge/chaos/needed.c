/* SPDX-License-Identifier: MIT */
/* Halts, revives and watches the nodes of the clusters that an application needs. */
#include "chaos/needed.h"

#include <inttypes.h>
#include <stdlib.h>

#include "base/assert.h"
#include "chaos/act.h"
#include "project/needs.h"

enum { LINE_BYTES = 512 };

struct chaos_needed {
    struct needed_clusters needs;
    struct call *calls[RAFT_SPEC_NEEDS_MAX];
    uint64_t nodes; /* all of them */
    struct {
        uint32_t need;
        raft_id id;
        uint64_t until_ms; /* when it runs again, if the run has halted it */
        bool is_killed;    /* else it is paused */
    } slots[RAFT_NODES_MAX];
};

static const struct raft_view_node *find_node(const struct chaos_needed *needed, uint32_t slot)
{
    if ((needed->nodes >> slot & 1) == 0) {
        return nullptr;
    }

    return raft_view_find(needed->calls[needed->slots[slot].need]->view, needed->slots[slot].id);
}

static void add_nodes(struct chaos *chaos, uint32_t need)
{
    struct chaos_needed *needed = chaos->needed;
    const struct raft_view *view = needed->calls[need]->view;

    for (uint32_t i = 0; i < view->nodes_count; i++) {
        const struct raft_view_node *node = &view->nodes[i];
        uint32_t slot = needs_find_slot(chaos->call->view, needed->needs.list[need].name, node->id);
        if (slot == RAFT_NODES_MAX) {
            continue;
        }

        needed->nodes |= UINT64_C(1) << slot;
        needed->slots[slot].need = need;
        needed->slots[slot].id = node->id;
        chaos->plan.needed |= (uint64_t)(node->process == RAFT_SHM_PROCESS_UP) << slot;
    }
}

void chaos_needed_begin(struct chaos *chaos)
{
    if (raft_view_has_votes(chaos->call->view)) {
        return;
    }

    struct chaos_needed *needed = raft_calloc(1, sizeof *needed);
    needed->needs = needs_list(chaos->call);
    chaos->needed = needed;

    for (uint32_t i = 0; i < needed->needs.count; i++) {
        needed->calls[i] = needs_call(chaos->call, &needed->needs.list[i]);
        must(call_open(needed->calls[i], false));
        add_nodes(chaos, i);
    }
}

void chaos_needed_end(struct chaos *chaos)
{
    for (uint32_t i = 0; chaos->needed != nullptr && i < chaos->needed->needs.count; i++) {
        needs_close(&chaos->needed->calls[i]);
    }

    free(chaos->needed);
    chaos->needed = nullptr;
}

void chaos_needed_name(const struct chaos *chaos, uint64_t nodes, char *target, size_t bytes)
{
    const struct chaos_needed *needed = chaos->needed;
    for (uint32_t slot = 0; needed != nullptr && slot < RAFT_NODES_MAX; slot++) {
        if (((nodes & needed->nodes) >> slot & 1) != 0) {
            raft_text_join(target, bytes, ",", "%s/n%u",
                           needed->needs.list[needed->slots[slot].need].name,
                           needed->slots[slot].id);
        }
    }
}

int chaos_needed_watch(struct chaos *chaos)
{
    struct chaos_needed *needed = chaos->needed;
    if (needed == nullptr) {
        return EXIT_DONE;
    }

    for (uint32_t i = 0; i < needed->needs.count; i++) {
        call_refresh(needed->calls[i]);
        if (!view_runs(needed->calls[i]->view)) {
            return call_stopped(needed->calls[i]);
        }
    }

    return EXIT_DONE;
}

uint64_t chaos_needed_find_site(const struct chaos *chaos, raft_id id)
{
    uint64_t nodes = 0;
    for (uint32_t slot = 0; chaos->needed != nullptr && slot < RAFT_NODES_MAX; slot++) {
        nodes |= (uint64_t)(chaos->needed->slots[slot].id == id) << slot;
    }

    return nodes;
}

uint64_t chaos_needed_claim(struct chaos *chaos, uint64_t nodes)
{
    uint64_t claimed = 0;
    nodes &= chaos->plan.needed & ~chaos->own.needed;

    for (uint32_t slot = 0; slot < RAFT_NODES_MAX; slot++) {
        const struct raft_view_node *node =
            (nodes >> slot & 1) != 0 ? find_node(chaos->needed, slot) : nullptr;
        if (node != nullptr && node->process == RAFT_SHM_PROCESS_UP) {
            chaos->needed->slots[slot].until_ms = chaos_now_ms(chaos) + chaos->next.for_ms;
            chaos->needed->slots[slot].is_killed = chaos->next.kind != RAFT_FAULT_PAUSE;
            claimed |= UINT64_C(1) << slot;
        }
    }

    chaos->own.needed |= claimed;
    return claimed;
}

static int revive(struct chaos *chaos, bool is_all, bool is_killed)
{
    uint64_t due = 0;
    for (uint32_t slot = 0; slot < RAFT_NODES_MAX; slot++) {
        if ((chaos->own.needed >> slot & 1) != 0 &&
            chaos->needed->slots[slot].is_killed == is_killed &&
            (is_all || chaos->needed->slots[slot].until_ms <= chaos_now_ms(chaos))) {
            due |= UINT64_C(1) << slot;
        }
    }
    if (due == 0) {
        return EXIT_DONE;
    }

    char target[LINE_BYTES] = "";
    chaos_needed_name(chaos, due, target, sizeof target);

    int code = chaos_act(chaos, "%s %s", is_killed ? "start" : "resume", target);
    if (chaos_goes_on(chaos, code)) {
        chaos->own.needed &= ~due;
        undo_guard_update(chaos->guard_file, &chaos->own);
    }
    return code;
}

int chaos_needed_revive(struct chaos *chaos, bool is_all)
{
    int code = revive(chaos, is_all, false);
    return code == EXIT_DONE ? revive(chaos, is_all, true) : code;
}

bool chaos_needed_find_user_fault(const struct chaos *chaos, char text[CHAOS_USER_FAULT_BYTES])
{
    const struct chaos_needed *needed = chaos->needed;
    if (needed == nullptr) {
        return false;
    }

    for (uint32_t i = 0; i < needed->needs.count; i++) {
        call_refresh(needed->calls[i]);
    }

    for (uint32_t slot = 0; slot < RAFT_NODES_MAX; slot++) {
        const struct raft_view_node *node = find_node(needed, slot);
        if (node != nullptr && chaos_is_halted_member(node) &&
            (chaos->own.needed >> slot & 1) == 0) {
            chaos_needed_name(chaos, UINT64_C(1) << slot, text, CHAOS_USER_FAULT_BYTES);
            append(text, CHAOS_USER_FAULT_BYTES, " is %s, which this run did not cause",
                   raft_shm_process_name(node->process));
            return true;
        }
    }

    for (uint32_t i = 0; i < RAFT_FAULTS_MAX; i++) {
        const struct raft_fault *fault = &chaos->call->view->faults.list[i];
        if (fault->id != 0 && (raft_fault_slots(fault) & needed->nodes) != 0 &&
            !undo_has_fault(chaos->call, &chaos->own, fault)) {
            append(text, CHAOS_USER_FAULT_BYTES,
                   "a needed cluster has the fault f%" PRIu64
                   ", which this run did not inject (raftctl heal removes all faults)",
                   fault->id);
            return true;
        }
    }

    return false;
}
