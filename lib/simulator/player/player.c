/* SPDX-License-Identifier: MIT
 *
 * Plays a story step by step, forwards and backwards. To go back, it plays again from the
 * beginning.
 *
 * A "step" is one command of the story or one event of the simulated world. The "position" is the
 * number of steps done. raft_player_open() first plays the whole story once, to record its commands
 * and their positions in a "script". From then on, the next step is the script's command for this
 * position, if there is one, and otherwise the world's next event.
 *
 * A command that the user adds before the end starts a "branch", with a script of its own.
 * player->present is the index of the script in use, and player->next that of its next command.
 *
 * A "mark" says that a step has elected a leader, committed an entry or hit a breakpoint. A script
 * keeps the positions with marks in `places`, for searches backwards.
 */
#include "player/internal.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/assert.h"
#include "base/text.h"
#include "shm/messages.h"

enum { HISTORY_STEPS = 2000 };         /* In a jump, only so many last steps write events. */
enum { SEARCH_US = 60 * 1000 * 1000 }; /* how far a search plays, in the world's time */

static void record_command(void *player, const char *line);
static void begin(struct raft_player *player);
static void begin_again(struct raft_player *player);
static void run_command(struct raft_player *player, struct raft_player_command *command);
static void end_step(struct raft_player *player, const char *command);
static const char *next_command(const struct raft_player *player);
static bool seek_back(struct raft_player *player, enum raft_player_mark mark);
static bool seek_comment(struct raft_player *player, bool forward);
static void branch_here(struct raft_player *player);

struct raft_player *raft_player_open(const char *story, char *message, size_t message_bytes)
{
    return raft_player_open_guest(story, nullptr, message, message_bytes);
}

struct raft_player *raft_player_open_guest(const char *story, const struct raft_sim_guest *guest,
                                           char *message, size_t message_bytes)
{
    struct raft_player *player = raft_calloc(1, sizeof *player);
    struct raft_story *first_play = &player->story;
    player->scripts_count = 1;
    message[0] = '\0';

    raft_story_init(first_play);
    first_play->options.topics = 0;
    first_play->guest = guest;
    first_play->player = player;
    first_play->command = record_command;
    bool good = raft_story_play_lines(first_play, story);

    /* A story that fails an expectation or a checker is still opened, unlike a malformed one. */
    bool has_failed =
        first_play->is_unmet || (first_play->sim != nullptr && raft_sim_failure(first_play->sim));
    if (!good) {
        raft_text_format(message, message_bytes, "%u: %s", first_play->line, first_play->why);
    }

    if (has_failed) {
        const struct raft_sim *sim = raft_story_world(first_play);
        const char *failure = raft_sim_failure(sim);
        char unmet[sizeof first_play->why + 64];
        (void)snprintf(unmet, sizeof unmet, "line %u of the story: %s", first_play->line,
                       first_play->why);
        player->verdict = raft_strdup(failure != nullptr ? failure + sim->audit->finding : unmet);
        player->verdict_time = sim->elapsed;
        (void)snprintf(player->checker, sizeof player->checker, "%s",
                       failure != nullptr ? raft_sim_failure_check(sim) : "story");
    }

    raft_text_format(player->unchecked, sizeof player->unchecked, "%s", first_play->unchecked);
    player->left_out |= first_play->options.without;
    player->scripts[0].end = first_play->events + player->scripts[0].count;
    player->ends_in_trial = first_play->play != nullptr;
    raft_story_finish(first_play);

    if (guest != nullptr) {
        player->guest = *guest;
        player->guest.printed = raft_player_table_print;
        player->guest.call_failed = raft_player_table_failed_call;
        player->guest.viewer = player;
    }

    begin(player);
    if (!good && !has_failed) {
        raft_player_close(&player);
    }
    return player;
}

void raft_player_close(struct raft_player **player)
{
    if (*player == nullptr) {
        return;
    }

    raft_story_finish(&(*player)->story);
    raft_shm_close(&(*player)->shm);
    for (uint32_t i = 0; i < (*player)->scripts_count; i++) {
        raft_player_script_finish(&(*player)->scripts[i]);
    }

    free((*player)->verdict);
    free(*player);
    *player = nullptr;
}

uint64_t raft_player_position(const struct raft_player *player)
{
    return player->position;
}

uint64_t raft_player_end(const struct raft_player *player)
{
    return player->scripts[player->present].end;
}

bool raft_player_is_trial(const struct raft_player *player)
{
    return player->story.play != nullptr;
}

const char *raft_player_unchecked(const struct raft_player *player)
{
    return player->unchecked;
}

uint32_t raft_player_left_out(const struct raft_player *player)
{
    return player->left_out;
}

raft_time raft_player_time(const struct raft_player *player)
{
    return player->story.sim != nullptr ? player->story.sim->elapsed : 0;
}

