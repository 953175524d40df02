/* SPDX-License-Identifier: MIT
 *
 * The commands of a story for processes, for leadership and for changes of the members.
 */
#include <string.h>
#include <sys/param.h>

#include "base/assert.h"
#include "node/change.h"
#include "sim/guest.h"
#include "sim/hints.h"
#include "story/story.h"

typedef void node_action(struct raft_sim *sim, raft_id id);

static bool kill_set(struct raft_story *story, raft_story_set set);

static void apply_to_set(struct raft_story *story, raft_story_set set, node_action *action)
{
    for (raft_id id = 1; id <= story->options.nodes; id++) {
        if ((set >> (id - 1) & 1) != 0) {
            action(raft_story_world(story), id);
        }
    }
}

static void pause_node(struct raft_sim *sim, raft_id id)
{
    raft_sim_pause(sim, id, false);
}

/* Its writes are finished, as after SIGTERM. */
static void stop_node(struct raft_sim *sim, raft_id id)
{
    raft_sim_crash(sim, id, UINT32_MAX);
}

static enum raft_fault_kind read_crash_kind(const struct raft_story *story)
{
    if (raft_story_has(story, "torn=1")) {
        return RAFT_FAULT_TORN;
    }
    return raft_story_has(story, "power=1") ? RAFT_FAULT_POWER : RAFT_FAULT_CRASH;
}

static bool is_planned(const struct raft_story *story)
{
    return raft_story_value(story, "before") != nullptr ||
           raft_story_value(story, "skip") != nullptr;
}

/* "restart n1 --before write --skip 2" */
static bool plan_crashes(struct raft_story *story, raft_story_set set)
{
    const struct raft_sim_guest *guest = story->guest;
    const char *word = raft_story_value(story, "before");
    struct raft_sim_file_crash crash = {.kind = read_crash_kind(story),
                                        .restarts = strcmp(story->words[0], "restart") == 0};

    if (guest == nullptr || guest->plan_crash == nullptr) {
        return raft_story_fail(
            story, "--before works only with a program; for built-in nodes, use keep=K");
    }

    for (enum raft_file_call call = RAFT_FILE_OPEN; word != nullptr && call < RAFT_FILE_CALL_END;
         call++) {
        if (strcmp(word, raft_file_call_word(call)) == 0) {
            crash.before = call;
        }
    }
    if (crash.before == RAFT_FILE_NO_CALL) {
#define X(name, word, phrase) " " word
        return raft_story_fail(story, "--before requires one of these calls:" RAFT_FILE_CALLS(X));
#undef X
    }

    if (!raft_story_number_option(story, "skip", &crash.skip)) {
        return false;
    }

    for (raft_id id = 1; id <= story->options.nodes; id++) {
        if ((set >> (id - 1) & 1) != 0) {
            guest->plan_crash(guest->maker.context, id, &crash);
        }
    }
    return true;
}

void raft_story_cancel_crashes(struct raft_story *story)
{
    const struct raft_sim_guest *guest = story->guest;
    if (guest == nullptr || guest->plan_crash == nullptr) {
        return;
    }

    raft_sim_plans_cancel(story->plans);
    for (raft_id id = 1; id <= story->options.nodes; id++) {
        guest->plan_crash(guest->maker.context, id, nullptr);
        guest->plan_error(guest->maker.context, id, RAFT_FILE_NO_CALL, 0);
    }
}

/* The commands that take only nodes. Without a set, freeze and thaw mean the whole cluster. */
bool raft_story_each_node(struct raft_story *story)
{
    static const struct {
        const char *name;
        node_action *action;
    } commands[] = {{"start", raft_sim_start},   {"stop", stop_node},
                    {"wipe", raft_sim_wipe},     {"pause", pause_node},
                    {"resume", raft_sim_resume}, {"freeze", raft_sim_freeze},
                    {"thaw", raft_sim_thaw},     {"continue", raft_sim_thaw}};

    size_t i = 0;
    while (strcmp(story->words[0], commands[i].name) != 0) {
        i++;
        ASSERT(i < sizeof commands / sizeof commands[0]);
    }

    raft_story_set set = 0;
    if (story->words_count == 1) {
        commands[i].action(raft_story_world(story), RAFT_SIM_ALL);
    } else if (!raft_story_sets(story, 1, &set)) {
        return false;
    }
    apply_to_set(story, set, commands[i].action);
    return true;
}

