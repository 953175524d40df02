/* SPDX-License-Identifier: MIT
 *
 * Records which node's program has opened which port. Such a record is a "claim". Each slot has
 * room for a claim on each port, and only its node writes there. The claims lie in the file of the
 * status table, after the notes, and take no space until they are written. A private table has
 * none.
 *
 * A node can have one port number on several addresses. Each address gets the next `place` (0, 1,
 * ..) for that number, and keeps it when its claim ends.
 */
#ifndef RAFT_SHM_OWNERS_H
#define RAFT_SHM_OWNERS_H

#include <netinet/in.h>

#include "shm/shm.h"

enum raft_shm_protocol : uint16_t { RAFT_SHM_TCP, RAFT_SHM_UDP, RAFT_SHM_UNIX, RAFT_SHM_PROTOCOLS };

/* An IPv4 address has the form ::ffff:a.b.c.d. For a Unix socket, ip and port are a hash of its
 * name. */
struct raft_shm_port {
    struct in6_addr ip;
    uint16_t port;
    enum raft_shm_protocol protocol;
};

/* The secret that leads a connection past the door of a port (relay/door.h). All 0 = none. */
struct raft_shm_pass {
    uint8_t bytes[7];
};

struct raft_shm_claim {
    struct in6_addr ip; /* that it is bound to */
    uint64_t made;      /* raft_clock_ns(); 0 = this place and all later ones are unused */
    raft_id node;       /* it stays when the node ends */
    pid_t pid;          /* of the node; the claim ends with it. 0 = there is no claim */
    bool is_any;        /* the program has asked for all interfaces */
    struct raft_shm_pass pass;
};
static_assert(sizeof(struct raft_shm_claim) == 40, "nodes of two releases may share a table");

/* Returns false if the file cannot grow. */
[[nodiscard]] bool raft_shm_claim_write(const struct raft_shm *shm, uint32_t slot,
                                        const struct raft_shm_port *port,
                                        const struct raft_shm_claim *claim);
/* Returns a slot's claim for this protocol, number and address. */
struct raft_shm_claim raft_shm_claim_read(const struct raft_shm *shm, uint32_t slot,
                                          const struct raft_shm_port *port);
/* Returns a slot's claim for the protocol and the number of this port, whatever its address is. */
struct raft_shm_claim raft_shm_claim_read_at(const struct raft_shm *shm, uint32_t slot,
                                             const struct raft_shm_port *port, uint32_t place);

#endif
