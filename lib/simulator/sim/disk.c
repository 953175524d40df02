/* SPDX-License-Identifier: MIT
 *
 * A disk in virtual time. Operations finish in order, each after its latency. A crash loses the
 * unfinished writes, but the first few may become durable without a report to the node, as on a
 * real disk.
 *
 * A write is never torn: LMDB writes new pages elsewhere, syncs, and then writes one meta page that
 * names the newest tree. After a crash a transaction is there as a whole or not at all. Here each
 * write is a transaction of its own, so a crash may fall between any two; the batches of
 * log_thread.c only have fewer such places.
 */
#include "base/assert.h"
#include "faults/disks.h"
#include "gate/waiting.h"
#include "sim/internal.h"

enum { RETRY_US = 10 * 1000 };

static void enqueue(struct raft_operation_writer *port, struct raft_operation *operation);
static bool is_write(const struct raft_operation *operation);
static bool run_operation(struct raft_sim_disk *disk, struct raft_operation *operation);
static void overtake(struct raft_sim_disk *disk, struct raft_gate *gate);
static enum raft_error finish_write(struct raft_sim_disk *disk, const struct raft_log_write *write);
static enum raft_error finish_store(struct raft_sim_disk *disk,
                                    const struct raft_operation *operation);
static void report_persisted(void *context, uint64_t seq);
static void report_term_stored(void *context, uint64_t seq);
static void report_entries(void *context, bool is_for_host, uint64_t token, enum raft_error error,
                           const struct raft_entry *entries, uint32_t count);
static void report_stored(void *context, enum raft_error error);
static void report_image(void *context, uint64_t token, enum raft_error error,
                         struct raft_span data);
static void report_full(void *context, bool is_full);

void raft_sim_disk_init(struct raft_sim_disk *disk, struct raft_sim *sim, raft_id id)
{
    struct raft_log_identity identity = {.cluster = 1, .node = id};
    disk->port = (struct raft_operation_writer){.writer.ops = &raft_operation_writer_ops,
                                                .request = enqueue};

    disk->sim = sim;
    disk->id = id;
    disk->log = raft_log_memory_open(&identity);
    ASSERT(disk->log != nullptr);
    disk->latency_min = sim->options.disk_min;
    disk->latency_max = sim->options.disk_max;

    disk->outcomes = (struct raft_operation_sink){.context = disk,
                                                  .persisted = report_persisted,
                                                  .term_stored = report_term_stored,
                                                  .entries = report_entries,
                                                  .stored = report_stored,
                                                  .image = report_image};
}

void raft_sim_disk_finish(struct raft_sim_disk *disk)
{
    raft_sim_disk_crash(disk, 0);
    raft_log_close(&disk->log);
}

/* Finishes the oldest operation, unless the disk is held or its process is paused. */
void raft_sim_disk_due(struct raft_sim_disk *disk)
{
    struct raft_operation *operation = disk->operations.head;
    const struct raft_sim_process *process = raft_sim_process(disk->sim, disk->id);
    if (operation == nullptr || disk->held || process->paused) {
        return;
    }

    if (disk->broken && is_write(operation)) {
        /* The outcome of a failed write is unknown, so the process ends. */
        disk->broken = false;
        raft_sim_trace(disk->sim, RAFT_SIM_WORLD, disk->id, "meets an error of its disk");
        raft_sim_inject_crash(disk->sim, disk->id);
    } else if (disk->rotten && !is_write(operation)) { /* A read finds a flipped bit. */
        raft_sim_lose_disk(disk->sim, disk->id);
    } else if (run_operation(disk, operation)) {
        raft_operation_deliver(raft_operation_pop(&disk->operations), &disk->outcomes,
                               process->gate);
    } else { /* The disk is full. A frozen node is not told; the write is tried again. */
        raft_sim_schedule(disk->sim, disk->sim->now + RETRY_US, RAFT_SIM_EVENT_DISK, disk->id,
                          process->lives);
        if (!raft_gate_is_closed(process->gate)) {
            overtake(disk, process->gate);
        }
    }
}

/* Schedules one event for each waiting operation. */
void raft_sim_disk_wake(struct raft_sim_disk *disk, raft_time delay)
{
    const struct raft_operation *operation = disk->operations.head;
    for (; operation != nullptr; operation = operation->next) {
        raft_sim_schedule(disk->sim, disk->sim->now + delay, RAFT_SIM_EVENT_DISK, disk->id,
                          raft_sim_process(disk->sim, disk->id)->lives);
    }
}

void raft_sim_disk_crash(struct raft_sim_disk *disk, uint32_t finished)
{
    struct raft_operation *operation;
    while ((operation = raft_operation_pop(&disk->operations)) != nullptr) {
        /* Writes become durable in order, so none follows one that has failed. */
        if (finished > 0 && is_write(operation)) {
            bool is_done = run_operation(disk, operation) && operation->error == RAFT_OK;
            finished = is_done ? finished - 1 : 0;
        }
        raft_operation_free(operation);
    }

    disk->busy_until = 0;
    disk->finishes = 0;
    disk->full_told = false;
}

