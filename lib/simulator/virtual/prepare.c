/* SPDX-License-Identifier: MIT
 *
 * Finds the real program of a command, and tests that it runs in virtual time. Begin with
 * prepare().
 *
 * The command is tried in raftshim first. If it fails there, it may be a "wrapper" that starts the
 * program as another process. Then wrapper.c finds that program, which is tried in its place.
 */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <unistd.h>

#include "base/array.h"
#include "base/assert.h"
#include "base/file.h"
#include "base/process.h"
#include "base/processor.h"
#include "base/text.h"
#include "virtual/parts.h"
#include "virtual/stacks.h"

enum { CALLS_MAX = 3000000, SPIN_MS = 5000, TRY_NS = 100000000, TAIL_BYTES = 700 };
enum { SILENT_NS = 20 * TRY_NS }; /* how long a server is tried if it uses no socket */

static bool file_contains(const char *path, const char *text)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    size_t bytes = fd < 0 ? 0 : (size_t)lseek(fd, 0, SEEK_END);
    void *file = mmap(nullptr, bytes, PROT_READ, MAP_PRIVATE, fd, 0);
    bool has = file != MAP_FAILED && memmem(file, bytes, text, strlen(text)) != nullptr;
    if (file != MAP_FAILED) {
        munmap(file, bytes);
    }
    raft_file_close(&fd);
    return has;
}

static const struct raft_command *find_first_command(const struct raft_virtual_program *program)
{
    return raft_virtual_has_script(program) ? program->commands[0]->choices : program->commands[0];
}

/* Runs the program without input for TRY_NS of virtual time, which for a server begins with its
 * first frame. Returns whether it still lives. */
static bool try_program(struct raft_virtual_program *program, struct raft_virtual_end *end)
{
    const char *path = find_first_command(program)->path;

    /* C++'s std::random_device takes the instruction RDRAND if cpuid offers it. Only such programs
     * get a trap for cpuid, because in a virtual machine it makes a turn up to twice as slow. */
    program->hides_rdrand = file_contains(path, "random_device");
    program->is_go = file_contains(path, "\xff Go buildinf:");

    struct raft_virtual *cluster = raft_virtual_open(program, end);
    struct raft_virtual_output output;
    struct raft_virtual_stacks stacks = {.count = 0};
    char tail[2 * TAIL_BYTES + 2] = "";
    if (cluster == nullptr) {
        return false;
    }

    /* A life that cannot start has ended, and its cause is read below. */
    (void)raft_virtual_start(cluster, 0, &(struct raft_virtual_life){.seed = 0});
    for (uint64_t limit = program->is_server ? SILENT_NS : TRY_NS;;) {
        while (raft_virtual_read(cluster, 0, &output)) {
            if (output.frame != nullptr) {
                limit = MIN(limit, output.time + TRY_NS);
                continue;
            }

            if (raft_virtual_end(cluster, 0)->cause == RAFT_VIRTUAL_SPINS) {
                raft_virtual_stacks_read(&stacks, output.line.data);
            }

            raft_text_append(tail, sizeof tail, "\n%.*s", TAIL_BYTES,
                             (const char *)output.line.data);
            size_t bytes = strlen(tail);
            if (bytes > TAIL_BYTES) { /* Keeps the first newline and the end of the output. */
                memmove(tail + 1, tail + bytes - TAIL_BYTES + 1, TAIL_BYTES);
            }
        }

        const struct raft_virtual_turn turn = {.now = raft_virtual_due(cluster, 0),
                                               .horizon = limit};

        /* A life that has ended is never due, so this ends the loop in that case too. */
        if (turn.now > limit) {
            break;
        }
        raft_virtual_run(cluster, 0, &turn);
    }

    *end = *raft_virtual_end(cluster, 0);
    if (end->cause == RAFT_VIRTUAL_EXITED || end->cause == RAFT_VIRTUAL_SIGNALED ||
        end->cause == RAFT_VIRTUAL_DENIED) {
        raft_text_append(end->text, sizeof end->text, " %s%s",
                         program->is_server ? "while it started" : "before it received any input",
                         tail);
    } else if (end->cause == RAFT_VIRTUAL_SPINS) {
        raft_text_append(end->text, sizeof end->text, "\n");
        raft_virtual_stacks_write(&stacks, 1, end->text, sizeof end->text);
    }

    raft_virtual_close(&cluster);
    return end->cause == RAFT_VIRTUAL_ALIVE;
}

