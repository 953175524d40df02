/* SPDX-License-Identifier: MIT
 *
 * timeline: one strip per node with its role and term over time, the commands, the failovers and
 * the outages.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "command/command.h"
#include "output/csv.h"
#include "output/output_file.h"
#include "output/print.h"
#include "project/needs.h"
#include "record/client_acts.h"
#include "record/command_log.h"
#include "record/incident_table.h"
#include "record/overlap_rows.h"
#include "record/timeline_text.h"
#include "review/period.h"
#include "state/run.h"

static void check_timeline(struct call *call);
static int run_timeline(struct call *call);

static const struct option_row timeline_options[] = {
    {.kind = OPTION_SECONDS,
     .name = "last",
     .metavar = "T",
     .help = "show only the most recent period of this length"},
    PREVIOUS_OPTION,
    ONCE_OPTION(0, "report", "FILE", "files", "also write one row for each outage to FILE.csv"),
    {.kind = OPTION_END},
};

const struct command command_timeline = {
    .name = "timeline",
    .group = GROUP_WATCH,
    .summary = "show roles, failovers and outages",
    .usage = "",
    .details = "Draws each node's role over time. `L1===` is the leader of term 1, and a gap\n"
               "means that the role is unknown. A legend explains the other marks, unless you\n"
               "pass `-q`.\n"
               "\n"
               "Each column of the chart is a slice of time. In a long run, it may hide a short\n"
               "election, so zoom in with `--last`.\n"
               "\n"
               "One table lists the last 20 commands that acted on the cluster. Another lists\n"
               "the last 20 failovers and outages with their causes, and the longest outage.\n"
               "`-v` lists them all. See `raftctl help experiments`.\n"
               "\n"
               "Examples:\n"
               "  raftctl timeline --last 10s  # zoom in on the last ten seconds",
    .options = timeline_options,
    .check = check_timeline,
    .run = run_timeline,
};

/* What is shown beside the roles and the outages. */
struct surroundings {
    struct timeline_freezes freezes;
    struct command_log commands;
    struct client_acts acts;
    struct needed_clusters clusters; /* of an application */
    struct timeline_need *needs;     /* their runs */
};

static void add_nodes(const struct raft_timeline *timeline, struct raft_json *json)
{
    char when[48];
    struct raft_json *nodes = raft_json_add_array(json, "nodes");

    for (uint32_t i = 0; i < timeline->nodes_count; i++) {
        const struct raft_timeline_node *node = &timeline->nodes[i];
        struct raft_json *row = raft_json_add_object(nodes, nullptr);
        raft_json_add_id(row, "id", 'n', node->id);
        struct raft_json *spans = raft_json_add_array(row, "spans");
        for (uint32_t s = 0; s < node->count; s++) {
            const struct raft_timeline_span *span = &node->spans[s];
            bool is_last = s + 1 == node->count;
            uint64_t end = is_last ? timeline->end : node->spans[s + 1].begin;
            if (end < timeline->begin) {
                continue;
            }

            struct raft_json *piece = raft_json_add_object(spans, nullptr);
            print_timestamp(span->begin > timeline->begin ? span->begin : timeline->begin, when,
                            sizeof when);
            raft_json_add_string(piece, "from", when);
            print_timestamp(end, when, sizeof when);
            raft_json_add_string(piece, "to", when);
            raft_json_add_string(piece, "state", raft_timeline_role_name(span->state));
            raft_json_add_string(piece, "detail", raft_timeline_state_name(span->state));
            raft_json_add_known(piece, "term", span->term != 0, (int64_t)span->term);
        }
    }
}

static void print_json(const struct call *call, const struct raft_timeline *timeline,
                       const struct surroundings *around)
{
    struct raft_json *json = new_object("raftctl.timeline/1", call->paths.name);
    add_nodes(timeline, json);

    if (raft_timeline_known(timeline) > timeline->begin) {
        call_warn(call,
                  "the run has too many nodes or role changes, so its oldest spans are omitted");
    }

    raft_failovers_add_json(&timeline->failovers, timeline->begin, json);
    const struct raft_outage_list outages = raft_timeline_outages(timeline, call->view);
    raft_timeline_add_outages(timeline, &outages, json);
    command_log_add_json(&around->commands, timeline->begin, json);
    client_acts_add_json(&around->acts, timeline->begin, json);
    if (timeline->reading.lacks_votes) {
        overlap_rows_add_json(timeline, json);
        struct raft_json *map = raft_json_add_object(json, "needs");
        for (uint32_t i = 0; i < around->clusters.count; i++) {
            add_nodes(&around->needs[i].timeline, raft_json_add_object(map, around->needs[i].name));
        }
    }

    print_object(json);
}

static void read_run(struct call *call, struct raft_timeline *timeline, struct surroundings *around,
                     uint64_t last_ns)
{
    const struct raft_archive_source source = run_open(call);
    struct raft_archive *archive = raft_archive_open(&source);
    struct raft_archive_item item;
    uint64_t now = last_ns != 0 && view_runs(call->view) ? raft_shm_wall(call->shm) : 0;
    raft_reading_begin(&timeline->reading, call->view);

    while (raft_archive_next(archive, &item)) {
        raft_timeline_item(timeline, &item);
        timeline_freezes_add(&around->freezes, &item);
        client_acts_add(&around->acts, &item);
        if (item.kind == RAFT_ARCHIVE_EVENT) {
            command_log_add(&around->commands, &item.event, item.real);
        }

        /* With --last, a gap before the shown time needs no warning. */
        if (item.kind == RAFT_ARCHIVE_GAP && item.gap.end + last_ns >= now) {
            run_warn(call, &item.gap);
        }
    }

    raft_archive_close(&archive);

    struct period period = {};
    period_cover_run(&period, call, &source);
    command_log_mark_failures(&around->commands, &period.ledger);
    period_finish(&period);
}

