/* SPDX-License-Identifier: MIT
 *
 * The wrapper of a program that embeds a node (`raftctl up --embedded`). The node runs inside the
 * program and publishes its own state. The wrapper only starts the program, keeps its log, traces
 * its disk and stands in for it towards the supervisor. server/wrapper.h has the protocol.
 */
#ifndef RAFTADAPTER_EMBEDDED_H
#define RAFTADAPTER_EMBEDDED_H

#include "parts.h"

extern const struct node_wrapper embedded_wrapper;

#endif
