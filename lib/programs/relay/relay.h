/* SPDX-License-Identifier: MIT
 *
 * The relay carries the TCP and UDP traffic between programs with ports, and applies the faults of
 * the cluster to it. Each node's process has one. Traffic with other processes is left alone.
 *
 * The relay makes the socket calls of its program (process/sockets.h), so it knows the sender.
 * bind and listen note which node owns a port (shm/owners.h). A connection to another node becomes
 * two: from the program to the relay, and from the relay to the other program. Each direction is a
 * flow, and the relay of the receiver carries it, so that all input of a node passes its gate. A
 * cut stalls a flow and loses no byte. A datagram leaves through the program's own socket, at once
 * or later, so the receiver sees the true source. On a delayed link, all data waits at its
 * receiver, and so outlives its sender.
 *
 * The relay of a client (faults/clients.h) carries both flows of its TCP connections to nodes, so
 * these pass no gate and no decoder. A node without power is cut off from all. With drops_packets,
 * a cut does not stall a client's flows: the kernel drops their packets (drop.c).
 *
 * A client can also connect to an "entrance": a port of its relay that leads to one port of a node
 * (entrances.c). Such a relay needs no access to the client's socket calls.
 *
 * calls.c makes the calls, ports.c knows the owners, dial.c opens connections, streams.c carries
 * flows, datagrams.c and arrivals.c datagrams, and peers.c has the sockets between the relays.
 * missed.c and overlaps.c find what cannot be cut. shortcuts.c speeds up decoded messages.
 *
 * A node of an application, or of a cluster that it needs, is a client of the other cluster's
 * nodes. A process has only one source of socket calls, so its relay passes those calls to an
 * "outer" relay of a client, and polls that too.
 */
#ifndef RAFT_RELAY_RELAY_H
#define RAFT_RELAY_RELAY_H

#include "gate/gate.h"
#include "shm/shm.h"

struct raft_door;
struct sockaddr;
struct raft_relay;
struct raft_relay_connection; /* this node's end of a connection between two programs */

/* A datagram between the program and a peer. */
struct raft_relay_copy {
    uint64_t id; /* the same at both ends */
    raft_id peer;
    uint16_t port; /* of its receiver */
    bool is_sent;
    struct raft_span bytes;
};

/* Reads the connections of a program. All nodes of a cluster have a decoder, or none has. */
struct raft_relay_decoder {
    /* port: the one that was dialled; is_opener: by this node. Returns the state for the other
     * functions; nullptr = the connection is not decoded. */
    void *(*open)(struct raft_relay_connection *connection, raft_id peer, uint16_t port,
                  bool is_opener);
    /* The program has written these bytes. The peer gets only what raft_relay_forward() gets. */
    void (*sent)(void *state, struct raft_span bytes);
    /* These bytes of the peer have passed the faults and the gate, and go to the program. */
    void (*received)(void *state, struct raft_span bytes);
    void (*close)(void *state);
    /* Gets a sent datagram before the faults, and a received one after them. May be nullptr. */
    void (*datagram)(const struct raft_relay_copy *copy);
    /* Gets the report of a message that has taken a shortcut to the program. nullptr = this relay
     * offers no shortcuts. */
    void (*reported)(struct raft_span report);
    /* The relay forwards all bytes itself. `sent` also gets those of a connection that a cut keeps
     * from being dialled. */
    bool only_reads;
};

/* A TCP port of a node, such as the one to which an entrance leads. */
struct raft_relay_destination {
    raft_id node;
    uint32_t slot;
    const char *host; /* on which the node listens: a name, an address, 0.0.0.0 or :: */
    uint16_t port;
    bool accepts_any_user; /* the node would also serve another user who connected directly */
};

/* Writes a destination for each of a node's ports that is not 0. Returns how many. */
uint32_t raft_relay_plan(struct raft_relay_destination *list, raft_id node, uint32_t slot,
                         const char *host, const uint16_t *ports, size_t ports_count);

struct raft_relay_options {
    bool is_client;
    bool drops_packets; /* of a client, in a cut */
    raft_id self;       /* 0 for a client */
    uint32_t slot;
    uint32_t slots_count; /* above the slots of the nodes so far; 0 = they have no relays */
    /* The node's IPv4 address, if the nodes do not all share 127.0.0.1; else nullptr. Like the
     * address of a container, it stands for all interfaces, and is the source of its traffic.
     * Borrowed. */
    const char *host;
    /* For a client: the ports that servers will open, and may not have claimed yet. Borrowed. */
    const struct raft_relay_destination *planned;
    uint32_t planned_count;
    uint64_t cluster;
    uint64_t seed;
    struct raft_shm *shm;                     /* borrowed */
    const struct raft_relay_decoder *decoder; /* nullptr = none */
    const struct raft_door *door;             /* of the program (door.h); nullptr = none */
    /* Gets a sentence about traffic that the faults miss, once for each kind, and one for each
     * refusal of data. */
    void (*report)(uint32_t kind, const char *text);
    /* Gets a local port that the program dials while no node has it. May be nullptr. */
    void (*unanswered)(uint16_t port);
    /* Is called once, when the first TCP bytes pass on which a loss would have no effect. May be
     * nullptr. */
    void (*carries_stream)(void);
    /* Opens the outer relay, whose `planned` has the ports of the other clusters. It is called for
     * ports that no node has, until it returns one. May be nullptr. */
    struct raft_relay *(*open_outer)(void);