/* Starts a program that has ended in try_program() again, with the real /proc, /sys and more
 * processors. If it then runs, *end names these limits as the cause. */
static void blame_limits(struct raft_virtual_program *program, struct raft_virtual_end *end)
{
    struct raft_virtual_end ignored;
    program->has_no_limits = true;
    if ((end->cause == RAFT_VIRTUAL_EXITED || end->cause == RAFT_VIRTUAL_SIGNALED) &&
        try_program(program, &ignored)) {
        raft_virtual_fail(end, RAFT_VIRTUAL_DENIED, RAFT_VIRTUAL_NEEDS_MORE);
    }
}

/* raftshim is at the given path, or else beside our own executable. */
static void find_shim(struct raft_virtual_program *program, const char *given)
{
    if (given != nullptr) {
        raft_text_append(program->shim, PATH_MAX, "%s", given);
        return;
    }

    char self[PATH_MAX] = "";
    const char *slash = raft_process_program(self, sizeof self) ? strrchr(self, '/') : nullptr;
    int folder_bytes = slash != nullptr ? (int)(slash - self) : 0;
    raft_text_append(program->shim, PATH_MAX, "%.*s/raftshim", folder_bytes, self);
}

static bool set_working_folder(struct raft_virtual_program *program, const char *given,
                               struct raft_virtual_end *end)
{
    /* With "/." realpath() fails for what is no folder. */
    char folder[PATH_MAX];
    (void)snprintf(folder, sizeof folder, "%s/.", given);
    if (realpath(folder, program->working) == nullptr) {
        return raft_virtual_fail(end, RAFT_VIRTUAL_NO_PROGRAM, "cannot use %s: %s", given,
                                 strerror(errno));
    }
    return true;
}

/* Before a wrapper starts its child, it may write to a cache or miss its project's files. */
static bool may_be_wrapper(enum raft_virtual_cause cause)
{
    return cause == RAFT_VIRTUAL_CHILDREN || cause == RAFT_VIRTUAL_NO_PROGRAM ||
           cause == RAFT_VIRTUAL_FILES || cause == RAFT_VIRTUAL_EXITED ||
           cause == RAFT_VIRTUAL_DENIED;
}

/* False: *end says why. The command is appended in any case. */
static bool append_command(struct raft_virtual_program *program,
                           const struct raft_virtual_command *given, struct raft_virtual_end *end)
{
    struct raft_command *command = raft_calloc(1, sizeof *command);
    program->commands = (struct raft_command **)raft_array_reserve(
        (void *)program->commands, &program->commands_capacity, program->commands_count + 1,
        sizeof(void *));
    program->commands[program->commands_count++] = command;

    raft_command_set_files(command, given);
    if (!raft_command_set(command, given->argv,
                          given->environment != nullptr ? given->environment : environ,
                          program->is_server ? nullptr : ".", end)) {
        return false;
    }

    raft_command_find_executable(command);
    return true;
}

/* A wrapper runs in real time, where nothing stops a write through a link. False: *end says why. */
static bool run_wrapper(struct raft_virtual_program *program, struct raft_command *command,
                        struct raft_virtual_end *end)
{
    const struct raft_project_state before = raft_project_links_survey(&program->links);
    bool is_found = program->is_server ? raft_script_prepare(program, command, end)
                                       : raft_wrapper_find_node(program, command, end);

