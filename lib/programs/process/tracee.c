/* SPDX-License-Identifier: MIT
 *
 * Wraps ptrace and the calls that access the memory of another process.
 */
#include "process/tracee.h"

#include <errno.h>
#include <signal.h>
#include <string.h>
#include <sys/ptrace.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <sys/wait.h>
#include <unistd.h>

enum { CALL_STOP = SIGTRAP | 0x80, ARGUMENTS = 6 }; /* CALL_STOP: see PTRACE_O_TRACESYSGOOD */

bool raft_tracee_read(const struct raft_tracee *thread, uintptr_t from, void *to, size_t bytes)
{
    struct iovec local = {.iov_base = to, .iov_len = bytes};
    struct iovec remote = {.iov_base = (void *)from, .iov_len = bytes};
    return process_vm_readv(thread->tid, &local, 1, &remote, 1, 0) == (ssize_t)bytes;
}

bool raft_tracee_write(const struct raft_tracee *thread, uintptr_t to, const void *from,
                       size_t bytes)
{
    struct iovec local = {.iov_base = (void *)(uintptr_t)from, .iov_len = bytes};
    struct iovec remote = {.iov_base = (void *)to, .iov_len = bytes};
    return process_vm_writev(thread->tid, &local, 1, &remote, 1, 0) == (ssize_t)bytes;
}

bool raft_tracee_force(const struct raft_tracee *thread, uintptr_t to, const void *from,
                       size_t bytes)
{
    unsigned long word;
    for (size_t done = 0; done < bytes; done += sizeof word) {
        word = 0;
        size_t part = bytes - done < sizeof word ? bytes - done : sizeof word;
        memcpy(&word, (const char *)from + done, part);
        if (ptrace(PTRACE_POKEDATA, thread->tid, to + done, word) != 0) {
            return false;
        }
    }
    return true;
}

void raft_tracee_get(const struct raft_tracee *thread, struct raft_registers *registers)
{
    memset(registers, 0, sizeof *registers);
    registers->number = -1; /* "no system call", if the thread has died */
    raft_registers_get(thread->tid, registers);
}

void raft_tracee_set(const struct raft_tracee *thread, const struct raft_registers *registers)
{
    raft_registers_set(thread->tid, *registers);
}

uint64_t *raft_tracee_argument(struct raft_registers *registers, int argument)
{
    uint64_t *all[ARGUMENTS] = {&registers->argument0, &registers->argument1,
                                &registers->argument2, &registers->argument3,
                                &registers->argument4, &registers->argument5};
    return all[argument];
}

static struct __ptrace_syscall_info describe_stop(const struct raft_tracee *thread)
{
    struct __ptrace_syscall_info info = {0};
    ptrace(PTRACE_GET_SYSCALL_INFO, thread->tid, sizeof info, &info);
    return info;
}

bool raft_tracee_is_at_entry(const struct raft_tracee *thread)
{
    return describe_stop(thread).op == PTRACE_SYSCALL_INFO_ENTRY;
}

bool raft_tracee_is_native(const struct raft_tracee *thread)
{
    return describe_stop(thread).arch == RAFT_PROCESSOR_AUDIT;
}

void raft_tracee_interrupt(struct raft_tracee *thread)
{
    if (thread->tid != 0 && !thread->has_stopped) {
        thread->must_stop = ptrace(PTRACE_INTERRUPT, thread->tid, nullptr, nullptr) == 0;
        thread->has_stopped = !thread->must_stop; /* The call fails for a dead thread. */
    }
}

bool raft_tracee_step(struct raft_tracee *thread)
{
    for (;;) {
        siginfo_t info;
        int status;
        if (ptrace(PTRACE_SYSCALL, thread->tid, nullptr, nullptr) != 0) {
            return false;
        }

        /* WNOWAIT only peeks: an exit must remain for keeper.c. A stop is consumed below. */
        while (waitid(P_PID, (id_t)thread->tid, &info, WEXITED | WSTOPPED | WNOWAIT | __WALL) !=
               0) {
            if (errno != EINTR) {
                return false;
            }
        }
        if (info.si_code == CLD_EXITED || info.si_code == CLD_KILLED ||
            info.si_code == CLD_DUMPED || waitpid(thread->tid, &status, __WALL) < 0) {
            return false;
        }

        if (WSTOPSIG(status) == CALL_STOP) {
            return true;
        }

        if (status >> 16 == 0) { /* a signal, not a ptrace event */
            thread->signals |= UINT64_C(1) << (WSTOPSIG(status) - 1);
        }
    }
}

void raft_tracee_resume(struct raft_tracee *thread, int how, int signal)
{
    /* Sends the signals again that raft_tracee_step() has held back. */
    for (int i = 1; thread->signals != 0; i++, thread->signals >>= 1) {
        if ((thread->signals & 1) != 0) {
            syscall(SYS_tgkill, thread->pid, thread->tid, i);
        }
    }

    thread->has_stopped = false;
    if (thread->must_stop) { /* Any other stop has cancelled the request, so it is repeated. */
        ptrace(PTRACE_INTERRUPT, thread->tid, nullptr, nullptr);
    }

    if (how == PTRACE_CONT && thread->is_watched) {
        how = PTRACE_SYSCALL;
    }

    ptrace((enum __ptrace_request)how, thread->tid, nullptr, signal);
}

long raft_tracee_call(struct raft_tracee *thread, uintptr_t instruction, long number,
                      const unsigned long long arguments[6])
{
    struct raft_registers former;
    struct raft_registers changed;
    raft_tracee_get(thread, &former);

    changed = former;
    changed.instruction = instruction;
    changed.next_number = number;
    changed.number = -1; /* no restart of an interrupted call */
    for (int i = 0; i < ARGUMENTS; i++) {
        *raft_tracee_argument(&changed, i) = arguments[i];
    }
    raft_tracee_set(thread, &changed);

    for (int i = 0; i < 2; i++) { /* syscall entry and syscall exit */
        if (!raft_tracee_step(thread)) {
            return -ESRCH;
        }
    }

    raft_tracee_get(thread, &changed);
    raft_tracee_set(thread, &former);
    return changed.result;
}
