/* SPDX-License-Identifier: MIT
 *
 * Says between which two changes of its files a program has stopped. raftshim fills the structs.
 */
#ifndef RAFT_DISK_CHANGE_H
#define RAFT_DISK_CHANGE_H

#include <stddef.h>
#include <stdint.h>

#include "faults/file_calls.h"

enum { RAFT_DISK_CHANGE_NAME = 72 };

struct raft_disk_change {
    enum raft_file_call call;
    uint8_t truncates; /* it opens with O_TRUNC */
    char name[RAFT_DISK_CHANGE_NAME];
    char new_name[RAFT_DISK_CHANGE_NAME]; /* of a rename or link; else "" */
};

struct raft_disk_moment {
    struct raft_disk_change last;    /* the newest one that has succeeded */
    struct raft_disk_change next;    /* no call = the program has stopped elsewhere */
    struct raft_disk_change waiting; /* the newest one that waits for a slow disk; no call = none */
};

/* Writes "after opening state.json with O_TRUNC, before its write"; without a next call, "while
 * syncing log" or "". The moment may contain any bytes. */
void raft_disk_moment_text(const struct raft_disk_moment *moment, char *text, size_t bytes);

/* Writes "syncing log fails with EIO". The change may contain any bytes. */
void raft_disk_error_text(const struct raft_disk_change *change, char *text, size_t bytes);

#endif
