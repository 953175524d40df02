/* SPDX-License-Identifier: MIT
 *
 * A decoded message normally wakes two processes: the relay of its sender, which reads it, and the
 * relay of its receiver, which writes it to the program. While no fault, freeze, breakpoint or
 * trace needs the second one, the first takes a "shortcut": it writes the message to the other
 * program itself, and leaves a "report" in the "inbox" of the other relay.
 *
 * The report is queued before the message is written, and a relay reads its inbox before it decodes
 * anything else. So its decoder knows a message before it sees the program's reaction. If the inbox
 * is full, messages take the normal way again, and wait there for the decoder.
 *
 * A shortcut must not overtake a message, nor land inside one that is partly written. So the
 * sender may use it only after the receiver has "confirmed" that it has written the sender's
 * newest message. Each message that takes the normal way ends that permission.
 *
 * Only the relay that has opened a connection offers a shortcut (dial.c).
 */
#include <linux/sock_diag.h>
#include <sys/epoll.h>
#include <sys/ioctl.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/file.h"
#include "base/quota.h"
#include "relay/streams.h"
#include "shm/gate.h"
#include "shm/messages.h"

/* A report wakes the relay at once. After a burst, the relay only looks for reports once in LOOK_NS
 * until they stop. The replies of a busy program wake it anyway, so its own timer is slower. */
enum { WAKE_BURST = 16, LOOK_NS = 10000000, TIMER_NS = 50000000 };

/* Returns whether nothing needs to see or to hold a message between the two relays. */
static bool is_undisturbed(struct raft_relay_connection *connection)
{
    struct raft_relay *relay = connection->relay;
    const struct raft_shm *shm = relay->options.shm;
    uint32_t own = relay->options.slot;
    uint32_t other = connection->peer.slot;

    raft_relay_read_faults(relay);
    if (connection->is_reset || raft_relay_find_faults(connection) != 0 ||
        relay->topology.count > 0) {
        return false;
    }

    if (!raft_shm_has_power(shm, own) || !raft_shm_has_power(shm, other)) {
        return false;
    }

    (void)raft_shm_breaks_read(shm, &relay->inbox.breaks_epoch, &relay->inbox.breaks);
    if (relay->inbox.breaks.points != 0) {
        return false;
    }

    if (raft_shm_is_gated(shm, own) || raft_shm_is_gated(shm, other)) {
        return false;
    }

    /* A trace shows when each message has arrived, and a report may be read later. */
    return !raft_shm_messages_wanted(shm);
}

/* Returns whether the kernel has room for all these bytes. It counts its own overhead too, and the
 * other relay may write at the same time, so most of the buffer must stay free. */
static bool has_room(int fd, size_t bytes)
{
    uint32_t memory[SK_MEMINFO_VARS];
    if (getsockopt(fd, SOL_SOCKET, SO_MEMINFO, memory, &(socklen_t){sizeof memory}) != 0) {
        return false;
    }

    return memory[SK_MEMINFO_WMEM_QUEUED] + bytes <= memory[SK_MEMINFO_SNDBUF] / 4;
}

/* If memory is short, the kernel may still take only a part. The stream cannot go on after that. */
static bool write_whole(int fd, struct raft_span bytes)
{
    ssize_t sent = send(fd, bytes.data, bytes.bytes, MSG_DONTWAIT | MSG_NOSIGNAL);
    if (sent > 0 && (size_t)sent < bytes.bytes) {
        raft_relay_send_reset(fd);
    }
    return sent == (ssize_t)bytes.bytes;
}

/* -- the sender -------------------------------------------------------------------------------- */

/* What waits for a paused node must meet the faults of the time at which it is resumed. */
static bool is_paused(const struct raft_relay_connection *connection)
{
    struct raft_shm_service service;
    return raft_shm_service_read(connection->relay->options.shm, connection->peer.slot, &service) &&
           service.process == RAFT_SHM_PROCESS_PAUSED;
}

static bool try_shortcut(struct raft_relay_connection *connection, struct raft_span bytes,
                         struct raft_span report)
{
    const struct raft_relay_shortcut *shortcut = &connection->shortcut;
    if (!shortcut->is_open || report.bytes > sizeof connection->relay->inbox.report) {
        return false;
    }

    if (!is_undisturbed(connection) || is_paused(connection)) {
        return false;
    }

    if (!has_room(shortcut->program, bytes.bytes)) {
        return false;
    }

    if (send(shortcut->inbox, report.data, report.bytes, MSG_DONTWAIT | MSG_NOSIGNAL) < 0) {
        return false;
    }

    /* If this fails, the message is lost, as when the other relay writes to a closed socket. */
    (void)write_whole(shortcut->program, bytes);
    return true;
}

bool raft_relay_take_shortcut(struct raft_relay_connection *connection, uint64_t number,
                              struct raft_span bytes, struct raft_span report)
{
    if (try_shortcut(connection, bytes, report)) {
        return true;
    }

    raft_relay_close_shortcut(connection, number);
    return false;
}

void raft_relay_close_shortcut(struct raft_relay_connection *connection, uint64_t number)
{
    connection->shortcut.is_open = false;
    connection->shortcut.awaited = number;
}

