/* SPDX-License-Identifier: MIT
 *
 * Sends and receives datagrams on a non-blocking TCP socket. A "frame" is the length of a datagram,
 * followed by its bytes.
 */
#include "comms/stream.h"

#include <errno.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/param.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/bytes.h"
#include "comms/endpoint.h"
#include "comms/family.h"

enum {
    BACKLOG = 128,
    BUFFER_BYTES = 64 * 1024,          /* the first size; a larger buffer is freed when empty */
    RECEIVE_BYTES = 16 * 1024,         /* room for each call of recv() at least */
    QUEUE_BYTES_MAX = 4 * 1024 * 1024, /* of frames that wait for the kernel */
    UNSENT_BYTES = 64 * 1024,          /* limit of unsent bytes in the kernel */
    UNACKNOWLEDGED_MS = 1500,          /* at least; the kernel then closes the connection */
    UNACKNOWLEDGED_TRIPS = 3,
    KEEPALIVE_IDLE_S = 10,
    KEEPALIVE_INTERVAL_S = 2,
    KEEPALIVE_PROBES = 3
};

/* -- sockets ------------------------------------------------------------------------------------*/

enum raft_error raft_stream_listen(const union raft_socket_address *address, int *fd, char *message,
                                   size_t message_bytes)
{
    *fd = raft_family_listen(address, BACKLOG);
    if (*fd >= 0) {
        return RAFT_OK;
    }

    int number = errno;
    struct raft_endpoint endpoint;
    raft_endpoint_write(address, &endpoint);
    snprintf(message, message_bytes, "comms: cannot listen at TCP %s port %u: %s", endpoint.host,
             endpoint.port, strerror(number));
    return number == EADDRINUSE ? RAFT_BUSY : raft_error_of_errno(number);
}

/* Ignores errors: the options only tune the connection, and it works without them. */
static void set_option(int fd, int level, int name, int value)
{
    (void)setsockopt(fd, level, name, &value, sizeof value);
}

void raft_stream_take(struct raft_stream *stream, int fd, struct raft_stream_counts *counts)
{
    *stream = (struct raft_stream){.fd = fd, .counts = counts};
    set_option(fd, IPPROTO_TCP, TCP_NODELAY, 1);
    set_option(fd, IPPROTO_TCP, TCP_NOTSENT_LOWAT, UNSENT_BYTES);
    set_option(fd, IPPROTO_TCP, TCP_USER_TIMEOUT,
               (int)MAX(UNACKNOWLEDGED_MS, UNACKNOWLEDGED_TRIPS * counts->trip_ms_max));
    set_option(fd, IPPROTO_TCP, TCP_KEEPIDLE, KEEPALIVE_IDLE_S);
    set_option(fd, IPPROTO_TCP, TCP_KEEPINTVL, KEEPALIVE_INTERVAL_S);
    set_option(fd, IPPROTO_TCP, TCP_KEEPCNT, KEEPALIVE_PROBES);
    set_option(fd, SOL_SOCKET, SO_KEEPALIVE, 1);
}

