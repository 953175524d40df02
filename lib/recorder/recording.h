/* SPDX-License-Identifier: MIT
 *
 * A recording of a run that a person can follow: small changes in the order of time, and sentences
 * between them. What happens up to a sentence is one step.
 *
 * The caller adds what the nodes do, in the order in which it happened: events of the status table,
 * messages, changes of logs. recording.c keeps them as changes, facts.c decides which of them
 * belong to one step, and describe.c writes its sentence from the state at that place, so text and
 * picture agree.
 *
 * Steady replication of a busy cluster is one step, without single messages. Elections, faults and
 * conflicts are told in full. Of a very long run the last part is kept. Times are in ns and start
 * anywhere.
 */
#ifndef RAFT_RECORDER_RECORDING_H
#define RAFT_RECORDER_RECORDING_H

#include "recorder/scene.h"
#include "view/view.h"
#include "json/json.h"

struct raft_recording;

/* is_simulated: nothing is missing before the first event, and all timers are known. */
struct raft_recording *raft_recording_create(bool is_simulated);
void raft_recording_free(struct raft_recording **recording); /* NULL is fine */

/* What is known of a node at the beginning, or what its disk contains when it starts again. */
void raft_recording_load(struct raft_recording *recording, const struct raft_scene_node *node,
                         uint64_t time);

/* While it is not known who votes, nothing is said about majorities. */
void raft_recording_hide_majorities(struct raft_recording *recording, bool hide);

void raft_recording_event(struct raft_recording *recording, const struct raft_shm_event *event,
                          uint64_t time);

/* An entry that a node has added to its log, or `count` of one term from there on. */
void raft_recording_append(struct raft_recording *recording, raft_id id,
                           const struct raft_entry *first, uint64_t count, uint64_t time);
void raft_recording_truncate(struct raft_recording *recording, raft_id id, raft_index first,
                             uint64_t time);
void raft_recording_install(struct raft_recording *recording, raft_id id,
                            const struct raft_snapshot *snapshot, bool keep_suffix, uint64_t time);
void raft_recording_commit(struct raft_recording *recording, raft_id id, raft_index commit,
                           uint64_t time);

/* The members that a node uses from now on, by the entry at this index; 0 = the founders. */
void raft_recording_config(struct raft_recording *recording, raft_id id, raft_index index,
                           const struct raft_config *config, uint64_t time);

/* A message that a node has sent or received. Entries need no data. */
void raft_recording_message(struct raft_recording *recording, bool is_outgoing,
                            const struct raft_message *message, uint64_t time);
/* The messages that were sent and not received: returns NULL after the last one. */
const struct raft_message *raft_recording_open(const struct raft_recording *recording, size_t i);
/* Returns the open message with this number in the recording; NULL = there is none. */
const struct raft_message *raft_recording_find(const struct raft_recording *recording,
                                               uint64_t number);
/* UNSEEN: it is overdue, but nothing shows that it is lost. */
enum raft_recording_fate { RAFT_RECORDING_HELD, RAFT_RECORDING_LOST, RAFT_RECORDING_UNSEEN };
/* Of the open message i. Only a held one stays open. */
void raft_recording_fate(struct raft_recording *recording, size_t i, enum raft_recording_fate fate,
                         uint64_t time);

/* Whether a node is frozen: it processes nothing, and its timer stands still. */
void raft_recording_freeze(struct raft_recording *recording, raft_id id, bool is_frozen,
                           uint64_t time);

/* The fields that the record of a node lacks (raft/known.h). */
void raft_recording_unknown(struct raft_recording *recording, raft_id id, uint32_t unknown);

/* Notes when the election timeouts of the nodes end. Those of former times are not recorded. */
void raft_recording_timers(struct raft_recording *recording, const struct raft_view *view,
                           uint64_t time);

/* A check has failed: a step that says what was found, with the rule as its reason. node and term
 * are 0 if they are not known. The act of the node that is seen next belongs to this step. */
struct raft_recording_failure {
    raft_id node;
    raft_term term;
    const char *text; /* its first line is used */
    const char *rule;
    uint64_t time;  /* of the last wrong answer, which may be before earlier steps; else 0 */
    uint64_t found; /* when it was found; 0 = at the time of the last change */
};
void raft_recording_fail(struct raft_recording *recording,
                         const struct raft_recording_failure *failure);

/* Adds a sentence about the whole run. */
void raft_recording_about(struct raft_recording *recording, const char *text);
/* A comment of the story: the steps after it belong to it. Comments in a row are one. One after
 * the last step is a step itself. */
void raft_recording_part(struct raft_recording *recording, const char *text, uint64_t time);

/* Tells the last step if nothing has belonged to it for a while. */
void raft_recording_rest(struct raft_recording *recording, uint64_t time);

/* Tells what is left. */
void raft_recording_end(struct raft_recording *recording, uint64_t time);

/* The number of steps so far. */
size_t raft_recording_steps(const struct raft_recording *recording);
/* The state after all that was added. */
const struct raft_scene *raft_recording_present(const struct raft_recording *recording);

/* Makes {"schema": "raftctl.recording/1", ..}. from: the command that shows this run; may be NULL.
 * Of a long run the last part is taken that needs about so many bytes. */
struct raft_json *raft_recording_json(const struct raft_recording *recording, const char *title,
                                      const char *from, size_t bytes_max);

/* The same as a list that grows with the run. Each item is the head again, after the nodes have
 * changed, or an event. */
struct raft_recording_stream;
struct raft_recording_stream *raft_recording_stream_create(const struct raft_recording *recording,
                                                           const char *title);
/* Returns a list of what is new since the last call. */
struct raft_json *raft_recording_stream_read(struct raft_recording_stream *stream);
void raft_recording_stream_free(struct raft_recording_stream **stream);

#endif
