/* SPDX-License-Identifier: MIT */
/* Runs the command of a recipe's step `backup` or `restore`. */
#include "backup/server.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/file.h"
#include "base/hash.h"
#include "member/server_steps.h"
#include "notes/program.h"
#include "process/process.h"
#include "project/needs.h"
#include "project/recipes.h"
#include "spec/command.h"
#include "spec/spec_file.h"

enum { STEP_MS = 300000, CHUNK_BYTES = 64 * 1024, QUOTE_BYTES = 400, WHY_BYTES = 512 };

/* A cluster keeps the recipe that it was created with, which may be older than `step_env`. If it
 * has the package and the backup step of an installed recipe, it runs the same client, and so needs
 * the same protection. */
static void inherit_step_env(struct raft_recipe *recipe)
{
    static struct raft_spec_file file; /* large */
    static struct raft_recipe installed;
    char names[RECIPES_TEXT];
    char *rest = nullptr;
    recipes_list(" ", names);

    for (char *name = strtok_r(names, " ", &rest); name != nullptr && !recipe->has_step_env;
         name = strtok_r(nullptr, " ", &rest)) {
        char path[PATH_MAX];
        char why[WHY_BYTES];
        bool is_read = recipes_find(name, path) &&
                       raft_spec_load(path, &file, why, sizeof why) == RAFT_OK &&
                       raft_recipe_read(&file.spec, path, &installed, why, sizeof why) == RAFT_OK;
        raft_spec_file_finish(&file);

        if (is_read && strcmp(installed.package, recipe->package) == 0 &&
            strcmp(installed.backup.step.target, recipe->backup.step.target) == 0) {
            memcpy(recipe->step_env, installed.step_env, sizeof recipe->step_env);
            recipe->has_step_env = installed.has_step_env;
        }
    }
}

/* The advice to add a step would lead to a backup that cannot be restored. */
static void refuse_application(const struct call *call, const struct raft_spec *spec)
{
    if (raft_spec_kind(spec) == RAFT_KIND_APPLICATION || needs_find_application(call) != nullptr) {
        fatal(call, EXIT_USAGE,
              "cluster %s has no backup, because raftctl cannot restore an application or the "
              "clusters that it needs (see raftctl help applications)",
              call->paths.name);
    }
}

const struct raft_recipe *server_require_step(const struct call *call, const struct raft_spec *spec,
                                              const char *name)
{
    static struct raft_recipe recipe; /* large */
    char why[WHY_BYTES];
    must_succeed(call, raft_recipe_read(spec, "recipe", &recipe, why, sizeof why), why);

    const struct raft_recipe_tool *tool =
        strcmp(name, "backup") == 0 ? &recipe.backup : &recipe.restore;
    if (tool->step.source == RAFT_RECIPE_NONE) {
        refuse_application(call, spec);
        server_steps_refuse_missing(call, name);
    }

    inherit_step_env(&recipe);
    return &recipe;
}

/* The tools beside a node's program belong to its version. Returns false if it is not known. */
static bool find_program(const struct call *call, const struct raft_recipe_words *words,
                         char path[PATH_MAX])
{
    if (call->shm != nullptr) {
        raft_text_format(path, PATH_MAX, "%s",
                         raft_note_command_read(call->shm, words->node->slot).program);
    }

    char why[WHY_BYTES];
    return (call->shm != nullptr && path[0] != 0) ||
           raft_command_find_program(words->spec, words->node, words->folder, path, why,
                                     sizeof why) == RAFT_OK;
}

static char **make_environment(const struct call *call, const struct raft_recipe_words *words,
                               char *const *variables)
{
    size_t count = 0;
    while (variables[count] != nullptr) {
        count++;
    }

    char program[PATH_MAX];
    const char *given = getenv("PATH");
    const char *path = given != nullptr ? given : "/usr/bin:/bin";
    size_t bytes = strlen(path) + sizeof program + sizeof "PATH=:";
    char **environment = raft_calloc(count + 2, sizeof *environment);
    environment[0] = raft_malloc(bytes);
    if (find_program(call, words, program)) {
        raft_text_format(environment[0], bytes, "PATH=%s:%s", dirname(program), path);
    } else {
        raft_text_format(environment[0], bytes, "PATH=%s", path);
    }

    for (size_t i = 0, kept = 1; i < count; i++) {
        if (!raft_text_starts_with(variables[i], "PATH=") &&
            raft_recipe_passes_to_step(words->recipe, variables[i])) {
            environment[kept++] = variables[i];
        }
    }

    char **complete = raft_recipe_add_client_env(words, environment);
    free(environment[0]);
    free(environment);
    return complete;
}

