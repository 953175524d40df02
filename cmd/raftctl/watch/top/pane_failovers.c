/* SPDX-License-Identifier: MIT
 *
 * Draws the dashboard's list of the last failovers, with their median in the lower border.
 */
#include <stdio.h>
#include <string.h>

#include "base/text.h"
#include "top/panes.h"
#include "top/words.h"

enum { TIME_WIDTH = 8, NOTE_MARGIN = 4 };

/* The other panes name the winner too, so it gives way to the reason if both do not fit. */
static void draw_reason(const struct raft_failover *failover, struct top_pen *pen)
{
    top_pen_format(pen, TOP_PLAIN, "  n%u %s", failover->old_leader.id,
                   raft_failover_words(failover));
    if (failover->deposal.by.id != 0) {
        top_pen_format(pen, TOP_PLAIN, " by n%u", failover->deposal.by.id);
    }

    char text[128];
    snprintf(text, sizeof text, "%s", failover->no_majority_us > 0 ? ", no majority" : "");
    raft_failover_append_delays(failover, ", ", text, sizeof text);
    top_pen_text(pen, TOP_YELLOW, text);

    int length = snprintf(text, sizeof text, ", n%u elected", failover->new_leader.id);
    if (pen->x + length <= pen->end) {
        top_pen_text(pen, TOP_PLAIN, text);
    }
}

void top_pane_failovers(const struct top_model *model, struct top_frame *frame,
                        const struct top_box *box)
{
    const struct raft_failovers failovers = top_model_failovers(model);
    size_t rows = (size_t)(box->rows - TOP_BORDER_ROWS);
    size_t first = failovers.count > rows ? failovers.count - rows : 0;
    char time[TOP_WORDS_TIME];
    struct top_pen pen = top_pane_row(frame, box, 0);

    top_pane_border(frame, box, "Failovers", false);
    if (failovers.count == 0) {
        top_pen_text(&pen, TOP_DIM,
                     model->timeline.reading.is_connected ? "Not measured." : "None observed.");
    }

    for (size_t i = first; i < failovers.count; i++) {
        const struct raft_failover *one = &failovers.list[i];
        bool is_timed = raft_failover_has_duration(one);
        bool is_approximate = one->timing == RAFT_FAILOVER_APPROXIMATE;

        pen = top_pane_row(frame, box, (int)(i - first));
        top_pen_field(&pen, i + 1 == failovers.count ? TOP_BOLD : TOP_PLAIN,
                      is_timed ? top_words_failover(model, one->duration_us, is_approximate, time)
                               : "-",
                      -TIME_WIDTH);
        draw_reason(one, &pen);
    }

    struct raft_failover_summary summary = raft_failovers_summarize(&failovers, 0);
    size_t counted = summary.median_count;
    if (summary.count < 2 || counted == 0) {
        return;
    }

    char median[64];
    char worst[64];
    char rest[64];
    char note[192];
    snprintf(median, sizeof median, "median %s",
             top_words_failover(model, summary.majority_median_us, false, time));
    snprintf(worst, sizeof worst, ", worst %s",
             top_words_failover(model, summary.worst_us, false, time));
    snprintf(rest, sizeof rest, " of %zu", counted);
    if (counted < failovers.count) {
        raft_text_append(rest, sizeof rest, ", %zu left out", failovers.count - counted);
    }

    /* The worst time is dropped first if the note does not fit. */
    if ((int)(strlen(median) + strlen(worst) + strlen(rest)) + NOTE_MARGIN > box->width) {
        snprintf(note, sizeof note, "%s%s", median, rest);
    } else if (counted < summary.count) { /* The worst one may be among those left out. */
        snprintf(note, sizeof note, "%s%s%s", median, rest, worst);
    } else {
        snprintf(note, sizeof note, "%s%s%s", median, worst, rest);
    }
    top_pane_note(frame, box, true, note);
}
