/* SPDX-License-Identifier: MIT */
/* The note is a list of hexadecimal numbers: the count of the rules, and then their fields. The
 * bandwidths and zeros follow after all rules, because the notes of older runs lack them. */
#include "shm/topology.h"

#include <inttypes.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/text.h"
#include "shm/notes.h"

static_assert(RAFT_TOPOLOGY_RULES_MAX * (2 * 17 + 2 + RAFT_LINK_QUALITY_COUNT * 9 + 3) + 32 <
                  RAFT_SHM_NOTE_BYTES,
              "the longest topology fits into its note");

bool raft_shm_topology_write(const struct raft_shm *shm, const struct raft_topology *topology)
{
    char text[RAFT_SHM_NOTE_BYTES];
    raft_text_format(text, sizeof text, "%" PRIx32, topology->count);

    for (uint32_t i = 0; i < topology->count; i++) {
        const struct raft_topology_rule *rule = &topology->rules[i];
        raft_text_append(text, sizeof text, " %" PRIx64 " %" PRIx64 " %d", rule->from, rule->to,
                         rule->both);
        for (uint32_t k = 0; k < RAFT_LINK_BANDWIDTH; k++) {
            raft_text_append(text, sizeof text, " %" PRIx32, rule->link.quality[k]);
        }
    }

    for (uint32_t i = 0; i < topology->count; i++) {
        const struct raft_topology_rule *rule = &topology->rules[i];
        raft_text_append(text, sizeof text, " %" PRIx32 " %" PRIx32,
                         rule->link.quality[RAFT_LINK_BANDWIDTH], rule->zeros);
    }

    return raft_shm_note_write(shm, RAFT_SHM_NOTE_TOPOLOGY, 0, text);
}

static uint64_t take_number(char **text)
{
    return strtoull(*text, text, 16);
}

void raft_shm_topology_read(const struct raft_shm *shm, struct raft_topology *topology)
{
    char text[RAFT_SHM_NOTE_BYTES];
    if (raft_shm_note_read(shm, RAFT_SHM_NOTE_TOPOLOGY, 0, text) == 0) {
        return;
    }

    char *at = text;
    uint64_t count = take_number(&at);
    topology->count = (uint32_t)MIN(count, RAFT_TOPOLOGY_RULES_MAX);

    for (uint32_t i = 0; i < topology->count; i++) {
        struct raft_topology_rule *rule = &topology->rules[i];
        rule->from = take_number(&at);
        rule->to = take_number(&at);
        rule->both = take_number(&at) != 0;
        for (uint32_t k = 0; k < RAFT_LINK_BANDWIDTH; k++) {
            rule->link.quality[k] = (uint32_t)take_number(&at);
        }
    }

    for (uint32_t i = 0; i < topology->count; i++) {
        topology->rules[i].link.quality[RAFT_LINK_BANDWIDTH] = (uint32_t)take_number(&at);
        topology->rules[i].zeros = (uint32_t)take_number(&at);
    }
}
