/* SPDX-License-Identifier: MIT */
/* Reads the stored descriptions silently, because the command itself reports a damaged one. */
#include "project/needs.h"

#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "explain/explain.h"
#include "project/cluster_list.h"
#include "spec/needs.h"
#include "spec/stored.h"
#include "state/check_results.h"
#include "state/run.h"
#include "state/status_table.h"
#include "view/checks.h"

/* These are too large for a stack. */
static struct raft_spec own;
static struct raft_spec other;

/* Lists the needs whose description is read with this result. */
static struct needed_clusters list_needs(const struct call *call, enum raft_error result)
{
    struct needed_clusters needs = {};
    if (!raft_stored_peek(&call->paths, &own)) {
        return needs;
    }

    for (uint32_t i = 0; i < own.needs_count; i++) {
        char unused[256];
        if (raft_needs_read(&call->paths, &own, i, &other, unused, sizeof unused) == result) {
            struct needed_cluster *need = &needs.list[needs.count++];
            raft_text_format(need->name, sizeof need->name, "%s", own.needs[i].name);
            raft_text_format(need->cluster, sizeof need->cluster, "%s", own.needs[i].cluster);
        }
    }

    return needs;
}

struct needed_clusters needs_list(const struct call *call)
{
    return list_needs(call, RAFT_OK);
}

struct needed_clusters needs_list_absent(const struct call *call)
{
    return list_needs(call, RAFT_NOT_FOUND);
}

struct call *needs_call(const struct call *call, const struct needed_cluster *need)
{
    struct call *needed = raft_malloc(sizeof *needed);
    must(clusters_call(call, need->cluster, needed));

    return needed;
}

void needs_close(struct call **call)
{
    call_close(*call);
    free(*call);
    *call = nullptr;
}

uint32_t needs_find_slot(const struct raft_view *view, const char *need, raft_id id)
{
    char name[32];
    raft_text_format(name, sizeof name, "%s/n%u", need, id);

    uint32_t slot = 0;
    while (slot < RAFT_NODES_MAX &&
           ((view->needed.slots >> slot & 1) == 0 || strcmp(view->needed.names[slot], name) != 0)) {
        slot++;
    }

    return slot;
}

const char *needs_find_application(const struct call *call)
{
    bool is_needed = raft_stored_peek(&call->paths, &own) &&
                     raft_needs_read_application(&call->paths, &own, &other);
    return is_needed ? own.needed_by : nullptr;
}

void needs_refuse_needed(const struct call *call)
{
    const char *application = needs_find_application(call);
    if (application != nullptr) {
        fatal(call, EXIT_REFUSED,
              "cluster %s belongs to the application %s, which starts, stops and breaks it; run "
              "this command with -c %s instead (see raftctl help applications)",
              call->paths.name, application, application);
    }
}

void needs_refuse_application(const struct call *call, const struct raft_spec *spec,
                              const char *why)
{
    if (raft_spec_kind(spec) == RAFT_KIND_APPLICATION) {
        fatal(call, EXIT_REFUSED,
              "this does not work with a cluster that has needs, because %s (see raftctl help "
              "applications)",
              why);
    }
}

bool needs_has_run(struct call *needed)
{
    must(call_open(needed, true));
    return options_given(&needed->options, "previous")
               ? raft_archive_find_previous(needed->paths.data, needed->shm) != 0
               : needed->view != nullptr;
}

void needs_read_timeline(struct call *needed, struct raft_timeline *timeline)
{
    if (!needs_has_run(needed)) {
        return;
    }

    const struct raft_archive_source source = run_open(needed);
    struct raft_archive *archive = raft_archive_open(&source);
    struct raft_archive_item item;
    raft_reading_begin(&timeline->reading, needed->view);
    while (raft_archive_next(archive, &item)) {
        raft_timeline_item(timeline, &item);
    }
    raft_archive_close(&archive);

    raft_timeline_end(timeline, needed->view,
                      view_runs(needed->view) ? raft_shm_wall(needed->shm) : timeline->end);
}

static void add_troubles(const struct raft_view *view, const char *name, struct raft_json *list)
{
    char text[64];
    for (uint32_t i = 0; i < view->nodes_count; i++) {
        if (!raft_view_is_up(&view->nodes[i])) {
            raft_text_format(text, sizeof text, "%s/n%u is %s", name, view->nodes[i].id,
                             raft_view_process_name(&view->nodes[i]));
            raft_json_add_string(list, nullptr, text);
        }
    }

    if (view->leader == 0 && (view->unknown & RAFT_KNOWN_LEADER) == 0) {
        raft_text_format(text, sizeof text, "%s has no leader", name);
        raft_json_add_string(list, nullptr, text);
    }
}

void needs_add_troubles(const struct call *call, struct raft_json *list)
{
    const struct needed_clusters needs = needs_list(call);
    for (uint32_t i = 0; i < needs.count; i++) {
        struct call *needed = needs_call(call, &needs.list[i]);
        if (call_open(needed, true) == EXIT_DONE && needed->view != nullptr) {
            add_troubles(needed->view, needs.list[i].name, list);
        }
        needs_close(&needed);
    }
}

void needs_print_status(const struct call *call, bool is_wide)
{
    const struct needed_clusters needs = needs_list(call);

    for (uint32_t i = 0; i < needs.count; i++) {
        struct call *needed = needs_call(call, &needs.list[i]);
        printf("\n");

        if (call_open(needed, true) == EXIT_DONE && needed->shm != nullptr) {
            raft_text_format(needed->view->name, sizeof needed->view->name, "%s",
                             needs.list[i].name);
            status_print(needed, nullptr, is_wide, check_is_unsafe(needed->shm));
            explain_status(needed, nullptr);
        } else {
            printf("%s: down\n", needs.list[i].name);
        }

        needs_close(&needed);
    }
}
