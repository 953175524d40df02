/* SPDX-License-Identifier: MIT
 *
 * Sends requests to the control sockets of the supervisor and the nodes, and prints the result of a
 * change. Starts a new supervisor if the old one is gone.
 */
#include <errno.h>
#include <poll.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/process.h"
#include "command/command.h"
#include "command/test_warnings.h"
#include "control/control.h"
#include "shm/run.h"
#include "supervisor/spawn.h"
#include "supervisor/supervisor.h"

static int restart_supervisor(struct call *call);
static int check_answer(struct call *call, const struct raft_json *answer);

struct raft_json *request_new(const struct call *call, const char *verb)
{
    struct raft_json *request = raft_json_object();
    raft_json_add_string(request, "verb", verb);
    raft_json_add_string(request, "text", call->typed);
    raft_json_add_integer(request, "pid", getpid());
    return request;
}

void request_add_nodes(struct raft_json *request, const struct raft_target *target)
{
    struct raft_json *nodes = raft_json_add_array(request, "nodes");
    for (uint32_t i = 0; i < target->count; i++) {
        raft_json_add_integer(nodes, nullptr, target->ids[i]);
    }
}

/* Returns whether the supervisor died before it acted on the request, so that a retry is safe. That
 * is so if nothing listened (RAFT_NOT_FOUND), or if the connection was closed and the command has
 * no event. The supervisor writes this event first, with the sender's pid. */
static bool was_not_received(struct call *call, enum raft_error error, uint64_t seq_before)
{
    struct raft_shm_cursor cursor = {.next = seq_before + 1};
    struct raft_shm_event event;

    if (error == RAFT_CLOSED && call->view != nullptr && call->shm != nullptr) {
        await_supervisor_end(call);
        while (raft_shm_event_next(call->shm, &cursor, &event)) {
            if (event.type == RAFT_SHM_EVENT_COMMAND && event.node == 0 &&
                event.command.pid == (uint64_t)getpid()) {
                return false;
            }
        }

        /* A lost event may have been that of this command. */
        return cursor.lost == 0;
    }

    return error == RAFT_NOT_FOUND;
}

static int explain_timeout(const struct call *call, uint32_t timeout_ms)
{
    uint32_t pid = call->view != nullptr ? call->view->cluster.supervisor_pid : 0;
    bool is_stopped = /* 'T' in /proc: stopped by a signal */
        pid != 0 && raft_process_state(pid, call->view->cluster.supervisor_start_ticks) == 'T';
    return is_stopped
               ? complain(
                     call, EXIT_TIMEOUT,
                     "the supervisor is stopped and cannot respond (resume it with kill -CONT %u)",
                     pid)
               : complain(call, EXIT_TIMEOUT, "the supervisor did not respond within %g s",
                          timeout_ms / 1000.0);
}

/* The supervisor reports the faults that ended without effect (supervisor/missed_clients.h). */
static void warn_of_missed_clients(const struct call *call, const struct raft_json *answer)
{
    const struct raft_json *warnings = raft_json_get(answer, "missed_clients");
    for (size_t i = 0; i < raft_json_count(warnings); i++) {
        test_warn(call, "%s", raft_json_string_at(warnings, i));
    }

    const struct raft_json *remarks = raft_json_get(answer, "client_remarks");
    for (size_t i = 0; i < raft_json_count(remarks); i++) {
        test_note(call, "%s", raft_json_string_at(remarks, i));
    }
}

/* Of the run that has got the first request; "" = none has. */
static struct raft_ledger_path first_ledger;

void request_tell_run(const char *key, int code, const char *text)
{
    const struct raft_ledger_line line = {
        .mark = RAFT_LEDGER_TOLD, .key = key, .number = (uint32_t)code, .text = text};

    /* A run of an older release has no ledger, and must not seem to have one. */
    if (access(first_ledger.text, W_OK) == 0) {
        (void)raft_ledger_write(first_ledger.text, &line); /* It marks a failure itself. */
    }
}

