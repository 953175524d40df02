/* SPDX-License-Identifier: MIT */
/* Keeps a step of the test (test_warnings.h) for each worker that has a fault. */
#include "inject/lost_faults.h"

#include <inttypes.h>
#include <stdlib.h>
#include <unistd.h>

#include "command/test_warnings.h"
#include "shm/run.h"

/* A worker is recognized only by its process id, so the cause is a guess. */
#define ADVICE                                                                                     \
    "One possible cause is that the tests run in parallel workers, which heal each other's "       \
    "faults; if so, run them one at a time (raftctl help testing)"

struct worker_step {
    char name[80];
};

/* `down` ends all faults, so the name has the run. */
static struct worker_step name_step(const struct call *call)
{
    struct worker_step step;
    raft_text_format(step.name, sizeof step.name, "fault-%" PRIu64 "-%" PRIu64 "-%d",
                     call->view->cluster.created, raft_shm_run(call->shm), getppid());
    return step;
}

void lost_faults_expect(const struct call *call)
{
    /* With the libraries for bats and pytest, each worker has a cluster of its own. */
    if (getenv(CLIENT_VARIABLE) != nullptr) {
        (void)test_repeats(name_step(call).name); /* It only takes a note. */
    }
}

void lost_faults_check(const struct call *call, bool has_healed)
{
    bool has_made_fault = test_forget(name_step(call).name);
    if (has_healed || !test_is_running()) {
        return;
    }

    /* A test resets connections to lose the data that its fault holds back, whoever has made it. */
    bool has_had_fault = call->view->faults.next_id > 1;
    if (options_given(&call->options, "reset") && has_had_fault) {
        test_note(
            call,
            "--reset lost no data, because the fault had already expired or been healed. " ADVICE);
    } else if (has_made_fault && call->view->faults.used == 0) {
        test_note(call, "the fault that this process made had already been healed. " ADVICE);
    }
}
