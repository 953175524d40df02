/* SPDX-License-Identifier: MIT
 *
 * Gives each failed check one step in the recording of a real run.
 *
 * A recording is made by replaying the events of the run. The verdicts of the checks are stored
 * apart from them, and a check may notice a failure long after it happened. So the replay asks
 * before each event whether a failure is due. For example, a stale read at 4.2 s that is noticed
 * at 5.0 s gets its step at 4.2 s, beside the election that explains it.
 *
 * Cluster time stands still while the cluster is frozen. Wall time goes on.
 */
#include "base/text.h"
#include "recording/internal.h"
#include "recording/table.h"

enum { VERDICT_EVENT_WITHIN_MS = 5000 };

/* The stored verdict of a failed check. */
struct verdict {
    enum raft_live_check check;
    const char *text;
    const char *rule;
    uint64_t found_ms;        /* cluster time at which the check noticed the failure */
    uint64_t wrong_answer_ns; /* wall time of the last wrong answer to a client; 0 = none */
    bool names_node;          /* the messages of one node prove the failure */
    bool is_left_out;         /* it was found before the end of the last gap in the events */
};

static struct verdict decode_verdict(const struct raft_recording_table *table,
                                     enum raft_live_check check)
{
    const struct raft_note_verdict *note = &table->checks->verdicts[check];
    uint64_t found_ms = note->time_ms >= 0 ? (uint64_t)note->time_ms : 0;

    return (struct verdict){
        .check = check,
        .text = note->text,
        .rule = note->rule != nullptr ? note->rule : raft_live_meaning(check),
        .found_ms = found_ms,
        .wrong_answer_ns = note->end_us * 1000,
        .names_node = note->node != 0,
        .is_left_out = found_ms < table->resumed / 1000,
    };
}

/* Does this event, which may be nullptr, announce the verdict against a node? */
static bool announces(const struct raft_shm_event *event, const struct verdict *verdict)
{
    if (event == nullptr || !verdict->names_node) {
        return false;
    }

    /* An event counts the checks from 1. */
    return event->data.change == RAFT_SHM_CHANGE_VERDICT &&
           event->program.check_number == verdict->check + 1;
}

static bool is_due(const struct verdict *verdict, struct raft_recording_moment at)
{
    /* The reader wants to see when the client got the wrong answer, however late it was noticed. */
    if (verdict->wrong_answer_ns != 0) {
        return at.real > verdict->wrong_answer_ns;
    }

    /* The steps of its time are missing, so it follows the step of the gap. */
    if (verdict->is_left_out) {
        return true;
    }

    /* The event of the verdict marks the exact place, but it may have been lost. */
    uint64_t now_ms = at.time / 1000;
    if (verdict->names_node) {
        return announces(at.event, verdict) || now_ms > verdict->found_ms + VERDICT_EVENT_WITHIN_MS;
    }

    return now_ms > verdict->found_ms;
}

static void record_verdict(struct raft_recording *recording, const struct verdict *verdict,
                           const struct raft_shm_event *event)
{
    char text[sizeof recording->verdict.text];
    raft_text_format(text, sizeof text, "%s%s",
                     verdict->is_left_out ? "In the omitted steps: " : "", verdict->text);

    struct raft_recording_failure failure = {.text = text,
                                             .rule = verdict->rule,
                                             .time = verdict->wrong_answer_ns,
                                             .found = verdict->wrong_answer_ns};

    /* The step then includes the node's next act, which is the one that breaks the rule. */
    if (announces(event, verdict)) {
        failure.node = event->node;
        failure.term = event->program.term;
    }

    raft_recording_fail(recording, &failure);
}

void raft_recording_failures(struct raft_recording_table *table, struct raft_recording_moment at)
{
    if (table->checks == nullptr) {
        return;
    }

    for (enum raft_live_check check = 0; check < RAFT_LIVE_COUNT; check++) {
        const struct raft_note_verdict *note = &table->checks->verdicts[check];
        if (note->text == nullptr || note->is_after_file_edit || table->has_step[check]) {
            continue;
        }

        const struct verdict verdict = decode_verdict(table, check);
        if (is_due(&verdict, at)) {
            record_verdict(table->recording, &verdict, at.event);
            table->has_step[check] = true;
        }
    }
}
