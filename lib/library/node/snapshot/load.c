/* SPDX-License-Identifier: MIT
 *
 * Loads the image of a snapshot into a second state: first the client sessions, then the app's
 * part, one slice for each call of run(). take() then replaces the node's state by it. snapshot.h
 * explains the functions.
 */
#include "base/assert.h"
#include "node/internal.h"

void raft_node_load_begin(struct raft_native *node, struct raft_node_load *load,
                          const struct raft_image *image)
{
    *load = (struct raft_node_load){
        .is_active = true,
        .sessions = raft_sessions_load_begin(node->sessions, image->sessions, image->index),
    };
}

void raft_node_load_run(struct raft_native *node, struct raft_node_load *load,
                        const struct raft_image *image)
{
    if (!load->is_active) {
        return;
    }

    if (!load->has_sessions) {
        load->has_sessions = !raft_sessions_load_next(load->sessions, RAFT_NODE_SLICE_BYTES);
        /* After large sessions the app's part begins with the next call. */
        if (!load->has_sessions || image->sessions.bytes > RAFT_NODE_SLICE_BYTES) {
            return;
        }
    }

    load->is_in_app = true;
    load->is_active =
        raft_app_load(node->ports.app, image->app, &load->cursor, RAFT_NODE_SLICE_BYTES);
}

bool raft_node_load_take(struct raft_native *node, struct raft_node_load *load,
                         const struct raft_image *image)
{
    struct raft_app *app = node->ports.app;
    ASSERT(!load->is_active);
    if (!raft_sessions_load_is_good(load->sessions)) {
        return false;
    }

    if (image->index > node->app_index) { /* Else the app's state on disk contains it. */
        load->is_in_app = false;
        raft_node_verify_prepare(node, image);
        if (!app->ops->restore(app, image->app)) {
            return false;
        }
    }

    if (!raft_node_verify_state(node, image)) {
        return false;
    }

    raft_sessions_load_take(load->sessions, node->sessions);
    return true;
}

void raft_node_load_end(struct raft_native *node, struct raft_node_load *load)
{
    const struct raft_span nothing = {.data = nullptr, .bytes = 0};
    uint64_t cursor = 0;
    if (load->is_in_app) {
        /* An empty image makes the app drop what it has loaded (app.h). */
        (void)raft_app_load(node->ports.app, nothing, &cursor, 1);
    }

    raft_sessions_load_end(&load->sessions);
    *load = (struct raft_node_load){.is_active = false};
}
