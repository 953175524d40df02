/* SPDX-License-Identifier: MIT
 *
 * Reads the messages of each new election from the status table, and gives the model its replay.
 *
 * The election is read shortly after its win. If messages are still on their way then, it is read
 * again a few times. An election that was won before the dashboard opened does not play by itself.
 */
#ifndef RAFTCTL_TOP_LOADER_H
#define RAFTCTL_TOP_LOADER_H

#include "top/model.h"

/* All 0 before the first read. */
struct top_loader {
    bool has_looked;  /* the elections that are seen from now on are new */
    bool must_play;   /* the next script plays by itself */
    uint64_t won;     /* real time of the win that was seen last; 0 = none */
    uint32_t reads;   /* of that election */
    uint64_t read_at; /* raft_shm_wall() from which the next read is due; 0 = there is none */
};

/* Call it after the model has got the new events. */
void top_loader_read(struct top_loader *loader, const struct raft_shm *shm,
                     struct top_model *model);

bool top_loader_is_due(const struct top_loader *loader, const struct raft_shm *shm);

#endif
