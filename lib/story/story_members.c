/* SPDX-License-Identifier: MIT
 *
 * The commands of a story that change the members.
 */
#include <string.h>

#include "node/change.h"
#include "story/story.h"

static bool add_members(struct raft_story *story, const char *key, uint32_t flags,
                        struct raft_config *config)
{
    raft_story_set set = 0;
    const char *word = raft_story_value(story, key);
    if (word == NULL) {
        return true;
    }
    if (!raft_story_nodes(story, word, &set)) {
        return false;
    }
    for (raft_id id = 1; id <= story->options.nodes; id++) {
        if ((set >> (id - 1) & 1) != 0 && !raft_config_set(config, id, flags)) {
            return raft_story_fail(story, "too many members");
        }
    }
    return true;
}

/* A story forces its changes, unless it says checked=1. The trace shows a refusal. */
static void request_change(struct raft_story *story, raft_id id, const struct raft_config *config)
{
    const struct raft_change_request request = {
        .target = config,
        .heard_within_ms = raft_story_has(story, "checked=1") ? RAFT_HEARD_RECENTLY : 0};
    (void)raft_sim_request_change(raft_story_world(story), id, &request);
}

/* "change n1 voters=n1,n2 learners=n3" */
bool raft_story_change(struct raft_story *story)
{
    struct raft_config config = {.count = 0};
    raft_id id;
    if (!raft_story_node(story, story->words[1], &id) ||
        !add_members(story, "voters", RAFT_MEMBER_VOTER, &config) ||
        !add_members(story, "learners", RAFT_MEMBER_LEARNER, &config) ||
        !add_members(story, "joining", RAFT_MEMBER_LEARNER | RAFT_MEMBER_JOINING, &config)) {
        return false;
    }
    if (!raft_config_is_valid(&config)) {
        return raft_story_fail(story, "no such configuration can be");
    }
    request_change(story, id, &config);
    return true;
}

/* Returns a node that has never started and is no member; 0 = there is none. */
static raft_id find_spare(struct raft_story *story, const struct raft_config *config)
{
    for (raft_id id = 1; id <= story->options.nodes; id++) {
        if (raft_config_flags(config, id) == 0 &&
            raft_sim_process(raft_story_world(story), id)->lives == 0) {
            return id;
        }
    }
    return 0;
}

/* Reads the node of `member remove n3`. That of `member add` may be left out. */
static bool read_member(struct raft_story *story, const struct raft_config *config, bool is_new,
                        raft_id *id)
{
    if (raft_story_first_option(story) > 2) {
        bool good = raft_story_node(story, story->words[2], id);
        bool is_member = good && raft_config_flags(config, *id) != 0;
        return good && (is_member != is_new ||
                        raft_story_fail(story, "n%u is %s", *id,
                                        is_member ? "a member already" : "no member"));
    }
    *id = is_new ? find_spare(story, config) : 0;
    return *id != 0 ||
           raft_story_fail(story, is_new ? "there is no spare node: nodes N voters=K leaves some"
                                         : "which node? member remove n3");
}

/* "member add", "member remove n3": one step at a time, as the leader does it for raftctl. */
bool raft_story_member(struct raft_story *story)
{
    static const struct {
        const char *name;
        uint32_t flags;
    } changes[] = {{"add", RAFT_MEMBER_LEARNER | RAFT_MEMBER_JOINING},
                   {"remove", 0},
                   {"promote", RAFT_MEMBER_LEARNER | RAFT_MEMBER_JOINING},
                   {"demote", RAFT_MEMBER_LEARNER}};
    struct raft_sim *sim = raft_story_world(story);
    struct raft_node_status status;
    raft_id leader = raft_sim_leader(sim);
    raft_id id = 0;
    size_t i = 0;
    while (i < sizeof changes / sizeof changes[0] &&
           strcmp(story->words[1], changes[i].name) != 0) {
        i++;
    }
    if (i == sizeof changes / sizeof changes[0]) {
        return raft_story_fail(
            story,
            "the simulator has member add, remove, promote and demote; to replace a node, add "
            "one and then remove it");
    }
    if (leader == 0) {
        return raft_story_fail(story, "there is no leader");
    }
    raft_node_status(raft_sim_node(sim, leader), &status);
    struct raft_config *config = &status.core.config;
    bool is_new = i == 0;
    bool is_learner = raft_story_has(story, "learner=1");
    uint32_t flags = is_learner ? RAFT_MEMBER_LEARNER : changes[i].flags;
    if (is_learner && !is_new) {
        return raft_story_fail(story, "only member add takes --learner");
    }
    if (!read_member(story, config, is_new, &id)) {
        return false;
    }
    if (!raft_config_set(config, id, flags) || !raft_config_is_valid(config)) {
        return raft_story_fail(story, "no such configuration can be");
    }
    if (is_new) {
        raft_sim_start(sim, id);
    }
    request_change(story, leader, config);
    return true;
}