raft_time raft_sim_disk_end(const struct raft_sim_disk *disk, raft_time began)
{
    const struct raft_sim *sim = disk->sim;
    struct raft_disk_fault sum;
    if (disk->held) {
        return UINT64_MAX;
    }

    if (!raft_faults_disk(&sim->faults, sim->now, disk->id - 1, &sum)) {
        return began + disk->latency_max;
    }

    raft_time end = began + disk->latency_max + sum.delay_us;
    for (uint64_t left = sim->faults.used; left != 0; left &= left - 1) {
        raft_time until = sim->faults.list[__builtin_ctzll(left)].until;
        if (until > sim->now && until < end) {
            end = until;
        }
    }
    return end;
}

void raft_sim_disk_latency(struct raft_sim *sim, raft_id id, raft_time min, raft_time max)
{
    struct raft_sim_disk *disk = &raft_sim_process(sim, id)->disk;
    disk->latency_min = min;
    disk->latency_max = max;
}

void raft_sim_disk_hold(struct raft_sim *sim, raft_id id, bool hold)
{
    struct raft_sim_disk *disk = &raft_sim_process(sim, id)->disk;
    bool released = disk->held && !hold;
    disk->held = hold;
    disk->held_until = UINT64_MAX;

    if (released) {
        raft_sim_disk_wake(disk, 0);
        raft_sim_process(sim, id)->is_due_valid = false; /* A program may wait for its disk. */
    }
}

void raft_sim_disk_hold_until(struct raft_sim_disk *disk, raft_time until)
{
    /* A shorter hold must not end a longer one. */
    if (!disk->held || disk->held_until < until) {
        disk->held = true;
        disk->held_until = until;
        raft_sim_schedule(disk->sim, until, RAFT_SIM_EVENT_RELEASE, disk->id, 0);
    }
}

void raft_sim_disk_one(struct raft_sim *sim, raft_id id)
{
    struct raft_sim_disk *disk = &raft_sim_process(sim, id)->disk;
    bool held = disk->held;
    if (raft_sim_node(sim, id) == nullptr) {
        return;
    }

    if (sim->guest != nullptr) {
        disk->finishes++;
        return;
    }

    disk->held = false;
    raft_sim_disk_due(disk);
    disk->held = held;
}

void raft_sim_disk_full(struct raft_sim *sim, raft_id id, bool full)
{
    struct raft_sim_disk *disk = &raft_sim_process(sim, id)->disk;
    disk->full = full;
    raft_log_memory_fail(disk->log, full ? RAFT_FULL : RAFT_OK);
}

/* Queues an operation and draws its latency. It counts towards a planned crash (raft_sim_crash_in),
 * and is dropped if the process is dead. */
static void enqueue(struct raft_operation_writer *port, struct raft_operation *operation)
{
    struct raft_sim_disk *disk = (struct raft_sim_disk *)port;
    struct raft_sim *sim = disk->sim;
    struct raft_sim_process *process = raft_sim_process(sim, disk->id);
    if (!raft_sim_process_count_effect(process)) {
        raft_operation_free(operation);
        return;
    }

    raft_operation_push(&disk->operations, operation);

    /* The disk does one operation at a time, so this one begins when the last has finished. */
    raft_time start = disk->busy_until > sim->now ? disk->busy_until : sim->now;
    disk->busy_until = start + raft_sim_draw(sim, raft_sim_stream(RAFT_SIM_STREAM_DISK, disk->id),
                                             disk->latency_min, disk->latency_max);

    struct raft_disk_fault fault;
    if (is_write(operation) && raft_faults_disk(&sim->faults, sim->now, disk->id - 1, &fault)) {
        disk->busy_until += fault.delay_us;
    }

    raft_sim_schedule(sim, disk->busy_until, RAFT_SIM_EVENT_DISK, disk->id, process->lives);
}

static bool is_write(const struct raft_operation *operation)
{
    return operation->kind != RAFT_OPERATION_READ && operation->kind != RAFT_OPERATION_IMAGE;
}

/* Runs the operation. Returns false when the disk is too full for a write. */
static bool run_operation(struct raft_sim_disk *disk, struct raft_operation *operation)
{
    struct raft_disk_fault fault;
    const struct raft_sim *sim = disk->sim;

    /* The node is told that its snapshot was not stored. A write of the log is tried again
     * instead. */
    if (is_write(operation) && raft_faults_disk(&sim->faults, sim->now, disk->id - 1, &fault) &&
        fault.is_full) {
        bool is_store = operation->kind == RAFT_OPERATION_STORE;
        operation->error = is_store ? RAFT_FULL : RAFT_OK;
        return is_store;
    }

    if (operation->kind == RAFT_OPERATION_STORE) {
        operation->error = finish_store(disk, operation);
    } else if (is_write(operation)) {
        return finish_write(disk, &operation->write) != RAFT_FULL;
    } else {
        raft_operation_read(operation, disk->log);
    }
    return true;
}

