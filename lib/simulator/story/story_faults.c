/* SPDX-License-Identifier: MIT
 *
 * The commands of a story for faults of links: partition, cut, isolate, link and heal. Their faults
 * are those of a real cluster (faults/faults.h): fault->row[a - 1] has bit b - 1 if it affects the
 * link from node a to node b.
 */
#include <stdio.h>
#include <string.h>

#include "base/text.h"
#include "faults/split.h"
#include "story/story.h"

static raft_story_set all_nodes(const struct raft_story *story)
{
    return (UINT64_C(1) << story->options.nodes) - 1;
}

/* A blank ends a group or a link. So "n1, n2" would be two groups, and "n1, n2>n3" two links. */
static bool check_commas(struct raft_story *story, const struct raft_fault *fault, unsigned first)
{
    bool has_groups = strcmp(fault->kind, "groups") == 0 && !raft_story_has(story, "|");
    bool has_links = strcmp(story->words[0], "cut") == 0 || strcmp(story->words[0], "link") == 0;
    const char *signs = has_links ? ":>-" : ":>"; /* Elsewhere n1-n3 is a range. */
    for (unsigned i = first; i + 1 < raft_story_first_option(story); i++) {
        const char *word = story->words[i];
        const char *next = story->words[i + 1];
        const char *comma = strrchr(word, ',');
        bool splits_link = (strpbrk(word, signs) == NULL) != (strpbrk(next, signs) == NULL);
        if (comma != NULL && comma[1] == '\0' && (has_groups || splits_link)) {
            return raft_story_fail(story, "a blank ends a list of nodes: write %s%s", word, next);
        }
    }
    return true;
}

/* Adds the fault. Its text is the words from `first` on, except those with "=". */
static bool add_fault(struct raft_story *story, struct raft_fault *fault, unsigned first)
{
    const char *duration = raft_story_value(story, "for");
    struct raft_sim *sim = raft_story_world(story);
    bool replace = strcmp(story->words[0], "partition") == 0 && !raft_story_has(story, "add=1");
    raft_time time = 0;
    uint64_t id;
    if (!check_commas(story, fault, first)) {
        return false;
    }
    if (duration != NULL && !raft_story_duration(story, duration, &time)) {
        return false;
    }
    if (duration != NULL && time == 0) {
        return raft_story_fail(story, "for=%s: it would end at once", duration);
    }
    fault->made = raft_sim_now(sim);
    fault->until = time > 0 ? fault->made + time : 0;
    for (unsigned i = first; i < story->words_count; i++) {
        if (strchr(story->words[i], '=') == NULL) {
            raft_text_append(fault->target, sizeof fault->target, "%s%s",
                             fault->target[0] != 0 ? " " : "", story->words[i]);
        }
    }
    (void)raft_faults_expire(raft_sim_faults(sim), fault->made); /* The number does not matter. */
    return raft_faults_add(raft_sim_faults(sim), fault, replace, &id) == RAFT_OK ||
           raft_story_fail(story, "more than %d faults", RAFT_FAULTS_MAX);
}

/* Adds the links of a word such as "n1>n2". A node alone, "n3", means all its links. */
static bool add_links(struct raft_story *story, const char *word, struct raft_fault *fault)
{
    char links[2 * RAFT_LINK_LIST_BYTES];
    (void)snprintf(links, sizeof links, "%s%s", word, strpbrk(word, ":>-") != NULL ? "" : "-*");
    return raft_story_add_links(story, links, fault);
}

/* "partition n1,n2 | n3,n4": a node may be in several groups, and one in no group is alone. */
static bool read_groups(struct raft_story *story, struct raft_fault *fault)
{
    raft_story_set group = 0;
    unsigned end = raft_story_first_option(story);
    raft_story_set reachable[RAFT_NODES_MAX] = {0};
    for (unsigned i = 1; i <= end; i++) {
        raft_story_set set = 0;
        bool ends_group = i == end || strcmp(story->words[i], "|") == 0;
        if (!ends_group && !raft_story_nodes(story, story->words[i], &set)) {
            return false;
        }
        group |= set;
        for (uint32_t slot = 0; ends_group && slot < story->options.nodes; slot++) {
            if ((group >> slot & 1) != 0) {
                reachable[slot] |= group;
            }
        }
        if (ends_group) {
            group = 0;
        }
    }
    for (uint32_t slot = 0; slot < story->options.nodes; slot++) {
        fault->row[slot] = all_nodes(story) & ~reachable[slot] & ~(UINT64_C(1) << slot);
    }
    return true;
}

