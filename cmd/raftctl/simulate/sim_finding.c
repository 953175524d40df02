/* SPDX-License-Identifier: MIT
 *
 * The end of a search: settles its verdict, shrinks a finding, and saves it as a story and a page.
 * A finding is a run that shows a bug; search->worst is the run that is reported.
 */
#include <errno.h>
#include <inttypes.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/time.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/units.h"
#include "player/player.h"
#include "simulate/sim_open.h"
#include "simulate/sim_report.h"
#include "simulate/sim_search.h"

enum { SHRINK_SECONDS = 60, HEAD_LINES = 2, FILES_MAX = 1000 };

struct shrinking {
    struct sim_search *search;
    double end;          /* sim_report_clock() */
    double play_seconds; /* of the shortest story that fails */
    bool is_late;        /* the time for shrinking is used up */
};

/* Stops the run as Ctrl-C does. The stored signal lets play_within() tell the two apart. */
static void note_alarm(int number)
{
    if (raft_guest_is_interrupted == 0) {
        raft_guest_is_interrupted = number;
    }
}

/* A run of a program that takes longer is cut short. */
static void play_within(struct sim_search *search, const char *story, double seconds,
                        struct sim_run *run)
{
    const struct sigaction action = {.sa_handler = note_alarm, .sa_flags = SA_RESTART};

    /* Adds 1 us, because a time of 0 would turn the timer off. */
    long us = 1 + (long)(seconds * 1e6);
    sigaction(SIGALRM, &action, NULL);
    setitimer(ITIMER_REAL, &(struct itimerval){.it_value = {us / 1000000, us % 1000000}}, NULL);

    sim_play(search, story, NULL, run);
    alarm(0);
    if (raft_guest_is_interrupted == SIGALRM) {
        raft_guest_is_interrupted = 0;
    }
}

/* Plays a candidate of the shrinker. If it breaks the same rule, its run becomes search->worst. */
static bool still_fails(void *context, const char *story)
{
    struct shrinking *shrinking = context;
    struct sim_search *search = shrinking->search;
    struct sim_run run;
    char text[80] = "";
    double begin = sim_report_clock();

    /* The result is played twice more: for the verdict, and for the page. */
    double left = shrinking->end - begin - 2 * shrinking->play_seconds;
    shrinking->is_late = left <= 0;
    if (shrinking->is_late || raft_guest_is_interrupted) {
        return false;
    }

    append(text, sizeof text, "shrunk to %u lines, at most %.0f s left", search->worst.line,
           shrinking->end - begin);
    sim_show_progress(search, text);

    play_within(search, story, left, &run);
    run.seed = search->worst.seed;

    bool is_same = sim_is_same_finding(search, &run, &search->worst);
    if (is_same) {
        search->worst = run;
        shrinking->play_seconds = sim_report_clock() - begin;
    }
    return is_same;
}

/* Sets finding->story. Returns false if a replay of it does not fail in exactly the same way. */
static bool shrink(struct shrinking *shrinking, const char *story, struct sim_finding *finding)
{
    struct sim_search *search = shrinking->search;
    const struct call *call = search->call;
    struct raft_hunt_shrink how = {
        .fails = still_fails, .context = shrinking, .played = search->worst.line};
    bool is_traced = options_given(&call->options, "trace") && !search->is_traced;
    struct sim_run again;

    /* Only a worker has seen whether the start script varies in this story. */
    if (raft_virtual_has_script(search->program)) {
        sim_play(search, story, NULL, &again);
    }

    raft_virtual_allow_skipping(search->program, true);
    finding->story = raft_hunt_shrink(&how, story);
    raft_virtual_allow_skipping(search->program, false);
    finding->steps = how.steps;

    sim_show_progress(search, "");
    finding->is_shrunk_partly = shrinking->is_late || raft_guest_is_interrupted || how.is_exhausted;
    if (finding->is_shrunk_partly) {
        say(call, "the story may contain unnecessary steps: shrinking ended early");
    }

    FILE *trace = call->json ? stderr : stdout;
    search->is_examined = true;
    sim_play(search, finding->story, is_traced ? trace : NULL, &again);

    if (again.verdict == SIM_REFUSED) {
        again.seed = search->worst.seed;
        search->worst = again;
        return false;
    }

    /* An interrupt has cut the replay, so it cannot show that the finding does not repeat. */
    return raft_guest_is_interrupted || (sim_is_same_finding(search, &again, &search->worst) &&
                                         again.counts.hash == search->worst.counts.hash);
}

