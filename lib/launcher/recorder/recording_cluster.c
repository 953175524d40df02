/* SPDX-License-Identifier: MIT
 *
 * Records what happens to the cluster as a whole: network faults, frozen nodes, dropped messages
 * and changes of the members.
 *
 * The "scene" is the state of all nodes; recording->present is the newest one. A "change" edits the
 * scene. A "fact" says what has happened, and one or more facts become a "step": one sentence for
 * the user. So a change without a fact is shown, but gets no sentence of its own. The changes of a
 * fact stand between raft_facts_add() and raft_facts_mark_end().
 *
 * The input is events of the status table. shm/event.h explains their fields a to d.
 * event->data.change is the subtype of an event, and no change of the scene.
 */
#include <stdlib.h>

#include "base/text.h"
#include "faults/disks.h"
#include "faults/split.h"
#include "raft/config.h"
#include "recorder/recording_internal.h"
#include "shm/cause.h"
#include "shm/event_fields.h"
#include "shm/event_text.h"

/* -- faults -------------------------------------------------------------------------------------*/

/* A partition divides the nodes into "sides". All have side 0 while the network is whole. A cut
 * link that the sides do not show, such as one within a side, is a "hidden cut". */
void raft_recording_update_sides(struct raft_recording *recording)
{
    const struct raft_scene *scene = &recording->present;
    const struct raft_fact fact = {.kind = RAFT_FACT_NETWORK,
                                   .has_hidden_cuts = recording->has_hidden_cuts};
    uint32_t sides[RAFT_NODES_MAX] = {0};
    bool is_split = false;
    bool has_changed = false;
    recording->sides_nodes = scene->count;
    for (uint32_t i = 0; i < scene->count; i++) {
        sides[i] = raft_sides_side(&recording->sides, scene->nodes[i].id);
        is_split |= sides[i] != sides[0];
    }
    for (uint32_t i = 0; i < scene->count; i++) {
        if (!is_split) {
            sides[i] = 0;
        }
        has_changed |= scene->nodes[i].side != sides[i];
    }
    if (!has_changed) {
        return;
    }
    raft_facts_add(recording, &fact);
    for (uint32_t i = 0; i < scene->count; i++) {
        raft_recording_set(recording, RAFT_RECORDING_SIDE, scene->nodes[i].id, sides[i]);
    }
    raft_facts_mark_end(recording);
}

/* Sets has_bad_links for the open step. A step about the network takes all changes of one moment.
 * Any other step whose sentence depends on the flag ends first. */
static void update_bad_links(struct raft_recording *recording)
{
    /* A simulated cut may be hidden only by a spare node. */
    bool has_bad_links =
        recording->has_holds || (recording->has_hidden_cuts && !recording->is_simulated);
    for (uint32_t i = 0; i < RAFT_FAULTS_MAX; i++) {
        has_bad_links |= recording->sideless[i] != 0;
    }
    enum raft_fact_kind open = recording->facts.list[0].kind;
    bool is_earlier = open == RAFT_FACT_PROCESS ||
                      (open == RAFT_FACT_NETWORK && recording->facts_last < recording->now);
    if (is_earlier && has_bad_links != recording->past.has_bad_links) {
        raft_facts_end_step(recording, recording->count);
    }
    recording->past.has_bad_links = has_bad_links;
}

void raft_recording_sideless(struct raft_recording *recording, uint64_t id, bool is_present)
{
    uint64_t *unused = NULL;
    for (uint32_t i = 0; i < RAFT_FAULTS_MAX; i++) {
        if (recording->sideless[i] == id) {
            recording->sideless[i] = 0;
        }
        if (recording->sideless[i] == 0) {
            unused = &recording->sideless[i];
        }
    }
    if (is_present && unused != NULL) {
        *unused = id;
    }
    update_bad_links(recording);
}

void raft_recording_holds(struct raft_recording *recording, bool has_holds, uint64_t time)
{
    if (has_holds != recording->has_holds) {
        raft_recording_advance(recording, time);
        recording->has_holds = has_holds;
        update_bad_links(recording);
    }
}

/* Records the sides after a fault begins or ends. If they cannot show the fault, records its text
 * too. */
