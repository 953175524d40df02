/* SPDX-License-Identifier: MIT */
/* Finds out whether the timing of a cluster reaches its servers, and whether they can take it. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/text.h"
#include "base/units.h"
#include "spec/command.h"
#include "spec/recipe_placeholders.h"

/* etcd checks these limits when it starts (embed/config.go). */
enum { ETCD_HEARTBEATS_MIN = 5, ETCD_TIMEOUT_MS_MAX = 50000 };
enum { ETCD_HEARTBEAT_MS = 100 }; /* its default */

static bool passes_word(const struct raft_spec *spec, enum raft_word word)
{
    return raft_spec_runs_servers(spec) && (raft_recipe_placeholder_is_in(spec->program, word) ||
                                            raft_recipe_placeholder_is_in(spec->recipe, word));
}

bool raft_recipe_takes_timing(const struct raft_spec *spec)
{
    return passes_word(spec, RAFT_WORD_ELECTION_TIMEOUT);
}

bool raft_recipe_takes_heartbeat(const struct raft_spec *spec)
{
    return passes_word(spec, RAFT_WORD_HEARTBEAT);
}

/* Returns the entries whose text has a word of the timing, as bits. */
static uint32_t find_timed(const struct raft_recipe_pairs *pairs)
{
    uint32_t timed = 0;
    for (uint32_t i = 0; i < pairs->count; i++) {
        if (raft_recipe_placeholder_is_in(pairs->list[i].text, RAFT_WORD_ELECTION_TIMEOUT) ||
            raft_recipe_placeholder_is_in(pairs->list[i].text, RAFT_WORD_HEARTBEAT)) {
            timed |= 1U << i;
        }
    }
    return timed;
}

bool raft_recipe_can_change_timing(const struct raft_spec *spec)
{
    struct raft_recipe *recipe = raft_recipe_takes_timing(spec) ? raft_recipe_peek(spec) : nullptr;
    bool can_change = recipe != nullptr && find_timed(&recipe->files) == 0;
    free(recipe);
    return can_change;
}

bool raft_recipe_is_timing_overridden(const struct raft_spec *spec)
{
    struct raft_recipe *recipe = raft_recipe_peek(spec);

    bool is_overridden = false;
    for (uint32_t i = 0; recipe != nullptr && i < spec->nodes_count; i++) {
        const struct raft_recipe_words words = {recipe, spec, .node = &spec->nodes[i]};
        is_overridden |= (find_timed(&recipe->env) & ~raft_recipe_select_variables(&words)) != 0;
    }

    free(recipe);
    return is_overridden;
}

/* Returns the milliseconds that etcd gets by a flag or its variable, from the user or the recipe.
 * 0 = the value is no number, as when a shell computes it. */
static uint64_t find_etcd_ms(const struct raft_recipe_words *words, const char *flag,
                             const char *variable, uint64_t default_ms)
{
    const struct raft_command_line command = raft_command_of(words->spec, words->node);
    const struct raft_recipe_pairs *env = &words->recipe->env;
    const char *inherited = getenv(variable);
    char value[RAFT_RECIPE_RULE_BYTES];
    const char *text = inherited != nullptr ? inherited : "";

    uint32_t selected = raft_recipe_select_variables(words);
    for (uint32_t i = 0; i < env->count; i++) {
        if ((selected >> i & 1) != 0 && strcmp(env->list[i].name, variable) == 0) {
            text = env->list[i].text;
        }
    }

    if (raft_command_read_flag(command.line, flag, value, sizeof value)) {
        text = value;
    } else if (strstr(command.line, flag) != nullptr) {
        return 0;
    }

    if (text[0] == 0) {
        return default_ms;
    }

    char *expanded = raft_recipe_text(words, text);
    char *end;
    uint64_t ms = strtoull(expanded, &end, 0);
    bool is_valid = *end == 0 && ms <= ETCD_TIMEOUT_MS_MAX;
    free(expanded);
    return is_valid ? ms : 0;
}

raft_time raft_recipe_node_timeout(const struct raft_recipe_words *words)
{
    if (!raft_recipe_takes_timing(words->spec) || !words->recipe->is_etcd) {
        return words->spec->election_timeout;
    }

    /* A recipe may also pass the cluster's timing in a file. */
    const struct raft_spec *spec = words->spec;
    bool gets_heartbeat = raft_recipe_takes_heartbeat(spec) && find_timed(&words->recipe->env) == 0;
    uint64_t timeout_ms = find_etcd_ms(words, "-election-timeout", "ETCD_ELECTION_TIMEOUT",
                                       spec->election_timeout / US_PER_MS);
    uint64_t heartbeat_ms =
        find_etcd_ms(words, "-heartbeat-interval", "ETCD_HEARTBEAT_INTERVAL",
                     gets_heartbeat ? spec->heartbeat_interval / US_PER_MS : ETCD_HEARTBEAT_MS);
    if (heartbeat_ms == 0 || timeout_ms < heartbeat_ms) {
        return spec->election_timeout;
    }
    return timeout_ms / heartbeat_ms * heartbeat_ms * US_PER_MS;
}

raft_time raft_recipe_election_timeout(const struct raft_spec *spec)
{
    struct raft_recipe *recipe = raft_recipe_takes_timing(spec) ? raft_recipe_peek(spec) : nullptr;

    raft_time shortest = spec->election_timeout;
    for (uint32_t i = 0; recipe != nullptr && i < spec->nodes_count; i++) {
        const struct raft_recipe_words words = {recipe, spec, &spec->nodes[i], .folder = ""};
        raft_time timeout = raft_recipe_node_timeout(&words);
        if (i == 0 || timeout < shortest) {
            shortest = timeout;
        }
    }

    free(recipe);
    return shortest;
}

enum raft_error raft_recipe_check_timing(const struct raft_spec *spec, char *message,
                                         size_t message_bytes)
{
    if (!raft_recipe_takes_timing(spec) || !raft_recipe_is_etcd(spec)) {
        return RAFT_OK;
    }

    uint64_t timeout_ms = spec->election_timeout / US_PER_MS;
    uint64_t heartbeat_ms = spec->heartbeat_interval / US_PER_MS;
    if (timeout_ms > ETCD_TIMEOUT_MS_MAX) {
        return raft_text_fail(message, message_bytes, RAFT_INVALID,
                              "etcd accepts an election timeout of at most %d ms, not %" PRIu64,
                              ETCD_TIMEOUT_MS_MAX, timeout_ms);
    }

    if (timeout_ms < ETCD_HEARTBEATS_MIN * heartbeat_ms) {
        return raft_text_fail(message, message_bytes, RAFT_INVALID,
                              "etcd requires an election timeout of at least %d heartbeats, but "
                              "the timeout is %" PRIu64 " ms and the heartbeat %" PRIu64 " ms",
                              ETCD_HEARTBEATS_MIN, timeout_ms, heartbeat_ms);
    }

    if (spec->election_timeout_max != 0 &&
        spec->election_timeout_max != 2 * spec->election_timeout) {
        return raft_text_fail(message, message_bytes, RAFT_INVALID,
                              "etcd always draws its timeouts from %" PRIu64 " to %" PRIu64
                              " ms; omit the end of the range",
                              timeout_ms, 2 * timeout_ms);
    }
    return RAFT_OK;
}
