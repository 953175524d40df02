/* SPDX-License-Identifier: MIT */
/* Reviews and stops the clusters in the same order as the libraries in clusters/testing. */
#include "test/findings.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "base/file.h"
#include "common/self_command.h"
#include "common/test_verdict.h"

/* Creates a directory and its missing parents. False: see errno. */
static bool make_folders(char *path)
{
    for (char *slash = strchr(path + 1, '/'); slash != NULL; slash = strchr(slash + 1, '/')) {
        *slash = '\0';
        (void)mkdir(path, 0777); /* If this matters, the last one fails too. */
        *slash = '/';
    }
    return mkdir(path, 0777) == 0 || errno == EEXIST;
}

void findings_keep(const struct call *call)
{
    const char *parent = getenv("RAFTCTL_TEST_ARTIFACTS");
    if (parent == NULL || parent[0] == '\0') {
        parent = "raftctl-failures";
    }

    char folder[PATH_MAX];
    raft_text_format(folder, sizeof folder, "%s/%s", parent, call->paths.name);
    if (!make_folders(folder)) {
        complain(call, EXIT_DONE,
                 "cannot save the logs in %s: %s; set RAFTCTL_TEST_ARTIFACTS to a writable "
                 "directory",
                 folder, strerror(errno));
        return;
    }

    const char *keep[] = {"raftctl", "review", "--", "keep", folder, NULL};
    bool is_whole = self_command_run(call, &(struct self_command){.argv = keep}) == EXIT_DONE;

    /* Each cluster of the test has its own directory. */
    DIR *clusters = opendir(folder);
    for (const char *name; (name = raft_file_next(&clusters)) != NULL;) {
        if (name[0] != '.') {
            complain(call, EXIT_DONE, "the logs %s in %s/%s", is_whole ? "and a report are" : "are",
                     folder, name);
        }
    }
}

int findings_review(const struct call *call, bool has_failed)
{
    const char *review[] = {"raftctl", "review", NULL};
    bool is_reviewed = self_command_run(call, &(struct self_command){.argv = review}) == EXIT_DONE;

    /* The status of a cluster is worth saving only while it runs. */
    bool is_kept = has_failed || !is_reviewed || test_verdict_code() != EXIT_DONE;
    if (is_kept) {
        findings_keep(call);
    }

    /* `down` warns of faults that expired or were never healed, if they missed their client. */
    int code = test_home_stop(call);
    int verdict = test_verdict_code();
    if (!is_kept && (verdict != EXIT_DONE || code != EXIT_DONE)) {
        findings_keep(call);
    }

    test_verdict_print(stderr);
    if (verdict != EXIT_DONE) {
        return verdict;
    }

    if (!is_reviewed) {
        return complain(call, EXIT_INCONCLUSIVE,
                        "the test fails because the invariants could not be checked");
    }
    return code;
}