static void record_fault(struct raft_recording *recording, const struct raft_shm_event *event)
{
    const struct raft_shm_event_data *data = &event->data;
    bool has_begun = event->fault.is_made;
    struct raft_fact fact = {.kind = RAFT_FACT_NETWORK, .has_ended = !has_begun};
    bool has_hidden_cuts = data->cuts == RAFT_SHM_CUTS_HIDDEN ||
                           (data->cuts == RAFT_SHM_CUTS_SHOWN && data->network.count == 0);
    bool makes_no_sides = data->nodes.count == 0;
    bool needs_text =
        makes_no_sides || has_hidden_cuts || (!has_begun && recording->has_hidden_cuts);
    recording->sides = data->network;
    recording->has_hidden_cuts = has_hidden_cuts;
    raft_recording_update_sides(recording);
    /* A simulated fault may cut only spare nodes, or belong to the former cluster of a story. */
    bool is_elsewhere = recording->is_simulated &&
                        (data->detail[0] == '\0' || data->change == RAFT_SHM_CHANGE_NODE_LEFT);
    if (needs_text && !is_elsewhere && data->change != RAFT_SHM_CHANGE_EXTENDED) {
        fact.has_hidden_cuts = has_hidden_cuts && has_begun;
        raft_shm_event_fault_text(event, fact.text, sizeof fact.text);
        raft_facts_record(recording, &fact, NULL);
    }
    for (size_t i = 0; i < recording->flights_count && !has_begun && makes_no_sides; i++) {
        struct raft_recording_flight *flight = &recording->flights[i]; /* Events name no links. */
        flight->wait.may_be_lost |= flight->wait.had_faults && !flight->is_held;
    }
    if (event->type == RAFT_SHM_EVENT_FAULT) {
        raft_recording_sideless(recording, event->fault.id,
                                has_begun && makes_no_sides && !is_elsewhere);
    }
    update_bad_links(recording);
}

/* A new node gets an event EXTENDED, which lists it on a side, only if a fault holds for it. So a
 * node that starts on no side has all its links, and connects the sides. */
static void connect_sides(struct raft_recording *recording, const struct raft_shm_event *event)
{
    uint64_t process = event->process.state;
    bool runs = process == RAFT_SHM_PROCESS_STARTING || process == RAFT_SHM_PROCESS_UP;
    if (runs && recording->sides.count > 0 && !raft_sides_has(&recording->sides, event->node)) {
        recording->sides = (struct raft_sides){.count = 0};
        recording->has_hidden_cuts = true;
        raft_recording_update_sides(recording);
        update_bad_links(recording);
    }
}

/* -- time ---------------------------------------------------------------------------------------*/

void raft_recording_clock(struct raft_recording *recording, raft_id id, int64_t jump,
                          uint32_t rate_permille, uint64_t time)
{
    struct raft_fact fact = {.kind = RAFT_FACT_CLOCK, .node = id};
    if (jump != 0) {
        raft_text_append(fact.text, sizeof fact.text, "jumps %s by %.10g ms%s",
                         jump > 0 ? "forwards" : "back", (double)llabs(jump) / 1000,
                         rate_permille != 1000 ? ", and " : "");
    }
    if (jump == 0 || rate_permille != 1000) {
        raft_text_append(fact.text, sizeof fact.text, "runs at %g%% of the true speed",
                         (double)rate_permille / 10);
    }
    raft_recording_advance(recording, time);
    raft_facts_record(recording, &fact, NULL);
}

/* Freezes or thaws one node. A thaw also clears recording->hit, the breakpoint that froze it. */
void raft_recording_freeze(struct raft_recording *recording, raft_id id, bool is_frozen,
                           uint64_t time)
{
    const struct raft_scene_node *node = raft_scene_find(&recording->present, id);
    const struct raft_fact fact = {.kind = RAFT_FACT_TIME,
                                   .node = id,
                                   .is_frozen = is_frozen,
                                   .breakpoint = is_frozen ? recording->hit : 0};
    const struct raft_recording_change change = {
        .kind = RAFT_RECORDING_FROZEN, .node = id, .a = is_frozen ? 1 : 0};
    if (node == NULL || node->is_frozen == is_frozen) {
        return;
    }
    raft_recording_advance(recording, time);
    if (!is_frozen) {
        recording->hit = 0;
    }
    raft_recording_info(recording, id)->was_stopped = true;
    if (is_frozen && !recording->is_simulated && recording->hit == 0 &&
        raft_facts_are_starts(recording)) {
        /* A real node is frozen while the step of a start collects facts. A new fact could end that
         * step before the loaded logs are in it, so only the scene changes. */
        raft_recording_change(recording, &change);
        raft_facts_mark_end(recording);
    } else {
        raft_facts_record(recording, &fact, &change);
    }
}

