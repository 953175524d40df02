/* SPDX-License-Identifier: MIT
 *
 * Carries TCP. Both relays of a connection have two sockets: `local` is connected to their own
 * program, and the bytes of the other program come from `remote`. A relay reads these bytes in
 * pieces. A piece waits for the link, then for the gate, and is then written to `local`.
 *
 * Without a decoder, `remote` is a copy of the other relay's `local`. With one, it is a socket
 * between the two relays, and each relay also carries its program's bytes from `local` to `remote`.
 * A decoder reads the messages of a known protocol, such as that of etcd, from these bytes.
 *
 * On a delayed link, connect() returns at once, and the first pieces wait for the handshake
 * instead. On a thin link, a piece is read only when the previous one has left, so the sender
 * waits in its own kernel.
 *
 * The relay of a client also has the part of the other relay, as an "outgoing" connection.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/array.h"
#include "base/assert.h"
#include "base/file.h"
#include "relay/streams.h"

/* A connection reads no more while so many bytes wait, or so many pieces are held at the gate. */
enum { WAITING_BYTES_MAX = 4 << 20, HELD_MAX = 64 };
enum { READS_MAX = 8 }; /* of one socket in a row; then the other connections get their turn */

struct piece {
    struct raft_gate_input input;
    struct raft_relay_connection *connection;
    struct piece *next;
    raft_time sent;       /* when it was read; the link's delay counts from here */
    uint64_t jitter_draw; /* a random number, for the jitter of that delay */
    bool has_left;        /* it was read while its link was whole, and is not the end */
    size_t bytes;         /* 0 = the end of the stream */
    char data[];
};

/* -- sockets ----------------------------------------------------------------------------------- */

/* Reads into relay->buffer. Returns 0 at the end or after an error, -1 if nothing waits. */
static ssize_t read_socket(struct raft_relay *relay, struct stream_socket *end, size_t most)
{
    if (!end->is_readable || end->has_ended) {
        return -1;
    }

    ssize_t got = recv(end->watch.fd, relay->buffer, most, MSG_DONTWAIT);

    /* A short read has emptied the socket, unless must_drain says that more may follow. */
    end->is_readable = got == (ssize_t)most || (got > 0 && end->must_drain);
    if (got < 0 && errno == EAGAIN) {
        return -1;
    }

    /* The handshake is under way. */
    if (got < 0 && errno == ENOTCONN && !end->is_abandoned) {
        return -1;
    }

    end->has_ended = got <= 0;
    return got > 0 ? got : 0;
}

