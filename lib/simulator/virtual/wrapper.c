/* SPDX-License-Identifier: MIT
 *
 * Finds the program behind a "wrapper": a script, a version manager, `go run` or npm. raftshim
 * cannot run a wrapper, because it starts the program as another process. So the wrapper runs in
 * real time until the program shows itself.
 *
 * A stdio node shows itself by reading the one byte in its stdin. It is the "reader": the last
 * descendant that still has our stdin and stdout. /proc has its file, arguments and environment.
 *
 * A server shows itself by opening a port. A seccomp filter stops that call, and makes all calls
 * fail that would send to a network. Its command is the one that was recorded at its execve()
 * (execs.h). A command that the wrapper has run before is recognized there already.
 */
#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/file.h"
#include "base/text.h"
#include "process/family.h"
#include "process/process.h"
#include "process/sockets.h"
#include "virtual/execs.h"

enum { POLL_MS = 5, SLEEP_MS = 30000, BUILD_MS = 600000, LIST_BYTES = 1 << 20, LIST_MAX = 8192 };
enum { READER_TRIES = 100, TAIL_BYTES = 700, FAMILY_MAX = 256, USAGE_MS = 100, PORT_MS = 2000 };

struct process_usage {
    pid_t pid;
    uint64_t faults;  /* of pages */
    uint64_t used_ms; /* processor time */
};

/* A wrapper that runs in real time. */
struct wrapper {
    struct raft_program_options options;
    struct raft_program *running;
    struct raft_virtual_end *end;
    int input_writer; /* keeps its stdin open */
    uint32_t spin_ms;
    struct process_usage busiest; /* at its last page fault */
    uint32_t port_ms;             /* for how long the reader has had a port open */
    /* Only for a server: */
    struct raft_execs *execs; /* nullptr: the program is a stdio node */
    struct raft_command *script;
    int calls;                  /* delivers its stopped calls */
    pid_t server;               /* the thread that opens a port; 0: none yet */
    struct raft_command *known; /* the one of script->choices that it has run; nullptr: none yet */
};

static bool has_same_file(pid_t pid, int fd, int ours)
{
    char path[64];
    struct stat theirs;
    struct stat about;
    (void)snprintf(path, sizeof path, "/proc/%d/fd/%d", pid, fd);
    return stat(path, &theirs) == 0 && fstat(ours, &about) == 0 && theirs.st_dev == about.st_dev &&
           theirs.st_ino == about.st_ino;
}

/* Lists a process and its descendants, parents first. Returns their number. */
static size_t list_family(pid_t first, pid_t pids[FAMILY_MAX])
{
    size_t count = 1;
    pids[0] = first;
    for (size_t i = 0; i < count; i++) {
        char path[PATH_MAX];
        char children[1024];
        (void)snprintf(path, sizeof path, "/proc/%d/task", pids[i]);
        DIR *threads = opendir(path);
        for (const char *name; (name = raft_file_next(&threads)) != nullptr;) {
            (void)snprintf(path, sizeof path, "/proc/%d/task/%s/children", pids[i], name);
            char *at = raft_file_read(path, children, sizeof children) > 0 ? children : "";
            while (count < FAMILY_MAX && (pids[count] = (pid_t)strtol(at, &at, 10)) > 0) {
                count++;
            }
        }
    }
    return count;
}

/* Returns the last descendant that has our stdin and stdout; 0 if there is none. */
static pid_t find_reader(pid_t first, const struct raft_program_options *options)
{
    pid_t pids[FAMILY_MAX];
    for (size_t i = list_family(first, pids); i > 0; i--) {
        if (has_same_file(pids[i - 1], STDIN_FILENO, options->input) &&
            has_same_file(pids[i - 1], STDOUT_FILENO, options->output)) {
            return pids[i - 1];
        }
    }
    return 0;
}

static struct process_usage read_usage(pid_t pid)
{
    enum { PARENT = 4, FAULTS = 10, USER_TICKS = 14, SYSTEM_TICKS = 15 }; /* see proc(5) */
    uint64_t fields[SYSTEM_TICKS + 1] = {0};
    char path[64];
    char text[1024];
    (void)snprintf(path, sizeof path, "/proc/%d/stat", pid);

    char *at = raft_file_read(path, text, sizeof text) > 0 ? strrchr(text, ')') : nullptr;
    if (at != nullptr) {
        at += strlen(") S");
        for (int i = PARENT; i <= SYSTEM_TICKS; i++) {
            fields[i] = strtoull(at, &at, 10);
        }
    }

