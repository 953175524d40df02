/* SPDX-License-Identifier: MIT */
/* Dispatches the calls of the comms port to an adapter; comms.h describes them. Also names the
 * values of its enums, and checks that an adapter has all required functions. */
#include "comms/comms.h"

#include "base/assert.h"
#include "base/port.h"

enum raft_error raft_comms_start(struct raft_comms *comms, raft_comms_receiver receiver,
                                 void *context)
{
    ASSERT(comms->ops->version == RAFT_COMMS_VERSION);
    return comms->ops->start(comms, receiver, context);
}

void raft_comms_send(struct raft_comms *comms, const struct raft_packet *packet,
                     const struct raft_address *address)
{
    comms->ops->send(comms, packet, address);
}

bool raft_comms_spoil(struct raft_comms *comms, const struct raft_packet *packet, uint64_t dice)
{
    if (comms->ops->spoil == nullptr) {
        return false;
    }

    comms->ops->spoil(comms, packet, dice);
    return true;
}

enum raft_error raft_comms_introduce(struct raft_comms *comms, const struct raft_endpoint *endpoint)
{
    return comms->ops->introduce(comms, endpoint);
}

void raft_comms_forget(struct raft_comms *comms, raft_id id)
{
    comms->ops->forget(comms, id);
}

void raft_comms_counters(const struct raft_comms *comms, struct raft_comms_counters *counters)
{
    comms->ops->counters(comms, counters);
}

int raft_comms_fd(const struct raft_comms *comms)
{
    return comms->ops->fd(comms);
}

bool raft_comms_read(struct raft_comms *comms, uint32_t budget)
{
    return comms->ops->read(comms, budget);
}

void raft_comms_run(struct raft_comms *comms, raft_time now)
{
    if (comms->ops->run != nullptr) {
        comms->ops->run(comms, now);
    }
}

/* An adapter with run() has due() too. */
raft_time raft_comms_due(const struct raft_comms *comms)
{
    return comms->ops->run != nullptr ? comms->ops->due(comms) : UINT64_MAX; /* never */
}

enum raft_error raft_comms_change_keys(struct raft_comms *comms, const struct raft_keys *keys)
{
    bool is_possible = comms->ops->change_keys != nullptr && keys->count > 0;
    return is_possible ? comms->ops->change_keys(comms, keys) : RAFT_INVALID;
}

void raft_comms_stop(struct raft_comms *comms)
{
    comms->ops->stop(comms);
}

void raft_comms_destroy(struct raft_comms **comms)
{
    if (*comms != nullptr) {
        (*comms)->ops->destroy(*comms);
        *comms = nullptr;
    }
}

#define X(name, text) text,
static const char *const drop_names[] = {RAFT_DROPS(X)};
static const char *const shape_names[] = {RAFT_SHAPES(X)};
static const char *const transport_names[] = {RAFT_TRANSPORTS(X)};
#undef X

const char *raft_drop_name(enum raft_drop drop)
{
    return (unsigned)drop < RAFT_DROP_COUNT ? drop_names[drop] : "unknown";
}

const char *raft_shape_name(enum raft_shape shape)
{
    return (unsigned)shape < RAFT_SHAPE_COUNT ? shape_names[shape] : "unknown";
}

const char *raft_transport_name(enum raft_transport transport)
{
    return (unsigned)transport < RAFT_TRANSPORT_COUNT ? transport_names[transport] : "unknown";
}

enum raft_error raft_comms_check(const struct raft_comms *comms, char *message,
                                 size_t message_bytes)
{
#define X(op) {#op, offsetof(struct raft_comms_ops, op)},
    static const struct raft_port_op required[] = {
        X(start) X(send) X(introduce) X(forget) X(counters) X(fd) X(read) X(stop) X(destroy)
    };
#undef X
    static const struct raft_port port = {"comms", RAFT_COMMS_VERSION,
                                          sizeof required / sizeof required[0], required};
    return raft_port_check(&port, comms->ops, message, message_bytes);
}