bool raft_stream_connect(struct raft_stream *stream, const union raft_socket_address *source,
                         const union raft_socket_address *address,
                         struct raft_stream_counts *counts)
{
    int fd = socket(address->any.sa_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (fd < 0) {
        return false;
    }

    raft_stream_take(stream, fd, counts);
    if (source != nullptr) { /* bind() reserves no port; connect() chooses one. */
        set_option(fd, IPPROTO_IP, IP_BIND_ADDRESS_NO_PORT, 1);
    }

    if ((source != nullptr && !raft_family_bind(fd, source)) ||
        (connect(fd, &address->any, raft_endpoint_bytes(address)) != 0 && errno != EINPROGRESS)) {
        counts->refusal = errno;
        counts->refused++;
        raft_stream_close(stream);
        return false;
    }

    return true;
}

bool raft_stream_is_connected(const struct raft_stream *stream)
{
    union raft_socket_address address;
    socklen_t bytes = sizeof address;
    return stream->fd >= 0 && getpeername(stream->fd, &address.any, &bytes) == 0;
}

static size_t measure_frame(const uint8_t *at)
{
    return RAFT_STREAM_LENGTH_BYTES + raft_bytes_get(at, RAFT_STREAM_LENGTH_BYTES);
}

/* Removes the queued frames from the offset `first` on, and counts them as lost. */
static void drop_frames(struct raft_stream *stream, size_t first)
{
    for (size_t at = first; at < stream->out.end; at += measure_frame(stream->out.data + at)) {
        stream->counts->lost++;
    }
    stream->out.end = first;
}

void raft_stream_close(struct raft_stream *stream)
{
    if (stream->fd < 0) {
        return;
    }

    drop_frames(stream, stream->out.first);
    close(stream->fd);
    free(stream->in.data);
    free(stream->out.data);
    *stream = (struct raft_stream){.fd = -1};
}

bool raft_stream_watch(struct raft_stream *stream, int epoll, uint32_t tag)
{
    bool may_write = !stream->is_paced || stream->allowance > 0;
    uint32_t wanted = EPOLLIN | (raft_stream_has_queue(stream) && may_write ? EPOLLOUT : 0);
    int change = stream->events == 0 ? EPOLL_CTL_ADD : EPOLL_CTL_MOD;
    struct epoll_event event = {.events = wanted, .data.u32 = tag};
    if (stream->events != wanted && epoll_ctl(epoll, change, stream->fd, &event) != 0) {
        return false;
    }

    stream->events = wanted;
    return true;
}

bool raft_stream_is_late(const struct raft_stream *stream, uint32_t *rtt_ms)
{
    struct tcp_info info = {.tcpi_rtt = 0};
    socklen_t bytes = sizeof info;
    bool is_known = getsockopt(stream->fd, IPPROTO_TCP, TCP_INFO, &info, &bytes) == 0;
    *rtt_ms = info.tcpi_rtt / 1000;
    return is_known && info.tcpi_retransmits > 0;
}

/* -- buffers ------------------------------------------------------------------------------------*/

/* Makes room for so many bytes at the end, with a capacity of at most `max`. Returns false if that
 * is impossible. */
static bool reserve(struct raft_stream_buffer *buffer, size_t bytes, size_t max)
{
    size_t used = buffer->end - buffer->first;
    if (buffer->capacity - buffer->end >= bytes) {
        return true;
    }

    if (buffer->first > 0) {
        memmove(buffer->data, buffer->data + buffer->first, used);
        buffer->first = 0;
        buffer->end = used;
    }

    size_t capacity = buffer->capacity > 0 ? buffer->capacity : BUFFER_BYTES;
    while (capacity - used < bytes && capacity < max) {
        capacity *= 2;
    }
    capacity = MIN(capacity, max);
    if (capacity < used + bytes) {
        return false;
    }

    uint8_t *data = capacity > buffer->capacity ? realloc(buffer->data, capacity) : buffer->data;
    if (data == nullptr) {
        return false;
    }

    buffer->data = data;
    buffer->capacity = capacity;
    return true;
}

/* An empty buffer keeps its memory only if it is small. */
static void reset_if_empty(struct raft_stream_buffer *buffer)
{
    if (buffer->first < buffer->end) {
        return;
    }
    buffer->first = 0;
    buffer->end = 0;

    if (buffer->capacity > BUFFER_BYTES) {
        free(buffer->data);
        *buffer = (struct raft_stream_buffer){0};
    }
}

/* -- sending ------------------------------------------------------------------------------------*/

/* Returns how many bytes the kernel took, or -1 if the connection has failed. */
static ssize_t write_parts(struct raft_stream *stream, struct iovec *parts, size_t count)
{
    const struct msghdr message = {.msg_iov = parts, .msg_iovlen = count};
    ssize_t sent;
    do {
        sent = sendmsg(stream->fd, &message, MSG_DONTWAIT | MSG_NOSIGNAL);
    } while (sent < 0 && errno == EINTR);
    stream->is_refused = sent < 0 && errno == ECONNREFUSED;
    return sent < 0 && (errno == EAGAIN || errno == EWOULDBLOCK) ? 0 : sent;
}

static void count_sent(struct raft_stream *stream, size_t datagram_bytes)
{
    stream->counts->sent++;
    stream->counts->bytes_sent += datagram_bytes;
}

/* Queues a frame: its length and its datagram. If the queue is full, drops frames as `overflow`
 * says. Returns false if it has dropped the new frame. */
static bool queue_frame(struct raft_stream *stream, const struct iovec parts[2],
                        enum raft_stream_overflow overflow)
{
    struct raft_stream_buffer *out = &stream->out;
    size_t bytes = parts[0].iov_len + parts[1].iov_len;
    bool has_room = reserve(out, bytes, QUEUE_BYTES_MAX);
    if (!has_room && overflow == RAFT_STREAM_DROP_OLD) {
        /* A frame that is partly sent must stay, or the receiver would lose the frame
         * boundaries. */
        size_t partly_sent_bytes = stream->written > 0 ? measure_frame(out->data + out->first) : 0;
        drop_frames(stream, out->first + partly_sent_bytes);
        has_room = reserve(out, bytes, QUEUE_BYTES_MAX);
    }

    if (!has_room) {
        stream->counts->lost++;
        return false;
    }

