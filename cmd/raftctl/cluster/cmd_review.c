/* SPDX-License-Identifier: MIT
 *
 * review (internal): examines all clusters at the end of a test, for `raftctl test` and for the
 * libraries in clusters/testing.
 *
 *     review            records the violated invariants and the crashes (common/test_review.h)
 *     review verdict    prints what was recorded, and exits with the verdict (test_verdict.h)
 *     review keep DIR   saves the logs and a report in an existing directory (test_keep.h)
 */
#include <string.h>

#include "cluster/clusters.h"
#include "common/test_keep.h"
#include "common/test_review.h"
#include "common/test_verdict.h"

static int run_review(struct call *call);

const struct command command_review = {
    .name = "review",
    .summary = "examine the clusters of a test",
    .usage = "[verdict|keep DIR]",
    .flags = COMMAND_HIDDEN | COMMAND_NO_CLUSTER,
    .args_max = 2,
    .run = run_review,
};

/* Examines the cluster of `call`. Returns an exit code. */
typedef int review_step(struct call *call, const char *argument);

static int record_problems(struct call *call, const char *argument)
{
    (void)argument;
    test_review_finished_runs(call);

    int code = call_open(call, true);
    if (code == EXIT_DONE && call->shm != NULL) {
        test_review_present_run(call);
        test_review_effects(call);
    }
    return code;
}

static int keep_files(struct call *call, const char *folder)
{
    return test_keep(call, folder);
}

static int review_each(struct call *call, review_step *step, const char *argument)
{
    static struct call one; /* static because it is large */
    struct clusters clusters;
    int worst = EXIT_DONE;
    must(clusters_list(call, &clusters));

    /* A cluster that cannot be opened must not hide the verdicts of the others. */
    for (uint32_t i = 0; i < clusters.count; i++) {
        int code = clusters_call(call, clusters.names[i], &one);
        if (code == EXIT_DONE) {
            code = step(&one, argument);
        }
        if (code != EXIT_DONE) {
            worst = code;
        }
        call_close(&one);
    }

    clusters_free(&clusters);
    return worst;
}

static int run_review(struct call *call)
{
    if (call->argc == 0) {
        return review_each(call, record_problems, NULL);
    }

    if (call->argc == 1 && strcmp(call->argv[0], "verdict") == 0) {
        test_verdict_print(stdout);
        return test_verdict_code();
    }

    if (call->argc == 2 && strcmp(call->argv[0], "keep") == 0) {
        return review_each(call, keep_files, call->argv[1]);
    }
    fatal(call, EXIT_USAGE, "this command is internal to raftctl's test helpers");
}
