/* SPDX-License-Identifier: MIT
 *
 * The dashboard's words for roles, for the trouble of a node, for messages and for numbers.
 */
#include "top/words.h"

#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>

#include "base/duration.h"
#include "base/text.h"
#include "faults/kinds.h"
#include "gate/wording.h"
#include "narrator/reasons.h"
#include "output/print.h"
#include "shm/event_text.h"
#include "top/frame.h"

const struct top_role top_roles[RAFT_TIMELINE_STATES_COUNT] = {
    [RAFT_TIMELINE_UNKNOWN] = {' ', TOP_PLAIN},
    [RAFT_TIMELINE_FOLLOWER] = {U'·', TOP_PLAIN},
    [RAFT_TIMELINE_INSTALLING] = {U'»', TOP_MAGENTA},
    [RAFT_TIMELINE_PAUSED] = {U'░', TOP_MAGENTA},
    [RAFT_TIMELINE_DOWN] = {U'─', TOP_RED},
    [RAFT_TIMELINE_PRE_VOTE] = {'~', TOP_YELLOW},
    [RAFT_TIMELINE_CANDIDATE] = {U'▲', TOP_YELLOW | TOP_BOLD},
    [RAFT_TIMELINE_STALE] = {U'═', TOP_YELLOW | TOP_BOLD},
    [RAFT_TIMELINE_LEADER] = {U'━', TOP_GREEN | TOP_BOLD},
};

const char *top_words_role(const struct raft_view_node *node)
{
    enum raft_timeline_state state = raft_timeline_state(node);
    if (node->process == RAFT_SHM_PROCESS_STARTING || node->process == RAFT_SHM_PROCESS_STOPPING) {
        return raft_shm_process_name(node->process);
    }

    if (state == RAFT_TIMELINE_FOLLOWER && !raft_view_is_voter(node)) {
        if (node->member != 0) {
            return raft_view_member_name(node->member);
        }
        return raft_view_is_polled(node) ? "no vote" : "no member";
    }

    return raft_narrator_states[state].name;
}

const char *top_words_substate(const struct top_model *model, const struct raft_view_node *node)
{
    const uint64_t busy_ns = 1500000000;
    if (!raft_view_is_up(node) || !raft_view_knows(node, RAFT_KNOWN_SUBSTATE)) {
        return "-";
    }

    enum raft_substate substate = (enum raft_substate)node->node.substate;
    uint64_t rose = model->progress[node->slot].rose;

    /* A busy node changes its substate with each write. One substate then stands for three, so that
     * it can be read. In a frozen or simulated cluster each one is shown. */
    bool is_busy = rose != 0 && model->real < rose + busy_ns && !model->simulated &&
                   !top_model_is_frozen(model) && raft_is_native(node->node.unknown);

    if (is_busy && (substate == RAFT_SUBSTATE_SYNCED || substate == RAFT_SUBSTATE_PREPARED)) {
        substate = RAFT_SUBSTATE_COMMITTED;
    } else if (is_busy && (substate == RAFT_SUBSTATE_SENT_HEARTBEAT ||
                           substate == RAFT_SUBSTATE_SENT_COMMIT)) {
        substate = RAFT_SUBSTATE_SENT_ENTRIES;
    }

    return raft_substate_name(substate);
}

const char *top_words_explain_state(const struct raft_view_node *node)
{
    static const char *const sentences[RAFT_TIMELINE_STATES_COUNT] = {
        [RAFT_TIMELINE_DOWN] = "Its process does not run. It keeps what is on its disk.",
        [RAFT_TIMELINE_PAUSED] = "Its process is suspended, and answers nothing.",
        [RAFT_TIMELINE_FOLLOWER] = "It copies the leader's log, and votes in elections.",
        [RAFT_TIMELINE_INSTALLING] = "It is too far behind to catch up from the leader's log.",
        [RAFT_TIMELINE_PRE_VOTE] = "It hears no leader, and checks whether it could win.",
        [RAFT_TIMELINE_CANDIDATE] = "It asks the others to elect it as their leader.",
        [RAFT_TIMELINE_STALE] = "It believes that it leads, but no majority follows it.",
        [RAFT_TIMELINE_LEADER] = "It takes all writes, and sends them to the followers.",
    };

    enum raft_timeline_state state = raft_timeline_state(node);
    if (state == RAFT_TIMELINE_FOLLOWER && !raft_view_is_voter(node)) {
        return "It counts for no majority.";
    }
    return sentences[state] != nullptr ? sentences[state] : "";
}