static void record_freeze(struct raft_recording *recording, const struct raft_shm_event *event)
{
    const struct raft_sides *named = &event->data.nodes;
    bool is_all = event->freeze.slots == 0;
    bool is_frozen = event->freeze.state == RAFT_SHM_FROZEN;
    bool is_overflow = event->freeze.state == RAFT_SHM_OVERFLOW;
    uint32_t count = is_all ? recording->present.count : named->nodes_count;
    for (uint32_t i = 0; i < count && !is_overflow; i++) {
        raft_id id = is_all ? recording->present.nodes[i].id : named->ids[i];
        raft_recording_freeze(recording, id, is_frozen, recording->now);
    }
}

/* A user has dropped a held message. fact.node is its receiver, and fact.peer its sender. */
static void record_drop(struct raft_recording *recording, const struct raft_shm_event *event)
{
    const struct raft_fact fact = {.kind = RAFT_FACT_DROP,
                                   .node = (raft_id)event->dropped.to,
                                   .peer = (raft_id)event->dropped.from};
    raft_facts_add(recording, &fact);
    for (size_t i = 0; i < recording->flights_count; i++) {
        const struct raft_message *one = &recording->flights[i].message;
        if (one->from == fact.peer && one->to == fact.node && one->id == event->dropped.id &&
            one->type == event->data.message_type) {
            raft_recording_set_fate(recording, i, RAFT_RECORDING_HELD, recording->now);
            raft_recording_set_fate(recording, i, RAFT_RECORDING_LOST, recording->now);
            break;
        }
    }
    raft_facts_mark_end(recording);
}

/* A breakpoint may drop each heartbeat or retry, so only the first drop of a series gets a step. */
static void record_drop_hit(struct raft_recording *recording, const struct raft_shm_event *event)
{
    enum { PAUSE_NS = 1000000000 }; /* between two series */
    struct raft_recording_info *info = raft_recording_info(recording, event->node);
    bool is_sender = event->breakpoint.point == RAFT_POINT_BEFORE_SEND;
    raft_id peer = (raft_id)event->breakpoint.peer;
    const struct raft_fact fact = {.kind = RAFT_FACT_DROP,
                                   .node = is_sender ? peer : event->node,
                                   .peer = is_sender ? event->node : peer,
                                   .dropped_by = (uint32_t)event->breakpoint.id};
    if (info == NULL) {
        return;
    }
    for (size_t i = 0; i < recording->flights_count; i++) { /* The event names no message. */
        struct raft_recording_flight *flight = &recording->flights[i];
        flight->wait.may_be_lost |= flight->message.from == fact.peer &&
                                    flight->message.to == fact.node && !flight->is_held;
    }
    uint64_t *until = &raft_recording_peer(info, peer)->drops_until[is_sender];
    bool is_first = recording->now >= *until;
    *until = recording->now + PAUSE_NS;
    if (is_first) {
        raft_facts_record(recording, &fact, NULL);
    }
}

/* Records the hit of a breakpoint, if it drops a message or freezes the cluster. */
static void record_hit(struct raft_recording *recording, const struct raft_shm_event *event)
{
    if (event->data.action == RAFT_BREAK_DROP) {
        record_drop_hit(recording, event);
    }
    if (event->data.action != RAFT_BREAK_FREEZE) {
        return;
    }
    recording->hit = event->breakpoint.id;
    for (uint32_t i = 0; i < recording->present.count && !recording->is_simulated; i++) {
        raft_recording_freeze(recording, recording->present.nodes[i].id, true, recording->now);
    }
}

/* -- members ------------------------------------------------------------------------------------*/

static enum raft_recording_member member_of(uint32_t flags)
{
    if ((flags & RAFT_MEMBER_VOTER) != 0) {
        return RAFT_RECORDING_VOTER;
    }
    if ((flags & RAFT_MEMBER_LEARNER) != 0) {
        return RAFT_RECORDING_LEARNER;
    }
    return RAFT_RECORDING_NO_MEMBER;
}

/* Without a known configuration, every node counts as a voter. */
enum raft_recording_member raft_recording_member(const struct raft_config *config, raft_id id)
{
    return config->count == 0 ? RAFT_RECORDING_VOTER : member_of(raft_config_flags(config, id));
}

static void set_member(struct raft_recording *recording, const struct raft_scene_node *node,
                       enum raft_recording_member member)
{
    if (node->votes != (member == RAFT_RECORDING_VOTER) ||
        node->learns != (member == RAFT_RECORDING_LEARNER)) {
        raft_recording_set(recording, RAFT_RECORDING_MEMBER, node->id, member);
    }
}

