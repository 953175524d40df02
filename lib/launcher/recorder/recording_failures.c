/* SPDX-License-Identifier: MIT
 *
 * Gives each failed check one step, at the right place of a real run:
 * - for wrong answers to clients: after the last of these answers.
 * - if messages prove a node guilty: at the event VERDICT, or EVENT_WITHIN_MS later if it is lost.
 * - else: when the failure was found. If that was within a gap, after the step of the gap.
 */
#include "base/text.h"
#include "recorder/recording_internal.h"
#include "recorder/recording_table.h"

enum { EVENT_WITHIN_MS = 5000 };

static bool record_if_due(const struct raft_recording_table *table, enum raft_live_check check,
                          struct raft_recording_moment at)
{
    const struct raft_json *verdict = table->checks->verdicts[check];
    uint64_t found_ms = (uint64_t)raft_json_integer(verdict, "cluster_time_ms", 0);
    uint64_t answered = (uint64_t)raft_json_integer(verdict, "end_us", 0) * 1000;
    bool has_culprit = raft_json_string(verdict, "node", NULL) != NULL;
    bool is_its_event = has_culprit && at.event != NULL &&
                        at.event->program.check_number == check + 1 &&
                        at.event->data.change == RAFT_SHM_CHANGE_VERDICT;
    bool is_old = found_ms < table->resumed / 1000;
    bool is_overdue = at.time / 1000 > found_ms + (has_culprit ? EVENT_WITHIN_MS : 0);
    bool is_due = is_its_event || is_overdue || is_old;
    if (answered != 0) {
        is_due = at.real > answered;
    }
    if (!is_due) {
        return false;
    }
    char text[sizeof table->recording->verdict.text];
    raft_text_format(text, sizeof text, "%s%s", is_old ? "In the steps that are left out: " : "",
                     raft_json_string(verdict, "text", ""));
    const struct raft_recording_failure failure = {
        .node = is_its_event ? at.event->node : 0,
        .term = is_its_event ? at.event->program.term : 0,
        .text = text,
        .rule = raft_json_string(verdict, "rule", raft_live_meaning(check)),
        .time = answered,
        .found = answered};
    raft_recording_fail(table->recording, &failure);
    return true;
}

void raft_recording_failures(struct raft_recording_table *table, struct raft_recording_moment at)
{
    for (enum raft_live_check i = 0; table->checks != NULL && i < RAFT_LIVE_COUNT; i++) {
        if (table->checks->verdicts[i] != NULL && !table->has_step[i]) {
            table->has_step[i] = record_if_due(table, i, at);
        }
    }
}
