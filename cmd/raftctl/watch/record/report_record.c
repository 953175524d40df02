/* SPDX-License-Identifier: MIT
 *
 * Adds the record of a real run to a report: its events, its gaps, its freezes and its commits.
 */
#include <ctype.h>
#include <sys/param.h>

#include "base/array.h"
#include "record/report.h"
#include "shm/event_fields.h"

enum { COMMITS_MAX = 32768 }; /* points on a page; a longer run gets only every n-th */

void report_commit(struct report *report, uint64_t time, raft_index commit)
{
    report->commits = raft_array_reserve(report->commits, &report->commits_room,
                                         report->commits_count + 1, sizeof *report->commits);
    report->commits[report->commits_count++] = (struct report_commit){time, commit};
}

/* A fault is shown only as long as it is known to last. A later event or state may extend it. */
static void end_open_faults(struct report *report, uint64_t time)
{
    for (size_t i = 0; i < report->faults_count; i++) {
        if (report->faults[i].end == 0) {
            report->faults[i].end = time;
        }
    }
}

static void set_frozen(struct report *report, bool is_frozen)
{
    size_t count = report->freezes_count;
    bool was_frozen = count > 0 && report->freezes[count - 1].end == 0;

    if (was_frozen && !is_frozen) {
        report->freezes[count - 1].end = report->timeline.end;
    } else if (is_frozen && !was_frozen) {
        report->freezes = raft_array_reserve(report->freezes, &report->freezes_room, count + 1,
                                             sizeof *report->freezes);
        report->freezes[report->freezes_count++] =
            (struct report_freeze){.begin = report->timeline.end};
    }
}

/* Freezing single nodes does not stop the cluster's clock, but every thaw restarts it. */
static void track_freezes(struct report *report, const struct raft_shm_event *event)
{
    bool is_freeze = event->type == RAFT_SHM_EVENT_FREEZE;
    bool freezes_all =
        is_freeze && event->freeze.state == RAFT_SHM_FROZEN && event->freeze.slots == 0;

    if (freezes_all || raft_shm_is_freezing_hit(event)) {
        set_frozen(report, true);
    } else if (is_freeze && event->freeze.state == RAFT_SHM_THAWED) {
        set_frozen(report, false);
    } else if (raft_shm_is_suspend(event)) {
        set_frozen(report, true);
        struct report_freeze *freeze = &report->freezes[report->freezes_count - 1];
        freeze->begin -= MIN(event->suspend.real_us * 1000, freeze->begin - report->timeline.begin);
        set_frozen(report, false);
    }
}

static void add_gap(struct report *report, const struct raft_archive_gap *gap)
{
    raft_timeline_gap(&report->timeline, gap->begin);
    raft_elections_gap(&report->elections, report->timeline.end);
    end_open_faults(report, report->timeline.end);
    set_frozen(report, false);
    report->gaps =
        raft_array_reserve(report->gaps, &report->gaps_room, report->gaps_count + 1, sizeof *gap);
    report->gaps[report->gaps_count++] = *gap;
}

static void resume(struct report *report, const struct raft_archive_state *state, uint64_t time)
{
    raft_timeline_resume(&report->timeline, state, time);
    if (state->view.config_index > 0) {
        report->elections.has_changed = true; /* It may be of the gap. */
    }

    for (uint32_t i = 0; i < state->faults_count; i++) {
        report_fault(report, &state->faults[i], report->timeline.end);
    }
}

void report_item(struct report *report, const struct raft_archive_item *item)
{
    if (item->is_in_gap) {
        report_list_event(report, &item->event, item->real);
        end_open_faults(report, item->real);
    } else if (item->kind == RAFT_ARCHIVE_EVENT) {
        report_event(report, &item->event, item->real);
        track_freezes(report, &item->event);
    } else if (item->kind == RAFT_ARCHIVE_GAP) {
        add_gap(report, &item->gap);
    } else if (item->is_after_gap) {
        resume(report, item->state, item->real);
    } else if (item->kind == RAFT_ARCHIVE_COMMIT) {
        report_commit(report, item->real, item->commit);
    }
}

static void add_gap_json(struct raft_json *gaps, double begin_ms, double end_ms, const char *text)
{
    char sentence[RAFT_ARCHIVE_GAP_TEXT + 1];
    struct raft_json *json = raft_json_add_object(gaps, nullptr);
    raft_text_format(sentence, sizeof sentence, "%c%s.", toupper(text[0]), text + 1);
    raft_json_add_number(json, "begin_ms", begin_ms);
    raft_json_add_number(json, "end_ms", end_ms);
    raft_json_add_string(json, "text", sentence);
}

static void add_freezes(const struct report *report, struct raft_json *list)
{
    for (size_t i = 0; i < report->freezes_count; i++) {
        const struct report_freeze *freeze = &report->freezes[i];
        uint64_t end = freeze->end != 0 ? freeze->end : report->timeline.end;
        if (end > report->timeline.begin) {
            struct raft_json *json = raft_json_add_object(list, nullptr);
            raft_json_add_number(json, "begin_ms", report_ms(report, freeze->begin));
            raft_json_add_number(json, "end_ms", report_ms(report, end));
        }
    }
}

void report_add_record(const struct report *report, struct raft_json *json)
{
    struct raft_json *gaps = raft_json_add_array(json, "gaps");
    if (report->is_cut) {
        add_gap_json(gaps, 0, 0, "the run is too long for one page, so its beginning is omitted");
    }
    if (report->elections.has_forgotten || report->notable.count > REPORT_EVENTS) {
        add_gap_json(gaps, 0, 0,
                     "the run is long, so its oldest elections and events may not be listed");
    }

    for (size_t i = 0; i < report->gaps_count; i++) {
        const struct raft_archive_gap *gap = &report->gaps[i];
        char text[RAFT_ARCHIVE_GAP_TEXT];
        raft_archive_gap_text(gap, text);
        add_gap_json(gaps, report_ms(report, gap->begin), report_ms(report, gap->end), text);
    }

    add_freezes(report, raft_json_add_array(json, "frozen"));

    struct raft_json *commits = raft_json_add_array(json, "commits");

    /* The first point is chosen so that the last commit is always among the points. */
    size_t step = 1 + report->commits_count / COMMITS_MAX;
    for (size_t i = (report->commits_count + step - 1) % step; i < report->commits_count;
         i += step) {
        if (report->commits[i].time >= report->timeline.begin) {
            struct raft_json *point = raft_json_add_array(commits, nullptr);
            raft_json_add_number(point, nullptr, report_ms(report, report->commits[i].time));
            raft_json_add_count(point, nullptr, report->commits[i].index);
        }
    }
}
