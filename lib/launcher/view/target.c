/* SPDX-License-Identifier: MIT
 *
 * Gives the parser of targets the nodes of a view, and words its errors.
 */
#include "view/target.h"

#include <string.h>

#include "base/text.h"

static bool matches_word(const struct raft_view *view, const struct raft_view_node *node,
                         enum raft_target_word word)
{
    switch (word) {
    case RAFT_TARGET_ALL:
        return true;
    case RAFT_TARGET_VOTERS:
    case RAFT_TARGET_MINORITY:
    case RAFT_TARGET_MAJORITY:
        return raft_view_is_voter(node);
    case RAFT_TARGET_LEARNERS:
        return (node->member & RAFT_MEMBER_LEARNER) != 0;
    case RAFT_TARGET_LEADER:
        return node->id == view->leader;
    case RAFT_TARGET_FOLLOWERS:
    case RAFT_TARGET_FOLLOWER:
        return raft_view_has_role(node, RAFT_ROLE_FOLLOWER) && raft_view_is_voter(node);
    case RAFT_TARGET_CANDIDATE:
        return raft_view_has_role(node, RAFT_ROLE_CANDIDATE);
    case RAFT_TARGET_UP:
        return raft_view_is_up(node) && !node->is_silent;
    case RAFT_TARGET_DOWN:
        return raft_view_is_down(node);
    case RAFT_TARGET_PAUSED:
        return node->process == RAFT_SHM_PROCESS_PAUSED;
    case RAFT_TARGET_IDS:
        break;
    }
    return false;
}

uint64_t raft_target_find_word(const struct raft_view *view, enum raft_target_word word)
{
    uint64_t nodes = 0;
    for (uint32_t i = 0; i < view->nodes_count; i++) {
        if (matches_word(view, &view->nodes[i], word)) {
            nodes |= UINT64_C(1) << i;
        }
    }
    return nodes;
}

static uint64_t find_word(const void *view, enum raft_target_word word)
{
    return view != nullptr ? raft_target_find_word(view, word) : 0;
}

static raft_id find_name(const void *context, const char *name)
{
    const struct raft_view *view = context;
    if (view == nullptr) {
        bool may_be_needed = strchr(name, '/') != nullptr && name[0] >= 'a' && name[0] <= 'z';
        return may_be_needed || raft_spec_is_node_name(name) ? RAFT_TARGET_ABSENT : 0;
    }
    for (uint32_t i = 0; i < view->nodes_count; i++) {
        if (strcmp(view->nodes[i].service.name, name) == 0) {
            return view->nodes[i].id;
        }
    }
    return 0;
}

static uint64_t find_client(const void *context, const char *name)
{
    const struct raft_view *view = context;
    if (view == nullptr) {
        return 0;
    }

    return raft_fault_clients_find(&view->clients, name) |
           raft_fault_clients_find(&view->needed, name);
}

static struct raft_target_set read_set(const char *text, const struct raft_view *view,
                                       struct raft_random *random)
{
    struct raft_roster roster = {.find_name = find_name,
                                 .find_word = find_word,
                                 .find_client = find_client,
                                 .context = view,
                                 .random = random};

    for (; view != nullptr && roster.count < view->nodes_count; roster.count++) {
        roster.ids[roster.count] = view->nodes[roster.count].id;
    }
    roster.lacks_roles = view != nullptr && view->health == RAFT_HEALTH_UNKNOWN;
    return raft_target_read(text, &roster);
}

bool raft_target_is_well_formed(const char *text, const struct raft_view *view)
{
    enum raft_target_problem problem = read_set(text, view, nullptr).problem;
    return problem != RAFT_TARGET_MALFORMED && problem != RAFT_TARGET_BACKWARDS;
}

void raft_target_describe(const struct raft_view *view, char *text, size_t bytes)
{
    uint32_t count = view->nodes_count;
    if (count == 0) {
        snprintf(text, bytes, "no nodes");
        return;
    }

    raft_id first = view->nodes[0].id;
    raft_id last = view->nodes[count - 1].id;
    if (count > 2 && last - first + 1 == count) {
        snprintf(text, bytes, "n%u..n%u", first, last);
        return;
    }

    raft_id ids[RAFT_NODES_MAX];
    for (uint32_t i = 0; i < count; i++) {
        ids[i] = view->nodes[i].id;
    }
    snprintf(text, bytes, "%s", raft_text_nodes(ids, count, UINT64_MAX, RAFT_NODES_SENTENCE).text);
    raft_text_mark_cut(text, bytes);
}

