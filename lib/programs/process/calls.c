/* SPDX-License-Identifier: MIT
 *
 * Builds the seccomp filter of calls.h as a BPF program. The filter has one block for each row of
 * `calls`: the block allows the uses that need no tracer, and stops the program at all others. The
 * "light" filter also allows the frequent waits of Go's runtime.
 */
#include "process/calls.h"

#include <errno.h>
#include <linux/filter.h>
#include <linux/futex.h>
#include <linux/seccomp.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

#include "process/inside.h"

/* The last column is the index of the argument with the timeout, or with the result of a read. */
static const struct raft_calls calls[] = {
    {SYS_futex, RAFT_CALLS_FUTEX, 3},
    {SYS_epoll_wait, RAFT_CALLS_MS, 3},
    {SYS_epoll_pwait, RAFT_CALLS_MS, 3},
    {SYS_poll, RAFT_CALLS_MS, 2},
    {SYS_nanosleep, RAFT_CALLS_TIMESPEC, 0},
    {SYS_clock_nanosleep, RAFT_CALLS_NANOSLEEP_AT, 2},
    {SYS_ppoll, RAFT_CALLS_TIMESPEC, 2},
    {SYS_select, RAFT_CALLS_TIMEVAL, 4},
    {SYS_pselect6, RAFT_CALLS_TIMESPEC, 4},
    {RAFT_CALLS_EPOLL_PWAIT2, RAFT_CALLS_TIMESPEC, 3},
    {SYS_rt_sigtimedwait, RAFT_CALLS_TIMESPEC, 2},
    {SYS_semtimedop, RAFT_CALLS_TIMESPEC, 3},
    {SYS_semop, RAFT_CALLS_UNTIMED, 0},
    {SYS_io_getevents, RAFT_CALLS_TIMESPEC, 4},
    {SYS_mq_timedsend, RAFT_CALLS_DEADLINE, 4},
    {SYS_mq_timedreceive, RAFT_CALLS_DEADLINE, 4},
    {RAFT_CALLS_FUTEX_WAITV, RAFT_CALLS_DEADLINE, 3},
    {SYS_timer_settime, RAFT_CALLS_POSIX_TIMER, 2},
    {SYS_timerfd_settime, RAFT_CALLS_TIMER, 2},
    {SYS_alarm, RAFT_CALLS_REAL, 0},
    {SYS_setitimer, RAFT_CALLS_REAL, 1},
    {SYS_setsockopt, RAFT_CALLS_REAL, 3},
    {SYS_clock_gettime, RAFT_CALLS_READ, 1},
    {SYS_gettimeofday, RAFT_CALLS_READ, 0},
    {SYS_time, RAFT_CALLS_READ, 0},
};
enum { CALLS = sizeof calls / sizeof calls[0], INSTRUCTIONS_MAX = 256 };

const struct raft_calls *raft_calls_find(long number)
{
    for (int i = 0; i < CALLS; i++) {
        if (calls[i].number == number) {
            return &calls[i];
        }
    }
    return nullptr;
}

bool raft_calls_has_timeout(struct raft_registers *registers)
{
    const struct raft_calls *call = raft_calls_find(registers->number);
    if (call == nullptr || call->kind == RAFT_CALLS_UNTIMED) {
        return false;
    }

    /* It always has one, and the result may have replaced that argument. */
    if (call->number == SYS_nanosleep) {
        return true;
    }

    uint64_t timeout = *raft_tracee_argument(registers, call->timeout);
    return call->kind == RAFT_CALLS_MS ? (int)timeout > 0 : timeout != 0;
}

/* Returns whether a stop makes the call fail with EINTR, although no handler runs (signal(7)). */
static bool fails_after_stop(long number)
{
    return number == SYS_epoll_wait || number == SYS_epoll_pwait ||
           number == RAFT_CALLS_EPOLL_PWAIT2 || number == SYS_rt_sigtimedwait ||
           number == SYS_semtimedop || number == SYS_semop || number == SYS_io_getevents;
}

struct filter {
    struct sock_filter instructions[INSTRUCTIONS_MAX];
    unsigned short count;
};

