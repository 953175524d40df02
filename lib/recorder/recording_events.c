/* SPDX-License-Identifier: MIT
 *
 * Reads the events of the status table, and changes of logs, into a recording.
 */
#include "raft/config.h"
#include "raft/effect.h"
#include "recorder/recording_internal.h"

static void take_role(struct raft_recording *recording, const struct raft_shm_event *event);
static void take_leader(struct raft_recording *recording, const struct raft_shm_event *event);
static void take_process(struct raft_recording *recording, const struct raft_shm_event *event);
static void take_trace(struct raft_recording *recording, const struct raft_shm_event *event);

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
    if (event->node == 0 || raft_recording_seat(recording, event->node) == NULL) {
        return;
    }
    if (event->data.change == RAFT_SHM_CHANGE_CAMPAIGN) {
        raft_recording_seat(recording, event->node)->commanded = recording->now;
    }
    switch (event->type) {
    case RAFT_SHM_EVENT_ROLE:
        take_role(recording, event);
        break;
    case RAFT_SHM_EVENT_LEADER:
        take_leader(recording, event);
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
    const struct raft_recording_change change = {
        .kind = RAFT_RECORDING_NODE, .node = id, .a = role, .b = term, .c = vote};
    if (node->role != role || node->term != term || node->vote != vote) {
        raft_recording_change(recording, &change);
    }
}

/* A new term begins without a vote. */
static void set_term(struct raft_recording *recording, raft_id id, raft_term term)
{
    const struct raft_scene_node *node = find(recording, id);
    if (term > node->term) {
        set_node(recording, id, RAFT_SCENE_FOLLOWER, term, 0);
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
    if (node->role == RAFT_SCENE_LEADER && role != RAFT_SCENE_LEADER) {
        const struct raft_fact leave = {
            .kind = RAFT_FACT_LEAVE, .node = node->id, .term = node->term, .number = seat->leave};
        raft_facts_add(recording, &leave);
        set_node(recording, event->node, role, term, vote);
        raft_facts_more(recording);
        seat->leave = 0;
    } else {
        set_node(recording, event->node, role, term, vote);
    }
}

static void take_leader(struct raft_recording *recording, const struct raft_shm_event *event)
{
    set_term(recording, event->node, event->c);
    if (event->a != 0 && event->a != event->node &&
        find(recording, event->node)->role == RAFT_SCENE_CANDIDATE) {
        set_node(recording, event->node, RAFT_SCENE_FOLLOWER, event->c,
                 find(recording, event->node)->vote);
    }
}

static void take_process(struct raft_recording *recording, const struct raft_shm_event *event)
{
    const struct raft_scene_node *node = find(recording, event->node);
    struct raft_fact fact = {
        .kind = RAFT_FACT_PROCESS, .node = event->node, .number = event->a, .first = node->role};
    enum raft_scene_role role;
    switch (event->a) {
    case RAFT_SHM_PROCESS_STARTING:
    case RAFT_SHM_PROCESS_UP:
        role = node->role >= RAFT_SCENE_FOLLOWER ? node->role : RAFT_SCENE_FOLLOWER;
        fact.kind = (recording->is_simulated || recording->is_whole) && recording->steps == 0
                        ? RAFT_FACT_START
                        : fact.kind;
        break;
    case RAFT_SHM_PROCESS_PAUSED:
        role = RAFT_SCENE_PAUSED;
        break;
    case RAFT_SHM_PROCESS_DOWN:
    case RAFT_SHM_PROCESS_BACKOFF:
        role = RAFT_SCENE_DOWN;
        break;
    default:
        return;
    }
    if (role == node->role) {
        return;
    }
    fact.limit = event->d;
    raft_facts_add(recording, &fact);
    set_node(recording, event->node, role, node->term, node->vote);
    raft_facts_more(recording);
}

/* -- elections ----------------------------------------------------------------------------------*/

/* Did a person tell the node to campaign? Then its timer has not ended, or there was a command
 * within the last second. */
static bool is_told(const struct raft_recording *recording, const struct raft_recording_seat *seat)
{
    return recording->is_simulated
               ? seat->timer > recording->now
               : seat->commanded != 0 && recording->now < seat->commanded + 1000000000;
}

static void ask(struct raft_recording *recording, const struct raft_shm_event *event, bool is_pre)
{
    struct raft_recording_seat *seat = raft_recording_seat(recording, event->node);
    const struct raft_scene_node *node = find(recording, event->node);
    struct raft_fact fact = seat->timeout;
    fact.kind = RAFT_FACT_ASK;
    fact.is_pre = is_pre;
    fact.node = event->node;
    fact.term = event->c;
    fact.is_sure = !is_pre && seat->is_asking;
    fact.is_asked = fact.is_asked || (!fact.is_sure && is_told(recording, seat));
    seat->is_asking = is_pre;
    raft_facts_add(recording, &fact);
    set_node(recording, event->node, RAFT_SCENE_CANDIDATE, is_pre ? node->term : event->c,
             is_pre ? node->vote : event->node);
    raft_facts_more(recording);
}

static void answer(struct raft_recording *recording, const struct raft_shm_event *event)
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
                             .number = is_yes ? 0 : 1 + (uint32_t)event->c,
                             .limit = is_yes ? 0 : event->c >> 32};
    struct raft_fact *before = &raft_recording_seat(recording, event->node)->answer;
    if (before->peer == fact.peer && before->term == fact.term && before->number == fact.number &&
        before->is_pre == fact.is_pre) {
        return; /* to a repeated question */
    }
    *before = fact;
    raft_facts_add(recording, &fact);
    if (is_yes && !fact.is_pre) {
        set_node(recording, event->node, RAFT_SCENE_FOLLOWER, event->c, id);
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
        bool has_voted = node->term > term || (node->term == term && node->vote != 0);
        left += node->votes && !has_voted ? 1 : 0;
        for (uint32_t v = 0; v < scene->count && node->votes && node->term == term; v++) {
            votes[v] += scene->nodes[v].id == node->vote ? 1 : 0;
            most = votes[v] > most ? votes[v] : most;
        }
        candidates += node->term == term && node->vote == node->id ? 1 : 0;
    }
    return candidates > 1 && most + left < raft_scene_quorum(scene) && !scene->is_joint;
}

