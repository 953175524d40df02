/* SPDX-License-Identifier: MIT
 *
 * Answers the system calls that name a process or a thread. The ids that the program knows are
 * virtual. To the real kernel they would mean other processes, so none may reach it. The program
 * sees a machine on which it is alone, and where priorities have no effect.
 *
 * calls.c answers those that send signals. `a` is the array of a call's arguments.
 */
#include <fcntl.h>
#include <linux/capability.h>

#include "shim.h"

enum { USUAL_PRIORITY = 20, SCHED_ATTR_BYTES = 48 };

/* Returns `result` if the id is 0, which means the caller, or that of one of its threads. */
static long if_own(int id, long result)
{
    return id == 0 || has_thread(id) ? result : -ESRCH;
}

/* The same for a call that fills a buffer. `from` nullptr gives zeros. */
static long give_if_own(int id, void *to, const void *from, size_t bytes)
{
    long result = if_own(id, 0);
    return result < 0 ? result : copy_out(to, from, bytes);
}

/* Lets the kernel answer for the real process. */
static long pass_as_caller(long number, const union shim_word *a)
{
    long result = if_own(a[0].i, 0);
    return result < 0 ? result
                      : gate(number, REAL(getpid, 0), a[1].n, a[2].n, a[3].n, a[4].n, a[5].n);
}

static long use_capabilities(long number, const union shim_word *a)
{
    struct __user_cap_header_struct *given = a[0].p;
    if (given == nullptr || given->pid == 0) {
        return NOT_OURS;
    }

    struct __user_cap_header_struct header = {given->version, 0};
    return has_thread(given->pid) ? gate(number, (long)&header, a[1].n, 0, 0, 0, 0) : -ESRCH;
}

static long get_affinity(const union shim_word *a)
{
    long result = give_if_own(a[0].i, a[2].p, &(long){(1L << count_processors()) - 1}, MASK_BYTES);
    return result < 0 ? result : MASK_BYTES;
}

long id_call(long number, const union shim_word *a)
{
    switch (number) {
    case SYS_getpid:
    case SYS_getpgrp: return own_pid;
    case SYS_getppid: return own_pid - 1;
    case SYS_getpgid:
    case SYS_getsid: return if_own(a[0].i, own_pid);
    case SYS_setpgid:
    case SYS_sched_setaffinity:
    case SYS_sched_setparam:
    case SYS_sched_setscheduler:
    case SYS_sched_setattr:
    case SYS_sched_getscheduler: return if_own(a[0].i, 0); /* SCHED_OTHER is 0. */
    case SYS_sched_getaffinity: return get_affinity(a);
    case SYS_sched_getparam: return give_if_own(a[0].i, a[1].p, nullptr, sizeof(int));
    case SYS_sched_getattr:
        return give_if_own(a[0].i, a[1].p, (uint32_t[SCHED_ATTR_BYTES / 4]){SCHED_ATTR_BYTES},
                           SCHED_ATTR_BYTES);
    case SYS_sched_rr_get_interval:
        return give_if_own(a[0].i, a[1].p, nullptr, sizeof(struct timespec));
    case SYS_getpriority: return if_own(a[1].i, USUAL_PRIORITY);
    case SYS_setpriority:
    case SYS_ioprio_get:
    case SYS_ioprio_set: return if_own(a[1].i, 0);
    case SYS_prlimit64:
    case SYS_get_robust_list:
    case SYS_migrate_pages:
    case SYS_move_pages:
    case SYS_process_vm_readv:
    case SYS_process_vm_writev: return pass_as_caller(number, a);
    case SYS_capget:
    case SYS_capset: return use_capabilities(number, a);
    case SYS_fcntl: /* The owner of a file gets SIGIO and SIGURG. */
        return a[1].i == F_SETOWN || a[1].i == F_SETOWN_EX ? 0 : NOT_OURS;
    case SYS_ptrace: return deny(EPERM, "ptrace()", false);
    case SYS_kcmp: return deny(ENOSYS, "kcmp()", false);
    case SYS_perf_event_open: return deny(ENOSYS, "perf_event_open()", false);
    default: return NOT_OURS;
    }
}
