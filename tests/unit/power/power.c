/* SPDX-License-Identifier: MIT
 *
 * power short          a power cut at each I/O of a script, each I/O failing once, and two bugs
 * power cuts N [SEED]  N cuts at random points of random scripts
 *
 * Prints what was tried. Exit code 1: a log has lost something; the seed repeats the script.
 */
#include <dirent.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/assert.h"
#include "power.h"

enum { STEPS = 200, STEPS_FAILING = 40, CUTS_A_SCRIPT = 200 };

static char work[64];   /* the script's directory */
static char copies[64]; /* for what a cut leaves */

static void empty_directory(const char *path)
{
    DIR *directory = opendir(path);
    ASSERT(directory != nullptr);
    for (struct dirent *file = readdir(directory); file != nullptr; file = readdir(directory)) {
        if (file->d_name[0] != '.') {
            (void)unlinkat(dirfd(directory), file->d_name, 0);
        }
    }
    (void)closedir(directory);
}

static void make_directories(void)
{
    const char *parent = access("/dev/shm", W_OK) == 0 ? "/dev/shm" : "/tmp";
    (void)snprintf(work, sizeof work, "%s/raft-power-XXXXXX", parent);
    (void)snprintf(copies, sizeof copies, "%s/raft-power-XXXXXX", parent);
    char *made = mkdtemp(work);
    ASSERT(made != nullptr);
    made = mkdtemp(copies);
    ASSERT(made != nullptr);
}

static void remove_directories(void)
{
    empty_directory(work);
    empty_directory(copies);
    (void)rmdir(work);
    (void)rmdir(copies);
}

/* Opens what a cut leaves. Returns the number of errors, 0 or 1. */
static uint32_t try_cut(struct power_disk *disk, const struct power_script *script,
                        enum power_rest rest, const char *name)
{
    empty_directory(copies);
    power_disk_cut(disk, rest, copies);
    uint64_t step = power_disk_acknowledged(disk);
    const char *wrong = power_script_check(script, copies, step);
    if (wrong != nullptr) {
        printf("%s, after step %" PRIu64 ": %s\n", name, step, wrong);
    }
    return wrong != nullptr;
}

/* The same with a planted bug, in a child, because LMDB crashes on some damaged files. */
static uint32_t try_cut_with_bug(struct power_disk *disk, const struct power_script *script,
                                 enum power_rest rest)
{
    int status = 0;
    empty_directory(copies);
    power_disk_cut(disk, rest, copies);
    pid_t child = fork();
    ASSERT(child >= 0);
    if (child == 0) {
        const struct rlimit none = {.rlim_cur = 0};
        bool is_fine = setrlimit(RLIMIT_CORE, &none) == 0 && freopen("/dev/null", "w", stderr) &&
                       power_script_check(script, copies, power_disk_acknowledged(disk)) == nullptr;
        _exit(is_fine ? 0 : 1);
    }
    pid_t ended = waitpid(child, &status, 0);
    ASSERT(ended == child);
    return status != 0;
}

/* Records a script. The caller frees both. */
static struct power_script *record_script(uint64_t seed, uint32_t steps, uint64_t fail_at,
                                          int fail_with, struct power_record *record)
{
    empty_directory(work);
    power_record_begin(work, fail_at, fail_with);
    struct power_script *script = power_script_run(work, seed, steps);
    *record = power_record_end();
    enum raft_error error = power_script_error(script);
    if (fail_at == 0 && error != RAFT_OK) {
        printf("seed %" PRIu64 " ended: %s\n", seed, raft_error_text(error));
        exit(1);
    }
    return script;
}

/* Cuts the power after every event. Returns the number of errors. */
static uint32_t cut_everywhere(enum power_bug bug, const char *name)
{
    struct power_record record;
    struct raft_random random;
    uint32_t errors = 0;
    uint32_t cuts = 0;
    struct power_script *script = record_script(1, STEPS, 0, 0, &record);
    raft_random_seed(&random, 1);
    struct power_disk *disk = power_disk_create(&record, bug, &random);
    bool is_acknowledged = false;
    while (power_disk_step(disk) && (bug == POWER_BUG_NONE || errors == 0)) {
        /* Until the log was opened, there is nothing to lose. */
        is_acknowledged = is_acknowledged || record.events[0].type == POWER_ACKNOWLEDGE ||
                          power_disk_acknowledged(disk) > 0;
        for (int rest = 0; rest < POWER_REST_COUNT && is_acknowledged; rest++) {
            errors += bug == POWER_BUG_NONE ? try_cut(disk, script, (enum power_rest)rest, name)
                                            : try_cut_with_bug(disk, script, (enum power_rest)rest);
            cuts++;
        }
    }
    printf("%s: %" PRIu64 " I/O calls, %" PRIu32 " cuts, %" PRIu32 " errors\n", name, record.calls,
           cuts, errors);
    power_disk_free(disk);
    power_record_free(&record);
    power_script_free(script);
    return errors;
}

