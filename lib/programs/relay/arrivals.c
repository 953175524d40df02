/* SPDX-License-Identifier: MIT
 *
 * A datagram on a delayed link waits in the relay of its receiver, so it outlives its sender.
 *
 * The program must see the true source, but the sender's socket may be gone, and a copy of it would
 * keep the port open. So the relay binds the sender's port number on a spare address, and names the
 * true address in a control message (ip(7), ipv6(7)). That needs no privilege.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/file.h"
#include "relay/internal.h"

enum { ARRIVALS_MAX = 1024 }; /* from one node */

/* The slot of the receiver is added to these: 127.255.254.1, and 100::1 from the discard-only
 * prefix of RFC 6666, because the loopback has only one IPv6 address. */
enum { SPARE_IPV4 = 0x7ffffe01, SPARE_IPV6_PREFIX = 0x01000000 };

struct raft_relay_arrival {
    struct raft_gate_input input;
    struct raft_relay *relay;
    struct raft_relay_arrival *next;
    struct raft_relay_note note;
    char data[];
};

/* A socket for all interfaces occupies its port number on the spare address too. */
bool raft_relay_can_imitate(const struct raft_shm_port *source, const struct raft_shm_port *to)
{
    return !raft_relay_is_any(source) && raft_relay_is_ipv4(source) == raft_relay_is_ipv4(to);
}

