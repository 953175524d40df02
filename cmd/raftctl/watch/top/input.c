/* SPDX-License-Identifier: MIT */
/* Each mode has a function press_*() for its keys. A "row" is a key's entry in the table of keys.h.
 * A held message is one that waits at a frozen node. */
#include "top/input.h"

#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "top/edit.h"
#include "top/replay/pane.h"
#include "top/requests.h"
#include "top/scenes.h"

static void press_alt(struct top_model *model, uint32_t key, struct top_request *request);
static void press_nodes(struct top_model *model, uint32_t key, struct top_request *request);
static void press_held(struct top_model *model, uint32_t key, struct top_request *request);
static void press_page(struct top_model *model, uint32_t key, struct top_request *request);
static void press_filter(struct top_model *model, uint32_t key, struct top_request *request);
static void press_prompt(struct top_model *model, uint32_t key, struct top_request *request);
static void press_cut(struct top_model *model, uint32_t key, struct top_request *request);
static void press_dialog(struct top_model *model, uint32_t key, struct top_request *request);

enum { KEY_CTRL_C = 3, KEY_CTRL_L = 12, KEY_CTRL_Z = 26, PAGE_LINES = 10 };

void top_input(struct top_model *model, uint32_t key, struct top_request *request)
{
    *request = (struct top_request){.want = TOP_WANT_NOTHING};
    model->notice[0] = '\0';

    /* Any other key ends the number of a node that is being typed. */
    if (key < '0' || key > '9') {
        model->typed_number = 0;
    }

    if (key == KEY_CTRL_L || key == KEY_CTRL_Z) {
        request->want = key == KEY_CTRL_L ? TOP_WANT_REPAINT : TOP_WANT_SUSPEND;
        return;
    }

    if (key >= TOP_KEY_ALT) {
        press_alt(model, key - TOP_KEY_ALT, request);
        return;
    }

    static void (*const modes[])(struct top_model *, uint32_t, struct top_request *) = {
        [TOP_MODE_NODES] = press_nodes,
        [TOP_MODE_HELD] = press_held,
        [TOP_MODE_HELP] = press_page,
        [TOP_MODE_INSPECT] = press_page,
        [TOP_MODE_TEXT] = press_page,
        [TOP_MODE_FILTER] = press_filter,
        [TOP_MODE_PROMPT] = press_prompt,
        [TOP_MODE_CUT] = press_cut,
        [TOP_MODE_DIALOG] = press_dialog,
        [TOP_MODE_MORE] = press_page,
        [TOP_MODE_SCENES] = top_scenes_press_menu,
        [TOP_MODE_SCENE] = top_scenes_press_scene,
    };
    modes[model->mode](model, key, request);
}

/* Handles ESC followed by a key. That is Alt with the key, or two keys typed during a slow redraw.
 * On a page they count as two keys, unless the second one changes the cluster or leaves the
 * dashboard. Elsewhere both are ignored: Escape would discard typed text or end a command. */
static void press_alt(struct top_model *model, uint32_t key, struct top_request *request)
{
    const struct top_key *row = top_key_find(key);
    if (top_model_has_page(model) && row && !row->changes && row->act != TOP_ACT_DETACH) {
        model->mode = TOP_MODE_NODES;
        press_nodes(model, key, request);
    }
}

static void move_selection(struct top_model *model, raft_id *id, int step)
{
    uint32_t count = model->view.nodes_count;
    if (count == 0) {
        return;
    }

    int64_t place = (int64_t)top_model_place(model, *id) + step;
    *id = model->view.nodes[MAX(0, MIN(place, count - 1))].id;
}

/* Selects the node whose number is being typed: 1 selects n1, and a 2 right after it n12 if there
 * is one. 0 alone selects n10. */
static bool select_digit(struct top_model *model, uint32_t key, raft_id *id)
{
    if (key < '0' || key > '9') {
        return false;
    }

    raft_id wanted = model->typed_number * 10 + (key - '0');
    if (wanted > top_model_highest_id(model)) {
        wanted = key - '0';
    }
    model->typed_number = wanted;

    if (wanted == 0) {
        wanted = 10;
    }

    if (!raft_view_find(&model->view, wanted)) {
        snprintf(model->notice, sizeof model->notice, "there is no n%u", wanted);
        return false;
    }

    *id = wanted;
    return true;
}

