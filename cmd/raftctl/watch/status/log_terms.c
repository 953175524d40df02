/* SPDX-License-Identifier: MIT
 *
 * The logs of all nodes side by side, as the Raft paper draws them: one line per node, with the
 * terms of its last entries, and where they conflict with the log of the leader.
 */
#include <inttypes.h>
#include <stdlib.h>
#include <sys/param.h>

#include "output/print.h"
#include "state/log_fetch.h"
#include "view/fields.h"
#include "view/runs.h"

enum { ENTRIES = 20, TEXT_BYTES = ENTRIES * 21 + 1 }; /* 20 digits and a blank for each */

/* The last entries of each node. */
struct logs {
    uint32_t count;
    raft_id ids[RAFT_NODES_MAX];
    struct raft_json *entries[RAFT_NODES_MAX]; /* nullptr: the log was not read */
    struct raft_conflict conflicts[RAFT_NODES_MAX];
    int64_t first; /* index of the first column */
    int width;     /* of a term */
};

/* A node that is up answers itself. The files of a node that is down are read if it is one of
 * raftctl's own. A paused node cannot answer, and its files are in use. */
static bool can_answer(const struct call *call, raft_id id)
{
    const struct raft_view_node *node =
        call->view != nullptr ? raft_view_find(call->view, id) : nullptr;
    return node == nullptr || raft_view_is_up(node) ||
           (node->process == RAFT_SHM_PROCESS_DOWN && raft_view_can(call->view, RAFT_CAN_SHOW_LOG));
}

/* Returns the exit code of the first log that could not be read. */
static int fetch_logs(struct call *call, struct logs *logs)
{
    int result = EXIT_DONE;
    const struct log_range range = {-ENTRIES, -1}; /* counted from the end */
    int64_t last = 0;
    int64_t highest_term = 0;

    for (uint32_t i = 0; i < logs->count; i++) {
        if (can_answer(call, logs->ids[i])) {
            int code = log_try_fetch(call, logs->ids[i], &range, &logs->entries[i]);
            if (result == EXIT_DONE) {
                result = code;
            }
        }

        size_t count = raft_json_count(logs->entries[i]);
        for (size_t j = 0; j < count; j++) {
            const struct raft_json *entry = raft_json_at(logs->entries[i], j);
            int64_t index = raft_json_integer(entry, "index", 0);
            int64_t term = raft_json_integer(entry, "term", 0);
            last = MAX(last, index);
            highest_term = MAX(highest_term, term);
        }
    }

    logs->first = last > ENTRIES ? last - ENTRIES + 1 : 1;
    logs->width = snprintf(nullptr, 0, "%" PRId64, highest_term);
    return result;
}

static void list_runs(const struct raft_json *entries, struct raft_runs *runs)
{
    *runs = (struct raft_runs){.count = 0};
    for (size_t i = 0; i < raft_json_count(entries); i++) {
        const struct raft_json *entry = raft_json_at(entries, i);
        raft_runs_append(runs, (raft_index)raft_json_integer(entry, "index", 0),
                         (raft_term)raft_json_integer(entry, "term", 0));
    }
}

/* Replaces the runs of the last entries with those of the whole log, if the node answers. */
static void complete_runs(struct call *call, const struct raft_view_node *node,
                          struct raft_runs *runs)
{
    if (runs->list[0].first != 1 && raft_view_is_up(node) && log_try_terms(call, node->id)) {
        raft_runs_read(runs, call->answer);
    }
}

/* Compares each log with that of the leader. Logs that end in the same term cannot conflict, so a
 * healthy cluster gets no further request. */
static void find_conflicts(struct call *call, struct logs *logs)
{
    const struct raft_view *view = call->view;
    const struct raft_view_node *leader =
        view != nullptr ? raft_view_find(view, view->leader) : nullptr;
    if (leader == nullptr) {
        return;
    }

    struct raft_runs leader_runs;
    bool has_asked_leader = false;
    list_runs(logs->entries[leader - view->nodes], &leader_runs);

    for (uint32_t i = 0; i < logs->count && leader_runs.count > 0; i++) {
        struct raft_runs runs;
        list_runs(logs->entries[i], &runs);
        if (runs.count == 0 || raft_runs_term(&runs, runs.last) >= leader->node.term) {
            continue;
        }

        if (!has_asked_leader) {
            complete_runs(call, leader, &leader_runs);
            has_asked_leader = true;
        }
        complete_runs(call, &view->nodes[i], &runs);
        if (raft_runs_can_share(view)) {
            (void)raft_runs_inherit(&runs, &leader_runs); /* Otherwise less is known. */
        }

        logs->conflicts[i] = raft_runs_compare(view, &runs, &leader_runs);
    }
}

static void print_conflicts(const struct call *call, const struct logs *logs)
{
    for (uint32_t i = 0; i < logs->count; i++) {
        if (logs->conflicts[i].first != 0) {
            char text[RAFT_CONFLICT_TEXT];
            raft_conflict_text(&logs->conflicts[i], text);
            printf("entries of n%u, compared with the leader n%u: %s\n", logs->ids[i],
                   call->view->leader, text);
        }
    }
}

/* Writes the terms of node i: "1 1 2". A dash is an entry in a snapshot, or one not read. */
static void write_terms(const struct logs *logs, uint32_t i, char text[TEXT_BYTES])
{
    size_t count = raft_json_count(logs->entries[i]);
    int64_t next = logs->first;
    text[0] = 0;

    for (size_t j = 0; j < count; j++) {
        const struct raft_json *entry = raft_json_at(logs->entries[i], j);
        int64_t index = raft_json_integer(entry, "index", 0);
        for (; next < index; next++) {
            raft_text_join(text, TEXT_BYTES, " ", "%*s", logs->width, "-");
        }
        if (index == next) {
            append(text, TEXT_BYTES, "%s%*" PRId64, text[0] != 0 ? " " : "", logs->width,
                   raft_json_integer(entry, "term", 0));
            next++;
        }
    }
}

