/* SPDX-License-Identifier: MIT
 *
 * Reads the events of a run, and counts how often it has met rare cases such as a snapshot. These
 * counts are its "coverage"; their enum raft_situation does not list the planned situations. Events
 * show the power cuts, and the snapshots of built-in nodes. The adapter of a program keeps its
 * counts in a note, a JSON text in the status table. Snapshots and votes of a server are not
 * counted.
 */
#include "chaos/events.h"

#include <inttypes.h>
#include <signal.h>
#include <string.h>
#include <sys/param.h>

#include "notes/program.h"
#include "raft/effect.h"
#include "state/metering.h"
#include "state/run.h"
#include "view/idle_faults.h"

struct raft_archive *chaos_record_open(const struct chaos *chaos, uint64_t seq)
{
    struct raft_archive_source source = run_present(chaos->call);
    source.since = seq + 1;
    return raft_archive_open(&source);
}

bool chaos_record_next(struct raft_archive *record, struct raft_shm_event *event)
{
    struct raft_archive_item item;
    while (raft_archive_next(record, &item)) {
        if (item.kind == RAFT_ARCHIVE_EVENT) {
            *event = item.event;
            return true;
        }
    }
    return false;
}

static bool begins_fault(const struct raft_shm_event *event)
{
    if (event->type == RAFT_SHM_EVENT_FAULT) {
        return event->fault.is_made && !event->fault.is_of_clients;
    }
    if (event->data.change == RAFT_SHM_CHANGE_NEEDED_NODE) {
        return event->needed_node.is_process != 0;
    }

    return event->type == RAFT_SHM_EVENT_PROCESS &&
           (event->process.state == RAFT_SHM_PROCESS_STOPPING ||
            event->process.state == RAFT_SHM_PROCESS_PAUSED ||
            event->data.down == RAFT_SHM_DOWN_BY_KILL);
}

/* Returns the time before which a fault cannot have harmed a write that this run checks. */
static uint64_t find_first_write_ns(const struct chaos *chaos)
{
    if (!chaos_checks_user_faults(chaos) || chaos->since_ns == UINT64_MAX) {
        return 0;
    }

    uint64_t acked_ms = chaos_first_acked_ms(chaos);
    return acked_ms != 0 ? chaos_wall_ns(chaos, acked_ms) : UINT64_MAX;
}

/* Returns the count to which the event belongs; nullptr = it is no fault. */
static uint64_t *find_count(struct chaos *chaos, const struct raft_shm_event *event)
{
    if (event->type == RAFT_SHM_EVENT_FAULT && event->fault.is_made) {
        return &chaos->made[raft_fault_kind_stored(event->data.kind)];
    }

    if (event->type != RAFT_SHM_EVENT_PROCESS || event->data.change == RAFT_SHM_CHANGE_WATCHER) {
        return nullptr;
    }

    if (event->process.state == RAFT_SHM_PROCESS_PAUSED) {
        return &chaos->made[RAFT_FAULT_PAUSE];
    }

    bool is_asked = event->data.down == RAFT_SHM_DOWN_ASKED;
    if (event->data.down == RAFT_SHM_DOWN_BY_KILL ||
        (is_asked && event->process.exit_signal == SIGKILL)) {
        return &chaos->made[RAFT_FAULT_CRASH];
    }
    return is_asked ? &chaos->stops : nullptr;
}

void chaos_record_user_faults(struct chaos *chaos)
{
    if (!chaos_is_passive(chaos)) {
        return;
    }

    memset(chaos->made, 0, sizeof chaos->made);
    chaos->stops = 0;

    /* A fault may come after the start of this process, and yet before chaos->run_seq. */
    uint64_t first_write_ns = find_first_write_ns(chaos);
    struct raft_archive *record =
        chaos_record_open(chaos, first_write_ns != 0 ? 0 : chaos->run_seq);
    struct raft_archive_item item;
    while (raft_archive_next(record, &item)) {
        if (item.kind != RAFT_ARCHIVE_EVENT) {
            continue;
        }

        uint64_t *count = find_count(chaos, &item.event);
        if (item.real < first_write_ns) {
            bool is_fault = count != nullptr || begins_fault(&item.event);
            chaos->has_early_fault |= is_fault && item.real >= chaos->since_ns;
        } else if (count != nullptr) {
            (*count)++;
        }
    }
    raft_archive_close(&record);
}

