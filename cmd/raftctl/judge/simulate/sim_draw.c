/* SPDX-License-Identifier: MIT
 *
 * `raftctl sim --svg`: the message sequence diagram of a simulated cluster (record/diagram.h).
 *
 * 1. run_player() plays the story or seed, and collects roles, "flows" and "notes". A flow is one
 *    message with its times of sending and arrival. A note is a commit, or a comment of the story.
 * 2. A range of these is chosen, the struct drawn_part. choose_part() takes a number of messages.
 *    find_part() serves --part N: it takes the messages from one comment up to the next.
 * 3. make_diagram() draws that range, without the hidden flows, such as idle heartbeats.
 *
 * The world counts microseconds. The times here are in ns, and their last three digits only keep
 * the order of events within one microsecond.
 */

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/array.h"
#include "base/assert.h"
#include "base/text.h"
#include "record/diagram.h"
#include "simulate/sim_open.h"

enum { MESSAGES_DEFAULT = 60, IDLE_TIMEOUTS = 5 };

struct note {
    uint64_t time;
    raft_id id;
    raft_index commit;
    char *comment; /* owned; nullptr = it is a commit */
};

struct drawing {
    struct raft_player *player;
    size_t wanted;  /* how many messages to draw; SIZE_MAX = all of the story */
    raft_time now;  /* time of the last recorded event */
    uint64_t order; /* its position among the events of that time */
    struct raft_timeline timeline;
    struct raft_flows flows; /* hidden: heartbeats that changed nothing */
    size_t arrived;          /* 1 + index of the flow that arrived in this step; 0 = none */
    struct note *notes;
    size_t notes_count;
    size_t notes_room;
    raft_index commits[RAFT_NODES_MAX];
    raft_id last_id; /* the highest one that has run or was sent a message */
};

/* The part that is drawn. */
struct drawn_part {
    size_t first; /* the flows [first, end) */
    size_t end;
    uint64_t begin; /* time; earlier events only give the state at the top */
    uint64_t until;
    size_t title; /* 1 + index of the note that is its title; 0 = it has none */
};

static void add_message(void *context, bool outgoing, const struct raft_message *message);
static void add_commit(void *context, raft_id id, raft_index commit);
static void add_event(void *context, const struct raft_shm_event *event);
static void run_player(struct drawing *drawing);
static struct drawn_part choose_part(const struct drawing *drawing, bool from_end);
static uint64_t find_part(const struct drawing *drawing, uint64_t number, struct drawn_part *part);
static struct diagram *make_diagram(struct drawing *drawing, const struct drawn_part *part,
                                    const char *title);

int sim_draw(const struct call *call, struct raft_player *player, const struct raft_guest *guest,
             const char *title, const char *path)
{
    struct drawing drawing = {.player = player, .now = raft_player_time(player)};
    uint64_t number = options_number(&call->options, "part", 0);
    if (number > 0 &&
        (options_given(&call->options, "at") || options_given(&call->options, "count"))) {
        return complain(call, EXIT_USAGE, "--part draws a whole part; omit --at and --count");
    }

    const struct raft_player_observer observer = {
        .context = &drawing, .event = add_event, .message = add_message, .commit = add_commit};
    drawing.wanted = options_number(&call->options, "count", SIZE_MAX);
    drawing.timeline.reading.is_inferred = guest != nullptr;
    raft_player_observe(player, &observer);
    run_player(&drawing);
    raft_player_observe(player, nullptr);

    /* A run that has failed is drawn at its end, where the failure is, unless --at chooses the
     * place. */
    bool has_failed =
        raft_player_failure(player) != nullptr && !options_given(&call->options, "at");
    struct drawn_part part = choose_part(&drawing, has_failed);
    uint64_t parts = number > 0 ? find_part(&drawing, number, &part) : 0;
    int code = EXIT_DONE;

    if (parts < number) {
        code = complain(call, EXIT_NO_SUCH,
                        "--part %" PRIu64 ": the story has %" PRIu64
                        " parts; a part begins with a comment and contains messages",
                        number, parts);
    } else {
        struct diagram *diagram = make_diagram(&drawing, &part, title);
        code = diagram_save(call, diagram, path);
        diagram_free(&diagram);
    }

    for (size_t i = 0; i < drawing.notes_count; i++) {
        free(drawing.notes[i].comment);
    }
    free(drawing.notes);
    raft_flows_free(&drawing.flows);
    raft_timeline_free(&drawing.timeline);
    return code;
}

/* -- watching -----------------------------------------------------------------------------------*/

/* Returns a time in ns that keeps the order of events within one microsecond. */
static uint64_t next_time(struct drawing *drawing)
{
    raft_time now = raft_player_time(drawing->player);
    drawing->order = now == drawing->now ? drawing->order + 1 : 0;
    drawing->now = now;

    return now * 1000 + (drawing->order < 1000 ? drawing->order : 999);
}

