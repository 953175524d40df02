/* SPDX-License-Identifier: MIT
 *
 * Turns the acts of elections (timeline/elections.h) and the other traces of a node into facts.
 *
 * A "trace" is an event in which a node reports why it acts (raft/effect.h). A "fact" is one act of
 * a node (fact.h), and facts that readers see in one sentence form a "step". The "scene" is the
 * state of all nodes, and a node's "info" is what else is remembered about it.
 */
#include "raft/effect.h"
#include "recording/internal.h"
#include "shm/event_fields.h"

#define REFUSAL(reason) (1 + RAFT_VOTE_REASON_##reason) /* for fact->refusal, where 0 = yes */

/* -- elections ----------------------------------------------------------------------------------*/

/* Records that a candidate asks for votes or pre-votes, and forgets the answers to its last
 * request. */
static void record_request(struct raft_recording *recording, const struct raft_shm_event *event)
{
    struct raft_recording_info *info = raft_recording_info(recording, event->node);
    const struct raft_scene_node *node = raft_scene_find(&recording->present, event->node);
    const struct raft_trigger trigger = recording->elections.act.trigger;
    bool is_pre = recording->elections.act.is_pre;
    const struct raft_fact fact = {
        .kind = RAFT_FACT_ASK,
        .is_pre = is_pre,
        .has_other_members = info->config_index != recording->config_index,
        .follows_pre_vote = trigger.kind == RAFT_TRIGGER_UNSEEN && info->is_pre_voting,
        .node = node->id,
        .peer = trigger.leader != 0 ? trigger.leader : trigger.next,
        .term = recording->elections.act.term,
        .cause = trigger.kind,
        .earlier_candidate = trigger.kind == RAFT_TRIGGER_TIMEOUT ? info->earlier_candidate : 0,
        .silence_ms = trigger.silence_ms,
        .rival_left_ms = trigger.next_ms};

    /* The answers to a mere retry are held back if they are the same: see handle_answer(). */
    bool is_retry = node->role == RAFT_SCENE_CANDIDATE && fact.cause != RAFT_TRIGGER_COMMAND;
    info->is_pre_voting = is_pre;
    info->may_lack_vote &= is_pre;

    for (uint32_t i = 0; i < recording->present.count; i++) {
        recording->infos[i].earlier_candidate = event->node;
        raft_recording_peer(&recording->infos[i], event->node)->answer.peer = 0; /* no answer */
        if (!is_retry && recording->infos[i].answer.peer == event->node) {
            recording->infos[i].answer.peer = 0;
            raft_recording_peer(info, recording->present.nodes[i].id)->asked = 0;
        }
    }

    raft_steps_add(recording, &fact);
    raft_recording_show_act(recording, event);
    raft_steps_mark_end(recording);
}

/* Returns the other node for which the voter has voted in the term of its answer; 0 = not known. */
static raft_id find_other_vote(const struct raft_fact *fact, const struct raft_scene_node *voter)
{
    return voter->term == fact->term && voter->vote != fact->peer ? voter->vote : 0;
}

static bool knows_last_term(const struct raft_terms *log)
{
    return log->last == 0 || raft_terms_last(log) != 0;
}

/* Compares the ends of two logs: first their terms, then their lengths (Raft paper 5.4.1). */
static enum raft_said_logs compare_ends(const struct raft_terms *voter,
                                        const struct raft_terms *candidate)
{
    bool is_longer = voter->last > candidate->last;

    if (raft_terms_last(voter) > raft_terms_last(candidate)) {
        return RAFT_LOGS_HIGHER_TERM;
    }
    if (raft_terms_last(voter) == raft_terms_last(candidate)) {
        return is_longer ? RAFT_LOGS_LONGER : RAFT_LOGS_NOT_LONGER;
    }
    if (voter->last == 0) {
        return RAFT_LOGS_EMPTY;
    }
    return is_longer ? RAFT_LOGS_LOWER_TERM_LONGER : RAFT_LOGS_LOWER_TERM;
}

