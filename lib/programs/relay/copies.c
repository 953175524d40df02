/* SPDX-License-Identifier: MIT
 *
 * A datagram goes from the sender's relay straight to the other program. For a decoder, the
 * receiver's relay gets a copy just before. Copies have their own sockets, so they never take the
 * room of other notes; if the receiver does not read, they are lost. Delayed datagrams (arrivals.c)
 * use these sockets too.
 */
#include <errno.h>

#include "base/file.h"
#include "relay/internal.h"

static bool wants_copies(const struct raft_relay *relay)
{
    return relay->options.decoder != nullptr && relay->options.decoder->datagram != nullptr;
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

bool raft_relay_send_bytes(struct raft_relay *relay, const struct raft_relay_target *to,
                           struct raft_relay_note note, struct iovec bytes)
{
    note.from = (struct raft_relay_target){to->port, relay->options.self, relay->options.slot};
    struct iovec parts[] = {{&note, sizeof note}, bytes};
    const struct msghdr message = {.msg_iov = parts, .msg_iovlen = 2};
    int *fd = &relay->copies[to->slot];
    if (*fd >= 0 && sendmsg(*fd, &message, MSG_NOSIGNAL) > 0) {
        return true;
    }

    /* EAGAIN means that the receiver does not read: the bytes are lost, and the socket stays. */
    if (*fd >= 0 && errno == EAGAIN) {
        return false;
    }

    raft_file_close(fd); /* The other relay may be a new one. */
    *fd = raft_relay_connect_peer(relay, to->node);
    return *fd >= 0 && sendmsg(*fd, &message, MSG_NOSIGNAL) > 0;
}

void raft_relay_send_copy(struct raft_relay *relay, const struct raft_relay_target *to, uint64_t id,
                          struct iovec bytes)
{
    if (wants_copies(relay)) { /* After an error only the copy is lost. */
        const struct raft_relay_note note = {.kind = RAFT_RELAY_COPY, .id = id};
        (void)raft_relay_send_bytes(relay, to, note, bytes);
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
