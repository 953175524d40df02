/* SPDX-License-Identifier: MIT */
/* Prints a notice after some seconds of a wait, and repeats it at longer intervals. */
#include "chaos/waiting.h"

#include <inttypes.h>

enum { SILENCE_MS = 10 * 1000, REPEAT_MS = 60 * 1000 };

void chaos_describe_nodes(const struct chaos *chaos, uint64_t slots, char *text, size_t bytes)
{
    const struct raft_view *view = chaos->call->view;
    text[0] = 0;
    for (uint32_t i = 0; i < view->nodes_count; i++) {
        const struct raft_view_node *node = &view->nodes[i];
        if ((slots >> node->slot & 1) == 0) {
            continue;
        }

        raft_text_join(text, bytes, ", ", "n%u ", node->id);
        if (!raft_view_is_up(node)) {
            append(text, bytes, "is %s", raft_shm_process_name(node->process));
            continue;
        }
        if (!raft_view_is_current(node) || !raft_view_knows(node, RAFT_KNOWN_ROLE)) {
            append(text, bytes, "shows no role");
            continue;
        }

        append(text, bytes, "is %s", raft_role_name((enum raft_role)node->node.role));
        if (chaos_term_of(chaos, node->id) != 0) {
            append(text, bytes, " in term %" PRIu64, node->node.term);
        }
    }
}

struct chaos_waiting chaos_waiting_begin(const struct chaos *chaos, const char *awaited)
{
    return (struct chaos_waiting){awaited, chaos_now_ms(chaos) + SILENCE_MS};
}

void chaos_waiting_announce(const struct chaos *chaos, struct chaos_waiting *waiting,
                            uint64_t left_ms)
{
    if (chaos_now_ms(chaos) < waiting->next_ms) {
        return;
    }
    waiting->next_ms = chaos_now_ms(chaos) + REPEAT_MS;

    char left[48] = "";
    if (left_ms > 0) {
        append(left, sizeof left, ", about %" PRIu64 " s more", (left_ms + 999) / 1000);
    }

    char states[CHAOS_STATES_BYTES];
    chaos_describe_nodes(chaos, UINT64_MAX, states, sizeof states);
    say(chaos->call, "still waiting for %s%s: %s", waiting->awaited, left, states);
}