/* Compares the voter's log with that of the candidate. The result is unknown if the scene lacks one
 * of them, or if they do not explain the answer. */
static enum raft_said_logs compare_logs(const struct raft_fact *fact,
                                        const struct raft_scene_node *voter,
                                        const struct raft_scene_node *candidate)
{
    if (candidate == nullptr || !raft_scene_reports_log(voter) ||
        !raft_scene_reports_log(candidate)) {
        return RAFT_LOGS_UNKNOWN;
    }
    if (!knows_last_term(&voter->log) || !knows_last_term(&candidate->log)) {
        return RAFT_LOGS_UNKNOWN;
    }

    /* After its election a node may have another log than its request described. */
    if (candidate->role != RAFT_SCENE_CANDIDATE && raft_terms_last(&candidate->log) >= fact->term) {
        return RAFT_LOGS_UNKNOWN;
    }

    /* A newer log is a reason for any refusal, and any other log explains only a yes. */
    enum raft_said_logs logs = compare_ends(&voter->log, &candidate->log);
    bool has_newer_log = logs == RAFT_LOGS_LONGER || logs == RAFT_LOGS_HIGHER_TERM;
    bool is_refused = fact->refusal == REFUSAL(LOG) || fact->refusal == REFUSAL(LEADER) ||
                      fact->refusal == REFUSAL(TERM);
    bool explains = has_newer_log ? is_refused : fact->refusal == 0;
    return explains ? logs : RAFT_LOGS_UNKNOWN;
}

static bool is_same_answer(const struct raft_fact *before, const struct raft_fact *answer)
{
    return before->peer == answer->peer && before->term == answer->term &&
           before->refusal == answer->refusal && before->is_pre == answer->is_pre;
}

/* Returns nullptr for a node that has shown no state: a story may forge a request in its name. */
static const struct raft_scene_node *find_candidate(const struct raft_recording *recording,
                                                    raft_id id)
{
    const struct raft_scene_node *node = raft_scene_find(&recording->present, id);
    return node != nullptr && (node->role != RAFT_SCENE_DOWN || node->term > 0) ? node : nullptr;
}

/* Adds the reason that the scene shows to one voter's answer, and records it. */
static void record_answer(struct raft_recording *recording, struct raft_fact *answer,
                          const struct raft_scene_node *voter)
{
    const struct raft_scene_node *candidate = find_candidate(recording, answer->peer);
    if (answer->refusal == REFUSAL(VOTED)) {
        answer->voted_for = find_other_vote(answer, voter);
    } else {
        answer->logs = compare_logs(answer, voter, candidate);
    }

    raft_steps_record(recording, answer, nullptr);
    answer->is_recorded = true;
}

/* Has any voter's equal answer to the candidate's present request been recorded? */
static bool is_any_recorded(struct raft_recording *recording, const struct raft_fact *answer)
{
    bool is_found = false;
    for (uint32_t i = 0; i < recording->present.count; i++) {
        const struct raft_fact *fact =
            &raft_recording_peer(&recording->infos[i], answer->peer)->answer;
        is_found |= is_same_answer(fact, answer) && fact->is_recorded;
    }
    return is_found;
}

/* Records this answer, and the equal ones that were held back from voters that still run. */
static void record_equal_answers(struct raft_recording *recording, const struct raft_fact *answer)
{
    for (uint32_t i = 0; i < recording->present.count; i++) {
        struct raft_fact *fact = &raft_recording_peer(&recording->infos[i], answer->peer)->answer;
        const struct raft_scene_node *voter = &recording->present.nodes[i];
        bool runs = voter->role != RAFT_SCENE_DOWN && voter->role != RAFT_SCENE_PAUSED;
        if (is_same_answer(fact, answer) && !fact->is_recorded &&
            (voter->id == answer->node || runs)) {
            record_answer(recording, fact, voter);
        }
    }
}

