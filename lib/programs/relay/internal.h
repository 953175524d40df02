/* SPDX-License-Identifier: MIT
 *
 * The inside of a relay, for lib/programs/relay only. A "port" is an IP address with a port number
 * and a protocol, and a "name" is the same as a sockaddr. A "claim" is an entry of the status table
 * that says which node has a port (shm/owners.h). A "note" is a message between two relays.
 */
#ifndef RAFT_RELAY_INTERNAL_H
#define RAFT_RELAY_INTERNAL_H

#include <sys/socket.h>
#include <sys/un.h>

#include "faults/breakpoint.h"
#include "process/sockets.h"
#include "relay/relay.h"
#include "shm/clients.h"
#include "shm/keepers.h"
#include "shm/owners.h"
#include "shm/topology.h"

enum { RAFT_RELAY_DATAGRAM_BYTES = 65536, RAFT_RELAY_PREVIEW_BYTES = 64 };

/* Each peer has two sockets to a relay, and so may its former process. */
enum { RAFT_RELAY_FROM_MAX = 4 * RAFT_NODES_MAX };

/* No signal says that a fault has ended. While data waits for that, the relay polls this often. */
enum { RAFT_RELAY_HEAL_NS = 10000000 };

/* The kinds of traffic that faults miss or that is lost. Each kind is reported once, except
 * for UNKNOWN_USER. */
enum raft_relay_report {
    RAFT_RELAY_UNSEEN,
    RAFT_RELAY_UNIX,
    RAFT_RELAY_GROUP,
    RAFT_RELAY_PROTOCOL,
    RAFT_RELAY_EARLY,
    RAFT_RELAY_SHARED,
    RAFT_RELAY_CONNECTED,
    RAFT_RELAY_RELIABLE,
    RAFT_RELAY_FULL,
    RAFT_RELAY_FAMILY,
    RAFT_RELAY_SPLIT,
    RAFT_RELAY_TOO_MANY,
    RAFT_RELAY_FAILED,
    RAFT_RELAY_OTHER_USER,
    RAFT_RELAY_UNKNOWN_USER,
    RAFT_RELAY_REDIRECT,
    RAFT_RELAY_UNGUARDED /* the door cannot guard the program */
};

/* A descriptor in the epoll set; the first member of what it belongs to. */
struct raft_relay_watch {
    void (*ready)(struct raft_relay *relay, struct raft_relay_watch *watch, uint32_t events);
    int fd;
};

/* An address as the kernel takes it. */
struct raft_relay_name {
    union {
        struct sockaddr any;
        struct sockaddr_in ipv4;
        struct sockaddr_in6 ipv6;
        struct sockaddr_un path;
    };
    socklen_t bytes;
};

/* A port of this machine, and its node. */
struct raft_relay_target {
    struct raft_shm_port port;
    raft_id node; /* 0 = no node has it */
    uint32_t slot;
};

/* A port that the program has opened. If it is a UDP socket that is connected to a local port,
 * it is connected to `proxy` instead, which passes the datagrams on in both directions. */
struct raft_relay_port {
    struct raft_relay_watch proxy; /* its fd is -1 if the port has no proxy */
    struct raft_relay_port *next;
    struct raft_shm_port port;
    struct raft_shm_port target; /* of the proxy */
};

/* A socket call of the program. */
struct raft_relay_call {
    struct raft_relay *relay;
    struct raft_sockets_call made;
    struct msghdr message; /* of a send; its pointers are the program's */
    struct raft_relay_name name;
    struct raft_shm_port port; /* `name` as a port, if it is an IP address */
    int fd;
};

/* What the receiver needs to deliver a delayed datagram. */
struct raft_relay_transit {
    struct raft_shm_port source;
    raft_time sent;
    uint64_t jitter_draw;
};

/* The descriptors with which a connection is handed over. The last two offer a shortcut. */
enum raft_relay_handed {
    RAFT_RELAY_LOCAL, /* `local` and `remote` of streams.c */
    RAFT_RELAY_REMOTE,
    RAFT_RELAY_PROGRAM, /* the opener's own `local` */
    RAFT_RELAY_INBOX,
    RAFT_RELAY_HANDED_MAX
};

