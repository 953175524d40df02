/* SPDX-License-Identifier: MIT
 *
 * Reads the events of the status table into a recording. shm/event.h explains the fields a to d of
 * each event, and recording_internal.h the facts, changes and seats that are made of them.
 */
#include <signal.h>
#include <stdlib.h>

#include "base/assert.h"
#include "raft/config.h"
#include "raft/effect.h"
#include "recorder/recording_internal.h"
#include "shm/event_text.h"

/* A timeout so soon after the command `campaign` is its effect. */
#define COMMAND_NS UINT64_C(1000000000)

static void take_state(struct raft_recording *recording, const struct raft_shm_event *event);
static void take_process(struct raft_recording *recording, const struct raft_shm_event *event);
static void take_trace(struct raft_recording *recording, const struct raft_shm_event *event);

static void take_print(struct raft_recording *recording, const struct raft_shm_event *event)
{
    struct raft_recording_change *print =
        &recording->prints[recording->prints_count++ % RAFT_RECORDING_PRINTS];
    char text[RAFT_SHM_SENTENCE];
    raft_shm_event_text(event, text, sizeof text);
    free(print->text);
    *print = (struct raft_recording_change){
        .time = recording->now, .node = event->node, .text = raft_strdup(text)};
}

void raft_recording_event(struct raft_recording *recording, const struct raft_shm_event *event,
                          uint64_t time)
{
    raft_recording_advance(recording, time);
    recording->is_whole |= event->seq == 1;
    if (event->type != RAFT_SHM_EVENT_PROCESS &&
        recording->sides_nodes != recording->present.count) {
        raft_recording_take_sides(recording); /* New nodes have started. */
    }
    raft_recording_cluster_event(recording, event);
    if (event->type == RAFT_SHM_EVENT_PROGRAM && recording->is_simulated) {
        take_print(recording, event);
        return;
    }
    if (event->node == 0 || raft_recording_seat(recording, event->node) == NULL) {
        return;
    }
    if (event->data.change == RAFT_SHM_CHANGE_CAMPAIGN) {
        raft_recording_seat(recording, event->node)->commanded = recording->now;
    }
    switch (event->type) {
    case RAFT_SHM_EVENT_ROLE:
    case RAFT_SHM_EVENT_SUBSTATE:
    case RAFT_SHM_EVENT_LEADER:
        take_state(recording, event);
        break;
    case RAFT_SHM_EVENT_PROCESS:
        take_process(recording, event);
        break;
    case RAFT_SHM_EVENT_TRACE:
        take_trace(recording, event);
        break;
    default:
        break;
    }
}

static const struct raft_scene_node *find(struct raft_recording *recording, raft_id id)
{
    return raft_scene_find(&recording->present, id);
}

/* Changes role, term and vote of a node, if they differ. */
static void set_node(struct raft_recording *recording, raft_id id, enum raft_scene_role role,
                     raft_term term, raft_id vote)
{
    const struct raft_scene_node *node = find(recording, id);
    struct raft_recording_seat *seat = raft_recording_seat(recording, id);
    seat->is_asking &= role == RAFT_SCENE_CANDIDATE || role == RAFT_SCENE_PAUSED;
    bool is_pre = seat->is_asking && role == RAFT_SCENE_CANDIDATE;
    const struct raft_recording_change change = {
        .kind = RAFT_RECORDING_NODE, .node = id, .a = role, .b = term, .c = vote, .count = is_pre};
    if (node->role != role || node->term != term || node->vote != vote || node->is_pre != is_pre) {
        raft_recording_change(recording, &change);
    }
}

/* A change of role or term that has no sentence. A new term begins without a vote. */
static void set_role(struct raft_recording *recording, raft_id id, enum raft_scene_role role,
                     raft_term term)
{
    const struct raft_scene_node *node = find(recording, id);
    if (term > node->term || role != node->role) {
        raft_facts_outdate(recording, id);
        set_node(recording, id, role, term > node->term ? term : node->term,
                 term > node->term ? 0 : node->vote);
    }
}

