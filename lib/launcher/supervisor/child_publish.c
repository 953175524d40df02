/* SPDX-License-Identifier: MIT
 *
 * Writes the state of a node's process, and the events about it, to the status table.
 */
#include <stdio.h>

#include "shm/event_fields.h"
#include "supervisor/audit.h"
#include "supervisor/children.h"

void raft_child_publish(struct raft_supervisor *supervisor, const struct raft_child *child)
{
    const struct raft_spec_node *node = raft_spec_find(&supervisor->spec, child->id);
    struct raft_shm_service record = {.id = child->id,
                                      .process = child->state,
                                      .desired_up = child->desired_up,
                                      .pid = (uint32_t)child->process.pid,
                                      .start_ticks = child->process.start_ticks,
                                      .incarnation = child->incarnation,
                                      .started = child->started,
                                      .ended = child->ended,
                                      .exit_code = child->exit_code,
                                      .exit_signal = child->exit_signal,
                                      .exit_asked = child->end_asked,
                                      .restarts = child->restarts,
                                      .port = node->endpoint.port,
                                      .http_port = node->http.port};
    snprintf(record.host, sizeof record.host, "%.45s", node->endpoint.host);
    snprintf(record.http_host, sizeof record.http_host, "%.45s", node->http.host);
    snprintf(record.name, sizeof record.name, "%s", node->name);
    snprintf(record.failure, sizeof record.failure, "%s", child->failure);

    raft_shm_service_write(supervisor->shm, child->slot, &record);
    raft_child_keep_verdict(supervisor, child);
}

bool raft_child_is_end_wanted(const struct raft_child *child)
{
    return child->end_asked || !child->desired_up;
}

void raft_child_report(struct raft_supervisor *supervisor, const struct raft_child *child,
                       const char *text)
{
    bool is_watcher = raft_spec_is_connected(&supervisor->spec);
    struct raft_shm_event event = {.type = RAFT_SHM_EVENT_PROCESS,
                                   .node = child->id,
                                   .process = {.state = child->state,
                                               .pid = (uint64_t)child->process.pid,
                                               .exit_code = child->exit_code,
                                               .exit_signal = (uint64_t)child->exit_signal},
                                   .data.change = is_watcher ? RAFT_SHM_CHANGE_WATCHER : 0};

    if (child->state == RAFT_SHM_PROCESS_DOWN) {
        event.data.down = raft_child_explain_end(supervisor, child);

        /* An exit is noticed some time after the kill. Readers need the time of the kill. */
        raft_time ago_us = raft_shm_now(supervisor->shm) - child->killed_us;
        if (child->killed_us != 0 && ago_us <= UINT32_MAX) {
            event.data.killed_ago_us = (uint32_t)ago_us;
        }
    }

    struct raft_shm_service former; /* The new state is published after this event. */
    if (raft_shm_service_read(supervisor->shm, child->slot, &former) &&
        former.process == RAFT_SHM_PROCESS_PAUSED) {
        event.data.process_was = RAFT_SHM_PROCESS_PAUSED;
    }

    /* Whoever has seen the exit must find it in the ledger. */
    if (child->state == RAFT_SHM_PROCESS_DOWN) {
        raft_audit_exit(supervisor, child, &event, text);
    }
    raft_supervisor_report(supervisor, &event, "%s%s", is_watcher ? "watcher: " : "", text);
}
