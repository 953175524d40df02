/* SPDX-License-Identifier: MIT */
/* A "host" is a process of `exec`. Its direct children guard the command (process/foreground.h),
 * and the application is all that lies below them. */
#include "nodes/client_signals.h"

#include <poll.h>
#include <signal.h>
#include <string.h>

#include "base/clock.h"
#include "base/process.h"
#include "run_commands.h"
#include "shm/clients.h"

enum { ANSWER_MS = 30000, EFFECT_MS = 5000 };

struct client_change {
    struct call *call;
    uint64_t slots;
    enum raft_shm_client_act act;
    int signal;
};

int client_signals_target(const struct call *call, const char *text, struct raft_target *target)
{
    char message[256];
    bool takes_clients = call->command != &command_start && call->command != &command_restart;
    if (takes_clients &&
        raft_target_parse_end(text, call->view, nullptr, target, message, sizeof message) ==
            RAFT_OK &&
        target->clients != 0) {
        return EXIT_DONE;
    }
    return call_target(call, text, target);
}

static struct client_change plan_change(struct call *call, uint64_t slots, int signal)
{
    if (call->command == &command_stop) {
        return (struct client_change){call, slots, RAFT_SHM_CLIENT_STOPPED, SIGTERM};
    }
    if (call->command == &command_pause || signal == SIGSTOP) {
        return (struct client_change){call, slots, RAFT_SHM_CLIENT_PAUSED, SIGSTOP};
    }
    if (call->command == &command_resume || signal == SIGCONT) {
        return (struct client_change){call, slots, RAFT_SHM_CLIENT_RESUMED, SIGCONT};
    }
    return (struct client_change){
        call, slots, signal == SIGKILL ? RAFT_SHM_CLIENT_KILLED : RAFT_SHM_CLIENT_SIGNALLED,
        signal};
}

/* Refuses a client that has no process to signal. Returns false for one that need not be stopped.
 */
static bool check_client(const struct call *call, uint32_t slot)
{
    const char *name = call->view->clients.names[slot];
    if (raft_shm_client_is_runner(call->shm, slot)) {
        fatal(call, EXIT_REFUSED,
              "%s is the suite of raftctl test; run the application with raftctl exec NAME, and %s "
              "that",
              name, call->command->name);
    }

    if (raft_shm_client_next_host(call->shm, slot, 0) != 0) {
        return true;
    }

    if (raft_shm_client_has_proxy(call->shm, slot)) {
        fatal(call, EXIT_REFUSED,
              "%s is a proxy, so raftctl does not know its application; run that with raftctl exec",
              name);
    }
    if (call->command != &command_stop) {
        fatal(call, EXIT_FALSE,
              "client %s is not running; start it with: raftctl exec %s -- COMMAND", name, name);
    }
    return false;
}

static void check_options(const struct call *call, const struct raft_target *target)
{
    bool is_kill = call->command == &command_kill;
    if (is_kill &&
        (options_given(&call->options, "power") || options_given(&call->options, "torn"))) {
        fatal(call, EXIT_USAGE, "a client has no disk whose power could be cut; name only nodes");
    }

    if (call->command != &command_resume && target->count == 0 &&
        options_given(&call->options, "wait")) {
        fatal(call, EXIT_USAGE, "--wait waits for a new leader, so the target must include a node");
    }
}

/* Calls the function for each host. Returns whether it has returned true for all. */
static bool visit_hosts(const struct client_change *change,
                        bool (*visit)(pid_t host, const struct client_change *change))
{
    const struct raft_shm *shm = change->call->shm;
    bool are_all = true;
    for (uint64_t left = change->slots; left != 0; left &= left - 1) {
        uint32_t slot = (uint32_t)__builtin_ctzll(left);
        for (uint32_t host = 0; (host = raft_shm_client_next_host(shm, slot, host)) != 0;) {
            are_all &= visit((pid_t)host, change);
        }
    }
    return are_all;
}

