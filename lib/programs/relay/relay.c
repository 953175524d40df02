/* SPDX-License-Identifier: MIT
 *
 * Opens, polls and closes a relay, and has the functions that its other files share. The gate
 * (gate/gate.h) holds the inputs of a frozen node until the user passes them.
 */
#include "relay/relay.h"

#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/param.h>
#include <sys/signalfd.h>
#include <sys/timerfd.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/file.h"
#include "base/process.h"
#include "base/text.h"
#include "base/units.h"
#include "relay/internal.h"

enum { EVENTS_MAX = 64, CHECK_MS = 1000 };

static void on_timer(struct raft_relay *relay, struct raft_relay_watch *, uint32_t)
{
    relay->timer_at = UINT64_MAX; /* Forces a timerfd_settime(), which clears the event. */
}

static void on_resumed(struct raft_relay *relay, struct raft_relay_watch *watch, uint32_t)
{
    struct signalfd_siginfo signal;
    relay->was_paused |= read(watch->fd, &signal, sizeof signal) > 0;
}

static void on_outer(struct raft_relay *relay, struct raft_relay_watch *, uint32_t)
{
    relay->outer->was_paused |= relay->was_paused;
    (void)raft_relay_poll(relay->outer); /* It has no calls and no caller of its own. */
}

struct raft_relay *raft_relay_find_outer(struct raft_relay *relay, const struct raft_shm_port *port)
{
    if (relay->options.open_outer == nullptr || raft_relay_find_owner(relay, port).node != 0) {
        return nullptr;
    }

    if (relay->outer == nullptr) {
        relay->outer = relay->options.open_outer();
        if (relay->outer == nullptr) {
            return nullptr;
        }

        relay->outer_ready = (struct raft_relay_watch){on_outer, raft_relay_fd(relay->outer)};
        raft_relay_watch(relay, &relay->outer_ready, EPOLLIN);
    }

    return raft_relay_find_planned(relay->outer, port).node != 0 ? relay->outer : nullptr;
}

enum raft_error raft_relay_open(const struct raft_relay_options *options, int calls,
                                struct raft_relay **opened)
{
    struct raft_relay *relay = raft_calloc(1, sizeof *relay);
    relay->options = *options;
    relay->id = raft_random_system() >> 1; /* Connections and datagrams count up from here. */

    relay->timer_at = UINT64_MAX;
    relay->listeners[0] = relay->listeners[1] = -1;
    for (uint32_t i = 0; i < RAFT_NODES_MAX; i++) {
        relay->to[i].fd = relay->copies[i] = -1;
    }
    for (uint32_t i = 0; i < RAFT_RELAY_FROM_MAX; i++) {
        relay->from[i].fd = -1;
    }

    raft_faults_init(&relay->faults);
    raft_random_seed(&relay->random, options->seed);

    relay->epoll = epoll_create1(EPOLL_CLOEXEC);
    relay->calls = (struct raft_relay_watch){raft_relay_take_calls, calls};
    relay->timer = (struct raft_relay_watch){
        on_timer, timerfd_create(CLOCK_MONOTONIC, TFD_CLOEXEC | TFD_NONBLOCK)};
    if (calls >= 0) {
        raft_relay_watch(relay, &relay->calls, EPOLLIN);
    }
    raft_relay_watch(relay, &relay->timer, EPOLLIN);
    relay->acceptor.fd = -1;
    relay->accounts = -1;
    raft_relay_open_inbox(relay);

    /* A client passes SIGCONT on to its program, and calls raft_relay_resume() instead. */
    relay->resumed = (struct raft_relay_watch){on_resumed, -1};
    if (!options->is_client) {
        relay->resumed.fd = raft_process_catch((const int[]){SIGCONT, 0}, nullptr);
        raft_relay_watch(relay, &relay->resumed, EPOLLIN);
    }

    raft_relay_resume(relay);
    *opened = relay;
    return options->is_client || raft_relay_listen(relay) ? RAFT_OK : RAFT_EXISTS;
}

void raft_relay_set_gate(struct raft_relay *relay, struct raft_gate *gate)
{
    struct raft_gate *former = relay->gate;
    relay->gate = gate;
    if (former != nullptr) {
        raft_gate_drop_stream(former, nullptr);
    }
}

