/* SPDX-License-Identifier: MIT
 *
 * TCP sockets. The driver delivers the frames of a connection in order, so this file has only the
 * states that a program can see, and flow control.
 *
 * A write leaves at once as a frame. What is beyond the peer's receive buffer counts as if it were
 * still in our send buffer, and a write waits while that is full.
 *
 * `flags` are those of send() and recv(). Any wait lets other threads and frames change the socket,
 * so each loop looks at its state again.
 */
#include "sockets.h"

enum { BACKLOG_MAX = 4096 };

/* Returns the place for its data. */
static char *send_frame(const struct shim_socket *s, enum raft_frame_kind kind, long amount)
{
    bool is_data = kind == RAFT_FRAME_DATA;
    return write_frame(&(struct raft_frame){.connection = s->connection,
                                            .from = s->own,
                                            .to = s->peer,
                                            .bytes = is_data ? (uint32_t)amount : 0,
                                            .window = is_data ? 0 : (uint32_t)amount,
                                            .kind = kind,
                                            .is_of_opener = s->is_opener});
}

static bool has_connection(const struct shim_socket *s)
{
    return s->state == OPENING || s->state == DEFERRED || s->state == CONNECTED;
}

/* Ends the connection on our side. What has arrived can still be read. */
static void finish(struct shim_socket *s, int error)
{
    s->state = CLOSED;
    s->error = error;
    s->is_shut_for_reading = s->is_shut_for_writing = true;
    note_socket_change(s);
}

long tcp_unsent_bytes(const struct shim_socket *s)
{
    return s->state == CONNECTED && s->unread > s->peer_window ? s->unread - s->peer_window : 0;
}

/* As on Linux, poll() waits until a third of the send buffer is free. */
static bool is_writable(const struct shim_socket *s)
{
    return tcp_unsent_bytes(s) * 3 / 2 < send_buffer_bytes(s);
}

int tcp_events(const struct shim_socket *s)
{
    if (s->state == LISTENING) {
        return s->queued > 0 ? POLLIN : 0;
    }
    if (s->state == OPENING) {
        return 0;
    }

    bool is_over = s->state != CONNECTED || (s->is_shut_for_reading && s->is_shut_for_writing);
    return (s->head < s->tail ? POLLIN : 0) | (s->is_shut_for_reading ? POLLIN | POLLRDHUP : 0) |
           (s->is_shut_for_writing || is_writable(s) ? POLLOUT : 0) | (is_over ? POLLHUP : 0);
}

/* Returns the oldest connection of a listener that is DEFERRED, or the oldest other one. */
static struct shim_socket *find_oldest(const struct shim_socket *listener, bool is_deferred)
{
    struct shim_socket *oldest = nullptr;
    for (struct shim_socket *s = sockets; s < sockets_end; s++) {
        if (s->state != UNUSED && s->listener == listener &&
            (s->state == DEFERRED) == is_deferred && (is_deferred || !s->is_half_open) &&
            (oldest == nullptr || s->arrival < oldest->arrival)) {
            oldest = s;
        }
    }
    return oldest;
}

/* Lets accept() take a connection. */
static void offer(struct shim_socket *s)
{
    s->is_half_open = false;
    s->listener->queued++;
    note_socket_change(s->listener);
}

/* Completes connections while the backlog has room. Linux allows one more than was asked for. */
static void admit(struct shim_socket *listener)
{
    struct shim_socket *s;
    while (listener->queued <= listener->backlog && (s = find_oldest(listener, true)) != nullptr) {
        s->state = CONNECTED;
        send_frame(s, RAFT_FRAME_ACCEPT, s->window);
        if (!s->is_half_open) {
            offer(s);
        }
    }
}

long tcp_listen(struct shim_socket *s, int backlog)
{
    if (s->state != UNCONNECTED && s->state != LISTENING) {
        return -EINVAL;
    }

    if (s->state == UNCONNECTED) {
        choose_port(s);
        if (is_port_taken(s, s->own)) {
            return -EADDRINUSE;
        }
        s->state = LISTENING;
        announce_port(s);
    }

    s->backlog = backlog < 0 || backlog > BACKLOG_MAX ? BACKLOG_MAX : backlog;
    admit(s);
    return 0;
}

long tcp_accept(struct shim_socket *s, const union shim_word *a, int new_flags, int flags)
{
    long deadline = deadline_after(s->options.receive_ns);
    while (s->state == LISTENING && s->queued == 0) {
        long result = await_socket(flags, deadline);
        if (result < 0) {
            return result;
        }
    }
    if (s->state != LISTENING) {
        return -EINVAL;
    }

    struct shim_socket *accepted = find_oldest(s, false);
    accepted->listener = nullptr;
    s->queued--;
    admit(s);
    current->empty_polls = 0;

    long result = a[1].p != nullptr ? give_address(accepted, accepted->peer, a[1].p, a[2].p) : 0;
    if (result < 0) {
        close_socket(accepted);
        return result;
    }
    return add_socket(accepted, new_flags);
}

