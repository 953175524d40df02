/* SPDX-License-Identifier: MIT */
/* Follows the connections of a server in its frames, and describes them. */
#include "virtual/dialled.h"

#include "base/text.h"

enum { MANY = 100 };

void raft_virtual_dialled_note(struct raft_virtual_dialled *dialled, const struct raft_frame *frame,
                               struct raft_span data)
{
    if (frame->kind == RAFT_FRAME_OPEN) {
        dialled->count++;
        dialled->last = *frame;
        dialled->has_sent = false;
    }

    bool is_newest = frame->is_of_opener && frame->connection == dialled->last.connection;
    if (frame->kind == RAFT_FRAME_DATA && is_newest && !dialled->has_sent) {
        raft_text_escape(data, dialled->request, sizeof dialled->request);
        dialled->has_sent = true;
    }
}

void raft_virtual_dialled_explain(const struct raft_virtual_dialled *dialled, uint32_t peer,
                                  struct raft_virtual_end *end)
{
    if (dialled->count < MANY) {
        return;
    }

    raft_text_append(end->text, sizeof end->text,
                     "\nit has opened %u connections, the last one to port %u", dialled->count,
                     dialled->last.to.port);
    if (peer != 0) {
        raft_text_append(end->text, sizeof end->text, " of n%u", peer);
    }
    if (dialled->request[0] != 0) {
        raft_text_append(end->text, sizeof end->text, "; its last request began with \"%s\"",
                         dialled->request);
    }

    raft_text_append(end->text, sizeof end->text,
                     "\ncheck whether nodes forward a request in a loop, for example before they "
                     "know a leader, or leave connections open");
}
