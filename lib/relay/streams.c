/* SPDX-License-Identifier: MIT
 *
 * Carries TCP. Both relays of a connection have two sockets: `local` is connected to their own
 * program, and the bytes of the other program come from `remote`. A relay reads these bytes in
 * pieces. A piece waits for the link, then for the gate, and is then written to `local`.
 *
 * Without a decoder, `remote` is a copy of the other relay's `local`. With one, it is a socket
 * between the two relays, and each relay also carries its program's bytes from `local` to `remote`.
 */
#include <errno.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <unistd.h>

#include "base/array.h"
#include "base/assert.h"
#include "base/file.h"
#include "relay/internal.h"

/* A connection reads no more while so many bytes wait, or so many pieces are held at the gate. */
enum { WAITING_BYTES_MAX = 4 << 20, HELD_MAX = 64, READS_MAX = 8, ACCEPT_MS = 1000 };

struct piece {
    struct raft_gate_input input;
    struct raft_relay_connection *connection;
    struct piece *next;
    raft_time sent;
    uint64_t jitter_draw; /* a random number */
    size_t bytes;         /* 0 = the end of the stream */
    char data[];
};

struct stream_socket {
    struct raft_relay_watch watch;
    bool is_readable;
    bool is_hung_up;
    bool must_drain; /* a short read may leave something: the end, or bytes after urgent data */
    bool has_ended;  /* its end was read */
    bool must_end;   /* the end follows the output */
    bool is_shut;    /* nothing more can be written */
    char *output;    /* not written yet */
    size_t output_bytes, output_room;
};

struct raft_relay_connection {
    struct raft_relay *relay;
    struct raft_relay_connection *next;
    uint64_t id;
    struct raft_relay_target peer;      /* port: the one that was dialled */
    struct raft_shm_port source;        /* the address that the program dials from */
    struct stream_socket local, remote; /* remote.watch.fd -1: the peer is not dialled yet */
    void *decoding;                     /* the decoder's state; NULL = none */
    struct piece *first, *last;         /* that wait for the link */
    size_t bytes;                       /* of all pieces */
    uint32_t held;                      /* pieces at the gate */
    int opener; /* an epoll set: ready until the program closes the socket; only after a cut */
    bool is_reset;
};

/* -- sockets ----------------------------------------------------------------------------------- */

static void note_events(struct raft_relay *relay, struct raft_relay_watch *watch, uint32_t events)
{
    struct stream_socket *end = (struct stream_socket *)watch;
    (void)relay;
    end->is_readable = true;
    end->is_hung_up |= (events & (EPOLLRDHUP | EPOLLHUP)) != 0;
    end->must_drain |= (events & (EPOLLRDHUP | EPOLLHUP | EPOLLERR | EPOLLPRI)) != 0;
}

/* Reads into relay->buffer. Returns 0 at the end or after an error, -1 if nothing waits. */
static ssize_t read_socket(struct raft_relay *relay, struct stream_socket *end)
{
    if (!end->is_readable || end->has_ended) {
        return -1;
    }
    ssize_t got = recv(end->watch.fd, relay->buffer, sizeof relay->buffer, MSG_DONTWAIT);
    end->is_readable = got == sizeof relay->buffer || (got > 0 && end->must_drain);
    if (got < 0 && errno == EAGAIN) {
        return -1;
    }
    end->has_ended = got <= 0;
    return got > 0 ? got : 0;
}

static void flush(struct stream_socket *end)
{
    ssize_t sent = end->output_bytes == 0 ? 0
                                          : send(end->watch.fd, end->output, end->output_bytes,
                                                 MSG_DONTWAIT | MSG_NOSIGNAL);
    if (sent > 0) {
        end->output_bytes -= (size_t)sent;
        memmove(end->output, end->output + sent, end->output_bytes);
    } else if (sent < 0 && errno != EAGAIN) {
        end->output_bytes = 0;
        end->is_shut = true;
    }
    if (end->must_end && end->output_bytes == 0 && !end->is_shut) {
        shutdown(end->watch.fd, SHUT_WR);
        end->is_shut = true;
    }
}

