/* SPDX-License-Identifier: MIT
 *
 * Groups the facts of a recording into steps. internal.h defines the terms.
 *
 * 1. The "open" step (recording->facts) collects facts while one sentence fits them all.
 * 2. A fact that does not fit ends that step, and opens the next one.
 * 3. The ended step is "finished": its changes are applied to the scene `past`, describe.c writes
 *    its sentence, and the sentence is inserted after these changes.
 *
 * "Routine" facts are those of log replication. Only recording->routine_left more of their steps
 * are told singly. After that, a write opens one BUSY step that absorbs all routine facts. So does
 * a fact that a busy node has reported late, because its order among the others is not known.
 *
 * A "scene" is the state of the cluster at one moment. `present` is the newest one, and `past` the
 * one after the finished changes. facts_begin and facts_last are times, but facts_end is a place.
 *
 * internal.h describes the public functions.
 */
#include <ctype.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "base/assert.h"
#include "recording/internal.h"

/* After a step of another kind, at least so many routine steps are shown singly. */
enum { ROUTINE_STEPS = 8 };

/* Processes that start or end within this time are one step. */
#define TOGETHER_NS UINT64_C(50000000)
/* The same for changes of the network: one command may end a fault and make another. */
#define NETWORK_TOGETHER_NS UINT64_C(1000000)
/* The same for roles: each node is probed at its own moment. */
#define ROLES_TOGETHER_NS UINT64_C(1000000000)
/* A step of an election takes the changes of so long after its last fact, such as its messages. */
#define AFTERMATH_NS UINT64_C(100000000)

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

bool raft_steps_are_busy(const struct raft_recording *recording)
{
    return recording->facts.count > 0 && recording->facts.list[0].kind == RAFT_FACT_BUSY;
}

bool raft_steps_are_starts(const struct raft_recording *recording)
{
    return recording->facts.count > 0 && recording->facts.list[0].kind == RAFT_FACT_START;
}

/* Returns the place at which the step of this fact begins. That is the node's last input (a message
 * or timeout) if no earlier step includes it, else the end of the changes. */
static size_t find_step_begin(struct raft_recording *recording, const struct raft_fact *fact)
{
    const struct raft_recording_info *info =
        fact->node != 0 ? raft_recording_info(recording, fact->node) : nullptr;
    bool follows_input = info != nullptr && info->input >= recording->facts_end &&
                         info->input >= recording->finished_end;
    return follows_input ? info->input : recording->count;
}

/* Has a busy node reported this fact with a delay? Its order among the others is then not known. */
static bool is_reported_late(const struct raft_recording *recording, const struct raft_fact *fact)
{
    if (!is_routine(fact)) {
        return false;
    }

    const struct raft_scene_node *node = raft_scene_find(&recording->present, fact->node);
    return node->is_late && raft_scene_is_own(node);
}

/* Is this fact the first sign of a new entry? */
static bool begins_write(const struct raft_recording *recording, const struct raft_fact *fact)
{
    /* If the node's log is not seen, only its commit index shows a write. */
    if (fact->kind == RAFT_FACT_COMMIT || fact->kind == RAFT_FACT_LEARN) {
        return raft_scene_find(&recording->present, fact->node)->log.last == 0;
    }

    return fact->kind == RAFT_FACT_WRITE;
}

static void open_step(struct raft_recording *recording, const struct raft_fact *fact, bool is_late)
{
    struct raft_fact *first = &recording->facts.list[0];
    *first = *fact;
    recording->facts.count = 1;
    recording->facts_begin = recording->now;

    if (is_late) {
        first->is_late = true;
        first->kind = RAFT_FACT_BUSY;
    }

    /* When the routine steps are used up, the next write opens a busy step. */
    if (recording->routine_left == 0 && begins_write(recording, fact)) {
        first->kind = RAFT_FACT_BUSY;
    }
}

void raft_steps_add(struct raft_recording *recording, const struct raft_fact *fact)
{
    struct raft_recording_facts *facts = &recording->facts;
    bool is_late = is_reported_late(recording, fact);

    /* A busy step absorbs all routine facts. */
    if (raft_steps_are_busy(recording) && is_routine(fact)) {
        facts->list[0].is_late |= is_late;
        return;
    }

    /* A late fact joins no other step, because it may be older than that step. */
    if (!is_late && merge_into_open_step(recording, fact)) {
        return;
    }
    if (!is_late && fits_open_step(recording, fact)) {
        facts->list[facts->count++] = *fact;
        return;
    }

    if (facts->count > 0) {
        raft_steps_end(recording, find_step_begin(recording, fact));
    }
    open_step(recording, fact, is_late);
}