struct raft_relay_note {
    enum {
        RAFT_RELAY_CONNECTION, /* with the descriptors of enum raft_relay_handed */
        RAFT_RELAY_OFFER,      /* a datagram waits for a frozen node */
        RAFT_RELAY_TAKE,       /* answer to an offer: send the datagram */
        RAFT_RELAY_DROP,       /* answer to an offer: drop the datagram */
        RAFT_RELAY_COPY,       /* the bytes of a datagram follow, for the decoder */
        RAFT_RELAY_DELAYED,    /* the bytes of a datagram follow, which the receiver delays */
        RAFT_RELAY_HANDSHAKE,  /* as CONNECTION, but the receiver connects `local` when it is due */
        RAFT_RELAY_CONFIRMATION /* a message was written, and later ones may take the shortcut */
    } kind;
    struct raft_relay_target from; /* port: the one that was dialled */
    uint64_t id;
    size_t bytes;
    union {
        char preview[RAFT_RELAY_PREVIEW_BYTES]; /* of an offer */
        struct raft_relay_transit transit;      /* of a delayed datagram */
        uint64_t confirmed;                     /* the number of that message */
    };
};
static_assert(sizeof(struct raft_relay_transit) <= RAFT_RELAY_PREVIEW_BYTES,
              "during a rolling upgrade, a note must have the same size for both relays");

/* The reports of messages that have taken a shortcut to our program (shortcuts.c). */
struct raft_relay_inbox {
    struct raft_relay_watch watch; /* its fd is -1 if this relay offers no shortcuts */
    int sender;                    /* the other end, which the other relays get */
    uint64_t used_until;           /* of the quota for waking the relay */
    uint64_t look_at;              /* by raft_clock_ns(); 0 = the next report wakes the relay */
    bool has_read;                 /* a report, since the previous look */
    struct raft_breaks breaks;
    uint64_t breaks_epoch;
    char report[RAFT_RELAY_DATAGRAM_BYTES];
};

struct raft_relay {
    struct raft_relay_options options;
    struct raft_gate *gate; /* nullptr = none */
    struct raft_faults faults;
    struct raft_topology topology;
    uint64_t faults_epoch;
    struct raft_random random;
    raft_time now;
    raft_time polled;        /* the time of the previous poll; 0 = there was none */
    bool was_paused;         /* this process, since that poll */
    uint64_t wake_ns;        /* real time from this poll to the next one */
    uint64_t timer_at;       /* raft_clock_ns() */
    uint64_t checked;        /* raft_clock_ms() when the ports were last checked */
    uint64_t id;             /* of the newest connection or datagram */
    uint32_t reported;       /* a bit for each enum raft_relay_report */
    bool has_carried_stream; /* options.carries_stream has been called */
    uint32_t ports_count;
    bool is_polling;
    uint32_t found; /* the result of this poll */
    int epoll;
    int listeners[2]; /* for the program's connections: [0] IPv6, [1] IPv4; -1 = not open yet */
    struct raft_relay_watch calls, timer, acceptor;
    struct raft_relay *outer;                   /* owned; nullptr = none */
    struct raft_relay_watch outer_ready;        /* its epoll set */
    struct raft_relay_watch resumed;            /* a signalfd for SIGCONT; -1 in a client */
    struct raft_relay_watch to[RAFT_NODES_MAX]; /* sockets to other relays, by slot */
    int copies[RAFT_NODES_MAX];                 /* the same for copies.c; -1 = not open */
    struct raft_relay_watch from[RAFT_RELAY_FROM_MAX];
    uint64_t newest_sent[RAFT_NODES_MAX];             /* id of a datagram, by slot */
    struct raft_link_queue queues_to[RAFT_NODES_MAX]; /* of the thin links, by slot */
    struct raft_link_queue queues_from[RAFT_NODES_MAX];
    struct raft_shm_client_contacts contacts;     /* as this relay has last published them */
    struct raft_shm_client_activities activities; /* the same */
    struct raft_relay_entrance *entrances;
    int accounts; /* for raft_account_find(); -1 = not open */
    struct raft_relay_port *ports;
    struct raft_relay_connection *connections;
    struct raft_relay_attempt *attempts;   /* of attempts.c */
    struct raft_relay_refusal *refusals;   /* of refusals.c */
    struct raft_relay_datagram *datagrams; /* that wait, oldest first */
    struct raft_relay_arrival *arrivals;   /* of arrivals.c, oldest first */
    struct raft_relay_inbox inbox;
    char buffer[RAFT_RELAY_DATAGRAM_BYTES];
    char copy[RAFT_RELAY_DATAGRAM_BYTES]; /* the bytes after a note */
};

