/* SPDX-License-Identifier: MIT
 *
 * The end of a search: settles its verdict, shrinks a finding, and saves it as a story and a page.
 * A finding is a run that shows a bug; search->tally.worst is the run that is reported.
 */
#include <errno.h>
#include <inttypes.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/units.h"
#include "player/player.h"
#include "search/shrink.h"
#include "simulate/sim_open.h"
#include "simulate/sim_report.h"
#include "simulate/sim_search.h"

constexpr int SHRINK_SECONDS = 60;
constexpr int HEAD_LINES = 2;
constexpr int FILES_MAX = 1000;

/* Sets finding->story. Returns false if a replay of it does not fail in exactly the same way. */
static bool shrink(const struct sim_search *search, struct raft_search_shrinking *shrinking,
                   const char *story, struct sim_finding *finding)
{
    const struct call *call = search->call;
    raft_search_shrink(shrinking, story);
    finding->story = shrinking->story;
    finding->steps = shrinking->steps;
    finding->is_shrunk_partly = shrinking->is_partial;
    if (finding->is_shrunk_partly) {
        say(call, "the story may contain unnecessary steps: shrinking ended early");
    }

    bool is_traced = options_given(&call->options, "trace") && !search->is_traced;
    FILE *trace = call->json ? stderr : stdout;
    return raft_search_confirm(shrinking, is_traced ? trace : nullptr);
}