/* Appends a BPF instruction. if_true and if_false: the number of instructions that a jump skips. */
static void add_instruction(struct filter *filter, int code, uint32_t value, int if_true,
                            int if_false)
{
    filter->instructions[filter->count++] = (struct sock_filter){
        .code = (uint16_t)code, .jt = (uint8_t)if_true, .jf = (uint8_t)if_false, .k = value};
}

static void load(struct filter *filter, size_t field)
{
    add_instruction(filter, BPF_LD | BPF_W | BPF_ABS, (uint32_t)field, 0, 0);
}

/* Loads the lower 32 bits of an argument. */
static void load_argument(struct filter *filter, int argument)
{
    load(filter, offsetof(struct seccomp_data, args) + sizeof(uint64_t) * (size_t)argument);
}

static void add_return(struct filter *filter, uint32_t action)
{
    add_instruction(filter, BPF_RET | BPF_K, action, 0, 0);
}

/* Allows the call if the loaded word passes the test: BPF_JEQ (equal) or BPF_JSET (common bit). */
static void allow_if(struct filter *filter, int condition, uint32_t value)
{
    add_instruction(filter, BPF_JMP | condition | BPF_K, value, 0, 1);
    add_return(filter, SECCOMP_RET_ALLOW);
}

static void allow_unless_equal(struct filter *filter, uint32_t value)
{
    add_instruction(filter, BPF_JMP | BPF_JEQ | BPF_K, value, 1, 0);
    add_return(filter, SECCOMP_RET_ALLOW);
}

static void allow_without_timeout(struct filter *filter, const struct raft_calls *call)
{
    load_argument(filter, call->timeout);

    /* With 0 ms, the call does not wait. */
    if (call->kind == RAFT_CALLS_MS) {
        allow_if(filter, BPF_JEQ, 0);
    }

    /* The tracer must see the exit of this call in order to repeat it. */
    if (RAFT_PROCESSOR_FORGETS_CALLS && fails_after_stop(call->number)) {
        return;
    }

    if (call->kind == RAFT_CALLS_UNTIMED) {
        add_return(filter, SECCOMP_RET_ALLOW);
    } else if (call->kind == RAFT_CALLS_MS) {
        allow_if(filter, BPF_JSET, UINT32_C(1) << 31); /* negative */
    } else {
        allow_if(filter, BPF_JEQ, 0); /* nullptr; other pointers rarely end in 32 zero bits */
    }
}

/* Allows the uses of a call that need no tracer, such as waits without a timeout. */
static void add_exceptions(struct filter *filter, const struct raft_calls *call)
{
    static const int waits[] = {FUTEX_WAIT, FUTEX_WAIT_BITSET, FUTEX_WAIT_REQUEUE_PI, FUTEX_LOCK_PI,
                                13 /* FUTEX_LOCK_PI2 */};
    enum { WAITS = sizeof waits / sizeof waits[0] };

    if (call->number == SYS_clock_gettime) {
        load_argument(filter, 0);
        allow_if(filter, BPF_JEQ, CLOCK_PROCESS_CPUTIME_ID);
        allow_if(filter, BPF_JEQ, CLOCK_THREAD_CPUTIME_ID);
        allow_if(filter, BPF_JSET, UINT32_C(1) << 31); /* processor time of another process */
        load_argument(filter, 2);
        allow_if(filter, BPF_JEQ, RAFT_INSIDE_MARK); /* a call by our own code in the program */
    }

    if (call->kind == RAFT_CALLS_FUTEX) {
        load_argument(filter, 1);
        add_instruction(filter, BPF_ALU | BPF_AND | BPF_K, (uint32_t)FUTEX_CMD_MASK, 0, 0);
        /* An operation that waits jumps over the return below. */
        for (int i = 0; i < WAITS; i++) {
            add_instruction(filter, BPF_JMP | BPF_JEQ | BPF_K, (uint32_t)waits[i], WAITS - i, 0);
        }
        add_return(filter, SECCOMP_RET_ALLOW);
    }

    /* The other interval timers count processor time. */
    if (call->number == SYS_setitimer) {
        load_argument(filter, 0);
        allow_unless_equal(filter, ITIMER_REAL);
    }

    /* Only two options are timeouts. The first one jumps over the test for the second. */
    if (call->number == SYS_setsockopt) {
        load_argument(filter, 1);
        allow_unless_equal(filter, SOL_SOCKET);
        load_argument(filter, 2);
        add_instruction(filter, BPF_JMP | BPF_JEQ | BPF_K, SO_RCVTIMEO, 2, 0);
        allow_unless_equal(filter, SO_SNDTIMEO);
    }

    if (call->kind != RAFT_CALLS_READ) {
        allow_without_timeout(filter, call);
    }
}

