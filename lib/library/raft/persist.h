/* SPDX-License-Identifier: MIT
 *
 * Writes to the disk. The changes of a step are collected and issued as one "persist": an atomic
 * write with a sequence number. Persists complete in order. Term and vote are the "hard" state.
 */
#ifndef RAFT_RAFT_PERSIST_H
#define RAFT_RAFT_PERSIST_H

#include "raft/types.h"

struct raft;

/* A disk seems to hang if it completes no write for so many election timeouts. */
enum { RAFT_DISK_HANGS = 4 };

/* Persists beyond persists_max that only term, vote and a leader's first entry may use. */
enum { RAFT_PERSISTS_RESERVE = 4 };

struct raft_persist_slot {
    uint64_t seq;
    raft_index append_first; /* 0 = no entries */
    raft_index append_last;  /* lowered when a later persist removes entries */
};

/* Persists that were issued and are not complete, and the changes of the present step. */
struct raft_persists {
    struct raft_persist_slot *slots; /* a ring of `size`, oldest first */
    uint32_t size;
    uint32_t head;
    uint32_t count;
    uint64_t issued;     /* newest sequence number */
    uint64_t completed;  /* all up to this one are durable */
    uint64_t hard;       /* the persist with the present term and vote */
    raft_index durable;  /* the present log is on disk up to here */
    raft_time moved;     /* since when the disk works on the oldest open persist */
    raft_time took;      /* the duration of the last write */
    bool has_removal;    /* a removal is committed, and no persist has its commit index yet */
    bool commit_dirty;   /* step: a persist is needed for that */
    bool hard_dirty;     /* step: term or vote changed */
    bool noop;           /* step: the new entry is empty */
    bool config;         /* step: the new entry is the configuration in force */
    bool edited;         /* step: term and vote are set by hand */
    raft_index truncate; /* step: entries from here on are removed; 0 = none */
    raft_index append_first;
    raft_index append_last;
    raft_index install;       /* step: index of a new snapshot; 0 = none */
    raft_index install_first; /* the first entry that it commits */
    bool keep_suffix;         /* entries after the snapshot stay */
    uint64_t install_seq;     /* the newest persist that installs */
};

bool raft_persist_has_room(const struct raft *r); /* whether entries can be written */
bool raft_persist_has_slot(const struct raft *r); /* the same for term and vote, with the reserve */
/* Whether the disk has finished no write for so many election timeouts, while one is open. */
bool raft_persist_hangs(const struct raft *r, uint32_t timeouts);
/* Whether two writes, which an election needs, may take longer than an election timeout. */
bool raft_persist_is_slow(const struct raft *r);
void raft_persist_append(struct raft *r, raft_index first, raft_index last);
void raft_persist_truncate(struct raft *r, raft_index first);
void raft_persist_install(struct raft *r, raft_index index, bool keep_suffix);
bool raft_persist_is_installing(const struct raft *r);
void raft_persist_removal(struct raft *r);
void raft_persist_flush(struct raft *r);
uint64_t raft_persist_hard(const struct raft *r);
uint64_t raft_persist_upto(const struct raft *r, raft_index index);
void raft_persist_completed(struct raft *r, uint64_t seq);

#endif
