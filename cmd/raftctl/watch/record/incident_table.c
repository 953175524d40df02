/* SPDX-License-Identifier: MIT */
/* Formats the incidents of a run as text, and then prints that text or adds it to a report. */
#include "record/incident_table.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/assert.h"
#include "base/duration.h"
#include "base/text.h"
#include "output/print.h"

enum { TERMINAL_ROWS = 20, LEADERLESS_MAX = 20, CELL_TEXT = 48, SUMMARY_TEXT = 512 };

struct cells {
    char old_leader[CELL_TEXT];
    char new_leader[CELL_TEXT];
    char term[CELL_TEXT];
    char first_candidate[CELL_TEXT]; /* only the report has room for it */
    char failover[CELL_TEXT];
    char outage[CELL_TEXT];
    char cause[RAFT_OUTAGE_TEXT];
};

static const char *const coverage_notes[] = {
    [RAFT_INCIDENTS_COMPLETE] = nullptr,
    [RAFT_INCIDENTS_CONNECTED] = "Failovers and outages are not measured in a connected cluster.",
    [RAFT_INCIDENTS_NEVER_READY] =
        "Outages were not measured, because no leader was seen accepting writes.",
    [RAFT_INCIDENTS_EARLY_LOSS] =
        "A leader was lost before the first commit; outages are measured only after it.",
    [RAFT_INCIDENTS_UNSEEN_WAITS] =
        "Stalled writes are not visible in this run; only time without a leader counts.",
    [RAFT_INCIDENTS_UNWATCHED] =
        "While no client was writing, only time without a leader counts as an outage.",
    [RAFT_INCIDENTS_MISSING_EVENTS] =
        "Part of the run was not recorded, so outages may be missing.",
};

/* -- text ---------------------------------------------------------------------------------------*/

static void write_duration(uint64_t us, const char *mark, char text[CELL_TEXT])
{
    raft_text_format(text, CELL_TEXT, "%s%s", mark,
                     raft_duration_show(us, RAFT_DURATION_OUTAGE).text);
}

static struct cells make_cells(const struct raft_incident *incident)
{
    struct cells cells = {"-", "-", "-", "-", "-", "-", ""};
    raft_incident_describe(incident, cells.cause);

    const struct raft_outage *outage = raft_incident_own_outage(incident);
    if (outage != nullptr) {
        write_duration(raft_outage_us(outage), outage->is_approximate ? "~" : "", cells.outage);
    }

    const struct raft_failover *failover = incident->failover;
    if (failover == nullptr) {
        return cells;
    }

    raft_text_format(cells.old_leader, CELL_TEXT, "n%u %s", failover->old_leader.id,
                     raft_failover_words(failover));
    raft_text_format(cells.new_leader, CELL_TEXT, "n%u", failover->new_leader.id);
    if (failover->new_leader.term != 0) {
        raft_text_format(cells.term, CELL_TEXT, "%" PRIu64, failover->new_leader.term);
    }

    if (failover->has_candidate) {
        write_duration(failover->candidate_us, "", cells.first_candidate);
    }

    if (raft_failover_has_duration(failover)) {
        write_duration(failover->duration_us, raft_failover_mark(failover), cells.failover);
    }
    return cells;
}