uint32_t raft_player_clusters(const struct raft_player *player)
{
    return player->story.worlds;
}

struct raft_sim *raft_player_world(struct raft_player *player)
{
    return player->story.sim;
}

const char *raft_player_finding(const struct raft_player *player)
{
    const char *failure = raft_player_failure(player);
    /* `finding` is the offset behind the time and the checker's name. */
    return failure != nullptr ? failure + player->story.sim->audit->finding : nullptr;
}

const char *raft_player_verdict(const struct raft_player *player, const char **check,
                                raft_time *time)
{
    const char *finding = raft_player_finding(player);
    *check = finding != nullptr ? raft_sim_failure_check(player->story.sim) : player->checker;
    *time = finding != nullptr || player->verdict == nullptr ? raft_player_time(player)
                                                             : player->verdict_time;
    return finding != nullptr ? finding : player->verdict;
}

raft_time raft_player_arrival(const struct raft_player *player, const struct raft_message *message)
{
    const struct raft_sim *sim = player->story.sim;
    const struct raft_sim_event *event;
    for (size_t i = 0; sim != nullptr && (event = raft_sim_queue_at(&sim->queue, i)) != nullptr;
         i++) {
        const struct raft_message *queued = event->kind == RAFT_SIM_EVENT_DATAGRAM
                                                ? raft_sim_packet_message(&event->datagram->header)
                                                : nullptr;
        if (queued != nullptr && raft_shm_is_same_message(queued, message)) {
            return event->at;
        }
    }
    return 0;
}

const char *raft_player_failure(const struct raft_player *player)
{
    return player->story.sim != nullptr ? raft_sim_failure(player->story.sim) : nullptr;
}

const struct raft_hit *raft_player_hit(const struct raft_player *player)
{
    return player->story.sim != nullptr ? raft_sim_hit(player->story.sim) : nullptr;
}

void raft_player_wake(struct raft_player *player)
{
    char message[200];
    if (raft_player_hit(player) != nullptr && player->position == raft_player_end(player)) {
        (void)raft_player_do(player, "thaw", message, sizeof message); /* Else it stays frozen. */
    }
}

/* Goes to the start, and runs the commands that come before the first event. */
void raft_player_begin(struct raft_player *player)
{
    (void)raft_player_go(player, 0);
    while (next_command(player) != nullptr && raft_player_next(player)) {
    }
}

const char *raft_player_last_command(const struct raft_player *player)
{
    const struct raft_player_script *script = &player->scripts[player->present];
    const struct raft_player_command *last =
        player->next > 0 ? &script->commands[player->next - 1] : nullptr;
    return last != nullptr && last->at + 1 == player->position ? last->text : nullptr;
}

void raft_player_next_text(struct raft_player *player, char *text, size_t bytes)
{
    const char *command = next_command(player);
    struct raft_story *story = &player->story;
    if (command != nullptr) {
        (void)snprintf(text, bytes, "%s", command);
    } else if (raft_player_next_time(player) == UINT64_MAX) {
        (void)snprintf(text, bytes, "nothing");
    } else if (story->play != nullptr &&
               raft_sim_play_due(story->play) < raft_sim_due(story->sim)) {
        (void)snprintf(text, bytes,
                       "the next phase of the run begins (healing, recovery or final checks)");
    } else {
        raft_sim_due_text(story->sim, text, bytes);
    }
}

/* Returns the command that is the next step; nullptr = it is an event. */
static const char *next_command(const struct raft_player *player)
{
    const struct raft_player_script *script = &player->scripts[player->present];
    bool is_due =
        player->next < script->count && script->commands[player->next].at == player->position;
    return is_due ? script->commands[player->next].text : nullptr;
}

raft_time raft_player_next_time(struct raft_player *player)
{
    struct raft_story *story = &player->story;
    if (next_command(player) != nullptr) {
        return raft_player_script(player)->commands[player->next].time;
    }

    struct raft_sim *sim = raft_story_world(story);
    raft_time due = story->play != nullptr ? raft_sim_play_due(story->play) : raft_sim_due(sim);
    return due == UINT64_MAX ? due : due - sim->options.start;
}

bool raft_player_go(struct raft_player *player, uint64_t position)
{
    /* A world cannot run backwards, so an earlier position is reached from the beginning. */
    if (position < player->position) {
        begin_again(player);
    }

    uint64_t end = raft_player_end(player);
    raft_time until = UINT64_MAX;
    while (player->position < position) {
        player->is_quiet = player->position + HISTORY_STEPS < position;
        if (player->position == end && !raft_player_is_trial(player)) {
            until = raft_player_time(player) + SEARCH_US; /* Most worlds never end. */
        }

        if ((until != UINT64_MAX && raft_player_next_time(player) > until) ||
            !raft_player_next(player)) {
            break;
        }
    }

    player->is_quiet = false;
    return player->position == position;
}

