/* SPDX-License-Identifier: MIT
 *
 * Shows and saves what the author of a failed test needs to know about a cluster.
 */
#ifndef RAFTCTL_VERDICT_KEEP_H
#define RAFTCTL_VERDICT_KEEP_H

#include "command/command.h"

/* Prints the status and the last events of the call's cluster to stderr. */
void keep_show(const struct call *call);

/* Writes the logs, status, events and report of the call's cluster to an existing directory. It
 * copies neither the data nor the key, because CI may publish the directory. Returns an exit code.
 */
int keep_files(const struct call *call, const char *folder);

#endif
