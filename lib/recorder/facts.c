/* SPDX-License-Identifier: MIT
 *
 * Groups facts into steps. A fact is one act of a node, such as a vote. The open step collects
 * facts while one sentence fits them all. Another fact ends the step: describe.c writes its
 * sentence, which is inserted among the changes. A `place` is an index into these changes. Those
 * before `told` have their sentence, and are applied to the scene `past`.
 *
 * Routine facts are those of log replication. When `routine_left` is used up, they are merged into
 * one BUSY step. recording_internal.h describes the public functions.
 */
#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "base/assert.h"
#include "recorder/recording_internal.h"

/* After a step of another kind, at least so many routine steps are shown singly. */
enum { ROUTINE_STEPS = 8 };

/* Processes that start or end within this time are one step. */
#define TOGETHER_NS UINT64_C(50000000)
/* The same for changes of the network: one command may end a fault and make another. */
#define NETWORK_TOGETHER_NS UINT64_C(1000000)
/* The same for roles: each node is probed at its own moment. */
#define ROLES_TOGETHER_NS UINT64_C(1000000000)

static bool fits_open_step(const struct raft_recording *recording, const struct raft_fact *fact);
static bool merge_into_open_step(struct raft_recording *recording, const struct raft_fact *fact);
static void insert_sentence(struct raft_recording *recording, size_t place);

static bool is_routine(const struct raft_fact *fact)
{
    return fact->kind == RAFT_FACT_WRITE || fact->kind == RAFT_FACT_COMMIT ||
           fact->kind == RAFT_FACT_LEARN || fact->kind == RAFT_FACT_STORE;
}

/* Is it a part of an election or of log replication? RAFT_FACT_KINDS lists these kinds in a row. */
static bool is_act_of_raft(const struct raft_fact *fact)
{
    return fact->kind >= RAFT_FACT_ASK && fact->kind <= RAFT_FACT_LEARN;
}

bool raft_facts_are_busy(const struct raft_recording *recording)
{
    return recording->facts.count > 0 && recording->facts.list[0].kind == RAFT_FACT_BUSY;
}

/* Returns the place of the message or timeout that has led to a fact: its step begins there. */
static size_t find_step_begin(struct raft_recording *recording, const struct raft_fact *fact)
{
    const struct raft_recording_info *info =
        fact->node != 0 ? raft_recording_info(recording, fact->node) : NULL;
    bool follows_input =
        info != NULL && info->input >= recording->facts_end && info->input >= recording->told;
    return follows_input ? info->input : recording->count;
}

void raft_facts_add(struct raft_recording *recording, const struct raft_fact *fact)
{
    struct raft_recording_facts *facts = &recording->facts;
    bool is_busy = raft_facts_are_busy(recording);
    if ((is_busy && is_routine(fact)) || merge_into_open_step(recording, fact)) {
        return;
    }
    if (facts->count > 0 && (is_busy || !fits_open_step(recording, fact))) {
        raft_facts_end_step(recording, find_step_begin(recording, fact));
    }
    facts->list[facts->count] = *fact;
    const struct raft_scene_node *node = raft_scene_find(&recording->present, fact->node);
    /* If the node's log is not seen, a new commit index is the first sign of a write. */
    bool begins_write = fact->kind == RAFT_FACT_WRITE ||
                        (is_routine(fact) && node->log.last == 0 && fact->kind != RAFT_FACT_STORE);
    if (facts->count == 0 && begins_write && recording->routine_left == 0) {
        facts->list[0].kind = RAFT_FACT_BUSY;
    }
    recording->facts_begin = facts->count == 0 ? recording->now : recording->facts_begin;
    facts->count++;
}

void raft_recording_fail(struct raft_recording *recording,
                         const struct raft_recording_failure *failure)
{
    struct raft_recording_facts *facts = &recording->facts;
    struct raft_describe *out = &recording->verdict;
    const struct raft_fact fact = {.kind = RAFT_FACT_BROKEN,
                                   .node = failure->node,
                                   .term = failure->term,
                                   .failed_at = failure->time};
    int length = (int)strcspn(failure->text, "\n");
    raft_recording_advance(recording, failure->found);
    if (facts->count > 0 && facts->list[0].kind == RAFT_FACT_WON &&
        facts->list[0].node == fact.node) {
        facts->count = 0; /* The failure replaces the step of this win. */
    }
    raft_facts_add(recording, &fact);
    bool ends_with_punctuation = length > 0 && strchr(".:", failure->text[length - 1]) != NULL;
    length -= ends_with_punctuation ? 1 : 0;
    (void)snprintf(out->text, sizeof out->text, "%.*s.", length, failure->text);
    const int capital = toupper((unsigned char)out->text[0]);
    if (!isdigit((unsigned char)out->text[1])) { /* A name like "n1" gets no capital. */
        out->text[0] = (char)capital;
    }
    (void)snprintf(out->why.text, sizeof out->why.text, "Broken rule: %s.", failure->rule);
    raft_facts_mark_end(recording);
    if (failure->time != 0) { /* No act of a node follows. */
        raft_facts_end_step(recording, recording->count);
    }
}

