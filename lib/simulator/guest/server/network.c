/* SPDX-License-Identifier: MIT
 *
 * Passes the frames of servers over the network of a world. A datagram is one packet. The carrier
 * (carrier.h) makes packets of the frames of TCP.
 *
 * The text of a packet begins with a label for people and a NUL. A struct packet_head follows, and
 * then the data of a datagram. Both ends are in this process, so the bytes are not checked.
 */
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/assert.h"
#include "base/units.h"
#include "guest/server/internal.h"

enum { LABEL_BYTES = 24 };
/* The time for the messages that a fault has held up, and for their replies. */

struct packet_head {
    char label[LABEL_BYTES];
    struct raft_carrier_packet segments; /* its connection is 0 for UDP */
    struct raft_frame frame;             /* of UDP; its connection numbers the datagram */
};

static const char labels[][LABEL_BYTES] = {
    [RAFT_FRAME_OPEN] = "TCP connect",      [RAFT_FRAME_ACCEPT] = "TCP accept",
    [RAFT_FRAME_DATA] = "TCP data",         [RAFT_FRAME_WINDOW] = "TCP window update",
    [RAFT_FRAME_END] = "TCP end of stream", [RAFT_FRAME_RESET] = "TCP reset",
    [RAFT_FRAME_DATAGRAM] = "UDP datagram", [RAFT_FRAME_UNREACHABLE] = "UDP port unreachable"};

static struct raft_guest_node *find_node(void *guest, raft_id id)
{
    return &((struct raft_guest *)guest)->list[id - 1];
}

void raft_guest_give_frame(struct raft_guest_node *node, const struct raft_frame *frame,
                           const void *data)
{
    raft_virtual_give(node->guest->cluster, node->adapter.id - 1, frame, data);
    node->process->is_due_valid = false;
}

static void post(struct raft_guest_node *node, raft_id to, const struct raft_message *meaning,
                 struct raft_span text)
{
    static const struct raft_address no_address;
    const struct raft_packet packet = {.kind = RAFT_PACKET_LINE,
                                       .from = node->adapter.id,
                                       .to = to,
                                       .id = meaning->id,
                                       .line = {.meaning = *meaning, .text = text}};
    raft_comms_send(node->adapter.comms, &packet, &no_address);
}

/* -- the host of the carrier ------------------------------------------------------------------- */

static void post_segments(void *guest, raft_id from, raft_id to,
                          const struct raft_carrier_packet *segments,
                          const struct raft_message *meaning)
{
    struct packet_head head = {.segments = *segments};
    memcpy(head.label, labels[segments->kind], sizeof head.label);
    post(find_node(guest, from), to, meaning, (struct raft_span){&head, sizeof head});
}

static void give(void *guest, raft_id to, const struct raft_frame *frame, const void *data)
{
    raft_guest_give_frame(find_node(guest, to), frame, data);
}

/* A paused process stands for a paused machine here, whose kernel does not answer either. */
static bool is_open(void *guest, raft_id from, raft_id to)
{
    struct raft_sim *sim = ((struct raft_guest *)guest)->sim;
    if (from == to) {
        return true;
    }

    if (raft_sim_process(sim, from)->lacks_power ||
        raft_sim_process_is_stopped(raft_sim_process(sim, to))) {
        return false;
    }

    return sim->links[from * (raft_sim_nodes(sim) + 1) + to].hold == 0 &&
           !raft_faults_is_cut(&sim->faults, sim->now, from, to);
}

static raft_time find_delay(void *guest, raft_id from, raft_id to)
{
    struct raft_sim *sim = ((struct raft_guest *)guest)->sim;
    const struct raft_link link = raft_sim_link_quality(sim, from, to);
    return sim->links[from * (raft_sim_nodes(sim) + 1) + to].delay + raft_link_longest_delay(&link);
}

static raft_time send_burst(void *guest, raft_id from, raft_id to, uint32_t *bytes)
{
    struct raft_sim *sim = ((struct raft_guest *)guest)->sim;
    const struct raft_link link = raft_sim_link_quality(sim, from, to);
    struct raft_link_queue *queue = &sim->links[from * (raft_sim_nodes(sim) + 1) + to].queue;

    size_t burst = raft_link_burst(&link);
    burst = MIN(burst, *bytes);
    *bytes -= (uint32_t)burst;
    return raft_link_queue_burst(queue, &link, sim->now, 0, burst) - sim->now;
}

static bool is_up(void *guest, raft_id id)
{
    return raft_guest_host_of(find_node(guest, id))->is_up;
}

static raft_time read_clock(void *guest, raft_id id)
{
    return raft_sim_process_time(find_node(guest, id)->process);
}

static void reschedule(void *guest, raft_id id)
{
    find_node(guest, id)->process->is_due_valid = false;
}

struct raft_carrier *raft_guest_create_carrier(struct raft_guest *guest)
{
    struct raft_carrier_host host = {.context = guest,
                                     .round_trip = 2 * guest->sim->options.delay_max + 1,
                                     .post = post_segments,
                                     .give = give,
                                     .is_open = is_open,
                                     .delay = find_delay,
                                     .send_burst = send_burst,
                                     .is_up = is_up,
                                     .now = read_clock,
                                     .reschedule = reschedule};