static void open_edit(struct top_model *model, enum top_mode mode, const char *text)
{
    model->mode = mode;
    top_edit_set(&model->edit, text);
}

static void toggle_tag(struct top_model *model)
{
    const struct raft_view_node *node = top_model_selected(model);
    if (node && node->slot < RAFT_NODES_MAX) {
        model->tagged[node->slot] = top_model_is_tagged(model, node) ? 0 : node->id;
        model->has_used_tags = false;
        move_selection(model, &model->selected, 1);
    }
}

/* Begins the mode that chooses the other end of a link to cut, at the first other node. */
static void open_cut(struct top_model *model)
{
    if (model->view.nodes_count < 2) {
        top_request_refuse(model, "partition cut", "there is no other node");
        return;
    }

    bool is_first_selected = top_model_place(model, model->selected) == 0;
    model->cut_to = model->view.nodes[is_first_selected ? 1 : 0].id;
    model->mode = TOP_MODE_CUT;
}

/* Opens the prompt with the key's command, so that the user can edit it before it runs. */
static void open_command(struct top_model *model, const struct top_key *key)
{
    char command[TOP_COMMAND_BYTES];
    const struct top_held *held = model->mode == TOP_MODE_HELD ? top_model_held(model) : nullptr;
    if (key->key == 'b' && held != nullptr) {
        top_request_break(held, command, sizeof command);
    } else if (key->key == 'S' && model->simulated) { /* `raftctl sim --story` plays it. */
        snprintf(command, sizeof command, "save session.story");
    } else {
        top_request_expand(model, key, command, sizeof command);
    }

    open_edit(model, TOP_MODE_PROMPT, command);
}

static void open_dialog(struct top_model *model, const struct top_key *key)
{
    struct top_dialog *dialog = &model->dialog;
    snprintf(dialog->command, sizeof dialog->command, "%s", key->command);

    bool is_local = !raft_view_is_connected(&model->view);
    snprintf(dialog->question, sizeof dialog->question, "Stop %s cluster %s?",
             is_local ? "the whole" : "watching", model->name);
    snprintf(dialog->detail, sizeof dialog->detail, "%s (raftctl %s)",
             is_local ? "All processes stop; the data is kept." : "The nodes keep running.",
             key->command);

    model->mode = TOP_MODE_DIALOG;
}

static void open_held(struct top_model *model)
{
    if (top_model_can_choose(model)) {
        model->mode = TOP_MODE_HELD;
    } else {
        const char *notice = "no messages are held; press . to advance to the next timer";
        if (!top_model_is_frozen(model)) {
            notice = "messages are held only in a frozen cluster; press f to freeze it";
        } else if (model->details.held_others > 0) {
            notice = "only writes or requests are held; press . to process one";
        }
        snprintf(model->notice, sizeof model->notice, "%s", notice);
    }
}

static void open_page(struct top_model *model, enum top_act act)
{
    if (act == TOP_ACT_HELP) {
        model->mode = TOP_MODE_HELP;
    } else if (act == TOP_ACT_MORE) {
        model->mode = TOP_MODE_MORE;
    } else if (act == TOP_ACT_SCENE) {
        model->mode = TOP_MODE_SCENES;
    } else {
        model->mode = TOP_MODE_INSPECT;
    }

    model->text.scroll = 0;
    top_edit_set(&model->search, "");
    model->is_searching = false;
    model->shows_all_keys = false;
}

/* Each press takes a pane to the next of its states: normal, enlarged, hidden. */
static void cycle_pane(struct top_model *model, enum top_pane pane)
{
    if (!top_pane_exists(model, pane)) {
        snprintf(model->notice, sizeof model->notice, "an application has no %s pane",
                 top_pane_table[pane].name);
    } else if (model->is_hidden[pane]) {
        model->is_hidden[pane] = false;
        model->enlarged = TOP_PANE_NODES;
    } else if (model->enlarged == pane) {
        model->is_hidden[pane] = top_layout_can_hide(model);
        model->enlarged = TOP_PANE_NODES;
    } else {
        model->enlarged = pane;
    }

    /* A chosen election or message would keep its own pane on the screen. */
    if (model->enlarged != TOP_PANE_VOTES) {
        model->shown_term = 0;
    }
    if (model->enlarged != TOP_PANE_MESSAGES) {
        model->mode = TOP_MODE_NODES;
    }
}