/* Resets the connection, or those that wait at a listener. The socket can then be used again. */
static void disconnect(struct shim_socket *s)
{
    if (has_connection(s)) {
        send_frame(s, RAFT_FRAME_RESET, 0);
    }

    for (struct shim_socket *t = sockets; s->state == LISTENING && t < sockets_end; t++) {
        if (t->state != UNUSED && t->listener == s) {
            if (has_connection(t)) {
                send_frame(t, RAFT_FRAME_RESET, 0);
            }
            t->state = UNUSED;
        }
    }

    *s = (struct shim_socket){UNCONNECTED,
                              true,
                              s->is_ipv6,
                              .bound = s->bound,
                              .own = s->bound,
                              .options = s->options,
                              .changes = s->changes,
                              .data = s->data};
    note_socket_change(s);
}

static long send_open(struct shim_socket *s, const struct sockaddr *to, int bytes)
{
    static uint32_t count;
    long result = read_destination(s, to, bytes, true, &s->peer);
    if (result < 0) {
        return result;
    }

    choose_port(s);
    s->own.host = source_host(s, s->peer.host);
    s->connection = raft_channel_first_connection(channel->node, channel->life) + count++;
    s->state = OPENING;
    s->is_opener = s->owes_result = true;
    s->window = receive_buffer_bytes(s);
    send_frame(s, RAFT_FRAME_OPEN, s->window);
    return 0;
}

long tcp_connect(struct shim_socket *s, const struct sockaddr *to, int bytes, int flags)
{
    stop_template(); /* The id of a connection depends on the life. */
    if (bytes >= (int)sizeof to->sa_family && to->sa_family == AF_UNSPEC) {
        disconnect(s);
        return 0;
    }

    bool is_first = s->state == UNCONNECTED;
    if (!is_first && !s->owes_result) {
        return -EISCONN;
    }

    long result = is_first ? send_open(s, to, bytes) : 0;
    if (result < 0) {
        return result;
    }

    long deadline = deadline_after(s->options.send_ns);
    while (s->state == OPENING) {
        if (is_first && (flags & MSG_DONTWAIT) != 0) {
            return -EINPROGRESS;
        }

        result = await_socket(flags, deadline);
        if (result == -EINTR) {
            return result;
        }
        if (result < 0 && s->state == OPENING) {
            return is_first ? -EINPROGRESS : -EALREADY;
        }
    }

    s->owes_result = false;
    if (s->state == CONNECTED) {
        return 0;
    }

    result = s->error != 0 ? take_error(s) : -ECONNABORTED;
    disconnect(s);
    return result;
}

/* Returns the error for a write to a socket that takes no more. */
static long fail_write(struct shim_socket *s, int flags)
{
    long error = s->error != 0 ? take_error(s) : -EPIPE;
    if (error == -EPIPE && (flags & MSG_NOSIGNAL) == 0) {
        current->owes_sigpipe = true;
    }
    return error;
}

long tcp_send(struct shim_socket *s, struct shim_transfer *transfer)
{
    long deadline = deadline_after(s->options.send_ns);
    for (long sum = 0;;) {
        make_room_for_frame();
        if (s->state != OPENING && (s->state != CONNECTED || s->is_shut_for_writing)) {
            return sum > 0 ? sum : fail_write(s, transfer->flags);
        }

        long room = s->state == OPENING ? 0 : send_buffer_bytes(s) + s->peer_window - s->unread;
        long bytes = transfer->left < RAFT_FRAME_BYTES ? transfer->left : RAFT_FRAME_BYTES;
        if (bytes > room) {
            bytes = room;
        }

        if (bytes > 0) {
            gather(transfer, send_frame(s, RAFT_FRAME_DATA, bytes), bytes);
            s->unread += bytes;
            sum += bytes;
        }
        if (transfer->left == 0 && s->state == CONNECTED) {
            return sum;
        }

        long result = bytes > 0 ? 0 : await_socket(transfer->flags, deadline);
        if (result < 0) {
            return sum > 0 ? sum : result;
        }
    }
}

/* Frees bytes that the program has read. One WINDOW for half of the buffer keeps frames rare. */
static void consume(struct shim_socket *s, long bytes)
{
    drop_input(s, bytes);
    s->unreported += bytes;
    if (s->unreported >= s->window / 2 && s->state == CONNECTED && !s->has_peer_ended) {
        send_frame(s, RAFT_FRAME_WINDOW, s->unreported);
        s->unreported = 0;
    }
}

/* Returns the result of a read that finds no data, or -EAGAIN if more can come. */
static long end_of_input(struct shim_socket *s)
{
    if (s->has_peer_ended) {
        return 0;
    }
    if (s->error != 0) {
        return take_error(s);
    }
    if (s->is_shut_for_reading) {
        return 0;
    }
    return has_connection(s) ? -EAGAIN : -ENOTCONN;
}