    for (int i = 0; i < 2; i++) {
        memcpy(out->data + out->end, parts[i].iov_base, parts[i].iov_len);
        out->end += parts[i].iov_len;
    }
    return true;
}

bool raft_stream_send(struct raft_stream *stream, struct raft_span datagram,
                      enum raft_stream_overflow overflow)
{
    uint8_t length[RAFT_STREAM_LENGTH_BYTES];
    struct iovec parts[2] = {{.iov_base = length, .iov_len = sizeof length},
                             {.iov_base = (void *)datagram.data, .iov_len = datagram.bytes}};
    ssize_t sent = 0;
    (void)raft_bytes_put(length, datagram.bytes, sizeof length);

    /* A frame must not overtake the queued ones. */
    if (!raft_stream_has_queue(stream) && !stream->is_paced) {
        sent = write_parts(stream, parts, 2);
    }

    if (sent == (ssize_t)(sizeof length + datagram.bytes)) {
        count_sent(stream, datagram.bytes);
        return true;
    }

    if (sent < 0) {
        stream->counts->lost++;
        return false;
    }

    bool is_queued = queue_frame(stream, parts, overflow);
    if (sent > 0) {
        stream->written = (size_t)sent;
    }

    /* The connection is broken if a frame was partly sent and its rest could not be queued. */
    return is_queued || sent == 0;
}

bool raft_stream_flush(struct raft_stream *stream)
{
    struct raft_stream_buffer *out = &stream->out;
    while (raft_stream_has_queue(stream)) {
        size_t begin = out->first + stream->written;
        struct iovec rest = {.iov_base = out->data + begin, .iov_len = out->end - begin};
        if (stream->is_paced) {
            rest.iov_len = MIN(rest.iov_len, stream->allowance);
        }

        ssize_t sent = rest.iov_len > 0 ? write_parts(stream, &rest, 1) : 0;
        if (sent <= 0) {
            return sent == 0;
        }

        if (stream->is_paced) {
            stream->allowance -= (size_t)sent;
        }
        stream->written += (size_t)sent;
        /* Removes the frames that the kernel has taken completely. */
        while (raft_stream_has_queue(stream) &&
               stream->written >= measure_frame(out->data + out->first)) {
            size_t frame = measure_frame(out->data + out->first);
            count_sent(stream, frame - RAFT_STREAM_LENGTH_BYTES);
            out->first += frame;
            stream->written -= frame;
        }
    }

    reset_if_empty(out);
    return true;
}

/* -- receiving ----------------------------------------------------------------------------------*/

enum raft_stream_state raft_stream_fill(struct raft_stream *stream)
{
    struct raft_stream_buffer *in = &stream->in;
    ssize_t received;

    /* The limit exceeds every frame, so this fails only if there is no memory. */
    if (!reserve(in, RECEIVE_BYTES, RAFT_STREAM_FRAME_MAX + RECEIVE_BYTES)) {
        return RAFT_STREAM_ENDED;
    }

    size_t room = in->capacity - in->end;
    do {
        received = recv(stream->fd, in->data + in->end, room, MSG_DONTWAIT);
    } while (received < 0 && errno == EINTR);

    if (received < 0 && (errno == EAGAIN || errno == EWOULDBLOCK)) {
        return RAFT_STREAM_EMPTY;
    }
    if (received <= 0) {
        stream->is_refused = received < 0 && errno == ECONNREFUSED;
        return RAFT_STREAM_ENDED;
    }

    in->end += (size_t)received;
    return (size_t)received < room ? RAFT_STREAM_EMPTY : RAFT_STREAM_MORE;
}

enum raft_stream_next raft_stream_next(struct raft_stream *stream, struct raft_span *datagram)
{
    struct raft_stream_buffer *in = &stream->in;
    size_t used = in->end - in->first;
    if (used < RAFT_STREAM_LENGTH_BYTES) {
        reset_if_empty(in);
        return RAFT_STREAM_PARTIAL;
    }

    size_t frame = measure_frame(in->data + in->first);
    if (frame > RAFT_STREAM_FRAME_MAX) {
        return RAFT_STREAM_TOO_LONG;
    }
    if (frame > used) {
        return RAFT_STREAM_PARTIAL;
    }

    *datagram = (struct raft_span){.data = in->data + in->first + RAFT_STREAM_LENGTH_BYTES,
                                   .bytes = frame - RAFT_STREAM_LENGTH_BYTES};
    in->first += frame;
    return RAFT_STREAM_DATAGRAM;
}

bool raft_stream_peek(const struct raft_stream *stream, size_t first, struct raft_span *datagram)
{
    const struct raft_stream_buffer *in = &stream->in;
    size_t used = in->end - in->first;
    if (used < RAFT_STREAM_LENGTH_BYTES + first) {
        return false;
    }

    size_t frame = measure_frame(in->data + in->first);
    *datagram = (struct raft_span){.data = in->data + in->first + RAFT_STREAM_LENGTH_BYTES,
                                   .bytes = frame - RAFT_STREAM_LENGTH_BYTES};
    return frame > used;
}
