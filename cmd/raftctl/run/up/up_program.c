/* SPDX-License-Identifier: MIT */
/* `up 3 -- python3 my_raft.py`: the nodes run a program of the user. */
#include "up/up.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/quote.h"
#include "base/text.h"
#include "project/lab.h"
#include "spec/program.h"

/* Returns the number of the program's words, which follow `--`. */
static int count_program_words(const struct options *options)
{
    int words = options->argc - options->plain;

    /* `up -- 3` gives the number of nodes, not a program. */
    uint64_t number = 0;
    if (words == 1 && raft_text_number(options->argv[options->plain], &number)) {
        return 0;
    }
    return words;
}

/* Names what the user has given besides --lab to describe a program; nullptr = nothing. */
static const char *find_surplus(const struct options *options, int words)
{
    if (words > 0) {
        return "the arguments after --";
    }
    if (options_given(options, "folder")) {
        return "--folder";
    }
    if (options_given(options, "like")) {
        return "--like";
    }
    return nullptr;
}

/* `sim` reads its program here too, and has no such option. */
static bool is_embedded_given(const struct options *options)
{
    for (uint32_t i = 0; i < options->count; i++) {
        if (strcmp(options->values[i].row->name, "embedded") == 0) {
            return options->values[i].given;
        }
    }
    return false;
}

static bool ends_with_dashes(const struct options *options)
{
    return options->has_dashes && options->plain == options->argc;
}

static void read_words(struct up *up, int words)
{
    const struct call *call = up->call;
    char *const *given = (char *const *)(call->options.argv + call->options.plain);
    char message[256] = "";

    /* In `up --like etcd -- --flag`, the words are added to the program of that recipe. */
    bool has_flags = words > 0 ? given[0][0] == '-' : ends_with_dashes(&call->options);
    if (has_flags && options_given(&call->options, "like")) {
        up_like_add_flags(up, given, (size_t)words);
    } else if (raft_spec_program_make(given, (size_t)words, ".", up->program, message,
                                      sizeof message) != RAFT_OK) {
        fatal(call, EXIT_USAGE, "%s", message);
    }

    bool has_placeholders =
        is_embedded_given(&call->options) || raft_recipe_marks_server(up->program);
    if (has_placeholders &&
        !raft_recipe_check_words(up->program, RAFT_RECIPE_IN_NODE, message, sizeof message)) {
        fatal(call, EXIT_USAGE, "%s", message);
    }

    /* This is only a warning, because the program may give the braces a meaning of its own. */
    if (has_placeholders && strstr(up->program, "{dir}") != nullptr) {
        call_warn(call, "{dir} is not a placeholder; did you mean {folder}?");
    }
}

static void read_folder(struct up *up, int words)
{
    const char *folder = options_text(&up->call->options, "folder", nullptr);
    if (folder == nullptr) {
        return;
    }

    if (words == 0) {
        fatal(up->call, EXIT_USAGE,
              "--folder requires a program to run in that directory, as in: raftctl up 3 --folder "
              "%s -- PROGRAM",
              raft_quote_word(folder).text);
    }

    if (realpath(folder, up->folder) == nullptr) {
        fatal(up->call, exit_of_errno(errno), "cannot use %s: %s", folder, strerror(errno));
    }
}

static void read_links(struct up *up)
{
    const char *names = options_text(&up->call->options, "link", nullptr);
    char why[512];
    if (names != nullptr && !raft_project_links_add(&up->links, ".", names, why, sizeof why)) {
        fatal(up->call, EXIT_USAGE, "--link: %s", why);
    }
}

int up_read_program(struct up *up)
{
    const struct options *options = &up->call->options;
    int words = count_program_words(options);

    const char *surplus = find_surplus(options, words);
    if (surplus != nullptr && options_given(options, "lab")) {
        fatal(up->call, EXIT_USAGE, "--lab builds the program itself; omit %s", surplus);
    }

    read_words(up, words);
    read_folder(up, words);
    read_links(up);
    return words;
}

/* Example: "the program ./a, not the lab in /home/me/raft". */
static void describe_programs(const char *stored, const char *wanted, char *text, size_t bytes)
{
    char lab[PATH_MAX];
    if (lab_folder(stored, lab)) {
        snprintf(text, bytes, "the lab in %.90s", lab);
    } else if (stored[0] == 0) {
        snprintf(text, bytes, "built-in nodes");
    } else {
        snprintf(text, bytes, "the program %.90s", stored);
    }

    if (lab_folder(wanted, lab)) {
        append(text, bytes, ", not the lab in %.90s", lab);
    } else {
        append(text, bytes, ", not %.90s", wanted);
    }
}

static bool links_differ(const struct up *up, const struct raft_project_links *stored, char *text,
                         size_t bytes)
{
    const struct raft_project_links *wanted = &up->links;
    if (wanted->names[0] == 0 && up->file != nullptr) {
        wanted = &up->file->spec.project_links;
    }
    if (wanted->names[0] == 0) {
        return false;
    }

    if (strcmp(wanted->names, stored->names) != 0) {
        snprintf(text, bytes, "links to %.90s, not %.90s",
                 stored->names[0] != 0 ? stored->names : "nothing", wanted->names);
        return true;
    }
    if (strcmp(wanted->folder, stored->folder) != 0) {
        snprintf(text, bytes, "links into %.90s, not %.90s", stored->folder, wanted->folder);
        return true;
    }
    return false;
}

bool up_program_differs(const struct up *up, const struct raft_spec *stored, char *text,
                        size_t bytes)
{
    if (up->program[0] != 0 && !raft_spec_program_is_same(up->program, stored->program)) {
        if (up->like.is_same_server) {
            snprintf(text, bytes, "different arguments after --");
        } else {
            describe_programs(stored->program, up->program, text, bytes);
        }
        return true;
    }

    if (up->folder[0] != 0 && strcmp(up->folder, stored->program_folder) != 0) {
        snprintf(text, bytes, "--folder %.90s, not %.90s",
                 stored->program_folder[0] != 0 ? stored->program_folder : "of each node",
                 up->folder);
        return true;
    }

    return links_differ(up, &stored->project_links, text, bytes);
}
