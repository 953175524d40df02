/* SPDX-License-Identifier: MIT
 *
 * Frames: what the sockets of a server in virtual time (cmd/raftshim) send and receive. The driver
 * carries them between the nodes unchanged, and makes its own for its clients.
 *
 * A TCP connection is two sequences of frames, one in each direction. The driver may delay them,
 * but delivers each sequence in order and once:
 *
 *     opener:    OPEN    { DATA | WINDOW }  END  { WINDOW }
 *     acceptor:  ACCEPT  { DATA | WINDOW }  END  { WINDOW }
 *
 * Either side may send RESET at any time; in place of ACCEPT it refuses the connection. Nothing
 * needs to be carried after a RESET has arrived, or after both ENDs have.
 *
 * Flow control is between the two ends. OPEN and ACCEPT announce a receive buffer, and a WINDOW
 * says how many more bytes the program has read. A writer waits while its unread bytes fill that
 * buffer and its own send buffer. An end that announces RAFT_FRAME_WINDOW_MAX need not send WINDOW.
 *
 * A UDP datagram is one frame, which the driver may lose, repeat or reorder.
 */
#ifndef RAFT_VIRTUAL_FRAME_H
#define RAFT_VIRTUAL_FRAME_H

#include <stdint.h>

enum {
    RAFT_FRAME_BYTES = 1 << 16, /* the most data in one frame */
    RAFT_FRAME_WINDOW_MAX = 1 << 30,
    RAFT_FRAME_FIRST_PORT = 32768 /* The ports that the nodes get without asking begin here. */
};

/* The ids of connections that nodes open begin here. The driver numbers its own from 1. */
#define RAFT_FRAME_FIRST_CONNECTION (UINT64_C(1) << 56)

enum raft_frame_kind : uint32_t {
    RAFT_FRAME_OPEN = 1,
    RAFT_FRAME_ACCEPT,
    RAFT_FRAME_DATA,
    RAFT_FRAME_WINDOW,
    RAFT_FRAME_END,
    RAFT_FRAME_RESET,
    RAFT_FRAME_DATAGRAM,
    RAFT_FRAME_UNREACHABLE, /* answers a datagram to a closed port, as ICMP does */
    /* These two are not carried. They say that the node receives at the address `from`. */
    RAFT_FRAME_TCP_PORT,
    RAFT_FRAME_UDP_PORT
};

/* A port on loopback. All of 127.0.0.0/8 and ::1 can be reached from each node. */
struct raft_frame_address {
    uint32_t host; /* an IPv4 address in the machine's byte order, or one of the values below */
    uint32_t port;
};

enum {
    RAFT_FRAME_ANY_IPV4 = 0, /* 0.0.0.0. The three wildcards occur only in TCP_PORT and UDP_PORT. */
    RAFT_FRAME_ANY_IPV6 = 1, /* :: with IPV6_V6ONLY */
    RAFT_FRAME_ANY = 2,      /* :: without it */
    RAFT_FRAME_IPV6 = 3,     /* ::1 */
    RAFT_FRAME_LOCALHOST = 0x7f000001
};

/* It has no padding, so it can be hashed. Its `bytes` of data follow it or are passed with it. */
struct raft_frame {
    uint64_t connection;            /* chosen by the opener, unique in a run; 0 without TCP */
    struct raft_frame_address from; /* Each frame of a connection has both addresses. */
    struct raft_frame_address to;
    uint32_t bytes;  /* of DATA (at least 1) or a DATAGRAM; else 0 */
    uint32_t window; /* of OPEN, ACCEPT and WINDOW; else 0 */
    enum raft_frame_kind kind;
    uint16_t is_of_opener; /* TCP: 1 if the opener sends it. A node can connect to itself. */
    /* DATAGRAM: 1 if its socket is connected, and so notices UNREACHABLE. OPEN: the driver sets it
     * if accept() must wait for the opener's next frame, which ends the handshake. */
    uint16_t is_connected;
};

/* Returns whether a socket that is bound to the host `bound` receives what is sent to `host`. */
static inline bool raft_frame_host_matches(uint32_t bound, uint32_t host)
{
    uint32_t wildcard = host == RAFT_FRAME_IPV6 ? RAFT_FRAME_ANY_IPV6 : RAFT_FRAME_ANY_IPV4;
    return bound == host || bound == wildcard || bound == RAFT_FRAME_ANY;
}

/* Makes the answer of a kernel that has no socket for a frame. False: it would not answer. A node
 * that is up does this itself; the driver does it for one that is down, and for unknown ports. */
static inline bool raft_frame_refuse(const struct raft_frame *frame, struct raft_frame *answer)
{
    bool is_datagram = frame->kind == RAFT_FRAME_DATAGRAM;
    *answer = (struct raft_frame){.connection = frame->connection,
                                  .from = frame->to,
                                  .to = frame->from,
                                  .kind = is_datagram ? RAFT_FRAME_UNREACHABLE : RAFT_FRAME_RESET,
                                  .is_of_opener = !is_datagram && !frame->is_of_opener};
    return frame->kind == RAFT_FRAME_OPEN || frame->kind == RAFT_FRAME_ACCEPT ||
           frame->kind == RAFT_FRAME_DATA || (is_datagram && frame->is_connected);
}

#endif
