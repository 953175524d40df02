/* SPDX-License-Identifier: MIT
 *
 * Opens a TCP connection between two programs. Each program has a relay, and the relay of the one
 * that calls connect() does this:
 * 1. It connects a socket of its own, `far`, to the other program: it "dials".
 * 2. It connects the program's socket to itself. Its own end of that is `near`.
 * 3. It hands `far` to the other relay, with a socket from which that reads our program's bytes.
 * If the link is cut, or the other relay has not read our earlier notes (peers.c), only step 2 is
 * done at once. raft_relay_dial_late() does the others. The relay of a client hands nothing over.
 * If it drops packets, step 2 waits for the end of the cut too (attempts.c). A client that
 * connects to an entrance (entrances.c) has done step 2 itself.
 *
 * On a delayed link, the other program must not accept the connection before the handshake would
 * have ended. So step 1 only makes the socket, and the relay that gets it connects it later. This
 * "half-open" connection outlives its opener.
 *
 * In a connection (streams.c), `local` leads to the relay's own program: it is `near` here, and
 * `far` in the other relay. The bytes of the other program come from `remote`.
 */
#include <errno.h>
#include <fcntl.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/epoll.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/file.h"
#include "http/account.h"
#include "relay/streams.h"

enum { ACCEPT_MS = 1000 };

static void note_events(struct raft_relay *, struct raft_relay_watch *watch, uint32_t events)
{
    struct stream_socket *end = (struct stream_socket *)watch;
    end->is_readable |= (events & ~(uint32_t)EPOLLOUT) != 0;
    end->is_hung_up |= (events & (EPOLLRDHUP | EPOLLHUP)) != 0;
    end->must_drain |= (events & (EPOLLRDHUP | EPOLLHUP | EPOLLERR | EPOLLPRI)) != 0;
}

/* Inserts a connection into the relay's list at `at`. */
static struct raft_relay_connection *add_connection(struct raft_relay *relay,
                                                    struct raft_relay_connection **at, uint64_t id,
                                                    const struct raft_relay_target *peer, int local)
{
    struct raft_relay_connection *connection = raft_malloc(sizeof *connection);
    *connection = (struct raft_relay_connection){.relay = relay,
                                                 .next = *at,
                                                 .id = id,
                                                 .peer = *peer,
                                                 .opener = -1,
                                                 .shortcut = {.program = -1, .inbox = -1},
                                                 .local.watch = {note_events, local},
                                                 .remote.watch = {note_events, -1}};

    uint32_t input = relay->options.decoder != nullptr ? EPOLLIN | EPOLLPRI : 0;
    setsockopt(local, IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int));
    raft_relay_watch(relay, &connection->local.watch, input | EPOLLOUT | EPOLLRDHUP | EPOLLET);
    connection->faults = raft_relay_find_faults(connection);
    *at = connection;
    return connection;
}

static void set_remote(struct raft_relay_connection *connection, int remote, bool is_opener)
{
    const struct raft_relay_decoder *decoder = connection->relay->options.decoder;
    connection->is_opener = is_opener;
    connection->dialled = raft_relay_find_send_time(connection->relay);
    connection->handshake = raft_relay_measure_handshake(connection);

    connection->remote.watch.fd = remote;
    raft_relay_watch(connection->relay, &connection->remote.watch,
                     (decoder != nullptr ? EPOLLOUT : 0) | EPOLLIN | EPOLLPRI | EPOLLRDHUP |
                         EPOLLET);
    if (decoder != nullptr && connection->decoding == nullptr) {
        connection->decoding =
            decoder->open(connection, connection->peer.node, connection->peer.port.port, is_opener);
    }
}

/* A client may have become another user, whom a node must be able to refuse. */
static uid_t find_user(const struct raft_relay *relay, int fd)
{
    struct stat status;
    return relay->options.is_client && fstat(fd, &status) == 0 ? status.st_uid : geteuid();
}