const char *top_words_explain_substate(uint32_t substate)
{
    static const char *const sentences[RAFT_SUBSTATE_COUNT] = {
        [RAFT_SUBSTATE_STARTING] = "It has not heard from a leader since it started.",
        [RAFT_SUBSTATE_LEADER_LOST] = "It knows no leader.",
        [RAFT_SUBSTATE_JOINED] = "It has received the first message from its leader.",
        [RAFT_SUBSTATE_SYNCED] = "Its log matched the leader's last message.",
        [RAFT_SUBSTATE_OUT_OF_SYNC] = "Its log does not match, so it rejected AppendEntries.",
        [RAFT_SUBSTATE_PREPARED] = "It has appended new entries, and waits for their commit.",
        [RAFT_SUBSTATE_COMMITTED] = "It has learned that more of its entries are committed.",
        [RAFT_SUBSTATE_INSTALLING_SNAPSHOT] = "It is receiving the leader's snapshot.",
        [RAFT_SUBSTATE_STARTING_ELECTION] = "It is about to ask for votes.",
        [RAFT_SUBSTATE_PRE_VOTE] = "It asks who would vote for it, before it begins a term.",
        [RAFT_SUBSTATE_VOTING] = "It has begun a term, and waits for a majority of votes.",
        [RAFT_SUBSTATE_BECAME_LEADER] = "It has just won the election.",
        [RAFT_SUBSTATE_SENT_HEARTBEAT] = "It has sent AppendEntries without new entries.",
        [RAFT_SUBSTATE_SENT_ENTRIES] = "It has sent new entries to its followers.",
        [RAFT_SUBSTATE_SENT_COMMIT] = "It has committed entries, and tells its followers.",
        [RAFT_SUBSTATE_TRANSFERRING] = "It is handing the leadership over to another node.",
        [RAFT_SUBSTATE_DISK_FULL] = "Its disk has no room for more entries.",
        [RAFT_SUBSTATE_REPAIRING] = "It waits for the entries that its disk has lost.",
    };
    return substate < RAFT_SUBSTATE_COUNT && sentences[substate] != nullptr ? sentences[substate]
                                                                            : "";
}

/* -- notes ------------------------------------------------------------------------------------- */

/* Each part of a note begins with this; top_words_note() removes the first one. */
#define COMMA ", "

static void add_exit(const struct raft_view_node *node, char *text, size_t bytes)
{
    const struct raft_shm_service *service = &node->service;
    if (service->exit_asked) {
        raft_text_append(text, bytes, COMMA "%s",
                         service->exit_signal == SIGKILL ? "killed" : "stopped");
    } else if (service->exit_signal != 0) {
        raft_text_append(text, bytes, COMMA "died from signal %d", service->exit_signal);
    } else if (service->exit_code == RAFT_SHM_EXIT_PROGRAM) { /* That is not the program's code. */
        raft_text_append(text, bytes, COMMA "program ended");
    } else if (service->exit_code > 0) {
        const char *reason = raft_shm_exit_text(service->exit_code);
        raft_text_append(text, bytes, COMMA "exit code %d%s%s", service->exit_code,
                         reason != nullptr ? ": " : "", reason != nullptr ? reason : "");
    }
}

/* Adds the peers whose links are cut in exactly these directions. */
static void add_peers(const struct raft_view *view, raft_id id, bool out, bool in, char *text,
                      size_t bytes)
{
    const char *words;
    if (!in) {
        words = COMMA "cannot send to";
    } else if (!out) {
        words = COMMA "cannot hear";
    } else {
        words = COMMA "cut from";
    }

    for (uint32_t i = 0; i < view->nodes_count; i++) {
        raft_id other = view->nodes[i].id;
        if (other != id && raft_faults_is_cut(&view->faults, view->now, id, other) == out &&
            raft_faults_is_cut(&view->faults, view->now, other, id) == in) {
            raft_text_append(text, bytes, "%s n%u", words, other);
            words = "";
        }
    }
}

/* Adds the cut links of a node. A partition is noted only at nodes without a majority. */
static void add_cuts(const struct top_model *model, const struct raft_view_node *node, char *text,
                     size_t bytes)
{
    const struct raft_view *view = &model->view;
    uint32_t reached = raft_reasons_reached(view, node, RAFT_MEMBER_VOTER);
    if (top_model_is_cut_off(view, node->id, true)) {
        raft_text_append(text, bytes, COMMA "isolated");
    } else if (model->sides.count == 0) { /* no partition into sides */
        add_peers(view, node->id, true, true, text, bytes);
        add_peers(view, node->id, true, false, text, bytes);
        add_peers(view, node->id, false, true, text, bytes);
    } else if (raft_view_is_up(node) && reached < view->quorum && raft_view_knows_voters(view)) {
        raft_text_append(text, bytes, COMMA "reaches %u of %u", reached, view->voters);
    }
}

/* Counts the fault's links from and to the node in this slot. */
static int count_links(const struct raft_fault *fault, uint32_t slot)
{
    int count = __builtin_popcountll(fault->row[slot]);
    for (uint32_t from = 0; from < RAFT_NODES_MAX; from++) {
        count += (int)(fault->row[from] >> slot & 1);
    }
    return count;
}

