/* SPDX-License-Identifier: MIT */
/* Writes the rounds for a spreadsheet. A row has the fields of a round's JSON, and its settings. */
#include <string.h>

#include "failover/comparison.h"
#include "output/csv.h"

static const char *const of_rounds[] = {"name",          "round",         "outcome",
                                        "old_leader",    "new_leader",    "first_timeout_ms",
                                        "new_leader_ms", "next_write_ms", "command_outage_ms",
                                        "fault_ms",      "split_votes",   "seq"};

enum { OF_ROUNDS = sizeof of_rounds / sizeof of_rounds[0] };
enum { COLUMNS_MAX = OF_ROUNDS + FAILOVER_RESULTS_MAX * FAILOVER_SETTINGS_MAX };

/* The setting "--by" gets the column "by", which no spreadsheet takes for a formula. */
static const char *name_column(const char *setting)
{
    return setting + strspn(setting, "-");
}

static size_t list_columns(const struct failover_comparison *all, const char *columns[COLUMNS_MAX])
{
    size_t count = OF_ROUNDS;
    memcpy((void *)columns, (const void *)of_rounds, sizeof of_rounds);

    for (uint32_t i = 0; i < all->count; i++) {
        const struct raft_json *settings = all->results[i].settings;
        for (size_t k = 0; settings != nullptr && raft_json_key(settings, k) != nullptr; k++) {
            const char *name = name_column(raft_json_key(settings, k));
            size_t place = 0;
            while (place < count && strcmp(columns[place], name) != 0) {
                place++;
            }

            if (place == count && count < COLUMNS_MAX) {
                columns[count++] = name;
            }
        }
    }
    return count;
}

static struct raft_json *make_row(const struct failover_result *result, uint32_t index)
{
    const struct failover_round *round = &result->rounds[index];
    struct raft_json *row = raft_json_object();
    failover_json_add_round(row, round);
    raft_json_add_null(row, "leader"); /* That column belongs to --leader. */

    const struct raft_json *settings = result->settings;
    for (size_t k = 0; settings != nullptr && raft_json_key(settings, k) != nullptr; k++) {
        const char *key = raft_json_key(settings, k);
        raft_json_add_string(row, name_column(key), raft_json_string(settings, key, nullptr));
    }

    raft_json_add_string(row, "name", result->name);
    raft_json_add_count(row, "round", index + 1);
    raft_json_add_id(row, "old_leader", 'n', round->hit);
    raft_json_add_id(row, "new_leader", 'n', round->leader);
    return row;
}

void failover_write_csv(FILE *file, const struct failover_comparison *all)
{
    const char *columns[COLUMNS_MAX];
    size_t count = list_columns(all, columns);
    csv_write_header(file, columns, count);

    for (uint32_t i = 0; i < all->count; i++) {
        for (uint32_t k = 0; k < all->results[i].count; k++) {
            struct raft_json *row = make_row(&all->results[i], k);
            csv_write_row(file, columns, count, row);
            raft_json_free(&row);
        }
    }
}