static void add_note(struct drawing *drawing, struct note note)
{
    drawing->notes = raft_array_reserve(drawing->notes, &drawing->notes_room,
                                        drawing->notes_count + 1, sizeof *drawing->notes);
    note.time = next_time(drawing);
    drawing->notes[drawing->notes_count++] = note;
}

static void add_event(void *context, const struct raft_shm_event *event)
{
    struct drawing *drawing = context;
    raft_timeline_event(&drawing->timeline, event, next_time(drawing));
    drawing->last_id = MAX(drawing->last_id, event->node);

    /* A node that restarts learns its commit index again. */
    if (event->type == RAFT_SHM_EVENT_PROCESS && event->process.state == RAFT_SHM_PROCESS_DOWN) {
        drawing->commits[event->node - 1] = 0;
    }
}

static void add_commit(void *context, raft_id id, raft_index commit)
{
    struct drawing *drawing = context;
    if (commit <= drawing->commits[id - 1]) {
        return; /* The commit index has not advanced. */
    }

    drawing->commits[id - 1] = commit;
    if (drawing->arrived > 0) {
        drawing->flows.list[drawing->arrived - 1].is_hidden = false; /* It caused the commit. */
    }

    add_note(drawing, (struct note){.id = id, .commit = commit});
}

/* Adds a message to the flows. Hides a heartbeat and its reply, unless the reply is a refusal. */
static void add_message(void *context, bool outgoing, const struct raft_message *message)
{
    struct drawing *drawing = context;
    struct raft_message_flow *flow =
        raft_flows_add(&drawing->flows, outgoing, message, next_time(drawing));
    drawing->last_id = MAX(drawing->last_id, message->to);

    if (!outgoing) {
        flow->is_hidden |= flow->sent == 0; /* It was sent before the drawing begins. */
        drawing->arrived = flow->sent != 0 ? 1 + (size_t)(flow - drawing->flows.list) : 0;
    } else if (message->type == RAFT_MESSAGE_APPEND) {
        flow->is_hidden = message->append.count == 0;
    } else if (message->type == RAFT_MESSAGE_APPEND_REPLY) {
        struct raft_message_flow *request = raft_flows_request(&drawing->flows, message);
        if (request != nullptr && request->sent != 0 && request->message.append.count == 0) {
            flow->is_hidden = message->append_reply.ok;
            request->is_hidden &= message->append_reply.ok;
        }
    }
}

/* Notes the roles at the position where the drawing begins. All later changes come as events. */
static void begin_timeline(struct drawing *drawing)
{
    static struct raft_view view;
    uint64_t unused_life;
    raft_view_read(raft_player_table(drawing->player, &unused_life), &view);
    drawing->timeline.reading.is_complete = true;
    raft_timeline_sample(&drawing->timeline, &view, next_time(drawing));
}

/* Returns how long a story plays on after its last drawn message; a seed plays to its end. */
static raft_time find_idle_limit(struct raft_player *player)
{
    struct raft_shm_cluster cluster;
    uint64_t unused_life;
    raft_shm_cluster_read(raft_player_table(player, &unused_life), &cluster);
    return raft_player_is_trial(player) ? UINT64_MAX : IDLE_TIMEOUTS * cluster.election_timeout;
}

/* Notes the step if it was a comment. */
static void end_step(void *context)
{
    struct drawing *drawing = context;
    const char *command = raft_player_last_command(drawing->player);
    drawing->arrived = 0;

    if (command != nullptr && command[0] == '#') {
        const char *text = command + 1 + strspn(command + 1, " ");
        add_note(drawing, (struct note){.comment = raft_strdup(text)});
    }
}

/* Plays on until no message to draw has come for a while. Only the first `wanted` messages count,
 * and this sets `wanted` to its default if the user gave none. */
static void run_until_idle(struct drawing *drawing)
{
    struct raft_player *player = drawing->player;
    raft_time last_shown_at = raft_player_time(player);
    raft_time idle_limit = find_idle_limit(player);
    size_t shown = 0;
    size_t flow = 0;

    if (drawing->wanted == SIZE_MAX) {
        drawing->wanted = MESSAGES_DEFAULT;
    }

    while (raft_player_time(player) - last_shown_at <= idle_limit && raft_player_next(player)) {
        end_step(drawing);

        for (; flow < drawing->flows.count && shown < drawing->wanted; flow++) {
            if (!drawing->flows.list[flow].is_hidden) {
                shown++;
                last_shown_at = raft_player_time(player);
            }
        }
    }
}

/* A message that is still on its way would be drawn as lost. */
static void hide_flows_in_flight(struct drawing *drawing)
{
    for (size_t i = 0; i < drawing->flows.count; i++) {
        struct raft_message_flow *flow = &drawing->flows.list[i];
        flow->is_hidden =
            flow->is_hidden ||
            (flow->received == 0 && raft_player_arrival(drawing->player, &flow->message) != 0);
    }
}

