/* SPDX-License-Identifier: MIT
 *
 * A client is stored as a service record with a name and no id. Older programs take its slot for a
 * free one.
 */
#include "shm/clients.h"

#include <stdio.h>
#include <string.h>

#include "base/assert.h"
#include "shm/layout.h"

_Static_assert((int)RAFT_FAULT_CLIENT_NAME == (int)RAFT_SHM_NAME, "a name is copied whole");

void raft_shm_client_add(struct raft_shm *shm, uint32_t slot, const char *name)
{
    struct raft_shm_service record = {.exit_code = -1};
    (void)snprintf(record.name, sizeof record.name, "%s", name);
    raft_shm_service_write(shm, slot, &record);
}

void raft_shm_clients_read(const struct raft_shm *shm, struct raft_fault_clients *clients)
{
    memset(clients, 0, sizeof *clients);
    for (uint32_t slot = 0; slot < RAFT_NODES_MAX; slot++) {
        struct raft_shm_service record;
        if (raft_shm_service_read(shm, slot, &record) && record.id == 0 && record.name[0] != '\0') {
            clients->slots |= UINT64_C(1) << slot;
            memcpy(clients->names[slot], record.name, sizeof record.name);
        }
    }
}

void raft_shm_power_set(struct raft_shm *shm, uint32_t slot, bool has_power)
{
    ASSERT(shm->writable && slot < RAFT_NODES_MAX);
    if (has_power) {
        atomic_fetch_and(&shm->table->without_power, ~(UINT64_C(1) << slot));
    } else {
        atomic_fetch_or(&shm->table->without_power, UINT64_C(1) << slot);
    }
}

bool raft_shm_has_power(const struct raft_shm *shm, uint32_t slot)
{
    return (atomic_load(&shm->table->without_power) >> slot & 1) == 0;
}

void raft_shm_reset_announce(struct raft_shm *shm)
{
    ASSERT(shm->writable);
    atomic_store(&shm->table->reset_after, raft_shm_pair_epoch(&shm->table->faults.pair));
}

bool raft_shm_has_reset(const struct raft_shm *shm, uint64_t epoch)
{
    return epoch != 0 && atomic_load(&shm->table->reset_after) >= epoch;
}