static void write_socket(struct stream_socket *end, struct raft_span bytes)
{
    if (bytes.bytes > 0 && !end->is_shut) {
        end->output =
            raft_array_reserve(end->output, &end->output_room, end->output_bytes + bytes.bytes, 1);
        memcpy(end->output + end->output_bytes, bytes.data, bytes.bytes);
        end->output_bytes += bytes.bytes;
    }
    flush(end);
}

/* -- opening ----------------------------------------------------------------------------------- */

static struct raft_relay_connection *add_connection(struct raft_relay *relay, uint64_t id,
                                                    const struct raft_relay_target *peer, int local)
{
    struct raft_relay_connection *connection = raft_malloc(sizeof *connection);
    *connection = (struct raft_relay_connection){.relay = relay,
                                                 .next = relay->connections,
                                                 .id = id,
                                                 .peer = *peer,
                                                 .opener = -1,
                                                 .local.watch = {note_events, local},
                                                 .remote.watch = {note_events, -1}};
    uint32_t input = relay->options.decoder != NULL ? EPOLLIN | EPOLLPRI : 0;
    setsockopt(local, IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int));
    raft_relay_watch(relay, &connection->local.watch, input | EPOLLOUT | EPOLLRDHUP | EPOLLET);
    relay->connections = connection;
    return connection;
}

static void set_remote(struct raft_relay_connection *connection, int remote, bool is_opener)
{
    const struct raft_relay_decoder *decoder = connection->relay->options.decoder;
    connection->remote.watch.fd = remote;
    raft_relay_watch(connection->relay, &connection->remote.watch,
                     (decoder != NULL ? EPOLLOUT : 0) | EPOLLIN | EPOLLPRI | EPOLLRDHUP | EPOLLET);
    if (decoder != NULL) {
        connection->decoding =
            decoder->open(connection, connection->peer.node, connection->peer.port.port, is_opener);
    }
}

/* Connects to the other program. Returns the socket, or -errno. */
static int dial(const struct raft_shm_port *source, const struct raft_shm_port *to)
{
    bool is_ipv4 = raft_relay_is_ipv4(to);
    int fd = socket(is_ipv4 ? AF_INET : AF_INET6, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (fd < 0) {
        return -errno;
    }
    if (!raft_relay_is_any(source) && raft_relay_is_ipv4(source) == is_ipv4) {
        raft_relay_bind(fd, &(struct raft_shm_port){.ip = source->ip}); /* Else any address. */
    }
    const struct raft_relay_name name = raft_relay_make_name(fd, to);
    int error = connect(fd, &name.any, name.bytes) == 0 ? 0 : errno;
    /* On this machine a refusal has arrived when connect() returns. */
    error = error == EINPROGRESS ? raft_relay_get_option(fd, SOL_SOCKET, SO_ERROR) : error;
    if (error != 0) {
        close(fd);
    }
    return error != 0 ? -error : fd;
}

/* Gives the other relay its two sockets. far: the result of dial(), which it takes over. */
static void hand_over(struct raft_relay_connection *connection, int far)
{
    struct raft_relay *relay = connection->relay;
    const struct raft_relay_note note = {.kind = RAFT_RELAY_CONNECTION, .id = connection->id};
    int pair[2] = {-1, -1};
    bool is_decoded = relay->options.decoder != NULL;
    if (is_decoded) {
        socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, pair); /* Else the note fails. */
    }
    const int theirs[] = {far, is_decoded ? pair[1] : connection->local.watch.fd};
    int *remote = is_decoded ? &pair[0] : &far;
    connection->is_reset = far < 0 || raft_relay_has_moved(relay, &connection->peer) ||
                           !raft_relay_send_note(relay, &connection->peer, note, theirs);
    if (!connection->is_reset) {
        set_remote(connection, *remote, true);
        *remote = -1;
    }
    raft_file_close(&pair[0]);
    raft_file_close(&pair[1]);
    raft_file_close(&far);
}

