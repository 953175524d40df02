/* SPDX-License-Identifier: MIT */
#include "search/tally.h"

#include <inttypes.h>
#include <string.h>

#include "base/text.h"
#include "search/play.h"

/* A finding ranks above a run that could not be made. */
int raft_search_rank(enum raft_search_verdict verdict)
{
    static const int ranks[] = {[RAFT_SEARCH_HELD] = 0,    [RAFT_SEARCH_CUT] = 1,
                                [RAFT_SEARCH_UNSEEN] = 2,  [RAFT_SEARCH_REFUSED] = 2,
                                [RAFT_SEARCH_FAILED] = 2,  [RAFT_SEARCH_NOT_LIVE] = 3,
                                [RAFT_SEARCH_CRASHED] = 3, [RAFT_SEARCH_UNSAFE] = 4};
    return ranks[verdict];
}

/* For each check, counts the runs that could not make it, and writes a text with that count. A
 * check that has a text from the start is skipped. Of several reasons it keeps the first in the
 * alphabet, so that the order of the runs does not matter. */
static void count_unchecked(struct raft_search_tally *tally, const struct raft_search_run *run)
{
    for (enum raft_live_check check = 0; check < RAFT_LIVE_COUNT; check++) {
        struct raft_search_unread *unread = &tally->unread[check];
        const char *why = run->unread[check];
        char *text = tally->unchecked[check];

        if (why[0] != '\0' && (unread->runs > 0 || text[0] == '\0')) {
            if (unread->runs == 0 || strcmp(why, unread->why) < 0) {
                (void)snprintf(unread->why, sizeof unread->why, "%s", why);
            }
            if (unread->runs < RAFT_SEARCH_SEEDS_NAMED) {
                unread->seeds[unread->runs] = run->seed;
            }
            unread->runs++;
        }

        if (unread->runs > 0) {
            text[0] = '\0';
            raft_text_append(text, sizeof tally->unchecked[check],
                             "in %" PRIu64 " of %" PRIu64 " runs, %s", unread->runs,
                             tally->counts.runs, unread->why);
        }
    }
}

static void add_skipped(struct raft_search_tally *tally, const struct raft_search_run *run)
{
    const char *end;
    for (const char *line = run->skipped; (end = strchr(line, '\n')) != nullptr; line = end + 1) {
        size_t bytes = (size_t)(end + 1 - line);
        if (memmem(tally->skipped, strlen(tally->skipped), line, bytes) == nullptr) {
            raft_text_append(tally->skipped, sizeof tally->skipped, "%.*s", (int)bytes, line);
        }
    }
}

static void count_situations(struct raft_search_tally *tally, const struct raft_search_run *run)
{
    for (enum raft_hunt_situation i = 0; i < RAFT_HUNT_SITUATION_COUNT; i++) {
        tally->planned[i] += run->situations.planned >> i & 1;
        tally->reached[i] += run->situations.reached >> i & 1;
    }
}

void raft_search_note_doubt(struct raft_search_tally *tally, const struct raft_search_run *run)
{
    struct raft_search_doubt *doubt = &tally->doubts[run->doubt.check];
    if (run->doubt.text[0] == '\0') {
        return;
    }

    /* The lowest seed stays, so that the order of the runs does not matter. */
    if (doubt->runs == 0 || run->seed < doubt->seed) {
        doubt->seed = run->seed;
        memcpy(doubt->text, run->doubt.text, sizeof doubt->text);
    }
}

static void group_finding(struct raft_search_tally *tally, const struct raft_search_run *run)
{
    for (uint32_t i = 0; i < tally->groups_count; i++) {
        if (raft_search_is_same(&tally->groups[i].first, run, true)) {
            tally->groups[i].runs++;
            return;
        }
    }

    if (tally->groups_count == RAFT_SEARCH_GROUPS_MAX) {
        tally->ungrouped++;
        return;
    }

    tally->groups[tally->groups_count++] = (struct raft_search_group){
        .first = *run, .runs = 1, .found_after = raft_search_clock() - tally->begin};
}

void raft_search_count(struct raft_search_tally *tally, const struct raft_search_run *run)
{
    struct raft_search_counts *sum = &tally->counts;

    /* Of equally bad runs the lowest seed stays, so that the order of the runs does not matter. */
    int order = raft_search_rank(run->verdict) - raft_search_rank(tally->worst.verdict);
    if (sum->runs == 0 || order > 0 || (order == 0 && run->seed < tally->worst.seed)) {
        tally->worst = *run;
    }

    if (run->verdict == RAFT_SEARCH_CUT && tally->cut_short.count < RAFT_SEARCH_WORKERS_MAX) {
        tally->cut_short.list[tally->cut_short.count++] = run->seed;
    }

    tally->verdicts[run->verdict]++;
    tally->has_cas |= run->has_cas;
    sum->runs++;

    if (tally->keeps_going && raft_search_is_finding(run->verdict)) {
        group_finding(tally, run);
    }

    count_situations(tally, run);
    count_unchecked(tally, run);
    add_skipped(tally, run);

    raft_search_note_doubt(tally, run);
    if (run->doubt.text[0] != '\0') {
        tally->doubts[run->doubt.check].runs++;
    }

    /* The last text in the alphabet stays, so that the order of the runs does not matter. */
    if (strcmp(run->unchecked_files, tally->unchecked_files) > 0) {
        memcpy(tally->unchecked_files, run->unchecked_files, sizeof tally->unchecked_files);
    }

    sum->time += run->counts.time;
    sum->packets += run->counts.packets;
    sum->elections += run->counts.elections;
    sum->crashes += run->counts.crashes;
    sum->cuts += run->counts.cuts;
    sum->disk_errors += run->counts.disk_errors;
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
