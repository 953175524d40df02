/* SPDX-License-Identifier: MIT
 *
 * What `up` says about the files of the user's project: hints for nodes that miss them, and
 * warnings for nodes that write through a link. In real time their system calls are not seen, so
 * both rest on what the nodes have left on disk when `up` ends.
 */
#include <stdlib.h>
#include <sys/stat.h>

#include "base/assert.h"
#include "project/link_hint.h"
#include "project/path_hint.h"
#include "up/up.h"

static const char *find_failure(const struct raft_view *view)
{
    for (uint32_t i = 0; i < view->nodes_count; i++) {
        if (view->nodes[i].service.failure[0] != 0) {
            return view->nodes[i].service.failure;
        }
    }
    return "";
}

static void suggest_links(const struct call *call, const struct raft_spec *spec)
{
    struct link_hint *hint = raft_malloc(sizeof *hint);
    link_hint_init(hint, call, spec);
    hint->has_folders = true;

    /* `up` replaces a cluster by itself only if no node of it has started. */
    bool needs_fresh = call->view->up > 0 || options_given(&call->options, "fresh");
    (void)link_hint_print(hint, find_failure(call->view),
                          needs_fresh ? " --fresh --force --yes" : "", stderr);
    free(hint);
}

void up_hint_at_program(const struct up *up)
{
    static struct raft_spec spec;
    const struct call *call = up->call;
    if (call_spec(call, &spec) != EXIT_DONE || spec.program[0] == 0) {
        return;
    }

    bool has_failed = call->view->up == 0;
    if (has_failed && path_hint_print_placeholder(call, &spec, stderr)) {
        return;
    }

    /* `test` has other options, and its words after -- are no server. */
    if (call->starts_test || call->quiet) {
        return;
    }

    if (has_failed && path_hint_print(call, &spec, stderr)) {
        return;
    }

    /* Other links need a new cluster, so they are not suggested for one that has data. */
    if (up->is_unstarted) {
        suggest_links(call, &spec);
    }
}

struct raft_project_state up_survey_links(const struct call *call)
{
    static struct raft_spec spec;
    must(call_spec(call, &spec));
    return raft_project_links_survey(&spec.project_links);
}

/* Returns the first node that has another entry than a link under this name; 0 = none. */
static raft_id find_owner(const struct call *call, const struct raft_spec *spec, const char *name)
{
    for (uint32_t i = 0; i < spec->nodes_count; i++) {
        char path[PATH_MAX];
        struct stat about;
        raft_paths_node_data(&call->paths, spec->nodes[i].id, path, sizeof path);
        append(path, sizeof path, "/%s", name);
        if (lstat(path, &about) == 0 && !S_ISLNK(about.st_mode)) {
            return spec->nodes[i].id;
        }
    }
    return 0;
}

void up_warn_of_links(const struct call *call, const struct raft_project_state *before)
{
    static struct raft_spec spec;
    char name[RAFT_PROJECT_NAMES_BYTES];
    if (call_spec(call, &spec) != EXIT_DONE) {
        return;
    }

    if (raft_project_links_find_change(&spec.project_links, before, name)) {
        call_warn(call,
                  "%s/%s changed while the nodes started. They all share it through a link, so "
                  "they overwrite each other's writes; link only what they merely read",
                  spec.project_links.folder, name);
    }

    for (const char *rest = spec.project_links.names; raft_project_links_next(&rest, name);) {
        raft_id owner = find_owner(call, &spec, name);
        if (owner != 0) {
            call_warn(call, "n%u has its own %s, which it keeps instead of the link", owner, name);
        }
    }
}