void raft_player_go_time(struct raft_player *player, raft_time time)
{
    if (raft_player_time(player) > time) {
        begin_again(player);
    }

    while (raft_player_next_time(player) <= time && raft_player_next(player)) {
    }
}

struct wanted {
    const struct raft_player *player;
    enum raft_player_mark mark;
};

static bool has_wanted_mark(void *context)
{
    const struct wanted *wanted = context;
    return (wanted->player->marks & wanted->mark) != 0;
}

bool raft_player_seek(struct raft_player *player, enum raft_player_mark mark, bool forward)
{
    struct wanted wanted = {player, mark};
    if (mark == RAFT_PLAYER_COMMENT) {
        return seek_comment(player, forward);
    }
    return forward ? raft_player_find(player, has_wanted_mark, &wanted) : seek_back(player, mark);
}

bool raft_player_find(struct raft_player *player, raft_player_test is_found, void *context)
{
    uint64_t start = player->position;
    raft_time until = raft_player_time(player) + SEARCH_US;
    struct raft_player_script *script = raft_player_script(player);
    uint64_t end = script->end;
    size_t places_count = script->places_count;

    while (raft_player_next_time(player) <= until && raft_player_next(player)) {
        if (is_found(context) || (player->marks & RAFT_PLAYER_BREAK) != 0) {
            return true;
        }
    }

    (void)raft_player_go(player, start); /* This position was reached before. */
    /* Forgets the steps of the search: a command that is added here would lead to other steps. */
    script->end = end;
    script->places_count = places_count;
    return false;
}

/* A comment describes the part of the story that follows it, so this goes to the end of that part,
 * just before the next comment. */
static bool seek_comment(struct raft_player *player, bool forward)
{
    const struct raft_player_script *script = raft_player_script(player);
    uint64_t after = script->end; /* position of the next comment */
    uint64_t before = 0;          /* position of the previous one */

    for (size_t i = script->count; i > 0; i--) {
        const struct raft_player_command *command = &script->commands[i - 1];
        bool is_comment = command->text[0] == '#';
        if (is_comment && command->at > player->position) {
            after = command->at;
        }
        if (is_comment && command->at < player->position && before == 0) {
            before = command->at;
        }
    }

    uint64_t target = forward ? after : before;
    return (forward ? target > player->position : target > 0) && raft_player_go(player, target);
}

const char *raft_player_comment(const struct raft_player *player)
{
    const struct raft_player_script *script = &player->scripts[player->present];
    for (size_t i = player->next; i > 0; i--) {
        const char *text = script->commands[i - 1].text;
        if (text[0] == '#') {
            return text + 1 + strspn(text + 1, " ");
        }
    }
    return nullptr;
}

bool raft_player_do(struct raft_player *player, const char *command, char *message,
                    size_t message_bytes)
{
    /* These commands run events, act between them or begin another world, as the player does. */
    static const char refused[] =
        "run for end seed nodes replay stepwise until elect verify readers";
    struct raft_story *story = &player->story;
    uint64_t position = player->position;
    raft_time now = raft_player_time(player);
    if (raft_player_failure(player) != nullptr ||
        player->scripts_count == RAFT_PLAYER_BRANCHES_MAX) {
        (void)snprintf(message, message_bytes, "%s",
                       raft_player_failure(player) != nullptr
                           ? "a checker has failed: go back and change an earlier step"
                           : "there are too many branches: save one as a story and open it");
        return false;
    }

    if (command[strspn(command, " \t")] == '\0' || raft_story_begins(command, refused) ||
        strlen(command) >= RAFT_STORY_LINE_MAX) {
        (void)snprintf(message, message_bytes,
                       "this command cannot be used to change the simulation: %.60s", command);
        return false;
    }

    story->warning[0] = '\0';
    bool good = raft_story_play_line(story, command, strlen(command));
    raft_text_format(message, message_bytes, "%s", good ? story->warning : story->why);

    /* A command that makes a checker fail is kept, so that the user can look at the failure. */
    if (!good && raft_player_failure(player) == nullptr) {
        begin_again(player); /* A part of it may have been done. */
        (void)raft_player_go(player, position);
        return false;
    }

    branch_here(player);
    raft_player_script_push(raft_player_script(player), position, now, command);
    player->next++;
    end_step(player, command);
    return true;
}

/* If steps follow this position, leaves them in their branch and starts another branch. */
static void branch_here(struct raft_player *player)
{
    struct raft_player_script *script = raft_player_script(player);
    if (player->position == script->end && player->next == script->count) {
        return;
    }

    raft_player_script_copy(&player->scripts[player->scripts_count], script, player->position,
                            player->next);
    player->present = player->scripts_count++;
}

