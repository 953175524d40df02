/* SPDX-License-Identifier: MIT */
/* In the note, "began" maps the id of each active fault to the last log index at its beginning. The
 * other fields describe the newest idle faults that have ended. */
#include "view/idle_faults.h"

#include <inttypes.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/text.h"
#include "faults/kinds.h"
#include "view/checks.h"

enum { IDLE_NOTE = RAFT_NODES_MAX }; /* Its number follows those of the nodes. */

struct fault_key {
    char text[24];
};

static struct fault_key name_fault(const struct raft_fault *fault)
{
    struct fault_key key;
    raft_text_format(key.text, sizeof key.text, "f%" PRIu64, fault->id);
    return key;
}

static struct raft_json *read_note(const struct raft_shm *shm)
{
    struct raft_json *note = raft_view_note(shm, RAFT_SHM_NOTE_MISSED, IDLE_NOTE);
    return note != NULL ? note : raft_json_object();
}

static void write_note(const struct raft_shm *shm, const struct raft_json *note)
{
    char *text = raft_json_text(note);
    (void)raft_shm_note_write(shm, RAFT_SHM_NOTE_MISSED, IDLE_NOTE, text); /* Faults still work. */
    free(text);
}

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
static int64_t find_first_index(const struct raft_json *note, const struct raft_fault *fault)
{
    return raft_json_integer(raft_json_get(note, "began"), name_fault(fault).text, -1);
}

static bool is_disk_fault(const struct raft_fault *fault)
{
    return raft_fault_scope_stored(fault->kind) == RAFT_FAULT_OF_DISKS;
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

    struct raft_json *note = read_note(shm);
    struct raft_json *began = raft_json_object();
    for (uint64_t left = faults->used; left != 0; left &= left - 1) {
        const struct raft_fault *active = &faults->list[__builtin_ctzll(left)];
        raft_json_add_integer(began, name_fault(active).text, find_first_index(note, active));
    }

    raft_json_add_integer(began, name_fault(fault).text, find_last_index(shm));
    raft_json_add(note, "began", began);
    write_note(shm, note);
    raft_json_free(&note);
}

void raft_idle_faults_end(const struct raft_shm *shm, const struct raft_fault *fault, uint64_t seq)
{
    struct raft_json *note = read_note(shm);
    bool is_idle = find_first_index(note, fault) == find_last_index(shm);

    if (is_idle && is_disk_fault(fault)) {
        raft_json_add_count(note, "disk", fault->id);
        raft_json_add_count(note, "disk_began", fault->made);
        raft_json_add_count(note, "disk_ended", raft_shm_now(shm));
        raft_json_add_count(note, "disk_seq", seq);
        write_note(shm, note);
    } else if (is_idle && is_brief_partition(shm, fault)) {
        raft_json_add_count(note, "partition", fault->id);
        write_note(shm, note);
    }

    raft_json_free(&note);
}

struct raft_idle_faults raft_idle_faults_read(const struct raft_shm *shm,
                                              const struct raft_faults *faults)
{
    struct raft_json *note = read_note(shm);
    struct raft_idle_faults idle = {
        .ended_disk = {.id = (uint64_t)raft_json_integer(note, "disk", 0),
                       .began = (raft_time)raft_json_integer(note, "disk_began", 0),
                       .ended = (raft_time)raft_json_integer(note, "disk_ended", 0),
                       .seq = (uint64_t)raft_json_integer(note, "disk_seq", 0)},
        .brief_partition = (uint64_t)raft_json_integer(note, "partition", 0)};

    for (uint64_t left = faults->used; left != 0; left &= left - 1) {
        const struct raft_fault *fault = &faults->list[__builtin_ctzll(left)];
        if (is_disk_fault(fault) && find_first_index(note, fault) == find_last_index(shm)) {
            idle.active_disk = fault->id;
        }
    }

    raft_json_free(&note);
    return idle;
}
