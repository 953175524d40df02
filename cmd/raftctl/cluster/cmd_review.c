/* SPDX-License-Identifier: MIT
 *
 * review (internal): examines all clusters at the end of a test, for `raftctl test` and for the
 * libraries in clusters/testing.
 *
 *     review            records the violated invariants (common/test_review.h)
 *     review crashes    prints the crashes of nodes
 *     review keep DIR   saves the logs and a report in an existing directory (common/test_keep.h)
 */
#include <string.h>

#include "archive/segments.h"
#include "cluster/clusters.h"
#include "common/run.h"
#include "common/test_keep.h"
#include "common/test_review.h"
#include "status/status_json.h"

static int run_review(struct call *call);

const struct command command_review = {
    .name = "review",
    .summary = "examine the clusters of a test",
    .usage = "[crashes|keep DIR]",
    .flags = COMMAND_HIDDEN | COMMAND_NO_CLUSTER,
    .args_max = 2,
    .run = run_review,
};

static void print_if_crash(const struct call *call, const struct raft_shm_event *event)
{
    struct raft_json *json = status_json_event(event);
    if (raft_json_bool(json, "crashed", false)) {
        printf("n%u of cluster %s crashed: ", event->node, call->paths.name);
        raft_text_print(stdout, raft_json_string(json, "text", ""));
        putchar('\n');
    }
    raft_json_free(&json);
}

/* Also works outside a test. The cluster must be open, unless it has no table. */
static void print_crashes_of_run(const struct call *call)
{
    struct raft_archive_source source = run_present(call);
    if (call->shm == NULL) {
        source.run = raft_archive_find_previous(call->paths.data, NULL);
    }
    if (call->shm == NULL && source.run == 0) {
        return;
    }

    struct raft_archive *archive = raft_archive_open(&source);
    struct raft_archive_item item;
    while (raft_archive_next(archive, &item)) {
        if (item.kind == RAFT_ARCHIVE_EVENT && item.event.type == RAFT_SHM_EVENT_PROCESS) {
            print_if_crash(call, &item.event);
        }
    }
    raft_archive_close(&archive);
}

/* Examines the cluster of `call`. Returns an exit code. */
typedef int review_step(struct call *call, const char *argument);

static int record_violations(struct call *call, const char *argument)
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

static int print_crashes(struct call *call, const char *argument)
{
    (void)argument;
    int code = call_open(call, true);
    if (code == EXIT_DONE) {
        print_crashes_of_run(call);
    }
    return code;
}

static int keep_files(struct call *call, const char *folder)
{
    return test_keep(call, folder);
}

static review_step *choose_step(const struct call *call)
{
    if (call->argc == 0) {
        return record_violations;
    }
    if (call->argc == 1 && strcmp(call->argv[0], "crashes") == 0) {
        return print_crashes;
    }
    if (call->argc == 2 && strcmp(call->argv[0], "keep") == 0) {
        return keep_files;
    }
    fatal(call, EXIT_USAGE, "this command is internal to raftctl's test helpers");
}

static int run_review(struct call *call)
{
    review_step *step = choose_step(call);
    static struct call one; /* static because it is large */
    struct clusters clusters;
    int worst = EXIT_DONE;
    must(clusters_list(call, &clusters));

    /* A cluster that cannot be opened must not hide the verdicts of the others. */
    for (uint32_t i = 0; i < clusters.count; i++) {
        int code = clusters_call(call, clusters.names[i], &one);
        if (code == EXIT_DONE) {
            code = step(&one, call->argc == 2 ? call->argv[1] : NULL);
        }
        if (code != EXIT_DONE) {
            worst = code;
        }
        call_close(&one);
    }

    clusters_free(&clusters);
    return worst;
}