/* Adds faults such as delay and loss. Each is noted at the nodes that have most of its links. */
static void add_bad_links(const struct raft_view *view, uint32_t slot, char *text, size_t bytes)
{
    for (uint32_t i = 0; i < RAFT_FAULTS_MAX; i++) {
        const struct raft_fault *fault = &view->faults.list[i];
        bool worsens_links = (view->faults.shaping >> i & 1) != 0 &&
                             !raft_fault_is_of_clients(fault, view->faults.ids);
        int own = worsens_links ? count_links(fault, slot) : 0;
        bool has_most = own > 0;

        for (uint32_t other = 0; other < view->nodes_count && has_most; other++) {
            has_most = count_links(fault, view->nodes[other].slot) <= own;
        }

        if (has_most) {
            char line[RAFT_FAULT_LINE];
            raft_fault_text(fault, line, sizeof line);
            raft_shm_simplify_links(line);
            raft_text_append(text, bytes, COMMA "%s %s",
                             raft_fault_row(raft_fault_kind_of(fault))->stored, line);
        }
    }
}

/* Adds why a node is down, or the cause that it reports. */
static void add_cause(const struct top_model *model, const struct raft_view_node *node, char *note,
                      size_t bytes)
{
    bool is_unwatched = model->gone && node->is_silent; /* Only its watcher has ended. */
    if (raft_view_is_down(node) && !is_unwatched) {
        add_exit(node, note, bytes);
        if (node->process == RAFT_SHM_PROCESS_BACKOFF && model->view.supervised) {
            raft_text_append(note, bytes, COMMA "restart pending");
        }
        return;
    }

    /* The role of a stale leader says already that it cannot commit. */
    bool is_implied = node->stale_leader && node->cause.kind == RAFT_SHM_CAUSE_WAITS;
    if (node->cause.kind != RAFT_SHM_CAUSE_NONE && !is_implied) {
        raft_text_append(note, bytes, COMMA "%s", node->cause.text);
    }
}

uint8_t top_words_note(const struct top_model *model, const struct raft_view_node *node, char *text,
                       size_t bytes)
{
    char note[TOP_FRAME_WIDTH_MAX] = "";
    add_cause(model, node, note, sizeof note);
    add_cuts(model, node, note, sizeof note);
    uint8_t style = note[0] != '\0' ? TOP_RED : TOP_YELLOW; /* The notes below are less grave. */

    add_bad_links(&model->view, node->slot, note, sizeof note);

    bool is_frozen_alone = node->frozen && !model->view.frozen;
    if (is_frozen_alone && !raft_view_is_down(node)) {
        raft_text_append(note, sizeof note, COMMA "frozen");
    }

    if (node->overdue && note[0] == '\0') {
        raft_text_append(note, sizeof note, COMMA "hears no leader");
    }

    if (node->version[0] != '\0' && raft_view_has_mixed_versions(&model->view)) {
        raft_text_append(note, sizeof note, COMMA "%s", node->version);
    }

    /* Each part begins with a comma, also the first. */
    snprintf(text, bytes, "%s", note[0] != '\0' ? note + strlen(COMMA) : "");
    return style;
}

/* -- messages ---------------------------------------------------------------------------------- */

const char *top_words_message(const struct top_held *held, char *text, size_t bytes)
{
    const struct raft_gate_message *message = &held->message;
    if (message->raft.type != 0) {
        raft_wording_content(&message->raft, text, bytes);
        return raft_wording_name(&message->raft);
    }

    snprintf(text, bytes, "%s", message->text + message->content_at);
    return held->title[0] != '\0' ? held->title : raft_break_type_name(message->type);
}

/* -- numbers and times ------------------------------------------------------------------------- */

void top_words_number(uint64_t value, int width, char *text, size_t bytes)
{
    static const char units[] = " kMGTPE";
    int length = snprintf(text, bytes, "%" PRIu64, value);
    for (size_t unit = 1; length > width && unit < sizeof units - 1; unit++) {
        value /= 1000;
        length = snprintf(text, bytes, "%" PRIu64 "%c", value, units[unit]);
    }
}

/* A probe sees a change only some time after it. */
static bool has_polled_node(const struct top_model *model)
{
    for (uint32_t i = 0; i < model->view.nodes_count; i++) {
        if (raft_view_is_polled(&model->view.nodes[i])) {
            return true;
        }
    }
    return false;
}

const char *top_words_failover(const struct top_model *model, uint64_t us, bool is_approximate,
                               char text[TOP_WORDS_TIME])
{
    raft_text_format(text, TOP_WORDS_TIME, "%s%s",
                     is_approximate || has_polled_node(model) ? "~" : "",
                     raft_duration_show(us, RAFT_DURATION_OUTAGE).text);
    return text;
}

const char *top_words_outage(const struct top_model *model, const struct raft_outage *outage,
                             char text[TOP_WORDS_TIME])
{
    raft_text_format(text, TOP_WORDS_TIME, "%s%s",
                     outage->is_approximate || has_polled_node(model) ? "~" : "",
                     raft_duration_show(raft_outage_us(outage), RAFT_DURATION_OUTAGE).text);
    return text;
}

void top_words_clock(const struct top_model *model, uint64_t real, bool has_ms, char *text,
                     size_t bytes)
{
    if (model->simulated) {
        snprintf(text, bytes, "%.3f s", (double)real / 1e9);
        return;
    }

    print_clock(real, text, bytes);
    text[has_ms ? strlen(text) : strcspn(text, ".")] = '\0';
}
