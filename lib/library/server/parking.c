/* SPDX-License-Identifier: MIT
 *
 * Stops and continues the node when a user freezes and thaws it. A freeze has three steps:
 *
 * 1. raftctl or a breakpoint asks for it in the status table (raft_shm_is_gated).
 * 2. The server closes the node's gate. All inputs are held there (gate/gate.h).
 * 3. When its writes are done too, the node is "parked". It publishes that; raftctl waits for it.
 */
#include <signal.h>
#include <stdio.h>
#include <time.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/process.h"
#include "faults/disks.h"
#include "server/http/http.h"
#include "server/internal.h"
#include "shm/event_text.h"

/* A stopped node reads the table this often, because the process that thaws it may be killed before
 * it sends SIGUSR1. */
#define PARKED_SLEEP_NS UINT64_C(1000000000)

static bool must_stop(const struct raft_server *server)
{
    return raft_shm_is_gated(server->options.shm, server->options.slot);
}

static void close_gate(struct raft_server *server)
{
    /* A follower postpones applying while it writes, and no step would continue that work. */
    if (!raft_gate_is_closed(server->gate) && raft_node_is_busy(server->node)) {
        raft_node_work(server->node);
    }

    raft_gate_close(server->gate);
}

void raft_parking_begin(struct raft_server *server)
{
    struct raft_server_parking *parking = &server->parking;
    (void)raft_shm_breaks_read(server->options.shm, &parking->breaks_epoch, &parking->breaks);
    if (must_stop(server)) {
        close_gate(server);
    } else if (raft_gate_is_closed(server->gate)) {
        raft_http_prune(server->http);
        raft_gate_open(server->gate);
    }
}

bool raft_parking_may_hold(struct raft_server *server)
{
    struct raft_server_parking *parking = &server->parking;
    (void)raft_shm_breaks_read(server->options.shm, &parking->breaks_epoch, &parking->breaks);
    return parking->breaks.points != 0 || must_stop(server) || raft_gate_is_closed(server->gate);
}

void raft_parking_run_timers(struct raft_server *server)
{
    raft_time due = raft_node_timer(server->node);
    if (server->now >= due) {
        raft_gate_run_timers(server->gate, due);
    } else if (raft_node_is_busy(server->node) && !raft_gate_is_closed(server->gate)) {
        raft_node_work(server->node);
    }
}

/* Reports that the gate has lost messages. Reports it again only after the gate has been empty. */
static void report_lost(struct raft_server *server, uint32_t held, uint64_t lost)
{
    struct raft_server_parking *parking = &server->parking;
    struct raft_shm_event event = {.type = RAFT_SHM_EVENT_FREEZE,
                                   .freeze.state = RAFT_SHM_OVERFLOW};

    if (held == 0) {
        parking->is_loss_reported = false;
    }

    if (lost > server->publisher.record.held_lost && !parking->is_loss_reported) {
        parking->is_loss_reported = true;
        (void)snprintf(event.text, sizeof event.text,
                       "messages are lost: %u wait already, and at most %u or %u MiB can", held,
                       RAFT_GATE_HELD_MAX, RAFT_GATE_BYTES_MAX >> 20);
        (void)raft_server_publish_event(&server->publisher, &event);
    }
}

/* Publishes for which freeze (its epoch) the node is parked, and how many inputs are held. Reads
 * the epoch first, so that it never confirms a later freeze than the one that it has seen. */
