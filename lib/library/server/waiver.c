/* SPDX-License-Identifier: MIT */
/* Remembers a snapshot whose restore is not verified, warns of it, and backs it up. */
#include "server/waiver.h"

#include <errno.h>
#include <inttypes.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/quote.h"
#include "base/text.h"
#include "log/unverified.h"
#include "node/digest.h"
#include "server/internal.h"
#include "server/side_files.h"
#include "server/snapshot_failures.h"
#include "shm/node_notes.h"

#define BACKUP_NAME "unverified-%" PRIu64 ".backup"

enum { NAME_BYTES = 64, WHY_BYTES = 256, RETRY_MS = 10000 };

static const char waiver_file[] = "digest_waived";
static const char shrunk_file[] = "state_shrunk";
static const char accept_file[] = "accept_empty";

static void update_warning(struct raft_server *server);

/* Writes the absolute path of a file in the node's directory, and returns whether it exists. */
static bool find_file(const struct raft_server *server, const char *name, char path[PATH_MAX])
{
    struct stat status;
    char given[PATH_MAX] = "";
    (void)raft_side_file_path(server->errors, name, given); /* Any use of "" fails. */

    raft_errors_make_absolute(given, path);
    return stat(path, &status) == 0 && S_ISREG(status.st_mode);
}

static bool find_backup(const struct raft_server *server, raft_index index, char path[PATH_MAX])
{
    char name[NAME_BYTES];
    raft_text_format(name, sizeof name, BACKUP_NAME, index);
    return find_file(server, name, path);
}

/* The former process may have been killed during the backup. */
static void remove_part(const struct raft_server *server, raft_index index)
{
    char name[NAME_BYTES];
    raft_text_format(name, sizeof name, BACKUP_NAME RAFT_LOG_BACKUP_PART, index);
    raft_side_file_remove(server->errors, name);
}

/* Returns false if the server has no directory. */
static bool find_directory(const struct raft_server *server, char directory[PATH_MAX])
{
    return raft_side_file_path(server->errors, ".", directory);
}

static void list_backup(const struct raft_server *server, raft_index index, uint64_t lost_bytes)
{
    char path[PATH_MAX];
    if (!find_directory(server, path)) {
        return;
    }

    struct raft_retention retention;
    raft_unverified_retention(path, &retention);
    if (!raft_retention_add(&retention, index, lost_bytes)) {
        raft_errors_say(server->errors, RAFT_LINE_ERROR,
                        "cannot write %s: %s. The next backup may stay until you delete it",
                        retention.list, strerror(errno));
    }
}

/* Lists the backup before it is written, so that it counts even if the process is killed right
 * after that. A file that exists already is either listed, or must never be deleted. */
static void list_future_backup(const struct raft_server *server, raft_index index,
                               uint64_t lost_bytes)
{
    char path[PATH_MAX];
    if (!find_backup(server, index, path)) {
        list_backup(server, index, lost_bytes);
    }
}

/* A process may have ended between a backup and the snapshot that follows it. That file lacks the
 * later entries, and is ranked by the loss of that start. */
static bool is_backup_outdated(const struct raft_server *server, raft_index index,
                               uint64_t lost_bytes)
{
    char directory[PATH_MAX];
    if (!find_directory(server, directory)) {
        return false;
    }

    struct raft_retention retention;
    raft_unverified_retention(directory, &retention);
    return raft_retention_has_smaller_loss(&retention, index, lost_bytes);
}

static void prune_backups(const struct raft_server *server)
{
    char directory[PATH_MAX];
    if (find_directory(server, directory)) {
        struct raft_retention retention;
        raft_unverified_retention(directory, &retention);
        raft_retention_prune(&retention);
    }
}

/* Frees the backup. A complete one is listed again, because it may have replaced an older file. */
static void conclude_backup(struct raft_server *server)
{
    struct raft_server_waiver *waiver = &server->waiver;
    if (raft_log_backup_result(waiver->backup) == RAFT_OK) {
        list_backup(server, waiver->backup_index, waiver->lost_bytes);
    }

    raft_log_backup_free(&waiver->backup);
    prune_backups(server);
}

/* A state that could not be measured may have lost everything. */
static uint64_t count_lost_bytes(const struct raft_shrinkage *shrinkage)
{
    return shrinkage->stored_bytes - (shrinkage->has_failed ? 0 : shrinkage->restored_bytes);
}

bool raft_waiver_is_unverified(const struct raft_server *server)
{
    char directory[PATH_MAX];
    struct raft_unverified found = {.needed = 0};
    if (find_directory(server, directory)) {
        raft_unverified_find(directory, RAFT_INDEX_MAX, &found);
    }

    return server->waiver.warned != 0 || found.needed != 0;
}