/* relay.c */
void raft_relay_watch(const struct raft_relay *relay, struct raft_relay_watch *watch,
                      uint32_t events);
/* Closes its descriptor, if it has one. */
void raft_relay_unwatch(const struct raft_relay *relay, struct raft_relay_watch *watch);
[[gnu::format(printf, 3, 4)]]
void raft_relay_report(struct raft_relay *relay, enum raft_relay_report kind, const char *format,
                       ...);
/* Returns the outer relay if a node of another cluster has this local port; else nullptr. */
struct raft_relay *raft_relay_find_outer(struct raft_relay *relay,
                                         const struct raft_shm_port *port);

/* Reads the time and the faults again. After `heal --reset` it sets is_reset in connections. */
void raft_relay_read_faults(struct raft_relay *relay);
/* Does that, and returns whether the link between two slots is cut. */
bool raft_relay_is_cut(struct raft_relay *relay, uint32_t from, uint32_t to);
/* Whether a fault cuts that link. It reads nothing again, and ignores nodes without power. */
bool raft_relay_has_cut(const struct raft_relay *relay, uint32_t from, uint32_t to);
/* Returns when the input was sent that the relay reads now. */
raft_time raft_relay_find_send_time(const struct raft_relay *relay);
/* Returns the delay and the other qualities of that link. */
struct raft_link raft_relay_find_link(const struct raft_relay *relay, uint32_t from, uint32_t to);
/* Returns whether data that was sent at the time `sent` has waited for the link's delay. If not,
 * the relay polls again when it has. jitter_draw is a random number that chooses the jitter. */
bool raft_relay_is_due(struct raft_relay *relay, const struct raft_link *link, raft_time sent,
                       uint64_t jitter_draw);
/* Queues a datagram for the bandwidth of a link, and moves *sent to when it leaves. Returns false
 * if it is dropped. */
bool raft_relay_queue_datagram(struct raft_relay *relay, uint32_t from, uint32_t to, size_t bytes,
                               raft_time *sent);
/* Returns the queue of a link that begins or ends at this relay. */
struct raft_link_queue *raft_relay_find_queue(struct raft_relay *relay, uint32_t from, uint32_t to);
void raft_relay_wake_in(struct raft_relay *relay, uint64_t ns);
/* For a client: publishes that it is using a node under the faults that were last read. */
void raft_relay_note_contact(struct raft_relay *relay, const struct raft_relay_target *to,
                             enum raft_shm_contact_kind kind);
/* Gives the gate an input from a peer. The next two functions serve its `ops`. */
void raft_relay_give(struct raft_relay *relay, struct raft_gate_input *input, raft_id peer);
void raft_relay_describe(const char *what, raft_id peer, size_t bytes, const char *data,
                         struct raft_gate_message *message);
void raft_relay_note_delivered(struct raft_relay *relay);

/* ports.c */
bool raft_relay_is_ipv4(const struct raft_shm_port *port);
/* Returns 127.0.0.1 or ::1 with port 0. */
struct raft_shm_port raft_relay_loopback(bool is_ipv4, uint16_t protocol);
/* Returns the address for a socket of the program that has asked for none. */
struct in6_addr raft_relay_home(const struct raft_relay *relay, bool is_ipv4);
[[nodiscard]] bool raft_relay_read_name(const struct raft_relay_name *name,
                                        struct raft_shm_port *port);
/* Returns the address in the form that this socket needs. */
struct raft_relay_name raft_relay_make_name(int fd, const struct raft_shm_port *port);
/* Returns the address that a socket is bound to. */
struct raft_shm_port raft_relay_own_port(int fd, uint16_t protocol);
int raft_relay_get_option(int fd, int level, int option);
/* Returns 0 or -errno. */
int raft_relay_bind(int fd, const struct raft_shm_port *port);
/* Connects without blocking, also if the socket blocks. Returns 0 or -errno. */
int raft_relay_connect(int fd, const struct raft_relay_name *name);
/* Returns a non-blocking socket that is bound to this address; -1: see errno. */
int raft_relay_open_socket(const struct raft_shm_port *port);
bool raft_relay_is_any(const struct raft_shm_port *port);
bool raft_relay_is_same_port(const struct raft_shm_port *one, const struct raft_shm_port *other);
bool raft_relay_is_local(const struct raft_shm_port *port);
/* Passes a local target without an owner to options.unanswered. */
void raft_relay_note_unanswered(const struct raft_relay *relay,
                                const struct raft_relay_target *target);
