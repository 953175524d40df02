/* SPDX-License-Identifier: MIT */
/* The supervisor's start, main loop and end. The loop waits for descriptors and deadlines. A
 * "successor" replaces a supervisor that has died, and "adopts" the nodes that still run. */
#include "supervisor/supervisor.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/inotify.h>
#include <sys/signalfd.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/file.h"
#include "base/process.h"
#include "base/text.h"
#include "control/control.h"
#include "supervisor/audit.h"
#include "supervisor/children.h"
#include "supervisor/helper.h"
#include "supervisor/members.h"
#include "supervisor/missed_clients.h"
#include "supervisor/needs.h"
#include "supervisor/requests.h"
#include "supervisor/restore.h"
#include "supervisor/supervisor_setup.h"
#include "supervisor/waking.h"

enum {
    ANSWER_MS = 2000, /* for a client to take its last answer */
    EDITS_MS = 200,   /* poll interval for edited nodes, while some are frozen */
    ADOPTED_MS = 10,  /* poll interval while an adopted node is starting */
    WAIT_MAX_MS = 60000,
    DESCRIPTORS_MAX = 8 + 2 * RAFT_NODES_MAX /* see fill_poll_set() */
};

static bool has_processes(const struct raft_supervisor *supervisor);
static void watch_owner(struct raft_supervisor *supervisor, bool is_new_run);
static void run_loop(struct raft_supervisor *supervisor);
static void answer_down(struct raft_supervisor *supervisor);

static void report_cluster(struct raft_supervisor *supervisor, const char *text)
{
    const struct raft_shm_event event = {.type = RAFT_SHM_EVENT_CLUSTER};
    raft_supervisor_report(supervisor, &event, "%s", text);
}

static void report_ready(const struct raft_supervisor_options *options, const char *line)
{
    if (options->ready_fd >= 0) {
        dprintf(options->ready_fd, "%s\n", line);
        close(options->ready_fd);
    }
}

int raft_supervisor_run(const struct raft_supervisor_options *options)
{
    static struct raft_supervisor supervisor; /* too large for the stack */
    char message[PATH_MAX + 256];
    memset(&supervisor, 0, sizeof supervisor);
    supervisor.options = options;
    supervisor.paths = *options->paths;

    enum raft_error error = raft_supervisor_set_up(&supervisor, message, sizeof message);
    if (error != RAFT_OK) {
        char line[1024] = "";
        raft_text_format(line, sizeof line, "%s %s", error == RAFT_BUSY ? "busy" : "error",
                         message);
        report_ready(options, line);
        fprintf(stderr, "supervisor: %s\n", line);
        return error == RAFT_BUSY ? EXIT_FALSE : EXIT_SUPERVISOR_LOST;
    }

    char marker[PATH_MAX]; /* exists until the first node was ready once */
    raft_paths_node_new(&supervisor.paths, supervisor.spec.nodes[0].id, marker, sizeof marker);
    raft_audit_begin(&supervisor);
    raft_supervisor_adopt(&supervisor);
    if (supervisor.is_successor) {
        report_cluster(&supervisor, "supervisor started: it replaces an earlier one");
    } else {
        struct raft_shm_event event = {.type = RAFT_SHM_EVENT_CLUSTER,
                                       .data.change = RAFT_SHM_CHANGE_BEGUN};
        raft_members_report(&supervisor, &event,
                            access(marker, F_OK) == 0 ? "supervisor started: cluster created"
                                                      : "supervisor started: cluster resumed");
    }

    raft_needs_follow(&supervisor, false);

    bool may_start = raft_supervisor_follow_restore(&supervisor, message, sizeof message);
    if (!may_start) {
        report_cluster(&supervisor, message);
    }

    /* Each run begins with the faults of the cluster file. A successor inherits them. */
    supervisor.waking = raft_waking_open(supervisor.shm);

    bool is_new_run =
        !supervisor.is_successor || (options->start_all && !has_processes(&supervisor));
    if (is_new_run) {
        raft_fault_begin(&supervisor);
    }

    /* The nodes read the owner when they start. */
    if (is_new_run && !raft_note_owner_write(supervisor.shm, options->owner)) {
        fprintf(stderr, "supervisor: cannot store the owner of the cluster\n");
    }

    bool is_newly_frozen = options->frozen && !raft_shm_is_frozen(supervisor.shm);
    if (options->frozen) {
        (void)raft_shm_freeze(supervisor.shm); /* It may be frozen already. */
    } else if (!has_processes(&supervisor)) {
        raft_time_end_freeze(&supervisor);
    }

    if (has_processes(&supervisor)) {
        (void)raft_helper_ensure(&supervisor); /* A failure becomes an event. */
    }

    for (uint32_t i = 0; options->start_all && may_start && i < supervisor.children_count; i++) {
        if (!raft_members_awaits_admission(&supervisor, supervisor.children[i].id)) {
            raft_child_start(&supervisor, &supervisor.children[i]);
        }
    }
    if (is_newly_frozen) { /* The event follows the starts, so that its readers know the nodes. */
        const struct raft_shm_event event = {.type = RAFT_SHM_EVENT_FREEZE,
                                             .freeze.state = RAFT_SHM_FROZEN,
                                             .data.change = RAFT_SHM_CHANGE_FROZEN};
        raft_shm_event_write(supervisor.shm, RAFT_SHM_RING_SUPERVISOR, &event);
    }

    raft_supervisor_record_start(&supervisor.run_record, &supervisor.paths, supervisor.shm);
    watch_owner(&supervisor, is_new_run);
    report_ready(options, "ok");

    run_loop(&supervisor);
    raft_file_close(&supervisor.waking);
    raft_helper_end(&supervisor);
    raft_needs_end(&supervisor, supervisor.stops_by_itself); /* `down` stops them itself. */
    raft_missed_clients_check_all(&supervisor);

    raft_supervisor_follow_rename(&supervisor);
    raft_supervisor_await_tracers(&supervisor);
    raft_audit_end(&supervisor);
    raft_supervisor_record_stop(&supervisor.run_record);
    raft_supervisor_clean_up(&supervisor);
    answer_down(&supervisor);
    return 0;
}

