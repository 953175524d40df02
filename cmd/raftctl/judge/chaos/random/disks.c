/* SPDX-License-Identifier: MIT
 *
 * Chooses the disk faults of `chaos`, and reads what its power cuts have taken from the events.
 */
#include "chaos/random/disks.h"

#include "chaos/events.h"
#include "faults/disks.h"
#include "inject/disk_faults.h"
#include "shm/event_fields.h"
#include "shm/event_text.h"

/* A node with such a disk dies or cannot start, and the run would blame it for that. */
static void refuse_broken_disks(const struct chaos *chaos)
{
    const struct raft_view *view = chaos->call->view;
    bool restarts =
        (chaos->faults & RAFT_FAULT_BIT(CRASH)) != 0 || (chaos->plan.disks & CHAOS_CUTS) != 0;

    for (uint32_t i = 0; i < view->nodes_count; i++) {
        struct raft_disk_fault fault;
        const char *why = nullptr;
        (void)raft_faults_disk(&view->faults, view->now, view->nodes[i].slot, &fault);
        if (fault.fails) {
            why = "is failing, so the node may die";
        } else if (fault.holds && restarts) {
            why = "is held, so the node may not start after a crash";
        } else if (fault.is_full && restarts) {
            why = "is full, so the node may not start after a crash";
        }

        if (why != nullptr) {
            fatal(chaos->call, EXIT_REFUSED,
                  "the disk of n%u %s (remove the fault with raftctl heal)", view->nodes[i].id,
                  why);
        }
    }
}

void chaos_disks_choose(struct chaos *chaos, const struct raft_fault_list *list)
{
    /* A disk fault that the list names must be possible. "all" includes disk faults only if they
     * are. */
    if ((list->named.kinds & CHAOS_DISKS) != 0) {
        disk_faults_require(chaos->call);
    }
    chaos->plan.disks = disk_faults_are_on(chaos->call) ? list->chosen.kinds & CHAOS_DISKS : 0;
    refuse_broken_disks(chaos);
}

void chaos_disks_report(const struct chaos *chaos, struct raft_json *json)
{
    struct raft_archive *record = chaos_record_open(chaos, chaos->run_seq);
    struct raft_shm_event event;
    struct raft_json *lost = raft_json_add_object(json, "lost");
    bool is_shown = !raft_json_bool(json, "ok", false) || chaos->call->verbose;

    while (chaos_record_next(record, &event)) {
        bool is_unchecked = event.power_cut.is_blind || event.power_cut.unchecked > 0;
        if (event.data.change == RAFT_SHM_CHANGE_POWER_CUT &&
            (event.power_cut.files > 0 || is_unchecked)) {
            char node[16] = "";
            char text[RAFT_SHM_SENTENCE];
            append(node, sizeof node, "n%u", event.node);
            raft_shm_event_text(&event, text, sizeof text);
            raft_json_add_string(lost, node, text);

            if (is_unchecked) {
                raft_json_add_string(raft_json_get(json, "not_checked"), "power", text);
                is_shown = true;
            }
        }
    }
    raft_archive_close(&record);

    /* A loss is normal in a power cut. It is shown only if the run did not pass, a cut was not
     * checked, or -v is given. */
    for (size_t i = 0; is_shown && !chaos->call->json && raft_json_key(lost, i) != nullptr; i++) {
        printf("  %s: %s\n", raft_json_key(lost, i),
               raft_json_string(lost, raft_json_key(lost, i), ""));
    }
}