/* Chooses unused file names: the user may keep an earlier finding as a test. */
static bool choose_names(const struct sim_search *search, struct sim_finding *finding)
{
    const char *page =
        search->has_page ? NULL : options_text(&search->call->options, "report", NULL);
    struct stat about;

    for (unsigned i = 1; i <= FILES_MAX; i++) {
        char stem[SIM_STORY_PATH_BYTES - 10] = "";
        append(stem, sizeof stem, i > 1 ? "%s-%u" : "%s", search->name, i);
        (void)snprintf(finding->path, sizeof finding->path, "%s.story", stem);
        (void)snprintf(finding->page, sizeof finding->page, page != NULL ? "%s" : "%s.html",
                       page != NULL ? page : stem);

        if (lstat(finding->path, &about) != 0 &&
            (page != NULL || lstat(finding->page, &about) != 0)) {
            return true;
        }
    }
    return false;
}

/* The page shows comments as titles, so each step after the head is repeated as a comment. */
static bool write_page(const struct sim_search *search, const struct sim_finding *finding)
{
    struct call quiet = *search->call;
    char message[1024];

    /* The player gets the network only from a guest, and would show another run. */
    if (search->guest == NULL && search->topology.count > 0) {
        return false;
    }

    size_t room = 3 * strlen(finding->story) + 1;
    char *story = raft_calloc(room, 1);
    unsigned count = 0;
    for (const char *line = finding->story; *line != '\0'; line += strcspn(line, "\n") + 1) {
        int bytes = (int)strcspn(line, "\n") + 1;
        append(story, room, count++ < HEAD_LINES ? "%.*s" : "# %.*s%.*s", bytes, line, bytes, line);
    }

    struct raft_player *player =
        raft_player_open_guest(story, raft_guest_nodes(search->guest), message, sizeof message);
    quiet.quiet = true;
    bool is_written =
        player != NULL && !raft_guest_is_interrupted &&
        report_sim(&quiet, player, search->guest, finding->path, finding->page) == EXIT_DONE;

    if (is_written && raft_guest_is_interrupted) { /* The page may show only a part of the run. */
        (void)unlink(finding->page);
    }

    raft_player_close(&player);
    free(story);
    return is_written && !raft_guest_is_interrupted;
}

static void write_story(const struct sim_search *search, bool has_names,
                        struct sim_finding *finding)
{
    append(finding->again, sizeof finding->again, "raftctl sim --story %s%s", finding->path,
           search->words);
    FILE *out = has_names ? fopen(finding->path, "wxe") : NULL;
    if (out != NULL) {
        sim_print_lines(out, "# ", search->worst.text, 1);
        (void)fprintf(out, "# %.400s\n%s", finding->again, finding->story);
    }

    if (out == NULL || fclose(out) != 0) {
        (void)complain(search->call, EXIT_FALSE, "cannot write %s: %s", finding->path,
                       strerror(has_names ? errno : EEXIST));
        finding->path[0] = '\0';
    } else if (finding->is_shrunk_partly) {
        append(finding->shrink, sizeof finding->shrink, "raftctl sim --story %s --shrink 10m%s",
               finding->path, search->words);
    }
}

/* Writes the page before the story file, because a program may look into this folder as it runs. */
static void save(const struct sim_search *search, double play_seconds, struct sim_finding *finding)
{
    bool has_names = choose_names(search, finding);
    bool is_too_slow =
        2 * play_seconds > SHRINK_SECONDS && !options_given(&search->call->options, "report");

    if (is_too_slow) {
        say(search->call,
            "skipping the HTML report, because the story takes %.0f s to run; use --report FILE to "
            "write it anyway",
            play_seconds);
    }
    if (!has_names || is_too_slow || !write_page(search, finding)) {
        finding->page[0] = '\0';
    }

    write_story(search, has_names, finding);
}

