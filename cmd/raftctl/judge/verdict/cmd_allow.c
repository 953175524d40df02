/* SPDX-License-Identifier: MIT */
/* allow: names the problems that must not fail the present test (verdict/verdict.h). */
#include <stdlib.h>

#include "verdict/finish.h"
#include "verdict/verdict.h"

static void check_allow(struct call *call);
static int run_allow(struct call *call);

static const struct option_row allow_options[] = {
    FLAG_OPTION(0, "always", "cover the whole command under raftctl test"),
    {.kind = OPTION_END},
};

const struct command command_allow = {
    .name = "allow",
    .group = GROUP_TOOLS,
    .summary = "name the problems that a test expects",
    .usage = "PROBLEM...",
    .details = "Keeps these problems from failing the present test, in bats, in pytest or under\n"
               "`raftctl test`. Other tests on the same cluster are not covered, unless you run\n"
               "it in `setup_file` or in a fixture that they share. Under `raftctl test`, one\n"
               "call excuses one later problem: one crash, one warning, or the checks that one\n"
               "incident fails before the next command that changes the cluster. In a\n"
               "script of `raftctl run`, it covers the whole script.\n"
               "  `violation`  An invariant of Raft is violated.\n"
               "  `crash`      A node or a command under `exec` crashes.\n"
               "  `warning`    The test may not have tested anything.\n"
               "  `unused`     Nothing uses the cluster of `raftctl test`.\n"
               "\n"
               "Examples:\n"
               "  raftctl allow crash",
    .options = allow_options,
    .completes = "violation|crash|warning|unused",
    .completes_rest = "violation|crash|warning|unused",
    .flags = COMMAND_NO_CLUSTER | COMMAND_NO_JSON,
    .ignores = {.name = "cluster"},
    .args_min = 1,
    .args_max = -1,
    .check = check_allow,
    .run = run_allow,
};

static void check_allow(struct call *call)
{
    for (int i = 0; i < call->argc; i++) {
        if (verdict_parse_kind(call->argv[i]) == RAFT_LEDGER_PASSED) {
            fatal(call, EXIT_USAGE,
                  "unknown problem \"%s\": expected violation, crash, warning or unused",
                  call->argv[i]);
        }
    }
}

static int run_allow(struct call *call)
{
    /* A script reads the line itself. */
    if (!test_is_running() && getenv("RAFTCTL_IN_RUN") != nullptr) {
        return EXIT_DONE;
    }

    if (!test_is_running()) {
        fatal(call, EXIT_REFUSED,
              "no test is running; run this after cluster_up in bats, through the cluster fixture "
              "in pytest, under raftctl test, or in a script");
    }

    /* What has happened so far must precede the allowance in the ledger. The last review reports a
     * cluster that cannot be read. */
    bool is_once = !options_given(&call->options, "always") && !verdict_has_scope();
    if (is_once) {
        (void)finish_review(call, REVIEW_DATA);
    }

    for (int i = 0; i < call->argc; i++) {
        if (!verdict_allow(call->argv[i], is_once)) {
            return EXIT_FALSE;
        }
    }
    return EXIT_DONE;
}
