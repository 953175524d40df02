/* SPDX-License-Identifier: MIT
 *
 * raftnode --backup copies a node's log to a file. raftnode --recover starts a new cluster from it.
 *
 * A recovered log has the entries of the copy and one more: a committed configuration in a higher
 * term, in which this node is the only voter and the others join. The cluster gets a new founding
 * id, so it ignores nodes that still have data of the old cluster (node/founding/folders.h).
 */

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <libgen.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/file.h"
#include "base/quote.h"
#include "base/random.h"
#include "base/text.h"
#include "comms/comms.h"
#include "comms/endpoint.h"
#include "copy.h"
#include "log/directory.h"
#include "log/origin.h"
#include "log/unverified.h"
#include "node/founding/folders.h"
#include "parts.h"
#include "server/errors.h"

/* WITH_MESSAGE(copy, error, format, ..) writes copy->message and returns `error`. The message is
 * shown only if that is not RAFT_OK. */
#define WITH_MESSAGE(copy, ...) raft_text_fail((copy)->message, COPY_MESSAGE_BYTES, __VA_ARGS__)

enum { EXIT_NOT_CURRENT = 11 }; /* as raftctl's code for an inconclusive result */

static int finish_job(struct copy *copy, const char *name, enum raft_error error)
{
    copy_close(copy);
    return error == RAFT_OK ? 0 : fail_job(name, error, copy->message);
}

/* Finds a marker file such as state_differs in the data folder. A program that embeds a node has
 * its data in a folder "log", and its markers in the parent folder. */
static bool find_marker(const char *folder, const char *name, char path[PATH_MAX])
{
    (void)snprintf(path, PATH_MAX, "%s", folder);
    bool is_embedded = strcmp(basename(path), "log") == 0;

    (void)snprintf(path, PATH_MAX, "%s/%s", folder, name);
    if (is_embedded && access(path, F_OK) != 0) {
        (void)snprintf(path, PATH_MAX, "%s/../%s", folder, name);
    }

    return access(path, F_OK) == 0;
}

/* Warns if the state in the opened source may be wrong. Fails if it has lost entries. */
static enum raft_error check_source(const struct node_options *options, struct copy *copy)
{
    const char *job = options->backup != nullptr ? "backup" : "recover";
    const char *source = options->backup != nullptr ? options->data : options->recover;
    char path[PATH_MAX];

    if (find_marker(source, "state_differs", path)) {
        (void)fprintf(
            stderr,
            "raftnode: %s: warning: the state of n%u differed from the majority's (see the file "
            "state_differs), so its snapshot may be wrong. If you can, use another node's data\n",
            job, copy->identity.node);
    }

    if (options->accept_loss || copy_check_complete(copy, job) == RAFT_OK) {
        return RAFT_OK;
    }

    raft_text_append(copy->message, sizeof copy->message,
                     ": use another node's data, or discard these entries with --accept-loss");
    return RAFT_CORRUPT;
}

static enum raft_error check_cluster(struct copy *copy, const char *source, const char *spec_file,
                                     const struct raft_spec *spec)
{
    if (copy->identity.cluster == raft_spec_stores(spec)) {
        return RAFT_OK;
    }
    return WITH_MESSAGE(copy, RAFT_FOREIGN,
                        "%s belongs to cluster %016" PRIx64 ", but %s describes cluster %016" PRIx64
                        ": use the cluster.json that the data was created with",
                        copy_name(source), copy->identity.cluster, spec_file,
                        raft_spec_stores(spec));
}

/* --backup needs neither --id nor --spec. If they are given, the data must belong to them. */
static enum raft_error check_identity(const struct node_options *options,
                                      const struct raft_spec *spec, struct copy *copy)
{
    if (options->id != 0 && options->id != copy->identity.node) {
        return WITH_MESSAGE(copy, RAFT_FOREIGN,
                            "%s contains the data of n%u, not of n%u: check --data and --id",
                            options->data, copy->identity.node, options->id);
    }

    return spec != nullptr ? check_cluster(copy, options->data, options->spec, spec) : RAFT_OK;
}

/* Returns the cluster of a backup, or nullptr if that is not known. */
static const struct raft_spec *find_spec(const struct node_options *options)
{
    static struct parts parts; /* large */
    if (options->spec == nullptr) {
        return nullptr;
    }

    if (read_spec(options, &parts) != RAFT_OK) {
        (void)fprintf(stderr, "raftnode: backup: warning: --spec is ignored: %s\n", parts.message);
        return nullptr;
    }
    return &parts.spec;
}