/* Appends whole lines. */
static void summarize_failovers(const struct raft_failover_summary *sum, char text[SUMMARY_TEXT])
{
    char median[CELL_TEXT];
    char worst[CELL_TEXT];
    write_duration(sum->majority_median_us, "", median);
    write_duration(sum->worst_us, "", worst);
    if (sum->overlap_count == sum->count) {
        raft_text_format(worst, sizeof worst, "unknown");
    }

    if (sum->count > 1 && sum->no_majority_count == sum->count) {
        raft_text_append(text, SUMMARY_TEXT, "%zu failovers: worst %s; all waited for a majority\n",
                         sum->count, worst);
    } else if (sum->count > 1) {
        raft_text_append(text, SUMMARY_TEXT, "%zu failovers: ", sum->count);
        if (sum->median_count > 0) {
            raft_text_append(text, SUMMARY_TEXT, "median %s, ", median);
        }
        raft_text_append(text, SUMMARY_TEXT, "worst %s\n", worst);

        if (sum->no_majority_count > 0) {
            raft_text_append(text, SUMMARY_TEXT,
                             "not in the median: %zu that waited for a majority\n",
                             sum->no_majority_count);
        }
        if (sum->frozen_count > 0) {
            raft_text_append(text, SUMMARY_TEXT, "not in the median: %zu in frozen time\n",
                             sum->frozen_count);
        }
        if (sum->overlap_count > 0) {
            raft_text_append(text, SUMMARY_TEXT,
                             "not in the median: %zu without a gap that could be measured\n",
                             sum->overlap_count);
        }
    }

    if (sum->count > 1 && sum->transfer_count > 0) {
        raft_text_append(text, SUMMARY_TEXT, "not counted: %zu that handed over\n",
                         sum->transfer_count);
    }
    if (sum->suspend_count > 0) {
        raft_text_append(text, SUMMARY_TEXT, "not counted: %zu after a suspend of the machine\n",
                         sum->suspend_count);
    }
    if (sum->untimed_count > 0) {
        raft_text_append(text, SUMMARY_TEXT,
                         "not counted: %zu without a time, because events are missing\n",
                         sum->untimed_count);
    }
}

/* Writes "2 outages, the longest 556 ms", or "" if none was found but some may have been missed. */
static void summarize_outages(const struct raft_incidents *incidents, char text[SUMMARY_TEXT])
{
    const struct raft_outage_summary *sum = &incidents->outage_summary;
    char longest[CELL_TEXT];
    write_duration(sum->longest_us, "", longest);

    text[0] = '\0';
    if (sum->count > 1) {
        raft_text_format(text, SUMMARY_TEXT, "%zu outages, the longest %s", sum->count, longest);
    } else if (sum->count == 1) {
        raft_text_format(text, SUMMARY_TEXT, "1 outage of %s", longest);
    } else if (incidents->coverage == RAFT_INCIDENTS_COMPLETE) {
        raft_text_format(text, SUMMARY_TEXT, "no outage");
    }
}

/* Appends a line for each reason why times may be inexact. */
static void explain_precision(const struct raft_incidents *incidents, const struct raft_view *view,
                              char text[SUMMARY_TEXT])
{
    bool is_approximate = incidents->failover_summary.approximate_count > 0;
    for (size_t i = 0; i < incidents->count; i++) {
        is_approximate |=
            incidents->list[i].outage != nullptr && incidents->list[i].outage->is_approximate;
    }
    if (is_approximate) {
        raft_text_append(
            text, SUMMARY_TEXT,
            "~ is approximate: it counts from when the old leader was last seen to work\n");
    }

    bool is_probed = false;
    for (uint32_t i = 0; view != nullptr && i < view->nodes_count; i++) {
        is_probed |= raft_view_is_polled(&view->nodes[i]);
    }
    if (is_probed && incidents->count > 0) {
        raft_text_append(text, SUMMARY_TEXT,
                         "probes measured these times, which may be off by up to 250 ms\n");
    }
}

/* -- the terminal -------------------------------------------------------------------------------*/

static void add_row(struct table *table, const struct raft_incident *incident)
{
    char at[CELL_TEXT] = "-";
    if (raft_incident_begin(incident) != 0) {
        print_clock(raft_incident_begin(incident), at, sizeof at);
    }

    const struct cells cells = make_cells(incident);
    const struct raft_outage *outage = raft_incident_own_outage(incident);
    table_add(table, PLAIN, "%s", at);
    table_add(table, PLAIN, "%s", cells.old_leader);
    table_add(table, PLAIN, "%s", cells.new_leader);
    table_add(table, PLAIN, "%s", cells.term);
    table_add(table, PLAIN, "%s", cells.failover);
    table_add(table, PLAIN, "%7s", cells.outage);
    table_add(table, outage != nullptr && outage->cause.no_majority_us > 0 ? YELLOW : PLAIN, "%s",
              cells.cause);
}

