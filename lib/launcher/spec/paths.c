/* SPDX-License-Identifier: MIT */
/* Chooses the current cluster, computes the paths of its files, and creates its directories.
 * paths->data and paths->run belong to one cluster; `datas` and `runs` are their parents. */
#include "spec/paths.h"

#include <errno.h>
#include <fcntl.h>
#include <pwd.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/file.h"
#include "base/text.h"

enum {
    FILE_NAME_ROOM = 64, /* room for the file names below a directory */
    MAKE_TRIES = 16      /* a supervisor that ends may remove empty directories at the same time */
};

/* The permissions of all users except the owner. */
enum { OTHERS_WRITE = S_IWGRP | S_IWOTH, OTHERS_ANY = S_IRWXG | S_IRWXO };

[[gnu::format(printf, 2, 3)]]
static bool join_path(char *path, const char *format, ...);
static const char *read_variable(const char *name);
static enum raft_error check_home(const char *home, char *message, size_t message_bytes);
static bool set_paths_below_home(struct raft_paths *paths, const char *home);
static bool set_xdg_paths(struct raft_paths *paths);
static bool find_state_directory(struct raft_paths *paths, char *state);
static void use_former_data_if_present(struct raft_paths *paths);
static bool is_own_directory(const char *path);
static enum raft_error make_directories(const char *all, const char *one, char *message,
                                        size_t message_bytes);
static enum raft_error make_with_parents(const char *path, char *message, size_t bytes);
static enum raft_error secure_directory(const char *path, bool is_shared, char *message,
                                        size_t bytes);
static enum raft_error read_current(const char *path, char *chosen, size_t bytes, char *message,
                                    size_t message_bytes);

