/* SPDX-License-Identifier: MIT
 *
 * The kinds of faults that users can make: their names, their commands, and where they work.
 * Commands, cluster files, stories, `chaos` and the lists of --faults read this table (kinds.c).
 *
 * Code that depends on a scope, or that applies a kind, uses a `switch` without a default. So the
 * compiler lists the places that a new scope or kind must change.
 */
#ifndef RAFT_FAULTS_KINDS_H
#define RAFT_FAULTS_KINDS_H

#include "faults/faults.h"

/* A variant comes after the kind that it varies. The numbers are not stored. */
enum raft_fault_kind {
    RAFT_FAULT_CRASH,
    RAFT_FAULT_PAUSE,
    RAFT_FAULT_PARTITION,
    RAFT_FAULT_LINK,
    RAFT_FAULT_POWER,
    RAFT_FAULT_HOLD,
    RAFT_FAULT_DELAY,
    RAFT_FAULT_TORN,
    RAFT_FAULT_FAIL,
    RAFT_FAULT_FULL,
    RAFT_FAULT_SYNC,
    RAFT_FAULT_LOSS,
    RAFT_FAULT_DUPLICATE,
    RAFT_FAULT_REORDER,
    RAFT_FAULT_CORRUPT,
    RAFT_FAULT_CLOCK,
    RAFT_FAULT_KINDS /* also: no such kind */
};

#define RAFT_FAULT_BIT(name) (UINT64_C(1) << RAFT_FAULT_##name)

enum raft_fault_scope {
    RAFT_FAULT_OF_LINKS,
    RAFT_FAULT_OF_DISKS,
    RAFT_FAULT_OF_CLOCKS,
    RAFT_FAULT_OF_PROCESSES
};

/* The kinds of the command `disk`: kind, word, its value in the usage and in an example, help, and
 * more fields of its row. OR is put between two of them. */
#define RAFT_DISK_FAULTS(X, OR)                                                                    \
    X(HOLD, "hold", "", "", "        syncs block", .names[1] = "hang", .stored = "disk-hold")      \
    OR X(DELAY, "delay", "=TIME", "=20ms", "  each sync takes this much longer",                   \
         .names[1] = "slow", .stored = "disk-delay")                                               \
    OR X(FAIL, "fail", "", "", "        syncs return EIO", .names[1] = "io",                       \
         .stored = "disk-fail", NO_FAILING_SIM)                                                    \
    OR X(FULL, "full", "", "",                                                                     \
         "        writes that need new blocks return ENOSPC, except through mmap",                 \
         .stored = "disk-full", .needs_naming = true, NO_SIM_PROGRAMS)                             \
    OR X(SYNC, "sync", "", "",                                                                     \
         "        everything written so far counts as synced for kill --power", NO_SIM_PROGRAMS)
#define RAFT_DISK_USAGE(kind, word, value, ...) word value

/* Where a fault is made. */
enum raft_fault_place {
    RAFT_FAULT_IN_NODES = 1 << 0, /* built-in ones */
    RAFT_FAULT_IN_PROGRAMS = 1 << 1,
    RAFT_FAULT_IN_SERVERS = 1 << 2, /* whose single messages the relay sees */
    RAFT_FAULT_IN_STREAMS = 1 << 3, /* all other servers */
    RAFT_FAULT_IN_SIM_NODES = 1 << 4,
    RAFT_FAULT_IN_SIM_PROGRAMS = 1 << 5,
    RAFT_FAULT_IN_SIM = RAFT_FAULT_IN_SIM_NODES | RAFT_FAULT_IN_SIM_PROGRAMS
};

struct raft_fault_row {
    const char *names[3]; /* its word in the command and in --faults, then other spellings */
    const char *command;  /* the words before the nodes or links */
    enum raft_fault_scope scope;
    bool takes_time;        /* it is written NAME=TIME */
    bool needs_disk_faults; /* a real cluster needs up --disk-faults */
    bool needs_naming;      /* --faults all leaves it out */
    uint64_t varies;        /* the bit of the kind that it is a variant of; 0 = none */
    const char *stored; /* in raft_fault.kind; nullptr = the shape of a partition, or not stored */
    uint32_t refused;   /* the places where it does not work */
    const char *why;    /* .. and the reason, with a way out */
};

const struct raft_fault_row *raft_fault_row(enum raft_fault_kind kind);

/* Finds a kind by any of its names. */
enum raft_fault_kind raft_fault_kind_named(const char *name);

/* Finds the kind for raft_fault.kind. Programs may give their cuts any name, so each unknown name
 * is a partition. */
enum raft_fault_kind raft_fault_kind_stored(const char *stored);
/* The same, but a fault with an unknown name and a quality makes links bad. */
enum raft_fault_kind raft_fault_kind_of(const struct raft_fault *fault);

/* Returns the scope for raft_fault.kind. */
enum raft_fault_scope raft_fault_scope_stored(const char *stored);

/* Return why a fault does not work in this place; nullptr = it works. */
const char *raft_fault_refusal(enum raft_fault_kind kind, enum raft_fault_place place);
const char *raft_link_refusal(const struct raft_link *link, enum raft_fault_place place);

#endif