/* Starts the named nodes that are down. If none is down, or with --power, stops and starts all of
 * them. */
bool raft_story_restart(struct raft_story *story)
{
    raft_story_set set;
    bool any_down = false;

    /* With --before nothing happens at once: the restart is part of the planned crash. */
    if (is_planned(story)) {
        return raft_story_kill(story);
    }

    if (!raft_story_sets(story, 1, &set)) {
        return false;
    }

    for (raft_id id = 1; id <= story->options.nodes; id++) {
        bool is_up = raft_sim_node(raft_story_world(story), id) != nullptr;
        any_down = any_down || ((set >> (id - 1) & 1) != 0 && !is_up);
    }

    /* Without keep= or --power the nodes stop cleanly, and finish their writes. */
    bool is_killed = raft_story_value(story, "keep") != nullptr;
    bool cuts_power = read_crash_kind(story) != RAFT_FAULT_CRASH;
    if (!any_down && !is_killed && !cuts_power) {
        apply_to_set(story, set, stop_node);
    } else if ((!any_down || cuts_power) && !kill_set(story, set)) {
        return false;
    }

    /* Uses the set from before the stop, after which `leader` and `up` name other nodes. */
    apply_to_set(story, set, raft_sim_start);
    return true;
}

bool raft_story_kill(struct raft_story *story)
{
    raft_story_set set;
    return raft_story_sets(story, 1, &set) && kill_set(story, set);
}

/* Reads how many unfinished writes reach the disk; UINT32_MAX = all. "kill n1 keep=2": the first
 * two do. "kill -TERM n1": all do. */
static bool read_kept_writes(struct raft_story *story, uint32_t *kept)
{
    uint64_t keep = 0;
    if (!raft_story_number_option(story, "keep", &keep)) {
        return false;
    }
    *kept = (uint32_t)MIN(keep, UINT32_MAX);

    const char *signal = raft_story_value(story, "signal");
    if (signal == nullptr) {
        return true;
    }

    /* "SIGTERM", "term" and "15" are the same signal. */
    if (strncasecmp(signal, "SIG", 3) == 0) {
        signal += 3;
    }
    if (strcasecmp(signal, "TERM") == 0 || strcmp(signal, "15") == 0) {
        *kept = UINT32_MAX;
        return true;
    }
    if (strcasecmp(signal, "KILL") == 0 || strcmp(signal, "9") == 0) {
        return true;
    }
    return raft_story_fail(story, "the simulator supports the signals KILL and TERM, not %s",
                           signal);
}

/* Refuses an option that names a fault which these nodes cannot have, such as --torn. */
static bool check_fault_options(struct raft_story *story)
{
    for (enum raft_fault_kind kind = 0; kind < RAFT_FAULT_KINDS; kind++) {
        const char *refusal = raft_fault_refusal(kind, raft_story_place(story));
        if (refusal != nullptr &&
            raft_story_value(story, raft_fault_row(kind)->names[0]) != nullptr) {
            return raft_story_fail(story, "%s", refusal);
        }
    }
    return true;
}

static void cut_power(struct raft_story *story, raft_id id, enum raft_fault_kind kind)
{
    /* This is set before the crash, which would tell the other nodes that the port is closed. */
    struct raft_sim *sim = raft_story_world(story);
    raft_sim_process(sim, id)->lacks_power = true;
    raft_sim_crash(sim, id, 0);

    /* Only a program has files. Our Raft loses its unfinished writes at each crash. */
    const struct raft_sim_guest *guest = story->guest;
    if (guest != nullptr && guest->cut_power != nullptr) {
        guest->cut_power(guest->maker.context, id, kind == RAFT_FAULT_TORN);
    }
}

