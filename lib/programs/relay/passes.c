/* SPDX-License-Identifier: MIT
 *
 * The relay's part of a door (door.h): publishes the pass of each port with its claim, and shows it
 * on the connections that are known to be the owner's.
 */
#include <errno.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#include "relay/door_internal.h"

int raft_relay_make_listener(const struct raft_relay_call *call, const struct raft_shm_port *port)
{
    const struct raft_relay_options *options = &call->relay->options;
    if (options->door == nullptr) {
        return listen(call->fd, (int)call->made.arguments[1]);
    }

    /* Each listener gets a new pass: while the port was closed, another user may have had it. */
    struct raft_shm_claim claim = raft_shm_claim_read(options->shm, options->slot, port);
    claim.pass = raft_door_draw_pass();
    (void)raft_shm_claim_write(options->shm, options->slot, port,
                               &claim); /* or all use the front */

    errno =
        -raft_door_listen(options->door, call->relay->calls.fd, &call->made, call->fd, claim.pass);
    return errno == 0 ? 0 : -1;
}

void raft_relay_show_pass(const struct raft_relay *relay, int fd, const struct sockaddr *address,
                          size_t bytes)
{
    struct raft_relay_name name = {.bytes = (socklen_t)MIN(bytes, sizeof name.ipv6)};
    struct raft_shm_port port = {.protocol = RAFT_SHM_TCP};
    memcpy(&name.ipv6, address, name.bytes);
    if (!raft_relay_read_name(&name, &port) || !raft_relay_is_ipv4(&port)) {
        return;
    }

    /* A client may have become another user. */
    struct stat status;
    if (fstat(fd, &status) != 0 || status.st_uid != geteuid()) {
        return;
    }

    const struct raft_relay_target owner = raft_relay_find_owner(relay, &port);
    const struct raft_shm_claim claim = raft_shm_claim_read(relay->options.shm, owner.slot, &port);
    if (owner.node != 0 && claim.pass.bytes[0] != 0) {
        raft_door_show_pass(fd, claim.pass);
    }
}
