/* SPDX-License-Identifier: MIT
 *
 * Controls the clock of a user's program by ptrace. The program reads its clock from memory that
 * inject.c puts into each process after execve() (thread->page, inside.h). This file keeps a table
 * of the threads, and raft_tracer_handle() handles their stops. A thread stops for these reasons:
 * - It makes a system call that involves time. A seccomp filter causes this stop (calls.h); waits.c
 *   and timers.c then convert the timeout to real time.
 * - It creates a thread or process, runs execve(), or gets a signal.
 * - The clock must change. raft_tracer_stop() interrupts all threads, and they stay stopped until
 *   raft_tracer_set() has written the new clock into each process.
 * - A signal such as SIGSTOP has "paused" it. A change of the clock does not end a pause.
 *
 * A place in the table with tid 0 is free. A thread's index in the table also chooses the place for
 * its converted timeout in the injected memory.
 */
#include "process/tracer.h"

#include <errno.h>
#include <signal.h>
#include <stddef.h>
#include <sys/mman.h>
#include <sys/ptrace.h>
#include <sys/wait.h>
#include <time.h>

#include "base/clock.h"
#include "disk/tracer.h"
#include "process/inject.h"
#include "process/restart.h"
#include "process/timers.h"
#include "process/waits.h"

enum { THREADS_MAX = 4096, EVENT_SHIFT = 16 /* of the ptrace event in a wait status */ };
enum { CALL_BIT = 0x80, CALL_STOP = SIGTRAP | CALL_BIT /* a stop at a system call */ };

struct raft_tracer {
    struct raft_inside clock;
    struct raft_timer_fds timers;
    int64_t date_shift; /* that clock.date includes */
    bool is_light;      /* the seccomp filter stops at fewer system calls (calls.h) */
    bool is_stopping;   /* threads that stop are held until raft_tracer_set() */
    uint64_t paused_at; /* real time at which the last thread was paused; 0 = one runs */
    struct raft_program_time (*read_time)(void);
    const struct raft_disk_tracer *disk; /* A thread that it holds counts as stopped. */
    _Atomic unsigned *real_timers;       /* see raft_tracer_begin() */
    bool watches_all;                    /* every thread stops at each system call */
    int count;                           /* threads[count] and later ones were never used */
    struct raft_tracee threads[THREADS_MAX];
};

static struct raft_tracee *find_thread(struct raft_tracer *tracer, pid_t tid)
{
    for (int i = 0; i < tracer->count; i++) {
        if (tracer->threads[i].tid == tid) {
            return &tracer->threads[i];
        }
    }
    return nullptr;
}

/* Returns nullptr if there are too many threads. */
static struct raft_tracee *find_or_add(struct raft_tracer *tracer, pid_t tid)
{
    struct raft_tracee *thread = find_thread(tracer, tid);
    if (thread == nullptr) {
        thread = find_thread(tracer, 0);
        if (thread == nullptr && tracer->count < THREADS_MAX) {
            thread = &tracer->threads[tracer->count++];
        }
        if (thread != nullptr) {
            *thread = (struct raft_tracee){.tid = tid, .pid = tid, .changed = -1};
        }
    }
    return thread;
}

static void interrupt_all(struct raft_tracer *tracer)
{
    for (int i = 0; i < tracer->count; i++) {
        raft_tracee_interrupt(&tracer->threads[i]);
    }
}

static void note_real_timer(struct raft_tracer *tracer, const struct raft_tracee *thread)
{
    enum raft_real_timer timer = raft_waits_find_real_timer(thread, &tracer->clock);
    *tracer->real_timers |= timer;

    /* Once a socket has a timeout, a stop can make any read or write fail, so restart.c must see
     * the exit of every call. Each thread begins to be watched at its next stop. */
    bool needs_all_exits = RAFT_PROCESSOR_FORGETS_CALLS && timer == RAFT_REAL_TIMER_SOCKET;
    if (needs_all_exits && !tracer->watches_all) {
        tracer->watches_all = true;
        interrupt_all(tracer);
    }
}

/* Converts the system call that the thread begins, and resumes it. The thread stops again at the
 * end of the call if waits.c or restart.c has work to do there. */
static void enter_call(struct raft_tracer *tracer, struct raft_tracee *thread)
{
    size_t place = (size_t)(thread - tracer->threads);
    bool is_changed = raft_waits_enter(thread, &tracer->clock, &tracer->timers, place);
    bool needs_exit = is_changed || RAFT_PROCESSOR_FORGETS_CALLS;
    raft_tracee_resume(thread, needs_exit ? PTRACE_SYSCALL : PTRACE_CONT, 0);
}

