/* SPDX-License-Identifier: MIT
 *
 * Reads etcd's messages from its connections (etcd/etcd.h), and gives them to the facts of both
 * nodes, which check Raft's rules. The bytes themselves pass unchanged.
 *
 * A message is decoded when it is sent. It then waits in a queue until the receiver has got the
 * bytes that complete it.
 */
#include "etcd/etcd.h"

#include <stdlib.h>
#include <string.h>

#include "adapter/internal.h"
#include "base/assert.h"
#include "base/text.h"
#include "guest/server/internal.h"

struct sent_message {
    struct sent_message *next;
    uint64_t end; /* of its bytes in the stream */
    int64_t id;
    int64_t reply_to;
    size_t bytes;
    char buffer[]; /* its protocol buffer */
};

/* One direction of a connection. */
struct etcd_stream {
    struct raft_etcd_flow flow;
    struct raft_guest_node *from;
    struct raft_guest_node *to;
    uint64_t sent; /* bytes */
    uint64_t received;
    struct sent_message *first;
    struct sent_message *last;
    struct raft_message newest; /* as it is shown; the type 0 = none in the last bytes */
};

/* The rules would report false mistakes if messages were missing or the members had changed. So the
 * probes give the state from now on. */
static void stop_rules(struct raft_guest_servers *servers, const char *why)
{
    char text[RAFT_LIVE_WHY_BYTES];
    raft_text_format(text, sizeof text, "etcd's messages were not checked to the end: %s", why);
    servers->source = RAFT_GUEST_PROBES;

    for (enum raft_live_check check = 0; check < RAFT_LIVE_COUNT; check++) {
        raft_guest_doubt(servers, check, text);
    }
}

static void give_to_facts(struct raft_guest_node *node, struct raft_etcd_message *message)
{
    struct raft_guest_servers *servers = node->guest->servers;
    if (message->changes_members) {
        stop_rules(servers, "a change of its members was proposed");
    }

    raft_adapter_remember_decoded(&node->adapter, &message->common);
    raft_etcd_tell(node->adapter.facts, message, servers->source == RAFT_GUEST_ETCD,
                   node->adapter.now);
}

static void take_piece(void *context, struct raft_span, struct raft_etcd_message *message,
                       struct raft_span buffer)
{
    struct etcd_stream *stream = context;
    struct raft_guest_node *node = stream->from;
    if (message == nullptr) {
        return;
    }

    int64_t id = (int64_t)++node->guest->servers->count;
    raft_etcd_address(message, node->adapter.id, stream->to->adapter.id, id, -1);
    raft_etcd_find_request(node->adapter.facts, message);
    give_to_facts(node, message);

    const struct raft_message *meaning = &message->common.meaning;
    stream->newest = raft_program_summary(&message->common);
    if (meaning->type == RAFT_MESSAGE_APPEND) {
        raft_guest_claim_term(node, meaning->term);
    }

    struct sent_message *sent = raft_malloc(sizeof *sent + buffer.bytes);
    *sent = (struct sent_message){
        .end = stream->sent, .id = id, .reply_to = message->common.reply_to, .bytes = buffer.bytes};
    memcpy(sent->buffer, buffer.data, buffer.bytes);

    if (stream->first == nullptr) {
        stream->first = sent;
    } else {
        stream->last->next = sent;
    }
    stream->last = sent;
}

static void drop_first(struct etcd_stream *stream)
{
    struct sent_message *sent = stream->first;
    stream->first = sent->next;
    free(sent);
}

/* -- taps: the two streams of a connection, by is_of_opener ------------------------------------ */

static void *open_tap(void *context, raft_id opener, raft_id acceptor, const struct raft_frame *)
{
    struct raft_guest *guest = context;
    struct etcd_stream *streams = raft_calloc(2, sizeof *streams);

    streams[true].from = streams[false].to = &guest->list[opener - 1];
    streams[true].to = streams[false].from = &guest->list[acceptor - 1];
    for (int side = 0; side < 2; side++) {
        streams[side].flow.emit = take_piece;
        streams[side].flow.context = &streams[side];
    }
    return streams;
}

static struct raft_message read_sent(void *tap, bool is_of_opener, struct raft_span bytes)
{
    struct etcd_stream *streams = tap;
    struct etcd_stream *stream = &streams[is_of_opener];

    stream->newest = (struct raft_message){.id = 0};
    stream->sent += bytes.bytes;
    raft_etcd_flow_read(&streams[!is_of_opener].flow, bytes);
    raft_etcd_flow_write(&stream->flow, bytes);

    if (stream->flow.problem != nullptr) {
        stop_rules(stream->from->guest->servers, stream->flow.problem);
    }
    return stream->newest;
}

static void read_received(void *tap, bool is_of_opener, struct raft_span bytes)
{
    struct etcd_stream *stream = &((struct etcd_stream *)tap)[is_of_opener];
    stream->received += bytes.bytes;

    while (stream->first != nullptr && stream->first->end <= stream->received) {
        const struct sent_message *sent = stream->first;
        struct raft_etcd_message message;

        if (raft_etcd_read((struct raft_span){sent->buffer, sent->bytes}, &message)) {
            raft_etcd_address(&message, stream->from->adapter.id, stream->to->adapter.id, sent->id,
                              sent->reply_to);
            give_to_facts(stream->to, &message);
        }

        raft_program_message_finish(&message.common);
        drop_first(stream);
    }
}

static void close_tap(void *tap)
{
    struct etcd_stream *streams = tap;
    for (int side = 0; side < 2; side++) {
        raft_etcd_flow_finish(&streams[side].flow);
        while (streams[side].first != nullptr) {
            drop_first(&streams[side]);
        }
    }
    free(streams);
}

void raft_guest_etcd_tap(struct raft_carrier_host *host)
{
    host->open_tap = open_tap;
    host->sent = read_sent;
    host->received = read_received;
    host->close_tap = close_tap;
}
