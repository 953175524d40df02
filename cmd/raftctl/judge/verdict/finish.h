/* SPDX-License-Identifier: MIT
 *
 * The end of a test, for `raftctl test` and for the libraries in clusters/testing (cmd_review.c).
 * It ends the test's background commands (leftovers.h), records the problems of its clusters
 * (review.h), stops the clusters, and gives the verdict (verdict.h). After a failure it saves the
 * logs (keep.h). The test's clusters are those in RAFTCTL_HOME, which the caller deletes
 * afterwards.
 */
#ifndef RAFTCTL_VERDICT_FINISH_H
#define RAFTCTL_VERDICT_FINISH_H

#include "review/review.h"
#include "verdict/leftovers.h"

struct test_end {
    bool has_failed;    /* by its own assertions */
    const char *reason; /* for that, unless a library has saved it (failure.h); may be nullptr */
    const char *output; /* of the command of `raftctl test`; nullptr = it was not kept */
    const char *title;
    const char *name; /* of the directory for its logs */
    const char
        *start; /* the directory that a relative RAFTCTL_TEST_ARTIFACTS is in; nullptr = ours */
    FILE *out;  /* for the verdict */
    /* The jobs of a library's test. nullptr for `raftctl test`, which has ended all processes of
     * its command, and cannot know whose exit codes that has collected. */
    const struct test_jobs *jobs;
};

/* Returns the exit code of the checks, which does not include `has_failed`. */
int finish_test(const struct call *call, const struct test_end *end);

/* These are single steps of it. The first two return an exit code. */
int finish_review(const struct call *call, enum review_depth wanted);
int finish_stop(const struct call *call);
void finish_keep(const struct call *call, const struct test_end *end);

#endif
