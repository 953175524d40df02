/* SPDX-License-Identifier: MIT */
/* Finds and reads the cluster file of a command. The file `origin` in a cluster's data directory
 * holds the path of the cluster file that has made the cluster. */
#include "project/cluster_file.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/file.h"
#include "dialect/names.h"
#include "project/recipes.h"

const char *const cluster_file_names[] = {CLUSTER_FILE_DEFAULT, "raftctl.yml", nullptr};

static struct raft_spec_file last_file; /* the file that was read last */

/* Returns the cluster file in the working directory, or nullptr. It also returns a broken symbolic
 * link, so that the user gets an error about it. */
static const char *find_default(void)
{
    struct stat about;
    for (const char *const *name = cluster_file_names; *name != nullptr; name++) {
        if (lstat(*name, &about) == 0) {
            return *name;
        }
    }
    return nullptr;
}

const char *cluster_file_path(const struct call *call)
{
    return options_text(&call->options, "file", find_default());
}

const char *cluster_file_like(const struct call *call)
{
    const char *like = options_text(&call->options, "like", nullptr);
    if (like == nullptr || options_given(&call->options, "file")) {
        return cluster_file_path(call);
    }
    return cluster_file_recipe(call, like);
}

/* The recipes are found relative to the installed programs. */
const char *cluster_file_recipe(const struct call *call, const char *like)
{
    static char real_path[PATH_MAX];
    if (!recipes_find(like, real_path)) {
        char names[RECIPES_TEXT];
        recipes_list(", ", names);
        fatal(call, EXIT_USAGE,
              "no recipe \"%s\" is installed; choose one (%s), or pass your own with -f FILE (see "
              "raftctl help raftctl-recipes)",
              like, names[0] != 0 ? names : "none was found");
    }

    return real_path;
}

bool cluster_file_load_project(const char *path, struct raft_spec_file *file)
{
    char message[256];
    if (raft_spec_load_hosts(path, file, message, sizeof message) == RAFT_OK) {
        return true;
    }

    char names[RECIPES_TEXT];
    char recipe[PATH_MAX];
    char *rest = nullptr;
    recipes_list(" ", names);

    for (char *name = strtok_r(names, " ", &rest); name != nullptr;
         name = strtok_r(nullptr, " ", &rest)) {
        raft_spec_file_finish(file);
        if (recipes_find(name, recipe) &&
            raft_spec_load_with_recipe(path, recipe, file, message, sizeof message) == RAFT_OK) {
            return true;
        }
    }
    return false;
}

static enum raft_error load_spec(const char *path, const char *recipe, bool has_hosts,
                                 char *message, size_t bytes)
{
    if (recipe != nullptr) {
        return raft_spec_load_with_recipe(path, recipe, &last_file, message, bytes);
    }
    return has_hosts ? raft_spec_load_hosts(path, &last_file, message, bytes)
                     : raft_spec_load(path, &last_file, message, bytes);
}

/* Reads a file into last_file, and checks its setting program_fields. `recipe` is nullptr, or the
 * path of one that completes the file. With has_hosts, its nodes may be on other hosts. Returns an
 * exit code. */
static int load(const struct call *call, const char *path, const char *recipe, bool has_hosts)
{
    char message[1024] = "";
    struct raft_program_names names = {0};
    raft_spec_file_finish(&last_file);
    enum raft_error error = load_spec(path, recipe, has_hosts, message, sizeof message);

    if (error != RAFT_OK) {
        return complain(call, error == RAFT_PERMISSION ? EXIT_NOT_PERMITTED : EXIT_USAGE, "%s",
                        message);
    }

    return raft_program_names_add(&names, last_file.spec.program_fields, message, sizeof message)
               ? EXIT_DONE
               : complain(call, EXIT_USAGE, "%s: program_fields: %s", path, message);
}

static const struct raft_spec_file *print_notices(const struct call *call)
{
    for (const char *at = last_file.notices; *at != 0; at += strcspn(at, "\n") + 1) {
        say(call, "%.*s", (int)strcspn(at, "\n"), at); /* Each notice has a line end. */
    }
    return &last_file;
}

const struct raft_spec_file *cluster_file_read(const struct call *call, const char *path,
                                               bool has_hosts)
{
    must(load(call, path, nullptr, has_hosts));
    return print_notices(call);
}

const struct raft_spec_file *cluster_file_read_like(const struct call *call, const char *path,
                                                    bool has_hosts)
{
    const char *like = options_text(&call->options, "like", nullptr);
    if (like == nullptr || !options_given(&call->options, "file")) {
        return cluster_file_read(call, path, has_hosts);
    }

    /* The recipe is read alone first, so that its errors name the right file. */
    const char *recipe = cluster_file_recipe(call, like);
    must(load(call, recipe, nullptr, false));
    must(load(call, path, recipe, false));
    return print_notices(call);
}

/* Reads the project's file into last_file. Returns an exit code. */
static int load_project(const struct call *call, const char *path)
{
    raft_spec_file_finish(&last_file);
    if (cluster_file_load_project(path, &last_file) && last_file.spec.program_fields[0] == 0) {
        return EXIT_DONE;
    }
    return load(call, path, nullptr, true); /* It checks that setting, and prints the error. */
}

int cluster_file_name(const struct call *call, char *name, size_t bytes)
{
    const char *path = find_default();
    int code = path != nullptr ? load_project(call, path) : EXIT_DONE;
    bool has_name =
        path != nullptr && code == EXIT_DONE && (last_file.given & RAFT_SPEC_GIVEN_NAME) != 0;
    snprintf(name, bytes, "%s", has_name ? last_file.spec.name : "");
    return code;
}

void cluster_file_warn_unused(const struct call *call)
{
    const char *path = find_default();
    if (path == nullptr || load_project(call, path) != EXIT_DONE) {
        return;
    }

    /* `up N` replaces the number of nodes on purpose, so that setting needs no warning. */
    const uint32_t used = RAFT_SPEC_GIVEN_NAME | RAFT_SPEC_GIVEN_COUNT;
    if ((last_file.given & ~used) != 0) {
        call_warn(call,
                  "cluster %s was not created from %s, and keeps its own settings; to delete its "
                  "data and use the file, add --fresh",
                  call->paths.name, path);
    }
}

void cluster_file_remember(const struct call *call, const char *path)
{
    char note[PATH_MAX + 8];
    char origin[PATH_MAX];
    const char *own = find_default();
    snprintf(note, sizeof note, "%s/origin", call->paths.data);

    if (own != nullptr && raft_file_is_same(own, path) && realpath(own, origin) != nullptr &&
        !raft_file_replace(note, (struct raft_span){origin, strlen(origin)}, 0)) {
        call_warn(call, "cannot write %s: %s", note, strerror(errno));
    }
}

bool cluster_file_is_foreign(const struct call *call, char origin[PATH_MAX])
{
    char note[PATH_MAX + 8];
    const char *own = find_default();
    snprintf(note, sizeof note, "%s/origin", call->paths.data);

    return own != nullptr && !options_given(&call->options, "cluster") &&
           raft_file_read(note, origin, PATH_MAX) > 0 && access(origin, F_OK) == 0 &&
           !raft_file_is_same(own, origin);
}

void cluster_file_protect(const struct call *call, const char *verb)
{
    char origin[PATH_MAX];
    if (cluster_file_is_foreign(call, origin)) {
        fatal(call, EXIT_REFUSED,
              "cluster %s was created from %s, not from the file in this directory; pass -c %s to "
              "%s it anyway, or set name: in this file to get a separate cluster",
              call->paths.name, origin, call->paths.name, verb);
    }
}