/* Returns the term of the nearest election after or before a term; 0 = there is none. */
static raft_term find_election(const struct raft_elections *elections, raft_term from,
                               bool is_later)
{
    if (is_later) {
        return raft_elections_next_term(elections, from, 0, UINT64_MAX);
    }

    raft_term found = 0;
    for (size_t i = 0; i < elections->count; i++) {
        if (elections->list[i].term < from) {
            found = MAX(found, elections->list[i].term);
        }
    }
    return found;
}

/* Restores any other enlarged pane, which would cover this one. */
static void keep_only_enlarged(struct top_model *model, enum top_pane pane)
{
    if (model->enlarged != pane) {
        model->enlarged = TOP_PANE_NODES;
    }
}

/* The first press shows the newest election. A simulation travels to the election. */
static void choose_election(struct top_model *model, bool is_later, struct top_request *request)
{
    if (model->simulated && !model->readonly) {
        top_request_command(model, is_later ? "next election" : "previous election", request);
        return;
    }

    const struct top_model *shown = top_past_shown(model);
    const struct raft_elections elections =
        raft_elections_since(&model->elections, top_model_elections(shown).restored);
    raft_term term = model->shown_term == 0
                         ? top_model_newest_election(shown)
                         : find_election(&elections, model->shown_term, is_later);
    const char *notice = "";
    if (term != 0 && top_pane_exists(model, TOP_PANE_VOTES)) {
        top_past_choose_election(model, &elections, term);
        model->shown_term = term;
        model->replay.state = TOP_REPLAY_ENDED;
        model->mode = TOP_MODE_NODES;
        keep_only_enlarged(model, TOP_PANE_VOTES);
    } else if (model->shown_term == 0) {
        notice = "no votes are recorded for this cluster";
    } else if (is_later) {
        notice = "this is the latest election (E: an earlier one, Esc: the present)";
    } else {
        notice = "this is the first recorded election (e: a later one, Esc: the present)";
    }
    snprintf(model->notice, sizeof model->notice, "%s", notice);
}

/* Enlarges the Votes pane if it needs that to show this. Returns false if even that is too small.
 */
static bool reveal_ring(struct top_model *model, enum top_replay_content content)
{
    enum top_pane enlarged = model->enlarged;
    model->shown_term = 0;
    model->mode = TOP_MODE_NODES;
    keep_only_enlarged(model, TOP_PANE_VOTES);
    if (top_replay_content(model) != content) {
        model->enlarged = TOP_PANE_VOTES;
    }
    if (top_replay_content(model) == content) {
        return true;
    }

    model->enlarged = enlarged;
    snprintf(model->notice, sizeof model->notice, "the ring of nodes does not fit on this screen");
    return false;
}

static const char *explain_missing_replay(const struct top_model *model)
{
    if (!top_pane_exists(model, TOP_PANE_VOTES)) {
        return "no replay: the nodes of an application exchange no votes or entries";
    }
    if (model->view.nodes_count > TOP_RING_NODES_MAX) {
        return "no replay: the ring has no room for so many nodes (e: the votes)";
    }
    if (model->moment != nullptr && model->moment->kind == RAFT_MOMENT_FAULT) {
        return "a fault has no replay (]: a later moment)";
    }
    return "no replay: its steps are not recorded (e: the votes)";
}

/* Plays the replay of the chosen moment or one of its steps. In the present, that is the newest
 * moment with a replay. If messages are held, `a` shows those instead. */
