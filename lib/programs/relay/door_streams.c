/* SPDX-License-Identifier: MIT
 *
 * Copies the bytes between a client that a door has admitted and the program. It reads a socket
 * only when the other one has taken the last bytes, and passes on a shutdown and a reset.
 */
#include <errno.h>
#include <netinet/tcp.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <unistd.h>

#include "base/assert.h"
#include "relay/door_internal.h"
#include "relay/streams.h"

struct stream_end {
    struct raft_door_watch watch;
    struct door_stream *stream;
    struct stream_end *other;
    bool has_ended; /* nothing more is read from it */
    char *output;   /* what it has not taken yet; nullptr = nothing */
    size_t output_bytes;
};

struct door_stream {
    struct stream_end ends[2];
    struct door_stream *next_closed;
};

static struct door_stream *closed;

static void close_stream(struct door_stream *stream)
{
    for (int i = 0; i < 2; i++) {
        raft_door_watch(&stream->ends[i].watch, 0);
        close(stream->ends[i].watch.fd);
        stream->ends[i].watch.fd = -1;
        free(stream->ends[i].output);
    }

    stream->next_closed = closed;
    closed = stream;
}

void raft_door_free_streams(void)
{
    while (closed != nullptr) {
        struct door_stream *stream = closed;
        closed = stream->next_closed;
        free(stream);
    }
}

/* Sends the bytes, and makes the rest of them the new output. They may be the old output. */
static void write_end(struct stream_end *end, const char *bytes, size_t count)
{
    ssize_t sent = send(end->watch.fd, bytes, count, MSG_NOSIGNAL);

    /* A peer that takes no more bytes may still have sent a response, so its socket stays open. */
    if (sent < 0 && errno != EAGAIN) {
        end->other->has_ended = true;
        sent = (ssize_t)count;
    }

    char *former = end->output;
    end->output_bytes = sent > 0 ? count - (size_t)sent : count;
    end->output = nullptr;
    if (end->output_bytes > 0) {
        end->output = raft_malloc(end->output_bytes);
        memcpy(end->output, bytes + count - end->output_bytes, end->output_bytes);
    }
    free(former);
}

static bool can_read(const struct stream_end *end)
{
    return !end->has_ended && end->other->output == nullptr;
}

/* Returns false if the connection was reset. */
static bool read_end(struct stream_end *end)
{
    static char buffer[1 << 17];
    ssize_t got = recv(end->watch.fd, buffer, sizeof buffer, 0);
    if (got > 0) {
        write_end(end->other, buffer, (size_t)got);
    } else if (got == 0) {
        end->has_ended = true;
        (void)shutdown(end->other->watch.fd, SHUT_WR); /* It may be reset already. */
    }
    return got >= 0 || errno == EAGAIN;
}

static uint32_t find_events(const struct stream_end *end)
{
    return (can_read(end) ? EPOLLIN : 0) | (end->output != nullptr ? EPOLLOUT : 0);
}

static void serve_end(struct raft_door_watch *watch)
{
    struct stream_end *end = (struct stream_end *)watch;
    if (watch->fd < 0) { /* An earlier event of the same batch has closed it. */
        return;
    }

    if (end->output != nullptr) {
        write_end(end, end->output, end->output_bytes);
    }

    if (can_read(end) && !read_end(end)) {
        raft_relay_send_reset(end->other->watch.fd);
        close_stream(end->stream);
        return;
    }

    raft_door_watch(&end->watch, find_events(end));
    raft_door_watch(&end->other->watch, find_events(end->other));
    if (end->watch.events == 0 && end->other->watch.events == 0) {
        close_stream(end->stream);
    }
}

void raft_door_add_stream(int client, int server)
{
    const int fds[] = {client, server};
    struct door_stream *stream = raft_malloc(sizeof *stream);
    for (int i = 0; i < 2; i++) {
        stream->ends[i] = (struct stream_end){.watch = {.ready = serve_end, .fd = fds[i]},
                                              .stream = stream,
                                              .other = &stream->ends[1 - i]};
        (void)setsockopt(fds[i], IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int));
        raft_door_watch(&stream->ends[i].watch, EPOLLIN);
    }
}