/* story: NULL = that of the seed. A finding that does not repeat becomes SIM_REFUSED. */
static void shrink_and_save(struct sim_search *search, const char *story,
                            struct sim_finding *finding)
{
    struct sim_run *worst = &search->worst;
    double begin = sim_report_clock();
    double seconds = search->shrink_seconds > 0 ? search->shrink_seconds : SHRINK_SECONDS;
    struct shrinking shrinking = {.search = search, .end = begin + seconds};

    say(search->call,
        search->failed_without_faults ? "the run without faults fails"
                                      : "seed %" PRIu64
                                        " fails; shrinking its story for at most %g s",
        worst->seed, (double)(uint64_t)(seconds * MS_PER_S + 0.5) / MS_PER_S);

    char *seed_story = story == NULL ? sim_write_seed(search, worst->seed) : NULL;
    shrinking.play_seconds = worst->seconds;
    /* With --time the story grows while it is played, so an interrupt can cut it. */
    bool may_be_cut = search->time != 0 && raft_guest_is_interrupted;
    if (seed_story != NULL && !may_be_cut) {
        story = seed_story;
    }

    bool has_story = story != NULL && story[0] != '\0';
    if (has_story && shrink(&shrinking, story, finding)) {
        save(search, shrinking.play_seconds, finding);
        search->has_page |= finding->page[0] != '\0';
    } else if (has_story) {
        const struct sim_run seen = *worst;
        if (seen.verdict != SIM_REFUSED) {
            *worst = (struct sim_run){.seed = seen.seed, .verdict = SIM_REFUSED};
            append(worst->text, sizeof worst->text, SIM_UNREPEATABLE "\nseen once: %s", seen.text);
        }
        free(finding->story);
        finding->story = NULL;
    }

    free(seed_story);
}

/* A limit is no finding, but a bug such as a forwarding loop often causes it. Its story lets the
 * user trace that. story: NULL = that of the seed. */
static void save_unshrunk(struct sim_search *search, const char *story, struct sim_finding *finding)
{
    finding->story =
        story != NULL ? raft_strdup(story) : sim_write_seed(search, search->worst.seed);
    write_story(search, choose_names(search, finding), finding);

    finding->page[0] = '\0';
    free(finding->story);
    finding->story = NULL;
}

static bool can_shrink(const struct sim_search *search)
{
    if (!sim_is_finding(search->worst.verdict) || search->is_interrupted) {
        return false;
    }

    /* Our Raft runs in this process, so a replay of its crash would end raftctl. */
    return search->guest != NULL || search->worst.verdict != SIM_CRASHED;
}

/* If most runs have held, the search passes, and its summary names those that were cut short. */
static bool have_most_held(const struct sim_search *search)
{
    return !search->lacks_first_seed && search->verdicts[SIM_HELD] >= search->verdicts[SIM_CUT];
}

/* A program whose elections were not seen may have no Raft at all, and must not pass. */
static void refuse_pass_without_election(struct sim_search *search)
{
    struct sim_run *worst = &search->worst;
    if (worst->verdict != SIM_HELD || search->counts.elections != 0) {
        return;
    }

    worst->verdict = SIM_UNSEEN;
    append(worst->text, sizeof worst->text,
           "no election was seen in the messages, so only the responses were checked, not the Raft "
           "invariants; see %s",
           sim_find_help(search));
}

void sim_settle(struct sim_search *search, const char *story, struct sim_finding *finding)
{
    *finding = (struct sim_finding){.found_after = sim_report_clock() - search->begin};
    (void)fflush(stdout); /* The seeds that have failed come first. */

    /* Ctrl-C ends only the shrinking: the story is still saved. */
    const struct sigaction action = {.sa_handler = sim_note_interrupt, .sa_flags = SA_RESTART};
    (void)sigaction(SIGINT, &action, NULL);

    struct sim_run *worst = &search->worst;
    if (can_shrink(search)) {
        shrink_and_save(search, story, finding);
    } else if (worst->has_hit_limit && !search->is_interrupted) {
        save_unshrunk(search, story, finding);
    } else if (worst->verdict == SIM_CUT && have_most_held(search)) {
        *worst = (struct sim_run){.seed = worst->seed, .verdict = SIM_HELD};
    }

    search->is_interrupted = raft_guest_is_interrupted;
    if (search->guest != NULL && !search->is_interrupted) {
        refuse_pass_without_election(search);
    }
}
