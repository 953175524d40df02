/* SPDX-License-Identifier: MIT
 *
 * Feeds the checks of a running cluster (live/live.h) from its status table. No node or supervisor
 * has to answer, and none is delayed.
 *
 * The first failure of each check is kept as a note (notes/verdict.h). So all readers give the same
 * verdict, until the cluster is stopped. After a restore, the nodes are compared only with what
 * they have published since.
 */
#ifndef RAFT_VIEW_CHECKS_H
#define RAFT_VIEW_CHECKS_H

#include "live/live.h"
#include "notes/verdict.h"
#include "shm/notes.h"
#include "view/view.h"
#include "json/json.h"

struct raft_view_checks {
    struct raft_live *live;
    struct raft_shm_cursor cursor; /* of the next event */
    uint64_t restored; /* the seq of the restore at which the checks began anew; 0 = none */
    bool is_reading;   /* there was a first read */
    bool omits_former; /* The owner sets it to ignore the failures from before the last restore. */
    struct raft_note_verdict verdicts[RAFT_LIVE_COUNT]; /* of the checks that have failed */
    /* A violation that a node has seen, why it is not proved, and how to settle it; "" = none. */
    char doubts[RAFT_LIVE_COUNT][512];
    /* The owner sets these before a read, if it has asked servers for their hashes. */
    bool are_replicas_equal;
    char replicas[512]; /* which nodes are equal, or else why that is unknown; "" = not asked */
};

/* Begins with the oldest events that the table still has. */
void raft_view_checks_init(struct raft_view_checks *checks);
void raft_view_checks_finish(struct raft_view_checks *checks);

/* Returns whether the terms may start again during a run. Missing events may then hide that they
 * have, so the earlier terms must be forgotten. */
bool raft_view_checks_may_repeat_terms(const struct raft_shm *shm);

/* Tells the checks what they may conclude about this kind of node. A read does so itself. */
void raft_view_checks_learn_kind(struct raft_view_checks *checks, const struct raft_shm *shm);

/* Checks an event that comes before those of the cursor. */
void raft_view_checks_event(struct raft_view_checks *checks, const struct raft_shm_event *event);

/* Reads everything that was published since the last call. */
void raft_view_checks_read(struct raft_view_checks *checks, const struct raft_shm *shm);

/* Stores the verdicts that follow from the table, before it loses the evidence. */
void raft_view_checks_store(const struct raft_shm *shm);

/* Writes a note for later readers, with the number of facts that each check has passed. */
void raft_view_checks_keep(const struct raft_view_checks *checks, const struct raft_shm *shm);

/* Details of a failure: the broken rule in words, and the usual causes. */
struct raft_view_rule {
    const char *words;
    const char *causes;
    /* For a proof with times, in microseconds of raft_shm_wall(); else 0. */
    uint64_t zero_us;   /* from which they count */
    uint64_t end_us;    /* of its last answer */
    bool is_of_clients; /* they have seen it, so it stands even after an edit */
};

/* Fails a check with this text, unless it has failed before. With text nullptr, only loads a stored
 * verdict. rule may be nullptr. */
void raft_view_checks_accuse(struct raft_view_checks *checks, const struct raft_shm *shm,
                             enum raft_live_check check, const char *text,
                             const struct raft_view_rule *rule);

/* Returns the fields that a check does not know. It remembers the vote of a program's former
 * process, which the record has but marks as unknown. */
static inline uint32_t raft_view_checks_unknown(const struct raft_shm_node *node)
{
    bool is_kept = node->vote != 0 && node->vote == node->promised_vote &&
                   (node->unknown & (RAFT_KNOWN_ROLE | RAFT_KNOWN_TERM)) == 0;
    return node->unknown & RAFT_KNOWN_ALL & ~(is_kept ? (uint32_t)RAFT_KNOWN_VOTE : 0);
}

#endif
