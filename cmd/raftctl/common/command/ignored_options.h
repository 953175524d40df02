/* SPDX-License-Identifier: MIT
 *
 * Notes the options that were typed but have no effect. A table lists the cases that the command
 * line alone decides. A command that must look further calls call_warn_ignored() itself.
 */
#ifndef RAFTCTL_IGNORED_OPTIONS_H
#define RAFTCTL_IGNORED_OPTIONS_H

#include "command/command.h"

void ignored_options_note(const struct call *call);

/* Notes a typed --cluster. `where` completes "has no effect", as in "with a story". */
void ignored_options_note_cluster(const struct call *call, const char *where);

#endif