void chaos_record_overlap(struct chaos *chaos)
{
    if (chaos_has_votes(chaos)) {
        return;
    }

    struct metering metering = {};
    chaos->overlap = metering_read(&metering, chaos->call, chaos->run_seq).overlap;
    metering_finish(&metering);
}

/* No event tells yet that an active disk fault has had no effect. */
static bool is_active_and_unmet(const struct call *call, uint64_t id)
{
    const struct raft_faults *faults = &call->view->faults;
    for (uint32_t i = 0; i < RAFT_FAULTS_MAX; i++) {
        if (faults->list[i].id == id) {
            return raft_idle_faults_is_unmet(call->shm, &faults->list[i]);
        }
    }
    return false;
}

void chaos_record_omit_idle_faults(struct chaos *chaos)
{
    uint64_t first_write_ns = find_first_write_ns(chaos);
    struct raft_archive *record =
        chaos_record_open(chaos, first_write_ns != 0 ? 0 : chaos->run_seq);
    struct raft_archive_item item;
    uint64_t first_id = UINT64_MAX; /* The faults before this one were never counted. */
    uint64_t id = 0;                /* of the last event of a fault */
    uint64_t *made = nullptr;       /* the count of that fault */
    while (raft_archive_next(record, &item)) {
        const struct raft_shm_event *event = &item.event;
        if (item.kind != RAFT_ARCHIVE_EVENT || item.real < first_write_ns) {
            continue;
        }

        bool is_idle = false;
        if (event->type == RAFT_SHM_EVENT_FAULT) {
            id = event->fault.id;
            made = &chaos->made[raft_fault_kind_stored(event->data.kind)];
            if (event->fault.is_made) {
                first_id = MIN(first_id, id);
                is_idle = is_active_and_unmet(chaos->call, id);
            }
        } else if (event->data.change == RAFT_SHM_CHANGE_NO_EFFECT) {
            /* This event follows that of the fault's end. */
            is_idle = event->no_effect.fault == id && !is_active_and_unmet(chaos->call, id);
        }

        if (is_idle && id >= first_id && made != nullptr && *made > 0) {
            (*made)--;
            chaos->idle++;
        }
    }
    raft_archive_close(&record);

    chaos->drawn -= MIN(chaos->idle, chaos->drawn);
    chaos->planned = MIN(chaos->planned, chaos_count_faults(chaos) - chaos->drawn);
    if (chaos->idle > 0) {
        say(chaos->call, "not counted: %" PRIu64 " fault%s that had no effect", chaos->idle,
            raft_plural(chaos->idle));
    }
}

uint64_t chaos_first_acked_ms(const struct chaos *chaos)
{
    uint64_t of_writers = chaos->writers.first_acked_ms;
    uint64_t of_clients = chaos->clients != nullptr ? chaos->clients->first_acked_ms : 0;
    return of_writers != 0 && of_clients != 0 ? MIN(of_writers, of_clients)
                                              : MAX(of_writers, of_clients);
}

bool chaos_record_has_missed_fault(const struct chaos *chaos)
{
    if (!chaos_checks_user_faults(chaos)) {
        return false;
    }

    uint64_t last_ns = 0;
    struct raft_archive *record = chaos_record_open(chaos, 0);
    struct raft_archive_item item;
    while (raft_archive_next(record, &item)) {
        if (item.kind == RAFT_ARCHIVE_EVENT && item.real >= chaos->since_ns &&
            begins_fault(&item.event)) {
            last_ns = item.real;
        }
    }
    raft_archive_close(&record);

    return last_ns != 0 && last_ns < find_first_write_ns(chaos);
}

static void add_notes(const struct chaos *chaos, uint64_t counts[RAFT_SITUATION_COUNT])
{
    for (uint32_t slot = 0; slot < RAFT_NODES_MAX; slot++) {
        const struct raft_note_coverage note = raft_note_coverage_read(chaos->call->shm, slot);
        for (enum raft_situation i = 0; i < RAFT_SITUATION_COUNT; i++) {
            counts[i] += note.counts[i];
        }
    }
}

void chaos_record_begin(struct chaos *chaos)
{
    add_notes(chaos, chaos->situations_before);
}