void raft_relay_take_confirmation(struct raft_relay *relay, const struct raft_relay_note *note)
{
    struct raft_relay_connection *connection = raft_relay_find_known(relay, note->id);
    if (connection == nullptr || connection->shortcut.inbox < 0) {
        return;
    }

    if (note->confirmed == connection->shortcut.awaited) {
        connection->shortcut.is_open = true;
    }
}

/* -- the receiver ------------------------------------------------------------------------------ */

static void confirm(struct raft_relay_connection *connection, uint64_t number)
{
    if (!connection->shortcut.is_offered || connection->local.output_bytes > 0) {
        return;
    }

    if (!is_undisturbed(connection) || !has_room(connection->local.watch.fd, 0)) {
        return;
    }

    /* Notes also hand over connections, and must have room for that. */
    if (!raft_relay_can_send(connection->relay, &connection->peer)) {
        return;
    }

    const struct raft_relay_note note = {
        .kind = RAFT_RELAY_CONFIRMATION, .id = connection->id, .confirmed = number};
    if (raft_relay_send_note(connection->relay, &connection->peer, note, nullptr, 0)) {
        connection->shortcut.confirmed = number;
    }
}

bool raft_relay_deliver(struct raft_relay_connection *connection, uint64_t number,
                        struct raft_span bytes)
{
    /* This message was delayed or repeated, and its sender may be using the shortcut again. */
    if (number <= connection->shortcut.confirmed) {
        int fd = connection->local.watch.fd;
        return has_room(fd, bytes.bytes) && write_whole(fd, bytes);
    }

    connection->shortcut.confirmed = 0;
    if (!raft_relay_answer(connection, bytes)) {
        return false;
    }

    confirm(connection, number);
    return true;
}

void raft_relay_read_reports(struct raft_relay *relay)
{
    struct raft_relay_inbox *inbox = &relay->inbox;
    int waiting = 0;
    if (inbox->watch.fd < 0 || ioctl(inbox->watch.fd, FIONREAD, &waiting) != 0) {
        return;
    }

    /* Reports that arrive meanwhile are left for the next call, so that this one ends. */
    while (waiting > 0) {
        ssize_t got = recv(inbox->watch.fd, inbox->report, sizeof inbox->report, MSG_DONTWAIT);
        if (got <= 0) {
            return;
        }

        waiting -= (int)got;
        inbox->has_read = true;
        relay->options.decoder->reported((struct raft_span){inbox->report, (size_t)got});
    }
}

static void wake_on_next_report(struct raft_relay *relay)
{
    struct raft_relay_inbox *inbox = &relay->inbox;
    struct epoll_event event = {.events = EPOLLIN | EPOLLONESHOT, .data.ptr = &inbox->watch};
    int failed = epoll_ctl(relay->epoll, EPOLL_CTL_MOD, inbox->watch.fd, &event);
    ASSERT(failed == 0);
    inbox->look_at = 0;
}

static void on_report(struct raft_relay *relay, struct raft_relay_watch *, uint32_t)
{
    raft_relay_read_reports(relay);

    uint64_t now = raft_clock_ns();
    if (raft_quota_take(&relay->inbox.used_until, now, WAKE_BURST, LOOK_NS)) {
        wake_on_next_report(relay);
    } else {
        relay->inbox.look_at = now + LOOK_NS;
    }
}

void raft_relay_run_inbox(struct raft_relay *relay)
{
    struct raft_relay_inbox *inbox = &relay->inbox;
    if (inbox->look_at == 0) {
        return;
    }

    uint64_t now = raft_clock_ns();
    if (now >= inbox->look_at) {
        raft_relay_read_reports(relay);
        if (!inbox->has_read) {
            wake_on_next_report(relay);
            return;
        }

        inbox->has_read = false;
        inbox->look_at = now + LOOK_NS;
    }

    raft_relay_wake_in(relay, TIMER_NS);
}

void raft_relay_open_inbox(struct raft_relay *relay)
{
    struct raft_relay_inbox *inbox = &relay->inbox;
    const struct raft_relay_decoder *decoder = relay->options.decoder;
    inbox->watch = (struct raft_relay_watch){on_report, -1};
    inbox->sender = -1;
    raft_breaks_init(&inbox->breaks);

    if (decoder == nullptr || decoder->reported == nullptr) {
        return;
    }

    /* Without an inbox, this relay offers no shortcuts. */
    int pair[2];
    if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, pair) != 0) {
        return;
    }

    inbox->watch.fd = pair[0];
    inbox->sender = pair[1];
    raft_relay_watch(relay, &inbox->watch, EPOLLIN | EPOLLONESHOT);
}

void raft_relay_end_shortcut(struct raft_relay_connection *connection)
{
    /* The other relay has this socket too, so close() alone would not end the connection. */
    if (connection->shortcut.is_offered) {
        (void)shutdown(connection->local.watch.fd, SHUT_RDWR);
    }

    raft_file_close(&connection->shortcut.program);
    raft_file_close(&connection->shortcut.inbox);
}
