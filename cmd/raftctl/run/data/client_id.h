/* SPDX-License-Identifier: MIT
 *
 * The identity of this user as a client of a cluster: 16 random bytes, and a number that never
 * repeats.
 *
 * The cluster remembers the newest command of each client, and a client sends one command at a
 * time. So the file `clients` in the data folder has slots for several clients. Each raftctl locks
 * the first free slot while its command runs. It writes the numbers that it takes to disk before
 * it uses them, so none is used twice after a power failure.
 *
 * The file is not kept across a restart of the cluster: in data that was copied or restored, it may
 * be older than the cluster's sessions. If a slot is damaged or cannot be written, a warning is
 * printed and the command runs with a new identity.
 */
#ifndef RAFTCTL_CLIENT_ID_H
#define RAFTCTL_CLIENT_ID_H

#include "command/command.h"

struct client_id {
    uint8_t client[16];
    uint64_t seq;
    int fd; /* of the locked file; -1 = this identity is for one command only */
};

/* Makes an identity for one read; nothing is stored. */
void client_id_make(struct client_id *id);

/* Returns an identity, and the first of many numbers that no other command has. */
void client_id_take(const struct call *call, struct client_id *id);

/* Unlocks the identity for the next command. */
void client_id_release(struct client_id *id);

/* With sudo, a file in the data folder must stay usable for the owner of the cluster. */
void client_id_give_to_owner(int fd, const char *folder);

#endif
