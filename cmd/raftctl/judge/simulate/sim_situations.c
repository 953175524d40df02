/* SPDX-License-Identifier: MIT
 *
 * Reports which planned situations (hunt/scenes.h) the runs of a search have reached.
 */
#include <inttypes.h>

#include "simulate/sim_search.h"

enum { RARE_SHARE = 5 }; /* A situation is rare if less than one of so many attempts reach it. */
enum { NAMED_MAX = 3 };  /* without -v */

static const struct {
    const char *key;
    const char *words;
} situations[] = {
#define X(name, key, words) {key, words},
    RAFT_HUNT_SITUATIONS(X)
#undef X
};

static bool is_counted(const struct sim_search *search, enum raft_hunt_situation situation)
{
    return search->is_search && raft_hunt_concerns(&search->plan, situation);
}

static bool is_rare(const struct sim_search *search, enum raft_hunt_situation situation)
{
    uint64_t reached = search->tally.reached[situation];
    return is_counted(search, situation) &&
           (reached == 0 || reached * RARE_SHARE < search->tally.planned[situation]);
}

static void print_situation(const struct sim_search *search, enum raft_hunt_situation situation)
{
    uint64_t planned = search->tally.planned[situation];
    if (planned == 0) {
        printf("%s (in no story)", situations[situation].words);
    } else {
        printf("%s (in %" PRIu64 " of %" PRIu64 " run%s)", situations[situation].words,
               search->tally.reached[situation], planned, raft_plural(planned));
    }
}

/* Those that have failed come first: more seeds would not help them. */
static void print_rare(const struct sim_search *search)
{
    uint32_t count = 0;
    for (unsigned pass = 0; pass < 2; pass++) {
        for (enum raft_hunt_situation i = 0; i < RAFT_HUNT_SITUATION_COUNT; i++) {
            bool has_failed = search->tally.planned[i] > 0;
            if (!is_rare(search, i) || has_failed != (pass == 0) || count++ >= NAMED_MAX) {
                continue;
            }

            (void)fputs(count == 1 ? " Never or rarely reached: " : "; ", stdout);
            print_situation(search, i);
        }
    }

    if (count > NAMED_MAX) {
        printf("; and %u more", count - NAMED_MAX);
    }
    puts(count > 0 ? "." : "");
}

void sim_print_situations(const struct sim_search *search)
{
    uint32_t counted = 0;
    uint32_t reached = 0;
    for (enum raft_hunt_situation i = 0; i < RAFT_HUNT_SITUATION_COUNT; i++) {
        if (is_counted(search, i)) {
            counted++;
            reached += search->tally.reached[i] > 0 ? 1 : 0;
        }
    }
    if (counted == 0) {
        return;
    }

    printf("Planned situations reached: %u of %u.", reached, counted);
    if (!search->call->verbose) {
        print_rare(search);
        return;
    }

    (void)putchar('\n');
    for (enum raft_hunt_situation i = 0; i < RAFT_HUNT_SITUATION_COUNT; i++) {
        if (is_counted(search, i)) {
            printf("  %s: ", is_rare(search, i) ? "never or rarely reached" : "reached");
            print_situation(search, i);
            (void)putchar('\n');
        }
    }
}

void sim_add_situations(const struct sim_search *search, struct raft_json *json)
{
    struct raft_json *list = raft_json_add_array(json, "situations");
    for (enum raft_hunt_situation i = 0; i < RAFT_HUNT_SITUATION_COUNT; i++) {
        if (!is_counted(search, i)) {
            continue;
        }

        struct raft_json *item = raft_json_add_object(list, nullptr);
        raft_json_add_string(item, "name", situations[i].key);
        raft_json_add_string(item, "title", situations[i].words);
        raft_json_add_count(item, "planned", search->tally.planned[i]);
        raft_json_add_count(item, "reached", search->tally.reached[i]);
        raft_json_add_bool(item, "rare", is_rare(search, i));
    }
}
