/* SPDX-License-Identifier: MIT */
/* Stores the waiver of a digest, warns of it, and backs up its snapshot. */
#include "server/waiver.h"

#include <inttypes.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/text.h"
#include "node/digest.h"
#include "server/internal.h"
#include "server/side_files.h"

#define BACKUP_NAME "unverified-%" PRIu64 ".backup"

enum { NAME_BYTES = 64, RETRY_MS = 10000 };

static const char waiver_file[] = "digest_waived";

static void warn_once(struct raft_server *server);

void raft_waiver_recall(struct raft_server *server)
{
    server->waiver.index = raft_side_file_read(server->errors, waiver_file);
    raft_node_digest_recall_waived(server->node, server->waiver.index);

    /* The former process may have been killed during the backup. */
    char name[NAME_BYTES];
    raft_text_format(name, sizeof name, BACKUP_NAME RAFT_LOG_BACKUP_PART, server->waiver.index);
    raft_side_file_remove(server->errors, name);
}

void raft_waiver_store(struct raft_server *server)
{
    raft_index index = server->has_callbacks ? raft_node_digest_waived(server->node) : 0;
    if (index != server->waiver.index) {
        server->waiver.index = index;
        if (index != 0) {
            raft_side_file_write(server->errors, waiver_file, index, "");
        } else {
            raft_side_file_remove(server->errors, waiver_file);
        }
    }

    if (index != 0) {
        warn_once(server);
    }
}

static void warn_once(struct raft_server *server)
{
    struct raft_server_waiver *waiver = &server->waiver;
    uint64_t digest = 0;
    if (waiver->warned == waiver->index || !raft_node_digest_unverified(server->node, &digest)) {
        return;
    }

    const char *why = "digest has changed since a version in which it returned 0";
    if (digest == 0) {
        why =
            "digest returns 0. If you have not turned it off, restore may have loaded nothing: go "
            "back to the previous version of the program";
    }

    waiver->warned = waiver->index;
    raft_errors_say(server->errors, RAFT_LINE_NOTICE,
                    "warning: the state from the snapshot of entry %" PRIu64
                    " is not verified, because %s",
                    waiver->index, why);
}

bool raft_waiver_find_backup(const struct raft_server *server, raft_index index,
                             char path[PATH_MAX])
{
    char name[NAME_BYTES];
    char given[PATH_MAX] = "";
    raft_text_format(name, sizeof name, BACKUP_NAME, index);
    (void)raft_side_file_path(server->errors, name, given); /* A backup to "" fails. */

    raft_errors_make_absolute(given, path);
    return access(path, F_OK) == 0;
}

struct raft_log_backup *raft_waiver_begin_backup(void *context)
{
    struct raft_server *server = context;
    struct raft_server_waiver *waiver = &server->waiver;
    if (!server->has_callbacks || !raft_node_digest_needs_backup(server->node)) {
        return NULL;
    }

    /* A leader repeats its offer with each heartbeat. The failed backup refuses these at once. */
    if (raft_clock_ms() < waiver->retry_ms) {
        return waiver->backup;
    }

    struct raft_node_status status;
    raft_node_status(server->node, &status);
    if (status.core.snapshot.index == 0) {
        return NULL;
    }

    /* Acknowledged entries may lie beyond the commit index, which lags after a restart. */
    const struct raft_log_state state = {.term = status.core.term,
                                         .commit = status.core.commit,
                                         .last = status.core.last,
                                         .snapshot = status.core.snapshot};

    /* An earlier backup of this snapshot is replaced by one with all of its entries, and more. */
    char path[PATH_MAX];
    (void)raft_waiver_find_backup(server, state.snapshot.index, path);
    raft_log_backup_free(&waiver->backup);
    waiver->backup = raft_log_backup_create(server->options.log, &state, path);
    waiver->backup_index = state.snapshot.index;
    waiver->retry_ms = 0;
    return waiver->backup;
}

void raft_waiver_end_backup(struct raft_server *server)
{
    struct raft_server_waiver *waiver = &server->waiver;
    if (waiver->backup == NULL || waiver->retry_ms != 0) {
        return;
    }

    char path[PATH_MAX];
    (void)raft_waiver_find_backup(server, waiver->backup_index, path);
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
        return;
    }

    raft_errors_say(server->errors, RAFT_LINE_NOTICE,
                    "saved the unverified snapshot and its log as %s. Delete that file once you "
                    "know that no data is missing",
                    path);
    raft_log_backup_free(&waiver->backup);
}