    uint64_t ticks = fields[USER_TICKS] + fields[SYSTEM_TICKS];
    return (struct process_usage){pid, fields[FAULTS],
                                  ticks * 1000 / (uint64_t)sysconf(_SC_CLK_TCK)};
}

/* Returns whether wrapper->busiest is in a busy loop. A compiler keeps touching new memory. */
static bool has_spinner(struct wrapper *wrapper, pid_t first)
{
    pid_t pids[FAMILY_MAX];
    struct process_usage busiest = {.pid = 0};
    for (size_t i = list_family(first, pids); i > 0; i--) {
        const struct process_usage usage = read_usage(pids[i - 1]);
        if (usage.used_ms > busiest.used_ms) {
            busiest = usage;
        }
    }

    if (busiest.pid != wrapper->busiest.pid || busiest.faults != wrapper->busiest.faults) {
        wrapper->busiest = busiest;
    }
    return busiest.used_ms > wrapper->busiest.used_ms + wrapper->spin_ms;
}

/* Returns whether the reader has kept a port open for PORT_MS. A name lookup does so only briefly.
 * Call it every USAGE_MS. */
static bool is_serving(struct wrapper *wrapper, pid_t first)
{
    bool has_port = raft_sockets_has_port(find_reader(first, &wrapper->options));
    wrapper->port_ms = has_port ? wrapper->port_ms + USAGE_MS : 0;
    return wrapper->port_ms >= PORT_MS;
}

/* Reads a file of /proc whose texts each end with a NUL byte. */
static char **read_list(pid_t pid, const char *name)
{
    char path[64];
    char *text = raft_malloc(LIST_BYTES);
    char **list = (char **)raft_calloc(LIST_MAX + 1, sizeof *list);

    (void)snprintf(path, sizeof path, "/proc/%d/%s", pid, name);
    size_t bytes = raft_file_read(path, text, LIST_BYTES);
    for (size_t at = 0, count = 0; at < bytes && count < LIST_MAX; at += strlen(text + at) + 1) {
        list[count++] = raft_strdup(text + at);
    }

    free(text);
    return list;
}

/* Gives the node's folder its name in virtual time. */
static void rename_folder(char ***list, const char *node_folder)
{
    char **renamed = raft_command_replace(*list, node_folder, RAFT_VIRTUAL_FOLDER);
    raft_command_free_list(*list);
    *list = renamed;
}

/* Returns the arguments with which a server has started; nullptr = they are not known. They are not
 * those of its executable if its last execve() has failed, or has run a binfmt_misc handler. */
static const struct raft_arguments *find_arguments(const struct wrapper *wrapper, pid_t pid,
                                                   const char *executable)
{
    const struct raft_exec *exec =
        wrapper->execs != nullptr ? raft_execs_find(wrapper->execs, pid) : nullptr;
    if (exec == nullptr || !raft_file_is_same(exec->arguments.path, executable)) {
        return nullptr;
    }
    return &exec->arguments;
}

/* Takes the file, the arguments and the environment of this process as the real program. `folder`
 * is as for raft_command_set(). */
static bool copy_command_of(struct raft_command *command, pid_t pid, const char *folder,
                            const struct wrapper *wrapper)
{
    char path[64];
    (void)snprintf(path, sizeof path, "/proc/%d/exe", pid);

    const struct raft_arguments *given = find_arguments(wrapper, pid, path);
    char **argv =
        given != nullptr ? raft_command_copy_list(given->argv) : read_list(pid, "cmdline");
    char **environment =
        given != nullptr ? raft_command_copy_list(given->environment) : read_list(pid, "environ");

    bool is_taken = argv[0] != nullptr && realpath(path, command->path) != nullptr;
    if (!is_taken) {
        raft_virtual_fail(wrapper->end, RAFT_VIRTUAL_CHILDREN,
                          "the command starts other processes, and none of them %s",
                          wrapper->execs != nullptr ? "can be read in /proc"
                                                    : "has both stdin and stdout");
    } else if (strchr(argv[0], '/') == nullptr) { /* It was found in another PATH than ours. */
        free(argv[0]);
        argv[0] = raft_strdup(command->path);
    }

    if (wrapper->execs != nullptr) {
        rename_folder(&argv, wrapper->execs->node_folder);
        rename_folder(&environment, wrapper->execs->node_folder);
    }

    is_taken = is_taken && raft_command_set(command, argv, environment, folder, wrapper->end);

    raft_command_free_list(argv);
    raft_command_free_list(environment);
    return is_taken;
}

