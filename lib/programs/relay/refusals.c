/* SPDX-License-Identifier: MIT
 *
 * Lets a connect() to a closed port fail only after the round trip of a delayed link.
 *
 * Until then the program's socket must be connecting, and then it needs a reset that acknowledges
 * its SYN. So the relay opens a socket towards the program at the same time ("simultaneous open",
 * RFC 9293, 3.5). That socket receives the SYN, but its own packets are dropped (drop.c) until it
 * sends the reset.
 */
#include <errno.h>
#include <stdlib.h>

#include "base/assert.h"
#include "base/file.h"
#include "relay/streams.h"

struct raft_relay_refusal {
    struct raft_relay_refusal *next;
    int fd;
    uint32_t slot; /* of the node that refuses */
    raft_time dialled;
};

raft_time raft_relay_find_round_trip(const struct raft_relay *relay, uint32_t slot)
{
    uint32_t own = relay->options.slot;
    const struct raft_link there = raft_relay_find_link(relay, own, slot);
    const struct raft_link back = raft_relay_find_link(relay, slot, own);
    return raft_link_round_trip(&there, &back);
}

bool raft_relay_awaits_refusal(struct raft_relay *relay, uint32_t slot, raft_time dialled)
{
    const struct raft_link trip = {.quality[RAFT_LINK_DELAY] =
                                       (uint32_t)raft_relay_find_round_trip(relay, slot)};
    return raft_link_is_shaped(&trip) && !raft_relay_is_due(relay, &trip, dialled, 0);
}

/* Returns the address at which the program's socket can be reached. Its port is 0 after an error.
 */
static struct raft_shm_port bind_program(int fd, bool is_ipv4)
{
    struct raft_shm_port port = raft_relay_own_port(fd, RAFT_SHM_TCP);
    port.port = 0;
    (void)setsockopt(fd, IPPROTO_IP, IP_BIND_ADDRESS_NO_PORT, &(int){0}, sizeof(int));
    (void)raft_relay_bind(fd, &port); /* It fails if the socket has a port already. */

    port = raft_relay_own_port(fd, RAFT_SHM_TCP);
    if (raft_relay_is_any(&port)) {
        port.ip = raft_relay_loopback(is_ipv4, RAFT_SHM_TCP).ip;
    }
    return port;
}

/* Returns a socket that is connecting to this address, and whose packets are dropped; or -1. */
static int open_silent(const struct raft_shm_port *program)
{
    const struct raft_shm_port own = raft_relay_loopback(raft_relay_is_ipv4(program), RAFT_SHM_TCP);
    int fd = raft_relay_open_socket(&own);
    if (fd < 0) {
        return -1;
    }

    /* The program is not connecting yet, so its kernel answers with a reset, which is dropped. */
    const struct raft_relay_name name = raft_relay_make_name(fd, program);
    raft_relay_set_loss(fd, (struct raft_relay_loss){.from_client = true, .to_client = true});
    if (raft_relay_connect(fd, &name) != -EINPROGRESS) {
        raft_file_close(&fd);
        return -1;
    }

    raft_relay_set_loss(fd, (struct raft_relay_loss){.to_client = true});
    return fd;
}

int raft_relay_refuse(struct raft_relay *relay, int fd, bool is_ipv4, uint32_t slot)
{
    raft_relay_read_faults(relay);
    if (raft_relay_find_round_trip(relay, slot) == 0) {
        return -ECONNREFUSED;
    }

    const struct raft_shm_port program = bind_program(fd, is_ipv4);
    int silent = program.port != 0 ? open_silent(&program) : -1;
    if (silent < 0) {
        return -ECONNREFUSED;
    }

    struct raft_relay_refusal *refusal = raft_malloc(sizeof *refusal);
    *refusal = (struct raft_relay_refusal){relay->refusals, silent, slot, relay->now};
    relay->refusals = refusal;

    const struct raft_shm_port port = raft_relay_own_port(silent, RAFT_SHM_TCP);
    const struct raft_relay_name name = raft_relay_make_name(fd, &port);
    raft_relay_prepare_loss(fd);
    return raft_relay_connect(fd, &name);
}

void raft_relay_run_refusals(struct raft_relay *relay, bool must_close)
{
    for (struct raft_relay_refusal **at = &relay->refusals; *at != nullptr;) {
        struct raft_relay_refusal *refusal = *at;
        if (!must_close && raft_relay_awaits_refusal(relay, refusal->slot, refusal->dialled)) {
            at = &refusal->next;
            continue;
        }

        raft_relay_set_loss(refusal->fd, (struct raft_relay_loss){.to_client = false});
        raft_relay_send_reset(refusal->fd);
        raft_file_close(&refusal->fd);

        *at = refusal->next;
        free(refusal);
    }
}