bool raft_paths_is_name(const char *name)
{
    static const char letters[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
                                  "0123456789._-";
    size_t bytes = strlen(name);
    return bytes >= 1 && bytes <= RAFT_CLUSTER_NAME_MAX && name[0] != '.' && name[0] != '-' &&
           strspn(name, letters) == bytes;
}

enum raft_error raft_paths_for(const char *name, struct raft_paths *paths, char *message,
                               size_t message_bytes)
{
    return raft_paths_in(read_variable("RAFTCTL_HOME"), name, paths, message, message_bytes);
}

enum raft_error raft_paths_in(const char *home, const char *name, struct raft_paths *paths,
                              char *message, size_t message_bytes)
{
    memset(paths, 0, sizeof *paths);

    if (!raft_paths_is_name(name)) {
        return raft_text_fail(message, message_bytes, RAFT_INVALID,
                              "'%.64s' is not a valid cluster name: use 1 to %d characters from "
                              "a-z A-Z 0-9 . _ -, not starting with . or -",
                              name, RAFT_CLUSTER_NAME_MAX);
    }
    snprintf(paths->name, sizeof paths->name, "%s", name);

    enum raft_error error = check_home(home, message, message_bytes);
    if (error != RAFT_OK) {
        return error;
    }

    bool is_found = home != nullptr ? set_paths_below_home(paths, home) : set_xdg_paths(paths);
    if (!is_found || !join_path(paths->run, "%s/%s", paths->runs, name) ||
        !join_path(paths->data, "%s/%s", paths->datas, name)) {
        return raft_text_fail(message, message_bytes, RAFT_TOO_LARGE,
                              "the path of cluster %s is longer than %d bytes: set a "
                              "shorter RAFTCTL_HOME",
                              name, PATH_MAX - FILE_NAME_ROOM);
    }

    use_former_data_if_present(paths);
    return RAFT_OK;
}

enum raft_error raft_paths_make(const struct raft_paths *paths, char *message, size_t message_bytes)
{
    enum raft_error error = raft_paths_make_run(paths, message, message_bytes);
    return error == RAFT_OK ? raft_paths_make_data(paths, message, message_bytes) : error;
}

enum raft_error raft_paths_make_run(const struct raft_paths *paths, char *message,
                                    size_t message_bytes)
{
    return make_directories(paths->runs, paths->run, message, message_bytes);
}

enum raft_error raft_paths_make_data(const struct raft_paths *paths, char *message,
                                     size_t message_bytes)
{
    return make_directories(paths->datas, paths->data, message, message_bytes);
}

void raft_paths_lock(const struct raft_paths *paths, char *path, size_t bytes)
{
    snprintf(path, bytes, "%s/lock", paths->data);
}

void raft_paths_spec(const struct raft_paths *paths, char *path, size_t bytes)
{
    snprintf(path, bytes, "%s/cluster.json", paths->data);
}

void raft_paths_node_data(const struct raft_paths *paths, raft_id id, char *path, size_t bytes)
{
    snprintf(path, bytes, "%s/n%u", paths->data, id);
}

bool raft_paths_has_log(const char *folder)
{
    char path[PATH_MAX + 16];
    snprintf(path, sizeof path, "%s/data.mdb", folder);
    return access(path, F_OK) == 0;
}

void raft_paths_node_log(const struct raft_paths *paths, raft_id id, char *path, size_t bytes)
{
    snprintf(path, bytes, "%s/n%u.log", paths->data, id);
}

void raft_paths_node_new(const struct raft_paths *paths, raft_id id, char *path, size_t bytes)
{
    snprintf(path, bytes, "%s/n%u.new", paths->data, id);
}

void raft_paths_start(const struct raft_paths *paths, char *path, size_t bytes)
{
    snprintf(path, bytes, "%s/start.json", paths->data);
}

void raft_paths_key(const struct raft_paths *paths, char *path, size_t bytes)
{
    snprintf(path, bytes, "%s/key", paths->data);
}

void raft_paths_clients(const struct raft_paths *paths, char *path, size_t bytes)
{
    snprintf(path, bytes, "%s/clients", paths->data);
}

void raft_paths_refused(const struct raft_paths *paths, char *path, size_t bytes)
{
    snprintf(path, bytes, "%s/" RAFT_PATHS_REFUSED, paths->data);
}

enum raft_error raft_paths_read_key(const struct raft_paths *paths, struct raft_keys *keys,
                                    char *message, size_t message_bytes)
{
    char path[PATH_MAX + sizeof "/key"];
    raft_paths_key(paths, path, sizeof path);
    enum raft_error error = raft_key_read(path, keys, message, message_bytes);
    if (error == RAFT_NOT_FOUND) {
        snprintf(message, message_bytes,
                 "the key %s is missing: restore it, or generate a new one with raftctl -c %s "
                 "down, then up",
                 path, paths->name);
    }
    return error;
}

void raft_paths_supervisor_log(const struct raft_paths *paths, char *path, size_t bytes)
{
    snprintf(path, bytes, "%s/supervisor.log", paths->data);
}

enum raft_error raft_paths_fail(const char *verb, const char *path, char *message,
                                size_t message_bytes)
{
    bool is_wrong_file_type = errno == ELOOP || errno == ENOTDIR || errno == EISDIR;
    enum raft_error error = is_wrong_file_type ? RAFT_PERMISSION : raft_error_of_errno(errno);
    snprintf(message, message_bytes, "cannot %s %s: %s", verb, path, strerror(errno));
    return error;
}

enum raft_error raft_paths_choose(const char *name, char *chosen, size_t bytes, char *message,
                                  size_t message_bytes)
{
    const char *from = name;
    if (from == nullptr || from[0] == 0) {
        from = read_variable("RAFTCTL_CLUSTER");
    }

    struct raft_paths paths;
    enum raft_error error =
        raft_paths_for(from == nullptr ? "default" : from, &paths, message, message_bytes);

    /* A given name is only checked. Without one, `use` may have chosen a cluster. */
    if (error != RAFT_OK || from != nullptr) {
        snprintf(chosen, bytes, "%s", paths.name);
        return error;
    }

    return read_current(paths.current, chosen, bytes, message, message_bytes);
}

/* Reads the name that `raftctl use` has stored; without one it is "default". */
static enum raft_error read_current(const char *path, char *chosen, size_t bytes, char *message,
                                    size_t message_bytes)
{
    snprintf(chosen, bytes, "default");

    int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0 && (errno == ENOENT || errno == ENOTDIR)) {
        return RAFT_OK;
    }

    char text[RAFT_CLUSTER_NAME_MAX + 3] = "";
    ssize_t got = fd < 0 ? -1 : read(fd, text, sizeof text - 1);
    int cause = errno;
    raft_file_close(&fd);
    if (got < 0) {
        snprintf(message, message_bytes, "cannot read %s: %s", path, strerror(cause));
        return raft_error_of_errno(cause);
    }

    text[strcspn(text, "\r\n")] = 0;
    if (text[0] == 0) { /* A power cut can leave an empty file. */
        return RAFT_OK;
    }

    if (!raft_paths_is_name(text)) {
        return raft_text_fail(
            message, message_bytes, RAFT_INVALID,
            "%s does not contain a cluster name; choose one with `raftctl use NAME` or -c", path);
    }

    snprintf(chosen, bytes, "%s", text);
    return RAFT_OK;
}