    char name[RAFT_PROJECT_NAMES_BYTES];
    if (raft_project_links_find_change(&program->links, &before, name)) {
        return raft_virtual_fail(end, RAFT_VIRTUAL_LINK,
                                 "the command has changed %.300s through its link, while it "
                                 "started in real time\n" RAFT_VIRTUAL_LINK_ADVICE,
                                 name);
    }
    return is_found;
}

static bool unwrap(struct raft_virtual_program *program, struct raft_virtual_end *end)
{
    if (!raft_virtual_make_folder(&program->folder, false, end)) {
        return false;
    }

    return run_wrapper(program, program->commands[0], end);
}

/* A script may enter a directory outside the node's folder, where nothing can be written in virtual
 * time. So the server runs there only if it does not start in the node's folder. */
static bool try_unwrapped(struct raft_virtual_program *program, struct raft_virtual_end *end)
{
    program->leaves_folder = program->working[0] != 0;
    if (try_program(program, end)) {
        return true;
    }

    if (program->leaves_folder || find_first_command(program)->working[0] != '/') {
        return false;
    }

    program->leaves_folder = true;
    return end->cause != RAFT_VIRTUAL_SPINS && try_program(program, end);
}

static bool prepare(struct raft_virtual_program *program,
                    const struct raft_virtual_options *options, struct raft_virtual_end *end)
{
    if (!RAFT_PROCESSOR_IS_SUPPORTED) {
        return raft_virtual_fail(
            end, RAFT_VIRTUAL_MACHINE,
            "this machine cannot run programs in virtual time: its processor is "
            "neither x86-64 nor arm64");
    }

    find_shim(program, options->shim);

    const struct raft_virtual_command stdio = {options->argv, options->environment, nullptr, 0};
    program->is_server = options->server != nullptr;
    if (!append_command(program, program->is_server ? options->server : &stdio, end)) {
        return false;
    }

    if (options->folder != nullptr && !set_working_folder(program, options->folder, end)) {
        return false;
    }

    if (try_program(program, end)) {
        return true;
    }

    return may_be_wrapper(end->cause) && unwrap(program, end) && try_unwrapped(program, end);
}

struct raft_virtual_program *raft_virtual_prepare(const struct raft_virtual_options *options,
                                                  struct raft_virtual_end *end)
{
    struct raft_virtual_program *program = raft_calloc(1, sizeof *program);
    program->calls_max =
        options->calls_max != 0 ? (int64_t)(options->calls_max & INT64_MAX) : CALLS_MAX;
    program->spin_ms = options->spin_ms != 0 ? options->spin_ms : SPIN_MS;
    program->watcher = options->watcher;
    if (options->links != nullptr) {
        program->links = *options->links;
    }

    if (!prepare(program, options, end)) {
        blame_limits(program, end);
        raft_virtual_release(&program);
    }
    return program;
}

bool raft_virtual_add_command(struct raft_virtual_program *program,
                              const struct raft_virtual_command *command, uint32_t *number,
                              struct raft_virtual_end *end)
{
    ASSERT(program->is_server);
    *number = (uint32_t)program->commands_count;

    if (append_command(program, command, end) &&
        (!raft_virtual_has_script(program) ||
         run_wrapper(program, program->commands[*number], end))) {
        return true;
    }

    raft_command_destroy(&program->commands[--program->commands_count]);
    return false;
}

void raft_virtual_lift_limits(struct raft_virtual_program *program, bool is_lifted)
{
    program->has_no_limits = is_lifted;
}

void raft_virtual_release(struct raft_virtual_program **program)
{
    if (*program != nullptr) {
        raft_virtual_remove_folder(&(*program)->folder);
        for (size_t i = 0; i < (*program)->commands_count; i++) {
            raft_command_destroy(&(*program)->commands[i]);
        }
        free((void *)(*program)->commands);
        free(*program);
        *program = nullptr;
    }
}
