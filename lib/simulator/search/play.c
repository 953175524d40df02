/* SPDX-License-Identifier: MIT
 *
 * Plays one story of a search. The "guest" is a user's program as the nodes; without one, raftctl's
 * own nodes run.
 */
#include "search/play.h"

#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/text.h"
#include "story/story.h"

enum { STORIES_PER_SEED_MAX = 1000 };

double raft_search_clock(void)
{
    return (double)raft_clock_ns() / 1e9;
}

void raft_search_note_interrupt(int)
{
    raft_guest_is_interrupted = 1;
}

struct raft_guest *raft_search_open_guest(const struct raft_search_subject *subject,
                                          struct raft_virtual_end *end)
{
    struct raft_guest *guest = subject->server != nullptr
                                   ? raft_guest_open_server(subject->server, &subject->names, end)
                                   : raft_guest_open(subject->program, &subject->names, end);
    if (guest != nullptr) {
        raft_guest_set_topology(guest, &subject->topology);
    }
    return guest;
}

static struct raft_story *begin_story(const struct raft_search_subject *subject, FILE *out)
{
    static struct raft_story story;
    raft_story_init(&story);
    story.guest = raft_guest_nodes(subject->guest);
    story.topology = &subject->topology;
    story.out = out;
    story.plans = subject->plans;
    story.seed_offset = subject->seed_offset;

    if (out == nullptr) {
        story.options.topics = 0;
    }
    if (out != nullptr && subject->traces_messages) {
        story.options.topics |= RAFT_SIM_MESSAGES;
    } else if (out != nullptr) {
        raft_search_limit_repeats(&story);
    }

    return &story;
}

/* Returns the verdict of a run in which such a checker has failed. */
static enum raft_search_verdict find_verdict(const struct raft_search_subject *subject,
                                             enum raft_check_subject checked)
{
    static const enum raft_search_verdict verdicts[] = {
        [RAFT_GUEST_RUNS] = RAFT_SEARCH_UNSAFE,     [RAFT_GUEST_BROKEN] = RAFT_SEARCH_UNSAFE,
        [RAFT_GUEST_ENDED] = RAFT_SEARCH_CRASHED,   [RAFT_GUEST_OVERWORKED] = RAFT_SEARCH_CUT,
        [RAFT_GUEST_REFUSED] = RAFT_SEARCH_REFUSED, [RAFT_GUEST_FAILED] = RAFT_SEARCH_FAILED};

    if (checked == RAFT_CHECK_LIVENESS) {
        return RAFT_SEARCH_NOT_LIVE;
    }
    return subject->guest != nullptr ? verdicts[raft_guest_report(subject->guest)->stop]
                                     : RAFT_SEARCH_UNSAFE;
}

/* Explains a program's finding while its nodes still run. */
static void examine(struct raft_search_subject *subject, enum raft_search_verdict verdict)
{
    struct raft_search_details *details = &subject->details;
    raft_json_free(&details->exchange);
    *details = (struct raft_search_details){.causes = ""};

    raft_guest_causes(subject->guest, details->causes, sizeof details->causes);
    if (verdict == RAFT_SEARCH_NOT_LIVE) {
        details->exchange = raft_guest_exchange(subject->guest);
        raft_guest_examine(subject->guest, details->nodes, sizeof details->nodes);
        memcpy(details->stacks, raft_guest_report(subject->guest)->stacks, sizeof details->stacks);
    }
}