/* Finds the node of a local port, and the address that it really has. */
struct raft_relay_target raft_relay_find_owner(const struct raft_relay *relay,
                                               const struct raft_shm_port *port);
/* The same among options.planned, for any protocol. */
struct raft_relay_target raft_relay_find_planned(const struct raft_relay *relay,
                                                 const struct raft_shm_port *port);

/* The same among the nodes that are down too. */
struct raft_relay_target raft_relay_find_former(const struct raft_relay *relay,
                                                const struct raft_shm_port *port);
/* As raft_relay_find_owner(), among the nodes other than `ignored`. */
struct raft_relay_target raft_relay_find_other(const struct raft_relay *relay,
                                               const struct raft_shm_port *port, raft_id ignored);
/* Has a different node opened the port of this target since it was found? */
bool raft_relay_has_moved(const struct raft_relay *relay, const struct raft_relay_target *target);
bool raft_relay_is_peer(const struct raft_relay *relay, const struct raft_relay_target *target);
/* Publishes that this node has a port. */
struct raft_relay_port *raft_relay_claim(struct raft_relay *relay, const struct raft_shm_port *port,
                                         bool is_any);
/* Ends the claims of the ports that are free, or all claims. */
void raft_relay_release_ports(struct raft_relay *relay, bool is_all);

/* overlaps.c. Returns another node that has a socket on this address and port; 0 = none. fd opens
 * the port here, and `former` was this node's claim for it before that. */
raft_id raft_relay_find_sharer(struct raft_relay *relay, int fd, const struct raft_shm_port *port,
                               const struct raft_shm_claim *former);
/* Reports a UDP socket of another node that is connected to this port without a proxy. */
void raft_relay_check_connected(struct raft_relay *relay, const struct raft_shm_port *port);
void raft_relay_report_connected(struct raft_relay *relay, raft_id from, raft_id to, uint16_t port);

/* missed.c. Returns the result of the bind, as the functions of calls.c do. */
int64_t raft_relay_bind_unix(struct raft_relay_call *call);
/* Reports a connect or a send to the Unix socket of another node. */
void raft_relay_check_unix(const struct raft_relay_call *call);
/* Returns whether the call is for multicast or broadcast, and reports it. */
bool raft_relay_check_group(const struct raft_relay_call *call);
/* Returns whether the socket is one of TCP or UDP. Reports others that can reach a node. */
bool raft_relay_check_kind(const struct raft_relay_call *call, int family, int protocol);

/* calls.c */
void raft_relay_take_calls(struct raft_relay *relay, struct raft_relay_watch *watch,
                           uint32_t events);

/* passes.c. Makes the program's bind(). Returns 0 or -errno. */
int raft_relay_bind_program(const struct raft_relay_call *call);
/* Makes the program's listen(), behind its door if it has one. Returns as listen(). */
int raft_relay_make_listener(const struct raft_relay_call *call, const struct raft_shm_port *port);

/* peers.c */
[[nodiscard]] bool raft_relay_listen(struct raft_relay *relay);
/* Returns a socket to the relay of this node, or -1. */
int raft_relay_connect_peer(const struct raft_relay *relay, raft_id node);
/* Sends a note with these descriptors. Returns false if it is lost. */
[[nodiscard]] bool raft_relay_send_note(struct raft_relay *relay,
                                        const struct raft_relay_target *to,
                                        struct raft_relay_note note, const int *fds,
                                        size_t fds_count);
/* Whether the relay of this node has read enough notes, so that one more is not lost. */
bool raft_relay_can_send(const struct raft_relay *relay, const struct raft_relay_target *to);
void raft_relay_report_too_many(struct raft_relay *relay, raft_id peer);
/* Reads the notes that wait. */
void raft_relay_read_notes(struct raft_relay *relay);