/* A child that was just forked has its parent's stdin and stdout until it redirects them, so
 * this looks again if the reader has changed meanwhile. */
static bool copy_command_of_reader(struct raft_command *command, const struct wrapper *wrapper)
{
    pid_t first = (pid_t)raft_program_pid(wrapper->running);
    pid_t reader = find_reader(first, &wrapper->options);
    for (int tries = 1;; tries++) {
        char folder[64];
        (void)snprintf(folder, sizeof folder, "/proc/%d/cwd", reader);
        bool is_taken = copy_command_of(command, reader, folder, wrapper);
        pid_t taken = reader;
        reader = find_reader(first, &wrapper->options);
        if (reader == taken || tries == READER_TRIES) {
            return is_taken;
        }
    }
}

static bool is_on_unix_socket(const struct raft_sockets_call *call)
{
    int family = AF_UNSPEC;
    int copy = raft_sockets_copy(call);
    (void)getsockopt(copy, SOL_SOCKET, SO_DOMAIN, &family, &(socklen_t){sizeof family});
    raft_file_close(&copy);
    return family == AF_UNIX || family == AF_NETLINK;
}

/* Answers a socket call, unless it opens a port. Returns whether it does. */
static bool opens_port(int calls, const struct raft_sockets_call *call)
{
    if (is_on_unix_socket(call)) {
        raft_sockets_answer(calls, call, RAFT_SOCKETS_PASS);
        return false;
    }

    /* Go binds port 0 to learn whether there is IPv6. The port is at the same place in both. */
    struct sockaddr_in address = {.sin_port = 0};
    bool binds = call->number == SYS_bind &&
                 raft_sockets_read(call, call->arguments[1], &address, sizeof address);
    if (call->number == SYS_listen || address.sin_port != 0) {
        return true;
    }

    /* A server may greet its peers before it listens. They seem to be down. */
    int64_t refusal = call->number == SYS_connect ? -ECONNREFUSED : -ENETUNREACH;
    raft_sockets_answer(calls, call, binds ? RAFT_SOCKETS_PASS : refusal);
    return false;
}

static void release_execs(struct wrapper *wrapper, int calls, uint32_t passed_ms)
{
    struct raft_execs *execs = wrapper->execs;
    raft_execs_release(execs, calls, passed_ms);

    for (struct raft_command *choice = wrapper->script->choices; choice != nullptr;
         choice = choice->next) {
        for (size_t i = 0; i < execs->count; i++) {
            if (!execs->list[i].is_held && execs->list[i].hash == choice->hash) {
                wrapper->known = choice;
                execs->server_copy = execs->list[i].copy;
            }
        }
    }
}

static bool has_found_server(const struct wrapper *wrapper)
{
    return wrapper->server != 0 || wrapper->known != nullptr;
}

static void serve_calls(void *context, int calls)
{
    struct wrapper *wrapper = context;
    struct raft_sockets_call call;
    if (has_found_server(wrapper) || !raft_sockets_next(calls, &call)) {
        return;
    }

    if (call.number == SYS_execve) {
        raft_execs_hold(wrapper->execs, &call);
        release_execs(wrapper, calls, 0);
    } else if (opens_port(calls, &call)) {
        wrapper->server = call.thread;
    }
}

static bool has_shown_itself(struct wrapper *wrapper, uint32_t passed_ms)
{
    if (wrapper->execs == nullptr) {
        int unread = 1;
        return ioctl(wrapper->options.input, FIONREAD, &unread) == 0 && unread == 0;
    }

    serve_calls(wrapper, wrapper->calls);
    if (!has_found_server(wrapper)) {
        release_execs(wrapper, wrapper->calls, passed_ms);
    }
    return has_found_server(wrapper);
}

/* Adds the end of the wrapper's output to the text of its failure. */
static void append_tail(const struct wrapper *wrapper, int output)
{
    char tail[TAIL_BYTES + 1] = "";
    off_t bytes = lseek(output, 0, SEEK_END);
    ssize_t got = pread(output, tail, TAIL_BYTES, bytes > TAIL_BYTES ? bytes - TAIL_BYTES : 0);
    if (got > 0) {
        tail[tail[got - 1] == '\n' ? got - 1 : got] = 0;
        raft_text_append(wrapper->end->text, sizeof wrapper->end->text, "\n%s", tail);
    }
}

