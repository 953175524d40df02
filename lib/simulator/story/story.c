/* SPDX-License-Identifier: MIT
 *
 * Plays the lines of a story one by one, and owns the simulated world that they act on.
 */
#include "story/story.h"

#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "base/text.h"

enum { STEPS_MAX = 20 * 1000 * 1000 };

static bool play_next_line(struct raft_story *story, const char **text);
static void reset_options(struct raft_story *story);
static void write_line(void *context, const char *text);

/* Returns the one story that these functions play. */
static struct raft_story *begin(FILE *out)
{
    static struct raft_story story;
    raft_story_init(&story);
    story.out = out;
    return &story;
}

static bool play_whole(struct raft_story *story, const char *text, char *message,
                       size_t message_bytes)
{
    bool good = raft_story_play_lines(story, text);
    if (story->why[0] != '\0') {
        raft_text_format(message, message_bytes, "%u: %s", story->line > 0 ? story->line : 1,
                         story->why);
    } else {
        raft_text_format(message, message_bytes, "%s", story->unchecked);
    }

    raft_story_finish(story);
    return good;
}

bool raft_story_play(const char *text, FILE *out, char *message, size_t message_bytes)
{
    return play_whole(begin(out), text, message, message_bytes);
}

bool raft_story_play_within(const char *text, uint64_t steps_max, FILE *out, char *message,
                            size_t message_bytes)
{
    struct raft_story *story = begin(out);
    story->steps_left = steps_max;
    return play_whole(story, text, message, message_bytes);
}

bool raft_story_play_planned(const char *text, struct raft_sim_plans *plans, FILE *out,
                             char *message, size_t message_bytes)
{
    struct raft_story *story = begin(out);
    story->plans = plans;
    return play_whole(story, text, message, message_bytes);
}

void raft_story_init(struct raft_story *story)
{
    *story = (struct raft_story){.steps_left = STEPS_MAX};
    reset_options(story);
}

bool raft_story_play_lines(struct raft_story *story, const char *text)
{
    bool good = true;
    while (good && *text != '\0') {
        story->line++;
        good = play_next_line(story, &text);

        bool has_elected = story->sim != nullptr && story->sim->counts.elections > 0;
        if (has_elected && story->elected_line == 0) {
            story->elected_line = story->line;
        }
    }

    if (good && story->commands == 0) {
        good = raft_story_fail(story, "the story contains no commands");
    }
    return good;
}

void raft_story_finish(struct raft_story *story)
{
    raft_story_end_world(story);
    raft_words_finish(&story->split);
}

bool raft_story_fail(struct raft_story *story, const char *format, ...)
{
    if (story->why[0] != '\0') {
        return false;
    }

    va_list arguments;
    va_start(arguments, format);
    raft_text_vformat(story->why, sizeof story->why, format, arguments);
    va_end(arguments);
    return false;
}

void raft_story_warn(struct raft_story *story, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    raft_text_vformat(story->warning, sizeof story->warning, format, arguments);
    va_end(arguments);

    /* Silent without a copy or a player, and in `raftctl run`, which would read it as output. */
    if ((story->out != nullptr || story->command != nullptr) &&
        getenv("RAFTCTL_IN_RUN") == nullptr) {
        (void)fprintf(stderr, "warning: line %u: ", story->line);
        raft_text_print(stderr, story->warning);
        (void)fputc('\n', stderr);
    }
}

struct raft_sim *raft_story_world(struct raft_story *story)
{
    if (story->sim != nullptr) {
        return story->sim;
    }

    story->sim = raft_sim_create(&story->options);
    story->sim->plans = story->plans;
    if (story->topology != nullptr) {
        story->sim->topology = *story->topology;
    }
    if (story->guest != nullptr) {
        story->sim->guest_options = story->guest_options;
        raft_sim_host(story->sim, story->guest);
    }

    /* Each node gets another election timeout, so that n1 times out first, then n2, and so on. */
    raft_time step = story->options.election_timeout / story->options.nodes;
    for (raft_id id = 1; id <= story->options.nodes; id++) {
        raft_sim_timeout(story->sim, id, story->options.election_timeout + (id - 1) * step);
    }
    return story->sim;
}

void raft_story_note_leader(struct raft_story *story)
{
    raft_id leader = raft_sim_leader(story->sim);
    raft_term term = leader != 0 ? raft_sim_process(story->sim, leader)->facts->term : 0;
    if (leader != story->leader || term != story->leader_term) {
        story->leader = leader;
        story->leader_term = term;
        story->leader_since = raft_sim_now(story->sim);
    }

    /* The time as leader begins again after a pause, because a paused node does not lead. */
    raft_time resumed_at = leader != 0 ? raft_sim_process(story->sim, leader)->resumed_at : 0;
    if (resumed_at > story->leader_since) { /* It did not lead during a pause. */
        story->leader_since = resumed_at;
    }
}

bool raft_story_step(struct raft_story *story, raft_time until)
{
    if (story->steps_left == 0) {
        story->is_too_long = true;
        return raft_story_fail(story, "too many events: the story is too long");
    }
    story->steps_left--;

    struct raft_sim *sim = raft_story_world(story);
    raft_story_serve_readers(story);
    raft_story_note_leader(story);
    bool ran =
        story->play != nullptr ? raft_sim_play_step(story->play, until) : raft_sim_step(sim, until);

    if (ran) {
        story->events++;
    }
    return ran;
}

bool raft_story_next(struct raft_story *story)
{
    struct raft_sim *sim = raft_story_world(story);
    for (;;) {
        raft_time due = story->play != nullptr ? raft_sim_play_due(story->play) : raft_sim_due(sim);
        if (due == UINT64_MAX || story->why[0] != '\0') {
            return false;
        }

        if (raft_story_step(story, due)) {
            return true;
        }
    }
}