static void set_term(struct raft_recording *recording, raft_id id, raft_term term)
{
    const struct raft_scene_node *node = find(recording, id);
    const struct raft_fact leave = {
        .kind = RAFT_FACT_LEAVE, .node = id, .term = node->term, .number = 1 + RAFT_STEP_DOWN_TERM};
    if (term > node->term && node->role == RAFT_SCENE_LEADER) {
        raft_facts_add(recording, &leave);
        set_node(recording, id, RAFT_SCENE_FOLLOWER, term, 0);
        raft_facts_more(recording);
    } else if (term > node->term) {
        set_role(recording, id, RAFT_SCENE_FOLLOWER, term);
    }
}

/* -- roles --------------------------------------------------------------------------------------*/

static enum raft_scene_role role_of(uint64_t role)
{
    return role == RAFT_ROLE_LEADER      ? RAFT_SCENE_LEADER
           : role == RAFT_ROLE_CANDIDATE ? RAFT_SCENE_CANDIDATE
                                         : RAFT_SCENE_FOLLOWER;
}

static void take_role(struct raft_recording *recording, const struct raft_shm_event *event)
{
    const struct raft_scene_node *node = find(recording, event->node);
    struct raft_recording_seat *seat = raft_recording_seat(recording, event->node);
    enum raft_scene_role role = role_of(event->b);
    raft_term term = event->c > node->term ? event->c : node->term;
    raft_id vote = term == node->term ? node->vote : 0;
    bool leads = role == RAFT_SCENE_LEADER;
    if (leads ? seat->unelected != 0 : node->role == RAFT_SCENE_LEADER) {
        const struct raft_fact leave = {
            .kind = RAFT_FACT_LEAVE, .node = node->id, .term = node->term, .number = seat->leave};
        const struct raft_fact win = {
            .kind = RAFT_FACT_WON, .node = node->id, .peer = seat->unelected, .term = term};
        raft_facts_add(recording, leads ? &win : &leave);
        set_node(recording, event->node, role, term, vote);
        raft_facts_more(recording);
        seat->leave = 0;
        seat->unelected = 0;
    } else if (role != RAFT_SCENE_CANDIDATE || seat->timeout.way == RAFT_FACT_UNSEEN) {
        /* Only etcd shows a new candidate whose term has not risen without a timeout. */
        seat->is_asking |= role == RAFT_SCENE_CANDIDATE && node->role == RAFT_SCENE_FOLLOWER &&
                           recording->has_servers && term == node->term;
        set_role(recording, event->node, role, term); /* Else take_request() follows. */
    }
}

/* For a node whose votes are not seen. shm/event.h explains b of the event LEADER. */
static void take_role_without_reason(struct raft_recording *recording,
                                     const struct raft_shm_event *event)
{
    const struct raft_scene_node *node = find(recording, event->node);
    struct raft_recording_seat *seat = raft_recording_seat(recording, event->node);
    bool is_leader = event->type == RAFT_SHM_EVENT_LEADER;
    bool has_role = !is_leader || event->b != 0;
    bool is_lost = is_leader && event->b == 1;
    enum raft_scene_role role = !has_role ? node->role
                                : is_lost ? RAFT_SCENE_FOLLOWER
                                          : role_of(event->b - (is_leader ? 2 : 0));
    bool is_known = has_role ? !is_lost : event->a != 0 || raft_scene_knows(node, RAFT_KNOWN_ROLE);
    const struct raft_fact fact = {.kind = RAFT_FACT_ROLE,
                                   .way = is_known ? role : 0,
                                   .node = node->id,
                                   .term = is_lost ? 0 : event->c};
    bool is_new =
        role != node->role ||
        (has_role && is_lost != seat->lacks_role && (is_lost || !seat->has_traces)) ||
        (event->c != node->term && event->c != 0 && (has_role || role == RAFT_SCENE_FOLLOWER));
    if (node->role < RAFT_SCENE_FOLLOWER || (!has_role && seat->lacks_role)) {
        return;
    }
    if (is_new) {
        raft_facts_add(recording, &fact);
    }
    seat->has_role |= is_known;
    seat->lacks_role = is_lost;
    raft_recording_unknown(recording, node->id, node->unknown);
    if (is_new) {
        set_node(recording, node->id, role, event->c, event->c == node->term ? node->vote : 0);
        raft_facts_more(recording);
    }
}