void raft_facts_mark_end(struct raft_recording *recording)
{
    recording->facts_end = recording->count;
    recording->facts_last = recording->now;
}

void raft_facts_record(struct raft_recording *recording, const struct raft_fact *fact,
                       const struct raft_recording_change *change)
{
    raft_facts_add(recording, fact);
    if (change != NULL) {
        raft_recording_change(recording, change);
    }
    raft_facts_mark_end(recording);
}

void raft_facts_end_step_of(struct raft_recording *recording, raft_id id)
{
    for (uint32_t i = 0; i < recording->facts.count; i++) {
        const struct raft_fact *fact = &recording->facts.list[i];
        bool shows_former_state = is_act_of_raft(fact) && fact->kind != RAFT_FACT_LEARN;
        if (fact->node == id && shows_former_state) {
            raft_facts_end_step(recording, find_step_begin(recording, fact));
        }
    }
}

void raft_facts_expire(struct raft_recording *recording, uint64_t time)
{
    enum raft_fact_kind kind = recording->facts.list[0].kind;
    /* The first step waits for the logs that the nodes load, if these are seen. */
    bool waits = kind == RAFT_FACT_BUSY || kind == RAFT_FACT_BROKEN ||
                 (kind == RAFT_FACT_START && raft_scene_reports_log(&recording->present.nodes[0]));
    if (!waits && !recording->is_simulated && time > recording->facts_begin + ROLES_TOGETHER_NS) {
        raft_facts_end_step(recording, recording->facts_end);
    }
}

/* Do the sentence and the reason of the last fact fit this one too? */
static bool fits_open_step(const struct raft_recording *recording, const struct raft_fact *fact)
{
    const struct raft_fact *last = &recording->facts.list[recording->facts.count - 1];
    uint64_t age = recording->now - recording->facts_begin;
    /* `way`, `number` and `first` are unions: they compare the details of any kind. */
    if (last->kind != fact->kind || last->way != fact->way || last->is_pre != fact->is_pre ||
        last->term != fact->term || recording->facts.count == RAFT_FACTS_MAX) {
        return false;
    }
    switch ((int)fact->kind) {
    case RAFT_FACT_START:
        return true;
    case RAFT_FACT_PROCESS:
    case RAFT_FACT_DROP:
        return age <= TOGETHER_NS;
    case RAFT_FACT_NETWORK:
        return age <= NETWORK_TOGETHER_NS;
    case RAFT_FACT_ASK:
        return fact->cause != RAFT_FACT_TRANSFER &&
               (recording->is_simulated || age <= TOGETHER_NS) &&
               last->has_other_members == fact->has_other_members;
    case RAFT_FACT_MEMBERS:
        return last->member != 0 && fact->member != 0;
    case RAFT_FACT_PROBED:
    case RAFT_FACT_ROLE:
        return fact->role != RAFT_SCENE_LEADER && age <= ROLES_TOGETHER_NS;
    case RAFT_FACT_LEARN:
    case RAFT_FACT_SNAPSHOT:
        return last->last == fact->last;
    case RAFT_FACT_ANSWER:
    case RAFT_FACT_MISFIT:
    case RAFT_FACT_STORE:
    case RAFT_FACT_TIME:
        return last->peer == fact->peer && last->number == fact->number &&
               last->first == fact->first;
    default:
        return false;
    }
}

/* Merges the fact into one of the same node that it continues. Returns whether it did. */
static bool merge_into_open_step(struct raft_recording *recording, const struct raft_fact *fact)
{
    const struct raft_fact *first = &recording->facts.list[0];
    /* The step of a failed check includes the act of the node that has broken the rule. */
    if (recording->facts.count > 0 && first->kind == RAFT_FACT_BROKEN) {
        bool is_voting = fact->kind == RAFT_FACT_ASK || fact->kind == RAFT_FACT_ANSWER;
        bool is_later_election = is_voting && first->term != 0 && fact->term > first->term;
        return first->node == fact->node && !is_later_election && is_act_of_raft(fact) &&
               recording->now - recording->facts_begin <= TOGETHER_NS;
    }
    for (uint32_t i = 0; i < recording->facts.count && is_routine(fact); i++) {
        struct raft_fact *own = &recording->facts.list[i];
        bool writes_its_config = own->kind == RAFT_FACT_MEMBERS && fact->kind == RAFT_FACT_WRITE &&
                                 own->first == fact->first;
        bool is_next =
            own->kind == fact->kind && own->last + 1 == fact->first && own->number == fact->number;
        if (own->node == fact->node && (writes_its_config || is_next)) {
            own->last = fact->last;
            return true;
        }
    }
    return false;
}