/* "cut n1-n2 n3-n4", "one-way n1:n2", or the two sides of one: "cut 1,2 3,4" */
static bool read_cut_links(struct raft_story *story, bool is_one_way, struct raft_fault *fault)
{
    char link[2 * RAFT_STORY_LINE_MAX];
    unsigned end = raft_story_first_option(story);
    const char *separators = is_one_way ? ":>" : ":>-";
    bool has_two_words = end == 4; /* after "partition cut" */
    if (has_two_words && strpbrk(story->words[2], separators) == NULL &&
        strpbrk(story->words[3], separators) == NULL) {
        (void)snprintf(link, sizeof link, "%s%c%s", story->words[2], is_one_way ? ':' : '-',
                       story->words[3]);
        return raft_story_add_links(story, link, fault);
    }
    bool good = end > 2 || raft_story_fail(story, "which links? n1-n2 both ways, n1:n2 one way");
    for (unsigned i = 2; good && i < end; i++) {
        good = raft_story_add_links(story, story->words[i], fault);
    }
    return good;
}

/* "halves", "isolate n1", "groups n1,n2 n3", "star n2", .. */
static bool read_partition_shape(struct raft_story *story, enum raft_partition kind, unsigned first,
                                 struct raft_fault *fault)
{
    struct raft_random random;
    struct raft_partition_spec spec = {.kind = kind, .random = &random};
    char why[200] = "";
    uint64_t seed = raft_sim_now(raft_story_world(story)) ^ story->options.seed;
    if (!raft_story_number_option(story, "seed", &seed)) {
        return false;
    }
    raft_random_seed(&random, seed);
    for (uint32_t slot = 0; slot < story->options.nodes; slot++) {
        spec.slots[spec.slots_count++] = slot;
    }
    for (unsigned i = first; i < raft_story_first_option(story); i++) {
        raft_story_set set;
        if (!raft_story_nodes(story, story->words[i], &set)) {
            return false;
        }
        if (spec.groups_count == RAFT_NODES_MAX) {
            return raft_story_fail(story, "more than %d groups", RAFT_NODES_MAX);
        }
        /* With "groups" each word is a group. With other kinds all words make one group. */
        if (kind == RAFT_PARTITION_GROUPS || spec.groups_count == 0) {
            spec.groups_count++;
        }
        spec.groups[spec.groups_count - 1] |= set;
    }
    return raft_partition_rows(&spec, fault->row, why, sizeof why) == RAFT_OK ||
           raft_story_fail(story, "partition %s", why);
}

bool raft_story_partition(struct raft_story *story)
{
    struct raft_fault fault = {.kind = "groups"};
    enum raft_partition kind = RAFT_PARTITION_GROUPS;
    unsigned first = raft_partition_parse(story->words[1], &kind) ? 2 : 1; /* after the kind */
    (void)snprintf(fault.kind, sizeof fault.kind, "%s", raft_partition_name(kind));
    bool is_one_way = kind == RAFT_PARTITION_ONE_WAY;
    bool good;
    if (raft_story_has(story, "|")) {
        good = read_groups(story, &fault);
    } else if (is_one_way || kind == RAFT_PARTITION_CUT) {
        good = read_cut_links(story, is_one_way, &fault);
    } else {
        good = read_partition_shape(story, kind, first, &fault);
    }
    return good && add_fault(story, &fault, first);
}

bool raft_story_cut(struct raft_story *story)
{
    struct raft_fault fault = {.kind = "cut"};
    for (unsigned i = 1; i < story->words_count; i++) {
        if (!add_links(story, story->words[i], &fault)) {
            return false;
        }
    }
    return add_fault(story, &fault, 1);
}

