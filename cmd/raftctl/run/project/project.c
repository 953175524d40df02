/* SPDX-License-Identifier: MIT */
/* Relates the working directory to the cluster of a project (project.h). Two files in a cluster's
 * data directory record its creation: `created-in` has the working directory, and `created-from`
 * the cluster file. Clusters of earlier versions have only `origin` (cluster_file.c). */
#include "project/project.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/file.h"
#include "command/ignored_options.h"
#include "project/cluster_file.h"
#include "project/clusters.h"
#include "run_commands.h"

static void write_record(const struct call *call, const char *name, const char *path)
{
    char record[PATH_MAX + 16];
    char real[PATH_MAX];
    snprintf(record, sizeof record, "%s/%s", call->paths.data, name);

    /* A pipe has no path, and neither has a working directory that was deleted. */
    if (realpath(path, real) == nullptr) {
        return;
    }

    if (!raft_file_replace(record, (struct raft_span){real, strlen(real)}, 0)) {
        call_warn(call, "cannot write %s: %s", record, strerror(errno));
    }
}

static bool read_record(const struct raft_paths *paths, const char *name, char path[PATH_MAX])
{
    char record[PATH_MAX + 16];
    snprintf(record, sizeof record, "%s/%s", paths->data, name);
    return raft_file_read(record, path, PATH_MAX) > 0;
}

void project_record_creation(const struct call *call, const char *file)
{
    write_record(call, "created-in", ".");
    if (file != nullptr) {
        write_record(call, "created-from", file);
    }
}

/* Finds the cluster file in a directory, whose path has no trailing slash. */
static bool find_file_in(const char *directory, char file[PATH_MAX])
{
    for (const char *const *name = cluster_file_names; *name != nullptr; name++) {
        raft_text_format(file, PATH_MAX, "%s/%s", directory, *name);
        if (access(file, F_OK) == 0) {
            return true;
        }
    }
    return false;
}

/* Finds the cluster file of the nearest parent that has one. It overwrites `directory`. */
static bool find_file_in_parents(char *directory, char file[PATH_MAX])
{
    for (char *slash; (slash = strrchr(directory, '/')) != nullptr;) {
        *slash = 0;
        if (find_file_in(directory, file)) {
            return true;
        }
    }
    return false;
}

static bool find_file_above(char file[PATH_MAX])
{
    char directory[PATH_MAX];
    if (getcwd(directory, sizeof directory) == nullptr || find_file_in(directory, file)) {
        return false;
    }
    return find_file_in_parents(directory, file);
}

bool project_find_origin(const struct raft_paths *paths, char path[PATH_MAX])
{
    return read_record(paths, "created-from", path) || read_record(paths, "origin", path);
}

bool project_was_created_from(const struct raft_paths *paths, const char *file)
{
    char path[PATH_MAX];
    return project_find_origin(paths, path) && raft_file_is_same(path, file);
}

/* A file that is being edited may be invalid. Its cluster must stay protected in that case too. */
static bool may_name(const char *file, const char *cluster)
{
    static struct raft_spec_file content; /* large */
    if (!cluster_file_load_project(file, &content)) {
        raft_spec_file_finish(&content);
        return true;
    }

    bool is_named = (content.given & RAFT_SPEC_GIVEN_NAME) != 0;
    bool is_same = is_named && strcmp(content.spec.name, cluster) == 0;
    raft_spec_file_finish(&content);
    return is_same;
}

/* Begins with the clusters, so that a file is read only if this user has created a cluster from it.
 * A parent directory such as /tmp may contain the files of other users. */