static bool explain_early_end(const struct wrapper *wrapper, int code, int signal)
{
    raft_virtual_fail(wrapper->end, RAFT_VIRTUAL_NO_PROGRAM, "the program ended %s %d before it %s",
                      signal != 0 ? "by signal" : "with exit code", signal != 0 ? signal : code,
                      wrapper->execs != nullptr ? "opened a port" : "received any input");
    append_tail(wrapper, wrapper->options.errors);
    return false;
}

/* Waits until the program has shown itself. The wrapper may compile for minutes first. */
static bool await_program(struct wrapper *wrapper)
{
    struct pollfd events[] = {{.fd = raft_program_fd(wrapper->running), .events = POLLIN},
                              {.fd = wrapper->calls, .events = POLLIN}};
    pid_t first = (pid_t)raft_program_pid(wrapper->running);
    int code = 0;
    int signal = 0;
    uint64_t work = 0;

    /* Gives up after SLEEP_MS in which all its processes only slept, or after BUILD_MS in all. */
    for (uint32_t slept_ms = 0, ms = 0, passed_ms = 0; slept_ms < SLEEP_MS && ms < BUILD_MS;
         ms += POLL_MS) {
        if (wrapper->known == nullptr && raft_program_has_ended(wrapper->running, &code, &signal)) {
            return explain_early_end(wrapper, code, signal);
        }

        if (has_shown_itself(wrapper, passed_ms)) {
            return true;
        }

        /* Such a program never shows itself, but it gets its stack printed in virtual time. */
        if (ms % USAGE_MS == 0 && has_spinner(wrapper, first)) {
            wrapper->server = wrapper->busiest.pid;
            return true;
        }

        /* A socket server that was taken for a stdio node never reads. Virtual time says why. */
        if (ms % USAGE_MS == 0 && wrapper->execs == nullptr && is_serving(wrapper, first)) {
            return true;
        }

        passed_ms = poll(events, sizeof events / sizeof *events, POLL_MS) == 0 ? POLL_MS : 0;
        slept_ms = raft_family_sleeps(first, &work) ? slept_ms + POLL_MS : 0;
    }

    /* Its last output may be a prompt. */
    raft_virtual_fail(wrapper->end, RAFT_VIRTUAL_BLOCKS, "the program does not %s",
                      wrapper->execs != nullptr ? "open a port" : "read its stdin");
    append_tail(wrapper, wrapper->options.output);
    append_tail(wrapper, wrapper->options.errors);
    return false;
}

static void start_wrapper(void *context)
{
    struct wrapper *wrapper = context;
    if (raft_program_start(&wrapper->options, &wrapper->running, wrapper->end->text,
                           sizeof wrapper->end->text) != RAFT_OK) {
        wrapper->running = nullptr;
    }
}

/* Prepares the options for running a command in `folder`. Its temporary files, which may include
 * the program, go to `temporary`. Call finish_wrapper() in any case. */
static bool init_wrapper(struct wrapper *wrapper, const struct raft_command *command,
                         const char *folder, const char *temporary)
{
    const char *shown =
        wrapper->execs != nullptr ? wrapper->execs->node_folder : RAFT_VIRTUAL_FOLDER;
    char **renamed = raft_command_replace(command->environment, RAFT_VIRTUAL_FOLDER, shown);
    int input[2] = {-1, -1};
    bool has_input = pipe2(input, O_CLOEXEC) == 0;

    wrapper->calls = -1;
    wrapper->input_writer = input[1];
    wrapper->options = (struct raft_program_options){
        .argv = raft_command_replace(command->argv, RAFT_VIRTUAL_FOLDER, shown),
        .environment = raft_command_environment(renamed, temporary),
        .folder = folder,
        .input = input[0],
        .output = memfd_create("stdout", MFD_CLOEXEC),
        .errors = memfd_create("stderr", MFD_CLOEXEC)};

    raft_command_free_list(renamed);
    raft_virtual_fail(wrapper->end, RAFT_VIRTUAL_NO_PROGRAM, "cannot create a pipe");
    return has_input;
}

