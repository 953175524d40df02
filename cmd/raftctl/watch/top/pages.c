/* SPDX-License-Identifier: MIT
 *
 * Draws the dashboard's full-screen pages (help, a node, the output of a command) and its dialog.
 * A page begins at row y, which scrolling may make negative, and returns the row after its end.
 */
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "top/panes.h"
#include "top/requests.h"
#include "top/words.h"
#include "view/fields.h"

enum { LABEL_WIDTH = 9 };

/* Writes a label and a value, and moves the pen to the next row. */
[[gnu::format(printf, 3, 4)]]
static void add_line(struct top_pen *pen, const char *label, const char *format, ...)
{
    char text[TOP_FRAME_WIDTH_MAX];
    va_list list;
    va_start(list, format);
    vsnprintf(text, sizeof text, format, list);
    va_end(list);

    struct top_pen row = *pen;
    top_pen_format(&row, TOP_CYAN | TOP_BOLD, "%-*s", LABEL_WIDTH, label);
    top_pen_text(&row, TOP_PLAIN, text);
    pen->y++;
}

static bool is_usable(const struct top_model *model, const struct top_key *key)
{
    bool needs_simulator = key->simulated && !model->simulated;
    bool is_forbidden = key->changes && model->readonly;
    return !needs_simulator && !is_forbidden;
}

static void add_key(const struct top_model *model, const struct top_key *key, struct top_pen *pen)
{
    char letter[2];
    char command[TOP_COMMAND_BYTES];
    top_request_expand(model, key, command, sizeof command);
    add_line(pen, top_key_label(key->key, letter), "%-35s%s", key->help, command);
}

static void add_keys(const struct top_model *model, const struct top_key *keys, size_t count,
                     struct top_pen *pen)
{
    for (const struct top_key *key = keys; key < keys + count; key++) {
        if (!is_usable(model, key)) {
            continue;
        }

        if (key->section != nullptr) {
            struct top_pen title = top_pen_at(pen->frame, pen->x, pen->y + 1);
            top_pen_text(&title, TOP_BOLD, key->section);
            pen->y += 2;
        }

        add_key(model, key, pen);
    }
}

static void add_text(struct top_pen *pen, uint8_t style, const char *text)
{
    struct top_pen row = *pen;
    top_pen_text(&row, style, text);
    pen->y++;
}

/* The hints of paper.h refer to these lines. */
static void add_paper(const struct top_model *model, struct top_pen *pen)
{
    if (model->simulated || model->readonly || raft_view_kind(&model->view) != RAFT_KIND_BUILT_IN) {
        return;
    }

    pen->y++;
    add_text(pen, TOP_BOLD, "The paper's Raft");
    add_text(pen, TOP_PLAIN,
             "By default, nodes use two extensions. With pre-vote, a node begins a term only");
    add_text(pen, TOP_PLAIN,
             "if it could win. With check quorum, a leader without a majority resigns.");
    add_text(pen, TOP_PLAIN, "To turn both off and keep the data, type :down; up -d --paper");
    add_text(pen, TOP_PLAIN, "To turn them on again, type :down; up -d --no-paper");
}

int top_page_basics(const struct top_model *model, struct top_frame *frame, int y)
{
    const char *basics = model->simulated ? "nN.,eEf0Kw:q" : "wWK0\rsiHfa[EG:q";
    struct top_pen pen = top_pen_at(frame, 1, y);
    for (; *basics != '\0'; basics++) {
        const struct top_key *key = top_key_find((unsigned char)*basics);
        if (is_usable(model, key)) {
            add_key(model, key, &pen);
        }
    }

    pen.y++;
    add_text(&pen, TOP_BOLD, "Press Tab for all keys and the legend, or / to search them.");
    add_paper(model, &pen);
    return pen.y;
}

