/* SPDX-License-Identifier: MIT */
/* Reads the operands of execve() from the memory of its caller, and follows #! lines. */
#include "virtual/arguments.h"

#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/array.h"
#include "base/assert.h"
#include "base/buffer.h"
#include "base/file.h"
#include "base/text.h"
#include "virtual/parts.h"

/* The limits of Linux, from execve(2). */
enum { TEXT_BYTES_MAX = 128 << 10, SCRIPT_LINE_BYTES = 256, INTERPRETERS_MAX = 5 };
enum { CHUNK_BYTES = 256, TEXTS_MAX = 8192 };

/* Returns the allocated string at an address. It is cut where the memory cannot be read. */
static char *read_text(int memory, uint64_t at)
{
    struct raft_buffer text = {0};
    raft_buffer_add(&text, "", 0);

    while (text.bytes < TEXT_BYTES_MAX) {
        char chunk[CHUNK_BYTES];
        ssize_t got = pread(memory, chunk, sizeof chunk, (off_t)(at + text.bytes));
        size_t bytes = got > 0 ? strnlen(chunk, (size_t)got) : 0;
        raft_buffer_add(&text, chunk, bytes);
        if (bytes < sizeof chunk) {
            break;
        }
    }
    return text.data;
}

static char **read_list(int memory, uint64_t at)
{
    char **list = nullptr;
    size_t room = 0;
    for (size_t i = 0;; i++) {
        uint64_t text = 0;
        bool is_read = pread(memory, &text, sizeof text, (off_t)(at + i * sizeof text)) > 0;
        list = (char **)raft_array_reserve((void *)list, &room, i + 1, sizeof *list);
        if (!is_read || text == 0 || i == TEXTS_MAX) {
            list[i] = nullptr;
            return list;
        }

        list[i] = read_text(memory, text);
    }
}

/* Resolves a name as the calling thread would. */
static void find_file(pid_t thread, const char *name, char path[PATH_MAX])
{
    char whole[PATH_MAX];
    if (raft_text_starts_with(name, "/proc/self/")) {
        raft_text_format(whole, sizeof whole, "/proc/%d/%s", thread, name + strlen("/proc/self/"));
    } else if (name[0] != '/') {
        raft_text_format(whole, sizeof whole, "/proc/%d/cwd/%s", thread, name);
    } else {
        raft_text_format(whole, sizeof whole, "%s", name);
    }

    struct stat about;
    if (realpath(whole, path) == nullptr || stat(path, &about) != 0 || !S_ISREG(about.st_mode)) {
        path[0] = 0;
    }
}

static void prepend(char ***list, const char *text)
{
    size_t count = 0;
    while ((*list)[count] != nullptr) {
        count++;
    }

    char **longer = (char **)raft_calloc(count + 2, sizeof *longer);
    longer[0] = raft_strdup(text);
    memcpy((void *)(longer + 1), (void *)*list, count * sizeof *longer);
    free((void *)*list);
    *list = longer;
}

/* If the file is a script, makes the arguments "INTERPRETER [OPTION] NAME ARGUMENT..", and returns
 * true. All that follows the interpreter in the #! line is one option. */
static bool add_interpreter(struct raft_arguments *arguments, const char *name)
{
    char line[SCRIPT_LINE_BYTES] = "";
    if (raft_file_read(arguments->path, line, sizeof line) == 0 ||
        !raft_text_starts_with(line, "#!")) {
        return false;
    }

    size_t end = strcspn(line, "\n");
    while (line[end - 1] == ' ' || line[end - 1] == '\t') {
        end--;
    }
    line[end] = 0;

    char *option = line + 2 + strspn(line + 2, " \t");
    const char *interpreter = strsep(&option, " \t");

    char *script = raft_strdup(name); /* The name may be argv[0] itself. */
    free(arguments->argv[0]);
    arguments->argv[0] = script;
    if (option != nullptr) {
        prepend(&arguments->argv, option + strspn(option, " \t"));
    }
    prepend(&arguments->argv, interpreter);
    return true;
}

void raft_arguments_read(struct raft_arguments *arguments, const struct raft_sockets_call *call)
{
    char path[64];
    *arguments = (struct raft_arguments){.argv = nullptr};
    raft_text_format(path, sizeof path, "/proc/%d/mem", call->thread);
    int memory = open(path, O_RDONLY | O_CLOEXEC);
    if (memory < 0) {
        return;
    }

    char *file = read_text(memory, call->arguments[0]);
    arguments->argv = read_list(memory, call->arguments[1]);
    arguments->environment = read_list(memory, call->arguments[2]);
    raft_file_close(&memory);

    const char *name = file;
    for (int i = 0; i <= INTERPRETERS_MAX; i++) {
        find_file(call->thread, name, arguments->path);
        if (arguments->argv[0] == nullptr || !add_interpreter(arguments, name)) {
            break;
        }
        name = arguments->argv[0];
    }
    free(file);
}

void raft_arguments_finish(struct raft_arguments *arguments)
{
    raft_command_free_list(arguments->argv);
    raft_command_free_list(arguments->environment);
}