/* Plays the story to its end, or further if it has sent no message. A failure becomes a comment. */
static void run_player(struct drawing *drawing)
{
    struct raft_player *player = drawing->player;
    begin_timeline(drawing);
    bool can_go_on = raft_player_play(player, raft_player_end(player), end_step, drawing);

    if (can_go_on && drawing->flows.count == 0) {
        run_until_idle(drawing);
    }

    if (raft_player_failure(player) != nullptr) {
        char text[RAFT_PLAYER_TEXT] = "";
        raft_text_append(text, sizeof text, "%s: %s",
                         raft_sim_failure_check(raft_player_world(player)),
                         raft_player_finding(player));
        add_note(drawing, (struct note){.comment = raft_strdup(text)});
    }

    hide_flows_in_flight(drawing);
}

/* -- drawing ------------------------------------------------------------------------------------*/

/* Chooses the first `wanted` visible messages, or with from_end the last ones. */
static struct drawn_part choose_part(const struct drawing *drawing, bool from_end)
{
    struct drawn_part part = {.end = drawing->flows.count, .until = UINT64_MAX};
    size_t shown = 0;
    for (size_t i = 0; i < drawing->flows.count; i++) {
        size_t place = from_end ? drawing->flows.count - 1 - i : i;
        if (!drawing->flows.list[place].is_hidden) {
            shown++;
        }

        if (shown > drawing->wanted) {
            if (from_end) {
                part.first = place + 1;
            } else {
                part.end = place;
                part.until = drawing->flows.list[place].sent;
            }
            break;
        }
    }

    if (part.first > 0) { /* It begins with the microsecond of its first message. */
        part.begin = drawing->flows.list[part.first].sent / 1000 * 1000;
    } else { /* What happens in the first microsecond is the state at the top. */
        part.begin = (drawing->timeline.begin / 1000 + 1) * 1000;
    }

    return part;
}

/* Finds the part with this number: a comment and what follows up to the next one. A comment without
 * messages begins none. Returns the number, or how many parts there are if it is too high. */
static uint64_t find_part(const struct drawing *drawing, uint64_t number, struct drawn_part *part)
{
    uint64_t parts = 0;
    size_t flow = 0;
    size_t previous = drawing->notes_count; /* index of the previous comment; none so far */
    for (size_t i = 0; i <= drawing->notes_count && parts < number; i++) {
        bool is_end = i == drawing->notes_count;
        if (!is_end && drawing->notes[i].comment == nullptr) {
            continue;
        }

        uint64_t time = is_end ? UINT64_MAX : drawing->notes[i].time;
        size_t first = flow;
        size_t shown = 0;
        for (; flow < drawing->flows.count && drawing->flows.list[flow].sent < time; flow++) {
            if (!drawing->flows.list[flow].is_hidden) {
                shown++;
            }
        }

        if (previous < drawing->notes_count && shown > 0) {
            uint64_t begin = drawing->notes[previous].time;
            begin = MAX(begin, 1000); /* After 1 us the nodes have started. */
            parts++;
            *part = (struct drawn_part){
                .first = first, .end = flow, .begin = begin, .until = time, .title = previous + 1};
        }

        previous = i;
    }

    return parts;
}

static struct diagram *make_diagram(struct drawing *drawing, const struct drawn_part *part,
                                    const char *title)
{
    static struct raft_view view;
    uint64_t unused_life;
    raft_view_read(raft_player_table(drawing->player, &unused_life), &view);
    (void)snprintf(view.name, sizeof view.name, "%s", title);
    view.nodes_count = MIN(view.nodes_count, drawing->last_id);

    struct diagram *diagram = diagram_create(&view);
    diagram_set_begin(diagram, 0);
    diagram_add_commit(diagram, 0, 0, 0); /* Node 0: only stops guessing commits from appends. */
    diagram_add_roles(diagram, &drawing->timeline, part->begin, part->until);

    for (size_t i = 0; i < drawing->notes_count && drawing->notes[i].time < part->until; i++) {
        const struct note *note = &drawing->notes[i];
        /* An earlier comment is drawn too if it is the title, or if the part starts at flow 0. */
        bool is_comment_kept = part->title > 0 ? i + 1 == part->title : part->first == 0;
        if (note->comment != nullptr && (note->time >= part->begin || is_comment_kept)) {
            diagram_add_comment(diagram, note->time, note->comment);
        } else if (note->time >= part->begin) {
            diagram_add_commit(diagram, note->time, note->id, note->commit);
        }
    }

    for (size_t i = part->first; i < part->end; i++) {
        if (!drawing->flows.list[i].is_hidden) {
            diagram_add_message(diagram, &drawing->flows.list[i]);
        }
    }

    return diagram;
}
