/* SPDX-License-Identifier: MIT
 *
 * The cluster of test_transcripts.c, and the words of a line "@ .." that change it.
 *
 * At first n2, n4 and n7 are up, and n4 leads term 3. Their slots are 2, 0 and 1, so no id is a
 * position. Each has committed the entries 1 to 9.
 */
#ifndef TESTS_UNIT_TRANSCRIPT_STATE_H
#define TESTS_UNIT_TRANSCRIPT_STATE_H

#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/text.h"
#include "live/live.h"
#include "shm/event_fields.h"
#include "shm/gate.h"
#include "view/view.h"

static struct {
    struct raft_view view;
    struct raft_shm_event event; /* the word `event` writes it */
    uint32_t checks[RAFT_LIVE_COUNT];
    uint32_t table;  /* the error with which it opens */
    bool is_hidden;  /* the processes are in another container */
    char input[512]; /* stdin; a ';' ends a line */
} world;
static struct raft_shm *world_shm;

struct world_field {
    const char *name;
    size_t at;
    size_t bytes; /* more than 8: a text */
};

#define WORLD_FIELD(type, name, field) {name, offsetof(type, field), sizeof((type *)0)->field}
#define OF_WORLD(name, field)          WORLD_FIELD(__typeof__(world), name, field)
#define OF_VIEW(field)                 OF_WORLD(#field, view.field)
#define OF_NODE(name, field)           WORLD_FIELD(struct raft_view_node, name, field)

static const struct world_field world_fields[] = {
    OF_VIEW(frozen),
    OF_VIEW(supervised),
    OF_VIEW(leader),
    OF_VIEW(health),
    OF_VIEW(term),
    OF_VIEW(commit),
    OF_VIEW(up),
    OF_WORLD("lacks", view.cluster.lacks),
    OF_WORLD("app", view.cluster.app),
    OF_WORLD("going_down", view.cluster.going_down),
    OF_WORLD("has_program", view.cluster.has_program),
    OF_WORLD("break.id", view.breaks.list[1].id),
    OF_WORLD("break.action", view.breaks.list[1].action),
    OF_WORLD("break.skip", view.breaks.list[1].skip),
    OF_WORLD("break.count", view.breaks.list[1].count),
    OF_WORLD("break.once", view.breaks.list[1].is_once),
    OF_WORLD("break.text", view.breaks.list[1].text),
    OF_WORLD("break.hits", view.hits[1]),
    OF_WORLD("other_break.id", view.breaks.list[3].id),
    OF_WORLD("other_break.text", view.breaks.list[3].text),
    OF_WORLD("fault.id", view.faults.list[2].id),
    OF_WORLD("fault.row", view.faults.list[2].row[0]),
    OF_WORLD("fault.kind", view.faults.list[2].kind),
    OF_WORLD("fault.target", view.faults.list[2].target),
    OF_WORLD("fault.rule", view.faults.list[2].rule),
    OF_WORLD("fault.made", view.faults.list[2].made),
    OF_WORLD("fault.until", view.faults.list[2].until),
    OF_WORLD("other_fault.id", view.faults.list[4].id),
    OF_WORLD("used_faults", view.faults.used),
    OF_WORLD("next_fault", view.faults.next_id),
    OF_VIEW(now),
    OF_WORLD("event.hides_leader", event.program.hides_leader),
    OF_WORLD("event.type", event.type),
    OF_WORLD("event.node", event.node),
    OF_WORLD("event.state", event.process.state),
    OF_WORLD("event.substate", event.substate.state),
    OF_WORLD("event.breakpoint", event.breakpoint.id),
    OF_WORLD("event.pid", event.command.pid),
    OF_WORLD("event.check", event.program.check_number),
    OF_WORLD("event.action", event.data.action),
    OF_WORLD("event.text", event.text),
    OF_WORLD("check.votes", checks[RAFT_LIVE_VOTES]),
    OF_WORLD("check.self", checks[RAFT_LIVE_SELF]),
    OF_WORLD("table", table),
    OF_WORLD("hidden", is_hidden),
    OF_WORLD("stdin", input),
    {nullptr, 0, 0},
};

