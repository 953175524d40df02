/* SPDX-License-Identifier: MIT
 *
 * Passes the traffic of a node through its readers (flow.h) to its state and its examiner, in real
 * and in virtual time. A "tap" reads one connection or datagram at one of its two nodes, because a
 * node knows only what has reached it.
 */
#ifndef RAFT_TRAFFIC_TAP_H
#define RAFT_TRAFFIC_TAP_H

#include "traffic/examiner.h"
#include "traffic/protocol.h"

struct raft_traffic_tap;

struct raft_traffic_host {
    raft_time (*now)(void *context);
    /* Returns whether this is the first Raft group that any node has named. Only that is read. */
    bool (*is_first_group)(void *context, const char *group);
    /* Gets each value after the examiner. The type of the message is 0 if it is none of Raft. */
    void (*take)(struct raft_traffic_tap *tap, const struct raft_traffic_reading *reading,
                 const struct raft_traffic_message *message);
    /* Gets each value while the node has no state yet. nullptr if it has one from the start. */
    void (*take_early)(struct raft_traffic_tap *tap, const struct raft_traffic_reading *reading);
    void (*skip)(struct raft_traffic_tap *tap, const char *why);
    bool (*has_two_leaders)(void *context); /* in one term, and that is proved */
    /* Gets each error response that the node sends, as printable text. */
    void (*take_error)(struct raft_traffic_tap *tap, const char *text);
};

/* The host sets the members up to `examiner`. */
struct raft_traffic_node {
    const struct raft_traffic_host *host; /* nullptr = the node is down */
    void *context;
    raft_id id;
    struct raft_program_names *names;
    struct raft_traffic_layouts *layouts;
    const struct raft_proto *proto;         /* nullptr = none */
    struct raft_traffic_protocol *protocol; /* nullptr = it is not noted */
    struct raft_traffic_state *state;
    struct raft_traffic_examiner *examiner;
    uint64_t life;      /* counts its stops */
    uint32_t lost_taps; /* the state is unknown while there are any */
};

/* The host sets the members up to `port`. */
struct raft_traffic_tap {
    struct raft_traffic_node *node;
    raft_id peer;
    uint64_t id;
    bool is_opener;
    uint16_t port;      /* the one that was dialled */
    uint32_t port_kind; /* as in raft_traffic_way */
    uint64_t life;
    struct raft_traffic_connection *reader; /* nullptr = no byte has passed yet */
    bool has_messages;                      /* of Raft */
    bool is_lost;                        /* it has had such messages, and cannot be read any more */
    struct raft_traffic_marks *greeting; /* of a first message that is none of Raft; or nullptr */
};

/* ports: those that are assigned to the node that was dialled. */
void raft_traffic_tap_init(struct raft_traffic_tap *tap, const uint16_t *ports,
                           uint32_t ports_count);
void raft_traffic_tap_feed(struct raft_traffic_tap *tap, bool is_sent, struct raft_span bytes);
/* Takes a value of the tap at `context`. A host uses it to repeat an early value. */
void raft_traffic_tap_take(void *context, const struct raft_traffic_value *value);
void raft_traffic_tap_finish(struct raft_traffic_tap *tap);

/* Destroys the state and the examiner. The taps of this life read nothing more. */
void raft_traffic_node_stop(struct raft_traffic_node *node);
/* Leaves the status unchanged while the state is unknown. */
void raft_traffic_node_status(const struct raft_traffic_node *node, raft_time now,
                              struct raft_node_status *status);

static inline bool raft_traffic_is_sent(const struct raft_traffic_tap *tap,
                                        const struct raft_traffic_reading *reading)
{
    return tap->is_opener == (reading->value->side == RAFT_TRAFFIC_OPENER);
}

#endif
