/* SPDX-License-Identifier: MIT
 *
 * Publishes whether a client's request can have reached a node while a one-way cut held back the
 * replies (shm/clients.h). Such a cut stops a driver in its handshake, unless the connection is
 * "established": the node has answered on it before the cut.
 *
 * An established connection counts only if the client sends on it during the cut. A driver may open
 * connections for monitoring at once, but the connection for its requests only when it needs one.
 */
#include <string.h>

#include "relay/streams.h"

/* Returns the cuts that hold back the replies of this node, unless the requests are cut too. */
static uint64_t find_reply_cuts(const struct raft_relay *relay, uint32_t node_slot)
{
    const struct raft_faults *faults = &relay->faults;
    uint32_t own = relay->options.slot;
    if ((raft_faults_on_link(faults, relay->now, own, node_slot) & ~faults->shaping) != 0) {
        return 0;
    }
    return raft_faults_on_link(faults, relay->now, node_slot, own) & ~faults->shaping;
}

static void publish(struct raft_relay *relay, uint32_t position, enum raft_shm_activity activity)
{
    uint32_t id = (uint32_t)relay->faults.list[position].id;
    uint32_t *noted = &relay->activities.during[position][activity];
    if (*noted != id) {
        *noted = id;
        raft_shm_client_note_activity(relay->options.shm, relay->options.slot, position, activity,
                                      id);
    }
}

static bool is_established(uint64_t answered, const struct raft_fault *cut)
{
    return answered != 0 && answered <= cut->id;
}

void raft_relay_note_waiting(struct raft_relay *relay, const struct raft_relay_target *to,
                             uint64_t answered)
{
    for (uint64_t left = find_reply_cuts(relay, to->slot); left != 0; left &= left - 1) {
        uint32_t position = (uint32_t)__builtin_ctzll(left);
        if (!is_established(answered, &relay->faults.list[position])) {
            publish(relay, position, RAFT_SHM_ACTIVITY_CONNECTING);
        }
    }
}

/* The first line of such a request ends with the version. HTTP/2, and so gRPC, has another. */
static bool is_plain_http(struct raft_span bytes)
{
    static const char version[] = " HTTP/1.";
    const char *start = bytes.data;
    const char *end = memchr(start, '\n', bytes.bytes);
    return end != nullptr &&
           memmem(start, (size_t)(end - start), version, strlen(version)) != nullptr;
}

static void note_request(const struct raft_relay_connection *connection, struct raft_span bytes)
{
    struct raft_relay *relay = connection->relay;
    uint64_t cuts = find_reply_cuts(relay, connection->peer.slot);
    for (uint64_t left = cuts; left != 0; left &= left - 1) {
        uint32_t position = (uint32_t)__builtin_ctzll(left);
        if (is_established(connection->answered, &relay->faults.list[position]) ||
            is_plain_http(bytes)) {
            publish(relay, position, RAFT_SHM_ACTIVITY_REQUESTED);
        }
    }
}

/* The two directions of a connection have the same id. */
static void note_first_answer(const struct raft_relay *relay, uint64_t id)
{
    for (struct raft_relay_connection *at = relay->connections; at != nullptr; at = at->next) {
        if (at->id == id) {
            at->answered = relay->faults.next_id;
        }
    }
}

void raft_relay_note_passed(struct raft_relay_connection *connection, struct raft_span bytes)
{
    if (connection->is_outgoing) {
        note_request(connection, bytes);
    } else if (connection->answered == 0) {
        note_first_answer(connection->relay, connection->id);
    }
}
