/* SPDX-License-Identifier: MIT
 *
 * How far the nodes of a program are, by their reports and their acknowledgements. A solution of
 * MIT's lab also reports what GetState() returns.
 */
#include <inttypes.h>
#include <string.h>
#include <sys/param.h>

#include "base/text.h"
#include "guest/server/internal.h"

/* The lab's tester fails if GetState() shows two leaders of a term. */
static void check_single_leader(const struct raft_guest_node *node)
{
    struct raft_guest *guest = node->guest;
    for (uint32_t i = 0; node->told.leads && i < raft_sim_nodes(guest->sim); i++) {
        const struct raft_guest_node *other = &guest->list[i];
        char text[128] = "";

        /* A wipe or an edit of a disk (has_forgotten) excuses a second leader. */
        if (other != node && other->told.leads && other->told.term == node->told.term &&
            !guest->sim->has_forgotten) {
            raft_text_append(text, sizeof text,
                             "GetState() says that n%u and n%u both lead term %" PRId64,
                             other->adapter.id, node->adapter.id, node->told.term);
            raft_guest_stop(guest, RAFT_GUEST_BROKEN, raft_live_name(RAFT_LIVE_ELECTION), text);
        }
    }
}

void raft_guest_note_report(struct raft_guest_node *node,
                            const struct raft_program_message *message)
{
    const struct raft_json *body = raft_json_get(message->json, "body");
    if (strcmp(message->type, "applied") == 0 && raft_rules_can_read_applied(message)) {
        raft_index index = (raft_index)raft_program_read_number(body, "index");
        node->told.applied = MAX(node->told.applied, index);
        node->guest->has_reports = true;
    } else if (strcmp(message->type, "lab_state") == 0) {
        node->told.has_state = true;
        node->told.leads = raft_json_bool(body, "leads", false);
        node->told.term = raft_json_integer(body, "in", 0);
        check_single_leader(node);
    }
}

/* Writes nothing if the running nodes report one term and one leader, or report no state at all. */
static void compare_states(const struct raft_guest *guest, char *text, size_t bytes)
{
    const struct raft_guest_node *running[RAFT_NODES_MAX];
    uint32_t count = 0;
    uint32_t leaders = 0;
    bool has_one_term = true;

    for (uint32_t i = 0; i < raft_sim_nodes(guest->sim); i++) {
        const struct raft_guest_node *node = &guest->list[i];
        if (node->process->node != nullptr && node->told.has_state) {
            running[count++] = node;
            leaders += node->told.leads;
            has_one_term &= node->told.term == running[0]->told.term;
        }
    }

    for (uint32_t i = 0; i < count && (leaders != 1 || !has_one_term); i++) {
        raft_text_append(text, bytes, "%s n%u (%" PRId64 ", %s)",
                         i == 0 ? "GetState() does not show one term and one leader:" : ",",
                         running[i]->adapter.id, running[i]->told.term,
                         running[i]->told.leads ? "true" : "false");
    }
}

raft_index raft_guest_stored(const struct raft_guest *guest, raft_id leader, raft_id id)
{
    if (guest->servers != nullptr) {
        return raft_guest_servers_stored(guest, leader, id);
    }
    return raft_facts_stored(guest->list[leader - 1].adapter.facts, id);
}

void raft_guest_progress(void *context, struct raft_sim_progress *progress)
{
    const struct raft_guest *guest = context;
    raft_id leader = raft_sim_leader(guest->sim);
    progress->has_reports = guest->has_reports;

    for (uint32_t i = 0; i < raft_sim_nodes(guest->sim); i++) {
        progress->applied[i] = guest->list[i].told.applied;
        progress->stored[i] = leader != 0 ? raft_guest_stored(guest, leader, i + 1) : 0;
        progress->has_acks |= progress->stored[i] != 0;
    }

    if (guest->servers != nullptr) {
        raft_guest_servers_progress(guest, progress);
    }
    compare_states(guest, progress->disagreement, sizeof progress->disagreement);
}
