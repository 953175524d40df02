/* SPDX-License-Identifier: MIT */
/* Builds a student's solution of MIT's Raft lab (the "lab") into a program that the nodes run, and
 * builds it again after an edit. The script build.sh does the compiling. */
#include "project/lab.h"

#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/hash.h"
#include "base/words.h"
#include "children/node_program.h"
#include "spec/program.h"
#include "spec/stored.h"

#define SCRIPT  "share/raftctl/lab/build.sh"
#define PROGRAM "lab/raft" /* in the data folder; the nodes run one level below it */

enum { RESTART_MS = 60000 };

/* Runs build.sh in one of its modes. `output` gets its first line: the folder of
 * the solution, other labs, or an error message. Returns an exit code. */
static int run_script(const struct call *call, const char *mode, const char *folder,
                      const char *program, char output[PATH_MAX])
{
    char script[PATH_MAX];
    if (!find_installed("../" SCRIPT, script, sizeof script) || access(script, R_OK) != 0) {
        return complain(call, EXIT_FALSE, "cannot find " SCRIPT " (reinstall raftctl)");
    }

    const char *argv[] = {"/bin/sh", script, mode, folder, program, nullptr};
    int code = run_for_line((char *const *)argv, output, PATH_MAX);
    if (code == 0) {
        return EXIT_DONE;
    }
    return complain(call, code == 2 ? EXIT_USAGE : EXIT_FALSE, "%s",
                    output[0] != 0 ? output : "cannot build the lab");
}

/* build.sh also finds a solution beside the given folder, such as raft beside kvraft. */
static void warn_if_beside(const struct call *call, const char *folder, const char *found)
{
    char given[PATH_MAX];
    char real[PATH_MAX];
    if (realpath(folder, given) == nullptr || realpath(found, real) == nullptr) {
        return;
    }

    size_t length = strlen(given);
    if (strncmp(real, given, length) != 0 || (real[length] != '/' && real[length] != '\0')) {
        call_warn(call, "using only the Raft implementation in %s; the code in %s is not run",
                  found, folder);
    }
}

/* A repository may keep a copy of the course for each lab. */
static void warn_of_others(const struct call *call, const char *folder, const char *found)
{
    char others[PATH_MAX] = "";
    if (run_script(call, "--others", folder, nullptr, others) == EXIT_DONE && others[0] != '\0') {
        call_warn(call,
                  "using only the Raft implementation in %s; to run a different one, pass its "
                  "directory: %s",
                  found, others);
    }
}

/* The command line of a lab is "../lab/raft FOLDER". */
bool lab_folder(const char *line, char folder[PATH_MAX])
{
    char message[256];
    struct raft_words words;
    bool is_lab = raft_words_split(line, &(struct raft_words_rules){.value = nullptr}, &words,
                                   message, sizeof message) &&
                  words.count == 2 && strcmp(words.words[0], "../" PROGRAM) == 0;

    if (is_lab) {
        snprintf(folder, PATH_MAX, "%s", words.words[1]);
    }
    raft_words_finish(&words);
    return is_lab;
}

void lab_plan(const struct call *call, const char *folder, bool is_new,
              char line[RAFT_SPEC_PROGRAM_BYTES])
{
    char found[PATH_MAX];
    if (is_new) {
        say(call, "building the lab in %s", folder);
    }

    must(run_script(call, is_new ? "--check" : "--find", folder, nullptr, found));
    warn_if_beside(call, folder, found);
    warn_of_others(call, folder, found);

    snprintf(line, RAFT_SPEC_PROGRAM_BYTES, "../" PROGRAM);
    if (!raft_spec_program_append(line, RAFT_SPEC_PROGRAM_BYTES, found)) {
        fatal(call, EXIT_USAGE, "the path %s is too long", found);
    }
}

/* Reads the program and the folder of the cluster's lab; false: it has none. */
static bool read_lab(const struct call *call, char program[PATH_MAX], char folder[PATH_MAX])
{
    struct raft_spec spec;
    return raft_stored_peek(&call->paths, &spec) && lab_folder(spec.program, folder) &&
           snprintf(program, PATH_MAX, "%s/" PROGRAM, call->paths.data) < PATH_MAX;
}

/* Returns when a file was written, in nanoseconds since 1970; 0 if it does not exist. */
static uint64_t read_mtime_ns(const char *path)
{
    struct stat status;
    return stat(path, &status) != 0
               ? 0
               : (uint64_t)status.st_mtim.tv_sec * 1000000000 + (uint64_t)status.st_mtim.tv_nsec;
}

void lab_build(const struct call *call)
{
    char program[PATH_MAX];
    char folder[PATH_MAX];
    char found[PATH_MAX];
    if (!read_lab(call, program, folder)) {
        return;
    }

    uint64_t before = read_mtime_ns(program);
    must(run_script(call, "--update", folder, program, found));
    if (before != 0 && before != read_mtime_ns(program)) {
        say(call, "rebuilt %s because its sources changed", folder);
    }
}

/* Builds the solution for `sim`. The program goes into .labs, beside the clusters' data folders; no
 * cluster can have that name. The paths of a cluster "lab" serve only to find that place. */
int lab_build_cached(const struct call *call, const char *folder, char program[PATH_MAX])
{
    char found[PATH_MAX];
    char message[512] = "";
    struct raft_paths paths;

    must(run_script(call, "--find", folder, nullptr, found));
    warn_if_beside(call, folder, found);
    warn_of_others(call, folder, found);

    must_succeed(call, raft_paths_for("lab", &paths, message, sizeof message), message);
    paths.data[0] = 0;
    append(paths.data, sizeof paths.data, "%s/.labs", paths.datas);
    must_succeed(call, raft_paths_make_data(&paths, message, sizeof message), message);

    program[0] = 0;
    append(program, PATH_MAX, "%s/%016llx", paths.data,
           (unsigned long long)raft_hash_bytes(RAFT_HASH_SEED, found, strlen(found)));
    return run_script(call, "--update", folder, program, found);
}

void lab_restart_old(struct call *call)
{
    char program[PATH_MAX];
    char folder[PATH_MAX];
    struct raft_target old = {.count = 0};

    uint64_t built = read_lab(call, program, folder) ? read_mtime_ns(program) : 0;
    for (uint32_t i = 0; i < call->view->nodes_count; i++) {
        const struct raft_view_node *node = &call->view->nodes[i];

        /* A node that started before the program was written runs the old build. */
        if (node->process == RAFT_SHM_PROCESS_UP && node->service.started < built) {
            old.ids[old.count++] = node->id;
        }
    }

    if (old.count == 0) {
        return;
    }

    say(call, "restarting %s with the new build; the data is kept", names_of(&old).text);
    struct raft_json *request = request_new(call, "restart");
    request_add_nodes(request, &old);
    (void)must_send_to_supervisor(call, request, RESTART_MS);
}