void raft_waiver_recall(struct raft_server *server)
{
    struct raft_server_waiver *waiver = &server->waiver;
    char path[PATH_MAX];
    waiver->index = raft_side_file_read(server->errors, waiver_file);
    waiver->shrunk = raft_side_file_read(server->errors, shrunk_file);
    waiver->accepts_empty = find_file(server, accept_file, path);

    raft_node_digest_recall_waived(server->node, waiver->index);
    raft_node_guard_restores(server->node, waiver->shrunk);
    raft_node_accept_empty(server->node, waiver->accepts_empty);

    remove_part(server, waiver->index);
    remove_part(server, waiver->shrunk);
    prune_backups(server);
    raft_shm_warning_write(server->options.shm, server->options.slot, RAFT_SHM_UNVERIFIED, "");
}

/* An abandoned backup begins anew after the next start, with a longer log. A node that restarts
 * often would therefore never compact that log. */
void raft_waiver_await_backup(struct raft_server *server)
{
    if (server->waiver.backup == nullptr) {
        return;
    }

    /* A node that has failed keeps its data as it is. */
    if (!server->has_failed && raft_node_digest_mismatch(server->node).index == 0) {
        raft_server_log_drain(server->log_thread);
    }
}

void raft_waiver_finish(struct raft_server *server)
{
    /* The log's thread may have completed the backup, although the node has not heard of that. */
    if (server->waiver.backup != nullptr) {
        conclude_backup(server);
    }
}

static void store_index(const struct raft_server *server, const char *file, raft_index *stored,
                        raft_index index)
{
    if (index == *stored) {
        return;
    }

    *stored = index;
    if (index != 0) {
        raft_side_file_write(server->errors, file, index, "");
    } else {
        raft_side_file_remove(server->errors, file);
    }
}

/* A node that has ended because of a leader's snapshot gets that snapshot only after its start. So
 * the permission lasts until the node has a newer snapshot that is verified. */
static void expire_acceptance(struct raft_server *server)
{
    struct raft_server_waiver *waiver = &server->waiver;
    struct raft_node_status status;
    raft_node_status(server->node, &status);
    if (!waiver->is_started) {
        waiver->is_started = true;
        waiver->accepted = status.core.snapshot.index;
    }

    if (status.core.snapshot.index != waiver->accepted && waiver->index == 0) {
        waiver->accepts_empty = false;
        raft_node_accept_empty(server->node, false);
        raft_side_file_remove(server->errors, accept_file);
    }
}

void raft_waiver_store(struct raft_server *server)
{
    struct raft_server_waiver *waiver = &server->waiver;
    if (!server->has_callbacks) {
        return;
    }

    store_index(server, waiver_file, &waiver->index, raft_node_digest_waived(server->node));
    store_index(server, shrunk_file, &waiver->shrunk, raft_node_shrinkage(server->node).index);
    if (raft_node_digest_mismatch(server->node).index != 0) {
        return;
    }

    update_warning(server);
    if (waiver->accepts_empty) {
        expire_acceptance(server);
    }
}

static void explain_shrinkage(const struct raft_shrinkage *shrinkage, char why[WHY_BYTES])
{
    static const char advice[] =
        "That is normal after records expire or the format changes. Otherwise, go back to a "
        "version of the program that worked";
    if (shrinkage->has_failed) {
        raft_text_format(why, WHY_BYTES, "a new snapshot of it has failed");
    } else if (shrinkage->stored_bytes == 0) {
        raft_text_format(why, WHY_BYTES, "it was much smaller after restore. %s", advice);
    } else {
        raft_text_format(why, WHY_BYTES,
                         "it has shrunk from %" PRIu64 " to %" PRIu64 " bytes in restore. %s",
                         shrinkage->stored_bytes, shrinkage->restored_bytes, advice);
    }
}

static const char *explain_waiver(uint64_t digest)
{
    if (digest != 0) {
        return "digest has changed since a version in which it returned 0";
    }
    return "digest returns 0. If you have not turned it off, restore may have loaded nothing: go "
           "back to the previous version of the program";
}

/* A shrinkage says more than a waiver, so it takes the place of that warning. */
static void update_warning(struct raft_server *server)
{
    struct raft_server_waiver *waiver = &server->waiver;
    const struct raft_shrinkage shrinkage = raft_node_shrinkage(server->node);
    bool has_shrunk = shrinkage.index != 0;
    uint64_t digest = 0;

    raft_index index = shrinkage.index;
    if (!has_shrunk && raft_node_digest_unverified(server->node, &digest)) {
        index = waiver->index;
    }

    if (index == waiver->warned && has_shrunk == waiver->has_warned_of_size) {
        return;
    }

    waiver->warned = index;
    waiver->has_warned_of_size = has_shrunk;

    /* The next process may write the backup without measuring the state again. */
    if (has_shrunk) {
        list_future_backup(server, index, count_lost_bytes(&shrinkage));
    }

    struct raft_shm_sentence warning = {""};
    if (index != 0) {
        char why[WHY_BYTES];
        explain_shrinkage(&shrinkage, why);
        raft_text_format(warning.text, sizeof warning.text,
                         "the state from the snapshot of entry %" PRIu64
                         " is not verified, because %s",
                         index, has_shrunk ? why : explain_waiver(digest));
        raft_errors_say(server->errors, RAFT_LINE_NOTICE, "warning: %s", warning.text);
    }

    raft_shm_warning_write(server->options.shm, server->options.slot, RAFT_SHM_UNVERIFIED,
                           warning.text);
}

