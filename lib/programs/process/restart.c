/* SPDX-License-Identifier: MIT
 *
 * Repeats the system calls that the tracer interrupts (restart.h).
 */
#include "process/restart.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "process/calls.h"
#include "process/family.h"

/* Results that only the kernel and a tracer see (include/linux/errno.h). */
enum { ERESTARTSYS = 512, ERESTARTNOINTR, ERESTARTNOHAND, ERESTART_RESTARTBLOCK = 516 };

/* Returns whether any signal handler would turn this result into EINTR, even with SA_RESTART. */
static bool ends_with_any_handler(long result)
{
    return result == -EINTR || result == -ERESTARTNOHAND || result == -ERESTART_RESTARTBLOCK;
}

bool raft_restart_is_interrupted(const struct raft_registers *registers)
{
    /* Outside a call, the register can hold any value. */
    if (registers->number < 0) {
        return false;
    }

    long result = registers->result;
    return ends_with_any_handler(result) || result == -ERESTARTSYS || result == -ERESTARTNOINTR;
}

/* Returns whether the kernel continues the remembered wait as restart_syscall. That happens if it
 * has woken the thread without a stop, for example for a signal that another thread took. */
static bool continues_wait(const struct raft_tracee *thread, const struct raft_registers *now)
{
    const struct raft_registers *wait = &thread->wait;
    return now->number == SYS_restart_syscall && now->instruction == wait->instruction &&
           now->argument0 == wait->argument0 && now->argument1 == wait->argument1 &&
           now->argument2 == wait->argument2 && now->argument3 == wait->argument3;
}

/* Lets the call fail with EINTR that the thread's next instruction would make. */
static void fail_next_call(const struct raft_tracee *thread, struct raft_registers *registers)
{
    registers->instruction += RAFT_TRACEE_CALL_BYTES;
    registers->result = -EINTR;
    raft_tracee_set(thread, registers);
}

/* Go's waits do not stop at their exit, so the kernel may have moved the thread back to its call
 * already. That looks like a wait that has not begun, but Go tolerates EINTR from either. */
static bool is_before_light_call(const struct raft_tracee *thread, struct raft_registers registers)
{
    if (!thread->is_go || registers.number >= 0) {
        return false;
    }

    registers.number = registers.next_number;
    if (!raft_calls_is_light(&registers)) {
        return false;
    }

    char code[RAFT_TRACEE_CALL_BYTES];
    return raft_tracee_read(thread, registers.instruction, code, sizeof code) &&
           memcmp(code, RAFT_PROCESSOR_CALL, sizeof code) == 0;
}

static void repeat_call(struct raft_tracee *thread, struct raft_registers *registers)
{
    if (continues_wait(thread, registers)) {
        registers->number = thread->wait.number;
    }

    thread->is_again = raft_calls_has_timeout(registers);
    thread->restarted.where = 0;

    if (ends_with_any_handler(registers->result)) {
        registers->result = -ERESTARTNOHAND;
        thread->restarted.where = registers->instruction - RAFT_TRACEE_CALL_BYTES;
        thread->restarted.number = registers->number;
    }

    raft_tracee_set(thread, registers);
}

void raft_restart_call(struct raft_tracee *thread)
{
    /* The process has real time, and may be 32-bit code with other registers. */
    if (thread->page == 0) {
        return;
    }

    struct raft_registers registers;
    raft_tracee_get(thread, &registers);
    if (is_before_light_call(thread, registers)) {
        fail_next_call(thread, &registers);
        return;
    }

    if (!raft_restart_is_interrupted(&registers)) {
        return;
    }

    /* close() must not be repeated, because the descriptor is gone. */
    if (registers.number == SYS_close) {
        return;
    }

    if (thread->is_go && raft_calls_is_light(&registers)) {
        registers.result = -EINTR;
        raft_tracee_set(thread, &registers);
        return;
    }

    repeat_call(thread, &registers);
}

static bool has_handler(const struct raft_tracee *thread, int signal)
{
    char path[64];
    snprintf(path, sizeof path, "/proc/%d/status", thread->tid);
    return (raft_family_read_number(path, "\nSigCgt:", 16) >> (signal - 1) & 1) != 0;
}

void raft_restart_before_signal(struct raft_tracee *thread, int signal)
{
    struct raft_registers registers;
    raft_tracee_get(thread, &registers);
    bool is_moved_back = registers.number < 0 && registers.instruction == thread->restarted.where &&
                         registers.next_number == thread->restarted.number;

    /* Reading the handlers is slow, and most signals of a runtime interrupt no call. */
    if (!is_moved_back && !thread->is_again && !raft_restart_is_interrupted(&registers)) {
        return;
    }

    if (!has_handler(thread, signal)) {
        raft_restart_call(thread);
        return;
    }

    thread->is_again = false;
    thread->restarted.where = 0;

    /* Without the tracer, the signal would have found the thread inside its call. */
    if (is_moved_back) {
        fail_next_call(thread, &registers);
    }
}
