/* SPDX-License-Identifier: MIT
 *
 * `expect` and `run until`. Their conditions are those of `wait` (view/condition.h), extended by
 * the terms of story_claims.c.
 */
#include <string.h>

#include "base/assert.h"
#include "base/text.h"
#include "story/story.h"
#include "story/view.h"
#include "view/condition_term.h"

enum { RUN_UNTIL_DEFAULT_US = 10 * 1000 * 1000, TEXT_BYTES = 800 };

struct expectation {
    struct raft_story *story;
    unsigned first; /* index in story->words of the condition's first word */
    struct raft_condition *condition;
    bool holds;
};

static struct raft_view view; /* static because it is large */

static int measure_converged(int argc, const char *const *argv)
{
    return argc > 0 && strcmp(argv[0], "converged") == 0 ? 1 : 0;
}

/* Are the words a valid condition of `wait` with `not`, `&` or `|`? Then they are grouped as there:
 * in "not leader term=9", term=9 is no claim about the leader. Warns if that splits a claim. */
static bool is_combined_as_in_wait(struct raft_story *story, int argc, const char *const *argv)
{
    struct raft_condition *condition = nullptr;
    struct raft_condition *claims = nullptr;
    char unused[TEXT_BYTES];
    bool is_combined = false;
    bool is_valid =
        raft_condition_parse(argc, argv, 0, &condition, unused, sizeof unused) == RAFT_OK &&
        raft_condition_check(condition, &view, unused, sizeof unused) == RAFT_OK;

    for (uint32_t i = 0; is_valid && i < condition->terms_count; i++) {
        const struct raft_condition_term *term = &condition->terms[i];
        is_combined |= term->negated || term->join != RAFT_CONDITION_CLAUSE;
    }

    /* A different number of terms shows that the two grammars group the words differently. */
    if (is_combined &&
        raft_condition_parse_with(raft_story_measure_term, argc, argv, &claims, unused,
                                  sizeof unused) == RAFT_OK &&
        claims->terms_count != condition->terms_count) {
        raft_story_warn(
            story,
            "in a condition with not, & or |, the terms after \"leader\" apply to the cluster: put "
            "them before \"leader\", or write \"leader up ...\" to test the leader itself");
    }

    raft_condition_free(&claims);
    raft_condition_free(&condition);
    return is_combined;
}

/* Parses the words from expectation->first up to `end` into expectation->condition. */
static bool parse(struct expectation *expectation, unsigned end)
{
    struct raft_story *story = expectation->story;
    char message[TEXT_BYTES];
    int argc = (int)(end - expectation->first);
    const char *const *argv = (const char *const *)story->words + expectation->first;

    raft_story_view(raft_story_world(story), &view);
    raft_condition_extension *measure =
        is_combined_as_in_wait(story, argc, argv) ? measure_converged : raft_story_measure_term;

    if (raft_condition_parse_with(measure, argc, argv, &expectation->condition, message,
                                  sizeof message) != RAFT_OK ||
        raft_condition_check(expectation->condition, &view, message, sizeof message) != RAFT_OK) {
        return raft_story_fail(story, "%s; see CONDITIONS in raftctl help story", message);
    }

    /* `new-leader` is judged against the leader that the last fault has hit. */
    expectation->condition->succession.hit = story->hit;
    return true;
}

/* Prepares one term (part) of the condition for raft_condition_holds(). Evaluates a term of
 * story_claims.c. For a breakpoint or a substate, sets what `wait` would learn from events. Returns
 * false if the term is invalid in a story. */
static bool update_term(const struct expectation *expectation, struct raft_condition_term *term,
                        struct raft_story_judgement *result)
{
    struct raft_story *story = expectation->story;
    if (term->kind == RAFT_CONDITION_EXTENSION) {
        bool good = raft_story_judge_term(story, expectation->first + (unsigned)term->first,
                                          expectation->first + (unsigned)term->end, result);
        /* An unknown term holds neither with `not` nor without it. */
        term->seen = result->is_unknown ? term->negated : result->holds;
        return good;
    }

    if (term->kind == RAFT_CONDITION_BREAK) {
        term->seen = raft_sim_has_acted(story->sim, term->number);
    }

    /* After a restart, an append that was still on its way can commit old entries once more. */
    if (term->is_relative && !term->seen && story->guest == nullptr && !story->sim->has_forgotten) {
        raft_index committed = story->sim->audit->committed.count;
        term->base = committed > view.commit ? committed : view.commit;
        term->seen = true;
    }

    /* A substate can pass within one step, so the process notes each one that it has had. */
    term->seen_count = 0;
    for (raft_id id = 1; term->kind == RAFT_CONDITION_SUBSTATE && id <= story->options.nodes;
         id++) {
        if ((raft_sim_process(story->sim, id)->seen >> term->number & 1) != 0) {
            term->seen_ids[term->seen_count++] = id;
        }
    }

    return term->kind != RAFT_CONDITION_EVENT ||
           raft_story_fail(story,
                           "stories do not support the event condition; read the trace instead");
}

/* Sets expectation->holds. Returns false if the condition is invalid. */
static bool evaluate(struct expectation *expectation)
{
    struct raft_story *story = expectation->story;
    struct raft_condition *condition = expectation->condition;
    struct raft_story_judgement unused;
    bool needs_view = false;

    /* The view is filled only if a term reads it, because this runs after each event. */
    for (uint32_t i = 0; i < condition->terms_count; i++) {
        needs_view |= condition->terms[i].kind != RAFT_CONDITION_EXTENSION;
        if (!update_term(expectation, &condition->terms[i], &unused)) {
            return false;
        }
    }

    if (needs_view) {
        raft_story_view(story->sim, &view);
    }

    /* The story follows the leader at each event, so `stable` can count from before this
     * command. */
    raft_story_note_leader(story);
    condition->stability.reported = (struct raft_tenure){
        .id = story->leader, .term = story->leader_term, .since = story->leader_since};

    expectation->holds = raft_condition_holds(condition, &view);
    return true;
}