static void close_relay(struct raft_relay *relay)
{

    ASSERT(relay->gate == nullptr);
    raft_relay_pause(relay);
    raft_relay_close_entrances(relay);
    raft_relay_run_attempts(relay, true);
    raft_relay_run_streams(relay, true);
    raft_relay_run_arrivals(relay, true);
    raft_relay_run_refusals(relay, true);
    raft_relay_release_ports(relay, true);

    for (uint32_t i = 0; i < RAFT_NODES_MAX; i++) {
        raft_relay_drop_datagrams(relay, i);
        raft_file_close(&relay->to[i].fd);
        raft_file_close(&relay->copies[i]);
    }
    for (uint32_t i = 0; i < RAFT_RELAY_FROM_MAX; i++) {
        raft_file_close(&relay->from[i].fd);
    }
    int *fds[] = {&relay->listeners[0], &relay->listeners[1],   &relay->calls.fd,
                  &relay->timer.fd,     &relay->acceptor.fd,    &relay->resumed.fd,
                  &relay->epoll,        &relay->inbox.watch.fd, &relay->inbox.sender};
    for (size_t i = 0; i < sizeof fds / sizeof fds[0]; i++) {
        raft_file_close(fds[i]);
    }

    free(relay);
}

void raft_relay_close(struct raft_relay **closed)
{
    struct raft_relay *relay = *closed;
    if (relay == nullptr) {
        return;
    }

    if (relay->outer != nullptr) {
        close_relay(relay->outer);
    }

    close_relay(relay);
    *closed = nullptr;
}

int raft_relay_fd(const struct raft_relay *relay)
{
    return relay->epoll;
}

/* Only moves the timer earlier. An early poll costs less than setting the timer in each poll. */
void raft_relay_poll_at(struct raft_relay *relay, uint64_t at)
{
    const struct itimerspec time = {
        .it_value = {.tv_sec = (time_t)(at / NS_PER_S), .tv_nsec = (long)(at % NS_PER_S)}};
    if (at < relay->timer_at) {
        relay->timer_at = at;
        int failed = timerfd_settime(relay->timer.fd, TFD_TIMER_ABSTIME, &time, nullptr);
        ASSERT(failed == 0);
    }
}

/* Applies the faults, and passes on what they allow. */
static void run_traffic(struct raft_relay *relay)
{
    uint64_t began_ns = raft_clock_ns();
    raft_relay_run_entrances(relay);
    raft_relay_run_attempts(relay, false);
    raft_relay_run_streams(relay, false);
    raft_relay_run_inbox(relay);
    raft_relay_run_datagrams(relay);
    raft_relay_run_arrivals(relay, false);
    raft_relay_run_refusals(relay, false);

    /* A command that makes a cut waits for this, even if the client has no connection. */
    if (relay->options.drops_packets) {
        raft_shm_faults_confirm(relay->options.shm, began_ns);
        raft_relay_wake_in(relay, RAFT_RELAY_HEAL_NS);
    }
}

uint32_t raft_relay_poll(struct raft_relay *relay)
{
    struct epoll_event events[EVENTS_MAX];
    relay->is_polling = true;
    relay->found = 0;
    relay->wake_ns = (uint64_t)CHECK_MS * NS_PER_MS;

    int count = epoll_wait(relay->epoll, events, EVENTS_MAX, 0);

    /* SIGCONT comes after the input that has arrived during the pause, but decides its age. */
    for (int i = 0; i < count; i++) {
        relay->was_paused |= events[i].data.ptr == &relay->resumed;
    }

    for (int i = 0; i < count; i++) {
        struct raft_relay_watch *watch = events[i].data.ptr;
        if (watch != nullptr) {
            watch->ready(relay, watch, events[i].events);
        } else { /* a descriptor that the caller has added to the epoll set */
            relay->found |= RAFT_RELAY_CALLER_READY;
        }
    }

    run_traffic(relay);

    /* The relay does not see close(), so it looks for closed ports from time to time. */
    if (raft_clock_ms() >= relay->checked + CHECK_MS) {
        relay->checked = raft_clock_ms();
        raft_relay_release_ports(relay, false);
    }

    raft_relay_poll_at(relay, raft_clock_ns() + relay->wake_ns);
    relay->polled = relay->now;
    relay->was_paused = false;
    relay->is_polling = false;
    return relay->found;
}