/* Lets one call fail, ends the process if it must, and cuts the power afterwards. */
static uint32_t fail_once(uint64_t call, int number, bool *is_last)
{
    struct power_record record;
    struct raft_random random;
    char name[64];
    uint32_t errors = 0;
    struct power_script *script = record_script(2, STEPS_FAILING, call, number, &record);
    *is_last = record.calls < call;
    (void)snprintf(name, sizeof name, "%s at call %" PRIu64, strerror(number), call);
    raft_random_seed(&random, call);
    struct power_disk *disk = power_disk_create(&record, POWER_BUG_NONE, &random);
    while (power_disk_step(disk)) {
    }
    for (int rest = 0; rest < POWER_REST_COUNT && power_disk_acknowledged(disk) > 0; rest++) {
        errors += try_cut(disk, script, (enum power_rest)rest, name);
    }
    power_disk_free(disk);
    power_record_free(&record);
    power_script_free(script);
    return errors;
}

static uint32_t fail_everywhere(int number)
{
    uint32_t errors = 0;
    uint64_t call = 0;
    for (bool is_last = false; !is_last;) {
        errors += fail_once(++call, number, &is_last);
    }
    printf("%s: %" PRIu64 " calls failed once each, %" PRIu32 " errors\n", strerror(number),
           call - 1, errors);
    return errors;
}

/* Cuts at random events of one script. */
static uint32_t cut_at_random(uint64_t seed, uint32_t cuts)
{
    struct power_record record;
    struct raft_random random;
    char name[64];
    uint32_t errors = 0;
    struct power_script *script = record_script(seed, STEPS, 0, 0, &record);
    raft_random_seed(&random, seed);
    struct power_disk *disk = power_disk_create(&record, POWER_BUG_NONE, &random);
    (void)snprintf(name, sizeof name, "seed %" PRIu64, seed);
    size_t left = record.count;
    for (; power_disk_step(disk); left--) {
        if (power_disk_acknowledged(disk) > 0 && raft_random_below(&random, left) < cuts) {
            errors += try_cut(disk, script, POWER_REST_TORN, name);
            cuts--;
        }
    }
    power_disk_free(disk);
    power_record_free(&record);
    power_script_free(script);
    return errors;
}

static uint32_t run_cuts(uint64_t count, uint64_t seed)
{
    uint32_t errors = 0;
    uint64_t done = 0;
    for (; done < count; seed++) {
        uint64_t cuts = count - done < CUTS_A_SCRIPT ? count - done : CUTS_A_SCRIPT;
        errors += cut_at_random(seed, (uint32_t)cuts);
        done += cuts;
    }
    printf("%" PRIu64 " random cuts, %" PRIu32 " errors; the next seed is %" PRIu64 "\n", done,
           errors, seed);
    return errors;
}

static bool run_short(void)
{
    uint32_t errors = cut_everywhere(POWER_BUG_NONE, "a cut after each I/O");
    errors += fail_everywhere(EIO);
    errors += fail_everywhere(ENOSPC);
    bool are_found = cut_everywhere(POWER_BUG_SKIPPED_SYNC, "planted: a skipped sync") > 0;
    are_found = cut_everywhere(POWER_BUG_NOSYNC, "planted: LMDB without syncs") > 0 && are_found;
    return errors == 0 && are_found;
}

int main(int count, char **arguments)
{
    bool is_short = count == 2 && strcmp(arguments[1], "short") == 0;
    if (!is_short && (count < 3 || strcmp(arguments[1], "cuts") != 0)) {
        (void)fprintf(stderr, "usage: power short | power cuts N [SEED]\n");
        return 2;
    }
    (void)setvbuf(stdout, nullptr, _IOLBF, 0);
    make_directories();
    bool is_fine;
    if (is_short) {
        is_fine = run_short();
    } else {
        is_fine = run_cuts(strtoull(arguments[2], nullptr, 10),
                           count > 3 ? strtoull(arguments[3], nullptr, 10) : 1) == 0;
    }
    remove_directories();
    return is_fine ? 0 : 1;
}