static char read_state(pid_t pid)
{
    char state = 'Z';
    uint64_t start_ticks;
    (void)raft_process_read_state(pid, &state, &start_ticks); /* Else it has ended. */
    return state;
}

static bool send_signal(pid_t host, const struct client_change *change)
{
    /* The host passes SIGTERM to the command alone, which may then stop its children in order. */
    if (change->signal == SIGTERM) {
        (void)kill(host, SIGTERM);
    } else {
        raft_process_signal_below(host, change->signal);
    }

    if (change->act == RAFT_SHM_CLIENT_STOPPED) {
        raft_process_signal_below(host, SIGCONT);
    }

    /* A host in a terminal stops with its command. */
    if (change->signal != SIGSTOP && read_state(host) == 'T') {
        (void)kill(host, SIGCONT);
    }
    return true;
}

struct census {
    uint32_t running;
    uint32_t halted;
};

static void count_process(pid_t pid, const void *context)
{
    struct census *const *census = context;
    char state = read_state(pid);
    if (state == 'R' || state == 'S') {
        (*census)->running++;
    } else {
        (*census)->halted++;
    }
}

/* The signal is repeated, because the command may not have been started yet. */
static bool has_paused(pid_t host, const struct client_change *change)
{
    enum { GUARDS = 2 }; /* the guard and the sentinel */
    struct census *census = &(struct census){0};
    (void)send_signal(host, change);
    raft_process_visit_below(host, count_process, &census);
    return census->running <= GUARDS && census->halted > 0;
}

/* A host that has ended is not visited. */
static bool has_ended(pid_t host, const struct client_change *change)
{
    if (change->signal == SIGKILL) {
        (void)send_signal(host, change);
    }
    return false;
}

static bool await_hosts(const struct client_change *change,
                        bool (*is_done)(pid_t host, const struct client_change *change),
                        uint32_t timeout_ms)
{
    uint64_t end_ms = raft_clock_ms() + timeout_ms;
    while (!visit_hosts(change, is_done)) {
        if (raft_clock_ms() >= end_ms) {
            return false;
        }
        (void)poll(nullptr, 0, 2); /* No descriptor tells that another's child has stopped. */
    }
    return true;
}

static bool carry_out(struct client_change change, uint32_t grace_ms)
{
    (void)visit_hosts(&change, send_signal);
    if (change.act == RAFT_SHM_CLIENT_PAUSED) {
        return await_hosts(&change, has_paused, EFFECT_MS);
    }

    if (change.act == RAFT_SHM_CLIENT_STOPPED && !await_hosts(&change, has_ended, grace_ms)) {
        change.signal = SIGKILL;
    }
    return change.signal != SIGKILL || await_hosts(&change, has_ended, EFFECT_MS);
}

const struct raft_json *client_signals_send(struct call *call, const struct raft_target *target,
                                            int signal, uint32_t grace_ms)
{
    check_options(call, target);
    const struct client_change change = plan_change(call, target->clients, signal);

    struct raft_json *request = request_new(call, "client");
    raft_json_add_string(request, "op", "signal");
    raft_json_add_count(request, "act", change.act);
    raft_json_add_integer(request, "signal", change.signal);
    struct raft_json *names = raft_json_add_array(request, "names");
    for (uint64_t left = target->clients; left != 0; left &= left - 1) {
        uint32_t slot = (uint32_t)__builtin_ctzll(left);
        if (check_client(call, slot)) {
            raft_json_add_string(names, nullptr, call->view->clients.names[slot]);
        }
    }

    /* The event comes first, so that it precedes whatever the signal causes. */
    const struct raft_json *answer = must_send_to_supervisor(call, request, ANSWER_MS);
    if (!carry_out(change, grace_ms)) {
        fatal(call, EXIT_TIMEOUT, "a process of the client has not responded to the signal");
    }
    return answer;
}