/* Accepts the connection of this socket. Any local process can reach the listener. */
static int accept_from(int listener, int fd)
{
    const struct raft_shm_port wanted = raft_relay_own_port(fd, RAFT_SHM_TCP);
    while (poll(&(struct pollfd){.fd = listener, .events = POLLIN}, 1, ACCEPT_MS) > 0) {
        struct raft_relay_name name = {.bytes = sizeof name.ipv6};
        struct raft_shm_port source;
        int near = accept4(listener, &name.any, &name.bytes, SOCK_NONBLOCK | SOCK_CLOEXEC);
        if (near < 0 || (raft_relay_read_name(&name, &source) && source.port == wanted.port &&
                         IN6_ARE_ADDR_EQUAL(&source.ip, &wanted.ip))) {
            return near;
        }
        close(near);
    }
    errno = ETIMEDOUT;
    return -1;
}

/* Connects a socket of the program to the relay. *near is the other end, or -1 after an error. */
static int connect_here(struct raft_relay *relay, int fd, bool is_ipv4, int *near)
{
    struct raft_shm_port port = raft_relay_loopback(is_ipv4, RAFT_SHM_TCP);
    int *listener = &relay->listeners[is_ipv4];
    if (*listener < 0 &&
        ((*listener = raft_relay_open_socket(&port)) < 0 || listen(*listener, SOMAXCONN) != 0)) {
        raft_file_close(listener);
        return -errno;
    }
    port = raft_relay_own_port(*listener, RAFT_SHM_TCP);
    const struct raft_relay_name name = raft_relay_make_name(fd, &port);
    int result = raft_relay_connect(fd, &name);
    if ((result == 0 || result == -EINPROGRESS) && (*near = accept_from(*listener, fd)) < 0) {
        return -errno;
    }
    return result;
}

int raft_relay_open_stream(struct raft_relay *relay, int fd, const struct raft_relay_target *to)
{
    const struct raft_shm_port source = raft_relay_own_port(fd, RAFT_SHM_TCP);
    bool is_cut = raft_relay_is_cut(relay, relay->options.self, to->node);
    int near = -1;
    int far = is_cut ? -1 : dial(&source, &to->port);
    if (!is_cut && far < 0) {
        return far;
    }
    /* The family of our listener: one that the program's socket can reach. */
    bool is_ipv4 = raft_relay_is_any(&source)
                       ? raft_relay_get_option(fd, IPPROTO_IPV6, IPV6_V6ONLY) != 1 &&
                             (raft_relay_is_ipv4(&source) || raft_relay_is_ipv4(&to->port))
                       : raft_relay_is_ipv4(&source);
    int result = connect_here(relay, fd, is_ipv4, &near);
    if (near < 0) {
        raft_file_close(&far);
        return result;
    }
    struct raft_relay_connection *connection = add_connection(relay, ++relay->id, to, near);
    connection->source = source;
    if (!is_cut) {
        hand_over(connection, far);
    } else if ((connection->opener = epoll_create1(EPOLL_CLOEXEC)) >= 0) {
        epoll_ctl(connection->opener, EPOLL_CTL_ADD, fd, &(struct epoll_event){.events = EPOLLOUT});
    }
    return result;
}

void raft_relay_take_stream(struct raft_relay *relay, const struct raft_relay_note *note,
                            const int fds[2])
{
    set_remote(add_connection(relay, note->id, &note->from, fds[0]), fds[1], false);
}

/* -- to the program ---------------------------------------------------------------------------- */

static void free_piece(struct piece *piece)
{
    piece->connection->held--;
    piece->connection->bytes -= sizeof *piece + piece->bytes;
    free(piece);
}

/* A stream cannot go on without these bytes. */
static void drop_piece(struct raft_gate_input *input)
{
    struct piece *piece = (struct piece *)input;
    piece->connection->is_reset = true;
    free_piece(piece);
}

