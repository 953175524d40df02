/* SPDX-License-Identifier: MIT */
/* flock() does not tell who holds it. So a command also "signs" the directory: it locks a byte
 * whose offset encodes its pid and its start time (fcntl(2), F_OFD_SETLK). */
#include "cluster/lock.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/file.h"
#include "base/process.h"
#include "base/quote.h"
#include "project/needs.h"
#include "shm/run.h"
#include "spec/needs.h"
#include "spec/restoring.h"
#include "spec/stored.h"
#include "view/contact.h"

enum { POLL_MS = 20, UNSIGNED_MS = 1000, PENDING = -1 };
enum { PID_BITS = 22 }; /* PID_MAX_LIMIT of Linux */

/* Each kind of signature has a range of offsets. */
enum signature { SIGNATURE_HOLDS, SIGNATURE_ANNOUNCES };
constexpr off_t RANGE_BYTES = INT64_C(1) << 61;

struct signer {
    pid_t pid; /* 0 = none */
    uint64_t start_ticks;
};

static struct {
    int fd;
    bool is_held;
    struct raft_paths paths; /* of the cluster whose directory is locked */
    uint64_t cluster;        /* the id of the call's cluster at the last lock_note() */
    uint64_t restored;       /* raft_shm_restored() at that time */
} lock = {.fd = -1};

/* One run of lock_take(). */
struct lock_wait {
    struct call *call;
    struct lock_request request;
    uint64_t began_ms;
    struct signer awaited;
    uint64_t awaited_since_ms;
    bool has_said;
};

/* -- signatures -------------------------------------------------------------------------------- */

/* Without its signature, a command still has the lock, but others cannot name it. */
static void sign(enum signature signature, bool is_signed)
{
    char state;
    uint64_t start_ticks = 0;
    if (!raft_process_read_state(getpid(), &state, &start_ticks)) {
        return;
    }

    off_t offset = (off_t)(start_ticks << PID_BITS) + getpid();
    struct flock byte = {.l_type = is_signed ? F_RDLCK : F_UNLCK,
                         .l_start = signature * RANGE_BYTES + offset,
                         .l_len = 1};
    (void)fcntl(lock.fd, F_OFD_SETLK, &byte);
}

static struct signer find_signer(enum signature signature)
{
    struct flock range = {
        .l_type = F_WRLCK, .l_start = signature * RANGE_BYTES, .l_len = RANGE_BYTES};
    if (fcntl(lock.fd, F_OFD_GETLK, &range) != 0 || range.l_type == F_UNLCK) {
        return (struct signer){};
    }

    off_t offset = range.l_start % RANGE_BYTES;
    return (struct signer){(pid_t)(offset % (1 << PID_BITS)), (uint64_t)offset >> PID_BITS};
}

/* False for a command in another PID namespace, whose pid means nothing here. */
static bool is_visible(struct signer signer)
{
    return signer.pid != 0 && raft_process_state(signer.pid, signer.start_ticks) != 0;
}

static bool is_ancestor(struct signer signer)
{
    pid_t pid = getppid();
    while (pid > 0 && pid != signer.pid) {
        pid = raft_process_parent(pid);
    }
    return pid > 0 && is_visible(signer);
}

/* Returns "`raftctl up -d` (pid 12)", which is valid until the next call. */
static const char *describe(struct signer signer)
{
    static char text[512];
    char words[4096];
    if (!is_visible(signer) || !raft_process_words(signer.pid, words, sizeof words)) {
        return "another process";
    }

    char line[400] = "raftctl";
    for (const char *word = words + strlen(words) + 1; *word != '\0'; word += strlen(word) + 1) {
        append(line, sizeof line, " %s", raft_quote_word(word).text);
    }

    raft_text_format(text, sizeof text, "`%s` (pid %d)", line, signer.pid);
    return text;
}

void lock_announce(bool has_work)
{
    sign(SIGNATURE_ANNOUNCES, has_work);
}

bool lock_is_announced(void)
{
    struct signer signer = find_signer(SIGNATURE_ANNOUNCES);
    return signer.pid != 0 && !is_ancestor(signer);
}

/* -- taking the lock --------------------------------------------------------------------------- */

/* The holder may have deleted the directory, and another command may have created it again. */
static bool is_open(void)
{
    struct stat opened;
    struct stat present;
    return fstat(lock.fd, &opened) == 0 && stat(lock.paths.data, &present) == 0 &&
           opened.st_dev == present.st_dev && opened.st_ino == present.st_ino;
}

