/* SPDX-License-Identifier: MIT
 *
 * Disk faults (disk/tracer.h) for the process of a node.
 *
 * A node of our Raft has no keeper, so it forks a tracer. The node then runs on a second thread,
 * and the first one is not traced: /proc shows the state of the first thread, and a stop for the
 * tracer would look like a pause there.
 */
#include "traced.h"

#include <errno.h>
#include <pthread.h>
#include <string.h>
#include <sys/prctl.h>
#include <unistd.h>

#include "base/file.h"
#include "base/text.h"
#include "disk/power.h"
#include "log/last_write.h"
#include "supervisor/spawn.h"

enum raft_error open_disk_tracer(const struct node_options *options, struct parts *parts,
                                 struct raft_disk_tracer **tracer)
{
    *tracer = nullptr;
    if (!parts->spec.disk_faults || options->table == nullptr || options->data == nullptr) {
        return RAFT_OK;
    }

    enum raft_error error = make_node_folder(options, parts);
    if (error != RAFT_OK) {
        return error;
    }

    *tracer = raft_disk_tracer_open(options->data, raft_spec_has_servers(&parts->spec), parts->shm,
                                    parts->self->slot, options->incarnation);
    return *tracer != nullptr ? RAFT_OK
                              : raft_text_fail(parts->message, sizeof parts->message, RAFT_BUSY,
                                               "--disk-faults cannot use %s" RAFT_DISK_UNDO ": %s",
                                               options->data, strerror(errno));
}

/* The tracer's process. Writes 0 or an errno to `result`, and ends after the node. */
[[noreturn]] static void trace_node(struct raft_disk_tracer *tracer, pid_t thread, int result)
{
    sigset_t signals;
    int status = 0;

    sigfillset(&signals);
    sigprocmask(SIG_BLOCK, &signals, nullptr);
    prctl(PR_SET_PDEATHSIG, 0); /* It seals the records after a kill of the node or its group. */
    setsid();

    int error = raft_disk_tracer_attach(thread) ? 0 : errno;
    if (write(result, &error, sizeof error) != sizeof error || error != 0) {
        _exit(1);
    }

    raft_disk_tracer_close_others(tracer);
    sigemptyset(&signals);
    sigaddset(&signals, SIGCHLD);

    while ((thread = raft_disk_tracer_next(tracer, &status)) >= 0) {
        if (thread > 0) {
            raft_disk_tracer_resume(thread, status);
        } else {
            raft_disk_tracer_wait(tracer, &signals);
        }
    }

    raft_disk_tracer_end(tracer);
    _exit(0);
}

/* Forks the tracer of this thread, and then sets the filter. Returns 0 or an errno. */
static int start_tracer(struct raft_disk_tracer *tracer)
{
    pid_t thread = gettid();
    int result = -1;
    int error = 0;
    prctl(PR_SET_PTRACER, getpid()); /* Lets our children trace us. It fails without Yama. */

    pid_t pid = raft_spawn_worker(&result);
    if (pid < 0) {
        return errno;
    }

    if (pid == 0) {
        trace_node(tracer, thread, result);
    }

    /* The filter needs a tracer, so this waits until the tracer has attached. */
    if (read(result, &error, sizeof error) != sizeof error) {
        error = ECHILD;
    }
    raft_file_close(&result);

    return error != 0 || raft_disk_tracer_filter() ? error : errno;
}

enum raft_error trace_this_thread(const struct node_options *options, struct parts *parts)
{
    struct raft_disk_tracer *tracer;
    enum raft_error error = open_disk_tracer(options, parts, &tracer);
    int number = tracer != nullptr ? start_tracer(tracer) : 0;

    if (options->data != nullptr) {
        raft_last_write_add_boots(raft_power_count(options->data));
    }

    return number == 0
               ? error
               : raft_text_fail(parts->message, sizeof parts->message, RAFT_INVALID,
                                "--disk-faults cannot trace the node: %s", strerror(number));
}

struct node_thread {
    serve_node *serve;
    struct node_options *options;
    prepare_node prepare;
    sigset_t blocked;
    int code;
};

static void *run_thread(void *context)
{
    struct node_thread *node = context;
    pthread_sigmask(SIG_SETMASK, &node->blocked, nullptr);
    node->code = node->serve(node->options, node->prepare);
    return nullptr;
}

int serve_traceably(serve_node *serve, struct node_options *options, prepare_node prepare,
                    struct parts *parts)
{
    /* Only our own Raft with disk faults under a supervisor needs the second thread. A program or
     * server is traced by its keeper. If the spec cannot be read, serve() reports that. */
    if (options->table == nullptr || options->config != nullptr ||
        read_spec(options, parts) != RAFT_OK || !parts->spec.disk_faults ||
        raft_spec_is_foreign(&parts->spec)) {
        return serve(options, prepare);
    }

    struct node_thread node = {.serve = serve, .options = options, .prepare = prepare};
    pthread_t thread;
    sigset_t all;

    /* The first thread only waits, and blocks all signals so that they reach the node's thread. */
    sigfillset(&all);
    pthread_sigmask(SIG_BLOCK, &all, &node.blocked);
    int error = pthread_create(&thread, nullptr, run_thread, &node);
    if (error != 0) {
        return fail_job("cannot start a thread", RAFT_BUSY, strerror(error));
    }

    pthread_join(thread, nullptr);
    return node.code;
}
