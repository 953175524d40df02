/* SPDX-License-Identifier: MIT
 *
 * Describes x86-64 for processor.h.
 */
#ifndef RAFT_BASE_PROCESSOR_X86_64_H
#define RAFT_BASE_PROCESSOR_X86_64_H

#include <linux/audit.h>
#include <stdint.h>
#include <sys/ptrace.h>
#include <sys/syscall.h>
#include <sys/types.h>
#include <sys/user.h>

#define RAFT_PROCESSOR_IS_SUPPORTED true
#define RAFT_PROCESSOR_AUDIT        AUDIT_ARCH_X86_64 /* its name in a seccomp filter */
#define RAFT_PROCESSOR_VDSO_PREFIX  "__vdso_"
#define RAFT_PROCESSOR_CALL         "\x0f\x05" /* the instruction that makes a system call */
#define RAFT_PROCESSOR_SHIM         "x86_64.h" /* in cmd/raftshim */

/* Whether the kernel forgets an interrupted system call before the thread stops for the signal. A
 * tracer then learns of the interruption only if it has asked to stop at the exit of the call. */
#define RAFT_PROCESSOR_FORGETS_CALLS false

/* The registers of a traced thread in the kernel's order, named after their use in system calls. */
struct raft_registers {
    uint64_t r15_to_r11[7];
    uint64_t argument3; /* r10 */
    uint64_t argument5; /* r9 */
    uint64_t argument4; /* r8 */
    union {             /* rax */
        long result;
        long next_number; /* of the call that a system call instruction would make */
    };
    uint64_t rcx;
    uint64_t argument2; /* rdx */
    uint64_t argument1; /* rsi */
    uint64_t argument0; /* rdi */
    long number;        /* of the call that the thread is in; -1 = none */
    uint64_t instruction;
    uint64_t cs_and_flags[2];
    uint64_t stack;
    uint64_t segments[7];
};

static_assert(sizeof(struct raft_registers) == sizeof(struct user_regs_struct), "for ptrace");

/* Leaves *registers unchanged if the thread has died. */
static inline void raft_registers_get(pid_t thread, struct raft_registers *registers)
{
    ptrace(PTRACE_GETREGS, thread, 0L, registers);
}

static inline void raft_registers_set(pid_t thread, struct raft_registers registers)
{
    ptrace(PTRACE_SETREGS, thread, 0L, &registers);
}

/* Returns the address of the calling code. */
[[gnu::always_inline]]
static inline uintptr_t raft_processor_here(void)
{
    uintptr_t here;
    __asm__ volatile("lea 0(%%rip), %0" : "=r"(here));
    return here;
}

/* Makes the system call clock_gettime with a third argument, which a seccomp filter can recognize.
 * It then clears that register, so that later calls do not carry the mark. */
[[gnu::always_inline]]
static inline long raft_processor_read_clock(long id, void *time, long mark)
{
    long result;
    __asm__ volatile("syscall; xor %%edx, %%edx"
                     : "=a"(result), "+d"(mark)
                     : "0"(SYS_clock_gettime), "D"(id), "S"(time)
                     : "rcx", "r11", "memory");
    return result;
}

#endif