static const struct world_field world_node_fields[] = {
    OF_NODE("process", process),
    OF_NODE("frozen", frozen),
    OF_NODE("member", member),
    OF_NODE("name", service.name),
    OF_NODE("failure", service.failure),
    OF_NODE("exit", service.exit_code),
    OF_NODE("incarnation", service.incarnation),
    OF_NODE("role", node.role),
    OF_NODE("substate", node.substate),
    OF_NODE("first", node.first),
    OF_NODE("last", node.last),
    OF_NODE("commit", node.commit),
    OF_NODE("digest", node.digest),
    OF_NODE("unknown", node.unknown),
    OF_NODE("held_in", node.held_in),
    OF_NODE("held_out", node.held_out),
    OF_NODE("exit_reason", node.exit_reason),
    OF_NODE("exit_text", node.exit_text),
    OF_NODE("cause", cause.kind),
    OF_NODE("cause_text", cause.text),
    {nullptr, 0, 0},
};

static const struct {
    const char *word;
    uint64_t value;
} world_values[] = {
    {"down", RAFT_SHM_PROCESS_DOWN},
    {"paused", RAFT_SHM_PROCESS_PAUSED},
    {"starting", RAFT_SHM_PROCESS_STARTING},
    {"up", RAFT_SHM_PROCESS_UP},
    {"learner", RAFT_MEMBER_LEARNER},
    {"degraded", RAFT_HEALTH_DEGRADED},
    {"healthy", RAFT_HEALTH_HEALTHY},
    {"program_error", RAFT_SHM_EVENT_PROGRAM},
    {"backoff", RAFT_SHM_PROCESS_BACKOFF},
    {"repairing", RAFT_SUBSTATE_REPAIRING},
    {"disk_full", RAFT_SHM_CAUSE_DISK_FULL},
    {"no_leader", RAFT_HEALTH_NO_LEADER},
    {"diverged", RAFT_HEALTH_DIVERGED},
    {"nothing_runs", RAFT_HEALTH_DOWN},
    {"program", RAFT_PROGRAM_LACKS},
    {"server", RAFT_CAN_ALL & ~(RAFT_CAN_CONTROL | RAFT_CAN_STORE_TEXT | RAFT_CAN_VOTE)},
    {"applied", RAFT_KNOWN_APPLIED},
    {"control", RAFT_CAN_CONTROL},
    {"control_and_rest", RAFT_CAN_CONTROL | RAFT_CAN_ASK_LEADER},
    {"first", RAFT_KNOWN_FIRST},
    {"commit", RAFT_KNOWN_COMMIT},
    {"log", RAFT_KNOWN_LOG},
    {"timer", RAFT_KNOWN_TIMER},
    {"mark", RAFT_BREAK_MARK},
    {"process", RAFT_SHM_EVENT_PROCESS},
    {"command", RAFT_SHM_EVENT_COMMAND},
    {"break", RAFT_SHM_EVENT_BREAK},
    {"asked", RAFT_SHM_DOWN_ASKED},
    {"unasked", RAFT_SHM_DOWN_UNASKED},
    {"unchecked", RAFT_LIVE_UNCHECKED},
    {"unknown", RAFT_LIVE_UNKNOWN},
    {"broken", RAFT_LIVE_BROKEN},
    {"missing", RAFT_NOT_FOUND},
    {"foreign", RAFT_FOREIGN},
    {"other_version", RAFT_VERSION},
    {"damaged", RAFT_CORRUPT},
    {"forbidden", RAFT_PERMISSION},
};

