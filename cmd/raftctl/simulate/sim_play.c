/* SPDX-License-Identifier: MIT
 *
 * Plays one story of a search. The "guest" is a user's program as the nodes; without one, raftctl's
 * own nodes run.
 */
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "simulate/sim_report.h"
#include "simulate/sim_search.h"
#include "story/story.h"

enum { STORIES_PER_SEED_MAX = 1000 };

struct raft_guest *sim_open_guest(const struct sim_search *search, struct raft_virtual_end *end)
{
    struct raft_guest *guest = search->server != NULL
                                   ? raft_guest_open_server(search->server, &search->names, end)
                                   : raft_guest_open(search->program, &search->names, end);
    if (guest != NULL) {
        raft_guest_set_topology(guest, &search->topology);
    }
    return guest;
}

static struct raft_story *begin_story(const struct sim_search *search, FILE *out)
{
    static struct raft_story story;
    raft_story_init(&story);
    story.guest = raft_guest_nodes(search->guest);
    story.topology = &search->topology;
    story.out = out;
    story.seed_offset = search->seed_offset;

    if (out == NULL) {
        story.options.topics = 0;
    }
    if (out != NULL && options_given(&search->call->options, "trace")) {
        story.options.topics |= RAFT_SIM_MESSAGES;
    } else if (out != NULL) {
        sim_limit_repeats(&story);
    }

    return &story;
}

/* Returns the verdict of a run in which such a checker has failed. */
static enum sim_verdict find_verdict(const struct sim_search *search,
                                     enum raft_check_subject subject)
{
    static const enum sim_verdict verdicts[] = {
        [RAFT_GUEST_RUNS] = SIM_UNSAFE,     [RAFT_GUEST_BROKEN] = SIM_UNSAFE,
        [RAFT_GUEST_ENDED] = SIM_CRASHED,   [RAFT_GUEST_OVERWORKED] = SIM_CUT,
        [RAFT_GUEST_REFUSED] = SIM_REFUSED, [RAFT_GUEST_FAILED] = SIM_FAILED};

    if (subject == RAFT_CHECK_LIVENESS) {
        return SIM_NOT_LIVE;
    }
    return search->guest != NULL ? verdicts[raft_guest_report(search->guest)->stop] : SIM_UNSAFE;
}

/* Explains a program's finding while its nodes still run. */
static void examine(struct sim_search *search, enum sim_verdict verdict)
{
    struct sim_details *details = &search->details;
    raft_json_free(&details->exchange);
    *details = (struct sim_details){.causes = ""};

    raft_guest_causes(search->guest, details->causes, sizeof details->causes);
    if (verdict == SIM_NOT_LIVE) {
        details->exchange = raft_guest_exchange(search->guest);
        raft_guest_examine(search->guest, details->nodes, sizeof details->nodes);
        memcpy(details->stacks, raft_guest_report(search->guest)->stacks, sizeof details->stacks);
    }
}

