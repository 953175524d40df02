/* SPDX-License-Identifier: MIT */
#include "story/watchers.h"

#include "raft/known.h"

static void on_message(void *context, bool outgoing, const struct raft_message *message)
{
    struct raft_story_watcher *watcher = context;
    bool has_entries = message->type == RAFT_MESSAGE_APPEND && message->append.count > 0;

    /* A reply confirms entries only if it reaches the first one that the node was offered. */
    if (!outgoing) {
        if (has_entries) {
            watcher->offered = message->append.prev_index + 1;
        }
        return;
    }

    if (message->type == RAFT_MESSAGE_VOTE_REPLY && !message->vote_reply.pre) {
        watcher->answered = message->term;
    }

    /* hint_term is RAFT_UNREAD if a program's reply does not show its result. A vote reply has
     * this mark in the same place. */
    const struct raft_append_reply *reply = &message->append_reply;
    const bool happened[RAFT_STORY_EVENTS] = {
        [RAFT_STORY_CAMPAIGN] = message->type == RAFT_MESSAGE_VOTE && !message->vote.pre,
        [RAFT_STORY_PRE_VOTE] = message->type == RAFT_MESSAGE_VOTE && message->vote.pre,
        [RAFT_STORY_VOTE] = message->type == RAFT_MESSAGE_VOTE_REPLY &&
                            reply->hint_term != RAFT_UNREAD && message->vote_reply.granted &&
                            !message->vote_reply.pre,
        [RAFT_STORY_APPEND] = has_entries,
        [RAFT_STORY_SNAPSHOT] = message->type == RAFT_MESSAGE_SNAPSHOT,
        [RAFT_STORY_CONFIRM] = message->type == RAFT_MESSAGE_APPEND_REPLY &&
                               reply->hint_term != RAFT_UNREAD && reply->ok &&
                               watcher->offered != 0 && reply->index >= watcher->offered,
    };

    for (uint32_t event = 0; event < RAFT_STORY_EVENTS; event++) {
        watcher->seen |= (uint32_t)happened[event] << event;
    }
}

static void on_role(void *context, enum raft_role from, enum raft_role to, raft_term)
{
    struct raft_story_watcher *watcher = context;

    if (to == RAFT_ROLE_LEADER) {
        watcher->seen |= 1U << RAFT_STORY_LEAD;
    } else if (from == RAFT_ROLE_LEADER) {
        watcher->seen |= 1U << RAFT_STORY_RESIGN;
    }
}

static void on_committed(void *context, raft_index from, raft_index to)
{
    struct raft_story_watcher *watcher = context;
    bool leads = watcher->process->facts->role == RAFT_ROLE_LEADER;
    watcher->seen |= (uint32_t)(leads && to > from) << RAFT_STORY_COMMIT;
}

/* A story without elect=voters may need `until` to wait out its limit, as it did when it was found.
 */
static struct raft_node *find_messages(const struct raft_story *story, raft_id id)
{
    if (!story->moves_voters || story->guest == nullptr || story->guest->messages == nullptr) {
        return nullptr;
    }
    return story->guest->messages(story->guest->maker.context, id);
}

void raft_story_watch(struct raft_story *story, struct raft_story_watchers *watchers)
{
    for (raft_id id = 1; id <= story->options.nodes; id++) {
        const struct raft_sim_process *process = raft_sim_process(story->sim, id);
        struct raft_story_watcher *watcher = &watchers->list[id - 1];
        if (process->node == nullptr || watcher->life == process->lives) {
            continue;
        }

        *watcher = (struct raft_story_watcher){.observer = {watcher, .role = on_role,
                                                            .committed = on_committed,
                                                            .message = on_message},
                                               .process = process,
                                               .life = process->lives,
                                               .writes = process->file_writes};
        raft_node_observe(process->node, &watcher->observer);

        struct raft_node *messages = find_messages(story, id);
        if (messages != nullptr) {
            watcher->listener = watcher->observer;
            raft_node_observe(messages, &watcher->listener);
        }
    }
}

void raft_story_unwatch(struct raft_story *story, struct raft_story_watchers *watchers)
{
    for (raft_id id = 1; id <= story->options.nodes; id++) {
        struct raft_node *node = raft_sim_process(story->sim, id)->node;
        if (node != nullptr) {
            raft_node_unobserve(node, &watchers->list[id - 1].observer);
        }

        struct raft_node *messages = find_messages(story, id);
        if (messages != nullptr) {
            raft_node_unobserve(messages, &watchers->list[id - 1].listener);
        }
    }
}

raft_id raft_story_wait_for(struct raft_story *story, enum raft_story_event event, raft_id who,
                            raft_time duration)
{
    struct raft_story_watchers watchers = {.list = {{.life = 0}}};
    raft_time until = raft_sim_now(raft_story_world(story)) + duration;
    raft_id found = 0;

    do {
        for (raft_id id = 1; id <= story->options.nodes; id++) {
            bool is_wanted_node = who == 0 || who == id;
            if (is_wanted_node && raft_story_has_seen(&watchers, id, event)) {
                found = id;
            }
        }

        /* A node may start or restart during the wait. */
        raft_story_watch(story, &watchers);
    } while (found == 0 && raft_story_step(story, until));

    raft_story_unwatch(story, &watchers);
    return found;
}
