/* SPDX-License-Identifier: MIT
 *
 * Observes what the nodes of a story do, for the commands `until` and `elect`. This works for every
 * kind of node. Of a user's program it sees the writes to files, and what messages or probes show.
 */
#ifndef RAFT_STORY_WATCHERS_H
#define RAFT_STORY_WATCHERS_H

#include "story/story.h"

enum raft_story_event {
    RAFT_STORY_CAMPAIGN,
    RAFT_STORY_VOTE,
    RAFT_STORY_LEAD,
    RAFT_STORY_APPEND,
    RAFT_STORY_CONFIRM,
    RAFT_STORY_COMMIT,
    RAFT_STORY_SNAPSHOT,
    RAFT_STORY_RESIGN,
    RAFT_STORY_WRITE,    /* it writes a file */
    RAFT_STORY_PRE_VOTE, /* it asks for pre-votes */
    RAFT_STORY_EVENTS
};

/* Observes one node. */
struct raft_story_watcher {
    struct raft_node_observer observer;
    struct raft_node_observer
        listener; /* for the messages of a server whose probes show its role */
    const struct raft_sim_process *process;
    uint64_t life;      /* of the process that is observed; 0 = none */
    uint64_t writes;    /* its file_writes when the watch began */
    raft_index offered; /* the first entry of the last append with entries that it got; 0 = none */
    raft_term answered; /* the term of its last reply to a request for a real vote; 0 = none */
    uint32_t seen;      /* mask of enum raft_story_event */
};

/* A zeroed value observes no node yet. */
struct raft_story_watchers {
    struct raft_story_watcher list[RAFT_NODES_MAX]; /* by id - 1 */
};

/* Begins to observe each process that has started since the last call. */
void raft_story_watch(struct raft_story *story, struct raft_story_watchers *watchers);
/* Call it before the watchers go out of scope, because the nodes point to them. */
void raft_story_unwatch(struct raft_story *story, struct raft_story_watchers *watchers);

static inline bool raft_story_has_seen(const struct raft_story_watchers *watchers, raft_id id,
                                       enum raft_story_event event)
{
    const struct raft_story_watcher *watcher = &watchers->list[id - 1];
    if (event == RAFT_STORY_WRITE) {
        return watcher->process != nullptr && watcher->process->file_writes != watcher->writes;
    }
    return (watcher->seen >> event & 1) != 0;
}

/* Runs events until a node (who; 0 = any) has the event. Returns that node; 0 = timeout. */
raft_id raft_story_wait_for(struct raft_story *story, enum raft_story_event event, raft_id who,
                            raft_time duration);

#endif
