/* SPDX-License-Identifier: MIT
 *
 * Turns a key of the dashboard into the text of a raftctl command. A key acts on the tagged nodes,
 * or else on the selected one.
 */
#include "top/requests.h"

#include <stdio.h>
#include <string.h>

#include "base/text.h"
#include "base/units.h"
#include "command/command.h"
#include "faults/aim.h"
#include "top/timers.h"

void top_request_refuse(struct top_model *model, const char *what, const char *why)
{
    top_model_ran(model, model->real, what);
    model->prompt.state = TOP_RUN_FAILED;
    snprintf(model->prompt.result, sizeof model->prompt.result, "%s", why);
}

/* Writes the name of the selected held message: "n2.7". */
static void name_message(const struct top_model *model, char *text, size_t bytes)
{
    const struct top_held *held = top_model_held(model);
    snprintf(text, bytes, "MESSAGE");
    if (held != nullptr && top_model_can_choose(model)) {
        snprintf(text, bytes, "n%u.%llu", held->node, (unsigned long long)held->message.id);
    }
}

/* Copies a command, and replaces %n by the nodes that it acts on and %m by the selected message. */
static void expand(const struct top_model *model, const char *command, bool ignores_tags,
                   char *text, size_t bytes)
{
    char targets[TOP_COMMAND_BYTES / 2];
    char message[48];
    bool has_tags = top_model_targets(model, targets, sizeof targets);
    if (has_tags && ignores_tags) {
        snprintf(targets, sizeof targets, "n%u", model->selected);
    }

    name_message(model, message, sizeof message);

    text[0] = '\0';
    for (; *command != '\0'; command++) {
        if (command[0] == '%' && (command[1] == 'n' || command[1] == 'm')) {
            command++;
            raft_text_append(text, bytes, "%s", *command == 'n' ? targets : message);
        } else {
            raft_text_append(text, bytes, "%c", *command);
        }
    }
}

/* A simulation has no clients whose inputs a step would have to pass, and its own `step`. */
static const char *find_command(const struct top_model *model, const struct top_key *key)
{
    if (key->act == TOP_ACT_STEP && model->simulated) {
        return "step";
    }
    return key->command != nullptr ? key->command : "";
}

void top_request_expand(const struct top_model *model, const struct top_key *key, char *text,
                        size_t bytes)
{
    expand(model, find_command(model, key), key->ignores_tags, text, bytes);
}

void top_request_command(const struct top_model *model, const char *command,
                         struct top_request *request)
{
    expand(model, command, false, request->text, sizeof request->text);
    request->want = TOP_WANT_RUN;
}

/* Returns the slots of the nodes that the key acts on. */
static uint64_t find_target_slots(const struct top_model *model)
{
    uint64_t tagged = 0;
    uint64_t selected = 0;
    for (uint32_t i = 0; i < model->view.nodes_count; i++) {
        const struct raft_view_node *node = &model->view.nodes[i];
        tagged |= (uint64_t)top_model_is_tagged(model, node) << node->slot;
        selected |= (uint64_t)(node->id == model->selected) << node->slot;
    }

    return tagged != 0 ? tagged : selected;
}

/* True if the condition holds for every node that the key acts on. */
static bool is_true_of_all(const struct top_model *model,
                           bool (*holds)(const struct top_model *, const struct raft_view_node *))
{
    uint64_t slots = find_target_slots(model);
    bool is_true = slots != 0;
    for (uint32_t i = 0; i < model->view.nodes_count; i++) {
        const struct raft_view_node *node = &model->view.nodes[i];
        is_true &= (slots >> node->slot & 1) == 0 || holds(model, node);
    }

    return is_true;
}

static bool is_frozen(const struct top_model *, const struct raft_view_node *node)
{
    return node->frozen;
}

static bool is_paused(const struct top_model *, const struct raft_view_node *node)
{
    return node->process == RAFT_SHM_PROCESS_PAUSED;
}

static bool is_running(const struct top_model *model, const struct raft_view_node *node)
{
    return !raft_view_is_down(node) && !is_paused(model, node);
}

static bool is_isolated(const struct top_model *model, const struct raft_view_node *node)
{
    return top_model_is_cut_off(&model->view, node->id, false);
}

/* Heals the cuts that are aimed at the nodes. `heal n1` would also remove their other faults, such
 * as a slow disk; if there are any, the command names the cuts by id. Returns false if no cut is
 * aimed at the nodes. */
static bool request_rejoin(const struct top_model *model, struct top_request *request)
{
    const struct raft_faults *faults = &model->view.faults;
    const struct raft_aim aim = raft_faults_aim(faults, find_target_slots(model));
    uint64_t cuts = aim.aimed & raft_faults_of_nodes(faults) & ~faults->shaping;
    if (cuts == 0) {
        return false;
    }

    char command[TOP_COMMAND_BYTES] = "heal ";
    raft_faults_list_ids(faults, cuts, command + strlen(command), sizeof command - strlen(command));
    top_request_command(model, cuts == aim.aimed ? "heal %n" : command, request);
    return true;
}