static bool find_project(const struct call *call, struct project *project)
{
    static struct call other; /* large */
    struct clusters clusters;
    if (options_given(&call->options, "cluster") || !find_file_above(project->file)) {
        return false;
    }

    /* The command itself reports a directory that it cannot read. */
    if (access(call->paths.datas, R_OK | X_OK) != 0) {
        return false;
    }

    bool is_found = false;
    must(clusters_list(call, &clusters));
    for (uint32_t i = 0; i < clusters.count && !is_found; i++) {
        must(clusters_call(call, clusters.names[i], &other));
        memcpy(project->cluster, other.paths.name, sizeof project->cluster);
        is_found = project_was_created_from(&other.paths, project->file) &&
                   may_name(project->file, project->cluster);
    }

    clusters_free(&clusters);
    return is_found;
}

bool project_find_other(const struct call *call, struct project *project)
{
    return find_project(call, project) && strcmp(project->cluster, call->paths.name) != 0;
}

static void warn_of(const struct call *call, const struct project *project)
{
    call_warn(call, "using cluster %s, not cluster %s of %s; choose one with -c NAME",
              call->paths.name, project->cluster, project->file);
}

void project_warn(const struct call *call)
{
    struct project project;
    if (project_find_other(call, &project)) {
        warn_of(call, &project);
    }
}

/* Returns whether the command works on other clusters than that of the call, or may name its
 * cluster only after it has read a file. */
static bool chooses_for_itself(const struct call *call)
{
    if (command_has(call->command, COMMAND_STOPS_CLUSTER)) {
        return options_given(&call->options, "all");
    }

    return command_has(call->command, COMMAND_READS_NAME) || ignored_options_has(call, "cluster");
}

static bool destroys_data(const struct call *call)
{
    if (command_has(call->command, COMMAND_STOPS_CLUSTER)) {
        return options_given(&call->options, "wipe");
    }
    return call->command == &command_restore;
}

void project_choose(struct call *call)
{
    struct project project;
    if (chooses_for_itself(call) || !project_find_other(call, &project)) {
        return;
    }

    if (call_exists(call) || destroys_data(call)) {
        warn_of(call, &project);
        return;
    }

    must(call_choose(call, project.cluster));

    /* A script's commands must not print it, because `let` and `expect` read their stderr. */
    if (call->quiet || getenv("RAFTCTL_IN_RUN") != nullptr) {
        return;
    }

    (void)complain(call, EXIT_DONE, "using cluster %s of %s", project.cluster, project.file);

    /* A plain `up` does not fall back, and would create an empty cluster. */
    if (command_has(call->command, COMMAND_STOPS_CLUSTER)) {
        (void)complain(call, EXIT_DONE, "to start it again from here, run: raftctl -c %s up",
                       project.cluster);
    }
}

static bool is_within(const char *path, const char *directory)
{
    size_t bytes = strlen(directory);
    return strncmp(path, directory, bytes) == 0 && (path[bytes] == 0 || path[bytes] == '/');
}

/* Returns whether the cluster was created in the working directory, or in one of its parents below
 * the project's directory. */
static bool was_created_here(const struct call *call, const struct project *project)
{
    char here[PATH_MAX];
    char there[PATH_MAX];
    if (getcwd(here, sizeof here) == nullptr || !read_record(&call->paths, "created-in", there)) {
        return false;
    }

    size_t project_bytes = (size_t)(strrchr(project->file, '/') - project->file);
    return is_within(here, there) && strlen(there) > project_bytes;
}

/* Returns false if the place of the cluster's creation is not recorded. */
static bool was_created_outside(const struct call *call, const char *file)
{
    char there[PATH_MAX];
    char directory[PATH_MAX];
    raft_text_format(directory, sizeof directory, "%.*s", (int)(strrchr(file, '/') - file), file);
    return read_record(&call->paths, "created-in", there) && !is_within(there, directory) &&
           !project_was_created_from(&call->paths, file);
}

/* A parent directory such as /tmp may contain the files of other users. */
static bool is_own_file(const char *file, const char *directory)
{
    struct stat status;
    struct stat here;
    if (stat(file, &status) != 0 || !S_ISREG(status.st_mode) || stat(directory, &here) != 0) {
        return false;
    }
    return status.st_uid == geteuid() || status.st_uid == here.st_uid;
}

