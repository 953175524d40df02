/* SPDX-License-Identifier: MIT */
/* Records a story, and takes a picture of its nodes whenever the recording has more to say. */
#include "simulate/sim_scene.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "app/kv.h"
#include "base/array.h"
#include "base/assert.h"
#include "base/text.h"
#include "raft/config.h"
#include "simulate/record_sim.h"

enum { FLIGHTS_MAX = 256 };

struct scene_recorder {
    struct top_scene_show *show;
    size_t capacity; /* of show->steps */
    struct record_sim sim;
    struct raft_view view;
    size_t told;                     /* steps of the recording that have had their picture */
    struct top_scene_step next;      /* collects the messages that lead to the next picture */
    char summary[TOP_SCENE_CAPTION]; /* the comment that will end the present part; "" = none */
};

/* What happens before the first comment is not shown. */
static bool is_staging(const struct scene_recorder *recorder)
{
    return recorder->show->parts_count == 0 && recorder->summary[0] == '\0';
}

/* -- entries ----------------------------------------------------------------------------------- */

static void append_members(struct top_scene_entry *entry, const struct raft_config *config,
                           uint32_t flag)
{
    const char *joint = "";
    for (uint32_t i = 0; i < config->count; i++) {
        if ((config->members[i].flags & flag) != 0) {
            raft_text_append(entry->value, sizeof entry->value, "%sn%u", joint,
                             config->members[i].id);
            joint = ",";
        }
    }
}

static void label_members(struct top_scene_entry *entry, const struct raft_config *config)
{
    if (raft_config_is_joint(config)) {
        entry->kind = "joint: old & new";
        append_members(entry, config, RAFT_MEMBER_OLD_VOTER);
        raft_text_append(entry->value, sizeof entry->value, " & ");
        append_members(entry, config, RAFT_MEMBER_VOTER);
    } else if (raft_config_count(config, RAFT_MEMBER_LEARNER) > 0) {
        entry->kind = "learner";
        append_members(entry, config, RAFT_MEMBER_LEARNER);
    } else {
        entry->kind = "voters";
        append_members(entry, config, RAFT_MEMBER_VOTER);
    }
}

/* The command `state` fills a log with no-ops that stand for any entries, so they get no value. */
static void label_entry(struct top_scene_entry *entry, const struct raft_entry *stored,
                        bool is_given)
{
    struct raft_config config;
    struct raft_kv_command command;
    *entry = (struct top_scene_entry){.name = {stored->index, stored->term}, .kind = ""};

    if (stored->type == RAFT_ENTRY_NOOP) {
        raft_text_format(entry->value, sizeof entry->value, "%s", is_given ? "" : "no-op");
    } else if (stored->type == RAFT_ENTRY_CONFIG &&
               raft_config_decode(stored->data, stored->bytes, &config)) {
        label_members(entry, &config);
    } else if (raft_kv_decode(raft_node_command(stored), &command)) {
        raft_text_format(entry->value, sizeof entry->value, "%.*s=%.*s", (int)command.key.bytes,
                         (const char *)command.key.data, (int)command.value.bytes,
                         (const char *)command.value.data);
    }
}

/* A recording has only the terms of entries, so their contents are read from the disks. */
static void collect_entries(const struct scene_recorder *recorder, struct raft_sim *world,
                            raft_id id)
{
    struct top_scene_show *show = recorder->show;
    bool is_given = raft_player_time(recorder->sim.player) == 0;
    for (raft_index index = 1; index <= TOP_SCENE_INDEX_MAX; index++) {
        const struct raft_entry *stored = raft_sim_entry(world, id, index);
        if (stored == nullptr || show->entries_count == TOP_SCENE_ENTRIES) {
            continue;
        }

        if (top_scenes_find_entry(show, (struct raft_last){index, stored->term}) == nullptr) {
            label_entry(&show->entries[show->entries_count++], stored, is_given);
        }
    }
}

/* -- messages ---------------------------------------------------------------------------------- */

/* Returns TOP_SCENE_MESSAGES for those that are not shown, such as heartbeats. */
static enum top_scene_message classify(const struct raft_message *message)
{
    if (message->type == RAFT_MESSAGE_VOTE) {
        return TOP_SCENE_REQUEST;
    }
    if (message->type == RAFT_MESSAGE_VOTE_REPLY) {
        return message->vote_reply.granted ? TOP_SCENE_YES : TOP_SCENE_NO;
    }
    if (message->type == RAFT_MESSAGE_APPEND && message->append.count > 0) {
        return TOP_SCENE_APPEND;
    }
    if (message->type == RAFT_MESSAGE_APPEND_REPLY && !message->append_reply.ok) {
        return TOP_SCENE_NO;
    }
    return message->type == RAFT_MESSAGE_SNAPSHOT ? TOP_SCENE_SNAPSHOT : TOP_SCENE_MESSAGES;
}

