/* SPDX-License-Identifier: MIT
 *
 * The commands of a story for faults of links and disks: partition, link, disk, cut, isolate and
 * heal, and network for the normal links. The first three are those of a real cluster
 * (faults/line.h). The slot of a node is id - 1.
 */
#include <stdio.h>
#include <string.h>

#include "base/duration.h"
#include "base/text.h"
#include "faults/aim.h"
#include "faults/line.h"
#include "story/story.h"

#define ERROR_USAGE "disk SET .. fail --next sync|write [--skip K]"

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
        bool splits_link = (strpbrk(word, signs) == nullptr) != (strpbrk(next, signs) == nullptr);
        if (comma != nullptr && comma[1] == '\0' && (has_groups || splits_link)) {
            return raft_story_fail(story, "a list of nodes cannot contain spaces: write %s%s", word,
                                   next);
        }
    }
    return true;
}

enum raft_fault_place raft_story_place(const struct raft_story *story)
{
    return story->guest != nullptr ? RAFT_FAULT_IN_SIM_PROGRAMS : RAFT_FAULT_IN_SIM_NODES;
}

static bool find_slots(void *story, const char *target, uint64_t *slots)
{
    return raft_story_nodes(story, target, slots);
}

static struct raft_fault_site make_site(struct raft_story *story)
{
    struct raft_fault_site site = {raft_story_place(story), .find = find_slots, .context = story};
    memcpy(site.ids, raft_story_world(story)->faults.ids, sizeof site.ids);
    return site;
}

static bool read_duration(struct raft_story *story, raft_time *duration)
{
    const char *word = raft_story_value(story, "for");
    *duration = 0;
    if (word == nullptr) {
        return true;
    }

    if (!raft_story_time(story, word, 1000 * 1000, duration)) {
        return false;
    }

    return *duration != 0 ||
           raft_story_fail(story, "for=%s: the fault would end immediately", word);
}

/* Reads the line as a command of raftctl. */
static bool read_fault(struct raft_story *story, struct raft_fault_line *line,
                       struct raft_fault *fault)
{
    struct raft_fault_site site = make_site(story);
    const char *command = story->words[0];
    const char *arguments[RAFT_STORY_WORDS_MAX];
    uint32_t count = 0;

    /* The options of `partition` are read here. Those of the others, such as loss=20%, are
     * arguments. */
    unsigned end =
        strcmp(command, "partition") == 0 ? raft_story_first_option(story) : story->words_count;
    for (unsigned i = 1; i < end; i++) {
        if (strncmp(story->words[i], "for=", strlen("for=")) != 0) {
            arguments[count++] = story->words[i];
        }
    }

    *line = (struct raft_fault_line){.adds = raft_story_has(story, "add=1"),
                                     .seed = raft_sim_now(story->sim) ^ story->options.seed};
    if (!read_duration(story, &line->duration) ||
        !raft_story_number_option(story, "seed", &line->seed)) {
        return false;
    }

    if (!raft_fault_line_read(&site, command, count, arguments, line) ||
        !raft_fault_line_make(&site, line, fault)) {
        return raft_story_fail(story, "%s: %s", command, site.why);
    }

    if (site.inner != 0) {
        raft_story_warn(story,
                        "unlike in a real cluster, this includes the links among %s: to leave them "
                        "out, name the other nodes, as in n1,n2-n3,n4",
                        raft_fault_nodes(site.ids, site.inner).text);
    }
    return true;
}

