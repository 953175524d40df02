/* SPDX-License-Identifier: MIT
 *
 * Facts that belong together become one step with one sentence.
 */
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "recorder/recording_internal.h"

/* Steps of replication in a row that are told one by one after something else was told. */
enum { ROUTINE_AGAIN = 8 };

/* Processes that start or end within this time are one step. */
#define TOGETHER_NS UINT64_C(50000000)
/* The same for changes of the network: one command may end a fault and make another. */
#define AT_ONCE_NS UINT64_C(1000000)

static bool joins_last(const struct raft_recording *recording, const struct raft_fact *fact);
static bool joins_own(struct raft_recording *recording, const struct raft_fact *fact);
static void say(struct raft_recording *recording, size_t place);

static bool is_routine(const struct raft_fact *fact)
{
    return fact->kind == RAFT_FACT_WRITE || fact->kind == RAFT_FACT_COMMIT ||
           fact->kind == RAFT_FACT_LEARN || (fact->kind == RAFT_FACT_STORE && fact->removed == 0);
}

bool raft_facts_are_busy(const struct raft_recording *recording)
{
    return recording->facts.count > 0 && recording->facts.list[0].kind == RAFT_FACT_BUSY;
}

/* Returns where the input begins that has led to a fact. */
static size_t find_place(struct raft_recording *recording, const struct raft_fact *fact)
{
    const struct raft_recording_seat *seat =
        fact->node != 0 ? raft_recording_seat(recording, fact->node) : NULL;
    bool is_input =
        seat != NULL && seat->input >= recording->facts_end && seat->input >= recording->told;
    return is_input ? seat->input : recording->count;
}

void raft_facts_add(struct raft_recording *recording, const struct raft_fact *fact)
{
    struct raft_recording_facts *facts = &recording->facts;
    bool is_busy = raft_facts_are_busy(recording);
    if ((is_busy && is_routine(fact)) || joins_own(recording, fact)) {
        return;
    }
    if (facts->count > 0 && (is_busy || !joins_last(recording, fact))) {
        raft_facts_tell(recording, find_place(recording, fact));
    }
    facts->list[facts->count] = *fact;
    if (facts->count == 0 && fact->kind == RAFT_FACT_WRITE && recording->routine == 0) {
        const struct raft_scene_node *leader = raft_scene_leader(&recording->present);
        facts->list[0] = (struct raft_fact){
            .kind = RAFT_FACT_BUSY, .first = leader != NULL ? leader->log.last + 1 : fact->first};
    }
    recording->facts_begin = facts->count == 0 ? recording->now : recording->facts_begin;
    facts->count++;
}

void raft_facts_more(struct raft_recording *recording)
{
    recording->facts_end = recording->count;
    recording->facts_last = recording->now;
}

/* Is it about the same as the last one? */
static bool joins_last(const struct raft_recording *recording, const struct raft_fact *fact)
{
    const struct raft_fact *last = &recording->facts.list[recording->facts.count - 1];
    bool is_same = last->kind == fact->kind && last->is_pre == fact->is_pre &&
                   recording->facts.count < RAFT_FACTS_MAX;
    if (fact->kind == RAFT_FACT_STORE || fact->kind == RAFT_FACT_MISFIT) {
        return is_same && last->first == fact->first;
    }
    uint64_t age = recording->now - recording->facts_begin;
    bool is_late = (fact->kind == RAFT_FACT_PROCESS && age > TOGETHER_NS) ||
                   (fact->kind == RAFT_FACT_NETWORK && age > AT_ONCE_NS);
    return is_same && last->term == fact->term && !is_late;
}