int top_page_help(const struct top_model *model, struct top_frame *frame, int y)
{
    static const char *const words[][2] = {
        {"term", "the number of an election; each term has at most one leader"},
        {"voter", "a node that counts for a majority, which a learner does not"},
        {"pre-vote", "a node asks who would vote for it (PreVote); no new term begins yet"},
        {"stale", "a stale leader believes that it leads, but no majority follows it"},
        {"commit", "the highest index that the node knows to be committed"},
        {"match", "the highest index that the leader knows to be replicated on the node"},
        {"no-op", "the empty entry that a new leader appends to commit the earlier ones"},
        {"timer", "the time until the node starts an election, unless it hears a leader"},
        {"substate", "what the node did last; Enter explains it"},
        {"failover", "the time from the loss of a leader to the election of the next one"},
        {"peak", "the most commits per second in this run, measured over half a second"},
        {"conflict", "entries (*) that differ from the leader's, which will replace them"},
        {"-", "not known, or none"},
    };

    struct top_pen pen = top_pen_at(frame, 1, y);
    if (!model->simulated) {
        add_text(&pen, TOP_PLAIN,
                 "For a browser or a projector, run raftctl web in another terminal.");
    }

    size_t count = 0;
    const struct top_key *keys = top_keys(&count);
    add_keys(model, keys, count, &pen);
    keys = top_held_keys(&count);
    add_keys(model, keys, count, &pen);

    pen.y++;
    for (size_t i = 0; i < sizeof words / sizeof words[0]; i++) {
        add_line(&pen, words[i][0], "%s", words[i][1]);
    }

    /* Fill rows with the legend until it is complete, or until a row is too narrow for any of the
     * rest. */
    const char *label = "roles";
    for (uint32_t states = UINT32_MAX, before = 0; states != 0 && states != before; label = "") {
        struct top_pen legend = top_pen_at(frame, pen.x + LABEL_WIDTH - 1, pen.y);
        add_line(&pen, label, "%s", "");
        before = states;
        states = top_pane_roles_legend(states, &legend);
    }

    add_paper(model, &pen);
    return pen.y;
}

/* Adds what became of the node's messages, and what it knows of its peers as a leader. */
static void add_traffic(const struct raft_shm_node *record, struct top_pen *pen)
{
    for (unsigned i = 0; i < RAFT_DROP_COUNT; i++) {
        if (record->dropped[i] > 0) {
            add_line(pen, "", "dropped %" PRIu64 ": %s", record->dropped[i],
                     raft_drop_name((enum raft_drop)i));
        }
    }

    for (unsigned i = 0; i < RAFT_SHAPE_COUNT; i++) {
        if (record->shaped[i] > 0) {
            add_line(pen, "", "%s %" PRIu64, raft_shape_name((enum raft_shape)i),
                     record->shaped[i]);
        }
    }

    bool knows_peers = (record->unknown & RAFT_KNOWN_MATCH) == 0;
    for (uint32_t i = 0; knows_peers && i < record->peers_count && i < RAFT_NODES_MAX; i++) {
        char round_trip[24];
        uint32_t us = record->peers[i].rtt_us;
        snprintf(round_trip, sizeof round_trip, us > 0 ? "%.2f ms" : "-", us / 1e3);
        add_line(pen, i == 0 ? "peers" : "",
                 "n%u: match index %" PRIu64 ", next %" PRIu64 ", round trip %s, %s",
                 record->peers[i].id, record->peers[i].match, record->peers[i].next, round_trip,
                 !raft_is_native(record->unknown)
                     ? "-"
                     : raft_progress_state_name((enum raft_progress_state)record->peers[i].state));
    }
}