static void open_replay(struct top_model *model, uint32_t key)
{
    struct top_replay *replay = &model->replay;
    bool has_held = model->details.held_count > 0 && model->shown_term == 0;
    bool is_frozen = top_model_is_frozen(model) && !model->simulated && model->past.number == 0;
    if (key == 'a' && is_frozen && (has_held || !top_replay_exists(model))) {
        replay->state = TOP_REPLAY_ENDED;
        (void)reveal_ring(model, TOP_SHOWS_PRESENT); /* It sets the notice. */
        return;
    }

    /* A replay that waits out of sight first appears with the step at which it waits. */
    bool waits_unseen = replay->state == TOP_REPLAY_STEPPING && !top_replay_is_open(model);
    if (model->past.number == 0 && top_replay_exists(model)) {
        top_past_choose_replay(model);
    }

    if (model->past.number == 0 || !top_replay_exists(model)) {
        snprintf(model->notice, sizeof model->notice, "%s",
                 explain_missing_replay(top_past_shown(model)));
        return;
    }

    if (key == 'a') {
        top_replay_start(replay);
    } else if (!waits_unseen) {
        top_replay_step(replay, key == '>');
    }

    if (!reveal_ring(model, TOP_SHOWS_REPLAY)) {
        replay->state = TOP_REPLAY_ENDED;
    }
}

static void choose_moment(struct top_model *model, bool is_later)
{
    const char *notice = "";
    if (model->simulated) {
        notice = "a simulation itself goes back in time: press , or E";
    } else if (!top_past_move(model, is_later)) {
        notice = is_later ? "this is the present ([: an earlier moment)"
                          : "no earlier moment is recorded";
    }
    snprintf(model->notice, sizeof model->notice, "%s", notice);
}

/* %n in a command stands for the selected node. */
static bool needs_node(const struct top_key *key)
{
    return key->command && strstr(key->command, "%n");
}

static bool acts_on_tags(const struct top_key *key)
{
    return key->act == TOP_ACT_FREEZE || key->act == TOP_ACT_STEP ||
           (needs_node(key) && !key->ignores_tags);
}

static void run_action(struct top_model *model, const struct top_key *key, uint32_t pressed,
                       struct top_request *request)
{
    switch (key->act) {
    case TOP_ACT_MOVE_DOWN:
    case TOP_ACT_MOVE_UP:
        top_model_drop_used_tags(model);
        move_selection(model, &model->selected, key->act == TOP_ACT_MOVE_DOWN ? 1 : -1);
        return;
    case TOP_ACT_SELECT:
        if (select_digit(model, pressed, &model->selected)) {
            top_model_drop_used_tags(model);
        }
        return;
    case TOP_ACT_TAG:
        toggle_tag(model);
        return;
    case TOP_ACT_HELP:
    case TOP_ACT_INSPECT:
    case TOP_ACT_MORE:
    case TOP_ACT_SCENE:
        open_page(model, key->act);
        return;
    case TOP_ACT_PANE:
        cycle_pane(model, top_pane_of_key(key->key));
        return;
    case TOP_ACT_ELECTION:
        choose_election(model, key->key == 'e', request);
        return;
    case TOP_ACT_MOMENT:
        choose_moment(model, key->key == ']');
        return;
    case TOP_ACT_REPLAY:
        open_replay(model, key->key);
        return;
    case TOP_ACT_FILTER:
        open_edit(model, TOP_MODE_FILTER, model->filter);
        keep_only_enlarged(model, TOP_PANE_EVENTS);
        model->is_hidden[TOP_PANE_EVENTS] = false;
        model->shown_term = 0;
        return;
    case TOP_ACT_PROMPT:
        open_edit(model, TOP_MODE_PROMPT, "");
        return;
    case TOP_ACT_HELD:
        open_held(model);
        return;
    case TOP_ACT_MOUSE:
        model->has_mouse = !model->has_mouse;
        request->want = TOP_WANT_MOUSE;
        return;
    case TOP_ACT_KILL_LEADER:
    case TOP_ACT_START:
    case TOP_ACT_FREEZE:
    case TOP_ACT_STEP:
    case TOP_ACT_SPEED:
    case TOP_ACT_PAUSE:
    case TOP_ACT_ISOLATE:
    case TOP_ACT_HEAL:
    case TOP_ACT_UNDO:
    case TOP_ACT_TRANSFER:
    case TOP_ACT_WRITE:
    case TOP_ACT_LOAD:
    case TOP_ACT_LOGS:
    case TOP_ACT_COPY:
    case TOP_ACT_DETACH:
        top_request_key(model, key, request);
        return;
    case TOP_ACT_CUT:
        open_cut(model);
        return;
    case TOP_ACT_EDIT:
        open_command(model, key);
        return;
    case TOP_ACT_COMMAND:
        if (key->confirm) {
            open_dialog(model, key);
        } else {
            top_request_command(model, key->command, request);
        }
        return;
    }
}