static inline void world_begin(void)
{
    static const raft_id ids[] = {2, 4, 7};
    struct raft_view *view = &world.view;
    *view = (struct raft_view){.name = "demo",
                               .supervised = true,
                               .changes_at = UINT64_MAX,
                               .cluster = {.app = "kv"},
                               .leader = 4,
                               .term = 3,
                               .commit = 9,
                               .up = 3,
                               .voters = 3,
                               .voters_up = 3,
                               .quorum = 2,
                               .has_quorum = true,
                               .has_seen_quorum = true,
                               .nodes_count = 3,
                               .rate = 1000000};
    raft_config_voters(&view->config, 3);
    raft_faults_init(&view->faults);
    for (uint32_t i = 0; i < 3; i++) {
        struct raft_view_node *node = &view->nodes[i];
        *node = (struct raft_view_node){.id = ids[i],
                                        .slot = (i + 2) % 3,
                                        .process = RAFT_SHM_PROCESS_UP,
                                        .has_record = true,
                                        .member = RAFT_MEMBER_VOTER,
                                        .service = {.id = ids[i], .pid = 100 + i, .exit_code = -1},
                                        .node = {.term = 3, .leader = 4, .written = 1}};
        node->service.port = (uint16_t)(9100 + ids[i]);
        node->node.role = ids[i] == 4 ? RAFT_ROLE_LEADER : RAFT_ROLE_FOLLOWER;
        node->node.first = 1;
        node->node.last = node->node.commit = 9;
        view->config.members[i].id = view->faults.ids[node->slot] = ids[i];
    }
    for (uint32_t i = 0; i < RAFT_LIVE_COUNT; i++) {
        world.checks[i] = RAFT_LIVE_OK;
    }
    world_shm = raft_shm_private(1);
}

/* Returns false if the value is no number and not in world_values. */
static inline bool world_store(char *to, size_t bytes, const char *value)
{
    uint64_t number = 0;
    bool is_known = raft_text_number(value, &number);
    if (bytes > sizeof number) {
        return snprintf(to, bytes, "%s", value) >= 0;
    }
    for (size_t i = 0; i < sizeof world_values / sizeof world_values[0]; i++) {
        if (strcmp(world_values[i].word, value) == 0) {
            number = world_values[i].value;
            is_known = true;
        }
    }
    memcpy(to, &number, bytes); /* All supported machines are little-endian. */
    return is_known;
}

/* Takes FIELD=VALUE, n2.FIELD=VALUE, `event`, or `flood`, which writes one event more than the
 * table keeps. Returns false for another word. */
static inline bool world_change(char *word)
{
    const struct world_field *field = world_fields;
    char *base = (char *)&world;
    const char *name = strsep(&word, "=");
    if (strcmp(name, "own") == 0) { /* The next event is that of the running command. */
        world.event.command.pid = (uint64_t)getpid();
        return true;
    }
    if (strcmp(name, "event") == 0 || strcmp(name, "flood") == 0) {
        for (int i = 0; i <= (name[0] == 'f' ? RAFT_SHM_RING_EVENTS : 0); i++) {
            world.view.seq =
                raft_shm_event_write(world_shm, RAFT_SHM_RING_SUPERVISOR, &world.event);
        }
        return true;
    }
    for (uint32_t i = 0; i < world.view.nodes_count; i++) {
        if (name[0] == 'n' && (raft_id)(name[1] - '0') == world.view.nodes[i].id) {
            field = world_node_fields;
            base = (char *)&world.view.nodes[i];
            name += strlen("n2.");
        }
    }
    while (field->name != nullptr && strcmp(field->name, name) != 0) {
        field++;
    }
    return field->name != nullptr && word != nullptr &&
           world_store(base + field->at, field->bytes, word);
}

/* Call it after changes. A frozen node has parked. */
static inline void world_settle(void)
{
    uint64_t slots = 0;
    for (uint32_t i = 0; i < world.view.nodes_count; i++) {
        struct raft_view_node *node = &world.view.nodes[i];
        node->parked = node->frozen = node->frozen || world.view.frozen;
        slots |= (uint64_t)node->frozen << node->slot;
    }
    raft_shm_freeze_slots(world_shm, slots);
}

#endif