int send_to_supervisor(struct call *call, struct raft_json *request, uint32_t timeout_ms,
                       struct raft_json **answer)
{
    if (first_ledger.text[0] == '\0' && call->shm != nullptr) {
        first_ledger = raft_ledger_of_run(call->paths.data, raft_shm_run(call->shm));
    }

    char path[PATH_MAX];
    char message[256] = "";
    raft_paths_control(&call->paths, path, sizeof path);

    enum raft_error error = RAFT_NOT_FOUND;
    bool seems_alive = call->view == nullptr || call->view->supervised;
    uint64_t seq_before = call->shm != nullptr ? raft_shm_seq(call->shm) : 0;
    int code = seems_alive ? EXIT_DONE : restart_supervisor(call);
    if (code == EXIT_DONE) {
        error = raft_control_request(path, request, timeout_ms, answer, message, sizeof message);
    }

    if (code == EXIT_DONE && error == RAFT_NOT_FOUND && supervisor_lacks_socket(call)) {
        code = complain(call, EXIT_SUPERVISOR_LOST,
                        "the supervisor of cluster %s runs, but its socket %s has been removed; "
                        "run raftctl down, and then raftctl up",
                        call->paths.name, path);
    }

    /* The supervisor may have died after the view was read. */
    if (code == EXIT_DONE && seems_alive && was_not_received(call, error, seq_before)) {
        code = restart_supervisor(call);
        if (code == EXIT_DONE) {
            error =
                raft_control_request(path, request, timeout_ms, answer, message, sizeof message);
        }
    }

    raft_json_free(&request);

    if (code != EXIT_DONE) {
        return code;
    }
    if (error == RAFT_TIMEOUT) {
        return explain_timeout(call, timeout_ms);
    }
    if (error != RAFT_OK) {
        return complain(call, error == RAFT_PERMISSION ? EXIT_NOT_PERMITTED : EXIT_SUPERVISOR_LOST,
                        "lost the connection to the supervisor of cluster %s: %s (try again; the "
                        "next command starts a new supervisor)",
                        call->paths.name, message[0] != 0 ? message : raft_error_text(error));
    }

    warn_of_missed_clients(call, *answer);
    return check_answer(call, *answer);
}

struct raft_json *must_send_to_supervisor(struct call *call, struct raft_json *request,
                                          uint32_t timeout_ms)
{
    raft_json_free(&call->answer);
    must(send_to_supervisor(call, request, timeout_ms, &call->answer));
    return call->answer;
}

struct raft_json *must_send_to_node(struct call *call, raft_id id, struct raft_json *request,
                                    uint32_t timeout_ms)
{
    raft_json_free(&call->answer);
    must(send_to_node(call, id, request, timeout_ms, &call->answer));
    return call->answer;
}

enum raft_error try_supervisor(struct call *call, struct raft_json *request, uint32_t timeout_ms)
{
    char path[PATH_MAX];
    char message[256];
    raft_paths_control(&call->paths, path, sizeof path);
    raft_json_free(&call->answer);
    enum raft_error error =
        raft_control_request(path, request, timeout_ms, &call->answer, message, sizeof message);
    raft_json_free(&request);
    warn_of_missed_clients(call, call->answer);
    return error;
}

enum { END_MS = 10000, PING_MS = 5000, DAY_MS = 24 * 3600 * 1000 };

uint32_t request_timeout(const struct call *call, uint32_t fallback_ms)
{
    uint32_t ms = call_timeout(call, fallback_ms);
    uint32_t limited = ms < DAY_MS ? ms : DAY_MS;
    return limited > 0 ? limited : 1;
}

void await_supervisor_end(const struct call *call)
{
    const struct raft_shm_cluster *cluster = &call->view->cluster;
    int fd = raft_process_find(cluster->supervisor_pid, cluster->supervisor_start_ticks);
    if (fd >= 0) {
        struct pollfd end = {.fd = fd, .events = POLLIN};
        (void)poll(&end, 1, END_MS); /* A caller checks again whether it has ended. */
        close(fd);
    }
}

