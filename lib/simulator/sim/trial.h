/* SPDX-License-Identifier: MIT
 *
 * A trial: runs the world of one seed and returns the verdict.
 *
 * For two thirds of the time every fault may happen, and only safety is checked. Then the nodes of
 * one drawn quorum are healed while all others keep their faults: after a sixth of the time that
 * quorum must have a leader and equal logs. Then every node that still has a disk is healed, and at
 * the end all of them must have equal logs and commit a new command. Clients send commands all the
 * time and rest before each of the two checks.
 *
 * The result depends on the fields of the trial alone: `raftctl sim` prints them as a command that
 * runs it again, and its recording (choices.h) has them as its note.
 */
#ifndef RAFT_SIM_TRIAL_H
#define RAFT_SIM_TRIAL_H

#include "base/error.h"
#include "sim/swarm.h"

/* In less time the slowest worlds cannot recover after they were healed. */
enum { RAFT_SIM_TRIAL_US_MIN = 10 * 1000 * 1000 };

enum raft_sim_verdict {
    RAFT_SIM_OK,      /* no checker failed */
    RAFT_SIM_UNSAFE,  /* a safety checker failed */
    RAFT_SIM_NOT_LIVE /* a healed cluster does not work */
};

struct raft_sim_trial {
    uint64_t seed;
    uint32_t nodes;
    raft_time time;
    uint64_t faults;                         /* mask of what may go wrong */
    bool churn;                              /* members change in every world */
    uint32_t without;                        /* mask of checkers that are left out */
    raft_time stop;                          /* ends the trial early; 0 = no limit */
    const struct raft_sim_recording *replay; /* choices instead of the seed's; nullptr = none */
    struct raft_sim_recording *record;       /* gets every choice; nullptr = none */
    uint32_t topics;                         /* mask of the trace topics that `line` gets */
    void (*line)(void *context, const char *text);
    void *line_context;
    bool fast_failover; /* the nodes of every world have this option */
};

struct raft_sim_result {
    enum raft_sim_verdict verdict;
    char checker[40];   /* the name of the failed checker; empty = none failed */
    char sentence[512]; /* what it found */
    raft_time at;       /* simulated time from the start to the end or the failure */
    uint64_t hash;      /* over all that happened */
    uint64_t events;    /* of the world and the trial (play.h) */
    struct raft_sim_counts counts;
    char world[256]; /* raft_sim_swarm_text() */
};

void raft_sim_trial_run(const struct raft_sim_trial *trial, struct raft_sim_result *result);
/* Sets verdict, checker and sentence if a checker of the world has failed. */
void raft_sim_trial_judge(const struct raft_sim *sim, struct raft_sim_result *result);

/* Writes the note of a recording: "nodes=5 time=60000ms churn=0 faults=all", maybe "without=..". */
void raft_sim_trial_note(const struct raft_sim_trial *trial, char *text, size_t bytes);
/* Reads the fields from a note; returns false, with the reason in message, if the note is
 * invalid. */
[[nodiscard]] bool raft_sim_trial_parse(struct raft_sim_trial *trial, const char *note,
                                        char *message, size_t message_bytes);

/* Reads a recording and its trial from the text of a file; the caller frees the recording. Fails if
 * the text is no recording, or has another version (RAFT_VERSION). The caller prints the message
 * after the name of the file and a colon. */
enum raft_error raft_sim_trial_read(struct raft_sim_trial *trial,
                                    struct raft_sim_recording *recording, const char *text,
                                    char *message, size_t message_bytes);

/* Writes the command that runs the seed of a trial. */
void raft_sim_trial_command(const struct raft_sim_trial *trial, char *text, size_t bytes);

const char *raft_sim_verdict_name(enum raft_sim_verdict verdict);

#endif