static bool is_any_frozen(const struct raft_shm *shm)
{
    return raft_shm_is_frozen(shm) || raft_shm_frozen_slots(shm) != 0;
}

/* Answers the clients that wait in `down`. Call it when no process and no run file is left. */
static void answer_down(struct raft_supervisor *supervisor)
{
    for (uint32_t i = 0; i < RAFT_CONTROL_CLIENTS_MAX; i++) {
        if (supervisor->requests[i].is_down) {
            struct raft_json *answer = raft_control_ok(supervisor->requests[i].seq);
            raft_control_server_answer(supervisor->server, i,
                                       raft_missed_clients_deliver(supervisor, answer));
        }
    }

    raft_json_free(&supervisor->missed_clients);
    raft_control_server_free(&supervisor->server, ANSWER_MS);
}

/* -- events -------------------------------------------------------------------------------------*/

static void stop_all(struct raft_supervisor *supervisor, const char *why)
{
    if (supervisor->leaving) {
        return;
    }

    raft_members_copy(supervisor); /* The next start needs the present voters. */
    supervisor->leaving = true;
    supervisor->stops_by_itself = true;

    const struct raft_shm_event event = {.type = RAFT_SHM_EVENT_CLUSTER,
                                         .data.change = RAFT_SHM_CHANGE_GOING_DOWN};
    raft_supervisor_report(supervisor, &event, "%s", why);
    fprintf(stderr, "supervisor: %s\n", why);
    raft_children_stop(supervisor, UINT64_MAX, 0);
}

static void handle_owner_end(struct raft_supervisor *supervisor)
{
    raft_file_close(&supervisor->owner);
    if (supervisor->leaving) {
        return;
    }

    raft_owner_note_exit(&supervisor->paths);
    stop_all(supervisor, "the owner of the cluster has exited: stopping the nodes");
}

static void watch_owner(struct raft_supervisor *supervisor, bool is_new_run)
{
    raft_owner_forget_exit(&supervisor->paths);

    struct raft_owner owner = supervisor->options->owner;
    if (!is_new_run) {
        owner = raft_note_owner_read(supervisor->shm);
    }

    supervisor->owner = raft_process_find(owner.pid, owner.start_ticks);
    if (owner.pid != 0 && supervisor->owner < 0) {
        handle_owner_end(supervisor);
    }
}

