/* SPDX-License-Identifier: MIT
 *
 * The commands with which a story aims at a moment: `until` runs until a node does something, such
 * as voting, `sender` then names that node, and `clock` makes a node time out.
 *
 * They work for every kind of node. story->why is empty until the story has failed.
 */
#include <stdarg.h>
#include <string.h>

#include "story/watchers.h"

enum { UNTIL_TIMEOUTS = 3 }; /* the default of within= */

static const char *const event_names[] = {
    [RAFT_STORY_CAMPAIGN] = "campaign", [RAFT_STORY_VOTE] = "vote",
    [RAFT_STORY_LEAD] = "lead",         [RAFT_STORY_APPEND] = "append",
    [RAFT_STORY_CONFIRM] = "confirm",   [RAFT_STORY_COMMIT] = "commit",
    [RAFT_STORY_SNAPSHOT] = "snapshot", [RAFT_STORY_RESIGN] = "resign",
    [RAFT_STORY_WRITE] = "write"};
enum { NAMED_EVENTS = sizeof event_names / sizeof event_names[0] };

raft_time raft_story_round_trip(const struct raft_story *story)
{
    /* The 1 keeps the time above 0 in a world without delays. */
    return 3 * (story->options.delay_max + story->options.disk_max) + 1;
}

/* Counts a wait that has timed out. The traces of built-in nodes are kept as tests, so only those
 * of programs show it. */
static void note_miss(struct raft_story *story, const char *event)
{
    story->misses++;
    if (story->guest != nullptr && raft_sim_failure(story->sim) == nullptr) {
        raft_sim_trace(story->sim, RAFT_SIM_WORLD, 0, "until %s has timed out", event);
    }
}

/* Runs until the newest write of `ask` is confirmed, which it may be already. */
static bool wait_for_answer(struct raft_story *story, raft_time within)
{
    const struct raft_story_asked *asked = raft_story_asked(story);
    raft_time until = raft_sim_now(raft_story_world(story)) + within;
    while (asked->confirmed_write < asked->sent_write && raft_story_step(story, until)) {
    }

    if (asked->sent_write == 0 || asked->confirmed_write < asked->sent_write) {
        note_miss(story, "answer");
    }
    return story->why[0] == '\0';
}

/* "until vote within=1s" */
bool raft_story_until(struct raft_story *story)
{
    raft_time within = UNTIL_TIMEOUTS * story->options.election_timeout;
    bool is_answer = strcmp(story->words[1], "answer") == 0;

    unsigned event = 0;
    while (event < NAMED_EVENTS && strcmp(story->words[1], event_names[event]) != 0) {
        event++;
    }
    if (event == NAMED_EVENTS && !is_answer) {
        return raft_story_fail(
            story,
            "until expects campaign, vote, lead, append, confirm, commit, "
            "snapshot, resign, write or answer, not %s; to wait for a condition, use "
            "\"run until\"",
            story->words[1]);
    }

    if (!raft_story_duration_option(story, "within", &within)) {
        return false;
    }

    const char *node = raft_story_value(story, "node");
    if (is_answer && node != nullptr) {
        return raft_story_fail(story,
                               "until answer waits for the latest write at any node; omit node=");
    }
    if (is_answer) {
        return wait_for_answer(story, within);
    }

    raft_id who = 0;
    if (node != nullptr && !raft_story_node(story, node, &who)) {
        return false;
    }

    raft_id sender = raft_story_wait_for(story, (enum raft_story_event)event, who, within);
    if (sender == 0) {
        note_miss(story, event_names[event]);
        return story->why[0] == '\0';
    }

    /* `sender` stores the node, so that later commands can name it. */
    return story->why[0] == '\0' && raft_story_do(story, "sender n%u", sender);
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
    if (story->words_count > 3 || strchr(story->words[2], '=') != nullptr) {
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

bool raft_story_do(struct raft_story *story, const char *format, ...)
{
    char line[RAFT_STORY_LINE_MAX];
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(line, sizeof line, format, arguments);
    va_end(arguments);

    /* No further command is played after a checker has failed. */
    if (raft_sim_failure(story->sim) != nullptr) {
        return raft_story_fail(story, "%s", raft_sim_failure(story->sim));
    }
    return story->why[0] == '\0' && raft_story_play_line(story, line, strlen(line));
}