bool supervisor_lacks_socket(const struct call *call)
{
    char path[PATH_MAX];
    raft_paths_control(&call->paths, path, sizeof path);
    if (call->shm == nullptr || access(path, F_OK) == 0 || errno != ENOENT) {
        return false;
    }

    /* A supervisor that is ending removes its socket itself. */
    struct raft_shm_cluster cluster;
    return raft_shm_cluster_read(call->shm, &cluster) && cluster.going_down == 0 &&
           raft_process_state(cluster.supervisor_pid, cluster.supervisor_start_ticks) != 0;
}

bool supervisor_serves(struct call *call)
{
    if (call->view == nullptr || !call->view->supervised) {
        return false;
    }

    enum raft_error error = try_supervisor(call, request_new(call, "ping"), PING_MS);
    if (error != RAFT_NOT_FOUND && error != RAFT_CLOSED) {
        return true;
    }

    /* It is ending. Its locks and sockets are free after that. */
    await_supervisor_end(call);
    call_refresh(call);
    return false;
}

/* Completes "n2 is .." for a node that is not up. */
static const char *describe_process(const struct raft_view_node *node)
{
    if (node == nullptr) {
        return "unknown";
    }
    if (node->process == RAFT_SHM_PROCESS_PAUSED) {
        return "paused and cannot respond (use raftctl resume)";
    }
    return node->process == RAFT_SHM_PROCESS_BACKOFF ? "down and waiting to restart"
                                                     : raft_shm_process_name(node->process);
}

int send_to_node(struct call *call, raft_id id, struct raft_json *request, uint32_t timeout_ms,
                 struct raft_json **answer)
{
    char path[PATH_MAX];
    char message[256] = "";
    const struct raft_view_node *node = raft_view_find(call->view, id);

    if (node == nullptr || node->process != RAFT_SHM_PROCESS_UP) {
        raft_json_free(&request);
        return complain(call, EXIT_FALSE, "n%u is %s", id, describe_process(node));
    }

    raft_paths_node_socket(&call->paths, id, path, sizeof path);
    enum raft_error error =
        raft_control_request(path, request, timeout_ms, answer, message, sizeof message);
    raft_json_free(&request);
    if (error == RAFT_OK) {
        return check_answer(call, *answer);
    }

    /* The node may have ended or been frozen during the request, so its state is read again. */
    call_refresh(call);
    node = raft_view_find(call->view, id);
    const char *process = node == nullptr ? "gone" : raft_shm_process_name(node->process);
    if (error == RAFT_TIMEOUT && node != nullptr && node->frozen) {
        return complain(call, EXIT_TIMEOUT,
                        "n%u is frozen and cannot respond until time resumes (raftctl thaw)", id);
    }

    return complain(call, error == RAFT_TIMEOUT ? EXIT_TIMEOUT : EXIT_FALSE,
                    "n%u (%s) did not respond: %s", id, process,
                    message[0] != 0 ? message : raft_error_text(error));
}

/* Copies the optional fields of the answer. */
static void add_details(struct raft_json *json, const struct raft_json *answer)
{
    static const char *const numbers[] = {"parked", "thawed", "us", "removed", "ppm"};
    const char *added = raft_json_string(answer, "break", nullptr);

    for (size_t i = 0; i < sizeof numbers / sizeof numbers[0]; i++) {
        if (raft_json_get(answer, numbers[i]) != nullptr) {
            raft_json_add_integer(json, numbers[i], raft_json_integer(answer, numbers[i], 0));
        }
    }
    if (added != nullptr) {
        raft_json_add_string(json, "break", added);
    }
    if (raft_json_get(answer, "already") != nullptr) {
        raft_json_add_bool(json, "already", raft_json_bool(answer, "already", false));
    }
}

