/* SPDX-License-Identifier: MIT
 *
 * review (internal): all that the libraries in clusters/testing ask of raftctl at the bounds of a
 * test. leftovers.h describes a JOB.
 *
 *     review enter            begins the scope of a test that shares its home (verdict.h)
 *     review leave JOB...     ends that scope; if it fails, prints why and exits as `end` does
 *     review end JOB...       ends the last or only test of the home, prints the verdict to stdout,
 *                             and exits with it (finish.h)
 *     review prepare WORD...  if this command line is an `exec`, makes its client's name known
 *     review supervisors      prints the pid of each supervisor
 */
#include <ctype.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/random.h"
#include "children/self_command.h"
#include "run_commands.h"
#include "verdict/finish.h"
#include "verdict/verdict.h"

static int run_review(struct call *call);

static const struct option_row review_options[] = {
    FLAG_OPTION(0, "failed", "the test has failed by its own assertions"),
    FLAG_OPTION(0, "lost-jobs", "the list of the test's jobs could not be written"),
    TEXT_OPTION(0, "title", "TEXT", nullptr, "the test's name"),
    TEXT_OPTION(0, "start", "DIR", nullptr, "the directory in which the test runner has started"),
    {.kind = OPTION_END},
};

const struct command command_review = {
    .name = "review",
    .summary = "examine the clusters of a test",
    .usage = "enter|leave|end|prepare|supervisors [WORD...]",
    .options = review_options,
    .flags = COMMAND_HIDDEN | COMMAND_NO_CLUSTER,
    .args_max = -1,
    .run = run_review,
};

enum { TITLE_BYTES = 80 };

static int end_test(const struct call *call, const struct test_jobs *jobs)
{
    const char *title = options_text(&call->options, "title", "test");
    char name[TITLE_BYTES + 16];
    raft_text_format(name, sizeof name, "%.*s", TITLE_BYTES, title);
    for (char *at = name; *at != '\0'; at++) {
        if (*at != '_' && (!isascii(*at) || !isalnum((unsigned char)*at))) {
            *at = '-';
        }
    }
    append(name, sizeof name, ".%06" PRIx64, raft_random_system() & 0xffffff);

    const struct test_end end = {.has_failed = options_given(&call->options, "failed"),
                                 .title = title,
                                 .name = name,
                                 .start = options_text(&call->options, "start", nullptr),
                                 .out = stdout,
                                 .jobs = jobs};
    return finish_test(call, &end);
}

/* A test starts `exec` in the background, and may aim a fault at the client before that has run. */
static int prepare_client(const struct call *call, int argc, const char *const *words)
{
    int at = command_find_word(argc, (char *const *)(uintptr_t)words);
    if (at == argc || command_find(words[at]) != &command_exec) {
        return EXIT_DONE;
    }

    while (at < argc && strcmp(words[at], "--") != 0) {
        at++;
    }
    if (at == argc) {
        return EXIT_DONE;
    }

    /* The same line, with `true` as its command. */
    const char **argv = raft_calloc((size_t)at + 4, sizeof *argv);
    argv[0] = "raftctl";
    memcpy(argv + 1, words, ((size_t)at + 1) * sizeof *argv);
    argv[at + 2] = "true";

    int code = self_command_run(call, &(struct self_command){.argv = argv});
    free(argv);
    return code;
}

static int run_review(struct call *call)
{
    const char *verb = call->argc > 0 ? call->argv[0] : "";
    if (strcmp(verb, "prepare") == 0) {
        return prepare_client(call, call->argc - 1, call->argv + 1);
    }

    /* Without a test's home, this would stop the user's own clusters. */
    const char *home = getenv("RAFTCTL_HOME");
    if (!test_is_running() || home == nullptr || home[0] == '\0') {
        fatal(
            call, EXIT_REFUSED,
            "no test is running; see \"Clusters in other test runners\" in raftctl help reference");
    }

    if (options_given(&call->options, "lost-jobs")) {
        test_mark_incomplete();
    }

    const struct test_jobs jobs = {.count = call->argc - 1, .list = call->argv + 1};
    if (strcmp(verb, "end") == 0) {
        return end_test(call, &jobs);
    }

    /* The last review reports a cluster that cannot be read, so the next two ignore that. */
    if (strcmp(verb, "enter") == 0) {
        (void)finish_review(call, REVIEW_ENTRY);
        verdict_begin_scope();
        return EXIT_DONE;
    }

    if (strcmp(verb, "leave") == 0) {
        leftovers_record_checks(jobs, false);
        if (jobs.count > 0) {
            leftovers_await_chaos(&jobs);
        }
        (void)finish_review(call, REVIEW_TEST);
        return verdict_end_scope(options_text(&call->options, "title", ""), stdout);
    }

    if (strcmp(verb, "supervisors") == 0) {
        leftovers_print_supervisors();
        return EXIT_DONE;
    }

    fatal(call, EXIT_REFUSED,
          "this test library is from another release of raftctl, so it cannot check the test; copy "
          "it again, as in: cp \"$(raftctl help pytest-library)\" conftest.py");
}
