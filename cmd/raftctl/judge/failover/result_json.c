/* SPDX-License-Identifier: MIT */
/* Writes a result as JSON, and reads it again for --compare. JSON has null for both NAN and
 * INFINITY, so a round that was over lists the phases that it has not reached. */
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "base/input.h"
#include "failover/grid.h"
#include "spec/stored.h"
#include "json/large.h"

#define SCHEMA        "raftctl.bench_failover/1"
#define SCHEMA_OF_ALL "raftctl.bench_failover_comparison/1"

constexpr int ROUND_BYTES_MAX = 1024; /* leaves room for the indentation that jq adds */
constexpr int FILE_BYTES_MAX = FAILOVER_RESULTS_MAX * FAILOVER_ROUNDS_MAX * ROUND_BYTES_MAX;
constexpr int TIME_MS_MAX = INT32_MAX;

static const struct {
    const char *name;
    const char *time;
} keys[FAILOVER_PHASES] = {{"first_timeout", "first_timeout_ms"},
                           {"new_leader", "new_leader_ms"},
                           {"next_write", "next_write_ms"},
                           {"command_outage", "command_outage_ms"}};

static const char *const methods[FAILOVER_METHODS] = {[FAILOVER_FROM_ROLE] = "role",
                                                      [FAILOVER_FROM_VOTE] = "deciding_vote"};

/* "" becomes null. */
static void add_text(struct raft_json *json, const char *key, const char *text)
{
    raft_json_add_string(json, key, text[0] != 0 ? text : nullptr);
}

void failover_json_add_round(struct raft_json *json, const struct failover_round *round)
{
    raft_json_add_count(json, "seq", round->seq);
    raft_json_add_id(json, "hit", 'n', round->hit);
    raft_json_add_id(json, "leader", 'n', round->leader);
    raft_json_add_known(json, "split_votes", round->split_votes >= 0, round->split_votes);
    raft_json_add_string(json, "outcome", failover_outcome_names[round->outcome]);
    raft_json_add_bool(json, "over", round->outcome == FAILOVER_OVER);
    raft_json_add_bool(json, "writes_went_on", round->has_kept_writing);
    raft_json_add_number(json, "fault_ms", round->fault_ms);

    struct raft_json *unreached = raft_json_add_array(json, "not_reached");
    for (uint32_t i = 0; i < FAILOVER_PHASES; i++) {
        raft_json_add_number(json, keys[i].time, round->ms[i]);
        if (isinf(round->ms[i])) {
            raft_json_add_string(unreached, nullptr, keys[i].name);
        }
    }
}

/* Returns a copy with printable names and only texts; nullptr if `from` is no object. */
static struct raft_json *copy_settings(const struct raft_json *from)
{
    if (raft_json_kind(from) != RAFT_JSON_OBJECT) {
        return nullptr;
    }

    struct raft_json *settings = raft_json_object();
    for (size_t i = 0; i < FAILOVER_SETTINGS_MAX && raft_json_key(from, i) != nullptr; i++) {
        const char *key = raft_json_key(from, i);
        char name[FAILOVER_NAME];
        raft_text_escape((struct raft_span){key, strlen(key)}, name, sizeof name);
        raft_json_add_string(settings, name, raft_json_string(from, key, "?"));
    }
    return settings;
}

static void add_varied(struct raft_json *json, const struct failover_varied *varied)
{
    for (uint32_t i = 0; i < varied->count; i++) {
        raft_json_add_string(json, varied->list[i].field, varied->list[i].value);
    }
}

static void add_interval(struct raft_json *json, const char *key, struct failover_interval interval)
{
    struct raft_json *ends = raft_json_add_array(json, key);
    raft_json_add_number(ends, nullptr, interval.low);
    raft_json_add_number(ends, nullptr, interval.high);
}

static void add_figures(struct raft_json *json, struct failover_figures figures)
{
    raft_json_add_number(json, "median", figures.median);
    raft_json_add_number(json, "p90", figures.p90);
    raft_json_add_number(json, "worst", figures.worst);
    raft_json_add_count(json, "rounds", figures.count);
    add_interval(json, "median_interval", figures.interval);
}

static struct raft_json *render_result(const struct failover_result *result)
{
    struct raft_json *json = new_object(SCHEMA, result->cluster);
    raft_json_add_string(json, "name", result->name);
    add_text(json, "field", result->field);
    add_varied(raft_json_add_object(json, "varied"), &result->varied);
    add_text(json, "began", result->began);
    if (result->settings != nullptr) {
        raft_json_add(json, "settings", copy_settings(result->settings));
    } else {
        raft_json_add_null(json, "settings");
    }
    raft_json_add_string(json, "setting", result->setting);
    add_text(json, "server", result->server);
    raft_json_add_string(json, "by", result->by);
    raft_json_add_string(json, "leader_counts_from", methods[result->method]);

