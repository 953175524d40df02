/* SPDX-License-Identifier: MIT
 *
 * Adds the runs of a search to its sums, and keeps the worst one.
 */
#include <inttypes.h>
#include <string.h>

#include "simulate/sim_search.h"

/* A finding ranks above a run that could not be made. */
int sim_rank(enum sim_verdict verdict)
{
    static const int ranks[] = {
        [SIM_HELD] = 0,   [SIM_CUT] = 1,      [SIM_UNSEEN] = 2,  [SIM_REFUSED] = 2,
        [SIM_FAILED] = 2, [SIM_NOT_LIVE] = 3, [SIM_CRASHED] = 3, [SIM_UNSAFE] = 4};
    return ranks[verdict];
}

/* For each check, counts the runs that could not make it, and writes a text with that count. A
 * check that has a text from the start is skipped. Of several reasons it keeps the first in the
 * alphabet, so that the order of the runs does not matter. */
static void count_unchecked(struct sim_search *search, const struct sim_run *run)
{
    for (enum raft_live_check check = 0; check < RAFT_LIVE_COUNT; check++) {
        struct sim_unread *unread = &search->unread[check];
        const char *why = run->unread[check];
        char *text = search->unchecked[check];

        if (why[0] != '\0' && (unread->runs > 0 || text[0] == '\0')) {
            if (unread->runs == 0 || strcmp(why, unread->why) < 0) {
                (void)snprintf(unread->why, sizeof unread->why, "%s", why);
            }
            if (unread->runs < SIM_SEEDS_NAMED) {
                unread->seeds[unread->runs] = run->seed;
            }
            unread->runs++;
        }

        if (unread->runs > 0) {
            text[0] = '\0';
            append(text, sizeof search->unchecked[check], "in %" PRIu64 " of %" PRIu64 " runs, %s",
                   unread->runs, search->counts.runs, unread->why);
        }
    }
}

void sim_warn_unchecked(const struct sim_search *search)
{
    for (enum raft_live_check check = 0; check < RAFT_LIVE_COUNT; check++) {
        const char *why = search->unchecked[check];
        if (search->worst.verdict == SIM_HELD && why[0] != '\0') {
            call_warn(search->call, "not checked: %s: %s", raft_live_name(check), why);
        }
    }
}

static void add_skipped(struct sim_search *search, const struct sim_run *run)
{
    const char *end;
    for (const char *line = run->skipped; (end = strchr(line, '\n')) != NULL; line = end + 1) {
        size_t bytes = (size_t)(end + 1 - line);
        if (memmem(search->skipped, strlen(search->skipped), line, bytes) == NULL) {
            append(search->skipped, sizeof search->skipped, "%.*s", (int)bytes, line);
        }
    }
}

static void count_situations(struct sim_search *search, const struct sim_run *run)
{
    for (enum raft_hunt_situation i = 0; i < RAFT_HUNT_SITUATION_COUNT; i++) {
        search->planned[i] += run->situations.planned >> i & 1;
        search->reached[i] += run->situations.reached >> i & 1;
    }
}

void sim_count(struct sim_search *search, const struct sim_run *run)
{
    struct sim_counts *sum = &search->counts;

    /* Of equally bad runs the lowest seed stays, so that the order of the runs does not matter. */
    int order = sim_rank(run->verdict) - sim_rank(search->worst.verdict);
    if (sum->runs == 0 || order > 0 || (order == 0 && run->seed < search->worst.seed)) {
        search->worst = *run;
    }

    if (run->verdict == SIM_CUT && search->cut_short.count < SIM_WORKERS_MAX) {
        search->cut_short.list[search->cut_short.count++] = run->seed;
    }

    search->verdicts[run->verdict]++;
    search->has_cas |= run->has_cas;
    sum->runs++;

    if (search->keeps_going && sim_is_finding(run->verdict)) {
        sim_group_finding(search, run);
    }

    count_situations(search, run);
    count_unchecked(search, run);
    sim_note_doubt(search, run, true);
    add_skipped(search, run);

    /* The last text in the alphabet stays, so that the order of the runs does not matter. */
    if (strcmp(run->unchecked_files, search->unchecked_files) > 0) {
        memcpy(search->unchecked_files, run->unchecked_files, sizeof search->unchecked_files);
    }

    sum->time += run->counts.time;
    sum->packets += run->counts.packets;
    sum->elections += run->counts.elections;
    sum->crashes += run->counts.crashes;
    sum->cuts += run->counts.cuts;
    for (enum raft_situation i = 0; i < RAFT_SITUATION_COUNT; i++) {
        sum->situations[i] += run->counts.situations[i];
    }
    sum->requests += run->counts.requests;
    sum->kept += run->counts.kept;
    sum->unread += run->counts.unread;
    sum->caught_up += run->counts.caught_up;
    sum->sizes |= run->counts.sizes;
    sum->slow += run->counts.slow;
    sum->hash += run->counts.hash;
}