static void finish_wrapper(struct wrapper *wrapper)
{
    raft_program_end(&wrapper->running);
    raft_file_close(&wrapper->calls);
    raft_file_close(&wrapper->input_writer);
    raft_file_close(&wrapper->options.input);
    raft_file_close(&wrapper->options.output);
    raft_file_close(&wrapper->options.errors);
    raft_command_free_list((char **)wrapper->options.environment);
    raft_command_free_list((char **)wrapper->options.argv);
}

static bool find_node_in(const struct raft_virtual_program *program, struct raft_command *command,
                         const char *folder, struct raft_virtual_end *end)
{
    struct wrapper wrapper = {.end = end, .spin_ms = program->spin_ms};
    if (init_wrapper(&wrapper, command, folder, program->folder.path) &&
        write(wrapper.input_writer, " ", 1) == 1) {
        start_wrapper(&wrapper);
    }

    bool is_found = wrapper.running != nullptr && await_program(&wrapper) &&
                    copy_command_of_reader(command, &wrapper);
    finish_wrapper(&wrapper);
    return is_found;
}

bool raft_wrapper_find_node(const struct raft_virtual_program *program,
                            struct raft_command *command, struct raft_virtual_end *end)
{
    if (program->working[0] != 0) {
        return find_node_in(program, command, program->working, end);
    }

    if (!raft_virtual_make_links(program, program->folder.path, end)) {
        return false;
    }
    if (find_node_in(program, command, program->folder.path, end)) {
        return true;
    }

    /* Tries the current folder last, because the program may make files before it reads. */
    return end->cause == RAFT_VIRTUAL_NO_PROGRAM && find_node_in(program, command, ".", end);
}

/* Copies the command of the process that has opened a port. */
static bool copy_server(struct raft_command *command, const struct wrapper *wrapper)
{
    struct raft_execs *execs = wrapper->execs;
    struct raft_exec *exec = raft_execs_find(execs, wrapper->server);
    if (exec == nullptr) { /* It is a fork. */
        return raft_virtual_fail(wrapper->end, RAFT_VIRTUAL_CHILDREN,
                                 "the program starts another process");
    }
    if (exec->input.bytes > RAFT_COMMAND_INPUT_MAX) {
        return raft_virtual_fail(wrapper->end, RAFT_VIRTUAL_LIMIT,
                                 "the program has more than %d bytes in its stdin",
                                 RAFT_COMMAND_INPUT_MAX);
    }

    execs->server_copy = exec->copy;
    command->hash = exec->hash;
    command->input = exec->input;
    exec->input.data = nullptr;

    char *working = raft_command_replace_text(exec->working, execs->node_folder, ".");
    raft_text_format(command->working, sizeof command->working, "%s", working);
    free(working);

    /* The server may run elsewhere (see prepare.c), so paths to outside files become absolute. */
    bool is_outside = command->working[0] == '/';
    return copy_command_of(command, wrapper->server, is_outside ? command->working : nullptr,
                           wrapper);
}

static struct raft_command *add_choice(const struct wrapper *wrapper)
{
    struct raft_command **last = &wrapper->script->choices;
    while (*last != nullptr) {
        last = &(*last)->next;
    }

    *last = raft_calloc(1, sizeof **last);
    if (!copy_server(*last, wrapper)) {
        raft_command_destroy(last);
    }
    return *last;
}

struct raft_command *raft_wrapper_find_server(const struct raft_virtual_program *program,
                                              struct raft_command *script, struct raft_execs *execs,
                                              struct raft_virtual_end *end)
{
    const char *folder = program->working[0] != 0 ? program->working : execs->node_folder;
    struct wrapper wrapper = {
        .end = end, .spin_ms = program->spin_ms, .execs = execs, .script = script};
    struct stat input;
    if (init_wrapper(&wrapper, script, folder, execs->scratch) &&
        fstat(wrapper.options.input, &input) == 0) {
        execs->own_pipe = input.st_ino;
        wrapper.calls = raft_sockets_watch_script(start_wrapper, serve_calls, &wrapper, end->text,
                                                  sizeof end->text);
    }

    struct raft_command *chosen = nullptr;
    if (wrapper.running != nullptr && wrapper.calls >= 0 && await_program(&wrapper)) {
        chosen = wrapper.known != nullptr ? wrapper.known : add_choice(&wrapper);
    }

    finish_wrapper(&wrapper);
    return chosen;
}
