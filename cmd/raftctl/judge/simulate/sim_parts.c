/* SPDX-License-Identifier: MIT */
/* Divides a story at its comments, and moves a player from one to the next. */
#include "simulate/sim_parts.h"

#include <string.h>
#include <sys/param.h>

#include "base/text.h"

enum { FLIGHTS_MAX = 256 };

static const char moment_sign[] = "# >";

/* The signs at its end, such as "[to n1: x=1]", draw clients on the page of the course. */
static void copy_sentence(const char *comment, char sentence[RAFT_PLAYER_TEXT])
{
    const char *text = comment + strspn(comment, "#> ");
    const char *signs = strstr(text, " [");
    size_t length = signs != nullptr ? (size_t)(signs - text) : strlen(text);
    raft_text_format(sentence, RAFT_PLAYER_TEXT, "%.*s", (int)length, text);
}

void sim_parts_init(struct sim_parts *parts, struct raft_player *player)
{
    *parts = (struct sim_parts){.player = player};
    uint64_t end = raft_player_rewind(player);
    struct sim_part *open = nullptr; /* It lasts until the next comment. */

    while (raft_player_position(player) < end && raft_player_next(player)) {
        const char *command = raft_player_last_command(player);
        bool is_comment = command != nullptr && command[0] == '#';
        if (is_comment && parts->count < SIM_PARTS_MAX) {
            struct sim_part *part = &parts->list[parts->count++];
            part->end = raft_player_position(player);
            copy_sentence(command, part->sentence);
            open = raft_text_starts_with(command, moment_sign) ? nullptr : part;
        } else if (open != nullptr) {
            open->end = raft_player_position(player);
        }
    }

    raft_player_begin(player);
    if (parts->count > 0 && !sim_parts_is_playing(parts)) {
        sim_parts_show(parts, 0);
    }
}

void sim_parts_show(struct sim_parts *parts, uint32_t part)
{
    parts->present = part;
    (void)raft_player_go(parts->player, parts->list[part].end); /* It was reached before. */
}

void sim_parts_begin_next(struct sim_parts *parts)
{
    sim_parts_show(parts, parts->present);
    if (parts->present + 1 < parts->count) {
        parts->present++;
    }
}

bool sim_parts_is_playing(const struct sim_parts *parts)
{
    return raft_player_position(parts->player) < parts->list[parts->present].end;
}

/* Returns the highest number of the messages that are shown; 0 = there is none. */
static uint64_t find_newest_message(struct raft_player *player)
{
    static struct raft_sim_flight flights[FLIGHTS_MAX];
    const struct raft_sim *sim = raft_player_world(player);
    uint32_t count = sim != nullptr ? raft_sim_flights(sim, flights, FLIGHTS_MAX) : 0;

    uint64_t newest = 0;
    for (uint32_t i = 0; i < MIN(count, FLIGHTS_MAX); i++) {
        if (sim_parts_shows(&flights[i])) {
            newest = MAX(newest, flights[i].number);
        }
    }
    return newest;
}

void sim_parts_play_beat(struct sim_parts *parts)
{
    struct raft_player *player = parts->player;
    uint64_t shown = find_newest_message(player);

    while (sim_parts_is_playing(parts) && raft_player_next(player)) {
        /* Messages that are sent at the same time appear together. */
        bool is_instant_over = raft_player_next_time(player) > raft_player_time(player);
        if (is_instant_over && find_newest_message(player) > shown) {
            return;
        }
    }
}

bool sim_parts_shows(const struct raft_sim_flight *flight)
{
    const struct raft_message *message = &flight->raft;
    if (flight->at == UINT64_MAX) {
        return false;
    }
    if (message->type == RAFT_MESSAGE_APPEND) {
        return message->append.count > 0;
    }
    if (message->type == RAFT_MESSAGE_APPEND_REPLY) {
        return !message->append_reply.ok;
    }
    return message->type == RAFT_MESSAGE_VOTE || message->type == RAFT_MESSAGE_VOTE_REPLY ||
           message->type == RAFT_MESSAGE_SNAPSHOT;
}