int top_page_node(const struct top_model *model, struct top_frame *frame, int y)
{
    static const char *const lines[][2] = {
        {"election", "term {term}, voted for {voted_for}, leader {leader}"},
        {"", "time since the last heartbeat: {heartbeat_age_ms}"},
        {"log", "entries {log}, the last of term {last_term}, on disk up to {durable}"},
        {"", "commit index {commit}, applied {applied}, digest {digest}"},
        {"promised", "term {promised_term}, vote {promised_vote}, index {promised_index} (its last "
                     "vote or acknowledgement)"},
    };
    const struct raft_view_node *node = top_model_selected(model);
    struct top_pen pen = top_pen_at(frame, 1, y + 1);
    char text[TOP_FRAME_WIDTH_MAX];

    if (node == nullptr) {
        add_text(&pen, TOP_PLAIN, model->moment != nullptr ? "It was no member at that time." : "");
        return pen.y;
    }

    (void)top_words_note(model, node, text, sizeof text); /* Its style is not used. */
    const char *meaning = raft_view_has_votes(&model->view) ? top_words_explain_state(node) : "";
    add_line(&pen, "state", "%s%s%s", top_words_role(node), meaning[0] != '\0' ? ": " : "",
             meaning);
    if (text[0] != '\0') {
        add_line(&pen, "", "%s", text);
    }
    if (raft_view_is_up(node) && raft_view_knows(node, RAFT_KNOWN_SUBSTATE)) {
        add_line(&pen, "substate", "%s: %s",
                 raft_substate_name((enum raft_substate)node->node.substate),
                 top_words_explain_substate(node->node.substate));
    }

    if (model->moment != nullptr) {
        add_line(&pen, "", "%s", "The other details are known only in the present.");
        return pen.y;
    }

    bool has_votes = raft_view_has_votes(&model->view);
    char member[RAFT_FIELD_TEXT_BYTES];
    for (size_t i = 0; has_votes && i < sizeof lines / sizeof lines[0]; i++) {
        add_line(&pen, lines[i][0], "%s",
                 raft_fields_format(lines[i][1], &model->view, node, text));
    }

    const char *process = "{name}: {process}, pid {pid}, restarts {restarts}";
    add_line(&pen, "process", "%s%s%s", raft_fields_format(process, &model->view, node, text),
             has_votes ? ", member: " : "",
             has_votes ? raft_fields_format("{member}", &model->view, node, member) : "");

    struct top_usage_text usage = top_usage_text(&model->usage[node->slot]);
    add_line(&pen, "", "uptime %s, CPU %s, memory %s", usage.uptime, usage.cpu, usage.memory);
    add_line(&pen, "address", "%s",
             raft_fields_format("UDP {udp}, TCP {tcp}, HTTP {http}", &model->view, node, text));
    add_line(&pen, "messages", "%s",
             raft_fields_format("sent {sent}, received {received}", &model->view, node, text));

    if (node->has_record) {
        add_traffic(&node->node, &pen);
    }
    return pen.y;
}

int top_page_text(const struct top_model *model, struct top_frame *frame, int y)
{
    for (const char *line = model->text.bytes; *line != '\0'; y++) {
        size_t length = top_frame_fit(frame, line, strcspn(line, "\n"), frame->width);
        if (y > 0 && y < frame->height) { /* Row 0 has the title. */
            struct top_pen pen = top_pen_at(frame, 0, y);
            top_pen_format(&pen, TOP_PLAIN, "%.*s", (int)length, line);
        }
        line += length + (line[length] == '\n' ? 1 : 0);
    }
    return y;
}

void top_page_dialog(const struct top_model *model, struct top_frame *frame)
{
    enum { WIDTH = 64, ROWS = 7 };
    const struct top_dialog *dialog = &model->dialog;
    struct top_box box = {.x = (frame->width - WIDTH) / 2,
                          .y = (frame->height - ROWS) / 2,
                          .width = WIDTH,
                          .rows = ROWS};
    if (box.x < 0 || box.y < 1) { /* The box does not fit: asks in the last row. */
        struct top_pen pen = top_pen_at(frame, 0, frame->height - 1);
        top_frame_blank(frame, pen.y);
        top_pen_format(&pen, TOP_YELLOW | TOP_BOLD, "%s? y/[N]", dialog->command);
        return;
    }

    top_pane_border(frame, &box, "y: yes, any other key: no", true);
    struct top_flow flow = top_flow_at(top_pane_row(frame, &box, 0), ROWS - TOP_BORDER_ROWS);
    top_flow_text(&flow, TOP_BOLD, dialog->question);
    top_flow_break(&flow);
    top_flow_text(&flow, TOP_PLAIN, dialog->detail);
}
