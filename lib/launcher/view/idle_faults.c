/* SPDX-License-Identifier: MIT */
/* Compares the last log index at the beginning of a fault with that at its end. */
#include "view/idle_faults.h"

#include <sys/param.h>

#include "faults/kinds.h"
#include "notes/run.h"
#include "shm/clients.h"
#include "shm/disk_calls.h"

static int64_t find_last_index(const struct raft_shm *shm)
{
    raft_index last = 0;
    for (uint32_t slot = 0; slot < RAFT_NODES_MAX; slot++) {
        struct raft_shm_node record;
        if (raft_shm_node_read(shm, slot, &record)) {
            last = MAX(last, record.last);
        }
    }
    return (int64_t)last;
}

/* Returns -1 if the note does not have the fault. */
static int64_t find_first_index(const struct raft_note_idle *note, const struct raft_fault *fault)
{
    for (uint32_t i = 0; i < note->starts_count; i++) {
        if (note->starts[i].fault == fault->id) {
            return note->starts[i].index;
        }
    }
    return -1;
}

static bool is_disk_fault(const struct raft_fault *fault)
{
    return raft_fault_scope_stored(fault->kind) == RAFT_FAULT_OF_DISKS;
}

bool raft_idle_faults_is_unmet(const struct raft_shm *shm, const struct raft_fault *fault)
{
    if (!is_disk_fault(fault)) {
        return false;
    }

    /* A needed cluster records the calls of its nodes in its own status table. */
    struct raft_fault_clients clients;
    raft_shm_clients_read(shm, &clients);
    if ((raft_fault_slots(fault) & clients.slots) != 0) {
        return false;
    }
    return !raft_shm_disk_calls_have_met(shm, fault->id);
}

static bool is_brief_partition(const struct raft_shm *shm, const struct raft_fault *fault)
{
    if (raft_fault_kind_of(fault) != RAFT_FAULT_PARTITION) {
        return false;
    }

    /* In a frozen cluster, steps deliver messages although no time passes. */
    struct raft_shm_cluster cluster;
    if (raft_shm_is_frozen(shm) || !raft_shm_cluster_read(shm, &cluster)) {
        return false;
    }

    raft_time end = raft_shm_now(shm);
    if (fault->until != 0) {
        end = MIN(end, fault->until);
    }
    return end < fault->made + cluster.heartbeat_interval;
}

void raft_idle_faults_begin(const struct raft_shm *shm, const struct raft_faults *faults,
                            const struct raft_fault *fault)
{
    /* A client may only read. The supervisor checks its connections instead. */
    if (raft_fault_is_of_clients(fault, faults->ids) && !is_disk_fault(fault)) {
        return;
    }

    /* The faults that have ended leave the note. */
    const struct raft_note_idle former = raft_note_idle_read(shm);
    struct raft_note_idle note = former;
    note.starts[0] = (struct raft_note_start){fault->id, find_last_index(shm)};
    note.starts_count = 1;
    for (uint64_t left = faults->used; left != 0; left &= left - 1) {
        const struct raft_fault *active = &faults->list[__builtin_ctzll(left)];
        if (active->id != fault->id) {
            note.starts[note.starts_count++] =
                (struct raft_note_start){active->id, find_first_index(&former, active)};
        }
    }
    raft_note_idle_write(shm, &note);
}

void raft_idle_faults_end(const struct raft_shm *shm, const struct raft_fault *fault, uint64_t seq)
{
    struct raft_note_idle note = raft_note_idle_read(shm);
    bool is_idle = find_first_index(&note, fault) == find_last_index(shm);

    if (is_idle && raft_idle_faults_is_unmet(shm, fault)) {
        note.disk = fault->id;
        note.disk_seq = seq;
        raft_note_idle_write(shm, &note);
    } else if (is_idle && is_brief_partition(shm, fault)) {
        note.partition = fault->id;
        raft_note_idle_write(shm, &note);
    }
}

struct raft_idle_faults raft_idle_faults_read(const struct raft_shm *shm,
                                              const struct raft_faults *faults)
{
    const struct raft_note_idle note = raft_note_idle_read(shm);
    struct raft_idle_faults idle = {.ended_disk = {.id = note.disk, .seq = note.disk_seq},
                                    .brief_partition = note.partition};

    for (uint64_t left = faults->used; left != 0; left &= left - 1) {
        const struct raft_fault *fault = &faults->list[__builtin_ctzll(left)];
        if (raft_idle_faults_is_unmet(shm, fault) &&
            find_first_index(&note, fault) == find_last_index(shm)) {
            idle.active_disk = fault->id;
        }
    }

    return idle;
}
