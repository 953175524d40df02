/* SPDX-License-Identifier: MIT
 *
 * Runs a whole trial and judges it. Writes and reads the "note": the line of a recording that has
 * the options of its trial. Also writes the command that runs a trial again.
 */
#include "sim/trial.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "base/units.h"
#include "check/audit.h"
#include "sim/internal.h"
#include "sim/play.h"

enum { NODES_MAX = 16, COMMAND_BYTES = 1000 };

static bool read_field(struct raft_sim_trial *trial, const char *name, const char *value,
                       char *message, size_t message_bytes);

void raft_sim_trial_run(const struct raft_sim_trial *trial, struct raft_sim_result *result)
{
    struct raft_sim_play *play = raft_sim_play_create(trial);
    const struct raft_sim_swarm *swarm = raft_sim_play_swarm(play);
    struct raft_sim *sim = raft_sim_play_world(play);

    memset(result, 0, sizeof *result);
    raft_sim_swarm_text(swarm, result->world, sizeof result->world);

    while (raft_sim_play_step(play, UINT64_MAX)) {
        result->events++;
    }

    raft_sim_trial_judge(sim, result);
    result->at = raft_sim_now(sim) - swarm->options.start;
    result->hash = raft_sim_hash(sim);
    raft_sim_counts(sim, &result->counts);

    raft_sim_play_destroy(&play);
}

void raft_sim_trial_note(const struct raft_sim_trial *trial, char *text, size_t bytes)
{
    char faults[400];
    char without[400];
    raft_sim_faults_text(trial->faults, faults, sizeof faults);
    raft_check_text(trial->without, without, sizeof without);

    (void)snprintf(text, bytes, "nodes=%u time=%" PRIu64 "ms churn=%d faults=%s%s%s", trial->nodes,
                   trial->time / US_PER_MS, trial->churn, faults,
                   trial->without != 0 ? " without=" : "", trial->without != 0 ? without : "");
    if (trial->fast_failover) {
        raft_text_append(text, bytes, " fastfailover=on");
    }
}

bool raft_sim_trial_parse(struct raft_sim_trial *trial, const char *note, char *message,
                          size_t message_bytes)
{
    trial->nodes = 0;
    trial->time = 0;
    trial->faults = 0;
    trial->churn = false;
    trial->fast_failover = false;
    trial->without = 0;

    while (*note != '\0') {
        char word[450];
        size_t length = strcspn(note, " ");
        (void)snprintf(word, sizeof word, "%.*s", (int)length, note);
        char *value = strchr(word, '=');

        if (value == nullptr) {
            (void)snprintf(message, message_bytes,
                           "the note line contains a word without \"=\": %.60s", word);
            return false;
        }

        *value++ = '\0';
        if (!read_field(trial, word, value, message, message_bytes)) {
            return false;
        }

        note += length;
        note += strspn(note, " ");
    }

    if (trial->nodes >= 1 && trial->nodes <= NODES_MAX && trial->time >= US_PER_MS) {
        return true;
    }
    (void)snprintf(message, message_bytes,
                   "the note line must specify the number of nodes and the time");
    return false;
}

enum raft_error raft_sim_trial_read(struct raft_sim_trial *trial,
                                    struct raft_sim_recording *recording, const char *text,
                                    char *message, size_t message_bytes)
{
    /* A failed parse replaces this reason. Messages begin with a blank: they follow "FILE:". */
    char wrong[400] = "the time in the note line is too short: at least 10 s are needed";
    char command[COMMAND_BYTES];

    if (!raft_sim_recording_read(recording, text, message, message_bytes)) {
        return RAFT_MALFORMED;
    }

    bool has_note = raft_sim_trial_parse(trial, recording->note, wrong, sizeof wrong);
    trial->seed = recording->seed;

    if (recording->version == RAFT_SIM_CHOICES_VERSION) {
        bool good = has_note && trial->time >= RAFT_SIM_TRIAL_US_MIN;
        (void)snprintf(message, message_bytes, " %s", good ? "" : wrong);
        return good ? RAFT_OK : RAFT_MALFORMED;
    }

    /* The seed still gives a run in this version, so the message has the command for it. */
    (void)snprintf(command, sizeof command, "raftctl sim --seed %" PRIu64, trial->seed);
    if (has_note) {
        raft_sim_trial_command(trial, command, sizeof command);
    }
    (void)snprintf(message, message_bytes,
                   " these choices are from %s version and would produce a different run in this "
                   "one; run the seed again: %s",
                   recording->version < RAFT_SIM_CHOICES_VERSION ? "an earlier" : "a later",
                   command);
    return RAFT_VERSION;
}

