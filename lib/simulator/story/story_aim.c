/* SPDX-License-Identifier: MIT
 *
 * The commands of a story that react to what the nodes do:
 *
 *     until   runs until a node does something, such as voting; `sender` then names that node
 *     elect   tries to make a node the leader: cuts it off with its voters, and moves its `clock`
 *
 * They act by playing other commands of the story (raft_story_do). They work for every kind of
 * node, also for a user's program (the "guest"), because they only observe it. story->why is empty
 * until the story has failed.
 */
#include <inttypes.h>
#include <stdarg.h>
#include <string.h>

#include "base/text.h"
#include "raft/known.h"
#include "story/story.h"

enum {
    UNTIL_TIMEOUTS = 3,   /* the default of within= */
    CLOCK_JUMPS_MAX = 20, /* elect gives up after so many */
    QUICK_JUMPS = 8,      /* after more jumps, elect waits longer: pre-voters must time out first */
};

enum event { CAMPAIGN, VOTE, LEAD, APPEND, CONFIRM, COMMIT, SNAPSHOT, EVENTS };

static const char *const event_names[EVENTS] = {"campaign", "vote",   "lead",    "append",
                                                "confirm",  "commit", "snapshot"};

/* Observes one node during one wait. */
struct watcher {
    struct raft_node_observer observer;
    const struct raft_sim_process *process;
    uint64_t life;      /* of the process that is observed; 0 = none */
    raft_index offered; /* the first entry of the last append with entries that it got; 0 = none */
    uint32_t seen;      /* mask of enum event */
};

static raft_id wait_for(struct raft_story *story, enum event event, raft_id who,
                        raft_time duration);

raft_time raft_story_round_trip(const struct raft_story *story)
{
    /* The 1 keeps the time above 0 in a world without delays. */
    return 3 * (story->options.delay_max + story->options.disk_max) + 1;
}

/* "until vote within=1s" */
bool raft_story_until(struct raft_story *story)
{
    raft_time within = UNTIL_TIMEOUTS * story->options.election_timeout;

    enum event event = CAMPAIGN;
    while (event < EVENTS && strcmp(story->words[1], event_names[event]) != 0) {
        event++;
    }
    if (event == EVENTS) {
        return raft_story_fail(story,
                               "until expects campaign, vote, lead, append, confirm, commit or "
                               "snapshot, not %s; to wait for a condition, use \"run until\"",
                               story->words[1]);
    }

    if (!raft_story_duration_option(story, "within", &within)) {
        return false;
    }

    /* `sender` stores the node, so that later commands can name it. */
    raft_id sender = wait_for(story, event, 0, within);
    return story->why[0] == '\0' && (sender == 0 || raft_story_do(story, "sender n%u", sender));
}

bool raft_story_sender(struct raft_story *story)
{
    return raft_story_node(story, story->words[1], &story->sender);
}

/* "clock n1 +150ms" */
bool raft_story_clock(struct raft_story *story)
{
    struct raft_sim *sim = raft_story_world(story);
    raft_story_set set;
    raft_time jump;

    /* These options belong to the command of the same name, which is for real clusters. */
    if (story->words_count > 3 || strchr(story->words[2], '=') != NULL) {
        return raft_story_fail(story, "%s",
                               raft_fault_refusal(RAFT_FAULT_CLOCK, RAFT_FAULT_IN_SIM));
    }

    if (story->words[2][0] != '+') {
        return raft_story_fail(story, "a clock can only jump forwards, as in: clock n1 +150ms");
    }

    if (!raft_story_nodes(story, story->words[1], &set) ||
        !raft_story_duration(story, story->words[2] + 1, &jump)) {
        return false;
    }

    for (raft_id id = 1; id <= story->options.nodes; id++) {
        if ((set >> (id - 1) & 1) != 0) {
            raft_sim_clock(sim, id, raft_sim_process(sim, id)->clock.rate_permille, (int64_t)jump);
        }
    }
    return true;
}

/* "elect n1 voters=n3": the first append of the new leader is still on its way afterwards. */
bool raft_story_elect(struct raft_story *story)
{
    struct raft_sim *sim = raft_story_world(story);
    const char *word = raft_story_value(story, "voters");
    raft_time timeout = story->options.election_timeout;
    char group[RAFT_STORY_LINE_MAX] = "";
    raft_story_set voters;
    raft_id id;

    if (!raft_story_node(story, story->words[1], &id) ||
        !raft_story_nodes(story, word != NULL ? word : "all", &voters)) {
        return false;
    }

    /* No election is needed if it leads already, and no voter has a higher term. */
    bool leads = raft_sim_leader(sim) == id;
    for (raft_id voter = 1; voter <= story->options.nodes; voter++) {
        if (voter != id && (voters >> (voter - 1) & 1) != 0) {
            raft_text_append(group, sizeof group, ",n%u", voter);
            leads &=
                raft_sim_process(sim, voter)->facts->term <= raft_sim_process(sim, id)->facts->term;
        }
    }

    /* Cut off with its voters, the node hears no other leader or candidate. */
    bool good = raft_story_do(story, "partition n%u%s |", id, group);
    for (unsigned i = 0; good && !leads && i < CLOCK_JUMPS_MAX; i++) {
        /* A long jump starts an election. The short ones are for a node that counts ticks. */
        raft_time jump = i % 4 == 0 ? 2 * timeout : timeout / 4;
        raft_time wait = i < QUICK_JUMPS ? raft_story_round_trip(story) : timeout / 8;
        good = raft_sim_process(sim, id)->node != NULL &&
               raft_story_do(story, "clock n%u +%" PRIu64 "us", id, jump);
        leads = good && wait_for(story, LEAD, id, wait) != 0;
    }

    return story->why[0] == '\0';
}