static bool read_quality(struct raft_story *story, const char *word, struct raft_link *link)
{
    enum raft_link_quality quality;
    const char *value = strchr(word, '=') + 1;
    char name[16];
    (void)snprintf(name, sizeof name, "%.*s", (int)(value - word) - 1, word);
    if (strcmp(name, "for") == 0) {
        return true; /* add_fault() reads it. */
    }
    if (!raft_link_quality_parse(name, &quality)) {
        return raft_story_fail(story, "no such quality of a link: %s", word);
    }
    return raft_link_read(link, quality, value) ||
           raft_story_fail(story, "%s: expected %s", word, raft_link_quality_wanted(quality));
}

bool raft_story_link_quality(struct raft_story *story)
{
    struct raft_fault fault = {.kind = "link"};
    bool has_link = false;
    for (unsigned i = 1; i < story->words_count; i++) {
        const char *word = story->words[i];
        has_link |= strchr(word, '=') == NULL;
        if (strchr(word, '=') != NULL ? !read_quality(story, word, &fault.link)
                                      : !add_links(story, word, &fault)) {
            return false;
        }
    }
    if (!has_link) {
        raft_story_warn(story, "no link is named, so none gets bad: write n1-n2, n1:n2 or all");
    }
    return raft_link_is_shaped(&fault.link)
               ? add_fault(story, &fault, 1)
               : raft_story_fail(story, "no quality of the link, such as loss=20%% or delay=80ms");
}

bool raft_story_isolate(struct raft_story *story)
{
    struct raft_fault fault = {.kind = "isolate"};
    raft_story_set set;
    if (!raft_story_sets(story, 1, &set)) {
        return false;
    }
    (void)raft_fault_add_links(&fault, set, all_nodes(story));
    (void)raft_fault_add_links(&fault, all_nodes(story), set);
    return add_fault(story, &fault, 1);
}

/* Heals what the words before `end` name: each fault ("f1"), then those of the nodes ("n1,n2"). */
static bool heal_words(struct raft_story *story, struct raft_faults *faults, unsigned end)
{
    raft_story_set nodes = 0;
    const char *first_nodes = NULL; /* for the message */
    for (unsigned i = 1; i < end; i++) {
        const char *word = story->words[i];
        raft_story_set set = 0;
        uint64_t id = 0;
        bool is_fault = word[0] == 'f' && word[1] >= '0' && word[1] <= '9';
        if (is_fault ? !raft_story_number(story, word + 1, &id)
                     : !raft_story_nodes(story, word, &set)) {
            return false;
        }
        if (is_fault && (id == 0 || raft_faults_heal(faults, id, 0) == 0)) {
            return raft_story_fail(story, "no such fault: %s", word);
        }
        nodes |= set;
        if (first_nodes == NULL && !is_fault) {
            first_nodes = word;
        }
    }
    return first_nodes == NULL || raft_faults_heal(faults, 0, nodes) > 0 ||
           raft_story_fail(story, "no such fault: %s", first_nodes);
}

bool raft_story_heal(struct raft_story *story)
{
    struct raft_faults *faults = raft_sim_faults(raft_story_world(story));
    unsigned end = raft_story_first_option(story);
    uint64_t newest = 0;
    for (uint32_t i = 0; i < RAFT_FAULTS_MAX; i++) {
        const struct raft_fault *fault = &faults->list[i];
        bool is_active = fault->until == 0 || fault->until > raft_sim_now(story->sim);
        if (is_active && fault->id > newest) {
            newest = fault->id;
        }
    }
    if (end > 1 && end < story->words_count) {
        return raft_story_fail(story, "heal some faults, or --all, or --newest");
    }
    if (end == 1) { /* No fault is named. The id 0 heals all; there may be none. */
        (void)raft_faults_heal(faults, raft_story_has(story, "newest=1") ? newest : 0, 0);
    }
    return heal_words(story, faults, end);
}
