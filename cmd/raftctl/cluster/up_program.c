/* SPDX-License-Identifier: MIT */
/* `up 3 -- python3 my_raft.py`: the nodes run a program of the user. */
#include "cluster/up.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/quote.h"
#include "base/text.h"
#include "cluster/cluster_file.h"
#include "cluster/lab.h"
#include "spec/program.h"

/* `up --like etcd -- --flag`: adds flags to the command of the recipe. Those of a JVM must come
 * before its main class. */
static void add_flags(struct up *up, char *const *flags, size_t count)
{
    char message[256] = "";
    const char *run = cluster_file_read(up->call, cluster_file_like(up->call), false)->spec.program;
    size_t head = strncmp(run, "java ", strlen("java ")) == 0 ? strlen("java") : strlen(run);
    (void)snprintf(up->program, sizeof up->program, "%.*s", (int)head, run);

    if (raft_spec_program_extend(flags, count, ".", up->program, message, sizeof message) !=
        RAFT_OK) {
        fatal(up->call, EXIT_USAGE, "%s", message);
    }

    if (strlen(up->program) + strlen(run + head) >= sizeof up->program) {
        fatal(up->call, EXIT_USAGE, "the command line of the server is too long");
    }
    append(up->program, sizeof up->program, "%s", run + head);
}

int up_read_program(struct up *up)
{
    char message[256] = "";
    const struct call *call = up->call;
    const struct options *options = &call->options;
    const char *folder = options_text(options, "folder", NULL);

    int words = options->argc - options->plain; /* the words after `--` */
    uint64_t number = 0;
    if (words == 1 && raft_text_number(options->argv[options->plain], &number)) {
        words = 0; /* `up -- 3` gives the number of nodes, not a program. */
    }

    if (options_given(options, "lab") &&
        (words > 0 || folder != NULL || options_given(options, "like"))) {
        const char *surplus = "--like";
        if (words > 0) {
            surplus = "the words after --";
        } else if (folder != NULL) {
            surplus = "--folder";
        }
        fatal(call, EXIT_USAGE, "--lab makes the program itself: leave out %s", surplus);
    }

    char *const *given = (char *const *)(options->argv + options->plain);
    if (words > 0 && given[0][0] == '-' && options_given(options, "like")) {
        add_flags(up, given, (size_t)words);
    } else if (raft_spec_program_make(given, (size_t)words, ".", up->program, message,
                                      sizeof message) != RAFT_OK) {
        fatal(call, EXIT_USAGE, "%s", message);
    }

    bool is_server = raft_recipe_marks_server(up->program);
    if (is_server &&
        !raft_recipe_check_words(up->program, RAFT_RECIPE_IN_NODE, message, sizeof message)) {
        fatal(call, EXIT_USAGE, "%s", message);
    }

    if (folder != NULL && words == 0) {
        fatal(call, EXIT_USAGE,
              "--folder is where a program of your own runs: raftctl up 3 --folder %s -- PROGRAM",
              raft_quote_word(folder).text);
    }
    if (folder != NULL && realpath(folder, up->folder) == NULL) {
        fatal(call, exit_of_errno(errno), "cannot use %s: %s", folder, strerror(errno));
    }

    return words;
}

bool up_program_differs(const struct up *up, const struct raft_spec *stored, char *text,
                        size_t bytes)
{
    if (up->program[0] != 0 && !raft_spec_program_is_same(up->program, stored->program)) {
        if (up->file != NULL && up->file->digest == stored->file &&
            options_given(&up->call->options, "like")) {
            snprintf(text, bytes, "other words after --");
            return true;
        }

        char stored_lab[PATH_MAX];
        char given_lab[PATH_MAX];
        bool was_lab = lab_folder(stored->program, stored_lab);
        bool is_lab = lab_folder(up->program, given_lab);
        const char *stored_program = stored->program[0] != 0 ? stored->program : "of raftctl";
        snprintf(text, bytes, "the %s %.90s, not %s%.90s", was_lab ? "lab in" : "program",
                 was_lab ? stored_lab : stored_program, is_lab ? "the lab in " : "",
                 is_lab ? given_lab : up->program);
        return true;
    }

    if (up->folder[0] != 0 && strcmp(up->folder, stored->program_folder) != 0) {
        snprintf(text, bytes, "--folder %.90s, not %.90s",
                 stored->program_folder[0] != 0 ? stored->program_folder : "of each node",
                 up->folder);
        return true;
    }
    return false;
}