/* Fails the story with the first term that does not hold. The message begins with `before`. */
static bool fail_unmet(const struct expectation *expectation, const char *before)
{
    struct raft_story *story = expectation->story;
    struct raft_condition_term *term = expectation->condition->terms;
    struct raft_story_judgement result = {.text = ""};
    char text[TEXT_BYTES] = "";

    while (term->holds) {
        term++;
    }

    story->is_unmet = true;
    /* A term of story_claims.c has its own text, which does not fit if `not` made it fail. */
    if (update_term(expectation, term, &result) && result.text[0] != '\0' &&
        (!term->negated || result.is_unknown)) {
        return raft_story_fail(story, "%s%s", before, result.text);
    }

    FILE *file = fmemopen(text, sizeof text, "w");
    ASSERT(file != nullptr);
    fprintf(file, "%s%s", term->negated ? " not" : "", term->text[0] != '\0' ? " " : "");
    fputs(term->text, file);
    for (int i = term->first; i < term->end; i++) {
        fprintf(file, " %s", story->words[expectation->first + (unsigned)i]);
    }

    if (term->kind == RAFT_CONDITION_EXTENSION || term->kind == RAFT_CONDITION_LEADER ||
        term->kind == RAFT_CONDITION_NO_LEADER || term->kind == RAFT_CONDITION_BREAK) {
        fprintf(file, story->leader != 0 ? " (leader: n%u)" : " (leader: none)", story->leader);
    } else {
        fputs(": ", file);
        raft_condition_print_value(expectation->condition, term, &view, file);
    }

    (void)fclose(file); /* It fails if the text is cut. */
    text[sizeof text - 1] = '\0';
    raft_text_mark_cut(text, sizeof text);
    return raft_story_fail(story, "%snot true:%s", before, text);
}

/* Runs the next event, or lets time pass until `stable` becomes true. Fails the story if neither
 * happens by `until`. */
static bool advance(const struct expectation *expectation, raft_time until)
{
    struct raft_story *story = expectation->story;
    raft_time deadline = raft_condition_deadline(expectation->condition);
    char before[48] = "timed out: ";
    if (raft_story_step(story, deadline < until ? deadline : until) ||
        (story->why[0] == '\0' && raft_sim_now(story->sim) >= deadline)) {
        return true;
    }

    const struct raft_hit *hit = raft_sim_hit(story->sim);
    if (hit != nullptr) {
        (void)snprintf(before, sizeof before, "stopped at b%llu: ", (unsigned long long)hit->id);
    }
    return fail_unmet(expectation, before);
}

/* Judges the condition in the words [first, end). If `until` is not nullptr, runs the world until
 * the condition holds, but not beyond that time. */
static bool require_condition(struct raft_story *story, unsigned first, unsigned end,
                              const raft_time *until)
{
    struct expectation expectation = {.story = story, .first = first};
    char message[TEXT_BYTES];
    bool good = parse(&expectation, end) && evaluate(&expectation);
    while (good && !expectation.holds) {
        good = until != nullptr ? advance(&expectation, *until) && evaluate(&expectation)
                                : fail_unmet(&expectation, "");
    }

    if (good && raft_condition_lacks_node(expectation.condition, &view, message, sizeof message)) {
        raft_story_warn(story, "%s", message);
    }

    raft_condition_free(&expectation.condition);
    return good && story->why[0] == '\0';
}

bool raft_story_test(struct raft_story *story, const char *condition, bool *holds)
{
    struct expectation expectation = {.story = story};
    bool good = raft_story_split(story, condition, strlen(condition)) &&
                parse(&expectation, story->words_count) && evaluate(&expectation);
    *holds = expectation.holds;
    raft_condition_free(&expectation.condition);
    return good;
}

void raft_story_note_fault(struct raft_story *story)
{
    if (story->leader == 0) {
        return;
    }
    const struct raft_leadership leader = {story->leader, story->leader_term};

    /* The leader is down, or has stepped down. */
    if (raft_sim_process(story->sim, leader.id)->facts->role != RAFT_ROLE_LEADER ||
        raft_sim_node(story->sim, leader.id) == nullptr) {
        story->hit = leader;
        return;
    }

    raft_story_view(story->sim, &view);
    if (raft_sim_process(story->sim, leader.id)->paused || raft_view_is_cut_off(&view, leader.id)) {
        story->hit = leader;
    }
}

bool raft_story_expect(struct raft_story *story)
{
    /* What was seen is cleared before each command, and `expect` runs no event. */
    for (unsigned i = 1; i < story->words_count; i++) {
        if (strncmp(story->words[i], "seen=", 5) == 0) {
            raft_story_warn(story, "%s is never true in expect: use substate= or \"run until\"",
                            story->words[i]);
        }
    }

    return require_condition(story, 1, story->words_count, nullptr);
}

bool raft_story_run_until(struct raft_story *story)
{
    raft_time within = RUN_UNTIL_DEFAULT_US;
    unsigned end = story->words_count;
    if (strncmp(story->words[end - 1], "within=", 7) == 0) {
        end--;
        if (!raft_story_duration(story, story->words[end] + 7, &within)) {
            return false;
        }
    }

    raft_time until = raft_sim_now(raft_story_world(story)) + within;
    return require_condition(story, 2, end, &until);
}
