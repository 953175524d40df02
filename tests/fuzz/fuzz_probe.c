/* SPDX-License-Identifier: MIT
 *
 * Feeds each line to two probes of a server, as an answer and as a line of its log. A leader must
 * be a node of the cluster, and a node that leads must name itself.
 */
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include "base/assert.h"
#include "probe/status.h"
#include "raft/known.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t bytes);

static const struct raft_recipe recipe = {
    .probes_count = 2,
    .probes = {
        {RAFT_RECIPE_FILE,
         .rules = {"became (\\w+)|is (\\w+)", "term (\\S+)", [RAFT_RECIPE_VOTERS] = "vote (\\S*)"}},
        {RAFT_RECIPE_HTTP, .rules = {".a.0", ".term", ".leader", ".commit", "(.*)=", ".a"}}}};
static const struct raft_spec spec = {.nodes_count = 2,
                                      .nodes = {{.id = 1}, {.id = 2, .server = {"a", {80}}}}};

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t bytes)
{
    struct raft_probe_reading reading = {&recipe, &spec, .id = 1};
    struct raft_node_status status;
    char why[512];
    for (uint32_t i = 0; i < recipe.probes_count; i++) {
        bool is_made =
            raft_probe_rules_init(&reading.sources[i].rules, &recipe.probes[i], why, sizeof why);
        ASSERT(is_made);
    }
    for (size_t at = 0, length = 0; at < bytes; at += length + 1) {
        const uint8_t *end = memchr(data + at, '\n', bytes - at);
        length = end != nullptr ? (size_t)(end - data) - at : bytes - at;
        struct raft_probe_text text = {.bytes = {data + at, length}};
        (void)raft_probe_take(&reading, 0, &text);
        (void)raft_probe_take(&reading, 1, &text);
        raft_json_free(&text.json);
        raft_probe_conclude(&reading, &status);
        ASSERT(status.core.leader <= 2 && status.core.term <= INT64_MAX);
        ASSERT(status.core.role != RAFT_ROLE_LEADER || status.core.leader == 1);
        ASSERT(reading.sources[0].voters.nodes.count <= 2 &&
               reading.sources[1].voters.nodes.count <= 2);
        ASSERT(status.core.term == 0 || (status.unknown & RAFT_KNOWN_TERM) == 0);
    }
    for (uint32_t i = 0; i < recipe.probes_count; i++) {
        raft_probe_rules_finish(&reading.sources[i].rules);
    }
    return 0;
}
