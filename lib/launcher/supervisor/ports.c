/* SPDX-License-Identifier: MIT */
/* Keeps the ports of the nodes bound while the supervisor runs, and finds other ones if a program
 * has taken them. ports.h explains why. */
#include "supervisor/ports.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/file.h"
#include "base/random.h"
#include "comms/udp_socket.h"
#include "spec/reserve.h"

static_assert((int)RAFT_SPAWN_SOCKETS_MAX >= (int)RAFT_SPEC_SOCKETS_MAX,
              "all sockets of a new cluster can be handed on");

/* A suggested base port is one of 20000, 20100, .. 29900: below the ephemeral ports of Linux. */
enum { BASE_PORT_FIRST = 20000, BASE_PORT_TRIES = 100 };

/* Returns the endpoint of a port that is not reserved yet; else nullptr. */
static const struct raft_endpoint *find_unreserved(const struct raft_supervisor *supervisor,
                                                   const struct raft_child *child,
                                                   enum raft_reserve what)
{
    const struct raft_spec_node *node = raft_spec_find(&supervisor->spec, child->id);
    return node != nullptr && child->reserved[what] < 0
               ? raft_reserve_endpoint(what, supervisor->spec.transport, node)
               : nullptr;
}

/* Reserves a port if it is missing. Returns its endpoint if another program has it, else nullptr.
 */
static const struct raft_endpoint *reserve(const struct raft_supervisor *supervisor,
                                           struct raft_child *child, enum raft_reserve what)
{
    const struct raft_endpoint *endpoint = find_unreserved(supervisor, child, what);
    char message[256];
    bool is_taken = endpoint != nullptr && raft_reserve_port(what, endpoint, &child->reserved[what],
                                                             message, sizeof message) == RAFT_BUSY;
    return is_taken ? endpoint : nullptr;
}

static void refuse_datagrams(const struct raft_child *child, bool refuses)
{
    int fd = child->reserved[RAFT_RESERVE_UDP];
    if (fd >= 0 && !raft_comms_socket_refuse(fd, refuses)) {
        fprintf(stderr, "supervisor: cannot %s the UDP port of n%u: %s\n",
                refuses ? "close" : "open", child->id, strerror(errno));
    }
}

void raft_ports_accept(const struct raft_child *child)
{
    refuse_datagrams(child, false);
}

void raft_ports_reserve(struct raft_supervisor *supervisor, struct raft_child *child)
{
    bool is_needed = child->process.pidfd < 0 && !supervisor->leaving;
    for (enum raft_reserve what = 0; is_needed && (int)what < RAFT_RESERVES; what++) {
        (void)reserve(supervisor, child, what);
    }

    /* While the node has no process, its port refuses datagrams. So a sender knows that nothing has
     * arrived. */
    if (child->process.pidfd < 0) {
        refuse_datagrams(child, true);
    }
}

enum raft_error raft_ports_move(struct raft_spec *spec, uint16_t base_port,
                                struct raft_spec_sockets *sockets, char *message,
                                size_t message_bytes)
{
    struct raft_spec moved = *spec;
    struct raft_spec_ports ports = {.base_port = base_port, .sockets = sockets};
    for (uint32_t i = 0; i < moved.nodes_count; i++) {
        ports.without_http |= (uint64_t)(moved.nodes[i].http.port == 0) << i;
        moved.nodes[i].endpoint.port = 0;
        moved.nodes[i].http.port = 0;
    }

    enum raft_error error = raft_spec_complete(&moved, &ports, message, message_bytes);
    if (error == RAFT_OK) {
        *spec = moved;
    }
    return error;
}

uint16_t raft_ports_find_base(const struct raft_spec *spec)
{
    struct raft_random random;
    raft_random_seed(&random, raft_random_system());

    for (int i = 0; i < BASE_PORT_TRIES; i++) {
        struct raft_spec moved = *spec;
        struct raft_spec_sockets sockets = {.count = 0};
        uint16_t base = (uint16_t)(BASE_PORT_FIRST + 100 * raft_random_below(&random, 100));
        char message[256];
        if (raft_ports_move(&moved, base, &sockets, message, sizeof message) == RAFT_OK) {
            raft_spec_sockets_close(&sockets);
            return base;
        }
    }
    return 0;
}

