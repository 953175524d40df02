/* SPDX-License-Identifier: MIT */
#include "stories/recordings/check_sentence.h"

#include <stdio.h>
#include <string.h>

#include "raft/effect.h"

static uint32_t kinds_seen, claims_seen;

#define REQUIRE(condition)                                                                         \
    if (!(condition)) {                                                                            \
        return #condition;                                                                         \
    }

static const struct raft_scene_node *find(const struct raft_scene *scene, raft_id id)
{
    return raft_scene_find(scene, id);
}

static const char *check_logs(uint32_t way, const struct raft_terms *voter,
                              const struct raft_terms *candidate)
{
    raft_term own = raft_terms_last(voter);
    raft_term other = raft_terms_last(candidate);
    bool is_longer = voter->last > candidate->last;
    REQUIRE(way != RAFT_LOGS_NOT_LONGER || (own == other && !is_longer));
    REQUIRE(way != RAFT_LOGS_LONGER || (own == other && is_longer));
    REQUIRE(way != RAFT_LOGS_EMPTY || (voter->last == 0 && candidate->last > 0));
    REQUIRE(way != RAFT_LOGS_LOWER_TERM || own < other);
    REQUIRE(way != RAFT_LOGS_LOWER_TERM_LONGER || (own < other && is_longer));
    REQUIRE(way != RAFT_LOGS_HIGHER_TERM || own > other);
    return nullptr;
}

/* Sentence and reason are made from the first fact, and must be true of each node of the step. */
static const char *check_election(const struct raft_scene *scene, const struct raft_fact *fact,
                                  const struct raft_scene_node *node)
{
    if (fact->kind == RAFT_FACT_ASK) {
        REQUIRE(node->role == RAFT_SCENE_CANDIDATE && node->is_pre == fact->is_pre);
        REQUIRE(node->term + fact->is_pre == fact->term);
        REQUIRE(fact->is_pre || node->vote == node->id);
    } else if (fact->kind == RAFT_FACT_WON) {
        REQUIRE(node->role == RAFT_SCENE_LEADER && node->term == fact->term);
        REQUIRE(scene->hides_majorities || fact->number > fact->limit / 2);
    } else if (fact->kind == RAFT_FACT_LEAVE) {
        REQUIRE(node->role != RAFT_SCENE_LEADER);
    } else if (fact->kind == RAFT_FACT_ANSWER && fact->number == 1 + RAFT_VOTE_REASON_VOTED) {
        REQUIRE(fact->way == 0 || (node->vote == fact->way && node->term == fact->term));
    } else if (fact->kind == RAFT_FACT_ANSWER) {
        REQUIRE(fact->number != 0 || fact->is_pre || node->vote == fact->peer);
        return fact->way == 0 ? nullptr
                              : check_logs(fact->way, &node->log, &find(scene, fact->peer)->log);
    }
    return nullptr;
}

static const char *check_other(const struct raft_scene *scene, const struct raft_fact *fact,
                               const struct raft_scene_node *node, const struct raft_describe *tell)
{
    const struct raft_scene_focus *focus = &tell->why.focus;
    const struct raft_terms *first = &find(scene, fact->node)->log;
    if (fact->kind == RAFT_FACT_PROCESS) {
        REQUIRE((node->role == RAFT_SCENE_DOWN) == (fact->way >= RAFT_FACT_DOWN));
        REQUIRE((node->role == RAFT_SCENE_PAUSED) == (fact->way == RAFT_FACT_PAUSED));
    } else if (fact->kind == RAFT_FACT_WRITE) {
        REQUIRE(node->role == RAFT_SCENE_LEADER && node->log.last == fact->last);
    } else if (fact->kind == RAFT_FACT_MISFIT) {
        REQUIRE(focus->term == 0 || raft_terms_at(&node->log, focus->index) != focus->term);
    } else if (fact->kind == RAFT_FACT_DELETE) {
        REQUIRE(node->log.last + 1 == fact->first && focus->index == fact->first);
    } else if (fact->kind == RAFT_FACT_STORE) {
        REQUIRE(raft_terms_at(&node->log, fact->first) == raft_terms_at(first, fact->first));
        REQUIRE(focus->index == 0 || (focus->index >= fact->first && focus->index <= fact->last &&
                                      raft_terms_at(&node->log, focus->index) == focus->term));
    } else if (fact->kind == RAFT_FACT_COMMIT) {
        REQUIRE(node->role == RAFT_SCENE_LEADER && node->commit == fact->last);
    } else if (fact->kind == RAFT_FACT_LEARN) {
        REQUIRE(node->commit >= fact->first);
    } else if (fact->kind == RAFT_FACT_TIME) {
        REQUIRE(node->is_frozen == (fact->number != 0));
    }
    REQUIRE(node->role != RAFT_SCENE_LEADER ||
            strstr(tell->why.text, "heard from a leader") == nullptr);
    REQUIRE(strstr(tell->text, "down and start") == nullptr || node->role == RAFT_SCENE_FOLLOWER);
    return check_election(scene, fact, node);
}

