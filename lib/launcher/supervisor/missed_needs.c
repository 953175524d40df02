/* SPDX-License-Identifier: MIT */
/* Compares faults with the nodes that each node has dialled (shm/clients.h). */
#include "supervisor/missed_needs.h"

#include <inttypes.h>
#include <string.h>

#include "base/text.h"
#include "faults/kinds.h"
#include "notes/missed.h"
#include "shm/clients.h"
#include "supervisor/missed_clients.h"
#include "view/clients.h"
#include "view/needs.h"

/* The slots in the status table of an application. */
struct ends {
    const struct raft_shm *shm;
    const raft_id *ids;
    uint64_t own;
    uint64_t clients;
    struct raft_fault_clients needed;
    bool has_unseen_traffic; /* of an own node */
};

static struct ends read_ends(const struct raft_shm *shm, const raft_id ids[RAFT_NODES_MAX])
{
    struct raft_fault_clients clients;
    raft_shm_clients_read(shm, &clients);

    struct ends ends = {.shm = shm, .ids = ids};
    ends.needed = raft_fault_clients_take_needed(&clients);
    ends.clients = clients.slots;

    for (uint32_t slot = 0; slot < RAFT_NODES_MAX && ends.needed.slots != 0; slot++) {
        if (ids[slot] == 0) {
            continue;
        }

        struct raft_note_missed note;
        raft_note_missed_read(shm, slot, &note);
        ends.own |= UINT64_C(1) << slot;
        ends.has_unseen_traffic |= raft_note_missed_find(&note, RAFT_NOTE_NO_RELAY) != nullptr ||
                                   raft_note_missed_find(&note, RAFT_NOTE_BYPASS) != nullptr;
    }
    return ends;
}

static uint64_t find_dialled(const struct ends *ends, uint32_t slot, uint64_t since_fault)
{
    return raft_shm_client_contacted(ends->shm, slot, ends->ids, RAFT_SHM_CONTACT_TCP, since_fault);
}

/* Returns the nodes that this one has used. Of a needed cluster in which it was idle during the
 * fault, those count that it has used before. */
static uint64_t find_used(const struct raft_spec *spec, const struct ends *ends, uint32_t slot,
                          uint64_t fault)
{
    uint64_t used = find_dialled(ends, slot, 0);
    uint64_t during = find_dialled(ends, slot, fault);

    for (uint32_t need = 0; need < spec->needs_count; need++) {
        uint64_t members = raft_view_find_need_slots(&ends->needed, spec->needs[need].name);
        if ((during & members) != 0) {
            used &= during | ~members;
        }
    }
    return used;
}

void raft_missed_needs_check(struct raft_supervisor *supervisor, const struct raft_fault *fault,
                             const raft_id ids[RAFT_NODES_MAX])
{
    const struct ends ends = read_ends(supervisor->shm, ids);
    uint64_t slots = raft_fault_slots(fault);
    if (ends.needed.slots == 0 || ends.has_unseen_traffic ||
        raft_fault_scope_stored(fault->kind) != RAFT_FAULT_OF_LINKS) {
        return;
    }

    for (uint64_t left = slots & ends.needed.slots; left != 0; left &= left - 1) {
        uint32_t slot = (uint32_t)__builtin_ctzll(left);
        if ((raft_missed_find_affected(fault, slot) & ends.own) != 0) {
            raft_shm_needed_note_broken(ends.shm, slot);
        }
    }

    /* Clients have their own check, and the nodes of a needed cluster use all their links. */
    if ((slots & ends.clients) != 0 || raft_fault_has_link_without(fault, ends.own)) {
        return;
    }

    uint64_t members = 0; /* that the affected own nodes use */
    for (uint64_t left = slots; left != 0; left &= left - 1) {
        uint32_t slot = (uint32_t)__builtin_ctzll(left);
        uint64_t used = find_used(&supervisor->spec, &ends, slot, fault->id);
        if ((used & raft_missed_find_affected(fault, slot)) != 0) {
            return;
        }
        members |= used & ends.needed.slots;
    }

    char text[RAFT_SHM_DETAIL];
    raft_text_format(text, sizeof text,
                     "f%" PRIu64 " had no effect, because the application did not use its links",
                     fault->id);
    if (members != 0) {
        raft_text_append(text, sizeof text, "; the affected nodes used %s",
                         raft_view_name_slots(ids, &ends.needed, members).text);
    }
    raft_missed_note_no_effect(supervisor, fault->id, text);
}

void raft_missed_needs_check_reached(struct raft_supervisor *supervisor)
{
    const struct ends ends = read_ends(supervisor->shm, supervisor->faults.ids);
    if (ends.has_unseen_traffic) {
        return;
    }

    uint64_t reached = 0;
    for (uint64_t left = ends.own; left != 0; left &= left - 1) {
        reached |= find_dialled(&ends, (uint32_t)__builtin_ctzll(left), 0);
    }

    uint64_t broken = 0;
    for (uint64_t left = ends.needed.slots; left != 0; left &= left - 1) {
        if (raft_shm_needed_was_broken(ends.shm, (uint32_t)__builtin_ctzll(left))) {
            broken |= left & -left;
        }
    }

    for (uint32_t need = 0; need < supervisor->spec.needs_count; need++) {
        const char *name = supervisor->spec.needs[need].name;
        uint64_t members = raft_view_find_need_slots(&ends.needed, name);
        if ((members & broken) == 0 || (members & reached) != 0) {
            continue;
        }

        char text[RAFT_SHM_DETAIL];
        raft_text_format(text, sizeof text,
                         "no node of the application has ever tried to connect to %s, so the "
                         "faults of %s had no effect. Pass {%s.hosts} or {%s.addresses} to the "
                         "application in its recipe",
                         name, name, name, name);
        raft_missed_warn(supervisor, text);
    }
}