void raft_relay_pause(const struct raft_relay *relay)
{
    if (relay->options.drops_packets) {
        raft_shm_faults_unsubscribe(relay->options.shm);
    }
}

void raft_relay_resume(struct raft_relay *relay)
{
    relay->was_paused = relay->polled != 0; /* It is also called when the relay is opened. */
    if (relay->options.drops_packets) {
        raft_shm_faults_subscribe(relay->options.shm);
    }
}

struct raft_relay_backlog raft_relay_flush(struct raft_relay *relay)
{
    raft_relay_unwatch(relay, &relay->calls); /* Without a program it is always ready. */
    (void)raft_relay_poll(relay);
    return raft_relay_find_backlog(relay);
}

uint32_t raft_relay_count_ports(const struct raft_relay *relay)
{
    return relay->ports_count;
}

void raft_relay_watch(const struct raft_relay *relay, struct raft_relay_watch *watch,
                      uint32_t events)
{
    struct epoll_event event = {.events = events, .data.ptr = watch};
    int failed = epoll_ctl(relay->epoll, EPOLL_CTL_ADD, watch->fd, &event);
    ASSERT(failed == 0);
}

void raft_relay_unwatch(const struct raft_relay *relay, struct raft_relay_watch *watch)
{
    if (watch->fd >= 0) { /* close() does not remove it while a copy of it is open. */
        epoll_ctl(relay->epoll, EPOLL_CTL_DEL, watch->fd, nullptr);
    }
    raft_file_close(&watch->fd);
}

void raft_relay_report(struct raft_relay *relay, enum raft_relay_report kind, const char *format,
                       ...)
{
    /* Refused data fails a test, and a proxy may serve several tests. */
    if ((relay->reported >> kind & 1) != 0 && kind != RAFT_RELAY_UNKNOWN_USER) {
        return;
    }

    char text[RAFT_SHM_DETAIL];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);

    relay->reported |= 1U << kind;
    relay->options.report(kind, text);
}

void raft_relay_read_faults(struct raft_relay *relay)
{
    const struct raft_shm *shm = relay->options.shm;
    uint64_t former = relay->faults_epoch;
    relay->now = raft_shm_now(shm);
    if (raft_shm_faults_read(shm, &relay->faults_epoch, &relay->faults)) {
        raft_shm_topology_read(shm, &relay->topology);
        raft_relay_follow_faults(relay, raft_shm_has_reset(shm, former));
    }
}

/* A fault that only shapes the link, such as a delay, is no cut. */
bool raft_relay_has_cut(const struct raft_relay *relay, uint32_t from, uint32_t to)
{
    return (raft_faults_on_link(&relay->faults, relay->now, from, to) & ~relay->faults.shaping) !=
           0;
}

/* What has come during a pause has spent its delay in the socket. A Unix stream has no timestamps,
 * so all of it counts as sent when the pause began. */
raft_time raft_relay_find_send_time(const struct raft_relay *relay)
{
    bool is_old = relay->was_paused && relay->polled != 0;
    return is_old ? relay->polled : raft_shm_now(relay->options.shm);
}

bool raft_relay_is_cut(struct raft_relay *relay, uint32_t from, uint32_t to)
{
    const struct raft_shm *shm = relay->options.shm;
    raft_relay_read_faults(relay);

    /* A node without power is cut off from all others. */
    return raft_relay_has_cut(relay, from, to) || !raft_shm_has_power(shm, from) ||
           !raft_shm_has_power(shm, to);
}

struct raft_link raft_relay_find_link(const struct raft_relay *relay, uint32_t from, uint32_t to)
{
    const struct raft_link normal = raft_topology_between(&relay->topology, from, to);
    struct raft_link link = raft_faults_combine(
        &relay->faults, raft_faults_on_link(&relay->faults, relay->now, from, to));
    raft_link_combine(&link, &normal);
    return link;
}

