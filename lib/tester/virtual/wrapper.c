/* SPDX-License-Identifier: MIT
 *
 * Finds the program behind a "wrapper": a script, a version manager, `go run` or npm. raftshim
 * cannot run a wrapper, because it starts the program as another process. So the wrapper runs in
 * real time until the program shows itself, and then /proc has its file, arguments and environment.
 *
 * A stdio node shows itself by reading the one byte in its stdin. It is the "reader": the last
 * descendant that still has our stdin and stdout.
 *
 * A server shows itself by opening a port. A seccomp filter stops that call, and makes all calls
 * fail that would send to a network.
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
#include "virtual/parts.h"

enum { POLL_MS = 5, SLEEP_MS = 30000, BUILD_MS = 600000, LIST_BYTES = 1 << 20, LIST_MAX = 8192 };
enum { READER_TRIES = 100, TAIL_BYTES = 700 };

/* A wrapper that runs in real time. */
struct wrapper {
    struct raft_program_options options;
    struct raft_program *running;
    struct raft_virtual_end *end;
    const char *node_folder; /* of a server: what stands for RAFT_VIRTUAL_FOLDER; else NULL */
    int calls;               /* of a server: delivers its socket calls */
    pid_t server;            /* the thread that opens a port; 0: none yet */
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

/* Returns the last descendant that has our stdin and stdout; 0 if there is none. */
static pid_t find_reader(pid_t first, const struct raft_program_options *options)
{
    pid_t pids[256] = {first};
    pid_t reader = 0;
    for (size_t i = 0, count = 1; i < count; i++) {
        char path[PATH_MAX];
        char children[1024];
        if (has_same_file(pids[i], STDIN_FILENO, options->input) &&
            has_same_file(pids[i], STDOUT_FILENO, options->output)) {
            reader = pids[i];
        }

        (void)snprintf(path, sizeof path, "/proc/%d/task", pids[i]);
        DIR *threads = opendir(path);
        for (const char *name; (name = raft_file_next(&threads)) != NULL;) {
            (void)snprintf(path, sizeof path, "/proc/%d/task/%s/children", pids[i], name);
            char *at = raft_file_read(path, children, sizeof children) > 0 ? children : "";
            while (count < sizeof pids / sizeof *pids &&
                   (pids[count] = (pid_t)strtol(at, &at, 10)) > 0) {
                count++;
            }
        }
    }
    return reader;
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

/* Takes the file, the arguments and the environment of this process as the real program. */
static bool copy_command_of(struct raft_command *command, pid_t pid, const struct wrapper *wrapper)
{
    char path[64];
    char **argv = read_list(pid, "cmdline");
    char **environment = read_list(pid, "environ");

    (void)snprintf(path, sizeof path, "/proc/%d/exe", pid);
    bool is_taken = argv[0] != NULL && realpath(path, command->path) != NULL;
    if (!is_taken) {
        raft_virtual_fail(wrapper->end, RAFT_VIRTUAL_CHILDREN,
                          "the command starts other processes, and none of them %s",
                          wrapper->node_folder != NULL ? "can be read in /proc"
                                                       : "has both stdin and stdout");
    } else if (strchr(argv[0], '/') == NULL) { /* It was found in another PATH than ours. */
        free(argv[0]);
        argv[0] = raft_strdup(command->path);
    }

    /* Relative paths stay as they are only if the wrapper has stayed in the node's folder. */
    (void)snprintf(path, sizeof path, "/proc/%d/cwd", pid);
    bool has_stayed = wrapper->node_folder != NULL && raft_file_is_same(path, wrapper->node_folder);
    if (wrapper->node_folder != NULL) {
        rename_folder(&argv, wrapper->node_folder);
        rename_folder(&environment, wrapper->node_folder);
    }

    is_taken = is_taken &&
               raft_command_set(command, argv, environment, has_stayed ? NULL : path, wrapper->end);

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
        bool is_taken = copy_command_of(command, reader, wrapper);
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

static bool has_shown_itself(struct wrapper *wrapper)
{
    if (wrapper->node_folder == NULL) {
        int unread = 1;
        return ioctl(wrapper->options.input, FIONREAD, &unread) == 0 && unread == 0;
    }

    struct raft_sockets_call call;
    if (raft_sockets_next(wrapper->calls, &call) && opens_port(wrapper->calls, &call)) {
        wrapper->server = call.thread;
    }
    return wrapper->server != 0;
}

static bool explain_early_end(const struct wrapper *wrapper, int code, int signal)
{
    char tail[TAIL_BYTES + 1] = "";
    int errors = wrapper->options.errors;
    off_t bytes = lseek(errors, 0, SEEK_END);
    ssize_t got = pread(errors, tail, TAIL_BYTES, bytes > TAIL_BYTES ? bytes - TAIL_BYTES : 0);
    bool ends_with_newline = got > 0 && tail[got - 1] == '\n';
    tail[ends_with_newline ? got - 1 : TAIL_BYTES] = 0;

    return raft_virtual_fail(
        wrapper->end, RAFT_VIRTUAL_NO_PROGRAM, "the program ended %s %d before it %s%s%s",
        signal != 0 ? "by signal" : "with exit code", signal != 0 ? signal : code,
        wrapper->node_folder != NULL ? "opened a port" : "received any input", got > 0 ? "\n" : "",
        tail);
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
    for (int slept_ms = 0, ms = 0; slept_ms < SLEEP_MS && ms < BUILD_MS; ms += POLL_MS) {
        if (raft_program_has_ended(wrapper->running, &code, &signal)) {
            return explain_early_end(wrapper, code, signal);
        }

        if (has_shown_itself(wrapper)) {
            return true;
        }

        poll(events, sizeof events / sizeof *events, POLL_MS);
        slept_ms = raft_family_sleeps(first, &work) ? slept_ms + POLL_MS : 0;
    }

    return raft_virtual_fail(wrapper->end, RAFT_VIRTUAL_BLOCKS, "the program does not %s",
                             wrapper->node_folder != NULL ? "open a port" : "read its stdin");
}

static void start_wrapper(void *context)
{
    struct wrapper *wrapper = context;
    if (raft_program_start(&wrapper->options, &wrapper->running, wrapper->end->text,
                           sizeof wrapper->end->text) != RAFT_OK) {
        wrapper->running = NULL;
    }
}

static bool find_program(struct raft_command *command, struct wrapper *wrapper)
{
    if (wrapper->node_folder == NULL) {
        start_wrapper(wrapper);
        return wrapper->running != NULL && await_program(wrapper) &&
               copy_command_of_reader(command, wrapper);
    }

    char why[RAFT_VIRTUAL_TEXT];
    wrapper->calls = raft_sockets_watch(start_wrapper, wrapper, why, sizeof why);
    return wrapper->running != NULL && wrapper->calls >= 0 && await_program(wrapper) &&
           copy_command_of(command, wrapper->server, wrapper);
}

/* Runs the wrapper in `folder`. Its temporary files, such as the program, go to program->folder. */
static bool unwrap_in(const struct raft_virtual_program *program, struct raft_command *command,
                      const char *folder, const char *node_folder, struct raft_virtual_end *end)
{
    const char *shown = node_folder != NULL ? node_folder : RAFT_VIRTUAL_FOLDER;
    char **argv = raft_command_replace(command->argv, RAFT_VIRTUAL_FOLDER, shown);
    char **renamed = raft_command_replace(command->environment, RAFT_VIRTUAL_FOLDER, shown);
    char **environment = raft_command_environment(renamed, program->folder.path);

    int input[2] = {-1, -1};
    bool has_input =
        pipe2(input, O_CLOEXEC) == 0 && (node_folder != NULL || write(input[1], " ", 1) == 1);
    struct wrapper wrapper = {.options = {.argv = argv,
                                          .environment = environment,
                                          .folder = folder,
                                          .input = input[0],
                                          .output = memfd_create("stdout", MFD_CLOEXEC),
                                          .errors = memfd_create("stderr", MFD_CLOEXEC)},
                              .end = end,
                              .node_folder = node_folder,
                              .calls = -1};

    raft_virtual_fail(end, RAFT_VIRTUAL_NO_PROGRAM, "cannot create a pipe");
    bool is_found = has_input && find_program(command, &wrapper);

    raft_program_end(&wrapper.running);
    raft_file_close(&wrapper.calls);
    raft_file_close(&input[0]);
    raft_file_close(&input[1]);
    raft_file_close(&wrapper.options.output);
    raft_file_close(&wrapper.options.errors);
    raft_command_free_list(environment);
    raft_command_free_list(renamed);
    raft_command_free_list(argv);
    return is_found;
}

/* Each command of a server gets a new folder with its files. */
static bool unwrap_server(const struct raft_virtual_program *program, struct raft_command *command,
                          struct raft_virtual_end *end)
{
    char why[RAFT_VIRTUAL_TEXT];
    if (!raft_sockets_test(why, sizeof why)) {
        raft_text_append(end->text, sizeof end->text,
                         "\nif the command is a wrapper, name the program that it starts: this "
                         "machine does not let raftctl intercept sockets to find it");
        return false;
    }

    char folder[PATH_MAX];
    raft_text_format(folder, sizeof folder, "%s/node-XXXXXX", program->folder.path);
    if (mkdtemp(folder) == NULL) {
        return raft_virtual_fail(end, RAFT_VIRTUAL_SYSTEM, "cannot create %s: %s", folder,
                                 strerror(errno));
    }

    const char *working = program->working[0] != 0 ? program->working : folder;
    return raft_command_write_files(command, folder, end) &&
           unwrap_in(program, command, working, folder, end);
}

bool raft_command_unwrap(struct raft_virtual_program *program, struct raft_command *command,
                         struct raft_virtual_end *end)
{
    if (program->folder.remover == 0 && !raft_virtual_make_folder(&program->folder, false, end)) {
        return false;
    }

    if (program->is_server) {
        return unwrap_server(program, command, end);
    }

    if (program->working[0] != 0) {
        return unwrap_in(program, command, program->working, NULL, end);
    }

    if (unwrap_in(program, command, program->folder.path, NULL, end)) {
        return true;
    }

    /* Tries the current folder last, because the program may make files before it reads. */
    return end->cause == RAFT_VIRTUAL_NO_PROGRAM && unwrap_in(program, command, ".", NULL, end);
}
