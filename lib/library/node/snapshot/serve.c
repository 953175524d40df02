/* SPDX-License-Identifier: MIT
 *
 * Sends chunks of the stored snapshot to peers. A request for another snapshot gets an empty chunk,
 * so that the peer stops waiting. A node that has diverged (compare.c) sends only empty chunks. An
 * answer has the id of its request.
 *
 * A limited number of chunks is read at a time, for one peer and for all. Further requests are
 * dropped, and the peer repeats them.
 *
 * If the disk has damaged the image, a peer would fetch it for ever. So this node verifies the
 * checksum too, and replaces a damaged image by a new snapshot.
 */
#include "base/hash.h"
#include "node/internal.h"

static struct raft_node_serve *find_slot(struct raft_native *node, raft_id peer,
                                         const struct raft_fetch *fetch);
static void send_chunk(struct raft_native *node, const struct raft_node_serve *serve,
                       struct raft_span data);

static bool is_waived(const struct raft_native *node)
{
    return node->verify.waived != 0 && node->verify.waived == node->stored.index;
}

void raft_node_serve(struct raft_native *node, const struct raft_packet *packet)
{
    const struct raft_snapshot *stored = &node->stored;
    const struct raft_fetch *fetch = &packet->fetch;
    const struct raft_node_serve serve = {
        .peer = packet->from, .id = packet->id, .token = ++node->token, .fetch = *fetch};

    bool is_other_snapshot = fetch->index != stored->index || fetch->checksum != stored->checksum;
    if (is_other_snapshot || fetch->offset >= stored->bytes || raft_node_has_diverged(node)) {
        send_chunk(node, &serve, (struct raft_span){.data = nullptr, .bytes = 0});
        return;
    }

    /* While a peer fetches this snapshot, a newer one should not replace it (schedule.c). */
    node->served_at = node->now;
    struct raft_node_serve *slot = find_slot(node, packet->from, fetch);
    if (slot == nullptr) {
        return;
    }

    uint64_t rest = stored->bytes - fetch->offset;
    uint32_t bytes = rest < fetch->bytes ? (uint32_t)rest : fetch->bytes;
    *slot = serve;
    node->ports.writer->ops->read_image(node->ports.writer, slot->token, fetch->index,
                                        fetch->offset, bytes);
}

/* Adds a chunk to the checksum if it continues the bytes that are checked so far. */
static void check_image(struct raft_native *node, const struct raft_fetch *fetch,
                        struct raft_span data)
{
    struct raft_node_image_check *check = &node->image_check;
    if (fetch->index != node->stored.index) {
        return;
    }

    if (check->index != fetch->index) {
        *check = (struct raft_node_image_check){.index = fetch->index, .checksum = RAFT_HASH_SEED};
    }

    /* Chunks may be read out of order or twice. One after a gap, or without new bytes, adds
     * nothing. */
    if (fetch->offset > check->bytes || fetch->offset + data.bytes <= check->bytes) {
        return;
    }

    size_t checked_bytes = (size_t)(check->bytes - fetch->offset);
    check->checksum = raft_hash_bytes(check->checksum, (const uint8_t *)data.data + checked_bytes,
                                      data.bytes - checked_bytes);
    check->bytes += data.bytes - checked_bytes;

    check->has_failed =
        check->bytes == node->stored.bytes && check->checksum != node->stored.checksum;
    if (check->has_failed) {
        NOTIFY(node, trace, RAFT_TRACE_SNAPSHOT_DAMAGED, 0, check->index, 0);
        raft_node_snapshot_consider(node);
    }
}

/* Gets the result of read_image(), and sends it to the peer whose slot has this token. */
void raft_native_image(struct raft_node *base, uint64_t token, enum raft_error error,
                       struct raft_span data)
{
    struct raft_native *node = raft_native_of(base);
    for (uint32_t i = 0; i < RAFT_NODE_SERVES_MAX; i++) {
        struct raft_node_serve serve = node->serves[i];
        if (serve.peer == 0 || serve.token != token) {
            continue;
        }

        node->serves[i].peer = 0;                               /* frees the slot */
        if (error != RAFT_OK || raft_node_has_diverged(node)) { /* maybe since the request */
            data.bytes = 0;
        }

        check_image(node, &serve.fetch, data);
        send_chunk(node, &serve, data);
        return;
    }
}

/* Returns a free slot for a read. nullptr: there is none, this peer is at its limit, or the same
 * part is being read for it. */
static struct raft_node_serve *find_slot(struct raft_native *node, raft_id peer,
                                         const struct raft_fetch *fetch)
{
    struct raft_node_serve *unused = nullptr;
    uint32_t reads = 0;
    for (uint32_t i = 0; i < RAFT_NODE_SERVES_MAX; i++) {
        struct raft_node_serve *slot = &node->serves[i];
        if (slot->peer == peer) {
            if (++reads == RAFT_NODE_SERVES_OF_PEER || slot->fetch.offset == fetch->offset) {
                return nullptr;
            }
        } else if (slot->peer == 0) {
            unused = slot;
        }
    }

    return unused;
}

static void send_chunk(struct raft_native *node, const struct raft_node_serve *serve,
                       struct raft_span data)
{
    struct raft_packet packet = {
        .kind = RAFT_PACKET_CHUNK,
        .to = serve->peer,
        .id = serve->id,
        .chunk =
            {
                .index = serve->fetch.index,
                .checksum = serve->fetch.checksum,
                .offset = serve->fetch.offset,
                .data_checksum = raft_hash_bytes(RAFT_HASH_SEED, data.data, data.bytes),
                .data = data,
                .is_waived = is_waived(node),
            },
    };
    raft_node_send(node, &packet, nullptr);
}