static void add_event(const struct raft_shm_event *event, uint64_t counts[RAFT_SITUATION_COUNT])
{
    bool is_trace = event->type == RAFT_SHM_EVENT_TRACE;
    if (is_trace && event->trace.code == RAFT_TRACE_SNAPSHOT_TAKEN) {
        counts[RAFT_SITUATION_SNAPSHOT_TAKEN]++;
    } else if (is_trace && event->trace.code == RAFT_TRACE_SNAPSHOT_INSTALLED) {
        counts[RAFT_SITUATION_SNAPSHOT_INSTALLED]++;
    }
}

/* Returns whether the power was cut under the run's writes, with or without a loss. */
static bool count_situations(const struct chaos *chaos, uint64_t counts[RAFT_SITUATION_COUNT])
{
    uint64_t first_write_ns = find_first_write_ns(chaos);
    bool has_cut = chaos_has_cut_power(chaos);
    struct raft_archive *record = chaos_record_open(chaos, chaos->run_seq);
    struct raft_archive_item item;

    /* The notes count from the start of the cluster. */
    add_notes(chaos, counts);
    for (enum raft_situation i = 0; i < RAFT_SITUATION_COUNT; i++) {
        counts[i] -= MIN(counts[i], chaos->situations_before[i]);
    }

    while (raft_archive_next(record, &item)) {
        if (item.kind == RAFT_ARCHIVE_GAP) {
            run_warn(chaos->call, &item.gap);
        }
        if (item.kind != RAFT_ARCHIVE_EVENT) {
            continue;
        }

        add_event(&item.event, counts);
        if (item.event.data.change == RAFT_SHM_CHANGE_POWER_CUT && item.real >= first_write_ns) {
            has_cut = true;
            if (item.event.power_cut.files > 0) {
                counts[RAFT_SITUATION_DATA_LOST]++;
            }
        }
    }

    raft_archive_close(&record);
    return has_cut;
}

static const char *explain_no_cut(const struct chaos *chaos)
{
    if (chaos_is_passive(chaos)) {
        return "requires up --disk-faults, and kill --power after the first write";
    }
    if ((chaos->plan.disks & CHAOS_CUTS) != 0) {
        return "try a longer --for";
    }
    return "requires up --disk-faults and the power fault";
}

static const char *explain_no_snapshot(const struct chaos *chaos)
{
    if (!chaos_is_native(chaos)) {
        return "none was seen; if the program takes snapshots, make it take them more often";
    }

    if (chaos->kind == RAFT_KIND_EMBEDDED) {
        return "requires the crash fault";
    }

    return chaos->clients == nullptr
               ? "requires --clients, and a cluster created with a small --snapshot-every"
               : "requires a cluster created with a smaller --snapshot-every";
}

static const char *explain_no_install(const struct chaos *chaos, const struct coverage *coverage)
{
    if (coverage->counts[RAFT_SITUATION_SNAPSHOT_TAKEN] == 0) {
        return explain_no_snapshot(chaos);
    }
    if (chaos->kind == RAFT_KIND_EMBEDDED) {
        return "requires the crash fault, and a majority without the leader";
    }
    if (chaos_is_native(chaos)) {
        return "a follower must fall behind the leader's log: try a longer --for";
    }
    return "none was seen: try a longer --for, or pass your program's names for "
           "last_included_index and success to up --fields";
}

struct coverage chaos_record_coverage(const struct chaos *chaos)
{
    struct coverage coverage = {};
    const char **advice = coverage.advice;
    bool has_cut = count_situations(chaos, coverage.counts);
    advice[RAFT_SITUATION_DATA_LOST] = has_cut ? COVERAGE_NO_LOSS : explain_no_cut(chaos);
    if (chaos_runs_servers(chaos)) {
        return coverage;
    }

    advice[RAFT_SITUATION_SNAPSHOT_TAKEN] = explain_no_snapshot(chaos);
    advice[RAFT_SITUATION_SNAPSHOT_INSTALLED] = explain_no_install(chaos, &coverage);
    if (!chaos_is_native(chaos)) {
        advice[RAFT_SITUATION_VOTE_PROBED] =
            coverage_explain_votes(chaos->call->view->nodes_count,
                                   chaos->made[RAFT_FAULT_CRASH] > 0 || chaos_has_cut_power(chaos));
    }
    return coverage;
}
