/* SPDX-License-Identifier: MIT
 *
 * exec: runs a command as a named client (faults/clients.h). This process is its relay
 * (relay/relay.h): it carries the command's connections to the nodes, and applies their faults.
 */
#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>

#include "base/clock.h"
#include "base/file.h"
#include "base/process.h"
#include "common/command.h"
#include "inject/named_client.h"
#include "process/foreground.h"
#include "relay/relay.h"

enum { FLUSH_MS = 2000 };

static int run_exec(struct call *call);

static const struct option_row exec_options[] = {
    {.kind = OPTION_FLAG,
     .name = "drop",
     .help = "drop packets during a partition, so that keepalives and TCP timeouts fire",
     .since = 7},
    {.kind = OPTION_END},
};

const struct command command_exec = {
    .name = "exec",
    .group = GROUP_TOOLS,
    .summary = "run a named client",
    .usage = "NAME -- COMMAND...",
    .details = "Runs a command as a named client, so that faults can target its TCP connections\n"
               "to the nodes. You can then use NAME in `partition`, `link` and `heal` until the\n"
               "cluster stops. See `raftctl help testing`. For the HTTP API of built-in nodes,\n"
               "see `raftctl help rest`.\n"
               "\n"
               "For `--drop`, see \"Dropped packets\" in `raftctl help testing`.\n"
               "\n"
               "Input, output, signals and the exit code are passed through. The exit code is\n"
               "127 if the command is not found, and 126 if it cannot be executed. The command\n"
               "has no time limit, even under `run -t`.\n"
               "\n"
               "Examples:\n"
               "  raftctl exec app -- true              # register the name in advance\n"
               "  raftctl exec app -- ./app \"$(raftctl port)\" &\n"
               "  raftctl partition isolate app         # the client cannot reach any node\n"
               "  raftctl partition one-way leader:app  # requests arrive, responses are held\n"
               "  raftctl heal --reset                  # the held responses are lost",
    .options = exec_options,
    .completes = "clients",
    .completes_rest = "program",
    .flags = COMMAND_NO_JSON,
    .args_max = -1,
    .run = run_exec,
};

static void check_arguments(const struct call *call)
{
    if (call->options.plain != 1 || call->argc < 2) {
        fatal(call, EXIT_USAGE,
              "expected a client name, then -- and a command, as in: raftctl exec app -- ./app");
    }
}

/* Runs the relay until the command has ended. */
static void serve(const struct call *call, const struct raft_foreground *command,
                  struct raft_relay *relay)
{
    enum { RELAY, SIGNALS, GUARD, COUNT };
    struct pollfd ready[COUNT] = {[RELAY] = {.fd = raft_relay_fd(relay), .events = POLLIN},
                                  [SIGNALS] = {.fd = command->signals, .events = POLLIN},
                                  [GUARD] = {.fd = command->socket, .events = POLLIN}};
    struct raft_shm_cluster cluster = {.going_down = 0};
    enum raft_foreground_state state = RAFT_FOREGROUND_RUNS;
    while (state != RAFT_FOREGROUND_ENDED) {
        (void)raft_relay_poll(relay); /* Its result is for servers. */

        if (cluster.going_down == 0 && raft_shm_cluster_read(call->shm, &cluster) &&
            cluster.going_down != 0) {
            call_warn(call,
                      "cluster %s is stopping; restart %s after the next up, or faults will not "
                      "affect it",
                      call->paths.name, call->argv[0]);
        }

        if (poll(ready, COUNT, -1) <= 0 || (ready[SIGNALS].revents | ready[GUARD].revents) == 0) {
            continue;
        }

        /* After a pause the relay polls first, so the command goes on under the present faults. */
        state = raft_foreground_follow(command);
        if (state == RAFT_FOREGROUND_PAUSED) {
            raft_relay_pause(relay);
            raft_foreground_pause();
            raft_relay_resume(relay);
        }
    }
}

/* Runs the relay until the command's last bytes have arrived, as a network would deliver them. It
 * also waits for the end of each stream: a server may cancel a request if that comes too early. */