/* Whether an empty list means "no entry was seen in messages", and not "the log is empty". The
 * view is older than the list: the entries that it counts may have been forgotten since. */
static bool is_unread(const struct call *call, raft_id id)
{
    const struct raft_view_node *node =
        call->view != nullptr ? raft_view_find(call->view, id) : nullptr;
    return node != nullptr && !raft_view_can(call->view, RAFT_CAN_SHOW_LOG) &&
           (!raft_view_knows(node, RAFT_KNOWN_FIRST) || node->node.last > 0);
}

/* Explains a line without terms, which would look like an empty log. node may be nullptr. */
static void explain_empty_line(const struct call *call, const struct raft_view_node *node,
                               const struct raft_json *entries, char text[TEXT_BYTES])
{
    size_t count = raft_json_count(entries);
    if (count > 0) {
        bool is_whole = node == nullptr || raft_view_can(call->view, RAFT_CAN_SHOW_LOG);
        snprintf(text, TEXT_BYTES, "%s index %" PRId64, is_whole ? "ends at" : "was read up to",
                 raft_json_integer(raft_json_at(entries, count - 1), "index", 0));
    } else if (node != nullptr && is_unread(call, node->id)) {
        /* If a message names a later end of the log, the entries that were read are forgotten. */
        bool has_end = raft_view_knows(node, RAFT_KNOWN_LOG) && node->node.last > 0;
        snprintf(text, TEXT_BYTES, "not known: %s read in its messages",
                 has_end ? "its last entry was not" : "no entry was");
    }
}

static void print_json(const struct call *call, raft_id id, const struct raft_json *entries,
                       const struct raft_conflict *conflict)
{
    struct raft_json *json = new_object("raftctl.terms/1", call->paths.name);
    raft_json_add_id(json, "node", 'n', id);
    bool is_known = entries != nullptr && (raft_json_count(entries) > 0 || !is_unread(call, id));
    raft_json_add_known(json, "first", is_known,
                        raft_json_integer(raft_json_at(entries, 0), "index", 0));

    struct raft_json *terms = raft_json_add_array(json, "terms");
    for (size_t i = 0; i < raft_json_count(entries); i++) {
        raft_json_add_integer(terms, nullptr,
                              raft_json_integer(raft_json_at(entries, i), "term", 0));
    }
    if (!is_known) { /* null replaces the empty list. */
        raft_json_add_null(json, "terms");
    }

    if (conflict->first != 0) {
        struct raft_json *found = raft_json_add_object(json, "conflict");
        raft_json_add_count(found, "first", conflict->first);
        raft_json_add_count(found, "count", conflict->count);
        raft_json_add_bool(found, "exact", conflict->is_exact);
    }
    print_object(json);
}

static void print_table(const struct call *call, const struct logs *logs)
{
    struct table table;
    table_init(&table, 3);
    table.right = 1 << 1; /* right-aligns the column COMMIT */
    table_add(&table, BOLD, "ID");
    table_add(&table, BOLD, "COMMIT");
    table_add(&table, BOLD, "TERMS FROM INDEX %" PRId64, logs->first);

    for (uint32_t i = 0; i < logs->count; i++) {
        char text[TEXT_BYTES] = "paused: it cannot respond";
        const struct raft_view_node *node = call->view != nullptr ? &call->view->nodes[i] : nullptr;

        if (logs->entries[i] != nullptr) {
            write_terms(logs, i, text);
            if (text[0] == 0) {
                explain_empty_line(call, node, logs->entries[i], text);
            }
        } else if (can_answer(call, logs->ids[i])) {
            snprintf(text, sizeof text, "not known: its log cannot be read");
        } else if (node != nullptr && node->process != RAFT_SHM_PROCESS_PAUSED) {
            snprintf(text, sizeof text, "not running: it cannot respond");
        }

        const char *name = node != nullptr ? node->service.name : "";
        table_add(&table, PLAIN, "n%u%s%s", logs->ids[i], name[0] != 0 ? " " : "", name);
        bool is_known = node != nullptr && raft_field_knows(call->view, node, RAFT_KNOWN_COMMIT);
        table_add(&table, PLAIN, is_known ? "%" PRIu64 : "-", is_known ? node->node.commit : 0);
        table_add(&table, PLAIN, "%s", text);
    }

    table_print(&table, stdout, call->colour);
}

/* Without a status table, the nodes are read from the cluster file. */
static void list_nodes(const struct call *call, struct logs *logs)
{
    static struct raft_spec spec; /* too large for a stack */
    if (call->view == nullptr) {
        must(call_spec(call, &spec));
    }
    logs->count = call->view != nullptr ? call->view->nodes_count : spec.nodes_count;
    for (uint32_t i = 0; i < logs->count; i++) {
        logs->ids[i] = call->view != nullptr ? call->view->nodes[i].id : spec.nodes[i].id;
    }
}

int log_terms(struct call *call)
{
    struct logs logs = {.count = 0};
    list_nodes(call, &logs);
    int code = fetch_logs(call, &logs);
    find_conflicts(call, &logs);

    for (uint32_t i = 0; call->json && i < logs.count; i++) {
        print_json(call, logs.ids[i], logs.entries[i], &logs.conflicts[i]);
    }
    if (!call->json) {
        print_table(call, &logs);
        print_conflicts(call, &logs);
    }

    for (uint32_t i = 0; i < logs.count; i++) {
        raft_json_free(&logs.entries[i]);
    }
    return code;
}