void incident_table_print_rows(const struct call *call, const struct raft_incidents *incidents,
                               FILE *file)
{
    struct table table;
    table_begin(&table, (const char *const[]){"AT", "OLD LEADER", "NEW", "TERM", "FAILOVER",
                                              "OUTAGE", "CAUSE", nullptr});
    table.right = 1 << 3 | 1 << 4 | 1 << 5;
    table.hidden = raft_view_has_votes(call->view) ? 0 : 1 << 3;

    size_t first = call->verbose ? 0 : incidents->count - MIN(incidents->count, TERMINAL_ROWS);
    const char *earlier = "";

    /* The summary refers to the longest outage, and the first row may continue an earlier one. */
    for (size_t i = 0; i < first; i++) {
        const struct raft_outage *outage = raft_incident_own_outage(&incidents->list[i]);
        if (outage == nullptr) {
            continue;
        }

        if (outage == raft_incidents_longest(incidents)) {
            add_row(&table, &incidents->list[i]);
            earlier = "the longest outage and ";
        } else if (outage == incidents->list[first].outage) {
            add_row(&table, &incidents->list[i]);
        }
    }

    for (size_t i = first; i < incidents->count; i++) {
        add_row(&table, &incidents->list[i]);
    }

    table_print(&table, file, call->colour && file == stdout);
    if (first > 0) {
        fprintf(file, "these are %sthe last %d of %zu; -v lists all\n", earlier, TERMINAL_ROWS,
                incidents->count);
    }
}

void incident_table_print(const struct call *call, const struct raft_timeline *timeline)
{
    struct raft_incidents incidents;
    raft_incidents_init(&incidents, timeline, call->view);

    char outages[SUMMARY_TEXT];
    char summary[SUMMARY_TEXT] = "";
    summarize_failovers(&incidents.failover_summary, summary);
    summarize_outages(&incidents, outages);
    if (outages[0] != '\0') {
        raft_text_append(summary, sizeof summary, "%s\n", outages);
    }
    explain_precision(&incidents, call->view, summary);

    if (incidents.count > 0 || summary[0] != '\0') {
        printf("\n");
    }
    if (incidents.count > 0) {
        incident_table_print_rows(call, &incidents, stdout);
    }
    printf("%s", summary);

    if (incidents.coverage != RAFT_INCIDENTS_COMPLETE) {
        (void)fflush(stdout); /* The note goes to stderr. A failed write is reported at the end. */
        say(call, "%s", coverage_notes[incidents.coverage]);
    }
    raft_incidents_finish(&incidents);
}

/* -- the report ---------------------------------------------------------------------------------*/

/* Adds the position of an incident on the page's time axis, which begins at `zero`. */
static void add_position(const struct raft_incident *incident, uint64_t zero,
                         struct raft_json *json)
{
    uint64_t begin_us = (MAX(raft_incident_begin(incident), zero) - zero) / 1000;
    uint64_t end_us = (MAX(raft_incident_end(incident), zero) - zero) / 1000;

    if (raft_incident_begin(incident) != 0) {
        raft_json_add_number(json, "begin_ms", (double)begin_us / 1000);
    } else {
        raft_json_add_null(json, "begin_ms");
    }
    raft_json_add_number(json, "end_ms", (double)end_us / 1000);
}

/* Did an outage begin here in which no leader worked for some time? */
static bool is_leaderless(const struct raft_incident *incident)
{
    const struct raft_outage *outage = raft_incident_own_outage(incident);
    if (outage == nullptr) {
        return false;
    }
    return !outage->cause.is_stall || outage->cause.no_majority_us > 0 ||
           incident->failover != nullptr;
}

static void add_json_row(const struct raft_incident *incident, uint64_t zero, struct raft_json *row)
{
    const struct cells cells = make_cells(incident);
    add_position(incident, zero, row);
    raft_json_add_bool(row, "has_outage", raft_incident_own_outage(incident) != nullptr);
    raft_json_add_string(row, "old_leader", cells.old_leader);
    raft_json_add_string(row, "new_leader", cells.new_leader);
    raft_json_add_string(row, "term", cells.term);
    raft_json_add_string(row, "first_candidate", cells.first_candidate);
    raft_json_add_string(row, "failover", cells.failover);
    raft_json_add_string(row, "outage", cells.outage);
    raft_json_add_string(row, "cause", cells.cause);
}

