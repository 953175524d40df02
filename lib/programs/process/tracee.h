/* SPDX-License-Identifier: MIT
 *
 * One thread of a user's program under ptrace: its memory, its registers, and injected system
 * calls. The functions ignore that a thread may have died: waitpid() reports that.
 */
#ifndef RAFT_PROGRAM_TRACEE_H
#define RAFT_PROGRAM_TRACEE_H

#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#include "base/processor.h"

enum { RAFT_TRACEE_CALL_BYTES = sizeof RAFT_PROCESSOR_CALL - 1 };

/* A system call that was interrupted. */
struct raft_tracee_interrupted {
    unsigned long long where; /* address of its instruction; 0 = none */
    long number;
};

struct raft_tracee {
    pid_t tid;
    pid_t pid;
    bool is_known;    /* the clone or fork event of its parent was handled */
    bool must_stop;   /* PTRACE_INTERRUPT was sent */
    bool has_stopped; /* it is stopped, or dead */
    bool is_paused;   /* by a signal of the user, not for a change of the clock */
    bool is_forking;  /* it cannot stop before its child runs another program */
    bool is_go;       /* with the light filter of calls.h */
    bool is_watched;  /* it stops at each system call */
    uintptr_t page;   /* our memory in its process, see inside.h; 0: it has real time */
    uintptr_t vdso;
    uint64_t deadline;          /* of its latest wait, by the program's clock */
    bool is_again;              /* the next wait is a restart: it keeps `deadline` */
    struct raft_registers wait; /* the registers at the first entry of this wait */
    struct raft_tracee_interrupted restarted;
    int changed;              /* index of the argument whose timeout we have replaced; -1: none */
    unsigned long long given; /* the original value of that argument */
    uint64_t signals;         /* mask of signals that came during injected calls; sent on resume */
};

bool raft_tracee_read(const struct raft_tracee *thread, uintptr_t from, void *to, size_t bytes);
/* Writes only where the program may write. */
bool raft_tracee_write(const struct raft_tracee *thread, uintptr_t to, const void *from,
                       size_t bytes);
/* Writes also to code; the last 1 to 8 bytes are written as a whole word. */
bool raft_tracee_force(const struct raft_tracee *thread, uintptr_t to, const void *from,
                       size_t bytes);

void raft_tracee_get(const struct raft_tracee *thread, struct raft_registers *registers);
void raft_tracee_set(const struct raft_tracee *thread, const struct raft_registers *registers);
uint64_t *raft_tracee_argument(struct raft_registers *registers, int argument);

/* For a thread that has stopped at a system call: is this the entry, and not the exit? */
bool raft_tracee_is_at_entry(const struct raft_tracee *thread);
/* Returns false if the thread runs 32-bit code. */
bool raft_tracee_is_native(const struct raft_tracee *thread);

/* Interrupts a thread that runs. */
void raft_tracee_interrupt(struct raft_tracee *thread);

/* Lets a stopped thread go on. how: PTRACE_CONT and the like. */
void raft_tracee_resume(struct raft_tracee *thread, int how, int signal);

/* Runs a stopped thread to the next entry or exit of a system call. False: it has died. */
bool raft_tracee_step(struct raft_tracee *thread);

/* Makes a stopped thread, which is in no system call, run one. instruction is the address of a
 * syscall instruction. */
long raft_tracee_call(struct raft_tracee *thread, uintptr_t instruction, long number,
                      const unsigned long long arguments[6]);

#endif