/* Copies what the world and its clients have counted. */
static void read_world(struct raft_story *story, struct sim_run *run)
{
    const struct raft_sim *sim = story->sim;
    const struct raft_story_asked *asked = raft_story_asked(story);
    run->counts = (struct sim_counts){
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

    run->has_absent = asked->has_absent;
    run->has_number = asked->has_number;
    run->has_text = asked->has_text;
    run->has_cas = asked->has_cas;
    run->has_leader_answered = asked->has_leader_answered;
}

/* Copies what the guest has counted, and what it could not check. */
static void read_guest(const struct raft_guest *guest, struct sim_run *run)
{
    const struct raft_guest_report *report = raft_guest_report(guest);
    run->doubt = report->doubt;
    run->counts.cuts = report->cuts;
    for (enum raft_situation i = 0; i < RAFT_SITUATION_COUNT; i++) {
        run->counts.situations[i] = report->situations[i];
    }

    append(run->unchecked_files, sizeof run->unchecked_files, "%s", report->unchecked_files);
    append(run->skipped, sizeof run->skipped, "%s", report->skipped);
    for (enum raft_live_check i = 0; i < RAFT_LIVE_COUNT; i++) {
        (void)raft_guest_unread(guest, i, run->unread[i], sizeof run->unread[i]);
    }
}

/* Withdraws a finding whose restarts may have had the wrong command. Only a shrunk story or one of
 * the user is tested, because nearly every story of a search has restarts that do not matter. */
static void doubt_restarts(const struct sim_search *search, const struct raft_sim *sim,
                           struct sim_run *run)
{
    const char *folder = raft_virtual_avoided_folder(search->program);
    if (folder == NULL || !search->is_examined || !sim_is_finding(run->verdict)) {
        return;
    }

    bool has_restart = false;
    for (uint32_t i = 0; i < raft_sim_nodes(sim); i++) {
        has_restart |= sim->processes[i].lives > 1;
    }

    if (has_restart && raft_guest_has_file(search->guest)) {
        run->verdict = SIM_REFUSED;
        append(run->text, sizeof run->text,
               "cannot judge restarts: the start script enters %.300s, but in virtual time the "
               "server's "
               "files are in the node's directory\nlet the script stay there, or pass {folder} to "
               "the server\nunconfirmed: ",
               folder);
    }
}

static uint64_t sign_finding(const struct sim_search *search, const struct sim_run *run)
{
    char causes[RAFT_GUEST_TEXT] = "";
    if (run->verdict == SIM_NOT_LIVE) {
        raft_guest_causes(search->guest, causes, sizeof causes);
    }
    return sim_sign(run->verdict == SIM_CRASHED ? run->text : causes);
}

/* Writes the verdict of a world in which a checker has failed. */
static void read_failure(struct sim_search *search, const struct raft_sim *sim, struct sim_run *run)
{
    run->subject = sim->audit->broken->subject;
    run->verdict = find_verdict(search, run->subject);
    append(run->checker, sizeof run->checker, "%s", raft_sim_failure_check(sim));

    /* The offset `finding` skips the time and the checker's name. */
    const char *sentence = raft_sim_failure(sim) + sim->audit->finding;
    if (search->guest == NULL) {
        append(run->text, sizeof run->text, "%s", sentence);
        return;
    }

    const struct raft_guest_report *report = raft_guest_report(search->guest);
    run->rule = report->rule;
    run->has_hit_limit = report->has_hit_limit;
    run->has_written_link = report->has_written_link;

    /* The program may have stopped because virtual time has denied it a file or a call. Then it
     * is not accused. */
    const char *denied = raft_guest_denied(search->guest);
    if ((run->verdict == SIM_NOT_LIVE || run->verdict == SIM_FAILED) && denied[0] != '\0') {
        run->verdict = SIM_REFUSED;
        run->blames_denial = true;
        append(run->text, sizeof run->text, RAFT_VIRTUAL_DENIAL, denied);
    }

    /* A server that is not set up need not serve. */
    if (run->verdict == SIM_NOT_LIVE &&
        raft_guest_awaits_setup(search->guest, run->text, sizeof run->text)) {
        run->verdict = SIM_CUT;
        return;
    }

    /* Its majority is larger than the story assumes. */
    if (run->verdict == SIM_NOT_LIVE &&
        raft_guest_lacks_nodes(search->guest, run->text, sizeof run->text)) {
        run->verdict = SIM_REFUSED;
        return;
    }

    doubt_restarts(search, sim, run);
    if (run->verdict == SIM_NOT_LIVE && raft_guest_is_silent(search->guest)) {
        append(run->text, sizeof run->text, "no node has sent a message to another node; ");
    }
    append(run->text, sizeof run->text, "%s", sentence);

    if (sim_is_finding(run->verdict)) {
        run->signature = sign_finding(search, run);
    }

    /* Before examine(), only a program that spins has stacks. They are its explanation. */
    if (report->stacks[0] != '\0') {
        append(run->text, sizeof run->text, "\n%s", report->stacks);
    } else if (search->is_examined && sim_is_finding(run->verdict)) {
        examine(search, run->verdict);
    }
}

/* Writes the counts and the verdict of the story to `run`, and frees the story. */
static void end_story(struct sim_search *search, struct raft_story *story, struct sim_run *run)
{
    *run = (struct sim_run){.seed = story->options.seed,
                            .line = story->line,
                            .tries = story->tries,
                            .misses = story->misses,
                            .election_timeout = story->options.election_timeout};
    append(run->unchecked, sizeof run->unchecked, "%s", story->unchecked);

    /* A story has no world until one of its commands needs one. */
    const struct raft_sim *sim = story->sim;
    if (sim != NULL) {
        read_world(story, run);
    }
    if (sim != NULL && search->guest != NULL) {
        read_guest(search->guest, run);
    }

    if (sim != NULL && raft_sim_failure(sim) != NULL) {
        read_failure(search, sim, run);
    } else if (story->why[0] != '\0') {
        run->verdict = SIM_FAILED;
        append(run->text, sizeof run->text, "%s", story->why);
    }

    raft_story_finish(story);
}

void sim_play(struct sim_search *search, const char *story, FILE *out, struct sim_run *run)
{
    struct raft_story *playing = begin_story(search, out);
    (void)raft_story_play_lines(playing, story); /* end_story() reads the error. */
    end_story(search, playing, run);
}

static bool has_snapshot(const struct sim_search *search, const struct raft_sim *sim)
{
    if (search->guest != NULL) {
        return raft_guest_report(search->guest)->situations[RAFT_SITUATION_SNAPSHOT_TAKEN] > 0;
    }
    return sim != NULL && sim->counts.snapshots > 0;
}

/* Writes the story of a plan to `all`, plays it, and adds its situations to the outcome. Returns
 * false if it has failed. */
static bool play_part(const struct sim_search *search, const struct raft_hunt_plan *plan,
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

    raft_hunt_judge_scenes(&scenes, played, has_snapshot(search, story->sim), outcome);
    free(written);
    return good;
}

/* Generates stories and plays them in one cluster, until --time is over. Only the first keeps its
 * first line (`nodes ..`), which makes the cluster. */
static char *play_seed(struct sim_search *search, uint64_t seed, FILE *out, struct sim_run *run)
{
    struct raft_story *story = begin_story(search, out);
    struct raft_hunt_plan plan = raft_hunt_draw(&search->plan, seed);
    struct raft_hunt_outcome situations = {0};
    double begin = sim_report_clock();
    char *text = NULL;
    size_t bytes = 0;
    FILE *all = open_memstream(&text, &bytes);
    bool goes_on = true;
    ASSERT(all != NULL);

    for (uint64_t part = 0; goes_on && part < STORIES_PER_SEED_MAX; part++) {
        plan.seed = seed + (part << 40); /* far from the seeds of other runs */
        plan.is_sequel = part > 0;
        goes_on =
            play_part(search, &plan, story, all, &situations) && story->sim->elapsed < search->time;
    }

    int closed = fclose(all);
    ASSERT(closed == 0);
    end_story(search, story, run);
    run->situations = situations;
    run->seconds = sim_report_clock() - begin;

    if (run->verdict == SIM_FAILED && run->checker[0] == '\0') {
        run->verdict = SIM_CUT; /* A generated story is valid, so it has hit a size limit. */
    }
    return text;
}

char *sim_play_seed(struct sim_search *search, uint64_t seed, FILE *out, struct sim_run *run)
{
    char *story = play_seed(search, seed, out, run);

    /* A server is accused only of what it does with the commands that its start script chooses. */
    if (sim_is_finding(run->verdict) && raft_virtual_skips_script(search->program)) {
        free(story);
        raft_virtual_allow_skipping(search->program, false);
        story = play_seed(search, seed, NULL, run);
        raft_virtual_allow_skipping(search->program, true);
    }
    return story;
}

char *sim_write_seed(struct sim_search *search, uint64_t seed)
{
    struct sim_run unused;
    if (search->time != 0) {
        return sim_play_seed(search, seed, NULL, &unused);
    }

    struct raft_hunt_plan plan = raft_hunt_draw(&search->plan, seed);
    plan.seed = seed;
    return raft_hunt_write(&plan);
}