/* Ends a replay and restores an enlarged pane, or else cancels a command that runs or waits. Else
 * clears the tags, the filter and the last result, and shows the newest events and election. */
static void press_escape(struct top_model *model, struct top_request *request)
{
    bool ends_replay = top_replay_is_open(model);
    if (ends_replay) {
        model->replay.state = TOP_REPLAY_ENDED;
    }

    if (ends_replay || model->enlarged != TOP_PANE_NODES) {
        model->enlarged = TOP_PANE_NODES;
        model->shown_term = 0;
        return;
    }

    if (model->prompt.state == TOP_RUN_RUNNING || model->waiting[0] != '\0') {
        request->want = TOP_WANT_CANCEL;
        return;
    }

    memset(model->tagged, 0, sizeof model->tagged);
    model->filter[0] = '\0';
    top_eventlog_filter(&model->log, "");
    model->log.shown_until = 0;
    model->shown_term = 0;
    model->prompt.state = TOP_RUN_NONE;
}

/* Says that a key has no effect here. Keys without a character are ignored. */
static void say_key_is_unused(struct top_model *model, uint32_t key, const char *what)
{
    if (key > ' ' && key < TOP_KEY_BACKSPACE) { /* printable ASCII */
        snprintf(model->notice, sizeof model->notice, "%c %s", (char)key, what);
    }
}

/* Returns to the present for the keys that need it. Returns true if the key does nothing else. */
static bool press_past(struct top_model *model, uint32_t key, const struct top_key *row)
{
    bool acts = row != nullptr && (row->changes || row->act == TOP_ACT_HELD);
    if (key != TOP_KEY_ESCAPE && !acts) {
        return false;
    }

    top_past_leave(model);
    model->enlarged = TOP_PANE_NODES;

    /* The user has chosen the key for a cluster that may look different by now. */
    if (acts && !model->is_previous) {
        char letter[2];
        snprintf(model->notice, sizeof model->notice,
                 "back in the present; press %s again to act on the cluster",
                 top_key_label(row->key, letter));
    }
    return true;
}

static void press_nodes(struct top_model *model, uint32_t key, struct top_request *request)
{
    const struct top_key *row = top_key_find(key);
    if (row && row->simulated && !model->simulated) {
        row = nullptr; /* a key only for simulations */
    }

    if (row && model->prompt.state != TOP_RUN_RUNNING) { /* Hides the last command's result. */
        model->prompt.state = TOP_RUN_NONE;
    }

    if (model->past.number != 0 && press_past(model, key, row)) {
        return;
    }

    if (key == TOP_KEY_ESCAPE) {
        press_escape(model, request);
    } else if (row && row->changes && model->readonly) {
        top_request_expand(model, row, request->text, sizeof request->text);
        top_request_refuse(model, row->command ? request->text : row->help,
                           model->is_previous ? "not run: this run has ended"
                                              : "not run: --readonly disables this key");
    } else if (row && (!needs_node(row) || top_model_selected(model))) {
        model->has_used_tags |= acts_on_tags(row);
        run_action(model, row, key, request);
    } else if (!row) {
        say_key_is_unused(model, key, "does nothing here (? lists the keys)");
    }
}

/* Handles a key that acts on the selected message. */
static void act_on_held(struct top_model *model, const struct top_key *row,
                        struct top_request *request)
{
    /* The mode stays, because in the list of nodes a repeated x would stop a node. */
    if (!top_model_can_choose(model)) {
        snprintf(model->notice, sizeof model->notice,
                 "no messages are held (Esc: back to the nodes)");
        return;
    }

    if (model->readonly) {
        top_request_refuse(model, row->command, "not run: --readonly disables this key");
    } else if (row->act == TOP_ACT_EDIT) {
        open_command(model, row);
    } else {
        top_request_command(model, row->command, request);
    }
}

