/* SPDX-License-Identifier: MIT
 *
 * Saves the commands that lead to the player's position as a story.
 */
#include <inttypes.h>

#include "player/internal.h"

static bool write_events(FILE *out, uint64_t count);

bool raft_player_save(const struct raft_player *player, FILE *out)
{
    const struct raft_player_script *script = &player->scripts[player->present];
    uint64_t at = 0;
    bool good = fprintf(out, "stepwise\n") > 0;
    for (size_t i = 0; i < player->next && good; i++) {
        const struct raft_player_command *command = &script->commands[i];
        good = write_events(out, command->at - at);
        if (command->waits && good) {
            good = fprintf(out, "run to %" PRIu64 "us\n", command->time) > 0;
        }
        good = good && fprintf(out, "%s\n", command->text) > 0;
        at = command->at + 1;
    }
    good = good && write_events(out, player->position - at);
    if (player->story.sim != NULL && good) {
        good = fprintf(out, "expect hash=%016" PRIx64 "\n", raft_sim_hash(player->story.sim)) > 0;
    }
    return good;
}

static bool write_events(FILE *out, uint64_t count)
{
    return count == 0 || fprintf(out, "run for %" PRIu64 " events\n", count) > 0;
}
