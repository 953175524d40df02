/* SPDX-License-Identifier: MIT
 *
 * What the commands that read the record of a run share.
 */
#include "state/run.h"

#include <stdlib.h>

#include "base/assert.h"
#include "view/traffic.h"

struct raft_archive_source run_present(const struct call *call)
{
    return (struct raft_archive_source){.data = call->paths.data, .shm = call->shm};
}

static void load_last_view(struct call *call, const struct raft_archive_source *source)
{
    struct raft_archive_end *end = raft_archive_read_end(source);
    call_close(call);
    call->view = raft_malloc(sizeof *call->view);
    *call->view = end->state.view;
    call->view->health = RAFT_HEALTH_DOWN;
    free(end);
}

static void require_readable(const struct call *call, const struct raft_archive_source *source)
{
    if (raft_archive_is_newer(source)) {
        fatal(call, EXIT_REFUSED,
              "the record of cluster %s has a newer format than this version reads; use the "
              "version of raftctl that wrote it",
              call->paths.name);
    }
}

struct raft_archive_source run_open(struct call *call)
{
    bool is_previous = options_given(&call->options, "previous");
    must(call_open(call, true));

    /* If all processes were killed, the run has ended, but its table is still there. */
    if (call->view != nullptr && (!is_previous || !view_runs(call->view))) {
        const struct raft_archive_source present = run_present(call);
        require_readable(call, &present);
        return present;
    }

    const struct raft_archive_source source = {
        .data = call->paths.data, .run = raft_archive_find_previous(call->paths.data, call->shm)};
    if (!is_previous) {
        int code = call_stopped(call);
        if (source.run != 0) {
            fprintf(stderr, "use --previous to read its last run\n");
        }
        end_program(code);
    }

    if (source.run == 0) {
        fatal(call, EXIT_NO_SUCH, "cluster %s has no record of a finished run%s", call->paths.name,
              call->shm != nullptr ? " (omit --previous to read the current run)" : "");
    }

    require_readable(call, &source);
    load_last_view(call, &source);
    return source;
}

struct raft_summary run_summary(const struct call *call, const struct raft_archive_source *source)
{
    if (source->shm != nullptr) {
        struct raft_shm_cluster cluster;
        bool is_read = raft_shm_cluster_read(source->shm, &cluster);
        return raft_summary_read(&call->paths, is_read ? cluster.election_timeout : 0);
    }

    struct raft_archive_end *end = raft_archive_read_end(source);
    const struct raft_summary summary = raft_summary_read(&call->paths, end->state.given_timeout);
    free(end);
    return summary;
}

void run_warn(const struct call *call, const struct raft_archive_gap *gap)
{
    char text[RAFT_ARCHIVE_GAP_TEXT];
    raft_archive_gap_text(gap, text);
    call_warn(call, "%s", text);
}

void run_check_past(const struct raft_archive_source *source, const struct raft_view *view,
                    struct raft_view_checks *checks)
{
    struct raft_archive *archive = raft_archive_open(source);
    struct raft_archive_item item;
    bool is_connected = raft_view_is_connected(view);
    bool may_repeat_terms =
        is_connected || (source->shm != nullptr && raft_view_checks_may_repeat_terms(source->shm));

    if (is_connected) {
        raft_live_set_connected(checks->live);
    }
    if (raft_view_reads_traffic(view)) {
        raft_live_demand_proofs(checks->live);
    }

    while (raft_archive_next(archive, &item)) {
        if (item.kind == RAFT_ARCHIVE_EVENT) {
            raft_view_checks_event(checks, &item.event);
        }
        if (may_repeat_terms && (item.kind == RAFT_ARCHIVE_GAP || item.is_in_gap)) {
            raft_live_forget_terms(checks->live); /* The cluster may have been replaced. */
        }
    }

    checks->cursor = raft_archive_cursor(archive);
    raft_archive_close(&archive);
}