static struct raft_fact make_answer(const struct raft_recording *recording,
                                    const struct raft_reading_answer *read)
{
    struct raft_fact answer = {.kind = RAFT_FACT_ANSWER,
                               .is_pre = read->is_pre,
                               .node = read->voter,
                               .peer = read->candidate,
                               .term = read->term};
    if (read->is_granted) {
        return answer;
    }

    answer.refusal = read->has_reason ? 1 + (uint64_t)read->reason : RAFT_FACT_NO_REASON;
    answer.leader_heard = read->heard;

    /* The refusal of a leader has a different reason, so it must not share a step. */
    if (read->leads && answer.refusal == REFUSAL(LEADER)) {
        answer.refusing_leader = read->voter;
    }

    /* A refusal that names no term gets that of the candidate, or else of the voter. */
    if (read->term == 0) {
        const struct raft_scene_node *candidate = find_candidate(recording, answer.peer);
        const struct raft_scene_node *voter = raft_scene_find(&recording->present, answer.node);
        answer.term = candidate != nullptr ? candidate->term : voter->term;
    }
    return answer;
}

static bool is_vote(const struct raft_fact *answer)
{
    return answer->refusal == 0 && !answer->is_pre;
}

/* Is the answer the same as an earlier one, and so no news? */
static bool repeats(const struct raft_fact *answer, const struct raft_fact *earlier,
                    const struct raft_scene_node *voter)
{
    /* A node that crashes before its vote is on its disk may give the same vote anew. */
    if (is_vote(answer) && answer->term == voter->term && voter->vote == 0) {
        return false;
    }

    return is_same_answer(earlier, answer);
}

/* Handles a voter's yes or no. A candidate may ask again and again, and get the same answers. So an
 * answer that equals the voter's previous one is "held back": stored, but not recorded. It is
 * recorded after all if an equal answer of another voter is, so that the sentence names both. */
static void handle_answer(struct raft_recording *recording, const struct raft_shm_event *event)
{
    const struct raft_fact answer = make_answer(recording, &recording->elections.act.answer);
    const struct raft_scene_node *voter = raft_scene_find(&recording->present, answer.node);
    struct raft_recording_info *info = raft_recording_info(recording, answer.node);

    /* Its answer to this candidate's present request. info->answer is its last one to anybody. */
    struct raft_fact *to_request = &raft_recording_peer(info, answer.peer)->answer;
    if (repeats(&answer, to_request, voter)) {
        return;
    }

    /* A step has told this vote already, so the candidate has only asked again. */
    if (is_vote(&answer) && info->voted == answer.term && voter->vote == answer.peer) {
        return;
    }

    bool is_as_before = repeats(&answer, &info->answer, voter);
    info->answer = answer;
    *to_request = answer;
    if (is_vote(&answer)) {
        info->may_lack_vote = false;
        info->voted = answer.term;
    }

    if (!is_any_recorded(recording, &answer) && is_as_before) {
        return; /* It is held back. */
    }

    record_equal_answers(recording, &answer);
    raft_recording_show_act(recording, event);
    raft_steps_mark_end(recording);
}

/* Reports a split vote once in each term, if it is known who votes. */
static void record_split(struct raft_recording *recording, raft_term term)
{
    const struct raft_scene *scene = &recording->present;
    if (term <= recording->split || scene->hides_majorities ||
        raft_recording_voters_differ(recording, scene)) {
        return;
    }

    raft_id voters[RAFT_NODES_MAX];
    uint32_t count = 0;
    for (uint32_t i = 0; i < scene->count; i++) {
        if (scene->nodes[i].votes) {
            voters[count++] = scene->nodes[i].id;
        }
    }

    const struct raft_term_votes votes =
        raft_elections_count(&recording->elections, term, voters, count);
    for (uint32_t i = 0; votes.is_split && i < votes.count; i++) {
        recording->split = term;
        raft_steps_add(recording, &(struct raft_fact){.kind = RAFT_FACT_SPLIT,
                                                      .peer = votes.list[i].candidate,
                                                      .term = term,
                                                      .votes = votes.list[i].votes});
    }
}

