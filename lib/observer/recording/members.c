/* SPDX-License-Identifier: MIT
 *
 * Records who votes. Each node has its own configuration, in its `info`. The scene shows only one:
 * that of the leader, or the newest while there is none.
 */
#include "raft/config.h"
#include "recording/internal.h"
#include "shm/cause.h"
#include "shm/event_fields.h"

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
    bool is_joining = (event->data.member_now & RAFT_MEMBER_JOINING) != 0;
    bool was_joining = (event->data.member_was & RAFT_MEMBER_JOINING) != 0;

    if (node == nullptr) {
        return;
    }

    if (member == RAFT_RECORDING_VOTER) {
        raft_recording_info(recording, node->id)->may_lack_vote = false;
    }

    /* Probes show no entry, so this step is the only one that can show the change. */
    if (has_probed_node(&recording->present)) {
        raft_recording_info(recording, node->id)->has_member_event = true;
        mark_voters_unknown(recording);
        raft_steps_add(recording, &fact);
        set_member(recording, node, member);
        raft_steps_mark_end(recording);
        return;
    }

    bool is_shown = node->votes == (member == RAFT_RECORDING_VOTER);
    bool awaits_vote = (is_joining || was_joining) && !node->votes;
    if (is_shown && !awaits_vote) {
        raft_steps_record(recording, &fact, nullptr);
    }
}

void raft_recording_member_event(struct raft_recording *recording,
                                 const struct raft_shm_event *event)
{
    if (event->data.change == RAFT_SHM_CHANGE_MEMBER) {
        record_member(recording, event);
    } else if (event->data.change == RAFT_SHM_CHANGE_VOTERS) {
        mark_voters_unknown(recording);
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

/* A list has no index, and the leader's may be older than the last event. The members at the
 * beginning stay as they are, so a node that is added later is no member until then. */
void raft_recording_listed_members(struct raft_recording *recording,
                                   const struct raft_config *config, uint64_t time)
{
    raft_recording_advance(recording, time);
    if (config->count == 0) {
        return;
    }

    for (uint32_t i = 0; i < config->count; i++) {
        (void)raft_recording_info(recording, config->members[i].id); /* adds a new node */
    }

    for (uint32_t i = 0; i < recording->present.count; i++) {
        const struct raft_scene_node *node = &recording->present.nodes[i];
        if (!recording->infos[i].has_member_event) {
            set_member(recording, node, raft_recording_member(config, node->id));
        }
    }
}

bool raft_recording_voters_differ(const struct raft_recording *recording,
                                  const struct raft_scene *scene)
{
    bool differs = false;
    for (uint32_t i = 0; i < recording->present.count; i++) {
        const struct raft_config *config = &recording->infos[i].config;
        const struct raft_scene_node *node = raft_scene_find(scene, recording->infos[i].id);
        bool counts = node != nullptr && node->role != RAFT_SCENE_DOWN && config->count > 0;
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
    for (uint32_t i = 0; i < scene->count && !scene->hides_majorities; i++) {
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
    bool replaces_shown = leader != nullptr ? leader->id == id && index != recording->config_index
                                            : index > recording->config_index;
    const struct raft_fact fact = {.kind = RAFT_FACT_MEMBERS, .node = id, .first = index};

    if (config->count == 0 || (!is_initial && !replaces_shown)) {
        return;
    }

    /* A real node that replays its log adopts old configurations again. These are no news. */
    bool needs_step = !is_initial;
    for (uint32_t i = 0; i < recording->present.count && !recording->is_simulated; i++) {
        needs_step &= recording->present.nodes[i].commit < index;
    }

    if (is_initial) {
        recording->members = *config; /* for nodes that start later and do not know it yet */
    } else if (needs_step) {
        raft_steps_add(recording, &fact);
    }

    for (uint32_t i = 0; i < config->count; i++) {
        (void)raft_recording_info(recording, config->members[i].id); /* adds a new node */
    }

    show_config(recording, index, config);
    if (needs_step) {
        raft_steps_mark_end(recording);
    }
}

void raft_recording_config(struct raft_recording *recording, raft_id id, raft_index index,
                           const struct raft_config *config, uint64_t time)
{
    raft_recording_advance(recording, time);
    bool has_info = recording->is_simulated && raft_recording_info(recording, id) != nullptr;
    offer_config(recording, id, index, config); /* may end a step that needs the former members */
    if (has_info) {
        struct raft_recording_info *info = raft_recording_info(recording, id); /* may have moved */
        info->config = *config;
        info->config_index = index;
    }
}