const char *top_request_reversal(const struct top_model *model, const struct top_key *key)
{
    struct top_request unused;
    bool has_tags = top_model_targets(model, unused.text, sizeof unused.text);

    if (key->act == TOP_ACT_PAUSE && is_true_of_all(model, is_paused)) {
        return "resume";
    }
    if (key->act == TOP_ACT_ISOLATE && is_true_of_all(model, is_isolated) &&
        request_rejoin(model, &unused)) {
        return "rejoin";
    }
    if (key->act == TOP_ACT_FREEZE &&
        (model->view.frozen || (has_tags && is_true_of_all(model, is_frozen)))) {
        return "thaw";
    }

    return nullptr;
}

/* freeze, thaw or step: for the tagged nodes, else for the whole cluster. */
static void request_time(struct top_model *model, const struct top_key *key,
                         struct top_request *request)
{
    char command[TOP_COMMAND_BYTES];
    char targets[TOP_COMMAND_BYTES / 2];
    bool has_tags = top_model_targets(model, targets, sizeof targets);
    bool thaws = top_request_reversal(model, key) != nullptr;
    has_tags &= !(thaws && model->view.frozen); /* A frozen cluster thaws only as a whole. */

    snprintf(command, sizeof command, "%s%s", thaws ? "thaw" : find_command(model, key),
             has_tags ? " %n" : "");
    top_request_command(model, command, request);
}

static void request_speed(struct top_model *model, bool is_faster, struct top_request *request)
{
    /* After quick presses, the view does not show the rate of the last one yet. */
    uint64_t rate = model->simulated ? model->simulated_rate : model->view.rate;
    if (model->asked_rate != 0 && model->real < model->asked_rate_at + NS_PER_S &&
        !model->simulated) {
        rate = model->asked_rate;
    }

    uint64_t next = top_timers_next_rate(rate, is_faster);
    if (next == 0) {
        top_request_refuse(model, "rate",
                           is_faster ? "this is the fastest step; type :rate X for other speeds"
                                     : "this is the slowest speed; press f to stop time");
        return;
    }

    model->asked_rate = next;
    model->asked_rate_at = model->real;
    snprintf(request->text, sizeof request->text, "rate %g", (double)next / REAL_RATE_PPM);
    request->want = TOP_WANT_RUN;
}

/* Pauses or isolates the nodes. If all of them are in this state already, ends it instead. */
static void request_toggle(struct top_model *model, const struct top_key *key,
                           struct top_request *request)
{
    if (top_request_reversal(model, key) == nullptr) {
        top_request_command(model, key->command, request);
    } else if (key->act == TOP_ACT_PAUSE) {
        top_request_command(model, "resume %n", request);
    } else {
        (void)request_rejoin(model, request); /* The reversal has found a cut. */
    }
}

static void request_kill_leader(struct top_model *model, const struct top_key *key,
                                struct top_request *request)
{
    if (model->view.leader != 0) {
        top_model_drop_used_tags(model);
        model->selected = model->view.leader;
    }

    top_request_command(model, key->command, request);
}

/* Either target may be empty. */
static void request_resume_and_start(const char *paused, const char *down,
                                     struct top_request *request)
{
    request->want = TOP_WANT_RUN;
    if (paused[0] == '\0') {
        raft_text_format(request->text, sizeof request->text, "start %s", down);
    } else if (down[0] == '\0') {
        raft_text_format(request->text, sizeof request->text, "resume %s", paused);
    } else {
        raft_text_format(request->text, sizeof request->text, "resume %s; start %s", paused, down);
    }
}

/* Resumes the paused nodes among the selected or tagged ones, and starts the rest. */
static void request_start_targets(const struct top_model *model, struct top_request *request)
{
    uint64_t slots = find_target_slots(model);
    char paused[TOP_COMMAND_BYTES] = "";
    char others[TOP_COMMAND_BYTES] = "";
    for (uint32_t i = 0; i < model->view.nodes_count; i++) {
        const struct raft_view_node *node = &model->view.nodes[i];
        if ((slots >> node->slot & 1) != 0) {
            char *list = is_paused(model, node) ? paused : others;
            raft_text_join(list, TOP_COMMAND_BYTES, ",", "n%u", node->id);
        }
    }

    request_resume_and_start(paused, others, request);
}

/* If the selected node is running, acts on the nodes that are down or paused: after a kill in
 * another terminal, the selection is seldom on the killed node. */
static void request_start(const struct top_model *model, struct top_request *request)
{
    bool is_any_down = false;
    bool is_any_paused = false;
    for (uint32_t i = 0; i < model->view.nodes_count; i++) {
        is_any_down |= raft_view_is_down(&model->view.nodes[i]);
        is_any_paused |= is_paused(model, &model->view.nodes[i]);
    }

    bool has_tags = top_model_targets(model, request->text, sizeof request->text);
    bool means_others = !has_tags && is_true_of_all(model, is_running);
    if (means_others && (is_any_down || is_any_paused)) {
        request_resume_and_start(is_any_paused ? "paused" : "", is_any_down ? "down" : "", request);
    } else {
        request_start_targets(model, request);
    }
}