    struct raft_json *clients = raft_json_add_object(json, "clients");
    add_text(clients, keys[FAILOVER_WRITE].name, result->acknowledged > 0 ? "raftctl" : "");
    add_text(clients, keys[FAILOVER_OUTAGE].name, result->command);

    struct raft_json *runs = raft_json_add_object(json, "command_runs");
    bool has_command = result->command[0] != 0;
    raft_json_add_number(runs, "normal_ms", has_command ? result->runs.normal_ms : NAN);
    raft_json_add_known(runs, "failed_before", has_command, (int64_t)result->runs.failed_before);
    raft_json_add_known(runs, "failed_after", has_command, (int64_t)result->runs.failed_after);

    raft_json_add_count(json, "timeout_ms", result->timeout_ms);
    raft_json_add_count(json, "keep_fault_ms", result->keep_ms);
    for (enum failover_phase phase = 0; phase < FAILOVER_PHASES; phase++) {
        add_figures(raft_json_add_object(json, keys[phase].time), failover_figures(result, phase));
    }

    struct raft_json *writes = raft_json_add_object(json, "writes");
    raft_json_add_count(writes, "acknowledged", result->acknowledged);
    raft_json_add_count(writes, "checked", result->checked);
    raft_json_add_known(writes, "lost", result->checked > 0, (int64_t)result->lost);

    struct raft_json *rounds = raft_json_add_array(json, "rounds");
    for (uint32_t i = 0; i < result->count; i++) {
        failover_json_add_round(raft_json_add_object(rounds, nullptr), &result->rounds[i]);
    }
    return json;
}

static void add_comparison(struct raft_json *list, const struct failover_comparison *all,
                           struct failover_pair pair)
{
    static const char *const findings[] = {[FAILOVER_TOO_FEW] = "too_few_rounds",
                                           [FAILOVER_NOT_SEEN] = "no_difference_seen",
                                           [FAILOVER_SOONER] = "sooner",
                                           [FAILOVER_LATER] = "later"};
    struct failover_difference difference = failover_compare(all, pair);
    struct raft_json *one = raft_json_add_object(list, nullptr);
    raft_json_add_string(one, "name", all->results[pair.index].name);
    raft_json_add_string(one, "base", all->results[pair.base].name);
    raft_json_add_string(one, "phase", keys[failover_compared_phase(all)].name);
    raft_json_add_string(one, "finding", findings[difference.finding]);
    raft_json_add_number(one, "difference_ms", difference.ms);
    add_interval(one, "interval_ms", difference.interval);
    raft_json_add_count(one, "corrected_for", pair.tests);
}

static void add_effects(struct raft_json *list, const struct failover_comparison *all)
{
    const struct failover_grid grid = failover_grid_of(all);
    for (const struct failover_effect *effect = grid.effects; effect < grid.effects + grid.count;
         effect++) {
        struct raft_json *one = raft_json_add_object(list, nullptr);
        raft_json_add_string(one, "field", effect->field);
        raft_json_add_bool_or_null(one, "difference_seen", effect->tested > 0,
                                   effect->differing > 0);

        struct raft_json *comparisons = raft_json_add_array(one, "comparisons");
        for (uint32_t i = 0; i < effect->count; i++) {
            add_comparison(comparisons, all, effect->pairs[i]);
        }
    }
}

static void add_comparisons(struct raft_json *json, const struct failover_comparison *all)
{
    const char *names[FAILOVER_SETTINGS_MAX];
    uint32_t count = failover_find_differing(all, names);
    struct raft_json *differing = raft_json_add_array(json, "differing_settings");
    for (uint32_t i = 0; i < count; i++) {
        raft_json_add_string(differing, nullptr, names[i]);
    }

    struct raft_json *with_previous = raft_json_add_array(json, "comparisons");
    struct raft_json *with_first = raft_json_add_array(json, "comparisons_with_first");
    for (uint32_t i = 1; i < all->count; i++) {
        add_comparison(with_previous, all, failover_with_previous(i));
        add_comparison(with_first, all, failover_with_first(all, i));
    }
}

struct raft_json *failover_json_of_first(const struct failover_comparison *all)
{
    struct raft_json *json = render_result(&all->results[0]);
    add_comparisons(json, all);
    return json;
}

struct raft_json *failover_json_of_all(const struct failover_comparison *all)
{
    struct raft_json *json = new_object(SCHEMA_OF_ALL, nullptr);
    add_text(json, "field", all->field);
    add_effects(raft_json_add_array(json, "effects"), all);
    add_comparisons(json, all);
    struct raft_json *results = raft_json_add_array(json, "results");
    for (uint32_t i = 0; i < all->count; i++) {
        raft_json_add(results, nullptr, render_result(&all->results[i]));
    }
    return json;
}

