/* SPDX-License-Identifier: MIT
 *
 * The general corrections of a command line: a familiar word in the wrong place, an argument that
 * is written as an option or the reverse, a word too many, and a misspelling. Each correction is a
 * guess. Most of them are useless, and accept.h sorts these out.
 */
#ifndef RAFTCTL_REWRITE_H
#define RAFTCTL_REWRITE_H

#include "advice/draft.h"

/* Gives the sink each draft that is one correction away from this one. */
void rewrite_draft(const struct draft *draft, const struct draft_sink *sink);

#endif
