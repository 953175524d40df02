/* SPDX-License-Identifier: MIT */
#ifndef LOAD_OPEN_H
#define LOAD_OPEN_H

#include "client/client.h"

/* Opens a client with a new identity for the cluster that this cluster.json describes. The key is
 * in the same folder. Returns nullptr after a message on stderr. */
struct raft_client *load_open_client(const char *path);

#endif