/* A substate matters only while the role is not known: earlier events may be overwritten. */
static void take_state(struct raft_recording *recording, const struct raft_shm_event *event)
{
    const struct raft_scene_node *node = find(recording, event->node);
    struct raft_recording_seat *seat = raft_recording_seat(recording, event->node);
    bool is_leader = event->type == RAFT_SHM_EVENT_LEADER;
    if (event->type == RAFT_SHM_EVENT_SUBSTATE &&
        (recording->is_simulated || seat->has_role || event->c == 0)) {
        return;
    }
    if ((!seat->has_traces && !raft_scene_knows(node, RAFT_KNOWN_VOTE)) ||
        (is_leader && event->b != 0)) {
        take_role_without_reason(recording, event);
        return;
    }
    seat->has_role |= !is_leader || event->a != 0;
    raft_recording_unknown(recording, node->id, node->unknown);
    if (!is_leader) {
        take_role(recording, event);
        return;
    }
    set_term(recording, event->node, event->c);
    if (event->a != 0 && node->role >= RAFT_SCENE_FOLLOWER && node->role != RAFT_SCENE_LEADER) {
        set_role(recording, node->id,
                 event->a == node->id ? RAFT_SCENE_LEADER : RAFT_SCENE_FOLLOWER, event->c);
    }
}

static void take_process(struct raft_recording *recording, const struct raft_shm_event *event)
{
    const struct raft_scene_node *node = find(recording, event->node);
    struct raft_recording_seat *seat = raft_recording_seat(recording, event->node);
    bool sends_heartbeats = node->role == RAFT_SCENE_LEADER && !node->is_frozen &&
                            raft_scene_knows(node, RAFT_KNOWN_TIMER);
    struct raft_fact fact = {
        .kind = RAFT_FACT_PROCESS, .node = event->node, .limit = sends_heartbeats};
    enum raft_scene_role role = node->role;
    bool is_up = event->a == RAFT_SHM_PROCESS_STARTING || event->a == RAFT_SHM_PROCESS_UP;
    if (event->data.change == RAFT_SHM_CHANGE_WATCHER) { /* It shows nothing of the node. */
        bool begins = is_up && role == RAFT_SCENE_DOWN;
        role = begins ? RAFT_SCENE_FOLLOWER : role;
        seat->lacks_role |= begins;
        raft_recording_unknown(recording, node->id, node->unknown);
        fact = (struct raft_fact){.kind = RAFT_FACT_START, .node = event->node, .number = 1};
    } else if (is_up && role == RAFT_SCENE_PAUSED) {
        role = seat->paused >= RAFT_SCENE_FOLLOWER ? seat->paused : RAFT_SCENE_FOLLOWER;
        fact.way = RAFT_FACT_RESUMES;
    } else if (is_up && role == RAFT_SCENE_DOWN) {
        bool is_first = (recording->is_simulated || recording->is_whole) && recording->steps == 0;
        role = RAFT_SCENE_FOLLOWER;
        seat->lacks_role = (node->unknown & RAFT_SHM_POLLED) != 0; /* until a probe shows it */
        raft_recording_unknown(recording, node->id, node->unknown);
        fact.kind = is_first ? RAFT_FACT_START : fact.kind;
        fact.way = node->term > 0 && !is_first ? RAFT_FACT_RESTARTS : RAFT_FACT_STARTS;
        /* A simulated restart has no event for the end of the former process. */
        fact.way = recording->is_simulated && event->c != 0 ? RAFT_FACT_REBOOTS : fact.way;
    } else if (event->a == RAFT_SHM_PROCESS_PAUSED) {
        seat->paused = role != RAFT_SCENE_PAUSED ? role : seat->paused;
        role = RAFT_SCENE_PAUSED;
        fact.way = RAFT_FACT_PAUSED;
    } else if (event->a == RAFT_SHM_PROCESS_DOWN || event->a == RAFT_SHM_PROCESS_BACKOFF) {
        role = RAFT_SCENE_DOWN;
        fact.way = event->d != 0 ? RAFT_FACT_KILLED : RAFT_FACT_DOWN;
        if (event->d != 0 ? event->d != SIGKILL && event->d != SIGTERM : (int64_t)event->c > 0) {
            raft_shm_event_text(event, fact.text, sizeof fact.text);
        }
    }
    if (role != node->role) {
        raft_facts_add(recording, &fact);
        set_node(recording, event->node, role, node->term, node->vote);
        raft_facts_more(recording);
    }
}