/* From here on, no sentence counts a majority. */
static void mark_voters_unknown(struct raft_recording *recording)
{
    recording->has_other_voters = true;
    raft_recording_hide_majorities(recording, true);
}

/* From here on, the state of this node comes from probes and not from its messages. Probes show
 * neither votes nor a log, so its log is removed from the scene. */
static void record_probed(struct raft_recording *recording, raft_id id)
{
    const struct raft_fact fact = {.kind = RAFT_FACT_PROBED, .node = id};
    struct raft_recording_info *info = raft_recording_info(recording, id);
    if (info == NULL) {
        return;
    }
    raft_facts_add(recording, &fact);
    info->is_probed = true;
    info->has_traces = false;
    raft_recording_unknown(recording, id, raft_scene_find(&recording->present, id)->unknown);
    raft_recording_set(recording, RAFT_RECORDING_CUT, id, 1);  /* removes all its entries */
    raft_recording_set(recording, RAFT_RECORDING_LATE, id, 0); /* clears "may be longer" */
    raft_facts_mark_end(recording);
}

static bool has_probed_node(const struct raft_scene *scene)
{
    bool is_found = false;
    for (uint32_t i = 0; i < scene->count; i++) {
        is_found |= (scene->nodes[i].unknown & RAFT_SHM_POLLED) != 0;
    }
    return is_found;
}

/* Records that the change of one member is committed. Usually the scene shows it already, since its
 * entry was appended. If that was not seen (probes), it is set here. There is no
 * step if the member has changed again since. */
static void record_member(struct raft_recording *recording, const struct raft_shm_event *event)
{
    const struct raft_scene_node *node = raft_scene_find(&recording->present, event->node);
    enum raft_recording_member member = member_of(event->data.member_now);
    /* 1 is added because .member = 0 stands for a whole configuration. */
    const struct raft_fact fact = {
        .kind = RAFT_FACT_MEMBERS, .node = event->node, .member = 1 + (uint32_t)member};
    bool is_joining =
        ((event->data.member_was | event->data.member_now) & RAFT_MEMBER_JOINING) != 0;
    if (node != NULL && has_probed_node(&recording->present)) { /* Probes show no entry. */
        mark_voters_unknown(recording);
        set_member(recording, node, member);
    }
    if (node != NULL && member == RAFT_RECORDING_VOTER) {
        raft_recording_info(recording, node->id)->may_lack_vote = false;
    }
    bool is_shown = node != NULL && node->votes == (member == RAFT_RECORDING_VOTER);
    if (is_shown && (!is_joining || node->votes)) { /* A joining learner waits until it votes. */
        raft_facts_record(recording, &fact, NULL);
    }
}

static void show_config(struct raft_recording *recording, raft_index index,
                        const struct raft_config *config)
{
    recording->config_index = index;
    for (uint32_t i = 0; i < recording->present.count; i++) {
        const struct raft_scene_node *node = &recording->present.nodes[i];
        set_member(recording, node, raft_recording_member(config, node->id));
    }
    raft_recording_hide_majorities(recording, raft_config_is_joint(config));
}

bool raft_recording_voters_differ(const struct raft_recording *recording,
                                  const struct raft_scene *scene)
{
    bool differs = false;
    for (uint32_t i = 0; i < recording->present.count; i++) {
        const struct raft_config *config = &recording->infos[i].config;
        const struct raft_scene_node *node = raft_scene_find(scene, recording->infos[i].id);
        bool counts = node != NULL && node->role != RAFT_SCENE_DOWN && config->count > 0;
        for (uint32_t v = 0; v < scene->count && counts; v++) {
            bool votes = raft_recording_member(config, scene->nodes[v].id) == RAFT_RECORDING_VOTER;
            differs |= votes != scene->nodes[v].votes || raft_config_is_joint(config);
        }
    }
    return differs;
}

void raft_recording_use_config_of(struct raft_recording *recording, raft_id id)
{
    const struct raft_recording_info *info = raft_recording_info(recording, id);
    if (info->config.count > 0) {
        show_config(recording, info->config_index, &info->config);
    }
}

/* A real node does not report its configuration when it starts. So each node that has shown a role
 * but no configuration is assumed to have that of the scene. */
