/* SPDX-License-Identifier: MIT
 *
 * Gives each run of a test client keys of its own. A key that two runs share makes one of them
 * report the values of the other as lost writes.
 *
 * The file `client-keys` in the data folder has the next free key. It begins at a random one,
 * because the data of the cluster may be older than the file. Keys are numbers above 1000000 that
 * fit into 31 bits: some programs accept no others.
 */
#ifndef RAFTCTL_CLIENT_KEYS_H
#define RAFTCTL_CLIENT_KEYS_H

#include "command/command.h"

/* Returns the first of `count` consecutive keys. If the file cannot be used, it is a random one. */
uint64_t client_keys_take(const struct call *call, uint64_t count);

/* Keys for a client that does not know how many it needs. Begins as zeros. */
struct client_keys {
    uint64_t next;
    uint64_t end;
};

/* Returns a new key. Any thread may call it, but only one at a time. */
uint64_t client_keys_next(const struct call *call, struct client_keys *keys);

#endif
