/* SPDX-License-Identifier: MIT */
/* Derives what a node lacks from the standings of the needed nodes, and from the cut links. */
#include "view/needs.h"

#include <string.h>

#include "base/text.h"
#include "view/contact.h"

enum raft_shm_standing raft_view_find_standing(const struct raft_view *view, raft_id id)
{
    const struct raft_view_node *node = raft_view_find(view, id);
    if (node == nullptr || !raft_view_is_up(node)) {
        return RAFT_SHM_STANDING_ABSENT;
    }

    struct raft_reach reach;
    raft_view_reach(view, &reach);
    if (!raft_reach_has_majority(&reach, id)) {
        return RAFT_SHM_STANDING_ABSENT;
    }

    /* If the roles cannot be seen, nothing shows that a leader is missing. */
    if (!raft_view_can(view, RAFT_CAN_SHOW_ROLE)) {
        return RAFT_SHM_STANDING_SERVES;
    }

    /* The view keeps a leader for an election timeout after it has lost its majority. */
    const struct raft_view_node *leader = raft_view_find(view, view->leader);
    if (leader == nullptr || !raft_reach_has_majority(&reach, leader->id)) {
        return RAFT_SHM_STANDING_LEADERLESS;
    }

    bool follows =
        raft_view_follows(leader, node) && !raft_cuts_separate(&reach.cuts, id, leader->id);
    return node == leader || follows ? RAFT_SHM_STANDING_SERVES : RAFT_SHM_STANDING_LEADERLESS;
}

/* One needed cluster, as masks of slots in the application's table. */
struct need_tally {
    char name[RAFT_FAULT_KIND];
    uint64_t slots;
    uint64_t in_majority;
    uint64_t serving;
};

/* Reads the cluster to which the node in this slot belongs. */
static struct need_tally read_need(const struct raft_shm *shm,
                                   const struct raft_fault_clients *needed, int member)
{
    struct need_tally need = {};
    size_t bytes = strcspn(needed->names[member], "/");
    raft_text_format(need.name, sizeof need.name, "%.*s", (int)bytes, needed->names[member]);

    for (uint64_t left = needed->slots; left != 0; left &= left - 1) {
        uint32_t slot = (uint32_t)__builtin_ctzll(left);
        if (strncmp(needed->names[slot], needed->names[member], bytes + 1) != 0) {
            continue;
        }

        enum raft_shm_standing standing = raft_shm_needed_standing(shm, slot);
        need.slots |= UINT64_C(1) << slot;
        if (standing != RAFT_SHM_STANDING_ABSENT) {
            need.in_majority |= UINT64_C(1) << slot;
        }
        if (standing == RAFT_SHM_STANDING_SERVES) {
            need.serving |= UINT64_C(1) << slot;
        }
    }

    return need;
}

static bool reaches_any(const struct raft_view *view, uint32_t from, uint64_t slots)
{
    for (; slots != 0; slots &= slots - 1) {
        uint32_t to = (uint32_t)__builtin_ctzll(slots);
        uint64_t faults = raft_faults_on_link(&view->faults, view->now, from, to) |
                          raft_faults_on_link(&view->faults, view->now, to, from);
        if ((faults & ~view->faults.shaping) == 0) {
            return true;
        }
    }

    return false;
}

static enum raft_shm_lack find_lack(const struct raft_view *view, const struct need_tally *need,
                                    uint32_t slot)
{
    if (need->in_majority == 0) {
        return RAFT_SHM_LACKS_MAJORITY;
    }

    if (!reaches_any(view, slot, need->in_majority)) {
        return RAFT_SHM_LACKS_LINK;
    }

    return reaches_any(view, slot, need->serving) ? RAFT_SHM_LACKS_NOTHING : RAFT_SHM_LACKS_LEADER;
}

void raft_view_read_needs(const struct raft_shm *shm, struct raft_view *view)
{
    view->needed = raft_fault_clients_take_needed(&view->clients);

    for (uint64_t left = view->needed.slots; left != 0;) {
        const struct need_tally need = read_need(shm, &view->needed, __builtin_ctzll(left));
        left &= ~need.slots;
        view->has_needed_trouble |= need.serving != need.slots;

        for (uint32_t i = 0; i < view->nodes_count; i++) {
            struct raft_view_node *node = &view->nodes[i];
            enum raft_shm_lack kind = find_lack(view, &need, node->slot);
            if (kind > node->lack.kind) {
                node->lack.kind = kind;
                memcpy(node->lack.need, need.name, sizeof need.name);
            }
        }
    }

    for (uint64_t left = view->faults.used; left != 0 && view->needed.slots != 0;
         left &= left - 1) {
        uint64_t slots = raft_fault_slots(&view->faults.list[__builtin_ctzll(left)]);
        view->has_needed_trouble |= (slots & view->needed.slots) != 0;
    }
}

void raft_view_describe_lack(const struct raft_lack *lack, raft_id id, bool is_past, char *text,
                             size_t bytes)
{
    const char *has = is_past ? "had" : "has";

    switch (lack->kind) {
    case RAFT_SHM_LACKS_NOTHING:
        raft_text_format(text, bytes, "n%u %s all that it needs", id, has);
        return;
    case RAFT_SHM_LACKS_LEADER:
        raft_text_format(text, bytes, "%s %s no leader", lack->need, has);
        return;
    case RAFT_SHM_LACKS_LINK:
        raft_text_format(text, bytes, "n%u %s cut off from %s", id, is_past ? "was" : "is",
                         lack->need);
        return;
    case RAFT_SHM_LACKS_MAJORITY:
        break;
    }

    raft_text_format(text, bytes, "%s %s no majority", lack->need, has);
}

uint64_t raft_view_find_need_slots(const struct raft_fault_clients *needed, const char *need)
{
    uint64_t slots = 0;
    for (uint64_t left = needed->slots; left != 0; left &= left - 1) {
        const char *name = needed->names[__builtin_ctzll(left)];
        if (raft_text_starts_with(name, need) && name[strlen(need)] == '/') {
            slots |= left & -left;
        }
    }
    return slots;
}