/* Formats a path of PATH_MAX bytes. False: it leaves no room for the file names below it. */
static bool join_path(char *path, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    int bytes = vsnprintf(path, PATH_MAX, format, arguments);
    va_end(arguments);
    return bytes > 0 && bytes < PATH_MAX - FILE_NAME_ROOM;
}

/* An empty variable counts as unset. */
static const char *read_variable(const char *name)
{
    const char *value = getenv(name);
    return value == nullptr || value[0] == 0 ? nullptr : value;
}

/* Checks a relative RAFTCTL_HOME. In files for systemd, cron and docker compose no shell expands
 * ~/folder. So a leading ~ is accepted only if the working directory has a folder of that name. */
static enum raft_error check_home(const char *home, char *message, size_t message_bytes)
{
    char here[PATH_MAX];
    char first[NAME_MAX + 1];
    if (home == nullptr || home[0] == '/') {
        return RAFT_OK;
    }

    if (getcwd(here, sizeof here) == nullptr) {
        return raft_text_fail(
            message, message_bytes, RAFT_IO,
            "RAFTCTL_HOME=%.64s is relative to the working directory, which cannot be found: %s",
            home, strerror(errno));
    }

    snprintf(first, sizeof first, "%.*s", (int)strcspn(home, "/"), home);
    if (home[0] == '~' && access(first, F_OK) != 0) {
        return raft_text_fail(
            message, message_bytes, RAFT_INVALID,
            "RAFTCTL_HOME=%.64s: the shell did not expand the ~; use the full path", home);
    }
    return RAFT_OK;
}

/* Puts everything below one folder; a relative path starts at the working directory. */
static bool set_paths_below_home(struct raft_paths *paths, const char *home)
{
    char here[PATH_MAX] = "";
    if (home[0] != '/' && getcwd(here, sizeof here) == nullptr) {
        return false;
    }

    const char *slash = home[0] == '/' ? "" : "/";
    return join_path(paths->runs, "%s%s%s/run", here, slash, home) &&
           join_path(paths->datas, "%s%s%s/data", here, slash, home) &&
           join_path(paths->current, "%s%s%s/current", here, slash, home);
}

/* Ignores an $XDG_RUNTIME_DIR that is relative or another user's, as its specification says. */
static bool set_xdg_paths(struct raft_paths *paths)
{
    char state[PATH_MAX];
    if (!find_state_directory(paths, state) || !join_path(paths->datas, "%s/raftctl", state) ||
        !join_path(paths->current, "%s/raftctl/.current", state)) {
        return false;
    }

    const char *runtime = read_variable("XDG_RUNTIME_DIR");
    if (runtime != nullptr && runtime[0] == '/' && is_own_directory(runtime)) {
        return join_path(paths->runs, "%s/raftctl", runtime);
    }

    return join_path(paths->runs, "/tmp/raftctl-%u", geteuid());
}