/* Call it before this process opens the store. */
static struct raft_log_description describe(const struct node_options *options,
                                            const struct raft_spec *spec)
{
    struct raft_log_description description = {.made_ns = raft_clock_read(CLOCK_REALTIME)};
    if (spec != nullptr) {
        description.cluster = spec->cluster;
        raft_text_format(description.name, sizeof description.name, "%s", spec->name);
        memcpy(description.app, spec->app, sizeof description.app);
    }

    if (!options->offline) {
        description.written_ns = copy_find_stop_ns(options->data);
    }
    return description;
}

/* The other nodes may have gone on without this one. doubt is that of a running node, or nullptr.
 */
static void warn_if_outdated(const struct node_options *options, const struct copy *copy,
                             uint64_t written_ns, const char *doubt)
{
    char time[40];
    raft_clock_text(written_ns, true, time, sizeof time);
    if (written_ns != 0) {
        (void)fprintf(stderr,
                      "raftnode: backup: warning: no node is running on %s, which was last written "
                      "at %s, so the backup lacks any later writes of the cluster. To copy a "
                      "stopped node on purpose, add --offline\n",
                      options->data, time);
    }

    if (doubt != nullptr) {
        (void)fprintf(stderr,
                      "raftnode: backup: warning: the backup may lack later writes, so back up "
                      "another node too. n%u is unhealthy: %s\n",
                      copy->identity.node, doubt);
    }

    if (copy->config.count > 0 && raft_config_flags(&copy->config, copy->identity.node) == 0) {
        (void)fprintf(stderr,
                      "raftnode: backup: warning: n%u is not a member of the cluster in its own "
                      "log, so the backup may lack later writes. Back up another node\n",
                      copy->identity.node);
    }
}

/* Is the file inside a node's store? A backup there could replace a file of the log. */
static bool is_in_store(const char *file)
{
    char folder[PATH_MAX];
    char lock[PATH_MAX + 16];
    char origin[PATH_MAX + 16]; /* A recovered store has no lock before its first start. */
    (void)snprintf(folder, sizeof folder, "%s", file);
    const char *parent = dirname(folder);

    (void)snprintf(lock, sizeof lock, "%s/owner.lock", parent);
    (void)snprintf(origin, sizeof origin, "%s/" RAFT_ORIGIN_FIRST, parent);
    return access(lock, F_OK) == 0 || access(origin, F_OK) == 0;
}

static enum raft_error open_data(const struct node_options *options, const struct raft_spec *spec,
                                 struct copy *copy)
{
    enum raft_error error = copy_open_folder(copy, options->data);
    if (error == RAFT_OK) {
        error = check_identity(options, spec, copy);
    }
    if (error == RAFT_OK) {
        error = check_source(options, copy);
    }
    return error;
}

/* A backup to a stream is assembled in TMPDIR or, if that fails, in the data directory. Only trying
 * shows whether TMPDIR is large enough, because it may have a quota or other users. */
static enum raft_error copy_to_scratch(const struct node_options *options,
                                       const struct raft_spec *spec, struct copy *copy)
{
    const char *scratch = getenv("TMPDIR");
    if (scratch != nullptr && scratch[0] != '\0') {
        enum raft_error error = copy_log(copy, scratch);
        if (error == RAFT_OK || error == RAFT_CORRUPT) {
            return error;
        }

        (void)fprintf(stderr, "raftnode: backup: warning: %s; using the data directory instead\n",
                      copy->message);
        copy_close(copy);
        error = open_data(options, spec, copy);
        if (error != RAFT_OK) {
            return error;
        }
    }

    enum raft_error error = copy_log(copy, options->data);
    if (error == RAFT_FULL) {
        raft_text_append(copy->message, sizeof copy->message,
                         "; set TMPDIR to a directory with more space");
    }
    return error;
}

static void find_unverified(const char *directory, struct copy *copy, struct raft_unverified *found)
{
    raft_unverified_find(directory, copy->state.snapshot.index, found);
    if (found->newest > copy->doubts.unverified) {
        copy->doubts.unverified = found->newest;
        raft_text_format(copy->doubts.directory, sizeof copy->doubts.directory, "%s", directory);
    }
}

/* An embedded node has these files beside its store, or in the parent of "log". The snapshot may
 * also have come from another node, whose directory is next to this one in a local cluster. */
