/* SPDX-License-Identifier: MIT
 *
 * The story commands step, break, poke, decay and timer. Each returns false on an error.
 * raft_story_fail() records the error and returns false, hence `succeeded || raft_story_fail(..)`.
 */
#include <string.h>

#include "base/text.h"
#include "story/story.h"

enum { TERMS_MAX = 1024, STEPS_MAX = 10000, STEPS_UNTIL_DEFAULT = 500 };

static bool add_break(struct raft_story *story);
static bool remove_break(struct raft_story *story);
static bool read_log(struct raft_story *story, raft_id id, struct raft_edit *edit,
                     raft_term terms[TERMS_MAX]);

static bool step_all(struct raft_story *story, raft_id id, uint64_t count)
{
    for (; count > 0 && raft_sim_await_input(story->sim, id); count--) {
        if (raft_sim_input(story->sim, id, nullptr, 0) == 0) {
            break;
        }
    }
    return true;
}

static bool step_until(struct raft_story *story, raft_id id, uint64_t count, const char *word)
{
    char condition[RAFT_STORY_LINE_MAX];
    bool holds = false;

    /* Testing the condition replaces story->words, and `word` points into them. */
    raft_text_format(condition, sizeof condition, "%s", word);
    for (uint64_t steps = 0; raft_story_test(story, condition, &holds) && !holds; steps++) {
        if (steps == count || raft_sim_input(story->sim, id, nullptr, 0) == 0) {
            story->is_unmet = true;
            return raft_story_fail(story, "the condition is not true after %llu steps: %s",
                                   (unsigned long long)steps, condition);
        }
    }
    return holds;
}

/* "step", "step n2 count=3", "step --all", "step --until leader" */
bool raft_story_step_command(struct raft_story *story)
{
    struct raft_sim *sim = raft_story_world(story);
    raft_id id = RAFT_SIM_ALL;
    const char *until = raft_story_value(story, "until");
    bool is_all = raft_story_has(story, "all=1");
    uint64_t count = 1;

    if (is_all && until != nullptr) {
        return raft_story_fail(story, "step takes --all or --until, not both");
    }

    if (is_all) {
        count = STEPS_MAX;
    } else if (until != nullptr) {
        count = STEPS_UNTIL_DEFAULT;
    }

    bool has_node = story->words_count > 1 && strchr(story->words[1], '=') == nullptr;
    for (unsigned i = 2; i < raft_story_first_option(story); i++) {
        raft_story_warn(story, "%s is ignored: step takes one node at most", story->words[i]);
    }
    if ((has_node && !raft_story_node(story, story->words[1], &id)) ||
        !raft_story_number_option(story, "count", &count)) {
        return false;
    }

    if (!raft_sim_is_frozen(sim, RAFT_SIM_ALL)) {
        return raft_story_fail(story, "the cluster is not frozen; use \"freeze\" first");
    }
    if (count > STEPS_MAX) {
        return raft_story_fail(story, "count must be at most %d", STEPS_MAX);
    }

    if (is_all) {
        return step_all(story, id, count);
    }
    if (until != nullptr) {
        return step_until(story, id, count, until);
    }

    for (; count > 0; count--) {
        if (raft_sim_input(sim, id, nullptr, 0) == 0) {
            return raft_story_fail(story, "no input is left");
        }
    }
    return true;
}

/* "break add POINT [type=..] ..", "break rm b1|all" */
bool raft_story_break(struct raft_story *story)
{
    if (strcmp(story->words[1], "add") == 0) {
        return add_break(story);
    }
    return strcmp(story->words[1], "rm") == 0
               ? remove_break(story)
               : raft_story_fail(story, "expected break add or break rm, not %s", story->words[1]);
}

static bool add_break(struct raft_story *story)
{
    const char *nodes = raft_story_value(story, "node");
    const char *peers = raft_story_value(story, "peer");
    char why[256];
    struct raft_sim_break added = {
        .at = story->words[2],
        .type = raft_story_value(story, "type"),
        .when = raft_story_value(story, "if"),
        .then = raft_story_value(story, "then"),
    };

    added.count = raft_story_has(story, "once=1") ? 1 : 0;
    if ((nodes != nullptr && !raft_story_nodes(story, nodes, &added.nodes)) ||
        (peers != nullptr && !raft_story_nodes(story, peers, &added.peers)) ||
        !raft_story_number_option(story, "skip", &added.skip) ||
        !raft_story_number_option(story, "count", &added.count)) {
        return false;
    }

    return raft_sim_break(raft_story_world(story), &added, why, sizeof why) != 0 ||
           raft_story_fail(story, "%s", why);
}

static bool remove_break(struct raft_story *story)
{
    const char *word = story->words[2];
    uint64_t number = 0; /* 0 = all */
    if (strcmp(word, "all") != 0 &&
        (word[0] != 'b' || !raft_story_number(story, word + 1, &number) || number == 0)) {
        return raft_story_fail(story, "invalid breakpoint \"%s\"", word);
    }

    for (unsigned i = 3; i < story->words_count; i++) {
        raft_story_warn(story, "%s is ignored: it applies only to \"break add\"", story->words[i]);
    }

    return raft_sim_unbreak(raft_story_world(story), number) > 0 || number == 0 ||
           raft_story_fail(story, "there is no breakpoint %s", word);
}

