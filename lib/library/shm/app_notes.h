/* SPDX-License-Identifier: MIT
 *
 * The notes (notes.h) that an embedded node leaves about the app of its program.
 */
#ifndef RAFT_SHM_APP_NOTES_H
#define RAFT_SHM_APP_NOTES_H

#include "shm/notes.h"

/* The number of the note CONTRADICTED for an app that did not restore the state of a snapshot. */
enum { RAFT_SHM_CONTRADICTED_STATE = 2 };

/* A key in the note COVERAGE: whether the app has a digest callback. Version 0.9 does not tell. */
#define RAFT_SHM_HAS_DIGEST "has_digest"

#endif
