/* SPDX-License-Identifier: MIT
 *
 * Makes the JSON values of the fields that need their own code. fields.c has the table.
 * cell->node->node is the record that the node writes; `service` is the supervisor's record of its
 * process. The node's times are microseconds.
 */
#include <math.h>

#include "view/fields.h"
#include "view/usage.h"

void raft_field_add_name(const struct raft_field_cell *cell)
{
    const char *name = cell->node->service.name;
    raft_json_add_string(cell->json, cell->key, name[0] != 0 ? name : nullptr);
}

void raft_field_add_process(const struct raft_field_cell *cell)
{
    raft_json_add_string(cell->json, cell->key, raft_view_process_name(cell->node));
}

void raft_field_add_state(const struct raft_field_cell *cell)
{
    raft_json_add_string(cell->json, cell->key,
                         raft_role_name((enum raft_role)cell->node->node.role));
}

void raft_field_add_substate(const struct raft_field_cell *cell)
{
    raft_json_add_string(cell->json, cell->key,
                         raft_substate_name((enum raft_substate)cell->node->node.substate));
}

void raft_field_add_log(const struct raft_field_cell *cell)
{
    struct raft_json *log = raft_json_add_object(cell->json, cell->key);
    raft_json_add_known(log, "first", raft_field_knows(cell->view, cell->node, RAFT_KNOWN_FIRST),
                        (int64_t)cell->node->node.first);
    raft_json_add_known(log, "last", raft_field_knows(cell->view, cell->node, RAFT_KNOWN_LOG),
                        (int64_t)cell->node->node.last);
}

void raft_field_add_snapshot(const struct raft_field_cell *cell)
{
    if (cell->node->node.snapshot_index == 0) {
        raft_json_add_null(cell->json, cell->key);
        return;
    }

    struct raft_json *snapshot = raft_json_add_object(cell->json, cell->key);
    raft_json_add_count(snapshot, "index", cell->node->node.snapshot_index);
    raft_json_add_count(snapshot, "term", cell->node->node.snapshot_term);
}

void raft_field_add_exit(const struct raft_field_cell *cell)
{
    const struct raft_shm_service *service = &cell->node->service;
    if (service->ended == 0) {
        raft_json_add_null(cell->json, cell->key);
        return;
    }

    struct raft_json *exit = raft_json_add_object(cell->json, cell->key);
    bool has_code = service->exit_code >= 0 && service->exit_signal == 0;
    raft_json_add_known(exit, "code", has_code, service->exit_code);
    if (has_code) {
        raft_json_add_string(exit, "reason", raft_shm_exit_text(service->exit_code));
    }
    raft_json_add_known(exit, "signal", service->exit_signal != 0, service->exit_signal);
    raft_json_add_bool(exit, "asked", service->exit_asked != 0);
}

void raft_field_add_faults(const struct raft_field_cell *cell)
{
    struct raft_json *faults = raft_json_add_array(cell->json, cell->key);
    for (uint32_t i = 0; i < RAFT_FAULTS_MAX; i++) {
        const struct raft_fault *fault = &cell->view->faults.list[i];
        if (raft_field_has_fault(cell->view, fault, cell->node->slot)) {
            raft_json_add_id(faults, nullptr, 'f', fault->id);
        }
    }
}

void raft_field_add_record_age(const struct raft_field_cell *cell)
{
    int64_t age = (int64_t)(cell->view->now - cell->node->node.written);
    raft_json_add_known(cell->json, cell->key, cell->node->has_record, age / 1000);
}

void raft_field_add_election(const struct raft_field_cell *cell)
{
    const struct raft_shm_node *record = &cell->node->node;
    bool is_known = record->election_deadline != 0 && record->role != RAFT_ROLE_LEADER &&
                    !raft_view_is_down(cell->node);
    int64_t left = (int64_t)(record->election_deadline - cell->view->now);
    raft_json_add_known(cell->json, cell->key, is_known, left / 1000);
}