static void warn_if_unverified(const char *data, struct copy *copy)
{
    static struct raft_unverified found; /* large */
    find_unverified(data, copy, &found);

    char parent[PATH_MAX];
    if (realpath(data, parent) == nullptr) {
        return;
    }

    bool is_log = strcmp(basename(parent), "log") == 0;
    const char *above = dirname(parent);
    if (is_log) {
        find_unverified(above, copy, &found);
    }

    DIR *names = opendir(above);
    for (const char *name; (name = raft_file_next(&names)) != nullptr;) {
        char sibling[PATH_MAX];
        raft_text_format(sibling, sizeof sibling, "%s/%s", above, name);
        if (name[0] == 'n' && raft_text_node(name) != 0) {
            find_unverified(sibling, copy, &found);
        }
    }

    if (found.needed != 0) {
        (void)fprintf(
            stderr,
            "raftnode: backup: warning: the backup may lack data, because the state from the "
            "snapshot of entry %" PRIu64
            " was not verified. That snapshot is saved as %s; delete it if no data is missing\n",
            found.needed, found.path);
    }
}

static bool is_pipe(const char *file)
{
    struct stat status;
    return stat(file, &status) == 0 && S_ISFIFO(status.st_mode);
}

static enum raft_error check_target(const struct node_options *options, struct copy *copy)
{
    const char *file = options->backup;
    struct stat status;
    bool is_stdout = strcmp(file, "-") == 0;
    bool is_special = !is_stdout && lstat(file, &status) == 0 && !S_ISREG(status.st_mode);
    if ((is_special && !is_pipe(file)) || (is_stdout && isatty(STDOUT_FILENO))) {
        return WITH_MESSAGE(copy, RAFT_INVALID,
                            "%s is %s; specify a file, or use - and redirect the output", file,
                            is_stdout ? "a terminal" : "not a regular file");
    }

    if (!is_stdout && is_in_store(file)) {
        return WITH_MESSAGE(copy, RAFT_INVALID,
                            "%s is in the data directory of a node; choose another location", file);
    }

    if (!is_stdout && !is_special && is_foreign_file(file)) {
        return WITH_MESSAGE(
            copy, RAFT_INVALID,
            "%s exists and is not a readable backup; choose another name, or delete the file",
            file);
    }
    return RAFT_OK;
}

static enum raft_error send_backup(struct copy *copy, const char *file)
{
    int fd = strcmp(file, "-") == 0 ? dup(STDOUT_FILENO) : open(file, O_WRONLY | O_CLOEXEC);
    enum raft_error error = fd >= 0 ? copy_send(copy, fd) : copy_fail(copy, "write to", file);
    raft_file_close(&fd);
    return error;
}

static enum raft_error write_description(struct copy *copy,
                                         const struct raft_log_description *description)
{
    enum raft_error error = raft_log_describe(copy->to, description);
    if (error == RAFT_OK && copy->doubts.is_unhealthy) {
        error = raft_log_mark(copy->to, RAFT_LOG_UNHEALTHY);
    }
    if (error == RAFT_OK && copy->doubts.is_offline) {
        error = raft_log_mark(copy->to, RAFT_LOG_OFFLINE);
    }
    return WITH_MESSAGE(copy, error, "cannot write the backup: %s", raft_error_text(error));
}

static int back_up(const struct node_options *options)
{
    static struct copy copy;
    const char *file = options->backup;
    enum raft_error error = check_target(options, &copy);
    if (error != RAFT_OK) {
        return finish_job(&copy, "backup", error);
    }

    const struct raft_spec *spec = find_spec(options);
    const struct raft_log_description description = describe(options, spec);
    bool is_stream = strcmp(file, "-") == 0 || is_pipe(file);
    char path[PATH_MAX];
    (void)snprintf(path, sizeof path, "%s", file);

    /* A node that is cut off, or was removed, still runs on data that gets older. It is asked
     * first, so that the copy has everything that it confirms. */
    bool is_stopped = description.written_ns != 0;
    const char *doubt = options->offline || is_stopped ? nullptr : await_current(options->data);

    error = open_data(options, spec, &copy);
    if (error == RAFT_OK) {
        error = is_stream ? copy_to_scratch(options, spec, &copy) : copy_log(&copy, dirname(path));
    }
    if (error == RAFT_OK) {
        copy.doubts.is_unhealthy = is_stopped || doubt != nullptr;
        copy.doubts.is_offline = options->offline;
        warn_if_unverified(options->data, &copy);
        error = write_description(&copy, &description);
    }
    if (error == RAFT_OK) {
        error = is_stream ? send_backup(&copy, file)
                          : copy_save(&copy, file, nullptr, (uid_t)-1, (gid_t)-1);
    }

    if (error == RAFT_OK) {
        warn_if_outdated(options, &copy, description.written_ns, doubt);
        (void)fprintf(is_stream ? stderr : stdout, "backup of n%u up to entry %" PRIu64 "\n",
                      copy.identity.node, copy.state.last);
    }

    int code = finish_job(&copy, "backup", error);
    return code == 0 && copy.doubts.is_unhealthy ? EXIT_NOT_CURRENT : code;
}

