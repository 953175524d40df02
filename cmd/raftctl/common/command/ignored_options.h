/* SPDX-License-Identifier: MIT
 *
 * Notes the options that were typed but have no effect. A command's `ignores` has the case that the
 * command line alone decides. One that must look further calls call_warn_ignored() itself.
 */
#ifndef RAFTCTL_IGNORED_OPTIONS_H
#define RAFTCTL_IGNORED_OPTIONS_H

#include "command/command.h"

/* Returns whether the option would have no effect on this call, whether it was typed or not. */
bool ignored_options_has(const struct call *call, const char *name);

void ignored_options_note(const struct call *call);

/* Notes a typed --cluster. `where` completes "has no effect", as in "with a story". */
void ignored_options_note_cluster(const struct call *call, const char *where);

#endif
