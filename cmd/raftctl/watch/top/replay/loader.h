/* SPDX-License-Identifier: MIT
 *
 * Reads the recorded messages from the status table, and gives the model its replays.
 *
 * An election is read shortly after its win. If messages are still on their way then, it is read
 * again a few times. One that was won before the dashboard opened does not play by itself. In a
 * frozen cluster nothing plays by itself, and an election is read before it is won.
 *
 * A write or a repair is watched from the key that causes it, and that key ends older replays. A
 * change of members plays once it is complete, whoever has asked for it. A
 * new election interrupts any replay, and the others wait for the end of the one that is on the
 * screen.
 */
#ifndef RAFTCTL_TOP_LOADER_H
#define RAFTCTL_TOP_LOADER_H

#include "narrator/write.h"
#include "timeline/election_flows.h"
#include "top/source.h"

/* What a key has caused. */
struct top_watch {
    struct raft_watch records; /* closed = nothing is watched */
    char line[TOP_COMMAND_BYTES];
    bool has_ended; /* that command line */
    uint64_t since; /* raft_shm_wall() of its start or its end, or of the last read in a freeze */
    raft_time since_time; /* the same on the cluster's clock */
    bool is_overdue;      /* the write has not ended in time, and was replayed as it was */
    struct raft_write_reply reply;
    struct raft_runs *logs; /* owned: before a repair, by slot */
};

/* All 0 before the first read. */
struct top_loader {
    bool has_looked; /* the elections that are seen from now on are new */
    bool was_frozen;
    bool must_play[RAFT_SCRIPT_KINDS];
    struct raft_timeline_election election; /* that the script is about */
    uint64_t won;                           /* of the win that was seen last; 0 = none */
    uint64_t activity;                      /* of a frozen cluster, at the last read */
    uint32_t reads;                         /* of that election */
    uint64_t read_at; /* raft_shm_wall() from which the next read is due; 0 = there is none */
    uint64_t members; /* number of the last moment that was looked at for a change of members */
    struct top_watch write;
    struct top_watch repair;
};

/* Call it after the model has got the new events and logs. */
void top_loader_read(struct top_loader *loader, const struct raft_shm *shm,
                     struct top_model *model);

enum top_loaded { TOP_LOADED_NOTHING, TOP_LOADED_PART, TOP_LOADED_ALL };

/* Replaces a script by that of an election, unless the rings have lost some of its messages. PART:
 * a later read may find more. `state` has the nodes to draw; nullptr = the present. Calls in a row
 * share `past`. */
enum top_loaded top_loader_narrate(const struct raft_shm *shm, const struct top_model *model,
                                   const struct raft_moment_state *state,
                                   const struct raft_timeline_election *election,
                                   struct raft_past_flows *past, struct raft_script *script);

bool top_loader_is_due(const struct top_loader *loader, const struct raft_shm *shm);

/* Begins to watch the write or the repair that a command line will cause. */
void top_loader_watch(struct top_loader *loader, const struct raft_paths *paths,
                      struct top_model *model, enum raft_script_kind kind, const char *line);
void top_loader_note_end(struct top_loader *loader, const struct top_outcome *outcome);

/* Ends all that belongs to the present run of the cluster. */
void top_loader_forget(struct top_loader *loader);

#endif
