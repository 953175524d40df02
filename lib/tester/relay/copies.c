/* SPDX-License-Identifier: MIT
 *
 * A datagram goes from the sender's relay straight to the other program. For a decoder, the
 * receiver's relay gets a copy just before. Copies have their own sockets, so they never take the
 * room of other notes; if the receiver does not read, they are lost.
 */
#include <errno.h>

#include "base/file.h"
#include "relay/internal.h"

static bool wants_copies(const struct raft_relay *relay)
{
    return relay->options.decoder != NULL && relay->options.decoder->datagram != NULL;
}

void raft_relay_show_datagram(struct raft_relay *relay, const struct raft_relay_target *to,
                              uint64_t id, struct raft_span bytes)
{
    if (wants_copies(relay)) {
        raft_relay_read_notes(relay); /* It may answer a datagram whose copy still waits. */
        relay->options.decoder->datagram(&(struct raft_relay_copy){
            .id = id, .peer = to->node, .port = to->port.port, .is_sent = true, .bytes = bytes});
    }
}

void raft_relay_send_copy(struct raft_relay *relay, const struct raft_relay_target *to, uint64_t id,
                          struct iovec bytes)
{
    struct raft_relay_note note = {.kind = RAFT_RELAY_COPY,
                                   .from = {to->port, relay->options.self, relay->options.slot},
                                   .id = id};
    struct iovec parts[] = {{&note, sizeof note}, bytes};
    const struct msghdr message = {.msg_iov = parts, .msg_iovlen = 2};
    int *fd = &relay->copies[to->slot];

    /* EAGAIN means that the receiver does not read: the copy is lost, and the socket stays. */
    if (!wants_copies(relay) ||
        (*fd >= 0 && (sendmsg(*fd, &message, MSG_NOSIGNAL) > 0 || errno == EAGAIN))) {
        return;
    }

    raft_file_close(fd); /* The other relay may be a new one. */
    *fd = raft_relay_connect_peer(relay, to->node);
    if (*fd >= 0) {
        (void)sendmsg(*fd, &message, MSG_NOSIGNAL); /* Only the copy is lost. */
    }
}

void raft_relay_take_copy(struct raft_relay *relay, const struct raft_relay_note *note,
                          struct raft_span bytes)
{
    if (wants_copies(relay)) {
        relay->options.decoder->datagram(&(struct raft_relay_copy){
            .id = note->id, .peer = note->from.node, .port = note->from.port.port, .bytes = bytes});
    }
}