/* Makes a socket for a connection to the other program, as this user. Returns it, or -errno. */
static int open_far(const struct raft_shm_port *source, const struct raft_shm_port *to, uid_t user)
{
    bool is_ipv4 = raft_relay_is_ipv4(to);
    int fd = socket(is_ipv4 ? AF_INET : AF_INET6, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (fd < 0) {
        return -errno;
    }

    if (user != geteuid() && fchown(fd, user, (gid_t)-1) != 0) {
        close(fd);
        return -EACCES;
    }

    if (!raft_relay_is_any(source) && raft_relay_is_ipv4(source) == is_ipv4) {
        raft_relay_bind(fd, &(struct raft_shm_port){.ip = source->ip}); /* It may fail. */
    }

    return fd;
}

/* Returns 0 or an errno. */
static int connect_far(const struct raft_relay *relay, int fd, const struct raft_shm_port *to)
{
    const struct raft_relay_name name = raft_relay_make_name(fd, to);
    raft_relay_show_pass(relay, fd, &name.any, name.bytes);
    int error = connect(fd, &name.any, name.bytes) == 0 ? 0 : errno;

    /* On this machine a refusal has arrived when connect() returns. */
    return error == EINPROGRESS ? raft_relay_get_option(fd, SOL_SOCKET, SO_ERROR) : error;
}

/* The result of step 1. */
struct far_end {
    int fd; /* or -errno */
    bool is_half_open;
};

static struct far_end dial(const struct raft_relay *relay,
                           const struct raft_relay_dialling *dialling)
{
    const struct raft_relay_target *peer = &dialling->peer;
    int fd = open_far(&dialling->source, &peer->port, dialling->user);
    if (fd < 0) {
        return (struct far_end){.fd = fd};
    }

    if (raft_relay_find_round_trip(relay, peer->slot) > 0 &&
        raft_account_has_listener(&peer->port.ip, peer->port.port)) {
        return (struct far_end){.fd = fd, .is_half_open = true};
    }

    int error = connect_far(relay, fd, &peer->port);
    if (error != 0) {
        close(fd);
    }
    return (struct far_end){.fd = error != 0 ? -error : fd};
}

void raft_relay_finish_handshake(struct raft_relay_connection *connection)
{
    struct raft_relay *relay = connection->relay;
    struct raft_relay_target target = connection->peer;
    if (!connection->is_outgoing) {
        target.node = relay->options.self;
    }

    connection->is_reset = raft_relay_has_moved(relay, &target) ||
                           connect_far(relay, connection->local.watch.fd, &target.port) != 0;
    connection->is_half_open = connection->is_reset;
}

/* Step 3 of a client: adds the connection that the other relay would have. */
static void carry_both_ways(struct raft_relay_connection *connection, int far, bool is_half_open)
{
    struct raft_relay *relay = connection->relay;
    int near_copy = far >= 0 ? fcntl(connection->local.watch.fd, F_DUPFD_CLOEXEC, 0) : -1;
    int far_copy = near_copy >= 0 ? fcntl(far, F_DUPFD_CLOEXEC, 0) : -1;

    if (far_copy < 0) {
        if (far >= 0) {
            raft_relay_report_too_many(relay, connection->peer.node);
        }
        connection->is_reset = true;
        raft_file_close(&near_copy);
        raft_file_close(&far);
        return;
    }

    struct raft_relay_connection *outgoing =
        add_connection(relay, &connection->next, connection->id, &connection->peer, far_copy);
    outgoing->is_outgoing = true;
    outgoing->is_half_open = is_half_open;
    set_remote(outgoing, near_copy, false);
    set_remote(connection, far, true);
}

/* Step 3. Without a decoder, the other relay gets a copy of `near`, and `far` is our `remote`. With
 * one, a socket pair connects the relays instead. Takes over the result of dial(). Sets
 * connection->is_reset if anything fails. */
static void hand_over(struct raft_relay_connection *connection, struct far_end dialled)
{
    int far = dialled.fd;
    struct raft_relay *relay = connection->relay;
    if (relay->options.is_client) {
        carry_both_ways(connection, far, dialled.is_half_open);
        return;
    }

    const struct raft_relay_note note = {.kind = dialled.is_half_open ? RAFT_RELAY_HANDSHAKE
                                                                      : RAFT_RELAY_CONNECTION,
                                         .id = connection->id};
    int pair[2] = {-1, -1};
    bool is_decoded = relay->options.decoder != nullptr;
    errno = far < 0 ? -far : 0;
    if (is_decoded) {
        socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, pair); /* If not, the send fails. */
    }

    const int handed[] = {[RAFT_RELAY_LOCAL] = far,
                          [RAFT_RELAY_REMOTE] = is_decoded ? pair[1] : connection->local.watch.fd,
                          [RAFT_RELAY_PROGRAM] = connection->local.watch.fd,
                          [RAFT_RELAY_INBOX] = relay->inbox.sender};
    bool offers_shortcut = relay->inbox.sender >= 0;
    size_t count = offers_shortcut ? RAFT_RELAY_HANDED_MAX : RAFT_RELAY_PROGRAM;
    int *remote = is_decoded ? &pair[0] : &far;

    /* The connection fails if the dial has failed, if another node has opened the port meanwhile,
     * or if the other relay cannot be told. */
    connection->is_reset = far < 0 || raft_relay_has_moved(relay, &connection->peer) ||
                           !raft_relay_send_note(relay, &connection->peer, note, handed, count);
    if (!connection->is_reset) {
        connection->shortcut.is_offered = offers_shortcut;
        set_remote(connection, *remote, true);
        *remote = -1;
    } else if (errno == EMFILE || errno == ETOOMANYREFS || (is_decoded && pair[0] < 0)) {
        raft_relay_report_too_many(relay, connection->peer.node);
    }

    raft_file_close(&pair[0]);
    raft_file_close(&pair[1]);
    raft_file_close(&far);
}