/* Returns the places of the voters that work and are on the side of this node. */
static uint64_t find_able(const struct raft_scene *scene, const struct raft_scene_node *node)
{
    bool has_time = false;
    uint64_t able = 0;
    for (uint32_t i = 0; i < scene->count; i++) {
        has_time |= !scene->nodes[i].is_frozen;
    }
    for (uint32_t i = 0; i < scene->count; i++) {
        const struct raft_scene_node *one = &scene->nodes[i];
        bool works = one->role != RAFT_SCENE_DOWN && one->role != RAFT_SCENE_PAUSED &&
                     !(one->is_frozen && has_time);
        able |= (uint64_t)(works && one->votes && one->side == node->side) << i;
    }
    return able;
}

static bool has_conflict(const struct raft_scene_node *node, const struct raft_scene_node *leader)
{
    raft_index index = node->log.last < leader->log.last ? node->log.last : leader->log.last;
    raft_term own = raft_terms_at(&node->log, index);
    raft_term other = raft_terms_at(&leader->log, index);
    return node->role != RAFT_SCENE_DOWN && node->term <= leader->term && own != 0 && other != 0 &&
           own != other;
}

static const char *check_claim(const struct raft_scene *scene, const struct raft_fact *fact,
                               const struct raft_scene_sentence *why)
{
    const struct raft_scene_node *actor = find(scene, fact->node);
    for (uint32_t i = 0; i < scene->count; i++) {
        const struct raft_scene_node *node = &scene->nodes[i];
        uint64_t able = find_able(scene, node);
        bool is_majority = 2 * (uint32_t)__builtin_popcountll(able) > raft_scene_voters(scene);
        bool is_named = (why->places >> i & 1) != 0;
        if (why->claim == RAFT_CLAIM_MAJORITY) {
            REQUIRE(!is_named || (is_majority && able == why->places));
        } else if (why->claim == RAFT_CLAIM_NO_MAJORITY) {
            REQUIRE(!is_majority);
        } else if (why->claim == RAFT_CLAIM_CONFLICT) {
            REQUIRE(is_named == has_conflict(node, actor));
        } else if (why->claim == RAFT_CLAIM_RACE) {
            REQUIRE(!is_named || node->side == actor->side);
            REQUIRE(node->role != RAFT_SCENE_LEADER || node->side != actor->side);
        }
    }
    return nullptr;
}

/* A step is told a little later, so the world may have committed more since. */
static const char *check_commit(const struct raft_fact *fact, const struct raft_scene_sentence *why,
                                const struct raft_sim *world)
{
    const struct raft_chain *chain = &world->audit->committed;
    bool is_committed = why->focus.index != 0 && why->focus.index <= chain->count &&
                        chain->entries[why->focus.index - 1].term == why->focus.term;
    REQUIRE(why->claim != RAFT_CLAIM_COMMITTED || is_committed);
    REQUIRE(why->claim != RAFT_CLAIM_UNCOMMITTED || fact->kind != RAFT_FACT_DELETE ||
            !is_committed);
    return nullptr;
}

/* The time without a heartbeat does not include the time in which the node led. Clocks drift. */
static const char *check_silence(const struct raft_recording *recording)
{
    static uint64_t left[1 + RAFT_NODES_MAX];
    static const struct raft_recording *of;
    const struct raft_fact *fact = &recording->facts.list[0];
    uint64_t ms = recording->facts_begin / 1000000;
    if (of != recording || recording->steps == 1) {
        memset(left, 0, sizeof left);
        of = recording;
    }
    if (fact->kind == RAFT_FACT_LEAVE) {
        left[fact->node] = ms;
    }
    REQUIRE(fact->kind != RAFT_FACT_ASK || left[fact->node] == 0 ||
            fact->number <= (ms - left[fact->node] + 1) * 3 / 2);
    return nullptr;
}

bool check_sentence(const struct raft_recording *recording, const struct raft_describe *tell,
                    const struct raft_sim *world)
{
    const struct raft_scene *scene = &recording->past;
    const struct raft_fact *first = &recording->facts.list[0];
    const char *wrong = check_claim(scene, first, &tell->why);
    if (wrong == nullptr) {
        wrong = check_silence(recording);
    }
    if (wrong == nullptr && world != nullptr) {
        wrong = check_commit(first, &tell->why, world);
    }
    for (uint32_t i = 0; i < recording->facts.count && wrong == nullptr && first->node != 0; i++) {
        wrong = check_other(scene, first, find(scene, recording->facts.list[i].node), tell);
    }
    kinds_seen |= 1U << first->kind;
    claims_seen |= 1U << tell->why.claim;
    if (wrong != nullptr) {
        fprintf(stderr, "step %zu: %s %s\n  fails: %s\n", recording->steps, tell->text,
                tell->why.text, wrong);
    }
    return wrong == nullptr;
}

bool check_sentence_saw_all(void)
{
    uint32_t kinds = (2U << RAFT_FACT_BUSY) - 1;
    uint32_t rare = 1U << RAFT_FACT_SPLIT | 1U << RAFT_FACT_SNAPSHOT | 1U << RAFT_FACT_BROKEN |
                    1U << RAFT_FACT_LOSS;
    uint32_t claims = (2U << RAFT_CLAIM_RACE) - 1;
    if (((kinds_seen | rare) & kinds) != kinds || claims_seen != claims) {
        fprintf(stderr, "only the kinds %#x and the claims %#x occurred\n", kinds_seen,
                claims_seen);
        return false;
    }
    return true;
}
