/* SPDX-License-Identifier: MIT
 *
 * Prints a remark that does not end the command. Use it through call_warn() or test_warnings.h.
 */
#ifndef RAFTCTL_REMARK_H
#define RAFTCTL_REMARK_H

#include "command/command.h"

/* `label` is "warning" or "note". With --quiet it prints nothing. */
void remark_print(const struct call *call, const char *label, const char *text);

#endif