int raft_relay_accept_from(int listener, const struct raft_shm_port *source, int timeout_ms)
{
    while (poll(&(struct pollfd){.fd = listener, .events = POLLIN}, 1, timeout_ms) > 0) {
        struct raft_relay_name name = {.bytes = sizeof name.ipv6};
        int near = accept4(listener, &name.any, &name.bytes, SOCK_NONBLOCK | SOCK_CLOEXEC);
        if (near < 0) {
            return -1;
        }

        struct raft_shm_port from = {.protocol = RAFT_SHM_TCP};
        if (raft_relay_read_name(&name, &from) && raft_relay_is_same_port(&from, source)) {
            return near;
        }
        close(near);
    }

    errno = ETIMEDOUT;
    return -1;
}

/* Connects a socket of the program to the relay. Returns the result for its connect(): 0 or -errno.
 * *near becomes the other end; it stays -1 after an error. */
static int connect_to_relay(struct raft_relay *relay, int fd, bool is_ipv4, int *near)
{
    struct raft_shm_port port = raft_relay_loopback(is_ipv4, RAFT_SHM_TCP);
    int *listener = &relay->listeners[is_ipv4];
    if (*listener < 0) {
        *listener = raft_relay_open_socket(&port);
        if (*listener < 0 || listen(*listener, SOMAXCONN) != 0) {
            raft_file_close(listener);
            return -errno;
        }
    }

    port = raft_relay_own_port(*listener, RAFT_SHM_TCP);
    const struct raft_relay_name name = raft_relay_make_name(fd, &port);
    int result = raft_relay_connect(fd, &name);
    if (result != 0 && result != -EINPROGRESS) {
        return result;
    }

    const struct raft_shm_port source = raft_relay_own_port(fd, RAFT_SHM_TCP);
    *near = raft_relay_accept_from(*listener, &source, ACCEPT_MS);
    return *near >= 0 ? result : -errno;
}

/* Chooses the family of our listener: one that the program's socket can reach. */
static bool needs_ipv4(int fd, const struct raft_relay_dialling *dialling)
{
    if (!raft_relay_is_any(&dialling->source)) {
        return raft_relay_is_ipv4(&dialling->source);
    }

    if (raft_relay_get_option(fd, IPPROTO_IPV6, IPV6_V6ONLY) == 1) {
        return false;
    }

    return raft_relay_is_ipv4(&dialling->source) || raft_relay_is_ipv4(&dialling->peer.port);
}