/* Adds a BROKEN step for a failed check. Its sentence is the first line of the failure's text. */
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

    /* An election that breaks a rule must not also be told as an ordinary win. */
    if (facts->count > 0 && facts->list[0].kind == RAFT_FACT_WON &&
        facts->list[0].node == fact.node) {
        facts->count = 0; /* The failure replaces the step of this win. */
    }
    raft_steps_add(recording, &fact);

    bool ends_with_punctuation = length > 0 && strchr(".:", failure->text[length - 1]) != nullptr;
    if (ends_with_punctuation) {
        length--;
    }
    (void)snprintf(out->text, sizeof out->text, "%.*s.", length, failure->text);
    const int capital = toupper((unsigned char)out->text[0]);
    if (!isdigit((unsigned char)out->text[1])) { /* A name like "n1" gets no capital. */
        out->text[0] = (char)capital;
    }

    (void)snprintf(out->why.text, sizeof out->why.text, "Broken rule: %s.", failure->rule);
    raft_steps_mark_end(recording);
    if (failure->time != 0) { /* Else the step stays open for the act that broke the rule. */
        raft_steps_end(recording, recording->count);
    }
}

void raft_steps_mark_end(struct raft_recording *recording)
{
    recording->facts_end = recording->count;
    recording->facts_last = recording->now;
}

void raft_steps_record(struct raft_recording *recording, const struct raft_fact *fact,
                       const struct raft_recording_change *change)
{
    raft_steps_add(recording, fact);
    if (change != nullptr) {
        raft_recording_change(recording, change);
    }
    raft_steps_mark_end(recording);
}

void raft_steps_end_of(struct raft_recording *recording, raft_id id)
{
    for (uint32_t i = 0; i < recording->facts.count; i++) {
        const struct raft_fact *fact = &recording->facts.list[i];
        bool shows_former_state = is_act_of_raft(fact) && fact->kind != RAFT_FACT_LEARN;
        if (fact->node == id && shows_former_state) {
            raft_steps_end(recording, find_step_begin(recording, fact));
        }
    }
}

void raft_steps_expire(struct raft_recording *recording, uint64_t time)
{
    enum raft_fact_kind kind = recording->facts.list[0].kind;
    /* The first step waits for the logs that the nodes load, if these are seen. */
    bool waits = kind == RAFT_FACT_BUSY || kind == RAFT_FACT_BROKEN ||
                 (kind == RAFT_FACT_START && raft_scene_reports_log(&recording->present.nodes[0]));
    if (!waits && !recording->is_simulated && time > recording->facts_begin + ROLES_TOGETHER_NS) {
        raft_steps_end(recording, recording->facts_end);
    }
}

/* `way` shares its memory with the variant of each kind, such as a cause or a role (fact.h). */
static bool is_same_act(const struct raft_fact *one, const struct raft_fact *other)
{
    return one->kind == other->kind && one->way == other->way && one->is_pre == other->is_pre &&
           one->term == other->term;
}

/* `number` and `first` share their memory with the details of each kind (fact.h). */
static bool has_same_details(const struct raft_fact *one, const struct raft_fact *other)
{
    return one->peer == other->peer && one->number == other->number && one->first == other->first;
}

/* Can one sentence tell that both candidates ask for votes? `age` is that of the open step. */
static bool can_ask_together(const struct raft_recording *recording, const struct raft_fact *last,
                             const struct raft_fact *fact, uint64_t age)
{
    /* The reason of a transfer is about a single node. */
    if (fact->cause == RAFT_TRIGGER_TRANSFER) {
        return false;
    }

    /* The reason names the number of needed votes only for the members of the scene. */
    if (last->has_other_members != fact->has_other_members) {
        return false;
    }

    return last->follows_pre_vote == fact->follows_pre_vote &&
           (recording->is_simulated || age <= TOGETHER_NS);
}

/* Is there an open step with room, whose sentence and reason fit this fact too? */
static bool fits_open_step(const struct raft_recording *recording, const struct raft_fact *fact)
{
    const struct raft_recording_facts *facts = &recording->facts;
    if (facts->count == 0 || facts->count == RAFT_FACTS_MAX) {
        return false;
    }

    const struct raft_fact *last = &facts->list[facts->count - 1];
    if (!is_same_act(last, fact)) {
        return false;
    }

    uint64_t age = recording->now - recording->facts_begin;
    switch ((int)fact->kind) {
    case RAFT_FACT_START:
    case RAFT_FACT_SPLIT:
        return true;
    case RAFT_FACT_PROCESS:
    case RAFT_FACT_DROP:
        return age <= TOGETHER_NS;
    case RAFT_FACT_NETWORK:
        return age <= NETWORK_TOGETHER_NS;
    case RAFT_FACT_ASK:
        return can_ask_together(recording, last, fact, age);
    case RAFT_FACT_MEMBERS:
        return last->member != 0 && fact->member != 0; /* 0 = a whole configuration */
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
        return has_same_details(last, fact);
    default:
        return false;
    }
}

