/* SPDX-License-Identifier: MIT
 *
 * The branches of a player. A "step" is one command of the user or one event of the simulation, and
 * a position (`at`) counts the steps played. The events follow from the commands, so a branch is
 * stored as a "script": its commands with their positions. A script can be saved as a story.
 *
 * A script also lists its "places": the steps that have marks (enum raft_player_mark), for a search
 * backwards. player->present is the index of the branch that is played; users count from 1.
 */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "base/assert.h"
#include "player/internal.h"

static uint64_t find_fork(const struct raft_player_script *one,
                          const struct raft_player_script *other, size_t *command);

struct raft_player_script *raft_player_script(struct raft_player *player)
{
    return &player->scripts[player->present];
}

void raft_player_script_push(struct raft_player_script *script, uint64_t at, raft_time time,
                             const char *text)
{
    script->commands = raft_array_reserve(script->commands, &script->capacity, script->count + 1,
                                          sizeof *script->commands);
    struct raft_player_command *command = &script->commands[script->count++];
    *command = (struct raft_player_command){.at = at, .time = time, .text = raft_strdup(text)};
}

void raft_player_script_copy(struct raft_player_script *to, const struct raft_player_script *from,
                             uint64_t at, size_t count)
{
    *to = (struct raft_player_script){.end = at};
    for (size_t i = 0; i < count; i++) {
        const struct raft_player_command *command = &from->commands[i];
        raft_player_script_push(to, command->at, command->time, command->text);
        to->commands[i].waits = command->waits;
    }
    for (size_t i = 0; i < from->places_count && from->places[i].at <= at; i++) {
        raft_player_script_mark(to, from->places[i].at, from->places[i].marks);
    }
}

/* Ignores a step that is played again: it has its marks already. */
void raft_player_script_mark(struct raft_player_script *script, uint64_t at, uint32_t marks)
{
    size_t count = script->places_count;
    if (marks == 0 || (count > 0 && script->places[count - 1].at >= at)) {
        return;
    }

    script->places = raft_array_reserve(script->places, &script->places_capacity, count + 1,
                                        sizeof *script->places);
    script->places[script->places_count++] = (struct raft_player_place){at, marks};
}

void raft_player_script_finish(struct raft_player_script *script)
{
    for (size_t i = 0; i < script->count; i++) {
        free(script->commands[i].text);
    }
    free(script->commands);
    free(script->places);
    *script = (struct raft_player_script){0};
}

uint32_t raft_player_branches(const struct raft_player *player, uint32_t *present)
{
    *present = player->present + 1;
    return player->scripts_count;
}

void raft_player_branch(const struct raft_player *player, uint32_t number,
                        struct raft_player_branch *branch)
{
    ASSERT(number >= 1 && number <= player->scripts_count);
    const struct raft_player_script *script = &player->scripts[number - 1];
    size_t command;
    branch->from = find_fork(script, &player->scripts[player->present], &command);
    branch->end = script->end;
    branch->next = command < script->count ? script->commands[command].text : nullptr;
}

/* Selects another branch. A player that has passed the fork of the two goes back to it first. */
void raft_player_switch(struct raft_player *player, uint32_t number)
{
    struct raft_player_branch branch;
    raft_player_branch(player, number, &branch);
    if (branch.from < player->position) {
        (void)raft_player_go(player, branch.from); /* This position was reached before. */
    }
    player->present = number - 1;
}

/* Returns the position where two branches fork. *command gets the index of the first command that
 * differs. */
static uint64_t find_fork(const struct raft_player_script *one,
                          const struct raft_player_script *other, size_t *command)
{
    uint64_t at = one->end < other->end ? one->end : other->end;
    size_t i = 0;
    while (i < one->count && i < other->count && one->commands[i].at == other->commands[i].at &&
           strcmp(one->commands[i].text, other->commands[i].text) == 0) {
        i++;
    }

    *command = i;
    if (i < one->count && one->commands[i].at < at) {
        at = one->commands[i].at;
    }
    if (i < other->count && other->commands[i].at < at) {
        at = other->commands[i].at;
    }
    return at;
}

/* -- saving -------------------------------------------------------------------------------------*/

static bool write_events(FILE *out, uint64_t count);

bool raft_player_save(const struct raft_player *player, FILE *out)
{
    const struct raft_player_script *script = &player->scripts[player->present];
    uint64_t at = 0;
    bool is_written = fprintf(out, "stepwise\n") > 0;

    /* The events between two commands are written as their number, which `stepwise` makes exact. */
    for (size_t i = 0; i < player->next && is_written; i++) {
        const struct raft_player_command *command = &script->commands[i];
        is_written = write_events(out, command->at - at);
        if (command->waits && is_written) {
            is_written = fprintf(out, "run to %" PRIu64 "us\n", command->time) > 0;
        }
        is_written = is_written && fprintf(out, "%s\n", command->text) > 0;
        at = command->at + 1;
    }

    is_written = is_written && write_events(out, player->position - at);

    /* The hash lets the saved story check that it has reached the same state. */
    if (player->story.sim != nullptr && is_written) {
        is_written =
            fprintf(out, "expect hash=%016" PRIx64 "\n", raft_sim_hash(player->story.sim)) > 0;
    }
    return is_written;
}

static bool write_events(FILE *out, uint64_t count)
{
    return count == 0 || fprintf(out, "run for %" PRIu64 " events\n", count) > 0;
}