/* Adds a connection that our program has opened. */
static struct raft_relay_connection *
add_opened(struct raft_relay *relay, const struct raft_relay_dialling *dialling, int near)
{
    const struct raft_relay_target *peer = &dialling->peer;
    struct raft_relay_connection *connection =
        add_connection(relay, &relay->connections, ++relay->id, peer, near);
    connection->source = dialling->source;
    connection->user = dialling->user;
    connection->dialled = raft_shm_now(relay->options.shm);

    if (raft_relay_only_reads(relay)) {
        connection->decoding =
            relay->options.decoder->open(connection, peer->node, peer->port.port, true);
    }
    return connection;
}

/* Does all three steps. If the peer refuses, the program's connect() gets that error. */
static int open_now(struct raft_relay *relay, int fd, const struct raft_relay_dialling *dialling)
{
    struct far_end far = dial(relay, dialling);
    if (far.fd == -ECONNREFUSED) {
        return raft_relay_refuse(relay, fd, needs_ipv4(fd, dialling), dialling->peer.slot);
    }
    if (far.fd < 0) {
        return far.fd;
    }

    int near = -1;
    int result = connect_to_relay(relay, fd, needs_ipv4(fd, dialling), &near);
    if (near < 0) {
        raft_file_close(&far.fd);
        return result;
    }

    hand_over(add_opened(relay, dialling, near), far);
    return result;
}

/* Does only step 2. */
static int open_late(struct raft_relay *relay, int fd, const struct raft_relay_dialling *dialling)
{
    int near = -1;
    int result = connect_to_relay(relay, fd, needs_ipv4(fd, dialling), &near);
    if (near < 0) {
        return result;
    }

    /* The kernel removes the socket from this set when its last descriptor is closed. */
    struct raft_relay_connection *connection = add_opened(relay, dialling, near);
    connection->opener = epoll_create1(EPOLL_CLOEXEC);
    if (connection->opener >= 0) {
        epoll_ctl(connection->opener, EPOLL_CTL_ADD, fd, &(struct epoll_event){.events = EPOLLOUT});
    }
    return result;
}

int raft_relay_open_stream(struct raft_relay *relay, int fd, const struct raft_relay_target *to)
{
    struct raft_relay_dialling dialling = {
        .peer = *to, .source = raft_relay_own_port(fd, RAFT_SHM_TCP), .user = find_user(relay, fd)};

    /* A server may recognize its peers by their address. */
    if (relay->options.host != nullptr && raft_relay_is_any(&dialling.source) &&
        raft_relay_is_ipv4(&to->port)) {
        dialling.source.ip = raft_relay_home(relay, true);
    }

    if (relay->options.drops_packets) {
        raft_relay_prepare_loss(fd);
        if (raft_relay_has_loss(raft_relay_find_loss(relay, to->slot))) {
            return raft_relay_begin_attempt(relay, fd, needs_ipv4(fd, &dialling), &dialling);
        }
        return open_now(relay, fd, &dialling);
    }

    if (raft_relay_is_cut(relay, relay->options.slot, to->slot) ||
        !raft_relay_can_send(relay, to)) {
        return open_late(relay, fd, &dialling);
    }
    return open_now(relay, fd, &dialling);
}

int raft_relay_delay_refusal(struct raft_relay *relay, int fd, const struct raft_shm_port *port,
                             int result)
{
    raft_relay_read_faults(relay);
    bool has_bad_links = relay->faults.shaping != 0 || relay->topology.count > 0;
    if (!has_bad_links || (result != -EINPROGRESS && result != -ECONNREFUSED)) {
        return result;
    }

    const struct raft_relay_dialling dialling = {.peer = raft_relay_find_former(relay, port),
                                                 .source = raft_relay_own_port(fd, RAFT_SHM_TCP)};
    if (!raft_relay_is_peer(relay, &dialling.peer) ||
        raft_relay_find_round_trip(relay, dialling.peer.slot) == 0) {
        return result;
    }

    /* On this machine a refusal has arrived when connect() returns. */
    int error = result == -EINPROGRESS ? raft_relay_get_option(fd, SOL_SOCKET, SO_ERROR) : -result;
    if (error != ECONNREFUSED) {
        return error != 0 ? -error : result;
    }

    raft_relay_send_reset(fd); /* This lets the socket connect again. */
    return raft_relay_refuse(relay, fd, needs_ipv4(fd, &dialling), dialling.peer.slot);
}

