/* SPDX-License-Identifier: MIT
 *
 * Keeps the end of what this process and its later children write to stdout and stderr, and passes
 * all of it on. A terminal is left alone, because a test runner behaves differently without one.
 */
#ifndef RAFTCTL_TEST_TEE_H
#define RAFTCTL_TEST_TEE_H

#include "command/command.h"

/* An error is fatal. */
void tee_begin(const struct call *call);

/* Restores both streams. Returns at least the last MiB, or nullptr if both are terminals. */
const char *tee_end(void);

#endif
