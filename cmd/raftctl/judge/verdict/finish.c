/* SPDX-License-Identifier: MIT */
/* Takes the steps at the end of a test in their order, for each of its clusters. */
#include "verdict/finish.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/file.h"
#include "children/self_command.h"
#include "command/test_log.h"
#include "project/cluster_list.h"
#include "record/report.h"
#include "verdict/failure.h"
#include "verdict/keep.h"
#include "verdict/verdict.h"

/* Works on the cluster of `call`. Returns an exit code. */
typedef int cluster_step(struct call *call, const struct test_end *end);

static int visit_clusters(const struct call *call, cluster_step *step, const struct test_end *end)
{
    static struct call one; /* static because it is large */
    struct clusters clusters;
    int worst = clusters_list(call, &clusters);

    /* A cluster that cannot be opened must not hide the verdicts of the others. */
    for (uint32_t i = 0; i < clusters.count; i++) {
        int code = clusters_call(call, clusters.names[i], &one);
        if (code == EXIT_DONE) {
            code = step(&one, end);
        }
        if (code != EXIT_DONE) {
            worst = code;
        }
        call_close(&one);
    }

    clusters_free(&clusters);
    return worst;
}

static enum review_depth depth; /* of the present finish_review() */

static int review_one(struct call *call, const struct test_end *)
{
    return review_cluster(call, depth);
}

int finish_review(const struct call *call, enum review_depth wanted)
{
    depth = wanted;
    return visit_clusters(call, review_one, nullptr);
}

static void review_all(const struct call *call)
{
    static const char key[] = "end:review";
    static const char text[] =
        "raftctl: the test fails because the invariants could not be checked";
    test_open(key, text);
    if (finish_review(call, REVIEW_LAST) == EXIT_DONE) {
        test_close(key, RAFT_LEDGER_PASSED, "the clusters were reviewed");
    } else {
        test_fail(key, EXIT_INCONCLUSIVE, text);
    }
}

int finish_stop(const struct call *call)
{
    /* A server that is cut off waits for its peers, which is of no use for data that is deleted. */
    const char *down[] = {"raftctl", "-q", "down", "--all", "--timeout", "2", nullptr};
    (void)setenv(REVIEW_DONE_VARIABLE, "1", 1); /* Otherwise it only takes longer. */
    return self_command_run(call, &(struct self_command){.argv = down});
}

/* What has been saved of the test. */
static struct {
    char folder[PATH_MAX];     /* "" = nothing */
    char *verdict;             /* that the reports show; nullptr = there are none yet */
    char places[4 * PATH_MAX]; /* a line for each cluster, which follows the verdict */
} kept;

/* Creates the directory of this cluster, or with "" that of the test. */
static bool make_folder(const char *cluster, const struct test_end *end, char folder[PATH_MAX])
{
    raft_text_format(folder, PATH_MAX, "%s/%s", kept.folder, cluster);
    if (raft_file_make_folder(folder, &(struct raft_file_making){.mode = 0777})) {
        return true;
    }

    fprintf(end->out,
            "raftctl: cannot save the logs in %s: %s; set RAFTCTL_TEST_ARTIFACTS to a writable "
            "directory\n",
            folder, strerror(errno));
    return false;
}

static int keep_state(struct call *call, const struct test_end *end)
{
    char folder[PATH_MAX];
    if (!make_folder(call->paths.name, end, folder)) {
        return EXIT_FALSE;
    }

    keep_status(call, folder);
    return EXIT_DONE;
}

/* Chooses the directory, and saves the present status of the clusters, unless that was done. */
static void keep_states(const struct call *call, const struct test_end *end)
{
    if (kept.folder[0] != '\0') {
        return;
    }

    const char *parent = getenv("RAFTCTL_TEST_ARTIFACTS");
    if (parent == nullptr || parent[0] == '\0') {
        parent = "raftctl-failures";
    }
    if (parent[0] != '/' && end->start != nullptr) {
        append(kept.folder, sizeof kept.folder, "%s/", end->start);
    }

    append(kept.folder, sizeof kept.folder, "%s/%s", parent, end->name);
    (void)visit_clusters(call, keep_state, end); /* It has printed what is missing. */
}