/* Does it continue what the same node has just done? Then it is one fact. */
static bool joins_own(struct raft_recording *recording, const struct raft_fact *fact)
{
    struct raft_fact *own = NULL;
    for (uint32_t i = recording->facts.count; i > 0 && own == NULL; i--) {
        own =
            recording->facts.list[i - 1].node == fact->node ? &recording->facts.list[i - 1] : NULL;
    }
    if (own == NULL) {
        return false;
    }
    bool is_first = own->kind == RAFT_FACT_WON && fact->kind == RAFT_FACT_WRITE && own->last == 0 &&
                    fact->number == RAFT_ENTRY_NOOP;
    bool is_next = own->kind == fact->kind && own->last + 1 == fact->first &&
                   (fact->kind == RAFT_FACT_STORE || fact->kind == RAFT_FACT_WRITE ||
                    fact->kind == RAFT_FACT_LEARN || fact->kind == RAFT_FACT_COMMIT);
    bool is_new = own->kind == fact->kind && fact->kind == RAFT_FACT_STORE && own->last == 0 &&
                  own->first == fact->first; /* after it has removed others */
    bool is_config = own->kind == RAFT_FACT_MEMBERS && fact->kind == RAFT_FACT_WRITE &&
                     own->first == fact->first;
    if (is_config) {
        return true;
    }
    if (is_new) {
        own->term = fact->term;
    }
    if (is_first || is_new) {
        own->first = fact->first;
    }
    if (is_first || is_next || is_new) {
        own->term = own->term == fact->term ? own->term : 0; /* several terms */
        own->last = fact->last;
    }
    return is_first || is_next || is_new;
}

void raft_facts_tell(struct raft_recording *recording, size_t place)
{
    if (recording->facts.count == 0) {
        return;
    }
    if (raft_facts_are_busy(recording)) {
        for (uint32_t i = 0; i < recording->present.count; i++) {
            raft_recording_match(recording, &recording->past.nodes[i], &recording->present.nodes[i],
                                 true);
        }
        place = recording->count;
    }
    while (recording->told < place) {
        raft_recording_apply(&recording->past, &recording->changes[recording->told++]);
    }
    bool is_one_of_many = is_routine(&recording->facts.list[0]);
    say(recording, place);
    recording->facts.count = 0;
    recording->facts_end = recording->told;
    if (is_one_of_many) {
        recording->routine -= recording->routine > 0 ? 1 : 0;
    } else {
        recording->routine =
            recording->routine > ROUTINE_AGAIN ? recording->routine : ROUTINE_AGAIN;
    }
}

/* Adds the election timeouts that have begun anew since the last step. */
static size_t add_timers(struct raft_recording *recording, size_t place, uint64_t time)
{
    for (uint32_t i = 0; i < recording->past.count; i++) {
        struct raft_recording_seat *seat = &recording->seats[i];
        const struct raft_scene_node *node = &recording->past.nodes[i];
        bool runs = node->role == RAFT_SCENE_FOLLOWER || node->role == RAFT_SCENE_CANDIDATE;
        uint64_t end = runs ? seat->timer : 0;
        const struct raft_recording_change timer = {.time = time,
                                                    .kind = RAFT_RECORDING_TIMER,
                                                    .node = node->id,
                                                    .a = end > time ? end - time : 0};
        if (end != seat->timer_told) {
            seat->timer_told = end;
            raft_recording_insert(recording, place++, &timer);
        }
    }
    return place;
}

static char *copy(const char *text)
{
    char *mine = text[0] != '\0' ? strdup(text) : NULL;
    ASSERT(mine != NULL || text[0] == '\0');
    return mine;
}

static void say(struct raft_recording *recording, size_t place)
{
    struct raft_tell tell;
    if (!raft_tell_step(recording, &tell)) {
        return;
    }
    uint64_t time = place > 0 ? recording->changes[place - 1].time : recording->now;
    const struct raft_fact *fact = &recording->facts.list[0];
    bool is_election = fact->kind == RAFT_FACT_ASK || fact->kind == RAFT_FACT_WON;
    place = add_timers(recording, place, time);
    const struct raft_recording_change sentence = {.time = time,
                                                   .kind = RAFT_RECORDING_SAY,
                                                   .text = copy(tell.text),
                                                   .why = copy(tell.why),
                                                   .a = tell.focus.index,
                                                   .b = tell.focus.term,
                                                   .c = tell.focus.is_doomed ? 1 : 0,
                                                   .term = is_election ? fact->term : 0,
                                                   .count = fact->kind == RAFT_FACT_WON ? fact->node
                                                                                        : 0};
    raft_recording_insert(recording, place, &sentence);
    recording->told = place + 1;
    recording->steps++;
    memcpy(recording->standing, tell.standing, sizeof recording->standing);
}
