/* SPDX-License-Identifier: MIT
 *
 * Saves what the author of a failed test needs to know about a cluster.
 */
#ifndef RAFTCTL_TEST_KEEP_H
#define RAFTCTL_TEST_KEEP_H

#include "common/command.h"

/* Writes the logs, status, events and report of the call's cluster to PARENT/NAME. It copies
 * neither the data nor the key, because CI may publish the directory. Returns an exit code. */
int test_keep(const struct call *call, const char *parent);

#endif
