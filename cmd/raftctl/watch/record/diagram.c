/* SPDX-License-Identifier: MIT
 *
 * Collects and saves a sequence diagram; diagram_write.c draws it. Each node has a "lane". An
 * "item" is a role, a commit, a comment, or one end of a message. An arrow joins these two ends.
 */
#include "record/diagram_internal.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/array.h"
#include "base/assert.h"
#include "base/text.h"
#include "gate/gate.h"
#include "raft/known.h"

struct diagram *diagram_create(const struct raft_view *view)
{
    struct diagram *diagram = raft_calloc(1, sizeof *diagram);
    diagram->begin = UINT64_MAX;
    snprintf(diagram->title, sizeof diagram->title, "%.63s", view->name);
    for (uint32_t i = 0; i < view->nodes_count; i++) {
        const struct raft_view_node *node = &view->nodes[i];
        uint32_t lane = diagram->lanes++;
        diagram->ids[lane] = node->id;
        diagram->states[lane] = raft_timeline_state(node);
        snprintf(diagram->names[lane], sizeof diagram->names[lane], "n%u%s%s", node->id,
                 node->service.name[0] != 0 ? " " : "", node->service.name);
    }
    return diagram;
}

void diagram_free(struct diagram **diagram)
{
    if (*diagram != nullptr) {
        free((*diagram)->items);
        free((*diagram)->arrows);
    }
    free(*diagram);
    *diagram = nullptr;
}

void diagram_set_begin(struct diagram *diagram, uint64_t time)
{
    diagram->begin = time;
}

/* Returns the lane of a node, or RAFT_NODES_MAX if it is new and there is no room. */
static uint32_t find_or_add_lane(struct diagram *diagram, raft_id id)
{
    uint32_t lane = 0;
    while (lane < diagram->lanes && diagram->ids[lane] != id) {
        lane++;
    }

    if (lane == diagram->lanes && lane < RAFT_NODES_MAX) {
        diagram->ids[diagram->lanes++] = id;
        snprintf(diagram->names[lane], sizeof diagram->names[lane], "n%u", id);
    }
    return lane;
}

static struct drawn_item *add_item(struct diagram *diagram, uint64_t time, enum kind kind,
                                   uint32_t lane)
{
    diagram->items = raft_array_reserve(diagram->items, &diagram->items_room,
                                        diagram->items_count + 1, sizeof *diagram->items);
    uint32_t order = diagram->items_count++;
    struct drawn_item *item = &diagram->items[order];
    *item = (struct drawn_item){.time = time, .order = order, .kind = kind, .lane = lane};
    return item;
}

/* Adds an item before an append that has a higher commit index than the last one. */
static void add_commit_of_append(struct diagram *diagram, const struct raft_message_flow *flow,
                                 uint32_t lane)
{
    raft_index commit = flow->message.append.commit;
    if (commit <= diagram->commits[lane] || commit == RAFT_UNREAD) {
        return;
    }
    if (diagram->commits[lane] > 0) { /* The first index that is seen is no change. */
        struct drawn_item *item = add_item(diagram, flow->sent - 1, COMMIT, lane);
        snprintf(item->text, sizeof item->text, "commit %llu", (ull)commit);
    }
    diagram->commits[lane] = commit;
}

/* If a lost message equals the last arrow, counts it in that arrow and returns true. */
static bool merge_repeated_loss(struct diagram *diagram, const struct raft_message_flow *flow,
                                const char *text)
{
    uint32_t count = diagram->arrows_count;
    struct arrow *last = count > 0 ? &diagram->arrows[count - 1] : nullptr;
    if (last == nullptr || flow->received != 0 || !last->is_lost ||
        last->is_unknown != flow->is_unknown || last->type != flow->message.type ||
        diagram->ids[last->to] != flow->message.to ||
        diagram->ids[last->from] != flow->message.from || strcmp(last->text, text) != 0) {
        return false;
    }
    last->count++;
    return true;
}

bool diagram_add_message(struct diagram *diagram, const struct raft_message_flow *flow)
{
    char text[RAFT_GATE_TEXT];
    raft_gate_message_text(&flow->message, text, sizeof text);
    uint32_t from = find_or_add_lane(diagram, flow->message.from);
    uint32_t to = find_or_add_lane(diagram, flow->message.to);

    /* An arrow needs two lanes and the time at which it begins. */
    if (from == RAFT_NODES_MAX || to == RAFT_NODES_MAX || flow->sent == 0) {
        return false;
    }

    if (merge_repeated_loss(diagram, flow, text)) {
        return true;
    }

    /* A real run has no items for commits, so they are read from the appends. */
    if (flow->message.type == RAFT_MESSAGE_APPEND && !diagram->has_commits) {
        add_commit_of_append(diagram, flow, from);
    }

    diagram->arrows = raft_array_reserve(diagram->arrows, &diagram->arrows_room,
                                         diagram->arrows_count + 1, sizeof *diagram->arrows);
    uint32_t place = diagram->arrows_count++;
    struct arrow *arrow = &diagram->arrows[place];
    *arrow = (struct arrow){.from = from,
                            .to = to,
                            .is_lost = flow->received == 0,
                            .is_unknown = flow->is_unknown,
                            .count = 1,
                            .type = flow->message.type};
    snprintf(arrow->text, sizeof arrow->text, "%s", text);

    add_item(diagram, flow->sent, SENT, from)->arrow = place;
    if (flow->received != 0) {
        add_item(diagram, flow->received, RECEIVED, to)->arrow = place;
    }
    return true;
}