/* Copies what the world and its clients have counted. */
static void read_world(struct raft_story *story, struct raft_search_run *run)
{
    const struct raft_sim *sim = story->sim;
    const struct raft_story_asked *asked = raft_story_asked(story);
    run->counts = (struct raft_search_counts){
        .time = sim->elapsed,
        .packets = sim->counts.packets,
        .elections = sim->counts.elections,
        .crashes = sim->counts.crashes,
        .requests = asked->count,
        .kept = raft_acked_count(&asked->acked, RAFT_ACKED_KEPT),
        .unread = raft_acked_count(&asked->acked, RAFT_ACKED_UNREAD),
        .caught_up = asked->catch_ups > 0 ? 1 : 0,
        .sizes = UINT64_C(1) << raft_sim_nodes(sim),
        .slow = sim->guest_options.has_slow_service ? 1 : 0,
        .hash = sim->hash,
    };

    /* For a program, read_guest() replaces these. */
    run->counts.situations[RAFT_SITUATION_SNAPSHOT_TAKEN] = sim->counts.snapshots;
    run->counts.situations[RAFT_SITUATION_SNAPSHOT_INSTALLED] = sim->counts.installs;

    run->has_unstored_read = sim->clues.has_unstored_read;
    run->has_absent = asked->has_absent;
    run->has_number = asked->has_number;
    run->has_text = asked->has_text;
    run->has_cas = asked->has_cas;
    run->has_leader_answered = asked->has_leader_answered;
    run->has_idle_readers = asked->has_readers && !asked->has_reader_read;
}

/* Copies what the guest has counted, and what it could not check. */
static void read_guest(const struct raft_guest *guest, struct raft_search_run *run)
{
    const struct raft_guest_report *report = raft_guest_report(guest);
    run->doubt = report->doubt;
    run->counts.cuts = report->cuts;
    run->counts.disk_errors = report->disk_errors;
    for (enum raft_situation i = 0; i < RAFT_SITUATION_COUNT; i++) {
        run->counts.situations[i] = report->situations[i];
    }

    raft_text_append(run->unchecked_files, sizeof run->unchecked_files, "%s",
                     report->unchecked_files);
    raft_text_append(run->skipped, sizeof run->skipped, "%s", report->skipped);
    for (enum raft_live_check i = 0; i < RAFT_LIVE_COUNT; i++) {
        (void)raft_guest_unread(guest, i, run->unread[i], sizeof run->unread[i]);
    }
}

/* Withdraws a finding whose restarts may have had the wrong command. Only a shrunk story or one of
 * the user is tested, because nearly every story of a search has restarts that do not matter. */
static void doubt_restarts(const struct raft_search_subject *subject, const struct raft_sim *sim,
                           struct raft_search_run *run)
{
    const char *folder = raft_virtual_avoided_folder(subject->program);
    if (folder == nullptr || !subject->is_examined || !raft_search_is_finding(run->verdict)) {
        return;
    }

    bool has_restart = false;
    for (uint32_t i = 0; i < raft_sim_nodes(sim); i++) {
        has_restart |= sim->processes[i].lives > 1;
    }

    if (has_restart && raft_guest_has_file(subject->guest)) {
        run->verdict = RAFT_SEARCH_REFUSED;
        raft_text_append(
            run->text, sizeof run->text,
            "cannot judge restarts: the start script enters %.300s, but in virtual time the "
            "server's "
            "files are in the node's directory\nlet the script stay there, or pass {folder} to "
            "the server\nunconfirmed: ",
            folder);
    }
}

static uint64_t sign_finding(const struct raft_search_subject *subject,
                             const struct raft_search_run *run)
{
    char causes[RAFT_GUEST_TEXT] = "";
    if (run->verdict == RAFT_SEARCH_NOT_LIVE) {
        raft_guest_causes(subject->guest, causes, sizeof causes);
    }

    /* Which of the later causes are ruled out differs between the runs of one bug. */
    causes[strcspn(causes, "\n")] = '\0';
    return raft_search_sign(run->verdict == RAFT_SEARCH_CRASHED ? run->text : causes);
}

/* Writes the verdict of a world in which a checker has failed. */
static void read_failure(struct raft_search_subject *subject, const struct raft_sim *sim,
                         struct raft_search_run *run)
{
    run->subject = sim->audit->broken->subject;
    run->verdict = find_verdict(subject, run->subject);
    raft_text_append(run->checker, sizeof run->checker, "%s", raft_sim_failure_check(sim));

