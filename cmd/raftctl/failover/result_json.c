/* SPDX-License-Identifier: MIT */
/* Writes a result as JSON, and reads it again for --compare. JSON has null for both NAN and
 * INFINITY, so a round that was over lists the phases that it has not reached. */
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "base/input.h"
#include "failover/result.h"

#define SCHEMA "raftctl.bench_failover/1"

enum { FILE_BYTES_MAX = 2 << 20, TIME_MS_MAX = INT32_MAX };

static const struct {
    const char *name;
    const char *time;
} keys[FAILOVER_PHASES] = {{"first_timeout", "first_timeout_ms"},
                           {"new_leader", "new_leader_ms"},
                           {"next_write", "next_write_ms"}};

static void add_round(struct raft_json *json, const struct failover_round *round)
{
    raft_json_add_count(json, "seq", round->seq);
    raft_json_add_id(json, "hit", 'n', round->hit);
    raft_json_add_id(json, "leader", 'n', round->leader);
    raft_json_add_known(json, "split_votes", round->split_votes >= 0, round->split_votes);
    raft_json_add_bool(json, "over", round->is_over);
    struct raft_json *unreached = raft_json_add_array(json, "not_reached");
    for (uint32_t i = 0; i < FAILOVER_PHASES; i++) {
        raft_json_add_number(json, keys[i].time, round->ms[i]);
        if (isinf(round->ms[i])) {
            raft_json_add_string(unreached, NULL, keys[i].name);
        }
    }
}

struct raft_json *failover_json(const struct failover_result *result)
{
    struct raft_json *json = new_object(SCHEMA, result->name);
    raft_json_add_string(json, "setting", result->setting);
    raft_json_add_string(json, "by", result->by);
    raft_json_add_count(json, "timeout_ms", result->timeout_ms);
    for (enum failover_phase phase = 0; phase < FAILOVER_PHASES; phase++) {
        struct raft_json *figures = raft_json_add_object(json, keys[phase].time);
        for (enum failover_figure i = 0; i < FAILOVER_FIGURES; i++) {
            raft_json_add_number(figures, failover_figure_names[i],
                                 failover_figure(result, phase, i));
        }
    }
    struct raft_json *writes = raft_json_add_object(json, "writes");
    raft_json_add_count(writes, "acknowledged", result->acknowledged);
    raft_json_add_count(writes, "checked", result->checked);
    raft_json_add_known(writes, "lost", result->checked > 0, (int64_t)result->lost);
    struct raft_json *rounds = raft_json_add_array(json, "rounds");
    for (uint32_t i = 0; i < result->count; i++) {
        add_round(raft_json_add_object(rounds, NULL), &result->rounds[i]);
    }
    return json;
}

static bool read_time(const struct raft_json *round, enum failover_phase phase, double *ms)
{
    const struct raft_json *value = raft_json_get(round, keys[phase].time);
    const struct raft_json *unreached = raft_json_get(round, "not_reached");
    enum raft_json_kind kind = raft_json_kind(value);
    if (kind == RAFT_JSON_INTEGER || kind == RAFT_JSON_NUMBER) {
        char *text = raft_json_text(value);
        *ms = strtod(text, NULL);
        free(text);
        return *ms >= 0 && *ms <= TIME_MS_MAX;
    }
    *ms = NAN;
    for (size_t i = 0; i < raft_json_count(unreached); i++) {
        const char *name = raft_json_string_at(unreached, i);
        if (name != NULL && strcmp(name, keys[phase].name) == 0) {
            *ms = INFINITY;
        }
    }
    return kind == RAFT_JSON_NULL;
}

static void read_text(const struct raft_json *json, const char *key, char *text, size_t bytes)
{
    const char *value = raft_json_string(json, key, "");
    raft_text_escape((struct raft_span){value, strlen(value)}, text, bytes);
}

static bool read_result(const struct raft_json *json, struct failover_result *result)
{
    const struct raft_json *rounds = raft_json_get(json, "rounds");
    const struct raft_json *writes = raft_json_get(json, "writes");
    bool is_valid = strcmp(raft_json_string(json, "schema", ""), SCHEMA) == 0 &&
                    raft_json_kind(rounds) == RAFT_JSON_ARRAY &&
                    raft_json_count(rounds) <= FAILOVER_ROUNDS_MAX;
    read_text(json, "setting", result->setting, sizeof result->setting);
    read_text(json, "by", result->by, sizeof result->by);
    result->timeout_ms = (uint64_t)raft_json_integer(json, "timeout_ms", 0);
    result->acknowledged = (uint64_t)raft_json_integer(writes, "acknowledged", 0);
    result->checked = (uint64_t)raft_json_integer(writes, "checked", 0);
    result->lost = (uint64_t)raft_json_integer(writes, "lost", 0);
    for (result->count = 0; is_valid && result->count < raft_json_count(rounds); result->count++) {
        const struct raft_json *from = raft_json_at(rounds, result->count);
        struct failover_round *round = &result->rounds[result->count];
        round->is_over = raft_json_bool(from, "over", false);
        round->split_votes = raft_json_integer(from, "split_votes", -1);
        for (enum failover_phase phase = 0; phase < FAILOVER_PHASES; phase++) {
            is_valid &= read_time(from, phase, &round->ms[phase]);
        }
    }
    return is_valid;
}

void failover_read(const struct call *call, const char *path, struct failover_result *result)
{
    char message[PATH_MAX + 256] = "";
    char *text = NULL;
    size_t bytes = 0;
    struct raft_json *json = NULL;
    if (raft_input_read(path, FILE_BYTES_MAX, &text, &bytes, message, sizeof message) != RAFT_OK) {
        fatal(call, EXIT_USAGE, "--compare: %s", message);
    }
    bool is_read = raft_json_parse(text, bytes, &json, message, sizeof message) == RAFT_OK &&
                   read_result(json, result);
    raft_json_free(&json);
    free(text);
    if (!is_read) {
        fatal(call, EXIT_USAGE,
              "--compare: %s is not the output of raftctl bench failover --json%s%s", path,
              message[0] != 0 ? ": " : "", message);
    }
    const char *name = strrchr(path, '/') != NULL ? strrchr(path, '/') + 1 : path;
    const char *dot = strrchr(name, '.');
    size_t name_bytes =
        dot != NULL && strcmp(dot, ".json") == 0 ? (size_t)(dot - name) : strlen(name);
    raft_text_escape((struct raft_span){name, name_bytes}, result->name, sizeof result->name);
}