static void count_vote(struct raft_recording *recording, const struct raft_shm_event *event)
{
    raft_term term = find(recording, event->node)->term;
    const struct raft_recording_change vote = {
        .kind = RAFT_RECORDING_VOTES, .node = event->node, .a = event->b};
    const struct raft_fact split = {.kind = RAFT_FACT_SPLIT, .term = term};
    if (event->d != 0) {
        return; /* a pre-vote */
    }
    if (recording->split < term && is_split(&recording->present, term)) {
        recording->split = term;
        raft_facts_add(recording, &split);
    }
    if (event->a == RAFT_TRACE_VOTE_RECEIVED) {
        raft_recording_change(recording, &vote);
        raft_facts_more(recording);
    }
}

/* -- traces -------------------------------------------------------------------------------------*/

static void add_fact(struct raft_recording *recording, const struct raft_fact *fact)
{
    raft_facts_add(recording, fact);
    raft_facts_more(recording);
}

static void take_trace(struct raft_recording *recording, const struct raft_shm_event *event)
{
    raft_id peer = (raft_id)event->b;
    struct raft_recording_seat *seat = raft_recording_seat(recording, event->node);
    struct raft_fact fact = {.node = event->node, .peer = peer};
    switch (event->a) {
    case RAFT_TRACE_TIMEOUT:
        seat->input = recording->count;
        seat->timeout = (struct raft_fact){.number = event->c, .peer = peer, .limit = event->d};
        break;
    case RAFT_TRACE_TRANSFER_ASKED:
        seat->timeout = (struct raft_fact){.peer = peer, .is_asked = true};
        break;
    case RAFT_TRACE_PRE_VOTE_STARTED:
    case RAFT_TRACE_ELECTION_STARTED:
        ask(recording, event, event->a == RAFT_TRACE_PRE_VOTE_STARTED);
        break;
    case RAFT_TRACE_VOTE_GRANTED:
    case RAFT_TRACE_VOTE_REFUSED:
        answer(recording, event);
        break;
    case RAFT_TRACE_VOTE_RECEIVED:
    case RAFT_TRACE_VOTE_DENIED:
        count_vote(recording, event);
        break;
    case RAFT_TRACE_WON:
        fact.kind = RAFT_FACT_WON;
        fact.term = find(recording, event->node)->term;
        fact.number = event->c;
        fact.limit = event->d;
        add_fact(recording, &fact);
        break;
    case RAFT_TRACE_TERM_SEEN:
        set_term(recording, event->node, event->c);
        break;
    case RAFT_TRACE_STEPPED_DOWN:
        seat->leave = event->c + 1;
        break;
    case RAFT_TRACE_APPEND_REFUSED:
        fact.kind = RAFT_FACT_MISFIT;
        fact.first = event->c;
        add_fact(recording, &fact);
        break;
    case RAFT_TRACE_CONFIG_ADOPTED:
        seat->config = event->c;
        if (!recording->is_simulated && event->c > 0) {
            raft_recording_adopt(recording, (uint32_t)event->d);
        }
        break;
    default:
        break;
    }
}