static void infer_configs(struct raft_recording *recording)
{
    const struct raft_scene *scene = &recording->present;
    struct raft_config config = {.count = 0};
    for (uint32_t i = 0; i < scene->count && !scene->is_joint; i++) {
        const struct raft_scene_node *node = &scene->nodes[i];
        uint32_t flags = node->learns ? RAFT_MEMBER_LEARNER : 0;
        /* It cannot fail: a configuration has room for all nodes. */
        (void)raft_config_set(&config, node->id, node->votes ? RAFT_MEMBER_VOTER : flags);
    }
    for (uint32_t i = 0; i < scene->count; i++) {
        struct raft_recording_info *info = &recording->infos[i];
        if (info->was_role_seen && info->config.count == 0 && info->config_index == 0) {
            info->config = config;
            info->config_index = recording->config_index;
        }
    }
}

void raft_recording_config_event(struct raft_recording *recording,
                                 const struct raft_shm_event *event)
{
    const struct raft_config config = raft_shm_members_of(event);
    infer_configs(recording);
    /* A newer configuration whose members are not listed leaves the voters unknown. */
    if (config.count == 0 && event->trace.index > recording->config_index) {
        raft_recording_hide_majorities(recording, true);
    }
    raft_recording_config(recording, event->node, event->trace.index, &config, recording->now);
    /* This comes last: the call above may end an earlier step, which needs the former members. */
    raft_recording_info(recording, event->node)->config = config;
}

/* Node `id` uses the configuration of entry `index`. The scene shows it in three cases: it is the
 * initial one (index 0), the leader has changed to it, or it is the newest and there is no leader.
 * It gets a step unless it is the initial one, or a real node has committed it already. */
static void offer_config(struct raft_recording *recording, raft_id id, raft_index index,
                         const struct raft_config *config)
{
    const struct raft_scene_node *leader = raft_scene_leader(&recording->present);
    bool is_initial = recording->config_index == 0 && index == 0;
    bool replaces_shown = leader != NULL ? leader->id == id && index != recording->config_index
                                         : index > recording->config_index;
    const struct raft_fact fact = {.kind = RAFT_FACT_MEMBERS, .node = id, .first = index};
    if (config->count == 0 || (!is_initial && !replaces_shown)) {
        return;
    }
    bool needs_step = !is_initial;
    for (uint32_t i = 0; i < recording->present.count && !recording->is_simulated; i++) {
        needs_step &= recording->present.nodes[i].commit < index;
    }
    if (is_initial) {
        recording->members = *config; /* for nodes that start later and do not know it yet */
    } else if (needs_step) {
        raft_facts_add(recording, &fact);
    }
    for (uint32_t i = 0; i < config->count; i++) {
        (void)raft_recording_info(recording, config->members[i].id); /* adds a new node */
    }
    show_config(recording, index, config);
    if (needs_step) {
        raft_facts_mark_end(recording);
    }
}

void raft_recording_config(struct raft_recording *recording, raft_id id, raft_index index,
                           const struct raft_config *config, uint64_t time)
{
    raft_recording_advance(recording, time);
    bool has_info = recording->is_simulated && raft_recording_info(recording, id) != NULL;
    offer_config(recording, id, index, config); /* may end a step that needs the former members */
    if (has_info) {
        struct raft_recording_info *info = raft_recording_info(recording, id); /* may have moved */
        info->config = *config;
        info->config_index = index;
    }
}

void raft_recording_cluster_event(struct raft_recording *recording,
                                  const struct raft_shm_event *event)
{
    uint32_t change = event->data.change;
    if (raft_fault_is_disk(event->data.kind) || change == RAFT_SHM_CHANGE_POWER_CUT) {
        raft_recording_disk_fault(recording, event);
    } else if (event->type == RAFT_SHM_EVENT_FAULT || change == RAFT_SHM_CHANGE_EXTENDED) {
        record_fault(recording, event);
    } else if (event->type == RAFT_SHM_EVENT_PROCESS) {
        connect_sides(recording, event);
    } else if (event->type == RAFT_SHM_EVENT_FREEZE) {
        record_freeze(recording, event);
    } else if (change == RAFT_SHM_CHANGE_HIT) {
        record_hit(recording, event);
    } else if (change == RAFT_SHM_CHANGE_MEMBER) {
        record_member(recording, event);
    } else if (change == RAFT_SHM_CHANGE_VOTERS) {
        mark_voters_unknown(recording);
    } else if (change == RAFT_SHM_CHANGE_PROBED) {
        record_probed(recording, event->node);
    } else if (change == RAFT_SHM_CHANGE_DROPPED) {
        record_drop(recording, event);
    }
}
