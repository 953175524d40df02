/* SPDX-License-Identifier: MIT */
/* Finds the differences between results, in their times and in their settings. */
#include "failover/comparison.h"

#include <math.h>
#include <string.h>

/* Returns the results that share their name with another one, as bits. */
static uint32_t find_taken_names(const struct failover_comparison *all)
{
    uint32_t taken = 0;
    for (uint32_t i = 0; i < all->count; i++) {
        for (uint32_t k = 0; k < i; k++) {
            if (strcmp(all->results[i].name, all->results[k].name) == 0) {
                taken |= 1U << i | 1U << k;
            }
        }
    }
    return taken;
}

/* Numbers are added in a loop, because a new name may be that of another result. */
void failover_make_names_differ(struct failover_comparison *all)
{
    uint32_t taken = find_taken_names(all);
    for (uint32_t i = 0; i < all->count; i++) {
        if ((taken & 1U << i) != 0 && all->results[i].long_name[0] != 0) {
            memcpy(all->results[i].name, all->results[i].long_name, FAILOVER_NAME);
        }
    }

    while ((taken = find_taken_names(all)) != 0) {
        for (uint32_t i = 0; i < all->count; i++) {
            char name[FAILOVER_NAME - sizeof " #16"];
            if ((taken & 1U << i) != 0) {
                raft_text_format(name, sizeof name, "%s", all->results[i].name);
                raft_text_format(all->results[i].name, FAILOVER_NAME, "%s #%u", name, i + 1);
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
    enum failover_phase best = FAILOVER_WRITE;
    if (failover_count_showing(all, FAILOVER_LEADER) > failover_count_showing(all, best)) {
        best = FAILOVER_LEADER;
    }

    uint32_t with_outage = failover_count_showing(all, FAILOVER_OUTAGE);
    if (with_outage > 0 && with_outage >= failover_count_showing(all, best)) {
        best = FAILOVER_OUTAGE;
    }
    return best;
}

struct failover_difference failover_compare(const struct failover_comparison *all,
                                            struct failover_pair pair)
{
    double ms[2][FAILOVER_ROUNDS_MAX];
    enum failover_phase phase = failover_compared_phase(all);
    struct failover_sample sample = failover_sort(&all->results[pair.index], phase, ms[0]);
    struct failover_sample base = failover_sort(&all->results[pair.base], phase, ms[1]);
    return failover_difference(&sample, &base, pair.tests);
}

/* A result of version 0.5 does not tell where its roles came from. It cannot be late if it ran
 * built-in nodes, which report their roles. */
bool failover_may_be_late(const struct failover_comparison *all, uint32_t i)
{
    const struct failover_result *old = &all->results[i];
    bool has_own_nodes = strcmp(raft_json_string(old->settings, "program", ""), "raftctl") == 0;
    if (old->method != FAILOVER_UNTOLD || has_own_nodes) {
        return false;
    }

    for (uint32_t k = 0; k < all->count; k++) {
        if (all->results[k].method == FAILOVER_FROM_VOTE) {
            return true;
        }
    }
    return false;
}

/* `chosen` has a bit for each result that counts. */
static bool is_same_in_all(const struct failover_comparison *all, uint32_t chosen, const char *name,
                           const char *value)
{
    for (uint32_t i = 0; i < all->count; i++) {
        const struct raft_json *settings = all->results[i].settings;
        if ((chosen & 1U << i) != 0 && settings != nullptr &&
            strcmp(raft_json_string(settings, name, ""), value) != 0) {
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

static uint32_t find_differing(const struct failover_comparison *all, uint32_t chosen,
                               const char *names[FAILOVER_SETTINGS_MAX])
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < all->count; i++) {
        const struct raft_json *settings =
            (chosen & 1U << i) != 0 ? all->results[i].settings : nullptr;
        for (size_t k = 0; settings != nullptr && raft_json_key(settings, k) != nullptr; k++) {
            const char *name = raft_json_key(settings, k);
            if (count < FAILOVER_SETTINGS_MAX && !is_listed(names, count, name) &&
                !is_same_in_all(all, chosen, name, raft_json_string(settings, name, ""))) {
                names[count++] = name;
            }
        }
    }
    return count;
}

uint32_t failover_find_differing(const struct failover_comparison *all,
                                 const char *names[FAILOVER_SETTINGS_MAX])
{
    return find_differing(all, UINT32_MAX, names);
}

/* Says so if several settings differ. A reader would otherwise attribute the difference to the one
 * setting in the results' names. */
static void add_causes(const struct failover_comparison *all, struct failover_pair pair,
                       char text[FAILOVER_TEXT])
{
    const char *names[FAILOVER_SETTINGS_MAX];
    uint32_t count = find_differing(all, 1U << pair.index | 1U << pair.base, names);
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

/* `words` are those for less and for more time. */
static void append_end(double ms, const char *const words[2], char text[FAILOVER_TEXT])
{
    char size[FAILOVER_TEXT];
    append(text, FAILOVER_TEXT, "%s %s", failover_time_text(fabs(ms), size),
           ms < 0 ? words[0] : words[1]);
}

const char *failover_compare_text(const struct failover_comparison *all, struct failover_pair pair,
                                  char text[FAILOVER_TEXT])
{
    static const char *const of_moments[] = {"sooner", "later"};
    static const char *const of_outages[] = {"shorter", "longer"};
    const char *const *words =
        failover_compared_phase(all) == FAILOVER_OUTAGE ? of_outages : of_moments;
    char base[FAILOVER_TEXT];
    struct failover_difference difference = failover_compare(all, pair);
    struct failover_interval interval = difference.interval;
    failover_label(&all->results[pair.base], base);

    switch (difference.finding) {
    case FAILOVER_TOO_FEW:
        raft_text_format(text, FAILOVER_TEXT, "not compared with %s: each needs %u rounds", base,
                         failover_rounds_needed(pair.tests));
        break;
    case FAILOVER_NOT_SEEN:
        raft_text_format(text, FAILOVER_TEXT, "no difference from %s was seen (", base);
        if (isfinite(interval.low) && isfinite(interval.high)) {
            append_end(interval.low, words, text);
            append(text, FAILOVER_TEXT, " to ");
            append_end(interval.high, words, text);
        } else {
            append(text, FAILOVER_TEXT, "many were over");
        }
        append(text, FAILOVER_TEXT, ")");
        break;
    case FAILOVER_SOONER:
        /* A positive difference means "later", so the interval is mirrored here. */
        describe_seen(words[0], base, fabs(difference.ms),
                      (struct failover_interval){0 - interval.high, 0 - interval.low}, text);
        add_causes(all, pair, text);
        break;
    case FAILOVER_LATER:
        describe_seen(words[1], base, difference.ms, interval, text);
        add_causes(all, pair, text);
        break;
    }
    return text;
}
