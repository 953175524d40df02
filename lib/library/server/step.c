/* SPDX-License-Identifier: MIT */
/* Records a "step": what one input changes in a node, and which messages it causes. Sending or
 * dropping the messages that a link delays is a step too. */
#include "server/step.h"

#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/text.h"
#include "comms/delayed.h"
#include "control/control.h"
#include "raft/known.h"

/* Adds an outgoing message to `sent`. last_to and last_type let note_stopped() recognize it. */
static void note_message(void *context, bool outgoing, const struct raft_message *message)
{
    struct raft_step *step = context;
    step->last_to = 0;
    if (outgoing && step->sent_count < RAFT_STEP_SENT_MAX) {
        const struct raft_packet packet = {
            .kind = RAFT_PACKET_MESSAGE, .to = message->to, .message = *message};
        raft_gate_describe(&packet, true, step->sent[step->sent_count++], RAFT_GATE_TEXT);
        step->last_to = message->to;
        step->last_type = raft_gate_type(&packet);
    }
}

/* The gate has lost, held or delayed a message. If it had waited, it is the input of this step.
 * Else the node has just sent it: it is the last one in `sent`, and moves to the notes. */
static void note_stopped(void *context, const struct raft_packet *packet, bool has_waited,
                         const char *verb)
{
    struct raft_step *step = context;
    if (has_waited) {
        step->fate = verb;
    } else if (step->last_to != 0 && step->last_to == packet->to &&
               step->last_type == raft_gate_type(packet)) {
        char text[sizeof step->text];
        (void)snprintf(text, sizeof text, "%s %s", verb, step->sent[--step->sent_count]);
        raft_json_add_string(step->notes, NULL, text);
        step->last_to = 0;
    }
}

static void note_trace(void *context, enum raft_trace_code code, raft_id peer, uint64_t a,
                       uint64_t b)
{
    struct raft_step *step = context;
    step->has_campaigned |= code == RAFT_TRACE_TIMEOUT || code == RAFT_TRACE_EARLY_ELECTION;
    if (code == RAFT_TRACE_VOTE_REFUSED || code == RAFT_TRACE_TRUNCATED) {
        char text[RAFT_GATE_TEXT];
        raft_node_trace_text(code, peer, a, b, text, sizeof text);
        raft_json_add_string(step->notes, NULL, text);
    }
}

struct raft_step *raft_step_begin(struct raft_server *server)
{
    struct raft_step *step = raft_calloc(1, sizeof *step);
    step->server = server;
    step->notes = raft_json_array();
    step->observer =
        (struct raft_node_observer){.context = step, .trace = note_trace, .message = note_message};

    raft_node_release(server->node); /* Ends the batching of entries for this turn. */
    raft_node_status(server->node, &step->before);
    raft_node_observe(server->node, &step->observer);
    raft_gate_listen(server->gate, note_stopped, step);
    return step;
}

static void add_value(struct raft_json *change, const char *key, uint32_t field, uint64_t value)
{
    if (field == RAFT_KNOWN_ROLE) {
        raft_json_add_string(change, key, raft_role_name((enum raft_role)value));
    } else if (field == RAFT_KNOWN_SUBSTATE) {
        raft_json_add_string(change, key, raft_substate_name((enum raft_substate)value));
    } else if (field == RAFT_KNOWN_VOTE || field == RAFT_KNOWN_LEADER) {
        raft_json_add_id(change, key, 'n', (raft_id)value);
    } else {
        raft_json_add_count(change, key, value);
    }
}

/* Lists the fields that have changed and are known after the step. */
static struct raft_json *render_changes(const struct raft_step *step)
{
    struct raft_json *changes = raft_json_array();
    struct raft_node_status now;
    raft_node_status(step->server->node, &now);

    const struct raft_status *from = &step->before.core;
    const struct raft_status *to = &now.core;
    const struct {
        const char *name;
        uint32_t field;
        uint64_t from, to;
    } rows[] = {
        {"role", RAFT_KNOWN_ROLE, from->role, to->role},
        {"substate", RAFT_KNOWN_SUBSTATE, from->substate, to->substate},
        {"term", RAFT_KNOWN_TERM, from->term, to->term},
        {"vote", RAFT_KNOWN_VOTE, from->vote, to->vote},
        {"leader", RAFT_KNOWN_LEADER, from->leader, to->leader},
        {"last", RAFT_KNOWN_LOG, from->last, to->last},
        {"commit", RAFT_KNOWN_COMMIT, from->commit, to->commit},
        {"applied", RAFT_KNOWN_APPLIED, step->before.applied, now.applied},
    };

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        if (rows[i].from == rows[i].to || (now.unknown & rows[i].field) != 0) {
            continue;
        }

