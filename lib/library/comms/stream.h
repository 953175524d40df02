/* SPDX-License-Identifier: MIT
 *
 * A TCP connection that carries datagrams.
 *
 * A frame is a length (4 bytes, big-endian) and then the datagram. A frame is at most
 * RAFT_STREAM_FRAME_MAX long. A longer one ends the connection before memory is allocated for it.
 * The memory for an allowed one grows with the bytes that have arrived.
 *
 * Nothing here waits. What the kernel does not take at once is queued, up to a limit. A connection
 * that fails loses its queue, as a network loses datagrams.
 */
#ifndef RAFT_COMMS_STREAM_H
#define RAFT_COMMS_STREAM_H

#include "comms/endpoint.h"
#include "comms/seal.h"

enum {
    RAFT_STREAM_LENGTH_BYTES = 4,
    RAFT_STREAM_FRAME_MAX = RAFT_STREAM_LENGTH_BYTES + RAFT_PACKET_BYTES_MAX + RAFT_SEAL_BYTES
};

/* Bytes from `first` to `end` are in use. */
struct raft_stream_buffer {
    uint8_t *data; /* nullptr = none */
    size_t first;
    size_t end;
    size_t capacity;
};

/* What the streams of one adapter share: their timeout, and what became of their frames. */
struct raft_stream_counts {
    uint32_t trip_ms_max; /* the longest round trip that must work; 0 = unknown */
    uint64_t sent;        /* the kernel took them */
    uint64_t bytes_sent;
    uint64_t lost;
    int refusal;      /* errno of the last connection that the system refused to begin */
    uint64_t refused; /* such connections */
};

struct raft_stream {
    int fd; /* -1 = closed; all other fields are 0 then */
    struct raft_stream_buffer in;
    struct raft_stream_buffer out; /* whole frames */
    size_t written;                /* bytes of the first frame in `out` that the kernel has */
    uint32_t events;               /* that epoll watches for */
    bool is_refused;               /* it has failed because the other port is closed */
    bool is_paced;                 /* the kernel gets no more than `allowance` */
    size_t allowance;              /* bytes; each write reduces it */
    struct raft_stream_counts *counts;
};

/* What to do when a frame finds the queue full. */
enum raft_stream_overflow {
    RAFT_STREAM_DROP_NEW,
    RAFT_STREAM_DROP_OLD /* all frames that are not partly sent */
};

/* Binds a port of this machine and listens. Connections that a former process left there do not
 * matter. RAFT_BUSY: another program uses the port. On an error *fd is -1 and message says why. */
enum raft_error raft_stream_listen(const union raft_socket_address *address, int *fd, char *message,
                                   size_t message_bytes);

/* Begins to connect. Frames can be sent at once; they wait in the queue. Returns false if the
 * system refuses. source: an address of this host, with port 0; nullptr = the kernel chooses. */
[[nodiscard]] bool raft_stream_connect(struct raft_stream *stream,
                                       const union raft_socket_address *source,
                                       const union raft_socket_address *address,
                                       struct raft_stream_counts *counts);

/* Whether the other system has accepted the connection, and it has not ended. */
bool raft_stream_is_connected(const struct raft_stream *stream);

/* Takes over a connection that was accepted. */
void raft_stream_take(struct raft_stream *stream, int fd, struct raft_stream_counts *counts);

/* Closes the connection, if it is open, and counts its queue as lost. */
void raft_stream_close(struct raft_stream *stream);

/* Sends a datagram. Returns false if the connection has failed; close it then. */
[[nodiscard]] bool raft_stream_send(struct raft_stream *stream, struct raft_span datagram,
                                    enum raft_stream_overflow overflow);

/* Sends what is queued, as far as the kernel takes it. Returns as raft_stream_send(). */
[[nodiscard]] bool raft_stream_flush(struct raft_stream *stream);

/* Whether frames wait for the kernel. If so, flush when the socket is writable. */
static inline bool raft_stream_has_queue(const struct raft_stream *stream)
{
    return stream->out.end > stream->out.first;
}

/* Returns the bytes that wait for the kernel. */
static inline size_t raft_stream_backlog(const struct raft_stream *stream)
{
    return stream->out.end - stream->out.first - stream->written;
}

/* Adds the connection to an epoll descriptor, or updates it there: it is watched for input, and for
 * room to send while frames wait. `tag` is the data.u32 of its events. Returns false if the system
 * refuses. */
bool raft_stream_watch(struct raft_stream *stream, int epoll, uint32_t tag);

/* Whether the kernel has retransmitted data that is still not acknowledged. *rtt_ms becomes the
 * round-trip time. */
bool raft_stream_is_late(const struct raft_stream *stream, uint32_t *rtt_ms);

enum raft_stream_state {
    RAFT_STREAM_EMPTY, /* nothing more has arrived */
    RAFT_STREAM_MORE,  /* more may wait in the kernel */
    RAFT_STREAM_ENDED  /* closed by the other side, or failed; what arrived before can be read */
};

/* Receives once, without waiting. */
enum raft_stream_state raft_stream_fill(struct raft_stream *stream);

/* Takes the next datagram, which is valid until the next call for this stream. Call it until there
 * is none: that frees the memory of a long one. */
enum raft_stream_next {
    RAFT_STREAM_DATAGRAM,
    RAFT_STREAM_PARTIAL,  /* none, or only the beginning of one */
    RAFT_STREAM_TOO_LONG, /* the length is above the limit; close the connection */
};
enum raft_stream_next raft_stream_next(struct raft_stream *stream, struct raft_span *datagram);

/* Whether at least `first` bytes of a datagram have arrived, but not all. *datagram has its whole
 * size, but only these bytes can be read. */
bool raft_stream_peek(const struct raft_stream *stream, size_t first, struct raft_span *datagram);

#endif
