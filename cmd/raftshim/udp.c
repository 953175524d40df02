/* SPDX-License-Identifier: MIT
 *
 * UDP sockets. A send never waits. A datagram that finds the receive buffer full is lost.
 */
#include "sockets.h"

enum { IPV4_BYTES_MAX = 65507, IPV6_BYTES_MAX = 65527 };
enum { OVERHEAD_BYTES = 768 }; /* about what Linux charges to the buffer for each datagram */

int udp_events(const struct shim_socket *s)
{
    return POLLOUT | (s->queued > 0 ? POLLIN : 0) |
           (s->is_shut_for_reading ? POLLIN | POLLRDHUP : 0) |
           (s->is_shut_for_reading && s->is_shut_for_writing ? POLLHUP : 0);
}

long udp_connect(struct shim_socket *s, const struct sockaddr *to, int bytes)
{
    stop_template(); /* The source address depends on the life. */
    if (bytes >= (int)sizeof to->sa_family && to->sa_family == AF_UNSPEC) {
        s->state = UNCONNECTED;
        s->own = s->bound;
        return 0;
    }

    struct raft_frame_address peer;
    long result = read_destination(s, to, bytes, false, &peer);
    if (result < 0) {
        return result;
    }

    choose_port(s);
    s->state = CONNECTED;
    s->own.host = source_host(s, peer.host);
    s->peer = peer;
    return 0;
}

static long find_destination(const struct shim_socket *s, const struct msghdr *message,
                             struct raft_frame_address *to)
{
    if (message->msg_name == nullptr) {
        *to = s->peer;
        return s->state == CONNECTED ? 0 : -EDESTADDRREQ;
    }

    /* Over IPv4, Linux takes AF_UNSPEC as AF_INET here. */
    struct sockaddr_in lenient;
    const void *name = message->msg_name;
    if (!s->is_ipv6 && message->msg_namelen >= sizeof lenient) {
        name = memcpy(&lenient, name, sizeof lenient);
        if (lenient.sin_family == AF_UNSPEC) {
            lenient.sin_family = AF_INET;
        }
    }

    long result = read_destination(s, name, (int)message->msg_namelen, true, to);
    return result == 0 && to->port == 0 ? -EINVAL : result;
}

long udp_send(struct shim_socket *s, struct shim_transfer *transfer)
{
    if ((transfer->flags & MSG_MORE) != 0) {
        refuse_socket("MSG_MORE with UDP");
    }

    stop_template(); /* as in udp_connect() */
    make_room_for_frame();
    choose_port(s);

    struct raft_frame frame = {.kind = RAFT_FRAME_DATAGRAM, .is_connected = s->state == CONNECTED};
    long result = find_destination(s, transfer->message, &frame.to);
    if (result < 0) {
        return result;
    }

    if (frame.to.host == ELSEWHERE) {
        refuse_socket("a UDP socket that is connected to an address outside loopback");
    }

    long bytes = transfer->left;
    if (bytes > (frame.to.host == RAFT_FRAME_IPV6 ? IPV6_BYTES_MAX : IPV4_BYTES_MAX)) {
        return -EMSGSIZE;
    }
    if (s->error != 0) {
        return take_error(s);
    }
    if (s->is_shut_for_writing) {
        return -EPIPE;
    }

    frame.from = (struct raft_frame_address){source_host(s, frame.to.host), s->own.port};
    frame.bytes = (uint32_t)bytes;
    gather(transfer, write_frame(&frame), bytes);
    return bytes;
}

static struct raft_frame next_frame(const struct shim_socket *s)
{
    struct raft_frame frame;
    memcpy(&frame, s->data + s->head, sizeof frame);
    return frame;
}

long udp_next_bytes(const struct shim_socket *s)
{
    return s->queued > 0 ? next_frame(s).bytes : 0;
}

long udp_receive(struct shim_socket *s, struct shim_transfer *transfer)
{
    struct msghdr *message = transfer->message;
    long deadline = deadline_after(s->options.receive_ns);
    while (s->error == 0 && s->queued == 0) {
        if (s->is_shut_for_reading && (transfer->flags & MSG_DONTWAIT) == 0) {
            message->msg_namelen = 0;
            return 0;
        }

        long result = await_socket(transfer->flags, deadline);
        if (result < 0) {
            return result;
        }
    }
    if (s->error != 0) {
        return take_error(s);
    }

    const struct raft_frame frame = next_frame(s);
    long bytes = frame.bytes < transfer->left ? frame.bytes : transfer->left;
    scatter(transfer, s->data + s->head + sizeof frame, bytes);
    message->msg_flags = bytes < frame.bytes ? MSG_TRUNC : 0;

    if ((transfer->flags & MSG_PEEK) == 0) {
        drop_input(s, (long)sizeof frame + frame.bytes);
        s->queued--;
    }

    if (message->msg_name != nullptr &&
        give_address(s, frame.from, message->msg_name, &message->msg_namelen) < 0) {
        return -EINVAL;
    }
    return transfer->flags & MSG_TRUNC ? frame.bytes : bytes;
}

/* It has its effect even if it fails, which programs use to wake a thread. */
long udp_shut_down(struct shim_socket *s, int how)
{
    s->is_shut_for_reading |= how != SHUT_WR;
    s->is_shut_for_writing |= how != SHUT_RD;
    return s->state == CONNECTED ? 0 : -ENOTCONN;
}

bool udp_take(const struct raft_frame *frame, const char *data)
{
    struct shim_socket *s = find_receiver(frame);
    if (s == nullptr) {
        return false;
    }

    long used = s->tail - s->head + s->queued * OVERHEAD_BYTES;
    if (frame->kind == RAFT_FRAME_UNREACHABLE && s->state == CONNECTED) {
        s->error = ECONNREFUSED;
        note_socket_change(s);
    } else if (frame->kind == RAFT_FRAME_DATAGRAM && used <= receive_buffer_bytes(s)) {
        store_input(s, frame, sizeof *frame);
        store_input(s, data, frame->bytes);
        s->queued++;
        note_socket_change(s);
    }
    return true;
}
