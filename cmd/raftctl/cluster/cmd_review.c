/* SPDX-License-Identifier: MIT
 *
 * review (internal): records the violated invariants of all clusters (common/test_review.h). The
 * libraries in clusters/testing run it at the end of a test.
 */
#include "cluster/clusters.h"
#include "common/test_review.h"

static int run_review(struct call *call);

const struct command command_review = {
    .name = "review",
    .summary = "record the violated invariants of a test's clusters",
    .usage = "",
    .flags = COMMAND_HIDDEN | COMMAND_NO_CLUSTER,
    .run = run_review,
};

static int review_cluster(struct call *call)
{
    test_review_finished_runs(call);

    int code = call_open(call, true);
    if (code == EXIT_DONE && call->shm != NULL) {
        test_review_present_run(call);
        test_review_effects(call);
    }
    return code;
}

static int run_review(struct call *call)
{
    static struct call one; /* static because it is large */
    struct clusters clusters;
    int worst = EXIT_DONE;
    must(clusters_list(call, &clusters));

    /* A cluster that cannot be opened must not hide the verdicts of the others. */
    for (uint32_t i = 0; i < clusters.count; i++) {
        int code = clusters_call(call, clusters.names[i], &one);
        if (code == EXIT_DONE) {
            code = review_cluster(&one);
        }
        if (code != EXIT_DONE) {
            worst = code;
        }
        call_close(&one);
    }

    clusters_free(&clusters);
    return worst;
}