void raft_story_run_due(struct raft_story *story)
{
    struct raft_sim *sim = raft_story_world(story);
    while (!story->is_paced && raft_story_step(story, raft_sim_now(sim))) {
    }
}

void raft_story_end_world(struct raft_story *story)
{
    /* A trial owns its world, and destroys it. */
    if (story->play != nullptr) {
        raft_sim_play_destroy(&story->play);
        story->sim = nullptr;
    }
    raft_sim_destroy(&story->sim);
    raft_story_asks_finish(story);
    raft_sim_plans_expire(story->plans);
    story->worlds++;

    if (story->choices != nullptr) {
        raft_sim_recording_finish(story->choices);
        free(story->choices);
        story->choices = nullptr;
    }

    reset_options(story);
}

static void reset_options(struct raft_story *story)
{
    raft_sim_options_init(&story->options, 3, 1); /* 3 nodes, seed 1 */
    story->guest_options = (struct raft_sim_guest_options){.flood = 0};
    story->hit = (struct raft_leadership){.id = 0};
    story->limits = raft_limits_default();
    story->options.limits = &story->limits;
    story->options.line = write_line;
    story->options.line_context = story;

    /* The topics that a story shows until a `trace` command changes them. */
    story->options.topics = RAFT_SIM_ROLES | RAFT_SIM_WHY | RAFT_SIM_LOGS | RAFT_SIM_COMMITS |
                            RAFT_SIM_ANSWERS | RAFT_SIM_WORLD;
    story->described = false;
    story->leader = 0;
    story->sender = 1;
    story->readers.nodes = 0;
    story->since = (struct raft_sim_counts){0};
}

/* Plays the next line, or a whole loop, and moves *text behind it. Skips the lines of an old trace,
 * which begin with [. */
static bool play_next_line(struct raft_story *story, const char **text)
{
    const char *line = *text;
    size_t bytes = strcspn(line, "\n");
    *text += bytes + (line[bytes] == '\n' ? 1 : 0);

    /* The copy gets a new trace in place of the old one. */
    if (bytes > 0 && line[0] == '[') {
        return true;
    }

    raft_story_copy(story, line, bytes);
    if (raft_story_begins(line, "for")) {
        return raft_story_split(story, line, bytes) && raft_story_loop(story, text);
    }
    return raft_story_play_line(story, line, bytes);
}

/* Writes a line to story->out, the copy of the story. Control characters are escaped, because a
 * pipe or a log often ends on a terminal too. */
void raft_story_copy(const struct raft_story *story, const char *line, size_t bytes)
{
    if (story->out != nullptr) {
        raft_text_print_bytes(story->out, (struct raft_span){line, bytes});
        (void)fputc('\n', story->out);
    }
}

void raft_story_end_command(struct raft_story *story)
{
    if (story->guest == nullptr || story->sim == nullptr) {
        return;
    }

    /* The command may have opened a link, over which a connection then resumes, or may have
     * ended a slow disk. */
    for (uint32_t i = 0; i < story->options.nodes; i++) {
        story->sim->processes[i].is_due_valid = false;
    }

    /* A program runs during some commands, so it may have reached a planned crash. */
    while (story->sim->has_dead) {
        raft_sim_remove_dead(story->sim);
    }
}

bool raft_story_play_line(struct raft_story *story, const char *line, size_t bytes)
{
    /* A player shows the comments too, so it gets the line before they are skipped. */
    if (bytes > 0 && story->command != nullptr) {
        char text[RAFT_STORY_LINE_MAX];
        (void)snprintf(text, sizeof text, "%.*s", (int)bytes, line);
        story->command(story->player, text);
    }

    if (bytes == 0 || line[0] == '#') {
        return true;
    }

    if (!raft_story_split(story, line, bytes)) {
        return false;
    }

    /* A breakpoint and the substates that were seen count for one command only. */
    if (story->sim != nullptr) {
        story->sim->must_stop = false; /* Goes on after an earlier breakpoint. */
    }
    for (uint32_t i = 0; story->sim != nullptr && i < story->options.nodes; i++) {
        story->sim->processes[i].seen = 0; /* the substates since the last command */
    }

    if (story->words_count > 0) {
        story->commands++;
    }

    /* The world of `seed` or `replay` does not come from raft_story_world(). */
    if (story->sim != nullptr) {
        story->sim->plans = story->plans;
    }
    if (story->plans != nullptr) {
        story->plans->line = story->line;
    }

    if (story->words_count > 0 && !raft_story_execute(story)) {
        return false;
    }

    raft_story_end_command(story);
    if (story->sim != nullptr && raft_sim_failure(story->sim) != nullptr) {
        return raft_story_fail(story, "%s", raft_sim_failure(story->sim));
    }
    return story->why[0] == '\0';
}

bool raft_story_split(struct raft_story *story, const char *line, size_t bytes)
{
    static const struct raft_words_rules rules = {.has_comments = true};
    char text[RAFT_STORY_LINE_MAX];
    char why[200];
    if (bytes >= sizeof text) {
        return raft_story_fail(story, "the line is longer than %zu bytes", sizeof text - 1);
    }

    memcpy(text, line, bytes);
    text[bytes] = '\0';

    raft_words_finish(&story->split);
    bool good = raft_words_split(text, &rules, &story->split, why, sizeof why);
    story->words = story->split.words;
    story->words_count = (unsigned)story->split.count;
    return good || raft_story_fail(story, "%s", why);
}

static void write_line(void *context, const char *text)
{
    raft_story_copy(context, text, strlen(text));
}
