/* SPDX-License-Identifier: MIT
 *
 * Crashes a guest's node between two changes of its files, cuts its power, or makes a write or a
 * sync fail, and notes each of these for the report.
 */
#include <string.h>

#include "base/hash.h"
#include "base/text.h"
#include "disk/cut.h"
#include "guest/internal.h"

bool raft_guest_has_synced(const struct raft_guest *guest)
{
    return raft_virtual_has_synced(guest->cluster);
}

/* Drops the oldest lines to make room. */
static void add_line(char lines[RAFT_GUEST_TEXT], raft_id id, const char *text)
{
    while (strlen(lines) + strlen(text) + sizeof "n63: \n" > RAFT_GUEST_TEXT) {
        const char *second = lines + strcspn(lines, "\n") + 1;
        memmove(lines, second, strlen(second) + 1);
    }

    raft_text_append(lines, RAFT_GUEST_TEXT, "n%u: %s\n", id, text);
}

void raft_guest_cut_power(void *context, raft_id id, bool is_torn)
{
    struct raft_guest *guest = context;
    struct raft_random random;
    struct raft_disk_loss loss;
    if (raft_sim_failure(guest->sim) != nullptr) {
        return;
    }

    /* The sectors that a torn write keeps depend only on the seed, the node and its life, so a
     * replay keeps the same ones. */
    uint64_t seed = raft_hash_u64(raft_hash_u64(RAFT_HASH_SEED, guest->sim->options.seed), id);
    raft_random_seed(&random, raft_hash_u64(seed, guest->list[id - 1].process->lives));
    raft_virtual_cut(guest->cluster, id - 1, is_torn ? &random : nullptr, &loss);

    if (loss.unchecked_files > 0) {
        raft_text_format(guest->report.unchecked_files, sizeof guest->report.unchecked_files, "%s",
                         loss.unchecked);
    }

    if (loss.is_blind) {
        raft_text_format(guest->report.unchecked_files, sizeof guest->report.unchecked_files,
                         "any file (asynchronous writes escape the power cuts)");
    } else {
        guest->report.cuts++;
    }

    if (loss.text[0] != 0) {
        raft_sim_trace(guest->sim, RAFT_SIM_WORLD, id, "%s", loss.text);
    }

    /* What waits for a slow disk may not have reached a file at all. */
    struct raft_guest_node *node = &guest->list[id - 1];
    node->crashes.has_lost_unsynced |= loss.files > 0 || node->accesses.count > 0;

    if (loss.files > 0) {
        guest->report.situations[RAFT_SITUATION_DATA_LOST]++;
        add_line(guest->report.losses, id, loss.text);
    }
}

void raft_guest_plan_crash(void *context, raft_id id, const struct raft_sim_file_crash *crash)
{
    struct raft_guest *guest = context;
    struct raft_guest_crashes *crashes = &guest->list[id - 1].crashes;
    if (crash == nullptr) {
        crashes->calls = 0;
        return;
    }

    guest->report.planned_crashes++;
    crashes->calls |= 1U << crash->before;
    crashes->planned[crash->before] = *crash;
    crashes->crash_plans[crash->before] =
        raft_sim_plans_add(guest->sim->plans, RAFT_SIM_PLAN_CRASH);
}

void raft_guest_crash_if_due(struct raft_guest_node *node)
{
    struct raft_guest_crashes *crashes = &node->crashes;
    uint8_t call = raft_virtual_moment(node->guest->cluster, node->adapter.id - 1).next.call;
    if (call >= RAFT_FILE_CALL_END || (crashes->calls >> call & 1) == 0) {
        return;
    }

    if (crashes->planned[call].skip > 0) {
        crashes->planned[call].skip--;
        return;
    }

    node->guest->report.reached_crashes++;
    raft_sim_plans_note_effect(node->guest->sim->plans, crashes->crash_plans[call]);
    crashes->calls &= ~(1U << call);
    crashes->due = crashes->planned[call];
    crashes->due_life = node->process->lives;
    crashes->has_cut_first_start |=
        !node->adapter.has_sent || node->guest->sim->counts.elections == 0;

    node->process->killed = true;
    raft_sim_process_die(node->process);
}

void raft_guest_note_crash(void *context, raft_id id, char *text, size_t bytes)
{
    struct raft_guest *guest = context;
    const struct raft_disk_moment moment = raft_virtual_moment(guest->cluster, id - 1);
    raft_disk_moment_text(&moment, text, bytes);

    if (text[0] != '\0' && raft_sim_failure(guest->sim) == nullptr) {
        add_line(guest->report.crashes, id, text);
    }
}

void raft_guest_finish_crash(void *context, raft_id id)
{
    struct raft_guest *guest = context;
    const struct raft_guest_node *node = &guest->list[id - 1];
    const struct raft_sim_file_crash *crash = &node->crashes.due;
    if (node->crashes.due_life != node->process->lives) { /* A breakpoint has killed it. */
        return;
    }

    if (crash->kind != RAFT_FAULT_CRASH) {
        raft_guest_cut_power(guest, id, crash->kind == RAFT_FAULT_TORN);
    }

    if (crash->restarts) {
        raft_sim_start(guest->sim, id);
    }
}

void raft_guest_plan_error(void *context, raft_id id, enum raft_file_call call, uint64_t skip)
{
    struct raft_guest *guest = context;
    if (call != RAFT_FILE_NO_CALL) {
        guest->report.planned_errors++;
        guest->list[id - 1].crashes.error_plan =
            raft_sim_plans_add(guest->sim->plans, RAFT_SIM_PLAN_DISK_ERROR);
    }

    raft_virtual_plan_error(guest->cluster, id - 1, call, skip);
}

void raft_guest_note_error(struct raft_guest_node *node)
{
    struct raft_guest *guest = node->guest;
    raft_id id = node->adapter.id;
    const struct raft_disk_change *failed = raft_virtual_error(guest->cluster, id - 1);
    if (failed == nullptr) {
        return;
    }

    char text[2 * RAFT_DISK_CHANGE_NAME];
    raft_disk_error_text(failed, text, sizeof text);
    raft_sim_trace(guest->sim, RAFT_SIM_WORLD, id, "%s", text);
    add_line(guest->report.failed_calls, id, text);

    const struct raft_sim_guest *hooks = guest->sim->guest;
    if (hooks->call_failed != nullptr) {
        hooks->call_failed(hooks->viewer, id, text);
    }

    guest->report.disk_errors++;
    raft_sim_plans_note_effect(guest->sim->plans, node->crashes.error_plan);
    node->process->disk.has_failed = true;
}

void raft_guest_kill_failed(struct raft_guest_node *node, const char *how)
{
    if (!raft_guest_can_run(node)) {
        return;
    }

    raft_sim_trace(node->guest->sim, RAFT_SIM_WORLD, node->adapter.id,
                   "stops working after its disk error: %.*s", (int)strcspn(how, "\n"), how);
    node->crashes.has_stopped_at_error = true;
    node->process->killed = true;
    raft_sim_process_die(node->process);
}