    /* The program has got an input through the closed gate. It may call raft_relay_poll(). */
    void (*stepped)(void);
};

/* For the `kind` of a report: does no fault reach that traffic? Or only cuts and delays? */
bool raft_relay_is_bypass(uint32_t kind);
bool raft_relay_is_stream(uint32_t kind);
/* Or has the relay refused data that may have been the owner's? */
bool raft_relay_is_refused_data(uint32_t kind);
/* Or must the program end, because its door cannot guard it? */
bool raft_relay_is_unguarded(uint32_t kind);

/* calls: the descriptor of process/sockets.h, which it takes over; -1 = none. RAFT_EXISTS: errno
 * says why the socket for the other relays cannot be opened. Call raft_relay_close() in any case.
 */
enum raft_error raft_relay_open(const struct raft_relay_options *options, int calls,
                                struct raft_relay **relay);
/* Sets the gate, or removes it with what waits there (nullptr). Without one all input passes. */
void raft_relay_set_gate(struct raft_relay *relay, struct raft_gate *gate);
void raft_relay_close(struct raft_relay **relay); /* nullptr is fine */

/* The descriptor is readable when raft_relay_poll() has work. It is an epoll set, and the caller
 * may add its own descriptors with the data nullptr: one system call then checks all of them. */
int raft_relay_fd(const struct raft_relay *relay);
/* Does not block. Returns bits: the program has made a call; a caller's descriptor is ready. */
enum { RAFT_RELAY_CALLED = 1, RAFT_RELAY_CALLER_READY = 2 };
uint32_t raft_relay_poll(struct raft_relay *relay);
/* Makes the descriptor readable once, at this raft_clock_ns() or before. */
void raft_relay_poll_at(struct raft_relay *relay, uint64_t at);
/* For a client: this process will stop. No command then waits for it to apply a cut. */
void raft_relay_pause(const struct raft_relay *relay);
void raft_relay_resume(struct raft_relay *relay);

/* For a client without drops_packets: opens an entrance on 127.0.0.1, which refuses users other
 * than this one and root. Returns its port, or 0 with errno set. */
uint16_t raft_relay_open_entrance(struct raft_relay *relay,
                                  const struct raft_relay_destination *to);

/* What a client has sent on links without a cut, and has not arrived. */
struct raft_relay_backlog {
    bool is_sending; /* there are bytes, or the end of a stream, or more may come */
    size_t bytes;
    uint32_t delay_ms; /* the longest delay of these links, with jitter and a handshake */
    bool is_throttled; /* more bytes wait for the bandwidth of a link, and are not counted yet */
};

/* Returns what is left now. */
struct raft_relay_backlog raft_relay_find_backlog(struct raft_relay *relay);

/* For a client whose program has ended: polls once, and returns what is left. */
struct raft_relay_backlog raft_relay_flush(struct raft_relay *relay);

/* Lets a TCP socket that will connect to this address bypass the door of a node, if it has one. */
void raft_relay_show_pass(const struct raft_relay *relay, int fd, const struct sockaddr *address,
                          size_t bytes);

/* Returns how often the program has opened a port. */
uint32_t raft_relay_count_ports(const struct raft_relay *relay);

/* For a decoder. Sends bytes to the peer; faults and its gate apply to them. */
void raft_relay_forward(struct raft_relay_connection *connection, struct raft_span bytes);
/* For a decoder that carries messages by itself, and gives them rising numbers. Writes a message
 * straight to the peer's program, and leaves the report for the peer's decoder. Returns false if
 * the decoder must carry the message. */
[[nodiscard]] bool raft_relay_take_shortcut(struct raft_relay_connection *connection,
                                            uint64_t number, struct raft_span bytes,
                                            struct raft_span report);
/* For such a decoder. Announces a message that it carries without having tried the shortcut. */
void raft_relay_close_shortcut(struct raft_relay_connection *connection, uint64_t number);
/* For such a decoder. Gives a message that it has carried to our own program. Returns false, and
 * gives nothing, if too much waits for the program. */
bool raft_relay_deliver(struct raft_relay_connection *connection, uint64_t number,
                        struct raft_span bytes);
/* For such a decoder. Gives it the reports that wait. The relay does so before `sent` and
 * `received`, and at most 50 ms after a report was left. */
void raft_relay_read_reports(struct raft_relay *relay);
/* For a decoder. Breaks the connection in the next poll. */
void raft_relay_reset(struct raft_relay_connection *connection);
/* For a decoder. Whether a cut stops the bytes from our program to the peer. */
bool raft_relay_is_blocked(const struct raft_relay_connection *connection);
/* Both ends of a connection have the same id. raft_relay_find() returns nullptr if it is closed. */
uint64_t raft_relay_id(const struct raft_relay_connection *connection);
struct raft_relay_connection *raft_relay_find(struct raft_relay *relay, uint64_t id);
/* Returns what the decoder's `open` has returned. */
void *raft_relay_state(const struct raft_relay_connection *connection);

#endif