/* copies.c. They have no effect unless the decoder reads datagrams. */
void raft_relay_show_datagram(struct raft_relay *relay, const struct raft_relay_target *to,
                              uint64_t id, struct raft_span bytes);
void raft_relay_send_copy(struct raft_relay *relay, const struct raft_relay_target *to, uint64_t id,
                          struct iovec bytes);
void raft_relay_take_copy(struct raft_relay *relay, const struct raft_relay_note *note,
                          struct raft_span bytes);

/* Sends a note and bytes on the socket for copies. Returns false if they are lost. */
[[nodiscard]] bool raft_relay_send_bytes(struct raft_relay *relay,
                                         const struct raft_relay_target *to,
                                         struct raft_relay_note note, struct iovec bytes);

/* arrivals.c. Whether the receiver can make a datagram appear to come from this source. */
bool raft_relay_can_imitate(const struct raft_shm_port *source, const struct raft_shm_port *to);
void raft_relay_take_arrival(struct raft_relay *relay, const struct raft_relay_note *note,
                             struct raft_span bytes);
void raft_relay_run_arrivals(struct raft_relay *relay, bool must_close);

/* dial.c. Connects a socket of the program to another node, as raft_relay_connect() does. */
int raft_relay_open_stream(struct raft_relay *relay, int fd, const struct raft_relay_target *to);
/* Follows a direct connect() that had this result. If it was refused by the port of a node that is
 * down, the refusal is delayed. Returns the new result. */
int raft_relay_delay_refusal(struct raft_relay *relay, int fd, const struct raft_shm_port *port,
                             int result);
void raft_relay_take_stream(struct raft_relay *relay, const struct raft_relay_note *note,
                            const int fds[RAFT_RELAY_HANDED_MAX]);

/* shortcuts.c */
void raft_relay_open_inbox(struct raft_relay *relay);
void raft_relay_run_inbox(struct raft_relay *relay);
void raft_relay_take_confirmation(struct raft_relay *relay, const struct raft_relay_note *note);

/* streams.c */
void raft_relay_run_streams(struct raft_relay *relay, bool must_close);
/* Call it when the faults have changed. resets_healed: breaks each connection that has lost one. */
void raft_relay_follow_faults(struct raft_relay *relay, bool resets_healed);

/* The relay in this slot has ended, and will not finish the handshakes that it was given. */
void raft_relay_abandon_handshakes(struct raft_relay *relay, uint32_t slot);

/* attempts.c. Accepts those that have arrived, and frees those that have ended, or all. */
void raft_relay_run_attempts(struct raft_relay *relay, bool must_close);

/* refusals.c. Returns the delay of the link to this slot and back. */
raft_time raft_relay_find_round_trip(const struct raft_relay *relay, uint32_t slot);
/* Whether a refusal from that slot is still on its way. If so, the relay polls when it arrives. */
bool raft_relay_awaits_refusal(struct raft_relay *relay, uint32_t slot, raft_time dialled);
/* Refuses the program's connect(), now or later. Returns the result for that call: -errno. */
int raft_relay_refuse(struct raft_relay *relay, int fd, bool is_ipv4, uint32_t slot);
void raft_relay_run_refusals(struct raft_relay *relay, bool must_close);

/* entrances.c */
void raft_relay_run_entrances(struct raft_relay *relay);
void raft_relay_close_entrances(struct raft_relay *relay);

/* datagrams.c. Sends from this socket to a local port, now or later. The message has one part and
 * no address; its msg_flags apply unless it goes to another node. Returns 0 or -errno. */
int raft_relay_send_datagram(struct raft_relay *relay, int fd, const struct raft_shm_port *port,
                             const struct msghdr *message);
/* Connects a UDP socket of the program to a local port. Returns 0 or -errno. */
int raft_relay_open_proxy(struct raft_relay *relay, int fd, const struct raft_shm_port *to);
void raft_relay_take_offer(struct raft_relay *relay, const struct raft_relay_note *note);
void raft_relay_take_answer(struct raft_relay *relay, const struct raft_relay_note *note);
void raft_relay_run_datagrams(struct raft_relay *relay);
/* Drops the datagrams that wait for this slot. */
void raft_relay_drop_datagrams(struct raft_relay *relay, uint32_t slot);

#endif
