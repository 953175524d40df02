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

static bool is_ours(int fd)
{
    struct stat status;
    return fstat(fd, &status) == 0 && status.st_uid == geteuid();
}

/* Only sockets of one user can share a port, and the program may have given up root. False: see
 * errno. */
[[nodiscard]] static bool adopt_socket(int fd)
{
    return is_ours(fd) || fchown(fd, geteuid(), (gid_t)-1) == 0;
}

int raft_relay_bind_program(const struct raft_relay_call *call)
{
    int fd = call->fd;
    if (call->relay->options.door == nullptr || call->port.protocol != RAFT_SHM_TCP ||
        call->port.port == 0) {
        return bind(fd, &call->name.any, call->name.bytes) == 0 ? 0 : -errno;
    }

    if (!adopt_socket(fd)) {
        return -errno;
    }

    /* The front of an earlier listener may still be on that port. */
    int is_shared = raft_relay_get_option(fd, SOL_SOCKET, SO_REUSEPORT);
    (void)setsockopt(fd, SOL_SOCKET, SO_REUSEPORT, &(int){1}, sizeof(int));
    int result = bind(fd, &call->name.any, call->name.bytes) == 0 ? 0 : -errno;
    (void)setsockopt(fd, SOL_SOCKET, SO_REUSEPORT, &is_shared, sizeof is_shared);
    return result;
}

int raft_relay_make_listener(const struct raft_relay_call *call, const struct raft_shm_port *port)
{
    const struct raft_relay_options *options = &call->relay->options;
    if (options->door == nullptr) {
        return listen(call->fd, (int)call->made.arguments[1]);
    }

    if (!adopt_socket(call->fd)) {
        return -1;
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
    if (relay->options.is_client && !is_ours(fd)) {
        return;
    }

    const struct raft_relay_target owner = raft_relay_find_owner(relay, &port);
    const struct raft_shm_claim claim = raft_shm_claim_read(relay->options.shm, owner.slot, &port);
    if (owner.node != 0 && claim.pass.bytes[0] != 0) {
        raft_door_show_pass(fd, claim.pass);
    }
}