/* Finds the owner for data that root creates: the first owner other than root of the folder, its
 * parent, or the cluster's file. -1 = the owner is not changed. */
static void find_owner(const struct node_options *options, uid_t *owner, gid_t *group)
{
    char parent[PATH_MAX];
    struct stat status;
    (void)snprintf(parent, sizeof parent, "%s", options->data);
    const char *const paths[] = {options->data, dirname(parent), options->spec, nullptr};

    *owner = (uid_t)-1;
    *group = (gid_t)-1;
    for (const char *const *path = paths; geteuid() == 0 && *path != nullptr; path++) {
        if (stat(*path, &status) == 0 && status.st_uid != 0) {
            *owner = status.st_uid;
            *group = status.st_gid;
            return;
        }
    }
}

/* Fails if the data folder has entries. A node that was started empty has a log without entries,
 * which may be replaced. */
static enum raft_error check_empty(struct copy *copy, const char *data)
{
    enum raft_error error = copy_open_folder(copy, data);
    copy_close(copy);

    /* A damaged log, or that of another node or cluster, is data too, and must not be replaced. */
    bool has_data = error == RAFT_OK || error == RAFT_CORRUPT || error == RAFT_FOREIGN;
    if (has_data) {
        return WITH_MESSAGE(copy, RAFT_INVALID,
                            "%s already contains data: stop its node, and move the directory away",
                            data);
    }

    return error == RAFT_NOT_FOUND ? RAFT_OK : error;
}

/* Creates the data folder and LMDB's lock file for their owner. If root created the lock file
 * later, the node could not open it. */
static enum raft_error make_data_folder(struct copy *copy, const char *data, uid_t owner,
                                        gid_t group)
{
    char path[PATH_MAX];

    mode_t mask = umask(0); /* The owner needs access to the parents, whatever the umask is. */
    raft_file_make_parents(data, 0755);
    (void)umask(mask);

    (void)snprintf(path, sizeof path, "%s/lock.mdb", data);
    int fd = mkdir(data, 0700) == 0 || errno == EEXIST
                 ? open(path, O_RDONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600)
                 : -1;
    bool is_owned = fd >= 0 && fchown(fd, owner, group) == 0 && chown(data, owner, group) == 0;
    bool is_made = is_owned || (fd >= 0 && errno == EPERM); /* chown may be forbidden */
    enum raft_error error = is_made ? RAFT_OK : copy_fail(copy, "write in", data);
    (void)close(fd); /* Nothing was written. */

    (void)snprintf(path, sizeof path, "%s/..", data);
    return is_made ? WITH_MESSAGE(copy, raft_directory_sync(path), "cannot sync %s", path) : error;
}

/* Keeps the node from founding an empty cluster if this process fails or is killed. The mark goes
 * when copy_save() completes the store. */
