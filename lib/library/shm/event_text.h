/* SPDX-License-Identifier: MIT
 *
 * Makes the sentence of an event from its numbers and data, and fills in the data of events.
 */
#ifndef RAFT_SHM_EVENT_TEXT_H
#define RAFT_SHM_EVENT_TEXT_H

#include "shm/shm.h"

enum { RAFT_SHM_SENTENCE = RAFT_SHM_DETAIL + 128 }; /* holds the sentence of any event */

/* Writes what happened, without the name of the event's node. */
void raft_shm_event_text(const struct raft_shm_event *event, char *text, size_t bytes);

/* Writes only the fault of such an event: "halves n1 n2 | n3". A text that is cut ends in "..". */
void raft_shm_event_fault_text(const struct raft_shm_event *event, char *text, size_t bytes);

/* Sets the text of an event whose sentence does not follow from its data. */
void raft_shm_event_set_text(struct raft_shm_event *event, const char *text);

/* Returns the event of a change of a fault. `faults` is the plan after the change. */
struct raft_shm_event raft_shm_event_of_fault(const struct raft_faults *faults, raft_time now,
                                              const struct raft_fault *fault,
                                              enum raft_shm_change change);
struct raft_shm_event raft_shm_event_of_hit(const struct raft_hit *hit);

const char *raft_shm_change_name(uint32_t change);
const char *raft_shm_member_name(uint32_t flags); /* "voter", "learner", "joining" or "none" */

/* Returns the kind of a fault for a sentence: "partition", "link". */
const char *raft_shm_fault_name(const struct raft_shm_event_data *data);

/* Shortens "n2-*" to "n2" in the description of a fault, which is how users name these links. */
void raft_shm_simplify_links(char *text);

#endif
