/* SPDX-License-Identifier: MIT
 *
 * A TCP connection between two programs. dial.c opens it, and streams.c carries its bytes.
 */
#ifndef RAFT_RELAY_STREAMS_H
#define RAFT_RELAY_STREAMS_H

#include "relay/internal.h"

struct stream_socket {
    struct raft_relay_watch watch;
    bool is_readable;
    bool is_hung_up;
    bool must_drain; /* read until EAGAIN: the end or bytes after urgent data may follow */
    bool has_ended;  /* end of file was read */
    bool must_end;   /* shut it down when `output` is written */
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
    int opener;       /* an epoll set: ready until the program closes the socket; -1 once dialled */
    uid_t user;       /* for whom it is dialled */
    uint64_t faults;  /* of both directions as bits of raft_faults.used */
    bool is_outgoing; /* it carries a client's bytes: `remote` leads to it, `local` to the node */
    bool is_reset;
};

static inline bool raft_relay_only_reads(const struct raft_relay *relay)
{
    return relay->options.decoder != NULL && relay->options.decoder->only_reads;
}

/* Returns the present value for its field `faults`. */
uint64_t raft_relay_find_faults(const struct raft_relay_connection *connection);

/* Dials the peer of a connection that had to wait, if that is possible. May set is_reset. */
void raft_relay_dial_late(struct raft_relay_connection *connection);

#endif
