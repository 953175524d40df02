/* SPDX-License-Identifier: MIT
 *
 * Records the command, the directory, the stdin and the files of a process that is stopped in
 * execve() (execs.h).
 */
#include "virtual/execs.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/array.h"
#include "base/assert.h"
#include "base/file.h"
#include "base/hash.h"
#include "base/text.h"
#include "process/family.h"

enum { WRITER_MS = 1000 };        /* how long the writer of a piped stdin gets to finish */
enum { WORD_BYTES = 1 << 13 };    /* how much of a temporary file is compared */
enum { GROWTH_BYTES = 32 << 20 }; /* More than this is the output of a build, and is not copied. */

bool raft_execs_init(struct raft_execs *execs, const char *parent, const char *source)
{
    char scratch[PATH_MAX];
    *execs = (struct raft_execs){.count = 0};
    raft_text_format(scratch, sizeof scratch, "%s/start-XXXXXX", parent);
    if (mkdtemp(scratch) == nullptr || realpath(scratch, execs->scratch) == nullptr) {
        return false;
    }

    raft_text_format(execs->node_folder, PATH_MAX, "%s/raftctl-folder", execs->scratch);
    if (!raft_mirror_copy(&(struct raft_mirror){.from = source,
                                                .to = execs->node_folder,
                                                .old_name = RAFT_VIRTUAL_FOLDER,
                                                .new_name = execs->node_folder})) {
        return false;
    }

    const struct raft_mirror_state state = raft_mirror_read_state(execs->node_folder);
    execs->first_bytes = state.bytes;
    execs->folder_hash = state.hash;
    return true;
}

void raft_execs_finish(struct raft_execs *execs)
{
    for (size_t i = 0; i < execs->count; i++) {
        free(execs->list[i].input.data);
        raft_arguments_finish(&execs->list[i].arguments);
    }
    free(execs->list);
}

/* -- the node's folder ------------------------------------------------------------------------- */

void raft_execs_name_copy(const struct raft_execs *execs, uint32_t copy, char path[PATH_MAX])
{
    path[0] = 0;
    if (copy != 0) {
        raft_text_format(path, PATH_MAX, "%s/raftctl-copy-%u", execs->scratch, copy);
    }
}

static bool is_copy_needed(const struct raft_execs *execs, uint32_t copy)
{
    for (size_t i = 0; i < execs->count; i++) {
        if (execs->list[i].copy == copy && kill(execs->list[i].pid, 0) == 0) {
            return true;
        }
    }
    return false;
}

/* Makes sure that the newest copy is up to date. */
static void copy_folder(struct raft_execs *execs)
{
    const struct raft_mirror_state state = raft_mirror_read_state(execs->node_folder);
    if (state.hash == execs->folder_hash || state.bytes > execs->first_bytes + GROWTH_BYTES) {
        return;
    }

    if (execs->copies == 0 || is_copy_needed(execs, execs->copies)) {
        execs->copies++;
    }

    char path[PATH_MAX];
    raft_execs_name_copy(execs, execs->copies, path);
    execs->folder_hash = state.hash;
    if (!raft_mirror_copy(&(struct raft_mirror){.from = execs->node_folder,
                                                .to = path,
                                                .old_name = execs->node_folder,
                                                .new_name = RAFT_VIRTUAL_FOLDER})) {
        execs->error = errno;
    }
}

/* -- stdin ------------------------------------------------------------------------------------- */

/* Reads from a pipe, but leaves the data in it. */
static ssize_t peek_pipe(int fd, char *to, size_t bytes)
{
    int ends[2] = {-1, -1};
    ssize_t got = -1;
    if (pipe2(ends, O_CLOEXEC) == 0 && tee(fd, ends[1], bytes, SPLICE_F_NONBLOCK) > 0) {
        got = read(ends[0], to, bytes);
    }

    raft_file_close(&ends[0]);
    raft_file_close(&ends[1]);
    return got;
}

/* Takes over `data`, which has room for a NUL after its bytes. */
static void keep_input(const struct raft_execs *execs, struct raft_command_input *input, char *data,
                       size_t bytes)
{
    data[bytes] = 0;
    if (strlen(data) < bytes || bytes > RAFT_COMMAND_INPUT_MAX) {
        input->data = data;
        input->bytes = bytes;
        return;
    }

    input->data = raft_command_replace_text(data, execs->node_folder, RAFT_VIRTUAL_FOLDER);
    input->bytes = strlen(input->data);
    free(data);
}