    /* The offset `finding` skips the time and the checker's name. */
    const char *sentence = raft_sim_failure(sim) + sim->audit->finding;
    if (subject->guest == nullptr) {
        raft_text_append(run->text, sizeof run->text, "%s", sentence);
        return;
    }

    const struct raft_guest_report *report = raft_guest_report(subject->guest);
    run->rule = report->rule;
    run->has_hit_limit = report->has_hit_limit;
    run->has_written_link = report->has_written_link;

    /* The program may have stopped because virtual time has denied it a file or a call. Then it
     * is not accused. */
    const char *denied = raft_guest_denied(subject->guest);
    if ((run->verdict == RAFT_SEARCH_NOT_LIVE || run->verdict == RAFT_SEARCH_FAILED) &&
        denied[0] != '\0') {
        run->verdict = RAFT_SEARCH_REFUSED;
        run->blames_denial = true;
        raft_text_append(run->text, sizeof run->text, RAFT_VIRTUAL_DENIAL, denied);
    }

    /* A server that is not set up need not serve. */
    if (run->verdict == RAFT_SEARCH_NOT_LIVE &&
        raft_guest_awaits_setup(subject->guest, run->text, sizeof run->text)) {
        run->verdict = RAFT_SEARCH_CUT;
        return;
    }

    /* Its majority is larger than the story assumes. */
    if (run->verdict == RAFT_SEARCH_NOT_LIVE &&
        raft_guest_lacks_nodes(subject->guest, run->text, sizeof run->text)) {
        run->verdict = RAFT_SEARCH_REFUSED;
        return;
    }

    doubt_restarts(subject, sim, run);
    if (run->verdict == RAFT_SEARCH_NOT_LIVE && raft_guest_is_silent(subject->guest)) {
        raft_text_append(run->text, sizeof run->text,
                         "no node has sent a message to another node; ");
    }
    raft_text_append(run->text, sizeof run->text, "%s", sentence);

    if (raft_search_is_finding(run->verdict)) {
        run->signature = sign_finding(subject, run);
    }

    /* Before examine(), only a program that spins has stacks. They are its explanation. */
    if (report->stacks[0] != '\0') {
        raft_text_append(run->text, sizeof run->text, "\n%s", report->stacks);
    } else if (subject->is_examined && raft_search_is_finding(run->verdict)) {
        examine(subject, run->verdict);
    }
}

/* Writes the counts and the verdict of the story to `run`, and frees the story. */
static void end_story(struct raft_search_subject *subject, struct raft_story *story,
                      struct raft_search_run *run)
{
    *run = (struct raft_search_run){.seed = story->options.seed,
                                    .line = story->line,
                                    .elected_line = story->elected_line,
                                    .verified_line = story->verified_line,
                                    .tries = story->tries,
                                    .misses = story->misses,
                                    .election_timeout = story->options.election_timeout};
    raft_text_append(run->unchecked, sizeof run->unchecked, "%s", story->unchecked);

    /* A story has no world until one of its commands needs one. */
    const struct raft_sim *sim = story->sim;
    if (sim != nullptr) {
        read_world(story, run);
    }
    if (sim != nullptr && subject->guest != nullptr) {
        read_guest(subject->guest, run);
    }

    if (sim != nullptr && raft_sim_failure(sim) != nullptr) {
        read_failure(subject, sim, run);
    } else if (story->why[0] != '\0') {
        run->verdict = RAFT_SEARCH_FAILED;
        raft_text_append(run->text, sizeof run->text, "%s", story->why);
    }

    raft_story_finish(story);
}

void raft_search_play(struct raft_search_subject *subject, const char *story, FILE *out,
                      struct raft_search_run *run)
{
    struct raft_story *playing = begin_story(subject, out);
    (void)raft_story_play_lines(playing, story); /* end_story() reads the error. */
    end_story(subject, playing, run);
}

static bool has_snapshot(const struct raft_search_subject *subject, const struct raft_sim *sim)
{
    if (subject->guest != nullptr) {
        return raft_guest_report(subject->guest)->situations[RAFT_SITUATION_SNAPSHOT_TAKEN] > 0;
    }
    return sim != nullptr && sim->counts.snapshots > 0;
}