static void add_headline(const struct raft_incidents *incidents, struct raft_json *json)
{
    char text[SUMMARY_TEXT];
    summarize_outages(incidents, text);

    const struct raft_incident longest = {.outage = raft_incidents_longest(incidents)};
    if (longest.outage != nullptr) {
        const struct cells cells = make_cells(&longest);
        raft_text_append(text, sizeof text, " (%s)", cells.cause);
    }

    if (text[0] == '\0') {
        raft_json_add_string(json, "headline", coverage_notes[incidents->coverage]);
        return;
    }

    text[0] = (char)toupper((unsigned char)text[0]);
    raft_text_append(text, sizeof text, ".");
    raft_json_add_string(json, "headline", text);
}

static int compare_longest_first(const void *a, const void *b)
{
    const struct raft_incident *one = a;
    const struct raft_incident *other = b;
    uint64_t one_us = raft_outage_us(one->outage);
    uint64_t other_us = raft_outage_us(other->outage);
    return (one_us < other_us) - (one_us > other_us);
}

static void add_leaderless(const struct raft_incidents *incidents, uint64_t zero,
                           struct raft_json *rows)
{
    struct raft_incident *list = raft_calloc(incidents->count + 1, sizeof *list);
    size_t count = 0;
    for (size_t i = 0; i < incidents->count; i++) {
        if (is_leaderless(&incidents->list[i])) {
            list[count++] = incidents->list[i];
        }
    }
    qsort(list, count, sizeof *list, compare_longest_first);

    for (size_t i = 0; i < MIN(count, LEADERLESS_MAX); i++) {
        const struct cells cells = make_cells(&list[i]);
        struct raft_json *row = raft_json_add_object(rows, nullptr);
        add_position(&list[i], zero, row);
        raft_json_add_string(row, "outage", cells.outage);
        raft_json_add_string(raft_json_add_array(row, "reasons"), nullptr, cells.cause);
    }
    free(list);
}

void incident_table_add_json(const struct raft_timeline *timeline, const struct raft_view *view,
                             struct raft_json *json)
{
    struct raft_incidents incidents;
    raft_incidents_init(&incidents, timeline, view);
    add_leaderless(&incidents, timeline->begin, raft_json_add_array(json, "leaderless"));

    struct raft_json *table = raft_json_add_object(json, "incidents");
    struct raft_json *rows = raft_json_add_array(table, "rows");
    for (size_t i = 0; i < incidents.count; i++) {
        add_json_row(&incidents.list[i], timeline->begin, raft_json_add_object(rows, nullptr));
    }

    char summary[SUMMARY_TEXT] = "";
    summarize_failovers(&incidents.failover_summary, summary);
    explain_precision(&incidents, view, summary);
    add_headline(&incidents, table);
    raft_json_add_string(table, "summary", summary);
    raft_json_add_string(table, "caveat", coverage_notes[incidents.coverage]);

    raft_incidents_finish(&incidents);
}

/* A server that is stopped hands over first, which shows only when its successor leads. */
static bool may_be_handover(const struct raft_timeline *timeline, const struct raft_outage *outage)
{
    const struct raft_outage_cause *cause = &outage->cause;
    if (cause->is_stall || cause->loss != RAFT_FAILOVER_DOWN || cause->was_killed) {
        return false;
    }
    return cause->no_majority_us == 0 &&
           raft_outage_us(outage) < timeline->reading.election_timeout;
}

void incident_table_add_last_outage(const struct raft_timeline *timeline,
                                    const struct raft_view *view, struct raft_json *json)
{
    const struct raft_outage_list list = raft_timeline_outages(timeline, view);
    const struct raft_outage *present = raft_outage_find_present(&list);
    size_t count = list.count;
    if (present != nullptr && may_be_handover(timeline, present)) {
        present = nullptr;
        count--;
    }

    if (count == 0) {
        return;
    }

    const struct raft_incident last = {.outage = raft_outage_at(&list, count - 1)};
    const struct cells cells = make_cells(&last);
    struct raft_json *outage = raft_json_add_object(json, "outage");
    raft_json_add_string(outage, "length", cells.outage);
    raft_json_add_string(outage, "cause", cells.cause);
    raft_json_add_bool(outage, "is_ongoing", present != nullptr);
}