static void publish_parked(struct raft_server *server, bool is_closed)
{
    struct raft_server_parking *parking = &server->parking;
    struct raft_shm_node *record = &server->publisher.record;
    uint64_t epoch = raft_shm_gate_epoch(server->options.shm);
    struct raft_gate_counts counts;

    /* The node is parked if its gate is closed, the freeze still holds, and the log's thread has
     * finished its work. On a held disk that work cannot finish, so it is not awaited. */
    bool is_parked = is_closed && must_stop(server) &&
                     (raft_server_log_work(server->log_thread) != RAFT_SERVER_WORKS ||
                      raft_faults_hold_disk(&server->faults, server->now, server->options.slot));

    if (is_closed != parking->was_closed) {
        parking->was_closed = is_closed;
        raft_http_freeze(server->http, is_closed);
        if (is_closed) {
            raft_shm_note_stop(server->options.shm, server->options.slot, raft_clock_ns());
        }
    }

    raft_gate_count(server->gate, &counts);
    uint32_t out = counts.waiting[RAFT_GATE_OUTGOING];
    uint32_t in = counts.waiting[RAFT_GATE_MESSAGE];
    report_lost(server, in + out, counts.lost);
    in += counts.waiting[RAFT_GATE_OUTCOME] + counts.waiting[RAFT_GATE_REQUEST];
    if (!is_parked) {
        epoch = 0; /* 0 = not parked */
    }

    if (record->parked != epoch || record->held_in != in || record->held_out != out ||
        record->held_lost != counts.lost) {
        record->parked = epoch;
        record->held_in = in;
        record->held_out = out;
        record->held_lost = counts.lost;
        server->publisher.is_dirty = true;
    }
}

uint64_t raft_parking_end(struct raft_server *server)
{
    raft_time delay_ends = raft_gate_run(server->gate);
    raft_time deadline = raft_node_deadline(server->node);
    bool is_closed = raft_gate_is_closed(server->gate);
    publish_parked(server, is_closed);

    if (!is_closed) {
        return raft_shm_real_until(server->options.shm,
                                   delay_ends < deadline ? delay_ends : deadline);
    }

    return must_stop(server) ? PARKED_SLEEP_NS : 0; /* 0: it was thawed during this turn */
}

/* -- breakpoints --------------------------------------------------------------------------------*/

static uint64_t read_boottime(void *)
{
    return raft_clock_read(CLOCK_BOOTTIME);
}

static uint64_t count_hit(void *context, uint32_t position)
{
    const struct raft_server *server = context;
    return raft_shm_break_hit(server->options.shm, position);
}

/* Makes the other nodes look at the gate. A node that is still starting does so by itself, and may
 * not handle the signal yet. */
static void signal_others(const struct raft_server *server)
{
    struct raft_shm_service service;
    for (uint32_t slot = 0; slot < RAFT_NODES_MAX; slot++) {
        if (slot == server->options.slot ||
            !raft_shm_service_read(server->options.shm, slot, &service) ||
            (service.process != RAFT_SHM_PROCESS_UP &&
             service.process != RAFT_SHM_PROCESS_PAUSED)) {
            continue;
        }

        int process = raft_process_find(service.pid, service.start_ticks);
        if (process >= 0) {
            (void)raft_process_signal(process, SIGUSR1); /* It may have ended. */
            (void)close(process);
        }
    }
}

/* Publishes the hit of a breakpoint, and freezes the cluster or kills this node if it says so. The
 * clock stops first, so that all nodes stop at the same cluster time. */
static void note_hit(void *context, const struct raft_hit *hit)
{
    struct raft_server *server = context;
    const struct raft_shm_event event = raft_shm_event_of_hit(hit);

    if (hit->action == RAFT_BREAK_FREEZE) {
        (void)raft_shm_freeze(server->options.shm); /* It may be frozen already. */
        signal_others(server);
    }

    (void)raft_server_publish_event(&server->publisher, &event);

    if (hit->action == RAFT_BREAK_KILL) {
        server->publisher.record.exit_reason = RAFT_SHM_KILLED_BY_BREAK;
        raft_shm_node_write(server->options.shm, server->options.slot, &server->publisher.record);
        (void)kill(getpid(), SIGKILL); /* cannot fail */
    }
}

void raft_server_gate_create(struct raft_server *server, struct raft_node_ports *ports)
{
    struct raft_server_parking *parking = &server->parking;
    const struct raft_gate_options options = {.self = server->options.node.core.id,
                                              .now = &server->now,
                                              .breaks = &parking->breaks,
                                              .context = server,
                                              .count = count_hit,
                                              .hit = note_hit,
                                              .clock = read_boottime};

    raft_breaks_init(&parking->breaks);
    (void)raft_shm_breaks_read(server->options.shm, &parking->breaks_epoch, &parking->breaks);

    server->gate = raft_gate_create(&options);
    raft_gate_wrap(server->gate, ports);
}