/* -- elections ----------------------------------------------------------------------------------*/

/* A candidate begins a round of votes or pre-votes. */
static void take_request(struct raft_recording *recording, const struct raft_shm_event *event,
                         bool is_pre)
{
    struct raft_recording_seat *seat = raft_recording_seat(recording, event->node);
    const struct raft_scene_node *node = find(recording, event->node);
    struct raft_fact fact = seat->timeout;
    fact.kind = RAFT_FACT_ASK;
    fact.is_pre = is_pre;
    fact.node = event->node;
    fact.term = event->c;
    fact.has_other_members = seat->config != recording->config;
    fact.way = fact.way == RAFT_FACT_UNSEEN && seat->is_asking ? RAFT_FACT_PRE_VOTES : fact.way;
    seat->timeout = (struct raft_fact){.way = RAFT_FACT_UNSEEN};
    seat->is_asking = is_pre;
    for (uint32_t i = 0; i < recording->present.count; i++) {
        struct raft_fact *timeout = &recording->seats[i].timeout;
        timeout->first = timeout->way == RAFT_FACT_TIMER ? event->node : 0; /* It asks later. */
        raft_recording_peer(&recording->seats[i], event->node)->answer.peer = 0;
    }
    raft_facts_add(recording, &fact);
    set_node(recording, event->node, RAFT_SCENE_CANDIDATE, is_pre ? node->term : event->c,
             is_pre ? node->vote : event->node);
    raft_facts_more(recording);
}

/* Returns why a voter has answered so, if the scene shows it: see RAFT_FACT_ANSWER. */
static uint32_t explain_answer(const struct raft_fact *fact, const struct raft_scene_node *voter,
                               const struct raft_scene_node *candidate)
{
    if (fact->number == 1 + RAFT_VOTE_REASON_VOTED) {
        return voter->term == fact->term && voter->vote != fact->peer ? voter->vote : 0;
    }
    /* After its election a node may have another log than its request described. */
    if (candidate == NULL || !raft_scene_is_seen(voter) || !raft_scene_is_seen(candidate) ||
        (candidate->role != RAFT_SCENE_CANDIDATE &&
         raft_terms_last(&candidate->log) >= fact->term)) {
        return RAFT_FACT_LOGS_UNKNOWN;
    }
    raft_term own = raft_terms_last(&voter->log);
    raft_term other = raft_terms_last(&candidate->log);
    bool is_longer = voter->log.last > candidate->log.last;
    enum raft_fact_logs logs =
        own > other   ? RAFT_FACT_HIGHER_TERM
        : own < other ? (is_longer ? RAFT_FACT_LOWER_TERM_LONGER : RAFT_FACT_LOWER_TERM)
                      : (is_longer ? RAFT_FACT_LONGER : RAFT_FACT_NOT_LONGER);
    bool fits = fact->number == (logs >= RAFT_FACT_LONGER ? 1 + RAFT_VOTE_REASON_LOG : 0);
    return fits && (own != 0 || voter->log.last == 0) && (other != 0 || candidate->log.last == 0)
               ? logs
               : RAFT_FACT_LOGS_UNKNOWN;
}

static bool is_repeated(const struct raft_fact *before, const struct raft_fact *answer)
{
    return before->peer == answer->peer && before->term == answer->term &&
           before->number == answer->number && before->is_pre == answer->is_pre;
}

