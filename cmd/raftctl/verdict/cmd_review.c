/* SPDX-License-Identifier: MIT
 *
 * review (internal): all that the libraries in clusters/testing ask of raftctl at the bounds of a
 * test. leftovers.h describes a JOB.
 *
 *     review enter            begins the scope of a test that shares its home (verdict.h)
 *     review leave JOB...     ends that scope
 *     review end JOB...       ends the last or only test of the home, prints the verdict to stdout,
 *                             and exits with it (finish.h)
 *     review supervisors      prints the pid of each supervisor
 */
#include <ctype.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/random.h"
#include "verdict/finish.h"
#include "verdict/verdict.h"

static int run_review(struct call *call);

static const struct option_row review_options[] = {
    FLAG_OPTION(0, "failed", "the test has failed by its own assertions"),
    TEXT_OPTION(0, "title", "TEXT", NULL, "the test's name, for the directory of its logs"),
    TEXT_OPTION(0, "start", "DIR", NULL, "the directory in which the test runner has started"),
    {.kind = OPTION_END},
};

const struct command command_review = {
    .name = "review",
    .summary = "examine the clusters of a test",
    .usage = "enter|leave|end|supervisors [JOB...]",
    .options = review_options,
    .flags = COMMAND_HIDDEN | COMMAND_NO_CLUSTER,
    .args_max = -1,
    .run = run_review,
};

enum { TITLE_BYTES = 80 };

static int end_test(const struct call *call, const struct test_jobs *jobs)
{
    char name[TITLE_BYTES + 16];
    raft_text_format(name, sizeof name, "%.*s", TITLE_BYTES,
                     options_text(&call->options, "title", "test"));
    for (char *at = name; *at != '\0'; at++) {
        if (*at != '_' && (!isascii(*at) || !isalnum((unsigned char)*at))) {
            *at = '-';
        }
    }
    append(name, sizeof name, ".%06" PRIx64, raft_random_system() & 0xffffff);

    const struct test_end end = {.has_failed = options_given(&call->options, "failed"),
                                 .name = name,
                                 .start = options_text(&call->options, "start", NULL),
                                 .out = stdout,
                                 .jobs = jobs};
    return finish_test(call, &end);
}

static int run_review(struct call *call)
{
    /* Without a test's home, this would stop the user's own clusters. */
    const char *home = getenv("RAFTCTL_HOME");
    if (!test_is_running() || home == NULL || home[0] == '\0') {
        fatal(call, EXIT_REFUSED, "this command is internal to raftctl's test libraries");
    }

    const char *verb = call->argc > 0 ? call->argv[0] : "";
    const struct test_jobs jobs = {.count = call->argc - 1, .list = call->argv + 1};
    if (strcmp(verb, "end") == 0) {
        return end_test(call, &jobs);
    }

    /* The last review reports a cluster that cannot be read, so the next two ignore that. */
    if (strcmp(verb, "enter") == 0) {
        (void)finish_review(call);
        verdict_begin_scope();
        return EXIT_DONE;
    }

    if (strcmp(verb, "leave") == 0) {
        leftovers_record_checks(jobs, false);
        (void)finish_review(call);
        verdict_end_scope();
        return EXIT_DONE;
    }

    if (strcmp(verb, "supervisors") == 0) {
        leftovers_print_supervisors();
        return EXIT_DONE;
    }

    fatal(call, EXIT_REFUSED,
          "this test library is from another release of raftctl, so it cannot check the test; copy "
          "it again, as in: cp \"$(raftctl help pytest-library)\" conftest.py");
}
