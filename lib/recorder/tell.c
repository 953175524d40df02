/* SPDX-License-Identifier: MIT
 *
 * The sentences of a recording: what happened, then why or what follows.
 */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "recorder/tell.h"

bool raft_tell_step(const struct raft_recording *recording, struct raft_tell *tell)
{
    static raft_tell_function *const functions[] = {
        [RAFT_FACT_START] = raft_tell_start,       [RAFT_FACT_PROCESS] = raft_tell_process,
        [RAFT_FACT_NETWORK] = raft_tell_network,   [RAFT_FACT_ASK] = raft_tell_ask,
        [RAFT_FACT_ANSWER] = raft_tell_answer,     [RAFT_FACT_SPLIT] = raft_tell_split,
        [RAFT_FACT_WON] = raft_tell_won,           [RAFT_FACT_LEAVE] = raft_tell_leave,
        [RAFT_FACT_WRITE] = raft_tell_write,       [RAFT_FACT_MISFIT] = raft_tell_misfit,
        [RAFT_FACT_STORE] = raft_tell_store,       [RAFT_FACT_COMMIT] = raft_tell_commit,
        [RAFT_FACT_LEARN] = raft_tell_learn,       [RAFT_FACT_MEMBERS] = raft_tell_members,
        [RAFT_FACT_SNAPSHOT] = raft_tell_snapshot, [RAFT_FACT_BUSY] = raft_tell_busy,
        [RAFT_FACT_TIME] = raft_tell_time,
    };
    *tell = (struct raft_tell){.text = ""};
    functions[recording->facts.list[0].kind](recording, tell);
    return tell->text[0] != '\0';
}

const struct raft_scene_node *raft_tell_find(const struct raft_recording *recording, raft_id id)
{
    for (uint32_t i = 0; i < recording->past.count; i++) {
        if (recording->past.nodes[i].id == id) {
            return &recording->past.nodes[i];
        }
    }
    return NULL;
}

/* Explains the state by its logs, roles and terms. */
void raft_tell_state(const struct raft_recording *recording, struct raft_tell *tell)
{
    struct raft_scene_sentence sentence;
    raft_scene_explain(&recording->past, &sentence);
    (void)snprintf(tell->standing, sizeof tell->standing, "%s", sentence.text);
    tell->focus = sentence.focus;
    if (strcmp(recording->standing, sentence.text) == 0) {
        return; /* The step before has said it. */
    }
    WHY("%s%s", tell->why[0] != '\0' && sentence.text[0] != '\0' ? " " : "", sentence.text);
}

uint64_t raft_tell_place(const struct raft_recording *recording, raft_id id)
{
    const struct raft_scene_node *node = raft_tell_find(recording, id);
    return node != NULL ? UINT64_C(1) << raft_scene_place(&recording->past, node) : 0;
}

void raft_tell_names(const struct raft_recording *recording, struct raft_tell_group *group)
{
    group->count = (uint32_t)__builtin_popcountll(group->places);
    raft_scene_names(&recording->past, group->places, group->names, sizeof group->names);
}

void raft_tell_gather(const struct raft_recording *recording, struct raft_tell_group *group)
{
    *group = (struct raft_tell_group){.places = 0};
    for (uint32_t i = 0; i < recording->facts.count; i++) {
        group->places |= raft_tell_place(recording, recording->facts.list[i].node);
    }
    raft_tell_names(recording, group);
}

/* "entry 3", "entries 3 to 5" */
const char *raft_tell_entries(char text[64], raft_index first, raft_index last)
{
    (void)snprintf(text, 64, first >= last ? "entry %" PRIu64 : "entries %" PRIu64 " to %" PRIu64,
                   last, last);
    if (first < last) {
        (void)snprintf(text, 64, "entries %" PRIu64 " to %" PRIu64, first, last);
    }
    return text;
}