/* An answer that a voter gave in the round before is told only with the same answer of another
 * voter, so that the sentence names all of them. `last` marks the answers that were told. */
static bool tell_answers(struct raft_recording *recording, const struct raft_fact *answer,
                         bool is_news)
{
    const struct raft_scene_node *candidate = find(recording, answer->peer);
    for (uint32_t i = 0; i < recording->present.count; i++) {
        const struct raft_fact *fact =
            &raft_recording_peer(&recording->seats[i], answer->peer)->answer;
        is_news |= is_repeated(fact, answer) && fact->last != 0;
    }
    for (uint32_t i = 0; i < recording->present.count && is_news; i++) {
        struct raft_fact *fact = &raft_recording_peer(&recording->seats[i], answer->peer)->answer;
        const struct raft_scene_node *voter = &recording->present.nodes[i];
        bool leads =
            voter->role == RAFT_SCENE_LEADER && fact->number == 1 + RAFT_VOTE_REASON_LEADER;
        if (is_repeated(fact, answer) && fact->last == 0 &&
            (voter->id == answer->node || voter->role >= RAFT_SCENE_FOLLOWER)) {
            fact->way = explain_answer(fact, voter, candidate);
            fact->first = leads ? voter->id : 0; /* Its reason is its own, and so is its step. */
            raft_facts_record(recording, fact, NULL);
            fact->last = 1;
        }
    }
    return is_news;
}

static void take_answer(struct raft_recording *recording, const struct raft_shm_event *event)
{
    raft_id id = (raft_id)event->b; /* of the candidate */
    const struct raft_scene_node *node = find(recording, event->node);
    const struct raft_scene_node *candidate = find(recording, id);
    bool is_yes = event->a == RAFT_TRACE_VOTE_GRANTED;
    struct raft_fact fact = {.kind = RAFT_FACT_ANSWER,
                             .is_pre = event->d != 0,
                             .node = event->node,
                             .peer = id,
                             .term = is_yes              ? event->c
                                     : candidate != NULL ? candidate->term
                                                         : node->term,
                             .number = is_yes ? 0 : 1 + (event->c & UINT32_MAX),
                             .limit = is_yes ? 0 : event->c >> 32};
    struct raft_recording_seat *seat = raft_recording_seat(recording, event->node);
    struct raft_fact *queued = &raft_recording_peer(seat, id)->answer;
    if (is_repeated(queued, &fact) ||
        (is_yes && !fact.is_pre && seat->voted == fact.term && node->vote == id)) {
        return; /* to a repeated question */
    }
    bool is_news = !is_repeated(&seat->answer, &fact);
    seat->answer = fact;
    seat->voted = is_yes && !fact.is_pre ? fact.term : seat->voted;
    *queued = fact;
    if (!tell_answers(recording, &fact, is_news)) {
        return;
    }
    if (is_yes && !fact.is_pre && event->c >= node->term) {       /* A program may print it late. */
        bool still_asks = node->is_pre && event->c == node->term; /* for pre-votes */
        set_node(recording, event->node, still_asks ? node->role : RAFT_SCENE_FOLLOWER, event->c,
                 id);
    }
    raft_facts_more(recording);
}

/* Returns whether no candidate of a term can get a majority with the votes that are left. */
static bool is_split(const struct raft_scene *scene, raft_term term)
{
    uint32_t votes[RAFT_NODES_MAX] = {0};
    uint32_t left = 0;
    uint32_t most = 0;
    uint32_t candidates = 0;
    for (uint32_t i = 0; i < scene->count; i++) {
        const struct raft_scene_node *node = &scene->nodes[i];
        bool has_voted = node->term == term && node->vote != 0; /* A later term hides the vote. */
        left += node->votes && !has_voted ? 1 : 0;
        for (uint32_t v = 0; v < scene->count && node->votes && node->term == term; v++) {
            votes[v] += scene->nodes[v].id == node->vote ? 1 : 0;
            most = votes[v] > most ? votes[v] : most;
        }
        candidates +=
            node->term == term && node->vote == node->id && node->role == RAFT_SCENE_CANDIDATE ? 1
                                                                                               : 0;
    }
    return candidates > 1 && most + left < raft_scene_quorum(scene) && !scene->is_joint;
}

