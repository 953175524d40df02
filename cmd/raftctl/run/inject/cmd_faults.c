/* SPDX-License-Identifier: MIT */
/* faults: lists the active partitions, bad links, and faults of disks and clocks. */
#include <inttypes.h>
#include <string.h>

#include "base/duration.h"
#include "command/arguments.h"
#include "command/command.h"
#include "explain/inactive_nodes.h"
#include "faults/split.h"
#include "output/print.h"
#include "state/status_json.h"

static int run_faults(struct call *call);

const struct command command_faults = {
    .name = "faults",
    .group = GROUP_FAULTS,
    .summary = "list the active faults",
    .usage = "",
    .details = "Lists the active faults, and the cluster file's `network`. `-v` and `--json`\n"
               "include the command that created each fault. See `raftctl help raftctl-faults`.",
    .check = check_nothing_more,
    .run = run_faults,
};

/* Writes the links as the user named them, or the sides that a partition makes now. */
static void describe(const struct raft_view *view, const struct raft_fault *fault, char *text,
                     size_t bytes)
{
    if (!raft_fault_arguments(fault, text, bytes)) {
        raft_fault_describe(fault, view->faults.ids, text, bytes);
    }
}

/* Writes the command that makes the fault, quoted for a shell. Empty if it is not stored. */
static void write_command(const struct raft_fault *fault, char *text, size_t bytes)
{
    const char *rule = fault->rule;
    text[0] = '\0';
    while (*rule != '\0') {
        int length = (int)strcspn(rule, " ");

        /* A shell would take >, * and ! for its own, so a word with one of them gets quotes. */
        const char *quote = (int)strcspn(rule, ">*!") < length ? "'" : "";
        raft_text_join(text, bytes, " ", "%s%.*s%s", quote, length, rule, quote);
        rule += length + (rule[length] == ' ' ? 1 : 0);
    }

    if (text[0] != '\0' && fault->until != 0) {
        append(text, bytes, " --for %s", raft_duration_text(fault->until - fault->made).text);
    }
}

/* Returns the oldest fault after this id, or nullptr. The commands of -v only make the same faults
 * in this order, because a partition replaces those before it. */
static const struct raft_fault *find_next(const struct raft_faults *faults, uint64_t id)
{
    const struct raft_fault *next = nullptr;
    for (uint32_t i = 0; i < RAFT_FAULTS_MAX; i++) {
        const struct raft_fault *fault = &faults->list[i];
        if (fault->id > id && (next == nullptr || fault->id < next->id)) {
            next = fault;
        }
    }
    return next;
}

static void print_faults(const struct call *call)
{
    struct table table;
    table_begin(&table, (const char *const[]){"ID", "KIND", "TARGET", "AGE", "ENDS",
                                              call->verbose ? "RULE" : nullptr, nullptr});

    const struct raft_view *view = call->view;
    for (const struct raft_fault *fault = find_next(&view->faults, 0); fault != nullptr;
         fault = find_next(&view->faults, fault->id)) {
        char text[RAFT_SIDES_TEXT];
        table_add(&table, PLAIN, "f%" PRIu64, fault->id);
        table_add(&table, PLAIN, "%.*s", RAFT_FAULT_KIND, fault->kind);
        describe(view, fault, text, sizeof text);
        table_add(&table, PLAIN, "%s", text);
        table_add(&table, PLAIN, "%.1f s", (double)(view->now - fault->made) / 1e6);

        if (fault->until == 0) {
            table_add(&table, PLAIN, "when healed");
        } else {
            table_add(&table, PLAIN, "in %.1f s", (double)(fault->until - view->now) / 1e6);
        }

        if (call->verbose) {
            write_command(fault, text, sizeof text);
            table_add(&table, PLAIN, "%s", text[0] != '\0' ? text : "-");
        }
    }

    if (table.count > table.columns) { /* more than the headings */
        table_print(&table, stdout, call->colour);
    } else {
        say(call, "no faults in cluster %s", call->paths.name);
    }
    table_free(&table);
}

static struct raft_json *list_network(const struct raft_view *view)
{
    struct raft_json *list = raft_json_array();
    for (uint32_t i = 0; i < view->topology.count; i++) {
        const struct raft_topology_rule *rule = &view->topology.rules[i];
        char links[RAFT_TOPOLOGY_LINKS_TEXT];
        raft_topology_links_text(rule, view->faults.ids, links);

        struct raft_json *item = raft_json_add_object(list, nullptr);
        raft_json_add_string(item, "target", links);
        status_json_add_link(raft_json_add_object(item, "link"), &rule->link, rule->zeros);
    }
    return list;
}

static void print_network(const struct call *call)
{
    const struct raft_view *view = call->view;
    if (view->topology.count == 0) {
        return;
    }

    struct table table;
    table_begin(&table, (const char *const[]){"NETWORK", "NORMAL QUALITY", nullptr});
    for (uint32_t i = 0; i < view->topology.count; i++) {
        const struct raft_topology_rule *rule = &view->topology.rules[i];
        char text[RAFT_TOPOLOGY_LINKS_TEXT];
        raft_topology_links_text(rule, view->faults.ids, text);
        table_add(&table, PLAIN, "%s", text);
        raft_topology_quality_text(&rule->link, rule->zeros, text);
        table_add(&table, PLAIN, "%s", text[0] != '\0' ? text : "delay=0");
    }

    if (view->faults.used != 0) {
        putchar('\n');
    }
    table_print(&table, stdout, call->colour);
    table_free(&table);
}

static int run_faults(struct call *call)
{
    must(call_open(call, false));
    if (call->json) {
        struct raft_json *json = new_object("raftctl.faults/1", call->view->name);
        raft_json_add(json, "faults", status_json_faults(call->view));
        raft_json_add(json, "links", status_json_links(call->view));
        raft_json_add(json, "network", list_network(call->view));
        status_json_add_clients(json, call->view);
        print_object(json);
    } else {
        print_faults(call);
        print_network(call);
        say_paused_nodes(call, nullptr);
        say_stopped_nodes(call, nullptr);
    }
    return EXIT_DONE;
}