/* Uses the first of: XDG_STATE_HOME, HOME, the account's home, a folder in /tmp. */
static bool find_state_directory(struct raft_paths *paths, char *state)
{
    const char *set = read_variable("XDG_STATE_HOME");
    if (set != nullptr && set[0] == '/') {
        return join_path(state, "%s", set);
    }

    const char *home = read_variable("HOME");
    if (home != nullptr && home[0] == '/') {
        return join_path(state, "%s/.local/state", home);
    }

    const struct passwd *account = getpwuid(geteuid());
    bool has_home = account != nullptr && account->pw_dir != nullptr && account->pw_dir[0] == '/' &&
                    is_own_directory(account->pw_dir);
    if (!has_home) {
        paths->is_temporary = true;
        return join_path(state, "/tmp/raftctl-%u/state", geteuid());
    }

    return join_path(paths->former, "/tmp/raftctl-%u/state/raftctl", geteuid()) &&
           join_path(state, "%s/.local/state", account->pw_dir);
}

/* Without HOME, older versions kept the data in /tmp (paths->former). Uses that directory if the
 * cluster exists only there. */
static void use_former_data_if_present(struct raft_paths *paths)
{
    char former[PATH_MAX];
    char spec[PATH_MAX + 16];
    raft_paths_spec(paths, spec, sizeof spec);

    /* Nothing changes if there is no former directory, or if the cluster exists at the usual place.
     * In /tmp, another user may have made the former directory. */
    if (paths->former[0] == 0 || access(spec, F_OK) == 0 || !is_own_directory(paths->former) ||
        !join_path(former, "%s/%s", paths->former, paths->name)) {
        return;
    }

    snprintf(spec, sizeof spec, "%s/cluster.json", former);
    if (access(spec, F_OK) == 0) {
        snprintf(paths->data, sizeof paths->data, "%s", former);
        paths->is_temporary = true;
    }
}

static bool is_own_directory(const char *path)
{
    struct stat status;
    return stat(path, &status) == 0 && S_ISDIR(status.st_mode) && status.st_uid == geteuid() &&
           access(path, W_OK | X_OK) == 0;
}

/* Creates the directory of all clusters, and in it the directory of one. */
static enum raft_error make_directories(const char *all, const char *one, char *message,
                                        size_t message_bytes)
{
    const char *const wanted[] = {all, one};
    for (size_t i = 0; i < sizeof wanted / sizeof wanted[0]; i++) {
        enum raft_error error = RAFT_NOT_FOUND;
        for (int tries = 0; tries < MAKE_TRIES && error == RAFT_NOT_FOUND; tries++) {
            error = make_with_parents(wanted[i], message, message_bytes);
        }

        if (error == RAFT_NOT_FOUND) { /* The parent exists, but nothing can be created in it. */
            error = RAFT_PERMISSION;
        }

        if (error == RAFT_OK) {
            bool is_shared = i == 0;
            error = secure_directory(wanted[i], is_shared, message, message_bytes);
        }
        if (error != RAFT_OK) {
            return error;
        }
    }
    return RAFT_OK;
}

/* Gives a new directory to the owner of its parent: with sudo, HOME can be that of another user. */
static void give_to_parent_owner(const char *folder)
{
    char parent[PATH_MAX];
    struct stat status;
    snprintf(parent, sizeof parent, "%.*s/", (int)(strrchr(folder, '/') - folder), folder);
    if (geteuid() == 0 && stat(parent, &status) == 0 && status.st_uid != 0) {
        (void)!lchown(folder, status.st_uid, status.st_gid); /* without it the user needs sudo */
    }
}