/* During the first play, adds a command of the story to the script, with its position. It skips
 * those that only run events or look at the world: the player runs the events itself. */
static void record_command(void *context, const char *line)
{
    static const char skipped[] = "run expect count trace stepwise until elect verify readers";
    struct raft_player *player = context;
    struct raft_player_script *script = &player->scripts[0];
    const struct raft_sim *sim = player->story.sim;
    uint64_t at = player->story.events + script->count;
    player->left_out |= player->story.options.without; /* The command may begin another cluster. */

    if (raft_story_begins(line, skipped)) {
        return;
    }

    struct raft_player_command *last =
        script->count > 0 ? &script->commands[script->count - 1] : nullptr;
    if (line[0] == '#' && last != nullptr && last->at + 1 == at && last->text[0] == '#') {
        size_t bytes = strlen(last->text) + strlen(line) + 1; /* One comment of several lines. */
        char *text = raft_malloc(bytes);
        (void)snprintf(text, bytes, "%s%s", last->text, line + 1);
        free(last->text);
        last->text = text;
        return;
    }

    raft_player_script_push(script, at, sim != nullptr ? sim->elapsed : 0, line);
}

/* Sets the player to position 0, with a new story that has no world yet. */
static void begin(struct raft_player *player)
{
    raft_story_init(&player->story);
    player->story.options.topics = 0;
    player->story.steps_left = UINT64_MAX;
    player->story.guest = player->guest.maker.kind != nullptr ? &player->guest : nullptr;
    player->story.is_paced = true;

    player->position = 0;
    player->next = 0;
    player->elections = 0;
    player->committed = 0;
    player->has_hit = false;

    raft_player_table_begin(player);
}

static void begin_again(struct raft_player *player)
{
    raft_story_finish(&player->story);
    begin(player);
}

bool raft_player_next(struct raft_player *player)
{
    struct raft_player_script *script = raft_player_script(player);
    const char *text = next_command(player);
    if (player->story.why[0] != '\0') {
        return false;
    }

    if (text != nullptr) {
        run_command(player, &script->commands[player->next++]);
    } else if (!raft_story_next(&player->story)) {
        return false;
    }

    end_step(player, text);
    return true;
}

uint64_t raft_player_rewind(struct raft_player *player)
{
    uint64_t end = player->ends_in_trial ? UINT64_MAX : raft_player_end(player);
    (void)raft_player_go(player, 0); /* It can always go back. */
    return end;
}

bool raft_player_play(struct raft_player *player, uint64_t position,
                      void (*after_step)(void *context), void *context)
{
    while (player->position < position) {
        if (!raft_player_next(player)) {
            return false;
        }
        after_step(context);
    }
    return true;
}

/* Lets time pass up to the command's time, and runs it. No event is due before it. */
static void run_command(struct raft_player *player, struct raft_player_command *command)
{
    struct raft_story *story = &player->story;
    if (story->sim != nullptr && command->time > story->sim->elapsed) {
        bool has_event = raft_story_step(story, story->sim->options.start + command->time);
        ASSERT(!has_event);
        command->waits = true;
    }

    bool good = raft_story_play_line(story, command->text, strlen(command->text));
    ASSERT(good || raft_player_failure(player) != nullptr); /* It has succeeded before. */
}

/* Counts a step, stores its marks and updates the status table. command: nullptr for an event. */
static void end_step(struct raft_player *player, const char *command)
{
    struct raft_player_script *script = raft_player_script(player);
    const struct raft_sim *sim = player->story.sim;
    uint64_t elections = sim != nullptr ? sim->counts.elections : 0;
    uint64_t committed = sim != nullptr ? sim->audit->committed.count : 0;
    uint32_t marks = elections > player->elections ? (uint32_t)RAFT_PLAYER_ELECTION : 0;
    if (committed > player->committed) {
        marks |= (uint32_t)RAFT_PLAYER_COMMIT;
    }

    bool has_hit = raft_player_hit(player) != nullptr;
    if (has_hit && !player->has_hit) {
        marks |= (uint32_t)RAFT_PLAYER_BREAK;
    }

    player->elections = elections;
    player->committed = committed;
    player->has_hit = has_hit;
    player->marks = marks;

    player->position++;
    script->end = MAX(script->end, player->position);
    raft_player_script_mark(script, player->position, marks);
    raft_player_table_step(player, command);
}

static bool seek_back(struct raft_player *player, enum raft_player_mark mark)
{
    const struct raft_player_script *script = raft_player_script(player);
    for (size_t i = script->places_count; i > 0; i--) {
        const struct raft_player_place *place = &script->places[i - 1];
        if (place->at < player->position && (place->marks & mark) != 0) {
            return raft_player_go(player, place->at);
        }
    }
    return false;
}