static void handle_signals(struct raft_supervisor *supervisor)
{
    struct signalfd_siginfo info;
    while (read(supervisor->signals, &info, sizeof info) == (ssize_t)sizeof info) {
        if (info.ssi_signo == SIGCHLD) {
            for (uint32_t i = 0; i < supervisor->children_count; i++) {
                raft_child_poll(supervisor, &supervisor->children[i]);
            }
        } else {
            stop_all(supervisor, "asked to end by a signal: stopping the nodes");
        }
    }
}

/* Handles inotify events of the data folder. Stops the cluster if cluster.json is gone, because no
 * command could stop it any more. That includes a move of the folder itself (file managers do so to
 * delete it). If only a folder above it was renamed, the cluster goes on. */
static void handle_data_change(struct raft_supervisor *supervisor)
{
    alignas(struct inotify_event) char bytes[4096];
    bool is_moved = false;
    ssize_t got;
    while ((got = read(supervisor->watch, bytes, sizeof bytes)) > 0) {
        for (ssize_t at = 0; at < got;) {
            const struct inotify_event *event = (const void *)(bytes + at);
            is_moved |= (event->mask & (IN_MOVE_SELF | IN_DELETE_SELF)) != 0;
            at += (ssize_t)(sizeof *event + event->len);
        }
    }

    if (!is_moved) {
        raft_supervisor_follow_rename(supervisor);
    }

    char spec[PATH_MAX];
    raft_paths_spec(&supervisor->paths, spec, sizeof spec);
    if (access(spec, F_OK) != 0 && errno == ENOENT) {
        stop_all(supervisor, "the data of the cluster was removed: stopping the nodes");
    }
}

static void serve_clients(struct raft_supervisor *supervisor)
{
    uint64_t failed = raft_control_server_accepts_failed(supervisor->server);
    raft_control_server_run(supervisor->server);
    if (raft_control_server_accepts_failed(supervisor->server) != failed) {
        fprintf(stderr, "supervisor: cannot accept a client yet: %s\n", strerror(errno));
    }
}

/* -- the loop -----------------------------------------------------------------------------------*/

/* The descriptors that the loop waits for, and the child that each one belongs to. */
struct poll_set {
    struct pollfd fds[DESCRIPTORS_MAX];
    struct raft_child *children[DESCRIPTORS_MAX];
    nfds_t count;
};

static void add_descriptor(struct poll_set *waiting, int fd, struct raft_child *child)
{
    if (fd >= 0) {
        waiting->fds[waiting->count] = (struct pollfd){.fd = fd, .events = POLLIN};
        waiting->children[waiting->count++] = child;
    }
}

static void fill_poll_set(struct raft_supervisor *supervisor, struct poll_set *waiting)
{
    waiting->count = 0;
    add_descriptor(waiting, supervisor->signals, nullptr);
    add_descriptor(waiting, supervisor->watch, nullptr);
    add_descriptor(waiting, supervisor->owner, nullptr);
    add_descriptor(waiting, supervisor->waking, nullptr);
    add_descriptor(waiting, supervisor->run_record.fd, nullptr);
    add_descriptor(waiting, raft_helper_fd(supervisor), nullptr);
    add_descriptor(waiting, raft_helper_door_fd(supervisor), nullptr);
    add_descriptor(waiting, raft_control_server_fd(supervisor->server), nullptr);
    for (uint32_t i = 0; i < supervisor->children_count; i++) {
        struct raft_child *child = &supervisor->children[i];
        add_descriptor(waiting, child->process.ready, child);
        add_descriptor(waiting, child->process.pidfd, child);
    }
}

static void handle_descriptor(struct raft_supervisor *supervisor, int fd, struct raft_child *child)
{
    if (fd == supervisor->signals) {
        handle_signals(supervisor);
    } else if (fd == supervisor->watch) {
        handle_data_change(supervisor);
    } else if (fd == supervisor->owner) {
        handle_owner_end(supervisor);
    } else if (fd == supervisor->waking) {
        raft_waking_poll(fd, supervisor->shm);
    } else if (fd == supervisor->run_record.fd || fd == raft_helper_fd(supervisor) ||
               fd == raft_helper_door_fd(supervisor)) {
        return; /* The end of the turn reads it. */
    } else if (child == nullptr) {
        serve_clients(supervisor);
    } else if (fd == child->process.ready) {
        raft_child_ready(supervisor, child);
    } else if (fd == child->process.pidfd) {
        raft_child_ended(supervisor, child);
    }
}

