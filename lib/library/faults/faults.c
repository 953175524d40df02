/* SPDX-License-Identifier: MIT */
/* Adds, heals and expires network faults, and looks up the fault of a link. The masks `used` and
 * `shaping` have a bit for each position in the list. A shaping fault makes links slow or lossy,
 * or is one of disks or clocks (disks.h, clocks.h); any other one cuts them. */
#include "faults/faults.h"

#include <stdio.h>
#include <string.h>

#include "faults/aim.h"
#include "faults/clients.h"
#include "faults/line.h"

static_assert(RAFT_FAULTS_MAX <= 64, "used has a bit for each");

static bool is_active(const struct raft_fault *fault, raft_time now)
{
    return fault->id != 0 && (fault->until == 0 || now < fault->until);
}

uint32_t raft_faults_slot(const struct raft_faults *faults, raft_id id)
{
    for (uint32_t slot = 0; id != 0 && slot < RAFT_NODES_MAX; slot++) {
        if (faults->ids[slot] == id) {
            return slot;
        }
    }
    return RAFT_NODES_MAX;
}

static void remove_fault(struct raft_faults *faults, uint32_t position)
{
    memset(&faults->list[position], 0, sizeof faults->list[position]);
    faults->used &= ~(UINT64_C(1) << position);
    faults->shaping &= ~(UINT64_C(1) << position);
}

void raft_faults_init(struct raft_faults *faults)
{
    memset(faults, 0, sizeof *faults);
    faults->next_id = 1;
}

/* *positions has a bit for each entry of faults->list to search. Returns the first active fault on
 * the link from slots[0] to slots[1], or nullptr. Clears the bits of the faults before it. */
static const struct raft_fault *find_on_link(const struct raft_faults *faults, raft_time now,
                                             const uint32_t slots[2], uint64_t *positions)
{
    for (; *positions != 0; *positions &= *positions - 1) {
        const struct raft_fault *fault = &faults->list[__builtin_ctzll(*positions)];
        if (is_active(fault, now) && ((fault->row[slots[0]] >> slots[1]) & 1) != 0) {
            return fault;
        }
    }
    return nullptr;
}

/* Sets slots[0] for `from` and slots[1] for `to`. False: they are not two known nodes. */
static bool find_slots(const struct raft_faults *faults, raft_id from, raft_id to,
                       uint32_t slots[2])
{
    slots[0] = raft_faults_slot(faults, from);
    slots[1] = raft_faults_slot(faults, to);
    return slots[0] != RAFT_NODES_MAX && slots[1] != RAFT_NODES_MAX && slots[0] != slots[1];
}

bool raft_faults_is_cut(const struct raft_faults *faults, raft_time now, raft_id from, raft_id to)
{
    uint64_t positions = faults->used & ~faults->shaping;
    uint32_t slots[2];
    return positions != 0 && find_slots(faults, from, to, slots) &&
           find_on_link(faults, now, slots, &positions) != nullptr;
}

uint64_t raft_faults_on_link(const struct raft_faults *faults, raft_time now, uint32_t from,
                             uint32_t to)
{
    uint64_t found = 0;
    for (uint64_t left = faults->used;
         find_on_link(faults, now, (uint32_t[]){from, to}, &left) != nullptr; left &= left - 1) {
        found |= UINT64_C(1) << __builtin_ctzll(left);
    }
    return found;
}

struct raft_link raft_faults_combine(const struct raft_faults *faults, uint64_t positions)
{
    struct raft_link link = {.quality = {0}};
    for (; positions != 0; positions &= positions - 1) {
        raft_link_combine(&link, &faults->list[__builtin_ctzll(positions)].link);
    }
    return link;
}

bool raft_faults_link(const struct raft_faults *faults, raft_time now, raft_id from, raft_id to,
                      struct raft_link *link)
{
    uint64_t positions = faults->used & faults->shaping;
    uint32_t slots[2];

    *link = (struct raft_link){.quality = {0}};
    if (positions == 0 || !find_slots(faults, from, to, slots)) {
        return false;
    }

    positions &= raft_faults_on_link(faults, now, slots[0], slots[1]);
    *link = raft_faults_combine(faults, positions);
    return raft_link_is_shaped(link);
}

void raft_fault_text(const struct raft_fault *fault, char *text, size_t bytes)
{
    char effect[RAFT_LINK_TEXT];
    raft_fault_effect_text(&fault->link, &fault->clock, effect, sizeof effect);
    (void)snprintf(text, bytes, "%.*s%s%s", RAFT_FAULT_TEXT, fault->target,
                   effect[0] != '\0' ? " " : "", effect); /* RAFT_FAULT_LINE bytes are enough. */
}

static bool cuts_links(const struct raft_fault *fault)
{
    switch (raft_fault_scope_stored(fault->kind)) {
    case RAFT_FAULT_OF_LINKS:
        return !raft_link_is_shaped(&fault->link);
    case RAFT_FAULT_OF_DISKS:
    case RAFT_FAULT_OF_CLOCKS:
    case RAFT_FAULT_OF_PROCESSES:
        break;
    }
    return false;
}

enum raft_error raft_faults_add(struct raft_faults *faults, const struct raft_fault *fault,
                                bool replace, uint64_t *id)
{
    struct raft_fault added = *fault; /* a copy: `fault` may be one that is removed below */

    for (uint64_t cuts = faults->used & ~faults->shaping; replace && cuts != 0; cuts &= cuts - 1) {
        remove_fault(faults, (uint32_t)__builtin_ctzll(cuts));
    }

    for (uint32_t i = 0; i < RAFT_FAULTS_MAX; i++) {
        if (faults->list[i].id != 0) {
            continue;
        }

        added.id = faults->next_id++;
        added.kind[RAFT_FAULT_KIND - 1] = '\0';
        added.target[RAFT_FAULT_TEXT - 1] = '\0';
        added.rule[RAFT_FAULT_TEXT - 1] = '\0';

        faults->list[i] = added;
        faults->used |= UINT64_C(1) << i;

        /* Lookups of cuts and of qualities each search only their own faults. */
        if (!cuts_links(&added)) {
            faults->shaping |= UINT64_C(1) << i;
        }

        *id = added.id;
        return RAFT_OK;
    }

    return RAFT_LIMIT;
}

uint32_t raft_faults_heal(struct raft_faults *faults, uint64_t id, uint64_t mask)
{
    uint64_t positions = mask != 0 ? raft_faults_aim(faults, mask).aimed : UINT64_MAX;
    uint32_t healed = 0;
    for (uint32_t i = 0; i < RAFT_FAULTS_MAX; i++) {
        struct raft_fault *fault = &faults->list[i];
        bool chosen = id != 0 ? fault->id == id : (positions >> i & 1) != 0;
        if (fault->id != 0 && chosen) {
            remove_fault(faults, i);
            healed++;
        }
    }
    return healed;
}

uint32_t raft_faults_expire(struct raft_faults *faults, raft_time now)
{
    uint32_t expired = 0;
    for (uint32_t i = 0; i < RAFT_FAULTS_MAX; i++) {
        struct raft_fault *fault = &faults->list[i];
        if (fault->id != 0 && !is_active(fault, now)) {
            remove_fault(faults, i);
            expired++;
        }
    }
    return expired;
}