/* Selects the next or the previous message. If there are none, goes back to the nodes. */
static void move_in_held(struct top_model *model, int step)
{
    if (top_model_can_choose(model)) {
        top_model_choose_held(model, (int64_t)model->held_place + step);
    } else {
        model->mode = TOP_MODE_NODES;
    }
}

/* Handles the keys for the selected message, and the normal keys that need no selected node. */
static void press_held(struct top_model *model, uint32_t key, struct top_request *request)
{
    if (key == TOP_KEY_ESCAPE || key == TOP_KEY_TAB || key == 'q') {
        model->mode = TOP_MODE_NODES;
        return;
    }

    const struct top_key *normal = top_key_find(key);
    if (normal && (normal->act == TOP_ACT_MOVE_DOWN || normal->act == TOP_ACT_MOVE_UP)) {
        move_in_held(model, normal->act == TOP_ACT_MOVE_DOWN ? 1 : -1);
        return;
    }

    const struct top_key *row = top_held_key_find(key);
    if (row) {
        act_on_held(model, row, request);
        return;
    }

    /* The next key may come before the thaw is seen. It is meant for the nodes. */
    if (normal && normal->act == TOP_ACT_FREEZE && !model->simulated) {
        model->mode = TOP_MODE_NODES;
    }

    if (normal && !needs_node(normal)) {
        press_nodes(model, key, request);
    } else {
        say_key_is_unused(model, key, "has no effect on a message (Esc: back to the nodes)");
    }
}

static int scroll_lines_of_key(uint32_t key)
{
    switch (key) {
    case 'j':
    case TOP_KEY_DOWN:
    case TOP_KEY_ENTER:
        return 1;
    case 'k':
    case TOP_KEY_UP:
        return -1;
    case ' ':
    case TOP_KEY_PAGE_DOWN:
        return PAGE_LINES;
    case 'b':
    case TOP_KEY_PAGE_UP:
        return -PAGE_LINES;
    case 'g':
    case TOP_KEY_HOME:
        return -TOP_TEXT_BYTES;
    case 'G':
    case TOP_KEY_END:
        return TOP_TEXT_BYTES;
    default:
        return 0;
    }
}

/* The search takes effect with each key. Enter keeps it, and Esc clears it. */
static void press_search(struct top_model *model, uint32_t key)
{
    model->text.scroll = 0;
    if (key == TOP_KEY_ENTER || key == '\n') {
        model->is_searching = false;
    } else if (key == TOP_KEY_ESCAPE || key == KEY_CTRL_C) {
        model->is_searching = false;
        top_edit_set(&model->search, "");
    } else {
        top_edit_key(&model->search, key);
    }
}

/* Esc and q close the page, Ctrl-C ends the dashboard. The view limits the scroll. */
static void press_page(struct top_model *model, uint32_t key, struct top_request *request)
{
    bool is_opening_key = (model->mode == TOP_MODE_HELP && key == '?') ||
                          (model->mode == TOP_MODE_MORE && key == 'm');

    if (model->mode == TOP_MODE_HELP && model->is_searching) {
        press_search(model, key);
    } else if (model->mode == TOP_MODE_HELP && key == '/') {
        model->is_searching = true;
        model->shows_all_keys = true;
        top_edit_set(&model->search, "");
    } else if (model->mode == TOP_MODE_HELP && key == TOP_KEY_TAB) {
        model->shows_all_keys = !model->shows_all_keys;
        model->text.scroll = 0;
        top_edit_set(&model->search, "");
    } else if (key == TOP_KEY_ESCAPE || key == 'q' || is_opening_key) {
        model->mode = TOP_MODE_NODES;
    } else if (key == KEY_CTRL_C) {
        request->want = TOP_WANT_DETACH;
    } else if (model->mode == TOP_MODE_INSPECT && (key == TOP_KEY_LEFT || key == TOP_KEY_RIGHT)) {
        top_model_drop_used_tags(model);
        move_selection(model, &model->selected, key == TOP_KEY_RIGHT ? 1 : -1);
    } else if (key == 'y') {
        request->want = TOP_WANT_COPY;
    } else if (scroll_lines_of_key(key) != 0) {
        int scroll = model->text.scroll + scroll_lines_of_key(key);
        model->text.scroll = scroll < 0 ? 0 : scroll;
    } else {
        say_key_is_unused(model, key, "does nothing on this page (Esc: back)");
    }
}

