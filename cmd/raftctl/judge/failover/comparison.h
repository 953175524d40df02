/* SPDX-License-Identifier: MIT
 *
 * The results that one `raftctl bench failover` shows, and what differs between them.
 *
 * Each result is compared with the one before it and with the first. Only one phase is compared:
 * every further test would be another chance to take noise for a difference. The results of
 * several --vary are compared as grid.h describes.
 */
#ifndef RAFTCTL_FAILOVER_COMPARISON_H
#define RAFTCTL_FAILOVER_COMPARISON_H

#include "failover/result.h"

enum { FAILOVER_RESULTS_MAX = 16, FAILOVER_SETTINGS_MAX = 64 };

struct failover_comparison {
    char field[FAILOVER_NAME]; /* of --vary, with commas between several; "" = none */
    uint32_t count;
    struct failover_result results[FAILOVER_RESULTS_MAX];
};

/* Gives results that have the same name their long names, and then numbers: "3 #1", "3 #2". */
void failover_make_names_differ(struct failover_comparison *all);

/* Returns the number of results that have times for a phase. */
uint32_t failover_count_showing(const struct failover_comparison *all, enum failover_phase phase);

/* Returns the phase from the new leader on that most results show; among equals the last. */
enum failover_phase failover_compared_phase(const struct failover_comparison *all);

/* A result and the one that it is compared with, as indexes. */
struct failover_pair {
    uint32_t index;
    uint32_t base;
    uint32_t tests; /* that are corrected together */
};

static inline struct failover_pair failover_with_previous(uint32_t index)
{
    return (struct failover_pair){.index = index, .base = index - 1, .tests = 1};
}

static inline struct failover_pair failover_with_first(const struct failover_comparison *all,
                                                       uint32_t index)
{
    return (struct failover_pair){.index = index, .base = 0, .tests = all->count - 1};
}

/* Returns the first result whose comparison with the previous one is shown. With more than two
 * results, the second one is shown among the comparisons with the first, and not twice. */
static inline uint32_t failover_first_with_previous(const struct failover_comparison *all)
{
    return all->count > 2 ? 2 : 1;
}

/* The text is "31 ms sooner than nodes=3 (12 to 52)". */
struct failover_difference failover_compare(const struct failover_comparison *all,
                                            struct failover_pair pair);
const char *failover_compare_text(const struct failover_comparison *all, struct failover_pair pair,
                                  char text[FAILOVER_TEXT]);

/* Whether result i may count a leader from its first append, and another one from its vote. */
bool failover_may_be_late(const struct failover_comparison *all, uint32_t i);
#define FAILOVER_MAY_BE_LATE                                                                       \
    "it was timed by version 0.5: if its roles came from messages, a leader counts only from "     \
    "its first append, up to a heartbeat after the deciding vote"

/* Lists the names of the settings that differ, and returns their number. Results without a list of
 * settings are left out. */
uint32_t failover_find_differing(const struct failover_comparison *all,
                                 const char *names[FAILOVER_SETTINGS_MAX]);

/* -- table.c -- */

void failover_print(const struct call *call, const struct failover_comparison *all);

/* -- result_csv.c -- */

/* Writes one row for each round of each result, with the settings of that result. */
void failover_write_csv(FILE *file, const struct failover_comparison *all);

/* -- result_json.c -- */

/* Return the first result, or all of them. Both have the comparisons. */
struct raft_json *failover_json_of_first(const struct failover_comparison *all);
struct raft_json *failover_json_of_all(const struct failover_comparison *all);

void failover_json_add_round(struct raft_json *json, const struct failover_round *round);

/* Adds the results of a file with either JSON. An error is fatal. */
void failover_read(const struct call *call, const char *path, struct failover_comparison *all);

#endif