static enum raft_error mark_unfinished(struct copy *copy, const char *data)
{
    char mark[PATH_MAX];
    (void)snprintf(mark, sizeof mark, "%s/" RAFT_DIRECTORY_RECOVERING, data);
    int fd = open(mark, O_RDONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (fd < 0) {
        return errno == EEXIST ? RAFT_OK : copy_fail(copy, "write in", data);
    }

    (void)close(fd); /* Nothing was written. */
    return WITH_MESSAGE(copy, raft_directory_sync(data), "cannot sync %s", data);
}

static void offer_other_cluster(const struct node_options *options, struct copy *copy)
{
    raft_text_append(copy->message, sizeof copy->message,
                     ". To give the data to this cluster instead, run: raftnode --spec %s --id %u "
                     "--data %s --recover %s --other-cluster%s",
                     raft_quote_word(options->spec).text, options->id,
                     raft_quote_word(options->data).text, raft_quote_word(options->recover).text,
                     options->accept_loss ? " --accept-loss" : "");
}

/* Checks that the cluster of --spec may have the source, and gives the copy that cluster's id. */
static enum raft_error claim_source(const struct node_options *options,
                                    const struct raft_spec *spec, struct copy *copy)
{
    const char *app = copy->description.app;
    if (app[0] != '\0' && strcmp(app, spec->app) != 0) {
        return WITH_MESSAGE(copy, RAFT_FOREIGN,
                            "%s contains data of the app %s, but %s describes a cluster with the "
                            "app %s: recover it for a cluster with the app %s",
                            copy_name(options->recover), app, options->spec, spec->app, app);
    }

    if (options->other_cluster) {
        copy->identity.cluster = raft_spec_stores(spec);
    }

    enum raft_error error = check_cluster(copy, options->recover, options->spec, spec);
    if (error != RAFT_OK) {
        offer_other_cluster(options, copy);
    }
    return error;
}

static enum raft_error open_source(const struct node_options *options, const struct raft_spec *spec,
                                   struct copy *copy)
{
    struct stat status;
    const char *source = options->recover;
    bool is_folder =
        strcmp(source, "-") != 0 && stat(source, &status) == 0 && S_ISDIR(status.st_mode);
    enum raft_error error =
        is_folder ? copy_open_folder(copy, source) : copy_open_file(copy, source, options->data);

    if (error == RAFT_OK && options->spec != nullptr) {
        error = claim_source(options, spec, copy);
    }
    if (error != RAFT_OK) {
        return error;
    }

    if (copy->identity.records != 0) {
        return WITH_MESSAGE(copy, RAFT_INVALID,
                            "%s was written with a log_serializer, which raftnode does not support",
                            source);
    }

    return check_source(options, copy);
}

/* Replaces the members of the copy by those of the cluster's file. */
static void use_members_of_file(struct copy *copy, const struct raft_spec *spec)
{
    copy->config.count = 0;
    copy->places_count = spec->nodes_count;
    for (uint32_t i = 0; i < spec->nodes_count; i++) {
        const struct raft_spec_node *node = &spec->nodes[i];
        uint32_t kind = node->member == RAFT_SPEC_LEARNER ? RAFT_MEMBER_LEARNER : RAFT_MEMBER_VOTER;
        uint32_t flags = node->member == RAFT_SPEC_GONE ? 0 : kind; /* 0 = no member */
        copy->places[i] = (struct raft_member_place){
            .id = node->id, .endpoint = node->endpoint, .http = node->http};
        (void)raft_config_set(&copy->config, node->id, flags); /* All nodes fit. */
    }

    (void)raft_config_set(&copy->config, copy->identity.node, RAFT_MEMBER_VOTER);
}

/* Appends the configuration of the new cluster. The other nodes stay members, so the leader
 * contacts them and they do not found a second cluster. */
static enum raft_error append_new_config(struct copy *copy)
{
    static uint8_t payload[RAFT_CONFIG_PAYLOAD_MAX];
    const struct raft_member_places places = {copy->places, copy->places_count};
    const struct raft_voter_folders voter_folders = {
        .founding = copy->label.founding,
        .count = 1,
        .voters = {{copy->identity.node, copy->label.folder}}};

    struct raft_config config = copy->config;
    if (config.count > 0 && raft_config_flags(&config, copy->identity.node) == 0) {
        return WITH_MESSAGE(
            copy, RAFT_INVALID,
            "n%u is not a member in this copy; pass the --id of a member, such as %u",
            copy->identity.node, config.members[0].id);
    }

    /* This node becomes the only voter, so it can elect itself. Learners stay learners, and the
     * other members join again. */
    for (uint32_t i = 0; i < config.count; i++) {
        if (config.members[i].flags != RAFT_MEMBER_LEARNER) {
            config.members[i].flags = RAFT_MEMBER_LEARNER | RAFT_MEMBER_JOINING;
        }
    }
    (void)raft_config_set(&config, copy->identity.node, RAFT_MEMBER_VOTER);

    size_t bytes = raft_config_encode(&config, payload);
    bytes += raft_metadata_write(&config, (struct raft_span){nullptr, 0}, &places, &voter_folders,
                                 payload + bytes);
    const struct raft_entry entry = {.index = copy->state.last + 1,
                                     .term = copy->state.term + 1,
                                     .type = RAFT_ENTRY_CONFIG,
                                     .bytes = (uint32_t)bytes,
                                     .data = payload};