void raft_field_add_votes(const struct raft_field_cell *cell)
{
    raft_json_add_integer(cell->json, cell->key,
                          __builtin_popcountll(cell->node->node.votes_granted));
}

void raft_field_add_dropped(const struct raft_field_cell *cell)
{
    struct raft_json *dropped = raft_json_add_object(cell->json, cell->key);
    for (uint32_t i = 0; i < RAFT_DROP_COUNT; i++) {
        raft_json_add_integer(dropped, raft_drop_name((enum raft_drop)i),
                              (int64_t)cell->node->node.dropped[i]);
    }
}

/* Adds how many packets link faults have delayed, duplicated, reordered and corrupted. */
void raft_field_add_shaped(const struct raft_field_cell *cell)
{
    struct raft_json *shaped = raft_json_add_object(cell->json, cell->key);
    for (uint32_t i = 0; i < RAFT_SHAPE_COUNT; i++) {
        raft_json_add_integer(shaped, raft_shape_name((enum raft_shape)i),
                              (int64_t)cell->node->node.shaped[i]);
    }
}

void raft_field_add_peers(const struct raft_field_cell *cell)
{
    const struct raft_shm_node *record = &cell->node->node;
    bool has_match = raft_view_knows(cell->node, RAFT_KNOWN_MATCH);
    bool is_native = raft_is_native(record->unknown);

    struct raft_json *peers = raft_json_add_array(cell->json, cell->key);
    for (uint32_t i = 0; i < record->peers_count && i < RAFT_NODES_MAX; i++) {
        struct raft_json *peer = raft_json_add_object(peers, nullptr);
        enum raft_progress_state state = (enum raft_progress_state)record->peers[i].state;
        raft_time heard = record->peers[i].heard;

        raft_json_add_id(peer, "id", 'n', record->peers[i].id);
        raft_json_add_string(peer, "state",
                             has_match && is_native ? raft_progress_state_name(state) : nullptr);

        raft_json_add_known(peer, "match", has_match, (int64_t)record->peers[i].match);
        raft_json_add_known(peer, "next", has_match, (int64_t)record->peers[i].next);
        raft_json_add_known(peer, "inflight", is_native, record->peers[i].inflight);

        raft_json_add_known(peer, "heard_age_ms", heard != 0,
                            (int64_t)(cell->view->now - heard) / 1000);
        double rtt = (double)record->peers[i].rtt_us / 1000;
        raft_json_add_number(peer, "rtt_ms", rtt != 0 ? rtt : NAN); /* NAN is written as null. */
    }
}

void raft_field_add_held(const struct raft_field_cell *cell)
{
    const struct raft_shm_node *record = &cell->node->node;
    struct raft_json *held = raft_json_add_object(cell->json, cell->key);
    raft_json_add_integer(held, "in", record->held_in);
    raft_json_add_integer(held, "out", record->held_out);
    raft_json_add_count(held, "lost", record->held_lost);
}

void raft_field_add_uptime(const struct raft_field_cell *cell)
{
    struct raft_process_usage usage;
    bool is_known = raft_usage_read(cell->view, cell->node, &usage);
    raft_json_add_known(cell->json, cell->key, is_known, (int64_t)usage.uptime_ms);
}

void raft_field_add_cpu(const struct raft_field_cell *cell)
{
    struct raft_process_usage usage;
    bool is_known = raft_usage_read(cell->view, cell->node, &usage);
    raft_json_add_known(cell->json, cell->key, is_known, (int64_t)usage.cpu_us / 1000);
}

void raft_field_add_memory(const struct raft_field_cell *cell)
{
    struct raft_process_usage usage;
    bool is_known = raft_usage_read(cell->view, cell->node, &usage);
    raft_json_add_known(cell->json, cell->key, is_known, (int64_t)usage.memory_bytes);
}