/* Returns true if the open step covers the fact already, or after extending one of its facts: a
 * routine fact may continue the range of entries (`first` to `last`) of the same node. */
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

    /* A leader appends the entry of a configuration that a MEMBERS fact has told already, so that
     * write joins the fact. */
    for (uint32_t i = 0; i < recording->facts.count && is_routine(fact); i++) {
        struct raft_fact *open_fact = &recording->facts.list[i];
        bool writes_its_config = open_fact->kind == RAFT_FACT_MEMBERS &&
                                 fact->kind == RAFT_FACT_WRITE && open_fact->first == fact->first;
        bool is_next = open_fact->kind == fact->kind && open_fact->last + 1 == fact->first &&
                       open_fact->number == fact->number;
        if (open_fact->node == fact->node && (writes_its_config || is_next)) {
            open_fact->last = fact->last;
            return true;
        }
    }
    return false;
}

/* Is the open step about a node whose state comes from probes, and not from its messages? */
static bool is_probed(const struct raft_recording *recording)
{
    const struct raft_scene_node *node =
        raft_scene_find(&recording->present, recording->facts.list[0].node);
    return node != nullptr && (node->unknown & RAFT_SHM_POLLED) != 0;
}

/* A step has the time of its last change, and readers compare that of an election with its table.
 * Returns the place before the later changes, such as those of a node that is starting. */
static size_t exclude_late_changes(const struct raft_recording *recording, size_t place)
{
    const struct raft_fact *fact = &recording->facts.list[0];
    bool is_election = fact->kind == RAFT_FACT_ROLE || (is_act_of_raft(fact) && !is_routine(fact));
    if (!is_election || recording->is_simulated) {
        return place;
    }

    while (place > recording->facts_end &&
           recording->changes[place - 1].time > recording->facts_last + AFTERMATH_NS) {
        place--;
    }
    return place;
}

void raft_steps_end(struct raft_recording *recording, size_t place)
{
    if (recording->facts.count == 0) {
        return;
    }

    if (raft_steps_are_busy(recording)) { /* The step ends with the net change of each log. */
        for (uint32_t i = 0; i < recording->present.count; i++) {
            raft_recording_add_log_diff(recording, &recording->past.nodes[i],
                                        &recording->present.nodes[i], true);
        }
        place = recording->count;
    } else if (is_probed(recording) && place > recording->facts_end) {
        place = recording->facts_end; /* Later messages did not follow from a probe's reading. */
    } else {
        place = exclude_late_changes(recording, place);
    }

    while (recording->finished_end < place) {
        raft_recording_apply(&recording->past, &recording->changes[recording->finished_end++]);
    }

    bool was_routine = is_routine(&recording->facts.list[0]);
    insert_sentence(recording, place);
    recording->facts.count = 0;
    recording->facts_end = recording->finished_end;

    /* Only so many routine steps in a row are told singly. Any other step allows some more, so that
     * the reader sees how the logs catch up after it. */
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
                                                    .left_ns = end > time ? end - time : 0};

        if (end != info->timer_told) {
            info->timer_told = end;
            raft_recording_insert(recording, place++, &timer);
        }
    }
    return place;
}

/* Returns a copy without a final space, or nullptr for an empty text. */
static char *copy_trimmed(const char *text)
{
    size_t bytes = strlen(text);
    char *copy = bytes > 0 ? strndup(text, bytes - (text[bytes - 1] == ' ')) : nullptr;
    ASSERT(copy != nullptr || text[0] == '\0');
    return copy;
}

/* Inserts the sentence of the open step at this place, unless there is nothing to tell. */
static void insert_sentence(struct raft_recording *recording, size_t place)
{
    struct raft_describe out;
    if (!raft_describe_step(recording, &out)) {
        return;
    }

    uint64_t time = place > 0 ? recording->changes[place - 1].time : recording->now;
    const struct raft_fact *fact = &recording->facts.list[0];
    /* A step without changes gets the time of its first fact. */
    time = MAX(time, recording->facts_begin);

    /* entry_type is 1 + the type of the entry, because 0 means that it is not known. */
    struct raft_recording_sentence subject = {
        .fact = fact->kind,
        .is_pre = fact->is_pre,
        .peer = fact->peer,
        .begun = recording->facts_begin,
        .term = fact->is_pre ? 0 : fact->term,
        .focus = out.why.focus,
        .failed_at = fact->kind == RAFT_FACT_BROKEN ? fact->failed_at : 0,
        .has_client = fact->kind == RAFT_FACT_WRITE && fact->entry_type == 1 + RAFT_ENTRY_COMMAND};

    for (uint32_t i = 0; i < recording->facts.count; i++) {
        subject.nodes |= UINT64_C(1) << fact[i].node % 64;
        subject.has_error |= fact->kind == RAFT_FACT_PROCESS && fact[i].text[0] != '\0';
    }

    subject.repetition = raft_recording_note_attempt(recording, subject.nodes);
    place = add_timers(recording, place, time);
    const struct raft_recording_change sentence = {.time = time,
                                                   .kind = RAFT_RECORDING_SENTENCE,
                                                   .node = fact->node,
                                                   .text = copy_trimmed(out.text),
                                                   .why = copy_trimmed(out.why.text),
                                                   .sentence = subject};
    raft_recording_insert(recording, place, &sentence);

    recording->finished_end = place + 1;
    recording->steps++;

    if (recording->watch != nullptr) {
        recording->watch(recording, &out);
    }
}