long tcp_receive(struct shim_socket *s, struct shim_transfer *transfer)
{
    long deadline = deadline_after(s->options.receive_ns);
    bool peeks = (transfer->flags & MSG_PEEK) != 0;
    transfer->message->msg_namelen = 0;

    for (long sum = 0;;) {
        make_room_for_frame();
        long from = s->head + (peeks ? sum : 0);
        bool has_data = from < s->tail;
        if (has_data) {
            long bytes = s->tail - from < transfer->left ? s->tail - from : transfer->left;
            scatter(transfer, transfer->flags & MSG_TRUNC ? nullptr : s->data + from, bytes);
            consume(s, peeks ? 0 : bytes);
            sum += bytes;
        }

        bool wants_more = transfer->left > 0 && (transfer->flags & MSG_WAITALL) != 0;
        if (has_data && !wants_more) {
            return sum;
        }

        /* An error stays for the next call. */
        if (sum > 0 && (s->is_shut_for_reading || !has_connection(s))) {
            return sum;
        }

        long result = end_of_input(s);
        if (result != -EAGAIN) {
            return result;
        }

        result = await_socket(transfer->flags, deadline);
        if (result < 0) {
            return sum > 0 ? sum : result;
        }
    }
}

long tcp_shut_down(struct shim_socket *s, int how)
{
    if (s->state == OPENING) {
        disconnect(s);
        s->error = ECONNRESET;
        return 0;
    }

    if (s->state == LISTENING) {
        if (how != SHUT_WR) {
            disconnect(s);
        }
        return 0;
    }

    if (s->state != CONNECTED) {
        return -ENOTCONN;
    }

    s->is_shut_for_reading |= how != SHUT_WR;
    if (how != SHUT_RD && !s->is_shut_for_writing) {
        s->is_shut_for_writing = true;
        send_frame(s, RAFT_FRAME_END, 0);
        if (s->has_peer_ended) {
            finish(s, 0);
        }
    }
    return 0;
}

/* Data that nobody will read makes a reset of it (RFC 2525, 2.17). */
void tcp_close(struct shim_socket *s)
{
    bool aborts = s->options.linger.l_onoff != 0 && s->options.linger.l_linger == 0;
    if (s->state == CONNECTED && s->listener == nullptr && s->head == s->tail && !aborts) {
        tcp_shut_down(s, SHUT_WR);
    } else {
        disconnect(s);
    }
}

static bool take_open(const struct raft_frame *frame)
{
    static long arrivals;
    struct shim_socket *listener = find_receiver(frame);
    if (listener == nullptr) {
        return false;
    }

    struct shim_socket *s = make_socket(true, listener->is_ipv6);
    s->state = DEFERRED;
    s->bound = s->own = frame->to;
    s->peer = frame->from;
    s->options = listener->options;
    s->connection = frame->connection;
    s->window = receive_buffer_bytes(s);
    s->peer_window = frame->window;
    s->listener = listener;
    s->arrival = ++arrivals;
    s->is_half_open = frame->is_connected != 0;

    admit(listener);
    return true;
}

static void take_reset(struct shim_socket *s)
{
    if (s->state == DEFERRED || s->is_half_open) {
        s->state = UNUSED;
    } else if (s->state == OPENING) {
        finish(s, ECONNREFUSED);
    } else {
        finish(s, s->has_peer_ended ? EPIPE : ECONNRESET);
    }
}

static bool take_data(struct shim_socket *s, const struct raft_frame *frame, const char *data)
{
    /* After shutdown() of both directions, data is refused as it is after close(). */
    if (s->is_shut_for_reading && s->is_shut_for_writing) {
        finish(s, ECONNRESET);
        return false;
    }

    store_input(s, data, frame->bytes);
    note_socket_change(s);
    return true;
}

static void take_window(struct shim_socket *s, long bytes)
{
    bool was_writable = is_writable(s);
    s->unread -= bytes;
    if (!was_writable && is_writable(s)) {
        note_socket_change(s);
    }
}

bool tcp_take(const struct raft_frame *frame, const char *data)
{
    if (frame->kind == RAFT_FRAME_OPEN) {
        return take_open(frame);
    }

    struct shim_socket *s = sockets;
    while (s < sockets_end && (!has_connection(s) || s->connection != frame->connection ||
                               s->is_opener == (frame->is_of_opener != 0))) {
        s++;
    }
    if (s == sockets_end) {
        return false;
    }

    if (s->is_half_open && s->state == CONNECTED && frame->kind != RAFT_FRAME_RESET) {
        offer(s);
    }

    switch (frame->kind) {
    case RAFT_FRAME_ACCEPT:
        s->state = CONNECTED;
        s->peer_window = frame->window;
        note_socket_change(s);
        return true;
    case RAFT_FRAME_DATA: return take_data(s, frame, data);
    case RAFT_FRAME_WINDOW: take_window(s, frame->window); return true;
    case RAFT_FRAME_END:
        s->has_peer_ended = s->is_shut_for_reading = true;
        if (s->is_shut_for_writing) {
            finish(s, 0);
        }
        note_socket_change(s);
        return true;
    case RAFT_FRAME_RESET: take_reset(s); return true;
    case RAFT_FRAME_OPEN:
    case RAFT_FRAME_DATAGRAM:
    case RAFT_FRAME_UNREACHABLE:
    case RAFT_FRAME_TCP_PORT:
    case RAFT_FRAME_UDP_PORT: break;
    }
    return false; /* It does not belong to a connection. */
}