/* "poke n1 term=5 vote=n3 log=1,1,2", "poke n1 log=4:2,2" */
bool raft_story_poke(struct raft_story *story)
{
    static raft_term terms[TERMS_MAX];
    const char *vote = raft_story_value(story, "vote");
    struct raft_edit edit = {.has_vote = vote != nullptr};
    raft_id id;

    if (!raft_story_node(story, story->words[1], &id) ||
        !raft_story_number_option(story, "term", &edit.term) ||
        (vote != nullptr && strcmp(vote, "none") != 0 &&
         !raft_story_node(story, vote, &edit.vote)) ||
        !read_log(story, id, &edit, terms)) {
        return false;
    }

    if (edit.term == 0 && raft_story_value(story, "term") != nullptr) {
        raft_story_warn(story, "term=0 is ignored: the term must be at least 1");
    }

    const char *refusal = raft_sim_edit(raft_story_world(story), id, &edit);
    return refusal == nullptr ||
           raft_story_fail(story, "n%u cannot have this state: %s", id, refusal);
}

/* "decay n1 4": the disk loses the entries from 4 on, and the node will know it. */
bool raft_story_decay(struct raft_story *story)
{
    struct raft_sim *sim = raft_story_world(story);
    raft_id id;
    uint64_t first;
    if (!raft_story_node(story, story->words[1], &id) ||
        !raft_story_number(story, story->words[2], &first)) {
        return false;
    }

    const struct raft_sim_process *process = raft_sim_process(sim, id);
    if (process->node != nullptr) {
        return raft_story_fail(story, "n%u is running; use \"kill n%u\" first", id, id);
    }

    /* Entries up to the snapshot are not in the log any more. */
    if (first <= process->disk.snapshot || first > process->facts->disk.chain.count) {
        return raft_story_fail(story, "the log on the disk of n%u has no entry %llu", id,
                               (unsigned long long)first);
    }

    raft_sim_lose_entries(sim, id, first);
    return true;
}

/* Turns "log=1,1,2", or "log=4:2,2" (from index 4 on), into an edit. The edit keeps the entries
 * that have these terms already, truncates the rest and appends the others. Without term=, it
 * raises the node's term to that of the last entry. */
static bool read_log(struct raft_story *story, raft_id id, struct raft_edit *edit,
                     raft_term terms[TERMS_MAX])
{
    const char *value = raft_story_value(story, "log");
    const char *list = value;
    raft_term existing_term;
    uint64_t first = 1;
    uint32_t count = 0;
    if (value == nullptr) {
        return true;
    }

    /* A number before a colon is the first index. */
    const char *colon = strchr(value, ':');
    if (colon != nullptr) {
        if (!raft_text_digits(&list, &first) || list != colon || first == 0) {
            return raft_story_fail(story, "invalid log \"%s\"", value);
        }
        list = colon + 1;
    }

    if (!raft_story_terms(story, list, terms, TERMS_MAX, &count)) {
        return false;
    }

    /* A log has no gap. */
    struct raft_sim *sim = raft_story_world(story);
    if (first > 1 && raft_sim_log_part(sim, id, first - 1, &existing_term, 1) == 0) {
        return raft_story_fail(story, "n%u has no entry %llu, so its log would have a gap", id,
                               (unsigned long long)first - 1);
    }

    uint32_t same = 0;
    while (same < count && raft_sim_log_part(sim, id, first + same, &existing_term, 1) == 1 &&
           existing_term == terms[same]) {
        same++;
    }

    bool has_other_entries = raft_sim_log_part(sim, id, first + same, &existing_term, 1) == 1;
    edit->truncate = has_other_entries ? first + same : 0;
    edit->append = terms + same;
    edit->append_count = count - same;

    /* No entry has a higher term than the node that stores it. */
    if (edit->term == 0 && count > 0 && terms[count - 1] > raft_sim_process(sim, id)->facts->term) {
        edit->term = terms[count - 1];
    }
    return true;
}

/* "timer n1 heartbeat pause", "timer n1 all resume" */
bool raft_story_timer(struct raft_story *story)
{
    struct raft_sim *sim = raft_story_world(story);
    const char *name = strcmp(story->words[2], "all") == 0 ? nullptr : story->words[2];
    bool is_pause = strcmp(story->words[3], "pause") == 0;
    raft_id id;

    if (!raft_story_node(story, story->words[1], &id)) {
        return false;
    }
    if (!is_pause && strcmp(story->words[3], "resume") != 0) {
        return raft_story_fail(story, "expected pause or resume, not %s", story->words[3]);
    }

    return (is_pause ? raft_sim_timer_pause(sim, id, name)
                     : raft_sim_timer_resume(sim, id, name)) ||
           raft_story_fail(story,
                           "n%u is down, or has no timer %s; the timers are election, vote, "
                           "heartbeat, transfer and read",
                           id, story->words[2]);
}
