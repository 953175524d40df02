/* SPDX-License-Identifier: MIT
 *
 * Sets the seccomp filter of sockets.h on a new thread, which starts the program. The second half
 * receives the calls that the filter has stopped, and answers them.
 */
#include "process/sockets.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/audit.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <netinet/in.h>
#include <poll.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

#include "base/file.h"
#include "base/process.h"
#include "base/processor.h"
#include "process/family.h"

/* Older kernel headers lack these. With WAIT_KILLABLE (Linux 5.19), a signal does not repeat a call
 * that we have received. OF_THREAD is PIDFD_THREAD (Linux 6.9). */
enum { CALL_PIDFD_OPEN = 434, CALL_PIDFD_GETFD = 438, WAIT_KILLABLE = 1 << 5, OF_THREAD = O_EXCL };

/* Instructions of the filter. IF and IF_NOT guard only the next one. */
#define LOAD(field)      BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, field))
#define RETURN(action)   BPF_STMT(BPF_RET | BPF_K, action)
#define IF(value)        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, value, 0, 1)
#define IF_NOT(value)    BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, value, 1, 0)
#define AT(call, action) IF(call), RETURN(action)

/* The work of the thread of raft_sockets_watch(). A filter applies to one thread and its children,
 * so the other threads of this process stay without it. */
struct job {
    void (*start)(void *context);
    void (*serve)(void *context, int calls); /* nullptr = execve is not stopped */
    void *context;
    bool is_client;
    bool has_door;
    bool lacks_relay;
    _Atomic int calls;   /* delivers the stopped calls; -1 = there is no filter */
    const char *refusal; /* why there is none */
};

/* Sets the filter for this thread. Returns the descriptor that delivers the stopped calls, or -1.
 * io_uring would bypass the filter, so it gets ENOSYS: then programs use other calls. */
static int set_filter(const struct job *job)
{
    const uint32_t of_servers = job->is_client ? SECCOMP_RET_ALLOW : SECCOMP_RET_USER_NOTIF;
    const uint32_t of_scripts = job->serve == nullptr ? SECCOMP_RET_ALLOW : SECCOMP_RET_USER_NOTIF;
    const uint32_t of_sends = job->lacks_relay ? SECCOMP_RET_ALLOW : of_servers;
    const uint32_t of_sockets = job->lacks_relay ? SECCOMP_RET_USER_NOTIF : SECCOMP_RET_ALLOW;
    const uint32_t of_mptcp =
        job->has_door ? SECCOMP_RET_ERRNO | EPROTONOSUPPORT : SECCOMP_RET_ALLOW;
    struct sock_filter lines[] = {
        LOAD(arch),
        IF_NOT(RAFT_PROCESSOR_AUDIT),
        RETURN(SECCOMP_RET_USER_NOTIF),
        LOAD(nr),
        AT(SYS_io_uring_setup, SECCOMP_RET_ERRNO | ENOSYS),
        AT(SYS_execve, of_scripts),
        AT(SYS_bind, of_servers),
        AT(SYS_listen, of_servers),
        AT(SYS_connect, SECCOMP_RET_USER_NOTIF),
        AT(SYS_sendmsg, of_sends),
        AT(SYS_sendmmsg, of_sends),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_socket, 0, 4),
        LOAD(args[2]), /* the protocol */
        AT(IPPROTO_MPTCP, of_mptcp),
        RETURN(of_sockets),
        IF_NOT(SYS_sendto),
        RETURN(SECCOMP_RET_ALLOW),
        LOAD(args[5]), /* the length of the address */
        IF(0),
        RETURN(SECCOMP_RET_ALLOW),
        RETURN(job->lacks_relay ? SECCOMP_RET_ALLOW : SECCOMP_RET_USER_NOTIF)};
    const struct sock_fprog filter = {.len = sizeof lines / sizeof lines[0], .filter = lines};
    const unsigned long flags = SECCOMP_FILTER_FLAG_NEW_LISTENER;

    if (!RAFT_PROCESSOR_IS_SUPPORTED || prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) != 0) {
        return -1;
    }

    /* A kernel before 5.19 refuses WAIT_KILLABLE. */
    long fd = syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, flags | WAIT_KILLABLE, &filter);
    return (int)(fd >= 0 ? fd : syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, flags, &filter));
}

/* Copies the descriptor `fd` of another process. Closes `process`, which is a pidfd or -1. */
static int copy_descriptor(int process, int fd)
{
    int copy = process >= 0 ? (int)syscall(CALL_PIDFD_GETFD, process, fd, 0) : -1;
    raft_file_close(&process);
    return copy;
}