/* Tells the node that its write waits for space, or lets one operation overtake that write
 * (gate/waiting.h). Each call gives the node at most one input, because that may crash it. */
static void overtake(struct raft_sim_disk *disk, struct raft_gate *gate)
{
    if (!disk->full_told) {
        report_full(disk, true);
        return;
    }

    (void)raft_waiting_drop_replaced(&disk->operations);

    struct raft_operation *store = raft_waiting_take_store(&disk->operations);
    if (store != nullptr) {
        if (store->error == RAFT_OK) {
            (void)run_operation(disk, store); /* A snapshot never waits. */
        }
        raft_operation_deliver(store, &disk->outcomes, gate);
        return;
    }

    struct raft_operation *term = raft_waiting_make_term(&disk->operations);
    if (term != nullptr && run_operation(disk, term)) {
        raft_waiting_note_term(&disk->operations, term);
        raft_operation_deliver(term, &disk->outcomes, gate);
    } else if (term != nullptr) {
        raft_operation_free(term);
    }
}

static bool has_room(const struct raft_sim_disk *disk, const struct raft_log_write *write)
{
    for (uint32_t i = 0; i < write->count && disk->entry_bytes_max != 0; i++) {
        if (write->entries[i].bytes > disk->entry_bytes_max) {
            return false;
        }
    }
    return true;
}

/* Any refusal of the log but RAFT_FULL is a bug of the node. */
static enum raft_error finish_write(struct raft_sim_disk *disk, const struct raft_log_write *write)
{
    enum raft_error error = has_room(disk, write) ? raft_log_write(disk->log, write, 1) : RAFT_FULL;

    if (error == RAFT_OK) {
        raft_sim_process(disk->sim, disk->id)->file_writes = ++disk->sim->file_writes;
        raft_sim_report(raft_sim_process(disk->sim, disk->id),
                        &(struct raft_check_event){.kind = RAFT_ON_DURABLE, .write = write});
        if (write->install != nullptr) {
            disk->snapshot = write->install->index;
        }
    } else if (error != RAFT_FULL) {
        raft_audit_fail(disk->sim->audit, "log: the log of n%u rejected a write: %s", disk->id,
                        raft_error_text(error));
    }
    return error;
}

/* Stores the node's own snapshot, and removes the entries before operation->first. */
static enum raft_error finish_store(struct raft_sim_disk *disk,
                                    const struct raft_operation *operation)
{
    if (disk->image_bytes_max != 0 && operation->snapshot.bytes > disk->image_bytes_max) {
        return RAFT_FULL;
    }

    if (operation->first == 0) { /* A snapshot from the leader: the next write stores it. */
        return disk->full ? RAFT_FULL : RAFT_OK;
    }

    enum raft_error error =
        raft_log_compact(disk->log, &operation->snapshot, operation->image, operation->first);
    raft_sim_hash_add(disk->sim, operation->snapshot.checksum);

    if (error == RAFT_OK) {
        disk->snapshot = operation->snapshot.index;
        disk->sim->counts.snapshots++;
    } else if (error != RAFT_FULL) {
        raft_audit_fail(disk->sim->audit, "log: the log of n%u rejected a snapshot: %s", disk->id,
                        raft_error_text(error));
    }
    return error;
}

/* -- results for the node, after they have passed its gate (gate/gate.h) ------------------------*/

/* Adds a number to the hash of the run, and returns the node of the disk. */
static struct raft_node *hash_and_get_node(const struct raft_sim_disk *disk, uint64_t number)
{
    raft_sim_hash_add(disk->sim, number);
    return raft_sim_node(disk->sim, disk->id);
}

static void report_persisted(void *context, uint64_t seq)
{
    report_full(context, false);
    raft_node_persisted(hash_and_get_node(context, seq), seq);
}

static void report_term_stored(void *context, uint64_t seq)
{
    raft_node_term_stored(hash_and_get_node(context, seq), seq);
}

static void report_entries(void *context, bool, uint64_t token, enum raft_error error,
                           const struct raft_entry *entries, uint32_t count)
{
    raft_node_entries(hash_and_get_node(context, token), token, error, entries, count);
}

static void report_stored(void *context, enum raft_error error)
{
    raft_node_stored(hash_and_get_node(context, error), error);
}

static void report_image(void *context, uint64_t token, enum raft_error error,
                         struct raft_span data)
{
    raft_node_image(hash_and_get_node(context, token), token, error, data);
}

static void report_full(void *context, bool is_full)
{
    struct raft_sim_disk *disk = context;
    if (disk->full_told != is_full) {
        disk->full_told = is_full;
        raft_node_space(raft_sim_node(disk->sim, disk->id), is_full);
    }
}
