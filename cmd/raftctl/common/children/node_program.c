/* SPDX-License-Identifier: MIT */
/* Finds a program beside raftctl, such as raftnode. Runs a program and reads its output. */
#include "children/node_program.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/buffer.h"
#include "base/process.h"
#include "base/text.h"
#include "children/child.h"

bool find_installed(const char *name, char *path, size_t bytes)
{
    if (!raft_process_program(path, bytes)) {
        return false;
    }

    char *slash = strrchr(path, '/');
    if (slash == nullptr || (size_t)(slash - path) + 1 + strlen(name) >= bytes) {
        return false;
    }

    memcpy(slash + 1, name, strlen(name) + 1);
    return true;
}

static void collect_output(void *buffer, struct raft_span piece)
{
    raft_buffer_add(buffer, piece.data, piece.bytes);
}

/* The caller frees output->data, which is a string in any case. */
static struct child_end run_for_output(const char *program, char *const *argv,
                                       struct raft_buffer *output)
{
    raft_buffer_add(output, "", 0);
    return child_run(&(struct child){.program = program,
                                     .argv = (const char *const *)argv,
                                     .take_output = collect_output,
                                     .context = output});
}

int run_for_line(char *const *argv, char *line, size_t bytes)
{
    struct raft_buffer output = {0};
    const struct child_end end = run_for_output(argv[0], argv, &output);

    raft_text_format(line, bytes, "%.*s", (int)strcspn(output.data, "\n"), output.data);
    free(output.data);
    return end.signal == 0 ? end.code : -1;
}

/* Returns an array with the JSON value of each line; nullptr = a line is invalid. */
static struct raft_json *parse_json_lines(const char *text)
{
    struct raft_json *lines = raft_json_array();
    while (*text != 0) {
        size_t bytes = strcspn(text, "\n");
        struct raft_json *json = nullptr;
        char message[160];
        if (raft_json_parse(text, bytes, &json, message, sizeof message) != RAFT_OK) {
            raft_json_free(&lines);
            return nullptr;
        }

        raft_json_add(lines, nullptr, json);
        text += bytes + strspn(text + bytes, "\n");
    }
    return lines;
}

int run_raftnode(const struct call *call, char *const *argv, const char *what,
                 struct raft_json **lines)
{
    char raftnode[PATH_MAX];
    *lines = nullptr;

    if (!find_installed("raftnode", raftnode, sizeof raftnode) || access(raftnode, X_OK) != 0) {
        return complain(
            call, EXIT_FALSE,
            "cannot %s: raftnode is not in the same directory as raftctl; reinstall raftctl", what);
    }

    struct raft_buffer output = {0};
    const struct child_end end = run_for_output(raftnode, argv, &output);
    if (end.code == 0) {
        *lines = parse_json_lines(output.data);
    }
    free(output.data);

    if (end.error != 0) {
        return complain(call, EXIT_FALSE, "cannot run %s: %s", raftnode, strerror(end.error));
    }
    if (*lines == nullptr) {
        return complain(call, EXIT_FALSE, "cannot %s", what);
    }

    return EXIT_DONE;
}
