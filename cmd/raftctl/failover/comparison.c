/* SPDX-License-Identifier: MIT */
/* Finds the differences between results, in their times and in their settings. */
#include "failover/comparison.h"

#include <math.h>
#include <string.h>

static bool is_name_taken(const struct failover_comparison *all, uint32_t i)
{
    for (uint32_t k = 0; k < all->count; k++) {
        if (k != i && strcmp(all->results[i].name, all->results[k].name) == 0) {
            return true;
        }
    }
    return false;
}

/* It repeats, because a numbered name may be that of a result from a file. */
void failover_make_names_differ(struct failover_comparison *all)
{
    for (bool has_changed = true; has_changed;) {
        bool is_taken[FAILOVER_RESULTS_MAX] = {false};
        has_changed = false;
        for (uint32_t i = 0; i < all->count; i++) {
            is_taken[i] = is_name_taken(all, i);
        }
        for (uint32_t i = 0; i < all->count; i++) {
            char name[FAILOVER_NAME - sizeof " #8"];
            if (is_taken[i]) {
                raft_text_format(name, sizeof name, "%s", all->results[i].name);
                raft_text_format(all->results[i].name, FAILOVER_NAME, "%s #%u", name, i + 1);
                has_changed = true;
            }
        }
    }
}

uint32_t failover_count_showing(const struct failover_comparison *all, enum failover_phase phase)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < all->count; i++) {
        if (failover_figures(&all->results[i], phase).count > 0) {
            count++;
        }
    }
    return count;
}

enum failover_phase failover_compared_phase(const struct failover_comparison *all)
{
    uint32_t with_leader = failover_count_showing(all, FAILOVER_LEADER);
    uint32_t with_write = failover_count_showing(all, FAILOVER_WRITE);
    return with_leader > with_write ? FAILOVER_LEADER : FAILOVER_WRITE;
}

struct failover_difference failover_compare(const struct failover_comparison *all, uint32_t i)
{
    double ms[2][FAILOVER_ROUNDS_MAX];
    enum failover_phase phase = failover_compared_phase(all);
    struct failover_sample sample = failover_sort(&all->results[i], phase, ms[0]);
    struct failover_sample base = failover_sort(&all->results[i - 1], phase, ms[1]);
    return failover_difference(&sample, &base);
}

static bool is_same_in_all(const struct failover_result *results, uint32_t results_count,
                           const char *name, const char *value)
{
    for (uint32_t i = 0; i < results_count; i++) {
        const struct raft_json *settings = results[i].settings;
        if (settings != NULL && strcmp(raft_json_string(settings, name, ""), value) != 0) {
            return false;
        }
    }
    return true;
}

static bool is_listed(const char *const *names, uint32_t count, const char *name)
{
    for (uint32_t i = 0; i < count; i++) {
        if (strcmp(names[i], name) == 0) {
            return true;
        }
    }
    return false;
}

static uint32_t find_differing(const struct failover_result *results, uint32_t results_count,
                               const char *names[FAILOVER_SETTINGS_MAX])
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < results_count; i++) {
        const struct raft_json *settings = results[i].settings;
        for (size_t k = 0; settings != NULL && raft_json_key(settings, k) != NULL; k++) {
            const char *name = raft_json_key(settings, k);
            if (count < FAILOVER_SETTINGS_MAX && !is_listed(names, count, name) &&
                !is_same_in_all(results, results_count, name,
                                raft_json_string(settings, name, ""))) {
                names[count++] = name;
            }
        }
    }
    return count;
}

uint32_t failover_find_differing(const struct failover_comparison *all,
                                 const char *names[FAILOVER_SETTINGS_MAX])
{
    return find_differing(all->results, all->count, names);
}

/* A reader would otherwise attribute the difference to the one setting in the results' names. */
static void add_causes(const struct failover_result pair[2], char text[FAILOVER_TEXT])
{
    const char *names[FAILOVER_SETTINGS_MAX];
    uint32_t count = find_differing(pair, 2, names);
    if (count > 1) {
        raft_text_append(text, FAILOVER_TEXT, "; %u settings differ, and each may be the cause",
                         count);
    }
}

/* Describes a difference that was seen. Its size counts in the direction of the word. */
static void describe_seen(const char *word, const char *base, double ms,
                          struct failover_interval interval, char text[FAILOVER_TEXT])
{
    char size[FAILOVER_TEXT];
    char range[FAILOVER_TEXT];
    failover_interval_text(interval, range);
    if (interval.low < 0) {
        raft_text_format(text, FAILOVER_TEXT, "%s than %s (too many were over to say how much)",
                         word, base);
    } else if (isinf(interval.high)) {
        raft_text_format(text, FAILOVER_TEXT, "at least %s %s than %s",
                         failover_time_text(interval.low, size), word, base);
    } else if (isnan(ms)) {
        raft_text_format(text, FAILOVER_TEXT, "%s ms %s than %s", range, word, base);
    } else {
        raft_text_format(text, FAILOVER_TEXT, "%s %s than %s (%s)", failover_time_text(ms, size),
                         word, base, range);
    }
}

const char *failover_compare_text(const struct failover_comparison *all, uint32_t i,
                                  char text[FAILOVER_TEXT])
{
    const char *base = all->results[i - 1].name;
    struct failover_difference difference = failover_compare(all, i);
    struct failover_interval interval = difference.interval;
    char range[FAILOVER_TEXT] = "many were over";
    switch (difference.finding) {
    case FAILOVER_TOO_FEW:
        raft_text_format(text, FAILOVER_TEXT, "not compared with %s: each needs %d rounds", base,
                         FAILOVER_SAMPLE_MIN);
        break;
    case FAILOVER_NOT_SEEN:
        if (isfinite(interval.low) && isfinite(interval.high)) {
            failover_interval_text(interval, range);
            raft_text_append(range, sizeof range, " ms");
        }
        raft_text_format(text, FAILOVER_TEXT, "no difference from %s was seen (%s)", base, range);
        break;
    case FAILOVER_SOONER:
        describe_seen("sooner", base, fabs(difference.ms),
                      (struct failover_interval){0 - interval.high, 0 - interval.low}, text);
        add_causes(&all->results[i - 1], text);
        break;
    case FAILOVER_LATER:
        describe_seen("later", base, difference.ms, interval, text);
        add_causes(&all->results[i - 1], text);
        break;
    }
    return text;
}