/* Returns a socket with the port number of the source, or -1. */
static int open_spare(const struct raft_relay *relay, const struct raft_shm_port *source)
{
    struct raft_shm_port spare = *source;
    if (raft_relay_is_ipv4(source)) {
        spare.ip.s6_addr32[3] = htonl(SPARE_IPV4 + relay->options.slot);
        return raft_relay_open_socket(&spare);
    }

    spare.ip = (struct in6_addr){
        .s6_addr32 = {htonl(SPARE_IPV6_PREFIX), 0, 0, htonl(1 + relay->options.slot)}};
    int fd = socket(AF_INET6, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (fd >= 0 && (setsockopt(fd, IPPROTO_IP, IP_FREEBIND, &(int){1}, sizeof(int)) != 0 ||
                    raft_relay_bind(fd, &spare) != 0)) {
        raft_file_close(&fd);
    }
    return fd;
}

/* Fills a control message that sets the source address. Returns its size. */
static size_t name_source(const struct raft_shm_port *source, struct cmsghdr *control)
{
    if (raft_relay_is_ipv4(source)) {
        const struct in_pktinfo info = {.ipi_spec_dst.s_addr = source->ip.s6_addr32[3]};
        control->cmsg_len = CMSG_LEN(sizeof info);
        control->cmsg_level = IPPROTO_IP;
        control->cmsg_type = IP_PKTINFO;
        memcpy(CMSG_DATA(control), &info, sizeof info);
        return CMSG_SPACE(sizeof info);
    }

    const struct in6_pktinfo info = {.ipi6_addr = source->ip};
    control->cmsg_len = CMSG_LEN(sizeof info);
    control->cmsg_level = IPPROTO_IPV6;
    control->cmsg_type = IPV6_PKTINFO;
    memcpy(CMSG_DATA(control), &info, sizeof info);
    return CMSG_SPACE(sizeof info);
}

static void send_from_source(struct raft_relay_arrival *arrival)
{
    const struct raft_relay_note *note = &arrival->note;
    int fd = open_spare(arrival->relay, &note->transit.source);
    if (fd < 0) {
        raft_relay_report(arrival->relay, RAFT_RELAY_FULL,
                          "delayed datagrams from n%u are lost: %s", note->from.node,
                          strerror(errno));
        return;
    }

    alignas(struct cmsghdr) char control[CMSG_SPACE(sizeof(struct in6_pktinfo))] = {0};
    struct raft_relay_name name = raft_relay_make_name(fd, &note->from.port);
    const struct msghdr message = {
        .msg_name = &name.any,
        .msg_namelen = name.bytes,
        .msg_iov = &(struct iovec){arrival->data, note->bytes},
        .msg_iovlen = 1,
        .msg_control = control,
        .msg_controllen = name_source(&note->transit.source, (struct cmsghdr *)(void *)control)};
    (void)sendmsg(fd, &message, MSG_DONTWAIT | MSG_NOSIGNAL); /* After an error it is lost. */
    close(fd);
}

static void drop_arrival(struct raft_gate_input *input)
{
    free(input);
}

static void deliver_arrival(struct raft_gate_input *input)
{
    struct raft_relay_arrival *arrival = (struct raft_relay_arrival *)input;
    struct raft_relay *relay = arrival->relay;
    raft_relay_take_copy(relay, &arrival->note,
                         (struct raft_span){arrival->data, arrival->note.bytes});
    send_from_source(arrival);

    free(arrival);
    raft_relay_note_delivered(relay);
}

static void describe_arrival(const struct raft_gate_input *input, struct raft_gate_message *message)
{
    const struct raft_relay_arrival *arrival = (const struct raft_relay_arrival *)input;
    raft_relay_describe("UDP", arrival->note.from.node, arrival->note.bytes, arrival->data,
                        message);
}

void raft_relay_take_arrival(struct raft_relay *relay, const struct raft_relay_note *note,
                             struct raft_span bytes)
{
    static const struct raft_gate_input_ops ops = {deliver_arrival, drop_arrival, describe_arrival};
    struct raft_relay_arrival **end = &relay->arrivals;
    uint32_t count = 0;
    for (; *end != nullptr; end = &(*end)->next) {
        if ((*end)->note.from.slot == note->from.slot) {
            count++;
        }
    }

    if (count >= ARRIVALS_MAX) {
        raft_shm_relay_drop(relay->options.shm, relay->options.slot);
        raft_relay_report(relay, RAFT_RELAY_FULL, "datagrams from n%u are lost: %u wait already",
                          note->from.node, count);
        return;
    }

    /* The bandwidth is applied here, where the streams of the same link share it. */
    raft_time sent = note->transit.sent;
    raft_relay_read_faults(relay);
    if (!raft_relay_queue_datagram(relay, note->from.slot, relay->options.slot, bytes.bytes,
                                   &sent)) {
        return;
    }

    *end = raft_malloc(sizeof **end + bytes.bytes);
    **end = (struct raft_relay_arrival){
        .input = {.ops = &ops, .stream = *end, .can_be_lost = true}, .relay = relay, .note = *note};
    (*end)->note.transit.sent = sent;
    (*end)->note.bytes = bytes.bytes;
    memcpy((*end)->data, bytes.data, bytes.bytes);

    /* The note may be read outside a poll, or after this poll has run the arrivals. */
    raft_relay_poll_at(relay, raft_clock_ns());
}

void raft_relay_run_arrivals(struct raft_relay *relay, bool must_close)
{
    for (struct raft_relay_arrival **at = &relay->arrivals; *at != nullptr;) {
        struct raft_relay_arrival *arrival = *at;
        struct raft_relay_note *note = &arrival->note;
        struct raft_link link = raft_relay_find_link(relay, note->from.slot, relay->options.slot);
        if (link.quality[RAFT_LINK_BANDWIDTH] == 0) { /* It may have been healed. */
            note->transit.sent = MIN(note->transit.sent, relay->now);
        }

        if (!must_close &&
            !raft_relay_is_due(relay, &link, note->transit.sent, note->transit.jitter_draw)) {
            at = &arrival->next;
            continue;
        }

        *at = arrival->next;
        if (must_close || raft_relay_has_cut(relay, note->from.slot, relay->options.slot)) {
            free(arrival);
        } else {
            raft_relay_give(relay, &arrival->input, note->from.node);
        }
    }
}
