/* SPDX-License-Identifier: MIT
 *
 * Tests the callbacks snapshot and restore of a program that embeds a node. A run sends too few
 * commands to cause a snapshot, so this test asks for them.
 */
#ifndef RAFTCTL_CHAOS_FINAL_SNAPSHOTS_H
#define RAFTCTL_CHAOS_FINAL_SNAPSHOTS_H

#include "chaos/run.h"

/* Returns whether the nodes are embedded, and may be killed. */
bool chaos_can_test_snapshots(const struct chaos *chaos);

/* Makes a node of the healed cluster restore its own snapshot, and then one of the leader. Returns
 * an exit code. After an error or a signal, a node may be left down. */
int chaos_test_snapshots(struct chaos *chaos);

/* Returns why the states of embedded nodes were not compared, or nullptr. */
const char *chaos_explain_uncompared(const struct chaos *chaos);

#endif