/* Sets exec->input from the descriptor of its stdin. False: the writer needs more time. */
static bool read_input(struct raft_execs *execs, struct raft_exec *exec, int fd)
{
    struct stat about;
    if (fstat(fd, &about) != 0) {
        return true;
    }

    bool is_pipe = S_ISFIFO(about.st_mode);
    if (is_pipe && about.st_ino == execs->own_pipe) {
        return true;
    }

    /* A device such as /dev/null ends immediately. A socket or a terminal stays silent. */
    if (!is_pipe && !S_ISREG(about.st_mode)) {
        exec->input.ends = S_ISCHR(about.st_mode) && !isatty(fd);
        return true;
    }

    /* Without events, poll() reports only that the last writer is gone. */
    exec->input.ends = !is_pipe || poll(&(struct pollfd){.fd = fd}, 1, 0) > 0;
    if (!exec->input.ends && about.st_ino != execs->open_pipe) {
        if (exec->held_ms < WRITER_MS) {
            return false;
        }
        execs->open_pipe = about.st_ino;
    }

    const size_t room = RAFT_COMMAND_INPUT_MAX + 1;
    char *data = raft_malloc(room + 1);
    ssize_t got =
        is_pipe ? peek_pipe(fd, data, room) : pread(fd, data, room, lseek(fd, 0, SEEK_CUR));
    keep_input(execs, &exec->input, data, got > 0 ? (size_t)got : 0);
    return true;
}

/* -- the command ------------------------------------------------------------------------------- */

static uint64_t hash_word(const struct raft_execs *execs, uint64_t hash, const char *word)
{
    char *text = raft_command_replace_text(word, execs->node_folder, RAFT_VIRTUAL_FOLDER);

    /* A temporary file has another name each time, as with `go run`. Its text counts instead. */
    const char *temporary = strstr(text, execs->scratch);
    if (temporary != nullptr) {
        char content[WORD_BYTES] = "";
        struct stat about;
        if (stat(temporary, &about) == 0 && S_ISREG(about.st_mode)) {
            (void)raft_file_read(temporary, content, sizeof content); /* It may be empty. */
        }
        free(text);
        text = raft_command_replace_text(content, execs->node_folder, RAFT_VIRTUAL_FOLDER);
    }

    hash = raft_hash_bytes(hash, text, strlen(text) + 1);
    free(text);
    return hash;
}

static uint64_t hash_command(struct raft_execs *execs, const struct raft_exec *exec)
{
    /* A command that cannot be read equals no other. */
    const struct raft_arguments *arguments = &exec->arguments;
    if (arguments->argv == nullptr) {
        return exec->call.id;
    }

    uint64_t hash = hash_word(execs, RAFT_HASH_SEED, exec->working);
    hash = hash_word(execs, hash, arguments->path);
    for (char **word = arguments->argv; *word != nullptr; word++) {
        hash = hash_word(execs, hash, *word);
    }

    /* The order of the variables does not matter. */
    for (char **variable = arguments->environment; *variable != nullptr; variable++) {
        hash += hash_word(execs, RAFT_HASH_SEED, *variable);
    }

    return exec->input.bytes > 0 ? raft_hash_bytes(hash, exec->input.data, exec->input.bytes)
                                 : hash;
}

/* -- the calls --------------------------------------------------------------------------------- */

static pid_t find_process(pid_t thread)
{
    char path[64];
    raft_text_format(path, sizeof path, "/proc/%d/status", thread);
    pid_t pid = (pid_t)raft_family_read_number(path, "\nTgid:", 10);
    return pid != 0 ? pid : thread;
}

struct raft_exec *raft_execs_find(const struct raft_execs *execs, pid_t thread)
{
    pid_t pid = find_process(thread);
    for (size_t i = 0; i < execs->count; i++) {
        if (execs->list[i].pid == pid) {
            return &execs->list[i];
        }
    }
    return nullptr;
}

void raft_execs_hold(struct raft_execs *execs, const struct raft_sockets_call *call)
{
    struct raft_exec *exec = raft_execs_find(execs, call->thread);
    if (exec != nullptr) {
        free(exec->input.data);
        raft_arguments_finish(&exec->arguments);
    } else {
        execs->list =
            raft_array_reserve(execs->list, &execs->capacity, execs->count + 1, sizeof *exec);
        exec = &execs->list[execs->count++];
    }

    *exec = (struct raft_exec){.call = *call, .pid = find_process(call->thread), .is_held = true};
}

/* False: its input is not complete yet. */
static bool record(struct raft_execs *execs, struct raft_exec *exec)
{
    int fd = raft_sockets_copy(
        &(struct raft_sockets_call){.thread = exec->call.thread, .arguments = {STDIN_FILENO}});
    bool has_input = fd < 0 || read_input(execs, exec, fd);
    raft_file_close(&fd);
    if (!has_input) {
        return false;
    }

    char path[64];
    raft_text_format(path, sizeof path, "/proc/%d/cwd", exec->call.thread);
    if (realpath(path, exec->working) == nullptr) {
        exec->working[0] = 0;
    }

    copy_folder(execs);
    exec->copy = execs->copies;
    raft_arguments_read(&exec->arguments, &exec->call);
    exec->hash = hash_command(execs, exec);
    return true;
}

void raft_execs_release(struct raft_execs *execs, int calls, uint32_t passed_ms)
{
    for (size_t i = 0; i < execs->count; i++) {
        struct raft_exec *exec = &execs->list[i];
        exec->held_ms += passed_ms;
        if (exec->is_held && record(execs, exec)) {
            exec->is_held = false;
            raft_sockets_answer(calls, &exec->call, RAFT_SOCKETS_PASS);
        }
    }
}