/* Chooses unused file names: the user may keep an earlier finding as a test. */
static bool choose_names(const struct sim_search *search, struct sim_finding *finding)
{
    const char *page =
        search->has_page ? nullptr : options_text(&search->call->options, "report", nullptr);
    struct stat about;

    for (unsigned i = 1; i <= FILES_MAX; i++) {
        char stem[SIM_STORY_PATH_BYTES - 10] = "";
        append(stem, sizeof stem, i > 1 ? "%s-%u" : "%s", search->name, i);
        (void)snprintf(finding->path, sizeof finding->path, "%s.story", stem);
        (void)snprintf(finding->page, sizeof finding->page, page != nullptr ? "%s" : "%s.html",
                       page != nullptr ? page : stem);

        if (lstat(finding->path, &about) != 0 &&
            (page != nullptr || lstat(finding->page, &about) != 0)) {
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
    if (search->subject.guest == nullptr && search->subject.topology.count > 0) {
        return false;
    }

    size_t room = 3 * strlen(finding->story) + 1;
    char *story = raft_calloc(room, 1);
    unsigned count = 0;
    for (const char *line = finding->story; *line != '\0'; line += strcspn(line, "\n") + 1) {
        int bytes = (int)strcspn(line, "\n") + 1;
        append(story, room, count++ < HEAD_LINES ? "%.*s" : "# %.*s%.*s", bytes, line, bytes, line);
    }

    struct raft_player *player = raft_player_open_guest(
        story, raft_guest_nodes(search->subject.guest), message, sizeof message);
    quiet.quiet = true;
    bool is_written = player != nullptr && !raft_guest_is_interrupted &&
                      report_sim(&quiet, player, search->subject.guest, finding->path,
                                 finding->page) == EXIT_DONE;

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
    FILE *out = has_names ? fopen(finding->path, "wxe") : nullptr;
    if (out != nullptr) {
        sim_print_lines(out, "# ", search->tally.worst.text, 1);
        (void)fprintf(out, "# %.400s\n%s", finding->again, finding->story);
    }

    if (out == nullptr || fclose(out) != 0) {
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

/* story: nullptr = that of the seed. A finding that does not repeat becomes RAFT_SEARCH_REFUSED. */
static void shrink_and_save(struct sim_search *search, const char *story,
                            struct sim_finding *finding)
{
    struct raft_search_run *worst = &search->tally.worst;
    double begin = raft_search_clock();
    double seconds = search->shrink_seconds > 0 ? search->shrink_seconds : SHRINK_SECONDS;
    struct raft_search_shrinking shrinking = {.subject = &search->subject,
                                              .run = worst,
                                              .end = begin + seconds,
                                              .is_exact = search->tally.keeps_going,
                                              .listener = search->listener};

    say(search->call,
        search->survey.has_failed ? "the run without faults fails"
                                  : "seed %" PRIu64 " fails; shrinking its story for at most %g s",
        worst->seed, (double)(uint64_t)(seconds * MS_PER_S + 0.5) / MS_PER_S);

    char *seed_story = story == nullptr
                           ? raft_search_write_seed(&search->subject, &search->plan, worst->seed)
                           : nullptr;
    /* With --time the story grows while it is played, so an interrupt can cut it. */
    bool may_be_cut = search->plan.duration != 0 && raft_guest_is_interrupted;
    if (seed_story != nullptr && !may_be_cut) {
        story = seed_story;
    }

    bool has_story = story != nullptr && story[0] != '\0';
    if (has_story && shrink(search, &shrinking, story, finding)) {
        save(search, shrinking.play_seconds, finding);
        search->has_page |= finding->page[0] != '\0';
    } else if (has_story) {
        const struct raft_search_run seen = *worst;
        if (seen.verdict != RAFT_SEARCH_REFUSED) {
            *worst = (struct raft_search_run){.seed = seen.seed, .verdict = RAFT_SEARCH_REFUSED};
            append(worst->text, sizeof worst->text, RAFT_SEARCH_UNREPEATABLE "\nseen once: %s",
                   seen.text);
        }
        free(finding->story);
        finding->story = nullptr;
    }

    free(seed_story);
}

/* A limit is no finding, but a bug such as a forwarding loop often causes it. Its story lets the
 * user trace that. story: nullptr = that of the seed. */
static void save_unshrunk(struct sim_search *search, const char *story, struct sim_finding *finding)
{
    finding->story = story != nullptr ? raft_strdup(story)
                                      : raft_search_write_seed(&search->subject, &search->plan,
                                                               search->tally.worst.seed);
    write_story(search, choose_names(search, finding), finding);

    finding->page[0] = '\0';
    free(finding->story);
    finding->story = nullptr;
}

static bool can_shrink(const struct sim_search *search)
{
    if (!raft_search_is_finding(search->tally.worst.verdict) || search->is_interrupted) {
        return false;
    }

    /* Our Raft runs in this process, so a replay of its crash would end raftctl. */
    return search->subject.guest != nullptr || search->tally.worst.verdict != RAFT_SEARCH_CRASHED;
}

/* If most runs have held, the search passes, and its summary names those that were cut short. */
static bool have_most_held(const struct sim_search *search)
{
    return !search->tally.lacks_first_seed &&
           search->tally.verdicts[RAFT_SEARCH_HELD] >= search->tally.verdicts[RAFT_SEARCH_CUT];
}

/* A program whose elections were not seen may have no Raft at all, and must not pass. */
static void refuse_pass_without_election(struct sim_search *search)
{
    struct raft_search_run *worst = &search->tally.worst;
    if (worst->verdict != RAFT_SEARCH_HELD || search->tally.counts.elections != 0) {
        return;
    }

    worst->verdict = RAFT_SEARCH_UNSEEN;
    append(worst->text, sizeof worst->text,
           "no election was seen in the messages, so only the responses were checked, not the Raft "
           "invariants; see %s",
           raft_search_find_help(&search->subject));
}

void sim_settle(struct sim_search *search, const char *story, struct sim_finding *finding)
{
    *finding = (struct sim_finding){.found_after = raft_search_clock() - search->tally.begin};
    (void)fflush(stdout); /* The seeds that have failed come first. */

    /* Ctrl-C ends only the shrinking: the story is still saved. */
    const struct sigaction action = {.sa_handler = raft_search_note_interrupt,
                                     .sa_flags = SA_RESTART};
    (void)sigaction(SIGINT, &action, nullptr);

    struct raft_search_run *worst = &search->tally.worst;
    if (can_shrink(search)) {
        shrink_and_save(search, story, finding);
    } else if (worst->has_hit_limit && !search->is_interrupted) {
        save_unshrunk(search, story, finding);
    } else if (worst->verdict == RAFT_SEARCH_CUT && have_most_held(search)) {
        *worst = (struct raft_search_run){.seed = worst->seed, .verdict = RAFT_SEARCH_HELD};
    }

    search->is_interrupted = raft_guest_is_interrupted;
    if (search->subject.guest != nullptr && !search->is_interrupted) {
        refuse_pass_without_election(search);
    }
}
