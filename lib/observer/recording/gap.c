/* SPDX-License-Identifier: MIT
 *
 * Continues a recording after a gap, from a stored state, or after a restore.
 */
#include <string.h>

#include "faults/kinds.h"
#include "faults/split.h"
#include "raft/config.h"
#include "recording/internal.h"

/* `seen` is nullptr for a node that was removed. */
static void load_node(struct raft_recording *recording, struct raft_recording_info *info,
                      const struct raft_view_node *seen)
{
    static const struct raft_view_node removed = {.process = RAFT_SHM_PROCESS_DOWN};
    if (seen == nullptr) {
        seen = &removed;
    }

    const struct raft_reading_node *read = raft_reading_find(&recording->reading, info->id);
    enum raft_scene_role role =
        raft_recording_role_of(read != nullptr ? read->state.role : RAFT_READING_UNKNOWN);
    bool has_role = raft_view_is_current(seen) && raft_view_knows(seen, RAFT_KNOWN_ROLE);

    *info = (struct raft_recording_info){
        .id = info->id,
        .input = recording->count,
        .record = info->record,
        .has_traces = info->has_traces && !raft_view_is_polled(seen),
        .was_role_seen = has_role,
        .lacks_role = !has_role && raft_view_is_polled(seen),
        .is_pre_voting = seen->node.substate == RAFT_SUBSTATE_PRE_VOTE};

    if (seen->process == RAFT_SHM_PROCESS_PAUSED) {
        role = RAFT_SCENE_PAUSED;
    }
    raft_recording_set_node(recording, info->id, raft_view_is_down(seen) ? RAFT_SCENE_DOWN : role,
                            raft_view_knows(seen, RAFT_KNOWN_TERM) ? seen->node.term : 0,
                            raft_view_knows(seen, RAFT_KNOWN_VOTE) ? seen->node.vote : 0);

    raft_recording_unknown(recording, info->id,
                           seen->node.unknown | RAFT_KNOWN_LOG | RAFT_KNOWN_COMMIT);
    raft_recording_set(recording, RAFT_RECORDING_TRUNCATE, info->id,
                       1); /* The log is not stored. */
    raft_recording_set(recording, RAFT_RECORDING_COMMIT, info->id, 0);
    raft_recording_set(recording, RAFT_RECORDING_FROZEN, info->id, seen->frozen);
    raft_recording_set(recording, RAFT_RECORDING_SIDE, info->id,
                       raft_sides_side(&recording->sides, info->id));
    raft_recording_set(recording, RAFT_RECORDING_MEMBER, info->id,
                       raft_recording_member(&recording->members, info->id));
}

static void load_faults(struct raft_recording *recording, const struct raft_archive_state *state)
{
    recording->sides = (struct raft_sides){.count = 0};
    recording->has_hidden_cuts = false;
    recording->past.has_bad_links = false;
    memset(recording->sideless, 0, sizeof recording->sideless);

    for (uint32_t i = 0; i < state->faults_count; i++) {
        const struct raft_shm_event *fault = &state->faults[i];
        recording->sides = fault->data.network;
        recording->has_hidden_cuts = fault->data.cuts == RAFT_SHM_CUTS_HIDDEN;
        raft_recording_sideless(recording, fault,
                                fault->data.nodes.count == 0 && !fault->fault.is_of_clients);
    }
}

void raft_recording_resume(struct raft_recording *recording, const struct raft_archive_state *state,
                           uint64_t time)
{
    const struct raft_view *view = &state->view;
    raft_steps_end(recording, recording->count);
    raft_recording_advance(recording, time);
    raft_steps_add(recording, &(struct raft_fact){.kind = RAFT_FACT_GAP});

    /* The arrival of a message may be among the missing events, so none counts as lost. */
    while (recording->flights_count > 0) {
        raft_recording_set_fate(recording, recording->flights_count - 1, RAFT_RECORDING_UNSEEN, 0);
    }

    for (uint32_t i = 0; i < view->nodes_count; i++) {
        (void)raft_recording_info(recording, view->nodes[i].id); /* adds a new node */
    }

    recording->members = view->config;
    recording->config_index = view->config_index;
    recording->sides_nodes = recording->present.count;
    recording->hit = 0;
    load_faults(recording, state);

    struct raft_cuts cuts = {.ids = {0}};
    if (state->faults_count > 0) { /* Each has the cuts of all. */
        raft_cuts_of_event(&state->faults[0], &cuts);
    }
    raft_elections_gap(&recording->elections, time);
    raft_reading_gap(&recording->reading);
    raft_reading_resume(&recording->reading, view, &cuts);

    for (uint32_t i = 0; i < recording->present.count; i++) {
        load_node(recording, &recording->infos[i], raft_view_find(view, recording->infos[i].id));
    }

    recording->has_other_voters |= raft_view_has_unknown_voters(view);
    raft_recording_hide_majorities(recording, raft_config_is_joint(&view->config));

    raft_steps_mark_end(recording);
    raft_steps_end(recording, recording->count);
}

void raft_recording_restore(struct raft_recording *recording)
{
    raft_steps_end(recording, recording->count);
    raft_steps_add(recording, &(struct raft_fact){.kind = RAFT_FACT_RESTORE});
    recording->members = recording->reading.members;
    recording->config_index = 0;
    recording->split = 0;

    for (uint32_t i = 0; i < recording->present.count; i++) {
        struct raft_recording_info *info = &recording->infos[i];
        raft_id id = info->id;
        *info = (struct raft_recording_info){.id = id,
                                             .input = recording->count,
                                             .record = info->record,
                                             .has_traces = info->has_traces,
                                             .is_probed = info->is_probed};
        raft_recording_set_node(recording, id, RAFT_SCENE_DOWN, 0, 0);
        raft_recording_set(recording, RAFT_RECORDING_TRUNCATE, id, 1);
        raft_recording_set(recording, RAFT_RECORDING_COMMIT, id, 0);
        raft_recording_set(recording, RAFT_RECORDING_FROZEN, id, false);
        raft_recording_set(recording, RAFT_RECORDING_MEMBER, id,
                           raft_recording_member(&recording->members, id));

        /* Its log is not empty, but unknown until the node shows it. Probes never show it. */
        if ((recording->present.nodes[i].unknown & RAFT_SHM_POLLED) == 0) {
            raft_recording_set(recording, RAFT_RECORDING_LATE, id, true);
        }
    }

    /* Our own nodes begin with other voters, which only the first win shows. */
    raft_recording_hide_majorities(recording, !recording->is_of_servers);
    raft_steps_mark_end(recording);
    raft_steps_end(recording, recording->count);
}
