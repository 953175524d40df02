/* SPDX-License-Identifier: MIT
 *
 * Prints what the engine of a search says while it works.
 */
#include <unistd.h>

#include "simulate/sim_search.h"

/* Replaces the line of progress, if stderr is a terminal. */
static void show_progress(void *context, const char *text)
{
    const struct call *call = context;
    if (isatty(STDERR_FILENO) && !call->quiet) {
        (void)fprintf(stderr, "\r%s\033[K", text);
    }
}

static void print_note(void *call, const char *text)
{
    say(call, "%s", text);
}

static void print_warning(void *call, const char *text)
{
    call_warn(call, "%s", text);
}

static void list_run(void *context, const struct raft_search_run *run, bool is_new)
{
    const struct call *call = context;
    bool is_listed = options_given(&call->options, "seeds") && run->verdict != RAFT_SEARCH_HELD;
    if (call->json || !(call->verbose || is_listed || is_new)) {
        return;
    }

    show_progress(context, "");
    sim_print_run(run);
    (void)fflush(stdout); /* Otherwise a search that is killed loses its buffered output. */
}

void sim_listen(struct sim_search *search)
{
    search->listener = (struct raft_search_listener){.context = search->call,
                                                     .show_progress = show_progress,
                                                     .note = print_note,
                                                     .warn = print_warning,
                                                     .take_run = list_run};
}