/* Sends waiting output, and then shuts the socket down if must_end. An error drops the output. */
static void flush(struct stream_socket *end)
{
    if (end->watch.fd < 0) { /* The peer is not dialled yet. */
        return;
    }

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

/* Unlike close(), AF_UNSPEC works even while another relay has the socket open. */
void raft_relay_send_reset(int fd)
{
    const struct sockaddr nowhere = {.sa_family = AF_UNSPEC};
    (void)connect(fd, &nowhere, sizeof nowhere); /* If it fails, close() ends the connection. */
}

/* -- heal --reset ------------------------------------------------------------------------------ */

uint64_t raft_relay_find_faults(const struct raft_relay_connection *connection)
{
    const struct raft_relay *relay = connection->relay;
    uint32_t own = relay->options.slot;
    return raft_faults_on_link(&relay->faults, relay->now, own, connection->peer.slot) |
           raft_faults_on_link(&relay->faults, relay->now, connection->peer.slot, own);
}

void raft_relay_follow_faults(struct raft_relay *relay, bool resets_healed)
{
    for (struct raft_relay_connection *at = relay->connections; at != nullptr; at = at->next) {
        uint64_t former = at->faults;
        at->faults = raft_relay_find_faults(at);

        /* Only a connection that has lost one of its faults is reset. */
        if (!resets_healed || (former & ~at->faults) == 0) {
            continue;
        }

        if (relay->options.drops_packets) {
            raft_relay_abort(at, true);
        }
        raft_relay_send_reset(at->local.watch.fd);
        at->is_reset = true;
    }
}

/* -- to the program ---------------------------------------------------------------------------- */

static void free_held_piece(struct piece *piece)
{
    piece->connection->held--;
    piece->connection->bytes -= sizeof *piece + piece->bytes;
    free(piece);
}

/* The gate has dropped the piece. A stream cannot go on without it, so the connection is reset. */
static void drop_piece(struct raft_gate_input *input)
{
    struct piece *piece = (struct piece *)input;
    piece->connection->is_reset = true;
    free_held_piece(piece);
}

static void deliver_piece(struct raft_gate_input *input)
{
    struct piece *piece = (struct piece *)input;
    struct raft_relay_connection *connection = piece->connection;
    const struct raft_span bytes = {piece->data, piece->bytes};
    if (connection->decoding != nullptr && bytes.bytes > 0) {
        raft_relay_read_reports(connection->relay);
        connection->relay->options.decoder->received(connection->decoding, bytes);
    }

    if (connection->has_entered) {
        raft_relay_look_for_redirect(connection, bytes);
    }

    connection->local.must_end = bytes.bytes == 0;
    write_socket(&connection->local, bytes);

    free_held_piece(piece);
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

static uint32_t find_sender(const struct raft_relay_connection *connection)
{
    return connection->is_outgoing ? connection->relay->options.slot : connection->peer.slot;
}

static uint32_t find_receiver(const struct raft_relay_connection *connection)
{
    return connection->is_outgoing ? connection->peer.slot : connection->relay->options.slot;
}

/* The program that connects can send after a round trip. The one that accepts learns of the
 * connection only from the third packet. */
raft_time raft_relay_measure_handshake(const struct raft_relay_connection *connection)
{
    const struct raft_relay *relay = connection->relay;
    uint32_t sender = find_sender(connection);
    uint32_t receiver = find_receiver(connection);
    const struct raft_link there = raft_relay_find_link(relay, sender, receiver);
    const struct raft_link back = raft_relay_find_link(relay, receiver, sender);
    raft_time round_trip = raft_link_round_trip(&there, &back);
    return connection->is_opener ? round_trip + raft_link_longest_delay(&back) : round_trip;
}

/* Returns when bytes set out that were ready at the time `sent`. A link that was healed meanwhile
 * shortens the handshake. */
static raft_time find_departure(const struct raft_relay_connection *connection, raft_time sent)
{
    if (sent >= connection->dialled + connection->handshake) {
        return sent;
    }

    raft_time handshake = MIN(connection->handshake, raft_relay_measure_handshake(connection));
    return MAX(sent, connection->dialled + handshake);
}

/* Returns whether a cut stops a piece. One that has left its sender needs only the link and the
 * receiver. After a cut it would be sent again, for which the sender needs power. */
static bool is_stopped(struct raft_relay *relay, struct piece *piece)
{
    uint32_t from = find_sender(piece->connection);
    uint32_t to = find_receiver(piece->connection);
    if (!raft_relay_is_cut(relay, from, to)) {
        return false;
    }

    if (raft_relay_has_cut(relay, from, to) || !raft_shm_has_power(relay->options.shm, to)) {
        piece->has_left = false;
    }
    return !piece->has_left;
}

/* Returns whether a connection may put its next piece on a thin link. */
static bool has_turn(struct raft_relay *relay, struct raft_relay_connection *connection,
                     const struct raft_link *link)
{
    uint32_t from = find_sender(connection);
    uint32_t to = find_receiver(connection);

    /* Pieces that gathered during a cut would all arrive at its end. */
    if (raft_relay_has_cut(relay, from, to)) {
        return false;
    }

    struct raft_link_queue *queue = raft_relay_find_queue(relay, from, to);
    raft_time turn = raft_pace_update_turn(&connection->pace, queue, link, relay->now);
    return raft_relay_is_due(relay, &(struct raft_link){{0}}, find_departure(connection, turn), 0);
}

/* Returns when a piece that was just read leaves a thin link. */
static raft_time queue_piece(struct raft_relay *relay, struct raft_relay_connection *connection,
                             const struct raft_link *link, size_t bytes)
{
    uint32_t from = find_sender(connection);
    uint32_t to = find_receiver(connection);
    struct raft_link_queue *queue = raft_relay_find_queue(relay, from, to);
    const struct raft_pace_burst burst = {.bytes = bytes,
                                          .has_more = bytes == raft_link_burst(link)};
    raft_time leaves = raft_pace_send(&connection->pace, queue, link, relay->now, burst);

    if (relay->options.is_client) {
        raft_shm_client_write_queue(relay->options.shm, relay->options.slot, from, to, queue);
    }
    return leaves;
}

static void read_pieces(struct raft_relay *relay, struct raft_relay_connection *connection)
{
    static const struct raft_gate_input_ops ops = {deliver_piece, drop_piece, describe_piece};
    connection->is_throttled = false;
    if (!connection->remote.is_readable || connection->remote.has_ended) {
        return;
    }

    uint32_t sender = find_sender(connection);
    const struct raft_link link = raft_relay_find_link(relay, sender, find_receiver(connection));
    bool is_thin = link.quality[RAFT_LINK_BANDWIDTH] != 0;
    size_t most = MIN(raft_link_burst(&link), sizeof relay->buffer);

    for (int i = 0; i < READS_MAX && has_room(connection); i++) {
        if (is_thin && !has_turn(relay, connection, &link)) {
            connection->is_throttled = connection->remote.is_readable;
            return;
        }

        ssize_t got = read_socket(relay, &connection->remote, most);
        if (got < 0) {
            raft_pace_skip_turn(&connection->pace);
            return;
        }

        raft_time sent = is_thin ? queue_piece(relay, connection, &link, (size_t)got)
                                 : raft_relay_find_send_time(relay);
        bool is_whole = raft_shm_has_power(relay->options.shm, sender) &&
                        !raft_relay_has_cut(relay, sender, find_receiver(connection));

        struct piece *piece = raft_malloc(sizeof *piece + (size_t)got);
        *piece = (struct piece){.input = {.ops = &ops, .stream = connection},
                                .connection = connection,
                                .sent = sent,
                                .has_left = got > 0 && is_whole,
                                .jitter_draw = raft_random_next(&relay->random),
                                .bytes = (size_t)got};
        memcpy(piece->data, relay->buffer, piece->bytes);
        *(connection->first != nullptr ? &connection->last->next : &connection->first) = piece;
        connection->last = piece;
        connection->bytes += sizeof *piece + piece->bytes;
    }
}

static void note_reliable(struct raft_relay *relay, const struct raft_link *link, raft_id peer)
{
    if (!relay->has_carried_stream && relay->options.carries_stream != nullptr) {
        relay->has_carried_stream = true;
        relay->options.carries_stream();
    }

    if ((link->quality[RAFT_LINK_LOSS] | link->quality[RAFT_LINK_DUP] |
         link->quality[RAFT_LINK_REORDER] | link->quality[RAFT_LINK_CORRUPT]) != 0) {
        raft_relay_report(relay, RAFT_RELAY_RELIABLE,
                          "loss, dup, reorder and corrupt have no effect on the TCP "
                          "connections from n%u; delays and cuts have",
                          peer);
    }
}

/* Gives the gate the pieces that no cut or delay holds back. */
static void pass_pieces(struct raft_relay *relay, struct raft_relay_connection *connection)
{
    raft_id peer = connection->peer.node;
    uint32_t from = find_sender(connection);
    uint32_t to = find_receiver(connection);

    /* With drops_packets, the bytes for the client are written also during a cut. The kernel then
     * holds them, and repeats them as the node's kernel would. */
    bool ignores_cuts = relay->options.drops_packets && !connection->is_outgoing;

    while (connection->first != nullptr) {
        struct piece *piece = connection->first;
        bool is_cut = !ignores_cuts && is_stopped(relay, piece);
        if (is_cut || connection->is_reset) {
            raft_relay_wake_in(relay, RAFT_RELAY_HEAL_NS);
            return;
        }

        const struct raft_link link = raft_relay_find_link(relay, from, to);

        if (link.quality[RAFT_LINK_BANDWIDTH] == 0 && connection->pace.leaves > relay->now) {
            piece->sent = MIN(piece->sent, relay->now); /* The thin link was healed. */
        }

        /* A loss applies to whole messages, so it needs a decoder that forwards them itself. */
        if (connection->decoding == nullptr || raft_relay_only_reads(relay)) {
            note_reliable(relay, &link, peer);
        }

        if (!raft_relay_is_due(relay, &link, find_departure(connection, piece->sent),
                               piece->jitter_draw)) {
            return;
        }

        if (relay->options.is_client && piece->bytes > 0) {
            raft_relay_note_passed(connection, (struct raft_span){piece->data, piece->bytes});
        }

        connection->first = piece->next;
        connection->held++;
        raft_relay_give(relay, &piece->input, peer);
    }
}

/* -- from the program, with a decoder ---------------------------------------------------------- */

/* Reads what the program has written, and gives it to the decoder. */
static void read_from_program(struct raft_relay *relay, struct raft_relay_connection *connection)
{
    flush(&connection->remote);
    for (int i = 0; connection->remote.output_bytes < WAITING_BYTES_MAX; i++) {
        if (i == READS_MAX) {
            raft_relay_wake_in(relay, 0);
            return;
        }

        ssize_t got = read_socket(relay, &connection->local, sizeof relay->buffer);
        if (got < 0) {
            return;
        }

        const struct raft_span bytes = {relay->buffer, (size_t)got};
        connection->remote.must_end = got == 0;
        bool is_decoded = connection->decoding != nullptr && got > 0;
        if (is_decoded) {
            raft_relay_read_reports(relay); /* The bytes may be the reply to such a message. */
            relay->options.decoder->sent(connection->decoding, bytes);
        }

        if (!is_decoded || raft_relay_only_reads(relay)) {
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

bool raft_relay_is_blocked(const struct raft_relay_connection *connection)
{
    struct raft_relay *relay = connection->relay;
    return raft_relay_is_cut(relay, relay->options.slot, connection->peer.slot);
}

uint64_t raft_relay_id(const struct raft_relay_connection *connection)
{
    return connection->id;
}

void *raft_relay_state(const struct raft_relay_connection *connection)
{
    return connection->decoding;
}

struct raft_relay_connection *raft_relay_find_known(const struct raft_relay *relay, uint64_t id)
{
    struct raft_relay_connection *connection = relay->connections;
    while (connection != nullptr && (connection->id != id || connection->is_reset)) {
        connection = connection->next;
    }
    return connection;
}

struct raft_relay_connection *raft_relay_find(struct raft_relay *relay, uint64_t id)
{
    if (raft_relay_find_known(relay, id) == nullptr) {
        raft_relay_read_notes(relay); /* Another relay may just have handed it over. */
    }
    return raft_relay_find_known(relay, id);
}

/* -- all connections --------------------------------------------------------------------------- */

static bool is_needed(const struct raft_relay *relay,
                      const struct raft_relay_connection *connection)
{
    if (connection->is_reset) {
        return false;
    }

    /* After close() the socket would keep dropping packets beyond the end of the cut. */
    if (raft_relay_has_loss(connection->loss)) {
        return true;
    }

    /* It is needed while this relay can still write in one of the directions that it carries. */
    return !connection->local.is_shut ||
           (relay->options.decoder != nullptr && !connection->remote.is_shut);
}

/* The program accepts a connection when the first bytes of its opener can arrive too. */
static void run_handshake(struct raft_relay *relay, struct raft_relay_connection *connection)
{
    uint32_t from = find_sender(connection);
    uint32_t to = find_receiver(connection);
    if (raft_relay_has_cut(relay, from, to)) {
        return;
    }

    struct raft_link link = raft_relay_find_link(relay, from, to);
    link.quality[RAFT_LINK_JITTER] = 0;
    if (raft_relay_is_due(relay, &link, find_departure(connection, connection->dialled), 0)) {
        raft_relay_finish_handshake(connection);
    }
}

void raft_relay_abandon_handshakes(struct raft_relay *relay, uint32_t slot)
{
    for (struct raft_relay_connection *at = relay->connections; at != nullptr; at = at->next) {
        if (at->peer.slot == slot && at->remote.watch.fd >= 0) {
            at->remote.is_abandoned = true;
            at->remote.is_readable = true;
        }
    }
}

/* Returns whether the connection is still needed. */
static bool run_connection(struct raft_relay *relay, struct raft_relay_connection *connection)
{
    /* An idle one is reset too, and a delayed one needs to know when a pause began. */
    if (connection->faults != 0 || relay->topology.count > 0 || relay->options.is_client) {
        raft_relay_wake_in(relay, RAFT_RELAY_HEAL_NS);
    }

    if (relay->options.is_client) {
        raft_relay_note_contact(relay, &connection->peer, RAFT_SHM_CONTACT_TCP);
        raft_relay_note_waiting(relay, &connection->peer, connection->answered);
    }

    if (connection->remote.watch.fd < 0 && !connection->is_reset) {
        if (raft_relay_only_reads(relay)) {
            read_from_program(relay, connection);
        }
        raft_relay_dial_late(connection);
    }

    if (connection->is_half_open && !connection->is_reset) {
        run_handshake(relay, connection);
    }

    if (connection->is_reset || connection->remote.watch.fd < 0) {
        return !connection->is_reset;
    }

    if (relay->options.decoder != nullptr && !connection->is_half_open) {
        read_from_program(relay, connection);
    }

    flush(&connection->local);
    read_pieces(relay, connection);

    /* This follows the read, so that no piece which is newer than a cut can pass it. */
    if (relay->options.drops_packets) {
        raft_relay_follow_loss(connection);
    }
    if (!connection->is_half_open) {
        pass_pieces(relay, connection);
    }

    /* The socket is edge-triggered, so what READS_MAX has left unread causes no new event. */
    if (connection->remote.is_readable && !connection->remote.has_ended && has_room(connection) &&
        !connection->is_throttled) {
        raft_relay_wake_in(relay, 0);
    }
    return is_needed(relay, connection);
}

static void close_connection(struct raft_relay *relay, struct raft_relay_connection *connection)
{
    /* The relay ends in a cut. Otherwise the kernel would go on retransmitting for minutes. */
    if (raft_relay_has_loss(connection->loss) && !connection->is_reset) {
        raft_relay_abort(connection, true);
    }

    /* The client's connect() has succeeded, but the node was never reached. A normal close would
     * look like an empty response. */
    if (connection->has_entered && connection->remote.watch.fd < 0) {
        raft_relay_send_reset(connection->local.watch.fd);
    }

    /* The opener's end waits for this socket. Even without a connection, it sees the shutdown. */
    if (connection->is_half_open) {
        (void)shutdown(connection->local.watch.fd, SHUT_RDWR);
    }

    if (connection->decoding != nullptr) {
        relay->options.decoder->close(connection->decoding);
    }

    if (connection->held > 0) {
        raft_gate_drop_stream(relay->gate, connection);
    }
    while (connection->first != nullptr) {
        struct piece *piece = connection->first;
        connection->first = piece->next;
        free(piece);
    }

    raft_relay_end_shortcut(connection);
    raft_relay_unwatch(relay, &connection->local.watch);
    raft_relay_unwatch(relay, &connection->remote.watch);
    raft_file_close(&connection->opener);
    free(connection->local.output);
    free(connection->remote.output);
    free(connection);
}

/* Returns the bytes that were read and are not written yet. */
static size_t count_waiting(const struct raft_relay_connection *connection)
{
    size_t bytes = connection->local.output_bytes;
    for (const struct piece *piece = connection->first; piece != nullptr; piece = piece->next) {
        bytes += piece->bytes;
    }
    return bytes;
}

/* On a delayed link, a node gets a connection together with its request. It asks the kernel for the
 * client's user only then, and would refuse a socket that this relay has closed meanwhile. */
static bool awaits_reaction(const struct raft_relay_connection *connection)
{
    return connection->handshake > 0 && connection->first == nullptr && connection->answered == 0 &&
           !connection->remote.has_ended;
}

struct raft_relay_backlog raft_relay_find_backlog(struct raft_relay *relay)
{
    struct raft_relay_backlog backlog = {.is_sending = false};
    uint32_t own = relay->options.slot;
    for (const struct raft_relay_connection *at = relay->connections; at != nullptr;
         at = at->next) {
        if (raft_relay_is_cut(relay, own, at->peer.slot)) {
            continue;
        }

        if (!at->is_outgoing) {
            backlog.is_sending |= awaits_reaction(at);
            continue;
        }

        /* Without acknowledgements, the client's kernel may never send the end of the stream. */
        size_t bytes = count_waiting(at);
        if (bytes == 0 && raft_relay_has_loss(at->loss)) {
            continue;
        }

        const struct raft_link link = raft_relay_find_link(relay, own, at->peer.slot);
        raft_time delay = raft_link_longest_time(&link);
        if (relay->now < at->dialled + at->handshake) {
            delay += at->handshake;
        }

        backlog.is_sending = true;
        backlog.is_throttled |= at->is_throttled;
        backlog.bytes += bytes;
        backlog.delay_ms = MAX(backlog.delay_ms, (uint32_t)((delay + 999) / 1000));
    }
    return backlog;
}

void raft_relay_run_streams(struct raft_relay *relay, bool must_close)
{
    raft_relay_read_faults(relay);
    for (struct raft_relay_connection **at = &relay->connections; *at != nullptr;) {
        struct raft_relay_connection *connection = *at;
        if (!must_close && run_connection(relay, connection)) {
            at = &connection->next;
        } else {
            *at = connection->next;
            close_connection(relay, connection);
        }
    }
}
