/* SPDX-License-Identifier: MIT
 *
 * Records the faults of disks. They change no link and no side of the scene.
 */
#include "base/text.h"
#include "recorder/recording_internal.h"
#include "shm/event_fields.h"
#include "shm/event_text.h"

void raft_recording_disk_fault(struct raft_recording *recording, const struct raft_shm_event *event)
{
    struct raft_fact fact = {.kind = RAFT_FACT_NETWORK, .node = event->node};
    if (event->type == RAFT_SHM_EVENT_FAULT) {
        fact.disk = RAFT_FACT_DISK_FAULT;
        fact.has_ended = !event->fault.is_made;
        raft_shm_event_fault_text(event, fact.text, sizeof fact.text);
        raft_facts_record(recording, &fact, NULL);
    } else if (event->data.change == RAFT_SHM_CHANGE_POWER_CUT && event->power_cut.files > 0) {
        char text[RAFT_SHM_SENTENCE];
        fact.disk = RAFT_FACT_DISK_LOSS;
        raft_shm_event_text(event, text, sizeof text);
        raft_text_format(fact.text, sizeof fact.text, "%s", text);
        raft_facts_record(recording, &fact, NULL);
    }
}