static void flush_relay(const struct call *call, struct raft_relay *relay)
{
    enum { RELAY, SIGNALS, COUNT };
    int signals = raft_process_catch((const int[]){SIGINT, SIGTERM, SIGHUP, SIGQUIT, 0}, NULL);
    struct pollfd ready[COUNT] = {[RELAY] = {.fd = raft_relay_fd(relay), .events = POLLIN},
                                  [SIGNALS] = {.fd = signals, .events = POLLIN}};
    uint64_t end_ms = raft_clock_ms() + FLUSH_MS;
    bool is_delayed = false;

    struct raft_relay_backlog backlog = raft_relay_flush(relay);
    while (backlog.is_sending && raft_clock_ms() < end_ms && ready[SIGNALS].revents == 0) {
        if (!is_delayed && backlog.bytes > 0 && backlog.delay_ms > 0) {
            is_delayed = true;
            end_ms += backlog.delay_ms;
            say(call, "%s has exited; waiting up to %g s for its delayed data to arrive",
                call->argv[0], (backlog.delay_ms + FLUSH_MS) / 1000.0);
        }

        (void)poll(ready, COUNT, (int)raft_clock_left_ms(end_ms)); /* The loop checks all. */
        backlog = raft_relay_flush(relay);
    }

    if (backlog.bytes > 0) {
        call_warn(call, "the last data that %s sent was not delivered and is lost", call->argv[0]);
    }
    raft_file_close(&signals);
}

/* A start script ends with 0, and its user believes that the application runs. */
static void warn_of_killed(const struct call *call, const struct raft_foreground_end *end)
{
    const struct raft_family_killed *killed = &end->killed;
    if (killed->count == 0) {
        return;
    }

    char others[48] = "";
    if (killed->count > 1) {
        append(others, sizeof others, " and %u more", killed->count - 1);
    }

    /* A wrapper that a signal has ended also leaves a program that was in the foreground. */
    const char *advice = WIFSIGNALED(end->status) ? "" : ". Run daemons in the foreground";
    call_warn(call, "%s exited, so exec killed the processes that it left running: %s%s%s",
              call->argv[1], killed->name, others, advice);
}

static int pass_end(const struct call *call, struct raft_foreground_end end)
{
    if (end.start_error == ENOENT) {
        fatal(call, EXIT_NO_COMMAND,
              "cannot run %s: the command or its interpreter was not found%s", call->argv[1],
              strchr(call->argv[1], '/') == NULL ? " in PATH" : "");
    }
    if (end.start_error != 0) {
        fatal(call, EXIT_NOT_PERMITTED, "cannot run %s: %s", call->argv[1],
              strerror(end.start_error));
    }

    if (WIFSIGNALED(end.status)) {
        raft_foreground_raise(WTERMSIG(end.status));
        return EXIT_SIGNAL + WTERMSIG(end.status);
    }
    return WEXITSTATUS(end.status);
}

/* The relay does not know the ports that an embedding program opens, so no fault would apply. */
static void refuse_embedded(const struct call *call)
{
    if (raft_view_kind(call->view) == RAFT_KIND_EMBEDDED) {
        fatal(call, EXIT_USAGE,
              "cluster %s runs embedded nodes, whose own ports exec cannot intercept; use: raftctl "
              "proxy %s",
              call->paths.name, call->argv[0]);
    }
}

static int run_exec(struct call *call)
{
    struct raft_foreground command;
    char why[512];

    check_arguments(call);
    uint32_t slot = named_client_register(call);
    refuse_embedded(call);
    if (setenv(CLIENT_VARIABLE, call->argv[0], 1) != 0) {
        fatal(call, EXIT_FALSE, "cannot set " CLIENT_VARIABLE ": %s", strerror(errno));
    }

    if (!raft_foreground_start((char *const *)(uintptr_t)(call->argv + 1), &command, why,
                               sizeof why)) {
        fatal(call, EXIT_REFUSED, "%s\n  raftctl proxy %s works without intercepting system calls.",
              why, call->argv[0]);
    }

    struct raft_relay *relay =
        named_client_open_relay(call, slot, command.calls, options_given(&call->options, "drop"));
    serve(call, &command, relay);

    const struct raft_foreground_end end = raft_foreground_finish(&command);
    warn_of_killed(call, &end);
    flush_relay(call, relay);
    raft_relay_close(&relay);
    return pass_end(call, end);
}