static void deliver_piece(struct raft_gate_input *input)
{
    struct piece *piece = (struct piece *)input;
    struct raft_relay_connection *connection = piece->connection;
    const struct raft_span bytes = {piece->data, piece->bytes};
    if (connection->decoding != NULL && bytes.bytes > 0) {
        connection->relay->options.decoder->received(connection->decoding, bytes);
    }
    connection->local.must_end = bytes.bytes == 0;
    write_socket(&connection->local, bytes);
    free_piece(piece);
    raft_relay_note_delivered(connection->relay);
}

static void describe_piece(const struct raft_gate_input *input, struct raft_gate_message *message)
{
    const struct piece *piece = (const struct piece *)input;
    raft_relay_describe(piece->bytes > 0 ? "TCP" : "end of TCP", piece->connection->peer.node,
                        piece->bytes, piece->data, message);
}

static bool has_room(const struct raft_relay_connection *connection)
{
    return connection->bytes + connection->local.output_bytes < WAITING_BYTES_MAX &&
           connection->held < HELD_MAX;
}

static void read_pieces(struct raft_relay *relay, struct raft_relay_connection *connection)
{
    static const struct raft_gate_input_ops ops = {deliver_piece, drop_piece, describe_piece};
    for (int i = 0; i < READS_MAX && has_room(connection); i++) {
        ssize_t got = read_socket(relay, &connection->remote);
        if (got < 0) {
            return;
        }
        struct piece *piece = raft_malloc(sizeof *piece + (size_t)got);
        *piece = (struct piece){.input = {.ops = &ops, .stream = connection},
                                .connection = connection,
                                .sent = raft_shm_now(relay->options.shm),
                                .jitter_draw = raft_random_next(&relay->random),
                                .bytes = (size_t)got};
        memcpy(piece->data, relay->buffer, piece->bytes);
        *(connection->first != NULL ? &connection->last->next : &connection->first) = piece;
        connection->last = piece;
        connection->bytes += sizeof *piece + piece->bytes;
    }
}

/* Gives the gate the pieces that no cut or delay holds back. */
static void pass_pieces(struct raft_relay *relay, struct raft_relay_connection *connection)
{
    raft_id peer = connection->peer.node;
    struct raft_link link;
    while (connection->first != NULL) {
        struct piece *piece = connection->first;
        if (raft_relay_is_cut(relay, peer, relay->options.self)) {
            raft_relay_wake_in(relay, RAFT_RELAY_HEAL_NS);
            return;
        }
        raft_faults_link(&relay->faults, relay->now, peer, relay->options.self, &link);
        if ((link.quality[RAFT_LINK_LOSS] | link.quality[RAFT_LINK_DUP] |
             link.quality[RAFT_LINK_REORDER] | link.quality[RAFT_LINK_CORRUPT]) != 0 &&
            connection->decoding == NULL) {
            raft_relay_report(relay, RAFT_RELAY_RELIABLE,
                              "loss, dup, reorder and corrupt have no effect on the TCP "
                              "connections from n%u; delays and cuts have",
                              peer);
        }
        if (!raft_relay_is_due(relay, &link, piece->sent, piece->jitter_draw)) {
            return;
        }
        connection->first = piece->next;
        connection->held++;
        raft_relay_give(relay, &piece->input, peer);
    }
}

/* -- from the program, with a decoder ---------------------------------------------------------- */

/* Reads what the program has written, and gives it to the decoder. */
static void decode(struct raft_relay *relay, struct raft_relay_connection *connection)
{
    flush(&connection->remote);
    for (int i = 0; connection->remote.output_bytes < WAITING_BYTES_MAX; i++) {
        if (i == READS_MAX) {
            raft_relay_wake_in(relay, 0);
            return;
        }
        ssize_t got = read_socket(relay, &connection->local);
        if (got < 0) {
            return;
        }
        const struct raft_span bytes = {relay->buffer, (size_t)got};
        connection->remote.must_end = got == 0;
        if (connection->decoding != NULL && got > 0) {
            relay->options.decoder->sent(connection->decoding, bytes);
        } else {
            raft_relay_forward(connection, bytes);
        }
    }
}