void raft_relay_dial_accepted(struct raft_relay *relay, const struct raft_relay_dialling *dialling,
                              int near)
{
    /* It has the options of its listener, which a new cut may have set during the handshake. */
    raft_relay_set_loss(near, (struct raft_relay_loss){.from_client = false});

    struct raft_relay_connection *connection = add_opened(relay, dialling, near);
    if (raft_relay_has_moved(relay, &dialling->peer)) {
        connection->is_reset = true;
    } else {
        hand_over(connection, dial(relay, dialling));
    }

    if (connection->is_reset) {
        raft_relay_abort(connection, true);
    }
}

void raft_relay_add_entered(struct raft_relay *relay, const struct raft_relay_target *to, int near)
{
    const struct raft_relay_dialling dialling = {.peer = *to, .user = geteuid()};

    /* A `heal --reset` from before this connection must not break it. */
    raft_relay_read_faults(relay);
    add_opened(relay, &dialling, near)->has_entered = true;
}

void raft_relay_take_stream(struct raft_relay *relay, const struct raft_relay_note *note,
                            const int fds[RAFT_RELAY_HANDED_MAX])
{
    raft_relay_read_faults(relay); /* The handshake takes the present delays. */
    struct raft_relay_connection *connection =
        add_connection(relay, &relay->connections, note->id, &note->from, fds[RAFT_RELAY_LOCAL]);
    connection->shortcut.program = fds[RAFT_RELAY_PROGRAM];
    connection->shortcut.inbox = fds[RAFT_RELAY_INBOX];
    connection->is_half_open = note->kind == RAFT_RELAY_HANDSHAKE;
    set_remote(connection, fds[RAFT_RELAY_REMOTE], false);
}

/* Returns whether the program has closed its socket. A hang-up alone may be a shutdown(), after
 * which the program still waits for a response. */
static bool is_abandoned(const struct raft_relay_connection *connection)
{
    if (!connection->local.is_hung_up) {
        return false;
    }

    /* A closed socket has no user. */
    if (connection->has_entered) {
        return !raft_account_find(connection->relay->accounts, connection->local.watch.fd,
                                  &(uid_t){0});
    }

    return epoll_wait(connection->opener, &(struct epoll_event){0}, 1, 0) <= 0;
}

/* The program's connect() has succeeded, so a refusal becomes a reset, after a round trip. */
static void dial_now(struct raft_relay_connection *connection)
{
    if (!connection->is_refused) {
        const struct raft_relay_dialling dialling = {connection->peer, connection->source,
                                                     connection->user};
        const struct far_end far = dial(connection->relay, &dialling);
        connection->is_refused = far.fd == -ECONNREFUSED;
        if (!connection->is_refused) {
            raft_file_close(&connection->opener);
            hand_over(connection, far);
            return;
        }
    }

    connection->is_reset =
        !raft_relay_awaits_refusal(connection->relay, connection->peer.slot, connection->dialled);
}

void raft_relay_dial_late(struct raft_relay_connection *connection)
{
    struct raft_relay *relay = connection->relay;
    bool is_cut = raft_relay_is_cut(relay, relay->options.slot, connection->peer.slot);
    if (connection->is_reset) { /* by heal --reset */
        return;
    }

    if (is_cut) {
        connection->is_reset = is_abandoned(connection);
        raft_relay_wake_in(relay, RAFT_RELAY_HEAL_NS);
    } else if (!raft_relay_can_send(relay, &connection->peer)) {
        raft_relay_wake_in(relay, RAFT_RELAY_HEAL_NS);
    } else if (raft_relay_has_moved(relay, &connection->peer)) {
        connection->is_reset = true;
    } else {
        dial_now(connection);
    }
}
