/* SPDX-License-Identifier: MIT
 *
 * Shared by the files of this folder, which write the sentence of a step. Each kind of step has a
 * function. It reads the facts of the step (recording->facts) and the state after the step
 * (recording->past), and writes only what they prove: what has happened, and one reason for it. It
 * never predicts what a node will do; it may say what Raft requires.
 */
#ifndef RAFT_RECORDING_SENTENCES_DESCRIBE_H
#define RAFT_RECORDING_SENTENCES_DESCRIBE_H

#include "base/text.h"
#include "narrator/say.h"
#include "recording/internal.h"

typedef void raft_describe_function(const struct raft_recording *recording,
                                    struct raft_describe *out);
/* cluster.c */
raft_describe_function raft_describe_start, raft_describe_process, raft_describe_network,
    raft_describe_members, raft_describe_time;
/* elections.c */
raft_describe_function raft_describe_ask, raft_describe_answer, raft_describe_split,
    raft_describe_won, raft_describe_leave, raft_describe_role;
/* logs.c */
raft_describe_function raft_describe_write, raft_describe_misfit, raft_describe_delete,
    raft_describe_store, raft_describe_commit, raft_describe_learn, raft_describe_snapshot,
    raft_describe_busy, raft_describe_loss;

/* SAY appends to the sentence, WHY to the reason after it. Both need a variable `out`. */
#define SAY(...) raft_text_append(out->text, sizeof out->text, __VA_ARGS__)
#define WHY(...) raft_text_append(out->why.text, sizeof out->why.text, __VA_ARGS__)

/* The same two texts, for the sentences of narrator/say.h. */
#define SAID    RAFT_SPEECH(out->text)
#define REASON  RAFT_SPEECH(out->why.text)
#define TELLING ((struct raft_telling){SAID, REASON})

static inline struct raft_subject raft_describe_subject(const struct raft_scene_group *group)
{
    return (struct raft_subject){group->names, group->count == 1};
}

/* Returns the nodes of all facts of the step. */
struct raft_scene_group raft_describe_nodes(const struct raft_recording *recording);
/* Returns the bit of a node in a mask of places; 0 = the node is unknown. */
uint64_t raft_describe_bit(const struct raft_recording *recording, raft_id id);

#endif