void print_seq(const struct call *call, const char *what, uint64_t seq)
{
    seq = call->need_seq != 0 ? call->need_seq : seq;
    if (call->need != nullptr && !call->json && !call->quiet) {
        printf("%s: ", call->need);
    }

    /* The number is for scripts. The dashboard and the live page show the event itself. */
    if (!call->json && !call->quiet && getenv("RAFTCTL_IN_TOP") != nullptr) {
        printf("%s\n", what);
    } else if (!call->json) {
        printf("%s%s%llu\n", call->quiet ? "" : what, call->quiet ? "" : "  seq ",
               (unsigned long long)seq);
    }
    raft_spawn_result_write((struct raft_spawn_result){.seq = seq, .has_seq = true});
}

void print_change(const struct call *call, const struct raft_json *answer,
                  const struct raft_target *target, const char *format, ...)
{
    if (call->is_part) {
        return;
    }

    int64_t seq =
        call->need_seq != 0 ? (int64_t)call->need_seq : raft_json_integer(answer, "seq", 0);
    char what[640];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(what, sizeof what, format, arguments);
    va_end(arguments);

    if (call->json) {
        struct raft_json *json = new_object("raftctl.change/1", call->paths.name);
        raft_json_add_string(json, "verb", call->command->name);
        raft_json_add_known(json, "seq", answer != nullptr, seq);
        struct raft_json *nodes = raft_json_add_array(json, "nodes");
        for (uint32_t i = 0; target != nullptr && i < target->count; i++) {
            raft_json_add_id(nodes, nullptr, 'n', target->ids[i]);
        }
        if (answer != nullptr) {
            add_details(json, answer);
        }

        /* These come from kill --power, from --wait, and from heal NODE. */
        static const char *const parts[] = {"lost", "successor", "faults"};
        for (size_t i = 0; answer != nullptr && i < sizeof parts / sizeof parts[0]; i++) {
            if (raft_json_get(call->answer, parts[i]) != nullptr) {
                raft_json_add(json, parts[i], raft_json_take(call->answer, parts[i]));
            }
        }
        print_object(json);
    }

    if (answer != nullptr) {
        print_seq(call, what, (uint64_t)seq);
    }
}

/* Starts a supervisor for live nodes without one. */
static int restart_supervisor(struct call *call)
{
    char message[256] = "";
    if (call->shm != nullptr) {
        call_refresh(call);
    }

    if (call->view == nullptr || call->view->health == RAFT_HEALTH_DOWN) {
        return call_stopped(call);
    }

    say(call, "the supervisor of cluster %s has exited; starting a new one that adopts its nodes",
        call->paths.name);
    enum raft_error error = raft_supervisor_spawn(
        &call->paths, nullptr, &(struct raft_supervisor_start){0}, message, sizeof message);
    if (error != RAFT_OK && error != RAFT_BUSY) { /* BUSY: another command has started one. */
        return complain(call, EXIT_SUPERVISOR_LOST,
                        "cannot start a supervisor for cluster %s: %s (its log: %s/supervisor.log)",
                        call->paths.name, message, call->paths.data);
    }

    if (call->shm != nullptr) {
        call_refresh(call); /* reads the pid of the started supervisor */
    }
    return EXIT_DONE;
}

/* Complains if the answer is an error. Returns the exit code. */
static int check_answer(struct call *call, const struct raft_json *answer)
{
    if (raft_json_bool(answer, "ok", false)) {
        return EXIT_DONE;
    }

    int64_t code = raft_json_integer(answer, "exit", EXIT_FALSE);
    /* complain() prints the command's name, so a verb of the same name is left out. */
    bool is_own = strcmp(raft_json_string(answer, "verb", ""), call->command->name) == 0;
    const char *error = raft_json_string(answer, is_own ? "reason" : "error",
                                         "the request failed for an unknown reason");
    return complain(call, code > 0 && code < 256 ? (int)code : EXIT_FALSE, "%s", error);
}