    guest->sim->line_head_bytes = sizeof(struct packet_head);

    if (guest->servers->source == RAFT_GUEST_ETCD) {
        raft_guest_etcd_tap(&host);
    } else {
        raft_guest_traffic_tap(&host);
    }
    return raft_carrier_create(&host);
}

/* -- frames and packets ------------------------------------------------------------------------ */

static bool has_usual_size(const struct raft_guest *guest)
{
    return raft_sim_nodes(guest->sim) == guest->server->spec.nodes_count;
}

/* Returns the node that has the port to which a frame goes, and notes its use; 0 = none. */
static raft_id find_receiver(const struct raft_guest_node *node, const struct raft_frame *frame)
{
    uint32_t index;
    bool is_found = raft_virtual_route(node->guest->cluster, node->adapter.id - 1, frame, &index);
    if (!is_found) {
        raft_guest_note_unanswered(node->guest->servers, frame);
        return 0;
    }

    if (index + 1 == node->adapter.id) {
        return index + 1;
    }

    raft_guest_host_of(node)->has_dialled = true;
    node->guest->servers->hosts[index].is_addressed = true;
    if (has_usual_size(node->guest)) {
        raft_guest_ports_dial(&node->guest->server->ports[index], frame);
    }
    return index + 1;
}

static void note_port(const struct raft_guest_node *node, const struct raft_frame *frame)
{
    raft_guest_ports_open(&raft_guest_host_of(node)->ports, frame);
    if (has_usual_size(node->guest)) {
        raft_guest_ports_open(&node->guest->server->ports[node->adapter.id - 1], frame);
    }
}

static void post_datagram(struct raft_guest_node *node, raft_id to, const struct raft_frame *frame,
                          struct raft_span data)
{
    struct packet_head head = {.frame = *frame};
    memcpy(head.label, labels[frame->kind], sizeof head.label);
    head.frame.connection = ++node->guest->servers->count;

    const struct raft_message meaning = raft_guest_read_datagram(node, to, true, &head.frame, data);

    char *text = raft_malloc(sizeof head + data.bytes);
    memcpy(text, &head, sizeof head);
    if (data.bytes > 0) {
        memcpy(text + sizeof head, data.data, data.bytes);
    }
    post(node, to, &meaning, (struct raft_span){text, sizeof head + data.bytes});
    free(text);
}

static void send_datagram(struct raft_guest_node *node, const struct raft_frame *frame,
                          struct raft_span data)
{
    struct raft_guest *guest = node->guest;
    raft_id self = node->adapter.id;
    raft_id to = find_receiver(node, frame);

    if (to == self) {
        raft_guest_give_frame(node, frame, data.data);
        return;
    }
    if (to != 0) {
        post_datagram(node, to, frame, data);
    }

    /* A host without the process answers for it. */
    struct raft_frame answer;
    bool is_closed =
        to == 0 || (!is_up(guest, to) && is_open(guest, self, to) && is_open(guest, to, self));
    if (is_closed && raft_frame_refuse(frame, &answer)) {
        raft_carrier_refuse(guest->servers->carrier, self, to != 0 ? to : self, &answer);
    }
}

void raft_guest_take_frame(struct raft_guest_node *node, const struct raft_frame *frame,
                           struct raft_span data)
{
    struct raft_carrier *carrier = node->guest->servers->carrier;
    if (frame->kind == RAFT_FRAME_TCP_PORT || frame->kind == RAFT_FRAME_UDP_PORT) {
        note_port(node, frame);
        return;
    }

    bool is_udp = frame->kind == RAFT_FRAME_DATAGRAM || frame->kind == RAFT_FRAME_UNREACHABLE;
    if (!is_udp && frame->connection < RAFT_FRAME_FIRST_CONNECTION) {
        raft_guest_calls_take(node, frame, data);
        return;
    }

    node->adapter.has_sent = true;
    node->adapter.sent = node->adapter.now;

    if (is_udp) {
        send_datagram(node, frame, data);
    } else if (frame->kind == RAFT_FRAME_OPEN) {
        node->guest->report.has_dialled = true;
        raft_carrier_open(carrier, node->adapter.id, find_receiver(node, frame), frame);
    } else {
        raft_carrier_send(carrier, node->adapter.id, frame, data.data);
    }
}

void raft_guest_take_packet(struct raft_guest_node *node, const struct raft_packet *packet)
{
    struct raft_guest *guest = node->guest;
    struct packet_head head;
    ASSERT(packet->line.text.bytes >= sizeof head);
    memcpy(&head, packet->line.text.data, sizeof head);

    if (head.segments.connection == 0) {
        const struct raft_span data = {(const char *)packet->line.text.data + sizeof head,
                                       head.frame.bytes};
        (void)raft_guest_read_datagram(node, packet->from, false, &head.frame, data);
        head.frame.connection = 0;
        raft_guest_give_frame(node, &head.frame, data.data);
        return;
    }

    /* A stream loses nothing, so all that was sent during a fault arrives at once. That is no
     * flood. */
    if (head.segments.is_held_up) {
        raft_guest_excuse_backlog(guest);
    }
    raft_carrier_receive(guest->servers->carrier, &head.segments);

    if (guest->servers->source == RAFT_GUEST_ETCD) {
        raft_guest_judge(guest);
    }
}