    const struct raft_log_write write = {
        .term = entry.term, .commit = entry.index, .entries = &entry, .count = 1};
    enum raft_error error = raft_log_write(copy->to, &write, 1);
    return WITH_MESSAGE(copy, error, "cannot write the new members: %s", raft_error_text(error));
}

/* Prints the addresses of the members, so that an outdated cluster.json or backup is noticed. */
static void print_members(const struct copy *copy)
{
    for (uint32_t i = 0; i < copy->config.count; i++) {
        raft_id id = copy->config.members[i].id;
        char endpoint[80] = "the address that the program gives";
        for (uint32_t k = 0; k < copy->places_count; k++) {
            if (copy->places[k].id == id && copy->places[k].endpoint.port != 0) {
                raft_endpoint_text(&copy->places[k].endpoint, endpoint, sizeof endpoint);
            }
        }

        (void)printf("n%u is expected at %s\n", id, endpoint);
    }

    if (copy->config.count == 0) {
        (void)printf("The copy names no members: add each other node before you start it\n");
    }
}

/* Copies the source into a new store with this node's id, appends the members of the new cluster,
 * and only then puts the store into the data folder. After an error the later steps are skipped. */
static int recover(struct node_options *options)
{
    static struct parts parts; /* large */
    static struct copy copy;
    char file[PATH_MAX];
    uid_t owner;
    gid_t group;

    (void)snprintf(file, sizeof file, "%s", options->data);
    if (options->spec == nullptr && strcmp(basename(file), "log") != 0) {
        return finish_job(
            &copy, "recover",
            WITH_MESSAGE(&copy, RAFT_INVALID,
                         "an embedded node keeps its log in the subdirectory \"log\": pass --data "
                         "%s/log, or pass --spec if the data is for raftnode",
                         options->data));
    }

    find_owner(options, &owner, &group);
    enum raft_error error = check_empty(&copy, options->data);
    if (error == RAFT_OK) {
        error = make_data_folder(&copy, options->data, owner, group);
    }
    if (error == RAFT_OK) {
        error = mark_unfinished(&copy, options->data);
    }
    if (error == RAFT_OK && options->spec != nullptr) {
        error = WITH_MESSAGE(&copy, open_table(options, &parts), "%s", parts.message);
        close_parts(&parts); /* Only parts.spec is needed, which stays valid. */
    }
    if (error == RAFT_OK) {
        error = open_source(options, &parts.spec, &copy);
    }

    raft_id source = copy.identity.node;
    raft_index last = copy.state.last;
    copy.identity.node = options->id;
    copy.label.founding = raft_founding_make(raft_random_system(), 1); /* a new founding id */
    copy.label.folder = raft_folder_of_recovery(copy.label.founding);

    if (error == RAFT_OK) {
        error = copy_log(&copy, options->data);
    }
    if (options->spec != nullptr) {
        use_members_of_file(&copy, &parts.spec);
    } else {
        copy.places_count = 0; /* The original cluster may still run at the stored addresses. */
    }
    if (error == RAFT_OK) {
        error = append_new_config(&copy);
    }

    if (error == RAFT_OK) { /* Checks again: a running node may have stored entries meanwhile. */
        static struct copy present;
        error = check_empty(&present, options->data);
        memcpy(copy.message, present.message, sizeof copy.message);
    }

    /* The markers of the former log would apply to the new one. */
    while (error == RAFT_OK && (find_marker(options->data, "state_differs", file) ||
                                find_marker(options->data, "data_lost", file))) {
        error = unlink(file) == 0 ? RAFT_OK : copy_fail(&copy, "delete", file);
    }

    (void)snprintf(file, sizeof file, "%s/data.mdb", options->data);
    if (error == RAFT_OK) {
        error = copy_save(&copy, file, options->data, owner, group);
    }

    if (error == RAFT_OK) {
        (void)printf("%s has the data of n%u up to entry %" PRIu64
                     ". Start n%u first, and then the other nodes without data\n",
                     options->data, source, last, options->id);
        print_members(&copy);
    }

    return finish_job(&copy, "recover", error);
}

int copy_data(struct node_options *options)
{
    (void)signal(SIGXFSZ, SIG_IGN); /* The write then fails with EFBIG. */
    return options->backup != nullptr ? back_up(options) : recover(options);
}
