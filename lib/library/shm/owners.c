/* SPDX-License-Identifier: MIT */
/* Reads and writes which node has opened which port, in the file of the status table. Such a record
 * is a "claim". A node may have one port number on several addresses; each gets its own "place". */
#include "shm/owners.h"

#include <unistd.h>

#include "shm/layout.h"
#include "shm/notes.h"

/* The claims are a sparse array with the indexes [place][slot][protocol][16-bit port number]. */
static off_t find_offset(uint32_t slot, const struct raft_shm_port *port, uint32_t place)
{
    size_t row = ((size_t)place * RAFT_NODES_MAX + slot) * RAFT_SHM_PROTOCOLS + port->protocol;
    return raft_shm_note_offset(RAFT_SHM_NOTE_PORT_CLAIMS, row << 16 | port->port);
}

/* Returns the place of this address, or else the first unused one. */
static uint32_t find_place(const struct raft_shm *shm, uint32_t slot,
                           const struct raft_shm_port *port)
{
    for (uint32_t place = 0;; place++) {
        const struct raft_shm_claim claim = raft_shm_claim_read_at(shm, slot, port, place);
        if (claim.made == 0 || IN6_ARE_ADDR_EQUAL(&claim.ip, &port->ip)) {
            return place;
        }
    }
}

bool raft_shm_claim_write(const struct raft_shm *shm, uint32_t slot,
                          const struct raft_shm_port *port, const struct raft_shm_claim *claim)
{
    struct raft_shm_claim stored = *claim;
    stored.ip = port->ip;
    if (stored.made == 0) {
        stored.made++; /* 0 would mark the place as unused. */
    }

    off_t offset = find_offset(slot, port, find_place(shm, slot, port));
    return pwrite(shm->fd, &stored, sizeof stored, offset) == (ssize_t)sizeof stored;
}

struct raft_shm_claim raft_shm_claim_read(const struct raft_shm *shm, uint32_t slot,
                                          const struct raft_shm_port *port)
{
    return raft_shm_claim_read_at(shm, slot, port, find_place(shm, slot, port));
}

struct raft_shm_claim raft_shm_claim_read_at(const struct raft_shm *shm, uint32_t slot,
                                             const struct raft_shm_port *port, uint32_t place)
{
    struct raft_shm_claim claim;
    ssize_t got = pread(shm->fd, &claim, sizeof claim, find_offset(slot, port, place));
    return got == (ssize_t)sizeof claim ? claim : (struct raft_shm_claim){.pid = 0};
}
