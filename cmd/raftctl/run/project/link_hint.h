/* SPDX-License-Identifier: MIT
 *
 * Each node runs in its own directory, so it does not find the files of the user's project. If a
 * node fails or no leader appears, this hint suggests --link for the entries that it has missed.
 *
 * An entry is suggested if a node has looked for it, if its error names it, or else if the command
 * line does. An entry that a node has created or written is never suggested: through a link, the
 * nodes would overwrite each other's state.
 */
#ifndef RAFTCTL_LINK_HINT_H
#define RAFTCTL_LINK_HINT_H

#include "command/command.h"
#include "project/link_paths.h"
#include "spec/spec.h"

struct link_hint {
    const struct call *call;
    const struct raft_spec *spec; /* nullptr = the program is only on the command line */
    char project[PATH_MAX];       /* "" = no link can help */
    bool has_folders;             /* the nodes are those of the call's cluster, on disk */
    struct link_paths missed;
    struct link_paths written; /* also the directories above a written file */
};

/* The call and the spec are borrowed. */
void link_hint_init(struct link_hint *hint, const struct call *call, const struct raft_spec *spec);

/* Notes that a node has looked for a relative path in vain, or has tried to write it. The context
 * is a hint. */
void link_hint_note(void *context, const char *path, bool is_write);

/* Returns whether a node has looked for an entry that can be linked. */
bool link_hint_has_missed(const struct link_hint *hint);

/* If there is an entry to suggest, prints the command of the call with --link, and returns true.
 * `errors` is the stderr of a node that has failed, or "". `flags` are further options for that
 * command, each after a blank. */
bool link_hint_print(const struct link_hint *hint, const char *errors, const char *flags,
                     FILE *out);

#endif
