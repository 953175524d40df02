/* SPDX-License-Identifier: MIT
 *
 * Lets the tracers compile for a processor that they do not support. They check
 * RAFT_PROCESSOR_IS_SUPPORTED and refuse to start, so none of these functions is ever called.
 */
#ifndef RAFT_BASE_PROCESSOR_OTHER_H
#define RAFT_BASE_PROCESSOR_OTHER_H

#include <stdint.h>
#include <sys/syscall.h>
#include <sys/types.h>

#define RAFT_PROCESSOR_IS_SUPPORTED  false
#define RAFT_PROCESSOR_AUDIT         0
#define RAFT_PROCESSOR_VDSO_PREFIX   "__vdso_"
#define RAFT_PROCESSOR_CALL          "\0"
#define RAFT_PROCESSOR_FORGETS_CALLS false

#ifndef SYS_renameat /* RISC-V */
enum { SYS_renameat = -2 };
#endif
#ifndef SYS_semop /* POWER and IBM Z */
enum { SYS_semop = -3 };
#endif

struct raft_registers {
    uint64_t argument0, argument1, argument2, argument3, argument4, argument5;
    long number, next_number, result;
    uint64_t instruction, stack;
};

static inline void raft_registers_get(pid_t, struct raft_registers *)
{
}

static inline void raft_registers_set(pid_t, struct raft_registers)
{
}

static inline uintptr_t raft_processor_here(void)
{
    return (uintptr_t)__builtin_return_address(0);
}

static inline long raft_processor_read_clock(long, void *, long)
{
    return -1;
}

#endif