/* Handles the entry or the exit of a call. Only a watched thread stops at entries. */
static void handle_call(struct raft_tracer *tracer, struct raft_tracee *thread)
{
    bool is_entry = thread->is_watched && raft_tracee_is_at_entry(thread);

    /* The filter does not stop this wait, so it is converted here. */
    if (is_entry && raft_waits_is_light(thread)) {
        enter_call(tracer, thread);
        return;
    }

    if (!is_entry) {
        raft_waits_leave(thread, &tracer->clock);
        raft_restart_call(thread);
    }

    raft_tracee_resume(thread, PTRACE_CONT, 0);
}

static void shift_date(struct raft_tracer *tracer, int64_t shift)
{
    tracer->clock.date += (uint64_t)(shift - tracer->date_shift);
    tracer->date_shift = shift;
}

struct raft_tracer *raft_tracer_begin(pid_t child, const struct raft_program_options *program,
                                      _Atomic unsigned *real_timers)
{
    const struct raft_program_time *time = &program->time;
    if (!RAFT_PROCESSOR_IS_SUPPORTED) {
        errno = ENOSYS;
        return nullptr;
    }

    /* This runs in the keeper, which must not call malloc() (keeper.h). */
    struct raft_tracer *tracer =
        mmap(nullptr, sizeof *tracer, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    long options = PTRACE_O_TRACESYSGOOD | PTRACE_O_TRACESECCOMP | PTRACE_O_TRACEEXEC |
                   PTRACE_O_TRACECLONE | PTRACE_O_TRACEFORK | PTRACE_O_TRACEVFORK |
                   PTRACE_O_TRACEVFORKDONE | PTRACE_O_EXITKILL;
    if (tracer == MAP_FAILED || ptrace(PTRACE_SEIZE, child, nullptr, options) != 0) {
        return nullptr;
    }

    tracer->clock = (struct raft_inside){
        .real = time->real, .shown = time->shown, .rate = time->rate, .date = program->date};
    tracer->is_light = program->is_server;
    tracer->read_time = program->read_time;
    tracer->disk = program->disk;
    tracer->real_timers = real_timers;
    if (program->date == 0) {
        tracer->clock.date = raft_clock_read(CLOCK_REALTIME) -
                             raft_inside_shown(&tracer->clock, raft_clock_read(CLOCK_BOOTTIME));
    }
    shift_date(tracer, time->date_shift);

    find_or_add(tracer, child)->is_known = true;
    return tracer;
}

/* Decides whether the thread must stop at each system call (is_watched). The light filter lets the
 * waits of a Go program pass unconverted, which is right only while the clock has real speed. */
static void choose_stops(const struct raft_tracer *tracer, struct raft_tracee *thread)
{
    const uint64_t real_speed = UINT64_C(1) << 32; /* A rate has 32 bits after the point. */
    thread->is_watched = tracer->watches_all || (thread->is_go && tracer->clock.rate != real_speed);
}

/* Resumes a thread after a PTRACE_EVENT_STOP, and restarts its wait. A paused thread stays paused:
 * PTRACE_LISTEN only reports when it is continued. */
static void resume(struct raft_tracer *tracer, struct raft_tracee *thread)
{
    choose_stops(tracer, thread);
    if (!thread->is_paused) {
        tracer->paused_at = 0;
        raft_restart_call(thread);
    }
    raft_tracee_resume(thread, thread->is_paused ? PTRACE_LISTEN : PTRACE_CONT, 0);
}

static bool are_all_paused(const struct raft_tracer *tracer)
{
    for (int i = 0; i < tracer->count; i++) {
        if (tracer->threads[i].tid != 0 && !tracer->threads[i].is_paused &&
            !raft_disk_tracer_is_held(tracer->disk, tracer->threads[i].tid)) {
            return false;
        }
    }
    return true;
}

/* Returns whether the cluster's clock was changed while the program was paused. If the program's
 * clock is stopped, it cannot run ahead, so the next raft_tracer_set() is early enough. */
static bool has_missed_change(const struct raft_tracer *tracer)
{
    const struct raft_inside *clock = &tracer->clock;
    if (tracer->paused_at == 0 || tracer->read_time == nullptr || clock->rate == 0) {
        return false;
    }

    struct raft_program_time time = tracer->read_time();
    return time.rate != clock->rate || time.shown != clock->shown || time.real != clock->real ||
           time.date_shift != tracer->date_shift;
}

/* Handles PTRACE_EVENT_STOP: after PTRACE_INTERRUPT, in a new thread, or after a stop signal. */
static void handle_stop(struct raft_tracer *tracer, struct raft_tracee *thread, int signal)
{
    thread->must_stop = false;
    thread->has_stopped = true;
    thread->is_paused = signal != SIGTRAP; /* "paused" = stopped by a signal such as SIGSTOP */

    if (thread->is_paused && tracer->paused_at == 0 && are_all_paused(tracer)) {
        tracer->paused_at = raft_clock_read(CLOCK_BOOTTIME);
    }

    /* After a pause with a missed change, the threads are held until they get the new clock. */
    tracer->is_stopping |= !thread->is_paused && has_missed_change(tracer);
    if (!tracer->is_stopping && thread->is_known) {
        resume(tracer, thread);
    }
}

static uintptr_t cpu_time_address(const struct raft_tracee *thread)
{
    return thread->page + RAFT_INSIDE_CLOCK + offsetof(struct raft_inside, used);
}

/* The program's processor time runs at the rate of its clock too. Before the rate changes, this
 * adds the time that the process has used at the former rate. */
static void count_cpu_time(const struct raft_tracee *thread, uint64_t rate)
{
    struct raft_inside_used used;
    clockid_t id;
    if (clock_getcpuclockid(thread->pid, &id) != 0 ||
        !raft_tracee_read(thread, cpu_time_address(thread), &used, sizeof used)) {
        return;
    }

    uint64_t real = raft_timers_read_clock(id);
    if (real > used.real) { /* A child of vfork() has less: it sees its parent's `used`. */
        used = (struct raft_inside_used){.real = real, .shown = raft_inside_used(used, rate, real)};
        raft_tracee_write(thread, cpu_time_address(thread), &used, sizeof used);
    }
}

/* Handles clone, fork and vfork. The child's first stop may come before this event of its parent.
 * The child is then held until here, where it gets the parent's data (is_known). */
static void handle_child(struct raft_tracer *tracer, struct raft_tracee *parent, int event)
{
    unsigned long tid = 0;
    ptrace(PTRACE_GETEVENTMSG, parent->tid, nullptr, &tid);
    struct raft_tracee *child = find_or_add(tracer, (pid_t)tid);
    parent->is_forking = event == PTRACE_EVENT_VFORK;
    if (child == nullptr) {
        return;
    }

    child->is_known = true;
    child->page = parent->page;
    child->vdso = parent->vdso;
    child->is_go = parent->is_go;
    child->pid = event == PTRACE_EVENT_CLONE ? parent->pid : child->tid;

    if (event == PTRACE_EVENT_FORK && child->page != 0) { /* Its processor time begins at 0. */
        const struct raft_inside_used none = {.real = 0};
        raft_tracee_write(child, cpu_time_address(child), &none, sizeof none);
    }

    if (child->has_stopped && !tracer->is_stopping) {
        resume(tracer, child);
    }
}

/* Handles execve(). The thread now has the id of its process, and the other threads are dead. */
static void handle_exec(struct raft_tracer *tracer, struct raft_tracee *thread)
{
    unsigned long former = 0;
    ptrace(PTRACE_GETEVENTMSG, thread->tid, nullptr, &former);

    /* If another thread than the main one has called execve(), its former id gets no exit
     * status. */
    struct raft_tracee *old = find_thread(tracer, (pid_t)former);
    if (old != nullptr && old != thread) {
        old->tid = 0;
    }

    *thread = (struct raft_tracee){.tid = thread->tid,
                                   .pid = thread->tid,
                                   .is_known = true,
                                   .must_stop = tracer->is_stopping,
                                   .changed = -1};

    raft_inject(thread, &tracer->clock, THREADS_MAX, tracer->is_light);
    choose_stops(tracer, thread);
}

void raft_tracer_handle(struct raft_tracer *tracer, pid_t tid, int status)
{
    int event = status >> EVENT_SHIFT;
    if (!WIFSTOPPED(status)) {
        struct raft_tracee *dead = find_thread(tracer, tid);
        if (dead != nullptr) {
            dead->tid = 0;
        }
        raft_timers_forget(&tracer->timers, tid);
        return;
    }

    struct raft_tracee *thread = find_or_add(tracer, tid);
    if (thread == nullptr) { /* The table is full: this thread runs in real time. */
        ptrace(PTRACE_CONT, tid, nullptr, event == 0 ? WSTOPSIG(status) & ~CALL_BIT : 0);
        return;
    }

    switch (event) {
    case PTRACE_EVENT_STOP:
        handle_stop(tracer, thread, WSTOPSIG(status));
        return;
    case PTRACE_EVENT_SECCOMP:
        note_real_timer(tracer, thread);
        enter_call(tracer, thread);
        return;
    case PTRACE_EVENT_EXEC:
        handle_exec(tracer, thread);
        break;
    case PTRACE_EVENT_CLONE:
    case PTRACE_EVENT_FORK:
    case PTRACE_EVENT_VFORK:
        handle_child(tracer, thread, event);
        break;
    case PTRACE_EVENT_VFORK_DONE:
        thread->is_forking = false;
        break;
    default: /* a signal, or the entry or exit of a system call */
        if (WSTOPSIG(status) != CALL_STOP) {
            raft_restart_before_signal(thread, WSTOPSIG(status));
            raft_tracee_resume(thread, PTRACE_CONT, WSTOPSIG(status));
            return;
        }

        handle_call(tracer, thread);
        return;
    }

    raft_tracee_resume(thread, PTRACE_CONT, 0);
}

void raft_tracer_stop(struct raft_tracer *tracer)
{
    tracer->is_stopping = true;
    interrupt_all(tracer);
}

bool raft_tracer_has_stopped(const struct raft_tracer *tracer)
{
    for (int i = 0; i < tracer->count; i++) {
        const struct raft_tracee *thread = &tracer->threads[i];

        /* Two kinds of thread cannot stop now, and are not waited for: one in vfork(), and one that
         * a disk fault holds. */
        if (thread->tid != 0 && !thread->has_stopped && !thread->is_forking &&
            !raft_disk_tracer_is_held(tracer->disk, thread->tid)) {
            return false;
        }
    }
    return true;
}

bool raft_tracer_needs_time(const struct raft_tracer *tracer)
{
    return tracer->is_stopping;
}

/* Sets each timerfd again, through one stopped thread of its process. */
static void change_timers(struct raft_tracer *tracer, const struct raft_inside *former)
{
    for (int i = 0; i < RAFT_TIMERS_MAX; i++) {
        pid_t pid = tracer->timers.all[i].pid;
        for (int k = 0; pid != 0 && k < tracer->count; k++) {
            struct raft_tracee *thread = &tracer->threads[k];
            if (thread->pid == pid && thread->tid != 0 && thread->has_stopped &&
                !thread->is_paused) {
                raft_timers_change(&tracer->timers, i, thread, (size_t)k, former, &tracer->clock);

                /* The kernel repeats an interrupted call only on its way out of a stop for a
                 * signal, and the injected calls have ended that stop. */
                thread->must_stop = true;
                break;
            }
        }
    }
}

void raft_tracer_set(struct raft_tracer *tracer, const struct raft_program_time *time)
{
    struct raft_inside former = tracer->clock;
    struct raft_inside *clock = &tracer->clock;

    /* The sequence lock of inside.h: a read that this change has interrupted is repeated. */
    clock->begin++;
    clock->end++;

    /* The clock never goes back below `least`. A paused program has not seen it since the pause. */
    clock->least = raft_inside_shown(
        &former, tracer->paused_at != 0 ? tracer->paused_at : raft_clock_read(CLOCK_BOOTTIME));
    clock->real = time->real;
    clock->shown = time->shown;
    clock->rate = time->rate;
    shift_date(tracer, time->date_shift);

    /* The clock stands still, but was stepped forward. Steps count as processor time. */
    bool stays_stopped = former.rate == 0 && time->rate == 0;
    if (stays_stopped && time->shown > clock->least) {
        clock->steps += time->shown - clock->least;
    }

    for (int i = 0; i < tracer->count; i++) {
        struct raft_tracee *thread = &tracer->threads[i];
        if (thread->tid != 0 && thread->page != 0) { /* It has the memory of inside.h. */
            if (former.rate != time->rate) {
                count_cpu_time(thread, former.rate);
            }

            /* The fields from `kernel` on differ between processes, and are not overwritten. */
            raft_tracee_write(thread, thread->page + RAFT_INSIDE_CLOCK, clock,
                              offsetof(struct raft_inside, kernel));
            if (thread->has_stopped && !thread->is_paused) {
                raft_restart_call(thread);
            }
        }
    }

    change_timers(tracer, &former);

    tracer->is_stopping = false;
    for (int i = 0; i < tracer->count; i++) {
        struct raft_tracee *thread = &tracer->threads[i];
        if (thread->tid != 0 && thread->has_stopped && thread->is_known) {
            resume(tracer, thread);
        }
    }
}
