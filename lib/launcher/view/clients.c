/* SPDX-License-Identifier: MIT */
/* Lists the clients with their faults. */
#include "view/clients.h"

#include <inttypes.h>

#include "base/text.h"

/* Appends a client with its faults. False: it has none, and the text is unchanged. */
static bool append_if_faulty(const struct raft_view *view, uint64_t client, char *text,
                             size_t bytes)
{
    bool has_fault = false;
    for (uint32_t i = 0; i < RAFT_FAULTS_MAX; i++) {
        const struct raft_fault *fault = &view->faults.list[i];
        char line[RAFT_FAULT_LINE];
        if ((raft_fault_slots(fault) & client) == 0) {
            continue;
        }

        if (!has_fault) {
            raft_fault_clients_append(&view->clients, client, ", ", text, bytes);
        }
        raft_fault_text(fault, line, sizeof line);
        raft_text_append(text, bytes, "%sf%" PRIu64 " %s %s", has_fault ? "; " : " (", fault->id,
                         fault->kind, line);
        has_fault = true;
    }

    if (has_fault) {
        raft_text_append(text, bytes, ")");
    }
    return has_fault;
}

bool raft_view_clients_text(const struct raft_view *view, char *text, size_t bytes)
{
    uint64_t faulty = 0;
    text[0] = '\0';
    for (uint32_t slot = RAFT_NODES_MAX; slot-- > 0;) {
        uint64_t client = view->clients.slots & UINT64_C(1) << slot;
        if (client != 0 && append_if_faulty(view, client, text, bytes)) {
            faulty |= client;
        }
    }

    /* The clients without a fault come last, so a text that is cut loses them first. */
    raft_fault_clients_append(&view->clients, ~faulty, ", ", text, bytes);
    raft_text_mark_cut(text, bytes);
    return faulty != 0;
}