/* Reads the runs of the clusters that an application needs, for the time of its own timeline. */
static void read_needs(const struct call *call, const struct raft_timeline *own,
                       struct surroundings *around)
{
    around->clusters = needs_list(call);
    around->needs = raft_calloc(around->clusters.count + 1, sizeof *around->needs);

    for (uint32_t i = 0; i < around->clusters.count; i++) {
        struct timeline_need *need = &around->needs[i];
        need->name = around->clusters.list[i].name;

        struct call *needed = needs_call(call, &around->clusters.list[i]);
        needs_read_timeline(needed, &need->timeline);
        needs_close(&needed);

        need->timeline.begin = own->begin;
        need->timeline.end = own->end;
    }
}

static void omit_forgotten(const struct call *call, struct raft_timeline *timeline)
{
    bool has_dropped_nodes = timeline->forgotten > timeline->begin;
    if (!raft_timeline_omit_forgotten(timeline)) {
        return;
    }

    if (has_dropped_nodes) {
        fprintf(stderr,
                "more than %d nodes took part, so the oldest nodes and the start of the run are "
                "omitted from the chart\n",
                RAFT_NODES_MAX);
    } else {
        call_warn(call, "the run has too many role changes, so the chart omits its beginning");
    }
}

static struct raft_json *make_row(const struct raft_outage *outage, uint64_t from)
{
    struct raft_json *row = raft_outage_json(outage, from);
    char text[RAFT_OUTAGE_TEXT];
    print_timestamp(outage->begin.ns, text, sizeof text);
    raft_json_add_string(row, "began", text);

    if (outage->ending == RAFT_OUTAGE_GAP) {
        raft_json_add_null(row, "end_ms");
    }
    return row;
}

static int write_outages(const struct call *call, const struct raft_timeline *timeline,
                         const char *path)
{
    static const char *const columns[] = {"began",       "begin_ms", "end_ms",     "duration_ms",
                                          "approximate", "cause",    "old_leader", "new_leader",
                                          "ending",      "text"};
    enum { COLUMNS = sizeof columns / sizeof columns[0] };
    if (timeline->reading.is_connected) {
        return complain(call, EXIT_REFUSED, "outages are not measured in a connected cluster");
    }

    FILE *file = fopen(path, "we");
    if (file == nullptr) {
        return complain(call, exit_of_errno(errno), "cannot write %s: %s", path, strerror(errno));
    }

    const struct raft_outage_list list = raft_timeline_outages(timeline, call->view);
    csv_write_header(file, columns, COLUMNS);
    for (size_t i = raft_outage_summarize(&list, timeline->begin).first; i < list.count; i++) {
        struct raft_json *row = make_row(raft_outage_at(&list, i), timeline->begin);
        csv_write_row(file, columns, COLUMNS, row);
        raft_json_free(&row);
    }

    bool has_failed = ferror(file) != 0;
    if (fclose(file) != 0 || has_failed) {
        return complain(call, exit_of_errno(errno), "cannot write %s: %s", path, strerror(errno));
    }
    return EXIT_DONE;
}

static void check_timeline(struct call *call)
{
    const char *report = options_text(&call->options, "report", nullptr);
    if (report != nullptr && !csv_is_path(report)) {
        fatal(call, EXIT_USAGE,
              "%s: unsupported report format; use .csv, or raftctl report for a page", report);
    }
    output_check(call, report, OUTPUT_TABLE);

    if (options_number(&call->options, "last", 1) == 0) {
        fatal(call, EXIT_USAGE, "--last must be greater than 0, such as 10s or 5m");
    }
}

static int run_timeline(struct call *call)
{
    struct raft_timeline timeline = {.nodes_count = 0};
    struct surroundings around = {};
    uint64_t last_ns = options_number(&call->options, "last", 0) * 1000000; /* from ms */
    const char *report = options_text(&call->options, "report", nullptr);

    read_run(call, &timeline, &around, last_ns);

    /* The strips of a running cluster end at present, the others at the last event. */
    raft_timeline_end(&timeline, call->view,
                      view_runs(call->view) ? raft_shm_wall(call->shm) : timeline.end);

    if (last_ns != 0 && timeline.end - timeline.begin > last_ns) {
        timeline.begin = timeline.end - last_ns;
    }

    int code = report != nullptr ? write_outages(call, &timeline, report) : EXIT_DONE;
    if (!call->json && timeline.nodes_count > 0) {
        omit_forgotten(call, &timeline);
    }

    read_needs(call, &timeline, &around);
    if (call->json) {
        print_json(call, &timeline, &around);
    } else if (timeline.nodes_count > 0) {
        timeline_print_strips(call, &timeline, &around.freezes, around.needs,
                              around.clusters.count);
        command_log_print(call, &around.commands, timeline.begin);
        incident_table_print(call, &timeline);
        overlap_rows_print(&timeline, stdout);
    }

    for (uint32_t i = 0; i < around.clusters.count; i++) {
        raft_timeline_free(&around.needs[i].timeline);
    }
    free(around.needs);
    command_log_free(&around.commands);
    free(around.acts.list);
    free(around.freezes.list);
    raft_timeline_free(&timeline);
    return code;
}