/* The filter takes effect with each key; Esc clears it. */
static void press_filter(struct top_model *model, uint32_t key, struct top_request *)
{
    if (key == TOP_KEY_ENTER || key == '\n') {
        model->mode = TOP_MODE_NODES;
        return;
    }

    if (key == TOP_KEY_ESCAPE || key == KEY_CTRL_C) {
        top_edit_set(&model->edit, "");
        model->mode = TOP_MODE_NODES;
    } else {
        top_edit_key(&model->edit, key);
    }

    snprintf(model->filter, sizeof model->filter, "%s", model->edit.text);
    top_eventlog_filter(&model->log, model->filter);
}

static bool is_quit(const char *line)
{
    return strcmp(line, "q") == 0 || strcmp(line, "q!") == 0 || strcmp(line, "quit") == 0;
}

static void press_prompt(struct top_model *model, uint32_t key, struct top_request *request)
{
    if (key == TOP_KEY_UP) {
        model->edit = model->last_command;
    } else if (key == TOP_KEY_ESCAPE || key == KEY_CTRL_C) {
        model->mode = TOP_MODE_NODES;
    } else if (key == TOP_KEY_ENTER || key == '\n') {
        model->mode = TOP_MODE_NODES;
        if (model->edit.text[strspn(model->edit.text, " ")] != '\0') { /* not only blanks */
            model->last_command = model->edit;
            snprintf(request->text, sizeof request->text, "%s", model->edit.text);
            request->want = is_quit(request->text) ? TOP_WANT_DETACH : TOP_WANT_RUN;
        }
    } else if (key == TOP_KEY_TAB) {
        top_complete(&model->edit);
    } else if (key == TOP_KEY_BACKSPACE && model->edit.length == 0) {
        model->mode = TOP_MODE_NODES;
    } else {
        top_edit_key(&model->edit, key);
    }
}

/* Selects the next node as the other end of the link. */
static void move_cut(struct top_model *model, int step)
{
    raft_id id = model->cut_to;
    move_selection(model, &id, step);

    /* A link needs two nodes, so the selected node is skipped. */
    if (id == model->selected) {
        move_selection(model, &id, step);
    }
    if (id != model->selected) {
        model->cut_to = id;
    }
}

static void press_cut(struct top_model *model, uint32_t key, struct top_request *request)
{
    raft_id id = model->cut_to;
    bool is_other_node = select_digit(model, key, &id) && id != model->selected;

    /* With 12 nodes, a 1 may be the start of 12. Then the digit only moves the mark, and Enter
     * cuts. */
    bool may_get_digit = id * 10 <= top_model_highest_id(model);

    if (key == 'j' || key == TOP_KEY_DOWN || key == 'k' || key == TOP_KEY_UP) {
        move_cut(model, key == 'j' || key == TOP_KEY_DOWN ? 1 : -1);
    } else if (is_other_node && may_get_digit) {
        model->cut_to = id;
    } else if (is_other_node || key == TOP_KEY_ENTER || key == '\n') {
        model->mode = TOP_MODE_NODES;
        snprintf(request->text, sizeof request->text, "partition cut n%u-n%u --add",
                 model->selected, id);
        request->want = TOP_WANT_RUN;
    } else if (key == TOP_KEY_ESCAPE || key == 'q' || key == KEY_CTRL_C) {
        model->mode = TOP_MODE_NODES;
    }
}

static void press_dialog(struct top_model *model, uint32_t key, struct top_request *request)
{
    if (key == 'y' || key == 'Y') {
        request->want = TOP_WANT_RUN;
        snprintf(request->text, sizeof request->text, "%s", model->dialog.command);
    }

    bool is_character = key < TOP_KEY_UP; /* Arrows and other special keys have higher codes. */
    if (is_character || key == TOP_KEY_DELETE) {
        model->mode = TOP_MODE_NODES;
    }
}
