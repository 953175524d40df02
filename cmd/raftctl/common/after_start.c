/* SPDX-License-Identifier: MIT */
/* Follows the progress of `after_start` in the notes of the servers' probes. */
#include "common/after_start.h"

#include "base/clock.h"
#include "common/test_warnings.h"
#include "notes/probed.h"

enum { PATIENCE_MS = 10000, RECHECK_NS = 100000000 };

/* Returns whether the node runs and is not ready yet. note->unfinished then says why. */
static bool is_unfinished(const struct raft_shm *shm, uint32_t slot, struct raft_note_probed *note)
{
    struct raft_shm_service service;
    if (!raft_shm_service_read(shm, slot, &service) || service.process != RAFT_SHM_PROCESS_UP) {
        return false;
    }

    /* A node of an older version does not report its progress. */
    if (!raft_note_probed_read(shm, slot, note) || note->process == 0) {
        return false;
    }

    if (note->process != raft_note_probed_process(service.incarnation)) {
        raft_text_format(note->unfinished, sizeof note->unfinished, "its recipe has not run yet");
    }
    return note->unfinished[0] != 0;
}

void after_start_await(const struct call *call)
{
    /* A frozen server answers no step. */
    const struct raft_view *view = call->view;
    if (raft_view_kind(view) != RAFT_KIND_SERVER || view->frozen) {
        return;
    }

    uint64_t end_ms = raft_clock_ms() + PATIENCE_MS;
    for (uint32_t i = 0; i < view->nodes_count; i++) {
        const struct raft_view_node *node = &view->nodes[i];
        struct raft_note_probed note;
        uint32_t bell = raft_shm_bell(call->shm);

        while (is_unfinished(call->shm, node->slot, &note)) {
            if (raft_clock_ms() >= end_ms) {
                test_note(call,
                          "n%u may not accept clients yet; to wait longer, repeat raftctl wait "
                          "healthy (%s)",
                          node->id, note.unfinished);
                break;
            }

            (void)raft_shm_bell_wait(call->shm, bell, RECHECK_NS); /* The loop reads the clock. */
            bell = raft_shm_bell(call->shm);
        }
    }
}