/* Tools print their error last, after any lines of progress. */
static void read_last_line(int output, char *line, size_t bytes)
{
    char tail[CHUNK_BYTES];
    off_t end = lseek(output, 0, SEEK_END);
    ssize_t got = pread(output, tail, sizeof tail, MAX(0, end - (off_t)sizeof tail));

    size_t last = got > 0 ? (size_t)got : 0;
    while (last > 0 && strchr(" \t\r\n", tail[last - 1]) != nullptr) {
        last--;
    }

    const char *previous = memrchr(tail, '\n', last);
    const char *first = previous != nullptr ? previous + 1 : tail;
    while (first < tail + last && (*first == ' ' || *first == '\t')) {
        first++;
    }
    raft_text_escape((struct raft_span){first, (size_t)(tail + last - first)}, line, bytes);
}

static int await_program(const struct call *call, struct raft_program *program, int output,
                         const char *subject)
{
    struct pollfd ended = {.fd = raft_program_fd(program), .events = POLLIN};
    uint32_t timeout_ms = MIN(call_timeout(call, STEP_MS), INT_MAX);
    while (poll(&ended, 1, (int)timeout_ms) < 0 && errno == EINTR) {
    }

    int code = 0;
    int signal = 0;
    if (!raft_program_has_ended(program, &code, &signal)) {
        return complain(call, EXIT_TIMEOUT,
                        "%s has not finished within %g s; to wait longer, add --timeout", subject,
                        timeout_ms / 1000.0);
    }

    if (signal != 0) {
        return complain(call, EXIT_FALSE, "%s was killed by signal %d", subject, signal);
    }

    if (code != 0) {
        char said[QUOTE_BYTES];
        read_last_line(output, said, sizeof said);
        return complain(call, EXIT_FALSE, "%s exited with %d%s%s", subject, code,
                        said[0] != 0 ? ": " : "", said);
    }
    return EXIT_DONE;
}

static int run_command(const struct call *call, const struct raft_recipe_words *words,
                       const struct raft_words *command, char *const *variables,
                       const char *subject)
{
    /* env looks the program up in the new PATH, which execvpe() would not do. */
    char *argv[RAFT_WORDS_MAX + 2] = {"env"};
    memcpy(argv + 1, command->words, command->count * sizeof *argv);

    char **environment = make_environment(call, words, variables);
    int input = open("/dev/null", O_RDONLY | O_CLOEXEC);
    int output = memfd_create("raftctl-step", MFD_CLOEXEC);
    ASSERT(input >= 0 && output >= 0);
    const struct raft_program_options options = {.argv = argv,
                                                 .environment = environment,
                                                 .folder = words->folder,
                                                 .input = input,
                                                 .output = output,
                                                 .errors = output};

    char why[WHY_BYTES];
    struct raft_program *program = nullptr;
    int code = raft_program_start(&options, &program, why, sizeof why) == RAFT_OK
                   ? await_program(call, program, output, subject)
                   : complain(call, EXIT_FALSE, "%s: %s", subject, why);

    raft_program_end(&program);
    raft_file_close(&input);
    raft_file_close(&output);
    raft_recipe_free_variables(environment);
    return code;
}

int server_run_step(const struct call *call, const struct raft_recipe_words *words,
                    const struct raft_recipe_tool *tool, char *const *variables)
{
    char subject[64];
    raft_text_format(subject, sizeof subject, "the %s step for n%u",
                     tool == &words->recipe->backup ? "backup" : "restore", words->node->id);

    char why[WHY_BYTES];
    struct raft_recipe_request request;
    int code = raft_recipe_request(words, &tool->step, &request, why, sizeof why) == RAFT_OK
                   ? run_command(call, words, &request.command, variables, subject)
                   : complain(call, EXIT_FALSE, "%s: %s", subject, why);

    raft_recipe_request_finish(&request);
    return code;
}

bool server_copy_file(int from, int to, uint64_t bytes_max, uint64_t *hash)
{
    static char chunk[CHUNK_BYTES];
    ssize_t got;
    *hash = RAFT_HASH_SEED;
    while ((got = read(from, chunk, sizeof chunk)) > 0) {
        if ((uint64_t)got > bytes_max) {
            errno = EDQUOT;
            return false;
        }

        bytes_max -= (uint64_t)got;
        *hash = raft_hash_bytes(*hash, chunk, (size_t)got);
        for (ssize_t done = 0, put; done < got; done += put) {
            put = write(to, chunk + done, (size_t)(got - done));
            if (put < 0) {
                return false;
            }
        }
    }
    return got == 0;
}