/* Programs commonly give raftctl_open 256 bytes for this message, and a path must not be cut. */
void raft_waiver_describe_empty(const struct raft_server *server, raft_index index, char *message,
                                size_t message_bytes)
{
    char path[PATH_MAX];
    if (find_backup(server, index, path)) {
        raft_errors_say(server->errors, RAFT_LINE_NOTICE,
                        "the snapshot of entry %" PRIu64 " and its log are saved as %s", index,
                        path);
    }

    raft_text_format(message, message_bytes,
                     "restore loaded nothing from the intact snapshot of entry %" PRIu64
                     ", or left the digest 0. Fix it, or run the previous version. To start "
                     "anyway, ",
                     index);

    (void)find_file(server, accept_file, path); /* It does not exist. */
    const struct raft_quoted quoted = raft_quote_word(path);
    size_t bytes = strlen(message) + sizeof "run: touch " + strlen(quoted.text);
    if (bytes < MIN(message_bytes, RAFT_SHM_FAILURE)) {
        raft_text_append(message, message_bytes, "run: touch %s", quoted.text);
    } else {
        raft_text_append(message, message_bytes, "create the file %s in the node's directory",
                         accept_file);
    }
}

static struct raft_log_description describe_backup(const struct raft_server *server)
{
    struct raft_log_description description = {.made_ns = raft_clock_read(CLOCK_REALTIME),
                                               .app = "embedded"};
    struct raft_shm_cluster cluster;
    if (raft_shm_cluster_read(server->options.shm, &cluster)) {
        raft_text_format(description.name, sizeof description.name, "%s", cluster.name);
    }
    return description;
}

struct raft_log_backup *raft_waiver_begin_backup(void *context)
{
    struct raft_server *server = context;
    struct raft_server_waiver *waiver = &server->waiver;
    if (!server->has_callbacks || !raft_node_digest_needs_backup(server->node)) {
        return nullptr;
    }

    /* A leader repeats its offer with each heartbeat. The failed backup refuses these at once. */
    if (raft_clock_ms() < waiver->retry_ms) {
        return waiver->backup;
    }

    struct raft_node_status status;
    raft_node_status(server->node, &status);
    if (status.core.snapshot.index == 0) {
        return nullptr;
    }

    /* Acknowledged entries may lie beyond the commit index, which lags after a restart. */
    const struct raft_log_state state = {.term = status.core.term,
                                         .commit = status.core.commit,
                                         .last = status.core.last,
                                         .snapshot = status.core.snapshot};

    char path[PATH_MAX];
    raft_log_backup_free(&waiver->backup);
    const struct raft_shrinkage shrinkage = raft_node_shrinkage(server->node);
    waiver->lost_bytes = count_lost_bytes(&shrinkage);
    if (find_backup(server, state.snapshot.index, path) &&
        !is_backup_outdated(server, state.snapshot.index, waiver->lost_bytes)) {
        return nullptr;
    }

    list_future_backup(server, state.snapshot.index, waiver->lost_bytes);

    const struct raft_log_description description = describe_backup(server);
    waiver->backup = raft_log_backup_create(server->options.log, &state, &description, path);
    waiver->backup_index = state.snapshot.index;
    waiver->retry_ms = 0;
    return waiver->backup;
}

void raft_waiver_end_backup(struct raft_server *server)
{
    struct raft_server_waiver *waiver = &server->waiver;
    if (waiver->backup == nullptr || waiver->retry_ms != 0) {
        return;
    }

    char path[PATH_MAX];
    (void)find_backup(server, waiver->backup_index, path);
    enum raft_error error = raft_log_backup_result(waiver->backup);

    /* The log's thread has gone on without a backup, because there is nothing intact to save. */
    if (error == RAFT_CORRUPT) {
        raft_errors_say(server->errors, RAFT_LINE_ERROR,
                        "cannot save %s, because the stored data is damaged: check the disk", path);
        raft_log_backup_free(&waiver->backup);
        return;
    }

    /* A full disk has interrupted the backup. */
    if (error == RAFT_BUSY) {
        raft_log_backup_free(&waiver->backup);
        return;
    }

    if (error != RAFT_OK) {
        raft_errors_say(server->errors, RAFT_LINE_ERROR,
                        "cannot save the unverified snapshot as %s: %s. The node keeps that "
                        "snapshot and its log, and tries again later",
                        path, raft_error_text(error));
        waiver->retry_ms = raft_clock_ms() + RETRY_MS;
        raft_snapshot_failures_add(server, "the unverified snapshot cannot be saved first");
        return;
    }

    raft_errors_say(
        server->errors, RAFT_LINE_NOTICE,
        "saved the unverified snapshot and its log as %s. If data is missing, copy that "
        "file now, because later starts may replace it",
        path);
    conclude_backup(server);
}