static enum raft_error make_with_parents(const char *path, char *message, size_t bytes)
{
    struct raft_file_making making = {.mode = 0700, .adjust_parent = give_to_parent_owner};
    if (raft_file_make_folder(path, &making)) {
        return RAFT_OK;
    }

    /* The name exists, but leads nowhere. */
    if (errno == EEXIST) {
        return raft_text_fail(message, bytes, RAFT_IO,
                              "%s is a symbolic link to a directory that does not exist",
                              making.failed);
    }

    return raft_text_fail(
        message, bytes, raft_error_of_errno(errno),
        "cannot create the directory %s: %s (set RAFTCTL_HOME to use a different location)",
        making.failed, strerror(errno));
}

/* Opens a directory. Follows a symbolic link only if this user or root made it: in /tmp another
 * user may have created it first. */
static int open_directory(const char *path, bool *is_link)
{
    struct stat status;
    *is_link = lstat(path, &status) == 0 && S_ISLNK(status.st_mode);
    bool is_trusted = *is_link && (status.st_uid == geteuid() || status.st_uid == 0);
    return open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC | (is_trusted ? 0 : O_NOFOLLOW));
}

static enum raft_error refuse_owner(const char *path, uid_t user, char *message, size_t bytes)
{
    const struct passwd *owner = getpwuid(user);
    return raft_text_fail(message, bytes, RAFT_PERMISSION,
                          "%s belongs to user %u%s%s: run this as that user, or set RAFTCTL_HOME "
                          "to a different directory",
                          path, user, owner != nullptr ? ", " : "",
                          owner != nullptr ? owner->pw_name : "");
}

/* Writes why a directory cannot be used. `cause` is the errno of open_directory(). */
static enum raft_error explain_failed_open(const char *path, int cause, bool is_link, char *message,
                                           size_t bytes)
{
    /* A directory of another user has the mode 0700, so it cannot be opened to read its owner. */
    struct stat status;
    if (cause == EACCES && stat(path, &status) == 0 && status.st_uid != geteuid()) {
        return refuse_owner(path, status.st_uid, message, bytes);
    }

    /* These errors come from O_NOFOLLOW and O_DIRECTORY. */
    if (cause == ELOOP || cause == ENOTDIR) {
        return raft_text_fail(
            message, bytes, RAFT_PERMISSION, "%s cannot be used: %s", path,
            is_link ? "it is a symbolic link that belongs to another user or points to a file"
                    : "it is a file");
    }

    return raft_text_fail(message, bytes, raft_error_of_errno(cause), "%s cannot be used: %s", path,
                          strerror(cause));
}

/* Refuses a directory or link of another user, and removes the permissions of group and others.
 * is_shared: the folder may have other purposes too. Then only the write permissions are removed,
 * and none at all if the path is a link. */
static enum raft_error secure_directory(const char *path, bool is_shared, char *message,
                                        size_t bytes)
{
    /* The checks and the change use one descriptor, so that they apply to the same directory. */
    bool is_link = false;
    struct stat status;
    int fd = open_directory(path, &is_link);
    if (fd < 0 || fstat(fd, &status) != 0) {
        int cause = errno;
        raft_file_close(&fd);
        return explain_failed_open(path, cause, is_link, message, bytes);
    }

    const mode_t forbidden = is_shared ? OTHERS_WRITE : OTHERS_ANY;
    enum raft_error error = RAFT_OK;
    if (status.st_uid != geteuid()) {
        error = refuse_owner(path, status.st_uid, message, bytes);
    } else if (is_link && (status.st_mode & OTHERS_WRITE) != 0) {
        error = raft_text_fail(message, bytes, RAFT_PERMISSION,
                               "%s is a symbolic link to a directory that other users can write to",
                               path);
    } else if ((status.st_mode & forbidden) != 0 &&
               fchmod(fd, status.st_mode & ALLPERMS & ~forbidden) != 0) {
        error = raft_paths_fail("set the mode of", path, message, bytes);
    }

    raft_file_close(&fd);
    return error;
}