/* Returns NAN if it is no number. */
static double read_number(const struct raft_json *value)
{
    enum raft_json_kind kind = raft_json_kind(value);
    if (kind != RAFT_JSON_INTEGER && kind != RAFT_JSON_NUMBER) {
        return NAN;
    }

    char *text = raft_json_text(value);
    double number = strtod(text, nullptr);
    free(text);
    return number;
}

static bool read_time(const struct raft_json *round, enum failover_phase phase, double *ms)
{
    const struct raft_json *value = raft_json_get(round, keys[phase].time);
    const struct raft_json *unreached = raft_json_get(round, "not_reached");
    *ms = read_number(value);
    if (!isnan(*ms)) {
        return *ms >= 0 && *ms <= TIME_MS_MAX;
    }

    for (size_t i = 0; i < raft_json_count(unreached); i++) {
        const char *name = raft_json_string_at(unreached, i);
        if (name != nullptr && strcmp(name, keys[phase].name) == 0) {
            *ms = INFINITY;
        }
    }

    /* Results of older versions have no field for the outage of a command. */
    return raft_json_kind(value) == RAFT_JSON_NULL ||
           (value == nullptr && phase == FAILOVER_OUTAGE);
}

static void read_text(const struct raft_json *json, const char *key, char *text, size_t bytes)
{
    const char *value = raft_json_string(json, key, "");
    raft_text_escape((struct raft_span){value, strlen(value)}, text, bytes);
}

static void read_varied(const struct raft_json *json, struct failover_varied *varied)
{
    if (raft_json_kind(json) != RAFT_JSON_OBJECT) {
        return;
    }

    for (size_t i = 0; i < FAILOVER_FIELDS_MAX && raft_json_key(json, i) != nullptr; i++) {
        const char *key = raft_json_key(json, i);
        struct failover_value *one = &varied->list[varied->count++];
        raft_text_escape((struct raft_span){key, strlen(key)}, one->field, sizeof one->field);
        read_text(json, key, one->value, sizeof one->value);
    }
}

static enum failover_outcome read_outcome(const struct raft_json *round)
{
    const char *name = raft_json_string(round, "outcome", "");
    for (enum failover_outcome outcome = 0; outcome < FAILOVER_OUTCOMES_COUNT; outcome++) {
        if (strcmp(name, failover_outcome_names[outcome]) == 0) {
            return outcome;
        }
    }

    /* A result of version 0.12 has no such field. */
    return raft_json_bool(round, "over", false) ? FAILOVER_OVER : FAILOVER_FAILED_OVER;
}

static bool read_result(const struct raft_json *json, struct failover_result *result)
{
    const struct raft_json *rounds = raft_json_get(json, "rounds");
    const struct raft_json *writes = raft_json_get(json, "writes");
    bool is_valid = strcmp(raft_json_string(json, "schema", ""), SCHEMA) == 0 &&
                    raft_json_kind(rounds) == RAFT_JSON_ARRAY &&
                    raft_json_count(rounds) <= FAILOVER_ROUNDS_MAX;

    read_text(json, "name", result->name, sizeof result->name);
    read_varied(raft_json_get(json, "varied"), &result->varied);
    read_text(json, "cluster", result->cluster, sizeof result->cluster);
    read_text(json, "began", result->began, sizeof result->began);
    result->settings = copy_settings(raft_json_get(json, "settings"));
    read_text(json, "setting", result->setting, sizeof result->setting);
    read_text(json, "server", result->server, sizeof result->server);
    read_text(json, "by", result->by, sizeof result->by);
    read_text(raft_json_get(json, "clients"), keys[FAILOVER_OUTAGE].name, result->command,
              sizeof result->command);

    const struct raft_json *runs = raft_json_get(json, "command_runs");
    result->runs.normal_ms = read_number(raft_json_get(runs, "normal_ms"));
    result->runs.failed_before = (uint64_t)raft_json_integer(runs, "failed_before", 0);
    result->runs.failed_after = (uint64_t)raft_json_integer(runs, "failed_after", 0);

    for (enum failover_method method = FAILOVER_FROM_ROLE; method < FAILOVER_METHODS; method++) {
        if (strcmp(raft_json_string(json, "leader_counts_from", ""), methods[method]) == 0) {
            result->method = method;
        }
    }

    result->timeout_ms = (uint64_t)raft_json_integer(json, "timeout_ms", 0);
    result->keep_ms = (uint64_t)raft_json_integer(json, "keep_fault_ms", 0);
    is_valid &= result->timeout_ms <= UINT32_MAX && result->keep_ms <= result->timeout_ms;

    result->acknowledged = (uint64_t)raft_json_integer(writes, "acknowledged", 0);
    result->checked = (uint64_t)raft_json_integer(writes, "checked", 0);
    result->lost = (uint64_t)raft_json_integer(writes, "lost", 0);

    for (result->count = 0; is_valid && result->count < raft_json_count(rounds); result->count++) {
        const struct raft_json *from = raft_json_at(rounds, result->count);
        struct failover_round *round = &result->rounds[result->count];
        round->outcome = read_outcome(from);
        round->has_kept_writing = raft_json_bool(from, "writes_went_on", false);
        round->seq = (uint64_t)raft_json_integer(from, "seq", 0);
        round->hit = raft_text_node(raft_json_string(from, "hit", ""));
        round->leader = raft_text_node(raft_json_string(from, "leader", ""));
        round->split_votes = raft_json_integer(from, "split_votes", -1);
        round->fault_ms = read_number(raft_json_get(from, "fault_ms"));
        is_valid &=
            isnan(round->fault_ms) || (round->fault_ms >= 0 && round->fault_ms <= UINT32_MAX);
        for (enum failover_phase phase = 0; phase < FAILOVER_PHASES; phase++) {
            is_valid &= read_time(from, phase, &round->ms[phase]);
        }
    }
    return is_valid;
}