/* Notes the messages that arrive at the time of the player's next step. */
static void collect_messages(struct scene_recorder *recorder, const struct raft_sim *world)
{
    static struct raft_sim_flight flights[FLIGHTS_MAX];
    uint32_t count = MIN(raft_sim_flights(world, flights, FLIGHTS_MAX), FLIGHTS_MAX);
    raft_time next_time = raft_player_next_time(recorder->sim.player);

    for (const struct raft_sim_flight *flight = flights; flight < flights + count; flight++) {
        enum top_scene_message kind = classify(&flight->raft);
        if (flight->at <= next_time && kind != TOP_SCENE_MESSAGES &&
            flight->to <= TOP_SCENE_NODES) {
            recorder->next.nodes[flight->to - 1].senders[kind] |= 1ULL << (flight->from - 1);
        }
    }
}

/* -- pictures ---------------------------------------------------------------------------------- */

static void copy_node(const struct scene_recorder *recorder, const struct raft_scene *scene,
                      const struct raft_scene_node *from, struct top_scene_node *node)
{
    node->id = from->id;
    node->role = from->role;
    node->term = from->term;
    node->vote = from->vote;
    node->side = from->side;
    node->commit = from->commit;
    node->last = MIN(from->log.last, TOP_SCENE_INDEX_MAX);
    for (raft_index index = 1; index <= node->last; index++) {
        node->terms[index - 1] = raft_terms_at(&from->log, index);
    }

    const struct raft_view_node *shown = raft_view_find(&recorder->view, from->id);
    node->first = shown->node.first;
    node->member = shown->member;

    const struct raft_scene_node *leader = raft_scene_leader(scene);
    node->common = node->last;
    if (leader != nullptr) {
        node->common = raft_scene_common(&leader->log, &from->log, node->last);
    }
}

static void take_picture(struct scene_recorder *recorder, const char *caption, bool ends_part)
{
    struct top_scene_show *show = recorder->show;
    struct top_scene_step *step = &recorder->next;
    const struct raft_scene *scene = raft_recording_present(recorder->sim.recording);
    for (uint32_t i = 0; i < scene->count && scene->nodes[i].id <= TOP_SCENE_NODES; i++) {
        copy_node(recorder, scene, &scene->nodes[i], &step->nodes[scene->nodes[i].id - 1]);
    }

    step->part = show->parts_count;
    step->ends_part = ends_part;
    raft_text_format(step->caption, sizeof step->caption, "%s", caption);

    show->steps = raft_array_reserve(show->steps, &recorder->capacity, show->steps_count + 1,
                                     sizeof *show->steps);
    show->steps[show->steps_count++] = *step;
    *step = (struct top_scene_step){};
    if (ends_part) {
        show->parts_count++;
    }
}

static void tell_new_steps(struct scene_recorder *recorder)
{
    struct raft_recording *recording = recorder->sim.recording;
    raft_recording_end_idle_step(recording, UINT64_MAX);

    char caption[TOP_SCENE_CAPTION];
    raft_recording_tell(recording, recorder->told, caption, sizeof caption);
    recorder->told = raft_recording_steps(recording);

    if (is_staging(recorder)) {
        recorder->next = (struct top_scene_step){};
        return;
    }

    if (caption[0] != '\0') {
        take_picture(recorder, caption, false);
    }
}

static void end_open_part(struct scene_recorder *recorder)
{
    if (recorder->summary[0] != '\0') {
        take_picture(recorder, recorder->summary, true);
        recorder->summary[0] = '\0';
    }
}

static void take_comment(struct scene_recorder *recorder, const char *comment)
{
    end_open_part(recorder);

    /* The signs at its end, such as "[to n1: x=1]", draw clients on the page of the course. */
    const char *text = comment + strspn(comment, "#> ");
    const char *signs = strstr(text, " [");
    size_t length = signs != nullptr ? (size_t)(signs - text) : strlen(text);
    raft_text_format(recorder->summary, sizeof recorder->summary, "%.*s", (int)length, text);

    if (raft_text_starts_with(comment, "# >")) {
        end_open_part(recorder);
    }
}

static void watch_step(void *context)
{
    struct scene_recorder *recorder = context;
    struct raft_player *player = recorder->sim.player;
    struct raft_sim *world = raft_player_world(player);
    const char *command = raft_player_last_command(player);
    bool is_comment = command != nullptr && command[0] == '#';

    uint64_t life;
    raft_view_read(raft_player_table(player, &life), &recorder->view);
    record_sim_step(&recorder->sim, &recorder->view);

    /* What happens at one time is one picture. */
    if (is_comment || raft_player_next_time(player) > raft_player_time(player)) {
        tell_new_steps(recorder);
    }

    if (is_comment) {
        take_comment(recorder, command);
    }

    for (uint32_t i = 0; world != nullptr && i < recorder->view.nodes_count; i++) {
        collect_entries(recorder, world, recorder->view.nodes[i].id);
    }
    if (world != nullptr) {
        collect_messages(recorder, world);
    }
}

void sim_scene_record(struct top_scene_show *show, struct raft_player *player)
{
    struct scene_recorder *recorder = raft_calloc(1, sizeof *recorder);
    recorder->show = show;

    uint64_t end = raft_player_rewind(player);
    record_sim_begin(&recorder->sim, player);
    (void)raft_player_play(player, end, watch_step, recorder); /* It has been played before. */
    tell_new_steps(recorder);
    end_open_part(recorder);

    record_sim_end(&recorder->sim);
    record_sim_free(&recorder->sim);
    free(recorder);
}