/* A deadline of 0 means none. */
static void lower_to_deadline(uint64_t *earliest, uint64_t deadline)
{
    if (deadline != 0 && deadline < *earliest) {
        *earliest = deadline;
    }
}

/* Returns the milliseconds until the next deadline, -1 = there is none. */
static int find_timeout(struct raft_supervisor *supervisor, bool polls_adopted)
{
    uint64_t now = raft_clock_ms();
    bool has_frozen = is_any_frozen(supervisor->shm);

    uint64_t earliest = polls_adopted ? now + ADOPTED_MS : UINT64_MAX;
    for (uint32_t i = 0; i < supervisor->children_count; i++) {
        lower_to_deadline(&earliest, supervisor->children[i].deadline);
        lower_to_deadline(&earliest, supervisor->children[i].pause_check_ms);
    }
    for (uint32_t i = 0; i < RAFT_CONTROL_CLIENTS_MAX; i++) {
        lower_to_deadline(&earliest, raft_request_next(&supervisor->requests[i], now, has_frozen));
    }
    lower_to_deadline(&earliest, supervisor->run_record.deadline);
    lower_to_deadline(&earliest, supervisor->writers.lease_end_ms);
    lower_to_deadline(&earliest, raft_needs_next(supervisor));
    lower_to_deadline(&earliest, raft_helper_next(supervisor, now));
    lower_to_deadline(&earliest, raft_members_next(supervisor, now));
    lower_to_deadline(&earliest, has_frozen && !supervisor->spec.edited ? now + EDITS_MS : 0);

    /* Faults expire in cluster time, which may be frozen or run at another rate. */
    raft_time expiry = raft_fault_next_expiry(supervisor);
    if (expiry != 0) {
        uint64_t wait_ns = raft_shm_real_until(supervisor->shm, expiry);
        lower_to_deadline(&earliest, wait_ns == UINT64_MAX ? 0 : now + wait_ns / 1000000 + 1);
    }

    if (earliest == UINT64_MAX) {
        return -1;
    }

    uint64_t left_ms = earliest > now ? earliest - now : 0;
    return left_ms > WAIT_MAX_MS ? WAIT_MAX_MS : (int)left_ms;
}

static bool has_processes(const struct raft_supervisor *supervisor)
{
    bool is_found = false;
    for (uint32_t i = 0; i < supervisor->children_count; i++) {
        is_found |= supervisor->children[i].process.pidfd >= 0;
    }
    return is_found;
}

static void run_loop(struct raft_supervisor *supervisor)
{
    static struct poll_set waiting;
    bool polls_adopted = true;
    while (!supervisor->leaving || has_processes(supervisor)) {
        fill_poll_set(supervisor, &waiting);
        int ready = poll(waiting.fds, waiting.count, find_timeout(supervisor, polls_adopted));
        polls_adopted = raft_supervisor_poll_adopted(supervisor);

        for (nfds_t i = 0; ready > 0 && i < waiting.count; i++) {
            if (waiting.fds[i].revents != 0) {
                handle_descriptor(supervisor, waiting.fds[i].fd, waiting.children[i]);
            }
        }

        for (uint32_t i = 0; i < supervisor->children_count; i++) {
            raft_child_deadline(supervisor, &supervisor->children[i], raft_clock_ms());
        }

        raft_helper_poll(supervisor, raft_clock_ms());
        raft_children_follow_helper(supervisor);

        /* Answers come after all changes of this turn, so that they see them. */
        raft_members_poll(supervisor, raft_clock_ms());
        raft_time_note_edits(supervisor);
        raft_fault_end_expired(supervisor);
        raft_needs_poll(supervisor);
        raft_writers_poll(supervisor);
        raft_requests_answer(supervisor);
        raft_supervisor_record_poll(&supervisor->run_record);
        raft_audit_follow(supervisor);
    }
}