static bool is_used_by_go(long number)
{
    return number == SYS_futex || number == SYS_nanosleep || number == SYS_epoll_pwait;
}

bool raft_calls_is_light(const struct raft_registers *registers)
{
    /* Go's code lies below 4 GiB, and the C library above. */
    bool is_below_4_gib = registers->instruction >> 32 == 0;
    return is_used_by_go(registers->number) && is_below_4_gib &&
           (registers->number != SYS_futex || (int)registers->argument1 == FUTEX_WAIT_PRIVATE);
}

/* Allows the uses of a call for which raft_calls_is_light() holds. */
static void add_light_exceptions(struct filter *filter, const struct raft_calls *call)
{
    if (call->number == SYS_futex) {
        load_argument(filter, 1);
        /* Any other operation skips the three instructions below. */
        add_instruction(filter, BPF_JMP | BPF_JEQ | BPF_K, FUTEX_WAIT_PRIVATE, 0, 3);
    }

    /* The upper half of the address is 0 for code below 4 GiB. */
    load(filter, offsetof(struct seccomp_data, instruction_pointer) + sizeof(uint32_t));
    allow_if(filter, BPF_JEQ, 0);
}

static struct filter make_filter(bool is_light)
{
    struct filter filter = {.count = 0};

    /* The numbers below are those of 64-bit code, so the calls of 32-bit code pass. */
    load(&filter, offsetof(struct seccomp_data, arch));
    add_instruction(&filter, BPF_JMP | BPF_JEQ | BPF_K, RAFT_PROCESSOR_AUDIT, 1, 0);
    add_return(&filter, SECCOMP_RET_ALLOW);
    load(&filter, offsetof(struct seccomp_data, nr));

    /* Timeouts of io_uring would bypass the tracer. On ENOSYS programs use other calls. */
    add_instruction(&filter, BPF_JMP | BPF_JEQ | BPF_K, SYS_io_uring_setup, 0, 1);
    add_return(&filter, SECCOMP_RET_ERRNO | ENOSYS);

    for (int i = 0; i < CALLS; i++) {
        unsigned short jump_at = filter.count;
        add_instruction(&filter, BPF_JMP | BPF_JEQ | BPF_K, (uint32_t)calls[i].number, 0, 0);
        if (is_light && is_used_by_go(calls[i].number)) {
            add_light_exceptions(&filter, &calls[i]);
        }
        add_exceptions(&filter, &calls[i]);
        add_return(&filter, SECCOMP_RET_TRACE);
        /* Another call skips this block. */
        filter.instructions[jump_at].jf = (uint8_t)(filter.count - jump_at - 1);
    }

    add_return(&filter, SECCOMP_RET_ALLOW);
    return filter;
}

bool raft_calls_filter(bool is_light)
{
    struct filter filter = make_filter(is_light);
    struct sock_fprog program = {.len = filter.count, .filter = filter.instructions};
    return prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0 &&
           syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, 0, &program) == 0;
}

void raft_calls_add_filter(struct raft_tracee *thread)
{
    const struct filter filter = make_filter(false);
    uintptr_t data = thread->page + RAFT_INSIDE_TIMEOUTS; /* free until a thread waits */
    /* A struct sock_fprog for the program: the count and the address of the instructions. */
    const uint64_t program[] = {filter.count, data + sizeof(struct sock_fprog)};
    const unsigned long long arguments[6] = {SECCOMP_SET_MODE_FILTER, 0, data};

    raft_tracee_write(thread, data, program, sizeof program);
    raft_tracee_write(thread, program[1], filter.instructions, sizeof filter.instructions);
    raft_tracee_call(thread, thread->page, SYS_seccomp, arguments);
}