static bool is_probed(const struct raft_recording *recording)
{
    const struct raft_scene_node *node =
        raft_scene_find(&recording->present, recording->facts.list[0].node);
    return node != NULL && (node->unknown & RAFT_SHM_POLLED) != 0;
}

void raft_facts_end_step(struct raft_recording *recording, size_t place)
{
    if (recording->facts.count == 0) {
        return;
    }
    if (raft_facts_are_busy(recording)) {
        for (uint32_t i = 0; i < recording->present.count; i++) {
            raft_recording_add_log_diff(recording, &recording->past.nodes[i],
                                        &recording->present.nodes[i], true);
        }
        place = recording->count;
    } else if (is_probed(recording) && place > recording->facts_end) {
        place = recording->facts_end; /* Later messages did not follow from a probe's reading. */
    }
    while (recording->told < place) {
        raft_recording_apply(&recording->past, &recording->changes[recording->told++]);
    }
    bool was_routine = is_routine(&recording->facts.list[0]);
    insert_sentence(recording, place);
    recording->facts.count = 0;
    recording->facts_end = recording->told;
    if (was_routine && recording->routine_left > 0) {
        recording->routine_left--;
    } else if (!was_routine && recording->routine_left < ROUTINE_STEPS) {
        recording->routine_left = ROUTINE_STEPS;
    }
}

/* Inserts the election timers that changed since the last step. Returns the next place. */
static size_t add_timers(struct raft_recording *recording, size_t place, uint64_t time)
{
    for (uint32_t i = 0; i < recording->past.count; i++) {
        struct raft_recording_info *info = &recording->infos[i];
        const struct raft_scene_node *node = &recording->past.nodes[i];
        bool runs = node->role == RAFT_SCENE_FOLLOWER || node->role == RAFT_SCENE_CANDIDATE;
        uint64_t end = runs ? info->timer : 0;
        const struct raft_recording_change timer = {.time = time,
                                                    .kind = RAFT_RECORDING_TIMER,
                                                    .node = node->id,
                                                    .a = end > time ? end - time : 0};
        if (end != info->timer_told) {
            info->timer_told = end;
            raft_recording_insert(recording, place++, &timer);
        }
    }
    return place;
}

/* Returns a copy without a final space, or NULL for an empty text. */
static char *copy_trimmed(const char *text)
{
    size_t bytes = strlen(text);
    char *copy = bytes > 0 ? strndup(text, bytes - (text[bytes - 1] == ' ')) : NULL;
    ASSERT(copy != NULL || text[0] == '\0');
    return copy;
}

/* Inserts the sentence of the present step at this place, if there is one. */
static void insert_sentence(struct raft_recording *recording, size_t place)
{
    struct raft_describe out;
    if (!raft_describe_step(recording, &out)) {
        return;
    }
    uint64_t time = place > 0 ? recording->changes[place - 1].time : recording->now;
    const struct raft_fact *fact = &recording->facts.list[0];
    /* A step without changes gets the time of its first fact. */
    time = time > recording->facts_begin ? time : recording->facts_begin;
    const struct raft_scene_focus *focus = &out.why.focus;
    bool is_broken = fact->kind == RAFT_FACT_BROKEN;
    bool is_error = false;
    for (uint32_t i = 0; i < recording->facts.count && fact->kind == RAFT_FACT_PROCESS; i++) {
        is_error |= recording->facts.list[i].text[0] != '\0';
    }
    place = add_timers(recording, place, time);
    /* RAFT_RECORDING_SAY in recording_internal.h explains a, b, c and count. */
    const struct raft_recording_change sentence = {.time = time,
                                                   .kind = RAFT_RECORDING_SAY,
                                                   .node = fact->node,
                                                   .text = copy_trimmed(out.text),
                                                   .why = copy_trimmed(out.why.text),
                                                   .a = focus->index,
                                                   .b = is_broken ? fact->failed_at : focus->term,
                                                   .c = focus->is_doomed || is_error ? 1 : 0,
                                                   .term = fact->is_pre ? 0 : fact->term,
                                                   .count = fact->kind + 1};
    raft_recording_insert(recording, place, &sentence);
    recording->told = place + 1;
    recording->steps++;
    if (recording->watch != NULL) {
        recording->watch(recording, &out);
    }
}
