/* SPDX-License-Identifier: MIT
 *
 * Prints the results of trials of `raftctl sim`, as text or JSON. Also writes the choice log (the
 * recorded random choices, sim/choices.h) of a run, and minimises a run that crashes.
 */
#ifndef RAFTCTL_SIM_REPORT_H
#define RAFTCTL_SIM_REPORT_H

#include "command/command.h"
#include "sim/minimise.h"
#include "sim/trial.h"

/* The sum over many trials. */
struct sim_sum {
    uint64_t seeds;
    uint64_t ok;
    uint64_t unsafe;
    uint64_t not_live;
    double virtual_s;
    double real_s;
    uint64_t hash; /* over the hashes of all of them, in order */
    struct raft_sim_counts counts;
    struct raft_json *failures;
};

void sim_sum_add(struct sim_sum *sum, const struct raft_sim_trial *trial,
                 const struct raft_sim_result *result);
void sim_sum_print(struct call *call, const struct sim_sum *sum, uint64_t first, uint64_t last);

/* Prints one trial; choices is the file that its choice log was written to, or nullptr. */
void sim_report_print(struct call *call, const struct raft_sim_trial *trial,
                      const struct raft_sim_result *result, double real_s, const char *choices);

void sim_report_add_seed(struct raft_json *json, const char *key, uint64_t seed);
void sim_report_add_hash(struct raft_json *json, uint64_t hash);
/* Reads the seeds "A..B". */
[[nodiscard]] bool sim_parse_range(const char *text, uint64_t *first, uint64_t *last);

/* Returns the exit code for a verdict. */
int sim_report_exit(enum raft_sim_verdict verdict);

/* -- sim_crash.c: runs that end in a failed assertion -------------------------------------------*/

/* Minimises the recording. Writes the choice log to the file, and the child's trace to FILE.txt.
 * False if a file cannot be written or no child started. */
bool sim_crash_shrink(const struct raft_sim_trial *trial, struct raft_sim_recording *recording,
                      const char *target);

/* Writes a choice log. False: errno says why not. */
[[nodiscard]] bool sim_crash_write(const struct raft_sim_recording *recording, const char *path);

#endif
