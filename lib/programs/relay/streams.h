/* SPDX-License-Identifier: MIT
 *
 * A TCP connection between two programs. dial.c opens it, and streams.c carries its bytes.
 */
#ifndef RAFT_RELAY_STREAMS_H
#define RAFT_RELAY_STREAMS_H

#include "faults/pace.h"
#include "relay/internal.h"

struct stream_socket {
    struct raft_relay_watch watch;
    bool is_readable;
    bool is_hung_up;
    bool must_drain;   /* read until EAGAIN: the end or bytes after urgent data may follow */
    bool has_ended;    /* end of file was read */
    bool is_abandoned; /* if it is not connected yet, it never will be */
    bool must_end;     /* shut it down when `output` is written */
    bool is_shut;      /* nothing more can be written */
    char *output;      /* not written yet */
    size_t output_bytes, output_room;
};

/* The directions in which the packets between a client and its relay are dropped. */
struct raft_relay_loss {
    bool from_client;
    bool to_client;
};

/* A connect() of the program to another node. */
struct raft_relay_dialling {
    struct raft_relay_target peer;
    struct raft_shm_port source; /* the address that the program dials from */
    uid_t user;
};

/* See shortcuts.c. The numbers are those of the decoder's messages. */
struct raft_relay_shortcut {
    int program, inbox; /* of the other relay; -1 = it has offered no shortcut */
    bool is_open;
    uint64_t awaited; /* our newest message that has taken the normal way */
    bool is_offered;  /* by this relay */
    uint64_t
        confirmed; /* the peer may have taken the shortcut since this message; 0 = it has not */
};

struct raft_relay_connection {
    struct raft_relay *relay;
    struct raft_relay_connection *next;
    uint64_t id;
    struct raft_relay_target peer;      /* port: the one that was dialled */
    struct raft_shm_port source;        /* the address that the program dials from */
    struct stream_socket local, remote; /* remote.watch.fd -1: the peer is not dialled yet */
    void *decoding;                     /* the decoder's state; nullptr = none */
    struct piece *first, *last;         /* that wait for the link */
    size_t bytes;                       /* of all pieces */
    uint32_t held;                      /* pieces at the gate */
    int opener; /* an epoll set: ready until the program closes the socket; -1 once dialled */
    uid_t user; /* for whom it is dialled */
    raft_time dialled;   /* when the handshake began */
    raft_time handshake; /* how long it held back the first bytes, on the links of that time */
    bool is_half_open; /* `local` is connected only when the last packet of the handshake arrives */
    struct raft_pace pace; /* on a thin link */
    bool is_throttled;     /* more bytes wait for their turn on it */
    bool is_opener;        /* `local` leads to the program that has called connect() */
    uint64_t faults;       /* of both directions as bits of raft_faults.used */
    uint64_t answered;     /* raft_faults.next_id at the node's first bytes to a client; 0 = none */
    bool is_outgoing; /* it carries a client's bytes: `remote` leads to it, `local` to the node */
    bool has_entered; /* the client has connected to an entrance, so there is no `opener` */
    bool is_refused;  /* by the peer; the reset is on its way */
    bool is_reset;
    struct raft_relay_shortcut shortcut;
    struct raft_relay_loss loss; /* as it is set on the socket */
    bool has_lost_peer;          /* the node has lost its power, and with it this connection */
};

static inline bool raft_relay_only_reads(const struct raft_relay *relay)
{
    return relay->options.decoder != nullptr && relay->options.decoder->only_reads;
}

/* Returns the present value for its field `handshake`. */
raft_time raft_relay_measure_handshake(const struct raft_relay_connection *connection);

/* Returns the present value for its field `faults`. */
uint64_t raft_relay_find_faults(const struct raft_relay_connection *connection);

/* As raft_relay_find(), but reads no notes. */
struct raft_relay_connection *raft_relay_find_known(const struct raft_relay *relay, uint64_t id);

/* Gives bytes to our own program at once, as if the peer had sent them. Returns false, and gives
 * nothing, if 4 MiB wait for the program. */
bool raft_relay_answer(struct raft_relay_connection *connection, struct raft_span bytes);

/* Call it before a connection is closed. */
void raft_relay_end_shortcut(struct raft_relay_connection *connection);

/* Sends a TCP reset, and discards what the socket has not delivered. */
void raft_relay_send_reset(int fd);

/* Adds a connection that an entrance has accepted. raft_relay_dial_late() dials the node. */
void raft_relay_add_entered(struct raft_relay *relay, const struct raft_relay_target *to, int near);
/* Dials the peer of a connection that had to wait, if that is possible. May set is_reset. */
void raft_relay_dial_late(struct raft_relay_connection *connection);
/* Connects `local` of a half-open connection to its program. May set is_reset. */
void raft_relay_finish_handshake(struct raft_relay_connection *connection);
/* Adds a connection for the relay's end of it, and dials the peer. */
void raft_relay_dial_accepted(struct raft_relay *relay, const struct raft_relay_dialling *dialling,
                              int near);
/* Returns the next connection from this address, or -1. Closes those of other processes. */
int raft_relay_accept_from(int listener, const struct raft_shm_port *source, int timeout_ms);

/* drop.c, for a relay with drops_packets. Prepares a socket of the client before it connects. */
void raft_relay_prepare_loss(int fd);
/* Returns what the faults drop at present between the client and the node in this slot. */
struct raft_relay_loss raft_relay_find_loss(struct raft_relay *relay, uint32_t slot);
/* Applies it to a socket of the relay. */
void raft_relay_set_loss(int near, struct raft_relay_loss loss);
/* Applies the present faults to a connection. May set is_reset. */
void raft_relay_follow_loss(struct raft_relay_connection *connection);
/* Sends a TCP reset to the client, which is lost unless is_heard. Sets is_reset. */
void raft_relay_abort(struct raft_relay_connection *connection, bool is_heard);

static inline bool raft_relay_has_loss(struct raft_relay_loss loss)
{
    return loss.from_client || loss.to_client;
}

/* attempts.c. Lets the client's socket connect to a listener that answers only after the cut.
 * Returns the result for its connect(): -errno. */
int raft_relay_begin_attempt(struct raft_relay *relay, int fd, bool is_ipv4,
                             const struct raft_relay_dialling *dialling);

/* handshakes.c, for a client. Notes an attempt, or a connection with this value of `answered`. */
void raft_relay_note_waiting(struct raft_relay *relay, const struct raft_relay_target *to,
                             uint64_t answered);
/* Notes the bytes that pass a connection of a client. */
void raft_relay_note_passed(struct raft_relay_connection *connection, struct raft_span bytes);

/* Reports a response that sends the client of an entrance to a node's own address (entrances.c). */
void raft_relay_look_for_redirect(const struct raft_relay_connection *connection,
                                  struct raft_span response);

#endif
