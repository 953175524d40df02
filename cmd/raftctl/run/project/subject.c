/* SPDX-License-Identifier: MIT */
#include "project/subject.h"

#include <stdlib.h>
#include <string.h>

#include "project/cluster_file.h"
#include "project/project.h"
#include "spec/stored.h"

bool subject_is_on_command_line(const struct call *call)
{
    const struct options *options = &call->options;
    return options->argc > options->plain || options_given(options, "file") ||
           options_given(options, "like") || options_given(options, "lab");
}

static bool find_file(const struct call *call, const char *directory, char path[PATH_MAX])
{
    const char *local = cluster_file_path(call);
    bool is_found = project_find_file_of_test(directory, path);
    if (local == nullptr) {
        return is_found;
    }

    /* The test's other commands would follow the working directory's file to another cluster. */
    if (is_found && project_is_nested(path, local)) {
        fatal(call, EXIT_REFUSED,
              "the test belongs to %s, but the working directory has its own %s; run the test "
              "from its project's directory, or choose a file with -f",
              path, local);
    }

    raft_text_format(path, PATH_MAX, "%s", local);
    return true;
}

/* Returns the name of the cluster in the project's file, or nullptr. The command that uses the file
 * reports its errors. */
static const char *take_project(const struct call *call, const char *directory,
                                struct subject *subject)
{
    static struct raft_spec_file file; /* too large for a stack */
    char message[256];
    if (!find_file(call, directory, subject->path)) {
        return nullptr;
    }

    subject->origin = SUBJECT_PROJECT;
    raft_spec_file_finish(&file);
    if (raft_spec_load_hosts(subject->path, &file, message, sizeof message) != RAFT_OK) {
        return nullptr;
    }

    subject->spec = &file.spec;
    return (file.given & RAFT_SPEC_GIVEN_NAME) != 0 ? file.spec.name : nullptr;
}

/* Returns false if the cluster does not exist. */
static bool take_cluster(struct call *call, const char *name, struct subject *subject)
{
    static struct raft_spec spec; /* too large for a stack */
    must(call_choose(call, name));
    if (!call_exists(call)) {
        return false;
    }

    must(call_spec(call, &spec));
    subject->origin = SUBJECT_CLUSTER;
    subject->spec = &spec;
    raft_paths_spec(&call->paths, subject->path, sizeof subject->path);
    return true;
}

/* A cluster that does not exist yet may be that of the project. */
static void take_asked(struct call *call, const char *directory, struct subject *subject)
{
    const char *asked = options_text(&call->options, "cluster", "");
    if (take_cluster(call, asked, subject)) {
        return;
    }

    const char *name = take_project(call, directory, subject);
    bool is_invalid = subject->origin == SUBJECT_PROJECT && subject->spec == nullptr;
    if (!is_invalid && (name == nullptr || strcmp(name, asked) != 0)) {
        must(call_open(call, false)); /* It reports that the cluster does not exist. */
    }
}

/* Reads a cluster of the home that a test has left for its private one. */
static bool read_outside_test(const char *name, struct raft_spec *spec)
{
    const char *home = getenv(PROJECT_HOME_VARIABLE);
    struct raft_paths paths;
    char why[256];
    if (home == nullptr ||
        raft_paths_in(home[0] != '\0' ? home : nullptr, name, &paths, why, sizeof why) != RAFT_OK) {
        return false;
    }

    return raft_stored_peek(&paths, spec);
}

/* A test cannot take the program from the user's cluster: it would then test something else on
 * every other machine. */
static void refuse_unwritten_program(const struct call *call, const char *name, const char *file)
{
    static struct raft_spec spec; /* too large for a stack */
    if (read_outside_test(name, &spec) && raft_spec_runs_program(&spec)) {
        fatal(call, EXIT_REFUSED,
              "cluster %s runs a program that %s does not name, so the test would run on "
              "raftctl's own Raft; add the field program or run to that file, or give the test "
              "its nodes with --like or -f",
              name, file);
    }
}

void subject_find(struct call *call, const struct subject_query *query, struct subject *subject)
{
    *subject = (struct subject){.origin = SUBJECT_NONE};
    if (subject_is_on_command_line(call)) {
        subject->origin = SUBJECT_COMMAND_LINE;
        return;
    }

    if (!query->creates_cluster && options_typed(&call->options, "cluster")) {
        take_asked(call, query->directory, subject);
        return;
    }

    /* The file may only name a cluster that got its program from the command line of `up`. */
    const char *name = take_project(call, query->directory, subject);
    if (name == nullptr || subject_has_program(subject)) {
        return;
    }

    if (query->creates_cluster || !take_cluster(call, name, subject)) {
        refuse_unwritten_program(call, name, subject->path);
    }
}

bool subject_has_program(const struct subject *subject)
{
    if (subject->origin != SUBJECT_CLUSTER && subject->origin != SUBJECT_PROJECT) {
        return false;
    }
    return subject->spec == nullptr || raft_spec_kind(subject->spec) != RAFT_KIND_BUILT_IN;
}
