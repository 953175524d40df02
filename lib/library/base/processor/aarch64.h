/* SPDX-License-Identifier: MIT
 *
 * Describes arm64 for processor.h. x86_64.h explains the names.
 */
#ifndef RAFT_BASE_PROCESSOR_AARCH64_H
#define RAFT_BASE_PROCESSOR_AARCH64_H

#include <elf.h>
#include <linux/audit.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/ptrace.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <sys/user.h>

#define RAFT_PROCESSOR_IS_SUPPORTED  true
#define RAFT_PROCESSOR_AUDIT         AUDIT_ARCH_AARCH64
#define RAFT_PROCESSOR_VDSO_PREFIX   "__kernel_"
#define RAFT_PROCESSOR_CALL          "\x01\x00\x00\xd4" /* svc #0 */
#define RAFT_PROCESSOR_SHIM          "aarch64.h"
#define RAFT_PROCESSOR_FORGETS_CALLS true /* see the kernel's do_signal() */

struct raft_registers {
    union { /* x0 */
        uint64_t argument0;
        long result;
    };
    uint64_t argument1;
    uint64_t argument2;
    uint64_t argument3;
    uint64_t argument4;
    uint64_t argument5;
    uint64_t x6_and_x7[2];
    long next_number; /* x8 */
    uint64_t x9_to_x30[22];
    uint64_t stack;
    uint64_t instruction;
    uint64_t pstate;
    long number; /* ptrace transfers it separately */
};

static_assert(offsetof(struct raft_registers, number) == sizeof(struct user_regs_struct),
              "for ptrace");

static inline void raft_registers_get(pid_t thread, struct raft_registers *registers)
{
    int number = (int)registers->number;
    struct iovec general = {registers, sizeof(struct user_regs_struct)};
    struct iovec call = {&number, sizeof number};

    ptrace(PTRACE_GETREGSET, thread, (long)NT_PRSTATUS, &general);
    ptrace(PTRACE_GETREGSET, thread, (long)NT_ARM_SYSTEM_CALL, &call);
    registers->number = number;
}

static inline void raft_registers_set(pid_t thread, struct raft_registers registers)
{
    int number = (int)registers.number;
    struct iovec general = {&registers, sizeof(struct user_regs_struct)};
    struct iovec call = {&number, sizeof number};

    ptrace(PTRACE_SETREGSET, thread, (long)NT_PRSTATUS, &general);
    ptrace(PTRACE_SETREGSET, thread, (long)NT_ARM_SYSTEM_CALL, &call);
}

[[gnu::always_inline]]
static inline uintptr_t raft_processor_here(void)
{
    uintptr_t here;
    __asm__ volatile("adr %0, ." : "=r"(here));
    return here;
}

[[gnu::always_inline]]
static inline long raft_processor_read_clock(long id, void *time, long mark)
{
    long result;
    __asm__ volatile("mov x8, %1; mov x0, %2; mov x1, %3; mov x2, %4; svc #0; mov x2, #0\n"
                     "mov %0, x0"
                     : "=r"(result)
                     : "i"(SYS_clock_gettime), "r"(id), "r"(time), "r"(mark)
                     : "x0", "x1", "x2", "x8", "memory");
    return result;
}

#endif