static bool kill_set(struct raft_story *story, raft_story_set set)
{
    uint32_t kept = 0;
    if (!read_kept_writes(story, &kept) || !check_fault_options(story)) {
        return false;
    }

    enum raft_fault_kind kind = read_crash_kind(story);
    if (kind != RAFT_FAULT_CRASH && kept != 0) {
        return raft_story_fail(story,
                               "--power discards all unsynced writes; omit keep= and the signal");
    }

    if (is_planned(story)) {
        return plan_crashes(story, set);
    }

    for (raft_id id = 1; id <= story->options.nodes; id++) {
        if ((set >> (id - 1) & 1) == 0) {
            continue;
        }
        if (kind == RAFT_FAULT_CRASH) {
            raft_sim_crash(raft_story_world(story), id, kept);
        } else {
            cut_power(story, id, kind);
        }
    }
    return true;
}

bool raft_story_campaign(struct raft_story *story)
{
    for (unsigned i = 1; i < story->words_count; i++) {
        raft_id id;
        if (!raft_story_node(story, story->words[i], &id)) {
            return false;
        }
        raft_sim_campaign(raft_story_world(story), id);
    }
    return true;
}

/* "hint n2 n1": tells n2 that the port of n1 is closed, whether it is or not. */
bool raft_story_hint(struct raft_story *story)
{
    raft_id id;
    raft_id peer;
    if (!raft_story_node(story, story->words[1], &id) ||
        !raft_story_node(story, story->words[2], &peer)) {
        return false;
    }

    if (!story->options.fast_failover) {
        return raft_story_fail(story, "hint needs fastfailover=on in the nodes line");
    }
    raft_sim_hints_give(raft_story_world(story), id, peer, RAFT_HINT_REFUSED);
    return true;
}

/* "transfer n1 n2": n1 hands over to n2. "transfer n1": if n1 leads, it hands over. Otherwise the
 * leader hands over to n1. */
bool raft_story_transfer(struct raft_story *story)
{
    struct raft_sim *sim = raft_story_world(story);
    unsigned named = raft_story_first_option(story) - 1; /* nodes before the options */
    const char *from = raft_story_value(story, "node");
    const char *to = raft_story_value(story, "to");
    raft_id from_id = 0;
    raft_id to_id = 0;
    if ((named >= 1 && from != nullptr) || (named >= 2 && to != nullptr) || named > 2) {
        return raft_story_fail(story, "usage: transfer [n1 [n2]] [node=n1] [to=n2]");
    }

    if (story->guest != nullptr && story->guest->no_transfer[0] != '\0') {
        return raft_story_fail(story, "%s; see raftctl help recipes", story->guest->no_transfer);
    }

    if (from == nullptr) {
        from = "leader";
    }
    if (named >= 1) {
        from = story->words[1];
    }
    if (named >= 2) {
        to = story->words[2];
    }

    if (!raft_story_node(story, from, &from_id) ||
        (to != nullptr && !raft_story_node(story, to, &to_id))) {
        return false;
    }

    /* "transfer n1" for a node that does not lead names the new leader. */
    if (named == 1 && to == nullptr &&
        raft_sim_process(sim, from_id)->facts->role != RAFT_ROLE_LEADER) {
        to_id = from_id;
        from_id = raft_sim_leader(sim);
    }

    if (from_id == 0) {
        return raft_story_fail(story, "there is no leader");
    }
    (void)raft_sim_transfer(sim, from_id, to_id); /* The trace shows a refusal. */
    return true;
}

/* -- members ------------------------------------------------------------------------------------*/

static bool add_members(struct raft_story *story, const char *key, uint32_t flags,
                        struct raft_config *config)
{
    raft_story_set set = 0;
    const char *word = raft_story_value(story, key);
    if (word != nullptr && !raft_story_nodes(story, word, &set)) {
        return false;
    }

