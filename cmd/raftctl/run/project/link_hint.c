/* SPDX-License-Identifier: MIT */
/* Collects the entries of the project that nodes have missed, and suggests them (link_hint.h). */
#include "project/link_hint.h"

#include <libgen.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/file.h"
#include "project/link_clues.h"
#include "project/path_hint.h"

enum { NAME_BYTES = RAFT_PROJECT_NAMES_BYTES };

/* The names of a recipe are relative to its file. That of a stored cluster is in no project. */
static void find_project(const struct link_hint *hint, char folder[PATH_MAX])
{
    char file[PATH_MAX];
    raft_text_format(file, sizeof file, "%s", options_text(&hint->call->options, "file", "."));

    if (hint->spec != nullptr && hint->spec->project_links.names[0] != 0) {
        raft_text_format(folder, PATH_MAX, "%s", hint->spec->project_links.folder);
    } else {
        bool is_stored = strcmp(basename(file), "cluster.json") == 0;
        raft_text_format(folder, PATH_MAX, "%s", is_stored ? "." : dirname(file));
    }
}

void link_hint_init(struct link_hint *hint, const struct call *call, const struct raft_spec *spec)
{
    memset(hint, 0, sizeof *hint);
    hint->call = call;
    hint->spec = spec;
    if (!path_hint_applies(call, spec)) {
        return;
    }

    char folder[PATH_MAX];
    find_project(hint, folder);
    if (realpath(folder, hint->project) == nullptr) {
        hint->project[0] = 0;
    }
}

static bool exists(const char *folder, const char *name)
{
    char path[PATH_MAX];
    struct stat about;
    raft_text_format(path, sizeof path, "%s/%s", folder, name);
    return lstat(path, &about) == 0;
}

/* Notes a path and the directories above it. The project may have the files of more nodes than have
 * started. */
static void note_write(struct link_hint *hint, const char *path)
{
    char name[NAME_BYTES];
    if (!raft_project_links_clean(path, name)) {
        return;
    }

    for (char *end = name + strlen(name); end != nullptr; end = strrchr(name, '/')) {
        *end = 0;
        link_paths_add_matches(hint->project, name, &hint->written);
    }
}

void link_hint_note(void *context, const char *path, bool is_write)
{
    struct link_hint *hint = context;
    if (hint->project[0] == 0) {
        return;
    }

    if (is_write) {
        note_write(hint, path);
    } else if (exists(hint->project, path)) {
        link_paths_add_matches(hint->project, path, &hint->missed);
    }
}

static bool may_be_written(const struct link_hint *hint, const char *path)
{
    if (hint->written.count == LINK_PATHS_MAX || link_paths_has(&hint->written, path)) {
        return true;
    }

    for (uint32_t i = 0; hint->has_folders && i < hint->spec->nodes_count; i++) {
        char folder[PATH_MAX];
        raft_paths_node_data(&hint->call->paths, hint->spec->nodes[i].id, folder, sizeof folder);
        if (exists(folder, path)) {
            return true;
        }
    }
    return false;
}

/* Adds those of the paths that may be linked. Returns whether any is new. */
static bool add_links(const struct link_hint *hint, const struct link_paths *paths,
                      struct raft_project_links *links)
{
    bool has_new = false;
    for (uint32_t i = 0; i < paths->count; i++) {
        const char *path = paths->list[i];
        char why[128];
        if (strchr(path, ',') == nullptr && !may_be_written(hint, path) &&
            !raft_project_links_cover(links, path)) {
            has_new |= raft_project_links_add(links, hint->project, path, why, sizeof why);
        }
    }
    return has_new;
}

static struct raft_project_links copy_links(const struct link_hint *hint)
{
    return hint->spec != nullptr ? hint->spec->project_links
                                 : (struct raft_project_links){.names = ""};
}

bool link_hint_has_missed(const struct link_hint *hint)
{
    struct raft_project_links links = copy_links(hint);
    return add_links(hint, &hint->missed, &links);
}

static bool choose_links(const struct link_hint *hint, const char *errors,
                         struct raft_project_links *links)
{
    struct link_paths *paths = raft_malloc(sizeof *paths);
    *paths = hint->missed;
    link_clues_add_errors(hint, errors, paths);
    bool is_found = add_links(hint, paths, links);

    /* An argument is a weaker sign: it may name a directory for the data of each node. */
    if (!is_found) {
        paths->count = 0;
        link_clues_add_command_line(hint, paths);
        is_found = add_links(hint, paths, links);
    }

    free(paths);
    return is_found;
}

bool link_hint_print(const struct link_hint *hint, const char *errors, const char *flags, FILE *out)
{
    struct raft_project_links links = copy_links(hint);
    if (hint->project[0] == 0 || !choose_links(hint, errors, &links)) {
        return false;
    }

    (void)fputs("  hint: each node runs in its own directory, without the files of your project. "
                "Link those that it needs, but only if the nodes merely read them:\n    ",
                out);

    /* The option takes names that are relative to the working directory. */
    if (raft_file_is_same(hint->project, ".")) {
        path_hint_print_call(hint->call, "link", links.names, flags, out);
    } else {
        char *quoted = raft_json_quote(links.names, strlen(links.names));
        (void)fputs("link: ", out);
        raft_text_print(out, quoted);
        (void)fputs("  # in the recipe\n", out);
        free(quoted);
    }
    return true;
}