bool raft_story_do(struct raft_story *story, const char *format, ...)
{
    char line[RAFT_STORY_LINE_MAX];
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(line, sizeof line, format, arguments);
    va_end(arguments);

    /* No further command is played after a checker has failed. */
    if (raft_sim_failure(story->sim) != NULL) {
        return raft_story_fail(story, "%s", raft_sim_failure(story->sim));
    }
    return story->why[0] == '\0' && raft_story_play_line(story, line, strlen(line));
}

static void on_message(void *context, bool outgoing, const struct raft_message *message)
{
    struct watcher *watcher = context;
    bool has_entries = message->type == RAFT_MESSAGE_APPEND && message->append.count > 0;

    /* A reply confirms entries only if it reaches the first one that the node was offered. */
    if (!outgoing) {
        if (has_entries) {
            watcher->offered = message->append.prev_index + 1;
        }
        return;
    }

    /* hint_term is RAFT_UNREAD if a program's reply does not show its result. A vote reply has
     * this mark in the same place. */
    const struct raft_append_reply *reply = &message->append_reply;
    const bool happened[EVENTS] = {
        [CAMPAIGN] = message->type == RAFT_MESSAGE_VOTE && !message->vote.pre,
        [VOTE] = message->type == RAFT_MESSAGE_VOTE_REPLY && reply->hint_term != RAFT_UNREAD &&
                 message->vote_reply.granted && !message->vote_reply.pre,
        [APPEND] = has_entries,
        [SNAPSHOT] = message->type == RAFT_MESSAGE_SNAPSHOT,
        [CONFIRM] = message->type == RAFT_MESSAGE_APPEND_REPLY && reply->hint_term != RAFT_UNREAD &&
                    reply->ok && watcher->offered != 0 && reply->index >= watcher->offered,
    };

    for (uint32_t event = 0; event < EVENTS; event++) {
        watcher->seen |= (uint32_t)happened[event] << event;
    }
}

static void on_role(void *context, enum raft_role from, enum raft_role to, raft_term term)
{
    (void)from;
    (void)term;
    ((struct watcher *)context)->seen |= (uint32_t)(to == RAFT_ROLE_LEADER) << LEAD;
}

static void on_committed(void *context, raft_index from, raft_index to)
{
    struct watcher *watcher = context;
    bool leads = watcher->process->facts->role == RAFT_ROLE_LEADER;
    watcher->seen |= (uint32_t)(leads && to > from) << COMMIT;
}

/* Begins to observe a process that has started since the last call. */
static void watch(struct watcher *watcher, const struct raft_sim_process *process)
{
    if (process->node != NULL && watcher->life != process->lives) {
        *watcher = (struct watcher){.observer = {watcher, .role = on_role,
                                                 .committed = on_committed, .message = on_message},
                                    .process = process,
                                    .life = process->lives};
        raft_node_observe(process->node, &watcher->observer);
    }
}

/* Runs events until a node (who; 0 = any) has the event. Returns that node; 0 = timeout. */
static raft_id wait_for(struct raft_story *story, enum event event, raft_id who, raft_time duration)
{
    struct raft_sim *sim = raft_story_world(story);
    struct watcher watchers[RAFT_NODES_MAX] = {{.life = 0}};
    raft_time until = raft_sim_now(sim) + duration;
    raft_id found = 0;

    do {
        for (raft_id id = 1; id <= story->options.nodes; id++) {
            bool is_wanted_node = who == 0 || who == id;
            if (is_wanted_node && (watchers[id - 1].seen >> event & 1) != 0) {
                found = id;
            }

            /* A node may start or restart during the wait. */
            watch(&watchers[id - 1], raft_sim_process(sim, id));
        }
    } while (found == 0 && raft_story_step(story, until));

    /* The watchers are on the stack, so no node may keep one. */
    for (raft_id id = 1; id <= story->options.nodes; id++) {
        if (raft_sim_process(sim, id)->node != NULL) {
            raft_node_unobserve(raft_sim_process(sim, id)->node, &watchers[id - 1].observer);
        }
    }
    return found;
}