/* Lists the nodes of the set that was read from `text`, or words its problem. */
static enum raft_error take_set(struct raft_target_set set, const char *text,
                                const struct raft_view *view, struct raft_target *target,
                                char *message, size_t message_bytes)
{
    char has[128];
    *target =
        (struct raft_target){.clients = set.clients, .picked = set.picked, .later = set.later};
    switch (set.problem) {
    case RAFT_TARGET_FINE:
        break;
    case RAFT_TARGET_MALFORMED:
    case RAFT_TARGET_BACKWARDS:
        return raft_text_fail(
            message, message_bytes, RAFT_INVALID,
            "\"%s\" is not a target (n1, 1,3, 1-3, all, leader, followers, !n2, ...)", text);
    case RAFT_TARGET_NO_RANDOM:
        return raft_text_fail(
            message, message_bytes, RAFT_INVALID,
            "\"%s\" is a random choice, which is not allowed here; name a node instead",
            set.wrong.text);
    case RAFT_TARGET_NO_NODE:
        target->lacks_node = true;
        memcpy(target->unknown, set.wrong.text, sizeof target->unknown);
        raft_target_describe(view, has, sizeof has);
        return raft_text_fail(message, message_bytes, RAFT_NOT_FOUND,
                              "no node %s in cluster %s (it has %s)", set.wrong.text, view->name,
                              has);
    case RAFT_TARGET_NO_MATCH:
    case RAFT_TARGET_NO_ROLES:
        target->lacks_leader = set.wrong.word == RAFT_TARGET_LEADER;
        return raft_text_fail(message, message_bytes, RAFT_NOT_FOUND, "%s in cluster %s",
                              raft_target_explain_empty(&set), view->name);
    }

    for (uint64_t left = set.nodes; left != 0; left &= left - 1) {
        target->ids[target->count++] = view->nodes[__builtin_ctzll(left)].id;
    }

    if (target->count == 0 && target->clients == 0) {
        return raft_text_fail(message, message_bytes, RAFT_NOT_FOUND,
                              "the target matches no node in cluster %s", view->name);
    }
    return RAFT_OK;
}

enum raft_error raft_target_parse(const char *text, const struct raft_view *view,
                                  struct raft_random *random, struct raft_target *target,
                                  char *message, size_t message_bytes)
{
    enum raft_error error =
        take_set(read_set(text, view, random), text, view, target, message, message_bytes);
    if (error != RAFT_OK || target->clients == 0) {
        return error;
    }

    uint64_t needed = target->clients & view->needed.slots;
    if (needed != 0) {
        return raft_text_fail(
            message, message_bytes, RAFT_INVALID,
            "%s is a node of a needed cluster; only the application's own nodes can be named here",
            view->needed.names[__builtin_ctzll(needed)]);
    }

    return raft_text_fail(message, message_bytes, RAFT_INVALID,
                          "%s is a client, not a node; this command accepts only nodes",
                          view->clients.names[__builtin_ctzll(target->clients)]);
}

enum raft_error raft_target_parse_end(const char *text, const struct raft_view *view,
                                      struct raft_random *random, struct raft_target *target,
                                      char *message, size_t message_bytes)
{
    const struct raft_target_set set = read_set(text, view, random);
    enum raft_error error = take_set(set, text, view, target, message, message_bytes);

    const char *name = set.wrong.text;
    if (set.problem != RAFT_TARGET_MALFORMED || !raft_spec_is_node_name(name)) {
        return error;
    }

    memcpy(target->unknown, name, sizeof target->unknown);
    if (view->clients.slots == 0) { /* Without clients it stays an error of usage. */
        raft_text_append(message, message_bytes,
                         "; to add it as a client, run: raftctl exec %s -- true", name);
        return error;
    }

    char known[96] = "";
    raft_fault_clients_append(&view->clients, UINT64_MAX, ", ", known, sizeof known);
    raft_text_mark_cut(known, sizeof known);
    return raft_text_fail(message, message_bytes, RAFT_NOT_FOUND,
                          "no node or client %s in cluster %s (its clients: %s); add it with: "
                          "raftctl exec %s -- true",
                          name, view->name, known, name);
}