    for (raft_id id = 1; id <= story->options.nodes; id++) {
        if ((set >> (id - 1) & 1) != 0) {
            (void)raft_config_set(config, id, flags); /* All nodes fit. */
        }
    }
    return true;
}

/* Asks node `id` to change the members. With checked=1 it refuses unless it has recently heard a
 * majority of the new voters. A refusal is no error: the trace shows it. */
static bool request_change(struct raft_story *story, raft_id id, const struct raft_config *config)
{
    const struct raft_change_request request = {
        .target = config,
        .heard_within_ms = raft_story_has(story, "checked=1") ? RAFT_HEARD_RECENTLY : 0};

    if (!raft_config_is_valid(config)) {
        return raft_story_fail(story, "the configuration must include at least one voter");
    }
    (void)raft_sim_request_change(raft_story_world(story), id, &request);
    return true;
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
    return request_change(story, id, &config);
}

static const char no_spare[] = "there is no spare node; reserve some with \"nodes N voters=K\"";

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
    for (unsigned i = 3; i < raft_story_first_option(story); i++) {
        raft_story_warn(story, "%s is ignored: use the \"change\" command for several nodes",
                        story->words[i]);
    }

    if (raft_story_first_option(story) > 2) {
        if (!raft_story_node(story, story->words[2], id)) {
            return false;
        }
        bool is_member = raft_config_flags(config, *id) != 0;
        return is_new ? !is_member || raft_story_fail(story, "n%u is already a member", *id)
                      : is_member || raft_story_fail(story, "n%u is not a member", *id);
    }

    *id = is_new ? find_spare(story, config) : 0;
    return *id != 0 || raft_story_fail(story, "%s",
                                       is_new ? no_spare : "missing node, as in: member remove n3");
}

/* "member replace n2": a spare node gets its vote, in one joint change. */
static bool replace_member(struct raft_story *story, raft_id leader, struct raft_config *config,
                           raft_id old)
{
    raft_id spare = find_spare(story, config);
    if ((raft_config_flags(config, old) & RAFT_MEMBER_VOTER) == 0) {
        return raft_story_fail(story, "n%u is not a voter (use member remove and add)", old);
    }
    if (spare == 0) {
        return raft_story_fail(story, "%s", no_spare);
    }

    (void)raft_config_set(config, old, 0); /* All nodes fit. */
    (void)raft_config_set(config, spare, RAFT_MEMBER_VOTER);
    raft_sim_start(story->sim, spare);
    return request_change(story, leader, config);
}

/* "member add", "member remove n3": one step at a time, as the leader does it for raftctl. */
bool raft_story_member(struct raft_story *story)
{
    static const struct {
        const char *name;
        uint32_t flags;
    } changes[] = {{"add", RAFT_MEMBER_LEARNER | RAFT_MEMBER_JOINING},
                   {"remove", 0},
                   {"replace", 0},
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
            story, "the simulator supports member add, remove, promote, demote and replace");
    }

    if (leader == 0) {
        return raft_story_fail(story, "there is no leader");
    }

    raft_node_status(raft_sim_node(sim, leader), &status);
    struct raft_config *config = &status.core.config;
    bool is_new = i == 0; /* "add" */
    bool is_learner = raft_story_has(story, "learner=1");
    uint32_t flags = is_learner ? RAFT_MEMBER_LEARNER : changes[i].flags;
    if (is_learner && !is_new) {
        return raft_story_fail(story, "only member add takes --learner");
    }

    if (!read_member(story, config, is_new, &id)) {
        return false;
    }

    if (strcmp(changes[i].name, "replace") == 0) {
        return replace_member(story, leader, config, id);
    }

    /* A new or promoted node joins as a learner. The leader gives it a vote when it has caught
     * up. */
    (void)raft_config_set(config, id, flags); /* All nodes fit. */
    if (is_new) {
        raft_sim_start(sim, id);
    }
    return request_change(story, leader, config);
}