void raft_relay_forward(struct raft_relay_connection *connection, struct raft_span bytes)
{
    write_socket(&connection->remote, bytes);
}

bool raft_relay_answer(struct raft_relay_connection *connection, struct raft_span bytes)
{
    bool fits = connection->local.output_bytes < WAITING_BYTES_MAX;
    if (fits) {
        write_socket(&connection->local, bytes);
    }
    return fits;
}

void raft_relay_reset(struct raft_relay_connection *connection)
{
    connection->is_reset = true;
}

uint64_t raft_relay_id(const struct raft_relay_connection *connection)
{
    return connection->id;
}

void *raft_relay_state(const struct raft_relay_connection *connection)
{
    return connection->decoding;
}

static struct raft_relay_connection *search(const struct raft_relay *relay, uint64_t id)
{
    struct raft_relay_connection *connection = relay->connections;
    while (connection != NULL && (connection->id != id || connection->is_reset)) {
        connection = connection->next;
    }
    return connection;
}

struct raft_relay_connection *raft_relay_find(struct raft_relay *relay, uint64_t id)
{
    if (search(relay, id) == NULL) {
        raft_relay_read_notes(relay);
    }
    return search(relay, id);
}

/* -- all connections --------------------------------------------------------------------------- */

/* Returns whether the connection is still needed. */
static bool run_connection(struct raft_relay *relay, struct raft_relay_connection *connection)
{
    if (connection->remote.watch.fd < 0 && !connection->is_reset) {
        /* TCP does not tell close from shutdown. After a shutdown the program still waits. */
        bool is_closed = connection->local.is_hung_up &&
                         epoll_wait(connection->opener, &(struct epoll_event){0}, 1, 0) <= 0;
        if (!is_closed && raft_relay_is_cut(relay, relay->options.self, connection->peer.node)) {
            raft_relay_wake_in(relay, RAFT_RELAY_HEAL_NS);
            return true;
        }
        if (is_closed || raft_relay_has_moved(relay, &connection->peer)) {
            return false;
        }
        hand_over(connection, dial(&connection->source, &connection->peer.port));
    }
    if (connection->is_reset) {
        return false;
    }
    if (relay->options.decoder != NULL) {
        decode(relay, connection);
    }
    flush(&connection->local);
    read_pieces(relay, connection);
    pass_pieces(relay, connection);
    if (connection->remote.is_readable && !connection->remote.has_ended && has_room(connection)) {
        raft_relay_wake_in(relay, 0);
    }
    /* It is needed while this relay can still write in one of the directions that it carries. */
    return !connection->is_reset &&
           (!connection->local.is_shut ||
            (relay->options.decoder != NULL && !connection->remote.is_shut));
}

static void close_connection(struct raft_relay *relay, struct raft_relay_connection *connection)
{
    if (connection->decoding != NULL) {
        relay->options.decoder->close(connection->decoding);
    }
    if (connection->held > 0) {
        raft_gate_drop_stream(relay->gate, connection);
    }
    while (connection->first != NULL) {
        struct piece *piece = connection->first;
        connection->first = piece->next;
        free(piece);
    }
    raft_relay_unwatch(relay, &connection->local.watch);
    raft_relay_unwatch(relay, &connection->remote.watch);
    raft_file_close(&connection->opener);
    free(connection->local.output);
    free(connection->remote.output);
    free(connection);
}

void raft_relay_run_streams(struct raft_relay *relay, bool must_close)
{
    for (struct raft_relay_connection **at = &relay->connections; *at != NULL;) {
        struct raft_relay_connection *connection = *at;
        if (!must_close && run_connection(relay, connection)) {
            at = &connection->next;
        } else {
            *at = connection->next;
            close_connection(relay, connection);
        }
    }
}