/* A command that has failed before it created its cluster must leave no directory. */
static void remove_if_empty(void)
{
    if (lock.is_held && is_open()) {
        (void)rmdir(lock.paths.data);
    }
}

/* Returns an exit code, or PENDING. */
static int open_directory(struct call *call, const struct lock_request *request)
{
    raft_file_close(&lock.fd);
    lock.fd = open(lock.paths.data, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (lock.fd >= 0) {
        return EXIT_DONE;
    }

    int cause = errno;
    if (request->creates) {
        char message[2 * PATH_MAX];
        must_succeed(call, raft_paths_make_data(&lock.paths, message, sizeof message), message);
    }
    if (request->creates && cause == ENOENT) {
        return PENDING;
    }

    if (!request->creates && request->application == nullptr && !call_exists(call)) {
        call_close(call);
        int code = call_open(call, true); /* It complains, unless the cluster has just appeared. */
        return code == EXIT_DONE ? PENDING : code;
    }

    return complain(call, exit_of_errno(cause), "cannot lock %s: %s", lock.paths.data,
                    strerror(cause));
}

bool lock_yields_to_change(const struct raft_view *view, uint64_t waited_ms)
{
    return waited_ms < LOCK_PATIENCE_MS && view_runs(view) && !view->frozen &&
           raft_view_could_elect(view, &view->config, 0);
}

/* Returns an exit code, or PENDING. */
static int await_command(struct lock_wait *wait, struct signer other)
{
    uint64_t now_ms = raft_clock_ms();
    if (other.pid != wait->awaited.pid) {
        wait->awaited = other;
        wait->awaited_since_ms = now_ms;
        wait->has_said = false;
    }

    const struct call *call = wait->call;
    if (wait->request.timeout_ms != 0 && now_ms - wait->began_ms >= wait->request.timeout_ms) {
        return complain(call, EXIT_TIMEOUT,
                        "timed out waiting for %s, which is changing cluster %s", describe(other),
                        lock.paths.name);
    }

    /* A holder signs a moment after it has got the lock. */
    bool is_known = other.pid != 0 || now_ms - wait->awaited_since_ms >= UNSIGNED_MS;
    if (is_known && !wait->has_said) {
        say(call, "waiting for %s, which is changing cluster %s", describe(other), lock.paths.name);
        wait->has_said = true;
    }

    (void)poll(nullptr, 0, POLL_MS); /* flock() has no timeout. */
    return PENDING;
}

/* Every command leaves a consistent cluster after SIGKILL, which also ends a suspended one. Returns
 * an exit code, or PENDING. */
static int end_holder(struct lock_wait *wait, struct signer holder)
{
    const char *name = describe(holder);
    int pidfd = raft_process_find(holder.pid, holder.start_ticks);
    bool is_ended = pidfd >= 0 && raft_process_signal(pidfd, SIGKILL);
    raft_file_close(&pidfd);

    /* The holder may just have finished. */
    if (!is_ended && find_signer(SIGNATURE_HOLDS).pid != holder.pid) {
        return PENDING;
    }

    if (!is_ended) {
        return complain(wait->call, EXIT_TIMEOUT,
                        "%s has locked %s, and cannot be ended from here; end it, and try again",
                        name, lock.paths.data);
    }

    call_warn(wait->call, "killed %s, which did not finish within %d s", name,
              LOCK_PATIENCE_MS / 1000);
    wait->awaited_since_ms = raft_clock_ms();
    return PENDING;
}

/* Returns an exit code, or PENDING. */
static int await_holder(struct lock_wait *wait)
{
    struct signer holder = find_signer(SIGNATURE_HOLDS);
    if (is_ancestor(holder)) {
        return EXIT_DONE;
    }

    bool is_overdue = holder.pid == wait->awaited.pid &&
                      raft_clock_ms() - wait->awaited_since_ms >= LOCK_PATIENCE_MS;
    if (is_overdue && wait->request.ends_holder) {
        return end_holder(wait, holder);
    }
    return await_command(wait, holder);
}

/* The cluster may run again, with another table. */
static void close_ended_run(struct call *call)
{
    if (call->shm != nullptr) {
        call_refresh(call);
    }

    if (call->shm == nullptr || !view_runs(call->view)) {
        call_close(call);
    }
}

static bool must_yield(const struct lock_wait *wait)
{
    struct call *call = wait->call;
    if (wait->request.yields == nullptr || !lock_is_announced() || !call_exists(call)) {
        return false;
    }

    close_ended_run(call);
    return call_open(call, true) == EXIT_DONE &&
           wait->request.yields(call->view, raft_clock_ms() - wait->began_ms);
}

/* Returns an exit code, or PENDING. */
static int try_to_take(struct lock_wait *wait)
{
    struct call *call = wait->call;
    const char *application = wait->request.application;
    if (application == nullptr) {
        application = needs_find_application(call);
    }

    lock.paths = call->paths;
    if (application != nullptr) {
        raft_needs_paths(&call->paths, application, &lock.paths);
    }

    int code = is_open() ? EXIT_DONE : open_directory(call, &wait->request);
    if (code != EXIT_DONE) {
        return code;
    }

    if (flock(lock.fd, LOCK_EX | LOCK_NB) != 0) {
        if (errno == EWOULDBLOCK) {
            return await_holder(wait);
        }
        return complain(call, exit_of_errno(errno),
                        "cannot lock %s: %s (if it is on a network file system, set RAFTCTL_HOME "
                        "to a directory on a local disk)",
                        lock.paths.data, strerror(errno));
    }

    if (!is_open()) {
        return PENDING;
    }

    if (must_yield(wait)) {
        (void)flock(lock.fd, LOCK_UN);
        return await_command(wait, find_signer(SIGNATURE_ANNOUNCES));
    }

    sign(SIGNATURE_HOLDS, true);
    return EXIT_DONE;
}

int lock_take(struct call *call, struct lock_request request)
{
    if (lock.is_held) {
        return EXIT_DONE;
    }

    uint64_t now_ms = raft_clock_ms();
    struct lock_wait wait = {call, request, .began_ms = now_ms, .awaited_since_ms = now_ms};
    int code = PENDING;
    while (code == PENDING) {
        code = try_to_take(&wait);
    }

    if (request.creates) {
        (void)atexit(remove_if_empty); /* Without it, only an empty directory may remain. */
    }

    close_ended_run(call);
    lock.is_held = code == EXIT_DONE;
    return code;
}

/* -- between two turns ------------------------------------------------------------------------- */

/* Returns 0 for a cluster that is missing or damaged. */
static uint64_t read_id(const struct call *call)
{
    static struct raft_spec spec; /* large */
    return raft_stored_peek(&call->paths, &spec) ? spec.cluster : 0;
}

void lock_note(const struct call *call)
{
    lock.cluster = read_id(call);
    lock.restored = call->shm != nullptr ? raft_shm_restored(call->shm) : 0;
}

void lock_release(const struct call *call)
{
    lock_note(call);
    if (lock.is_held) {
        sign(SIGNATURE_HOLDS, false);
        (void)flock(lock.fd, LOCK_UN); /* It fails only for an invalid descriptor. */
        lock.is_held = false;
    }
}

int lock_check(struct call *call, enum lock_sameness sameness)
{
    const char *name = call->paths.name;
    uint64_t id = read_id(call);
    if (id != lock.cluster) {
        return complain(call, id == 0 ? EXIT_NO_SUCH : EXIT_REFUSED,
                        "another command has %s cluster %s meanwhile",
                        id == 0 ? "deleted" : "created a new", name);
    }

    if (sameness == SAME_CLUSTER) {
        return EXIT_DONE;
    }

    if (call->shm != nullptr) {
        call_refresh(call);
    }

    if (!view_runs(call->view) || call->view->cluster.going_down != 0) {
        return complain(call, EXIT_NOT_RUNNING, "cluster %s was stopped meanwhile", name);
    }

    if (sameness == SAME_RUN) {
        return EXIT_DONE;
    }

    if (raft_restoring_state(&call->paths) != RAFT_RESTORE_NONE ||
        raft_shm_restored(call->shm) != lock.restored) {
        return complain(call, EXIT_REFUSED,
                        "another command has replaced the data of cluster %s meanwhile", name);
    }
    return EXIT_DONE;
}

int lock_resume(struct call *call, enum lock_sameness sameness)
{
    /* This check spares the wait, and has the better message for a deleted cluster. */
    int code = lock_check(call, SAME_CLUSTER);
    if (code == EXIT_DONE) {
        code = lock_take(call, (struct lock_request){});
    }
    return code == EXIT_DONE ? lock_check(call, sameness) : code;
}