static int keep_cluster(struct call *call, const struct test_end *)
{
    char folder[PATH_MAX];
    raft_text_format(folder, sizeof folder, "%s/%s", kept.folder, call->paths.name);
    if (access(folder, F_OK) != 0) {
        return EXIT_FALSE; /* keep_state() has said why. */
    }

    int code = keep_files(call, folder);
    if (kept.verdict == nullptr) {
        append(kept.places, sizeof kept.places, "The logs %s in %s\n",
               code == EXIT_DONE ? "and a report are" : "are", folder);
    }
    return code;
}

static void keep_reports(const struct call *call, const struct test_end *end,
                         const struct raft_json *failure)
{
    /* Without this file, the reports show only the runs. */
    char path[PATH_MAX];
    char *text = raft_json_text(failure);
    if (test_find_path(".summary", path) &&
        raft_file_replace(path, (struct raft_span){text, strlen(text)}, 0)) {
        (void)setenv(REPORT_TEST_VARIABLE, path, 1);
    }

    (void)visit_clusters(call, keep_cluster, end); /* It has printed what is missing. */
    free(text);
}

static void keep_all(const struct call *call, const struct test_end *end,
                     enum raft_ledger_moment moment)
{
    test_log_omit_rest();
    keep_states(call, end);

    /* The report of a running cluster shows more, so it is replaced only for another verdict. */
    struct raft_json *failure = failure_describe(end, moment);
    const char *verdict = raft_json_string(failure, "verdict", "");
    if (kept.verdict == nullptr || strcmp(kept.verdict, verdict) != 0) {
        char folder[PATH_MAX];
        if (make_folder("", end, folder) && !failure_save(failure, end->output, kept.folder)) {
            fprintf(end->out, "raftctl: cannot save the summary in %s: %s\n", kept.folder,
                    strerror(errno));
        }

        keep_reports(call, end, failure);
        free(kept.verdict);
        kept.verdict = raft_strdup(verdict);
    }
    raft_json_free(&failure);
}

void finish_keep(const struct call *call, const struct test_end *end)
{
    keep_all(call, end, RAFT_LEDGER_SO_FAR);
    fputs(kept.places, end->out);
}

static int show_cluster(struct call *call, const struct test_end *)
{
    if (call_open(call, true) == EXIT_DONE && view_runs(call->view)) {
        keep_show(call);
    }
    return EXIT_DONE;
}

/* chaos may have to undo the test's faults, so the clusters are judged and their status is saved
 * before that. */
static void await_chaos(const struct call *call, const struct test_end *end)
{
    if (!leftovers_has_chaos()) {
        return;
    }

    (void)finish_review(call, REVIEW_DATA); /* The last review reports any error again. */
    if (end->has_failed || verdict_fails(RAFT_LEDGER_SO_FAR)) {
        keep_states(call, end);
    }

    leftovers_await_chaos(nullptr);
}

int finish_test(const struct call *call, const struct test_end *end)
{
    test_log_omit_rest();
    if (end->jobs != nullptr && end->has_failed) {
        (void)visit_clusters(call, show_cluster, end); /* The review reports any error again. */
    }

    /* A background command may record a warning when it exits. */
    if (end->jobs != nullptr) {
        leftovers_record_checks(*end->jobs, true);
        await_chaos(call, end);
        leftovers_end_commands();
    }

    /* The status of a cluster is worth saving only while it runs. */
    review_all(call);
    if (end->has_failed || verdict_fails(RAFT_LEDGER_SO_FAR)) {
        keep_all(call, end, RAFT_LEDGER_SO_FAR);
    }

    /* `down` warns of faults that expired or were never healed, if they missed their client. */
    int code = finish_stop(call);
    if (code != EXIT_DONE) {
        test_fail(nullptr, code,
                  "raftctl: the test fails because its clusters could not be stopped");
    }
    if (end->jobs != nullptr) {
        leftovers_check();
    }

    if (end->has_failed || verdict_fails(RAFT_LEDGER_AT_END)) {
        keep_all(call, end, RAFT_LEDGER_AT_END);
    }

    code = verdict_judge(RAFT_LEDGER_AT_END, end->out);
    fputs(kept.places, end->out);
    return code;
}
