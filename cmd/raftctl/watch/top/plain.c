/* SPDX-License-Identifier: MIT
 *
 * Prints the dashboard as plain text, if the output is no terminal.
 */
#include "top/plain.h"

#include <limits.h>
#include <stdlib.h>

#include "base/clock.h"
#include "base/text.h"
#include "children/exit_watcher.h"
#include "control/exits.h"
#include "top/view.h"

enum {
    DEFAULT_WIDTH = 80,
    DEFAULT_HEIGHT = 24,
    DETAILS_MS = 500 /* longest wait for the details of a frame */
};

static int read_env_number(const char *name, int fallback)
{
    const char *text = getenv(name);
    uint64_t value = 0;
    return text && raft_text_number(text, &value) && value > 0 && value < INT_MAX ? (int)value
                                                                                  : fallback;
}

static void read_source(const struct top_source *source, struct top_model *model, int width,
                        int height)
{
    struct top_needs needs = {.held = false};
    top_view_needs(model, width, height, &needs);
    source->read(source->context, &needs, model);
}

/* Reads the cluster, and waits for the details that the frame shows. */
static void read_details(const struct top_source *source, struct top_model *model, int width,
                         int height)
{
    struct pollfd fds[TOP_SOURCE_FDS];
    struct top_outcome outcome;

    /* The details that are needed depend on the first read. In a long run that read takes a while,
     * so the wait begins after it. */
    read_source(source, model, width, height);
    read_source(source, model, width, height);
    uint64_t end = raft_clock_ms() + DETAILS_MS;

    while (source->fds != nullptr && raft_clock_ms() < end) {
        size_t count = source->fds(source->context, fds);
        if (count == 0) {
            return;
        }

        (void)poll(fds, count, raft_clock_left_ms(end));
        (void)source->work(source->context, &outcome); /* Receives the details. */
        read_source(source, model, width, height);
    }
}

int top_plain_run(const struct top_source *source, struct top_model *model, struct top_frame *frame,
                  uint32_t frames, uint64_t interval_ms)
{
    int width = read_env_number("COLUMNS", DEFAULT_WIDTH);
    int height = read_env_number("LINES", DEFAULT_HEIGHT);

    for (uint32_t i = 0; i < frames; i++) {
        struct pollfd reader = output_reader();
        if (i > 0 && poll(&reader, 1, raft_clock_left_ms(raft_clock_ms() + interval_ms)) > 0) {
            return EXIT_DONE; /* The output was closed during the pause. */
        }

        read_details(source, model, width, height);
        top_view_draw(model, frame, width, height);
        top_frame_print(frame, stdout);
        if (fflush(stdout) != 0) {
            return EXIT_FALSE;
        }
    }

    return model->gone && !model->is_previous ? EXIT_NOT_RUNNING : EXIT_DONE;
}