/* Returns why the descriptors of a child cannot be copied; nullptr if they can. */
static const char *find_refusal(void)
{
    char scope[8] = "";
    (void)raft_file_read("/proc/sys/kernel/yama/ptrace_scope", scope, sizeof scope); /* or none */
    if (scope[0] == '3' || (scope[0] == '2' && geteuid() != 0)) {
        return "this machine forbids tracing (kernel.yama.ptrace_scope is above 1)";
    }

    /* Tries the call with an invalid descriptor: EBADF shows that the call itself is allowed. */
    if (copy_descriptor(raft_process_open(getpid()), -1) < 0 && errno == EBADF) {
        return nullptr;
    }

    return errno == ENOSYS ? "they require pidfd_getfd (Linux 5.6 or later)"
                           : "this container forbids pidfd_getfd. Start it with "
                             "--cap-add=SYS_PTRACE";
}

static void *run_job(void *context)
{
    struct job *job = context;
    if (job->refusal == nullptr && !job->lacks_relay) {
        job->refusal = find_refusal();
    }

    if (job->refusal == nullptr) {
        job->calls = set_filter(job);
    }
    if (job->refusal == nullptr && job->calls < 0) {
        job->refusal = errno == EBUSY ? "another program is already intercepting system calls"
                                      : "they need seccomp filters, on x86-64 or arm64";
    }

    /* A server is started also without the filter, unless a door depends on it. A client is not. */
    if (job->start != nullptr && (job->calls >= 0 || !(job->is_client || job->has_door))) {
        job->start(job->context);
    }
    return nullptr;
}

static void await_job(struct job *job, pthread_t thread)
{
    if (job->serve == nullptr) {
        pthread_join(thread, nullptr);
        return;
    }

    while (pthread_tryjoin_np(thread, nullptr) == EBUSY) {
        if (poll(&(struct pollfd){.fd = job->calls, .events = POLLIN}, 1, 1) > 0) {
            job->serve(job->context, job->calls);
        }
    }
}

static int watch(struct job job, char *why, size_t why_bytes)
{
    pthread_t thread;
    if (pthread_create(&thread, nullptr, run_job, &job) == 0) {
        await_job(&job, thread);
    } else {
        job.refusal = "cannot start a thread (see ulimit -u)";
        run_job(&job); /* After a refusal it sets no filter. */
    }

    if (job.calls < 0) {
        snprintf(why, why_bytes, "Network faults are off: %s.", job.refusal);
    }
    return job.calls;
}

int raft_sockets_watch(void (*start)(void *context), void *context, char *why, size_t why_bytes)
{
    return watch((struct job){.start = start, .context = context, .calls = -1}, why, why_bytes);
}

int raft_sockets_watch_client(void (*start)(void *context), void *context, char *why,
                              size_t why_bytes)
{
    const struct job job = {.start = start, .context = context, .is_client = true, .calls = -1};
    return watch(job, why, why_bytes);
}

int raft_sockets_watch_script(void (*start)(void *context), void (*serve)(void *context, int calls),
                              void *context, char *why, size_t why_bytes)
{
    const struct job job = {.start = start, .serve = serve, .context = context, .calls = -1};
    return watch(job, why, why_bytes);
}

int raft_sockets_watch_guarded(void (*start)(void *context), void *context, bool has_relay,
                               char *why, size_t why_bytes)
{
    const struct job job = {.start = start,
                            .context = context,
                            .has_door = true,
                            .lacks_relay = !has_relay,
                            .calls = -1};
    return watch(job, why, why_bytes);
}

int raft_sockets_give(int calls, const struct raft_sockets_call *call, int fd, bool closes_at_exec)
{
    struct seccomp_notif_addfd request = {
        .id = call->id, .srcfd = (uint32_t)fd, .newfd_flags = closes_at_exec ? O_CLOEXEC : 0};
    return ioctl(calls, SECCOMP_IOCTL_NOTIF_ADDFD, &request);
}

/* The work of the thread of raft_sockets_try_giving(). */
static void *try_giving(void *result)
{
    int calls = set_filter(&(struct job){.has_door = true, .lacks_relay = true});
    int *error = result;
    if (calls < 0) {
        *error = errno == EBUSY ? EBUSY : ENOSYS;
        return nullptr;
    }

    /* No call is stopped: ENOENT shows that the kernel knows the request. */
    bool is_known =
        raft_sockets_give(calls, &(struct raft_sockets_call){}, calls, true) < 0 && errno == ENOENT;
    *error = is_known ? 0 : ENOTSUP;
    close(calls);
    return nullptr;
}

int raft_sockets_try_giving(void)
{
    pthread_t thread;
    int error = EAGAIN;
    if (pthread_create(&thread, nullptr, try_giving, &error) == 0) {
        pthread_join(thread, nullptr);
    }
    return error;
}

bool raft_sockets_test(char *why, size_t why_bytes)
{
    int calls = raft_sockets_watch(nullptr, nullptr, why, why_bytes);
    return calls >= 0 && close(calls) == 0;
}

