/* SPDX-License-Identifier: MIT
 *
 * rate: prints or changes the speed of the cluster's clock.
 */
#include <math.h>
#include <stdlib.h>

#include "command/command.h"
#include "spec/timing.h"

static void check_rate(struct call *call);
static int run_rate(struct call *call);

const struct command command_rate = {
    .name = "rate",
    .group = GROUP_TIME,
    .summary = "change the speed of time",
    .usage = "[X]",
    .details = "Sets the speed of the cluster's clock, which drives all timers: 0.1 is slow\n"
               "motion, 1 is real time, and 5 is fast forward. Without X, it prints the current\n"
               "rate.\n"
               "\n"
               "The minimum is 0.001. To avoid spurious elections, the maximum is the election\n"
               "timeout in milliseconds divided by 30, which is 16.6 with the default timing.",
    .args_max = 2, /* for a better error */
    .check = check_rate,
    .run = run_rate,
};

enum { TIMEOUT_MS = 30000 };

/* Parses "0.1", "5" or "5x". Returns the rate in parts per million of real time. */
static int64_t read_ppm(const struct call *call)
{
    const char *text = call->argv[0];
    const double rate_max = 1e6; /* against overflow; the supervisor checks the real limits */
    char *end = nullptr;
    double rate = strtod(text, &end);
    if (end != text && *end == 'x') {
        end++;
    }

    if (end == text || *end != 0 || !isfinite(rate) || rate < 0 || rate > rate_max) {
        fatal(call, EXIT_USAGE,
              "invalid rate \"%s\": expected a number, such as 0.1 for slow motion or 1 for real "
              "time",
              text);
    }
    if (rate == 0) {
        fatal(call, EXIT_USAGE,
              "the rate must be greater than 0; to stop time, use raftctl freeze");
    }

    return (int64_t)(rate * REAL_RATE_PPM + 0.5);
}

static int print_rate(const struct call *call)
{
    double rate = (double)raft_shm_rate(call->shm) / REAL_RATE_PPM;
    if (call->json) {
        struct raft_json *json = new_object("raftctl.rate/1", call->paths.name);
        raft_json_add_number(json, "rate", rate);
        raft_json_add_bool(json, "frozen", call->view->frozen);
        print_object(json);
    } else {
        printf("%g%s\n", rate, call->view->frozen && !call->quiet ? ", frozen" : "");
    }
    return EXIT_DONE;
}

static void check_rate(struct call *call)
{
    if (call->argc > 1) {
        fatal(call, EXIT_USAGE,
              "unexpected argument \"%s\": rate applies to the whole cluster; for single nodes, "
              "use raftctl clock TARGET rate=FACTOR",
              call->argv[1]);
    }

    /* In a real call, the supervisor compares the rate with these limits. */
    int64_t ppm = call->argc > 0 ? read_ppm(call) : REAL_RATE_PPM;
    if (call->is_rehearsal && (ppm < RAFT_TIMING_RATE_MIN ||
                               ppm > raft_timing_rate_max(call->view->cluster.election_timeout))) {
        fatal(call, EXIT_USAGE, "the rate is out of range");
    }
}

static int run_rate(struct call *call)
{
    int64_t ppm = call->argc > 0 ? read_ppm(call) : 0;
    must(call_open(call, false));
    if (call->argc == 0) {
        return print_rate(call);
    }

    call_stoppable(call); /* Ends the program if the nodes' clock cannot be controlled. */
    struct raft_json *request = request_new(call, "rate");
    raft_json_add_integer(request, "ppm", ppm);
    const struct raft_json *answer = must_send_to_supervisor(call, request, TIMEOUT_MS);
    print_change(call, answer, nullptr, "rate %g, it was %g", (double)ppm / REAL_RATE_PPM,
                 (double)raft_json_integer(answer, "former", REAL_RATE_PPM) / REAL_RATE_PPM);
    return EXIT_DONE;
}