bool raft_ports_are_taken(struct raft_supervisor *supervisor, struct raft_child *child)
{
    for (enum raft_reserve what = 0; !child->lacks_port && (int)what < RAFT_RESERVES; what++) {
        const struct raft_endpoint *taken = reserve(supervisor, child, what);
        if (taken != nullptr) {
            char place[96];
            raft_endpoint_text(taken, place, sizeof place);
            snprintf(child->failure, sizeof child->failure, "another program has its %s port %s",
                     raft_reserve_name(what), place);
            child->lacks_port = true;
        }
    }
    return child->lacks_port;
}

void raft_ports_advise(struct raft_supervisor *supervisor, struct raft_client_request *request)
{
    const char *name = supervisor->spec.name;
    size_t used = strlen(request->refused);
    uint32_t count = 0;
    for (uint32_t i = 0; i < request->count; i++) {
        const struct raft_child *child = raft_child_find(supervisor, request->ids[i]);
        bool is_refused = child != nullptr && (request->failed >> child->slot & 1) != 0;
        if (is_refused && child->lacks_port) {
            count++;
        }
    }

    if (count > 0) {
        snprintf(request->refused + used, sizeof request->refused - used,
                 ": stop %s, or move the cluster to other ports (its data is kept): raftctl -c %s "
                 "down, then raftctl -c %s up --base-port %u",
                 count == 1 ? "that program" : "the programs that use these ports", name, name,
                 raft_ports_find_base(&supervisor->spec));
    }
}

void raft_ports_share(const struct raft_child *child, bool is_shared)
{
    for (int i = 0; i < RAFT_RESERVES; i++) {
        raft_reserve_share((enum raft_reserve)i, child->reserved[i], is_shared);
    }
}

void raft_ports_release(struct raft_child *child)
{
    for (int i = 0; i < RAFT_RESERVES; i++) {
        raft_file_close(&child->reserved[i]);
    }
}

/* If the socket is bound to a port of this node that is not reserved yet, stores it as the
 * reservation and returns true. */
static bool adopt_socket(struct raft_supervisor *supervisor, struct raft_child *child, int fd)
{
    for (enum raft_reserve what = 0; (int)what < RAFT_RESERVES; what++) {
        const struct raft_endpoint *endpoint = find_unreserved(supervisor, child, what);
        if (endpoint != nullptr && raft_reserve_is(what, fd, endpoint)) {
            child->reserved[what] = fd;
            return true;
        }
    }
    return false;
}

void raft_ports_take(struct raft_supervisor *supervisor, struct raft_child *child,
                     struct raft_spec_sockets *sockets)
{
    for (uint32_t i = 0; i < sockets->count; i++) {
        if (!adopt_socket(supervisor, child, sockets->fds[i])) {
            close(sockets->fds[i]);
        }
    }

    sockets->count = 0;
    refuse_datagrams(child, true);
}

void raft_ports_inherit(struct raft_supervisor *supervisor)
{
    for (uint32_t i = 0; i < supervisor->options->sockets_count; i++) {
        int fd = RAFT_SPAWN_READY_FD + 1 + (int)i; /* the order of spawn.h */
        bool is_used = false;
        for (uint32_t j = 0; !is_used && j < supervisor->children_count; j++) {
            is_used = adopt_socket(supervisor, &supervisor->children[j], fd);
        }

        if (!is_used) {
            close(fd);
        } else if (fcntl(fd, F_SETFD, FD_CLOEXEC) != 0) {
            fprintf(stderr, "supervisor: nodes inherit descriptor %d\n", fd);
        }
    }

    for (uint32_t i = 0; i < supervisor->children_count; i++) {
        raft_ports_reserve(supervisor, &supervisor->children[i]);
    }
}