/* Writes the story of a plan to `all`, plays it, and adds its situations to the outcome. Returns
 * false if it has failed. */
static bool play_part(const struct raft_search_subject *subject, const struct raft_hunt_plan *plan,
                      struct raft_story *story, FILE *all, struct raft_hunt_outcome *outcome)
{
    struct raft_hunt_scenes scenes;
    char *written = raft_hunt_write_scenes(plan, &scenes);
    char *rest = plan->is_sequel ? strchr(written, '\n') + 1 : written;
    uint32_t played = plan->is_sequel ? 1 : 0;
    bool good = true;
    (void)fputs(rest, all); /* fclose() reports an error. */

    while (good && *rest != '\0') {
        uint32_t misses = story->misses;
        good = raft_story_play_lines(story, strsep(&rest, "\n"));
        played++;
        if (story->misses != misses) {
            raft_hunt_note_miss(&scenes, played);
        }
    }

    raft_hunt_judge_scenes(&scenes, played, has_snapshot(subject, story->sim), outcome);
    free(written);
    return good;
}

/* Generates stories and plays them in one cluster, for the duration of the plan. Only the first
 * keeps its first line (`nodes ..`), which makes the cluster. */
static char *play_seed(struct raft_search_subject *subject, const struct raft_hunt_plan *given,
                       uint64_t seed, FILE *out, struct raft_search_run *run)
{
    struct raft_story *story = begin_story(subject, out);
    struct raft_hunt_plan plan = raft_hunt_draw(given, seed);
    struct raft_hunt_outcome situations = {0};
    double begin = raft_search_clock();
    char *text = nullptr;
    size_t bytes = 0;
    FILE *all = open_memstream(&text, &bytes);
    bool goes_on = true;
    ASSERT(all != nullptr);

    for (uint64_t part = 0; goes_on && part < STORIES_PER_SEED_MAX; part++) {
        plan.seed = seed + (part << 40); /* far from the seeds of other runs */
        plan.is_sequel = part > 0;
        goes_on = play_part(subject, &plan, story, all, &situations) &&
                  story->sim->elapsed < plan.duration;
    }

    int closed = fclose(all);
    ASSERT(closed == 0);
    bool is_too_long = story->is_too_long;
    end_story(subject, story, run);
    run->situations = situations;
    run->seconds = raft_search_clock() - begin;

    if (run->verdict == RAFT_SEARCH_FAILED && is_too_long) {
        run->verdict = RAFT_SEARCH_CUT;
    } else if (run->verdict == RAFT_SEARCH_FAILED && run->checker[0] == '\0') {
        raft_text_append(run->text, sizeof run->text,
                         " (line %u of a story that the search wrote; this is a bug in raftctl)",
                         run->line);
    }
    return text;
}

char *raft_search_play_seed(struct raft_search_subject *subject, const struct raft_hunt_plan *plan,
                            uint64_t seed, FILE *out, struct raft_search_run *run)
{
    char *story = play_seed(subject, plan, seed, out, run);

    /* A server is accused only of what it does with the commands that its start script chooses. */
    if (raft_search_is_finding(run->verdict) && raft_virtual_skips_script(subject->program)) {
        free(story);
        raft_virtual_allow_skipping(subject->program, false);
        story = play_seed(subject, plan, seed, nullptr, run);
        raft_virtual_allow_skipping(subject->program, true);
    }
    return story;
}

char *raft_search_write_seed(struct raft_search_subject *subject, const struct raft_hunt_plan *plan,
                             uint64_t seed)
{
    struct raft_search_run unused;
    if (plan->duration != 0) {
        return raft_search_play_seed(subject, plan, seed, nullptr, &unused);
    }

    const struct raft_hunt_plan drawn = raft_hunt_draw(plan, seed);
    return raft_hunt_write(&drawn);
}
