/* SPDX-License-Identifier: MIT
 *
 * Power cuts without a power switch.
 *
 * recorder.c replaces the I/O functions of the C library for this program, LMDB included. It passes
 * each call on and records it. disk.c plays such a record and knows at each point what a disk must
 * have kept: everything up to the last sync, and any part of what was written since. It writes the
 * files that could be left after a power cut. script.c changes a log and remembers what it
 * acknowledged; power.c opens the files of each cut and compares.
 *
 * A disk of this model writes a sector of 512 bytes completely or not at all. What a failed sync
 * should have written may be lost for ever, also if a later sync succeeds.
 */
#ifndef RAFT_TESTS_POWER_H
#define RAFT_TESTS_POWER_H

#include <stddef.h>
#include <stdint.h>

#include "base/error.h"
#include "base/random.h"

enum { POWER_FILES = 8, POWER_NAME_BYTES = 32, POWER_SECTOR_BYTES = 512 };

enum power_event_type {
    POWER_WRITE,
    POWER_RESIZE,    /* the file gets at least this size */
    POWER_SYNC,      /* all earlier changes of the file are durable */
    POWER_SYNC_LOST, /* a sync failed */
    POWER_NAME,      /* the file has a new name */
    POWER_SYNC_NAMES,
    POWER_ACKNOWLEDGE, /* the step with this number has ended */
};

struct power_event {
    enum power_event_type type;
    uint32_t file;
    uint64_t number; /* offset, size, or number of the step */
    size_t bytes;
    uint8_t *data;  /* of a write, or the name */
    bool is_synced; /* the write was durable when it returned (O_DSYNC) */
};

struct power_record {
    struct power_event *events;
    size_t count;
    size_t room;
    uint64_t calls; /* I/O calls so far */
};

/* Records the I/O in this directory until power_record_end(). The call with the number fail_at
 * (from 1; 0 = none) fails with this errno. */
void power_record_begin(const char *directory, uint64_t fail_at, int fail_with);
void power_record_acknowledge(uint64_t step);
struct power_record power_record_end(void);
void power_record_free(struct power_record *record);

/* Bugs that must be found. */
enum power_bug {
    POWER_BUG_NONE,
    POWER_BUG_SKIPPED_SYNC, /* one of 16 syncs of the journal is left out */
    POWER_BUG_NOSYNC,       /* LMDB runs with MDB_NOSYNC */
};

struct power_disk;

struct power_disk *power_disk_create(const struct power_record *record, enum power_bug bug,
                                     struct raft_random *random);
void power_disk_free(struct power_disk *disk);

/* Plays the next event. Returns false at the end. */
bool power_disk_step(struct power_disk *disk);

/* The last acknowledged step. */
uint64_t power_disk_acknowledged(const struct power_disk *disk);

enum power_rest {
    POWER_REST_LOST, /* nothing that was not synced is on the disk */
    POWER_REST_KEPT, /* all of it */
    POWER_REST_TORN, /* each write completely, partly or not at all */
    POWER_REST_COUNT
};

/* Writes the files that a power cut could leave now into an empty directory. */
void power_disk_cut(struct power_disk *disk, enum power_rest rest, const char *directory);

/* Changes a log in the directory by `steps` random steps. An error that allows a repetition is
 * answered by one; any other one ends the script. */
struct power_script;
struct power_script *power_script_run(const char *directory, uint64_t seed, uint32_t steps);
void power_script_free(struct power_script *script);

/* The error that ended the script. */
enum raft_error power_script_error(const struct power_script *script);

/* Opens the log in the directory. Returns nullptr if it is what it was after this step or the next
 * one, or a sentence. */
const char *power_script_check(const struct power_script *script, const char *directory,
                               uint64_t step);

#endif
