/* SPDX-License-Identifier: MIT
 *
 * The code that the UDP and TCP adapters share: opening and closing, the list of peers, and the
 * callback for received packets.
 *
 * The struct of an adapter begins with a struct raft_network, and its raft_comms_ops can point to
 * the functions of this header.
 */
#ifndef RAFT_COMMS_NETWORK_H
#define RAFT_COMMS_NETWORK_H

#include "comms/peers.h"

struct raft_network {
    struct raft_comms base;
    raft_comms_receiver receiver; /* nullptr = not started */
    void *receiver_context;
    bool gives_hints; /* as in the options */
    struct raft_peers peers;
};

struct raft_network_adapter {
    const struct raft_comms_ops *ops;
    size_t bytes; /* of the adapter's struct */
    /* Opens the sockets; `peers` is ready, and all else is 0. After an error ops->destroy() is
     * called. */
    enum raft_error (*open)(struct raft_network *network,
                            const struct raft_comms_udp_options *options, char *message,
                            size_t message_bytes);
};

/* Makes an adapter. On error *comms is nullptr, and message says why. */
enum raft_error raft_network_open(const struct raft_network_adapter *adapter,
                                  const struct raft_comms_udp_options *options,
                                  struct raft_comms **comms, char *message, size_t message_bytes);

/* Frees the adapter. The caller has closed its sockets. */
void raft_network_finish(struct raft_network *network);

/* Implement start, stop and introduce of raft_comms_ops. */
enum raft_error raft_network_start(struct raft_comms *comms, raft_comms_receiver receiver,
                                   void *context);
void raft_network_stop(struct raft_comms *comms);
enum raft_error raft_network_introduce(struct raft_comms *comms,
                                       const struct raft_endpoint *endpoint);

/* Passes a hint about a node to the receiver, if it wants hints. Call it only from read(). */
void raft_network_hint(struct raft_network *network, raft_id node, enum raft_hint hint);

/* If these comms use TCP, lets them connect over any link that this timing allows. */
void raft_comms_tcp_set_timing(struct raft_comms *comms, raft_time election_timeout);

/* Returns whether these comms use TCP, and a packet to this node needs a new connection. */
bool raft_comms_tcp_must_connect(struct raft_comms *comms, raft_id to);

/* Processes a part that the shaper has kept. Call raft_comms_udp_answer() after the last one. */
void raft_comms_udp_take_part(struct raft_comms *comms, struct raft_span kept);
void raft_comms_udp_answer(struct raft_comms *comms);

/* Returns the peers of an adapter for a real network; nullptr for any other comms. */
struct raft_peers *raft_network_peers(struct raft_comms *comms);

#endif
