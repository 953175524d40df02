/* SPDX-License-Identifier: MIT
 *
 * Runs a simulated cluster forward until a condition holds (`step --until`), or until no message is
 * in flight (`step --all`).
 */

#include <stdio.h>

#include "control/exits.h"
#include "simulate/sim_line.h"
#include "story/view.h"
#include "view/condition.h"

struct search {
    struct raft_player *player;
    struct raft_condition *condition;
    struct raft_shm_cursor cursor;
    struct raft_view view;
};

void sim_view_read(struct raft_player *player, struct raft_view *view)
{
    uint64_t unused_life;
    struct raft_sim *sim = raft_player_world(player);
    raft_view_read(raft_player_table(player, &unused_life), view);

    if (sim != nullptr) {
        raft_story_correct_view(sim, view);
    }
}

/* Gives the condition the new events and the present view. Returns whether it holds. */
static bool check_condition(void *context)
{
    struct search *search = context;
    uint64_t unused_life;
    struct raft_shm_event event;
    const struct raft_shm *shm = raft_player_table(search->player, &unused_life);
    while (raft_shm_event_next(shm, &search->cursor, &event)) {
        raft_condition_event(search->condition, &event);
    }

    sim_view_read(search->player, &search->view);
    return raft_condition_holds(search->condition, &search->view);
}

int sim_until(struct raft_player *player, const char *condition, char *message,
              size_t message_bytes)
{
    static struct search search; /* large */
    search = (struct search){.player = player, .cursor = {.next = 1}};
    sim_view_read(player, &search.view);

    enum raft_error error = raft_condition_parse(1, &condition, search.view.seq, &search.condition,
                                                 message, message_bytes);
    if (error == RAFT_OK) {
        error = raft_condition_check(search.condition, &search.view, message, message_bytes);
    }

    int code = error == RAFT_OK ? EXIT_DONE : EXIT_USAGE;
    if (error == RAFT_OK && !check_condition(&search) &&
        !raft_player_find(player, check_condition, &search)) {
        code = EXIT_FALSE;
        (void)snprintf(message, message_bytes,
                       "the condition does not become true within the next minute of virtual time");
    }

    /* After a success, message is a warning that the condition names a missing node, or empty. */
    if (code == EXIT_DONE &&
        !raft_condition_lacks_node(search.condition, &search.view, message, message_bytes)) {
        message[0] = '\0';
    }

    raft_condition_free(&search.condition);
    return code;
}

/* True if no message is in flight. Held ones do not count: they come last, at UINT64_MAX. */
static bool is_quiet(void *context)
{
    struct raft_sim_flight next;
    const struct raft_sim *sim = raft_player_world(context);
    return sim != nullptr && (raft_sim_flights(sim, &next, 1) == 0 || next.at == UINT64_MAX);
}

bool sim_until_quiet(struct raft_player *player)
{
    return is_quiet(player) || raft_player_find(player, is_quiet, player);
}
