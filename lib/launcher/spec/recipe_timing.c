/* SPDX-License-Identifier: MIT */
/* Finds out whether the timing of a cluster reaches its servers, and whether they can take it. */
#include <inttypes.h>
#include <stdlib.h>

#include "base/assert.h"
#include "base/text.h"
#include "base/units.h"
#include "spec/recipe_placeholders.h"

/* etcd checks these limits when it starts (embed/config.go). */
enum { ETCD_HEARTBEATS_MIN = 5, ETCD_TIMEOUT_MS_MAX = 50000 };

static bool passes_word(const struct raft_spec *spec, enum raft_word word)
{
    return raft_spec_kind(spec) == RAFT_KIND_SERVER &&
           (raft_recipe_placeholder_is_in(spec->program, word) ||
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
    char why[256];
    struct raft_recipe *recipe = raft_malloc(sizeof *recipe);
    bool can_change = raft_recipe_takes_timing(spec) &&
                      raft_recipe_read(spec, "recipe", recipe, why, sizeof why) == RAFT_OK &&
                      find_timed(&recipe->files) == 0;
    free(recipe);
    return can_change;
}

bool raft_recipe_is_timing_overridden(const struct raft_spec *spec)
{
    char why[256];
    struct raft_recipe *recipe = raft_malloc(sizeof *recipe);
    bool is_read = raft_recipe_read(spec, "recipe", recipe, why, sizeof why) == RAFT_OK;

    bool is_overridden = false;
    for (uint32_t i = 0; is_read && i < spec->nodes_count; i++) {
        const struct raft_recipe_words words = {recipe, spec, .node = &spec->nodes[i]};
        is_overridden |= (find_timed(&recipe->env) & ~raft_recipe_select_variables(&words)) != 0;
    }

    free(recipe);
    return is_overridden;
}

raft_time raft_recipe_election_timeout(const struct raft_spec *spec)
{
    uint64_t heartbeat_ms = spec->heartbeat_interval / US_PER_MS;
    if (!raft_recipe_takes_timing(spec) || !raft_recipe_is_etcd(spec) || heartbeat_ms == 0) {
        return spec->election_timeout;
    }

    /* The server may have another heartbeat than the cluster. */
    if (!raft_recipe_takes_heartbeat(spec) || raft_recipe_is_timing_overridden(spec)) {
        return spec->election_timeout;
    }

    uint64_t ticks = spec->election_timeout / US_PER_MS / heartbeat_ms;
    return ticks * heartbeat_ms * US_PER_MS;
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
