/* SPDX-License-Identifier: MIT
 * Checks at the start that the node has not lost data. A vote or an acknowledgement is a promise to
 * another node, and a leader's commit is one to the clients. The status table keeps the newest
 * promise (term, vote, entry) when a process ends, and the log that the next process loads must
 * contain it.
 */
#include <stdio.h>

#include "server/internal.h"
#include "shm/cause.h"

/* A leader sends no acknowledgements, but it counts its own disk for a commit. That is its promise,
 * written before a client gets a result. The commit index may be ahead of this disk, and the term
 * of a leader is always on it. */
void raft_server_promise_commit(void *context, raft_index, raft_index to)
{
    struct raft_server_publisher *publisher = context;
    struct raft_node_status status;

    /* Only a leader of our own Raft makes this promise. No later process reads a private table. */
    if (publisher->record.role != RAFT_ROLE_LEADER || !raft_is_native(publisher->record.unknown) ||
        publisher->has_no_readers) {
        return;
    }

    raft_node_status(publisher->node, &status);
    if (status.core.role == RAFT_ROLE_LEADER) {
        publisher->observer.promise(publisher, status.core.term, 0,
                                    to < status.core.durable ? to : status.core.durable);
    }
}

/* Is this node the only voter? Then no leader can send it what its disk has lost. */
static bool is_only_voter(const struct raft_status *status)
{
    const uint32_t voter = RAFT_MEMBER_VOTER | RAFT_MEMBER_OLD_VOTER;
    return raft_config_count(&status->config, voter) == 1 &&
           (raft_config_flags(&status->config, status->id) & voter) != 0;
}

/* An only voter begins an election at its start, so its term and vote are not the loaded ones. */
static bool has_begun_election(const struct raft_node_status *status)
{
    return status->core.substate == RAFT_SUBSTATE_VOTING && raft_is_native(status->unknown);
}

static raft_term find_loaded_term(const struct raft_node_status *status)
{
    return has_begun_election(status) ? status->core.term - 1 : status->core.term;
}

static bool keeps_promises(const struct raft_node_status *status,
                           const struct raft_shm_node *promised)
{
    /* A third-party server is only polled, so its stored state is not known. */
    if ((status->unknown & RAFT_SHM_POLLED) != 0) {
        return true;
    }

    /* In a later term the node may have voted again, and a leader may have cut its log. */
    raft_term term = find_loaded_term(status);
    if (term != promised->promised_term) {
        return term > promised->promised_term;
    }

    /* A node that forgets its vote could elect a second leader in this term. */
    if (promised->promised_vote != 0 && status->core.vote != promised->promised_vote &&
        !has_begun_election(status)) {
        return false;
    }

    /* Entries that the disk has lost will come from the leader. */
    return status->core.last >= promised->promised_index ||
           status->core.lost.index >= promised->promised_index;
}

enum raft_error raft_server_publish_check(struct raft_server_publisher *publisher, char *message,
                                          size_t message_bytes)
{
    struct raft_shm_node *promised = &publisher->record;
    struct raft_node_status status;
    raft_node_status(publisher->node, &status);

    if (status.core.lost.index != 0 && is_only_voter(&status.core)) {
        (void)snprintf(message, message_bytes,
                       "the disk of n%u has lost the entries %llu to %llu, and no other voter can "
                       "send them",
                       promised->id, (unsigned long long)status.core.last + 1,
                       (unsigned long long)status.core.lost.index);
        return RAFT_CORRUPT;
    }

    if (status.core.term == 0 && raft_node_is_unregistered(publisher->node)) {
        promised->promised_term = 0; /* The data folder is new; it has promised nothing. */
        promised->promised_vote = 0;
        promised->promised_index = 0;
    }

    if (keeps_promises(&status, promised)) {
        return RAFT_OK;
    }

    (void)snprintf(message, message_bytes,
                   "n%u has forgotten what it promised (term %llu, entry %llu; it finds term %llu, "
                   "entry %llu): its data was lost or replaced",
                   promised->id, (unsigned long long)promised->promised_term,
                   (unsigned long long)promised->promised_index,
                   (unsigned long long)find_loaded_term(&status),
                   (unsigned long long)status.core.last);
    return RAFT_CORRUPT;
}