static void count_vote(struct raft_recording *recording, const struct raft_shm_event *event)
{
    raft_term term = find(recording, event->node)->term;
    const struct raft_fact split = {.kind = RAFT_FACT_SPLIT, .term = term};
    if (event->d != 0) {
        return; /* a pre-vote */
    }
    if (recording->split < term && is_split(&recording->present, term)) {
        recording->split = term;
        raft_facts_add(recording, &split);
    }
    if (event->a == RAFT_TRACE_VOTE_RECEIVED) {
        raft_recording_set(recording, RAFT_RECORDING_VOTES, event->node, event->b);
        raft_facts_more(recording);
    }
}

static void take_win(struct raft_recording *recording, const struct raft_shm_event *event)
{
    const struct raft_fact fact = {.kind = RAFT_FACT_WON,
                                   .node = event->node,
                                   .term = find(recording, event->node)->term,
                                   .number = event->c,
                                   .limit = event->d};
    raft_facts_add(recording, &fact);
    raft_recording_seat(recording, event->node)->won = fact.term;
    set_node(recording, event->node, RAFT_SCENE_LEADER, fact.term, event->node);
    raft_facts_more(recording);
}

/* -- traces -------------------------------------------------------------------------------------*/

static void take_trace(struct raft_recording *recording, const struct raft_shm_event *event)
{
    raft_id peer = (raft_id)event->b;
    struct raft_recording_seat *seat = raft_recording_seat(recording, event->node);
    const struct raft_fact misfit = {
        .kind = RAFT_FACT_MISFIT, .node = event->node, .peer = peer, .first = event->c};
    bool is_told = seat->commanded != 0 && recording->now < seat->commanded + COMMAND_NS;
    seat->has_traces = true;
    switch (event->a) {
    case RAFT_TRACE_TIMEOUT:
        seat->input = recording->count;
        seat->timeout = (struct raft_fact){.way = is_told ? RAFT_FACT_COMMAND : RAFT_FACT_TIMER,
                                           .peer = peer,
                                           .number = event->c,
                                           .limit = event->d};
        seat->commanded = 0;
        break;
    case RAFT_TRACE_TRANSFER_ASKED:
        seat->timeout = (struct raft_fact){.peer = peer, .way = RAFT_FACT_TRANSFER};
        break;
    case RAFT_TRACE_PRE_VOTE_STARTED:
    case RAFT_TRACE_ELECTION_STARTED:
        take_request(recording, event, event->a == RAFT_TRACE_PRE_VOTE_STARTED);
        break;
    case RAFT_TRACE_VOTE_GRANTED:
    case RAFT_TRACE_VOTE_REFUSED:
        take_answer(recording, event);
        break;
    case RAFT_TRACE_VOTE_RECEIVED:
    case RAFT_TRACE_VOTE_DENIED:
        count_vote(recording, event);
        break;
    case RAFT_TRACE_WON:
        seat->unelected = peer; /* Then only the event of its role has the term. */
        if (peer == 0) {
            take_win(recording, event);
        }
        break;
    case RAFT_TRACE_TERM_SEEN:
        set_term(recording, event->node, event->c);
        break;
    case RAFT_TRACE_STEPPED_DOWN:
        seat->leave = event->c + 1;
        break;
    case RAFT_TRACE_APPEND_REFUSED:
        raft_facts_record(recording, &misfit, NULL);
        break;
    case RAFT_TRACE_TRUNCATED:
        seat->deleted = event->c;
        break;
    case RAFT_TRACE_CONFIG_ADOPTED:
    case RAFT_TRACE_CONFIG_DROPPED:
        seat->config = event->c;
        if (!recording->is_simulated) {
            raft_recording_adopt(recording, event);
        }
        break;
    default:
        break;
    }
}
