/* SPDX-License-Identifier: MIT
 *
 * The TCP and UDP sockets of a server. They are in our memory, like the pipes of files.c, which
 * answers poll(), select() and epoll for them. All that leaves a socket goes to the driver as a
 * frame (virtual/frame.h). An unconnected Unix socket reserves the descriptor, so no call can reach
 * a network.
 *
 * Results follow Linux's net/ipv4. A feature that is missing ends the life with refuse_socket(), or
 * fails through deny() if programs usually work without it.
 */
#ifndef RAFTSHIM_SOCKETS_H
#define RAFTSHIM_SOCKETS_H

#include <netinet/in.h>
#include <poll.h>
#include <sys/socket.h>

#include "shim.h"

enum { SOCKETS = 2048, OPTIONS = 40 };

#define ELSEWHERE UINT32_MAX /* as a host: it is not on loopback */

enum socket_state {
    UNUSED, /* the slot */
    UNCONNECTED,
    LISTENING,
    OPENING,  /* it has sent OPEN */
    DEFERRED, /* it has received OPEN, but its listener's backlog is full */
    CONNECTED,
    CLOSED /* by a reset, or because both directions have ended */
};

/* What the program can set with setsockopt(). An accepted socket inherits them. */
struct shim_options {
    int values[OPTIONS]; /* by the rows of the table in options.c */
    struct linger linger;
    long receive_ns; /* timeouts; 0: none */
    long send_ns;
    int receive_bytes; /* buffers; 0: the default */
    int send_bytes;
};

struct shim_socket {
    enum socket_state state;
    bool is_stream;
    bool is_ipv6;
    bool is_shut_for_reading;
    bool is_shut_for_writing;
    struct raft_frame_address bound; /* what bind() has asked for; the port may be 0 */
    struct raft_frame_address own;   /* port 0: it has none yet */
    struct raft_frame_address peer;
    struct shim_options options;
    int error;    /* that the next call reports */
    long changes; /* counts its changes, for edge-triggered watches */
    char *data;   /* what can be read, from head to tail: bytes, or frames with datagrams */
    long head;
    long tail;
    bool is_half_open; /* accept() cannot take it before the opener's next frame has come */
    long queued;       /* datagrams in `data`, or connections that accept() can take */

    /* TCP. */
    uint64_t connection;
    bool is_opener;
    bool owes_result; /* no connect() has reported how the attempt has ended */
    bool has_peer_ended;
    long window;                  /* the receive buffer that it has announced */
    long peer_window;             /* the one that its peer has announced */
    long unread;                  /* bytes that it has sent, and no WINDOW has covered */
    long unreported;              /* bytes that the program has read since the last WINDOW */
    int backlog;                  /* of a listener */
    struct shim_socket *listener; /* where it waits for accept() */
    long arrival;                 /* its place in that queue */
};

/* A call that moves data, and how far it has come. */
struct shim_transfer {
    struct msghdr *message;
    int flags;     /* MSG_DONTWAIT also stands for O_NONBLOCK */
    long left;     /* bytes in the program's buffers */
    size_t part;   /* of message->msg_iov */
    size_t offset; /* in that part */
};

/* sockets.c */
extern struct shim_socket sockets[SOCKETS];
extern struct shim_socket *sockets_end; /* All slots from here on are unused. */
struct shim_socket *make_socket(bool is_stream, bool is_ipv6);
void note_socket_change(struct shim_socket *s);
long take_error(struct shim_socket *s); /* returns -error or 0, and clears it */
/* Waits for a change of any file. Returns 0, -EAGAIN or -EINTR. */
long await_socket(int flags, long deadline);
long deadline_after(long timeout_ns); /* 0: NEVER */
void store_input(struct shim_socket *s, const void *from, long bytes);
void drop_input(struct shim_socket *s, long bytes);
/* Copy from and to the program's buffers, at most transfer->left bytes. scatter() skips them
 * if `from` is nullptr. */
void gather(struct shim_transfer *transfer, char *to, long bytes);
void scatter(struct shim_transfer *transfer, const char *from, long bytes);

/* addresses.c */
/* Reads the address for connect() or sendto(). `sends`: the call would put bytes on the network. */
long read_destination(const struct shim_socket *s, const void *from, int bytes, bool sends,
                      struct raft_frame_address *to);
long give_address(const struct shim_socket *s, struct raft_frame_address address, void *to,
                  socklen_t *room);
long bind_socket(struct shim_socket *s, const void *from, int bytes);
bool is_port_taken(const struct shim_socket *s, struct raft_frame_address address);
void choose_port(struct shim_socket *s); /* unless it has one */
void announce_port(const struct shim_socket *s);
uint32_t source_host(const struct shim_socket *s, uint32_t destination);
/* Returns the socket that receives an OPEN or a DATAGRAM; nullptr: none. */
struct shim_socket *find_receiver(const struct raft_frame *frame);

/* options.c */
void set_default_options(struct shim_socket *s);
bool has_option(const struct shim_socket *s, int level, int name);
long receive_buffer_bytes(const struct shim_socket *s);
long send_buffer_bytes(const struct shim_socket *s);
long get_option(struct shim_socket *s, const union shim_word *a);
long set_option(struct shim_socket *s, const union shim_word *a);

/* tcp.c */
int tcp_events(const struct shim_socket *s);
long tcp_listen(struct shim_socket *s, int backlog);
long tcp_accept(struct shim_socket *s, const union shim_word *a, int new_flags, int flags);
long tcp_connect(struct shim_socket *s, const struct sockaddr *to, int bytes, int flags);
long tcp_send(struct shim_socket *s, struct shim_transfer *transfer);
long tcp_receive(struct shim_socket *s, struct shim_transfer *transfer);
long tcp_unsent_bytes(const struct shim_socket *s);
long tcp_shut_down(struct shim_socket *s, int how);
void tcp_close(struct shim_socket *s);
bool tcp_take(const struct raft_frame *frame, const char *data); /* false: no socket wants it */

/* udp.c */
int udp_events(const struct shim_socket *s);
long udp_connect(struct shim_socket *s, const struct sockaddr *to, int bytes);
long udp_send(struct shim_socket *s, struct shim_transfer *transfer);
long udp_receive(struct shim_socket *s, struct shim_transfer *transfer);
long udp_next_bytes(const struct shim_socket *s);
long udp_shut_down(struct shim_socket *s, int how);
bool udp_take(const struct raft_frame *frame, const char *data); /* false: no socket wants it */

#endif
