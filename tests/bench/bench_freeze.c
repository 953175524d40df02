/* SPDX-License-Identifier: MIT
 *
 * bench_freeze SOCKET CYCLES: freezes and thaws a cluster so often, through its supervisor's
 * socket, and prints in microseconds how long the nodes took to park, and how long it took until
 * the writes that were under way are on disk. The cluster goes on for up to GAP_MS between two
 * cycles.
 */
#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/random.h"
#include "control/control.h"

enum { GAP_MS = 5, ANSWER_MS = 10000 };

struct times {
    uint32_t parked;
    uint32_t answered;
};

/* Returns the microseconds that the request took in the supervisor; exits if it failed. */
static struct times request(const char *path, const char *verb)
{
    char message[256] = "";
    struct raft_json *answer = nullptr;
    struct raft_json *question = raft_json_object();
    raft_json_add_string(question, "verb", verb);
    enum raft_error error =
        raft_control_request(path, question, ANSWER_MS, &answer, message, sizeof message);
    if (error != RAFT_OK || !raft_json_bool(answer, "ok", false) ||
        raft_json_bool(answer, "already", true)) {
        fprintf(stderr, "bench_freeze: %s: %s\n", verb,
                error != RAFT_OK ? message : raft_json_string(answer, "error", "nothing to do"));
        exit(1);
    }
    const struct times took = {(uint32_t)raft_json_integer(answer, "us", 0),
                               (uint32_t)raft_json_integer(answer, "answered_us", 0)};
    raft_json_free(&answer);
    raft_json_free(&question);
    return took;
}

static int compare(const void *a, const void *b)
{
    uint32_t x = *(const uint32_t *)a;
    uint32_t y = *(const uint32_t *)b;
    return (x > y) - (x < y);
}

static void print_times(const char *name, uint32_t *times, uint32_t count)
{
    qsort(times, count, sizeof *times, compare);
    printf("%s p50_us %" PRIu32 " p99_us %" PRIu32 " max_us %" PRIu32 "\n", name, times[count / 2],
           times[(uint64_t)count * 99 / 100], times[count - 1]);
}

int main(int argc, char **argv)
{
    struct raft_random random;
    uint32_t cycles = argc == 3 ? (uint32_t)strtoul(argv[2], nullptr, 10) : 0;
    uint32_t *parked = calloc(cycles + 1, sizeof *parked);
    uint32_t *answered = calloc(cycles + 1, sizeof *answered);
    if (cycles == 0 || parked == nullptr || answered == nullptr) {
        fprintf(stderr, "usage: bench_freeze SOCKET CYCLES\n");
        return 2;
    }
    raft_random_seed(&random, 1);
    for (uint32_t i = 0; i < cycles; i++) {
        const struct times took = request(argv[1], "freeze");
        parked[i] = took.parked;
        answered[i] = took.answered;
        (void)request(argv[1], "thaw");
        (void)poll(nullptr, 0, (int)raft_random_below(&random, GAP_MS + 1));
    }
    print_times("parked", parked, cycles);
    print_times("answered", answered, cycles);
    free(parked);
    free(answered);
    return 0;
}