void raft_sim_trial_command(const struct raft_sim_trial *trial, char *text, size_t bytes)
{
    char faults[400];
    char without[400];
    raft_sim_faults_text(trial->faults, faults, sizeof faults);
    raft_check_text(trial->without, without, sizeof without);

    (void)snprintf(text, bytes,
                   "raftctl sim --seed %" PRIu64 " --nodes %u --time %" PRIu64
                   "ms --faults %s%s%s%s",
                   trial->seed, (unsigned)trial->nodes, trial->time / US_PER_MS, faults,
                   trial->churn ? " --churn" : "", trial->without != 0 ? " --without " : "",
                   trial->without != 0 ? without : "");
    if (trial->fast_failover) {
        raft_text_append(text, bytes, " --fast-failover");
    }
}

const char *raft_sim_verdict_name(enum raft_sim_verdict verdict)
{
    static const char *const names[] = {
        [RAFT_SIM_OK] = "held", [RAFT_SIM_UNSAFE] = "unsafe", [RAFT_SIM_NOT_LIVE] = "not live"};
    return names[verdict];
}

void raft_sim_trial_judge(const struct raft_sim *sim, struct raft_sim_result *result)
{
    const char *failure = raft_sim_failure(sim);
    const char *check = raft_sim_failure_check(sim);
    if (failure == nullptr) {
        return;
    }

    bool is_not_live = sim->audit->broken->subject == RAFT_CHECK_LIVENESS;
    result->verdict = is_not_live ? RAFT_SIM_NOT_LIVE : RAFT_SIM_UNSAFE;
    (void)snprintf(result->sentence, sizeof result->sentence, "%s", failure);
    (void)snprintf(result->checker, sizeof result->checker, "%s", check);
}

/* Reads one NAME=VALUE of a note. Returns false, with a message, if it is invalid. */
static bool read_field(struct raft_sim_trial *trial, const char *name, const char *value,
                       char *message, size_t message_bytes)
{
    char *end;
    char wrong[200];
    bool is_faults = strcmp(name, "faults") == 0;

    if (is_faults || strcmp(name, "without") == 0) {
        bool good = is_faults ? raft_sim_faults_parse(value, &trial->faults, wrong, sizeof wrong)
                              : raft_check_parse(value, &trial->without, wrong, sizeof wrong);
        if (!good) {
            (void)snprintf(message, message_bytes, "invalid note line: %s", wrong);
        }
        return good;
    }

    unsigned long long number = strtoull(value, &end, 10);
    if (strcmp(name, "nodes") == 0 && *end == '\0' && number <= NODES_MAX) {
        trial->nodes = (uint32_t)number;
        return true;
    }

    if (strcmp(name, "fastfailover") == 0 && strcmp(value, "on") == 0) {
        trial->fast_failover = true;
        return true;
    }

    if (strcmp(name, "churn") == 0 && *end == '\0' && number <= 1) {
        trial->churn = number == 1;
        return true;
    }

    const uint64_t ms_max = UINT64_C(1) << 40; /* 34 years; the time in us cannot overflow */
    if (strcmp(name, "time") == 0 && strcmp(end, "ms") == 0 && number < ms_max) {
        trial->time = number * US_PER_MS;
        return true;
    }

    (void)snprintf(message, message_bytes, "the note line contains an unknown setting: %.40s=%.40s",
                   name, value);
    return false;
}