        struct raft_json *change = raft_json_add_object(changes, NULL);
        raft_json_add_string(change, "field", rows[i].name);
        add_value(change, "from", rows[i].field, rows[i].from);
        add_value(change, "to", rows[i].field, rows[i].to);
        if ((step->before.unknown & rows[i].field) != 0) {
            raft_json_add_bool(change, "was_unknown", true);
        }
    }

    return changes;
}

struct raft_json *raft_step_end(struct raft_step *step, uint64_t seq)
{
    struct raft_server *server = step->server;
    struct raft_json *answer = raft_control_ok(seq);
    struct raft_json *input = raft_json_add_object(answer, "input");
    raft_json_add_string(input, "kind", step->kind);
    raft_json_add_string(input, "text", step->text);
    raft_json_add_string(input, "content", step->content);

    raft_json_add(answer, "changes", render_changes(step));
    raft_json_add(answer, "notes", step->notes);
    step->notes = NULL;

    struct raft_json *sent = raft_json_add_array(answer, "sent");
    for (uint32_t i = 0; i < step->sent_count; i++) {
        raft_json_add_string(sent, NULL, step->sent[i]);
    }

    server->publisher.is_dirty = true;
    raft_step_cancel(step);
    return answer;
}

void raft_step_cancel(struct raft_step *step)
{
    raft_node_unobserve(step->server->node, &step->observer);
    raft_gate_listen(step->server->gate, NULL, NULL);
    raft_json_free(&step->notes);
    free(step);
}

/* -- messages that a link delays ----------------------------------------------------------------*/

uint32_t raft_step_count_delayed(const struct raft_server *server)
{
    const struct raft_delayed *delayed = raft_comms_fault_delayed(server->comms);
    return delayed != NULL ? delayed->count : 0;
}

bool raft_step_next(const struct raft_server *server, uint32_t kinds,
                    struct raft_gate_message *next)
{
    const struct raft_delayed *delayed = raft_comms_fault_delayed(server->comms);
    raft_time due = delayed != NULL ? raft_delayed_due(delayed) : UINT64_MAX;
    bool is_found = raft_gate_next(server->gate, kinds, next);
    bool is_timer_next = next->kind == RAFT_GATE_TIMER && (kinds >> RAFT_GATE_TIMER & 1) != 0;

    if (is_timer_next && due != UINT64_MAX && due <= next->due) { /* The link's delay ends first. */
        *next =
            (struct raft_gate_message){.id = RAFT_STEP_LINK, .kind = RAFT_GATE_TIMER, .due = due};
        return true;
    }

    return is_found;
}

static void describe_delayed(char *text, size_t bytes, const char *verb, uint32_t count)
{
    (void)snprintf(text, bytes, "%s %u message%s that a link had delayed", verb, count,
                   raft_plural(count));
}

struct raft_json *raft_step_send_delayed(struct raft_server *server)
{
    struct raft_step *step = raft_step_begin(server);
    uint32_t before = raft_step_count_delayed(server);
    char note[RAFT_GATE_TEXT];

    raft_comms_fault_run(server->comms);
    describe_delayed(note, sizeof note, "sent", before - raft_step_count_delayed(server));
    raft_json_add_string(step->notes, NULL, note);

    step->kind = "timer";
    (void)snprintf(step->text, sizeof step->text, "ran its link timer");
    return raft_step_end(step, raft_shm_seq(server->options.shm));
}

struct raft_json *raft_step_drop_delayed(struct raft_server *server)
{
    struct raft_step *step = raft_step_begin(server);
    uint32_t count = raft_step_count_delayed(server);
    if (count > 0) {
        raft_delayed_finish(raft_comms_fault_delayed(server->comms));
    }

    step->kind = "message";
    describe_delayed(step->text, sizeof step->text, "lost", count);
    return raft_step_end(step, raft_shm_seq(server->options.shm));
}