/* Adds the fault. Its links are shown as they were written. */
static bool add_fault(struct raft_story *story, struct raft_fault *fault)
{
    struct raft_sim *sim = raft_story_world(story);
    bool replace = strcmp(story->words[0], "partition") == 0 && !raft_story_has(story, "add=1");
    unsigned first = strcmp(story->words[1], fault->kind) == 0 ? 2 : 1; /* after a shape */
    raft_time duration;
    uint64_t id;

    if (!check_commas(story, fault, first) || !read_duration(story, &duration)) {
        return false;
    }

    fault->made = raft_sim_now(sim);
    fault->until = duration > 0 ? fault->made + duration : 0;
    fault->rule[0] = '\0';

    /* The target of a link fault is its words without the options. */
    bool has_links = strcmp(story->words[0], "disk") != 0;
    if (has_links) {
        fault->target[0] = '\0';
    }
    for (unsigned i = first; has_links && i < story->words_count; i++) {
        if (strchr(story->words[i], '=') == nullptr) {
            raft_text_join(fault->target, sizeof fault->target, " ", "%s", story->words[i]);
        }
    }

    /* Expired faults give their places in the list back first. */
    (void)raft_faults_expire(raft_sim_faults(sim), fault->made); /* The number does not matter. */
    return raft_faults_add(raft_sim_faults(sim), fault, replace, &id) == RAFT_OK ||
           raft_story_fail(story, "more than %d faults", RAFT_FAULTS_MAX);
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

bool raft_story_fault(struct raft_story *story)
{
    struct raft_fault fault = {.kind = "groups"};
    struct raft_fault_line line;
    if (strcmp(story->words[0], "partition") == 0 && raft_story_has(story, "|")) {
        return read_groups(story, &fault) && add_fault(story, &fault);
    }

    if (!read_fault(story, &line, &fault)) {
        return false;
    }

    if (line.count == 0) {
        raft_story_warn(story,
                        "no link was specified, so none is affected: write n1-n2, n1:n2 or all");
    }

    return add_fault(story, &fault);
}

/* "network n1-n2 delay=40ms": takes the words of `link`, but describes normal links. */
bool raft_story_network(struct raft_story *story)
{
    struct raft_fault_site site = make_site(story);
    struct raft_fault_line line = {.seed = 0};
    const char *arguments[RAFT_STORY_WORDS_MAX];
    for (unsigned i = 1; i < story->words_count; i++) {
        arguments[i - 1] = story->words[i];
    }

    site.is_network = true;
    if (!raft_fault_line_read(&site, "link", story->words_count - 1, arguments, &line)) {
        return raft_story_fail(story, "network: %s", site.why);
    }

    for (uint32_t i = 0; i < line.count; i++) {
        if (!raft_fault_line_links(&site, line.words[i], &(struct raft_fault){.id = 0})) {
            return raft_story_fail(story, "network: %s", site.why);
        }
        if (!raft_topology_add(&story->sim->topology, &site.ends, &line.link, line.zeros)) {
            return raft_story_fail(story, "more than %d links", RAFT_TOPOLOGY_RULES_MAX);
        }
    }

    return line.count > 0 || raft_story_fail(story, "no link was specified");
}

bool raft_story_cut(struct raft_story *story)
{
    struct raft_fault_site site = make_site(story);
    struct raft_fault fault = {.id = 0};
    unsigned end = raft_story_first_option(story);
    raft_text_append(fault.kind, sizeof fault.kind, "%s", story->words[0]);

    if (strcmp(story->words[0], "isolate") == 0) {
        struct raft_link_ends ends = {all_nodes(story), .to = all_nodes(story), .both = true};
        if (!raft_story_sets(story, 1, &ends.from)) {
            return false;
        }
        (void)raft_fault_add_ends(&fault, &ends); /* A single node has no link. */
        return add_fault(story, &fault);
    }

    for (unsigned i = 1; i < end; i++) {
        if (!raft_fault_line_links(&site, story->words[i], &fault)) {
            return raft_story_fail(story, "cut: %s", site.why);
        }
    }

    return end > 1 ? add_fault(story, &fault) : raft_story_fail(story, "no link was specified");
}

/* The actions that only a story has: "disk n1 release", finish, space, or a latency. */
static bool control_disks(struct raft_story *story, const char *action)
{
    struct raft_sim *sim = raft_story_world(story);
    const char *refusal = raft_fault_refusal(RAFT_FAULT_FULL, raft_story_place(story));
    raft_story_set set;
    raft_time latency;

    if (refusal != nullptr && strcmp(action, "space") == 0) {
        return raft_story_fail(story, "%s", refusal);
    }

    bool is_once = raft_story_has(story, "once=1");
    unsigned options = story->words_count - raft_story_first_option(story);
    if (options > (is_once ? 1U : 0U)) {
        return raft_story_fail(story, "%s takes no options", action);
    }
    story->words_count -= 1 + options; /* The other words are nodes. */
    if (!raft_story_sets(story, 1, &set)) {
        return false;
    }

    for (; set != 0; set &= set - 1) {
        raft_id id = 1 + (raft_id)__builtin_ctzll(set);
        if (strcmp(action, "release") == 0) {
            raft_sim_disk_hold(sim, id, false);
        } else if (strcmp(action, "finish") == 0) {
            raft_sim_disk_one(sim, id);
        } else if (strcmp(action, "space") == 0) {
            raft_sim_disk_full(sim, id, false);
        } else if (raft_story_duration(story, action, &latency)) {
            raft_sim_disk_latency(sim, id, latency, latency);
            struct raft_sim_disk *disk = &raft_sim_process(sim, id)->disk;
            disk->is_slow_once = is_once;
            disk->has_been_slow = false;
            disk->slow_once_plan =
                is_once ? raft_sim_plans_add(sim->plans, RAFT_SIM_PLAN_SLOW_ACCESS) : 0;
        }
    }
    return story->why[0] == '\0';
}

/* "disk n1 fail --next sync --skip 2" */
static bool plan_errors(struct raft_story *story, const char *action)
{
    const struct raft_sim_guest *guest = story->guest;
    const char *word = raft_story_value(story, "next");
    unsigned first = raft_story_first_option(story);
    raft_story_set set;
    uint64_t skip = 0;

    if (guest == nullptr || guest->plan_error == nullptr) {
        return raft_story_fail(story, "--next works only with a program: a built-in node exits on "
                                      "a disk error, so kill comes closest");
    }

    bool is_write = word != nullptr && strcmp(word, "write") == 0;
    bool is_sync = word != nullptr && strcmp(word, "sync") == 0;
    if (raft_fault_kind_named(action) != RAFT_FAULT_FAIL || first < 3 || !(is_write || is_sync)) {
        return raft_story_fail(story, "usage: %s", ERROR_USAGE);
    }

    if (!raft_story_options(story, first, "next= skip=", ERROR_USAGE) ||
        !raft_story_number_option(story, "skip", &skip)) {
        return false;
    }

    story->words_count = first - 1; /* The words before the action are nodes. */
    if (!raft_story_sets(story, 1, &set)) {
        return false;
    }

    for (; set != 0; set &= set - 1) {
        guest->plan_error(guest->maker.context, 1 + (raft_id)__builtin_ctzll(set),
                          is_write ? RAFT_FILE_WRITE : RAFT_FILE_SYNC, skip);
    }
    return true;
}

static void hold_disks(struct raft_sim *sim, uint64_t slots, raft_time duration)
{
    if (duration != 0) {
        sim->faults.next_id++; /* `chaos` prints "heal f7", and has counted its holds. */
    }
    for (; slots != 0; slots &= slots - 1) {
        raft_id id = 1 + (raft_id)__builtin_ctzll(slots);
        if (duration == 0) {
            raft_sim_disk_hold(sim, id, true);
        } else {
            raft_sim_disk_hold_until(&raft_sim_process(sim, id)->disk, sim->now + duration);
        }
    }
}

/* Only a delay, and a full disk with --for, are in the list of faults. `sync` has nothing to do,
 * because a simulated disk syncs each write that it finishes. */
bool raft_story_disk(struct raft_story *story)
{
    struct raft_sim *sim = raft_story_world(story);
    struct raft_fault fault = {.id = 0};
    struct raft_fault_line line;
    raft_time latency;

    /* The action is the last word before the options, as in "disk n1 n2 release". */
    const char *action = story->words[raft_story_first_option(story) - 1];
    if (raft_story_value(story, "next") != nullptr || raft_story_value(story, "skip") != nullptr) {
        return plan_errors(story, action);
    }

    bool is_latency = raft_duration_read(action, 0, &latency);
    if (raft_story_has(story, "once=1") && (!is_latency || story->guest == nullptr)) {
        return raft_story_fail(story, "--once needs a program and a latency: disk n1 50ms --once");
    }

    if (is_latency || raft_story_begins(action, "release finish space")) {
        return control_disks(story, action);
    }

    if (!read_fault(story, &line, &fault)) {
        return false;
    }
    if (line.count == 0) {
        return raft_story_fail(story, "no node was specified");
    }

    switch (line.kind) {
    case RAFT_FAULT_DELAY:
        return add_fault(story, &fault);
    case RAFT_FAULT_HOLD:
        hold_disks(sim, raft_fault_slots(&fault), line.duration);
        break;
    case RAFT_FAULT_FULL:
        if (line.duration != 0) {
            return add_fault(story, &fault);
        }
        for (uint64_t set = raft_fault_slots(&fault); set != 0; set &= set - 1) {
            raft_sim_disk_full(sim, 1 + (raft_id)__builtin_ctzll(set), true);
        }
        break;
    case RAFT_FAULT_SYNC:
    case RAFT_FAULT_FAIL:
    case RAFT_FAULT_CRASH:
    case RAFT_FAULT_PAUSE:
    case RAFT_FAULT_PARTITION:
    case RAFT_FAULT_LINK:
    case RAFT_FAULT_POWER:
    case RAFT_FAULT_TORN:
    case RAFT_FAULT_LOSS:
    case RAFT_FAULT_DUPLICATE:
    case RAFT_FAULT_REORDER:
    case RAFT_FAULT_CORRUPT:
    case RAFT_FAULT_CLOCK:
    case RAFT_FAULT_KINDS:
        break;
    }
    return true;
}

/* Released stories rely on a hold that outlasts `heal`. Returns whether these nodes have one. */
static bool warn_of_held_disks(struct raft_story *story, raft_story_set nodes)
{
    for (raft_id id = 1; id <= story->options.nodes; id++) {
        if (!raft_sim_process(story->sim, id)->disk.held) {
            nodes &= ~(UINT64_C(1) << (id - 1));
        }
    }

    if (nodes != 0) {
        raft_story_warn(story,
                        "in a story, heal does not release a held disk: use \"disk %s release\"",
                        raft_fault_nodes(story->sim->faults.ids, nodes).text);
    }
    return nodes != 0;
}

/* Heals what the words before `end` name: each fault ("f1"), then those of the nodes ("n1,n2"). */
static bool heal_words(struct raft_story *story, struct raft_faults *faults, unsigned end)
{
    raft_story_set nodes = 0;
    const char *first_nodes = nullptr; /* for the message */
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
        if (first_nodes == nullptr && !is_fault) {
            first_nodes = word;
        }
    }

    bool has_held_disk = warn_of_held_disks(story, end == 1 ? all_nodes(story) : nodes);
    if (first_nodes == nullptr || raft_faults_heal(faults, 0, nodes) > 0 || has_held_disk) {
        return true;
    }

    (void)raft_faults_expire(faults, raft_sim_now(story->sim)); /* The number does not matter. */
    uint64_t reaching = raft_faults_aim(faults, nodes).reaching;
    if (reaching == 0) {
        return raft_story_fail(story,
                               "%s has no fault that heal removes; in a story, \"disk full\" lasts "
                               "until \"disk space\", \"hold\" until \"release\", and \"delay\" or "
                               "\"disk TIME\" until you set another time",
                               first_nodes);
    }

    char list[RAFT_STORY_LINE_MAX];
    raft_faults_list(faults, reaching, list, sizeof list);
    return raft_story_fail(story, "no fault is aimed at %s alone; heal these by their ids: %s",
                           raft_fault_nodes(faults->ids, nodes).text, list);
}

bool raft_story_heal(struct raft_story *story)
{
    struct raft_faults *faults = raft_sim_faults(raft_story_world(story));
    unsigned end = raft_story_first_option(story);
    uint64_t newest = 0;

    /* A fault that has expired may still be in the list, and must not count as the newest. */
    for (uint32_t i = 0; i < RAFT_FAULTS_MAX; i++) {
        const struct raft_fault *fault = &faults->list[i];
        bool is_active = fault->until == 0 || fault->until > raft_sim_now(story->sim);
        if (is_active && fault->id > newest) {
            newest = fault->id;
        }
    }

    if (end > 1 && end < story->words_count) {
        return raft_story_fail(story, "specify the faults to heal, or --all, or --newest");
    }
    if (end == 1) { /* No fault is named. The id 0 heals all; there may be none. */
        (void)raft_faults_heal(faults, raft_story_has(story, "newest=1") ? newest : 0, 0);
    }

    /* `heal` of everything also cancels the planned crashes and disk errors. */
    if (end == 1 && !raft_story_has(story, "newest=1")) {
        raft_story_cancel_crashes(story);
    }

    return heal_words(story, faults, end);
}
