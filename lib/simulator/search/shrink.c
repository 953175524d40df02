/* SPDX-License-Identifier: MIT */
#include "search/shrink.h"

#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/time.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/text.h"
#include "search/formation.h"
#include "story/play.h"

/* Stops the run as Ctrl-C does. The stored signal lets play_within() tell the two apart. */
static void note_alarm(int number)
{
    if (raft_guest_is_interrupted == 0) {
        raft_guest_is_interrupted = number;
    }
}

/* A run of a program that takes longer is cut short. */
static void play_within(struct raft_search_subject *subject, const char *story, double seconds,
                        struct raft_search_run *run)
{
    const struct sigaction action = {.sa_handler = note_alarm, .sa_flags = SA_RESTART};

    /* Adds 1 us, because a time of 0 would turn the timer off. */
    long us = 1 + (long)(seconds * 1e6);
    sigaction(SIGALRM, &action, nullptr);
    setitimer(ITIMER_REAL, &(struct itimerval){.it_value = {us / 1000000, us % 1000000}}, nullptr);

    raft_search_play(subject, story, nullptr, run);
    alarm(0);
    if (raft_guest_is_interrupted == SIGALRM) {
        raft_guest_is_interrupted = 0;
    }
}

/* If a run breaks the same rule, it becomes that of the finding. */
static bool take_if_same(struct raft_search_shrinking *shrinking, struct raft_search_run *run)
{
    run->seed = shrinking->run->seed;
    if (!raft_search_is_same(run, shrinking->run, shrinking->is_exact)) {
        return false;
    }

    *shrinking->run = *run;
    return true;
}

/* What the candidates of the shrinker are compared with. */
struct original {
    struct raft_search_shrinking *shrinking;
    const char *story;
    struct raft_search_run run;
};

/* Plays a candidate of the shrinker. */
static bool still_fails(void *context, const char *story)
{
    const struct original *original = context;
    struct raft_search_shrinking *shrinking = original->shrinking;
    struct raft_search_run run;
    char text[80];
    double begin = raft_search_clock();

    /* The result is played three more times: for its unused steps, the verdict and the page. */
    double left = shrinking->end - begin - 3 * shrinking->play_seconds;
    shrinking->is_partial = left <= 0;
    if (shrinking->is_partial || raft_guest_is_interrupted) {
        return false;
    }

    raft_text_format(text, sizeof text, "shrunk to %u lines, at most %.0f s left",
                     shrinking->run->line, shrinking->end - begin);
    raft_search_show_progress(&shrinking->listener, text);

    play_within(shrinking->subject, story, left, &run);
    if (!raft_search_keeps_formation((struct raft_search_played){original->story, &original->run},
                                     (struct raft_search_played){story, &run})) {
        return false;
    }

    bool is_same = take_if_same(shrinking, &run);
    if (is_same) {
        shrinking->play_seconds = raft_search_clock() - begin;
    }
    return is_same;
}

static bool is_idle_line(const struct raft_sim_plans *plans, unsigned line)
{
    for (size_t i = 0; i < plans->count; i++) {
        if (plans->list[i].line == line) {
            return raft_sim_plan_is_idle(&plans->list[i]);
        }
    }
    return false;
}

/* Removes the planned faults that have no effect, and the steps after the failure. Either could
 * make the story inconclusive for the corrected program, so this is done even after the time limit.
 */
static void drop_unused_steps(struct raft_search_shrinking *shrinking)
{
    struct raft_search_subject *subject = shrinking->subject;
    struct raft_sim_plans plans = {};
    struct raft_search_run run;
    subject->plans = &plans;
    raft_search_play(subject, shrinking->story, nullptr, &run);
    subject->plans = nullptr;

    size_t room = strlen(shrinking->story) + 1;
    char *story = raft_calloc(room, 1);
    uint32_t dropped = 0;
    unsigned line = 1;
    for (const char *at = shrinking->story; *at != '\0'; at = strchr(at, '\n') + 1, line++) {
        if (line > run.line || is_idle_line(&plans, line)) {
            dropped++;
        } else {
            raft_text_append(story, room, "%.*s\n", (int)strcspn(at, "\n"), at);
        }
    }
    raft_sim_plans_finish(&plans);

    if (dropped > 0 && dropped <= shrinking->steps) {
        raft_search_play(subject, story, nullptr, &run);
        if (take_if_same(shrinking, &run)) {
            memcpy(shrinking->story, story, room);
            shrinking->steps -= dropped;
        }
    }
    free(story);
}

void raft_search_shrink(struct raft_search_shrinking *shrinking, const char *story)
{
    struct raft_search_subject *subject = shrinking->subject;
    struct original original = {shrinking, story, *shrinking->run};
    struct raft_hunt_shrink how = {
        .fails = still_fails, .context = &original, .played = shrinking->run->line};
    shrinking->play_seconds = shrinking->run->seconds;

    /* Only a worker has seen whether the start script varies in this story. */
    if (raft_virtual_has_script(subject->program)) {
        struct raft_search_run unused;
        raft_search_play(subject, story, nullptr, &unused);
    }

    raft_virtual_allow_skipping(subject->program, true);
    shrinking->story = raft_hunt_shrink(&how, story);
    shrinking->steps = how.steps;
    shrinking->is_partial |= raft_guest_is_interrupted || how.is_exhausted;
    if (shrinking->is_partial && !raft_guest_is_interrupted) {
        drop_unused_steps(shrinking);
    }

    raft_virtual_allow_skipping(subject->program, false);
    raft_search_show_progress(&shrinking->listener, "");
}

bool raft_search_confirm(struct raft_search_shrinking *shrinking, FILE *trace)
{
    struct raft_search_run *run = shrinking->run;
    struct raft_search_run again;
    shrinking->subject->is_examined = true;
    raft_search_play(shrinking->subject, shrinking->story, trace, &again);

    if (again.verdict == RAFT_SEARCH_REFUSED) {
        again.seed = run->seed;
        *run = again;
        return false;
    }

    /* An interrupt has cut the replay, so it cannot show that the finding does not repeat. */
    if (raft_guest_is_interrupted) {
        return true;
    }
    return raft_search_is_same(&again, run, shrinking->is_exact) &&
           again.counts.hash == run->counts.hash;
}
