/* SPDX-License-Identifier: MIT
 *
 * Finds the nodes of a target such as "1-3,!leader".
 *
 * An "item" is one part of a target between its commas: "1-3" or "!leader". A "word" is an item
 * that selects nodes by their role or state (targets.h). The "roster" is the caller's list of the
 * nodes to choose from, with functions that look up names and words. Bit i of a set of nodes stands
 * for roster->ids[i].
 *
 * A "story" is a text of commands for a simulated cluster. Its targets may have some more forms.
 */
#include "faults/targets.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

static const char *const words[] = {
#define X(name, text) text,
    RAFT_TARGET_WORDS(X)
#undef X
};

/* Reads "n2", "2" or, with may_be_name, the name of a node. */
static bool read_id(const struct raft_roster *roster, const char *text, bool may_be_name,
                    raft_id *id)
{
    const char *digits = text[0] == 'n' ? text + 1 : text;
    if (digits[0] != '\0' && digits[strspn(digits, "0123456789")] == '\0') {
        unsigned long long value = strtoull(digits, nullptr, 10);
        *id = (raft_id)MIN(value, RAFT_TARGET_ABSENT);
        return true;
    }

    *id = may_be_name ? roster->find_name(roster->context, text) : 0;
    return *id != 0;
}

/* Parses item->text, which has no "!". Returns false if its syntax is wrong. "leader" sets only
 * item->word. "1-3" and "n1-n3" give RAFT_TARGET_IDS with first 1 and last 3. "n2", or the name of
 * that node, is the range from 2 to 2. */
static bool read_item(const struct raft_roster *roster, struct raft_target_item *item)
{
    const char *text = roster->is_story && strcmp(item->text, "*") == 0 ? "all" : item->text;

    /* Without find_word the nodes have no state yet, so "all" is the only valid word. */
    for (item->word = 0; item->word < RAFT_TARGET_IDS; item->word++) {
        if (strcmp(words[item->word], text) == 0) {
            return item->word == RAFT_TARGET_ALL || roster->find_word != nullptr;
        }
    }

    /* Only a story allows names as the ends of a range. */
    char first[sizeof item->text] = "";
    const char *dash = strchr(text, '-');
    bool may_be_name = dash == nullptr || roster->is_story;
    memcpy(first, text, strcspn(text, "-"));
    return read_id(roster, first, may_be_name, &item->first) &&
           read_id(roster, dash != nullptr ? dash + 1 : first, may_be_name, &item->last);
}

static void note_problem(struct raft_target_set *set, enum raft_target_problem problem,
                         const struct raft_target_item *item)
{
    if (set->problem == RAFT_TARGET_FINE) {
        set->problem = problem;
        set->wrong = *item;
    }
}

/* Notes that no node has the id item.first. An unknown name or a too large number has no id, so its
 * text is shown; a bare number gets an "n" before it. */
static void note_missing(struct raft_target_set *set, struct raft_target_item item)
{
    struct raft_target_item missing = item;
    if (item.first != RAFT_TARGET_ABSENT) {
        (void)snprintf(missing.text, sizeof missing.text, "n%u", item.first);
    } else if (item.text[0] >= '0' && item.text[0] <= '9') {
        (void)snprintf(missing.text, sizeof missing.text, "n%.62s", item.text);
    }
    note_problem(set, RAFT_TARGET_NO_NODE, &missing);
}

static uint64_t find_ids(const struct raft_roster *roster, raft_id first, raft_id last)
{
    uint64_t nodes = 0;
    for (uint32_t i = 0; i < roster->count; i++) {
        if (roster->ids[i] >= first && roster->ids[i] <= last) {
            nodes |= UINT64_C(1) << i;
        }
    }
    return nodes;
}

/* Chooses one of the nodes, the largest minority or the smallest majority. */
static uint64_t pick(struct raft_random *random, enum raft_target_word word, uint64_t nodes)
{
    uint32_t left = (uint32_t)__builtin_popcountll(nodes);
    uint32_t wanted = 1;
    uint64_t picked = 0;

    if (word == RAFT_TARGET_MINORITY) {
        wanted = (MAX(left, 1) - 1) / 2;
    } else if (word == RAFT_TARGET_MAJORITY) {
        wanted = left / 2 + 1;
    }

    /* Selection sampling: each node is taken with the chance wanted / left, so all sets are equally
     * likely. */
    for (; nodes != 0; nodes &= nodes - 1, left--) {
        if (raft_random_below(random, left) < wanted) {
            picked |= UINT64_C(1) << __builtin_ctzll(nodes);
            wanted--;
        }
    }
    return picked;
}

static uint64_t find_nodes(const struct raft_roster *roster, struct raft_target_item item,
                           struct raft_target_set *set)
{
    if (item.word == RAFT_TARGET_ALL) {
        return find_ids(roster, 0, UINT32_MAX);
    }

    if (item.word == RAFT_TARGET_IDS) {
        uint64_t nodes = find_ids(roster, item.first, item.last);

        /* A range must have no gap. This finds its first id that no node has. */
        while (item.first < item.last && find_ids(roster, item.first, item.first) != 0) {
            item.first++;
        }

        if (find_ids(roster, item.first, item.first) == 0) {
            note_missing(set, item);
        }
        return nodes;
    }

    uint64_t nodes = roster->find_word(roster->context, item.word);
    if (item.word != RAFT_TARGET_FOLLOWER && item.word != RAFT_TARGET_MINORITY &&
        item.word != RAFT_TARGET_MAJORITY) {
        return nodes;
    }

    if (roster->random == nullptr) {
        note_problem(set, RAFT_TARGET_NO_RANDOM, &item);
        return 0;
    }

    nodes = pick(roster->random, item.word, nodes);
    set->picked |= nodes != 0;
    return nodes;
}