static struct failover_result *add_result(const struct call *call, struct failover_comparison *all)
{
    if (all->count == FAILOVER_RESULTS_MAX) {
        fatal(call, EXIT_USAGE, "--compare: at most %d results are supported",
              FAILOVER_RESULTS_MAX);
    }
    return &all->results[all->count++];
}

/* Writes a path without ".json". A long one loses its first folders. */
static void shorten_path(const char *path, char *text, size_t room)
{
    const char *dot = strrchr(path, '.');
    const char *end = dot != nullptr && strcmp(dot, ".json") == 0 ? dot : path + strlen(path);
    while ((size_t)(end - path) >= room && strchr(path, '/') != nullptr) {
        path = strchr(path, '/') + 1;
    }
    raft_text_escape((struct raft_span){path, (size_t)(end - path)}, text, room);
}

static bool read_results(const struct call *call, const char *path, const struct raft_json *json,
                         struct failover_comparison *all)
{
    if (strcmp(raft_json_string(json, "schema", ""), SCHEMA_OF_ALL) != 0) {
        struct failover_result *result = add_result(call, all);
        const char *slash = strrchr(path, '/');
        bool is_valid = read_result(json, result);
        shorten_path(slash != nullptr ? slash + 1 : path, result->name, sizeof result->name);
        shorten_path(path, result->long_name, sizeof result->long_name);
        return is_valid;
    }

    const struct raft_json *results = raft_json_get(json, "results");
    char file[FAILOVER_NAME / 2];
    shorten_path(path, file, sizeof file);
    if (all->count == 0) {
        read_text(json, "field", all->field, sizeof all->field);
    }

    for (size_t i = 0; i < raft_json_count(results); i++) {
        const struct raft_json *one = raft_json_at(results, i);
        struct failover_result *result = add_result(call, all);
        if (!read_result(one, result)) {
            return false;
        }
        /* Version 0.5 names the field only for the whole file. */
        read_text(raft_json_get(one, "field") != nullptr ? one : json, "field", result->field,
                  sizeof result->field);
        raft_text_format(result->long_name, FAILOVER_NAME, "%s in %s", result->name, file);
    }
    return raft_json_count(results) > 0;
}

void failover_read(const struct call *call, const char *path, struct failover_comparison *all)
{
    char message[PATH_MAX + 256] = "";
    char *text = nullptr;
    size_t bytes = 0;
    struct raft_json *json = nullptr;
    if (raft_input_read(path, FILE_BYTES_MAX, &text, &bytes, message, sizeof message) != RAFT_OK) {
        fatal(call, EXIT_USAGE, "--compare: %s", message);
    }

    bool is_json = raft_json_parse_large(text, bytes, &json, message, sizeof message) == RAFT_OK;
    const char *schema = is_json ? raft_json_string(json, "schema", "") : "";
    if (raft_stored_is_newer(schema, SCHEMA) || raft_stored_is_newer(schema, SCHEMA_OF_ALL)) {
        fatal(call, EXIT_USAGE,
              "--compare: %s has the format %s, which is newer than this version reads", path,
              schema);
    }

    bool is_read = is_json && read_results(call, path, json, all);
    raft_json_free(&json);
    free(text);
    if (!is_read) {
        fatal(call, EXIT_USAGE,
              "--compare: %s is not the output of raftctl bench failover --json%s%s", path,
              message[0] != 0 ? ": " : "", message);
    }
}