/* `heal` names the nodes that are not running too, but the prompt line is too short for that. */
static void request_heal(struct top_model *model, const struct top_key *key,
                         struct top_request *request)
{
    top_request_command(model, key->command, request);

    for (uint32_t i = 0; i < model->view.nodes_count; i++) {
        if (!is_running(model, &model->view.nodes[i])) {
            snprintf(model->notice, sizeof model->notice,
                     "some nodes are still paused or down; press s to resume or start them");
            return;
        }
    }
}

static void request_undo(struct top_model *model, struct top_request *request)
{
    top_model_undo(model, request->text, sizeof request->text);
    if (request->text[0]) {
        request->want = TOP_WANT_RUN;
    } else {
        top_request_refuse(model, "undo",
                           "nothing to undo: there are no faults, and every node is running");
    }
}

static void request_transfer(struct top_model *model, struct top_request *request)
{
    if (model->view.leader && model->selected == model->view.leader) {
        char why[TOP_TITLE_BYTES];
        snprintf(why, sizeof why, "n%u is the leader: select another node first", model->selected);
        top_request_refuse(model, "transfer", why);
        return;
    }

    snprintf(request->text, sizeof request->text, "transfer n%u", model->selected); /* no tags */
    request->want = TOP_WANT_RUN;
}

/* Writes one entry for the cluster's app. Its name or value contains the commit index, so it
 * differs from those of earlier dashboards. */
static void request_write(struct top_model *model, struct top_request *request)
{
    const char *app = model->view.cluster.app;
    model->writes++;
    unsigned long long commit = model->view.commit;

    if (raft_view_kind(&model->view) == RAFT_KIND_EMBEDDED &&
        raft_view_can(&model->view, RAFT_CAN_TAKE_COMMANDS)) {
        snprintf(request->text, sizeof request->text, "call"); /* the command of `up --write` */
    } else if (strcmp(app, "bank") == 0) {
        snprintf(request->text, sizeof request->text, "bank credit %u", model->writes);
    } else if (strcmp(app, "queue") == 0) {
        snprintf(request->text, sizeof request->text, "queue create top%u-%llu", model->writes,
                 commit);
    } else if (raft_view_can(&model->view, RAFT_CAN_STORE_TEXT)) {
        snprintf(request->text, sizeof request->text, "put top-key%u value%llu", model->writes,
                 commit);
    } else { /* It stores only numbers. load and bench use lower keys, chaos higher ones. */
        snprintf(request->text, sizeof request->text, "put 9%05u %llu", model->writes, commit);
    }

    /* A frozen cluster responds only after the user's steps, which may take long. */
    if (top_model_is_frozen(model) && !model->simulated) {
        raft_text_append(request->text, sizeof request->text, " --timeout 1h");
    }

    request->is_beside = true;
    request->want = TOP_WANT_RUN;
}

void top_request_key(struct top_model *model, const struct top_key *key,
                     struct top_request *request)
{
    if (key->act == TOP_ACT_FREEZE || key->act == TOP_ACT_STEP) {
        request_time(model, key, request);
    } else if (key->act == TOP_ACT_SPEED) {
        request_speed(model, key->key == '+', request);
    } else if (key->act == TOP_ACT_PAUSE || key->act == TOP_ACT_ISOLATE) {
        request_toggle(model, key, request);
    } else if (key->act == TOP_ACT_KILL_LEADER) {
        request_kill_leader(model, key, request);
    } else if (key->act == TOP_ACT_START) {
        request_start(model, request);
    } else if (key->act == TOP_ACT_HEAL) {
        request_heal(model, key, request);
    } else if (key->act == TOP_ACT_UNDO) {
        request_undo(model, request);
    } else if (key->act == TOP_ACT_TRANSFER) {
        request_transfer(model, request);
    } else if (key->act == TOP_ACT_WRITE) {
        request_write(model, request);
    } else if (key->act == TOP_ACT_LOAD) {
        top_request_command(model, key->command, request);
        request->want = TOP_WANT_LOAD;
    } else { /* The main loop does these itself. */
        if (key->act == TOP_ACT_LOGS) {
            request->want = TOP_WANT_LOGS;
        } else if (key->act == TOP_ACT_COPY) {
            request->want = TOP_WANT_COPY;
        } else {
            request->want = TOP_WANT_DETACH;
        }
    }
}

void top_request_break(const struct top_held *held, char *text, size_t bytes)
{
    const struct raft_gate_message *message = &held->message;
    snprintf(text, bytes, "break add before-%s --node n%u",
             message->is_outgoing ? "send" : "process", held->node);
    if (message->type != 0) {
        raft_text_append(text, bytes, " --type %s", raft_break_type_name(message->type));
    }
    if (message->peer != 0) {
        raft_text_append(text, bytes, " --peer n%u", message->peer);
    }
}