bool raft_relay_is_due(struct raft_relay *relay, const struct raft_link *link, raft_time sent,
                       uint64_t jitter_draw)
{
    raft_time due = sent + raft_link_delay(link, jitter_draw);
    if (relay->now >= due) {
        return true;
    }

    raft_relay_wake_in(relay, RAFT_RELAY_HEAL_NS); /* The fault may be healed before that. */
    raft_relay_wake_in(relay, raft_shm_real_until(relay->options.shm, due));
    return false;
}

struct raft_link_queue *raft_relay_find_queue(struct raft_relay *relay, uint32_t from, uint32_t to)
{
    const struct raft_relay_options *options = &relay->options;
    struct raft_link_queue *queue =
        from == options->slot ? &relay->queues_to[to] : &relay->queues_from[from];

    /* Another process of this client may have used the link since. */
    if (options->is_client) {
        const struct raft_link_queue shared =
            raft_shm_client_read_queue(options->shm, options->slot, from, to);
        *queue = shared.empty_ns > queue->empty_ns ? shared : *queue;
    }
    return queue;
}

bool raft_relay_queue_datagram(struct raft_relay *relay, uint32_t from, uint32_t to, size_t bytes,
                               raft_time *sent)
{
    const struct raft_link link = raft_relay_find_link(relay, from, to);
    if (link.quality[RAFT_LINK_BANDWIDTH] == 0) {
        return true;
    }

    raft_time wait;
    if (!raft_link_queue_datagram(raft_relay_find_queue(relay, from, to), &link, *sent, bytes,
                                  &wait)) {
        raft_shm_relay_drop(relay->options.shm, relay->options.slot);
        return false;
    }

    *sent += wait;
    return true;
}

void raft_relay_wake_in(struct raft_relay *relay, uint64_t ns)
{
    relay->wake_ns = MIN(relay->wake_ns, ns);
}

void raft_relay_note_contact(struct raft_relay *relay, const struct raft_relay_target *to,
                             enum raft_shm_contact_kind kind)
{
    struct raft_shm_contact *noted = &relay->contacts.with[to->slot][kind];

    /* Another process of this client may just have published a newer fault, which this write would
     * hide. So the write is repeated if the faults have changed meanwhile. */
    while (noted->node != to->node || noted->next_fault != (uint32_t)relay->faults.next_id) {
        *noted = (struct raft_shm_contact){to->node, (uint32_t)relay->faults.next_id};
        raft_shm_client_note_contact(relay->options.shm, relay->options.slot, to->slot, kind,
                                     *noted);
        raft_relay_read_faults(relay);
    }
}

void raft_relay_give(struct raft_relay *relay, struct raft_gate_input *input, raft_id peer)
{
    input->kind = RAFT_GATE_MESSAGE;
    input->has_point = true; /* A breakpoint can stop at it, and match its peer. */
    input->number = peer;

    if (relay->gate != nullptr) {
        (void)raft_gate_give(relay->gate, input); /* It is delivered now or later. */
    } else {
        input->ops->deliver(input);
    }
}

void raft_relay_describe(const char *what, raft_id peer, size_t bytes, const char *data,
                         struct raft_gate_message *message)
{
    char preview[RAFT_RELAY_PREVIEW_BYTES];
    const struct raft_span first = {data, bytes < sizeof preview ? bytes : sizeof preview};
    raft_text_escape(first, preview, sizeof preview);

    message->peer = peer;
    message->type = RAFT_BREAK_OTHER;
    message->content_at =
        (uint32_t)snprintf(message->text, sizeof message->text, "%s from n%u: ", what, peer);
    raft_text_append(message->text, sizeof message->text, "%zu byte%s%s%s", bytes,
                     raft_plural(bytes), bytes > 0 ? ", " : "", preview);
}

void raft_relay_note_delivered(struct raft_relay *relay)
{
    /* The callback may poll the relay, so it is not called from within a poll. */
    if (!relay->is_polling && relay->gate != nullptr && raft_gate_is_closed(relay->gate)) {
        relay->options.stepped();
    }
}
