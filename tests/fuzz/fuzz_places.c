/* SPDX-License-Identifier: MIT
 *
 * Reads payloads of CONFIG entries with the places and folders of members, writes what was
 * understood, and reads it again. Both readings must be equal.
 */
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "node/metadata.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t bytes);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t bytes)
{
    static struct raft_member_place places[RAFT_NODES_MAX];
    static uint8_t payloads[2][RAFT_CONFIG_PAYLOAD_MAX];
    struct raft_span payload = {data, bytes};
    struct raft_config config;
    struct raft_voter_folders named;
    size_t sizes[2] = {0, 0};
    if (!raft_config_decode(data, bytes, &config)) {
        return 0;
    }
    uint32_t count = raft_metadata_read_endpoints(raft_config_notes(payload), places);
    for (int i = 0; i < 2; i++) {
        raft_metadata_read_folders(raft_config_notes(payload), &named);
        sizes[i] = raft_config_encode(&config, payloads[i]);
        sizes[i] += raft_metadata_write(&config, raft_config_notes(payload), nullptr, &named,
                                        payloads[i] + sizes[i]);
        payload = (struct raft_span){payloads[i], sizes[i]};
        ASSERT(sizes[i] <= sizeof payloads[i] &&
               raft_config_decode(payloads[i], sizes[i], &config));
        ASSERT(raft_metadata_read_endpoints(raft_config_notes(payload), places) == count);
    }
    ASSERT(sizes[0] == sizes[1] && memcmp(payloads[0], payloads[1], sizes[0]) == 0);
    return 0;
}