void diagram_add_commit(struct diagram *diagram, uint64_t time, raft_id id, raft_index commit)
{
    uint32_t lane = id != 0 ? find_or_add_lane(diagram, id) : RAFT_NODES_MAX;
    diagram->has_commits = true;
    if (lane < diagram->lanes) {
        snprintf(add_item(diagram, time, COMMIT, lane)->text, TEXT, "commit %llu", (ull)commit);
    }
}

/* A long comment needs several rows. */
void diagram_add_comment(struct diagram *diagram, uint64_t time, const char *text)
{
    size_t room = diagram->lanes * LANE / LETTER; /* characters in a row */
    if (room >= TEXT) {
        room = TEXT - 1;
    }
    while (*text != '\0') {
        size_t bytes = raft_text_wrap(text, room);
        snprintf(add_item(diagram, time, COMMENT, diagram->lanes)->text, TEXT, "%.*s", (int)bytes,
                 text);
        text += bytes;
        text += strspn(text, " ");
    }
}

/* Draws each change of role, and each new term of a candidate. */
static void add_roles_of_lane(struct diagram *diagram, uint32_t lane,
                              const struct raft_timeline_node *node, uint64_t begin, uint64_t end)
{
    /* Without pre-votes, a candidate's term rises just after its role: both become one item. */
    enum { SAME_STEP_NS = 100000 };
    struct raft_timeline_span shown = {.state = diagram->states[lane]};
    struct drawn_item *item = nullptr;
    for (uint32_t i = 0; i < node->count && node->spans[i].begin < end; i++) {
        struct raft_timeline_span span = node->spans[i];
        const char *name = raft_timeline_role_name(span.state);
        bool is_same_role = strcmp(name, raft_timeline_role_name(shown.state)) == 0;
        if (is_same_role && (span.state != RAFT_TIMELINE_CANDIDATE || span.term == shown.term)) {
            continue;
        }

        if (span.begin < begin) {
            diagram->states[lane] = span.state; /* the state at the start of the diagram */
        } else {
            if (!is_same_role || item == nullptr || span.begin > shown.begin + SAME_STEP_NS) {
                item = add_item(diagram, span.begin, ROLE, lane);
            }
            bool has_term =
                span.term != 0 && span.state != RAFT_TIMELINE_UNKNOWN && !is_stopped(span.state);
            item->state = span.state;
            snprintf(item->text, TEXT, has_term ? "%s, term %llu" : "%s", name, (ull)span.term);
        }

        shown = span;
    }
}

void diagram_add_roles(struct diagram *diagram, const struct raft_timeline *timeline,
                       uint64_t begin, uint64_t end)
{
    for (uint32_t lane = 0; lane < diagram->lanes; lane++) {
        const struct raft_timeline_node *node = raft_timeline_find(timeline, diagram->ids[lane]);
        if (timeline->reading.is_complete) {
            diagram->states[lane] = RAFT_TIMELINE_DOWN; /* until it starts */
        } else if (node != nullptr && node->count == 1 &&
                   node->spans[0].state == RAFT_TIMELINE_UNKNOWN) {
            continue; /* The events of its role are lost, so it keeps the state from the view. */
        }
        if (node != nullptr) {
            add_roles_of_lane(diagram, lane, node, begin, end);
        }
    }
}

void diagram_add_roles_of_messages(struct diagram *diagram, const struct raft_timeline *timeline)
{
    uint64_t first = UINT64_MAX;
    uint64_t last = 0;
    for (uint32_t i = 0; i < diagram->items_count; i++) {
        uint64_t time = diagram->items[i].time;
        first = MIN(first, time);
        last = MAX(last, time);
    }

    diagram_add_roles(diagram, timeline, first, last + 1);
}

int diagram_save(const struct call *call, struct diagram *diagram, const char *path)
{
    if (diagram->arrows_count == 0) {
        return complain(call, EXIT_FALSE, "there are no messages to draw");
    }

    FILE *file = strcmp(path, "-") == 0 ? stdout : fopen(path, "we");
    if (file == nullptr) {
        return complain(call, exit_of_errno(errno), "cannot write %s: %s", path, strerror(errno));
    }

    diagram_write(diagram, file);
    bool is_written = ferror(file) == 0;
    is_written = (file == stdout ? fflush(file) == 0 : fclose(file) == 0) && is_written;
    if (!is_written) {
        return complain(call, exit_of_errno(errno), "cannot write %s: %s", path, strerror(errno));
    }

    if (file != stdout) {
        say(call, "%u message%s drawn in %s", diagram->arrows_count,
            raft_plural(diagram->arrows_count), path);
    }
    return EXIT_DONE;
}