static bool is_role(enum raft_target_word word)
{
    return word == RAFT_TARGET_LEADER || word == RAFT_TARGET_FOLLOWERS ||
           word == RAFT_TARGET_FOLLOWER || word == RAFT_TARGET_CANDIDATE;
}

/* Returns the problem of an item that has no nodes; RAFT_TARGET_FINE if it may have none. */
static enum raft_target_problem judge_empty(const struct raft_roster *roster,
                                            enum raft_target_word word, bool removes)
{
    /* A node whose role is not known may have this one. */
    if (roster->lacks_roles && is_role(word)) {
        return RAFT_TARGET_NO_ROLES;
    }

    /* In a story, "start down" is valid when all nodes are up. Only the leader must exist. */
    if (roster->is_story) {
        return word == RAFT_TARGET_LEADER ? RAFT_TARGET_NO_MATCH : RAFT_TARGET_FINE;
    }

    /* "!paused" means all nodes if none is paused. */
    return removes ? RAFT_TARGET_FINE : RAFT_TARGET_NO_MATCH;
}

/* Adds the nodes of a parsed item to the set, or removes them. */
static void apply_nodes(const struct raft_roster *roster, const struct raft_target_item *item,
                        bool removes, struct raft_target_set *set)
{
    uint64_t nodes = find_nodes(roster, *item, set);
    if (nodes == 0) {
        enum raft_target_problem problem = judge_empty(roster, item->word, removes);
        if (problem != RAFT_TARGET_FINE) {
            note_problem(set, problem, item);
        }
    }

    set->nodes = removes ? set->nodes & ~nodes : set->nodes | nodes;

    /* Of the items, only "all" changes whether nodes that are added later belong to the set. */
    if (item->word == RAFT_TARGET_ALL) {
        set->later = !removes;
    }
}

/* Applies the item in the first `bytes` of the text, such as "!leader". False: its syntax is wrong.
 * The set then contains only this problem, which comes before all others. */
static bool apply_item(const struct raft_roster *roster, const char *text, size_t bytes,
                       struct raft_target_set *set)
{
    struct raft_target_item item = {.first = 0};
    bool removes = text[0] == '!';
    if (removes) {
        text++;
        bytes--;
    }
    memcpy(item.text, text, MIN(bytes, sizeof item.text - 1));

    /* The name of a client is looked up first. It selects no node. */
    uint64_t client =
        roster->find_client != nullptr ? roster->find_client(roster->context, item.text) : 0;
    if (client != 0) {
        set->clients = removes ? set->clients & ~client : set->clients | client;
        return true;
    }

    if (bytes == 0 || bytes >= sizeof item.text || !read_item(roster, &item)) {
        *set = (struct raft_target_set){.problem = RAFT_TARGET_MALFORMED, .wrong = item};
        return false;
    }
    if (item.last < item.first) {
        *set = (struct raft_target_set){.problem = RAFT_TARGET_BACKWARDS, .wrong = item};
        return false;
    }

    apply_nodes(roster, &item, removes, set);
    return true;
}

struct raft_target_set raft_target_read(const char *text, const struct raft_roster *roster)
{
    /* "!n2" means "all,!n2". */
    struct raft_target_set set = {.nodes = 0};
    if (text[0] == '!') {
        set.nodes = find_ids(roster, 0, UINT32_MAX);
        set.later = true;
    }

    for (;;) {
        size_t bytes = strcspn(text, ",");
        if (!apply_item(roster, text, bytes, &set) || text[bytes] == '\0') {
            return set;
        }
        text += bytes + 1;

        /* A story allows a comma at the end. Elsewhere an empty item follows, which is wrong. */
        if (roster->is_story && text[0] == '\0') {
            return set;
        }
    }
}

bool raft_target_join(int argc, const char *const *argv, char *text, size_t bytes)
{
    size_t used = 0;
    text[0] = 0;

    for (int i = 0; i < argc && used < bytes; i++) {
        size_t length = strlen(argv[i]);

        /* The arguments "n3," and "n4" give "n3,n4". The last argument keeps its comma. */
        bool has_comma = i + 1 < argc && length > 1 && argv[i][length - 1] == ',';
        size_t kept = has_comma ? length - 1 : length;
        int n = snprintf(text + used, bytes - used, "%s%.*s", i == 0 ? "" : ",",
                         (int)(length < bytes ? kept : bytes), argv[i]);
        used += n < 0 ? bytes : (size_t)n;
    }

    return used < bytes;
}

const char *raft_target_explain_empty(const struct raft_target_set *set)
{
    static const char *const reasons[RAFT_TARGET_IDS + 1] = {
        [RAFT_TARGET_LEADER] = "there is no leader",
        [RAFT_TARGET_FOLLOWERS] = "no node is a follower",
        [RAFT_TARGET_FOLLOWER] = "no node is a follower",
        [RAFT_TARGET_CANDIDATE] = "no node is a candidate",
        [RAFT_TARGET_UP] = "no node is up",
        [RAFT_TARGET_DOWN] = "no node is down",
        [RAFT_TARGET_PAUSED] = "no node is paused",
        [RAFT_TARGET_LEARNERS] = "there are no learners",
        [RAFT_TARGET_MINORITY] = "the minority is empty"};

    /* All roles may be known, and several nodes claim to lead. */
    if (set->problem == RAFT_TARGET_NO_ROLES && set->wrong.word == RAFT_TARGET_LEADER) {
        return "it is not known which node is the leader";
    }
    if (set->problem == RAFT_TARGET_NO_ROLES) {
        return "the roles are not known";
    }
    return reasons[set->wrong.word] != nullptr ? reasons[set->wrong.word] : "there are no nodes";
}