/* Finds the nearest cluster file in or above an absolute path, unless it is a stranger's. */
static bool find_own_file(const char *start, char file[PATH_MAX])
{
    char directory[PATH_MAX];
    raft_text_format(directory, sizeof directory, "%s", start);
    bool is_found = find_file_in(directory, file) || find_file_in_parents(directory, file);
    return is_found && is_own_file(file, start);
}

/* Restores the symbolic links through which the user's shell has entered the working directory. */
static void spell_as_shell(const char *path, char spelled[PATH_MAX])
{
    char here[PATH_MAX];
    char *logical = get_current_dir_name();
    if (logical != nullptr && getcwd(here, sizeof here) != nullptr && is_within(path, here)) {
        raft_text_format(spelled, PATH_MAX, "%s%s", logical, path + strlen(here));
    } else {
        raft_text_format(spelled, PATH_MAX, "%s", path);
    }
    free(logical);
}

bool project_is_nested(const char *inner, const char *outer)
{
    char inner_real[PATH_MAX];
    char outer_real[PATH_MAX];
    if (realpath(inner, inner_real) == nullptr || realpath(outer, outer_real) == nullptr ||
        strcmp(inner_real, outer_real) == 0) {
        return false;
    }

    *strrchr(outer_real, '/') = 0;
    return is_within(inner_real, outer_real);
}

static bool find_file_of_directory(const char *tests, char file[PATH_MAX])
{
    char real[PATH_MAX];
    if (realpath(tests, real) == nullptr) {
        return false;
    }

    /* A link may lead out of the project to shared tests, or into the project from outside. */
    char spelled[PATH_MAX];
    spell_as_shell(tests[0] == '/' ? tests : real, spelled);
    if (!find_own_file(spelled, file)) {
        return find_own_file(real, file);
    }

    char of_target[PATH_MAX];
    if (find_own_file(real, of_target) && project_is_nested(of_target, file)) {
        raft_text_format(file, PATH_MAX, "%s", of_target);
    }
    return true;
}

bool project_find_file_of_test(const char *tests, char file[PATH_MAX])
{
    if (tests[0] == '\0') {
        return false;
    }
    return find_file_of_directory(tests, file) || find_file_of_directory(".", file);
}

/* An invalid file may name any cluster. A file without a name describes the current one. */
static bool may_name_other(const char *file, const char *cluster)
{
    static struct raft_spec_file content; /* large */
    bool is_valid = cluster_file_load_project(file, &content);
    bool is_named = (content.given & RAFT_SPEC_GIVEN_NAME) != 0;
    bool is_other = !is_valid || (is_named && strcmp(content.spec.name, cluster) != 0);
    raft_spec_file_finish(&content);
    return is_other;
}

/* The project's cluster may never have been created, or a cleanup may be running a second time. */
static void protect_without_cluster(const struct call *call, const char *verb)
{
    char file[PATH_MAX];
    if (options_given(&call->options, "cluster") || !find_file_above(file) ||
        !is_own_file(file, ".")) {
        return;
    }

    if (was_created_outside(call, file) && may_name_other(file, call->paths.name)) {
        fatal(call, EXIT_REFUSED,
              "this would %s the data of cluster %s, which was created outside the project of %s; "
              "if you mean that cluster, name it with -c %s",
              verb, call->paths.name, file, call->paths.name);
    }
}

void project_protect(const struct call *call, const char *verb)
{
    struct project project;
    if (!find_project(call, &project)) {
        protect_without_cluster(call, verb);
        return;
    }

    if (strcmp(project.cluster, call->paths.name) != 0 && !was_created_here(call, &project)) {
        fatal(call, EXIT_REFUSED,
              "this would %s the data of cluster %s, but this directory belongs to the project of "
              "cluster %s; name the cluster with -c %s or -c %s",
              verb, call->paths.name, project.cluster, project.cluster, call->paths.name);
    }
}
