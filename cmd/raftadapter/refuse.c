/* SPDX-License-Identifier: MIT
 *
 * What node/node.h offers and a node with a program of its own does not have: a log and an app of
 * ours, timers that we know, and changes by hand. raftctl refuses the commands that need them
 * before they come here.
 */
#include <string.h>

#include "adapter.h"
#include "node/change.h"
#include "node/partner.h"
#include "node/wait.h"

void raft_node_resume(struct raft_node *node)
{
    (void)node;
}

void raft_node_ignore_differences(struct raft_node *node)
{
    (void)node;
}

void raft_node_recall_loss(struct raft_node *node, raft_index lost)
{
    (void)node;
    (void)lost;
}

void raft_node_recall_difference(struct raft_node *node, raft_index differs)
{
    (void)node;
    (void)differs;
}

void raft_node_abandon(struct raft_node *node)
{
    (void)node;
}

bool raft_node_is_removed(const struct raft_node *node)
{
    (void)node;
    return false;
}

struct raft_node_wait raft_node_wait(struct raft_node *node)
{
    (void)node;
    return (struct raft_node_wait){RAFT_WAIT_NOTHING, 0};
}

bool raft_node_is_stranger(const struct raft_node *node)
{
    (void)node;
    return false;
}

/* Only the program knows whether it keeps up, and a probe must not add an entry to its log. */
void raft_node_probe(struct raft_node *node, raft_node_done done, void *context)
{
    (void)node;
    done(context, RAFT_REPLY_OK, 0, (struct raft_span){NULL, 0});
}

bool raft_node_is_behind(const struct raft_node *node)
{
    (void)node;
    return false;
}

void raft_node_gather(struct raft_node *node)
{
    (void)node;
}

void raft_node_release(struct raft_node *node)
{
    (void)node;
}

void raft_node_work(struct raft_node *node)
{
    (void)node;
}

bool raft_node_is_busy(const struct raft_node *node)
{
    (void)node;
    return false;
}

void raft_node_timers(const struct raft_node *node, struct raft_timers *timers)
{
    (void)node;
    memset(timers, 0, sizeof *timers);
    for (int i = 0; i < RAFT_TIMER_COUNT; i++) {
        timers->at[i] = UINT64_MAX;
    }
}

void raft_node_pause_timers(struct raft_node *node, uint32_t paused)
{
    (void)node;
    (void)paused;
}

/* The log of the server stays empty, so none of its outcomes is for the node. */
void raft_node_persisted(struct raft_node *node, uint64_t seq)
{
    (void)node;
    (void)seq;
}

void raft_node_entries(struct raft_node *node, uint64_t token, enum raft_error error,
                       const struct raft_entry *entries, uint32_t count)
{
    (void)node;
    (void)token;
    (void)error;
    (void)entries;
    (void)count;
}

void raft_node_stored(struct raft_node *node, enum raft_error error)
{
    (void)node;
    (void)error;
}

void raft_node_image(struct raft_node *node, uint64_t token, enum raft_error error,
                     struct raft_span data)
{
    (void)node;
    (void)token;
    (void)error;
    (void)data;
}

void raft_node_space(struct raft_node *node, bool gone)
{
    (void)node;
    (void)gone;
}

void raft_node_campaign(struct raft_node *node)
{
    (void)node;
}

enum raft_refusal raft_node_transfer(struct raft_node *node, raft_id to, raft_id *chosen)
{
    (void)node;
    (void)to;
    (void)chosen;
    return RAFT_REFUSAL_NOT_LEADER;
}

const char *raft_node_edit(struct raft_node *node, const struct raft_edit *edit)
{
    (void)node;
    (void)edit;
    return "its state is in the user's own program";
}

enum raft_refusal raft_node_request_change(struct raft_node *node,
                                           const struct raft_change_request *request,
                                           raft_index *index)
{
    (void)node;
    (void)request;
    (void)index;
    return RAFT_REFUSAL_NOT_LEADER;
}

raft_id raft_node_find_old(const struct raft_node *node, const struct raft_config *target)
{
    (void)node;
    (void)target;
    return 0;
}

uint32_t raft_node_places(const struct raft_node *node,
                          struct raft_member_place places[RAFT_NODES_MAX])
{
    (void)node;
    (void)places;
    return 0;
}

enum raft_error raft_node_snapshot(struct raft_node *node, uint32_t keep, raft_index *index)
{
    (void)node;
    (void)keep;
    (void)index;
    return RAFT_BUSY;
}

void raft_node_submit(struct raft_node *node, struct raft_span command, raft_node_done done,
                      void *context)
{
    requests_submit(node, command, done, context);
}

void raft_node_submit_as(struct raft_node *node, const struct raft_session_name *name,
                         struct raft_span command, raft_node_done done, void *context)
{
    (void)name;
    requests_submit(node, command, done, context);
}

void raft_node_query(struct raft_node *node, struct raft_span command, raft_node_done done,
                     void *context)
{
    requests_submit(node, command, done, context);
}