/* -- logs ---------------------------------------------------------------------------------------*/

void raft_recording_append(struct raft_recording *recording, raft_id id,
                           const struct raft_entry *first, uint64_t count, uint64_t time)
{
    raft_recording_advance(recording, time);
    if (raft_recording_seat(recording, id) == NULL) {
        return;
    }
    const struct raft_scene_node *node = find(recording, id);
    raft_term removed =
        first->index <= node->log.last ? raft_trail_term(&node->log, first->index) : 0;
    const struct raft_recording_change change = {
        .kind = RAFT_RECORDING_LOG, .node = id, .a = first->index, .b = first->term, .c = count};
    struct raft_fact fact = {.kind = node->role == RAFT_SCENE_LEADER ? RAFT_FACT_WRITE
                                                                     : RAFT_FACT_STORE,
                             .node = id,
                             .term = first->term,
                             .first = first->index,
                             .last = first->index + count - 1,
                             .removed = removed,
                             .number = first->type};
    bool is_first = node->role == RAFT_SCENE_LEADER && !recording->is_simulated &&
                    raft_trail_last_term(&node->log) < node->term;
    if (is_first) {
        fact.number = RAFT_ENTRY_NOOP; /* the first one of each leader */
    }
    raft_index config = raft_recording_seat(recording, id)->config;
    if (config >= fact.first && config <= fact.last) {
        fact.number = RAFT_ENTRY_CONFIG;
    }
    raft_facts_add(recording, &fact);
    raft_recording_change(recording, &change);
    raft_facts_more(recording);
}

void raft_recording_truncate(struct raft_recording *recording, raft_id id, raft_index first,
                             uint64_t time)
{
    raft_recording_advance(recording, time);
    if (raft_recording_seat(recording, id) == NULL) {
        return;
    }
    const struct raft_scene_node *node = find(recording, id);
    if (first > node->log.last) {
        return;
    }
    const struct raft_recording_change change = {
        .kind = RAFT_RECORDING_CUT, .node = id, .a = first};
    const struct raft_fact fact = {.kind = RAFT_FACT_STORE,
                                   .node = id,
                                   .first = first,
                                   .removed = raft_trail_term(&node->log, first)};
    raft_facts_add(recording, &fact);
    raft_recording_change(recording, &change);
    raft_facts_more(recording);
}

void raft_recording_install(struct raft_recording *recording, raft_id id,
                            const struct raft_snapshot *snapshot, bool keep_suffix, uint64_t time)
{
    const struct raft_fact fact = {.kind = RAFT_FACT_SNAPSHOT, .node = id, .last = snapshot->index};
    const struct raft_recording_change change = {.kind = RAFT_RECORDING_SNAPSHOT,
                                                 .node = id,
                                                 .a = snapshot->index,
                                                 .b = snapshot->term,
                                                 .c = keep_suffix ? 1 : 0};
    raft_recording_advance(recording, time);
    if (raft_recording_seat(recording, id) != NULL) {
        raft_facts_add(recording, &fact);
        raft_recording_change(recording, &change);
        raft_facts_more(recording);
    }
}

void raft_recording_commit(struct raft_recording *recording, raft_id id, raft_index commit,
                           uint64_t time)
{
    raft_recording_advance(recording, time);
    if (raft_recording_seat(recording, id) == NULL || find(recording, id)->commit >= commit) {
        return;
    }
    const struct raft_scene_node *node = find(recording, id);
    const struct raft_recording_change change = {
        .kind = RAFT_RECORDING_COMMIT, .node = id, .a = commit};
    const struct raft_fact fact = {.kind = node->role == RAFT_SCENE_LEADER ? RAFT_FACT_COMMIT
                                                                           : RAFT_FACT_LEARN,
                                   .node = id,
                                   .first = node->commit + 1,
                                   .last = commit};
    raft_facts_add(recording, &fact);
    raft_recording_change(recording, &change);
    raft_facts_more(recording);
}