bool raft_sockets_next(int calls, struct raft_sockets_call *call)
{
    struct seccomp_notif notice = {.id = 0};
    struct pollfd ready = {.fd = calls, .events = POLLIN};

    /* The ioctl() would block if no call waits, so poll() asks first. */
    if (poll(&ready, 1, 0) <= 0 || (ready.revents & POLLIN) == 0) {
        return false;
    }

    /* Either `calls` is a line, or the thread has died and recv() fails too. */
    if (ioctl(calls, SECCOMP_IOCTL_NOTIF_RECV, &notice) != 0) {
        return recv(calls, call, sizeof *call, MSG_DONTWAIT) == (ssize_t)sizeof *call;
    }

    *call = (struct raft_sockets_call){
        .id = notice.id,
        .thread = (pid_t)notice.pid,
        .number = notice.data.arch == RAFT_PROCESSOR_AUDIT ? notice.data.nr : -1};
    memcpy(call->arguments, notice.data.args, sizeof call->arguments);
    return true;
}

void raft_sockets_answer(int calls, const struct raft_sockets_call *call, int64_t result)
{
    struct seccomp_notif_resp answer = {.id = call->id};
    if (result == RAFT_SOCKETS_PASS) {
        answer.flags = SECCOMP_USER_NOTIF_FLAG_CONTINUE;
    } else if (result < 0) {
        answer.error = (int32_t)result;
    } else {
        answer.val = result;
    }

    /* Either `calls` is a line, or the thread has died and send() fails too. */
    if (ioctl(calls, SECCOMP_IOCTL_NOTIF_SEND, &answer) != 0) {
        const struct raft_sockets_result message = {call->id, result};
        (void)send(calls, &message, sizeof message, MSG_NOSIGNAL);
    }
}

int raft_sockets_copy(const struct raft_sockets_call *call)
{
    char path[48];
    char text[512];
    int fd = (int)call->arguments[0];
    int thread = (int)syscall(CALL_PIDFD_OPEN, call->thread, OF_THREAD);
    if (thread >= 0) {
        return copy_descriptor(thread, fd);
    }

    /* An older kernel has pidfds only for processes: finds the process of the thread. */
    snprintf(path, sizeof path, "/proc/%d/status", call->thread);
    pid_t pid = (pid_t)raft_family_read_number(path, "\nTgid:", 10);
    int copy = copy_descriptor(raft_process_open(pid != 0 ? pid : call->thread), fd);

    if (copy < 0 && (errno == EBADF || errno == ESRCH)) {
        /* If the main thread has ended, the copy fails also for a valid descriptor: ENOTSUP. */
        snprintf(path, sizeof path, "/proc/%d/fd/%d", call->thread, fd);
        errno = readlink(path, text, sizeof text) > 0 ? ENOTSUP : EBADF;
    }
    return copy;
}

static bool is_open_port(int fd)
{
    /* The port is at the same place in the addresses of IPv4 and IPv6. */
    struct sockaddr_in address = {.sin_family = AF_UNSPEC};
    (void)getsockname(fd, (struct sockaddr *)&address, &(socklen_t){sizeof address});
    bool is_internet = address.sin_family == AF_INET || address.sin_family == AF_INET6;
    if (!is_internet || address.sin_port == 0) {
        return false;
    }

    int type = 0;
    (void)getsockopt(fd, SOL_SOCKET, SO_TYPE, &type, &(socklen_t){sizeof type});
    if (type == SOCK_DGRAM) {
        return getpeername(fd, (struct sockaddr *)&address, &(socklen_t){sizeof address}) != 0;
    }

    int listens = 0;
    (void)getsockopt(fd, SOL_SOCKET, SO_ACCEPTCONN, &listens, &(socklen_t){sizeof listens});
    return listens != 0;
}

bool raft_sockets_has_port(pid_t pid)
{
    char path[48];
    snprintf(path, sizeof path, "/proc/%d/fd", pid);
    DIR *descriptors = opendir(path);

    bool has_port = false;
    for (const char *name; (name = raft_file_next(&descriptors)) != nullptr;) {
        int copy = copy_descriptor(raft_process_open(pid), (int)strtol(name, nullptr, 10));
        has_port |= copy >= 0 && is_open_port(copy);
        raft_file_close(&copy);
    }
    return has_port;
}

bool raft_sockets_read(const struct raft_sockets_call *call, uint64_t from, void *to, size_t bytes)
{
    const struct iovec here = {.iov_base = to, .iov_len = bytes};
    const struct iovec there = {.iov_base = (void *)(uintptr_t)from, .iov_len = bytes};
    errno = EFAULT; /* stays after a partial read */
    return bytes == 0 || process_vm_readv(call->thread, &here, 1, &there, 1, 0) == (ssize_t)bytes;
}

bool raft_sockets_write(const struct raft_sockets_call *call, uint64_t to, uint32_t value)
{
    const struct iovec here = {.iov_base = &value, .iov_len = sizeof value};
    const struct iovec there = {.iov_base = (void *)(uintptr_t)to, .iov_len = sizeof value};
    return process_vm_writev(call->thread, &here, 1, &there, 1, 0) == (ssize_t)sizeof value;
}