/* Records that an answer has reached the candidate. */
static void record_count(struct raft_recording *recording, const struct raft_reading_answer *answer)
{
    if (answer->is_pre) {
        return;
    }

    record_split(recording, raft_scene_find(&recording->present, answer->candidate)->term);
    if (answer->is_granted) {
        raft_recording_set(recording, RAFT_RECORDING_VOTES, answer->candidate, answer->voter);
        raft_steps_mark_end(recording);
    }
}

static void record_win(struct raft_recording *recording, const struct raft_shm_event *event)
{
    const struct raft_fact fact = {.kind = RAFT_FACT_WON,
                                   .node = event->node,
                                   .term = raft_scene_find(&recording->present, event->node)->term,
                                   .votes = recording->elections.act.votes,
                                   .voters = recording->elections.act.voters};
    raft_steps_add(recording, &fact);
    raft_recording_info(recording, event->node)->won = fact.term;
    raft_recording_show_act(recording, event);

    /* No other event shows the members of restored data. */
    if (recording->reading.restored != 0 && !recording->is_of_servers) {
        raft_recording_info(recording, event->node)->config = raft_shm_members_of(event);
    }

    /* A stalled candidate may count its votes when a later term already has a leader. */
    const struct raft_scene_node *leader = raft_scene_leader(&recording->present);
    if (leader == nullptr || leader->term <= fact.term) {
        raft_recording_use_config_of(recording, event->node);
    }

    raft_steps_mark_end(recording);
}

static void record_act(struct raft_recording *recording, const struct raft_shm_event *event)
{
    const struct raft_election_act *act = &recording->elections.act;
    struct raft_recording_info *info = raft_recording_info(recording, event->node);

    switch (act->kind) {
    case RAFT_ACT_TIMEOUT:
        info->input = recording->count; /* The timeout counts as its last input. */
        info->earlier_candidate = 0;
        break;
    case RAFT_ACT_REQUEST:
        record_request(recording, event);
        break;
    case RAFT_ACT_ANSWER:
        handle_answer(recording, event);
        break;
    case RAFT_ACT_COUNT:
        record_count(recording, &act->answer);
        break;
    case RAFT_ACT_WIN:
        info->is_unelected = act->is_unelected; /* Then the event of its role makes the step. */
        if (!act->is_unelected) {
            record_win(recording, event);
        }
        break;
    case RAFT_ACT_NONE:
    case RAFT_ACT_CANDIDATE:
    case RAFT_ACT_LEADER:
        break;
    }
}

/* -- traces -------------------------------------------------------------------------------------*/

void raft_recording_trace(struct raft_recording *recording, const struct raft_shm_event *event)
{
    struct raft_recording_info *info = raft_recording_info(recording, event->node);
    const struct raft_fact misfit = {.kind = RAFT_FACT_MISFIT,
                                     .node = event->node,
                                     .peer = (raft_id)event->trace.peer,
                                     .first = event->trace.index};

    info->has_traces = true;
    record_act(recording, event);

    switch (event->trace.code) {
    case RAFT_TRACE_TERM_SEEN:
        raft_recording_set_term(recording, event->node, event->trace.term);
        break;
    case RAFT_TRACE_APPEND_REFUSED:
        raft_steps_record(recording, &misfit, nullptr);
        break;
    case RAFT_TRACE_TRUNCATED:
        info->deleted = event->trace.index;
        break;
    case RAFT_TRACE_CONFIG_ADOPTED:
    case RAFT_TRACE_CONFIG_DROPPED:
        info->config_index = event->trace.index;
        if (!recording->is_simulated) {
            raft_recording_config_event(recording, event);
        }
        break;
    default:
        break;
    }
}
